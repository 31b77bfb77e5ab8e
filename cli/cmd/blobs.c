/* Blobs and their tags: firn add, verify, ticket, providers, prune, tag,
 * tags and untag. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/shell.h"
#include "base/text.h"
#include "cli/client/failover.h"
#include "cli/client/infile.h"
#include "cli/client/infile_unpack.h"
#include "cli/client/peer.h"
#include "cli/client/pool.h"
#include "cli/client/resolve.h"
#include "cli/client/upload.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/collections.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/get.h"
#include "cli/cmd/home_relay.h"
#include "cli/cmd/import.h"
#include "cli/cmd/verify.h"
#include "cli/util/exclude.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/tree_read.h"
#include "cli/util/when.h"

/* ---- firn add ---- */

static enum err send_file(struct cli *c, struct infile *f, const char *tag,
                          json_t **out, struct errmsg *em)
{
    const char *slash = strrchr(f->name, '/');
    reply_auto_t reply = {0};
    path_auto_t p = {0}, base = {0};
    enum err e;

    upload_base_path(&base, slash != NULL ? slash + 1 : f->name, tag);
    path_start(&p, "/api/v1/blobs");
    path_query(&p, "tag", tag);
    if (strcmp(f->name, "-") != 0)
        path_file_name(&p, slash != NULL ? slash + 1 : f->name);
    e = upload_blob(c, f, path_text(&p), &base, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK)
        e = api_parse(&reply, out, em);
    return e;
}

static enum err print_added(const struct cli *c, const char *name, json_t *v)
{
    if (c->json) {
        /* JSON cannot represent a name that is not UTF-8. */
        if (json_object_set_new(v, "file", json_string(name)) != 0)
            json_object_set_new(v, "file", json_null());
        return cli_print_json(v);
    }
    term_put(stdout, api_str(v, "hash"));
    if (!c->quiet) {
        fputs("  ", stdout);
        term_put(stdout, name);
    }
    putchar('\n');
    return ERR_OK;
}

/* If `count` is set, any thread may call this; see struct infile. */
static enum err add_file(struct cli *c, const char *name, const char *tag,
                         atomic_uint_fast64_t *count, bool *is_unreadable,
                         json_t **out, struct errmsg *em)
{
    struct infile f;
    enum err e = infile_open(&f, name, em);

    f.count = count;
    if (e == ERR_OK)
        e = send_file(c, &f, tag, out, em);
    *is_unreadable = e != ERR_OK && f.is_unreadable;
    infile_close(&f);
    return e;
}

static enum err add_unpacked(struct cli *c, const struct opts *o,
                             const char *name, bool *is_unreadable,
                             json_t **out, struct errmsg *em)
{
    char new_name[PATH_MAX];
    struct infile f;
    enum err e = infile_open(&f, name, em);

    if (e == ERR_OK)
        e = infile_unpack(c, o, false, &f, new_name, em);
    if (e == ERR_OK)
        e = send_file(c, &f, opts_value(o, "tag"), out, em);
    *is_unreadable = e != ERR_OK && f.is_unreadable;
    infile_close(&f);
    return e;
}

/* With --skip-unreadable, note that a file has failed or kept changing, and return true. */
static bool skip_unreadable(const struct cli *c, const struct opts *o,
                            const char *name, const struct errmsg *why)
{
    if (!opts_has(o, "skip-unreadable") || why == NULL)
        return false;
    cli_note(c, "not added: %s: %.*s", name, (int)strcspn(why->text, "\n"),
             why->text);
    return true;
}

enum add_method { ADD_BLOB, ADD_COLLECTION, ADD_EXCLUDED, ADD_UNREADABLE };

/* Choose how an argument is stored. For ADD_UNREADABLE, errno has the
 * reason. */
static enum add_method choose_method(const struct opts *o,
                                     struct exclude_list *excludes,
                                     const char *name)
{
    struct exclude_path path = {
        .source = name, .name_at = (size_t)(path_last_part(name) - name)};
    struct stat st;

    if (strcmp(name, "-") == 0 || stat(name, &st) != 0)
        return ADD_BLOB;
    path.is_folder = S_ISDIR(st.st_mode);
    if (exclude_matches(excludes, &path))
        return ADD_EXCLUDED;
    if (opts_has(o, "skip-unreadable") &&
        faccessat(AT_FDCWD, name, R_OK, AT_EACCESS) != 0)
        return ADD_UNREADABLE;
    /* Only a collection can store a modification time. */
    return S_ISDIR(st.st_mode) || (S_ISREG(st.st_mode) && opts_has(o, "times"))
               ? ADD_COLLECTION
               : ADD_BLOB;
}

static enum err add_url(struct cli *c, const struct opts *o, const char *url)
{
    char name[IMPORT_URL_SIZE];
    struct errmsg em = {0};
    json_auto_t *v = NULL;
    enum err e;

    *c->problem = '\0'; /* of the previous argument */
    do {
        json_decref(v);
        v = NULL;
        e = import_run(c, o, "/api/v1/imports", url,
                       json_pack("{s:s*}", "tag", opts_value(o, "tag")), &v,
                       &em);
    } while (e != ERR_OK && failover_leave_full(c, &em));
    cli_redact_url(url, name, sizeof name);
    import_print_note(c, json_object_get(v, "import"));
    if (e == ERR_OK)
        e = opts_has(o, "detach") ? import_print_started(c, v)
                                  : print_added(c, name, v);
    if (e != ERR_OK)
        cli_complain_about("add", name, e, &em);
    return e;
}

static enum err add_one(struct cli *c, const struct opts *o,
                        struct exclude_list *excludes, const char *name)
{
    enum add_method method = choose_method(o, excludes, name);
    struct errmsg em = {0};
    json_auto_t *v = NULL;
    bool is_unreadable = false;
    enum err e;

    *c->problem = '\0'; /* of the previous argument */
    if (method == ADD_UNREADABLE)
        cli_note(c, "not added: %s: %s", name, strerror(errno));
    if (method == ADD_EXCLUDED)
        cli_note(c, "not added: %s: it matches --exclude", name);
    if (method == ADD_UNREADABLE || method == ADD_EXCLUDED)
        return ERR_OK;
    if (method == ADD_COLLECTION) {
        e = collection_add(c, o, &name, 1, excludes, &v, &em);
    } else {
        do
            e = infile_unpack_is_wanted(o)
                    ? add_unpacked(c, o, name, &is_unreadable, &v, &em)
                    : add_file(c, name, opts_value(o, "tag"), NULL,
                               &is_unreadable, &v, &em);
        while (e != ERR_OK && infile_is_repeatable(name) &&
               failover_leave_full(c, &em));
    }
    if (is_unreadable && skip_unreadable(c, o, name, &em))
        return ERR_OK;
    if (e == ERR_OK)
        e = print_added(c, name, v);
    if (e != ERR_OK)
        cli_complain_about("add", name, e, &em);
    return e;
}

/* ---- firn add of several files ----
 *
 * Each file is a separate request. Small files are sent with high concurrency,
 * because the node flushes all pending writes together. Large files are sent
 * with low concurrency, because an interruption loses every incomplete upload.
 * Results are printed in the order of the arguments. */
#define SMALL_FILE (UINT64_C(1) << 20) /* compared with the average size */
enum { SMALL_CONNECTIONS = 64, LARGE_CONNECTIONS = 2 };

struct added_file {
    atomic_bool is_done; /* set last */
    enum err e;
    bool is_unreadable;
    bool lacks_space;  /* on the node */
    json_t *v;         /* the node's response */
    struct errmsg *em; /* the error message; NULL if out of memory */
};

struct file_adder {
    struct cli *c;
    const struct opts *o;
    size_t first; /* index of the first argument */
    size_t len;
    struct added_file *files;
    size_t printed; /* number of results printed so far */
    enum err e;     /* the first failure */
    bool has_ended; /* a failure has stopped the command */
};

static bool is_fatal(enum err e)
{
    return e == ERR_UNREACHABLE || interrupt_seen();
}

static enum err add_nth(struct pool_worker *w, void *arg, size_t i,
                        struct errmsg *em)
{
    struct file_adder *a = arg;
    struct added_file *f = &a->files[i];

    if (atomic_load(&f->is_done))
        return ERR_OK;
    *w->cli.problem = '\0';
    f->e = add_file(&w->cli, opts_arg(a->o, a->first + i), NULL, w->done,
                    &f->is_unreadable, &f->v, em);
    f->lacks_space = strcmp(w->cli.problem, "no_space") == 0;
    if (f->e != ERR_OK)
        f->em = malloc(sizeof *f->em);
    if (f->em != NULL)
        *f->em = *em;
    atomic_store(&f->is_done, true);
    return f->e != ERR_OK && is_fatal(f->e) ? f->e : ERR_OK;
}

static void fail_file(struct file_adder *a, size_t i, enum err e,
                      const struct errmsg *why)
{
    struct errmsg em = {0};

    /* If the node is unreachable, every request fails; one message is
     * enough. */
    if (a->has_ended)
        return;
    if (why != NULL)
        em = *why;
    cli_complain_about("add", opts_arg(a->o, a->first + i), e, &em);
    a->has_ended = is_fatal(e);
    if (a->e == ERR_OK)
        a->e = e;
}

static void print_result(struct file_adder *a, size_t i)
{
    struct added_file *f = &a->files[i];
    const char *name = opts_arg(a->o, a->first + i);

    if (f->e == ERR_OK)
        f->e = print_added(a->c, name, f->v);
    if (f->e != ERR_OK &&
        !(f->is_unreadable && skip_unreadable(a->c, a->o, name, f->em)))
        fail_file(a, i, f->e, f->em);
    json_decref(f->v);
    free(f->em);
}

static void print_ready(void *arg)
{
    struct file_adder *a = arg;

    while (a->printed < a->len && atomic_load(&a->files[a->printed].is_done)) {
        if (a->files[a->printed].lacks_space && failover_has_list(a->c->http))
            return; /* see retry_elsewhere() */
        progress_erase();
        print_result(a, a->printed++);
    }
}

/* If the member has lacked the space for some files, change to another, and mark them as not done. */
static bool retry_elsewhere(struct file_adder *a)
{
    struct errmsg *why;

    print_ready(a);
    why = a->printed < a->len ? a->files[a->printed].em : NULL;
    if (why == NULL)
        return false;
    snprintf(a->c->problem, sizeof a->c->problem, "no_space");
    if (!failover_leave_full(a->c, why))
        return false;
    for (struct added_file *f = a->files + a->printed; f < a->files + a->len;
         f++) {
        if (!f->lacks_space)
            continue;
        free(f->em);
        *f = (struct added_file){0};
    }
    return true;
}

/* Print the remaining results. Files without a result were interrupted. */
static void print_rest(struct file_adder *a, enum err e,
                       const struct errmsg *em)
{
    for (; a->printed < a->len; a->printed++) {
        if (atomic_load(&a->files[a->printed].is_done))
            print_result(a, a->printed);
        else
            fail_file(a, a->printed, e, em);
    }
}

static enum err add_files(struct cli *c, const struct opts *o, size_t first,
                          size_t len, uint64_t bytes)
{
    struct file_adder a = {.c = c, .o = o, .first = first, .len = len};
    char label[32];
    struct pool_config config = {.len = len,
                                 .fn = add_nth,
                                 .poll = print_ready,
                                 .arg = &a,
                                 .connections = bytes / len < SMALL_FILE
                                                    ? SMALL_CONNECTIONS
                                                    : LARGE_CONNECTIONS,
                                 .label = label,
                                 .total = bytes};
    struct errmsg em = {0};
    enum err e;

    a.files = calloc(len, sizeof *a.files);
    if (a.files == NULL) {
        cli_complain(ERR_NOMEM, &em);
        return ERR_NOMEM;
    }
    snprintf(label, sizeof label, "%zu files", len);
    do
        e = pool_run(c, &config, &em);
    while (e == ERR_OK && retry_elsewhere(&a));
    print_rest(&a, e, &em);
    free(a.files);
    return a.e;
}

/* Count the consecutive arguments from `first` that are plain files. A missing
 * file is counted too, and fails later. */
static size_t count_files(const struct opts *o, struct exclude_list *excludes,
                          size_t first, uint64_t *bytes)
{
    size_t i = first;

    *bytes = 0;
    for (; i < opts_args(o) && strcmp(opts_arg(o, i), "-") != 0; i++) {
        struct stat st = {0};

        if ((stat(opts_arg(o, i), &st) == 0 && !S_ISREG(st.st_mode)) ||
            import_is_url(opts_arg(o, i)) || infile_unpack_is_wanted(o) ||
            choose_method(o, excludes, opts_arg(o, i)) != ADD_BLOB)
            break;
        *bytes += (uint64_t)st.st_size;
    }
    return i - first;
}

static enum err check_path_options(const struct opts *o,
                                   struct exclude_list *excludes,
                                   const char *name, struct errmsg *em)
{
    if (infile_unpack_is_wanted(o) &&
        choose_method(o, excludes, name) == ADD_COLLECTION) {
        err_set(em,
                "--unpack, --member and --convert apply only to single files, "
                "without --times");
        return ERR_INVALID;
    }
    return import_refuse_options(o, em);
}

static void ignore_note(void *arg, const char *path, const char *why)
{
}

/* Each argument is stored separately, so the rules see all paths before the first is sent. A single
 * folder checks them when it is read. Any other error occurs again when its argument is stored. */
static enum err check_excludes(const struct opts *o,
                               struct exclude_list *excludes, struct errmsg *em)
{
    const struct tree_read_config config = {
        .opts = o, .excludes = excludes, .note = ignore_note};

    for (size_t i = 0; excludes->len > 0 && i < opts_args(o); i++) {
        const char *arg = opts_arg(o, i);
        struct tree_list list = {0};
        struct errmsg why = {0};
        enum err e = ERR_OK;

        if (choose_method(o, excludes, arg) == ADD_COLLECTION &&
            opts_args(o) > 1)
            e = tree_read(&arg, 1, &config, &list, &why);
        tree_list_clear(&list);
        if (e == ERR_INVALID) {
            *em = why;
            return cli_result(e, em, "add %s", arg);
        }
    }
    return cli_result(exclude_check(excludes, em), em, "add");
}

static enum err add_arguments(struct cli *c, const struct opts *o,
                              struct exclude_list *excludes, struct errmsg *em)
{
    enum err first = ERR_OK, e;
    size_t len;

    if (opts_has(o, "tag") && opts_args(o) > 1) {
        err_set(em, "add: a tag names one file or folder; give only one PATH "
                    "with --tag");
        return ERR_INVALID;
    }
    for (size_t i = 0; i < opts_args(o); i++) {
        const char *arg = opts_arg(o, i);

        if (import_is_url(arg) && opts_has(o, "checksum") &&
            opts_value(o, "checksum") == NULL) {
            err_set(em, "add: for a URL, --checksum needs a value: sha256:HEX, "
                        "sha512:HEX, or the URL of a sums file");
            return ERR_INVALID;
        }
        if (!import_is_url(arg) &&
            check_path_options(o, excludes, arg, em) != ERR_OK)
            return cli_result(ERR_INVALID, em, "add %s", arg);
    }
    e = check_excludes(o, excludes, em);
    if (e != ERR_OK)
        return e;
    for (size_t i = 0; i < opts_args(o) && !is_fatal(e); i += len) {
        uint64_t bytes;

        len = count_files(o, excludes, i, &bytes);
        if (len > 1) {
            e = add_files(c, o, i, len, bytes);
        } else {
            len = 1;
            e = import_is_url(opts_arg(o, i))
                    ? add_url(c, o, opts_arg(o, i))
                    : add_one(c, o, excludes, opts_arg(o, i));
        }
        if (first == ERR_OK)
            first = e;
    }
    return first;
}

static enum err cmd_add(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct exclude_list excludes = {0};
    enum err e = cli_result(exclude_load(&excludes, o, em), em, "add");

    if (e == ERR_OK)
        e = add_arguments(c, o, &excludes, em);
    if (e == ERR_OK)
        shadowed_warn(c, o, "add");
    exclude_clear(&excludes);
    return e;
}

/* ---- firn ticket, providers ---- */

static enum err print_ticket(const struct cli *c, const json_t *v)
{
    if (c->json)
        return cli_print_json(v);
    term_line(stdout, api_str(v, "ticket"));
    return ERR_OK;
}

static enum err query_ticket(struct cli *c, const struct opts *o, json_t **out,
                             struct errmsg *em)
{
    path_auto_t p = {0};
    struct resolved resolved;
    bool is_sequence;
    enum err e = resolve_local(c, opts_arg(o, 0), &resolved, em);

    if (e != ERR_OK)
        return e;
    is_sequence = opts_has(o, "sequence") || resolved.is_collection;
    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, resolved.hash);
    path_fixed(&p, "/ticket");
    path_query(&p, "format", opts_has(o, "endpoint") ? "endpoint" : NULL);
    path_query(&p, "sequence", is_sequence ? "true" : NULL);
    e = api_call(c, "GET", path_text(&p), NULL, out, em);
    /* In a pipe the ticket has no name by default, because scripts rely on
     * `firn get` writing no file for it. */
    if (e == ERR_OK &&
        (opts_has(o, "named") || (term_is_tty(stdout) && !c->json)))
        label_ticket(*out, resolved.name, 0);
    if (e == ERR_OK) {
        home_relay_warn(c, api_str(*out, "ticket"));
        cli_note_share(c, *out, resolved.hash);
    }
    return e;
}

static enum err cmd_ticket(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    json_auto_t *v = NULL;
    enum err e = query_ticket(c, o, &v, em);

    if (e == ERR_OK)
        e = print_ticket(c, v);
    else
        err_wrap(em, "ticket %s", opts_arg(o, 0));
    return e;
}

static const struct table_column columns[] = {
    {"NAME", false, 0}, {"SIZE", true, 0}, {"HELD", true, 0},
    {"AGE", true, 0},   {"ID", false, 0},
};

enum { COLUMNS = sizeof columns / sizeof *columns };

static enum err query_providers(struct cli *c, const struct opts *o,
                                json_t **out, struct errmsg *em)
{
    path_auto_t p = {0};
    char hash[HASH_TEXT_SIZE];
    char timeout[16];
    unsigned timeout_s = 0;
    enum err e = opts_seconds(o, "timeout", &timeout_s, em);

    if (e == ERR_OK)
        e = get_resolve(c, opts_arg(o, 0), opts_value(o, "owner"), hash, em);
    if (e != ERR_OK)
        return e;
    snprintf(timeout, sizeof timeout, "%u", timeout_s);
    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    path_fixed(&p, "/providers");
    path_query(&p, "timeout", timeout_s > 0 ? timeout : NULL);
    e = api_call(c, "GET", path_text(&p), NULL, out, em);
    return e;
}

static void put_row(struct table *t, const json_t *v, const json_t *names)
{
    const char *id = api_str(v, "peer"), *name = api_str(names, id);
    uint64_t size = api_u64(v, "size", FILE_SIZE_UNKNOWN);
    bool is_complete = strcmp(api_str(v, "state"), "complete") == 0;
    char text[HUMAN_SIZE] = "?", ago[HUMAN_SIZE];
    unsigned percent = 0;

    if (size != FILE_SIZE_UNKNOWN) {
        human_size(size, text);
        percent = human_percent(api_u64(v, "held_bytes", 0), size);
    }
    /* A partial blob never shows 100 %, even after rounding. */
    percent = is_complete ? 100 : percent < 100 ? percent : 99;
    when_ago(api_str(v, "heard"), ago);
    table_cell(t, *name != '\0' ? name : "-");
    table_cell(t, text);
    if (size != FILE_SIZE_UNKNOWN || is_complete)
        table_cellf(t, "%u%%", percent);
    else
        table_cell(t, "?");
    table_cell(t, ago);
    table_cell(t, id);
}

static void put_fields(struct table *t, const json_t *v)
{
    uint64_t size = api_u64(v, "size", FILE_SIZE_UNKNOWN);

    table_cell(t, api_str(v, "peer"));
    table_cell(t, api_str(v, "state"));
    if (size == FILE_SIZE_UNKNOWN)
        table_cell(t, "");
    else
        table_cellf(t, "%" PRIu64, size);
    table_cellf(t, "%" PRIu64, api_u64(v, "held_bytes", 0));
    table_cell(t, api_str(v, "heard"));
}

static enum err print_providers(struct cli *c, const json_t *items)
{
    bool is_tty = term_is_tty(stdout);
    json_auto_t *names = is_tty ? peer_hint_names(c) : NULL;
    const json_t *v;
    table_auto_t t = {0};
    size_t i;

    table_init(&t, columns, COLUMNS, is_tty, stdout);
    json_array_foreach(items, i, v)
    {
        if (is_tty)
            put_row(&t, v, names);
        else
            put_fields(&t, v);
    }
    return table_print(&t);
}

static void print_ids(const json_t *items)
{
    for (size_t i = 0; i < json_array_size(items); i++)
        puts(api_str(json_array_get(items, i), "peer"));
}

static enum err cmd_providers(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    json_t *v = NULL, *items;
    enum err e = query_providers(c, o, &v, em);

    items = json_object_get(v, "items");
    if (e == ERR_OK && c->json)
        e = cli_print_items(items);
    else if (e == ERR_OK && c->quiet)
        print_ids(items);
    else if (e == ERR_OK)
        e = print_providers(c, items);
    if (e == ERR_OK)
        resolve_note_missing(c, v);
    if (e == ERR_OK && json_array_size(items) == 0) {
        err_set(em,
                "no connected node has this file, or shares it with this node");
        e = ERR_NOT_FOUND;
    }
    if (e != ERR_OK)
        err_wrap(em, "providers %s", opts_arg(o, 0));
    json_decref(v);
    return e;
}

/* ---- tags ---- */

static struct thing tag_thing(const char *method, const char *name)
{
    return (struct thing){
        .method = method, .prefix = "/api/v1/tags/", .name = name};
}

static enum err cmd_tag(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct thing t = tag_thing("PUT", opts_arg(o, 0));
    struct resolved resolved;
    json_t *body;
    enum err e = ERR_INVALID;

    if (text_is_hash(opts_arg(o, 0)) && !text_is_hash(opts_arg(o, 1)))
        err_set(em, "the name comes first: firn tag %s HASH",
                shell_word(opts_arg(o, 1)).text);
    else
        e = resolve_local(c, opts_arg(o, 1), &resolved, em);
    if (e == ERR_OK) {
        body = json_pack("{s:s, s:s*}", "hash", resolved.hash, "format",
                         resolved.is_collection ? "hash_seq" : NULL);
        e = thing_call(c, &t, body, NULL, em);
        json_decref(body);
    }
    return cli_result(e, em, "tag %s", opts_arg(o, 0));
}

static enum err untag_one(struct cli *c, const struct opts *o, const char *name,
                          struct errmsg *em)
{
    struct thing t = tag_thing("DELETE", name);

    return thing_call(c, &t, NULL, NULL, em);
}

static enum err cmd_untag(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    return cli_each(c, o, 0, "untag", untag_one);
}

static enum err on_tag(const json_t *tag, void *arg)
{
    const struct cli *c = arg;

    if (c->json)
        return cli_print_json(tag);
    /* On a terminal the hash comes first, because its width is fixed. */
    if (term_is_tty(stdout) && !c->quiet) {
        term_put(stdout, api_str(tag, "hash"));
        fputs("  ", stdout);
    }
    term_put(stdout, api_str(tag, "name"));
    if (!term_is_tty(stdout) && !c->quiet) {
        putchar('\t');
        term_put(stdout, api_str(tag, "hash"));
    }
    putchar('\n');
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static enum err cmd_tags(struct cli *c, const struct opts *o, struct errmsg *em)
{
    enum err e;

    e = pages_walk_all(c, "/api/v1/tags", on_tag, c, em);
    return e;
}

/* ---- firn prune ---- */

static enum err print_pruned(const struct cli *c, const json_t *v, bool is_dry,
                             struct errmsg *em)
{
    const json_t *items = json_object_get(v, "items"), *item;
    uint64_t blobs = api_u64(v, "blobs", 0), bytes = api_u64(v, "bytes", 0);
    char size[HUMAN_SIZE_ON_DISK];
    size_t i;

    json_array_foreach(items, i, item)
    {
        const json_t *names = json_object_get(item, "names");
        const char *name = json_string_value(json_array_get(names, 0));

        fputs(api_str(item, "hash"), stdout);
        if (!c->quiet && name != NULL) {
            fputs("  ", stdout);
            term_put(stdout, name);
        }
        putchar('\n');
    }
    human_size_on_disk(
        bytes, term_is_tty(stderr) ? api_u64(v, "allocated", bytes) : bytes,
        size);
    /* In a common pipe, the notes must not interrupt the list. */
    fflush(stdout);
    if (blobs > json_array_size(items) && c->quiet && is_dry) {
        err_set(em,
                "the list has only %zu of %" PRIu64
                " files; without -q, the command prints their total size",
                json_array_size(items), blobs);
        return ERR_LIMIT;
    }
    if (blobs > json_array_size(items))
        cli_note(c, "and %" PRIu64 " more", blobs - json_array_size(items));
    cli_note(c, "%" PRIu64 " file%s, %s %s", blobs, blobs == 1 ? "" : "s", size,
             is_dry ? "would be deleted" : "deleted");
    return ERR_OK;
}

static enum err cmd_prune(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    bool is_dry = opts_has(o, "dry-run");
    json_auto_t *rq = json_pack("{s:b, s:b, s:b, s:b}", "dry_run", (int)is_dry,
                                "untagged", (int)opts_has(o, "untagged"),
                                "superseded", (int)opts_has(o, "superseded"),
                                "fold", (int)opts_has(o, "fold"));
    json_auto_t *v = NULL;
    enum err e = ERR_NOMEM;

    if (rq != NULL)
        e = api_call_slow(c, "POST", "/api/v1/storage/prune", rq, &v, em);
    if (e == ERR_OK && c->json)
        e = cli_print_json(v);
    else if (e == ERR_OK)
        e = print_pruned(c, v, is_dry, em);
    return cli_result(e, em, "prune");
}

/* ---- options and help ---- */

static const struct opt add_options[] = {
    {"tag", 't', "NAME", OPT_TAGS,
     "tag the result with NAME; needs a single PATH"},
    {"exclude", 0, "PATTERN", OPT_FILES,
     "skip matching paths; can be repeated"},
    {"exclude-from", 0, "FILE", OPT_FILES,
     "read a list of rsync, or a .gitignore file"},
    {"skip-unreadable", 0, NULL, OPT_NOTHING,
     "skip unreadable files instead of failing"},
    {"times", 0, NULL, OPT_NOTHING,
     "keep modification times (creates a collection)"},
    {"checksum", 0, "[SUM]", OPT_FILES,
     "verify a URL with SUM; else read all files again"},
    IMPORT_OPTIONS,
    {0},
};

static const struct opt ls_options[] = {
    {"state", 's', "STATE", OPT_NOTHING,
     "list only complete or only partial files"},
    {"tag", 't', "NAME", OPT_TAGS, "list only the file with this tag"},
    {"long", 'l', NULL, OPT_NOTHING,
     "print names and total sizes, also in a pipe"},
    {"why", 0, "WHAT", OPT_THINGS, "show why the node keeps a file or image"},
    {0},
};

static const struct opt rm_options[] = {
    {"force", 'f', NULL, OPT_NOTHING,
     "also remove tagged files, and their tags"},
    {"name", 0, "NAME", OPT_NOTHING, "remove only this name of WHAT"},
    {0},
};

static const struct opt ticket_options[] = {
    {"named", 0, NULL, OPT_NOTHING,
     "include the file name (default on a terminal)"},
    {"endpoint", 'e', NULL, OPT_NOTHING,
     "print only the node's ticket, for iroh 1.x"},
    {"sequence", 's', NULL, OPT_NOTHING,
     "treat WHAT as a hash list; include its entries"},
    {0},
};

static const struct opt providers_options[] = {
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "time to wait for responses (default 2, at most 30)"},
    RESOLVE_OPT_OWNER,
    {0},
};

static const struct opt prune_options[] = {
    {"dry-run", 'n', NULL, OPT_NOTHING, "only print what would be deleted"},
    {"untagged", 0, NULL, OPT_NOTHING,
     "also delete added and sent files without a tag"},
    {"superseded", 0, NULL, OPT_NOTHING,
     "also free the superseded values of documents"},
    {"fold", 0, NULL, OPT_NOTHING,
     "also fold deleted keys; can change a document"},
    {0},
};

const struct cmd blobs_commands[] = {
    {.name = "add",
     .synopsis = "PATH...",
     .summary = "store files and folders on the node",
     .help =
         "Store each file on the node and print its hash and name. A folder\n"
         "becomes a collection with a single hash. \"-\" reads standard\n"
         "input. Files are streamed, so they can have any size. Content that\n"
         "the node already has takes no additional space.\n"
         "\n"
         "When a folder is added again, only files whose size, times or inode\n"
         "have changed are read. --checksum without SUM reads all files.\n"
         "A file that is rewritten while it is read counts as unreadable. Of "
         "a\n"
         "file that only grows, such as a log, the beginning is stored.\n"
         "\n"
         "If PATH is an http or https URL, the node downloads the file, and\n"
         "continues if firn is interrupted. SUM is sha256:HEX, sha512:HEX, or\n"
         "the URL of a file such as SHA512SUMS.",
     .options = add_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_FILES,
     .exec = cmd_add},
    {.name = "ls",
     .synopsis = "[FOLDER]",
     .summary = "list the files and folders on the node",
     .help =
         "List the files and folders on the node. A terminal shows the size\n"
         "in binary units (1 KiB is 1024 bytes), the percentage that is\n"
         "stored, the first digits of the hash, the name and the tags. A\n"
         "folder is shown as one line with the total size of its files.\n"
         "\n"
         "In a pipe, the tab-separated fields are hash, size in bytes, stored\n"
         "bytes, state and tags. Tags are joined by commas; a comma or\n"
         "backslash within a tag is escaped with a backslash. The size of a\n"
         "folder is that of its list of files. With --long, the fields are\n"
         "hash, total size, number of files, state, \"file\" or \"folder\", "
         "tags\n"
         "and name, and a terminal also shows the nodes that have each item.\n"
         "\n"
         "With FOLDER, such as photos or photos/2026, list its entries. In a\n"
         "pipe, the fields are kind, size, number of files, hash and name.\n"
         "\n"
         "With --why, each line is one hold: its kind, its name, and the\n"
         "command that releases it. A hold without a command ends by itself.",
     .options = ls_options,
     .max_args = 1,
     .complete = OPT_THINGS,
     .exec = cmd_ls},
    {.name = "rm",
     .synopsis = "WHAT...",
     .summary = "remove files and folders from the node",
     .help =
         "Remove files and folders from the node. Without --force, the "
         "command\n"
         "refuses content that a tag, a folder, a document or an image needs.\n"
         "\n"
         "A file name removes only that name, and the content stays while\n"
         "anything else needs it. With --force, the last name also removes\n"
         "your tags. To choose among several versions of a name, run\n"
         "`firn rm HASH --name NAME`.\n"
         "\n"
         "A hash or a tag deletes the content itself, with all its names. "
         "With\n"
         "--force, the folders and documents that need it lose it too.",
     .options = rm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_THINGS,
     .exec = cmd_rm},
    {.name = "tag",
     .synopsis = "NAME WHAT",
     .summary = "give a file or folder a name of your choice",
     .help = "Point the tag NAME at WHAT. If the tag exists, it is moved.",
     .min_args = 2,
     .max_args = 2,
     .complete = OPT_THINGS,
     .exec = cmd_tag},
    {.name = "tags",
     .synopsis = "",
     .summary = "list the names set with `firn tag`",
     .help = "List all tags. In a pipe, the tab-separated fields are name and\n"
             "hash.",
     .exec = cmd_tags},
    {.name = "untag",
     .synopsis = "NAME...",
     .summary = "remove names set with `firn tag`; the files stay",
     .help = "Remove tags. The files stay on the node.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_TAGS,
     .exec = cmd_untag},
    {.name = "ticket",
     .synopsis = "WHAT",
     .summary = "share a stored file or folder and print its ticket",
     .help =
         "Print a ticket with which another node can download WHAT from this\n"
         "node, using `firn get` or iroh 0.35. The command also creates a\n"
         "share: anyone who has the ticket can download for a week,\n"
         "or until `firn shares --revoke` revokes the share. Creating a\n"
         "share requires the scope blobs:write; without that scope, the\n"
         "ticket grants no access.\n"
         "\n"
         "In all commands, WHAT is a complete hash, a tag, a file name, or\n"
         "the first 8 or more digits of a hash. These interpretations are\n"
         "tried in that order. If WHAT is ambiguous, the command lists the\n"
         "matches and does nothing.",
     .options = ticket_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_THINGS,
     .exec = cmd_ticket},
    {.name = "verify",
     .synopsis = "WHAT...",
     .summary = "check stored files for damage",
     .help =
         "Read each file from disk and compare it with its hash. The exit\n"
         "code is 5 if a file is damaged or incomplete. For a folder, all of\n"
         "its files are checked, and those that fail are named. WHAT may also "
         "be\n"
         "an image, as NAME:VERSION.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_THINGS,
     .exec = cmd_verify},
    {.name = "providers",
     .synopsis = "WHAT",
     .summary = "list the other nodes that have a file",
     .help =
         "List the members that have the file. If neither this node nor a\n"
         "connected member has it, also list the other connected nodes that\n"
         "share it. The exit code is 4 if the list is empty.\n"
         "\n"
         "In a pipe, the tab-separated fields are node id, \"complete\" or\n"
         "\"partial\", size (empty if unknown), stored bytes and time of the\n"
         "response.",
     .options = providers_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_THINGS,
     .exec = cmd_providers},
    {.name = "prune",
     .synopsis = "",
     .summary = "delete cached files to free space",
     .help =
         "Delete cached files. A cached file is one that the node fetched\n"
         "only to write it to disk or to forward it. The node also evicts\n"
         "cached files automatically when it needs space. Files that were\n"
         "added or tagged, or that belong to a document or a folder, are\n"
         "kept.\n"
         "\n"
         "Each deleted key of a document leaves a small entry. --fold "
         "replaces\n"
         "many such entries by one, without waiting for other writers. If a\n"
         "writer has changes that this node has not received, a deleted key "
         "can\n"
         "then reappear, and another key can disappear. Run `firn docs sync` "
         "on\n"
         "all writers first, and do not use --fold in an unattended job.",
     .options = prune_options,
     .exec = cmd_prune},
    {0},
};

/* firn add. A small file needs one request. Anything else is first stored as cache, by the cheapest method,
 * and then gets its name. A consumer has no list of files, and stores blobs. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/client/failover.h"
#include "cli/client/infile.h"
#include "cli/client/infile_unpack.h"
#include "cli/client/pool.h"
#include "cli/client/tus.h"
#include "cli/client/upload.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/collections.h"
#include "cli/cmd/files/change.h"
#include "cli/cmd/import.h"
#include "cli/util/exclude.h"
#include "cli/util/table.h"
#include "cli/util/tree_read.h"
#include "store/file_list/file_entry.h"
#include "store/store.h"

#define SMALL_FILE (UINT64_C(1) << 20) /* bytes */

/* The state of one argument. */
struct added_path {
    const struct opts *o;
    const char *source;
    /* Longer than any valid name, so that the node reports a name that is too long. */
    char name[2 * FILE_NAME_SIZE];
    char
        file_name[MANIFEST_PART_MAX + 1]; /* what the source is called, or "" */
    struct file_change change;            /* without a name for a blob */
    atomic_uint_fast64_t *count; /* if set, any thread may add the file */
    bool is_consumer;
    bool is_unreadable;
    json_t *result; /* the node's responses, merged */
};

/* ---- names ---- */

/* The last part of a path such as /dev/fd/63 means nothing. */
static bool is_nameless(const char *path)
{
    return strcmp(path, "-") == 0 || strcmp(path, "/dev/stdin") == 0 ||
           strncmp(path, "/dev/fd/", strlen("/dev/fd/")) == 0 ||
           strncmp(path, "/proc/self/fd/", strlen("/proc/self/fd/")) == 0;
}

static bool is_prefix(const char *name)
{
    return *name != '\0' && name[strlen(name) - 1] == '/';
}

/* Does --name give the complete name? */
static bool has_own_name(const struct opts *o)
{
    return opts_has(o, "name") && !is_prefix(opts_value(o, "name"));
}

/* `file_name` is "" if the source has none. Its tag then serves as the name. */
static void choose_name(struct added_path *a, const char *file_name)
{
    const char *given = opts_value(a->o, "name");
    const char *tag = opts_value(a->o, "tag");
    char name[sizeof a->name];

    snprintf(name, sizeof name, "%s%s", given != NULL ? given : "",
             has_own_name(a->o) ? "" : file_name);
    if (*name == '\0' && tag != NULL &&
        file_name_fault(slice_of_string(tag)) == NULL)
        snprintf(name, sizeof name, "%s", tag);
    if (strcmp(name, a->name) != 0)
        *a->change.confirmed = '\0';
    memcpy(a->name, name, sizeof name);
    snprintf(a->file_name, sizeof a->file_name, "%s", file_name);
    a->change.name = *name != '\0' ? a->name : NULL;
}

static void start_path(struct added_path *a, const struct opts *o,
                       const char *source)
{
    *a = (struct added_path){
        .o = o, .source = source, .change = file_change_make(o, NULL)};
}

/* The node looks for the earlier version of a file or tag with this name. */
static const char *base_name(const struct added_path *a)
{
    bool fits = strlen(a->name) <= STORE_TAG_MAX &&
                utf8_is_text(a->name, strlen(a->name)) &&
                !manifest_has_control(
                    &(struct slice){(const uint8_t *)a->name, strlen(a->name)});

    return opts_has(a->o, "name") && !a->is_consumer && fits
               ? a->name
               : opts_value(a->o, "tag");
}

static enum err check_name(struct cli *c, struct added_path *a, uint64_t size,
                           struct errmsg *em)
{
    enum err e = a->change.name != NULL
                     ? file_check(c, &a->change, size, &a->is_consumer, em)
                     : ERR_OK;

    if (e != ERR_OK || !a->is_consumer || !opts_has(a->o, "name") ||
        strchr(a->name, '/') == NULL)
        return e;
    err_set(em, "This node is a consumer, so it stores only blobs, whose names "
                "have no slash. Run the command on a full member.");
    return ERR_REFUSED;
}

/* The name of the blob on a consumer, or "". */
static const char *blob_name(const struct added_path *a)
{
    return opts_has(a->o, "name") ? a->name : a->file_name;
}

static enum err set_tag(struct cli *c, struct added_path *a, struct errmsg *em)
{
    struct file_change f = a->change;

    if (!opts_has(a->o, "tag"))
        return ERR_OK;
    f.hash = api_str(a->result, "hash");
    f.kind = *api_str(a->result, "kind") != '\0' ? api_str(a->result, "kind")
                                                 : "file";
    if (f.file_name == NULL)
        f.file_name = a->file_name;
    return file_set_tag(c, &f, opts_value(a->o, "tag"), f.hash,
                        strcmp(f.kind, "folder") == 0, em);
}

/* Give the name to the content of `a->result`. */
static enum err write_name(struct cli *c, struct added_path *a,
                           const char *kind, struct errmsg *em)
{
    json_auto_t *item = NULL;
    enum err e;

    if (a->change.name == NULL)
        return ERR_OK;
    a->change.hash = api_str(a->result, "hash");
    a->change.kind = kind;
    e = file_write(c, &a->change, &item, em);
    /* The upload knows better whether the content is new. */
    if (json_object_get(a->result, "created") != NULL)
        json_object_del(item, "created");
    if (e == ERR_OK && json_object_update(a->result, item) != 0)
        e = ERR_NOMEM;
    return e;
}

/* ---- files ---- */

static enum err read_result(struct cli *c, struct added_path *a,
                            const struct http_reply *reply, struct errmsg *em)
{
    enum err e = api_check_reply(c, reply, em);

    return e == ERR_OK ? api_parse(reply, &a->result, em) : e;
}

/* Returns ERR_AGAIN if upload_file() must take over. */
static enum err put_small(struct cli *c, struct added_path *a, struct infile *f,
                          struct errmsg *em)
{
    reply_auto_t reply = {0};
    path_auto_t p = {0};
    enum err e;

    file_change_path(&a->change, &p);
    e = infile_put(c, f, path_text(&p), &reply, em);
    if (e != ERR_OK)
        return f->is_unreadable && infile_has_changed(f) ? ERR_AGAIN : e;
    e = read_result(c, a, &reply, em);
    return tus_needs_parts(&reply) || file_is_consumer_refusal(c) ||
                   strcmp(c->problem, "foreign_file") == 0
               ? ERR_AGAIN
               : e;
}

static enum err upload_file(struct cli *c, struct added_path *a,
                            struct infile *f, struct errmsg *em)
{
    const char *tag = opts_value(a->o, "tag");
    reply_auto_t reply = {0};
    path_auto_t p = {0}, base = {0};
    enum err e = check_name(c, a, f->size, em);

    if (e != ERR_OK)
        return e;
    upload_base_path(&base, path_last_part(f->name), base_name(a));
    path_start(&p, "/api/v1/blobs");
    if (a->is_consumer)
        path_query(&p, "tag", tag);
    if (a->is_consumer && *blob_name(a) != '\0')
        path_file_name(&p, blob_name(a));
    if (!a->is_consumer && (a->change.name != NULL || tag != NULL))
        path_query(&p, "keep", "cache");
    e = upload_blob(c, f, path_text(&p), &base, &reply, em);
    if (e == ERR_OK)
        e = read_result(c, a, &reply, em);
    return e == ERR_OK && !a->is_consumer ? write_name(c, a, "file", em) : e;
}

/* Only a regular file has a mode and a time that describe its content. */
static void take_attributes(struct added_path *a, const struct stat *st)
{
    const struct manifest_time mtime =
        manifest_time_make(st->st_mtim.tv_sec, (uint64_t)st->st_mtim.tv_nsec);

    if (S_ISREG(st->st_mode) && !is_nameless(a->source)) {
        file_change_set_mode(&a->change, st->st_mode);
        if (opts_has(a->o, "times"))
            file_change_set_mtime(&a->change, &mtime);
    }
    if (opts_has(a->o, "mode"))
        file_change_set_mode(
            &a->change, (unsigned)strtoul(opts_value(a->o, "mode"), NULL, 8));
}

static enum err try_file(struct cli *c, struct added_path *a, bool may_be_small,
                         struct errmsg *em)
{
    char unpacked_name[PATH_MAX];
    struct infile f;
    enum err e = infile_open(&f, a->source, em);

    f.count = a->count;
    take_attributes(a, &f.opened);
    if (e == ERR_OK && infile_unpack_is_wanted(a->o))
        e = infile_unpack(c, a->o, false, &f, unpacked_name, em);
    choose_name(a, is_nameless(a->source) ? "" : path_last_part(f.name));
    /* A wait for the copies could exceed the time limit of an upload. */
    if (e == ERR_OK && may_be_small && !is_nameless(a->source) &&
        S_ISREG(f.opened.st_mode) && (uint64_t)f.opened.st_size < SMALL_FILE &&
        !a->change.waits)
        e = put_small(c, a, &f, em);
    else if (e == ERR_OK)
        e = upload_file(c, a, &f, em);
    a->is_unreadable = e != ERR_OK && f.is_unreadable;
    infile_close(&f);
    return e;
}

static enum err add_file(struct cli *c, struct added_path *a, struct errmsg *em)
{
    enum err e = try_file(c, a, true, em);

    if (e != ERR_AGAIN)
        return e;
    *em = (struct errmsg){0};
    return try_file(c, a, false, em);
}

/* ---- folders ---- */

static enum err store_folder(struct cli *c, struct added_path *a,
                             struct collection_upload *u, struct errmsg *em)
{
    enum err e;

    json_decref(a->result);
    a->result = NULL;
    e = collection_store(c, a->o, u, a->is_consumer, &a->result, em);
    return e == ERR_OK && !a->is_consumer ? write_name(c, a, "folder", em) : e;
}

static enum err add_folder(struct cli *c, struct added_path *a,
                           struct exclude_list *excludes, struct errmsg *em)
{
    struct collection_upload u;
    char top[MANIFEST_PART_MAX + 1];
    enum err e = collection_read(c, a->o, &a->source, 1, excludes, &u, em);

    if (e == ERR_OK) {
        struct slice name = manifest_top(&u.list.entries[0].path);

        snprintf(top, sizeof top, "%.*s", (int)name.len,
                 (const char *)name.ptr);
        choose_name(a, top);
        a->change.kind = "folder";
        e = check_name(c, a, u.list.bytes, em);
    }
    if (e == ERR_OK && a->is_consumer && opts_has(a->o, "name"))
        snprintf(u.name, sizeof u.name, "%.255s", a->name);
    if (e == ERR_OK) {
        u.sent.base_name = opts_has(a->o, "name") ? base_name(a) : NULL;
        do
            e = store_folder(c, a, &u, em);
        while (e != ERR_OK && failover_leave_full(c, em));
    }
    collection_upload_clear(&u);
    return e;
}

/* ---- one argument ---- */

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

/* The file is written, whether or not its tag can be set. */
static enum err finish_path(struct cli *c, struct added_path *a,
                            const char *shown, struct errmsg *em)
{
    enum err e = ERR_OK;

    if (a->is_consumer)
        file_note_consumer(c);
    file_note_replacement(c, a->result);
    if (!a->is_consumer)
        e = set_tag(c, a, em);
    return e == ERR_OK ? print_added(c, shown, a->result) : e;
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

enum add_method { ADD_FILE, ADD_FOLDER, ADD_EXCLUDED, ADD_UNREADABLE };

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
        return ADD_FILE;
    path.is_folder = S_ISDIR(st.st_mode);
    if (exclude_matches(excludes, &path))
        return ADD_EXCLUDED;
    if (opts_has(o, "skip-unreadable") &&
        faccessat(AT_FDCWD, name, R_OK, AT_EACCESS) != 0)
        return ADD_UNREADABLE;
    return S_ISDIR(st.st_mode) ? ADD_FOLDER : ADD_FILE;
}

/* Only the node knows the final name, because it decodes and unpacks. This guess serves the question
 * before the download. */
static void guess_name(struct added_path *a, const char *url)
{
    const char *last = path_last_part(url);

    if (file_name_fault(slice_of_string(last)) != NULL)
        last = "";
    choose_name(a, *last != '\0' ? last : "index");
}

static enum err run_import(struct cli *c, struct added_path *a, bool is_blob,
                           struct errmsg *em)
{
    const char *name = opts_has(a->o, "name") && is_blob ? a->name : NULL;
    enum err e;

    do {
        json_decref(a->result);
        a->result = NULL;
        e = import_run(c, a->o, "/api/v1/imports", a->source,
                       is_blob ? json_pack("{s:s*, s:s*}", "name", name, "tag",
                                           opts_value(a->o, "tag"))
                               : json_pack("{s:s}", "keep", "cache"),
                       &a->result, em);
    } while (e != ERR_OK && failover_leave_full(c, em));
    import_print_note(c, json_object_get(a->result, "import"));
    return e;
}

static enum err import_file(struct cli *c, struct added_path *a,
                            const char *shown, struct errmsg *em)
{
    enum err e;

    if (opts_has(a->o, "detach")) {
        e = run_import(c, a, true, em);
        return e == ERR_OK ? import_print_started(c, a->result) : e;
    }
    take_attributes(a, &(struct stat){0});
    guess_name(a, shown);
    /* Without a terminal, the node decides after the download, because the content may be the same. */
    e = check_name(c, a, HTTP_SIZE_UNKNOWN, em);
    if (a->change.consent == CONSENT_NONE &&
        api_is_absent(c, e, API_ABSENT("foreign_file"), em))
        e = ERR_OK;
    if (e == ERR_OK)
        e = run_import(c, a, a->is_consumer, em);
    if (e == ERR_OK && !a->is_consumer) {
        const char *name = api_str(a->result, "name");

        choose_name(a, *name != '\0' ? name : api_str(a->result, "hash"));
        e = write_name(c, a, "file", em);
    }
    return e == ERR_OK ? finish_path(c, a, shown, em) : e;
}

static enum err add_url(struct cli *c, const struct opts *o, const char *url)
{
    char shown[IMPORT_URL_SIZE];
    struct errmsg em = {0};
    struct added_path a;
    enum err e;

    *c->problem = '\0'; /* of the previous argument */
    start_path(&a, o, url);
    cli_redact_url(url, shown, sizeof shown);
    e = import_file(c, &a, shown, &em);
    if (e != ERR_OK)
        cli_complain_about("add", shown, e, &em);
    json_decref(a.result);
    return e;
}

static enum err add_one(struct cli *c, const struct opts *o,
                        struct exclude_list *excludes, const char *name)
{
    enum add_method method = choose_method(o, excludes, name);
    struct errmsg em = {0};
    struct added_path a;
    enum err e;

    *c->problem = '\0'; /* of the previous argument */
    if (method == ADD_UNREADABLE)
        cli_note(c, "not added: %s: %s", name, strerror(errno));
    if (method == ADD_EXCLUDED)
        cli_note(c, "not added: %s: it matches --exclude", name);
    if (method == ADD_UNREADABLE || method == ADD_EXCLUDED)
        return ERR_OK;
    start_path(&a, o, name);
    if (method == ADD_FOLDER) {
        e = add_folder(c, &a, excludes, &em);
    } else {
        do {
            json_decref(a.result);
            a.result = NULL;
            e = add_file(c, &a, &em);
        } while (e != ERR_OK && infile_is_repeatable(name) &&
                 failover_leave_full(c, &em));
    }
    if (e == ERR_OK)
        e = finish_path(c, &a, name, &em);
    json_decref(a.result);
    if (a.is_unreadable && skip_unreadable(c, o, name, &em))
        return ERR_OK;
    if (e != ERR_OK)
        cli_complain_about("add", name, e, &em);
    return e;
}

/* ---- firn add --hash ---- */

static enum err add_hash(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct manifest_time mtime = {0};
    struct added_path a;
    enum err e;

    if (opts_has(o, "mtime"))
        mtime = manifest_time_parse(opts_value(o, "mtime"));
    if (opts_has(o, "mtime") && !mtime.is_known) {
        err_set(em, "add: --mtime must be a time such as 2026-01-31T12:00:00Z");
        return ERR_INVALID;
    }
    start_path(&a, o, "-");
    choose_name(&a, "");
    take_attributes(&a, &(struct stat){0});
    file_change_set_mtime(&a.change, &mtime);
    a.change.file_name = opts_value(o, "file-name");
    a.result = json_pack("{s:s}", "hash", opts_value(o, "hash"));
    e = a.result != NULL
            ? write_name(c, &a, opts_has(o, "folder") ? "folder" : NULL, em)
            : ERR_NOMEM;
    if (e == ERR_OK)
        e = finish_path(c, &a, a.name, em);
    json_decref(a.result);
    return cli_result(e, em, "add %s", a.name);
}

/* ---- firn add of several files ----
 *
 * Each file is a separate request. Small files are sent with high concurrency,
 * because the node flushes all pending writes together. Large files are sent
 * with low concurrency, because an interruption loses every incomplete upload.
 * Results are printed in the order of the arguments. */
enum { SMALL_CONNECTIONS = 64, LARGE_CONNECTIONS = 2 };

struct added_file {
    atomic_bool is_done; /* set last */
    enum err e;
    bool is_unreadable;
    bool lacks_space; /* on the node */
    bool is_consumer;
    bool needs_question; /* the main thread repeats the upload */
    json_t *v;           /* the node's response */
    struct errmsg *em;   /* the error message; NULL if out of memory */
};

struct file_adder {
    struct cli *c;
    const struct opts *o;
    struct exclude_list *excludes;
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
    struct added_path path;

    if (atomic_load(&f->is_done))
        return ERR_OK;
    *w->cli.problem = '\0';
    start_path(&path, a->o, opts_arg(a->o, a->first + i));
    path.count = w->done;
    path.change.defers_question = true;
    f->e = add_file(&w->cli, &path, em);
    f->v = path.result;
    f->is_unreadable = path.is_unreadable;
    f->is_consumer = path.is_consumer;
    f->needs_question =
        f->e != ERR_OK && file_needs_question(&w->cli, &path.change);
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

    if (f->e == ERR_OK && f->is_consumer)
        file_note_consumer(a->c);
    if (f->e == ERR_OK) {
        file_note_replacement(a->c, f->v);
        f->e = print_added(a->c, name, f->v);
    }
    if (f->needs_question && !a->has_ended && !interrupt_seen()) {
        enum err e = add_one(a->c, a->o, a->excludes, name);

        a->has_ended = is_fatal(e);
        a->e = a->e != ERR_OK ? a->e : e;
    } else if (f->e != ERR_OK &&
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
        if (a->files[a->printed].needs_question)
            return; /* until the pool has ended */
        progress_erase();
        print_result(a, a->printed++);
    }
}

/* If the member has lacked the space for some files, change to another, and mark them as not done. */
static bool retry_elsewhere(struct file_adder *a)
{
    struct errmsg *why = NULL;

    print_ready(a);
    for (size_t i = a->printed; why == NULL && i < a->len; i++)
        if (a->files[i].lacks_space)
            why = a->files[i].em;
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
        json_decref(f->v);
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

static enum err add_files(struct cli *c, const struct opts *o,
                          struct exclude_list *excludes, size_t first,
                          size_t len, uint64_t bytes)
{
    struct file_adder a = {
        .c = c, .o = o, .excludes = excludes, .first = first, .len = len};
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
    for (; i < opts_args(o) && !is_nameless(opts_arg(o, i)); i++) {
        struct stat st = {0};

        if ((stat(opts_arg(o, i), &st) == 0 && !S_ISREG(st.st_mode)) ||
            import_is_url(opts_arg(o, i)) || infile_unpack_is_wanted(o) ||
            choose_method(o, excludes, opts_arg(o, i)) != ADD_FILE)
            break;
        *bytes += (uint64_t)st.st_size;
    }
    return i - first;
}

static enum err check_path_options(const struct opts *o,
                                   struct exclude_list *excludes,
                                   const char *name, struct errmsg *em)
{
    if ((infile_unpack_is_wanted(o) || opts_has(o, "mode")) &&
        choose_method(o, excludes, name) == ADD_FOLDER) {
        err_set(em, "--unpack, --member, --convert and --mode apply only to "
                    "single files");
        return ERR_INVALID;
    }
    if (is_nameless(name) && !has_own_name(o) &&
        (opts_has(o, "name") ||
         (!opts_has(o, "tag") &&
          (opts_has(o, "mode") || opts_has(o, "wait"))))) {
        err_set(em, "this input has no name; give a complete one with --name");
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

        if (choose_method(o, excludes, arg) == ADD_FOLDER && opts_args(o) > 1)
            e = tree_read(&arg, 1, &config, &list, &why);
        tree_list_clear(&list);
        if (e == ERR_INVALID) {
            *em = why;
            return cli_result(e, em, "add %s", arg);
        }
    }
    return cli_result(exclude_check(excludes, em), em, "add");
}

static struct slice last_part(const char *path)
{
    size_t end = strlen(path), begin;

    while (end > 1 && path[end - 1] == '/')
        end--;
    for (begin = end; begin > 0 && path[begin - 1] != '/';)
        begin--;
    return (struct slice){(const uint8_t *)path + begin, end - begin};
}

static int by_last_part(const void *a, const void *b)
{
    return slice_compare(last_part(*(const char *const *)a),
                         last_part(*(const char *const *)b));
}

/* One of two paths with the same name would replace the other. */
static enum err check_distinct(const struct opts *o,
                               struct exclude_list *excludes, struct errmsg *em)
{
    const char **paths = calloc(opts_args(o), sizeof *paths);
    enum err e = paths != NULL ? ERR_OK : ERR_NOMEM;
    size_t len = 0;

    for (size_t i = 0; e == ERR_OK && i < opts_args(o); i++) {
        const char *arg = opts_arg(o, i);

        /* The last part "." or ".." is not the name. */
        if (!is_nameless(arg) && !import_is_url(arg) &&
            file_name_fault(last_part(arg)) == NULL &&
            choose_method(o, excludes, arg) != ADD_EXCLUDED)
            paths[len++] = arg;
    }
    if (e == ERR_OK)
        qsort(paths, len, sizeof *paths, by_last_part);
    for (size_t i = 1; e == ERR_OK && i < len; i++)
        if (by_last_part(&paths[i - 1], &paths[i]) == 0 &&
            strcmp(paths[i - 1], paths[i]) != 0) {
            err_set(em,
                    "add: \"%s\" and \"%s\" have the same name; add their "
                    "folders, or add each with its own --name",
                    paths[i - 1], paths[i]);
            e = ERR_INVALID;
        }
    free(paths);
    return e;
}

static enum err add_arguments(struct cli *c, const struct opts *o,
                              struct exclude_list *excludes, struct errmsg *em)
{
    enum err first = ERR_OK, e;
    size_t len;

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
    e = check_distinct(o, excludes, em);
    if (e == ERR_OK)
        e = check_excludes(o, excludes, em);
    if (e != ERR_OK)
        return e;
    for (size_t i = 0; i < opts_args(o) && !is_fatal(e); i += len) {
        uint64_t bytes;

        len = count_files(o, excludes, i, &bytes);
        if (len > 1) {
            e = add_files(c, o, excludes, i, len, bytes);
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

static bool is_mode(const char *text)
{
    size_t len = strspn(text, "01234567");

    return len > 0 && text[len] == '\0' && strtoul(text, NULL, 8) <= 0777;
}

/* Returns what is wrong with the combination of options and arguments, or NULL. */
static const char *find_usage_fault(const struct opts *o)
{
    if (opts_has(o, "name") && *opts_value(o, "name") == '\0')
        return "--name must not be empty";
    if (opts_has(o, "mode") && !is_mode(opts_value(o, "mode")))
        return "--mode must be an octal number up to 777, such as 600";
    if (opts_has(o, "hash"))
        return !has_own_name(o) || opts_args(o) > 0
                   ? "--hash needs --name with a complete name, and no PATH"
               : !text_is_hash(opts_value(o, "hash"))
                   ? "--hash must be a complete hash"
                   : NULL;
    if (opts_args(o) == 0)
        return "an argument is missing; usage: firn add PATH...";
    if (opts_has(o, "mtime") || opts_has(o, "file-name") ||
        opts_has(o, "folder"))
        return "--mtime, --file-name and --folder need --hash";
    if (opts_has(o, "tag") && opts_args(o) > 1)
        return "a tag names one file or folder; give only one PATH with --tag";
    if (has_own_name(o) && opts_args(o) > 1)
        return "a name means one file or folder; for several, end --name with "
               "a slash";
    if (opts_has(o, "detach") &&
        (opts_has(o, "name") || opts_has(o, "mode") || opts_has(o, "wait")))
        return "--detach stores a blob, so it excludes --name, --mode and "
               "--wait";
    return NULL;
}

static enum err cmd_add(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *fault = find_usage_fault(o);
    struct exclude_list excludes = {0};
    enum err e;

    if (fault != NULL) {
        err_set(em, "add: %s", fault);
        return ERR_INVALID;
    }
    if (opts_has(o, "hash"))
        return add_hash(c, o, em);
    e = cli_result(exclude_load(&excludes, o, em), em, "add");
    if (e == ERR_OK)
        e = add_arguments(c, o, &excludes, em);
    exclude_clear(&excludes);
    return e;
}

/* ---- options and help ---- */

static const struct opt add_options[] = {
    {"name", 0, "NAME", OPT_NOTHING,
     "store as NAME; a final slash makes it a prefix"},
    FILE_WRITE_OPTIONS,
    {"tag", 't', "NAME", OPT_TAGS,
     "tag the result with NAME; needs a single PATH"},
    {"exclude", 0, "PATTERN", OPT_FILES,
     "skip matching paths; can be repeated"},
    {"exclude-from", 0, "FILE", OPT_FILES,
     "read a list of rsync, or a .gitignore file"},
    {"skip-unreadable", 0, NULL, OPT_NOTHING,
     "skip unreadable files instead of failing"},
    {"times", 0, NULL, OPT_NOTHING, "keep modification times"},
    {"mode", 0, "MODE", OPT_NOTHING,
     "store a file with this mode, such as 600"},
    {"hash", 0, "HASH", OPT_NOTHING, "name stored content, instead of a PATH"},
    {"mtime", 0, "TIME", OPT_NOTHING, "with --hash: the modification time"},
    {"file-name", 0, "NAME", OPT_NOTHING,
     "with --hash: what `firn get` calls the file"},
    {"folder", 0, NULL, OPT_NOTHING, "with --hash: the content is a folder"},
    {"checksum", 0, "[SUM]", OPT_FILES,
     "verify a URL with SUM; else read all files again"},
    IMPORT_OPTIONS,
    {0},
};

const struct cmd add_commands[] = {
    {.name = "add",
     .synopsis = "PATH...",
     .summary = "store files and folders by name",
     .help =
         "Store each file or folder under the last part of its path, with its\n"
         "mode, and print its hash and path. Every member can then get it by\n"
         "that name. \"-\" reads standard input, which without --name or "
         "--tag\n"
         "is kept only by its hash. A consumer keeps everything that way.\n"
         "\n"
         "The previous version becomes cache, and the command prints how to\n"
         "restore it. If another member wrote that version, the command asks\n"
         "first, and without a terminal it needs --force.\n"
         "\n"
         "When a folder is added again, only files whose size, times or inode\n"
         "have changed are read. --checksum without SUM reads all files.\n"
         "A file that is rewritten while it is read counts as unreadable. Of "
         "a\n"
         "file that only grows, such as a log, the beginning is stored.\n"
         "\n"
         "If PATH is an http or https URL, the node downloads the file, and\n"
         "continues if firn is interrupted; run the command again to name it.\n"
         "SUM is sha256:HEX, sha512:HEX, or the URL of a sums file.",
     .options = add_options,
     .max_args = CMD_MANY,
     .complete = OPT_FILES,
     .exec = cmd_add},
    {0},
};

/* firn add. */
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
#include "cli/client/upload.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/collections.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/import.h"
#include "cli/util/exclude.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/tree_read.h"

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

const struct cmd add_commands[] = {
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
    {0},
};

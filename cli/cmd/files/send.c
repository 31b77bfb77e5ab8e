/* firn send. All paths become one collection, which the share holds. Each path also becomes a file. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/shell.h"
#include "cli/client/failover.h"
#include "cli/client/pool.h"
#include "cli/cmd/collections.h"
#include "cli/cmd/files/change.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/home_relay.h"
#include "cli/util/exclude.h"
#include "cli/util/table.h"
#include "store/file_list/file_entry.h"

/* The node flushes concurrent writes together. */
enum { NAME_CONNECTIONS = 32 };

/* One top-level entry of the collection. */
struct sent_path {
    char name[MANIFEST_PART_MAX + 1];
    size_t entry; /* its first one in the list */
    bool is_folder;
    uint64_t bytes;
    char hash[HASH_TEXT_SIZE];
    struct file_change change;
    bool is_done; /* with the current step, on a thread of the pool */
    json_t *item; /* once the file is written */
};

struct file_sending {
    struct cli *c;
    const struct opts *o;
    struct collection_upload upload;
    struct sent_path *paths;
    size_t len;
    atomic_bool is_consumer;
    json_t *collection;
    enum err (*step)(struct cli *c, struct file_sending *s, struct sent_path *p,
                     struct errmsg *em);
};

/* ---- the files ---- */

static void start_path(struct file_sending *s, size_t i)
{
    const struct manifest_entry *entry = &s->upload.list.entries[i];
    const struct slice top = manifest_top(&entry->path);
    struct sent_path *p = &s->paths[s->len++];

    snprintf(p->name, sizeof p->name, "%.*s", (int)top.len,
             (const char *)top.ptr);
    p->entry = i;
    p->is_folder = top.len < entry->path.len || entry->kind == MANIFEST_FOLDER;
    p->change = file_change_make(s->o, p->name);
    p->change.hash = p->hash;
    p->change.kind = p->is_folder ? "folder" : "file";
    if (!p->is_folder) {
        file_change_set_mode(&p->change, entry->mode);
        file_change_set_mtime(&p->change, &entry->mtime);
    }
}

static enum err find_paths(struct file_sending *s)
{
    const struct tree_list *l = &s->upload.list;

    s->paths = calloc(opts_args(s->o), sizeof *s->paths);
    if (s->paths == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < l->len; i++) {
        if (i == 0 || !slice_equal(manifest_top(&l->entries[i].path),
                                   manifest_top(&l->entries[i - 1].path)))
            start_path(s, i);
        if (l->entries[i].kind == MANIFEST_FILE)
            s->paths[s->len - 1].bytes += l->entries[i].size;
    }
    return ERR_OK;
}

static enum err check_path(struct cli *c, struct file_sending *s,
                           struct sent_path *p, struct errmsg *em)
{
    bool is_consumer = false;
    enum err e = atomic_load(&s->is_consumer)
                     ? ERR_OK
                     : file_check(c, &p->change, p->bytes, &is_consumer, em);

    if (is_consumer)
        atomic_store(&s->is_consumer, true);
    return e;
}

static enum err write_path(struct cli *c, struct file_sending *s,
                           struct sent_path *p, struct errmsg *em)
{
    const struct sent_files *sent = &s->upload.sent;
    json_auto_t *part = s->len == 1 ? json_incref(s->collection) : NULL;
    enum err e = ERR_OK;

    if (!p->is_folder && sent->failures[p->entry] != ERR_OK)
        return ERR_OK; /* reported as not sent */
    if (p->is_folder && part == NULL)
        e = collection_store_part(c, &s->upload, p->name, &part, em);
    snprintf(p->hash, sizeof p->hash, "%s",
             p->is_folder ? api_str(part, "hash") : sent->hashes[p->entry]);
    json_decref(p->item);
    p->item = NULL;
    return e == ERR_OK ? file_write(c, &p->change, &p->item, em) : e;
}

/* The main thread repeats a failed step, and can then ask the user. */
static enum err try_step(struct pool_worker *w, void *arg, size_t i,
                         struct errmsg *em)
{
    struct file_sending *s = arg;
    struct sent_path *p = &s->paths[i];
    enum err e;

    p->change.defers_question = true;
    e = s->step(&w->cli, s, p, em);
    p->change.defers_question = false;
    p->is_done = e == ERR_OK;
    return file_needs_question(&w->cli, &p->change) ? ERR_OK : e;
}

static enum err run_step(struct file_sending *s, struct errmsg *em)
{
    const struct pool_config config = {.len = s->len,
                                       .fn = try_step,
                                       .arg = s,
                                       .connections = NAME_CONNECTIONS,
                                       .label = s->upload.name};
    enum err e = ERR_OK;

    for (size_t i = 0; i < s->len; i++)
        s->paths[i].is_done = false;
    if (s->len > 1)
        e = pool_run(s->c, &config, em);
    for (size_t i = 0; e == ERR_OK && i < s->len; i++)
        if (!s->paths[i].is_done)
            e = s->step(s->c, s, &s->paths[i], em);
    return e;
}

static enum err tag_collection(struct file_sending *s, const char *tag,
                               struct errmsg *em)
{
    const char *hash = api_str(s->collection, "hash");
    struct file_change f = file_change_make(s->o, NULL);

    f.hash = hash;
    f.kind = "folder";
    if (s->len == 1)
        f = s->paths[0].change;
    f.file_name = s->len == 1 ? s->paths[0].name : s->upload.name;
    return file_set_tag(s->c, &f, tag, hash, true, em);
}

static enum err store_paths(struct file_sending *s, struct errmsg *em)
{
    bool is_consumer = atomic_load(&s->is_consumer);
    enum err e;

    json_decref(s->collection);
    s->collection = NULL;
    e = collection_store(s->c, s->o, &s->upload, is_consumer, &s->collection,
                         em);
    if (e == ERR_OK && is_consumer)
        file_note_consumer(s->c);
    if (e != ERR_OK || is_consumer)
        return e;
    s->step = write_path;
    e = run_step(s, em);
    for (size_t i = 0; i < s->len; i++)
        file_note_replacement(s->c, s->paths[i].item);
    return e == ERR_OK && opts_has(s->o, "tag")
               ? tag_collection(s, opts_value(s->o, "tag"), em)
               : e;
}

/* A path that is missing here may be the name of a stored file. */
static void hint_at_ticket(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    for (size_t i = 0; i < opts_args(o); i++) {
        const char *path = opts_arg(o, i);
        json_auto_t *item = NULL;
        path_auto_t p = {0};

        if (access(path, F_OK) == 0 ||
            file_name_fault(slice_of_string(path)) != NULL)
            continue;
        path_file(&p, path);
        path_query(&p, "format", "entry");
        item = api_hint(c, path_text(&p));
        if (json_is_null(json_object_get(item, "path")))
            err_append(em, "\nTo share the stored file, run `firn ticket %s`.",
                       shell_word(path).text);
        return;
    }
}

static enum err add_paths(struct file_sending *s, struct exclude_list *excludes,
                          struct errmsg *em)
{
    size_t len = opts_args(s->o);
    const char **paths = calloc(len, sizeof *paths);
    enum err e = ERR_NOMEM;

    for (size_t i = 0; paths != NULL && i < len; i++)
        paths[i] = opts_arg(s->o, i);
    if (paths != NULL)
        e = collection_read(s->c, s->o, paths, len, excludes, &s->upload, em);
    free(paths);
    if (e == ERR_NOT_FOUND)
        hint_at_ticket(s->c, s->o, em);
    if (e == ERR_OK)
        e = find_paths(s);
    s->step = check_path;
    if (e == ERR_OK)
        e = run_step(s, em);
    if (e != ERR_OK)
        return e;
    do
        e = store_paths(s, em);
    while (e != ERR_OK && failover_leave_full(s->c, em));
    return e;
}

/* ---- the share ---- */

/* Members need no share. */
static enum err query_ticket(struct file_sending *s, bool is_for_members,
                             json_t **out, struct errmsg *em)
{
    const char *tag = opts_value(s->o, "tag");
    struct path p;
    struct buf names;
    enum err e = ERR_OK;

    buf_init(&names, SIZE_MAX / 2);
    for (size_t i = 0; e == ERR_OK && !is_for_members && i < s->len; i++)
        e = buf_add(&names, s->paths[i].name, strlen(s->paths[i].name) + 1);
    if (e == ERR_OK && !is_for_members && tag != NULL &&
        file_name_fault(slice_of_string(tag)) == NULL)
        e = buf_add(&names, tag, strlen(tag) + 1);
    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, api_str(s->collection, "hash"));
    path_fixed(&p, "/ticket");
    path_query(&p, "sequence", "true");
    path_query(&p, "open", is_for_members ? "false" : NULL);
    if (e == ERR_OK)
        e = shares_request(s->c, &p, (struct slice){names.ptr, names.len}, out,
                           em);
    path_clear(&p);
    buf_clear(&names);
    return e;
}

static void print_exclude_option(const char *name, const char *value)
{
    char shown[MANIFEST_PATH_MAX + 1];

    term_clean(value, shown, sizeof shown);
    fprintf(stderr, " --%s=%s", name, shell_quoted(shown).text);
}

/* Without the same patterns, a mirror would delete its own files at the excluded paths. */
static void note_mirror_command(const struct cli *c, const struct opts *o,
                                const struct exclude_list *excludes,
                                const char *ticket)
{
    const char *file;

    if (c->quiet || c->json ||
        (!opts_has(o, "exclude") && !opts_has(o, "exclude-from")))
        return;
    fputs(
        "To update a mirror and keep its excluded paths:\n  firn get --delete",
        stderr);
    for (size_t i = 0; i < excludes->len; i++) {
        const struct exclude_rule *r = &excludes->rules[i];

        /* A full path in a file does not apply to a mirror in another place. */
        if (r->is_from_file ? r->local_prefix > 0 && !r->is_include
                            : !r->is_incidental || r->is_used)
            print_exclude_option("exclude", r->text + r->local_prefix);
    }
    for (size_t i = 0; (file = opts_nth(o, "exclude-from", i)) != NULL; i++)
        print_exclude_option("exclude-from", file);
    fputc(' ', stderr);
    term_line(stderr, ticket);
}

/* Standard output has only the command to paste on the other node. */
static enum err print_sent(struct cli *c, json_t *collection, json_t *ticket)
{
    uint64_t files = api_u64(collection, "files", 0);
    char size[HUMAN_SIZE];

    if (c->json) {
        json_object_update(collection, ticket);
        return cli_print_json(collection);
    }
    human_size(api_u64(collection, "bytes", 0), size);
    home_relay_warn(c, api_str(ticket, "ticket"));
    shares_note(c, ticket, api_str(collection, "hash"));
    cli_note(c, "%s: %" PRIu64 " file%s, %s. To get %s on another node:",
             api_str(collection, "name"), files, files == 1 ? "" : "s", size,
             files == 1 ? "it" : "them");
    if (!c->quiet)
        fputs("firn get ", stdout);
    term_line(stdout, api_str(ticket, "ticket"));
    return ERR_OK;
}

/* Like `firn get`, the command prints the hash for scripts. */
static enum err print_delivered(const struct cli *c, const json_t *collection)
{
    if (c->json)
        return cli_print_json(collection);
    if (c->quiet || !term_is_tty(stdout))
        term_line(stdout, api_str(collection, "hash"));
    return ERR_OK;
}

static enum err cmd_send(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct file_sending s = {.c = c, .o = o};
    json_auto_t *ticket = NULL;
    bool has_targets = opts_has(o, "to");
    struct exclude_list excludes = {0};
    enum err e = send_to_check(c, o, em);

    if (e == ERR_OK)
        e = exclude_load(&excludes, o, em);
    if (e == ERR_OK)
        e = add_paths(&s, &excludes, em);
    if (e == ERR_OK)
        e = query_ticket(&s, has_targets, &ticket, em);
    if (e == ERR_OK)
        label_ticket(ticket, api_str(s.collection, "name"),
                     api_u64(s.collection, "allocated_bytes",
                             api_u64(s.collection, "bytes", 0)));
    if (e == ERR_OK)
        note_mirror_command(c, o, &excludes, api_str(ticket, "ticket"));
    if (e == ERR_OK && !has_targets)
        e = print_sent(c, s.collection, ticket);
    e = cli_result(e, em, "send");
    if (e == ERR_OK && has_targets)
        e = send_to_nodes(c, o, s.collection, api_str(ticket, "ticket"));
    if (e == ERR_OK && has_targets)
        e = print_delivered(c, s.collection);
    for (size_t i = 0; i < s.len; i++)
        json_decref(s.paths[i].item);
    free(s.paths);
    json_decref(s.collection);
    collection_upload_clear(&s.upload);
    exclude_clear(&excludes);
    return e;
}

/* ---- options and help ---- */

static const struct opt send_options[] = {
    {"to", 0, "NODE", OPT_NODES, "copy to this member; can be repeated"},
    {"tag", 't', "NAME", OPT_TAGS, "tag the result with NAME"},
    FILE_WRITE_OPTIONS,
    {"exclude", 0, "PATTERN", OPT_FILES,
     "skip matching paths; can be repeated"},
    {"exclude-from", 0, "FILE", OPT_FILES,
     "read a list of rsync, or a .gitignore file"},
    {"skip-unreadable", 0, NULL, OPT_NOTHING,
     "skip unreadable files instead of failing"},
    {"times", 0, NULL, OPT_NOTHING, "keep modification times"},
    {"checksum", 0, NULL, OPT_NOTHING, "also read files that seem unchanged"},
    {0},
};

const struct cmd send_commands[] = {
    {.name = "send",
     .synopsis = "PATH...",
     .summary = "share files and folders with another node",
     .help =
         "Store each PATH as `firn add` does, and print the command that\n"
         "downloads them all on another node. Anyone who has the ticket can\n"
         "download them for a week, even after a restart or a replacement.\n"
         "`firn shares --revoke`, or `firn rm` of one of the names, ends "
         "that.\n"
         "\n"
         "With --to, that member downloads the files and keeps them as a "
         "blob,\n"
         "and no share is created. The command waits until the member has "
         "them.\n"
         "\n"
         "A rule of --exclude or --exclude-from is relative to the folder, or\n"
         "is a full path, such as /srv/*/.env. A rule that matches a file's\n"
         "full path without being applied is an error. A file whose name ends\n"
         "in .gitignore has Git's rules, relative to the folder.\n"
         "\n"
         "When the same paths are sent again, only files whose size, times or\n"
         "inode have changed are read. If the command is interrupted, run it\n"
         "again: it skips the files that the node already has.",
     .options = send_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_FILES,
     .exec = cmd_send},
    {0},
};

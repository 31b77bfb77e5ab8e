/* firn send, and firn add of a folder.
 *
 *   1. tree_read() lists the files, folders and links.
 *   2. send_files() uploads the files concurrently as cached files, so an
 *      interrupted command leaves nothing permanent behind. It skips the files
 *      that are unchanged since the previous run (stat_cache.h).
 *   3. make_collection() creates the collection, which keeps its files. If the
 *      node lacks one of them, steps 2 and 3 are repeated. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/client/failover.h"
#include "cli/client/send_files.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/collections.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/home_relay.h"
#include "cli/util/exclude.h"
#include "cli/util/human.h"
#include "cli/util/stat_cache.h"
#include "cli/util/table.h"
#include "cli/util/tree_read.h"
#include "cli/util/uncarried.h"
#include "crypto/ticket.h"

enum { TRIES = 4 }; /* files may be evicted before the collection exists */

/* ---- the collection ---- */

/* Set the field `key`, or `key`_b64 if the bytes are not UTF-8. */
static bool set_bytes(json_t *v, const char *key, const struct slice *bytes)
{
    char name[16], *text;
    json_t *value;

    if (utf8_is_text(bytes->ptr, bytes->len))
        return json_object_set_new(
                   v, key,
                   json_stringn((const char *)bytes->ptr, bytes->len)) == 0;
    text = malloc(BASE64_SIZE(bytes->len));
    if (text == NULL)
        return false;
    snprintf(name, sizeof name, "%s_b64", key);
    value = json_stringn(text, base64_format(bytes->ptr, bytes->len, text));
    free(text);
    return json_object_set_new(v, name, value) == 0;
}

static json_t *entry_json(const struct manifest_entry *entry, const char *hash)
{
    char mode[8], mtime[MANIFEST_TIME_SIZE];
    json_t *v = json_object();
    bool ok = v != NULL && set_bytes(v, "path", &entry->path);

    snprintf(mode, sizeof mode, "%04o", entry->mode);
    if (ok && entry->kind == MANIFEST_LINK)
        ok = json_object_set_new(v, "kind", json_string("link")) == 0 &&
             set_bytes(v, "target", &entry->target);
    else if (ok && entry->kind == MANIFEST_SKIPPED)
        ok = json_object_set_new(v, "kind", json_string("skipped")) == 0;
    else if (ok)
        ok = json_object_set_new(v, "mode", json_string(mode)) == 0;
    if (ok && entry->kind == MANIFEST_FOLDER)
        ok = json_object_set_new(v, "kind", json_string("folder")) == 0;
    if (ok && entry->kind == MANIFEST_FILE)
        ok = json_object_set_new(v, "hash", json_string(hash)) == 0;
    if (ok && entry->mtime.is_known) {
        manifest_time_format(&entry->mtime, mtime);
        ok = json_object_set_new(v, "mtime", json_string(mtime)) == 0;
    }
    if (ok)
        return v;
    json_decref(v);
    return NULL;
}

static int append_text(const char *text, size_t len, void *arg)
{
    return buf_add(arg, text, len) == ERR_OK ? 0 : -1;
}

/* The entries are converted one at a time, because a JSON document takes ten times
 * the memory of its text. */
static enum err write_entry(const struct manifest_entry *entry,
                            const char *hash, struct buf *out)
{
    json_auto_t *v = entry_json(entry, hash);
    enum err e = out->ptr[out->len - 1] == '[' ? ERR_OK : buf_add_u8(out, ',');

    return v != NULL &&
                   json_dump_callback(v, append_text, out, JSON_COMPACT) == 0
               ? e
               : ERR_NOMEM;
}

static enum err write_skipped(struct slice path, struct buf *out)
{
    return write_entry(
        &(struct manifest_entry){.kind = MANIFEST_SKIPPED, .path = path}, NULL,
        out);
}

/* The result ends with a NUL. */
static enum err write_entries(const struct sent_files *s, struct buf *out)
{
    const struct tree_list *l = s->list;
    enum err e = buf_printf(out, "{\"entries\":[");

    for (size_t i = 0; e == ERR_OK && i < l->len; i++) {
        if (s->failures[i] == ERR_OK)
            e = write_entry(&l->entries[i], s->hashes[i], out);
        else if (s->failures[i] != ERR_NOT_FOUND)
            e = write_skipped(l->entries[i].path, out);
    }
    for (size_t at = 0; e == ERR_OK && at < l->skipped.len;) {
        struct slice path = slice_of_string((const char *)l->skipped.ptr + at);

        at += path.len + 1;
        if (memchr(path.ptr, '/', path.len) != NULL)
            e = write_skipped(path, out);
    }
    return e == ERR_OK ? buf_add(out, "]}", sizeof "]}") : e;
}

static enum err make_collection(struct cli *c, const struct sent_files *s,
                                const char *name, const char *tag, json_t **out,
                                struct errmsg *em)
{
    struct http_request rq = {.method = "POST"};
    reply_auto_t reply = {0};
    struct buf body;
    path_auto_t p = {0};
    enum err e;

    buf_init(&body, SIZE_MAX / 2);
    e = write_entries(s, &body);
    path_start(&p, "/api/v1/collections");
    path_file_name(&p, name);
    path_query(&p, "tag", tag);
    rq.path = path_text(&p);
    rq.json = (const char *)body.ptr;
    if (e == ERR_OK)
        e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    if (e == ERR_OK)
        e = api_parse(&reply, out, em);
    buf_clear(&body);
    return e;
}

/* "photos", "disk.qcow2, photos", "a, b and 3 more" */
static void choose_name(const struct tree_list *l, char *out, size_t cap)
{
    const struct slice *last = NULL;
    size_t count = 0, len = 0;

    for (size_t i = 0; i < l->len; i++) {
        const struct slice *path = &l->entries[i].path;
        int part = (int)manifest_top(path).len;

        if (last != NULL && slice_equal(manifest_top(last), manifest_top(path)))
            continue;
        last = path;
        if (count++ < 2 && len < cap)
            len += (size_t)snprintf(
                out + len, cap - len, "%s%.*s", count > 1 ? ", " : "",
                part < 100 ? part : 100, (const char *)path->ptr);
    }
    if (count > 2 && len < cap)
        snprintf(out + len, cap - len, " and %zu more", count - 2);
}

static void note_path(void *arg, const char *path, const char *why)
{
    char shown[ERRMSG_MAX];

    term_clean(path, shown, sizeof shown);
    cli_note(arg, "not sent: %s: %s", shown, why);
}

static void note_unsafe_links(const struct cli *c, const struct tree_list *l)
{
    for (size_t i = 0; i < l->len; i++) {
        const char *fault = l->entries[i].kind == MANIFEST_LINK
                                ? manifest_link_fault(&l->entries[i])
                                : NULL;

        if (fault != NULL)
            cli_note(c, "receivers may skip %s: %s",
                     manifest_show(slice_of_string(l->sources[i])).text, fault);
    }
}

/* A change of the attributes changes the ctime, so an earlier run has counted the known files. */
static void note_uncarried(const struct cli *c, const struct sent_files *s,
                           struct uncarried *u)
{
    struct hash known;

    if (c->quiet || c->json)
        return;
    for (size_t i = 0; i < s->list->len; i++)
        if (s->list->entries[i].kind == MANIFEST_FILE &&
            !stat_cache_get(s->cache, i, &known))
            uncarried_add_attributes(u, s->list->sources[i]);
    uncarried_note(u, c);
}

/* Report the files whose reading failed, for example on a damaged disk. */
static enum err note_failures(struct cli *c, const struct sent_files *s,
                              struct errmsg *em)
{
    size_t left = 0;

    for (size_t i = 0; i < s->list->len; i++) {
        if (s->failures[i] == ERR_NOT_FOUND)
            note_path(c, s->list->sources[i], TREE_VANISHED);
        else if (s->failures[i] == ERR_CONFLICT)
            note_path(c, s->list->sources[i], "changed while it was read");
        else if (s->failures[i] != ERR_OK)
            note_path(c, s->list->sources[i], err_text(s->failures[i]));
        else
            left++;
    }
    if (left > 0)
        return ERR_OK;
    err_set(em, "nothing is left to send");
    return ERR_NOT_FOUND;
}

/* The hashes come from the node, so each node has its own cache. */
static struct stat_cache *open_cache(const struct cli *c, const struct opts *o,
                                     const struct tree_list *l)
{
    char scope[ERRMSG_MAX];

    snprintf(scope, sizeof scope, "%s %s", http_base(c->http),
             c->node != NULL ? c->node : "");
    return stat_cache_open(l, scope, opts_has(o, "checksum"));
}

static enum err add_list(struct cli *c, const struct opts *o,
                         const struct tree_list *l, struct uncarried *u,
                         json_t **out, struct errmsg *em)
{
    struct sent_files s = {.list = l,
                           .skips_unreadable = opts_has(o, "skip-unreadable")};
    char name[256];
    enum err e = ERR_NOMEM;

    s.hashes = calloc(l->len, sizeof *s.hashes);
    s.failures = calloc(l->len, sizeof *s.failures);
    if (s.hashes == NULL || s.failures == NULL)
        goto done;
    choose_name(l, name, sizeof name);
    s.cache = open_cache(c, o, l);
    note_uncarried(c, &s, u);
    for (int i = 0; i < TRIES; i++) {
        s.checks_known = i > 0;
        err_set(em, "%s", "");
        e = send_files(c, &s, name, em);
        if (e == ERR_OK)
            e = note_failures(c, &s, em);
        if (e != ERR_OK)
            break;
        e = make_collection(c, &s, name, opts_value(o, "tag"), out, em);
        /* These two errors mean that the node has evicted a file in the
         * meantime. */
        if (e != ERR_CONFLICT && e != ERR_NOT_FOUND)
            break;
    }
done:
    stat_cache_close(s.cache);
    free(s.hashes);
    free(s.failures);
    return e;
}

enum err collection_add(struct cli *c, const struct opts *o,
                        const char *const *paths, size_t len,
                        struct exclude_list *excludes, json_t **out,
                        struct errmsg *em)
{
    struct uncarried uncarried = {0};
    struct tree_read_config config = {.opts = o,
                                      .cli = c,
                                      .excludes = excludes,
                                      .uncarried = &uncarried,
                                      .note = note_path,
                                      .arg = c};
    struct tree_list l = {0};
    enum err e;

    e = tree_read(paths, len, &config, &l, em);
    if (e == ERR_OK) {
        note_unsafe_links(c, &l);
        do
            e = add_list(c, o, &l, &uncarried, out, em);
        while (e != ERR_OK && failover_leave_full(c, em));
    }
    tree_list_clear(&l);
    uncarried_clear(&uncarried);
    return e;
}

/* ---- firn send ---- */

void label_ticket(json_t *response, const char *name, uint64_t bytes)
{
    char text[TICKET_TEXT_SIZE];
    struct ticket t;

    if (strlen(name) > TICKET_NAME_MAX || strchr(name, '/') != NULL ||
        ticket_parse(api_str(response, "ticket"), TICKET_BLOB, &t, NULL) !=
            ERR_OK)
        return;
    snprintf(t.name, sizeof t.name, "%s", name);
    t.bytes = bytes;
    ticket_format(&t, text);
    json_object_set_new(response, "ticket", json_string(text));
}

/* Members need no share. */
static enum err query_ticket(struct cli *c, const char *hash,
                             bool is_for_members, json_t **out,
                             struct errmsg *em)
{
    const struct thing t = {.method = "GET",
                            .prefix = "/api/v1/blobs/",
                            .name = hash,
                            .suffix = "/ticket?sequence=true",
                            .query = is_for_members ? "&open=false" : NULL};

    return thing_call(c, &t, NULL, out, em);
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
    cli_note_share(c, ticket, api_str(collection, "hash"));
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
    json_auto_t *collection = NULL, *ticket = NULL;
    const char **paths = calloc(opts_args(o), sizeof *paths);
    bool has_targets = opts_has(o, "to");
    struct exclude_list excludes = {0};
    enum err e = paths != NULL ? send_to_check(c, o, em) : ERR_NOMEM;

    for (size_t i = 0; paths != NULL && i < opts_args(o); i++)
        paths[i] = opts_arg(o, i);
    if (e == ERR_OK)
        e = exclude_load(&excludes, o, em);
    if (e == ERR_OK)
        e = collection_add(c, o, paths, opts_args(o), &excludes, &collection,
                           em);
    if (e == ERR_OK)
        e = query_ticket(c, api_str(collection, "hash"), has_targets, &ticket,
                         em);
    if (e == ERR_OK)
        label_ticket(ticket, api_str(collection, "name"),
                     api_u64(collection, "allocated_bytes",
                             api_u64(collection, "bytes", 0)));
    if (e == ERR_OK)
        note_mirror_command(c, o, &excludes, api_str(ticket, "ticket"));
    if (e == ERR_OK && !has_targets)
        e = print_sent(c, collection, ticket);
    e = cli_result(e, em, "send");
    if (e == ERR_OK && has_targets)
        e = send_to_nodes(c, o, collection, api_str(ticket, "ticket"));
    if (e == ERR_OK && has_targets)
        e = print_delivered(c, collection);
    if (e == ERR_OK)
        shadowed_warn(c, o, "send");
    exclude_clear(&excludes);
    free(paths);
    return e;
}

/* ---- options and help ---- */

static const struct opt send_options[] = {
    {"to", 0, "NODE", OPT_NODES, "copy to this member; can be repeated"},
    {"tag", 't', "NAME", OPT_TAGS, "tag the result with NAME"},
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

const struct cmd collections_commands[] = {
    {.name = "send",
     .synopsis = "PATH...",
     .summary = "share files and folders with another node",
     .help =
         "Store the files and folders on the node and print the command that\n"
         "downloads them on another node. The node serves them, even after a\n"
         "restart, until `firn rm` or `firn prune --untagged` removes them.\n"
         "Anyone who has the ticket can download them for a week, or until\n"
         "`firn shares --revoke` revokes the share.\n"
         "\n"
         "With --to, that member downloads and keeps the files, and no share "
         "is\n"
         "created. The command waits until the member has them.\n"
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

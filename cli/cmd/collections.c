/* The steps of an upload:
 *
 *   1. tree_read() lists the files, folders and links.
 *   2. send_files() uploads the files concurrently as cached files, so an
 *      interrupted command leaves nothing permanent behind. It skips the files
 *      that are unchanged since the previous run (stat_cache.h).
 *   3. make_collection() creates the collection, which keeps its files. If the
 *      node lacks one of them, steps 2 and 3 are repeated. */
#include "cli/cmd/collections.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/text.h"
#include "cli/util/opts.h"
#include "cli/util/stat_cache.h"
#include "cli/util/table.h"

enum { TRIES = 4 }; /* files may be evicted before the collection exists */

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

static bool is_in_part(const struct slice *path, const struct slice *top)
{
    return top == NULL || slice_equal(manifest_top(path), *top);
}

/* Write the entries with this top-level name, or all for NULL. The result ends with a NUL. */
static enum err write_entries(const struct sent_files *s,
                              const struct slice *top, struct buf *out)
{
    const struct tree_list *l = s->list;
    enum err e = buf_printf(out, "{\"entries\":[");

    for (size_t i = 0; e == ERR_OK && i < l->len; i++) {
        if (!is_in_part(&l->entries[i].path, top))
            continue;
        if (s->failures[i] == ERR_OK)
            e = write_entry(&l->entries[i], s->hashes[i], out);
        else if (s->failures[i] != ERR_NOT_FOUND)
            e = write_skipped(l->entries[i].path, out);
    }
    for (size_t at = 0; e == ERR_OK && at < l->skipped.len;) {
        struct slice path = slice_of_string((const char *)l->skipped.ptr + at);

        at += path.len + 1;
        if (memchr(path.ptr, '/', path.len) != NULL && is_in_part(&path, top))
            e = write_skipped(path, out);
    }
    return e == ERR_OK ? buf_add(out, "]}", sizeof "]}") : e;
}

static enum err make_collection(struct cli *c, const struct sent_files *s,
                                const struct slice *top, struct path *path,
                                json_t **out, struct errmsg *em)
{
    struct http_request rq = {.method = "POST"};
    reply_auto_t reply = {0};
    struct buf body;
    enum err e;

    buf_init(&body, SIZE_MAX / 2);
    e = write_entries(s, top, &body);
    rq.path = path_text(path);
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

enum err collection_read(struct cli *c, const struct opts *o,
                         const char *const *paths, size_t len,
                         struct exclude_list *excludes,
                         struct collection_upload *u, struct errmsg *em)
{
    struct tree_read_config config = {.opts = o,
                                      .cli = c,
                                      .excludes = excludes,
                                      .uncarried = &u->uncarried,
                                      .note = note_path,
                                      .arg = c};
    struct sent_files *s = &u->sent;
    enum err e;

    *u = (struct collection_upload){0};
    e = tree_read(paths, len, &config, &u->list, em);
    if (e != ERR_OK)
        return e;
    note_unsafe_links(c, &u->list);
    choose_name(&u->list, u->name, sizeof u->name);
    s->list = &u->list;
    s->skips_unreadable = opts_has(o, "skip-unreadable");
    s->hashes = calloc(u->list.len, sizeof *s->hashes);
    s->failures = calloc(u->list.len, sizeof *s->failures);
    return s->hashes != NULL && s->failures != NULL ? ERR_OK : ERR_NOMEM;
}

void collection_upload_clear(struct collection_upload *u)
{
    free(u->sent.hashes);
    free(u->sent.failures);
    tree_list_clear(&u->list);
    uncarried_clear(&u->uncarried);
}

enum err collection_store(struct cli *c, const struct opts *o,
                          struct collection_upload *u, bool is_kept,
                          json_t **out, struct errmsg *em)
{
    struct sent_files *s = &u->sent;
    path_auto_t p = {0};
    enum err e = ERR_OK;

    path_start(&p, "/api/v1/collections");
    if (is_kept) {
        path_file_name(&p, u->name);
        path_query(&p, "tag", opts_value(o, "tag"));
    } else {
        path_query(&p, "keep", "cache");
    }
    /* An earlier attempt may have stored the files on another member. */
    memset(s->hashes, 0, u->list.len * sizeof *s->hashes);
    memset(s->failures, 0, u->list.len * sizeof *s->failures);
    s->cache = open_cache(c, o, &u->list);
    note_uncarried(c, s, &u->uncarried);
    for (int i = 0; i < TRIES; i++) {
        s->checks_known = i > 0;
        err_set(em, "%s", "");
        e = send_files(c, s, u->name, em);
        if (e == ERR_OK)
            e = note_failures(c, s, em);
        if (e != ERR_OK)
            break;
        e = make_collection(c, s, NULL, &p, out, em);
        /* These two errors mean that the node has evicted a file in the
         * meantime. */
        if (e != ERR_CONFLICT && e != ERR_NOT_FOUND)
            break;
    }
    stat_cache_close(s->cache);
    s->cache = NULL;
    if (e == ERR_OK && !is_kept)
        (void)json_object_set_new(*out, "name", json_string(u->name));
    return e;
}

enum err collection_store_part(struct cli *c, const struct collection_upload *u,
                               const char *top, json_t **out, struct errmsg *em)
{
    const struct slice name = slice_of_string(top);
    path_auto_t p = {0};

    path_start(&p, "/api/v1/collections?keep=cache");
    return make_collection(c, &u->sent, &name, &p, out, em);
}

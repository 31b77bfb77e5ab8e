/* Needed for nodes up to 0.2.0. */
#include "cli/cmd/files/legacy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/legacy.h"
#include "cli/util/cli.h"

bool legacy_lacks_files(const struct cli *c, struct errmsg *em)
{
    if (!legacy_lacks_route(c))
        return false;
    err_set(em, "%s", "");
    return true;
}

/* ---- firn ls FOLDER ----
 *
 * The node lists all paths of a collection, so the client adds up the levels. */

struct older_level {
    const char *path; /* without a trailing slash; "": the top */
    json_t *rows;     /* by name */
    bool exists;
};

static enum err add_older_entry(const json_t *entry, void *arg)
{
    struct older_level *l = arg;
    const char *name = api_str(entry, "path"), *kind = api_str(entry, "kind");
    size_t len = strlen(l->path);
    uint64_t bytes;
    json_t *row;

    if (*name == '\0' || json_object_get(entry, "fault") != NULL ||
        strncmp(name, l->path, len) != 0)
        return ERR_OK;
    l->exists |= name[len] == '\0' && strcmp(kind, "folder") == 0;
    if (len > 0 && name[len] != '/')
        return ERR_OK;
    l->exists = true;
    name += len + (len > 0);
    len = strcspn(name, "/");
    row = json_object_getn(l->rows, name, len);
    if (row == NULL) {
        row = json_pack(
            "{s:s%, s:s, s:i, s:i, s:b, s:O*, s:O*}", "name", name, len, "kind",
            name[len] == '/' ? "folder" : kind, "size", 0, "files", 0, "held",
            1, "hash", name[len] == '/' ? NULL : json_object_get(entry, "hash"),
            "target",
            name[len] == '/' ? NULL : json_object_get(entry, "target"));
        if (json_object_setn_new(l->rows, name, len, row) != 0)
            return ERR_NOMEM;
    }
    if (strcmp(kind, "file") != 0)
        return ERR_OK;
    json_integer_set(json_object_get(row, "files"),
                     (json_int_t)api_u64(row, "files", 0) + 1);
    bytes = api_u64(row, "size", 0) + api_u64(entry, "size", 0);
    json_integer_set(json_object_get(row, "size"), (json_int_t)bytes);
    if (!json_is_integer(json_object_get(entry, "size")))
        json_object_set_new(row, "size", json_null());
    if (!api_flag(entry, "held"))
        json_object_set_new(row, "held", json_false());
    return ERR_OK;
}

/* The caller releases `level->rows`. ERR_NOT_FOUND: the path is not a folder. */
static enum err read_older_level(struct cli *c, const char *hash,
                                 struct older_level *level, struct errmsg *em)
{
    enum err e;

    level->rows = json_object();
    e = pages_walk_collection(c, hash, add_older_entry, level, em);
    return e == ERR_OK && !level->exists && *level->path != '\0' ? ERR_NOT_FOUND
                                                                 : e;
}

enum err legacy_walk_level(struct cli *c, const char *hash, const char *below,
                           pages_fn *fn, void *arg, struct errmsg *em)
{
    struct older_level top = {.path = ""}, level = {.path = below};
    enum err e = read_older_level(c, hash, &top, em);
    json_t *row = json_object_iter_value(json_object_iter(top.rows));
    const char *name;
    char *path = NULL;

    if (e == ERR_OK && json_object_size(top.rows) == 1 &&
        strcmp(api_str(row, "kind"), "folder") == 0) {
        if (asprintf(&path, "%s%s%s", api_str(row, "name"),
                     *below != '\0' ? "/" : "", below) < 0)
            path = NULL;
        level.path = path;
    }
    if (e == ERR_OK)
        e = level.path != NULL ? read_older_level(c, hash, &level, em)
                               : ERR_NOMEM;
    json_object_foreach(level.rows, name, row)
    {
        if (e == ERR_OK)
            e = fn(row, arg);
    }
    json_decref(top.rows);
    json_decref(level.rows);
    free(path);
    return e;
}

/* ---- firn ls ---- */

struct older_listing {
    json_t *collections; /* by hash */
    pages_fn *fn;
    void *arg;
};

static enum err keep_collection(const json_t *v, void *arg)
{
    return json_object_set(arg, api_str(v, "hash"), (json_t *)(uintptr_t)v) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

/* Make an item of GET /files from an item of GET /blobs. */
static enum err on_older_blob(const json_t *blob, void *arg)
{
    const struct older_listing *l = arg;
    const json_t *folder =
        json_object_get(l->collections, api_str(blob, "hash"));
    json_t *name = json_array_get(json_object_get(blob, "names"), 0);
    json_auto_t *file = json_deep_copy(blob);
    json_t *more = json_pack("{s:O?, s:s, s:I}", "name", name, "kind",
                             folder != NULL ? "folder" : "file", "files",
                             (json_int_t)api_u64(folder, "files", 1));
    enum err e = json_object_update_new(file, more) == 0 ? ERR_OK : ERR_NOMEM;

    if (folder != NULL) {
        json_t *bytes = json_object_get(folder, "bytes");

        json_object_set(file, "size", bytes);
        json_object_del(file, "allocated_bytes");
        if (json_is_integer(bytes))
            json_object_set(file, "held_bytes", bytes);
        else
            json_object_set_new(file, "state", json_string("partial"));
    }
    if (e == ERR_OK)
        e = l->fn(file, l->arg);
    return e;
}

enum err legacy_walk_files(struct cli *c, const struct opts *o, pages_fn *fn,
                           void *arg, struct errmsg *em)
{
    json_auto_t *collections = json_object();
    struct older_listing l = {collections, fn, arg};
    path_auto_t p = {0};

    (void)pages_hint_all(c, "/api/v1/collections", keep_collection,
                         collections);
    path_start(&p, "/api/v1/blobs");
    path_query(&p, "state", opts_value(o, "state"));
    path_query(&p, "tag", opts_value(o, "tag"));
    return pages_walk(c, &p, on_older_blob, &l, em);
}

/* ---- firn shares ---- */

static void name_older_share(struct cli *c, json_t *share)
{
    const char *kind = api_str(share, "kind");
    bool is_doc = strcmp(kind, "document") == 0;
    struct thing t = {.method = "GET",
                      .prefix = is_doc ? "/api/v1/docs/" : "/api/v1/blobs/",
                      .name = api_str(share, "id"),
                      .suffix = is_doc ? NULL : "/status"};
    json_auto_t *v = thing_hint(c, &t);

    json_object_update_new(
        share,
        json_pack("{s:s, s:O?, s:O?, s:n}", "kind",
                  is_doc                      ? "document"
                  : strcmp(kind, "blob") == 0 ? "file"
                                              : "folder",
                  "name",
                  is_doc ? json_object_get(v, "name")
                         : json_array_get(json_object_get(v, "names"), 0),
                  "size",
                  strcmp(kind, "blob") == 0 ? json_object_get(v, "size") : NULL,
                  "downloads"));
}

enum err legacy_load_shares(struct cli *c, json_t **out, struct errmsg *em)
{
    json_auto_t *v = NULL;
    enum err e = api_call(c, "GET", "/api/v1/access", NULL, &v, em);

    *out = json_incref(json_object_get(v, "tickets"));
    for (size_t i = 0; i < json_array_size(*out); i++)
        name_older_share(c, json_array_get(*out, i));
    return e;
}

enum err legacy_revoke_share(struct cli *c, const char *id, struct errmsg *em)
{
    const struct thing t = {
        .method = "DELETE", .prefix = "/api/v1/access/tickets/", .name = id};

    return thing_call(c, &t, NULL, NULL, em);
}

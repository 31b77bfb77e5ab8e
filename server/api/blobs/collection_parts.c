#include "server/api/blobs/collection_parts.h"

#include <stdlib.h>
#include <string.h>

#include "blobs/blobs_limits.h"
#include "formats/collection.h"

struct collection_part {
    struct slice name; /* borrowed until collection_parts_new() returns */
    struct store_add *metadata, *sequence;
    struct hash *children; /* the first is the metadata */
    size_t len;
};

struct collection_parts {
    struct store *store;
    struct hash parent;
    store_done_fn *done;
    void *arg;
    size_t len, next;
    struct collection_part at[COLLECTION_PARTS_MAX];
    struct hash hashes[COLLECTION_PARTS_MAX];
};

/* ---- writing ---------------------------------------------------------------*/

enum err collection_begin_blob(struct store *s, const void *bytes, size_t len,
                               struct store_add **out)
{
    enum err e = store_add_begin(s, out);

    if (e == ERR_OK)
        e = store_add_expect(*out, len);
    return e == ERR_OK ? store_add_write(*out, bytes, len) : e;
}

enum err collection_begin_metadata(struct store *s,
                                   const struct manifest_entry *entries,
                                   size_t len, struct hash *hash,
                                   struct store_add **out)
{
    struct buf metadata;
    enum err e;

    buf_init(&metadata, COLLECTION_MAX_BYTES);
    e = collection_write(&metadata, entries, len);
    if (e == ERR_OK) {
        hash_bytes(metadata.ptr, metadata.len, hash);
        e = collection_begin_blob(s, metadata.ptr, metadata.len, out);
    }
    if (e == ERR_OK)
        store_add_keep(*out, STORE_KEEP_CACHE);
    buf_clear(&metadata);
    return e;
}

static bool has_top(const struct manifest_entry *e, const struct slice *name)
{
    struct slice top = manifest_top(&e->path);

    return slice_equal(top, *name);
}

static void find_folders(struct collection_parts *parts,
                         const struct manifest_entry *entries, size_t len)
{
    bool has_several = false;

    for (size_t i = 0; i < len; i++) {
        struct slice top = manifest_top(&entries[i].path);
        size_t at = parts->len;

        has_several |= !has_top(&entries[0], &top);
        if (top.len == entries[i].path.len &&
            entries[i].kind != MANIFEST_FOLDER)
            continue;
        while (at > 0 && !has_top(&entries[i], &parts->at[at - 1].name))
            at--;
        if (at == 0 && parts->len < COLLECTION_PARTS_MAX)
            parts->at[parts->len++].name = top;
    }
    if (!has_several)
        parts->len = 0;
}

/* The part has the same hash as the folder would have if it were added alone. */
static enum err write_part(struct store *s, struct collection_part *p,
                           const struct manifest_entry *entries, size_t len,
                           const struct hash *files)
{
    struct manifest_entry *own;
    size_t count = 0;
    enum err e = ERR_NOMEM;

    for (size_t i = 0; i < len; i++)
        count += has_top(&entries[i], &p->name);
    own = calloc(count + 1, sizeof *own);
    p->children = calloc(count + 1, sizeof *p->children);
    if (own != NULL && p->children != NULL) {
        count = 0;
        p->len = 1;
        for (size_t i = 0; i < len; i++) {
            bool is_own = has_top(&entries[i], &p->name);

            if (is_own)
                own[count++] = entries[i];
            if (is_own && entries[i].kind == MANIFEST_FILE)
                p->children[p->len++] = *files;
            files += entries[i].kind == MANIFEST_FILE;
        }
        e = collection_begin_metadata(s, own, count, p->children, &p->metadata);
    }
    free(own);
    if (e == ERR_OK)
        e = collection_begin_blob(s, p->children, p->len * HASH_SIZE,
                                  &p->sequence);
    if (e != ERR_OK)
        return e;
    store_add_keep(p->sequence, STORE_KEEP_CACHE);
    return store_add_name(p->sequence, p->name.ptr, p->name.len);
}

enum err collection_parts_new(struct store *s,
                              const struct manifest_entry *entries, size_t len,
                              const struct hash *files,
                              struct collection_parts **out)
{
    struct collection_parts *parts = *out = calloc(1, sizeof *parts);
    enum err e = ERR_OK;

    if (parts == NULL)
        return ERR_NOMEM;
    parts->store = s;
    find_folders(parts, entries, len);
    for (size_t i = 0; i < parts->len && e == ERR_OK; i++)
        e = write_part(s, &parts->at[i], entries, len, files);
    return e;
}

void collection_parts_free(struct collection_parts *parts)
{
    for (size_t i = 0; parts != NULL && i < parts->len; i++) {
        store_add_abort(parts->at[i].metadata);
        store_add_abort(parts->at[i].sequence);
        free(parts->at[i].children);
    }
    free(parts);
}

/* ---- on the loop -----------------------------------------------------------*/

static void add_next(struct collection_parts *parts);

static void on_adopted(enum err e, const struct hash *missing, void *arg)
{
    struct collection_parts *parts = arg;

    parts->done(e, parts->arg);
}

static void on_children(enum err e, const struct hash *missing, void *arg)
{
    struct collection_parts *parts = arg;

    parts->next++;
    if (e == ERR_OK)
        add_next(parts);
    else
        parts->done(e, parts->arg);
}

static void on_sequence(enum err e, const struct store_added *added, void *arg)
{
    struct collection_parts *parts = arg;
    const struct collection_part *p = &parts->at[parts->next];

    if (e != ERR_OK) {
        parts->done(e, parts->arg);
        return;
    }
    parts->hashes[parts->next] = added->hash;
    store_set_children(parts->store, &added->hash, p->children, p->len,
                       on_children, parts);
}

static void on_metadata(enum err e, const struct store_added *added, void *arg)
{
    struct collection_parts *parts = arg;
    struct store_add *sequence = parts->at[parts->next].sequence;

    if (e != ERR_OK) {
        parts->done(e, parts->arg);
        return;
    }
    parts->at[parts->next].sequence = NULL;
    store_add_finish(sequence, NULL, NULL, on_sequence, parts);
}

static void add_next(struct collection_parts *parts)
{
    struct store_add *metadata;

    if (parts->next == parts->len) {
        store_set_children(parts->store, &parts->parent, parts->hashes,
                           parts->len, on_adopted, parts);
        return;
    }
    metadata = parts->at[parts->next].metadata;
    parts->at[parts->next].metadata = NULL;
    store_add_finish(metadata, NULL, NULL, on_metadata, parts);
}

void collection_parts_add(struct collection_parts *parts,
                          const struct hash *parent, store_done_fn *done,
                          void *arg)
{
    parts->parent = *parent;
    parts->done = done;
    parts->arg = arg;
    if (parts->len > 0)
        add_next(parts);
    else
        done(ERR_OK, arg);
}

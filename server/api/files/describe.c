/* A blob is looked up. A collection takes these steps:
 *
 *   open the sequence and the metadata -> worker: verify and parse them -> look up the files
 *   -> for a folder, register the children */
#include "server/api/files/describe.h"

#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "blobs/blobs_limits.h"
#include "formats/collection.h"
#include "server/api/files/summarize.h"
#include "store/children.h"
#include "store/file_list/file_list.h"
#include "store/named/named.h"

struct description {
    struct store *store;
    struct file_entry *entry;
    enum describe_as as;
    store_done_fn *done;
    void *arg;

    struct blob *sequence, *metadata; /* own references; NULL: not open */
    enum err parsed;
    struct hash *children; /* the metadata, then the files in sorted order */
    size_t files;
    struct store_presence *held; /* of the files */
    struct store_presence blob;  /* of a plain blob */
    uint64_t bytes;

    bool is_single; /* the entry describes the only file */
    unsigned mode;
    struct manifest_time mtime;
    char file_name[MANIFEST_PART_MAX + 1];
};

static void close_blobs(struct description *d)
{
    blob_unref(d->sequence);
    blob_unref(d->metadata);
    d->sequence = d->metadata = NULL;
}

static void end_description(struct description *d, enum err e)
{
    close_blobs(d);
    free(d->children);
    free(d->held);
    d->done(e, d->arg);
    free(d);
}

static void end_as(struct description *d, enum file_entry_kind kind,
                   uint64_t size)
{
    d->entry->kind = kind;
    d->entry->size = size;
    end_description(d, ERR_OK);
}

/* ---- on a worker -----------------------------------------------------------*/

static void note_single_file(struct description *d,
                             const struct collection *list)
{
    const struct manifest_entry *only = list->entries;

    if (d->as == DESCRIBE_FOLDER || !summarize_is_single(list))
        return;
    d->is_single = true;
    d->mode = only->mode;
    d->mtime = only->mtime;
    memcpy(d->file_name, only->path.ptr, only->path.len);
}

static enum err parse_collection(struct description *d)
{
    size_t len = blob_size(d->sequence, NULL) / HASH_SIZE;
    struct collection list;
    enum err e = summarize_is_verified(d->sequence)
                     ? summarize_parse(d->metadata, len, &list)
                     : ERR_NOT_FOUND;

    if (e != ERR_OK)
        return e;
    note_single_file(d, &list);
    collection_clear(&list);
    d->files = len - 1;
    d->children = calloc(len, sizeof *d->children);
    d->held = calloc(len, sizeof *d->held);
    if (d->children == NULL || d->held == NULL)
        return ERR_NOMEM;
    /* The store looks up sorted hashes several times faster. */
    memcpy(d->children, blob_data(d->sequence), len * HASH_SIZE);
    qsort(d->children + 1, d->files, HASH_SIZE, hash_order);
    return ERR_OK;
}

static void read_collection(void *arg)
{
    struct description *d = arg;

    d->parsed = parse_collection(d);
}

/* ---- a collection ----------------------------------------------------------*/

static void on_registered(enum err e, const struct hash *missing, void *arg)
{
    struct description *d = arg;

    if (e == ERR_OK && missing == NULL)
        end_as(d, FILE_FOLDER, d->bytes);
    else
        end_description(d, e != ERR_OK ? e : ERR_NOT_FOUND);
}

static void on_files(enum err e, void *arg)
{
    struct description *d = arg;
    struct file_entry *entry = d->entry;

    for (size_t i = 0; e == ERR_OK && i < d->files; i++) {
        if (!d->held[i].is_complete)
            e = ERR_NOT_FOUND;
        /* A folder can list one large file very often. */
        d->bytes = min_u64(d->bytes + d->held[i].size, INT64_MAX / 2);
    }
    if (e != ERR_OK) {
        end_description(d, e);
    } else if (d->is_single) {
        entry->hash = d->children[1];
        entry->has_mode = true;
        entry->mode = d->mode;
        entry->mtime = d->mtime;
        memcpy(entry->file_name, d->file_name, sizeof entry->file_name);
        end_as(d, FILE_PLAIN, d->bytes);
    } else {
        store_set_children(d->store, &entry->hash, d->children, d->files + 1,
                           on_registered, d);
    }
}

static void on_parsed(enum err e, void *arg)
{
    struct description *d = arg;

    close_blobs(d);
    if (e == ERR_OK && d->parsed == ERR_OK)
        store_look_up(d->store, d->children + 1, d->files, d->held, on_files,
                      d);
    else
        end_description(d, e != ERR_OK ? e : d->parsed);
}

static void on_metadata(enum err e, struct blob *b, void *arg)
{
    struct description *d = arg;

    d->metadata = b;
    if (e == ERR_OK)
        store_work(d->store, read_collection, on_parsed, d);
    else
        end_description(d, e);
}

static void on_sequence(enum err e, struct blob *b, void *arg)
{
    struct description *d = arg;
    uint64_t size = e == ERR_OK ? blob_size(b, NULL) : 0;

    d->sequence = b;
    if (e == ERR_OK && !blob_is_complete(b))
        e = ERR_NOT_FOUND;
    if (e == ERR_OK &&
        (size == 0 || size % HASH_SIZE != 0 || size > SEQUENCE_MAX_BYTES))
        e = ERR_PARSE;
    if (e == ERR_OK)
        store_get(d->store, (const struct hash *)blob_data(b), on_metadata, d);
    else
        end_description(d, e);
}

/* ---- a blob ----------------------------------------------------------------*/

static void on_blob(enum err e, void *arg)
{
    struct description *d = arg;

    if (e == ERR_OK && d->blob.is_complete)
        end_as(d, FILE_PLAIN, d->blob.size);
    else
        end_description(d, e != ERR_OK ? e : ERR_NOT_FOUND);
}

static void describe_content(struct description *d, bool is_collection)
{
    if (is_collection)
        store_get(d->store, &d->entry->hash, on_sequence, d);
    else
        store_look_up_batch(d->store, &d->entry->hash, 1, &d->blob, on_blob, d);
}

static enum err find_folder(struct db *db, void *arg)
{
    return file_find_folder(db, &((struct description *)arg)->entry->hash);
}

static void on_folder(enum err e, void *arg)
{
    if (e == ERR_OK || e == ERR_NOT_FOUND)
        describe_content(arg, e == ERR_OK);
    else
        end_description(arg, e);
}

/* A node that has read only a part of a folder has its sequence as a plain blob, so only the list shows
 * what that blob is. The empty blob has no row. */
static void on_row(enum err e, const struct store_item *items, size_t len,
                   bool more, void *arg)
{
    struct description *d = arg;

    if (e != ERR_OK && e != ERR_NOT_FOUND)
        end_description(d, e);
    else if (e == ERR_OK && !items[0].is_sequence &&
             items[0].size % HASH_SIZE == 0)
        store_step(d->store, STORE_READ, find_folder, on_folder, d);
    else
        describe_content(d, e == ERR_OK && items[0].is_sequence);
}

void file_describe(struct store *s, struct file_entry *entry,
                   enum describe_as as, store_done_fn *done, void *arg)
{
    struct description *d = calloc(1, sizeof *d);

    if (d == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *d = (struct description){
        .store = s, .entry = entry, .as = as, .done = done, .arg = arg};
    if (as == DESCRIBE_ANY)
        store_stat(s, &entry->hash, on_row, d);
    else
        describe_content(d, as != DESCRIBE_BLOB);
}

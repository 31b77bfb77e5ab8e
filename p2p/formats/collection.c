#include "formats/collection.h"

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

#define HEAD "CollectionV0."
#define HEAD_LEN 13
#define TAIL "FirnTree1."
#define TAIL_LEN 10

enum record {
    RECORD_MODE = 1,
    RECORD_PATH,
    RECORD_FOLDER,
    RECORD_LINK,
    RECORD_TIME,
    RECORD_SKIPPED
};

/* ---- reading --------------------------------------------------------------*/

static bool read_head(struct cursor *c, const char *head, size_t len)
{
    struct slice got;

    return cursor_slice(c, len, &got) && memcmp(got.ptr, head, len) == 0;
}

static void take_rest(struct cursor *c, struct slice *out)
{
    (void)cursor_slice(c, cursor_left(c), out);
}

static bool read_mode(struct cursor *c, unsigned *out)
{
    uint64_t mode;

    if (!cursor_varint(c, &mode) || mode > 0777)
        return false;
    *out = (unsigned)mode;
    return true;
}

static bool read_names(struct cursor *c, struct collection *out)
{
    for (size_t i = 0; i < out->files; i++) {
        struct slice *name = &out->names[i];

        if (!cursor_sized(c, SIZE_MAX, name) || !manifest_is_utf8(name))
            return false;
        out->entries[i] = (struct manifest_entry){
            .kind = MANIFEST_FILE, .mode = MANIFEST_FILE_MODE, .path = *name};
    }
    return true;
}

/* The next record's kind, and a cursor over the rest of it. */
static bool read_record(struct cursor *c, uint64_t *kind, struct cursor *rest)
{
    struct slice bytes;

    if (!cursor_varint(c, kind) || !cursor_sized(c, SIZE_MAX, &bytes))
        return false;
    cursor_init(rest, bytes.ptr, bytes.len);
    return true;
}

/* Folders and links, and skipped paths, in the records of `c`, a copy of the caller's cursor. */
static bool count_records(struct cursor c, size_t *out, size_t *skipped)
{
    struct cursor rest;
    uint64_t kind;

    *out = *skipped = 0;
    while (cursor_left(&c) > 0) {
        if (!read_record(&c, &kind, &rest))
            return false;
        *out += kind == RECORD_FOLDER || kind == RECORD_LINK;
        *skipped += kind == RECORD_SKIPPED;
    }
    return true;
}

static bool read_about_file(struct cursor *c, uint64_t kind,
                            struct collection *out)
{
    struct manifest_entry *file;
    uint64_t index;

    if (!cursor_varint(c, &index) || index >= out->files)
        return false;
    file = &out->entries[index];
    if (kind == RECORD_MODE)
        return read_mode(c, &file->mode);
    take_rest(c, &file->path);
    return !manifest_is_utf8(&file->path);
}

/* A time that is out of range costs only itself, not the collection. */
static bool read_time(struct cursor *c, struct collection *out)
{
    uint64_t index, zigzag, ns;
    int64_t half;

    if (!cursor_varint(c, &index) || index >= out->len ||
        !cursor_varint(c, &zigzag) || !cursor_varint(c, &ns))
        return false;
    half = (int64_t)(zigzag >> 1);
    out->entries[index].mtime =
        manifest_time_make((zigzag & 1) != 0 ? -half - 1 : half, ns);
    return true;
}

/* There is room for the entries that count_records() found. */
static bool read_records(struct cursor *c, struct collection *out)
{
    while (cursor_left(c) > 0) {
        struct manifest_entry entry = {0};
        struct cursor rest;
        uint64_t kind;
        bool ok = read_record(c, &kind, &rest);

        if (ok && (kind == RECORD_MODE || kind == RECORD_PATH)) {
            ok = read_about_file(&rest, kind, out);
        } else if (ok && kind == RECORD_TIME) {
            ok = read_time(&rest, out);
        } else if (ok && kind == RECORD_SKIPPED) {
            assert(out->skipped != NULL);
            take_rest(&rest, &out->skipped[out->skipped_len++]);
        } else if (ok && kind == RECORD_FOLDER) {
            entry.kind = MANIFEST_FOLDER;
            ok = read_mode(&rest, &entry.mode);
            take_rest(&rest, &entry.path);
            assert(out->entries != NULL);
            out->entries[out->len++] = entry;
        } else if (ok && kind == RECORD_LINK) {
            entry.kind = MANIFEST_LINK;
            ok = cursor_sized(&rest, SIZE_MAX, &entry.path);
            take_rest(&rest, &entry.target);
            assert(out->entries != NULL);
            out->entries[out->len++] = entry;
        }
        if (!ok)
            return false;
    }
    return true;
}

/* `c` stands behind the names; whatever is not ours there is passed over. */
static enum err read_tail(struct cursor *c, struct collection *out)
{
    size_t more, skipped;
    void *grown;

    if (!read_head(c, TAIL, TAIL_LEN))
        return ERR_OK;
    if (!count_records(*c, &more, &skipped))
        return ERR_PARSE;
    if (skipped > 0) {
        out->skipped = calloc(skipped, sizeof *out->skipped);
        if (out->skipped == NULL)
            return ERR_NOMEM;
    }
    if (more > 0) {
        grown =
            reallocarray(out->entries, out->len + more, sizeof *out->entries);
        if (grown == NULL)
            return ERR_NOMEM;
        out->entries = grown;
    }
    return read_records(c, out) ? ERR_OK : ERR_PARSE;
}

enum err collection_parse(const uint8_t *bytes, size_t len, uint64_t children,
                          struct collection *out)
{
    struct collection col = {0};
    struct cursor c;
    uint64_t count;
    enum err e;

    cursor_init(&c, bytes, len);
    if (!read_head(&c, HEAD, HEAD_LEN) || !cursor_varint(&c, &count))
        return ERR_PARSE;
    if (children == 0 || count != children - 1 || count > cursor_left(&c))
        return ERR_PARSE;
    if (count > 0) {
        col.names = calloc(count, sizeof *col.names);
        col.entries = calloc(count, sizeof *col.entries);
        if (col.names == NULL || col.entries == NULL) {
            collection_clear(&col);
            return ERR_NOMEM;
        }
    }
    col.files = col.len = count;
    e = read_names(&c, &col) ? read_tail(&c, &col) : ERR_PARSE;
    if (e == ERR_OK)
        e = manifest_check(col.entries, col.len);
    if (e == ERR_OK)
        *out = col;
    else
        collection_clear(&col);
    return e;
}

void collection_clear(struct collection *c)
{
    free(c->names);
    free(c->entries);
    free(c->skipped);
    *c = (struct collection){0};
}

/* ---- names for paths that are not UTF-8 -----------------------------------*/

/* The paths that are UTF-8, in order, to find out which names are taken. Empty
 * while no other name has to be made. */
struct taken {
    struct slice *paths;
    size_t len;
};

static int compare_paths(const void *a, const void *b)
{
    return manifest_compare(a, b);
}

static enum err find_taken(const struct manifest_entry *entries, size_t len,
                           struct taken *out)
{
    out->paths = calloc(len, sizeof *out->paths);
    if (out->paths == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < len; i++) {
        const struct slice *path = &entries[i].path;

        if (entries[i].kind == MANIFEST_FILE && manifest_is_utf8(path))
            out->paths[out->len++] = *path;
    }
    qsort(out->paths, out->len, sizeof *out->paths, compare_paths);
    return ERR_OK;
}

static bool is_taken(const struct taken *taken, const struct buf *b)
{
    struct slice name = {b->ptr, b->len};

    return bsearch(&name, taken->paths, taken->len, sizeof name,
                   compare_paths) != NULL;
}

/* Different paths get different names: "%" itself is written as "%25", and a
 * name that an other file has gets a "%" at its end. */
static enum err make_name(const struct slice *path, const struct taken *taken,
                          struct buf *out)
{
    enum err e = ERR_OK;

    out->len = 0;
    for (size_t i = 0; e == ERR_OK && i < path->len;) {
        size_t n = utf8_len(path->ptr + i, path->len - i);

        if (n == 0 || path->ptr[i] == '%')
            e = buf_printf(out, "%%%02X", path->ptr[i]);
        else
            e = buf_add(out, path->ptr + i, n);
        i += n > 0 ? n : 1;
    }
    while (e == ERR_OK && is_taken(taken, out))
        e = buf_add_u8(out, '%');
    return e;
}

/* ---- writing --------------------------------------------------------------*/

static enum err write_names(struct buf *b, const struct manifest_entry *entries,
                            size_t len)
{
    struct taken taken = {0};
    struct buf name;
    enum err e = ERR_OK;

    buf_init(&name, SIZE_MAX);
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        const struct slice *path = &entries[i].path;

        if (entries[i].kind != MANIFEST_FILE)
            continue;
        if (manifest_is_utf8(path)) {
            e = buf_add_sized(b, path->ptr, path->len);
            continue;
        }
        if (taken.paths == NULL)
            e = find_taken(entries, len, &taken);
        if (e == ERR_OK)
            e = make_name(path, &taken, &name);
        if (e == ERR_OK)
            e = buf_add_sized(b, name.ptr, name.len);
    }
    buf_clear(&name);
    free(taken.paths);
    return e;
}

/* `rest` is emptied for the next record. */
static enum err write_record(struct buf *b, enum record kind, struct buf *rest)
{
    enum err e = buf_add_varint(b, kind);

    if (e == ERR_OK)
        e = buf_add_sized(b, rest->ptr, rest->len);
    rest->len = 0;
    return e;
}

static enum err write_mode(struct buf *b, const struct manifest_entry *file,
                           size_t index, struct buf *rest)
{
    enum err e = buf_add_varint(rest, index);

    if (e == ERR_OK)
        e = buf_add_varint(rest, file->mode);
    return e == ERR_OK ? write_record(b, RECORD_MODE, rest) : e;
}

static enum err write_path(struct buf *b, const struct manifest_entry *file,
                           size_t index, struct buf *rest)
{
    enum err e = buf_add_varint(rest, index);

    if (e == ERR_OK)
        e = buf_add(rest, file->path.ptr, file->path.len);
    return e == ERR_OK ? write_record(b, RECORD_PATH, rest) : e;
}

static enum err write_folder(struct buf *b, const struct manifest_entry *folder,
                             struct buf *rest)
{
    enum err e = buf_add_varint(rest, folder->mode);

    if (e == ERR_OK)
        e = buf_add(rest, folder->path.ptr, folder->path.len);
    return e == ERR_OK ? write_record(b, RECORD_FOLDER, rest) : e;
}

static enum err write_link(struct buf *b, const struct manifest_entry *link,
                           struct buf *rest)
{
    enum err e = buf_add_sized(rest, link->path.ptr, link->path.len);

    if (e == ERR_OK)
        e = buf_add(rest, link->target.ptr, link->target.len);
    return e == ERR_OK ? write_record(b, RECORD_LINK, rest) : e;
}

static enum err write_time(struct buf *b, const struct manifest_time *t,
                           size_t index, struct buf *rest)
{
    enum err e = buf_add_varint(rest, index);

    if (e == ERR_OK)
        e = buf_add_varint(rest,
                           (uint64_t)(t->s < 0 ? -2 * t->s - 1 : 2 * t->s));
    if (e == ERR_OK)
        e = buf_add_varint(rest, t->ns);
    return e == ERR_OK ? write_record(b, RECORD_TIME, rest) : e;
}

static enum err write_skipped(struct buf *b, const struct slice *path)
{
    enum err e = buf_add_varint(b, RECORD_SKIPPED);

    return e == ERR_OK ? buf_add_sized(b, path->ptr, path->len) : e;
}

/* `files` of the entries are files. */
static enum err write_records(struct buf *b,
                              const struct manifest_entry *entries, size_t len,
                              size_t files)
{
    size_t next_file = 0, next_other = files;
    struct buf rest;
    enum err e = ERR_OK;

    buf_init(&rest, SIZE_MAX);
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        const struct manifest_entry *entry = &entries[i];
        size_t index;

        if (entry->kind == MANIFEST_SKIPPED) {
            e = write_skipped(b, &entry->path);
            continue;
        }
        index = entry->kind == MANIFEST_FILE ? next_file++ : next_other++;
        if (entry->kind == MANIFEST_FOLDER) {
            e = write_folder(b, entry, &rest);
        } else if (entry->kind == MANIFEST_LINK) {
            e = write_link(b, entry, &rest);
        } else {
            if (entry->mode != MANIFEST_FILE_MODE)
                e = write_mode(b, entry, index, &rest);
            if (e == ERR_OK && !manifest_is_utf8(&entry->path))
                e = write_path(b, entry, index, &rest);
        }
        if (e == ERR_OK && entry->mtime.is_known)
            e = write_time(b, &entry->mtime, index, &rest);
    }
    buf_clear(&rest);
    return e;
}

enum err collection_write(struct buf *b, const struct manifest_entry *entries,
                          size_t len)
{
    size_t files = 0;
    struct buf tail;
    enum err e;

    for (size_t i = 0; i < len; i++) {
        if (entries[i].fault != NULL || entries[i].mode > 0777)
            return ERR_INVALID;
        files += entries[i].kind == MANIFEST_FILE;
    }
    buf_init(&tail, b->max);
    e = buf_add(b, HEAD, HEAD_LEN);
    if (e == ERR_OK)
        e = buf_add_varint(b, files);
    if (e == ERR_OK)
        e = write_names(b, entries, len);
    if (e == ERR_OK)
        e = write_records(&tail, entries, len, files);
    /* Without records the bytes, and so the hash, are those that iroh makes. */
    if (e == ERR_OK && tail.len > 0)
        e = buf_add(b, TAIL, TAIL_LEN);
    if (e == ERR_OK && tail.len > 0)
        e = buf_add(b, tail.ptr, tail.len);
    buf_clear(&tail);
    return e;
}

/* The JSON items are not kept, because they take five times the memory. */
#include "cli/client/get_list.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/holes.h"
#include "cli/client/api.h"
#include "cli/util/progress.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"
#include "formats/collection.h"
#include "formats/file_tree.h"

#define PIECE_SIZE ((size_t)256 * 1024)

static void free_slice(const struct slice *s)
{
    if (s->len > 0)
        free((void *)(uintptr_t)s->ptr);
}

void file_list_clear(struct file_list *l)
{
    for (size_t i = 0; i < l->len; i++) {
        free_slice(&l->entries[i].path);
        free_slice(&l->entries[i].target);
    }
    free(l->entries);
    free(l->blobs);
    *l = (struct file_list){0};
}

/* Copy the field `key` or, failing that, decode the field `key_b64`. The result is
 * allocated unless it is empty. Returns false if out of memory. */
static bool read_bytes(const json_t *v, const char *key, const char *key_b64,
                       struct slice *out)
{
    const json_t *text = json_object_get(v, key);
    bool is_text = json_is_string(text);
    uint8_t *bytes;
    size_t len;

    *out = slice_of_string("");
    if (!is_text)
        text = json_object_get(v, key_b64);
    len = json_string_length(text);
    if (len == 0)
        return true;
    bytes = malloc(len + 3);
    if (bytes == NULL)
        return false;
    if (is_text)
        memcpy(bytes, json_string_value(text), len);
    else if (base64_parse(json_string_value(text), len, bytes, &len) != ERR_OK)
        len = 0;
    if (len > 0)
        *out = (struct slice){bytes, len};
    else
        free(bytes);
    return true;
}

static bool grow_list(struct file_list *l)
{
    size_t cap = l->cap > 0 ? l->cap * 2 : 64;
    void *grown = reallocarray(l->entries, cap, sizeof *l->entries);

    if (grown == NULL)
        return false;
    l->entries = grown;
    grown = reallocarray(l->blobs, cap, sizeof *l->blobs);
    if (grown == NULL)
        return false;
    l->blobs = grown;
    l->cap = cap;
    return true;
}

enum err file_list_add(const json_t *item, void *arg)
{
    struct file_list *l = arg;
    const char *kind = api_str(item, "kind"), *mode = api_str(item, "mode");
    bool is_folder = strcmp(kind, "folder") == 0;
    struct manifest_entry *entry;
    struct listed_blob *blob;

    if (l->len == l->cap && !grow_list(l))
        return ERR_NOMEM;
    blob = &l->blobs[l->len];
    entry = &l->entries[l->len++];
    *entry = (struct manifest_entry){0};
    entry->kind = is_folder                   ? MANIFEST_FOLDER
                  : strcmp(kind, "link") == 0 ? MANIFEST_LINK
                                              : MANIFEST_FILE;
    entry->mode = *mode != '\0' ? (unsigned)strtoul(mode, NULL, 8) & 0777
                  : is_folder   ? MANIFEST_FOLDER_MODE
                                : MANIFEST_FILE_MODE;
    entry->size = entry->kind == MANIFEST_FILE
                      ? api_u64(item, "size", TREE_SIZE_UNKNOWN)
                      : 0;
    entry->mtime = manifest_time_parse(api_str(item, "mtime"));
    snprintf(blob->hash, sizeof blob->hash, "%s", api_str(item, "hash"));
    blob->space = api_u64(item, "space_needed", entry->size);
    blob->is_held = api_flag(item, "held");
    blob->position = l->len - 1;
    l->files += entry->kind == MANIFEST_FILE;
    return read_bytes(item, "path", "path_b64", &entry->path) &&
                   read_bytes(item, "target", "target_b64", &entry->target)
               ? ERR_OK
               : ERR_NOMEM;
}

static bool copy_slice(struct slice from, struct slice *to)
{
    uint8_t *bytes = from.len > 0 ? malloc(from.len) : NULL;

    *to = bytes != NULL
              ? (struct slice){memcpy(bytes, from.ptr, from.len), from.len}
              : slice_of_string("");
    return to->len == from.len;
}

enum err file_list_append(struct file_list *l,
                          const struct manifest_entry *parsed,
                          const struct hash *hash)
{
    struct manifest_entry *entry;
    struct listed_blob *blob;

    if (l->len == l->cap && !grow_list(l))
        return ERR_NOMEM;
    blob = &l->blobs[l->len];
    entry = &l->entries[l->len++];
    *entry =
        (struct manifest_entry){.kind = parsed->kind,
                                .mode = parsed->mode & 0777,
                                .size = hash != NULL ? TREE_SIZE_UNKNOWN : 0,
                                .mtime = parsed->mtime};
    *blob = (struct listed_blob){.space = entry->size, .position = l->len - 1};
    if (hash != NULL)
        hash_format(hash, blob->hash);
    l->files += hash != NULL;
    return copy_slice(parsed->path, &entry->path) &&
                   copy_slice(parsed->target, &entry->target)
               ? ERR_OK
               : ERR_NOMEM;
}

enum err file_list_parse(struct file_list *l, struct slice sequence,
                         struct slice metadata)
{
    const struct hash *children = (const struct hash *)sequence.ptr;
    struct collection parsed;
    enum err e = sequence.len % HASH_SIZE == 0
                     ? collection_parse(metadata.ptr, metadata.len,
                                        sequence.len / HASH_SIZE, &parsed)
                     : ERR_PARSE;

    if (e != ERR_OK)
        return e;
    for (size_t i = 0; e == ERR_OK && i < parsed.len; i++)
        e = file_list_append(l, &parsed.entries[i],
                             i < parsed.files ? &children[i + 1] : NULL);
    collection_clear(&parsed);
    return e;
}

struct hash_input {
    int fd, copy_fd;
    uint64_t size;
    struct range data; /* the latest range that is not a hole */
    uint8_t *piece;
    struct progress *bar; /* may be NULL */
};

/* Returns the number of bytes read into `piece` in *len_out; 0 at the end of the file. */
static enum err read_piece(const struct hash_input *r, size_t len, uint64_t at,
                           size_t *len_out)
{
    ssize_t n = read(r->fd, r->piece, len);

    if (interrupt_seen() || n < 0)
        return interrupt_seen() ? ERR_CANCELLED : ERR_IO;
    *len_out = (size_t)n;
    if (r->bar != NULL)
        progress_update(r->bar, at, r->size, clock_mono_ms());
    return r->copy_fd >= 0 ? holes_write_at(r->copy_fd, r->piece, (size_t)n, at)
                           : ERR_OK;
}

/* The value of the tree's node over `len` bytes at `at`. Nodes are visited from left to right. */
static enum err hash_node(struct hash_input *r, uint64_t at, uint64_t len,
                          struct hash *out)
{
    uint64_t groups = tree_groups(len), left;
    struct hash children[2];
    size_t n = 0;
    enum err e;

    if (r->data.end <= at && !holes_next_data(r->fd, at, r->size, &r->data))
        r->data = (struct range){r->size, r->size};
    if (at + len <= r->data.begin && groups <= ZEROS_STEP_GROUPS) {
        zeros_value(r->size, at / TREE_GROUP, groups, out);
        return interrupt_seen() ? ERR_CANCELLED : ERR_OK;
    }
    if (len <= PIECE_SIZE) {
        e = lseek(r->fd, (off_t)at, SEEK_SET) < 0 ? ERR_IO
                                                  : read_piece(r, len, at, &n);
        if (e == ERR_OK && n == len)
            tree_subtree(r->piece, n, at / TREE_CHUNK, len == r->size, out);
        return e == ERR_OK && n < len ? ERR_IO : e;
    }
    left = tree_left(groups) * TREE_GROUP;
    e = hash_node(r, at, left, &children[0]);
    if (e == ERR_OK)
        e = hash_node(r, at + left, len - left, &children[1]);
    if (e == ERR_OK)
        tree_parent(&children[0], &children[1], len == r->size, out);
    return e;
}

/* Read to the end of the file, and set `size`. */
static enum err hash_stream(struct hash_input *r, struct hash *out)
{
    struct hasher h;
    size_t n = 0;
    enum err e;

    hasher_init(&h, NULL, NULL);
    do {
        e = read_piece(r, PIECE_SIZE, h.size, &n);
        if (e == ERR_OK)
            e = hasher_feed(&h, r->piece, n);
    } while (e == ERR_OK && n > 0);
    r->size = h.size;
    return e == ERR_OK ? hasher_finish(&h, out) : e;
}

/* Sets `size`. The position is 0 again if there is no hole. */
static bool has_holes(struct hash_input *r)
{
    struct stat st;

    if (fstat(r->fd, &st) != 0 || !S_ISREG(st.st_mode) ||
        (uint64_t)st.st_size <= PIECE_SIZE)
        return false;
    r->size = (uint64_t)st.st_size;
    return holes_data_bytes(r->fd, 0, r->size) < r->size ||
           lseek(r->fd, 0, SEEK_SET) != 0;
}

enum err file_hash_prefix(int fd, uint64_t size, struct progress *bar,
                          struct hash *out)
{
    struct hash_input r = {.fd = fd,
                           .copy_fd = -1,
                           .size = size,
                           .piece = malloc(PIECE_SIZE),
                           .bar = bar};
    enum err e = r.piece != NULL ? ERR_OK : ERR_NOMEM;

    *out = HASH_EMPTY;
    if (e == ERR_OK && size > 0)
        e = hash_node(&r, 0, size, out);
    free(r.piece);
    return e;
}

enum err file_hash(int fd, int copy_fd, char hash[static HASH_TEXT_SIZE],
                   uint64_t *size)
{
    struct hash_input r = {
        .fd = fd, .copy_fd = copy_fd, .piece = malloc(PIECE_SIZE)};
    struct hash root;
    enum err e;

    if (r.piece == NULL)
        return ERR_NOMEM;
    e = has_holes(&r) ? hash_node(&r, 0, r.size, &root)
                      : hash_stream(&r, &root);
    free(r.piece);
    if (e == ERR_OK && copy_fd >= 0 && ftruncate(copy_fd, (off_t)r.size) != 0)
        e = err_from_errno(errno);
    if (e == ERR_OK) {
        hash_format(&root, hash);
        *size = r.size;
    }
    return e;
}

/* The entries of a collection, as `firn get` reads them from the node.
 *
 * Thread: main; any thread may read a finished list. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "formats/manifest.h"

/* No node accepts a larger hash sequence or metadata. */
#define FILE_LIST_PART_MAX_BYTES ((size_t)64 << 20)

struct listed_blob {
    char hash[HASH_TEXT_SIZE]; /* "" if the entry is not a file */
    uint64_t space; /* bytes on disk, as a lower bound; or TREE_SIZE_UNKNOWN */
    bool is_held;   /* the node had the complete blob */
    size_t
        position; /* of the entry in the complete list; see get_root_select() */
};

/* A list starts zeroed. */
struct file_list {
    struct manifest_entry *entries; /* the list owns their paths and targets */
    struct listed_blob *blobs;      /* per entry */
    size_t len, cap;
    size_t files;
};

/* Append an item of GET /collections/{hash} to the struct file_list `arg`. This is
 * a pages_fn. ERR_NOMEM */
ERR_RESULT enum err file_list_add(const json_t *item, void *arg);
/* Append a copy of `parsed`, without its size. `hash` is NULL unless it is a file. ERR_NOMEM */
ERR_RESULT enum err file_list_append(struct file_list *l,
                                     const struct manifest_entry *parsed,
                                     const struct hash *hash);
/* Fill an empty list from the hash sequence and the metadata of a collection. No file has a size or
 * is held. After a failure, the caller clears the list. ERR_PARSE, ERR_NOMEM */
ERR_RESULT enum err file_list_parse(struct file_list *l, struct slice sequence,
                                    struct slice metadata);
void file_list_clear(struct file_list *l);

/* Read `fd`, whose position is 0, for a comparison with an entry. Holes are not read. Unless `copy_fd` is -1, the bytes are also
 * written to that empty file, with holes. Errors: ERR_IO, ERR_NO_SPACE, ERR_NOMEM, and
 * ERR_CANCELLED after interrupt_seen(). Thread: any. */
ERR_RESULT enum err file_hash(int fd, int copy_fd,
                              char hash[static HASH_TEXT_SIZE], uint64_t *size);

struct progress;

/* The same for the first `size` bytes of a file or device at any position, with a progress bar. */
ERR_RESULT enum err file_hash_prefix(int fd, uint64_t size,
                                     struct progress *bar, struct hash *out);

/* The table `packs`. A record is live while the row of its blob refers to it; the bytes of
 * all other records are dead, and are summed in db->tally.pack_dead.
 *
 * Thread: the store thread, within a transaction where something changes. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct db;
struct ranges;

struct pack_row {
    uint64_t id;
    uint64_t bytes; /* of all records, with their headers */
    uint64_t live;  /* of the live ones */
};

/* Read, insert and delete a row. ERR_NOT_FOUND */
ERR_RESULT enum err pack_row_get(struct db *db, uint64_t id,
                                 struct pack_row *out);
ERR_RESULT enum err pack_row_add(struct db *db, const struct pack_row *row);
ERR_RESULT enum err pack_row_delete(struct db *db, uint64_t id);

/* The row with the next greater id. ERR_NOT_FOUND */
ERR_RESULT enum err pack_row_next(struct db *db, uint64_t after,
                                  struct pack_row *out);

/* The pack with the largest share of dead bytes, except for the ids in `skipped`.
 * ERR_NOT_FOUND: no such pack has any. */
ERR_RESULT enum err pack_row_emptiest(struct db *db,
                                      const struct ranges *skipped,
                                      struct pack_row *out);

/* The record of a blob of `size` bytes has become dead. */
ERR_RESULT enum err pack_row_release(struct db *db, int64_t location,
                                     uint64_t size);

/* Set db->tally.pack_dead from the rows. */
ERR_RESULT enum err pack_rows_count(struct db *db);

struct packed_blob {
    struct hash hash;
    uint64_t size;
    int64_t location;
};

/* The blobs in a pack, in the order of the file; at most `max`. */
ERR_RESULT enum err pack_list_blobs(struct db *db, uint64_t id,
                                    struct packed_blob *out, size_t max,
                                    size_t *len);

/* Give a blob a new location and release the old one, unless the blob was deleted or moved
 * since it was listed. */
ERR_RESULT enum err pack_move_blob(struct db *db, const struct packed_blob *b,
                                   int64_t location, bool *is_moved);

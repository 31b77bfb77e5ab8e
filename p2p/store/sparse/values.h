/* Hashes a blob of more than one group from left to right, and builds its tree.
 *
 *     values_feed(), values_skip() ... -> values_end() -> values_hash_zeros()
 *     -> values_build()
 *
 * The values of groups are kept in memory at first, and then in a nameless
 * temporary file, so that memory stays bounded. A subtree of zeros of 1 MiB or
 * more takes one entry, and its parents are left out of the tree. A smaller one
 * would not save a block of the tree file.
 *
 * Thread: any but the loop, one at a time, unless a function says otherwise. */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/tree.h"
#include "store/db.h"
#include "store/sparse/zero_list.h"

struct zero_subtree {
    uint64_t first, groups;
    struct hash value; /* set by values_hash_zeros() */
};

struct values {
    int dir_fd;      /* where a file is made; borrowed */
    struct hash *at; /* those not in the file */
    size_t len, cap;
    int fd;           /* -1 while all are in memory */
    uint64_t in_file; /* values */
    struct mapping *map;

    uint64_t size;    /* bytes so far */
    uint64_t pending; /* the last groups are zeros, and have no entry yet */
    struct zero_list zeros;
    struct zero_subtree *subtrees; /* from left to right */
    size_t subtrees_len, subtrees_cap;

    /* values_hash_zeros() */
    const atomic_bool *is_cancelled; /* borrowed; may be NULL */
    atomic_size_t next_subtree;
    struct job *waiting;
    job_fn *then;
    size_t helpers;
};

/* [any] `dir_fd` is the directory for the temporary file. */
void values_init(struct values *v, int dir_fd);
void values_clear(struct values *v); /* [any] */

/* Hash the next bytes: whole groups, except at the end of the blob.
 * ERR_NOMEM, ERR_NO_SPACE, ERR_IO */
ERR_RESULT enum err values_feed(struct values *v, const uint8_t *bytes,
                                size_t len);

/* The next `groups` whole groups are zeros. This hashes nothing. */
void values_skip(struct values *v, uint64_t groups);

/* The next `n` whole groups have these values. Errors as of values_feed(). */
ERR_RESULT enum err values_reuse(struct values *v, const struct hash *values,
                                 size_t n);

/* End the blob. Errors as of values_feed(). */
ERR_RESULT enum err values_end(struct values *v);

/* [loop] Hash the subtrees of zeros on several workers, in short steps. Then run
 * `next` on the loop, with j->err set: ERR_OK, ERR_CLOSED, ERR_CANCELLED, ERR_NOMEM.
 * This is not needed if `subtrees_len` is 0. */
void values_hash_zeros(struct values *v, struct job *j, job_fn *next);

/* Compute the root, and pass the parents that must be stored to `sink`, which may
 * be NULL. Errors as of values_feed(), and those of the sink. */
ERR_RESULT enum err values_build(struct values *v, tree_sink_fn *sink,
                                 void *arg, struct hash *root);

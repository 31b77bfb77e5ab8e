/* Finds the groups of a new blob version that an older version has at the same
 * offset.
 *
 * The value of a tree node depends only on its content and position. The two
 * trees are therefore compared top down, and subtrees with equal values are
 * identical. Only differing subtrees need parents that are not known yet. A
 * peer sends those parents in parts:
 *
 *     tree_diff_run() -> ERR_AGAIN: `missing` -> tree_diff_feed() -> tree_diff_run() ...
 *
 * Every parent is verified against the parent above it, up to the root, so
 * neither the older tree nor the peer is trusted. The parents above equal groups are
 * written to the new tree, except those that the older tree lacks, as it does
 * inside subtrees of zeros.
 *
 * Thread: none of its own. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"
#include "crypto/hash.h"
#include "crypto/tree.h"

struct buf;

/* ---- parts of a tree ----------------------------------------------------*/

/* A part of a tree is the parent at `index` and its descendants down to
 * `levels` levels, in pre-order. */
#define TREE_PART_LEVELS 10
#define TREE_PART_MAX (((1u << TREE_PART_LEVELS) - 1) * TREE_PARENT) /* bytes */

struct tree_part {
    uint64_t index;
    unsigned levels; /* 1 to TREE_PART_LEVELS */
};

/* A blob and its tree. Unknown parents may contain arbitrary bytes. */
struct tree_view {
    struct hash root;
    uint64_t size;           /* proven */
    const uint8_t *outboard; /* borrowed */
};

/* Append the parents of a part, checked up to the root.
 *   ERR_INVALID    there is no such part
 *   ERR_NOT_FOUND  one of the parents, or one above them, is unknown or damaged;
 *                  nothing is appended
 *   ERR_TOO_LARGE, ERR_NOMEM  of the buffer */
ERR_RESULT enum err tree_part_read(const struct tree_view *t,
                                   const struct tree_part *part,
                                   struct buf *out);

/* ---- the end of a blob --------------------------------------------------*/

/* The proof of a size: the parents from the root to the last group, then that group. */
#define TREE_END_MAX (TREE_MAX_DEPTH * TREE_PARENT + TREE_GROUP)

/* Append the proof. `last` holds the bytes of the last group. Errors are those
 * of tree_part_read(). */
ERR_RESULT enum err tree_end_read(const struct tree_view *t,
                                  const uint8_t *last, struct buf *out);

/* Check a proof. `sink` gets the parents, and `*last` points to the last group in `bytes`.
 *   ERR_MISMATCH   it does not prove this size
 *   others         what the sink returned */
ERR_RESULT enum err tree_end_check(const struct hash *root, uint64_t size,
                                   const uint8_t *bytes, size_t len,
                                   tree_sink_fn *sink, void *arg,
                                   const uint8_t **last);

/* ---- the comparison -----------------------------------------------------*/

#define TREE_DIFF_MISSING 64 /* parts that are requested at once */
#define TREE_DIFF_STACK 1024
#define TREE_DIFF_NODES (1u << 20) /* a few tenths of a second of work */

struct tree_diff_node {
    uint64_t first, groups;
    uint64_t index; /* of its parent */
    struct hash value;
};

struct tree_diff {
    struct tree_view new; /* must have more than one group */
    struct tree_view old; /* likewise; its size need not be proven */
    tree_sink_fn *sink;   /* writes parents to new.outboard */
    void *arg;
    /* The groups of the older version that are worth comparing, or NULL for all. Borrowed;
     * set it after tree_diff_init(). */
    const struct ranges *old_held;
    struct ranges same; /* the result: groups; in order */
    uint64_t differing; /* groups that were compared singly and differ */
    size_t missing_len;
    struct tree_part missing[TREE_DIFF_MISSING];

    /* private */
    uint64_t skip_groups; /* no part is requested for a node up to this size */
    struct tree_diff_node asked[TREE_DIFF_MISSING]; /* the nodes of `missing` */
    size_t stack_len;
    struct tree_diff_node stack[TREE_DIFF_STACK];
    uint64_t first_index; /* parents that are yet to be written */
    size_t parents_len;
    uint8_t parents[256 * TREE_PARENT];
};

void tree_diff_init(struct tree_diff *d, const struct tree_view *new,
                    const struct tree_view *old, tree_sink_fn *sink, void *arg);
void tree_diff_clear(struct tree_diff *d);

/* Compare as far as parents are known, but at most TREE_DIFF_NODES nodes.
 *   ERR_OK     the comparison is complete
 *   ERR_AGAIN  the parts in `missing` are needed; if it is empty, call again
 *   ERR_NOMEM, and what the sink returned */
ERR_RESULT enum err tree_diff_run(struct tree_diff *d);

/* From now on, request no part that reaches down to single groups. `same` then lacks the
 * equal groups in those parts. Call tree_diff_run() next. */
void tree_diff_skip_leaves(struct tree_diff *d);

/* Feed the received parts, in the order of `missing`. `*taken` counts those
 * that were complete and valid; the others are requested again.
 *   ERR_MISMATCH  a parent is corrupt
 *   others        the error of the sink */
ERR_RESULT enum err tree_diff_feed(struct tree_diff *d, const uint8_t *bytes,
                                   size_t len, size_t *taken);

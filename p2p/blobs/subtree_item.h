/* Chooses the item for the next subtree of an encoded response, and adds it to the
 * writer.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"
#include "base/ranges.h"
#include "crypto/bao.h"

struct item_writer;
struct loan;

/* The latest groups for which a worker has spared the loop from reading the data. */
struct scan_results {
    struct range dense;  /* they have no zero block */
    struct range random; /* they would not shrink */
};

struct subtree_source {
    struct item_writer *writer; /* all borrowed; the writer must accept items */
    struct loan *loan;          /* of the blob */
    const struct ranges *omitted; /* blocks */
    const struct scan_results *scanned;
};

/* Both functions take an inner subtree whose parents above have been written.
 *   ERR_OK           the subtree has been added
 *   ERR_AGAIN        the frame was closed instead; pump the writer and call again
 *   ERR_UNSUPPORTED  the item does not suit this subtree
 *   ERR_NOMEM */

/* Add an ITEM_ZERO if the store has verified that the subtree is zeros. */
ERR_RESULT enum err subtree_item_zero(const struct subtree_source *s,
                                      const struct bao_subtree *t);

/* Add an ITEM_SUBTREE for at most SUBTREE_MAX_GROUPS checked groups, if blocks can be
 * left out or the data will be compressed. Otherwise the plain stream is better,
 * because the receiver can verify it without collecting it first. */
ERR_RESULT enum err subtree_item_blocks(const struct subtree_source *s,
                                        const struct bao_subtree *t);

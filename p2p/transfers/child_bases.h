/* Chooses the bases for the missing files of a collection. The base of a file is the complete file
 * at the same path in an older collection. For the only file of a collection, the newest file with the
 * name of that collection comes first.
 *
 * The search never fails. After an error, or if a sequence is not a collection, fewer files have a
 * base.
 *
 * Thread: the loop; the callback too, never inside a call. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct child_bases;
struct children;
struct store_successor;
struct transfers;

struct child_base {
    uint64_t child; /* its index in the sequence */
    struct hash base;
};

/* The end of a step. May free the search. */
typedef void child_bases_fn(void *arg);

struct child_bases_config {
    struct transfers *transfers; /* borrowed, as is the next */
    const struct children *children;
    const struct store_successor *successor; /* borrowed for the call */
    const struct hash *hint; /* the collection to try first, or NULL; copied */
    child_bases_fn *done;
    void *arg;
};

/* Step 1: find older collections. ERR_NOMEM */
ERR_RESULT enum err child_bases_start(const struct child_bases_config *cfg,
                                      struct child_bases **out);

/* After step 1: can step 2 find anything more? */
bool child_bases_has_candidates(const struct child_bases *cb);

/* Step 2: compare the paths. The store must have child 0, which lists them. */
void child_bases_match(struct child_bases *cb);

/* After the last step: the bases in the order of the children; borrowed. */
const struct child_base *child_bases_get(const struct child_bases *cb,
                                         size_t *len);

/* No callback runs afterwards. May be NULL. */
void child_bases_free(struct child_bases *cb);

/* Auxiliary authors, which make a document behave as a map.
 *
 * In iroh's protocol, an entry removes its author's older entries whose keys begin with its own.
 * Firn never lets that rule change another key. If the requested author has such an entry, the
 * first of its auxiliary authors that has none signs instead:
 *
 *     host20  rank 0, the author itself
 *     host2   rank 1
 *     host    rank 2
 *     host3   rank 0
 *
 * Every reader, including stock iroh, takes the newest entry of all authors, so it needs no
 * knowledge of this. A document uses the ranks without gaps, and one key's rank never decreases.
 * The secrets are derived from the author's, so a backup or an export of that author includes them.
 *
 * Thread: any, unless a comment says otherwise; no state. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/key.h"
#include "documents/write.h"

struct db;

/* Each further rank needs a shorter key, so this suffices for all keys that Firn writes. */
#define AUXILIARY_MAX DOC_WRITE_KEY_MAX

/* `rank` is at most AUXILIARY_MAX; 0 copies `author`. The caller wipes `out`. */
void auxiliary_derive(const struct key *author, size_t rank, struct key *out);
struct node_id auxiliary_id(const struct key *author, size_t rank);

/* Zero it first, and free `at`. */
struct author_list {
    struct node_id *at;
    size_t len, cap;
};

/* ERR_NOMEM */
ERR_RESULT enum err author_list_add(struct author_list *l,
                                    const struct node_id *id);

/* [store thread] Append the auxiliary authors of `author` that have written in the document.
 * ERR_NOMEM, and errors of the store. */
ERR_RESULT enum err auxiliary_list(struct db *db, int64_t doc,
                                   const struct key *author,
                                   struct author_list *out);

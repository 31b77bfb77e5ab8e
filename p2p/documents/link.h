/* Links, by which every node learns who an author's auxiliaries are (auxiliary.h).
 *
 *     author --link--> rank 1 --link--> rank 2
 *
 * A link is a tombstone, so no node lists it. It means "the entries of that author count as mine", and
 * has no effect in the other direction. A writer that names a foreign author therefore changes only
 * the reads of its own entries. Links grant no access.
 *
 * The key contains a second signature. Otherwise another writer could put a value under such a key,
 * and the author would sign the link by deleting that value.
 *
 * Thread: the store thread for functions with a `db`, else any. */
#pragma once

#include "base/map.h"
#include "documents/auxiliary.h"
#include "store/doc.h"

#define LINK_PREFIX "~firn/link/"
#define LINK_KEY_LEN (sizeof LINK_PREFIX - 1 + 2 * (NODE_ID_LEN + KEY_SIG_LEN))
#define LINKS_FOLLOWED 64 /* from one author; this also ends a cycle */

/* The key of the link from `from` to `to`, which is always the same. */
void link_format_key(const struct key *from, const struct node_id *to,
                     char out[static LINK_KEY_LEN + 1]);

/* Does the entry have the form of a link? Its key is not verified. */
bool entry_is_link(const struct doc_entry *e);

/* Reads the links of one document, and caches them for the length of a scan. */
struct link_reader {
    int64_t doc;
    struct map successors; /* author -> struct link_target */
    size_t cost;           /* so far, in lookups; the caller may reset it */
};
#define LINK_STEP_COST 2000 /* after which a step of the store should end */

void link_reader_init(struct link_reader *r, int64_t doc);
void link_reader_clear(struct link_reader *r);

/* Append the authors whose entries count as those of `author`. ERR_NOMEM, and errors of the store. */
ERR_RESULT enum err link_list(struct db *db, struct link_reader *r,
                              const struct node_id *author,
                              struct author_list *out);

/* Is `e` a value whose key has a newer entry by one of those authors? No read then returns it.
 * May be called from a doc_walk_fn, except that of doc_below(). Errors as above. */
ERR_RESULT enum err link_is_replaced(struct db *db, struct link_reader *r,
                                     const struct doc_entry *e, bool *out);

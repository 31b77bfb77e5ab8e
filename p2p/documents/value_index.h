/* Which blobs are values of a document: the index behind doc_find_value().
 *
 *     ABSENT --first lookup--> LOADING --entries read--> READY --every 5 min--> ABSENT
 *                              LOADING <--lookup of a doubtful hash-- READY
 *                              LOADING --error--> FAILED --after a second--> ABSENT
 *
 * A blob request names only a hash, and the store has no index from hashes to entries. Only
 * requests of non-members cause lookups, so most documents never have an index. The index follows
 * the store's changes (store/doc_changes.h). If an entry is removed or superseded but other entries
 * have its hash, they may be superseded too, or belong to another document.
 * Such a hash is doubtful, and only its lookup waits for a scan.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/map.h"
#include "store/doc.h"

struct doc;
struct docs;

#define VALUES_MAX_AUTHORS 4096 /* of members */

enum value_index_state {
    VALUES_ABSENT,
    VALUES_LOADING,
    VALUES_READY,
    VALUES_FAILED
};

struct value_index {
    enum value_index_state state;
    struct map by_hash; /* the first bytes of a hash -> packed struct slot */
    bool is_outdated;   /* LOADING: drop it at the end */
    bool is_refreshing; /* LOADING: only doubtful hashes await the scan */
    uint64_t retry_ms;  /* FAILED: loop's time */
};

void value_index_init(struct value_index *v);
/* Free the index; the next lookup builds it again. */
void value_index_drop(struct value_index *v);

/* This entry was stored. `is_local`: this node has written it. */
void value_index_add(struct doc *doc, const struct doc_entry *e, bool is_local);

/* Is the author known to belong to this node or to a member? */
bool value_index_is_member(const struct docs *d, const struct node_id *author);

/* This node belongs to another cluster, which has other authors. */
void value_index_forget_authors(struct docs *d);

/* Forgetting the nodes that were removed from the cluster.
 *
 * Only its author can delete an entry, and a removed node no longer can. Each member therefore
 * removes the entries that describe such a node from its own store (docs_shared.node_keys),
 * and ignores them when a peer that still has them sends them again. It does the same with the
 * entries that a consumer was not allowed to write, and with its expired tombstones (authors.h).
 *
 *     member list changed, or every 5 minutes -> purge_soon -> each document: purge_start
 *     purge_start: forget partners -> read keys (store) -> choose (loop) -> remove (store)
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "crypto/id.h"

struct doc;
struct docs;

#define NODE_KEY_MAX 512 /* bytes; a longer key describes no node */

struct purge {
    bool is_running;
    bool is_due;      /* run again afterwards */
    bool has_ignored; /* a received entry was obsolete since the last run */
};

/* Match a pattern of docs_shared.node_keys. Returns the length of the beginning of `key` that
 * matches, and sets `node`; or returns 0. */
size_t purge_match_key(const char *pattern, struct slice key,
                       struct node_id *node);

/* Do some keys of this document describe nodes? */
bool purge_has_node_keys(const struct doc *doc);

/* Was this node removed from the cluster? Never true of the local node. */
bool purge_is_removed(const struct docs *d, const struct node_id *id);

/* Must an entry with this key, which a peer has sent, be ignored? */
bool purge_ignores(struct doc *doc, struct slice key);

/* A sync has stored an entry with this key. If the entry describes a node that has rejoined,
 * the neighbours may have purged it too. They cannot notice that from its date, which is not new
 * to them, so this node syncs with them. */
void purge_restore(struct doc *doc, struct slice key);

/* Purge all documents after a delay that combines several changes of the member list. */
void purge_soon(struct docs *d);
void purge_start(struct doc *doc);

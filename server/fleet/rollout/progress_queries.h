/* The progress of other nodes' downloads, over `/firn/progress/1`.
 *
 * A node queries the others only while one of its clients reads their progress, so a download that
 * nobody watches causes no message. The responses stay in memory for a minute.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "images/progress.h"

struct node;
struct progress_queries;

/* Describes this node's running or latest download of the content. Returns false if there is none. */
typedef bool progress_source_fn(const struct hash *hash,
                                struct progress_report *out, void *arg);

/* Start to serve queries. The pointers are borrowed. ERR_NOMEM */
ERR_RESULT enum err progress_queries_new(struct node *n,
                                         progress_source_fn *source, void *arg,
                                         struct progress_queries **out);
/* Ends all waits, and runs the loop. May be NULL. */
void progress_queries_free(struct progress_queries *q);

/* Call this on every tick. */
void progress_queries_tick(struct progress_queries *q);

/* Query those of `nodes` whose last response is too old. The more nodes there are, the less often each
 * is queried. `done` may be NULL. It runs once with ERR_OK, perhaps inside the call, when every node
 * has a recent response or after about a second. Without `done`, a large set is first queried after
 * some seconds. */
typedef void progress_queries_fn(enum err e, void *arg);
void progress_queries_refresh(struct progress_queries *q,
                              const struct hash *hash,
                              const struct node_id *nodes, size_t len,
                              progress_queries_fn *done, void *arg);

/* The last response of a node, or NULL. It is valid until the next loop iteration. */
const struct progress_report *
progress_queries_find(const struct progress_queries *q,
                      const struct node_id *node, const struct hash *hash);

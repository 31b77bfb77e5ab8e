/* Settles the deletions of versions that this node has made without a majority
 * (images/lifecycle/removals.h). Once the current channels are known:
 *
 *     a channel that the record lists, and has not moved    ->  is deleted
 *     any other channel that names the content              ->  the version is added again
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct catalogue;
struct loop;
struct node_channels;
struct settlement;

/* The arguments are borrowed, and must outlive the result. ERR_NOMEM */
ERR_RESULT enum err settlement_new(struct loop *loop, struct catalogue *c,
                                   struct node_channels *channels,
                                   struct settlement **out);
/* A running step releases the memory when it ends. `s` may be NULL. */
void settlement_free(struct settlement *s);

/* Call this when the catalogue has changed. */
void settlement_reconcile(struct settlement *s);

/* Observe: which parts of a blob a node holds. Both sides.
 *
 * Thread: the loop; the callbacks too, never inside a call. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "crypto/hash.h"

struct conn;
struct holds_watch;
struct loop;
struct node_id;
struct observer;
struct pending_groups;
struct ranges;
struct store;
struct stream;

/* ---- answering ----------------------------------------------------------*/

/* Fill the empty `out` with this node's pending groups of a blob (blob_wire.h). ERR_NOMEM */
typedef enum err observer_pending_fn(const struct hash *h,
                                     struct pending_groups *out, void *arg);

/* Fill the empty `out` with the children of a sequence that a running fetch has stored or did not need.
 * ERR_NOT_FOUND: no fetch runs. ERR_NOMEM */
typedef enum err observer_children_fn(const struct hash *h, struct ranges *out,
                                      void *arg);

/* Remove the groups that are held, but should not be reported yet. ERR_NOMEM */
typedef enum err observer_hide_fn(const struct node_id *peer,
                                  const struct hash *h, struct ranges *groups,
                                  void *arg);

struct observer_config {
    struct store *store; /* borrowed, like the stream */
    struct stream *stream;
    struct hash hash;
    observer_pending_fn
        *list_pending; /* NULL: the items have no pending groups */
    observer_children_fn
        *list_children; /* not NULL: the items describe the children */
    observer_hide_fn *hide_groups; /* may be NULL */
    void *arg;
};

/* Tells a peer what is held of a blob, and then what is added, until the
 * peer closes the stream. The first item follows when the store has
 * answered. A node sends no item while it has a sequence, but does not know whether it has the
 * children. ERR_NOMEM */
ERR_RESULT enum err observer_new(const struct observer_config *cfg,
                                 struct observer **out);

/* Send what is new. Called every OBSERVE_TICK_MS. Does nothing while the
 * peer does not read. */
void observer_tick(struct observer *o);

void observer_free(struct observer *o); /* may be NULL */

/* ---- asking -------------------------------------------------------------*/

/* Asks a source what it holds of a blob, over one stream. A source that does
 * not know Observe, as stock iroh 0.35, resets or closes the stream. It then
 * counts as holding everything, and so does one that sends invalid items or
 * too many ranges: its answers to requests will show what it has. */

/* The groups that the source holds, borrowed for the call; NULL: everything,
 * or not known. Open-ended with the last group. A source without a proven
 * size cannot serve and counts as holding nothing. Runs again when more is
 * held, at most every HOLDS_PAUSE_MS; with `wants_pending`, on every change. */
typedef void holds_watch_fn(const struct ranges *groups, void *arg);

struct holds_watch_config {
    struct loop *loop; /* borrowed */
    struct conn *conn;
    struct hash hash;
    bool wants_pending;
    bool wants_children; /* they take the place of the groups */
    holds_watch_fn *fn;
    void *arg;
};

/* ERR_AGAIN: the peer allows no more streams now; ERR_CLOSED; ERR_NOMEM */
ERR_RESULT enum err holds_watch_new(const struct holds_watch_config *cfg,
                                    struct holds_watch **out);
void holds_watch_free(struct holds_watch *w); /* may be NULL */

/* The source's latest pending groups; borrowed until the loop continues. */
const struct pending_groups *holds_watch_pending(const struct holds_watch *w);

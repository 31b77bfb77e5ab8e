/* Shared by the files that implement holds.h and loss.h. Calls point only to the right:
 *
 *     holds.c -> loss.c -> handover.c -> drain_wire.c
 *             -> takeover.c -^
 *
 * Thread: the loop. */
#pragma once

#include "base/list.h"
#include "documents/documents.h"
#include "images/lifecycle/leftovers.h"
#include "server/fleet/holds/drain_wire.h"
#include "server/fleet/holds/holds.h"
#include "server/node/exchange.h"
#include "transfers/hold.h"

/* Differs after a user has added or tagged content, or after a drain has begun or ended. */
struct inventory_mark {
    uint64_t blobs, bytes, tags, files, doc_writes, is_draining;
};

struct holds {
    struct holds_config cfg;
    struct exchanges *exchanges;
    bool is_stopping, is_closed;
    struct leftovers leftovers;

    /* handover.c */
    struct handover_round *round;      /* NULL: none is running */
    struct list askers;                /* struct asker */
    struct loss_list latest;           /* of the latest round */
    struct inventory_mark latest_mark; /* at the start of that round */
    bool has_latest;
    uint64_t reusable_until_ms; /* of a slow round; see handover_serve() */
    struct docs_listener listener;
    uint64_t doc_writes; /* of this node's users */
    uint64_t next_round_ms;
    uint64_t
        told_until_ms; /* another member knows of a drain that this node's catalogue lacks */
    uint64_t
        undrained_ms; /* the last tick before the drain, or the first one */

    struct hold_table takeovers; /* takeover.c: by the hash of the reason */
    struct list reports;         /* loss.c: struct loss_inquiry */
};

/* ---- handover.c: the node that leaves ------------------------------------*/

/* For `listener`; `arg` is the module. */
void handover_note_entry(const struct doc_event *e, void *arg);
/* Answer DRAIN_ASK_LOSSES. */
void handover_serve(struct holds *h, struct exchange *x,
                    const struct node_id *peer, struct slice request);
/* Is this node draining, according to its catalogue or to another member? */
bool handover_is_draining(const struct holds *h);
/* Start a round if one is due, and answer the requests that have waited long enough. */
void handover_tick(struct holds *h);

/* ---- takeover.c: a successor ---------------------------------------------*/

ERR_RESULT enum err takeover_open(struct holds *h);
/* Answer DRAIN_ASK_HELD and DRAIN_TAKE. */
void takeover_serve(struct holds *h, struct exchange *x,
                    const struct node_id *peer, struct slice request);
void takeover_tick(struct holds *h);
void takeover_close(struct holds *h);

/* ---- loss.c --------------------------------------------------------------*/

/* End the reports that have stopped waiting. */
void loss_tick(struct holds *h);

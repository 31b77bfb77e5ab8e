/* The loss report: what the cluster loses with one member, and how far its drain has come. A drain, a
 * removal, a departure and a demotion all use this report, and no client computes one.
 *
 * Images and configurations come from this node's catalogue and keys. The member itself reports the rest
 * (handover.c). A consumer is not asked, because no other node can find its files by name.
 *
 * Thread: the loop. A finished report is plain data, which any thread may read and free. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/id.h"
#include "images/drain.h"
#include "images/overlays.h"
#include "server/fleet/holds/losses.h"

struct holds;

/* X(NAME, text): did the member list its files, folders, tags, pins, bases and documents? */
#define LOSS_INVENTORIES(X)                                                    \
    X(COMPLETE, "complete")                                                    \
    X(PENDING, "pending")   /* it has not responded or finished yet */         \
    X(CONSUMER, "consumer") /* it was not asked */                             \
    X(OFFLINE, "offline")                                                      \
    X(UNSUPPORTED,                                                             \
      "unsupported") /* it runs libfirn, or this node is a consumer */
enum loss_inventory {
#define LOSS_INVENTORY_ENUM(name, text) INVENTORY_##name,
    LOSS_INVENTORIES(LOSS_INVENTORY_ENUM)
#undef LOSS_INVENTORY_ENUM
};

/* An image that needs more replicas before the member leaves. `item.image` is NULL. */
struct loss_image {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    uint64_t size;
    struct drain_item item;
};

/* An overlay whose base becomes doubtful when the member leaves (images/lifecycle/orphans.h). */
struct loss_overlay {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    char path[OVERLAY_PATH_SIZE]; /* "": unknown */
};

struct loss_report {
    struct node_id node;
    bool is_draining;
    bool is_stale; /* this node may lack images or revisions */
    enum loss_inventory inventory;
    bool
        is_listing; /* the member has responded that its inventory is unfinished */
    /* Everything that is unavailable without the member. */
    struct loss_list losses;

    /* The member's replicas, those that others must copy, and those without an online replica
     * elsewhere. */
    size_t images, remaining, at_risk;
    size_t copying; /* among the remaining images */
    uint64_t remaining_bytes;
    /* At most LOSSES_MAX of the remaining images, those at risk first. */
    struct loss_image *listed;
    size_t listed_len;
    /* The configurations whose current revision is among the losses. */
    char (*configs)[IMAGE_NAME_SIZE];
    size_t configs_len;
    /* The first LOSSES_MAX overlays. They are not among the losses, because no drain can move them. */
    struct loss_overlay *overlays;
    size_t overlays_len, overlays_total;
};

enum loss_confirmation {
    /* Confirm a finished drain, and an empty report of a node that has just started, with the leader
     * and the catalogue. That can take ten seconds. */
    LOSS_CONFIRM,
    LOSS_AS_KNOWN
};

/* Make a report. `done` owns it, and may run inside the call. It always does for a consumer with
 * LOSS_AS_KNOWN. ERR_NOMEM, ERR_CLOSED */
typedef void loss_report_fn(enum err e, struct loss_report *report, void *arg);
void loss_report(struct holds *h, const struct node_id *node,
                 enum loss_confirmation confirmation, loss_report_fn *done,
                 void *arg);
void loss_report_free(struct loss_report *r); /* may be NULL */

/* Is nothing known left to copy? */
bool loss_is_finished(const struct loss_report *r);
/* Is something left, of which nothing can be copied at present? */
bool loss_is_blocked(const struct loss_report *r);
/* "none", "copying", "blocked" or "done". A member that is offline or runs libfirn can be done
 * without an inventory. */
const char *loss_drain_state(const struct loss_report *r);
/* Is the report confirmed and empty? */
bool loss_is_safe(const struct loss_report *r);
/* Is it also that of a finished drain? */
bool loss_is_drained(const struct loss_report *r);
/* Does the cluster lose content with the member? A member that is still listing its files counts as
 * having some. Otherwise an unconfirmed report is no known loss, so that a dead node can be removed. */
bool loss_is_known(const struct loss_report *r);
/* The same if the member becomes a consumer, from which the members copy only replicas. */
bool loss_is_known_after_demotion(const struct loss_report *r);
const char *loss_inventory_text(enum loss_inventory i);

/* How a complete holder divides a blob among the nodes that fetch it at the same time.
 *
 * From RATION_MIN_GETTERS on, the holder refers the getters to each other, and each getter requests
 * only what the holder has granted it. The holder grants the first of these that a waiting getter
 * demands, to the getter that has waited longest:
 *
 *   1. units that a reader needs, and that the holder has never sent
 *   2. the same, if it has not sent them recently
 *   3. rare units that it has never sent
 *   4. the same, if it has not sent them recently
 *   5. any units that it has not sent recently
 *
 * Each unit thus leaves the holder once before any leaves it twice, and a unit that was lost with
 * its getter is sent again to one node instead of to all. Once the holder has repeated a quarter of what it
 * has sent, rules 4 and 5 apply only to getters whose other sources have nothing for them. Getters that
 * their disks or CPUs limit would otherwise use all of the holder's link.
 *
 * A grant occupies a slot until the getter's next demand, but at most for RATION_GRANT_MS. A grant
 * that ends in time adds a slot, and a late one removes a slot. The link of the holder therefore
 * stays full, and each piece arrives soon enough to be passed on.
 *
 * Thread: none of its own; pure. Times are in milliseconds of any monotonic clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"
#include "blobs/demand.h"
#include "crypto/id.h"

#define RATION_MIN_GETTERS 3
#define RATION_MAX_GETTERS 1024
#define RATION_GRANT_MS 1200 /* plus ten round trips */
/* A unit is recent while it is being sent, and for up to two such periods afterwards. */
#define RATION_RECENT_MS 1000
/* A getter that has finished is still a good referral. */
#define RATION_FORGET_MS 60000

/* The sender of a demand. */
struct ration_caller {
    struct node_id id;
    /* Getters are referred only to those with the same number. */
    unsigned circle;
    uint64_t rtt_ms;
    void *request; /* not NULL; identifies the open request to the owner */
};

struct ration_getter {
    struct ration_caller caller; /* `request` is NULL unless the getter waits */
    struct demand demand;
    uint64_t queued_ms; /* its place among those that wait */
    uint64_t
        active_until_ms;   /* it counts as fetching, even without a request */
    struct ranges granted; /* by the latest grant, until the next demand */
    struct ranges fresh;   /* of those, the ones that had never been sent */
    uint64_t granted_ms;
    bool has_slot;
    uint64_t marked;      /* units that it has made recent in this period */
    size_t links;         /* referrals to it and for it */
    uint64_t referral_ms; /* it gets no referrals before */
};

struct ration {
    uint64_t units;
    uint64_t random;
    struct ration_getter *getters;
    size_t len, cap;
    size_t slots;
    struct ranges sent;   /* or granted at present, as the next two */
    struct ranges recent; /* in this period and the previous one */
    struct ranges newest; /* in this period */
    uint64_t repeated; /* units that were granted although they had been sent */
    uint64_t period_end_ms;
    uint64_t cursor; /* the unit after the latest grant */
};

void ration_init(struct ration *r, uint64_t units, uint64_t seed);
void ration_clear(struct ration *r);

/* Queue a demand, and take its sets. `*replaced` becomes the getter's earlier open request, or NULL.
 * ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err ration_add(struct ration *r, uint64_t now_ms,
                               const struct ration_caller *from,
                               struct demand *d, void **replaced);

/* The request has ended without a response. An unknown one is no error. */
void ration_cancel(struct ration *r, uint64_t now_ms, const void *request);

/* Returns a request that gets `*out` as its response now, or NULL. Call this until it returns NULL:
 * after each change, and at ration_due_ms(). The caller clears `out->units`. */
void *ration_next(struct ration *r, uint64_t now_ms, struct grant *out);

/* After ration_next() has returned NULL. UINT64_MAX: all getters are forgotten. */
uint64_t ration_due_ms(const struct ration *r, uint64_t now_ms);

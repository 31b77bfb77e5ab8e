/* The choice of the node that receives a call: a member that the client names, or the nearest
 * instance of a service. Nothing here sends a message.
 *
 * Thread: the loop. */
#pragma once

#include "base/clock.h"
#include "server/node/node.h"
#include "server/services/directory.h"

/* The outcome of a call. */
enum forward_end {
    FORWARD_RUNNING,
    FORWARD_DONE,        /* the response is complete */
    FORWARD_NOT_FOUND,   /* no member has this name or id */
    FORWARD_AMBIGUOUS,   /* several members match: forward_matches() */
    FORWARD_SELF,        /* the target is this node */
    FORWARD_NO_CLUSTER,  /* this node is not in a closed cluster */
    FORWARD_UNREACHABLE, /* no connection, or it was lost */
    FORWARD_REFUSED,     /* by the member */
    FORWARD_TOO_MANY,    /* over the limits above */
    FORWARD_LATE,        /* the response did not start in time */
    FORWARD_CLOSED,      /* this node is stopping */
    FORWARD_NOT_OFFERED, /* the service is not registered */
    /* Any failure after a service may have received a part of the request. */
    FORWARD_OUTCOME_UNKNOWN
};

/* Find the member `to`, which is a name, an id or an id prefix. On
 * FORWARD_RUNNING the member is at[0] and can be called. Otherwise `*why` gives the
 * reason, and `at` lists all matching nodes. */
#define FORWARD_MATCHES_MAX 16
enum forward_end forward_find(struct node *n, const char *to,
                              struct node_id at[static FORWARD_MATCHES_MAX],
                              size_t *len, const char **why);

/* List the nodes that match `to` and have yet to prove their membership. */
size_t forward_find_unproven(const struct node *n, const char *to,
                             struct node_id out[static FORWARD_MATCHES_MAX]);

/* The instances of a service that one call has tried. It starts zeroed. */
#define FORWARD_ATTEMPTS_MAX 3
struct forward_attempts {
    struct node_id tried[FORWARD_ATTEMPTS_MAX];
    size_t len;
    uint64_t
        end_ms; /* of the latest attempt; 0: no other node is left to try */
};

/* The instances of services that have recently let a call time out. It starts zeroed. */
#define FORWARD_TIMEOUTS_MAX 64
struct forward_timeouts {
    struct forward_timeout {
        char service[SERVICE_NAME_SIZE];
        struct node_id node;
        struct backoff backoff;
        uint64_t at_ms, until_ms; /* on the loop's clock */
    } at[FORWARD_TIMEOUTS_MAX];
};

/* Prefer other instances to this one for a time, which grows while it keeps timing out. */
void forward_note_timeout(struct forward_timeouts *t, const char *service,
                          const struct node_id *node, uint64_t now_ms);
/* The instance has responded. */
void forward_forget_timeout(struct forward_timeouts *t, const char *service,
                            const struct node_id *node);

/* Append the nearest online node that offers `service` and was not tried yet. The instances in
 * `timeouts` come last, and among them the one with the oldest timeout first. `a` must not be
 * full. `deadline_ms` is that of the call, on the loop's clock.
 * ERR_NOT_FOUND (no offer), ERR_UNREACHABLE (no such node), ERR_NOMEM */
ERR_RESULT enum err
forward_choose_instance(const struct node *n, struct directory *directory,
                        const struct forward_timeouts *timeouts,
                        const char *service, uint64_t deadline_ms,
                        struct forward_attempts *a);

/* Write the message for ERR_NOT_FOUND of forward_choose_instance(). */
void forward_explain_no_offer(struct node *n, const char *service,
                              struct errmsg *why);

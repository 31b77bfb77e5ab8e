/* Chooses among several members, and repeats a request on another one if that is safe.
 *
 * A member is verified and probed before it is used, and again while it is silent. A request is
 * repeated if it is a read, if the member has certainly not applied it, or if the cluster recognizes
 * its Idempotency-Key. Any other write whose response is lost has an unknown outcome. A member with a
 * full disk is left only after it has refused a request, because it still serves reads and deletions.
 *
 * The members are those of a list of URLs. A single HTTPS URL with a token of the cluster may be that
 * of a load balancer or a floating address, so it counts as a *shared address*, at which a new
 * connection may lead to another member. With any other single URL, the functions change nothing.
 *
 * Thread: that of the connection. A worker stays with the member that it was created for. */
#pragma once

#include "cli/client/http.h"

struct cli;
struct failover;

enum failover_mode {
    FAILOVER_NEVER,   /* only failover_move() changes the member */
    FAILOVER_REQUEST, /* any member can serve each request */
    /* The requests depend on each other. Once their member has failed and another one is ready, all
     * of them fail with ERR_IO, until failover_restart(). */
    FAILOVER_SEQUENCE
};

/* Like http_new(), but `urls` may be a list that is separated by commas. Additional errors:
 *   ERR_UNREACHABLE  no member of the list is usable; `em` has the reason for each
 *   ERR_CANCELLED    interrupt_seen() */
ERR_RESULT enum err failover_connect(const char *urls, enum failover_mode mode,
                                     struct http **out, struct errmsg *em);

/* Can the command continue on another member? */
bool failover_is_enabled(const struct http *h);

/* Change between FAILOVER_REQUEST and FAILOVER_SEQUENCE, if failover_is_enabled(). */
void failover_set_mode(struct http *h, enum failover_mode mode);

/* If the member of a sequence has failed, change to another one and return true. The caller must then
 * repeat the sequence, and is responsible for the safety of that repetition. */
bool failover_restart(struct http *h);

/* Change to another member that is ready, in any mode. Returns false if there is none, or if the
 * requests are forwarded. May block for seconds. */
bool failover_move(struct http *h);

/* For a step that has failed, in any mode. If `c->problem` is "no_space", change to a member that has not
 * refused for that reason, clear the error, and return true. The caller then repeats the step, so its
 * input must be repeatable. If no such member is ready, `em` receives the first of those refusals.
 *
 * FAILOVER_REQUEST does the same for a single request. May block for seconds. */
bool failover_leave_full(struct cli *c, struct errmsg *em);

/* Has the user listed several URLs? */
bool failover_has_list(const struct http *h);

/* ---- for http.c ---- */

void failover_free(struct failover *f); /* may be NULL */
/* The implementation of http_send() for several members. */
ERR_RESULT enum err failover_send(struct failover *f,
                                  const struct http_request *rq,
                                  struct http_reply *out, struct errmsg *em);
/* Should the running request, which has transferred `bytes`, be aborted? May block for seconds. */
bool failover_should_abort(struct failover *f, uint64_t bytes);

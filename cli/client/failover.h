/* Chooses among several members, and repeats a request on another one if that is safe.
 *
 * A member is verified and probed before it is used, and again while it is silent. A request is
 * repeated if it is a read, if the member has certainly not applied it, or if the cluster recognizes
 * its Idempotency-Key. Any other write whose response is lost has an unknown outcome.
 *
 * All functions accept a connection with a single URL, and then change nothing.
 *
 * Thread: that of the connection. A worker stays with the member that it was created for. */
#pragma once

#include "cli/client/http.h"

struct failover;

enum failover_mode {
    FAILOVER_NEVER,   /* all requests go to the member that was chosen first */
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

/* May a write have been applied although it has failed? */
bool failover_is_in_doubt(const struct http *h);

/* ---- for http.c ---- */

void failover_free(struct failover *f); /* may be NULL */
/* The implementation of http_send() for a list. */
ERR_RESULT enum err failover_send(struct failover *f,
                                  const struct http_request *rq,
                                  struct http_reply *out, struct errmsg *em);
/* Should the running request, which has transferred `bytes`, be aborted? May block for seconds. */
bool failover_should_abort(struct failover *f, uint64_t bytes);

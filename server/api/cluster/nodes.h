/* The HTTP side of forwarded requests.
 *
 * Thread: the http thread of the call. */
#pragma once

#include "server/forward/forward.h"
#include "server/http/problem.h"

/* As forward_new(), with the caller's name and those of its scopes that are in `mask`. The caller
 * must have passed call_find_forwarder() and call_check_route(). */
ERR_RESULT enum err forward_as_caller(struct call *c,
                                      const struct forward_to *to,
                                      struct forward_request r, unsigned mask,
                                      struct forward **out);

/* The problem of a request to the API of a member that ended without a response. */
enum problem forward_problem(enum forward_end end);

/* Reply with the error of a call to `to` that ended without a response; `at`
 * and `len` are as above. */
void reply_forward_end(struct call *c, const char *to, enum forward_end end,
                       const char *why, const struct node_id *at, size_t len);

/* Reply with the metrics of the member c->args[0]. The member receives no other scope than
 * metrics:read. Call this from a handler each time that it runs. */
void forward_scrape(struct call *c);

/* Forward the request of `c`, whose route ends with "{+path}", and reply with the
 * response. */
void forward_client_request(struct call *c, const struct forward_to *to);

/* [http] Reply that the `len` nodes in `at` all have the name `to`. */
void reply_ambiguous(struct call *c, const char *to, const struct node_id *at,
                     size_t len);

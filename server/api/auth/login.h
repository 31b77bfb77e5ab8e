/* What tokens.c and users.c share about who calls.
 *
 * Thread: the http thread of the call. */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "server/http/call.h"

/* Pages of this node send it with each request; pages of other sites cannot. */
#define PAGE_HEADER "X-Firn-Page"

/* May this client call this route? Where a login is needed, it must have the scope of
 * the route. False: replied. */
bool call_is_allowed(struct call *c);

/* Write the call and its status to the audit if it changes something or is refused. To be
 * called before the answer is sent, and at the end of a call that got none; again it does
 * nothing. See audit.c. */
void call_audit(struct call *c);

/* Is the login of this caller still valid? forward_serve.c watches forwarded callers.
 * [any thread] */
bool caller_is_valid(struct api *api, const struct addr *listen,
                     const struct caller *who);

/* The IP address of the client. For one on this machine, which may be a proxy, the one
 * that it tells in X-Forwarded-For. */
#define CALL_CLIENT_SIZE 46
void call_client(const struct call *c, char out[static CALL_CLIENT_SIZE]);

/* Fill in c->caller. call_is_allowed() does it, but for routes without a scope. */
void call_find_caller(struct call *c);

/* The same, but an address that needs no login is none. */
void call_find_login(struct call *c);

/* May the caller enter the route, and use the kind of object that the route serves? */
struct decision caller_decide_route(const struct caller *who,
                                    const struct route *r);

/* May c->caller call the route? False: replied. */
bool call_check_route(struct call *c);

/* enum scope, as a list of texts. */
json_t *json_scopes(unsigned scopes);

/* The session that the browser sends, NULL: none. */
const char *session_cookie(const struct call *c);

/* 429: there were too many wrong `what` ("passwords"). */
void reply_wait(struct call *c, uint64_t wait_ms, const char *what);

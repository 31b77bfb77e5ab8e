/* Authentication and authorization of each call, and helpers for the routes of this
 * folder.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "server/http/call.h"

/* The dashboard sends this header with each request; pages of other sites cannot. */
#define PAGE_HEADER "X-Firn-Page"

/* Identify the caller and check that it has the scope of the route. On false, the
 * refusal has been replied. */
bool call_is_allowed(struct call *c);

/* Write the call and its status to the audit log if the call is a change or was refused.
 * A call is recorded at most once. Defined in audit.c. */
void call_audit(struct call *c);

/* [any] Is the login of this caller still valid? forward_serve.c makes this check for
 * forwarded calls. */
bool caller_is_valid(struct api *api, const struct addr *listen,
                     const struct caller *who);

/* The IP address of the client. A loopback client may be a proxy, so its X-Forwarded-For
 * header takes precedence. */
#define CALL_CLIENT_SIZE 46
void call_client(const struct call *c, char out[static CALL_CLIENT_SIZE]);

/* Set c->caller. Only handlers of routes without a scope need this; call_is_allowed()
 * covers all other routes. */
void call_find_caller(struct call *c);

/* Set c->caller from the token or session only, even at an address that needs no login. */
void call_find_login(struct call *c);

/* May the caller enter the route, and use the kind of object that the route serves? */
struct decision caller_decide_route(const struct caller *who,
                                    const struct route *r);

/* Check that c->caller may call the route. On false, the refusal has been replied. */
bool call_check_route(struct call *c);

/* The bits of enum scope as an array of names. */
json_t *json_scopes(unsigned scopes);

/* The session id in the request's cookie, or NULL. */
const char *session_cookie(const struct call *c);

/* Reply with status 429. `what` is "passwords" or "tokens". */
void reply_wait(struct call *c, uint64_t wait_ms, const char *what);

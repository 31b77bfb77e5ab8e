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

/* Identify the caller and check that it has the scope that the route requires. If access is
 * refused, sends an error response and returns false. */
bool call_is_allowed(struct call *c);

/* If the call is a modifying call or was refused, write the call and its status to the audit log. A
 * call is recorded at most once. Defined in audit.c. */
void call_audit(struct call *c);

/* Record the name of the token or file that the call acts on, because the request path does not
 * contain it. Call this before the reply. A long name is truncated. */
void call_name_object(struct call *c, const char *name);

/* Record what the request body sets, as "NAME=VALUE" or "NAME" separated by spaces, if the action
 * alone is ambiguous. Never pass a secret. Call this before the reply. */
__attribute__((format(printf, 2, 3))) void
call_name_change(struct call *c, const char *format, ...);

/* [any] True if the caller's login is still valid. For forwarded calls, forward_serve.c
 * performs this check. */
bool caller_is_valid(struct api *api, const struct addr *listen,
                     const struct caller *who);

/* Get the IP address of the client. A connection from a loopback address may come from a
 * proxy, so in that case the X-Forwarded-For header takes precedence. */
#define CALL_CLIENT_SIZE 46
void call_client(const struct call *c, char out[static CALL_CLIENT_SIZE]);

/* Set c->caller. A handler needs to call this only if its route requires no scope. For all
 * other routes, call_is_allowed() has already set c->caller. */
void call_find_caller(struct call *c);

/* Replace c->caller by the identity under which its requests go to other nodes. Returns false if
 * it has none: local access without a login does not extend to other nodes. */
bool call_find_forwarder(struct call *c);

/* Get the creator of a token or invitation that this call creates; see ACCESS_CREATOR_SIZE. */
void call_get_creator(const struct call *c,
                      char out[static ACCESS_CREATOR_SIZE]);

/* Is the caller the node's owner? If not, replies that only the owner may do `what`. */
bool call_check_owner(struct call *c, const char *what);

/* The URL of the address `at`, which the listener at `listen` serves. Defined in remote.c. */
json_t *json_listener_url(const struct api *api, const struct addr *listen,
                          const struct addr *at);

/* Decide whether the caller may call the route and access the kind of object that the route
 * serves. */
struct decision caller_decide_route(const struct caller *who,
                                    const struct route *r);

/* Check that c->caller may call the route. If access is refused, sends an error response and
 * returns false. */
bool call_check_route(struct call *c);

/* Returns false after replying, if this node is a consumer and cannot serve the call's route. */
bool call_check_consumer(struct call *c);

/* Reply that this node is a consumer. `action` completes "it cannot ...". A handler needs this if
 * the refusal depends on the object, or if the node learns of its demotion during the call. */
void reply_consumer(struct call *c, const char *action);

/* Convert a bit mask of enum scope to a JSON array of scope names. */
json_t *json_scopes(unsigned scopes);

/* The schema Token. */
json_t *json_token(const struct access_token *t);

/* Copies the session id from the request's cookie. Returns false if there is none. */
bool session_cookie(const struct call *c, char id[static SESSION_ID_SIZE]);

/* Reply with status 429. `what` is "passwords" or "tokens". */
void reply_wait(struct call *c, uint64_t wait_ms, const char *what);

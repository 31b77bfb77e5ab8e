/* What tokens.c and users.c share about who calls.
 *
 * Thread: the http thread of the call. */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "server/http/call.h"

/* Pages of this node send it with each request; pages of other sites cannot. */
#define PAGE_HEADER "X-Firn-Page"

/* Fill in c->caller. call_is_allowed() does it, but for routes without a scope. */
void call_find_caller(struct call *c);

/* The same, but an address that needs no login is none. */
void call_find_login(struct call *c);

/* May c->caller call the route? False: replied. */
bool call_check_route(struct call *c);

/* enum scope, as a list of texts. */
json_t *json_scopes(unsigned scopes);

/* The session that the browser sends, NULL: none. */
const char *session_cookie(const struct call *c);

/* 429: there were too many wrong `what` ("passwords"). */
void reply_wait(struct call *c, uint64_t wait_ms, const char *what);

/* Conditional requests (RFC 9110, section 13): If-Match, If-None-Match and ETags.
 *
 *     a write      call.c reads the condition, and refuses it unless the route is a
 *                  ROUTE_IF(). Each job of the call has a copy. The job calls job_check()
 *                  in the same step as the write; if that fails, call.c replies with 412.
 *     a read       the handler calls reply_etag(); call.c replaces the reply by 304 or 412.
 *
 * Thread: any, except that a function with a call runs on the HTTP thread of that call. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct call;

/* ---- ETags: strings that include their quotes -----------------------------*/

#define ETAG_MAX 128 /* bytes of any ETag of this node, with the NUL */

/* The ETag of a state, given as bytes or as JSON. etag_of_json() takes over `state`, and
 * fails with ERR_NOMEM, also if `state` is NULL. */
void etag_of_bytes(const void *state, size_t len, char out[static ETAG_MAX]);
ERR_RESULT enum err etag_of_json(json_t *state, char out[static ETAG_MAX]);

/* Is `list` either "*" or one or more ETags, separated by commas? */
bool etag_list_is_valid(const char *list);

/* Does `list` contain `etag`, or is it "*"? W/"x" counts as "x" only if `is_weak`. The
 * search ends at the first malformed element. */
bool etag_list_has(const char *list, const char *etag, bool is_weak);

/* A proxy that compresses a response may extend its ETag, as in "7-gzip". Remove such endings
 * from `list`, in place. No ETag of this node has one. */
void etag_list_strip_codings(char *list);

/* ---- conditions -----------------------------------------------------------*/

/* The values of the two headers; NULL if absent. A write has at most one of them. */
struct condition {
    char *match, *none_match;
};

bool condition_is_set(const struct condition *k);
/* `etag` is the resource's current ETag, or NULL if the resource does not exist. */
bool condition_holds(const struct condition *k, const char *etag);
/* Does If-Match fail only because it has `etag` with the prefix W/? */
bool condition_is_only_weak(const struct condition *k, const char *etag);
/* ERR_NOMEM; `to` must be cleared in any case. */
ERR_RESULT enum err condition_copy(struct condition *to,
                                   const struct condition *from);
void condition_clear(struct condition *k);

/* ---- for handlers ---------------------------------------------------------*/

enum etag_cover {
    ETAG_COMPLETE, /* the ETag changes whenever the body does, which permits 304 */
    ETAG_PARTIAL /* the body also has fields, such as progress, that the ETag omits */
};

/* [any] The ETag of a revision number. Returns `out`, or NULL for revision 0, which means that the
 * resource does not exist. */
const char *revision_etag(uint64_t revision, char out[static ETAG_MAX]);

/* Add the ETag to the reply, unless the reply is an error. */
void reply_etag(struct call *c, const char *etag, enum etag_cover cover);

/* Reply with 412. `etag` is as for condition_holds(). */
void reply_condition_failed(struct call *c, const char *etag);

/* Like job_check(), for state that an HTTP thread changes under a lock. Returns false
 * after replying. */
bool call_check(struct call *c, const char *etag);

/* ---- for call.c -----------------------------------------------------------*/

/* Set c->condition. Returns false after replying with a refusal. */
bool condition_read(struct call *c);

/* Apply the condition of a read to its reply, or assert that a write has checked it. */
void condition_end(struct call *c);

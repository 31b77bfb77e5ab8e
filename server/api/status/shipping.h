/* What GET /logs and GET /audit need for their parameter `node`, and the state of log shipping. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "server/logs/collect.h"

struct call;
struct daemon;
struct http_job;

/* [http] Collect the lines of the node that `?node=` names, or reply with an error. On success
 * `finish` runs, and takes the lines from call_shipped(). */
void call_collect(struct call *c, enum log_kind kind,
                  void (*finish)(struct call *c));

/* [http] The sorted lines, which the call owns; NULL before call_collect() has finished. */
const struct shipped_lines *call_shipped(const struct call *c);

/* [http] Add the member `shipped` to a response, if the call has collected lines. */
json_t *json_put_shipped(json_t *response, const struct call *c);

/* [http] Start a search for the shipped log lines of a member, without suspending the call. The
 * caller has checked the login, and releases the search with job_unref(), also before its end.
 * NULL: out of memory. */
struct http_job *search_shipped(struct daemon *d, const struct node_id *id);

/* [http] Get the sorted lines and the value of `shipped`, which the search owns. Do not call this
 * again after ERR_OK.
 *   ERR_AGAIN      the search is still running
 *   ERR_NOT_FOUND  no online member holds lines of the node
 *   ERR_LIMIT      too many searches are in progress
 *   ERR_CLOSED, ERR_NOMEM */
ERR_RESULT enum err search_get_lines(struct http_job *search,
                                     const struct shipped_lines **lines,
                                     json_t **about);

/* Remembers the writes of a command whose outcome is unknown, because their response was lost.
 * A write leaves the record when a later request with the same method and path succeeds.
 *
 * Thread: that of the connection. */
#pragma once

#include "cli/client/http.h"

#define DOUBT_TARGET_SIZE 1024

/* Initialize it with {0}. */
struct write_doubt {
    /* "METHOD PATH" of the latest such write, or "" */
    char target[DOUBT_TARGET_SIZE];
    bool has_earlier; /* another write has replaced `target` */
};

/* Update the record with the result `e` and the reply `r` of a request. */
void doubt_update(struct write_doubt *d, const struct http_request *rq,
                  enum err e, const struct http_reply *r);

/* Record a write whose outcome the node itself has left open. */
void doubt_add(struct write_doubt *d, const struct http_request *rq);

/* Add the doubts of another connection of the same command. No later request resolves them. */
void doubt_merge(struct write_doubt *d, const struct write_doubt *other);

/* May an earlier attempt of this write have been applied? */
bool doubt_contains(const struct write_doubt *d, const struct http_request *rq);

bool doubt_is_empty(const struct write_doubt *d);

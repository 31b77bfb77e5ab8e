/* Decides which HTTP requests for content count as a hit or a miss of the cache. The rules are in
 * docs/reference/files.md, "Hits and misses".
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "crypto/hash.h"

struct call;

/* The recently requested content, which identifies the later steps of a request. */
struct hits;

ERR_RESULT enum err hits_new(struct hits **out); /* ERR_NOMEM */
void hits_free(struct hits *h);                  /* may be NULL */

/* Count a request for `content`, unless it continues an earlier request. `is_hit`: the content was
 * complete on this node when the request arrived. */
void hits_count(struct call *c, const struct hash *content, bool is_hit);

/* The node has fetched `content` for a client, and now redirects the client to it. The next request
 * for `content` does not count, because the fetch has counted as a miss. */
void hits_expect_redirect(struct hits *h, const struct hash *content);

/* Is this the request that hits_expect_redirect() has announced? True only once. */
bool hits_take_redirect(struct hits *h, const struct hash *content);

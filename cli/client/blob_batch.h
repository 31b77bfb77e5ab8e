/* Requests that carry many small blobs (formats/batch.h).
 *
 * Thread: the one that owns the connection of `c`. `stop` is as in struct
 * http_request. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "crypto/hash.h"
#include "formats/batch.h"

struct blob_origin;

struct blob_batch {
    /* The request. */
    const struct blob_origin *origin; /* see download.h; may be NULL */
    const char *hashes[BATCH_GET_MAX];
    size_t len; /* at least 1 */
    bool omits_content;
    bool is_continued; /* see struct http_request */
    /* The response, which may cover only the first hashes, but at least one. */
    struct batch_item items[BATCH_GET_MAX];
    size_t items_len;
    struct http_reply reply; /* owns the content of the items */
};

/* Download or look up blobs. The caller always clears `b->reply`. Errors are
 * those of http_send() and api_problem(), and ERR_PROTO for an invalid body. */
ERR_RESULT enum err blob_batch_get(struct cli *c, struct blob_batch *b,
                                   const atomic_bool *stop, struct errmsg *em);

/* Store the `len` items of `body` as cached files, and write the hash of item i
 * to `hashes[i]`, which has HASH_TEXT_SIZE bytes. Errors are those of
 * blob_batch_get(). */
ERR_RESULT enum err blob_batch_put(struct cli *c, const struct buf *body,
                                   char *const *hashes, size_t len,
                                   const atomic_bool *stop, struct errmsg *em);

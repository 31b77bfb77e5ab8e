/* Fetches complete content into the cache while a request of /files waits.
 *
 * The transfers get no sources. Their search queries all members at once, so a dead writer costs no time.
 * They continue after the request has ended, and a repeated request therefore makes progress.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include "crypto/hash.h"
#include "server/http/call.h"

struct file_fetch {
    const struct hash *hashes; /* copied */
    size_t len;                /* at least 1 */
    bool is_sequence;          /* also fetch their children */
};

/* Run `then` when the content is local, or reply with an error. The parameter `timeout` limits each wait
 * for further bytes, as it does for a blob.
 * This replaces the call's job, and leaves c->state alone. */
void file_fetch(struct call *c, const struct file_fetch *what, call_fn *then);

/* Reply that the content of the file in the URL could not be fetched, because of `e`. */
void reply_not_fetched(struct call *c, enum err e, const struct errmsg *em);

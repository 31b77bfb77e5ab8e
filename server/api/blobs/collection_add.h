/* Creates a collection of files that are on this node.
 *
 * Thread: the http thread of the call. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "crypto/hash.h"
#include "formats/manifest.h"
#include "server/http/call.h"

struct collection_body {
    struct manifest_entry *entries; /* without faults */
    size_t len;
    /* The first element is reserved for the metadata; the hashes of the files follow in
     * the order of `entries`. */
    struct hash *children;
    size_t children_len;
    struct slice default_name; /* if the query has none; may be empty */
    bool is_anonymous; /* a cached collection that gives its files no names */
    /* Makes the reply after success, and takes over `result`. NULL: `result` is the reply. */
    void (*created)(struct call *c, json_t *result);
};

/* [any] Read permission bits as `chmod` and `stat` write them: "644" or "0644". */
bool collection_parse_mode(const char *text, unsigned *out);

/* Create the collection with the `name`, `tag` and `keep` of the query, and reply. `body` must live
 * as long as the call. If its `children` are taken over, the member becomes NULL. */
void collection_add(struct call *c, struct collection_body *body);

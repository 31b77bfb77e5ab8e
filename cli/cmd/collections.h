/* Files and folders as a collection of the node, and a collection as files and
 * folders.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stddef.h>

#include "base/err.h"
#include "cli/util/cli.h"

/* Send files and folders to the node and make a collection of them. What the
 * node has already is not sent again, so that the same call continues after an
 * interruption.
 *
 * `o` has the options of `firn send`. *out is the node's answer with `hash`, `name`, `files` and
 * `bytes`, for the caller to drop. Results as tree_read() and api_call();
 * ERR_BUSY when the node deletes files as fast as they come. */
ERR_RESULT enum err collection_add(struct cli *c, const struct opts *o,
                                   const char *const *paths, size_t len,
                                   json_t **out, struct errmsg *em);

/* Add a label (crypto/ticket.h) to the field `ticket` of a node's response. The
 * response stays as it is if `name` cannot be a label. */
void label_ticket(json_t *response, const char *name, uint64_t bytes);

/* Uploading files and folders as a collection.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stddef.h>

#include "base/err.h"
#include "cli/client/api.h"

struct exclude_list;

/* Upload files and folders to the node and create a collection from them. Files
 * that the node already has are skipped, so repeating the call resumes an
 * interrupted upload.
 *
 * `o` has the options of `firn send`. *out is the node's response, with `hash`,
 * `name`, `files` and `bytes`; the caller releases it. Errors are those of
 * tree_read() and api_call(). */
ERR_RESULT enum err collection_add(struct cli *c, const struct opts *o,
                                   const char *const *paths, size_t len,
                                   struct exclude_list *excludes, json_t **out,
                                   struct errmsg *em);

/* Add a label (crypto/ticket.h) to the field `ticket` of a node's response. The
 * response stays as it is if `name` cannot be a label. */
void label_ticket(json_t *response, const char *name, uint64_t bytes);

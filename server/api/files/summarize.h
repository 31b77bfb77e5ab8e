/* Computes the missing summaries of collections (store/named/named.h). Requests start this work, so
 * an idle node does none, and stored collections need no migration.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "crypto/hash.h"
#include "formats/collection.h"
#include "server/http/job.h"
#include "store/blob.h"

/* Which collections are summarized. */
struct summarize_scope {
    bool with_incomplete; /* also those whose files may have arrived since */
    const struct hash
        *hashes; /* only these; NULL: all; borrowed until `done` */
    size_t len;
};

/* Run `done` with `job` when the summaries are saved, or when the job has timed out. Errors are not
 * reported, because a list must also work on a full disk; a summary is then missing. */
void summarize_collections(struct http_job *job,
                           const struct summarize_scope *scope, job_fn *done);

/* [worker] Is the blob complete, and do its stored bytes match its hash? */
bool summarize_is_verified(struct blob *b);

/* [worker] Verify and parse the metadata of a sequence of `children` hashes. `out` borrows from the blob.
 *   ERR_NOT_FOUND  `metadata` is NULL, partial or damaged
 *   ERR_PARSE      the sequence is not a collection
 *   ERR_NOMEM */
ERR_RESULT enum err summarize_parse(struct blob *metadata, uint64_t children,
                                    struct collection *out);

/* [any] Is the collection's only entry a top-level file? */
bool summarize_is_single(const struct collection *list);

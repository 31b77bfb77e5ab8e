/* Computes the missing summaries of collections (store/named/named.h). Requests start this work, so
 * an idle node does none, and stored collections need no migration.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "crypto/hash.h"
#include "server/http/job.h"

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

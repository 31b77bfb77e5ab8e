/* The node's imports from URLs. Each is a transfer (transfers/transfer_import.h).
 *
 * The folder `imports` in the data directory has the files of unfinished imports, named
 * after the number of the transfer: NUMBER.request and the spool of the download.
 *
 * Thread: the loop, unless a function is marked [any]. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "transfers/transfer.h"

struct catalogue;
struct config;
struct copies;
struct imports;
struct node;
struct node_kv;

struct imports_config {
    struct node *node; /* borrowed, like every pointer here */
    struct node_kv *kv;
    struct catalogue *catalogue;
    struct copies *copies;
};

/* [any] Validate import.allowed_hosts. ERR_PARSE */
ERR_RESULT enum err imports_check_config(const struct config *c,
                                         struct errmsg *em);

/* Continue the imports that a restart interrupted, and remove all other files of the folder.
 * ERR_NOMEM */
ERR_RESULT enum err imports_new(const struct imports_config *cfg,
                                struct imports **out);

/* Call this before freeing the modules of the config, and not from a callback of the loop.
 * Unfinished imports continue after the next start. May be NULL. */
void imports_free(struct imports *all);

/* [any] The setting import.allowed_hosts, as struct host_policy takes it. */
const char *imports_allowed_hosts(const struct imports *all);

/* Start an import. The caller has validated and authorized `request` (import_request.h). Of
 * `options`, the tag, the priority, the speed limit and the deadline apply. If an unfinished
 * import has the same request, that one is resumed and reported instead. Its replicas and
 * metadata may differ; it adopts those that `request` has.
 *
 * `done` runs once, possibly inside the call. On success the import is on disk. Errors are
 * those of transfer_start() and of writing a file. */
typedef void import_started_fn(enum err e, uint64_t id, void *arg);
void import_start(struct imports *all, const char *request,
                  const struct transfer_request *options,
                  import_started_fn *done, void *arg);

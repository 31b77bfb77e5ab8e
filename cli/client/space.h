/* The free space check of `firn get`.
 *
 * Content is stored twice: by the node, and as files in the target. The check
 * runs as soon as a size is known; for a ticket with a label, that is before
 * the transfer starts. Holes do not count. The check fails only if the content certainly does not
 * fit, so unknown amounts pass.
 *
 * Thread: main, also within the callback of a request. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "cli/client/api.h"

/* All amounts are lower bounds, in bytes. */
struct space_need {
    uint64_t files;   /* in the target */
    uint64_t copy;    /* in the node's store */
    uint64_t missing; /* part of `copy` that the node lacked at space_open() */
    /* Part of `copy` that no transfer has reserved. A failed transfer has reserved nothing, and the
     * node reports the bytes that it has fetched as free, because they can be evicted. */
    uint64_t unstarted;
    bool is_partial; /* the sizes of some files are unknown */
};

struct space {
    struct cli *c;      /* borrowed */
    const char *target; /* borrowed */
    uint64_t free;      /* at the time of space_open(); UINT64_MAX: unknown */
    uint64_t disk;      /* size of the target's file system */
    dev_t device;

    /* The node is queried only if the result depends on it. */
    bool has_queried;
    bool is_shared; /* the store is on the target's file system */
    bool has_quota;
    uint64_t node_free, node_min_free;
};

/* Measure the file system of `target`, which is a folder or a file that need
 * not exist. Nothing is checked for "-", a device or a pipe. `s` needs no
 * cleanup. */
void space_open(struct space *s, struct cli *c, const char *target);

/* Returns ERR_NO_SPACE if `need` does not fit; `em` then has both sizes and the
 * free space. */
ERR_RESULT enum err space_check(struct space *s, const struct space_need *need,
                                struct errmsg *em);

/* Account for `bytes` that are deleted in the target. */
void space_add_free(struct space *s, uint64_t bytes);

/* Returns false if the node certainly has fewer than `bytes` free, including cached files. */
bool space_node_has(struct space *s, uint64_t bytes);

/* The space needed for one blob of `size` allocated bytes, of which the node has `held`. */
struct space_need space_of_blob(uint64_t size, uint64_t held);

/* Returns whether the transfer failed because the node is out of space. */
bool space_stopped(const json_t *transfer);

/* A follow_check_fn for the transfer of one blob; `arg` is a struct space. */
ERR_RESULT enum err space_check_transfer(void *arg, const json_t *transfer,
                                         struct errmsg *em);

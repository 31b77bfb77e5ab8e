/* The check of free space in `firn get`.
 *
 * Content is stored twice: by the node, and as files in the target. The check
 * runs as soon as a size is known, which for a ticket with a label is before the
 * transfer starts. It refuses only what certainly does not fit: a size or an amount
 * of free space that is unknown passes.
 *
 * Thread: main, also within a callback of a request. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "cli/util/cli.h"

/* All in bytes, and lower bounds. */
struct space_need {
    uint64_t files;   /* in the target */
    uint64_t copy;    /* in the node's store */
    uint64_t missing; /* of `copy`: not held at the time of space_open() */
    uint64_t
        unstarted;   /* of `missing`: no transfer has reserved space for it */
    bool is_partial; /* the sizes of some files are unknown */
};

struct space {
    struct cli *c;      /* borrowed */
    const char *target; /* borrowed */
    uint64_t free;      /* at the time of space_open(); UINT64_MAX: unknown */
    uint64_t disk;      /* size of the target's file system */
    dev_t device;

    /* The node, which is queried only when the result depends on it. */
    bool has_queried;
    bool is_shared; /* its store is on the file system of the target */
    uint64_t node_free, node_min_free;
};

/* Measure the file system of `target`: a folder, or a file that need not exist.
 * Nothing is checked for "-", a device or a pipe. There is nothing to close. */
void space_open(struct space *s, struct cli *c, const char *target);

/* ERR_NO_SPACE: `em` names both sizes and the free space. */
ERR_RESULT enum err space_check(struct space *s, const struct space_need *need,
                                struct errmsg *em);

/* The need of one blob, of which the node holds `held` bytes. */
struct space_need space_of_blob(uint64_t size, uint64_t held);

/* Has this transfer failed because the node has no space? */
bool space_stopped(const json_t *transfer);

/* A follow_check_fn for the transfer of one blob; `arg` is a struct space. */
ERR_RESULT enum err space_check_transfer(void *arg, const json_t *transfer,
                                         struct errmsg *em);

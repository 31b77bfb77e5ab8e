/* The copy of the previous content, with which a follower returns without its node.
 *
 * The copy is one file: the bytes of all files and link targets, inverted so that a recursive reader
 * of the parent folder recognizes nothing. Allocated space follows, which is released for the return
 * in case the disk has filled up. The index is part of the trial's `fallback`: the inventory `files`,
 * and `copy` with [mode, offset, size] for each key.
 *
 * Errors are those of follow_fail_errno(), and ERR_NOMEM.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

struct revision;
struct target;

struct follow_copy {
    int fd;
    uint64_t *offsets; /* per entry of the list */
};

/* After target_begin(): copy the path, which has the inventory `files`, and add the index to
 * `fallback`. A failure leaves nothing behind. */
ERR_RESULT enum err copy_save(const struct target *t, json_t *files,
                              json_t *fallback, struct errmsg *em);

/* Release the spare space, and fill `r->list` and `r->files`. stage_revision() verifies the content
 * against the latter. The caller always calls copy_close().
 *   ERR_NOT_FOUND  there is no usable copy */
ERR_RESULT enum err copy_open(struct follow_copy *copy, const struct target *t,
                              const json_t *fallback, struct revision *r);
void copy_close(struct follow_copy *copy);

/* Write the `size` bytes of entry `i` to `fd`. Returns false and sets errno on failure. */
bool copy_extract(const struct follow_copy *copy, size_t i, uint64_t size,
                  int fd);

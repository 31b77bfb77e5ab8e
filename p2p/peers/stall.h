/* The report of a stalled disk. It is a flag at the end of the link record, because a node
 * publishes that record without writing to its disk.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

struct buf;
struct core;
struct record;

/* Append the flag to a link record's body.
 * ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err record_write_stall(struct buf *body);
bool record_has_stall(const struct record *links);

/* Returns true if the state has changed. The core then publishes a new record. */
bool core_set_stalled(struct core *c, bool is_stalled);

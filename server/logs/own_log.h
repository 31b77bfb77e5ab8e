/* This node's log: the latest lines in memory (base/log_ring.h), and the file "logs/own".
 *
 * A separate thread copies the lines from the ring to the file, so a stalled disk blocks neither the
 * callers nor standard error. A line that leaves the ring before that, or that the disk
 * refuses, is dropped and counted. A process has at most one struct own_log.
 *
 * Thread: any, except for opening and closing. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/log_ring.h"
#include "server/node/line_file.h"

/* The folder in the data directory. */
#define LOGS_FOLDER "logs"

struct own_log;

/* No other process may use `data_dir`. A `max_bytes` of 0 deletes the file and keeps none. A
 * failure to open the file is only logged. ERR_NOMEM */
ERR_RESULT enum err own_log_open(const char *data_dir, uint64_t max_bytes,
                                 struct own_log **out);
/* Write the remaining lines. May be NULL. */
void own_log_close(struct own_log *o);

/* The new limit takes effect with the next line. */
void own_log_set_limit(struct own_log *o, uint64_t max_bytes);

/* Call `fn` for the lines in the range until it returns false. Lines below `min_level` may be
 * omitted. `fn` may change the entry. Blocks if it reaches the file. If the file cannot be
 * read, the walk ends there with the error of line_file_walk(). */
typedef bool log_entry_fn(struct log_entry *e, void *arg);
ERR_RESULT enum err own_log_walk(const struct own_log *o,
                                 struct line_range range,
                                 enum log_level min_level, log_entry_fn *fn,
                                 void *arg);

/* Did this process log a line above `number` that is no longer available? May block. */
bool own_log_has_gap(const struct own_log *o, uint64_t number);

struct own_log_status {
    uint64_t start_number; /* of the last line of earlier processes; 0: none */
    uint64_t dropped;      /* lines that did not reach the file */
    enum err error;        /* of the latest write */
};
struct own_log_status own_log_get_status(const struct own_log *o);

/* The scrub: hashes every complete blob once in store_config.scrub_interval_ms, so that
 * damage is found while peers still have sound copies. It also reports blobs that are
 * still damaged to store_on_lost(), at the start and after each pass.
 *
 *     scrub_new -> scrub_start -> scrub_stop -> scrub_save -> scrub_free
 *
 * Thread: the loop. */
#pragma once

#include <stdint.h>

#include "base/err.h"

struct store;

/* Reads the saved position; the store thread must not run yet. ERR_NOMEM, or an error of
 * the database. */
ERR_RESULT enum err scrub_new(struct store *s, uint64_t interval_ms);
void scrub_start(struct store *s);
/* No further step begins; the store is closing. */
void scrub_stop(struct store *s);
/* Writes the position; the store thread has ended. */
void scrub_save(struct store *s);
/* After its last job has ended; also when scrub_new() has failed. */
void scrub_free(struct store *s);

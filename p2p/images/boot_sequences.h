/* Keeps the sequences of prediction.h in the file "boot-sequences", and resolves their names to
 * versions. The file is only a hint, so an error in reading or writing it causes just a warning.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

struct boot_sequences;
struct catalogue;
struct image;
struct loop;
struct workers;

/* Reads the file. `loop` and `workers` must outlive the result. May fail with ERR_NOMEM. */
ERR_RESULT enum err boot_sequences_new(struct loop *loop,
                                       struct workers *workers,
                                       const char *data_dir,
                                       struct boot_sequences **out);
/* Waits until the file is written. `b` may be NULL. */
void boot_sequences_free(struct boot_sequences *b);

/* Record that a VM boots from `im`. Returns true if boot_sequences_predict() had predicted it. */
bool boot_sequences_record(struct boot_sequences *b, struct catalogue *c,
                           const struct image *im);

/* The version to prefetch after the latest boot, borrowed from `c`. Returns NULL if there is none,
 * or if it was already predicted and has not been booted since. */
const struct image *boot_sequences_predict(struct boot_sequences *b,
                                           struct catalogue *c);

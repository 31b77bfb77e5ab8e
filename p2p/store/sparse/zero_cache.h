/* Keeps the cached values of zeros (crypto/zeros.h) in the file `zeros.cache`, so that a
 * node does not hash the same zeros again after a restart.
 *
 * The file has a checksum and is not flushed. If it is missing or damaged, or cannot be
 * written, the values are computed again. The values belong to the process, so only
 * one of several stores in a process saves each change.
 *
 * Thread: the loop. */
#pragma once

struct store;

/* Read the file while the store opens. Blocks. */
void zero_cache_load(struct store *s);

/* Write the file in the background, if enough zeros have been hashed since the last time. */
void zero_cache_save(struct store *s);

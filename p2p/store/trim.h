/* Trimming the cache, so that a node with the default limits leaves space on a disk that it shares.
 *
 * Cached files are evicted while the free space is below both a fifth of the disk and the size of the
 * evictable files. The second bound keeps a small cache useful on a disk that other data has filled.
 * Unlike the eviction of cache.h, no write waits for a trim, and none fails because of it.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct store;

ERR_RESULT enum err trim_new(struct store *s); /* ERR_NOMEM */
void trim_stop(struct store *s);               /* starts nothing more */
void trim_free(struct store *s); /* after its last job has ended */

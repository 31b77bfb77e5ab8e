/* Reclaims the space of deleted blobs in packs. A pack that is at least half dead is
 * rewritten soon after a deletion; any other pack with dead bytes only when space is short.
 *
 * Thread: the loop, unless a function says otherwise. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

struct store;

/* ERR_NOMEM */
ERR_RESULT enum err reclaim_new(struct store *s);
void reclaim_stop(struct store *s); /* starts nothing more */
void reclaim_free(struct store *s); /* after its last job has ended */

/* [any] Packs have gained dead bytes. */
void reclaim_wake(struct store *s);

/* The file of this pack is missing or truncated: save its intact blobs, and report the
 * others as damaged. reclaim_wake() is due. ERR_NOMEM */
ERR_RESULT enum err reclaim_salvage(struct store *s, uint64_t id);

/* Space is short. Returns true if dead bytes will be freed; cache_go_on() is called
 * afterwards. */
bool reclaim_make_room(struct store *s);

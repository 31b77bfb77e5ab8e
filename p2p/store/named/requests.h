/* The notes of requested downloads. A cached copy without a file name is listed only if it has a note,
 * and a later version finds its delta base by the noted name.
 *
 * Thread: the loop. */
#pragma once

#include "store/store.h"

/* Record in the background that a client has requested this blob of another node. The list of local
 * files shows `name` unless the copy has a file name. `name` is "" or a valid file name, and never
 * resolves to the blob. The blob need not be local yet. */
void store_note_request(struct store *s, const struct hash *h,
                        const char *name);

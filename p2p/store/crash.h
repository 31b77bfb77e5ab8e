/* How the previous owner of a store has ended.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

struct store;

/* Did the previous process end without closing the store? This is false for a restored backup, but
 * true for a snapshot of a running node's disk. */
bool store_follows_crash(const struct store *s);

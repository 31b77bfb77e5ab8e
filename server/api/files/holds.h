/* Which holds a caller may see.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

#include "store/named/hold_kinds.h"

struct caller;

/* May the caller read what a hold or a loss of this kind and name refers to? */
bool caller_may_see_hold(const struct caller *who, enum hold_kind kind,
                         const char *name);

/* The same for an item of holds_list(). */
struct hold_item;
bool caller_may_see_item(const struct caller *who,
                         const struct hold_item *item);

/* Groups of a blob that are known to be zeros, in bounded memory.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/ranges.h"

#define ZERO_LIST_MAX 65536 /* ranges: 1 MiB */

/* A zeroed list is empty. */
struct zero_list {
    struct ranges groups;
    bool has_omitted; /* some groups did not fit */
};

/* Add the groups [begin, end), or set `has_omitted`. */
void zero_list_add(struct zero_list *l, uint64_t begin, uint64_t end);

/* Returns the first range that ends after `group`, or NULL. */
const struct range *zero_list_find(const struct zero_list *l, uint64_t group);

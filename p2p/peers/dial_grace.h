/* Thread: as for core.h. */
#pragma once

#include <stdint.h>

struct core;

/* The driver may extend a dial by `ms` while either side is slow. The core waits that much longer
 * before it cancels a dial without a result. The default is 0. */
void core_set_dial_grace(struct core *c, uint64_t ms);

/* A failed allocation during a download between the nodes of nodes.h. */
#pragma once

#include "../../unit/transfers/nodes.h"
#include "fault.h"

/* Fail allocation `n`. Some failures end only with a timeout of `getter`, which is therefore short
 * until end_fault(). */
static inline void begin_fault(struct node *getter, unsigned n)
{
    node_set_timeouts(getter, 500, 300);
    fault_alloc_fail_at(n);
}

/* Returns whether the allocation has failed. */
static inline bool end_fault(struct node *getter)
{
    bool was_hit = fault_alloc_stop();

    node_set_timeouts(getter, 0, 0);
    return was_hit;
}

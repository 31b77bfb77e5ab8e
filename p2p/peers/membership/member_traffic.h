/* The bytes of the member list that this node has exchanged with consumers: MEMBERS frames in both
 * directions, and the records in responses to joining nodes.
 *
 * Thread: that of the list. */
#pragma once

#include "peers/membership/members.h"

/* The call has no effect unless `peer` is a consumer. */
void member_traffic_add(struct members *m, const struct node_id *peer,
                        size_t bytes);
uint64_t member_traffic_bytes(const struct members *m);

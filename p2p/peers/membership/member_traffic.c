#include "peers/membership/member_traffic.h"

#include "peers/membership/members_int.h"

void member_traffic_add(struct members *m, const struct node_id *peer,
                        size_t bytes)
{
    if (members_is_consumer(m, peer))
        m->consumer_traffic += bytes;
}

uint64_t member_traffic_bytes(const struct members *m)
{
    return m->consumer_traffic;
}

#include "server/node/consumers.h"

#include <stdlib.h>

#include "server/node/audit.h"
#include "server/node/exchange.h"
#include "server/node/node.h"

bool node_is_consumer(const struct node *n, const struct node_id *id)
{
    const struct cluster_member *m = node_find_member(n, id);

    return m != NULL && m->is_consumer;
}

bool node_is_light(const struct node *n, const struct node_id *id)
{
    return n->cluster.now != NULL &&
           members_is_light(n->cluster.now->members, id);
}

bool node_upstream(struct node *n, unsigned attempt, struct node_id *out)
{
    struct member_rank *ranks;
    size_t len, place = 0;

    if (exchange_rank_members(n, &n->key.id, &ranks, &len) != ERR_OK)
        return false;
    for (size_t i = 0; i < 2 * len; i++) {
        const struct node_id *id = &ranks[i % len].id;
        bool is_linked = peers_get(n->peers, id)->state == PEER_CONNECTED;

        if (is_linked == (i < len) && place++ == attempt % len)
            *out = *id;
    }
    free(ranks);
    return len > 0;
}

const char *consumer_protocol_name(enum consumer_protocol protocol)
{
    static const char *const names[CONSUMER_PROTOCOLS] = {
        [CONSUMER_MEMBERS] = "members",     [CONSUMER_RAFT] = "raft",
        [CONSUMER_DOCUMENTS] = "documents", [CONSUMER_CALLS] = "calls",
        [CONSUMER_SERVICES] = "services",   [CONSUMER_LOGS] = "logs",
        [CONSUMER_PEERS] = "peers"};

    return names[protocol];
}

void node_refuse_consumer(struct node *n, const struct node_id *id,
                          enum consumer_protocol protocol, const char *what)
{
    char name[NODE_ID_HEX_SIZE];

    n->cluster.consumers.refusals[protocol]++;
    node_id_hex(id, name);
    audit_add(n->audit,
              &(struct audit_entry){.by = "peer",
                                    .name = name,
                                    .action = "refuseConsumer",
                                    .target = consumer_protocol_name(protocol),
                                    .object = node_name_of(n, id),
                                    .reason = what,
                                    .status = 403,
                                    .is_refused = true});
}

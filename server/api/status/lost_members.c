#include "server/api/status/lost_members.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/loop.h"
#include "base/map.h"
#include "peers/parting.h"
#include "peers/peers.h"
#include "raft/consensus.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/node/node.h"

#define RECONNECT_MS 2000 /* a member that returns in this time is not lost */
/* The leader may stop or crash just before it warns. A follower notices that within twice Raft's
 * longest election timeout of 4 s, and the ticks of the two nodes differ. */
#define HANDOVER_MS 10000
/* A node that has no leader for longer is probably the one that was cut off. */
#define ELECTION_MS 30000

struct lost_members {
    struct daemon *daemon;
    /* node id -> uint64_t: since when, by the loop's clock */
    struct map offline;
};

/* If memory runs out, the loss is not logged. */
void lost_members_note(struct lost_members *l, const struct node_id *id,
                       bool is_online)
{
    const struct node *n = l->daemon->node;
    uint64_t *since_ms;

    free(map_remove(&l->offline, id));
    if (is_online || node_is_consumer(n, &n->key.id))
        return;
    since_ms = malloc(sizeof *since_ms);
    if (since_ms == NULL)
        return;
    *since_ms = loop_now_ms(n->loop);
    if (map_set(&l->offline, id, since_ms) != ERR_OK)
        free(since_ms);
}

enum loss_step lost_members_step(uint64_t offline_ms, enum leadership leader)
{
    uint64_t keep_ms =
        leader == LEADER_NONE ? ELECTION_MS : RECONNECT_MS + HANDOVER_MS;

    if (leader == LEADER_SELF)
        return offline_ms < RECONNECT_MS ? LOSS_KEEP : LOSS_REPORT;
    return offline_ms < keep_ms ? LOSS_KEEP : LOSS_FORGET;
}

static enum leadership find_leader(const struct daemon *d)
{
    struct consensus_info raft;

    if (d->fleet->kv == NULL)
        return LEADER_NONE;
    consensus_get_info(node_kv_consensus(d->fleet->kv), &raft);
    if (!raft.has_leader || !hosts_is_online(d->hosts, &raft.leader))
        return LEADER_NONE;
    return node_id_equal(&raft.leader, &d->node->key.id) ? LEADER_SELF
                                                         : LEADER_OTHER;
}

static void warn_if_lost(const struct daemon *d, const struct node_id *id)
{
    const struct node *n = d->node;
    char short_id[NODE_ID_SHORT_SIZE];

    if (n->peers == NULL || !node_is_member(n, id) ||
        core_parting(peers_core(n->peers), id) != PARTING_LOST)
        return;
    node_id_short(id, short_id);
    log_warn(LOG_NODE,
             "lost contact with %s (%s), which did not announce a stop; check "
             "its machine and its network",
             hosts_name(d->hosts, id), short_id);
}

void lost_members_tick(struct lost_members *l)
{
    uint64_t now_ms = loop_now_ms(l->daemon->node->loop);
    const uint64_t *since_ms;
    enum leadership leader;
    const void *key;

    if (l->offline.len == 0)
        return;
    leader = find_leader(l->daemon);
    for (size_t it = 0;
         (since_ms = map_next(&l->offline, &it, &key)) != NULL;) {
        struct node_id id = *(const struct node_id *)key;
        enum loss_step step = lost_members_step(now_ms - *since_ms, leader);

        if (step == LOSS_REPORT)
            warn_if_lost(l->daemon, &id);
        if (step != LOSS_KEEP)
            free(map_remove(&l->offline, &id));
    }
}

enum err lost_members_new(struct daemon *d, struct lost_members **out)
{
    struct lost_members *l = malloc(sizeof *l);

    if (l == NULL)
        return ERR_NOMEM;
    *l = (struct lost_members){.daemon = d};
    map_init(&l->offline, NODE_ID_LEN, MEMBERS_MAX);
    *out = l;
    return ERR_OK;
}

void lost_members_free(struct lost_members *l)
{
    void *since_ms;

    if (l == NULL)
        return;
    for (size_t it = 0; (since_ms = map_next(&l->offline, &it, NULL)) != NULL;)
        free(since_ms);
    map_clear(&l->offline);
    free(l);
}

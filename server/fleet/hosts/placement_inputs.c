#include "server/fleet/hosts/placement_inputs.h"

#include "base/disk_monitor.h"
#include "server/fleet/hosts/hosts_int.h"
#include "server/fleet/hosts/presence.h"
#include "server/node/node.h"
#include "store/store.h"

static bool is_online(const struct node_id *id, void *arg)
{
    return node_is_online(((struct hosts *)arg)->node, id);
}

static bool is_full(const struct node_id *id, void *arg)
{
    const struct hosts *k = arg;

    if (node_id_equal(id, &k->node->key.id))
        return disk_is_stalled() || store_room(k->node->store) == 0 ||
               store_get_space(k->node->store).disk == 0;
    return k->presence != NULL && presence_is_full(k->presence, id);
}

/* Without a member list, any node that can write to the catalogue counts as a member. */
static bool get_member(const struct node_id *id, struct survey_member *out,
                       void *arg)
{
    const struct node *n = ((struct hosts *)arg)->node;
    const struct cluster_member *m;

    if (n->cluster.now == NULL)
        return true;
    m = members_get(n->cluster.now->members, id);
    if (m == NULL)
        return false;
    out->epoch = m->epoch;
    out->is_consumer = m->is_consumer;
    out->is_ephemeral = m->is_ephemeral;
    return true;
}

static size_t count_members(bool with_ephemeral, void *arg)
{
    const struct node *n = ((struct hosts *)arg)->node;
    const struct cluster_member *m;
    size_t it = 0, len = 0;

    while ((m = node_next_member(n, &it)) != NULL)
        len += !m->is_consumer && (with_ephemeral || !m->is_ephemeral);
    return len;
}

struct survey_cluster hosts_placement_inputs(struct hosts *k)
{
    return (struct survey_cluster){.is_online = is_online,
                                   .is_full = is_full,
                                   .get_member = get_member,
                                   .count_members = count_members,
                                   .arg = k};
}

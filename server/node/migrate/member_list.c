#include "server/node/migrate/member_list.h"

#include "base/clock.h"
#include "base/feature_level.h"
#include "base/log.h"
#include "peers/membership/members.h"
#include "server/node/node.h"

bool migration_is_due(const struct node *n)
{
    return node_find_member(n, &n->key.id) != NULL &&
           members_level(n->cluster.now->members) < FEATURE_LEVEL;
}

void migrate_member_list(struct node *n)
{
    uint32_t stored;
    enum err e;

    if (!migration_is_due(n) || n->cluster.is_changing ||
        !member_can_sign(node_find_member(n, &n->key.id)))
        return;
    stored = members_level(n->cluster.now->members);
    e = members_raise_level(n->cluster.now->members, &n->key, clock_wall_ms());
    /* If the list cannot be saved, the record is in effect, and the next start signs another. */
    if (e == ERR_OK)
        e = cluster_publish(n);
    if (e == ERR_OK)
        log_info(LOG_NODE, "the cluster was raised from feature level %u to %u",
                 stored, FEATURE_LEVEL);
    else
        log_warn(LOG_NODE,
                 "cannot raise the cluster from feature level %u to %u: %s",
                 stored, FEATURE_LEVEL, err_text(e));
}

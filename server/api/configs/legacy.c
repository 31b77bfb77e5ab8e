/* Needed for nodes up to 0.4.0. */
#include "server/api/configs/legacy.h"

#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/node/node.h"

bool legacy_has_member_without_stages(const struct daemon *d)
{
    const struct cluster_member *m;
    size_t it = 0;

    while ((m = node_next_member(d->node, &it)) != NULL)
        if (!m->is_consumer &&
            hosts_get(d->hosts, &m->id).release == NODE_WITHOUT_ROLLOUTS)
            return true;
    return false;
}

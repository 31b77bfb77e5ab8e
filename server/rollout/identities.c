#include "server/rollout/identities.h"

#include <string.h>

#include "server/node/node.h"

static bool explain_namesake(const struct rollouts *r,
                             const struct rollout_target *t, struct errmsg *out)
{
    const struct members *all = r->cfg.node->cluster.now->members;
    const struct cluster_member *old = members_get(all, &t->node), *m;
    char id[NODE_ID_SHORT_SIZE];

    for (size_t it = 0; (m = members_next(all, &it)) != NULL;) {
        if (!member_is_namesake(m, old))
            continue;
        node_id_short(&t->node, id);
        err_set(out,
                "it is offline, and a newer node has its name; if the host was "
                "reinstalled, run `firn cluster remove --keep-invitations %s`",
                id);
        return true;
    }
    return false;
}

enum err identities_add_target(const struct rollouts *r,
                               struct rollout_status *s,
                               struct rollout_target *t)
{
    struct errmsg reason;

    if (t->state != TARGET_OFFLINE || !explain_namesake(r, t, &reason))
        return rollout_status_add(s, t);
    t->reason = t->own_reason = strdup(reason.text);
    return t->reason != NULL ? rollout_status_add(s, t) : ERR_NOMEM;
}

/* Needed for nodes up to 0.5.0. */
#include "server/fleet/configurations/legacy.h"

#include "base/feature_level.h"
#include "base/minmax.h"
#include "server/fleet/hosts/hosts.h"
#include "server/node/level.h"
#include "server/node/node.h"

/* A member of 0.4.0 gives the number of a staged revision to its next publication, and would take a
 * key with that number for a success. Only a member of 0.5.0 needs such a key. */
static bool hides_staged(const struct config_followers_config *cfg)
{
    const struct node *n = cfg->node;
    const struct cluster_member *m;
    bool hides = false;
    size_t it = 0;

    while ((m = node_next_member(n, &it)) != NULL) {
        if (m->is_consumer)
            continue;
        if (hosts_get(cfg->hosts, &m->id).release == NODE_WITHOUT_ROLLOUTS)
            hides = true;
        else if (node_level_is_below(n, &m->id, FEATURE_LEVEL_RELEASES))
            return false;
    }
    return hides;
}

uint64_t legacy_applied_number(const struct config_followers_config *cfg,
                               const struct config_record *record,
                               const struct config_report *r)
{
    if (record->current > 0 && hides_staged(cfg))
        return min_u64(r->applied, record->at[record->current].number);
    return r->applied == record->last && config_report_names(&r->hash) &&
                   !hash_equal(&r->hash, &record->at[0].hash)
               ? 0
               : r->applied;
}

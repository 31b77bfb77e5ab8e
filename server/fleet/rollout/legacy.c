/* Needed for nodes up to 0.5.0. */
#include "server/fleet/rollout/legacy.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/byte_order.h"
#include "images/catalogue.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/node/node.h"

/* The id under which a target reports on a goal. A refusal has no `content`. */
static uint64_t rollout_report_id(const struct rollout_rule *r,
                                  enum goal_kind kind, const char *version,
                                  const struct hash *content)
{
    char text[4 * IMAGE_NAME_SIZE + HASH_TEXT_SIZE], hex[HASH_TEXT_SIZE] = "";
    struct hash h;

    if (content != NULL)
        hash_format(content, hex);
    snprintf(text, sizeof text, "%s/%s/%s/%s/%s", r->name, r->channel,
             kind == GOAL_PRELOAD ? "preload" : "channel", version, hex);
    hash_bytes(text, strlen(text), &h);
    return get_be(h.b, 8);
}

void legacy_add_report(const struct rollout_rule *r, enum goal_kind kind,
                       const struct goal_report *g, struct rollout_reports *l)
{
    assert(l->len < PROGRESS_ROLLOUTS_MAX);
    if (*g->refused != '\0')
        l->at[l->len++] = (struct rollout_report){
            rollout_report_id(r, kind, g->refused, NULL), PROGRESS_REFUSED};
    else if (g->state >= PROGRESS_COMPLETED)
        l->at[l->len++] = (struct rollout_report){
            rollout_report_id(r, kind, g->version, &g->hash), g->state};
}

enum progress_state legacy_find_state(const struct catalogue *c,
                                      const struct rollout_rule *rule,
                                      const struct rollout_goal *goal,
                                      const struct node_id *node)
{
    uint64_t id = rollout_report_id(rule, goal->kind, goal->version, NULL);

    if (goal->image != NULL &&
        progress_find_rollout(c, node, id) != PROGRESS_REFUSED)
        id = rollout_report_id(rule, goal->kind, goal->version,
                               &goal->image->hash);
    return progress_find_rollout(c, node, id);
}

bool legacy_drives_for_leader(const struct rollouts_config *cfg)
{
    const struct cluster_member *m;
    struct consensus_info info;
    size_t it = 0;

    if (node_is_consumer(cfg->node, &cfg->node->key.id))
        return false;
    consensus_get_info(node_kv_consensus(cfg->kv), &info);
    if (!info.has_leader || cfg->node->cluster.now == NULL ||
        hosts_get(cfg->hosts, &info.leader).release != NODE_WITHOUT_ROLLOUTS)
        return false;
    while ((m = members_next(cfg->node->cluster.now->members, &it)) != NULL)
        if (!m->is_consumer && hosts_is_online(cfg->hosts, &m->id) &&
            hosts_get(cfg->hosts, &m->id).release == NODE_WITH_ROLLOUTS)
            return node_id_equal(&m->id, &cfg->node->key.id);
    return false;
}

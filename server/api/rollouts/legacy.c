/* Needed for nodes up to 0.5.0. */
#include "server/api/rollouts/legacy.h"

#include <string.h>

#include "base/feature_level.h"
#include "base/text.h"
#include "images/catalogue.h"
#include "server/api/rollouts/warnings.h"
#include "server/node/level.h"
#include "server/node/node.h"

#define NAMED_MAX 5
#define NAME_SIZE 40

/* Name the members of 0.5.0 if `release` is NODE_WITH_ROLLOUTS, or else the older ones. Returns whether
 * there are any. */
static bool name_older_members(const struct rollouts *r,
                               enum node_release release, struct errmsg *out)
{
    const struct node *n = r->cfg.node;
    const struct cluster_member *m;
    size_t it = 0, count = 0;

    *out = (struct errmsg){0};
    while ((m = node_next_member(n, &it)) != NULL) {
        const char *name = hosts_name(r->cfg.hosts, &m->id);
        char shown[NAME_SIZE];

        if (hosts_get(r->cfg.hosts, &m->id).release != release ||
            (release == NODE_WITH_ROLLOUTS &&
             !node_level_is_below(n, &m->id, FEATURE_LEVEL_RELEASES)) ||
            ++count > NAMED_MAX)
            continue;
        utf8_copy_text(shown, sizeof shown, name, strlen(name));
        err_set(out, "%s%s%s", out->text, count > 1 ? ", " : "", shown);
    }
    if (count > NAMED_MAX)
        err_set(out, "%s and %zu more", out->text, count - NAMED_MAX);
    return count > 0;
}

static bool has_older_target(const struct rollouts *r,
                             const struct rollout_status *s)
{
    for (size_t i = 0; i < s->len; i++)
        if (node_level_is_below(r->cfg.node, &s->targets[i].node,
                                FEATURE_LEVEL_RELEASES))
            return true;
    return false;
}

json_t *legacy_add_warnings(json_t *list, const struct rollouts *r,
                            const struct rollout_status *s, bool is_background)
{
    bool has_stages = *s->release.plan.stages != '\0';
    struct errmsg names;

    if (is_background && name_older_members(r, NODE_WITH_ROLLOUTS, &names))
        list = rollout_add_warning(
            list, "older_nodes",
            json_sprintf("Upgrade %s: a preload or a change through a node of "
                         "0.5.0 turns --background off%s.",
                         names.text,
                         has_older_target(r, s)
                             ? ", and such a target downloads at full speed"
                             : ""));
    if (has_stages && name_older_members(r, NODE_WITHOUT_ROLLOUTS, &names))
        list = rollout_add_warning(
            list, "too_old_for_stages",
            json_sprintf("Upgrade %s: a node before 0.5.0 knows no stages, and "
                         "a publication through it discards them.",
                         names.text));
    if ((has_stages || s->release.plan.tolerance.number > 0) &&
        name_older_members(r, NODE_WITH_ROLLOUTS, &names))
        list = rollout_add_warning(
            list, "older_nodes",
            json_sprintf(
                "Upgrade %s: with a node of 0.5.0, the release may miss a late "
                "failure, and may halt despite --tolerate or --forget.",
                names.text));
    return list;
}

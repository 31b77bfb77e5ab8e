#include "server/api/rollouts/warnings.h"

#include "base/feature_level.h"
#include "server/api/rollouts/legacy.h"
#include "server/fleet/configurations/report.h"
#include "server/http/json.h"
#include "server/node/level.h"

json_t *rollout_add_warning(json_t *list, const char *code, json_t *text)
{
    return json_push(list, json_pack("{s:s, s:o}", "code", code, "text", text));
}

/* An older follower does not say whether it has a check. */
static bool lacks_health_checks(const struct rollout_status *s)
{
    for (size_t i = 0; i < s->len; i++)
        if (s->targets[i].report == NULL ||
            s->targets[i].report->health != FOLLOWER_NO_CHECK)
            return false;
    return s->len > 0;
}

json_t *json_rollout_warnings(const struct rollouts *r,
                              const struct rollout_status *s,
                              bool is_background)
{
    bool has_stages = *s->release.plan.stages != '\0';
    json_t *list = json_array();

    if (has_stages && lacks_health_checks(s))
        list = rollout_add_warning(
            list, "no_health_check",
            json_string(
                "No follower has a health check, so the stages cannot notice a "
                "broken service. Give `firn follow` the option --health."));
    if (s->unlabelled != NULL)
        list = rollout_add_warning(
            list, "unknown_labels",
            json_sprintf(
                "%s has not reported its labels, so it is not a target.",
                s->unlabelled));
    if (node_level_is_reached(r->cfg.node, FEATURE_LEVEL_RELEASES))
        return list;
    return legacy_add_warnings(list, r, s, is_background);
}

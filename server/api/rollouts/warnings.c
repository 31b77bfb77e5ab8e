#include "server/api/rollouts/warnings.h"

#include "server/fleet/configurations/report.h"
#include "server/http/json.h"

static json_t *add_warning(json_t *list, const char *code, json_t *text)
{
    return json_push(list, json_pack("{s:s, s:o}", "code", code, "text", text));
}

/* A follower need not say whether it has a check. */
static bool lacks_health_checks(const struct rollout_status *s)
{
    for (size_t i = 0; i < s->len; i++)
        if (s->targets[i].report == NULL ||
            s->targets[i].report->health != FOLLOWER_NO_CHECK)
            return false;
    return s->len > 0;
}

json_t *json_rollout_warnings(const struct rollout_status *s)
{
    bool has_stages = *s->release.plan.stages != '\0';
    json_t *list = json_array();

    if (has_stages && lacks_health_checks(s))
        list = add_warning(
            list, "no_health_check",
            json_string(
                "No follower has a health check, so the stages cannot notice a "
                "broken service. Give `firn follow` the option --health."));
    if (s->unlabelled != NULL)
        list = add_warning(
            list, "unknown_labels",
            json_sprintf(
                "%s has not reported its labels, so it is not a target.",
                s->unlabelled));
    return list;
}

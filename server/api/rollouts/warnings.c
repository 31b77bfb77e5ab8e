#include "server/api/rollouts/warnings.h"

#include <string.h>

#include "server/fleet/configurations/report.h"
#include "server/http/json.h"

#define NAMED_MAX 3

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

static bool has_target(const struct rollout_status *s, struct slice name)
{
    for (size_t i = 0; i < s->len; i++)
        if (slice_equal(name, slice_of_string(s->targets[i].name)))
            return true;
    return false;
}

/* A listed node may have left the cluster, or have another name by now. */
static json_t *warn_about_nodes(json_t *list, const struct rollout_status *s,
                                const char *nodes)
{
    struct errmsg names = {0};
    size_t count = 0;

    for (const char *at = nodes; *at != '\0'; at = strchr(at, '\n') + 1) {
        size_t len = strcspn(at, "\n");

        if (!has_target(s, (struct slice){(const uint8_t *)at, len}) &&
            count++ < NAMED_MAX)
            err_append(&names, "%s%.*s", count > 1 ? ", " : "", (int)len, at);
    }
    if (count > NAMED_MAX)
        err_append(&names, " and %zu more", count - NAMED_MAX);
    return count == 0
               ? list
               : add_warning(
                     list, "unknown_nodes",
                     json_sprintf("The rollout lists %s, but no member has %s.",
                                  names.text,
                                  count == 1 ? "that name" : "these names"));
}

json_t *json_rollout_warnings(const struct rollout_status *s, const char *nodes)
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
    return s->is_unknown ? list : warn_about_nodes(list, s, nodes);
}

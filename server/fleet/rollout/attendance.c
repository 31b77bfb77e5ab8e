#include "server/fleet/rollout/attendance.h"

#include <stdio.h>

#include "base/loop.h"
#include "base/minmax.h"
#include "server/fleet/release/reports.h"
#include "server/node/node.h"

#define RENEW_MS 400

static void make_key(const struct rollout_rule *rule,
                     char out[static HOST_REPORT_KEY_MAX + 1])
{
    snprintf(out, HOST_REPORT_KEY_MAX + 1, "job/%s/%s", rule->name,
             rule->channel);
}

static uint64_t age_on(const struct rollouts *r, const struct node_id *node,
                       const struct rollout_rule *rule)
{
    char key[HOST_REPORT_KEY_MAX + 1];
    const struct host_report *report;

    make_key(rule, key);
    report = host_reports_find(r->cfg.reports, node, key);
    return report != NULL && slice_equal(report->value,
                                         slice_of_string(rule->preload.version))
               ? sub_or_zero(loop_now_ms(r->cfg.node->loop), report->made_ms)
               : UINT64_MAX;
}

void attendance_note(struct rollouts *r, const struct rollout_rule *rule)
{
    char key[HOST_REPORT_KEY_MAX + 1];

    make_key(rule, key);
    if (age_on(r, &r->cfg.node->key.id, rule) >= RENEW_MS)
        (void)!host_reports_put(r->cfg.reports, key,
                                slice_of_string(rule->preload.version));
}

uint64_t attendance_age_ms(const struct rollouts *r,
                           const struct rollout_rule *rule)
{
    const struct node *n = r->cfg.node;
    const struct cluster_member *m;
    uint64_t age_ms = UINT64_MAX;
    size_t it = 0;

    while ((m = node_next_member(n, &it)) != NULL)
        if (!m->is_consumer)
            age_ms = min_u64(age_ms, age_on(r, &m->id, rule));
    return age_ms;
}

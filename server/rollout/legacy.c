/* Needed for nodes up to 0.5.0. */
#include "server/rollout/legacy.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/byte_order.h"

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

#include "server/fleet/rollout/image_status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/text.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/rollout/deliveries.h"
#include "server/fleet/rollout/identities.h"
#include "server/fleet/rollout/progress_queries.h"
#include "server/fleet/rollout/target_report.h"
#include "server/node/node.h"

/* The labels of a member arrive this soon after its admission, or after the start of this node. */
#define LABELS_MS 30000

static const struct {
    bool is_final;
    const char *reason;
} failures[PROGRESS_STATES] = {
    [PROGRESS_NO_SOURCE] = {false, "it cannot get the version from any node"},
    [PROGRESS_BAD_DATA] = {false, "other nodes have sent it damaged data"},
    [PROGRESS_CANCELLED] = {false, "its download was cancelled"},
    [PROGRESS_DISK_ERROR] = {false, "it cannot write to its disk"},
    [PROGRESS_NO_SPACE] = {true, "it has no space for the version"},
    [PROGRESS_REFUSED] = {true, "it refuses the version or the move of the "
                                "channel, which lacks a trusted signature or "
                                "is older than one that it has accepted"}};

static bool has_content(const struct target_report *report,
                        const struct rollout_goal *goal)
{
    for (size_t i = 0; i < GOAL_KINDS; i++)
        if (goal_report_state(&report->goals[i], goal) == PROGRESS_COMPLETED)
            return true;
    return false;
}

/* Does the target keep another version, while the channel has not moved since a recovery? Such a
 * target lists no refusal, because it takes the restored move for a replay of its own log. */
static bool ignores_recovery(const struct rollouts *r,
                             const struct rollout_rule *rule,
                             const struct goal_report *g)
{
    uint64_t moved =
        catalogue_agreed_revision(r->cfg.catalogue, rule->name, rule->channel);

    return *g->version != '\0' && strcmp(g->version, g->refused) != 0 &&
           moved / KV_REVISIONS_LOST <
               node_kv_revision(r->cfg.kv) / KV_REVISIONS_LOST;
}

static void judge_target(const struct rollouts *r,
                         const struct rollout_rule *rule,
                         const struct rollout_goal *goal,
                         const struct rollout_status *s, const struct host *h,
                         struct rollout_target *t)
{
    struct target_report report;
    enum progress_state state;

    (void)target_report_find(r->cfg.reports, &t->node, rule, &report);
    state = goal_report_state(&report.goals[goal->kind], goal);
    /* A new move to the same version may have the signature that was missing. */
    if (state == PROGRESS_REFUSED && report.channel_revision != 0 &&
        report.channel_revision < catalogue_agreed_revision(r->cfg.catalogue,
                                                            rule->name,
                                                            rule->channel))
        state = PROGRESS_RUNNING;
    t->state = TARGET_PENDING;
    if (state == PROGRESS_COMPLETED && h->has_reported) {
        t->state = TARGET_DONE;
        t->reason = "";
        t->progress.fetched = report.goals[goal->kind].fetched;
    } else if (!t->is_online) {
        t->state = TARGET_OFFLINE;
        t->is_unconfirmed =
            goal->kind == GOAL_CHANNEL && has_content(&report, goal);
        t->reason = "it is offline";
    } else if (!h->has_reported) {
        t->reason = "it has not reported its labels yet";
    } else if (*s->version == '\0') {
        t->reason = "the channel has no version yet";
    } else if (h->cannot_write) {
        /* Such a host may be unable to learn of the version at all. */
        t->is_stalled = goal->image == NULL || has_content(&report, goal);
        t->state = t->is_stalled ? TARGET_PENDING : TARGET_FAILED;
        t->reason = "it has no space for the version, because its disk is full";
    } else if (*goal->refused != '\0' &&
               strcmp(goal->refused, goal->version) != 0 &&
               strcmp(goal->refused, report.goals[goal->kind].version) == 0) {
        t->is_stalled = true;
        t->reason = "it follows a move of the channel that this node refuses";
    } else if (state == PROGRESS_REFUSED &&
               ignores_recovery(r, rule, &report.goals[goal->kind])) {
        t->state = TARGET_FAILED;
        t->reason = "it keeps the signed version that it had before the "
                    "recovery; promote that version again";
    } else if (progress_has_failed(state)) {
        t->state = failures[state].is_final ? TARGET_FAILED : TARGET_PENDING;
        t->is_stalled = !failures[state].is_final;
        t->reason = failures[state].reason;
    } else if (goal->kind == GOAL_CHANNEL && has_content(&report, goal)) {
        t->is_unconfirmed = true;
        t->reason = "it has the version, but has not confirmed the move of the "
                    "channel";
    } else {
        t->reason = s->is_paused ? "the rollout is paused"
                                 : "it has not reported the version yet";
    }
}

/* A reachable member whose labels are unknown is only noted in `s`. */
static enum err is_target(struct rollouts *r, const struct rollout_rule *rule,
                          const struct cluster_member *m, const struct host *h,
                          struct rollout_status *s, bool *out)
{
    enum err e;

    if (*rule->nodes != '\0') {
        *out =
            rollout_nodes_have(rule->nodes, hosts_name(r->cfg.hosts, &m->id));
        return ERR_OK;
    }
    e = host_has_labels(h, rule->where, out);
    if (e != ERR_OK || *out || h->has_reported)
        return e;
    *out =
        h->role == HOST_CONSUMER && hosts_lacks_requested_state(r->cfg.hosts);
    if (*out || !h->is_reachable)
        return ERR_OK;
    if (clock_wall_ms() < m->since_ms + LABELS_MS ||
        catalogue_age_ms(r->cfg.catalogue) < LABELS_MS)
        s->joining = hosts_name(r->cfg.hosts, &m->id);
    else
        s->unlabelled = hosts_name(r->cfg.hosts, &m->id);
    return ERR_OK;
}

/* Another member may merely not have received the version yet. */
static bool is_deleted(const struct rollouts *r,
                       const struct rollout_rule *rule,
                       const struct rollout_goal *goal)
{
    return goal->kind == GOAL_PRELOAD && goal->image == NULL &&
           *goal->refused == '\0' && catalogue_is_read(r->cfg.catalogue) &&
           rule->preload.member == release_host_id(&r->cfg.node->key.id, NULL);
}

static void find_obstacle(const struct rollout_rule *rule, const char *wanted,
                          struct rollout_status *s)
{
    char where[sizeof s->obstacle / 2];

    utf8_copy_text(where, sizeof where, rule->where,
                   sub_or_zero(strlen(rule->where), 1));
    if (*s->version == '\0')
        snprintf(s->obstacle, sizeof s->obstacle,
                 "The channel %s:%s has no version.", rule->name,
                 rule->channel);
    else if (*wanted != '\0' && strcmp(wanted, s->version) != 0)
        snprintf(s->obstacle, sizeof s->obstacle,
                 "The rollout no longer delivers %s:%.100s; the channel points "
                 "at %s.",
                 rule->name, wanted, s->version);
    else if (s->len == 0 && *rule->nodes != '\0')
        snprintf(s->obstacle, sizeof s->obstacle,
                 "The rollout has no targets, because none of its nodes is a "
                 "member.");
    else if (s->len == 0 && s->joining == NULL)
        snprintf(s->obstacle, sizeof s->obstacle,
                 "The rollout has no targets, because no node has the labels "
                 "%s.",
                 where);
}

enum err image_status_read(struct rollouts *r, const struct rollout_rule *rule,
                           const char *version, struct rollout_status *out)
{
    struct node *n = r->cfg.node;
    struct rollout_goal goal =
        rollout_rule_choose(rule, r->cfg.catalogue, version);
    const struct cluster_member *m;
    enum err e = ERR_OK;
    size_t it = 0;

    memcpy(out->version, goal.version, sizeof out->version);
    snprintf(out->title, sizeof out->title, "%s:%s", rule->name, goal.version);
    out->is_preload = goal.kind == GOAL_PRELOAD;
    out->is_paused = rule->is_paused;
    if (goal.image != NULL) {
        out->hash = goal.image->hash;
        out->bytes = goal.image->size;
    }
    if (goal.image != NULL && hash_equal(&out->hash, &rule->release.hash))
        out->release = rule->release;
    while (e == ERR_OK && (m = node_next_member(n, &it)) != NULL) {
        struct host h = hosts_get(r->cfg.hosts, &m->id);
        struct rollout_target t;
        bool is_selected;

        e = is_target(r, rule, m, &h, out, &is_selected);
        if (!is_selected)
            continue;
        t = rollouts_make_target(r, &h);
        judge_target(r, rule, &goal, out, &h, &t);
        if (release_mark(&out->release, &t))
            e = identities_add_target(r, out, &t);
    }
    find_obstacle(rule, version, out);
    if (is_deleted(r, rule, &goal))
        snprintf(out->obstacle, sizeof out->obstacle,
                 "%s was deleted during its preload.", out->title);
    return e;
}

static bool find_progress(const struct rollouts *r, const struct hash *hash,
                          struct rollout_target *t)
{
    const struct progress_report *queried;

    if (node_id_equal(&t->node, &r->cfg.node->key.id))
        return deliveries_get_progress(r->deliveries, hash, &t->progress);
    queried = progress_queries_find(r->progress, &t->node, hash);
    if (queried != NULL)
        t->progress = *queried;
    /* Any other state is that of an earlier download. */
    return queried != NULL && queried->state <= PROGRESS_PAUSED;
}

void image_status_add_progress(struct rollouts *r,
                               const struct rollout_rule *rule,
                               struct rollout_status *s)
{
    const struct image *im =
        rollout_rule_choose(rule, r->cfg.catalogue, s->version).image;
    struct node_id *nodes =
        im != NULL ? calloc(s->len + 1, sizeof *nodes) : NULL;
    bool lacks_estimate = false;
    size_t len = 0;

    if (nodes == NULL)
        return;
    for (struct rollout_target *t = s->targets; t < s->targets + s->len; t++) {
        if (t->state != TARGET_PENDING || t->is_unconfirmed)
            continue;
        nodes[len++] = t->node;
        t->has_progress = find_progress(r, &im->hash, t);
        if (t->has_progress && !t->is_stalled && !s->is_paused)
            t->reason = t->progress.is_yielding
                            ? "it is yielding to other traffic"
                            : "it has not finished the download yet";
        lacks_estimate |=
            t->is_stalled || (t->has_progress && t->progress.remaining_s == 0 &&
                              t->progress.done < im->size);
        if (t->has_progress)
            s->remaining_s = max_u64(s->remaining_s, t->progress.remaining_s);
    }
    if (lacks_estimate || s->is_paused)
        s->remaining_s = 0;
    progress_queries_refresh(r->progress, &im->hash, nodes, len, NULL, NULL);
    free(nodes);
}

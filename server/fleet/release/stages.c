/* Each step sorts the hosts by their standing, and compares the lost ones with the tolerance:
 *
 *     1. Too many have failed: halt.
 *     2. A host is still working, or too many are lost: wait. At the timeout, they have failed.
 *     3. Start a round, in which every host that has the content must pass another check.
 *     4. Start the next stage, or record the outcome.
 *
 * The round makes a decision independent of old reports, without comparing the clocks of two nodes. */
#include "server/fleet/release/stages.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "base/text.h"
#include "images/labels.h"

#define FRESH_REPORT_MS 300

/* ---- the standing of hosts --------------------------------------------------*/

/* A host has the highest standing among its targets. */
enum standing {
    HOST_IGNORED, /* it is forgotten, or its stage has not started */
    HOST_DONE,
    HOST_ABSENT,    /* it is offline, and the release cannot be the cause */
    HOST_UNCHECKED, /* it is done, except for the check of this round */
    HOST_SILENT,    /* and that check is overdue */
    HOST_WORKING,
    HOST_LOST, /* it makes no progress, but may recover */
    HOST_FAILED,
    STANDINGS
};

/* The inputs of a decision. */
struct stage_input {
    const struct release *release;
    const struct rollout_target *targets;
    size_t len;
    const struct release_timer *timer; /* NULL for a wait, which has no clock */
    uint64_t now_ms;
};

struct host_tally {
    size_t count[STANDINGS];
    const struct rollout_target *first[STANDINGS];
    size_t lost;    /* silent, lost or failed */
    unsigned stage; /* the latest in which a host is done */
};

static bool is_exposed(const struct release *r, const struct rollout_target *t)
{
    return (r->is_staged && t->stage > 0) ||
           (t->is_on_trial && t->skip != SKIP_WITHDRAWN);
}

bool release_mark(const struct release *r, struct rollout_target *t)
{
    bool is_open = r->state != RELEASE_NONE && r->state != RELEASE_COMPLETED;

    t->stage = t->planned_stage = release_stage_of(r, &t->node);
    t->skip = release_hosts_get(&r->skipped, release_host_id(&t->node, NULL));
    if (release_has_forgotten(r, &t->node, t->path))
        t->skip = SKIP_FORGOTTEN;
    if (t->state == TARGET_DONE &&
        ((is_open && t->is_watched && (!t->is_online || t->is_stopped)) ||
         (t->skip == SKIP_LOST && t->is_on_trial && !release_is_watched(r)))) {
        t->state = t->is_online ? TARGET_PENDING : TARGET_OFFLINE;
        t->is_stalled = t->is_online;
        t->reason = t->is_online ? "it has stopped reporting its health"
                                 : "it is offline";
    }
    return !t->is_ephemeral || t->is_online ||
           (is_open && is_exposed(r, t) && !t->is_stopped);
}

/* A host that was lost at the previous decision gets no new period of grace. */
static bool is_silent(const struct stage_input *v,
                      const struct rollout_target *t)
{
    if (t->skip == SKIP_LOST &&
        (v->timer == NULL || t->seen_ms <= v->timer->since_ms))
        return true;
    return v->timer != NULL && t->is_live &&
           v->now_ms >=
               max_u64(t->seen_ms, v->timer->since_ms) + RELEASE_SILENCE_MS;
}

static enum standing rate_done(const struct stage_input *v,
                               const struct rollout_target *t)
{
    if (!t->is_watched)
        return HOST_DONE;
    /* The release may have completed without checking it, and a wait may tolerate less. */
    if (!t->is_online && t->skip != SKIP_LOST &&
        v->release->plan.tolerance.number > 0)
        return HOST_ABSENT;
    if (v->timer == NULL || v->release->state != RELEASE_RUNNING)
        return t->skip == SKIP_LOST && is_silent(v, t) ? HOST_LOST : HOST_DONE;
    if (v->timer->round_ms != 0 && t->is_checked &&
        t->seen_ms >= v->timer->round_ms)
        return HOST_DONE;
    return is_silent(v, t) ? HOST_SILENT : HOST_UNCHECKED;
}

static enum standing rate_target(const struct stage_input *v,
                                 const struct rollout_target *t)
{
    const struct release *r = v->release;

    if (t->skip == SKIP_FORGOTTEN || (r->is_staged && !t->takes_stages))
        return HOST_IGNORED;
    if (t->state == TARGET_FAILED)
        return HOST_FAILED;
    if (t->state == TARGET_OFFLINE)
        return is_exposed(r, t) ? HOST_LOST : HOST_ABSENT;
    if (r->is_staged && t->stage == 0)
        return HOST_IGNORED;
    if (t->state == TARGET_DONE)
        return rate_done(v, t);
    return t->is_stalled || is_silent(v, t) ? HOST_LOST : HOST_WORKING;
}

static enum standing rate_in_time(const struct stage_input *v,
                                  const struct rollout_target *t)
{
    const struct release *r = v->release;
    enum standing s = rate_target(v, t);
    uint64_t limit_ms = r->plan.settle_ms + r->plan.timeout_ms;

    if (s < HOST_UNCHECKED || v->timer == NULL || r->state != RELEASE_RUNNING)
        return s;
    /* A host that has settled just in time gets its round. */
    if (s == HOST_UNCHECKED &&
        (v->timer->round_ms == 0 ||
         v->now_ms < v->timer->round_ms + RELEASE_SILENCE_MS))
        return s;
    return v->now_ms >= v->timer->since_ms + limit_ms ? HOST_FAILED : s;
}

static bool is_lost(enum standing s)
{
    return s == HOST_SILENT || s >= HOST_LOST;
}

static struct host_tally tally_hosts(const struct stage_input *v)
{
    const struct rollout_target *t = v->targets;
    struct host_tally tally = {0};

    for (size_t i = 0; i < v->len;) {
        const struct rollout_target *worst = &t[i];
        enum standing standing = HOST_IGNORED;

        for (; i < v->len && node_id_equal(&t[i].node, &worst->node); i++) {
            enum standing s = rate_in_time(v, &t[i]);

            if (s > standing) {
                standing = s;
                worst = &t[i];
            }
        }
        if (tally.count[standing]++ == 0)
            tally.first[standing] = worst;
        tally.lost += is_lost(standing);
        if (standing == HOST_DONE && worst->stage > tally.stage)
            tally.stage = worst->stage;
    }
    return tally;
}

static size_t count_hosts(const struct rollout_target *targets, size_t len,
                          bool needs_stages)
{
    const struct rollout_target *last = NULL;
    size_t count = 0;

    for (size_t i = 0; i < len; i++) {
        const struct rollout_target *t = &targets[i];

        if (t->skip == SKIP_FORGOTTEN || (needs_stages && !t->takes_stages))
            continue;
        count += last == NULL || !node_id_equal(&t->node, &last->node);
        last = t;
    }
    return count;
}

size_t release_budget(struct host_count tolerance,
                      const struct rollout_target *targets, size_t len)
{
    return host_count_of(tolerance, count_hosts(targets, len, false));
}

static bool has_watched(const struct rollout_target *targets, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (targets[i].is_watched && targets[i].skip != SKIP_FORGOTTEN)
            return true;
    return false;
}

/* ---- admission ------------------------------------------------------------*/

static bool is_candidate(const struct release *r,
                         const struct rollout_target *t, const char *label)
{
    return t->takes_stages && t->is_online && t->skip != SKIP_FORGOTTEN &&
           r->admitted.len < RELEASE_NODES_MAX &&
           release_stage_of(r, &t->node) == 0 && labels_have(t->labels, label);
}

static bool has_candidate(const struct stage_input *v, const char *label)
{
    for (size_t i = 0; i < v->len; i++)
        if (is_candidate(v->release, &v->targets[i], label))
            return true;
    return false;
}

/* Returns the number of nodes that the new stage admits. */
static size_t start_stage(struct release *r, const struct stage_input *v)
{
    struct stage_size size = plan_stage_size(&r->plan, ++r->stage);
    size_t limit = max_u64(
        host_count_of(size.count, count_hosts(v->targets, v->len, true)), 1);
    size_t count = 0;

    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < v->len && count < limit; i++) {
            const struct rollout_target *t = &v->targets[i];

            if ((pass == 0 && !t->is_affected) ||
                !is_candidate(r, t, size.label))
                continue;
            release_hosts_set(&r->admitted, release_host_id(&t->node, NULL),
                              r->stage);
            count++;
        }
    }
    return count;
}

unsigned release_forecast(const struct release *r,
                          struct rollout_target *targets, size_t len)
{
    struct release rest = *r;
    const struct stage_input v = {&rest, targets, len};

    while (rest.is_staged && has_candidate(&v, ""))
        (void)start_stage(&rest, &v);
    for (size_t i = 0; i < len; i++)
        targets[i].planned_stage = release_stage_of(&rest, &targets[i].node);
    return rest.stage;
}

/* ---- the leader's step ------------------------------------------------------*/

__attribute__((format(printf, 2, 3))) static void halt(struct release *r,
                                                       const char *fmt, ...)
{
    char text[2 * RELEASE_CAUSE_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    r->state = RELEASE_HALTED;
    utf8_copy_text(r->cause, sizeof r->cause, text, strcspn(text, "\n"));
}

static void halt_for_failure(struct release *r, const struct host_tally *tally)
{
    const struct rollout_target *t = tally->first[HOST_FAILED];
    char count[64] = "";

    assert(t != NULL);
    if (tally->count[HOST_FAILED] > 1 && r->plan.tolerance.number > 0)
        snprintf(count, sizeof count, "%zu hosts have failed. ",
                 tally->count[HOST_FAILED]);
    if (t->state == TARGET_FAILED)
        halt(r, "%s%s: %s", count, t->name, t->reason);
    else if (t->state == TARGET_DONE)
        halt(r, "%s%s has stopped reporting its health.", count, t->name);
    else
        halt(r, "%s%s has not %s within %" PRIu64 " s%s%s", count, t->name,
             t->path != NULL ? "applied the revision" : "received the version",
             (r->plan.settle_ms + r->plan.timeout_ms) / 1000,
             !t->is_online   ? ", and is offline."
             : t->is_stalled ? ": "
                             : ".",
             t->is_online && t->is_stalled ? t->reason : "");
}

/* A decision names the hosts that it was made without. */
static void record_lost(struct release *r, const struct stage_input *v)
{
    for (size_t i = 0; i < v->len; i++)
        if (v->targets[i].skip == SKIP_LOST)
            release_hosts_set(&r->skipped,
                              release_host_id(&v->targets[i].node, NULL),
                              SKIP_NONE);
    for (size_t i = 0; i < v->len; i++)
        if (is_lost(rate_in_time(v, &v->targets[i])))
            release_hosts_set(&r->skipped,
                              release_host_id(&v->targets[i].node, NULL),
                              SKIP_LOST);
}

/* A label may select only nodes that an earlier stage has admitted. */
static bool is_label_verified(const struct stage_input *v, const char *label)
{
    for (size_t i = 0; i < v->len; i++)
        if (rate_target(v, &v->targets[i]) == HOST_DONE &&
            labels_have(v->targets[i].labels, label))
            return true;
    return false;
}

/* A stage without a healthy host has verified nothing, so it is repeated. So is the stage of a label
 * that further hosts have by now. */
static void start_next_stage(struct release *r, const struct stage_input *v,
                             unsigned verified)
{
    struct stage_size size = plan_stage_size(&r->plan, max_u64(verified, 1));

    r->stage = verified;
    if (verified > 0 && *size.label != '\0' && has_candidate(v, size.label))
        r->stage--;
    while (start_stage(r, v) == 0) {
        size = plan_stage_size(&r->plan, r->stage);
        assert(*size.label != '\0');
        if (!is_label_verified(v, size.label)) {
            r->stage--;
            size.label[strlen(size.label) - 1] = '\0';
            halt(r, "No online follower has the label %s%s.", size.label,
                 r->skipped.len > 0 ? ", apart from failed or skipped ones"
                                    : "");
            return;
        }
    }
}

/* Has every host that the release waits for finished its work? */
static bool is_ready(const struct host_tally *t, size_t budget)
{
    return t->count[HOST_WORKING] == 0 &&
           t->lost - t->count[HOST_SILENT] <= budget;
}

/* No host has settled after the latest report. If that report has just arrived, the
 * round starts with it, which spares its host another check. */
static uint64_t find_round_start(const struct stage_input *v)
{
    uint64_t latest_ms = 0;

    for (size_t i = 0; i < v->len; i++)
        latest_ms = max_u64(latest_ms, v->targets[i].seen_ms);
    return latest_ms > v->timer->since_ms &&
                   latest_ms + FRESH_REPORT_MS >= v->now_ms
               ? min_u64(latest_ms, v->now_ms)
               : v->now_ms;
}

/* Returns whether all checks of a round have passed. If the round was long, its first checks are old
 * by now, so another round follows. That one may be longer, because a check itself may be slow. */
static bool run_round(struct release_timer *timer, const struct host_tally *t,
                      size_t budget, uint64_t now_ms)
{
    if (!is_ready(t, budget)) {
        timer->round_ms = 0;
        return false;
    }
    if (timer->round_ms == 0)
        timer->round_ms = now_ms;
    if (t->count[HOST_UNCHECKED] > 0 || t->lost > budget)
        return false;
    if (now_ms <= timer->round_ms + RELEASE_ROUND_MS + timer->slack_ms)
        return true;
    timer->slack_ms = now_ms - timer->round_ms;
    timer->round_ms = now_ms;
    return false;
}

/* The state in which a release ends once it is ready. */
static enum release_state find_outcome(const struct host_tally *t,
                                       size_t budget)
{
    size_t missing = t->lost + t->count[HOST_ABSENT];

    if (missing > 0 && t->count[HOST_DONE] == 0)
        return t->lost > 0 ? RELEASE_HALTED : RELEASE_WAITING;
    return missing <= budget ? RELEASE_COMPLETED : RELEASE_WAITING;
}

/* No stage remains to be started. Returns whether `r` has changed. */
static bool conclude(struct release *r, const struct stage_input *v,
                     struct host_tally t, size_t budget)
{
    enum release_state outcome = find_outcome(&t, budget);
    size_t absent = t.count[HOST_ABSENT], tried = t.count[HOST_DONE] + t.lost;
    /* The absent hosts would all get the content at once when they return. */
    bool is_risky =
        r->is_staged && outcome == RELEASE_WAITING && absent > tried;

    if ((outcome == RELEASE_HALTED && t.count[HOST_FAILED] < t.lost) ||
        (is_risky && v->now_ms < v->timer->since_ms + r->plan.settle_ms +
                                     r->plan.timeout_ms))
        return false;
    record_lost(r, v);
    if (outcome == RELEASE_HALTED) {
        halt_for_failure(r, &t);
    } else if (is_risky) {
        halt(r, "Most followers are offline (%zu of %zu).", absent,
             absent + tried);
    } else {
        /* The followers that could not take part in stages get the content only now. */
        for (size_t i = 0; r->is_staged && i < v->len; i++)
            if (v->targets[i].skip != SKIP_FORGOTTEN &&
                rate_target(v, &v->targets[i]) == HOST_IGNORED)
                outcome = RELEASE_RUNNING;
        /* Invariant 1. */
        assert(outcome != RELEASE_COMPLETED || t.lost + absent <= budget);
        r->is_staged = false;
        r->state = outcome;
    }
    return true;
}

/* After the stages, nothing needs protection, so a release that can end better runs again. */
static bool reopen(struct release *r, const struct stage_input *v,
                   const struct host_tally *t, size_t budget)
{
    if (r->is_staged || r->state == RELEASE_PAUSED || !is_ready(t, budget) ||
        find_outcome(t, budget) <= r->state)
        return false;
    record_lost(r, v);
    r->state = RELEASE_RUNNING;
    r->cause[0] = '\0';
    return true;
}

bool release_step(struct release *r, struct release_timer *timer,
                  const struct rollout_target *targets, size_t len,
                  size_t others, uint64_t now_ms)
{
    const struct stage_input v = {r, targets, len, timer, now_ms};
    size_t budget = release_budget(r->plan.tolerance, targets, len);
    struct host_tally t;

    assert(now_ms > 0);
    if (r->state == RELEASE_NONE || r->state == RELEASE_COMPLETED)
        return false;
    if (timer->since_ms == 0)
        timer->since_ms = now_ms;
    t = tally_hosts(&v);
    if (r->state != RELEASE_HALTED && t.count[HOST_FAILED] > budget) {
        record_lost(r, &v);
        halt_for_failure(r, &t);
        return true;
    }
    if (r->state != RELEASE_RUNNING)
        return reopen(r, &v, &t, budget);
    if (r->is_staged && count_hosts(targets, len, true) == 0 &&
        others + count_hosts(targets, len, false) > 0) {
        halt(r, "No follower can take part in stages, because each runs with "
                "--once or does not support them.");
        return true;
    }
    /* Without a time to settle, the first check after the change would be the only one. */
    if (timer->round_ms == 0 && r->is_staged && r->plan.settle_ms > 0 &&
        is_ready(&t, budget)) {
        timer->round_ms = find_round_start(&v);
        t = tally_hosts(&v);
    }
    if (!run_round(timer, &t, budget, now_ms))
        return false;
    assert(t.lost <= budget && t.count[HOST_WORKING] == 0); /* invariant 1 */
    /* Invariant 2. */
    assert(timer->round_ms != 0 && t.count[HOST_UNCHECKED] == 0);
    if (!r->is_staged || !has_candidate(&v, ""))
        return conclude(r, &v, t, budget);
    record_lost(r, &v);
    start_next_stage(r, &v, t.stage);
    return true;
}

/* ---- jobs -----------------------------------------------------------------*/

/* Under other stages, the hosts that have the content, or may have it, form the first stage. */
static void regroup_hosts(struct release *r,
                          const struct rollout_target *targets, size_t len)
{
    r->admitted.len = 0;
    for (size_t i = 0; i < len; i++) {
        const struct rollout_target *t = &targets[i];

        if (t->stage > 0 &&
            (t->is_on_trial || t->state == TARGET_DONE || !t->is_online))
            release_hosts_set(&r->admitted, release_host_id(&t->node, NULL), 1);
    }
    r->stage = r->admitted.len > 0;
}

bool release_repeat(struct release *r, const struct release_plan *plan,
                    const struct rollout_target *targets, size_t len)
{
    bool is_twin = plan_equal(&r->plan, plan);

    if (is_twin && (r->state == RELEASE_RUNNING || r->state == RELEASE_PAUSED))
        return false;
    /* Without health checks, an outcome does not age. */
    if (!r->is_staged && r->state != RELEASE_HALTED &&
        !has_watched(targets, len) &&
        r->plan.tolerance.number + plan->tolerance.number == 0)
        return false;
    r->is_staged &= *plan->stages != '\0';
    if (r->is_staged && strcmp(r->plan.stages, plan->stages) != 0)
        regroup_hosts(r, targets, len);
    r->plan = *plan;
    if (r->state != RELEASE_PAUSED || !r->is_staged)
        release_resume(r);
    return true;
}

enum rollout_outcome release_judge(const struct release *r,
                                   struct release_terms terms,
                                   const struct rollout_target *targets,
                                   size_t len)
{
    struct host_tally t = tally_hosts(&(struct stage_input){r, targets, len});
    size_t budget = release_budget(terms.tolerance, targets, len);
    size_t absent = terms.allows_offline ? 0 : t.count[HOST_ABSENT];
    size_t failed = t.count[HOST_FAILED];

    if (r->is_staged)
        return r->state == RELEASE_HALTED ? OUTCOME_IMPOSSIBLE : OUTCOME_OPEN;
    if (failed > budget ||
        (failed > 0 && failed == count_hosts(targets, len, false)))
        return OUTCOME_IMPOSSIBLE;
    if (t.count[HOST_WORKING] > 0 || t.count[HOST_DONE] == 0 ||
        t.lost + absent > budget)
        return OUTCOME_OPEN;
    /* Only the leader's round proves that the hosts are healthy together. */
    return r->state == RELEASE_NONE || r->state == RELEASE_COMPLETED ||
                   (r->state == RELEASE_WAITING && terms.allows_offline) ||
                   !has_watched(targets, len)
               ? OUTCOME_SUCCESS
               : OUTCOME_OPEN;
}

/* One walk down the order of a version, and what follows from its answers. */
#include <assert.h>

#include "server/fleet/files/checks_int.h"

/* A member that was last seen this long after a write has had the time to take its copy. */
#define SETTLE_MS 60000
/* The first holder in the order supplies the missing copies. The other members help after this time. */
#define HOLDER_DELAY_MS 2000
/* A member with an earlier version has no content to send, so each file would cost a transfer. */
#define OUTDATED_DELAY_MS 10000
/* When so many members cannot fetch a version, it has no source. */
#define FAILED_MAX 4
/* An audit searches this many members after the regular holders. */
#define AUDIT_EXTRA 16

static size_t count_places(const struct copy_walk *w)
{
    return w->held + w->pending + w->presumed;
}

static bool has_answer(const struct copy_walk *w, enum keep_answer answer)
{
    return (w->answers & 1u << answer) != 0;
}

static size_t audit_goal(const struct copy_checks *k)
{
    return k->audit != NULL && k->audit->is_draining ? order_needed(k) : 1;
}

static bool is_over(const struct copy_checks *k, const struct copy_check *c)
{
    const struct copy_walk *w = &c->walk;

    if (k->is_stopped || has_answer(w, KEEP_OUTDATED))
        return true;
    if (c->is_audit)
        return w->held >= audit_goal(k) || w->asked >= k->copies + AUDIT_EXTRA;
    return count_places(w) >= k->copies || w->failed >= FAILED_MAX;
}

/* During its grace period, an absent member keeps its place for the versions that it probably has. The
 * presumption prevents a new copy, and never permits a release. */
static bool is_presumed(const struct copy_checks *k, const struct copy_check *c,
                        const struct copy_member *m)
{
    return !m->is_past_grace && !c->is_urgent && !c->is_audit &&
           k->self != NULL &&
           c->state.entry.time_ms + SETTLE_MS < m->host.seen_ms;
}

static void ask_member(struct copy_check *c, struct copy_member *m,
                       enum keep_mode mode)
{
    assert(mode == KEEP_ASK || (!c->is_audit && !c->is_releasing));
    c->mode = mode;
    list_push_back(&m->queue, &c->node);
}

static void continue_walk(struct copy_checks *k, struct copy_check *c)
{
    struct copy_walk *w = &c->walk;
    struct copy_member *m;

    for (; !is_over(k, c) && (m = order_at(k, c, w->next)) != NULL; w->next++) {
        if (m == k->self && (c->is_audit || c->is_releasing))
            continue;
        if (m == k->self && file_state_is_kept(&c->state)) {
            w->held++;
            w->includes_self = true;
        } else if (member_is_present(m)) {
            ask_member(c, m, KEEP_ASK);
            return;
        } else if (is_presumed(k, c, m)) {
            w->presumed++;
        } else {
            w->has_silent |= m->host.is_online;
            w->has_offline = true;
        }
    }
    list_push_back(&k->walked, &c->node);
}

void walk_start(struct copy_checks *k, struct copy_check *c)
{
    c->step = STEP_ASKING;
    c->walk = (struct copy_walk){.generation = k->generation};
    continue_walk(k, c);
}

/* Positions in another order could count a member twice. */
void walk_repeat(struct copy_checks *k, struct copy_check *c)
{
    if (c->walk.generation != k->generation)
        walk_start(k, c);
    else
        continue_walk(k, c);
}

static bool may_supply(const struct copy_checks *k, const struct copy_check *c)
{
    const uint64_t age_ms = k->now_ms - c->created_ms;

    if (c->is_audit || c->is_releasing)
        return false;
    if (!c->state.is_row_current && !c->state.has_content)
        return age_ms >= OUTDATED_DELAY_MS;
    return !c->walk.follows_holder || !list_is_empty(&c->waiters) ||
           age_ms >= HOLDER_DELAY_MS;
}

static enum keep_mode choose_supply(const struct copy_checks *k,
                                    const struct copy_check *c,
                                    const struct copy_member *m)
{
    return m != k->self && c->state.has_content && !c->avoids_content &&
                   keep_may_carry(&c->state.entry)
               ? KEEP_CONTENT
               : KEEP_FETCH;
}

void walk_answer(struct copy_checks *k, struct copy_check *c,
                 struct copy_member *m, enum keep_answer answer)
{
    struct copy_walk *w = &c->walk;
    const bool is_pending = answer == KEEP_FETCHING || answer == KEEP_WANTED;

    if (w->generation != k->generation) {
        walk_start(k, c);
        return;
    }
    if (answer == KEEP_WANTED && c->mode == KEEP_ASK && may_supply(k, c)) {
        ask_member(c, m, choose_supply(k, c, m));
        return;
    }
    w->answers |= 1u << answer;
    w->held += answer == KEEP_HELD;
    w->pending += is_pending;
    w->failed += answer == KEEP_FAILED;
    w->includes_self |= m == k->self && (answer == KEEP_HELD || is_pending);
    w->follows_holder |= answer == KEEP_HELD && !w->includes_self;
    w->asked++;
    w->next++;
    continue_walk(k, c);
}

/* ---- results ----------------------------------------------------------------------*/

enum walk_result walk_judge(const struct copy_checks *k,
                            const struct copy_check *c)
{
    const struct copy_walk *w = &c->walk;

    assert(w->generation == k->generation);
    if (has_answer(w, KEEP_OUTDATED))
        return WALK_OUTDATED;
    if (w->held >= k->copies && !w->includes_self)
        return WALK_SURPLUS;
    if (w->pending > 0)
        return WALK_COPYING;
    return count_places(w) < order_needed(k) ? WALK_SHORT : WALK_SETTLED;
}

enum copy_risk walk_find_cause(const struct copy_check *c)
{
    const struct copy_walk *w = &c->walk;

    if (w->held == 0 && !file_state_is_kept(&c->state))
        return c->state.is_row_current ? RISK_DAMAGED : RISK_NO_SOURCE;
    if (has_answer(w, KEEP_NO_SPACE))
        return RISK_NO_SPACE;
    if (has_answer(w, KEEP_FAILED))
        return RISK_FAILED;
    return w->has_offline ? RISK_OFFLINE : RISK_NO_NODE;
}

bool walk_find_risk(const struct copy_checks *k, const struct copy_check *c,
                    enum copy_risk *out)
{
    const struct copy_walk *w = &c->walk;
    const bool has_source = w->held > 0 || file_state_is_kept(&c->state);

    *out = RISK_COPYING;
    /* A drain waits for the release, so that `firn prune` frees the content. A failing disk does not
     * block it. */
    if (w->held >= audit_goal(k))
        return k->audit->is_draining && w->held >= k->copies &&
               !k->has_failed_release;
    if (!has_answer(w, KEEP_OUTDATED) &&
        (!has_source || w->held + w->pending < audit_goal(k)))
        *out = walk_find_cause(c);
    return true;
}

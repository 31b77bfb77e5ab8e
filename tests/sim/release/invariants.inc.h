/* The five invariants. They compare decisions with the disks and services of the model, and with the
 * commands of the operator. Each states what it allows. */
#pragma once

#include "world.inc.h"

/* No decision can know of a fault that is younger than its latest round of checks. */
#define DETECTION_MS 7000
/* A halt reaches a follower that is in touch within this time, which includes a running command. */
#define HALT_MS 3000

static void require(struct sim_world *w, bool holds, const char *violation)
{
    if (!holds && w->violation == NULL)
        w->violation = violation;
}

static bool runs_well(const struct sim_world *w, const struct sim_host *h)
{
    return h->service.loaded == content_at(h) &&
           (!h->options.has_health || is_healthy(w, h));
}

/* Has the host run the newest content well at any time since DETECTION_MS before `at_ms`? */
static bool was_good(const struct sim_world *w, const struct sim_host *h,
                     uint64_t at_ms)
{
    uint64_t good_ms = h->seen.good_ms[w->record.at[0].hash.b[0]];

    return good_ms != 0 && at_ms <= good_ms + DETECTION_MS;
}

static bool is_counted(const struct sim_world *w, const struct sim_host *h)
{
    return h->is_listed && h->seen.forgotten_in != w->record.last;
}

static bool has_left(const struct sim_world *w, const struct sim_host *h)
{
    return h->is_ephemeral && !seems_online(w, h);
}

static unsigned count_tolerated(struct sim_world *w,
                                struct host_count tolerance)
{
    unsigned hosts = 0;

    EACH_HOST(w, h)
    {
        hosts += is_counted(w, h);
    }
    return tolerance.is_percent ? hosts * tolerance.number / 100
                                : tolerance.number;
}

/* ---- 1. Success means that each counted host has the content and is healthy ---- */

/* Not counted: a host that has never reported, a forgotten one, an ephemeral one that is offline, and
 * with --allow-offline any that is offline. Checks end with the release. If a job waits beyond
 * that, because no host was online or because another job has raised the tolerance, a host need only
 * have been healthy since the release was begun or repeated. */
static void judge_success(struct sim_world *w, const struct sim_job *job)
{
    bool is_late =
        w->record.release.state >= RELEASE_WAITING && w->decided_ms < w->now_ms;
    uint64_t at_ms = is_late ? w->attempt_ms : w->now_ms;
    unsigned good = 0, bad = 0;

    EACH_HOST(w, h)
    {
        if (!is_counted(w, h))
            continue;
        if (was_good(w, h, at_ms))
            good++;
        else if (!has_left(w, h) &&
                 (seems_online(w, h) || !job->terms.allows_offline))
            bad++;
    }
    event_counts[EV_LATE_SUCCESS] += is_late;
    event_counts[EV_TOLERATED] += bad > 0;
    require(w, good > 0 && bad <= count_tolerated(w, job->terms.tolerance),
            "1: a job succeeded with too few healthy hosts");
}

static void judge_report(struct sim_world *w, const struct sim_host *h)
{
    const struct follow_status *s = &h->core.sent;
    const struct follow_offer *o = &h->core.offer;

    if (h->options.has_health && o->staged > 0 && s->applied == o->staged &&
        s->failed.number == 0)
        require(w, h->seen.passed_ms != 0 && h->seen.checked_ms >= o->settle_ms,
                "1: unchecked time counted as settled");
}

/* ---- 2. No further host gets a revision after too many failures ---- */

/* The leader has admitted hosts, or ended the stages. `before` is the record that it has read. */
static void judge_advance(struct sim_world *w,
                          const struct release_hosts *before)
{
    unsigned bad = 0;

    EACH_HOST(w, h)
    {
        struct node_id node = node_of(h);

        bad += release_hosts_get(before, release_host_id(&node, NULL)) > 0 &&
               is_counted(w, h) && !was_good(w, h, w->now_ms) &&
               !(has_left(w, h) && h->report.is_stopped);
    }
    require(w, bad <= count_tolerated(w, w->record.release.plan.tolerance),
            "2: the stages advanced past too many failed hosts");
}

/* A release without stages offers its revision to all hosts at once, and so has no further ones. */
static void observe_failures(struct sim_world *w)
{
    unsigned failed = 0;

    EACH_HOST(w, h)
    {
        failed += is_counted(w, h) && !has_left(w, h) &&
                  h->report.failed == w->record.last &&
                  h->report.attempt == w->record.attempt;
    }
    if (w->record.current == 0 ||
        failed <= count_tolerated(w, w->record.release.plan.tolerance))
        w->excess_ms = 0;
    else if (w->excess_ms == 0)
        w->excess_ms = w->now_ms;
}

static void judge_spread(struct sim_world *w, const struct sim_host *h,
                         const struct follow_revision *r)
{
    if (w->excess_ms != 0 && (uint64_t)r->number == w->record.last &&
        !h->seen.has_tried[r->hash.b[0]])
        require(w, w->now_ms <= max_u64(w->excess_ms, h->seen.cut_ms) + HALT_MS,
                "2: a further host got a failed revision");
}

/* ---- 3. No host returns to content that the operator has rolled back ---- */

/* A follower is bound once a response has told it of the rollback. A host with an empty path takes
 * the current revision even during a staged rollback. */
static void judge_change(struct sim_world *w, const struct sim_host *h,
                         const struct follow_revision *r)
{
    uint64_t rejected_at = w->contents[r->hash.b[0]].rejected_at;

    require(w,
            content_at(h) == 0 || rejected_at == 0 ||
                h->seen.sequence < rejected_at,
            "3: a host installed content that was rolled back");
    require(w, !h->core.is_return || !h->seen.is_rollback,
            "3: a host undid a rollback");
}

/* ---- 4. When the faults end, each host reaches the current version ---- */

/* An unrelated fault looks like that of the revision if the service was healthy before the change,
 * failed on trial, and recovered with the return. So do three failed trials. */
static bool was_misled(const struct sim_host *h, uint64_t revision)
{
    return (uint64_t)h->seen.left >= revision && h->seen.was_healthy &&
           (h->seen.recovery == RECOVERY_PROMPT || h->seen.returns >= 3);
}

static bool has_arrived(const struct sim_world *w, const struct sim_host *h)
{
    const struct config_revision *current = &w->record.at[w->record.current];
    unsigned content = current->hash.b[0];

    /* For a host in a stage, the version that can fail is the staged one. */
    if (h->off_ms == NEVER ||
        defect_on(w, h, h->offer.revision.hash.b[0]) != NO_DEFECT ||
        defect_on(w, h, content) != NO_DEFECT)
        return true;
    /* Stages that wait for the operator leave a host its later revision, or what it had before a
     * staged rollback. */
    if (w->record.current > 0 &&
        ((uint64_t)h->disk.revision.number > current->number ||
         (content_at(h) != 0 &&
          !config_record_is_fallback(&w->record, &current->hash))))
        return true;
    /* Invariant 5 leaves this service to the operator, who must learn of it. */
    if (h->seen.is_idle && h->service.has_crashed &&
        h->report.health == FOLLOWER_DOWN && h->report.failed != 0 &&
        (content_at(h) == content || (uint64_t)h->seen.left >= current->number))
        return true;
    /* Nothing watches a service that crashes after its release. */
    return content_at(h) == content && h->service.loaded == content &&
           (runs_well(w, h) ||
            (h->service.has_crashed && h->seen.passed_ms != 0)) &&
           (w->record.current > 0 ||
            (h->report.applied == current->number && h->report.failed == 0));
}

static bool has_converged(struct sim_world *w)
{
    unsigned misled = 0;

    if (w->record.current > 0 && w->record.release.state == RELEASE_RUNNING)
        return false;
    EACH_HOST(w, h)
    {
        if (has_arrived(w, h))
            continue;
        if (!was_misled(h, w->record.at[w->record.current].number))
            return false;
        misled++;
    }
    event_counts[misled > 0 ? EV_MISLED : EV_CONVERGED]++;
    return true;
}

/* ---- 5. The start of a follower does not start its service ---- */

static void judge_exec(struct sim_world *w, const struct sim_host *h)
{
    require(w, !h->seen.is_idle || h->seen.has_retry,
            "5: --exec ran without a change or a request");
}

/* ---- observations ---- */

static void observe_host(struct sim_world *w, struct sim_host *h)
{
    if (runs_well(w, h))
        h->seen.good_ms[content_at(h)] = w->now_ms;
    if (!is_connected(w, h) || !h->is_following || !h->core.is_in_step ||
        w->now_ms < h->suspended_ms || w->now_ms < w->election_ms)
        h->seen.cut_ms = w->now_ms;
}

static void observe_install(struct sim_world *w, struct sim_host *h)
{
    struct sim_evidence *e = &h->seen;

    if (h->core.is_return) {
        e->returns = e->left == h->disk.revision.number ? e->returns + 1 : 1;
        e->left = h->disk.revision.number;
        e->returned_ms = NEVER;
        e->recovery = RECOVERY_OPEN;
        event_counts[w->now_ms < h->hung_ms ? EV_RETURN_ALONE : EV_RETURN]++;
        event_counts[EV_LATE_FAILURE] +=
            defect_on(w, h, content_at(h)) == FAILS_LATE;
    } else {
        e->was_healthy = !h->options.has_health ||
                         (e->passed_ms != 0 &&
                          w->now_ms <= max_u64(e->passed_ms, h->suspended_ms) +
                                           DETECTION_MS);
        event_counts[EV_DOWN_BEFORE] += content_at(h) != 0 && !is_healthy(w, h);
    }
    e->is_rollback = !h->core.is_return && h->core.offer.is_rollback;
    e->passed_ms = e->checked_ms = 0;
    e->is_idle = false;
}

static void observe_exec(struct sim_world *w, struct sim_host *h, bool is_ok)
{
    h->seen.is_idle &= !is_ok;
    h->seen.returned_ms = min_u64(h->seen.returned_ms, w->now_ms);
    if (h->seen.recovery == RECOVERY_OPEN && (!is_ok || !h->options.has_health))
        h->seen.recovery = is_ok ? RECOVERY_PROMPT : RECOVERY_LATE;
}

static void observe_probe(struct sim_world *w, struct sim_host *h, bool is_ok)
{
    struct sim_evidence *e = &h->seen;

    if (!is_ok)
        e->checked_ms = 0;
    else if (e->passed_ms != 0 && w->now_ms <= e->passed_ms + DETECTION_MS)
        e->checked_ms += w->now_ms - e->passed_ms;
    e->is_idle &= !is_ok;
    e->passed_ms = is_ok ? w->now_ms : 0;
    if (e->recovery == RECOVERY_OPEN &&
        (is_ok || sub_or_zero(h->core.probe_began_ms, e->returned_ms) >
                      h->options.grace_ms))
        e->recovery = is_ok ? RECOVERY_PROMPT : RECOVERY_LATE;
}

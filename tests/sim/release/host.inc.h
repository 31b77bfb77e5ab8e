/* A host: the real decisions of its follower, and a model of follow_loop.c, the disk and the node. */
#pragma once

#include "invariants.inc.h"

#define ACTIONS_MAX 50 /* of one follower in one tick */

/* ---- the node ---- */

/* As GET /configs/NAME. */
static void update_offer(const struct sim_world *w, struct sim_host *h)
{
    const struct config_record *r = &w->record;
    struct node_id node = node_of(h);
    const struct config_revision *offered =
        &r->at[release_is_offered(&r->release, &node) ? 0 : r->current];

    h->offer = (struct follow_offer){
        .revision = {(int64_t)offered->number, offered->hash},
        .is_rollback = offered->rollback_of != 0,
        .attempt = (int64_t)r->attempt,
        .sequence = w->sequence,
        .instance = h->offer.instance,
        .staged = r->current > 0 ? (int64_t)r->last : 0,
        .settle_ms = r->current > 0 ? r->release.plan.settle_ms : 0,
        .release = r->release.hash,
        .wants_watch = release_is_watched(&r->release),
        .wants_heartbeat = r->release.state == RELEASE_RUNNING};
    for (size_t i = 0; i < r->len; i++)
        if (config_record_is_fallback(r, &r->at[i].hash))
            h->offer.fallbacks[h->offer.fallbacks_len++] = r->at[i].hash;
}

static void deliver_report(struct sim_world *w, struct sim_host *h)
{
    static const enum follower_health healths[] = {
        [FOLLOW_UNKNOWN] = FOLLOWER_UNKNOWN,
        [FOLLOW_UP] = FOLLOWER_UP,
        [FOLLOW_DOWN] = FOLLOWER_DOWN};
    const struct follow_status *s = &h->outbox;
    struct config_report *r = &h->report;

    r->knows_stages = true;
    r->applied = (uint64_t)s->applied;
    r->failed = (uint64_t)s->failed.number;
    r->hash = s->hash;
    r->failed_hash = s->failed.hash;
    r->attempt = (uint64_t)s->attempt;
    r->health = h->options.has_health ? healths[s->health] : FOLLOWER_NO_CHECK;
    r->is_on_trial = s->is_on_trial;
    r->is_checked = s->is_checked && !h->is_outbox_stopped;
    r->is_stopped = h->is_outbox_stopped;
    r->error[0] = s->cause != FOLLOW_NO_CAUSE ? 'E' : '\0';
    r->seen_ms = h->outbox_ms;
    h->outbox_ms = 0;
    h->is_listed = true;
    TRACE(w,
          "h%u reports applied %" PRIu64 ", failed %" PRIu64
          ", attempt %" PRIu64 ", %s, trial %d, checked %d",
          h->index, r->applied, r->failed, r->attempt,
          follower_health_name(r->health), r->is_on_trial, r->is_checked);
}

static void post_report(struct sim_world *w, struct sim_host *h,
                        bool is_stopped)
{
    h->outbox = h->core.sent;
    h->outbox_ms = w->now_ms;
    h->is_outbox_stopped = is_stopped;
}

/* A message takes one or two ticks. */
static void step_node(struct sim_world *w, struct sim_host *h)
{
    if (!is_connected(w, h))
        return;
    h->contact_ms = w->now_ms;
    if (w->now_ms < w->election_ms ||
        ((w->now_ms / TICK_MS + h->index) % 2 == 0 && draw(w, 2) == 0))
        return;
    if (h->offer.sequence != w->sequence)
        update_offer(w, h);
    if (h->outbox_ms != 0)
        deliver_report(w, h);
}

/* ---- the follower ---- */

static enum follow_result find_fetch_result(const struct sim_world *w,
                                            const struct sim_host *h)
{
    return (h->core.is_return && h->has_copy) ||
                   (is_connected(w, h) && w->now_ms >= h->full_ms)
               ? FOLLOW_OK
               : FOLLOW_DELAYED;
}

/* Returns whether a background action has ended. */
static bool end_requests(struct sim_world *w, struct sim_host *h)
{
    struct follow_core *f = &h->core;
    bool responds = w->now_ms >= h->hung_ms, has_ended = false;

    if (f->files == FILES_FETCHING && w->now_ms >= h->fetch_ms &&
        (responds || (f->is_return && h->has_copy))) {
        follow_on_fetch(f, find_fetch_result(w, h), w->now_ms);
        has_ended = true;
    }
    if (f->is_reporting && responds) {
        post_report(w, h, false);
        follow_on_report(f, true, w->now_ms);
        has_ended = true;
    }
    if (!f->is_reading || !responds)
        return has_ended;
    if (h->offer.sequence == 0 ||
        (f->is_in_step && f->offer.instance != h->offer.instance)) {
        follow_on_no_offer(f, FOLLOW_NO_NODE);
    } else if (!f->is_in_step || h->polled != h->offer.sequence) {
        h->offer.is_confirmed = !f->is_in_step && is_connected(w, h) &&
                                h->offer.sequence == w->sequence;
        h->seen.sequence = h->polled = h->offer.sequence;
        h->seen.has_retry |=
            f->has_offer && f->offer.attempt != h->offer.attempt;
        (void)follow_on_offer(f, &h->offer, h->index % 2 == 0, w->now_ms);
    }
    return has_ended || !f->is_reading;
}

static enum follow_result install_content(struct sim_world *w,
                                          struct sim_host *h)
{
    const struct follow_content *next = &h->core.next;
    unsigned content = next->revision.hash.b[0];

    judge_spread(w, h, &next->revision);
    judge_change(w, h, &next->revision);
    h->seen.has_tried[content] = true;
    TRACE(w, "h%u installs %" PRId64 ", fallback %" PRId64 ", blamed %" PRId64,
          h->index, next->revision.number, next->fallback.number,
          next->blamed.number);
    if (defect_on(w, h, content) == FAILS_CHECK)
        return FOLLOW_FAILED;
    observe_install(w, h);
    h->has_copy = next->fallback.number > 0 &&
                  (h->core.keeps_copy ? draw(w, 10) > 0 : h->has_copy);
    h->disk = *next;
    return FOLLOW_OK;
}

static bool save_record(const struct sim_world *w, struct sim_host *h)
{
    bool needs_exec = h->disk.needs_exec;

    h->has_copy &= h->core.content.fallback.number > 0;
    if (w->now_ms < h->full_ms)
        return false;
    h->disk = h->core.content;
    h->disk.needs_exec = needs_exec;
    return true;
}

static void end_command(struct sim_world *w, struct sim_host *h)
{
    bool is_ok;

    if (h->command == FOLLOW_INSTALL) {
        follow_on_install(&h->core, install_content(w, h), w->now_ms);
    } else if (h->command == FOLLOW_EXEC) {
        judge_exec(w, h);
        is_ok = reload_service(w, h);
        TRACE(w, "h%u runs --exec: %d", h->index, is_ok);
        h->disk.needs_exec &= !is_ok;
        observe_exec(w, h, is_ok);
        follow_on_exec(&h->core, is_ok, w->now_ms);
    } else {
        is_ok = !h->options.has_health || is_healthy(w, h);
        observe_probe(w, h, is_ok);
        follow_on_probe(&h->core, is_ok ? FOLLOW_OK : FOLLOW_FAILED, w->now_ms);
    }
    h->command = FOLLOW_WAIT;
    observe_host(w, h);
}

static void perform_action(struct sim_world *w, struct sim_host *h,
                           enum follow_action action)
{
    struct follow_core *f = &h->core;

    switch (action) {
    case FOLLOW_REPORT:
        judge_report(w, h);
        break;
    case FOLLOW_VERIFY:
        follow_on_verify(f, FOLLOW_OK, w->now_ms);
        break;
    case FOLLOW_COMPARE:
        h->seen.is_idle &= content_at(h) != f->wanted.hash.b[0] ||
                           h->disk.revision.number == f->wanted.number;
        follow_on_compare(f, content_at(h) == f->wanted.hash.b[0], w->now_ms);
        break;
    case FOLLOW_FETCH:
        h->fetch_ms =
            w->now_ms + draw(w, !f->is_return && draw(w, 5) == 0 ? 12000 : 500);
        break;
    case FOLLOW_SAVE:
        follow_on_save(f, save_record(w, h), w->now_ms);
        break;
    case FOLLOW_INSTALL:
    case FOLLOW_EXEC:
    case FOLLOW_PROBE:
        h->command = action;
        h->command_ms = w->now_ms + (draw(w, 6) == 0 ? draw(w, 1000) : 0);
        break;
    default:
        break;
    }
}

static void step_follower(struct sim_world *w, struct sim_host *h)
{
    bool is_awake = w->now_ms >= h->core.wake_ms;

    if (!h->is_following) {
        follow_init(&h->core, h->options, &h->disk, w->now_ms);
        h->seen.is_idle = !h->disk.needs_exec && !h->disk.is_on_trial;
        h->seen.has_retry = false;
        h->command = FOLLOW_WAIT;
        h->is_following = is_awake = true;
    }
    for (unsigned i = 0; i < ACTIONS_MAX; i++) {
        enum follow_action action;

        if (h->command != FOLLOW_WAIT) {
            if (w->now_ms < h->command_ms)
                return;
            end_command(w, h);
            is_awake = true;
        }
        if (!end_requests(w, h) && !is_awake)
            return;
        action = follow_next(&h->core, w->now_ms);
        perform_action(w, h, action);
        is_awake = action != FOLLOW_WAIT;
    }
    require(w, false, "4: a follower spins");
}

/* The follower starts before the service, which loads whatever the path has. */
static void boot_host(struct sim_world *w, struct sim_host *h)
{
    h->is_off = h->service.has_crashed = false;
    h->offer.instance++;
    h->service.loaded = content_at(h);
    h->service.up_ms = h->service.outage_end_ms = w->now_ms + draw(w, 15000);
    h->service.refuses_exec = true;
}

static void step_host(struct sim_world *w, struct sim_host *h)
{
    if (h->is_off && w->now_ms >= h->off_ms)
        boot_host(w, h);
    step_node(w, h);
    if (!h->is_off && w->now_ms >= h->dead_ms && w->now_ms >= h->suspended_ms)
        step_follower(w, h);
    observe_host(w, h);
}

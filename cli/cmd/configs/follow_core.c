#include "cli/cmd/configs/follow_core.h"

#include <assert.h>

#include "base/minmax.h"

enum {
    READ_FIRST_MS = 200,
    READ_MAX_MS = 5000,
    RETRY_FIRST_MS = 1000,
    RETRY_MAX_MS = 50000,
    EXEC_FIRST_MS = 2000,
    EXEC_MAX_MS = 300000,
    RETURN_MS = 5000,
    /* An obstacle is reported only after these, because it can end `firn publish --wait`. */
    QUIET_RETRIES = 2,
    /* A longer time between two probes is unchecked. */
    PROBE_GAP_MS = 3000,
};

static void back_off(struct follow_retry *r, uint64_t first_ms, uint64_t max_ms,
                     uint64_t now_ms)
{
    r->due_ms = now_ms + min_u64(first_ms << min_u64(r->failures, 16), max_ms);
    r->failures++;
}

bool follow_has_hash(const struct hash *hash)
{
    return !hash_equal(hash, &(struct hash){0});
}

static bool is_same_revision(const struct follow_revision *a,
                             const struct follow_revision *b)
{
    return a->number == b->number && hash_equal(&a->hash, &b->hash);
}

/* ---- what follows from the state ---- */

static bool path_has(const struct follow_core *f, const struct hash *hash)
{
    return f->content.revision.number > 0 &&
           hash_equal(&f->content.revision.hash, hash);
}

static bool is_staged(const struct follow_core *f)
{
    return f->offer.staged > 0 && f->offer.staged == f->wanted.number;
}

static bool is_watched(const struct follow_core *f)
{
    return f->offer.wants_watch && path_has(f, &f->offer.release) &&
           !f->options.is_once &&
           (f->options.has_health || f->offer.staged > 0);
}

static bool is_settled(const struct follow_core *f)
{
    return !f->content.is_on_trial ||
           (f->health == FOLLOW_UP && f->healthy_ms >= f->content.settle_ms);
}

static bool is_rejected(const struct follow_offer *o, const struct hash *hash)
{
    for (size_t i = 0; i < o->fallbacks_len; i++)
        if (hash_equal(hash, &o->fallbacks[i]))
            return false;
    return true;
}

static bool must_return(const struct follow_core *f)
{
    return f->health == FOLLOW_DOWN && f->content.fallback.number > 0;
}

/* The first attempt to return precedes all other work on the path and the service. */
static bool is_returning(const struct follow_core *f)
{
    return must_return(f) && f->back.failures == 0;
}

static bool awaits_first_exec(const struct follow_core *f)
{
    return f->content.needs_exec && f->exec.failures == 0;
}

static bool blames_wanted(const struct follow_core *f)
{
    return f->wanted.number > 0 &&
           is_same_revision(&f->content.blamed, &f->wanted) &&
           f->content.blamed_attempt == f->attempt;
}

static bool wants_change(const struct follow_core *f)
{
    if (f->step == CHANGE_NONE || f->is_untrusted ||
        !is_same_revision(&f->wanted, &f->offer.revision))
        return false;
    return !blames_wanted(f) ||
           (f->content.proof == FOLLOW_UNPROVEN && f->health == FOLLOW_UP &&
            f->content.returns < FOLLOW_RETURNS_MAX && !f->options.is_once);
}

/* ---- the service ---- */

static uint64_t recovery_grace(const struct follow_core *f)
{
    return f->options.has_health
               ? max_u64(f->options.grace_ms, FOLLOW_RECOVERY_MS)
               : 0;
}

static void begin_grace(struct follow_core *f, uint64_t grace_ms,
                        uint64_t now_ms)
{
    f->health = FOLLOW_UNKNOWN;
    f->healthy_ms = 0;
    f->grace_ms = grace_ms;
    f->grace_end_ms = f->content.needs_exec ? 0 : now_ms + grace_ms;
    f->exec = f->back = (struct follow_retry){0};
}

static void decide_blame(struct follow_core *f, enum follow_proof proof)
{
    if (f->content.blamed.number == 0 || f->content.proof != FOLLOW_UNDECIDED)
        return;
    f->content.proof = proof;
    f->needs_save = true;
}

static void set_health(struct follow_core *f, enum follow_health health)
{
    f->health = health;
    decide_blame(f, health == FOLLOW_UP ? FOLLOW_PROVEN : FOLLOW_UNPROVEN);
    if (health == FOLLOW_UP) {
        f->is_resumed = f->is_passive = false;
        f->grace_end_ms = 1;
        f->back = (struct follow_retry){0};
    } else {
        f->healthy_ms = 0;
    }
}

/* The publisher has asked for another try with the content that the path has. */
static void retry_service(struct follow_core *f, uint64_t now_ms)
{
    f->is_passive = false;
    if (f->health != FOLLOW_DOWN || must_return(f))
        return;
    f->content.needs_exec = true;
    begin_grace(f, recovery_grace(f), now_ms);
}

void follow_on_exec(struct follow_core *f, bool is_ok, uint64_t now_ms)
{
    if (f->grace_end_ms == 0)
        f->grace_end_ms = now_ms + f->grace_ms;
    back_off(&f->exec, EXEC_FIRST_MS, EXEC_MAX_MS, now_ms);
    /* A reload takes effect after its command has ended. */
    f->probe_due_ms = now_ms + (f->options.has_health ? FOLLOW_PROBE_MS : 0);
    f->has_skipped_exec = false;
    if (!is_ok) {
        decide_blame(f, FOLLOW_UNPROVEN);
        if (now_ms >= f->grace_end_ms ||
            (f->content.fallback.number > 0 && !f->is_resumed))
            set_health(f, FOLLOW_DOWN);
        return;
    }
    f->content.needs_exec = false;
    /* Neither another --exec nor a verdict may cut a slow start short. */
    f->exec.due_ms = max_u64(f->exec.due_ms, now_ms + f->options.grace_ms);
    f->grace_end_ms = max_u64(f->grace_end_ms, now_ms + f->options.grace_ms);
    if (!f->options.has_health) {
        f->probe_ended_ms = now_ms;
        set_health(f, FOLLOW_UP);
    }
}

/* Has the service been checked since the previous probe? A command may be slow, but if one run is much
 * slower than the two before it, the process has probably been suspended. */
static bool is_continuous(const struct follow_core *f, uint64_t now_ms)
{
    return f->probe_began_ms - f->probe_ended_ms <= PROBE_GAP_MS &&
           now_ms - f->probe_ended_ms <=
               PROBE_GAP_MS + min_u64(f->probe_took_ms[0], f->probe_took_ms[1]);
}

void follow_on_probe(struct follow_core *f, enum follow_result result,
                     uint64_t now_ms)
{
    bool has_passed = result == FOLLOW_OK;

    f->probe_due_ms = now_ms + FOLLOW_PROBE_MS;
    if (result == FOLLOW_DELAYED)
        return;
    if (f->content.needs_exec) {
        /* The service has not loaded the content. If it has just started, it now can. */
        if (has_passed && !f->has_passed)
            f->exec.due_ms = now_ms;
    } else if (has_passed) {
        if (f->health == FOLLOW_UP && is_continuous(f, now_ms))
            f->healthy_ms += now_ms - f->probe_ended_ms;
        if (f->healthy_ms >= FOLLOW_RECOVERY_MS)
            f->exec = (struct follow_retry){0};
        set_health(f, FOLLOW_UP);
        /* The stage waits for the probe that ends the time to settle. */
        if (!is_settled(f))
            f->probe_due_ms = min_u64(
                f->probe_due_ms, now_ms + f->content.settle_ms - f->healthy_ms);
    } else if (f->has_skipped_exec) {
        f->content.needs_exec = true;
        begin_grace(f, recovery_grace(f), now_ms);
    } else if (f->probe_began_ms >= f->grace_end_ms) {
        if (f->health == FOLLOW_UP)
            f->exec.due_ms = max_u64(f->exec.due_ms, now_ms + EXEC_FIRST_MS);
        set_health(f, FOLLOW_DOWN);
    }
    if (!has_passed && f->is_resumed)
        decide_blame(f, FOLLOW_UNPROVEN);
    f->has_passed = has_passed;
    f->has_skipped_exec = false;
    f->probe_took_ms[1] = f->probe_took_ms[0];
    f->probe_took_ms[0] = now_ms - f->probe_began_ms;
    f->probe_ended_ms = now_ms;
    f->is_probed = f->has_new_probe = true;
}

/* ---- the start ---- */

void follow_init(struct follow_core *f, struct follow_options options,
                 const struct follow_content *stored, uint64_t now_ms)
{
    *f = (struct follow_core){.options = options,
                              .content = *stored,
                              .is_resumed = true,
                              .is_passive =
                                  !stored->needs_exec && !stored->is_on_trial,
                              .has_passed = true,
                              .needs_report = true,
                              .probe_ended_ms = now_ms};
    begin_grace(f, recovery_grace(f), now_ms);
    if (stored->needs_exec)
        f->wanted = stored->revision;
    else if (!options.has_health)
        set_health(f, FOLLOW_UP);
    /* Each run with --once is a request to try again. */
    if (options.is_once)
        f->content.blamed.hash = (struct hash){0};
}

void follow_on_leftover(struct follow_core *f, const struct follow_revision *r)
{
    f->wanted = *r;
    f->result = FOLLOW_FAILED;
}

/* ---- offers ---- */

/* While stages are under way, the node offers the current revision to the followers outside them. A
 * follower that has tried a staged revision keeps what it has, because only a new publication may
 * take it back. A follower with keys may have stored the counter of such a revision. */
static bool keeps_content(const struct follow_core *f,
                          const struct follow_offer *o, bool has_keys)
{
    int64_t own = f->content.revision.number, offered = o->revision.number;

    if (own == 0 || offered >= o->staged)
        return false;
    if (is_rejected(o, &o->revision.hash) && !path_has(f, &o->revision.hash))
        return true;
    return own >= offered && own <= o->staged &&
           (own > offered || f->content.blamed.number > offered ||
            f->wanted.number > offered || has_keys);
}

/* A lower number is valid after a recovery or in another cluster, but only the leader knows that. */
static bool is_outdated(const struct follow_core *f,
                        const struct follow_offer *o)
{
    /* The stages may have withdrawn their offer of the wanted revision. */
    return !o->is_confirmed && o->revision.number > 0 &&
           ((o->revision.number < f->wanted.number &&
             o->staged < f->wanted.number) ||
            o->revision.number < f->content.revision.number);
}

static void want_revision(struct follow_core *f, struct follow_revision r)
{
    f->wanted = r;
    f->step = r.number > 0 ? CHANGE_TO_COMPARE : CHANGE_NONE;
    f->result = FOLLOW_OK;
    f->is_untrusted = f->needs_verify = false;
    f->change = (struct follow_retry){0};
}

static void choose_revision(struct follow_core *f)
{
    const struct follow_offer *o = &f->offer;

    if (keeps_content(f, o, f->has_keys)) {
        /* A failure remains the status. */
        if (f->result != FOLLOW_FAILED)
            want_revision(f, (struct follow_revision){0});
        f->needs_verify = false;
        return;
    }
    if (!is_same_revision(&o->revision, &f->wanted) ||
        (f->attempt != 0 && o->attempt != f->attempt &&
         (f->result != FOLLOW_OK || f->has_drift || blames_wanted(f))))
        want_revision(f, o->revision);
    f->attempt = o->attempt;
    f->needs_report |= o->counter != f->counter;
    f->counter = o->counter;
    /* A signature can be renewed or expire, and the keys can change. */
    f->needs_verify = o->revision.number > 0;
}

static void update_trial(struct follow_core *f)
{
    const struct follow_offer *o = &f->offer;
    struct follow_content *c = &f->content;
    uint64_t settle_ms = c->settle_ms;

    if (!c->is_on_trial)
        return;
    if (o->staged == c->revision.number)
        settle_ms = o->settle_ms;
    else if (is_same_revision(&o->revision, &c->revision))
        settle_ms = 0;
    f->needs_save |= settle_ms != c->settle_ms;
    c->settle_ms = settle_ms;
    if (c->fallback.number > 0 &&
        (is_rejected(o, &c->fallback.hash) ||
         (o->is_rollback && path_has(f, &o->revision.hash)))) {
        c->fallback = (struct follow_revision){0};
        f->needs_save = true;
        f->save = (struct follow_retry){0};
    }
}

/* The duration of the request counts, so a long poll is repeated at once. */
static void end_read(struct follow_core *f, bool is_in_step)
{
    assert(f->is_reading);
    f->is_reading = false;
    if (is_in_step && !f->is_in_step)
        f->change.due_ms = f->report.due_ms = 0;
    f->is_in_step = is_in_step;
    back_off(&f->read, READ_FIRST_MS, READ_MAX_MS, f->read_began_ms);
}

static bool voids_report(const struct follow_offer *a,
                         const struct follow_offer *b)
{
    return a->instance != b->instance || a->epoch != b->epoch;
}

bool follow_on_offer(struct follow_core *f, const struct follow_offer *o,
                     bool has_keys, uint64_t now_ms)
{
    bool keeps = keeps_content(f, o, has_keys), was_watched = is_watched(f);
    bool is_retry = f->has_offer && o->attempt != f->offer.attempt;

    if (!keeps && is_outdated(f, o)) {
        end_read(f, false);
        return false;
    }
    f->read.failures = 0;
    end_read(f, true);
    if (o->sequence != f->offer.sequence)
        f->read.due_ms = 0;
    f->needs_report |= voids_report(&f->offer, o);
    /* After the release has ended, starting the follower is a request to try again. */
    if (!f->has_offer && !o->wants_watch && f->content.blamed.number > 0) {
        f->content.proof = FOLLOW_UNPROVEN;
        f->content.returns = 0;
    }
    f->offer = *o;
    f->has_offer = true;
    f->has_keys = has_keys;
    update_trial(f);
    /* An old probe says nothing to a new job. */
    if (((is_watched(f) && !was_watched) ||
         (is_retry && path_has(f, &o->release))) &&
        f->options.has_health && f->health == FOLLOW_UP &&
        now_ms - f->probe_ended_ms > PROBE_GAP_MS)
        f->health = FOLLOW_UNKNOWN;
    if (is_retry && path_has(f, &o->revision.hash) &&
        o->staged <= o->revision.number)
        retry_service(f, now_ms);
    choose_revision(f);
    return true;
}

void follow_on_no_offer(struct follow_core *f, enum follow_absence why)
{
    end_read(f, why == FOLLOW_NO_CONFIG);
    if (why == FOLLOW_NO_NODE)
        return;
    /* A later configuration of this name has neither the revision nor the report. */
    want_revision(f, (struct follow_revision){0});
    f->offer = (struct follow_offer){0};
    f->needs_report = true;
}

/* ---- changes ---- */

static void fail_change(struct follow_core *f, enum follow_result result,
                        uint64_t now_ms)
{
    f->result = result;
    f->step = result == FOLLOW_DELAYED ? CHANGE_TO_COMPARE : CHANGE_NONE;
    back_off(&f->change, RETRY_FIRST_MS, RETRY_MAX_MS, now_ms);
}

void follow_on_verify(struct follow_core *f, enum follow_result result,
                      uint64_t now_ms)
{
    if (result != FOLLOW_OK)
        fail_change(f, result, now_ms);
    else if (f->is_untrusted)
        want_revision(f, f->wanted);
    f->is_untrusted = result != FOLLOW_OK;
    f->needs_verify = false;
}

/* The record of the wanted revision, without a fallback. */
static struct follow_content plan_content(const struct follow_core *f)
{
    const struct follow_content *c = &f->content;

    return (struct follow_content){
        .revision = f->wanted,
        .needs_exec = true,
        .is_on_trial = f->options.has_health || is_staged(f),
        .settle_ms = is_staged(f) ? f->offer.settle_ms : 0,
        .previous = is_settled(f) ? c->revision.number : c->previous,
        .returns = blames_wanted(f) ? c->returns : 0};
}

/* Does the present content become the fallback? Otherwise, the next trial inherits the present one. */
static bool becomes_fallback(const struct follow_core *f)
{
    const struct follow_content *c = &f->content;

    return c->revision.number > 0 && plan_content(f).is_on_trial &&
           !f->offer.is_rollback &&
           (is_settled(f) || c->fallback.number == 0) &&
           !is_rejected(&f->offer, &c->revision.hash) &&
           !is_same_revision(&c->revision, &f->wanted);
}

static struct follow_content plan_change(const struct follow_core *f)
{
    const struct follow_revision *fallback =
        f->keeps_copy ? &f->content.revision : &f->content.fallback;
    struct follow_content next = plan_content(f);

    if (f->health == FOLLOW_UP && next.is_on_trial && !f->offer.is_rollback &&
        !is_rejected(&f->offer, &fallback->hash))
        next.fallback = *fallback;
    return next;
}

static struct follow_content plan_return(const struct follow_core *f)
{
    return (struct follow_content){
        .revision = f->content.fallback,
        .needs_exec = true,
        .blamed = f->content.revision,
        .blamed_attempt = f->has_offer ? f->offer.attempt : 1,
        .proof = f->is_resumed ? FOLLOW_UNPROVEN : FOLLOW_UNDECIDED,
        .returns = f->content.returns + 1};
}

void follow_on_compare(struct follow_core *f, bool is_same, uint64_t now_ms)
{
    struct follow_content next = plan_content(f);

    f->step = is_same ? CHANGE_NONE : CHANGE_TO_FETCH;
    if (!is_same)
        return;
    f->result = FOLLOW_OK;
    f->has_drift = false;
    if (f->content.revision.number == f->wanted.number)
        return;
    /* Only the number changes, but the new release needs evidence of its own. */
    next.needs_exec = f->content.needs_exec;
    if (next.is_on_trial)
        next.fallback = f->content.fallback;
    f->content = next;
    f->is_passive = false;
    f->needs_save = true;
    f->healthy_ms = 0;
    if (f->health == FOLLOW_DOWN) {
        retry_service(f, now_ms);
    } else if (f->options.has_health && next.fallback.number == 0) {
        f->has_skipped_exec |= f->health == FOLLOW_UP;
        begin_grace(f, recovery_grace(f), now_ms);
    }
}

static void fail_files(struct follow_core *f, enum follow_result result,
                       uint64_t now_ms)
{
    f->files = FILES_NONE;
    if (f->is_return)
        back_off(&f->back, RETURN_MS, RETURN_MS, now_ms);
    else if (is_same_revision(&f->fetched, &f->wanted))
        fail_change(f, result, now_ms);
}

void follow_on_fetch(struct follow_core *f, enum follow_result result,
                     uint64_t now_ms)
{
    assert(f->files == FILES_FETCHING);
    f->files = FILES_READY;
    f->is_probed = false;
    if (result != FOLLOW_OK)
        fail_files(f, result, now_ms);
}

void follow_on_install(struct follow_core *f, enum follow_result result,
                       uint64_t now_ms)
{
    bool may_be_down = !f->is_return && f->content.revision.number > 0 &&
                       (f->health != FOLLOW_UP || f->offer.is_rollback);

    assert(f->files == FILES_READY);
    if (result != FOLLOW_OK) {
        fail_files(f, result, now_ms);
        return;
    }
    f->files = FILES_NONE;
    f->content = f->next;
    f->needs_save = f->is_resumed = f->is_passive = f->has_drift = false;
    begin_grace(f, may_be_down ? recovery_grace(f) : f->options.grace_ms,
                now_ms);
    if (!f->is_return) {
        f->step = CHANGE_NONE;
        f->result = FOLLOW_OK;
        return;
    }
    if (f->has_offer)
        choose_revision(f);
    if (f->result != FOLLOW_FAILED) {
        f->step = f->wanted.number > 0 ? CHANGE_TO_COMPARE : CHANGE_NONE;
        if (blames_wanted(f))
            f->change.due_ms =
                now_ms + (uint64_t)RETURN_MS * f->content.returns;
    }
}

bool follow_on_inspect(struct follow_core *f, bool has_drift, bool may_repair)
{
    f->has_drift =
        has_drift && is_same_revision(&f->content.revision, &f->wanted);
    if (!may_repair || f->step != CHANGE_NONE || f->is_untrusted ||
        f->wanted.number == 0 ||
        !is_same_revision(&f->wanted, &f->offer.revision))
        return false;
    /* A failure remains the status until the change succeeds. */
    f->step = CHANGE_TO_COMPARE;
    f->change = (struct follow_retry){0};
    f->needs_verify = true;
    return true;
}

void follow_on_save(struct follow_core *f, bool is_ok, uint64_t now_ms)
{
    f->needs_save = !is_ok;
    if (is_ok)
        f->save = (struct follow_retry){0};
    else
        back_off(&f->save, RETRY_FIRST_MS, RETRY_MAX_MS, now_ms);
}

/* ---- reports ---- */

/* The node refuses the current revision until the last stage has ended. That no longer concerns a
 * follower whose stage has started. */
static bool is_past_refusal(const struct follow_core *f)
{
    const struct follow_offer *o = &f->offer;

    return o->staged > o->refused && (o->revision.number == o->staged ||
                                      f->content.revision.number > o->refused);
}

static void describe_failure(const struct follow_core *f,
                             struct follow_status *s)
{
    const struct follow_content *c = &f->content;

    if (f->result == FOLLOW_FAILED ||
        (f->result == FOLLOW_DELAYED &&
         (f->change.failures > QUIET_RETRIES || f->options.is_once))) {
        s->cause = FOLLOW_CAUSE_CHANGE;
        s->attempt = f->attempt;
        /* A failure would halt the stages. For an obstacle, their timeout decides. */
        if (f->result == FOLLOW_FAILED || !is_staged(f))
            s->failed = f->wanted;
    } else if (follow_has_hash(&c->blamed.hash) && !awaits_first_exec(f) &&
               (f->wanted.number == 0 ||
                is_same_revision(&c->blamed, &f->wanted))) {
        s->cause = FOLLOW_CAUSE_BLAME;
        s->failed = c->blamed;
        s->attempt = c->blamed_attempt;
    } else if (s->health == FOLLOW_DOWN) {
        s->cause = must_return(f) ? FOLLOW_CAUSE_STUCK : FOLLOW_CAUSE_SERVICE;
        s->failed = c->revision;
        s->applied = c->revision.number;
    } else if (f->has_drift && !wants_change(f)) {
        s->cause = FOLLOW_CAUSE_DRIFT;
        s->failed = c->revision;
    }
    if (f->offer.refused > 0 && f->offer.refused >= s->failed.number &&
        !is_past_refusal(f)) {
        s->cause = FOLLOW_CAUSE_REFUSAL;
        s->failed = (struct follow_revision){.number = f->offer.refused};
        s->attempt = f->offer.attempt;
    }
}

/* During a return, the status only ceases to be a success. The failure follows with its outcome. */
struct follow_status follow_describe(const struct follow_core *f)
{
    const struct follow_content *c = &f->content;
    struct follow_status s = {
        .applied = is_settled(f) ? c->revision.number : c->previous,
        .attempt = f->offer.attempt,
        .counter = f->counter,
        .hash = c->revision.hash,
        .health = is_returning(f) ? FOLLOW_UNKNOWN : f->health,
        .is_on_trial = c->is_on_trial};

    describe_failure(f, &s);
    return s;
}

/* Would `s` claim the wanted revision before the follower has finished with it? */
static bool is_premature(const struct follow_core *f,
                         const struct follow_status *s)
{
    return s->cause == FOLLOW_NO_CAUSE &&
           s->applied == f->content.revision.number &&
           (f->content.needs_exec ||
            (wants_change(f) && path_has(f, &f->wanted.hash)));
}

static bool has_news(const struct follow_core *f, const struct follow_status *s)
{
    const struct follow_status *old = &f->sent;

    return f->needs_report || s->applied != old->applied ||
           s->cause != old->cause ||
           !is_same_revision(&s->failed, &old->failed) ||
           s->attempt != old->attempt || s->health != old->health ||
           s->is_on_trial != old->is_on_trial ||
           !hash_equal(&s->hash, &old->hash) ||
           (f->has_new_probe && f->offer.wants_heartbeat && is_watched(f));
}

void follow_on_report(struct follow_core *f, bool is_ok, uint64_t now_ms)
{
    assert(f->is_reporting);
    f->is_reporting = false;
    f->needs_report |= !is_ok;
    if (is_ok)
        f->report = (struct follow_retry){0};
    else
        back_off(&f->report, RETRY_FIRST_MS,
                 is_watched(f) ? RETRY_FIRST_MS : RETRY_MAX_MS, now_ms);
}

void follow_on_message(struct follow_core *f, enum follow_cause cause)
{
    f->needs_report |= f->sent.cause == cause;
}

/* ---- the next action ---- */

/* If the time has not come, the follower wakes then. */
static bool is_due(struct follow_core *f, uint64_t due_ms, uint64_t now_ms)
{
    if (due_ms > now_ms)
        f->wake_ms = min_u64(f->wake_ms, due_ms);
    return due_ms <= now_ms;
}

static bool may_try(struct follow_core *f, const struct follow_retry *r,
                    uint64_t now_ms)
{
    return !(f->options.is_once && r->failures > 0) &&
           is_due(f, r->due_ms, now_ms);
}

static bool begin_report(struct follow_core *f, uint64_t now_ms)
{
    struct follow_status s;

    if (f->is_reporting || !f->is_in_step ||
        (f->offer.revision.number == 0 && f->offer.refused == 0))
        return false;
    s = follow_describe(f);
    if (is_premature(f, &s) || !has_news(f, &s) ||
        !may_try(f, &f->report, now_ms))
        return false;
    s.is_checked = f->has_new_probe && f->health == FOLLOW_UP &&
                   now_ms - f->probe_ended_ms < FOLLOW_PROBE_MS;
    f->sent = s;
    f->is_reporting = true;
    f->needs_report = f->has_new_probe = false;
    return true;
}

static enum follow_action begin_fetch(struct follow_core *f, bool is_return)
{
    f->files = FILES_FETCHING;
    f->is_return = is_return;
    f->fetched = is_return ? f->content.fallback : f->wanted;
    f->keeps_copy = !is_return && becomes_fallback(f);
    return FOLLOW_FETCH;
}

static bool are_files_wanted(const struct follow_core *f)
{
    if (f->is_return)
        return must_return(f);
    return wants_change(f) && is_same_revision(&f->fetched, &f->wanted) &&
           !is_returning(f);
}

/* A rollback has no fallback to decide on, and does not wait for a probe that may hang. */
static bool awaits_probe(const struct follow_core *f)
{
    return f->files == FILES_READY && !f->is_probed && !f->is_return &&
           f->options.has_health && f->content.revision.number > 0 &&
           !f->offer.is_rollback;
}

static bool is_exec_due(struct follow_core *f, uint64_t now_ms)
{
    if (f->health == FOLLOW_DOWN)
        return !f->options.is_once && !f->is_passive &&
               is_due(f, f->exec.due_ms, now_ms);
    return f->content.needs_exec && is_due(f, f->exec.due_ms, now_ms);
}

/* --exec never runs while files are beside the path. */
static enum follow_action next_for_path(struct follow_core *f, uint64_t now_ms)
{
    if (f->files != FILES_NONE && !are_files_wanted(f)) {
        f->files = FILES_NONE;
        return FOLLOW_DISCARD;
    }
    if (f->files == FILES_READY && !awaits_probe(f)) {
        f->next = f->is_return ? plan_return(f) : plan_change(f);
        return FOLLOW_INSTALL;
    }
    if (f->files != FILES_NONE)
        return FOLLOW_WAIT;
    if (must_return(f) && may_try(f, &f->back, now_ms))
        return begin_fetch(f, true);
    if (!awaits_first_exec(f) && f->is_in_step && wants_change(f) &&
        may_try(f, &f->change, now_ms))
        return f->step == CHANGE_TO_COMPARE ? FOLLOW_COMPARE
                                            : begin_fetch(f, false);
    return is_exec_due(f, now_ms) ? FOLLOW_EXEC : FOLLOW_WAIT;
}

static bool needs_probes(const struct follow_core *f)
{
    if (f->content.revision.number == 0 || is_returning(f))
        return false;
    if (awaits_probe(f))
        return true;
    if (f->options.is_once)
        return f->content.is_on_trial && f->health != FOLLOW_DOWN &&
               f->is_in_step;
    return f->content.is_on_trial || is_watched(f) ||
           (f->options.has_health && f->health != FOLLOW_UP);
}

static void end_trial(struct follow_core *f)
{
    /* A running fetch may rely on the fallback. */
    if (!f->content.is_on_trial || !is_settled(f) || !f->has_offer ||
        is_watched(f) || f->files != FILES_NONE)
        return;
    f->content = (struct follow_content){.revision = f->content.revision};
    f->needs_save = true;
}

enum follow_action follow_next(struct follow_core *f, uint64_t now_ms)
{
    enum follow_action action;

    assert(f->content.is_on_trial || f->content.fallback.number == 0);
    assert(f->health != FOLLOW_UP || !f->content.needs_exec);
    assert(!f->is_passive ||
           !(f->content.needs_exec || f->content.is_on_trial));
    f->wake_ms = UINT64_MAX;
    /* The first response can end the follower, so a pending --exec precedes it. */
    if (!f->is_reading && (f->has_offer || !awaits_first_exec(f)) &&
        may_try(f, &f->read, now_ms)) {
        f->is_reading = true;
        f->read_began_ms = now_ms;
        return FOLLOW_READ;
    }
    if (f->needs_verify || (f->is_untrusted && f->result == FOLLOW_DELAYED &&
                            may_try(f, &f->change, now_ms)))
        return FOLLOW_VERIFY;
    end_trial(f);
    if (f->needs_save && may_try(f, &f->save, now_ms))
        return FOLLOW_SAVE;
    if (!f->options.is_once && begin_report(f, now_ms))
        return FOLLOW_REPORT;
    action = next_for_path(f, now_ms);
    if (action != FOLLOW_WAIT)
        return action;
    if (needs_probes(f) && is_due(f, f->probe_due_ms, now_ms)) {
        f->probe_began_ms = now_ms;
        return FOLLOW_PROBE;
    }
    if (!f->options.is_once || f->wake_ms != UINT64_MAX || f->is_reading ||
        f->is_reporting || f->files != FILES_NONE)
        return FOLLOW_WAIT;
    return begin_report(f, now_ms) ? FOLLOW_REPORT : FOLLOW_EXIT;
}

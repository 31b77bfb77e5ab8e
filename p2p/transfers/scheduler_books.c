/* What came from which source, how fast, and what is still missing.
 *
 *     GOT        less is missing; a request is dropped when nothing is wanted
 *                of it and others have brought what it would bring next
 *     ENDED OK   the source has room for another request
 *     ENDED, not all came
 *                the rest is free again, and counts as lacking in this source
 *
 * Every SCHEDULER_TICK_MS the speeds are compared. A source is demoted when it
 * is too slow (base/slow_source.h) compared with the median of the others, or,
 * while it has a short read, with the best source that could replace it.
 * It is then asked for one unit, then two, four ..., as long as each answer
 * comes within PLAN_PIECE_MS; from PLAN_PIECE_MIN on it is as good as any. */
#include <assert.h>

#include "base/minmax.h"
#include "base/slow_source.h"
#include "transfers/scheduler.h"

#define EMPTY_ANSWERS 4   /* in a row: the source has nothing at all */
#define EMPTY_CHILDREN 64 /* the same, where an answer is about one child */
#define LACKS_MS 2000     /* then a source is asked again for what it lacked; */
#define LACKS_MAX_MS 16000  /* doubled each time while it has nothing at all */
#define READ_GRACE_PIECES 2 /* times the planned duration of a request */

/* ---- the speed of a source ----------------------------------------------*/

/* Bytes are counted for SAMPLE_MS, then weighed against the rate so far: a
 * sample of t ms counts t/AVERAGE_MS. Before the first sample is full the rate
 * is that of the bytes so far. */
#define SAMPLE_MS 50
#define AVERAGE_MS 1000

static uint64_t passed(const struct pace *p, uint64_t now)
{
    return now > p->since_ms ? now - p->since_ms : 1;
}

/* The rate with the sample weighed in; 0 is for "not measured". */
static uint64_t average(const struct pace *p, uint64_t now)
{
    uint64_t ms = passed(p, now), rate = p->bytes * 1000 / ms;

    if (p->rate != 0 && ms < AVERAGE_MS)
        rate = (p->rate * (AVERAGE_MS - ms) + rate * ms) / AVERAGE_MS;
    return rate > 0 ? rate : 1;
}

void pace_start(struct pace *p, uint64_t now_ms)
{
    p->since_ms = now_ms;
    p->bytes = 0;
}

void pace_stop(struct pace *p, uint64_t now_ms)
{
    if (p->bytes > 0 || (p->rate != 0 && passed(p, now_ms) >= SAMPLE_MS))
        p->rate = average(p, now_ms);
    pace_start(p, now_ms);
}

void pace_got(struct pace *p, uint64_t now_ms, uint64_t bytes)
{
    p->bytes += bytes;
    if (now_ms - p->since_ms < SAMPLE_MS)
        return;
    p->recent = (p->recent + p->bytes * 1000 / passed(p, now_ms)) / 2;
    p->rate = average(p, now_ms);
    pace_start(p, now_ms);
}

uint64_t pace_rate(const struct pace *p, uint64_t now_ms, bool is_asked)
{
    if (p->rate == 0)
        return p->bytes * 1000 / passed(p, now_ms);
    /* A short gap is only the next packet on its way. */
    if (!is_asked || passed(p, now_ms) < 4 * SAMPLE_MS)
        return p->rate;
    return average(p, now_ms);
}

uint64_t pace_piece_ms(const struct pace *p)
{
    uint64_t ms = PLAN_PIECE_RTTS * p->rtt_ms;

    return ms > PLAN_PIECE_MS ? ms : PLAN_PIECE_MS;
}

uint64_t pace_piece(const struct pace *p, uint64_t now_ms, bool is_asked)
{
    uint64_t first = p->rtt_ms * PLAN_PIECE_FIRST_RATE;
    uint64_t rate = pace_rate(p, now_ms, is_asked);
    uint64_t piece;

    if (rate < p->recent)
        rate = p->recent;
    piece = rate / 1000 * pace_piece_ms(p);
    if (first < PLAN_PIECE_FIRST)
        first = PLAN_PIECE_FIRST;
    if (first > PLAN_PIECE_MAX)
        first = PLAN_PIECE_MAX;
    if (p->piece == 0)
        return first;
    if (piece > p->piece * PLAN_PIECE_GROWTH)
        piece = p->piece * PLAN_PIECE_GROWTH;
    if (p->rtt_ms < PLAN_NEAR_RTT_MS && piece > PLAN_PIECE_NEAR_MAX)
        piece = PLAN_PIECE_NEAR_MAX;
    /* The time of a few bytes tells the round trip, not the rate. */
    if (p->is_gap && piece < first)
        return first;
    if (piece < PLAN_PIECE_MIN)
        return PLAN_PIECE_MIN;
    return piece < PLAN_PIECE_MAX ? piece : PLAN_PIECE_MAX;
}

void pace_asked(struct pace *p, uint64_t wished, uint64_t asked)
{
    p->piece = wished;
    p->is_gap = asked < wished / 2;
}

/* ---- slow sources -------------------------------------------------------*/

void scheduler_idle(struct scheduler *c, uint64_t now, size_t source)
{
    struct scheduler_source *s = &c->source[source];

    if (s->silent_ms != UINT64_MAX)
        s->silence_ms += now - s->silent_ms;
    pace_stop(&s->pace, now);
    s->quiet_ms = s->silent_ms = UINT64_MAX;
}

void scheduler_bytes(struct scheduler *c, uint64_t now, size_t source)
{
    c->source[source].silent_ms = now;
    c->source[source].silence_ms = 0;
}

uint64_t scheduler_rate(const struct scheduler *c, size_t source, uint64_t now)
{
    const struct scheduler_source *s = &c->source[source];

    return pace_rate(&s->pace, now, s->quiet_ms != UINT64_MAX);
}

uint64_t scheduler_others(const struct scheduler *c, size_t source,
                          uint64_t now)
{
    uint64_t rate[FETCH_MAX_SOURCES];
    size_t n = 0;

    for (size_t i = 0; i < c->sources; i++) {
        const struct scheduler_source *s = &c->source[i];
        uint64_t r = scheduler_rate(c, i, now);
        size_t k = n;

        if (i == source || s->small_units > 0 || s->got_units == 0 ||
            now - s->got_ms >= SCHEDULER_SLOW_MS ||
            (scheduler_is_outside(c, source) && !scheduler_is_outside(c, i)))
            continue;
        for (; k > 0 && rate[k - 1] > r; k--)
            rate[k] = rate[k - 1];
        rate[k] = r;
        n++;
    }
    return n > 0 ? rate[n / 2] : 0;
}

bool scheduler_is_too_slow(const struct scheduler *c, uint64_t now,
                           size_t source, uint64_t grace_ms, uint64_t available)
{
    const struct source_trial *t = &c->source[source].trial;

    return source_is_too_slow(max_u64(t->received, t->verified),
                              now - t->since_ms, grace_ms, available);
}

bool scheduler_fails_trial(struct scheduler *c, uint64_t now, size_t source,
                           uint64_t grace_ms, uint64_t available)
{
    struct source_trial *t = &c->source[source].trial;

    if (scheduler_is_too_slow(c, now, source, grace_ms, available))
        return true;
    if (now - t->since_ms >= grace_ms && t->verified > 0)
        *t = (struct source_trial){.since_ms = now};
    return false;
}

static void demote(struct scheduler *c, uint64_t now, size_t source,
                   struct fetch_actions *a)
{
    scheduler_drop_requests(c, now, source, a);
    c->source[source].small_units = 1;
}

/* While a short read waits, the other sources are idle, so their median is unknown. The rules for a
 * site have their own timeout. */
static bool delays_read(const struct scheduler *c, uint64_t now, size_t source)
{
    uint64_t grace_ms =
        READ_GRACE_PIECES * pace_piece_ms(&c->source[source].pace);

    for (size_t i = 0; i < c->requests_len; i++)
        if (c->requests[i].source == source && c->requests[i].is_read)
            return !scheduler_is_neighbour(c, source) &&
                   scheduler_is_too_slow(
                       c, now, source, grace_ms,
                       scheduler_replacement_rate(c, now, source));
    return false;
}

static void judge_source(struct scheduler *c, uint64_t now, size_t source,
                         struct fetch_actions *a)
{
    struct scheduler_source *s = &c->source[source];

    if (s->silence_ms + (now - s->silent_ms) >= c->cfg.stall_ms &&
        s->silence_ms > 0) {
        scheduler_fail_source(c, now, source, ERR_TIMEOUT, a);
        return;
    }
    if (scheduler_follows_swarm(c, source))
        scheduler_pause_slow(c, now, source, a);
    else if (delays_read(c, now, source) ||
             (s->small_units == 0 &&
              scheduler_fails_trial(c, now, source, SCHEDULER_SLOW_MS,
                                    scheduler_others(c, source, now))))
        demote(c, now, source, a);
}

void scheduler_compare(struct scheduler *c, uint64_t now,
                       struct fetch_actions *a)
{
    c->tick_ms = now + SCHEDULER_TICK_MS;
    c->is_plan_stale = c->is_all_stale = true;
    for (size_t i = 0; i < c->sources; i++) {
        if (c->source[i].state != FETCH_ASKING)
            continue;
        if (!c->is_paced && c->spare == NULL) {
            judge_source(c, now, i, a);
            continue;
        }
        /* This node delays the data: the time does not count. */
        c->source[i].quiet_ms = now;
        scheduler_bytes(c, now, i);
        if (c->is_paced)
            c->source[i].trial = (struct source_trial){.since_ms = now};
        else
            scheduler_pause_trickle(c, now, i, a);
    }
}

/* A request to a demoted source ended well: the time it took decides on the
 * size of the next. */
static void grade_source(struct scheduler *c, uint64_t now,
                         const struct scheduler_request *q)
{
    struct scheduler_source *s = &c->source[q->source];

    if (s->small_units == 0 || q->is_zeros)
        return;
    if (now - q->asked_ms > pace_piece_ms(&s->pace)) {
        s->small_units = (s->small_units + 1) / 2;
        return;
    }
    s->small_units *= 2;
    if (s->small_units * c->cfg.unit_bytes >= PLAN_PIECE_MIN)
        s->small_units = 0;
}

/* ---- units that came ----------------------------------------------------*/

/* Of a sequence the mean size of a child so far is the guess for the next. */
static void learn_size(struct scheduler *c, const struct fetch_event *ev)
{
    if (!c->cfg.is_sequence)
        return;
    c->got_units += ev->end - ev->begin;
    c->got_bytes += ev->bytes;
    c->cfg.unit_bytes = c->got_bytes / c->got_units + 1;
}

static void credit_request(struct scheduler *c, uint64_t now,
                           struct scheduler_request *q,
                           const struct fetch_event *ev, uint64_t fresh)
{
    struct scheduler_source *s = &c->source[q->source];
    uint64_t before = q->wire_units;
    uint64_t bytes = c->cfg.is_sequence
                         ? ev->bytes
                         : (ev->end - ev->begin) * c->cfg.unit_bytes;
    enum err e;

    learn_size(c, ev);
    /* Answers are in order: units that were passed over will not come. */
    e = ranges_clip(&q->wire, ev->end, UINT64_MAX);
    assert(e == ERR_OK);
    q->wire_units = ranges_count(&q->wire);
    if (2 * before >= q->asked_units && 2 * q->wire_units < q->asked_units)
        c->is_plan_stale = true;
    if (!q->is_zeros)
        pace_got(&s->pace, now, bytes);
    s->trial.verified += bytes;
    scheduler_bytes(c, now, q->source);
    s->quiet_ms = s->got_ms = now;
    s->got_units += fresh;
    q->got_units += fresh;
    s->is_lost = false;
    s->reconnects = 0;
    backoff_reset(&s->backoff);
}

/* Nothing is wanted of it, and other requests have brought what it would bring
 * next. Before that it may still be the first to bring it. */
static bool is_useless(const struct scheduler *c,
                       const struct scheduler_request *q)
{
    return ranges_is_empty(&q->units) && !ranges_is_empty(&q->wire) &&
           !ranges_has(&c->missing, q->wire.at[0].begin);
}

enum err scheduler_got(struct scheduler *c, uint64_t now,
                       const struct fetch_event *ev, struct fetch_actions *a)
{
    uint64_t fresh = plan_count_in(&c->missing, ev->begin, ev->end);
    size_t i = scheduler_find_request(c, ev->id);
    enum err e;

    if (i < c->requests_len)
        credit_request(c, now, &c->requests[i], ev, fresh);
    if (fresh > 0)
        c->hope_ms = now;
    e = scheduler_note_taken(c, ev);
    if (e == ERR_OK)
        e = ranges_remove(&c->missing, ev->begin, ev->end);
    if (e == ERR_OK)
        e = ranges_remove(&c->free, ev->begin, ev->end);
    for (i = 0; e == ERR_OK && i < c->requests_len; i++)
        e = ranges_remove(&c->requests[i].units, ev->begin, ev->end);
    for (i = c->requests_len; e == ERR_OK && i-- > 0;) {
        if (!is_useless(c, &c->requests[i]))
            continue;
        scheduler_act(a, FETCH_DROP)->id = c->requests[i].id;
        scheduler_remove_request(c, now, i);
    }
    return e;
}

/* ---- the number of units ------------------------------------------------*/

static bool is_requested(const struct scheduler *c, uint64_t unit)
{
    for (size_t i = 0; i < c->requests_len; i++)
        if (ranges_has(&c->requests[i].units, unit))
            return true;
    return false;
}

/* The request for the last unit now knows its number. The answer may have been
 * the last chunk alone, which is not all of that unit. */
static enum err assign_last(struct scheduler *c, uint64_t last)
{
    struct scheduler_request *q = c->requests;
    enum err e;

    while (q < c->requests + c->requests_len && !q->wants_last)
        q++;
    if (q == c->requests + c->requests_len || is_requested(c, last) ||
        !ranges_has(&c->missing, last))
        return ERR_OK;
    e = ranges_add(&q->units, last, last + 1);
    if (e == ERR_OK)
        e = ranges_add(&q->wire, last, last + 1);
    q->wire_units = ranges_count(&q->wire);
    q->asked_units++;
    q->is_last_hoped = true;
    return e == ERR_OK ? ranges_remove(&c->free, last, last + 1) : e;
}

enum err scheduler_count(struct scheduler *c, uint64_t units)
{
    enum err e = ranges_clip(&c->missing, 0, units);

    if (e == ERR_OK)
        e = ranges_clip(&c->free, 0, units);
    for (size_t i = 0; e == ERR_OK && i < c->requests_len; i++) {
        e = ranges_clip(&c->requests[i].units, 0, units);
        if (e == ERR_OK)
            e = ranges_clip(&c->requests[i].wire, 0, units);
        c->requests[i].wire_units = ranges_count(&c->requests[i].wire);
    }
    /* With a known end each downloader can begin at a place of its own. */
    for (size_t i = 0; i < c->sources && !c->is_count_known; i++)
        c->source[i].cursor = UINT64_MAX;
    if (!c->is_count_known)
        c->is_plan_stale = c->is_all_stale = true;
    c->is_count_known = true;
    return e == ERR_OK && units > 0 ? assign_last(c, units - 1) : e;
}

/* ---- requests that ended ------------------------------------------------*/

/* Did it leave out units that are still missing? */
static bool owes_units(const struct scheduler *c, struct scheduler_request *q)
{
    enum err e = ERR_OK;

    if (q->is_last_hoped && !ranges_is_empty(&q->wire))
        e = ranges_clip(&q->wire, 0, q->wire.at[q->wire.len - 1].end - 1);
    assert(e == ERR_OK);
    for (size_t i = 0; i < q->wire.len; i++)
        if (ranges_has_any(&c->missing, q->wire.at[i].begin, q->wire.at[i].end))
            return true;
    return false;
}

/* For a while the source counts as lacking what it did not bring, of a sequence
 * only `unit`. After several empty answers in a row it counts as lacking
 * everything, each time for longer. */
static enum err note_lacks(struct scheduler *c, uint64_t now,
                           const struct scheduler_request *q, uint64_t unit)
{
    struct scheduler_source *s = &c->source[q->source];
    unsigned most = c->cfg.is_sequence ? EMPTY_CHILDREN : EMPTY_ANSWERS;
    uint64_t ms = LACKS_MS;
    enum err e = ERR_OK;

    s->empty_answers = q->got_units > 0 ? 0 : s->empty_answers + 1;
    if (ranges_is_empty(&s->lacks))
        s->lacks_until_ms = now + ms;
    if (unit != UINT64_MAX)
        e = ranges_add(&s->lacks, unit, unit + 1);
    for (size_t i = 0; e == ERR_OK && unit == UINT64_MAX && i < q->wire.len;
         i++)
        e = ranges_add(&s->lacks, q->wire.at[i].begin, q->wire.at[i].end);
    if (e != ERR_OK || s->empty_answers < most)
        return e;
    for (unsigned n = most; n < s->empty_answers && ms < LACKS_MAX_MS; n++)
        ms *= 2;
    s->lacks_until_ms = now + ms;
    return ranges_add(&s->lacks, 0, UINT64_MAX);
}

enum err scheduler_ended(struct scheduler *c, uint64_t now,
                         const struct fetch_event *ev, struct fetch_actions *a)
{
    size_t i = scheduler_find_request(c, ev->id), source;
    enum err e = ev->err, result = ERR_OK;
    bool is_one;

    if (i == c->requests_len)
        return ERR_OK;
    source = c->requests[i].source;
    if (e == ERR_OK && owes_units(c, &c->requests[i]))
        e = ERR_TRUNCATED;
    if (e == ERR_OK) {
        c->source[source].empty_answers = 0;
        grade_source(c, now, &c->requests[i]);
        scheduler_note_duration(c, now, &c->requests[i]);
    }
    if (e == ERR_NOT_FOUND || e == ERR_TRUNCATED) {
        if (c->requests[i].is_zeros)
            scheduler_forget_zeros(c, source);
        if (c->swarm[source].is_holder)
            scheduler_note_incomplete(c, source);
        is_one = c->cfg.is_sequence && e == ERR_NOT_FOUND;
        result = note_lacks(c, now, &c->requests[i],
                            is_one ? ev->begin : UINT64_MAX);
        e = ERR_OK;
    }
    /* Its other requests may still bring something. */
    if (e == ERR_MISMATCH)
        c->source[source].is_liar = true;
    scheduler_remove_request(c, now, i);
    /* A neighbour that was silent is tried again, or its share would enter the site twice. */
    if (e == ERR_CLOSED ||
        (e == ERR_TIMEOUT && scheduler_is_neighbour(c, source))) {
        scheduler_drop_requests(c, now, source, a);
        scheduler_connection_lost(c, now, source, a);
    } else if (e != ERR_OK && e != ERR_CANCELLED && e != ERR_MISMATCH) {
        scheduler_fail_source(c, now, source, e, a);
    }
    return result;
}

/* ---- what sources hold --------------------------------------------------*/

/* Units that the source did not hold before are not lacking any more. */
static enum err note_gain(struct scheduler *c, uint64_t now,
                          struct scheduler_source *s,
                          const struct ranges *before)
{
    struct ranges more;
    enum err e;

    ranges_init(&more);
    e = ranges_copy(&more, &s->holds);
    if (e == ERR_OK)
        e = ranges_subtract(&more, before);
    if (e == ERR_OK && !ranges_is_empty(&more)) {
        c->hope_ms = now;
        s->empty_answers = 0;
        e = ranges_subtract(&s->lacks, &more);
    }
    ranges_clear(&more);
    return e;
}

static enum err set_part(struct scheduler *c, uint64_t now,
                         struct scheduler_source *s, const struct ranges *units)
{
    struct ranges before = s->holds;
    enum err e;

    ranges_init(&s->holds);
    e = ranges_copy(&s->holds, units);
    if (e == ERR_OK && s->holds.len > FETCH_MAX_HOLDS)
        s->holds.len = FETCH_MAX_HOLDS;
    if (e == ERR_OK)
        e = note_gain(c, now, s, &before);
    ranges_clear(&before);
    s->holds_all = false;
    return e;
}

enum err scheduler_holds(struct scheduler *c, uint64_t now, size_t source,
                         const struct ranges *units)
{
    struct scheduler_source *s = &c->source[source];
    enum err e = ERR_OK;

    assert(source < c->sources);
    if (units != NULL) {
        e = set_part(c, now, s, units);
    } else if (!s->holds_all) {
        s->holds_all = true;
        s->holds.len = 0;
        s->lacks.len = 0;
        s->empty_answers = 0;
        c->hope_ms = now;
    }
    s->holds_known = true;
    c->is_rarity_stale = c->is_plan_stale = s->is_stale = true;
    return e;
}

/* The rule of which peer is asked for which part: scheduler_ask().
 *
 * Short reads come first: see "short reads" below. Runs of zeros have requests of their
 * own, which the rules here ignore: see scheduler_zeros.c. Sources outside the site do not
 * get the units that neighbours can bring: see scheduler_site.c. A rationed source gets only
 * what it has granted: see scheduler_swarm.c.
 *
 * Each source has up to two requests in flight, each as large as what it brings
 * in PLAN_PIECE_MS. Every source with room gets the first of these that there
 * is:
 *
 *   1. units that a reader waits for, and that another source delays  rescue()
 *   2. free units, chosen by plan.c in this order: urgent; early; the next of
 *      the reader; rare; following the last request; at random    ask_piece()
 *   3. without any request: the tail of the request that would end last, if
 *      that saves a fifth of the time                                steal()
 *
 * A child of a sequence cannot come from two sources, so case 3 instead replaces
 * a source that is too slow: replace_slow().
 *
 * In cases 1 and 3 two sources may bring the same units, and the first to do so
 * counts. At most a quarter of the blob and TWICE_MIN units are requested
 * twice. */
#include <assert.h>

#include "transfers/scheduler.h"

#define STEAL_TRIES 4    /* requests looked at, the last to end first */
#define STEAL_MS 250     /* a request that ends sooner is left alone */
#define RESCUE_MS 800    /* a reader waits so long for one request */
#define RARITY_MS 200    /* rarity is counted at most so often, */
#define RARITY_RANGES 16 /* or at any time with so few ranges */
#define TWICE_MIN 1024   /* units, see above */

/* See "short reads". */
#define READ_LATE_MS 150       /* what is in flight delays a read by so much */
#define READ_PAUSE_MS 20       /* the next read may come so soon */
#define READS_OVER_MS 1000     /* the reader has stopped reading */
#define REST_MS 50             /* what nobody waits for gets so much time, */
#define REST_EVERY_MS 1000     /* so often, while reads follow each other */
#define READS_FAST (64u << 20) /* bytes per second: nothing delays a read */

/* ---- one request --------------------------------------------------------*/

/* What a source holds; NULL: everything, or not known. */
static const struct ranges *held_by(const struct scheduler_source *s)
{
    return s->holds_known && !s->holds_all ? &s->holds : NULL;
}

/* No request for the last unit is in flight, or only an old one or one to a
 * slow source. */
static bool is_last_wanted(const struct scheduler *c, uint64_t now)
{
    if (c->is_count_known)
        return false;
    for (size_t i = 0; i < c->requests_len; i++)
        if (c->requests[i].wants_last &&
            now - c->requests[i].asked_ms < SCHEDULER_SLOW_MS / 2 &&
            c->source[c->requests[i].source].small_units == 0)
            return false;
    return true;
}

enum err scheduler_request(struct scheduler *c, uint64_t now, size_t source,
                           struct ranges *units, struct fetch_actions *a)
{
    struct scheduler_source *s = &c->source[source];
    struct scheduler_request q = {
        .id = c->last_id + 1,
        .source = source,
        .deadline_ms = now + c->cfg.first_byte_ms,
        .units = *units,
        .asked_ms = now,
        .wants_last = is_last_wanted(c, now),
    };
    struct fetch_action *act;
    enum err e;

    ranges_init(&q.wire);
    e = ranges_copy(&q.wire, units);
    if (e != ERR_OK) {
        ranges_clear(&q.wire);
        ranges_clear(units);
        return e;
    }
    q.wire_units = q.asked_units = ranges_count(&q.wire);
    if (c->requests_len == 0)
        c->tick_ms = now + SCHEDULER_TICK_MS;
    c->last_id = q.id;
    c->requests[c->requests_len] = q;
    act = scheduler_act(a, FETCH_ASK);
    act->source = source;
    act->id = q.id;
    /* Not `units`: another request may take some of them in this step. */
    act->units = &c->requests[c->requests_len++].wire;
    act->wants_last = q.wants_last;
    s->state = FETCH_ASKING;
    s->is_barren = false;
    if (s->quiet_ms == UINT64_MAX) {
        /* The trial spans consecutive requests, because each may be stolen before it ends. */
        if (s->pace.since_ms < now || s->small_units > 0 ||
            scheduler_follows_swarm(c, source))
            s->trial = (struct source_trial){.since_ms = now};
        pace_start(&s->pace, now);
        s->quiet_ms = s->silent_ms = now;
    }
    return ERR_OK;
}

static uint64_t in_units(const struct scheduler *c, uint64_t bytes)
{
    uint64_t n = bytes / c->cfg.unit_bytes;

    return n > 0 ? n : 1;
}

/* A slow source does not get what a reader waits for. */
static bool is_fast_enough(const struct scheduler *c, size_t source,
                           uint64_t now)
{
    return c->source[source].small_units == 0 ||
           (scheduler_others(c, source, now) == 0 &&
            scheduler_replacement_rate(c, now, source) == 0);
}

/* ---- short reads --------------------------------------------------------*/

/* A virtual machine reads a little here and there, and waits for each read. So
 * these units are asked for at once, however many requests are in flight, and
 * the rest of the blob must not delay them:
 *
 * - Requests that would delay a new read by more than READ_LATE_MS are dropped.
 * - While reads wait or follow each other, nothing else is requested, but for
 *   REST_MS in each REST_EVERY_MS, so that the transfer ends some day. A source that
 *   reads keep busy does not get that either: they bring it to its end by themselves.
 * - After that a source has one request, which lasts as long as nothing was read:
 *   a read that comes then waits at most as long as the reader has let pass.
 * - After READS_OVER_MS all is as without reads.
 *
 * Urgent and early units, and those that a reader in order waits for, are requested
 * all the time, in pieces of REST_MS. A source that is fast enough delays no read. */

static bool are_reads_waiting(const struct scheduler *c)
{
    for (size_t i = 0; i < c->reads.len; i++)
        if (ranges_has_any(&c->missing, c->reads.at[i].begin,
                           c->reads.at[i].end))
            return true;
    return false;
}

static void note_reads(struct scheduler *c, uint64_t now)
{
    bool is_waiting = are_reads_waiting(c);

    if (is_waiting || c->are_reads_waiting)
        c->read_ms = now;
    c->are_reads_waiting = is_waiting;
}

/* How long nothing was read; UINT64_MAX: the reader has stopped. */
static uint64_t silent_ms(const struct scheduler *c, uint64_t now)
{
    if (c->read_ms == UINT64_MAX || now - c->read_ms >= READS_OVER_MS)
        return UINT64_MAX;
    return c->are_reads_waiting ? 0 : now - c->read_ms;
}

static bool is_any_free(const struct scheduler *c, const struct ranges *units)
{
    for (size_t i = 0; i < units->len; i++)
        if (ranges_has_any(&c->free, units->at[i].begin, units->at[i].end))
            return true;
    return false;
}

/* Does someone wait for other units as well? */
static bool is_rest_wanted(const struct scheduler *c)
{
    return c->reader_unit != UINT64_MAX || is_any_free(c, &c->urgent) ||
           is_any_free(c, &c->early);
}

/* How long a source needs for what it has been asked for. */
static uint64_t busy_ms(const struct scheduler *c, uint64_t now, size_t source)
{
    uint64_t rate = scheduler_rate(c, source, now), units = 0;

    for (size_t i = 0; i < c->requests_len; i++)
        if (c->requests[i].source == source && !c->requests[i].is_zeros)
            units += c->requests[i].wire_units;
    return units * c->cfg.unit_bytes * 1000 /
           (rate > 0 ? rate : PLAN_PIECE_FIRST);
}

/* Time that a request for other units may take; 0: none may be made now;
 * UINT64_MAX: no limit. */
static uint64_t rest_may_take_ms(const struct scheduler *c, uint64_t now,
                                 size_t source)
{
    uint64_t silent = silent_ms(c, now);

    if (silent == UINT64_MAX || scheduler_rate(c, source, now) >= READS_FAST)
        return UINT64_MAX;
    if (is_rest_wanted(c) || (now - c->rest_ms >= REST_EVERY_MS &&
                              busy_ms(c, now, source) < REST_MS))
        return silent > REST_MS ? silent : REST_MS;
    if (silent < READ_PAUSE_MS || c->source[source].state == FETCH_ASKING)
        return 0;
    return silent;
}

static uint64_t piece_bytes(const struct scheduler *c, uint64_t now,
                            size_t source)
{
    const struct scheduler_source *s = &c->source[source];
    uint64_t bytes = scheduler_follows_swarm(c, source)
                         ? scheduler_swarm_piece(c, now, source)
                         : pace_piece(&s->pace, now, s->quiet_ms != UINT64_MAX);
    uint64_t ms = rest_may_take_ms(c, now, source);
    uint64_t most = scheduler_rate(c, source, now) / 1000;

    if (ms == UINT64_MAX)
        return bytes;
    most = most > 0 ? most * ms : PLAN_PIECE_MIN;
    return bytes < most ? bytes : most;
}

bool scheduler_may_ask_rest(struct scheduler *c, uint64_t now, size_t source)
{
    uint64_t due;

    if (rest_may_take_ms(c, now, source) > 0)
        return true;
    due = c->rest_ms + REST_EVERY_MS;
    if (due < now + REST_MS)
        due = now + REST_MS;
    if (!c->are_reads_waiting && c->source[source].state != FETCH_ASKING &&
        c->read_ms + READ_PAUSE_MS < due)
        due = c->read_ms + READ_PAUSE_MS;
    if (due < c->rest_due_ms)
        c->rest_due_ms = due;
    return false;
}

/* When a source would answer a new request. */
static uint64_t answers_in_ms(const struct scheduler *c, uint64_t now,
                              size_t source)
{
    return c->source[source].pace.rtt_ms + busy_ms(c, now, source) +
           scheduler_read_penalty_ms(c, now, source) +
           (scheduler_is_rationed(c, source) ? READ_LATE_MS : 0);
}

/* The source that would bring one of `units` soonest, and which of them it has;
 * empty: none. */
static enum err find_server(const struct scheduler *c, uint64_t now,
                            const struct ranges *units, size_t *source,
                            struct ranges *out)
{
    uint64_t best = UINT64_MAX;
    struct ranges has;
    enum err e = ERR_OK;

    ranges_init(&has);
    for (size_t i = 0; e == ERR_OK && i < c->sources; i++) {
        const struct scheduler_source *s = &c->source[i];
        uint64_t ms = answers_in_ms(c, now, i);

        if ((s->state != FETCH_READY && s->state != FETCH_ASKING) ||
            s->is_liar || ms >= best || !is_fast_enough(c, i, now))
            continue;
        e = plan_held(units, held_by(s), &s->lacks, &has);
        if (e != ERR_OK || ranges_is_empty(&has))
            continue;
        e = ranges_copy(out, &has);
        best = ms;
        *source = i;
    }
    ranges_clear(&has);
    return e;
}

/* One request for all free units that short reads wait for; `done`: there was
 * none to make. */
static enum err serve_reads(struct scheduler *c, uint64_t now, bool *done,
                            struct fetch_actions *a)
{
    static const struct ranges none;
    struct ranges wanted, units;
    size_t source = 0;
    enum err e;

    ranges_init(&wanted);
    ranges_init(&units);
    e = plan_held(&c->free, &c->reads, &none, &wanted);
    if (e == ERR_OK)
        e = scheduler_withhold_reads(c, now, &wanted);
    if (e == ERR_OK && !ranges_is_empty(&wanted))
        e = find_server(c, now, &wanted, &source, &units);
    ranges_clear(&wanted);
    *done = e != ERR_OK || ranges_is_empty(&units);
    if (!*done)
        e = ranges_subtract(&c->free, &units);
    if (*done || e != ERR_OK) {
        ranges_clear(&units);
        return e;
    }
    e = scheduler_request(c, now, source, &units, a);
    if (e == ERR_OK)
        c->requests[c->requests_len - 1].is_read = a->at[a->len - 1].is_read =
            true;
    return e;
}

/* Requests that would delay a new read. */
static void drop_rest(struct scheduler *c, uint64_t now,
                      struct fetch_actions *a)
{
    for (size_t i = c->requests_len; i-- > 0;) {
        const struct scheduler_request *q = &c->requests[i];
        uint64_t rate = scheduler_rate(c, q->source, now);

        if (q->is_read || q->is_zeros || rate >= READS_FAST ||
            q->wire_units * c->cfg.unit_bytes * 1000 <= READ_LATE_MS * rate)
            continue;
        scheduler_act(a, FETCH_DROP)->id = q->id;
        scheduler_remove_request(c, now, i);
    }
}

enum err scheduler_read(struct scheduler *c, uint64_t now,
                        const struct ranges *units, struct fetch_actions *a)
{
    enum err e = ERR_OK;

    note_reads(c, now);
    c->reads.len = 0;
    if (units != NULL)
        e = ranges_copy(&c->reads, units);
    scheduler_follow_long_read(c);
    note_reads(c, now);
    if (e == ERR_OK)
        e = scheduler_release_reads(c);
    if (e == ERR_OK && c->are_reads_waiting && c->reader_unit == UINT64_MAX)
        drop_rest(c, now, a);
    return e;
}

/* ---- free units ---------------------------------------------------------*/

static enum err count_rarity(struct scheduler *c, uint64_t now)
{
    const struct ranges *part[FETCH_MAX_SOURCES];
    size_t n = 0, len = 0;
    enum err e;

    for (size_t i = 0; i < c->sources; i++) {
        const struct scheduler_source *s = &c->source[i];

        if (s->state == FETCH_FAILED || held_by(s) == NULL)
            continue;
        part[n++] = &s->holds;
        len += s->holds.len;
    }
    if (!c->is_rarity_stale || ranges_is_empty(&c->free) ||
        (now < c->rarity_ms && len > RARITY_RANGES))
        return ERR_OK;
    e = plan_rarity_count(&c->rarity, part, n);
    c->is_rarity_stale = e != ERR_OK;
    c->rarity_ms = now + RARITY_MS;
    return e;
}

/* Where the last request ended. If another node has got what is missing before
 * that place, it downloads there as well: then any other place is better. */
static uint64_t go_on_from(const struct scheduler *c, size_t source)
{
    uint64_t at = c->source[source].cursor;

    if (at != UINT64_MAX && at > 0 && ranges_has(&c->missing, at - 1) &&
        plan_rarity_of(&c->rarity, at - 1) > 0)
        return UINT64_MAX;
    return at;
}

/* Complete frames compress best, and a source can send the same frame to several nodes.
 * A request for half a frame or more is therefore rounded to complete frames. */
static uint64_t alignment_of(const struct scheduler *c, uint64_t *bytes)
{
    uint64_t frame = c->cfg.frame_bytes;

    if (frame == 0 || *bytes < frame / 2)
        return PLAN_PIECE_MIN;
    *bytes = (*bytes + frame / 2) / frame * frame;
    return frame;
}

/* Neighbours cannot divide a blob of unknown size, so one request from outside is enough. */
static bool must_await_size(const struct scheduler *c, uint64_t now,
                            size_t source)
{
    return scheduler_is_outside(c, source) && !c->is_count_known &&
           !is_last_wanted(c, now);
}

enum err scheduler_wish(struct scheduler *c, uint64_t now, size_t source,
                        struct plan_wish *out, struct ranges *free)
{
    static const struct ranges none;
    const struct scheduler_source *s = &c->source[source];
    bool is_fast = is_fast_enough(c, source, now);
    uint64_t bytes = piece_bytes(c, now, source);
    uint64_t align = alignment_of(c, &bytes);
    enum err e = scheduler_free_data(c, free);

    *out = (struct plan_wish){
        .free = free,
        .holds = held_by(s),
        .lacks = &s->lacks,
        .urgent = is_fast ? &c->urgent : &none,
        .early = is_fast ? &c->early : &none,
        .rarity = &c->rarity,
        .reader = is_fast ? c->reader_unit : UINT64_MAX,
        .window = in_units(c, PLAN_READER_BYTES),
        .start = go_on_from(c, source),
        .chance = scheduler_random(c->cfg.seed + source, c->chances),
        .piece = s->small_units > 0 ? s->small_units : in_units(c, bytes),
        .align = in_units(c, align),
        .max_ranges = c->cfg.max_ranges,
    };
    scheduler_shorten_wish(c, now, source, out);
    return e == ERR_OK ? scheduler_withhold(c, now, source, free, out) : e;
}

static enum err ask_piece(struct scheduler *c, uint64_t now, size_t source,
                          struct fetch_actions *a)
{
    struct scheduler_source *s = &c->source[source];
    uint64_t bytes = piece_bytes(c, now, source);
    struct ranges data = {0}, units = {0};
    struct plan_wish wish;
    enum err e;

    s->is_barren = ranges_is_empty(&c->free) || must_await_size(c, now, source);
    if (s->is_barren)
        return ERR_OK;
    (void)alignment_of(c, &bytes);
    e = scheduler_wish(c, now, source, &wish, &data);
    /* The holder would read a large piece for each getter, only to have it dropped. */
    if (scheduler_expects_rationing(c, source))
        wish.piece = wish.align = 1;
    if (e == ERR_OK && !ranges_is_empty(&data))
        e = scheduler_is_rationed(c, source)
                ? scheduler_plan_rationed(c, now, source, &wish, &units)
                : plan_piece(&wish, &units, &s->cursor);
    ranges_clear(&data);
    s->is_barren = ranges_is_empty(&units);
    if (e == ERR_OK && !s->is_barren)
        e = ranges_subtract(&c->free, &units);
    if (e != ERR_OK || s->is_barren) {
        ranges_clear(&units);
        return e;
    }
    c->chances++;
    c->rest_ms = now;
    scheduler_spend_spare(c, now, source,
                          ranges_count(&units) * c->cfg.unit_bytes);
    pace_asked(&s->pace, bytes, ranges_count(&units) * c->cfg.unit_bytes);
    return scheduler_request(c, now, source, &units, a);
}

/* Units that became free while a request of this source still brings them
 * belong to that request again. */
static enum err reclaim_units(struct scheduler *c, size_t source)
{
    static const struct ranges none;
    struct ranges back;
    enum err e = ERR_OK;

    ranges_init(&back);
    for (size_t i = 0; e == ERR_OK && i < c->requests_len; i++) {
        struct scheduler_request *q = &c->requests[i];

        if (q->source != source || q->is_zeros ||
            ranges_equal(&q->units, &q->wire))
            continue;
        e = plan_held(&c->free, &q->wire, &none, &back);
        if (e == ERR_OK)
            e = ranges_subtract(&c->free, &back);
        for (size_t k = 0; e == ERR_OK && k < back.len; k++)
            e = ranges_add(&q->units, back.at[k].begin, back.at[k].end);
    }
    ranges_clear(&back);
    return e;
}

/* ---- units of other requests --------------------------------------------*/

/* Bytes that a source brings until request `q` is complete. */
static uint64_t bytes_before_end(const struct scheduler *c,
                                 const struct scheduler_request *q)
{
    uint64_t units = 0;

    for (size_t i = 0; i < c->requests_len; i++)
        if (c->requests[i].source == q->source && c->requests[i].id <= q->id &&
            !c->requests[i].is_zeros)
            units += c->requests[i].wire_units;
    return units * c->cfg.unit_bytes;
}

/* UINT64_MAX: it is too early to say. */
static uint64_t ends_in_ms(const struct scheduler *c, uint64_t now,
                           const struct scheduler_request *q)
{
    uint64_t rate = scheduler_rate(c, q->source, now);

    if (rate == 0 && now - q->asked_ms < SCHEDULER_SLOW_MS / 2)
        return UINT64_MAX;
    return bytes_before_end(c, q) * 1000 / (rate > 0 ? rate : 1);
}

/* The units of a request that a source could bring as well. */
static enum err shared_units(const struct scheduler *c, size_t source,
                             const struct scheduler_request *q,
                             struct ranges *out)
{
    const struct scheduler_source *s = &c->source[source];

    return plan_held(&q->units, held_by(s), &s->lacks, out);
}

/* Move `units` from a request to a new one of `source`; owns them. */
static enum err take_over(struct scheduler *c, uint64_t now,
                          struct scheduler_request *q, size_t source,
                          struct ranges *units, struct fetch_actions *a)
{
    enum err e = ranges_subtract(&q->units, units);

    if (e != ERR_OK) {
        ranges_clear(units);
        return e;
    }
    c->twice += ranges_count(units);
    return scheduler_request(c, now, source, units, a);
}

/* How many units of a request, of at most `most`, a thief takes so that both
 * end together; 0 when that saves less than a fifth of the time. */
static uint64_t fair_share(const struct scheduler *c, uint64_t now,
                           size_t thief, const struct scheduler_request *q,
                           uint64_t most)
{
    uint64_t unit = c->cfg.unit_bytes, bytes = bytes_before_end(c, q);
    uint64_t slow = scheduler_rate(c, q->source, now);
    uint64_t fast = scheduler_rate(c, thief, now);
    uint64_t n, left_ms, mine_ms, all_ms;

    if (slow == 0)
        slow = 1;
    if (fast == 0)
        fast = slow;
    n = (bytes / unit * fast + (fast + slow) / 2) / (fast + slow);
    if (n > most)
        n = most;
    if (n > 0 && c->source[thief].small_units > 0)
        n = 1;
    all_ms = bytes * 1000 / slow;
    left_ms = (bytes - n * unit) * 1000 / slow;
    mine_ms = n * unit * 1000 / fast;
    if (left_ms < mine_ms)
        left_ms = mine_ms;
    return left_ms * 5 <= all_ms * 4 ? n : 0;
}

static enum err steal_from(struct scheduler *c, uint64_t now, size_t thief,
                           struct scheduler_request *q, bool *done,
                           struct fetch_actions *a)
{
    struct ranges has, units;
    uint64_t n;
    enum err e;

    ranges_init(&has);
    ranges_init(&units);
    e = shared_units(c, thief, q, &has);
    n = e == ERR_OK ? fair_share(c, now, thief, q, ranges_count(&has)) : 0;
    if (n > 0)
        e = plan_tail(&has, n, &units);
    ranges_clear(&has);
    if (n == 0 || e != ERR_OK) {
        ranges_clear(&units);
        return e;
    }
    *done = true;
    return take_over(c, now, q, thief, &units, a);
}

/* Of the requests of other sources that end before `before_ms` the last to
 * end; NULL: none takes long enough. */
static struct scheduler_request *ends_last(struct scheduler *c, uint64_t now,
                                           size_t thief, uint64_t before_ms,
                                           uint64_t *ms)
{
    struct scheduler_request *last = NULL;

    /* While units are free, other sources will have work soon, and asking twice
     * is worth it only for what takes long. */
    *ms = ranges_is_empty(&c->free) ? STEAL_MS : 2 * PLAN_PIECE_MS;
    /* Bytes between sites cost more than a short wait. */
    if (c->site.is_shared && scheduler_is_outside(c, thief))
        *ms = SCHEDULER_SLOW_MS;
    for (size_t i = 0; i < c->requests_len; i++) {
        struct scheduler_request *q = &c->requests[i];
        uint64_t in_ms;

        if (q->source == thief || q->is_zeros || ranges_is_empty(&q->units) ||
            q->asked_ms == now)
            continue;
        in_ms = ends_in_ms(c, now, q);
        if (in_ms == UINT64_MAX || in_ms >= before_ms || in_ms <= *ms)
            continue;
        *ms = in_ms;
        last = q;
    }
    return last;
}

static enum err steal(struct scheduler *c, uint64_t now, size_t thief,
                      struct fetch_actions *a)
{
    uint64_t before_ms = UINT64_MAX;
    bool done = false;
    enum err e = ERR_OK;

    for (int i = 0; e == ERR_OK && !done && i < STEAL_TRIES; i++) {
        struct scheduler_request *q =
            ends_last(c, now, thief, before_ms, &before_ms);

        if (q == NULL)
            break;
        e = steal_from(c, now, thief, q, &done, a);
    }
    return e;
}

/* Give an idle source the children of a source that is too slow compared with it. A demoted source
 * replaces none, so a child does not move back and forth. */
static enum err replace_slow(struct scheduler *c, uint64_t now, size_t idle,
                             struct fetch_actions *a)
{
    struct ranges units = {0};
    enum err e = ERR_OK;

    if (c->source[idle].state != FETCH_READY ||
        c->source[idle].small_units > 0 || scheduler_follows_swarm(c, idle) ||
        c->is_paced)
        return ERR_OK;
    for (size_t i = 0; e == ERR_OK && i < c->requests_len; i++) {
        const struct scheduler_request *q = &c->requests[i];
        /* Bytes between sites cost more than a short wait. */
        uint64_t grace_ms = scheduler_is_outside(c, idle)
                                ? SCHEDULER_SLOW_MS
                                : pace_piece_ms(&c->source[q->source].pace);

        if (q->asked_ms == now || ranges_is_empty(&q->units) ||
            !scheduler_is_too_slow(c, now, q->source, grace_ms,
                                   scheduler_rate(c, idle, now)))
            continue;
        e = shared_units(c, idle, q, &units);
        if (e != ERR_OK || !ranges_equal(&units, &q->units))
            continue;
        c->source[q->source].small_units = 1;
        scheduler_act(a, FETCH_DROP)->id = q->id;
        scheduler_remove_request(c, now, i);
        return scheduler_request(c, now, idle, &units, a);
    }
    ranges_clear(&units);
    return e;
}

/* ---- a reader -----------------------------------------------------------*/

/* The request of another source that delays the unit the reader waits for. */
static struct scheduler_request *find_delay(struct scheduler *c, uint64_t now,
                                            size_t source, uint64_t *unit)
{
    size_t i = 0;

    while (i < c->missing.len && c->missing.at[i].end <= c->reader_unit)
        i++;
    if (c->reader_unit == UINT64_MAX || i == c->missing.len)
        return NULL;
    *unit = c->missing.at[i].begin;
    if (*unit < c->reader_unit)
        *unit = c->reader_unit;
    for (i = 0; i < c->requests_len; i++)
        if (c->requests[i].source != source &&
            ranges_has(&c->requests[i].units, *unit))
            break;
    if (i == c->requests_len || now - c->requests[i].asked_ms < RESCUE_MS)
        return NULL;
    return &c->requests[i];
}

static enum err rescue(struct scheduler *c, uint64_t now, size_t source,
                       bool *done, struct fetch_actions *a)
{
    uint64_t unit, len = in_units(c, PLAN_PIECE_MIN);
    struct scheduler_request *q = find_delay(c, now, source, &unit);
    struct ranges units;
    enum err e;

    if (q == NULL || !is_fast_enough(c, source, now) ||
        scheduler_follows_swarm(c, source))
        return ERR_OK;
    ranges_init(&units);
    e = shared_units(c, source, q, &units);
    if (e == ERR_OK)
        e = ranges_clip(&units, unit, unit + len);
    if (e != ERR_OK || ranges_is_empty(&units)) {
        ranges_clear(&units);
        return e;
    }
    *done = true;
    return take_over(c, now, q, source, &units, a);
}

/* ---- all sources --------------------------------------------------------*/

/* No request is in flight, or one of which less than half is to come, or one so short
 * that the source would soon be without work. */
static bool has_room(const struct scheduler *c, uint64_t now, size_t source)
{
    const struct scheduler_source *s = &c->source[source];
    const struct scheduler_request *only = NULL;
    size_t n = 0;

    if (c->requests_len == c->cfg.max_requests || s->is_liar)
        return false;
    if ((s->state == FETCH_READY || s->state == FETCH_ASKING) &&
        scheduler_follows_swarm(c, source))
        return scheduler_swarm_has_room(c, now, source);
    if (s->state == FETCH_READY)
        return true;
    if (s->state != FETCH_ASKING || s->small_units > 0)
        return false;
    for (size_t i = 0; i < c->requests_len; i++)
        if (c->requests[i].source == source && !c->requests[i].is_zeros) {
            only = &c->requests[i];
            n++;
        }
    if (n == 0)
        return true;
    if (c->spare != NULL)
        return n < scheduler_background_depth(c, source);
    return n == 1 && (2 * only->wire_units < only->asked_units ||
                      only->asked_units * c->cfg.unit_bytes < PLAN_PIECE_MIN);
}

static enum err ask_source(struct scheduler *c, uint64_t now, size_t source,
                           struct fetch_actions *a)
{
    bool done = false;
    enum err e = reclaim_units(c, source);

    if (e == ERR_OK)
        e = rescue(c, now, source, &done, a);
    if (e == ERR_OK && !done)
        e = count_rarity(c, now);
    if (e == ERR_OK && !done)
        e = ask_piece(c, now, source, a);
    return e;
}

/* As many requests as there is room for. */
static enum err fill_source(struct scheduler *c, uint64_t now, size_t source,
                            struct fetch_actions *a)
{
    size_t before;
    enum err e = ERR_OK;

    /* The source must be considered again when the end of another request makes room. */
    if (scheduler_follows_swarm(c, source))
        c->source[source].is_barren &= has_room(c, now, source);
    do {
        before = c->requests_len;
        if (has_room(c, now, source) &&
            scheduler_may_ask_rest(c, now, source) &&
            scheduler_has_spare(c, now, source))
            e = ask_source(c, now, source, a);
    } while (e == ERR_OK && c->requests_len > before);
    return e;
}

/* Not of a sequence: the source is in the middle of a child. */
static bool may_steal(struct scheduler *c)
{
    if (c->cfg.is_sequence)
        return false;
    if (c->twice_max == 0 && c->is_count_known)
        c->twice_max = TWICE_MIN + ranges_count(&c->missing) / 4;
    return !c->is_paced && c->spare == NULL &&
           c->requests_len < c->cfg.max_requests && c->twice < c->twice_max;
}

/* Has anything changed for it since there was no unit for it? */
static bool is_worth_asking(const struct scheduler *c, size_t source)
{
    const struct scheduler_source *s = &c->source[source];

    return c->is_all_stale || s->is_stale || !s->is_barren;
}

static enum err find_free(struct scheduler *c)
{
    enum err e = ERR_OK;

    if (!c->is_free_stale)
        return ERR_OK;
    e = ranges_copy(&c->free, &c->missing);
    for (size_t i = 0; e == ERR_OK && i < c->requests_len; i++)
        e = ranges_subtract(&c->free, &c->requests[i].units);
    c->is_free_stale = e != ERR_OK;
    return e;
}

/* Every missing unit is free, or in exactly one request. */
static bool is_balanced(const struct scheduler *c)
{
    uint64_t units = ranges_count(&c->free), all = ranges_count(&c->missing);

    if (all == UINT64_MAX)
        return units == UINT64_MAX;
    for (size_t i = 0; i < c->requests_len; i++)
        units += ranges_count(&c->requests[i].units);
    return units == all;
}

enum err scheduler_ask(struct scheduler *c, uint64_t now,
                       struct fetch_actions *a)
{
    bool is_served = false;
    size_t first;
    enum err e;

    scheduler_drop_late_reads(c, now, a);
    e = find_free(c);
    c->rest_due_ms = UINT64_MAX;
    note_reads(c, now);
    while (e == ERR_OK && !is_served && c->requests_len < c->cfg.max_requests)
        e = serve_reads(c, now, &is_served, a);
    if (e == ERR_OK)
        e = scheduler_ask_zeros(c, now, a);
    /* In a swarm, a new piece is often at several sources, so these take turns. They also do
     * in the background, where only one request is due at a time. */
    first = scheduler_is_in_swarm(c) || (c->spare != NULL && c->sources > 0)
                ? scheduler_random(c->cfg.seed, c->chances) % c->sources
                : 0;
    for (size_t i = first; e == ERR_OK && i < first + c->sources; i++)
        if (is_worth_asking(c, i % c->sources))
            e = fill_source(c, now, i % c->sources, a);
    for (size_t i = 0; e == ERR_OK && i < c->sources; i++)
        if (c->source[i].state == FETCH_READY && is_worth_asking(c, i) &&
            !scheduler_follows_swarm(c, i) && may_steal(c))
            e = steal(c, now, i, a);
    for (size_t i = 0; e == ERR_OK && c->cfg.is_sequence && i < c->sources; i++)
        e = replace_slow(c, now, i, a);
    if (e == ERR_OK)
        e = scheduler_send_demands(c, now, a);
    for (size_t i = 0; i < c->sources; i++)
        c->source[i].is_stale = false;
    scheduler_time_reads(c);
    c->is_plan_stale = c->is_all_stale = false;
    assert(e != ERR_OK || is_balanced(c)); /* invariant 3 */
    return e;
}

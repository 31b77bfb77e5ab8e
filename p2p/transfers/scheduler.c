/* One step of a fetch: an event changes the state, then go_on() finds what to
 * do next.
 *
 *     START      dial the first source
 *     CONNECTED  scheduler_ask() gives it a request
 *     GOT ...    less is missing
 *     COUNT      units beyond the end are not missing
 *     ENDED OK   the next request, until nothing is missing: DONE
 *
 * A source that fails goes through scheduler_fail_source(); go_on() then finds
 * other sources, or ends the fetch. All other errors are failed allocations,
 * and end it as well. */
#include "transfers/scheduler.h"

#include <assert.h>

#include "base/minmax.h"

static size_t count_sources(const struct scheduler *c,
                            enum fetch_source_state state)
{
    size_t n = 0;

    for (size_t i = 0; i < c->sources; i++)
        n += c->source[i].state == state;
    return n;
}

struct fetch_action *scheduler_act(struct fetch_actions *a,
                                   enum fetch_action_kind kind)
{
    struct fetch_action *act = &a->at[a->len++];

    assert(a->len <= FETCH_MAX_ACTIONS);
    *act = (struct fetch_action){.kind = kind};
    return act;
}

uint64_t scheduler_random(uint64_t seed, uint64_t n)
{
    uint64_t x = seed + (n + 1) * UINT64_C(0x9e3779b97f4a7c15);

    x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
    return x ^ (x >> 31);
}

/* ---- the end of a request, and of a source ------------------------------*/

static void mark_failed(struct scheduler *c, size_t source, enum err e)
{
    c->source[source].state = FETCH_FAILED;
    c->source[source].err = e;
    c->is_rarity_stale = true;
}

size_t scheduler_find_request(const struct scheduler *c, uint32_t id)
{
    size_t i = 0;

    while (i < c->requests_len && c->requests[i].id != id)
        i++;
    return i;
}

static bool has_request(const struct scheduler *c, size_t source)
{
    for (size_t i = 0; i < c->requests_len; i++)
        if (c->requests[i].source == source)
            return true;
    return false;
}

void scheduler_remove_request(struct scheduler *c, uint64_t now, size_t i)
{
    struct scheduler_request *q = &c->requests[i];
    size_t source = q->source;
    struct scheduler_source *s = &c->source[source];

    /* What did not come is free again, and this source goes on from there. */
    if (!ranges_is_empty(&q->units)) {
        if (q->units.at[0].begin < s->cursor)
            s->cursor = q->units.at[0].begin;
        c->is_free_stale = c->is_all_stale = true;
    }
    c->is_plan_stale = s->is_stale = true;
    c->is_all_stale |= q->is_zeros;
    ranges_clear(&q->units);
    ranges_clear(&q->wire);
    *q = c->requests[--c->requests_len];
    if (has_request(c, source))
        return;
    if (s->is_liar)
        mark_failed(c, source, ERR_MISMATCH);
    else
        s->state = FETCH_READY;
    scheduler_idle(c, now, source);
}

void scheduler_drop_requests(struct scheduler *c, uint64_t now, size_t source,
                             struct fetch_actions *a)
{
    for (size_t i = c->requests_len; i-- > 0;) {
        if (source != SIZE_MAX && c->requests[i].source != source)
            continue;
        scheduler_act(a, FETCH_DROP)->id = c->requests[i].id;
        scheduler_remove_request(c, now, i);
    }
}

void scheduler_fail_source(struct scheduler *c, uint64_t now, size_t source,
                           enum err e, struct fetch_actions *a)
{
    scheduler_drop_requests(c, now, source, a);
    mark_failed(c, source, e);
}

/* ---- connections --------------------------------------------------------*/

static void pause_dialling(struct scheduler *c, uint64_t now, size_t source)
{
    struct scheduler_source *s = &c->source[source];
    uint64_t n = source * UINT64_C(1000) + s->backoff.failures;

    s->state = FETCH_WAITING;
    s->redial_ms =
        now + backoff_fail(&s->backoff, scheduler_random(c->cfg.seed, n));
}

static void note_loss(struct scheduler_source *s, uint64_t now)
{
    if (!s->is_lost)
        s->lost_ms = now;
    s->is_lost = true;
}

void scheduler_connection_lost(struct scheduler *c, uint64_t now, size_t source,
                               struct fetch_actions *a)
{
    struct scheduler_source *s = &c->source[source];

    if (s->reconnects == c->cfg.max_reconnects) {
        scheduler_fail_source(c, now, source, ERR_CLOSED, a);
        return;
    }
    /* Other requests on the same connection end by themselves. */
    if (s->state != FETCH_READY)
        return;
    s->reconnects++;
    if (s->is_lost && c->cfg.patience_ms > 0)
        pause_dialling(c, now, source);
    else
        s->state = FETCH_IDLE;
    note_loss(s, now);
}

/* Without a request a lost connection does not count against the source, unless
 * it is lost each time. */
static void on_disconnected(struct scheduler *c, uint64_t now, size_t source,
                            struct fetch_actions *a)
{
    struct scheduler_source *s = &c->source[source];

    if (s->state == FETCH_ASKING) {
        scheduler_drop_requests(c, now, source, a);
        scheduler_connection_lost(c, now, source, a);
    } else if (s->is_lost && now - s->lost_ms >= c->cfg.patience_ms) {
        scheduler_fail_source(c, now, source, ERR_CLOSED, a);
    } else {
        note_loss(s, now);
        pause_dialling(c, now, source);
    }
}

/* Can it be there again soon? Not if this node is what prevents it. */
static bool is_worth_redialling(const struct scheduler *c, uint64_t now,
                                size_t source, enum err e)
{
    const struct scheduler_source *s = &c->source[source];

    return s->is_lost && e != ERR_CLOSED && e != ERR_ACCESS &&
           now - s->lost_ms < c->cfg.patience_ms;
}

static void on_connection(struct scheduler *c, uint64_t now,
                          const struct fetch_event *ev, struct fetch_actions *a)
{
    struct scheduler_source *s = &c->source[ev->source];

    assert(ev->source < c->sources);
    if (ev->kind == FETCH_NOT_CONNECTED &&
        (s->state == FETCH_READY || s->state == FETCH_ASKING))
        on_disconnected(c, now, ev->source, a);
    if (s->state != FETCH_DIALLING)
        return;
    c->is_plan_stale = s->is_stale = true;
    if (ev->kind == FETCH_CONNECTED) {
        s->state = FETCH_READY;
        /* Perhaps by another path: its speed is measured anew. */
        s->pace = (struct pace){.rtt_ms = ev->begin};
        s->background = (struct background_source){0};
        scheduler_reset_swarm(c, ev->source);
    } else if (is_worth_redialling(c, now, ev->source, ev->err)) {
        pause_dialling(c, now, ev->source);
    } else {
        scheduler_fail_source(c, now, ev->source, ev->err, a);
    }
}

/* ---- other events -------------------------------------------------------*/

static void init_source(struct scheduler *c, size_t source)
{
    struct scheduler_source *s = &c->source[source];

    *s = (struct scheduler_source){
        .cursor = UINT64_MAX, .quiet_ms = UINT64_MAX, .silent_ms = UINT64_MAX};
    ranges_init(&s->lacks);
    ranges_init(&s->holds);
    if (c->cfg.redial_first_ms > 0)
        backoff_init(&s->backoff, c->cfg.redial_first_ms, c->cfg.redial_max_ms);
}

static void on_retry(struct scheduler *c, size_t source)
{
    struct scheduler_source *s = &c->source[source];
    bool is_reserve = s->is_reserve;

    assert(source < c->sources);
    if (s->state != FETCH_FAILED || s->err == ERR_MISMATCH)
        return;
    ranges_clear(&s->lacks);
    ranges_clear(&s->holds);
    ranges_clear(&s->zeros);
    init_source(c, source);
    s->is_reserve = is_reserve;
    c->is_rarity_stale = true;
}

static void on_bytes(struct scheduler *c, uint64_t now,
                     const struct fetch_event *ev)
{
    size_t i = scheduler_find_request(c, ev->id);

    if (i == c->requests_len)
        return;
    c->requests[i].deadline_ms =
        now + (ev->begin != 0 ? c->cfg.first_byte_ms : c->cfg.stall_ms);
    c->requests[i].is_stalled = false;
    c->source[c->requests[i].source].trial.received += ev->bytes;
    scheduler_bytes(c, now, c->requests[i].source);
}

static void on_lied(struct scheduler *c, uint32_t id)
{
    size_t i = scheduler_find_request(c, id);

    if (i < c->requests_len)
        c->source[c->requests[i].source].is_liar = true;
}

static void on_time(struct scheduler *c, uint64_t now, struct fetch_actions *a)
{
    for (size_t i = 0; i < c->requests_len; i++) {
        struct scheduler_request *q = &c->requests[i];

        if (q->is_stalled || now < q->deadline_ms)
            continue;
        q->is_stalled = true;
        scheduler_act(a, FETCH_STALLED)->id = q->id;
    }
}

/* NULL: none. */
static enum err add_units(struct ranges *to, const struct ranges *units)
{
    enum err e = ERR_OK;

    if (units == NULL)
        to->len = 0;
    for (size_t i = 0; e == ERR_OK && units != NULL && i < units->len; i++)
        e = ranges_add(to, units->at[i].begin, units->at[i].end);
    return e;
}

/* Events that change what every source can be asked for. */
static enum err on_new_plan(struct scheduler *c, uint64_t now,
                            const struct fetch_event *ev,
                            struct fetch_actions *a)
{
    c->is_plan_stale = c->is_all_stale = true;
    switch (ev->kind) {
    case FETCH_URGENT:
        return add_units(&c->urgent, ev->units);
    case FETCH_EARLY:
        return add_units(&c->early, ev->units);
    case FETCH_READER:
        c->reader_unit = ev->begin;
        return scheduler_read(c, now, ev->units, a);
    case FETCH_PACED:
        c->is_paced = ev->begin != 0;
        break;
    case FETCH_PAUSE:
        c->is_paused = true;
        scheduler_drop_requests(c, now, SIZE_MAX, a);
        break;
    default: /* FETCH_RESUME */
        c->is_paused = false;
        c->site.wait_ms = UINT64_MAX;
        c->hope_ms = now;
    }
    return ERR_OK;
}

static enum err on_source(struct scheduler *c, uint64_t now,
                          const struct fetch_event *ev)
{
    size_t source = c->sources++;

    assert(source < FETCH_MAX_SOURCES);
    init_source(c, source);
    c->source[source].is_reserve = ev->begin != 0;
    return ev->units != NULL ? scheduler_holds(c, now, source, ev->units)
                             : ERR_OK;
}

static enum err on_holds(struct scheduler *c, uint64_t now,
                         const struct fetch_event *ev, struct fetch_actions *a)
{
    enum err e;

    if (!c->source[ev->source].holds_known &&
        !c->swarm[ev->source].has_responded)
        c->swarm[ev->source].is_holder = c->cfg.may_swarm && ev->units == NULL;
    e = scheduler_holds(c, now, ev->source, ev->units);
    return e == ERR_OK ? scheduler_note_pending(c, now, ev, a) : e;
}

static enum err on_event(struct scheduler *c, uint64_t now,
                         const struct fetch_event *ev, struct fetch_actions *a)
{
    switch (ev->kind) {
    case FETCH_START:
        c->search_until_ms = now + c->cfg.wait_ms;
        c->hope_ms = now;
        break;
    case FETCH_CONNECTED:
    case FETCH_NOT_CONNECTED:
        on_connection(c, now, ev, a);
        break;
    case FETCH_BYTES:
        on_bytes(c, now, ev);
        break;
    case FETCH_GOT:
        return scheduler_got(c, now, ev, a);
    case FETCH_COUNT:
        c->site.units = ev->end;
        return scheduler_count(c, ev->end);
    case FETCH_ENDED:
        return scheduler_ended(c, now, ev, a);
    case FETCH_LIED:
        on_lied(c, ev->id);
        break;
    case FETCH_TIME:
        on_time(c, now, a);
        break;
    case FETCH_BROKEN:
        return ev->err;
    case FETCH_SOURCE:
        return on_source(c, now, ev);
    case FETCH_PLACE:
        c->site.source[ev->source].place = (enum fetch_place)ev->begin;
        c->site.source[ev->source].rank = ev->end;
        break;
    case FETCH_SHARE:
        scheduler_share(c, now, ev);
        break;
    case FETCH_INVITE:
        scheduler_invite(c, now, ev);
        break;
    case FETCH_CROWD:
        c->is_crowded = true;
        break;
    case FETCH_GRANT:
        return scheduler_note_grant(c, now, ev, a);
    case FETCH_RETRY:
        on_retry(c, ev->source);
        break;
    case FETCH_SEARCHED:
        c->search_until_ms = 0;
        break;
    case FETCH_HOLDS:
        return on_holds(c, now, ev, a);
    case FETCH_ZEROS:
        return scheduler_zeros(c, ev->source, ev->units);
    case FETCH_URGENT:
    case FETCH_EARLY:
    case FETCH_READER:
    case FETCH_PACED:
    case FETCH_PAUSE:
    case FETCH_RESUME:
        return on_new_plan(c, now, ev, a);
    }
    return ERR_OK;
}

/* ---- dialling -----------------------------------------------------------*/

/* It has a request, or could get one. */
static bool is_usable(const struct scheduler_source *s)
{
    return s->state == FETCH_ASKING ||
           (s->state == FETCH_READY && !s->is_barren);
}

static size_t count_usable(const struct scheduler *c)
{
    size_t n = 0;

    for (size_t i = 0; i < c->sources; i++) {
        /* If one outside source is idle because of the neighbours, others would be too. */
        if (c->source[i].state == FETCH_READY &&
            c->site.source[i].is_withheld && c->site.due_ms != UINT64_MAX)
            return c->cfg.want_sources;
        n += is_usable(&c->source[i]);
    }
    return n;
}

/* Dialled first: sources that hold something, then those that may. */
static int dial_rank(const struct scheduler_source *s)
{
    if (!s->holds_known)
        return 1;
    return s->holds_all || !ranges_is_empty(&s->holds) ? 0 : 2;
}

/* Neighbours are dialled at once, so a dead one must not delay other dials. */
static bool is_awaiting_dial(const struct scheduler *c, size_t source)
{
    return c->source[source].state == FETCH_DIALLING &&
           !scheduler_is_neighbour(c, source);
}

/* Reserves wait while another source has a request, is dialled or about to
 * be. */
static bool must_reserve_wait(const struct scheduler *c, uint64_t now)
{
    if (now < c->search_until_ms)
        return true;
    for (size_t i = 0; i < c->sources; i++) {
        const struct scheduler_source *s = &c->source[i];

        if (!s->is_reserve &&
            (s->state == FETCH_IDLE || is_awaiting_dial(c, i) || is_usable(s)))
            return true;
    }
    return false;
}

static size_t next_to_dial(const struct scheduler *c, uint64_t now)
{
    size_t best = c->sources;
    bool is_trusted_only = must_reserve_wait(c, now);

    for (size_t i = 0; i < c->sources; i++)
        if (c->source[i].state == FETCH_IDLE &&
            !(c->source[i].is_reserve && is_trusted_only) &&
            (best == c->sources ||
             dial_rank(&c->source[i]) < dial_rank(&c->source[best])))
            best = i;
    return best;
}

/* A blob that is small enough comes from the first source alone. */
static void widen(struct scheduler *c, uint64_t now)
{
    if (c->is_wide)
        return;
    if (c->widen_ms == UINT64_MAX)
        c->widen_ms = now + c->cfg.dial_stagger_ms;
    c->is_wide =
        now >= c->widen_ms ||
        (c->is_count_known &&
         ranges_count(&c->missing) > PLAN_PIECE_FIRST / c->cfg.unit_bytes);
}

/* The number of sources to dial now. */
static size_t dials_wanted(struct scheduler *c, uint64_t now)
{
    size_t usable = count_usable(c);
    size_t dialling = 0, most;

    for (size_t i = 0; i < c->sources; i++)
        dialling += is_awaiting_dial(c, i);
    if (usable == 0)
        return dialling == 0 || now >= c->next_dial_ms;
    widen(c, now);
    if (!c->is_wide || usable >= c->cfg.want_sources)
        return 0;
    most = c->cfg.want_sources - usable;
    if (most > c->cfg.max_dials)
        most = c->cfg.max_dials;
    return most > dialling ? most - dialling : 0;
}

static void dial(struct scheduler *c, uint64_t now, struct fetch_actions *a)
{
    bool is_invited_only = now < scheduler_invited_only_ms(c);

    for (size_t i = 0; i < c->sources; i++)
        if (c->source[i].state == FETCH_WAITING &&
            now >= c->source[i].redial_ms)
            c->source[i].state = FETCH_IDLE;
    for (size_t i = 0; i < c->sources; i++) {
        if (c->source[i].state != FETCH_IDLE ||
            !(scheduler_is_neighbour(c, i) ||
              (is_invited_only && c->swarm[i].is_invited)))
            continue;
        c->source[i].state = FETCH_DIALLING;
        scheduler_act(a, FETCH_DIAL)->source = i;
    }
    for (size_t n = is_invited_only ? 0 : dials_wanted(c, now); n > 0; n--) {
        size_t i = next_to_dial(c, now);

        if (i == c->sources)
            break;
        c->source[i].state = FETCH_DIALLING;
        c->next_dial_ms = now + c->cfg.dial_stagger_ms;
        scheduler_act(a, FETCH_DIAL)->source = i;
    }
}

/* ---- the end of the fetch -----------------------------------------------*/

/* Remove a request that this same step decided on. */
static bool take_back(struct fetch_actions *a, uint32_t id)
{
    for (size_t i = 0; i < a->len; i++) {
        if (a->at[i].kind != FETCH_ASK || a->at[i].id != id)
            continue;
        for (size_t k = i + 1; k < a->len; k++)
            a->at[k - 1] = a->at[k];
        a->len--;
        return true;
    }
    return false;
}

static void finish_fetch(struct scheduler *c, uint64_t now, enum err e,
                         struct fetch_actions *a)
{
    while (c->requests_len > 0) {
        if (!take_back(a, c->requests[0].id))
            scheduler_act(a, FETCH_DROP)->id = c->requests[0].id;
        scheduler_remove_request(c, now, 0);
    }
    for (size_t i = 0; i < c->sources; i++) {
        if (c->source[i].state != FETCH_DIALLING)
            continue;
        c->source[i].state = FETCH_IDLE;
        scheduler_act(a, FETCH_HANG_UP)->source = i;
    }
    /* With nothing missing it is a success, whatever else went wrong. */
    if (ranges_is_empty(&c->missing))
        e = ERR_OK;
    c->is_done = true;
    c->result = e;
    scheduler_act(a, FETCH_DONE)->err = e;
}

/* Of several failures the highest explains best why nothing came: a source
 * misbehaved, else a source could not be asked, else no source has it. */
static int failure_rank(enum err e)
{
    switch (e) {
    case ERR_OK:
        return 0;
    case ERR_NOT_FOUND:
        return 1;
    case ERR_CLOSED:
    case ERR_CANCELLED:
        return 2;
    case ERR_UNREACHABLE:
        return 3;
    case ERR_TIMEOUT:
        return 4;
    case ERR_MISMATCH:
        return 6;
    default:
        return 5;
    }
}

/* It brought something, or holds a part: it may have more soon. */
static bool is_growing(const struct scheduler_source *s)
{
    return s->state == FETCH_READY &&
           (s->got_units > 0 ||
            (s->holds_known && !s->holds_all && !ranges_is_empty(&s->holds)));
}

/* No source has a request, is dialled or is going to be. */
static bool is_starving(const struct scheduler *c)
{
    return c->requests_len == 0 && !c->is_paused &&
           c->rest_due_ms == UINT64_MAX && c->site.due_ms == UINT64_MAX &&
           count_sources(c, FETCH_DIALLING) == 0 &&
           count_sources(c, FETCH_WAITING) == 0 &&
           count_sources(c, FETCH_IDLE) == 0 && !scheduler_awaits_grant(c);
}

static uint64_t give_up_ms(const struct scheduler *c)
{
    uint64_t starve = c->hope_ms + c->cfg.starve_ms;

    for (size_t i = 0; i < c->sources; i++)
        if (is_growing(&c->source[i]))
            return starve > c->search_until_ms ? starve : c->search_until_ms;
    return c->search_until_ms;
}

static void give_up(struct scheduler *c, uint64_t now, struct fetch_actions *a)
{
    enum err e = ERR_NOT_FOUND;

    for (size_t i = 0; i < c->sources; i++) {
        if (c->source[i].state == FETCH_READY)
            scheduler_fail_source(c, now, i, ERR_NOT_FOUND, a);
        if (failure_rank(c->source[i].err) > failure_rank(e))
            e = c->source[i].err;
    }
    finish_fetch(c, now, e, a);
}

/* ---- a step -------------------------------------------------------------*/

/* After a while a source may have what it lacked. */
static void forget_lacks(struct scheduler *c, uint64_t now)
{
    for (size_t i = 0; i < c->sources; i++) {
        struct scheduler_source *s = &c->source[i];

        if (ranges_is_empty(&s->lacks) || now < s->lacks_until_ms)
            continue;
        s->lacks.len = 0;
        c->is_plan_stale = s->is_stale = true;
    }
}

static bool needs_ticks(const struct scheduler *c)
{
    return c->requests_len > 0 || scheduler_is_in_swarm(c);
}

static void go_on(struct scheduler *c, uint64_t now, struct fetch_actions *a)
{
    enum err e = ERR_OK;

    if (ranges_is_empty(&c->missing)) {
        finish_fetch(c, now, ERR_OK, a);
        return;
    }
    if (c->is_paused)
        return;
    forget_lacks(c, now);
    scheduler_site_tick(c, now);
    if (now >= c->tick_ms && needs_ticks(c))
        scheduler_compare(c, now, a);
    if (now >= c->rest_due_ms)
        c->is_plan_stale = c->is_all_stale = true;
    if (c->is_plan_stale)
        e = scheduler_ask(c, now, a);
    if (e != ERR_OK) {
        finish_fetch(c, now, e, a);
        return;
    }
    dial(c, now, a);
    if (is_starving(c) && now >= give_up_ms(c))
        give_up(c, now, a);
}

static uint64_t dial_due_ms(const struct scheduler *c)
{
    size_t next = next_to_dial(c, c->search_until_ms);

    if (next == c->sources)
        return UINT64_MAX;
    if (count_usable(c) == 0)
        return c->source[next].is_reserve &&
                       c->next_dial_ms < c->search_until_ms
                   ? c->search_until_ms
                   : c->next_dial_ms;
    return c->is_wide ? UINT64_MAX : c->widen_ms;
}

/* When go_on() has something to do without an event. */
static uint64_t go_on_due_ms(const struct scheduler *c)
{
    uint64_t due = UINT64_MAX;

    if (c->is_paused)
        return due;
    for (size_t i = 0; i < c->sources; i++) {
        const struct scheduler_source *s = &c->source[i];

        if (s->state == FETCH_WAITING)
            due = min_u64(due, s->redial_ms);
        if (s->state == FETCH_READY && !ranges_is_empty(&s->lacks))
            due = min_u64(due, s->lacks_until_ms);
    }
    if (needs_ticks(c))
        due = min_u64(due, c->tick_ms);
    due = min_u64(due, min_u64(c->rest_due_ms, c->site.due_ms));
    if (is_starving(c))
        due = min_u64(due, give_up_ms(c));
    return min_u64(due, max_u64(dial_due_ms(c), scheduler_invited_only_ms(c)));
}

uint64_t scheduler_due_ms(const struct scheduler *c)
{
    uint64_t due;

    if (c->is_done)
        return UINT64_MAX;
    due = go_on_due_ms(c);
    for (size_t i = 0; i < c->requests_len; i++)
        if (!c->requests[i].is_stalled)
            due = min_u64(due, c->requests[i].deadline_ms);
    return due;
}

/* - The sources with a request are exactly those in state ASKING.
 * - A failed source says why.
 * - A fetch that is not done has a request, a dial, a source that will be
 *   dialled or asked again, or a time at which it gives up; or it is paused.
 * - A missing unit is free, or in exactly one request: scheduler_ask.c checks
 *   this at each plan, since for each packet it would cost too much. */
static void check_invariants(const struct scheduler *c)
{
    bool is_asked[FETCH_MAX_SOURCES] = {false};

    assert(c->requests_len <= c->cfg.max_requests);
    for (size_t i = 0; i < c->requests_len; i++)
        is_asked[c->requests[i].source] = true;
    for (size_t i = 0; i < c->sources; i++) {
        const struct scheduler_source *s = &c->source[i];

        assert((s->state == FETCH_ASKING) == is_asked[i]);
        assert((s->state == FETCH_FAILED) == (s->err != ERR_OK));
        assert(s->reconnects <= c->cfg.max_reconnects);
    }
    if (c->is_done) {
        assert(c->requests_len == 0 && count_sources(c, FETCH_DIALLING) == 0);
        assert((c->result == ERR_OK) == ranges_is_empty(&c->missing));
    } else {
        assert(!ranges_is_empty(&c->missing));
        /* Invariant 4. */
        assert(c->requests_len > 0 || c->is_paused ||
               count_sources(c, FETCH_DIALLING) > 0 ||
               count_sources(c, FETCH_WAITING) > 0 ||
               go_on_due_ms(c) != UINT64_MAX);
    }
}

void scheduler_step(struct scheduler *c, uint64_t now_ms,
                    const struct fetch_event *ev, struct fetch_actions *actions)
{
    enum err e;

    actions->len = 0;
    if (c->is_done)
        return;
    e = on_event(c, now_ms, ev, actions);
    if (e != ERR_OK)
        finish_fetch(c, now_ms, e, actions);
    c->has_started |= ev->kind == FETCH_START;
    /* Events before the start say what is wanted and known. */
    if (!c->has_started)
        return;
    if (e == ERR_OK)
        go_on(c, now_ms, actions);
    check_invariants(c);
}

/* ---- life ---------------------------------------------------------------*/

enum err scheduler_init(struct scheduler *c, const struct scheduler_config *cfg,
                        const struct ranges *missing)
{
    assert(cfg->sources <= FETCH_MAX_SOURCES);
    assert(cfg->max_requests >= 1 && cfg->max_requests <= FETCH_MAX_REQUESTS);
    assert(cfg->max_ranges >= 1 && !ranges_is_empty(missing));
    assert(cfg->unit_bytes > 0 && cfg->want_sources > 0 && cfg->max_dials > 0);
    *c = (struct scheduler){
        .cfg = *cfg,
        .sources = cfg->sources,
        .is_free_stale = true,
        .is_count_known = ranges_count(missing) != UINT64_MAX,
        .reader_unit = UINT64_MAX,
        .read_ms = UINT64_MAX,
        .rest_due_ms = UINT64_MAX,
        .widen_ms = UINT64_MAX,
        .site = {.owners = UINT64_MAX,
                 .wait_ms = UINT64_MAX,
                 .due_ms = UINT64_MAX},
    };
    ranges_init(&c->missing);
    ranges_init(&c->free);
    ranges_init(&c->urgent);
    ranges_init(&c->early);
    ranges_init(&c->reads);
    plan_rarity_init(&c->rarity);
    for (size_t i = 0; i < c->sources; i++)
        init_source(c, i);
    return ranges_copy(&c->missing, missing);
}

void scheduler_exclude(struct scheduler *c, size_t source)
{
    c->source[source].is_liar = true;
    mark_failed(c, source, ERR_MISMATCH);
}

void scheduler_reserve(struct scheduler *c, size_t source)
{
    c->source[source].is_reserve = true;
}

void scheduler_clear(struct scheduler *c)
{
    ranges_clear(&c->missing);
    ranges_clear(&c->free);
    ranges_clear(&c->urgent);
    ranges_clear(&c->early);
    ranges_clear(&c->reads);
    ranges_clear(&c->site.stripes);
    plan_rarity_clear(&c->rarity);
    for (size_t i = 0; i < c->sources; i++) {
        ranges_clear(&c->source[i].lacks);
        ranges_clear(&c->source[i].holds);
        ranges_clear(&c->source[i].zeros);
        scheduler_reset_swarm(c, i);
        ranges_clear(&c->site.source[i].overdue);
        ranges_clear(&c->site.source[i].pending);
        ranges_clear(&c->site.source[i].pending_reads);
    }
    for (size_t i = 0; i < c->requests_len; i++) {
        ranges_clear(&c->requests[i].units);
        ranges_clear(&c->requests[i].wire);
    }
    c->requests_len = 0;
}

/* Sites: nodes of one site fetch each unit from outside about once.
 *
 * A neighbour is a source in the site of this node. It reports the units that it holds, and its
 * pending units: those that it has requested from outside. The scheduler withholds both from
 * outside sources, and so gets them from the neighbour.
 *
 * Reports alone do not prevent duplicates: when an outside source announces new units, all nodes
 * would request them at the same moment. The blob is therefore divided into stripes, and each
 * stripe belongs to one active node. Other nodes request a stripe only after its owner has left it
 * for HELP_MS, because the owner may be slow or may not need it. Readers do not wait for owners. If
 * two nodes still request the same units, the one with the higher rank drops its request.
 *
 * A report is only a hint, and three limits keep a neighbour from blocking the fetch:
 *
 * - Pending units expire after PATIENCE_MS without a new report.
 * - If an outside source is left idle, and the fetch is far slower than that source for
 *   PATIENCE_MS, the neighbours that caused it are ignored. The period doubles each time.
 * - A short read waits only for the short reads of a neighbour, and not for long.
 *
 * In a site that is too large for every node to observe every other, only the gateways fetch from
 * outside. The other nodes do so only while no neighbour does. */
#include "base/minmax.h"
#include "base/slow_source.h"
#include "transfers/scheduler.h"

#define PATIENCE_MS 2000
#define GRACE_MS 300 /* for the first reports of the neighbours */
#define LOADING_POLL_MS 25
#define HELP_MS 400
#define HELP_STEP_MS                                                           \
    100 /* for each node of lower rank, so that helpers take turns */
#define STRIPE_BYTES (1u << 20) /* a stripe is a multiple of this */
#define STRIPES_MAX 512
#define IGNORE_MAX_MS 64000
#define READ_WAIT_MS 150 /* plus two round trips to the outside */
#define IGNORE_READS_MS 5000
/* Each node needs its own proof of the size, so the first request is not shared. */
#define PROOF_BYTES (64u << 10)
/* An outside source counts as at most UNPROVEN_RATE until it has sent PROVEN_BYTES. */
#define UNPROVEN_RATE (1u << 20)
#define PROVEN_BYTES (4u << 20)

static bool is_connected(const struct scheduler_source *s)
{
    return s->state == FETCH_READY || s->state == FETCH_ASKING;
}

bool scheduler_is_outside(const struct scheduler *c, size_t source)
{
    return c->site.source[source].place == FETCH_OUTSIDE;
}

bool scheduler_is_neighbour(const struct scheduler *c, size_t source)
{
    return c->site.is_shared && c->site.source[source].place == FETCH_NEIGHBOUR;
}

/* A stall of this node, of the origin or of the network looks like a stall of the neighbours. The
 * first period therefore ends as soon as the neighbour delivers. */
static bool is_ignored(const struct scheduler *c, uint64_t now, size_t source)
{
    const struct site_source *n = &c->site.source[source];

    return now < n->ignored_until_ms &&
           (n->ignore_ms > PATIENCE_MS ||
            c->source[source].got_ms <= n->ignored_until_ms - PATIENCE_MS);
}

/* A demoted neighbour still counts, because a busy origin is often the slowest source. It does not
 * serve a reader, though. */
static bool is_reliable(const struct scheduler *c, uint64_t now, size_t source)
{
    const struct scheduler_source *s = &c->source[source];

    return scheduler_is_neighbour(c, source) && is_connected(s) &&
           !s->is_liar &&
           (s->small_units == 0 || c->reader_unit == UINT64_MAX) &&
           !is_ignored(c, now, source);
}

static bool is_reliable_for_reads(const struct scheduler *c, uint64_t now,
                                  size_t source)
{
    return is_reliable(c, now, source) &&
           now >= c->site.source[source].reads_ignored_until_ms;
}

static void wake_at(struct scheduler *c, uint64_t at_ms)
{
    c->site.due_ms = min_u64(c->site.due_ms, at_ms);
}

static uint64_t count_common(const struct ranges *a, const struct ranges *b)
{
    uint64_t n = 0;

    for (size_t i = 0; i < a->len; i++)
        n += plan_count_in(b, a->at[i].begin, a->at[i].end);
    return n;
}

/* ---- waiting for neighbours ---------------------------------------------*/

/* The fetch depends on this neighbour. Its progress is judged after PATIENCE_MS. */
static void depend_on(struct scheduler *c, uint64_t now, size_t source)
{
    c->site.source[source].is_awaited = true;
    if (c->site.wait_ms == UINT64_MAX) {
        c->site.wait_ms = now;
        c->site.wait_missing = ranges_count(&c->missing);
    }
    wake_at(c, now + SCHEDULER_TICK_MS);
}

static void note_outside_rate(struct scheduler *c, size_t source)
{
    const struct scheduler_source *s = &c->source[source];
    uint64_t rate = s->pace.rate > 0 ? s->pace.rate : UNPROVEN_RATE;

    if (s->got_units * c->cfg.unit_bytes < PROVEN_BYTES)
        rate = min_u64(rate, UNPROVEN_RATE);
    c->site.outside_rate = max_u64(c->site.outside_rate, rate);
}

static bool is_wait_too_slow(const struct scheduler *c, uint64_t now)
{
    const struct scheduler_site *site = &c->site;
    uint64_t units = site->wait_missing - ranges_count(&c->missing);

    /* A speed limit and short reads slow the fetch down on purpose. */
    if (c->is_paced && c->requests_len > 0)
        return false;
    if (units == 0 || (c->read_ms != UINT64_MAX && c->read_ms >= site->wait_ms))
        return units == 0;
    return source_is_too_slow(units * c->cfg.unit_bytes, now - site->wait_ms, 0,
                              site->outside_rate);
}

static void judge_wait(struct scheduler *c, uint64_t now)
{
    bool is_too_slow = is_wait_too_slow(c, now);

    for (size_t i = 0; i < c->sources; i++) {
        struct site_source *n = &c->site.source[i];

        if (n->is_awaited && is_too_slow) {
            n->ignore_ms =
                min_u64(max_u64(2 * n->ignore_ms, PATIENCE_MS), IGNORE_MAX_MS);
            n->ignored_until_ms = now + n->ignore_ms;
        }
        n->is_awaited = false;
    }
    if (is_too_slow)
        c->site.outside_rate = 0;
    c->site.wait_ms = UINT64_MAX;
}

/* This node has not run for a while, so it has read neither data nor reports. */
static void excuse_neighbours(struct scheduler *c, uint64_t lost_ms)
{
    c->site.wait_ms = UINT64_MAX;
    for (size_t i = 0; i < c->sources; i++) {
        struct site_source *n = &c->site.source[i];

        n->is_awaited = false;
        n->expires_ms += lost_ms;
    }
}

void scheduler_site_tick(struct scheduler *c, uint64_t now)
{
    if (now < c->site.due_ms)
        return;
    if (now - c->site.due_ms >= PATIENCE_MS / 2)
        excuse_neighbours(c, now - c->site.due_ms);
    c->site.due_ms = UINT64_MAX;
    c->is_plan_stale = c->is_all_stale = true;
    if (c->site.wait_ms == UINT64_MAX)
        return;
    if (now - c->site.wait_ms >= PATIENCE_MS)
        judge_wait(c, now);
    else
        wake_at(c, c->site.wait_ms + PATIENCE_MS);
}

/* ---- reports ------------------------------------------------------------*/

void scheduler_share(struct scheduler *c, uint64_t now,
                     const struct fetch_event *ev)
{
    c->site.is_loading = false;
    c->site.is_shared = true;
    c->site.is_gateway = ev->begin != 0;
    c->site.rank = ev->end;
    c->site.grace_until_ms = now + GRACE_MS;
}

static enum err copy_report(struct ranges *to, const struct ranges *from)
{
    enum err e = ERR_OK;

    to->len = 0;
    if (from != NULL)
        e = ranges_copy(to, from);
    to->len = min_u64(to->len, FETCH_MAX_HOLDS);
    return e;
}

/* Drop the requests that mostly repeat those of a neighbour. */
static void yield_to(struct scheduler *c, uint64_t now, size_t source,
                     struct fetch_actions *a)
{
    for (size_t i = c->requests_len; i-- > 0;) {
        const struct scheduler_request *q = &c->requests[i];

        if (!scheduler_is_outside(c, q->source) || q->is_read || q->is_zeros ||
            q->wants_last || count_common(&c->urgent, &q->units) > 0 ||
            2 * count_common(&q->units, &c->site.source[source].pending) <=
                q->wire_units)
            continue;
        scheduler_act(a, FETCH_DROP)->id = q->id;
        scheduler_remove_request(c, now, i);
        depend_on(c, now, source);
    }
}

enum err scheduler_note_pending(struct scheduler *c, uint64_t now,
                                const struct fetch_event *ev,
                                struct fetch_actions *a)
{
    struct site_source *n = &c->site.source[ev->source];
    enum err e;

    if (n->place != FETCH_NEIGHBOUR)
        return ERR_OK;
    e = copy_report(&n->pending, ev->pending);
    if (e == ERR_OK)
        e = copy_report(&n->pending_reads, ev->pending_reads);
    n->has_reported = true;
    n->is_active = ev->pending != NULL;
    n->expires_ms = now + PATIENCE_MS;
    if (!ranges_is_empty(&n->pending))
        n->fetching_until_ms = n->expires_ms;
    for (size_t i = 0; i < c->sources; i++)
        c->source[i].is_stale |= scheduler_is_outside(c, i);
    if (e == ERR_OK && n->rank < c->site.rank && c->is_count_known &&
        is_reliable(c, now, ev->source))
        yield_to(c, now, ev->source, a);
    return e;
}

enum err scheduler_list_pending(const struct scheduler *c, struct ranges *bulk,
                                struct ranges *reads)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < c->requests_len; i++) {
        const struct scheduler_request *q = &c->requests[i];

        if (scheduler_is_outside(c, q->source) && !q->is_zeros)
            e = ranges_add_all(q->is_read ? reads : bulk, &q->units);
    }
    return e;
}

/* ---- stripes ------------------------------------------------------------*/

static bool is_owner(const struct scheduler *c, uint64_t now, size_t source)
{
    return is_reliable(c, now, source) && c->site.source[source].is_active;
}

/* Rendezvous hashing: a node that comes or goes moves only its own stripes. */
static bool owns_stripe(const struct scheduler *c, uint64_t owners,
                        uint64_t stripe)
{
    uint64_t own = scheduler_random(c->site.rank, stripe);

    for (size_t i = 0; i < c->sources; i++)
        if ((owners >> i & 1) != 0 &&
            scheduler_random(c->site.source[i].rank, stripe) > own)
            return false;
    return true;
}

static enum err divide_blob(struct scheduler *c, uint64_t now)
{
    struct scheduler_site *site = &c->site;
    uint64_t step =
        c->cfg.is_sequence ? 1 : max_u64(STRIPE_BYTES / c->cfg.unit_bytes, 1);
    uint64_t width = (site->units / STRIPES_MAX / step + 1) * step;
    uint64_t owners = 0;
    enum err e = ERR_OK;

    for (size_t i = 0; i < c->sources; i++)
        owners |= (uint64_t)is_owner(c, now, i) << i;
    if (owners == site->owners)
        return ERR_OK;
    site->owners = owners;
    site->stripes.len = 0;
    for (uint64_t i = 0; e == ERR_OK && i * width < site->units; i++)
        if (owns_stripe(c, owners, i))
            e = ranges_add(&site->stripes, i * width, (i + 1) * width);
    return e;
}

static uint64_t help_delay_ms(const struct scheduler *c, uint64_t now)
{
    uint64_t ms = HELP_MS;

    for (size_t i = 0; i < c->sources; i++)
        if (is_owner(c, now, i) && c->site.source[i].rank < c->site.rank)
            ms += HELP_STEP_MS;
    return ms;
}

/* The units for which an outside source need not wait. A complete source announces nothing, so
 * it can serve readers in any stripe. */
static enum err list_permitted(const struct scheduler *c, uint64_t now,
                               size_t source, const struct plan_wish *wish,
                               struct ranges *out)
{
    const struct site_source *s = &c->site.source[source];
    enum err e = ranges_copy(out, &c->site.stripes);

    if (e == ERR_OK && now >= s->help_ms)
        e = ranges_add_all(out, &s->overdue);
    if (e == ERR_OK && wish->holds == NULL)
        e = ranges_add_all(out, wish->early);
    if (e == ERR_OK && wish->holds == NULL && wish->reader < c->site.units)
        e = ranges_add(out, wish->reader, wish->reader + wish->window);
    return e;
}

/* Write the units of `wanted` that are not left to their owners to `out`. */
static enum err leave_to_owners(struct scheduler *c, uint64_t now,
                                size_t source, const struct plan_wish *wish,
                                const struct ranges *wanted, struct ranges *out)
{
    static const struct ranges none;
    struct site_source *s = &c->site.source[source];
    struct ranges permitted = {0};
    enum err e = divide_blob(c, now);

    if (e == ERR_OK)
        e = list_permitted(c, now, source, wish, &permitted);
    if (e == ERR_OK)
        e = plan_held(wanted, &permitted, &none, out);
    ranges_clear(&permitted);
    if (e != ERR_OK || !ranges_is_empty(out) || ranges_is_empty(wanted))
        return e;
    if (now >= s->help_ms) {
        s->help_ms = now + help_delay_ms(c, now);
        e = ranges_copy(&s->overdue, wanted);
    }
    wake_at(c, s->help_ms);
    return e;
}

/* ---- ordinary requests --------------------------------------------------*/

static bool is_report_expected(const struct scheduler *c, uint64_t now)
{
    for (size_t i = 0; now < c->site.grace_until_ms && i < c->sources; i++)
        if (scheduler_is_neighbour(c, i) && !c->site.source[i].has_reported &&
            c->source[i].state != FETCH_FAILED)
            return true;
    return false;
}

/* Remove from `units` what one neighbour holds or will hold. */
static enum err leave_to(const struct scheduler *c, uint64_t now, size_t source,
                         struct ranges *units)
{
    const struct scheduler_source *s = &c->source[source];
    const struct site_source *n = &c->site.source[source];
    struct ranges held = {0};
    enum err e = ERR_OK;

    if (!c->site.is_gateway && now < n->fetching_until_ms) {
        units->len = 0;
        return ERR_OK;
    }
    if (s->holds_known)
        e = plan_held(units, s->holds_all ? NULL : &s->holds, &s->lacks, &held);
    if (e == ERR_OK)
        e = ranges_subtract(units, &held);
    if (e == ERR_OK && now < n->expires_ms)
        e = ranges_subtract(units, &n->pending);
    if (e == ERR_OK && now < n->expires_ms)
        e = ranges_subtract(units, &n->pending_reads);
    ranges_clear(&held);
    return e;
}

static enum err leave_to_neighbours(struct scheduler *c, uint64_t now,
                                    size_t outside, struct ranges *units)
{
    bool has_taken[FETCH_MAX_SOURCES] = {false};
    enum err e = ERR_OK;

    if (is_report_expected(c, now)) {
        units->len = 0;
        wake_at(c, c->site.grace_until_ms);
    }
    for (size_t i = 0; e == ERR_OK && i < c->sources && units->len > 0; i++) {
        uint64_t before = ranges_count(units);

        if (is_reliable(c, now, i))
            e = leave_to(c, now, i, units);
        has_taken[i] = ranges_count(units) < before;
    }
    if (units->len > 0 || c->source[outside].state != FETCH_READY)
        return e;
    for (size_t i = 0; i < c->sources; i++)
        if (has_taken[i])
            depend_on(c, now, i);
    return e;
}

enum err scheduler_withhold(struct scheduler *c, uint64_t now, size_t source,
                            struct ranges *units, struct plan_wish *wish)
{
    static const struct ranges none;
    struct ranges left = {0};
    enum err e;

    if (!scheduler_is_outside(c, source))
        return ERR_OK;
    if (!c->is_count_known) {
        wish->piece =
            min_u64(wish->piece, max_u64(PROOF_BYTES / c->cfg.unit_bytes, 1));
        return ERR_OK;
    }
    if (c->site.is_loading) {
        units->len = 0;
        wake_at(c, now + LOADING_POLL_MS);
        return ERR_OK;
    }
    if (!c->site.is_shared)
        return ERR_OK;
    note_outside_rate(c, source);
    /* A node cannot serve its neighbours before it has the urgent units. */
    e = plan_held(units, wish->holds, wish->lacks, &left);
    if (e == ERR_OK)
        e = plan_held(&left, wish->urgent, &none, units);
    if (e == ERR_OK && ranges_is_empty(units)) {
        bool has_any = !ranges_is_empty(&left);

        e = leave_to_neighbours(c, now, source, &left);
        c->site.source[source].is_withheld = has_any && ranges_is_empty(&left);
        if (e == ERR_OK)
            e = leave_to_owners(c, now, source, wish, &left, units);
    }
    ranges_clear(&left);
    return e;
}

/* ---- short reads --------------------------------------------------------*/

/* How long a read waits for a neighbour. UINT64_MAX: no outside source could replace it. */
static uint64_t read_wait_ms(const struct scheduler *c)
{
    uint64_t ms = UINT64_MAX;

    for (size_t i = 0; i < c->sources; i++)
        if (scheduler_is_outside(c, i) && is_connected(&c->source[i]))
            ms = min_u64(ms, READ_WAIT_MS + 2 * c->source[i].pace.rtt_ms);
    return ms;
}

uint64_t scheduler_read_penalty_ms(const struct scheduler *c, uint64_t now,
                                   size_t source)
{
    if (scheduler_is_neighbour(c, source))
        return is_reliable_for_reads(c, now, source) ? 0 : PATIENCE_MS;
    return c->site.is_shared ? READ_WAIT_MS : 0;
}

/* When a request has kept a short read waiting for too long; UINT64_MAX: never. A read that goes
 * to an ignored neighbour has no better source. */
static uint64_t late_ms(const struct scheduler *c,
                        const struct scheduler_request *q)
{
    uint64_t wait_ms;

    if (!scheduler_is_neighbour(c, q->source) || c->is_paced ||
        count_common(&c->reads, &q->units) == 0 ||
        (q->is_read && !is_reliable_for_reads(c, q->asked_ms, q->source)))
        return UINT64_MAX;
    wait_ms = read_wait_ms(c);
    if (wait_ms == UINT64_MAX)
        return UINT64_MAX;
    return max_u64(q->asked_ms, c->source[q->source].quiet_ms) + wait_ms;
}

void scheduler_time_reads(struct scheduler *c)
{
    for (size_t i = 0; i < c->requests_len; i++)
        wake_at(c, late_ms(c, &c->requests[i]));
}

void scheduler_drop_late_reads(struct scheduler *c, uint64_t now,
                               struct fetch_actions *a)
{
    bool is_late[FETCH_MAX_SOURCES] = {false};

    for (size_t i = 0; i < c->requests_len; i++)
        is_late[c->requests[i].source] |= now >= late_ms(c, &c->requests[i]);
    for (size_t i = 0; i < c->sources; i++) {
        if (!is_late[i])
            continue;
        c->site.source[i].reads_ignored_until_ms = now + IGNORE_READS_MS;
        scheduler_drop_requests(c, now, i, a);
    }
}

static enum err leave_reads_to(struct scheduler *c, uint64_t now, size_t source,
                               struct ranges *units)
{
    static const struct ranges none;
    struct site_source *n = &c->site.source[source];
    uint64_t wait_ms = read_wait_ms(c);
    struct ranges common = {0};
    enum err e = plan_held(units, &n->pending_reads, &none, &common);

    if (e != ERR_OK || ranges_is_empty(&common) || wait_ms == UINT64_MAX) {
        ranges_clear(&common);
        return e;
    }
    if (n->read_until_ms == 0 || !ranges_has(&common, n->read_unit)) {
        n->read_unit = common.at[0].begin;
        n->read_until_ms = now + wait_ms;
    }
    if (now < n->read_until_ms) {
        wake_at(c, n->read_until_ms);
        e = ranges_subtract(units, &common);
    } else {
        n->reads_ignored_until_ms = now + IGNORE_READS_MS;
    }
    ranges_clear(&common);
    return e;
}

enum err scheduler_withhold_reads(struct scheduler *c, uint64_t now,
                                  struct ranges *units)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < c->sources && units->len > 0; i++)
        if (is_reliable_for_reads(c, now, i) &&
            now < c->site.source[i].expires_ms)
            e = leave_reads_to(c, now, i, units);
    return e;
}

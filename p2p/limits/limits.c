/* Speed limits: token buckets, and flows that wait in line at them.
 *
 * A flow passes its gates from the narrowest to the widest, and waits in line
 * at the first that is shut:
 *
 *     the transfer's own -> the peer's -> the priority's -> the node's
 *
 * So a flow with a narrow gate does not hold up others at a wide one. When a
 * gate has something to give, the first flow of the highest priority leaves the
 * line and is woken, takes one piece, and joins the end of the line for the
 * next. */
#include <assert.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/map.h"
#include "limits/limits.h"

/* ---- token buckets ------------------------------------------------------*/

#define NS UINT64_C(1000000000)

/* After so long the bucket is full at any rate. */
#define LONG_AGO_S (UINT64_C(1) << 28)

static int64_t burst_of(uint64_t rate)
{
    uint64_t burst = rate / 10;

    return (int64_t)(burst > BUCKET_MIN_BURST ? burst : BUCKET_MIN_BURST);
}

static uint64_t allowed(uint64_t rate)
{
    return rate < BUCKET_MAX_RATE ? rate : BUCKET_MAX_RATE;
}

void bucket_init(struct bucket *b, uint64_t rate, uint64_t now_ns)
{
    b->rate = allowed(rate);
    b->tokens = burst_of(b->rate);
    b->at_ns = now_ns;
}

void bucket_set_rate(struct bucket *b, uint64_t rate, uint64_t now_ns)
{
    if (allowed(rate) == b->rate)
        return;
    bucket_fill(b, now_ns);
    if (b->rate == 0 || b->tokens > burst_of(allowed(rate)))
        b->tokens = burst_of(allowed(rate));
    else if (b->tokens < 0)
        b->tokens = 0;
    b->rate = allowed(rate);
    b->at_ns = now_ns;
}

/* Time that makes no whole byte yet is left for the next call. */
void bucket_fill(struct bucket *b, uint64_t now_ns)
{
    uint64_t passed = now_ns > b->at_ns ? now_ns - b->at_ns : 0;
    uint64_t whole = passed / NS;
    uint64_t more;

    if (b->rate == 0 || passed == 0)
        return;
    more = passed % NS * b->rate / NS;
    if (whole < LONG_AGO_S)
        b->tokens += (int64_t)(whole * b->rate + more);
    if (whole >= LONG_AGO_S || b->tokens >= burst_of(b->rate)) {
        b->tokens = burst_of(b->rate);
        b->at_ns = now_ns;
    } else {
        b->at_ns += whole * NS + (more * NS + b->rate - 1) / b->rate;
    }
}

bool bucket_has(const struct bucket *b)
{
    return b->rate == 0 || b->tokens > 0;
}

bool bucket_is_full(const struct bucket *b)
{
    return b->rate == 0 || b->tokens >= burst_of(b->rate);
}

uint64_t bucket_wait_ns(const struct bucket *b)
{
    uint64_t need;

    if (bucket_has(b))
        return 0;
    need = (uint64_t)(1 - b->tokens);
    return need / b->rate * NS + (need % b->rate * NS + b->rate - 1) / b->rate;
}

void bucket_spend(struct bucket *b, uint64_t bytes)
{
    const uint64_t most = UINT64_C(1) << 40; /* 64 s at the highest rate */
    int64_t lowest = -(int64_t)most;

    if (b->rate == 0)
        return;
    b->tokens -= (int64_t)(bytes < most ? bytes : most);
    if (b->tokens < lowest)
        b->tokens = lowest;
}

/* ---- the weekly schedule ------------------------------------------------*/

enum err schedule_check(const struct schedule *s, struct errmsg *em)
{
    for (size_t i = 0; i < s->len; i++) {
        const struct schedule_entry *e = &s->at[i];
        const char *wrong = NULL;

        if (e->days == 0 || e->days > SCHEDULE_ALL_DAYS)
            wrong = "must include a day of the week";
        else if (e->from_min >= SCHEDULE_DAY_MIN)
            wrong = "must begin within the day";
        else if (e->to_min == 0 || e->to_min > SCHEDULE_DAY_MIN)
            wrong = "must end within the day";
        if (wrong == NULL)
            continue;
        err_set(em, "entry %zu: %s", i + 1, wrong);
        return ERR_INVALID;
    }
    return ERR_OK;
}

static bool has_day(const struct schedule_entry *e, int monday_based)
{
    return (e->days >> monday_based & 1) != 0;
}

static bool applies(const struct schedule_entry *e, const struct tm *local)
{
    int today = (local->tm_wday + 6) % 7; /* tm_wday 0 is Sunday */
    int yesterday = (today + 6) % 7;
    int minute = local->tm_hour * 60 + local->tm_min;

    if (e->from_min < e->to_min)
        return has_day(e, today) && minute >= e->from_min && minute < e->to_min;
    return (has_day(e, today) && minute >= e->from_min) ||
           (has_day(e, yesterday) && minute < e->to_min);
}

const struct schedule_entry *schedule_at(const struct schedule *s,
                                         const struct tm *local)
{
    for (size_t i = 0; i < s->len; i++) {
        if (applies(&s->at[i], local))
            return &s->at[i];
    }
    return NULL;
}

/* ---- priorities ---------------------------------------------------------*/

static const char *const priority_names[PRIORITIES] = {
    [PRIORITY_LOW] = "low",
    [PRIORITY_NORMAL] = "normal",
    [PRIORITY_HIGH] = "high",
    [PRIORITY_CRITICAL] = "critical",
};

const char *priority_name(enum priority p)
{
    return priority_names[p];
}

bool priority_parse(const char *text, enum priority *out)
{
    for (size_t i = 0; i < PRIORITIES; i++) {
        if (strcmp(text, priority_names[i]) != 0)
            continue;
        *out = (enum priority)i;
        return true;
    }
    return false;
}

/* ---- limits -------------------------------------------------------------*/

#define GATES 4      /* that one flow passes */
#define TICK_MS 1000 /* for the schedule and idle peers */
#define MOMENT_NS NS /* limit_is_holding() for so long after a wait */
#define NS_PER_MS UINT64_C(1000000)

/* A peer with flows, or one whose buckets are not full yet: to connect
 * again must not give it more. */
struct limit_peer {
    struct list node; /* limits: idle */
    struct node_id id;
    struct gate gates[LIMIT_DIRS];
    size_t flows;
    size_t waiting[LIMIT_DIRS];
    uint64_t held_ns[LIMIT_DIRS]; /* when one of them last had to wait */
};

struct limits {
    struct loop *loop;   /* NULL: simulated */
    uint64_t now_ns;     /* then */
    struct timer *timer; /* next gate that has something to give */
    struct timer *tick;  /* every TICK_MS */
    struct limits_config cfg;
    struct schedule schedule;
    struct slow_mode slow_mode;
    uint64_t total[LIMIT_DIRS]; /* that hold now */
    enum limit_scope total_scope[LIMIT_DIRS];
    bool is_limiting[LIMIT_DIRS]; /* any limit but those of transfers */
    struct gate totals[LIMIT_DIRS];
    struct gate classes[PRIORITIES][LIMIT_DIRS];
    struct map peers;  /* struct node_id -> struct limit_peer */
    struct list idle;  /* of them, without flows */
    struct list busy;  /* gates with flows in line */
    struct list woken; /* flows that are to ask again */
    uint64_t look_ns;  /* when serve_lines() runs; UINT64_MAX: not at all */
    struct gate *serving;
    struct limit_flow *served;
    struct limits_stats stats;
};

static uint64_t limits_time(const struct limits *l)
{
    return l->loop != NULL ? loop_now_ns(l->loop) : l->now_ns;
}

/* serve_lines() is to run after so long, or sooner. */
static void run_lines_in(struct limits *l, uint64_t wait_ns)
{
    uint64_t at_ns = limits_time(l) + wait_ns;

    if (at_ns >= l->look_ns)
        return;
    l->look_ns = at_ns;
    if (l->loop != NULL)
        timer_start(l->timer, (wait_ns + NS_PER_MS - 1) / NS_PER_MS);
}

/* ---- gates --------------------------------------------------------------*/

/* With no bytes spent and no flow in line. */
static void gate_init(struct gate *g, uint64_t rate, uint64_t now_ns)
{
    bucket_init(&g->bucket, rate, now_ns);
    for (size_t i = 0; i < PRIORITIES; i++)
        list_init(&g->lines[i]);
    g->waiting = 0;
    list_init(&g->node);
}

static enum priority priority_of(const struct limit_flow *f)
{
    return f->own != NULL ? f->own->priority : PRIORITY_NORMAL;
}

/* Narrowest first; only those with a limit. */
static size_t gates_of(const struct limit_flow *f, struct gate *out[GATES])
{
    struct limits *l = f->limits;
    size_t len = 0;

    if (f->own != NULL)
        out[len++] = &f->own->gate;
    if (!f->is_local || !l->cfg.is_local_exempt) {
        out[len++] = &f->peer->gates[f->dir];
        out[len++] = &l->classes[priority_of(f)][f->dir];
        out[len++] = &l->totals[f->dir];
    }
    for (size_t i = len; i-- > 0;) {
        if (out[i]->bucket.rate != 0)
            continue;
        len--;
        for (size_t k = i; k < len; k++)
            out[k] = out[k + 1];
    }
    return len;
}

/* ---- lines --------------------------------------------------------------*/

static void join_line(struct limit_flow *f, struct gate *g)
{
    struct limits *l = f->limits;

    f->gate = g;
    list_remove(&f->node); /* it may be in `woken` */
    list_push_back(&g->lines[priority_of(f)], &f->node);
    g->waiting++;
    f->peer->waiting[f->dir]++;
    l->stats.waits[f->dir]++;
    l->stats.waiting[f->dir]++;
    if (list_is_linked(&g->node))
        return;
    list_push_back(&l->busy, &g->node);
    run_lines_in(l, bucket_wait_ns(&g->bucket));
}

/* Out of the line it is in, if any. */
static void line_leave(struct limit_flow *f)
{
    struct gate *g = f->gate;

    if (g == NULL)
        return;
    f->gate = NULL;
    list_remove(&f->node);
    f->peer->waiting[f->dir]--;
    f->peer->held_ns[f->dir] = limits_time(f->limits);
    f->limits->stats.waiting[f->dir]--;
    if (--g->waiting == 0)
        list_remove(&g->node);
}

static struct limit_flow *first_in_line(const struct gate *g)
{
    for (size_t i = PRIORITIES; i-- > 0;) {
        if (!list_is_empty(&g->lines[i]))
            return LIST_ENTRY(g->lines[i].next, struct limit_flow, node);
    }
    return NULL;
}

/* Out of its line, to be woken soon and ask again, which may lead it to another
 * line. */
static void line_wake(struct limit_flow *f)
{
    if (f->gate == NULL)
        return;
    line_leave(f);
    list_push_back(&f->limits->woken, &f->node);
    run_lines_in(f->limits, 0);
}

static void lines_wake_all(struct limits *l)
{
    while (!list_is_empty(&l->busy)) {
        struct gate *g = LIST_ENTRY(l->busy.next, struct gate, node);

        line_wake(first_in_line(g));
    }
}

/* Is a flow in line that goes first? */
static bool is_behind(const struct limit_flow *f, const struct gate *g)
{
    if (f->limits->served == f && f->limits->serving == g)
        return false;
    for (size_t i = priority_of(f); i < PRIORITIES; i++) {
        if (!list_is_empty(&g->lines[i]))
            return true;
    }
    return false;
}

/* ---- taking -------------------------------------------------------------*/

static bool is_unlimited(const struct limit_flow *f)
{
    return f->limits == NULL || (!f->limits->is_limiting[f->dir] &&
                                 (f->own == NULL || f->own->bytes_per_s == 0));
}

static void spend_bytes(struct limit_flow *f, struct gate *const *gates,
                        size_t len, uint64_t bytes)
{
    for (size_t i = 0; i < len; i++)
        bucket_spend(&gates[i]->bucket, bytes);
    if (len > 0)
        f->limits->stats.taken[f->dir] += bytes;
}

bool limit_take(struct limit_flow *f, uint64_t bytes)
{
    struct gate *gates[GATES];
    uint64_t now_ns;
    size_t len;

    /* A flow in line waits for its turn, unless its limit was removed. */
    if (is_unlimited(f)) {
        if (f->limits != NULL)
            line_leave(f);
        return true;
    }
    if (f->gate != NULL)
        return false;
    len = gates_of(f, gates);
    now_ns = limits_time(f->limits);
    for (size_t i = 0; i < len; i++) {
        bucket_fill(&gates[i]->bucket, now_ns);
        if (bucket_has(&gates[i]->bucket) && !is_behind(f, gates[i]))
            continue;
        join_line(f, gates[i]);
        return false;
    }
    spend_bytes(f, gates, len, bytes);
    /* Its turn was for one piece. */
    if (f->limits->served == f)
        f->limits->served = NULL;
    return true;
}

void limit_charge(struct limit_flow *f, uint64_t bytes)
{
    struct gate *gates[GATES];

    if (!is_unlimited(f))
        spend_bytes(f, gates, gates_of(f, gates), bytes);
}

uint64_t limit_rate(const struct limit_flow *f)
{
    struct gate *gates[GATES];
    uint64_t least = UINT64_MAX;
    size_t len = is_unlimited(f) ? 0 : gates_of(f, gates);

    for (size_t i = 0; i < len; i++) {
        if (gates[i]->bucket.rate < least)
            least = gates[i]->bucket.rate;
    }
    return len > 0 ? least : 0;
}

size_t limit_piece(const struct limit_flow *f)
{
    uint64_t rate = limit_rate(f);

    if (rate == 0)
        return SIZE_MAX;
    return rate / 100 > LIMIT_MIN_PIECE ? rate / 100 : LIMIT_MIN_PIECE;
}

const char *limit_scope_name(enum limit_scope s)
{
    static const char *const names[LIMIT_SCOPES] = {
        "node", "schedule", "slow_mode", "peer", "priority", "transfer"};

    return names[s];
}

/* A bucket that is used more slowly than it fills stays nearly full. */
static bool is_drained(const struct gate *g, uint64_t now_ns)
{
    struct bucket b = g->bucket;

    bucket_fill(&b, now_ns);
    return b.tokens < burst_of(b.rate) / 2;
}

static enum limit_scope scope_of(const struct limit_flow *f,
                                 const struct gate *g)
{
    if (g == &f->limits->totals[f->dir])
        return f->limits->total_scope[f->dir];
    if (g == &f->peer->gates[f->dir])
        return LIMIT_OF_PEER;
    return f->own != NULL && g == &f->own->gate ? LIMIT_OF_TRANSFER
                                                : LIMIT_OF_PRIORITY;
}

bool limit_find_binding(const struct limit_flow *f, struct limit_binding *out)
{
    struct gate *gates[GATES];
    size_t len = is_unlimited(f) ? 0 : gates_of(f, gates);
    const struct gate *found = len > 0 ? f->gate : NULL;

    for (size_t i = 0; f->gate == NULL && i < len; i++)
        if (is_drained(gates[i], limits_time(f->limits)) &&
            (found == NULL || gates[i]->bucket.rate < found->bucket.rate))
            found = gates[i];
    if (found != NULL)
        *out = (struct limit_binding){scope_of(f, found), found->bucket.rate};
    return found != NULL;
}

bool limit_is_waiting(const struct limit_flow *f)
{
    return f->gate != NULL;
}

bool limit_is_holding(const struct limit_flow *f)
{
    uint64_t held_ns;

    if (f->limits == NULL)
        return false;
    held_ns = f->peer->held_ns[f->dir];
    return f->peer->waiting[f->dir] > 0 ||
           (held_ns != 0 && limits_time(f->limits) - held_ns < MOMENT_NS);
}

/* ---- serving ------------------------------------------------------------*/

/* A woken flow may close itself and others, and so free a transfer with its
 * gate: limit_flow_close() then clears `serving`. */
static void serve_gate(struct limits *l, struct gate *g, uint64_t now_ns)
{
    l->serving = g;
    bucket_fill(&g->bucket, now_ns);
    while (l->serving == g && g->waiting > 0 && bucket_has(&g->bucket)) {
        struct limit_flow *f = first_in_line(g);

        line_leave(f);
        l->served = f;
        f->wake(f->arg);
        l->served = NULL;
    }
    l->serving = NULL;
}

static void wake_woken(struct limits *l)
{
    struct list woken;
    struct list *node;

    list_init(&woken);
    list_splice_back(&woken, &l->woken);
    while ((node = list_pop_front(&woken)) != NULL) {
        struct limit_flow *f = LIST_ENTRY(node, struct limit_flow, node);

        f->wake(f->arg);
    }
}

/* Wake the flows that may go on. Returns when to do so again, UINT64_MAX: not
 * at all. */
static uint64_t serve_lines(struct limits *l, uint64_t now_ns)
{
    struct list due;
    struct list *node;
    uint64_t next = UINT64_MAX;

    assert(l->serving == NULL);
    wake_woken(l);
    list_init(&due);
    list_splice_back(&due, &l->busy);
    while ((node = list_pop_front(&due)) != NULL) {
        /* Its line is not empty, so it belongs to `busy`. */
        list_push_back(&l->busy, node);
        serve_gate(l, LIST_ENTRY(node, struct gate, node), now_ns);
    }
    LIST_FOREACH (it, tmp, &l->busy) {
        struct gate *g = LIST_ENTRY(it, struct gate, node);
        uint64_t wait_ns = bucket_wait_ns(&g->bucket);

        next = wait_ns < next ? wait_ns : next;
    }
    return next == UINT64_MAX ? next : now_ns + next;
}

static uint64_t run_lines(struct limits *l)
{
    uint64_t now_ns = limits_time(l);
    uint64_t next_ns;

    l->look_ns = UINT64_MAX;
    next_ns = serve_lines(l, now_ns);
    if (next_ns != UINT64_MAX)
        run_lines_in(l, next_ns - now_ns);
    return l->look_ns;
}

static void on_timer(struct timer *t, void *arg)
{
    (void)run_lines(arg);
}

uint64_t limits_run(struct limits *l, uint64_t now_ns)
{
    assert(l->loop == NULL);
    l->now_ns = now_ns;
    return l->look_ns <= now_ns ? run_lines(l) : l->look_ns;
}

/* ---- settings -----------------------------------------------------------*/

static void set_peer(struct limits *l, struct limit_peer *p, uint64_t now_ns)
{
    for (size_t dir = 0; dir < LIMIT_DIRS; dir++)
        bucket_set_rate(&p->gates[dir].bucket, l->cfg.per_peer[dir], now_ns);
}

static void set_peers(struct limits *l, uint64_t now_ns)
{
    struct limit_peer *p;
    size_t it = 0;

    while ((p = map_next(&l->peers, &it, NULL)) != NULL)
        set_peer(l, p, now_ns);
}

/* Bring the settings and the schedule into force. */
static void apply_settings(struct limits *l)
{
    uint64_t now_ns = limits_time(l);

    for (size_t dir = 0; dir < LIMIT_DIRS; dir++) {
        uint64_t any = l->total[dir] | l->cfg.per_peer[dir];

        bucket_set_rate(&l->totals[dir].bucket, l->total[dir], now_ns);
        for (size_t i = 0; i < PRIORITIES; i++) {
            any |= l->cfg.per_priority[i][dir];
            bucket_set_rate(&l->classes[i][dir].bucket,
                            l->cfg.per_priority[i][dir], now_ns);
        }
        l->is_limiting[dir] = any != 0;
    }
    set_peers(l, now_ns);
    lines_wake_all(l);
}

static void choose_total(struct limits *l)
{
    time_t now = time(NULL);
    struct tm local;
    const struct schedule_entry *e = NULL;
    const uint64_t *total;

    if (l->schedule.len > 0 && localtime_r(&now, &local) != NULL)
        e = schedule_at(&l->schedule, &local);
    total = e != NULL ? e->total : l->cfg.total;
    for (size_t dir = 0; dir < LIMIT_DIRS; dir++) {
        uint64_t cap = l->slow_mode.is_on ? l->slow_mode.total[dir] : 0;

        l->total[dir] = total[dir];
        l->total_scope[dir] = e != NULL ? LIMIT_OF_SCHEDULE : LIMIT_OF_NODE;
        if (cap != 0 && (total[dir] == 0 || cap < total[dir])) {
            l->total[dir] = cap;
            l->total_scope[dir] = LIMIT_OF_SLOW_MODE;
        }
    }
}

void limits_set(struct limits *l, const struct limits_config *cfg)
{
    l->cfg = *cfg;
    choose_total(l);
    apply_settings(l);
}

void limits_get(const struct limits *l, struct limits_config *out)
{
    *out = l->cfg;
}

static void start_tick(struct limits *l)
{
    if (l->loop != NULL && !timer_is_active(l->tick))
        timer_start_repeat(l->tick, TICK_MS);
}

void limits_set_schedule(struct limits *l, const struct schedule *s)
{
    l->schedule = *s;
    choose_total(l);
    apply_settings(l);
    if (s->len > 0)
        start_tick(l);
}

const struct schedule *limits_schedule(const struct limits *l)
{
    return &l->schedule;
}

void limits_set_slow_mode(struct limits *l, const struct slow_mode *m)
{
    l->slow_mode = *m;
    choose_total(l);
    apply_settings(l);
}

const struct slow_mode *limits_slow_mode(const struct limits *l)
{
    return &l->slow_mode;
}

void limits_now(const struct limits *l, uint64_t total[LIMIT_DIRS])
{
    memcpy(total, l->total, sizeof l->total);
}

static void check_schedule(struct limits *l)
{
    uint64_t before[LIMIT_DIRS];

    limits_now(l, before);
    choose_total(l);
    if (memcmp(before, l->total, sizeof before) == 0)
        return;
    log_info(LOG_BLOBS,
             "limits: the schedule now allows %" PRIu64 " B/s up, %" PRIu64
             " B/s down",
             l->total[LIMIT_UP], l->total[LIMIT_DOWN]);
    apply_settings(l);
}

/* ---- peers --------------------------------------------------------------*/

static struct limit_peer *peer_get(struct limits *l, const struct node_id *id)
{
    struct limit_peer *p = map_get(&l->peers, id);

    if (p == NULL) {
        p = calloc(1, sizeof *p);
        if (p == NULL)
            return NULL;
        p->id = *id;
        for (size_t dir = 0; dir < LIMIT_DIRS; dir++)
            gate_init(&p->gates[dir], l->cfg.per_peer[dir], limits_time(l));
        if (map_set(&l->peers, id, p) != ERR_OK) {
            free(p);
            return NULL;
        }
    }
    list_remove(&p->node);
    p->flows++;
    return p;
}

static void peer_put(struct limits *l, struct limit_peer *p)
{
    if (--p->flows > 0)
        return;
    list_push_back(&l->idle, &p->node);
    start_tick(l);
}

static bool has_recovered(struct limit_peer *p, uint64_t now_ns)
{
    bool is_full = true;

    for (size_t dir = 0; dir < LIMIT_DIRS; dir++) {
        bucket_fill(&p->gates[dir].bucket, now_ns);
        is_full = is_full && bucket_is_full(&p->gates[dir].bucket);
    }
    return is_full;
}

static void forget_idle_peers(struct limits *l, bool all)
{
    uint64_t now_ns = limits_time(l);

    LIST_FOREACH (it, tmp, &l->idle) {
        struct limit_peer *p = LIST_ENTRY(it, struct limit_peer, node);

        if (!all && !has_recovered(p, now_ns))
            continue;
        list_remove(&p->node);
        map_remove(&l->peers, &p->id);
        free(p);
    }
}

static void on_tick(struct timer *t, void *arg)
{
    struct limits *l = arg;

    if (l->schedule.len > 0)
        check_schedule(l);
    forget_idle_peers(l, false);
    if (l->schedule.len == 0 && list_is_empty(&l->idle))
        timer_stop(t);
}

/* ---- flows --------------------------------------------------------------*/

void limit_own_init(struct limit_own *own, enum priority p,
                    uint64_t bytes_per_s)
{
    own->priority = p;
    own->bytes_per_s = bytes_per_s;
    list_init(&own->flows);
    gate_init(&own->gate, bytes_per_s, 0);
}

void limit_own_set(struct limits *l, struct limit_own *own, enum priority p,
                   uint64_t bytes_per_s)
{
    own->priority = p;
    own->bytes_per_s = bytes_per_s;
    bucket_set_rate(&own->gate.bucket, bytes_per_s, limits_time(l));
    LIST_FOREACH (it, tmp, &own->flows)
        line_wake(LIST_ENTRY(it, struct limit_flow, own_node));
}

enum err limit_flow_open(struct limits *l, struct limit_flow *f,
                         enum limit_dir dir, const struct node_id *peer,
                         const struct addr *remote, struct limit_own *own,
                         limit_wake_fn *wake, void *arg)
{
    struct limit_peer *p = peer_get(l, peer);

    if (p == NULL)
        return ERR_NOMEM;
    *f = (struct limit_flow){
        .limits = l,
        .dir = dir,
        .is_local = addr_is_local(remote),
        .peer = p,
        .own = own,
        .wake = wake,
        .arg = arg,
    };
    if (own != NULL)
        list_push_back(&own->flows, &f->own_node);
    return ERR_OK;
}

void limit_flow_close(struct limit_flow *f)
{
    struct limits *l = f->limits;

    if (l == NULL)
        return;
    line_leave(f);
    list_remove(&f->node);
    list_remove(&f->own_node);
    /* The transfer may go now, with the gate that is being served. */
    if (f->own != NULL && l->serving == &f->own->gate &&
        list_is_empty(&f->own->flows))
        l->serving = NULL;
    if (l->served == f)
        l->served = NULL;
    peer_put(l, f->peer);
    f->limits = NULL;
}

/* ---- life ---------------------------------------------------------------*/

static void init_gates(struct limits *l)
{
    uint64_t now_ns = limits_time(l);

    for (size_t dir = 0; dir < LIMIT_DIRS; dir++) {
        gate_init(&l->totals[dir], 0, now_ns);
        for (size_t i = 0; i < PRIORITIES; i++)
            gate_init(&l->classes[i][dir], 0, now_ns);
    }
}

enum err limits_new(struct loop *loop, struct limits **out)
{
    struct limits *l = calloc(1, sizeof *l);
    enum err e = ERR_OK;

    if (l == NULL)
        return ERR_NOMEM;
    l->loop = loop;
    l->look_ns = UINT64_MAX;
    map_init(&l->peers, NODE_ID_LEN, SIZE_MAX);
    list_init(&l->idle);
    list_init(&l->busy);
    list_init(&l->woken);
    init_gates(l);
    if (loop != NULL)
        e = timer_new(loop, on_timer, l, &l->timer);
    if (loop != NULL && e == ERR_OK)
        e = timer_new(loop, on_tick, l, &l->tick);
    if (e != ERR_OK) {
        limits_free(l);
        return e;
    }
    *out = l;
    return ERR_OK;
}

void limits_free(struct limits *l)
{
    if (l == NULL)
        return;
    forget_idle_peers(l, true);
    assert(l->peers.len == 0);
    timer_free(l->timer);
    timer_free(l->tick);
    map_clear(&l->peers);
    free(l);
}

void limits_get_stats(const struct limits *l, struct limits_stats *out)
{
    *out = l->stats;
}

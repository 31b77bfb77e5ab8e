/* A network in virtual time, for swarms: nodes with a link each, of so much up
 * and so much down, a delay between any two, and connections that get lost.
 * Each node that wants the blob has a scheduler; what it has it serves to the
 * others, and says so every HOLDS_US.
 *
 * A node's uplink sends a piece of each answer in turn; a piece then waits its
 * turn on the downlink of the one who asked. An answer has at most `window`
 * bytes under way, as flow control has it.
 *
 * Nodes of one site are SITE_DELAY_US apart, and report their pending units to each other.
 *
 * A node that has the blob from the start rations it with the real rules (blobs/ration.h).
 *
 * Everything is drawn from the seed: every run is the same run, and has the
 * same `trace`, a hash of all actions and when they were. */
#pragma once

#include <stdio.h>
#include <stdlib.h>

#include "blobs/blobs_limits.h"
#include "blobs/ration.h"
#include "test.h"
#include "transfers/scheduler.h"

#define MAX_NODES 301
#define HOLDS_US (OBSERVE_TICK_MS * 1000)
#define READ_UNITS 128
#define SITE_DELAY_US 500
#define NEVER UINT64_MAX
#define SECOND 1000000 /* in microseconds, in which the network counts */

enum manner {
    GOOD,
    LIAR,    /* what it sends is wrong */
    CLAIMS,  /* says it has everything, has nothing */
    PROMISES /* reports everything as pending, has nothing */
};

enum happening {
    SENT,      /* node's uplink is free again */
    DELIVERED, /* piece of answer `x`, from unit y, z of them */
    ARRIVES,   /* request: answer x */
    STOPS,     /* answer x: not wanted any more */
    ENDS,      /* answer x, as err y; z: a unit */
    TRICKLES,  /* answer x: bytes, but not yet a unit */
    ANSWERS,   /* dial of node to its source x */
    TELLS,     /* node says what it has */
    REPORTS,   /* the same, to its site alone */
    LOSES,     /* node loses the connection to its source x */
    DEMANDS,   /* message x arrives at its holder */
    GRANTS,    /* the response to message x arrives */
    RATIONS,   /* node's timer for its grants */
    INFORMS,   /* node says what it has, because a request has ended */
    FINDS,     /* the search of node finds node x */
    DIES,
    WAKES /* node's timer */
};

struct happens {
    uint64_t at, order;
    enum happening what;
    size_t node;
    uint64_t x, y, z;
};

struct answer {
    size_t from, to; /* nodes */
    size_t source;   /* of the one who asked */
    uint32_t id;
    struct ranges left; /* to be sent */
    uint64_t under_way; /* bytes */
    bool is_over;       /* for the one who asked */
    bool is_stopped;    /* for the one who sends */
};

/* A demand, and the response to it. */
struct message {
    size_t node, source; /* of the getter */
    struct demand demand;
    struct grant grant;
};

struct node {
    uint64_t up, down; /* bytes per second */
    enum manner manner;
    unsigned site;    /* 0: none */
    bool is_crawling; /* its pieces are too sparse to occupy a downlink */
    bool is_dead;
    bool is_fetching; /* has a core */
    bool is_done;
    enum err result;
    uint64_t done_us;
    struct scheduler core;
    size_t peer[FETCH_MAX_SOURCES]; /* node of each source */
    bool is_connected[FETCH_MAX_SOURCES];
    struct {
        size_t node, source; /* of it */
    } watcher[MAX_NODES];    /* whose source this node is */
    size_t watchers;
    size_t *asked, asked_len, asked_cap; /* answers: of request 1, 2... */
    struct message
        *open[FETCH_MAX_SOURCES]; /* the latest demand to each source */
    bool is_holder;
    struct ration ration; /* of a holder */
    uint64_t ration_us;   /* of its timer */
    bool is_reader;       /* reads the blob in order, READ_UNITS at a time */
    uint64_t read_end, read_us, longest_read_us;
    struct ranges held;
    bool has_news; /* since it last said what it has */
    size_t *serving, serving_len, serving_cap, turn;
    bool is_sending;
    uint64_t down_free_us, timer_us;
    uint64_t sent, received, wasted; /* bytes */
    uint64_t crossed;                /* of `received`, from other sites */
};

struct world {
    uint64_t seed, now, order, trace;
    uint64_t units, unit_bytes, burst; /* units sent at once */
    bool is_folder;                    /* the units are its files */
    uint64_t window, delay_us;
    uint64_t loss_us; /* a connection lives about so long; 0: for ever */
    struct node node[MAX_NODES];
    size_t nodes;
    struct answer *answer;
    size_t answers, answers_cap;
    struct message **message;
    size_t messages, messages_cap;
    struct happens *heap;
    size_t heap_len, heap_cap;
    size_t fetching; /* that are not done */
    bool is_shown;   /* print each action */
};

/* ---- what happens next --------------------------------------------------*/

static uint64_t draw(struct world *w, uint64_t bound)
{
    w->seed ^= w->seed << 13;
    w->seed ^= w->seed >> 7;
    w->seed ^= w->seed << 17;
    return w->seed % bound;
}

static void *grow(void *at, size_t *cap, size_t len, size_t size)
{
    if (len < *cap)
        return at;
    *cap = *cap == 0 ? 64 : *cap * 2;
    at = reallocarray(at, *cap, size);
    CHECK(at != NULL);
    return at;
}

static bool is_before(const struct happens *a, const struct happens *b)
{
    return a->at != b->at ? a->at < b->at : a->order < b->order;
}

static void happen(struct world *w, uint64_t at, enum happening what,
                   size_t node, uint64_t x, uint64_t y, uint64_t z)
{
    struct happens h = {at, w->order++, what, node, x, y, z};
    size_t i = w->heap_len;

    w->heap = grow(w->heap, &w->heap_cap, w->heap_len++, sizeof *w->heap);
    for (; i > 0 && is_before(&h, &w->heap[(i - 1) / 2]); i = (i - 1) / 2)
        w->heap[i] = w->heap[(i - 1) / 2];
    w->heap[i] = h;
}

static struct happens next(struct world *w)
{
    struct happens first = w->heap[0], last = w->heap[--w->heap_len];
    size_t i = 0, k;

    while ((k = 2 * i + 1) < w->heap_len) {
        if (k + 1 < w->heap_len && is_before(&w->heap[k + 1], &w->heap[k]))
            k++;
        if (!is_before(&w->heap[k], &last))
            break;
        w->heap[i] = w->heap[k];
        i = k;
    }
    w->heap[i] = last;
    return first;
}

static bool are_neighbours(const struct world *w, size_t a, size_t b)
{
    return w->node[a].site != 0 && w->node[a].site == w->node[b].site;
}

static uint64_t delay_of(const struct world *w, const struct answer *a)
{
    return are_neighbours(w, a->from, a->to) ? SITE_DELAY_US : w->delay_us;
}

/* ---- sending ------------------------------------------------------------*/

static void stop_serving(struct node *n, size_t i)
{
    n->serving_len--;
    for (; i < n->serving_len; i++)
        n->serving[i] = n->serving[i + 1];
}

/* The next answer in turn that may send; SIZE_MAX: none. */
static size_t next_answer(struct world *w, struct node *n)
{
    for (size_t tries = n->serving_len; tries > 0; tries--) {
        struct answer *a;

        n->turn = n->turn + 1 < n->serving_len ? n->turn + 1 : 0;
        a = &w->answer[n->serving[n->turn]];
        if (a->is_stopped || ranges_is_empty(&a->left)) {
            stop_serving(n, n->turn);
            n->turn = n->turn > 0 ? n->turn - 1 : n->serving_len;
        } else if (a->under_way < w->window) {
            return n->serving[n->turn];
        }
    }
    return SIZE_MAX;
}

static void send_some(struct world *w, size_t node, size_t i)
{
    struct node *n = &w->node[node];
    struct answer *a = &w->answer[i];
    struct node *to = &w->node[a->to];
    uint64_t begin = a->left.at[0].begin, end = a->left.at[0].end;
    uint64_t bytes, sent_us, came_us;

    if (end - begin > w->burst)
        end = begin + w->burst;
    if (!ranges_has_all(&n->held, begin, end))
        end = begin + 1;
    if (!ranges_has(&n->held, begin) && n->manner != LIAR) {
        a->left.len = 0;
        happen(w, w->now + delay_of(w, a), ENDS, a->to, i, ERR_NOT_FOUND,
               begin);
        happen(w, w->now, SENT, node, 0, 0, 0);
        return;
    }
    CHECK_OK(ranges_remove(&a->left, begin, end));
    bytes = (end - begin) * w->unit_bytes;
    sent_us = w->now + bytes * SECOND / n->up;
    came_us = sent_us + delay_of(w, a);
    if (came_us < to->down_free_us)
        came_us = to->down_free_us;
    came_us += bytes * SECOND / to->down;
    if (!n->is_crawling)
        to->down_free_us = came_us;
    if (sent_us - w->now > 10 * SECOND)
        to->down_free_us = w->now;
    a->under_way += bytes;
    n->sent += bytes;
    for (uint64_t at = w->now + SECOND; at < sent_us; at += SECOND)
        happen(w, at, TRICKLES, a->to, i, 0, 0);
    happen(w, sent_us, SENT, node, 0, 0, 0);
    happen(w, came_us, DELIVERED, a->to, i, begin, end - begin);
    if (ranges_is_empty(&a->left))
        happen(w, came_us, ENDS, a->to, i, ERR_OK, 0);
}

static void send_more(struct world *w, size_t node)
{
    struct node *n = &w->node[node];
    size_t i;

    if (n->is_sending || n->is_dead)
        return;
    i = next_answer(w, n);
    if (i == SIZE_MAX)
        return;
    n->is_sending = true;
    send_some(w, node, i);
}

/* ---- the core of a node -------------------------------------------------*/

static void feed(struct world *w, size_t node, struct fetch_event ev);

static void note(struct world *w, size_t node, const struct fetch_action *a)
{
    uint64_t first = a->units != NULL ? a->units->at[0].begin : 0;
    uint64_t count = a->units != NULL ? ranges_count(a->units) : 0;
    uint64_t word[] = {w->now, node,   a->kind, a->source,
                       a->id,  a->err, first,   count};

    for (size_t i = 0; i < sizeof word / sizeof word[0]; i++)
        w->trace = (w->trace ^ word[i]) * UINT64_C(0x100000001b3);
    if (w->is_shown)
        fprintf(stderr,
                "[%6d] %zu: kind %d source %zu id %u err %s from %llu, "
                "%llu units\n",
                (int)(w->now / 1000), node, (int)a->kind, a->source, a->id,
                err_name(a->err), (unsigned long long)first,
                (unsigned long long)count);
}

static void do_ask(struct world *w, size_t node, const struct fetch_action *a)
{
    struct node *n = &w->node[node];
    struct answer *q;

    w->answer = grow(w->answer, &w->answers_cap, w->answers, sizeof *w->answer);
    q = &w->answer[w->answers];
    *q = (struct answer){.from = n->peer[a->source],
                         .to = node,
                         .source = a->source,
                         .id = a->id};
    ranges_init(&q->left);
    CHECK_OK(ranges_copy(&q->left, a->units));
    CHECK_OK(ranges_clip(&q->left, 0, w->units));
    /* Beyond the end there is the last one, which proves where that is. */
    if (a->wants_last || ranges_is_empty(&q->left))
        CHECK_OK(ranges_add(&q->left, w->units - 1, w->units));
    CHECK_EQ_U64(a->id, n->asked_len + 1);
    n->asked = grow(n->asked, &n->asked_cap, n->asked_len, sizeof *n->asked);
    n->asked[n->asked_len++] = w->answers;
    happen(w, w->now + delay_of(w, q), ARRIVES, q->from, w->answers++, 0, 0);
}

static size_t find_answer(const struct world *w, size_t node, uint32_t id)
{
    CHECK(id >= 1 && id <= w->node[node].asked_len);
    return w->node[node].asked[id - 1];
}

static void send_demand(struct world *w, size_t node,
                        const struct fetch_action *a)
{
    struct message *m = calloc(1, sizeof *m);

    CHECK(m != NULL);
    *m = (struct message){
        .node = node, .source = a->source, .demand = *a->demand};
    for (size_t i = 0; i < DEMAND_SETS; i++) {
        ranges_init(&m->demand.sets[i]);
        CHECK_OK(ranges_copy(&m->demand.sets[i], &a->demand->sets[i]));
    }
    w->message = grow(w->message, &w->messages_cap, w->messages,
                      sizeof(struct message *));
    w->message[w->messages] = w->node[node].open[a->source] = m;
    happen(w, w->now + w->delay_us, DEMANDS, w->node[node].peer[a->source],
           w->messages++, 0, 0);
}

/* A unit is more than a packet: whoever is served gets some bytes of it. */
static bool is_served(const struct world *w, size_t answer)
{
    const struct node *n = &w->node[w->answer[answer].from];

    for (size_t i = 0; i < n->serving_len && !n->is_dead; i++)
        if (n->serving[i] == answer)
            return true;
    return w->answer[answer].under_way > 0;
}

static void carry_out(struct world *w, size_t node,
                      const struct fetch_action *a)
{
    struct node *n = &w->node[node];
    uint64_t answer_us = 2 * w->delay_us;
    size_t i;

    note(w, node, a);
    switch (a->kind) {
    case FETCH_DIAL:
        if (w->node[n->peer[a->source]].is_dead)
            answer_us = 10 * SECOND;
        happen(w, w->now + answer_us, ANSWERS, node, a->source, 0, 0);
        break;
    case FETCH_HANG_UP:
        break;
    case FETCH_ASK:
        do_ask(w, node, a);
        break;
    case FETCH_STALLED:
        i = find_answer(w, node, a->id);
        happen(w, w->now, is_served(w, i) ? TRICKLES : ENDS, node, i,
               ERR_TIMEOUT, 0);
        break;
    case FETCH_DROP:
        i = find_answer(w, node, a->id);
        w->answer[i].is_over = true;
        happen(w, w->now + delay_of(w, &w->answer[i]), STOPS, w->answer[i].from,
               i, 0, 0);
        break;
    case FETCH_DEMAND:
        send_demand(w, node, a);
        break;
    case FETCH_DONE:
        for (i = 0; i < n->core.sources; i++) {
            if (n->open[i] != NULL)
                ration_cancel(&w->node[n->peer[i]].ration, w->now / 1000 + 1,
                              n->open[i]);
            n->open[i] = NULL;
        }
        happen(w, w->now + w->delay_us, INFORMS, node, 0, 0, 0);
        n->is_done = true;
        n->result = a->err;
        n->done_us = w->now;
        w->fetching--;
        break;
    }
}

static void feed(struct world *w, size_t node, struct fetch_event ev)
{
    struct node *n = &w->node[node];
    struct fetch_actions acts;
    uint64_t due;

    if (n->is_done || n->is_dead)
        return;
    scheduler_step(&n->core, w->now / 1000, &ev, &acts);
    for (size_t i = 0; i < acts.len; i++)
        carry_out(w, node, &acts.at[i]);
    if (n->site != 0 && (acts.len > 0 || ev.kind == FETCH_ENDED))
        happen(w, w->now + SITE_DELAY_US, REPORTS, node, 0, 0, 0);
    if (ev.kind == FETCH_ENDED && scheduler_is_in_swarm(&n->core))
        happen(w, w->now + w->delay_us, INFORMS, node, 0, 0, 0);
    due = scheduler_due_ms(&n->core);
    if (due == UINT64_MAX)
        return;
    due = due * 1000 > w->now ? due * 1000 : w->now;
    if (due >= n->timer_us)
        return;
    n->timer_us = due;
    happen(w, due, WAKES, node, 0, 0, 0);
}

/* ---- what happens -------------------------------------------------------*/

static void read_on(struct world *w, size_t node)
{
    struct node *n = &w->node[node];
    struct ranges read = {0};
    uint64_t begin = n->read_end;

    if (!n->is_reader || begin >= w->units ||
        !ranges_has_all(&n->held, 0, begin))
        return;
    if (begin > 0 && w->now - n->read_us > n->longest_read_us)
        n->longest_read_us = w->now - n->read_us;
    while (ranges_has(&n->held, begin))
        begin++;
    n->read_end = begin - begin % READ_UNITS + READ_UNITS;
    n->read_us = w->now;
    CHECK_OK(ranges_add(&read, begin, n->read_end));
    feed(w, node,
         (struct fetch_event){
             .kind = FETCH_READER, .begin = UINT64_MAX, .units = &read});
    ranges_clear(&read);
}

static void on_delivered(struct world *w, const struct happens *h)
{
    struct answer *a = &w->answer[h->x];
    struct node *n = &w->node[h->node];
    uint64_t bytes = h->z * w->unit_bytes, end = h->y + h->z;
    bool is_new = !ranges_has_all(&n->held, h->y, end);

    a->under_way -= bytes;
    n->received += bytes;
    n->crossed += are_neighbours(w, a->from, a->to) ? 0 : bytes;
    if (a->is_over || n->is_dead || !is_new)
        n->wasted += bytes;
    if (!a->is_over && w->node[a->from].manner == LIAR) {
        n->wasted += is_new ? bytes : 0;
        happen(w, w->now, ENDS, h->node, h->x, ERR_MISMATCH, h->y);
    } else if (!a->is_over && !n->is_dead) {
        CHECK_OK(ranges_add(&n->held, h->y, end));
        n->has_news = true;
        if (end == w->units)
            feed(w, h->node,
                 (struct fetch_event){.kind = FETCH_COUNT, .end = w->units});
        feed(w, h->node,
             (struct fetch_event){.kind = FETCH_GOT,
                                  .id = w->answer[h->x].id,
                                  .begin = h->y,
                                  .end = end,
                                  .bytes = bytes});
        read_on(w, h->node);
    }
    send_more(w, w->answer[h->x].from);
}

static void on_ends(struct world *w, const struct happens *h)
{
    struct answer *a = &w->answer[h->x];

    if (a->is_over)
        return;
    a->is_over = true;
    happen(w, w->now + delay_of(w, a), STOPS, a->from, h->x, 0, 0);
    feed(w, h->node,
         (struct fetch_event){.kind = FETCH_ENDED,
                              .id = a->id,
                              .err = (enum err)h->y,
                              .begin = h->z});
}

static void on_arrives(struct world *w, const struct happens *h)
{
    struct node *n = &w->node[h->node];

    if (n->is_dead || w->answer[h->x].is_over)
        return;
    n->serving =
        grow(n->serving, &n->serving_cap, n->serving_len, sizeof *n->serving);
    n->serving[n->serving_len++] = (size_t)h->x;
    send_more(w, h->node);
}

/* What a node has, for one that is connected to it. */
static void tell(struct world *w, size_t to, size_t source)
{
    const struct node *n = &w->node[w->node[to].peer[source]];
    struct fetch_event ev = {.kind = FETCH_HOLDS, .source = source};
    struct ranges bulk = {0}, reads = {0};

    if ((n->manner == GOOD || n->manner == PROMISES) &&
        !ranges_has_all(&n->held, 0, w->units))
        ev.units = &n->held;
    if (n->manner == PROMISES) {
        CHECK_OK(ranges_add(&bulk, 0, w->units));
        CHECK_OK(ranges_add(&reads, 0, w->units));
    } else if (n->is_fetching) {
        CHECK_OK(scheduler_list_pending(&n->core, &bulk, &reads));
    }
    if (bulk.len > 0 || reads.len > 0 ||
        (n->core.site.is_gateway && !n->is_done))
        ev.pending = &bulk;
    ev.pending_reads = &reads;
    feed(w, to, ev);
    ranges_clear(&bulk);
    ranges_clear(&reads);
}

static void on_reports(struct world *w, size_t node)
{
    const struct node *n = &w->node[node];

    for (size_t i = 0; i < n->watchers && !n->is_dead; i++) {
        size_t to = n->watcher[i].node, source = n->watcher[i].source;

        if (are_neighbours(w, node, to) && w->node[to].is_connected[source])
            tell(w, to, source);
    }
}

static size_t find_source(const struct node *n, size_t peer)
{
    size_t i = 0;

    while (i < n->core.sources && n->peer[i] != peer)
        i++;
    return i;
}

static void add_watcher(struct world *w, size_t node, size_t source,
                        size_t peer)
{
    struct node *other = &w->node[peer];

    w->node[node].peer[source] = peer;
    other->watcher[other->watchers].node = node;
    other->watcher[other->watchers++].source = source;
}

static void invite(struct world *w, size_t node, size_t peer)
{
    static const struct ranges none;
    struct node *n = &w->node[node];
    size_t source = find_source(n, peer);

    if (n->is_done || n->is_dead || source == FETCH_MAX_SOURCES)
        return;
    if (source == n->core.sources) {
        add_watcher(w, node, source, peer);
        feed(w, node,
             (struct fetch_event){.kind = FETCH_SOURCE, .units = &none});
    }
    feed(w, node, (struct fetch_event){.kind = FETCH_INVITE, .source = source});
}

/* The id of a node is its number. */
static void on_grants(struct world *w, struct message *m)
{
    struct node *n = &w->node[m->node];

    if (n->open[m->source] != m || !n->is_connected[m->source])
        return;
    n->open[m->source] = NULL;
    for (size_t i = 0; i < m->grant.peers_len; i++)
        invite(w, m->node,
               m->grant.peers[i].b[0] << 8 | m->grant.peers[i].b[1]);
    feed(w, m->node,
         (struct fetch_event){.kind = FETCH_GRANT,
                              .source = m->source,
                              .err = w->node[n->peer[m->source]].is_holder
                                         ? ERR_OK
                                         : ERR_REFUSED,
                              .begin = m->grant.is_rationed,
                              .units = &m->grant.units});
}

static void send_grants(struct world *w, size_t node)
{
    struct node *n = &w->node[node];
    uint64_t now_ms = w->now / 1000 + 1, due_ms;
    struct message *m;
    struct grant g;

    while (!n->is_dead && (m = ration_next(&n->ration, now_ms, &g)) != NULL) {
        size_t i = w->messages;

        while (w->message[--i] != m)
            continue;
        m->grant = g;
        happen(w, w->now + w->delay_us, GRANTS, m->node, i, 0, 0);
    }
    due_ms = ration_due_ms(&n->ration, now_ms);
    if (n->is_dead || due_ms == UINT64_MAX ||
        (due_ms * 1000 >= n->ration_us && n->ration_us > w->now))
        return;
    n->ration_us = due_ms * 1000;
    happen(w, n->ration_us, RATIONS, node, 0, 0, 0);
}

static void on_demands(struct world *w, const struct happens *h)
{
    struct message *m = w->message[h->x];
    struct ration_caller from = {
        .id.b = {(uint8_t)(m->node >> 8), (uint8_t)m->node},
        .circle = !are_neighbours(w, m->node, h->node),
        .rtt_ms = 2 * w->delay_us / 1000,
        .request = m};
    void *replaced;

    if (w->node[m->node].is_done)
        return;
    if (!w->node[h->node].is_holder) {
        happen(w, w->now + w->delay_us, GRANTS, m->node, h->x, 0, 0);
        return;
    }
    CHECK_OK(ration_add(&w->node[h->node].ration, w->now / 1000 + 1, &from,
                        &m->demand, &replaced));
    send_grants(w, h->node);
}

static void on_answers(struct world *w, const struct happens *h)
{
    struct node *n = &w->node[h->node];
    struct fetch_event ev = {.kind = FETCH_CONNECTED, .source = h->x};
    uint64_t lives = w->loss_us / 2 + (w->loss_us ? draw(w, w->loss_us) : 0);

    if (w->node[n->peer[h->x]].is_dead) {
        ev.kind = FETCH_NOT_CONNECTED;
        ev.err = ERR_TIMEOUT;
    } else {
        n->is_connected[h->x] = true;
        if (w->loss_us > 0)
            happen(w, w->now + lives, LOSES, h->node, h->x, 0, 0);
    }
    feed(w, h->node, ev);
    if (ev.kind != FETCH_CONNECTED)
        return;
    tell(w, h->node, h->x);
    if (scheduler_is_in_swarm(&w->node[n->peer[h->x]].core))
        invite(w, n->peer[h->x], h->node);
}

/* Whoever waits long for a unit sees at least that there are bytes. */
static void trickle(struct world *w, size_t node)
{
    const struct scheduler *c = &w->node[node].core;

    for (size_t i = 0; i < c->requests_len; i++)
        if (w->now / 1000 - c->requests[i].asked_ms > 1000) {
            size_t k = find_answer(w, node, c->requests[i].id);

            if (is_served(w, k))
                happen(w, w->now, TRICKLES, node, k, 0, 0);
        }
}

static void inform_watchers(struct world *w, size_t node)
{
    struct node *n = &w->node[node];

    if (n->is_dead || (!n->has_news && n->manner != PROMISES))
        return;
    n->has_news = false;
    for (size_t i = 0; i < n->watchers; i++)
        if (w->node[n->watcher[i].node].is_connected[n->watcher[i].source])
            tell(w, n->watcher[i].node, n->watcher[i].source);
}

static void on_tells(struct world *w, size_t node)
{
    if (w->node[node].is_dead || w->fetching == 0)
        return;
    trickle(w, node);
    happen(w, w->now + HOLDS_US, TELLS, node, 0, 0, 0);
    inform_watchers(w, node);
}

static void on_loses(struct world *w, const struct happens *h)
{
    struct node *n = &w->node[h->node];

    n->is_connected[h->x] = false;
    for (size_t i = 0; i < n->core.requests_len; i++) {
        struct answer *a =
            &w->answer[find_answer(w, h->node, n->core.requests[i].id)];

        if (a->source == h->x)
            a->is_over = a->is_stopped = true;
    }
    feed(w, h->node,
         (struct fetch_event){
             .kind = FETCH_NOT_CONNECTED, .source = h->x, .err = ERR_CLOSED});
}

static void on_wakes(struct world *w, const struct happens *h)
{
    struct node *n = &w->node[h->node];

    if (n->timer_us != h->at)
        return;
    n->timer_us = NEVER;
    feed(w, h->node, (struct fetch_event){.kind = FETCH_TIME});
}

static void on_happens(struct world *w, const struct happens *h)
{
    switch (h->what) {
    case SENT:
        w->node[h->node].is_sending = false;
        send_more(w, h->node);
        break;
    case DELIVERED:
        on_delivered(w, h);
        break;
    case ARRIVES:
        on_arrives(w, h);
        break;
    case STOPS:
        w->answer[h->x].is_stopped = true;
        break;
    case ENDS:
        on_ends(w, h);
        break;
    case TRICKLES:
        if (!w->answer[h->x].is_over)
            feed(w, h->node,
                 (struct fetch_event){.kind = FETCH_BYTES,
                                      .id = w->answer[h->x].id});
        break;
    case ANSWERS:
        on_answers(w, h);
        break;
    case TELLS:
        on_tells(w, h->node);
        break;
    case REPORTS:
        on_reports(w, h->node);
        break;
    case LOSES:
        on_loses(w, h);
        break;
    case DEMANDS:
        on_demands(w, h);
        break;
    case GRANTS:
        on_grants(w, w->message[h->x]);
        break;
    case RATIONS:
        if (w->node[h->node].ration_us == h->at)
            send_grants(w, h->node);
        break;
    case INFORMS:
        inform_watchers(w, h->node);
        break;
    case FINDS:
        add_watcher(w, h->node, w->node[h->node].core.sources, h->x);
        feed(w, h->node, (struct fetch_event){.kind = FETCH_SOURCE});
        break;
    case DIES:
        w->fetching -=
            w->node[h->node].is_fetching && !w->node[h->node].is_done;
        w->node[h->node].is_dead = true;
        break;
    case WAKES:
        on_wakes(w, h);
        break;
    }
}

/* ---- life ---------------------------------------------------------------*/

static void world_init(struct world *w, uint64_t seed, uint64_t bytes,
                       uint64_t unit_bytes)
{
    /* Without optimization, a compound literal would overflow the stack. */
    memset(w, 0, sizeof *w);
    w->seed = seed * UINT64_C(0x9e3779b97f4a7c15) + 1;
    w->units = bytes / unit_bytes;
    w->unit_bytes = unit_bytes;
    w->burst = 1;
    w->window = 1u << 20;
    w->delay_us = 10000;
}

/* A node of so many bits per second, up and down. */
static size_t world_add(struct world *w, uint64_t up, uint64_t down,
                        bool is_whole)
{
    struct node *n = &w->node[w->nodes];

    *n = (struct node){.up = up / 8, .down = down / 8, .timer_us = NEVER};
    ranges_init(&n->held);
    n->is_holder = is_whole;
    ration_init(&n->ration, w->units, w->seed + w->nodes);
    if (is_whole)
        CHECK_OK(ranges_add(&n->held, 0, w->units));
    happen(w, w->nodes * 7000 % HOLDS_US, TELLS, w->nodes, 0, 0, 0);
    return w->nodes++;
}

static uint64_t rank_of(size_t node)
{
    return (uint64_t)node << 40;
}

/* The gateways are the first SITE_GATEWAYS nodes of a site. */
static void share_fetch(struct world *w, size_t node)
{
    const struct node *n = &w->node[node];
    size_t seniors = 0;

    for (size_t i = 0; i < n->core.sources; i++) {
        struct fetch_event ev = {
            .kind = FETCH_PLACE, .source = i, .begin = FETCH_OUTSIDE};

        if (are_neighbours(w, node, n->peer[i]))
            ev.begin = FETCH_NEIGHBOUR;
        ev.end = rank_of(n->peer[i]);
        seniors += ev.begin == FETCH_NEIGHBOUR && n->peer[i] < node;
        feed(w, node, ev);
    }
    feed(w, node,
         (struct fetch_event){.kind = FETCH_SHARE,
                              .begin = seniors < SITE_GATEWAYS,
                              .end = rank_of(node)});
}

/* A node that fetches from these. */
static void world_fetch(struct world *w, size_t node, const size_t *peers,
                        size_t len)
{
    struct node *n = &w->node[node];
    struct scheduler_config cfg = {.sources = len,
                                   .max_requests = FETCH_MAX_REQUESTS,
                                   .max_ranges = 100,
                                   .max_reconnects = 4,
                                   .patience_ms = 60000,
                                   .redial_first_ms = 250,
                                   .redial_max_ms = 4000,
                                   .dial_stagger_ms = 500,
                                   .first_byte_ms = 4000,
                                   .stall_ms = 10000,
                                   .is_sequence = w->is_folder,
                                   .unit_bytes = w->unit_bytes,
                                   .want_sources = 8,
                                   .max_dials = 4,
                                   .wait_ms = 5000,
                                   .may_swarm = true,
                                   .is_large = true,
                                   .starve_ms = 30000};
    struct ranges all;

    cfg.seed = draw(w, UINT64_MAX);
    ranges_init(&all);
    CHECK_OK(ranges_add(&all, 0, w->is_folder ? w->units : UINT64_MAX));
    CHECK_OK(scheduler_init(&n->core, &cfg, &all));
    ranges_clear(&all);
    for (size_t i = 0; i < len; i++)
        add_watcher(w, node, i, peers[i]);
    n->is_fetching = true;
    w->fetching++;
    if (n->site != 0)
        share_fetch(w, node);
    feed(w, node, (struct fetch_event){.kind = FETCH_START});
    read_on(w, node);
}

/* Until all are done. */
static void world_run(struct world *w, uint64_t limit_us)
{
    while (w->fetching > 0 && w->heap_len > 0) {
        struct happens h = next(w);

        CHECK(h.at >= w->now);
        w->now = h.at;
        if (w->now > limit_us)
            test_fail(__FILE__, __LINE__, "%zu not done at %d s", w->fetching,
                      (int)(w->now / SECOND));
        on_happens(w, &h);
    }
    CHECK_EQ_U64(w->fetching, 0);
}

static void world_clear(struct world *w)
{
    for (size_t i = 0; i < w->nodes; i++) {
        struct node *n = &w->node[i];

        ranges_clear(&n->held);
        ration_clear(&n->ration);
        free(n->serving);
        free(n->asked);
        if (n->is_fetching)
            scheduler_clear(&n->core);
    }
    for (size_t i = 0; i < w->answers; i++)
        ranges_clear(&w->answer[i].left);
    for (size_t i = 0; i < w->messages; i++) {
        demand_clear(&w->message[i]->demand);
        ranges_clear(&w->message[i]->grant.units);
        free(w->message[i]);
    }
    free(w->message);
    free(w->answer);
    free(w->heap);
}

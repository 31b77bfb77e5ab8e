/* Nodes of one topic in virtual time. What one says reaches the other in order,
 * after the delay of the way; a connection may break, and is then silent until
 * both sides notice. All chance comes from one seed, so that each run is the
 * same run.
 *
 *     swarm_new -> swarm_start ... -> swarm_run(ms) -> look -> swarm_free
 *
 * Time is a wheel with a slot for each millisecond; what happens in the same
 * one happens in the order in which it was asked for. */
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/key.h"
#include "gossip/topic_core.h"
#include "test.h"

#define NODES 50
#define WHEEL (1u << 17) /* more than the longest wait */
#define SAID_MAX 512
#define SILENCE_MS 30000 /* until a broken connection is noticed, at most */

enum happening { EV_TICK, EV_DIALLED, EV_MESSAGE, EV_FIN, EV_LOST };

struct happened {
    struct list node;
    enum happening kind;
    size_t to, from;
    unsigned life, epoch;
    size_t len;
    uint8_t bytes[];
};

enum way_state { WAY_NONE, WAY_DIALLING, WAY_OPEN, WAY_BROKEN };

/* From one node to another: half of a connection. */
struct way {
    enum way_state state;
    unsigned epoch;
    bool is_held;
    uint64_t last_ms;  /* the last thing on it arrives then */
    struct list queue; /* struct happened, while it is dialled */
};

struct swarm_node {
    struct key key;
    struct topic_core core;
    struct topic_self self;
    bool is_alive;
    unsigned life;
    uint64_t tick_ms;
    uint64_t since_ms;
    uint64_t sent, dials;    /* messages and connections of its own */
    uint8_t heard[SAID_MAX]; /* how often each message came */
};

struct swarm {
    uint64_t chance, now, trace;
    uint64_t delay_ms;
    enum views_role role; /* of the nodes that start from now on */
    struct topic_acts acts;
    struct swarm_node node[NODES];
    struct way way[NODES][NODES];
    struct list wheel[WHEEL];
    size_t said;
    uint64_t steps;
    int side[NODES];         /* of a partition */
    uint8_t by_id[1u << 16]; /* node by the first two bytes of its id */
};

/* All ids here are of keys that were made here. (The linker puts this in the
 * place of node_id_from_bytes.) */
enum err __wrap_node_id_from_bytes(const uint8_t b[static NODE_ID_LEN],
                                   struct node_id *out);
enum err __wrap_node_id_from_bytes(const uint8_t b[static NODE_ID_LEN],
                                   struct node_id *out)
{
    memcpy(out->b, b, NODE_ID_LEN);
    return ERR_OK;
}

static uint64_t any(struct swarm *s, uint64_t below)
{
    s->chance ^= s->chance << 13;
    s->chance ^= s->chance >> 7;
    s->chance ^= s->chance << 17;
    return s->chance % below;
}

static void note(struct swarm *s, uint64_t what)
{
    s->trace = (s->trace ^ what) * UINT64_C(0x100000001b3);
}

/* ---- time ---------------------------------------------------------------*/

static struct happened *make(enum happening kind, size_t to, size_t from,
                             const uint8_t *bytes, size_t len)
{
    struct happened *h = calloc(1, sizeof *h + len);

    CHECK(h != NULL);
    h->kind = kind;
    h->to = to;
    h->from = from;
    h->len = len;
    if (len > 0)
        memcpy(h->bytes, bytes, len);
    return h;
}

static void post(struct swarm *s, uint64_t at_ms, struct happened *h)
{
    CHECK(at_ms >= s->now && at_ms < s->now + WHEEL);
    h->life = s->node[h->to].life;
    list_push_back(&s->wheel[at_ms % WHEEL], &h->node);
}

static void post_way(struct swarm *s, struct happened *h)
{
    struct way *w = &s->way[h->from][h->to];
    uint64_t at_ms = s->now + 1 + any(s, 2 * s->delay_ms);

    /* A lost packet delays all that comes behind it. */
    if (any(s, 50) == 0)
        at_ms += 3 * s->delay_ms;
    if (at_ms < w->last_ms)
        at_ms = w->last_ms;
    w->last_ms = at_ms;
    h->epoch = w->epoch;
    post(s, at_ms, h);
}

/* ---- connections --------------------------------------------------------*/

static void drop_waiting(struct way *w)
{
    struct list *it;

    while ((it = list_pop_front(&w->queue)) != NULL)
        free(LIST_ENTRY(it, struct happened, node));
}

static void open_way(struct swarm *s, size_t from, size_t to)
{
    struct way *w = &s->way[from][to];
    struct list *it;

    if (w->state == WAY_OPEN)
        return;
    w->state = WAY_OPEN;
    w->epoch++;
    while ((it = list_pop_front(&w->queue)) != NULL)
        post_way(s, LIST_ENTRY(it, struct happened, node));
}

static void send_on(struct swarm *s, struct happened *h)
{
    struct way *w = &s->way[h->from][h->to];

    s->node[h->from].sent++;
    if (w->state == WAY_OPEN) {
        post_way(s, h);
    } else if (w->state == WAY_BROKEN) {
        free(h);
    } else {
        list_push_back(&w->queue, &h->node);
        if (w->state == WAY_NONE) {
            s->node[h->from].dials++;
            post(s, s->now + 2 * (1 + any(s, 2 * s->delay_ms)),
                 make(EV_DIALLED, h->from, h->to, NULL, 0));
        }
        w->state = WAY_DIALLING;
    }
}

/* Nobody needs it any more: the other side hears of it behind all else. */
static void finish_way(struct swarm *s, size_t from, size_t to)
{
    struct way *w = &s->way[from][to];

    if (w->state == WAY_OPEN)
        post_way(s, make(EV_FIN, to, from, NULL, 0));
    if (w->state == WAY_DIALLING)
        drop_waiting(w);
    else
        w->state = WAY_NONE;
}

static void break_way(struct swarm *s, size_t a, size_t b, uint64_t notice_ms)
{
    struct way *w = &s->way[a][b];
    struct happened *lost;

    if (w->state != WAY_OPEN)
        return;
    w->state = WAY_BROKEN;
    lost = make(EV_LOST, a, b, NULL, 0);
    lost->epoch = ++w->epoch;
    post(s, s->now + notice_ms, lost);
}

static void swarm_break(struct swarm *s, size_t a, size_t b)
{
    break_way(s, a, b, 1 + any(s, SILENCE_MS));
    break_way(s, b, a, 1 + any(s, SILENCE_MS));
}

/* ---- steps --------------------------------------------------------------*/

static size_t first_two(const struct node_id *id)
{
    return (size_t)id->b[0] << 8 | id->b[1];
}

static size_t index_of(const struct swarm *s, const struct node_id *id)
{
    size_t i = s->by_id[first_two(id)];

    CHECK(node_id_equal(&s->node[i].key.id, id));
    return i;
}

static void arm(struct swarm *s, size_t i)
{
    struct swarm_node *n = &s->node[i];
    uint64_t next = topic_core_next_ms(&n->core);

    if (next <= s->now)
        next = s->now + 1;
    if (next >= n->tick_ms && n->tick_ms > s->now)
        return;
    n->tick_ms = next;
    if (next != UINT64_MAX)
        post(s, next, make(EV_TICK, i, i, NULL, 0));
}

static void carry_out(struct swarm *s, size_t i)
{
    for (size_t k = 0; k < s->acts.len; k++) {
        const struct topic_act *a = &s->acts.at[k];
        size_t to = index_of(s, &a->peer);
        struct way *w = &s->way[i][to];

        CHECK(to != i);
        note(s, (uint64_t)a->kind << 32 | (uint64_t)a->msg << 16 | to);
        if (a->kind != ACT_SEND) {
            CHECK(w->is_held != (a->kind == ACT_HOLD));
            w->is_held = a->kind == ACT_HOLD;
        } else if (a->msg != MSG_DISCONNECT || w->state != WAY_NONE) {
            send_on(s, make(EV_MESSAGE, to, i, s->acts.bytes.ptr + a->begin,
                            a->end - a->begin));
        }
    }
    for (size_t k = 0; k < s->acts.len; k++) {
        size_t to = index_of(s, &s->acts.at[k].peer);

        if (!s->way[i][to].is_held && s->way[i][to].state == WAY_OPEN)
            finish_way(s, i, to);
    }
    arm(s, i);
}

static void step(struct swarm *s, size_t i, const struct topic_event *e)
{
    s->steps++;
    note(s, s->now << 16 | (uint64_t)e->kind << 8 | i);
    topic_core_step(&s->node[i].core, s->now, e, &s->acts);
    carry_out(s, i);
}

static void on_message(struct swarm *s, const struct happened *h)
{
    struct swarm_node *n = &s->node[h->to];
    struct topic_msg m;
    struct topic_event e = {
        .kind = TOPIC_MESSAGE, .peer = &s->node[h->from].key.id, .msg = &m};
    unsigned number;

    CHECK_OK(topic_msg_read(h->bytes, h->len, &m));
    if (m.kind == MSG_GOSSIP)
        e.worth = plumtree_weigh(&n->core.tree, &m);
    step(s, h->to, &e);
    if (!s->acts.has_news)
        return;
    CHECK(m.content.len == sizeof number);
    memcpy(&number, m.content.ptr, sizeof number);
    n->heard[number]++;
}

static void tell_end(struct swarm *s, const struct happened *h, bool is_orderly)
{
    struct topic_event e = {.kind = TOPIC_LOST,
                            .peer = &s->node[h->from].key.id,
                            .is_orderly = is_orderly};

    step(s, h->to, &e);
}

static void on_dialled(struct swarm *s, const struct happened *h)
{
    size_t me = h->to, peer = h->from;
    struct way *w = &s->way[me][peer];
    struct topic_event e = {.kind = TOPIC_CONNECTED,
                            .peer = &s->node[peer].key.id};

    if (w->state != WAY_DIALLING)
        return;
    if (!s->node[peer].is_alive || s->side[me] != s->side[peer]) {
        w->state = WAY_NONE;
        drop_waiting(w);
        tell_end(s, h, false);
        return;
    }
    open_way(s, me, peer);
    if (s->way[peer][me].state != WAY_DIALLING)
        open_way(s, peer, me);
    step(s, me, &e);
}

static void happen(struct swarm *s, struct happened *h)
{
    struct swarm_node *n = &s->node[h->to];
    struct topic_event tick = {.kind = TOPIC_TICK};

    if (!n->is_alive || n->life != h->life)
        return;
    if (h->kind == EV_TICK && n->tick_ms == s->now)
        step(s, h->to, &tick);
    else if (h->kind == EV_DIALLED)
        on_dialled(s, h);
    else if (h->kind == EV_LOST && s->way[h->to][h->from].epoch == h->epoch) {
        s->way[h->to][h->from].state = WAY_NONE;
        tell_end(s, h, false);
    } else if (h->kind == EV_MESSAGE &&
               s->way[h->from][h->to].epoch == h->epoch) {
        on_message(s, h);
    } else if (h->kind == EV_FIN && s->way[h->from][h->to].epoch == h->epoch) {
        tell_end(s, h, true);
    }
}

static void swarm_run(struct swarm *s, uint64_t ms)
{
    uint64_t end = s->now + ms;

    for (; s->now < end; s->now++) {
        struct list *it;

        while ((it = list_pop_front(&s->wheel[s->now % WHEEL])) != NULL) {
            happen(s, LIST_ENTRY(it, struct happened, node));
            free(LIST_ENTRY(it, struct happened, node));
        }
    }
}

/* ---- nodes --------------------------------------------------------------*/

static struct swarm *swarm_new(uint64_t seed)
{
    static struct key keys[NODES];
    struct swarm *s = calloc(1, sizeof *s);

    CHECK(s != NULL);
    s->chance = seed * UINT64_C(0x9e3779b97f4a7c15) | 1;
    s->delay_ms = 1 + any(s, 40);
    s->now = 1;
    CHECK_OK(topic_acts_init(&s->acts));
    for (size_t i = 0; i < WHEEL; i++)
        list_init(&s->wheel[i]);
    for (size_t i = 0; i < NODES; i++) {
        uint8_t bytes[KEY_SEED_LEN] = {(uint8_t)i, 's'};

        if (keys[i].id.b[0] == 0 && keys[i].id.b[1] == 0)
            key_from_seed(bytes, &keys[i]);
        s->node[i].key = keys[i];
        s->node[i].self.id = keys[i].id;
        s->by_id[first_two(&keys[i].id)] = (uint8_t)i;
        for (size_t k = 0; k < NODES; k++)
            list_init(&s->way[i][k].queue);
    }
    return s;
}

/* Without a word: the others notice in a while. */
static void swarm_crash(struct swarm *s, size_t i)
{
    struct swarm_node *n = &s->node[i];

    n->is_alive = false;
    n->life++;
    topic_core_clear(&n->core);
    for (size_t k = 0; k < NODES; k++) {
        drop_waiting(&s->way[i][k]);
        s->way[i][k] = (struct way){.epoch = s->way[i][k].epoch + 1};
        list_init(&s->way[i][k].queue);
        break_way(s, k, i, 1 + any(s, SILENCE_MS));
    }
}

static void swarm_leave(struct swarm *s, size_t i)
{
    struct topic_event leave = {.kind = TOPIC_LEAVE};
    struct swarm_node *n = &s->node[i];

    step(s, i, &leave);
    n->is_alive = false;
    n->life++;
    topic_core_clear(&n->core);
    for (size_t k = 0; k < NODES; k++) {
        drop_waiting(&s->way[i][k]);
        s->way[i][k].state = WAY_NONE;
    }
}

static void swarm_free(struct swarm *s)
{
    for (size_t i = 0; i < NODES; i++)
        if (s->node[i].is_alive)
            swarm_crash(s, i);
    for (size_t i = 0; i < WHEEL; i++) {
        struct list *it;

        while ((it = list_pop_front(&s->wheel[i])) != NULL)
            free(LIST_ENTRY(it, struct happened, node));
    }
    topic_acts_clear(&s->acts);
    free(s);
}

static void swarm_add(struct swarm *s, size_t i, size_t peer)
{
    struct topic_event add = {.kind = TOPIC_ADD, .peer = &s->node[peer].key.id};

    step(s, i, &add);
}

/* With one or two peers to begin with. */
static void swarm_start(struct swarm *s, size_t i, size_t peer, size_t other)
{
    struct topic_event online = {.kind = TOPIC_ONLINE};
    struct swarm_node *n = &s->node[i];

    n->is_alive = true;
    n->since_ms = s->now;
    n->tick_ms = 0;
    topic_core_init(&n->core, &n->self, s->chance ^ i);
    views_set_role(&n->core.views, s->role);
    step(s, i, &online);
    if (peer != i)
        swarm_add(s, i, peer);
    if (other != i)
        swarm_add(s, i, other);
}

static unsigned swarm_say(struct swarm *s, size_t i)
{
    unsigned number = (unsigned)s->said++;
    struct slice content = {(const uint8_t *)&number, sizeof number};

    CHECK(number < SAID_MAX);
    CHECK_OK(
        topic_core_send(&s->node[i].core, s->now, &content, true, &s->acts));
    s->node[i].heard[number]++;
    carry_out(s, i);
    return number;
}

/* ---- looking ------------------------------------------------------------*/

static void mark(const struct swarm *s, size_t i, bool *seen)
{
    struct plumtree_neighbor at[VIEWS_NEIGHBORS];
    size_t len = topic_core_neighbors(&s->node[i].core, at);

    seen[i] = true;
    for (size_t k = 0; k < len; k++) {
        size_t to = index_of(s, &at[k].id);

        if (s->node[to].is_alive && !seen[to])
            mark(s, to, seen);
    }
}

/* Live nodes that cannot be reached from the first along neighbours. */
static size_t swarm_apart(const struct swarm *s)
{
    bool seen[NODES] = {false};
    size_t first = 0, apart = 0;

    while (first < NODES && !s->node[first].is_alive)
        first++;
    if (first < NODES)
        mark(s, first, seen);
    for (size_t i = 0; i < NODES; i++)
        apart += s->node[i].is_alive && !seen[i];
    return apart;
}

/* Neighbours that do not take the other for one. */
static size_t swarm_one_sided(const struct swarm *s)
{
    size_t count = 0;

    for (size_t i = 0; i < NODES; i++) {
        struct plumtree_neighbor at[VIEWS_NEIGHBORS];
        size_t len = s->node[i].is_alive
                         ? topic_core_neighbors(&s->node[i].core, at)
                         : 0;

        for (size_t k = 0; k < len; k++) {
            const struct swarm_node *n = &s->node[index_of(s, &at[k].id)];
            const struct member *m =
                n->is_alive ? views_find(&n->core.views, &s->node[i].key.id)
                            : NULL;

            count += m == NULL || m->state != MEMBER_ACTIVE;
        }
    }
    return count;
}

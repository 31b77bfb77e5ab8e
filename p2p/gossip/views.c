/* A topic wants VIEWS_ACTIVE neighbours. While it has fewer, it asks PASSIVE
 * peers; while it has none, it asks KNOWN peers as well.
 *
 *     ask       connect, and send Neighbor or Join; the answer is a Neighbor
 *     be asked  accept; if all places are taken, a random neighbour gets the
 *               names of other peers and a goodbye
 *     shuffle   exchange names with a peer somewhere in the swarm
 *
 * What can go wrong: a peer does not answer, has no room, or is lost. It is
 * asked again after a pause, and others are asked in the meantime.
 *
 * The places are few, so every search looks at all of them. */
#include "gossip/views.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Longest wait for the answer of a connected peer, and for the connection. iroh
 * waits 500 ms for an answer; a busy machine may need longer. */
#define ANSWER_MS 2000
#define DIAL_MS 8000

/* Time from one Shuffle to the next. At first it is shorter while places are
 * free, because the neighbours may know peers that we do not know. When nothing
 * has changed, only every CALM_PART-th Shuffle is sent. */
#define SHUFFLE_FIRST_MS 1000
#define SHUFFLE_MS 60000
#define CALM_PART 4
/* The regular times are multiples of this, so that many idle topics share their wake-ups and
 * datagrams. */
#define SHUFFLE_GRID_MS 10000

/* Before a peer that said goodbye is asked again, and one that has no room. */
#define PAUSE_MS 500
#define FULL_MS 60000

/* When all other nodes are full, no place can be filled. A node with ENOUGH
 * neighbours therefore waits longer after each refusal or timeout; otherwise it would dial
 * the whole swarm each minute. */
#define ENOUGH 3
#define REFUSED_FIRST_MS 1000
#define REFUSED_MAX_MS 60000

/* Pauses before a KNOWN peer is asked again, and the number of failures after
 * which a lost peer is forgotten. */
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 60000
#define MAX_FAILURES 30

/* A ForwardJoin with this many hops left makes the node note the new peer. */
#define PASSIVE_WALK 3

/* A step in progress. */
struct views_step {
    struct views *v;
    uint64_t now_ms;
    struct topic_acts *acts;
    const struct node_id *kept; /* not removed to make room; may be NULL */
};

/* ---- places -------------------------------------------------------------*/

static const size_t room[MEMBER_STATES] = {
    [MEMBER_KNOWN] = VIEWS_KNOWN,
    [MEMBER_PASSIVE] = VIEWS_PASSIVE,
    [MEMBER_ASKED] = VIEWS_ASKED,
    [MEMBER_ACTIVE] = VIEWS_NEIGHBORS,
};

static uint64_t random_below(struct views *v, uint64_t below)
{
    uint64_t x = v->random;

    x ^= x << 13;
    x ^= x >> 7;
    x ^= x << 17;
    v->random = x;
    return x % below;
}

static struct member *member_find(struct views *v, const struct node_id *id)
{
    for (size_t i = 0; i < VIEWS_MAX; i++)
        if (v->at[i].state != MEMBER_NONE && node_id_equal(&v->at[i].id, id))
            return &v->at[i];
    return NULL;
}

const struct member *views_find(const struct views *v, const struct node_id *id)
{
    return member_find((struct views *)(uintptr_t)v, id);
}

/* Find a member, or take a free place for it as MEMBER_NONE; member_move()
 * must follow. NULL: it is this node. */
static struct member *member_take(struct views *v, const struct node_id *id)
{
    struct member *m = member_find(v, id);

    if (m != NULL || node_id_equal(id, &v->self))
        return m;
    for (size_t i = 0; i < VIEWS_MAX && m == NULL; i++)
        if (v->at[i].state == MEMBER_NONE)
            m = &v->at[i];
    assert(m != NULL); /* member_move() leaves one free */
    *m = (struct member){.id = *id};
    backoff_init(&m->retry, RETRY_FIRST_MS, RETRY_MAX_MS);
    return m;
}

static bool is_held(enum member_state state)
{
    return state == MEMBER_ASKED || state == MEMBER_ACTIVE;
}

static void set_state(struct views_step *s, struct member *m,
                      enum member_state state)
{
    bool was_held = is_held(m->state);

    s->v->count[m->state]--;
    s->v->count[state]++;
    s->v->guests -= m->is_guest;
    m->is_guest = false;
    m->state = state;
    if (was_held != is_held(state))
        topic_act_hold(s->acts, &m->id, !was_held);
    if (!is_held(state))
        m->answer_ms = 0;
    if (state == MEMBER_ACTIVE)
        m->since = ++s->v->numbers;
}

static void clear_member(struct views_step *s, struct member *m)
{
    set_state(s, m, MEMBER_NONE);
    free(m->data);
    *m = (struct member){0};
}

static bool is_one_of(const struct member *m, const struct node_id *a,
                      const struct node_id *b)
{
    return (a != NULL && node_id_equal(&m->id, a)) ||
           (b != NULL && node_id_equal(&m->id, b));
}

/* A random member of this state that is neither `but` nor `nor`; NULL: none. */
static struct member *member_pick(struct views *v, enum member_state state,
                                  const struct node_id *but,
                                  const struct node_id *nor)
{
    struct member *found = NULL;
    uint64_t seen = 0;

    for (size_t i = 0; i < VIEWS_MAX; i++) {
        struct member *m = &v->at[i];

        if (m->state == state && !is_one_of(m, but, nor) &&
            random_below(v, ++seen) == 0)
            found = m;
    }
    return found;
}

/* Preferably one that the user did not give. */
static void remove_one(struct views_step *s, enum member_state state)
{
    struct member *m = NULL;

    for (int i = 0; i < 4 && (m == NULL || m->is_given); i++)
        m = member_pick(s->v, state, s->kept, NULL);
    clear_member(s, m);
}

/* Change the state. If the new state is full, another member loses its
 * place. The connection is held or let go. */
static void member_move(struct views_step *s, struct member *m,
                        enum member_state state)
{
    if (m->state == state)
        return;
    assert(!is_held(state) || s->v->count[state] < room[state]);
    if (s->v->count[state] == room[state])
        remove_one(s, state);
    set_state(s, m, state);
}

/* Members that the user gave become KNOWN, others are removed. */
static void member_forget(struct views_step *s, struct member *m)
{
    if (m->is_given)
        member_move(s, m, MEMBER_KNOWN);
    else
        clear_member(s, m);
}

/* Note what a member says of itself, if there is memory. */
static void member_note(struct member *m, const struct topic_data *data)
{
    const struct slice *b = &data->bytes;
    uint8_t *copy;

    if (!data->is_there || b->len == 0 || b->len > TOPIC_DATA_MAX ||
        (m->data_len == b->len && memcmp(m->data, b->ptr, b->len) == 0))
        return;
    copy = malloc(b->len);
    if (copy == NULL)
        return;
    memcpy(copy, b->ptr, b->len);
    free(m->data);
    m->data = copy;
    m->data_len = b->len;
}

static struct topic_data member_data(const struct member *m)
{
    return (struct topic_data){.is_there = m->data_len > 0,
                               .bytes = {m->data, m->data_len}};
}

static bool is_listed(const struct topic_msg *m, const struct node_id *id)
{
    for (size_t i = 0; i < m->peers_len; i++)
        if (node_id_equal(&m->peers[i].id, id))
            return true;
    return false;
}

/* Data that does not fit into the message is left out. */
static void add_to_list(struct topic_msg *m, const struct member *of)
{
    struct topic_peer *p = &m->peers[m->peers_len++];
    size_t size = 64 + TOPIC_MSG_PEERS * (NODE_ID_LEN + 4) + of->data_len;

    *p = (struct topic_peer){.id = of->id};
    for (size_t i = 0; i < m->peers_len; i++)
        size += m->peers[i].data.bytes.len;
    if (of->data_len > 0 && size <= TOPIC_MSG_MAX)
        p->data = member_data(of);
}

_Static_assert(VIEWS_MAX % 7 != 0, "member_list() comes to every place");

/* Append up to `max` members of a state, but not `but`, to the peers of a
 * message. */
static void member_list(struct views *v, enum member_state state, size_t max,
                        const struct node_id *but, struct topic_msg *m)
{
    size_t start = (size_t)random_below(v, VIEWS_MAX);

    for (size_t i = 0; i < VIEWS_MAX && max > 0; i++) {
        /* A step that has no divisor in common leads to each of them. */
        const struct member *of = &v->at[(start + i * 7) % VIEWS_MAX];

        if (of->state != state || is_one_of(of, but, NULL) ||
            is_listed(m, &of->id) || m->peers_len == TOPIC_MSG_PEERS)
            continue;
        add_to_list(m, of);
        max--;
    }
}

void views_init(struct views *v, const struct node_id *self,
                const struct topic_data *own, uint64_t seed)
{
    *v = (struct views){.self = *self, .own = own, .random = seed | 1};
    v->count[MEMBER_NONE] = VIEWS_MAX;
    v->shuffle_every_ms = SHUFFLE_FIRST_MS;
    backoff_init(&v->refused, REFUSED_FIRST_MS, REFUSED_MAX_MS);
}

void views_clear(struct views *v)
{
    for (size_t i = 0; i < VIEWS_MAX; i++)
        free(v->at[i].data);
}

/* ---- asking -------------------------------------------------------------*/

/* Neighbor is both question and answer. Two of them may cross, so the next
 * one from this peer counts as the answer, and is not answered. */
static void send_neighbor(struct views_step *s, struct member *m, bool is_low)
{
    struct topic_msg msg = {
        .kind = MSG_NEIGHBOR, .is_low = is_low, .data = *s->v->own};

    m->answer_ms = m->state == MEMBER_ASKED ? m->at_ms : s->now_ms + ANSWER_MS;
    topic_act_send(s->acts, &m->id, &msg);
}

static bool can_ask(const struct views *v)
{
    return v->is_online && v->count[MEMBER_ASKED] < VIEWS_ASKED;
}

/* The peer is held first, so that the connection exists before the message. */
static void begin_asking(struct views_step *s, struct member *m)
{
    member_move(s, m, MEMBER_ASKED);
    m->at_ms = s->now_ms + DIAL_MS;
    m->is_full = false;
}

/* Ask by Neighbor. */
static void ask_neighbor(struct views_step *s, struct member *m, bool is_low)
{
    if (!can_ask(s->v)) {
        member_move(s, m, MEMBER_PASSIVE);
        return;
    }
    begin_asking(s, m);
    send_neighbor(s, m, is_low);
}

/* Ask by Join, which makes this node known to the others on the topic. */
static void ask_to_join(struct views_step *s, struct member *m)
{
    struct topic_msg join = {.kind = MSG_JOIN, .data = *s->v->own};

    begin_asking(s, m);
    topic_act_send(s->acts, &m->id, &join);
}

/* The neighbours without the guests. */
static size_t count_regular(const struct views *v)
{
    return v->count[MEMBER_ACTIVE] - v->guests;
}

static size_t count_free(const struct views *v)
{
    size_t have = count_regular(v) + v->count[MEMBER_ASKED];

    return have < VIEWS_ACTIVE ? VIEWS_ACTIVE - have : 0;
}

/* When the member may be asked. A node without neighbours asks with high
 * priority, which nobody refuses, so it does not wait for FULL_MS. */
static uint64_t ready_ms(const struct views *v, const struct member *m)
{
    if (count_regular(v) == 0)
        return m->is_full ? m->at_ms - FULL_MS + PAUSE_MS : m->at_ms;
    if (count_regular(v) >= ENOUGH && m->state == MEMBER_PASSIVE &&
        m->at_ms < v->refill_ms)
        return v->refill_ms;
    return m->at_ms;
}

static struct member *pick_ready(struct views_step *s, enum member_state state)
{
    struct member *found = NULL;
    uint64_t seen = 0;

    for (size_t i = 0; i < VIEWS_MAX; i++) {
        struct member *m = &s->v->at[i];

        if (m->state == state && ready_ms(s->v, m) <= s->now_ms &&
            random_below(s->v, ++seen) == 0)
            found = m;
    }
    return found;
}

static bool lacks_neighbors(const struct views *v)
{
    static const size_t spare[] = {[VIEWS_OPEN] = 0,
                                   [VIEWS_LEADING] = 1,
                                   [VIEWS_FOLLOWING] = VIEWS_ACTIVE - 2};

    return count_free(v) > spare[v->role];
}

/* How much a leading or following topic wants to ask this member; 0: not at all. */
static int rank_candidate(const struct views *v, const struct member *m)
{
    if ((m->state != MEMBER_PASSIVE && m->state != MEMBER_KNOWN) ||
        count_free(v) == 0 || !can_ask(v))
        return 0;
    if (m->is_preferred)
        return 3;
    if (!lacks_neighbors(v))
        return 0;
    if (m->is_given)
        return 2;
    return m->state == MEMBER_PASSIVE || count_regular(v) == 0;
}

/* A random one among the best candidates that may be asked now; NULL: none. */
static struct member *pick_candidate(struct views_step *s)
{
    struct member *found = NULL;
    uint64_t seen = 0;
    int best = 1;

    for (size_t i = 0; i < VIEWS_MAX; i++) {
        struct member *m = &s->v->at[i];
        int rank = rank_candidate(s->v, m);

        if (rank < best || ready_ms(s->v, m) > s->now_ms)
            continue;
        seen = rank > best ? 1 : seen + 1;
        best = rank;
        if (random_below(s->v, seen) == 0)
            found = m;
    }
    return found;
}

/* Ask peers while places are free. */
static void fill_places(struct views_step *s)
{
    struct views *v = s->v;
    struct member *m;

    if (v->role != VIEWS_OPEN) {
        /* With high priority again, two peers could displace each other endlessly. */
        while ((m = pick_candidate(s)) != NULL)
            ask_neighbor(s, m, m->has_parted && count_regular(v) > 0);
        return;
    }
    while (count_free(v) > 0 && can_ask(v) &&
           (m = pick_ready(s, MEMBER_PASSIVE)) != NULL) {
        /* Only a Join obtains a place for guests. */
        if (count_regular(v) == 0 && m->is_given)
            ask_to_join(s, m);
        else
            ask_neighbor(s, m, count_regular(v) > 0);
    }
    while (count_regular(v) == 0 && count_free(v) > 0 && can_ask(v) &&
           (m = pick_ready(s, MEMBER_KNOWN)) != NULL)
        ask_to_join(s, m);
}

/* The new peer may be in another part of a divided swarm. A leading topic therefore asks it
 * even with enough neighbours: with high priority if it is a lost neighbour, and otherwise
 * only for the spare place. */
static void add_candidate(struct views_step *s, struct member *m)
{
    struct views *v = s->v;
    bool was_lost = m->state == MEMBER_KNOWN && m->since != 0;

    m->has_parted = false;
    if (v->role == VIEWS_LEADING && can_ask(v) && was_lost)
        ask_neighbor(s, m, false);
    else if (v->role == VIEWS_LEADING && can_ask(v) && count_free(v) > 0 &&
             v->refill_ms <= s->now_ms)
        ask_neighbor(s, m, !lacks_neighbors(v));
    else
        member_move(s, m, v->is_online ? MEMBER_PASSIVE : MEMBER_KNOWN);
    fill_places(s);
}

void views_add(struct views *v, uint64_t now_ms, const struct node_id *id,
               struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};
    struct member *m = member_take(v, id);

    if (m == NULL)
        return;
    m->is_given = true;
    if (m->state == MEMBER_ASKED || m->state == MEMBER_ACTIVE)
        return;
    m->at_ms = 0;
    m->is_full = false;
    backoff_reset(&m->retry);
    if (v->role != VIEWS_OPEN)
        add_candidate(&s, m);
    else if (count_free(v) > 0 && can_ask(v))
        ask_to_join(&s, m);
    else
        member_move(&s, m, v->is_online ? MEMBER_PASSIVE : MEMBER_KNOWN);
}

void views_remove(struct views *v, uint64_t now_ms, const struct node_id *id,
                  struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};
    struct member *m = member_find(v, id);

    if (m == NULL)
        return;
    m->is_given = false;
    if (m->state == MEMBER_KNOWN && m->since == 0)
        clear_member(&s, m);
}

void views_set_role(struct views *v, enum views_role role)
{
    v->role = role;
    for (size_t i = 0; i < VIEWS_MAX; i++)
        v->at[i].is_preferred = false;
}

void views_forget(struct views *v, uint64_t now_ms, const struct node_id *id,
                  struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};
    struct member *m = member_find(v, id);

    if (m != NULL && m->state != MEMBER_ACTIVE)
        clear_member(&s, m);
}

static void set_deadline(struct views *v, const struct node_id *id,
                         uint64_t at_ms)
{
    struct member *m = member_find(v, id);

    if (m == NULL || m->state != MEMBER_ASKED)
        return;
    m->at_ms = at_ms;
    if (m->answer_ms != 0)
        m->answer_ms = at_ms;
}

void views_connected(struct views *v, uint64_t now_ms, const struct node_id *id)
{
    set_deadline(v, id, now_ms + ANSWER_MS);
}

void views_not_sent(struct views *v, uint64_t now_ms, const struct node_id *id)
{
    set_deadline(v, id, now_ms);
}

/* ---- neighbours ---------------------------------------------------------*/

/* Goodbye, with the names of other peers. */
static void send_goodbye(struct views_step *s, const struct node_id *id,
                         bool is_alive)
{
    struct topic_msg others = {.kind = MSG_SHUFFLE_REPLY};
    struct topic_msg bye = {.kind = MSG_DISCONNECT, .is_alive = is_alive};

    member_list(s->v, MEMBER_PASSIVE, 4, id, &others);
    member_list(s->v, MEMBER_ACTIVE, 3, id, &others);
    if (others.peers_len > 0)
        topic_act_send(s->acts, id, &others);
    topic_act_send(s->acts, id, &bye);
}

/* Not to be asked for a while, longer if it has no room. */
static void move_to_passive(struct views_step *s, struct member *m,
                            bool is_full)
{
    m->has_parted = true;
    m->is_full = is_full;
    m->at_ms = s->now_ms + (is_full ? FULL_MS : PAUSE_MS);
    member_move(s, m, MEMBER_PASSIVE);
}

/* A neighbour came or went, so other peers may have free places as well. */
static void reset_refusals(struct views *v)
{
    backoff_reset(&v->refused);
    v->refill_ms = 0;
}

static void delay_refill(struct views_step *s)
{
    struct views *v = s->v;

    if (v->refill_ms <= s->now_ms)
        v->refill_ms =
            s->now_ms + backoff_fail(&v->refused, random_below(v, 1 << 30));
}

/* The peer ended the neighbourhood, or refused it. */
static void on_parted(struct views_step *s, struct member *m)
{
    bool is_refusal = m->state == MEMBER_ASKED;

    if (is_refusal)
        delay_refill(s);
    else
        reset_refusals(s->v);
    move_to_passive(s, m, is_refusal);
}

/* The peer may become a neighbour again when it asks. */
static void dismiss_neighbor(struct views_step *s, struct member *m)
{
    send_goodbye(s, &m->id, true);
    move_to_passive(s, m, true);
}

static bool is_regular(const struct member *m)
{
    return m->state == MEMBER_ACTIVE && !m->is_guest;
}

static struct member *pick_displaced(struct views *v)
{
    struct member *m = NULL;
    uint64_t seen = 0;

    for (size_t i = 0; i < VIEWS_MAX; i++)
        if (is_regular(&v->at[i]) && random_below(v, ++seen) == 0)
            m = &v->at[i];
    assert(m != NULL);
    for (size_t i = 0; i < VIEWS_MAX && m->is_preferred; i++)
        if (is_regular(&v->at[i]) && !v->at[i].is_preferred)
            m = &v->at[i];
    return m;
}

/* Make it a neighbour. If all places are taken, another neighbour goes. */
static void accept_neighbor(struct views_step *s, struct member *m,
                            bool is_guest)
{
    struct views *v = s->v;

    /* Asking the dismissed neighbour for the next free place would make the two
     * peers replace each other again and again. */
    s->kept = &m->id;
    if (!is_guest && count_regular(v) == VIEWS_ACTIVE)
        dismiss_neighbor(s, pick_displaced(v));
    member_move(s, m, MEMBER_ACTIVE);
    m->is_guest = is_guest;
    v->guests += is_guest;
    m->has_parted = false;
    backoff_reset(&m->retry);
    reset_refusals(v);
    if (count_free(v) > 0)
        v->shuffle_every_ms = SHUFFLE_FIRST_MS;
    if (count_free(v) > 0 || v->shuffle_ms == 0)
        v->shuffle_ms = s->now_ms + v->shuffle_every_ms;
}

void views_drop(struct views *v, uint64_t now_ms, const struct node_id *id,
                struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};
    struct member *m = member_find(v, id);

    if (m == NULL || m->state != MEMBER_ACTIVE)
        return;
    dismiss_neighbor(&s, m);
    fill_places(&s);
}

void views_prefer(struct views *v, uint64_t now_ms, const struct node_id *id,
                  bool is_preferred, struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};
    struct member *m = is_preferred ? member_take(v, id) : member_find(v, id);

    assert(v->role == VIEWS_FOLLOWING);
    if (m == NULL || m->is_preferred == is_preferred)
        return;
    m->is_preferred = is_preferred;
    if (!is_preferred) {
        views_drop(v, now_ms, id, acts);
    } else if (!is_held(m->state)) {
        m->at_ms = 0;
        m->is_full = m->has_parted = false;
        ask_neighbor(&s, m, false);
    }
}

/* The peer did not answer, or the connection was lost. */
static void on_failed(struct views_step *s, struct member *m)
{
    bool was_neighbor = m->since != 0;

    if (m->state == MEMBER_ACTIVE)
        reset_refusals(s->v);
    else if (m->state == MEMBER_ASKED)
        delay_refill(s);
    m->at_ms = s->now_ms + backoff_fail(&m->retry, random_below(s->v, 1 << 30));
    m->is_full = false;
    if (m->is_given || (was_neighbor && m->retry.failures < MAX_FAILURES))
        member_move(s, m, MEMBER_KNOWN);
    else
        member_forget(s, m);
}

void views_lost(struct views *v, uint64_t now_ms, const struct node_id *id,
                bool is_orderly, struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};
    struct member *m = member_find(v, id);

    if (m == NULL || (m->state != MEMBER_ACTIVE && m->state != MEMBER_ASKED))
        return;
    if (is_orderly) /* iroh 0.35 refuses by closing the connection */
        on_parted(&s, m);
    else
        on_failed(&s, m);
    fill_places(&s);
}

void views_leave(struct views *v, struct topic_acts *acts)
{
    struct views_step s = {v, 0, acts, NULL};

    for (size_t i = 0; i < VIEWS_MAX; i++) {
        struct member *m = &v->at[i];

        if (m->state != MEMBER_ASKED && m->state != MEMBER_ACTIVE)
            continue;
        /* A step has no room for a list of names for each guest. */
        if (m->is_guest)
            topic_act_send(acts, &m->id,
                           &(struct topic_msg){.kind = MSG_DISCONNECT});
        else
            send_goodbye(&s, &m->id, false);
        member_move(&s, m, MEMBER_KNOWN);
    }
}

void views_online(struct views *v, uint64_t now_ms, bool is_online,
                  struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};

    v->is_online = is_online;
    reset_refusals(v);
    v->shuffle_ms = 0;
    for (size_t i = 0; i < VIEWS_MAX; i++) {
        struct member *m = &v->at[i];

        if (m->state == MEMBER_ASKED || m->state == MEMBER_ACTIVE)
            member_move(&s, m, MEMBER_KNOWN);
        m->at_ms = 0;
        m->is_full = false;
        backoff_reset(&m->retry);
    }
    fill_places(&s);
}

/* ---- messages -----------------------------------------------------------*/

/* Pass a message on to a random neighbour, but not to the peer that it is
 * about. The hops are limited, whatever the sender wrote. */
static void forward_message(struct views_step *s, const struct node_id *from,
                            const struct topic_msg *msg,
                            const struct node_id *about)
{
    const struct member *to = member_pick(s->v, MEMBER_ACTIVE, from, about);
    struct topic_msg next = *msg;

    next.ttl = (uint16_t)(msg->ttl > VIEWS_WALK ? VIEWS_WALK : msg->ttl - 1);
    if (to != NULL)
        topic_act_send(s->acts, &to->id, &next);
}

/* To a random selection of at most VIEWS_ACTIVE other neighbours. */
static void announce_newcomer(struct views_step *s,
                              const struct member *newcomer)
{
    struct topic_msg m = {
        .kind = MSG_FORWARD_JOIN,
        .peers = {{.id = newcomer->id, .data = member_data(newcomer)}},
        .peers_len = 1,
        .ttl = VIEWS_WALK};
    size_t left = s->v->count[MEMBER_ACTIVE] - 1, wanted = VIEWS_ACTIVE;

    for (size_t i = 0; i < VIEWS_MAX; i++) {
        const struct member *to = &s->v->at[i];

        if (to->state != MEMBER_ACTIVE || to == newcomer)
            continue;
        if (left <= wanted || random_below(s->v, left) < wanted) {
            topic_act_send(s->acts, &to->id, &m);
            wanted--;
        }
        left--;
    }
}

static void on_join(struct views_step *s, const struct node_id *from,
                    const struct topic_msg *msg, bool is_guest)
{
    struct member *m = member_take(s->v, from);

    if (m == NULL)
        return;
    member_note(m, &msg->data);
    if (m->state != MEMBER_ACTIVE)
        accept_neighbor(s, m, is_guest);
    send_neighbor(s, m, false);
    announce_newcomer(s, m);
}

static void on_forward_join(struct views_step *s, const struct node_id *from,
                            const struct topic_msg *msg)
{
    struct member *m = member_take(s->v, &msg->peers[0].id);

    if (m == NULL)
        return;
    member_note(m, &msg->peers[0].data);
    if (m->state == MEMBER_ACTIVE) {
        /* Perhaps it was restarted and does not know. If it was asked already,
         * its answer is on its way. */
        if (m->answer_ms <= s->now_ms)
            send_neighbor(s, m, false);
    } else if (m->state == MEMBER_ASKED) {
        return;
    } else if (msg->ttl == 0 || s->v->count[MEMBER_ACTIVE] <= 1) {
        ask_neighbor(s, m, false);
    } else {
        forward_message(s, from, msg, &msg->peers[0].id);
        if (msg->ttl == PASSIVE_WALK)
            member_move(s, m, MEMBER_PASSIVE);
        else if (m->state == MEMBER_NONE)
            member_forget(s, m);
    }
}

static void on_neighbor(struct views_step *s, const struct node_id *from,
                        const struct topic_msg *msg)
{
    struct member *m = member_take(s->v, from);
    bool is_answer;

    if (m == NULL)
        return;
    member_note(m, &msg->data);
    is_answer = m->answer_ms > s->now_ms;
    m->answer_ms = 0;
    if (m->state != MEMBER_ACTIVE && msg->is_low &&
        count_regular(s->v) == VIEWS_ACTIVE) {
        dismiss_neighbor(s, m);
        return;
    }
    if (m->state != MEMBER_ACTIVE)
        accept_neighbor(s, m, false);
    if (!is_answer)
        send_neighbor(s, m, msg->is_low);
}

static void on_disconnect(struct views_step *s, const struct node_id *from,
                          const struct topic_msg *msg)
{
    struct member *m = member_find(s->v, from);
    struct topic_msg answer = {.kind = MSG_DISCONNECT, .is_alive = true};

    if (m == NULL)
        return;
    m->answer_ms = 0;
    if (m->state == MEMBER_ACTIVE && msg->wants_answer)
        topic_act_send(s->acts, from, &answer);
    if (!msg->is_alive && m->is_given)
        on_failed(s, m);
    else if (!msg->is_alive)
        member_forget(s, m);
    else if (m->state >= MEMBER_ASKED)
        on_parted(s, m);
    fill_places(s);
}

static void note_peers(struct views_step *s, const struct topic_msg *msg)
{
    for (size_t i = 0; i < msg->peers_len; i++) {
        struct member *m = member_take(s->v, &msg->peers[i].id);

        if (m == NULL)
            continue;
        member_note(m, &msg->peers[i].data);
        if (m->state == MEMBER_NONE)
            member_move(s, m, MEMBER_PASSIVE);
    }
}

static void answer_shuffle(struct views_step *s, const struct topic_msg *msg)
{
    struct topic_msg reply = {.kind = MSG_SHUFFLE_REPLY};

    note_peers(s, msg);
    member_list(s->v, MEMBER_PASSIVE, msg->peers_len, &msg->origin, &reply);
    member_list(s->v, MEMBER_ACTIVE, msg->peers_len - reply.peers_len,
                &msg->origin, &reply);
    if (reply.peers_len > 0)
        topic_act_send(s->acts, &msg->origin, &reply);
}

static void on_shuffle(struct views_step *s, const struct node_id *from,
                       const struct topic_msg *msg)
{
    if (node_id_equal(&msg->origin, &s->v->self))
        return;
    if (msg->ttl == 0 || s->v->count[MEMBER_ACTIVE] <= 1) {
        answer_shuffle(s, msg);
        return;
    }
    forward_message(s, from, msg, &msg->origin);
}

/* The sender takes this node for a neighbour, but it is none. */
static bool is_mistaken(const struct views *v, const struct node_id *from,
                        const struct topic_msg *msg)
{
    const struct member *m = views_find(v, from);

    return (msg->kind == MSG_SHUFFLE || msg->kind == MSG_FORWARD_JOIN) &&
           (m == NULL || m->state < MEMBER_ASKED);
}

void views_take(struct views *v, uint64_t now_ms, const struct node_id *from,
                const struct topic_msg *msg, struct topic_acts *acts)
{
    struct topic_msg bye = {.kind = MSG_DISCONNECT, .is_alive = true};
    struct views_step s = {v, now_ms, acts, NULL};

    if (is_mistaken(v, from, msg)) {
        topic_act_send(acts, from, &bye);
        return;
    }
    switch (msg->kind) {
    case MSG_JOIN:
        on_join(&s, from, msg, false);
        break;
    case MSG_FORWARD_JOIN:
        on_forward_join(&s, from, msg);
        break;
    case MSG_NEIGHBOR:
        on_neighbor(&s, from, msg);
        break;
    case MSG_DISCONNECT:
        on_disconnect(&s, from, msg);
        break;
    case MSG_SHUFFLE:
        on_shuffle(&s, from, msg);
        break;
    default:
        assert(msg->kind == MSG_SHUFFLE_REPLY);
        note_peers(&s, msg);
        fill_places(&s);
        break;
    }
}

void views_take_guest(struct views *v, uint64_t now_ms,
                      const struct node_id *from, const struct topic_msg *msg,
                      struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};

    assert(msg->kind == MSG_JOIN);
    on_join(&s, from, msg, v->guests < VIEWS_GUESTS);
}

void views_rejoin(const struct views *v, struct topic_acts *acts)
{
    struct topic_msg join = {.kind = MSG_JOIN, .data = *v->own};

    for (size_t i = 0; i < VIEWS_MAX && topic_acts_has_room(acts); i++)
        if (v->at[i].state == MEMBER_ACTIVE && v->at[i].is_given)
            topic_act_send(acts, &v->at[i].id, &join);
}

/* ---- time ---------------------------------------------------------------*/

static void send_shuffle(struct views_step *s)
{
    struct views *v = s->v;
    struct member *to = member_pick(v, MEMBER_ACTIVE, NULL, NULL);
    struct topic_msg m = {.kind = MSG_SHUFFLE,
                          .origin = v->self,
                          .ttl = VIEWS_WALK,
                          .peers = {{.id = v->self, .data = *v->own}},
                          .peers_len = 1};

    if (to == NULL)
        return;
    member_list(v, MEMBER_ACTIVE, 3, &to->id, &m);
    member_list(v, MEMBER_PASSIVE, 4, &to->id, &m);
    topic_act_send(s->acts, &to->id, &m);
}

/* A peer that was lost, or given and never reached, may be in another part
 * of a swarm that fell apart. */
static void look_for_lost(struct views_step *s)
{
    struct member *m = pick_ready(s, MEMBER_KNOWN);

    if (m == NULL || !can_ask(s->v))
        return;
    if (s->v->role == VIEWS_OPEN)
        ask_to_join(s, m);
    else if (s->v->role == VIEWS_LEADING)
        ask_neighbor(s, m, false);
}

static void on_shuffle_time(struct views_step *s)
{
    struct views *v = s->v;

    if (v->shuffle_ms == 0 || v->shuffle_ms > s->now_ms)
        return;
    v->shuffle_ms = 0;
    if (v->count[MEMBER_ACTIVE] == 0)
        return;
    if ((v->role == VIEWS_OPEN || lacks_neighbors(v)) &&
        (v->shuffle_every_ms < SHUFFLE_MS || v->calm++ % CALM_PART == 0))
        send_shuffle(s);
    if (v->shuffle_every_ms == SHUFFLE_MS)
        look_for_lost(s);
    v->shuffle_every_ms *= 4;
    if (v->shuffle_every_ms > SHUFFLE_MS || count_free(v) == 0)
        v->shuffle_every_ms = SHUFFLE_MS;
    v->shuffle_ms = s->now_ms + v->shuffle_every_ms;
    if (v->shuffle_every_ms == SHUFFLE_MS && v->role == VIEWS_OPEN)
        v->shuffle_ms -= v->shuffle_ms % SHUFFLE_GRID_MS;
}

void views_tick(struct views *v, uint64_t now_ms, struct topic_acts *acts)
{
    struct views_step s = {v, now_ms, acts, NULL};

    for (size_t i = 0; i < VIEWS_MAX; i++)
        if (v->at[i].state == MEMBER_ASKED && v->at[i].at_ms <= now_ms)
            on_failed(&s, &v->at[i]);
    on_shuffle_time(&s);
    fill_places(&s);
}

/* Must the topic wake up for this member? */
static bool has_time(const struct views *v, const struct member *m)
{
    if (v->role != VIEWS_OPEN && m->state != MEMBER_ASKED)
        return rank_candidate(v, m) > 0;
    switch (m->state) {
    case MEMBER_ASKED:
        return true;
    case MEMBER_PASSIVE:
        return count_free(v) > 0 && can_ask(v);
    case MEMBER_KNOWN:
        return count_regular(v) == 0 && count_free(v) > 0 && can_ask(v);
    default:
        return false;
    }
}

uint64_t views_next_ms(const struct views *v)
{
    uint64_t at = v->shuffle_ms != 0 ? v->shuffle_ms : UINT64_MAX;

    for (size_t i = 0; i < VIEWS_MAX; i++)
        if (has_time(v, &v->at[i]) && ready_ms(v, &v->at[i]) < at)
            at = ready_ms(v, &v->at[i]);
    return at;
}

/* ---- invariants ---------------------------------------------------------*/

static void check_member(const struct views *v, size_t i)
{
    const struct member *m = &v->at[i];

    assert(!node_id_equal(&m->id, &v->self));
    assert(v->is_online || m->state < MEMBER_ASKED);
    assert(!m->is_guest || m->state == MEMBER_ACTIVE);
    assert((m->data == NULL) == (m->data_len == 0));
    assert(m->data_len <= TOPIC_DATA_MAX);
    for (size_t k = 0; k < i; k++)
        assert(v->at[k].state == MEMBER_NONE ||
               !node_id_equal(&v->at[k].id, &m->id));
}

void views_check(const struct views *v)
{
    size_t count[MEMBER_STATES] = {0}, guests = 0;

    for (size_t i = 0; i < VIEWS_MAX; i++) {
        count[v->at[i].state]++;
        guests += v->at[i].is_guest;
        if (v->at[i].state != MEMBER_NONE)
            check_member(v, i);
    }
    for (size_t i = 0; i < MEMBER_STATES; i++)
        assert(count[i] == v->count[i]);
    assert(guests == v->guests && guests <= VIEWS_GUESTS);
    assert(count_regular(v) <= VIEWS_ACTIVE);
    assert(count[MEMBER_ASKED] <= VIEWS_ASKED);
    assert(count[MEMBER_PASSIVE] <= VIEWS_PASSIVE);
    assert(count[MEMBER_KNOWN] <= VIEWS_KNOWN);
    assert(v->shuffle_every_ms > 0); /* or the timer would fire endlessly */
}

/* A message that is received for the first time is delivered, passed on to the
 * eager neighbours, and announced to the lazy ones. A neighbour that sends a
 * duplicate becomes lazy (Prune); one that is asked for a message becomes eager
 * (Graft). So the eager connections form a tree.
 *
 * What can go wrong: a message does not arrive, and is requested from the
 * neighbours that announced it, one after the other. A neighbour's queue is
 * full, and the content is sent when there is room. */
#include "gossip/plumtree.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* From the first announcement of a message until it is requested, and from one
 * request to the next. */
#define REQUEST_MS 80
#define REQUEST_AGAIN_MS 40

/* Announcements are gathered for this time. */
#define ANNOUNCE_MS 5

/* The tree changes when a message made this many hops more than over another
 * neighbour. */
#define DETOUR 7

/* Contents and ids are kept for these times, and removed in groups, so that a
 * topic wakes up rarely for them. */
#define CONTENT_MS 30000
#define ID_MS 90000
#define CLEAN_MS 1000

struct broadcast {
    struct hash id;
    bool is_here;          /* received; else only announced to us */
    uint16_t round;        /* hops to pass it on with */
    peer_bits unannounced; /* neighbours that do not know of it yet */
    peer_bits unsent;      /* neighbours whose queue was full */
    /* The first neighbours that announced it, in order, and the hops to them. */
    uint8_t sources[VIEWS_ACTIVE];
    uint16_t rounds[VIEWS_ACTIVE];
    uint8_t sources_len;
    uint64_t at_ms;          /* received then, or to be requested then */
    struct list node;        /* received, announced or requested */
    struct list cached;      /* while it has a content */
    struct list to_announce; /* while `unannounced` is not 0 */
    struct list to_send;     /* while `unsent` is not 0 */
    size_t len;
    uint8_t *content; /* NULL: none, or dropped */
};

/* ---- known messages -----------------------------------------------------*/

/* NULL: not known. */
static struct broadcast *broadcast_find(const struct broadcasts *s,
                                        const struct hash *id)
{
    return map_get(&s->by_id, id);
}

static void drop_content(struct broadcasts *s, struct broadcast *b)
{
    if (b->content == NULL)
        return;
    list_remove(&b->cached);
    list_remove(&b->to_send);
    s->cached_bytes -= b->len;
    *s->all_cached -= b->len;
    free(b->content);
    b->content = NULL;
}

static void broadcast_forget(struct broadcasts *s, struct broadcast *b)
{
    drop_content(s, b);
    list_remove(&b->node);
    list_remove(&b->to_announce);
    if (!b->is_here)
        s->missing--;
    (void)map_remove(&s->by_id, &b->id);
    free(b);
}

static void forget_all(struct broadcasts *s, struct list *of)
{
    while (!list_is_empty(of))
        broadcast_forget(s, LIST_ENTRY(of->next, struct broadcast, node));
}

/* ERR_NOMEM: NULL. */
static struct broadcast *add_broadcast(struct broadcasts *s,
                                       const struct hash *id)
{
    struct broadcast *b = calloc(1, sizeof *b);

    if (b == NULL)
        return NULL;
    b->id = *id;
    if (map_set(&s->by_id, id, b) != ERR_OK) {
        free(b);
        return NULL;
    }
    s->missing++;
    return b;
}

/* An announced message, to be requested at `request_ms`. NULL: there are too
 * many, or no memory. */
static struct broadcast *
add_announced(struct broadcasts *s, const struct hash *id, uint64_t request_ms)
{
    struct broadcast *b =
        s->missing < PLUMTREE_MISSING ? add_broadcast(s, id) : NULL;

    if (b == NULL)
        return NULL;
    b->at_ms = request_ms;
    list_push_back(&s->announced, &b->node);
    return b;
}

/* The limit for all topics may be reached by others, and then nothing is
 * kept. */
static bool has_too_much(const struct broadcasts *s)
{
    return !list_is_empty(&s->cached) && (s->cached_bytes > PLUMTREE_CACHE ||
                                          *s->all_cached > PLUMTREE_CACHE_ALL);
}

/* Without memory, neighbours have to request the message elsewhere. */
static void keep_content(struct broadcasts *s, struct broadcast *b,
                         const struct slice *content)
{
    uint8_t *copy = malloc(content->len > 0 ? content->len : 1);

    /* Who asks for it then has to ask another one. */
    if (copy == NULL)
        return;
    if (content->len > 0)
        memcpy(copy, content->ptr, content->len);
    b->content = copy;
    b->len = content->len;
    s->cached_bytes += b->len;
    *s->all_cached += b->len;
    list_push_back(&s->cached, &b->cached);
    while (has_too_much(s))
        drop_content(s, LIST_ENTRY(s->cached.next, struct broadcast, cached));
}

/* Note a message as received. NULL: no memory; then it must not be passed
 * on, because it would come back and not be recognised. `content` may be
 * NULL. */
static struct broadcast *add_received(struct broadcasts *s, uint64_t now_ms,
                                      const struct hash *id,
                                      const struct slice *content)
{
    struct broadcast *b = broadcast_find(s, id);

    if (s->by_id.len - s->missing >= PLUMTREE_IDS)
        broadcast_forget(s,
                         LIST_ENTRY(s->received.next, struct broadcast, node));
    if (b == NULL)
        b = add_broadcast(s, id);
    if (b == NULL)
        return NULL;
    assert(!b->is_here);
    b->is_here = true;
    b->at_ms = now_ms;
    s->missing--;
    list_remove(&b->node);
    list_push_back(&s->received, &b->node);
    if (content != NULL)
        keep_content(s, b, content);
    return b;
}

/* Remove contents and ids that are old enough. */
static void broadcasts_clean(struct broadcasts *s, uint64_t now_ms)
{
    while (!list_is_empty(&s->cached)) {
        struct broadcast *b =
            LIST_ENTRY(s->cached.next, struct broadcast, cached);

        if (b->at_ms + CONTENT_MS > now_ms)
            break;
        drop_content(s, b);
    }
    while (!list_is_empty(&s->received)) {
        struct broadcast *b =
            LIST_ENTRY(s->received.next, struct broadcast, node);

        if (b->at_ms + ID_MS > now_ms)
            break;
        broadcast_forget(s, b);
    }
}

/* UINT64_MAX: never. */
static uint64_t broadcasts_clean_ms(const struct broadcasts *s)
{
    if (!list_is_empty(&s->cached))
        return LIST_ENTRY(s->cached.next, struct broadcast, cached)->at_ms +
               CONTENT_MS + CLEAN_MS;
    if (!list_is_empty(&s->received))
        return LIST_ENTRY(s->received.next, struct broadcast, node)->at_ms +
               ID_MS + CLEAN_MS;
    return UINT64_MAX;
}

/* ---- the neighbours of a message ----------------------------------------*/

static peer_bits place_bit(size_t place)
{
    return (peer_bits)1 << place;
}

/* The neighbour knows of the message: it was announced to it, or by it. */
static void clear_unannounced(struct broadcast *b, size_t place)
{
    b->unannounced &= ~place_bit(place);
    if (b->unannounced == 0)
        list_remove(&b->to_announce);
}

static void clear_unsent(struct broadcast *b, size_t place)
{
    b->unsent &= ~place_bit(place);
    if (b->unsent == 0)
        list_remove(&b->to_send);
}

static void remove_source(struct broadcast *b, size_t place)
{
    size_t len = 0;

    for (size_t i = 0; i < b->sources_len; i++) {
        if (b->sources[i] == place)
            continue;
        b->sources[len] = b->sources[i];
        b->rounds[len++] = b->rounds[i];
    }
    b->sources_len = (uint8_t)len;
}

/* Another neighbour will have this place, or none. */
static void free_place(struct broadcasts *s, size_t place)
{
    LIST_FOREACH (it, tmp, &s->announced) {
        remove_source(LIST_ENTRY(it, struct broadcast, node), place);
    }
    LIST_FOREACH (it, tmp, &s->requested) {
        remove_source(LIST_ENTRY(it, struct broadcast, node), place);
    }
    LIST_FOREACH (it, tmp, &s->to_announce) {
        clear_unannounced(LIST_ENTRY(it, struct broadcast, to_announce), place);
    }
    LIST_FOREACH (it, tmp, &s->unsent) {
        clear_unsent(LIST_ENTRY(it, struct broadcast, to_send), place);
    }
}

static void add_source(struct broadcast *b, size_t place, uint16_t round)
{
    if (b->sources_len == VIEWS_ACTIVE)
        return;
    for (size_t i = 0; i < b->sources_len; i++)
        if (b->sources[i] == place)
            return;
    b->sources[b->sources_len] = (uint8_t)place;
    b->rounds[b->sources_len++] = round;
}

/* The neighbours that announced the message have it. */
static peer_bits source_bits(const struct broadcast *b)
{
    peer_bits bits = 0;

    for (size_t i = 0; i < b->sources_len; i++)
        bits |= place_bit(b->sources[i]);
    return bits;
}

/* ---- announcing ---------------------------------------------------------*/

/* Announce the message to these neighbours with the next IHave. */
static void announce_soon(struct plumtree *t, uint64_t now_ms,
                          struct broadcast *b, peer_bits whom)
{
    if (whom == 0)
        return;
    if (list_is_empty(&t->all.to_announce))
        t->announce_ms = now_ms + ANNOUNCE_MS;
    if (!list_is_linked(&b->to_announce))
        list_push_back(&t->all.to_announce, &b->to_announce);
    b->unannounced |= whom;
}

/* As many as one IHave can name. */
static void announce_recent(struct plumtree *t, uint64_t now_ms, peer_bits whom)
{
    struct list *it = t->all.cached.prev;

    for (int i = 0; i < TOPIC_MSG_HAVES && it != &t->all.cached; i++) {
        announce_soon(t, now_ms, LIST_ENTRY(it, struct broadcast, cached),
                      whom);
        it = it->prev;
    }
}

/* One IHave with as many ids as it can name. */
static void send_ihave(struct plumtree *t, size_t place,
                       struct topic_acts *acts)
{
    uint8_t items[TOPIC_MSG_HAVES * (HASH_SIZE + 3)];
    struct buf b = {.ptr = items, .cap = sizeof items, .max = sizeof items};
    struct topic_msg m = {.kind = MSG_IHAVE};
    peer_bits bit = place_bit(place);

    LIST_FOREACH (it, tmp, &t->all.to_announce) {
        struct broadcast *of = LIST_ENTRY(it, struct broadcast, to_announce);
        struct topic_have have = {of->id, of->round};

        if ((of->unannounced & bit) == 0)
            continue;
        if (m.haves_len == TOPIC_MSG_HAVES ||
            topic_have_write(&b, &have) != ERR_OK)
            break;
        m.haves_len++;
        clear_unannounced(of, place);
    }
    m.haves = (struct slice){b.ptr, b.len};
    if (m.haves_len > 0)
        topic_act_send(acts, &t->peers[place].id, &m);
}

static void send_ihaves(struct plumtree *t, uint64_t now_ms,
                        struct topic_acts *acts)
{
    if (list_is_empty(&t->all.to_announce) || t->announce_ms > now_ms)
        return;
    for (size_t i = 0; i < VIEWS_NEIGHBORS && topic_acts_has_room(acts); i++)
        if (t->peers[i].is_there)
            send_ihave(t, i, acts);
    t->announce_ms = now_ms + ANNOUNCE_MS;
}

/* ---- neighbours ---------------------------------------------------------*/

void plumtree_init(struct plumtree *t, size_t *all_cached)
{
    struct broadcasts *s = &t->all;

    *t = (struct plumtree){.all.all_cached = all_cached};
    map_init(&s->by_id, HASH_SIZE, PLUMTREE_IDS + PLUMTREE_MISSING);
    list_init(&s->received);
    list_init(&s->cached);
    list_init(&s->announced);
    list_init(&s->requested);
    list_init(&s->to_announce);
    list_init(&s->unsent);
}

void plumtree_clear(struct plumtree *t)
{
    struct broadcasts *s = &t->all;

    forget_all(s, &s->received);
    forget_all(s, &s->announced);
    forget_all(s, &s->requested);
    assert(s->by_id.len == 0 && s->missing == 0 && s->cached_bytes == 0);
    map_clear(&s->by_id);
}

/* NULL: no neighbour. */
static struct plumtree_peer *find_peer(struct plumtree *t,
                                       const struct node_id *id)
{
    for (size_t i = 0; i < VIEWS_NEIGHBORS; i++)
        if (t->peers[i].is_there && node_id_equal(&t->peers[i].id, id))
            return &t->peers[i];
    return NULL;
}

/* 0 for NULL. */
static peer_bits bit_of(const struct plumtree *t, const struct plumtree_peer *p)
{
    return p == NULL ? 0 : place_bit((size_t)(p - t->peers));
}

static bool has_stayed(const struct plumtree_peer *p,
                       const struct plumtree_neighbor *at, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (at[i].since == p->since && node_id_equal(&at[i].id, &p->id))
            return true;
    return false;
}

static void add_peer(struct plumtree *t, uint64_t now_ms,
                     const struct plumtree_neighbor *n)
{
    size_t i = 0;

    while (t->peers[i].is_there)
        i++;
    assert(i < VIEWS_NEIGHBORS);
    t->peers[i] = (struct plumtree_peer){
        .is_there = true, .id = n->id, .since = n->since};
    if (t->gets_recent == NULL || t->gets_recent(&n->id, t->gets_recent_arg))
        announce_recent(t, now_ms, place_bit(i));
}

void plumtree_set_neighbors(struct plumtree *t, uint64_t now_ms,
                            const struct plumtree_neighbor *at, size_t len)
{
    for (size_t i = 0; i < VIEWS_NEIGHBORS; i++) {
        struct plumtree_peer *p = &t->peers[i];

        if (!p->is_there || has_stayed(p, at, len))
            continue;
        p->is_there = false;
        free_place(&t->all, i);
    }
    for (size_t i = 0; i < len; i++)
        if (find_peer(t, &at[i].id) == NULL)
            add_peer(t, now_ms, &at[i]);
}

/* ---- sending ------------------------------------------------------------*/

static size_t varint_len(size_t v)
{
    size_t n = 1;

    for (; v > 127; v >>= 7)
        n++;
    return n;
}

/* With one more hop, a message of another node may have become too long. */
static bool fits_message(size_t len, uint16_t round)
{
    return 2 + HASH_SIZE + varint_len(len) + len + 1 + varint_len(round) <=
           TOPIC_MSG_MAX;
}

/* A message with a content. */
static struct topic_msg content_message(const struct hash *id,
                                        const struct slice *content,
                                        bool is_swarm, uint16_t round)
{
    return (struct topic_msg){.kind = MSG_GOSSIP,
                              .has_id = true,
                              .id = *id,
                              .content = *content,
                              .is_swarm = is_swarm,
                              .round = round};
}

static peer_bits neighbor_bits(const struct plumtree *t, bool is_lazy)
{
    peer_bits bits = 0;

    for (size_t i = 0; i < VIEWS_NEIGHBORS; i++)
        if (t->peers[i].is_there && t->peers[i].is_lazy == is_lazy)
            bits |= place_bit(i);
    return bits;
}

static peer_bits lazy_bits(const struct plumtree *t, peer_bits but)
{
    return neighbor_bits(t, true) & ~but;
}

static peer_bits eager_bits(const struct plumtree *t, peer_bits but)
{
    return neighbor_bits(t, false) & ~but;
}

static void send_to(const struct plumtree *t, const struct topic_msg *m,
                    peer_bits peers, struct topic_acts *acts)
{
    bool is_first = true;

    for (size_t i = 0; i < VIEWS_NEIGHBORS; i++) {
        if ((peers & place_bit(i)) == 0)
            continue;
        if (is_first)
            topic_act_send(acts, &t->peers[i].id, m);
        else
            topic_act_send_again(acts, &t->peers[i].id);
        is_first = false;
    }
}

enum err plumtree_send(struct plumtree *t, uint64_t now_ms,
                       const struct slice *content, bool is_swarm,
                       struct topic_acts *acts)
{
    struct broadcast *b;
    struct topic_msg m;
    struct hash id;

    hash_bytes(content->ptr, content->len, &id);
    m = content_message(&id, content, is_swarm, 0);
    if (!is_swarm) {
        /* Nobody passes it on, so lazy neighbours get it from here, too. */
        send_to(t, &m, eager_bits(t, 0) | lazy_bits(t, 0), acts);
        return ERR_OK;
    }
    b = broadcast_find(&t->all, &id);
    if (b != NULL && b->is_here)
        return ERR_OK; /* to everybody else it would be a duplicate */
    b = add_received(&t->all, now_ms, &id, content);
    if (b == NULL)
        return ERR_NOMEM;
    announce_soon(t, now_ms, b, lazy_bits(t, 0));
    send_to(t, &m, eager_bits(t, 0), acts);
    return ERR_OK;
}

/* ---- receiving ----------------------------------------------------------*/

enum plumtree_worth plumtree_weigh(const struct plumtree *t,
                                   const struct topic_msg *m)
{
    const struct broadcast *b = broadcast_find(&t->all, &m->id);
    struct hash id;

    if (m->is_swarm && b != NULL && b->is_here)
        return WORTH_AGAIN;
    hash_bytes(m->content.ptr, m->content.len, &id);
    if (!hash_equal(&id, &m->id) || m->round >= PLUMTREE_HOPS)
        return WORTH_NOTHING;
    return WORTH_NEW;
}

static void send_prune(struct plumtree_peer *p, struct topic_acts *acts)
{
    struct topic_msg m = {.kind = MSG_PRUNE};

    p->is_lazy = true;
    topic_act_send(acts, &p->id, &m);
}

/* Request a message, if `id` is not NULL, and get all others from this
 * neighbour from now on. */
static void send_graft(struct plumtree_peer *p, const struct hash *id,
                       uint16_t round, struct topic_acts *acts)
{
    struct topic_msg m = {
        .kind = MSG_GRAFT, .has_id = id != NULL, .round = round};

    if (id != NULL)
        m.id = *id;
    p->is_lazy = false;
    topic_act_send(acts, &p->id, &m);
}

/* Another neighbour had the message after far fewer hops: make the tree go
 * that way. */
static void shorten_path(struct plumtree *t, const struct broadcast *b,
                         struct plumtree_peer *from, struct topic_acts *acts)
{
    size_t best = 0;

    if (b->sources_len == 0 || from == NULL)
        return;
    for (size_t i = 1; i < b->sources_len; i++)
        if (b->rounds[i] < b->rounds[best])
            best = i;
    if (b->round < b->rounds[best] + DETOUR ||
        &t->peers[b->sources[best]] == from)
        return;
    if (t->peers[b->sources[best]].is_lazy)
        send_graft(&t->peers[b->sources[best]], NULL, b->rounds[best], acts);
    send_prune(from, acts);
}

/* False: no memory. */
static bool pass_on_message(struct plumtree *t, uint64_t now_ms,
                            struct plumtree_peer *from,
                            const struct topic_msg *m, struct topic_acts *acts)
{
    uint16_t round = (uint16_t)(m->round + 1);
    bool is_fit = fits_message(m->content.len, round);
    struct broadcast *b =
        add_received(&t->all, now_ms, &m->id, is_fit ? &m->content : NULL);
    struct topic_msg next = content_message(&m->id, &m->content, true, round);
    peer_bits have;

    if (b == NULL)
        return false;
    b->round = round;
    have = source_bits(b) | bit_of(t, from);
    if (is_fit) {
        send_to(t, &next, eager_bits(t, have), acts);
        announce_soon(t, now_ms, b, lazy_bits(t, have));
    }
    shorten_path(t, b, from, acts);
    b->sources_len = 0;
    return true;
}

static void on_content(struct plumtree *t, uint64_t now_ms,
                       struct plumtree_peer *from, const struct topic_msg *m,
                       enum plumtree_worth worth, struct topic_acts *acts)
{
    if (worth == WORTH_AGAIN && from != NULL)
        send_prune(from, acts);
    if (worth != WORTH_NEW ||
        (m->is_swarm && !pass_on_message(t, now_ms, from, m, acts)))
        return;
    acts->has_news = true;
    acts->content = m->content;
    acts->is_publisher = !m->is_swarm || m->round == 0;
}

void plumtree_reject(struct plumtree *t, uint64_t now_ms, const struct hash *id)
{
    const struct broadcast *b = broadcast_find(&t->all, id);

    if (b == NULL || !b->is_here)
        (void)add_received(&t->all, now_ms, id, NULL);
}

static void on_ihave(struct plumtree *t, uint64_t now_ms,
                     const struct plumtree_peer *from,
                     const struct topic_msg *m)
{
    struct topic_have have;
    struct cursor c;

    cursor_init(&c, m->haves.ptr, m->haves.len);
    while (cursor_left(&c) > 0 && topic_have_read(&c, &have)) {
        struct broadcast *b = broadcast_find(&t->all, &have.id);

        if (b == NULL)
            b = add_announced(&t->all, &have.id, now_ms + REQUEST_MS);
        if (b != NULL && !b->is_here)
            add_source(b, (size_t)(from - t->peers), have.round);
        else if (b != NULL)
            clear_unannounced(b, (size_t)(from - t->peers));
    }
}

static void on_graft(struct plumtree *t, struct plumtree_peer *from,
                     const struct topic_msg *m, struct topic_acts *acts)
{
    struct broadcast *b = m->has_id ? broadcast_find(&t->all, &m->id) : NULL;
    struct topic_msg answer;

    from->is_lazy = false;
    if (b == NULL || b->content == NULL)
        return;
    answer = content_message(&b->id, &(struct slice){b->content, b->len}, true,
                             b->round);
    topic_act_send(acts, &from->id, &answer);
}

/* A peer that is no neighbour may send contents, nothing else. */
void plumtree_take(struct plumtree *t, uint64_t now_ms,
                   const struct node_id *from, const struct topic_msg *m,
                   enum plumtree_worth worth, struct topic_acts *acts)
{
    struct plumtree_peer *p = find_peer(t, from);

    if (m->kind == MSG_GOSSIP)
        on_content(t, now_ms, p, m, worth, acts);
    else if (p == NULL)
        return;
    else if (m->kind == MSG_PRUNE)
        p->is_lazy = true;
    else if (m->kind == MSG_GRAFT)
        on_graft(t, p, m, acts);
    else if (m->kind == MSG_IHAVE)
        on_ihave(t, now_ms, p, m);
}

/* ---- requesting ---------------------------------------------------------*/

/* Request it from the next neighbour that announced it. If none is left, the
 * message is forgotten until another neighbour announces it. */
static void request_message(struct plumtree *t, uint64_t now_ms,
                            struct broadcast *b, struct topic_acts *acts)
{
    if (b->sources_len == 0) {
        broadcast_forget(&t->all, b);
        return;
    }
    send_graft(&t->peers[b->sources[0]], &b->id, b->rounds[0], acts);
    remove_source(b, b->sources[0]);
    b->at_ms = now_ms + REQUEST_AGAIN_MS;
    list_remove(&b->node);
    list_push_back(&t->all.requested, &b->node);
}

/* Returns how many of `max` requests are left. */
static size_t request_due(struct plumtree *t, struct list *of, uint64_t now_ms,
                          size_t max, struct topic_acts *acts)
{
    while (!list_is_empty(of) && max > 0) {
        struct broadcast *b = LIST_ENTRY(of->next, struct broadcast, node);

        if (b->at_ms > now_ms)
            break;
        request_message(t, now_ms, b, acts);
        max--;
    }
    return max;
}

/* ---- full queues --------------------------------------------------------*/

void plumtree_not_sent(struct plumtree *t, const struct topic_act *act)
{
    struct broadcast *b = broadcast_find(&t->all, &act->id);
    const struct plumtree_peer *p = find_peer(t, &act->peer);

    if (b == NULL || p == NULL)
        return;
    if (act->msg == MSG_GRAFT && !b->is_here) {
        add_source(b, (size_t)(p - t->peers), b->round);
    } else if (act->msg == MSG_GOSSIP && b->content != NULL) {
        b->unsent |= bit_of(t, p);
        if (!list_is_linked(&b->to_send))
            list_push_back(&t->all.unsent, &b->to_send);
    }
}

bool plumtree_has_unsent(const struct plumtree *t, const struct node_id *peer)
{
    peer_bits bit = bit_of(t, find_peer((struct plumtree *)(uintptr_t)t, peer));

    for (const struct list *it = t->all.unsent.next; it != &t->all.unsent;
         it = it->next)
        if ((LIST_ENTRY(it, struct broadcast, to_send)->unsent & bit) != 0)
            return true;
    return false;
}

void plumtree_send_unsent(struct plumtree *t, const struct node_id *peer,
                          struct topic_acts *acts)
{
    const struct plumtree_peer *p = find_peer(t, peer);

    if (p == NULL)
        return;
    LIST_FOREACH (it, tmp, &t->all.unsent) {
        struct broadcast *b = LIST_ENTRY(it, struct broadcast, to_send);
        struct slice content = {b->content, b->len};
        struct topic_msg m = content_message(&b->id, &content, true, b->round);

        if ((b->unsent & bit_of(t, p)) == 0)
            continue;
        if (!topic_acts_has_room(acts))
            break;
        topic_act_send(acts, peer, &m);
        clear_unsent(b, (size_t)(p - t->peers));
    }
}

/* ---- time ---------------------------------------------------------------*/

void plumtree_tick(struct plumtree *t, uint64_t now_ms, struct topic_acts *acts)
{
    size_t left = TOPIC_ACTS_GRAFTS;

    left = request_due(t, &t->all.requested, now_ms, left, acts);
    (void)request_due(t, &t->all.announced, now_ms, left, acts);
    send_ihaves(t, now_ms, acts);
    if (broadcasts_clean_ms(&t->all) <= now_ms)
        broadcasts_clean(&t->all, now_ms);
}

static void sooner(uint64_t *at_ms, const struct list *of)
{
    if (!list_is_empty(of) &&
        LIST_ENTRY(of->next, struct broadcast, node)->at_ms < *at_ms)
        *at_ms = LIST_ENTRY(of->next, struct broadcast, node)->at_ms;
}

uint64_t plumtree_next_ms(const struct plumtree *t)
{
    uint64_t at_ms = broadcasts_clean_ms(&t->all);

    sooner(&at_ms, &t->all.announced);
    sooner(&at_ms, &t->all.requested);
    if (!list_is_empty(&t->all.to_announce) && t->announce_ms < at_ms)
        at_ms = t->announce_ms;
    return at_ms;
}

/* ---- invariants ---------------------------------------------------------*/

static void check_missing(const struct plumtree *t, const struct list *of,
                          size_t *missing)
{
    uint64_t before = 0;

    for (const struct list *it = of->next; it != of; it = it->next) {
        const struct broadcast *b = LIST_ENTRY(it, struct broadcast, node);

        assert(!b->is_here && b->content == NULL && b->at_ms >= before);
        for (size_t i = 0; i < b->sources_len; i++)
            assert(t->peers[b->sources[i]].is_there);
        before = b->at_ms;
        ++*missing;
    }
}

void plumtree_check(const struct plumtree *t)
{
    const struct broadcasts *s = &t->all;
    size_t missing = 0, bytes = 0;

    check_missing(t, &s->announced, &missing);
    check_missing(t, &s->requested, &missing);
    assert(missing == s->missing && missing <= PLUMTREE_MISSING);
    for (const struct list *it = s->cached.next; it != &s->cached;
         it = it->next) {
        const struct broadcast *b = LIST_ENTRY(it, struct broadcast, cached);

        assert(b->is_here && b->content != NULL);
        bytes += b->len;
    }
    assert(bytes == s->cached_bytes && bytes <= PLUMTREE_CACHE);
    for (const struct list *it = s->to_announce.next; it != &s->to_announce;
         it = it->next)
        assert(LIST_ENTRY(it, struct broadcast, to_announce)->unannounced != 0);
}

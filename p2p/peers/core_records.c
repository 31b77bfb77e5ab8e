/* Records: what a node says of itself, passed on from neighbour to neighbour.
 *
 *   publish   our own records are made when something changed, and regularly
 *   offer     a new record is offered to the neighbours that may lack it
 *   ask       of offered records, the newer ones are requested
 *   record    it is checked, used, and offered to the neighbours
 *
 * Several neighbours offer the same record, and it is requested from one:
 *
 *     offered --> to_ask --a neighbour that offered it has room--> asked
 *     asked --the record, or a newer one--> done
 *     asked --nothing for ASK_MS--> to_ask, with the next neighbour
 *     any --ASK_TRIES, or no such neighbour left--> given up
 *
 * A neighbour gets a limited number of requests at a time, so that its answers
 * stay below what it may send. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/byte_order.h"
#include "peers/core_int.h"
#include "peers/stall.h"

/* Offers are collected for this time, which grows with the number of nodes. */
#define BATCH_MS 100
#define BATCH_PER_NODE_MS 4

/* Neighbours of an origin that offer its record to a node which is no neighbour
 * of the origin. */
#define RELAYS 3

/* A neighbour may take this long to send a record. A neighbour that did not
 * send CORE_ASK_WINDOW of them gets no request for MUTE_MS. */
#define ASK_MS 2000
#define ASK_TRIES 3
#define MUTE_MS 30000

/* The record of a new member may be offered before its admission arrives. The request
 * waits this long for the admission. */
#define ADMISSION_MS 30000

/* A record without news only has to arrive before its predecessor becomes stale. Its
 * offer waits for this part of the predecessor's ttl, to share a frame with others. */
#define REPEAT_TTL_PART 100

/* The interval of address records grows with the number of nodes. */
#define ADDRESSES_MS 300000
#define ADDRESSES_PER_NODE_MS 10000
#define ADDRESSES_TTL_S 3600

/* Times of our link records grow with the number of nodes, so that a node does
 * not receive more in a larger cluster. The interval without changes depends on
 * whether a link is busy. After a change we wait for SETTLE_MS, and for GAP_MS
 * since the last record. */
#define LINKS_PER_NODE_MS 250
#define QUIET_PER_NODE_MS 3000
#define BUSY_BPS (1u << 20)
#define LOSSY_SHARE 0.02 /* above it, the dashboard marks a link */
#define GAP_MS 1000
#define GAP_PER_NODE_MS 25
#define SETTLE_MS 300
#define SETTLE_PER_NODE_MS 10

/* A record stays valid while this many successors are missing, and longer, so
 * that a node which stopped is shown as lost. */
#define TTL_INTERVALS 3
#define TTL_MORE_S 65

/* ---- requesting ---------------------------------------------------------*/

/* NULL: it is not wanted. */
static struct core_ask *find_ask(const struct core *c,
                                 const struct record_key *key)
{
    return map_get(&c->asks, key);
}

/* As far as is remembered. */
static bool was_offered_by(const struct core_ask *a, uint64_t conn)
{
    for (size_t i = 0; i < a->from_len; i++)
        if (a->from[i] == conn)
            return true;
    return false;
}

static void add_from(struct core_ask *a, uint64_t conn)
{
    if (was_offered_by(a, conn))
        return;
    if (a->from_len < CORE_ASK_FROM)
        a->from[a->from_len++] = conn;
}

/* The record is not requested from any neighbour now. */
static void withdraw_ask(struct core *c, struct core_ask *a)
{
    struct core_conn *conn = a->conn == 0 ? NULL : core_conn(c, a->conn);

    if (conn != NULL)
        conn->asked--;
    a->conn = 0;
    list_remove(&a->node);
}

/* The record arrived, or is given up. */
static void end_ask(struct core *c, struct core_ask *a)
{
    withdraw_ask(c, a);
    (void)map_remove(&c->asks, &a->key);
    free(a);
}

/* This neighbour offers a record that we want. */
static void add_ask(struct core *c, const struct core_conn *conn,
                    const struct node_offer *o)
{
    struct core_ask *a = find_ask(c, &o->key);

    if (a != NULL && o->seq <= a->seq) {
        if (o->seq == a->seq)
            add_from(a, conn->number);
        return;
    }
    if (a != NULL)
        end_ask(c, a); /* its neighbours may not have the newer record */
    if (c->asks.len >= CORE_ASKS_MAX) {
        c->stats.limits_hit++;
        return;
    }
    a = calloc(1, sizeof *a);
    if (a == NULL || map_set(&c->asks, &o->key, a) != ERR_OK) {
        free(a);
        return;
    }
    a->key = o->key;
    a->seq = o->seq;
    a->sent_ms = c->now;
    add_from(a, conn->number);
    list_push_back(&c->to_ask, &a->node);
}

/* The neighbour offers records but does not send them. Without this pause,
 * invented offers would delay others. */
static bool is_mute(const struct core *c, struct core_conn *conn)
{
    if (c->now - conn->unanswered_ms >= MUTE_MS)
        conn->unanswered = 0;
    return conn->unanswered >= CORE_ASK_WINDOW;
}

/* The first neighbour that offered the record and has room. NULL: none;
 * `*is_any` says whether one may have room later. */
static struct core_conn *find_room(struct core *c, struct core_ask *a,
                                   bool *is_any)
{
    *is_any = false;
    if (core_is_foreign(c, &a->key.origin)) {
        *is_any = c->now - a->sent_ms < ADMISSION_MS;
        return NULL;
    }
    for (size_t i = 0; i < a->from_len; i++) {
        struct core_conn *conn = core_conn(c, a->from[i]);

        if (conn == NULL || conn->is_closing || is_mute(c, conn))
            continue;
        *is_any = true;
        if (conn->asked < CORE_ASK_WINDOW)
            return conn;
    }
    return NULL;
}

static void send_asks(struct core *c, const struct core_conn *conn,
                      const struct record_key *keys, size_t len)
{
    size_t begin = core_begin(c);

    if (len > 0)
        core_send(c, conn, begin, node_write_ask(&c->out->bytes, keys, len));
}

/* Request all waiting records for which this neighbour is the first. */
static void ask_neighbor(struct core *c, struct core_conn *conn)
{
    struct record_key keys[CORE_ASK_WINDOW];
    size_t len = 0;

    LIST_FOREACH (it, tmp, &c->to_ask) {
        struct core_ask *a = LIST_ENTRY(it, struct core_ask, node);
        bool is_any;

        if (conn->asked == CORE_ASK_WINDOW)
            break;
        if (find_room(c, a, &is_any) != conn)
            continue;
        keys[len++] = a->key;
        conn->asked++;
        conn->invited++;
        a->conn = conn->number;
        a->sent_ms = c->now;
        list_remove(&a->node);
        list_push_back(&c->asked, &a->node);
    }
    send_asks(c, conn, keys, len);
}

/* The neighbour for the first record that can be requested. NULL: none. */
static struct core_conn *find_next_neighbor(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->to_ask) {
        struct core_ask *a = LIST_ENTRY(it, struct core_ask, node);
        bool is_any;
        struct core_conn *conn = find_room(c, a, &is_any);

        if (conn != NULL)
            return conn;
        if (!is_any)
            end_ask(c, a);
    }
    return NULL;
}

/* Request as many records as neighbours have room for. */
static void ask_more(struct core *c)
{
    struct core_conn *conn;

    while ((conn = find_next_neighbor(c)) != NULL)
        ask_neighbor(c, conn);
}

/* The neighbour did not answer: try the next one. */
static void ask_again(struct core *c, struct core_ask *a)
{
    uint64_t first = a->from[0];
    struct core_conn *conn = core_conn(c, a->conn);

    if (conn != NULL) {
        conn->unanswered++;
        conn->unanswered_ms = c->now;
    }
    withdraw_ask(c, a);
    if (++a->tries >= ASK_TRIES) {
        end_ask(c, a);
        return;
    }
    memmove(a->from, a->from + 1, (a->from_len - 1) * sizeof a->from[0]);
    a->from[a->from_len - 1] = first;
    list_push_back(&c->to_ask, &a->node);
}

void core_expire_asks(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->asked) {
        struct core_ask *a = LIST_ENTRY(it, struct core_ask, node);

        if (c->now - a->sent_ms < ASK_MS)
            break;
        ask_again(c, a);
    }
    ask_more(c);
}

void core_drop_asks(struct core *c)
{
    struct list *const lists[] = {&c->asked, &c->to_ask};

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++)
        while (!list_is_empty(lists[i]))
            end_ask(c, LIST_ENTRY(lists[i]->next, struct core_ask, node));
    assert(c->asks.len == 0);
}

/* ---- offering -----------------------------------------------------------*/

/* Does this node offer and request records of this kind? */
static bool takes_kind(const struct core *c, uint8_t kind)
{
    return kind == RECORD_LINKS || kind == RECORD_FLOWS ||
           (kind == RECORD_LEAVES && c->cfg.members != NULL) ||
           (kind == RECORD_ADDRESSES && c->cfg.is_exchange_on);
}

static void send_offers(struct core *c, const struct core_conn *conn,
                        const struct node_offer *offers, size_t len)
{
    size_t begin = core_begin(c);

    if (len > 0)
        core_send(c, conn, begin,
                  node_write_offer(&c->out->bytes, offers, len));
}

static void flush_offers(struct core *c, struct core_conn *conn)
{
    struct node_offer offers[NODE_LIST_MAX];
    size_t n = 0;

    for (size_t i = 0; i < conn->offers_len; i++) {
        const struct records_entry *r =
            records_get(c->records, &conn->offers[i]);

        if (r != NULL)
            offers[n++] = (struct node_offer){r->key, r->seq};
    }
    send_offers(c, conn, offers, n);
    conn->offers_len = 0;
}

/* A key may be noted twice. That is harmless, and rarer than a search would
 * cost: a node makes its records further apart than offers are collected. */
static void note_offer(struct core *c, struct core_conn *conn,
                       const struct record_key *key)
{
    if (conn->offers_len == NODE_LIST_MAX)
        flush_offers(c, conn);
    if (ARRAY_GROW(conn->offers, conn->offers_len, conn->offers_cap) != ERR_OK)
        return; /* another neighbour will offer it */
    conn->offers[conn->offers_len++] = *key;
}

void core_offer(struct core *c, struct core_conn *conn,
                const struct record_key *key, uint64_t at_ms)
{
    note_offer(c, conn, key);
    if (!c->has_offers || at_ms < c->offers_ms)
        c->offers_ms = at_ms;
    c->has_offers = true;
}

/* The neighbour has the record. */
static void remove_offer(struct core_conn *conn, const struct record_key *key)
{
    for (size_t i = 0; i < conn->offers_len; i++) {
        if (memcmp(&conn->offers[i], key, sizeof *key) != 0)
            continue;
        conn->offers[i] = conn->offers[--conn->offers_len];
        return;
    }
}

void core_read_links_of(const struct core *c, const struct node_id *id,
                        struct record_links *out)
{
    struct record_key key = {*id, RECORD_LINKS};
    const struct records_entry *r = records_get(c->records, &key);

    if (r == NULL || record_read_links(&r->record, out) != ERR_OK)
        out->len = 0;
}

static bool has_link_to(const struct record_links *b, const struct node_id *id)
{
    for (size_t i = 0; i < b->len; i++)
        if (node_id_equal(&b->links[i].to, id))
            return true;
    return false;
}

static uint64_t id_distance(const struct node_id *a, const struct node_id *b)
{
    return get_be(a->b, 8) ^ get_be(b->b, 8);
}

/* Of the nodes connected both to the origin and to `to`, the RELAYS whose
 * ids are closest to that of `to` offer the record. All nodes compute the
 * same result. */
static bool has_relays(const struct core *c, const struct record_links *origin,
                       const struct node_id *to)
{
    uint64_t own =
        has_link_to(origin, &c->self) ? id_distance(&c->self, to) : UINT64_MAX;
    size_t closer = 0;

    core_read_links_of(c, to, c->relays_body);
    for (size_t i = 0; i < c->relays_body->len && closer < RELAYS; i++) {
        const struct node_id *id = &c->relays_body->links[i].to;

        closer += !node_id_equal(id, &c->self) && id_distance(id, to) < own &&
                  has_link_to(origin, id);
    }
    return closer == RELAYS;
}

/* Neighbours of the origin get the record from the origin. Others get a
 * record without news from a few relays only, or every node would offer it
 * to every other. A record with news goes all ways, because the graph that
 * the relays follow from may have just changed. */
static void spread_record(struct core *c, const struct record_key *key,
                          const struct core_ask *ask, uint64_t wait_ms)
{
    uint64_t at_ms = c->offered_ms + BATCH_MS + c->nodes * BATCH_PER_NODE_MS;
    bool is_of_leaf = core_is_leaf(c, &key->origin);

    if (wait_ms > 0 && at_ms < c->now + wait_ms)
        at_ms = c->now + wait_ms;
    if (ask != NULL)
        core_read_links_of(c, &key->origin, c->links_body);
    LIST_FOREACH (it, tmp, &c->links) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);

        if (conn->is_temporary ||
            !core_passes_record(c, conn, key, is_of_leaf) ||
            node_id_equal(&conn->peer->p.id, &key->origin) ||
            (ask != NULL &&
             (was_offered_by(ask, conn->number) ||
              has_link_to(c->links_body, &conn->peer->p.id) ||
              records_has_leaf(c->records, &key->origin, &conn->peer->p.id) ||
              (ask->is_repeat &&
               has_relays(c, c->links_body, &conn->peer->p.id)))))
            continue;
        core_offer(c, conn, key, at_ms);
    }
}

void core_offer_due(struct core *c)
{
    if (!c->has_offers || c->now < c->offers_ms)
        return;
    c->has_offers = false;
    c->offered_ms = c->now;
    LIST_FOREACH (it, tmp, &c->links) {
        flush_offers(c, LIST_ENTRY(it, struct core_conn, node));
    }
}

static int by_key(const void *a, const void *b)
{
    const struct node_offer *x = a, *y = b;

    return memcmp(&x->key, &y->key, sizeof x->key);
}

/* A member that restarts without leaves must learn that its former list needs a successor. */
static size_t list_offers(const struct core *c, const struct core_conn *conn,
                          struct node_offer *offers)
{
    const struct records_entry *r;
    size_t it = 0, len = 0;

    while ((r = records_next(c->records, &it)) != NULL)
        if (takes_kind(c, r->key.kind) &&
            core_passes_record(c, conn, &r->key,
                               core_is_leaf(c, &r->key.origin)) &&
            (r->key.kind == RECORD_LEAVES ||
             !node_id_equal(&r->key.origin, &conn->peer->p.id)))
            offers[len++] = (struct node_offer){r->key, r->seq};
    return len;
}

void core_offer_all(struct core *c, struct core_conn *conn)
{
    size_t len = records_len(c->records);
    struct node_offer *offers = calloc(len + 1, sizeof *offers);

    if (offers == NULL) {
        c->out->is_short = true;
        return;
    }
    len = list_offers(c, conn, offers);
    /* A fixed order makes tests reproducible. */
    qsort(offers, len, sizeof *offers, by_key);
    for (size_t at = 0; at < len; at += NODE_LIST_MAX)
        send_offers(c, conn, offers + at,
                    len - at < NODE_LIST_MAX ? len - at : NODE_LIST_MAX);
    free(offers);
    if (conn->capabilities & NODE_CAP_FLEET) {
        size_t begin = core_begin(c);

        /* An empty offer marks the end. */
        core_send(c, conn, begin, node_write_offer(&c->out->bytes, NULL, 0));
    }
}

/* ---- records of other nodes ---------------------------------------------*/

static void on_offer(struct core *c, struct core_conn *conn,
                     const struct node_offer *o)
{
    const struct records_entry *r = records_get(c->records, &o->key);

    c->has_list_offers |= o->key.kind == RECORD_LEAVES && c->leaf_lists_ms != 0;
    if (r != NULL && o->seq >= r->seq)
        remove_offer(conn, &o->key);
    if (r != NULL && o->seq <= r->seq)
        return;
    if (takes_kind(c, o->key.kind) && !core_is_banned(c, &o->key.origin) &&
        records_wants(c->records, &o->key, o->seq))
        add_ask(c, conn, o);
}

enum err core_read_offer(struct core *c, struct core_conn *conn,
                         const struct node_frame *f)
{
    struct node_offer offers[NODE_LIST_MAX];
    size_t len;
    enum err e = node_read_offer(f, offers, &len);

    if (e != ERR_OK)
        return e;
    for (size_t i = 0; i < len; i++)
        on_offer(c, conn, &offers[i]);
    c->has_fleet_offers |=
        len == 0 && c->wants_fleet && !core_is_leaf(c, &conn->peer->p.id);
    ask_more(c);
    return ERR_OK;
}

enum err core_read_ask(struct core *c, struct core_conn *conn,
                       const struct node_frame *f)
{
    struct record_key keys[NODE_LIST_MAX];
    size_t len;
    enum err e = node_read_ask(f, keys, &len);

    if (e != ERR_OK || !core_may(c, conn, PEER_SEES_GRAPH))
        return e;
    for (size_t i = 0; i < len; i++) {
        const struct records_entry *r = records_get(c->records, &keys[i]);
        size_t begin = core_begin(c);
        uint64_t age;

        if (r == NULL || !takes_kind(c, keys[i].kind))
            continue;
        /* A record is signed, so the names of services cannot be left out. */
        if (r->services.len > 0 && !core_may(c, conn, PEER_SEES_NAMES))
            continue;
        age = c->now > r->made_ms ? c->now - r->made_ms : 0;
        core_send(c, conn, begin,
                  node_write_record(&c->out->bytes, age, r->bytes, r->len));
    }
    return ERR_OK;
}

/* The record is from an earlier run of this node. Ours must replace it. */
static void continue_own(struct core *c, const struct record *r)
{
    struct core_own *own = &c->own[r->key.kind];

    own->seq = r->seq;
    own->due_ms = c->now;
}

static void use_addresses(struct core *c, const struct record *r)
{
    struct record_addresses a;
    struct core_event e = {.kind = CORE_SEEN, .source = PEER_SOURCE_EXCHANGE};
    struct core_peer *cp = core_find(c, &r->key.origin);

    if (r->key.kind != RECORD_ADDRESSES ||
        record_read_addresses(r, &a) != ERR_OK)
        return;
    /* An upgraded member may never link to this node, and so never send it a HELLO. */
    if (cp != NULL && cp->p.is_outdated &&
        !peer_agent_is_outdated(a.agent, strlen(a.agent))) {
        cp->p.is_outdated = false;
        c->is_reachable_stale = true;
    }
    e.node = &a.node;
    e.name = a.name;
    e.agent = a.agent;
    core_on_seen(c, &e);
}

static bool is_proven(const struct core *c, const struct node_id *origin)
{
    const struct core_peer *cp = core_find(c, origin);

    return node_id_equal(origin, &c->self) ||
           (cp != NULL && cp->p.last_connected_ms != 0);
}

static uint64_t mix_bytes(uint64_t sum, const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++)
        sum = (sum ^ bytes[i]) * UINT64_C(0x100000001b3);
    return sum;
}

/* A checksum over the facts of a record: the links without their
 * measurements, and what other nodes base decisions on. 0: there is none. */
static uint64_t sum_facts(const struct core *c, const struct record_key *key)
{
    const struct records_entry *r = records_get(c->records, key);
    const struct record_links *b = c->links_body;
    uint64_t sum = UINT64_C(0xcbf29ce484222325);

    if (r == NULL)
        return 0;
    if (key->kind != RECORD_LINKS)
        return mix_bytes(sum, r->record.body, r->record.body_len);
    core_read_links_of(c, &key->origin, c->links_body);
    sum = mix_bytes(sum, (const uint8_t *)b->site, strlen(b->site));
    sum = mix_bytes(sum, r->services.ptr, r->services.len);
    sum += b->bytes >> 20 << 16;
    /* The order of the links has no meaning. */
    for (size_t i = 0; i < b->len; i++)
        sum += mix_bytes(1, b->links[i].to.b, NODE_ID_LEN);
    return sum;
}

/* A vanished neighbour may return without a link to this node. That it seems reachable is no proof,
 * because the old record of another returning node can still name it. */
static void note_origin_alive(struct core *c, const struct records_entry *r)
{
    struct core_peer *cp = core_find(c, &r->key.origin);

    if (cp != NULL && r->made_ms > cp->vanished_ms)
        cp->vanished_ms = 0;
}

static void take_record(struct core *c, struct core_conn *conn,
                        struct core_ask *ask, const uint8_t *bytes, size_t len,
                        uint64_t age_ms)
{
    const struct records_entry *r;
    const struct records_entry *old = records_get(c->records, &ask->key);
    uint64_t wait_ms =
        old != NULL ? old->record.ttl_s * UINT64_C(1000) / REPEAT_TTL_PART : 0;
    uint64_t before = sum_facts(c, &ask->key);
    enum err e = records_put(c->records, c->now, bytes, len, age_ms,
                             is_proven(c, &ask->key.origin), &r);

    if (e == ERR_OK) {
        note_origin_alive(c, r);
        ask->is_repeat = before == sum_facts(c, &ask->key);
        c->is_reachable_stale |= !ask->is_repeat &&
                                 r->key.kind != RECORD_ADDRESSES &&
                                 r->key.kind != RECORD_FLOWS;
        if (node_id_equal(&r->key.origin, &c->self))
            continue_own(c, &r->record);
        else
            spread_record(c, &r->key, ask, ask->is_repeat ? wait_ms : 0);
        use_addresses(c, &r->record);
    } else if (e != ERR_EXISTS) {
        c->stats.records_refused++;
    }
    if (e == ERR_OK || e == ERR_EXISTS)
        conn->unanswered = 0;
    end_ask(c, ask);
    /* The neighbour should have checked the signature. */
    if (e == ERR_AUTH)
        core_malformed(c, conn, NODE_MSG_RECORD);
}

enum err core_read_record(struct core *c, struct core_conn *conn,
                          const struct node_frame *f)
{
    const uint8_t *bytes;
    uint64_t age_ms;
    size_t len;
    struct record r;
    struct core_ask *ask;
    enum err e = node_read_record(f, &age_ms, &bytes, &len);

    if (e == ERR_OK)
        e = record_read(bytes, len, &r);
    if (e != ERR_OK)
        return e;
    ask = find_ask(c, &r.key);
    /* Not requested, or by now requested elsewhere. A signature takes long to
     * check, so only requested records are checked. */
    if (ask == NULL || ask->conn != conn->number ||
        core_is_banned(c, &r.key.origin) || core_is_foreign(c, &r.key.origin)) {
        c->stats.records_refused++;
        return ERR_OK;
    }
    take_record(c, conn, ask, bytes, len, age_ms);
    if (!conn->is_closing && conn->asked <= CORE_ASK_WINDOW / 2)
        ask_more(c);
    return ERR_OK;
}

/* ---- our own records ----------------------------------------------------*/

void core_count_nodes(struct core *c)
{
    const struct records_entry *r;
    size_t it = 0;

    /* A leaf has few records, but the full members receive those of all leaves. */
    if (core_is_leaf(c, &c->self)) {
        c->nodes = members_len(c->cfg.members);
        return;
    }
    /* Once a minute, the count also follows changes that cancel out. */
    if (records_len(c->records) == c->counted_records && c->now < c->sweep_ms)
        return;
    c->counted_records = records_len(c->records);
    c->nodes = 0;
    while ((r = records_next(c->records, &it)) != NULL)
        c->nodes += r->key.kind == RECORD_LINKS;
}

void core_publish(struct core *c, uint8_t kind, const struct buf *body,
                  uint32_t ttl_s)
{
    struct core_own *own = &c->own[kind];
    struct record_key key = {c->self, kind};
    enum err e;

    own->seq = own->seq == 0 ? c->wall : own->seq + 1;
    own->last_ms = c->now;
    c->record.len = 0;
    e = record_write(&c->record, c->cfg.key, kind, own->seq, ttl_s, body->ptr,
                     body->len);
    if (e == ERR_OK)
        e = records_put(c->records, c->now, c->record.ptr, c->record.len, 0,
                        true, NULL);
    if (e == ERR_OK)
        spread_record(c, &key, NULL, 0);
    else if (e == ERR_NOMEM)
        c->out->is_short = true;
    else
        c->stats.records_refused++;
}

static void publish_addresses(struct core *c)
{
    const uint64_t longest_ms = RECORD_TTL_MAX_S * 1000 / (TTL_INTERVALS + 1);
    uint64_t interval = c->nodes * ADDRESSES_PER_NODE_MS;
    struct record_addresses a;

    interval = interval < ADDRESSES_MS ? ADDRESSES_MS : interval;
    interval = interval > longest_ms ? longest_ms : interval;
    memcpy(a.name, c->name, sizeof a.name);
    memcpy(a.agent, c->agent, sizeof a.agent);
    node_addr_init(&a.node, &c->self);
    node_addr_set_relay(&a.node, c->cfg.relay);
    for (size_t i = 0; i < c->own_addrs_len; i++)
        if (node_addr_add(&a.node, &c->own_addrs[i]) != ERR_OK)
            break;
    c->own[RECORD_ADDRESSES].due_ms = c->now + interval;
    c->body.len = 0;
    if (record_write_addresses(&c->body, &a) == ERR_OK)
        core_publish(c, RECORD_ADDRESSES, &c->body,
                     interval > ADDRESSES_MS ? RECORD_TTL_MAX_S
                                             : ADDRESSES_TTL_S);
    else
        c->out->is_short = true;
}

static void describe_link(const struct core *c, const struct core_peer *cp,
                          struct record_link *l)
{
    const struct peer_quality *q = &cp->p.quality;

    l->to = cp->p.id;
    l->rtt_us = q->rtt_us;
    l->loss_ppm = (uint32_t)(q->loss * 1e6);
    l->rx_bps = q->rx_bps[1];
    l->tx_bps = q->tx_bps[1];
    l->since_s = (c->now - cp->connected_ms) / 1000;
    l->path = record_path_of(&cp->p.remote);
}

static void gather_links(struct core *c, struct record_links *b)
{
    memcpy(b->name, c->name, sizeof b->name);
    memcpy(b->agent, c->agent, sizeof b->agent);
    b->uptime_s = (c->now - c->started_ms) / 1000;
    b->blobs = c->blobs;
    b->bytes = c->allocated;
    c->told_bytes = c->bytes;
    /* The placement of every version skips a node without free space. */
    b->room = c->is_disk_stalled ? 0 : c->room;
    b->used = c->used;
    b->cache = c->cache;
    b->services = (struct slice){c->services.ptr, c->services.len};
    memcpy(b->site, c->site, sizeof b->site);
    b->len = 0;
    for (size_t i = 0; i < c->table_len; i++) {
        if (!c->table[i]->is_listed)
            continue;
        if (b->len == RECORD_MAX_LINKS)
            break;
        describe_link(c, c->table[i], &b->links[b->len++]);
    }
}

static bool has_busy_link(const struct core *c)
{
    for (size_t i = 0; i < c->table_len; i++) {
        const struct peer *p = &c->table[i]->p;

        if (p->state == PEER_CONNECTED &&
            p->quality.rx_bps[1] + p->quality.tx_bps[1] >= BUSY_BPS)
            return true;
    }
    return false;
}

static size_t count_lossy_links(const struct core *c)
{
    size_t count = 0;

    for (size_t i = 0; i < c->table_len; i++)
        count +=
            c->table[i]->is_listed && c->table[i]->p.quality.loss > LOSSY_SHARE;
    return count;
}

static uint64_t links_interval(const struct core *c, bool is_busy)
{
    uint64_t interval =
        c->nodes * (is_busy ? LINKS_PER_NODE_MS : QUIET_PER_NODE_MS);

    if (interval < c->cfg.links_ms)
        interval = c->cfg.links_ms;
    if (interval > RECORD_TTL_MAX_S * 1000 / (TTL_INTERVALS + 1))
        interval = RECORD_TTL_MAX_S * 1000 / (TTL_INTERVALS + 1);
    return interval;
}

static void publish_links(struct core *c)
{
    uint64_t interval = links_interval(c, has_busy_link(c));
    uint32_t interval_s;

    interval_s = (uint32_t)((interval + 999) / 1000);
    /* Up to a quarter sooner, so that nodes do not all publish at once. */
    c->own[RECORD_LINKS].due_ms =
        c->now + interval - core_random(c, interval / 4 + 1);
    gather_links(c, c->links_body);
    c->lossy_links = count_lossy_links(c);
    c->links_body->interval_s = interval_s;
    c->body.len = 0;
    if (record_write_links(&c->body, c->links_body) == ERR_OK &&
        (!c->is_disk_stalled || record_write_stall(&c->body) == ERR_OK))
        core_publish(c, RECORD_LINKS, &c->body,
                     interval_s * TTL_INTERVALS + TTL_MORE_S);
    else
        c->out->is_short = true;
}

static void publish_leaves(struct core *c)
{
    c->body.len = 0;
    if (core_list_leaves(c, &c->body) == ERR_OK)
        core_publish(c, RECORD_LEAVES, &c->body, ADDRESSES_TTL_S);
    else
        c->out->is_short = true;
    c->own[RECORD_LEAVES].due_ms = c->now + ADDRESSES_MS;
}

static void publish_by(struct core_own *own, uint64_t at_ms)
{
    if (at_ms < own->due_ms)
        own->due_ms = at_ms;
}

static void publish_change(struct core *c, struct core_own *own)
{
    uint64_t gap = GAP_MS + c->nodes * GAP_PER_NODE_MS;
    uint64_t at = c->now + SETTLE_MS + c->nodes * SETTLE_PER_NODE_MS;

    if (own->seq != 0 && own->last_ms + gap > at)
        at = own->last_ms + gap;
    publish_by(own, at);
}

void core_links_changed(struct core *c)
{
    publish_change(c, &c->own[RECORD_LINKS]);
}

void core_leaves_changed(struct core *c)
{
    publish_change(c, &c->own[RECORD_LEAVES]);
}

bool core_set_stalled(struct core *c, bool is_stalled)
{
    if (is_stalled == c->is_disk_stalled)
        return false;
    c->is_disk_stalled = is_stalled;
    core_links_changed(c);
    return true;
}

bool core_set_services(struct core *c, struct slice names)
{
    struct buf copy;

    assert(names.len <= RECORD_SERVICES_MAX);
    buf_init(&copy, RECORD_SERVICES_MAX);
    if (names.len == c->services.len &&
        (names.len == 0 || memcmp(names.ptr, c->services.ptr, names.len) == 0))
        return false;
    if (names.len > 0 && buf_add(&copy, names.ptr, names.len) != ERR_OK)
        return false;
    buf_clear(&c->services);
    c->services = copy;
    if (c->is_online)
        core_links_changed(c);
    return true;
}

void core_set_site(struct core *c, const char *site)
{
    core_set_name(c->site, site, strlen(site));
    if (c->is_online)
        core_links_changed(c);
}

void core_links_measured(struct core *c)
{
    struct core_own *own = &c->own[RECORD_LINKS];
    /* The record of a quiet node would show the congestion of a past transfer for minutes. */
    bool is_urgent = has_busy_link(c) || count_lossy_links(c) < c->lossy_links;

    if (own->seq != 0)
        publish_by(own, own->last_ms + links_interval(c, is_urgent));
}

void core_addresses_changed(struct core *c)
{
    struct core_own *own = &c->own[RECORD_ADDRESSES];
    uint64_t at = c->now;

    if (!c->cfg.is_exchange_on)
        return;
    if (own->seq != 0 && own->last_ms + GAP_MS > at)
        at = own->last_ms + GAP_MS;
    publish_by(own, at);
}

void core_publish_due(struct core *c)
{
    if (!c->is_online)
        return;
    if (c->now >= c->own[RECORD_ADDRESSES].due_ms)
        publish_addresses(c);
    if (c->now >= c->own[RECORD_LINKS].due_ms)
        publish_links(c);
    if (c->now >= c->own[RECORD_LEAVES].due_ms)
        publish_leaves(c);
}

#include "dht/traversal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/rng.h"
#include "crypto/sha1.h"

/* Many nodes of the public DHT are offline. After SLOW_MS a query no longer counts
 * towards PARALLEL, and the search continues as if that query had failed. */
#define PARALLEL 4
#define SLOW_MS 500

/* Queried contacts are never replaced, so there must be space for others. */
#define MAX_CONTACTS (TRAVERSAL_MAX_QUERIES + 2 * TRAVERSAL_REPLICAS)

enum contact_state {
    CONTACT_NEW,
    CONTACT_QUERIED,
    CONTACT_RESPONDED,
    CONTACT_FAILED
};

struct dht_contact {
    struct addr addr;
    bool is_entry_point;           /* its id is not known yet */
    uint8_t distance[KRPC_ID_LEN]; /* id XOR target; zero for an entry point */
    enum contact_state state;
    uint8_t transaction[KRPC_TRANSACTION_LEN];
    uint64_t queried_ms;
    struct krpc_token token;
};

struct traversal {
    struct node_id owner;
    uint8_t sender[KRPC_ID_LEN], target[KRPC_ID_LEN];
    uint64_t started_ms;
    size_t queries;
    bool is_putting, has_item;
    struct dht_item item;
    size_t len;
    struct dht_contact contacts[MAX_CONTACTS]; /* the closest first */
};

enum err traversal_new(const struct node_id *owner, uint64_t now_ms,
                       struct traversal **out)
{
    struct traversal *t = calloc(1, sizeof *t);
    enum err e;

    if (t == NULL)
        return ERR_NOMEM;
    e = sha1_bytes(owner->b, NODE_ID_LEN, t->target);
    if (e != ERR_OK) {
        free(t);
        return e;
    }
    t->owner = *owner;
    t->started_ms = now_ms;
    /* A read-only client has no place in the DHT, so it needs no lasting id. */
    rng_bytes(t->sender, sizeof t->sender);
    *out = t;
    return ERR_OK;
}

void traversal_free(struct traversal *t)
{
    free(t);
}

/* ---- contacts -----------------------------------------------------------*/

/* Converts an id into a distance, and a distance into an id. */
static void xor_target(const struct traversal *t, const uint8_t *in,
                       uint8_t out[static KRPC_ID_LEN])
{
    for (size_t i = 0; i < KRPC_ID_LEN; i++)
        out[i] = in[i] ^ t->target[i];
}

static int by_distance(const void *a, const void *b)
{
    const struct dht_contact *x = a, *y = b;

    return memcmp(x->distance, y->distance, KRPC_ID_LEN);
}

static void sort_contacts(struct traversal *t)
{
    qsort(t->contacts, t->len, sizeof t->contacts[0], by_distance);
}

static bool is_unicast_v4(const struct addr *a)
{
    uint32_t first_byte = ntohl(a->in.sin_addr.s_addr) >> 24;

    return !addr_is_v6(a) && addr_port(a) != 0 && first_byte != 0 &&
           first_byte < 224;
}

/* A public host counts once, so that it cannot pose as all the closest nodes. */
static bool is_known(const struct traversal *t, const struct addr *a)
{
    bool is_local = addr_is_local(a);

    for (size_t i = 0; i < t->len; i++) {
        const struct sockaddr_in *in = &t->contacts[i].addr.in;

        if (in->sin_addr.s_addr == a->in.sin_addr.s_addr &&
            (!is_local || in->sin_port == a->in.sin_port))
            return true;
    }
    return false;
}

void traversal_add(struct traversal *t, const struct addr *addr,
                   const uint8_t *id)
{
    struct dht_contact c = {.addr = *addr, .is_entry_point = id == NULL};
    size_t at = t->len;

    if (t->is_putting || !is_unicast_v4(addr) || is_known(t, addr))
        return;
    if (id != NULL)
        xor_target(t, id, c.distance);
    if (t->len < MAX_CONTACTS) {
        t->len++;
    } else {
        do {
            assert(at > 0);
        } while (t->contacts[--at].state != CONTACT_NEW);
        if (by_distance(&c, &t->contacts[at]) >= 0)
            return;
    }
    t->contacts[at] = c;
    sort_contacts(t);
}

/* ---- queries ------------------------------------------------------------*/

static bool is_pending(const struct dht_contact *c, uint64_t now_ms,
                       uint64_t timeout_ms)
{
    return c->state == CONTACT_QUERIED && now_ms < c->queried_ms + timeout_ms;
}

/* The closest new contact, if it is among the closest ones that may be online. */
static struct dht_contact *choose_contact(struct traversal *t, uint64_t now_ms)
{
    size_t pending = 0, closer = 0;

    for (size_t i = 0; i < t->len; i++)
        pending += is_pending(&t->contacts[i], now_ms, SLOW_MS);
    if (!t->is_putting &&
        (pending >= PARALLEL || t->queries == TRAVERSAL_MAX_QUERIES ||
         now_ms >= t->started_ms + TRAVERSAL_SEARCH_MS))
        return NULL;
    for (size_t i = 0; i < t->len && closer < TRAVERSAL_REPLICAS; i++) {
        struct dht_contact *c = &t->contacts[i];

        if (c->state == CONTACT_NEW)
            return c;
        closer +=
            c->state == CONTACT_RESPONDED || is_pending(c, now_ms, SLOW_MS);
    }
    return NULL;
}

bool traversal_next(struct traversal *t, uint64_t now_ms, struct addr *to,
                    struct krpc_datagram *out)
{
    struct dht_contact *c = choose_contact(t, now_ms);
    struct krpc_query q = {.method = t->is_putting ? KRPC_PUT : KRPC_GET,
                           .sender = t->sender,
                           .target = t->target,
                           .owner = &t->owner,
                           .item = &t->item};

    if (c == NULL)
        return false;
    /* An entry point may be a router that does not implement BEP 44. */
    if (c->is_entry_point)
        q.method = KRPC_FIND_NODE;
    t->queries++;
    c->state = CONTACT_QUERIED;
    c->queried_ms = now_ms;
    rng_bytes(c->transaction, sizeof c->transaction);
    q.transaction = c->transaction;
    q.token = &c->token;
    krpc_write(&q, out);
    *to = c->addr;
    return true;
}

uint64_t traversal_deadline(const struct traversal *t, uint64_t now_ms)
{
    uint64_t next = TRAVERSAL_DONE;
    size_t responded = 0;

    /* A query holds back others until it is slow. After that, only a query to one of
     * the closest nodes is worth waiting for. */
    for (size_t i = 0; i < t->len; i++) {
        const struct dht_contact *c = &t->contacts[i];
        uint64_t wait_ms = SLOW_MS;

        responded += c->state == CONTACT_RESPONDED;
        if (!is_pending(c, now_ms, SLOW_MS) && responded < TRAVERSAL_REPLICAS)
            wait_ms = TRAVERSAL_QUERY_MS;
        if (is_pending(c, now_ms, wait_ms) && c->queried_ms + wait_ms < next)
            next = c->queried_ms + wait_ms;
    }
    return next;
}

void traversal_put(struct traversal *t, const struct dht_item *item)
{
    size_t kept = 0;

    assert(!t->is_putting);
    for (size_t i = 0; i < t->len && kept < TRAVERSAL_REPLICAS; i++) {
        if (t->contacts[i].state != CONTACT_RESPONDED ||
            t->contacts[i].token.len == 0)
            continue;
        t->contacts[kept] = t->contacts[i];
        t->contacts[kept++].state = CONTACT_NEW;
    }
    t->len = kept;
    t->item = *item;
    t->is_putting = t->has_item = true;
}

/* ---- responses ----------------------------------------------------------*/

static struct dht_contact *find_queried(struct traversal *t,
                                        const struct addr *from,
                                        const struct krpc_response *r)
{
    for (size_t i = 0; i < t->len; i++) {
        struct dht_contact *c = &t->contacts[i];

        if (c->state == CONTACT_QUERIED && addr_equal(&c->addr, from) &&
            memcmp(c->transaction, r->transaction, sizeof r->transaction) == 0)
            return c;
    }
    return NULL;
}

/* A public node must not direct queries to this machine or its private network. */
static bool may_refer(const struct addr *from, const struct addr *to)
{
    if (addr_is_loopback(to))
        return addr_is_loopback(from);
    return !addr_is_local(to) || addr_is_local(from);
}

enum err traversal_receive(struct traversal *t, const struct addr *from,
                           struct slice datagram)
{
    struct krpc_response r;
    struct dht_contact *c;
    enum err e = krpc_read(datagram, &r);

    if (e != ERR_OK)
        return e;
    c = find_queried(t, from, &r);
    if (c == NULL)
        return ERR_NOT_FOUND;
    c->state = r.is_error ? CONTACT_FAILED : CONTACT_RESPONDED;
    if (r.is_error || t->is_putting)
        return ERR_OK;
    if (r.has_item && (!t->has_item || r.item.seq > t->item.seq)) {
        if (!dht_item_is_signed_by(&r.item, &t->owner)) {
            c->state = CONTACT_FAILED;
            return ERR_AUTH;
        }
        t->item = r.item;
        t->has_item = true;
    }
    /* An entry point becomes an ordinary contact: it may hold the item, too. */
    if (c->is_entry_point)
        c->state = CONTACT_NEW;
    c->is_entry_point = false;
    c->token = r.token;
    xor_target(t, r.sender, c->distance);
    sort_contacts(t);
    for (size_t i = 0; i < r.nodes_len; i++)
        if (may_refer(from, &r.nodes[i].addr))
            traversal_add(t, &r.nodes[i].addr, r.nodes[i].id);
    return ERR_OK;
}

const struct dht_item *traversal_item(const struct traversal *t)
{
    return t->has_item ? &t->item : NULL;
}

size_t traversal_closest(const struct traversal *t,
                         struct dht_node out[static TRAVERSAL_REPLICAS])
{
    size_t n = 0;

    for (size_t i = 0; i < t->len && n < TRAVERSAL_REPLICAS; i++) {
        if (t->contacts[i].state != CONTACT_RESPONDED)
            continue;
        out[n].addr = t->contacts[i].addr;
        xor_target(t, t->contacts[i].distance, out[n++].id);
    }
    return n;
}

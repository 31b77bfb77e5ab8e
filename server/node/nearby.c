/* A consumer announces each blob to its full members, so a member usually knows the holders. It misses
 * the announcements from before a link, as after its own restart, and it remembers only
 * HOLDERS_MAX_PEERS for each blob. It then also names consumers of the getter's subnet whose state it
 * does not know. The getter observes a referred node before it requests anything, so a wrong
 * referral costs one local handshake. */
#include "server/node/nearby.h"

#include <assert.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "blobs/demand.h"
#include "peers/peers_limits.h"
#include "peers/records.h"
#include "server/node/membership.h"
#include "server/node/node.h"

/* ---- proximity ----------------------------------------------------------*/

static const uint8_t *ip_bytes(const struct addr *a)
{
    return addr_is_v6(a) ? a->in6.sin6_addr.s6_addr
                         : (const uint8_t *)&a->in.sin_addr;
}

/* The address of a relayed path says nothing about a location, and every link has the same link-local
 * prefix. */
static unsigned common_prefix_bits(const struct addr *a, const struct addr *b)
{
    unsigned bits = 0, max = addr_is_v6(a) ? 128 : 32;
    const uint8_t *x = ip_bytes(a), *y = ip_bytes(b);

    if (a->sa.sa_family != b->sa.sa_family ||
        quic_detour_kind(a) != QUIC_NO_DETOUR ||
        (addr_is_v6(a) && a->in6.sin6_scope_id != b->in6.sin6_scope_id))
        return 0;
    while (bits < max && ((x[bits / 8] ^ y[bits / 8]) & 0x80 >> bits % 8) == 0)
        bits++;
    return bits;
}

static enum proximity addr_proximity(const struct peer *getter,
                                     const struct addr *of_getter,
                                     const struct addr *of_other)
{
    unsigned bits = common_prefix_bits(of_getter, of_other);

    if (bits >= (addr_is_v6(of_getter) ? 64 : 24))
        return PROXIMITY_SUBNET;
    if (bits < (addr_is_v6(of_getter) ? 48 : 16) ||
        (getter->has_observed &&
         bits < common_prefix_bits(of_getter, &getter->observed)))
        return PROXIMITY_NONE;
    return PROXIMITY_NETWORK;
}

/* The two links can use different address families or networks, so the other addresses count too. One
 * address of each pair is that of a link, because all hypervisors list the same one for their own
 * bridge. */
enum proximity peer_proximity(const struct peer *getter,
                              const struct peer *other)
{
    uint64_t best = addr_proximity(getter, &getter->remote, &other->remote);

    for (size_t i = 0; i < other->addrs_len; i++)
        best = max_u64(best, addr_proximity(getter, &getter->remote,
                                            &other->addrs[i].addr));
    for (size_t i = 0; i < getter->addrs_len; i++)
        best = max_u64(best, addr_proximity(getter, &getter->addrs[i].addr,
                                            &other->remote));
    return (enum proximity)best;
}

/* ---- the choice ---------------------------------------------------------*/

/* The best candidates so far, by descending score. */
struct shortlist {
    size_t len, max;
    struct nearby_candidate {
        struct node_id id;
        uint64_t score;
    } at[GRANT_MAX_PEERS];
};

/* Equal candidates are ordered at random, which spreads the load. */
static void add_candidate(struct shortlist *l, const struct node_id *id,
                          enum proximity proximity, bool is_complete)
{
    uint64_t score = (uint64_t)proximity << 33 | (uint64_t)is_complete << 32 |
                     rng_u64() >> 32;
    size_t i = l->len;

    l->len += l->len < l->max;
    for (; i > 0 && l->at[i - 1].score < score; i--)
        if (i < l->len)
            l->at[i] = l->at[i - 1];
    if (i < l->len)
        l->at[i] = (struct nearby_candidate){*id, score};
}

/* `other` may be NULL. The getter's own search finds the full members. */
static enum proximity rate_candidate(const struct node *n,
                                     const struct peer *getter,
                                     const struct peer *other)
{
    if (other == NULL || other == getter || other->state != PEER_CONNECTED ||
        !peer_is_trusted(other) || !node_is_light(n, &other->id))
        return PROXIMITY_NONE;
    return peer_proximity(getter, other);
}

/* The state of a consumer is unknown if its link began at `since_ms` or later. */
static void add_unknown(struct shortlist *l, const struct node *n,
                        const struct peer *getter, uint64_t since_ms)
{
    const struct peer *p;
    size_t it = 0;

    while ((p = peers_next(n->peers, &it)) != NULL)
        if (p->since_ms >= since_ms &&
            rate_candidate(n, getter, p) == PROXIMITY_SUBNET)
            add_candidate(l, &p->id, PROXIMITY_SUBNET, false);
}

size_t node_find_nearby(const struct nearby_query *q, struct node_id *out,
                        void *arg)
{
    const struct node *n = arg;
    const struct peer *getter = peers_get(n->peers, q->getter);
    struct shortlist known = {.max = q->max}, unknown = {0};
    struct holder holders[HOLDERS_MAX_PEERS];
    bool has_neighbour = false;
    size_t holders_len, len = 0;

    assert(q->max >= 1 && q->max <= GRANT_MAX_PEERS);
    if (getter == NULL || getter->state != PEER_CONNECTED)
        return 0;
    holders_len = holders_get(core_holders(peers_core(n->peers)), q->hash,
                              holders, HOLDERS_MAX_PEERS);
    for (const struct holder *h = holders; h < holders + holders_len; h++) {
        enum proximity p =
            rate_candidate(n, getter, peers_get(n->peers, &h->peer));

        has_neighbour |= p == PROXIMITY_SUBNET;
        if (p != PROXIMITY_NONE)
            add_candidate(&known, &h->peer, p, h->state == NODE_HAVE_WHOLE);
    }
    if (!has_neighbour) {
        unknown.max = q->max - (known.len > 0);
        add_unknown(&unknown, n, getter,
                    holders_len == HOLDERS_MAX_PEERS ? 0 : q->added_ms);
    }
    for (size_t i = 0; i < known.len && len + unknown.len < q->max; i++)
        out[len++] = known.at[i].id;
    for (size_t i = 0; i < unknown.len; i++)
        out[len++] = unknown.at[i].id;
    return len;
}

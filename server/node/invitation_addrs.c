#include "server/node/invitation_addrs.h"

#include "peers/peers.h"
#include "quic/subnet.h"
#include "server/node/node.h"

#define SLAAC_PREFIX_BITS 64

static void add_addr(struct join_code *c, const struct addr *a)
{
    for (size_t i = 0; i < c->addrs_len; i++)
        if (addr_equal(&c->addrs[i], a))
            return;
    if (c->addrs_len < JOIN_ADDRS)
        c->addrs[c->addrs_len++] = *a;
}

/* The address of the peer's link, or else the one that is most likely to work. */
static bool find_direct_addr(const struct peer *peer, struct addr *out)
{
    struct addr known[1 + PEER_MAX_ADDRS] = {peer->remote};
    size_t len = peer->state == PEER_CONNECTED ? 1 : 0;

    len += peer_try_addrs(peer, known + len, PEER_MAX_ADDRS);
    for (size_t i = 0; i < len; i++) {
        if (quic_detour_id(&known[i]) == NULL) {
            *out = known[i];
            return true;
        }
    }
    return false;
}

/* A host with IPv6 privacy extensions dials from an address that expires within days. Its record has
 * the permanent address in the same subnet instead. */
static struct addr prefer_permanent(const struct node *n,
                                    const struct node_id *id, struct addr seen)
{
    const struct records_entry *entry =
        records_get(core_records(peers_core(n->peers)),
                    &(struct record_key){*id, RECORD_ADDRESSES});
    const struct subnet subnet = {seen, SLAAC_PREFIX_BITS};
    struct record_addresses published;
    struct addr best = seen;

    if (!addr_is_v6(&seen) || entry == NULL ||
        record_read_addresses(&entry->record, &published) != ERR_OK)
        return seen;
    for (size_t i = 0; i < published.node.len; i++) {
        if (addr_equal(&published.node.addrs[i], &seen))
            return seen;
        if (subnet_contains(&subnet, &published.node.addrs[i]))
            best = published.node.addrs[i];
    }
    return best;
}

/* Consumers and ephemeral members admit no nodes. */
static void add_members(const struct node *n, bool only_linked,
                        struct join_code *c)
{
    const struct cluster_member *m;

    for (size_t it = 0; (m = node_next_member(n, &it)) != NULL;) {
        const struct peer *peer = peers_get(n->peers, &m->id);
        struct addr a;

        if (m->is_consumer || m->is_ephemeral || peer == NULL ||
            peer->is_banned ||
            (only_linked && (peer->state != PEER_CONNECTED ||
                             quic_detour_id(&peer->remote) != NULL)) ||
            !find_direct_addr(peer, &a))
            continue;
        a = prefer_permanent(n, &m->id, a);
        add_addr(c, &a);
    }
}

void invitation_add_addrs(const struct node *n, bool is_reusable,
                          struct join_code *c)
{
    struct addr own[JOIN_ADDRS], outward[JOIN_ADDRS];
    size_t len = quic_addresses(n->quic, own, JOIN_ADDRS);

    _Static_assert(JOIN_ADDRS > 2, "one address remains for another member");
    if (is_reusable && len > 0) {
        add_addr(c, &own[0]);
        if (quic_outward_addresses(n->quic, outward, JOIN_ADDRS) > 1)
            add_addr(c, &outward[1]);
        add_members(n, true, c);
        add_members(n, false, c);
    }
    for (size_t i = 0; i < len; i++)
        add_addr(c, &own[i]);
}

bool invitation_has_other_member(const struct node *n)
{
    struct join_code c = {0};

    add_members(n, false, &c);
    return c.addrs_len > 0;
}

/* Hole punching: while a circuit is in use, both ends search for a direct path.
 *
 * The peer chooses the addresses that this node pings. A non-member may do so only on an iroh relay,
 * after this node has dialled it or granted it content, and within the GUEST limits. */
#include "relay/relay_direct.h"

#include "quic/subnet.h"
#include "relay/relay_int.h"

#define CALLS_FIRST 10 /* quick attempts, before the slow interval applies */
#define CALL_FIRST_MS 200
#define CALL_MS 30000
#define MOVE_MS 1000
#define CALLED_MS (CALL_FIRST_MS / 2)
/* Pings answered with a ping in each round. The peer answers these pings in the
 * same way, so the exchange would never end without a limit. */
#define PING_BACKS 2
#define GUEST_ADDRS_MAX 4
#define GUEST_PORT_MIN 1024
#define GUEST_PINGS_PER_S 40 /* for all non-members together */

static bool is_member(const struct circuit *ci)
{
    return ci->r->cfg.is_member(&ci->peer, ci->r->cfg.arg);
}

/* A non-member on the same private network needs no hole, because it dials directly. */
static bool is_guest_address(const struct addr *a)
{
    static const char *const reserved[] = {"0.0.0.0/8",   "100.64.0.0/10",
                                           "224.0.0.0/3", "::/3",
                                           "4000::/2",    "8000::/1"};
    struct subnet_rule rule;

    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++)
        if (!subnet_rule_parse(reserved[i], &rule) ||
            subnet_contains(&rule.subnet, a))
            return false;
    return !addr_is_local(a) && addr_port(a) >= GUEST_PORT_MIN;
}

static void set_peer_addrs(struct circuit *ci, const struct addr *addrs,
                           size_t len)
{
    bool is_guest = !is_member(ci);
    size_t max = is_guest ? GUEST_ADDRS_MAX : DISCO_MAX_ADDRS;

    ci->peer_addrs_len = 0;
    for (size_t i = 0; i < len && ci->peer_addrs_len < max; i++)
        if (!is_guest || is_guest_address(&addrs[i]))
            ci->peer_addrs[ci->peer_addrs_len++] = addrs[i];
}

static void ping_peer_addrs(const struct circuit *ci)
{
    struct relay *r = ci->r;

    for (size_t i = 0; i < ci->peer_addrs_len; i++)
        if (is_member(ci) || rate_take(&r->guest_pings, GUEST_PINGS_PER_S,
                                       loop_now_ns(r->cfg.loop)))
            quic_ping(r->q, &ci->peer, &ci->peer_addrs[i]);
}

void circuit_punch(struct circuit *ci)
{
    const struct relay *r = ci->r;
    struct addr own[DISCO_MAX_ADDRS];
    size_t len = r->cfg.own(own, DISCO_MAX_ADDRS, r->cfg.arg);

    ci->calls++;
    ci->ping_backs = PING_BACKS;
    ci->call_ms = loop_now_ms(r->cfg.loop) +
                  (ci->calls < CALLS_FIRST ? CALL_FIRST_MS : CALL_MS);
    quic_call_me(r->q, &ci->peer, &ci->addr, own, len);
    ping_peer_addrs(ci);
}

void circuit_punch_again(struct circuit *ci)
{
    ci->calls = ci->calls > 0; /* the round for IPv6 alone is not repeated */
    ci->call_ms = 0;
    ci->move_ms = 0;
}

static struct circuit *find_open_circuit(const struct relay *r,
                                         const struct node_id *peer)
{
    struct circuit *ci = NULL;

    while ((ci = circuit_next_of(r, peer, ci)) != NULL)
        if (ci->state == CIRCUIT_OPEN)
            return ci;
    return NULL;
}

void relay_called(const struct node_id *peer, const struct addr *from,
                  const struct addr *addrs, size_t len, void *arg)
{
    struct relay *r = arg;
    struct circuit *ci = map_get(&r->circuits, quic_detour_id(from));
    bool is_iroh = quic_detour_kind(from) == QUIC_BY_IROH;
    uint64_t now = loop_now_ms(r->cfg.loop);

    /* Limit the rate, because each hole-punching request makes this node ping addresses that the
     * peer has chosen. */
    if (ci == NULL || ci->state != CIRCUIT_OPEN ||
        now < ci->called_ms + CALLED_MS || !node_id_equal(peer, &ci->peer) ||
        !(is_iroh || is_member(ci)))
        return;
    ci->called_ms = now;
    set_peer_addrs(ci, addrs, len);
    if (ci->is_origin)
        ping_peer_addrs(ci);
    else if (ci->is_granted || is_member(ci))
        circuit_punch(ci);
}

/* The peer's first call precedes its first request, so that call is answered here. */
void relay_allow_direct(struct relay *r, const struct node_id *peer)
{
    struct circuit *ci = NULL;

    while (r->q != NULL && (ci = circuit_next_of(r, peer, ci)) != NULL) {
        if (ci->is_granted || quic_detour_kind(&ci->addr) != QUIC_BY_IROH)
            continue;
        ci->is_granted = true;
        if (ci->state == CIRCUIT_OPEN && ci->called_ms != 0)
            circuit_punch(ci);
    }
}

/* If the peer has an IPv6 address, the first round of hole punching accepts only IPv6 paths. An
 * IPv6 path rarely depends on a NAT mapping that can expire. */
static bool must_wait(const struct circuit *ci, const struct addr *at)
{
    for (size_t i = 0; i < ci->peer_addrs_len && ci->calls <= 1; i++)
        if (addr_is_v6(&ci->peer_addrs[i]) && !addr_is_v6(at))
            return true;
    return false;
}

static void note_pong(struct relay *r, const struct node_id *peer)
{
    struct circuit *ci = NULL;

    while ((ci = circuit_next_of(r, peer, ci)) != NULL) {
        ci->pong_ms = loop_now_ms(r->cfg.loop);
        ci->first_dial_ms = 0;
    }
}

/* A symmetric NAT gives the peer a different public address for each destination. This node can
 * learn that address only from the source of the peer's pings. */
void relay_seen(const struct node_id *peer, const struct addr *at, bool is_pong,
                void *arg)
{
    struct relay *r = arg;

    struct circuit *ci = find_open_circuit(r, peer);
    uint64_t now = loop_now_ms(r->cfg.loop);

    if (is_pong)
        note_pong(r, peer);
    if (ci == NULL || now < ci->move_ms)
        return;
    if (is_pong) {
        if (!must_wait(ci, at) && quic_move(r->q, peer, at))
            ci->move_ms = now + MOVE_MS;
    } else if (ci->ping_backs > 0) {
        ci->ping_backs--;
        quic_ping(r->q, peer, at);
    }
}

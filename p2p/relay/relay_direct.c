/* Hole punching: while a circuit is in use, both ends search for a direct path. */
#include <string.h>

#include "relay/relay_int.h"

#define CALLS_FIRST 10 /* quick attempts, before the slow interval applies */
#define CALL_FIRST_MS 200
#define CALL_MS 30000
#define MOVE_MS 1000
#define CALLED_MS (CALL_FIRST_MS / 2)
/* Pings answered with a ping in each round. The peer answers these pings in the
 * same way, so the exchange would never end without a limit. */
#define PING_BACKS 2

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
    for (size_t i = 0; i < ci->peer_addrs_len; i++)
        quic_ping(r->q, &ci->peer, &ci->peer_addrs[i]);
}

static struct circuit *find_open_circuit(const struct relay *r,
                                         const struct node_id *peer)
{
    struct circuit *ci;
    size_t it = 0;

    while ((ci = map_next(&r->circuits, &it, NULL)) != NULL)
        if (ci->state == CIRCUIT_OPEN && node_id_equal(&ci->peer, peer))
            return ci;
    return NULL;
}

void relay_called(const struct node_id *peer, const struct addr *from,
                  const struct addr *addrs, size_t len, void *arg)
{
    struct relay *r = arg;
    struct circuit *ci = map_get(&r->circuits, quic_detour_id(from));

    uint64_t now = loop_now_ms(r->cfg.loop);

    /* Limit the rate, because each hole-punching request makes this node ping addresses that the
     * peer has chosen. */
    if (ci == NULL || ci->state != CIRCUIT_OPEN ||
        now < ci->called_ms + CALLED_MS || !r->cfg.is_member(peer, r->cfg.arg))
        return;
    ci->called_ms = now;
    ci->peer_addrs_len = len;
    memcpy(ci->peer_addrs, addrs, len * sizeof *addrs);
    if (ci->is_origin)
        for (size_t i = 0; i < len; i++)
            quic_ping(r->q, peer, &addrs[i]);
    else
        circuit_punch(ci);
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
    struct circuit *ci;
    size_t it = 0;

    while ((ci = map_next(&r->circuits, &it, NULL)) != NULL)
        if (node_id_equal(&ci->peer, peer)) {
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

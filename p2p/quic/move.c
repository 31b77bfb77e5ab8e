/* Moves connections between paths, such as from a relayed one to a direct one, and back. */
#include <stdio.h>

#include "base/clock.h"
#include "quic/conn_int.h"
#include "quic/endpoint_int.h"
#include "quic/offload.h"

bool conn_uses_detour(const struct conn *c)
{
    struct addr remote;

    conn_remote(c, &remote);
    return quic_detour_id(&remote) != NULL;
}

bool conn_migrate(struct conn *c, struct udp *udp, const struct addr *to,
                  bool at_once)
{
    uint64_t now_ns = conn_clock(c, clock_mono_ns());
    struct addr local, before;
    ngtcp2_path path;

    if (addr_from_sockaddr(ngtcp2_conn_get_path(c->ng)->local.addr, &before) !=
        ERR_OK)
        return false;
    conn_path_from(udp, to, &local, &path);
    /* ngtcp2 requires a new local address. That of a dialled connection is never sent. */
    if (addr_equal(&local, &before))
        addr_set_port(&local, (uint16_t)(addr_port(&local) ^ 1));
    if ((at_once
             ? ngtcp2_conn_initiate_immediate_migration(c->ng, &path, now_ns)
             : ngtcp2_conn_initiate_migration(c->ng, &path, now_ns)) != 0)
        return false;
    conn_touch(c);
    return true;
}

bool conn_move(struct conn *c, const struct addr *to, bool at_once)
{
    struct udp *udp = quic_socket_for(c->q, to);

    if (udp == NULL)
        return false;
    if (c->offload == NULL)
        return conn_migrate(c, udp, to, at_once);
    proxy_move(c, &(struct move_order){udp, *to, at_once});
    return true;
}

bool quic_move(struct quic *q, const struct node_id *peer,
               const struct addr *to)
{
    bool has_begun = false;
    struct conn *c = NULL;

    while ((c = quic_next_conn_of(q, peer, c)) != NULL) {
        if (c->dialled && conn_uses_detour(c) && conn_move(c, to, false))
            has_begun = true;
    }
    return has_begun;
}

/* Network cards choose a receive queue, and bonds a link, by addresses and ports, and GRO joins datagrams
 * that agree in them. Parallel connections therefore need different ports. If a firewall blocks the new
 * path, its validation fails and the connection stays on the shared port. */
enum err move_to_private_port(struct conn *c)
{
    struct udp *udp = quic_private_socket(c->q, c->udp);
    struct addr remote;

    if (udp == NULL || ngtcp2_conn_get_remote_transport_params(c->ng)
                           ->disable_active_migration)
        return ERR_UNSUPPORTED;
    conn_remote(c, &remote);
    return conn_migrate(c, udp, &remote, false) ? ERR_OK : ERR_AGAIN;
}

bool conn_is_cut(const struct conn *c, uint64_t silent_ms)
{
    ngtcp2_conn_info info;

    conn_get_info(c, &info);
    return info.bytes_in_flight > 0 &&
           loop_now_ns(c->q->loop) > c->heard_ns + silent_ms * CLOCK_NS_PER_MS;
}

/* If a path fails in one direction, the peer's retransmissions still arrive. Each new acknowledgement
 * changes the latest round-trip time, which is in nanoseconds. */
static bool lacks_acknowledgement(struct conn *c, uint64_t silent_ms)
{
    uint64_t now_ms = loop_now_ms(c->q->loop);
    ngtcp2_conn_info info;

    conn_get_info(c, &info);
    if (c->unacked_since_ms == 0 || info.bytes_in_flight == 0 ||
        info.latest_rtt != c->sampled_rtt_ns)
        c->unacked_since_ms = now_ms;
    c->sampled_rtt_ns = info.latest_rtt;
    return now_ms > c->unacked_since_ms + silent_ms;
}

size_t quic_move_back(struct quic *q, uint64_t silent_ms)
{
    size_t moved = 0;

    LIST_FOREACH (it, tmp, &q->conns) {
        struct conn *c = LIST_ENTRY(it, struct conn, node);

        if (!conn_is_open(c) || quic_detour_id(&c->detour) == NULL ||
            conn_uses_detour(c)) {
            c->unacked_since_ms = 0;
            continue;
        }
        moved++;
        if (lacks_acknowledgement(c, silent_ms) || conn_is_cut(c, silent_ms))
            (void)conn_move(c, &c->detour, true);
    }
    return moved;
}

static struct conn *find_dialling(struct quic *q, const struct addr *remote)
{
    LIST_FOREACH (it, tmp, &q->conns) {
        struct conn *c = LIST_ENTRY(it, struct conn, node);

        if (c->attempt != NULL && addr_equal(&c->last.remote, remote))
            return c;
    }
    return NULL;
}

/* Ending one connection may start others, so the search is repeated, a bounded
 * number of times. */
void quic_detour_lost(struct quic *q, const struct addr *detour,
                      const char *why)
{
    struct conn_end end = {.err = ERR_UNREACHABLE};
    struct conn *c;

    snprintf(end.reason, sizeof end.reason, "%s", why);
    for (size_t i = 0;
         i < QUIC_MAX_DIALS && (c = find_dialling(q, detour)) != NULL; i++)
        conn_drop(c, &end);
}

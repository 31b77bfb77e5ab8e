/* Moves connections from a relayed path to a direct address that responds, and
 * back; and parallel connections to ports of their own. */
#include <stdio.h>

#include "base/clock.h"
#include "quic/conn_int.h"
#include "quic/endpoint_int.h"

static bool uses_detour(const struct conn *c)
{
    struct addr remote;

    conn_remote(c, &remote);
    return quic_detour_id(&remote) != NULL;
}

bool quic_move(struct quic *q, const struct node_id *peer,
               const struct addr *to)
{
    struct udp *udp = quic_socket_for(q, to);
    struct addr local;
    ngtcp2_path path;

    bool has_begun = false;

    if (udp == NULL)
        return false;
    conn_path_from(udp, to, &local, &path);
    LIST_FOREACH (it, tmp, &q->conns) {
        struct conn *c = LIST_ENTRY(it, struct conn, node);

        if (c->dialled && conn_is_open(c) && uses_detour(c) &&
            node_id_equal(&c->peer, peer) &&
            ngtcp2_conn_initiate_migration(
                c->ng, &path, conn_clock(c, clock_mono_ns())) == 0) {
            conn_touch(c);
            has_begun = true;
        }
    }
    return has_begun;
}

/* Network cards choose a receive queue, and bonds a link, by addresses and ports, and GRO joins datagrams
 * that agree in them. Parallel connections therefore need different ports. If a firewall blocks the new
 * path, its validation fails and the connection stays on the shared port. */
enum err move_to_private_port(struct conn *c)
{
    struct udp *udp = quic_private_socket(c->q, c->udp);
    struct addr local, remote;
    ngtcp2_path path;

    if (udp == NULL || ngtcp2_conn_get_remote_transport_params(c->ng)
                           ->disable_active_migration)
        return ERR_UNSUPPORTED;
    conn_remote(c, &remote);
    conn_path_from(udp, &remote, &local, &path);
    if (ngtcp2_conn_initiate_migration(c->ng, &path,
                                       conn_clock(c, clock_mono_ns())) != 0)
        return ERR_AGAIN;
    conn_touch(c);
    return ERR_OK;
}

/* True if the connection has waited `silent_ms` for a response. */
static bool is_cut(const struct conn *c, uint64_t silent_ms)
{
    ngtcp2_conn_info info;

    ngtcp2_conn_get_conn_info(c->ng, &info);
    return info.bytes_in_flight > 0 &&
           loop_now_ns(c->q->loop) > c->heard_ns + silent_ms * CLOCK_NS_PER_MS;
}

size_t quic_move_back(struct quic *q, uint64_t silent_ms)
{
    size_t moved = 0;

    LIST_FOREACH (it, tmp, &q->conns) {
        struct conn *c = LIST_ENTRY(it, struct conn, node);
        struct addr local;
        ngtcp2_path path;

        if (!conn_is_open(c) || quic_detour_id(&c->detour) == NULL ||
            uses_detour(c))
            continue;
        moved++;
        if (!is_cut(c, silent_ms))
            continue;
        conn_path_from(quic_socket_for(q, &c->detour), &c->detour, &local,
                       &path);
        if (ngtcp2_conn_initiate_immediate_migration(
                c->ng, &path, conn_clock(c, clock_mono_ns())) == 0)
            conn_touch(c);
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

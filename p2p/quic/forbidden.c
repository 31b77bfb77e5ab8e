#include "quic/forbidden.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/map.h"
#include "quic/conn_int.h"
#include "quic/path_rank.h"

#define RECENT_MS 600000

struct peer_paths {
    struct addr allowed; /* port 0: none */
    uint64_t used_until_ms;
};

/* Returns NULL if memory runs out or the map is full. */
static struct peer_paths *ensure_peer(struct quic *q, const struct node_id *id)
{
    struct peer_paths *p = map_get(quic_forbidden_peers(q), id);

    if (p != NULL || (p = calloc(1, sizeof *p)) == NULL)
        return p;
    if (map_set(quic_forbidden_peers(q), id, p) == ERR_OK)
        return p;
    free(p);
    return NULL;
}

bool forbidden_contains(const struct quic *q, const struct addr *a)
{
    return quic_detour_id(a) == NULL && path_is_forbidden(quic_networks(q), a);
}

void forbidden_note_address(struct quic *q, const struct node_id *peer,
                            const struct addr *a)
{
    const struct host_networks *h = quic_networks(q);
    struct peer_paths *p = h->rules.len > 0 && path_is_allowed_neighbour(h, a)
                               ? ensure_peer(q, peer)
                               : NULL;

    if (p != NULL)
        p->allowed = *a;
}

const struct addr *forbidden_find_alternative(const struct quic *q,
                                              const struct node_id *peer)
{
    const struct peer_paths *p = map_get(quic_forbidden_peers(q), peer);

    return p != NULL && addr_port(&p->allowed) != 0 ? &p->allowed : NULL;
}

bool forbidden_bars(const struct conn *c)
{
    struct addr remote;

    if (!conn_is_open(c) || !quic_is_bulk_alpn(c->q, c->alpn) ||
        forbidden_find_alternative(c->q, &c->peer) == NULL)
        return false;
    conn_remote(c, &remote);
    return forbidden_contains(c->q, &remote);
}

void forbidden_note_data(const struct conn *c)
{
    char id[NODE_ID_SHORT_SIZE], at[ADDR_TEXT_SIZE];
    struct peer_paths *p;
    struct addr remote;

    conn_remote(c, &remote);
    p = forbidden_contains(c->q, &remote) ? ensure_peer(c->q, &c->peer) : NULL;
    if (p == NULL)
        return;
    if (!forbidden_was_used(c->q, &c->peer)) {
        node_id_short(&c->peer, id);
        addr_format(&remote, at);
        log_warn(LOG_QUIC,
                 "peer %s: file data uses %s, which p2p.networks forbids", id,
                 at);
    }
    p->used_until_ms = loop_now_ms(c->q->loop) + RECENT_MS;
}

bool forbidden_was_used(const struct quic *q, const struct node_id *peer)
{
    const struct peer_paths *p = map_get(quic_forbidden_peers(q), peer);

    return p != NULL && loop_now_ms(q->loop) < p->used_until_ms;
}

#include "quic/steer.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "quic/conn_int.h"
#include "quic/forbidden.h"
#include "quic/path_rank.h"

#define SILENT_MS 1000
/* An overloaded node may not have read the responses yet. It moves only after this silence. */
#define SILENT_BEHIND_MS 5000
#define PONG_WAIT_MS 500
#define PAUSE_FIRST_MS 1000
#define PAUSE_MAX_MS 30000

struct steering {
    struct known_path {
        struct addr addr;
        bool is_secondary;
        bool has_pong; /* in the current probe */
    } paths[NODE_ADDR_MAX];
    size_t len;
    uint8_t tx[DISCO_TX_LEN]; /* the first byte is an index of `paths` */
    bool is_probing;
    bool was_cut; /* when the latest probe began */
    uint64_t probed_ms;
    uint64_t pause_ms; /* from then to the next probe */
};

static struct known_path *find_path(struct steering *s, const struct addr *a)
{
    for (size_t i = 0; i < s->len; i++)
        if (addr_equal(&s->paths[i].addr, a))
            return &s->paths[i];
    return NULL;
}

void steer_add(struct conn *c, const struct addr *a, bool is_secondary)
{
    struct steering *s;
    struct addr remote;

    conn_remote(c, &remote);
    if (quic_detour_id(a) != NULL)
        return;
    if (c->steering == NULL && (is_secondary || !addr_equal(a, &remote)))
        c->steering = calloc(1, sizeof *c->steering);
    s = c->steering;
    if (s != NULL && s->len < NODE_ADDR_MAX && find_path(s, a) == NULL)
        s->paths[s->len++] =
            (struct known_path){.addr = *a, .is_secondary = is_secondary};
}

void steer_pong(struct quic *q, const struct disco_msg *pong)
{
    size_t at = pong->tx[0];
    struct conn *c = NULL;

    while ((c = quic_next_conn_of(q, &pong->sender, c)) != NULL) {
        struct steering *s = c->steering;

        if (s == NULL || !s->is_probing || at >= s->len ||
            memcmp(s->tx + 1, pong->tx + 1, DISCO_TX_LEN - 1) != 0)
            continue;
        s->paths[at].has_pong = true;
        s->paths[at].is_secondary = pong->is_secondary;
    }
}

/* The best path that the connection may use, or NULL. Of equal paths, it is `current`. */
static const struct known_path *
find_best(struct conn *c, const struct known_path *current, bool needs_pong)
{
    const struct host_networks *h = quic_networks(c->q);
    const struct steering *s = c->steering;
    const struct known_path *best = NULL;
    uint64_t best_rank = UINT64_MAX;

    for (size_t i = 0; i < s->len; i++) {
        const struct known_path *p = &s->paths[i];
        uint64_t rank = path_rank(h, &p->addr, p->is_secondary);

        if ((p->has_pong || !needs_pong) &&
            (rank < best_rank || (rank == best_rank && p == current))) {
            best = p;
            best_rank = rank;
        }
    }
    if (best != NULL && path_is_forbidden(h, &best->addr) &&
        quic_is_bulk_alpn(c->q, c->alpn)) {
        for (size_t i = 0; i < s->len; i++)
            forbidden_note_address(c->q, &c->peer, &s->paths[i].addr);
        if (forbidden_find_alternative(c->q, &c->peer) != NULL)
            return NULL;
    }
    return best;
}

static void begin_probe(struct conn *c, bool is_cut, uint64_t now_ms)
{
    struct steering *s = c->steering;

    s->is_probing = true;
    s->was_cut = is_cut;
    s->probed_ms = now_ms;
    s->pause_ms =
        min_u64(max_u64(2 * s->pause_ms, PAUSE_FIRST_MS), PAUSE_MAX_MS);
    rng_bytes(s->tx, sizeof s->tx);
    for (size_t i = 0; i < s->len; i++) {
        struct known_path *p = &s->paths[i];

        p->has_pong = false;
        s->tx[0] = (uint8_t)i;
        (void)!ping_send(c->q, quic_socket_for(c->q, &p->addr), &c->peer,
                         &p->addr, s->tx);
    }
}

static void end_probe(struct conn *c, struct known_path *current)
{
    struct steering *s = c->steering;
    const struct known_path *best;
    char peer[NODE_ID_SHORT_SIZE], to[ADDR_TEXT_SIZE];

    s->is_probing = false;
    /* A lost pong alone does not show that the path has failed. */
    current->has_pong |= !s->was_cut || conn_heard_ms(c) >= s->probed_ms;
    best = find_best(c, current, true);
    if (best == NULL || best == current ||
        !conn_move(c, &best->addr, !current->has_pong))
        return;
    node_id_short(&c->peer, peer);
    addr_format(&best->addr, to);
    log_debug(LOG_QUIC, "%s %s: moving to %s", peer, c->alpn, to);
}

void steer_poll(struct conn *c)
{
    struct steering *s = c->steering;
    struct known_path *current;
    struct addr remote;
    uint64_t now_ms;
    bool is_cut;

    if (s == NULL || !conn_is_open(c) ||
        (quic_is_behind(c->q) && !conn_is_cut(c, SILENT_BEHIND_MS)))
        return;
    now_ms = loop_now_ms(c->q->loop);
    conn_remote(c, &remote);
    steer_add(c, &remote, false);
    current = find_path(s, &remote);
    if (current == NULL || s->len == 1)
        return; /* the relay finds direct paths for its own connections */
    if (s->is_probing) {
        if (now_ms >= s->probed_ms + PONG_WAIT_MS)
            end_probe(c, current);
        return;
    }
    is_cut = conn_is_cut(c, SILENT_MS);
    if (is_cut && !s->was_cut)
        s->pause_ms = 0;
    if (!is_cut && find_best(c, current, false) == current)
        s->pause_ms = 0;
    else if (now_ms >= s->probed_ms + s->pause_ms)
        begin_probe(c, is_cut, now_ms);
}

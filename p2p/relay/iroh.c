/* One circuit exists for each pair of server and peer, and serves both directions. It is open once a
 * datagram of the peer has arrived.
 *
 * The id of a circuit is computed from that pair. Evicting a circuit of the home relay therefore
 * breaks no connection: the peer's next datagram restores the circuit with the same address. */
#include "relay/iroh.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/rng.h"
#include "crypto/hash.h"
#include "relay/iroh_server.h"
#include "relay/iroh_url.h"
#include "relay/relay_int.h"

/* Anybody can create ids. These limits leave a part of the table for other kinds of circuit. */
#define CLAIMED_MAX 128
#define KNOWN_MAX 512
#define SERVER_TAG_LEN 4

/* Circuits of the home relay, the least recently used first. */
struct circuit_queue {
    struct list circuits;
    size_t len, max;
};

struct iroh {
    struct iroh_server_env env;
    struct iroh_server *servers[IROH_SERVERS_MAX]; /* NULL: a free slot */
    struct iroh_server *home;                      /* servers[0], or NULL */
    struct circuit_queue known; /* the peer is authenticated, or was dialled */
    struct circuit_queue claimed;    /* only the server has named the peer */
    uint8_t secret[IROH_SECRET_LEN]; /* for circuits without a server */
};

/* ---- circuits -------------------------------------------------------------*/

/* The addresses of one server share a /64, so QUIC limits its clients together, as it does those of
 * one IP address. The secret keeps a peer from choosing an id that collides with another. */
static void make_circuit_id(const struct relay *r, const struct iroh_server *s,
                            const struct node_id *peer,
                            uint8_t out[static QUIC_DETOUR_ID])
{
    uint8_t input[IROH_SECRET_LEN + NODE_ID_LEN];
    struct hash h;

    memcpy(input, s != NULL ? s->secret : r->iroh->secret, IROH_SECRET_LEN);
    memcpy(input + IROH_SECRET_LEN, peer->b, NODE_ID_LEN);
    hash_bytes(input, sizeof input, &h);
    memcpy(out, input, SERVER_TAG_LEN);
    memcpy(out + SERVER_TAG_LEN, h.b, QUIC_DETOUR_ID - SERVER_TAG_LEN);
}

static struct circuit *get_iroh_circuit(struct relay *r, struct iroh_server *s,
                                        const struct node_id *peer,
                                        bool may_create)
{
    uint8_t id[QUIC_DETOUR_ID];
    struct circuit *ci;

    make_circuit_id(r, s, peer, id);
    ci = map_get(&r->circuits, id);
    if (ci != NULL)
        return ci->iroh.server == s && node_id_equal(&ci->peer, peer) ? ci
                                                                      : NULL;
    if (!may_create || circuit_new(r, id, QUIC_BY_IROH, peer, &ci) != ERR_OK)
        return NULL;
    ci->iroh.server = s;
    return ci;
}

void iroh_unlink(struct circuit *ci)
{
    if (ci->iroh.queue == NULL)
        return;
    list_remove(&ci->iroh.node);
    ci->iroh.queue->len--;
    ci->iroh.queue = NULL;
}

void iroh_touch(struct circuit *ci)
{
    struct iroh *iroh = ci->r->iroh;
    struct circuit_queue *q;

    if (ci->iroh.server == NULL || ci->iroh.server != iroh->home)
        return;
    iroh_unlink(ci);
    q = ci->is_proven || ci->is_origin ? &iroh->known : &iroh->claimed;
    if (q->len == q->max)
        circuit_free(LIST_ENTRY(q->circuits.next, struct circuit, iroh.node));
    assert(q->len < q->max);
    list_push_back(&q->circuits, &ci->iroh.node);
    q->len++;
    ci->iroh.queue = q;
}

static void set_error(struct circuit *ci, const char *why)
{
    snprintf(ci->tunnel_error, sizeof ci->tunnel_error, "%.*s",
             (int)sizeof ci->tunnel_error - 1, why);
}

void iroh_send(struct circuit *ci, struct slice datagram)
{
    if (ci->iroh.server == NULL) {
        circuit_report_failure(ci);
        return;
    }
    if (ci->state == CIRCUIT_IDLE)
        ci->state = CIRCUIT_DIALLING;
    iroh_server_send(ci->iroh.server, &ci->peer, datagram);
}

/* ---- callbacks of the servers ---------------------------------------------*/

static bool on_received(struct iroh_server *s, const struct node_id *source,
                        struct slice datagram, void *arg)
{
    struct relay *r = arg;
    struct circuit *ci = get_iroh_circuit(r, s, source, s->status.is_home);
    struct addr from;

    assert(r->q != NULL);
    if (ci == NULL)
        return false;
    iroh_touch(ci);
    if (ci->state != CIRCUIT_OPEN) {
        ci->used_ms = loop_now_ms(r->cfg.loop);
        circuit_mark_open(ci);
    }
    from = ci->addr; /* the delivery may free the circuit */
    quic_detour_received(r->q, &from, datagram.ptr, datagram.len);
    return true;
}

/* Only dials fail. An established connection retransmits until the server is back. */
static void on_server_failed(struct iroh_server *s, void *arg)
{
    struct relay *r = arg;
    struct circuit *ci;
    size_t it = 0;

    while ((ci = map_next(&r->circuits, &it, NULL)) != NULL) {
        if (ci->iroh.server != s || !ci->is_origin || ci->state == CIRCUIT_IDLE)
            continue;
        r->stats.ways_lost += ci->state == CIRCUIT_OPEN;
        set_error(ci, s->status.error);
        circuit_report_failure(ci);
    }
}

static bool has_connection(const struct iroh_server *s, void *arg)
{
    const struct relay *r = arg;
    const struct circuit *ci;
    size_t it = 0;

    while ((ci = map_next(&r->circuits, &it, NULL)) != NULL)
        if (ci->iroh.server == s && quic_has_connection_at(r->q, &ci->addr))
            return true;
    return false;
}

/* ---- choosing a server ----------------------------------------------------*/

static void clear_slot(struct relay *r, struct iroh_server **slot)
{
    struct circuit *ci;
    size_t it = 0;

    while (*slot != NULL && (ci = map_next(&r->circuits, &it, NULL)) != NULL)
        if (ci->iroh.server == *slot)
            circuit_free(ci);
    iroh_server_free(*slot);
    *slot = NULL;
}

/* A free slot, or that of the least recently needed server without a socket, or NULL. */
static struct iroh_server **choose_slot(struct iroh *iroh)
{
    struct iroh_server **best = NULL;

    for (size_t i = 0; i < IROH_SERVERS_MAX; i++) {
        const struct iroh_server *s = iroh->servers[i];

        if (s == NULL)
            return &iroh->servers[i];
        if (s != iroh->home && s->socket == NULL &&
            (best == NULL || s->needed_ms < (*best)->needed_ms))
            best = &iroh->servers[i];
    }
    return best;
}

/* Returns NULL, and sets `em`, if the URL cannot be used. */
static struct iroh_server *get_server(struct relay *r, const char *text,
                                      struct errmsg *em)
{
    struct iroh *iroh = r->iroh;
    char url[NODE_ADDR_RELAY_SIZE];
    struct iroh_server **slot;

    if (iroh_url_parse(text, url, em) != ERR_OK)
        return NULL;
    for (size_t i = 0; i < IROH_SERVERS_MAX; i++)
        if (iroh->servers[i] != NULL &&
            iroh_url_equal(iroh->servers[i]->status.url, url))
            return iroh->servers[i];
    if (strncmp(url, "https:", 6) != 0) {
        err_set(em, "%s does not use HTTPS, which only relay.iroh may omit",
                url);
        return NULL;
    }
    slot = choose_slot(iroh);
    if (slot == NULL) {
        err_set(em, "this node already uses %d relays", IROH_SERVERS_MAX);
        return NULL;
    }
    clear_slot(r, slot);
    if (iroh_server_new(&iroh->env, url, false, slot) != ERR_OK)
        err_set(em, "%s", err_text(ERR_NOMEM));
    return *slot;
}

/* A URL that cannot be used gets a circuit too, which reports the cause to the dial. */
static struct circuit *find_by_url(struct relay *r, const struct node_id *peer,
                                   const char *url)
{
    struct errmsg why = {0};
    struct iroh_server *s = get_server(r, url, &why);
    struct circuit *ci = get_iroh_circuit(r, s, peer, true);

    if (s != NULL)
        s->needed_ms = loop_now_ms(r->cfg.loop);
    else if (ci != NULL)
        set_error(ci, why.text);
    return ci;
}

struct circuit *iroh_find_at_home(const struct relay *r,
                                  const struct node_id *peer)
{
    uint8_t id[QUIC_DETOUR_ID];
    struct circuit *ci;

    if (r->iroh == NULL || r->iroh->home == NULL)
        return NULL;
    make_circuit_id(r, r->iroh->home, peer, id);
    ci = map_get(&r->circuits, id);
    if (ci == NULL || !ci->is_proven ||
        !quic_has_connection_at(r->q, &ci->addr))
        return NULL;
    return ci;
}

/* A peer that is connected through the home relay is dialled there, whatever its own relay is. */
struct circuit *iroh_find_circuit(struct relay *r, const struct node_id *peer)
{
    struct circuit *ci;

    if (r->iroh == NULL)
        return NULL;
    ci = iroh_find_at_home(r, peer);
    if (ci == NULL && r->cfg.find_iroh_url != NULL) {
        const char *url = r->cfg.find_iroh_url(peer, r->cfg.arg);

        if (url != NULL && *url != '\0')
            ci = find_by_url(r, peer, url);
    }
    if (ci != NULL) {
        ci->is_origin = true;
        circuit_offer(ci);
        iroh_touch(ci);
    }
    return ci;
}

/* ---- status ---------------------------------------------------------------*/

const char *iroh_home_url(const struct relay *r)
{
    return r->iroh != NULL && r->iroh->home != NULL ? r->iroh->home->status.url
                                                    : "";
}

const char *iroh_url_of(const struct relay *r, const struct addr *remote)
{
    if (r->iroh == NULL || quic_detour_kind(remote) != QUIC_BY_IROH)
        return NULL;
    for (size_t i = 0; i < IROH_SERVERS_MAX; i++) {
        const struct iroh_server *s = r->iroh->servers[i];

        if (s != NULL &&
            memcmp(s->secret, quic_detour_id(remote), SERVER_TAG_LEN) == 0)
            return s->status.url;
    }
    return NULL;
}

size_t iroh_list(const struct relay *r,
                 struct iroh_status out[static IROH_SERVERS_MAX])
{
    size_t len = 0;

    for (size_t i = 0; r->iroh != NULL && i < IROH_SERVERS_MAX; i++) {
        const struct iroh_server *s = r->iroh->servers[i];

        if (s != NULL && (s->status.is_home || s->was_dialled))
            out[len++] = s->status;
    }
    return len;
}

void iroh_get_stats(const struct relay *r, struct iroh_stats *out)
{
    *out = r->iroh != NULL ? r->iroh->env.stats : (struct iroh_stats){0};
}

/* ---- start and stop -------------------------------------------------------*/

void iroh_follow_endpoint(struct relay *r)
{
    if (r->iroh == NULL)
        return;
    for (size_t i = 0; i < IROH_SERVERS_MAX; i++)
        if (r->iroh->servers[i] != NULL)
            iroh_server_stop(r->iroh->servers[i]);
    if (r->q != NULL && r->iroh->home != NULL)
        iroh_server_connect(r->iroh->home);
}

enum err iroh_start(struct relay *r, const struct iroh_config *cfg)
{
    struct iroh *iroh = calloc(1, sizeof *iroh);

    assert(r->iroh == NULL);
    if (iroh == NULL)
        return ERR_NOMEM;
    iroh->env = (struct iroh_server_env){.loop = r->cfg.loop,
                                         .carrier = cfg->carrier,
                                         .key = cfg->key,
                                         .received = on_received,
                                         .failed = on_server_failed,
                                         .has_connection = has_connection,
                                         .arg = r};
    if (*cfg->home_url != '\0' &&
        iroh_server_new(&iroh->env, cfg->home_url, true, &iroh->home) !=
            ERR_OK) {
        free(iroh);
        return ERR_NOMEM;
    }
    iroh->servers[0] = iroh->home;
    list_init(&iroh->known.circuits);
    list_init(&iroh->claimed.circuits);
    iroh->known.max = KNOWN_MAX;
    iroh->claimed.max = CLAIMED_MAX;
    rng_bytes(iroh->secret, sizeof iroh->secret);
    r->iroh = iroh;
    iroh_follow_endpoint(r);
    return ERR_OK;
}

void iroh_stop(struct relay *r)
{
    if (r->iroh == NULL)
        return;
    for (size_t i = 0; i < IROH_SERVERS_MAX; i++)
        clear_slot(r, &r->iroh->servers[i]);
    assert(r->iroh->known.len == 0 && r->iroh->claimed.len == 0);
    free(r->iroh);
    r->iroh = NULL;
}

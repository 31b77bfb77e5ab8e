#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "quic/conn.h"
#include "quic/conn_int.h"
#include "quic/offload.h"
#include "quic/overload.h"
#include "quic/stream_int.h"

/* The user's side of a connection. Nothing here writes: conn_flush() does. */
void conn_set_ops(struct conn *c, const struct conn_ops *ops, void *arg)
{
    c->ops = ops;
    c->arg = arg;
}

struct conn *conn_ref(struct conn *c)
{
    c->refs++;
    return c;
}

void conn_unref(struct conn *c)
{
    if (c == NULL || --c->refs > 0)
        return;
    assert(c->ng == NULL && c->tls == NULL && c->q == NULL);
    assert(list_is_empty(&c->streams));
    free(c->last.bytes);
    free(c->steering);
    free(c);
}

const struct node_id *conn_peer(const struct conn *c)
{
    return &c->peer;
}

void conn_remote(const struct conn *c, struct addr *out)
{
    *out = c->last.remote;
    if (c->ng != NULL)
        (void)!addr_from_sockaddr(ngtcp2_conn_get_path(c->ng)->remote.addr,
                                  out);
}

const char *conn_alpn(const struct conn *c)
{
    return c->alpn;
}

bool conn_is_extended(const struct conn *c)
{
    return c->is_extended;
}

bool conn_is_open(const struct conn *c)
{
    return c->state == CONN_OPEN && !c->want_close;
}

bool conn_was_dialled(const struct conn *c)
{
    return c->dialled;
}

bool conn_is_blind(const struct conn *c)
{
    return c->is_blind;
}

bool conn_is_unused(const struct conn *c)
{
    return conn_is_open(c) && c->refs == 1 && list_is_empty(&c->streams);
}

uint64_t conn_unused_ms(const struct conn *c)
{
    return conn_is_unused(c)
               ? (loop_now_ns(c->q->loop) - c->used_ns) / CLOCK_NS_PER_MS
               : 0;
}

void conn_close(struct conn *c, uint64_t code, const char *reason)
{
    if (c->state == CONN_ENDED || c->want_close)
        return;
    c->want_close = true;
    c->close_code = code;
    snprintf(c->close_reason, sizeof(c->close_reason), "%s",
             reason != NULL ? reason : "");
    conn_touch(c);
}

static enum err open_id(struct conn *c, struct stream *s, bool is_uni)
{
    int rc = is_uni ? ngtcp2_conn_open_uni_stream(c->ng, &s->id, s)
                    : ngtcp2_conn_open_bidi_stream(c->ng, &s->id, s);

    switch (rc) {
    case 0:
        return ERR_OK;
    case NGTCP2_ERR_STREAM_ID_BLOCKED:
        return ERR_AGAIN;
    case NGTCP2_ERR_NOMEM:
        return ERR_NOMEM;
    default:
        return ERR_CLOSED;
    }
}

static enum err open_stream(struct conn *c, bool is_uni,
                            const struct stream_ops *ops, void *arg,
                            struct stream **out)
{
    struct stream *s;
    enum err e;

    if (!conn_is_open(c))
        return ERR_CLOSED;
    e = stream_new(c, -1, &s);
    if (e != ERR_OK)
        return e;
    s->ops = ops;
    s->arg = arg;
    e = c->offload != NULL ? proxy_open(s, is_uni) : open_id(c, s, is_uni);
    if (e != ERR_OK) {
        list_remove(&s->node);
        free(s);
        return e;
    }
    *out = s;
    return ERR_OK;
}

enum err conn_open_stream(struct conn *c, const struct stream_ops *ops,
                          void *arg, struct stream **out)
{
    return open_stream(c, false, ops, arg, out);
}

enum err conn_open_uni_stream(struct conn *c, const struct stream_ops *ops,
                              void *arg, struct stream **out)
{
    return open_stream(c, true, ops, arg, out);
}

void conn_await_stream(struct conn *c, struct conn_wait *w)
{
    if (!list_is_linked(&w->node))
        list_push_back(&c->waiting, &w->node);
}

void conn_await_cancel(struct conn_wait *w)
{
    list_remove(&w->node);
}

/* Who waits again from within has its turn the next time. */
void conn_wake_waiting(struct conn *c)
{
    struct list due;
    struct list *it;

    list_init(&due);
    list_splice_back(&due, &c->waiting);
    while ((it = list_pop_front(&due)) != NULL) {
        struct conn_wait *w = LIST_ENTRY(it, struct conn_wait, node);

        w->fn(w);
    }
}

uint64_t conn_count_lost(const struct conn *c)
{
    uint64_t lost = c->lost_before;

    if (c->ng == NULL)
        return lost;
    LIST_FOREACH (it, tmp, &c->streams) {
        struct stream *s = LIST_ENTRY(it, struct stream, node);

        lost += ngtcp2_conn_get_stream_loss_count(c->ng, s->id);
    }
    return lost;
}

void conn_get_stats(const struct conn *c, struct conn_stats *out)
{
    ngtcp2_conn_info info;

    if (c->offload != NULL) {
        *out = c->offload->known.stats;
        return;
    }
    *out = (struct conn_stats){.since_ms = c->since_ms,
                               .bytes_rx = c->bytes_rx,
                               .bytes_tx = c->bytes_tx,
                               .packets_rx = c->packets_rx,
                               .packets_tx = c->packets_tx,
                               .window_stalls = c->window_stalls,
                               .packets_lost = conn_count_lost(c)};
    if (c->ng == NULL)
        return;
    ngtcp2_conn_get_conn_info(c->ng, &info);
    out->rtt_ns = info.smoothed_rtt;
    out->rtt_min_ns = info.min_rtt != UINT64_MAX ? info.min_rtt : 0;
    out->rtt_recent_min_ns = c->recent_rtt_ns.least;
    out->rtt_latest_ns = info.latest_rtt;
    out->rtt_var_ns = info.rttvar;
    out->cwnd = info.cwnd;
    out->bytes_in_flight = info.bytes_in_flight;
    out->udp_payload = ngtcp2_conn_get_path_max_tx_udp_payload_size(c->ng);
}

uint64_t conn_find_path_rtt_ns(const struct conn *c)
{
    const struct conn *other = NULL;
    struct addr remote, other_remote;
    uint64_t least = 0;

    conn_remote(c, &remote);
    while ((other = quic_next_conn_of(c->q, &c->peer, other)) != NULL) {
        struct conn_stats st;

        conn_remote(other, &other_remote);
        conn_get_stats(other, &st);
        if (addr_equal(&remote, &other_remote) && st.rtt_recent_min_ns != 0 &&
            (least == 0 || st.rtt_recent_min_ns < least))
            least = st.rtt_recent_min_ns;
    }
    return least;
}

/* The shorter idle timeout of both sides holds, and a PING may be lost. */
static uint64_t longest_silence_ms(const struct conn *c)
{
    const ngtcp2_transport_params *remote =
        ngtcp2_conn_get_remote_transport_params(c->ng);
    uint64_t ms = c->q->cfg.idle_timeout_ms, theirs_ms = 0;

    if (remote != NULL)
        theirs_ms = remote->max_idle_timeout / CLOCK_NS_PER_MS;
    if (ms == 0 || (theirs_ms != 0 && theirs_ms < ms))
        ms = theirs_ms;
    return ms != 0 ? ms - ms / 4 : UINT64_MAX;
}

void conn_get_info(const struct conn *c, ngtcp2_conn_info *out)
{
    if (c->offload != NULL) {
        const struct conn_stats *st = &c->offload->known.stats;

        *out = (ngtcp2_conn_info){.min_rtt = st->rtt_min_ns,
                                  .smoothed_rtt = st->rtt_ns,
                                  .rttvar = st->rtt_var_ns,
                                  .bytes_in_flight = st->bytes_in_flight};
    } else {
        ngtcp2_conn_get_conn_info(c->ng, out);
    }
}

uint64_t conn_rtt_ms(const struct conn *c)
{
    ngtcp2_conn_info info;

    conn_get_info(c, &info);
    return info.smoothed_rtt / CLOCK_NS_PER_MS;
}

void conn_update_keep_alive(struct conn *c)
{
    uint64_t now_ms = loop_now_ms(c->q->loop), heard_ms = conn_heard_ms(c);
    uint64_t ms = min_u64(c->keep_alive_ms, longest_silence_ms(c));
    uint64_t probe_ms = overload_probe_ms(
        c->probe_ms, conn_rtt_ms(c), now_ms > heard_ms ? now_ms - heard_ms : 0);

    if (probe_ms != 0 && (ms == 0 || probe_ms < ms))
        ms = probe_ms;
    ngtcp2_conn_set_keep_alive_timeout(c->ng, ms != 0 ? ms * CLOCK_NS_PER_MS
                                                      : UINT64_MAX);
}

static void set_keep_alive(struct conn *c)
{
    if (c->ng != NULL)
        conn_update_keep_alive(c);
    conn_touch(c); /* the flush sets the deadline */
}

void conn_set_keep_alive(struct conn *c, uint64_t ms)
{
    c->keep_alive_ms = ms;
    set_keep_alive(c);
}

void conn_set_probe(struct conn *c, uint64_t ms)
{
    c->probe_ms = ms;
    set_keep_alive(c);
}

uint64_t conn_heard_ms(const struct conn *c)
{
    return c->heard_ns / CLOCK_NS_PER_MS;
}

bool conn_watch_opened(struct conn *c)
{
    const struct quic_watch *w = &c->q->cfg.watch;
    const struct quic_detour *d = &c->q->detour;
    struct addr remote;

    conn_remote(c, &remote);
    if (d->met != NULL && quic_detour_id(&remote) != NULL &&
        !d->met(&c->peer, &remote, d->arg)) {
        conn_close(c, 0, "the key does not match the id at the relay");
        return false;
    }
    c->is_watched = true;
    if (w->opened != NULL)
        w->opened(c, w->arg);
    return !c->want_close;
}

void conn_watch_moved(struct conn *c)
{
    const struct quic_watch *w = &c->q->cfg.watch;

    if (c->is_watched && w->moved != NULL)
        w->moved(c, w->arg);
}

static void conn_watch_closed(struct conn *c, const struct conn_end *end)
{
    const struct quic_watch *w = &c->q->cfg.watch;

    if (c->is_watched && w->closed != NULL)
        w->closed(c, end, w->arg);
    c->is_watched = false;
}

/* A protocol that this endpoint only dials has the default properties. */
static const struct quic_protocol *find_protocol(const struct conn *c)
{
    static const struct quic_protocol unlisted;
    const struct quic_config *cfg = &c->q->cfg;

    for (size_t i = 0; i < cfg->protocols_len; i++)
        if (strcmp(cfg->protocols[i].alpn, c->alpn) == 0)
            return &cfg->protocols[i];
    return &unlisted;
}

void conn_established(struct conn *c)
{
    struct quic *q = c->q;

    c->state = CONN_OPEN;
    list_push_back(&q->by_peer[c->peer.b[0]], &c->of_peer);
    c->may_offload = q->threads != NULL && find_protocol(c)->is_bulk;
    c->since_ms = loop_now_ms(q->loop);
    c->used_ns = loop_now_ns(q->loop);
    q->stats.handshakes_ok++;
    q->stats.conns_open++;
    if (!c->dialled)
        q->half_open--;
}

void conn_path(const struct addr *local, const struct addr *remote,
               struct udp *udp, ngtcp2_path *out)
{
    *out = (ngtcp2_path){
        .local = {(ngtcp2_sockaddr *)(uintptr_t)&local->sa, addr_len(local)},
        .remote = {(ngtcp2_sockaddr *)(uintptr_t)&remote->sa, addr_len(remote)},
        .user_data = udp};
}

/* How a connection begins: limits and parameters for ngtcp2, a TLS session,
 * ids that lead to it. */
/* A handshake packet that gets lost (stock iroh 0.35 loses the one that
 * overtakes our ping) is sent again after three of these, not after a
 * second. */
#define INITIAL_RTT_NS (100 * CLOCK_NS_PER_MS)

/* Larger probes would get through a detour, but take seconds on a slow link. */
#define DETOUR_PROBE 9000

static bool is_detour(const ngtcp2_path *path)
{
    struct addr remote;

    return addr_from_sockaddr(path->remote.addr, &remote) == ERR_OK &&
           quic_detour_id(&remote) != NULL;
}

static ngtcp2_cc_algo choose_cc(struct conn *c, const ngtcp2_path *path)
{
    struct quic *q = c->q;
    struct addr remote;

    if (q->cfg.cc == QUIC_CC_BBR)
        return NGTCP2_CC_ALGO_BBR;
    /* A detour loses nothing, so CUBIC would fill all buffers on the way. */
    if (is_detour(path))
        return NGTCP2_CC_ALGO_BBR;
    if (!q->cfg.bbr_on_lossy)
        return NGTCP2_CC_ALGO_CUBIC;
    c->losses.is_on =
        addr_from_sockaddr(path->remote.addr, &remote) != ERR_OK ||
        !lossy_is_known(q, &remote, clock_mono_ns());
    return c->losses.is_on ? NGTCP2_CC_ALGO_CUBIC : NGTCP2_CC_ALGO_BBR;
}

static void fill_settings(struct conn *c, const ngtcp2_path *path,
                          uint64_t timeout_ms, ngtcp2_settings *s)
{
    const struct quic *q = c->q;

    ngtcp2_settings_default(s);
    s->initial_ts = conn_clock(c, clock_mono_ns());
    s->initial_rtt = INITIAL_RTT_NS;
    /* ngtcp2 adds an acknowledgement to a packet only once it is due, so a delayed one follows each
     * response in a datagram of its own. A server does not know the protocol yet, but it mostly
     * sends bulk data rather than receiving it. */
    if (!find_protocol(c)->is_bulk)
        s->ack_thresh = 1;
    s->cc_algo = choose_cc(c, path);
    c->uses_bbr = s->cc_algo == NGTCP2_CC_ALGO_BBR;
    s->handshake_timeout =
        (timeout_ms + overload_grace_ms(q)) * CLOCK_NS_PER_MS;
    s->max_window = q->cfg.max_conn_window;
    s->max_stream_window = q->cfg.max_stream_window;
    s->max_tx_udp_payload_size = q->cfg.max_udp_payload;
    /* Never set no_pmtud: ngtcp2 then aborts when a peer returns to its previous address. If the
     * list is empty, the payload limit excludes ngtcp2's default probes as well. */
    s->pmtud_probes = q->probes;
    s->pmtud_probeslen = q->probes_len;
    while (is_detour(path) && s->pmtud_probeslen > 0 &&
           q->probes[s->pmtud_probeslen - 1] > DETOUR_PROBE)
        s->pmtud_probeslen--;
}

static void fill_params(const struct quic *q, ngtcp2_transport_params *p)
{
    ngtcp2_transport_params_default(p);
    p->initial_max_stream_data_bidi_local = q->cfg.stream_window;
    p->initial_max_stream_data_bidi_remote = q->cfg.stream_window;
    p->initial_max_stream_data_uni = q->cfg.stream_window;
    p->initial_max_data = q->cfg.conn_window;
    p->initial_max_streams_bidi = q->cfg.max_streams;
    p->initial_max_streams_uni = q->cfg.max_uni_streams;
    p->max_idle_timeout = q->cfg.idle_timeout_ms * CLOCK_NS_PER_MS;
    p->max_udp_payload_size = NGTCP2_DEFAULT_MAX_RECV_UDP_PAYLOAD_SIZE;
    /* One less than ngtcp2 has room for: when the handshake is complete it
     * asserts room for the id of a preferred address. */
    p->active_connection_id_limit = 7;
}

static ngtcp2_conn *get_ng(ngtcp2_crypto_conn_ref *ref)
{
    return conn_from_user(ref->user_data)->ng;
}

/* The server takes any peer with a valid key, as does a client that asked for
 * none; any other client only the one it asked for. */
static bool check_peer(void *user, const struct node_id *peer)
{
    struct conn *c = user;

    c->answered = *peer;
    if (!c->dialled || c->is_blind) {
        c->peer = *peer;
        c->has_peer = true;
        return true;
    }
    c->wrong_peer = !node_id_equal(&c->peer, peer);
    return !c->wrong_peer;
}

void conn_init_lists(struct conn *c)
{
    list_init(&c->streams);
    list_init(&c->sending);
    list_init(&c->blocked);
    list_init(&c->actions);
    list_init(&c->waiting);
}

static struct conn *alloc_conn(struct quic *q)
{
    struct conn *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return NULL;
    c->refs = 1;
    c->q = q;
    c->link.ref.get_conn = get_ng;
    c->link.ref.user_data = c;
    c->link.check_peer = check_peer;
    conn_init_lists(c);
    return c;
}

static void random_cid(ngtcp2_cid *cid, size_t len)
{
    cid->datalen = len;
    rng_bytes(cid->data, len);
}

/* Undo whatever had been done; nobody has seen it yet. */
static void discard(struct conn *c)
{
    for (size_t i = 0; i < c->cids_len; i++)
        quic_remove_cid(c->q, &c->cids[i]);
    if (c->tls != NULL)
        gnutls_deinit(c->tls);
    if (c->ng != NULL)
        ngtcp2_conn_del(c->ng);
    free(c);
}

/* The last steps for both directions: from here it is the endpoint's. */
static enum err admit(struct conn *c)
{
    struct quic *q = c->q;
    enum err e =
        expiry_reserve(&q->expiries, q->conns_len + q->lingering_len + 1);

    if (e != ERR_OK)
        return e;
    ngtcp2_conn_set_tls_native_handle(c->ng, c->tls);
    list_push_back(&q->conns, &c->node);
    q->conns_len++;
    conn_set_keep_alive(c, q->cfg.keep_alive_ms);
    return ERR_OK;
}

enum err conn_join_endpoint(struct conn *c)
{
    struct quic *q = c->q;
    size_t tokens_len = c->tokens_len;
    enum err e;

    list_push_back(&q->conns, &c->node);
    q->conns_len++;
    q->stats.conns_open++;
    c->tokens_len = 0;
    for (size_t i = 0; i < tokens_len; i++)
        quic_add_token(c, c->tokens[i]);
    e = expiry_reserve(&q->expiries, q->conns_len + q->lingering_len);
    for (size_t i = 0; e == ERR_OK && i < c->cids_len; i++)
        e = quic_add_cid(q, &c->cids[i], c);
    conn_touch(c);
    return e;
}

static enum err own_cid(struct conn *c, const ngtcp2_cid *cid)
{
    enum err e = quic_add_cid(c->q, cid, c);

    if (e == ERR_OK)
        c->cids[c->cids_len++] = *cid;
    return e;
}

static enum err from_ng(int rc)
{
    return rc == 0 ? ERR_OK : rc == NGTCP2_ERR_NOMEM ? ERR_NOMEM : ERR_INTERNAL;
}

static enum err start_client(struct conn *c, const ngtcp2_path *path,
                             bool is_low_volume, uint64_t timeout_ms)
{
    ngtcp2_settings settings;
    ngtcp2_transport_params params;
    ngtcp2_cid scid;
    ngtcp2_cid dcid;
    enum err e;

    fill_settings(c, path, timeout_ms, &settings);
    fill_params(c->q, &params);
    /* Every path carries this size, so neither side probes. */
    if (is_low_volume || find_protocol(c)->is_low_volume)
        params.max_udp_payload_size = settings.max_tx_udp_payload_size =
            NGTCP2_MAX_UDP_PAYLOAD_SIZE;
    random_cid(&scid, QUIC_CID_LEN);
    random_cid(&dcid, 16);
    e = own_cid(c, &scid);
    if (e != ERR_OK)
        return e;
    return from_ng(ngtcp2_conn_client_new(
        &c->ng, &dcid, &scid, path, NGTCP2_PROTO_VER_V1, &conn_client_callbacks,
        &settings, &params, NULL, c));
}

void conn_path_from(struct udp *udp, const struct addr *remote,
                    struct addr *local, ngtcp2_path *out)
{
    static const uint8_t none[QUIC_DETOUR_ID];

    if (quic_detour_id(remote) != NULL)
        quic_detour_addr(none, QUIC_BY_NODES, local);
    else
        *local = *udp_bound(udp);
    conn_path(local, remote, udp, out);
}

enum err conn_new_client(struct quic *q, const struct node_id *peer,
                         const struct addr *remote, struct udp *udp,
                         const char *alpn, bool is_low_volume,
                         uint64_t timeout_ms, struct conn **out)
{
    struct conn *c = alloc_conn(q);
    struct addr local;
    ngtcp2_path path;
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    c->dialled = true;
    c->is_blind = peer == NULL;
    c->has_peer = !c->is_blind;
    if (c->has_peer)
        c->peer = *peer;
    snprintf(c->alpn, sizeof(c->alpn), "%s", alpn);
    c->udp = udp;
    c->last.remote = *remote;
    if (quic_detour_id(remote) != NULL)
        c->detour = *remote;
    conn_path_from(udp, remote, &local, &path);
    e = start_client(c, &path, is_low_volume, timeout_ms);
    if (e == ERR_OK)
        e = tls_session_new(q->tls, &c->link, peer, alpn, &c->tls);
    if (e == ERR_OK)
        e = admit(c);
    if (e != ERR_OK) {
        discard(c);
        return e;
    }
    *out = c;
    return ERR_OK;
}

static void fill_server_params(const struct quic *q, const struct conn_hello *h,
                               const ngtcp2_cid *scid,
                               ngtcp2_transport_params *p)
{
    fill_params(q, p);
    p->original_dcid = *h->odcid;
    p->original_dcid_present = 1;
    if (h->after_retry) {
        p->retry_scid = h->hd->dcid;
        p->retry_scid_present = 1;
    }
    p->stateless_reset_token_present =
        ngtcp2_crypto_generate_stateless_reset_token(
            p->stateless_reset_token, q->reset_secret, sizeof(q->reset_secret),
            scid) == 0;
}

static enum err start_server(struct conn *c, const struct conn_hello *h)
{
    ngtcp2_settings settings;
    ngtcp2_transport_params params;
    ngtcp2_cid scid;
    enum err e;

    random_cid(&scid, QUIC_CID_LEN);
    fill_settings(c, h->path, c->q->cfg.handshake_timeout_ms, &settings);
    fill_server_params(c->q, h, &scid, &params);
    if (h->after_retry) {
        settings.token = h->hd->token;
        settings.tokenlen = h->hd->tokenlen;
        settings.token_type = NGTCP2_TOKEN_TYPE_RETRY;
    }
    e = own_cid(c, &scid);
    /* The client goes on using the id that it chose, until it hears of
     * ours. */
    if (e == ERR_OK)
        e = own_cid(c, &h->hd->dcid);
    if (e != ERR_OK)
        return e;
    return from_ng(ngtcp2_conn_server_new(
        &c->ng, &h->hd->scid, &scid, h->path, h->hd->version,
        &conn_server_callbacks, &settings, &params, NULL, c));
}

enum err conn_new_server(struct quic *q, const struct conn_hello *h,
                         struct conn **out)
{
    struct conn *c = alloc_conn(q);
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    e = start_server(c, h);
    if (e == ERR_OK)
        e = tls_session_new(q->tls, &c->link, NULL, NULL, &c->tls);
    if (e == ERR_OK)
        e = admit(c);
    if (e != ERR_OK) {
        discard(c);
        return e;
    }
    *out = c;
    return ERR_OK;
}

/* How a connection ends.
 *
 *     conn_fail, conn_end_by_user --> last words --> finish --> lingering
 *     conn_drop ------------------------------------> finish --> forgotten
 *
 * finish() frees all that ngtcp2 and TLS hold, runs the callbacks of streams
 * and connection, and leaves a small rest that only answers what still comes
 * with the last words, at most as often as datagrams double. After three
 * probe timeouts the rest goes as well. */
static void set_reason(struct conn_end *end, const uint8_t *text, size_t len)
{
    size_t n = 0;

    for (size_t i = 0; i < len && n < sizeof(end->reason) - 1; i++)
        end->reason[n++] =
            (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '?');
    end->reason[n] = '\0';
}

/* TLS alerts that say something about keys and protocols. */
static enum err err_from_alert(uint64_t alert)
{
    switch (alert) {
    case 40:  /* handshake_failure */
    case 42:  /* bad_certificate */
    case 43:  /* unsupported_certificate */
    case 46:  /* certificate_unknown */
    case 49:  /* access_denied */
    case 51:  /* decrypt_error: a signature does not fit */
    case 116: /* certificate_required */
        return ERR_AUTH;
    case 120: /* no_application_protocol */
        return ERR_REFUSED;
    default:
        return ERR_PROTO;
    }
}

static enum err err_from_transport(uint64_t code)
{
    if (code == NGTCP2_NO_ERROR)
        return ERR_CLOSED;
    if (code == NGTCP2_CONNECTION_REFUSED || code == NGTCP2_INVALID_TOKEN)
        return ERR_REFUSED;
    if (code >= NGTCP2_CRYPTO_ERROR && code <= NGTCP2_CRYPTO_ERROR + 0xff)
        return err_from_alert(code - NGTCP2_CRYPTO_ERROR);
    return ERR_PROTO;
}

static void end_from_ccerr(const ngtcp2_ccerr *e, bool by_peer,
                           struct conn_end *end)
{
    *end = (struct conn_end){.by_peer = by_peer, .code = e->error_code};
    end->is_app = e->type == NGTCP2_CCERR_TYPE_APPLICATION;
    if (end->is_app)
        end->err = by_peer && e->error_code != 0 ? ERR_REFUSED : ERR_CLOSED;
    else
        end->err = err_from_transport(e->error_code);
    set_reason(end, e->reason, e->reasonlen);
}

static void keep_last_words(struct conn *c, const uint8_t *bytes, size_t len,
                            const ngtcp2_path *path)
{
    struct conn_last_words *w = &c->last;

    w->udp = path->user_data;
    if (addr_from_sockaddr(path->remote.addr, &w->remote) != ERR_OK ||
        addr_from_sockaddr(path->local.addr, &w->local) != ERR_OK)
        return;
    w->bytes = malloc(len);
    if (w->bytes == NULL)
        return;
    memcpy(w->bytes, bytes, len);
    w->len = len;
}

static void say_last_words(struct conn *c)
{
    struct udp_out o = {.bytes = c->last.bytes,
                        .len = c->last.len,
                        .segment = c->last.len,
                        .remote = &c->last.remote,
                        .local = c->dialled ? NULL : &c->last.local};

    if (c->last.bytes != NULL)
        (void)!quic_send(c->q, c->last.udp, &o);
}

static void write_close(struct conn *c, const ngtcp2_ccerr *e)
{
    ngtcp2_path_storage ps;
    ngtcp2_pkt_info pi;
    ngtcp2_ssize n;

    ngtcp2_path_storage_zero(&ps);
    n = ngtcp2_conn_write_connection_close(c->ng, &ps.path, &pi, c->q->tx,
                                           NGTCP2_MAX_UDP_PAYLOAD_SIZE, e,
                                           conn_clock(c, clock_mono_ns()));
    if (n <= 0)
        return;
    keep_last_words(c, c->q->tx, (size_t)n, &ps.path);
    say_last_words(c);
}

void conn_repeat_last_words(struct conn *c)
{
    uint64_t n = ++c->last.asked;

    if ((n & (n - 1)) == 0)
        say_last_words(c);
}

static void end_streams(struct conn *c, const struct conn_end *end)
{
    struct list *it;

    while ((it = list_pop_front(&c->streams)) != NULL)
        stream_end(LIST_ENTRY(it, struct stream, node),
                   end->err != ERR_OK ? end->err : ERR_CLOSED);
}

static void count_end(struct conn *c)
{
    struct quic *q = c->q;

    q->conns_len--;
    q->exempt_len -= c->is_exempt;
    if (c->state == CONN_OPEN)
        q->stats.conns_open--;
    else
        q->stats.handshakes_failed++;
    if (c->state == CONN_HANDSHAKE && !c->dialled)
        q->half_open--;
    if (c->counted_ip)
        quic_ip_release(q, c->ip_key);
    c->lost_before = conn_count_lost(c); /* which nobody can ask any more */
    q->stats.packets_lost += c->lost_before;
}

static void free_engine(struct conn *c)
{
    ngtcp2_conn *ng = c->ng;

    while (c->tokens_len != 0)
        quic_remove_token(c, c->tokens[0]);
    c->ng = NULL;
    ngtcp2_conn_del(ng);
    gnutls_deinit(c->tls);
    c->tls = NULL;
}

static void linger(struct conn *c, uint64_t pto_ns)
{
    struct quic *q = c->q;
    uint64_t for_ns = 3 * pto_ns;

    if (for_ns > QUIC_LINGER_MAX_NS)
        for_ns = QUIC_LINGER_MAX_NS;
    if (q->lingering_len == QUIC_MAX_LINGERING) {
        quic_count_limit(q);
        conn_forget(LIST_ENTRY(q->lingering.next, struct conn, node));
    }
    list_push_back(&q->lingering, &c->node);
    q->lingering_len++;
    expiry_set(&q->expiries, &c->expiry, clock_mono_ns() + for_ns);
    quic_wake(q);
}

static void log_end(const struct conn *c, const struct conn_end *end)
{
    char peer[NODE_ID_SHORT_SIZE];

    if (!log_enabled(LOG_DEBUG) || !c->has_peer || c->q->thread != NULL)
        return;
    node_id_short(&c->peer, peer);
    log_debug(LOG_QUIC, "%s %s: %s, code %llu%s%s", peer, c->alpn,
              err_text(end->err), (unsigned long long)end->code,
              end->reason[0] != '\0' ? ": " : "", end->reason);
}

static void finish(struct conn *c, const struct conn_end *end, bool lingers)
{
    enum conn_state was = c->state;
    uint64_t pto_ns = lingers ? ngtcp2_conn_get_pto(c->ng) : 0;

    assert(was != CONN_ENDED);
    log_end(c, end);
    conn_remote(c, &c->last.remote);
    lossy_closed(c, end);
    count_end(c);
    list_remove(&c->node);
    list_remove(&c->of_peer);
    list_remove(&c->dirty);
    c->state = CONN_ENDED;
    if (c->ng != NULL)
        free_engine(c);
    conn_ref(c);
    if (lingers)
        linger(c, pto_ns);
    end_streams(c, end);
    conn_wake_waiting(c);
    if (was == CONN_OPEN && c->ops != NULL && c->ops->closed != NULL)
        c->ops->closed(c, end, c->arg);
    c->ops = NULL;
    conn_watch_closed(c, end);
    if (c->attempt != NULL)
        dial_failed(c, end);
    if (!lingers)
        conn_forget(c);
    conn_unref(c);
}

/* The endpoint's own reference goes. */
void conn_forget(struct conn *c)
{
    struct quic *q = c->q;

    if (q == NULL)
        return;
    assert(c->state == CONN_ENDED);
    for (size_t i = 0; i < c->cids_len; i++)
        quic_remove_cid(q, &c->cids[i]);
    c->cids_len = 0;
    if (list_is_linked(&c->node)) {
        list_remove(&c->node);
        q->lingering_len--;
    }
    expiry_set(&q->expiries, &c->expiry, EXPIRY_NEVER);
    c->q = NULL;
    conn_unref(c);
}

void conn_drop(struct conn *c, const struct conn_end *end)
{
    if (c->offload != NULL)
        proxy_drop(c);
    else
        finish(c, end, false);
}

static void fail_with(struct conn *c, const ngtcp2_ccerr *e)
{
    struct conn_end end;

    end_from_ccerr(e, false, &end);
    if (c->wrong_peer)
        end.err = ERR_AUTH;
    write_close(c, e);
    finish(c, &end, c->last.bytes != NULL);
}

static void fail_by_peer(struct conn *c)
{
    struct conn_end end;

    if (c->was_reset)
        end = (struct conn_end){.err = ERR_RESET, .by_peer = true};
    else
        end_from_ccerr(ngtcp2_conn_get_ccerr(c->ng), true, &end);
    finish(c, &end, !c->was_reset);
}

static void fail_by_timeout(struct conn *c)
{
    struct conn_end end = {.err = ERR_TIMEOUT};

    conn_drop(c, &end);
}

void conn_fail(struct conn *c, int liberr)
{
    struct conn_end dropped = {.err = ERR_PROTO};
    ngtcp2_ccerr e;

    ngtcp2_ccerr_default(&e);
    switch (liberr) {
    case NGTCP2_ERR_DRAINING:
        fail_by_peer(c);
        return;
    case NGTCP2_ERR_IDLE_CLOSE:
    case NGTCP2_ERR_HANDSHAKE_TIMEOUT:
        fail_by_timeout(c);
        return;
    case NGTCP2_ERR_DROP_CONN:
    case NGTCP2_ERR_RETRY:
    case NGTCP2_ERR_CLOSING:
    case NGTCP2_ERR_RECV_VERSION_NEGOTIATION:
        conn_drop(c, &dropped);
        return;
    case NGTCP2_ERR_CRYPTO:
        ngtcp2_ccerr_set_tls_alert(&e, ngtcp2_conn_get_tls_alert(c->ng), NULL,
                                   0);
        break;
    default:
        ngtcp2_ccerr_set_liberr(&e, liberr, NULL, 0);
        break;
    }
    if (c->fail_code != 0)
        ngtcp2_ccerr_set_transport_error(&e, c->fail_code, NULL, 0);
    fail_with(c, &e);
}

void conn_end_by_user(struct conn *c)
{
    ngtcp2_ccerr e;

    ngtcp2_ccerr_default(&e);
    ngtcp2_ccerr_set_application_error(&e, c->close_code,
                                       (const uint8_t *)c->close_reason,
                                       strlen(c->close_reason));
    fail_with(c, &e);
}

/* About once a second the counters of all connections are added to the meters
 * of their peers. The result goes to the core, which closes connections that
 * received nothing for too long. Only connections are visited, never all known
 * peers.
 *
 * A silent connection is pinged by QUIC. The side that accepted it waits a
 * little longer, and needs no ping of its own when it receives one.
 *
 * Rates come from a ring with the counters of each second of the last minute.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/minmax.h"
#include "peers/dial_grace.h"
#include "peers/flows.h"
#include "peers/peers_int.h"
#include "peers/stall.h"
#include "quic/conn.h"
#include "quic/forbidden.h"
#include "quic/overload.h"
#include "quic/steer.h"
#include "store/store.h"

/* Entries and samples are at least this far apart. */
#define SAMPLE_MS 900
/* An entry may be this much younger than the window that it begins. */
#define EARLY_MS 50
#define LOSS_WINDOW_MS 60000

/* A young connection has few measurements, so it is pinged PING_FACTOR times as
 * often. The side that accepted waits longer by a fraction of the interval. */
#define YOUNG_MS 15000
#define PING_FACTOR 4
#define SECOND_PART 8

/* The interval grows with the number of links, so that a quiet node sends a few
 * datagrams a second whatever the size of its cluster. */
#define PING_PER_LINK_MS 400

/* Interval for the other connections of a peer with a control connection. It
 * keeps them, and their paths through firewalls, open. */
#define BESIDE_MS 20000

/* Up to this many connections of each member do not count against the endpoint's limits, which
 * therefore need not be raised for a large cluster. */
#define MEMBER_CONNS 16

#define OWN_MS 5000

/* A node with more connections checks those that are neither control connections nor young only in
 * every CROWD_ROUNDS-th round. Their timeouts are much longer than that. */
#define CROWD_CONNS 256
#define CROWD_ROUNDS 4
#define CROWD_YOUNG_MS 3000

/* A connection for requests is closed after it has been idle for this long. */
#define UNUSED_MS 60000
/* The same for a member without a link. Such a connection needs pings of its own, and one command
 * can open a connection to every member. */
#define UNLINKED_UNUSED_MS 5000
#define DATA_MIN_BYTES 32768 /* more than a handshake and its MTU probes */
/* Packets of a smaller mean size are acknowledgements and requests. */
#define CONTENT_PACKET_BYTES 200

/* A control connection that the core does not use is closed after this multiple
 * of the dial timeout. The core's own close action can be lost if memory runs
 * out. */
#define STRAY_FACTOR 4

static const uint64_t windows_ms[] = {1000, 10000, 60000};

/* ---- quality ------------------------------------------------------------*/

void quality_init(struct quality *q)
{
    *q = (struct quality){0};
}

static unsigned entry_at(const struct quality *q, unsigned age)
{
    return (q->next + QUALITY_SECONDS - 1 - age) % QUALITY_SECONDS;
}

/* The newest entry that is at least as old as the window, or else the oldest. */
static unsigned find_entry(const struct quality *q, uint64_t now_ms,
                           uint64_t window)
{
    unsigned age = 0;

    while (age + 1 < q->len &&
           now_ms - q->at_ms[entry_at(q, age)] < window - EARLY_MS)
        age++;
    return entry_at(q, age);
}

/* A connection that is younger than the window carried nothing in the rest of it. Otherwise a
 * handshake between two samples a millisecond apart would count as megabytes per second. */
static uint64_t rate_of(const struct quality *q, uint64_t bytes,
                        uint64_t passed_ms, uint64_t window_ms)
{
    bool is_young =
        q->len < QUALITY_SECONDS && passed_ms < window_ms - EARLY_MS;

    return bytes * 1000 / (is_young ? window_ms : passed_ms);
}

static void measure_rates(const struct quality *q, uint64_t now_ms,
                          uint64_t rx_bytes, uint64_t tx_bytes,
                          struct peer_quality *out)
{
    for (size_t i = 0; i < sizeof(windows_ms) / sizeof(windows_ms[0]); i++) {
        unsigned k;

        out->rx_bps[i] = 0;
        out->tx_bps[i] = 0;
        if (q->len == 0)
            continue;
        k = find_entry(q, now_ms, windows_ms[i]);
        out->rx_bps[i] = rate_of(q, rx_bytes - q->rx[k], now_ms - q->at_ms[k],
                                 windows_ms[i]);
        out->tx_bps[i] = rate_of(q, tx_bytes - q->tx[k], now_ms - q->at_ms[k],
                                 windows_ms[i]);
    }
}

static void add_entry(struct quality *q, uint64_t now_ms, uint64_t rx_bytes,
                      uint64_t tx_bytes)
{
    if (q->len > 0 && now_ms - q->at_ms[entry_at(q, 0)] < SAMPLE_MS)
        return;
    q->at_ms[q->next] = now_ms;
    q->rx[q->next] = rx_bytes;
    q->tx[q->next] = tx_bytes;
    q->sent[q->next] = q->packets;
    q->gone[q->next] = q->lost;
    q->next = (q->next + 1) % QUALITY_SECONDS;
    if (q->len < QUALITY_SECONDS)
        q->len++;
}

static double measure_loss(const struct quality *q, uint64_t now_ms)
{
    uint64_t sent = q->packets, lost = q->lost;
    unsigned k = find_entry(q, now_ms, LOSS_WINDOW_MS);
    bool is_young = q->len < QUALITY_SECONDS &&
                    now_ms - q->at_ms[k] < LOSS_WINDOW_MS - EARLY_MS;

    if (q->len > 0 && !is_young) {
        sent -= q->sent[k];
        lost -= q->gone[k];
    }
    sent = max_u64(sent, QUALITY_LOSS_PACKETS);
    return lost < sent ? (double)lost / (double)sent : 1;
}

void quality_feed(struct quality *q, uint64_t now_ms, uint64_t rx_bytes,
                  uint64_t tx_bytes, uint64_t packets_tx, uint64_t packets_lost,
                  struct peer_quality *out)
{
    assert(packets_tx >= q->packets && packets_lost >= q->lost);
    q->packets = packets_tx;
    q->lost = packets_lost;
    out->loss = measure_loss(q, now_ms);
    measure_rates(q, now_ms, rx_bytes, tx_bytes, out);
    add_entry(q, now_ms, rx_bytes, tx_bytes);
    out->rx_bytes = rx_bytes;
    out->tx_bytes = tx_bytes;
}

/* ---- meters -------------------------------------------------------------*/

static struct meter *find_meter(struct peers *p, const struct node_id *id)
{
    return map_get(&p->meter_of, id);
}

struct meter *meter_take(struct peers *p, const struct node_id *id)
{
    struct meter *m = find_meter(p, id);

    if (m != NULL)
        return m;
    m = calloc(1, sizeof *m);
    if (m == NULL || map_set(&p->meter_of, id, m) != ERR_OK) {
        free(m);
        return NULL;
    }
    m->id = *id;
    quality_init(&m->quality);
    return m;
}

static void free_meter(struct peers *p, struct meter *m)
{
    (void)map_remove(&p->meter_of, &m->id);
    free(m);
}

void meter_forget(struct peers *p, const struct node_id *id)
{
    struct meter *m = find_meter(p, id);

    if (m != NULL && m->links == 0)
        free_meter(p, m);
}

void meters_clear(struct peers *p)
{
    struct meter *m;
    size_t it = 0;

    while ((m = map_next(&p->meter_of, &it, NULL)) != NULL)
        free(m);
    map_clear(&p->meter_of);
}

void meter_keep(struct meter *m, const struct conn_stats *st)
{
    m->rx += st->bytes_rx;
    m->tx += st->bytes_tx;
    m->packets += st->packets_tx;
    m->lost += st->packets_lost;
}

static void add_sample(struct meter *m, uint64_t now_ms, uint64_t wall_ms)
{
    if (m->len > 0 && now_ms - m->sampled_ms < SAMPLE_MS)
        return;
    m->sampled_ms = now_ms;
    m->samples[m->next] = (struct peers_sample){
        .wall_ms = wall_ms,
        .rtt_us = m->last.rtt_us,
        .loss = m->last.loss,
        .rx_bps = m->last.rx_bps[0],
        .tx_bps = m->last.tx_bps[0],
    };
    m->next = (m->next + 1) % PEERS_MAX_SAMPLES;
    if (m->len < PEERS_MAX_SAMPLES)
        m->len++;
}

size_t peers_samples(const struct peers *p, const struct node_id *id,
                     struct peers_sample *out, size_t max)
{
    const struct meter *m = map_get(&p->meter_of, id);
    size_t n = m == NULL || m->links == 0 ? 0 : m->len;

    if (n > max)
        n = max;
    for (size_t i = 0; i < n; i++)
        out[i] = m->samples[(m->next + PEERS_MAX_SAMPLES - n + i) %
                            PEERS_MAX_SAMPLES];
    return n;
}

/* ---- measuring ----------------------------------------------------------*/

static bool is_control(const struct peers *p, const struct link *l)
{
    const struct peer *peer = core_peer(p->core, &l->id);

    return peer != NULL && (peer->conn == l->number || peer->conn == 0);
}

static void note_data_path(struct link *l, uint64_t bytes)
{
    bool has_data = bytes >= l->bytes + DATA_MIN_BYTES;

    l->recent_bytes = l->recent_bytes / 2 + (bytes - l->bytes);
    l->bytes = bytes;
    if (has_data)
        forbidden_note_data(l->conn);
    if (l->recent_bytes < l->meter->busiest_bytes)
        return;
    l->meter->busiest_bytes = l->recent_bytes;
    conn_remote(l->conn, &l->meter->last.data_remote);
}

static bool is_for_blobs(const struct link *l)
{
    const char *alpn = l->peers->cfg.iroh_alpn;

    return alpn != NULL && strcmp(conn_alpn(l->conn), alpn) == 0;
}

/* Returns the bytes since `mark` if they were content, or else 0. */
static uint64_t take_content(struct traffic_mark *mark, uint64_t bytes,
                             uint64_t packets)
{
    uint64_t new_bytes = sub_or_zero(bytes, mark->bytes);
    uint64_t new_packets = sub_or_zero(packets, mark->packets);

    if (bytes < DATA_MIN_BYTES)
        return 0;
    *mark = (struct traffic_mark){bytes, packets};
    return new_bytes >= new_packets * CONTENT_PACKET_BYTES ? new_bytes : 0;
}

/* In a swarm, one connection carries content in both directions. */
void link_count_content(struct link *l, const struct conn_stats *st)
{
    uint64_t rx, tx;

    if (l->is_self || !is_for_blobs(l))
        return;
    rx = take_content(&l->counted_rx, st->bytes_rx, st->packets_rx);
    tx = take_content(&l->counted_tx, st->bytes_tx, st->packets_tx);
    if (rx > 0 || tx > 0)
        core_count_content(l->peers->core, &l->id, rx, tx);
}

static void count_traffic(struct peers *p, struct link *l, uint64_t now_ms)
{
    struct conn_stats st;

    conn_get_stats(l->conn, &st);
    if (st.packets_rx != l->packets_rx) {
        l->packets_rx = st.packets_rx;
        l->heard_ms = now_ms;
    }
    if (l->meter == NULL)
        return;
    l->meter->now_rx += st.bytes_rx;
    l->meter->now_tx += st.bytes_tx;
    l->meter->now_packets += st.packets_tx;
    l->meter->now_lost += st.packets_lost;
    link_count_content(l, &st);
    if (is_for_blobs(l))
        note_data_path(l, st.bytes_rx + st.bytes_tx);
    if (!is_control(p, l))
        return;
    l->meter->last.rtt_us = st.rtt_ns / 1000;
    l->meter->last.rtt_var_us = st.rtt_var_ns / 1000;
    l->meter->last.cwnd = st.cwnd;
}

static void measure_links(struct peers *p, uint64_t now_ms)
{
    uint64_t wall_ms = clock_wall_ms();

    LIST_FOREACH (it, tmp, &p->links) {
        struct meter *m = LIST_ENTRY(it, struct link, node)->meter;

        if (m == NULL)
            continue;
        m->now_rx = m->now_tx = m->now_packets = m->now_lost = 0;
        m->busiest_bytes = 0;
        m->last.data_remote = (struct addr){0};
    }
    LIST_FOREACH (it, tmp, &p->links) {
        count_traffic(p, LIST_ENTRY(it, struct link, node), now_ms);
    }
    LIST_FOREACH (it, tmp, &p->links) {
        struct meter *m = LIST_ENTRY(it, struct link, node)->meter;

        /* Several links may share a meter. */
        if (m == NULL || m->round_ms == now_ms)
            continue;
        m->round_ms = now_ms;
        quality_feed(&m->quality, now_ms, m->rx + m->now_rx, m->tx + m->now_tx,
                     m->packets + m->now_packets, m->lost + m->now_lost,
                     &m->last);
        add_sample(m, now_ms, wall_ms);
    }
}

/* ---- each connection ----------------------------------------------------*/

/* Pings are most of the work of an idle light consumer, so both sides send few. */
static bool is_light_link(const struct peers *p, const struct link *l)
{
    const struct members *m = p->cfg.members;

    return m != NULL && (members_is_light(m, &p->cfg.key->id) ||
                         members_is_light(m, &l->id));
}

/* QUIC repeats a lost ping, so a third of `dead_ms` is enough time for the response. */
static uint64_t calm_ping_ms(const struct peers *p, const struct link *l)
{
    uint64_t ms = p->by_number.len * PING_PER_LINK_MS;
    uint64_t max = p->cfg.dead_ms - p->cfg.dead_ms / 3;

    if (ms > max || is_light_link(p, l))
        ms = max;
    return ms > p->cfg.ping_ms ? ms : p->cfg.ping_ms;
}

/* Returns the peer's control connection if it is older than this one, or else
 * NULL. Both then lead to the same process, so traffic on either shows that the
 * peer is alive. */
static const struct link *find_older_control(const struct peers *p,
                                             const struct link *l)
{
    const struct peer *peer = core_peer(p->core, &l->id);
    const struct link *control =
        l->is_node || peer == NULL ? NULL : link_find(p, peer->conn);

    return control != NULL && control->up_ms <= l->up_ms ? control : NULL;
}

static void adapt_ping(struct peers *p, struct link *l, uint64_t now_ms)
{
    uint64_t ms = calm_ping_ms(p, l);

    if (l->meter == NULL || l->is_over)
        return;
    if (ms < BESIDE_MS && find_older_control(p, l) != NULL)
        ms = BESIDE_MS;
    if (l->is_node && now_ms - l->up_ms < YOUNG_MS && !is_light_link(p, l) &&
        !quic_is_behind(p->quic))
        ms = ms / PING_FACTOR > 0 ? ms / PING_FACTOR : 1;
    if (!conn_was_dialled(l->conn))
        ms += ms / SECOND_PART;
    link_set_ping(l, ms);
}

/* Stock iroh chooses its paths itself, and another address of a cloned peer may lead to the clone. */
static void steer_link(const struct peers *p, const struct link *l)
{
    const struct peer *peer = core_peer(p->core, &l->id);

    if (peer == NULL || peer->kind == PEER_IROH ||
        peer_has_clones(peer, clock_wall_ms()))
        return;
    for (size_t i = 0; i < peer->addrs_len; i++)
        forbidden_note_address(p->quic, &l->id, &peer->addrs[i].addr);
    if (!conn_was_dialled(l->conn))
        return;
    for (size_t i = 0; i < peer->addrs_len; i++)
        steer_add(l->conn, &peer->addrs[i].addr, false);
    steer_poll(l->conn);
}

/* The control connection shows that the peer is alive, so pings on this one
 * are of no use. Only the side that dialled sends requests on it, and knows
 * that none is in progress. */
static bool is_unused(const struct peers *p, const struct link *l)
{
    const struct peer *peer = core_peer(p->core, &l->id);

    if (l->is_node || peer == NULL || !conn_was_dialled(l->conn))
        return false;
    if (peer->conn == 0 && core_may_be_member(p->core, &l->id))
        return conn_unused_ms(l->conn) > UNLINKED_UNUSED_MS;
    return find_older_control(p, l) != NULL &&
           conn_unused_ms(l->conn) > UNUSED_MS;
}

static bool is_stray(const struct peers *p, const struct link *l,
                     uint64_t now_ms)
{
    const struct peer *peer = core_peer(p->core, &l->id);

    if (peer == NULL || peer->is_banned)
        return true;
    return l->is_node && peer->conn != l->number &&
           now_ms - l->up_ms >
               STRAY_FACTOR * p->cfg.dial_ms + overload_grace_ms(p->quic);
}

/* A node that is behind suspects nobody, and leaves dead peers to QUIC's idle timeout. A peer that
 * has been responding slowly gets more time. */
static bool is_silence_excused(const struct peers *p,
                               const struct core_event *e)
{
    uint64_t silent_ms = sub_or_zero(peers_now(p), e->heard_ms);

    return silent_ms >= p->cfg.dead_ms &&
           (quic_is_behind(p->quic) ||
            silent_ms <
                p->cfg.dead_ms + overload_slack_ms(e->quality->rtt_us / 1000));
}

static void exempt_if_member(const struct peers *p, const struct link *l)
{
    const struct members *members = p->cfg.members;

    if (l->meter != NULL && l->meter->links <= MEMBER_CONNS &&
        members != NULL && members_has(members, &l->id))
        overload_exempt(l->conn);
}

static void send_sample(struct peers *p, struct link *l)
{
    static const struct peer_quality unknown;
    const struct link *control = find_older_control(p, l);
    struct core_event e = {.kind = CORE_SAMPLE,
                           .conn = l->number,
                           .quality =
                               l->meter != NULL ? &l->meter->last : &unknown,
                           .heard_ms = l->heard_ms};

    if (control != NULL && control->heard_ms > e.heard_ms)
        e.heard_ms = control->heard_ms;
    if (!is_silence_excused(p, &e))
        peers_step(p, &e);
}

static bool skips_round(const struct peers *p, const struct link *l,
                        uint64_t now_ms)
{
    return p->by_number.len > CROWD_CONNS && !l->is_node &&
           now_ms - l->up_ms > CROWD_YOUNG_MS &&
           (l->number + p->rounds) % CROWD_ROUNDS != 0;
}

static void check_links(struct peers *p, uint64_t now_ms)
{
    p->rounds++;
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        if (l->is_self || l->is_stranger) {
            if (now_ms - l->up_ms > p->cfg.dial_ms && !l->is_over)
                link_close(l, NODE_CLOSE_BYE, "");
            continue;
        }
        /* An outdated node counts this one as online for as long as a ticket's connection is open. */
        if (!l->is_node && !l->is_over && core_is_outdated(p->core, &l->id) &&
            conn_unused_ms(l->conn) > UNLINKED_UNUSED_MS)
            link_close(l, NODE_CLOSE_BYE, node_close_text(NODE_CLOSE_OUTDATED));
        if (skips_round(p, l, now_ms))
            continue;
        exempt_if_member(p, l);
        adapt_ping(p, l, now_ms);
        steer_link(p, l);
        link_check_address(l);
        if (l->is_up && !l->is_over)
            send_sample(p, l);
        if (l->is_up && !l->is_over &&
            (is_stray(p, l, now_ms) || is_unused(p, l)))
            link_close(l, NODE_CLOSE_BYE, "");
    }
}

/* ---- this node ----------------------------------------------------------*/

void peers_tell_own(struct peers *p, enum core_event_kind kind)
{
    struct addr addrs[RECORD_MAX_ADDRS];
    struct store_stats st;
    struct core_event e = {.kind = kind, .addrs = addrs};

    store_get_stats(p->cfg.store, &st);
    e.blobs = st.blobs_complete;
    e.bytes = st.bytes_complete + st.bytes_contents;
    e.allocated = st.bytes_allocated;
    /* store_room() counts cached files that are in use. If only they are left, the node cannot
     * even store catalogue entries, so placement must skip it. */
    if (store_get_space(p->cfg.store).disk > 0)
        e.room = store_get_free(p->cfg.store);
    e.used =
        store_used(p->cfg.store) +
        sub_or_zero(store_room(p->cfg.store), store_get_free(p->cfg.store));
    e.cache = store_get_cache_stats(p->cfg.store);
    e.addrs_len = quic_addresses(p->quic, addrs, RECORD_MAX_ADDRS);
    if (p->discovery != NULL)
        discovery_announce(p->discovery, addrs, e.addrs_len);
    peers_step(p, &e);
}

static void note_own_records(struct peers *p)
{
    for (int kind = RECORD_ADDRESSES; kind <= RECORD_LINKS; kind++) {
        struct record_key key = {.origin = p->cfg.key->id,
                                 .kind = (uint8_t)kind};
        const struct records_entry *at =
            records_get(core_records(p->core), &key);

        if (at == NULL || at->seq == p->own_seq[kind])
            continue;
        p->own_seq[kind] = at->seq;
        peers_task_ran(p, PEERS_TASK_RECORDS, ERR_OK, NULL);
    }
}

void peers_measure(struct peers *p)
{
    uint64_t now_ms = peers_now(p);

    peers_task_ran(p, PEERS_TASK_SWEEP, ERR_OK, NULL);
    if (!p->is_online)
        return;
    core_set_dial_ms(p->core, p->cfg.dial_ms + quic_dial_slack_ms(p->quic) +
                                  overload_grace_ms(p->quic));
    core_set_dial_grace(p->core, OVERLOAD_GRACE_MAX_MS);
    measure_links(p, now_ms);
    core_measure_flows(p->core, now_ms);
    check_links(p, now_ms);
    if (core_set_stalled(p->core, disk_is_stalled()) || now_ms >= p->own_ms) {
        p->own_ms = now_ms + OWN_MS;
        peers_tell_own(p, CORE_OWN);
    }
    note_own_records(p);
    clones_check_known(p);
    strangers_dial(p);
}

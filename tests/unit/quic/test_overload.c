/* An endpoint that cannot keep up, and the probes for a peer that cannot. */
#include <unistd.h>

#include "base/minmax.h"
#include "quic/conn_int.h"
#include "quic/endpoint_int.h"
#include "quic/overload.h"
#include "quic/udp.h"
#include "quic_pair.h"

#define SENT                                                                   \
    101 /* the last receive call is not full, and so finds the socket empty */

/* Give `to` an undecryptable datagram that has waited `delay_ms`. It belongs to the connection of
 * `to` if `is_known`. Returns whether the endpoint has dropped it because of that delay. */
static bool is_shed(struct peer *to, bool is_known, uint64_t delay_ms)
{
    uint8_t bytes[100] = {0x40};
    struct quic_stats before, after;
    struct udp_run run = {.bytes = bytes,
                          .len = sizeof bytes,
                          .segment = sizeof bytes,
                          .local = to->addr,
                          .delay_ms = delay_ms};

    conn_remote(to->c, &run.remote);
    if (is_known)
        memcpy(bytes + 1, to->c->cids[to->c->cids_len - 1].data, QUIC_CID_LEN);
    quic_get_stats(to->q, &before);
    quic_received(to->q->sockets[0], &run, to->q);
    quic_get_stats(to->q, &after);
    return after.limits_hit > before.limits_hit;
}

TEST(overload, background_traffic_is_dropped_first_and_control_traffic_never)
{
    struct pair *p = pair_new();

    CHECK(!is_shed(&p->a, true, 60000));
    p->a.q->protocols[0].is_background = true;
    CHECK(!is_shed(&p->a, true, OVERLOAD_BACKGROUND_MS));
    CHECK(is_shed(&p->a, true, OVERLOAD_BACKGROUND_MS + 1));
    CHECK(!is_shed(&p->a, false, OVERLOAD_HANDSHAKE_MS));
    CHECK(is_shed(&p->a, false, OVERLOAD_HANDSHAKE_MS + 1));
    CHECK(conn_is_open(p->a.c));
    pair_free(p);
}

static uint64_t silent_ms; /* of the direct addresses, in earlier dials */

static size_t find_circuit(const struct node_id *peer, const struct addr *addrs,
                           size_t len,
                           struct quic_way out[static QUIC_WAYS_MAX], void *arg)
{
    static const uint8_t id[QUIC_DETOUR_ID] = {1};

    *out = (struct quic_way){.silent_ms = silent_ms};
    quic_detour_addr(id, QUIC_BY_NODES, &out->addr);
    return 1;
}

static void count_datagram(const struct addr *to, const uint8_t *datagram,
                           size_t len, void *arg)
{
    ++*(unsigned *)arg;
}

TEST(overload, a_node_that_is_behind_postpones_circuits_for_a_limited_time)
{
    struct pair *p = pair_new();
    uint8_t seed[KEY_SEED_LEN] = {99};
    unsigned sent = 0;
    struct key silent;
    struct dial *first;
    struct addr mute;
    int fd = mute_socket(&mute);

    key_from_seed(seed, &silent);
    /* The end of the direct handshake would start the circuit too. */
    p->a.q->cfg.handshake_timeout_ms = 600000;
    quic_set_detour(p->a.q, &(struct quic_detour){.find = find_circuit,
                                                  .send = count_datagram,
                                                  .arg = &sent});
    p->a.q->behind_until_ms = 0; /* the handshake may have been late */
    CHECK(!is_shed(&p->a, true, OVERLOAD_BACKGROUND_MS));
    CHECK(!quic_is_behind(p->a.q));
    CHECK(!is_shed(&p->a, true, OVERLOAD_BACKGROUND_MS + 1));
    CHECK_OK(quic_dial(p->a.q, &silent.id, &mute, 1, PAIR_ALPN, 600000,
                       peer_on_dialled, &p->a, &first));
    RUN_UNTIL(p->loop, sent > 0);
    CHECK(!quic_is_behind(p->a.q));

    quic_dial_cancel(first);
    RUN_UNTIL(p->loop, p->a.q->conns_len == 1 && p->a.q->lingering_len == 0);
    sent = 0;
    p->a.q->behind_until_ms = UINT64_MAX;
    silent_ms = 30000;
    CHECK_OK(quic_dial(p->a.q, &silent.id, &mute, 1, PAIR_ALPN, 600000,
                       peer_on_dialled, &p->a, NULL));
    RUN_UNTIL(p->loop, sent > 0);
    pair_free(p);
    close(fd);
}

/* The clocks of the endpoint run ahead of the kernel's by this much. */
static uint64_t skipped_ms;

__typeof__(clock_mono_ms) __wrap_clock_mono_ms, __real_clock_mono_ms;
__typeof__(clock_wall_ms) __wrap_clock_wall_ms, __real_clock_wall_ms;

uint64_t __wrap_clock_mono_ms(void)
{
    return __real_clock_mono_ms() + skipped_ms;
}

uint64_t __wrap_clock_wall_ms(void)
{
    return __real_clock_wall_ms() + skipped_ms;
}

struct slow_reader {
    unsigned received;
    uint64_t first_ms, last_ms; /* the delays of the datagrams */
    bool is_slow, is_closed, is_backlog_short;
};

static void on_received(struct udp *u, const struct udp_run *run, void *arg)
{
    struct slow_reader *r = arg;

    if (r->received++ == 0)
        r->first_ms = run->delay_ms;
    r->last_ms = run->delay_ms;
    r->is_backlog_short = run->is_backlog_short;
    if (r->is_slow)
        skipped_ms += OVERLOAD_BACKLOG_MS;
    r->is_slow = false;
}

static void ignore_event(struct udp *u, void *arg)
{
}

static void send_to_self(struct udp *u, unsigned count)
{
    const struct udp_out o = {
        .bytes = pattern(), .len = 1, .segment = 1, .remote = udp_bound(u)};

    for (unsigned i = 0; i < count; i++)
        CHECK_OK(udp_send(u, &o));
}

TEST(overload, only_a_lasting_backlog_counts_as_delay)
{
    struct slow_reader r = {.is_slow = true};
    const struct udp_events ev = {.received = on_received,
                                  .drained = ignore_event,
                                  .writable = ignore_event,
                                  .arg = &r};
    struct addr at;
    struct loop *l;
    struct udp *u;

    CHECK_OK(loop_new(&l));
    CHECK_OK(addr_parse("127.0.0.1:0", &at, NULL));
    CHECK_OK(udp_open(l, &at, 1 << 20, &ev, &u, NULL));
    send_to_self(u, SENT);
    skipped_ms = 5000; /* the process is paused */
    RUN_UNTIL(l, r.received == SENT);
    CHECK_EQ_U64(r.first_ms, 0);
    CHECK(r.last_ms >= skipped_ms);
    CHECK(r.is_backlog_short);
    send_to_self(u, 1);
    RUN_UNTIL(l, r.received == SENT + 1);
    CHECK_EQ_U64(r.last_ms, 0);
    skipped_ms = 0;
    udp_close(u, peer_on_gone, &r.is_closed);
    RUN_UNTIL(l, r.is_closed);
    loop_free(l);
}

struct sorting_reader {
    struct addr urgent;
    unsigned others, others_before_urgent;
    uint64_t last_ms;
};

static bool is_urgent(const struct addr *remote, void *arg)
{
    const struct sorting_reader *r = arg;

    return remote == NULL || addr_equal(remote, &r->urgent);
}

static void on_sorted(struct udp *u, const struct udp_run *run, void *arg)
{
    struct sorting_reader *r = arg;

    skipped_ms += OVERLOAD_PACE_MS;
    r->last_ms = run->delay_ms;
    if (is_urgent(&run->remote, r))
        r->others_before_urgent = r->others;
    else
        CHECK_EQ_U64(run->bytes[0], r->others++);
}

TEST(overload, an_urgent_datagram_overtakes_a_backlog_that_keeps_its_order)
{
    struct sorting_reader r = {.others_before_urgent = SENT};
    const struct udp_events ev = {.received = on_sorted,
                                  .drained = ignore_event,
                                  .writable = ignore_event,
                                  .is_urgent = is_urgent,
                                  .arg = &r};
    bool is_closed[2] = {0};
    struct udp *u[2];
    struct addr at;
    struct loop *l;

    CHECK_OK(loop_new(&l));
    CHECK_OK(addr_parse("127.0.0.1:0", &at, NULL));
    for (size_t i = 0; i < 2; i++)
        CHECK_OK(udp_open(l, &at, 1 << 20, &ev, &u[i], NULL));
    r.urgent = *udp_bound(u[1]);
    for (uint8_t i = 0; i <= SENT; i++)
        CHECK_OK(udp_send(u[i == SENT],
                          &(struct udp_out){.bytes = &i,
                                            .len = 1,
                                            .segment = 1,
                                            .remote = udp_bound(u[0])}));
    RUN_UNTIL(l, r.others == SENT);
    CHECK(r.others_before_urgent < SENT / 2);
    CHECK(r.last_ms >= (SENT - 1) * OVERLOAD_PACE_MS);
    skipped_ms = 0;
    for (size_t i = 0; i < 2; i++)
        udp_close(u[i], peer_on_gone, &is_closed[i]);
    RUN_UNTIL(l, is_closed[0] && is_closed[1]);
    loop_free(l);
}

struct admitting_reader {
    unsigned others, others_before_handshake;
    uint64_t queued_ms; /* of the handshake */
};

static bool has_urgent_peers(const struct addr *remote, void *arg)
{
    return remote == NULL;
}

static void on_admitted(struct udp *u, const struct udp_run *run, void *arg)
{
    struct admitting_reader *r = arg;

    if (run->bytes[0] != 0) {
        r->others_before_handshake = r->others;
        r->queued_ms = run->queued_ms;
    } else if (r->others++ == 0) {
        skipped_ms += OVERLOAD_BACKLOG_MS;
    }
}

TEST(overload, a_handshake_overtakes_a_backlog_and_is_paced_by_it)
{
    struct admitting_reader r = {.others_before_handshake = SENT};
    const struct udp_events ev = {.received = on_admitted,
                                  .drained = ignore_event,
                                  .writable = ignore_event,
                                  .is_urgent = has_urgent_peers,
                                  .arg = &r};
    bool is_closed = false;
    struct addr at;
    struct loop *l;
    struct udp *u;

    CHECK_OK(loop_new(&l));
    CHECK_OK(addr_parse("127.0.0.1:0", &at, NULL));
    CHECK_OK(udp_open(l, &at, 1 << 20, &ev, &u, NULL));
    for (unsigned i = 0; i <= SENT; i++)
        CHECK_OK(udp_send(
            u, &(struct udp_out){.bytes = &(uint8_t){i == SENT ? 0xc0 : 0},
                                 .len = 1,
                                 .segment = 1,
                                 .remote = udp_bound(u)}));
    RUN_UNTIL(l, r.others == SENT);
    CHECK(r.others_before_handshake < SENT / 2);
    CHECK(r.queued_ms >= OVERLOAD_BACKLOG_MS);
    CHECK_EQ_U64(udp_held_ms(u), 0);
    skipped_ms = 0;
    udp_close(u, peer_on_gone, &is_closed);
    RUN_UNTIL(l, is_closed);
    loop_free(l);
}

static uint64_t held_ms; /* added to the backlog that a circuit overtakes */

__typeof__(udp_held_ms) __wrap_udp_held_ms, __real_udp_held_ms;

uint64_t __wrap_udp_held_ms(const struct udp *u)
{
    return __real_udp_held_ms(u) + held_ms;
}

/* One direction of a circuit. It delivers from the loop, and drops what does not fit. */
struct test_circuit {
    struct defer defer;
    struct quic *to;
    struct addr addr;
    uint8_t bytes[8][1500];
    size_t lens[8], len;
};

static void deliver_datagrams(struct defer *d)
{
    struct test_circuit *t = LIST_ENTRY(d, struct test_circuit, defer);

    for (size_t i = 0; i < t->len; i++)
        quic_detour_received(t->to, &t->addr, t->bytes[i], t->lens[i]);
    t->len = 0;
}

static void queue_datagram(const struct addr *to, const uint8_t *datagram,
                           size_t len, void *arg)
{
    struct test_circuit *t = arg;

    if (t->to == NULL || t->len == sizeof t->lens / sizeof *t->lens ||
        len > sizeof *t->bytes)
        return;
    t->addr = *to;
    memcpy(t->bytes[t->len], datagram, len);
    t->lens[t->len++] = len;
    loop_defer(t->to->loop, &t->defer);
}

TEST(overload, dials_through_a_circuit_take_turns_at_a_busy_peer)
{
    struct pair *p = pair_new();
    struct test_circuit ends[2] = {{.to = p->a.q}, {.to = p->b.q}};
    const struct quic_stats *busy = &p->b.q->stats;
    struct addr circuit;

    for (size_t i = 0; i < 2; i++) {
        ends[i].defer.fn = deliver_datagrams;
        quic_set_detour(
            ends[1 - i].to,
            &(struct quic_detour){.send = queue_datagram, .arg = &ends[i]});
    }
    quic_detour_addr((uint8_t[QUIC_DETOUR_ID]){1}, QUIC_BY_HTTPS, &circuit);
    p->a.q->cfg.handshake_timeout_ms = 600000;
    held_ms = OVERLOAD_HANDSHAKE_MS + 1;
    for (uint64_t dials = 1; dials <= 2; dials++) {
        CHECK_OK(quic_dial_fresh(p->a.q, &p->b.key.id, &circuit, 1, PAIR_ALPN,
                                 600000, peer_on_dialled, &p->a, NULL));
        RUN_UNTIL(p->loop, busy->limits_hit >= dials || p->b.accepted > 1);
        CHECK_EQ_U64(p->b.accepted, 1);
        CHECK_EQ_U64(p->a.q->conns_len, 2); /* one is the pair's */
    }
    held_ms = 0;
    RUN_UNTIL(p->loop, p->b.accepted == 3);
    CHECK_EQ_U64(p->a.q->stats.handshakes_failed, 0);
    for (size_t i = 0; i < 2; i++) {
        ends[i].to = NULL;
        loop_defer_cancel(&ends[i].defer);
    }
    pair_free(p);
}

TEST(overload, probes_back_off_while_the_peer_is_silent_or_slow)
{
    unsigned probes = 0;

    for (uint64_t ms = 0; ms < 30000; ms += overload_probe_ms(250, 1, ms))
        probes++;
    CHECK(probes >= 15 && probes <= 25); /* of 120 at a fixed interval */
    CHECK_EQ_U64(overload_probe_ms(250, 300, 300), 250);
    CHECK_EQ_U64(overload_probe_ms(250, 3000, 0), 1500);
    CHECK_EQ_U64(overload_probe_ms(0, 3000, 3000), 0);
}

TEST(overload, dials_get_more_time_only_while_all_peers_are_slow)
{
    CHECK_EQ_U64(overload_slack_ms(300), 0);
    CHECK_EQ_U64(overload_slack_ms(700), 2000);
    CHECK_EQ_U64(overload_slack_ms(60000), 5000);
}

TEST(overload, one_pause_counts_briefly_and_repeated_lag_accumulates)
{
    uint64_t now = 1000000, until = 0;

    CHECK_EQ_U64(overload_add_lag(0, 300, now), 0);
    CHECK_EQ_U64(overload_add_lag(0, 600000, now), now + OVERLOAD_BEHIND_MS);
    for (int i = 0; i < 20; i++) {
        now += 3000;
        until = overload_add_lag(until, 2000, now);
    }
    CHECK_EQ_U64(until, now + OVERLOAD_GRACE_MAX_MS);
}

TEST(overload, a_dial_survives_a_pause_of_its_own_node)
{
    struct pair *p = pair_new();

    RUN_UNTIL(p->loop, p->a.q->alarm_ms != UINT64_MAX);
    p->a.q->alarm_ms = loop_now_ms(p->loop) - 3000;
    p->a.dialled = false;
    CHECK_OK(quic_dial_fresh(p->a.q, &p->b.key.id, &p->b.addr, 1, PAIR_ALPN, 0,
                             peer_on_dialled, &p->a, NULL));
    RUN_UNTIL(p->loop, p->a.dialled);
    CHECK_OK(p->a.status);
    pair_free(p);
}

/* Dial `count` times at once. Returns the largest number of concurrent handshakes. */
static size_t dial_many(struct pair *p, unsigned count)
{
    const struct quic *q = p->a.q;
    unsigned done = p->a.dials_done + count;
    size_t most = 0;

    for (unsigned i = 0; i < count; i++)
        CHECK_OK(quic_dial_fresh(p->a.q, &p->b.key.id, &p->b.addr, 1, PAIR_ALPN,
                                 60000, peer_on_dialled, &p->a, NULL));
    while (p->a.dials_done < done) {
        loop_run_once(p->loop, 10);
        most = max_u64(most, q->conns_len - q->stats.conns_open);
    }
    CHECK_EQ_U64(q->stats.handshakes_ok, done);
    CHECK_EQ_U64(q->stats.handshakes_failed, 0);
    return most;
}

TEST(overload, dials_share_a_budget_that_preferred_peers_bypass)
{
    struct pair *p = pair_new();

    p->a.q->behind_until_ms = UINT64_MAX;
    CHECK(dial_many(p, 12) <= OVERLOAD_DIALS_BEHIND);
    overload_prefer_peer(p->a.c);
    CHECK(dial_many(p, 12) > OVERLOAD_DIALS_BEHIND);
    pair_free(p);
}

TEST(overload, a_node_that_is_punctual_again_has_its_full_dial_budget)
{
    struct pair *p = pair_new();
    struct quic *q = p->a.q;

    q->alarm_ms = UINT64_MAX;
    q->late_ms = loop_now_ms(p->loop);
    q->behind_until_ms = q->late_ms + OVERLOAD_BEHIND_MS;
    CHECK_EQ_U64(overload_dial_limit(q, &p->b.key.id, PAIR_ALPN, true),
                 OVERLOAD_DIALS_BEHIND);
    q->late_ms -= OVERLOAD_RECOVERY_MS;
    CHECK_EQ_U64(overload_dial_limit(q, &p->b.key.id, PAIR_ALPN, true),
                 OVERLOAD_DIALS);
    CHECK(quic_is_behind(q));
    pair_free(p);
}

TEST(overload, a_flood_of_handshakes_is_paced_and_spares_preferred_peers)
{
    struct pair *p = pair_new();
    struct quic_datagram d = {.remote = p->a.addr,
                              .queued_ms = OVERLOAD_PACE_MS + 1};
    unsigned admitted = 0;

    for (uint64_t ms = 0; ms < 10000; ms++) {
        d.now_ns = ms * CLOCK_NS_PER_MS;
        admitted += overload_admits(p->b.q, &d);
    }
    CHECK_EQ_U64(admitted, 11 * OVERLOAD_PACED_PER_S); /* with the burst */
    CHECK(!overload_admits(p->b.q, &d));
    overload_prefer_peer(p->b.c);
    CHECK(overload_admits(p->b.q, &d));
    d.remote = p->b.addr;
    CHECK(!overload_admits(p->b.q, &d));
    d.queued_ms = 0;
    CHECK(overload_admits(p->b.q, &d));
    pair_free(p);
}

TEST(overload, an_exempt_connection_leaves_its_place_to_another)
{
    struct pair *p = pair_new();

    overload_exempt(p->b.c);
    p->b.q->cfg.max_conns = p->b.q->cfg.max_conns_per_ip = 1;
    dial_many(p, 1);
    RUN_UNTIL(p->loop, p->b.accepted == 2);
    overload_exempt(p->b.c); /* a lowered limit is strict */
    CHECK(quic_is_full(p->b.q));
    pair_free(p);
}

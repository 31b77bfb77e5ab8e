/* Real endpoints at an iroh relay in memory, which can misbehave. The tests skip time. */
#include "relay/iroh.h"

#include "../../fuzz/mock_clock.inc.h"
#include "../quic/quic_pair.h"
#include "quic/endpoint_int.h"
#include "relay/iroh_carrier.h"
#include "relay/iroh_wire.h"
#include "relay/relay_int.h"

#define URL "https://relay.example/"
#define BYTES(text) ((struct slice){(const uint8_t *)(text), sizeof(text) - 1})

/* A node, and its only connection to the server. */
static struct iroh_socket {
    struct peer p;
    struct relay *relay;
    struct iroh_carrier carrier;
    const struct iroh_socket_ops *ops; /* NULL: closed */
    void *arg;
    bool is_logged_in;
    unsigned opens;
    struct node_id
        listed_id;    /* the id under which the server routes the node */
    struct buf inbox; /* sized frames */
    struct defer delivery;
} resident, visitor; /* only `resident` has a home relay */

static struct loop *loop;
static const char *announced_url;
static enum { HONEST, DOWN, MUTE, REFUSING, GARBLING } behaviour;

/* ---- the server -----------------------------------------------------------*/

static void post_frame(struct iroh_socket *s, struct slice frame)
{
    CHECK_OK(buf_add_sized(&s->inbox, frame.ptr, frame.len));
    loop_defer(loop, &s->delivery);
}

static void deliver_inbox(struct defer *d)
{
    struct iroh_socket *s = LIST_ENTRY(d, struct iroh_socket, delivery);
    struct buf inbox = s->inbox;
    struct slice frame;
    struct cursor c;

    buf_init(&s->inbox, SIZE_MAX);
    if (behaviour == DOWN && s->ops != NULL)
        s->ops->failed("relay.example is down", s->arg);
    cursor_init(&c, inbox.ptr, inbox.len);
    while (s->ops != NULL && behaviour != MUTE &&
           cursor_sized(&c, SIZE_MAX, &frame))
        s->ops->message(frame, s->arg);
    buf_clear(&inbox);
}

static void post_datagram(struct iroh_socket *to, const struct node_id *source,
                          struct slice datagram)
{
    struct buf frame;

    buf_init(&frame, SIZE_MAX);
    CHECK_OK(iroh_put_datagram(&frame, source, datagram));
    frame.ptr[0] = IROH_FRAME_DATAGRAM;
    post_frame(to, fuzz_bytes(&frame));
    buf_clear(&frame);
}

static bool serve_frame(struct iroh_socket *s, struct slice frame,
                        size_t unsent_max)
{
    struct iroh_socket *other = s == &resident ? &visitor : &resident;

    /* Each transfer begins with these bytes. */
    CHECK(memmem(frame.ptr, frame.len, pattern(), 16) == NULL);
    s->is_logged_in = true;
    if (frame.ptr[0] == IROH_FRAME_LOGIN)
        post_frame(s,
                   behaviour == REFUSING ? BYTES("\3\4no\33\n") : BYTES("\2"));
    else if (frame.ptr[0] == IROH_FRAME_PING)
        post_frame(s,
                   behaviour == GARBLING ? BYTES("\6") : BYTES("\12anything"));
    else if (frame.ptr[0] == IROH_FRAME_SEND && other->is_logged_in &&
             memcmp(frame.ptr + 1, other->listed_id.b, NODE_ID_LEN) == 0)
        post_datagram(other, &s->listed_id,
                      fuzz_after(frame, IROH_SEND_HEAD_LEN));
    return true;
}

static enum err open_socket(const char *url, bool is_home,
                            const struct iroh_socket_ops *ops, void *ops_arg,
                            void *arg, struct iroh_socket **out)
{
    struct iroh_socket *s = *out = arg;

    CHECK(s->ops == NULL && is_home == (s == &resident));
    s->ops = ops;
    s->arg = ops_arg;
    s->opens++;
    post_frame(s, BYTES("\0a random value.."));
    return ERR_OK;
}

static void close_socket(struct iroh_socket *s)
{
    s->ops = NULL;
    s->is_logged_in = false;
    buf_clear(&s->inbox);
    loop_defer_cancel(&s->delivery);
}

/* ---- the nodes ------------------------------------------------------------*/

static bool is_never(const struct node_id *node, void *arg)
{
    return false;
}

static bool has_no_hop(const struct node_id *target, bool has_addrs, void *arg)
{
    return false;
}

static bool has_no_tunnel(const struct addr *addrs, size_t len, void *arg)
{
    return false;
}

static size_t list_no_address(struct addr *out, size_t max, void *arg)
{
    return 0;
}

static const char *find_url(const struct node_id *peer, void *arg)
{
    return arg == &visitor ? announced_url : NULL;
}

static void open_node(struct iroh_socket *s, uint8_t seed, const char *home_url)
{
    struct relay_config cfg = {.loop = loop,
                               .may_reach = has_no_hop,
                               .is_direct = is_never,
                               .own = list_no_address,
                               .is_member = is_never,
                               .has_tunnel = has_no_tunnel,
                               .find_iroh_url = find_url,
                               .arg = s};

    memset(s, 0, sizeof *s);
    s->carrier =
        (struct iroh_carrier){open_socket, serve_frame, close_socket, s};
    s->delivery.fn = deliver_inbox;
    buf_init(&s->inbox, SIZE_MAX);
    peer_open(&s->p, loop, seed);
    s->listed_id = cfg.self = s->p.key.id;
    CHECK_OK(relay_new(&cfg, &s->relay));
    CHECK_OK(iroh_start(
        s->relay, &(struct iroh_config){&s->carrier, &s->p.key, home_url}));
    relay_attach(s->relay, s->p.q);
}

static void close_node(struct iroh_socket *s)
{
    peer_close(&s->p);
    CHECK(s->ops == NULL);
    iroh_stop(s->relay);
    relay_free(s->relay);
}

static struct iroh_status status_of(const struct iroh_socket *s)
{
    struct iroh_status all[IROH_SERVERS_MAX];

    CHECK_EQ_U64(iroh_list(s->relay, all), 1);
    return all[0];
}

static void open_nodes(void)
{
    log_setup(LOG_OFF, LOG_TEXT);
    CHECK_OK(loop_new(&loop));
    behaviour = HONEST;
    announced_url = URL;
    open_node(&resident, 1, URL);
    open_node(&visitor, 2, "");
    RUN_UNTIL(loop, status_of(&resident).state == IROH_CONNECTED);
}

static void close_nodes(void)
{
    close_node(&visitor);
    close_node(&resident);
    loop_free(loop);
}

static enum err dial_by_id(struct iroh_socket *from,
                           const struct iroh_socket *to)
{
    return peer_try_dial(&from->p, &to->listed_id, NULL, 0, PAIR_ALPN, 30000);
}

static void skip_seconds(unsigned seconds)
{
    for (unsigned i = 0; i < seconds * 20; i++) {
        mock_clock_skip(50);
        /* The kernel does not notice the skip, so QUIC's alarms are triggered here. */
        udp_alarm_postpone(resident.p.q->alarm, 0);
        udp_alarm_postpone(visitor.p.q->alarm, 0);
        loop_run_once(loop, 0);
    }
}

static void check_transfer(struct flow *f)
{
    flow_open(&visitor.p, f, 100000, true);
    RUN_UNTIL(loop, resident.p.flows[0].got == 100000);
    CHECK(!resident.p.flows[0].wrong);
}

static void check_dial_fails(const char *cause)
{
    CHECK_ERR(dial_by_id(&visitor, &resident), ERR_UNREACHABLE);
    CHECK_STR(strstr(visitor.p.em.text, "): ") + 3, cause);
}

static uint64_t count_circuits(const struct iroh_socket *s)
{
    struct relay_stats stats;

    relay_get_stats(s->relay, &stats);
    return stats.ways;
}

static void check_circuits_count_as_one_address(const struct relay *r)
{
    uint8_t first[16], key[16];
    size_t it = 0;
    const struct circuit *ci = map_next(&r->circuits, &it, NULL);

    quic_ip_key(&ci->addr, first);
    while ((ci = map_next(&r->circuits, &it, NULL)) != NULL) {
        quic_ip_key(&ci->addr, key);
        CHECK_MEM(key, sizeof key, first, sizeof first);
    }
}

/* ---- tests ----------------------------------------------------------------*/

TEST(iroh, a_peer_at_the_home_relay_is_not_local_and_can_be_dialled_back)
{
    struct addr remote;

    open_nodes();
    CHECK_OK(dial_by_id(&visitor, &resident));
    RUN_UNTIL(loop, resident.p.accepted == 1);
    conn_remote(resident.p.c, &remote);
    CHECK(quic_detour_kind(&remote) == QUIC_BY_IROH && !addr_is_local(&remote));
    CHECK_STR(iroh_url_of(resident.relay, &remote), URL);
    CHECK_OK(dial_by_id(&resident, &visitor));
    close_nodes();
}

TEST(iroh, a_circuit_cannot_pose_as_one_through_members)
{
    struct addr remote;

    open_nodes();
    CHECK_OK(dial_by_id(&visitor, &resident));
    conn_remote(visitor.p.c, &remote);
    conn_close(visitor.p.c, 0, "");
    addr_set_port(&remote, QUIC_BY_NODES);
    announced_url = NULL;
    CHECK_ERR(peer_try_dial(&visitor.p, &resident.p.key.id, &remote, 1,
                            PAIR_ALPN, 500),
              ERR_TIMEOUT);
    close_nodes();
}

TEST(iroh, a_working_address_keeps_the_relay_out)
{
    open_nodes();
    peer_dial(&visitor.p, &resident.p);
    skip_seconds(10);
    CHECK_EQ_U64(visitor.opens, 0);
    close_nodes();
}

TEST(iroh, a_node_that_is_behind_tries_the_relay_in_its_first_dial)
{
    struct addr mute;
    int fd = mute_socket(&mute);

    open_nodes();
    visitor.p.q->behind_until_ms = UINT64_MAX;
    CHECK_OK(peer_try_dial(&visitor.p, &resident.listed_id, &mute, 1, PAIR_ALPN,
                           5000));
    close_nodes();
    close(fd);
}

/* The other kinds of circuit rely on this series. */
TEST(iroh, the_long_dials_of_a_node_that_is_behind_form_a_series)
{
    struct quic_way ways[QUIC_WAYS_MAX];
    const struct quic_detour *d;

    open_nodes();
    d = &visitor.p.q->detour;
    visitor.p.q->behind_until_ms = UINT64_MAX;
    for (uint64_t ms = 0; ms <= 30000; ms += 15000) {
        CHECK_EQ_U64(d->find(&resident.listed_id, NULL, 0, ways, d->arg), 1);
        CHECK(ways[0].silent_ms >= ms);
        skip_seconds(16);
    }
    close_nodes();
}

TEST(iroh, a_connection_survives_an_outage_of_the_server)
{
    struct flow f;

    open_nodes();
    CHECK_OK(dial_by_id(&visitor, &resident));
    RUN_UNTIL(loop, resident.p.accepted == 1);
    behaviour = DOWN;
    deliver_inbox(&resident.delivery);
    deliver_inbox(&visitor.delivery);
    skip_seconds(3);
    behaviour = HONEST;
    skip_seconds(5);
    check_transfer(&f);
    CHECK_STR(status_of(&resident).error, "");
    close_nodes();
}

TEST(iroh, a_forged_source_id_gets_no_connection)
{
    open_nodes();
    visitor.listed_id = fuzz_key(FUZZ_OTHER)->id;
    if (dial_by_id(&visitor, &resident) == ERR_OK)
        RUN_UNTIL(loop, visitor.p.conns_closed + resident.p.accepted > 0);
    CHECK_EQ_U64(resident.p.accepted, 0);
    close_nodes();
}

TEST(iroh, invented_ids_displace_no_peer)
{
    static const uint8_t noise[100];
    struct node_addr found;
    struct flow f;

    open_nodes();
    CHECK_OK(dial_by_id(&visitor, &resident));
    RUN_UNTIL(loop, resident.p.accepted == 1);
    for (unsigned i = 0; i < 3000; i++) {
        struct node_id id = {{(uint8_t)i, (uint8_t)(i >> 8)}};
        struct slice datagram = {noise, i % sizeof noise};

        post_datagram(&resident, &id, datagram);
        post_datagram(&visitor, &id, datagram);
    }
    deliver_inbox(&resident.delivery);
    deliver_inbox(&visitor.delivery);
    CHECK_EQ_U64(count_circuits(&resident), 1 + 128);
    CHECK_EQ_U64(count_circuits(&visitor), 1);
    check_circuits_count_as_one_address(resident.relay);
    node_addr_init(&found, &visitor.p.key.id);
    relay_find(resident.relay, &found);
    CHECK_EQ_U64(found.len, 1);
    check_transfer(&f);
    CHECK(resident.opens == 1 && visitor.opens == 1);
    skip_seconds(65);
    CHECK_EQ_U64(count_circuits(&resident), 1);
    close_nodes();
}

TEST(iroh, a_dial_reports_the_cause)
{
    open_nodes();
    announced_url = "http://relay.example";
    check_dial_fails("by iroh relay: http://relay.example/ does not use HTTPS, "
                     "which only relay.iroh may omit");
    CHECK_EQ_U64(visitor.opens, 0);
    announced_url = URL;
    behaviour = REFUSING;
    check_dial_fails(
        "by iroh relay: relay.example refuses the login: \"no??\"");
    behaviour = GARBLING;
    check_dial_fails("by iroh relay: relay.example sent a malformed frame");
    close_nodes();
}

TEST(iroh, only_the_home_relay_stays_connected_without_use)
{
    static const uint8_t noise[100];

    open_nodes();
    CHECK_OK(dial_by_id(&visitor, &resident));
    skip_seconds(90);
    CHECK(conn_is_open(visitor.p.c) && visitor.opens == 1);
    conn_close(visitor.p.c, 0, "");
    for (int i = 0; i < 70 && visitor.ops != NULL; i++) {
        post_datagram(&visitor, &resident.listed_id,
                      (struct slice){noise, sizeof noise});
        skip_seconds(1);
    }
    CHECK(status_of(&visitor).state == IROH_IDLE);
    CHECK(resident.ops != NULL && resident.opens == 1);
    CHECK_OK(dial_by_id(&visitor, &resident));
    close_nodes();
}

TEST(iroh, a_silent_server_is_detected)
{
    open_nodes();
    behaviour = MUTE;
    for (int i = 0; i < 35 && *status_of(&resident).error == '\0'; i++)
        skip_seconds(1);
    CHECK_STR(status_of(&resident).error,
              "relay.example has stopped responding");
    skip_seconds(20);
    CHECK_STR(status_of(&resident).error,
              "relay.example did not respond within 15 s");
    close_nodes();
}

TEST(iroh, a_server_that_breaks_each_session_is_retried_with_backoff)
{
    open_nodes();
    behaviour = GARBLING;
    skip_seconds(120);
    CHECK(resident.opens > 5 && resident.opens < 20);
    close_nodes();
}

TEST(iroh, a_second_login_is_reported_until_it_ends)
{
    open_nodes();
    post_frame(&resident, BYTES("\15\1"));
    RUN_UNTIL(loop, status_of(&resident).is_duplicate);
    post_frame(&resident, BYTES("\15\0"));
    RUN_UNTIL(loop, !status_of(&resident).is_duplicate);
    close_nodes();
}

/* Addresses that change under a connection. Between the two ends stands a box
 * that passes datagrams on, as a NAT does, and that can be told to use another
 * socket towards the server, or another address towards the client. */
#include <arpa/inet.h>
#include <string.h>
#include <unistd.h>

#include "quic_pair.h"

#define QUIC_FIRST 1200 /* bytes of a datagram that begins a connection */

struct box {
    int front;    /* towards the client */
    int front2;   /* only sends, as is_iroh says */
    int backs[2]; /* towards the server */
    int back;     /* which of them */
    struct addr front_addr;
    struct addr server;
    struct sockaddr_in client;
    bool has_client, has_answered;
    struct in_addr answer_to; /* 0: where the client sends from */
    ssize_t max_bytes;        /* longer datagrams are lost; 0: none */
    bool drops_all, drops_answers;
    /* Sends the first packet of a connection from one socket and the others from the other
     * one, in both directions, and hears both. */
    bool is_iroh;
    ssize_t last_bytes; /* length of the client's last datagram */
};

static int box_socket(const char *ip, struct addr *out)
{
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    struct sockaddr_in sin;
    socklen_t len = sizeof(sin);
    struct addr a;

    CHECK_OK(addr_parse(ip, &a, NULL));
    CHECK(fd >= 0 && bind(fd, &a.sa, addr_len(&a)) == 0);
    CHECK(getsockname(fd, (struct sockaddr *)&sin, &len) == 0);
    if (out != NULL)
        CHECK_OK(addr_from_sockaddr((struct sockaddr *)&sin, out));
    return fd;
}

static void box_init(struct box *b, const struct addr *server)
{
    *b = (struct box){.server = *server};
    b->front = box_socket("127.0.0.1:0", &b->front_addr);
    b->front2 = box_socket("127.0.0.2:0", NULL);
    b->backs[0] = box_socket("127.0.0.1:0", NULL);
    b->backs[1] = box_socket("127.0.0.2:0", NULL);
}

static void box_clear(struct box *b)
{
    close(b->front);
    close(b->front2);
    close(b->backs[0]);
    close(b->backs[1]);
}

static bool fits(const struct box *b, ssize_t n)
{
    return !b->drops_all && (b->max_bytes == 0 || n <= b->max_bytes);
}

static void answer(struct box *b, const char *bytes, ssize_t n)
{
    int from = b->is_iroh && b->has_answered ? b->front2 : b->front;

    b->has_answered |= n >= QUIC_FIRST;
    if (b->has_client && !b->drops_answers && fits(b, n))
        (void)!sendto(from, bytes, (size_t)n, 0,
                      (const struct sockaddr *)&b->client, sizeof(b->client));
}

static void box_turn(struct box *b)
{
    char bytes[65536];
    ssize_t n;

    for (;;) {
        struct sockaddr_in from;
        socklen_t len = sizeof(from);

        n = recvfrom(b->front, bytes, sizeof(bytes), 0,
                     (struct sockaddr *)&from, &len);
        if (n <= 0)
            break;
        b->last_bytes = n;
        b->client = from;
        b->has_client = true;
        if (b->answer_to.s_addr != 0)
            b->client.sin_addr = b->answer_to;
        if (fits(b, n))
            (void)!sendto(b->backs[b->back], bytes, (size_t)n, 0, &b->server.sa,
                          addr_len(&b->server));
        /* The first ones only ask whether somebody is there. */
        if (b->is_iroh && n >= QUIC_FIRST)
            b->back = 1;
    }
    /* What comes to the one not used any more is lost, as behind a NAT. */
    while ((n = recv(b->backs[1 - b->back], bytes, sizeof(bytes), 0)) > 0)
        if (b->is_iroh)
            answer(b, bytes, n);
    while ((n = recv(b->backs[b->back], bytes, sizeof(bytes), 0)) > 0)
        answer(b, bytes, n);
}

#define RUN_BOX_UNTIL(loop, box, cond)                                         \
    do {                                                                       \
        uint64_t until_ = clock_mono_ms() + UNTIL_MS;                          \
        while (!(cond)) {                                                      \
            loop_run_once((loop), 1);                                          \
            box_turn(box);                                                     \
            if (clock_mono_ms() > until_)                                      \
                test_fail(__FILE__, __LINE__, "never came true: %s", #cond);   \
        }                                                                      \
    } while (0)

/* `max_udp_payload` is that of the server; 0: the default. */
static struct pair *pair_through_box(struct box *b, const char *client_listens,
                                     bool is_iroh, size_t max_udp_payload)
{
    struct pair *p = calloc(1, sizeof(*p));
    struct quic_config ca, cb;
    struct addr listen;

    CHECK(p != NULL);
    pair_defaults(p, &ca, &cb);
    CHECK_OK(addr_parse(client_listens, &listen, NULL));
    if (max_udp_payload != 0)
        cb.max_udp_payload = max_udp_payload;
    peer_open_with(&p->b, &cb);
    ca.listen = &listen;
    peer_open_with(&p->a, &ca);
    box_init(b, &p->b.addr);
    b->is_iroh = is_iroh;
    CHECK_OK(quic_dial(p->a.q, &p->b.key.id, &b->front_addr, 1, PAIR_ALPN,
                       10000, peer_on_dialled, &p->a, NULL));
    RUN_BOX_UNTIL(p->loop, b, p->a.dialled && p->b.accepted == 1);
    CHECK_OK(p->a.status);
    return p;
}

static struct pair *pair_through(struct box *b, const char *client_listens)
{
    return pair_through_box(b, client_listens, false, 0);
}

static struct addr remote_of(const struct conn *c)
{
    struct addr a;

    conn_remote(c, &a);
    return a;
}

TEST(move, both_ends_may_change_their_addresses_during_the_handshake)
{
    struct box b;
    struct pair *p = pair_through_box(&b, "127.0.0.1:0", true, 0);
    struct flow f;

    p->b.next = (struct flow){.to_send = 300000, .finish = true, .reply = true};
    flow_open(&p->a, &f, 300000, true);
    RUN_BOX_UNTIL(p->loop, &b, f.closed);
    CHECK_ERR(f.err, ERR_OK);
    CHECK_EQ_U64(f.got, 300000);
    box_clear(&b);
    pair_free(p);
}

TEST(move, a_client_that_comes_from_another_address_is_followed)
{
    struct box b;
    struct pair *p = pair_through(&b, "127.0.0.1:0");
    struct addr before = remote_of(p->b.c);
    struct flow f;

    p->b.next = (struct flow){.to_send = 300000, .finish = true, .reply = true};
    flow_open(&p->a, &f, 2000000, true);
    RUN_BOX_UNTIL(p->loop, &b,
                  p->b.flows_len == 1 && p->b.flows[0].got > 100000);
    b.back = 1;
    RUN_BOX_UNTIL(p->loop, &b, f.closed && p->b.flows[0].closed);
    CHECK_ERR(f.err, ERR_OK);
    CHECK(!f.wrong && !p->b.flows[0].wrong);
    CHECK_EQ_U64(f.got, 300000);
    CHECK_EQ_U64(p->b.accepted, 1);
    CHECK(remote_of(p->b.c).in.sin_addr.s_addr != before.in.sin_addr.s_addr);
    box_clear(&b);
    pair_free(p);
}

static bool is_seen_at(const struct conn *c, const struct addr *a)
{
    struct addr remote = remote_of(c);

    return addr_equal(&remote, a);
}

/* ngtcp2 restarts path MTU discovery when the client returns before its new address is
 * validated. */
TEST(move, a_client_may_return_to_its_address_at_any_payload_limit)
{
    static const size_t limits[] = {1200, 1201, 1452, 65527};

    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        struct box b;
        struct pair *p = pair_through_box(&b, "127.0.0.1:0", false, limits[i]);
        struct addr first = remote_of(p->b.c);
        struct flow f;

        p->b.next = (struct flow){.finish = true, .reply = true};
        flow_open(&p->a, &f, 1000, true);
        RUN_BOX_UNTIL(p->loop, &b, f.closed);
        conn_set_keep_alive(p->a.c, 10);
        b.back = 1;
        b.drops_answers = true;
        RUN_BOX_UNTIL(p->loop, &b, !is_seen_at(p->b.c, &first));
        b.back = 0;
        b.drops_answers = false;
        RUN_BOX_UNTIL(p->loop, &b, is_seen_at(p->b.c, &first));

        p->b.next.to_send = 100000;
        flow_open(&p->a, &f, 1000, true);
        RUN_BOX_UNTIL(p->loop, &b, f.closed);
        CHECK_ERR(f.err, ERR_OK);
        CHECK_EQ_U64(f.got, 100000);
        box_clear(&b);
        pair_free(p);
    }
}

TEST(move, an_idle_client_is_followed_by_its_keep_alive)
{
    struct box b;
    struct pair *p = pair_through(&b, "127.0.0.1:0");
    struct addr before = remote_of(p->b.c);

    conn_set_keep_alive(p->a.c, 50);
    b.back = 1;
    RUN_BOX_UNTIL(p->loop, &b,
                  remote_of(p->b.c).in.sin_addr.s_addr !=
                      before.in.sin_addr.s_addr);
    box_clear(&b);
    pair_free(p);
}

/* The client's own address goes and the kernel picks another one: then replies
 * come to another address of the same socket. */
TEST(move, a_reply_to_another_address_of_ours_is_taken)
{
    struct box b;
    struct pair *p = pair_through(&b, "0.0.0.0:0");
    struct flow f;

    p->b.next = (struct flow){.to_send = 300000, .finish = true, .reply = true};
    CHECK(inet_pton(AF_INET, "127.0.0.3", &b.answer_to) == 1);
    flow_open(&p->a, &f, 300000, true);
    RUN_BOX_UNTIL(p->loop, &b, f.closed);
    CHECK_ERR(f.err, ERR_OK);
    CHECK_EQ_U64(f.got, 300000);
    CHECK_EQ_U64(p->a.conns_closed, 0);
    box_clear(&b);
    pair_free(p);
}

/* As when a VPN comes up under it: what is smaller goes on arriving. */
TEST(move, a_path_that_takes_smaller_packets_than_before_stops_no_stream)
{
    struct box b;
    struct pair *p = pair_through(&b, "127.0.0.1:0");
    struct conn *before = conn_ref(p->a.c);
    struct flow f;

    p->b.next =
        (struct flow){.to_send = 3000000, .finish = true, .reply = true};
    flow_open(&p->a, &f, 3000000, true);
    RUN_BOX_UNTIL(p->loop, &b,
                  p->b.flows_len == 1 && p->b.flows[0].got > 1000000);
    b.max_bytes = 1300;
    RUN_BOX_UNTIL(p->loop, &b, f.closed && p->b.flows[0].closed);
    CHECK_ERR(f.err, ERR_OK);
    CHECK(!f.wrong && !p->b.flows[0].wrong);
    CHECK_EQ_U64(f.got, 3000000);
    CHECK_EQ_U64(p->a.conns_closed, 0);

    /* Whoever dials now gets a connection that looks for the size anew. */
    CHECK_OK(quic_dial(p->a.q, &p->b.key.id, &b.front_addr, 1, PAIR_ALPN, 10000,
                       peer_on_dialled, &p->a, NULL));
    RUN_BOX_UNTIL(p->loop, &b, p->a.dials_done == 2);
    CHECK_OK(p->a.status);
    CHECK(p->a.c != before);
    conn_unref(before);
    box_clear(&b);
    pair_free(p);
}

/* Were the last packets large? Asks again after each 10 MB. */
static bool sends_large(const struct conn *c, struct conn_stats *last)
{
    struct conn_stats now;
    uint64_t bytes, packets;

    conn_get_stats(c, &now);
    bytes = now.bytes_tx - last->bytes_tx;
    packets = now.packets_tx - last->packets_tx;
    if (bytes < 10000000)
        return false;
    *last = now;
    return bytes / packets > 20000;
}

/* As when the peer's machine is suspended: its silence tells nothing about the
 * size that the path carries. */
TEST(move, large_packets_are_sent_again_after_a_silence)
{
    struct box b;
    struct pair *p = pair_through(&b, "127.0.0.1:0");
    struct conn_stats last;
    struct flow f;

    flow_open(&p->a, &f, UINT64_C(1) << 40, true);
    conn_get_stats(p->a.c, &last);
    RUN_BOX_UNTIL(p->loop, &b, sends_large(p->a.c, &last));
    b.drops_all = true;
    RUN_BOX_UNTIL(p->loop, &b, b.last_bytes == 1200);
    b.drops_all = false;
    conn_get_stats(p->a.c, &last);
    RUN_BOX_UNTIL(p->loop, &b, sends_large(p->a.c, &last));
    CHECK(!p->b.flows[0].wrong);
    box_clear(&b);
    pair_free(p);
}

/* The source `dht`, with a DHT of one node and a DNS server on loopback. */
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../dht/responder.h"
#include "crypto/sha1.h"
#include "discovery/pkarr.h"
#include "dns_server.h"
#include "watch.h"

static const struct dns_rule rules[] = {
    {"router.example", DNS_A, DNS_DATA, "127.0.0.1", 60},
    {NULL},
};

struct dht_rig {
    struct watch w;
    struct dns_server dns;
    int fd;
    struct poller *poller;
    struct key other;
    struct responder ours, theirs; /* one node, by the target of the query */
    uint16_t moves;
};

static void on_query(struct poller *p, void *arg)
{
    struct dht_rig *r = arg;
    uint8_t bytes[KRPC_MAX_DATAGRAM], own[SHA1_LEN];
    struct addr from;
    socklen_t len = sizeof from;
    ssize_t n = recvfrom(r->fd, bytes, sizeof bytes, 0, &from.sa, &len);
    struct slice query = {bytes, (size_t)n}, target;
    struct buf out;

    if (n < 0)
        return;
    CHECK_OK(sha1_bytes(r->w.key.id.b, NODE_ID_LEN, own));
    target = responder_string(bencode_get(query, "a"), "target");
    responder_respond(memcmp(target.ptr, own, SHA1_LEN) == 0 ? &r->ours
                                                             : &r->theirs,
                      query, NULL, 0, &out);
    CHECK(sendto(r->fd, out.ptr, out.len, 0, &from.sa, len) > 0);
    buf_clear(&out);
}

static void rig_open(struct dht_rig *r, const char *host)
{
    char entry[64];
    struct addr at;
    socklen_t len = sizeof at;

    memset(r, 0, sizeof *r);
    watch_open(&r->w);
    key_generate(&r->other);
    dns_server_start(&r->dns, r->w.loop, rules);
    r->fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    CHECK_OK(addr_parse("127.0.0.1:0", &at, NULL));
    CHECK(r->fd >= 0 && bind(r->fd, &at.sa, addr_len(&at)) == 0 &&
          getsockname(r->fd, &at.sa, &len) == 0);
    CHECK_OK(poller_new(r->w.loop, r->fd, on_query, r, &r->poller));
    poller_want(r->poller, true, false);
    snprintf(entry, sizeof entry, "%s:%u", host, addr_port(&at));
    CHECK_OK(watch_start(
        &r->w, &dht_source,
        (struct discovery_config){.bootstrap = (const char *const[]){entry},
                                  .bootstrap_len = 1,
                                  .key = &r->w.key,
                                  .dns_servers = &r->dns.addr,
                                  .dns_servers_len = 1},
        NULL));
}

static void rig_close(struct dht_rig *r)
{
    poller_free(r->poller);
    close(r->fd);
    dns_server_stop(&r->dns);
    watch_close(&r->w);
}

static struct addr address(uint16_t port)
{
    struct addr a;

    CHECK_OK(
        addr_parse("[2001:db8:1111:2222:3333:4444:5555:6666]:1", &a, NULL));
    addr_set_port(&a, port);
    return a;
}

static void move(struct dht_rig *r)
{
    struct addr a = address(++r->moves);

    discovery_announce(r->w.d, &a, 1);
}

static void offer(struct dht_rig *r, int64_t seq, const struct key *signer)
{
    struct addr a = address((uint16_t)seq);

    r->theirs.item.seq = seq;
    pkarr_write(&r->other.id, &a, 1, "", &r->theirs.item);
    dht_item_sign(&r->theirs.item, signer);
}

/* A publication of new addresses repeats the recent lookups. Returns the port at
 * which the other node is seen afterwards. */
static uint16_t look_up_again(struct dht_rig *r)
{
    uint64_t runs = watch_status(&r->w).runs;

    move(r);
    WATCH_UNTIL(&r->w, watch_status(&r->w).runs >= runs + 2);
    loop_run_once(r->w.loop, 0);
    return addr_port(&r->w.last.node.addrs[0]);
}

TEST(dht, a_sighting_is_replaced_only_by_a_newer_item_of_its_owner)
{
    struct dht_rig r;

    rig_open(&r, "router.example");
    offer(&r, 20, &r.other);
    discovery_resolve(r.w.d, &r.other.id);
    WATCH_UNTIL(&r.w, r.w.seen == 1);
    CHECK(node_id_equal(&r.w.last.node.id, &r.other.id));
    offer(&r, 10, &r.other);
    CHECK_EQ_U64(look_up_again(&r), 20);
    offer(&r, 30, &r.other);
    CHECK_EQ_U64(look_up_again(&r), 30);
    offer(&r, 40, &r.w.key);
    move(&r);
    WATCH_UNTIL(&r.w, watch_status(&r.w).state == DISCOVERY_FAILED);
    CHECK_EQ_U64(watch_status(&r.w).faults[DISCOVERY_FAULT_MALFORMED], 1);
    CHECK_EQ_U64(r.w.seen, 2);
    /* The source recovers from the failed lookup without another request. */
    offer(&r, 50, &r.other);
    WATCH_UNTIL(&r.w, r.w.seen == 3);
    CHECK_EQ_U64(watch_status(&r.w).state, DISCOVERY_RUNNING);
    rig_close(&r);
}

TEST(dht, the_best_addresses_replace_an_item_from_a_clock_that_was_ahead)
{
    struct addr addrs[NODE_ADDR_MAX];
    struct dht_rig r;
    struct txt txt;

    rig_open(&r, "127.0.0.1");
    r.ours.item = (struct dht_item){.seq = INT64_MAX - 9, .len = 1};
    dht_item_sign(&r.ours.item, &r.w.key);
    for (uint16_t i = 0; i < NODE_ADDR_MAX; i++)
        addrs[i] = address((uint16_t)(60000 - i));
    discovery_announce(r.w.d, addrs, NODE_ADDR_MAX);
    WATCH_UNTIL(&r.w, watch_status(&r.w).is_announced);
    CHECK(r.ours.item.seq == INT64_MAX - 8);
    CHECK_OK(pkarr_read(&r.ours.item, &txt));
    CHECK_EQ_U64(txt.addrs_len, PKARR_MAX_ADDRS);
    for (size_t i = 0; i < txt.addrs_len; i++)
        CHECK(addr_equal(&txt.addrs[i], &addrs[i]));
    rig_close(&r);
}

TEST(dht, a_publication_waits_for_the_name_of_an_entry_point)
{
    struct dht_rig r;

    rig_open(&r, "router.example");
    move(&r);
    WATCH_UNTIL(&r.w, watch_status(&r.w).is_announced);
    CHECK(uv_udp_recv_stop(&r.dns.udp) == 0);
    move(&r);
    /* These lookups need more round trips to the known node than the publication. */
    for (int i = 0; i < 4; i++) {
        uint64_t runs = watch_status(&r.w).runs;

        key_generate(&r.other);
        discovery_resolve(r.w.d, &r.other.id);
        WATCH_UNTIL(&r.w, watch_status(&r.w).runs > runs);
    }
    CHECK(!watch_status(&r.w).is_announced);
    CHECK(uv_udp_recv_start(&r.dns.udp, dns_alloc, dns_on_question) == 0);
    WATCH_UNTIL(&r.w, watch_status(&r.w).is_announced);
    rig_close(&r);
}

TEST(dht, a_failed_publication_is_reported_and_retried)
{
    struct dht_rig r;

    rig_open(&r, "127.0.0.1");
    r.ours.refuses_puts = true;
    move(&r);
    WATCH_UNTIL(&r.w, strstr(watch_status(&r.w).error, "has stored") != NULL);
    CHECK(!watch_status(&r.w).is_announced);
    r.ours.refuses_puts = false;
    WATCH_UNTIL(&r.w, watch_status(&r.w).state == DISCOVERY_RUNNING);
    CHECK(watch_status(&r.w).is_announced);
    rig_close(&r);
}

TEST(dht, an_unknown_entry_point_is_reported)
{
    struct dht_rig r;

    rig_open(&r, "missing.example");
    move(&r);
    WATCH_UNTIL(&r.w, watch_status(&r.w).state == DISCOVERY_FAILED);
    CHECK(strstr(watch_status(&r.w).error, "resolves") != NULL);
    rig_close(&r);
}

TEST(dht, invalid_entry_points_are_refused)
{
    static const char *const invalid[] = {"router.example", "[::1]:6881",
                                          "0.0.0.0:6881", "192.0.2.1:0"};
    struct discovery_config cfg = {.is_enabled[DISCOVERY_DHT] = true};

    CHECK_ERR(discovery_check(&cfg, NULL), ERR_INVALID);
    cfg.bootstrap_len = 1;
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        cfg.bootstrap = &invalid[i];
        CHECK_ERR(discovery_check(&cfg, NULL), ERR_INVALID);
    }
}

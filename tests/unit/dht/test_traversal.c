/* Traversals of a DHT in virtual time. No datagram leaves the process. */
#include <stdlib.h>

#include "crypto/sha1.h"
#include "dht/traversal.h"
#include "responder.h"

#define NODES 4000
#define BUCKET 8
#define FIRST_IP UINT32_C(0xc6120000) /* 198.18.0.0 */

/* nodes[0] is the closest to the target, and the last one is the entry point. */
static struct {
    struct key key;
    uint8_t target[KRPC_ID_LEN];
    struct responder nodes[NODES];
    bool is_offline[NODES];
    size_t step; /* a node refers to nodes this much closer; 0: half as far */
    uint64_t now_ms;
    size_t queries, forged;
} w;

static void world_init(void)
{
    memset(&w, 0, sizeof w);
    key_from_seed((const uint8_t[KEY_SEED_LEN]){1}, &w.key);
    CHECK_OK(sha1_bytes(w.key.id.b, NODE_ID_LEN, w.target));
    for (uint32_t i = 0; i < NODES; i++) {
        struct dht_node *n = &w.nodes[i].node;

        memcpy(n->id, w.target, KRPC_ID_LEN);
        n->id[0] ^= (uint8_t)(i >> 8);
        n->id[1] ^= (uint8_t)i;
        n->addr.in.sin_family = AF_INET;
        n->addr.in.sin_addr.s_addr = htonl(FIRST_IP + i);
        n->addr.in.sin_port = htons(6881);
    }
}

static void deliver(struct traversal *t, const struct addr *to,
                    const struct krpc_datagram *query)
{
    size_t at = ntohl(to->in.sin_addr.s_addr) - FIRST_IP, first;
    struct dht_node closer[BUCKET];
    struct buf response;

    CHECK(at < NODES);
    w.queries++;
    if (w.is_offline[at])
        return;
    first = w.step > 0 ? at - w.step : at / 2;
    if (first < BUCKET)
        first = 0; /* a node knows all its neighbours */
    for (size_t i = 0; i < BUCKET; i++)
        closer[i] = w.nodes[first + i].node;
    responder_respond(&w.nodes[at], (struct slice){query->bytes, query->len},
                      closer, BUCKET, &response);
    w.forged +=
        traversal_receive(t, to, (struct slice){response.ptr, response.len}) ==
        ERR_AUTH;
    buf_clear(&response);
}

static void run(struct traversal *t)
{
    struct krpc_datagram query;
    struct addr to;
    uint64_t next_ms = w.now_ms;

    do {
        w.now_ms = next_ms;
        while (traversal_next(t, w.now_ms, &to, &query))
            deliver(t, &to, &query);
        next_ms = traversal_deadline(t, w.now_ms);
        CHECK(next_ms > w.now_ms);
    } while (next_ms != TRAVERSAL_DONE);
}

static struct traversal *begin(void)
{
    struct traversal *t = NULL;

    CHECK_OK(traversal_new(&w.key.id, w.now_ms, &t));
    traversal_add(t, &w.nodes[NODES - 1].node.addr, NULL);
    return t;
}

static struct traversal *search(void)
{
    struct traversal *t = begin();

    run(t);
    return t;
}

static struct dht_item item_of(int64_t seq, const struct key *key)
{
    struct dht_item item = {.seq = seq, .len = KRPC_MAX_VALUE};

    dht_item_sign(&item, key);
    return item;
}

TEST(traversal, an_item_is_stored_at_the_closest_nodes_that_are_online)
{
    struct dht_node closest[TRAVERSAL_REPLICAS];
    struct dht_item item;
    struct traversal *t;

    world_init();
    for (size_t i = 1; i < NODES - 1; i += 2)
        w.is_offline[i] = true;
    t = search();
    CHECK(traversal_item(t) == NULL);
    item = item_of(5, &w.key);
    traversal_put(t, &item);
    run(t);
    CHECK_EQ_U64(traversal_closest(t, closest), TRAVERSAL_REPLICAS);
    for (size_t i = 0; i < TRAVERSAL_REPLICAS; i += 2)
        CHECK(w.nodes[i].item.seq == 5);
    traversal_free(t);
    t = search();
    CHECK(traversal_item(t) != NULL && traversal_item(t)->seq == 5);
    traversal_free(t);
}

TEST(traversal, old_and_forged_items_are_ignored)
{
    struct traversal *t;
    struct key other;

    world_init();
    key_generate(&other);
    for (size_t i = 0; i < NODES; i++)
        w.nodes[i].item = i == 0 ? item_of(4, &w.key) : w.nodes[0].item;
    w.nodes[1].item = item_of(9, &other);
    w.nodes[2].item.seq = 9;
    w.nodes[3].item = item_of(9, &w.key);
    w.nodes[3].item.value[0] ^= 1;
    w.nodes[4].item = item_of(5, &w.key);
    t = search();
    CHECK(traversal_item(t) != NULL && traversal_item(t)->seq == 5);
    CHECK_EQ_U64(w.forged, 3);
    traversal_free(t);
}

TEST(traversal, endless_referrals_cost_bounded_queries_and_time)
{
    world_init();
    w.step = BUCKET;
    traversal_free(search());
    CHECK_EQ_U64(w.queries, TRAVERSAL_MAX_QUERIES);

    /* Half of the nodes are offline. */
    world_init();
    w.step = BUCKET + 1;
    for (size_t i = 0; i < NODES; i++)
        w.is_offline[i] = i % 2 == 0;
    traversal_free(search());
    CHECK(w.queries <= TRAVERSAL_MAX_QUERIES);
    CHECK(w.now_ms <= TRAVERSAL_SEARCH_MS + TRAVERSAL_QUERY_MS);
}

TEST(traversal, only_the_queried_node_can_respond_and_not_with_local_addresses)
{
    static const char *const referred[] = {
        "127.0.0.1:53", "10.0.0.1:53",  "169.254.0.1:53", "224.0.0.1:53",
        "0.0.0.0:53",   "198.18.0.1:0", "198.18.0.2:1",   "198.18.0.2:2"};
    struct dht_node nodes[BUCKET] = {0};
    struct krpc_datagram query;
    struct traversal *t;
    struct slice bytes;
    struct buf response;
    struct addr to;
    size_t queries = 0;

    world_init();
    for (size_t i = 0; i < BUCKET; i++)
        CHECK_OK(addr_parse(referred[i], &nodes[i].addr, NULL));
    t = begin();
    CHECK(traversal_next(t, 0, &to, &query));
    responder_respond(&w.nodes[NODES - 1],
                      (struct slice){query.bytes, query.len}, nodes, BUCKET,
                      &response);
    bytes = (struct slice){response.ptr, response.len};
    CHECK_ERR(traversal_receive(t, &w.nodes[0].node.addr, bytes),
              ERR_NOT_FOUND);
    response.ptr[response.len - strlen("x1:y1:re")] ^= 1; /* the transaction */
    CHECK_ERR(traversal_receive(t, &to, bytes), ERR_NOT_FOUND);
    response.ptr[response.len - strlen("x1:y1:re")] ^= 1;
    CHECK_OK(traversal_receive(t, &to, bytes));
    CHECK_ERR(traversal_receive(t, &to, bytes), ERR_NOT_FOUND);
    /* What remains: the entry point again, and one port of 198.18.0.2. */
    while (traversal_next(t, 0, &to, &query)) {
        CHECK(addr_equal(&to, &nodes[6].addr) ||
              addr_equal(&to, &w.nodes[NODES - 1].node.addr));
        queries++;
    }
    CHECK_EQ_U64(queries, 2);
    buf_clear(&response);
    traversal_free(t);
}

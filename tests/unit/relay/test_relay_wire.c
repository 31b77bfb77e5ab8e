/* The wire format of circuit requests and responses. */
#include "relay/relay_int.h"
#include "test.h"

static struct node_id node(uint8_t n)
{
    uint8_t seed[KEY_SEED_LEN] = {n};
    struct key key;

    key_from_seed(seed, &key);
    return key.id;
}

TEST(relay_wire, a_request_is_read_once_it_is_complete)
{
    struct relay_request in = {.target = node(1),
                               .hops_left = 3,
                               .passed = {node(2), node(3)},
                               .passed_len = 2};
    struct relay_request out;
    struct buf b;
    size_t used;

    buf_init(&b, SIZE_MAX);
    CHECK_OK(relay_put_request(&b, &in));
    for (size_t i = 0; i < b.len; i++) {
        CHECK_OK(relay_read_request(b.ptr, i, &out, &used));
        CHECK_EQ_U64(used, 0);
    }
    CHECK_OK(buf_add_u8(&b, 7)); /* a byte after the request */
    CHECK_OK(relay_read_request(b.ptr, b.len, &out, &used));
    CHECK_EQ_U64(used, b.len - 1);
    CHECK(node_id_equal(&out.target, &in.target) && out.hops_left == 3 &&
          out.passed_len == 2 && node_id_equal(&out.passed[1], &in.passed[1]));
    buf_clear(&b);
}

TEST(relay_wire, malformed_requests_are_rejected)
{
    struct relay_request in = {.target = node(1), .hops_left = 3};
    struct relay_request out;
    struct buf b;
    size_t used;

    buf_init(&b, SIZE_MAX);
    CHECK_OK(relay_put_request(&b, &in)); /* without an origin */
    CHECK_ERR(relay_read_request(b.ptr, b.len, &out, &used), ERR_PROTO);
    b.ptr[b.len - 1] = RELAY_MAX_HOPS + 2;
    CHECK_ERR(relay_read_request(b.ptr, b.len, &out, &used), ERR_PROTO);
    b.ptr[0] = 2; /* a later version */
    CHECK_ERR(relay_read_request(b.ptr, b.len, &out, &used), ERR_PROTO);
    buf_clear(&b);
}

TEST(relay_wire, only_an_acceptance_lists_the_hops)
{
    struct node_id hops[RELAY_MAX_HOPS], in[] = {node(4), node(5)};
    enum relay_answer a;
    size_t len, used;
    struct buf b;

    buf_init(&b, SIZE_MAX);
    CHECK_OK(relay_put_response(&b, RELAY_ACCEPTED, in, 2));
    CHECK_OK(relay_read_response(b.ptr, b.len - 1, &a, hops, &len, &used));
    CHECK_EQ_U64(used, 0);
    CHECK_OK(relay_read_response(b.ptr, b.len, &a, hops, &len, &used));
    CHECK(used == b.len && a == RELAY_ACCEPTED && len == 2 &&
          node_id_equal(&hops[1], &in[1]));
    b.len = 0;
    CHECK_OK(relay_put_response(&b, RELAY_LOOP, NULL, 0));
    CHECK_OK(relay_read_response(b.ptr, b.len, &a, hops, &len, &used));
    CHECK(used == 1 && a == RELAY_LOOP && len == 0);
    CHECK_STR(relay_answer_name(a), "loop");
    b.ptr[0] = RELAY_ANSWERS;
    CHECK_ERR(relay_read_response(b.ptr, b.len, &a, hops, &len, &used),
              ERR_PROTO);
    buf_clear(&b);
}

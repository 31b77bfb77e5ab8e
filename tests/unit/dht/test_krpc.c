#include <string.h>

#include "dht/bencode.h"
#include "dht/krpc.h"
#include "test.h"

#define ID "abcdefghij0123456789"

static struct slice text(const char *s)
{
    return (struct slice){(const uint8_t *)s, strlen(s)};
}

TEST(bencode, only_exactly_one_well_formed_value_is_valid)
{
    static const char *const valid[] = {"0:",
                                        "i0e",
                                        "i-7e",
                                        "i9223372036854775807e",
                                        "le",
                                        "d1:ali1edee1:b0:e",
                                        "lllllllllllllllleeeeeeeeeeeeeeee"};
    static const char *const invalid[] = {"",
                                          "e",
                                          "ie",
                                          "i-0e",
                                          "i01e",
                                          "i1",
                                          "i9223372036854775808e",
                                          "2:a",
                                          "01:a",
                                          "-1:",
                                          "18446744073709551617:a",
                                          "l",
                                          "d1:ae",
                                          "di1ei1ee",
                                          "0:0:",
                                          "llllllllllllllllleeeeeeeeeeeeeeeee"};

    for (size_t i = 0; i < sizeof valid / sizeof *valid; i++)
        CHECK(bencode_is_valid(text(valid[i])));
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        CHECK(!bencode_is_valid(text(invalid[i])));
}

TEST(bencode, a_key_is_found_only_at_its_own_level)
{
    struct slice dict = text("d1:ad1:bi1ee2:bbi2e1:bi-3ee");
    int64_t n = 0;

    CHECK(bencode_int(bencode_get(dict, "b"), &n) && n == -3);
    CHECK(bencode_int(bencode_get(bencode_get(dict, "a"), "b"), &n) && n == 1);
    CHECK(!bencode_int(bencode_get(bencode_get(dict, "c"), "b"), &n));
}

TEST(krpc, a_query_is_marked_as_read_only)
{
    static const char want[] =
        "d1:ad2:id20:" ID "6:target20:" ID "e1:q3:get2:roi1e1:t4:abcd1:y1:qe";
    const uint8_t *id = (const uint8_t *)ID;
    struct krpc_query q = {
        .method = KRPC_GET, .transaction = id, .sender = id, .target = id};
    struct krpc_response r;
    struct krpc_datagram d;

    krpc_write(&q, &d);
    CHECK_MEM(d.bytes, d.len, want, strlen(want));
    CHECK_ERR(krpc_read(text(want), &r), ERR_NOT_FOUND);
}

TEST(krpc, invalid_parts_of_a_response_are_absent)
{
    struct krpc_response r;
    char addr[ADDR_TEXT_SIZE];

    CHECK_OK(krpc_read(text("d1:rd2:id20:" ID "5:nodes28:" ID "AAAAAAxx"
                            "3:seqi1e3:sig1:x5:token40:" ID ID
                            "1:v1:xe1:t4:abcd1:y1:re"),
                       &r));
    CHECK(!r.has_item && r.token.len == 0 && r.nodes_len == 1);
    addr_format(&r.nodes[0].addr, addr);
    CHECK_STR(addr, "65.65.65.65:16705");
    CHECK_ERR(krpc_read(text("d1:rd2:id1:xe1:t4:abcd1:y1:re"), &r), ERR_PROTO);
    CHECK_OK(krpc_read(text("d1:eli204e0:e1:t4:abcd1:y1:ee"), &r));
    CHECK(r.is_error);
}

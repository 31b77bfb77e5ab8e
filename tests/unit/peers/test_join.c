#include "peers/membership/join.h"

#include <stdio.h>
#include <string.h>

#include "test.h"

static struct join_code a_code(void)
{
    struct join_code c = {.seed = {1, 2, 3}, .addrs_len = 3};
    uint8_t seed[KEY_SEED_LEN] = {9};
    struct key key;

    key_from_seed(seed, &key);
    c.founder = key.id;
    CHECK_OK(addr_parse("192.0.2.1:8421", &c.addrs[0], NULL));
    CHECK_OK(addr_parse("[2001:db8::1]:8421", &c.addrs[1], NULL));
    CHECK_OK(addr_parse("198.51.100.7:9", &c.addrs[2], NULL));
    return c;
}

TEST(join, a_pasted_code_is_parsed)
{
    struct join_code c = a_code(), got;
    char text[JOIN_CODE_SIZE], pasted[2 * JOIN_CODE_SIZE];
    struct key a, b;

    join_code_format(&c, text);
    CHECK(strncmp(text, "join", 4) == 0);
    snprintf(pasted, sizeof pasted, " %.60s\r\n  %s\n", text, text + 60);
    CHECK_OK(join_code_parse(pasted, &got, NULL));
    CHECK(node_id_equal(&got.founder, &c.founder));
    CHECK(memcmp(got.seed, c.seed, JOIN_SEED_LEN) == 0);
    CHECK_EQ_U64(got.addrs_len, 3);
    CHECK(addr_equal(&got.addrs[1], &c.addrs[1]));
    join_code_key(&c, &a);
    join_code_key(&got, &b);
    CHECK(node_id_equal(&a.id, &b.id));
}

TEST(join, a_truncated_code_is_refused_with_a_reason)
{
    struct join_code c = a_code(), got;
    char text[JOIN_CODE_SIZE];
    struct errmsg em = {0};

    join_code_format(&c, text);
    text[70] = '\0';
    CHECK_ERR(join_code_parse(text, &got, &em), ERR_PARSE);
    CHECK(strstr(em.text, "not a complete invitation") != NULL);
    CHECK_ERR(join_code_parse("", &got, &em), ERR_PARSE);
    CHECK_ERR(join_code_parse("blobabc", &got, &em), ERR_PARSE);
}

TEST(join, the_longest_relay_fits_beside_three_ipv6_addresses)
{
    struct join_code c = a_code(), got;
    char text[JOIN_CODE_SIZE];

    CHECK_OK(addr_parse("[2001:db8::1]:65535", &c.addrs[0], NULL));
    c.addrs[2] = c.addrs[1] = c.addrs[0];
    c.inviter = c.founder;
    memset(c.relay, 'r', sizeof c.relay - 1);
    CHECK(join_code_format(&c, text));
    CHECK_OK(join_code_parse(text, &got, NULL));
    CHECK_STR(got.relay, c.relay);
    CHECK(node_id_equal(&got.inviter, &c.inviter));
}

TEST(join, a_relay_with_a_control_character_is_refused)
{
    struct join_code c = a_code(), got;
    char text[JOIN_CODE_SIZE];

    c.inviter = c.founder;
    snprintf(c.relay, sizeof c.relay, "https://\x1b/");
    CHECK(join_code_format(&c, text));
    CHECK_ERR(join_code_parse(text, &got, NULL), ERR_PARSE);
}

#include "relay/iroh_wire.h"

#include <stdlib.h>
#include <string.h>

#include "relay/iroh_url.h"
#include "test.h"

#define ID "8a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c"

/* Captured from iroh 1.4.1. */
TEST(iroh_wire, the_login_equals_that_of_stock_iroh)
{
    uint8_t seed[KEY_SEED_LEN], challenge[IROH_CHALLENGE_LEN];
    uint8_t login[IROH_LOGIN_LEN];
    struct key key;
    size_t len;
    uint8_t *stock = test_unhex(
        "01" ID "40"
        "4d5e2e27b1f48ba67554ffa68589791ddfec1529574c3f26e4356bc075cee0a3"
        "ddaedea5fb0b3de1359d135dce06aa7f192562e48df781df865c77f1d716f00d",
        &len);

    memset(seed, 1, sizeof seed);
    for (size_t i = 0; i < sizeof challenge; i++)
        challenge[i] = (uint8_t)i;
    key_from_seed(seed, &key);
    iroh_put_login(&key, challenge, login);
    CHECK_MEM(login, sizeof login, stock, len);
    free(stock);
}

TEST(iroh_wire, a_batch_is_split_by_its_segment_size)
{
    static const struct {
        const char *hex, *datagrams[4];
    } cases[] = {{"06" ID "026162636465", {"abcde"}},
                 {"07" ID "0000026162636465", {"ab", "cd", "e"}},
                 {"07" ID "0000006162636465", {"abcde"}},
                 {"07" ID "0001006162636465", {"abcde"}},
                 {"07" ID "000000", {NULL}}};

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct iroh_frame f;
        struct slice d;
        size_t len;
        uint8_t *bytes = test_unhex(cases[i].hex, &len);

        CHECK_OK(iroh_read_frame((struct slice){bytes, len}, &f));
        for (const char *const *want = cases[i].datagrams; *want != NULL;
             want++)
            CHECK(iroh_take_datagram(&f, &d) &&
                  slice_equal(d, slice_of_string(*want)));
        CHECK(!iroh_take_datagram(&f, &d));
        free(bytes);
    }
}

TEST(iroh_wire, wrong_lengths_and_types_are_rejected)
{
    static const char *const cases[] = {"",
                                        "0000",
                                        "0200",
                                        "030561",
                                        ("04" ID "0061"),
                                        ("06" ID),
                                        ("07" ID "0000"),
                                        "0800",
                                        "0900",
                                        "0a",
                                        "0c00",
                                        "0d",
                                        "0e"};

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct iroh_frame f;
        size_t len;
        uint8_t *bytes = test_unhex(cases[i], &len);

        CHECK_ERR(iroh_read_frame((struct slice){bytes, len}, &f), ERR_PROTO);
        free(bytes);
    }
}

TEST(iroh_url, a_url_has_one_canonical_form)
{
    static const char *const cases[][2] = {
        {"HTTPS://Relay.Example", "https://relay.example/"},
        {"https://relay.example.:443/relay", "https://relay.example./"},
        {"http://192.0.2.7:443", "http://192.0.2.7:443/"},
        {"https://[2001:DB8::1]:08443/", "https://[2001:db8::1]:8443/"},
        {"relay.example", ""},
        {"wss://relay.example", ""},
        {"https://", ""},
        {"https://user:secret@relay.example", ""},
        {"https://relay.example/?token=secret", ""},
        {"https://relay.example\r\nCookie", ""},
        {"https://relay.example:", ""},
        {"https://relay.example:+1", ""},
        {"https://relay.example:65536", ""},
        {"https://[2001:db8::1%25eth0]", ""}};

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char url[NODE_ADDR_RELAY_SIZE] = "";

        CHECK_ERR(iroh_url_parse(cases[i][0], url, NULL),
                  *cases[i][1] != '\0' ? ERR_OK : ERR_INVALID);
        CHECK_STR(url, cases[i][1]);
    }
    CHECK(iroh_url_equal("https://a.example.:1/", "https://a.example:1/"));
    CHECK(!iroh_url_equal("https://a.example/", "https://a.example:1/"));
    CHECK(!iroh_url_equal("https://a.example/", "http://a.example/"));
}

/* Compressed Raft messages arrive unchanged, or are rejected. */
#include <string.h>

#include "base/rng.h"
#include "raft/compression.h"
#include "raft/raft_message.h"
#include "test.h"

static struct raft_dictionary sender, receiver;
static struct raft_configuration servers;
static struct buf plain, wire, expanded;

static void begin(void)
{
    buf_init(&plain, SIZE_MAX);
    buf_init(&wire, SIZE_MAX);
    buf_init(&expanded, SIZE_MAX);
    raft_configuration_init(&servers);
}

static void end(void)
{
    buf_clear(&plain);
    buf_clear(&wire);
    buf_clear(&expanded);
    raft_dictionary_clear(&sender);
    raft_dictionary_clear(&receiver);
    raft_configuration_close(&servers);
}

static enum err send_entry(enum raft_entry_type type, struct raft_buffer data)
{
    struct raft_entry e = {.term = 1, .type = type, .buf = data};
    struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES,
        .append_entries = {.term = 1, .entries = &e, .n_entries = 1}};

    plain.len = wire.len = 0;
    CHECK_OK(raft_put_message(&plain, &m));
    return raft_compress(&sender, (struct slice){plain.ptr, plain.len}, &wire);
}

static void send_longer_list(unsigned added)
{
    char address[RAFT_ADDRESS_MAX + 1] = "";
    struct raft_buffer list;

    for (unsigned i = 0; i < added; i++) {
        for (size_t k = 0; k < RAFT_ADDRESS_MAX; k++)
            address[k] = "0123456789abcdef"[rng_u64() % 16];
        CHECK(raft_configuration_add(&servers, servers.n + 1, address,
                                     RAFT_STANDBY) == 0);
    }
    CHECK(raft_configuration_encode(&servers, &list) == 0);
    CHECK_OK(send_entry(RAFT_CHANGE, list));
    raft_free(list.base);
}

static enum err receive(size_t len)
{
    expanded.len = 0;
    return raft_expand(&receiver, (struct slice){wire.ptr, len}, &expanded);
}

static void check_received(void)
{
    CHECK_OK(receive(wire.len));
    CHECK(expanded.len == plain.len &&
          memcmp(expanded.ptr, plain.ptr, plain.len) == 0);
}

TEST(compression, a_list_costs_only_its_new_servers)
{
    static uint8_t command[RAFT_COMPRESS_MAX];

    begin();
    send_longer_list(250);
    check_received();
    CHECK_OK(send_entry(RAFT_COMMAND,
                        (struct raft_buffer){command, sizeof command / 2}));
    check_received();
    CHECK_ERR(
        send_entry(RAFT_COMMAND, (struct raft_buffer){command, sizeof command}),
        ERR_RANGE);
    send_longer_list(1);
    check_received();
    CHECK(wire.len < plain.len / 20);
    end();
}

TEST(compression, truncation_and_a_wrong_dictionary_are_detected)
{
    begin();
    send_longer_list(100);
    check_received();
    send_longer_list(1);
    for (size_t len = 0; len < wire.len; len++)
        CHECK_ERR(receive(len), ERR_PROTO);
    receiver.bytes.ptr[receiver.list_len / 2] ^= 1;
    CHECK_ERR(receive(wire.len), ERR_PROTO);
    receiver.bytes.ptr[receiver.list_len / 2] ^= 1;
    check_received();
    end();
}

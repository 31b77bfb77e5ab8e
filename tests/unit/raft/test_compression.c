/* Compressed Raft messages arrive unchanged, or are rejected. */
#include <string.h>

#include "base/rng.h"
#include "raft/compression.h"
#include "raft/raft_message.h"
#include "test.h"

static struct raft_compressor compressor;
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
    raft_compressor_clear(&compressor);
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
    return raft_compress(&compressor, &sender,
                         (struct slice){plain.ptr, plain.len}, &wire);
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
    struct raft_dictionary other = {0};
    char *digit;

    begin();
    send_longer_list(100);
    check_received();
    /* The other dictionary differs in one digit of one address. */
    digit = memmem(plain.ptr, plain.len, servers.servers[50].address, 16);
    *digit = *digit == '0' ? '1' : '0';
    CHECK_OK(raft_compress(&compressor, &other,
                           (struct slice){plain.ptr, plain.len}, &wire));
    send_longer_list(1);
    for (size_t len = 0; len < wire.len; len++)
        CHECK_ERR(receive(len), ERR_PROTO);
    CHECK_ERR(
        raft_expand(&other, (struct slice){wire.ptr, wire.len}, &expanded),
        ERR_PROTO);
    check_received();
    raft_dictionary_clear(&other);
    end();
}

TEST(compression, streams_with_the_same_history_share_their_results)
{
    enum { STREAMS = 50, LISTS = 6 };
    struct raft_dictionary from[STREAMS] = {0}, to[STREAMS] = {0};
    uint64_t before = compressor.computed;

    begin();
    for (size_t list = 0; list < LISTS; list++) {
        send_longer_list(20);
        /* The odd streams miss the second list, so their next result differs. */
        for (size_t i = 0; i < STREAMS; i += list == 1 ? 2 : 1) {
            wire.len = expanded.len = 0;
            CHECK_OK(raft_compress(&compressor, &from[i],
                                   (struct slice){plain.ptr, plain.len},
                                   &wire));
            CHECK_OK(raft_expand(&to[i], (struct slice){wire.ptr, wire.len},
                                 &expanded));
            CHECK(expanded.len == plain.len &&
                  memcmp(expanded.ptr, plain.ptr, plain.len) == 0);
        }
        if (list == 3)
            raft_compressor_clear(&compressor);
    }
    CHECK_EQ_U64(compressor.computed - before, LISTS + 1);
    for (size_t i = 0; i < STREAMS; i++) {
        CHECK(from[i].bytes == sender.bytes);
        raft_dictionary_clear(&from[i]);
        raft_dictionary_clear(&to[i]);
    }
    end();
}

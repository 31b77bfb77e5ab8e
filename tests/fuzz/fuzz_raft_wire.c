/* links: firn_raft */
/* What another member sends: messages of Raft and answers. What is read must be written
 * and read again alike. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "raft/compression.h"
#include "raft/consensus_int.h"
#include "raft/raft_message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_again(const struct raft_message *m)
{
    struct raft_message back;
    struct buf first, second;
    enum err e;

    buf_init(&first, SIZE_MAX);
    buf_init(&second, SIZE_MAX);
    e = raft_put_message(&first, m);
    assert(e == ERR_OK);
    e = raft_read_message(first.ptr, first.len, &back);
    assert(e == ERR_OK);
    e = raft_put_message(&second, &back);
    assert(e == ERR_OK && first.len == second.len &&
           memcmp(first.ptr, second.ptr, first.len) == 0);
    raft_clear_message(&back);
    buf_clear(&first);
    buf_clear(&second);
}

/* The second round has a dictionary. */
static void check_compression(struct slice input)
{
    struct raft_dictionary sender = {0}, receiver = {0};
    struct raft_compressor c = {0};
    struct buf wire, plain;

    buf_init(&wire, SIZE_MAX);
    buf_init(&plain, RAFT_COMPRESS_MAX);
    for (int i = 0; i < 2 && raft_compress(&c, &sender, input, &wire) == ERR_OK;
         i++) {
        enum err e =
            raft_expand(&receiver, (struct slice){wire.ptr, wire.len}, &plain);

        assert(e == ERR_OK && plain.len == input.len &&
               memcmp(plain.ptr, input.ptr, input.len) == 0);
        wire.len = plain.len = 0;
    }
    if (raft_expand(&receiver, input, &plain) != ERR_OK)
        assert(plain.len == 0);
    raft_compressor_clear(&c);
    raft_dictionary_clear(&sender);
    raft_dictionary_clear(&receiver);
    buf_clear(&wire);
    buf_clear(&plain);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct raft_message m;
    struct raft_response a;
    struct kv_entry e;

    if (raft_read_message(data, len, &m) == ERR_OK) {
        check_again(&m);
        raft_clear_message(&m);
    }
    check_compression((struct slice){data, len});
    if (raft_read_response((struct slice){data, len}, &a) == ERR_OK)
        while (consensus_next_entry(&a.entries, &e))
            assert(e.key.len <= KV_KEY_MAX);
    return 0;
}

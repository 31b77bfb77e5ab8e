/* links: firn_server_nat */
/* The bytes of a malicious WebSocket server. Messages arrive only after a correct upgrade, respect
 * the limit, and do not depend on how the bytes are split.
 *
 * Input: the size of a piece minus one, then the bytes. */
#include "base/minmax.h"
#include "base/rng.h"
#include "fuzz.h"
#include "server/nat/websocket.h"

#define MESSAGE_MAX 300
/* The example in RFC 6455, section 1.3. */
#define NONCE "the sample nonce"
#define ACCEPT "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="

static struct websocket *ws;

MOCK(rng_bytes);
void __wrap_rng_bytes(void *out, size_t len)
{
    REQUIRE(len < sizeof NONCE);
    memcpy(out, NONCE, len);
}

static void on_message(struct slice message, void *arg)
{
    REQUIRE(message.len <= MESSAGE_MAX);
    REQUIRE_OK(buf_add_sized(arg, message.ptr, message.len));
    (void)!websocket_send(ws, slice_of_string("response"));
}

static void receive_all(struct slice in, size_t piece, struct buf *messages)
{
    struct websocket_config cfg = {.authority =
                                       slice_of_string("relay.example"),
                                   .path = "/",
                                   .protocols = "test",
                                   .token = "",
                                   .message_max = MESSAGE_MAX,
                                   .message = on_message,
                                   .arg = messages};
    struct errmsg em = {0};
    enum err e = ERR_OK;

    buf_init(messages, SIZE_MAX);
    REQUIRE_OK(websocket_new(&cfg, &ws));
    while (in.len > 0 && e == ERR_OK) {
        size_t len = (size_t)min_u64(piece, in.len);

        e = websocket_receive(ws, (struct slice){in.ptr, len}, &em);
        in = fuzz_after(in, len);
    }
    REQUIRE((e == ERR_OK) == (*em.text == '\0'));
    websocket_free(ws);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf at_once, split;
    struct slice in;

    if (len == 0)
        return 0;
    in = (struct slice){data + 1, len - 1};
    receive_all(in, SIZE_MAX, &at_once);
    receive_all(in, data[0] + 1u, &split);
    REQUIRE(fuzz_equal(fuzz_bytes(&at_once), fuzz_bytes(&split)));
    REQUIRE(split.len == 0 ||
            memmem(data, len, ACCEPT, strlen(ACCEPT)) != NULL);
    buf_clear(&at_once);
    buf_clear(&split);
    return 0;
}

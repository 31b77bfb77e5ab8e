/* links: firn_relay */
/* The frames that anybody can send in a tunnel. The endpoint gets exactly the complete
 * datagrams, in order, however the bytes are split.
 *
 * Input: the size of a piece (0: the largest), then the bytes. */
#include <sys/socket.h>

#include "mock_relay.inc.h"

#define FRAME_DATAGRAM 1
#define PIECE_MAX 16384

static struct cursor expected;

/* False: no further datagram may be delivered. */
static bool next_datagram(struct slice *out)
{
    uint8_t head[5];

    while (cursor_bytes(&expected, head, sizeof head)) {
        size_t len = (size_t)head[0] | (size_t)head[1] << 8 |
                     (size_t)head[2] << 16 | (size_t)head[3] << 24;

        if (len > DATAGRAM_MAX || !cursor_slice(&expected, len, out))
            return false;
        if (head[4] == FRAME_DATAGRAM)
            return true;
    }
    return false;
}

static void check_datagram(struct slice datagram)
{
    struct slice next = {0};

    REQUIRE(next_datagram(&next) && fuzz_equal(datagram, next));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct relay_stats stats;
    struct slice missed;
    struct relay *r;
    size_t piece;
    int pair[2];

    if (len == 0)
        return 0;
    piece = data[0] > 0 ? data[0] : PIECE_MAX;
    cursor_init(&expected, data + 1, len - 1);
    r = open_relay();
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0);
    relay_tunnel_accept(r, pair[0], (uint8_t[QUIC_DETOUR_ID]){0});
    for (size_t at = 1; at < len; at += piece) {
        if (send(pair[1], data + at, len - at < piece ? len - at : piece,
                 MSG_NOSIGNAL) < 0)
            break;
        loop_run_once(fuzz_loop(), 0);
    }
    close(pair[1]);
    do {
        loop_run_once(fuzz_loop(), 0);
        relay_get_stats(r, &stats);
    } while (stats.ways > 0);
    REQUIRE(!next_datagram(&missed));
    close_relay(r);
    return 0;
}

/* links: firn_daemon */
/* A forwarded call at the member that serves it: the stream becomes an HTTP request, and
 * the HTTP response becomes the stream again. The caller can add no line to the request,
 * and the result does not depend on how the bytes are split.
 *
 * Input: the size of a piece (0: all), the caller's stream with its length as a varint,
 * then the HTTP response. The caller's stream is also tried as a call of a service. */
#include "mock_quic.inc.h"
#include "real_node.inc.h"
#include "server/forward/forward_wire.h"

#define INPUT_MAX 4096 /* fits into the buffer of a socket */

static const struct peer member = {.state = PEER_CONNECTED, .is_member = true};
static int server = -1; /* libmicrohttpd's end of the socket pair */

MOCK(peers_get);
const struct peer *__wrap_peers_get(const struct peers *p,
                                    const struct node_id *id)
{
    return &member;
}

MOCK(MHD_add_connection);
enum MHD_Result __wrap_MHD_add_connection(struct MHD_Daemon *daemon,
                                          MHD_socket fd,
                                          const struct sockaddr *from,
                                          socklen_t from_len)
{
    server = fd;
    return MHD_YES;
}

static void check_request(struct slice call)
{
    static char text[2 * INPUT_MAX];
    static size_t
        own_breaks; /* of the node's own fields; the same in each call */
    ssize_t len = recv(server, text, sizeof text, 0);
    size_t used, breaks = 0, fields = 0;
    struct forward_request r;
    const char *end;

    REQUIRE_OK(forward_read_request(call.ptr, call.len, &r, &used));
    if (len <= 0)
        return;
    end = memmem(text, (size_t)len, "\r\n\r\n", 4);
    REQUIRE(end != NULL);
    for (const char *at = text; at < end; at++)
        breaks += *at == '\r' || *at == '\n' || *at == '\0';
    for (size_t i = 0; i < FORWARD_FIELD_END; i++)
        fields += r.fields.at[i].ptr != NULL;
    if (own_breaks == 0)
        own_breaks = breaks - 2 * fields;
    REQUIRE(breaks == own_breaks + 2 * fields);
    /* Bytes beyond the announced size would be a second request. */
    REQUIRE((size_t)(text + len - (end + 4)) <= r.size);
}

static void respond(const struct mock_stream *s, struct slice response,
                    size_t piece)
{
    while (response.len > 0 && s->ops != NULL) {
        size_t len = piece > 0 && piece < response.len ? piece : response.len;

        REQUIRE(send(server, response.ptr, len, MSG_NOSIGNAL) == (ssize_t)len);
        response = fuzz_after(response, len);
        loop_run_once(real.node->loop, 0);
    }
    shutdown(server, SHUT_WR);
    while (s->ops != NULL)
        loop_run_once(real.node->loop, 100);
}

static struct mock_stream *run_call(struct slice call, struct slice response,
                                    size_t piece)
{
    struct mock_stream *s =
        mock_connect((struct quic_protocol){.alpn = FORWARD_ALPN,
                                            .accept = real.node->calls.accept,
                                            .arg = real.node->calls.arg},
                     false);

    REQUIRE(s != NULL);
    mock_deliver(s, call, piece, true);
    if (server >= 0) {
        check_request(call);
        respond(s, response, piece);
        close(server);
        server = -1;
    }
    REQUIRE(s->is_finished != s->is_reset);
    return s;
}

/* No service is registered, so any name is refused. */
static void run_service_call(struct slice call, size_t piece)
{
    struct mock_stream *s =
        mock_connect((struct quic_protocol){.alpn = FORWARD_SERVICE_ALPN,
                                            .accept = real.node->calls.accept,
                                            .arg = real.node->calls.arg},
                     false);

    REQUIRE(s != NULL);
    mock_deliver(s, call, piece, false);
    mock_deliver(s, (struct slice){0}, 0, true);
    REQUIRE(s->is_reset && s->sent.len == 0 && server < 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct mock_stream *at_once, *in_pieces;
    struct slice call, response;
    struct forward_reply r;
    uint64_t call_len;
    struct cursor c;
    uint8_t piece;
    size_t used;

    if (len == 0 || len > INPUT_MAX)
        return 0;
    cursor_init(&c, data, len);
    if (!cursor_u8(&c, &piece) || !cursor_varint(&c, &call_len) ||
        !cursor_slice(&c, (size_t)call_len, &call))
        return 0;
    response = (struct slice){c.ptr, cursor_left(&c)};
    real_open("--cluster.secret=the secret of the cluster");
    at_once = run_call(call, response, 0);
    in_pieces = run_call(call, response, piece);
    REQUIRE(at_once->is_finished == in_pieces->is_finished);
    REQUIRE(
        fuzz_equal(fuzz_bytes(&at_once->sent), fuzz_bytes(&in_pieces->sent)));
    if (at_once->is_finished)
        REQUIRE_OK(forward_read_reply(at_once->sent.ptr, at_once->sent.len, &r,
                                      &used));
    run_service_call(call, piece);
    mock_quic_close();
    mock_quic_reset();
    return 0;
}

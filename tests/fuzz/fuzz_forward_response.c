/* links: firn_daemon */
/* The response of another member to a forwarded call, up to the bytes that the client
 * gets. The member can set no other header fields than the permitted ones, and can send
 * nothing that a browser would run.
 *
 * Input: the size of a piece (0: all), then the bytes of the stream. */
#include <strings.h>

#include "mock_quic.inc.h"
#include "real_node.inc.h"
#include "server/auth/tokens.h"
#include "server/forward/forward_wire.h"

static struct peer member = {
    .name = "peer", .state = PEER_CONNECTED, .is_member = true};

MOCK(peers_get);
const struct peer *__wrap_peers_get(const struct peers *p,
                                    const struct node_id *id)
{
    return node_id_equal(id, &member.id) ? &member : NULL;
}

MOCK(peers_next);
const struct peer *__wrap_peers_next(const struct peers *p, size_t *it)
{
    return (*it)++ == 0 ? &member : NULL;
}

static bool has_prefix_in(const char *text, const char *const *prefixes)
{
    for (; *prefixes != NULL; prefixes++)
        if (strncasecmp(text, *prefixes, strlen(*prefixes)) == 0)
            return true;
    return false;
}

static void check_header(const char *line)
{
    static const char *const own[] = {"Date:",
                                      "Connection:",
                                      "Content-Length:",
                                      "Transfer-Encoding:",
                                      "Cache-Control:",
                                      "Content-Security-Policy:",
                                      "X-Accel-Buffering:",
                                      "X-Content-Type-Options:",
                                      "X-Request-Id:",
                                      NULL};
    static const char *const types[] = {
        "application/json",     "application/problem+json",
        "application/x-ndjson", "application/octet-stream",
        "text/event-stream",    "text/plain",
        "multipart/byteranges", NULL};
    unsigned field = forward_field_number(line, strcspn(line, ":"));

    REQUIRE(field != 0 || has_prefix_in(line, own));
    /* A browser takes the last type of a list: "text/plain; a, text/html". */
    if (field == FORWARD_CONTENT_TYPE)
        REQUIRE(has_prefix_in(line + strlen("Content-Type: "), types) &&
                strchr(line, ',') == NULL);
    /* A relative address must stay in the folder of the request. */
    if (field == FORWARD_LOCATION)
        REQUIRE(strstr(line, "Location: /api/v1/nodes/peer/") == line ||
                (strstr(line, "Location: /") == NULL &&
                 strpbrk(line + strlen("Location: "), ":.%\\\t ") == NULL));
}

static void check_response(unsigned status, struct slice in)
{
    struct slice body = real_body(), sent;
    char *head = fuzz_string(
        (struct slice){real.response.ptr, real.response.len - body.len});
    struct forward_reply r;
    char *rest = NULL;
    size_t used;

    if (forward_read_reply(in.ptr, in.len, &r, &used) != ERR_OK) {
        REQUIRE(status >= 500);
        free(head);
        return;
    }
    REQUIRE(status == r.status);
    REQUIRE(status == 204 || strstr(head, "'none'; sandbox\r\n") != NULL);
    (void)strtok_r(head, "\r\n", &rest);
    for (const char *line; (line = strtok_r(NULL, "\r\n", &rest)) != NULL;)
        check_header(line);
    free(head);
    /* Bytes beyond the announced size would be taken for the next response. */
    sent = fuzz_after(in, used);
    if (r.size != FORWARD_SIZE_UNKNOWN)
        REQUIRE(body.len <= r.size && body.len <= sent.len &&
                fuzz_equal(body, (struct slice){sent.ptr, body.len}));
}

static void open_node(void)
{
    const struct access_token token = {.name = "fuzz", .scopes = SCOPE_ALL};
    char secret[ACCESS_SECRET_SIZE];

    if (!real_open("--cluster.secret=the secret of the cluster"))
        return;
    member.id = fuzz_key(FUZZ_PEER)->id;
    REQUIRE_OK(access_add(api_access(real.api), &token, secret));
    REQUIRE_OK(buf_printf(&real.request,
                          "GET /api/v1/nodes/peer/api/v1/node HTTP/1.1\r\n"
                          "Host: localhost\r\nConnection: close\r\n"
                          "Authorization: Bearer %s\r\n\r\n",
                          secret));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct mock_stream *s;
    struct slice in;
    unsigned status;

    if (len == 0)
        return 0;
    in = (struct slice){data + 1, len - 1};
    open_node();
    real_send(fuzz_bytes(&real.request));
    while ((s = mock_answer_dials()) == NULL)
        loop_run_once(real.node->loop, 100);
    while (!s->is_finished)
        loop_run_once(real.node->loop, 100);
    mock_deliver(s, in, data[0], true);
    status = real_finish();
    /* A body that breaks off may take the head with it. */
    if (status != 0)
        check_response(status, in);
    mock_quic_close();
    mock_quic_reset();
    return 0;
}

/* links: firn_relay */
/* The frames of a malicious home relay. The node signs at most one challenge, accepts datagrams
 * only after that, and explains the end of the session in printable text.
 *
 * Input: frames, each with its length as a varint. */
#include "mock_relay.inc.h"
#include "relay/iroh.h"
#include "relay/iroh_carrier.h"
#include "relay/iroh_wire.h"

static struct iroh_socket {
    const struct iroh_socket_ops *ops; /* NULL: closed */
    void *arg;
    unsigned logins;
} server;
static struct slice frame;

static void check_datagram(struct slice datagram)
{
    REQUIRE(server.logins == 1 && datagram.len > 0);
    REQUIRE(datagram.ptr > frame.ptr + NODE_ID_LEN &&
            datagram.ptr + datagram.len <= frame.ptr + frame.len);
}

static enum err open_socket(const char *url, bool is_home,
                            const struct iroh_socket_ops *ops, void *ops_arg,
                            void *arg, struct iroh_socket **out)
{
    server = (struct iroh_socket){ops, ops_arg, 0};
    *out = &server;
    return ERR_OK;
}

static bool send_message(struct iroh_socket *s, struct slice message,
                         size_t unsent_max)
{
    s->logins += message.ptr[0] == IROH_FRAME_LOGIN;
    REQUIRE(s->ops != NULL && s->logins == 1);
    return true;
}

static void close_socket(struct iroh_socket *s)
{
    s->ops = NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static const struct iroh_carrier carrier = {open_socket, send_message,
                                                close_socket, NULL};
    struct iroh_status status[IROH_SERVERS_MAX];
    struct relay *r = open_relay();
    struct cursor in;

    REQUIRE_OK(
        iroh_start(r, &(struct iroh_config){&carrier, fuzz_key(FUZZ_SELF),
                                            "https://relay.example/"}));
    cursor_init(&in, data, len);
    while (server.ops != NULL && cursor_sized(&in, IROH_RECEIVE_MAX, &frame))
        server.ops->message(frame, server.arg);
    REQUIRE(iroh_list(r, status) == 1);
    REQUIRE((server.ops == NULL) == (*status->error != '\0'));
    for (const char *c = status->error; *c != '\0'; c++)
        REQUIRE(*c >= ' ' && *c <= '~');
    iroh_stop(r);
    close_relay(r);
    return 0;
}

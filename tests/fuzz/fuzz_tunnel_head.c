/* links: firn_server_nat */
/* The HTTP head with which anybody can open a tunnel; TLS is replaced by plain bytes.
 * Only an upgrade request opens it, and exactly the bytes after the head pass. */
#include <sys/socket.h>

#include "fuzz.h"
#include "server/nat/tunnel.h"

#define INPUT_MAX 16384 /* fits into the buffer of a socket */
#define HEAD_MAX 4095

static struct slice unread;
static struct buf response;

MOCK(gnutls_handshake);
int __wrap_gnutls_handshake(gnutls_session_t session)
{
    return 0;
}

MOCK(gnutls_record_recv);
ssize_t __wrap_gnutls_record_recv(gnutls_session_t session, void *out,
                                  size_t cap)
{
    size_t len = cap < unread.len ? cap : unread.len;

    if (len > 0)
        memcpy(out, unread.ptr, len);
    unread = fuzz_after(unread, len);
    return (ssize_t)len;
}

MOCK(gnutls_record_send);
ssize_t __wrap_gnutls_record_send(gnutls_session_t session, const void *bytes,
                                  size_t len)
{
    REQUIRE_OK(buf_add(&response, bytes, len));
    return (ssize_t)len;
}

static void on_opened(bool is_open, void *arg)
{
    *(bool *)arg = is_open;
}

/* The length of the head; 0: the input does not begin with an upgrade request. */
static size_t measure_upgrade(struct slice in)
{
    const uint8_t *end = memmem(in.ptr, in.len, "\r\n\r\n", 4);
    size_t len = end != NULL ? (size_t)(end - in.ptr) + 4 : 0;
    char *head = fuzz_string((struct slice){in.ptr, len});
    bool is_upgrade = len <= HEAD_MAX &&
                      fuzz_starts_with(in, "GET /firn/relay HTTP/1.1\r\n") &&
                      strcasestr(head, "\nUpgrade: firn-relay\r\n") != NULL;

    free(head);
    return is_upgrade ? len : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static gnutls_certificate_credentials_t identity;
    static uint8_t passed[INPUT_MAX];
    const struct slice in = {data, len < INPUT_MAX ? len : INPUT_MAX};
    size_t head_len = measure_upgrade(in);
    bool is_open = false;
    int tcp[2], relay[2];
    ssize_t got;

    if (identity == NULL)
        identity = tunnel_identity();
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, tcp) == 0);
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, relay) == 0);
    close(tcp[1]); /* poll() must never wait for it */
    unread = in;
    buf_init(&response, SIZE_MAX);
    tunnel_run(&(struct tunnel_io){.accepted = tcp[0],
                                   .identity = identity,
                                   .socket = relay[0]},
               on_opened, &is_open);
    close(tcp[0]);
    close(relay[0]);
    got = read(relay[1], passed, sizeof passed);
    close(relay[1]);

    REQUIRE(got >= 0 && is_open == (head_len > 0));
    REQUIRE(is_open == fuzz_starts_with(fuzz_bytes(&response), "HTTP/1.1 101"));
    REQUIRE(fuzz_equal((struct slice){passed, (size_t)got},
                       fuzz_after(in, is_open ? head_len : in.len)));
    buf_clear(&response);
    return 0;
}

/* links: firn_daemon */
/* The bytes of an HTTP connection, through libmicrohttpd and call.c. A request reaches
 * the access check only if every reader would agree on where its body ends. */
#include <strings.h>

#include "real_node.inc.h"
#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "server/http/call.h"
#include "server/http/reply.h"

struct framing_counts {
    unsigned hosts, lengths, encodings;
};

static enum MHD_Result count_header(void *arg, enum MHD_ValueKind kind,
                                    const char *name, const char *value)
{
    struct framing_counts *n = arg;

    REQUIRE(*name != '\0' && strpbrk(name, " \t\r\n:") == NULL);
    REQUIRE(value == NULL || strpbrk(value, "\r\n") == NULL);
    n->hosts += strcasecmp(name, "Host") == 0;
    n->lengths += strcasecmp(name, "Content-Length") == 0;
    n->encodings += strcasecmp(name, "Transfer-Encoding") == 0;
    return MHD_YES;
}

static void check_framing(const struct call *c)
{
    const char *length = call_header(c, "Content-Length");
    const char *encoding = call_header(c, "Transfer-Encoding");
    struct framing_counts n = {0};

    MHD_get_connection_values(c->conn, MHD_HEADER_KIND, count_header, &n);
    REQUIRE(n.hosts <= 1 && n.lengths + n.encodings <= 1);
    REQUIRE(c->is_chunked == (encoding != NULL));
    REQUIRE(encoding == NULL || strcasecmp(encoding, "chunked") == 0);
    REQUIRE(length == NULL || strspn(length, "0123456789") == strlen(length));
    REQUIRE(c->body_len == (length != NULL ? strtoull(length, NULL, 10) : 0));
}

/* Only harmless handlers run: one without a body, one for JSON and one for a stream. */
MOCK(call_is_allowed);
bool __wrap_call_is_allowed(struct call *c)
{
    const struct route *r = c->route;

    check_framing(c);
    if (strcmp(r->id, "getVersion") == 0 ||
        r->handle == handle_collection_add ||
        (route_streams(r) && strcmp(r->path, "/api/v1/blobs") == 0))
        return __real_call_is_allowed(c);
    reply_problem(c, PROBLEM_SCOPE_MISSING, "the route is not fuzzed");
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    real_open("--p2p.enabled=false");
    real_send((struct slice){data, len < REQUEST_MAX ? len : REQUEST_MAX});
    real_end_request();
    REQUIRE(real_finish() < 600);
    return 0;
}

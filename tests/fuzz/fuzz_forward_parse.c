/* links: firn_server_api */
/* The HTTP response of a service. The result does not depend on how the bytes are split, begins
 * with a valid head, and is complete only with a body of the announced size.
 *
 * Input: the size of a piece (its highest bit: the request was HEAD), then the response. */
#include "fuzz.h"
#include "server/forward/forward_parse.h"
#include "server/forward/forward_wire.h"

static enum err collect(const uint8_t *bytes, size_t len, void *arg)
{
    REQUIRE_OK(buf_add(arg, bytes, len));
    return ERR_OK;
}

/* Returns true if the response is complete. */
static bool parse(struct slice in, size_t piece, bool is_head, struct buf *out)
{
    struct forward_parser p;

    buf_init(out, SIZE_MAX);
    forward_parser_init(&p, collect, out);
    p.is_head = is_head;
    while (in.len > 0) {
        size_t len = piece < in.len ? piece : in.len;

        forward_parser_feed(&p, in.ptr, len);
        in = fuzz_after(in, len);
    }
    forward_parser_end(&p);
    forward_parser_clear(&p);
    return p.state == RESPONSE_COMPLETE;
}

static void check_output(struct slice out, bool is_head, bool is_complete)
{
    struct forward_reply r;
    size_t used;

    REQUIRE_OK(forward_read_reply(out.ptr, out.len, &r, &used));
    if (is_head || r.status == 204 || r.status == 304)
        REQUIRE(used == out.len);
    else if (r.size != FORWARD_SIZE_UNKNOWN)
        REQUIRE(is_complete ? out.len - used == r.size
                            : out.len - used < r.size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf at_once, in_pieces;
    bool is_head, is_complete;
    struct slice in;

    if (len == 0)
        return 0;
    in = (struct slice){data + 1, len - 1};
    is_head = data[0] >= 0x80;
    is_complete = parse(in, SIZE_MAX, is_head, &at_once);
    REQUIRE(parse(in, 1 + (data[0] & 0x7fu), is_head, &in_pieces) ==
            is_complete);
    REQUIRE(fuzz_equal(fuzz_bytes(&at_once), fuzz_bytes(&in_pieces)));
    if (is_complete || at_once.len > 0)
        check_output(fuzz_bytes(&at_once), is_head, is_complete);
    buf_clear(&at_once);
    buf_clear(&in_pieces);
    return 0;
}

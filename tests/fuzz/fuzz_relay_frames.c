/* links: firn_relay */
/* The streams of a relay circuit at its origin, at its target and at a node between.
 * Datagrams and forwarded bytes arrive unchanged, and a non-member gets no circuit.
 *
 * Input: the flags below, the size of a piece (0: all), then the bytes. After a request
 * for another node, the rest is what the next node sends. */
#include "mock_relay.inc.h"
#include "relay/relay_int.h"

enum { IS_ORIGIN = 1, IS_NON_MEMBER = 2 };

static struct cursor expected; /* the frames */

/* False: no further datagram may be delivered. */
static bool next_datagram(struct slice *out)
{
    uint64_t len;

    return cursor_varint(&expected, &len) && len <= DATAGRAM_MAX &&
           cursor_slice(&expected, (size_t)len, out);
}

static void check_datagram(struct slice datagram)
{
    struct slice next = {0};

    REQUIRE(peer_is_member);
    REQUIRE(next_datagram(&next) && fuzz_equal(datagram, next));
}

/* The length of the response that accepts a circuit; 0: there is none. */
static size_t measure_acceptance(struct slice bytes)
{
    struct node_id hops[RELAY_MAX_HOPS];
    enum relay_answer a = RELAY_NO_WAY;
    size_t hops_len, used;

    return relay_read_response(bytes.ptr, bytes.len, &a, hops, &hops_len,
                               &used) == ERR_OK &&
                   a == RELAY_ACCEPTED
               ? used
               : 0;
}

static void deliver_frames(struct relay *r, struct mock_stream *s,
                           struct slice in, size_t head_len, size_t piece)
{
    struct relay_stats stats;
    struct slice missed;

    cursor_init(&expected, in.ptr + head_len,
                head_len > 0 ? in.len - head_len : 0);
    while (in.len > 0) {
        size_t len = piece > 0 && piece < in.len ? piece : in.len;

        mock_deliver(s, (struct slice){in.ptr, len}, 0, false);
        loop_run_once(fuzz_loop(), 0);
        in = fuzz_after(in, len);
    }
    relay_get_stats(r, &stats);
    REQUIRE(stats.ways_opened == 0 ||
            (head_len > 0 && peer_is_member && !next_datagram(&missed)));
}

static void run_origin(struct relay *r, struct slice in, size_t piece)
{
    struct quic_way ways[QUIC_WAYS_MAX];
    struct mock_stream *s;

    REQUIRE(detour.find(&fuzz_key(FUZZ_PEER)->id, NULL, 0, ways, detour.arg) ==
            1);
    detour.send(&ways[0].addr, (const uint8_t *)"x", 1, detour.arg);
    loop_run_once(fuzz_loop(), 0);
    s = mock_answer_dials();
    REQUIRE(s != NULL);
    deliver_frames(r, s, in, measure_acceptance(in), piece);
}

static void run_between(struct mock_stream *origin, struct slice in,
                        size_t head_len, size_t piece)
{
    struct slice rest = fuzz_after(in, head_len);
    struct mock_stream *next;
    size_t accepted_len;

    mock_deliver(origin, (struct slice){in.ptr, head_len}, piece, false);
    next = mock_answer_dials();
    if (next == NULL)
        return;
    REQUIRE(peer_is_member);
    mock_deliver(next, rest, piece, false);
    accepted_len = measure_acceptance(fuzz_bytes(&origin->sent));
    if (accepted_len == 0)
        return;
    REQUIRE(accepted_len == measure_acceptance(rest) + NODE_ID_LEN);
    REQUIRE(fuzz_equal(fuzz_after(fuzz_bytes(&origin->sent), accepted_len),
                       fuzz_after(rest, accepted_len - NODE_ID_LEN)));
}

static void run_request(struct relay *r, struct slice in, size_t piece)
{
    struct mock_stream *s = mock_connect(relay_protocol(r), false);
    struct relay_request rq;
    size_t used;

    REQUIRE(s != NULL);
    if (relay_read_request(in.ptr, in.len, &rq, &used) != ERR_OK)
        used = 0;
    if (used > 0 && !node_id_equal(&rq.target, &fuzz_key(FUZZ_SELF)->id))
        run_between(s, in, used, piece);
    else
        deliver_frames(r, s, in, used, piece);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct relay *r;

    if (len < 2)
        return 0;
    peer_is_member = (data[0] & (IS_ORIGIN | IS_NON_MEMBER)) != IS_NON_MEMBER;
    r = open_relay();
    ((data[0] & IS_ORIGIN) != 0 ? run_origin : run_request)(
        r, (struct slice){data + 2, len - 2}, data[1]);
    close_relay(r);
    return 0;
}

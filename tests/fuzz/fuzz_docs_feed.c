/* links: firn_documents */
/* The stream of a feed, read by a full member and by a light consumer. Exactly the entries before the
 * first invalid frame are delivered, and that frame ends the feed. The next feed starts cleanly.
 *
 * Input: the size of a piece (0: all), then the stream. */
#include "documents/documents_int.h"
#include "mock_quic.inc.h"

const size_t fuzz_mutations = 500;

static struct feed_run {
    bool is_consumer; /* the local node; the peer has the other role */
    struct doc doc;   /* its id is zero */
    size_t entries;
    bool has_upstream;
} run;

/* ---- the layers around the feed -------------------------------------------*/

MOCK(conn_was_dialled);
bool __wrap_conn_was_dialled(const struct conn *c)
{
    return run.is_consumer;
}

MOCK(conn_open_uni_stream);
enum err __wrap_conn_open_uni_stream(struct conn *c,
                                     const struct stream_ops *ops, void *arg,
                                     struct stream **out)
{
    return __wrap_conn_open_stream(c, ops, arg, out);
}

MOCK(doc_table_get);
struct doc *__wrap_doc_table_get(const struct docs *d, const struct node_id *id)
{
    return node_id_equal(id, &run.doc.row.id) ? &run.doc : NULL;
}

MOCK(live_receive_pushed);
void __wrap_live_receive_pushed(struct doc *doc, const struct live_msg *m,
                                const struct node_id *from)
{
    run.entries++;
    feeds_put(doc, &m->entry, m->content, from);
}

MOCK(live_set_neighbor);
void __wrap_live_set_neighbor(struct doc *doc, const struct node_id *peer,
                              bool is_up)
{
    REQUIRE(run.is_consumer && is_up != run.has_upstream);
    run.has_upstream = is_up;
}

/* No frame can make a member start a sync. */
MOCK(partners_sync);
void __wrap_partners_sync(struct doc *doc, const struct node_id *id)
{
    REQUIRE(run.is_consumer);
}

MOCK(partners_sweep_soon);
void __wrap_partners_sweep_soon(struct docs *d)
{
}

static enum doc_role get_role(const struct node_id *id, void *arg)
{
    return node_id_equal(id, &fuzz_key(FUZZ_SELF)->id) == run.is_consumer
               ? DOC_ROLE_CONSUMER
               : DOC_ROLE_FULL;
}

static bool choose_upstream(unsigned attempt, struct node_id *out, void *arg)
{
    *out = fuzz_key(FUZZ_PEER)->id;
    return true;
}

/* ---- the expected result, by docs/internals/protocol.md -----------------------------*/

struct feed_outcome {
    size_t entries;
    bool is_subscribed, has_fleet, is_refused;
};

static struct feed_outcome predict(struct slice in)
{
    const struct framing format = {FRAMING_VARINT, 4096};
    struct feed_outcome o = {0};
    struct slice frame;
    struct live_msg m;
    enum err e;

    while ((e = framing_split(format, &in, &frame)) == ERR_OK) {
        if (frame.len == 1 && frame.ptr[0] <= 1) {
            o.is_subscribed = true;
            o.has_fleet = frame.ptr[0] == 1;
        } else if (live_msg_read(frame.ptr, frame.len, &m) == ERR_OK &&
                   m.kind == LIVE_PUT) {
            o.entries += node_id_equal(&m.doc, &run.doc.row.id);
        } else if (frame.len != 1 || frame.ptr[0] != 2 || !run.is_consumer) {
            break;
        }
    }
    return e == ERR_AGAIN ? o
                          : (struct feed_outcome){.entries = o.entries,
                                                  .is_refused = true};
}

/* ---- an input -------------------------------------------------------------*/

/* Returns the stream on which the peer sends. */
static struct mock_stream *open_feed(struct docs *d)
{
    struct mock_stream *s;

    if (!run.is_consumer)
        return mock_connect(docs_streams_protocol(d), true);
    feeds_note_link(d, &fuzz_key(FUZZ_PEER)->id, true);
    while ((s = mock_answer_dials()) == NULL)
        loop_run_once(fuzz_loop(), 0);
    s = mock_stream_new(s->conn);
    feeds_accept_stream((struct conn *)s->conn, (struct stream *)s, d);
    return s;
}

static void check_feed(struct docs *d, struct slice bytes, size_t piece)
{
    const struct feed_outcome expected = predict(bytes);
    struct mock_stream *s = open_feed(d);

    REQUIRE(s != NULL);
    run.entries = 0;
    mock_deliver(s, bytes, piece, false);
    loop_run_once(fuzz_loop(), 0);
    REQUIRE(run.entries == expected.entries && s->consumed == s->received);
    REQUIRE(s->is_stopped == expected.is_refused);
    REQUIRE(feeds_carries_fleet(d, &s->conn->peer) == expected.has_fleet);
    REQUIRE(run.has_upstream == (run.is_consumer && expected.is_subscribed));
    mock_quic_close();
    REQUIRE(d->feeds.subscribers.len == 0 && !run.has_upstream);
    REQUIRE(list_is_empty(&d->feeds.pending) &&
            list_is_empty(&d->feeds.viewers));
}

static void check_role(bool is_consumer, struct slice bytes, size_t piece)
{
    static const struct docs_roles roles = {.get = get_role,
                                            .choose_upstream = choose_upstream};
    static const struct docs_consumer_key keys[] = {{"@/state", 256}, {NULL}};
    static const struct docs_shared shared = {.name = "state",
                                              .consumer_keys = keys};
    static struct doc *table[] = {&run.doc};
    static struct docs d;

    d = (struct docs){.cfg = {.loop = fuzz_loop(),
                              .self = fuzz_key(FUZZ_SELF)->id,
                              .roles = &roles,
                              .shared = &shared,
                              .shared_len = 1},
                      .quic = (struct quic *)&mock,
                      .at = table,
                      .len = 1};
    run = (struct feed_run){.is_consumer = is_consumer,
                            .doc = {.docs = &d, .shared = shared.name}};
    partners_init(&run.doc.partners);
    REQUIRE_OK(feeds_init(&d));
    check_feed(&d, bytes, piece);
    check_feed(&d, bytes, 0);
    /* On a busy machine, the consumer may have dialled again. */
    if (mock_answer_dials() != NULL)
        mock_quic_close();
    mock_quic_reset();
    feeds_clear(&d);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    if (len < 2)
        return 0;
    check_role(false, (struct slice){data + 1, len - 1}, data[0]);
    check_role(true, (struct slice){data + 1, len - 1}, data[0]);
    loop_run_once(fuzz_loop(), 0);
    return 0;
}

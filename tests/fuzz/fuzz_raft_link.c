/* links: firn_raft */
/* The streams of a Raft connection: heads with their messages, and calls. The Raft process
 * gets only complete messages that are addressed to it, under the sender's proven id, and
 * every call gets one outcome. Of a consumer, it gets only acknowledgements, reads, reports and
 * positions.
 *
 * Input: the flags below, the size of a piece (0: all), then the bytes. */
#include "base/feature_level.h"
#include "mock_quic.inc.h"
#include "raft/compression.h"
#include "raft/consensus_int.h"
#include "raft/consumer_keys.h"
#include "raft/raft_message.h"

enum {
    IS_CALL = 1,
    IS_LEADER = 2,
    IS_SENT_TWICE = 4,
    IS_NON_MEMBER = 8,
    IS_CONSUMER = 16
};
enum { STREAM_MESSAGES = 1, STREAM_SNAPSHOT = 2 };

#define OWN_ID 7 /* in Raft */
#define OWN_EPOCH 2
#define OWN_TERM 3
#define PEER_ID 9

static uint8_t flags;
static struct slice input;
static struct cursor expected; /* the messages after the head */
static unsigned calls;         /* that the process got */

/* Set `expected`. False: the process may get nothing from this stream. */
static bool skip_head(void)
{
    uint64_t epoch, to, unused;
    uint8_t kind;

    cursor_init(&expected, input.ptr, input.len);
    return cursor_u8(&expected, &kind) &&
           (kind == STREAM_MESSAGES || kind == STREAM_SNAPSHOT) &&
           cursor_varint(&expected, &epoch) && epoch >= OWN_EPOCH &&
           cursor_u64le(&expected, &unused) && cursor_u64le(&expected, &to) &&
           to == OWN_ID && cursor_u64le(&expected, &unused) &&
           cursor_varint(&expected, &unused) &&
           cursor_varint(&expected, &unused);
}

static void check_message(struct slice head, struct slice message)
{
    uint64_t len = cursor_left(&expected);
    struct slice next = {0};
    struct raft_message m;

    REQUIRE(fuzz_equal(fuzz_after(head, sizeof(uint64_t)),
                       (struct slice){fuzz_key(FUZZ_PEER)->id.b, NODE_ID_LEN}));
    REQUIRE(input.ptr[0] == STREAM_SNAPSHOT || cursor_varint(&expected, &len));
    REQUIRE(cursor_slice(&expected, (size_t)len, &next));
    if (next.len > 0 && next.ptr[0] == RAFT_COMPRESSED)
        REQUIRE(message.len > 0 && message.len <= RAFT_COMPRESS_MAX);
    else
        REQUIRE(fuzz_equal(message, next));
    if (raft_read_message(message.ptr, message.len, &m) == ERR_OK)
        raft_clear_message(&m);
}

/* The process trusts the lengths in this frame. */
static void check_read(struct slice content)
{
    struct consensus_query r;

    REQUIRE(content.len >= sizeof r);
    memcpy(&r, content.ptr, sizeof r);
    REQUIRE(r.is_strong && r.key_len <= KV_KEY_MAX &&
            r.after_len <= KV_KEY_MAX);
    REQUIRE(content.len == sizeof r + r.key_len + r.after_len);
}

static void check_consumer_frame(uint8_t type, struct slice content)
{
    struct raft_message m;
    struct kv_command c;

    REQUIRE((flags & IS_LEADER) != 0);
    if (type == FRAME_REPORT) {
        REQUIRE_OK(kv_read_command(content.ptr, content.len, &c));
        REQUIRE(c.session == 0 &&
                consumer_may_write(&fuzz_key(FUZZ_PEER)->id, &c));
        calls++;
        return;
    }
    REQUIRE(type == FRAME_RESUME || type == FRAME_LIGHT_ACK);
    if (type == FRAME_LIGHT_ACK &&
        raft_read_message(content.ptr, content.len, &m) == ERR_OK)
        REQUIRE(m.type == RAFT_APPEND_ENTRIES_RESULT &&
                m.append_entries_result.term <= OWN_TERM);
}

MOCK(frames_send);
enum err __wrap_frames_send(struct frames *f, uint8_t type, struct slice head,
                            struct slice content)
{
    if (type == FRAME_COMPARE) {
        REQUIRE((flags & IS_LEADER) != 0 &&
                content.len == sizeof(struct lineage_position));
        calls++;
        return ERR_OK;
    }
    if ((flags & IS_CONSUMER) != 0 && type != FRAME_READ) {
        check_consumer_frame(type, content);
        return ERR_OK;
    }
    if ((flags & IS_CALL) == 0) {
        REQUIRE(type == FRAME_RECEIVE);
        check_message(head, content);
        return ERR_OK;
    }
    REQUIRE((flags & IS_LEADER) != 0);
    if (type == FRAME_READ)
        check_read(content);
    else
        REQUIRE(type == FRAME_WRITE &&
                fuzz_equal(content, fuzz_after(input, 1)));
    calls++;
    return ERR_OK;
}

MOCK(frames_unsent);
size_t __wrap_frames_unsent(const struct frames *f)
{
    return 0;
}

/* The real function would stop the process. */
MOCK(consensus_retire);
void __wrap_consensus_retire(struct consensus *c, uint64_t epoch,
                             const char *why)
{
    REQUIRE(epoch > OWN_EPOCH && (flags & IS_CONSUMER) == 0);
}

/* check_message() expects every message, but the real function drops those of another leader. */
MOCK(split_admits);
bool __wrap_split_admits(struct consensus *c, const struct member_status *from,
                         uint64_t id, struct slice message)
{
    REQUIRE(__real_split_admits(c, from, id, message) ||
            (flags & IS_LEADER) != 0);
    return true;
}

/* Likewise, the real function drops a leader's messages until the keys have been compared. */
MOCK(comparison_admits);
bool __wrap_comparison_admits(struct consensus *c, const struct node_id *from,
                              struct slice message)
{
    REQUIRE(__real_comparison_admits(c, from, message) ||
            raft_message_is_from_leader(message));
    return true;
}

static const struct node_id *next_member(size_t *it, void *arg)
{
    if (++*it > ((flags & IS_NON_MEMBER) != 0 ? FUZZ_SELF : FUZZ_PEER))
        return NULL;
    return &fuzz_key((enum fuzz_role)(*it))->id;
}

static bool get_member(const struct node_id *id, struct consensus_member *out,
                       void *arg)
{
    *out = (struct consensus_member){
        .is_consumer = (flags & IS_CONSUMER) != 0 &&
                       node_id_equal(id, &fuzz_key(FUZZ_PEER)->id)};
    return (flags & IS_NON_MEMBER) == 0 ||
           node_id_equal(id, &fuzz_key(FUZZ_SELF)->id);
}

static struct quic *no_endpoint(void *arg)
{
    return NULL;
}

static void check_outcome(const struct mock_stream *s)
{
    struct raft_response a;

    REQUIRE(calls + s->is_finished + s->is_reset == 1);
    if (s->is_finished)
        REQUIRE(raft_read_response(fuzz_bytes(&s->sent), &a) == ERR_OK &&
                a.id == ((flags & IS_CONSUMER) != 0 ? 0 : OWN_ID) &&
                a.epoch == OWN_EPOCH);
}

static void run_stream(struct consensus *c, size_t piece)
{
    struct mock_stream *s = mock_connect(
        (struct quic_protocol){
            .alpn = RAFT_ALPN, .accept = consensus_accept, .arg = c},
        (flags & IS_CALL) == 0);

    REQUIRE((s == NULL) == ((flags & IS_NON_MEMBER) != 0));
    if (s == NULL)
        return;
    calls = 0;
    expected.failed = !skip_head();
    mock_deliver(s, input, piece, true);
    if ((flags & IS_CALL) != 0)
        check_outcome(s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct consensus_config cfg = {.loop = fuzz_loop(),
                                         .self = fuzz_key(FUZZ_SELF)->id,
                                         .dir = fuzz_dir(),
                                         .members = {.next = next_member,
                                                     .get = get_member,
                                                     .quic = no_endpoint}};
    struct consensus *c;

    if (len < 2)
        return 0;
    flags = data[0];
    input = (struct slice){data + 2, len - 2};
    REQUIRE_OK(consensus_new(&cfg, &c));
    c->is_in_cluster = true;
    c->is_reconciling = true; /* so that no request starts a change of voters */
    c->member = (struct raft_member){.epoch = OWN_EPOCH, .id = OWN_ID};
    c->frames = (struct frames *)&mock;
    c->state.is_leader = c->state.has_leader = (flags & IS_LEADER) != 0;
    c->state.leader = cfg.self;
    c->state.term = OWN_TERM;
    c->state.servers_len = 1;
    c->servers = malloc(sizeof *c->servers);
    REQUIRE(c->servers != NULL);
    *c->servers = (struct consensus_server){.id = PEER_ID,
                                            .node = fuzz_key(FUZZ_PEER)->id,
                                            .role = CONSENSUS_STANDBY};
    run_stream(c, data[1]);
    if ((flags & IS_SENT_TWICE) != 0)
        run_stream(c, data[1]);
    mock_quic_close();
    REQUIRE(list_is_empty(&c->forwarded) && c->calls.len == 0);
    links_close(c);
    mock_quic_reset();
    consensus_free(c);
    loop_run_once(fuzz_loop(), 0);
    return 0;
}

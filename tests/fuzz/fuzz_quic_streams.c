/* links: firn_daemon */
/* A member sends arbitrary bytes on the streams of every protocol, and ends streams and connections
 * at arbitrary points. The daemon is complete, and the member is a bare QUIC endpoint on loopback.
 * The daemon keeps working, and in the end it stops cleanly.
 *
 * Input: steps. A step is one byte with the action (bits 0 to 3), the age of the stream (bits 4 to
 * 6; 0 is the newest of the protocol, whichever side opened it) and the flag AT_ONCE; one byte
 * with the row of `protocols` or `requests`; and data with its length as a varint. */
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/frames.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/workers.h"
#include "blobs/item_wire.h"
#include "blobs/tree_wire.h"
#include "documents/session.h"
#include "gossip/gossip_conn.h"
#include "mock_clock.inc.h"
#include "no_network.inc.h"
#include "peers/peer_wire.h"
#include "quic/conn.h"
#include "quic/endpoint_int.h"
#include "quic/stream.h"
#include "raft/consensus_int.h"
#include "real_node.inc.h"
#include "relay/relay.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "store/store.h"
#include "transfers/transfers.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

#define STEPS_MAX 48
#define AGES 8
#define AT_ONCE 0x80 /* the next step follows before the daemon has reacted */
#define ROUND_MS 4
#define ROUNDS_MAX 40 /* after one step */
#define QUIET_ROUNDS 2
#define INPUTS_PER_DAEMON 200 /* a member can change the daemon permanently */
#define BLOB_BYTES (20 * 16384 + 100)

const size_t fuzz_mutations = 8;

enum action {
    DIAL,
    OPEN, /* a stream on the newest connection, and send the data */
    OPEN_UNI,
    SEND,
    FINISH,  /* after sending the data */
    TRICKLE, /* send each byte in a packet of its own */
    FLOOD,   /* send the data repeatedly, which reaches size limits */
    RESET,   /* the code is the first byte of the data, as for the next two */
    STOP,
    CLOSE, /* the rest of the data is the reason */
    SKIP,  /* 100 ms times the first byte */
    REQUEST,
    ACTIONS
};

struct input_step {
    uint8_t head, row;
    struct slice data;
};

/* The daemon must serve exactly these. The corpus has a conversation for each, and depends on
 * their order: append new ones. */
static const char *const protocols[] = {
    NODE_ALPN,         BLOBS_ALPN,       ENCODED_ALPN,      TREES_ALPN,
    JOIN_ALPN,         RELAY_ALPN,       NODE_CALLS_ALPN,   NODE_SERVICES_ALPN,
    NODE_LOGS_ALPN,    SYNC_ALPN,        SYNC_STREAMS_ALPN, GOSSIP_ALPN_ZERO,
    GOSSIP_ALPN_ONE,   RAFT_ALPN,        NODE_DRAIN_ALPN,   NODE_PROGRESS_ALPN,
    NODE_REPORTS_ALPN, NODE_ACCESS_ALPN, NODE_FILES_ALPN,
};

/* The id of FUZZ_PEER, and the hashes of add_blob() and of two blobs that the corpus delivers. */
#define PEER "6b79c57e6a095239282c04818e96112f3f03a4001ba97a564c23852a3f1ea5fc"
#define LOCAL_BLOB                                                             \
    "fc96383e32a445bbd2db5099e01533153a7692309b594a22599c522c0667aee2"
#define SMALL_BLOB                                                             \
    "236e7f84f62f00e68f9cb2e92f40ffd84458efd49d8209274e4a0838ccbb194b"
#define NEWER_BLOB                                                             \
    "8d70b46d2d2be8422cb20108fdeb38e187979c5dab6f2160212f172048a4b4af"
#define SOURCE "\"peers\":[\"" PEER "@127.0.0.1:8421\"]"

/* Requests of a client that make the daemon read responses of the member. */
static const struct client_request {
    const char *line, *body;
} requests[] = {
    {"POST /api/v1/transfers", "{\"hash\":\"" SMALL_BLOB "\"," SOURCE "}"},
    {"POST /api/v1/transfers",
     "{\"hash\":\"" NEWER_BLOB "\",\"base\":\"" LOCAL_BLOB "\"," SOURCE "}"},
    {"POST /api/v1/peers/" PEER "/ping", "{\"count\":1,\"size\":0}"},
    {"GET /api/v1/resolve?what=" NEWER_BLOB "&peers=true", ""},
    {"GET /api/v1/blobs/" SMALL_BLOB "/providers", ""},
    {"GET /api/v1/nodes/" PEER "/node", ""},
    {"POST /api/v1/diag/bandwidth-test",
     "{\"peer\":\"" PEER "\",\"seconds\":1}"},
    {"GET /api/v1/services/remote/call/path", ""},
    {"GET /api/v1/logs?all=true", ""},
    {"POST /api/v1/docs/metadata/sync", "{}"},
    {"GET /api/v1/logs?node=0123456789", ""},
    {"GET /api/v1/cluster/members/" PEER "/drain", ""},
    {"PUT /api/v1/cluster/members/" PEER "/drain", ""},
    {"DELETE /api/v1/cluster/members/" PEER "/drain", ""},
    {"GET /api/v1/files?delimiter=/", ""},
    {"GET /api/v1/files/a/b?format=entry&owner=" PEER, ""},
};

static struct member_side {
    struct quic *quic;
    struct conn *conns[COUNT(protocols)]; /* the newest */
    struct stream *streams[COUNT(protocols)][AGES];
    int clients[STEPS_MAX]; /* sockets of `requests` */
    size_t clients_len;
    uint64_t transfer; /* the newest one of earlier inputs */
    int service;       /* a listening socket */
    struct poller *service_poller;
    unsigned pending; /* callbacks that await_callbacks() waits for */
} member;

/* ---- the table of protocols -----------------------------------------------*/

static size_t find_row(const char *alpn)
{
    for (size_t i = 0; i < COUNT(protocols); i++)
        if (strcmp(protocols[i], alpn) == 0)
            return i;
    fprintf(stderr, "%s needs a row in `protocols` of %s\n", alpn, __FILE__);
    abort();
}

MOCK(quic_open);
enum err __wrap_quic_open(const struct quic_config *cfg, struct quic **out,
                          struct errmsg *em)
{
    uint64_t served = 0;

    for (size_t i = 0; i < cfg->protocols_len; i++) {
        served |= UINT64_C(1) << find_row(cfg->protocols[i].alpn);
        if (cfg->protocols[i].extended_alpn != NULL)
            served |= UINT64_C(1) << find_row(cfg->protocols[i].extended_alpn);
    }
    REQUIRE(served == (UINT64_C(1) << COUNT(protocols)) - 1);
    return __real_quic_open(cfg, out, em);
}

/* ---- the member's endpoint ------------------------------------------------*/

/* Nothing is consumed, so a long response fills its window and waits. */
static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
}

/* `arg` is the protocol's row of member.streams. */
static void on_stream_closed(struct stream *s, enum err e, void *arg)
{
    struct stream **streams = arg;

    for (size_t i = 0; i < AGES; i++)
        if (streams[i] == s)
            streams[i] = NULL;
}

static const struct stream_ops stream_ops = {.data = on_data,
                                             .closed = on_stream_closed};

static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct stream **streams = member.streams[find_row(conn_alpn(c))];

    memmove(streams + 1, streams, (AGES - 1) * sizeof(struct stream *));
    streams[0] = s;
    stream_set_ops(s, &stream_ops, streams);
}

static void on_conn(struct conn *c, void *arg)
{
    static const struct conn_ops ops = {.stream = on_stream,
                                        .uni_stream = on_stream};
    struct conn **newest = &member.conns[find_row(conn_alpn(c))];

    conn_unref(*newest);
    *newest = conn_ref(c);
    conn_set_ops(c, &ops, NULL);
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    if (c != NULL)
        on_conn(c, NULL);
    conn_unref(c);
    member.pending--;
}

static void open_member(void)
{
    static struct quic_protocol accepted[COUNT(protocols)];
    struct quic_config cfg;
    size_t len = 0;
    struct addr at;

    /* An endpoint cannot accept all of them, and a member never dials to join. */
    for (size_t i = 0; i < COUNT(protocols); i++)
        if (i != find_row(JOIN_ALPN))
            accepted[len++] = (struct quic_protocol){protocols[i], on_conn};
    REQUIRE_OK(addr_parse("127.0.0.1:8421", &at, NULL));
    quic_config_defaults(&cfg);
    cfg.loop = real.node->loop;
    cfg.key = fuzz_key(FUZZ_PEER);
    cfg.listen = &at;
    cfg.listen_len = 1;
    cfg.protocols = accepted;
    cfg.protocols_len = len;
    cfg.stream_window = cfg.max_stream_window = 96 << 10;
    cfg.max_udp_payload = 1452; /* no probes for larger datagrams */
    REQUIRE_OK(__real_quic_open(&cfg, &member.quic, NULL));
}

/* ---- waiting for the daemon -----------------------------------------------*/

static void run_round(void)
{
    mock_clock_skip(ROUND_MS);
    quic_wake(member.quic);
    quic_wake(real.node->quic);
    loop_run_once(real.node->loop, 0);
}

static void await_callbacks(void)
{
    while (member.pending > 0)
        loop_run_once(real.node->loop, 100);
}

static void do_nothing(struct work *w)
{
}

static void on_worked(struct work *w)
{
    member.pending--;
}

static void on_probed(enum err e, void *arg)
{
    member.pending--;
}

static uint64_t count_datagrams(void)
{
    struct quic_stats stats;

    quic_get_stats(member.quic, &stats);
    return stats.datagrams_rx + stats.datagrams_tx;
}

/* Waiting for another thread is slow on a busy machine, so only those with work are awaited. */
static _Thread_local bool has_posted, has_called_raft;

MOCK(mailbox_post);
void __wrap_mailbox_post(struct mailbox *mb, struct mail *m)
{
    has_posted = true;
    __real_mailbox_post(mb, m);
}

MOCK(frames_send);
enum err __wrap_frames_send(struct frames *f, uint8_t type, struct slice head,
                            struct slice body)
{
    has_called_raft = true;
    return __real_frames_send(f, type, head, body);
}

static void on_read(enum err e, const struct consensus_result *r,
                    struct slice entries, void *arg)
{
    member.pending--;
}

/* A thread or process works in order, so its response shows that it has done all earlier work. */
static void await_helpers(void)
{
    struct work work = {.run = do_nothing, .done = on_worked};

    if (has_posted) {
        member.pending += 2;
        workers_submit(real.node->workers, &work);
        store_probe(real.node->store, &(struct hash){0}, on_probed, NULL);
    }
    if (has_called_raft) {
        member.pending++;
        consensus_read(node_kv_consensus(real.daemon->fleet->kv),
                       &(struct consensus_query){0}, slice_of_string("k"),
                       (struct slice){0}, 1000, on_read, NULL);
    }
    has_posted = has_called_raft = false;
    await_callbacks();
}

/* `http_turns`: how often the HTTP thread is to be awaited. */
static void await_reaction(int http_turns)
{
    for (int i = 0, quiet = 0; i < ROUNDS_MAX && quiet < QUIET_ROUNDS; i++) {
        uint64_t before = count_datagrams();

        run_round();
        if (count_datagrams() != before) {
            quiet = 0;
        } else if (has_posted || has_called_raft) {
            await_helpers();
            quiet = 0;
        } else if (http_turns-- > 0) {
            REQUIRE(real_call("GET /version", (struct slice){0}) == 200);
            quiet = 0;
        } else {
            quiet++;
        }
    }
}

/* ---- the daemon -----------------------------------------------------------*/

/* The corpus has values that derive from the cluster secret, the invitation, the Raft id and
 * the first request numbers. */
static _Thread_local bool is_starting;

MOCK(rng_bytes);
void __wrap_rng_bytes(void *out, size_t len)
{
    if (is_starting)
        memset(out, 0, len);
    else
        __real_rng_bytes(out, len);
}

MOCK(rng_u64);
uint64_t __wrap_rng_u64(void)
{
    return is_starting ? 1 : __real_rng_u64();
}

static unsigned inputs_left; /* before the daemon is replaced */

/* The daemon would never be the leader again. */
MOCK(consensus_retire);
void __wrap_consensus_retire(struct consensus *c, uint64_t epoch,
                             const char *why)
{
    inputs_left = 0;
    __real_consensus_retire(c, epoch, why);
}

void __sanitizer_set_death_callback(void (*fn)(void)) __attribute__((weak));

/* Before run_raft(). The exit code of a sanitizer is also a regular one of the Raft process. */
__attribute__((constructor(101))) static void abort_after_reports(void)
{
    if (__sanitizer_set_death_callback != NULL)
        __sanitizer_set_death_callback(abort);
}

/* The daemon would just restart a Raft process that has crashed. */
MOCK(waitpid);
pid_t __wrap_waitpid(pid_t pid, int *status, int options)
{
    pid_t ended = __real_waitpid(pid, status, options);

    if (ended > 0 && status != NULL)
        REQUIRE(WIFEXITED(*status) || WTERMSIG(*status) == SIGKILL);
    return ended;
}

static void prepare(const char *line, const char *body)
{
    REQUIRE(real_call(line, slice_of_string(body)) / 100 == 2);
}

static void on_service_call(struct poller *p, void *arg)
{
    static const char response[] = "HTTP/1.1 200 OK\r\n\r\nbody";
    static int previous = -1; /* open until the daemon has read from it */

    close(previous);
    previous = accept4(member.service, NULL, NULL, SOCK_CLOEXEC);
    (void)!send(previous, response, strlen(response), MSG_NOSIGNAL);
    shutdown(previous, SHUT_WR);
}

static void open_service(void)
{
    struct addr at;

    REQUIRE_OK(addr_parse("127.0.0.1:9000", &at, NULL));
    member.service = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    REQUIRE(setsockopt(member.service, SOL_SOCKET, SO_REUSEADDR, &(int){1},
                       sizeof(int)) == 0);
    REQUIRE(bind(member.service, &at.sa, sizeof at.in) == 0);
    REQUIRE(listen(member.service, STEPS_MAX) == 0);
    REQUIRE_OK(poller_new(real.node->loop, member.service, on_service_call,
                          NULL, &member.service_poller));
    poller_want(member.service_poller, true, false);
    prepare("PUT /api/v1/services/local",
            "{\"address\":\"http://127.0.0.1:9000\"}");
}

static void on_added(enum err e, const struct store_added *added, void *arg)
{
    REQUIRE_OK(e);
    member.pending--;
}

/* LOCAL_BLOB: data, then zeros. */
static void add_blob(void)
{
    static uint8_t bytes[BLOB_BYTES];
    struct store_add *add;

    for (size_t i = 0; i < BLOB_BYTES / 4; i++)
        bytes[i] = (uint8_t)(i % 251);
    REQUIRE_OK(store_add_begin(real.node->store, &add));
    REQUIRE_OK(store_add_write(add, bytes, sizeof bytes));
    member.pending++;
    store_add_finish(add, NULL, "name", on_added, NULL);
    await_callbacks();
}

static void open_daemon(void)
{
    char path[64];
    struct node *n;

    snprintf(path, sizeof path, "%s/node", fuzz_dir());
    (void)nftw(path, fuzz_remove_file, 8, FTW_DEPTH | FTW_PHYS);
    REQUIRE(mkdir(path, 0700) == 0);
    snprintf(path, sizeof path, "%s/node/key", fuzz_dir());
    REQUIRE_OK(key_save(path, fuzz_key(FUZZ_SELF), NULL));
    is_starting = true;
    real_start((const char *const[]){"--cluster.voters=1",
                                     "--p2p.max_udp_payload=1452", NULL},
               true);
    n = real.node;
    prepare("POST /api/v1/cluster", "{}");
    prepare("POST /api/v1/cluster/invitations", "{\"reusable\":true}");
    is_starting = false;
    prepare("PUT /api/v1/cluster/kv/k", "v");
    REQUIRE_OK(members_add(n->cluster.now->members, &n->key,
                           &fuzz_key(FUZZ_PEER)->id, NULL, "peer",
                           clock_wall_ms()));
    REQUIRE_OK(cluster_publish(n));
    add_blob();
    open_service();
    open_member();
}

static void on_member_closed(void *arg)
{
    member.pending--;
}

static void close_daemon(void)
{
    member.pending++;
    quic_close(member.quic, on_member_closed, NULL);
    await_callbacks();
    for (size_t i = 0; i < COUNT(protocols); i++)
        conn_unref(member.conns[i]);
    poller_free(member.service_poller);
    close(member.service);
    member = (struct member_side){0};
    real_close();
}

/* ---- steps ----------------------------------------------------------------*/

static void dial_daemon(const char *alpn)
{
    struct addr at;

    REQUIRE(quic_bound(real.node->quic, &at, 1) == 1);
    REQUIRE_OK(quic_dial_fresh(member.quic, &real.node->key.id, &at, 1, alpn,
                               1000, on_dialled, NULL, NULL));
    for (member.pending++; member.pending > 0;)
        run_round();
}

static struct stream *open_stream(size_t row, bool is_uni)
{
    struct conn *c = member.conns[row];
    struct stream *s;

    if (c == NULL || (is_uni ? conn_open_uni_stream : conn_open_stream)(
                         c, &stream_ops, member.streams[row], &s) != ERR_OK)
        return NULL;
    on_stream(c, s, NULL);
    return s;
}

static void send_data(struct stream *s, struct slice data)
{
    if (s != NULL && data.len > 0)
        (void)!stream_send_copy(s, data.ptr, data.len);
}

/* The response is never read, and the client leaves at the end of the input. */
static void send_request(const struct client_request *r)
{
    char text[1024];

    snprintf(text, sizeof text,
             "%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %zu\r\n"
             "Content-Type: application/json\r\n\r\n%s",
             r->line, strlen(r->body), r->body);
    real_send(slice_of_string(text));
    member.clients[member.clients_len++] = real.client;
}

static void run_step(enum action action, size_t row, size_t age,
                     struct slice data)
{
    struct stream **s = &member.streams[row][age];
    uint8_t number = data.len > 0 ? data.ptr[0] : 0;
    char *reason;

    if (action == DIAL) {
        dial_daemon(protocols[row]);
    } else if (action == OPEN || action == OPEN_UNI) {
        send_data(open_stream(row, action == OPEN_UNI), data);
    } else if (action == SKIP) {
        mock_clock_skip(100u * number);
    } else if (action == REQUEST) {
        send_request(&requests[row % COUNT(requests)]);
    } else if (action == CLOSE && member.conns[row] != NULL) {
        reason = fuzz_string(fuzz_after(data, data.len > 0));
        conn_close(member.conns[row], number, reason);
        free(reason);
    } else if (action == TRICKLE) {
        for (size_t i = 0; i < data.len; i++) {
            send_data(*s, (struct slice){data.ptr + i, 1});
            run_round();
        }
    } else if (action == FLOOD && data.len > 0) {
        for (size_t i = 0; i < 1024 && i * data.len < 70000; i++)
            send_data(*s, data);
    } else if (action == SEND || action == FINISH) {
        send_data(*s, data);
        if (action == FINISH && *s != NULL)
            stream_finish(*s);
    } else if ((action == RESET || action == STOP) && *s != NULL) {
        (action == RESET ? stream_reset : stream_stop)(*s, number);
    }
}

static void close_conn(struct conn *c, void *arg)
{
    conn_close(c, 0, "");
}

/* Undo what would keep the next input from reaching the same code. */
static void end_input(void)
{
    static struct transfer_info newest[STEPS_MAX];
    size_t len =
        transfer_list(real.node->transfers, 0, NULL, newest, STEPS_MAX);

    for (size_t i = 0; i < len; i++)
        (void)!transfer_cancel(real.node->transfers, newest[i].id);
    quic_each_conn(member.quic, close_conn, NULL);
    for (size_t i = 0; i < member.clients_len; i++)
        close(member.clients[i]);
    await_reaction(0);
    if (len > 0 && newest->id != member.transfer) {
        member.transfer = newest->id;
        real_call("DELETE /api/v1/blobs/" SMALL_BLOB, (struct slice){0});
        real_call("DELETE /api/v1/blobs/" NEWER_BLOB, (struct slice){0});
    }
    member.clients_len = 0;
}

static size_t parse_steps(const uint8_t *data, size_t len,
                          struct input_step out[static STEPS_MAX])
{
    struct input_step *s = out;
    struct cursor c;
    uint64_t size;

    cursor_init(&c, data, len);
    while (s < out + STEPS_MAX && cursor_u8(&c, &s->head) &&
           cursor_u8(&c, &s->row) && cursor_varint(&c, &size) &&
           cursor_slice(&c, min_u64(size, cursor_left(&c)), &s->data))
        s++;
    return (size_t)(s - out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct input_step steps[STEPS_MAX];

    if (len == 0 || len > STREAM_COPY_MAX)
        return 0;
    if (inputs_left == 0) {
        bool is_first = real.node == NULL;

        if (!is_first)
            close_daemon();
        open_daemon();
        REQUIRE(!is_first || atexit(close_daemon) == 0);
        inputs_left = INPUTS_PER_DAEMON;
    }
    inputs_left--;
    for (size_t i = 0, n = parse_steps(data, len, steps); i < n; i++) {
        enum action action = (steps[i].head & 15) % ACTIONS;
        size_t row = steps[i].row % COUNT(protocols);
        bool is_call = action != DIAL && row == find_row(NODE_CALLS_ALPN);

        run_step(action, row, steps[i].head >> 4 & (AGES - 1), steps[i].data);
        if ((steps[i].head & AT_ONCE) == 0)
            await_reaction(action == REQUEST ? 1 : 2 * is_call);
    }
    end_input();
    return 0;
}

/* ---- mutations of libFuzzer -----------------------------------------------*/

size_t LLVMFuzzerMutate(uint8_t *data, size_t len, size_t max)
    __attribute__((weak));
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t len, size_t max,
                               unsigned seed);

static void add_step(struct buf *out, uint8_t head, uint8_t row,
                     struct slice data)
{
    REQUIRE_OK(buf_add(out, (uint8_t[]){head, row}, 2));
    REQUIRE_OK(buf_add_varint(out, data.len));
    REQUIRE_OK(buf_add(out, data.ptr, data.len));
}

static void add_mutated(struct buf *out, struct input_step s, unsigned *seed)
{
    size_t cut = (size_t)rand_r(seed) % (s.data.len + 1);
    uint8_t other = rand_r(seed) % ACTIONS | (rand_r(seed) & (AT_ONCE | 16));
    uint8_t bytes[4096];

    switch (rand_r(seed) % 8) {
    case 0:
        add_step(out, other, s.row, s.data);
        break;
    case 1: /* interrupt the data */
        add_step(out, s.head, s.row, (struct slice){s.data.ptr, cut});
        add_step(out, other, s.row, fuzz_after(s.data, cut));
        break;
    case 2:
    case 3: /* act while the daemon works */
        add_step(out, s.head ^ (rand_r(seed) & AT_ONCE), s.row, s.data);
        add_step(out, other, s.row, s.data);
        break;
    case 4:
        add_step(out, s.head, s.row, s.data);
        add_step(out, other, (uint8_t)rand_r(seed), s.data);
        break;
    default:
        s.data.len = min_u64(s.data.len, sizeof bytes);
        if (s.data.len > 0)
            memcpy(bytes, s.data.ptr, s.data.len);
        s.data.ptr = bytes;
        s.data.len = LLVMFuzzerMutate(bytes, s.data.len, sizeof bytes);
        add_step(out, s.head, s.row, s.data);
    }
}

/* An input takes milliseconds, and most mutations of its bytes would only cut it short. */
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t len, size_t max,
                               unsigned seed)
{
    struct input_step steps[STEPS_MAX];
    size_t n = parse_steps(data, len, steps), chosen = seed % (n + 1);
    struct buf out;

    if (chosen == n)
        return LLVMFuzzerMutate(data, len, max);
    buf_init(&out, SIZE_MAX);
    for (size_t i = 0; i < n; i++)
        if (i == chosen)
            add_mutated(&out, steps[i], &seed);
        else
            add_step(&out, steps[i].head, steps[i].row, steps[i].data);
    len = min_u64(out.len, max);
    memcpy(data, out.ptr, len);
    buf_clear(&out);
    return len;
}

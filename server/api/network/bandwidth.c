/* The bandwidth test between this node and another member of the cluster.
 *
 *     1. handle_bandwidth_test starts the test; a node runs one at a time
 *     2. a GET downloads filler bytes from the member, and this node measures the rate
 *     3. a PUT uploads filler bytes, and the member responds with the rate it measured
 *
 * Both requests use /firn/http/1 (forward.h), but run on the loop, so that no http
 * thread limits the rate. The receiver ends each request when it has measured long
 * enough, because draining the send queue of a slow path could take much longer. */
#include "server/api/network/bandwidth.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/loop.h"
#include "peers/peers.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "quic/stream.h"
#include "server/api/cluster/nodes.h"
#include "server/api/network/peers.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define SECONDS_DEFAULT 3
#define SECONDS_MAX 10
#define DIAL_MS 10000
#define SLACK_MS 10000 /* extra time for each direction */
#define LOOK_MS 200
#define BLOCK_BYTES 65536
#define UNSENT_MAX (2 * (size_t)STREAM_LOW_WATER)
#define ANSWER_MAX 8192

static const uint8_t zeros[BLOCK_BYTES];

/* ---- the measurement ----------------------------------------------------*/

void speed_meter_init(struct speed_meter *m, unsigned seconds)
{
    *m = (struct speed_meter){.test_ns = seconds * CLOCK_NS_PER_S};
}

bool speed_meter_add(struct speed_meter *m, uint64_t now_ns, uint64_t bytes)
{
    uint64_t skipped_ns =
        m->test_ns / 3 < CLOCK_NS_PER_S ? m->test_ns / 3 : CLOCK_NS_PER_S;

    /* The first bytes were in transit before the measurement started, so they do not
     * count. */
    if (m->first_ns == 0) {
        m->first_ns = m->last_ns = now_ns;
        return false;
    }
    m->bytes += bytes;
    m->last_ns = now_ns;
    if (m->counted_ns == 0 && now_ns - m->first_ns >= skipped_ns) {
        m->counted_ns = now_ns;
        m->counted = m->bytes;
    }
    return now_ns - m->first_ns >= m->test_ns;
}

uint64_t speed_meter_rate(const struct speed_meter *m)
{
    bool is_long = m->counted_ns != 0 && m->last_ns > m->counted_ns;
    uint64_t from_ns = is_long ? m->counted_ns : m->first_ns;
    uint64_t bytes = is_long ? m->bytes - m->counted : m->bytes;

    if (m->last_ns == from_ns)
        return 0;
    return (uint64_t)((double)bytes * (double)CLOCK_NS_PER_S /
                      (double)(m->last_ns - from_ns));
}

/* ---- one test at a time -------------------------------------------------*/

/* Concurrent tests would distort each other. The two requests of one test may overlap
 * at the member, which notices the end of the first one slightly late. */
static pthread_mutex_t lock =
    PTHREAD_MUTEX_INITIALIZER;        /* guards the next two */
static char tester[NODE_ID_HEX_SIZE]; /* a local request id, or a node id */
static unsigned tester_calls;

static bool enter_test(struct call *c, const char *who)
{
    bool is_free;

    pthread_mutex_lock(&lock);
    is_free = tester_calls == 0 || strcmp(tester, who) == 0;
    if (is_free) {
        snprintf(tester, sizeof tester, "%s", who);
        tester_calls++;
    }
    pthread_mutex_unlock(&lock);
    if (!is_free)
        reply_problem(c, PROBLEM_BANDWIDTH_TEST_RUNS, "on the node %.255s",
                      c->daemon->node->name);
    return is_free;
}

/* A request leaves before its response ends, because the client may start the next test at once.
 * Its release function covers all other endings, so a second call has no effect. */
static void leave_test(bool *has_entered)
{
    if (!*has_entered)
        return;
    *has_entered = false;
    pthread_mutex_lock(&lock);
    assert(tester_calls > 0);
    tester_calls--;
    pthread_mutex_unlock(&lock);
}

/* ---- on the loop: the test ----------------------------------------------*/

enum bandwidth_phase { PHASE_DOWNLOAD, PHASE_UPLOAD, PHASE_DONE };

struct bandwidth_job {
    struct http_job job;
    struct api *api;
    char to[256];
    char caller[ACCESS_NAME_SIZE];
    uint64_t seconds;
    bool has_entered;

    enum bandwidth_phase phase; /* private, as all up to the line */
    struct timer *timer;
    uint64_t until_ms; /* of the phase */
    struct dial *dial;
    struct conn *link;
    struct stream *stream;
    struct buf head;
    bool has_reply;
    struct buf answer; /* the member's response body */
    struct speed_meter meter;
    /* ---- */
    enum forward_end end; /* FORWARD_DONE: success */
    struct node_id matches[FORWARD_MATCHES_MAX];
    size_t matches_len;
    unsigned status; /* of the member's latest response */
    struct peer peer;
    uint64_t download, upload; /* bytes per second */
};

/* If a dial is cancelled here, on_dialled() finishes the job. */
static void end_test(struct bandwidth_job *b, enum forward_end end,
                     const char *why)
{
    if (b->phase == PHASE_DONE)
        return;
    b->phase = PHASE_DONE;
    leave_test(&b->has_entered);
    stream_abandon(&b->stream);
    timer_free(b->timer);
    b->timer = NULL;
    conn_unref(b->link);
    b->link = NULL;
    if (job_is_open(&b->job)) {
        b->end = end;
        err_set(&b->job.em, "%s", why);
    }
    if (b->dial != NULL)
        quic_dial_cancel(b->dial);
    else
        job_finish(&b->job, ERR_OK);
}

static void send_zeros(struct bandwidth_job *b)
{
    while (stream_unsent(b->stream) < UNSENT_MAX &&
           stream_send(b->stream, zeros, sizeof zeros, NULL, NULL) == ERR_OK)
        ;
}

static enum err send_request(struct bandwidth_job *b)
{
    bool is_upload = b->phase == PHASE_UPLOAD;
    char target[80];
    struct forward_request r = {
        .method = slice_of_string(is_upload ? "PUT" : "GET"),
        .caller = slice_of_string(b->caller),
        .scopes = slice_of_string(scope_text(SCOPE_NODE_READ)),
        .size = is_upload ? FORWARD_SIZE_UNKNOWN : 0};
    struct buf head;
    enum err e;

    snprintf(target, sizeof target,
             "/api/v1/diag/bandwidth-test?seconds=%" PRIu64, b->seconds);
    r.target = slice_of_string(target);
    buf_init(&head, FORWARD_HEAD_MAX + 8);
    e = forward_write_request(&head, &r);
    if (e == ERR_OK)
        e = stream_send_copy(b->stream, head.ptr, head.len);
    buf_clear(&head);
    if (is_upload)
        send_zeros(b);
    else
        stream_finish(b->stream);
    return e;
}

static const struct stream_ops bandwidth_ops;

static void begin_phase(struct bandwidth_job *b, enum bandwidth_phase phase)
{
    enum err e;

    b->phase = phase;
    b->has_reply = false;
    b->head.len = b->answer.len = 0;
    speed_meter_init(&b->meter, (unsigned)b->seconds);
    b->until_ms = loop_now_ms(b->job.node->loop) + b->seconds * 1000 + SLACK_MS;
    e = conn_open_stream(b->link, &bandwidth_ops, b, &b->stream);
    if (e == ERR_OK)
        e = send_request(b);
    if (e != ERR_OK)
        end_test(b, FORWARD_UNREACHABLE, err_text(e));
}

/* ---- on the loop: the member's responses --------------------------------*/

static void end_download(struct bandwidth_job *b)
{
    b->download = speed_meter_rate(&b->meter);
    stream_abandon(&b->stream);
    begin_phase(b, PHASE_UPLOAD);
}

/* Read the member's response body, which has the rate or an error. */
static void read_answer(struct bandwidth_job *b)
{
    json_t *doc =
        json_loadb((const char *)b->answer.ptr, b->answer.len, 0, NULL);
    const json_t *rate = json_object_get(doc, "bytes_per_s");
    const char *why = json_string_value(json_object_get(doc, "detail"));

    if (b->status == 200 && json_is_integer(rate)) {
        b->upload = (uint64_t)json_integer_value(rate);
        end_test(b, FORWARD_DONE, "");
    } else {
        end_test(b, FORWARD_REFUSED,
                 why != NULL ? why : "the response gives no reason");
    }
    json_decref(doc);
}

/* Advance `*bytes` past the response head. Returns false if the head is malformed. */
static bool skip_head(struct bandwidth_job *b, const uint8_t **bytes,
                      size_t *len)
{
    size_t before = b->head.len, used;
    struct forward_reply reply;
    enum err e;

    if (b->has_reply)
        return true;
    if (buf_add(&b->head, *bytes, *len) != ERR_OK)
        return false;
    e = forward_read_reply(b->head.ptr, b->head.len, &reply, &used);
    if (e != ERR_OK) {
        *len = 0;
        return e == ERR_AGAIN;
    }
    b->has_reply = true;
    b->status = reply.status;
    *bytes += used - before;
    *len -= used - before;
    return true;
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct bandwidth_job *b = arg;
    bool is_enough = fin;

    stream_consume(s, len);
    if (!skip_head(b, &bytes, &len) || (fin && !b->has_reply)) {
        end_test(b, FORWARD_UNREACHABLE, "the node sent a malformed response");
    } else if (b->phase == PHASE_DOWNLOAD && b->status == 200) {
        if (len > 0 && speed_meter_add(&b->meter, clock_mono_ns(), len))
            is_enough = true;
        if (is_enough)
            end_download(b);
    } else if (buf_add(&b->answer, bytes, len) != ERR_OK) {
        end_test(b, FORWARD_UNREACHABLE, "the node's response is too long");
    } else if (fin) {
        read_answer(b);
    }
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    end_test(arg, FORWARD_UNREACHABLE,
             code == FORWARD_LIMIT
                 ? "the node has too many requests in progress"
                 : "the node's response was interrupted");
}

static void on_writable(struct stream *s, void *arg)
{
    struct bandwidth_job *b = arg;

    if (b->phase == PHASE_UPLOAD)
        send_zeros(b);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct bandwidth_job *b = arg;

    b->stream = NULL;
    if (e == ERR_REFUSED)
        end_test(b, FORWARD_REFUSED,
                 "the node refuses requests from this node");
    else
        end_test(b, FORWARD_UNREACHABLE, "the connection was lost");
}

/* `stopped` needs no handler: a member that stops reading the body sends a response. */
static const struct stream_ops bandwidth_ops = {
    .data = on_data,
    .reset = on_reset,
    .writable = on_writable,
    .closed = on_closed,
};

/* ---- on the loop: start and end -----------------------------------------*/

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct bandwidth_job *b = arg;

    b->dial = NULL;
    if (b->phase == PHASE_DONE) {
        conn_unref(c);
        job_finish(&b->job, ERR_OK);
        return;
    }
    b->link = c;
    if (e == ERR_OK)
        begin_phase(b, PHASE_DOWNLOAD);
    else if (e == ERR_REFUSED)
        end_test(b, FORWARD_REFUSED,
                 "the node refuses requests from this node");
    else
        end_test(b, FORWARD_UNREACHABLE,
                 em->text[0] != '\0' ? em->text : err_text(e));
}

/* End the test if this node is stopping or the member has timed out. */
static void on_test_tick(struct timer *t, void *arg)
{
    struct bandwidth_job *b = arg;

    if (!job_is_open(&b->job) || api_is_stopping(b->api))
        end_test(b, FORWARD_CLOSED, "this node is stopping");
    else if (loop_now_ms(b->job.node->loop) > b->until_ms)
        end_test(b, FORWARD_LATE, "the node did not respond in time");
}

static void bandwidth_run(void *arg)
{
    struct bandwidth_job *b = arg;
    struct node *n = b->job.node;
    struct node_addr at;
    const char *why;
    enum err e;

    buf_init(&b->head, n->config->quic.max_stream_window + FORWARD_HEAD_MAX);
    buf_init(&b->answer, ANSWER_MAX);
    b->end = forward_find(n, b->to, b->matches, &b->matches_len, &why);
    if (b->end != FORWARD_RUNNING) {
        end_test(b, b->end, why);
        return;
    }
    b->peer = *peers_get(n->peers, b->matches);
    b->until_ms = loop_now_ms(n->loop) + DIAL_MS + SLACK_MS;
    node_addr_init(&at, &b->peer.id);
    (void)peers_find(n->peers, &b->peer.id, &at);
    e = timer_new(n->loop, on_test_tick, b, &b->timer);
    if (e == ERR_OK) {
        timer_start_repeat(b->timer, LOOK_MS);
        e = quic_dial(n->quic, &b->peer.id, at.addrs, at.len, FORWARD_ALPN,
                      DIAL_MS, on_dialled, b, &b->dial);
    }
    if (e != ERR_OK)
        end_test(b, FORWARD_UNREACHABLE, err_text(e));
}

static void bandwidth_release(void *arg)
{
    struct bandwidth_job *b = arg;

    buf_clear(&b->head);
    buf_clear(&b->answer);
    leave_test(&b->has_entered);
}

/* ---- http: the test -----------------------------------------------------*/

static void bandwidth_answered(struct call *c)
{
    const struct bandwidth_job *b = c->job;

    if (b->end == FORWARD_REFUSED && b->status == 409)
        reply_problem(c, PROBLEM_BANDWIDTH_TEST_RUNS, "%s", b->job.em.text);
    else if (b->end != FORWARD_DONE)
        reply_forward_end(c, b->to, b->end, b->job.em.text, b->matches,
                          b->matches_len);
    else
        reply_json(c, 200,
                   json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "peer",
                             json_node_id(&b->peer.id), "path",
                             json_peer_path(&b->peer), "rtt_ms",
                             json_ms(b->peer.quality.rtt_us), "seconds",
                             json_u64(b->seconds), "download_bytes_per_s",
                             json_u64(b->download), "upload_bytes_per_s",
                             json_u64(b->upload)));
}

void handle_bandwidth_test(struct call *c)
{
    char to[sizeof((struct bandwidth_job *)0)->to];
    uint64_t seconds = SECONDS_DEFAULT;
    struct bandwidth_job *b;
    struct json_in in;
    const char *peer;

    if (!check_p2p(c) || !json_in_open(&in, c))
        return;
    peer = json_in_text(&in, "peer");
    json_in_integer(&in, "seconds", 1, SECONDS_MAX, &seconds);
    if (peer == NULL || *peer == '\0' || strlen(peer) >= sizeof to)
        json_in_refuse(&in, "peer", "the name or id of a node is required");
    else
        memcpy(to, peer, strlen(peer) + 1);
    if (!json_in_end(&in))
        return;
    b = call_job(c, sizeof *b, bandwidth_run, bandwidth_release);
    if (b == NULL || !enter_test(c, c->id))
        return;
    b->has_entered = true;
    b->job.timeout_ms = 0;
    b->api = c->api;
    b->seconds = seconds;
    memcpy(b->to, to, sizeof to);
    memcpy(b->caller, c->caller.name, sizeof b->caller);
    call_run(c, SUBJECT_NODE, bandwidth_answered);
}

/* ---- http: the member's side --------------------------------------------*/

struct bandwidth_call {
    struct api *api;
    struct speed_meter meter;
    uint64_t until_ns;
    bool has_entered;
};

static void bandwidth_call_free(void *state)
{
    struct bandwidth_call *b = state;

    leave_test(&b->has_entered);
    free(b);
}

/* NULL: an error was replied. */
static struct bandwidth_call *begin_call(struct call *c)
{
    uint64_t ms = SECONDS_DEFAULT * UINT64_C(1000);
    struct bandwidth_call *b;
    unsigned seconds;

    if (!read_seconds(c, "seconds", 1, SECONDS_MAX, &ms))
        return NULL;
    seconds = (unsigned)(ms / 1000);
    b = calloc(1, sizeof *b);
    if (b == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return NULL;
    }
    b->has_entered =
        enter_test(c, c->caller.kind == CALLER_MEMBER ? c->caller.node : c->id);
    if (!b->has_entered) {
        free(b);
        return NULL;
    }
    b->api = c->api;
    speed_meter_init(&b->meter, seconds);
    b->until_ns = clock_mono_ns() + seconds * CLOCK_NS_PER_S;
    return b;
}

static ssize_t read_zeros(void *cls, uint64_t pos, char *out, size_t max)
{
    struct bandwidth_call *b = cls;

    if (clock_mono_ns() >= b->until_ns || api_is_stopping(b->api)) {
        leave_test(&b->has_entered);
        return MHD_CONTENT_READER_END_OF_STREAM;
    }
    memset(out, 0, max);
    return (ssize_t)max;
}

void handle_bandwidth_get(struct call *c)
{
    struct bandwidth_call *b = begin_call(c);
    struct MHD_Response *r;

    if (b == NULL)
        return;
    r = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES,
                                          read_zeros, b, bandwidth_call_free);
    /* Avoid chunked encoding, whose chunks are limited by the connection's buffer. */
    if (r != NULL)
        MHD_set_response_options(r, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT,
                                 MHD_RO_END);
    else
        bandwidth_call_free(b);
    reply_response(c, r != NULL ? 200 : 503, r);
    if (r != NULL) {
        reply_header(c, "Content-Type", "application/octet-stream");
        reply_header(c, "Cache-Control", "no-store");
    }
}

static void reply_rate(struct call *c)
{
    struct bandwidth_call *b = c->state;

    leave_test(&b->has_entered);
    reply_json(c, 200,
               json_pack("{s:o}", "bytes_per_s",
                         json_u64(speed_meter_rate(&b->meter))));
}

static size_t take_bytes(struct call *c, const char *bytes, size_t len)
{
    struct bandwidth_call *b = c->state;

    if (speed_meter_add(&b->meter, clock_mono_ns(), len))
        reply_rate(c);
    return len;
}

void handle_bandwidth_put(struct call *c)
{
    struct bandwidth_call *b = begin_call(c);

    if (b == NULL)
        return;
    c->state = b;
    c->state_free = bandwidth_call_free;
    c->take = take_bytes;
    c->end = reply_rate;
}

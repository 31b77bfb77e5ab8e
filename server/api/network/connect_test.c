/* POST /diag/connect-test: can this node reach a peer right now?
 *
 *     open a temporary link, unless one exists -> wait for the link -> send pings
 *
 * Unlike POST /peers, the test does not pin the peer. An unreachable peer is a result of the
 * test, not an error of the request. */
#include "base/loop.h"
#include "peers/peers.h"
#include "server/api/network/peers.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define POLL_MS 50
#define DIAL_MS 6000
#define PINGS 4
#define PING_SIZE 32
#define PING_MS 4000

struct connect_test_job {
    struct http_job job;
    struct api *api;
    struct node_id id;
    /* ---- */
    struct timer *timer; /* exists while the test waits for the link */
    uint64_t dial_end_ms;
    struct peer peer;
    struct peers_pings pings;
    const char
        *error; /* NULL: all pings were answered; may point into `peer` */
    const char *error_code; /* schema PeerErrorCode; may be NULL */
};

/* ---- on the loop --------------------------------------------------------*/

static void on_pinged(enum err e, const struct peers_pings *r, void *arg)
{
    struct connect_test_job *test = arg;

    if (job_is_open(&test->job)) {
        if (r != NULL)
            test->pings = *r;
        if (e != ERR_OK)
            test->error = e == ERR_TIMEOUT ? "the peer did not respond in time"
                                           : "the connection was lost";
        test->error_code = e != ERR_OK ? err_name(e) : NULL;
    }
    job_finish(&test->job, e == ERR_NOMEM ? e : ERR_OK);
}

static void poll_link(struct timer *timer, void *arg)
{
    struct connect_test_job *test = arg;
    struct node *n = test->job.node;
    const struct peer *peer = peers_get(n->peers, &test->id);
    bool is_stopping = !job_is_open(&test->job) || api_is_stopping(test->api);

    if (!is_stopping && peer != NULL && peer->state != PEER_CONNECTED &&
        !peer->is_banned && loop_now_ms(n->loop) < test->dial_end_ms)
        return;
    timer_free(timer);
    if (is_stopping || peer == NULL) {
        job_finish(&test->job, is_stopping ? ERR_CLOSED : ERR_NOT_FOUND);
        return;
    }
    test->peer = *peer;
    if (peer->state == PEER_CONNECTED) {
        peers_ping(n->peers, &test->id, PINGS, PING_SIZE, PING_MS, on_pinged,
                   test);
        return;
    }
    test->error = peer->is_banned             ? "the peer is banned"
                  : *peer->last_error != '\0' ? test->peer.last_error
                                              : "the peer did not respond";
    if (!peer->is_banned)
        test->error_code = *peer->last_error != '\0' ? peer_error_code(peer)
                                                     : err_name(ERR_TIMEOUT);
    job_finish(&test->job, ERR_OK);
}

static void test_run(void *arg)
{
    struct connect_test_job *test = arg;
    struct node *n = test->job.node;
    enum err e = n->quic == NULL
                     ? ERR_UNREACHABLE
                     : timer_new(n->loop, poll_link, test, &test->timer);

    if (e != ERR_OK) {
        job_finish(&test->job, e);
        return;
    }
    test->dial_end_ms = loop_now_ms(n->loop) + DIAL_MS;
    peers_reach(n->peers, &test->id);
    timer_start_repeat(test->timer, POLL_MS);
}

/* ---- http ---------------------------------------------------------------*/

static void test_answered(struct call *c)
{
    const struct connect_test_job *test = c->job;
    const struct peers_pings *r = &test->pings;

    if (test->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_PEER_NOT_FOUND,
                      "This node knows no address of that peer.");
    else if (test->job.err == ERR_UNREACHABLE)
        reply_problem(c, PROBLEM_P2P_STOPPED,
                      "Peer-to-peer networking (p2p) is off on this node.");
    else if (test->job.err != ERR_OK)
        reply_err(c, test->job.err, SUBJECT_NODE, &test->job.em);
    else
        reply_json(
            c, 200,
            json_pack(
                "{s:o, s:b, s:o, s:o, s:o, s:o, s:o, s:s*}", "peer",
                json_node_id(&test->id), "reachable", (int)(r->received > 0),
                "path", json_peer_path(&test->peer), "sent", json_u64(r->sent),
                "received", json_u64(r->received), "rtt_ms",
                r->received > 0 ? json_real((double)r->mean_us / 1000)
                                : json_null(),
                "error", json_text(test->error != NULL ? test->error : ""),
                "error_code", test->error_code));
}

void handle_connect_test(struct call *c)
{
    struct connect_test_job *test;
    struct json_in in;
    const char *peer;

    if (!check_p2p(c))
        return;
    test = call_job(c, sizeof *test, test_run, NULL);
    if (test == NULL || !json_in_open(&in, c))
        return;
    peer = json_in_text(&in, "peer");
    if (peer == NULL || node_id_parse(peer, &test->id, NULL) != ERR_OK)
        json_in_refuse(&in, "peer", "the name or id of a node is required");
    test->api = c->api;
    test->job.names_peer = &test->id;
    test->job.timeout_ms = 0; /* each step has its own timeout */
    if (json_in_end(&in))
        call_run_any(c, test_answered);
}

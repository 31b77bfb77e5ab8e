/* Peers: list, get, add, ping, remove and ban them, and their JSON. */
#include "server/api/network/peers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/hex.h"
#include "base/loop.h"
#include "crypto/ticket.h"
#include "peers/peer_wire.h"
#include "peers/peers.h"
#include "quic/forbidden.h"
#include "relay/iroh.h"
#include "server/api/network/relay_error.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/iroh_consent.h"

/* The module of peers keeps the time itself; the limit of the job is the safety
 * net. */
#define SLACK_MS 2000

#define TIMEOUT_MIN_S 0.1
#define TIMEOUT_MAX_S 300
#define PING_COUNT_MAX 10000
#define PING_SIZE 32
#define PING_TIMEOUT_S 10
#define PREFIX_MIN 8

/* An id, or its first digits. */
struct peer_ref {
    size_t prefix_len; /* hex digits; 0: `id` is whole */
    char prefix[NODE_ID_HEX_SIZE];
    struct node_id id;
};

/* In each job the parameters stand above the line, the results below it.
 *
 * ERR_CLOSED and `is_off`: p2p is off. If the path names the peer, ERR_NOT_FOUND: no
 * peer has that id, ERR_CONFLICT: several begin with these digits. */
struct peer_get_job {
    struct http_job job;
    struct peer_ref ref;
    /* ---- */
    struct peer peer;
    uint64_t now_ms; /* of the loop, to which next_dial_ms belongs */
    struct peers_sample samples[PEERS_MAX_SAMPLES];
    size_t samples_len;
    struct node_hop hops[NODE_HOPS_MAX];
    size_t hops_len;
    char path_relay[NODE_ADDR_RELAY_SIZE]; /* "": the path has no iroh relay */
};

/* Errors as of peers_add(), with `em`. */
struct peer_add_job {
    struct http_job job;
    struct node_addr node;
    enum peer_source source;
    uint64_t timeout_ms;
    /* ---- */
    bool is_off;
    bool was_connected;
    bool has_clone; /* another node uses the key of this one */
    struct peer peer;
};

/* ERR_UNREACHABLE: it is not connected. ERR_TIMEOUT: some answers may have come. */
struct peer_ping_job {
    struct http_job job;
    struct peer_ref ref;
    uint32_t count;
    size_t size;
    uint64_t timeout_ms;
    /* ---- */
    bool is_off;
    struct node_id id;
    struct errmsg offline;    /* a sentence, if the peer is an offline member */
    struct peers_pings pings; /* also with ERR_TIMEOUT */
};

/* Remove, ban or unban. ERR_INVALID: it is this node. */
struct peer_change_job {
    struct http_job job;
    struct peer_ref ref;
    enum err (*change)(struct peers *p, const struct node_id *id);
};

/* ---- on the loop --------------------------------------------------------*/

static bool is_off(const struct http_job *job)
{
    return job->node->quic == NULL;
}

static enum err resolve(const struct peers *p, const struct peer_ref *ref,
                        struct node_id *out)
{
    const struct peer *found = NULL, *one;
    char hex[NODE_ID_HEX_SIZE];
    size_t it = 0;

    *out = ref->id;
    if (ref->prefix_len == 0)
        return ERR_OK;
    while ((one = peers_next(p, &it)) != NULL) {
        node_id_hex(&one->id, hex);
        if (memcmp(hex, ref->prefix, ref->prefix_len) != 0)
            continue;
        if (found != NULL)
            return ERR_CONFLICT;
        found = one;
    }
    if (found == NULL)
        return ERR_NOT_FOUND;
    *out = found->id;
    return ERR_OK;
}

static void get_run(void *arg)
{
    struct peer_get_job *get = arg;
    struct node *n = get->job.node;
    const struct peer *peer = NULL;
    struct node_id id;
    enum err e = resolve(n->peers, &get->ref, &id);

    if (e == ERR_OK)
        peer = peers_get(n->peers, &id);
    if (peer != NULL) {
        const char *url = iroh_url_of(n->relays.relay, &peer->remote);

        if (url != NULL && peer->state == PEER_CONNECTED)
            snprintf(get->path_relay, sizeof get->path_relay, "%s", url);
        get->peer = *peer;
        get->now_ms = loop_now_ms(n->loop);
        get->hops_len = node_hops(n, peer, get->hops);
        get->samples_len =
            peers_samples(n->peers, &id, get->samples, PEERS_MAX_SAMPLES);
    }
    job_finish(&get->job, e == ERR_OK && peer == NULL ? ERR_NOT_FOUND : e);
}

static void add_done(enum err e, const struct errmsg *em, void *arg)
{
    struct peer_add_job *add = arg;

    if (job_is_open(&add->job)) {
        const struct peer *peer =
            peers_get(add->job.node->peers, &add->node.id);
        struct addr at;

        add->has_clone = peers_clone(add->job.node->peers, &at);
        add->is_off = is_off(&add->job);
        if (em != NULL)
            add->job.em = *em;
        if (e == ERR_OK && peer != NULL)
            add->peer = *peer;
        else if (e == ERR_OK)
            e = ERR_CLOSED; /* removed in the same moment */
    }
    job_finish(&add->job, e);
}

static void add_run(void *arg)
{
    struct peer_add_job *add = arg;
    struct peers *peers = add->job.node->peers;
    const struct peer *peer = peers_get(peers, &add->node.id);

    add->is_off = is_off(&add->job);
    if (add->is_off) {
        job_finish(&add->job, ERR_CLOSED);
        return;
    }
    add->was_connected = peer != NULL && peer->state == PEER_CONNECTED;
    iroh_consent_add_ticket(add->job.node, &add->node);
    peers_add(peers, &add->node, add->source, add->timeout_ms, add_done, add);
}

static void ping_done(enum err e, const struct peers_pings *r, void *arg)
{
    struct peer_ping_job *ping = arg;

    if (job_is_open(&ping->job)) {
        ping->is_off = is_off(&ping->job);
        if (r != NULL)
            ping->pings = *r;
    }
    job_finish(&ping->job, e);
}

static void ping_run(void *arg)
{
    struct peer_ping_job *ping = arg;
    struct peers *peers = ping->job.node->peers;
    enum err e = resolve(peers, &ping->ref, &ping->id);

    ping->is_off = is_off(&ping->job);
    if (e == ERR_OK && ping->is_off)
        e = ERR_CLOSED;
    if (e == ERR_OK) {
        struct host h = hosts_get(ping->job.daemon->hosts, &ping->id);

        if (h.role != HOST_UNLISTED && h.presence == HOST_OFFLINE)
            err_set(&ping->offline, "The member %s is offline.", h.name);
    }
    if (e != ERR_OK)
        job_finish(&ping->job, e);
    else
        peers_ping(peers, &ping->id, ping->count, ping->size, ping->timeout_ms,
                   ping_done, ping);
}

/* Deleting a banned peer lifts its ban. */
static bool changes_ban(const struct peer_change_job *change,
                        const struct node_id *id)
{
    const struct peer *p = peers_get(change->job.node->peers, id);

    return change->change != peers_remove || (p != NULL && p->is_banned);
}

/* The ETag covers only the ban, because the node can learn everything else again. NULL without a peer. */
static const char *peer_etag(const struct peer *p)
{
    return p == NULL ? NULL : p->is_banned ? "\"banned\"" : "\"allowed\"";
}

static void change_run(void *arg)
{
    struct peer_change_job *change = arg;
    struct peers *peers = change->job.node->peers;
    struct node_id id;
    enum err e = resolve(peers, &change->ref, &id);

    if (e == ERR_OK && changes_ban(change, &id) &&
        !job_may(&change->job, ACL_WRITE, ACL_BAN))
        e = ERR_ACCESS;
    if (e == ERR_OK &&
        !job_check(&change->job, peer_etag(peers_get(peers, &id))))
        e = ERR_MISMATCH;
    if (e == ERR_OK)
        e = change->change(peers, &id);
    job_finish(&change->job, e);
}

static enum err ban(struct peers *p, const struct node_id *id)
{
    return peers_ban(p, id, true);
}

/* A peer that was never heard of has no ban to take back. */
static enum err unban(struct peers *p, const struct node_id *id)
{
    return peers_get(p, id) != NULL ? peers_ban(p, id, false) : ERR_NOT_FOUND;
}

/* ---- http: a peer as JSON -----------------------------------------------*/

/* Six digits are more than any of these is worth. */
static json_t *share(double v)
{
    return json_real((double)(uint64_t)(v * 1e6 + 0.5) / 1e6);
}

/* "firn/0.1.0": what comes behind the name. */
static json_t *version(const char *agent)
{
    const char *slash = strchr(agent, '/');

    return json_text(slash != NULL ? slash + 1 : agent);
}

static json_t *peer_address(const struct peer_addr *a)
{
    return json_pack("{s:o, s:s, s:o}", "addr", json_address(&a->addr),
                     "source", peer_source_name(a->source), "last_ok",
                     json_time(a->last_ok_ms));
}

/* The rule is path_rank() (quic/path_rank.h); this says how it came out. */
static json_t *path_reason(const struct peer *p)
{
    if (quic_detour_id(&p->remote) != NULL)
        return json_string(
            "none of the peer's addresses is directly reachable");
    if (!p->was_dialled)
        return json_string("the peer opened the connection from this address");
    if (p->addrs_len <= 1)
        return json_string("this is the peer's only known address");
    /* `addrs` also has the addresses that the node has learnt since it dialled. */
    return json_string("of the addresses that were dialled, this one responded "
                       "first on the best network that works");
}

const char *peer_error_code(const struct peer *p)
{
    if (*p->last_error == '\0')
        return NULL;
    /* The table of peers stores a close code only as its text. */
    if (strstr(p->last_error, node_close_text(NODE_CLOSE_BANNED)) != NULL)
        return "banned";
    if (strstr(p->last_error, node_close_text(NODE_CLOSE_UNWANTED)) != NULL)
        return "unwanted";
    return err_name(p->last_err);
}

json_t *json_peer_path(const struct peer *p)
{
    bool is_relayed = quic_detour_id(&p->remote) != NULL;

    if (p->state != PEER_CONNECTED)
        return json_null();
    return json_pack("{s:s, s:o, s:o}", "kind",
                     record_path_name(record_path_of(&p->remote)), "addr",
                     is_relayed ? json_null() : json_address(&p->remote), "why",
                     path_reason(p));
}

/* Blobs have connections of their own, whose path can differ from that of the control connection. */
static json_t *data_path(const struct peer *p)
{
    const struct addr *at = &p->quality.data_remote;

    if (p->state != PEER_CONNECTED || at->sa.sa_family == AF_UNSPEC)
        return json_null();
    return json_pack(
        "{s:s, s:o}", "kind", record_path_name(record_path_of(at)), "addr",
        quic_detour_id(at) != NULL ? json_null() : json_address(at));
}

static uint64_t connected_for(const struct peer *p)
{
    uint64_t now = clock_wall_ms();

    return now > p->since_ms ? (now - p->since_ms) / 1000 : 0;
}

/* Who it is, and its state. */
static json_t *peer_state(const struct peer *p)
{
    return json_pack(
        "{s:o, s:o, s:o, s:s, s:o, s:s, s:o, s:o, s:b, s:b, s:b, s:o, s:o, "
        "s:o, s:o}",
        "id", json_node_id(&p->id), "name", json_text(p->name), "agent",
        json_text(p->agent), "kind", peer_kind_name(p->kind), "version",
        version(p->agent), "state", peer_state_name(p->state), "since",
        json_time(p->since_ms > 0 ? p->since_ms : p->first_seen_ms), "uptime_s",
        p->state == PEER_CONNECTED ? json_u64(connected_for(p)) : json_null(),
        "pinned", (int)p->is_pinned, "banned", (int)p->is_banned, "member",
        (int)p->is_member, "addresses",
        json_list(p->addrs, p->addrs_len, peer_address), "path",
        json_peer_path(p), "data_path", data_path(p), "clones",
        json_addresses(p->clones.at,
                       peer_has_clones(p, clock_wall_ms()) ? 2 : 0));
}

json_t *json_peer(const struct peer *p)
{
    const struct peer_quality *q = &p->quality;
    bool is_up = p->state == PEER_CONNECTED;

    return json_merge(
        peer_state(p),
        json_pack(
            "{s:o, s:o, s:o, s:o, s:o, s:o, s:i, s:o, s:o, s:s*, s:s, s:o}",
            "rtt_ms", json_ms(is_up ? q->rtt_us : 0), "rtt_var_ms",
            is_up && q->rtt_us > 0 ? json_real((double)q->rtt_var_us / 1000)
                                   : json_null(),
            "loss", is_up ? share(q->loss) : json_null(), "rx_bps",
            json_u64(is_up ? q->rx_bps[1] : 0), "tx_bps",
            json_u64(is_up ? q->tx_bps[1] : 0), "score", share(peer_score(p)),
            "reputation", p->reputation, "reconnects", json_u64(p->reconnects),
            "last_error", json_text(p->last_error), "last_error_code",
            peer_error_code(p), "discovered_by",
            peer_source_name(p->discovered_by), "last_heard",
            json_time(p->last_heard_ms > 0 ? p->last_heard_ms
                                           : p->last_connected_ms)));
}

static const char *news_name(const struct peer *p, enum core_news news)
{
    switch (news) {
    case CORE_NEWS_DISCOVERED:
        return "discovered";
    case CORE_NEWS_STATE:
    case CORE_NEWS_OUTDATED:
        return "state";
    case CORE_NEWS_BANNED:
        return p->is_banned ? "banned" : "unbanned";
    case CORE_NEWS_ADDRESSES:
        return "addresses";
    case CORE_NEWS_MEMBER:
        return "member";
    case CORE_NEWS_CLONES:
        return "clones";
    case CORE_NEWS_FORGOTTEN:
        return "forgotten";
    }
    return "state";
}

json_t *json_peer_event(const struct peer *p, enum core_news news)
{
    return json_pack("{s:s, s:o, s:o, s:s, s:s, s:o}", "news",
                     news_name(p, news), "id", json_node_id(&p->id), "name",
                     json_text(p->name), "kind", peer_kind_name(p->kind),
                     "state", peer_state_name(p->state), "reason",
                     json_text(p->last_error));
}

/* ---- http: get ----------------------------------------------------------*/

static json_t *window(const uint64_t bps[3])
{
    return json_pack("{s:o, s:o, s:o}", "1", json_u64(bps[0]), "10",
                     json_u64(bps[1]), "60", json_u64(bps[2]));
}

static json_t *quality(const struct peer_quality *q)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "cwnd", json_u64(q->cwnd),
                     "rx_bytes", json_u64(q->rx_bytes), "tx_bytes",
                     json_u64(q->tx_bytes), "rx_bps", window(q->rx_bps),
                     "tx_bps", window(q->tx_bps));
}

static json_t *sample(const struct peers_sample *s)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "at", json_time(s->wall_ms),
                     "rtt_ms", json_ms(s->rtt_us), "loss", share(s->loss),
                     "rx_bps", json_u64(s->rx_bps), "tx_bps",
                     json_u64(s->tx_bps));
}

static json_t *direction(const struct peer *p)
{
    if (p->state != PEER_CONNECTED)
        return json_null();
    return json_string(p->was_dialled ? "out" : "in");
}

static json_t *next_dial(const struct peer_get_job *get)
{
    uint64_t at = get->peer.next_dial_ms;

    if (at == 0 || get->peer.state == PEER_CONNECTED ||
        get->peer.state == PEER_CONNECTING)
        return json_null();
    return json_real(at > get->now_ms ? (double)(at - get->now_ms) / 1000 : 0);
}

static json_t *json_hop(const struct node_hop *h)
{
    return json_pack("{s:o, s:o, s:o}", "id", json_node_id(&h->id), "name",
                     json_text(h->name), "rtt_ms",
                     h->rtt_us != 0 ? json_ms(h->rtt_us) : json_null());
}

static void get_answered(struct call *c)
{
    const struct peer_get_job *get = c->job;
    const struct peer *p = &get->peer;
    json_t *deeds = json_object();

    for (int d = 0; d < PEER_DEED_COUNT; d++)
        deeds = json_put(deeds, peer_deed_name((enum peer_deed)d),
                         json_u64(p->deeds[d]));
    reply_json(
        c, 200,
        json_merge(
            json_peer(p),
            json_pack(
                "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, "
                "s:o}",
                "direction", direction(p), "path_relay",
                json_text(get->path_relay), "hops",
                json_list(get->hops, get->hops_len, json_hop), "relay",
                json_text(p->relay), "first_seen", json_time(p->first_seen_ms),
                "last_seen", json_time(p->last_seen_ms), "last_connected",
                json_time(p->last_connected_ms), "observed",
                p->has_observed ? json_address(&p->observed) : json_null(),
                "failures", json_u64(p->failures), "next_dial_in_s",
                next_dial(get), "deeds", deeds, "quality", quality(&p->quality),
                "samples", json_list(get->samples, get->samples_len, sample))));
    reply_etag(c, peer_etag(p), ETAG_PARTIAL);
}

/* The peer that the path names. False: replied. */
static bool read_ref(struct call *c, struct peer_ref *out)
{
    struct http_job *job = c->job;
    const char *text = c->args[0];
    size_t len = strlen(text);
    struct errmsg em = {0};

    if (node_id_parse(text, &out->id, &em) == ERR_OK) {
        job->names_peer = &out->id;
        return true;
    }
    if (len >= PREFIX_MIN && len < NODE_ID_HEX_SIZE - 1 &&
        strspn(text, "0123456789abcdef") == len) {
        memcpy(out->prefix, text, len + 1);
        out->prefix_len = len;
        return true;
    }
    reply_problem(c, PROBLEM_INVALID_PEER_ID,
                  "no peer has the name '%.80s', which is not an id either: %s",
                  text, em.text);
    return false;
}

void handle_peer_get(struct call *c)
{
    struct peer_get_job *get;

    if (!check_p2p(c))
        return;
    get = call_job(c, sizeof *get, get_run, NULL);
    if (get != NULL && read_ref(c, &get->ref))
        call_run(c, SUBJECT_PEER, get_answered);
}

/* ---- http: add ----------------------------------------------------------*/

/* That p2p is off is another problem than that the node stops. */
static void reply_fault(struct call *c, const struct http_job *job, bool off)
{
    if (off && job->err == ERR_CLOSED)
        reply_problem(c, PROBLEM_P2P_STOPPED, "p2p is off");
    else
        reply_dial_err(c, job->err, &job->em);
}

static void add_answered(struct call *c)
{
    const struct peer_add_job *add = c->job;
    char location[32 + NODE_ID_HEX_SIZE], id[NODE_ID_HEX_SIZE];

    if (add->job.err == ERR_INVALID && add->has_clone) {
        reply_problem_with(c, PROBLEM_PEER_IS_SELF,
                           json_pack("{s:b}", "clone", 1), "%s",
                           add->job.em.text);
        return;
    }
    if (add->job.err != ERR_OK) {
        reply_fault(c, &add->job, add->is_off);
        return;
    }
    node_id_hex(&add->peer.id, id);
    snprintf(location, sizeof location, "/api/v1/peers/%s", id);
    reply_json(c, add->was_connected ? 200 : 201, json_peer(&add->peer));
    reply_header(c, "Location", location);
}

static void read_ticket(struct json_in *in, const char *text,
                        struct peer_add_job *out)
{
    struct errmsg em = {0};
    struct ticket t;
    enum err e = ticket_parse_any(text, &t, &em);

    if (e != ERR_OK) {
        in->failed = true;
        reply_problem(in->call, PROBLEM_INVALID_TICKET, "%s",
                      em.text[0] != '\0' ? em.text : err_text(e));
        return;
    }
    out->node = t.node;
    out->source = PEER_SOURCE_TICKET;
}

static void read_address(struct json_in *in, const char *text,
                         struct peer_add_job *out)
{
    struct errmsg em = {0};
    enum err e = node_addr_parse(text, &out->node, &em);

    if (e != ERR_OK) {
        in->failed = true;
        reply_problem(in->call, PROBLEM_INVALID_ADDRESS, "'%.100s': %s", text,
                      em.text[0] != '\0' ? em.text : err_text(e));
    }
    out->source = PEER_SOURCE_MANUAL;
}

static void read_add(struct json_in *in, struct peer_add_job *out)
{
    const struct config *cfg = in->call->config;
    const char *address = json_in_text(in, "address");
    const char *ticket = json_in_text(in, "ticket");
    /* The dial ends first, because its error names the cause. */
    double timeout_s = (double)cfg->peers.dial_ms / 1000 + 0.25;

    json_in_number(in, "timeout_s", TIMEOUT_MIN_S, TIMEOUT_MAX_S, &timeout_s);
    if (in->failed)
        return;
    if ((address != NULL) == (ticket != NULL))
        json_in_refuse(
            in, "",
            "the request must have exactly one of `address` and `ticket`");
    else if (ticket != NULL)
        read_ticket(in, ticket, out);
    else
        read_address(in, address, out);
    out->timeout_ms = (uint64_t)(timeout_s * 1000);
    out->job.timeout_ms = out->timeout_ms + SLACK_MS;
}

void handle_peer_add(struct call *c)
{
    struct peer_add_job *add;
    struct json_in in;

    if (!check_p2p(c))
        return;
    add = call_job(c, sizeof *add, add_run, NULL);
    if (add == NULL || !json_in_open(&in, c))
        return;
    read_add(&in, add);
    add->job.names_peer = &add->node.id;
    if (json_in_end(&in))
        call_run_any(c, add_answered);
}

/* ---- http: ping ---------------------------------------------------------*/

static json_t *json_ping(const struct peer_ping_job *ping)
{
    const struct peers_pings *r = &ping->pings;
    const struct http_job *job = &ping->job;
    const char *why =
        job->em.text[0] != '\0' ? job->em.text : err_text(job->err);

    return json_pack(
        "{s:o, s:s, s:o, s:o, s:o, s:o, s:b, s:{s:f, s:f, s:f}, s:s?}", "peer",
        json_node_id(&ping->id), "by", r->is_quic ? "quic" : "ping", "size",
        json_u64(ping->size), "sent", json_u64(r->sent), "received",
        json_u64(r->received), "lost",
        json_u64(r->sent > r->received ? r->sent - r->received : 0), "in_order",
        (int)r->is_in_order, "rtt_ms", "min", (double)r->min_us / 1000, "mean",
        (double)r->mean_us / 1000, "max", (double)r->max_us / 1000, "error",
        job->err == ERR_OK ? NULL : why);
}

static void ping_answered(struct call *c)
{
    const struct peer_ping_job *ping = c->job;
    enum err e = ping->job.err;
    bool has_answers = ping->pings.received > 0;

    if (e == ERR_OK || (has_answers && (e == ERR_TIMEOUT || e == ERR_CLOSED)))
        reply_json(c, 200, json_ping(ping));
    else if (e == ERR_UNREACHABLE && *ping->offline.text != '\0')
        reply_problem(c, PROBLEM_PEER_NOT_CONNECTED, "%s", ping->offline.text);
    else if (e == ERR_UNREACHABLE)
        reply_problem(c, PROBLEM_PEER_NOT_CONNECTED,
                      "The peer is not connected.");
    else if (e == ERR_CLOSED && !ping->is_off && ping->pings.sent > 0)
        reply_problem(c, PROBLEM_PEER_NOT_CONNECTED,
                      "the connection was lost during the ping");
    else
        reply_fault(c, &ping->job, ping->is_off);
}

static bool read_ping(struct call *c, struct peer_ping_job *out)
{
    uint64_t count = 1, size = PING_SIZE;
    double timeout_s = PING_TIMEOUT_S;
    struct json_in in;

    if (c->body.len > 0) {
        if (!json_in_open(&in, c))
            return false;
        json_in_integer(&in, "count", 1, PING_COUNT_MAX, &count);
        json_in_integer(&in, "size", 0, NODE_PAYLOAD_MAX, &size);
        json_in_number(&in, "timeout_s", TIMEOUT_MIN_S, TIMEOUT_MAX_S,
                       &timeout_s);
        if (!json_in_end(&in))
            return false;
    }
    out->count = (uint32_t)count;
    out->size = size;
    out->timeout_ms = (uint64_t)(timeout_s * 1000);
    out->job.timeout_ms = out->timeout_ms + SLACK_MS;
    return true;
}

void handle_peer_ping(struct call *c)
{
    struct peer_ping_job *ping;

    if (!check_p2p(c))
        return;
    ping = call_job(c, sizeof *ping, ping_run, NULL);
    if (ping != NULL && read_ref(c, &ping->ref) && read_ping(c, ping))
        call_run_any(c, ping_answered);
}

/* ---- http: remove, ban, unban -------------------------------------------*/

static void change_peer(struct call *c,
                        enum err (*change)(struct peers *,
                                           const struct node_id *))
{
    struct peer_change_job *job;

    if (!check_p2p(c))
        return;
    job = call_job(c, sizeof *job, change_run, NULL);
    if (job == NULL || !read_ref(c, &job->ref))
        return;
    job->change = change;
    if (change == ban)
        job->job.names_peer = NULL; /* a ban must not wait for a link */
    call_run(c, SUBJECT_PEER, reply_no_content);
}

void handle_peer_delete(struct call *c)
{
    change_peer(c, peers_remove);
}

void handle_peer_ban(struct call *c)
{
    change_peer(c, ban);
}

void handle_peer_unban(struct call *c)
{
    change_peer(c, unban);
}

/* ---- the list: filtered, sorted and paged -------------------------------*/

struct peer_list_job {
    struct http_job job;
    unsigned states; /* bit for each peer_state; 0: all */
    bool has_kind;
    enum peer_kind kind;
    enum peer_sort sort;
    bool has_cursor;
    struct peer_place after;
    size_t limit;
    /* ---- */
    struct peer *items;
    bool *is_forbidden; /* for each item */
    size_t len;
    bool more;
};

/* ---- orders -------------------------------------------------------------*/

/* Lower numbers sort first. */
static uint64_t number_of(const struct peer *p, enum peer_sort by)
{
    const struct peer_quality *q = &p->quality;
    bool is_measured = p->state == PEER_CONNECTED && q->rtt_us > 0;

    switch (by) {
    case PEER_SORT_SCORE:
        return UINT64_MAX - (uint64_t)(peer_score(p) * 1e9);
    case PEER_SORT_RTT:
        return is_measured ? q->rtt_us : UINT64_MAX;
    case PEER_SORT_GOODPUT:
        return UINT64_MAX - (q->rx_bps[1] + q->tx_bps[1]);
    case PEER_SORT_SINCE:
        return UINT64_MAX - p->since_ms;
    case PEER_SORT_NAME:
        return p->name[0] == '\0';
    case PEER_SORT_ID:
    case PEER_SORT_COUNT:
        break;
    }
    return 0;
}

void peer_place_of(const struct peer *p, enum peer_sort by,
                   struct peer_place *out)
{
    *out = (struct peer_place){.number = number_of(p, by), .id = p->id};
    if (by == PEER_SORT_NAME)
        snprintf(out->name, sizeof out->name, "%s", p->name);
}

int peer_place_compare(const struct peer_place *a, const struct peer_place *b)
{
    int by_name;

    if (a->number != b->number)
        return a->number < b->number ? -1 : 1;
    by_name = strcmp(a->name, b->name);
    if (by_name != 0)
        return by_name;
    return memcmp(&a->id, &b->id, sizeof a->id);
}

/* ---- cursors: SORT NUMBER.NAME.ID, all in hex but the first -------------*/

void peer_cursor_format(const struct peer_place *at, enum peer_sort by,
                        char out[static PEER_CURSOR_SIZE])
{
    char id[NODE_ID_HEX_SIZE], name[2 * NODE_NAME_MAX + 1];

    node_id_hex(&at->id, id);
    hex_format(at->name, strlen(at->name), name);
    snprintf(out, PEER_CURSOR_SIZE, "%c%016" PRIx64 ".%s.%s", 'a' + (char)by,
             at->number, name, id);
}

static bool read_hex(const char **text, size_t len, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < len; i++) {
        const char *digits = "0123456789abcdef";
        const char *d = **text != '\0' ? strchr(digits, **text) : NULL;

        if (d == NULL)
            return false;
        *out = *out << 4 | (uint64_t)(d - digits);
        (*text)++;
    }
    return true;
}

static bool read_name(const char **text, char out[static NODE_NAME_MAX + 1])
{
    uint64_t c;
    size_t len = 0;

    while (**text != '.' && len < NODE_NAME_MAX) {
        if (!read_hex(text, 2, &c) || c == 0)
            return false;
        out[len++] = (char)c;
    }
    out[len] = '\0';
    return **text == '.';
}

enum err peer_cursor_parse(const char *text, enum peer_sort by,
                           struct peer_place *out)
{
    struct peer_place at = {0};

    if (*text++ != 'a' + (char)by || !read_hex(&text, 16, &at.number) ||
        *text++ != '.' || !read_name(&text, at.name) || *text++ != '.')
        return ERR_PARSE;
    /* The id is only a sort key, so it need not be a valid public key. */
    for (size_t i = 0; i < NODE_ID_LEN; i++) {
        uint64_t c;

        if (!read_hex(&text, 2, &c))
            return ERR_PARSE;
        at.id.b[i] = (uint8_t)c;
    }
    if (*text != '\0')
        return ERR_PARSE;
    *out = at;
    return ERR_OK;
}

/* ---- on the loop: list --------------------------------------------------*/

struct placed {
    struct peer_place at;
    const struct peer *peer;
};

static int by_place(const void *a, const void *b)
{
    return peer_place_compare(&((const struct placed *)a)->at,
                              &((const struct placed *)b)->at);
}

static bool is_wanted(const struct peer_list_job *list, const struct peer *p)
{
    return (list->states == 0 || (list->states & (1u << p->state)) != 0) &&
           (!list->has_kind || list->kind == p->kind);
}

/* Collect all peers after the cursor that match the filter. */
static enum err collect(const struct peer_list_job *list, struct placed **out,
                        size_t *len)
{
    const struct peers *peers = list->job.node->peers;
    const struct peer *p;
    size_t it = 0, count = 0, n = 0;

    while (peers_next(peers, &it) != NULL)
        count++;
    *out = calloc(count + 1, sizeof **out);
    if (*out == NULL)
        return ERR_NOMEM;
    for (it = 0; (p = peers_next(peers, &it)) != NULL && n < count;) {
        struct placed *here = &(*out)[n];

        if (!is_wanted(list, p))
            continue;
        peer_place_of(p, list->sort, &here->at);
        here->peer = p;
        n += !list->has_cursor ||
             peer_place_compare(&here->at, &list->after) > 0;
    }
    *len = n;
    return ERR_OK;
}

static bool uses_forbidden(const struct quic *q, const struct peer *p)
{
    const struct addr *data = &p->quality.data_remote;
    const struct addr *at = data->sa.sa_family != AF_UNSPEC ? data : &p->remote;

    return q != NULL && p->state == PEER_CONNECTED && forbidden_contains(q, at);
}

static enum err take_page(struct peer_list_job *list, struct placed *all,
                          size_t len)
{
    qsort(all, len, sizeof *all, by_place);
    list->more = len > list->limit;
    list->len = list->more ? list->limit : len;
    list->items = calloc(list->len + 1, sizeof *list->items);
    list->is_forbidden = calloc(list->len + 1, sizeof *list->is_forbidden);
    if (list->items == NULL || list->is_forbidden == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < list->len; i++) {
        list->items[i] = *all[i].peer;
        list->is_forbidden[i] =
            uses_forbidden(list->job.node->quic, all[i].peer);
    }
    return ERR_OK;
}

static void list_run(void *arg)
{
    struct peer_list_job *list = arg;
    struct placed *all = NULL;
    size_t len = 0;
    enum err e = collect(list, &all, &len);

    if (e == ERR_OK)
        e = take_page(list, all, len);
    free(all);
    job_finish(&list->job, e);
}

static void list_release(void *arg)
{
    struct peer_list_job *list = arg;

    free(list->items);
    free(list->is_forbidden);
}

/* ---- http: list ---------------------------------------------------------*/

static void list_answered(struct call *c)
{
    const struct peer_list_job *list = c->job;
    char next[PEER_CURSOR_SIZE];
    json_t *items = json_list(list->items, list->len, json_peer);
    struct peer_place last;

    if (list->more) {
        peer_place_of(&list->items[list->len - 1], list->sort, &last);
        peer_cursor_format(&last, list->sort, next);
    }
    for (size_t i = 0; i < list->len; i++)
        if (list->is_forbidden[i])
            (void)json_object_set_new(json_array_get(items, i), "forbidden",
                                      json_true());
    reply_page(c, items, list->more ? next : NULL);
}

static unsigned states_named(const char *name, size_t len)
{
    unsigned closed = ~(1u << PEER_CONNECTED) & ((1u << PEER_STATES) - 1);

    if (len == strlen("closed") && memcmp(name, "closed", len) == 0)
        return closed;
    for (int s = 0; s < PEER_STATES; s++) {
        const char *known = peer_state_name((enum peer_state)s);

        if (strlen(known) == len && memcmp(known, name, len) == 0)
            return 1u << s;
    }
    return 0;
}

static bool read_states(struct call *c, unsigned *out)
{
    const char *p = uri_param(&c->uri, "state");

    *out = 0;
    while (p != NULL) {
        size_t len = strcspn(p, ",");
        unsigned named = states_named(p, len);

        if (named == 0)
            return refuse_param(c, "state", "unknown peer state '%.*s'",
                                len > 40 ? 40 : (int)len, p);
        *out |= named;
        p = p[len] == ',' ? p + len + 1 : NULL;
    }
    return true;
}

static bool read_kind(struct call *c, struct peer_list_job *list)
{
    const char *text = uri_param(&c->uri, "kind");

    if (text == NULL)
        return true;
    for (int k = PEER_UNKNOWN; k <= PEER_IROH; k++) {
        if (strcmp(text, peer_kind_name((enum peer_kind)k)) == 0) {
            list->has_kind = true;
            list->kind = (enum peer_kind)k;
            return true;
        }
    }
    return refuse_param(c, "kind", "the value must be firn, iroh or unknown");
}

static bool read_sort(struct call *c, enum peer_sort *out)
{
    static const char *const names[] = {
#define SORT_NAME(name, text) [PEER_SORT_##name] = (text),
        PEER_SORTS(SORT_NAME)
#undef SORT_NAME
    };
    const char *text = uri_param(&c->uri, "sort");

    if (text == NULL)
        return true;
    for (int s = 0; s < PEER_SORT_COUNT; s++) {
        if (strcmp(text, names[s]) == 0) {
            *out = (enum peer_sort)s;
            return true;
        }
    }
    return refuse_param(
        c, "sort", "the value must be id, score, rtt, goodput, since or name");
}

static bool read_cursor(struct call *c, struct peer_list_job *list)
{
    const char *text = uri_param(&c->uri, "cursor");

    list->has_cursor = text != NULL;
    if (text == NULL ||
        peer_cursor_parse(text, list->sort, &list->after) == ERR_OK)
        return true;
    return refuse_param(c, "cursor",
                        "the cursor must be the `next` value from a previous "
                        "response with the same sort order");
}

void handle_peer_list(struct call *c)
{
    struct peer_list_job *list;

    if (!check_p2p(c))
        return;
    list = call_job(c, sizeof *list, list_run, list_release);
    if (list == NULL)
        return;
    list->job.needs_links = list->job.needs_fleet_view;
    if (read_limit(c, &list->limit) && read_states(c, &list->states) &&
        read_kind(c, list) && read_sort(c, &list->sort) && read_cursor(c, list))
        call_run(c, SUBJECT_PEER, list_answered);
}

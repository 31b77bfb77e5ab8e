/* Frames of peers. A frame costs one of the peer's tokens; without a token it
 * is ignored, and a peer that continues is disconnected. An unknown type is
 * answered with ERROR. A malformed frame ends the connection.
 *
 * An answer to "which of these blobs do you have?" names no hashes, so the
 * question is kept until the answers have arrived. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "peers/core_int.h"

#define TOKEN 1000 /* tokens are counted in thousandths */

/* Questions for blobs that are kept, and for how long. */
#define MAX_REQUESTS 64
#define REQUEST_MS 30000

/* A full member sends a query to about this many of its leaves at first. */
#define ASKED_LEAVES 4

/* ---- limits -------------------------------------------------------------*/

bool core_may(const struct core *c, const struct core_conn *conn,
              enum peer_right right)
{
    if (c->cfg.may == NULL)
        return right != PEER_SEES_NAMES || conn->peer->p.is_member;
    return c->cfg.may(&conn->peer->p.id, right, c->cfg.may_arg);
}

static bool take_token(struct core *c, struct core_peer *cp)
{
    const uint64_t full = (uint64_t)NODE_FRAMES_BURST * TOKEN;
    uint64_t passed = c->now - cp->tokens_ms;

    cp->tokens_ms = c->now;
    /* Tokens per second are thousandths of a token per millisecond. */
    if (passed >= full / NODE_FRAMES_PER_S)
        cp->tokens = full;
    else
        cp->tokens += passed * NODE_FRAMES_PER_S;
    if (cp->tokens >= full) {
        cp->tokens = full;
        cp->over = 0;
    }
    if (cp->tokens < TOKEN)
        return false;
    cp->tokens -= TOKEN;
    return true;
}

/* Records that we requested cost no token. */
static bool is_invited(struct core_conn *conn, uint64_t type)
{
    if (type != NODE_MSG_RECORD || conn->invited == 0)
        return false;
    conn->invited--;
    return true;
}

static void on_too_many(struct core *c, struct core_conn *conn)
{
    c->stats.frames_limited++;
    if (++conn->peer->over < NODE_FRAMES_BURST)
        return;
    core_on_deed(c, &conn->peer->p.id, PEER_DEED_BROKE_PROTOCOL);
    core_fail_conn(c, conn, NODE_CLOSE_PROTO, ERR_LIMIT,
                   "it sent too many frames");
}

/* ---- errors -------------------------------------------------------------*/

static void send_error(struct core *c, const struct core_conn *conn,
                       uint64_t type, enum node_error_code code)
{
    size_t begin = core_begin(c);
    struct node_error err = {.type = type, .code = code, .text = {"", 0}};

    core_send(c, conn, begin, node_write_error(&c->out->bytes, &err));
}

void core_malformed(struct core *c, struct core_conn *conn, uint64_t type)
{
    if (conn->is_closing)
        return;
    c->stats.frames_malformed++;
    send_error(c, conn, type, NODE_ERROR_MALFORMED);
    core_on_deed(c, &conn->peer->p.id, PEER_DEED_BROKE_PROTOCOL);
    core_fail_conn(c, conn, NODE_CLOSE_PROTO, ERR_PROTO, NULL);
}

static enum err read_error(struct core *c, struct core_conn *conn,
                           const struct node_frame *f)
{
    struct node_error err;
    char text[128];
    enum err e = node_read_error(f, &err);

    if (e != ERR_OK)
        return e;
    snprintf(text, sizeof text, "it does not accept a frame of type %llu: %.*s",
             (unsigned long long)err.type, (int)err.text.len,
             err.text.len == 0 ? "" : err.text.ptr);
    core_set_error(conn->peer, ERR_PROTO, text);
    return ERR_OK;
}

/* ---- which peer has which blob ------------------------------------------*/

static bool is_wanted_by_leaves(const struct core *c, const struct hash *h)
{
    for (size_t i = 0; i < LEAF_WANTS_MAX; i++)
        if (hash_equal(&c->leaf_wants[i], h))
            return true;
    return false;
}

static enum err read_have_ask(struct core *c, struct core_conn *conn,
                              const struct node_frame *f)
{
    uint64_t request;
    size_t len;
    struct core_action *a;
    enum err e = node_read_have_ask(f, &request, c->hashes, &len);

    if (e != ERR_OK)
        return e;
    /* A transfer asks for one blob. A longer question is for a list, and nothing waits after it. */
    if (conn->peer->is_own_leaf && len == 1 &&
        !is_wanted_by_leaves(c, c->hashes))
        c->leaf_wants[c->leaf_wants_added++ % LEAF_WANTS_MAX] = c->hashes[0];
    a = core_act(c, CORE_DO_HAVE, &conn->peer->p.id);
    if (a == NULL)
        return ERR_OK;
    a->conn = conn->number;
    a->request = request;
    a->hashes = c->hashes;
    a->len = len;
    return ERR_OK;
}

static void note_haves(struct core *c, const struct core_conn *conn, size_t len,
                       enum core_action_kind kind, uint64_t request)
{
    struct core_action *a = core_act(c, kind, &conn->peer->p.id);

    for (size_t i = 0; i < len; i++)
        holders_note(c->holders, c->now, &conn->peer->p.id, &c->haves[i]);
    if (a == NULL)
        return;
    a->conn = conn->number;
    a->request = request;
    a->haves = c->haves;
    a->len = len;
}

static struct core_request *find_request(const struct core *c, uint64_t request)
{
    LIST_FOREACH (it, tmp, &c->requests) {
        struct core_request *r = LIST_ENTRY(it, struct core_request, node);

        if (r->request == request)
            return r;
    }
    return NULL;
}

static enum err read_have(struct core *c, struct core_conn *conn,
                          const struct node_frame *f)
{
    uint64_t request;
    size_t len;
    struct core_request *r;
    enum err e = node_read_have(f, &request, c->haves, &len);

    if (e != ERR_OK)
        return e;
    r = find_request(c, request);
    /* Too late, or not an answer to us. */
    if (r == NULL || (r->conn != 0 && r->conn != conn->number))
        return ERR_OK;
    if (len != r->len)
        return ERR_PROTO;
    for (size_t i = 0; i < len; i++)
        c->haves[i].hash = r->hashes[i];
    note_haves(c, conn, len, CORE_DO_HEARD, request);
    core_lookup_response(c, conn, request,
                         len == 1 && c->haves[0].state == NODE_HAVE_WHOLE);
    return ERR_OK;
}

static enum err read_announce(struct core *c, struct core_conn *conn,
                              const struct node_frame *f)
{
    size_t len;
    enum err e = node_read_announce(f, c->haves, &len);

    if (e == ERR_OK && core_may(c, conn, PEER_SEES_HASHES))
        note_haves(c, conn, len, CORE_DO_HOLDS, 0);
    return e;
}

static void end_request(struct core *c, struct core_request *r)
{
    list_remove(&r->node);
    c->requests_len--;
    free(r);
}

static bool add_request(struct core *c, const struct core_event *e)
{
    struct core_request *r;

    if (c->requests_len >= MAX_REQUESTS) {
        c->stats.limits_hit++;
        end_request(c, LIST_ENTRY(c->requests.next, struct core_request, node));
    }
    r = malloc(sizeof *r + e->len * sizeof r->hashes[0]);
    if (r == NULL)
        return false;
    *r = (struct core_request){.request = e->request,
                               .conn = e->conn,
                               .sent_ms = c->now,
                               .len = e->len};
    memcpy(r->hashes, e->hashes, e->len * sizeof r->hashes[0]);
    list_push_back(&c->requests, &r->node);
    c->requests_len++;
    return true;
}

bool core_takes_question(const struct core *c, const struct core_conn *conn,
                         enum node_msg_type type)
{
    if (type == NODE_MSG_HAVE_ASK)
        return core_may(c, conn, PEER_SEES_HASHES);
    return core_may(c, conn, PEER_SEES_NAMES) &&
           !core_is_consumer(c, &conn->peer->p.id);
}

/* A few leaves that have announced the blob are asked. A lookup asks the others if no full member has
 * the blob. Any other query has no second stage, and therefore goes to a sample of the leaves. */
static void spare_leaves(struct core *c, const struct core_event *e)
{
    bool is_lookup = e->lookup != NULL && e->lookup->reach != LOOKUP_LINKS &&
                     e->len == 1 && c->cfg.is_reconnect_on;
    struct holder known[ASKED_LEAVES];
    size_t len = holders_get(c->holders, e->hashes, known, ASKED_LEAVES);
    size_t leaves = core_count_leaves(c);

    LIST_FOREACH (it, tmp, &c->links) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);

        conn->is_spared = e->conn == 0 && conn->peer->is_own_leaf &&
                          leaves > ASKED_LEAVES &&
                          (is_lookup || core_random(c, leaves) >= ASKED_LEAVES);
        for (size_t i = 0; i < len; i++)
            conn->is_spared &=
                !node_id_equal(&known[i].peer, &conn->peer->p.id);
    }
}

void core_on_ask_have(struct core *c, const struct core_event *e)
{
    struct core_conn *only = e->conn == 0 ? NULL : core_conn(c, e->conn);

    assert(e->len >= 1 && e->len <= NODE_LIST_MAX);
    assert(find_request(c, e->request) == NULL);
    if (!add_request(c, e)) {
        c->out->is_short = true;
        return;
    }
    spare_leaves(c, e);
    LIST_FOREACH (it, tmp, &c->links) {
        const struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);
        size_t begin = core_begin(c);

        if (conn->is_spared || (e->conn != 0 && conn != only) ||
            !core_takes_question(c, conn, NODE_MSG_HAVE_ASK))
            continue;
        core_send(
            c, conn, begin,
            node_write_have_ask(&c->out->bytes, e->request, e->hashes, e->len));
    }
    if (e->lookup != NULL)
        core_begin_lookup(c, e);
}

/* Leaves hear only of blobs that one of them has asked for, so that their traffic does not grow with
 * what the members store. A transfer repeats its question, and finds what was not announced. */
static void send_announce(struct core *c, const struct node_have *haves,
                          size_t len)
{
    struct node_have wanted[NODE_LIST_MAX];
    size_t wanted_len = 0;

    for (size_t i = 0; i < len && c->leaf_wants_added > 0; i++)
        if (is_wanted_by_leaves(c, &haves[i].hash))
            wanted[wanted_len++] = haves[i];
    LIST_FOREACH (it, tmp, &c->links) {
        const struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);
        bool is_filtered = conn->peer->is_own_leaf;
        size_t n = is_filtered ? wanted_len : len;
        size_t begin = core_begin(c);

        if (n > 0 && core_may(c, conn, PEER_SEES_HASHES))
            core_send(c, conn, begin,
                      node_write_announce(&c->out->bytes,
                                          is_filtered ? wanted : haves, n));
    }
}

void core_on_announce(struct core *c, const struct core_event *e)
{
    for (size_t at = 0; at < e->len; at += NODE_LIST_MAX) {
        size_t len = e->len - at;

        send_announce(c, e->haves + at,
                      len < NODE_LIST_MAX ? len : NODE_LIST_MAX);
    }
}

void core_expire_requests(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->requests) {
        struct core_request *r = LIST_ENTRY(it, struct core_request, node);

        if (c->now - r->sent_ms < REQUEST_MS)
            break;
        end_request(c, r);
    }
}

void core_drop_requests(struct core *c)
{
    while (!list_is_empty(&c->requests))
        end_request(c, LIST_ENTRY(c->requests.next, struct core_request, node));
    assert(c->requests_len == 0);
}

/* ---- which member has a blob of this name -------------------------------*/

/* Names reveal more about a node than hashes do, because a peer that knows a hash has seen the
 * blob. Therefore only members are queried, and only members get a non-empty response. */
static enum err read_find(struct core *c, struct core_conn *conn,
                          const struct node_frame *f)
{
    size_t begin = core_begin(c);
    struct core_action *a;
    struct slice name;
    uint64_t request;
    enum err e = node_read_find(f, &request, &name);

    if (e != ERR_OK)
        return e;
    if (!core_may(c, conn, PEER_SEES_NAMES)) {
        core_send(c, conn, begin,
                  node_write_found(&c->out->bytes, request, NULL, 0));
        return ERR_OK;
    }
    a = core_act(c, CORE_DO_FIND, &conn->peer->p.id);
    if (a != NULL) {
        a->conn = conn->number;
        a->request = request;
        a->file_name = name;
    }
    return ERR_OK;
}

static enum err read_found(struct core *c, struct core_conn *conn,
                           const struct node_frame *f)
{
    struct core_action *a;
    uint64_t request;
    size_t len;
    enum err e = node_read_found(f, &request, c->matches, &len);

    if (e != ERR_OK)
        return e;
    a = core_act(c, CORE_DO_FOUND, &conn->peer->p.id);
    if (a != NULL) {
        a->conn = conn->number;
        a->request = request;
        a->matches = c->matches;
        a->len = len;
    }
    core_lookup_response(c, conn, request, len > 0);
    return ERR_OK;
}

void core_on_find(struct core *c, const struct core_event *e)
{
    LIST_FOREACH (it, tmp, &c->links) {
        const struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);
        size_t begin = core_begin(c);

        if (core_takes_question(c, conn, NODE_MSG_FIND))
            core_send(
                c, conn, begin,
                node_write_find(&c->out->bytes, e->request, &e->file_name));
    }
    if (e->lookup != NULL)
        core_begin_lookup(c, e);
}

/* ---- all frames ---------------------------------------------------------*/

static enum err read_hello(struct core *c, struct core_conn *conn,
                           const struct node_frame *f)
{
    struct node_hello h;
    enum err e = node_read_hello(f, &h);

    if (e == ERR_OK)
        core_on_hello(c, conn, &h);
    return e;
}

static enum err read_ping(struct core *c, struct core_conn *conn,
                          const struct node_frame *f)
{
    struct node_ping ping;
    size_t begin = core_begin(c);
    enum err e = node_read_ping(f, &ping);

    if (e != ERR_OK)
        return e;
    core_send(c, conn, begin,
              node_write_ping(&c->out->bytes, NODE_MSG_PONG, &ping));
    return ERR_OK;
}

static enum err read_pong(struct core *c, struct core_conn *conn,
                          const struct node_frame *f)
{
    struct node_ping pong;
    struct core_action *a;
    enum err e = node_read_ping(f, &pong);

    if (e != ERR_OK)
        return e;
    a = core_act(c, CORE_DO_PONG, &conn->peer->p.id);
    if (a != NULL) {
        a->conn = conn->number;
        a->token = pong.token;
    }
    return ERR_OK;
}

/* ERR_PROTO: malformed. */
typedef enum err reader(struct core *c, struct core_conn *conn,
                        const struct node_frame *f);

/* The list belongs to the whole node: cluster.c takes the records. */
static enum err read_members(struct core *c, struct core_conn *conn,
                             const struct node_frame *f)
{
    struct slice records;
    struct hash sum;
    enum node_members_part part;

    return node_read_members(f, &sum, &part, &records);
}

static reader *const readers[NODE_MSG_TYPE_END] = {
    [NODE_MSG_HELLO] = read_hello,        [NODE_MSG_PING] = read_ping,
    [NODE_MSG_PONG] = read_pong,          [NODE_MSG_OFFER] = core_read_offer,
    [NODE_MSG_ASK] = core_read_ask,       [NODE_MSG_RECORD] = core_read_record,
    [NODE_MSG_HAVE_ASK] = read_have_ask,  [NODE_MSG_HAVE] = read_have,
    [NODE_MSG_ANNOUNCE] = read_announce,  [NODE_MSG_ERROR] = read_error,
    [NODE_MSG_MEMBER] = core_read_member, [NODE_MSG_FIND] = read_find,
    [NODE_MSG_FOUND] = read_found,        [NODE_MSG_MEMBERS] = read_members,
    [NODE_MSG_QUERY] = core_read_query,   [NODE_MSG_REPORT] = core_read_report,
};

void core_on_frame(struct core *c, const struct core_event *e)
{
    struct core_conn *conn = core_conn(c, e->conn);
    const struct node_frame *f = &e->frame;

    if (conn == NULL || conn->is_closing || !conn->is_node)
        return;
    c->stats.bytes_rx += f->len;
    if (!is_invited(conn, f->type) && !take_token(c, conn->peer)) {
        on_too_many(c, conn);
        return;
    }
    if (!conn->has_hello && f->type != NODE_MSG_HELLO) {
        core_malformed(c, conn, f->type);
        return;
    }
    if (f->type >= NODE_MSG_TYPE_END || readers[f->type] == NULL) {
        c->stats.frames_unknown++;
        send_error(c, conn, f->type, NODE_ERROR_UNKNOWN_TYPE);
        return;
    }
    if (readers[f->type](c, conn, f) != ERR_OK)
        core_malformed(c, conn, f->type);
}

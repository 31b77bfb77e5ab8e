#include "peers/join.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/feature_level.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/text.h"
#include "crypto/cluster.h"
#include "peers/core_int.h"
#include "peers/peer_wire.h"
#include "quic/conn.h"
#include "quic/stream.h"

static const char prefix[] = "join";
static const char domain[] = "firn join 1";

#define CODE_VERSION 1
#define REQUEST_MAX 512
#define RESPONSE_MAX (MEMBERS_MAX_BYTES + (1u << 20))
#define REASON_MAX 200

/* The first byte of a response. */
enum verdict { REFUSED, WELCOME };

void join_cluster_id(const char *secret, struct hash *out)
{
    cluster_key(secret, "cluster", "", out);
}

void join_short_name(const char *name, char out[static NODE_NAME_MAX + 1])
{
    core_set_name(out, name, strlen(name));
}

/* ---- codes --------------------------------------------------------------*/

void join_code_key(const struct join_code *c, struct key *out)
{
    struct hash seed;
    char hex[2 * JOIN_SEED_LEN + 1];

    for (size_t i = 0; i < JOIN_SEED_LEN; i++)
        snprintf(hex + 2 * i, 3, "%02x", c->seed[i]);
    cluster_key(hex, "code", "", &seed);
    key_from_seed(seed.b, out);
    explicit_bzero(hex, sizeof hex);
    explicit_bzero(&seed, sizeof seed);
}

void join_code_format(const struct join_code *c,
                      char out[static JOIN_CODE_SIZE])
{
    struct field_writer w;
    struct buf b;

    buf_init(&b, JOIN_CODE_SIZE / 2);
    w = field_begin(&b);
    field_put_u8(&w, CODE_VERSION);
    field_put_bytes(&w, c->founder.b, NODE_ID_LEN);
    field_put_bytes(&w, c->seed, JOIN_SEED_LEN);
    field_put_u8(&w, (uint8_t)c->addrs_len);
    for (size_t i = 0; i < c->addrs_len; i++)
        field_put_addr(&w, &c->addrs[i]);
    memcpy(out, prefix, sizeof prefix);
    if (field_end(&w) == ERR_OK)
        base32_encode(BASE32_RFC4648, b.ptr, b.len, out + strlen(prefix));
    explicit_bzero(b.ptr, b.len);
    buf_clear(&b);
}

static bool read_code(struct cursor *c, struct join_code *out)
{
    uint8_t id[NODE_ID_LEN], version, len;

    if (!cursor_u8(c, &version) || version != CODE_VERSION ||
        !cursor_bytes(c, id, sizeof id) ||
        node_id_from_bytes(id, &out->founder) != ERR_OK ||
        !cursor_bytes(c, out->seed, JOIN_SEED_LEN) || !cursor_u8(c, &len) ||
        len > JOIN_ADDRS)
        return false;
    for (size_t i = 0; i < len; i++)
        if (!field_addr(c, &out->addrs[i]))
            return false;
    out->addrs_len = len;
    return cursor_left(c) == 0;
}

enum err join_code_parse(const char *text, struct join_code *out,
                         struct errmsg *em)
{
    char clean[JOIN_CODE_SIZE];
    uint8_t bytes[JOIN_CODE_SIZE];
    const char *at = clean + strlen(prefix);
    struct cursor c;

    *out = (struct join_code){0};
    if (pasted_clean(text, clean, sizeof clean) == ERR_OK &&
        strncasecmp(clean, prefix, strlen(prefix)) == 0 &&
        base32_decode(BASE32_RFC4648, at, strlen(at), bytes) == ERR_OK) {
        cursor_init(&c, bytes, BASE32_BYTES_LEN(strlen(at)));
        if (read_code(&c, out))
            return ERR_OK;
    }
    err_set(em, "This is not a complete invitation. Copy the entire code that "
                "`firn cluster invite` prints.");
    return ERR_PARSE;
}

/* ---- both sides ---------------------------------------------------------*/

struct join {
    struct join_config cfg;
};

/* Build the message that the joining node signs with the invitation's key. */
static void proof_text(const struct node_id *joiner,
                       const struct node_id *member,
                       uint8_t out[static sizeof domain + 2 * NODE_ID_LEN])
{
    memcpy(out, domain, sizeof domain);
    memcpy(out + sizeof domain, joiner->b, NODE_ID_LEN);
    memcpy(out + sizeof domain + NODE_ID_LEN, member->b, NODE_ID_LEN);
}

enum err join_new(const struct join_config *cfg, struct join **out)
{
    struct join *j = calloc(1, sizeof *j);

    if (j == NULL)
        return ERR_NOMEM;
    j->cfg = *cfg;
    *out = j;
    return ERR_OK;
}

void join_free(struct join *j)
{
    free(j);
}

/* ---- the member ---------------------------------------------------------*/

/* A node that requests admission. */
struct guest {
    struct join *join;
    struct buf request;
    bool has_responded;
};

struct join_request {
    struct node_id code;
    uint8_t sig[KEY_SIG_LEN];
    char name[NODE_NAME_MAX + 1];
    uint64_t level; /* the highest feature level that the node supports */
};

static bool read_request(const struct guest *g, struct join_request *out)
{
    uint8_t id[NODE_ID_LEN];
    struct cursor c;

    cursor_init(&c, g->request.ptr, g->request.len);
    out->level = FEATURE_LEVEL_BASE;
    return cursor_bytes(&c, id, sizeof id) &&
           node_id_from_bytes(id, &out->code) == ERR_OK &&
           cursor_bytes(&c, out->sig, sizeof out->sig) &&
           field_name(&c, out->name) &&
           (cursor_left(&c) == 0 || cursor_varint(&c, &out->level));
}

static void send_bytes(struct stream *s, const uint8_t *bytes, size_t len)
{
    enum err e = ERR_OK;

    for (size_t at = 0; at < len && e == ERR_OK; at += STREAM_COPY_MAX)
        e = stream_send_copy(s, bytes + at,
                             len - at < STREAM_COPY_MAX ? len - at
                                                        : STREAM_COPY_MAX);
    if (e == ERR_OK)
        stream_finish(s);
    else
        stream_reset(s, 1);
}

static void refuse_guest(struct guest *g, struct stream *s, const char *why)
{
    uint8_t bytes[REASON_MAX + 1] = {REFUSED};
    size_t len = strnlen(why, REASON_MAX);
    char id[NODE_ID_SHORT_SIZE];

    node_id_short(conn_peer(stream_conn(s)), id);
    log_warn(LOG_PEERS, "node %s was refused admission: %s", id, why);
    memcpy(bytes + 1, why, len);
    send_bytes(s, bytes, len + 1);
}

/* Returns the reason for a refusal, or NULL if the code admits this node. */
static const char *check_invitation(const struct join *j,
                                    const struct join_cluster *c,
                                    const struct node_id *guest,
                                    const struct node_id *id)
{
    struct members_code code;

    if (!members_code(c->members, id, &code))
        return "This invitation was revoked, or its creator has left the "
               "cluster.";
    if (clock_wall_ms() >= code.expires_ms)
        return "This invitation has expired, or the clocks of the nodes "
               "differ.";
    if (!j->cfg.may_join(guest, code.made_ms, j->cfg.arg))
        return "This node was removed after the invitation was created.";
    if (code.is_reusable)
        return NULL;
    if (!node_id_equal(&code.by, &j->cfg.key->id))
        return "This invitation works only at the node that created it.";
    if (code.is_used && (!node_id_equal(&code.used_by, guest) ||
                         (members_was_removed(c->members, guest) &&
                          !members_was_expired(c->members, guest))))
        return "This invitation was already used.";
    return NULL;
}

static enum err write_cluster(const struct join_cluster *c, struct buf *out)
{
    struct field_writer w = field_begin(out);

    field_put_u8(&w, WELCOME);
    field_put_text(&w, c->name, strlen(c->name));
    field_put_varint(&w, strlen(c->secret));
    field_put_bytes(&w, c->secret, strlen(c->secret));
    for (size_t i = 0; i < members_records(c->members); i++) {
        struct slice r = members_record(c->members, i);

        if (!members_is_current(c->members, i, clock_wall_ms()))
            continue;
        field_put_varint(&w, r.len);
        field_put_bytes(&w, r.ptr, r.len);
    }
    return field_end(&w);
}

static void admit_guest(struct guest *g, struct stream *s,
                        const struct join_request *r)
{
    const struct join_config *cfg = &g->join->cfg;
    const struct join_cluster *c = cfg->cluster(cfg->arg);
    const struct node_id *id = conn_peer(stream_conn(s));
    size_t first = members_records(c->members);
    enum err e = members_add(c->members, cfg->key, id, &r->code, r->name,
                             clock_wall_ms());
    struct buf response;

    if (e != ERR_OK && e != ERR_EXISTS) {
        refuse_guest(g, s, err_text(e));
        return;
    }
    buf_init(&response, RESPONSE_MAX);
    if (write_cluster(c, &response) == ERR_OK)
        send_bytes(s, response.ptr, response.len);
    else
        refuse_guest(g, s, err_text(ERR_NOMEM));
    explicit_bzero(response.ptr, response.len);
    buf_clear(&response);
    if (e == ERR_OK)
        cfg->added(id, first, cfg->arg);
    else if (cfg->reconnected != NULL)
        cfg->reconnected(&r->code, cfg->arg);
}

static void refuse_invitation(struct guest *g, struct stream *s,
                              const struct join_cluster *c, const char *why)
{
    const char *name = members_get(c->members, &g->join->cfg.key->id)->name;
    char text[REASON_MAX + 1];

    snprintf(text, sizeof text, "%s Run `firn cluster invite` on %.80s.", why,
             *name != '\0' ? name : "a member");
    refuse_guest(g, s, text);
}

static void respond_to_guest(struct guest *g, struct stream *s)
{
    const struct join_config *cfg = &g->join->cfg;
    const struct join_cluster *c = cfg->cluster(cfg->arg);
    const struct node_id *id = conn_peer(stream_conn(s));
    uint8_t text[sizeof domain + 2 * NODE_ID_LEN];
    struct join_request r;
    const char *why;

    proof_text(id, &cfg->key->id, text);
    if (!read_request(g, &r) ||
        key_verify(&r.code, text, sizeof text, r.sig) != ERR_OK) {
        refuse_guest(g, s, "The join request is malformed.");
        return;
    }
    if (c == NULL || !members_has(c->members, &cfg->key->id)) {
        refuse_guest(
            g, s, "The node at the invitation's address is not in a cluster.");
        return;
    }
    why = check_invitation(g->join, c, id, &r.code);
    if (why != NULL)
        refuse_invitation(g, s, c, why);
    else if (r.level < members_level(c->members))
        refuse_guest(
            g, s,
            "The cluster uses features that the joining node's version of Firn "
            "lacks; upgrade that node, then join again.");
    else
        admit_guest(g, s, &r);
}

static void on_request(struct stream *s, const uint8_t *bytes, size_t len,
                       bool fin, void *arg)
{
    struct guest *g = arg;

    stream_consume(s, len);
    if (g->has_responded)
        return;
    if (buf_add(&g->request, bytes, len) != ERR_OK) {
        g->has_responded = true;
        stream_stop(s, 1);
        stream_reset(s, 1);
    } else if (fin) {
        g->has_responded = true;
        respond_to_guest(g, s);
    }
}

static void on_request_reset(struct stream *s, uint64_t code, void *arg)
{
    stream_reset(s, 1);
}

static void on_response_stopped(struct stream *s, uint64_t code, void *arg)
{
    stream_stop(s, 1);
}

static void on_guest_closed(struct stream *s, enum err e, void *arg)
{
    struct guest *g = arg;

    buf_clear(&g->request);
    free(g);
}

static const struct stream_ops guest_ops = {.data = on_request,
                                            .reset = on_request_reset,
                                            .stopped = on_response_stopped,
                                            .closed = on_guest_closed};

static void on_guest(struct conn *c, struct stream *s, void *arg)
{
    struct guest *g = calloc(1, sizeof *g);

    if (g == NULL)
        return;
    g->join = arg;
    buf_init(&g->request, REQUEST_MAX);
    stream_set_ops(s, &guest_ops, g);
}

static const struct conn_ops member_ops = {.stream = on_guest};

static void on_accepted(struct conn *c, void *arg)
{
    conn_set_ops(c, &member_ops, arg);
}

struct quic_protocol join_protocol(struct join *j)
{
    return (struct quic_protocol){
        .alpn = JOIN_ALPN, .accept = on_accepted, .arg = j};
}

/* ---- the joiner ---------------------------------------------------------*/

/* After a refusal, the invitation's remaining addresses are dialled with this timeout. */
#define OTHER_ADDRESSES_MS 2000

struct join_refusal {
    enum err err; /* ERR_OK if no node has refused */
    struct errmsg em;
    struct node_addr from;
};

struct join_attempt {
    struct join *join;
    struct join_code code;
    char name[NODE_NAME_MAX + 1];
    struct conn *conn; /* holds a reference */
    struct buf response;
    struct timer *timer;
    bool is_over;
    struct quic *quic;
    struct join_refusal refusal; /* received at an address dialled earlier */
    join_done_fn *done;
    void *arg;
};

static const struct conn_ops joiner_ops = {0};

static void start_attempt(struct join *j, struct quic *q,
                          const struct join_code *code, const char *name,
                          uint64_t timeout_ms,
                          const struct join_refusal *refusal,
                          join_done_fn *done, void *arg);

static void get_responder(const struct join_attempt *a, struct node_addr *out)
{
    struct addr remote;

    node_addr_init(out, conn_peer(a->conn));
    conn_remote(a->conn, &remote);
    if (quic_detour_id(&remote) == NULL)
        (void)!node_addr_add(out, &remote); /* cannot fail: the list is empty */
    for (size_t i = 0; i < a->code.addrs_len && quic_detour_id(&remote) != NULL;
         i++)
        (void)!node_addr_add(out, &a->code.addrs[i]);
}

/* After a refusal, dial the invitation's remaining addresses. A private address in the invitation
 * may belong to an unrelated node in the joiner's network. That node may have responded first.
 * Returns false if no other address is left. */
static bool dial_other_addresses(struct join_attempt *a)
{
    struct addr remote;
    size_t len = 0;

    conn_remote(a->conn, &remote);
    for (size_t i = 0; i < a->code.addrs_len; i++)
        if (!addr_equal(&a->code.addrs[i], &remote))
            a->code.addrs[len++] = a->code.addrs[i];
    if (len == 0 || len == a->code.addrs_len)
        return false;
    a->code.addrs_len = len;
    start_attempt(a->join, a->quic, &a->code, a->name, OTHER_ADDRESSES_MS,
                  &a->refusal, a->done, a->arg);
    return true;
}

/* Report the result once. The attempt is freed later: when its stream closes,
 * or by on_dialled() if it has no stream. */
static void finish_attempt(struct join_attempt *a, enum err e,
                           const struct join_cluster *c,
                           const struct errmsg *em)
{
    struct join_refusal *r = &a->refusal;
    struct node_addr from;

    if (a->is_over)
        return;
    a->is_over = true;
    timer_stop(a->timer);
    if (c != NULL) {
        get_responder(a, &from);
        a->done(e, c, &from, em, a->arg);
        return;
    }
    if (a->conn != NULL && (e == ERR_ACCESS || e == ERR_AUTH)) {
        *r = (struct join_refusal){.err = e, .em = *em};
        get_responder(a, &r->from);
        if (dial_other_addresses(a))
            return;
    }
    if (r->err != ERR_OK)
        a->done(r->err, NULL, &r->from, &r->em, a->arg);
    else
        a->done(e, NULL, NULL, em, a->arg);
}

static void free_attempt(struct join_attempt *a)
{
    explicit_bzero(&a->code, sizeof a->code);
    conn_unref(a->conn);
    timer_free(a->timer);
    buf_clear(&a->response);
    free(a);
}

static bool read_cluster(struct cursor *c, struct join_cluster *out)
{
    uint64_t len;

    return field_name(c, out->name) &&
           field_number(c, CLUSTER_SECRET_MAX, &len) && len > 0 &&
           cursor_bytes(c, out->secret, len) &&
           utf8_is_text(out->secret, len) && strlen(out->secret) == len;
}

/* Returns ERR_AUTH if the responding node is not a member. */
static enum err accept_cluster(const struct join_attempt *a, struct cursor *c,
                               struct join_cluster *out)
{
    struct hash id;
    size_t added;
    enum err e;

    if (!read_cluster(c, out))
        return ERR_PROTO;
    join_cluster_id(out->secret, &id);
    e = members_new(&id, &a->code.founder, &out->members);
    if (e == ERR_OK)
        e = members_read(out->members, c->ptr, cursor_left(c), &added);
    if (e == ERR_OK && (!members_has(out->members, conn_peer(a->conn)) ||
                        !members_has(out->members, &a->join->cfg.key->id)))
        e = ERR_AUTH;
    return e;
}

static void read_response(struct join_attempt *a)
{
    struct join_cluster cluster = {0};
    struct errmsg em = {0};
    uint8_t verdict = REFUSED;
    struct cursor c;
    enum err e;

    cursor_init(&c, a->response.ptr, a->response.len);
    if (!cursor_u8(&c, &verdict) || verdict > WELCOME) {
        finish_attempt(a, ERR_PROTO, NULL, &em);
        return;
    }
    if (verdict == REFUSED) {
        int len =
            (int)(cursor_left(&c) < REASON_MAX ? cursor_left(&c) : REASON_MAX);

        if (utf8_is_text(c.ptr, (size_t)len))
            err_set(&em, "%.*s", len, (const char *)c.ptr);
        finish_attempt(a, ERR_ACCESS, NULL, &em);
        return;
    }
    e = accept_cluster(a, &c, &cluster);
    if (e == ERR_AUTH)
        err_set(&em, "The node at the invitation's address is not a member of "
                     "the cluster.");
    if (e != ERR_OK) {
        members_free(cluster.members);
        cluster.members = NULL;
    }
    finish_attempt(a, e, e == ERR_OK ? &cluster : NULL, &em);
    explicit_bzero(&cluster, sizeof cluster);
}

static void on_response(struct stream *s, const uint8_t *bytes, size_t len,
                        bool fin, void *arg)
{
    struct join_attempt *a = arg;

    stream_consume(s, len);
    if (a->is_over)
        return;
    if (buf_add(&a->response, bytes, len) != ERR_OK) {
        finish_attempt(a, ERR_TOO_LARGE, NULL, &(struct errmsg){0});
        stream_stop(s, 1);
    } else if (fin) {
        read_response(a);
        conn_close(a->conn, 0, "");
    }
}

static void on_response_reset(struct stream *s, uint64_t code, void *arg)
{
    finish_attempt(arg, ERR_RESET, NULL, &(struct errmsg){0});
}

static void on_response_closed(struct stream *s, enum err e, void *arg)
{
    struct join_attempt *a = arg;

    finish_attempt(a, e != ERR_OK ? e : ERR_CLOSED, NULL, &(struct errmsg){0});
    free_attempt(a);
}

static const struct stream_ops joiner_stream_ops = {.data = on_response,
                                                    .reset = on_response_reset,
                                                    .closed =
                                                        on_response_closed};

static enum err send_request(struct join_attempt *a)
{
    uint8_t text[sizeof domain + 2 * NODE_ID_LEN], sig[KEY_SIG_LEN];
    struct field_writer w;
    struct stream *s;
    struct key key;
    struct buf b;
    enum err e;

    join_code_key(&a->code, &key);
    proof_text(&a->join->cfg.key->id, conn_peer(a->conn), text);
    key_sign(&key, text, sizeof text, sig);
    buf_init(&b, REQUEST_MAX);
    w = field_begin(&b);
    field_put_bytes(&w, key.id.b, NODE_ID_LEN);
    field_put_bytes(&w, sig, sizeof sig);
    field_put_text(&w, a->name, strlen(a->name));
    field_put_varint(&w, FEATURE_LEVEL_MAX);
    key_wipe(&key);
    e = field_end(&w);
    if (e == ERR_OK)
        e = conn_open_stream(a->conn, &joiner_stream_ops, a, &s);
    if (e == ERR_OK)
        send_bytes(s, b.ptr, b.len);
    buf_clear(&b);
    return e;
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct join_attempt *a = arg;

    a->conn = c;
    if (e == ERR_OK && !a->is_over) {
        conn_set_ops(c, &joiner_ops, a);
        e = send_request(a);
        if (e == ERR_OK)
            return; /* on_response_closed() frees the attempt */
    }
    finish_attempt(a, e, NULL, em);
    if (c != NULL)
        conn_close(c, 0, "");
    free_attempt(a);
}

static void on_timeout(struct timer *t, void *arg)
{
    struct join_attempt *a = arg;

    finish_attempt(a, ERR_TIMEOUT, NULL, &(struct errmsg){0});
    if (a->conn != NULL)
        conn_close(a->conn, 0, "");
}

static void start_attempt(struct join *j, struct quic *q,
                          const struct join_code *code, const char *name,
                          uint64_t timeout_ms,
                          const struct join_refusal *refusal,
                          join_done_fn *done, void *arg)
{
    struct join_attempt *a = calloc(1, sizeof *a);
    enum err e = a == NULL ? ERR_NOMEM : ERR_OK;

    if (e == ERR_OK)
        e = timer_new(j->cfg.loop, on_timeout, a, &a->timer);
    if (e == ERR_OK) {
        a->join = j;
        a->quic = q;
        a->code = *code;
        a->refusal = *refusal;
        a->done = done;
        a->arg = arg;
        join_short_name(name, a->name);
        buf_init(&a->response, RESPONSE_MAX);
        e = quic_dial_fresh(q, NULL, code->addrs, code->addrs_len, JOIN_ALPN,
                            timeout_ms, on_dialled, a, NULL);
    }
    if (e == ERR_OK) {
        timer_start(a->timer, timeout_ms + 5000);
        return;
    }
    done(e, NULL, NULL, &(struct errmsg){0}, arg);
    if (a != NULL)
        free_attempt(a);
}

void join_start(struct join *j, struct quic *q, const struct join_code *code,
                const char *name, uint64_t timeout_ms, join_done_fn *done,
                void *arg)
{
    start_attempt(j, q, code, name, timeout_ms, &(struct join_refusal){0}, done,
                  arg);
}

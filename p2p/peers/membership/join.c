#include "peers/membership/join.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/feature_level.h"
#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/text.h"
#include "crypto/cluster.h"
#include "peers/membership/member_checkpoint.h"
#include "peers/membership/member_traffic.h"
#include "peers/peer_wire.h"
#include "quic/conn.h"
#include "quic/stream.h"

static const char domain[] = "firn join 1";

#define REQUEST_MAX 512
#define RESPONSE_MAX (MEMBERS_MAX_BYTES + (1u << 20))
#define REASON_MAX 200

/* The pause after a batch of admissions is a multiple of the time that the batch took, within these
 * limits. A slow or busy member thus keeps most of its time for the cluster. */
#define BATCH_MS 100
#define BATCH_MAX_MS 1000
#define PAUSE_FACTOR 8
/* Each batch visits every member, so a large cluster waits longer to fill the next one. */
#define PAUSE_PER_MEMBER_MS 2
#define BATCH_GUESTS 32
/* A light consumer needs a few neighbours in case all full members fail. */
#define HINT_CONSUMERS 8
#define RECENT_GUESTS 128
#define WARNING_MS 60000

/* The first byte of a response. */
enum verdict { WELCOME = 1, REFUSED_WITH_REASON, WELCOME_WITH_HINTS };
/* A flag in the verdict of a welcome. */
#define REQUIRES_LOGIN 0x40

void join_cluster_id(const char *secret, struct hash *out)
{
    cluster_key(secret, "cluster", "", out);
}

void join_short_name(const char *name, char out[static NODE_NAME_MAX + 1])
{
    utf8_copy_text(out, NODE_NAME_MAX + 1, name, strlen(name));
}

/* ---- both sides ---------------------------------------------------------*/

struct join {
    struct join_config cfg;
    struct list waiting; /* the guests of the next batch */
    struct timer *batch_timer;
    bool is_pausing; /* `batch_timer` is running */
    /* A ring of the latest admitted nodes, whose addresses no link has reported yet. */
    struct {
        struct node_id id;
        struct addr at;
    } recent[RECENT_GUESTS];
    size_t recent_total;
    uint64_t next_warning_ms; /* see should_warn() */
};

static void on_batch_timer(struct timer *t, void *arg);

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

    if (j == NULL ||
        timer_new(cfg->loop, on_batch_timer, j, &j->batch_timer) != ERR_OK) {
        free(j);
        return ERR_NOMEM;
    }
    j->cfg = *cfg;
    list_init(&j->waiting);
    *out = j;
    return ERR_OK;
}

void join_free(struct join *j)
{
    if (j == NULL)
        return;
    timer_free(j->batch_timer);
    free(j);
}

/* ---- the member ---------------------------------------------------------*/

struct join_request {
    struct node_id code;
    uint8_t sig[KEY_SIG_LEN];
    char name[NODE_NAME_MAX + 1];
    uint64_t level; /* the highest feature level that the node supports */
    struct node_id founder; /* as named in the invitation */
};

/* A node that requests admission. */
struct guest {
    struct list node; /* in join.waiting, or in the running batch */
    struct join *join;
    struct stream *stream;
    struct buf request;
    struct join_request parsed;
    bool has_responded; /* or is waiting for a batch */
    bool was_member;
};

static const struct node_id *guest_id(const struct guest *g)
{
    return conn_peer(stream_conn(g->stream));
}

static bool read_id(struct cursor *c, struct node_id *out)
{
    uint8_t id[NODE_ID_LEN];

    return cursor_bytes(c, id, sizeof id) &&
           node_id_from_bytes(id, out) == ERR_OK;
}

static bool read_request(const struct guest *g, struct join_request *out)
{
    struct cursor c;

    cursor_init(&c, g->request.ptr, g->request.len);
    return read_id(&c, &out->code) &&
           cursor_bytes(&c, out->sig, sizeof out->sig) &&
           field_name(&c, out->name) && cursor_varint(&c, &out->level) &&
           read_id(&c, &out->founder);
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

/* A node that joins from its settings repeatedly tries every node that it finds, so the refusals
 * of nodes that cannot admit it are routine. */
static bool should_warn(struct join *j, enum join_refusal refusal)
{
    uint64_t now_ms = loop_now_ms(j->cfg.loop);

    if (refusal >= JOIN_REFUSED)
        return true;
    if (now_ms < j->next_warning_ms)
        return false;
    j->next_warning_ms = now_ms + WARNING_MS;
    return true;
}

static void refuse_guest(struct guest *g, enum join_refusal refusal,
                         const char *why)
{
    uint8_t bytes[REASON_MAX + 2] = {REFUSED_WITH_REASON, (uint8_t)refusal};
    size_t len = strnlen(why, REASON_MAX);
    char id[NODE_ID_SHORT_SIZE];

    node_id_short(guest_id(g), id);
    if (should_warn(g->join, refusal))
        log_warn(LOG_PEERS, "node %s was refused admission: %s", id, why);
    else
        log_debug(LOG_PEERS, "node %s was refused admission: %s", id, why);
    memcpy(bytes + 2, why, len);
    send_bytes(g->stream, bytes, 2 + len);
}

/* Returns the reason for a refusal, or NULL if the code admits this node. */
static const char *check_invitation(const struct join *j,
                                    const struct join_cluster *c,
                                    const struct node_id *guest,
                                    const struct node_id *id)
{
    struct members_code code;

    /* A founder that lost its data returns with the key in its founder secret, possibly after
     * the invitation in that secret has expired. The handshake has proved its membership. */
    if (node_id_equal(guest, members_founder(c->members)) &&
        members_has(c->members, guest))
        return NULL;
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

/* `hints` may be NULL. */
static enum err write_cluster(const struct join_cluster *c,
                              const struct node_id *guest,
                              const struct join_hints *hints, struct buf *out)
{
    struct field_writer w = field_begin(out);

    field_put_u8(&w, (hints != NULL ? WELCOME_WITH_HINTS : WELCOME) |
                         (c->requires_login ? REQUIRES_LOGIN : 0));
    field_put_text(&w, c->name, strlen(c->name));
    field_put_varint(&w, strlen(c->secret));
    field_put_bytes(&w, c->secret, strlen(c->secret));
    if (hints != NULL)
        join_hints_write(&w, hints);
    for (size_t i = 0; i < members_records(c->members); i++) {
        struct slice r = members_record(c->members, i);

        if (!members_is_for_newcomer(c->members, i, clock_wall_ms()))
            continue;
        field_put_varint(&w, r.len);
        field_put_bytes(&w, r.ptr, r.len);
        member_traffic_add(c->members, guest, r.len);
    }
    return field_end(&w);
}

static void refuse_invitation(struct guest *g, const struct join_cluster *c,
                              const struct node_id *id, const char *why)
{
    struct members_code code;
    bool may_be_consumer =
        !members_code(c->members, id, &code) || code.is_consumer;
    const char *name = members_get(c->members, &g->join->cfg.key->id)->name;
    char text[REASON_MAX + 1];

    snprintf(text, sizeof text, "%s Run `firn cluster invite` on %.64s%s.", why,
             *name != '\0' ? name : "a member",
             may_be_consumer ? ", with --consumer for a consumer" : "");
    refuse_guest(g,
                 members_was_expelled(c->members, guest_id(g)) ? JOIN_EXPELLED
                                                               : JOIN_REFUSED,
                 text);
}

/* Returns true if the guest may join; otherwise sends the refusal. `c` may be NULL. */
static bool check_guest(struct guest *g, const struct join_cluster *c)
{
    const struct join_request *r = &g->parsed;
    const struct cluster_member *self =
        c != NULL ? members_get(c->members, &g->join->cfg.key->id) : NULL;
    const char *why;

    if (self == NULL)
        refuse_guest(
            g, JOIN_NO_CLUSTER,
            "The node at the invitation's address is not in a cluster.");
    else if (!node_id_equal(&r->founder, members_founder(c->members)))
        refuse_guest(g, JOIN_OTHER_CLUSTER,
                     "The node at the invitation's address belongs to another "
                     "cluster.");
    else if (self->is_consumer)
        refuse_guest(g, JOIN_CANNOT_ADMIT,
                     "The node at the invitation's address is a consumer, "
                     "which cannot admit nodes.");
    else if (self->is_ephemeral)
        refuse_guest(g, JOIN_CANNOT_ADMIT,
                     "The node at the invitation's address is an ephemeral "
                     "member, which cannot admit nodes.");
    else if ((why = check_invitation(g->join, c, guest_id(g), &r->code)) !=
             NULL)
        refuse_invitation(g, c, &r->code, why);
    else if (r->level < FEATURE_LEVEL)
        refuse_guest(
            g, JOIN_REFUSED,
            "The cluster uses features that the joining node's version of Firn "
            "lacks; upgrade that node, then join again.");
    else
        return true;
    return false;
}

/* Returns true if the guest is now a member; otherwise sends the refusal. */
static bool admit_guest(struct guest *g, const struct join_cluster *c)
{
    struct join *j = g->join;
    size_t slot = j->recent_total % RECENT_GUESTS;
    enum err e = members_add(c->members, j->cfg.key, guest_id(g),
                             &g->parsed.code, g->parsed.name, clock_wall_ms());

    if (e != ERR_OK && e != ERR_EXISTS) {
        refuse_guest(g, JOIN_REFUSED, err_text(e));
        return false;
    }
    g->was_member = e == ERR_EXISTS;
    j->recent[slot].id = *guest_id(g);
    conn_remote(stream_conn(g->stream), &j->recent[slot].at);
    j->recent_total++;
    if (!g->was_member)
        j->cfg.added(guest_id(g), j->cfg.arg);
    return true;
}

static void collect_hints(const struct join *j, const struct join_cluster *c,
                          struct join_hints *out)
{
    size_t consumers = 0;

    if (j->cfg.hints != NULL)
        j->cfg.hints(out, j->cfg.arg);
    for (size_t age = 1; age <= RECENT_GUESTS && age <= j->recent_total;
         age++) {
        size_t slot = (j->recent_total - age) % RECENT_GUESTS;

        if (members_is_light(c->members, &j->recent[slot].id) &&
            ++consumers > HINT_CONSUMERS)
            continue;
        if (members_has(c->members, &j->recent[slot].id))
            join_hints_add(out, &j->recent[slot].id, &j->recent[slot].at, 1);
    }
}

/* `hints` is NULL if memory is short. */
static void welcome_guest(struct guest *g, const struct join_cluster *c,
                          const struct join_hints *hints)
{
    const struct join_config *cfg = &g->join->cfg;
    struct node_id code = g->parsed.code;
    bool was_member = g->was_member;
    struct buf response;

    buf_init(&response, RESPONSE_MAX);
    if (write_cluster(c, guest_id(g), hints, &response) == ERR_OK)
        send_bytes(g->stream, response.ptr, response.len);
    else
        refuse_guest(g, JOIN_REFUSED, err_text(ERR_NOMEM));
    if (response.ptr != NULL)
        explicit_bzero(response.ptr, response.len);
    buf_clear(&response);
    if (was_member && cfg->reconnected != NULL)
        cfg->reconnected(&code, cfg->arg);
}

static struct guest *pop_guest(struct list *guests)
{
    return list_is_empty(guests)
               ? NULL
               : LIST_ENTRY(list_pop_front(guests), struct guest, node);
}

/* The records are published before the responses are sent, so that the other members usually know
 * a new member by the time that it dials them. */
static void admit_batch(struct join *j)
{
    const struct join_cluster *c = j->cfg.cluster(j->cfg.arg);
    uint64_t first = c != NULL ? members_serial(c->members) : 0;
    uint64_t start_ms = clock_mono_ms(), pause_ms;
    size_t len = 0;
    struct join_hints *hints;
    struct list admitted;
    struct guest *g;

    list_init(&admitted);
    while (len < BATCH_GUESTS && (g = pop_guest(&j->waiting)) != NULL)
        if (check_guest(g, c) && admit_guest(g, c)) {
            list_push_back(&admitted, &g->node);
            len++;
        }
    if (c != NULL && members_serial(c->members) > first &&
        j->cfg.publish != NULL)
        j->cfg.publish(j->cfg.arg);
    if (list_is_empty(&admitted))
        return;
    assert(c != NULL); /* check_guest() refuses all guests without a cluster */
    j->is_pausing = true;
    hints = calloc(1, sizeof *hints);
    if (hints != NULL)
        collect_hints(j, c, hints);
    while ((g = pop_guest(&admitted)) != NULL)
        welcome_guest(g, c, hints);
    free(hints);
    pause_ms = PAUSE_FACTOR * (clock_mono_ms() - start_ms);
    if (list_is_empty(&j->waiting))
        pause_ms =
            max_u64(pause_ms, PAUSE_PER_MEMBER_MS * members_len(c->members));
    timer_start(j->batch_timer,
                min_u64(max_u64(pause_ms, BATCH_MS), BATCH_MAX_MS));
}

static void on_batch_timer(struct timer *t, void *arg)
{
    struct join *j = arg;

    j->is_pausing = false;
    admit_batch(j);
}

static void respond_to_guest(struct guest *g)
{
    struct join *j = g->join;
    uint8_t text[sizeof domain + 2 * NODE_ID_LEN];

    proof_text(guest_id(g), &j->cfg.key->id, text);
    if (!read_request(g, &g->parsed) ||
        key_verify(&g->parsed.code, text, sizeof text, g->parsed.sig) !=
            ERR_OK) {
        refuse_guest(g, JOIN_REFUSED, "The join request is malformed.");
        return;
    }
    list_push_back(&j->waiting, &g->node);
    if (!j->is_pausing)
        admit_batch(j);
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
        respond_to_guest(g);
    }
}

static void on_request_reset(struct stream *s, uint64_t code, void *arg)
{
    struct guest *g = arg;

    list_remove(&g->node);
    stream_reset(s, 1);
}

static void on_response_stopped(struct stream *s, uint64_t code, void *arg)
{
    struct guest *g = arg;

    list_remove(&g->node);
    stream_stop(s, 1);
}

static void on_guest_closed(struct stream *s, enum err e, void *arg)
{
    struct guest *g = arg;

    list_remove(&g->node);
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
    list_init(&g->node);
    g->join = arg;
    g->stream = s;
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
    return (struct quic_protocol){.alpn = JOIN_ALPN,
                                  .accept = on_accepted,
                                  .arg = j,
                                  .is_low_volume = true};
}

/* ---- the joiner ---------------------------------------------------------*/

/* After a refusal, the invitation's remaining addresses are dialled with this timeout. */
#define OTHER_ADDRESSES_MS 2000
/* Added to the timeout of the dial. The member may be admitting many other nodes. */
#define RESPONSE_MS 15000

/* The state of one join_start(), which passes from each attempt to the next. */
struct join_search {
    struct join *join;
    struct quic *quic;
    struct join_code code;
    struct addr addrs[JOIN_DIAL_ADDRS]; /* those that have not refused */
    size_t addrs_len;
    char name[NODE_NAME_MAX + 1];
    /* A relay forwards by id, so the first attempt names the inviter. The later ones accept any
     * member. */
    bool dials_inviter;
    struct errmsg inviter_error; /* the failure of that attempt */
    uint64_t timeout_ms;
    struct join_result refused; /* the most informative refusal so far */
    struct node_addr refused_by;
    join_done_fn *done;
    void *arg;
};

struct join_attempt {
    struct join_search search;
    struct conn *conn; /* holds a reference */
    struct buf response;
    struct timer *timer;
    bool is_over;
};

static const struct conn_ops joiner_ops = {0};

static void start_attempt(const struct join_search *s, uint64_t timeout_ms);

static void get_responder(const struct join_attempt *a, struct node_addr *out)
{
    struct addr remote;

    node_addr_init(out, conn_peer(a->conn));
    if (a->search.dials_inviter)
        node_addr_set_relay(out, a->search.code.relay);
    conn_remote(a->conn, &remote);
    if (quic_detour_id(&remote) == NULL)
        (void)!node_addr_add(out, &remote); /* cannot fail: the list is empty */
    for (size_t i = 0;
         i < a->search.addrs_len && quic_detour_id(&remote) != NULL; i++)
        (void)!node_addr_add(out, &a->search.addrs[i]);
}

/* After a refusal, dial the invitation's remaining addresses. A private address in the invitation
 * may belong to an unrelated node in the joiner's network. That node may have responded first.
 * Returns false if no other address is left. */
static bool dial_other_addresses(struct join_attempt *a)
{
    struct join_search *s = &a->search;
    struct addr remote;
    size_t len = 0;

    conn_remote(a->conn, &remote);
    for (size_t i = 0; i < s->addrs_len; i++)
        if (!addr_equal(&s->addrs[i], &remote))
            s->addrs[len++] = s->addrs[i];
    if (len == 0 || len == s->addrs_len)
        return false;
    s->addrs_len = len;
    s->dials_inviter = false;
    start_attempt(s, OTHER_ADDRESSES_MS);
    return true;
}

/* Report the result once. The attempt is freed later: when its stream closes,
 * or by on_dialled() if it has no stream. */
static void finish_attempt(struct join_attempt *a, struct join_result *r)
{
    struct join_search *s = &a->search;
    struct node_addr from;

    if (a->is_over)
        return;
    a->is_over = true;
    timer_stop(a->timer);
    if (r->err == ERR_OK) {
        get_responder(a, &from);
        r->from = &from;
        s->done(r, s->arg);
        r->from = NULL;
        return;
    }
    if (r->refusal != JOIN_NOT_REFUSED) {
        if (r->refusal >= s->refused.refusal) {
            s->refused = *r;
            get_responder(a, &s->refused_by);
        }
        if (dial_other_addresses(a))
            return;
    }
    if (a->conn == NULL && s->dials_inviter && s->addrs_len > 0 &&
        r->err != ERR_CLOSED) {
        s->dials_inviter = false;
        s->inviter_error = r->em;
        start_attempt(s, s->timeout_ms);
        return;
    }
    if (a->conn == NULL && s->inviter_error.text[0] != '\0')
        r->em = s->inviter_error;
    s->refused.from = &s->refused_by;
    s->done(s->refused.refusal != JOIN_NOT_REFUSED ? &s->refused : r, s->arg);
}

static void fail_attempt(struct join_attempt *a, enum err e)
{
    finish_attempt(a, &(struct join_result){.err = e});
}

static void free_attempt(struct join_attempt *a)
{
    explicit_bzero(&a->search.code, sizeof a->search.code);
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

/* Returns ERR_AUTH if the responding node is not a member, or is a consumer. `hints` is NULL if the
 * response has none. */
static enum err accept_cluster(const struct join_attempt *a, struct cursor *c,
                               struct join_cluster *out,
                               struct join_hints *hints)
{
    struct hash id;
    size_t added;
    enum err e;

    if (!read_cluster(c, out) || (hints != NULL && !join_hints_read(c, hints)))
        return ERR_PROTO;
    join_cluster_id(out->secret, &id);
    e = members_new(&id, &a->search.code.founder, &out->members);
    if (e == ERR_OK)
        e = members_read(out->members, c->ptr, cursor_left(c), &added);
    if (e == ERR_OK)
        e = checkpoint_accept_all(out->members);
    if (e == ERR_OK &&
        (!members_has(out->members, conn_peer(a->conn)) ||
         members_is_consumer(out->members, conn_peer(a->conn)) ||
         !members_has(out->members, &a->search.join->cfg.key->id)))
        e = ERR_AUTH;
    return e;
}

static void read_refusal(struct join_attempt *a, struct cursor *c)
{
    struct join_result r = {.err = ERR_ACCESS, .refusal = JOIN_UNEXPLAINED};
    uint8_t reason;
    size_t len;

    if (cursor_u8(c, &reason) && reason > JOIN_NOT_REFUSED &&
        reason <= JOIN_EXPELLED)
        r.refusal = (enum join_refusal)reason;
    len = cursor_left(c) < REASON_MAX ? cursor_left(c) : REASON_MAX;
    if (utf8_is_text(c->ptr, len))
        err_set(&r.em, "%.*s", (int)len, (const char *)c->ptr);
    finish_attempt(a, &r);
}

static void read_welcome(struct join_attempt *a, struct cursor *c,
                         uint8_t verdict)
{
    bool has_hints = (verdict & ~REQUIRES_LOGIN) == WELCOME_WITH_HINTS;
    struct join_hints *hints = calloc(1, sizeof *hints);
    struct join_cluster cluster = {.requires_login =
                                       (verdict & REQUIRES_LOGIN) != 0};
    struct join_result r = {.err = ERR_NOMEM};

    if (hints != NULL)
        r.err = accept_cluster(a, c, &cluster, has_hints ? hints : NULL);
    if (r.err == ERR_AUTH) {
        r.refusal = JOIN_OTHER_CLUSTER;
        err_set(&r.em,
                "The node at the invitation's address is not a member of "
                "the cluster.");
    }
    if (r.err == ERR_OK) {
        r.cluster = &cluster;
        r.hints = hints;
    } else {
        members_free(cluster.members);
    }
    finish_attempt(a, &r);
    explicit_bzero(&cluster, sizeof cluster);
    free(hints);
}

static void read_response(struct join_attempt *a)
{
    uint8_t verdict;
    struct cursor c;

    cursor_init(&c, a->response.ptr, a->response.len);
    if (!cursor_u8(&c, &verdict) || verdict < WELCOME ||
        (verdict & ~REQUIRES_LOGIN) > WELCOME_WITH_HINTS)
        fail_attempt(a, ERR_PROTO);
    else if (verdict == REFUSED_WITH_REASON)
        read_refusal(a, &c);
    else
        read_welcome(a, &c, verdict);
}

static void on_response(struct stream *s, const uint8_t *bytes, size_t len,
                        bool fin, void *arg)
{
    struct join_attempt *a = arg;

    stream_consume(s, len);
    if (a->is_over)
        return;
    if (buf_add(&a->response, bytes, len) != ERR_OK) {
        fail_attempt(a, ERR_TOO_LARGE);
        stream_stop(s, 1);
    } else if (fin) {
        read_response(a);
        conn_close(a->conn, 0, "");
    }
}

static void on_response_reset(struct stream *s, uint64_t code, void *arg)
{
    fail_attempt(arg, ERR_RESET);
}

static void on_response_closed(struct stream *s, enum err e, void *arg)
{
    struct join_attempt *a = arg;

    fail_attempt(a, e != ERR_OK ? e : ERR_CLOSED);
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

    join_code_key(&a->search.code, &key);
    proof_text(&a->search.join->cfg.key->id, conn_peer(a->conn), text);
    key_sign(&key, text, sizeof text, sig);
    buf_init(&b, REQUEST_MAX);
    w = field_begin(&b);
    field_put_bytes(&w, key.id.b, NODE_ID_LEN);
    field_put_bytes(&w, sig, sizeof sig);
    field_put_text(&w, a->search.name, strlen(a->search.name));
    field_put_varint(&w, FEATURE_LEVEL);
    field_put_bytes(&w, a->search.code.founder.b, NODE_ID_LEN);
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
    finish_attempt(a, &(struct join_result){.err = e, .em = *em});
    if (c != NULL)
        conn_close(c, 0, "");
    free_attempt(a);
}

static void on_timeout(struct timer *t, void *arg)
{
    struct join_attempt *a = arg;

    fail_attempt(a, ERR_TIMEOUT);
    if (a->conn != NULL)
        conn_close(a->conn, 0, "");
}

static void start_attempt(const struct join_search *s, uint64_t timeout_ms)
{
    struct join_attempt *a = calloc(1, sizeof *a);
    enum err e = a == NULL ? ERR_NOMEM : ERR_OK;

    if (e == ERR_OK)
        e = timer_new(s->join->cfg.loop, on_timeout, a, &a->timer);
    if (e == ERR_OK) {
        a->search = *s;
        buf_init(&a->response, RESPONSE_MAX);
        e = quic_dial_fresh(s->quic, s->dials_inviter ? &s->code.inviter : NULL,
                            s->addrs, s->addrs_len, JOIN_ALPN, timeout_ms,
                            on_dialled, a, NULL);
    }
    if (e == ERR_OK) {
        timer_start(a->timer, timeout_ms + RESPONSE_MS);
        return;
    }
    s->done(&(struct join_result){.err = e}, s->arg);
    if (a != NULL)
        free_attempt(a);
}

void join_start(struct join *j, struct quic *q, const struct join_code *code,
                const struct addr *addrs, size_t len, const char *name,
                uint64_t timeout_ms, join_done_fn *done, void *arg)
{
    struct join_search s = {.join = j,
                            .quic = q,
                            .code = *code,
                            .addrs_len = len,
                            .dials_inviter = code->relay[0] != '\0',
                            .timeout_ms = timeout_ms,
                            .done = done,
                            .arg = arg};

    assert(len <= JOIN_DIAL_ADDRS);
    for (size_t i = 0; i < len; i++)
        s.addrs[i] = addrs[i];
    join_short_name(name, s.name);
    start_attempt(&s, timeout_ms);
    explicit_bzero(&s.code, sizeof s.code);
}

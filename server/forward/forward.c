/* Forwarding requests to other members of the cluster: the entry node's side.
 *
 *   1. forward_new: the http thread writes the request head into `up` and posts it
 *   2. the loop finds the member (forward_target.h), and dials it or reuses a connection. With
 *      cluster.secret, an unlinked node first gets a temporary link, on which both ends prove
 *      their membership
 *   3. the request body flows through `up`, and the response through `down`
 *   4. forward_leave: the http thread releases the call, and the loop frees it
 *
 * A call of a service holds `up` back until the callee is connected to the service. A failure
 * before that moment has no effect, so the call may continue at the next nearest node. After
 * that moment, the request is never sent again.
 *
 * on_sweep() detects three failures: the member or the path to it is lost; the member
 * never responds; or the client disconnects while its connection is suspended, which
 * libmicrohttpd does not notice. */
#include "server/forward/forward.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "peers/peers.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "quic/stream.h"
#include "server/http/call.h"
#include "server/http/routes.h"
#include "server/http/server.h"

#define SWEEP_MS 1000
#define DIAL_MS 10000
#define OFFLINE_DIAL_MS 2000 /* to a member that no node is connected to */
#define PROOF_POLL_MS 20
#define PROBE_MS 2000   /* ping a silent member after this time */
#define SILENT_MS 10000 /* give up on it after this time */
/* Until the response head. It exceeds the longest `wait`, and allows for slow requests such as
 * verifying a large blob. */
#define ANSWER_MS 630000
/* A client that leaves after waiting so long for a service has a shorter timeout of its own. */
#define CLIENT_TIMEOUT_MS 1000
#define UP_MAX (1u << 20)

/* Each kind has limits of its own. */
enum forward_kind { KIND_API, KIND_SCRAPE, KIND_SERVICE };

struct forward {
    struct forwards *home;
    struct MHD_Connection *conn;
    int client_fd;
    enum forward_kind kind;
    char service[SERVICE_NAME_SIZE];
    bool wants_nearest;
    uint64_t timeout_ms;

    pthread_mutex_t lock; /* guards all up to `matches_len` */
    struct mail mail;
    bool is_posted;
    bool was_posted;   /* at least once, which starts the call */
    bool is_released;  /* the http thread has released the call */
    bool is_suspended; /* the connection is suspended */
    bool has_change;   /* since the http thread last waited */
    struct buf up;
    bool is_request_complete; /* the request is complete */
    bool is_body_refused;     /* the member stopped reading the body */
    struct buf head;          /* `reply` points into this */
    struct buf down;
    size_t down_read;       /* bytes of `down` that the client has read */
    size_t down_uncredited; /* read bytes not yet credited to the stream */
    bool has_reply;
    struct forward_reply reply;
    enum forward_end end;
    struct errmsg em;
    struct node_id matches[FORWARD_MATCHES_MAX];
    size_t matches_len;

    struct list node; /* loop only, as all that follow */
    char to[256];
    struct forward_attempts attempts;
    bool has_begun;
    /* FORWARD_READY has not arrived, so nothing is delivered. */
    bool awaits_service;
    bool has_redialled;
    bool is_counted;
    bool is_free; /* released; a pending dial still holds it */
    struct node_id peer;
    uint64_t
        proof_end_ms; /* waits for proofs of membership until then; 0: does not wait */
    struct dial *dial;
    uint64_t dial_start_ms;
    struct conn *link;
    struct stream *stream;
    struct conn_wait stream_wait;
    struct served *local; /* replaces `stream` for a service of this node */
    bool is_request_sent; /* completely, or as far as the member has read it */
    /* The start, or when bytes of the request were last sent. */
    uint64_t progress_ms;
};

struct forwards {
    struct api *api;
    struct node *node;
    struct directory *directory;
    struct forward_server *server;
    struct mailbox *mailbox;
    struct timer *sweep, *proof_poll;
    struct list all;
    size_t len;
    bool is_closing;
    struct forward_timeouts timeouts;
    atomic_ullong outcomes[SERVICE_OUTCOMES];
};

/* ---- between the threads ------------------------------------------------*/

static void lock(struct forward *f)
{
    pthread_mutex_lock(&f->lock);
}

static void unlock(struct forward *f)
{
    pthread_mutex_unlock(&f->lock);
}

/* [any, lock] */
static void post(struct forward *f)
{
    if (f->is_posted)
        return;
    f->is_posted = f->was_posted = true;
    mailbox_post(f->home->mailbox, &f->mail);
}

/* [loop, lock] */
static void wake(struct forward *f)
{
    f->has_change = true;
    if (!f->is_suspended)
        return;
    f->is_suspended = false;
    api_resume(f->home->api, f->conn);
}

/* ---- the loop: ending a call --------------------------------------------*/

static void leave_member(struct forward *f)
{
    if (f->dial != NULL)
        quic_dial_cancel(f->dial);
    stream_abandon(&f->stream);
    served_free(f->local);
    f->local = NULL;
    conn_await_cancel(&f->stream_wait);
    conn_unref(f->link);
    f->link = NULL;
}

/* Only the first outcome of a call counts. */
static void count_outcome(struct forward *f, enum service_outcome outcome)
{
    if (f->kind == KIND_SERVICE && !f->is_counted)
        atomic_fetch_add(&f->home->outcomes[outcome], 1);
    f->is_counted = true;
}

/* The name of the node that is called, for messages. */
static const char *callee_name(const struct forward *f)
{
    const char *name =
        f->matches_len == 1 ? node_name_of(f->home->node, f->matches) : "";

    return *name != '\0' ? name : f->to;
}

static bool try_next_node(struct forward *f);

/* Only the first end of a call takes effect. `why` is a clause, or a complete message that ends
 * with a full stop. */
static void end_call(struct forward *f, enum forward_end end, const char *why)
{
    bool is_service = f->kind == KIND_SERVICE;
    bool has_subject =
        is_service && (*why == '\0' || why[strlen(why) - 1] != '.');

    leave_member(f);
    if (f->end == FORWARD_RUNNING && f->awaits_service &&
        end != FORWARD_CLOSED && end != FORWARD_LATE && try_next_node(f))
        return;
    if (is_service && !f->awaits_service && end != FORWARD_DONE)
        end = FORWARD_OUTCOME_UNKNOWN;
    count_outcome(f, end == FORWARD_OUTCOME_UNKNOWN ? SERVICE_OUTCOME_UNKNOWN
                     : end == FORWARD_NOT_OFFERED   ? SERVICE_UNKNOWN
                                                    : SERVICE_NOT_DELIVERED);
    lock(f);
    if (f->end == FORWARD_RUNNING) {
        f->end = end;
        if (has_subject && *f->to != '\0')
            err_set(&f->em, "%s on %s: %s", f->service, callee_name(f), why);
        else if (has_subject)
            err_set(&f->em, "%s: %s", f->service, why);
        else
            err_set(&f->em, "%s", why);
    }
    wake(f);
    unlock(f);
}

/* Let later calls prefer another instance, unless this one has responded. */
static void note_timeout(struct forward *f)
{
    if (f->kind == KIND_SERVICE && !f->has_reply)
        forward_note_timeout(&f->home->timeouts, f->service, &f->peer,
                             loop_now_ms(f->home->node->loop));
}

static void end_late_call(struct forward *f, enum forward_end end,
                          const char *why)
{
    note_timeout(f);
    end_call(f, end, why);
}

/* Called after the http thread has released the call. */
static void free_call(struct forward *f)
{
    leave_member(f);
    count_outcome(f, f->awaits_service ? SERVICE_NOT_DELIVERED
                                       : SERVICE_OUTCOME_UNKNOWN);
    f->is_free = true;
    if (f->dial != NULL)
        return;
    list_remove(&f->node);
    f->home->len--;
    buf_clear(&f->up);
    buf_clear(&f->head);
    buf_clear(&f->down);
    pthread_mutex_destroy(&f->lock);
    free(f);
}

/* ---- the loop: the stream -------------------------------------------------------*/

/* Takes ownership of `up`. The call may end. */
static void send_request(struct forward *f, struct buf up, bool is_last)
{
    f->progress_ms = loop_now_ms(f->home->node->loop);
    f->is_request_sent |= is_last;
    if (f->local != NULL) {
        served_feed(f->local, up.ptr, up.len, is_last);
        free(up.ptr);
        return;
    }
    if (up.len > 0 &&
        stream_send(f->stream, up.ptr, up.len, free, up.ptr) != ERR_OK)
        free(up.ptr);
    if (is_last)
        stream_finish(f->stream);
}

/* Send the client's buffered bytes, and credit the stream for the bytes that it has
 * read. */
static void exchange(struct forward *f)
{
    struct buf up = {0};
    bool is_last;
    size_t owed;

    if ((f->stream == NULL && f->local == NULL) || f->awaits_service)
        return;
    lock(f);
    owed = f->down_uncredited;
    f->down_uncredited = 0;
    if (f->up.len > 0 &&
        (f->local != NULL ? served_is_writable(f->local)
                          : stream_unsent(f->stream) < STREAM_LOW_WATER)) {
        up = f->up;
        buf_init(&f->up, SIZE_MAX);
        wake(f);
    }
    is_last = f->is_request_complete && f->up.len == 0 && !f->is_request_sent;
    unlock(f);
    if (f->local != NULL)
        served_resume(f->local);
    else
        stream_consume(f->stream, owed);
    if (up.len > 0 || is_last)
        send_request(f, up, is_last);
}

/* [lock] */
static enum err buffer_response(struct forward *f, const uint8_t *bytes,
                                size_t len)
{
    size_t used;
    enum err e;

    if (f->awaits_service && len > 0) {
        /* Nothing else can arrive before the request has been sent. */
        if (len > 1 || *bytes != FORWARD_READY)
            return ERR_PROTO;
        f->awaits_service = false;
        post(f);
        return ERR_OK;
    }
    if (f->has_reply)
        return buf_add(&f->down, bytes, len);
    e = buf_add(&f->head, bytes, len);
    if (e == ERR_OK)
        e = forward_read_reply(f->head.ptr, f->head.len, &f->reply, &used);
    if (e != ERR_OK)
        return e == ERR_AGAIN ? ERR_OK : e;
    f->has_reply = true;
    count_outcome(f, SERVICE_DELIVERED);
    if (f->kind == KIND_SERVICE)
        forward_forget_timeout(&f->home->timeouts, f->service, &f->peer);
    return buf_add(&f->down, f->head.ptr + used, f->head.len - used);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct forward *f = arg;
    bool had_reply = f->has_reply, has_reply;
    size_t held;
    enum err e;

    lock(f);
    e = buffer_response(f, bytes, len);
    has_reply = f->has_reply;
    held = f->down.len;
    wake(f);
    unlock(f);
    /* The client never reads the head, so its bytes are credited to the stream here. */
    if (!had_reply)
        stream_consume(s, has_reply ? len - held : len);
    stream_keep(s, len);
    if (e != ERR_OK)
        end_call(f, FORWARD_UNREACHABLE, "the node sent a malformed response");
    else if (fin && has_reply)
        end_call(f, FORWARD_DONE, "");
    else if (fin)
        end_call(f, FORWARD_UNREACHABLE,
                 "the node ended the request without a response");
}

static void end_by_code(struct forward *f, uint64_t code)
{
    if (code == FORWARD_NO_MEMBER)
        end_call(f, FORWARD_REFUSED,
                 "this node is not a member of that node's cluster");
    else if (code == FORWARD_LIMIT)
        end_call(f, FORWARD_TOO_MANY,
                 "the node has too many requests in progress");
    else if (code == FORWARD_NO_SERVICE)
        end_call(f, FORWARD_UNREACHABLE, "the node is stopping");
    else if (f->kind != KIND_SERVICE)
        end_call(f, FORWARD_UNREACHABLE, "the node's response was interrupted");
    else if (code == FORWARD_UNKNOWN_SERVICE)
        end_call(f, FORWARD_NOT_OFFERED,
                 "that node has no service of this name");
    else if (code == FORWARD_DEAD_SERVICE)
        end_call(f, FORWARD_UNREACHABLE,
                 "the service is registered, but does not accept connections");
    else if (code == FORWARD_DENIED)
        end_call(f, FORWARD_REFUSED,
                 "the node's access rule or its setting access.calls excludes "
                 "this node");
    else
        end_call(f, FORWARD_UNREACHABLE,
                 "the response of the service is missing, incomplete or "
                 "malformed");
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    end_by_code(arg, code);
}

/* The member stopped reading the body. Its response, which gives the reason, follows. */
static void on_stopped(struct stream *s, uint64_t code, void *arg)
{
    struct forward *f = arg;

    /* A reset follows, and another node may need the request. */
    if (f->awaits_service)
        return;
    lock(f);
    f->is_body_refused = true;
    buf_clear(&f->up);
    wake(f);
    unlock(f);
    if (!f->is_request_sent)
        f->progress_ms = loop_now_ms(f->home->node->loop);
    f->is_request_sent = true;
}

static void on_writable(struct stream *s, void *arg)
{
    exchange(arg);
}

static void call_member(struct forward *f);

/* The connection has ended before the member received the request. It may have been older than the
 * member's last restart. */
static void redial(struct forward *f)
{
    f->has_redialled = true;
    leave_member(f);
    call_member(f);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct forward *f = arg;

    f->stream = NULL;
    if (e == ERR_REFUSED && (f->kind != KIND_SERVICE || f->awaits_service)) {
        end_call(f, FORWARD_REFUSED,
                 "the node refuses requests from this node");
    } else if (f->awaits_service && !f->has_redialled) {
        redial(f);
    } else {
        end_call(f, FORWARD_UNREACHABLE, "the connection was lost");
    }
}

static const struct stream_ops ops = {
    .data = on_data,
    .reset = on_reset,
    .stopped = on_stopped,
    .writable = on_writable,
    .closed = on_closed,
};

/* Begin a call of a service on the new stream, or on f->local. */
static void send_name(struct forward *f)
{
    char line[SERVICE_NAME_SIZE + 1];
    size_t len = (size_t)snprintf(line, sizeof line, "%s\n", f->service);

    if (f->local != NULL)
        served_feed(f->local, (const uint8_t *)line, len, false);
    else if (stream_send_copy(f->stream, line, len) != ERR_OK)
        end_call(f, FORWARD_UNREACHABLE, "the connection was lost");
}

/* ---- the loop: a service of this node ---------------------------------------*/

static enum err on_local_data(const uint8_t *bytes, size_t len, void *arg)
{
    struct forward *f = arg;
    enum err e;

    lock(f);
    e = buffer_response(f, bytes, len);
    wake(f);
    unlock(f);
    return e;
}

static size_t on_local_held(void *arg)
{
    return forward_held(arg);
}

static void on_local_writable(void *arg)
{
    lock(arg);
    post(arg);
    unlock(arg);
}

static void on_local_end(enum forward_code code, void *arg)
{
    struct forward *f = arg;

    f->local = NULL;
    if (code == FORWARD_OK)
        end_call(f, FORWARD_DONE, "");
    else
        end_by_code(f, code);
}

static void call_own_service(struct forward *f)
{
    static const struct served_ops local_ops = {.data = on_local_data,
                                                .held = on_local_held,
                                                .writable = on_local_writable,
                                                .ended = on_local_end};

    f->local = served_new(f->home->server, &local_ops, f);
    if (f->local != NULL)
        send_name(f);
    else
        end_by_code(f, FORWARD_LIMIT);
}

/* ---- the loop: the member ---------------------------------------------------------*/

/* The member allows a new stream only some time after an old one has ended, so a series of
 * short calls of services may have to wait although it is within the limits. */
static void open_stream(struct conn_wait *w)
{
    struct forward *f = LIST_ENTRY(w, struct forward, stream_wait);
    enum err e = conn_open_stream(f->link, &ops, f, &f->stream);

    if (e == ERR_OK && f->kind == KIND_SERVICE)
        send_name(f);
    else if (e == ERR_OK)
        exchange(f);
    else if (e == ERR_AGAIN && f->kind == KIND_SERVICE)
        conn_await_stream(f->link, w);
    else if (e == ERR_AGAIN)
        end_by_code(f, FORWARD_LIMIT);
    else if (e == ERR_CLOSED && !f->has_redialled)
        redial(f);
    else
        end_call(f, FORWARD_UNREACHABLE, err_text(e));
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct forward *f = arg;

    f->dial = NULL;
    if (f->is_free || f->end != FORWARD_RUNNING) {
        conn_unref(c);
        if (f->is_free)
            free_call(f);
        return;
    }
    f->link = c;
    if (e == ERR_OK) {
        conn_set_probe(c, PROBE_MS);
        f->stream_wait.fn = open_stream;
        open_stream(&f->stream_wait);
    } else if (e == ERR_REFUSED && f->kind == KIND_SERVICE) {
        end_call(f, FORWARD_UNREACHABLE,
                 "the node refuses connections from this node");
    } else if (e == ERR_REFUSED) {
        end_call(f, FORWARD_REFUSED,
                 "the node refuses requests from this node");
    } else if ((e == ERR_TIMEOUT || e == ERR_CANCELLED) &&
               f->kind == KIND_SERVICE) {
        end_late_call(f, FORWARD_UNREACHABLE, "the node does not respond");
    } else {
        end_call(f, FORWARD_UNREACHABLE,
                 em->text[0] != '\0' ? em->text : err_text(e));
    }
}

static void dial(struct forward *f)
{
    struct node *n = f->home->node;
    struct node_addr at;
    enum err e;

    node_addr_init(&at, &f->peer);
    (void)peers_find(n->peers, &f->peer, &at);
    f->dial_start_ms = loop_now_ms(n->loop);
    e = quic_dial(n->quic, &f->peer, at.addrs, at.len,
                  f->kind == KIND_SERVICE ? FORWARD_SERVICE_ALPN : FORWARD_ALPN,
                  node_is_online(n, &f->peer) ? DIAL_MS : OFFLINE_DIAL_MS,
                  on_dialled, f, &f->dial);
    if (e != ERR_OK)
        end_call(f, FORWARD_UNREACHABLE, err_text(e));
}

/* `f` is in the list, but has no peer yet. */
static bool exceeds_limits(const struct forward *f, const struct node_id *id)
{
    size_t total = 0, to_member = 0;

    LIST_FOREACH (it, tmp, &f->home->all) {
        const struct forward *other = LIST_ENTRY(it, struct forward, node);

        if (other->kind != f->kind)
            continue;
        total++;
        to_member +=
            other->end == FORWARD_RUNNING && node_id_equal(&other->peer, id);
    }
    if (f->kind == KIND_SCRAPE)
        return total > FORWARD_MAX_SCRAPES ||
               to_member >= FORWARD_MAX_SCRAPES_PER_NODE;
    return total > FORWARD_MAX || to_member >= FORWARD_MAX_PER_NODE;
}

#define TEXT_OF(number) #number
#define LIMITS(per_node, total)                                                \
    "this node has too many forwarded requests in progress; the limit "        \
    "is " TEXT_OF(per_node) " for one node and " TEXT_OF(total) " in total"

/* Returns FORWARD_RUNNING if the request can be sent, and the reason otherwise. */
static enum forward_end choose_member(struct forward *f, const char **why)
{
    const struct forwards *fs = f->home;
    enum forward_end end;

    lock(f);
    end = forward_find(fs->node, f->to, f->matches, &f->matches_len, why);
    unlock(f);
    if (end != FORWARD_RUNNING &&
        (end != FORWARD_SELF || f->kind != KIND_SERVICE))
        return end;
    *why = f->kind == KIND_SCRAPE
               ? LIMITS(FORWARD_MAX_SCRAPES_PER_NODE, FORWARD_MAX_SCRAPES)
               : LIMITS(FORWARD_MAX_PER_NODE, FORWARD_MAX);
    if (exceeds_limits(f, f->matches))
        return FORWARD_TOO_MANY;
    f->peer = f->matches[0];
    return FORWARD_RUNNING;
}

static void call_member(struct forward *f)
{
    enum forward_end end = FORWARD_CLOSED;
    const char *why = "this node is stopping";

    f->proof_end_ms = 0;
    f->peer = (struct node_id){0};
    if (!f->home->is_closing)
        end = choose_member(f, &why);
    if (end != FORWARD_RUNNING)
        end_call(f, end, why);
    else if (node_id_equal(&f->peer, &f->home->node->key.id))
        call_own_service(f);
    else
        dial(f);
}

static void on_proof_poll(struct timer *t, void *arg)
{
    struct forwards *fs = arg;
    struct node_id ids[FORWARD_MATCHES_MAX];

    LIST_FOREACH (it, tmp, &fs->all) {
        struct forward *f = LIST_ENTRY(it, struct forward, node);

        if (f->proof_end_ms == 0 || f->end != FORWARD_RUNNING)
            continue;
        if (loop_now_ms(fs->node->loop) < f->proof_end_ms &&
            forward_find_unproven(fs->node, f->to, ids) > 0)
            timer_start(t, PROOF_POLL_MS);
        else
            call_member(f);
    }
}

/* Call the node f->to. */
static void begin_attempt(struct forward *f)
{
    struct forwards *fs = f->home;
    struct node *n = fs->node;
    struct node_id ids[FORWARD_MATCHES_MAX];
    size_t len = fs->is_closing ? 0 : forward_find_unproven(n, f->to, ids);

    if (len == 0) {
        call_member(f);
        return;
    }
    for (size_t i = 0; i < len; i++)
        peers_reach(n->peers, &ids[i]);
    f->proof_end_ms = loop_now_ms(n->loop) +
                      (node_is_online(n, ids) ? DIAL_MS : OFFLINE_DIAL_MS);
    timer_start(fs->proof_poll, PROOF_POLL_MS);
}

/* ---- the loop: the nearest service ------------------------------------------*/

/* Set f->to to the next instance. Errors as for forward_choose_instance(). */
static enum err choose_nearest(struct forward *f)
{
    struct forward_attempts *a = &f->attempts;
    enum err e = forward_choose_instance(f->home->node, f->home->directory,
                                         &f->home->timeouts, f->service,
                                         f->progress_ms + f->timeout_ms, a);

    if (e == ERR_OK)
        node_id_hex(&a->tried[a->len - 1], f->to);
    return e;
}

/* Returns false if the failure of this attempt is final. */
static bool try_next_node(struct forward *f)
{
    if (f->attempts.len == 0 || f->attempts.len == FORWARD_ATTEMPTS_MAX ||
        choose_nearest(f) != ERR_OK)
        return false;
    f->has_redialled = false;
    begin_attempt(f);
    return true;
}

static void begin(struct forward *f)
{
    struct errmsg why;
    enum err e;

    f->progress_ms = loop_now_ms(f->home->node->loop);
    e = f->wants_nearest ? choose_nearest(f) : ERR_OK;
    if (e == ERR_OK) {
        begin_attempt(f);
    } else if (e == ERR_NOT_FOUND) {
        forward_explain_no_offer(f->home->node, f->service, &why);
        end_call(f, FORWARD_NOT_OFFERED, why.text);
    } else {
        end_call(f, FORWARD_UNREACHABLE,
                 e == ERR_UNREACHABLE
                     ? "every node that offers this service is offline"
                     : err_text(e));
    }
}

static void on_mail(struct mail *m, void *arg)
{
    struct forward *f = LIST_ENTRY(m, struct forward, mail);
    bool is_released;

    lock(f);
    f->is_posted = false;
    is_released = f->is_released;
    unlock(f);
    if (!f->has_begun) {
        f->has_begun = true;
        list_push_back(&f->home->all, &f->node);
        f->home->len++;
        if (!is_released)
            begin(f);
    }
    if (is_released)
        free_call(f);
    else
        exchange(f);
}

/* ---- the loop: lost clients and members ---------------------------------*/

/* The descriptor remains valid while the connection is suspended. */
static bool has_client(struct forward *f)
{
    bool has_gone;

    lock(f);
    has_gone = f->is_suspended && client_has_left(f->client_fd);
    unlock(f);
    return !has_gone;
}

/* libmicrohttpd cannot send a response before the end of the request. A service that reads no
 * more until its response is read would therefore wait forever. */
static bool is_late(const struct forward *f, uint64_t now)
{
    bool is_due = f->kind == KIND_SERVICE ? !f->has_reply || !f->is_request_sent
                                          : !f->has_reply && f->is_request_sent;

    return is_due && f->progress_ms + f->timeout_ms < now;
}

/* A member that crashed shortly before the call is noticed as offline only during the dial. */
static bool dials_offline_member(const struct forward *f, uint64_t now)
{
    return f->kind != KIND_SERVICE && f->dial != NULL &&
           f->dial_start_ms + OFFLINE_DIAL_MS + SWEEP_MS < now &&
           !node_is_online(f->home->node, &f->peer);
}

/* A pending dial must end before the next one starts; on_dialled() then continues the call. */
static void abandon_attempt(struct forward *f)
{
    note_timeout(f);
    if (f->dial != NULL)
        quic_dial_cancel(f->dial);
    else
        end_call(f, FORWARD_UNREACHABLE, "the node does not respond");
}

static void end_lost_call(struct forward *f)
{
    if ((f->is_request_sent || f->awaits_service) &&
        loop_now_ms(f->home->node->loop) >= f->progress_ms + CLIENT_TIMEOUT_MS)
        note_timeout(f);
    end_call(f, FORWARD_CLOSED, "the client disconnected");
}

static void on_sweep(struct timer *t, void *arg)
{
    struct forwards *fs = arg;
    uint64_t now = loop_now_ms(fs->node->loop);

    LIST_FOREACH (it, tmp, &fs->all) {
        struct forward *f = LIST_ENTRY(it, struct forward, node);

        if (f->end != FORWARD_RUNNING)
            continue;
        if (!has_client(f))
            end_lost_call(f);
        else if (f->link != NULL && conn_heard_ms(f->link) + SILENT_MS < now)
            end_late_call(f, FORWARD_UNREACHABLE,
                          "contact with the node was lost");
        else if (dials_offline_member(f, now))
            end_call(f, FORWARD_UNREACHABLE,
                     "the node is offline, so the request was not sent");
        else if (f->awaits_service && f->attempts.end_ms != 0 &&
                 f->attempts.end_ms <= now)
            abandon_attempt(f);
        else if (is_late(f, now))
            end_late_call(
                f, FORWARD_LATE,
                f->kind == KIND_SERVICE && !f->awaits_service
                    ? "the service did not read the request and respond in time"
                    : "the node did not respond in time");
    }
}

enum err forwards_new(struct api *api, struct node *node,
                      struct directory *directory,
                      struct forward_server *server, struct forwards **out)
{
    struct forwards *fs = calloc(1, sizeof *fs);
    enum err e;

    if (fs == NULL)
        return ERR_NOMEM;
    fs->api = api;
    fs->node = node;
    fs->directory = directory;
    fs->server = server;
    list_init(&fs->all);
    e = mailbox_new_loop(node->loop, on_mail, fs, &fs->mailbox);
    if (e == ERR_OK)
        e = timer_new(node->loop, on_sweep, fs, &fs->sweep);
    if (e == ERR_OK)
        e = timer_new(node->loop, on_proof_poll, fs, &fs->proof_poll);
    if (e != ERR_OK) {
        forwards_free(fs);
        return e;
    }
    timer_start_repeat(fs->sweep, SWEEP_MS);
    *out = fs;
    return ERR_OK;
}

uint64_t forwards_count(const struct forwards *fs, enum service_outcome outcome)
{
    return atomic_load(&fs->outcomes[outcome]);
}

void forwards_close(struct forwards *fs)
{
    fs->is_closing = true;
    LIST_FOREACH (it, tmp, &fs->all)
        end_call(LIST_ENTRY(it, struct forward, node), FORWARD_CLOSED,
                 "this node is stopping");
}

void forwards_free(struct forwards *fs)
{
    if (fs == NULL)
        return;
    if (fs->mailbox != NULL)
        (void)mailbox_drain(fs->mailbox);
    /* Wait for the callbacks of cancelled dials. */
    while (fs->len > 0)
        loop_run_once(fs->node->loop, 100);
    timer_free(fs->sweep);
    timer_free(fs->proof_poll);
    mailbox_free(fs->mailbox);
    free(fs);
}

/* ---- http ------------------------------------------------------------------------------*/

enum err forward_new(struct forwards *fs, const struct call *c,
                     const struct forward_to *to,
                     const struct forward_request *r, struct forward **out)
{
    struct forward *f = calloc(1, sizeof *f);
    const char *node = to->node != NULL ? to->node : "";
    enum err e = ERR_NOMEM;

    if (f == NULL)
        return ERR_NOMEM;
    f->home = fs;
    f->conn = c->conn;
    f->kind = c->route->scope == SCOPE_METRICS_READ ? KIND_SCRAPE : KIND_API;
    if (to->service != NULL) {
        f->kind = KIND_SERVICE;
        f->awaits_service = true;
        snprintf(f->service, sizeof f->service, "%s", to->service);
    }
    f->wants_nearest = to->node == NULL;
    f->timeout_ms = to->timeout_ms != 0 ? to->timeout_ms : ANSWER_MS;
    f->client_fd = call_socket(c);
    buf_init(&f->up, SIZE_MAX);
    buf_init(&f->head,
             fs->node->config->quic.max_stream_window + FORWARD_HEAD_MAX);
    buf_init(&f->down, SIZE_MAX);
    if (strlen(node) < sizeof f->to) {
        memcpy(f->to, node, strlen(node) + 1);
        e = forward_write_request(&f->up, r);
    }
    if (e != ERR_OK) {
        buf_clear(&f->up);
        free(f);
        return e;
    }
    pthread_mutex_init(&f->lock, NULL);
    lock(f);
    if (!c->is_spooled)
        post(f);
    unlock(f);
    *out = f;
    return ERR_OK;
}

void forward_leave(struct forward *f)
{
    lock(f);
    f->is_released = true;
    post(f);
    unlock(f);
}

bool forward_put(struct forward *f, const void *bytes, size_t len)
{
    bool has_room;

    lock(f);
    has_room = f->is_body_refused || f->end != FORWARD_RUNNING ||
               (f->up.len < UP_MAX && buf_add(&f->up, bytes, len) == ERR_OK);
    post(f);
    unlock(f);
    return has_room;
}

void forward_put_end(struct forward *f)
{
    lock(f);
    f->is_request_complete = true;
    post(f);
    unlock(f);
}

void forward_wait(struct forward *f, forward_suspend_fn *suspend, void *arg)
{
    lock(f);
    if (!f->has_change)
        f->is_suspended = suspend(arg);
    f->has_change = false;
    unlock(f);
}

const struct forward_reply *forward_answer(struct forward *f)
{
    bool has_reply;

    lock(f);
    has_reply = f->has_reply;
    unlock(f);
    return has_reply ? &f->reply : NULL;
}

enum forward_end forward_ended(struct forward *f, struct errmsg *em)
{
    enum forward_end end;

    lock(f);
    end = f->end;
    if (em != NULL)
        *em = f->em;
    unlock(f);
    return end;
}

bool forward_may_be_delivered(struct forward *f)
{
    bool may;

    lock(f);
    may =
        f->was_posted && (f->end == FORWARD_RUNNING || f->end == FORWARD_DONE ||
                          f->end == FORWARD_OUTCOME_UNKNOWN);
    unlock(f);
    return may;
}

size_t forward_matches(struct forward *f,
                       struct node_id out[static FORWARD_MATCHES_MAX])
{
    memcpy(out, f->matches, sizeof f->matches);
    return f->matches_len;
}

size_t forward_held(struct forward *f)
{
    size_t held;

    lock(f);
    held = f->down.len - f->down_read;
    unlock(f);
    return held;
}

size_t forward_take(struct forward *f, void *out, size_t max)
{
    size_t len;

    lock(f);
    len = f->down.len - f->down_read;
    if (len > max)
        len = max;
    if (len > 0)
        memcpy(out, f->down.ptr + f->down_read, len);
    f->down_read += len;
    f->down_uncredited += len;
    /* Compact only when half of the buffer is read, which keeps the cost linear. */
    if (f->down_read > f->down.len / 2) {
        buf_drop_front(&f->down, f->down_read);
        f->down_read = 0;
    }
    if (len > 0)
        post(f);
    unlock(f);
    return len;
}

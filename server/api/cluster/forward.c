/* Calls to other members of the cluster, at the entry node.
 *
 *   1. forward_new: the http thread writes the head of the request into `up` and posts
 *   2. begin: the loop finds the member and dials it, or uses the connection there is
 *   3. send_more, on_data: bodies pass through `up` and `down`
 *   4. forward_leave: the http thread has gone, and the loop frees the call
 *
 * What can go wrong: the member or the way to it is lost (on_sweep sees silence), it
 * never answers, or the client leaves while its connection is suspended, which
 * libmicrohttpd does not notice. */
#include "server/api/cluster/forward.h"

#include <assert.h>
#include <poll.h>
#include <pthread.h>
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
#include "server/http/server.h"

#define SWEEP_MS 1000
#define DIAL_MS 10000
#define PROBE_MS 2000   /* a silent member is pinged */
#define SILENT_MS 10000 /* and given up */
#define ANSWER_MS                                                              \
    600000 /* from the end of the request to the answer's head: as long as
                            the slowest calls take, like the check of a large blob */
#define UP_MAX (1u << 20)
#define PREFIX_MIN 8 /* digits of an id */

struct forward {
    struct forwards *home;
    struct MHD_Connection *conn;
    int client_fd;
    char to[256];

    pthread_mutex_t lock; /* for all up to `matches_len` */
    struct mail mail;
    bool is_posted;
    bool is_left;    /* by the http thread */
    bool sleeps;     /* the connection is suspended */
    bool has_change; /* since the http thread last waited */
    struct buf up;
    bool has_all;    /* `up` gets no more */
    bool is_deaf;    /* the member wants no more of the body */
    struct buf head; /* what `reply` borrows from */
    struct buf down;
    size_t down_read; /* of `down`, by the client */
    size_t down_owed; /* of that, not given back to the stream */
    bool has_reply;
    struct forward_reply reply;
    enum forward_end end;
    struct errmsg em;
    struct node_id matches[FORWARD_MATCHES_MAX];
    size_t matches_len;

    struct list node; /* for the loop alone, as all that follow */
    bool has_begun;
    bool is_free; /* but for a dial that holds it */
    struct node_id peer;
    struct dial *dial;
    struct conn *link;
    struct stream *stream;
    uint64_t asked_ms; /* all was sent; 0: not yet */
};

struct forwards {
    struct api *api;
    struct node *node;
    struct mailbox *mailbox;
    struct timer *sweep;
    struct list all;
    size_t len;
    bool is_closing;
};

bool forward_is_member(const struct node *n, const struct node_id *id)
{
    const struct peer *p = n->peers != NULL ? peers_get(n->peers, id) : NULL;

    return node_has_cluster(n) && node_may_use_cluster(n, id) &&
           node_is_member(n, &n->key.id) && (p == NULL || !p->is_banned);
}

/* ---- between the two sides --------------------------------------------------*/

static void lock(struct forward *f)
{
    pthread_mutex_lock(&f->lock);
}

static void unlock(struct forward *f)
{
    pthread_mutex_unlock(&f->lock);
}

/* [http, lock] */
static void post(struct forward *f)
{
    if (f->is_posted)
        return;
    f->is_posted = true;
    mailbox_post(f->home->mailbox, &f->mail);
}

/* [loop, lock] */
static void wake(struct forward *f)
{
    f->has_change = true;
    if (!f->sleeps)
        return;
    f->sleeps = false;
    api_resume(f->home->api, f->conn);
}

/* ---- the loop: ends -----------------------------------------------------------*/

static void leave_member(struct forward *f)
{
    if (f->dial != NULL)
        quic_dial_cancel(f->dial);
    if (f->stream != NULL) {
        stream_set_ops(f->stream, NULL, NULL);
        stream_reset(f->stream, FORWARD_OK);
        stream_stop(f->stream, FORWARD_OK);
    }
    f->stream = NULL;
    conn_unref(f->link);
    f->link = NULL;
}

/* The first end counts. */
static void end_call(struct forward *f, enum forward_end end, const char *why)
{
    lock(f);
    if (f->end == FORWARD_RUNNING) {
        f->end = end;
        err_set(&f->em, "%s", why);
    }
    wake(f);
    unlock(f);
    leave_member(f);
}

/* The http thread has left. */
static void free_call(struct forward *f)
{
    leave_member(f);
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

/* What the client has sent, and what its reader has made room for. */
static void exchange(struct forward *f)
{
    struct buf up = {0};
    bool has_all;
    size_t owed;

    if (f->stream == NULL)
        return;
    lock(f);
    owed = f->down_owed;
    f->down_owed = 0;
    if (f->up.len > 0 && stream_unsent(f->stream) < STREAM_LOW_WATER) {
        up = f->up;
        buf_init(&f->up, SIZE_MAX);
        wake(f);
    }
    has_all = f->has_all && f->up.len == 0;
    unlock(f);
    stream_consume(f->stream, owed);
    if (up.len > 0 &&
        stream_send(f->stream, up.ptr, up.len, free, up.ptr) != ERR_OK)
        free(up.ptr);
    if (has_all && f->asked_ms == 0) {
        f->asked_ms = loop_now_ms(f->home->node->loop);
        stream_finish(f->stream);
    }
}

/* [lock] */
static enum err gather(struct forward *f, const uint8_t *bytes, size_t len)
{
    size_t used;
    enum err e;

    if (f->has_reply)
        return buf_add(&f->down, bytes, len);
    e = buf_add(&f->head, bytes, len);
    if (e == ERR_OK)
        e = forward_read_reply(f->head.ptr, f->head.len, &f->reply, &used);
    if (e != ERR_OK)
        return e == ERR_AGAIN ? ERR_OK : e;
    f->has_reply = true;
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
    e = gather(f, bytes, len);
    has_reply = f->has_reply;
    held = f->down.len;
    wake(f);
    unlock(f);
    /* The head counts for nobody who could give it back. */
    if (!had_reply)
        stream_consume(s, has_reply ? len - held : len);
    stream_keep(s, len);
    if (e != ERR_OK)
        end_call(f, FORWARD_UNREACHABLE, "its answer is malformed");
    else if (fin && has_reply)
        end_call(f, FORWARD_DONE, "");
    else if (fin)
        end_call(f, FORWARD_UNREACHABLE, "it ended without an answer");
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    struct forward *f = arg;

    if (code == FORWARD_NO_MEMBER)
        end_call(f, FORWARD_REFUSED, "this node is no member of its cluster");
    else if (code == FORWARD_LIMIT)
        end_call(f, FORWARD_TOO_MANY, "it has too many calls");
    else if (code == FORWARD_NO_SERVICE)
        end_call(f, FORWARD_UNREACHABLE, "it is stopping");
    else
        end_call(f, FORWARD_UNREACHABLE, "its answer broke off");
}

/* It has enough of the body: the answer says why, and is on its way. */
static void on_stopped(struct stream *s, uint64_t code, void *arg)
{
    struct forward *f = arg;

    lock(f);
    f->is_deaf = true;
    buf_clear(&f->up);
    wake(f);
    unlock(f);
    if (f->asked_ms == 0)
        f->asked_ms = loop_now_ms(f->home->node->loop);
}

static void on_writable(struct stream *s, void *arg)
{
    exchange(arg);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct forward *f = arg;

    f->stream = NULL;
    if (e == ERR_REFUSED)
        end_call(f, FORWARD_REFUSED, "it takes no calls from this node");
    else
        end_call(f, FORWARD_UNREACHABLE, "the connection was lost");
}

static const struct stream_ops ops = {
    .data = on_data,
    .reset = on_reset,
    .stopped = on_stopped,
    .writable = on_writable,
    .closed = on_closed,
};

/* ---- the loop: the member ---------------------------------------------------------*/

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
        e = conn_open_stream(c, &ops, f, &f->stream);
    }
    if (e == ERR_OK)
        exchange(f);
    else if (e == ERR_AGAIN)
        end_call(f, FORWARD_TOO_MANY, "it has too many calls");
    else if (e == ERR_REFUSED)
        end_call(f, FORWARD_REFUSED,
                 "it takes no calls from this node, or has an older version");
    else
        end_call(f, FORWARD_UNREACHABLE,
                 em->text[0] != '\0' ? em->text : err_text(e));
}

static void dial(struct forward *f)
{
    struct node *n = f->home->node;
    struct node_addr at;
    enum err e;

    node_addr_init(&at, &f->peer);
    (void)peers_find(n->peers, &f->peer, &at);
    e = quic_dial(n->quic, &f->peer, at.addrs, at.len, FORWARD_ALPN, DIAL_MS,
                  on_dialled, f, &f->dial);
    if (e != ERR_OK)
        end_call(f, FORWARD_UNREACHABLE, err_text(e));
}

/* A name, an id in any of its forms, or the first digits of one. */
static bool is_called(const char *text, const struct node_id *id,
                      const char *name)
{
    char hex[NODE_ID_HEX_SIZE];
    struct node_id whole;
    size_t len = strlen(text);

    if (strcmp(text, name) == 0)
        return true;
    if (node_id_parse(text, &whole, NULL) == ERR_OK)
        return node_id_equal(&whole, id);
    node_id_hex(id, hex);
    return len >= PREFIX_MIN && strncmp(hex, text, len) == 0;
}

/* Nodes with one name, and one that has it but is no member now. */
struct forward_named {
    struct node_id *at; /* FORWARD_MATCHES_MAX of them */
    size_t len;
    const struct peer *known;
};

static void add_match(struct forward_named *m, const struct node_id *id)
{
    if (m->len < FORWARD_MATCHES_MAX)
        m->at[m->len++] = *id;
}

static void find_matches(const struct node *n, const char *to,
                         struct forward_named *m)
{
    const struct peer *p;
    size_t it = 0;

    if (is_called(to, &n->key.id, n->name))
        add_match(m, &n->key.id);
    while (n->peers != NULL && (p = peers_next(n->peers, &it)) != NULL) {
        if (!is_called(to, &p->id, p->name))
            continue;
        if (forward_is_member(n, &p->id))
            add_match(m, &p->id);
        else
            m->known = p;
    }
}

enum forward_end forward_find(const struct node *n, const char *to,
                              struct node_id at[static FORWARD_MATCHES_MAX],
                              size_t *len, const char **why)
{
    struct forward_named m = {.at = at};
    const struct peer *member;

    find_matches(n, to, &m);
    *len = m.len;
    member = m.len > 0 ? peers_get(n->peers, at) : NULL;
    *why = "several nodes have this name";
    if (m.len > 1)
        return FORWARD_AMBIGUOUS;
    *why = "it is this node";
    if (m.len == 1 && node_id_equal(at, &n->key.id))
        return FORWARD_SELF;
    *why = "this node belongs to no cluster";
    if (!node_has_cluster(n))
        return FORWARD_NO_CLUSTER;
    *why = "no member has this name or id";
    if (m.len == 0 && m.known == NULL)
        return FORWARD_NOT_FOUND;
    *why = "it is no member of this cluster";
    if (m.len == 0 && m.known->state == PEER_CONNECTED)
        return FORWARD_REFUSED;
    *why = n->quic != NULL ? "it is not connected" : "p2p is off at this node";
    if (member == NULL || member->state != PEER_CONNECTED)
        return FORWARD_UNREACHABLE;
    return FORWARD_RUNNING;
}

static size_t calls_to(const struct forwards *fs, const struct node_id *id)
{
    size_t len = 0;

    LIST_FOREACH (it, tmp, &fs->all) {
        const struct forward *f = LIST_ENTRY(it, struct forward, node);

        len += f->end == FORWARD_RUNNING && node_id_equal(&f->peer, id);
    }
    return len;
}

/* Why the call cannot be sent; FORWARD_RUNNING: it can. */
static enum forward_end choose_member(struct forward *f, const char **why)
{
    const struct forwards *fs = f->home;
    enum forward_end end;

    lock(f);
    end = forward_find(fs->node, f->to, f->matches, &f->matches_len, why);
    unlock(f);
    if (end != FORWARD_RUNNING)
        return end;
    *why = "this node has too many calls to it";
    if (fs->len > FORWARD_MAX ||
        calls_to(fs, f->matches) >= FORWARD_MAX_PER_NODE)
        return FORWARD_TOO_MANY;
    f->peer = f->matches[0];
    return FORWARD_RUNNING;
}

static void begin(struct forward *f)
{
    struct forwards *fs = f->home;
    enum forward_end end = FORWARD_CLOSED;
    const char *why = "";

    f->has_begun = true;
    list_push_back(&fs->all, &f->node);
    fs->len++;
    if (!fs->is_closing)
        end = choose_member(f, &why);
    if (end == FORWARD_RUNNING)
        dial(f);
    else
        end_call(f, end, why);
}

static void on_mail(struct mail *m, void *arg)
{
    struct forward *f = LIST_ENTRY(m, struct forward, mail);
    bool is_left;

    lock(f);
    f->is_posted = false;
    is_left = f->is_left;
    unlock(f);
    if (!f->has_begun)
        begin(f);
    if (is_left)
        free_call(f);
    else
        exchange(f);
}

/* ---- the loop: who has gone ----------------------------------------------------------*/

/* The descriptor belongs to the connection as long as that is suspended. */
static bool has_client(struct forward *f)
{
    struct pollfd fd = {.fd = f->client_fd, .events = POLLRDHUP};
    bool has_gone;

    lock(f);
    has_gone = f->sleeps && poll(&fd, 1, 0) == 1 &&
               (fd.revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0;
    unlock(f);
    return !has_gone;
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
            end_call(f, FORWARD_CLOSED, "the client has gone");
        else if (f->link != NULL && conn_heard_ms(f->link) + SILENT_MS < now)
            end_call(f, FORWARD_UNREACHABLE, "contact was lost");
        else if (f->asked_ms != 0 && !f->has_reply &&
                 f->asked_ms + ANSWER_MS < now)
            end_call(f, FORWARD_LATE, "it did not answer in time");
    }
}

enum err forwards_new(struct api *api, struct node *node, struct forwards **out)
{
    struct forwards *fs = calloc(1, sizeof *fs);
    enum err e;

    if (fs == NULL)
        return ERR_NOMEM;
    fs->api = api;
    fs->node = node;
    list_init(&fs->all);
    e = mailbox_new_loop(node->loop, on_mail, fs, &fs->mailbox);
    if (e == ERR_OK)
        e = timer_new(node->loop, on_sweep, fs, &fs->sweep);
    if (e != ERR_OK) {
        forwards_free(fs);
        return e;
    }
    timer_start_repeat(fs->sweep, SWEEP_MS);
    *out = fs;
    return ERR_OK;
}

void forwards_close(struct forwards *fs)
{
    fs->is_closing = true;
    LIST_FOREACH (it, tmp, &fs->all)
        end_call(LIST_ENTRY(it, struct forward, node), FORWARD_CLOSED, "");
}

void forwards_free(struct forwards *fs)
{
    if (fs == NULL)
        return;
    if (fs->mailbox != NULL)
        (void)mailbox_drain(fs->mailbox);
    /* Dials that were cancelled. */
    while (fs->len > 0)
        loop_run_once(fs->node->loop, 100);
    timer_free(fs->sweep);
    mailbox_free(fs->mailbox);
    free(fs);
}

/* ---- http ------------------------------------------------------------------------------*/

enum err forward_new(struct forwards *fs, const struct call *c, const char *to,
                     const struct forward_request *r, struct forward **out)
{
    struct forward *f = calloc(1, sizeof *f);
    enum err e = ERR_NOMEM;

    if (f == NULL)
        return ERR_NOMEM;
    f->home = fs;
    f->conn = c->conn;
    f->client_fd =
        MHD_get_connection_info(c->conn, MHD_CONNECTION_INFO_CONNECTION_FD)
            ->connect_fd;
    buf_init(&f->up, SIZE_MAX);
    buf_init(&f->head,
             fs->node->config->quic.max_stream_window + FORWARD_HEAD_MAX);
    buf_init(&f->down, SIZE_MAX);
    if (strlen(to) < sizeof f->to) {
        memcpy(f->to, to, strlen(to) + 1);
        e = forward_write_request(&f->up, r);
    }
    if (e != ERR_OK) {
        buf_clear(&f->up);
        free(f);
        return e;
    }
    pthread_mutex_init(&f->lock, NULL);
    lock(f);
    post(f);
    unlock(f);
    *out = f;
    return ERR_OK;
}

void forward_leave(struct forward *f)
{
    lock(f);
    f->is_left = true;
    post(f);
    unlock(f);
}

bool forward_put(struct forward *f, const void *bytes, size_t len)
{
    bool has_room;

    lock(f);
    has_room = f->is_deaf ||
               (f->up.len < UP_MAX && buf_add(&f->up, bytes, len) == ERR_OK);
    post(f);
    unlock(f);
    return has_room;
}

void forward_put_end(struct forward *f)
{
    lock(f);
    f->has_all = true;
    post(f);
    unlock(f);
}

void forward_wait(struct forward *f, forward_suspend_fn *suspend, void *arg)
{
    lock(f);
    if (!f->has_change)
        f->sleeps = suspend(arg);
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
    f->down_owed += len;
    /* Each byte is moved once at most. */
    if (f->down_read > f->down.len / 2) {
        buf_drop_front(&f->down, f->down_read);
        f->down_read = 0;
    }
    if (len > 0)
        post(f);
    unlock(f);
    return len;
}

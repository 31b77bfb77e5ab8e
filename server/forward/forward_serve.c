/* Serving the requests that other members of the cluster forward.
 *
 *   1. on_stream: each stream carries one request, whose head is buffered
 *   2. open_call: the head is written as HTTP/1.1 to a socket pair, whose other end is
 *      given to libmicrohttpd
 *   3. the body follows as fast as the socket accepts it; the response is read from the
 *      socket, parsed, and sent on the stream
 *   4. when the stream or the socket ends, the other is closed too
 *
 * Header fields of the request identify the caller. They cannot be forged, because
 * only this file connects to that libmicrohttpd instance.
 *
 * A call of a service begins with the name of the service (gather_name). Its socket is a
 * connection to the service, which exists before the caller sends the head. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/log.h"
#include "base/loop.h"
#include "peers/peers.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "server/forward/forward.h"
#include "server/forward/forward_parse.h"
#include "server/http/routes.h"
#include "server/http/server.h"
#include "server/services/registry.h"

#define CALLER_NAME "X-Firn-Caller-Name"
#define CALLER_SCOPES "X-Firn-Caller-Scopes"
#define CALLER_PEER                                                            \
    "X-Firn-Caller-Peer" /* struct acl_peer, one digit per field */

#define SWEEP_MS 1000
#define PIECE STREAM_COPY_MAX
#define PIECES_AT_ONCE 16 /* before yielding to other calls */
#define UNSENT_MAX (2 * (size_t)STREAM_LOW_WATER)

enum served_state {
    SERVED_NAME,       /* services only: the name is incomplete */
    SERVED_CONNECTING, /* services only */
    SERVED_HEAD,       /* the head is incomplete */
    SERVED_BODY
};

/* A request from another member, or from this node to one of its services. */
struct served {
    struct list node;
    struct forward_server *server;
    enum served_state state;
    bool is_service;
    struct registration service;
    struct stream *stream;
    const struct served_ops *local; /* replaces `stream`; may be NULL */
    void *local_arg;
    struct node_id from;
    struct acl_peer peer; /* `from`, when the head was complete */
    int fd;               /* -1: none yet */
    struct poller *poller;
    struct buf in;            /* first the head, then HTTP for the socket */
    size_t in_sent;           /* of `in` */
    size_t unread;            /* stream bytes in `in` */
    uint64_t left;            /* of the announced body */
    bool is_chunked;          /* the length of the body is not known */
    bool is_request_complete; /* the stream has ended */
    bool is_body_refused;     /* the other end stopped reading */
    struct forward_parser response;
};

struct served_conn {
    struct list node;
    struct forward_server *server;
    struct conn *conn;
};

struct forward_server {
    struct api *api;
    struct node *node;
    struct registry *registry;
    struct addr here;          /* the local address that call.c sees */
    struct MHD_Daemon *daemon; /* NULL until the first request */
    struct timer *sweep;
    struct list conns, calls;
    atomic_ullong outcomes[SERVICE_OUTCOMES];
    bool is_closing;
    uint8_t piece[PIECE];
};

/* ---- the caller's end: a stream, or this node ------------------------------*/

static enum err send_to_caller(const uint8_t *bytes, size_t len, void *arg)
{
    struct served *c = arg;

    return c->local != NULL ? c->local->data(bytes, len, c->local_arg)
                            : stream_send_copy(c->stream, bytes, len);
}

static bool caller_has_space(const struct served *c)
{
    return (c->local != NULL ? c->local->held(c->local_arg)
                             : stream_unsent(c->stream)) < UNSENT_MAX;
}

static void credit_caller(struct served *c, size_t len)
{
    if (c->stream != NULL)
        stream_consume(c->stream, len);
    c->unread = 0;
}

/* The stream continues to send its queued bytes. */
void served_free(struct served *c)
{
    if (c == NULL)
        return;
    if (c->stream != NULL)
        stream_set_ops(c->stream, NULL, NULL);
    poller_free(c->poller);
    if (c->fd >= 0)
        close(c->fd);
    buf_clear(&c->in);
    forward_parser_clear(&c->response);
    list_remove(&c->node);
    free(c);
}

static void refuse_call(struct served *c, enum forward_code why)
{
    if (c->local != NULL) {
        c->local->ended(why, c->local_arg);
    } else {
        stream_reset(c->stream, why);
        stream_stop(c->stream, why);
    }
    served_free(c);
}

static void finish_call(struct served *c)
{
    if (c->local != NULL) {
        c->local->ended(FORWARD_OK, c->local_arg);
    } else {
        stream_finish(c->stream);
        if (!c->is_request_complete)
            stream_stop(c->stream, FORWARD_OK);
    }
    served_free(c);
}

/* ---- the response -------------------------------------------------------*/

/* Returns false if the call has ended. */
static bool read_response(struct served *c)
{
    struct forward_parser *p = &c->response;
    ssize_t got = 1;

    for (int i = 0; i < PIECES_AT_ONCE && got > 0 &&
                    p->state < RESPONSE_COMPLETE && caller_has_space(c);
         i++) {
        got = recv(c->fd, c->server->piece, PIECE, MSG_DONTWAIT);
        if (got > 0)
            forward_parser_feed(p, c->server->piece, (size_t)got);
        else if (got == 0)
            forward_parser_end(p);
    }
    if (p->state == RESPONSE_COMPLETE) {
        finish_call(c);
        return false;
    }
    if (p->state == RESPONSE_INVALID ||
        (got < 0 && errno != EAGAIN && errno != EINTR)) {
        refuse_call(c, FORWARD_BROKEN);
        return false;
    }
    return true;
}

/* ---- the request ------------------------------------------------------------*/

/* Bytes that the socket does not accept stay in `in`, and the caller's flow control
 * window stays closed. */
static void write_request(struct served *c)
{
    while (c->in_sent < c->in.len && !c->is_body_refused) {
        ssize_t put = send(c->fd, c->in.ptr + c->in_sent,
                           c->in.len - c->in_sent, MSG_DONTWAIT | MSG_NOSIGNAL);

        if (put < 0 && errno == EINTR)
            continue;
        if (put < 0 && errno == EAGAIN)
            return;
        /* The other end refused the body; its response gives the reason. */
        c->is_body_refused = put < 0;
        c->in_sent += put > 0 ? (size_t)put : 0;
    }
    c->in.len = c->in_sent = 0;
    credit_caller(c, c->unread);
}

bool served_is_writable(const struct served *c)
{
    return c->in.len == 0;
}

void served_resume(struct served *c)
{
    if (c->state == SERVED_BODY)
        poller_want(c->poller, caller_has_space(c), c->in_sent < c->in.len);
}

static void announce_service(struct served *c);

static void on_socket(struct poller *p, void *arg)
{
    struct served *c = arg;
    bool was_writable = served_is_writable(c);

    if (c->state == SERVED_CONNECTING) {
        announce_service(c);
        return;
    }
    write_request(c);
    if (c->local != NULL && !was_writable && served_is_writable(c))
        c->local->writable(c->local_arg);
    if (read_response(c))
        served_resume(c);
}

static enum err put_piece(struct served *c, const uint8_t *bytes, size_t len)
{
    enum err e = ERR_OK;

    if (!c->is_chunked) {
        if (len > c->left)
            return ERR_PROTO;
        c->left -= len;
        return buf_add(&c->in, bytes, len);
    }
    if (len > 0)
        e = buf_printf(&c->in, "%zx\r\n", len);
    if (e == ERR_OK)
        e = buf_add(&c->in, bytes, len);
    return e == ERR_OK && len > 0 ? buf_add(&c->in, "\r\n", 2) : e;
}

/* Accept body bytes, or the end of the body. Returns false if the call has ended. */
static bool take_body(struct served *c, const uint8_t *bytes, size_t len)
{
    enum err e = ERR_OK;

    c->unread += len;
    if (!c->is_body_refused)
        e = put_piece(c, bytes, len);
    if (e == ERR_OK && c->is_request_complete && c->is_chunked)
        e = buf_add(&c->in, "0\r\n\r\n", 5);
    if (e != ERR_OK ||
        (c->is_request_complete && c->left > 0 && !c->is_body_refused)) {
        refuse_call(c, FORWARD_PROTO);
        return false;
    }
    write_request(c);
    if (c->stream != NULL)
        stream_keep(c->stream, c->unread);
    served_resume(c);
    return true;
}

static enum err put_header(struct buf *out, const char *name, struct slice s)
{
    enum err e = buf_printf(out, "%s: ", name);

    if (e == ERR_OK)
        e = buf_add(out, s.ptr, s.len);
    return e == ERR_OK ? buf_add(out, "\r\n", 2) : e;
}

static enum err put_custom_headers(struct buf *out,
                                   const struct forward_fields *f)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < f->custom_len && e == ERR_OK; i++) {
        e = buf_add(out, f->custom[i].name.ptr, f->custom[i].name.len);
        if (e == ERR_OK)
            e = put_header(out, "", f->custom[i].value);
    }
    return e;
}

/* `peer` is NULL for a service, which receives no scopes. */
static enum err put_request(struct buf *out, const struct forward_request *r,
                            const struct node_id *from,
                            const struct acl_peer *peer)
{
    char id[NODE_ID_HEX_SIZE];
    enum err e;

    node_id_hex(from, id);
    e = buf_printf(out,
                   "%.*s %.*s HTTP/1.1\r\nHost: localhost\r\n"
                   "Connection: close\r\n" FORWARD_CALLER_NODE ": %s\r\n",
                   (int)r->method.len, (const char *)r->method.ptr,
                   (int)r->target.len, (const char *)r->target.ptr, id);
    if (e == ERR_OK && peer != NULL)
        e = buf_printf(out, CALLER_PEER ": %d%d%d%d\r\n", (int)peer->cluster,
                       (int)peer->rule, (int)peer->standing,
                       (int)peer->is_listed);
    if (e == ERR_OK)
        e = put_header(out, CALLER_NAME, r->caller);
    if (e == ERR_OK && peer != NULL)
        e = put_header(out, CALLER_SCOPES, r->scopes);
    for (unsigned i = 1; i < FORWARD_FIELD_END && e == ERR_OK; i++)
        if (r->fields.at[i].ptr != NULL &&
            (peer != NULL || !forward_field_is_firns(i)))
            e = put_header(out, forward_field_name(i), r->fields.at[i]);
    if (e == ERR_OK && peer == NULL)
        e = put_custom_headers(out, &r->fields);
    if (e != ERR_OK)
        return e;
    if (r->size == FORWARD_SIZE_UNKNOWN)
        return buf_printf(out, "Transfer-Encoding: chunked\r\n\r\n");
    return buf_printf(out, "Content-Length: %" PRIu64 "\r\n\r\n", r->size);
}

static void on_log(void *cls, const char *fmt, va_list args)
    __attribute__((format(printf, 2, 0)));

static void on_log(void *cls, const char *fmt, va_list args)
{
    char line[256];

    vsnprintf(line, sizeof line, fmt, args);
    line[strcspn(line, "\n")] = '\0';
    /* Drop the messages about TCP options, which every write to a socket pair causes. */
    if (strstr(line, "TCP_") != NULL || strstr(line, "Failed to push") != NULL)
        return;
    log_debug(LOG_HTTP, "libmicrohttpd: %s", line);
}

static void on_connection(void *cls, struct MHD_Connection *conn,
                          void **context,
                          enum MHD_ConnectionNotificationCode code)
{
    if (code == MHD_CONNECTION_NOTIFY_CLOSED)
        call_on_closed(cls, conn);
}

static void *on_target(void *cls, const char *target,
                       struct MHD_Connection *conn)
{
    struct forward_server *s = cls;
    struct call *c = call_on_target(s->api, &s->here, target, conn);

    if (c != NULL) {
        c->is_forwarded = true;
        c->is_by_socket = false;
    }
    return c;
}

/* The http thread starts with the first request. */
static enum err start_daemon(struct forward_server *s)
{
    const struct config *c = api_config(s->api);

    if (s->daemon != NULL)
        return ERR_OK;
    s->daemon = MHD_start_daemon(
        MHD_USE_EPOLL_INTERNAL_THREAD | MHD_USE_NO_LISTEN_SOCKET | MHD_USE_ITC |
            MHD_USE_ERROR_LOG | MHD_ALLOW_SUSPEND_RESUME,
        0, NULL, NULL, call_on_request, NULL, MHD_OPTION_EXTERNAL_LOGGER,
        on_log, NULL, MHD_OPTION_CONNECTION_LIMIT, (unsigned)(2 * FORWARD_MAX),
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)c->http_connection_memory,
        MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)((c->http_idle_timeout_ms + 999) / 1000),
        MHD_OPTION_UNESCAPE_CALLBACK, call_on_unescape, NULL,
        MHD_OPTION_URI_LOG_CALLBACK, on_target, s, MHD_OPTION_NOTIFY_COMPLETED,
        call_on_completed, NULL, MHD_OPTION_NOTIFY_CONNECTION, on_connection,
        s->api, MHD_OPTION_END);
    return s->daemon != NULL ? ERR_OK : ERR_LIMIT;
}

static enum err connect_call(struct served *c)
{
    struct sockaddr_un nobody = {.sun_family = AF_UNIX};
    int pair[2];
    enum err e = start_daemon(c->server);

    if (e != ERR_OK)
        return e;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0,
                   pair) != 0)
        return err_from_errno(errno);
    c->fd = pair[0];
    /* libmicrohttpd closes its end of the pair even if this fails. */
    if (MHD_add_connection(c->server->daemon, pair[1],
                           (struct sockaddr *)&nobody,
                           sizeof nobody) != MHD_YES)
        return ERR_LIMIT;
    return poller_new(c->server->node->loop, c->fd, on_socket, c, &c->poller);
}

static void count_call(const struct served *c, enum service_outcome outcome)
{
    atomic_fetch_add(&c->server->outcomes[outcome], 1);
    registry_count_call(c->server->registry, c->service.name,
                        outcome == SERVICE_DELIVERED);
}

/* Called when the head is complete. Any further bytes in `in` are the start of the
 * body. */
static void open_call(struct served *c, const struct forward_request *r,
                      size_t used)
{
    struct buf head = c->in;
    const struct node *n = c->server->node;
    bool fits = r->size == FORWARD_SIZE_UNKNOWN || r->size < INT64_MAX;
    enum err e;

    c->state = SERVED_BODY;
    c->response.is_head = slice_equal(r->method, slice_of_string("HEAD"));
    c->is_chunked = r->size == FORWARD_SIZE_UNKNOWN;
    c->left = c->is_chunked ? 0 : r->size;
    /* Flow control limits how much a caller can send ahead of the socket. */
    buf_init(&c->in, c->local != NULL ? SIZE_MAX
                                      : 2 * n->config->quic.max_stream_window +
                                            4 * FORWARD_HEAD_MAX);
    credit_caller(c, used);
    if (!c->is_service)
        c->peer = node_acl_peer(n, &c->from);
    e = fits ? put_request(&c->in, r, &c->from, c->is_service ? NULL : &c->peer)
             : ERR_PROTO;
    if (e == ERR_OK && !c->is_service)
        e = connect_call(c);
    if (e == ERR_OK && c->is_service)
        count_call(c, SERVICE_DELIVERED);
    if (e != ERR_OK)
        refuse_call(c, e == ERR_PROTO ? FORWARD_PROTO : FORWARD_LIMIT);
    else
        (void)take_body(c, head.ptr + used, head.len - used);
    buf_clear(&head);
}

/* Returns FORWARD_OK if the caller may make this call now, and the reason otherwise. */
static enum forward_code check_caller(const struct served *c)
{
    static const struct acl_object service = {.kind = ACL_SERVICE};
    const struct node *n = c->server->node;
    struct acl_peer peer;

    if (c->local != NULL)
        return FORWARD_OK;
    if (!node_is_fellow_member(n, &c->from))
        return FORWARD_NO_MEMBER;
    /* The connection may be older than the demotion. */
    if (node_is_consumer(n, &c->from))
        return FORWARD_DENIED;
    if (!c->is_service)
        return FORWARD_OK;
    peer = node_acl_peer(n, &c->from);
    return n->config->access_calls != CALLS_NONE &&
                   acl_check(&(struct acl_who){.peer = &peer}, ACL_CALL,
                             &service) == ACL_ALLOWED
               ? FORWARD_OK
               : FORWARD_DENIED;
}

/* Returns false after refusing the call. */
static bool admit_call(struct served *c)
{
    enum forward_code why = check_caller(c);

    if (why == FORWARD_OK && c->server->is_closing)
        why = FORWARD_NO_SERVICE;
    if (why != FORWARD_OK)
        refuse_call(c, why);
    return why == FORWARD_OK;
}

static void gather_head(struct served *c, const uint8_t *bytes, size_t len)
{
    struct forward_request r;
    size_t used;
    enum err e = buf_add(&c->in, bytes, len);

    c->unread += len;
    if (e == ERR_OK)
        e = forward_read_request(c->in.ptr, c->in.len, &r, &used);
    if (e == ERR_AGAIN && !c->is_request_complete)
        return;
    if (e != ERR_OK)
        refuse_call(c, FORWARD_PROTO);
    else if (admit_call(c))
        open_call(c, &r, used);
}

/* ---- connecting to a service ------------------------------------------------*/

static void fail_connection(struct served *c, const char *why)
{
    char target[SERVICE_TARGET_SIZE];

    service_target_format(&c->service.target, target);
    log_debug(LOG_HTTP, "cannot connect to the service %s at %s: %s",
              c->service.name, target, why);
    count_call(c, SERVICE_NOT_DELIVERED);
    refuse_call(c, FORWARD_DEAD_SERVICE);
}

/* connect() has ended. If it has succeeded, ask the caller for the request. */
static void announce_service(struct served *c)
{
    static const uint8_t ready = FORWARD_READY;
    int error = 0;
    socklen_t len = sizeof error;

    if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0)
        error = errno;
    if (error != 0) {
        fail_connection(c, strerror(error));
        return;
    }
    if (registry_is_own_listener(c->server->registry, &c->service.target,
                                 c->fd)) {
        fail_connection(c, "the address belongs to this node's API");
        return;
    }
    c->state = SERVED_HEAD;
    poller_want(c->poller, false, false);
    if (send_to_caller(&ready, 1, c) != ERR_OK)
        refuse_call(c, FORWARD_LIMIT);
}

static void connect_service(struct served *c, const char *name)
{
    const struct service_target *t = &c->service.target;

    if (!registry_find(c->server->registry, name, &c->service)) {
        atomic_fetch_add(&c->server->outcomes[SERVICE_UNKNOWN], 1);
        refuse_call(c, FORWARD_UNKNOWN_SERVICE);
        return;
    }
    c->state = SERVED_CONNECTING;
    c->fd =
        socket(t->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (c->fd >= 0 && t->sa.sa_family != AF_UNIX)
        (void)setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1},
                         sizeof(int));
    if (c->fd < 0 ||
        (connect(c->fd, &t->sa, t->len) != 0 && errno != EINPROGRESS))
        fail_connection(c, strerror(errno));
    else if (poller_new(c->server->node->loop, c->fd, on_socket, c,
                        &c->poller) != ERR_OK)
        refuse_call(c, FORWARD_LIMIT);
    else
        poller_want(c->poller, false, true);
}

/* Nothing may follow the line with the name until the caller has received FORWARD_READY. */
static void gather_name(struct served *c, const uint8_t *bytes, size_t len)
{
    char name[SERVICE_NAME_SIZE] = "";
    size_t size = c->in.len + len;

    if (c->is_request_complete || size > sizeof name ||
        buf_add(&c->in, bytes, len) != ERR_OK) {
        refuse_call(c, FORWARD_PROTO);
        return;
    }
    if (len == 0 || memchr(bytes, '\n', len) == NULL)
        return;
    memcpy(name, c->in.ptr, size - 1);
    c->in.len = 0;
    credit_caller(c, size);
    if (strlen(name) != size - 1 || !service_name_is_valid(name))
        refuse_call(c, FORWARD_PROTO);
    else if (admit_call(c))
        connect_service(c, name);
}

/* ---- the stream -------------------------------------------------------------*/

void served_feed(struct served *c, const uint8_t *bytes, size_t len, bool fin)
{
    c->is_request_complete = fin;
    if (c->state == SERVED_NAME)
        gather_name(c, bytes, len);
    else if (c->state == SERVED_CONNECTING)
        refuse_call(c, FORWARD_PROTO);
    else if (c->state == SERVED_HEAD)
        gather_head(c, bytes, len);
    else
        (void)take_body(c, bytes, len);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    served_feed(arg, bytes, len, fin);
}

/* The caller has cancelled the request. */
static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    refuse_call(arg, FORWARD_OK);
}

static void on_writable(struct stream *s, void *arg)
{
    served_resume(arg);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct served *c = arg;

    c->stream = NULL;
    served_free(c);
}

static const struct stream_ops served_stream_ops = {
    .data = on_data,
    .reset = on_reset,
    .stopped = on_reset,
    .writable = on_writable,
    .closed = on_closed,
};

/* Returns NULL if the call would exceed the limits, or if memory runs out. */
static struct served *add_call(struct forward_server *s,
                               const struct node_id *from, bool is_service)
{
    size_t total = 0, of_node = 0;
    struct served *c;

    LIST_FOREACH (it, tmp, &s->calls) {
        c = LIST_ENTRY(it, struct served, node);
        total += c->is_service == is_service;
        of_node += c->is_service == is_service && node_id_equal(&c->from, from);
    }
    if (total >= FORWARD_MAX || of_node >= FORWARD_MAX_PER_NODE)
        return NULL;
    c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->server = s;
    c->state = is_service ? SERVED_NAME : SERVED_HEAD;
    c->is_service = is_service;
    c->from = *from;
    c->fd = -1;
    /* The buffer also holds body bytes that arrive with the end of the head. */
    buf_init(&c->in,
             s->node->config->quic.max_stream_window + FORWARD_HEAD_MAX);
    forward_parser_init(&c->response, send_to_caller, c);
    list_push_back(&s->calls, &c->node);
    return c;
}

struct served *served_new(struct forward_server *s,
                          const struct served_ops *ops, void *arg)
{
    struct served *c = add_call(s, &s->node->key.id, true);

    if (c == NULL)
        return NULL;
    c->local = ops;
    c->local_arg = arg;
    buf_init(&c->in, SIZE_MAX); /* the caller obeys served_is_writable() */
    return c;
}

static bool is_for_services(const struct conn *c)
{
    return strcmp(conn_alpn(c), FORWARD_SERVICE_ALPN) == 0;
}

static void on_stream(struct conn *conn, struct stream *s, void *arg)
{
    struct served *c = add_call(((struct served_conn *)arg)->server,
                                conn_peer(conn), is_for_services(conn));

    if (c == NULL) {
        stream_reset(s, FORWARD_LIMIT);
        stream_stop(s, FORWARD_LIMIT);
        return;
    }
    c->stream = s;
    stream_set_ops(s, &served_stream_ops, c);
}

/* ---- connections --------------------------------------------------------------*/

static void on_conn_closed(struct conn *c, const struct conn_end *end,
                           void *arg)
{
    struct served_conn *sc = arg;

    list_remove(&sc->node);
    free(sc);
}

static const struct conn_ops served_conn_ops = {
    .stream = on_stream,
    .closed = on_conn_closed,
};

static void on_accept(struct conn *c, void *arg)
{
    struct forward_server *s = arg;
    struct served_conn *sc;

    if (s->is_closing ||
        (s->node->config->access_calls == CALLS_NONE && !is_for_services(c))) {
        conn_close(c, FORWARD_NO_SERVICE, "no calls are taken");
        return;
    }
    if (!node_is_fellow_member(s->node, conn_peer(c))) {
        conn_close(c, FORWARD_NO_MEMBER, "not a member");
        return;
    }
    sc = calloc(1, sizeof *sc);
    if (sc == NULL)
        return;
    sc->server = s;
    sc->conn = c;
    list_push_back(&s->conns, &sc->node);
    conn_set_ops(c, &served_conn_ops, sc);
}

static bool may_read_blobs(const struct acl_peer *peer)
{
    return acl_check(&(struct acl_who){.peer = peer}, ACL_READ,
                     &(struct acl_object){.kind = ACL_BLOB}) == ACL_ALLOWED;
}

/* A node loses its running calls when it is removed from the cluster, or when access.peers
 * no longer admits it. */
static void on_sweep(struct timer *t, void *arg)
{
    struct forward_server *s = arg;

    LIST_FOREACH (it, tmp, &s->calls) {
        struct served *c = LIST_ENTRY(it, struct served, node);
        struct acl_peer now = node_acl_peer(s->node, &c->from);
        enum forward_code why = check_caller(c);

        if (why != FORWARD_OK)
            refuse_call(c, why);
        else if (!c->is_service && c->fd >= 0 && may_read_blobs(&c->peer) &&
                 !may_read_blobs(&now))
            refuse_call(c, FORWARD_BROKEN);
    }
}

/* ---- the caller -----------------------------------------------------------------*/

static unsigned read_scopes(const char *words)
{
    unsigned scopes = 0;

    while (words != NULL && *words != '\0') {
        size_t len = strcspn(words, " ");

        for (unsigned i = 0; i < SCOPES; i++) {
            const char *text = scope_text(1u << i);

            if (strlen(text) == len && memcmp(text, words, len) == 0)
                scopes |= 1u << i;
        }
        words += len;
        words += *words == ' ';
    }
    return scopes;
}

void forward_find_caller(struct call *c)
{
    struct caller *who = &c->caller;
    const char *name = call_header(c, CALLER_NAME);
    const char *node = call_header(c, FORWARD_CALLER_NODE);
    const char *peer = call_header(c, CALLER_PEER);

    assert(peer != NULL && strlen(peer) == 4); /* written by put_request() */
    *who = (struct caller){
        .kind = CALLER_MEMBER,
        .peer = {.cluster = (enum acl_cluster)(peer[0] - '0'),
                 .rule = (enum access_rule)(peer[1] - '0'),
                 .standing = (enum acl_standing)(peer[2] - '0'),
                 .is_listed = peer[3] == '1'},
    };
    snprintf(who->name, sizeof who->name, "%s", name != NULL ? name : "");
    snprintf(who->node, sizeof who->node, "%s", node != NULL ? node : "");
    /* Never grant the admin scope, because some handlers reveal secrets to it. */
    who->scopes = read_scopes(call_header(c, CALLER_SCOPES)) &
                  (SCOPE_CONFIGS_READ | SCOPE_TRUST_READ |
                   (c->config->access_calls == CALLS_VIEWER
                        ? scope_parse("viewer")
                        : SCOPE_OPERATOR | SCOPE_IMPORT));
}

/* ---- start and stop -----------------------------------------------------*/

enum err forward_server_new(struct api *api, struct node *node,
                            struct registry *registry,
                            struct forward_server **out)
{
    struct forward_server *s = calloc(1, sizeof *s);
    enum err e;

    if (s == NULL)
        return ERR_NOMEM;
    s->api = api;
    s->node = node;
    s->registry = registry;
    list_init(&s->conns);
    list_init(&s->calls);
    e = addr_parse("127.0.0.1:0", &s->here, NULL);
    if (e == ERR_OK)
        e = timer_new(node->loop, on_sweep, s, &s->sweep);
    if (e != ERR_OK) {
        free(s);
        return e;
    }
    timer_start_repeat(s->sweep, SWEEP_MS);
    node->calls = (struct node_calls){.accept = on_accept, .arg = s};
    *out = s;
    return ERR_OK;
}

uint64_t forward_server_count(const struct forward_server *s,
                              enum service_outcome outcome)
{
    return atomic_load(&s->outcomes[outcome]);
}

void forward_server_close(struct forward_server *s)
{
    s->is_closing = true;
}

void forward_server_stop(struct forward_server *s)
{
    if (s != NULL && s->daemon != NULL)
        MHD_stop_daemon(s->daemon);
    if (s != NULL)
        s->daemon = NULL;
}

void forward_server_free(struct forward_server *s)
{
    if (s == NULL)
        return;
    s->node->calls = (struct node_calls){0};
    LIST_FOREACH (it, tmp, &s->calls)
        refuse_call(LIST_ENTRY(it, struct served, node), FORWARD_NO_SERVICE);
    LIST_FOREACH (it, tmp, &s->conns) {
        struct served_conn *sc = LIST_ENTRY(it, struct served_conn, node);

        conn_set_ops(sc->conn, NULL, NULL);
        conn_close(sc->conn, FORWARD_NO_SERVICE, "stopping");
        list_remove(&sc->node);
        free(sc);
    }
    timer_free(s->sweep);
    free(s);
}

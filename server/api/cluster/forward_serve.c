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
 * only this file connects to that libmicrohttpd instance. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/log.h"
#include "base/loop.h"
#include "peers/peers.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "server/api/cluster/forward.h"
#include "server/api/routes.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define CALLER_NAME "X-Firn-Caller-Name"
#define CALLER_SCOPES "X-Firn-Caller-Scopes"
#define CALLER_NODE "X-Firn-Caller-Node"
#define CALLER_PEER                                                            \
    "X-Firn-Caller-Peer" /* struct acl_peer, one digit per field */

#define SWEEP_MS 1000
#define PIECE STREAM_COPY_MAX
#define PIECES_AT_ONCE 16 /* before yielding to other calls */
#define UNSENT_MAX (2 * (size_t)STREAM_LOW_WATER)

/* ---- the response of libmicrohttpd --------------------------------------*/

enum answer_state {
    ANSWER_HEAD,
    ANSWER_BYTES,      /* `left` bytes of the body */
    ANSWER_CHUNK_SIZE, /* a line with hex digits */
    ANSWER_CHUNK,
    ANSWER_CHUNK_END, /* the line end after a chunk */
    ANSWER_TRAILER,   /* lines up to an empty one */
    ANSWER_WHOLE,
    ANSWER_WRONG
};

struct http_answer {
    enum answer_state state;
    bool is_head; /* the request was HEAD */
    struct buf head;
    uint64_t left; /* bytes of the body or chunk */
    size_t line;   /* length of the current line */
};

/* A request from another member. */
struct served {
    struct list node;
    struct forward_server *server;
    struct stream *stream;
    struct node_id from;
    struct acl_peer peer; /* `from`, when the head was complete */
    int fd;               /* -1: the head is not complete */
    struct poller *poller;
    struct buf in;            /* first the head, then HTTP for the socket */
    size_t in_sent;           /* of `in` */
    size_t unread;            /* stream bytes in `in` */
    uint64_t left;            /* of the announced body */
    bool is_chunked;          /* the length of the body is not known */
    bool is_request_complete; /* the stream has ended */
    bool is_body_refused;     /* libmicrohttpd stopped reading */
    struct http_answer answer;
};

struct served_conn {
    struct list node;
    struct forward_server *server;
    struct conn *conn;
};

struct forward_server {
    struct api *api;
    struct node *node;
    struct addr here;          /* the local address that call.c sees */
    struct MHD_Daemon *daemon; /* NULL until the first request */
    struct timer *sweep;
    struct list conns, calls;
    size_t calls_len;
    bool is_closing;
    uint8_t piece[PIECE];
};

/* ---- the end of a call ------------------------------------------------------*/

/* Free the call. The stream continues to send its queued bytes. */
static void drop_call(struct served *c)
{
    if (c->stream != NULL)
        stream_set_ops(c->stream, NULL, NULL);
    poller_free(c->poller);
    if (c->fd >= 0)
        close(c->fd);
    buf_clear(&c->in);
    buf_clear(&c->answer.head);
    list_remove(&c->node);
    c->server->calls_len--;
    free(c);
}

static void refuse_call(struct served *c, enum forward_code why)
{
    stream_reset(c->stream, why);
    stream_stop(c->stream, why);
    drop_call(c);
}

/* ---- the response -------------------------------------------------------*/

static struct slice text_of(const char *s, size_t len)
{
    return (struct slice){.ptr = (const uint8_t *)s, .len = len};
}

/* "Name: value" */
static void read_header(const char *line, size_t len, struct forward_reply *r,
                        bool *is_chunked)
{
    const char *colon = memchr(line, ':', len);
    size_t name_len = colon != NULL ? (size_t)(colon - line) : len;
    const char *value = line + name_len;
    unsigned field = forward_field_number(line, name_len);

    if (colon == NULL)
        return;
    value += 1 + strspn(value + 1, " ");
    if (field != 0)
        r->fields.at[field] = text_of(value, (size_t)(line + len - value));
    else if (strncasecmp(line, "Content-Length:", name_len + 1) == 0)
        r->size = strtoull(value, NULL, 10);
    else if (strncasecmp(line, "Transfer-Encoding:", name_len + 1) == 0)
        *is_chunked = true;
}

/* The head is terminated by a zero byte. */
static enum err send_head(struct served *c, const char *text)
{
    struct http_answer *a = &c->answer;
    struct forward_reply r = {.size = FORWARD_SIZE_UNKNOWN};
    bool is_chunked = false;
    struct buf out;
    enum err e;

    if (strncmp(text, "HTTP/1.1 ", 9) != 0)
        return ERR_PROTO;
    r.status = (unsigned)strtoul(text + 9, NULL, 10);
    for (const char *line = strstr(text, "\r\n"); line != NULL;) {
        const char *end = strstr(line + 2, "\r\n");

        if (end != NULL)
            read_header(line + 2, (size_t)(end - line - 2), &r, &is_chunked);
        line = end;
    }
    if (a->is_head || r.status == 204 || r.status == 304)
        a->state = ANSWER_WHOLE;
    else if (is_chunked)
        a->state = ANSWER_CHUNK_SIZE;
    else
        a->state = r.size > 0 ? ANSWER_BYTES : ANSWER_WHOLE;
    a->left = is_chunked ? 0 : r.size;
    buf_init(&out, FORWARD_HEAD_MAX + 8);
    e = forward_write_reply(&out, &r);
    if (e == ERR_OK)
        e = stream_send_copy(c->stream, out.ptr, out.len);
    buf_clear(&out);
    return e;
}

/* Returns the number of bytes that belong to the head. */
static size_t feed_head(struct served *c, const uint8_t *bytes, size_t len)
{
    struct buf *head = &c->answer.head;
    size_t before = head->len;
    char *end;

    if (buf_add(head, bytes, len) != ERR_OK ||
        buf_add_u8(head, '\0') != ERR_OK) {
        c->answer.state = ANSWER_WRONG;
        return len;
    }
    head->len--;
    end = strstr((char *)head->ptr, "\r\n\r\n");
    if (end == NULL)
        return len;
    end[2] = '\0';
    if (send_head(c, (char *)head->ptr) != ERR_OK)
        c->answer.state = ANSWER_WRONG;
    return (size_t)(end + 4 - (char *)head->ptr) - before;
}

static size_t feed_body(struct served *c, const uint8_t *bytes, size_t len)
{
    struct http_answer *a = &c->answer;

    if (len > a->left)
        len = (size_t)a->left;
    if (stream_send_copy(c->stream, bytes, len) != ERR_OK)
        a->state = ANSWER_WRONG;
    if (a->left != FORWARD_SIZE_UNKNOWN)
        a->left -= len;
    if (a->left == 0)
        a->state = a->state == ANSWER_CHUNK ? ANSWER_CHUNK_END : ANSWER_WHOLE;
    return len;
}

/* Consume one character of the chunk framing. */
static void feed_line(struct http_answer *a, char ch)
{
    static const char digits[] = "0123456789abcdef";
    const char *digit = strchr(digits, ch | 0x20);

    if (ch == '\r')
        return;
    if (ch != '\n') {
        a->line++;
        if (a->state == ANSWER_CHUNK_SIZE) {
            if (digit == NULL || ch == '\0' || a->left >> 56 != 0)
                a->state = ANSWER_WRONG;
            else
                a->left = a->left << 4 | (uint64_t)(digit - digits);
        }
        return;
    }
    if (a->state == ANSWER_CHUNK_SIZE)
        a->state = a->left > 0 ? ANSWER_CHUNK : ANSWER_TRAILER;
    else if (a->state == ANSWER_CHUNK_END)
        a->state = ANSWER_CHUNK_SIZE;
    else if (a->line == 0)
        a->state = ANSWER_WHOLE;
    a->line = 0;
}

static void answer_feed(struct served *c, const uint8_t *bytes, size_t len)
{
    struct http_answer *a = &c->answer;

    while (len > 0 && a->state < ANSWER_WHOLE) {
        size_t used = 1;

        if (a->state == ANSWER_HEAD)
            used = feed_head(c, bytes, len);
        else if (a->state == ANSWER_BYTES || a->state == ANSWER_CHUNK)
            used = feed_body(c, bytes, len);
        else
            feed_line(a, (char)*bytes);
        bytes += used;
        len -= used;
    }
}

/* Returns false if the call has ended. */
static bool read_answer(struct served *c)
{
    struct http_answer *a = &c->answer;
    ssize_t got = 1;

    for (int i = 0; i < PIECES_AT_ONCE && got > 0 && a->state < ANSWER_WHOLE &&
                    stream_unsent(c->stream) < UNSENT_MAX;
         i++) {
        got = recv(c->fd, c->server->piece, PIECE, MSG_DONTWAIT);
        if (got > 0)
            answer_feed(c, c->server->piece, (size_t)got);
    }
    if (a->state == ANSWER_WHOLE || (got == 0 && a->state == ANSWER_BYTES &&
                                     a->left == FORWARD_SIZE_UNKNOWN)) {
        stream_finish(c->stream);
        if (!c->is_request_complete)
            stream_stop(c->stream, FORWARD_OK);
        drop_call(c);
        return false;
    }
    if (a->state == ANSWER_WRONG || got == 0 ||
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
        /* libmicrohttpd refused the body; its response gives the reason. */
        c->is_body_refused = put < 0;
        c->in_sent += put > 0 ? (size_t)put : 0;
    }
    c->in.len = c->in_sent = 0;
    stream_consume(c->stream, c->unread);
    c->unread = 0;
}

static void want(struct served *c)
{
    poller_want(c->poller, stream_unsent(c->stream) < UNSENT_MAX,
                c->in_sent < c->in.len);
}

static void on_socket(struct poller *p, void *arg)
{
    struct served *c = arg;

    write_request(c);
    if (read_answer(c))
        want(c);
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
    stream_keep(c->stream, c->unread);
    want(c);
    return true;
}

static enum err put_header(struct buf *out, const char *name, struct slice s)
{
    enum err e = buf_printf(out, "%s: ", name);

    if (e == ERR_OK)
        e = buf_add(out, s.ptr, s.len);
    return e == ERR_OK ? buf_add(out, "\r\n", 2) : e;
}

static enum err put_request(struct buf *out, const struct forward_request *r,
                            const struct node_id *from,
                            const struct acl_peer *peer)
{
    char id[NODE_ID_HEX_SIZE];
    enum err e;

    node_id_hex(from, id);
    e = buf_printf(out,
                   "%.*s %.*s HTTP/1.1\r\nHost: localhost\r\n"
                   "Connection: close\r\n" CALLER_NODE ": %s\r\n",
                   (int)r->method.len, (const char *)r->method.ptr,
                   (int)r->target.len, (const char *)r->target.ptr, id);
    if (e == ERR_OK)
        e = buf_printf(out, CALLER_PEER ": %d%d%d%d\r\n", (int)peer->cluster,
                       (int)peer->rule, (int)peer->standing,
                       (int)peer->is_listed);
    if (e == ERR_OK)
        e = put_header(out, CALLER_NAME, r->caller);
    if (e == ERR_OK)
        e = put_header(out, CALLER_SCOPES, r->scopes);
    for (unsigned i = 1; i < FORWARD_FIELD_END && e == ERR_OK; i++)
        if (r->fields.at[i].ptr != NULL)
            e = put_header(out, forward_field_name(i), r->fields.at[i]);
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

/* Keep percent escapes, as for local clients: uri.c decodes them. */
static size_t keep_escapes(void *cls, struct MHD_Connection *conn, char *text)
{
    return strlen(text);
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
        MHD_OPTION_UNESCAPE_CALLBACK, keep_escapes, NULL,
        MHD_OPTION_URI_LOG_CALLBACK, on_target, s, MHD_OPTION_NOTIFY_COMPLETED,
        call_on_completed, NULL, MHD_OPTION_END);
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

/* Called when the head is complete. Any further bytes in `in` are the start of the
 * body. */
static void open_call(struct served *c, const struct forward_request *r,
                      size_t used)
{
    struct buf head = c->in;
    bool fits = r->size == FORWARD_SIZE_UNKNOWN || r->size < INT64_MAX;
    enum err e;

    c->answer.is_head =
        r->method.len == 4 && memcmp(r->method.ptr, "HEAD", 4) == 0;
    c->is_chunked = r->size == FORWARD_SIZE_UNKNOWN;
    c->left = c->is_chunked ? 0 : r->size;
    /* Flow control limits how much a caller can send ahead of the socket. */
    buf_init(&c->in, 2 * c->server->node->config->quic.max_stream_window +
                         4 * FORWARD_HEAD_MAX);
    c->unread = 0;
    stream_consume(c->stream, used);
    c->peer = node_acl_peer(c->server->node, &c->from);
    e = fits ? put_request(&c->in, r, &c->from, &c->peer) : ERR_PROTO;
    if (e == ERR_OK)
        e = connect_call(c);
    if (e != ERR_OK)
        refuse_call(c, e == ERR_PROTO ? FORWARD_PROTO : FORWARD_LIMIT);
    else
        (void)take_body(c, head.ptr + used, head.len - used);
    buf_clear(&head);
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
    else if (!forward_is_member(c->server->node, &c->from))
        refuse_call(c, FORWARD_NO_MEMBER);
    else if (c->server->is_closing)
        refuse_call(c, FORWARD_NO_SERVICE);
    else
        open_call(c, &r, used);
}

/* ---- the stream -------------------------------------------------------------*/

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct served *c = arg;

    c->is_request_complete = fin;
    if (c->fd < 0)
        gather_head(c, bytes, len);
    else
        (void)take_body(c, bytes, len);
}

/* The caller has cancelled the request. */
static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    refuse_call(arg, FORWARD_OK);
}

static void on_writable(struct stream *s, void *arg)
{
    struct served *c = arg;

    if (c->poller != NULL)
        want(c);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct served *c = arg;

    c->stream = NULL;
    drop_call(c);
}

static const struct stream_ops served_ops = {
    .data = on_data,
    .reset = on_reset,
    .stopped = on_reset,
    .writable = on_writable,
    .closed = on_closed,
};

static size_t calls_of(const struct forward_server *s, const struct node_id *id)
{
    size_t len = 0;

    LIST_FOREACH (it, tmp, &s->calls)
        len += node_id_equal(&LIST_ENTRY(it, struct served, node)->from, id);
    return len;
}

static void on_stream(struct conn *conn, struct stream *s, void *arg)
{
    struct forward_server *server = ((struct served_conn *)arg)->server;
    struct served *c = NULL;

    if (server->calls_len < FORWARD_MAX &&
        calls_of(server, conn_peer(conn)) < FORWARD_MAX_PER_NODE)
        c = calloc(1, sizeof *c);
    if (c == NULL) {
        stream_reset(s, FORWARD_LIMIT);
        stream_stop(s, FORWARD_LIMIT);
        return;
    }
    c->server = server;
    c->stream = s;
    c->from = *conn_peer(conn);
    c->fd = -1;
    /* The buffer also holds body bytes that arrive with the end of the head. */
    buf_init(&c->in,
             server->node->config->quic.max_stream_window + FORWARD_HEAD_MAX);
    buf_init(&c->answer.head, FORWARD_HEAD_MAX + 2 * PIECE);
    list_push_back(&server->calls, &c->node);
    server->calls_len++;
    stream_set_ops(s, &served_ops, c);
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

    if (s->is_closing || s->node->config->access_calls == CALLS_NONE) {
        conn_close(c, FORWARD_NO_SERVICE, "no calls are taken");
        return;
    }
    if (!forward_is_member(s->node, conn_peer(c))) {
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

        if (!forward_is_member(s->node, &c->from))
            refuse_call(c, FORWARD_NO_MEMBER);
        else if (c->fd >= 0 && may_read_blobs(&c->peer) &&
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
    const char *node = call_header(c, CALLER_NODE);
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
                  (SCOPE_CONFIGS_READ | (c->config->access_calls == CALLS_VIEWER
                                             ? scope_parse("viewer")
                                             : SCOPE_OPERATOR | SCOPE_IMPORT));
}

/* ---- start and stop -----------------------------------------------------*/

enum err forward_server_new(struct api *api, struct node *node,
                            struct forward_server **out)
{
    struct forward_server *s = calloc(1, sizeof *s);
    enum err e;

    if (s == NULL)
        return ERR_NOMEM;
    s->api = api;
    s->node = node;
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

/* One client: its socket, its buffers and its lifetime.
 *
 * A step parses what has arrived, fills the output and sends it. If more remains to be done, the
 * step waits until the socket is writable, so that other work on the loop runs in between. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log.h"
#include "server/fleet/nbd/nbd_int.h"

#define HANDSHAKE_MS 30000
#define OUT_MAX (2 * NBD_PIECE + 4096)
#define OUT_KEPT (16u << 10) /* an idle connection frees a larger buffer */

void nbd_wake(struct nbd_conn *c)
{
    loop_defer(c->server->node->loop, &c->step);
}

void nbd_conn_close(struct nbd_conn *c)
{
    if (c->fd < 0)
        return;
    poller_free(c->poller);
    timer_free(c->timeout);
    close(c->fd);
    c->fd = -1;
    nbd_wake(c);
}

static void free_if_unused(struct nbd_conn *c)
{
    nbd_requests_drop(c);
    if (c->calls > 0)
        return;
    nbd_export_close(c);
    loop_defer_cancel(&c->step);
    buf_clear(&c->out);
    list_remove(&c->node);
    c->server->stats.connections--;
    free(c);
}

/* ---- the socket ---------------------------------------------------------*/

static enum err receive_input(struct nbd_conn *c)
{
    ssize_t got;

    if (c->is_ending || c->in_len == sizeof c->in)
        return ERR_OK;
    got = recv(c->fd, c->in + c->in_len, sizeof c->in - c->in_len, 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return ERR_OK;
    if (got <= 0)
        return ERR_CLOSED;
    c->in_len += (size_t)got;
    return ERR_OK;
}

static enum err send_output(struct nbd_conn *c)
{
    ssize_t n;

    if (c->out.len == 0)
        return ERR_OK;
    n = send(c->fd, c->out.ptr + c->sent, c->out.len - c->sent, MSG_NOSIGNAL);
    if (n < 0)
        return errno == EAGAIN || errno == EINTR ? ERR_OK : ERR_CLOSED;
    c->sent += (size_t)n;
    if (c->sent == c->out.len)
        c->sent = c->out.len = 0;
    return ERR_OK;
}

/* ---- the step -----------------------------------------------------------*/

static enum err start_message(struct nbd_conn *c, struct cursor *in)
{
    union nbd_message m;
    enum err e;

    if (c->is_ending || c->option != 0 || c->requests >= NBD_REQUESTS_MAX)
        return ERR_AGAIN;
    e = nbd_parse(&c->parser, in, &m);
    if (e != ERR_OK)
        return e;
    return c->parser.phase == NBD_PHASE_REQUESTS
               ? nbd_request_start(c, &m.request)
               : nbd_option_start(c, &m.option);
}

/* Returns ERR_OK if the output is full, and ERR_AGAIN if nothing is left to do. */
static enum err fill_output(struct nbd_conn *c)
{
    struct cursor in;
    enum err e = ERR_OK;

    cursor_init(&in, c->in, c->in_len);
    while (e == ERR_OK && c->out.len < NBD_PIECE) {
        e = start_message(c, &in);
        if (e == ERR_AGAIN)
            e = c->option != 0 ? nbd_option_continue(c)
                               : nbd_request_continue(c);
    }
    c->in_len = cursor_left(&in);
    memmove(c->in, in.ptr, c->in_len);
    return e;
}

static enum err serve_client(struct nbd_conn *c)
{
    enum err e = fill_output(c);
    bool has_more = e == ERR_OK;

    if (e == ERR_OK || e == ERR_AGAIN)
        e = send_output(c);
    if (e != ERR_OK)
        return e;
    has_more = has_more || c->out.len > 0;
    if (!has_more && c->requests == 0 && c->is_ending)
        return ERR_CLOSED;
    if (!has_more && c->out.cap > OUT_KEPT)
        buf_clear(&c->out);
    poller_want(c->poller, !c->is_ending && c->in_len < sizeof c->in, has_more);
    return ERR_OK;
}

static void close_on_error(struct nbd_conn *c, enum err e)
{
    if (e == ERR_OK)
        return;
    if (e != ERR_CLOSED && nbd_may_warn(c->server))
        log_warn(LOG_IMAGES, "NBD: a connection was closed: %s", err_text(e));
    nbd_conn_close(c);
}

static void on_step(struct defer *d)
{
    struct nbd_conn *c = LIST_ENTRY(d, struct nbd_conn, step);

    if (c->fd < 0)
        free_if_unused(c);
    else
        close_on_error(c, serve_client(c));
}

static void on_socket(struct poller *p, void *arg)
{
    struct nbd_conn *c = arg;
    enum err e = receive_input(c);

    close_on_error(c, e == ERR_OK ? serve_client(c) : e);
}

/* A client that selects no export must not occupy a connection. Opening an export has its own
 * time limit. */
static void on_timeout(struct timer *t, void *arg)
{
    struct nbd_conn *c = arg;

    if (c->export.state != NBD_EXPORT_OPENING)
        close_on_error(c, ERR_TIMEOUT);
}

enum err nbd_conn_start(struct nbd *s, int fd)
{
    struct nbd_conn *c = calloc(1, sizeof *c);
    enum err e;

    if (c == NULL) {
        close(fd);
        return ERR_NOMEM;
    }
    /* With the default size, the client would run dry while the next piece is read and checked. */
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){4 * NBD_PIECE},
                     sizeof(int));
    c->server = s;
    c->fd = fd;
    c->step.fn = on_step;
    buf_init(&c->out, OUT_MAX);
    list_init(&c->ready);
    list_init(&c->waiting);
    list_push_back(&s->connections, &c->node);
    s->stats.connections++;
    e = timer_new(s->node->loop, on_timeout, c, &c->timeout);
    if (e == ERR_OK)
        e = poller_new(s->node->loop, fd, on_socket, c, &c->poller);
    if (e == ERR_OK)
        e = nbd_put_greeting(&c->out);
    if (e != ERR_OK) {
        nbd_conn_close(c);
        return e;
    }
    timer_start_repeat(c->timeout, HANDSHAKE_MS);
    nbd_wake(c);
    return ERR_OK;
}

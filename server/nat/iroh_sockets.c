#include "server/nat/iroh_sockets.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "base/secret_file.h"
#include "base/thread.h"
#include "relay/iroh.h"
#include "relay/iroh_carrier.h"
#include "relay/iroh_url.h"
#include "relay/iroh_wire.h"
#include "server/nat/websocket.h"
#include "server/node/node.h"
#include "server/origin/request.h"
#include "server/origin/url.h"

#define TOKEN_SIZE 4096
#define RECORD_BYTES 16384 /* the largest record of TLS */
#define READS_PER_TURN 8   /* so that a flood does not starve the loop */

struct iroh_sockets {
    struct node *node;
    struct iroh_carrier carrier;
    struct mailbox *dialled; /* receives iroh_socket.dialled */
    struct list dialling;    /* the sockets whose mail has not arrived */
};

struct iroh_socket {
    struct iroh_sockets *all;
    const struct iroh_socket_ops *ops;
    void *arg;
    char url[NODE_ADDR_RELAY_SIZE];
    bool is_home;
    atomic_bool is_closed;
    bool
        is_busy; /* the thread or a read uses the socket, and frees it if it is closed */
    struct list node;
    pthread_t thread;
    bool is_joined;
    struct poller *poller;
    struct defer flush;
    bool has_more; /* TLS may hold bytes that the kernel no longer reports */

    /* The thread owns these until it posts `dialled`. */
    struct origin_stream *stream;
    struct websocket *ws; /* NULL: the dial has failed */
    struct errmsg error;
    struct mail dialled;
};

/* ---- settings -------------------------------------------------------------*/

static enum err read_home_url(const struct config *c,
                              char out[static NODE_ADDR_RELAY_SIZE],
                              struct errmsg *em)
{
    *out = '\0';
    if (*c->relay_iroh == '\0' ||
        iroh_url_parse(c->relay_iroh, out, em) == ERR_OK)
        return ERR_OK;
    err_wrap(em, "relay.iroh");
    return ERR_INVALID;
}

static bool is_token(const char *text)
{
    for (const char *c = text; *c != '\0'; c++)
        if (*c <= ' ' || *c > '~')
            return false;
    return *text != '\0';
}

/* The caller wipes `out`. */
static enum err read_token(const struct config *c, char out[static TOKEN_SIZE],
                           struct errmsg *em)
{
    const char *path = c->relay_iroh_token_file;
    struct errmsg why = {0};
    enum err e;

    *out = '\0';
    if (*path == '\0')
        return ERR_OK;
    e = secret_file_load(path, O_NONBLOCK, out, TOKEN_SIZE, &why);
    if (e == ERR_OK && !is_token(out)) {
        err_set(&why, "must contain one line of ASCII without spaces");
        e = ERR_PARSE;
    }
    if (e != ERR_OK)
        err_set(em, "relay.iroh_token_file: %s %s", path, why.text);
    return e;
}

enum err iroh_sockets_check(const struct config *c, struct errmsg *em)
{
    char url[NODE_ADDR_RELAY_SIZE], token[TOKEN_SIZE];
    enum err e = read_home_url(c, url, em);

    if (e == ERR_OK && *url != '\0')
        e = read_token(c, token, em);
    explicit_bzero(token, sizeof token);
    return e;
}

/* ---- an open socket -------------------------------------------------------*/

/* A broken connection is detected by the next read. */
static void flush_socket(struct iroh_socket *s)
{
    struct buf *out = websocket_output(s->ws);
    size_t sent = 0, len;
    enum err e = ERR_OK;

    while (sent < out->len &&
           (e = origin_stream_write(s->stream, out->ptr + sent, out->len - sent,
                                    &len)) == ERR_OK)
        sent += len;
    buf_drop_front(out, sent);
    poller_want(s->poller, true, e == ERR_AGAIN || s->has_more);
}

static void on_flush(struct defer *d)
{
    flush_socket(LIST_ENTRY(d, struct iroh_socket, flush));
}

static bool send_message(struct iroh_socket *s, struct slice message,
                         size_t unsent_max)
{
    if (websocket_output(s->ws)->len > unsent_max)
        flush_socket(s);
    loop_defer(s->all->node->loop, &s->flush);
    return websocket_output(s->ws)->len <= unsent_max &&
           websocket_send(s->ws, message) == ERR_OK;
}

static void close_socket(struct iroh_socket *s)
{
    atomic_store(&s->is_closed, true);
    if (s->is_busy)
        return;
    if (s->poller != NULL)
        flush_socket(s); /* the last datagrams may close connections */
    loop_defer_cancel(&s->flush);
    poller_free(s->poller);
    websocket_free(s->ws);
    origin_stream_close(s->stream);
    free(s);
}

/* Frees the socket. */
static void fail_socket(struct iroh_socket *s, const char *predicate)
{
    struct slice name = iroh_url_authority(s->url);
    struct errmsg why;

    err_set(&why, "%.*s %s", (int)name.len, (const char *)name.ptr, predicate);
    s->ops->failed(why.text, s->arg);
}

static void on_message(struct slice message, void *arg)
{
    struct iroh_socket *s = arg;

    if (!atomic_load(&s->is_closed))
        s->ops->message(message, s->arg);
}

static enum err read_record(struct iroh_socket *s, struct errmsg *em)
{
    uint8_t bytes[RECORD_BYTES];
    size_t len;
    enum err e = origin_stream_read(s->stream, bytes, sizeof bytes, &len);

    if (e == ERR_CLOSED)
        err_set(em, "closed the connection");
    return e == ERR_OK
               ? websocket_receive(s->ws, (struct slice){bytes, len}, em)
               : e;
}

static void on_ready(struct poller *p, void *arg)
{
    struct iroh_socket *s = arg;
    struct errmsg why = {0};
    enum err e = ERR_OK;

    s->is_busy = true;
    for (int i = 0; i < READS_PER_TURN && e == ERR_OK; i++)
        e = read_record(s, &why);
    s->is_busy = false;
    s->has_more = e == ERR_OK;
    if (atomic_load(&s->is_closed))
        close_socket(s);
    else if (e == ERR_OK || e == ERR_AGAIN)
        flush_socket(s);
    else
        fail_socket(s, why.text);
}

/* ---- dialling -------------------------------------------------------------*/

/* Thread: the socket's own. */
static enum err dial_server(struct iroh_socket *s, const char *token)
{
    static const struct host_policy untrusted = {
        .advice = "only relay.iroh may name such a host"};
    struct websocket_config cfg = {.authority = iroh_url_authority(s->url),
                                   .path = IROH_PATH,
                                   .protocols = IROH_PROTOCOLS,
                                   .token = token,
                                   .message_max = IROH_RECEIVE_MAX,
                                   .message = on_message,
                                   .arg = s};
    struct url url;
    enum err e = url_parse(s->url, NULL, &url, &s->error);

    if (e == ERR_OK)
        e = origin_stream_open(&url, s->is_home ? NULL : &untrusted,
                               &s->is_closed, &s->stream, &s->error);
    return e == ERR_OK ? websocket_new(&cfg, &s->ws) : e;
}

static void *run_dial(void *arg)
{
    struct iroh_socket *s = arg;
    char token[TOKEN_SIZE] = "";
    enum err e = ERR_OK;

    if (s->is_home)
        e = read_token(s->all->node->config, token, &s->error);
    if (e == ERR_OK)
        e = dial_server(s, token);
    explicit_bzero(token, sizeof token);
    if (e != ERR_OK && s->error.text[0] == '\0')
        err_set(&s->error, "%s cannot be dialled: %s", s->url, err_text(e));
    mailbox_post(s->all->dialled, &s->dialled);
    return NULL;
}

static void on_dialled(struct mail *m, void *arg)
{
    struct iroh_socket *s = LIST_ENTRY(m, struct iroh_socket, dialled);
    struct errmsg why = s->error; /* `failed` frees the socket */

    if (!s->is_joined)
        pthread_join(s->thread, NULL);
    list_remove(&s->node);
    s->is_busy = false;
    if (atomic_load(&s->is_closed))
        close_socket(s);
    else if (s->ws == NULL)
        s->ops->failed(why.text, s->arg);
    else if (poller_new(s->all->node->loop, origin_stream_fd(s->stream),
                        on_ready, s, &s->poller) != ERR_OK)
        fail_socket(s, "cannot be read: out of memory");
    else
        flush_socket(s);
}

static enum err open_socket(const char *url, bool is_home,
                            const struct iroh_socket_ops *ops, void *ops_arg,
                            void *arg, struct iroh_socket **out)
{
    struct iroh_socket *s = calloc(1, sizeof *s);

    if (s == NULL)
        return ERR_NOMEM;
    s->all = arg;
    s->ops = ops;
    s->arg = ops_arg;
    snprintf(s->url, sizeof s->url, "%s", url);
    /* The names of iroh's public relays end with a dot. libcurl with GnuTLS would expect that dot in
     * the certificate. */
    iroh_url_drop_dot(s->url);
    s->is_home = is_home;
    s->is_busy = true;
    s->flush.fn = on_flush;
    if (thread_start("firn-iroh", run_dial, s, &s->thread) != ERR_OK) {
        free(s);
        return ERR_LIMIT;
    }
    list_push_back(&s->all->dialling, &s->node);
    *out = s;
    return ERR_OK;
}

/* ---- start and stop -------------------------------------------------------*/

enum err iroh_sockets_new(struct node *n, struct iroh_sockets **out,
                          struct errmsg *em)
{
    char url[NODE_ADDR_RELAY_SIZE];
    struct iroh_sockets *all;
    enum err e;

    *out = NULL;
    if (!n->config->p2p_enabled)
        return ERR_OK;
    all = calloc(1, sizeof *all);
    if (all == NULL)
        return ERR_NOMEM;
    all->node = n;
    all->carrier = (struct iroh_carrier){.open = open_socket,
                                         .send = send_message,
                                         .close = close_socket,
                                         .arg = all};
    list_init(&all->dialling);
    e = read_home_url(n->config, url, em);
    if (e == ERR_OK)
        e = mailbox_new_loop(n->loop, on_dialled, all, &all->dialled);
    if (e == ERR_OK)
        e = iroh_start(n->relays.relay,
                       &(struct iroh_config){&all->carrier, &n->key, url});
    if (e != ERR_OK) {
        iroh_sockets_free(all);
        return e;
    }
    *out = all;
    return ERR_OK;
}

void iroh_sockets_free(struct iroh_sockets *all)
{
    if (all == NULL)
        return;
    iroh_stop(all->node->relays.relay);
    LIST_FOREACH (it, tmp, &all->dialling) {
        struct iroh_socket *s = LIST_ENTRY(it, struct iroh_socket, node);

        assert(atomic_load(&s->is_closed));
        pthread_join(s->thread, NULL);
        s->is_joined = true;
    }
    if (all->dialled != NULL)
        mailbox_drain(all->dialled);
    mailbox_free(all->dialled);
    free(all);
}

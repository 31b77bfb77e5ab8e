#include "server/nat/tunnels.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "quic/endpoint.h"
#include "relay/relay.h"
#include "server/nat/tunnel.h"
#include "server/node/node.h"
#include "server/node/p2p.h"

#define OPENED_MAX 64        /* tunnels opened by this node */
#define ACCEPTED_MAX 256     /* tunnels opened by other nodes */
#define ACCEPTED_FROM_MAX 32 /* accepted tunnels from one address */
#define ENDING_MAX 64        /* evicted, but their threads have not ended yet */
#define BACKLOG 128
#define ACCEPTS_PER_TURN 16 /* for each listener and loop iteration */
/* time allowed for a client to prove that it holds a node key */
#define PROOF_MS 10000
#define TICK_MS 250
#define WARNING_MS 600000 /* minimum interval between similar warnings */
#define DEAD_MS 20000     /* timeout for unacknowledged TCP data */

struct tcp_listener {
    int fd;
    struct poller *poller;
};

struct tunnels {
    struct node *node;
    struct mailbox *opened; /* receives tunnel.opened */
    struct mailbox *ended;  /* receives tunnel.ended */
    struct list all;
    size_t opened_len, accepted_len;
    size_t unproven_max;
    struct timer *tick; /* closes unauthenticated tunnels, resumes listeners */
    bool is_listening;
    /* earliest time to warn again about paused listeners */
    uint64_t warn_pause_at_ms;
    uint64_t warn_at_ms;       /* earliest time to warn again about a proxy */
    struct errmsg proxy_error; /* the latest one since a tunnel was opened */
    uint64_t proxy_error_ms;
    struct tcp_listener listeners[2 * CONFIG_MAX_ADDRS];
    size_t listeners_len;
    gnutls_certificate_credentials_t identity;
};

struct tunnel {
    struct list node;
    struct tunnels *all;
    struct tunnel_io io;
    uint8_t id[QUIC_DETOUR_ID]; /* the tunnel's id in the relay */
    int relay;                  /* the relay's end of the socket pair */
    pthread_t thread;
    struct addr from; /* client address of an accepted tunnel, with port 0 */
    uint64_t accepted_ms;
    bool is_open, is_joined;
    bool is_in_relay; /* accepted, and `id` is set */
    bool is_proven;   /* accepted, and its client has authenticated */
    bool is_ending;   /* its sockets are shut down */
    struct mail opened, ended;
    unsigned mails; /* how many of `opened` and `ended` were delivered */
};

/* ---- threads ------------------------------------------------------------------*/

static void post_opened(bool is_open, void *arg)
{
    struct tunnel *t = arg;

    t->is_open = is_open;
    mailbox_post(t->all->opened, &t->opened);
}

static void *run_tunnel(void *arg)
{
    struct tunnel *t = arg;

    tunnel_run(&t->io, post_opened, t);
    mailbox_post(t->all->ended, &t->ended);
    return NULL;
}

static bool is_accepted(const struct tunnel *t)
{
    return t->io.accepted >= 0;
}

/* Each tunnel posts two messages, `opened` and `ended`, which may be delivered in either
 * order. Clean up only after both have arrived. */
static void count_mail(struct tunnel *t)
{
    if (++t->mails < 2)
        return;
    if (!t->is_joined)
        pthread_join(t->thread, NULL);
    close(t->io.socket);
    if (is_accepted(t))
        close(t->io.accepted);
    list_remove(&t->node);
    if (is_accepted(t))
        t->all->accepted_len--;
    else
        t->all->opened_len--;
    free(t);
}

static struct tunnel *new_tunnel(struct tunnels *ts, int accepted)
{
    struct tunnel *t = calloc(1, sizeof *t);
    int pair[2];

    if (t == NULL)
        return NULL;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0) {
        free(t);
        return NULL;
    }
    t->all = ts;
    t->io.accepted = accepted;
    t->io.identity = ts->identity;
    t->io.socket = pair[0];
    t->relay = pair[1];
    return t;
}

/* On failure, frees the tunnel but leaves an accepted socket open. */
static bool start_thread(struct tunnel *t)
{
    if (pthread_create(&t->thread, NULL, run_tunnel, t) != 0) {
        close(t->io.socket);
        close(t->relay);
        free(t);
        return false;
    }
    list_push_back(&t->all->all, &t->node);
    return true;
}

/* A forwarding thread ends when its sockets are shut down; a connecting thread
 * polls `must_end`. */
static void end_tunnel(struct tunnel *t)
{
    t->is_ending = true;
    atomic_store(&t->io.must_end, true);
    shutdown(t->io.socket, SHUT_RDWR);
    if (is_accepted(t))
        shutdown(t->io.accepted, SHUT_RDWR);
}

static void warn_of_proxy(struct tunnels *ts, const char *error)
{
    uint64_t now_ms = loop_now_ms(ts->node->loop);

    if (*error == '\0')
        return;
    err_set(&ts->proxy_error, "%s", error);
    ts->proxy_error_ms = now_ms;
    if (now_ms < ts->warn_at_ms)
        return;
    ts->warn_at_ms = now_ms + WARNING_MS;
    log_warn(LOG_NODE,
             "cannot connect to a node by HTTPS: %s; check the proxy, or list "
             "the node in no_proxy",
             error);
}

static const char *get_proxy_error(void *arg)
{
    const struct tunnels *ts = arg;

    return loop_now_ms(ts->node->loop) < ts->proxy_error_ms + WARNING_MS
               ? ts->proxy_error.text
               : "";
}

static void on_opened(struct mail *m, void *arg)
{
    struct tunnel *t = LIST_ENTRY(m, struct tunnel, opened);
    struct relay *r = t->all->node->relays.relay;
    const char *error = t->is_open ? "" : t->io.proxy_error;

    warn_of_proxy(t->all, error);
    if (!t->is_open)
        close(t->relay);
    else if (!is_accepted(t))
        t->all->proxy_error.text[0] = '\0';
    if (!is_accepted(t)) {
        relay_tunnel_opened(r, t->id, t->is_open ? t->relay : -1, error);
    } else if (t->is_open) {
        relay_tunnel_accept(r, t->relay, t->id);
        t->is_in_relay = true;
    }
    count_mail(t);
}

static void on_ended(struct mail *m, void *arg)
{
    count_mail(LIST_ENTRY(m, struct tunnel, ended));
}

/* ---- connecting ---------------------------------------------------------------*/

static void add_url(struct tunnel_io *io, const char *url)
{
    if (io->urls_len < TUNNEL_URLS && strlen(url) < TUNNEL_URL_SIZE)
        snprintf(io->urls[io->urls_len++], TUNNEL_URL_SIZE, "%s", url);
}

/* List the peer's known addresses, then the URLs of the setting relay.https. */
static void list_urls(const struct node *n, const struct addr *addrs,
                      size_t len, struct tunnel_io *io)
{
    const struct config_texts *given = &n->config->relay_https;
    char text[ADDR_TEXT_SIZE], url[ADDR_TEXT_SIZE + 16];

    for (size_t i = 0; i < len; i++) {
        if (quic_detour_id(&addrs[i]) != NULL)
            continue;
        addr_format(&addrs[i], text);
        snprintf(url, sizeof url, "https://%s", text);
        add_url(io, url);
    }
    io->direct_len = io->urls_len;
    for (size_t i = 0; i < given->len; i++)
        add_url(io, given->at[i]);
}

static bool has_tunnel(const struct addr *addrs, size_t len, void *arg)
{
    const struct tunnels *ts = arg;
    struct tunnel_io io = {0};

    list_urls(ts->node, addrs, len, &io);
    return io.urls_len > 0;
}

static bool open_tunnel(const uint8_t *id, const struct addr *addrs, size_t len,
                        void *arg)
{
    struct tunnels *ts = arg;
    struct tunnel *t = ts->opened_len < OPENED_MAX ? new_tunnel(ts, -1) : NULL;
    const struct quic *q = ts->node->quic;
    struct addr remote[TUNNEL_URLS] = {0};
    size_t remote_len = 0;

    if (t == NULL)
        return false;
    memcpy(t->id, id, sizeof t->id);
    /* Skip this node's own addresses. Container bridges have the same addresses on many machines.
     * Dialling one of those addresses would connect to this node's own listener. No further address
     * would be tried. */
    for (size_t i = 0; i < len && remote_len < TUNNEL_URLS; i++)
        if (q == NULL || !quic_is_own_address(q, &addrs[i]))
            remote[remote_len++] = addrs[i];
    list_urls(ts->node, remote, remote_len, &t->io);
    if (!start_thread(t))
        return false;
    ts->opened_len++;
    return true;
}

/* ---- listening ----------------------------------------------------------------*/

/* True for an accepted tunnel whose client has not yet proved that it holds a node key. */
static bool awaits_proof(struct tunnel *t)
{
    if (!is_accepted(t) || t->is_ending)
        return false;
    if (!t->is_proven && t->is_in_relay)
        t->is_proven =
            relay_tunnel_is_proven(t->all->node->relays.relay, t->id);
    return !t->is_proven;
}

struct tunnel_census {
    size_t len, unproven;
    struct tunnel *oldest_unproven; /* NULL: there is none */
};

/* Count the tunnels accepted from the address `from`, or from any address if `from` is NULL. */
static struct tunnel_census count_accepted(struct tunnels *ts,
                                           const struct addr *from)
{
    struct tunnel_census n = {0};

    LIST_FOREACH (it, tmp, &ts->all) {
        struct tunnel *t = LIST_ENTRY(it, struct tunnel, node);

        if (!is_accepted(t) || t->is_ending ||
            (from != NULL && !addr_equal(&t->from, from)))
            continue;
        n.len++;
        if (awaits_proof(t) && n.unproven++ == 0)
            n.oldest_unproven = t;
    }
    return n;
}

static bool evict_unproven(const struct tunnel_census *n)
{
    if (n->oldest_unproven != NULL)
        end_tunnel(n->oldest_unproven);
    return n->oldest_unproven != NULL;
}

/* If a tunnel limit is reached, make a slot for the new client by evicting the oldest client
 * that has not authenticated. Returns false if no client can be evicted. */
static bool free_slot(struct tunnels *ts, const struct addr *from)
{
    struct tunnel_census n = count_accepted(ts, from);

    if (n.len >= ACCEPTED_FROM_MAX)
        return evict_unproven(&n);
    n = count_accepted(ts, NULL);
    return (n.len < ACCEPTED_MAX && n.unproven < ts->unproven_max) ||
           evict_unproven(&n);
}

static void want_clients(struct tunnels *ts, bool is_wanted)
{
    for (size_t i = 0; i < ts->listeners_len; i++)
        poller_want(ts->listeners[i].poller, is_wanted, false);
}

static void start_tick(struct tunnels *ts)
{
    if (!timer_is_active(ts->tick))
        timer_start(ts->tick, TICK_MS);
}

static void on_tick(struct timer *timer, void *arg)
{
    struct tunnels *ts = arg;
    uint64_t now_ms = loop_now_ms(ts->node->loop);

    want_clients(ts, true);
    LIST_FOREACH (it, tmp, &ts->all) {
        struct tunnel *t = LIST_ENTRY(it, struct tunnel, node);

        if (!awaits_proof(t))
            continue;
        if (now_ms - t->accepted_ms >= PROOF_MS)
            end_tunnel(t);
        else
            start_tick(ts);
    }
}

/* Stop accepting until the next tick. A waiting client keeps a listener
 * readable, so the loop would otherwise spin. */
static void pause_listeners(struct tunnels *ts)
{
    want_clients(ts, false);
    start_tick(ts);
}

static void on_exhausted(struct tunnels *ts, int error)
{
    struct tunnel_census n = count_accepted(ts, NULL);
    uint64_t now_ms = loop_now_ms(ts->node->loop);

    evict_unproven(&n);
    pause_listeners(ts);
    if (now_ms < ts->warn_pause_at_ms)
        return;
    ts->warn_pause_at_ms = now_ms + WARNING_MS;
    log_warn(LOG_NODE,
             "cannot accept TCP connections of other nodes: %s; check the "
             "limits on open files (ulimit -n) and memory",
             strerror(error));
}

static void start_accepted(struct tunnels *ts, int fd, const struct addr *from)
{
    static const int on = 1, dead_ms = DEAD_MS;
    struct tunnel *t = free_slot(ts, from) ? new_tunnel(ts, fd) : NULL;

    if (t != NULL) {
        t->from = *from;
        t->accepted_ms = loop_now_ms(ts->node->loop);
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &dead_ms,
                     sizeof dead_ms);
    if (t == NULL || !start_thread(t)) {
        close(fd);
        return;
    }
    ts->accepted_len++;
    start_tick(ts);
}

/* Returns false if no client is waiting, or if none can be accepted now. */
static bool accept_client(struct tunnels *ts, int listener)
{
    struct sockaddr_storage at;
    socklen_t len = sizeof at;
    struct addr from;
    int fd;

    if (ts->accepted_len >= ACCEPTED_MAX + ENDING_MAX) {
        pause_listeners(ts);
        return false;
    }
    fd = accept4(listener, (struct sockaddr *)&at, &len,
                 SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0) {
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS ||
            errno == ENOMEM)
            on_exhausted(ts, errno);
        return false;
    }
    if (addr_from_sockaddr((struct sockaddr *)&at, &from) == ERR_OK) {
        addr_set_port(&from, 0);
        start_accepted(ts, fd, &from);
    } else {
        close(fd);
    }
    return true;
}

static void on_client(struct poller *p, void *arg)
{
    struct tunnels *ts = arg;

    for (size_t i = 0; i < ts->listeners_len; i++) {
        const struct tcp_listener *l = &ts->listeners[i];

        for (int n = 0; l->poller == p && n < ACCEPTS_PER_TURN; n++)
            if (!accept_client(ts, l->fd))
                break;
    }
}

static enum err bind_tcp(int fd, const struct addr *a)
{
    static const int on = 1;

    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        (addr_is_v6(a) &&
         setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on) != 0) ||
        bind(fd, &a->sa, addr_len(a)) != 0 || listen(fd, BACKLOG) != 0)
        return err_from_errno(errno);
    return ERR_OK;
}

static void listen_at(struct tunnels *ts, const struct addr *a)
{
    struct tcp_listener *l = &ts->listeners[ts->listeners_len];
    int fd =
        socket(a->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    enum err e = fd < 0 ? err_from_errno(errno) : bind_tcp(fd, a);
    char text[ADDR_TEXT_SIZE];

    if (e == ERR_OK)
        e = poller_new(ts->node->loop, fd, on_client, ts, &l->poller);
    if (e == ERR_OK) {
        l->fd = fd;
        ts->listeners_len++;
        poller_want(l->poller, true, false);
        return;
    }
    if (fd >= 0)
        close(fd);
    addr_format(a, text);
    log_warn(LOG_NODE,
             "cannot listen on TCP %s: %s; nodes whose UDP is blocked cannot "
             "connect to that address",
             text, err_text(e));
}

static void stop_listening(struct tunnels *ts)
{
    for (size_t i = 0; i < ts->listeners_len; i++) {
        poller_free(ts->listeners[i].poller);
        close(ts->listeners[i].fd);
    }
    ts->listeners_len = 0;
    ts->is_listening = false;
}

static void listen_everywhere(struct tunnels *ts)
{
    const struct config *c = ts->node->config;
    struct addr own[CONFIG_MAX_ADDRS];
    size_t len =
        c->relay_tcp ? node_p2p_bound(ts->node, own, CONFIG_MAX_ADDRS) : 0;

    if (len == 0 && c->relay_listen.len == 0)
        return;
    ts->is_listening = true;
    if (ts->identity == NULL)
        ts->identity = tunnel_identity();
    for (size_t i = 0; i < len && ts->identity != NULL; i++)
        listen_at(ts, &own[i]);
    for (size_t i = 0; i < c->relay_listen.len && ts->identity != NULL; i++)
        listen_at(ts, &c->relay_listen.at[i]);
}

/* Listen only while p2p is on. The p2p port may change each time p2p starts. */
static void on_changed(void *arg)
{
    struct tunnels *ts = arg;
    bool is_on = ts->node->quic != NULL;

    if (ts->is_listening && !is_on)
        stop_listening(ts);
    else if (!ts->is_listening && is_on)
        listen_everywhere(ts);
}

/* ---- start and stop -----------------------------------------------------*/

/* Each tunnel uses three file descriptors. Unauthenticated clients are limited to less than a
 * fifth of all descriptors, because the store and the API need descriptors too. */
static size_t max_unproven(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) != 0 ||
        files.rlim_cur / 16 >= ACCEPTED_MAX)
        return ACCEPTED_MAX;
    return files.rlim_cur / 16;
}

enum err tunnels_new(struct node *n, struct tunnels **out)
{
    struct tunnels *ts = calloc(1, sizeof *ts);
    enum err e;

    if (ts == NULL)
        return ERR_NOMEM;
    ts->node = n;
    ts->unproven_max = max_unproven();
    list_init(&ts->all);
    e = mailbox_new_loop(n->loop, on_opened, ts, &ts->opened);
    if (e == ERR_OK)
        e = mailbox_new_loop(n->loop, on_ended, ts, &ts->ended);
    if (e == ERR_OK)
        e = timer_new(n->loop, on_tick, ts, &ts->tick);
    if (e != ERR_OK) {
        tunnels_free(ts);
        return e;
    }
    n->tunnels = (struct node_tunnels){.has = has_tunnel,
                                       .open = open_tunnel,
                                       .changed = on_changed,
                                       .proxy_error = get_proxy_error,
                                       .arg = ts};
    on_changed(ts);
    *out = ts;
    return ERR_OK;
}

void tunnels_free(struct tunnels *ts)
{
    if (ts == NULL)
        return;
    ts->node->tunnels = (struct node_tunnels){0};
    stop_listening(ts);
    LIST_FOREACH (it, tmp, &ts->all) {
        struct tunnel *t = LIST_ENTRY(it, struct tunnel, node);

        end_tunnel(t);
        pthread_join(t->thread, NULL);
        t->is_joined = true;
    }
    if (ts->opened != NULL)
        mailbox_drain(ts->opened);
    if (ts->ended != NULL)
        mailbox_drain(ts->ended);
    timer_free(ts->tick);
    mailbox_free(ts->opened);
    mailbox_free(ts->ended);
    if (ts->identity != NULL)
        gnutls_certificate_free_credentials(ts->identity);
    free(ts);
}

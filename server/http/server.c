/* The listeners, their threads, and the state that all calls share.
 *
 * Stopping passes through these states:
 *
 *     SERVING   until api_stop()
 *     DRAINING  until no call is left or http.drain_timeout expires
 *     CLOSING   until no connection is suspended and the threads have stopped
 *     STOPPED
 *
 * MHD_stop_daemon() must not run while a connection is suspended. In CLOSING,
 * api_suspend() therefore fails, and the hook `drained` resumes the suspended
 * connections. */
#include "server/http/server.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/disk_monitor.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "base/thread.h"
#include "base/unix_socket.h"
#include "server/auth/remote.h"
#include "server/auth/tokens.h"
#include "server/http/acceptor.h"
#include "server/http/accounts.h"
#include "server/http/call.h"
#include "server/http/clients.h"
#include "server/http/descriptors.h"
#include "server/http/plain_text.h"

#define BACKLOG 1024
#define DEFAULT_PORT 8420
#define SPARE_POOLS_MAX 4

enum state { SERVING, DRAINING, CLOSING, STOPPED };

struct listener {
    struct api *api;
    struct addr addr; /* 127.0.0.1:0 for the Unix socket */
    struct MHD_Daemon *mhd;
    struct MHD_Daemon *spares[SPARE_POOLS_MAX]; /* see add_spare_pools() */
    size_t spares_len;
    struct clients *_Atomic clients;
    int fd; /* -1 for remote access */
};

/* The HTTP threads of remote access start when it is first enabled, and run until the node stops.
 * Calls keep a pointer to `listener.addr`, which is therefore always 0.0.0.0:0. */
struct remote {
    struct listener listener;
    pthread_mutex_t change_lock; /* held during a change, which writes a file */
    struct acceptor *acceptor;   /* under `change_lock`; NULL: closed */
    struct addr bound;           /* changed under both locks; zero: closed */
    struct errmsg problem;       /* likewise */
    /* Under `change_lock`. */
    struct addr
        of_cluster; /* applies unless an address is stored; zero: none */
    bool has_started;
};

struct api {
    const struct config *config;
    struct api_context context;
    struct listener listeners[CONFIG_MAX_ADDRS + 1];
    size_t listeners_len;
    bool has_socket; /* the last listener is the Unix socket */
    ino_t socket_inode;
    bool was_disk_stalled; /* at the previous sweep */
    struct errmsg not_bound[CONFIG_MAX_ADDRS + 1];
    size_t not_bound_len;
    struct remote remote;
    struct access *access;
    struct accounts *accounts;
    struct descriptors *descriptors;
    struct http_tls *tls; /* NULL until the certificate is needed */
    struct http_stats stats;
    atomic_ullong number; /* number of the latest call */

    pthread_mutex_t lock;
    pthread_cond_t changed;
    _Atomic enum state state; /* changed under the lock */
    size_t suspended;
    struct list calls; /* that are running */

    struct mailbox *mailbox; /* from the stopping thread to the loop */
    struct mail drained;
    struct mail stopped;
    pthread_t stopper;
};

/* ---- counters -----------------------------------------------------------*/

static unsigned code_index(unsigned status)
{
    static const unsigned codes[] = HTTP_STATS_CODES;
    unsigned i = 0;

    while (i < HTTP_STATS_CODES_LEN - 1 && codes[i] != status)
        i++;
    return i;
}

static unsigned bucket_index(uint64_t duration_ns)
{
    static const double bounds[] = HTTP_STATS_BOUNDS;
    double seconds = (double)duration_ns / 1e9;
    unsigned i = 0;

    while (i < HTTP_STATS_BUCKETS - 1 && seconds > bounds[i])
        i++;
    return i;
}

void http_stats_count(struct http_stats *s, unsigned route, unsigned status,
                      uint64_t duration_ns)
{
    struct http_stat *at;

    if (route >= HTTP_STATS_ROUTES)
        route = HTTP_STATS_ROUTES - 1;
    at = &s->at[route][code_index(status)];
    atomic_fetch_add_explicit(&at->buckets[bucket_index(duration_ns)], 1,
                              memory_order_relaxed);
    atomic_fetch_add_explicit(&at->sum_us, duration_ns / 1000,
                              memory_order_relaxed);
}

/* ---- calls --------------------------------------------------------------*/

const struct api_context *api_context(const struct api *api)
{
    return &api->context;
}

const struct config *api_config(const struct api *api)
{
    return api->config;
}

struct daemon *api_daemon(const struct api *api)
{
    return api->context.daemon;
}

struct access *api_access(const struct api *api)
{
    return api->access;
}

struct descriptors *api_descriptors(const struct api *api)
{
    return api->descriptors;
}

bool api_is_guarded(const struct api *api, const struct addr *listen)
{
    return !addr_is_loopback(listen) && !api->config->http_insecure;
}

/* `remote` is the address that is about to be opened, or NULL. A token needs the certificate before
 * any listener does. The certificate then covers the addresses that `firn remote enable` would open. */
static enum err open_tls(struct api *api, const struct addr *remote,
                         struct errmsg *em)
{
    struct tls_listeners listeners;
    enum err e = ERR_OK;

    listeners.len = api_external(api, listeners.at);
    if (remote != NULL)
        listeners.at[listeners.len++] = *remote;
    else if (listeners.len == 0)
        listeners.at[listeners.len++] = api_default_remote(api);
    pthread_mutex_lock(&api->lock);
    if (api->tls == NULL)
        e = http_tls_open(api->config, api->context.node->data_dir, &listeners,
                          &api->tls, em);
    pthread_mutex_unlock(&api->lock);
    return e;
}

enum err api_tls_pin(struct api *api, const char **out, struct errmsg *em)
{
    enum err e = open_tls(api, NULL, em);

    if (e == ERR_OK)
        *out = http_tls_pin(api->tls);
    return e;
}

struct http_tls *api_tls(struct api *api)
{
    struct http_tls *t;

    pthread_mutex_lock(&api->lock);
    t = api->tls;
    pthread_mutex_unlock(&api->lock);
    return t;
}

struct http_stats *api_stats(struct api *api)
{
    return &api->stats;
}

bool api_suspend(struct api *api, struct MHD_Connection *conn)
{
    bool may;

    pthread_mutex_lock(&api->lock);
    may = api->state < CLOSING;
    if (may) {
        api->suspended++;
        MHD_suspend_connection(conn);
    }
    pthread_mutex_unlock(&api->lock);
    return may;
}

void api_resume(struct api *api, struct MHD_Connection *conn)
{
    /* This wakes an HTTP thread, which would at once wait for the lock. */
    MHD_resume_connection(conn);
    pthread_mutex_lock(&api->lock);
    api->suspended--;
    pthread_cond_broadcast(&api->changed);
    pthread_mutex_unlock(&api->lock);
}

bool api_is_stopping(const struct api *api)
{
    return api->state != SERVING;
}

static struct client *client_of(struct MHD_Connection *conn)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_SOCKET_CONTEXT);

    return info != NULL ? info->socket_context : NULL;
}

struct api *api_of_connection(struct MHD_Connection *conn)
{
    const struct client *p = client_of(conn);

    return p != NULL ? client_api(p) : NULL;
}

bool api_client_is_own(struct api *api, struct MHD_Connection *conn)
{
    return client_is_own(client_of(conn), api->accounts);
}

uint64_t api_call_begins(struct api *api, struct call *c)
{
    pthread_mutex_lock(&api->lock);
    list_push_back(&api->calls, &c->node);
    pthread_mutex_unlock(&api->lock);
    client_has_target(client_of(c->conn));
    atomic_fetch_add(&api->stats.calls, 1);
    return atomic_fetch_add(&api->number, 1) + 1;
}

bool api_call_has_headers(struct api *api, struct MHD_Connection *conn)
{
    return client_has_headers(client_of(conn));
}

void api_call_takes_body(struct api *api, struct MHD_Connection *conn,
                         bool takes)
{
    client_takes_body(client_of(conn), takes);
}

void api_watch_login(struct MHD_Connection *conn, const struct addr *listen,
                     const struct caller *who)
{
    client_watch_login(client_of(conn), listen, who);
}

void api_check_logins(struct api *api)
{
    for (size_t i = 0; i < api->listeners_len; i++)
        clients_check_logins(api->listeners[i].clients);
    if (api->remote.listener.clients != NULL)
        clients_check_logins(api->remote.listener.clients);
}

void api_call_owes_body(struct api *api, struct MHD_Connection *conn, bool owes)
{
    if (owes)
        client_owes_body(client_of(conn));
    else
        (void)client_has_headers(client_of(conn));
}

void api_call_ends(struct api *api, struct call *c)
{
    client_waits(client_of(c->conn));
    pthread_mutex_lock(&api->lock);
    list_remove(&c->node);
    atomic_fetch_sub(&api->stats.calls, 1);
    pthread_cond_broadcast(&api->changed);
    pthread_mutex_unlock(&api->lock);
}

struct call *api_find_call(struct api *api, const struct MHD_Connection *conn)
{
    struct call *found = NULL;

    pthread_mutex_lock(&api->lock);
    LIST_FOREACH (it, tmp, &api->calls) {
        struct call *c = LIST_ENTRY(it, struct call, node);

        if (c->conn == conn)
            found = c;
    }
    pthread_mutex_unlock(&api->lock);
    return found;
}

/* ---- connections --------------------------------------------------------*/

static void on_connection(void *cls, struct MHD_Connection *conn,
                          void **context,
                          enum MHD_ConnectionNotificationCode code)
{
    struct listener *l = cls;

    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        atomic_fetch_add(&l->api->stats.connections, 1);
        *context = clients_add(
            l->clients,
            MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CONNECTION_FD)
                ->connect_fd,
            MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CLIENT_ADDRESS)
                ->client_addr);
        if (api_is_guarded(l->api, &l->addr))
            plain_text_detect(conn);
    } else {
        if (client_may_have_call(*context))
            call_on_closed(l->api, conn);
        atomic_fetch_sub(&l->api->stats.connections, 1);
        clients_remove(*context);
        *context = NULL;
    }
}

static void add_spare_pools(struct api *api);

void api_sweep(struct api *api)
{
    bool is_disk_stalled = disk_is_stalled();

    if (is_disk_stalled && !api->was_disk_stalled)
        add_spare_pools(api);
    api->was_disk_stalled = is_disk_stalled;
    for (size_t i = 0; i < api->listeners_len; i++)
        clients_sweep(api->listeners[i].clients);
    if (api->remote.listener.clients != NULL)
        clients_sweep(api->remote.listener.clients);
    api_check_logins(api);
    descriptors_sweep(api->descriptors);
}

/* ---- a listening socket -------------------------------------------------*/

static enum err err_from_bind(int errnum)
{
    switch (errnum) {
    case EADDRINUSE:
        return ERR_BUSY;
    case EADDRNOTAVAIL:
        return ERR_INVALID;
    default:
        return err_from_errno(errnum);
    }
}

static const char *bind_advice(enum err e)
{
    switch (e) {
    case ERR_BUSY:
        return "the address is in use (is another node running? Stop that "
               "node, or choose another port with --http.listen)";
    case ERR_ACCESS:
        return "permission denied (ports below 1024 need privileges; choose a "
               "higher port)";
    case ERR_INVALID:
        return "this machine does not have that address";
    default:
        return err_text(e);
    }
}

static enum err listener_set_up(int fd, const struct addr *a,
                                struct addr *bound)
{
    struct sockaddr_storage name;
    socklen_t len = sizeof name;
    int on = 1;

    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (addr_is_v6(a))
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    if (bind(fd, &a->sa, addr_len(a)) != 0 || listen(fd, BACKLOG) != 0)
        return err_from_bind(errno);
    if (getsockname(fd, (struct sockaddr *)&name, &len) != 0)
        return err_from_errno(errno);
    return addr_from_sockaddr((struct sockaddr *)&name, bound);
}

static void allow_shared_port(int fd, int is_allowed)
{
    setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &is_allowed, sizeof is_allowed);
}

/* Bind and listen. `bound` receives the address with its port. The caller closes the
 * descriptor.
 *   ERR_BUSY     the address is in use
 *   ERR_ACCESS   the process may not bind the port
 *   ERR_INVALID  this machine does not have the address
 *   ERR_LIMIT, ERR_IO */
static enum err listener_open(const struct addr *a, int *fd_out,
                              struct addr *bound, struct errmsg *em)
{
    int fd =
        socket(a->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    enum err e = fd < 0 ? err_from_errno(errno) : listener_set_up(fd, a, bound);
    char text[ADDR_TEXT_SIZE];

    if (e != ERR_OK) {
        addr_format(a, text);
        err_set(em, "http.listen: listen on %s: %s", text, bind_advice(e));
        if (fd >= 0)
            close(fd);
        return e;
    }
    *fd_out = fd;
    return ERR_OK;
}

/* Returns whether a loopback listener has the port of `a`. */
static bool share_loopback_port(struct api *api, const struct addr *a,
                                bool is_allowed)
{
    bool has_port = false;

    for (size_t i = 0; i < api->listeners_len - api->has_socket; i++) {
        const struct listener *l = &api->listeners[i];

        if (addr_is_loopback(&l->addr) && addr_port(&l->addr) == addr_port(a)) {
            allow_shared_port(l->fd, is_allowed);
            has_port = true;
        }
    }
    return has_port;
}

/* Like listener_open(). Linux binds a wildcard beside a loopback address of the same port only if
 * both sockets have SO_REUSEPORT and the same user; the loopback socket then keeps its connections.
 * In every other case the option stays off, so that a port in use is reported. */
static enum err listener_open_beside(struct api *api, const struct addr *a,
                                     int *fd_out, struct addr *bound)
{
    int fd =
        socket(a->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    enum err e;

    if (fd < 0)
        return err_from_errno(errno);
    allow_shared_port(fd, share_loopback_port(api, a, true));
    e = listener_set_up(fd, a, bound);
    allow_shared_port(fd, false);
    (void)share_loopback_port(api, a, false);
    if (e == ERR_OK)
        *fd_out = fd;
    else
        close(fd);
    return e;
}

/* ---- stopping -----------------------------------------------------------*/

static void wait_for_calls(struct api *api)
{
    struct timespec until =
        thread_deadline(CLOCK_REALTIME, api->config->http_drain_timeout_ms);
    int timed_out = 0;

    while (!list_is_empty(&api->calls) && timed_out == 0)
        timed_out = pthread_cond_timedwait(&api->changed, &api->lock, &until);
    if (!list_is_empty(&api->calls))
        log_warn(LOG_HTTP, "stop: %zu requests were cut off after %llu ms",
                 (size_t)atomic_load(&api->stats.calls),
                 (unsigned long long)api->config->http_drain_timeout_ms);
}

/* Runs before the other listeners close, because a change uses their descriptors. */
static void stop_remote(struct remote *r)
{
    struct MHD_Daemon *mhd;

    pthread_mutex_lock(&r->change_lock);
    acceptor_free(r->acceptor);
    r->acceptor = NULL;
    mhd = r->listener.mhd;
    r->listener.mhd = NULL;
    pthread_mutex_unlock(&r->change_lock);
    if (mhd != NULL)
        MHD_stop_daemon(mhd);
}

static void close_listeners(struct api *api)
{
    stop_remote(&api->remote);
    if (api->has_socket)
        unix_socket_remove(api_socket(api), api->socket_inode);
    for (size_t i = 0; i < api->listeners_len; i++) {
        struct listener *l = &api->listeners[i];

        while (l->spares_len > 0)
            MHD_stop_daemon(l->spares[--l->spares_len]);
        if (l->mhd != NULL)
            MHD_stop_daemon(l->mhd);
        else
            close(l->fd);
        l->mhd = NULL;
    }
}

static void *stop_thread(void *arg)
{
    struct api *api = arg;

    pthread_mutex_lock(&api->lock);
    wait_for_calls(api);
    api->state = CLOSING;
    mailbox_post(api->mailbox, &api->drained);
    while (api->suspended > 0)
        pthread_cond_wait(&api->changed, &api->lock);
    pthread_mutex_unlock(&api->lock);
    close_listeners(api);
    api->context.hooks->stop_threads(api->context.daemon);
    mailbox_post(api->mailbox, &api->stopped);
    return NULL;
}

static void on_mail(struct mail *m, void *arg)
{
    struct api *api = arg;

    if (m == &api->drained) {
        api->context.hooks->drained(api->context.daemon);
        return;
    }
    pthread_join(api->stopper, NULL);
    api->state = STOPPED;
    api->context.hooks->stopped(api->context.daemon);
}

void api_stop(struct api *api)
{
    pthread_mutex_lock(&api->lock);
    api->state = DRAINING;
    pthread_mutex_unlock(&api->lock);
    api->context.hooks->draining(api->context.daemon);
    if (pthread_create(&api->stopper, NULL, stop_thread, api) != 0) {
        log_error(LOG_HTTP,
                  "stop: cannot create the thread that stops the HTTP server");
        abort();
    }
}

/* ---- starting -----------------------------------------------------------*/

#define ACCEPT_PAUSE_NS 250000000

static void on_log(void *cls, const char *fmt, va_list args)
    __attribute__((format(printf, 2, 0)));

static void on_log(void *cls, const char *fmt, va_list args)
{
    char line[512];
    int len = vsnprintf(line, sizeof line, fmt, args);

    /* Most of these messages report clients that disconnected. */
    while (len > 0 && (size_t)len < sizeof line && line[len - 1] == '\n')
        line[--len] = '\0';
    log_debug(LOG_HTTP, "libmicrohttpd: %s", line);
    /* Without descriptors, a thread that has no connections repeats accept() at once.
     * This message is the only callback in that loop, and no client waits for the
     * thread. */
    if (strstr(fmt, "resource limit at FIRST connection") != NULL)
        nanosleep(&(struct timespec){.tv_nsec = ACCEPT_PAUSE_NS}, NULL);
}

static void *on_target(void *cls, const char *target,
                       struct MHD_Connection *conn)
{
    struct listener *l = cls;

    return call_on_target(l->api, &l->addr, target, conn);
}

/* Refuse new connections while stopping. MHD_quiesce_daemon() is meant for this, but it
 * aborts if a pool thread uses the socket at the same moment. */
static enum MHD_Result on_accept(void *cls, const struct sockaddr *addr,
                                 socklen_t len)
{
    struct api *api = cls;
    bool is_serving;

    pthread_mutex_lock(&api->lock);
    is_serving = api->state == SERVING;
    pthread_mutex_unlock(&api->lock);
    return is_serving ? MHD_YES : MHD_NO;
}

/* libmicrohttpd drops connections silently at its limit, and divides the limit among its
 * threads. Its limit is therefore set too high to be reached: clients.c enforces the
 * real limit, and the margin covers connections that are still closing. */
static unsigned mhd_connection_limit(const struct config *c)
{
    return (unsigned)(c->http_threads * (c->http_max_connections + 256));
}

/* The pool takes over `fd`, which may be -1. Returns NULL on failure. */
static struct MHD_Daemon *start_pool(struct listener *l, int fd)
{
    const struct config *c = l->api->config;
    unsigned threads = (unsigned)c->http_threads;
    bool is_tls = api_is_guarded(l->api, &l->addr);
    /* With epoll, libmicrohttpd busy-waits for the client during a TLS handshake. */
    unsigned mode = is_tls ? MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_TLS
                           : MHD_USE_EPOLL_INTERNAL_THREAD;
    static char priorities[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2";
    struct MHD_OptionItem listening[] = {
        {fd >= 0 ? MHD_OPTION_LISTEN_SOCKET : MHD_OPTION_END, fd, NULL},
        {MHD_OPTION_END, 0, NULL}};
    /* Without TLS, the first item ends the list. */
    struct MHD_OptionItem tls[] = {
        {is_tls ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END, 0,
         http_tls_callback()},
        {MHD_OPTION_HTTPS_PRIORITIES, 0, priorities},
        {MHD_OPTION_END, 0, NULL}};

    return MHD_start_daemon(
        mode | MHD_USE_ERROR_LOG | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_TURBO |
            (fd < 0 ? MHD_USE_NO_LISTEN_SOCKET : 0),
        0, on_accept, l->api, call_on_request, NULL, MHD_OPTION_EXTERNAL_LOGGER,
        on_log, NULL, MHD_OPTION_ARRAY, listening, MHD_OPTION_THREAD_POOL_SIZE,
        threads > 1 ? threads : 0, MHD_OPTION_CONNECTION_LIMIT,
        mhd_connection_limit(c), MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        (size_t)c->http_connection_memory, MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)((c->http_idle_timeout_ms + 999) / 1000),
        MHD_OPTION_UNESCAPE_CALLBACK, call_on_unescape, NULL,
        MHD_OPTION_URI_LOG_CALLBACK, on_target, l, MHD_OPTION_NOTIFY_COMPLETED,
        call_on_completed, NULL, MHD_OPTION_NOTIFY_CONNECTION, on_connection, l,
        MHD_OPTION_ARRAY, tls, MHD_OPTION_END);
}

/* Uploads that began before a stall was detected may have blocked every thread. A further pool on
 * each socket accepts the requests for the node's status. It stays until the server stops, because
 * a pool with suspended connections cannot be stopped. */
static void add_spare_pools(struct api *api)
{
    bool is_serving;

    pthread_mutex_lock(&api->lock);
    is_serving = api->state == SERVING;
    pthread_mutex_unlock(&api->lock);
    for (size_t i = 0; is_serving && i < api->listeners_len; i++) {
        struct listener *l = &api->listeners[i];
        int fd = l->spares_len < SPARE_POOLS_MAX
                     ? fcntl(l->fd, F_DUPFD_CLOEXEC, 0)
                     : -1;
        struct MHD_Daemon *pool = fd >= 0 ? start_pool(l, fd) : NULL;

        if (pool != NULL)
            l->spares[l->spares_len++] = pool;
    }
}

static enum err serve(struct listener *l, struct errmsg *em)
{
    l->mhd = start_pool(l, l->fd);
    if (l->mhd == NULL) {
        err_set(em,
                "cannot start the HTTP threads: not enough threads, memory or "
                "descriptors");
        return ERR_LIMIT;
    }
    return ERR_OK;
}

/* Open the listener for address `i`. The index after the last address means the Unix
 * socket. */
static enum err listen_on(struct api *api, size_t i, struct errmsg *why)
{
    const struct config_addrs *want = &api->config->http_listen;
    struct listener *l = &api->listeners[api->listeners_len];
    enum err e;

    l->api = api;
    if (i < want->len)
        return listener_open(&want->at[i], &l->fd, &l->addr, why);
    l->addr.in = (struct sockaddr_in){
        .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    e = unix_socket_listen(want->socket, &l->fd, &api->socket_inode, why);
    if (e != ERR_OK)
        err_wrap(why, "http.listen");
    api->has_socket = e == ERR_OK;
    return e;
}

/* An address that cannot be bound is skipped with a warning, provided that another
 * address can be bound. */
static enum err listen_on_all(struct api *api, struct errmsg *em)
{
    const struct config_addrs *want = &api->config->http_listen;
    enum err first = ERR_OK;

    for (size_t i = 0; i < want->len + (want->socket[0] != '\0'); i++) {
        struct errmsg why = {0};
        enum err e = listen_on(api, i, &why);

        if (e == ERR_OK) {
            struct listener *l = &api->listeners[api->listeners_len++];
            struct clients *clients;

            e = clients_new(api, &clients);
            if (e != ERR_OK)
                return e;
            l->clients = clients;
            continue;
        }
        api->not_bound[api->not_bound_len++] = why;
        if (first == ERR_OK) {
            first = e;
            *em = why;
        }
    }
    if (api->listeners_len == 0)
        return first;
    for (size_t i = 0; i < api->not_bound_len; i++)
        log_warn(LOG_HTTP, "%s", api->not_bound[i].text);
    return ERR_OK;
}

/* ---- remote access ------------------------------------------------------*/

size_t api_external(const struct api *api,
                    struct addr out[static CONFIG_MAX_ADDRS])
{
    size_t bound = api_bound(api, out, CONFIG_MAX_ADDRS), len = 0;

    for (size_t i = 0; i < bound; i++)
        if (!addr_is_loopback(&out[i]))
            out[len++] = out[i];
    return len;
}

/* All IPv4 addresses, at the port of the loopback address. The IPv6 wildcard would include ::1,
 * where browsers look for http://localhost first. */
struct addr api_default_remote(const struct api *api)
{
    struct addr a = {.in.sin_family = AF_INET}, local;

    addr_set_port(&a, api_bound(api, &local, 1) == 1 ? addr_port(&local)
                                                     : DEFAULT_PORT);
    return a;
}

/* [change_lock] */
static void note_remote(struct api *api, struct addr bound,
                        struct errmsg problem)
{
    pthread_mutex_lock(&api->lock);
    api->remote.bound = bound;
    api->remote.problem = problem;
    pthread_mutex_unlock(&api->lock);
}

/* [change_lock] */
static enum err start_remote_threads(struct api *api, const struct addr *at,
                                     struct errmsg *em)
{
    struct listener *l = &api->remote.listener;
    struct clients *clients;
    enum err e = open_tls(api, at, em);

    if (e == ERR_OK && l->clients == NULL) {
        e = clients_new(api, &clients);
        if (e == ERR_OK)
            l->clients = clients;
    }
    return e == ERR_OK && l->mhd == NULL ? serve(l, em) : e;
}

/* [change_lock] */
static enum err open_remote(struct api *api, const struct addr *at,
                            struct errmsg *em)
{
    struct remote *r = &api->remote;
    char text[ADDR_TEXT_SIZE];
    struct addr bound;
    enum err e;
    int fd = -1;

    assert(r->acceptor == NULL);
    if (api->config->http_insecure) {
        err_set(em, "http.insecure is set, so passwords would be sent "
                    "unencrypted");
        return ERR_INVALID;
    }
    /* The socket comes first, so that a mistyped address does not enter a new certificate. */
    e = listener_open_beside(api, at, &fd, &bound);
    if (e != ERR_OK) {
        addr_format(at, text);
        err_set(em, "%s: %s", text,
                e == ERR_BUSY ? "the address is in use" : bind_advice(e));
        return e;
    }
    e = start_remote_threads(api, at, em);
    if (e != ERR_OK) {
        close(fd);
        return e;
    }
    clients_admit(r->listener.clients, true);
    e = acceptor_new(fd, r->listener.mhd, &r->acceptor);
    if (e != ERR_OK)
        return e;
    note_remote(api, bound, (struct errmsg){0});
    addr_format(&bound, text);
    log_info(LOG_HTTP,
             "remote access: serving on https://%s/; fingerprint of the "
             "certificate: %s",
             text,
             *http_tls_pin(api->tls) != '\0' ? http_tls_pin(api->tls)
                                             : "see http.tls_cert");
    return ERR_OK;
}

/* [change_lock] A failure must not stop the node, which still serves its other addresses. */
static void restore_remote(struct api *api)
{
    struct errmsg why = {0};
    struct addr at;
    enum err e = remote_load(api->context.node->data_dir, &at, &why);

    if (e == ERR_NOT_FOUND &&
        api->remote.of_cluster.sa.sa_family != AF_UNSPEC) {
        at = api->remote.of_cluster;
        e = ERR_OK;
    }
    if (e == ERR_NOT_FOUND)
        return;
    if (e == ERR_OK)
        e = open_remote(api, &at, &why);
    if (e == ERR_OK)
        return;
    if (why.text[0] == '\0')
        err_set(&why, "%s", err_text(e));
    if (strcmp(why.text, api->remote.problem.text) != 0)
        log_warn(LOG_HTTP, "remote access is not available: %s", why.text);
    note_remote(api, (struct addr){0}, why);
}

/* [change_lock] Closes only the listening socket. */
static void close_remote(struct api *api)
{
    acceptor_free(api->remote.acceptor);
    api->remote.acceptor = NULL;
    note_remote(api, (struct addr){0}, (struct errmsg){0});
}

/* [change_lock] */
static enum err replace_remote(struct api *api, const struct addr *at,
                               struct errmsg *em)
{
    struct remote *r = &api->remote;
    enum err e = ERR_OK;

    close_remote(api);
    if (at != NULL)
        e = open_remote(api, at, em);
    if (e == ERR_OK)
        e = remote_save(api->context.node->data_dir,
                        at != NULL ? &r->bound : NULL);
    if (e != ERR_OK) {
        close_remote(api);
        restore_remote(api);
    } else if (at == NULL) {
        log_info(LOG_HTTP, "remote access is disabled");
    }
    if (r->acceptor == NULL && r->listener.clients != NULL)
        clients_admit(r->listener.clients, false);
    return e;
}

enum err api_set_remote(struct api *api, const struct addr *at,
                        struct errmsg *em)
{
    enum err e = ERR_CLOSED;

    pthread_mutex_lock(&api->remote.change_lock);
    if (at == NULL && api->remote.of_cluster.sa.sa_family != AF_UNSPEC)
        e = ERR_CONFLICT;
    else if (!api_is_stopping(api))
        e = replace_remote(api, at, em);
    pthread_mutex_unlock(&api->remote.change_lock);
    return e;
}

void api_set_cluster_remote(struct api *api, const struct addr *at)
{
    struct addr wanted = {0}, unused[CONFIG_MAX_ADDRS];
    struct remote *r = &api->remote;
    bool is_wanted = at != NULL && api_external(api, unused) == 0, is_changed;

    if (is_wanted)
        wanted = at->sa.sa_family != AF_UNSPEC ? *at : api_default_remote(api);
    pthread_mutex_lock(&r->change_lock);
    is_changed = wanted.sa.sa_family != r->of_cluster.sa.sa_family ||
                 (is_wanted && !addr_equal(&wanted, &r->of_cluster));
    r->of_cluster = wanted;
    if (r->has_started && !api_is_stopping(api) &&
        (is_changed || (is_wanted && r->acceptor == NULL))) {
        if (is_changed)
            close_remote(api);
        restore_remote(api);
        if (r->acceptor == NULL && r->listener.clients != NULL)
            clients_admit(r->listener.clients, false);
    }
    pthread_mutex_unlock(&r->change_lock);
}

bool api_remote(struct api *api, struct addr *out, struct errmsg *problem)
{
    pthread_mutex_lock(&api->lock);
    *out = api->remote.bound;
    if (problem != NULL)
        *problem = api->remote.problem;
    pthread_mutex_unlock(&api->lock);
    return out->sa.sa_family != AF_UNSPEC;
}

/* ---- the server ---------------------------------------------------------*/

static enum err set_up(struct api *api, struct errmsg *em)
{
    enum err e =
        mailbox_new_loop(api->context.node->loop, on_mail, api, &api->mailbox);
    const char *pin;

    if (e == ERR_OK)
        e = descriptors_new(&api->descriptors);
    if (e == ERR_OK)
        e = accounts_new(&api->accounts);
    if (e == ERR_OK)
        e = listen_on_all(api, em);
    if (e == ERR_OK)
        e = access_open(api->context.node->data_dir, &api->access, em);
    for (size_t i = 0; i < api->listeners_len && e == ERR_OK; i++)
        if (api_is_guarded(api, &api->listeners[i].addr))
            e = api_tls_pin(api, &pin, em);
    return e;
}

enum err api_new(const struct api_context *context, struct api **out,
                 struct errmsg *em)
{
    struct api *api = calloc(1, sizeof *api);
    enum err e;

    if (api == NULL)
        return ERR_NOMEM;
    api->config = context->node->config;
    api->context = *context;
    list_init(&api->calls);
    pthread_mutex_init(&api->lock, NULL);
    pthread_cond_init(&api->changed, NULL);
    api->remote.listener =
        (struct listener){.api = api, .addr.in.sin_family = AF_INET, .fd = -1};
    pthread_mutex_init(&api->remote.change_lock, NULL);
    e = set_up(api, em);
    if (e != ERR_OK) {
        api_free(api);
        return e;
    }
    *out = api;
    return ERR_OK;
}

enum err api_start(struct api *api, struct errmsg *em)
{
    enum err e = ERR_OK;

    pthread_mutex_lock(&api->remote.change_lock);
    api->remote.has_started = true;
    restore_remote(api);
    pthread_mutex_unlock(&api->remote.change_lock);
    for (size_t i = 0; i < api->listeners_len && e == ERR_OK; i++)
        e = serve(&api->listeners[i], em);
    return e;
}

void api_free(struct api *api)
{
    if (api == NULL)
        return;
    if (api->state != STOPPED)
        close_listeners(api);
    assert(api->suspended == 0 && list_is_empty(&api->calls));
    for (size_t i = 0; i < api->listeners_len; i++)
        clients_free(api->listeners[i].clients);
    clients_free(api->remote.listener.clients);
    pthread_mutex_destroy(&api->remote.change_lock);
    access_free(api->access);
    descriptors_free(api->descriptors);
    accounts_free(api->accounts);
    http_tls_free(api->tls);
    mailbox_free(api->mailbox);
    pthread_cond_destroy(&api->changed);
    pthread_mutex_destroy(&api->lock);
    free(api);
}

size_t api_bound(const struct api *api, struct addr *out, size_t max)
{
    size_t len = api->listeners_len - api->has_socket;

    if (len > max)
        len = max;
    for (size_t i = 0; i < len; i++)
        out[i] = api->listeners[i].addr;
    return len;
}

const char *api_socket(const struct api *api)
{
    return api->has_socket ? api->config->http_listen.socket : "";
}

const char *api_not_bound(const struct api *api, size_t at)
{
    return at < api->not_bound_len ? api->not_bound[at].text : NULL;
}

#include "server/http/clients.h"

#include <assert.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>

#include "base/addr.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/log.h"
#include "server/http/call.h"

#define WARN_AGAIN_MS 60000

/* libmicrohttpd keeps the pointer. */
struct client {
    struct list node;
    struct clients *home;
    struct addr from; /* without the port */
    int fd;
    enum account account;      /* belongs to the thread of the connection */
    bool has_target;           /* the first line of a request was read */
    uint64_t waiting_since;    /* ms; 0 while a call runs */
    bool takes_body;           /* more of an upload is to come */
    const struct addr *listen; /* not NULL: the call ends with the login */
    struct caller caller;      /* of that call */
    bool is_surplus;           /* there was no room for it */
    bool is_ending; /* shut down by this node, and no longer counted */
};

struct clients {
    struct api *api;
    const struct config *config;
    struct http_stats *stats;
    size_t max, max_per_ip;

    pthread_mutex_t lock;
    struct list all;
    size_t len;
    uint64_t warned_ms; /* 0: never */
    bool is_closed;
};

/* Blobs, peers and the database need descriptors too. */
static size_t max_connections(const struct config *c)
{
    struct rlimit r;
    uint64_t most = c->http_max_connections;

    if (getrlimit(RLIMIT_NOFILE, &r) != 0 || r.rlim_cur == RLIM_INFINITY)
        return most;
    r.rlim_cur /= 2 * (c->http_listen.len + (c->http_listen.socket[0] != '\0'));
    if (r.rlim_cur >= most)
        return most;
    log_info(LOG_HTTP,
             "http.max_connections is %" PRIu64 ", but the limit on open "
             "files (ulimit -n) allows only %llu",
             most, (unsigned long long)r.rlim_cur);
    return r.rlim_cur;
}

enum err clients_new(struct api *api, struct clients **out)
{
    const struct config *config = api_config(api);
    struct clients *cs = calloc(1, sizeof *cs);

    if (cs == NULL)
        return ERR_NOMEM;
    cs->api = api;
    cs->config = config;
    cs->stats = api_stats(api);
    cs->max = max_connections(config);
    cs->max_per_ip = config->http_max_connections_per_ip;
    pthread_mutex_init(&cs->lock, NULL);
    list_init(&cs->all);
    *out = cs;
    return ERR_OK;
}

void clients_free(struct clients *cs)
{
    if (cs == NULL)
        return;
    assert(list_is_empty(&cs->all));
    pthread_mutex_destroy(&cs->lock);
    free(cs);
}

/* ---- room ---------------------------------------------------------------*/

/* Only libmicrohttpd closes the socket. */
static void end_client(struct client *p)
{
    shutdown(p->fd, SHUT_RDWR);
    p->waiting_since = 0;
    if (!p->is_ending)
        p->home->len--;
    p->is_ending = true;
}

static void warn_of_limit(struct clients *cs, const struct addr *from,
                          bool is_per_ip, bool has_idle)
{
    uint64_t now = clock_mono_ms();
    char text[ADDR_TEXT_SIZE];

    if (cs->warned_ms != 0 && now - cs->warned_ms < WARN_AGAIN_MS)
        return;
    cs->warned_ms = now;
    addr_format(from, text);
    *strrchr(text, ':') = '\0';
    log_warn(LOG_HTTP, "%zu connections%s%s have reached the limit %s: %s",
             is_per_ip ? cs->max_per_ip : cs->max, is_per_ip ? " from " : "",
             is_per_ip ? text : "",
             is_per_ip ? "http.max_connections_per_ip" : "http.max_connections",
             has_idle ? "each new connection replaces the connection that has "
                        "been idle longest"
                      : "no connection is idle, so new connections get status "
                        "503 once a small reserve is used up");
}

/* Event streams never wait for a request. They have a limit of their own, so that
 * some connections remain for short calls of an operator. */
static bool has_reserve(size_t open, size_t limit)
{
    return open < limit + limit / 32;
}

static struct client *longer_waiting(struct client *a, struct client *b)
{
    if (b->waiting_since == 0)
        return a;
    return a == NULL || b->waiting_since < a->waiting_since ? b : a;
}

/* Is there room for one more from this address, if need be for that of another
 * one that only waits? With the lock held. */
static bool make_room(struct clients *cs, const struct addr *from)
{
    struct client *idle = NULL, *idle_there = NULL;
    size_t there = 0;
    bool is_per_ip;

    if (cs->len < cs->max && cs->len < cs->max_per_ip)
        return true;
    LIST_FOREACH (it, tmp, &cs->all) {
        struct client *p = LIST_ENTRY(it, struct client, node);

        if (p->is_ending)
            continue;
        idle = longer_waiting(idle, p);
        if (addr_equal(&p->from, from)) {
            idle_there = longer_waiting(idle_there, p);
            there++;
        }
    }
    is_per_ip = there >= cs->max_per_ip;
    if (!is_per_ip && cs->len < cs->max)
        return true;
    if (is_per_ip)
        idle = idle_there;
    warn_of_limit(cs, from, is_per_ip, idle != NULL);
    if (idle == NULL)
        return is_per_ip ? has_reserve(there, cs->max_per_ip)
                         : has_reserve(cs->len, cs->max);
    end_client(idle);
    atomic_fetch_add(&cs->stats->idle_closed, 1);
    return true;
}

struct client *clients_add(struct clients *cs, int fd,
                           const struct sockaddr *from)
{
    /* Clients of the Unix socket are programs of this machine as well. */
    const struct sockaddr_in here = {.sin_family = AF_INET,
                                     .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct client *p = calloc(1, sizeof *p);

    if (from->sa_family == AF_UNIX)
        from = (const struct sockaddr *)&here;
    if (p == NULL || addr_from_sockaddr(from, &p->from) != ERR_OK) {
        free(p);
        return NULL;
    }
    addr_set_port(&p->from, 0);
    p->home = cs;
    p->fd = fd;
    p->waiting_since = clock_mono_ms();
    pthread_mutex_lock(&cs->lock);
    p->is_surplus = !make_room(cs, &p->from);
    list_push_back(&cs->all, &p->node);
    cs->len++;
    if (cs->is_closed)
        end_client(p);
    pthread_mutex_unlock(&cs->lock);
    return p;
}

void clients_admit(struct clients *cs, bool admits)
{
    pthread_mutex_lock(&cs->lock);
    cs->is_closed = !admits;
    LIST_FOREACH (it, tmp, &cs->all)
        if (cs->is_closed)
            end_client(LIST_ENTRY(it, struct client, node));
    pthread_mutex_unlock(&cs->lock);
}

void clients_remove(struct client *p)
{
    struct clients *cs;

    if (p == NULL)
        return;
    cs = p->home;
    pthread_mutex_lock(&cs->lock);
    list_remove(&p->node);
    if (!p->is_ending)
        cs->len--;
    pthread_mutex_unlock(&cs->lock);
    free(p);
}

struct api *client_api(const struct client *p)
{
    return p->home->api;
}

bool client_is_own(struct client *p, struct accounts *accounts)
{
    if (p == NULL)
        return false;
    if (p->account == ACCOUNT_UNKNOWN)
        p->account = accounts_find(accounts, p->fd);
    return p->account == ACCOUNT_OWN;
}

/* ---- the states of a client ---------------------------------------------*/

void client_has_target(struct client *p)
{
    if (p == NULL)
        return;
    pthread_mutex_lock(&p->home->lock);
    p->has_target = true;
    pthread_mutex_unlock(&p->home->lock);
}

bool client_has_headers(struct client *p)
{
    bool has_room;

    if (p == NULL)
        return true;
    pthread_mutex_lock(&p->home->lock);
    p->waiting_since = 0;
    has_room = !p->is_surplus;
    pthread_mutex_unlock(&p->home->lock);
    return has_room;
}

void client_takes_body(struct client *p, bool takes)
{
    if (p == NULL)
        return;
    pthread_mutex_lock(&p->home->lock);
    p->takes_body = takes;
    pthread_mutex_unlock(&p->home->lock);
}

void client_watch_login(struct client *p, const struct addr *listen,
                        const struct caller *who)
{
    if (p == NULL)
        return;
    pthread_mutex_lock(&p->home->lock);
    p->listen = who != NULL ? listen : NULL;
    if (who != NULL)
        p->caller = *who;
    pthread_mutex_unlock(&p->home->lock);
}

void client_owes_body(struct client *p)
{
    if (p == NULL)
        return;
    pthread_mutex_lock(&p->home->lock);
    p->waiting_since = p->is_ending ? 0 : clock_mono_ms();
    pthread_mutex_unlock(&p->home->lock);
}

void client_waits(struct client *p)
{
    if (p == NULL)
        return;
    pthread_mutex_lock(&p->home->lock);
    p->waiting_since = p->is_ending ? 0 : clock_mono_ms();
    p->has_target = false;
    p->takes_body = false;
    p->listen = NULL;
    pthread_mutex_unlock(&p->home->lock);
}

bool client_may_have_call(const struct client *p)
{
    bool has_call;

    if (p == NULL)
        return true;
    pthread_mutex_lock(&p->home->lock);
    has_call = p->has_target;
    pthread_mutex_unlock(&p->home->lock);
    return has_call;
}

/* ---- sweeping -----------------------------------------------------------*/

static void give_up(struct client *p)
{
    static const char answer[] = "HTTP/1.1 408 Request Timeout\r\n"
                                 "Content-Length: 0\r\n"
                                 "Connection: close\r\n\r\n";

    /* libmicrohttpd writes nothing before it has all headers, so the two do
     * not meet. */
    if (p->has_target) {
        (void)!send(p->fd, answer, sizeof answer - 1,
                    MSG_DONTWAIT | MSG_NOSIGNAL);
        atomic_fetch_add(&p->home->stats->header_timeouts, 1);
    }
    end_client(p);
}

/* Has the client closed, and is all read that it sent? */
static bool has_gone(const struct client *p)
{
    struct pollfd fd = {.fd = p->fd, .events = POLLRDHUP};
    int unread = 0;

    return poll(&fd, 1, 0) == 1 &&
           (fd.revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0 &&
           ioctl(p->fd, FIONREAD, &unread) == 0 && unread == 0;
}

/* The timeout of libmicrohttpd restarts with every byte, so a client could hold a
 * connection without end by one byte a minute. And the system tells it only once that
 * a client has gone; if it misses that, a part of an upload would stay until the
 * timeout. */
void clients_sweep(struct clients *cs)
{
    uint64_t now = clock_mono_ms();
    uint64_t limit = cs->config->http_idle_timeout_ms;

    pthread_mutex_lock(&cs->lock);
    LIST_FOREACH (it, tmp, &cs->all) {
        struct client *p = LIST_ENTRY(it, struct client, node);

        if (p->waiting_since != 0 && p->waiting_since + limit < now)
            give_up(p);
        else if (p->takes_body && has_gone(p))
            end_client(p);
    }
    pthread_mutex_unlock(&cs->lock);
}

void clients_check_logins(struct clients *cs)
{
    pthread_mutex_lock(&cs->lock);
    LIST_FOREACH (it, tmp, &cs->all) {
        struct client *p = LIST_ENTRY(it, struct client, node);

        if (p->listen != NULL && !p->is_ending &&
            !api_context(cs->api)->hooks->login_is_valid(cs->api, p->listen,
                                                         &p->caller))
            end_client(p);
    }
    pthread_mutex_unlock(&cs->lock);
}

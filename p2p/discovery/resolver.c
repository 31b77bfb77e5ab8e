/* c-ares 1.34 deprecates functions whose replacements 1.18 lacks. Its header
 * reads this macro. */
#define CARES_NO_DEPRECATED

#include <ares.h>
#include <assert.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <uv.h>

#include "base/buf.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "base/thread.h"
#include "discovery/resolver.h"

/* c-ares asks, libuv watches its sockets.
 *
 * 1. A look-up goes to c-ares, which may answer at once (a file of hosts, no
 *    socket to be had); what it says is copied into the look-up.
 * 2. The look-up waits in `ended` for a deferral, which calls back. So nobody
 *    is called inside his own call, nor from the depths of c-ares, where the
 *    channel may not be touched.
 * 3. c-ares tells which sockets it waits for (on_socket) and how long at most
 *    (ares_timeout): a uv_poll each, and one timer.
 *
 * A channel knows the servers that /etc/resolv.conf named when it was made. It
 * is made anew when it is old and nothing is under way. */

#define TRY_MS 1500 /* the first wait for a server; each further is longer */
#define TRIES 3
#define CHANNEL_MS 60000
#define MAX_POLL_MS 1000
#define EDNS_BYTES 1232 /* fits every path; longer answers come by TCP */

#define CLASS_IN 1
#define TYPE_TXT 16

struct name_lookup {
    struct list node; /* in `ended`, once there is an answer */
    struct resolver *r;
    resolver_host_fn *host_done; /* one of the two */
    resolver_txt_fn *txt_done;
    void *arg;
    enum err status;
    size_t addrs_len;
    struct addr addrs[RESOLVER_MAX_ADDRS];
    uint8_t *answer;
    size_t answer_len;
};

/* One socket of c-ares. */
struct name_watch {
    struct list node;
    struct resolver *r;
    ares_socket_t fd;
    uv_poll_t poll;
};

struct resolver {
    struct loop *loop;
    char *servers; /* as c-ares reads them; NULL: those of the system */
    int try_ms;
    ares_channel channel; /* NULL until it is needed */
    uint64_t channel_ms;  /* when it was made */
    size_t asked;         /* look-ups that c-ares has */
    struct list watches;
    struct list ended;
    struct timer *timer;
    struct defer tell;
    bool is_closing;
};

bool resolver_name_is_valid(const char *name)
{
    size_t len = strlen(name), label = 0;

    if (len == 0 || len >= RESOLVER_NAME_SIZE)
        return false;
    for (size_t i = 0; i < len; i++) {
        char c = name[i];
        bool is_good = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                       (c >= '0' && c <= '9') || c == '-' || c == '_';

        if (c == '.' ? label == 0 : !is_good || label == 63)
            return false;
        label = c == '.' ? 0 : label + 1;
    }
    return true;
}

static enum err err_from_ares(int status)
{
    switch (status) {
    case ARES_SUCCESS:
        return ERR_OK;
    case ARES_ENODATA:
    case ARES_ENOTFOUND:
    case ARES_ENONAME:
        return ERR_NOT_FOUND;
    case ARES_ETIMEOUT:
        return ERR_TIMEOUT;
    case ARES_EFORMERR:
    case ARES_EBADRESP:
    case ARES_EBADNAME:
        return ERR_PROTO;
    case ARES_ESERVFAIL:
    case ARES_EREFUSED:
    case ARES_ENOTIMP:
        return ERR_REFUSED;
    case ARES_ENOMEM:
        return ERR_NOMEM;
    case ARES_EDESTRUCTION:
    case ARES_ECANCELLED:
        return ERR_CANCELLED;
    default:
        return ERR_UNREACHABLE;
    }
}

const char *resolver_text(enum err status)
{
    switch (status) {
    case ERR_NOT_FOUND:
        return "no such name";
    case ERR_TIMEOUT:
        return "no DNS server responded in time";
    case ERR_UNREACHABLE:
    case ERR_REFUSED:
        return "every DNS server refused or failed the query";
    case ERR_PROTO:
        return "the DNS server's response is malformed";
    default:
        return err_text(status);
    }
}

/* ---- sockets and time ---- */

static void set_timer(struct resolver *r)
{
    struct timeval tv, *wait;
    uint64_t ms = MAX_POLL_MS;

    if (r->asked == 0) {
        timer_stop(r->timer);
        return;
    }
    wait = ares_timeout(r->channel, NULL, &tv);
    if (wait != NULL && wait->tv_sec == 0)
        ms = (uint64_t)wait->tv_usec / 1000 + 1;
    timer_start(r->timer, ms);
}

static void on_timer(struct timer *t, void *arg)
{
    struct resolver *r = arg;

    (void)t;
    ares_process_fd(r->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
    set_timer(r);
}

static void on_poll(uv_poll_t *h, int status, int events)
{
    struct name_watch *w = h->data;
    struct resolver *r = w->r;
    ares_socket_t fd = w->fd; /* `w` may go meanwhile */

    /* On an error c-ares is to try, and to find out itself. */
    if (status < 0)
        events = UV_READABLE | UV_WRITABLE;
    ares_process_fd(r->channel,
                    (events & UV_READABLE) != 0 ? fd : ARES_SOCKET_BAD,
                    (events & UV_WRITABLE) != 0 ? fd : ARES_SOCKET_BAD);
    set_timer(r);
}

static void on_watch_closed(uv_handle_t *h)
{
    free(h->data);
}

static struct name_watch *find_watch(struct resolver *r, ares_socket_t fd)
{
    LIST_FOREACH (it, tmp, &r->watches) {
        struct name_watch *w = LIST_ENTRY(it, struct name_watch, node);

        if (w->fd == fd)
            return w;
    }
    return NULL;
}

static struct name_watch *new_watch(struct resolver *r, ares_socket_t fd)
{
    struct name_watch *w = calloc(1, sizeof *w);

    if (w == NULL)
        return NULL;
    if (uv_poll_init_socket(loop_uv(r->loop), &w->poll, fd) != 0) {
        free(w);
        return NULL;
    }
    w->poll.data = w;
    w->r = r;
    w->fd = fd;
    list_push_back(&r->watches, &w->node);
    return w;
}

/* c-ares waits for other events than before; for none: it closes the socket.
 * One that cannot be watched costs its question a timeout. */
static void on_socket(void *arg, ares_socket_t fd, int readable, int writable)
{
    struct resolver *r = arg;
    struct name_watch *w = find_watch(r, fd);

    if (readable == 0 && writable == 0) {
        if (w == NULL)
            return;
        list_remove(&w->node);
        uv_close((uv_handle_t *)&w->poll, on_watch_closed);
        return;
    }
    if (w == NULL)
        w = new_watch(r, fd);
    if (w != NULL)
        uv_poll_start(&w->poll,
                      (readable != 0 ? UV_READABLE : 0) |
                          (writable != 0 ? UV_WRITABLE : 0),
                      on_poll);
}

/* ---- the channel ---- */

static void drop_channel(struct resolver *r)
{
    if (r->channel != NULL)
        ares_destroy(r->channel);
    r->channel = NULL;
    assert(list_is_empty(&r->watches));
}

static enum err make_channel(struct resolver *r)
{
    struct ares_options options = {
        .flags = ARES_FLAG_EDNS,
        .timeout = r->try_ms,
        .tries = TRIES,
        .ednspsz = EDNS_BYTES,
        .sock_state_cb = on_socket,
        .sock_state_cb_data = r,
    };
    int mask = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES |
               ARES_OPT_EDNSPSZ | ARES_OPT_SOCK_STATE_CB;
    int rc;

#ifdef ARES_OPT_QUERY_CACHE
    /* The default cache keeps an empty response regardless of its TTL, and so hides a name's new
     * address. `qcache_max_ttl` is 0, which disables that cache. */
    mask |= ARES_OPT_QUERY_CACHE;
#endif
    rc = ares_init_options(&r->channel, &options, mask);
    if (rc != ARES_SUCCESS) {
        r->channel = NULL;
        return err_from_ares(rc);
    }
    if (r->servers != NULL)
        rc = ares_set_servers_ports_csv(r->channel, r->servers);
    if (rc != ARES_SUCCESS) {
        drop_channel(r);
        return err_from_ares(rc);
    }
    r->channel_ms = loop_now_ms(r->loop);
    return ERR_OK;
}

static enum err need_channel(struct resolver *r)
{
    uint64_t age = loop_now_ms(r->loop) - r->channel_ms;

    if (r->channel != NULL && r->asked == 0 && age >= CHANNEL_MS)
        drop_channel(r);
    return r->channel != NULL ? ERR_OK : make_channel(r);
}

/* ---- look-ups ---- */

static void free_lookup(struct name_lookup *l)
{
    free(l->answer);
    free(l);
}

static void tell_ended(struct defer *d)
{
    struct resolver *r = LIST_ENTRY(d, struct resolver, tell);
    struct list *it, ended;

    /* Those that end meanwhile are told of in the next round. */
    list_init(&ended);
    list_splice_back(&ended, &r->ended);
    while ((it = list_pop_front(&ended)) != NULL) {
        struct name_lookup *l = LIST_ENTRY(it, struct name_lookup, node);

        if (l->host_done != NULL)
            l->host_done(l->status, l->addrs, l->addrs_len, l->arg);
        else
            l->txt_done(l->status, l->answer, l->answer_len, l->arg);
        free_lookup(l);
    }
}

static void end_lookup(struct name_lookup *l, enum err status)
{
    struct resolver *r = l->r;

    assert(r->asked > 0);
    r->asked--;
    if (r->is_closing) {
        free_lookup(l);
        return;
    }
    l->status = status;
    list_push_back(&r->ended, &l->node);
    loop_defer(r->loop, &r->tell);
}

static void on_txt(void *arg, int status, int timeouts, unsigned char *answer,
                   int len)
{
    struct name_lookup *l = arg;
    enum err e = err_from_ares(status);

    (void)timeouts;
    if (e == ERR_OK && len > 0) {
        l->answer = malloc((size_t)len);
        if (l->answer == NULL) {
            e = ERR_NOMEM;
        } else {
            memcpy(l->answer, answer, (size_t)len);
            l->answer_len = (size_t)len;
        }
    }
    end_lookup(l, e);
}

static void on_host(void *arg, int status, int timeouts,
                    struct ares_addrinfo *res)
{
    struct name_lookup *l = arg;
    enum err e = err_from_ares(status);

    (void)timeouts;
    for (struct ares_addrinfo_node *n = res != NULL ? res->nodes : NULL;
         n != NULL && l->addrs_len < RESOLVER_MAX_ADDRS; n = n->ai_next)
        if (addr_from_sockaddr(n->ai_addr, &l->addrs[l->addrs_len]) == ERR_OK)
            l->addrs_len++;
    if (res != NULL)
        ares_freeaddrinfo(res);
    if (e == ERR_OK && l->addrs_len == 0)
        e = ERR_NOT_FOUND;
    end_lookup(l, e);
}

static enum err new_lookup(struct resolver *r, void *arg,
                           struct name_lookup **out)
{
    struct name_lookup *l;
    enum err e = need_channel(r);

    if (e != ERR_OK)
        return e;
    l = calloc(1, sizeof *l);
    if (l == NULL)
        return ERR_NOMEM;
    l->r = r;
    l->arg = arg;
    r->asked++;
    *out = l;
    return ERR_OK;
}

enum err resolver_host(struct resolver *r, const char *name,
                       resolver_host_fn *done, void *arg)
{
    struct ares_addrinfo_hints hints = {.ai_family = AF_UNSPEC,
                                        .ai_flags = ARES_AI_NOSORT};
    struct name_lookup *l;
    enum err e = new_lookup(r, arg, &l);

    if (e != ERR_OK)
        return e;
    l->host_done = done;
    ares_getaddrinfo(r->channel, name, NULL, &hints, on_host, l);
    set_timer(r);
    return ERR_OK;
}

enum err resolver_txt(struct resolver *r, const char *name,
                      resolver_txt_fn *done, void *arg)
{
    struct name_lookup *l;
    enum err e = new_lookup(r, arg, &l);

    if (e != ERR_OK)
        return e;
    l->txt_done = done;
    ares_query(r->channel, name, CLASS_IN, TYPE_TXT, on_txt, l);
    set_timer(r);
    return ERR_OK;
}

/* ---- beginning and end ---- */

static enum err write_servers(struct resolver *r, const struct addr *servers,
                              size_t len)
{
    char text[ADDR_TEXT_SIZE];
    struct buf b;
    enum err e = ERR_OK;

    buf_init(&b, (len + 1) * sizeof text);
    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        addr_format(&servers[i], text);
        e = buf_printf(&b, "%s%s", i > 0 ? "," : "", text);
    }
    if (e == ERR_OK)
        e = buf_add_u8(&b, '\0');
    if (e != ERR_OK) {
        buf_clear(&b);
        return e;
    }
    r->servers = (char *)b.ptr;
    return ERR_OK;
}

enum err resolver_new(const struct resolver_config *cfg, struct resolver **out)
{
    struct resolver *r = calloc(1, sizeof *r);
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    r->loop = cfg->loop;
    r->try_ms = cfg->try_ms > 0 ? (int)cfg->try_ms : TRY_MS;
    r->tell.fn = tell_ended;
    list_init(&r->watches);
    list_init(&r->ended);
    e = timer_new(r->loop, on_timer, r, &r->timer);
    if (e == ERR_OK && cfg->servers_len > 0)
        e = write_servers(r, cfg->servers, cfg->servers_len);
    if (e != ERR_OK) {
        resolver_free(r);
        return e;
    }
    *out = r;
    return ERR_OK;
}

void resolver_free(struct resolver *r)
{
    struct list *it;

    if (r == NULL)
        return;
    r->is_closing = true;
    drop_channel(r);
    assert(r->asked == 0);
    while ((it = list_pop_front(&r->ended)) != NULL)
        free_lookup(LIST_ENTRY(it, struct name_lookup, node));
    loop_defer_cancel(&r->tell);
    timer_free(r->timer);
    free(r->servers);
    free(r);
}

struct host_job {
    struct list node; /* names.jobs */
    struct mail mail;
    char name[RESOLVER_NAME_SIZE];
    enum err status;
    struct addr addrs[RESOLVER_MAX_ADDRS];
    size_t len;
    resolver_host_fn *done;
    void *arg;
};

/* What the loop and the thread share; the last of them frees it. */
struct names {
    pthread_mutex_t lock;
    struct list jobs;
    struct mailbox *to; /* NULL: the loop has left */
    bool is_running;    /* the thread */
};

struct system_resolver {
    struct names *names;
    struct mailbox *answers;
    bool is_closing;
};

/* ---- the thread ---------------------------------------------------------*/

static enum err err_from_gai(int rc)
{
    switch (rc) {
    case 0:
        return ERR_OK;
    case EAI_AGAIN:
        return ERR_TIMEOUT;
    case EAI_MEMORY:
        return ERR_NOMEM;
    default:
        return ERR_NOT_FOUND;
    }
}

static void ask_system(struct host_job *j)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_DGRAM};
    struct addrinfo *res = NULL;

    j->status = err_from_gai(getaddrinfo(j->name, NULL, &hints, &res));
    if (j->status != ERR_OK)
        return;
    for (const struct addrinfo *a = res;
         a != NULL && j->len < RESOLVER_MAX_ADDRS; a = a->ai_next)
        if (addr_from_sockaddr(a->ai_addr, &j->addrs[j->len]) == ERR_OK)
            j->len++;
    freeaddrinfo(res);
    if (j->len == 0)
        j->status = ERR_NOT_FOUND;
}

static void free_names(struct names *n)
{
    pthread_mutex_destroy(&n->lock);
    free(n);
}

/* Under the lock; the thread ends when there is none. */
static struct host_job *next_job(struct names *n)
{
    struct list *it = n->to != NULL ? list_pop_front(&n->jobs) : NULL;

    n->is_running = it != NULL;
    return it != NULL ? LIST_ENTRY(it, struct host_job, node) : NULL;
}

static void *run(void *arg)
{
    struct names *n = arg;
    struct host_job *j;
    bool is_last;

    pthread_mutex_lock(&n->lock);
    while ((j = next_job(n)) != NULL) {
        pthread_mutex_unlock(&n->lock);
        ask_system(j);
        pthread_mutex_lock(&n->lock);
        if (n->to != NULL)
            mailbox_post(n->to, &j->mail);
        else
            free(j);
    }
    is_last = n->to == NULL;
    pthread_mutex_unlock(&n->lock);
    if (is_last)
        free_names(n);
    return NULL;
}

/* Signals are for the main thread. */
static enum err start(struct names *n)
{
    n->is_running = thread_create_masked(NULL, run, n) == 0;
    return n->is_running ? ERR_OK : ERR_LIMIT;
}

/* ---- the loop -----------------------------------------------------------*/

static void on_answer(struct mail *m, void *arg)
{
    struct host_job *j = LIST_ENTRY(m, struct host_job, mail);
    const struct system_resolver *h = arg;

    if (!h->is_closing)
        j->done(j->status, j->addrs, j->len, j->arg);
    free(j);
}

enum err system_resolver_look_up(struct system_resolver *h, const char *name,
                                 resolver_host_fn *done, void *arg)
{
    struct names *n = h->names;
    struct host_job *j = calloc(1, sizeof *j);
    enum err e = ERR_OK;

    if (j == NULL)
        return ERR_NOMEM;
    snprintf(j->name, sizeof j->name, "%s", name);
    j->done = done;
    j->arg = arg;
    pthread_mutex_lock(&n->lock);
    if (!n->is_running)
        e = start(n);
    if (e == ERR_OK)
        list_push_back(&n->jobs, &j->node);
    pthread_mutex_unlock(&n->lock);
    if (e != ERR_OK)
        free(j);
    return e;
}

enum err system_resolver_new(struct loop *loop, struct system_resolver **out)
{
    struct system_resolver *h = calloc(1, sizeof *h);
    struct names *n = calloc(1, sizeof *n);
    enum err e = ERR_NOMEM;

    if (h != NULL && n != NULL)
        e = mailbox_new_loop(loop, on_answer, h, &h->answers);
    if (e != ERR_OK) {
        free(h);
        free(n);
        return e;
    }
    pthread_mutex_init(&n->lock, NULL);
    list_init(&n->jobs);
    n->to = h->answers;
    h->names = n;
    *out = h;
    return ERR_OK;
}

void system_resolver_free(struct system_resolver *h)
{
    struct names *n;
    struct list *it;
    bool is_last;

    if (h == NULL)
        return;
    n = h->names;
    pthread_mutex_lock(&n->lock);
    n->to = NULL;
    while ((it = list_pop_front(&n->jobs)) != NULL)
        free(LIST_ENTRY(it, struct host_job, node));
    is_last = !n->is_running;
    pthread_mutex_unlock(&n->lock);
    if (is_last)
        free_names(n);
    h->is_closing = true;
    (void)mailbox_drain(h->answers);
    mailbox_free(h->answers);
    free(h);
}

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/loop.h"
#include "discovery/avahi.h"
#include "discovery/discovery.h"

/* The source mdns: DNS-SD by Avahi. The half on the loop.
 *
 * It starts the thread that speaks to avahi-daemon (avahi.h), hands it
 * what we announce, and hands the host what it says. When the thread cannot be
 * started, that is tried again. When the thread has been in one call for long,
 * the daemon hangs, and we say so without waiting for the end of the call.
 *
 * Closing cuts the link and lets the thread go: as soon as it is out of its call
 * it frees its client, which withdraws our entry. When the process ends before,
 * the kernel closes the connection, and the daemon withdraws the entry for that
 * reason. */
#define LOOK_EVERY_MS 2000
#define HANGS_MS 3000
#define DAEMON_PATH "/usr/sbin/avahi-daemon"

struct avahi_source {
    struct source_host *host;
    const struct discovery_config *cfg; /* borrowed: the host's copy */
    struct avahi_link *link;            /* NULL: no thread */
    struct timer *timer;
    bool has_hung;
    bool has_run;     /* the daemon has answered at some time */
    bool is_lost;     /* its end has been reported */
    size_t addrs_len; /* what we announce, for a thread that starts later */
    struct addr addrs[NODE_ADDR_MAX];
};

/* Avahi is optional. Its absence is a fault only if the daemon has run and is still
 * installed, and then one fault, however often the thread looks for it. */
static void on_absent(struct avahi_source *s, const struct avahi_news *n)
{
    if (!s->has_run || access(DAEMON_PATH, F_OK) != 0) {
        s->has_run = false;
        source_unavailable(s->host, "avahi-daemon");
    } else if (!s->is_lost) {
        s->is_lost = true;
        source_failed(s->host, n->why, "%s", n->text);
    }
}

static void on_news(struct avahi_source *s, const struct avahi_news *n)
{
    for (unsigned i = 0; i < n->runs; i++)
        source_ran(s->host);
    if (n->state == DISCOVERY_RUNNING) {
        s->has_run = true;
        s->is_lost = false;
        source_running(s->host);
    } else if (n->state == DISCOVERY_FAILED && n->is_absent) {
        on_absent(s, n);
    } else if (n->state == DISCOVERY_FAILED) {
        source_failed(s->host, n->why, "%s", n->text);
    }
    if (n->has_announced)
        source_announced(s->host, n->is_announced);
    for (size_t f = 0; f < DISCOVERY_FAULT_COUNT; f++) {
        bool has_text = n->fault_text[0] != '\0' && n->last == f;

        for (unsigned i = 0; i < n->faults[f]; i++)
            source_fault(s->host, (enum discovery_fault)f,
                         has_text ? "%s" : NULL, n->fault_text);
    }
}

static void on_word(const struct avahi_word *w, void *arg)
{
    struct avahi_source *s = arg;

    switch (w->kind) {
    case AVAHI_SEEN:
        source_seen(s->host, &w->seen.node, w->seen.name, w->seen.version, 0);
        break;
    case AVAHI_LOST:
        source_lost(s->host, &w->lost);
        break;
    case AVAHI_NEWS:
        on_news(s, &w->news);
        break;
    }
}

static enum err order(struct avahi_source *s)
{
    struct avahi_order *o;

    if (s->link == NULL)
        return ERR_OK;
    o = calloc(1, sizeof *o);
    if (o == NULL)
        return ERR_NOMEM;
    o->len = s->addrs_len;
    memcpy(o->addrs, s->addrs, sizeof o->addrs);
    avahi_link_order(s->link, o);
    return ERR_OK;
}

static enum err start(struct avahi_source *s)
{
    struct avahi_link *link;
    enum err e = avahi_link_new(s->cfg->loop, on_word, s, &link);

    if (e != ERR_OK)
        return e;
    e = avahi_half_start(link, s->cfg);
    if (e != ERR_OK) {
        avahi_link_unref(link);
        avahi_link_close(link);
        return e;
    }
    s->link = link;
    return order(s);
}

static void try_start(struct avahi_source *s)
{
    enum err e = start(s);

    if (e != ERR_OK)
        source_failed(s->host, DISCOVERY_FAULT_LIMIT,
                      "cannot start the thread for avahi-daemon: %s; free "
                      "memory or raise the resource limits of the process",
                      err_text(e));
}

static void on_timer(struct timer *t, void *arg)
{
    struct avahi_source *s = arg;
    bool hangs;

    (void)t;
    if (s->link == NULL) {
        try_start(s);
        return;
    }
    hangs = avahi_link_busy_ms(s->link) > HANGS_MS;
    if (hangs && !s->has_hung)
        source_failed(s->host, DISCOVERY_FAULT_TIMEOUT,
                      "avahi-daemon does not respond; restart it, or set "
                      "discovery.mdns.enabled=false");
    s->has_hung = hangs;
}

static void avahi_announce(void *self, const struct addr *addrs, size_t len)
{
    struct avahi_source *s = self;

    s->addrs_len = len < NODE_ADDR_MAX ? len : NODE_ADDR_MAX;
    if (s->addrs_len > 0)
        memcpy(s->addrs, addrs, s->addrs_len * sizeof s->addrs[0]);
    if (order(s) != ERR_OK)
        source_fault(s->host, DISCOVERY_FAULT_LIMIT,
                     "cannot announce this node's addresses: out of memory");
}

static void avahi_close(void *self)
{
    struct avahi_source *s = self;

    if (s->link != NULL)
        avahi_link_close(s->link);
    timer_free(s->timer);
    free(s);
}

static void *avahi_open(struct source_host *host,
                        const struct discovery_config *cfg)
{
    struct avahi_source *s = calloc(1, sizeof *s);

    if (s == NULL)
        return NULL;
    s->host = host;
    s->cfg = cfg;
    if (timer_new(cfg->loop, on_timer, s, &s->timer) != ERR_OK) {
        avahi_close(s);
        return NULL;
    }
    timer_start_repeat(s->timer, LOOK_EVERY_MS);
    try_start(s);
    return s;
}

const struct source_ops avahi_source = {
    .kind = DISCOVERY_MDNS,
    .open = avahi_open,
    .close = avahi_close,
    .announce = avahi_announce,
};

struct avahi_link {
    struct mailbox *to_thread;
    int wake_fd; /* the thread waits in poll(), not at its mailbox */
    avahi_word_fn *fn;
    void *arg;

    pthread_mutex_t lock;    /* guards what follows */
    struct mailbox *to_loop; /* NULL: the loop does not listen any more */
    unsigned holders;
    size_t words;           /* under way to the loop */
    bool is_thirsty;        /* the thread waits for room */
    uint64_t busy_since_ms; /* 0: not busy */
};

static void wake(struct avahi_link *k)
{
    uint64_t one = 1;
    ssize_t n;

    /* Full means that it will wake anyway. */
    do
        n = write(k->wake_fd, &one, sizeof one);
    while (n < 0 && errno == EINTR);
}

static void free_orders(struct mail *m)
{
    struct mail *next;

    for (; m != NULL; m = next) {
        next = m->next;
        free(LIST_ENTRY(m, struct avahi_order, mail));
    }
}

void avahi_link_unref(struct avahi_link *k)
{
    unsigned left;

    pthread_mutex_lock(&k->lock);
    left = --k->holders;
    pthread_mutex_unlock(&k->lock);
    if (left > 0)
        return;
    assert(k->to_loop == NULL);
    free_orders(mailbox_wait(k->to_thread, 0));
    mailbox_free(k->to_thread);
    close(k->wake_fd);
    pthread_mutex_destroy(&k->lock);
    free(k);
}

/* ---- loop ---- */

static void on_mail(struct mail *m, void *arg)
{
    struct avahi_word *w = LIST_ENTRY(m, struct avahi_word, mail);
    struct avahi_link *k = arg;
    bool is_thirsty;

    pthread_mutex_lock(&k->lock);
    k->words--;
    is_thirsty = k->is_thirsty;
    k->is_thirsty = false;
    pthread_mutex_unlock(&k->lock);
    if (is_thirsty)
        wake(k);
    if (k->fn != NULL)
        k->fn(w, k->arg);
    free(w);
}

enum err avahi_link_new(struct loop *l, avahi_word_fn *fn, void *arg,
                        struct avahi_link **out)
{
    struct avahi_link *k = calloc(1, sizeof *k);
    enum err e;

    if (k == NULL)
        return ERR_NOMEM;
    k->fn = fn;
    k->arg = arg;
    k->holders = 2;
    k->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (k->wake_fd < 0) {
        free(k);
        return ERR_LIMIT;
    }
    pthread_mutex_init(&k->lock, NULL);
    e = mailbox_new_thread(&k->to_thread);
    if (e == ERR_OK)
        e = mailbox_new_loop(l, on_mail, k, &k->to_loop);
    if (e != ERR_OK) {
        mailbox_free(k->to_thread);
        close(k->wake_fd);
        pthread_mutex_destroy(&k->lock);
        free(k);
        return e;
    }
    *out = k;
    return ERR_OK;
}

void avahi_link_order(struct avahi_link *k, struct avahi_order *o)
{
    mailbox_post(k->to_thread, &o->mail);
    wake(k);
}

void avahi_link_close(struct avahi_link *k)
{
    struct mailbox *mb = k->to_loop;

    pthread_mutex_lock(&k->lock);
    k->to_loop = NULL; /* nobody posts from here on */
    pthread_mutex_unlock(&k->lock);
    k->fn = NULL;
    mailbox_drain(mb);
    mailbox_free(mb);
    wake(k);
    avahi_link_unref(k);
}

uint64_t avahi_link_busy_ms(struct avahi_link *k)
{
    uint64_t since;

    pthread_mutex_lock(&k->lock);
    since = k->busy_since_ms;
    pthread_mutex_unlock(&k->lock);
    return since == 0 ? 0 : clock_mono_ms() - since;
}

/* ---- thread ---- */

bool avahi_link_tell(struct avahi_link *k, struct avahi_word *w)
{
    bool is_closed, has_room;

    pthread_mutex_lock(&k->lock);
    is_closed = k->to_loop == NULL;
    has_room = k->words < AVAHI_LINK_WORDS;
    if (!is_closed && has_room) {
        k->words++;
        mailbox_post(k->to_loop, &w->mail);
    } else {
        k->is_thirsty = true;
    }
    pthread_mutex_unlock(&k->lock);
    if (is_closed)
        free(w);
    return is_closed || has_room;
}

int avahi_link_fd(const struct avahi_link *k)
{
    return k->wake_fd;
}

struct mail *avahi_link_orders(struct avahi_link *k, bool *stop)
{
    uint64_t count;
    ssize_t n;

    /* Before the rest is looked at: what comes later wakes anew. */
    do
        n = read(k->wake_fd, &count, sizeof count);
    while (n < 0 && errno == EINTR);
    pthread_mutex_lock(&k->lock);
    *stop = k->to_loop == NULL;
    pthread_mutex_unlock(&k->lock);
    return mailbox_wait(k->to_thread, 0);
}

void avahi_link_set_busy(struct avahi_link *k, bool is_busy)
{
    uint64_t now = clock_mono_ms();

    pthread_mutex_lock(&k->lock);
    k->busy_since_ms = is_busy ? now : 0;
    pthread_mutex_unlock(&k->lock);
}

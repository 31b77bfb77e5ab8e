#include "quic/threads.h"

#include <stdio.h>

#include "base/log.h"
#include "base/minmax.h"
#include "base/resources.h"
#include "base/thread.h"
#include "quic/offload.h"
#include "quic/run.h"

/* A connection counts as load for this long after bulk traffic. */
#define ACTIVE_MS 500
#define DEFAULT_THREADS_MAX 8
#define STEERINGS_PER_S 100
/* Bytes in transit between threads; further datagrams are lost. */
#define FORWARDED_MAX (16u << 20)
#define SPARE_RUNS_PER_THREAD 6
#define SPARE_RUNS_MS 2000 /* unused runs are freed after this time */

struct quic_threads {
    struct quic *parent;
    struct mailbox *inbox; /* struct quic_task, for the parent */
    struct timer *trim;
    struct quic_thread at[QUIC_MAX_THREADS];
    size_t len, max;
    /* Known to the kernel, oldest first. */
    struct quic_cid_key steered[UDP_MAX_RULES];
    size_t steered_len;
    struct rate steerings;

    pthread_mutex_t lock; /* guards the rest */
    struct map routes;    /* struct quic_cid_key -> struct quic_thread */
    size_t forwarded_bytes;
    struct list spare_runs;
    size_t spare_runs_len;
    bool is_stopping;
};

/* ---- routes -------------------------------------------------------------*/

enum err thread_add_route(struct quic_thread *t, struct quic_cid_key key)
{
    enum err e;

    pthread_mutex_lock(&t->all->lock);
    e = map_set(&t->all->routes, &key, t);
    pthread_mutex_unlock(&t->all->lock);
    return e;
}

void thread_remove_route(struct quic_thread *t, struct quic_cid_key key)
{
    pthread_mutex_lock(&t->all->lock);
    if (map_get(&t->all->routes, &key) == t)
        map_remove(&t->all->routes, &key);
    pthread_mutex_unlock(&t->all->lock);
}

static struct quic_thread *find_route(struct quic_threads *all,
                                      struct quic_cid_key key)
{
    struct quic_thread *t;

    pthread_mutex_lock(&all->lock);
    t = map_get(&all->routes, &key);
    pthread_mutex_unlock(&all->lock);
    return t;
}

/* Give the kernel a rule for each steered id, and forget the ids that have been retired. */
static enum err install_rules(struct quic_threads *all)
{
    struct udp_rule rules[UDP_MAX_RULES];
    size_t len = 0;
    enum err e = ERR_OK;

    for (size_t i = 0; i < all->steered_len; i++) {
        struct quic_cid_key id = all->steered[i];
        const struct quic_thread *t = find_route(all, id);

        if (t == NULL)
            continue;
        memcpy(rules[len].prefix, id.bytes, sizeof rules[len].prefix);
        rules[len].socket = (uint32_t)(t - all->at) + 1;
        all->steered[len++] = id;
    }
    all->steered_len = len;
    for (size_t i = 0; e == ERR_OK && i < all->parent->sockets_len; i++)
        e = udp_steer(all->parent->sockets[i], rules, len);
    return e;
}

/* A peer uses one of a connection's ids at a time, so an id gets its rule when it is first seen. */
static void steer(struct quic_threads *all, struct quic_cid_key id,
                  uint64_t now_ns)
{
    for (size_t i = 0; i < all->steered_len; i++)
        if (memcmp(&all->steered[i], &id, sizeof id) == 0)
            return;
    if (!rate_take(&all->steerings, STEERINGS_PER_S, now_ns))
        return;
    if (all->steered_len == UDP_MAX_RULES)
        memmove(all->steered, all->steered + 1, --all->steered_len * sizeof id);
    all->steered[all->steered_len++] = id;
    if (install_rules(all) != ERR_OK)
        all->steered_len = 0;
}

/* ---- forwarded datagrams ------------------------------------------------*/

struct forwarded {
    struct quic_task task;
    struct quic *to;
    void (*handle)(struct quic *q, const struct quic_datagram *d);
    struct quic_datagram d;
    uint8_t bytes[];
};

static void on_forwarded(struct quic_task *task)
{
    struct forwarded *f = LIST_ENTRY(task, struct forwarded, task);
    struct quic_threads *all = f->to->threads;
    bool is_stopping;

    pthread_mutex_lock(&all->lock);
    all->forwarded_bytes -= sizeof *f + f->d.len;
    is_stopping = all->is_stopping;
    pthread_mutex_unlock(&all->lock);
    if (!is_stopping)
        f->handle(f->to, &f->d);
    free(f);
}

/* Run `handle` with a copy of `d` on the thread of `to`. Returns false if the datagram is lost. */
static bool forward(struct quic *to, const struct quic_datagram *d,
                    void (*handle)(struct quic *, const struct quic_datagram *))
{
    struct quic_threads *all = to->threads;
    struct forwarded *f = malloc(sizeof *f + d->len);
    bool fits;

    if (f == NULL)
        return false;
    *f = (struct forwarded){
        .task.run = on_forwarded, .to = to, .handle = handle, .d = *d};
    f->d.bytes = memcpy(f->bytes, d->bytes, d->len);
    f->d.is_forwarded = true;
    pthread_mutex_lock(&all->lock);
    fits = !all->is_stopping && all->forwarded_bytes < FORWARDED_MAX;
    if (fits) {
        all->forwarded_bytes += sizeof *f + d->len;
        mailbox_post(to->thread != NULL ? to->thread->inbox : all->inbox,
                     &f->task.mail);
    }
    pthread_mutex_unlock(&all->lock);
    if (!fits)
        free(f);
    return fits;
}

static struct quic *find_owner(struct quic *q, const struct quic_datagram *d,
                               const ngtcp2_version_cid *vc)
{
    const size_t token_len = NGTCP2_STATELESS_RESET_TOKENLEN;
    struct quic_threads *all = q->threads;
    struct quic_cid_key id;
    struct quic_thread *t;

    if (vc == NULL || vc->dcidlen > NGTCP2_MAX_CIDLEN)
        return all->parent;
    id = quic_cid_key(vc->dcid, vc->dcidlen);
    t = find_route(all, id);
    if (t != NULL && q == all->parent && vc->version == 0)
        steer(all, id, d->now_ns);
    if (t == NULL && d->len > token_len)
        t = find_route(all, quic_token_key(d->bytes + d->len - token_len));
    return t != NULL ? t->q : all->parent;
}

bool threads_forward(struct quic *q, const struct quic_datagram *d,
                     const ngtcp2_version_cid *vc)
{
    struct quic *owner;

    if (q->threads == NULL || (q->thread == NULL && q->threads->len == 0))
        return false;
    owner = find_owner(q, d, vc);
    if (owner == q)
        return false;
    /* No datagram may circulate, and a private port must not become a listening one. */
    if ((q->thread != NULL &&
         (d->is_forwarded || quic_is_private(q, d->udp))) ||
        !forward(owner, d, quic_route))
        q->stats.datagrams_dropped++;
    return true;
}

static void send_relayed(struct quic *parent, const struct quic_datagram *d)
{
    if (parent->detour.send != NULL)
        parent->detour.send(&d->remote, d->bytes, d->len, parent->detour.arg);
}

/* A peer can migrate to a relay circuit at any time, and circuits belong to the parent. */
static void on_relayed(const struct addr *to, const uint8_t *datagram,
                       size_t len, void *parent)
{
    struct quic_datagram d = {.bytes = datagram, .len = len, .remote = *to};

    (void)forward(parent, &d, send_relayed);
}

/* ---- spare runs ---------------------------------------------------------*/

static struct run *take_spare_run(struct quic_threads *all)
{
    struct list *node;

    pthread_mutex_lock(&all->lock);
    node = list_pop_front(&all->spare_runs);
    all->spare_runs_len -= node != NULL;
    pthread_mutex_unlock(&all->lock);
    return node != NULL ? LIST_ENTRY(node, struct run, node) : NULL;
}

struct run *threads_get_run(struct quic_threads *all)
{
    struct run *r = take_spare_run(all);

    return r != NULL ? r : run_new(RUN_SIZE);
}

void threads_put_run(struct quic_threads *all, struct run *r)
{
    pthread_mutex_lock(&all->lock);
    if (r->cap == RUN_SIZE &&
        all->spare_runs_len < SPARE_RUNS_PER_THREAD * (all->len + 1)) {
        r->len = r->at = 0;
        list_push_front(&all->spare_runs, &r->node);
        all->spare_runs_len++;
        r = NULL;
    }
    pthread_mutex_unlock(&all->lock);
    free(r);
    timer_start(all->trim, SPARE_RUNS_MS);
}

static void free_spare_runs(struct timer *timer, void *all)
{
    struct run *r;

    while ((r = take_spare_run(all)) != NULL)
        free(r);
}

/* ---- statistics ---------------------------------------------------------*/

void thread_publish_stats(struct quic_thread *t)
{
    pthread_mutex_lock(&t->all->lock);
    t->stats = t->q->stats;
    pthread_mutex_unlock(&t->all->lock);
}

void threads_add_stats(struct quic_threads *all, struct quic_stats *sum)
{
    sum->threads = all->len;
    pthread_mutex_lock(&all->lock);
    for (size_t i = 0; i < all->len; i++) {
        const struct quic_stats *s = &all->at[i].stats;

        sum->datagrams_rx += s->datagrams_rx;
        sum->datagrams_tx += s->datagrams_tx;
        sum->bytes_rx += s->bytes_rx;
        sum->bytes_tx += s->bytes_tx;
        sum->datagrams_dropped += s->datagrams_dropped;
        sum->limits_hit += s->limits_hit;
    }
    pthread_mutex_unlock(&all->lock);
}

/* ---- starting and stopping ----------------------------------------------*/

static void run_task(struct mail *m, void *arg)
{
    struct quic_task *task = LIST_ENTRY(m, struct quic_task, mail);

    task->run(task);
}

void threads_post_to_parent(struct quic_threads *all, struct quic_task *task)
{
    mailbox_post(all->inbox, &task->mail);
}

static void on_tick(struct timer *timer, void *t)
{
    twins_report(t);
}

static void on_stop(struct quic_task *task)
{
    loop_stop(LIST_ENTRY(task, struct quic_thread, stop)->loop);
}

static void *thread_main(void *loop)
{
    loop_run(loop);
    return NULL;
}

static void on_child_closed(void *arg)
{
    struct quic_thread *t = arg;

    /* Since libuv 1.45, timers run after the close callbacks of the same round. */
    timer_stop(t->tick);
    t->q = NULL;
}

/* The thread is not running, so the caller may run its loop. */
static void clear_thread(struct quic_thread *t)
{
    if (t->q != NULL)
        quic_close(t->q, on_child_closed, t);
    while (t->q != NULL)
        loop_run_once(t->loop, 0);
    timer_free(t->tick);
    mailbox_free(t->inbox);
    loop_free(t->loop);
}

static enum err start_thread(struct quic_threads *all, struct quic_thread *t)
{
    struct quic *parent = all->parent;
    char name[16];
    enum err e = ERR_OK;

    *t = (struct quic_thread){.all = all, .stop.run = on_stop};
    snprintf(name, sizeof name, "firn-quic-%hhu", (unsigned char)all->len);
    if (all->inbox == NULL)
        e = mailbox_new_loop(parent->loop, run_task, NULL, &all->inbox);
    if (e == ERR_OK && all->trim == NULL)
        e = timer_new(parent->loop, free_spare_runs, all, &all->trim);
    if (e == ERR_OK)
        e = loop_new(&t->loop);
    if (e == ERR_OK)
        e = mailbox_new_loop(t->loop, run_task, NULL, &t->inbox);
    if (e == ERR_OK)
        e = timer_new(t->loop, on_tick, t, &t->tick);
    if (e == ERR_OK)
        e = quic_open_child(parent, t, &t->q);
    if (e == ERR_OK)
        e = install_rules(all);
    if (e != ERR_OK)
        return e;
    t->q->cfg.watch = twin_watch;
    t->q->detour = (struct quic_detour){.send = on_relayed, .arg = parent};
    return thread_start(name, thread_main, t->loop, &t->id);
}

/* Returns false after a failure, which is not retried. */
static bool add_thread(struct quic_threads *all)
{
    enum err e = start_thread(all, &all->at[all->len]);

    if (e == ERR_OK) {
        all->len++;
        return true;
    }
    log_warn(LOG_QUIC, "endpoint: cannot start a transport thread: %s",
             err_text(e));
    clear_thread(&all->at[all->len]);
    all->max = all->len;
    return false;
}

struct quic_thread *threads_choose(struct quic_threads *all)
{
    uint64_t now_ms = loop_now_ms(all->parent->loop);
    size_t load[QUIC_MAX_THREADS] = {0}, best = 0;

    if (all->max == 0 || all->parent->offloaded_len == UDP_MAX_RULES)
        return NULL;
    LIST_FOREACH (it, tmp, &all->parent->conns) {
        const struct conn *c = LIST_ENTRY(it, struct conn, node);

        /* Idle connections only break ties. */
        if (c->offload != NULL)
            load[c->offload->thread - all->at] +=
                now_ms < c->offload->active_ms + ACTIVE_MS ? UDP_MAX_RULES : 1;
    }
    for (size_t i = 1; i < all->max; i++)
        if (load[i] < load[best])
            best = i;
    return best < all->len || add_thread(all) ? &all->at[best] : NULL;
}

size_t quic_default_threads(void)
{
    return min_u64(cpu_limit() / 2, DEFAULT_THREADS_MAX);
}

struct quic_threads *threads_new(struct quic *parent)
{
    struct quic_threads *all = calloc(1, sizeof *all);

    if (all == NULL)
        return NULL;
    all->parent = parent;
    all->max = parent->cfg.threads;
    pthread_mutex_init(&all->lock, NULL);
    map_init(&all->routes, sizeof(struct quic_cid_key), SIZE_MAX);
    list_init(&all->spare_runs);
    return all;
}

void threads_free(struct quic_threads *all)
{
    if (all == NULL)
        return;
    pthread_mutex_lock(&all->lock);
    all->is_stopping = true;
    pthread_mutex_unlock(&all->lock);
    for (size_t i = 0; i < all->len; i++)
        mailbox_post(all->at[i].inbox, &all->at[i].stop.mail);
    for (size_t i = 0; i < all->len; i++)
        pthread_join(all->at[i].id, NULL);
    for (size_t i = 0; i < all->len; i++)
        clear_thread(&all->at[i]);
    if (all->inbox != NULL)
        (void)mailbox_drain(all->inbox);
    mailbox_free(all->inbox);
    free_spare_runs(all->trim, all);
    timer_free(all->trim);
    map_clear(&all->routes);
    pthread_mutex_destroy(&all->lock);
    free(all);
}

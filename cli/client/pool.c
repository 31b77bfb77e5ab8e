/* Runs jobs on several threads. The main thread draws the progress bar and
 * receives the signals. */
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "base/thread.h"
#include "cli/client/doubt.h"
#include "cli/client/pool.h"

enum {
    CONNECTIONS = 16, /* more than the node's HTTP threads */
    POLL_MS = 100,
};

struct pool {
    const struct pool_config *config;
    atomic_size_t next; /* index of the next job */
    atomic_uint_fast64_t done;
    atomic_bool stop;

    pthread_mutex_t lock; /* protects the fields below */
    pthread_cond_t ended;
    size_t running; /* number of threads */
    enum err e;
    struct errmsg em;
};

struct pool_thread {
    struct pool *pool;
    struct pool_worker worker;
    pthread_t id;
};

static void keep_failure(struct pool *p, enum err e, const struct errmsg *em)
{
    pthread_mutex_lock(&p->lock);
    if (p->e == ERR_OK) {
        p->e = e;
        p->em = *em;
    }
    pthread_mutex_unlock(&p->lock);
    atomic_store(&p->stop, true);
}

static void *run_jobs(void *arg)
{
    struct pool_thread *t = arg;
    struct pool *p = t->pool;

    while (!atomic_load(&p->stop)) {
        struct errmsg em = {0};
        size_t i;
        enum err e;

        /* A job that is taken always runs, because a later job may wait for it. */
        if (interrupt_seen() && atomic_load(&p->next) < p->config->len) {
            keep_failure(p, ERR_CANCELLED, &em);
            break;
        }
        i = atomic_fetch_add(&p->next, 1);
        if (i >= p->config->len)
            break;
        e = p->config->fn(&t->worker, p->config->arg, i, &em);
        if (e != ERR_OK)
            keep_failure(p, e, &em);
    }
    pthread_mutex_lock(&p->lock);
    p->running--;
    pthread_cond_signal(&p->ended);
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

/* Signals are blocked during creation. The thread inherits the mask, so only
 * the main thread receives them. */
static enum err start_thread(struct pool *p, struct pool_thread *t,
                             const struct cli *c, struct errmsg *em)
{
    enum err e;
    int rc;

    t->pool = p;
    t->worker =
        (struct pool_worker){.cli = *c, .stop = &p->stop, .done = &p->done};
    t->worker.cli.http = NULL;
    e = http_new_worker(c->http, &t->worker.cli.http, em);
    if (e != ERR_OK)
        return e;
    pthread_mutex_lock(&p->lock);
    rc = thread_create_masked(&t->id, run_jobs, t);
    p->running += rc == 0;
    pthread_mutex_unlock(&p->lock);
    if (rc == 0)
        return ERR_OK;
    http_free(t->worker.cli.http);
    return err_from_errno(rc);
}

static void wait_for_all(struct pool *p, struct progress *bar)
{
    pthread_mutex_lock(&p->lock);
    while (p->running > 0) {
        struct timespec until = thread_deadline(CLOCK_REALTIME, POLL_MS);

        pthread_cond_timedwait(&p->ended, &p->lock, &until);
        if (p->config->poll != NULL)
            p->config->poll(p->config->arg);
        progress_update(bar, atomic_load(&p->done), p->config->total,
                        clock_mono_ms());
    }
    pthread_mutex_unlock(&p->lock);
}

/* A failure of `main` replaces that of a job, because it is usually the cause. */
static enum err run_main(struct pool *p, struct errmsg *em)
{
    enum err e = p->config->main(p->config->arg, &p->stop, em);

    if (e == ERR_OK || (e == ERR_CLOSED && atomic_load(&p->stop)))
        return ERR_OK;
    atomic_store(&p->stop, true);
    return e;
}

enum err pool_run(struct cli *c, const struct pool_config *config,
                  struct errmsg *em)
{
    struct pool p = {.config = config,
                     .lock = PTHREAD_MUTEX_INITIALIZER,
                     .ended = PTHREAD_COND_INITIALIZER};
    struct pool_thread threads[POOL_CONNECTIONS_MAX];
    struct progress bar;
    size_t max = config->connections, len = 0;
    enum err e = config->len > 0 ? http_bind(c->http, em) : ERR_OK;

    if (max == 0)
        max = CONNECTIONS;
    if (max > config->len)
        max = config->len;
    assert(max <= POOL_CONNECTIONS_MAX);
    while (len < max && e == ERR_OK) {
        e = start_thread(&p, &threads[len], c, em);
        len += e == ERR_OK;
    }
    /* If some threads could not start, the others do their work. */
    if (e != ERR_OK && len > 0)
        e = ERR_OK;
    if (e == ERR_OK && config->main != NULL)
        e = run_main(&p, em);
    progress_start(&bar, e == ERR_OK && cli_shows_progress(c), config->label, 0,
                   config->total, clock_mono_ms());
    wait_for_all(&p, &bar);
    for (size_t i = 0; i < len; i++) {
        pthread_join(threads[i].id, NULL);
        doubt_merge(http_doubt(c->http),
                    http_doubt(threads[i].worker.cli.http));
        http_free(threads[i].worker.cli.http);
    }
    progress_end(&bar);
    if (e == ERR_OK && p.e != ERR_OK) {
        e = p.e;
        err_set(em, "%s", p.em.text);
    }
    return e;
}

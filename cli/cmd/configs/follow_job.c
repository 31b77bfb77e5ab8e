#include "cli/cmd/configs/follow_job.h"

#include <assert.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/eventfd.h>

/* Interrupts the poll() of libcurl, which otherwise notices a cancellation only once a second. */
#define WAKE_SIGNAL SIGURG

enum { STOP_POLL_MS = 5 };

static void ignore_signal(int number)
{
    (void)number;
}

static void end_job(struct follow_job *j, enum err e)
{
    j->result = e;
    atomic_store(&j->has_ended, true);
    (void)eventfd_write(j->wake_fd, 1);
}

static void *run_job(void *arg)
{
    struct follow_job *j = arg;
    enum err e;

    http_set_stop(j->cli.http, &j->stop);
    e = j->run(&j->cli, j->arg, &j->em);
    http_set_stop(j->cli.http, NULL);
    end_job(j, e);
    return NULL;
}

static enum err start_thread(struct follow_job *j)
{
    const struct sigaction action = {.sa_handler = ignore_signal,
                                     .sa_flags = SA_RESTART};
    sigset_t blocked, old;
    int rc;

    sigaction(WAKE_SIGNAL, &action, NULL);
    sigfillset(&blocked);
    sigdelset(&blocked, WAKE_SIGNAL);
    pthread_sigmask(SIG_SETMASK, &blocked, &old);
    rc = pthread_create(&j->thread, NULL, run_job, j);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    j->has_thread = rc == 0;
    return rc == 0 ? ERR_OK : err_from_errno(rc);
}

void job_start(struct follow_job *j, const struct http *node)
{
    enum err e = ERR_OK;

    assert(!j->has_thread);
    j->em = (struct errmsg){0};
    atomic_store(&j->stop, false);
    /* After an error, the login is read again too. */
    if (node != NULL &&
        (j->cli.http == NULL || j->result != ERR_OK ||
         strcmp(http_base(j->cli.http), http_base(node)) != 0)) {
        http_free(j->cli.http);
        j->cli.http = NULL;
        e = http_new_worker(node, &j->cli.http, &j->em);
    }
    if (e == ERR_OK)
        e = start_thread(j);
    if (e != ERR_OK)
        end_job(j, e);
}

bool job_join(struct follow_job *j)
{
    if (!atomic_exchange(&j->has_ended, false))
        return false;
    if (j->has_thread)
        pthread_join(j->thread, NULL);
    j->has_thread = false;
    return true;
}

void job_stop(struct follow_job *j, unsigned wait_ms)
{
    for (unsigned ms = 0; !job_join(j) && j->has_thread; ms += STOP_POLL_MS) {
        if (ms >= wait_ms) {
            atomic_store(&j->stop, true);
            pthread_kill(j->thread, WAKE_SIGNAL);
        }
        (void)poll(NULL, 0, STOP_POLL_MS);
    }
}

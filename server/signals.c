#include "server/signals.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "server/node/stop_stage.h"

/* timeout(1) and some supervisors signal the process and then its group, so the
 * same request arrives twice. */
#define SAME_REQUEST_MS 500

struct signals {
    struct mail mail;
    struct mailbox *mailbox; /* NULL after the delivery */
    uint64_t timeout_ms;
    pthread_t thread;
    atomic_bool is_stopped; /* the node has stopped, so the thread must end */
    int signum;
    signals_fn *fn;
    void *arg;
};

static void stopping_signals(sigset_t *set)
{
    struct sigaction hangup;

    sigemptyset(set);
    sigaddset(set, SIGTERM);
    sigaddset(set, SIGINT);
    sigaddset(set, SIGXCPU);
    /* Once a signal is blocked, sigwait() receives it even if it is ignored. */
    if (sigaction(SIGHUP, NULL, &hangup) != 0 || hangup.sa_handler != SIG_IGN)
        sigaddset(set, SIGHUP);
}

void signals_block(void)
{
    sigset_t set;

    stopping_signals(&set);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGUSR1, SIG_IGN);
    signal(SIGUSR2, SIG_IGN);
    /* A write beyond `ulimit -f` then fails with an error. */
    signal(SIGXFSZ, SIG_IGN);
    log_catch_crashes();
}

static int wait_for_signal(void)
{
    sigset_t set;
    int signum;

    stopping_signals(&set);
    while (sigwait(&set, &signum) != 0)
        continue;
    return signum;
}

/* Returns 0 at the deadline. */
static int wait_for_signal_until(uint64_t deadline_ms)
{
    sigset_t set;
    uint64_t now_ms;
    int signum = 0;

    stopping_signals(&set);
    while (signum <= 0 && (now_ms = clock_mono_ms()) < deadline_ms) {
        uint64_t ms = deadline_ms - now_ms;
        struct timespec left = {.tv_sec = (time_t)(ms / 1000),
                                .tv_nsec = (long)(ms % 1000) * 1000000};

        signum = sigtimedwait(&set, NULL, &left);
    }
    return signum > 0 ? signum : 0;
}

/* All acknowledged data is already on disk. */
static _Noreturn void exit_at_once(int code)
{
    log_drain(LOG_CRASH_MS);
    _exit(code);
}

/* Wait until the node has stopped (true), or until `ms` after the first request. A second
 * request ends the process. */
static bool wait_for_stop(struct signals *s, uint64_t first_ms, uint64_t ms)
{
    int signum;

    /* A closing terminal, and systemd with SendSIGHUP=, send several signals for one
     * graceful stop. */
    while (!atomic_load(&s->is_stopped) &&
           (signum = wait_for_signal_until(first_ms + ms)) != 0)
        if ((signum == SIGTERM || signum == SIGINT) &&
            clock_mono_ms() - first_ms >= SAME_REQUEST_MS)
            exit_at_once(128 + signum);
    return atomic_load(&s->is_stopped);
}

static void *wait_for_signals(void *arg)
{
    struct signals *s = arg;
    uint64_t first_ms;

    s->signum = wait_for_signal();
    first_ms = clock_mono_ms();
    mailbox_post(s->mailbox, &s->mail);

    if (wait_for_stop(s, first_ms, s->timeout_ms / 2))
        return NULL;
    log_warn(LOG_NODE, "stop: still waiting for %s", stop_stage_get());
    if (wait_for_stop(s, first_ms, s->timeout_ms))
        return NULL;
    log_error(LOG_NODE,
              "stop: timed out after %" PRIu64 " ms while waiting for %s; "
              "the process exits now, and acknowledged data is on disk",
              s->timeout_ms, stop_stage_get());
    exit_at_once(EXIT_FAILURE);
}

static void on_mail(struct mail *m, void *arg)
{
    struct signals *s = arg;

    /* The thread outlives the loop, but the mailbox must not. */
    mailbox_free(s->mailbox);
    s->mailbox = NULL;
    s->fn(s->signum, s->arg);
}

enum err signals_start(struct loop *loop, uint64_t timeout_ms, signals_fn *fn,
                       void *arg, struct signals **out)
{
    struct signals *s = calloc(1, sizeof *s);
    enum err e;

    if (s == NULL)
        return ERR_NOMEM;
    s->timeout_ms = timeout_ms;
    s->fn = fn;
    s->arg = arg;
    e = mailbox_new_loop(loop, on_mail, s, &s->mailbox);
    if (e == ERR_OK &&
        pthread_create(&s->thread, NULL, wait_for_signals, s) != 0)
        e = ERR_LIMIT;
    if (e != ERR_OK) {
        mailbox_free(s->mailbox);
        free(s);
        return e;
    }
    *out = s;
    return ERR_OK;
}

void signals_stop(struct signals *s)
{
    if (s == NULL)
        return;
    assert(s->mailbox == NULL);
    /* Not pthread_cancel(), which aborts on a host without libgcc_s. The thread waits for
     * SIGXCPU, and does not count it as a second request. */
    atomic_store(&s->is_stopped, true);
    pthread_kill(s->thread, SIGXCPU);
    pthread_join(s->thread, NULL);
    free(s);
}

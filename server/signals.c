#include "server/signals.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mailbox.h"

/* timeout(1) and some supervisors signal the process and then its group, so the
 * same request arrives twice. */
#define SAME_REQUEST_MS 500

struct signals {
    struct mail mail;
    struct mailbox *mailbox;
    pthread_t thread;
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

static void *wait_for_signals(void *arg)
{
    struct signals *s = arg;
    uint64_t first_ms;
    int signum;

    s->signum = wait_for_signal();
    first_ms = clock_mono_ms();
    mailbox_post(s->mailbox, &s->mail);

    /* A closing terminal, and systemd with SendSIGHUP=, send several signals for one
     * graceful stop. */
    do
        signum = wait_for_signal();
    while ((signum != SIGTERM && signum != SIGINT) ||
           clock_mono_ms() - first_ms < SAME_REQUEST_MS);
    /* A second request ends the process at once. All acknowledged data is already on
     * disk. */
    log_drain(LOG_CRASH_MS);
    _exit(128 + signum);
}

static void on_mail(struct mail *m, void *arg)
{
    struct signals *s = arg;

    s->fn(s->signum, s->arg);
}

enum err signals_start(struct loop *loop, signals_fn *fn, void *arg,
                       struct signals **out)
{
    struct signals *s = calloc(1, sizeof *s);
    enum err e;

    if (s == NULL)
        return ERR_NOMEM;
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
    /* The thread waits in sigwait(), which is a cancellation point. */
    pthread_cancel(s->thread);
    pthread_join(s->thread, NULL);
    mailbox_free(s->mailbox);
    free(s);
}

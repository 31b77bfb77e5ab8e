/* The timeout of a stop. Each test stops a child process. */
#include "server/signals.h"

#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "base/loop.h"
#include "server/node/stop_stage.h"
#include "test.h"

#define HOUR_MS 3600000

static char output[4096];

static void on_signal(int signum, void *arg)
{
    loop_stop(arg);
}

/* Like firnd, the child frees its loop before it calls signals_stop(). */
static _Noreturn void run_child(uint64_t timeout_ms, void (*finish)(void))
{
    struct signals *signals;
    struct loop *loop;

    log_setup(LOG_INFO, LOG_TEXT);
    signals_block();
    stop_stage_set("the store");
    if (loop_new(&loop) != ERR_OK ||
        signals_start(loop, timeout_ms, on_signal, loop, &signals) != ERR_OK)
        _exit(2);
    kill(getpid(), SIGTERM);
    loop_run(loop);
    loop_free(loop);
    finish();
    signals_stop(signals);
    _exit(0);
}

/* Returns the exit code of the child, and leaves its log in `output`. */
static int stop_child(uint64_t timeout_ms, void (*finish)(void))
{
    size_t len = 0;
    int fds[2], status;
    ssize_t n;
    pid_t pid;

    CHECK(pipe(fds) == 0);
    pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        dup2(fds[1], STDERR_FILENO);
        run_child(timeout_ms, finish);
    }
    close(fds[1]);
    while ((n = read(fds[0], output + len, sizeof output - 1 - len)) > 0)
        len += (size_t)n;
    output[len] = '\0';
    close(fds[0]);
    CHECK(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void finish_at_once(void)
{
}

static void hang(void)
{
    for (;;)
        pause();
}

static void repeat_signal(void)
{
    for (;;) {
        kill(getpid(), SIGTERM);
        sched_yield();
    }
}

TEST(signals, a_stop_within_the_timeout_succeeds)
{
    CHECK_EQ_U64(stop_child(HOUR_MS, finish_at_once), 0);
    CHECK_STR(output, "");
}

TEST(signals, a_stop_that_hangs_fails_and_names_its_stage)
{
    CHECK_EQ_U64(stop_child(100, hang), 1);
    CHECK(strstr(output, "still waiting for the store") != NULL);
    CHECK(strstr(output, "after 100 ms while waiting for the store") != NULL);
}

TEST(signals, a_second_signal_ends_the_last_stage_too)
{
    CHECK_EQ_U64(stop_child(HOUR_MS, repeat_signal), 128 + SIGTERM);
}

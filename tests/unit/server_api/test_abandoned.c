/* Jobs that only read stop when their client has left. */
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "daemon_fixture.h"
#include "server/http/job.h"

struct reading_job {
    struct http_job job;
    const atomic_bool *is_cancelled;
    unsigned completions;
};

static void start_reading(void *arg)
{
    struct reading_job *r = arg;

    r->is_cancelled = job_watch_reader(&r->job);
}

static void count_completion(void *arg)
{
    ((struct reading_job *)arg)->completions++;
}

/* The job must be cancelled at the given check after the client's shutdown(). */
static void check_cancellation(int how, unsigned checks)
{
    struct reading_job *r = job_new(sizeof *r, start_reading, NULL);
    uint64_t deadline_ms = clock_mono_ms() + 60000;
    struct daemon_fixture f;
    int fds[2];

    fixture_open(&f, NULL);
    CHECK(r != NULL && socketpair(AF_UNIX, SOCK_STREAM, 0, fds) == 0);
    r->job.client_fd = fds[0];
    r->job.done = count_completion;
    job_post(f.daemon->jobs, &r->job);
    while (r->is_cancelled == NULL) {
        CHECK(clock_mono_ms() < deadline_ms);
        loop_run_once(f.node->loop, 20);
    }
    for (int i = 0; i < 3; i++)
        job_queue_expire(f.daemon->jobs);
    CHECK(shutdown(fds[1], how) == 0);
    for (unsigned i = 0; i < checks; i++) {
        CHECK(!*r->is_cancelled);
        job_queue_expire(f.daemon->jobs);
    }
    CHECK(*r->is_cancelled);
    job_finish(&r->job, ERR_OK);
    CHECK_ERR(r->job.err, ERR_CANCELLED);
    CHECK_EQ_U64(r->completions, 1);
    job_unref(&r->job);
    close(fds[0]);
    close(fds[1]);
    fixture_close(&f);
}

TEST(abandoned, a_disconnection_cancels_the_job)
{
    check_cancellation(SHUT_RDWR, 1);
}

TEST(abandoned, a_short_job_survives_a_half_close)
{
    check_cancellation(SHUT_WR, 2);
}

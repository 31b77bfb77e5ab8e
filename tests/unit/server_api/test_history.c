#include "server/api/status/history.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/loop.h"
#include "base/workers.h"
#include "until.h"

#define DAY_S UINT64_C(86400)
#define NOW_S (20000 * DAY_S) /* midnight */

static struct loop *loop;
static struct workers *workers;
static struct history *history;
static struct history_point points[HISTORY_POINTS_MAX], total;

static void open_history(void)
{
    total = (struct history_point){0};
    CHECK_OK(history_new(loop, workers, test_dir(), &history));
}

static void start(void)
{
    CHECK_OK(loop_new(&loop));
    CHECK_OK(workers_new(loop, 1, &workers));
    open_history();
}

static void stop(void)
{
    history_free(history);
    workers_free(workers);
    loop_free(loop);
}

static bool is_saved;

static void do_nothing(struct work *w)
{
}

static void note_saved(struct work *w)
{
    is_saved = true;
}

/* A minute is not saved while the previous write runs. The only worker takes its jobs in order. */
static void await_save(void)
{
    static struct work last = {.run = do_nothing, .done = note_saved};

    is_saved = false;
    workers_submit(workers, &last);
    RUN_UNTIL(loop, is_saved);
}

/* Sample every two seconds, receiving 100 bytes per second and sending one. */
static void run(uint64_t from_s, uint64_t to_s)
{
    total.stored = 5000;
    total.peers = 3;
    for (uint64_t s = from_s; s <= to_s; s += 2) {
        history_add_sample(history, s * 1000, &total);
        total.received += 200;
        total.sent += 2;
        total.blobs_in += 100;
        if (s == from_s || s % 60 < 2)
            await_save();
    }
}

TEST(history, each_period_counts_its_own_bytes)
{
    start();
    run(NOW_S, NOW_S + 3 * 3600);
    CHECK_EQ_U64(
        history_list(history, HISTORY_RECENT, (NOW_S + 10800) * 1000, points),
        299);
    CHECK_EQ_U64(points[0].received, 200);
    CHECK_EQ_U64(
        history_list(history, HISTORY_DAY, (NOW_S + 10800) * 1000, points),
        180);
    CHECK_EQ_U64(points[0].number, NOW_S / 60);
    CHECK_EQ_U64(points[179].received, 6000);
    CHECK_EQ_U64(points[179].sent, 60);
    CHECK_EQ_U64(points[179].stored, 5000);
    CHECK_EQ_U64(points[179].peers, 3);
    CHECK_EQ_U64(
        history_list(history, HISTORY_YEAR, (NOW_S + 10800) * 1000, points), 3);
    CHECK_EQ_U64(points[1].received, 360000);
    stop();
}

TEST(history, survives_a_restart_and_shows_the_gap)
{
    start();
    run(NOW_S, NOW_S + 600);
    history_free(history);
    open_history();
    run(NOW_S + 630, NOW_S + 1200);
    CHECK_EQ_U64(
        history_list(history, HISTORY_RECENT, (NOW_S + 1200) * 1000, points),
        284);
    CHECK_EQ_U64(
        history_list(history, HISTORY_DAY, (NOW_S + 1200) * 1000, points), 20);
    CHECK_EQ_U64(points[9].received, 6000);
    /* The minute of the restart includes the bytes from before and after it. */
    CHECK_EQ_U64(points[10].received, 3000);
    CHECK_EQ_U64(points[10].number, NOW_S / 60 + 10);
    stop();
}

TEST(history, ignores_periods_recorded_under_a_wrong_clock)
{
    start();
    run(7, 600);
    run(NOW_S + 3650 * DAY_S, NOW_S + 3650 * DAY_S + 600);
    run(NOW_S, NOW_S + 600);
    CHECK_EQ_U64(
        history_list(history, HISTORY_DAY, (NOW_S + 600) * 1000, points), 10);
    CHECK_EQ_U64(points[0].number, NOW_S / 60);
    stop();
}

TEST(history, an_invalid_file_is_started_again)
{
    char path[600];
    int fd;

    snprintf(path, sizeof path, "%s/history", test_dir());
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    CHECK(write(fd, "something else", 14) == 14);
    close(fd);
    start();
    run(NOW_S, NOW_S + 120);
    history_free(history);
    open_history();
    CHECK_EQ_U64(
        history_list(history, HISTORY_DAY, (NOW_S + 120) * 1000, points), 2);
    stop();
}

TEST(history, blob_minutes_cover_only_this_process_and_at_most_a_day)
{
    static struct traffic_bytes minutes[HISTORY_DAY_POINTS];
    uint64_t from_ms;

    start();
    run(NOW_S, NOW_S + 120);
    history_free(history);
    open_history();
    CHECK_EQ_U64(
        history_blob_minutes(history, (NOW_S + 180) * 1000, minutes, &from_ms),
        0);
    total.blobs_in = 7; /* before the first sample */
    run(NOW_S + 180, NOW_S + 300);
    CHECK_EQ_U64(
        history_blob_minutes(history, (NOW_S + 300) * 1000, minutes, &from_ms),
        2);
    CHECK_EQ_U64(from_ms, (NOW_S + 180) * 1000);
    CHECK_EQ_U64(minutes[0].in, 7 + 2900);
    CHECK_EQ_U64(minutes[1].in, 3000);
    CHECK_EQ_U64(history_blob_minutes(history, (NOW_S + 2 * DAY_S) * 1000,
                                      minutes, &from_ms),
                 HISTORY_DAY_POINTS);
    CHECK_EQ_U64(from_ms, (NOW_S + DAY_S) * 1000);
    CHECK_EQ_U64(minutes[4].in, 0);
    stop();
}

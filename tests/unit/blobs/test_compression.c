/* The choice of the compression level, for a model of a link and a CPU in virtual time. */
#include "blobs/compression.h"

#include <stdlib.h>
#include <string.h>

#include "test.h"

#define FRAME (1 << 20)
#define QUEUE 4e6 /* bytes in front of the link, at most */

struct model {
    struct compression c;
    double link;       /* bytes per second */
    unsigned ratio;    /* of the data */
    double contention; /* elapsed time divided by CPU time */
    uint64_t limit;
    bool is_receiver_slow; /* `link` is the receiver's speed */
    double now, queued;
    unsigned frames[10]; /* by level */
};

static struct model model_of(double link)
{
    struct model m = {.link = link, .ratio = 3, .contention = 1, .now = 1};

    compression_init(&m.c);
    return m;
}

static struct link_sample elapse(struct model *m, double seconds)
{
    double delivered = m->link * seconds;

    delivered = delivered < m->queued ? delivered : m->queued;
    m->queued -= delivered;
    m->now += seconds;
    return (struct link_sample){
        .ns = (uint64_t)(seconds * 1e9),
        .delivered = (uint64_t)delivered,
        .is_saturated = m->queued > 0 && !m->is_receiver_slow,
        .is_stalled = m->queued > 0 && m->is_receiver_slow};
}

static void send_frame(struct model *m)
{
    static const double speeds[] = {
        [1] = 480e6, [2] = 360e6, [3] = 220e6, [6] = 95e6, [9] = 45e6};
    int level = compression_level(&m->c, m->limit, false);
    struct link_sample wait =
        elapse(m, m->queued > QUEUE ? (m->queued - QUEUE) / m->link : 0);
    struct frame_sample f = {
        .in = FRAME, .out = FRAME / m->ratio, .limit = m->limit};

    m->frames[level]++;
    if (level == 0) {
        compression_note_plain(&m->c, (uint64_t)(m->now * 1e9), &wait);
        m->queued += FRAME;
        return;
    }
    f.cpu_ns = (uint64_t)(FRAME / speeds[level] * 1e9);
    f.was_idle = m->queued <= 0;
    f.link = elapse(m, FRAME / speeds[level] * m->contention);
    f.unsent = (uint64_t)m->queued;
    compression_note_frame(&m->c, (uint64_t)(m->now * 1e9), &f);
    m->queued += (double)f.out;
}

static void send_frames(struct model *m, unsigned count)
{
    memset(m->frames, 0, sizeof m->frames);
    for (unsigned i = 0; i < count; i++)
        send_frame(m);
}

TEST(compression, a_link_of_200_mbit_gets_high_levels_from_the_first_frame)
{
    struct model m = model_of(25e6);

    send_frames(&m, 400);
    CHECK_EQ_U64(m.frames[0] + m.frames[1], 0);
    CHECK(m.frames[6] + m.frames[9] > 300);
}

TEST(compression, data_that_starves_a_slow_link_stays_compressed)
{
    struct model m = model_of(25e6);

    m.ratio = 30;
    send_frames(&m, 400);
    CHECK_EQ_U64(m.frames[0] + m.frames[1], 0);
}

TEST(compression, a_link_of_1_gbit_stays_compressed)
{
    struct model m = model_of(117e6);

    send_frames(&m, 400);
    CHECK_EQ_U64(m.frames[0], 0);
}

TEST(compression, stops_on_a_fast_link_and_resumes_when_the_link_is_slow)
{
    struct model m = model_of(1200e6);

    send_frames(&m, 1000);
    CHECK(m.frames[0] >= 990);
    m.link = 25e6;
    send_frames(&m, 100);
    CHECK(m.frames[0] <= 5);
}

TEST(compression, a_speed_limit_counts_as_a_slow_link)
{
    struct model m = model_of(1200e6);

    send_frames(&m, 100);
    m.limit = 5000000;
    send_frames(&m, 100);
    CHECK_EQ_U64(m.frames[0], 0);
    send_frames(&m, 100);
    CHECK_EQ_U64(m.frames[9], 100);
}

TEST(compression, a_slow_receiver_does_not_count_as_a_slow_link)
{
    struct model m = model_of(50e6);

    m.is_receiver_slow = true;
    send_frames(&m, 400);
    CHECK(m.frames[0] >= 390);
}

TEST(compression, a_contended_cpu_lowers_the_level_but_keeps_compressing)
{
    struct model m = model_of(25e6);

    send_frames(&m, 100);
    m.contention = 10;
    send_frames(&m, 400);
    CHECK_EQ_U64(m.frames[0], 0);
    CHECK(m.frames[1] > 380);
}

static bool looks_random(const uint8_t *bytes)
{
    struct byte_counts counts = {0};

    byte_counts_add(&counts, bytes, FRAME);
    return byte_counts_look_random(&counts);
}

TEST(compression, random_data_is_told_from_data_that_is_partly_text)
{
    static uint8_t bytes[FRAME];
    uint64_t x = 1;

    for (size_t i = 0; i < FRAME; i++) {
        x = x * UINT64_C(6364136223846793005) + 1;
        bytes[i] = (uint8_t)(x >> 56);
    }
    CHECK(looks_random(bytes));
    for (size_t i = 0; i < FRAME / 5; i++)
        bytes[i] = 'a' + bytes[i] % 26;
    CHECK(!looks_random(bytes));
}

#include "base/frames.h"

#include <sys/socket.h>

#include "base/loop.h"
#include "test.h"

#define CONTENT_MAX (1u << 20)
#define BACKLOG (512u << 10) /* more than the socket accepts */
#define FRAMES 1000

static uint8_t content[16 << 10];

static void count_frame(uint8_t type, struct slice got, void *arg)
{
    size_t *count = arg;

    CHECK(type == (uint8_t)*count && got.len == sizeof content);
    CHECK(got.ptr[0] == type && got.ptr[got.len - 1] == type);
    ++*count;
}

static void fail_lost(void *arg)
{
    test_fail(__FILE__, __LINE__, "the socket was lost");
}

static enum err send_nth(struct frames *f, size_t n)
{
    content[0] = content[sizeof content - 1] = (uint8_t)n;
    return frames_send(f, (uint8_t)n, (struct slice){0},
                       (struct slice){content, sizeof content});
}

TEST(frames, a_queue_that_never_empties_does_not_fill_up)
{
    struct frames *sender, *receiver;
    size_t sent = 0, received = 0;
    struct loop *loop;
    int pair[2];

    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
    CHECK(setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &(int){32 << 10},
                     sizeof(int)) == 0);
    CHECK_OK(loop_new(&loop));
    CHECK_OK(frames_new(loop, pair[0], CONTENT_MAX, count_frame, fail_lost,
                        NULL, &sender));
    CHECK_OK(frames_new(loop, pair[1], CONTENT_MAX, count_frame, fail_lost,
                        &received, &receiver));
    while (received < FRAMES) {
        while (sent < FRAMES && frames_unsent(sender) < BACKLOG)
            CHECK_OK(send_nth(sender, sent++));
        loop_run_once(loop, 100);
    }
    frames_free(sender);
    frames_free(receiver);
    loop_free(loop);
}

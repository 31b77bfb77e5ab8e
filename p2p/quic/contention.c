#include "quic/contention.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/minmax.h"

#define SAMPLE_MS 200
#define WAIT_SHARE 2 /* contended: it has waited for half of a sample */
#define HOLD_MS 2000

void contention_sample(struct contention *c, uint64_t now_ms,
                       uint64_t waited_ms)
{
    if (c->sampled_ms != 0 &&
        WAIT_SHARE * sub_or_zero(waited_ms, c->waited_ms) >
            now_ms - c->sampled_ms)
        c->until_ms = now_ms + HOLD_MS;
    c->sampled_ms = now_ms;
    c->waited_ms = waited_ms;
}

/* The second field is the time in the run queue, in nanoseconds. Returns `fallback` on failure. */
static uint64_t read_waited_ms(uint64_t fallback)
{
    int fd = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
    char text[64] = "";
    const char *field;

    if (fd < 0)
        return fallback;
    field = read(fd, text, sizeof text - 1) > 0 ? strchr(text, ' ') : NULL;
    close(fd);
    return field != NULL ? strtoull(field, NULL, 10) / CLOCK_NS_PER_MS
                         : fallback;
}

bool thread_is_contended(uint64_t now_ms)
{
    static _Thread_local struct contention c;

    if (now_ms >= c.sampled_ms + SAMPLE_MS)
        contention_sample(&c, now_ms, read_waited_ms(c.waited_ms));
    return now_ms < c.until_ms;
}

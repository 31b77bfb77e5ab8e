#include "base/log_ring.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "test.h"

/* Lines of other tests may be there already. */
static uint64_t newest(void)
{
    struct log_entry e;

    return log_ring_before(UINT64_MAX, &e) ? e.number : 0;
}

static size_t lines_after(uint64_t number)
{
    struct log_entry e;
    size_t len = 0;

    for (; log_ring_after(number, &e); number = e.number)
        len++;
    return len;
}

TEST(log_ring, lines_have_rising_numbers_that_are_times)
{
    uint64_t before = newest(), now = clock_wall_ms();
    struct log_entry e;

    log_ring_add(LOG_WARN, LOG_STORE, false, "one");
    log_ring_add(LOG_INFO, LOG_HTTP, false, "two\n\xff");
    CHECK(log_ring_after(before, &e));
    CHECK_STR(e.text, "one");
    CHECK(e.level == LOG_WARN && e.subject == LOG_STORE);
    CHECK(e.number >= now && e.wall_ms >= now);
    now = e.number;
    CHECK(log_ring_after(now, &e));
    CHECK_STR(e.text, "two\n\xff");
    CHECK(e.number > now);
    CHECK(!log_ring_after(e.number, &e));
    CHECK(log_ring_before(e.number, &e));
    CHECK_STR(e.text, "one");
}

TEST(log_ring, keeps_the_last_lines)
{
    struct log_entry e;
    char text[16];

    for (int i = 0; i < 3 * LOG_RING_LINES; i++) {
        snprintf(text, sizeof text, "%d", i);
        log_ring_add(LOG_INFO, LOG_BASE, false, text);
    }
    CHECK(lines_after(0) == LOG_RING_LINES);
    CHECK(log_ring_after(0, &e));
    CHECK_STR(e.text, "4000");
    CHECK(log_ring_lost() < e.number);
    CHECK(!log_ring_before(e.number, &e));
}

TEST(log_ring, long_lines_are_fewer_and_whole)
{
    char text[PIPE_BUF + 10];
    struct log_entry e;
    uint64_t number = 0;
    size_t len = 0;

    for (int i = 0; i < 1000; i++) {
        memset(text, 'a' + i % 26, sizeof text);
        text[3001 + i] = '\0';
        log_ring_add(LOG_INFO, LOG_BASE, false, text);
    }
    for (; log_ring_after(number, &e); number = e.number) {
        size_t size = strlen(e.text);

        CHECK(size > 3000 && strspn(e.text, (char[]){e.text[0], 0}) == size);
        len += size;
    }
    CHECK(len <= LOG_RING_BYTES && len > LOG_RING_BYTES - PIPE_BUF);
    /* What is too long is cut. */
    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    log_ring_add(LOG_INFO, LOG_BASE, false, text);
    CHECK(log_ring_before(UINT64_MAX, &e));
    CHECK(strlen(e.text) == PIPE_BUF - 1);
}

TEST(log_ring, has_what_is_logged_but_no_secrets)
{
    uint64_t before = newest();
    struct log_entry e;

    log_setup(LOG_INFO, LOG_TEXT);
    log_debug(LOG_NODE, "below the level");
    log_secret(LOG_NODE, "the code is %s", "1234");
    log_info(LOG_NODE, "line %d", 1);
    CHECK(lines_after(before) == 1);
    CHECK(log_ring_after(before, &e));
    CHECK_STR(e.text, "line 1");
}

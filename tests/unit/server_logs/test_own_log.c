#include "server/logs/own_log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/io.h"
#include "server/logs/log_wire.h"
#include "test.h"

#define MAX_BYTES (4u << 20)

/* The lines of a walk are named by consecutive numbers. */
struct own_walked {
    long first, last, step;
    size_t len;
};

static bool take_entry(struct log_entry *e, void *arg)
{
    struct own_walked *w = arg;
    long number = strtol(e->text, NULL, 10);

    if (w->len++ == 0)
        w->first = number;
    else
        CHECK(number == w->last + w->step);
    w->last = number;
    return true;
}

static struct own_walked walk(const struct own_log *o, struct line_range range)
{
    struct own_walked w = {.step = range.is_forward ? 1 : -1};

    CHECK_OK(own_log_walk(o, range, LOG_DEBUG, take_entry, &w));
    return w;
}

static void add_lines(long count)
{
    static long next = 1;
    char text[100];

    for (long i = 0; i < count; i++) {
        snprintf(text, sizeof text, "%ld \"quoted\"\n", next++);
        log_ring_add(LOG_INFO, LOG_NODE, false, text);
    }
}

static const char *path_of(const char *name)
{
    static char path[600];

    snprintf(path, sizeof path, "%s/logs/%s", test_dir(), name);
    return path;
}

static uint64_t file_bytes(const char *name)
{
    struct stat st;

    return stat(path_of(name), &st) == 0 ? (uint64_t)st.st_size : 0;
}

/* The ring belongs to the process, so this is one test. Without the log's thread, only opening and
 * closing write the file. */
TEST(own_log, memory_and_disk_are_one_bounded_log)
{
    struct log_entry ahead = {.number = clock_wall_ms() + 1000000, .text = "0"};
    const struct line_range after_ahead = {true, ahead.number};
    char line[LINE_FILE_LINE_MAX];
    struct own_walked w;
    struct own_log *o;

    /* The previous process had a later clock. */
    CHECK(mkdir(path_of(""), 0700) == 0);
    CHECK_OK(io_save_bytes(path_of("own"), IO_REPLACE, line,
                           log_entry_encode(&ahead, line)));
    add_lines(1500);
    CHECK_OK(own_log_open(test_dir(), MAX_BYTES, &o));
    add_lines(1500);
    CHECK(log_ring_lost() > ahead.number);
    w = walk(o, LINES_NEWEST_FIRST);
    CHECK(w.first == 3000 && w.last == 0);
    w = walk(o, after_ahead);
    CHECK(w.first == 1 && w.last == 3000);
    CHECK(!own_log_has_gap(o, ahead.number));

    /* A walk does not skip from an unreadable file to the lines in memory. */
    CHECK(symlink("own.old", path_of("own.old")) == 0);
    w = (struct own_walked){.step = 1};
    CHECK(own_log_walk(o, after_ahead, LOG_DEBUG, take_entry, &w) != ERR_OK);
    CHECK_EQ_U64(w.len, 0);
    CHECK(unlink(path_of("own.old")) == 0);

    own_log_set_limit(o, 65536);
    own_log_close(o);
    CHECK(file_bytes("own") > 0 && file_bytes("own.old") > 0);
    CHECK(file_bytes("own") + file_bytes("own.old") <= 65536);

    CHECK_OK(own_log_open(test_dir(), 0, &o));
    CHECK(own_log_has_gap(o, ahead.number));
    own_log_close(o);
    CHECK_EQ_U64(file_bytes("own") + file_bytes("own.old"), 0);
}

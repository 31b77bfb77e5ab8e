#include "server/logs/held.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "flushes.h"
#include "test.h"

#define MIB (1u << 20)
#define LINE_BYTES 1024

static struct held_logs open_held(uint64_t max_bytes)
{
    return (struct held_logs){.data_dir = test_dir(),
                              .cluster = "0123456789",
                              .max_bytes = max_bytes};
}

/* Returns the type of the response, and the number of its log lines. */
static enum log_message_type serve(struct held_logs *h, uint8_t sender,
                                   struct log_message *m, size_t *lines)
{
    struct buf request, response;

    buf_init(&request, LOG_REQUEST_MAX);
    buf_init(&response, LOG_RESPONSE_MAX);
    CHECK_OK(log_message_write(&request, m));
    CHECK_OK(held_serve(h, &(struct node_id){{sender}},
                        (struct slice){request.ptr, request.len}, &response));
    CHECK(log_message_read((struct slice){response.ptr, response.len}, m));
    *lines = m->lines[LOG_KIND_LOG].len / LINE_BYTES;
    buf_clear(&request);
    buf_clear(&response);
    return m->type;
}

/* Ship the lines `first` to `last` as the node "nSENDER". */
static enum log_message_type ship(struct held_logs *h, uint8_t sender,
                                  uint64_t first, uint64_t last)
{
    struct log_message m = {.type = LOG_MSG_SHIP};
    struct buf lines;
    size_t len;

    buf_init(&lines, SIZE_MAX);
    for (uint64_t id = first; id <= last; id++)
        CHECK_OK(
            buf_printf(&lines, "{\"id\":%-*" PRIu64 "}\n", LINE_BYTES - 8, id));
    snprintf(m.text, sizeof m.text, "n%u", sender);
    m.lines[LOG_KIND_LOG] = (struct slice){lines.ptr, lines.len};
    serve(h, sender, &m, &len);
    buf_clear(&lines);
    return m.type;
}

static size_t count_lines(struct held_logs *h, const char *name)
{
    struct log_message m = {.type = LOG_MSG_QUERY_LOG};
    size_t lines;

    snprintf(m.text, sizeof m.text, "%s", name);
    CHECK(serve(h, 0, &m, &lines) != LOG_MSG_FAILED);
    return lines;
}

static uint64_t folder_bytes(void)
{
    char path[600];
    const struct dirent *entry;
    struct stat st;
    uint64_t bytes = 0;
    DIR *dir;

    snprintf(path, sizeof path, "%s/logs", test_dir());
    dir = opendir(path);
    CHECK(dir != NULL);
    while ((entry = readdir(dir)) != NULL)
        if (fstatat(dirfd(dir), entry->d_name, &st, 0) == 0 &&
            S_ISREG(st.st_mode))
            bytes += (uint64_t)st.st_size;
    closedir(dir);
    return bytes;
}

TEST(held, repeated_lines_are_stored_once)
{
    struct held_logs h = open_held(MIB);

    CHECK(ship(&h, 1, 100, 109) == LOG_MSG_STORED);
    CHECK(ship(&h, 1, 100, 109) == LOG_MSG_STORED);
    CHECK(ship(&h, 1, 105, 114) == LOG_MSG_STORED);
    CHECK_EQ_U64(count_lines(&h, "n1"), 15);
    CHECK_EQ_U64(count_lines(&h, "01000000"), 15);
    CHECK_EQ_U64(count_lines(&h, "0100000"), 0);
}

TEST(held, acknowledged_lines_survive_a_power_cut)
{
    struct held_logs h = open_held(MIB);
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/logs/%s-01%062d.log", test_dir(), h.cluster,
             0);
    flushes_watch(path);
    for (uint64_t id = 1; id <= 2; id++) {
        CHECK(ship(&h, 1, id, id) == LOG_MSG_STORED);
        CHECK(flushes_is_durable());
    }
}

TEST(held, a_sender_whose_clock_was_set_back_loses_no_line)
{
    struct held_logs h = open_held(MIB);

    CHECK(ship(&h, 1, 100, 109) == LOG_MSG_STORED);
    CHECK(ship(&h, 1, 10, 14) == LOG_MSG_STORED);
    CHECK(ship(&h, 1, 15, 19) == LOG_MSG_STORED);
    CHECK_EQ_U64(count_lines(&h, "n1"), 20);
}

TEST(held, another_cluster_sees_nothing)
{
    struct held_logs h = open_held(MIB);

    CHECK(ship(&h, 1, 1, 1) == LOG_MSG_STORED);
    h.cluster[0] = 'f';
    CHECK_EQ_U64(count_lines(&h, "n1"), 0);
}

TEST(held, a_flood_displaces_only_old_lines)
{
    struct held_logs h = open_held(2 * MIB);

    CHECK(ship(&h, 9, 1, 3) == LOG_MSG_STORED);
    for (uint64_t round = 0; round < 6; round++) {
        for (uint8_t sender = 1; sender <= 2; sender++) {
            CHECK(ship(&h, sender, round * 256 + 1, round * 256 + 256) ==
                  LOG_MSG_STORED);
            CHECK(folder_bytes() <= h.max_bytes);
        }
    }
    CHECK_EQ_U64(count_lines(&h, "n9"), 3);
}

TEST(held, space_is_bounded_for_each_sender_and_in_total)
{
    struct held_logs h = open_held(64 * MIB);

    for (uint64_t round = 0; round < 6; round++)
        CHECK(ship(&h, 1, round * 256 + 1, round * 256 + 256) ==
              LOG_MSG_STORED);
    CHECK_EQ_U64(count_lines(&h, "n1"), LOG_HELD_BYTES / LINE_BYTES);

    h.max_bytes = MIB;
    for (uint8_t sender = 2; sender < 8; sender++) {
        CHECK(ship(&h, sender, 1, 256) == LOG_MSG_STORED);
        CHECK(folder_bytes() <= h.max_bytes);
    }
    CHECK_EQ_U64(count_lines(&h, "n7"), 256);

    h.max_bytes = 0;
    CHECK(ship(&h, 1, 1, 1) == LOG_MSG_FAILED);
    CHECK_EQ_U64(folder_bytes(), 0);
}

#include "server/node/audit.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"

#define MAX_BYTES (64 * 1024)

/* The result of audit_walk(). */
struct walked {
    size_t len;
    size_t until; /* maximum number of lines; 0: all */
    uint64_t id;  /* of the last line */
    char newest[2000], oldest[2000];
};

static bool take(uint64_t id, struct slice line, void *arg)
{
    struct walked *w = arg;

    CHECK(w->len == 0 || id < w->id);
    w->id = id;
    snprintf(w->oldest, sizeof w->oldest, "%.*s", (int)line.len,
             (const char *)line.ptr);
    if (w->len == 0)
        memcpy(w->newest, w->oldest, sizeof w->newest);
    return ++w->len != w->until;
}

static struct walked walk(struct audit *a, uint64_t before)
{
    struct walked w = {0};

    CHECK_OK(audit_walk(a, before, take, &w));
    return w;
}

static struct audit *open_here(void)
{
    struct audit *a;

    CHECK_OK(audit_open(test_dir(), MAX_BYTES, &a));
    return a;
}

static const char *path_here(void)
{
    static char path[600];

    snprintf(path, sizeof path, "%s/audit", test_dir());
    return path;
}

static void change(struct audit *a, const char *target)
{
    const struct audit_entry e = {.by = "token",
                                  .name = "laptop",
                                  .address = "192.0.2.7",
                                  .status = 204,
                                  .method = "DELETE",
                                  .action = "deleteTag",
                                  .target = target};

    audit_add(a, &e);
}

static void refuse(struct audit *a, unsigned number)
{
    char address[40];
    const struct audit_entry e = {.address = address,
                                  .status = 401,
                                  .action = "listTags",
                                  .is_refused = true};

    snprintf(address, sizeof address, "2001:db8::%x", number);
    audit_add(a, &e);
}

TEST(audit, lines_are_read_newest_first_also_after_a_restart)
{
    struct audit *a = open_here();
    struct walked w = walk(a, 0);

    CHECK_EQ_U64(w.len, 0);
    CHECK(access(path_here(), F_OK) != 0);
    change(a, "first");
    change(a, "second");
    audit_close(a);
    a = open_here();
    change(a, "third");
    w = walk(a, 0);
    CHECK_EQ_U64(w.len, 3);
    CHECK(strstr(w.newest, "third") != NULL);
    CHECK(strstr(w.oldest, "\"by\":\"token\",\"name\":\"laptop\","
                           "\"address\":\"192.0.2.7\",\"status\":204,"
                           "\"method\":\"DELETE\",\"action\":\"deleteTag\","
                           "\"target\":\"first\"}") != NULL);
    CHECK_EQ_U64(walk(a, w.id).len, 0);
    CHECK_EQ_U64(walk(a, w.id + 1).len, 1);
    audit_close(a);
}

TEST(audit, arbitrary_bytes_are_escaped_into_one_json_line)
{
    struct audit *a = open_here();
    char large[5000];

    memset(large, '\n', sizeof large - 1);
    large[sizeof large - 1] = '\0';
    change(a, "a\"b\\c\nd\xff\xc3\xa9");
    CHECK(strstr(walk(a, 0).newest, "\"a\\\"b\\\\c\\u000ad?\xc3\xa9\"}") !=
          NULL);
    change(a, large);
    CHECK(strlen(walk(a, 0).newest) < 1300);
    CHECK_EQ_U64(walk(a, 0).len, 2);
    audit_close(a);
}

/* Covers a kill during a write, and the damage that a power cut leaves in a file. */
TEST(audit, a_torn_line_is_dropped)
{
    static const char *const tails[] = {"{\"id\":99,\"ti", "\0\0\0\0"};

    for (size_t i = 0; i < sizeof tails / sizeof *tails; i++) {
        struct audit *a = open_here();
        size_t len = walk(a, 0).len;
        int fd;

        change(a, "whole");
        audit_close(a);
        fd = open(path_here(), O_WRONLY | O_APPEND);
        CHECK(write(fd, tails[i], 4) == 4);
        close(fd);
        a = open_here();
        change(a, "next");
        CHECK_EQ_U64(walk(a, 0).len, len + 2);
        audit_close(a);
    }
}

TEST(audit, the_oldest_lines_are_evicted)
{
    struct audit *a = open_here();
    char target[40];
    struct walked w;
    size_t len = 0, old_len = 0;

    for (int i = 0; i < 2000; i++) {
        snprintf(target, sizeof target, "number %d", i);
        change(a, target);
    }
    w = walk(a, 0);
    CHECK(w.len > 150 && w.len < 1000);
    CHECK(strstr(w.newest, "number 1999") != NULL);
    snprintf(target, sizeof target, "\"number %zu\"", 2000 - w.len);
    CHECK(strstr(w.oldest, target) != NULL);
    free(test_read_file(path_here(), &len));
    snprintf(w.newest, sizeof w.newest, "%s.old", path_here());
    free(test_read_file(w.newest, &old_len));
    CHECK(len + old_len <= MAX_BYTES);
    audit_close(a);
}

TEST(audit, a_flood_of_refusals_takes_few_lines)
{
    struct audit *a = open_here();
    struct walked w;

    change(a, "before");
    for (unsigned i = 0; i < 100000; i++)
        refuse(a, i % 3 == 0 ? 0 : i);
    w = walk(a, 0);
    CHECK(w.len < 40);
    CHECK(strstr(w.oldest, "before") != NULL);
    audit_close(a);
    a = open_here();
    CHECK(walk(a, 0).len < 80);
    /* The counts are written when the log is closed. */
    CHECK(strstr(walk(a, 0).newest, "\"by\":\"others\",\"count\":66") != NULL);
    audit_close(a);
}

static void *change_often(void *a)
{
    for (int i = 0; i < 50; i++)
        change(a, "from a thread");
    return NULL;
}

TEST(audit, lines_of_several_threads_do_not_mix)
{
    struct audit *a = open_here();
    pthread_t threads[4];
    struct walked w;

    for (size_t i = 0; i < 4; i++)
        CHECK(pthread_create(&threads[i], NULL, change_often, a) == 0);
    for (size_t i = 0; i < 4; i++)
        pthread_join(threads[i], NULL);
    w = walk(a, 0);
    CHECK_EQ_U64(w.len, 200);
    CHECK_EQ_U64(strlen(w.newest), strlen(w.oldest));
    audit_close(a);
}

/* A missing directory has the same effect as a full disk. */
TEST(audit, lines_that_cannot_be_written_are_counted)
{
    char dir[600], gone[620];
    struct audit *a;
    struct walked w;

    snprintf(dir, sizeof dir, "%s/data", test_dir());
    snprintf(gone, sizeof gone, "%s.gone", dir);
    CHECK(mkdir(dir, 0700) == 0);
    CHECK_OK(audit_open(dir, MAX_BYTES, &a));
    CHECK(rename(dir, gone) == 0);
    change(a, "one");
    change(a, "two");
    CHECK(rename(gone, dir) == 0);
    change(a, "three");
    w = walk(a, 0);
    CHECK_EQ_U64(w.len, 2);
    CHECK(strstr(w.oldest, "\"action\":\"loseAuditLines\",\"count\":2") !=
          NULL);
    audit_close(a);
}

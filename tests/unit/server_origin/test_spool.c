#include "server/origin/spool.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/io.h"
#include "flushes.h"
#include "test.h"

static char path[PATH_MAX], state_path[PATH_MAX];

/* Leaves 4 bytes that are flushed and 8,192 zeros that are not. */
static void write_spool(void)
{
    static const uint8_t zeros[8192];
    struct spool s;

    snprintf(path, sizeof path, "%s/spool", test_dir());
    snprintf(state_path, sizeof state_path, "%s/spool.state", test_dir());
    CHECK_OK(spool_open(&s, path));
    snprintf(s.etag, sizeof s.etag, "\"a b\"");
    CHECK_OK(spool_append(&s, "data", 4));
    flushes_watch(path);
    CHECK_OK(spool_save(&s));
    CHECK(flushes_is_durable());
    CHECK_OK(spool_append(&s, zeros, sizeof zeros));
    spool_close(&s);
}

static void check_reopened(uint64_t len, const char *etag)
{
    struct spool s;

    CHECK_OK(spool_open(&s, path));
    CHECK_EQ_U64(s.len, len);
    CHECK_EQ_U64((uint64_t)lseek(s.fd, 0, SEEK_END), len);
    CHECK_STR(s.etag, etag);
    spool_close(&s);
}

TEST(spool, a_crash_of_the_process_loses_nothing)
{
    write_spool();
    check_reopened(8196, "\"a b\"");
}

TEST(spool, only_flushed_bytes_survive_a_restart_of_the_machine)
{
    uint8_t *text, *boot;
    size_t len;

    write_spool();
    text = test_read_file(state_path, &len);
    boot = memmem(text, len, "boot ", 5);
    CHECK(boot != NULL);
    boot[5] = 'x';
    CHECK_OK(io_save_bytes(state_path, IO_REPLACE, text, len));
    free(text);
    check_reopened(4, "\"a b\"");
}

TEST(spool, bytes_without_a_valid_state_are_dropped)
{
    static const char cut[] = "firn-spool 1\netag x\nflushed 4";

    write_spool();
    CHECK_OK(io_save_bytes(state_path, IO_REPLACE, cut, strlen(cut)));
    check_reopened(0, "");
}

/* Saved files: what remains after a power cut or a failed flush. */
#include <stdlib.h>

#include "base/buf.h"
#include "base/io.h"
#include "flushes.h"
#include "test.h"

static char path[PATH_MAX];

static void watch_file(void)
{
    snprintf(path, sizeof path, "%s/file", test_dir());
    flushes_watch(path);
}

/* The content must be flushed before it gets the name, or a power cut leaves an empty file. */
static void check_durable(void)
{
    CHECK(flushes_is_current(&flushes.elsewhere));
    CHECK(flushes_is_durable());
}

TEST(io, a_saved_file_survives_a_power_cut)
{
    struct buf text;

    watch_file();
    CHECK_OK(io_save_bytes(path, IO_CREATE, "a", 1));
    check_durable();
    CHECK_OK(io_save_bytes(path, IO_REPLACE, "bb", 2));
    check_durable();
    buf_init(&text, 3);
    CHECK_OK(buf_add(&text, "ccc", 3));
    CHECK_OK(buf_save(&text, path));
    buf_clear(&text);
    check_durable();
}

TEST(io, a_failed_flush_of_the_content_keeps_the_earlier_file)
{
    uint8_t *bytes;
    size_t len;

    watch_file();
    CHECK_OK(io_save_bytes(path, IO_REPLACE, "earlier", 7));
    flushes.fail_at = 1;
    CHECK_ERR(io_save_bytes(path, IO_REPLACE, "later", 5), ERR_IO);
    bytes = test_read_file(path, &len);
    CHECK_MEM(bytes, len, "earlier", 7);
    free(bytes);
}

TEST(io, a_failed_flush_of_the_folder_is_an_error)
{
    watch_file();
    flushes.fail_at = 2;
    CHECK_ERR(io_save_bytes(path, IO_REPLACE, "a", 1), ERR_IO);
}

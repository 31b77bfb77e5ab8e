/* A file has the hash of its bytes, wherever its holes are. */
#include "fixture.h"

#include <fcntl.h>
#include <unistd.h>

#include "store/file_hasher.h"

#define MIB ((size_t)1 << 20)

static bool is_stopped(void *arg)
{
    return arg != NULL;
}

/* A file of `size` bytes that has data only from `begin` to `end`. Returns the bytes read. */
static uint64_t check_file(size_t size, size_t begin, size_t end)
{
    struct file_hasher hasher = {.is_stopped = is_stopped};
    uint8_t *bytes = calloc(1, size + 1);
    struct hash want, got;
    char path[400];
    int fd;

    snprintf(path, sizeof path, "%s/file", test_dir());
    fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    CHECK(bytes != NULL && fd >= 0 && ftruncate(fd, (off_t)size) == 0);
    for (size_t i = begin; i < end; i++)
        bytes[i] = (uint8_t)(i % 251 + 1);
    CHECK(pwrite(fd, bytes + begin, end - begin, (off_t)begin) ==
          (ssize_t)(end - begin));
    hash_bytes(bytes, size, &want);
    CHECK_OK(file_hasher_run(&hasher, fd, &got));
    CHECK(hash_equal(&got, &want));
    hasher.arg = &hasher;
    CHECK_ERR(file_hasher_run(&hasher, fd, &got), ERR_CANCELLED);
    close(fd);
    free(bytes);
    return hasher.read_bytes;
}

TEST(file_hasher, every_shape_has_the_hash_of_its_bytes)
{
    static const size_t sizes[] = {0,   1,       1024,    16384,      16385,
                                   MIB, MIB + 1, 3 * MIB, 5 * MIB - 7};

    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        size_t size = sizes[i], last = size > 0 ? size - 1 : 0;

        check_file(size, 0, 0);
        check_file(size, 0, size);
        check_file(size, 0, size - last);
        check_file(size, last, size);
        check_file(size, size / 3, size / 2);
    }
}

TEST(file_hasher, holes_are_not_read)
{
    /* A file system can allocate a huge page for one byte. */
    CHECK(check_file(32 * MIB, 9 * MIB, 9 * MIB + 1) <= 2 * MIB);
}

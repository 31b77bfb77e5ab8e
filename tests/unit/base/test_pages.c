#include "base/pages.h"

#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "test.h"

/* A released page of a private mapping shows the file's zeros again. */
TEST(pages, a_range_inside_pages_releases_all_that_it_overlaps)
{
    size_t page = (size_t)getpagesize();
    char path[4096];
    uint8_t *map;
    int fd;

    snprintf(path, sizeof path, "%s/file", test_dir());
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    CHECK(fd >= 0 && ftruncate(fd, (off_t)(4 * page)) == 0);
    map = mmap(NULL, 4 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
    CHECK(map != MAP_FAILED);
    memset(map, 1, 4 * page);

    pages_release(map + 1, 0);
    pages_release(map + 2 * page - 1, 2);
    CHECK_EQ_U64(map[0], 1);
    CHECK_EQ_U64(map[page], 0);
    CHECK_EQ_U64(map[2 * page], 0);
    CHECK_EQ_U64(map[3 * page], 1);
    munmap(map, 4 * page);
    close(fd);
}

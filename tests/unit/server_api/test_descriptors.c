#include "server/http/descriptors.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fd_pass.h"
#include "test.h"

/* Send `fd`, unless it is -1, through a new channel. Returns whether the node accepts it. */
static bool is_accepted(struct descriptors *d, int fd, dev_t device)
{
    int client, channel, received;
    uint64_t id;

    CHECK_OK(descriptors_open(d, &id, &client));
    CHECK(fd < 0 || fd_pass_send(client, "", 1, fd) == 1);
    channel = descriptors_take(d, id);
    CHECK(channel >= 0);
    CHECK(descriptors_take(d, id) < 0);
    received = descriptors_receive(channel, device);
    if (received >= 0)
        close(received);
    close(channel);
    close(client);
    return received >= 0;
}

static dev_t device_of(int fd)
{
    struct stat st;

    CHECK(fstat(fd, &st) == 0);
    return st.st_dev;
}

TEST(descriptors, only_regular_files_on_the_device_of_the_store_are_accepted)
{
    int file = memfd_create("file", MFD_CLOEXEC), ends[2];
    struct descriptors *d;
    char byte;

    CHECK_OK(descriptors_new(&d));
    CHECK(file >= 0 && pipe2(ends, O_CLOEXEC) == 0);
    CHECK(is_accepted(d, file, device_of(file)));
    CHECK(!is_accepted(d, file, device_of(file) + 1));
    CHECK(!is_accepted(d, -1, device_of(file)));
    CHECK(!is_accepted(d, ends[1], device_of(ends[1])));
    /* The pipe ends once the node has closed the refused descriptor. */
    close(ends[1]);
    CHECK(read(ends[0], &byte, 1) == 0);
    close(ends[0]);
    close(file);
    descriptors_free(d);
}

TEST(descriptors, unused_channels_are_limited_and_cannot_be_guessed)
{
    struct descriptors *d;
    uint64_t id = 0;
    int client, count = 0;

    CHECK_OK(descriptors_new(&d));
    CHECK(descriptors_take(d, 0) < 0);
    while (count < 1000 && descriptors_open(d, &id, &client) == ERR_OK) {
        close(client);
        count++;
    }
    CHECK(count == 32);
    CHECK(descriptors_take(d, id + 1) < 0);
    descriptors_free(d);
}

#include "base/fd_pass.h"

#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

union fd_control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

ssize_t fd_pass_send(int socket, const void *bytes, size_t len, int fd)
{
    union fd_control control = {.bytes = {0}};
    struct iovec iov = {(void *)(uintptr_t)bytes, len};
    struct msghdr m = {.msg_iov = &iov,
                       .msg_iovlen = 1,
                       .msg_control = &control,
                       .msg_controllen = sizeof control};

    control.header.cmsg_level = SOL_SOCKET;
    control.header.cmsg_type = SCM_RIGHTS;
    control.header.cmsg_len = CMSG_LEN(sizeof fd);
    memcpy(CMSG_DATA(&control.header), &fd, sizeof fd);
    return sendmsg(socket, &m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

ssize_t fd_pass_receive(int socket, void *out, size_t cap, int *fd)
{
    union fd_control control = {.bytes = {0}};
    struct iovec iov = {out, cap};
    /* The padding of CMSG_SPACE() would admit a second descriptor. */
    struct msghdr m = {.msg_iov = &iov,
                       .msg_iovlen = 1,
                       .msg_control = &control,
                       .msg_controllen = CMSG_LEN(sizeof *fd)};
    ssize_t n = recvmsg(socket, &m, MSG_CMSG_CLOEXEC);

    *fd = -1;
    if (n >= 0 && control.header.cmsg_len == CMSG_LEN(sizeof *fd) &&
        control.header.cmsg_level == SOL_SOCKET &&
        control.header.cmsg_type == SCM_RIGHTS)
        memcpy(fd, CMSG_DATA(&control.header), sizeof *fd);
    return n;
}

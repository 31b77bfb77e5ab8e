#include "cli/client/local.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/fd_pass.h"

#define TIMEOUT_S 5
#define MESSAGE_MAX 2048

static int connect_to(const char *socket_path)
{
    const struct timeval timeout = {.tv_sec = TIMEOUT_S};
    struct sockaddr_un un = {.sun_family = AF_UNIX};
    int fd;

    if (*socket_path == '\0' || strlen(socket_path) >= sizeof un.sun_path)
        return -1;
    memcpy(un.sun_path, socket_path, strlen(socket_path));
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    if (connect(fd, (struct sockaddr *)&un, sizeof un) == 0)
        return fd;
    close(fd);
    return -1;
}

/* The node sends such a response as one message. */
int local_get_descriptor(const char *socket_path, const char *path,
                         json_t **body)
{
    char text[MESSAGE_MAX];
    ssize_t len = snprintf(text, sizeof text,
                           "GET %s HTTP/1.1\r\nHost: localhost\r\n"
                           "User-Agent: firn/" FIRN_VERSION "\r\n\r\n",
                           path);
    int conn = len < MESSAGE_MAX ? connect_to(socket_path) : -1, fd = -1;
    const char *json;

    if (conn < 0)
        return -1;
    if (send(conn, text, (size_t)len, MSG_NOSIGNAL) == len)
        len = fd_pass_receive(conn, text, sizeof text - 1, &fd);
    close(conn);
    if (fd < 0 || body == NULL)
        return fd;
    text[len] = '\0';
    json = strstr(text, "\r\n\r\n");
    *body = json != NULL ? json_loads(json, 0, NULL) : NULL;
    return fd;
}

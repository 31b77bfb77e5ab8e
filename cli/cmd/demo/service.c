/* The service of the demo: an HTTP server that answers every request with one line. */
#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "cli/cmd/demo/demo.h"

#define BACKLOG 16
#define READ_TIMEOUT_S 5

static const char response[] = "HTTP/1.1 200 OK\r\n"
                               "Content-Type: text/plain\r\n"
                               "Content-Length: 21\r\n"
                               "Connection: close\r\n\r\n"
                               "Hello from the demo.\n";

static void answer(int fd)
{
    struct timeval timeout = {.tv_sec = READ_TIMEOUT_S};
    char request[4096];

    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    if (read(fd, request, sizeof request) > 0)
        (void)send(fd, response, sizeof response - 1, MSG_NOSIGNAL);
    /* Closing a socket with unread bytes would reset the connection. */
    (void)shutdown(fd, SHUT_WR);
    while (read(fd, request, sizeof request) > 0)
        continue;
    close(fd);
}

/* Runs in the child process. */
static _Noreturn void serve(int listener)
{
    signal(SIGTERM, SIG_DFL);
    (void)demo_isolate_child();
    while (!interrupt_seen()) {
        int fd = accept(listener, NULL, NULL);

        if (fd >= 0)
            answer(fd);
        else if (errno != ECONNABORTED)
            break;
    }
    _exit(0);
}

enum err demo_start_service(struct demo *d, unsigned *port, struct errmsg *em)
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    pid_t pid = -1;
    enum err e;

    if (listener >= 0 && bind(listener, (struct sockaddr *)&at, len) == 0 &&
        listen(listener, BACKLOG) == 0 &&
        getsockname(listener, (struct sockaddr *)&at, &len) == 0)
        pid = fork();
    if (pid == 0)
        serve(listener);
    e = pid > 0 ? ERR_OK : err_from_errno(errno);
    if (listener >= 0)
        close(listener);
    if (e != ERR_OK)
        return cli_result(e, em, "start the sample service");
    demo_add_child(d, pid);
    *port = ntohs(at.sin_port);
    return ERR_OK;
}

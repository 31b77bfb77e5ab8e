#include "server/http/acceptor.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define BACKOFF_MS 250

struct acceptor {
    int fd;
    struct MHD_Daemon *mhd;
    pthread_t thread;
    atomic_bool is_closing;
};

static void accept_one(struct acceptor *a)
{
    struct sockaddr_storage from;
    socklen_t len = sizeof from;
    int fd = accept4(a->fd, (struct sockaddr *)&from, &len,
                     SOCK_CLOEXEC | SOCK_NONBLOCK);

    if (fd >= 0) /* on failure, libmicrohttpd closes the descriptor */
        (void)MHD_add_connection(a->mhd, fd, (struct sockaddr *)&from, len);
    else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS ||
             errno == ENOMEM)
        poll(NULL, 0, BACKOFF_MS); /* the connection stays in the backlog */
}

static void *run_acceptor(void *arg)
{
    struct acceptor *a = arg;

    while (!a->is_closing)
        if (poll(&(struct pollfd){.fd = a->fd, .events = POLLIN}, 1, -1) > 0)
            accept_one(a);
    return NULL;
}

enum err acceptor_new(int fd, struct MHD_Daemon *mhd, struct acceptor **out)
{
    struct acceptor *a = calloc(1, sizeof *a);

    if (a == NULL) {
        close(fd);
        return ERR_NOMEM;
    }
    a->fd = fd;
    a->mhd = mhd;
    if (pthread_create(&a->thread, NULL, run_acceptor, a) != 0) {
        close(fd);
        free(a);
        return ERR_LIMIT;
    }
    *out = a;
    return ERR_OK;
}

void acceptor_free(struct acceptor *a)
{
    if (a == NULL)
        return;
    a->is_closing = true;
    shutdown(a->fd, SHUT_RDWR); /* ends poll() */
    pthread_join(a->thread, NULL);
    close(a->fd);
    free(a);
}

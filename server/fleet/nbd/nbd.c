/* The listener and the lifetime of the server. */
#include "server/fleet/nbd/nbd.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log.h"
#include "base/unix_socket.h"
#include "server/fleet/nbd/nbd_int.h"

#define PAUSE_MS 200
#define QUIET_MS 10000

bool nbd_may_warn(struct nbd *s)
{
    uint64_t now = loop_now_ms(s->node->loop);

    if (now < s->quiet_ms)
        return false;
    s->quiet_ms = now + QUIET_MS;
    return true;
}

static void on_paused(struct timer *t, void *arg)
{
    poller_want(((struct nbd *)arg)->poller, true, false);
}

static void refuse_client(struct nbd *s, int fd)
{
    close(fd);
    s->stats.refused++;
    if (nbd_may_warn(s))
        log_warn(LOG_IMAGES, "NBD: a client was refused because too many "
                             "connections are open; raise nbd.max_connections");
}

static void on_client(struct poller *p, void *arg)
{
    struct nbd *s = arg;
    int fd = accept4(s->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    enum err e = ERR_OK;

    if (fd < 0 && errno != EAGAIN && errno != EINTR && errno != ECONNABORTED)
        e = err_from_errno(errno);
    else if (fd >= 0 &&
             s->stats.connections >= s->node->config->nbd_max_connections)
        refuse_client(s, fd);
    else if (fd >= 0)
        e = nbd_conn_start(s, fd);
    if (e == ERR_OK)
        return;
    /* While descriptors are exhausted, the listener stays readable. */
    poller_want(p, false, false);
    timer_start(s->pause, PAUSE_MS);
    if (nbd_may_warn(s))
        log_warn(LOG_IMAGES, "NBD: cannot accept a client: %s", err_text(e));
}

enum err nbd_new(struct node *node, const struct disk_modules *modules,
                 struct nbd **out, struct errmsg *em)
{
    struct nbd *s = calloc(1, sizeof *s);
    enum err e;

    if (s == NULL)
        return ERR_NOMEM;
    s->node = node;
    s->modules = *modules;
    s->fd = -1;
    list_init(&s->connections);
    e = unix_socket_listen(config_nbd_socket(node->config), &s->fd, &s->inode,
                           em);
    if (e != ERR_OK)
        err_wrap(em, "nbd.listen");
    if (e == ERR_OK)
        e = timer_new(node->loop, on_paused, s, &s->pause);
    if (e == ERR_OK)
        e = poller_new(node->loop, s->fd, on_client, s, &s->poller);
    if (e != ERR_OK) {
        nbd_free(s);
        return e;
    }
    poller_want(s->poller, true, false);
    *out = s;
    return ERR_OK;
}

void nbd_close(struct nbd *s)
{
    if (s == NULL || s->fd < 0)
        return;
    unix_socket_remove(config_nbd_socket(s->node->config), s->inode);
    timer_free(s->pause);
    poller_free(s->poller);
    close(s->fd);
    s->fd = -1;
    LIST_FOREACH (it, tmp, &s->connections)
        nbd_conn_close(LIST_ENTRY(it, struct nbd_conn, node));
}

void nbd_free(struct nbd *s)
{
    if (s == NULL)
        return;
    nbd_close(s);
    while (!list_is_empty(&s->connections))
        loop_run_once(s->node->loop, 100);
    free(s);
}

void nbd_get_stats(const struct nbd *s, struct nbd_stats *out)
{
    *out = s != NULL ? s->stats : (struct nbd_stats){0};
}

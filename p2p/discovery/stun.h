/* Learns the public IPv4 address of a socket behind NAT from STUN servers.
 *
 * The client queries one server until that server fails, and then the next. The queries are
 * frequent enough to keep the router's mapping open. The user owns the socket.
 *
 * Thread: the loop. No callback may call stun_free(). */
#pragma once

#include <stddef.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"

struct loop;
struct stun;

struct stun_config {
    struct loop *loop; /* borrowed, like `servers` */
    /* "HOST" or "HOST:PORT"; at least one; see stun_check() */
    char *const *servers;
    size_t servers_len;
    /* Send a datagram. ERR_UNREACHABLE ends the query; other errors count as packet loss. */
    enum err (*send)(const struct addr *to, struct slice datagram, void *arg);
    /* The public address has changed. Port 0: it is no longer known. */
    void (*changed)(const struct addr *public, void *arg);
    void *arg;
};

/* ERR_INVALID: a server is not a host name or an IPv4 address, with an optional port. */
ERR_RESULT enum err stun_check(char *const *servers, size_t len,
                               struct errmsg *em);

/* The first query starts from the loop. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err stun_new(const struct stun_config *cfg, struct stun **out);
void stun_free(struct stun *s); /* may be NULL */

/* Process an untrusted datagram from the socket. */
void stun_receive(struct stun *s, const struct addr *from,
                  struct slice datagram);

struct stun_status {
    struct addr public;  /* port 0: unknown */
    const char *server;  /* the source of `public` */
    struct errmsg error; /* "" unless all servers have failed in a row */
};
const struct stun_status *stun_get_status(const struct stun *s);

/* The session with one iroh relay: login, pings, and reconnection with backoff.
 *
 *     IDLE --a datagram to send--> CONNECTING --login--> CONNECTED
 *     CONNECTING, CONNECTED --error, timeout--> FAILED --backoff--> CONNECTING
 *     CONNECTED, FAILED --unused for a minute, except the home relay--> IDLE
 *
 * Thread: the loop. */
#pragma once

#include "base/buf.h"
#include "base/clock.h"
#include "relay/iroh.h"
#include "relay/iroh_wire.h"

struct iroh_server;
struct loop;

#define IROH_SECRET_LEN 32

/* Shared by all servers of a node. A callback may stop the server, but must not free it. */
struct iroh_server_env {
    struct loop *loop;
    const struct iroh_carrier *carrier;
    const struct key *key;
    /* Returns false if the datagram was dropped. */
    bool (*received)(struct iroh_server *s, const struct node_id *source,
                     struct slice datagram, void *arg);
    /* The server is unavailable. This may run inside iroh_server_send(). */
    void (*failed)(struct iroh_server *s, void *arg);
    bool (*has_connection)(const struct iroh_server *s, void *arg);
    void *arg;
    struct iroh_stats stats;
};

struct iroh_server {
    struct iroh_server_env *env;
    struct iroh_status status;
    uint8_t secret[IROH_SECRET_LEN]; /* determines the ids of the circuits */
    struct iroh_socket *socket;      /* while connecting or connected */
    struct timer *timer;
    struct backoff backoff;
    struct buf frame;   /* the frame that is being encoded */
    struct buf waiting; /* sized frames, queued until the login */
    uint64_t state_ms;  /* when the state was entered */
    uint64_t needed_ms; /* when a dial or a connection last needed the server */
    uint64_t retry_ms;  /* the time of the next attempt */
    uint64_t ping_ns;   /* when the latest ping was sent */
    uint8_t ping[IROH_PING_LEN];
    uint64_t warn_ms; /* the earliest time of the next warning */
    bool was_dialled;
    bool awaits_frame; /* none has arrived since the ping */
    bool has_signed;   /* the challenge of this attempt */
    bool logs_login;   /* the next login is the first, or follows a warning */
};

/* `env` must outlive the server, which begins idle. ERR_NOMEM */
ERR_RESULT enum err iroh_server_new(struct iroh_server_env *env,
                                    const char *url, bool is_home,
                                    struct iroh_server **out);
void iroh_server_free(struct iroh_server *s); /* may be NULL */

void iroh_server_connect(struct iroh_server *s); /* it must have no socket */
void iroh_server_stop(struct iroh_server *s);

/* Connects if necessary. The datagram may be lost. */
void iroh_server_send(struct iroh_server *s, const struct node_id *to,
                      struct slice datagram);

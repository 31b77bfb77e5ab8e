/* Calls of one member of a cluster to the REST interface of another.
 *
 *     client --HTTP--> entry node --/firn/http/1 over QUIC--> member
 *     nodes.c          forward.c                              forward_serve.c
 *
 * The entry node checks who calls, and sends the scopes along. The member runs the call
 * by the same routes and checks as one of its own clients. */
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"
#include "server/api/cluster/forward_wire.h"
#include "server/node/node.h"

struct api;
struct call;

/* [loop] May this node call us, and may we call it? Only members of the same cluster may.
 * Without a cluster, any node near us would be one. */
bool forward_is_member(const struct node *n, const struct node_id *id);

/* ---- to others (forward.c) --------------------------------------------------
 *
 * The calls that wait for other members. Each has two sides, the http thread of its
 * client and the loop, which share two bounded buffers. Who finds one full or empty
 * waits: the client by a suspended connection, the member by QUIC's flow control. */
struct forwards;
struct forward;

/* Calls at a time: to one member, and in all. */
#define FORWARD_MAX_PER_NODE 64
#define FORWARD_MAX 256

/* [loop] ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err forwards_new(struct api *api, struct node *node,
                                 struct forwards **out);
/* [loop] End all calls, and each later one, so that no connection stays suspended. */
void forwards_close(struct forwards *fs);
/* [loop] After the http threads have ended. May be NULL. */
void forwards_free(struct forwards *fs);

/* How a call has ended without an answer. */
enum forward_end {
    FORWARD_RUNNING,
    FORWARD_DONE,       /* with the whole answer */
    FORWARD_NOT_FOUND,  /* no member has this name or id */
    FORWARD_AMBIGUOUS,  /* several have it: forward_matches() */
    FORWARD_SELF,       /* it is this node */
    FORWARD_NO_CLUSTER, /* there is no closed cluster */
    FORWARD_UNREACHABLE, /* no connection, or it was lost; also while it answered */
    FORWARD_REFUSED,     /* by the member */
    FORWARD_TOO_MANY, /* see above */
    FORWARD_LATE,     /* no answer began in time */
    FORWARD_CLOSED    /* this node stops */
};

/* [loop] Find the member `to`: a name, an id, or the first digits of one. FORWARD_RUNNING:
 * it is at[0], and can be called. Otherwise `*why` says why not, and `at` has all that are
 * called so. */
#define FORWARD_MATCHES_MAX 16
enum forward_end forward_find(const struct node *n, const char *to,
                              struct node_id at[static FORWARD_MATCHES_MAX],
                              size_t *len, const char **why);

/* [http] Reply how a call to `to` has ended without an answer; `at` and `len` as above. In
 * nodes.c. */
void reply_forward_end(struct call *c, const char *to, enum forward_end end,
                       const char *why, const struct node_id *at, size_t len);

/* [http] A call of c's client to the node `to`, a name or an id. All is copied. It starts at
 * once, and ends with the client's connection.
 *   ERR_INVALID, ERR_TOO_LARGE  the request cannot be sent
 *   ERR_NOMEM */
ERR_RESULT enum err forward_new(struct forwards *fs, const struct call *c,
                                const char *to, const struct forward_request *r,
                                struct forward **out);

/* [http] The client needs it no longer. Ends it if it still runs. */
void forward_leave(struct forward *f);

/* [http] More of the body, all of it or nothing; false: there is no room, the caller
 * waits by forward_wait(). */
bool forward_put(struct forward *f, const void *bytes, size_t len);
void forward_put_end(struct forward *f); /* may be repeated */

/* [http] Suspend the connection by `suspend`, unless something has happened since the
 * caller looked: an answer, its end, or room for the body. True: it waits. */
typedef bool forward_suspend_fn(void *arg);
void forward_wait(struct forward *f, forward_suspend_fn *suspend, void *arg);

/* [http] The head of the answer, valid as long as `f`; NULL: not yet. */
const struct forward_reply *forward_answer(struct forward *f);

/* [http] Has the call ended, and how? `em` says more. */
enum forward_end forward_ended(struct forward *f, struct errmsg *em);

/* [http] Ids of the nodes of FORWARD_AMBIGUOUS. */
size_t forward_matches(struct forward *f,
                       struct node_id out[static FORWARD_MATCHES_MAX]);

/* [http] The next bytes of the answer's body, 0 if there are none now. */
size_t forward_take(struct forward *f, void *out, size_t max);

/* [http] How many bytes of it are here now. */
size_t forward_held(struct forward *f);

/* ---- from others (forward_serve.c) -------------------------------------------
 *
 * A call that comes is written as HTTP/1.1 into a socket pair, whose other end belongs to
 * libmicrohttpd, and the answer is read there. So no handler knows the difference. */
struct forward_server;

/* [loop] From now on n->calls is served. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err forward_server_new(struct api *api, struct node *node,
                                       struct forward_server **out);
/* [loop] Let no further call in. */
void forward_server_close(struct forward_server *s);
/* [any] Stop its http thread. No connection may be suspended, nor become so. */
void forward_server_stop(struct forward_server *s);
/* [loop] May be NULL. */
void forward_server_free(struct forward_server *s);

/* [http] Fill in c->caller of a call that another member sent. */
void forward_find_caller(struct call *c);

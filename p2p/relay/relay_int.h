/* Inside of relay.h: relay.c has the ways of this node, relay_direct.c looks for better ones,
 * relay_pass.c passes bytes of others, relay_wire.c reads and writes requests.
 *
 * Thread: the loop. */
#pragma once

#include "base/buf.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "limits/limits.h"
#include "quic/disco.h"
#include "relay/relay.h"

struct conn;
struct stream;

/* ---- relay_wire.c ---------------------------------------------------------*/

struct relay_request {
    struct node_id target;
    uint8_t hops_left; /* nodes that may still come between */
    struct node_id passed[RELAY_MAX_HOPS + 1]; /* who began it is the first */
    size_t passed_len;
};

/* ERR_NOMEM */
ERR_RESULT enum err relay_put_request(struct buf *out,
                                      const struct relay_request *rq);
/* How many bytes it had; 0: more are needed. ERR_PROTO */
ERR_RESULT enum err relay_read_request(const uint8_t *bytes, size_t len,
                                       struct relay_request *out, size_t *used);

/* `hops`: the nodes between, the nearest first; only if it is accepted. ERR_NOMEM */
ERR_RESULT enum err relay_put_answer(struct buf *out, enum relay_answer a,
                                     const struct node_id *hops, size_t len);
ERR_RESULT enum err relay_read_answer(const uint8_t *bytes, size_t len,
                                      enum relay_answer *a,
                                      struct node_id out[static RELAY_MAX_HOPS],
                                      size_t *hops_len, size_t *used);

/* ---- relay.c --------------------------------------------------------------*/

#define TUNNEL_ADDRS 8
#define TRIES 3 /* first nodes that are asked */

enum way_state { WAY_IDLE, WAY_DIALLING, WAY_ASKED, WAY_OPEN };

struct way {
    struct relay *r;
    uint8_t id[QUIC_DETOUR_ID];
    struct addr addr;
    bool is_ours; /* this node has asked for it */
    struct node_id peer;
    enum way_state state;
    struct hop_dial *dial;
    struct conn *conn; /* a reference; NULL: none */
    struct stream *s;
    struct addr at[TUNNEL_ADDRS]; /* of the peer, where HTTPS is tried */
    size_t at_len;
    struct frames *tunnel;  /* instead of a stream, by HTTPS */
    char tunnel_error[100]; /* why it did not open; "": unknown */
    struct node_id hop;     /* the first node */
    struct node_id refused[TRIES];
    size_t refused_len;
    struct node_id hops[RELAY_MAX_HOPS];
    size_t hops_len;
    struct buf in;      /* received, not yet read */
    struct buf waiting; /* frames, until it is open */
    uint64_t used_ms;   /* when a datagram was sent last */
    uint64_t asked_ms;
    uint64_t unheard_ms; /* since when nothing has come back; 0: it has */
    uint64_t pause_ms;   /* not before */
    uint64_t call_ms;    /* when to look for a direct path again */
    unsigned calls;
    uint64_t called_ms;                /* when the other end did so last */
    uint64_t move_ms;                  /* a move may run until then */
    struct addr told[DISCO_MAX_ADDRS]; /* where the other end says it is */
    size_t told_len;
    struct defer work; /* opens it, or reads */
    bool has_failed;   /* to be told to QUIC */
    bool has_ended;    /* no more comes; it is lost when all is read */
    bool is_reading, is_freed;
};

#define BAD_MAX 16

struct relay {
    struct relay_config cfg;
    struct quic *q;  /* NULL: there is none */
    struct map ways; /* id of a detour's address -> struct way */
    struct timer *tick;
    /* Nodes that did not answer lately. */
    struct {
        struct node_id node;
        uint64_t until_ms;
    } bad[BAD_MAX];
    size_t bad_next;
    bool is_dialling;    /* to a node between: it needs no detour itself */
    struct list passing; /* struct pass */
    struct limit_own own_down, own_up; /* of all that is passed */
    struct relay_stats stats;
};

/* Connect with a node that is there without a detour. `done` gets a reference to the
 * connection, NULL: it failed; it runs once, from the loop, unless hop_cancel() did. */
typedef void hop_fn(struct conn *c, void *arg);
struct hop_dial;
ERR_RESULT enum err hop_connect(struct relay *r, const struct node_id *hop,
                                hop_fn *done, void *arg, struct hop_dial **out);
void hop_cancel(struct hop_dial *d); /* may be NULL */
void relay_note_bad(struct relay *r, const struct node_id *hop);
bool relay_is_bad(const struct relay *r, const struct node_id *hop);

/* Another node has asked for this one. Bytes behind the request follow by the callbacks of
 * the stream, which is the way's from now on. */
ERR_RESULT enum err way_accept(struct relay *r, struct stream *s,
                               const struct relay_request *rq,
                               const uint8_t *rest, size_t rest_len);

/* ---- relay_pass.c ---------------------------------------------------------*/

void pass_accept(struct conn *c, void *arg); /* as quic_protocol.accept */
void pass_close_all(struct relay *r);

/* ---- relay_direct.c -------------------------------------------------------*/

/* Tell the other end where this node is, and knock at all addresses of it. What it sends to
 * them meanwhile opens its NAT for the answers, as these pings do here. */
void way_call(struct way *w);
/* As in quic_detour. */
void relay_seen(const struct node_id *peer, const struct addr *at, bool is_pong,
                void *arg);
void relay_called(const struct node_id *peer, const struct addr *from,
                  const struct addr *addrs, size_t len, void *arg);

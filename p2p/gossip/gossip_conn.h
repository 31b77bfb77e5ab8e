/* The peers that topics talk to, their connections, and the frames on them.
 *
 *     held by a topic, or a message waits --> dial --> connected
 *     neither --> FIN --> FIN of the peer --> closed, contact freed
 *
 * `/iroh-gossip/0` uses one stream, opened by the side that dialled, for the
 * frames of all topics in both directions. `/iroh-gossip/1` uses a
 * unidirectional stream for each topic and direction, whose first frame is the
 * topic.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "base/loop.h"
#include "crypto/id.h"
#include "gossip/gossip_wire.h"
#include "quic/endpoint.h"
#include "quic/framing.h"

struct conn;
struct dial;
struct gossip;
struct gossip_conn;

#define GOSSIP_ALPN_ZERO "/iroh-gossip/0"
#define GOSSIP_ALPN_ONE "/iroh-gossip/1"

/* ---- peers --------------------------------------------------------------*/

/* A message with room for the frame around it. */
struct queued_message {
    struct list node;       /* contact.queue */
    struct gossip_conn *on; /* once it is sent */
    enum topic_msg_kind kind;
    size_t len;      /* of the message, without the topic */
    uint8_t bytes[]; /* frame length, topic, message */
};

/* A peer that a topic needs, or that is connected. */
struct contact {
    struct gossip *g;
    struct node_id id;
    struct list conns;       /* struct gossip_conn, the newest first */
    struct gossip_conn *out; /* the one to send on; NULL: none */
    struct list queue;       /* struct queued_message */
    size_t queue_len;
    size_t holds;    /* topics that need it */
    bool has_unsent; /* topics have more for it; the queue was full */
    bool is_done;    /* no topic needs it: finish when the queue is empty */
    struct dial *dial;
    bool is_dialling;
    bool is_one; /* the dial is for `/iroh-gossip/1` */
    struct defer update;
};

/* Find it, or create it. NULL: no memory. */
struct contact *contact_get(struct gossip *g, const struct node_id *id);

/* A topic needs the peer. ERR_NOMEM */
ERR_RESULT enum err contact_hold(struct gossip *g, const struct node_id *id);
/* A topic that held it does not need it any more. */
void contact_let_go(struct gossip *g, const struct node_id *id);

/* Queue the message of an ACT_SEND. False: the queue is full, or there is no
 * memory. */
bool contact_send(struct gossip *g, const uint8_t *topic,
                  const struct topic_act *act);

/* Something changed: send, dial, finish or free it from a deferral. */
void contact_update_soon(struct contact *c);

/* A new connection, which messages are sent on from now on. */
void contact_connected(struct contact *c, struct gossip_conn *gc, bool by_peer);
/* The peer sends no more on a connection. After the last one, its topics have
 * lost the peer. */
void contact_peer_finished(struct contact *c, bool is_orderly);
/* A connection is closed, or closing. If messages were sent on it, the topics
 * have lost the peer. */
void contact_conn_gone(struct contact *c, const struct gossip_conn *gc);

/* The endpoint is closing: close all connections, drop the queue. */
void contact_detach(struct contact *c);

/* It must have neither a connection nor a dial. */
void contact_free(struct contact *c);

/* ---- connections --------------------------------------------------------*/

/* Exists until `closed` of the connection. */
struct gossip_conn {
    struct list node; /* contact.conns */
    struct contact *c;
    struct conn *conn;
    struct list streams;    /* struct gossip_stream */
    bool is_one;            /* speaks `/iroh-gossip/1` */
    bool is_over;           /* closing: what arrives is ignored */
    bool is_finished;       /* we send no more on it */
    bool has_peer_finished; /* the peer sends no more on it */
    size_t unacked;         /* bytes that QUIC has, not acknowledged */
    uint64_t acked_ms;      /* when `unacked` last fell, or rose from 0 */
    uint64_t received_ms;   /* when data last arrived */
};

/* `accept` of struct quic_protocol; `arg` is the struct gossip. */
void gossip_accept_zero(struct conn *c, void *arg);
void gossip_accept_one(struct conn *c, void *arg);

/* A dial of ours was answered. ERR_NOMEM, ERR_CLOSED */
ERR_RESULT enum err gossip_conn_dialled(struct contact *c, struct conn *conn,
                                        bool is_one);

/* May a message be sent on it now? */
bool gossip_conn_has_room(const struct gossip_conn *gc);
/* Send a message and take it over. ERR_AGAIN: not possible now, and the message
 * is still the caller's. */
ERR_RESULT enum err gossip_conn_send(struct gossip_conn *gc,
                                     struct queued_message *m);

/* The queue is full. Close the connection if the peer has acknowledged nothing
 * for a long time. */
void gossip_conn_check_stuck(struct gossip_conn *gc);

/* Send no more on it. */
void gossip_conn_finish(struct gossip_conn *gc);
void gossip_conn_close(struct gossip_conn *gc, const char *why);

/* ---- frames -------------------------------------------------------------*/

/* A frame is a length of four bytes, big-endian, and that many bytes. */
#define FRAME_HEAD 4
#define GOSSIP_FRAMES ((struct framing){FRAMING_U32BE, FRAME_MAX_READ})

/* The length that precedes a frame of `len` bytes. */
void gossip_frame_head(size_t len, uint8_t out[static FRAME_HEAD]);

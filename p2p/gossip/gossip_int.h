/* The part of gossip that does I/O. It carries out what the topics' cores ask
 * for.
 *
 *     stream ──frame──> gossip_conn ──message──> topic ──event──> topic_core
 *     stream <── gossip_conn <──message── contact <── topic <──acts──┘
 *
 * Contacts are updated, and users are called, from deferrals. So no step and no
 * call runs inside another. */
#pragma once

#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "gossip/gossip.h"
#include "gossip/gossip_conn.h"
#include "gossip/topic_core.h"

/* Peers that recently refused `/iroh-gossip/0`; the oldest is replaced. */
#define GOSSIP_MAX_REFUSED 256
struct refused_alpn {
    struct node_id id;
    uint64_t until_ms;
};

struct gossip {
    struct gossip_config cfg;
    struct quic *quic;   /* NULL: none */
    struct map topics;   /* id: struct gossip_topic */
    struct map contacts; /* id: struct contact */
    size_t conns;
    struct timer *sweep; /* runs while a connection is not needed */
    struct topic_acts acts;
    struct list left; /* topics to be freed */
    struct defer free_left;
    struct topic_self self;
    uint64_t own_ms; /* when our addresses were last updated */
    uint8_t own_bytes[TOPIC_DATA_MAX];
    struct refused_alpn refused[GOSSIP_MAX_REFUSED];
    size_t next_refused;
    struct gossip_stats stats;
};

struct gossip_topic {
    struct list node; /* gossip.left */
    struct gossip *g;
    uint8_t id[GOSSIP_TOPIC_LEN];
    const struct gossip_ops *ops;
    void *arg;
    struct topic_core core;
    struct timer *timer;
    uint64_t armed_ms; /* what it is set to; UINT64_MAX: nothing */
    struct list given; /* addresses from gossip_add_peer() */
    /* Peers that the core holds although there was no memory for a contact. */
    struct node_id unheld[VIEWS_NEIGHBORS + VIEWS_ASKED];
    size_t unheld_len;
    bool is_left;
    struct defer notify;
    /* The neighbours as the user knows them. */
    struct plumtree_neighbor told[VIEWS_NEIGHBORS];
    size_t told_len;
};

uint64_t gossip_now(const struct gossip *g);
/* A connection that no topic needs is to be closed after a while. */
void gossip_sweep_soon(struct gossip *g);
/* Tell all topics that hold this peer what became of its connection. */
void gossip_notify_topics(struct gossip *g, const struct node_id *peer,
                          enum topic_event_kind kind, bool is_orderly);
/* The peer's queue has room: send what topics have for it. True: there is
 * more. */
bool gossip_send_unsent(struct gossip *g, const struct node_id *peer);
/* Did this peer lately refuse `/iroh-gossip/0`? */
bool gossip_refuses_zero(const struct gossip *g, const struct node_id *peer);
void gossip_note_refusal(struct gossip *g, const struct node_id *peer,
                         bool refuses_zero);

/* NULL: not joined. */
struct gossip_topic *topic_find(const struct gossip *g,
                                const uint8_t id[static GOSSIP_TOPIC_LEN]);
/* Step the core, and carry out what it asks for. */
void topic_step(struct gossip_topic *t, const struct topic_event *e);
/* Handle a message, given without the topic. Calls the user. ERR_PARSE */
ERR_RESULT enum err topic_receive(struct gossip_topic *t,
                                  const struct node_id *from,
                                  const struct slice *bytes);
/* Add the addresses that the topic knows of this node. */
void topic_hints(const struct gossip_topic *t, struct node_addr *na);

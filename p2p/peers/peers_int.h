/* The part of peers that does I/O. It gives events to the core (core.h), and
 * carries out the actions that the core asks for.
 *
 *   peers.c     starting, attaching, steps of the core, its actions
 *   link.c      connections with their control streams; dials
 *   measure.c   about once a second: traffic, loss, pings, silent connections
 *   requests.c  operators that wait for a connection or for pings
 *   question.c  questions to many peers at a time
 *   have.c      which peer has which blob
 *   find.c      which member of the cluster has a blob of this name
 *   match.c     the same questions, forwarded by another member
 *   strangers.c nodes whose address is known, but not the id
 *   clones.c    other nodes with the same key
 *   saved.c     rows of the store
 *
 * Only peers_step() steps the core, and a step never runs inside another one:
 * while actions are carried out, connections are only told to close, and frames
 * and notifications are queued. Callbacks of users run from a deferral.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "crypto/id.h"
#include "peers/membership/member_sync.h"
#include "peers/peers.h"
#include "store/store.h"

struct conn;
struct conn_end;
struct conn_stats;
struct saved_peers;
struct store_item;
struct store_peer;
struct stream;

/* ---- clones.c: other nodes with our own key, or with the key of a peer --*/

/* A clone of this node is found by connecting to our own id at another address.
 * The reason to try is a peer that refused us, an announcement of our id, or an
 * address that an operator gave. Both HELLOs name the session of their process,
 * so another interface of this machine or a forwarded port is no clone. */
struct clones {
    uint64_t session;  /* ours */
    struct addr at;    /* of the other node with our key */
    uint64_t seen_ms;  /* wall clock; 0: there is none */
    uint64_t next_ms;  /* no dial before, except for an operator */
    uint64_t again_ms; /* the next check of all known clones */
    bool is_dialling;
};

/* ---- strangers.c: addresses without an id -------------------------------*/

struct strangers {
    struct list all; /* struct stranger */
    size_t len, dials;
};

/* ---- requests.c: pings --------------------------------------------------*/

struct pings {
    struct list runs; /* struct ping_run */
    uint64_t last_token;
    /* Payload of the PONG that the core is reading, or NULL. */
    const uint8_t *payload;
    size_t payload_len;
};

/* ---- question.c: questions to many peers at a time ----------------------*/

/* It ends when each peer that was asked has answered or is gone, or after its
 * timeout. Each answers once, so there are no more answers than peers. */
struct question {
    struct list node; /* peers.questions; private, as all up to `type` */
    struct peers *peers;
    uint64_t request;
    struct timer *timer;
    struct question_link {
        uint64_t conn;
        struct node_id id;
    } *asked; /* the links that have not answered */
    size_t asked_len, asked_cap;
    struct buf missing; /* of struct lookup_missing */
    bool is_sent, is_over;
    bool has_lookup;         /* the core may still ask further members */
    enum node_msg_type type; /* set by the user, as all that follow */
    peers_missing_fn *report_missing; /* may be NULL */
    void *arg;
    /* There are new answers, or it is over: then it is freed after the call. Runs
     * from the loop. */
    void (*notify)(struct question *q, bool is_over);
};

/* ---- have.c: which peer has which blob ----------------------------------*/

/* Announcements are collected for HAVE_PAUSE_MS. Above HAVE_BATCH blobs the
 * rest is not announced; peers can still ask for them. */
#define HAVE_BATCH (4 * NODE_LIST_MAX)
#define HAVE_PAUSE_MS 250

/* Questions of all peers that wait for the store. */
#define HAVE_MAX_ANSWERS MEMBERS_MAX /* all leaves may ask at once */

struct have {
    struct list answers; /* to questions of peers */
    size_t answers_len;
    struct timer *timer;
    struct node_have *batch; /* HAVE_BATCH; NULL: no announcement waits */
    size_t batch_len;
    struct map by_hash; /* -> its place in the batch */
};

/* ---- find.c: which member has a blob of this name -----------------------*/

/* Questions of all peers that wait for the store. */
#define FIND_MAX_ANSWERS 64

struct find {
    struct list answers; /* to questions of peers */
    size_t answers_len;
    peers_offers_fn *offers; /* NULL: all tags are offered */
    void *arg;
};

/* ---- cluster.c: replication of the member list --------------------------*/

/* The first listed member that has refused this node as a non-member. */
struct cluster_refusal {
    bool is_set, is_reported;
    struct node_id by;
    uint64_t first_ms, last_ms;
    uint64_t apart_ms; /* when no other member last had a link to it */
};

struct cluster_state {
    struct cluster_refusal refusal;
    struct timer *timer; /* sends the next frames */
    uint64_t due_ms;     /* when the timer fires, if it is active */
    uint64_t
        forward_ms; /* received records are not forwarded before this time */
    uint64_t first_new; /* the serial number of the first unreported record */
    bool has_new;       /* there is such a record */
};

/* ---- peers.c ------------------------------------------------------------*/

struct peers_news {
    enum core_news news;
    struct node_id id;
};

struct peers {
    struct peers_config cfg;
    struct core *core;
    struct core_actions acts;
    bool is_stepping;
    bool is_loaded;              /* the rows were read */
    bool is_online;              /* the core knows of the endpoint */
    struct quic *quic;           /* NULL: none */
    struct discovery *discovery; /* NULL: none */
    enum discovery_kind seeing;  /* while its sightings are listed */
    struct timer *timer;
    uint64_t armed_ms; /* what the timer is set to */
    struct timer *measure_timer;
    uint64_t own_ms;
    uint64_t rounds; /* of peers_measure() */

    struct list links;    /* struct link */
    struct map link_of;   /* struct conn *: struct link */
    struct map by_number; /* number: struct link */
    uint64_t last_number;
    struct map meter_of; /* id: struct meter */

    struct list dials; /* struct peer_dial */
    struct list adds;  /* struct add */
    struct clones clones;
    struct strangers strangers;
    struct pings pings;
    struct list questions; /* struct question */
    uint64_t last_request;
    struct have have;
    struct find find;
    struct list matches; /* struct match */
    struct cluster_state cluster;
    struct saved_peers *rows;

    struct defer notify; /* news, and the results of requests */
    struct peers_news *news;
    size_t news_len, news_cap;
    bool has_newcomer; /* connected, and not yet measured */
    peers_listener_fn *listener;
    void *listener_arg;

    struct peers_task_state tasks[PEERS_TASK_COUNT];
    uint64_t own_seq[RECORD_LINKS + 1]; /* of our records, as last seen */
    uint64_t path_selected[RECORD_PATHS];
    uint64_t path_fallbacks;
};

void peers_step(struct peers *p, const struct core_event *e);
uint64_t peers_now(const struct peers *p);
/* Call the users that wait for news or results, from a deferral. */
void peers_notify_soon(struct peers *p);
/* The core gets what discovery has found so far. */
void peers_see_again(struct peers *p);
/* The rows are read: from now on the core gets all other events. */
void peers_loaded(struct peers *p);
/* `text` NULL: that of `e`. */
void peers_task_ran(struct peers *p, enum peers_task t, enum err e,
                    const char *text);

/* ---- link.c: connections ------------------------------------------------*/

/* The counters of one direction of a connection, at some earlier time. */
struct traffic_mark {
    uint64_t bytes, packets;
};

/* One connection of a peer, of any protocol. A connection of `/firn/node/1` has
 * a control stream, which the side that dialled opens at once, and which
 * carries frames in both directions until the connection ends.
 *
 *     watch: opened --> core UP --> frames --> watch: closed --> core DOWN
 *
 * A link takes no reference to its connection and is freed when the watch says
 * that the connection is closed. So an idle connection can still be closed to
 * make room for others.
 *
 * The core hears later of a link that is early or leads to a stranger; `in` keeps
 * its frames until link_begin(). */
struct link {
    struct list node; /* peers.links */
    struct peers *peers;
    uint64_t number; /* for the core */
    struct conn *conn;
    struct node_id id;
    bool is_node;      /* of NODE_ALPN */
    bool is_self;      /* to a node with our key; the core does not know it */
    bool is_up;        /* the core got UP, and not yet DOWN */
    bool is_early;     /* UP waits until the rows are read */
    bool is_stranger;  /* UP waits until it has proved that it is a member */
    bool is_applicant; /* the same, and it dialled: see cluster.c */
    bool has_heard_hello;
    bool is_parting; /* an applicant that is being notified of its removal */
    struct member_sync sync;
    bool is_over;          /* closing: what arrives is ignored */
    bool is_new;           /* dialled, and the dial has not yet been answered */
    struct stream *stream; /* control; NULL: not yet, or closed */
    struct buf in;         /* bytes received before link_begin() */
    struct framing_reader frames;
    struct buf out; /* frames that wait for the stream */
    enum err err;   /* why we closed it, unless the core wanted that */
    const char *why;
    struct meter *meter; /* borrowed; NULL: no memory */
    struct addr remote;  /* as the core knows it */
    uint64_t up_ms;
    uint64_t packets_rx, heard_ms; /* heard_ms: when packets_rx last rose */
    uint64_t ping_ms;              /* keep-alive interval */
    uint64_t bytes, recent_bytes;  /* in both directions; the latter decays */
    struct traffic_mark counted_rx, counted_tx; /* see link_count_content() */
};

/* Callbacks of struct quic_watch and struct quic_protocol; `arg` is the struct
 * peers. */
void link_opened(struct conn *c, void *arg);
void link_closed(struct conn *c, const struct conn_end *end, void *arg);
bool link_lossy(struct conn *c, void *arg);
void link_moved(struct conn *c, void *arg);
void link_accepted(struct conn *c, void *arg);

/* A dial of ours was answered with this connection, which may have existed
 * before. The core gets UP. False: it is closing. */
bool link_dialled(struct peers *p, struct conn *c);

/* Tell the core if the peer's address has changed. */
void link_check_address(struct link *l);

/* Tell the core of a link that had to wait. */
void link_begin(struct link *l);
/* The core takes it for closed from now on. */
void link_part(struct link *l);

/* NULL: closed. */
struct link *link_find(const struct peers *p, uint64_t number);

/* Queue and count complete frames. If the peer is too far behind, the link is closed. */
void link_send(struct link *l, const uint8_t *bytes, size_t len);
void link_close(struct link *l, uint64_t code, const char *text);

/* Set the interval of pings on a silent connection. */
void link_set_ping(struct link *l, uint64_t ms);

/* The rows are read: tell the core of the links that exist already. */
void links_begin(struct peers *p);
/* The endpoint is closing: the core gets no more events of any link. */
void links_detach(struct peers *p);

/* CORE_DO_DIAL, CORE_DO_REACH, CORE_DO_CANCEL; at most one dial of each kind per peer. */
void dial_start(struct peers *p, const struct core_action *a);
void dial_stop(struct peers *p, const struct node_id *id);
/* Cancel all dials; the core gets no result. */
void dials_drop(struct peers *p);

/* ---- measure.c ----------------------------------------------------------*/

/* Rates and packet loss of a peer. Rates are over three windows. Loss is over
 * the last minute, in which at least QUALITY_LOSS_PACKETS packets count as sent,
 * so that one lost ping does not mark an idle link. Pure: time is a parameter. */
#define QUALITY_SECONDS 61
#define QUALITY_LOSS_PACKETS 256

struct quality {
    uint64_t at_ms[QUALITY_SECONDS]; /* ring of the last minute */
    uint64_t rx[QUALITY_SECONDS], tx[QUALITY_SECONDS];
    uint64_t sent[QUALITY_SECONDS], gone[QUALITY_SECONDS]; /* packets */
    unsigned next, len;
    uint64_t packets, lost; /* at the last call of quality_feed() */
};

void quality_init(struct quality *q);

/* Add the counters of all connections of a peer, which never fall. Sets loss
 * and rates of *out. */
void quality_feed(struct quality *q, uint64_t now_ms, uint64_t rx_bytes,
                  uint64_t tx_bytes, uint64_t packets_tx, uint64_t packets_lost,
                  struct peer_quality *out);

/* The sum over all connections of a peer, closed ones included. */
struct meter {
    struct node_id id;
    size_t links;                                   /* open connections */
    uint64_t rx, tx, packets, lost;                 /* of closed connections */
    uint64_t now_rx, now_tx, now_packets, now_lost; /* of open ones */
    struct quality quality;
    struct peer_quality last; /* the latest result */
    struct peers_sample samples[PEERS_MAX_SAMPLES];
    unsigned next, len;
    uint64_t sampled_ms;
    uint64_t round_ms;      /* when last measured */
    uint64_t busiest_bytes; /* recent_bytes of the link at last.data_remote */
};

/* Find the meter of a peer, or create it. NULL: no memory. */
struct meter *meter_take(struct peers *p, const struct node_id *id);
/* Free it, unless it has open connections. */
void meter_forget(struct peers *p, const struct node_id *id);
void meters_clear(struct peers *p);
/* A connection is closed; these are its last counters. */
void meter_keep(struct meter *m, const struct conn_stats *st);

/* Add the new bytes of a blob connection to this node's flows. */
void link_count_content(struct link *l, const struct conn_stats *st);

/* Measure all connections, and check each of them. */
void peers_measure(struct peers *p);
/* Tell the core our addresses, and what we store. */
void peers_tell_own(struct peers *p, enum core_event_kind kind);

/* ---- requests.c: operators that wait for a connection -------------------*/

/* Begin the requests that came before the rows were read. */
void adds_begin(struct peers *p);
/* The state of this peer has changed. */
void adds_check(struct peers *p, const struct node_id *id);
/* The address that an operator gave for a connected peer was dialled. */
void adds_checked(struct peers *p, const struct node_id *id, bool is_answered);
/* It is known now whether another node has our key. */
void adds_know_self(struct peers *p);
/* End all with ERR_CLOSED; the callbacks run from the loop, or `now`. */
void adds_close(struct peers *p, bool now);
/* Call back the requests that have ended. */
void adds_notify(struct peers *p);

void pings_init(struct pings *pi);
/* Note the payload of a PONG before the core reads the frame. */
void pings_note_frame(struct pings *pi, const struct node_frame *f);
/* CORE_DO_PONG. */
void pings_pong(struct peers *p, uint64_t conn, uint64_t token);
void pings_link_gone(struct pings *pi, uint64_t conn);
/* As adds_close(), adds_notify(). */
void pings_close(struct peers *p, bool now);
void pings_notify(struct peers *p);

/* ---- question.c ---------------------------------------------------------*/

void questions_init(struct peers *p);

/* Send the question of `e`. `q` is the begin of a block of malloc() with its
 * user's fields, taken on ERR_OK. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err question_ask(struct peers *p, struct question *q,
                                 struct core_event *e,
                                 const struct peers_search *search,
                                 uint64_t timeout_ms);
/* An answer arrived. NULL: this peer has none to give. */
struct question *question_answered(struct peers *p, enum node_msg_type type,
                                   const struct core_action *a);

/* A frame was sent; if it is a question of ours, wait for its answer. */
void questions_sent(struct peers *p, const struct link *l, const uint8_t *frame,
                    size_t len);
/* CORE_DO_LOOKED. */
void questions_looked(struct peers *p, const struct core_action *a);
void questions_link_gone(struct peers *p, uint64_t conn);
/* End the query without the outstanding responses. */
void question_end_soon(struct question *q);
/* Pass on new answers, and end the questions that are over. */
void questions_notify(struct peers *p);
/* End all questions with the answers so far. */
void questions_close(struct peers *p, bool now);

/* ---- have.c -------------------------------------------------------------*/

ERR_RESULT enum err have_init(struct peers *p); /* ERR_NOMEM, ERR_LIMIT */
void have_clear(struct peers *p);

/* Set the state, size and held bytes of `out`, unless no part of the blob is stored. */
void have_from_item(const struct store_item *item, struct node_have *out);

/* CORE_DO_HAVE: a peer asks. CORE_DO_HEARD: a peer answers. */
void have_asked(struct peers *p, const struct core_action *a);
void have_heard(struct peers *p, const struct core_action *a);
/* Peers get no more answers. */
void have_close(struct peers *p);

/* ---- find.c -------------------------------------------------------------*/

/* CORE_DO_FIND: a member asks. CORE_DO_FOUND: a peer answers. */
void find_asked(struct peers *p, const struct core_action *a);
void find_heard(struct peers *p, const struct core_action *a);
/* Peers get no more answers. */
void find_close(struct peers *p);
/* Does a member learn of a blob that store_resolve() has found for this word? */
bool find_is_offered(const char *word, enum store_level level);

/* ---- match.c ------------------------------------------------------------*/

/* CORE_DO_MATCH. */
void match_start(struct peers *p, const struct core_action *a);
/* Pass the finished results to the core, or cancel all checks. */
void matches_notify(struct peers *p);
void matches_close(struct peers *p);

/* ---- clones.c -----------------------------------------------------------*/

/* Connect to our own id at these addresses. False: not done, because one is in
 * progress or, unless urgent, because of the pause between two. */
bool clones_suspect(struct peers *p, const struct addr *addrs, size_t len,
                    bool is_urgent);

/* Send HELLO on a connection to our own id; read the frames that arrive. */
void clones_greet(struct link *l);
void clones_hear(struct link *l, const struct node_frame *f);

/* Once a second: look from time to time whether a known clone still runs. */
void clones_check_known(struct peers *p);

/* CORE_DO_CHECK: connect to a peer at another address. */
void clones_check(struct peers *p, const struct core_action *a);

/* ---- strangers.c --------------------------------------------------------*/

/* The reason with which this node closes the connection of a refused node. */
const char *strangers_reason(const struct peers *p);

/* Dial the addresses whose time has come. */
void strangers_dial(struct peers *p);
void strangers_clear(struct peers *p);

/* We dialled an address, and this node answered: say HELLO. */
void strangers_greet(struct link *l);
/* More frames of it are in l->in. */
void strangers_hear(struct link *l);
/* Is it nobody that we know, and was it found to be no member? */
bool strangers_is_refused(const struct peers *p, const struct node_id *id);

/* ---- cluster.c ----------------------------------------------------------*/

ERR_RESULT enum err cluster_init(struct peers *p); /* ERR_NOMEM */
void cluster_clear(struct peers *p);

/* Is there a list of members, and is this node not on it? */
bool cluster_is_foreign(const struct peers *p, const struct node_id *id);
/* The connection is up: say which members we know. */
void cluster_greet(struct link *l);
/* A frame MEMBERS of a member. */
void cluster_hear(struct link *l, const struct node_frame *f);
/* More frames of an applicant are in l->in. */
void cluster_hear_applicant(struct link *l);
/* Once a second. */
void cluster_tick(struct peers *p);
/* `id` has closed a control connection with NODE_CLOSE_REMOVED before its HELLO. */
void cluster_note_refusal(struct peers *p, const struct node_id *id);
bool cluster_is_refused_by(const struct peers *p, const struct node_id *id);

/* ---- saved.c ------------------------------------------------------------*/

/* Starts reading all rows; peers_loaded() follows. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err rows_new(struct peers *p, struct saved_peers **out);
/* Saves unsaved changes. May be NULL. */
void rows_free(struct saved_peers *r);

/* CORE_DO_SAVE: soon, together with others. CORE_DO_FORGET: at once. */
void rows_save(struct saved_peers *r, const struct node_id *id);
void rows_forget(struct saved_peers *r, const struct node_id *id);

/* Convert a row. False: its id is no key. */
void row_from_peer(const struct peer *p, struct store_peer *out);
bool row_to_peer(const struct store_peer *row, struct peer *out);

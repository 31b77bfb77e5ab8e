/* What the files of the core share. All are pure.
 *
 *   core.c          creating, steps, actions, invariants
 *   core_table.c    the peers that are known, and what operators say of them
 *   core_dial.c     which peers to be connected to, and when to dial them
 *   core_links.c    connections, and the state of a peer that follows from them
 *   core_frames.c   frames of peers; which peer has which blob, by hash or name
 *   core_records.c  records: our own, and those that neighbours pass on
 *   core_reachable.c which nodes are online
 *   core_lookup.c   queries of this node to unlinked members
 *   core_forward.c  such queries of other members
 *   core_demand.c   temporary links
 *   core_leaves.c   links and records of light consumers
 *   core_flows.c    the flows of this node, and the request for those of others
 *   clones.c        two nodes with one key
 *
 * Thread: the core's. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/map.h"
#include "crypto/id.h"
#include "peers/core.h"
#include "peers/flows.h"
#include "peers/leaves.h"
#include "peers/parting.h"
#include "quic/endpoint.h"

/* After this number of failed dials in a row, the mesh is chosen as if the peer
 * did not exist. */
#define CORE_GONE_FAILURES 3
/* A connection must last this long to prove that a peer is well. */
#define CORE_STEADY_MS 5000
#define CORE_SAVE_MS 60000 /* changes that may wait are saved this often */
#define CORE_SWEEP_MS 60000
/* Neighbours remembered that offered a record. */
#define CORE_ASK_FROM 3
/* Records requested from one neighbour at a time. Even the longest ones are
 * together shorter than NODE_BACKLOG_MAX. */
#define CORE_ASK_WINDOW 40
#define CORE_ASKS_MAX RECORDS_MAX
#define CORE_OWN_ADDRS RECORD_MAX_ADDRS
#define LEAF_WANTS_MAX 128

struct core_conn {
    uint64_t number;
    struct core_peer *peer; /* NULL: forgotten; the connection is closing */
    struct list of_peer;    /* core_peer.conns */
    struct list node;       /* core.greeting, then core.links; is_node only */
    struct addr remote;
    bool was_dialled, is_node;
    bool is_closing; /* by us; CORE_DOWN is still to come */
    bool has_hello;
    bool is_temporary; /* carries no records, and is not in the link record */
    uint64_t up_ms, session, capabilities;
    uint64_t order;    /* core.ups when it was opened */
    size_t asked;      /* records requested from it that have not arrived */
    size_t invited;    /* the same, with those that were given up */
    size_t unanswered; /* requests given up since the last record arrived */
    uint64_t unanswered_ms;
    struct record_key *offers; /* to be offered to it; at most a frame full */
    size_t offers_len, offers_cap;
    struct node_id neighbours[LEAF_LINKS]; /* a leaf receives their addresses */
    bool is_spared; /* the latest HAVE_ASK for all links skipped this leaf */
    unsigned flow_hops_rx, flow_hops_tx; /* of the latest HELLO; see flows.h */
};

/* A process of the peer that said HELLO. */
#define CORE_PROCESSES 4
struct core_process {
    uint64_t session;
    struct addr at;
    uint64_t since; /* core.ups when it replaced another process */
};

/* Temporary links to a peer. Each field is a time; 0: never. */
struct core_reach {
    uint64_t dial_ms; /* a dial began, and the peer has sent no proof since */
    uint64_t failed_ms, outsider_ms; /* the dial failed; the proof was wrong */
};

/* A blob for which unlinked members were recently asked. */
#define CORE_RECENT 128
struct core_recent {
    struct hash key;
    uint64_t asked_ms, cached_ms; /* when, and for how long the result counts */
    uint64_t tree_ms;             /* when the last tree started; 0: never */
};

struct core_peer {
    struct peer p;
    struct core_process processes[CORE_PROCESSES]; /* the newest first */
    size_t processes_len;
    size_t index;                 /* in core.table */
    struct list conns;            /* core_conn.of_peer */
    struct list unsaved;          /* core.unsaved */
    struct list dial;             /* core.dialling or core.waiting */
    bool is_wanted;               /* by the mesh */
    bool is_reachable;            /* in core.reachable */
    bool is_listed;               /* belongs in this node's link record */
    bool is_own_leaf;             /* belongs in its RECORD_LEAVES instead */
    enum quic_detour_kind detour; /* of the listed link */
    bool is_asked; /* CORE_WANT, and not yet connected nor failed */
    bool is_dialling, dial_is_node;
    bool is_refused;       /* refused NODE_ALPN, the last time it was tried */
    bool has_proof;        /* connected, and it knows the cluster's secret */
    struct hash proof;     /* as it sent it last */
    uint64_t proof_end_ms; /* of its one extension; 0: not yet extended */
    bool is_try_node;      /* kind IROH: try NODE_ALPN first all the same */
    bool is_redial;        /* a new address arrived during the dial */
    bool
        has_left; /* it closed the last link, and not because the link was unwanted */
    bool is_failed;   /* without a connection: FAILED, not DISCONNECTED */
    bool is_handover; /* the greeted connection was replaced by another one,
                         whose HELLO is on its way */
    enum peer_parting parting;
    uint64_t vanished_ms; /* see core_has_vanished(); 0: it has not */
    uint64_t dial_began_ms, dial_end_ms;
    struct core_reach reach;
    uint64_t connected_ms, lost_ms, resolve_ms, unwanted_ms, reputation_ms;
    uint64_t tokens, tokens_ms; /* frames it may send, in thousandths */
    uint32_t over;              /* frames ignored since the tokens were full */
};

/* A record that we want. */
struct core_ask {
    bool is_repeat; /* it arrived, and says the same as the one before */
    struct record_key key;
    uint64_t seq;
    uint64_t from[CORE_ASK_FROM]; /* connections that offered it */
    uint8_t from_len, tries;
    uint64_t conn; /* requested there; 0: waits */
    uint64_t sent_ms;
    struct list node; /* core.asked or core.to_ask */
};

/* A question which peer has these blobs. */
struct core_request {
    struct list node;
    uint64_t request, conn, sent_ms; /* conn 0: all */
    size_t len;
    struct hash hashes[];
};

/* A record of our own. */
struct core_own {
    uint64_t seq;
    uint64_t last_ms; /* when it was made */
    uint64_t due_ms;  /* of the next one; UINT64_MAX: never */
};

/* The content exchanged with one peer in the current period. */
struct flow_count {
    struct node_id peer;
    uint64_t rx_bytes, tx_bytes; /* in the current period */
    uint64_t rx_bps, tx_bps;     /* in the previous period */
};

struct core_flows {
    uint64_t began_ms; /* of the current period */
    struct flow_count *counts;
    size_t counts_len, counts_cap;
    bool has_flows;  /* in the previous period */
    struct buf body; /* the record of that period */
    bool is_due;     /* `body` awaits publication */

    uint64_t watched_until_ms; /* by a client of this node */
    uint64_t loaded_ms;        /* when the first records count as received */
    /* The highest number received; FLOW_HOPS_MAX + 1 during this node's own watch. It rises at once,
     * but falls only with the tick, so that a peer cannot cause a flood of HELLO frames. */
    unsigned hops;
    bool is_stale; /* `hops` must be computed again */
};

struct core {
    struct core_config cfg;
    char name[NODE_NAME_MAX + 1], agent[NODE_NAME_MAX + 1];
    struct node_id self;
    uint64_t now, wall, random;
    bool is_online, is_looking;
    /* Was a wanted peer lost recently? The answer takes a scan of the table, so it is kept until
     * the next tick, a choice of the mesh, or the loss or return of such a peer. */
    bool is_any_lost, is_lost_stale;
    struct addr own_addrs[CORE_OWN_ADDRS];
    size_t own_addrs_len;
    uint64_t blobs, bytes, room, used;
    uint64_t
        allocated; /* a download changes it all the time, so only `bytes` causes a record */
    bool is_disk_stalled;
    struct cache_stats cache; /* a change causes no new link record */
    char site[NODE_NAME_MAX + 1];
    struct buf services; /* see struct record_links */
    uint64_t told_bytes; /* `bytes` at our last link record */
    size_t lossy_links;  /* in that record */
    uint64_t started_ms; /* core's time; for uptime */

    struct map by_id; /* id: struct core_peer */
    struct core_peer **table;
    size_t table_len, table_cap;
    size_t count[PEER_STATES], banned, lost;
    struct map conns; /* number: struct core_conn */
    uint64_t ups;     /* connections so far */
    struct list greeting, links;
    size_t links_len;

    struct list waiting, dialling; /* core_peer.dial */
    uint64_t dial_grace_ms;        /* see core_set_dial_grace() */
    size_t dialling_len;
    uint64_t dial_ms; /* when to look at `waiting` */
    bool is_mesh_stale;
    bool has_unwanted;
    uint64_t mesh_ms; /* not to be chosen before */
    uint64_t
        growing_ms; /* since when new peers delay the choice; 0: they do not */
    size_t
        failing; /* wanted peers with CORE_GONE_FAILURES, at the last choice */
    struct map reachable; /* a set of ids */
    bool is_reachable_stale;
    uint64_t reachable_ms; /* not to be computed before */
    struct list unsaved;
    uint64_t save_ms, sweep_ms, tick_ms;

    struct records *records;
    struct core_own own[RECORD_FLOWS + 1]; /* by kind */
    size_t nodes;           /* with a link record; as of the last tick */
    size_t counted_records; /* when `nodes` was counted */
    bool has_offers;
    uint64_t offers_ms, offered_ms;
    struct map asks; /* record_key: struct core_ask */
    struct list asked, to_ask;
    struct buf body, record;
    struct record_links *links_body; /* large, so not on the stack */
    struct record_links *relays_body;

    /* The records of all leaves: a client needs them; HELLO has requested them; a full member has
     * offered them; they have arrived. */
    bool is_view_open, wants_fleet, has_fleet_offers, has_fleet;
    bool needs_all_links;   /* see core_set_all_links() */
    bool needs_leaf_lists;  /* see core_track_leaves() */
    bool has_list_offers;   /* since the request */
    uint64_t leaf_lists_ms; /* when they count as received; 0: not requested */

    struct core_flows flows;

    struct holders *holders;
    struct list requests;
    size_t requests_len;
    /* A ring of the blobs that this node's leaves have asked for most recently. */
    struct hash leaf_wants[LEAF_WANTS_MAX];
    uint64_t leaf_wants_added;
    struct hash hashes[NODE_LIST_MAX];
    struct node_have haves[NODE_LIST_MAX];
    struct node_match matches[NODE_MATCHES_MAX];

    struct list lookups, forwards; /* struct core_lookup, core_forward */
    size_t forwards_len;
    uint64_t lookups_ms; /* when both lists are polled next */
    uint64_t last_query; /* request number of QUERY */
    uint64_t trees_ms;   /* when the token bucket of the trees is full again */
    struct core_recent recent[CORE_RECENT];

    uint64_t steps; /* counted in builds that check them */
    struct core_stats stats;
    struct core_actions *out; /* of the step in progress */
};

/* ---- core.c -------------------------------------------------------------*/

/* Add an action, zeroed but for these fields. NULL: no memory, and
 * out->is_short is set. */
struct core_action *core_act(struct core *c, enum core_action_kind kind,
                             const struct node_id *id);
/* Add CORE_DO_TELL. */
void core_notify(struct core *c, const struct core_peer *cp,
                 enum core_news news);
/* Frames are written into c->out->bytes between these two. `e` is the result of
 * writing them. */
size_t core_begin(const struct core *c);
void core_send(struct core *c, const struct core_conn *conn, size_t begin,
               enum err e);
/* A random number that follows from the seed; `below` 0: any. */
uint64_t core_random(struct core *c, uint64_t below);

/* ---- core_table.c -------------------------------------------------------*/

/* NULL: unknown. */
struct core_peer *core_find(const struct core *c, const struct node_id *id);
/* Add an unknown peer, not ourselves. NULL: no room, or no memory. */
struct core_peer *core_add(struct core *c, const struct node_id *id,
                           enum peer_source source);
/* Free all peers, without actions. */
void core_drop_table(struct core *c);
/* Save the peer's row now, or within a minute. */
void core_save(struct core *c, struct core_peer *cp);
void core_save_later(struct core *c, struct core_peer *cp);
/* Save all rows that wait. */
void core_save_unsaved(struct core *c);
/* Once a minute: halve reputations, forget old peers. */
void core_sweep(struct core *c);

/* Copy a name as utf8_copy_text() does, so that messages can carry it. */
void core_set_name(char out[static NODE_NAME_MAX + 1], const char *text,
                   size_t len);
/* The events of these names. */
void core_on_row(struct core *c, const struct peer *row);
void core_on_seen(struct core *c, const struct core_event *e);
void core_on_want(struct core *c, const struct core_event *e);
void core_on_remove(struct core *c, const struct node_id *id,
                    enum node_close code);
void core_on_ban(struct core *c, const struct node_id *id, bool is_banned);
void core_on_deed(struct core *c, const struct node_id *id, enum peer_deed d);

/* ---- core_dial.c --------------------------------------------------------*/

/* Which of all known peers to be connected to. Up to `max` peers: all, a full
 * mesh. Above it, the two successors on the ring of ids, which keep the graph
 * in one piece, and the peers with the highest weight, a hash over both ids.
 * Both ends compute the same weight, so they mostly agree. This is a random
 * graph of small diameter that changes little when nodes come and go.
 *
 * Sets is_wanted of each peer, and changes their order. Fewer than `max` are
 * chosen, because other nodes choose us as well: a node has about `max`
 * connections. All ids must differ, and none may be `self`. */
struct mesh_peer {
    struct node_id id;
    uint64_t weight; /* mesh_choose() sets it */
    bool is_wanted;  /* out */
};
#define MESH_MIN 4 /* least `max` */
void mesh_choose(const struct node_id *self, struct mesh_peer *peers,
                 size_t len, size_t max);
/* Sort by weight, highest first. */
void mesh_sort(struct mesh_peer *peers, size_t len);
/* Choose the mesh, if the choice may have changed. */
void core_choose_mesh(struct core *c);
/* A peer was discovered. More may follow, so the choice of the mesh waits for them. */
void core_delay_mesh(struct core *c);

/* Should the peer be connected? By the mesh, or by an operator. */
bool core_wants(const struct core *c, const struct core_peer *cp);
/* Put the peer among those that wait to be dialled, or take it out. */
void core_plan_dial(struct core *c, struct core_peer *cp);
/* A wanted peer without an address has no dial that could fail: ask discovery. */
void core_resolve_bare_id(struct core *c, struct core_peer *cp);
/* Set when to dial it, or let it wait longer after each failure. If the peer
 * does not wait to be dialled yet, core_plan_dial() must follow. */
void core_dial_at(struct core *c, struct core_peer *cp, uint64_t at_ms);
void core_back_off(struct core *c, struct core_peer *cp);
/* Dial the peers whose time has come. */
void core_dial_due(struct core *c);
/* A dial has ended; or cancel it, if there is one. */
void core_end_dial(struct core *c, struct core_peer *cp);
void core_cancel_dial(struct core *c, struct core_peer *cp);
/* An operator's request times out after the time of one dial, so it cannot wait for an earlier dial to
 * this peer, or for those to other peers. core_plan_dial() must precede it. */
void core_dial_requested(struct core *c, struct core_peer *cp);
/* CORE_DIAL_FAILED. */
void core_on_dial_failed(struct core *c, const struct core_event *e);
/* End the dials that got no result in time. */
void core_expire_dials(struct core *c);
/* Turn the search of discovery on or off. */
void core_update_looking(struct core *c);

/* ---- core_links.c -------------------------------------------------------*/

/* Derive the state of a peer again, and do what follows from a change. To be
 * called after any change that may matter. */
void core_update_state(struct core *c, struct core_peer *cp);
/* Set the last error, for people. `text` may be NULL. */
void core_set_error(struct core_peer *cp, enum err e, const char *text);
/* Clear the last error if it is ERR_ACCESS: the peer closed a link with NODE_CLOSE_REMOVED. */
void core_forget_refusal(struct core_peer *cp);
/* Was it connected, and should it come back? */
void core_set_lost(struct core *c, struct core_peer *cp, bool is_lost);

/* NULL: closed. */
struct core_conn *core_conn(const struct core *c, uint64_t number);
/* Close a connection, which counts for nothing from now on; or all of a peer.
 * core_update_state() must follow. */
void core_close(struct core *c, struct core_conn *conn, enum node_close code);
void core_close_all(struct core *c, struct core_peer *cp, enum node_close code);
/* Close a connection because of an error: the peer is lost. */
void core_fail_conn(struct core *c, struct core_conn *conn,
                    enum node_close code, enum err e, const char *text);
/* Free all connections, without actions. */
void core_drop_conns(struct core *c);

/* CORE_UP, CORE_DOWN, CORE_SAMPLE. */
void core_on_up(struct core *c, const struct core_event *e);
void core_on_down(struct core *c, const struct core_event *e);
void core_on_sample(struct core *c, const struct core_event *e);
void core_send_hello(struct core *c, const struct core_conn *conn);
/* HELLO arrived. This may close the connection. */
void core_on_hello(struct core *c, struct core_conn *conn,
                   const struct node_hello *h);
/* CORE_CLUSTER. */
void core_on_cluster(struct core *c, const struct core_cluster *to);
/* There is a list of members, and this node is not on it. */
bool core_is_foreign(const struct core *c, const struct node_id *id);
bool core_is_consumer(const struct core *c, const struct node_id *id);
/* Give a consumer the name of its admission, so that it cannot pose as another node. */
void core_restore_name(const struct core *c, struct core_peer *cp);
/* The peer's addresses changed: is it a member of the cluster now? */
void core_update_member(struct core *c, struct core_peer *cp);
/* Once a second: close connections without HELLO, and unwanted ones. */
void core_check_links(struct core *c);

/* ---- core_leaves.c ------------------------------------------------------*/

bool core_is_leaf(const struct core *c, const struct node_id *id);
/* Is `id` a leaf, while this node is not? */
bool core_serves_leaf(const struct core *c, const struct node_id *id);
/* The links to such leaves. They do not count towards max_links. */
size_t core_count_leaves(const struct core *c);
/* Mark the wanted links that have a leaf at either end. `room` has space for all peers. */
void core_choose_leaf_links(struct core *c, struct mesh_peer *room);
/* The first time from `at_ms` at which this node may dial `cp`. It is later only for a leaf of a
 * large cluster that waits for its full members. */
uint64_t core_leaf_turn_ms(const struct core *c, const struct core_peer *cp,
                           uint64_t at_ms);
/* Must this full member keep a link that its own mesh does not want? */
bool core_leaf_needs_link(const struct core *c, const struct core_conn *conn);
/* Is this record offered on this link? `is_of_leaf` is core_is_leaf() of its origin. */
bool core_passes_record(const struct core *c, const struct core_conn *conn,
                        const struct record_key *key, bool is_of_leaf);
/* Append the body of RECORD_LEAVES, and offer each leaf its neighbours' addresses. ERR_NOMEM */
enum err core_list_leaves(struct core *c, struct buf *body);
/* In each step: request or cancel the records of all leaves. */
void core_update_view(struct core *c);
/* Is this node a leaf without those records? */
bool core_lacks_fleet(const struct core *c);
/* Append the links that each leaf would choose, in no order. Does nothing without memory. */
void core_predict_links(const struct core *c, struct topology *graph);

/* ---- core_flows.c -------------------------------------------------------*/

/* A HELLO with these capabilities has arrived on a link. */
void core_read_flow_hops(struct core *c, struct core_conn *conn,
                         uint64_t capabilities);
/* Does the peer request the flow records, and may it see them? */
bool core_requests_flows(const struct core *c, const struct core_conn *conn);
/* In each step: forward a changed request, and publish this node's flows if they are requested. */
void core_update_flows(struct core *c);

/* ---- core_reachable.c ---------------------------------------------------*/

/* Compute core.reachable, if it is stale and its time has come. */
void core_update_reachable(struct core *c);

/* ---- clones.c -----------------------------------------------------------*/

/* HELLO named the session of this connection. False: the connection is closed,
 * because another process of the peer stays connected. */
bool core_meet_process(struct core *c, struct core_conn *conn);

/* ---- core_frames.c ------------------------------------------------------*/

/* CORE_FRAME. */
void core_on_frame(struct core *c, const struct core_event *e);
/* A frame is malformed: send ERROR, and close the connection. */
void core_malformed(struct core *c, struct core_conn *conn, uint64_t type);

/* CORE_ASK_HAVE, CORE_ANNOUNCE, CORE_FIND. */
void core_on_ask_have(struct core *c, const struct core_event *e);
void core_on_announce(struct core *c, const struct core_event *e);
void core_on_find(struct core *c, const struct core_event *e);
/* May this link receive a query of this type, HAVE_ASK or FIND? */
bool core_takes_question(const struct core *c, const struct core_conn *conn,
                         enum node_msg_type type);
/* Forget old questions, or all. */
void core_expire_requests(struct core *c);
void core_drop_requests(struct core *c);

/* Readers of frames in other files. ERR_PROTO: malformed. */
enum err core_read_member(struct core *c, struct core_conn *conn,
                          const struct node_frame *f);
enum err core_read_offer(struct core *c, struct core_conn *conn,
                         const struct node_frame *f);
enum err core_read_ask(struct core *c, struct core_conn *conn,
                       const struct node_frame *f);
enum err core_read_record(struct core *c, struct core_conn *conn,
                          const struct node_frame *f);

/* ---- core_lookup.c ------------------------------------------------------*/

/* The query of `e` was just sent to the links. */
void core_begin_lookup(struct core *c, const struct core_event *e);
void core_end_lookup(struct core *c, uint64_t request);
/* HAVE or FOUND arrived. This may close the connection. */
void core_lookup_response(struct core *c, struct core_conn *conn,
                          uint64_t request, bool is_found);
void core_lookup_report(struct core *c, const struct core_conn *conn,
                        const struct node_results *r);
/* Advance the lookups and the forwarded queries, if it is time; or free them without actions. */
void core_poll_lookups(struct core *c);
void core_drop_lookups(struct core *c);

/* ---- core_forward.c -----------------------------------------------------*/

/* The link to a member that accepts QUERY, or NULL. */
struct core_conn *core_query_link(const struct core *c,
                                  const struct node_id *id);
/* ERR_PROTO: malformed. */
enum err core_read_query(struct core *c, struct core_conn *conn,
                         const struct node_frame *frame);
enum err core_read_report(struct core *c, struct core_conn *conn,
                          const struct node_frame *frame);
/* CORE_MATCHED. */
void core_on_matched(struct core *c, const struct core_event *e);
void core_poll_forwards(struct core *c);
void core_drop_forwards(struct core *c);

/* ---- core_demand.c ------------------------------------------------------*/

/* Did the peer recently send a wrong proof? */
bool core_is_outsider(const struct core *c, const struct core_peer *cp);
/* Did it send that proof on its current link? */
bool core_has_wrong_proof(const struct core *c, const struct core_peer *cp);
/* Open a temporary link, or postpone the closing of the existing one. */
void core_reach(struct core *c, struct core_peer *cp);
bool core_is_reaching(const struct core *c, const struct core_peer *cp);
/* Does the mesh want a link that it has lost or cannot open? False while the peer is online. */
bool core_is_mesh_failing(const struct core *c, const struct core_peer *cp);
/* The same, or a temporary link recently failed. */
bool core_has_failed(const struct core *c, const struct core_peer *cp);
/* Once a second: make a temporary link an ordinary one, if it has lasted or the mesh wants it. */
void core_promote_links(struct core *c);
/* Close a temporary link early, if this node has too many links. */
void core_release_link(struct core *c, struct core_peer *cp);
/* CORE_REACH, CORE_REACH_FAILED. */
void core_on_reach(struct core *c, const struct core_event *e);
/* MEMBER arrived, and was checked. */
void core_note_proof(struct core *c, struct core_peer *cp);

/* ---- core_records.c -----------------------------------------------------*/

/* Read the link record of a node. Without a record, `out` has no links. */
void core_read_links_of(const struct core *c, const struct node_id *id,
                        struct record_links *out);
/* Update core.nodes. */
void core_count_nodes(struct core *c);
/* What our records say changed: soon there will be new ones. */
void core_links_changed(struct core *c);
void core_leaves_changed(struct core *c);
void core_addresses_changed(struct core *c);
/* Links were measured: busy ones, and the end of a link's loss, are published sooner. */
void core_links_measured(struct core *c);
/* Sign a record of this node, and offer it to the neighbours. */
void core_publish(struct core *c, uint8_t kind, const struct buf *body,
                  uint32_t ttl_s);
/* Make our records whose time has come. */
void core_publish_due(struct core *c);

/* Offer new records to the neighbours, if it is time; or all records to a new
 * neighbour. */
void core_offer_due(struct core *c);
void core_offer_all(struct core *c, struct core_conn *conn);
/* Offer one record, by `at_ms` at the latest. */
void core_offer(struct core *c, struct core_conn *conn,
                const struct record_key *key, uint64_t at_ms);

/* Repeat requests for records that were not answered; or forget all. */
void core_expire_asks(struct core *c);
void core_drop_asks(struct core *c);

/* Ask core_config.may about the peer of this connection. */
bool core_may(const struct core *c, const struct core_conn *conn,
              enum peer_right right);

/* Consistent keys: a write takes effect on all members of a cluster, or on none.
 *
 *     consensus_new -> consensus_enter -> writes and reads at any member
 *     -> consensus_close -> consensus_free
 *
 * A separate process runs Raft (process.h). Members use the protocol `/firn/raft/1` to exchange
 * Raft messages and to send requests to the leader; see docs/internals/protocol.md, "Consensus".
 *
 * A write completes when a majority of the voters has it on disk. During a change of leader,
 * writes and strong reads wait and are sent again. No write is applied twice.
 *
 * Thread: the loop, for every function and every callback. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"
#include "quic/endpoint.h"
#include "raft/kv.h"
#include "raft/process.h"
#include "raft/voters.h"

struct conn;
struct consensus;
struct loop;

struct consensus_member {
    struct node_id admitted_by;
    bool is_ephemeral; /* never votes, leads or creates the log */
    bool is_consumer;  /* likewise, and is not trusted; see consumers.c */
};

/* The members of the cluster, including this node. */
struct consensus_members {
    /* Iterate in order of id. Start with *it = 0; returns NULL at the end. */
    const struct node_id *(*next)(size_t *it, void *arg);
    /* Returns false if the node is not a member. */
    bool (*get)(const struct node_id *id, struct consensus_member *out,
                void *arg);
    /* Is the member connected to this node, directly or through other nodes? */
    bool (*is_online)(const struct node_id *id, void *arg);
    uint32_t (*site)(const struct node_id *id, void *arg); /* 0: unknown */
    /* Add the known addresses of the member to `node`. */
    void (*find)(struct node_addr *node, void *arg);
    struct quic *(*quic)(void *arg); /* NULL: p2p is off */
    /* Report that a consumer has sent something forbidden. `what` is static. May be NULL. */
    void (*refused)(const struct node_id *id, const char *what, void *arg);
    void *arg;
};

struct consensus_config {
    struct loop *loop; /* borrowed */
    struct node_id self;
    const char *dir; /* The Raft directory, which need not exist yet. */
    /* The program to run as the Raft process. The program receives a file descriptor as its last
     * argument and must pass that descriptor to process_run(). If this field is NULL, the current
     * process is forked instead. Forking is safe only in tests without threads. */
    const char *program;
    struct consensus_members members;
    struct voters_config voters;
    /* Called when keys change. `c` is borrowed. */
    void (*changed)(const struct consensus_change *c, struct slice key,
                    struct slice value, void *arg);
    void *arg;
};

ERR_RESULT enum err consensus_new(const struct consensus_config *cfg,
                                  struct consensus **out);
/* Stop the Raft process. If this node is the leader, it transfers leadership first. This function
 * runs the event loop for at most two seconds. */
void consensus_close(struct consensus *c);
void consensus_free(struct consensus *c); /* may be NULL */

/* Accept a connection that uses RAFT_ALPN. `arg` is the struct consensus. */
void consensus_accept(struct conn *conn, void *arg);

/* Set the cluster that the node belongs to; NULL means none. `is_new` means that this node has
 * just created the cluster, so no other node has keys. The Raft data of a former cluster is
 * moved aside. */
void consensus_enter(struct consensus *c, const struct hash *cluster,
                     bool is_new);

/* The most voters that a server list has: five, and those that are being replaced. */
#define CONSENSUS_VOTERS_MAX 10

/* Copy the voters of this node's server list to `out`, and return their number. A node that has no
 * server list yet returns the members of consensus_hint_voters(). */
size_t consensus_get_voters(const struct consensus *c,
                            struct node_id out[static CONSENSUS_VOTERS_MAX]);
/* Name the members that this node queries first when it knows no leader, such as the voters in a
 * join response. Call this after consensus_enter(). A wrong hint only delays the search. Ids
 * beyond CONSENSUS_VOTERS_MAX are ignored. */
void consensus_hint_voters(struct consensus *c, const struct node_id *ids,
                           size_t len);

/* Call this before a member leaves or is removed. If the cluster needs that member's vote,
 * another member becomes a voter. `done` runs once, within a few seconds.
 *   ERR_TIMEOUT  the remaining members may lack a majority
 *   ERR_BUSY     another member is leaving */
typedef void consensus_left_fn(enum err e, void *arg);
void consensus_leave(struct consensus *c, const struct node_id *id,
                     consensus_left_fn *done, void *arg);
/* After an error of consensus_leave(): would the departure of the member cost the majority? That is
 * the case if the online voters, or all voters that are still members, are a majority only with it. */
bool consensus_needs_voter(const struct consensus *c, const struct node_id *id);

/* How the keys of a node relate to those of the leader. The values are part of the protocol. */
enum keys_agreement {
    KEYS_AGREE,   /* as far as the node knows */
    KEYS_AHEAD,   /* it has changes that the leader has lost */
    KEYS_DIFFER,  /* it has other keys at the same position */
    KEYS_REPLACED /* a consumer recently had, and has loaded the leader's */
};

/* The latest claim of a node about its keys. A consumer may lie. */
struct consensus_claim {
    struct node_id node;
    enum keys_agreement agreement;
    uint64_t epoch, revision;
};
/* Iterate over the claims, including this node's. Start with *it = 0; returns false at the end. */
bool consensus_next_claim(const struct consensus *c, size_t *it,
                          struct consensus_claim *out);

/* A node whose keys a recovery has discarded, although they were not simply older. */
struct consensus_loss {
    struct node_id node;
    uint64_t revision;
    /* The keys that it saw change last, without values, for consensus_next_entry(). Untrusted. */
    struct buf keys;
};

struct consensus_keys {
    struct node_id node;
    uint64_t revision;        /* 0: there are no such keys */
    uint64_t epoch, log_term; /* of the last log entry; 0: unknown */
};
/* Does a recovery prefer `a` to `b`? */
bool consensus_keys_are_newer(const struct consensus_keys *a,
                              const struct consensus_keys *b);

/* Iterate over the leaders of other logs in this node's epoch, which were recovered separately. Start
 * with *it = 0; returns false at the end. */
bool consensus_next_rival(const struct consensus *c, size_t *it,
                          struct consensus_keys *out);

/* The changes that this node has recently lost in a recovery. */
struct consensus_discarded {
    const char *dir, *name; /* of their file; borrowed */
    /* Why the file is not written yet. `name` is then that of a file with all former keys. */
    enum err error;
};
/* Returns false if there are none, or if the operator has removed the file. */
bool consensus_get_discarded(const struct consensus *c,
                             struct consensus_discarded *out);

struct consensus_recovery {
    /* For ERR_UNSUPPORTED, ERR_ACCESS, ERR_EXISTS, ERR_IO and ERR_BUSY. */
    struct errmsg em;
    /* For ERR_OK, ERR_CONFLICT, ERR_REFUSED and ERR_TIMEOUT: the newest keys of the members that can
     * create the log, including this node. */
    struct consensus_keys usable;
    /* For ERR_CONFLICT: the newest keys of the ephemeral members, and of the permanent members that
     * cannot create the log on request. At least one of them is newer than `usable`. */
    struct consensus_keys ephemeral, permanent;
    /* The other fields are for ERR_OK. */
    struct consensus_loss *losses;
    size_t losses_len;
    struct node_id *unresponsive; /* the permanent members that took no part */
    size_t unresponsive_len;
    bool was_split; /* the cluster had several logs in one epoch */
    /* Another request has started this recovery, and lists its losses. */
    bool is_merged;
};

/* Create a new Raft log after the majority of the voters is permanently lost, or after keys have
 * diverged. The log starts with the newest keys of any member that responds. With `is_forced`, the keys
 * of members that cannot create the log are ignored. Concurrent calls, on any members that reach each
 * other, share one recovery.
 * `done` runs once, within 15 seconds, and may run inside the call. `r` is borrowed.
 *   ERR_UNSUPPORTED  this node is not in a cluster
 *   ERR_ACCESS       this node is a consumer
 *   ERR_EXISTS       the cluster has one leader, and no node is ahead or differs
 *   ERR_IO           Raft cannot run on this node
 *   ERR_CONFLICT     a member that cannot create the log has the newest keys
 *   ERR_REFUSED      the member with the usable keys has refused to create the log
 *   ERR_TIMEOUT      that member has not responded, and may have created the log
 *   ERR_BUSY, ERR_CLOSED, ERR_NOMEM */
typedef void consensus_recovered_fn(enum err e,
                                    const struct consensus_recovery *r,
                                    void *arg);
void consensus_recover(struct consensus *c, bool is_forced,
                       consensus_recovered_fn *done, void *arg);

/* ---- state ----------------------------------------------------------------*/

enum consensus_state {
    CONSENSUS_NONE,      /* not in a cluster with a member list */
    CONSENSUS_WAITING,   /* no Raft id, or diverged keys: see `why` */
    CONSENSUS_NO_LEADER, /* no majority, or an election is running */
    CONSENSUS_READY,
    CONSENSUS_FAILED /* the process cannot run here: see `why` */
};

/* A histogram of the round-trip times of the leader's AppendEntries messages, in seconds. If a
 * message carries entries, its time includes the follower's disk write. */
#define CONSENSUS_BEAT_BOUNDS {0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.5}
#define CONSENSUS_BEAT_BUCKETS 9 /* the last bucket has no upper bound */
struct consensus_beats {
    uint64_t count[CONSENSUS_BEAT_BUCKETS];
    double sum_s;
};

#define CONSENSUS_WHY_SIZE 256
/* The message for ERR_NO_SPACE. */
#define CONSENSUS_NO_SPACE                                                     \
    "keys cannot be written, because too many voters have a full disk; free "  \
    "some space in their data_dir"

struct consensus_info {
    enum consensus_state state;
    /* The expected outcome of a write: ERR_OK, ERR_UNREACHABLE, ERR_NO_SPACE or ERR_UNSUPPORTED.
     * The value can be ERR_OK even if this node's Raft process has failed, because the node
     * forwards its writes to the leader. */
    enum err write;
    const char *why; /* "" or a sentence without its full stop; borrowed */
    bool has_leader;
    struct node_id leader;
    uint64_t epoch; /* rises with each recovery; 0: this node has no keys */
    uint64_t term;
    uint64_t revision;         /* of the latest change applied here */
    bool has_usage;            /* this node has a copy of the keys */
    struct kv_quota user, own; /* according to that copy */
    const struct consensus_server *servers; /* borrowed */
    size_t servers_len;
    struct consensus_beats beats; /* measured while this node was leader */
};
void consensus_get_info(const struct consensus *c, struct consensus_info *out);
/* Is the member alive? Between two voters, this means that a packet has arrived in the last two
 * seconds. The leader allows a non-voter three heartbeats. Other members have no Raft connection to
 * each other, so consensus_members.is_online decides. */
bool consensus_is_responsive(const struct consensus *c,
                             const struct node_id *id);

/* ---- keys -----------------------------------------------------------------*/

/* If the leader has processed the call, `e` is the status from struct kv_result. Otherwise `e` is
 * one of:
 *   ERR_UNREACHABLE  no leader was reached in time; nothing was done
 *   ERR_TIMEOUT      the write may have been applied, or may still be applied; for a read, this
 *                    node's process has not confirmed it in time
 *   ERR_LIMIT        too many calls are pending
 *   ERR_ACCESS       this node is a consumer, and may not write the key (consumer_keys.h)
 *   ERR_NO_SPACE     the disks of most voters are full
 *   ERR_UNSUPPORTED  this node is not in a cluster with a member list
 *   ERR_CLOSED, ERR_NOMEM
 * A read of a missing key succeeds with no entries. */
typedef void consensus_done_fn(enum err e,
                               const struct consensus_result *result,
                               struct slice entries, void *arg);

/* Apply a command of kv.h. This function fills in the session, the sequence numbers and
 * `has_reserve`. */
void consensus_write(struct consensus *c, const struct kv_command *command,
                     uint64_t timeout_ms, consensus_done_fn *done, void *arg);

/* Read one key, or list the keys that sort after `after`. This function fills in key_len and
 * after_len. */
void consensus_read(struct consensus *c, const struct consensus_query *r,
                    struct slice key, struct slice after, uint64_t timeout_ms,
                    consensus_done_fn *done, void *arg);

/* Decode the next entry of a result and advance `entries`. Returns false if no entries remain. */
bool consensus_next_entry(struct slice *entries, struct kv_entry *out);

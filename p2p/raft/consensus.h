/* The keys that are the same on all members of a cluster, or not written at all.
 *
 *     consensus_new -> consensus_enter -> writes and reads at any member
 *     -> consensus_close -> consensus_free
 *
 * A process of its own runs Raft (process.h). Members send the messages of Raft, and what
 * only the leader can do, by `/firn/raft/1`: docs/protocol.md, "Consensus".
 *
 * A write is done when most voters have it on disk. While the leader changes, writes and
 * strong reads wait and are sent again; none is carried out twice.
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

/* The members of the node's cluster, itself included. */
struct consensus_members {
    /* By id. *it = 0 first; NULL at the end. */
    const struct node_id *(*next)(size_t *it, void *arg);
    bool (*is_connected)(const struct node_id *id, void *arg);
    uint32_t (*site)(const struct node_id *id, void *arg); /* 0: unknown */
    /* Add known addresses. */
    void (*find)(struct node_addr *node, void *arg);
    struct quic *(*quic)(void *arg); /* NULL: p2p is off */
    void *arg;
};

struct consensus_config {
    struct loop *loop; /* borrowed */
    struct node_id self;
    const char *dir; /* of its own; need not exist */
    /* The program to run, which calls process_run() with the descriptor that it gets as the
     * last argument. NULL: a fork of this process does; only for tests without threads. */
    const char *program;
    struct consensus_members members;
    struct voters_config voters;
    /* Keys have changed. `c` is borrowed. */
    void (*changed)(const struct consensus_change *c, struct slice key,
                    struct slice value, void *arg);
    void *arg;
};

ERR_RESULT enum err consensus_new(const struct consensus_config *cfg,
                                  struct consensus **out);
/* End the process; it gives its vote away first if it leads. Turns the loop for at most
 * two seconds. */
void consensus_close(struct consensus *c);
void consensus_free(struct consensus *c); /* may be NULL */

/* A member has connected with one of FEATURE_LEVEL_RAFT_ALPNS; `arg` is the struct consensus. */
void consensus_accept(struct conn *conn, void *arg);

/* The node belongs to this cluster; NULL: to none. `is_new`: it has made it just now, so
 * nobody else has keys. The Raft data of a former cluster is moved aside. */
void consensus_enter(struct consensus *c, const struct hash *cluster,
                     bool is_new);

/* The feature level of the cluster (base/feature_level.h). Set it before consensus_enter(), and
 * whenever it changes. */
void consensus_set_level(struct consensus *c, uint32_t level);

/* Before a member leaves or is removed: its vote goes to another one, if it is needed.
 * `done` runs once, after some seconds at the latest.
 *   ERR_TIMEOUT  the others may lack a majority
 *   ERR_BUSY     another one leaves */
typedef void consensus_left_fn(enum err e, void *arg);
void consensus_leave(struct consensus *c, const struct node_id *id,
                     consensus_left_fn *done, void *arg);

/* The majority of voters is gone for good: go on with what this member has.
 *   ERR_UNSUPPORTED  this node is in no cluster
 *   ERR_EXISTS     the cluster has a leader
 *   ERR_IO         Raft cannot run on this node */
ERR_RESULT enum err consensus_recover(struct consensus *c, struct errmsg *em);

/* ---- state ----------------------------------------------------------------*/

enum consensus_state {
    CONSENSUS_NONE,    /* the node is in no cluster with a list of members */
    CONSENSUS_WAITING, /* for the others, to begin or to be let in: see `why` */
    CONSENSUS_NO_LEADER, /* most voters are missing, or an election runs */
    CONSENSUS_READY,
    CONSENSUS_FAILED /* the process cannot run here: see `why` */
};

/* Messages of the leader and their answers, as a histogram: from a node to another one and
 * back, with the disk there if they had entries. */
#define CONSENSUS_BEAT_BOUNDS {0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.5}
#define CONSENSUS_BEAT_BUCKETS 9 /* the last one has no bound */
struct consensus_beats {
    uint64_t count[CONSENSUS_BEAT_BUCKETS];
    double sum_s;
};

#define CONSENSUS_WHY_SIZE 256
/* Explains ERR_NO_SPACE. */
#define CONSENSUS_NO_SPACE                                                     \
    "keys cannot be written, because too many voters have a full disk; free "  \
    "some space in their data_dir"

struct consensus_info {
    enum consensus_state state;
    /* What a write would meet now: ERR_OK, ERR_UNREACHABLE, ERR_NO_SPACE or ERR_UNSUPPORTED. A
     * node whose process has failed forwards writes, so this may be ERR_OK there too. */
    enum err write;
    const char *why; /* "" or a sentence without its full stop; borrowed */
    bool has_leader;
    struct node_id leader;
    uint64_t term;
    uint64_t revision; /* of the last change that has come here */
    const struct consensus_server *servers; /* borrowed */
    size_t servers_len;
    struct consensus_beats beats; /* while this node led */
};
void consensus_get_info(const struct consensus *c, struct consensus_info *out);
/* Did this member say something in the last two seconds? */
bool consensus_is_responsive(const struct consensus *c,
                             const struct node_id *id);

/* ---- keys -----------------------------------------------------------------*/

/* `e` is the status of struct kv_result if the leader has processed the call, and otherwise:
 *   ERR_UNREACHABLE  no leader was reached in time; nothing was done
 *   ERR_TIMEOUT      the write may have been applied, or may still be applied
 *   ERR_LIMIT        too many calls are pending
 *   ERR_NO_SPACE     the disks of most voters are full
 *   ERR_UNSUPPORTED  this node is not in a cluster with a member list
 *   ERR_CLOSED, ERR_NOMEM
 * A read of a missing key succeeds with no entries. */
typedef void consensus_done_fn(enum err e,
                               const struct consensus_result *result,
                               struct slice entries, void *arg);

/* Carry out a command of kv.h; its session and numbers are filled in here. */
void consensus_write(struct consensus *c, const struct kv_command *command,
                     uint64_t timeout_ms, consensus_done_fn *done, void *arg);

/* Read one key, or a list after `after`; key_len and after_len are filled in. */
void consensus_read(struct consensus *c, const struct consensus_query *r,
                    struct slice key, struct slice after, uint64_t timeout_ms,
                    consensus_done_fn *done, void *arg);

/* The entries of a result, one after the other. False: that was the last. */
bool consensus_next_entry(struct slice *entries, struct kv_entry *out);

/* Inside of consensus.h: for consensus.c and raft_links.c.
 *
 * Thread: the loop. */
#pragma once

#include <sys/types.h>

#include "base/clock.h"
#include "base/frames.h"
#include "base/list.h"
#include "base/map.h"
#include "raft/consensus.h"

struct conn;
struct dial;
struct stream;
struct timer;

/* This member in Raft: the file "member" of its directory. */
struct raft_member {
    struct hash cluster;
    uint64_t epoch; /* rises when a cluster goes on without its majority */
    uint64_t id;    /* in Raft; 0: none yet */
    bool is_first;  /* as process_config */
};

/* What waits for a result of the process. */
struct process_call {
    uint64_t number; /* 0: it does not wait */
    void (*done)(struct process_call *call, const struct consensus_result *r,
                 struct slice entries);
};

/* A member's condition. The byte follows the requests LEADER and JOIN and their responses, where
 * nodes of feature level 1 ignore it. Numbers are part of the protocol. */
enum raft_flag {
    RAFT_FLAG_FAILED = 1, /* its Raft process cannot run */
    RAFT_FLAG_UNFIT = 2,  /* it wants to give its vote away */
    RAFT_FLAG_FULL = 4,   /* it leads, and refuses writes for lack of space */
    RAFT_FLAG_CAN_BEGIN = 8, /* its process runs, and it knows of no log */
    RAFT_FLAG_BEGIN = 16     /* in a response: begin the log in my place */
};

/* What another member said when it was asked for the leader. */
struct member_said {
    struct node_id node;
    uint64_t id;             /* in Raft; 0: unknown */
    uint64_t epoch;          /* 0: it has no keys */
    uint64_t heard_ms;       /* 0: never */
    bool has_leader, has_us; /* has_us: this node is in its list of servers */
    struct node_id leader;
    uint64_t gone_ms; /* since when it is not connected; 0: it is */
    struct raft_ask *ask;
    uint64_t asked_ms;
    uint8_t asked_kind; /* enum raft_ask_kind */
    bool is_leaving;
    uint64_t revision;  /* of its keys */
    uint8_t flags;      /* enum raft_flag */
    uint64_t flags_ms;  /* when they were received */
    uint8_t sent_flags; /* this member's, in the last request */
    bool has_appointed; /* its last response had RAFT_FLAG_BEGIN */
    uint64_t
        message_ms; /* its last Raft message, or since when one is expected */
};

struct consensus {
    struct consensus_config cfg;
    char *dir;
    struct timer *look; /* repeats */
    struct timer *soon; /* calls that wait for a leader */
    bool is_in;         /* a cluster */
    bool is_closing, is_looking;
    struct raft_member member;
    bool had_seat; /* there is a file "member" */
    bool begins;   /* the node has just made its cluster, and has no id yet */
    bool
        has_former_data; /* the directory must be moved aside before it is used */
    bool has_heir;       /* `heir` was appointed to begin the log */
    struct node_id heir;
    uint32_t level;
    char why[CONSENSUS_WHY_SIZE]; /* it has no id in Raft */

    struct frames *frames; /* NULL: the process does not run */
    struct frames
        *ending;      /* to the process of a former cluster, until it ends */
    pid_t pid;        /* 0: none */
    bool has_started; /* the process has reported its state */
    char exit_reason[CONSENSUS_WHY_SIZE]; /* its FRAME_FAILURE */
    enum process_exit failure; /* why it cannot run; PROCESS_OK: it can */
    char failure_reason[CONSENSUS_WHY_SIZE];
    uint64_t polled_revision; /* the leader's, while the process cannot run */
    struct backoff restart;
    uint64_t restart_ms;
    uint64_t run;        /* random: tells starts of the process apart */
    uint64_t first_term; /* when it started */
    struct process_state state;
    struct consensus_server *servers;
    uint64_t next_call;
    struct map calls;           /* number -> struct process_call */
    struct process_call change; /* of members */
    bool is_recovering;         /* when the process has ended */

    struct map said; /* id of a member -> struct member_said */
    bool has_hint;
    struct node_id hint; /* who led, as another member said last */

    struct map links;  /* id of a node -> struct raft_link */
    struct list asked; /* struct raft_asked: calls of others */

    uint64_t session;
    uint64_t next_write; /* number in the session */
    struct consensus_beats beats;
    struct list waits; /* struct consensus_wait */
    size_t waits_len;

    consensus_left_fn *left; /* NULL: nobody leaves */
    struct node_id left_id;
    void *left_arg;
    uint64_t left_since_ms;
};

/* ---- consensus.c ----------------------------------------------------------*/

/* This member has forgotten what it confirmed, or its cluster went on without it. */
void consensus_retire(struct consensus *c, uint64_t epoch, const char *why);
/* NULL: it is no member. */
struct member_said *consensus_said(struct consensus *c,
                                   const struct node_id *id);

ERR_RESULT enum err consensus_save_member(const struct consensus *c);
/* False: this node has never been in Raft, in this cluster. */
bool consensus_load_member(struct consensus *c, const struct hash *cluster);

/* Numbers are part of the protocol. */
enum raft_ask_kind {
    RAFT_ASK_WRITE = 1,  /* command of kv.h */
    RAFT_ASK_READ = 2,   /* is_list, limit, key, after */
    RAFT_ASK_LEADER = 3, /* nothing: who leads, and who are you? */
    RAFT_ASK_JOIN = 4,   /* my id in Raft */
    RAFT_ASK_LEAVE = 5   /* the id of a member that leaves */
};

struct raft_answer {
    uint64_t epoch;
    uint64_t id; /* of the member that answers */
    bool has_leader;
    struct node_id leader;
    struct consensus_result result;
    struct slice entries;
};
ERR_RESULT enum err raft_put_answer(struct buf *out,
                                    const struct raft_answer *a);
ERR_RESULT enum err raft_read_answer(struct slice bytes,
                                     struct raft_answer *out);

/* A request of another member is complete. */
void calls_asked(struct consensus *c, struct stream *s,
                 const struct node_id *from, struct slice request);

/* ---- connections to other members (raft_links.c) --------------------------*/

/* ERR_OK: an answer. It is borrowed. */
typedef void raft_answered_fn(enum err e, const struct raft_answer *a,
                              void *arg);

/* A message of Raft for a member; it may be lost. */
void links_send(struct consensus *c, const struct node_id *to, uint64_t id,
                struct slice message);
/* Ask a member something. `answered` runs once, never inside this call. */
struct raft_ask;
ERR_RESULT enum err links_ask(struct consensus *c, const struct node_id *to,
                              enum raft_ask_kind kind, struct slice content,
                              uint64_t timeout_ms, raft_answered_fn *answered,
                              void *arg, struct raft_ask **out);
/* `answered` will not run. */
void links_ask_cancel(struct raft_ask *a);
/* May the request have reached the member? `a` may be NULL. */
bool links_ask_was_sent(const struct raft_ask *a);
/* Close all. */
/* Close the connections of lower feature levels than c->level. */
void links_close_outdated(struct consensus *c);
void links_close(struct consensus *c);
void links_tick(struct consensus *c);

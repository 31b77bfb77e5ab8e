/* Declarations shared by the files that implement consensus.h.
 *
 * Thread: the loop. */
#pragma once

#include <sys/types.h>

#include "base/clock.h"
#include "base/frames.h"
#include "base/list.h"
#include "base/map.h"
#include "raft/compression.h"
#include "raft/consensus.h"
#include "raft/discarded.h"
#include "raft/lineage.h"

struct conn;
struct dial;
struct raft_request;
struct stream;
struct timer;

/* Epochs from peers and files must be lower, so that an increment cannot wrap. */
#define RAFT_EPOCH_LIMIT UINT32_MAX

#define CONSENSUS_RECOVERED "the cluster was recovered from another member"

/* The Raft member state, which is stored in the file "member". */
struct raft_member {
    struct hash cluster;
    uint64_t epoch; /* incremented by consensus_recover() */
    uint64_t id;    /* the Raft id; 0: none yet */
    bool is_first;  /* see process_config */
    /* The latest epoch that this node has requested another member to begin; 0: none. */
    uint64_t delegated_epoch;
    /* The log is a copy that `firn restore` has marked, so it may lack acknowledged entries. */
    bool is_restored;
};

/* A call that waits for a result from the process. */
struct process_call {
    uint64_t number; /* 0: not pending */
    void (*done)(struct process_call *call, const struct consensus_result *r,
                 struct slice entries);
};

/* Flags that describe a member's health and its part in creating the log. The flags form one byte,
 * which is appended to the requests LEADER and JOIN and to their responses. The
 * values are part of the protocol. */
enum raft_flag {
    RAFT_FLAG_FAILED = 1,       /* the sender's process cannot run */
    RAFT_FLAG_UNFIT = 2,        /* the sender should not stay a voter */
    RAFT_FLAG_FULL = 4,         /* the leader (sender) lacks disk space */
    RAFT_FLAG_CAN_BEGIN = 8,    /* the sender runs Raft but knows no log */
    RAFT_FLAG_BEGIN = 16,       /* the requester must create the log */
    RAFT_FLAG_SURVEY = 32,      /* the requester prepares a recovery */
    RAFT_FLAG_CAN_RECOVER = 64, /* the responder serves RAFT_REQUEST_RECOVER */
    RAFT_FLAG_SPLIT = 128 /* the responder to a survey knows a second log */
};

/* The claims between a member and this node; see claims.c. */
struct member_claim {
    uint64_t received_ms; /* of the next four fields; 0: never */
    enum keys_agreement agreement;
    uint64_t epoch, revision;
    struct buf keys;              /* as in struct consensus_loss */
    struct raft_request *request; /* with this node's claim */
    uint64_t send_ms;             /* the earliest time of the next request */
};

/* A log that a member has created by a recovery, or is creating. */
struct recovered_log {
    uint64_t epoch;    /* 0: none */
    uint64_t revision; /* of the keys from which it continues */
};

/* The latest information about a member, mostly from its responses. */
struct member_status {
    struct consensus *c;
    struct node_id node;
    struct consensus_member member;
    uint64_t server_id; /* its id in the server list; 0: it is not listed */
    enum consensus_role role;
    uint64_t known_ms;     /* when this node learned of the member */
    bool is_online;        /* according to the graph of links */
    bool has_failed;       /* the last poll got no response */
    uint64_t id;           /* its Raft id; 0: unknown */
    uint64_t epoch;        /* 0: it has no keys */
    uint64_t responded_ms; /* when it last responded; 0: never */
    bool has_leader;
    /* False once a response to LEAVE shows that the leaving member is no longer a server. */
    bool is_listed;
    struct node_id leader;
    uint64_t disconnected_ms; /* when it disconnected; 0: connected */
    struct raft_request *request;
    uint64_t requested_ms;
    uint8_t request_kind; /* enum raft_request_kind */
    bool is_leaving;
    uint64_t revision;  /* of its keys */
    uint8_t flags;      /* enum raft_flag */
    uint64_t flags_ms;  /* when `flags` was received */
    uint8_t sent_flags; /* this node's flags in its last request */
    bool has_appointed; /* its last response had RAFT_FLAG_BEGIN */
    /* The arrival time of the member's last Raft message. If this node began to expect messages
     * from the member at a later time, that later time is stored. */
    uint64_t message_ms;
    /* The latest response to a request with RAFT_FLAG_SURVEY: when that request was sent, the
     * revision from which the member would recover, and its recovery_known_epoch(). */
    uint64_t surveyed_ms, saved_revision, known_epoch;
    uint64_t log_term;              /* its recovery_log_term() */
    struct recovered_log recovered; /* its recovery_recent_log() */
    bool can_recover;  /* that response had RAFT_FLAG_CAN_RECOVER */
    bool knows_split;  /* it had RAFT_FLAG_SPLIT */
    bool is_surveying; /* `request` has that flag */
    /* Since when this node, as the leader, has seen the member without interruption; 0: absent. */
    uint64_t present_since_ms;
    uint64_t probed_ms;  /* by status_confirm_presence(); 0: no probe is open */
    bool is_compared;    /* as the leader, on its current connection */
    uint64_t compare_ms; /* when the next comparison with it is due */
    struct member_claim claim;
    struct {
        struct raft_request *request;
        uint64_t seen_ms; /* when it last led another log; 0: it does not */
        uint64_t epoch, revision;
    } rival; /* see split.c */
    struct {
        uint64_t next_id_ms, next_write_ms; /* the earliest times */
        /* Since `ahead_ms`, the consumer has claimed a higher term than this one. */
        uint64_t ahead_of_term, ahead_ms;
    } consumer;
};

/* The state of polls_search(). */
struct leader_search {
    uint64_t began_ms; /* 0: this node has a leader */
    uint64_t sweep_ms; /* when to poll further members */
    /* The further members that were polled last: an online member, and any member. */
    struct node_id swept[2];
};

/* The state of comparison.c. */
struct key_comparison {
    enum keys_agreement result; /* never KEYS_REPLACED */
    uint64_t replaced_ms; /* when this consumer discarded its keys; 0: never */
    uint64_t read_revision; /* see struct lineage_position */
    struct process_call call;
    struct raft_request *request;
    struct node_id leader; /* the recipient of `request` */
    bool has_failed;       /* the last request got no verdict */
    bool has_dropped;      /* a message of the leader, since the last request */
};

/* The state of split.c. */
struct log_split {
    uint64_t poll_ms;      /* when the next polls are due */
    struct node_id leader; /* the sender of the last message of a leader */
    uint64_t leader_until_ms;
};

/* This node's part in earlier recoveries, whoever has requested them. */
struct recovery_history {
    struct recovered_log log; /* the latest that this node has begun */
    uint64_t began_ms;
    uint64_t failed_ms; /* when it could not save its keys; 0: never */
    uint64_t offered_revision, offered_until_ms; /* see recovery_offer() */
};

/* The changes that this node has lost; see discarded.h. */
struct key_discards {
    struct discarded_file file; /* only while it is reported */
    enum err error;             /* from FRAME_LOSSES */
    enum losses_hint hint;
};

/* A call of consensus_recover(). */
struct key_recovery {
    consensus_recovered_fn *done; /* NULL: there is no such call */
    void *arg;
    bool is_forced;
    uint64_t began_ms;
    bool has_seen_leader;
    bool has_source; /* `outcome.usable` is a candidate */
    /* The highest epoch that any member has known during the survey, and since when. */
    uint64_t known_epoch, known_ms;
    struct raft_request *request; /* to the member that has newer keys */
    uint64_t epoch;               /* that this node is beginning; 0: none yet */
    uint64_t
        begun_epoch;   /* that the other members are about to join; 0: none */
    bool has_diverged; /* some node had, when the keys were chosen */
    struct consensus_recovery outcome;
};

struct consensus {
    struct consensus_config cfg;
    char *dir;
    struct timer *reconcile_timer; /* periodic; slow while nothing is pending */
    struct timer *retry_timer;     /* retries calls that wait for a leader */
    bool is_in_cluster;
    bool is_closing, is_reconciling;
    bool is_resting;      /* `reconcile_timer` has its long interval */
    uint64_t surveyed_ms; /* when that timer last visited all members */
    bool are_links_busy;  /* a dial or a request awaits links_tick() */
    struct raft_compressor compressor;
    uint64_t compressed_ms; /* when the compressor was last used */
    struct raft_member member;
    /* the file "member" existed when consensus_enter() was called */
    bool had_member_state;
    /* This node has just created the cluster and has no Raft id yet. */
    bool is_founder;
    /* The directory may hold the files of a former cluster, which must be moved aside first. */
    bool has_former_data;
    bool has_heir; /* `heir` was appointed to create the log */
    struct node_id heir;
    uint64_t inherited_epoch; /* that this node began as the heir; 0: none */
    uint64_t
        election_ms; /* the election timeout; longer while the voters are slow */
    uint64_t grace_limit_ms;      /* as sent to the process; see grace.h */
    char why[CONSENSUS_WHY_SIZE]; /* why there is no Raft id yet */

    struct frames *frames; /* NULL: the process is not running */
    /* The socket to the Raft process of a former cluster. The socket stays open until that process
     * exits. */
    struct frames *ending;
    pid_t pid;          /* 0: none */
    bool has_started;   /* the process has reported its state */
    bool must_truncate; /* as in struct process_config */
    char exit_reason[CONSENSUS_WHY_SIZE]; /* from FRAME_FAILURE */
    enum process_exit failure;            /* PROCESS_OK: the process can run */
    char failure_reason[CONSENSUS_WHY_SIZE];
    /* The leader's revision, polled while this node's Raft process cannot run. */
    uint64_t polled_revision;
    struct backoff restart;
    uint64_t restart_ms;
    uint64_t run;        /* random; identifies a start of the process */
    uint64_t first_term; /* the term when the process started */
    struct process_state state;
    struct consensus_server *servers;
    uint64_t next_call;
    struct map calls;           /* number -> struct process_call */
    struct process_call change; /* a change to the server list */
    uint64_t balance_ms; /* when to check the spread of the voters again */
    uint64_t batch_ms;   /* no light consumer is added to the list earlier */
    bool is_batch_waiting;
    uint64_t next_epoch; /* to begin once the process exits; 0: none */
    struct key_recovery recovery;
    struct recovery_history history;
    struct key_discards discards;
    struct log_split split;
    struct key_comparison comparison;
    struct process_call latest_keys; /* for this node's claim */
    uint64_t announce_until_ms;      /* see claims_announce() */

    struct map statuses; /* id of a member -> struct member_status */
    size_t light_len;    /* the light consumers among them */
    uint64_t grown_ms;   /* when that number last rose */
    struct leader_search search;
    bool has_hint;
    struct node_id hint; /* the leader according to another member */
    /* from consensus_hint_voters() */
    struct node_id hinted_voters[CONSENSUS_VOTERS_MAX];
    size_t hinted_voters_len;

    struct map links; /* id of a node -> struct raft_link */
    /* The dials to non-voters that began since `dials_ms`. */
    unsigned dials;
    uint64_t dials_ms;
    struct list forwarded; /* struct forwarded_call */

    uint64_t session;
    uint64_t next_write; /* the sequence number of the next write */
    struct consensus_beats beats;
    struct list local_calls; /* struct local_call */
    size_t local_calls_len;

    consensus_left_fn *left; /* NULL: no member is leaving */
    struct node_id left_id;
    void *left_arg;
    uint64_t left_since_ms;
};

/* ---- consensus.c ----------------------------------------------------------*/

/* Give up the Raft id and rejoin. This is needed when the member has lost acknowledged entries,
 * or when the cluster has continued in a later epoch. */
void consensus_retire(struct consensus *c, uint64_t epoch, const char *why);
/* Create the log of this epoch, with the keys that this member has. */
void consensus_begin_epoch(struct consensus *c, uint64_t epoch);
/* The revision of those keys; 0 if there are none. May read and hash a file. */
uint64_t consensus_saved_revision(const struct consensus *c);
/* `call->done` runs once, never inside this call. ERR_CLOSED: there is no process. */
ERR_RESULT enum err consensus_call(struct consensus *c,
                                   struct process_call *call,
                                   enum frame_type type, struct slice content);
/* Run the periodic work within RAFT_TICK_MS, or within a second on a light consumer. */
#define RAFT_TICK_MS 100
void consensus_wake(struct consensus *c);
/* The flags that this member must publish even when it has no other request to send. */
uint8_t consensus_flags(const struct consensus *c);
/* May this member accept an appointment to create the log? */
bool consensus_can_begin(const struct consensus *c);

ERR_RESULT enum err consensus_save_member(const struct consensus *c);
/* Returns false if this node has no member state for this cluster. */
bool consensus_load_member(struct consensus *c, const struct hash *cluster);

/* The numeric values are part of the protocol. */
enum raft_request_kind {
    RAFT_REQUEST_WRITE = 1,   /* command of kv.h */
    RAFT_REQUEST_READ = 2,    /* is_list, limit, key, after */
    RAFT_REQUEST_LEADER = 3,  /* a poll for the current leader */
    RAFT_REQUEST_JOIN = 4,    /* the sender's Raft id */
    RAFT_REQUEST_LEAVE = 5,   /* the node id of the leaving member */
    RAFT_REQUEST_RECOVER = 6, /* see delegate_recovery() */
    RAFT_REQUEST_COMPARE = 7, /* struct comparison_request */
    RAFT_REQUEST_CLAIM = 8    /* see claims.c */
};

struct raft_response {
    uint64_t epoch;
    uint64_t id; /* the responder's Raft id */
    bool has_leader;
    struct node_id leader;
    struct consensus_result result;
    struct slice entries;
};
ERR_RESULT enum err raft_put_response(struct buf *out,
                                      const struct raft_response *a);
ERR_RESULT enum err raft_read_response(struct slice bytes,
                                       struct raft_response *out);

/* Handle a complete request from another member, and respond on `s`. */
void consensus_handle_request(struct consensus *c, struct stream *s,
                              const struct node_id *from, struct slice request);

/* ---- the other members (statuses.c) ---------------------------------------*/

/* NULL if the node is not a member. */
struct member_status *consensus_member_status(struct consensus *c,
                                              const struct node_id *id);
/* NULL if this node is not a member. */
const struct member_status *statuses_self(const struct consensus *c);
/* Forget removed members, and record the role and the presence of the others. */
void statuses_refresh(struct consensus *c);
/* The periodic form of statuses_refresh(). */
void statuses_tick(struct consensus *c);
void statuses_clear(struct consensus *c);
/* Has the member responded to a poll recently? */
bool status_has_responded(const struct member_status *s);
/* Has the last poll failed, or is its response overdue? */
bool status_is_unresponsive(const struct member_status *s);
/* A flag counts only if it was received recently. Members keep resending the flags that still
 * apply. */
bool status_has_flag(const struct member_status *s, enum raft_flag flag);
/* In these three functions, `s` may be NULL. */
bool status_is_permanent(const struct member_status *s);
bool status_is_voter(const struct member_status *s);
bool statuses_are_both_voters(const struct consensus *c,
                              const struct member_status *s);
/* Returns true if the follower has responded to a recent probe, and otherwise sends one. A
 * follower that ignores the probe soon counts as absent. */
bool status_confirm_presence(struct consensus *c, struct member_status *s);
/* How long a member has been absent from Raft; 0 if it is taking part. A connected member is
 * absent if its Raft process hangs. A connected member is also absent if its process has failed
 * and its version is too old to send flags. */
uint64_t status_absent_ms(const struct consensus *c,
                          const struct member_status *s);
/* End the leader's backoff (pacing.h) for a member that is reachable again. `s` may be NULL. */
void consensus_resume(struct consensus *c, const struct member_status *s);

/* ---- consumers (consumers.c) ----------------------------------------------*/

/* In these two functions, `s` may be NULL. In the others, `s` is a consumer. */
bool status_is_consumer(const struct member_status *s);
void consumers_refuse(const struct consensus *c, const struct member_status *s,
                      const char *what);
/* Record the Raft id that the consumer reports. Returns false if another server has that id. */
bool consumers_take_id(struct consensus *c, struct member_status *s,
                       uint64_t id);

enum consumer_verdict {
    CONSUMER_DELIVER,
    CONSUMER_DROP,
    CONSUMER_MUST_REJOIN /* drop the message, and make the consumer take a new Raft id */
};
/* Decide about a Raft message that the consumer has sent under the Raft id `id`. */
enum consumer_verdict consumers_check_message(struct consensus *c,
                                              struct member_status *s,
                                              uint64_t id,
                                              struct slice message);
/* Append the command to `out` in the form that may enter the log.
 *   ERR_ACCESS  the command is forbidden
 *   ERR_BUSY    the consumer must send it again later */
ERR_RESULT enum err consumers_check_write(struct consensus *c,
                                          struct member_status *s,
                                          struct slice command,
                                          struct buf *out);

/* ---- polls (polls.c) ------------------------------------------------------*/

/* Continue the search for the leader with requests of this kind. Call this periodically. If
 * `polls_all` is set, every member is polled. */
void polls_search(struct consensus *c, enum raft_request_kind kind,
                  bool polls_all);
/* The member that has reported itself as the leader, or NULL. */
const struct member_status *polls_find_leader(const struct consensus *c);
/* Keep sending this member's flags while any flag is set, and send them once more when the last
 * flag is cleared. The leader sends its flags to all members, and a follower to the leader. */
void polls_publish_flags(struct consensus *c);
/* Send the request LEADER, unless the member was polled a moment ago. */
void polls_query(struct consensus *c, struct member_status *s);
/* Send the request LEAVE for `left_id` to the voters. */
void polls_announce_leaving(struct consensus *c);

/* ---- the comparison with the leader (comparison.c) ------------------------*/

/* May this node rely on the responses of that leader? Starts a comparison if one is due. */
bool comparison_trusts(struct consensus *c, const struct node_id *leader);
/* Likewise for a Raft message from any member. */
bool comparison_admits(struct consensus *c, const struct node_id *from,
                       struct slice message);
/* Require a new comparison with the member. */
void comparison_forget(struct member_status *s);
/* Drop the pending request, because its position is no longer that of this node. */
void comparison_cancel(struct consensus *c);
void comparison_set_result(struct consensus *c, enum keys_agreement result);
enum keys_agreement comparison_agreement(const struct consensus *c);
bool comparison_has_diverged(const struct consensus *c);
/* consensus_info.why for keys that have diverged. */
const char *comparison_describe(const struct consensus *c);

struct comparison_request {
    uint64_t epoch;
    bool has_dropped; /* the leader must repeat its last message */
    struct lineage_position position;
};
/* Returns false if the content is malformed. */
bool comparison_read_request(struct slice content,
                             struct comparison_request *out);

/* ---- claims (claims.c) ----------------------------------------------------*/

/* Send the claims that are due. Call this periodically. */
void claims_send(struct consensus *c);
/* Send this node's claim to all permanent members, now and for as long as an earlier one is valid. */
void claims_announce(struct consensus *c);
/* Handle the request CLAIM. ERR_REFUSED: it is malformed or implausible. */
ERR_RESULT enum err claims_serve(struct consensus *c,
                                 struct member_status *from,
                                 struct slice content);
/* Returns false if the member has no valid claim; `out` then has KEYS_AGREE and zeros. */
bool claims_get(const struct consensus *c, const struct member_status *s,
                struct consensus_claim *out);

/* ---- a second log in one epoch (split.c) ----------------------------------*/

/* Poll the members outside this node's log, if that is due. Call this periodically. */
void split_poll(struct consensus *c);
/* Judge a response to the request LEADER. */
void split_note_response(struct member_status *s,
                         const struct raft_response *a);
/* Does the member lead another log in this node's epoch? */
bool split_is_rival(const struct consensus *c, const struct member_status *s);
/* Does any member? */
bool split_exists(const struct consensus *c);
/* Returns false for a message from the leader of another log. `id` is the sender's Raft id. */
bool split_admits(struct consensus *c, const struct member_status *from,
                  uint64_t id, struct slice message);

/* ---- recovery (recovery.c) ------------------------------------------------*/

/* Continue a pending call of consensus_recover(). Call this periodically. */
void recovery_advance(struct consensus *c);
/* End that call, if there is one. */
void recovery_finish(struct consensus *c, enum err e);
/* Handle the request RECOVER, and return the epoch of the new log in `out`.
 * ERR_REFUSED: nothing was done. */
ERR_RESULT enum err recovery_serve(struct consensus *c,
                                   const struct member_status *from,
                                   struct slice content, uint64_t *out);
/* The revision that this node reports to a survey. */
uint64_t recovery_offer(struct consensus *c);
/* The log that this node has begun so recently that a further request shares that recovery. */
struct recovered_log recovery_recent_log(const struct consensus *c);
/* Is the process about to report what its log contains? */
bool recovery_is_loading(const struct consensus *c);
/* The term of the last log entry; 0 if a recovery would not take the keys from the log. */
uint64_t recovery_log_term(const struct consensus *c);
/* Can this node create the log on the request of another member? */
bool recovery_can_serve(const struct consensus *c);
/* The highest epoch that this node has been in, is about to begin, or has delegated. */
uint64_t recovery_known_epoch(const struct consensus *c);

/* ---- connections to other members (raft_links.c) --------------------------*/

/* If `e` is ERR_OK, `a` is the response, borrowed for the call. ERR_UNREACHABLE means that the
 * request was not sent. */
typedef void raft_response_fn(enum err e, const struct raft_response *a,
                              void *arg);

/* Send a Raft message to a member. Delivery is not guaranteed. */
void links_send(struct consensus *c, const struct node_id *to, uint64_t id,
                struct slice message);
/* Send a request to a member. `done` runs once, never inside this call.
 * ERR_UNREACHABLE: the node is a consumer, or no member. */
ERR_RESULT enum err links_request(struct consensus *c, const struct node_id *to,
                                  enum raft_request_kind kind,
                                  struct slice content, uint64_t timeout_ms,
                                  raft_response_fn *done, void *arg,
                                  struct raft_request **out);
/* Cancel a request, so that its callback never runs. `a` may be NULL. */
void links_request_cancel(struct raft_request *a);
/* Could the request have reached the member? `a` may be NULL. */
bool links_request_was_sent(const struct raft_request *a);
void links_close(struct consensus *c);
/* Is there a connection on which a packet has arrived in the last `within_ms`? */
bool links_has_received(const struct consensus *c, const struct node_id *id,
                        uint64_t within_ms);
/* The shortest round-trip time to another voter. Returns false if no voter is connected. */
bool links_voter_rtt_ms(const struct consensus *c, uint64_t *out);
/* Expire requests, connect the voters to each other, close idle connections and forget removed
 * members. Returns true if a request or a dial is waiting. */
bool links_tick(struct consensus *c);

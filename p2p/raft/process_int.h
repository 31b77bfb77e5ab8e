/* Declarations shared by the files process*.c.
 *
 * Thread: the loop of the Raft process. */
#pragma once

#include <raft.h>
#include <raft/uv.h>

#include "base/frames.h"
#include "base/list.h"
#include "base/map.h"
#include "base/workers.h"
#include "raft/dump.h"
#include "raft/grace.h"
#include "raft/lineage.h"
#include "raft/pacing.h"
#include "raft/process.h"
#include "raft/raft_message.h"

struct loop;
struct timer;

#define PROCESS_TIMER_MS 100
/* The size of a log segment; three are preallocated. */
#define PROCESS_SEGMENT_BYTES (4u << 20)
#define PROCESS_LOG_ENTRIES_MIN 64 /* retained for members that lag */
#define PROCESS_NO_MEMORY "the Raft process is out of memory"

/* The preallocated part of a server's log that is still unused, as the server reported it. */
struct process_capacity {
    uint64_t id;
    unsigned kib;
    uint64_t received_ms;
};

struct raft_process {
    struct process_config cfg;
    struct loop *loop;
    struct frames *frames;
    struct timer *timer;
    struct workers *workers;
    int lock; /* descriptor of the file "lock" */
    bool is_started, is_ending;
    uint64_t timer_ms;       /* the interval of `timer` */
    bool is_timer_postponed; /* until the next heartbeat is late */
    enum process_exit exit;

    struct raft raft;
    struct raft_io io;
    struct raft_fsm fsm;
    struct raft_uv_transport transport;
    struct raft_tracer tracer;
    /* A worker of libraft writes these two, and the loop reads them after that work. */
    char close_error[RAFT_ERRMSG_BUF_SIZE]; /* of a segment; "": none */
    bool has_truncated;
    /* The original functions of libraft, which the process wraps. */
    int (*start)(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick,
                 raft_io_recv_cb receive);
    int (*load)(struct raft_io *io, raft_term *term, raft_id *voted_for,
                struct raft_snapshot **snapshot, raft_index *begin,
                struct raft_entry **entries, size_t *len);
    int (*snapshot_get)(struct raft_io *io, struct raft_io_snapshot_get *req,
                        raft_io_snapshot_get_cb done);
    int (*set_term)(struct raft_io *io, raft_term term);
    int (*set_vote)(struct raft_io *io, raft_id id);
    int (*append)(struct raft_io *io, struct raft_io_append *req,
                  const struct raft_entry entries[], unsigned len,
                  raft_io_append_cb done);
    raft_time (*time)(struct raft_io *io);
    raft_io_tick_cb tick;
    raft_io_recv_cb receive;
    struct buf message;   /* being sent */
    struct map snapshots; /* ids of servers with a snapshot in transit */
    struct process_state reported;
    struct raft_change change;
    uint64_t change_number;
    bool is_changing;
    struct raft_configuration real_list; /* see process_standbys.c */
    struct raft_transfer transfer;
    uint64_t leader_seen_ms; /* when the leader's last message arrived */
    struct grace grace;
    uint64_t grace_limit_ms;

    unsigned log_max; /* entries between two snapshots */
    /* The server lists that were committed since the last snapshot: their total size, and the
     * index of the first. */
    size_t list_bytes;
    uint64_t list_index;
    size_t snapshot_bytes; /* of the last snapshot that was taken or restored */
    uint64_t
        snapshot_term; /* of the last entry in the snapshot that is being sent */
    /* The entries to retain from before the last snapshot, if that is less than `log_max`; else 0 */
    unsigned short_trailing;
    bool wants_snapshot; /* The snapshot on disk is damaged or has no hash. */
    /* The keys were rebuilt from the file "state" and the log, so the snapshot that libraft is
     * loading is not needed. */
    bool is_snapshot_replaced;

    /* Indexed like the server list. */
    struct process_capacity capacities[RAFT_MAX_SERVERS];
    uint64_t had_space_ms; /* when a majority last had space */
    bool is_full;

    struct kv *kv;
    uint64_t applied;  /* index of the last entry in `kv` */
    struct map writes; /* index in the log -> struct pending_write */
    struct list reads; /* struct pending_read, waiting for a barrier */
    size_t reads_len;
    struct raft_barrier barrier;
    bool has_barrier;
    struct map leases;             /* kv_entry.created -> struct key_lease */
    size_t log_bytes, log_entries; /* recent totals, for the mean size */

    struct list tail;               /* struct tail_command, by index */
    uint64_t tail_index, tail_term; /* of the last loaded or appended entry */
    bool is_recovering; /* FRAME_RECOVER or FRAME_DISCARD has arrived */
    bool is_discarding; /* the latter */
    uint64_t losses_ms; /* when process_list_losses() is due */

    struct kv *old;  /* keys to import from an earlier log, or NULL */
    size_t old_next; /* 1 + the next index in `old`; 0: not started */

    struct map pacings;     /* id of a follower -> struct pacing */
    uint64_t urgent_index;  /* of the last entry that concerns all servers */
    uint64_t command_index; /* of the leader's last command */
    struct timer *announcement; /* see process_commits.c */
    uint64_t committed_ms;      /* when the leader last applied a command */

    /* the value of `applied` at the last dump to the file "state"; 0 if that dump has failed */
    uint64_t dumped;
    uint64_t dumped_ms, trimmed_ms;
    struct dump_writer dump;
    struct work dump_work;
    enum err dump_status; /* the result of `dump_work` */
    bool is_dumping;

    uint64_t rehashed_ms;
    struct lineage lineage; /* ends with the current keys */
};

struct raft_process *process_of(struct raft_io *io);
struct slice process_bytes(const void *at, size_t len);
/* Report the reason to the node and exit at once, so that libraft acknowledges and applies
 * nothing more. */
_Noreturn void process_fail(struct raft_process *proc, enum process_exit code,
                            const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Send FRAME_AHEAD. */
void process_report_ahead(struct raft_process *proc);
/* Send FRAME_LOSSES. */
void process_report_losses(struct raft_process *proc, enum err e);

/* Apply a committed log entry to the keys. */
void process_apply(struct raft_process *proc, uint64_t index,
                   struct slice command);
/* Append a barrier, which is a log entry without a command. Does nothing if a barrier is already
 * waiting to be committed. */
void process_barrier(struct raft_process *proc);

/* Append the index of the last applied entry, then the keys. */
ERR_RESULT enum err process_save(const struct raft_process *proc,
                                 struct buf *out);
/* Restore the output of process_save(), unless that output is older than the current state. */
ERR_RESULT enum err process_restore(struct raft_process *proc,
                                    struct slice bytes);

/* ---- commands that are not applied yet (process_tail.c) --------------------*/

/* Record the entries that libraft appends. Call this before raft_init(). */
void process_track_tail(struct raft_process *proc);
/* Record log entries, which replace all those from the index `begin` on. */
void process_extend_tail(struct raft_process *proc, raft_index begin,
                         const struct raft_entry *entries, size_t len);
/* Call this whenever `applied` has risen. */
void process_trim_tail(struct raft_process *proc);
/* A copy of the keys with the tail applied, which the caller frees. May call process_fail(). */
struct kv *process_keys_with_tail(struct raft_process *proc);

/* ---- keys that have diverged (process_lineage.c) ---------------------------*/

/* Call this whenever all keys were replaced. */
void process_restart_lineage(struct raft_process *proc);
/* Add the loaded commands that led to the saved keys. The first entry has the index `begin`. */
void process_load_lineage(struct raft_process *proc, raft_index begin,
                          const struct raft_entry *entries, size_t len);
/* Call this periodically; see kv_rehash(). */
void process_rehash_keys(struct raft_process *proc, uint64_t now_ms);
struct lineage_position process_position(struct raft_process *proc);
/* Find the permanent own keys or user keys that were set last, and return their number. The entries
 * have only a borrowed key and its revision. */
size_t process_find_latest(const struct raft_process *proc, bool is_own,
                           struct kv_entry out[static PROCESS_LATEST_KEYS]);
/* 0 if the log lacks that entry. */
raft_term process_term_of(const struct raft_process *proc, raft_index index);
/* Returns false if the message contradicts committed entries. May call process_fail(). */
bool process_accepts_message(struct raft_process *proc,
                             const struct raft_message *m);

/* ---- changes that a recovery discards (process_losses.c) -------------------*/

/* Delete the files of libraft. The process must exit afterwards. */
void process_delete_log(const struct raft_process *proc);
/* Save what the former keys have lost, once the new ones are complete. Call this periodically. */
void process_list_losses(struct raft_process *proc, uint64_t now_ms);

/* ---- announcing commits (process_commits.c) --------------------------------*/

/* ERR_NOMEM */
ERR_RESULT enum err process_init_announcements(struct raft_process *proc);
/* Call this when a command has been applied. */
void process_note_commit(struct raft_process *proc);
/* Call this when libraft has processed `m`, an AppendEntries result. */
void process_note_acknowledgement(struct raft_process *proc,
                                  const struct raft_message *m);

/* ---- new non-voters (process_standbys.c) -----------------------------------*/

/* Submit `change`, which adds an array of struct consensus_server as standbys. Servers whose id or
 * node is already listed are skipped. Returns an error code of libraft, or 0 if `done` will run. */
int process_add_standbys(struct raft_process *proc, struct slice servers,
                         raft_change_cb done);

/* ---- the disk (process_disk.c) ---------------------------------------------*/

/* Check that the system has the disk features that libraft needs. Call this before libraft starts.
 * May call process_fail(). */
void process_probe_disk(struct raft_process *proc);
/* Call process_fail() with an explanation of the error that libraft returned at startup. */
_Noreturn void process_fail_start(struct raft_process *proc, int rc);
/* Make the running process exit with an explanation if it cannot store its term or vote. Call
 * this before raft_init(). */
void process_guard_metadata(struct raft_process *proc);
/* The same if it cannot write or truncate the log, or close a segment. */
void process_guard_log(struct raft_process *proc);
/* Record the free log space that a server reports in `m`, an AppendEntries result. */
void process_note_capacity(struct raft_process *proc,
                           const struct raft_message *m);
/* Can a majority of the voters store a write? Returns ERR_BUSY for a brief shortage and
 * ERR_NO_SPACE for a lasting one. Updates `is_full`. */
enum err process_check_space(struct raft_process *proc);

/* ---- snapshots (process_snapshots.c) ---------------------------------------*/

/* Set the snapshot functions of `fsm` and `io`. Call this before raft_init(). */
void process_guard_snapshots(struct raft_process *proc);
/* Take a snapshot every `entries` entries, and retain that many entries from before the
 * snapshot. */
void process_limit_log(struct raft_process *proc, unsigned entries);
/* Call this when a new server list is committed. Each list names all servers, so a large cluster
 * takes a snapshot early to keep the lists from filling the log. */
void process_count_list(struct raft_process *proc);
/* Returns false if the snapshot must not be sent; in that case, a new snapshot will replace it. */
bool process_may_send_snapshot(struct raft_process *proc,
                               const struct raft_buffer *data);
/* Returns false if a received snapshot must be discarded. */
bool process_may_store_snapshot(const struct raft_process *proc,
                                const struct raft_buffer *data,
                                const struct node_id *sender);

/* Inside of process.h: for the files process*.c.
 *
 * Thread: the loop of the process. */
#pragma once

#include <raft.h>
#include <raft/uv.h>

#include "base/frames.h"
#include "base/list.h"
#include "base/map.h"
#include "base/workers.h"
#include "raft/process.h"
#include "raft/raft_message.h"

struct loop;
struct timer;

#define PROCESS_TIMER_MS 100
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
    enum process_exit exit;

    struct raft raft;
    struct raft_io io;
    struct raft_fsm fsm;
    struct raft_uv_transport transport;
    /* Functions of libraft whose place others have taken. */
    int (*start)(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick,
                 raft_io_recv_cb receive);
    int (*load)(struct raft_io *io, raft_term *term, raft_id *voted_for,
                struct raft_snapshot **snapshot, raft_index *begin,
                struct raft_entry **entries, size_t *len);
    int (*snapshot_get)(struct raft_io *io, struct raft_io_snapshot_get *req,
                        raft_io_snapshot_get_cb done);
    raft_io_tick_cb tick;
    raft_io_recv_cb receive;
    struct buf message;   /* being sent */
    struct map snapshots; /* ids of servers to which one is on its way */
    struct process_state told;
    struct raft_change change;
    uint64_t change_number;
    bool is_changing;
    struct raft_transfer transfer;
    uint64_t leader_seen_ms; /* its last message */

    unsigned log_max;          /* entries between two snapshots */
    bool wants_snapshot;       /* the one on disk is damaged or has no hash */
    bool is_snapshot_replaced; /* the one being loaded is not needed */

    /* By place in the list of servers. */
    struct process_capacity capacities[RAFT_MAX_SERVERS];
    uint64_t had_space_ms; /* when a majority last had space */
    bool is_full;

    struct kv *kv;
    uint64_t applied;  /* index of the last entry in `kv` */
    struct map writes; /* index in the log -> struct pending_write */
    struct list reads; /* struct pending_read: strong ones, for a barrier */
    size_t reads_len;
    struct raft_barrier barrier;
    bool has_barrier;
    struct list leases; /* struct key_lease */
    struct map by_revision;
    size_t log_bytes, log_entries; /* of the last ones, for their mean size */

    struct kv *old;  /* keys of another log, to be taken over; NULL: none */
    size_t old_next; /* of `old`: the next key */

    /* What each server was told last, by its place in the list of servers. */
    struct {
        uint64_t id, commit, sent_ms;
    } told_last[RAFT_MAX_SERVERS];

    uint64_t dumped; /* `applied` of the last dump */
    uint64_t dumped_ms;
    struct work dump;
    struct buf dump_bytes;
    bool is_dumping;
};

struct raft_process *process_of(struct raft_io *io);
struct slice process_bytes(const void *at, size_t len);
/* Report the reason to the node and exit at once, so that libraft acknowledges and applies
 * nothing more. */
_Noreturn void process_fail(struct raft_process *proc, enum process_exit code,
                            const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* An entry of the log is committed. */
void process_apply(struct raft_process *proc, uint64_t index,
                   struct slice command);
/* Append an entry without a command, unless one is waiting to be committed. */
void process_barrier(struct raft_process *proc);

/* The keys with the index of the last entry. */
ERR_RESULT enum err process_save(const struct raft_process *proc,
                                 struct buf *out);
/* What is older than the present state is ignored. */
ERR_RESULT enum err process_restore(struct raft_process *proc,
                                    struct slice bytes);

/* ---- the disk (process_disk.c) ---------------------------------------------*/

/* Before libraft starts. May call process_fail(). */
void process_probe_disk(struct raft_process *proc);
/* process_fail() for an error code of libraft's start. */
_Noreturn void process_fail_start(struct raft_process *proc, int rc);
/* `m` is the result of an AppendEntries. */
void process_note_capacity(struct raft_process *proc,
                           const struct raft_message *m);
/* Can most voters store a write? ERR_BUSY: not at this moment. Updates `is_full`. */
enum err process_check_space(struct raft_process *proc);

/* ---- snapshots (process_snapshots.c) ---------------------------------------*/

/* Set the snapshot functions of `fsm` and `io`, before raft_init(). */
void process_guard_snapshots(struct raft_process *proc);
/* Take a snapshot after so many entries, and keep as many behind it. */
void process_limit_log(struct raft_process *proc, unsigned entries);
/* False: a new snapshot will replace this one. */
bool process_may_send_snapshot(struct raft_process *proc,
                               const struct raft_buffer *data);
/* False: it must be dropped. */
bool process_may_store_snapshot(const struct raft_process *proc,
                                const struct raft_buffer *data,
                                const struct node_id *sender);

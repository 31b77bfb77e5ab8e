/* The process that runs Raft for a node. The process contains libraft, the log on disk, and the
 * keys.
 *
 * Raft has its own process because libraft trusts its input and blocks on the disk. If the
 * process crashes, the node restarts it and loses no connection. The process communicates only
 * with its node, using frames (base/frames.h), and exits when the node exits.
 *
 *     FRAME_OPEN           -> FRAME_STATE
 *     WRITE, READ, MEMBER  -> FRAME_RESULT
 *     REPORT, LATEST       -> FRAME_RESULT
 *     POSITION, COMPARE    -> FRAME_RESULT
 *     RECEIVE, SEND        carry the messages of other members
 *     FRAME_CLOSE          -> the process transfers leadership, saves its keys, and exits
 *
 * The directory contains libraft's files and the file "state", a copy of the keys that is a few
 * seconds old. That copy lets the node serve local reads before it reaches other members. The node
 * also uses the copy to detect a truncated log, and to recover if the log is lost.
 *
 * The node and the Raft process run the same program, so frames contain structs in their memory
 * layout. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "crypto/id.h"
#include "raft/kv.h"
#include "raft/losses.h"

#define PROCESS_MAX_WRITES 1024 /* pending at a time */
#define PROCESS_MAX_READS 4096
/* FRAME_LATEST names this many own keys, and as many user keys. */
#define PROCESS_LATEST_KEYS 16

/* The keys with all commands of the log applied, committed or not, in the format of "state". The
 * file may replace "state" only after the log is deleted. */
#define PROCESS_RECOVERY_FILE "state.recovery"

#define FRAME_MAX (128u << 20) /* bytes of the content */

/* Each line is X(NUMBER, NAME), with a comment that describes the frame's content. A Raft id has 8
 * bytes, and a node id 32. */
#define FRAME_TYPES(X)                                                         \
    /* to the process */                                                       \
    X(1, OPEN)       /* struct process_config: the first frame */              \
    X(2, RECEIVE)    /* id, node, message of raft_message.h */                 \
    X(3, SENT)       /* id: its snapshot was sent or lost */                   \
    X(4, WRITE)      /* number, command of kv.h */                             \
    X(5, READ)       /* number, struct consensus_query */                      \
    X(6, MEMBER)     /* number, struct server_change */                        \
    X(7, CLOSE)      /* save the keys and exit */                              \
    X(9, RESUME)     /* id: this server is reachable again; see pacing.h */    \
    X(10, ELECTION)  /* two uint64_t: election_ms, grace_limit_ms() */         \
    X(11, REPORT)    /* as WRITE, for a consumer; see consumer_keys.h */       \
    X(12, RECOVER)   /* as CLOSE, and write PROCESS_RECOVERY_FILE */           \
    X(13, STANDBYS)  /* number, struct consensus_server for each to add */     \
    X(14, LIGHT_ACK) /* as RECEIVE, from a light consumer; see pacing.h */     \
    X(15, CATCH_UP)  /* id: this light consumer needs the current keys */      \
    X(16, POSITION)  /* number; the result has a struct lineage_position */    \
    X(17, COMPARE)   /* number, such a struct; key_revision is the verdict */  \
    X(18, LATEST)    /* number; the result has entries without values */       \
    X(19, DISCARD)   /* as RECOVER; the log may be deleted to free space */    \
    /* from the process */                                                     \
    X(20, SEND)    /* id, node, message */                                     \
    X(21, RESULT)  /* struct consensus_result, entries */                      \
    X(22, STATE)   /* struct process_state */                                  \
    X(23, CHANGE)  /* one change of a key */                                   \
    X(24, LOG)     /* level, text */                                           \
    X(25, FAILURE) /* the reason for exiting; the last frame */                \
    X(26, AHEAD)   /* the leader lacks commands that were applied here */      \
    X(27, LOSSES)  /* enum err: the outcome of listing them; see discarded.h */

enum frame_type {
#define FRAME_ENUM(number, name) FRAME_##name = (number),
    FRAME_TYPES(FRAME_ENUM)
#undef FRAME_ENUM
};

/* FRAME_OPEN */
struct process_config {
    char dir[PATH_MAX]; /* must exist */
    uint64_t id;        /* the Raft id; new for each log */
    struct node_id node;
    /* Create a log with this member as the only voter and with the keys from the file "state". The
     * node sets this flag each time it starts the process, until the process has reported
     * process_state.is_complete. */
    bool is_first;
    enum losses_hint losses_hint;
    uint64_t first_revision; /* of that log, at least; 0 in a new cluster */
    /* The last process that started Raft has failed to truncate the log. Raft starts again only when
     * the disk allows that. */
    bool must_truncate;
    uint64_t election_ms, heartbeat_ms;
};

/* FRAME_STATE, sent whenever the state changes. The server list follows. */
struct process_state {
    uint64_t term;
    uint64_t last_index; /* the last log index when the process started */
    uint64_t revision;   /* of the keys */
    struct kv_usage usage;
    uint64_t log_term; /* of the last log entry */
    /* The revision with the unapplied commands of the log; 0 if there are none, or with a leader. */
    uint64_t tail_revision;
    bool is_complete; /* all keys of an earlier log are imported */
    bool is_leader;
    bool has_leader; /* a leader has sent a message recently */
    bool is_full;    /* the leader refuses writes with ERR_NO_SPACE */
    /* Snapshots cannot be written, so the process exits once it is no longer a voter. */
    bool lacks_snapshots;
    struct node_id leader;
    uint64_t changes; /* changes whenever the server list does */
    size_t servers_len;
};

enum consensus_role {
    CONSENSUS_STANDBY,
    CONSENSUS_VOTER,
    CONSENSUS_SPARE
}; /* the values of libraft's roles */

struct consensus_server {
    uint64_t id;
    struct node_id node;
    enum consensus_role role;
};

/* FRAME_MEMBER: a change to the server list. Only one can be pending. A change that makes a spare
 * server a standby applies to all spare servers. */
struct server_change {
    enum { SERVER_ADD, SERVER_SET_ROLE, SERVER_REMOVE, SERVER_HAND_OVER } what;
    struct consensus_server server;
};

/* FRAME_READ. The key follows this struct. In a list request, a second key of `after_len` bytes
 * follows the first. If the second key is not empty, only keys that sort after it are listed. */
struct consensus_query {
    /* If true, the leader performs a linearizable read. If false, the local copy is read. */
    bool is_strong;
    bool is_list; /* list the keys that begin with `key` */
    size_t limit;
    size_t key_len, after_len;
};

/* FRAME_RESULT. The status is that of struct kv_result, or:
 *   ERR_UNREACHABLE  this member is not the leader; nothing was done
 *   ERR_TIMEOUT      the leader has changed; the command may have been applied
 *   ERR_BUSY         too many requests are pending; nothing was done
 *   ERR_NO_SPACE     the disks of most voters are full; nothing was done
 *   ERR_REFUSED      the change to the server list is not possible */
struct consensus_result {
    uint64_t number;
    enum err status;
    uint64_t key_revision; /* WRITE: kv_result.revision */
    /* READ: entries follow; see consensus_next_entry() */
    uint64_t revision;
    size_t entries; /* WRITE: kv_result.detail */
    bool has_more;
};

/* FRAME_CHANGE: key and value follow. A deletion has no value. */
struct consensus_change {
    uint64_t revision;
    bool is_deleted;
    bool is_reset;         /* all keys may have changed; there is no key */
    size_t pending;        /* further changes of the same transaction */
    struct kv_usage usage; /* after the change */
    uint64_t created, ttl_ms;
    size_t key_len, value_len;
};

/* The exit codes of the Raft process. */
enum process_exit {
    PROCESS_OK = 0,
    PROCESS_FAILED = 1,
    /* The log is truncated or missing; the member must rejoin with a new id. */
    PROCESS_LOST_LOG = 3,
    PROCESS_NOT_TRUNCATED = 4, /* see process_config.must_truncate */
    PROCESS_DISK_FULL = 5,
    /* A system feature is missing, perhaps temporarily. */
    PROCESS_UNSUPPORTED = 6,
    PROCESS_INCAPABLE = 7 /* a restart would fail too */
};

/* Run the process on the socket `fd`, whose other end the node holds. */
enum process_exit process_run(int fd);

/* The message for process_state.lacks_snapshots. */
#define PROCESS_NO_SNAPSHOTS                                                   \
    "Raft cannot write snapshots, because the file system of data_dir lacks "  \
    "O_TMPFILE or /proc is not mounted; move data_dir to ext4, XFS or Btrfs"

/* The reason for rejoining with keys that are correct. */
#define PROCESS_OTHER_LOG                                                      \
    "its Raft log has entries that the leader has lost, but they changed no "  \
    "key"

/* When the program is run as `PROGRAM PROCESS_FLAG DESCRIPTOR`, it must call process_run(). */
#define PROCESS_FLAG "--raft-process"

/* [node] The revision of the keys in a file such as "state"; 0 if it is missing or damaged. Blocks. */
uint64_t process_read_revision(const char *path);

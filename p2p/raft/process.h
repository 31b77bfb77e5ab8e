/* The process that runs Raft for a node: libraft with its log on disk, and the keys.
 *
 * It is a process of its own because libraft trusts much and waits for the disk: if it
 * crashes, the node starts it again, and no connection is lost. It talks to nobody but
 * its node, by frames (base/frames.h), and ends when the node is gone.
 *
 *     node  FRAME_OPEN -> STATE, then WRITE, READ, MEMBER -> RESULT
 *     node  messages of other members, by RECEIVE and SEND
 *     node  FRAME_CLOSE -> it hands over, saves, and ends
 *
 * In the directory are the files of libraft, and "state": the keys as of some seconds
 * ago. With it the node can answer before it has heard of the others, notices if the log
 * has lost its end, and can start anew after the majority is lost.
 *
 * Both sides are the same program, so frames have structs as they are in memory. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "crypto/id.h"
#include "raft/kv.h"

#define PROCESS_MAX_WRITES 1024 /* unanswered ones, as PROCESS_MAX_READS */
#define PROCESS_MAX_READS 4096

#define FRAME_MAX (128u << 20) /* bytes of the content */

/* X(NUMBER, NAME, content). Ids of Raft are 8 bytes, ids of nodes 32. */
#define FRAME_TYPES(X)                                                         \
    /* to the process */                                                       \
    X(1, OPEN)    /* struct process_config: the first frame */                 \
    X(2, RECEIVE) /* id, node, message of raft_message.h */                    \
    X(3, SENT)    /* id: the snapshot for it has gone, or is lost */           \
    X(4, WRITE)   /* number, command of kv.h */                                \
    X(5, READ)    /* number, struct consensus_query */                         \
    X(6, MEMBER)  /* number, struct server_change */                           \
    X(7, CLOSE)   /* save all and end */                                       \
    X(8, LEVEL)   /* uint32_t: the cluster's feature level has risen */        \
    /* from the process */                                                     \
    X(20, SEND)    /* id, node, message */                                     \
    X(21, RESULT)  /* struct consensus_result, entries */                      \
    X(22, STATE)   /* struct process_state */                                  \
    X(23, CHANGE)  /* one change of a key */                                   \
    X(24, LOG)     /* level, text */                                           \
    X(25, FAILURE) /* why the process ends, as text: the last frame */

enum frame_type {
#define FRAME_ENUM(number, name) FRAME_##name = (number),
    FRAME_TYPES(FRAME_ENUM)
#undef FRAME_ENUM
};

/* FRAME_OPEN */
struct process_config {
    char dir[PATH_MAX]; /* exists */
    uint64_t id;        /* in Raft: new with each directory */
    struct node_id node;
    /* Begin a log, with this member alone and the keys of "state". To be repeated until
     * process_state.is_whole was true. */
    bool is_first;
    uint64_t election_ms, heartbeat_ms;
    uint32_t level; /* base/feature_level.h */
};

/* FRAME_STATE: whenever something in it has changed. `servers` follow. */
struct process_state {
    uint64_t term;
    uint64_t last_index; /* of the log, at the start of the process */
    uint64_t revision;   /* of the keys */
    bool is_whole;       /* no keys of another log are missing */
    bool is_leader;
    bool has_leader;      /* and it has sent something lately */
    bool is_full;         /* of a leader: writes get PROCESS_NO_SPACE */
    bool lacks_snapshots; /* the process runs only until it has no vote */
    struct node_id leader;
    uint64_t changes; /* of the list of servers; it is the same while this is */
    size_t servers_len;
};

enum consensus_role {
    CONSENSUS_STANDBY,
    CONSENSUS_VOTER,
    CONSENSUS_SPARE
}; /* as libraft's */

struct consensus_server {
    uint64_t id;
    struct node_id node;
    enum consensus_role role;
};

/* FRAME_MEMBER: a change to the list of servers. One at a time. */
struct server_change {
    enum { SERVER_ADD, SERVER_SET_ROLE, SERVER_REMOVE, SERVER_HAND_OVER } what;
    struct consensus_server server;
};

/* FRAME_READ: the key follows, then for a list the key after which it begins. */
struct consensus_query {
    bool
        is_strong; /* as of now, which only the leader knows; else what is here */
    bool is_list; /* keys that begin with `key` */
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
    size_t entries;
    bool has_more;
};

/* FRAME_CHANGE: key and value follow. */
struct consensus_change {
    uint64_t revision;
    bool is_deleted;
    bool is_reset; /* all keys may have changed; there is no key */
    uint64_t created, ttl_ms;
    size_t key_len, value_len;
};

/* The process, with the socket of its node. Returns the exit code of the program. */
enum process_exit {
    PROCESS_OK = 0,
    PROCESS_FAILED = 1,
    PROCESS_LOST_LOG =
        3, /* the log has no end, or none at all: begin with a new id */
    PROCESS_DISK_FULL = 5,
    PROCESS_UNSUPPORTED =
        6,                /* the system lacks something, perhaps temporarily */
    PROCESS_INCAPABLE = 7 /* another start would end in the same way */
};
enum process_exit process_run(int fd);

/* Explains process_state.lacks_snapshots. */
#define PROCESS_NO_SNAPSHOTS                                                   \
    "Raft cannot write snapshots, because the file system of data_dir lacks "  \
    "O_TMPFILE or /proc is not mounted; move data_dir to ext4, XFS or Btrfs"

/* `PROGRAM PROCESS_FLAG DESCRIPTOR` is to call it. */
#define PROCESS_FLAG "--raft-process"

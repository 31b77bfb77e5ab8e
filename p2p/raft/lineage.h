/* The latest states through which a node's keys have passed. The leader uses them to judge the keys
 * of another node at that node's own position in the log.
 *
 * An index and a term do not identify an entry after a restore, because restored voters use both
 * again. Each state therefore has the hash of the command that led to it.
 *
 * Thread: none of its own. No I/O. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define LINEAGE_STATES 8192

struct lineage_state {
    uint64_t index;   /* of the last applied command */
    uint64_t command; /* its kv_fingerprint(); 0: unknown */
    uint64_t digest;  /* kv_digest() after that command; 0: unknown */
};

struct lineage_position {
    struct lineage_state keys;
    uint64_t log_index; /* of the last applied entry of any type */
    /* The highest revision that the node has read from a leader. Its own keys may be older. */
    uint64_t read_revision;
};

/* A zeroed struct is empty. No command may be missing between two of its states. */
struct lineage {
    uint64_t added;
    struct lineage_state states[LINEAGE_STATES]; /* a ring */
};

/* The values are part of the protocol. */
enum lineage_verdict {
    LINEAGE_SAME,
    LINEAGE_UNKNOWN, /* the leader has no digest for that position */
    LINEAGE_AHEAD,   /* the node has applied a command that the leader lacks */
    LINEAGE_DIFFERENT, /* the same command has led to other keys */
    LINEAGE_OTHER_LOG /* only the entries after the node's last command differ */
};

void lineage_clear(struct lineage *l);
void lineage_add(struct lineage *l, struct lineage_state state);
/* NULL if the lineage is empty. */
struct lineage_state *lineage_latest(struct lineage *l);

/* Judge an untrusted position. `log_index` is that of the leader. A verdict above LINEAGE_UNKNOWN
 * is valid only if the leader has committed an entry since the node took its position. */
enum lineage_verdict lineage_judge(const struct lineage *l, uint64_t log_index,
                                   const struct lineage_position *p);

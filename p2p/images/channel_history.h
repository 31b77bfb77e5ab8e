/* The latest moves of one channel, and their stored form.
 *
 * A move has the revisions of the channel's key before and after it. Revisions that do not connect
 * reveal moves without a record, such as those that 0.3.0 stored. Without a member list, all
 * revisions are 0, and the history is part of the channel's entry.
 *
 * Thread: any; no state. */
#pragma once

#include "base/buf.h"
#include "crypto/id.h"
#include "images/channel_target.h"

#define CHANNEL_HISTORY_MAX 16 /* moves */
/* A rollback needs only the latest change of version, and the renewals after it. */
#define CHANNEL_HISTORY_MIN 2

struct channel_mover {
    char kind[16];  /* as `by` in the audit log, such as "token" */
    char name[128]; /* of the user or token, or "" */
    struct node_id node;
    char node_name[128]; /* at the time of the move */
};

struct channel_move {
    char from[IMAGE_NAME_SIZE], to[IMAGE_NAME_SIZE]; /* "": no channel */
    struct hash hash;                                /* of `to`, or zero */
    uint64_t from_revision, revision;
    uint64_t time_ms; /* by the wall clock of the node that wrote it */
    struct channel_mover by;
};

/* A value without pointers. Any full member may have written it. */
struct channel_history {
    struct channel_move moves[CHANNEL_HISTORY_MAX]; /* the newest first */
    size_t len;
    /* The target before the newest move that changed the version. Its hash is zero if the
     * content is unknown. */
    struct channel_target previous;
};

/* Read a stored value, which is untrusted and may be NULL. A malformed move ends the history. */
void channel_history_parse(const json_t *value, struct channel_history *out);
/* The same for the text of the value, which may be empty. */
void channel_history_read(struct slice text, struct channel_history *out);
/* The value to store. The oldest moves are omitted if it would not fit into a catalogue entry.
 * NULL: out of memory */
json_t *channel_history_format(const struct channel_history *h);

/* Insert a move in the order of revisions. `left` is the target before the move. Consecutive moves
 * that keep the version become one, so that renewals of a signature displace no other moves.
 * A move whose revision is recorded already is ignored. */
void channel_history_add(struct channel_history *h,
                         const struct channel_move *move,
                         const struct channel_target *left);

/* The target of a rollback from `current`. NULL if there is none, or if a record is missing. */
const struct channel_target *
channel_history_previous(const struct channel_history *h,
                         const struct channel_target *current);
/* Has the channel moved from its current version to `version`, and from there straight back? The
 * move back need not have a record. */
bool channel_history_has_undone(const struct channel_history *h,
                                const struct channel_target *current,
                                const char *version);
/* The latest recorded version other than the current one, even if records are missing; or "". */
const char *channel_history_last_other(const struct channel_history *h,
                                       const struct channel_target *current);

/* The log of the changes on which views depend. It records nothing while no view exists.
 *
 * The end of the log is db->tally.changes, so a rollback also removes the records. No function fails:
 * a log that cannot record a change is marked as incomplete.
 *
 * Thread: the store thread. */
#pragma once

#include "store/db.h"
#include "store/list.h"

enum db_change_kind {
    CHANGE_ROW, /* of the table blobs; an update is a removal and an addition */
    CHANGE_CHILD, /* of the table children; `hash` is the parent */
    CHANGE_LABEL  /* a name, a tag, the summary or a note of a request */
};

/* The columns of a blob that determine its share of the disk usage. */
struct row_usage {
    enum row_owner owner;
    bool is_partial;
    uint64_t held_bytes, hole_bytes;
};

struct db_change {
    struct hash hash;
    enum db_change_kind kind;
    int sign; /* 1: added; -1: removed; 0 for CHANGE_LABEL */
    union {
        struct row_usage row;
        struct hash child;
    };
};

struct db_changes {
    struct db_change *at; /* allocated; in the order of the writes */
    size_t len;
    bool is_incomplete;
};

struct db_change_log {
    struct db_change *at;
    size_t cap;
    uint64_t begin; /* tally.changes before at[0] */
    bool is_recording, is_incomplete;
    /* Called within a write, when the log has become long enough to be taken. */
    void (*on_due)(struct db_change_log *log);
};

/* [any] */
struct row_usage row_usage_of(const struct row *row);

/* `old` is NULL for an insertion, and `new` for a deletion. */
void changes_note_row(struct db *db, const struct hash *h,
                      const struct row *old, const struct row *new);
void changes_note_child(struct db *db, const struct hash *parent,
                        const struct hash *child, int sign);
void changes_note_label(struct db *db, const struct hash *h);

/* Run a statement, and note a changed label for each hash that it returns. The errors are those of the
 * statement. */
ERR_RESULT enum err changes_note_labels(struct db *db, sqlite3_stmt *st);

/* Empty the log, outside a transaction. The caller frees `at`. */
struct db_changes changes_take(struct db *db, bool keeps_recording);

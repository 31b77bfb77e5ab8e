#include "store/views/changes.h"

#include <assert.h>

#include "base/array.h"

/* A request applies fewer records than this itself, which takes some milliseconds. */
#define CHANGES_DUE 256
#define CHANGES_MAX (1u << 19) /* 36 MiB */

static void append_change(struct db *db, const struct db_change *change)
{
    struct db_change_log *log = db->changes;
    size_t len;

    if (log == NULL || !log->is_recording)
        return;
    assert(db->tally.changes >= log->begin);
    len = db->tally.changes++ - log->begin;
    if (log->is_incomplete || len == CHANGES_MAX ||
        ARRAY_GROW(log->at, len, log->cap) != ERR_OK)
        log->is_incomplete = true;
    else
        log->at[len] = *change;
    if (len == CHANGES_DUE)
        log->on_due(log);
}

struct row_usage row_usage_of(const struct row *row)
{
    return (struct row_usage){row->owner, row->state == ROW_PARTIAL,
                              row->held_bytes, row->hole_bytes};
}

static void append_row(struct db *db, const struct hash *h,
                       const struct row *row, int sign)
{
    if (row != NULL)
        append_change(db, &(struct db_change){*h, CHANGE_ROW, sign,
                                              .row = row_usage_of(row)});
}

void changes_note_row(struct db *db, const struct hash *h,
                      const struct row *old, const struct row *new)
{
    append_row(db, h, old, -1);
    append_row(db, h, new, 1);
}

void changes_note_child(struct db *db, const struct hash *parent,
                        const struct hash *child, int sign)
{
    append_change(
        db, &(struct db_change){*parent, CHANGE_CHILD, sign, .child = *child});
}

void changes_note_label(struct db *db, const struct hash *h)
{
    append_change(db, &(struct db_change){.hash = *h, .kind = CHANGE_LABEL});
}

enum err changes_note_labels(struct db *db, sqlite3_stmt *st)
{
    struct hash h;
    enum err e;

    while (db_next(db, st, &e))
        if (db_column_hash(st, 0, &h) == ERR_OK)
            changes_note_label(db, &h);
    return e;
}

struct db_changes changes_take(struct db *db, bool keeps_recording)
{
    struct db_change_log *log = db->changes;
    struct db_changes taken = {
        log->at, log->is_incomplete ? 0 : db->tally.changes - log->begin,
        log->is_incomplete};

    assert(!db->in_tx);
    *log = (struct db_change_log){.begin = db->tally.changes,
                                  .is_recording = keeps_recording,
                                  .on_due = log->on_due};
    return taken;
}

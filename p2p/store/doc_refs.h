/* For whose sake a blob is here.
 *
 * An entry of a document refers to its content by hash, and a collection to its files
 * (children.c), whether the store has them or not. A blob belongs to them alone if it
 * came for them and nobody has asked for it otherwise since; then it is removed after
 * the last one that names it. The owner is in the blob's row. While there is no row, a
 * request for the blob itself is in doc_kept.
 *
 * References are counted by the first 63 bits of a hash, which makes the table a
 * third as large. Another hash with the same beginning would keep a blob as well:
 * that costs room and loses nothing.
 *
 * Thread: the store thread, within a transaction where something changes; fade_*()
 * and remove_doubtful(): the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/map.h"
#include "crypto/hash.h"
#include "store/list.h"
#include "store/store.h"

/* The beginning of a hash, by which references are counted. */
int64_t refs_start(const struct hash *h);

/* An entry or a collection names the blob, or no longer; after the last one refs_doubt() is called. */
ERR_RESULT enum err refs_add(struct db *db, const struct hash *h);
ERR_RESULT enum err refs_remove(struct db *db, const struct hash *h);
ERR_RESULT enum err refs_find(struct db *db, const struct hash *h,
                              bool *is_named);
ERR_RESULT enum err refs_count(struct db *db, const struct hash *h,
                               int64_t *out);

/* [scan] refs_count() for `len` hashes, within a transaction of another connection. Each call reads the
 * whole log of references. ERR_IO, ERR_CORRUPT, ERR_NOMEM */
struct sqlite3;
ERR_RESULT enum err refs_count_in_scan(struct sqlite3 *sql,
                                       const struct hash *hashes, size_t len,
                                       int64_t *out);

/* Find the owner of a blob whose row is about to be made; *owner is the one that it has
 * if nothing names it. refs_claim() changes *owner only if somebody has asked for the
 * blob itself. */
ERR_RESULT enum err refs_adopt(struct db *db, const struct hash *h,
                               enum row_owner *owner);
ERR_RESULT enum err refs_claim(struct db *db, const struct hash *h,
                               enum row_owner *owner);

/* Somebody asks for the blob itself; remembered if it is yet to come. */
ERR_RESULT enum err refs_keep(struct db *db, const struct hash *h);

/* Note that a blob may no longer be needed. fade_start() or fade_schedule() is due. */
ERR_RESULT enum err refs_doubt(struct db *db, const struct hash *h);

/* Such a note. */
struct refs_doubtful {
    int64_t id;
    struct hash hash;
};

/* The blob was checked: remove the note. */
ERR_RESULT enum err refs_settled(struct db *db, int64_t id);

/* Changes of references that are not in the table doc_refs yet. Their sums are in
 * memory as well, so that a count need not read the log. After a rollback they are
 * read again when next needed. */
struct ref_log {
    struct buf step; /* changes that are not written yet */
    bool is_known;   /* `sums` and `waiting` are right */
    bool is_touched; /* since the last savepoint */
    struct map sums; /* the start of a hash to the sum of its changes */
    size_t waiting;  /* changes in rows that are not sorted */
    bool has_sorted;
};

void ref_log_init(struct ref_log *l);
void ref_log_clear(struct ref_log *l);

/* Write what the step has added. */
ERR_RESULT enum err ref_log_settle(struct db *db);

/* Is it time to make the log shorter? That takes some milliseconds a step. */
ERR_RESULT enum err ref_log_is_due(struct db *db, bool *out);

/* A savepoint; back to it; back to the last commit. */
void ref_log_save(struct ref_log *l);
void ref_log_undo(struct ref_log *l);
void ref_log_forget(struct ref_log *l);

/* The removal of contents that documents no longer need. Call this before the store thread starts.
 * ERR_NOMEM */
ERR_RESULT enum err fade_new(struct store *s);
void fade_stop(struct store *s); /* starts nothing more */
void fade_free(struct store *s); /* after its last job has ended */

/* Check the notes of refs_doubt(). */
void fade_start(struct store *s);
/* The same after a short delay, so that the removals of several steps share one commit. `gone` is
 * that of struct doc_work, and may be empty. See store_is_removal_pending(). */
void fade_schedule(struct store *s, struct slice gone);
bool fade_is_running(const struct store *s);

/* Check one blob, and remove it if nobody needs it (remove.c). Either way its note is
 * removed, except after an error. ERR_BUSY: the blob is being filled, or the holds are unknown. */
void remove_doubtful(struct store *s, const struct refs_doubtful *which,
                     store_done_fn *done, void *arg);

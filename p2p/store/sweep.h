/* The check of files and rows after the start.
 *
 * It compares the files of blobs with their rows, and scans partial blobs whose held
 * groups are not known: a few blobs at a time. Requests do not wait for it.
 *
 * Files without a row are there when firn.db was lost or replaced by an older one,
 * and when a crash interrupted an add or a deletion. The name of a file is the hash of
 * its content, so the blob can be checked and taken in without the row:
 *
 *     all groups are valid, or only the tree is wrong   complete, with a new tree
 *     some groups are valid                             partial
 *     none                                              left alone, counted in the log
 *     no byte of content, or deleted (see below)        removed
 *
 * The sweep begins after the recovery of packs (pack/recover.h), and removes the files of a
 * blob that is intact in a pack.
 *
 * Size and date are those of the file. Tags, documents and blobs of at most 16 KiB are
 * only in firn.db, and do not come back.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"
#include "crypto/hash.h"
#include "store/store.h"
#include <stdbool.h>
#include <stdint.h>

ERR_RESULT enum err sweep_start(struct store *s);
void sweep_free(struct store *s); /* after its last job has ended */

/* Has the sweep compared the files of this hash with the rows? Before that a blob
 * without a row may still have files. */
bool sweep_has_passed(const struct store *s, const struct hash *h);

/* Count a blob that was adopted from a pack, for the log. */
void sweep_note_adopted(struct store *s, uint64_t size);

/* Take in the files of a hash that has no row. `done` runs once, later. */
typedef void adopt_fn(void *arg);
void adopt_files(struct store *s, const struct hash *h, adopt_fn *done,
                 void *arg);

/* ---- notes of deleted blobs -------------------------------------------------*/

/* They keep the files of deleted blobs from being taken in again.
 *
 * Files without a row are adopted. But the files of a deleted blob may still
 * be there after a crash, or be back after a power cut, since their removal is not
 * flushed before the deletion is answered. So the hash is noted in the commit that
 * deletes the row. The note is removed when the directories have been flushed: some
 * seconds later, for many blobs at once.
 *
 *     row deleted, noted --commit--> files removed --deleted_unlinked--> flushed
 *     --> note removed
 *
 * Notes are numbers in `meta` under "gone:<hash>". */

struct db;
struct deleted;
struct store;

/* ERR_NOMEM. Loop. */
ERR_RESULT enum err deleted_new(struct store *s);
void deleted_free(struct store *s); /* after the last job has ended */

/* The number of the next deletion. Loop. */
uint64_t deleted_number(struct store *s);

/* Store thread, within the step that deletes the row. */
ERR_RESULT enum err deleted_note(struct db *db, const struct hash *h,
                                 uint64_t number);
/* Store thread. */
ERR_RESULT enum err deleted_find(struct db *db, const struct hash *h,
                                 bool *is_noted);

/* The files have been removed. Loop. */
void deleted_unlinked(struct store *s, const struct hash *h, uint64_t number);

/* All files without a row have been checked: notes from before the start are no
 * longer needed. Loop. */
void deleted_forget_old(struct store *s);

/* The store closes: remove now the notes that are due. Loop. */
void deleted_finish(struct store *s);

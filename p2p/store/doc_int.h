/* What the files of documents share.
 *
 * A place says where an entry is in its document: its author's 32 bytes and then
 * its key, ordered byte by byte, the shorter first. A bound of a range may be
 * shorter than an author. In tables a place is two columns, author and key.
 *
 * Thread: the store thread, from within a step. */
#pragma once

#include <sqlite3.h>

#include "base/map.h"
#include "store/db.h"
#include "store/doc.h"
#include "store/doc_refs.h"

#define PLACE_MAX (NODE_ID_LEN + DOC_KEY_MAX)

/* ---- places: doc_put.c ------------------------------------------------------*/

/* Replace the contents of `out`. ERR_NOMEM, ERR_TOO_LARGE. */
ERR_RESULT enum err place_set(struct buf *out, const struct node_id *author,
                              struct slice key);
ERR_RESULT enum err place_copy(struct buf *out, struct slice place);

/* The place in `b`, valid as long as `b` does not change. */
struct slice place_of(const struct buf *b);

/* As memcmp, the shorter first. */
int place_compare(struct slice a, struct slice b);
int place_compare_entry(const struct node_id *author, struct slice key,
                        struct slice place);
bool place_begins_with(struct slice place, struct slice start);
/* The number of equal bytes at the beginning. */
size_t place_common(struct slice a, struct slice b);

/* Borrowed until the statement is bound again. A place takes two parameters. */
void place_bind_bytes(sqlite3_stmt *st, int at, struct slice bytes);
void place_bind(sqlite3_stmt *st, int at, struct slice place);

/* Bytes of a column, borrowed until the next row. */
struct slice place_column(sqlite3_stmt *st, int at);
/* ERR_CORRUPT: the column has no id. */
ERR_RESULT enum err place_column_id(sqlite3_stmt *st, int at,
                                    struct node_id *out);

/* ---- what a step gathers: doc.c ---------------------------------------------
 *
 * Entries that come in order share most of their reads and writes.
 *
 *     doc_put() ... doc_put() -> doc_work_end(): written, within the step
 *                             -> after an error: dropped
 *
 * A function that reads what is gathered here writes it first
 * (doc_sums_settle() and the like). Between steps only the log of references
 * stays. */

/* The part of an entry that decides which of two is newer. */
struct doc_version {
    uint64_t timestamp;
    struct hash hash;
    bool is_tombstone;
};

/* The entry that governs a place: its own place is the beginning of that one. */
struct doc_ruler {
    size_t len; /* of its place; 0: there is none */
    struct doc_version version;
};

/* Two neighbouring places: that of the entry stored last, and the next. A place
 * between them needs no lookup in the table, and a later one fewer lookups. */
struct doc_gap {
    bool is_known;
    int64_t doc;
    struct buf before;
    struct doc_version version; /* of the entry there */
    struct doc_ruler ruler;     /* of that entry; len SIZE_MAX: not known */
    bool has_after;
    struct buf after;
};

/* A place without an entry, also below it, and the next place. doc_below() finds it
 * before most puts, which then need not look for entries to remove. */
struct doc_vacancy {
    bool is_known;
    int64_t doc;
    struct buf place, after;
};

/* The row of doc_sums that changed last. */
struct doc_bucket {
    bool is_loaded, is_changed;
    bool has_lost; /* entries, so that it may be too small now */
    int64_t doc;
    struct buf begin;
    bool knows_end; /* where it ends has been read */
    bool has_end;
    struct buf end;
    struct doc_sum sum;
    uint64_t oldest; /* no entry is older; there need not be one so old */
};

/* Content that came by a document while its blob was partial: open handles
 * must get it. */
struct doc_fill {
    struct doc_fill *next;
    struct hash hash;
    size_t len;
    uint8_t bytes[];
};

struct doc_work {
    enum err err; /* a change that was not finished: the step must fail */
    int64_t doc;  /* known to exist; 0: none */
    struct buf place, other, at, end;
    struct doc_gap gap;
    struct doc_vacancy vacancy;
    struct doc_bucket bucket;
    int64_t head_doc; /* 0: no head to be written */
    struct doc_head head;
    struct ref_log log;
    struct map fresh; /* contents put by this step, not named yet */
    struct doc_fill *fills;
    /* During a step: the refs_start() of each row that it adds to doc_gone. Otherwise NULL. */
    struct buf *gone;
    /* During a step, if there is a listener: its array of struct doc_change. Otherwise NULL. */
    struct buf *changes;
};

/* ERR_NOMEM */
ERR_RESULT enum err doc_work_new(struct doc_work **out);
void doc_work_free(struct doc_work *w); /* may be NULL */

/* Write what the step has gathered; `fills` stays. */
ERR_RESULT enum err doc_work_end(struct db *db);

/* ---- entries: doc_put.c -----------------------------------------------------*/

/* From the columns author, key, timestamp, size, hash, mark and, with
 * `with_sigs`, the signatures; the key is borrowed until the next row.
 * ERR_CORRUPT. */
ERR_RESULT enum err doc_entry_read(sqlite3_stmt *st, bool with_sigs,
                                   struct doc_entry *out);

/* The statement, bound to a document and a place. */
sqlite3_stmt *doc_entry_stmt(struct db *db, enum db_statement which,
                             int64_t doc, struct slice place);

/* Call `fn` with the entry of this author and key. ERR_NOT_FOUND, or the result
 * of `fn`. */
ERR_RESULT enum err doc_entry_give(struct db *db, int64_t doc,
                                   const struct node_id *author,
                                   struct slice key, doc_walk_fn *fn,
                                   void *arg);

/* The version is what decides between two entries of one author and key. */
struct doc_version doc_entry_version(const struct doc_entry *e);
int doc_version_compare(const struct doc_version *a,
                        const struct doc_version *b);

/* Does the gap show that there is no entry at this place or below it? */
bool doc_gap_covers(const struct doc_gap *gap, int64_t doc, struct slice place);

/* The ruler of a place, which may be the entry that is there. It is the newest
 * of all that govern the place, or it would have been removed itself. */
ERR_RESULT enum err doc_rule_find(struct db *db, int64_t doc,
                                  struct slice place, struct doc_ruler *out);

/* At the end of a step: contents that no entry has named are noted in doc_gone. */
ERR_RESULT enum err doc_content_settle(struct db *db);

/* ---- sums of buckets of entries: doc_range.c ----------------------------------*/

/* Call before an entry is stored or removed. */
ERR_RESULT enum err doc_sums_add(struct db *db, int64_t doc, struct slice place,
                                 const struct doc_entry *e);
ERR_RESULT enum err doc_sums_remove(struct db *db, int64_t doc,
                                    struct slice place,
                                    const struct doc_entry *e);
ERR_RESULT enum err doc_sums_settle(struct db *db);

/* The end of the bucket that a place is in. */
ERR_RESULT enum err doc_sums_end(struct db *db, int64_t doc, struct slice place,
                                 struct buf *end, bool *has_end);
/* `oldest` is the oldest timestamp of the entries from `place` to that end.
 * Ignored if the bucket does not begin at `place`. */
void doc_sums_set_oldest(struct db *db, struct slice place, uint64_t oldest);
/* `at` is where a bucket began; move it to the first bucket from there on that
 * may have an entry of this timestamp or an older one. ERR_NOT_FOUND */
ERR_RESULT enum err doc_sums_find_old(struct db *db, int64_t doc,
                                      struct buf *at, uint64_t timestamp);

bool doc_sum_equal(const struct doc_sum *a, const struct doc_sum *b);
/* From the columns place, entries, tombstones, bytes, marks. ERR_CORRUPT */
ERR_RESULT enum err doc_sum_read(sqlite3_stmt *st, struct doc_sum *out);

/* Add entry by entry, from `begin` to `end`; NULL: to the last. */
ERR_RESULT enum err doc_sum_entries(struct db *db, int64_t doc,
                                    struct slice begin, const struct slice *end,
                                    struct doc_sum *out);

/* ---- the newest timestamp of each author: doc.c -------------------------------*/

/* Call when an entry is stored. */
ERR_RESULT enum err doc_head_raise(struct db *db, int64_t doc,
                                   const struct doc_entry *e);

/* Delete the note of doc_set_shared_author(), if there is one. */
ERR_RESULT enum err doc_clear_shared_author(struct db *db, int64_t doc);

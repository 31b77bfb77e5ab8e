/* Some writes to one document by one author, from the request to the store.
 *
 *     write_step_init -> write_step_date -> write_step_sign (workers, in parts)
 *     -> write_step_run (store thread) until it is done -> write_step_clear
 *
 * Entries are signed with the clock's time. Only the store knows whether that
 * is late enough. If it is not, the step that writes the entry signs it again.
 *
 * Thread: one at a time, or parts that do not overlap. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/key.h"
#include "documents/write.h"
#include "store/doc.h"

struct db;

#define WRITE_KEEP_MAX 16384 /* longer keys that one write may leave in place */
#define WRITE_KEEP_TOLD 32   /* of them are sent to other nodes one by one */

/* A longer key, which stays when a shorter one changes. */
struct kept_entry {
    struct doc_entry entry;
    uint8_t key[];
};

/* All zeros at first. */
struct write_keep {
    struct kept_entry **at; /* below the present write, in order */
    size_t len, cap;
    uint64_t date; /* of the last of them */
    /* With new dates, in the order in which other nodes may get them. */
    struct kept_entry *told[WRITE_KEEP_TOLD];
    size_t told_len;
    bool has_more; /* than are in `told` */
};

struct write_step {
    int64_t doc;
    bool is_system;             /* set by the caller; see doc_put_content() */
    struct key doc_key, author; /* private copies */
    struct doc_write *writes;   /* borrowed */
    struct doc_entry *entries;  /* one for each; keys are borrowed from it */
    size_t len;
    uint64_t now_us; /* the clock when the entries were dated */
    size_t cleared;  /* deletions before it have room: doc_make_room() */
    struct doc_room room;
    struct doc_write **order; /* NULL: as given */
    size_t at;                /* writes before it, in this order, are done, */
    size_t committed;         /* and on disk */
    uint64_t newest;          /* the author's newest date in the document */
    uint64_t newest_of_all; /* no author has a newer one; UINT64_MAX: unknown */
    bool is_latest;         /* all dates are later than any in the document */
    bool has_led;           /* write_date_leads(): a date is no news */
    struct write_keep keep; /* longer keys of writes[at] */
    bool has_kept;          /* all of them have later dates */
    size_t signs;           /* left for this run */
};

/* ERR_NOMEM */
ERR_RESULT enum err write_step_init(struct write_step *s, int64_t doc,
                                    const struct key *doc_key,
                                    const struct key *author,
                                    struct doc_write *writes, size_t len);
void write_step_clear(struct write_step *s);

/* Date all writes, one after the other, from now or from after `newest`: the
 * author's newest date, unless it is far ahead. Returns the last date. */
uint64_t write_step_date(struct write_step *s, uint64_t now_us,
                         uint64_t newest);

/* Hash and sign writes [begin, end), except those that have an error. */
void write_step_sign(struct write_step *s, size_t begin, size_t end);

/* Write as many as one step may; each `err` is its result. An error is the
 * store's, and undoes this run. Before the first write, deletions that remove
 * many entries and have no condition do so in steps of their own. These are not
 * undone if the deletion itself fails later. */
ERR_RESULT enum err write_step_run(struct db *db, struct write_step *s);
bool write_step_is_done(const struct write_step *s);

/* What the last run did is on disk; or it failed, and the rest fails too. */
void write_step_commit(struct write_step *s);
void write_step_fail(struct write_step *s, enum err e);

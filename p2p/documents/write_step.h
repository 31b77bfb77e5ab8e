/* Some writes to one document by one author, from the request to the store.
 *
 *     write_step_init -> write_step_date -> write_step_sign (workers, in parts)
 *     -> write_step_run (store thread) until it is done -> write_step_clear
 *
 * Entries are signed by the author, with the clock's time. Only the store knows
 * whether that is late enough, and whether an auxiliary author must sign. The
 * step that writes the entry then signs it again.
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

/* The deletion of a longer key, for doc_write.may_remove, or of a value that another author has deleted. */
struct write_tombstone {
    struct list node;
    size_t write; /* its index in write_step.writes */
    struct doc_entry entry;
    uint8_t key[];
};

struct write_step {
    int64_t doc;
    bool is_system;    /* set by the caller; see doc_put_content() */
    bool keeps_hidden; /* set by the caller: a deletion withdraws no value */
    struct key doc_key, author; /* private copies */
    struct doc_write *writes;   /* borrowed */
    struct doc_entry *entries;  /* one for each; keys are borrowed from it */
    size_t len;
    uint64_t now_us;          /* the clock when the entries were dated */
    struct doc_write **order; /* NULL: as given */
    size_t at;                /* writes before it, in this order, are done, */
    size_t committed;         /* and on disk */
    uint64_t newest;          /* the author's newest date in the document */
    uint64_t newest_of_all; /* no author has a newer one; UINT64_MAX: unknown */
    bool is_latest;         /* all dates are later than any in the document */
    bool has_led;           /* write_date_leads(): a date is no news */
    size_t budget;          /* of this run, in signatures */
    struct key *auxiliaries; /* from rank 1 on, as far as they were needed */
    size_t auxiliaries_len;
    struct buf
        longer_key; /* the last one that writes[at] has visited, or empty */
    bool
        has_deleted; /* writes[at] has deleted a longer key, or withdrawn a value */
    struct list
        tombstones; /* of the last run; the caller may take and free them */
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
 * store's, and undoes this run. */
ERR_RESULT enum err write_step_run(struct db *db, struct write_step *s);
bool write_step_is_done(const struct write_step *s);
/* Did this finished write store entries[i]? A deletion may have found only longer keys,
 * or a hidden value. */
bool write_step_has_entry(const struct write_step *s, size_t i);

/* What the last run did is on disk; or it failed, and the rest fails too. */
void write_step_commit(struct write_step *s);
void write_step_fail(struct write_step *s, enum err e);

/* Writing to a document: puts and deletions, one or thousands, signed on the
 * workers, stored in a few durable commits, and sent to other nodes when they
 * are on disk.
 *
 * A write changes exactly the keys that it names, whoever wrote them before.
 * auxiliary.h explains how that is possible in iroh's protocol.
 *
 * Thread: the loop, but for write_date() and write_date_leads(), which are
 * pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "crypto/hash.h"
#include "crypto/id.h"

struct doc;
struct doc_entry;
struct doc_head;
struct write_batch;

#define DOC_WRITE_KEY_MAX 1024 /* bytes of a key that is written here */
#define DOC_WRITE_MAX 4096     /* writes in one call */

/* One version of a value; an ETag of the REST interface. */
struct doc_etag {
    struct hash hash;
    uint64_t timestamp; /* microseconds since 1970 */
};

/* The condition for a write: what the newest entry of the key is. */
enum doc_if {
    DOC_IF_ANY,
    DOC_IF_ABSENT, /* no value */
    DOC_IF_MATCH,  /* `version` */
    DOC_IF_TEST    /* `test` accepts it */
};

enum doc_content {
    DOC_BYTES,  /* `bytes`, 1 to STORE_INLINE_MAX of them */
    DOC_HELD,   /* the blob `hash` of `size` bytes, which the store has */
    DOC_NOTHING /* delete */
};

struct doc_write {
    struct slice key; /* at most DOC_WRITE_KEY_MAX bytes, of any value */
    enum doc_content content;
    struct slice bytes;
    struct hash hash;
    uint64_t size;
    enum doc_if only_if;
    struct doc_etag version;
    /* Runs on the thread of the database. `present` is NULL if the key has no value. */
    bool (*test)(const struct doc_etag *present, const void *arg);
    const void *test_arg;
    /* As the only write of its call: date the entry directly after `version`, so
     * that it overrides no later write that has yet to arrive. */
    bool is_backdated;
    /* First delete the longer keys that begin with `key`, as far as this node knows them. That can
     * take several commits, so an error other than MISMATCH may leave some of them deleted. */
    bool may_remove;
    bool asks_new; /* sets `is_new`, which costs a look-up */
    /* As the only write of its call: it may take effect after later calls, which lets it share a
     * batch with the writes of other callers. */
    bool is_unordered;

    /* The answer. */
    enum err err;            /* OK: it is on disk
                     MISMATCH: `only_if` does not hold
                     CLOCK: the entry to be replaced is dated more than ten
                     minutes ahead of our clock; written.timestamp is that date
                     NOT_FOUND: there is nothing to delete
                     RANGE: the key is too long
                     INVALID: a content of no bytes, which would be a deletion
                     others of the store */
    bool is_new;             /* the key had no value; with asks_new */
    struct doc_etag written; /* on OK; on MISMATCH the present value */
    uint64_t written_size;
    struct node_id signer; /* on OK: the author, or an auxiliary author of it */
};

/* Write all that can be written, each with its own result. The writes take
 * effect in order, and before later calls. `writes` and what they point to are
 * borrowed until `done`; each `err` is set in any case. `author` NULL: the
 * default one, or the node key if a consumer writes to a document of the cluster.
 *   ERR_OK         each write has its own result
 *   ERR_ACCESS     this node may only read the document, or is a consumer that may not
 *                  write one of the keys; nothing was written
 *   ERR_NOT_FOUND  this node does not have the author; nothing was written
 *   ERR_NO_SPACE, ERR_IO, ERR_CLOSED, ERR_NOMEM: of the last that failed */
typedef void doc_write_fn(enum err e, void *arg);
void doc_write(struct doc *doc, const struct node_id *author,
               struct doc_write *writes, size_t len, doc_write_fn *done,
               void *arg);

/* ---- the writer of one document ----------------------------------------*/

/* The newest date of an author's entries, as far as this node knows. */
struct writer_clock {
    struct node_id author;
    uint64_t last_us;
    size_t ranks; /* its auxiliaries that were used since the start */
};

/* While one batch is written to disk the next one is signed. A batch may take
 * several steps at the store. Later batches that are at the store already
 * return with ERR_BUSY, and wait in `behind` until it is done. */
struct writer {
    struct list jobs;    /* calls of doc_write() with writes in no batch yet */
    struct list signing; /* struct write_batch at the workers, in order */
    size_t signing_len;
    struct list ready; /* signed batches that wait, in order */
    size_t ready_len;
    size_t storing;   /* writes of the batches that have left `ready` */
    bool is_renewing; /* renew_start() runs; nothing is signed until it ends */
    bool is_due;      /* for renew_start() */
    bool has_renewed; /* the last run succeeded */
    struct writer_clock *clocks;
    size_t clocks_len, clocks_cap;
    uint64_t batches;                   /* so far */
    const struct write_batch *long_one; /* needs more steps at the store */
    struct list behind;                 /* struct write_batch, in order */
    const struct write_batch *gate; /* = long_one, for the store thread alone */
};

/* Like doc_write() with one write, but the author is docs_config.node_key. */
void writer_write_as_node(struct doc *doc, struct doc_write *write,
                          doc_write_fn *done, void *arg);

/* The same for an auxiliary author of the default author. */
void writer_write_as_auxiliary(struct doc *doc, size_t rank,
                               struct doc_write *write, doc_write_fn *done,
                               void *arg);

/* Send a tombstone that signers.h has stored to the other nodes. */
void writer_publish(struct doc *doc, const struct doc_entry *tombstone);

void writer_init(struct writer *w);
/* Nothing may be at the workers or the store. */
void writer_clear(struct writer *w);

/* The document is closed: answer writes that are in no batch with
 * ERR_CLOSED. */
void writer_close(struct doc *doc);

/* Give own entries that are too far ahead of the clock a new date, before
 * anything else is written. */
void writer_renew(struct doc *doc);
/* renew.c is done with one author, whose newest date this is; NULL: with
 * all. */
void writer_renewed(struct doc *doc, const struct doc_head *head);

/* Was this done since the clock was set? Then an entry that is too far ahead is
 * not our own, and may give way: its author will date it again. */
bool writer_is_renewed(struct doc *doc);

/* ---- dates -------------------------------------------------------------*/

/* Of two entries of a key the later one counts, whatever their authors, and
 * clocks differ. So a date is not only the clock's time, but also later than
 * the entry that the write replaces. It must stay close to the clock, since
 * other nodes refuse entries from the future: Firn from ten minutes on, iroh
 * before 0.99 from 0.6 seconds on. All times in microseconds since 1970. */

/* Entries further ahead of a node's clock are refused. */
#define WRITE_DRIFT_MAX_US UINT64_C(600000000)

/* If the author's newest entry is further ahead, its date is ignored. */
#define WRITE_LEAD_MAX_US UINT64_C(500000)

/* The newest dates of existing entries; 0: there is none. */
struct write_past {
    uint64_t key;    /* this key, of all authors, deletions too */
    uint64_t author; /* all entries of the author in the document */
    uint64_t above;  /* the author's entries whose keys begin this key */
};

/* Is `author` too far ahead to count? Then `above` counts, and other
 * nodes do not notice the new entry when they compare newest dates of
 * authors. */
bool write_date_leads(uint64_t now, const struct write_past *past);

/* The earliest possible date, not before `now`. ERR_CLOCK: other nodes would
 * refuse it; *out is set all the same. */
ERR_RESULT enum err write_date(uint64_t now, const struct write_past *past,
                               uint64_t *out);

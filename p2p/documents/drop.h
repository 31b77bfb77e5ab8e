/* Deleting the values that an author has replaced through its own auxiliary (link_is_replaced()).
 * The entries stay, because only a fold can remove them.
 *
 *     a stored entry or value -> its key is queued
 *     the start, a new link, a full queue -> the document is scanned
 *     a run: examine each document -> remove each value (store/named/superseded.h)
 *
 * A value stays while anything else needs its bytes. Nothing reports the end of that need, and the other
 * references may be replaced entries too. All documents with links are therefore scanned again.
 *
 * Thread: the loop. */
#pragma once

#include "base/buf.h"
#include "base/list.h"
#include "store/doc.h"

struct doc;
struct doc_write;
struct docs;

/* Of one document. */
struct drop_queue {
    bool may_have_links;
    bool is_scan_due;
    struct buf keys; /* each as by buf_add_sized() */
};

/* Writes whose values are stored already, but have no entry yet. */
struct drop_guard {
    struct list node;
    const struct doc_write *writes;
    size_t len;
};

struct drops {
    struct timer *timer;
    struct drop_run *run; /* or NULL */
    bool is_due;          /* for another run */
    bool is_retry_due;    /* which scans all documents */
    bool has_leftovers;
    struct timer
        *busy_timer;    /* retries sooner for a value that was being read */
    uint64_t busy_ms;   /* its last delay */
    uint64_t scan_ms;   /* the duration of the last retry */
    uint64_t retry_ms;  /* loop's time: no scan for leftovers before it */
    struct list guards; /* struct drop_guard */
};

/* ERR_NOMEM */
ERR_RESULT enum err drops_init(struct docs *d);
void drops_close(struct docs *d);
/* Call at the start, and then periodically. */
void drops_retry(struct docs *d);

void drop_queue_init(struct drop_queue *q);
void drop_note_entry(struct doc *doc, const struct doc_entry *e);
/* A value has been fetched for this key. NULL: for an unknown key, or several. */
void drop_note_value(struct doc *doc, const struct slice *key);

/* Keep the DOC_HELD values of `guard` until the caller unlinks its `node`. */
void drops_add_guard(struct docs *d, struct drop_guard *guard);

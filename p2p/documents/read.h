/* Reading a document: entries by key, pages of them, and contents that are
 * missing.
 *
 * A filter by author includes its auxiliaries (auxiliary.h), if the author is local, has linked them
 * (link.h), or is bound by a member. An item always names the author that has signed the entry.
 *
 * Thread: the loop. A callback runs once, and never inside the call. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"

struct doc;

/* An entry as it is shown. */
struct doc_item {
    struct slice key; /* borrowed */
    struct node_id author;
    struct hash hash;
    uint64_t size;
    uint64_t timestamp; /* microseconds since 1970 */
    bool is_here;       /* its content */
    struct slice
        value; /* doc_find.has_values: the content, borrowed. Empty when it is not
                           here, or larger than STORE_INLINE_MAX */
};

struct doc_page {
    const struct doc_item *items; /* by key; borrowed for the call */
    size_t len;
    struct slice next; /* the next page begins after this key; with `more` */
    bool more;
};
typedef void doc_page_fn(enum err e, const struct doc_page *page, void *arg);

/* The newest value of a key, of one author or of all (NULL): a page with one
 * item. ERR_NOT_FOUND: no value, or deleted. */
void doc_get(struct doc *doc, struct slice key, const struct node_id *author,
             doc_page_fn *done, void *arg);

struct doc_find {
    struct slice prefix;
    struct slice after;
    bool has_after;
    const struct node_id *author; /* NULL: of each key the newest of all */
    uint64_t since;               /* microseconds; 0: all */
    size_t limit;                 /* 1..1000 */
    bool has_values;
    bool has_deleted; /* list deleted keys too, with the size 0 */
    size_t
        max_value_bytes; /* the page ends when its values reach this; 0: no limit */
    /* Once this is true, a page that needs a further step fails with ERR_CANCELLED. May be NULL;
     * borrowed until the callback. */
    const atomic_bool *is_abandoned;
};

/* A page of entries. It may have fewer items than `limit`, or none, though there are `more`: in a
 * user's document, only because of max_value_bytes or after a million skipped entries. `f` is copied. */
void doc_find(struct doc *doc, const struct doc_find *f, doc_page_fn *done,
              void *arg);

/* The entry of each author for exactly the key f->prefix, including tombstones: first the one that
 * applies, then the others from new to old. The page omits the oldest entries if they exceed f->limit
 * or f->max_value_bytes, and never has `more`. Of the other fields, only has_values applies. */
void doc_history(struct doc *doc, const struct doc_find *f, doc_page_fn *done,
                 void *arg);

/* Fetch the content of an entry now, whatever the policy says. ERR_OK: it is here.
 * ERR_NOT_FOUND: no node that was asked has it; ERR_UNREACHABLE: there is no
 * node to ask; ERR_TIMEOUT; ERR_NO_SPACE, ERR_IO, ERR_READ_ONLY: it cannot be stored. */
typedef void doc_fetch_fn(enum err e, void *arg);
void doc_fetch(struct doc *doc, struct slice key, const struct doc_item *item,
               uint64_t timeout_ms, doc_fetch_fn *done, void *arg);

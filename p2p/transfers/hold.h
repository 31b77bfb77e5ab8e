/* The table of holds and its reconciler. An owner computes rows. The reconciler restores them from
 * their tags, and fetches, retries, tags, probes and releases their content.
 *
 *     MISSING -> BUSY (probe, admit, prepare) -> FETCHING -> BUSY (probe, admit, tag) -> KEPT
 *
 * After a failure or a loss, a row is MISSING. While it is wanted, attempts follow with backoff.
 *
 * A row names one blob, and outlasts its transfers. Its stored form is a tag, except for the bases
 * of overlays, takeovers and repairs. A new kind of tag needs a row in store/named/hold_kinds.h.
 *
 * Invariants:
 * 1. A row with a tag is kept only while that tag names the row's content.
 * 2. A row has at most one attempt, and only that attempt watches a transfer.
 * 3. Only a wanted row without an attempt waits for its turn.
 *
 * Thread: the loop. */
#pragma once

#include "base/clock.h"
#include "base/list.h"
#include "base/map.h"
#include "transfers/transfer.h"

enum hold_state { HOLD_MISSING, HOLD_BUSY, HOLD_FETCHING, HOLD_KEPT };

enum hold_event {
    HOLD_STARTED, /* a transfer has started */
    HOLD_FETCHED, /* the transfer has ended */
    HOLD_ENDED,   /* the attempt has ended; the callback may drop the row */
    HOLD_RELEASED,
    HOLD_LOST,    /* kept content is damaged, or was deleted */
    HOLD_RETAGGED /* `tagged` has changed otherwise */
};

/* A row: the first member of a struct of its owner, which only reads it. */
struct hold {
    struct hold_table *table;
    char name[STORE_TAG_MAX + 1]; /* the key, and the name of the tag */
    struct hash hash;
    struct hash tagged; /* the content that has the tag now; zero: none */
    bool is_sequence;   /* the owner may set this in a new row */
    bool is_wanted, is_measured;
    enum hold_state state;
    uint64_t transfer; /* the latest one; 0: none */
    struct hold_attempt *attempt;
    struct list node; /* in `waiting` or `fetching` */
    struct backoff backoff;
    struct timer *timer; /* active during the backoff */
};

struct hold_attempt {
    struct hold_table *table;
    struct hold *hold; /* NULL: the row has abandoned the attempt */
    enum hold_purpose { FOR_WANT, FOR_KEEP, FOR_READ, FOR_PROBE } purpose;
    struct store_tag tag;
    enum err probed; /* ERR_OK: the content is complete */
    struct store_presence presence;
    struct transfer_request request;   /* into the cache, at a low priority */
    struct transfer_restored restored; /* zero unless a transfer was resumed */
    struct transfer_watcher watch;
    bool has_slot, has_fetched;
    store_done_fn *done;
    void *arg; /* for `done`, or else for hold_table.prepare() */
};

/* The rows of one owner, which sets the fields above the line. Pointers are borrowed. */
struct hold_table {
    struct loop *loop;
    struct store *store;
    struct transfers *transfers;
    const char *prefix; /* of the tags; NULL: the rows have no tags */
    size_t row_size;
    size_t fetches_max; /* 0: no limit */
    uint64_t retry_first_ms, retry_max_ms;
    uint64_t probe_ms; /* between probes of kept content; 0: none */
    /* With a prefix: fill in a new row, or return false if its name is a user's tag. */
    bool (*init)(struct hold *h);
    /* With a prefix: `is_loaded` has become true. */
    void (*loaded)(void *owner);
    /* Runs before a fetch or a tag; false fails with ERR_NO_SPACE. May be NULL. */
    bool (*admit)(struct hold_attempt *a);
    /* Complete `a->request`, and call hold_start_transfer() now or later. */
    void (*prepare)(struct hold_attempt *a);
    void (*changed)(struct hold *h, enum hold_event event, enum err e);
    void *owner;
    /* ---- */
    struct map rows;
    struct list waiting, fetching;
    struct store_watcher watcher;
    struct timer *timer;
    struct defer defer;
    size_t calls, slots, probe_it;
    bool is_open, is_loaded, has_warned;
};

/* ERR_NOMEM */
ERR_RESULT enum err hold_table_open(struct hold_table *t);
/* Drop all rows, and run the loop until the calls to the store have ended. Unless `cancels`,
 * transfers continue after the next start. Accepts a table that is not open. */
void hold_table_close(struct hold_table *t, bool cancels);

/* These three return the owner's struct, or NULL. hold_add() returns an existing row unchanged, and
 * names a row after its hash if `name` is NULL. Rows may be dropped during an iteration. */
void *hold_find(const struct hold_table *t, const char *name);
void *hold_add(struct hold_table *t, const char *name, const struct hash *hash);
void *hold_next(const struct hold_table *t, size_t *it);
/* Free the row. Its tag stays. */
void hold_drop(struct hold *h, bool cancels);

/* Switch to other content, which is not wanted yet. The tag moves when that content is complete. */
void hold_set(struct hold *h, const struct hash *hash);
/* Must missing content be fetched and kept? A running transfer continues in any case. */
void hold_want(struct hold *h, bool is_wanted);
/* End the backoff, because a new source may have appeared. */
void hold_retry(struct hold *h);
/* Tag local content. ERR_NOT_FOUND: it is incomplete. `done` may be NULL, or run inside the call. */
void hold_keep(struct hold *h, store_done_fn *done, void *arg);
/* Fetch at once for a reader, unless an attempt is running. Only a wanted row gets its tag. */
void hold_fetch(struct hold *h);
/* Give `heir` the content that has the tag of `h`. */
void hold_pass_on(const struct hold *h, struct hold *heir);
/* Remove the tag, so that its content becomes a cached file. Returns false if there is no tag. */
bool hold_release(struct hold *h);

/* Does `h->hash` have the tag? Unless the row is KEPT, that content may be damaged. */
bool hold_has_tag(const struct hold *h);
/* Describe the latest transfer, or return NULL. The caller frees the result. */
struct transfer_info *hold_get_transfer(const struct hold *h);
/* For hold_table.prepare(). An error ends the attempt. */
void hold_start_transfer(struct hold_attempt *a, enum err e);

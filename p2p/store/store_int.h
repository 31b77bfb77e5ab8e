/* The inside of a store, shared by the files of this folder.
 *
 *     loop          handles by hash, gates, callbacks; never waits for the disk
 *     store thread  SQLite, steps of documents, opening the files of handles
 *     flushers      disk work that a request waits for: flushes and renames of adds,
 *                   copying into partial blobs, removing files
 *     background    other flushes, saving, unmapping, directory listings
 *     workers       hashing, 32 MiB at a time; writes of large adds
 *     scanners      long queries (scan.h)
 *     view thread   sorted lists and sums (views/)
 *     scrub         reads with idle I/O priority
 *     any           store_add_write(), and all of blob.h */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/list.h"
#include "base/map.h"
#include "store/db.h"
#include "store/doc_changes.h"
#include "store/files.h"
#include "store/pack/add_queue.h"
#include "store/remove.h"
#include "store/room.h"
#include "store/store.h"

#define FLUSHERS 4 /* threads */

struct cache;
struct deleted;
struct fade;
struct reclaim;
struct recovery;
struct scrub;
struct store_views;
struct sweep;
struct timer;

struct store {
    struct loop *loop;
    struct workers *workers;    /* borrowed: hashing */
    struct workers *flushers;   /* ours: disk work that a request waits for */
    struct workers *background; /* ours: disk work in the background */
    struct workers *scanners;   /* ours: long queries */
    struct store_views *views;
    struct files files;
    struct room room;
    uint64_t max_blob_bytes;
    atomic_uint_least64_t quota;     /* bytes of content; 0: none */
    atomic_uint policy;              /* enum store_policy */
    struct mailbox *box;             /* to the loop: struct letter */
    struct mailbox *db_box;          /* to the store thread: struct job */
    atomic_size_t reads_waiting;     /* in db_box */
    struct mail *group, **group_end; /* see job_group_begin(); NULL: no group */
    pthread_t thread;
    bool has_thread;
    struct row_reader *reader; /* reader.c; NULL: the store thread does it */
    atomic_uint_least64_t commits_done;
    uint64_t commit_ms;  /* store thread: how long the last one took */
    struct db db;        /* the store thread's while it runs */
    const char *db_file; /* its path; SQLite's */

    atomic_size_t jobs;      /* begun and not ended */
    atomic_size_t adds_open; /* begun and not finished or aborted */
    atomic_llong adding;     /* bytes written by adds that did not fail */
    atomic_int health;       /* enum err; ERR_IO: until a restart */
    atomic_bool is_probing;  /* the store tries whether it can write again */
    struct letter trouble;   /* asks the loop to begin that */
    struct job probe;
    struct timer *probe_timer;
    atomic_uint_least64_t undrained; /* bytes; see store_drain_device() */
    atomic_bool is_draining;
    struct job drain;
    atomic_bool is_closing;
    atomic_bool is_db_damaged; /* found by db_check.c */
    atomic_uint_least64_t damaged_groups;
    atomic_uint_least64_t hits, misses; /* see store_count_request() */
    atomic_bool is_pack_dir_flushed; /* the name of blobs/packs/ is on disk */
    bool was_killed;                 /* the last shutdown was not clean */

    /* the loop's */
    struct map blobs; /* hash to struct blob: handles that can be found; other
                         threads read it, so it is changed under table_lock */
    struct map gates; /* hash to struct job: the holder of its gate */
    struct put_op *last_put; /* of the open group of small blobs; or NULL */
    struct add_queue add_queue;
    struct list
        idle; /* struct blob in the table without references, longest idle
                         first */
    size_t idle_len; /* a packed blob counts once for each group */
    size_t max_idle;
    struct list stale;   /* struct blob whose row could not be written */
    size_t rows_behind;  /* handles whose row is being brought up to date */
    struct timer *retry; /* of the stale ones */
    struct op_spares spares;
    struct blob *empty;        /* the blob without bytes */
    struct sweep *sweep;       /* checks files and rows after the start */
    struct fade *fade;         /* removes what documents no longer need */
    struct cache *cache;       /* deletes by-products when room is needed */
    struct trim *trim;         /* does so earlier on a shared disk */
    struct deleted *deleted;   /* notes of deletions, until they are on disk */
    struct scrub *scrub;       /* hashes all complete blobs, slowly */
    struct reclaim *reclaim;   /* rewrites packs after deletions */
    struct recovery *recovery; /* of packs; NULL once it has ended */
    struct list watchers;      /* struct store_watcher */
    store_listener_fn *listener;
    void *listener_arg;
    store_holds_fn *holds;
    void *holds_arg;
    bool (*guard)(const struct hash *h, void *arg); /* store_set_guard() */
    void *guard_arg;
    store_lost_fn *lost;
    void *lost_arg;
    store_deleted_fn *on_deleted;
    void *on_deleted_arg;
    store_doc_changes_fn *on_doc_changes;
    void *on_doc_changes_arg;
    atomic_bool
        records_doc_changes; /* tells the store thread about the listener */

    pthread_mutex_t table_lock;
    pthread_mutex_t stats_lock;
    struct tally tally; /* as of the last commit */
    uint64_t commits;
    uint64_t freed_blobs, freed_bytes;    /* deleted by cache.c */
    struct store_usage_part cached_files; /* see store_measure_cache() */
    struct store_scrub_stats scrubbed;
    uint64_t scans_waiting;
    uint64_t flushes_waiting;
    int64_t held_ahead;  /* bytes held by open partial blobs beyond
                           what their rows say */
    int64_t holes_ahead; /* the same for their holes */
};

/* As store_step(), with a request of this folder: both functions get a copy of
 * it, which is freed after `done`. `done` may be NULL. Loop. */
void store_step_copy(struct store *s, enum store_access access,
                     store_step_fn *step, store_done_fn *done, void *request,
                     size_t size);

/* The row of a blob follows its handle by up to two writes: the one that was running when the blob
 * became complete, and the next. Returns true if `again` runs after such a write, and false if
 * a query would now count every completed transfer. `*waits` starts at 0. Loop. */
bool store_await_rows(struct job *j, unsigned *waits, job_fn *again);

/* Start a thread that gets no signals but those that it causes itself. */
ERR_RESULT enum err store_start_thread(pthread_t *out, const char *name,
                                       void *(*run)(void *arg), void *arg);

/* The reader thread, for job_look(). Without one the store thread does its work. */
void reader_start(struct store *s);
void reader_stop(struct store *s);

/* A letter to the loop. Any thread. */
void store_post(struct store *s, struct letter *l);

/* ERR_IO after a flush has failed: the state of the disk is then unknown, and
 * nothing may be written until a restart. Any thread. */
ERR_RESULT enum err store_may_write(struct store *s);

/* Update the health after a write or, with `is_flush`, a flush. Any thread. */
void store_note_write(struct store *s, enum err e, bool is_flush);

/* Flush a file; flush the directory with the files of a hash. After a failure see
 * store_may_write(). Any thread but the loop's. */
ERR_RESULT enum err store_flush(struct store *s, int fd);
ERR_RESULT enum err store_flush_dir(struct store *s, const struct hash *h);
ERR_RESULT enum err store_flush_dir_fd(struct store *s, int fd);

/* The write-back of `bytes` has started. At intervals, this empties the device's write cache in the
 * background, which shortens a later flush but does not replace it. Any thread. */
void store_drain_device(struct store *s, uint64_t bytes);

/* What the rows say of a blob. ERR_NOT_FOUND; then `item` holds nothing. On the
 * store thread. */
ERR_RESULT enum err item_read(struct db *db, const struct hash *h,
                              struct store_item *item);
/* An open partial blob knows more than its row. Loop. */
void item_refresh(struct store *s, struct store_item *item);
void items_free(struct store_item *items, size_t len); /* may be NULL */

/* Tell the listener. Loop. */
void store_tell(struct store *s, enum store_change change, const struct hash *h,
                uint64_t size, const char *tag);

/* Report a blob that was damaged to the callback of store_on_lost(). Loop. */
void store_tell_lost(struct store *s, const struct hash *h);

/* The inside of a handle, and what the files of this folder do with handles.
 *
 * A handle has three kinds of fields: constant ones, those that only the loop
 * uses, and those under its lock. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>

#include "base/list.h"
#include "base/ranges.h"
#include "store/blob.h"
#include "store/db.h"
#include "store/files.h"
#include "store/list.h"
#include "store/read/residency.h"
#include "store/sparse/zero_list.h"

struct cached_content;
struct mapping;
struct store;

/* Tells whether a file has changed. */
struct snapshot {
    dev_t dev;
    ino_t ino;
    off_t size;
    struct timespec mtime;
    struct timespec ctime;
};

/* Sent to the loop. */
enum blob_news {
    NEWS_ROW = 1,      /* the row is out of date */
    NEWS_COMPLETE = 2, /* the last group has come */
    NEWS_DAMAGE = 4,   /* groups were lost */
    NEWS_PAGES = 8,    /* an eviction from the page cache was scheduled */
    NEWS_POSTED =
        16 /* the letter is in the mailbox, even if its news was withdrawn */
};

#define BLOB_RETURNED 1u /* the letter `returned` is on its way */
#define BLOB_IDLE 2u     /* in store->idle: no letter is needed */
#define BLOB_REF 4u

struct blob {
    struct store *store;
    struct hash hash;
    uint64_t added_ms;

    /* References in units of BLOB_REF, and two bits. After the last reference is gone
     * the loop may free the handle, but not before the letter `returned` has
     * arrived; so blob_unref() can still send it. */
    atomic_uint refs;
    struct letter returned;
    struct letter news_letter;

    /* the loop's */
    struct list idle;     /* in store->idle */
    struct list stale;    /* in store->stale */
    struct list awaiting; /* struct job of blob_await_step() */
    bool in_table;
    atomic_bool is_leaving; /* a deletion is under way */
    bool is_owned;          /* by documents: the listener does not hear of it */
    atomic_bool is_cached;  /* a by-product: its uses are noted */
    uint64_t
        opened_ms; /* loop's clock: the latest use of a cached blob, until it is closed */
    struct job keep; /* writes the row, flushes: blob_keep.c */
    bool is_kept;    /* `keep` is under way; it has a reference */
    bool is_mended;  /* by mend_start(), or store_verify() will call that */
    atomic_bool may_postpone; /* see blob_postpone_flush() */
    bool want_save;           /* save what is held, to be closed */
    unsigned row_saved;       /* row_version that the database has */
    unsigned held_saved;      /* held_version that it has */
    uint64_t row_held;        /* held bytes by the row */
    uint64_t row_holes;       /* hole_bytes by the row */
    struct row keep_row;      /* being written */
    uint64_t followed_held,
        followed_holes;      /* its share of those in the tally */
    struct ranges keep_held; /* being written, if keep_with_held */
    bool keep_with_held;
    bool keep_was_doubted; /* as is_doubted, when the save began */
    unsigned keep_row_version, keep_held_version;

    /* The kernel reports a failed write-back to only one of several concurrent flushes. */
    pthread_mutex_t flush_lock;
    /* Taken before `lock`. The kernel serializes a file's writers too, but lets them spin. */
    pthread_mutex_t write_lock;

    pthread_mutex_t lock;
    uint64_t size; /* 0 and not complete: unknown */
    bool is_proven;
    bool is_unsure;  /* `held` is not known before a scan */
    bool was_whole;  /* by its row, until it was opened and found unsure */
    bool is_damaged; /* was whole, and has not become so again */
    bool is_flushed;
    uint64_t lost_size;    /* not 0: see blob_open(); the size in the row */
    unsigned news;         /* enum blob_news */
    unsigned row_version;  /* counts changes of size, is_proven, complete */
    unsigned held_version; /* counts changes of held */
    struct ranges held;    /* groups; all, while complete */
    uint64_t held_bytes;
    uint64_t hole_bytes;      /* of held_bytes, those that take no disk space */
    uint64_t expected_space;  /* of blob_expect_space(); 0: unknown */
    struct zero_list zeros;   /* verified since opened; not all need be held */
    bool is_counted;          /* held_bytes - row_held is in held_ahead */
    struct ranges checked;    /* groups hashed since opened */
    struct range checksums;   /* its positions in checksums.c */
    atomic_bool was_reloaded; /* see blob_was_reloaded() */
    struct snapshot snapshot; /* of the file that was checked, when complete */
    uint8_t *small;           /* content of at most one group; else files */
    uint8_t *packed; /* constant: verified content and tree of a packed blob */
    /* Constant: its record in a pack could not be read. That may be the only copy, so the row
     * keeps it until the blob is complete. */
    bool has_unread_record;
    int read_fd;          /* content, read-only; -1 */
    int data_fd, tree_fd; /* for writing; opened when first needed */
    struct mapping *data;
    struct mapping *tree;
    struct mapping *old[8]; /* maps of an earlier claim, still readable */
    size_t old_len;
    struct residency residency;
    uint64_t unsent;     /* bytes written since write-back was last asked for */
    uint64_t unsent_max; /* of a postponed write-back; 0: none */
    atomic_bool is_complete;     /* written under the lock */
    atomic_bool is_unreserved;   /* see blob_set_unreserved() */
    atomic_llong reserved_bytes; /* by unreserved writes, until they are held */
    atomic_bool is_doubted;      /* a flush found no room: blob_keep.c */

    /* read/content_cache.c's; without the lock */
    atomic_bool was_downloaded;
    _Atomic(struct cached_content *) content; /* set at most once */
};

/* ---- state: blob.c ----------------------------------------------------------*/

/* A handle without files or a size, with one reference. ERR_NOMEM. */
ERR_RESULT enum err blob_new(struct store *s, const struct hash *h,
                             struct blob **out);
void blob_free(struct blob *b); /* may be NULL; ignores the references */

/* Send news to the loop. Locked. */
void blob_tell(struct blob *b, enum blob_news news);

/* Locked. */
uint64_t blob_groups(const struct blob *b); /* 0 while the size is unknown */
bool blob_is_small(const struct blob *b);   /* lives in memory */

/* Bytes in these groups. Locked. */
uint64_t blob_bytes_in(const struct blob *b, const struct ranges *groups);

/* Groups are held from now on, or no longer. Locked. */
ERR_RESULT enum err blob_gain(struct blob *b, uint64_t begin, uint64_t end);
void blob_lose(struct blob *b, const struct ranges *bad);

/* ---- opening: blob.c --------------------------------------------------------*/

/* What to do without a row. */
enum blob_create {
    BLOB_FIND,   /* ERR_NOT_FOUND */
    BLOB_CREATE, /* make one */
    BLOB_CACHE   /* make one of a by-product */
};

/* Open the files of a row, on the store thread. When they do not fit the row, the
 * handle is unsure. If the row lists content that the files have lost, the handle has
 * `lost_size` set, and no size or files: the caller must commit blob_record_loss()
 * before blob_shape(), or the empty files would pass for that content after a restart.
 * ERR_NOT_FOUND, ERR_LIMIT, ERR_IO, ERR_NOMEM, ... */
ERR_RESULT enum err blob_open(struct store *s, struct db *db,
                              const struct hash *h, enum blob_create create,
                              struct blob **out);

/* Mark the row as partial with no known groups. On the store thread, in a transaction. */
ERR_RESULT enum err blob_record_loss(const struct blob *b, struct db *db);

/* A handle on files that were just added, all of it checked. */
ERR_RESULT enum err blob_open_added(struct store *s, const struct hash *h,
                                    uint64_t size, uint64_t added_ms,
                                    struct blob **out);

/* Files, or memory, for this size; the maps with them. Locked. */
ERR_RESULT enum err blob_shape(struct blob *b, uint64_t size);

/* Extend a file by a hole, or cut it. ERR_TOO_LARGE, ERR_NO_SPACE, ERR_IO */
ERR_RESULT enum err blob_set_file_len(int fd, uint64_t len);

/* Open the descriptors for writing. Locked. */
ERR_RESULT enum err blob_writable(struct blob *b);

/* ---- filling a partial blob: blob_fill.c --------------------------------------
 *
 * An add brings content for a partial blob. It is written to the blob's own files,
 * so that other users of the handle, readers and writers, are not disturbed: all
 * of them write the same bytes. */

/* Copy what is missing from the files of an add, and flush. In a pool; the
 * add has the gate of the blob. */
ERR_RESULT enum err fill_files(struct blob *b, uint64_t size, int data_fd,
                               int tree_fd);

/* After the row was committed as complete. Loop. */
void fill_done(struct blob *b);

/* An open partial handle gets its content, of at most one group. Loop. */
void blob_fill_small(struct blob *b, const void *bytes, size_t len);

/* ---- the row follows the handle: blob_keep.c. Loop. -----------------------------*/

/* The handle's news_letter has arrived. */
void blob_on_news(struct letter *l);

/* Start the next step that is due: write the row, flush, save, or evict pages. */
void blob_keep(struct blob *b);

/* Are all groups, the tree, the directory entries and the row on the disk? */
bool blob_is_durable(struct blob *b);

/* Start the next step towards a durable blob without delay, and run `next` with its result. The
 * caller has a reference, and `j` waits at no gate.
 *   ERR_NOT_FOUND  the blob is partial or was deleted */
void blob_await_step(struct blob *b, struct job *j, job_fn *next);

/* Is the blob unflushed because a flush has failed? */
bool blob_has_failed_flush(struct blob *b);

/* [any but the loop] Call this before verifying and cloning groups of `b`. A clone shares the
 * blocks on the device, not the cached pages that were verified. ERR_NO_SPACE, ERR_IO */
ERR_RESULT enum err blob_prepare_clone(struct blob *b);

/* [any but the loop, with flush_lock] Flush the files and their directory. ERR_NO_SPACE, ERR_IO */
ERR_RESULT enum err blob_sync(struct blob *b);

/* The handle has no user any more. Eviction sees only rows, so the row of a partial blob must now
 * show its held bytes. */
void blob_keep_idle(struct blob *b);

/* ---- blobs of at most one group, with content in the database: blob_small.c ------*/

enum row_change { ROW_SAME, ROW_MADE, ROW_FILLED };

struct small {
    struct hash hash;
    const void *bytes;
    size_t len;
    int64_t location; /* not 0: the bytes are in a pack, and replace others */
    enum row_owner owner;   /* of a new row; then, that of the row */
    uint64_t used_ms;       /* of a new row */
    bool is_value;          /* of a document */
    bool is_system;         /* see STORE_SYSTEM_RESERVE */
    enum row_change change; /* the result */
};

/* Store content, unless the row has it. On the store thread, in a transaction. */
ERR_RESULT enum err small_put_row(struct db *db, struct small *sm);

/* After the commit: update an open handle, and notify the listener. Loop. */
void small_announce(struct store *s, const struct small *sm);

/* ---- checking: blob_check.c -------------------------------------------------*/

/* All zeros when there is no such file. */
void snapshot_take(int fd, struct snapshot *out);

/* Delete `path`, which may be another link to the data file. The checked groups stay checked. Not
 * on the loop. */
void blob_unlink_alias(struct blob *b, const char *path);

/* Read the groups first .. first + n and find the valid ones; holes, and the rest of a
 * short file, count as zeros. Any thread. */
ERR_RESULT enum err blob_scan(struct blob *b, uint64_t first, uint64_t n,
                              struct ranges *valid);

/* The same for the data on the device (base/device.h). Call blob_evict() for the tree first. */
ERR_RESULT enum err blob_scan_device(struct blob *b, uint64_t first, uint64_t n,
                                     struct ranges *valid);

/* Drop `n` groups of the data, or `n` parents of the tree, from the handle's map, so that a read of
 * the device can evict them. This causes no I/O. Any thread. */
void blob_release_pages(struct blob *b, enum file_kind kind, uint64_t first,
                        uint64_t n);

/* Drop a file from the handle's map and from the page cache. Any thread but the loop. */
void blob_evict(struct blob *b, enum file_kind kind);

/* blob_scan() for the bytes that the file of another blob has at these places. It saves the
 * checksums of the valid groups for `b`. */
ERR_RESULT enum err blob_scan_other(struct blob *b, struct blob *other,
                                    uint64_t first, uint64_t n,
                                    struct ranges *valid);

/* After a scan of the whole: the valid groups are held. Takes the set. */
void blob_settle(struct blob *b, struct ranges *valid);

/* Drop those groups of `before`, the ones held when a scan began, that it did
 * not find valid; returns how many bytes those are. */
ERR_RESULT enum err blob_compare(struct blob *b, const struct ranges *before,
                                 const struct ranges *valid,
                                 uint64_t *bad_bytes);

/* A scan of a whole blob against its tree, piece by piece on the workers, so that
 * other work has its turn in between. `done` runs on the loop with the result in
 * sc->job.err: ERR_OK, ERR_CLOSED (the store closes), ERR_NOMEM. */
struct scan;
typedef void scan_fn(struct scan *sc);

struct scan {
    struct job job;
    scan_fn *done;
    struct blob *blob; /* borrowed */
    uint64_t at, groups;
    struct ranges valid;
    struct ranges before; /* held when the piece was begun */
    uint64_t checked_bytes, bad_bytes;
    const atomic_bool *is_cancelled; /* see store_verify_until(); may be NULL */
};

/* Find the valid groups of a handle that has no other user. They are in sc->valid,
 * which the caller clears. Loop. */
void scan_find(struct scan *sc, struct store *s, struct blob *b, scan_fn *done);

/* The content of a blob may be right and its tree wrong: then the content still
 * hashes to the name of the blob, and a new tree is made from it. Reads all of it
 * once. `b` is borrowed until `done`, which runs on the loop, later. Afterwards all
 * groups are valid, or nothing is changed. After ERR_NOMEM `done` will not run. */
typedef void heal_fn(bool is_healed, void *arg);
ERR_RESULT enum err heal_start(struct store *s, struct blob *b, heal_fn *done,
                               void *arg);

/* Mend a blob that was whole and has lost groups to damage:
 *
 *     read the missing groups again, and the tree above them
 *     -> the tree is wrong: heal_start()
 *     -> the content is wrong, or both: store_on_lost() reports the blob
 *
 * Takes its own reference. `done` may be NULL; it runs once, later. false: the blob
 * is being mended already, and `done` will not run. Loop. */
typedef void mend_fn(void *arg);
bool mend_start(struct blob *b, mend_fn *done, void *arg);

/* ---- zeros: sparse/blob_zeros.c. Any thread. ------------------------------------*/

/* These groups are verified to be zeros. */
void blob_note_zeros(struct blob *b, const struct zero_list *zeros);

/* blob_hole_groups() for the data file of a blob that is not open. */
ERR_RESULT enum err find_hole_groups(int fd, uint64_t size, uint64_t begin,
                                     uint64_t end, struct ranges *out);

/* The groups [begin, end) are held now: free the stored parents of the subtrees of
 * zeros that they complete. */
void blob_trim_tree(struct blob *b, uint64_t begin, uint64_t end);

/* Returns how many of the `held` bytes in a data file of `size` bytes take no disk
 * space. */
uint64_t measure_holes(int fd, uint64_t held, uint64_t size);

/* The same for a handle. Locked. */
uint64_t blob_measure_holes(const struct blob *b);

/* [any] Release the space that unreserved writes have reserved for themselves. */
void blob_release_writes(struct blob *b);

/* ---- the table of open handles: store.c. Loop. ------------------------------------*/

/* A new reference on a handle in the table, or NULL. Other threads use
 * store_peek_complete(). */
struct blob *table_take(struct store *s, const struct hash *h);
/* The same for a known handle, even if it has no reference. */
struct blob *table_hold(struct blob *b);
/* As table_take(), but without a reference, and also while a deletion is under way. */
struct blob *table_peek(struct store *s, const struct hash *h);

/* ERR_NOMEM: the handle stays the caller's. */
ERR_RESULT enum err table_add(struct store *s, struct blob *b);
/* Remove a handle from the table; it is freed after its last reference. */
void table_detach(struct blob *b);

/* The blob, if it is open, no longer belongs to documents alone. */
void table_keep(struct store *s, const struct hash *h);
/* It has become a by-product. */
void table_release(struct store *s, const struct hash *h);

/* Has the handle users other than the store itself? */
bool table_is_used(const struct blob *b);

/* The handle's letter `returned` has arrived. */
void blob_on_returned(struct letter *l);

/* [any] Copy the bytes [begin, end) to the same offset of another file, which shares their blocks if
 * the file system can. Holes stay holes. ERR_TRUNCATED, and errors as of io_write_at(). */
ERR_RESULT enum err blob_copy_range(int from, int to, uint64_t begin,
                                    uint64_t end);

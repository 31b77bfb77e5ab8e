/* The list of files on disk, and the content that this node keeps for it.
 *
 *     entries  the newest known entry of each name; the same on all full members
 *     rows     for some of the names, the one version whose content this node keeps
 *     former   the versions that have ended within FILE_FORMER_MS; their content is evicted last
 *
 * A list belongs to one *home*, which stands for the node's cluster. Each change names the home that its
 * caller assumes, and fails with ERR_CLOSED if the list has moved since.
 *
 * Thread: the loop, unless a function is marked. A callback runs once, and inside the call only if
 * memory runs out. A request is borrowed until then. The errors include those of store_step(). */
#pragma once

#include "store/file_list/file_entry.h"
#include "store/store.h"

#define FILE_FORMER_MS (UINT64_C(7) * 86400 * 1000)

struct file_totals {
    int64_t home;       /* 0: the list has none yet */
    struct hash digest; /* the XOR of the marks of all entries */
    uint64_t names;     /* entries that are not tombstones */
    uint64_t rows;
    uint64_t newest; /* no entry has a higher version */
};
/* [any] The totals include every change whose callback has run. */
struct file_totals store_files_totals(struct store *s);

/* ---- selecting (select.c) -----------------------------------------------------*/

#define FILE_PAGE_MAX 1000 /* names */
#define FILE_TEXT_MAX 255  /* bytes */
/* A position in the order of names need not be a name itself. */
#define FILE_POSITION_SIZE (FILE_NAME_SIZE + 1)
#define FILE_SELECTION_MAX (1u << 20) /* bytes of the entries of a selection */

struct file_selector {
    /* 0: select the entries of `name`, and of each name that it is below. Otherwise, select a page of
     * the names that begin with `name`. The page has at most this many, not counting tombstones. */
    size_t limit;
    /* Of the names with the same file_level_len(), the page has only one that is not a tombstone. */
    bool is_level;
    char name[FILE_NAME_SIZE];
    char from[FILE_POSITION_SIZE]; /* the page begins at this position */
    char text[FILE_TEXT_MAX +
              1]; /* the rest of each name contains it, in any case */
};

struct file_selection {
    struct buf entries; /* in the order of names, with tombstones */
    /* The page covers the names before this position, which is after `from`; "": it covers all. */
    char end[FILE_POSITION_SIZE];
};
void file_selection_init(struct file_selection *s); /* [any] */

/* [any] If `name` has a slash after its first `prefix_len` bytes, return its length up to and including
 * that slash. Otherwise, return 0. */
size_t file_level_len(const char *name, size_t prefix_len);
/* [any] The position at which a page continues after a name that is not deleted. */
void file_position_after(const struct file_selector *s, const char *name,
                         char out[static FILE_POSITION_SIZE]);

struct file_select {
    const struct file_selector *selectors;
    struct file_selection *selections; /* initialized; one for each selector */
    size_t len;                        /* at least 1 */
    size_t answered; /* result: at least 1; the rest would have cost too much */
};
/* Select from a state that includes every acknowledged change, without waiting for a commit. */
void store_files_select(struct store *s, struct file_select *request,
                        store_done_fn *done, void *arg);

/* ---- changing (change.c) --------------------------------------------------------*/

struct file_merge {
    int64_t home;
    struct node_id self;
    struct slice entries; /* of other members; well-formed */
    /* The results. The caller clears both buffers, also after an error. */
    struct buf stored; /* the entries that were newer than the local ones */
    struct buf
        displaced; /* imports of this node that have lost; they are blobs now */
    size_t refused; /* too far ahead of the clock, or the disk is full */
};
/* Store the newer entries. A tombstone releases the row of its name. */
void store_files_merge(struct store *s, struct file_merge *m,
                       store_done_fn *done, void *arg);

struct file_put {
    int64_t home;
    /* A tombstone, or complete local content. If `version` is 0, the write sets it and `time_ms`.
     * Otherwise the write is an import, which fails with ERR_EXISTS unless it is the newest entry, and
     * ignores folders and tags. Its content may be damaged, but must not be new. */
    struct file_entry entry;
    /* The name's newest entry on the other members; it counts even if the store could not take it.
     * May be NULL. */
    const struct file_entry *seen;
    /* Runs on the store thread, in the transaction of the write, which fails with its error.
     * `current` is NULL if the name has no entry, or a tombstone. May be NULL. */
    enum err (*test)(const struct file_entry *current, void *arg);
    void *test_arg;
    /* The write follows this tag of the entry's name, and fails with ERR_MISMATCH if the tag has changed
     * meanwhile. May be NULL. */
    const struct store_tag *tag;
    bool
        keeps_tag; /* otherwise, a user's tag of that name is moved or removed */
    /* Result: the entry that was current; a tombstone if there was none. After ERR_CONFLICT, the entry
     * that is in the way. */
    struct file_entry previous;
};
/* Write an entry and its row in one commit, once the content is on disk.
 *   ERR_CONFLICT   the name is inside a folder, or it would be a folder above other names
 *   ERR_NOT_FOUND  there is nothing to delete, or the content is not complete */
void store_files_write(struct store *s, struct file_put *w, store_done_fn *done,
                       void *arg);

/* Make `entry` the row of its name, once its content is on disk. An earlier row is released.
 *   ERR_MISMATCH   `entry` is not current
 *   ERR_NOT_FOUND  the content is not complete */
void store_files_keep(struct store *s, int64_t home,
                      const struct file_entry *entry, store_done_fn *done,
                      void *arg);

/* Release the name's row, whichever version it holds, because other members have confirmed `entry`.
 *   ERR_MISMATCH   `entry` is not current */
void store_files_release(struct store *s, int64_t home,
                         const struct file_entry *entry, store_done_fn *done,
                         void *arg);

/* ---- the whole list (upkeep.c) ---------------------------------------------------*/

enum file_move {
    FILE_MOVE_ALL,     /* the list stays as it is */
    FILE_MOVE_ROWS,    /* the rows become the list */
    FILE_MOVE_IMPORTS, /* likewise, with the rank of an import by `self` */
    FILE_MOVE_BLOBS    /* the rows become blobs, and the list is empty */
};
/* Give the list another home, in one commit. No content becomes evictable. `self` is copied. */
void store_files_move(struct store *s, int64_t home, enum file_move how,
                      const struct node_id *self, store_done_fn *done,
                      void *arg);

/* Give the rank of an import to each entry that is too far ahead of the clock. With the present time
 * instead, such an entry could replace a later write. */
void store_files_demote(struct store *s, store_done_fn *done, void *arg);

/* Forget the former versions whose time is over. ERR_AGAIN: there are more of them. */
void store_files_expire(struct store *s, store_done_fn *done, void *arg);

/* ---- within a step of store_step() (tables.c) -------------------------------------*/

/* [store thread] Both fail with ERR_NOT_FOUND. An entry may be a tombstone. */
ERR_RESULT enum err file_entries_get(struct db *db, const char *name,
                                     struct file_entry *out);
ERR_RESULT enum err file_rows_get(struct db *db, const char *name,
                                  struct file_entry *out);

/* [store thread] ERR_NOT_FOUND unless a current or former version is a folder with this hash. */
ERR_RESULT enum err file_find_folder(struct db *db, const struct hash *h);

/* Receives the entries of a walk. An error ends the walk, and is its result. */
typedef enum err file_walk_fn(const struct file_entry *e, void *arg);
/* [store thread] The rows from this position on, or with this hash, in the order of names. */
ERR_RESULT enum err file_rows_walk(struct db *db, const char *from,
                                   file_walk_fn *fn, void *arg);
ERR_RESULT enum err file_rows_walk_hash(struct db *db, const struct hash *h,
                                        file_walk_fn *fn, void *arg);

/* [store thread] The former versions by name, the newest first. The walk begins with the versions of
 * `name` that are below `version`, which is at most INT64_MAX. `ended_ms` is by this node's wall clock. */
typedef enum err file_former_fn(const struct file_entry *e, uint64_t ended_ms,
                                void *arg);
ERR_RESULT enum err file_former_walk(struct db *db, const char *name,
                                     uint64_t version, file_former_fn *fn,
                                     void *arg);

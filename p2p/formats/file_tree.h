/* Writes a received manifest (manifest.h) to disk as files and folders.
 *
 * Thread: a single one, except for the functions that write a file. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "formats/manifest.h"

/* Called for each path that is left out or cannot be read, with the reason.
 * Neither string is escaped for a terminal. */
typedef void tree_note_fn(void *arg, const char *path, const char *why);

#define TREE_SIZE_UNKNOWN UINT64_MAX /* allowed as an entry's size */

/* Write all bytes of entry `i` to `fd`. `arg` is the argument of
 * tree_writer_fetch(). ERR_OK is accepted only if the file then has the entry's
 * size. */
typedef enum err tree_fetch_fn(void *arg, size_t i, int fd, struct errmsg *em);

/* Does `fd`, a file of the right size, have the content of entry `i`? */
typedef enum err tree_compare_fn(void *arg, size_t i, int fd, bool *is_same_out,
                                 struct errmsg *em);

struct stat;

/* Is the regular file with this status known to have the content of entry `i`? If so, the file is
 * not opened. */
typedef bool tree_recall_fn(void *arg, size_t i, const struct stat *st);

/* Entry `i` was written and has this status. Every later write changes the modification time, even
 * one in the same tick of the clock. Not called if the writer cannot ensure that. */
typedef void tree_written_fn(void *arg, size_t i, const struct stat *st);

struct tree_config {
    const char *target;             /* folder; created if its parent exists */
    struct manifest_entry *entries; /* borrowed; their faults are set */
    size_t len;
    /* Replace files and links that are different, and set the modes of files and
     * folders that exist. */
    bool force;
    bool
        keeps_modes; /* the sender stored none, so existing files keep theirs */
    /* Permission bits that no entry gets, as with umask(2). */
    unsigned mode_mask;
    /* Create links with any valid target. They are still never followed. */
    bool allows_outside_links;
    /* Only compare, and change nothing. tree_writer_open() then also compares the links, and
     * only tree_writer_close() may follow. */
    bool is_dry_run;
    /* If not 0, an update of a few files that replaces at least this many bytes may flush each file
     * separately, so that it does not wait for what other programs write meanwhile.
     * tree_writer_link() must then not be used. */
    uint64_t flush_each_bytes;
    bool is_one_large_file; /* the same, even if it replaces nothing */
    const bool *absent;     /* NULL, or per entry: treat its path as free */
    const bool *excluded;   /* NULL, or per entry: leave its path as it is */
    tree_fetch_fn *fetch;
    tree_compare_fn *compare;
    tree_note_fn *note;
    tree_recall_fn *recall;   /* may be NULL */
    tree_written_fn *written; /* may be NULL; runs on the writing thread */
    void *arg;                /* of all functions but `fetch` */
};

enum tree_state {
    TREE_WANTED,
    TREE_SAME,
    TREE_WRITTEN,
    TREE_LEFT_OUT,
    TREE_EXCLUDED,
    TREE_STATES
};

/* Changes that the states do not show. */
enum tree_change { TREE_NO_CHANGE, TREE_NEW_FOLDER, TREE_NEW_METADATA };

/* Writes a manifest below a folder and never outside it. No symbolic link is
 * followed, whether it already exists or comes from the manifest.
 *
 *     tree_writer_open(&w, &config, em);     compare with the existing files
 *     for each i with tree_writer_wants(&w, i):
 *         tree_writer_fetch(&w, i, arg, em);
 *     tree_writer_finish(&w, em);            links, modes of folders
 *     tree_writer_close(&w);                 in any case
 *
 * A file has the temporary name ".NAME.firn-part" until it is complete. A new
 * folder directly below the target has such a name until tree_writer_finish().
 * After an interruption the same calls resume: complete files are kept, and
 * partial files are written again.
 *
 * A replacement gets the owner and group of the old file, where that is permitted. An entry with
 * several hard links is replaced even if only its mode or time changes.
 *
 * An entry that cannot be written is skipped with a note, and the others are
 * written. This applies to invalid entries, conflicts with existing files,
 * links that leave the folder, entries that the file system refuses, and
 * entries in read-only folders. */
struct tree_writer {
    struct tree_config config;
    enum tree_state *states; /* of each entry */
    size_t count
        [TREE_STATES]; /* entries in each state; folders count only if skipped */
    uint64_t wanted;   /* bytes of the files in state TREE_WANTED */
    size_t different;  /* left out, but `force` would replace them */
    enum tree_change *changes; /* of each entry */
    size_t new_folders;        /* folders of the list that did not exist */
    size_t
        updated_files; /* entries in TREE_SAME that get another mode or time */
    size_t updated_folders;  /* existing folders that do */
    int root;                /* the target */
    pthread_mutex_t lock;    /* for `states` and the counters above */
    uint64_t replaced;       /* bytes of the files that `force` replaces */
    bool *replaces;          /* for each entry: may modify what exists */
    bool has_old_top;        /* files go into a folder that existed */
    bool flushes_each;       /* see tree_config.flush_each_bytes */
    atomic_bool needs_parts; /* files without a name fail or are slow */
    pthread_rwlock_t turn;   /* shared by threads that write a file */
};

/* Make the folders of the list and compare the files that exist. Links are
 * TREE_WANTED until tree_writer_finish().
 *   ERR_NOMEM, ERR_ACCESS, ERR_IO, ...  or the error of `compare`
 * On failure there is nothing to close. */
ERR_RESULT enum err tree_writer_open(struct tree_writer *w,
                                     const struct tree_config *config,
                                     struct errmsg *em);

/* Is entry `i` a file whose bytes are missing? */
bool tree_writer_wants(const struct tree_writer *w, size_t i);

/* Write a wanted file. Files may be written in any order and by several
 * threads, which then also call `note`. Returns ERR_OK also if the file was
 * skipped.
 *   ERR_BUSY       another process is writing the same file
 *   ERR_TRUNCATED  the size that `fetch` wrote differs from the entry's
 *   ERR_NO_SPACE, ERR_ACCESS, ERR_IO, ...  or the error of `fetch` */
ERR_RESULT enum err tree_writer_fetch(struct tree_writer *w, size_t i,
                                      void *arg, struct errmsg *em);

/* The open folder of the latest file, which saves resolving the path again for
 * the next file in that folder. It starts zeroed and belongs to one thread. */
struct tree_cursor {
    bool is_set;
    struct slice path; /* borrowed from an entry */
    int fd;            /* or -1 */
    int errnum;        /* why `fd` is -1 */
};

/* tree_writer_fetch() for a thread that writes many files in a row. */
ERR_RESULT enum err tree_writer_fetch_at(struct tree_writer *w,
                                         struct tree_cursor *cursor, size_t i,
                                         void *arg, struct errmsg *em);
void tree_cursor_clear(struct tree_cursor *cursor);

/* tree_writer_fetch_at() for content that is in memory. A new file then needs no temporary name,
 * which is faster. `fetch` may be called twice. */
ERR_RESULT enum err tree_writer_put(struct tree_writer *w,
                                    struct tree_cursor *cursor, size_t i,
                                    void *arg, struct errmsg *em);

/* Flush what has been written so far, so that tree_writer_finish() has less to wait for.
 * ERR_NO_SPACE, ERR_IO. Thread: any. */
ERR_RESULT enum err tree_writer_flush(const struct tree_writer *w,
                                      struct errmsg *em);

/* Make a wanted file a hard link to the open file `fd`, whose content and mode the caller has checked.
 * After a failure, the file remains wanted. */
bool tree_writer_link(struct tree_writer *w, struct tree_cursor *cursor,
                      size_t i, int fd);

/* Create the links ahead of tree_writer_finish(), and ensure that all files and links are on disk. */
ERR_RESULT enum err tree_writer_settle(struct tree_writer *w,
                                       struct errmsg *em);

/* Create the links, set the modes and times of the folders, flush everything to
 * disk, and give new folders their final names. */
ERR_RESULT enum err tree_writer_finish(struct tree_writer *w,
                                       struct errmsg *em);
void tree_writer_close(struct tree_writer *w);

/* Set the modification time of the regular file that `path` leads to, if the time
 * is known and the file system keeps times. Thread: any. */
void tree_set_time(const char *path, const struct manifest_time *mtime);

/* Bytes that this process can still write to the file system of `fd`; UINT64_MAX
 * if the file system does not report them. Thread: any. */
uint64_t tree_free_bytes(int fd);

/* Open the folder `top` directly below the target `root`, also if it still has its temporary name.
 * A symbolic link is not followed. Returns -1 and sets errno on failure. */
int tree_open_top(int root, const struct slice *top);

/* Remove the incomplete file `part`. Returns false and sets errno on failure; EWOULDBLOCK means
 * that another process is writing it. */
bool tree_remove_part(int folder, const char *part);

/* True if this is the temporary name of an incomplete file. */
bool tree_is_part(const char *name, size_t len);

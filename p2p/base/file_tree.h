/* A received list (manifest.h) as files and folders.
 *
 * Thread: one, but for tree_writer_fetch(). */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/manifest.h"

/* Called for each path that is left out or cannot be read, with the reason.
 * Neither is cleaned for a terminal. */
typedef void tree_note_fn(void *arg, const char *path, const char *why);

#define TREE_SIZE_UNKNOWN UINT64_MAX /* an entry's size may be this */

/* Write all bytes of entry `i` to `fd`. `arg` is that of tree_writer_fetch().
 * What it returns ends the entry; ERR_OK is believed when the file has the
 * entry's size. */
typedef enum err tree_fetch_fn(void *arg, size_t i, int fd, struct errmsg *em);

/* Does `fd`, a file of the right size, have the content of entry `i`? */
typedef enum err tree_compare_fn(void *arg, size_t i, int fd, bool *is_same_out,
                                 struct errmsg *em);

struct tree_config {
    const char *target; /* folder; made when only its last part is missing */
    struct manifest_entry *entries; /* borrowed; their faults are set */
    size_t len;
    /* Replace files and links that are different, and set the modes of files and
     * folders that exist. */
    bool force;
    /* For a list of an untrusted sender: */
    unsigned
        mode_mask;    /* permission bits that no entry gets, as with umask(2) */
    bool keeps_times; /* what exists keeps its time without `force` */
    bool confines_links; /* a link may not leave the top folder that holds it */
    tree_fetch_fn *fetch;
    tree_compare_fn *compare;
    tree_note_fn *note;
    void *arg; /* of `compare` and `note` */
};

enum tree_state { TREE_WANTED, TREE_SAME, TREE_WRITTEN, TREE_LEFT_OUT };

/* Writes a list below a folder, and nothing outside of it: no link is followed on
 * the way, neither one that is there nor one from the list.
 *
 *     tree_writer_open(&w, &config, em);     what is there, what is wanted?
 *     for each i with tree_writer_wants(&w, i):
 *         tree_writer_fetch(&w, i, arg, em);
 *     tree_writer_finish(&w, em);            links, modes of folders
 *     tree_writer_close(&w);                 in any case
 *
 * A file has the name ".NAME.firn-part" until it is whole, and so has a new folder
 * directly below the target until tree_writer_finish(). After an interruption the
 * same calls continue: whole files are kept, and the part of a file that was left
 * is removed and written again.
 *
 * An entry that cannot be written is left out with a note, and the others are
 * written: one with a fault, one in whose place something different is, a link
 * that leads out of the folder, one whose name, kind or size the file system
 * refuses, one in a folder that is not writable. */
struct tree_writer {
    struct tree_config config;
    enum tree_state *states; /* of each entry */
    size_t count[4];         /* files and links in each state; of folders those
                              * that are left out */
    uint64_t wanted;         /* bytes of the files in state TREE_WANTED */
    size_t different;        /* left out, but `force` would replace them */
    int root;                /* the target */
    pthread_mutex_t lock;    /* for `states` and the counters above */
    uint64_t replaced;       /* bytes of the files that `force` replaces */
    bool *replaces;          /* of each entry: it may replace what is there;
                              * of a folder: its mode may be set */
    pthread_rwlock_t turn;   /* shared by threads that write a file */
};

/* Make the folders of the list and compare the files that exist. Links are
 * TREE_WANTED until tree_writer_finish().
 *   ERR_NOMEM, ERR_ACCESS, ERR_IO, ...  and what `compare` returned
 * On failure there is nothing to close. */
ERR_RESULT enum err tree_writer_open(struct tree_writer *w,
                                     const struct tree_config *config,
                                     struct errmsg *em);

/* Is entry `i` a file whose bytes are missing? */
bool tree_writer_wants(const struct tree_writer *w, size_t i);

/* Write such a file; any order will do, and several threads may write different
 * ones; `note` is then called there. ERR_OK also when it was left out.
 *   ERR_BUSY       another process writes the same file
 *   ERR_TRUNCATED  `fetch` wrote another number of bytes than the entry has
 *   ERR_NO_SPACE, ERR_ACCESS, ERR_IO, ...  and what `fetch` returned */
ERR_RESULT enum err tree_writer_fetch(struct tree_writer *w, size_t i,
                                      void *arg, struct errmsg *em);

/* Make the links, set the modes and times of the folders, flush all to the disk,
 * give new folders their names. */
ERR_RESULT enum err tree_writer_finish(struct tree_writer *w,
                                       struct errmsg *em);
void tree_writer_close(struct tree_writer *w);

/* Set the modification time of the regular file that `path` leads to, if the time
 * is known and the file system keeps times. Thread: any. */
void tree_set_time(const char *path, const struct manifest_time *mtime);

/* Bytes that this process can still write to the file system of `fd`; UINT64_MAX
 * if the file system does not report them. Thread: any. */
uint64_t tree_free_bytes(int fd);

/* Is this the name of a file that is not whole yet? */
bool tree_is_part(const char *name, size_t len);

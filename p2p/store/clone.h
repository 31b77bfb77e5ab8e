/* Copying one file of a data directory, for a backup or a restore.
 *
 * Files are copied as a reflink, as a hard link, or byte by byte. A reflink shares the
 * bytes until one side is written; a hard link shares the file. Which of them works is
 * tried once. Holes stay holes.
 *
 * Thread: any; blocks. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#include "base/err.h"

/* The end of a copy's temporary name. No file of a data directory has it. */
#define CLONE_TEMP_SUFFIX ".copy"

struct cloner {
    bool (*is_stopped)(void *arg); /* called every few MiB */
    /* Unless NULL: called with each complete copy before it gets its name. An error discards it. */
    enum err (*on_copied)(void *arg, int fd);
    void *arg;
    /* As root, each copy gets this owner. Borrowed. */
    const struct stat *owner;

    /* A copy with a ctime in this range is from a backup that did not finish. Nanoseconds. */
    int64_t finished_ns, started_ns;
    bool no_reflinks; /* tried, and not possible */
    bool no_links;

    uint64_t copied_bytes; /* that take up new space */
};

enum clone_kind {
    CLONE_IMMUTABLE, /* never written again: may be a hard link */
    CLONE_CHANGING
};

/* Copy `name` from the directory `from` to `to`, with its times and the mode 0600.
 * An existing copy with the same size and time is kept. The name appears, or is
 * replaced, when the copy is whole. Nothing is flushed.
 *   ERR_NOT_FOUND  there is no such file
 *   ERR_CANCELLED  is_stopped() */
ERR_RESULT enum err clone_file(struct cloner *c, int from, int to,
                               const char *name, enum clone_kind kind);

/* Give a file that root has created the owner in `like`, so that a node without root can use the
 * backup. `name` is "" for `at` itself. The file keeps its owner if the file system forbids the change,
 * as NFS does with root_squash, or does not know the user. Returns false, with errno, after another error. */
bool clone_owner(int at, const char *name, const struct stat *like);

/* Are these the same file, or files with the same size and modification time? */
bool clone_is_same(const struct stat *a, const struct stat *b);

/* Note when the last complete backup into the directory `to` has ended. */
void clone_find_unfinished(struct cloner *c, int to);
/* Was `copy` written after that time, by a backup that did not finish? */
bool clone_is_unfinished(const struct cloner *c, const struct stat *copy);

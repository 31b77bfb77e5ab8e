/* Counts the properties of local files that a collection does not carry, for one note.
 *
 * Thread: main. */
#pragma once

#include <stddef.h>
#include <sys/stat.h>

#include "base/err.h"

struct cli;
struct linked_inode;

enum uncarried_kind {
    UNCARRIED_HARD_LINK,
    UNCARRIED_SET_ID,
    UNCARRIED_STICKY,
    UNCARRIED_CAPABILITY,
    UNCARRIED_ACL,
    UNCARRIED_ATTRIBUTE,
    UNCARRIED_KINDS
};

/* It starts zeroed. */
struct uncarried {
    size_t counts[UNCARRIED_KINDS];
    struct linked_inode *linked; /* one for each name of a file with several */
    size_t len, cap;
    struct errmsg sticky; /* the first folders with the sticky bit */
};

/* Count what the status shows, and the extended attributes of a folder. */
void uncarried_add(struct uncarried *u, const char *path,
                   const struct stat *st);

/* Count the extended attributes of a file, which costs a system call. */
void uncarried_add_attributes(struct uncarried *u, const char *path);

/* Print the note, if there is anything to report. */
void uncarried_note(struct uncarried *u, const struct cli *c);
void uncarried_clear(struct uncarried *u);

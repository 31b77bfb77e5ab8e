/* The paths that `firn get` leaves as they are: those of --exclude, and those that the sender skipped.
 *
 * Thread: main. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"
#include "cli/util/exclude.h"
#include "formats/collection.h"

struct cli;
struct file_list;
struct get_root;
struct opts;

struct protection {
    const struct opts *opts;     /* borrowed */
    const char *target;          /* borrowed */
    const struct get_root *root; /* borrowed; set with `sent` */
    bool *excluded;              /* per entry of the list; NULL without rules */
    struct exclude_list excludes;
    char real_target[PATH_MAX]; /* "" if it does not exist */
    struct buf metadata;        /* of the collection */
    struct collection sent;     /* parsed from `metadata` */
    size_t kept; /* local entries that remain because the sender skipped them */
};

/* The caller always clears `p`. Errors are those of exclude_load() and of both checks in exclude.h. */
ERR_RESULT enum err protection_init(struct protection *p, const struct opts *o,
                                    const char *target,
                                    const struct file_list *list,
                                    struct errmsg *em);

/* Name each pattern that has matched neither an entry of the list nor a local one so far. */
void protection_note_unused(const struct protection *p, const struct cli *c);

/* Read the skipped paths after the caller has filled `metadata`. `files` counts those of the complete
 * collection, of which `root` selects the list. ERR_PARSE, ERR_NOMEM */
ERR_RESULT enum err protection_read_skipped(struct protection *p, size_t files,
                                            const struct get_root *root);

/* As prune_protects_fn. */
bool protection_covers(struct protection *p, const char *path, bool is_folder);

void protection_clear(struct protection *p);

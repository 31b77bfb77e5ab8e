/* The list of local files and folders that a user wants to send.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/util/stamp_file.h"
#include "formats/file_tree.h"
#include "formats/manifest.h"

/* The note for an entry that was listed, but no longer exists when it is read. */
#define TREE_VANISHED "was removed in the meantime"

struct opts;

/* A NUL follows the path and the target of each entry. */
struct tree_list {
    struct manifest_entry *entries; /* in the order of manifest_compare() */
    char **sources;                 /* the local path of each entry */
    struct file_stamp *stamps;      /* of each entry */
    uint64_t listed_ns; /* clock_mono_ns() after the last stamp was taken */
    size_t len;
    size_t files;   /* entries that are files */
    uint64_t bytes; /* total size of the files */
    /* The paths, as in the list, of the unreadable entries. Each ends with a NUL. */
    struct buf skipped;
};

struct cli;
struct exclude_list;
struct uncarried;

struct tree_read_config {
    const struct opts *opts; /* --exclude, --skip-unreadable and --times */
    /* Excludes folders below `paths` by their own name. May be NULL. */
    bool (*skips_folder)(const char *name);
    const struct cli *cli; /* NULL: the caller runs exclude_check() itself */
    struct exclude_list *excludes; /* may be NULL */
    struct uncarried *uncarried;   /* gets each entry; may be NULL */
    tree_note_fn *note;
    void *arg; /* passed to `note` */
};

/* List the files and folders `paths`, each under its last component: "a/photos"
 * becomes "photos", "photos/1.jpg" and so on. A link in `paths` is followed;
 * links inside folders are listed as links. A folder gets its own entry if it
 * is empty, if its mode is not 0755, or with --times.
 *
 * These are skipped with a note: sockets, pipes, devices, partial files of a
 * tree_writer and, with --skip-unreadable, unreadable paths. Excluded paths
 * are neither opened nor reported.
 *   ERR_INVALID   two paths have the same name, one has none ("/"), or a rule is ambiguous or not applied
 *   ERR_NOT_FOUND a path does not exist, or nothing is left to send
 *   ERR_ACCESS    files cannot be read; a note names each
 *   ERR_CONFLICT  paths have a manifest_path_fault(); a note names each
 *   ERR_CANCELLED interrupt_seen()
 *   ERR_NOMEM, ERR_IO, ... */
ERR_RESULT enum err tree_read(const char *const *paths, size_t len,
                              const struct tree_read_config *config,
                              struct tree_list *out, struct errmsg *em);
void tree_list_clear(struct tree_list *l);

/* The list of local files and folders that a user wants to send.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/file_tree.h"
#include "base/manifest.h"

struct opts;

struct tree_list {
    struct manifest_entry *entries; /* in the order of manifest_compare() */
    char **sources;                 /* where each is on this machine */
    size_t len;
    size_t files;   /* entries that are files */
    uint64_t bytes; /* in these files */
};

struct tree_read_config {
    const struct opts *opts; /* --exclude, --skip-unreadable and --times */
    tree_note_fn *note;
    void *arg; /* of `note` */
};

/* Does a pattern of --exclude match? `source` is the path on this machine, and its
 * part from `name_at` on is the path in the list. docs/files.md has the rules. */
bool tree_is_excluded(const struct opts *o, const char *source, size_t name_at,
                      bool is_folder);

/* List the files and folders `paths`, each below its own last part: "a/photos"
 * becomes "photos", "photos/1.jpg", ... A link that the user names is followed;
 * links inside of folders are listed as links, wherever they lead. Folders
 * are listed when they are empty, their mode is not 0755, or with --times.
 *
 * Left out, with a note: sockets, pipes, devices, names with control characters,
 * what an interrupted tree_writer left, and with --skip-unreadable what cannot be
 * read. What is excluded is not opened and gets no note.
 *   ERR_INVALID   two have the same name, or one has none ("/"); `em` names them
 *   ERR_NOT_FOUND one does not exist, or nothing is left to send
 *   ERR_ACCESS    files cannot be read; a note names each
 *   ERR_CANCELLED interrupt_seen()
 *   ERR_NOMEM, ERR_IO, ... */
ERR_RESULT enum err tree_read(const char *const *paths, size_t len,
                              const struct tree_read_config *config,
                              struct tree_list *out, struct errmsg *em);
void tree_list_clear(struct tree_list *l);

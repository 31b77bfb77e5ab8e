/* The part of `firn get` that writes files and folders under their own names.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"

struct cli;
struct get_source;
struct opts;

/* Write files and folders into the current directory. With `to`, a single file
 * gets that name ("-" is standard output) and several files go into that
 * folder. Identical local files are neither fetched nor written, and different
 * ones are replaced only with --force or --delete. Without `to`, a foreign source writes
 * nothing but ./NAME.
 *
 * Errors are those of fetch_run(), tree_writer_fetch() and space_check(), and
 * ERR_CONFLICT if a file was left out or not deleted; a note names each such file. */
ERR_RESULT enum err get_files(struct cli *c, const struct opts *o,
                              const struct get_source *src, const char *to,
                              struct errmsg *em);

/* Returns ERR_INVALID if --delete or --dry-run is given. */
ERR_RESULT enum err get_refuse_folder_options(const struct opts *o,
                                              struct errmsg *em);

/* Fetch the only file of a collection to the node, using --base. The caller
 * releases *transfer, its final state. Returns ERR_INVALID if the collection
 * has several files. */
ERR_RESULT enum err get_only_file(struct cli *c, const struct opts *o,
                                  const struct get_source *src,
                                  json_t **transfer, struct errmsg *em);

/* Returns whether `path` is a folder or a link to one. */
bool get_is_folder(const char *path);

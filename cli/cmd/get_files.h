/* The part of `firn get` that writes files and folders under their own names.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"

struct cli;
struct get_part;
struct get_source;
struct opts;

/* Write files and folders into the current directory. With `to`, a single file
 * gets that name ("-" is standard output) and several files go into that
 * folder. Identical local files are neither fetched nor written, and different
 * ones are replaced only with --force or --delete. Without `to`, a foreign source writes
 * nothing but ./NAME. A folder of the cluster is written as the last segment of its name, unless its
 * entry has a file name, as that of a tag does; it then keeps the paths that were stored.
 *
 * Errors are those of fetch_run(), tree_writer_fetch() and space_check(), and
 * ERR_CONFLICT if a file was left out or not deleted; a note names each such file. */
ERR_RESULT enum err get_files(struct cli *c, const struct opts *o,
                              const struct get_source *src, const char *to,
                              struct errmsg *em);

/* Narrow the cluster's folder `src` to the path `path` inside it. The node fetches only the folder's
 * index for this. A file becomes a source of its own. Otherwise `src->part` is set, which serves one
 * call of get_files(), and which the caller frees.
 *   ERR_NOT_FOUND  the folder has no such path
 *   ERR_INVALID    an option applies only to a complete folder
 * The other errors are those of fetch_run(). */
ERR_RESULT enum err get_select_part(struct cli *c, const struct opts *o,
                                    struct get_source *src, const char *path,
                                    struct errmsg *em);
void get_part_free(struct get_part *part); /* accepts NULL */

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

/* Selects a directory or a file of a stored folder, and gives it the name under which `firn get` writes it.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "formats/manifest.h"

struct file_list;

/* The path `stored` of a collection becomes the top-level entry `local`. A zeroed root changes no path. */
struct get_root {
    char stored[MANIFEST_PATH_MAX + 1]; /* "": the complete collection */
    char local[MANIFEST_PART_MAX + 1];
};

/* Keep only `part` of the complete list `l`, and rename it to `local`, which is a valid top-level name.
 * `part` begins below the list's single top directory, if it has one; "" selects everything.
 *   ERR_NOT_FOUND  the list has no such path
 *   ERR_NOMEM      the caller can only clear the list */
ERR_RESULT enum err get_root_select(struct get_root *root, struct file_list *l,
                                    const char *part, const char *local);

/* The path in the collection that the local `path` stands for. The result is `path` or `buffer`. */
#define GET_ROOT_PATH_SIZE (2 * (MANIFEST_PATH_MAX + 1))
const char *get_root_stored_path(const struct get_root *root, const char *path,
                                 char buffer[static GET_ROOT_PATH_SIZE]);

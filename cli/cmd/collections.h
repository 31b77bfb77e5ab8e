/* Uploading files and folders as a collection.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stddef.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "cli/client/send_files.h"
#include "cli/util/tree_read.h"
#include "cli/util/uncarried.h"

struct exclude_list;

/* It must not move after collection_read(). */
struct collection_upload {
    struct tree_list list;
    struct sent_files sent; /* the hash of each entry, once it is stored */
    struct uncarried uncarried;
    char name[256]; /* "photos", "disk.qcow2, photos", "a, b and 3 more" */
};

/* List the files and folders `paths`. `o` has the options of `firn send`. The caller clears `u`, also
 * after an error. Errors are those of tree_read(). */
ERR_RESULT enum err collection_read(struct cli *c, const struct opts *o,
                                    const char *const *paths, size_t len,
                                    struct exclude_list *excludes,
                                    struct collection_upload *u,
                                    struct errmsg *em);
void collection_upload_clear(struct collection_upload *u);

/* Upload the files, and create a collection from them. Files that the node already has are skipped, so
 * repeating the call resumes an interrupted upload.
 *
 * With `is_kept`, the collection is a blob with a name and with --tag. Otherwise it is a cached file.
 * *out is the node's response, with `hash`, `name`, `files` and `bytes`; the caller releases it. Errors
 * are those of send_files() and api_call(). */
ERR_RESULT enum err collection_store(struct cli *c, const struct opts *o,
                                     struct collection_upload *u, bool is_kept,
                                     json_t **out, struct errmsg *em);

/* After collection_store(), create the cached collection that the top-level folder `top` would have by
 * itself. Any thread may call this with its own `c`. */
ERR_RESULT enum err collection_store_part(struct cli *c,
                                          const struct collection_upload *u,
                                          const char *top, json_t **out,
                                          struct errmsg *em);

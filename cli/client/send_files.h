/* The upload of the files of a folder, for `firn send` and `firn add`.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "crypto/hash.h"

struct cli;
struct stat_cache;
struct tree_list;

/* The caller allocates the arrays, with one element for each entry of `list`. */
struct sent_files {
    const struct tree_list *list;
    struct stat_cache *cache; /* of `list`, for this node; may be NULL */
    bool skips_unreadable;    /* a file that has vanished is always skipped */
    bool checks_known;
    const char *base_name; /* as the `tag` of upload_base_path(); may be NULL */
    char (*hashes)[HASH_TEXT_SIZE];
    enum err *
        failures; /* the read error of a skipped file, or ERR_OK; ERR_CONFLICT: it kept changing */
};

/* Store the files on the node as cached files, and fill the arrays. `label` is
 * that of the progress bar. The message of an error names the file. If the node lacks
 * space, `c->problem` is "no_space".
 *
 * The files that the cache knows are not read. The node is assumed to have them, unless
 * `checks_known` is set; then those that it lacks are read and uploaded. */
ERR_RESULT enum err send_files(struct cli *c, const struct sent_files *sent,
                               const char *label, struct errmsg *em);

/* Lets the node use the files in the target of `firn get` instead of downloading their bytes.
 *
 * A file with wanted content, such as one in a folder that the sender has renamed, is added to the node.
 * So is the older version of a wanted file, which then serves as the base of its transfer. The node
 * hashes what it receives and keeps it as cached files, so a wrong guess or a file that changes
 * meanwhile costs only time.
 *
 * Thread: main, which runs a pool. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"

struct file_list;
struct protection;
struct space;
struct target_hashes;
struct tree_writer;

/* Make the node fetch the file of `entry`, using the blob `base`. Runs on a thread of the pool. */
typedef enum err bases_fetch_fn(void *arg, struct cli *c, size_t entry,
                                const char *base, struct errmsg *em);

struct bases_config {
    struct file_list
        *list; /* `is_held` is set for the files that the node gains */
    const struct tree_writer *writer; /* open; nothing has been written */
    const struct target_hashes *hashes;
    struct protection *protection; /* the node never gets these files */
    struct space *space;           /* open */
    uint64_t total_bytes;          /* of all files of the list; 0: unknown */
    const char *label;             /* of the progress bar */
    bases_fetch_fn *fetch;
    void *arg;
};

/* Does nothing for a node on another machine. A file is skipped if it cannot be read, or if the node
 * refuses it or is short of space. Errors: ERR_NOMEM, ERR_CANCELLED, and those of `fetch`. */
ERR_RESULT enum err bases_use(struct cli *c, const struct bases_config *config,
                              struct errmsg *em);

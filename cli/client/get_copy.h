/* Copies the files of a collection from the node into a tree writer, while the
 * node is still fetching them.
 *
 * Thread: main calls copy_files(), which runs a pool. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/pool.h"
#include "formats/file_tree.h"

struct blob_origin;
struct file_list;

/* Make the node fetch the file of one entry. Runs on a thread of the pool. */
typedef enum err copy_fetch_fn(void *arg, struct cli *c, size_t entry,
                               struct errmsg *em);

struct copy_config {
    const struct file_list *list;
    const struct blob_origin
        *origin; /* NULL, unless the node holds all files of a revision */
    struct tree_writer *writer; /* its `fetch` is copy_fill() */
    const size_t *wanted;       /* indexes of the entries to write */
    size_t len;
    const char *label; /* of the progress bar */
    const uint64_t
        *total; /* bytes for the bar; read after `transfer` has run */
    /* Runs one transfer of all files to its end, on the main thread. If it is NULL,
     * `fetch` is called for each file that the node lacks. */
    pool_main_fn *transfer;
    copy_fetch_fn *fetch;
    /* Nothing is written until this flag is set or `transfer` has succeeded. */
    const atomic_bool *may_write;
    void *arg; /* passed to both functions */
};

tree_fetch_fn copy_fill;

/* Errors are those of tree_writer_fetch(), http_send(), api_problem() and the two
 * functions. The files that are complete by then remain. */
ERR_RESULT enum err copy_files(struct cli *c, const struct copy_config *config,
                               struct errmsg *em);

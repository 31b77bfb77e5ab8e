/* Staged adds: adds that survive the process.
 *
 * A staged add writes to a file that its owner has named, and that only its owner deletes.
 * The file always contains a prefix of the content. store_add_finish() links the file into
 * the store, so the content is written once. store_add_abort() leaves the file in place.
 *
 * The owner must not write to a file after its add was finished, even unsuccessfully,
 * because the file may be a blob by then. It may resume the add to finish it again.
 *
 * Thread: any but the loop, unless a function says otherwise. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "store/store.h"

/* The folder for staged files, relative to the directory of the store. The store neither
 * creates nor reads it. */
#define STAGING_DIR "blobs/uploads"

/* Begin an add that continues after the content of the file `path`, which is created if
 * necessary. Bytes after the first `max_len` are removed from the file. The existing content
 * is hashed by store_add_finish(). Errors as of store_add_begin(). */
ERR_RESULT enum err store_add_resume(struct store *s, const char *path,
                                     uint64_t max_len, struct store_add **out);

/* Write and flush all bytes of a staged add, and set `*len` to their number. The add may continue.
 * On entry, `*len` is the result of the previous save, to which a failed flush truncates the file.
 * Errors as of store_add_write(), including earlier ones. */
ERR_RESULT enum err store_add_save(struct store_add *a, uint64_t *len);

/* Delete the staged file `path` after its add has succeeded. `b` is the resulting blob, or NULL if
 * that is not open. A plain unlink() would change the ctime of the blob's file, and the blob would
 * then be hashed again before it is sent. */
void staging_unlink(struct blob *b, const char *path);

/* [any] Count `bytes` of a staged file without an add against the quota. A negative number
 * releases them. */
void staging_count(struct store *s, int64_t bytes);

/* [loop] Run `step` on one of the store's threads for disk work, and then `done` with its
 * result. ERR_NOMEM: neither will run. */
typedef enum err staging_step_fn(void *arg);
ERR_RESULT enum err staging_run(struct store *s, staging_step_fn *step,
                                store_done_fn *done, void *arg);

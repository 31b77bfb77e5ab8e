/* Compares the files in the target of `firn get` with a list. The hashes of files that were written
 * or read are stored with their stamps (cli/util/stamp_file.h), so the next run reads only the files
 * that were modified since.
 *
 * Thread: main; any thread may call target_hashes_put(), for distinct entries. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/util/stamp_file.h"

struct file_list;

struct target_hashes {
    const struct file_list *list; /* borrowed */
    const char *target;           /* borrowed */
    struct stamp_table stored;    /* by the previous run */
    struct stamp_record *current; /* per entry; zeroed: unknown */
    uint64_t same_bytes;          /* total of the identical files so far */
};

/* With `rereads` (--checksum), nothing is loaded. The caller always clears `t`. ERR_NOMEM */
ERR_RESULT enum err target_hashes_load(struct target_hashes *t,
                                       const struct file_list *list,
                                       const char *target, bool rereads);
void target_hashes_clear(struct target_hashes *t);

/* As tree_recall_fn and tree_written_fn. */
bool target_hashes_recall(struct target_hashes *t, size_t entry,
                          const struct stat *st);
void target_hashes_put(struct target_hashes *t, size_t entry,
                       const struct stat *st);

/* As tree_compare_fn. An unreadable file counts as different. ERR_CANCELLED, ERR_NOMEM */
ERR_RESULT enum err target_hashes_compare(struct target_hashes *t, size_t entry,
                                          int fd, bool *is_same_out);

/* The hash of the file that the wanted `entry` will replace. Returns false if it is unknown or equal, or if
 * that file has at most `min_bytes`. Any thread, until it has written the entry. */
bool target_hashes_replaced(const struct target_hashes *t, size_t entry,
                            uint64_t min_bytes,
                            char out[static HASH_TEXT_SIZE]);

/* Store the hashes for the next run; only target_hashes_clear() may follow. The files must have been
 * flushed, because a power failure could otherwise keep a stamp and lose the content. */
void target_hashes_save(struct target_hashes *t);

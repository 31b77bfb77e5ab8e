/* Stores the files of a tar stream as cached files, which their collection then takes over. Small
 * files are gathered in batches that share a flush.
 *
 * Thread: the functions that return an error wait for the loop, and need a thread that may block.
 * Their errors are those of store_add_write() and store_add_batch(). */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct daemon;
struct tar_files;

/* [any] When the client closes the socket `client_fd`, a long tar_files_end() ends with
 * ERR_CANCELLED. NULL: out of memory. */
struct tar_files *tar_files_new(struct daemon *d, int client_fd);

/* One file, as the callbacks of struct tar_config deliver it. `size` is UINT64_MAX if unknown. */
ERR_RESULT enum err tar_files_begin(struct tar_files *f, uint64_t size);
ERR_RESULT enum err tar_files_write(struct tar_files *f, const void *bytes,
                                    uint64_t len);
ERR_RESULT enum err tar_files_end(struct tar_files *f, struct hash *out);

/* Store the last batch. */
ERR_RESULT enum err tar_files_flush(struct tar_files *f);

/* Delete the files that were new, unless something needs them or has added them again. */
ERR_RESULT enum err tar_files_discard(struct tar_files *f);

/* [any] Leave the files in the store. */
void tar_files_keep(struct tar_files *f);

/* [any] Discards the files in the background, unless they were kept. May be NULL. */
void tar_files_free(struct tar_files *f);

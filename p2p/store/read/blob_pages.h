/* Read-ahead in the mapped tree of a blob. The rest of blob_pages.c is declared in blob.h.
 *
 * Thread: any. */
#pragma once

#include <stdint.h>

struct mapping;

/* Set up the new mapping of the tree file `fd`, for a blob of `size` bytes. */
void advise_tree(const struct mapping *tree, int fd, uint64_t size);

/* The data groups first .. first + n are being scanned, probably before the next ones. */
void prefetch_tree(const uint8_t *outboard, uint64_t size, uint64_t first,
                   uint64_t n);

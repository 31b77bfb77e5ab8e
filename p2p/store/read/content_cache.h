/* Verified copies in memory of short blobs that clients download repeatedly.
 *
 * Reading and checking the file again takes a sixth of the CPU time of such a download. A copy
 * belongs to its handle, so it ends when the store closes that handle. All handles of a process
 * share CONTENT_CACHE_BYTES.
 *
 * Thread: any. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define CONTENT_CACHE_BYTES ((size_t)16 << 20)
#define CONTENT_CACHE_BLOB_MAX ((size_t)256 << 10) /* bytes */

struct blob;

/* The entire content of a complete blob, valid while the caller has a reference. Call this once
 * for each download. It may read the file, but never hashes it.
 * NULL: this is the first download, the blob is too large, the cache is full, or blob_try_read()
 * has failed. */
const uint8_t *content_cache_get(struct blob *b);

/* For blob_free(). */
void content_cache_release(struct blob *b);

/* Returning unused pages to the system. A page has 4 KiB on x86-64, and 4, 16 or 64 KiB on arm64,
 * so no offset in a file is known to begin one.
 *
 * Thread: any. */
#pragma once

#include <stddef.h>

/* Remove all pages that overlap `len` bytes at `at` from the resident memory of the process.
 * They stay in the page cache, and the next access maps them again. The bytes must be part
 * of a mapped file: other memory would lose its content. */
void pages_release(const void *at, size_t len);

#define HEAP_TRIM_MS 20000 /* a suitable interval for heap_trim() */

/* The allocator keeps freed pages that lie between used ones. Without this call, a process would
 * stay as large as it was at its busiest moment. */
void heap_trim(void);

/* Returning unused heap memory to the system.
 *
 * Thread: any. */
#pragma once

#define HEAP_TRIM_MS 20000 /* a suitable interval for heap_trim() */

/* The allocator keeps freed pages that lie between used ones. Without this call, a process would
 * stay as large as it was at its busiest moment. */
void heap_trim(void);

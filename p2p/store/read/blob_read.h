/* Reads that deliver only verified bytes, whatever the device returns.
 *
 * Each read compares its copy with the checksums that blob_check() has saved (checksums.h). After a
 * mismatch or a read error, blob_check() decides whether the group is damaged.
 *
 * Thread: any, but a function that hashes or waits for the disk belongs on a worker. */
#pragma once

#include "store/blob.h"

struct store;

/* Copy `len` held bytes from the offset `at`. After an error, `out` must not be used.
 *   ERR_CORRUPT  a group is damaged or unreadable, and is no longer held
 *   ERR_IO       the device keeps returning different results
 *   ERR_NOMEM */
ERR_RESULT enum err blob_read(struct blob *b, uint64_t at, void *out,
                              size_t len);

/* The same without hashing, for resident groups on the loop. After false, `out` must not be used,
 * and the groups need blob_recheck(). */
bool blob_try_read(struct blob *b, uint64_t at, void *out, size_t len);

/* Has the group a checksum? Cheap. */
bool blob_has_checksum(struct blob *b, uint64_t group);

/* Like blob_check(), with the same errors, but it hashes only the groups that do not match their
 * checksums. Call it just before the bytes are used through blob_data() or blob_fd(). */
ERR_RESULT enum err blob_recheck(struct blob *b, uint64_t begin, uint64_t end);

/* Has blob_load() had to read from the device since the blob was opened? Cheap. */
bool blob_was_reloaded(const struct blob *b);

/* [loop] Read the missing groups of a damaged blob in the background, and hold those that are valid.
 * They were lost to a transient error. */
void store_reread_missing(struct store *s, const struct hash *h);

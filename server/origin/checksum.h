/* The checksums that publishers give for their files: SHA-256 and SHA-512, as a value or
 * in a sums file.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

enum checksum_type { CHECKSUM_NONE, CHECKSUM_SHA256, CHECKSUM_SHA512 };

/* All zeros: no checksum. */
struct checksum {
    enum checksum_type type;
    uint8_t digest[64]; /* SHA-256 leaves the second half zero */
};

bool checksum_equal(const struct checksum *a, const struct checksum *b);

/* Accepts "sha256:HEX", "sha512:HEX" and the digits alone, in either case.
 *   ERR_PARSE  `em` has the valid forms, and does not repeat `text` */
ERR_RESULT enum err checksum_parse(const char *text, struct checksum *out,
                                   struct errmsg *em);

/* "sha256:HEX" or "sha512:HEX" in lower case; "" for CHECKSUM_NONE. */
#define CHECKSUM_TEXT_SIZE 136
void checksum_format(const struct checksum *c,
                     char out[static CHECKSUM_TEXT_SIZE]);

/* Find the checksum of a file in the `len` untrusted bytes of a sums file. `path` is the
 * decoded path of the file's URL. These lines are understood, and others are skipped:
 *
 *     HEX  name          GNU; also with "*name", "./name" or "folder/name"
 *     SHA512 (name) = HEX   BSD, and the variants of OpenSSL
 *     HEX                applies to any name, if the file has no other entry
 *
 * Lines below a comment that names another algorithm, such as "# BLAKE2B HASH", are skipped.
 * If all entries have the same name, they apply to any file. Otherwise the entry that matches
 * the longest end of `path` wins. SHA-512 is preferred to SHA-256. A PGP signature
 * around the lines is ignored. The time is proportional to `len`.
 *   ERR_NOT_FOUND  no entry has this name
 *   ERR_CONFLICT   the best entries differ
 *   ERR_PARSE      there is no entry at all */
ERR_RESULT enum err checksum_find(const char *sums, size_t len,
                                  const char *path, struct checksum *out,
                                  struct errmsg *em);

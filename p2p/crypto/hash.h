/* The name of a blob: the 32-byte BLAKE3 hash of its content. Also the type of
 * every inner value of a hash tree.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define HASH_SIZE 32
#define HASH_TEXT_SIZE 65  /* hex with the NUL */
#define HASH_SHORT_SIZE 11 /* short form with the NUL */

struct hash {
    uint8_t b[HASH_SIZE];
};

/* Hash of the empty blob, which every node holds without storing it. */
extern const struct hash HASH_EMPTY;

bool hash_equal(const struct hash *a, const struct hash *b);
int hash_compare(const struct hash *a, const struct hash *b); /* as memcmp */
int hash_order(const void *a, const void *b); /* for qsort() and bsearch() */
/* For secrets: the time it takes does not depend on what is in them. */
bool hash_equal_secret(const struct hash *a, const struct hash *b);

/* Hash of bytes in memory. For what comes in pieces see tree.h. */
void hash_bytes(const void *bytes, size_t len, struct hash *out);

/* A key for a map in memory, several times as fast as hash_bytes() for a short input. It has 128 bits,
 * and depends on a secret of this process, so a peer cannot cause a collision. Never store or send it. */
void hash_map_key(const void *bytes, size_t len, struct hash *out);

/* 64 lower-case hex digits. */
void hash_format(const struct hash *h, char out[static HASH_TEXT_SIZE]);

/* The first ten hex digits, for logs. */
void hash_format_short(const struct hash *h, char out[static HASH_SHORT_SIZE]);

/* From people: 64 hex digits, or 52 symbols of base32 (a-z2-7, unused bits
 * zero), in either case and as pasted_clean() takes them.
 *   ERR_PARSE  anything else */
ERR_RESULT enum err hash_parse(const char *text, struct hash *out);

/* From programs: the same, but hex in lower case only and no white space, so
 * that a hash has one name among files. */
ERR_RESULT enum err hash_parse_len(const char *text, size_t len,
                                   struct hash *out);

/* The values of the subtrees of 16 MiB of zeros in the first TiB of a blob.
 *
 * They are constants of BLAKE3, and computing them takes minutes. The program
 * therefore contains zero_table.bin, which tests/tools/make_zero_table.c reproduces.
 *
 * Thread: any. */
#pragma once

#include "crypto/hash.h"

#define ZERO_TABLE_GROUPS 1024 /* below each value */
#define ZERO_TABLE_LEN 65536

#pragma GCC visibility push(hidden)
extern const struct hash zero_table[ZERO_TABLE_LEN];
#pragma GCC visibility pop

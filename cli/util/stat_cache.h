/* Remembers the hashes of the files of a tree_list between runs, so that a command reads only the
 * files whose device, inode, size, mtime or ctime has changed. Programs cannot set the ctime, so a
 * restored mtime does not hide a change.
 *
 *     cache = stat_cache_open(list, scope, rereads);
 *     for each file i:
 *         if (!stat_cache_get(cache, i, &hash)) {
 *             open the file, and read it;
 *             stat_cache_confirm(cache, i, fd);
 *             stat_cache_put(cache, i, &hash);
 *         }
 *     stat_cache_close(cache);
 *
 * The cache only saves time, so no function fails: a missing, damaged or unwritable cache knows no
 * files. Every function accepts NULL as such a cache. The cache does not know whether a node still
 * has the content. docs/reference/files.md describes its location and limits.
 *
 * Thread: main opens and closes. Any thread may call the other functions, for distinct entries. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "crypto/hash.h"

struct stat_cache;
struct tree_list;

/* The scope of hashes that this process computes itself. Only these may be signed. */
#define STAT_CACHE_LOCAL ""

/* Load what the previous run stored for the same paths and the same `scope`, which is
 * STAT_CACHE_LOCAL or names the node or configuration that has the content. With `rereads`
 * (--checksum), the cache starts empty.
 * `list` is borrowed until stat_cache_close(). The call may sleep for some
 * milliseconds, and no file may be read before it returns. */
struct stat_cache *stat_cache_open(const struct tree_list *list,
                                   const char *scope, bool rereads);

/* Returns whether the hash of the file `list->entries[entry]` is known. */
bool stat_cache_get(const struct stat_cache *c, size_t entry, struct hash *out);

/* Call this after the file was read from `fd`. It forgets the hash of the entry, and checks that
 * `fd` is the listed file and is unchanged. */
void stat_cache_confirm(struct stat_cache *c, size_t entry, int fd);

/* Set the hash of the bytes that were read. It is ignored unless stat_cache_confirm() has passed. */
void stat_cache_put(struct stat_cache *c, size_t entry, const struct hash *h);

/* Store the known hashes for the next run, and free the cache. */
void stat_cache_close(struct stat_cache *c);

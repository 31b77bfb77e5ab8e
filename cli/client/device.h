/* Block devices: their size, their other users, their partitions, and the signatures on them.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define DEVICE_TEXT_SIZE 128

/* Is `path` a block device, or a link to one? Standard output does not count: it is a stream,
 * and what the command prints would overwrite the start of the device. */
bool device_is_block(const char *path);

/* Returns the size in bytes, or UINT64_MAX if `fd` is not a block device. */
uint64_t device_size(int fd);

/* Returns ERR_NO_SPACE if `fd` is a block device with fewer than `bytes`. */
ERR_RESULT enum err device_check_size(int fd, const char *path, uint64_t bytes,
                                      struct errmsg *em);

/* Open a block device for reading and writing. Until the caller closes `*fd`, the device cannot be
 * mounted, and qemu cannot open it. `*fd` is -1 after a failure.
 *   ERR_CONFLICT  the device, one of its partitions or its whole disk is in use
 *   ERR_ACCESS    the device is read-only, or the user may not write it
 *   other errors of open() */
ERR_RESULT enum err device_claim(const char *path, int *fd, struct errmsg *em);

/* Could something else write to the device `path`, which is open as `fd`? If so, `why` continues
 * the sentence "The device is". */
bool device_may_change(int fd, const char *path,
                       char why[static DEVICE_TEXT_SIZE]);

/* Check that the device has no file system, partition table or other signature that wipefs knows.
 * The message of an error does not say what to do.
 *   ERR_EXISTS       it has one
 *   ERR_UNSUPPORTED  wipefs is missing, or failed
 *   ERR_CANCELLED */
ERR_RESULT enum err device_check_blank(int fd, const char *path,
                                       struct errmsg *em);

/* Have the kernel read the partition table again. Returns false if the kernel keeps partitions of
 * the previous content; errno is then set. */
bool device_reread_partitions(int fd);

/* Returns the sector size in bytes that the partition table in the first `bytes` of the device
 * assumes, or 0 if there is no table or it suits the device. `*device_sector` receives the sector
 * size of the device. An MBR does not state a size, and is assumed to use 512 bytes. */
unsigned device_find_foreign_table(int fd, uint64_t bytes,
                                   unsigned *device_sector);

/* Would a regular file at `path` be on the file system of /dev, which is in memory? */
bool device_is_in_dev(const char *path);

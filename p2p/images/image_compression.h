/* Detects compression inside a disk image, which defeats the matching of blocks. image_format.c
 * does that while it reads the allocation tables.
 *
 * Thread: any; no state. */
#pragma once

#include "images/image_format.h"

/* Is this a valid qcow2 file with a compressed cluster? */
bool image_has_compressed_clusters(image_read_fn *read, void *arg,
                                   uint64_t size);

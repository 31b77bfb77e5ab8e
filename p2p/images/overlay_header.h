/* The base that the header of a qcow2 overlay names. The header is untrusted. Its backing file name may
 * contain a token, so it is never logged, saved or published.
 *
 * Thread: any; overlay_header_read() may block. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "images/image_name.h"

#define OVERLAY_BACKING_SIZE 1024

struct overlay_header {
    uint64_t
        fingerprint; /* of the backing file name, below 2^63; 0: not a valid header */
    /* There is no backing file, or it is an ordinary file that has none itself. */
    bool is_standalone;
    bool has_hash;
    struct hash hash;
    /* The words that would be an image's name and version in such an address, or "". */
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
};

/* `fd` is the open overlay, and `path` its absolute path. */
void overlay_header_read(int fd, const char *path, struct overlay_header *out);
/* Set the hash, name and version of a zeroed `out` from an NBD export, a URL or a path in the mount. */
void overlay_header_parse(const char *backing, struct overlay_header *out);

/* The version from which another version was derived. It is unsigned metadata, and may have been
 * deleted, so it serves only as information and as the base of a verified transfer.
 *
 * Thread: any; no state. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "crypto/hash.h"
#include "images/image_name.h"

struct image_parent {
    char name[IMAGE_NAME_SIZE],
        version[IMAGE_NAME_SIZE]; /* "": there is none */
    struct hash hash;
};

/* Returns false, and zeroes `*out`, unless `json` is an object with exactly a valid name, version
 * and hash. `json` may be NULL. */
bool image_parent_parse(json_t *json, struct image_parent *out);

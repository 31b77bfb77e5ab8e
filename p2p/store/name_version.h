/* How a node came to have a blob under a name. Members exchange this to find the newest content of
 * a name; see peers/newest.h.
 *
 * Thread: any; no state. */
#pragma once

#include <stdint.h>

#include "crypto/id.h"

/* The numbers are part of the message FOUND. */
enum name_origin {
    NAME_UNKNOWN = 0, /* the node does not report versions */
    NAME_OWN = 1,     /* a client of this node added the name */
    NAME_COPY = 2,    /* the name came with a download; its owner is unknown */
    NAME_SEEN = 3     /* a copy of the version that `owner` has reported */
};

struct name_version {
    enum name_origin origin;
    uint64_t added_ms;    /* wall clock; for NAME_COPY, of the download */
    struct node_id owner; /* only for NAME_SEEN */
};

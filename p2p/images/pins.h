/* Reports the pinned copies of this node in the catalogue. A pinned copy is a complete blob under
 * the tag "pinned:NAME:VERSION". It is not a replica, and does not affect placement, but it keeps
 * its version readable.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "crypto/id.h"
#include "images/catalogue.h"

struct pins {
    /* Set by the owner. Borrowed; must outlive the module. */
    struct catalogue *catalogue;
    struct store *store;
    struct node_id self;
    /* The owner clears this when a pin or the cluster may have changed. */
    bool is_published;
    size_t
        calls; /* running; the owner must wait for them before it frees the module */
};

/* Call this periodically, while the catalogue is current. */
void pins_publish(struct pins *p);

/* Does `node` report a pinned copy of this image? */
bool pins_has_copy(const struct catalogue *c, const struct image *im,
                   const struct node_id *node);

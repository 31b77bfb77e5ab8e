/* The nodes that hold an image according to the catalogue, as sources for a transfer.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "crypto/hash.h"
#include "crypto/id.h"

struct catalogue;

typedef bool image_holder_fn(const struct node_id *node, void *arg);

/* Write up to `max` nodes that report a replica of this content, and for which `is_usable` returns
 * true. Returns their number. The choice is random, which spreads the load over the holders. */
size_t image_holders(struct catalogue *c, const struct hash *hash,
                     image_holder_fn *is_usable, void *arg, struct node_id *out,
                     size_t max);

/* For hold_table.prepare(): fetch the boot profile first, and copy from a local version near `im`,
 * which may be NULL. Without a cluster, the attempt fails at once. */
struct hold_attempt;
struct image;
void holders_fetch(struct catalogue *c, const struct image *im,
                   struct hold_attempt *a);

#include "images/holders.h"

#include "base/rng.h"
#include "images/catalogue_int.h"

size_t image_holders(struct catalogue *c, const struct hash *hash,
                     image_holder_fn *is_usable, void *arg, struct node_id *out,
                     size_t max)
{
    const struct catalogue_record *r = NULL;
    const struct image *im = catalogue_find_hash(c, hash);
    size_t seen = 0;

    /* Reservoir sampling. */
    while (im != NULL && (r = catalogue_next_copy(c, im, r)) != NULL) {
        const struct node_id *node = &r->node;
        size_t slot;

        if (!is_usable(node, arg))
            continue;
        slot = seen < max ? seen : (size_t)(rng_u64() % (seen + 1));
        if (slot < max)
            out[slot] = *node;
        seen++;
    }
    return seen < max ? seen : max;
}

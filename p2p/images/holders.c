#include "images/holders.h"

#include "base/rng.h"
#include "images/boot_profiles.h"
#include "images/catalogue_int.h"
#include "transfers/hold.h"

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

static void on_base(enum err e, const struct hash *base, bool is_local,
                    void *arg)
{
    struct hold_attempt *a = arg;

    a->request.base = base;
    boot_profiles_prioritize(a->arg, &a->tag.hash, &a->request);
    hold_start_transfer(a, ERR_OK);
}

void holders_fetch(struct catalogue *c, const struct image *im,
                   struct hold_attempt *a)
{
    /* Only members would be asked. */
    if (c->is_lone) {
        hold_start_transfer(a, ERR_NOT_FOUND);
        return;
    }
    a->arg = c;
    catalogue_find_base(c, a->table->store, &a->tag.hash, im, on_base, a);
}

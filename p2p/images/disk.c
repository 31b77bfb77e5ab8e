#include "images/disk.h"

#include "images/boot_profiles.h"
#include "store/blob.h"

/* Returns false after it has reported the error. */
static bool may_continue(struct disk *d, enum err e)
{
    if (e == ERR_OK && !d->is_wanted(d->arg))
        e = ERR_CLOSED;
    if (e != ERR_OK)
        d->done(e, d->arg);
    return e == ERR_OK;
}

static void on_base(enum err e, const struct hash *base, bool is_local,
                    void *arg)
{
    struct disk *d = arg;

    if (!may_continue(d, e))
        return;
    d->has_base = base != NULL;
    if (d->has_base)
        d->base = *base;
    d->is_local = is_local;
    d->done(ERR_OK, d->arg);
}

static void on_leased(enum err e, void *arg)
{
    struct disk *d = arg;
    const struct disk_address *a = &d->address;
    const struct image *im;
    struct blob *b;

    if (!may_continue(d, e))
        return;
    im = catalogue_content(d->modules.catalogue, a->name, a->version, &a->hash);
    d->is_listed = im != NULL;
    if (im != NULL)
        d->image = *im;
    /* A blob that is complete and already open needs no look-up on the store thread. */
    b = store_peek(d->modules.store, &a->hash);
    if (b != NULL && blob_is_complete(b))
        on_base(ERR_OK, NULL, blob_size(b, NULL) > 0, d);
    else
        catalogue_find_base(d->modules.catalogue, d->modules.store, &a->hash,
                            im, on_base, d);
    blob_unref(b);
}

static void on_synced(enum err e, void *arg)
{
    struct disk *d = arg;
    struct disk_address *a = &d->address;

    /* An existing lease is valid even while the node has no catalogue. */
    if (!may_continue(d, e == ERR_NOT_FOUND ? ERR_OK : e))
        return;
    e = leases_acquire(d->modules.leases, a, on_leased, d);
    if (e == ERR_CONFLICT)
        d->image = *catalogue_find(d->modules.catalogue, a->name, a->version,
                                   &(bool){false});
    if (e != ERR_OK)
        d->done(e, d->arg);
}

void disk_resolve(struct disk *d)
{
    catalogue_sync(d->modules.catalogue, on_synced, d);
}

void disk_note_read(const struct disk *d, uint64_t offset, uint64_t len,
                    bool is_start)
{
    if (d->is_listed)
        boot_profiles_read(d->modules.profiles, &d->image, offset, len,
                           is_start, d->is_local,
                           d->has_base ? &d->base : NULL);
}

void disk_verify_holes(struct blob *b, uint64_t begin, uint64_t end)
{
    struct ranges holes, held;
    enum err e;

    ranges_init(&holes);
    ranges_init(&held);
    e = blob_hole_groups(b, begin, end, &holes);
    if (e == ERR_OK)
        e = blob_held(b, &held);
    for (size_t i = 0, k = 0; e == ERR_OK && i < holes.len && k < held.len;) {
        const struct range *x = &holes.at[i], *y = &held.at[k];
        uint64_t from = x->begin > y->begin ? x->begin : y->begin;
        uint64_t to = x->end < y->end ? x->end : y->end;

        if (from < to && !blob_is_checked(b, from, to))
            (void)!blob_check(b, from,
                              to); /* damaged groups are no longer held */
        i += x->end == to;
        k += y->end == to;
    }
    ranges_clear(&holes);
    ranges_clear(&held);
}

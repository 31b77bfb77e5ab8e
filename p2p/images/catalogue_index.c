/* The catalogue's sorted arrays of records. A change moves one pointer into place, so its cost is
 * practically independent of the number of images. Each order is total, which lets a binary search
 * find a record in order to remove it. */
#include "base/array.h"
#include "images/catalogue_int.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef int record_order_fn(const struct catalogue_record *a,
                            const struct catalogue_record *b);

static int order_by_key(const struct catalogue_record *a,
                        const struct catalogue_record *b)
{
    return strcmp(a->key, b->key);
}

/* The entry that wins a conflict comes first. Two keys can spell the same hash. */
static int order_by_version(const struct catalogue_record *a,
                            const struct catalogue_record *b)
{
    const struct image *x = &a->image, *y = &b->image;
    int order = strcmp(x->name, y->name);

    if (order == 0)
        order = image_version_compare(x->version, y->version);
    if (order == 0 && !a->is_protected)
        order = a->is_foreign - b->is_foreign;
    if (order == 0 && !a->is_protected)
        order = (int)b->promotion - (int)a->promotion;
    if (order == 0 && !a->is_protected)
        order = strcmp(x->added, y->added);
    if (order == 0)
        order = memcmp(x->hash.b, y->hash.b, HASH_SIZE);
    return order != 0 ? order : order_by_key(a, b);
}

static int order_by_hash(const struct catalogue_record *a,
                         const struct catalogue_record *b)
{
    int order = memcmp(a->image.hash.b, b->image.hash.b, HASH_SIZE);

    return order != 0 ? order : order_by_version(a, b);
}

static int order_by_value(const struct catalogue_record *a,
                          const struct catalogue_record *b)
{
    int order = memcmp(a->value.b, b->value.b, HASH_SIZE);

    return order != 0 ? order : order_by_key(a, b);
}

/* The position of the first record that does not precede `r`. */
static size_t search(const struct record_index *x, record_order_fn *order,
                     const struct catalogue_record *r)
{
    size_t low = 0, high = x->len;

    while (low < high) {
        size_t mid = (low + high) / 2;

        if (order(x->at[mid], r) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

/* Returns the position that the record has or had. */
typedef size_t index_edit_fn(struct record_index *x, record_order_fn *order,
                             struct catalogue_record *r);

static size_t insert_record(struct record_index *x, record_order_fn *order,
                            struct catalogue_record *r)
{
    size_t i = search(x, order, r);

    assert(x->len < x->cap);
    memmove(&x->at[i + 1], &x->at[i], (x->len++ - i) * sizeof *x->at);
    x->at[i] = r;
    return i;
}

static size_t remove_record(struct record_index *x, record_order_fn *order,
                            struct catalogue_record *r)
{
    size_t i = search(x, order, r);

    assert(i < x->len && x->at[i] == r);
    memmove(&x->at[i], &x->at[i + 1], (--x->len - i) * sizeof *x->at);
    return i;
}

static bool is_same_version(const struct image *a, const struct image *b)
{
    return strcmp(a->name, b->name) == 0 && strcmp(a->version, b->version) == 0;
}

/* Update `is_conflict` of the images at and beside a position that has changed. */
static void mark_conflicts(const struct record_index *x, size_t changed)
{
    for (size_t i = changed > 0 ? changed - 1 : 0;
         i <= changed + 1 && i < x->len; i++) {
        struct image *im = &x->at[i]->image;

        im->is_conflict =
            (i > 0 && is_same_version(im, &x->at[i - 1]->image)) ||
            (i + 1 < x->len && is_same_version(im, &x->at[i + 1]->image));
    }
}

static void edit_indexes(struct catalogue *c, struct catalogue_record *r,
                         index_edit_fn *edit)
{
    if (r->is_missing)
        (void)edit(&c->missing, order_by_value, r);
    if (r->kind == ENTRY_OVERLAY && (r->is_read || r->is_missing))
        (void)edit(&c->overlays, order_by_key, r);
    if (r->kind == ENTRY_PIN && (r->is_read || r->is_missing))
        (void)edit(&c->pins, order_by_key, r);
    if (r->kind == ENTRY_DOUBT && (r->is_read || r->is_missing))
        (void)edit(&c->doubts, order_by_key, r);
    if (!r->is_read) /* invariant 3 */
        return;
    if (r->kind == ENTRY_LEASE) {
        (void)edit(&c->leases, order_by_key, r);
    } else if (r->kind == ENTRY_REMOVAL) {
        (void)edit(&c->removals, order_by_key, r);
    } else if (r->kind == ENTRY_CHANNEL) {
        (void)edit(&c->stored_channels, order_by_key, r);
    } else if (r->kind == ENTRY_IMAGE && r->refusal != NULL) { /* invariant 8 */
        r->image.is_conflict = false;
        (void)edit(&c->refused, order_by_version, r);
    } else if (r->kind == ENTRY_IMAGE) {
        (void)edit(&c->by_hash, order_by_hash, r);
        mark_conflicts(&c->images, edit(&c->images, order_by_version, r));
    }
}

void index_add(struct catalogue *c, struct catalogue_record *r)
{
    edit_indexes(c, r, insert_record);
}

void index_remove(struct catalogue *c, struct catalogue_record *r)
{
    edit_indexes(c, r, remove_record);
}

static bool reserve(struct record_index *x)
{
    return ARRAY_GROW(x->at, x->len, x->cap) == ERR_OK;
}

enum err index_reserve(struct catalogue *c)
{
    return reserve(&c->images) && reserve(&c->by_hash) && reserve(&c->leases) &&
                   reserve(&c->refused) && reserve(&c->overlays) &&
                   reserve(&c->pins) && reserve(&c->stored_channels) &&
                   reserve(&c->removals) && reserve(&c->doubts) &&
                   reserve(&c->missing)
               ? ERR_OK
               : ERR_NOMEM;
}

void index_clear(struct catalogue *c)
{
    free(c->images.at);
    free(c->by_hash.at);
    free(c->refused.at);
    free(c->leases.at);
    free(c->overlays.at);
    free(c->pins.at);
    free(c->doubts.at);
    free(c->removals.at);
    free(c->stored_channels.at);
    free(c->missing.at);
    c->images = c->by_hash = c->refused = c->leases = c->overlays = c->pins =
        c->doubts = c->removals = c->stored_channels = c->missing =
            (struct record_index){0};
}

size_t index_after(const struct record_index *x, const char *name,
                   const char *version)
{
    size_t low = 0, high = x->len;

    while (low < high) {
        size_t mid = (low + high) / 2;
        const struct image *im = &x->at[mid]->image;
        int order = strcmp(im->name, name);

        if (order == 0 && version != NULL)
            order = image_version_compare(im->version, version);
        if (order <= 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

size_t index_find_version(const struct record_index *x, const char *name,
                          const char *version)
{
    size_t at = index_after(x, name, version);

    while (at > 0 && strcmp(x->at[at - 1]->image.name, name) == 0 &&
           strcmp(x->at[at - 1]->image.version, version) == 0)
        at--;
    return at;
}

size_t index_find_hash(const struct catalogue *c, const struct hash *hash)
{
    struct catalogue_record first = {.image.hash = *hash};

    return search(&c->by_hash, order_by_hash, &first);
}

size_t index_find_missing(const struct catalogue *c, const struct hash *value)
{
    struct catalogue_record first = {.value = *value};

    return search(&c->missing, order_by_value, &first);
}

size_t index_find_leases(const struct catalogue *c, const char *name,
                         const char *version)
{
    struct catalogue_record first = {0};

    snprintf(first.key, sizeof first.key, LEASE_KEY "%s/%s/", name, version);
    return search(&c->leases, order_by_key, &first);
}

size_t index_find_overlays(const struct catalogue *c, const char *prefix)
{
    struct catalogue_record first = {0};

    snprintf(first.key, sizeof first.key, "%s", prefix);
    return search(&c->overlays, order_by_key, &first);
}

const struct image *catalogue_next_content(const struct catalogue *c,
                                           const char *name,
                                           const char *version, size_t *it)
{
    const struct record_index *all[] = {&c->images, &c->refused};
    size_t skip = (*it)++;

    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        size_t first = index_find_version(all[i], name, version);
        size_t len = index_after(all[i], name, version) - first;

        if (skip < len)
            return &all[i]->at[first + skip]->image;
        skip -= len;
    }
    return NULL;
}

const struct image *catalogue_find_hash(struct catalogue *c,
                                        const struct hash *hash)
{
    size_t i = index_find_hash(c, hash);
    const struct image *im =
        i < c->by_hash.len ? &c->by_hash.at[i]->image : NULL;

    return im != NULL && hash_equal(&im->hash, hash) ? im : NULL;
}

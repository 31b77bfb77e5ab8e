#include "blobs/zero_run.h"

#include <stdlib.h>
#include <string.h>

#include "crypto/outboard.h"
#include "crypto/zeros.h"
#include "store/blob.h"

struct run_builder {
    struct zero_run *run;
    const struct blob *blob;
    struct range items;
};

/* The parents inside such a subtree could take 16 MiB of hashing. */
static bool is_zero_item(void *arg, const struct outboard_node *n)
{
    const struct run_builder *b = arg;
    uint64_t end = n->first + n->groups;
    bool is_zero;

    return n->groups <= ZEROS_MAX_GROUPS && n->first >= b->items.begin &&
           end <= b->items.end &&
           blob_find_run(b->blob, n->first, &is_zero) >= end && is_zero;
}

static enum err keep_parent(void *arg, uint64_t index, const uint8_t *pair,
                            size_t n)
{
    struct zero_run *r = ((struct run_builder *)arg)->run;

    r->parents[r->len].index = index;
    memcpy(r->parents[r->len++].pair, pair, TREE_PARENT);
    return ERR_OK;
}

enum err zero_run_new(const struct blob *b, uint64_t begin, uint64_t end,
                      struct range items, struct zero_run **out)
{
    /* The parents within the run, and those on the paths to its two ends. */
    size_t cap = (size_t)(end - begin) + 2 * TREE_MAX_DEPTH;
    struct zero_run *r = calloc(1, sizeof *r + cap * sizeof *r->parents);
    uint64_t size = blob_size(b, NULL);
    struct outboard_node root = outboard_root(blob_hash(b), size);
    struct run_builder builder = {r, b, items};
    const struct outboard_reader reader = {keep_parent, is_zero_item, &builder};
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    r->groups = (struct range){begin, end};
    e = blob_zero_groups(b, begin, end, &r->zeros);
    if (e == ERR_OK)
        e = outboard_read(blob_outboard(b), size, &root, begin, end, &reader);
    if (e != ERR_OK) {
        zero_run_free(r);
        return e == ERR_NOT_FOUND ? ERR_CORRUPT : e;
    }
    *out = r;
    return ERR_OK;
}

void zero_run_free(struct zero_run *r)
{
    if (r != NULL)
        ranges_clear(&r->zeros);
    free(r);
}

static int compare_index(const void *key, const void *element)
{
    uint64_t index = *(const uint64_t *)key;
    const struct run_parent *p = element;

    return (index > p->index) - (index < p->index);
}

void zero_run_apply(const struct zero_run *r, const uint8_t *outboard,
                    struct bao_piece *p)
{
    if (p->place == BAO_IN_OUTBOARD) {
        uint64_t index = (uint64_t)(p->ptr - outboard) / TREE_PARENT;
        const struct run_parent *found =
            bsearch(&index, r->parents, r->len, sizeof *found, compare_index);

        if (found != NULL) {
            p->ptr = found->pair;
            p->place = BAO_IN_ENCODER;
        }
    } else if (p->is_data && ranges_has(&r->zeros, p->offset / TREE_GROUP)) {
        p->ptr = ZEROS_GROUP;
    }
}

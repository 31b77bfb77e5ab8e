#include "blobs/zero_run.h"

#include <stdlib.h>
#include <string.h>

#include "crypto/zeros.h"
#include "store/blob.h"

static enum err keep_parent(void *arg, uint64_t index, const uint8_t *pair,
                            size_t n)
{
    struct zero_run *r = arg;

    r->parents[r->len].index = index;
    memcpy(r->parents[r->len++].pair, pair, TREE_PARENT);
    return ERR_OK;
}

enum err zero_run_new(const struct blob *b, uint64_t begin, uint64_t end,
                      struct zero_run **out)
{
    /* The parents within the run, and those on the paths to its two ends. */
    size_t cap = (size_t)(end - begin) + 2 * TREE_MAX_DEPTH;
    struct zero_run *r = calloc(1, sizeof *r + cap * sizeof *r->parents);
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    r->groups = (struct range){begin, end};
    e = blob_zero_groups(b, begin, end, &r->zeros);
    if (e == ERR_OK)
        e = blob_read_parents(b, begin, end, keep_parent, r);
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

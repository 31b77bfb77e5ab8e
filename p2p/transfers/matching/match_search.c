#include "transfers/matching/match_search.h"

#include <stdlib.h>

#include "base/minmax.h"
#include "blobs/block_list.h"
#include "transfers/matching/match_index.h"
#include "transfers/matching/shift_index.h"

/* If all data has shifted, about 16 groups of the sample lie in the indexed share of the base. */
#define SAMPLE_MIN 16    /* groups */
#define SAMPLE_STRIDE 64 /* groups, unless the sample reaches LIST_MAX_RANGES */
#define SHARE_GROUPS 1024 /* are indexed for the sample, at least */
#define SHARE_MAX 16

struct match_search {
    const struct blob *base;
    struct ranges groups;
    struct match_index *blocks;
    struct shift_index *anchors; /* NULL: not needed so far */
    bool is_shifted;
};

enum err match_search_new(const struct blob *base, const struct ranges *groups,
                          struct match_search **out)
{
    struct match_search *s = calloc(1, sizeof *s);

    if (s == NULL || ranges_copy(&s->groups, groups) != ERR_OK ||
        match_index_new(base, groups, MATCH_INDEX_SLOTS, &s->blocks) !=
            ERR_OK) {
        match_search_free(s);
        return ERR_NOMEM;
    }
    s->base = base;
    *out = s;
    return ERR_OK;
}

void match_search_free(struct match_search *s)
{
    if (s == NULL)
        return;
    ranges_clear(&s->groups);
    match_index_free(s->blocks);
    shift_index_free(s->anchors);
    free(s);
}

uint64_t match_search_left(const struct match_search *s)
{
    return s->anchors != NULL ? shift_index_left(s->anchors)
                              : match_index_left(s->blocks);
}

void match_search_step(struct match_search *s)
{
    if (s->anchors != NULL)
        shift_index_step(s->anchors);
    else
        match_index_step(s->blocks);
}

/* ---- the sample ---------------------------------------------------------*/

enum err match_search_sample(const struct ranges *missing, struct ranges *out)
{
    uint64_t total = ranges_count(missing), passed = 0;
    uint64_t count =
        min_u64(max_u64(total / SAMPLE_STRIDE, SAMPLE_MIN), LIST_MAX_RANGES);
    uint64_t stride = total / count;
    const struct range *r = missing->at;
    enum err e = ERR_OK;

    for (uint64_t i = 0; e == ERR_OK && stride > 0 && i < count; i++) {
        /* With equal distances, the sample could miss all strips of the index. */
        uint64_t n =
            i * stride + (i * UINT64_C(0x9e3779b97f4a7c15) >> 32) % stride;

        for (; n - passed >= r->end - r->begin; r++)
            passed += r->end - r->begin;
        e = ranges_add(out, r->begin + n - passed, r->begin + n - passed + 1);
    }
    return e;
}

static size_t count_found(const struct block_list *list, const uint64_t *from)
{
    size_t n = 0;

    for (size_t i = 0; i < list->len; i++)
        n += from[i] != MATCH_NONE;
    return n;
}

/* Without memory, the previous index stays. */
static bool restart_anchors(struct match_search *s, unsigned share)
{
    struct shift_index *ix;

    if (shift_index_new(s->base, &s->groups, share, &ix) != ERR_OK)
        return false;
    shift_index_free(s->anchors);
    s->anchors = ix;
    return true;
}

enum err match_search_probe(struct match_search *s,
                            const struct block_list *list, uint64_t *from)
{
    unsigned share = (unsigned)min_u64(
        max_u64(ranges_count(&s->groups) / SHARE_GROUPS, 1), SHARE_MAX);
    size_t aligned;

    match_index_find(s->blocks, list, from);
    aligned = count_found(list, from);
    if (3 * aligned >= 2 * list->len)
        return ERR_OK;
    if (s->anchors == NULL)
        return restart_anchors(s, share) ? ERR_AGAIN : ERR_OK;
    shift_index_find(s->anchors, list, from);
    s->is_shifted = count_found(list, from) > aligned;
    if (s->is_shifted && share > 1)
        (void)restart_anchors(s, 1);
    return ERR_OK;
}

bool match_search_is_shifted(const struct match_search *s)
{
    return s->is_shifted;
}

/* ---- lists --------------------------------------------------------------*/

void match_search_find(struct match_search *s, const struct block_list *list,
                       bool is_coarse, uint64_t *from)
{
    for (size_t i = 0; i < list->len; i++)
        from[i] = MATCH_NONE;
    if (!is_coarse)
        match_index_find(s->blocks, list, from);
    if (s->is_shifted)
        shift_index_find(s->anchors, list, from);
}

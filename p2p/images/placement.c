#include "images/placement.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/byte_order.h"
#include "images/labels.h"

/* Weights are clamped to the range from 1 GiB to 32 PiB. */
#define WEIGHT_MIN 30
#define WEIGHT_MAX 55

uint8_t placement_weight(uint64_t bytes)
{
    uint8_t weight = 0;

    while (bytes >>= 1)
        weight++;
    return weight;
}

/* ---- the order ------------------------------------------------------------*/

static uint64_t mix(uint64_t z)
{
    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return z ^ z >> 31;
}

/* Compute -log2(x / 2^64) with 32 fractional bits. Integer arithmetic gives every node exactly
 * the same result. */
static uint64_t minus_log2(uint64_t x)
{
    uint64_t integer = 0, fraction = 0;

    x |= 1;
    while (x >> 63 == 0) {
        x <<= 1;
        integer++;
    }
    /* x / 2^63 is in [1, 2): each squaring yields one bit of its logarithm. */
    for (int i = 0; i < 32; i++) {
        unsigned __int128 square = (unsigned __int128)x * x;

        fraction <<= 1;
        if (square >> 127 != 0) {
            fraction |= 1;
            x = (uint64_t)(square >> 64);
        } else {
            x = (uint64_t)(square >> 63);
        }
    }
    return ((integer + 1) << 32) - fraction;
}

/* A node of a pool. */
struct placement_candidate {
    size_t node;
    uint64_t seed;  /* derived from the node's id */
    unsigned shift; /* a node with less capacity has a larger shift */
    bool is_ephemeral;
    size_t group; /* equal for nodes with the same value of the spread label */
    /* For the current image: */
    uint64_t random;
    uint64_t cost; /* a lower bound unless `is_exact`; TAKEN once ranked */
    bool is_exact;
};

#define TAKEN UINT64_MAX

/* The cost is exponentially distributed, with the capacity as its rate. A node's chance of having
 * the lowest cost is therefore proportional to its capacity. */
static void compute_cost(struct placement_candidate *c)
{
    if (!c->is_exact)
        c->cost = minus_log2(c->random) << c->shift;
    c->is_exact = true;
}

/* 1 - x is at most -log2(x). This bound rules out most nodes without a logarithm. */
static void estimate_cost(struct placement_candidate *c, uint64_t image)
{
    c->random = mix(image ^ c->seed);
    c->cost = ~c->random >> 32 << c->shift;
    c->is_exact = false;
}

static bool has_same_label(const char *a, const char *b, const char *key)
{
    size_t a_len = 0, b_len = 0;
    const char *x = labels_find(a, key, &a_len);
    const char *y = labels_find(b, key, &b_len);

    return (x == NULL) == (y == NULL) && a_len == b_len &&
           (x == NULL || memcmp(x, y, a_len) == 0);
}

/* Groups are numbered by their first candidate. */
static size_t find_group(const struct placement_pool *p,
                         const struct placement_node *nodes, size_t node,
                         const char *key)
{
    if (*key == '\0')
        return 0;
    for (size_t i = 0; i < p->len; i++)
        if (p->at[i].group == i && has_same_label(nodes[p->at[i].node].labels,
                                                  nodes[node].labels, key))
            return i;
    return p->len;
}

bool placement_share_site(const struct placement_node *a,
                          const struct placement_node *b)
{
    return has_same_label(a->labels, b->labels, PLACEMENT_SITE);
}

static bool could_spread(const struct placement_policy *policy)
{
    return policy->replicas != PLACEMENT_ALL &&
           labels_find(policy->where, PLACEMENT_SITE, &(size_t){0}) == NULL;
}

const char *placement_default_spread(const struct placement_node *nodes,
                                     size_t len,
                                     const struct placement_policy *policy,
                                     const struct placement_policy *old)
{
    const char *first = NULL;
    bool has_unlabelled = false;

    /* A repeated command must not move the replicas of a policy without a spread. */
    if (!could_spread(policy) ||
        (old != NULL && could_spread(old) && *old->spread == '\0'))
        return "";
    for (const struct placement_node *n = nodes; len > 0; n++, len--) {
        if (n->is_ephemeral || !labels_have(n->labels, policy->where))
            continue;
        if (labels_find(n->labels, PLACEMENT_SITE, &(size_t){0}) == NULL)
            has_unlabelled = true;
        else if (first == NULL)
            first = n->labels;
        else if (!has_same_label(first, n->labels, PLACEMENT_SITE))
            return PLACEMENT_SITE;
    }
    /* Beside unlabelled nodes, a single labelled node would get a replica of every image. If all
     * nodes share one site, the spread has no effect until another site joins. */
    return first != NULL && !has_unlabelled ? PLACEMENT_SITE : "";
}

static int compare_candidates(const void *a, const void *b)
{
    const struct placement_candidate *x = a, *y = b;

    if (x->is_ephemeral != y->is_ephemeral)
        return x->is_ephemeral ? 1 : -1;
    if (x->group != y->group)
        return x->group < y->group ? -1 : 1;
    return x->node < y->node ? -1 : 1;
}

enum err placement_pool_init(struct placement_pool *p,
                             const struct placement_node *nodes, size_t len,
                             const struct placement_policy *policy)
{
    *p = (struct placement_pool){.at = calloc(len + 1, sizeof *p->at),
                                 .round = calloc(len + 1, sizeof *p->round)};
    if (p->at == NULL || p->round == NULL) {
        placement_pool_clear(p);
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < len; i++) {
        const struct placement_node *n = &nodes[i];
        unsigned weight = n->weight < WEIGHT_MIN   ? WEIGHT_MIN
                          : n->weight > WEIGHT_MAX ? WEIGHT_MAX
                                                   : n->weight;

        if (n->is_draining || !labels_have(n->labels, policy->where))
            continue;
        p->at[p->len] = (struct placement_candidate){
            .node = i,
            .seed = mix(get_be(n->id.b, 8)),
            .shift = WEIGHT_MAX - weight,
            .is_ephemeral = n->is_ephemeral,
            .group = find_group(p, nodes, i, policy->spread)};
        p->len++;
        p->permanent += !n->is_ephemeral;
    }
    if (policy->spread[0] != '\0' || p->permanent < p->len)
        qsort(p->at, p->len, sizeof *p->at, compare_candidates);
    return ERR_OK;
}

void placement_pool_clear(struct placement_pool *p)
{
    free(p->at);
    free(p->round);
    *p = (struct placement_pool){0};
}

size_t placement_pool_node(const struct placement_pool *p, size_t i)
{
    assert(i < p->len);
    return p->at[i].node;
}

void placement_start(struct placement_pool *p, const struct hash *image)
{
    p->image = get_be(image->b, 8);
    p->ranked = p->round_len = 0;
}

/* Collect the cheapest remaining candidate of each group. The permanent candidates are used up
 * before any ephemeral candidate is considered. */
static void start_round(struct placement_pool *p)
{
    size_t begin = p->ranked < p->permanent ? 0 : p->permanent;
    size_t end = p->ranked < p->permanent ? p->permanent : p->len;

    for (size_t i = begin; i < end && p->ranked == begin; i++)
        estimate_cost(&p->at[i], p->image);
    for (size_t i = begin; i < end;) {
        size_t group = p->at[i].group, best = 0;
        uint64_t least = TAKEN;

        for (; i < end && p->at[i].group == group; i++) {
            if (p->at[i].cost >= least)
                continue;
            compute_cost(&p->at[i]);
            if (p->at[i].cost < least) {
                least = p->at[i].cost;
                best = i;
            }
        }
        if (least != TAKEN)
            p->round[p->round_len++] = best;
    }
}

size_t placement_next(struct placement_pool *p)
{
    struct placement_candidate *best;
    size_t at = 0;

    assert(p->ranked < p->len);
    if (p->round_len == 0)
        start_round(p);
    best = &p->at[p->round[0]];
    for (size_t i = 1; i < p->round_len; i++) {
        struct placement_candidate *c = &p->at[p->round[i]];

        if (c->cost < best->cost ||
            (c->cost == best->cost && c->node < best->node)) {
            best = c;
            at = i;
        }
    }
    p->round[at] = p->round[--p->round_len];
    p->ranked++;
    best->cost = TAKEN;
    return best->node;
}

size_t placement_order(const struct placement_node *nodes, size_t len,
                       const struct placement_policy *policy,
                       const struct hash *image, size_t *out)
{
    struct placement_pool pool;
    size_t n;

    if (placement_pool_init(&pool, nodes, len, policy) != ERR_OK)
        return 0;
    placement_start(&pool, image);
    for (n = 0; n < pool.len; n++)
        out[n] = placement_next(&pool);
    placement_pool_clear(&pool);
    return n;
}

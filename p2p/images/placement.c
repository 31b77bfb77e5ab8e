#include "images/placement.h"

#include <stdlib.h>
#include <string.h>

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

/* A node's rank for one image. */
struct placement_choice {
    uint64_t cost;
    size_t node;
    /* The number of nodes with a lower cost that have the same value of the spread label. */
    size_t before;
};

static uint64_t mix(uint64_t z)
{
    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return z ^ z >> 31;
}

static uint64_t first_bytes(const uint8_t *at)
{
    uint64_t v = 0;

    for (int i = 0; i < 8; i++)
        v = v << 8 | at[i];
    return v;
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

/* The cost is exponentially distributed, with the capacity as its rate. A node's chance of having
 * the lowest cost is therefore proportional to its capacity. */
static uint64_t cost_of(const struct placement_node *n,
                        const struct hash *image)
{
    uint64_t random = mix(first_bytes(image->b) ^ mix(first_bytes(n->id.b)));
    uint8_t weight = n->weight < WEIGHT_MIN   ? WEIGHT_MIN
                     : n->weight > WEIGHT_MAX ? WEIGHT_MAX
                                              : n->weight;

    return minus_log2(random) << (WEIGHT_MAX - weight);
}

static int compare_choices(const void *a, const void *b)
{
    const struct placement_choice *x = a, *y = b;

    if (x->before != y->before)
        return x->before < y->before ? -1 : 1;
    if (x->cost != y->cost)
        return x->cost < y->cost ? -1 : 1;
    return x->node < y->node ? -1 : 1;
}

static bool has_same_label(const char *a, const char *b, const char *key)
{
    size_t a_len = 0, b_len = 0;
    const char *x = labels_find(a, key, &a_len);
    const char *y = labels_find(b, key, &b_len);

    return (x == NULL) == (y == NULL) && a_len == b_len &&
           (x == NULL || memcmp(x, y, a_len) == 0);
}

/* Reorder the nodes in rounds. The first round takes the lowest-cost node for each value of the
 * label. The second round takes the next node for each value, and so on. */
static void spread(const struct placement_node *nodes, const char *key,
                   struct placement_choice *at, size_t len)
{
    for (size_t i = 0; i < len; i++)
        for (size_t k = i; k-- > 0;)
            if (has_same_label(nodes[at[i].node].labels,
                               nodes[at[k].node].labels, key)) {
                at[i].before = at[k].before + 1;
                break;
            }
    qsort(at, len, sizeof *at, compare_choices);
}

size_t placement_order(const struct placement_node *nodes, size_t len,
                       const struct placement_policy *policy,
                       const struct hash *image, size_t *out)
{
    struct placement_choice *at = calloc(len + 1, sizeof *at);
    size_t n = 0;

    for (size_t i = 0; i < len && at != NULL; i++)
        if (labels_have(nodes[i].labels, policy->where))
            at[n++] = (struct placement_choice){
                .cost = cost_of(&nodes[i], image), .node = i};
    if (n > 0)
        qsort(at, n, sizeof *at, compare_choices);
    if (n > 0 && policy->spread[0] != '\0')
        spread(nodes, policy->spread, at, n);
    for (size_t i = 0; i < n; i++)
        out[i] = at[i].node;
    free(at);
    return n;
}

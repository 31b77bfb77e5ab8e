#include "peers/paths.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define HOP_US 20000
#define UNKNOWN_US 100000 /* assumed for an unmeasured link */

struct path_node {
    uint64_t left_us; /* distance to the target; UINT64_MAX: unknown */
    bool is_done, is_avoided;
};

static int compare(const void *id, const void *node)
{
    return node_id_compare(id, &((const struct topology_node *)node)->id);
}

/* Returns SIZE_MAX if the node is not in the graph. */
static size_t index_of(const struct topology *t, const struct node_id *id)
{
    const struct topology_node *n =
        t->nodes_len > 0
            ? bsearch(id, t->nodes, t->nodes_len, sizeof *t->nodes, compare)
            : NULL;

    return n != NULL ? (size_t)(n - t->nodes) : SIZE_MAX;
}

static size_t nearest(const struct path_node *at, size_t len)
{
    size_t best = SIZE_MAX;

    for (size_t i = 0; i < len; i++)
        if (!at[i].is_done && !at[i].is_avoided &&
            at[i].left_us != UINT64_MAX &&
            (best == SIZE_MAX || at[i].left_us < at[best].left_us))
            best = i;
    return best;
}

/* Searches backwards from the target, so that the last step yields the first
 * hop. */
static bool walk(const struct topology *t, size_t from, size_t to,
                 bool must_detour, struct path_node *at, size_t *next)
{
    size_t i = to;

    at[to].left_us = 0;
    while (i != SIZE_MAX && i != from) {
        at[i].is_done = true;
        for (size_t k = 0; k < t->links_len; k++) {
            const struct topology_link *l = &t->links[k];
            bool is_from = node_id_equal(&l->from, &t->nodes[i].id);
            size_t other;
            uint64_t left_us;

            if (l->path == RECORD_PATH_RELAY ||
                (!is_from && !node_id_equal(&l->to, &t->nodes[i].id)))
                continue;
            other = index_of(t, is_from ? &l->to : &l->from);
            left_us = at[i].left_us + HOP_US +
                      (l->rtt_us != 0 ? l->rtt_us : UNKNOWN_US);
            if (other == SIZE_MAX || left_us >= at[other].left_us ||
                (must_detour && i == to && other == from))
                continue;
            at[other].left_us = left_us;
            if (other == from)
                *next = i;
        }
        i = nearest(at, t->nodes_len);
    }
    return i == from;
}

bool paths_next_hop(const struct topology *t, const struct node_id *from,
                    const struct node_id *to, const struct node_id *avoid,
                    size_t avoid_len, bool must_detour, struct node_id *out)
{
    size_t a = index_of(t, from), b = index_of(t, to), next = SIZE_MAX;
    struct path_node *at;
    bool is_found;

    if (a == SIZE_MAX || b == SIZE_MAX || a == b)
        return false;
    at = calloc(t->nodes_len, sizeof *at);
    if (at == NULL)
        return false;
    for (size_t i = 0; i < t->nodes_len; i++)
        at[i].left_us = UINT64_MAX;
    for (size_t i = 0; i < avoid_len; i++) {
        size_t k = index_of(t, &avoid[i]);

        if (k != SIZE_MAX && k != a)
            at[k].is_avoided = true;
    }
    is_found = !at[b].is_avoided && walk(t, a, b, must_detour, at, &next);
    if (is_found)
        *out = t->nodes[next].id;
    free(at);
    return is_found;
}

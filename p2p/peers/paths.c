#include "peers/paths.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define HOP_US 20000
#define UNKNOWN_US 100000 /* assumed for an unmeasured link */

struct path_node {
    uint64_t left_us; /* distance to the target; UINT64_MAX: unknown */
    bool is_done, is_avoided;
    const struct path_edge *edges; /* a list */
};

/* One direction of a link. */
struct path_edge {
    const struct path_edge *next;
    size_t to;
    uint64_t cost_us;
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

/* `edges` has space for both directions of each link. */
static void add_edges(const struct topology *t, struct path_node *at,
                      struct path_edge *edges)
{
    for (size_t k = 0; k < t->links_len; k++) {
        const struct topology_link *l = &t->links[k];
        size_t ends[] = {index_of(t, &l->from), index_of(t, &l->to)};
        uint64_t cost_us = HOP_US + (l->rtt_us != 0 ? l->rtt_us : UNKNOWN_US);

        if (l->path == RECORD_PATH_RELAY || ends[0] == SIZE_MAX ||
            ends[1] == SIZE_MAX)
            continue;
        for (size_t i = 0; i < 2; i++) {
            *edges =
                (struct path_edge){at[ends[i]].edges, ends[1 - i], cost_us};
            at[ends[i]].edges = edges++;
        }
    }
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
        for (const struct path_edge *e = at[i].edges; e != NULL; e = e->next) {
            uint64_t left_us = at[i].left_us + e->cost_us;

            if (left_us >= at[e->to].left_us ||
                (must_detour && i == to && e->to == from))
                continue;
            at[e->to].left_us = left_us;
            if (e->to == from)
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
    struct path_edge *edges;
    bool is_found;

    if (a == SIZE_MAX || b == SIZE_MAX || a == b)
        return false;
    at = calloc(t->nodes_len, sizeof *at);
    edges = calloc(2 * t->links_len + 1, sizeof *edges);
    if (at == NULL || edges == NULL) {
        free(at);
        free(edges);
        return false;
    }
    add_edges(t, at, edges);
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
    free(edges);
    return is_found;
}

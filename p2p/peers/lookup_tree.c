#include "peers/lookup_tree.h"

#include <stdlib.h>

/* A younger link may be a temporary one, and may have closed since its record was published. */
#define STABLE_MS 15000

struct tree_edge {
    size_t a, b;
    bool is_stable;
};

static int compare_member(const void *id, const void *member)
{
    return node_id_compare(id, &((const struct tree_member *)member)->id);
}

static size_t index_of(const struct tree_member *members, size_t len,
                       const struct node_id *id)
{
    const struct tree_member *m =
        bsearch(id, members, len, sizeof *members, compare_member);

    return m != NULL ? (size_t)(m - members) : TREE_NONE;
}

static void attach(struct tree_member *members, size_t parent, size_t child,
                   unsigned depth, unsigned *deepest)
{
    struct tree_member *m = &members[child];

    if (members[parent].depth != depth || !members[parent].may_forward ||
        m->depth != 0 || m->bad_parent == parent ||
        !(m->is_wanted || m->may_forward))
        return;
    m->parent = parent;
    m->depth = depth + 1;
    if (m->depth > *deepest)
        *deepest = m->depth;
}

/* A breadth-first search over the stable links, continued over all links. */
static void grow_tree(struct tree_member *members,
                      const struct tree_edge *edges, size_t len)
{
    unsigned deepest = 1;

    for (int pass = 0; pass < 2; pass++)
        for (unsigned d = 1; d <= deepest && d < NODE_PATH_MAX; d++)
            for (const struct tree_edge *e = edges; e < edges + len; e++) {
                if (pass == 0 && !e->is_stable)
                    continue;
                attach(members, e->a, e->b, d, &deepest);
                attach(members, e->b, e->a, d, &deepest);
            }
}

/* Remove the branches that lead to no wanted member. */
static void prune_tree(struct tree_member *members, size_t len, bool *is_needed)
{
    for (size_t i = 0; i < len; i++)
        for (size_t k = i; members[i].is_wanted && k != TREE_NONE;
             k = members[k].parent)
            is_needed[k] = true;
    for (size_t i = 0; i < len; i++)
        if (!is_needed[i]) {
            members[i].parent = TREE_NONE;
            members[i].depth = 0;
        }
}

enum err tree_build(const struct topology *graph, struct tree_member *members,
                    size_t len)
{
    struct tree_edge *edges = calloc(graph->links_len + 1, sizeof *edges);
    bool *is_needed = calloc(len + 1, sizeof *is_needed);
    enum err e = edges != NULL && is_needed != NULL ? ERR_OK : ERR_NOMEM;
    size_t edges_len = 0;

    for (size_t i = 0; i < len; i++) {
        members[i].parent = TREE_NONE;
        members[i].depth = members[i].is_linked ? 1 : 0;
    }
    for (size_t i = 0; e == ERR_OK && i < graph->links_len; i++) {
        const struct topology_link *l = &graph->links[i];
        struct tree_edge edge = {.a = index_of(members, len, &l->from),
                                 .b = index_of(members, len, &l->to),
                                 .is_stable = l->age_ms >= STABLE_MS};

        if (edge.a != TREE_NONE && edge.b != TREE_NONE)
            edges[edges_len++] = edge;
    }
    if (e == ERR_OK) {
        grow_tree(members, edges, edges_len);
        prune_tree(members, len, is_needed);
    }
    free(edges);
    free(is_needed);
    return e;
}

/* The depth of the recursion is at most NODE_PATH_MAX. */
size_t tree_write(const struct tree_member *members, size_t len, size_t top,
                  struct node_branch *out)
{
    size_t n = 0;

    for (size_t i = 0; i < len; i++) {
        size_t below;

        if (members[i].parent != top)
            continue;
        below = tree_write(members, len, i, out + n + 1);
        out[n] = (struct node_branch){
            .id = members[i].id, .below = {below & 0xff, (below >> 8) & 0xff}};
        n += 1 + below;
    }
    return n;
}

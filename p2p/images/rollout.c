#include "images/rollout.h"

#include "images/assignment.h"

/* Append the online holders, or the online fetching nodes, to `out`. Returns the new length. The
 * order starts at a node that depends on the image, so that the upper levels of the tree vary. */
static size_t list_nodes(const struct roster *r, const uint8_t *states,
                         const struct hash *image, bool are_fetching,
                         struct node_id *out, size_t len)
{
    size_t first = (size_t)image->b[0] << 8 | image->b[1];

    for (size_t i = 0; i < r->len; i++) {
        size_t node = (first + i) % r->len;

        if (r->status[node].is_online && states[node] != COPY_NONE &&
            (states[node] == COPY_WANTED) == are_fetching)
            out[len++] = r->nodes[node].id;
    }
    return len;
}

bool rollout_place(const struct roster *r, const uint8_t *states,
                   const struct hash *image, size_t self, struct rollout *out,
                   struct node_id *spared)
{
    size_t holders = list_nodes(r, states, image, false, spared, 0);
    size_t len = list_nodes(r, states, image, true, spared, holders);
    size_t fetching = len - holders, at = holders;

    if (self == ROSTER_NONE || holders == 0 || fetching < ROLLOUT_MIN_NODES ||
        fetching <= 2 * holders)
        return false;
    while (at < len && !node_id_equal(&spared[at], &r->nodes[self].id))
        at++;
    if (at == len)
        return false;
    at = (at - holders) / 2;
    *out = (struct rollout){
        .parent = spared[at], .spared_len = at, .spare_ms = ROLLOUT_LEVEL_MS};
    for (; at >= holders; at = (at - holders) / 2)
        out->spare_ms += ROLLOUT_LEVEL_MS;
    return true;
}

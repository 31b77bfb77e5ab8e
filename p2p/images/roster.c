#include "images/roster.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The state of a node that the roster retains between two views. */
struct roster_sighting {
    struct node_id id;
    bool is_online, was_ever_online;
    bool is_missed;     /* the node is offline while a majority is reachable */
    uint64_t missed_ms; /* since when */
};

static void clear_pools(struct roster *r)
{
    for (size_t i = 0; i < ROSTER_POOLS; i++)
        placement_pool_clear(&r->pools[i].pool);
    r->pools_made = 0;
}

void roster_clear(struct roster *r)
{
    clear_pools(r);
    free(r->nodes);
    free(r->status);
    free(r->sightings);
    free(r->spare);
    *r = (struct roster){0};
}

/* Returns the old array, and sets `*e`, if memory runs out. */
static void *grow(void *at, size_t len, size_t size, enum err *e)
{
    void *bigger = reallocarray(at, len, size);

    if (bigger == NULL)
        *e = ERR_NOMEM;
    return bigger != NULL ? bigger : at;
}

enum err roster_begin(struct roster *r, size_t max)
{
    enum err e = ERR_OK;

    clear_pools(r);
    r->len = 0;
    if (max <= r->cap)
        return ERR_OK;
    r->nodes = grow(r->nodes, max, sizeof *r->nodes, &e);
    r->status = grow(r->status, max, sizeof *r->status, &e);
    r->sightings = grow(r->sightings, max, sizeof *r->sightings, &e);
    r->spare = grow(r->spare, max, sizeof *r->spare, &e);
    if (e == ERR_OK)
        r->cap = max;
    return e;
}

void roster_add(struct roster *r, const struct placement_node *node,
                const struct roster_status *status)
{
    assert(r->len < r->cap);
    assert(r->len == 0 ||
           node_id_compare(&r->nodes[r->len - 1].id, &node->id) < 0);
    r->nodes[r->len] = *node;
    r->status[r->len++] = *status;
}

static bool reaches_majority(const struct roster *r)
{
    size_t all[2] = {0}, online[2] = {0};
    bool has_only_ephemeral;

    for (size_t i = 0; i < r->len; i++) {
        all[r->nodes[i].is_ephemeral]++;
        online[r->nodes[i].is_ephemeral] += r->status[i].is_online;
    }
    has_only_ephemeral = all[false] == 0;
    return 2 * online[has_only_ephemeral] > all[has_only_ephemeral];
}

/* `*it` walks the former sightings, which are in the order of ids too. */
static struct roster_sighting
find_sighting(const struct roster *r, const struct node_id *id, size_t *it)
{
    for (; *it < r->sightings_len; ++*it) {
        int order = node_id_compare(&r->sightings[*it].id, id);

        if (order == 0)
            return r->sightings[(*it)++];
        if (order > 0)
            break;
    }
    return (struct roster_sighting){.id = *id};
}

void roster_end(struct roster *r, uint64_t now_ms, uint64_t grace_ms)
{
    struct roster_sighting *next = r->spare;
    size_t it = 0;

    r->has_majority = reaches_majority(r);
    r->fingerprint = r->has_majority;
    for (size_t i = 0; i < r->len; i++) {
        struct roster_status *status = &r->status[i];
        struct roster_sighting s = find_sighting(r, &r->nodes[i].id, &it);
        uint64_t limit_ms = grace_ms, id;

        if (r->nodes[i].is_ephemeral && limit_ms > ROSTER_EPHEMERAL_GRACE_MS)
            limit_ms = ROSTER_EPHEMERAL_GRACE_MS;
        r->has_returned |=
            status->is_online && !s.is_online && s.was_ever_online;
        s.is_online = status->is_online;
        s.was_ever_online |= s.is_online;
        if (!s.is_missed)
            s.missed_ms = now_ms;
        s.is_missed = r->has_majority && !s.is_online;
        status->is_past_grace = s.is_missed && now_ms - s.missed_ms >= limit_ms;
        next[i] = s;
        memcpy(&id, s.id.b, sizeof id);
        r->fingerprint += id * (1 + 2 * (uint64_t)s.is_online +
                                4 * (uint64_t)status->is_past_grace +
                                8 * (uint64_t)status->is_full);
    }
    r->spare = r->sightings;
    r->sightings = next;
    r->sightings_len = r->len;
}

size_t roster_find(const struct roster *r, const struct node_id *id)
{
    size_t low = 0, high = r->len;

    while (low < high) {
        size_t mid = (low + high) / 2;
        int order = node_id_compare(&r->nodes[mid].id, id);

        if (order == 0)
            return mid;
        if (order < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return ROSTER_NONE;
}

void roster_assume_draining(struct roster *r, size_t node)
{
    r->nodes[node].is_draining = true;
    clear_pools(r);
}

struct placement_pool *roster_pool(struct roster *r,
                                   const struct placement_policy *policy)
{
    size_t at;

    for (at = 0; at < r->pools_made && at < ROSTER_POOLS; at++)
        if (strcmp(r->pools[at].where, policy->where) == 0 &&
            strcmp(r->pools[at].spread, policy->spread) == 0)
            return &r->pools[at].pool;
    at = r->pools_made++ % ROSTER_POOLS;
    r->pools[at].where = policy->where;
    r->pools[at].spread = policy->spread;
    placement_pool_clear(&r->pools[at].pool);
    (void)!placement_pool_init(&r->pools[at].pool, r->nodes, r->len, policy);
    return &r->pools[at].pool;
}

#include "images/assignment.h"

#include <string.h>

#include "images/labels.h"

/* The work of one call to assignment_make(). */
struct chooser {
    struct roster *roster;
    const struct assignment_image *image;
    const struct placement_policy *policy;
    uint8_t *states;
    struct assignment result;
};

static bool has_labels(const struct chooser *c, size_t node)
{
    return labels_have(c->roster->nodes[node].labels, c->policy->where);
}

/* Can the cluster rely on this holder in the long run? */
static bool is_lasting(const struct chooser *c, size_t node)
{
    const struct placement_node *n = &c->roster->nodes[node];

    return !n->is_draining && !n->is_ephemeral &&
           !c->roster->status[node].is_past_grace && has_labels(c, node);
}

static size_t count_lasting(const struct chooser *c)
{
    size_t n = 0;

    for (size_t i = 0; i < c->image->holders_len; i++)
        n += is_lasting(c, c->image->holders[i]);
    return n;
}

static bool has_draining_holder(const struct chooser *c)
{
    for (size_t i = 0; i < c->image->holders_len; i++)
        if (c->roster->nodes[c->image->holders[i]].is_draining)
            return true;
    return false;
}

static void choose_node(struct chooser *c, size_t node)
{
    bool has = c->states[node] == COPY_SURPLUS;
    bool is_online = c->roster->status[node].is_online;

    c->states[node] = has ? COPY_KEPT : COPY_WANTED;
    c->result.chosen++;
    c->result.kept += has && is_online;
    c->result.fetching += !has && is_online;
}

static void choose_holders(struct chooser *c)
{
    for (size_t i = 0; i < c->image->holders_len; i++)
        if (is_lasting(c, c->image->holders[i]))
            choose_node(c, c->image->holders[i]);
}

static bool is_full(const struct chooser *c, size_t node)
{
    const struct roster_status *s = &c->roster->status[node];

    return s->is_full && c->image->size >= s->full_from;
}

/* A policy for all nodes does not wait for ephemeral members that are offline. In a large cluster,
 * some always are. */
static bool is_expected(const struct chooser *c, size_t node)
{
    const struct roster_status *s = &c->roster->status[node];

    return !s->is_past_grace &&
           (s->is_online || !c->roster->nodes[node].is_ephemeral ||
            c->policy->replicas != PLACEMENT_ALL);
}

static void consider_node(struct chooser *c, size_t node)
{
    bool has = c->states[node] == COPY_SURPLUS;

    if (!is_expected(c, node))
        return;
    if (!has && is_full(c, node))
        c->result.count.full++;
    else if (has || c->roster->status[node].is_online)
        choose_node(c, node);
}

static void choose_ranked(struct chooser *c, struct placement_pool *pool)
{
    const struct roster *r = c->roster;
    size_t replicas = c->policy->replicas;

    /* The order does not matter if every node is needed. */
    placement_start(pool, c->image->hash);
    for (size_t i = 0; i < pool->len && c->result.chosen < replicas; i++)
        consider_node(c, replicas < pool->len ? placement_next(pool)
                                              : placement_pool_node(pool, i));
    /* The places that no online node can take wait for the offline members. */
    for (size_t i = 0; i < pool->len && c->result.chosen < replicas; i++) {
        size_t node = placement_pool_node(pool, i);

        if (c->states[node] == COPY_NONE && !r->nodes[node].is_ephemeral &&
            !r->status[node].is_past_grace && !is_full(c, node))
            choose_node(c, node);
    }
}

/* These nodes are not counted as chosen, so that no other node waits for them. */
static void add_demand(struct chooser *c)
{
    const struct roster *r = c->roster;

    for (size_t node = 0; node < r->len; node++) {
        if (c->image->demand[node] == DEMAND_NONE ||
            r->nodes[node].is_draining || r->status[node].is_past_grace ||
            !has_labels(c, node))
            continue;
        if (c->states[node] == COPY_SURPLUS) {
            c->states[node] = COPY_KEPT;
        } else if (c->states[node] == COPY_NONE && r->status[node].is_online &&
                   !is_full(c, node)) {
            c->states[node] = COPY_WANTED;
            c->result.fetching++;
        }
    }
}

static void count_holders(struct chooser *c)
{
    struct assignment *a = &c->result;

    for (size_t i = 0; i < c->image->holders_len; i++) {
        size_t node = c->image->holders[i];
        const struct placement_node *n = &c->roster->nodes[node];
        bool is_online = c->roster->status[node].is_online;

        a->sources += is_online;
        if (!has_labels(c, node)) {
            a->count.excluded++;
        } else if (is_online) {
            /* A draining node is not among the nodes that "all" refers to. */
            a->count.online +=
                !n->is_draining || c->policy->replicas != PLACEMENT_ALL;
            a->safe += c->states[node] == COPY_KEPT || is_lasting(c, node);
        }
    }
}

/* ---- without a policy -----------------------------------------------------*/

typedef bool candidate_fn(const struct chooser *c, size_t node);

static bool is_unchosen_holder(const struct chooser *c, size_t node)
{
    return c->states[node] == COPY_SURPLUS && is_lasting(c, node);
}

static bool could_fetch(const struct chooser *c, size_t node)
{
    return c->states[node] == COPY_NONE && is_lasting(c, node) &&
           !is_full(c, node);
}

static bool can_fetch_now(const struct chooser *c, size_t node)
{
    return could_fetch(c, node) && c->roster->status[node].is_online;
}

static bool is_in_chosen_site(const struct chooser *c, size_t node)
{
    const struct roster *r = c->roster;

    for (size_t i = 0; i < r->len; i++)
        if ((c->states[i] == COPY_KEPT || c->states[i] == COPY_WANTED) &&
            placement_share_site(&r->nodes[i], &r->nodes[node]))
            return true;
    return false;
}

/* The first candidate in the ranking, but with `spreads` preferably one in another site than the chosen
 * nodes. Returns ROSTER_NONE if there is none. */
static size_t find_candidate(const struct chooser *c,
                             struct placement_pool *pool, bool spreads,
                             candidate_fn *is_candidate)
{
    size_t first = ROSTER_NONE;

    placement_start(pool, c->image->hash);
    for (size_t i = 0; i < pool->len; i++) {
        size_t node = placement_next(pool);

        if (!is_candidate(c, node))
            continue;
        if (!spreads || !is_in_chosen_site(c, node))
            return node;
        if (first == ROSTER_NONE)
            first = node;
    }
    return first;
}

/* A place that no online node can take waits for an offline member. */
static void choose_default(struct chooser *c, size_t replicas)
{
    static candidate_fn *const preferred[] = {is_unchosen_holder, can_fetch_now,
                                              could_fetch};
    struct roster *r = c->roster;
    struct placement_policy policy = {DEFAULT_REPLICAS, "", ""};
    struct placement_pool *pool;
    size_t node;

    policy.spread = placement_default_spread(r->nodes, r->len, &policy, NULL);
    pool = roster_pool(r, &policy);
    for (size_t i = 0; i < sizeof preferred / sizeof *preferred; i++)
        while (c->result.chosen < replicas &&
               (node = find_candidate(c, pool, *policy.spread != '\0',
                                      preferred[i])) != ROSTER_NONE)
            choose_node(c, node);
    for (node = 0; node < r->len && c->result.chosen < replicas; node++)
        c->result.count.full += c->states[node] == COPY_NONE &&
                                is_lasting(c, node) && is_full(c, node);
}

/* The result is 0 if the image lacks the mark, or if no member can keep it for long. */
static size_t count_default(const struct chooser *c)
{
    const struct roster *r = c->roster;
    size_t n = 0;

    for (size_t i = 0; i < r->len && n < DEFAULT_REPLICAS; i++)
        n += !r->nodes[i].is_draining && !r->nodes[i].is_ephemeral;
    return c->image->has_default ? n : 0;
}

static void assign_without_policy(struct chooser *c)
{
    const struct assignment_image *im = c->image;
    struct copies_count *count = &c->result.count;
    size_t replicas = count_default(c), lasting = count_lasting(c);

    /* Until the first replica is reported, the node that added the image is not known as a holder. */
    if (replicas > 0 && lasting != replicas &&
        (im->holders_len > 0 || im->is_on_consumer))
        choose_default(c, replicas);
    else if ((has_draining_holder(c) || im->is_on_consumer) && lasting == 0)
        choose_ranked(c, roster_pool(c->roster, c->policy));
    else
        choose_holders(c);
    count_holders(c);
    /* Only a policy takes a replica from a draining or ephemeral member. */
    for (size_t i = 0; i < im->holders_len; i++)
        if (!is_lasting(c, im->holders[i]))
            c->states[im->holders[i]] = COPY_KEPT;
    c->result.needed = count->wanted = count->possible = 1;
    /* If one replica is enough, it may be on a node that is offline. */
    count->is_short = im->holders_len == 0;
    if (replicas > 1) {
        count->is_managed = true;
        count->wanted = replicas;
        count->possible = im->holders_len > 0 ? c->result.chosen : replicas;
        count->is_short = count->online < replicas;
    }
}

/* ---- with a policy --------------------------------------------------------*/

static size_t count_expected(const struct chooser *c,
                             const struct placement_pool *pool)
{
    size_t n = 0;

    for (size_t i = 0; i < pool->len; i++)
        n += is_expected(c, placement_pool_node(pool, i));
    return n > 0 ? n : 1;
}

static void assign_with_policy(struct chooser *c)
{
    struct placement_pool *pool = roster_pool(c->roster, c->policy);
    struct assignment *a = &c->result;
    struct copies_count *count = &a->count;
    size_t replicas = c->policy->replicas;

    if (!c->roster->has_majority && count_lasting(c) >= replicas)
        choose_holders(c);
    else
        choose_ranked(c, pool);
    count_holders(c);
    if (c->image->demand != NULL)
        add_demand(c);
    a->needed = replicas != PLACEMENT_ALL ? replicas : 1;
    count->has_policy = count->is_managed = true;
    count->wanted =
        replicas != PLACEMENT_ALL ? replicas : count_expected(c, pool);
    count->possible = a->chosen < count->wanted ? a->chosen : count->wanted;
    count->has_no_match = pool->len == 0 && c->policy->where[0] != '\0';
    count->is_short = count->online < count->wanted;
}

struct assignment assignment_make(struct roster *r,
                                  const struct assignment_image *im,
                                  uint8_t *states)
{
    static const struct placement_policy one = {1, "", ""};
    struct chooser c = {.roster = r,
                        .image = im,
                        .policy = im->policy != NULL ? im->policy : &one,
                        .states = states};

    if (r->len > 0)
        memset(states, COPY_NONE, r->len);
    for (size_t i = 0; i < im->holders_len; i++)
        states[im->holders[i]] = COPY_SURPLUS;
    if (im->policy != NULL)
        assign_with_policy(&c);
    else
        assign_without_policy(&c);
    return c.result;
}

bool assignment_releases(const struct assignment *a, const struct roster *r,
                         size_t self, uint64_t now_ms, uint64_t grace_ms,
                         uint64_t *since_ms)
{
    bool is_placed = a->chosen > 0 && a->kept == a->chosen;
    /* A drain must not lower the number of replicas. */
    bool is_needed = self != ROSTER_NONE && r->nodes[self].is_draining &&
                     a->safe < a->needed;

    if (!a->count.is_managed || !is_placed || is_needed || !r->has_majority) {
        *since_ms = 0;
        return false;
    }
    if (*since_ms != 0)
        return now_ms - *since_ms >= grace_ms;
    *since_ms = now_ms;
    return false;
}

enum drain_state assignment_drain_state(const struct assignment *a)
{
    if (a->safe >= a->needed)
        return DRAIN_SAFE;
    if (a->sources == 0)
        return DRAIN_NO_SOURCE;
    if (a->fetching > 0)
        return DRAIN_COPYING;
    if (a->chosen > a->kept)
        return DRAIN_OFFLINE;
    return a->count.full > 0 ? DRAIN_NO_SPACE : DRAIN_NO_NODE;
}

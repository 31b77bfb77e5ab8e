/* Replicas among 300 members that join, fail, drain and are cut off, in virtual time. The decisions
 * are those of roster.c and assignment.c; the catalogue, the network and the transfers are a model.
 *
 * Each site has two views of the cluster. One is refreshed every second and the other every LAG_S
 * seconds, so that half of the members always act on outdated information.
 *
 * FIRN_SIM_LONG=1 selects ten times as many images and a longer churn. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/assignment.h"
#include "test.h"

#define MEMBERS 300
#define GRACE_S 10
#define LAG_S 3
#define REPLICAS 3
/* The time in which a new image must have its replicas. */
#define PROMPT_S (2 * LAG_S)
/* The time in which the cluster must have replaced and released replicas. */
#define SETTLE_S (2 * GRACE_S + 4 * LAG_S)
#define IMAGE_BYTES 1000

struct member {
    struct placement_node node;
    bool is_listed, is_alive, is_full;
    unsigned site;
    uint64_t died_s;
};

struct image {
    struct hash hash;
    const struct placement_policy *policy;
    uint64_t added_s;
    bool has[MEMBERS];
    bool reported[2][MEMBERS]; /* the catalogue of each site */
    uint64_t surplus_ms[MEMBERS];
};

struct world {
    uint64_t random, now_s;
    struct member members[MEMBERS];
    struct image *images;
    size_t len, cap;
    struct roster views[2][2];      /* by site and lag */
    size_t fetches[2], releases[2]; /* by site */
    size_t ephemeral_fetches;
};

static const struct placement_policy three = {REPLICAS, "", ""};
static const struct placement_policy spread = {REPLICAS, "", "rack"};
static const struct placement_policy all = {PLACEMENT_ALL, "", ""};

static size_t scaled(size_t n)
{
    return getenv("FIRN_SIM_LONG") != NULL ? 10 * n : n;
}

static uint64_t any(struct world *w, uint64_t bound)
{
    uint64_t z = w->random += UINT64_C(0x9e3779b97f4a7c15);

    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return (z ^ z >> 31) % bound;
}

/* A new machine takes the slot. Ids begin with the slot, which keeps the members in order. */
static void join(struct world *w, size_t slot, bool is_ephemeral)
{
    static const char *const racks[] = {"rack=a\n", "rack=b\n", "rack=c\n"};
    struct member *m = &w->members[slot];

    *m = (struct member){.node = {.weight = (uint8_t)(38 + any(w, 3)),
                                  .labels = racks[slot % 3],
                                  .is_ephemeral = is_ephemeral},
                         .is_listed = true,
                         .is_alive = true};
    m->node.id.b[0] = (uint8_t)(slot >> 8);
    m->node.id.b[1] = (uint8_t)slot;
    for (size_t i = 2; i < NODE_ID_LEN; i++)
        m->node.id.b[i] = (uint8_t)any(w, 256);
    for (struct image *im = w->images; im < w->images + w->len; im++) {
        im->has[slot] = im->reported[0][slot] = im->reported[1][slot] = false;
        im->surplus_ms[slot] = 0;
    }
}

static void destroy(struct world *w, size_t slot)
{
    w->members[slot].is_alive = false;
    w->members[slot].died_s = w->now_s;
}

/* The first `permanent` of `len` members are permanent. */
static struct world *new_world(uint64_t seed, size_t len, size_t permanent)
{
    struct world *w = calloc(1, sizeof *w);

    w->random = seed;
    w->now_s = 1;
    w->cap = scaled(100);
    w->images = calloc(w->cap, sizeof *w->images);
    for (size_t i = 0; i < len; i++)
        join(w, i, i >= permanent);
    return w;
}

static void free_world(struct world *w)
{
    for (size_t i = 0; i < 4; i++)
        roster_clear(&w->views[i / 2][i % 2]);
    free(w->images);
    free(w);
}

static bool reaches(const struct world *w, unsigned site, size_t slot)
{
    return w->members[slot].is_alive && w->members[slot].site == site;
}

static size_t any_alive(struct world *w, size_t begin, size_t end)
{
    for (;;) {
        size_t slot = begin + any(w, end - begin);

        if (w->members[slot].is_alive)
            return slot;
    }
}

static struct image *add_image(struct world *w, size_t origin,
                               const struct placement_policy *policy)
{
    struct image *im = &w->images[w->len++];

    CHECK(w->len <= w->cap);
    for (size_t i = 0; i < HASH_SIZE; i++)
        im->hash.b[i] = (uint8_t)any(w, 256);
    im->policy = policy;
    im->added_s = w->now_s;
    im->has[origin] = true;
    return im;
}

/* The intact replicas that a site can reach among the first `end` members. */
static size_t count(const struct world *w, const struct image *im,
                    unsigned site, size_t end)
{
    size_t n = 0;

    for (size_t i = 0; i < end; i++)
        n += im->has[i] && reaches(w, site, i);
    return n;
}

static size_t slot_of(const struct roster *r, size_t node)
{
    return (size_t)r->nodes[node].id.b[0] << 8 | r->nodes[node].id.b[1];
}

static void refresh(struct world *w, struct roster *r, unsigned site)
{
    CHECK_OK(roster_begin(r, MEMBERS));
    for (size_t i = 0; i < MEMBERS; i++)
        if (w->members[i].is_listed)
            roster_add(
                r, &w->members[i].node,
                &(struct roster_status){.is_online = reaches(w, site, i),
                                        .is_full = w->members[i].is_full});
    roster_end(r, w->now_s * 1000, GRACE_S * 1000);
}

static struct assignment assign(struct roster *r, const struct image *im,
                                unsigned site, uint8_t states[static MEMBERS])
{
    size_t holders[MEMBERS], len = 0;

    for (size_t i = 0; i < r->len; i++)
        if (im->reported[site][slot_of(r, i)])
            holders[len++] = i;
    return assignment_make(r,
                           &(struct assignment_image){.hash = &im->hash,
                                                      .size = IMAGE_BYTES,
                                                      .policy = im->policy,
                                                      .holders = holders,
                                                      .holders_len = len},
                           states);
}

/* The members that share a view fetch and release as copies.c does. */
static void act(struct world *w, struct image *im, unsigned site, unsigned lag)
{
    struct roster *r = &w->views[site][lag];
    uint8_t states[MEMBERS];
    struct assignment a = assign(r, im, site, states);

    for (size_t i = 0; i < r->len; i++) {
        size_t slot;

        if (states[i] == COPY_NONE)
            continue;
        slot = slot_of(r, i);
        if (slot % 2 != lag || !reaches(w, site, slot) ||
            !node_id_equal(&r->nodes[i].id, &w->members[slot].node.id))
            continue;
        if (states[i] != COPY_SURPLUS)
            im->surplus_ms[slot] = 0;
        if (states[i] == COPY_WANTED && !im->has[slot] &&
            count(w, im, site, MEMBERS) > 0) {
            im->has[slot] = true;
            w->fetches[site]++;
            w->ephemeral_fetches += r->nodes[i].is_ephemeral;
        } else if (states[i] == COPY_SURPLUS && im->has[slot] &&
                   assignment_releases(&a, r, i, w->now_s * 1000,
                                       GRACE_S * 1000, &im->surplus_ms[slot]) &&
                   count(w, im, site, MEMBERS) > 1) {
            im->has[slot] = false;
            im->surplus_ms[slot] = 0;
            w->releases[site]++;
        }
    }
}

static void step_site(struct world *w, unsigned site)
{
    refresh(w, &w->views[site][0], site);
    if (w->now_s % LAG_S == 0 || w->views[site][1].len == 0)
        refresh(w, &w->views[site][1], site);
    for (struct image *im = w->images; im < w->images + w->len; im++) {
        for (size_t i = 0; i < MEMBERS; i++)
            if (reaches(w, site, i))
                im->reported[site][i] = im->has[i];
        act(w, im, site, 0);
        act(w, im, site, 1);
    }
}

static void run(struct world *w, size_t seconds)
{
    for (size_t s = 0; s < seconds; s++, w->now_s++) {
        bool is_split = false;

        for (size_t i = 0; i < MEMBERS; i++)
            is_split |= reaches(w, 1, i);
        step_site(w, 0);
        if (is_split)
            step_site(w, 1);
    }
}

static void reset_counters(struct world *w)
{
    w->fetches[0] = w->fetches[1] = w->releases[0] = w->releases[1] = 0;
}

static void check_exact(const struct world *w)
{
    for (size_t i = 0; i < w->len; i++)
        CHECK_EQ_U64(count(w, &w->images[i], 0, MEMBERS), REPLICAS);
}

/* A cluster of 300 permanent members with half of its images, all in place. */
static struct world *new_settled_world(uint64_t seed)
{
    struct world *w = new_world(seed, MEMBERS, MEMBERS);

    while (w->len < w->cap / 2)
        add_image(w, any(w, MEMBERS), w->len % 2 == 0 ? &three : &spread);
    run(w, SETTLE_S);
    check_exact(w);
    reset_counters(w);
    return w;
}

/* The members from slot `begin` on form the second site. */
static void split(struct world *w, size_t begin)
{
    for (size_t i = 0; i < MEMBERS; i++)
        w->members[i].site = i >= begin;
    for (struct image *im = w->images; im < w->images + w->len; im++)
        memcpy(im->reported[1], im->reported[0], sizeof im->reported[1]);
}

static enum drain_state drain_state(struct world *w, const struct image *im)
{
    uint8_t states[MEMBERS];
    struct assignment a = assign(&w->views[0][0], im, 0, states);

    return assignment_drain_state(&a);
}

TEST(fleet, new_images_have_their_replicas_while_ephemeral_members_churn)
{
    struct world *w = new_world(1, MEMBERS, 5);
    struct image *everywhere = add_image(w, 0, &all);

    /* One member is destroyed each second and is replaced much later, so that at times most
     * members are dead. */
    for (size_t s = 0; s < scaled(300); s++) {
        destroy(w, any_alive(w, 5, MEMBERS));
        for (size_t i = 5; i < MEMBERS; i++)
            if (!w->members[i].is_alive &&
                w->now_s - w->members[i].died_s > 200)
                join(w, i, true);
        if (s % 4 == 0)
            add_image(w, any_alive(w, 0, 5), s % 8 == 0 ? &three : &spread);
        run(w, 1);
        for (struct image *im = w->images + 1; im < w->images + w->len; im++)
            CHECK(w->now_s - im->added_s < PROMPT_S ||
                  count(w, im, 0, 5) >= REPLICAS);
    }
    run(w, SETTLE_S);
    for (size_t i = 0; i < MEMBERS; i++)
        CHECK(everywhere->has[i] || !w->members[i].is_alive);
    /* The five permanent members are a majority, so surplus replicas were released. */
    for (struct image *im = w->images + 1; im < w->images + w->len; im++)
        CHECK_EQ_U64(count(w, im, 0, MEMBERS), REPLICAS);
    free_world(w);
}

TEST(fleet, ephemeral_members_take_only_what_permanent_members_cannot)
{
    static const struct placement_policy seven = {7, "", ""};
    struct world *w = new_world(2, MEMBERS, 5);
    struct image *few = add_image(w, 100, &three), *many;

    run(w, SETTLE_S);
    CHECK_EQ_U64(w->ephemeral_fetches, 0);
    CHECK(count(w, few, 0, 5) == REPLICAS && !few->has[100]);
    many = add_image(w, 0, &seven);
    run(w, SETTLE_S);
    CHECK_EQ_U64(count(w, many, 0, 5), 5);
    CHECK_EQ_U64(w->ephemeral_fetches, 2);
    free_world(w);
}

TEST(fleet, new_images_are_placed_at_once_when_most_members_are_destroyed)
{
    struct world *w = new_settled_world(3);
    size_t old = w->len;

    for (size_t i = 0; i < 160; i++)
        destroy(w, any_alive(w, 0, MEMBERS));
    run(w, SETTLE_S);
    CHECK_EQ_U64(w->fetches[0], 0);
    while (w->len < w->cap)
        add_image(w, any_alive(w, 0, MEMBERS), &three);
    run(w, PROMPT_S);
    for (size_t i = old; i < w->len; i++)
        CHECK(count(w, &w->images[i], 0, MEMBERS) >= REPLICAS);
    run(w, SETTLE_S);
    CHECK_EQ_U64(w->releases[0], 0);
    free_world(w);
}

TEST(fleet, a_site_that_is_cut_off_places_only_its_new_images)
{
    struct world *w = new_settled_world(4);
    size_t old = w->len;
    struct image *fresh;

    split(w, 200);
    run(w, SETTLE_S);
    CHECK_EQ_U64(w->fetches[1] + w->releases[1], 0);
    for (size_t i = 0; i < old; i++) {
        size_t replicas = count(w, &w->images[i], 0, MEMBERS);

        /* No replica can be made if all holders are on the other side. */
        CHECK(replicas == REPLICAS ||
              count(w, &w->images[i], 1, MEMBERS) == REPLICAS);
    }
    fresh = add_image(w, 250, &three);
    run(w, PROMPT_S);
    CHECK(count(w, fresh, 1, MEMBERS) >= REPLICAS);

    split(w, MEMBERS);
    run(w, SETTLE_S);
    check_exact(w);
    free_world(w);
}

TEST(fleet, draining_and_replacing_members_never_lowers_a_count)
{
    struct world *w = new_settled_world(5);
    size_t unmanaged = w->len, replaced = 0;

    for (size_t i = 0; i < 10; i++)
        add_image(w, i, NULL);
    for (size_t s = 0; s < scaled(60); s++) {
        w->members[s % MEMBERS].node.is_draining = true;
        run(w, 1);
        for (size_t slot = 0; slot < MEMBERS; slot++) {
            bool is_done = w->members[slot].node.is_draining;

            for (size_t i = 0; i < w->len && is_done; i++)
                is_done = !w->images[i].has[slot] ||
                          drain_state(w, &w->images[i]) == DRAIN_SAFE;
            if (is_done)
                join(w, slot, false);
            replaced += is_done;
        }
        for (size_t i = 0; i < w->len; i++)
            CHECK(count(w, &w->images[i], 0, MEMBERS) >=
                  (i < unmanaged ? REPLICAS : 1));
    }
    CHECK(replaced >= scaled(60) - PROMPT_S);
    free_world(w);
}

TEST(fleet, a_drain_that_cannot_finish_gives_the_cause_and_keeps_the_replica)
{
    struct world *w = new_world(6, 3, 3);
    struct image *im = add_image(w, 0, &three);

    run(w, PROMPT_S);
    w->members[0].node.is_draining = true;
    run(w, SETTLE_S);
    CHECK_EQ_U64(drain_state(w, im), DRAIN_NO_NODE);
    join(w, 3, false);
    w->members[3].is_full = true;
    run(w, SETTLE_S);
    CHECK_EQ_U64(drain_state(w, im), DRAIN_NO_SPACE);
    w->members[3].is_full = w->members[3].is_alive = false;
    run(w, LAG_S);
    CHECK_EQ_U64(drain_state(w, im), DRAIN_OFFLINE);
    CHECK(im->has[0]);
    w->members[3].is_alive = true;
    run(w, SETTLE_S);
    CHECK_EQ_U64(drain_state(w, im), DRAIN_SAFE);
    CHECK(im->has[3] && !im->has[0]);

    im = add_image(w, 0, NULL);
    im->reported[0][0] = true;
    destroy(w, 0);
    run(w, SETTLE_S);
    CHECK_EQ_U64(drain_state(w, im), DRAIN_NO_SOURCE);
    free_world(w);
}

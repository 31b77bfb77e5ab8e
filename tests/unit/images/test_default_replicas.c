/* The replicas of a version that has no policy. */
#include <string.h>

#include "images/assignment.h"
#include "test.h"

#define NODES_MAX 8
#define GRACE_MS 1000

/* In each string, one character describes one node. */
struct scene {
    /* "." online, "o" offline, "g" past its grace period, "d" draining, "e" ephemeral, "f" full */
    const char *nodes;
    const char *holders; /* "h" or "." */
    const char *sites;   /* "a" or "b"; may be NULL */
    bool is_unmarked;
    uint8_t seed; /* of the image's hash */
};

struct outcome {
    struct assignment a;
    char
        states[NODES_MAX + 1]; /* "." none, "K" kept, "W" wanted, "S" surplus */
};

static void add_nodes(struct roster *r, const struct scene *s, bool is_late)
{
    CHECK(roster_begin(r, NODES_MAX) == ERR_OK);
    for (size_t i = 0; s->nodes[i] != '\0'; i++) {
        char kind = s->nodes[i];

        roster_add(r,
                   &(struct placement_node){.id = {{(uint8_t)(i + 1)}},
                                            .labels = s->sites == NULL ? ""
                                                      : s->sites[i] == 'a'
                                                          ? "site=a\n"
                                                          : "site=b\n",
                                            .is_draining = kind == 'd',
                                            .is_ephemeral = kind == 'e'},
                   &(struct roster_status){
                       .is_online = kind != 'g' && !(is_late && kind == 'o'),
                       .is_full = kind == 'f'});
    }
    roster_end(r, is_late ? GRACE_MS : 0, GRACE_MS);
}

static struct outcome assign(struct scene s)
{
    struct hash hash = {{s.seed}};
    size_t holders[NODES_MAX];
    struct assignment_image im = {
        .hash = &hash, .has_default = !s.is_unmarked, .holders = holders};
    uint8_t states[NODES_MAX];
    struct roster r = {0};
    struct outcome out = {0};

    add_nodes(&r, &s, false);
    add_nodes(&r, &s, true);
    for (size_t i = 0; i < r.len; i++)
        if (s.holders[i] == 'h')
            holders[im.holders_len++] = i;
    out.a = assignment_make(&r, &im, states);
    for (size_t i = 0; i < r.len; i++)
        out.states[i] = ".KWS"[states[i]];
    roster_clear(&r);
    return out;
}

TEST(default_replicas, holders_stay_and_one_able_member_is_added)
{
    static const struct {
        struct scene scene;
        const char *states;
        size_t wanted;
        bool is_short;
    } cases[] = {
        {{".", "h"}, "K", 1, false},
        {{".e", "h."}, "K.", 1, false},
        {{".e", ".h"}, "WK", 1, false},
        {{"ee", "h."}, "K.", 1, false},
        {{"..", "h."}, "KW", 2, true},
        {{"..", "h.", .is_unmarked = true}, "K.", 1, false},
        {{"...", "hhh", .is_unmarked = true}, "KKK", 1, false},
        {{"...", "..."}, "...", 2, true},
        {{"....", "h..h"}, "K..K", 2, false},
        {{".ofed.", "h....."}, "K....W", 2, true},
        {{".oe", "h.."}, "KW.", 2, true},
        {{".f", "h."}, "K.", 2, true},
        {{".o.", "hh."}, "KK.", 2, true},
        {{".g.", "hh."}, "KKW", 2, true},
        {{"d.", "hh"}, "KK", 1, false},
        {{"d..", "hh."}, "KKW", 2, false},
        {{"....", "h...", "aaba"}, "K.W.", 2, true},
        {{"..o", "h..", "aab"}, "KW.", 2, true},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct scene s = cases[i].scene;

        for (s.seed = 0; s.seed < 32; s.seed++) {
            struct outcome o = assign(s);

            CHECK_STR(o.states, cases[i].states);
            CHECK(o.a.count.wanted == cases[i].wanted);
            CHECK(o.a.count.is_short == cases[i].is_short);
        }
    }
}

TEST(default_replicas, a_third_replica_is_surplus_unless_its_site_needs_it)
{
    for (uint8_t seed = 0; seed < 32; seed++) {
        struct outcome o =
            assign((struct scene){"....", "hhh.", "aabb", .seed = seed});

        CHECK(strcmp(o.states, "KSK.") == 0 || strcmp(o.states, "SKK.") == 0);
    }
}

static enum drain_state drain(const char *nodes, const char *holders)
{
    struct outcome o =
        assign((struct scene){.nodes = nodes, .holders = holders});

    return assignment_drain_state(&o.a);
}

TEST(default_replicas, a_drain_needs_one_other_replica)
{
    CHECK(drain("d.", "h.") == DRAIN_COPYING);
    CHECK(drain("d.", "hh") == DRAIN_SAFE);
    CHECK(drain("d.o", "hh.") == DRAIN_SAFE);
    CHECK(drain("d.f", "hh.") == DRAIN_SAFE);
    CHECK(drain("do", "hh") == DRAIN_OFFLINE);
    CHECK(drain("df", "h.") == DRAIN_NO_SPACE);
}

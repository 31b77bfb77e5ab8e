/* The spread of a policy that names none. */
#include "images/placement.h"
#include "test.h"

static const struct placement_policy two = {2, "", ""};

/* Each character is a node: a site, an ephemeral node of a third site, or one without a label. */
static const char *spread_of(const char *sites,
                             const struct placement_policy *policy,
                             const struct placement_policy *old)
{
    struct placement_node nodes[8];
    size_t len = 0;

    for (const char *s = sites; *s != '\0'; s++)
        nodes[len++] =
            (struct placement_node){.labels = *s == 'a'   ? "site=a\n"
                                              : *s == 'b' ? "site=b\n"
                                              : *s == 'e' ? "site=e\n"
                                                          : "rack=1\n",
                                    .is_ephemeral = *s == 'e'};
    return placement_default_spread(nodes, len, policy, old);
}

TEST(default_spread, only_a_cluster_with_sites_spreads)
{
    CHECK_STR(spread_of("", &two, NULL), "");
    CHECK_STR(spread_of("---", &two, NULL), "");
    CHECK_STR(spread_of("a--", &two, NULL), "");
    CHECK_STR(spread_of("a-e", &two, NULL), "");
    CHECK_STR(spread_of("aaa", &two, NULL), "site");
    CHECK_STR(spread_of("a-b", &two, NULL), "site");
}

TEST(default_spread, a_policy_without_a_choice_of_sites_does_not_spread)
{
    const struct placement_policy all = {PLACEMENT_ALL, "", ""};
    const struct placement_policy one_site = {2, "site=a\n", ""};
    const struct placement_policy unlabelled = {2, "rack=1\n", ""};

    CHECK_STR(spread_of("aab", &all, NULL), "");
    CHECK_STR(spread_of("aab", &one_site, NULL), "");
    CHECK_STR(spread_of("ab--", &unlabelled, NULL), "");
    CHECK_STR(spread_of("aab", &two, &all), "site");
    CHECK_STR(spread_of("aab", &two, &one_site), "site");
}

TEST(default_spread, an_existing_policy_keeps_its_placement)
{
    CHECK_STR(spread_of("aab", &two, &two), "");
    CHECK_STR(spread_of("aab", &two, &(struct placement_policy){3, "", "site"}),
              "site");
}

#include "server/auth/rules.h"

#include <string.h>

#include "server/auth/tokens.h"
#include "test.h"

static bool allows(const char *text, enum scope scope, const char *name)
{
    struct rules r;

    CHECK_OK(rules_parse(text, &r));
    return rules_allow(&r, scope, slice_of_string(name));
}

TEST(rules, a_pattern_is_a_name_or_a_prefix)
{
    const char *text = "images:write=ci-*,configs:follow=nginx,docs:read=*";

    CHECK(allows(text, SCOPE_IMAGES_WRITE, "ci-a"));
    CHECK(allows(text, SCOPE_IMAGES_READ, "ci-a"));
    CHECK(!allows(text, SCOPE_IMAGES_READ, "ci"));
    CHECK(!allows(text, SCOPE_IMAGES_READ, "CI-a"));
    CHECK(!allows(text, SCOPE_IMAGES_READ, "nginx"));
    CHECK(allows(text, SCOPE_CONFIGS_READ, "nginx"));
    CHECK(!allows(text, SCOPE_CONFIGS_READ, "nginx2"));
    CHECK(!allows(text, SCOPE_CONFIGS_PUBLISH, "nginx"));
    CHECK(allows(text, SCOPE_DOCS_READ, "any/key"));
    CHECK(!allows(text, SCOPE_DOCS_WRITE, "any/key"));
    CHECK(!allows("", SCOPE_DOCS_READ, ""));
}

TEST(rules, a_prefix_must_lie_within_one_pattern)
{
    struct rules r;

    CHECK_OK(rules_parse("docs:write=ci/*,docs:write=lock", &r));
    CHECK(rules_allow_prefix(&r, SCOPE_DOCS_WRITE, slice_of_string("ci/")));
    CHECK(rules_allow_prefix(&r, SCOPE_DOCS_WRITE, slice_of_string("ci/7")));
    CHECK(!rules_allow_prefix(&r, SCOPE_DOCS_WRITE, slice_of_string("ci")));
    CHECK(!rules_allow_prefix(&r, SCOPE_DOCS_WRITE, slice_of_string("")));
    CHECK(!rules_allow_prefix(&r, SCOPE_DOCS_WRITE, slice_of_string("lock")));
}

TEST(rules, malformed_rules_are_refused)
{
    static const char *const texts[] = {
        "images:write",    "images:write=",     "admin=*",
        "blobs:read=a",    "images:write=ci/*", "images:write=*-ci",
        "docs:read=a**",   "docs:read=a b",     "docs:read=a\n",
        "docs:read=\xff*", "docs:read=a,",      ",docs:read=a"};
    char large[RULES_SIZE + 1] = "docs:read=";
    struct rules r;

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        CHECK_ERR(rules_parse(texts[i], &r), ERR_INVALID);
    memset(large + strlen(large), 'a', RULES_SIZE - strlen(large));
    CHECK_ERR(rules_parse(large, &r), ERR_TOO_LARGE);
    large[RULES_SIZE - 1] = '\0';
    CHECK_OK(rules_parse(large, &r));
}

TEST(rules, a_rule_beside_a_wider_scope_is_refused)
{
    static const struct {
        const char *rule, *scope;
        enum err result;
    } cases[] = {
        {"images:write=a", "viewer", ERR_OK},
        {"images:write=a", "operator", ERR_CONFLICT},
        {"images:read=a", "limited", ERR_OK},
        {"images:read=a", "blobs:read", ERR_CONFLICT},
        {"images:read=a", "docs:read", ERR_CONFLICT},
        {"configs:read=a", "configs:follow", ERR_CONFLICT},
        {"configs:follow=a", "operator", ERR_CONFLICT},
        {"configs:publish=a", "operator", ERR_OK},
        {"configs:publish=a", "admin", ERR_CONFLICT},
    };
    struct rules r;

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        CHECK_OK(rules_parse(cases[i].rule, &r));
        CHECK_ERR(rules_check_effect(&r, scope_parse(cases[i].scope), NULL),
                  cases[i].result);
    }
}

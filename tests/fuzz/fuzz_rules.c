/* links: firn_daemon */
/* Name rules. Accepted rules are stored unchanged, fit into one field of a line, give only scopes
 * that have names, and allow their own patterns. */
#include "fuzz.h"
#include "server/auth/rules.h"
#include "server/auth/tokens.h"

#define NAMED_SCOPES                                                           \
    (SCOPE_IMAGES_READ | SCOPE_IMAGES_WRITE | SCOPE_DOCS_READ |                \
     SCOPE_DOCS_WRITE | SCOPE_CONFIGS_READ | SCOPE_CONFIGS_FOLLOW |            \
     SCOPE_CONFIGS_PUBLISH)

static void check_rules(const struct rules *r)
{
    struct rules again;
    struct slice rule;

    REQUIRE(rules_parse(r->text, &again) == ERR_OK &&
            strcmp(again.text, r->text) == 0);
    REQUIRE(strpbrk(r->text, " \t\r\n") == NULL);
    REQUIRE((rules_scopes(r) & ~(unsigned)NAMED_SCOPES) == 0);
    REQUIRE((rules_check_effect(r, SCOPE_ALL, NULL) != ERR_OK) == rules_any(r));
    for (size_t it = 0; rules_next(r, &it, &rule);) {
        char *copy = fuzz_string(rule), *pattern = copy;
        unsigned scope = scope_parse(strsep(&pattern, "="));

        REQUIRE(pattern != NULL &&
                rules_allow(r, scope, slice_of_string(pattern)));
        free(copy);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *text = fuzz_string((struct slice){data, len});
    struct rules all, one = {0};

    if (rules_parse(text, &all) == ERR_OK) {
        REQUIRE(strcmp(all.text, text) == 0);
        check_rules(&all);
    }
    if (rules_add(&one, (struct slice){data, len}, NULL) == ERR_OK)
        REQUIRE(strlen(one.text) == len && strchr(one.text, ',') == NULL);
    check_rules(&one);
    free(text);
    return 0;
}

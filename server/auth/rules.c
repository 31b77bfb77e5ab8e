#include "server/auth/rules.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "server/auth/tokens.h"

/* The characters of the names of images and configurations. */
#define NAME_CHARS                                                             \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+~"

static const struct rule_kind {
    enum scope scope;
    enum scope read; /* which the rule also gives */
    unsigned
        bypasses; /* other scopes that reach the same objects under any name */
} kinds[] = {
    /* A disk is a blob, and a channel is a key. */
    {SCOPE_IMAGES_READ, SCOPE_IMAGES_READ, SCOPE_BLOBS_READ | SCOPE_DOCS_READ},
    {SCOPE_IMAGES_WRITE, SCOPE_IMAGES_READ, 0},
    {SCOPE_CONFIGS_READ, SCOPE_CONFIGS_READ,
     SCOPE_BLOBS_READ | SCOPE_CONFIGS_FOLLOW | SCOPE_CONFIGS_PUBLISH},
    {SCOPE_CONFIGS_FOLLOW, SCOPE_CONFIGS_READ, 0},
    {SCOPE_CONFIGS_PUBLISH, SCOPE_CONFIGS_READ, 0},
    {SCOPE_DOCS_READ, SCOPE_DOCS_READ, 0},
    {SCOPE_DOCS_WRITE, SCOPE_DOCS_READ, 0},
};

struct name_rule {
    const struct rule_kind *kind; /* NULL: the rule has no known scope */
    struct slice stem;            /* the pattern without its "*" */
    bool is_prefix;
};

/* ---- reading ------------------------------------------------------------*/

static struct name_rule split_rule(struct slice text)
{
    struct name_rule rule = {0};

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct slice scope = slice_of_string(scope_text(kinds[i].scope));

        if (text.len <= scope.len + 1 || !slice_has_prefix(text, scope) ||
            text.ptr[scope.len] != '=')
            continue;
        rule.kind = &kinds[i];
        rule.is_prefix = text.ptr[text.len - 1] == '*';
        rule.stem = (struct slice){text.ptr + scope.len + 1,
                                   text.len - scope.len - 1 - rule.is_prefix};
    }
    return rule;
}

/* Returns why the rule is malformed, or NULL. */
static const char *find_fault(struct name_rule rule)
{
    if (rule.kind == NULL)
        return "a rule must be SCOPE=PATTERN, with a scope of images, configs "
               "or docs, such as images:write=ci-*";
    if (!utf8_is_text(rule.stem.ptr, rule.stem.len))
        return "a pattern must be UTF-8 text without control characters";
    for (size_t i = 0; i < rule.stem.len; i++) {
        int ch = rule.stem.ptr[i];

        if (ch == '*')
            return "a pattern may have * only at its end";
        if (ch == ',' || ch == ' ')
            return "a pattern must not contain a comma or a space";
        if (rule.kind->read != SCOPE_DOCS_READ &&
            strchr(NAME_CHARS, ch) == NULL)
            return "the name of an image or configuration has only the "
                   "characters a-z A-Z 0-9 . _ - + ~, so use a pattern such as "
                   "ci-*";
    }
    return NULL;
}

enum err rules_add(struct rules *r, struct slice rule, struct errmsg *em)
{
    const char *fault = find_fault(split_rule(rule));
    size_t len = strlen(r->text);

    if (fault != NULL) {
        err_set(em, "%s", fault);
        return ERR_INVALID;
    }
    if (len + (len > 0) + rule.len >= sizeof r->text) {
        err_set(em, "the rules must have less than %d bytes in total",
                RULES_SIZE);
        return ERR_TOO_LARGE;
    }
    if (len > 0)
        r->text[len++] = ',';
    memcpy(r->text + len, rule.ptr, rule.len);
    r->text[len + rule.len] = '\0';
    return ERR_OK;
}

static bool next_item(const char *text, size_t *it, struct slice *out)
{
    if (text[*it] == '\0')
        return false;
    *it += *it > 0; /* the comma */
    *out =
        (struct slice){(const uint8_t *)text + *it, strcspn(text + *it, ",")};
    *it += out->len;
    return true;
}

enum err rules_parse(const char *text, struct rules *out)
{
    struct rules r = {0};
    struct slice rule;
    enum err e = ERR_OK;

    for (size_t it = 0; e == ERR_OK && next_item(text, &it, &rule);)
        e = rules_add(&r, rule, NULL);
    if (e == ERR_OK)
        *out = r;
    return e;
}

bool rules_next(const struct rules *r, size_t *it, struct slice *out)
{
    return next_item(r->text, it, out);
}

/* ---- decisions ----------------------------------------------------------*/

static unsigned scopes_of(struct name_rule rule)
{
    assert(rule.kind != NULL);
    return rule.kind->scope | rule.kind->read;
}

unsigned rules_scopes(const struct rules *r)
{
    unsigned scopes = 0;
    struct slice text;

    for (size_t it = 0; rules_next(r, &it, &text);)
        scopes |= scopes_of(split_rule(text));
    return scopes;
}

static bool has_match(const struct rules *r, unsigned scope, struct slice name,
                      bool is_prefix)
{
    struct slice text;

    for (size_t it = 0; rules_next(r, &it, &text);) {
        struct name_rule rule = split_rule(text);

        if ((scopes_of(rule) & scope) != 0 &&
            slice_has_prefix(name, rule.stem) &&
            (rule.is_prefix || (!is_prefix && name.len == rule.stem.len)))
            return true;
    }
    return false;
}

bool rules_allow(const struct rules *r, unsigned scope, struct slice name)
{
    return has_match(r, scope, name, false);
}

bool rules_allow_prefix(const struct rules *r, unsigned scope,
                        struct slice prefix)
{
    return has_match(r, scope, prefix, true);
}

enum err rules_check_effect(const struct rules *r, unsigned scopes,
                            struct errmsg *em)
{
    struct slice text;

    if ((scopes & SCOPE_OPERATOR) == SCOPE_OPERATOR)
        scopes |= SCOPE_CONFIGS_FOLLOW;
    for (size_t it = 0; rules_next(r, &it, &text);) {
        const struct rule_kind *kind = split_rule(text).kind;
        unsigned wider;

        assert(kind != NULL);
        wider = scopes & (kind->scope | kind->bypasses | SCOPE_ADMIN);
        if (wider == 0)
            continue;
        err_set(em,
                "the rule %.*s would limit nothing, because the role or the "
                "scopes include %s",
                (int)text.len, (const char *)text.ptr,
                scope_text(1u << __builtin_ctz(wider)));
        return ERR_CONFLICT;
    }
    return ERR_OK;
}

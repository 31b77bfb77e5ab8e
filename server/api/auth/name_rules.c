#include "server/api/auth/name_rules.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "images/image_name.h"
#include "raft/kv.h"
#include "server/api/auth/login.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/routes.h"
#include "server/http/server.h"

#define OWN_KEYS_HAVE_NO_RULE                                                  \
    "no rule applies to the node's own keys below " KV_OWN_PREFIX

static bool is_for_keys(unsigned scopes)
{
    return (scopes & (SCOPE_DOCS_READ | SCOPE_DOCS_WRITE)) != 0;
}

/* ---- routes ---------------------------------------------------------------*/

/* The handler uses the same decoded string, and neither keys nor names are resolved as paths. */
static bool allows_path(const struct call *c, enum scope scope)
{
    struct slice name = slice_of_string(c->args[0]);

    if (is_for_keys(scope))
        return caller_may_key(&c->caller, scope, name, false);
    return image_name_is_valid(c->args[0]) &&
           rules_allow(&c->caller.rules, scope, name);
}

unsigned call_scope_by_rule(const struct call *c)
{
    const struct route *r = c->route;
    unsigned admitting = r->rule_scopes != 0 ? r->rule_scopes : r->scope;

    if (r->rule == RULE_NEVER ||
        (rules_scopes(&c->caller.rules) & admitting) == 0)
        return 0;
    return r->rule == RULE_BY_PATH && !allows_path(c, r->scope) ? 0 : r->scope;
}

/* ---- names ----------------------------------------------------------------*/

bool caller_may_key(const struct caller *who, enum scope scope,
                    struct slice key, bool is_prefix)
{
    if ((who->scopes & scope) != 0)
        return true;
    if (kv_is_own(key))
        return false;
    return is_prefix ? rules_allow_prefix(&who->rules, scope, key)
                     : rules_allow(&who->rules, scope, key);
}

/* A client reads before it writes, so the refusal of a read must also name the scope for writing. */
static const char *scopes_for_rule(enum scope scope)
{
    if (scope == SCOPE_IMAGES_READ)
        return "images:write (or images:read, to read only)";
    if (scope == SCOPE_DOCS_READ)
        return "docs:write (or docs:read, to read only)";
    if (scope == SCOPE_CONFIGS_READ)
        return "configs:publish or configs:follow (or configs:read, to read "
               "only)";
    return scope_text(scope);
}

void reply_outside_rules(struct call *c, enum scope scope, const char *name)
{
    const struct rules *rules = &c->caller.rules;
    json_t *cause;

    if (!rules_any(rules)) {
        reply_denied(
            c, (struct decision){.verdict = ACL_DENIED_SCOPE, .scope = scope});
        return;
    }
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    cause = json_pack("{s:s, s:b}", "scope", scope_text(scope), "has_rules", 1);
    if (is_for_keys(scope) && kv_is_own(slice_of_string(name)))
        reply_problem_with(c, PROBLEM_SCOPE_MISSING, cause,
                           OWN_KEYS_HAVE_NO_RULE
                           ", such as \"%s\"; the login has "
                           "the rules %s",
                           name, rules->text);
    else
        reply_problem_with(
            c, PROBLEM_SCOPE_MISSING, cause,
            "the request needs a rule for \"%s\" with %s, but the "
            "login has the rules %s",
            name, scopes_for_rule(scope), rules->text);
}

void call_refuse_name(struct call *c, enum scope scope, struct slice name)
{
    char text[sizeof c->audit_object];

    utf8_copy_text(text, sizeof text, name.ptr, name.len);
    call_name_object(c, text);
    reply_outside_rules(c, scope, text);
}

bool call_check_name(struct call *c, enum scope scope, const char *name)
{
    if (caller_may_name(&c->caller, scope, name))
        return true;
    call_refuse_name(c, scope, slice_of_string(name));
    return false;
}

/* ---- JSON -----------------------------------------------------------------*/

json_t *json_rules(const struct rules *r)
{
    json_t *list = json_array();
    struct slice rule;

    for (size_t it = 0; rules_next(r, &it, &rule);)
        list = json_push(list, json_stringn((const char *)rule.ptr, rule.len));
    return list;
}

/* Returns why a well-formed rule can allow no name, or NULL. */
static const char *why_unmatchable(const char *rule)
{
    const char *pattern = strchr(rule, '=') + 1;
    char stem[RULES_SIZE];

    if (slice_has_prefix(slice_of_string(rule), slice_of_string("docs:")))
        return kv_is_own(slice_of_string(pattern)) ? OWN_KEYS_HAVE_NO_RULE
                                                   : NULL;
    snprintf(stem, sizeof stem, "%.*s", (int)strcspn(pattern, "*"), pattern);
    return stem[0] == '\0' || image_name_is_valid(stem) ? NULL
                                                        : IMAGE_NAME_RULE;
}

bool json_in_rules(struct json_in *in, struct rules *out)
{
    const json_t *list = json_in_array(in, "rules"), *item;
    struct errmsg em = {0};
    size_t i;

    if (list == NULL)
        return false;
    *out = (struct rules){0};
    json_array_foreach(list, i, item)
    {
        const char *text = json_string_value(item), *why;
        struct slice rule = {(const uint8_t *)text, json_string_length(item)};

        if (text == NULL || rules_add(out, rule, &em) != ERR_OK) {
            json_in_refuse(in, "rules", "%s",
                           text == NULL ? "a rule must be a string" : em.text);
            continue;
        }
        why = why_unmatchable(text);
        if (why != NULL)
            json_in_refuse(in, "rules",
                           "the rule %s would allow nothing, because %s", text,
                           why);
    }
    return true;
}

void json_in_check_rules(struct json_in *in, const struct rules *r,
                         unsigned scopes)
{
    struct errmsg em = {0};

    if (rules_check_effect(r, scopes, &em) != ERR_OK)
        json_in_refuse(in, "rules", "%s", em.text);
}

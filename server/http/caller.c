#include "server/http/caller.h"

#include <assert.h>
#include <string.h>

#include "server/http/reply.h"
#include "server/http/server.h"

bool caller_has_rights(const struct caller *who)
{
    return who->scopes != 0 || rules_any(&who->rules);
}

bool caller_is_owner(const struct caller *who)
{
    return who->kind == CALLER_OWNER ||
           (who->kind == CALLER_SESSION && strcmp(who->name, USERS_OWNER) == 0);
}

struct decision caller_decide_object(const struct caller *who,
                                     enum acl_action action,
                                     const struct acl_object *object)
{
    const struct acl_who subject = {
        .peer = who->kind == CALLER_MEMBER ? &who->peer : NULL,
        .is_caller = true,
        .scopes = who->scopes,
    };

    return (struct decision){.verdict = acl_check(&subject, action, object),
                             .scope = acl_scope(action, object)};
}

struct decision caller_decide(const struct caller *who, enum acl_action action,
                              enum acl_kind kind)
{
    return caller_decide_object(who, action,
                                &(struct acl_object){.kind = kind});
}

bool caller_may_read(const struct caller *who, enum acl_kind kind)
{
    return caller_decide(who, ACL_READ, kind).verdict == ACL_ALLOWED;
}

bool caller_may_name(const struct caller *who, enum scope scope,
                     const char *name)
{
    const struct acl_object any = {.kind = ACL_ROUTE, .scope = scope};

    return caller_decide_object(who, ACL_CALL, &any).verdict == ACL_ALLOWED ||
           rules_allow(&who->rules, scope, slice_of_string(name));
}

static void reply_lacks_scope(struct call *c, enum scope scope)
{
    const struct rules *rules = &c->caller.rules;
    json_t *cause = json_pack("{s:s, s:b}", "scope", scope_text(scope),
                              "has_rules", (int)rules_any(rules));

    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    if (!rules_any(rules))
        reply_problem_with(c, PROBLEM_SCOPE_MISSING, cause,
                           "the request needs the scope %s", scope_text(scope));
    else
        reply_problem_with(
            c, PROBLEM_SCOPE_MISSING, cause,
            "the request needs the scope %s without a limit, but the "
            "login has the rules %s",
            scope_text(scope), rules->text);
}

void reply_denied(struct call *c, struct decision d)
{
    const char *name = api_context(c->api)->node->name;

    assert(d.verdict != ACL_ALLOWED);
    if (d.verdict == ACL_DENIED_SCOPE) {
        reply_lacks_scope(c, d.scope);
        return;
    }
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    if (d.verdict == ACL_DENIED_FORWARDED)
        reply_problem(c, PROBLEM_ONLY_HERE,
                      "%s does not accept this request through another node.",
                      name);
    else
        reply_problem(c, PROBLEM_ONLY_HERE,
                      "%s does not give the forwarding node access to its "
                      "files, documents and images. Run `firn access` on %s to "
                      "see which nodes have access.",
                      name, name);
}

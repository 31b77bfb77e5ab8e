#include "server/http/caller.h"

#include <assert.h>
#include <string.h>

#include "server/http/reply.h"
#include "server/http/server.h"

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

void reply_denied(struct call *c, struct decision d)
{
    const char *name = api_context(c->api)->node->name;

    assert(d.verdict != ACL_ALLOWED);
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    if (d.verdict == ACL_DENIED_SCOPE)
        reply_problem(c, PROBLEM_SCOPE_MISSING,
                      "the request needs the scope %s", scope_text(d.scope));
    else if (d.verdict == ACL_DENIED_FORWARDED)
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

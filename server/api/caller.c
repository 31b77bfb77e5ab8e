#include "server/api/caller.h"

#include <assert.h>
#include <string.h>

#include "server/http/reply.h"
#include "server/http/routes.h"
#include "server/http/server.h"

#define KEYS_PATH "/api/v1/cluster/"

static struct decision decide(const struct caller *who, enum acl_action action,
                              const struct acl_object *object)
{
    const struct acl_who facts = {
        .peer = who->kind == CALLER_MEMBER ? &who->peer : NULL,
        .is_caller = true,
        .scopes = who->scopes,
    };

    return (struct decision){.verdict = acl_check(&facts, action, object),
                             .scope = acl_scope(action, object)};
}

struct decision caller_decide(const struct caller *who, enum acl_action action,
                              enum acl_kind kind)
{
    return decide(who, action, &(struct acl_object){.kind = kind});
}

bool caller_may_read(const struct caller *who, enum acl_kind kind)
{
    return caller_decide(who, ACL_READ, kind).verdict == ACL_ALLOWED;
}

/* Routes that cannot be forwarded although they do not require the scope admin: logins, the
 * dashboard, calls to a third node, and stopping p2p, which carries the call. */
static bool is_local_only(const struct route *r)
{
    return (r->scope == SCOPE_NONE && strcmp(r->method, "GET") != 0) ||
           r->handle == handle_dashboard || r->handle == handle_asset ||
           r->handle == handle_node_call || r->handle == handle_p2p_stop;
}

struct decision caller_decide_route(const struct caller *who,
                                    const struct route *r)
{
    static const enum acl_kind stored[] = {ACL_BLOB, ACL_DOCUMENT, ACL_IMAGE};
    struct decision d =
        decide(who, ACL_CALL,
               &(struct acl_object){.kind = ACL_ROUTE,
                                    .scope = r->scope,
                                    .is_local_only = is_local_only(r)});

    /* Keys have the scopes of documents, but access.peers does not apply to them: every
     * member holds all keys. */
    if (d.verdict != ACL_ALLOWED ||
        strncmp(r->path, KEYS_PATH, strlen(KEYS_PATH)) == 0)
        return d;
    /* The scope of a route names the kind of object that the route serves. */
    for (size_t i = 0; i < sizeof stored / sizeof *stored; i++) {
        struct decision read = caller_decide(who, ACL_READ, stored[i]);
        struct decision write = caller_decide(who, ACL_WRITE, stored[i]);

        if (read.scope == r->scope)
            return read;
        if (write.scope == r->scope)
            return write;
    }
    return d;
}

void reply_denied(struct call *c, struct decision d)
{
    assert(d.verdict != ACL_ALLOWED);
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    if (d.verdict == ACL_DENIED_SCOPE)
        reply_problem(c, PROBLEM_SCOPE_MISSING, "it needs the scope %s",
                      scope_text(d.scope));
    else if (d.verdict == ACL_DENIED_FORWARDED)
        reply_problem(c, PROBLEM_ONLY_HERE,
                      "%s does not accept this request through another node.",
                      c->daemon->node->name);
    else
        reply_problem(c, PROBLEM_ONLY_HERE,
                      "%s does not give the forwarding node access to its "
                      "files, documents and images. Run `firn access` on %s to "
                      "see which nodes have access.",
                      c->daemon->node->name, c->daemon->node->name);
}

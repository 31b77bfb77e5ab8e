#include "server/api/auth/consumer_routes.h"

#include <string.h>

#include "server/daemon.h"
#include "server/http/reply.h"
#include "server/http/routes.h"

static const struct refused_route {
    const char *operation;
    const char *action; /* completes "it cannot ..." */
    bool allows_self;   /* the path names a node, which may be this one */
} refused_routes[] = {
    {"createImageUpload", "change images"},
    {"continueImageUpload", "change images"},
    {"deleteImage", "change images"},
    {"deleteOldImages", "change images"},
    {"importImage", "change images"},
    {"patchImage", "change images"},
    {"putImage", "change images"},
    {"deleteImagePlacement", "change the placement of replicas"},
    {"putImagePlacement", "change the placement of replicas"},
    {"deleteConfiguration", "change configurations"},
    {"forgetFollower", "change configurations"},
    {"publishConfiguration", "change configurations"},
    {"rollBackConfiguration", "change configurations"},
    {"deleteKey", "change keys"},
    {"deleteKeys", "change keys"},
    {"putKey", "change keys"},
    {"recoverKeys", "change keys"},
    {"renewKey", "change keys"},
    {"transactKeys", "change keys"},
    {"changeSharedSettings", "change shared settings"},
    {"addInvitation", "create or revoke invitations"},
    {"deleteInvitation", "create or revoke invitations"},
    {"demoteMember", "drain or demote members"},
    {"endDrain", "drain or demote members"},
    {"startDrain", "drain or demote members"},
    {"deleteFromService", "offer or call services"},
    {"getFromService", "offer or call services"},
    {"patchAtService", "offer or call services"},
    {"postToService", "offer or call services"},
    {"putService", "offer or call services"},
    {"putToService", "offer or call services"},
    {"removeMember", "remove other members", true},
    {"deleteFromNode", "call other nodes", true},
    {"getFromNode", "call other nodes", true},
    {"getMemberMetrics", "call other nodes", true},
    {"patchAtNode", "call other nodes", true},
    {"postToNode", "call other nodes", true},
    {"putToNode", "call other nodes", true},
};

static bool names_node(const char *text, const struct node *n)
{
    struct node_id id;

    return node_id_parse(text, &id, NULL) == ERR_OK
               ? node_id_equal(&id, &n->key.id)
               : strcmp(text, n->name) == 0;
}

bool call_check_consumer(struct call *c)
{
    const struct node *n = c->daemon->node;

    if (!atomic_load(&n->cluster.consumers.includes_self))
        return true;
    for (size_t i = 0; i < sizeof refused_routes / sizeof *refused_routes;
         i++) {
        const struct refused_route *r = &refused_routes[i];

        if (strcmp(r->operation, c->route->id) != 0 ||
            (r->allows_self && names_node(c->args[0], n)))
            continue;
        reply_problem(c, PROBLEM_CLUSTER_CONSUMER,
                      "The node %s is a consumer, so it cannot %s.", n->name,
                      r->action);
        return false;
    }
    return true;
}

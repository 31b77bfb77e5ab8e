#include "server/api/auth/consumer_routes.h"

#include <string.h>

#include "server/daemon.h"
#include "server/http/reply.h"
#include "server/http/routes.h"

/* The refusal applies only if the first argument of the path is such a target. */
enum refused_target { ANY_TARGET, OTHER_NODE };

static const struct refused_route {
    const char *operation;
    const char *action; /* completes "it cannot ..." */
    enum refused_target target;
} refused_routes[] = {
    {"createImageUpload", "change images"},
    {"continueImageUpload", "change images"},
    {"deleteImage", "change images"},
    {"deleteOldImages", "change images"},
    {"deriveImage", "change images"},
    {"importImage", "change images"},
    {"patchImage", "change images"},
    {"putImage", "change images"},
    {"deleteImagePlacement", "change the placement of replicas"},
    {"putImagePlacement", "change the placement of replicas"},
    {"deleteImageRollout", "change rollouts"},
    {"patchConfigRollout", "change rollouts"},
    {"patchImageRollout", "change rollouts"},
    {"putImageRollout", "change rollouts"},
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
    {"changeMemberLabels", "change labels"},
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
    {"removeMember", "remove other members", OTHER_NODE},
    {"deleteFromNode", "call other nodes", OTHER_NODE},
    {"getFromNode", "call other nodes", OTHER_NODE},
    {"getMemberMetrics", "call other nodes", OTHER_NODE},
    {"patchAtNode", "call other nodes", OTHER_NODE},
    {"postToNode", "call other nodes", OTHER_NODE},
    {"putToNode", "call other nodes", OTHER_NODE},
};

static bool names_node(const char *text, const struct node *n)
{
    struct node_id id;

    return node_id_parse(text, &id, NULL) == ERR_OK
               ? node_id_equal(&id, &n->key.id)
               : strcmp(text, n->name) == 0;
}

static bool is_refused(const struct refused_route *r, const struct call *c)
{
    if (strcmp(r->operation, c->route->id) != 0)
        return false;
    return r->target == ANY_TARGET || !names_node(c->args[0], c->daemon->node);
}

void reply_consumer(struct call *c, const char *action)
{
    reply_problem(c, PROBLEM_CLUSTER_CONSUMER,
                  "The node %s is a consumer, so it cannot %s.",
                  c->daemon->node->name, action);
}

bool call_check_consumer(struct call *c)
{
    const struct node *n = c->daemon->node;

    if (!atomic_load(&n->cluster.consumers.includes_self))
        return true;
    for (size_t i = 0; i < sizeof refused_routes / sizeof *refused_routes;
         i++) {
        const struct refused_route *r = &refused_routes[i];

        if (!is_refused(r, c))
            continue;
        reply_consumer(c, r->action);
        return false;
    }
    return true;
}

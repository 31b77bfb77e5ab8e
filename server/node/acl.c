#include "server/node/acl.h"

#include <assert.h>
#include <stddef.h>

/* ---- peers ----------------------------------------------------------------*/

static bool is_member(const struct acl_peer *peer)
{
    return peer->standing == ACL_MEMBER || peer->standing == ACL_CONSUMER;
}

/* Everything that is not listed here is denied to a consumer. It may send document entries,
 * because it relays those of other members; each entry is then authorized by its author. */
static bool is_open_to_consumer(enum acl_action action, enum acl_kind kind)
{
    switch (kind) {
    case ACL_BLOB:
    case ACL_IMAGE:
        return action == ACL_READ;
    case ACL_DOCUMENT:
    case ACL_SYSTEM_DOCUMENT:
        return action == ACL_READ || action == ACL_WRITE;
    case ACL_CLUSTER:
        return action == ACL_READ || action == ACL_LINK || action == ACL_JOIN;
    default:
        return false;
    }
}

static bool is_admitted_by_rule(const struct acl_peer *peer)
{
    switch (peer->rule) {
    case ACCESS_ANYONE:
        return true;
    case ACCESS_MEMBERS:
        return is_member(peer);
    default:
        assert(peer->rule == ACCESS_LIST);
        return peer->is_listed;
    }
}

static enum acl_verdict check_peer(const struct acl_peer *peer,
                                   enum acl_action action,
                                   const struct acl_object *object)
{
    if (peer->standing == ACL_REMOVED &&
        !(action == ACL_JOIN && object->is_newer_than_removal))
        return ACL_DENIED_REMOVED;
    if (peer->standing == ACL_CONSUMER &&
        !is_open_to_consumer(action, object->kind))
        return ACL_DENIED_CONSUMER;
    if (action == ACL_JOIN ||
        (action == ACL_LINK && peer->cluster != ACL_CLUSTER_LIST))
        return ACL_ALLOWED;
    /* ACCESS_ANYONE does not extend to document values if cluster.secret is set, because a
     * non-member could guess a short value and request its hash. */
    if (object->is_value && peer->cluster == ACL_CLUSTER_SECRET &&
        peer->rule == ACCESS_ANYONE && !is_member(peer) && !object->has_ticket)
        return ACL_DENIED_NON_MEMBER;
    if (object->kind == ACL_CLUSTER || object->kind == ACL_ROUTE ||
        object->kind == ACL_URL)
        return is_member(peer) ? ACL_ALLOWED : ACL_DENIED_NON_MEMBER;
    if (object->kind == ACL_SYSTEM_DOCUMENT && action != ACL_READ &&
        !is_member(peer))
        return ACL_DENIED_NON_MEMBER;
    if (object->kind == ACL_IMAGE && action != ACL_READ &&
        peer->standing != ACL_MEMBER)
        return ACL_DENIED_NON_MEMBER;
    if (object->kind == ACL_SERVICE && peer->standing != ACL_MEMBER)
        return ACL_DENIED_NON_MEMBER;
    return is_admitted_by_rule(peer) || object->has_ticket ? ACL_ALLOWED
                                                           : ACL_DENIED_RULE;
}

/* ---- API callers ----------------------------------------------------------*/

enum scope acl_scope(enum acl_action action, const struct acl_object *object)
{
    bool is_read = action == ACL_READ;

    switch (object->kind) {
    case ACL_BLOB:
        return is_read ? SCOPE_BLOBS_READ : SCOPE_BLOBS_WRITE;
    case ACL_IMAGE:
        return is_read ? SCOPE_IMAGES_READ : SCOPE_IMAGES_WRITE;
    case ACL_DOCUMENT:
        return is_read ? SCOPE_DOCS_READ : SCOPE_DOCS_WRITE;
    case ACL_SYSTEM_DOCUMENT:
    case ACL_AUTHOR:
        return is_read ? SCOPE_DOCS_READ : SCOPE_ADMIN;
    case ACL_BAN:
        return is_read ? SCOPE_NODE_READ : SCOPE_NODE_WRITE;
    case ACL_CLUSTER:
        return is_read ? SCOPE_NODE_READ : SCOPE_ADMIN;
    case ACL_URL:
        return SCOPE_IMPORT;
    case ACL_SERVICE:
        return SCOPE_SERVICES_CALL;
    default:
        assert(object->kind == ACL_ROUTE);
        return object->scope;
    }
}

/* An intruder on one node must not gain lasting control of other nodes. Secrets and access rules
 * can therefore be managed only on the node that owns them. */
static bool can_be_forwarded(enum acl_action action,
                             const struct acl_object *object)
{
    /* A forwarded caller never has these scopes. */
    const unsigned direct =
        SCOPE_CONFIGS_FOLLOW | SCOPE_CONFIGS_PUBLISH | SCOPE_SERVICES_CALL;

    if (object->kind == ACL_URL)
        return object->is_listed_host;
    if (object->kind == ACL_ROUTE && (object->scope & direct) != 0)
        return false;
    return action != ACL_GET_KEY && !object->is_local_only &&
           object->kind != ACL_BAN && acl_scope(action, object) != SCOPE_ADMIN;
}

/* Some scopes are derived here, so that tokens that are older than those scopes need no change.
 * An operator can neither publish nor call services: both act on other machines. */
static unsigned effective_scopes(unsigned scopes,
                                 const struct acl_object *object)
{
    bool is_operator = (scopes & SCOPE_OPERATOR) == SCOPE_OPERATOR;

    if ((scopes & SCOPE_ADMIN) != 0)
        scopes |= SCOPE_DERIVED;
    if (is_operator)
        scopes |= SCOPE_CONFIGS_FOLLOW;
    if (is_operator && object->is_listed_host)
        scopes |= SCOPE_IMPORT;
    if ((scopes & (SCOPE_BLOBS_READ | SCOPE_CONFIGS_FOLLOW |
                   SCOPE_CONFIGS_PUBLISH)) != 0)
        scopes |= SCOPE_CONFIGS_READ;
    if ((scopes & (SCOPE_NODE_READ | SCOPE_IMAGES_READ | SCOPE_IMAGES_WRITE |
                   SCOPE_CONFIGS_READ)) != 0)
        scopes |= SCOPE_TRUST_READ;
    return scopes;
}

enum acl_verdict acl_check(const struct acl_who *who, enum acl_action action,
                           const struct acl_object *object)
{
    enum scope needed = acl_scope(action, object);

    assert(who->peer != NULL || who->is_caller);
    if (who->peer != NULL) {
        enum acl_verdict verdict = check_peer(who->peer, action, object);

        if (verdict != ACL_ALLOWED || !who->is_caller)
            return verdict;
        if (who->peer->standing == ACL_CONSUMER)
            return ACL_DENIED_CONSUMER;
        if (!can_be_forwarded(action, object))
            return ACL_DENIED_FORWARDED;
    }
    return (effective_scopes(who->scopes, object) & needed) == needed
               ? ACL_ALLOWED
               : ACL_DENIED_SCOPE;
}

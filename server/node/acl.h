/* The access rule: may this peer or API caller perform this action on this object?
 *
 * acl_check() is the only place that decides. Protocols and routes collect the inputs,
 * call it, and report its verdict in their own terms. docs/reference/security.md shows
 * the rule as a table.
 *
 * Thread: any. The function is pure. */
#pragma once

#include <stdbool.h>

#include "server/auth/tokens.h"

/* The cluster that this node belongs to. */
enum acl_cluster {
    ACL_CLUSTER_NONE,
    ACL_CLUSTER_SECRET, /* defined by the setting cluster.secret */
    ACL_CLUSTER_LIST    /* with a member list */
};

/* Which peers may read blobs and documents without a ticket (the setting access.peers). */
enum access_rule {
    ACCESS_DEFAULT, /* no rule was chosen, so MEMBERS applies */
    ACCESS_ANYONE,  /* any peer that knows the hash or the document id */
    ACCESS_MEMBERS, /* on a node without a cluster: no peer */
    ACCESS_LIST     /* the listed nodes */
};

enum acl_standing {
    ACL_NON_MEMBER,
    ACL_MEMBER,
    ACL_CONSUMER, /* a member that reads, and reports only its own state */
    ACL_REMOVED
};

/* This node's current view of another node. */
struct acl_peer {
    enum acl_cluster cluster;
    enum access_rule rule; /* never ACCESS_DEFAULT */
    enum acl_standing standing;
    bool is_listed; /* the peer is on the list of ACCESS_LIST */
};

/* The origin of a request. For a peer, only `peer` is set. For a direct API caller, only
 * `is_caller` is set. For an API caller whose request a peer has forwarded, both are set. */
struct acl_who {
    const struct acl_peer *peer;
    bool is_caller;
    unsigned
        scopes; /* enum scope; if forwarded, already limited by access.calls */
};

enum acl_action {
    ACL_READ,
    ACL_WRITE,   /* add, change or delete */
    ACL_SHARE,   /* grant access to anyone who has the object's ticket */
    ACL_GET_KEY, /* obtain the secret key of a document or an author */
    ACL_JOIN,    /* present an invitation; the object is ACL_CLUSTER */
    ACL_LINK, /* exchange which nodes are linked; the object is ACL_CLUSTER */
    ACL_CALL  /* the object is ACL_ROUTE or ACL_SERVICE */
};

enum acl_kind {
    ACL_BLOB,
    ACL_IMAGE, /* a catalogue entry or a replica */
    ACL_DOCUMENT,
    ACL_SYSTEM_DOCUMENT, /* maintained by the nodes, such as the image catalogue */
    ACL_AUTHOR,          /* the key pair that signs entries */
    ACL_BAN,             /* a ban on a peer */
    ACL_CLUSTER, /* names, announcements, relays, Raft, forwarded calls */
    ACL_ROUTE,
    ACL_URL,    /* that the node requests for an import */
    ACL_SERVICE /* that is registered on this node */
};

struct acl_object {
    enum acl_kind kind;
    bool has_ticket;  /* an unexpired ticket from this node covers the object */
    enum scope scope; /* ACL_ROUTE: the scope that the route requires */
    bool is_local_only; /* ACL_ROUTE: calls to the route cannot be forwarded */
    bool is_value;      /* ACL_BLOB: a document entry refers to the blob */
    /* ACL_JOIN: the invitation was created after the peer's removal */
    bool is_newer_than_removal;
    /* ACL_URL: the request may reach only the hosts in import.allowed_hosts */
    bool is_listed_host;
};

enum acl_verdict {
    ACL_ALLOWED,
    ACL_DENIED_REMOVED,    /* the peer was removed from the cluster */
    ACL_DENIED_NON_MEMBER, /* only members may do this */
    ACL_DENIED_CONSUMER,   /* the peer is a consumer */
    ACL_DENIED_RULE, /* access.peers excludes the peer, and no ticket applies */
    ACL_DENIED_SCOPE,    /* the caller lacks acl_scope() */
    ACL_DENIED_FORWARDED /* only a direct caller may do this */
};

/* A forwarded request is allowed only if both the forwarding peer and the caller pass their
 * checks. */
enum acl_verdict acl_check(const struct acl_who *who, enum acl_action action,
                           const struct acl_object *object);

/* Returns the scope that a caller needs for the action, or SCOPE_NONE if it needs none. Used
 * for error messages. */
enum scope acl_scope(enum acl_action action, const struct acl_object *object);

/* Changes of the cluster's users, tokens and remote access, for the routes of this folder.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include <jansson.h>

#include "server/auth/credentials.h"
#include "server/http/call.h"

struct access_change {
    enum { ACCESS_READ, ACCESS_PUT, ACCESS_REVOKE } action;
    struct credential value; /* a revocation needs only the kind and the name */
    /* If not 0, the user must still have this `changed_ms`, because `value` depends on that version. */
    uint64_t base_ms;
    bool
        is_by_password; /* the caller has no login, but knows that version's password */
    bool needs_majority; /* even for the node's owner */
    bool may_exist;      /* a token with the same name and rights is no error */
    /* For `finish`. */
    char text[128];
    /* Replies after a success, and takes `result`: the schema ClusterAccessChange. */
    void (*finish)(struct call *c, const struct access_change *change,
                   json_t *result);
};

/* Copy `change`, make it, and wait for the online members. Replies to all errors. */
void call_change_access(struct call *c, const struct access_change *change);

/* A `finish` that replies with the result alone. */
void reply_access_change(struct call *c, const struct access_change *change,
                         json_t *result);

/* Returns false after replying, if the caller has no login. */
bool call_check_cluster_login(struct call *c);

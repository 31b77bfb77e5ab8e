/* The requests with which a member lists, revokes or renews the tokens and invitations of another node,
 * and the items of the responses. docs/internals/protocol.md, "Logins", specifies them. They contain no secret.
 *
 * Thread: any; no state. */
#pragma once

#include "base/buf.h"
#include "crypto/id.h"
#include "server/auth/tokens.h"

enum inventory_action { INVENTORY_LIST, INVENTORY_REVOKE, INVENTORY_RENEW };

struct inventory_request {
    enum inventory_action action;
    /* A revocation selects all items of `created_by`, unless that is "". Other changes select `id`. */
    char created_by[ACCESS_CREATOR_SIZE];
    struct hash id;
    uint64_t expires_ms;           /* of a renewal; wall clock */
    char caller[ACCESS_NAME_SIZE]; /* for the audit log */
};

/* The reason why an item was not changed. The numbers are part of a response. */
enum inventory_obstacle {
    INVENTORY_OK,
    INVENTORY_ONLY_ON_NODE,
    INVENTORY_ONLY_ON_MEMBER, /* with a login on a full, permanent member */
    INVENTORY_NO_MAJORITY,
    INVENTORY_NOT_SAVED = 5,
    INVENTORY_OBSTACLES
};

struct inventory_item {
    struct hash id; /* the id of an invitation, or the hash of a token's hash */
    /* The node that has listed the token, or has announced the invitation. It is not sent. */
    struct node_id node;
    bool is_invitation;
    struct access_token
        token; /* an invitation has no rights, and its name states its terms */
    enum inventory_obstacle obstacle;
};

/* Does this message of /firn/access/1 contain such a request instead of a set? */
bool inventory_is_request(struct slice message);

/* ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err inventory_write_request(const struct inventory_request *r,
                                            struct buf *out);
ERR_RESULT enum err inventory_write_item(const struct inventory_item *item,
                                         struct buf *out);

/* These return false if the input is malformed. */
bool inventory_parse_request(struct slice message,
                             struct inventory_request *out);
bool inventory_parse_item(struct cursor *c, struct inventory_item *out);

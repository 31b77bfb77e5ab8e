/* The members as routes and metrics report them: each host of the view (server/fleet/hosts/hosts.h), with
 * its drain and its part in Raft.
 *
 * A cluster without a member list consists of this node and the linked nodes that know the secret.
 *
 * Thread: the loop, unless a function is marked [any]. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "crypto/id.h"
#include "server/fleet/hosts/hosts.h"

struct daemon;

enum member_state {
    MEMBER_ONLINE,
    MEMBER_DRAINING, /* online, but taken out of placement */
    MEMBER_OFFLINE,
    MEMBER_STATES
};
const char *member_state_name(enum member_state s); /* [any] "online", ... */

enum member_role {
    MEMBER_ROLE_LEADER,
    MEMBER_ROLE_VOTER,
    MEMBER_ROLE_MEMBER,
    MEMBER_ROLE_EPHEMERAL
};

struct member_report {
    struct host host;
    bool is_linked;
    enum member_state state; /* MEMBER_OFFLINE also for HOST_UNKNOWN */
    enum member_role role;
};

/* Describe this node or another member. */
void member_describe(struct daemon *d, const struct node_id *id,
                     struct member_report *out);

/* Describe all members, this node first. The caller frees `*out`. ERR_NOMEM */
ERR_RESULT enum err
member_describe_all(struct daemon *d, struct member_report **out, size_t *len);

/* [any] The fields `state`, `last_seen`, `role`, `consumer` and `storage_problem`.
 * NULL: out of memory. */
json_t *json_member_state(const struct member_report *m);
/* The labels as an object. NULL: out of memory. */
json_t *json_host_labels(const struct host *h);
/* An item of GET /nodes. NULL: out of memory. */
json_t *json_member_report(struct daemon *d, const struct member_report *m);

/* The number of members in each state. All are 0 if this node is not in a cluster. */
struct member_counts {
    size_t members[MEMBER_STATES], voters[MEMBER_STATES];
    size_t unknown; /* these are in no state */
    bool
        has_lost_member; /* one is offline that was online since this node started */
};
ERR_RESULT enum err member_count(struct daemon *d, struct member_counts *out);

/* Explain why there is no leader, naming the voters that are missing. */
void kv_describe_missing(const struct daemon *daemon, struct errmsg *em);

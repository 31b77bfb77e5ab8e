/* Joining or creating a cluster from the settings cluster.join, cluster.founder, their _file
 * variants, and cluster.bootstrap.
 *
 * A node that is not a member tries the addresses of join_targets.h in rounds, with backoff. A
 * founder does the same. It creates the cluster only if cluster.bootstrap is set, it has never had
 * a member list, and no member of its cluster has responded.
 *
 *     JOINING --admitted, founded--> JOINED --expired, removed--> JOINING
 *     JOINING --refused after a removal by an operator--> STOPPED
 *     JOINED --firn cluster leave--> STOPPED --new invitation, restart--> JOINING
 *
 * No message contains an invitation or a founder secret.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

struct config;
struct config_warnings;
struct node;

enum provision_state {
    PROVISION_OFF, /* none of the settings is set */
    PROVISION_JOINING,
    PROVISION_JOINED,
    PROVISION_IGNORED, /* the node belongs to another cluster */
    PROVISION_STOPPED
};
const char *provision_state_name(enum provision_state s); /* "off", ... */

struct provision_status {
    enum provision_state state;
    uint64_t attempts;    /* failed rounds since the node started */
    struct errmsg reason; /* why the node has not joined; "" if it has */
    bool has_left;        /* by `firn cluster leave` */
    char source[200]; /* what makes the node join: "the setting cluster.join" */
};

/* Add a warning for a setting that has no effect. Any thread. */
void node_provision_warn(const struct config *c, struct config_warnings *w);
/* Read the files that the settings name. Fails if the founder secret would prevent a start. An
 * unusable cluster.join_file is a warning, because a node waits for that file. Any thread. */
ERR_RESULT enum err node_provision_check(const struct config *c,
                                         struct config_warnings *w,
                                         struct errmsg *em);

/* Call this before the node's key is loaded: a founder takes its key from the founder secret.
 * Fails if that secret is unreadable or malformed, or if the key cannot be saved. */
ERR_RESULT enum err node_provision_open(struct node *n, struct errmsg *em);
/* Call this when the rest of the node is open. ERR_NOMEM */
ERR_RESULT enum err node_provision_start(struct node *n);
/* Call this after the endpoint and the documents have closed. */
void node_provision_close(struct node *n);

void node_provision_status(const struct node *n, struct provision_status *out);
/* True if the settings name a cluster and the node has had no member list since it started. Such
 * a node does not trust the local network. */
bool node_awaits_cluster(const struct node *n);
/* True if the settings name a cluster of which the node has no member list. Unlike the wait, this
 * state outlasts `firn cluster new` and `leave`, which a caller without a login may run. */
bool node_is_outside_its_cluster(const struct node *n);

/* Parts of the description of this node that other routes also return. */
#pragma once

#include <jansson.h>

#include "crypto/ticket.h"
#include "server/node/node.h"

/* [loop] The schema FeatureLevel, which is constant on a member. NULL: out of memory. */
json_t *json_feature_level(const struct node *n);
/* The schema ClusterJoinState. Thread: any. */
json_t *json_provision(const struct provision_status *s);
/* `kind` is TICKET_NODE or TICKET_ENDPOINT. Thread: any. */
json_t *json_node_ticket(const struct node_addr *node, enum ticket_kind kind);

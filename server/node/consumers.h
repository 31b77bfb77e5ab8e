/* Consumers: members that read from the cluster and report only their own state. This module
 * identifies them and reports what this node has refused them. docs/reference/security.md lists their limits.
 *
 * Thread: the loop. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "crypto/id.h"

struct node;

enum consumer_protocol {
    CONSUMER_MEMBERS, /* member records */
    CONSUMER_RAFT,
    CONSUMER_DOCUMENTS,
    CONSUMER_CALLS, /* forwarded API calls */
    CONSUMER_SERVICES,
    CONSUMER_LOGS,
    CONSUMER_PEERS, /* other messages on a link */
    CONSUMER_PROTOCOLS
};

struct node_consumers {
    uint64_t refusals[CONSUMER_PROTOCOLS];
    atomic_bool includes_self; /* [any] this node is a consumer */
};

/* True if `id`, which may be this node, is a current member and a consumer. */
bool node_is_consumer(const struct node *n, const struct node_id *id);

/* As members_is_light(). */
bool node_is_light(const struct node *n, const struct node_id *id);

/* Choose the online full member from which this node receives the cluster's state. Linked members
 * come first. A caller raises `attempt` to get the next one after a failure. Returns false if no full
 * member is online. */
bool node_upstream(struct node *n, unsigned attempt, struct node_id *out);

/* Count a refusal of the consumer `id` and write it to the audit log, which folds repeated
 * refusals into one line. `what` names the refused message or entry, and may be NULL. */
void node_refuse_consumer(struct node *n, const struct node_id *id,
                          enum consumer_protocol protocol, const char *what);

/* [any] The protocol as a metric label: "raft", ... */
const char *consumer_protocol_name(enum consumer_protocol protocol);

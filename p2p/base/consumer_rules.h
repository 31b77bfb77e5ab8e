/* The protocols and message types that a node accepts from a consumer.
 *
 * consumer_rules.c has the table. Whatever the table does not allow is refused, so a new protocol
 * or type is closed to consumers until it has a row. A module may restrict an allowed type further,
 * for example to the consumer's own keys; docs/internals/protocol.md, "Messages of consumers", has the details.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The code with which the connection of a forbidden protocol is closed. */
#define CONSUMER_CLOSE_DENIED 8

/* Each set numbers its types as they are on the wire. */
enum message_set {
    MESSAGES_NODE, /* frames of /firn/node/1 */
    MESSAGES_LOGS, /* requests of /firn/logs/1 */
    MESSAGES_RAFT,
    MESSAGES_RAFT_REQUEST,
    MESSAGES_RAFT_COMMAND /* in a write request */
};

/* May a consumer open a connection with this ALPN? */
bool consumer_may_connect(const char *alpn);
bool consumer_may_send(enum message_set set, uint64_t type);
/* The name of a type for the audit log, or "unknown". The string is static. */
const char *message_type_name(enum message_set set, uint64_t type);

#include "base/consumer_rules.h"

#include <stddef.h>
#include <string.h>

enum decision { DENY, ALLOW };

/* An ALPN is listed without its version number. */
static const struct {
    const char *prefix;
    enum decision decision;
} protocols[] = {
    /* These only read, and the getter verifies the content. No node accepts a Push. */
    {"/iroh-bytes/", ALLOW},
    {"/firn/bytes/", ALLOW},
    {"/firn/blobs/", ALLOW},
    /* These carry document entries, which are authorized by author. */
    {"/iroh-gossip/", ALLOW},
    {"/iroh-sync/", ALLOW},
    {"/firn/sync/", ALLOW},
    {"/firn/progress/", ALLOW}, /* a node reports only its own downloads */
    {"/firn/reports/", ALLOW},  /* it may push only its own */
    {"/firn/files/", ALLOW},    /* it may send only LIST */
    {"/firn/join/", ALLOW},     /* the invitation decides */
    {"/firn/relay/", ALLOW},    /* both ends authenticate each other */
    /* `messages` decides about each type. */
    {"/firn/node/", ALLOW},
    {"/firn/logs/", ALLOW},
    {"/firn/raft/", ALLOW},

    {"/firn/access/", DENY},
    {"/firn/drain/", DENY},
    {"/firn/http/", DENY},
    {"/firn/service/", DENY}};

static const struct message_rule {
    enum message_set set;
    uint8_t type;
    const char *name;
    enum decision decision;
} messages[] = {
    {MESSAGES_NODE, 1, "hello", ALLOW},
    {MESSAGES_NODE, 2, "ping", ALLOW},
    {MESSAGES_NODE, 3, "pong", ALLOW},
    {MESSAGES_NODE, 4, "offer", ALLOW},
    {MESSAGES_NODE, 5, "ask", ALLOW},
    {MESSAGES_NODE, 6, "record", ALLOW}, /* signed by the node it describes */
    {MESSAGES_NODE, 7, "have_ask", ALLOW},
    {MESSAGES_NODE, 8, "have", ALLOW}, /* only a hint, as is the next */
    {MESSAGES_NODE, 9, "announce", ALLOW},
    {MESSAGES_NODE, 10, "error", ALLOW},
    {MESSAGES_NODE, 11, "member", ALLOW},
    {MESSAGES_NODE, 12, "find", ALLOW},
    {MESSAGES_NODE, 13, "found", DENY},    /* it would define a name */
    {MESSAGES_NODE, 14, "members", ALLOW}, /* authorized by signer */
    {MESSAGES_NODE, 15, "query", ALLOW},
    {MESSAGES_NODE, 16, "report", ALLOW}, /* it is asked only for hashes */

    {MESSAGES_LOGS, 1, "ship", ALLOW}, /* filed under the sender's id */
    {MESSAGES_LOGS, 2, "query_log", DENY},
    {MESSAGES_LOGS, 3, "query_audit", DENY},

    {MESSAGES_RAFT, 1, "append_entries", DENY},
    {MESSAGES_RAFT, 2, "append_entries_result", ALLOW},
    {MESSAGES_RAFT, 3, "request_vote", DENY},
    {MESSAGES_RAFT, 4, "request_vote_result", DENY},
    {MESSAGES_RAFT, 5, "install_snapshot", DENY},
    {MESSAGES_RAFT, 6, "timeout_now", DENY},

    {MESSAGES_RAFT_REQUEST, 1, "write", ALLOW},
    {MESSAGES_RAFT_REQUEST, 2, "read", ALLOW},
    {MESSAGES_RAFT_REQUEST, 3, "leader", ALLOW},
    {MESSAGES_RAFT_REQUEST, 4, "join", ALLOW},
    {MESSAGES_RAFT_REQUEST, 5, "leave", DENY}, /* it would remove a server */
    {MESSAGES_RAFT_REQUEST, 6, "recover", DENY},
    {MESSAGES_RAFT_REQUEST, 7, "compare", ALLOW},
    {MESSAGES_RAFT_REQUEST, 8, "claim", ALLOW}, /* it changes no key */

    /* The first two apply only to the reports of the consumer's own followers. */
    {MESSAGES_RAFT_COMMAND, 1, "put", ALLOW},
    {MESSAGES_RAFT_COMMAND, 2, "delete", ALLOW},
    {MESSAGES_RAFT_COMMAND, 3, "renew", DENY},
    {MESSAGES_RAFT_COMMAND, 4, "expire", DENY},
    {MESSAGES_RAFT_COMMAND, 5, "begin", DENY},
    {MESSAGES_RAFT_COMMAND, 6, "load", DENY},
    {MESSAGES_RAFT_COMMAND, 7, "txn", DENY},
    {MESSAGES_RAFT_COMMAND, 8, "own_txn", DENY}};

bool consumer_may_connect(const char *alpn)
{
    for (size_t i = 0; i < sizeof protocols / sizeof *protocols; i++) {
        const char *prefix = protocols[i].prefix;

        if (strncmp(alpn, prefix, strlen(prefix)) == 0)
            return protocols[i].decision == ALLOW;
    }
    return false;
}

static const struct message_rule *find_rule(enum message_set set, uint64_t type)
{
    for (size_t i = 0; i < sizeof messages / sizeof *messages; i++)
        if (messages[i].set == set && messages[i].type == type)
            return &messages[i];
    return NULL;
}

bool consumer_may_send(enum message_set set, uint64_t type)
{
    const struct message_rule *rule = find_rule(set, type);

    return rule != NULL && rule->decision == ALLOW;
}

const char *message_type_name(enum message_set set, uint64_t type)
{
    const struct message_rule *rule = find_rule(set, type);

    return rule != NULL ? rule->name : "unknown";
}

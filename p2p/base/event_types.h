/* The types of a node's events, for the daemon and its clients. Each type needs a formatter in the
 * CLI and in the dashboard. */
#pragma once

/* X(NAME, text) */
#define EVENT_TYPES(X)                                                         \
    X(BLOB_ADDED, "blob_added")                                                \
    X(BLOB_STATE, "blob_state")                                                \
    X(BLOB_REMOVED, "blob_removed")                                            \
    X(TAG, "tag")                                                              \
    X(TRANSFER, "transfer")                                                    \
    X(PEER, "peer")                                                            \
    X(DISCOVERY, "discovery")                                                  \
    X(P2P, "p2p")                                                              \
    X(TASK_ERROR, "task_error")                                                \
    X(DOC, "doc")                                                              \
    X(ACCESS, "access")                                                        \
    X(IMAGE, "image")                                                          \
    X(CHANNEL, "channel")                                                      \
    X(REPLICAS, "replicas")                                                    \
    X(MEMBER, "member")                                                        \
    X(SERVICE, "service")                                                      \
    X(CONFIG, "config")                                                        \
    X(REFUSAL, "refusal")                                                      \
    X(REQUEST_FAILED, "request_failed")                                        \
    X(ROLLOUT, "rollout")                                                      \
    X(FILE, "file")                                                            \
    X(LABELS, "labels")                                                        \
    X(DRAIN, "drain")

enum event_type {
#define EVENT_ENUM(name, text) EVENT_##name,
    EVENT_TYPES(EVENT_ENUM)
#undef EVENT_ENUM
        EVENT_TYPE_COUNT
};

static inline const char *event_type_name(enum event_type t)
{
    static const char *const names[] = {
#define EVENT_NAME(name, text) text,
        EVENT_TYPES(EVENT_NAME)
#undef EVENT_NAME
    };

    return names[t];
}

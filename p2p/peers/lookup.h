/* A lookup extends a query for a hash or a name from the links of a node to all members of its
 * cluster. These types are shared by the core, which runs lookups, and by the users of peers.h.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/id.h"

enum lookup_reach {
    LOOKUP_LINKS, /* only the linked members */
    /* The other members too, unless a link has the complete blob. No cached result is used, so a
     * blob that was added before the query began is found. */
    LOOKUP_MEMBERS,
    /* The same, for a caller that repeats its query. The other members are skipped for up to
     * LOOKUP_CACHE_MAX_MS after they were last asked for this blob. */
    LOOKUP_MEMBERS_CACHED,
    /* Every member, even if a link has the blob. The holders of a hash are reported without being
     * dialled. */
    LOOKUP_ALL
};

#define LOOKUP_CACHE_MAX_MS 30000
#define LOOKUP_HINTS_MAX 3

struct lookup_options {
    enum lookup_reach reach;
    /* Members that probably have the blob. They are asked before the other unlinked members. */
    struct node_id hints[LOOKUP_HINTS_MAX];
    size_t hints_len;
    /* If no linked member has the blob, query the linked non-members. They learn the hash, which
     * opens a share of the blob on any node. Only for one hash, and not with LOOKUP_LINKS. */
    bool asks_non_members;
};

/* Why a member has not contributed to a result. X(NAME, text) */
#define LOOKUP_REASONS(X)                                                      \
    X(NOT_ASKED, "not_asked")     /* beyond the reach, or out of time */       \
    X(UNREACHABLE, "unreachable") /* no connection could be made */            \
    X(NO_RESPONSE, "no_response") /* it was asked over a link */
enum lookup_reason {
#define LOOKUP_REASON_ENUM(name, text) LOOKUP_##name,
    LOOKUP_REASONS(LOOKUP_REASON_ENUM)
#undef LOOKUP_REASON_ENUM
};
const char *lookup_reason_name(enum lookup_reason r);

struct lookup_missing {
    struct node_id id;
    uint8_t reason; /* enum lookup_reason */
};

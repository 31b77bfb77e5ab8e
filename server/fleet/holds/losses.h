/* A bounded list of the content that depends on one member.
 *
 * Thread: any; no shared state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "store/named/hold_kinds.h"

#define LOSSES_MAX 1000

/* X(NAME, text, reason). The numbers are part of /firn/drain/1. In all states but the first, a drain
 * cannot finish. */
#define LOSS_STATES(X)                                                         \
    X(COPYING, "copying", "another node can take it")                          \
    X(NO_SOURCE, "no_source", "no node that has it is online")                 \
    X(OFFLINE, "node_offline", "the node that should take it is offline")      \
    X(NO_SPACE, "no_space", "the other nodes have no space for it")            \
    X(NO_NODE, "no_node", "no other member can take it")                       \
    X(REFUSED, "refused", "the node that should take it does not trust it")    \
    X(FAILED, "failed", "the other nodes could not download it")               \
    X(DAMAGED, "damaged", "its only copy is damaged")                          \
    X(CONFLICT, "conflict", "the other nodes use this tag for other content")  \
    X(NOT_SHARED, "not_shared", "no other member has joined this document")

enum loss_state {
#define LOSS_STATE_ENUM(name, text, reason) LOSS_##name,
    LOSS_STATES(LOSS_STATE_ENUM)
#undef LOSS_STATE_ENUM
        LOSS_STATE_COUNT
};

struct loss {
    enum hold_kind kind;
    enum loss_state state;
    char name[HOLD_NAME_SIZE];
    uint64_t bytes;
    uint64_t
        count; /* values of a document, revisions of a configuration; otherwise 1 */
};

/* A zeroed list is empty. */
struct loss_list {
    struct loss *at; /* the first LOSSES_MAX */
    size_t len, cap;
    /* These figures include the losses that are not listed. Sums saturate. */
    uint64_t total, copying, bytes;
    uint64_t copied_bytes; /* of the running transfers */
    /* The member did not know of a drain, and has relied on other members. They may in turn have
     * relied on this member. */
    bool is_provisional;
};

/* A loss of a document or configuration is merged with the previous loss if their names and states are
 * equal. After ERR_NOMEM, the loss is counted but not listed. */
ERR_RESULT enum err loss_list_add(struct loss_list *l, const struct loss *loss);
void loss_list_clear(struct loss_list *l);

static inline uint64_t loss_sum(uint64_t a, uint64_t b)
{
    return a + b >= a ? a + b : UINT64_MAX;
}

const char *loss_state_text(enum loss_state s);   /* "copying", ... */
const char *loss_state_reason(enum loss_state s); /* a clause */

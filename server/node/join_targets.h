/* The addresses at which a node that joins from its settings looks for a member: those in the
 * invitation, those that discovery has found, and those of former peers.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>

#include "base/addr.h"
#include "base/err.h"
#include "crypto/invitation.h"
#include "server/config/config.h"

#define JOIN_TARGETS_MAX 512

struct system_resolver;
struct node;

/* Start with a zeroed struct. */
struct join_targets {
    /* Distinct, and without the node's own. The first `invited` addresses come from the
     * invitation; the others follow in random order. */
    struct addr at[JOIN_TARGETS_MAX];
    size_t len, invited;
    /* private */
    struct node *node;
    struct system_resolver *hosts;
    struct join_host names[JOIN_ADDRS + CONFIG_MAX_TEXTS];
    size_t names_len, names_invited, names_done;
    void (*done)(void *arg);
    void *arg;
};

/* Collect the addresses again, resolving host names. A name that cannot be resolved is skipped.
 * `done` is called once, possibly before this function returns. */
void join_targets_collect(struct join_targets *t, struct node *n,
                          const struct join_code *code, void (*done)(void *arg),
                          void *arg);
/* A running collection ends without its callback. */
void join_targets_clear(struct join_targets *t);

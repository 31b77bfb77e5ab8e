/* Visits the consistent keys under a prefix in order, and deletes those that the visitor rejects.
 * A transaction cannot do that, because it may not touch the reserved keys.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "server/published/record.h"

struct consensus;

enum key_walk_source {
    KEY_WALK_LOCAL,
    KEY_WALK_LEADER,
    KEY_WALK_FRESHEST /* the leader if it responds soon, otherwise the local keys */
};

/* In the caller's memory, until `done` runs. */
struct key_walk {
    char prefix[CONFIG_KEY_SIZE];
    enum key_walk_source source;
    /* Called for each key that config_key_parse() accepts. If the result is false, the key is
     * deleted, unless it has changed in the meantime. */
    bool (*visit)(struct key_walk *w, const struct config_key *key,
                  const struct kv_entry *entry);
    /* The errors are those of consensus_read() and consensus_write(). */
    void (*done)(struct key_walk *w, enum err e);

    struct consensus *consensus; /* private, as is the next */
    char after[KV_KEY_MAX + 1];
};

/* `done` may run inside the call. */
void key_walk_start(struct key_walk *w, struct consensus *c);

/* On the Raft leader, deletes the holdings and reports of former members, and the reports about
 * deleted configurations. Their owners cannot do that.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "server/configs/key_walk.h"

struct configs;
struct node;

struct config_cleanup {
    /* The owner sets these borrowed pointers, and zeroes the other fields. It keeps the struct
     * until node_kv_free() has returned. */
    struct node *node;
    struct consensus *consensus;
    const struct configs *configs;

    struct key_walk walk;
    bool is_running;
    uint64_t fingerprint; /* of the state that the last walk has seen */
};

/* Call this once a second. It reads keys only after a relevant change. */
void config_cleanup_tick(struct config_cleanup *c);

/* Predicts what a change of the shared settings would do on each member that it selects.
 *
 * The prediction uses the stored values, the members' labels, and their reports of their own
 * values (local_settings.h). It sends no message, and so covers offline members too.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/fleet/kv/shared_settings.h"

#define SETTING_EFFECTS_LISTED 20

struct daemon;

/* A shared value, or its removal. */
struct shared_change {
    size_t at; /* in config_settings */
    char key[SHARED_KEY_SIZE];
    char label[SHARED_LABEL_SIZE]; /* "": all nodes */
    char value[SHARED_VALUE_SIZE];
    bool is_removed;
    /* The request is for one node alone, and fails unless that node uses the value. */
    bool must_apply;
};

/* The values that a selected member would not use. */
struct setting_effects {
    json_t *not_applied; /* owned; at most SETTING_EFFECTS_LISTED */
    size_t not_applied_count;
};

/* `entries` are the stored keys, as consensus_read() lists them. The keys of `changes` are distinct.
 * `out` is replaced, also after an error; it must be zeroed at first.
 *   ERR_REFUSED  a value that must apply would not, or the change conflicts with another setting on
 *                a full member or on all selected members; `em` has the reason
 *   ERR_NOMEM */
ERR_RESULT enum err
setting_effects_predict(struct daemon *d, struct slice entries,
                        const struct shared_change *changes, size_t len,
                        struct setting_effects *out, struct errmsg *em);

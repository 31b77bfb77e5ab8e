/* Finds drift: published files that were edited or deleted after a follower applied them. Added
 * files, modes, owners and times are not drift.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

/* Part of each failure that a local change causes. Reports have no error code, so `firn publish`
 * recognises such a failure by this text. */
#define FOLLOW_UNDO_ADVICE "Undo the local change"

/* Starts zeroed. The inventories are those of follow_inventory.h. */
struct follow_drift {
    json_t *cache;
    json_t *present; /* the inventory of the latest scan */
    json_t *loaded;  /* that after --exec, or NULL */
};

void drift_clear(struct follow_drift *d);

/* Update `present`, and return whether it has changed. An error changes nothing. `files` is the
 * inventory of the applied revision, or NULL. */
bool drift_scan(struct follow_drift *d, const char *path, json_t *files);

/* Reset the state after --check and --exec, and ignore the files that these commands have changed. */
void drift_reset(struct follow_drift *d, const char *path, json_t *files);

/* Returns a key of `files` that has drifted, or NULL. */
const char *drift_find(const struct follow_drift *d, json_t *files,
                       bool allows_edits);

/* Returns whether writing `files` again would lose nothing. */
bool drift_is_restorable(const struct follow_drift *d, const json_t *files);

/* Applies the shared settings of the cluster to this node.
 *
 *     the keys change -> select those for this node (shared_settings.h) -> reconfigure modules
 *
 * New values of peers.* and topology.interval are on trial for two minutes. If this node loses its
 * connections to all other members during the trial, it restores the previous values and retries later.
 * Otherwise a wrong value could isolate the node, so that it could never receive a corrected value.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"
#include "server/config/config.h"

struct boot_profiles;
struct copies;
struct node;
struct node_kv;
struct node_settings;

struct node_settings_config {
    struct node *node; /* borrowed, like every pointer here */
    struct node_kv *kv;
    struct copies *copies;
    struct boot_profiles *profiles;
};

ERR_RESULT enum err node_settings_new(const struct node_settings_config *cfg,
                                      struct node_settings **out);
/* Call this before freeing the objects in the config. The argument may be NULL. */
void node_settings_free(struct node_settings *s);

/* The labels of this node have changed, so other settings may apply. */
void node_settings_note_labels(struct node_settings *s);

/* Has this node read the keys up to `revision`, and applied the settings in them? */
bool node_settings_has_read(const struct node_settings *s, uint64_t revision);

/* The settings in effect. Borrowed until control returns to the loop. */
const struct config *node_settings_now(const struct node_settings *s);
/* The value that the setting at index `at` will have after a restart, or NULL if it will not
 * change. */
const char *node_settings_next(const struct node_settings *s, size_t at);
/* Why the shared settings are not in effect on this node; "" if they are. */
const char *node_settings_trouble(const struct node_settings *s);

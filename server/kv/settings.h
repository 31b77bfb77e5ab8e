/* Settings that the machines of the cluster share, put into force on this one.
 *
 *     keys of the cluster have changed -> which hold here? (shared_settings.h) -> modules
 *
 * New settings are on trial for two minutes. If this node loses all other members in that
 * time, it goes back to the old ones, and tries the new ones again later: with a wrong
 * value nobody could reach it any more to correct it.
 *
 * Thread: the loop, for everything here. */
#pragma once

#include "base/err.h"
#include "server/config/config.h"

struct boot_profiles;
struct copies;
struct node;
struct node_kv;
struct node_settings;

struct node_settings_config {
    struct node *node; /* borrowed, as all here; must outlive */
    struct node_kv *kv;
    struct copies *copies;
    struct boot_profiles *profiles;
};

ERR_RESULT enum err node_settings_new(const struct node_settings_config *cfg,
                                      struct node_settings **out);
/* Before what it was given. May be NULL. */
void node_settings_free(struct node_settings *s);

/* What holds now. Borrowed until the loop goes on. */
const struct config *node_settings_now(const struct node_settings *s);
/* The value that a setting gets at the next start of the node. NULL: that of now. */
const char *node_settings_next(const struct node_settings *s, size_t at);
/* Why the settings of the cluster do not hold here; "": they do. */
const char *node_settings_trouble(const struct node_settings *s);

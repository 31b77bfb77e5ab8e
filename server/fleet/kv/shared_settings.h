/* Shared settings: which values apply to a given node.
 *
 * A shared setting is a consistent key (raft/kv.h) whose value is the setting's text:
 *
 *     firn/settings/log.level           all nodes
 *     firn/settings/log.level/rack=a    nodes with this label in node.labels
 *     firn/settings/log.level/id=ID     one node
 *
 * A key lower in this list takes precedence. If keys exist for two of a node's labels, the label
 * that comes first in node.labels wins. A node's own configuration file, environment and flags
 * override all shared values.
 *
 * The values that apply are saved in the file `settings` in data_dir, for the node's next startup:
 *
 *     firn-settings 1
 *     log.level debug rack=a
 *     store.quota 100GiB
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"
#include "server/config/config.h"

#define SHARED_PREFIX "firn/settings/"
/* the maximum size of a label, including the NUL */
#define SHARED_LABEL_SIZE 304
#define SHARED_VALUE_SIZE 192

/* Indexed like config_settings. */
struct shared_settings {
    struct shared_setting {
        unsigned rank; /* 0: not set; 1: set for all nodes; higher wins */
        char value[SHARED_VALUE_SIZE];
        char label[SHARED_LABEL_SIZE]; /* "": all nodes */
    } at[CONFIG_MAX_SETTINGS];
};

/* The flags of the setting's row; see enum setting_flag. */
bool setting_is_shared(const struct setting *s);
bool setting_is_live(const struct setting *s);

/* Check that `value` can be shared as the setting `name`. `em` explains an error.
 *   ERR_NOT_FOUND, ERR_INVALID
 *   ERR_ACCESS  the setting cannot be shared */
ERR_RESULT enum err shared_check(const char *name, const char *value,
                                 struct errmsg *em);

/* Like shared_check(), but also rewrite `value` in canonical form, unless it is a size or duration
 * without spaces: "Off" becomes "false". The result contains no space. */
ERR_RESULT enum err shared_normalize(const char *name,
                                     char value[static SHARED_VALUE_SIZE],
                                     struct errmsg *em);

/* Build the key of a setting. A NULL `label` means all nodes. */
#define SHARED_KEY_SIZE 400
void shared_key(const char *name, const char *label,
                char out[static SHARED_KEY_SIZE]);
/* Split a key into the setting's name and the label. Both are empty if `key` is not the key of a
 * setting. */
void shared_key_parts(struct slice key, char name[static SHARED_LABEL_SIZE],
                      char label[static SHARED_LABEL_SIZE]);

/* Does the label have the form id=ID? */
bool shared_is_for_one_node(const char *label);
/* The precedence of a value with `label` on the node that has `labels` and the id `self`. The higher
 * rank wins; 0 means that the label does not select the node. */
unsigned shared_rank(const char *label, const struct config_texts *labels,
                     const struct node_id *self);

/* Store the setting given by `key` and `value` in `s`. The setting is ignored if it is invalid or
 * does not apply to the node identified by `labels` and `self`. The setting is also ignored unless
 * it takes precedence over the value already in `s`. */
void shared_take(struct shared_settings *s, const struct config_texts *labels,
                 const struct node_id *self, struct slice key,
                 struct slice value);

/* At startup: apply the shared values to the settings that still have their defaults. ERR_NOMEM */
ERR_RESULT enum err shared_apply(const struct shared_settings *s,
                                 struct config *c);
/* For a running node: set `now` to the startup configuration `start`, updated with the shared
 * values that take effect immediately. `now` borrows from `s` and `start`, and must not be
 * cleared. ERR_NOMEM, or the errors of config_check() */
ERR_RESULT enum err shared_update(const struct shared_settings *s,
                                  const struct config *start,
                                  struct config *now, struct errmsg *em);

/* Change `held` to `wanted`, except for the settings that conflict with others or with `start`.
 * A conflicting setting keeps its value; the result is then the error of shared_update(), and
 * `em` names the setting. */
ERR_RESULT enum err shared_select(const struct shared_settings *wanted,
                                  const struct config *start,
                                  struct shared_settings *held,
                                  struct errmsg *em);

bool shared_is_same(const struct shared_setting *a,
                    const struct shared_setting *b);

/* A missing file counts as empty. Unknown settings are skipped. ERR_PARSE, ERR_IO, ERR_ACCESS */
ERR_RESULT enum err shared_read(const char *data_dir,
                                struct shared_settings *out);
/* The same, without the settings that conflict with `start`, which may have changed since they
 * were saved. */
ERR_RESULT enum err shared_read_usable(const char *data_dir,
                                       const struct config *start,
                                       struct shared_settings *out);
/* ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err shared_save(const struct shared_settings *s,
                                const char *data_dir);

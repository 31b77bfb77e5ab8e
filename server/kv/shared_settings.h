/* Settings that machines of a cluster share: which may be shared, and which of them hold
 * for one machine.
 *
 * They are keys of the cluster (raft/kv.h) with the value as one would write it:
 *
 *     firn/settings/log.level           all machines
 *     firn/settings/log.level/rack=a    those with this label in node.labels
 *     firn/settings/log.level/id=ID     one machine
 *
 * A key further down in this list is stronger, of two labels the one that stands first in
 * node.labels. File, environment and flags of a machine are stronger than all of them.
 *
 * What holds is also in the file `settings` in data_dir, for the next start:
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
#define SHARED_LABEL_SIZE 304 /* as node.labels allows, with the NUL */
#define SHARED_VALUE_SIZE 64

/* By table index. */
struct shared_settings {
    struct shared_setting {
        unsigned rank; /* 0: not shared here; 1: for all; higher is stronger */
        char value[SHARED_VALUE_SIZE];
        char label[SHARED_LABEL_SIZE]; /* "": all */
    } at[CONFIG_MAX_SETTINGS];
};

/* May it be shared? Not what is different on each machine, or opens it to others. */
bool setting_is_shared(const struct setting *s);
/* Does a change hold at once? Else from the next start of the node on. */
bool setting_is_live(const struct setting *s);

/* ERR_NOT_FOUND, ERR_INVALID, or ERR_ACCESS: it is not for sharing. `em` says more. */
ERR_RESULT enum err shared_check(const char *name, const char *value,
                                 struct errmsg *em);

/* The key of a setting; `label` may be NULL: for all. */
#define SHARED_KEY_SIZE 400
void shared_key(const char *name, const char *label,
                char out[static SHARED_KEY_SIZE]);
/* "" and "": it is no key of a setting. */
void shared_key_parts(struct slice key, char name[static SHARED_LABEL_SIZE],
                      char label[static SHARED_LABEL_SIZE]);

/* A key of the cluster: takes it if it is meant for the machine with these labels and this
 * id, valid, and stronger than what is there. */
void shared_take(struct shared_settings *s, const struct config_texts *labels,
                 const struct node_id *self, struct slice key,
                 struct slice value);

/* Before the node starts: set what nothing stronger has set. ERR_NOMEM */
ERR_RESULT enum err shared_apply(const struct shared_settings *s,
                                 struct config *c);
/* For a running node: `now` gets what was there at the start, with the shared settings that
 * hold at once. It borrows from both, and must not be cleared. ERR_NOMEM, or as
 * config_check() */
ERR_RESULT enum err shared_update(const struct shared_settings *s,
                                  const struct config *start,
                                  struct config *now, struct errmsg *em);

/* A missing file is an empty one. What is not a setting any more is passed over.
 * ERR_PARSE, ERR_IO, ERR_ACCESS */
ERR_RESULT enum err shared_read(const char *data_dir,
                                struct shared_settings *out);
/* ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err shared_save(const struct shared_settings *s,
                                const char *data_dir);

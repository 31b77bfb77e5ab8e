/* The path that a follower keeps current, and the private folder ".NAME.firn" beside it:
 *
 *     current         the record of the content at the path
 *     accepted        replaces `current` once --exec has succeeded
 *     next/content    the staged revision; after the swap, the previous content
 *     next/deletable  an array of the inventories that may be deleted from next/content, or true
 *     next/record     the record of the staged revision
 *     next/moves      only with --in-place: the plan of follow_moves.h
 *     next/moving     the name of next/record while that plan is being carried out or undone
 *     next/fallback   becomes `fallback` when the staged revision is accepted
 *     fallback        only during a trial: the previous content; see follow_copy.h
 *     old.MS/         a former `next`, which is to be deleted
 *     kept.MS/        an old folder with files that the follower did not write
 *     trust, counters see follow_trust.h
 *
 * A record is a JSON object with `name`, `revision`, `hash`, `mode`, `local_mode`, `was_file`,
 * `owner`, `group`, `signed`, `shared`, `inode` and the inventory `files`. follow_record.h describes the
 * fields of a trial. All files are flushed before the swap, and each later
 * step only renames. Thus, a crash leaves one of these states, and a full disk does not prevent a
 * restore:
 *
 *     SETTLED --target_swap_in()--> UNCHECKED --target_accept()--> ACCEPTED
 *     UNCHECKED --target_restore()--> the state before the swap
 *     ACCEPTED --target_settle()--> SETTLED
 *
 * The path is UNCHECKED if it has the inode in next/record. If next/moving exists, the path can mix
 * two revisions, and target_open() undoes the moves.
 *
 * Errors are ERR_NO_SPACE, ERR_IO and those of follow_inventory.h, unless stated.
 *
 * Thread: main. During a fetch, its thread owns `next` and the old folders. */
#pragma once

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>

#include "base/err.h"

#define TARGET_COPY "fallback"

struct cli;

struct target {
    char path[PATH_MAX];    /* absolute, without symbolic links */
    char work[PATH_MAX];    /* the private folder */
    char content[PATH_MAX]; /* where a revision is staged */
    int work_fd;            /* holds the lock */
    json_t *record;         /* NULL if nothing has been applied */
    json_t *unchecked; /* the record in the state UNCHECKED, otherwise NULL */
    bool needs_exec;   /* `record` is not settled */
};

/* Returns whether `name` is that of a private folder. */
bool target_is_work_name(const char *name);

/* Lock `path` and read its state. A symbolic link stands for its destination. The caller always
 * calls target_close().
 *   ERR_BUSY     another follower has the path
 *   ERR_ACCESS   the private folder belongs to another user
 *   ERR_CORRUPT  a record is damaged */
ERR_RESULT enum err target_open(struct target *t, const char *path,
                                struct errmsg *em);
void target_close(struct target *t);

/* Read a JSON file of the private folder. A missing file gives NULL. ERR_CORRUPT */
ERR_RESULT enum err target_load(const struct target *t, const char *name,
                                json_t **out, struct errmsg *em);
/* Replace such a file atomically, and flush it. */
ERR_RESULT enum err target_save(const struct target *t, const char *name,
                                const json_t *v, struct errmsg *em);

/* Prepare for staging at `t->content`, which does not exist afterwards. Not in the state
 * UNCHECKED. */
ERR_RESULT enum err target_begin(struct target *t, struct errmsg *em);

/* Exchange the path and the staged revision. `record` gets its `inode`. If `present`, the inventory
 * of the path, is not NULL, both are folders, and only their differing entries are exchanged.
 *   ERR_UNSUPPORTED  the file system cannot exchange them */
ERR_RESULT enum err target_swap_in(struct target *t, json_t *record,
                                   const json_t *deletable, json_t *present,
                                   struct errmsg *em);

/* --check has passed. */
ERR_RESULT enum err target_accept(struct target *t, struct errmsg *em);

/* --check has failed: put the previous content back. */
ERR_RESULT enum err target_restore(struct target *t, struct errmsg *em);

/* --exec has succeeded. */
ERR_RESULT enum err target_settle(struct target *t, struct errmsg *em);

/* The record of the path, or NULL if it is not that of the configuration `name`. */
json_t *target_record_of(const struct target *t, const char *name);

/* Store `t->record` after a change. If it has no fallback, the copy is deleted even on a full disk. */
ERR_RESULT enum err target_save_record(const struct target *t,
                                       struct errmsg *em);

/* Delete all replaced, rejected and staged content, which a recursive reader of the parent folder
 * would find. Only the state UNCHECKED keeps the previous content. A note names each folder that
 * cannot be deleted. */
void target_prune(const struct target *t, const struct cli *c);

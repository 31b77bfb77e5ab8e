/* `firn get --delete`: finds the local entries that a list of files lacks, and deletes them later.
 *
 *     prune_plan(&plan, &config);        changes nothing
 *     prune_delete(&plan, PRUNE_BLOCKING);
 *     write the list
 *     prune_delete(&plan, PRUNE_ALL);
 *     prune_clear(&plan);                in any case
 *
 * Only entries inside the list's top-level folders are deleted. No symbolic link is followed, and no
 * mount point below those folders is entered.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "formats/manifest.h"

/* `path` is relative to the target, ends with a slash for a folder, and is not escaped for a
 * terminal. `why_not` is NULL if the entry was deleted. A folder follows its content. */
typedef void prune_report_fn(void *arg, const char *path, const char *why_not);

/* Must the local entry at `path`, with all its content, remain? */
typedef bool prune_protects_fn(void *arg, const char *path, bool is_folder);

struct prune_config {
    const char *target; /* borrowed; need not exist */
    struct manifest_entry
        *entries; /* the complete list; their faults are set */
    size_t len;
    bool is_dry_run; /* prune_delete() only reports */
    prune_protects_fn *protects;
    prune_report_fn *report;
    void *arg;
};

struct prune_item;

/* A zeroed plan is empty. */
struct prune_plan {
    struct prune_config config;
    struct prune_item *items;
    size_t len, cap;
    size_t pending; /* entries that remain to be deleted; folders count too */
    uint64_t bytes; /* disk space that deleting them frees */
    bool has_blocking;
    /* A top-level folder that loses entries, and has no file or link in the list; or empty. */
    struct slice emptied;
    bool *absent; /* per entry of the list: PRUNE_BLOCKING frees its path */
    bool
        flushes; /* for the caller to set: prune_delete() flushes each folder */
};

/* An entry that cannot be examined or deleted is reported, and is not an error.
 *   ERR_CANCELLED  interrupt_seen()
 *   ERR_NOMEM */
ERR_RESULT enum err prune_plan(struct prune_plan *plan,
                               const struct prune_config *config);

enum prune_part {
    /* What is in the writer's way: an entry of the wrong kind, such as a file in place of a folder,
     * and one that the file system takes for a listed name. Also incomplete downloads. */
    PRUNE_BLOCKING,
    PRUNE_ALL
};

/* Errors are as for prune_plan(). */
ERR_RESULT enum err prune_delete(struct prune_plan *plan, enum prune_part part);

void prune_clear(struct prune_plan *plan);

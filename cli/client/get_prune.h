/* `firn get --delete`: deletes the local entries that a list of files lacks.
 *
 * Only entries inside the list's top-level folders are deleted. No symbolic link is followed, and no
 * mount point below those folders is entered.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "formats/manifest.h"

/* `path` is relative to the target, ends with a slash for a folder, and is not escaped for a
 * terminal. `why_not` is NULL if the entry was deleted. A folder follows its content. */
typedef void prune_report_fn(void *arg, const char *path, const char *why_not);

struct prune_config {
    const char *target; /* need not exist */
    struct manifest_entry
        *entries; /* the complete list; their faults are set */
    size_t len;
    bool is_dry_run; /* report, but delete nothing */
    prune_report_fn *report;
    void *arg;
};

/* An entry of the wrong kind, such as a file in place of a folder, is deleted too. (*absent)[i] is
 * then true for the entries at and below its path. The caller frees *absent, also after a failure.
 * An entry that cannot be deleted is reported, and is not an error.
 *   ERR_CANCELLED  interrupt_seen()
 *   ERR_NOMEM */
ERR_RESULT enum err prune_target(const struct prune_config *config,
                                 bool **absent);

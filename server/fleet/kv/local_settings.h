/* The values that a node sets for itself, and that therefore override shared settings.
 *
 * Each member publishes them as a host report, so that any full member can tell what a change of
 * the shared settings would do. The report lists only settings that can be shared, none of which
 * is a secret. docs/internals/protocol.md, "Host reports", has the format.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/config/config.h"

#define LOCAL_SETTINGS_REPORT "settings" /* the key of the host report */

struct node;

/* Indexed like config_settings. */
struct local_settings {
    /* The defaults, with the values of the node's file, environment and flags. It borrows from the
     * defaults, and must not be cleared. */
    struct config config;
    bool has_limit[CONFIG_MAX_SETTINGS]; /* set with `firn limits` */
};

/* Append the report of this node. The errors are those of buf_printf(). */
ERR_RESULT enum err local_settings_write(const struct node *n, struct buf *out);

/* Read an untrusted report, which may be empty. `defaults` comes from config_init(). A line that
 * this version does not understand is skipped. */
void local_settings_read(struct slice report, const struct config *defaults,
                         struct local_settings *out);

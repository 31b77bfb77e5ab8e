/* Warnings about labels that do not mean what the user probably intended. They go to standard
 * error, even with --quiet and --json. A failed request for the nodes suppresses a warning.
 *
 * Thread: main. */
#pragma once

#include "cli/client/api.h"

/* Warn if the value of the KEY=VALUE in `label` seems to contain another label. */
void labels_warn_joined(const char *label);

/* Warn if no node has all labels of the object `where`, and name the probable cause. */
void labels_warn_unmatched(struct cli *c, json_t *where);

/* The same for one KEY=VALUE. A string without "=" is ignored. */
void labels_warn_unmatched_one(struct cli *c, const char *label);

/* Warn if two labels in the items of GET /nodes differ only in case. */
void labels_warn_case(const json_t *nodes);

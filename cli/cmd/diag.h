/* What `firn audit` and legacy.c share with `firn logs`. */
#pragma once

#include <jansson.h>

#include "cli/cmd/cmd.h"

struct watch;

enum { LOGS_LINES_MAX = 1000 }; /* in one response */

/* A note on which members supplied the shipped lines in `response`, and how recent the last line
 * is. `state` precedes that, and is "" or ends with "; ". */
void logs_note_shipped(const struct cli *c, const json_t *response,
                       const char *state);

/* Reads the lines after `*since`, or the latest `lines` lines if `*since` is
 * 0, and advances `*since`. Unless `w` is NULL, the request is a long
 * poll. Unless `lost_node` is NULL, the lines are those that it has shipped; ERR_NOT_FOUND if
 * no member holds anything of that node. */
ERR_RESULT enum err logs_request(struct cli *c, const struct opts *o,
                                 unsigned lines, const char *lost_node,
                                 struct watch *w, uint64_t *since,
                                 json_t **items, struct errmsg *em);

/* Did the latest request fail because it could not be forwarded to its node? */
bool logs_is_node_lost(const struct cli *c);

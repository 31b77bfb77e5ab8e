/* What `firn audit` shares with `firn logs`. */
#pragma once

#include <jansson.h>

#include "cli/cmd/cmd.h"

/* A note on which members supplied the shipped lines in `response`, and how recent the last line
 * is. `state` precedes that, and is "" or ends with "; ". */
void logs_note_shipped(const struct cli *c, const json_t *response,
                       const char *state);

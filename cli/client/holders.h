/* Explains why the content of a cluster's file cannot be fetched. A node retries an offline source for
 * half a minute, and its error then names only one member.
 *
 * Thread: the one that owns `c->http`. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"

struct cli;

/* Returns true, and replaces the message in `em`, if no online member can supply the content of
 * `transfer`, which the member `writer` has stored. Returns false if that is not certain. A transfer
 * that has not ended must also have received nothing, and have only offline sources. */
bool holders_hint_unreachable(const struct cli *c, const json_t *transfer,
                              const char *writer, struct errmsg *em);

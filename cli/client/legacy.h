/* Recognizes the errors of older nodes.
 *
 * Nodes up to 0.6.0 state some causes only in the sentence `detail`. These functions read the field
 * that later nodes send, and the sentence only if that field is absent.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"

struct cli;

/* Did the latest request fail because the node lacks its route? */
bool legacy_lacks_route(const struct cli *c);

/* Did the latest request fail because the node knows no such parameter or field? `e` and `em` are
 * its results. If so, `em` is cleared for another attempt. */
bool legacy_lacks_parameter(const struct cli *c, enum err e, struct errmsg *em);

/* The flag `name` of a problem or of a transfer's error. `error` may be NULL. */
bool legacy_flag(const json_t *error, const char *name);

/* A string that contains the scope which a `scope_missing` problem asks for; borrowed. */
const char *legacy_scope(const json_t *problem);

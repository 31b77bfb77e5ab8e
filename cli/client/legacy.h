/* Nodes up to 0.6.0 state some causes only in the sentence `detail`. These functions read the field
 * that later nodes send, and the sentence only if that field is absent.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

/* The flag `name` of a problem or of a transfer's error. `error` may be NULL. */
bool legacy_flag(const json_t *error, const char *name);

/* A string that contains the scope which a `scope_missing` problem asks for; borrowed. */
const char *legacy_scope(const json_t *problem);

/* Reads bencode (BEP 3) in place, without allocation.
 *
 * A value is represented by the slice of its encoding. Each function accepts any
 * bytes, takes linear time, and returns false if they are not a value of its type.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

#define BENCODE_MAX_DEPTH 16 /* of nested lists and dictionaries */

/* Is this exactly one value? The keys of a dictionary need not be sorted. */
bool bencode_is_valid(struct slice value);

/* The value of the first entry `key` of a dictionary. The result is empty if
 * there is no such entry, so that calls can be nested. */
struct slice bencode_get(struct slice dict, const char *key);

/* The content of a string; `*out` points into `value`. */
bool bencode_string(struct slice value, struct slice *out);

/* An integer from -INT64_MAX to INT64_MAX. */
bool bencode_int(struct slice value, int64_t *out);

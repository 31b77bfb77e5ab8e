/* The labels of a node or an image are held in one string, with one "KEY=VALUE\n" line per label. A
 * search therefore does not have to parse JSON. Values contain no line breaks.
 *
 * Thread: any; no state. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"

/* Append one line, without the spaces around the key and the value. The errors are those of
 * buf_printf(). */
ERR_RESULT enum err labels_add(struct buf *labels, const char *key,
                               const char *value);

/* Convert a JSON object to a label string, skipping members that are not strings. `labels` may
 * be NULL. The caller frees the result, which is NULL if memory runs out. */
char *labels_from_json(const json_t *labels);
/* Returns a new reference. */
json_t *labels_to_json(const char *labels);

/* Returns the value of a label and stores its length in `*len`. Returns NULL if the label is
 * missing. */
const char *labels_find(const char *labels, const char *key, size_t *len);
/* Does `labels` contain every label in `wanted`? */
bool labels_have(const char *labels, const char *wanted);

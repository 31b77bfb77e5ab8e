/* Reads the fields of a stored JSON object, which is untrusted. `object` may be NULL.
 *
 * Thread: any; no state. */
#pragma once

#include <jansson.h>
#include <stdint.h>
#include <string.h>

#include "base/buf.h"
#include "base/text.h"

#define STORED_NUMBER_MAX (UINT64_C(1) << 53)

/* Returns a new reference, or NULL. */
static inline json_t *stored_load(struct slice value)
{
    return value.len > 0
               ? json_loadb((const char *)value.ptr, value.len, 0, NULL)
               : NULL;
}

/* Takes `value`. The caller frees the result. NULL: out of memory. */
static inline char *stored_dump(json_t *value)
{
    char *text = value != NULL ? json_dumps(value, JSON_COMPACT) : NULL;

    json_decref(value);
    return text;
}

/* A field that is absent or invalid gives 0, false or "". */
static inline uint64_t stored_number(const json_t *object, const char *name)
{
    uint64_t n = (uint64_t)json_integer_value(json_object_get(object, name));

    return n <= STORED_NUMBER_MAX ? n : 0;
}

static inline bool stored_flag(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

static inline const char *stored_string(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

/* Copy a string without its control characters. */
static inline void stored_line(const json_t *object, const char *name,
                               char *out, size_t size)
{
    const char *text = stored_string(object, name);

    utf8_copy_text(out, size, text, strlen(text));
}

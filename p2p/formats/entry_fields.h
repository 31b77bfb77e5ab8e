/* Rules for the fields of an imported document entry, which the client and the node both apply.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <string.h>

#include "base/buf.h"

#define ENTRY_VALUE_INVALID "the value is not valid JSON; text needs quotes"
#define ENTRY_VALUE_NULL                                                       \
    "the value must not be null; to delete the key, write \"delete\":true"
#define ENTRY_VALUE_OMITTED                                                    \
    "the list omitted this value; `firn docs export` includes all values"
#define ENTRY_LIST_OPEN "the input ends inside a JSON array"

/* A list of entries has these fields, and an import ignores them. */
static inline bool entry_field_is_read_only(struct slice name)
{
    static const char *const all[] = {"author", "hash", "size", "timestamp",
                                      "held"};

    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        if (strlen(all[i]) == name.len &&
            memcmp(all[i], name.ptr, name.len) == 0)
            return true;
    return false;
}

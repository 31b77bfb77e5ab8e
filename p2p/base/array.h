/* Arrays that grow by doubling. */
#pragma once

#include <stdlib.h>
#include <string.h>

#include "base/err.h"

/* Reserve space for the element at index `len`. `at` and `cap` are lvalues: the array, which may be
 * NULL, and its capacity as a size_t. After ERR_NOMEM, both are unchanged. */
#define ARRAY_GROW(at, len, cap) array_grow(&(at), len, &(cap), sizeof *(at))

ERR_RESULT static inline enum err array_grow(void *array, size_t len,
                                             size_t *cap, size_t size)
{
    size_t more = *cap > 0 ? 2 * *cap : 16;
    void *at;

    if (len < *cap)
        return ERR_OK;
    memcpy(&at, array, sizeof at);
    at = reallocarray(at, more, size);
    if (at == NULL)
        return ERR_NOMEM;
    memcpy(array, &at, sizeof at);
    *cap = more;
    return ERR_OK;
}

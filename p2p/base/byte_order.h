/* Unsigned numbers that are stored as `len` bytes, at most 8, with any alignment. */
#pragma once

#include <stddef.h>
#include <stdint.h>

static inline uint64_t get_be(const uint8_t *at, size_t len)
{
    uint64_t v = 0;

    for (size_t i = 0; i < len; i++)
        v = v << 8 | at[i];
    return v;
}

static inline uint64_t get_le(const uint8_t *at, size_t len)
{
    uint64_t v = 0;

    while (len-- > 0)
        v = v << 8 | at[len];
    return v;
}

#include "blobs/anchor.h"

#include <assert.h>
#include <xxhash.h>

#define WINDOW 64 /* a byte has left the checksum after so many shifts */

void anchor_finder_init(struct anchor_finder *f, unsigned bits)
{
    assert(bits >= ANCHOR_MIN_BITS && bits <= ANCHOR_MAX_BITS);
    for (unsigned i = 0; i < 256; i++)
        f->gear[i] = XXH3_64bits(&(uint8_t){(uint8_t)i}, 1);
    f->limit = UINT64_C(1) << (64 - bits);
}

size_t anchor_next(const struct anchor_finder *f, const uint8_t *bytes,
                   size_t from, size_t len)
{
    uint64_t sum = 0;

    assert(from >= ANCHOR_CONTEXT);
    if (from > len)
        return 0;
    for (size_t i = from - WINDOW; i < from - 1; i++)
        sum = 2 * sum + f->gear[bytes[i]];
    for (size_t i = from - 1; i < len; i++) {
        sum = 2 * sum + f->gear[bytes[i]];
        if (sum < f->limit)
            return i + 1;
    }
    return 0;
}

uint32_t anchor_key(const uint8_t *bytes, size_t at)
{
    return (uint32_t)XXH3_64bits(bytes + at - ANCHOR_CONTEXT, ANCHOR_CONTEXT);
}

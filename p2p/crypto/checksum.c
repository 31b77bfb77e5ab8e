#include "crypto/checksum.h"

#include <xxhash.h>

#include "base/minmax.h"

/* It is odd, so a change of one block's checksum always changes the result. */
#define MULTIPLIER UINT64_C(0x9e3779b97f4a7c15)

/* This variant uses AVX2 and is over three times as fast, but not every libxxhash has it. */
extern XXH64_hash_t XXH3_64bits_dispatch(const void *bytes, size_t len)
    __attribute__((weak));

uint64_t checksum_hash(const void *bytes, size_t len)
{
    return XXH3_64bits_dispatch != NULL ? XXH3_64bits_dispatch(bytes, len)
                                        : XXH3_64bits(bytes, len);
}

uint32_t checksum_block(const uint8_t *bytes, size_t len)
{
    return (uint32_t)checksum_hash(bytes, (size_t)min_u64(len, CHECKSUM_BLOCK));
}

uint64_t checksum_append(uint64_t range, uint32_t block)
{
    return range * MULTIPLIER + block;
}

uint64_t checksum_append_bytes(uint64_t range, const uint8_t *bytes, size_t len)
{
    for (size_t at = 0; at < len; at += CHECKSUM_BLOCK)
        range = checksum_append(range, checksum_block(bytes + at, len - at));
    return range;
}

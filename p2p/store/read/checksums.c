/* The table is a ring. Each handle reserves consecutive positions for its groups, so entries do not
 * collide before the ring has wrapped. A stored checksum includes its lap, which keeps it from
 * matching at another position; the table therefore needs no lock. */
#include "store/read/checksums.h"

#include <assert.h>
#include <stdatomic.h>
#include <xxhash.h>

#include "base/minmax.h"
#include "store/blob_int.h"

#define ENTRIES (UINT64_C(1) << 21)

struct checksum_entry {
    _Atomic uint32_t lap; /* 0: unused */
    _Atomic uint32_t blocks[CHECKSUMS_PER_GROUP];
};

static struct checksum_entry entries[ENTRIES];
static _Atomic uint64_t next_position = ENTRIES;

/* This variant uses AVX2 and is over three times as fast, but not every libxxhash has it. */
extern XXH64_hash_t XXH3_64bits_dispatch(const void *bytes, size_t len)
    __attribute__((weak));

static uint32_t sum_block(const uint8_t *bytes, size_t left)
{
    size_t len = (size_t)min_u64(left, CHECKSUM_BLOCK);

    return (uint32_t)(XXH3_64bits_dispatch != NULL
                          ? XXH3_64bits_dispatch(bytes, len)
                          : XXH3_64bits(bytes, len));
}

/* Returns the position of group 0. */
static uint64_t reserve_positions(struct blob *b)
{
    uint64_t first;

    pthread_mutex_lock(&b->lock);
    if (b->checksums.end - b->checksums.begin < blob_groups(b)) {
        b->checksums.begin = atomic_fetch_add(&next_position, blob_groups(b));
        b->checksums.end = b->checksums.begin + blob_groups(b);
    }
    first = b->checksums.begin;
    pthread_mutex_unlock(&b->lock);
    return first;
}

static uint32_t lap_of(uint64_t position)
{
    return (uint32_t)(position / ENTRIES);
}

struct group_checksums checksums_compute(const uint8_t *group, size_t len)
{
    struct group_checksums sums = {0};

    assert(len <= TREE_GROUP);
    for (size_t at = 0; at < len; at += CHECKSUM_BLOCK)
        sums.blocks[at / CHECKSUM_BLOCK] = sum_block(group + at, len - at);
    return sums;
}

void checksums_save(struct blob *b, uint64_t group,
                    const struct group_checksums *sums)
{
    uint64_t position = reserve_positions(b) + group;
    struct checksum_entry *entry = &entries[position % ENTRIES];

    for (size_t i = 0; i < CHECKSUMS_PER_GROUP; i++)
        atomic_store_explicit(&entry->blocks[i],
                              sums->blocks[i] ^ lap_of(position),
                              memory_order_relaxed);
    atomic_store(&entry->lap, lap_of(position));
}

bool checksums_exist(struct blob *b, uint64_t begin, uint64_t end)
{
    uint64_t first = reserve_positions(b);

    for (uint64_t position = first + begin; position < first + end; position++)
        if (atomic_load(&entries[position % ENTRIES].lap) != lap_of(position))
            return false;
    return true;
}

bool checksums_match(struct blob *b, uint64_t at, const uint8_t *bytes,
                     size_t len)
{
    uint64_t first = reserve_positions(b);

    assert(at % CHECKSUM_BLOCK == 0);
    for (size_t done = 0; done < len; done += CHECKSUM_BLOCK) {
        uint64_t position = first + (at + done) / TREE_GROUP;
        size_t i = (at + done) % TREE_GROUP / CHECKSUM_BLOCK;

        if (atomic_load(&entries[position % ENTRIES].blocks[i]) !=
            (sum_block(bytes + done, len - done) ^ lap_of(position)))
            return false;
    }
    return true;
}

/* The table is a ring. Each handle reserves consecutive positions for its groups, so entries do not
 * collide before the ring has wrapped. A stored checksum includes its lap, which keeps it from
 * matching at another position; the table therefore needs no lock. */
#include "store/read/checksums.h"

#include <assert.h>
#include <stdatomic.h>
#include <unistd.h>

#include "base/array.h"
#include "base/minmax.h"
#include "crypto/zeros.h"
#include "store/blob_int.h"

#define ENTRIES (UINT64_C(1) << 21)
#define FILE_GROUPS 4 /* read at once, on the stack */

struct checksum_entry {
    _Atomic uint32_t lap; /* 0: unused */
    _Atomic uint32_t blocks[CHECKSUMS_PER_GROUP];
};

static struct checksum_entry entries[ENTRIES];
static _Atomic uint64_t next_position = ENTRIES;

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
        sums.blocks[at / CHECKSUM_BLOCK] = checksum_block(group + at, len - at);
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

/* `first` is the position of group 0, and `at` the offset of a block. */
static uint32_t load_checksum(uint64_t first, uint64_t at)
{
    uint64_t position = first + at / TREE_GROUP;
    size_t i = at % TREE_GROUP / CHECKSUM_BLOCK;

    return atomic_load(&entries[position % ENTRIES].blocks[i]) ^
           lap_of(position);
}

bool checksums_match(struct blob *b, uint64_t at, const uint8_t *bytes,
                     size_t len)
{
    uint64_t first = reserve_positions(b);

    assert(at % CHECKSUM_BLOCK == 0);
    for (size_t done = 0; done < len; done += CHECKSUM_BLOCK)
        if (load_checksum(first, at + done) !=
            checksum_block(bytes + done, len - done))
            return false;
    return true;
}

bool checksums_match_file(struct blob *b, int fd, uint64_t begin, uint64_t end)
{
    uint8_t bytes[FILE_GROUPS * TREE_GROUP];
    uint64_t size = blob_size(b, NULL);

    for (uint64_t to; begin < end; begin = to) {
        uint64_t at = begin * TREE_GROUP;
        bool is_zero;
        size_t len;

        to = min_u64(blob_find_run(b, begin, &is_zero), end);
        if (is_zero)
            continue;
        to = min_u64(to, begin + FILE_GROUPS);
        len = (size_t)(min_u64(to * TREE_GROUP, size) - at);
        if (!checksums_exist(b, begin, to) ||
            pread(fd, bytes, len, (off_t)at) != (ssize_t)len ||
            !checksums_match(b, at, bytes, len))
            return false;
    }
    return true;
}

uint64_t checksums_combine(struct blob *b, uint64_t begin, uint64_t end)
{
    uint64_t first = reserve_positions(b), size = blob_size(b, NULL), sum = 0;

    while (begin < end) {
        uint64_t at = begin * TREE_GROUP;
        bool is_zero;

        begin = min_u64(blob_find_run(b, begin, &is_zero), end);
        for (; at < min_u64(begin * TREE_GROUP, size); at += CHECKSUM_BLOCK)
            sum = checksum_append(
                sum, is_zero ? checksum_block(ZEROS_GROUP, size - at)
                             : load_checksum(first, at));
    }
    return sum;
}

struct listed_checksums {
    uint64_t group;
    struct group_checksums sums;
};

void checksum_list_add(struct checksum_list *list, uint64_t offset,
                       const uint8_t *bytes, size_t len)
{
    assert(offset % TREE_GROUP == 0);
    for (size_t at = 0; at < len && list->len < ENTRIES; at += TREE_GROUP) {
        if (ARRAY_GROW(list->at, list->len, list->cap) != ERR_OK)
            return;
        list->at[list->len++] = (struct listed_checksums){
            (offset + at) / TREE_GROUP,
            checksums_compute(bytes + at, min_u64(len - at, TREE_GROUP))};
    }
}

void checksum_list_save(const struct checksum_list *list, struct blob *b)
{
    for (size_t i = 0; i < list->len; i++)
        checksums_save(b, list->at[i].group, &list->at[i].sums);
}

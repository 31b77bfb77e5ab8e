#include "crypto/zeros.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>

#include "base/buf.h"
#include "crypto/blake3.h"
#include "crypto/zero_table.h"

#define SPAN 64 /* groups of the smallest shared value: 1 MiB */
#define STEP ZEROS_STEP_GROUPS

static_assert(STEP == ZERO_TABLE_GROUPS, "the table replaces cached steps");

const uint8_t ZEROS_GROUP[TREE_GROUP] = {0};

/* ---- the cache ----------------------------------------------------------*/

struct cached_value {
    uint64_t end; /* the group after the subtree; 0: unused */
    struct hash value;
};

/* The tables are direct-mapped. Consecutive entries cover 256 GiB and 16 TiB. */
#define SPAN_ENTRIES (1u << 18)
#define STEP_ENTRIES (1u << 20)

/* File systems repeat their layout at powers of two. Each further 256 GiB is shifted by
 * this many entries, or its spans would evict those of the previous 256 GiB. */
#define SPAN_SHIFT 83

static struct cached_value spans[SPAN_ENTRIES];
static struct cached_value steps[STEP_ENTRIES];
static pthread_mutex_t cache_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_uint_least64_t hashed_groups;

/* NULL: subtrees of this size are not cached. */
static struct cached_value *find_entry(uint64_t first, uint64_t groups)
{
    uint64_t n = first / groups;

    switch (groups) {
    case SPAN:
        return &spans[(n + n / SPAN_ENTRIES * SPAN_SHIFT) % SPAN_ENTRIES];
    case STEP:
        return &steps[n % STEP_ENTRIES];
    default:
        return NULL;
    }
}

static bool is_in_table(uint64_t first)
{
    return first / STEP < ZERO_TABLE_LEN;
}

static bool read_entry(const struct cached_value *c, uint64_t end,
                       struct hash *out)
{
    bool is_known;

    pthread_mutex_lock(&cache_lock);
    is_known = c->end == end;
    if (is_known)
        *out = c->value;
    pthread_mutex_unlock(&cache_lock);
    return is_known;
}

static void write_entry(struct cached_value *c, uint64_t end,
                        const struct hash *value)
{
    pthread_mutex_lock(&cache_lock);
    *c = (struct cached_value){.end = end, .value = *value};
    pthread_mutex_unlock(&cache_lock);
}

bool zeros_has_step(uint64_t first)
{
    struct hash value;

    return is_in_table(first) ||
           read_entry(find_entry(first, STEP), first + STEP, &value);
}

uint64_t zeros_hashed_groups(void)
{
    return atomic_load(&hashed_groups);
}

/* ---- export and import --------------------------------------------------*/

/*     u8 format, records, the BLAKE3 hash of both
 *     record: u64 LE end, u8 1 for a step or 0 for a span, value
 */
#define EXPORT_FORMAT 1
#define RECORD_SIZE (8 + 1 + HASH_SIZE)
#define EXPORT_BATCH 1024 /* entries that are read under the lock at once */

static_assert(1 + (SPAN_ENTRIES + STEP_ENTRIES) * RECORD_SIZE + HASH_SIZE <=
                  ZEROS_EXPORT_MAX,
              "a full cache can be exported");

static enum err export_batch(const struct cached_value *at, bool is_step,
                             struct buf *out)
{
    enum err e = ERR_OK;

    pthread_mutex_lock(&cache_lock);
    for (size_t i = 0; e == ERR_OK && i < EXPORT_BATCH; i++) {
        if (at[i].end == 0)
            continue;
        e = buf_add_u64le(out, at[i].end);
        if (e == ERR_OK)
            e = buf_add_u8(out, is_step);
        if (e == ERR_OK)
            e = buf_add(out, at[i].value.b, HASH_SIZE);
    }
    pthread_mutex_unlock(&cache_lock);
    return e;
}

enum err zeros_export(struct buf *out)
{
    struct hash sum;
    enum err e = buf_add_u8(out, EXPORT_FORMAT);

    for (size_t i = 0; e == ERR_OK && i < SPAN_ENTRIES; i += EXPORT_BATCH)
        e = export_batch(spans + i, false, out);
    for (size_t i = 0; e == ERR_OK && i < STEP_ENTRIES; i += EXPORT_BATCH)
        e = export_batch(steps + i, true, out);
    if (e != ERR_OK)
        return e;
    hash_bytes(out->ptr, out->len, &sum);
    return buf_add(out, sum.b, HASH_SIZE);
}

enum err zeros_import(const uint8_t *bytes, size_t len)
{
    struct cached_value v;
    struct cursor c;
    struct hash sum;
    uint8_t is_step;

    if (len < 1 + HASH_SIZE || bytes[0] != EXPORT_FORMAT)
        return ERR_CORRUPT;
    len -= HASH_SIZE;
    hash_bytes(bytes, len, &sum);
    if (memcmp(sum.b, bytes + len, HASH_SIZE) != 0)
        return ERR_CORRUPT;
    cursor_init(&c, bytes + 1, len - 1);
    while (cursor_u64le(&c, &v.end) && cursor_u8(&c, &is_step) &&
           cursor_bytes(&c, v.value.b, HASH_SIZE)) {
        uint64_t groups = is_step ? STEP : SPAN;

        write_entry(find_entry(v.end - groups, groups), v.end, &v.value);
    }
    return ERR_OK;
}

/* ---- hashing ------------------------------------------------------------*/

/* The groups of the span that this thread hashed last. A descent needs them once
 * for each level. */
static _Thread_local struct {
    uint64_t number;
    uint64_t known; /* one bit for each value */
    struct hash values[SPAN];
} recent;

static void hash_in_span(uint64_t first, size_t groups, struct hash *out)
{
    size_t at = (size_t)(first % SPAN);
    uint64_t needed = UINT64_MAX >> (SPAN - groups) << at;

    if (recent.number != first / SPAN) {
        recent.number = first / SPAN;
        recent.known = 0;
    }
    if ((recent.known & needed) != needed) {
        const uint8_t *data[SPAN];
        uint64_t group[SPAN];

        for (size_t i = 0; i < SPAN; i++) {
            data[i] = ZEROS_GROUP;
            group[i] = first + i;
        }
        tree_group_cvs_at(data, group, groups, recent.values + at);
        recent.known |= needed;
        atomic_fetch_add(&hashed_groups, groups);
    }
    tree_join(recent.values + at, groups, false, out);
}

/* The spans are not cached, because they would evict those beside data. */
static void hash_step(uint64_t first, struct hash *out)
{
    struct hash values[STEP / SPAN];

    for (size_t i = 0; i < STEP / SPAN; i++)
        hash_in_span(first + i * SPAN, SPAN, &values[i]);
    tree_join(values, STEP / SPAN, false, out);
}

/* A node over a power of two of full groups, which is not the root. */
static void full_value(uint64_t first, uint64_t groups, struct hash *out)
{
    struct cached_value *entry = find_entry(first, groups);
    struct hash half[2];

    assert(first % groups == 0);
    if (groups >= STEP && is_in_table(first + groups - 1)) {
        tree_join(zero_table + first / STEP, groups / STEP, false, out);
        return;
    }
    if (entry != NULL && read_entry(entry, first + groups, out))
        return;
    if (groups <= SPAN) {
        hash_in_span(first, (size_t)groups, out);
    } else if (groups == STEP) {
        hash_step(first, out);
    } else {
        full_value(first, groups / 2, &half[0]);
        full_value(first + groups / 2, groups / 2, &half[1]);
        tree_parent(&half[0], &half[1], false, out);
    }
    if (entry != NULL)
        write_entry(entry, first + groups, out);
}

void zeros_value(uint64_t size, uint64_t first, uint64_t groups,
                 struct hash *out)
{
    bool is_root = groups == tree_groups(size);
    uint8_t pair[TREE_PARENT];

    assert(groups > 0 && first + groups <= tree_groups(size));
    if (!is_root && (groups & (groups - 1)) == 0 &&
        first + groups <= size / TREE_GROUP) {
        full_value(first, groups, out);
    } else if (groups == 1) {
        tree_subtree(ZEROS_GROUP, tree_group_len(size, first),
                     first * TREE_GROUP_CHUNKS, is_root, out);
    } else {
        zeros_parent(size, first, groups, pair);
        blake3_parent(pair, is_root, out);
    }
}

void zeros_parent(uint64_t size, uint64_t first, uint64_t groups,
                  uint8_t pair[static TREE_PARENT])
{
    uint64_t left = tree_left(groups);
    struct hash half[2];

    zeros_value(size, first, left, &half[0]);
    zeros_value(size, first + left, groups - left, &half[1]);
    memcpy(pair, half, TREE_PARENT);
}

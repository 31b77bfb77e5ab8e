#include "crypto/zeros.h"

#include <assert.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>

#include "crypto/blake3.h"

#define SPAN 64 /* groups of the smallest shared value: 1 MiB */

const uint8_t ZEROS_GROUP[TREE_GROUP] = {0};

/* ---- the cache ----------------------------------------------------------*/

struct cached_value {
    uint64_t end; /* the group after the subtree; 0: unused */
    struct hash value;
};

/* The tables are direct-mapped. Consecutive entries cover 4 GiB, 1 TiB and
 * 16 TiB. */
static struct cached_value of_1_mib[1u << 12];
static struct cached_value of_16_mib[1u << 16];
static struct cached_value of_256_mib[1u << 16];
static pthread_mutex_t cache_lock = PTHREAD_MUTEX_INITIALIZER;

#define ENTRY_OF(table, n) (&(table)[(n) % (sizeof(table) / sizeof *(table))])

/* NULL: subtrees of this size are not cached. */
static struct cached_value *find_entry(uint64_t first, uint64_t groups)
{
    switch (groups) {
    case SPAN:
        return ENTRY_OF(of_1_mib, first / groups);
    case 16 * SPAN:
        return ENTRY_OF(of_16_mib, first / groups);
    case ZEROS_MAX_GROUPS:
        return ENTRY_OF(of_256_mib, first / groups);
    default:
        return NULL;
    }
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
    }
    tree_join(recent.values + at, groups, false, out);
}

/* A node over a power of two of full groups, which is not the root. */
static void full_value(uint64_t first, uint64_t groups, struct hash *out)
{
    struct cached_value *entry = find_entry(first, groups);
    struct hash half[2];

    assert(first % groups == 0);
    if (entry != NULL && read_entry(entry, first + groups, out))
        return;
    if (groups <= SPAN) {
        hash_in_span(first, (size_t)groups, out);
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

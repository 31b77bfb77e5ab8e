#include "transfers/matching/match_index.h"

#include <stdlib.h>

#include "store/blob.h"

#define PROBES 16 /* slots per look-up, so that chosen hashes cannot slow it */
#define MISSES 16 /* unmatched blocks after which a run is considered ended */
#define MAX_GROUPS (UINT32_MAX / GROUP_BLOCKS) /* a slot has 32 bits */

struct index_slot {
    uint32_t tag;   /* the upper half of the hash */
    uint32_t block; /* its number plus 1; 0: the slot is empty */
};

struct match_index {
    const struct blob *base;
    struct ranges todo; /* groups */
    size_t next;        /* the first range of `todo` that is not finished */
    uint64_t left;
    unsigned sample_bits; /* a hash is indexed if so many low bits are 0 */
    size_t mask;          /* slots - 1 */
    struct index_slot *slots;

    /* The hashes of the group that was read last. */
    uint64_t group;
    size_t hashes_len;
    struct block_hash hashes[MATCH_INDEX_STEP * GROUP_BLOCKS];
};

static bool is_sampled(const struct match_index *ix, uint64_t hash)
{
    return (hash & ((UINT64_C(1) << ix->sample_bits) - 1)) == 0;
}

/* The slot with the tag of `hash`, or else the empty slot for it. NULL: there is neither. */
static struct index_slot *find_slot(const struct match_index *ix, uint64_t hash)
{
    for (size_t i = 0; is_sampled(ix, hash) && i < PROBES; i++) {
        struct index_slot *s =
            &ix->slots[((hash >> ix->sample_bits) + i) & ix->mask];

        if (s->block == 0 || s->tag == hash >> 32)
            return s;
    }
    return NULL;
}

/* ---- building -----------------------------------------------------------*/

enum err match_index_new(const struct blob *base, const struct ranges *groups,
                         size_t max_slots, struct match_index **out)
{
    struct match_index *ix = calloc(1, sizeof *ix);
    uint64_t wanted;
    size_t slots = 1;

    if (ix == NULL || ranges_copy(&ix->todo, groups) != ERR_OK ||
        ranges_clip(&ix->todo, 0, MAX_GROUPS) != ERR_OK) {
        match_index_free(ix);
        return ERR_NOMEM;
    }
    ix->base = base;
    ix->left = ranges_count(&ix->todo);
    /* The table is at most 3/4 full, and at most 3/8 unless it has its maximum size. */
    wanted = ix->left * GROUP_BLOCKS * 4 / 3;
    while (slots < 2 * wanted && slots < max_slots)
        slots *= 2;
    while (wanted >> ix->sample_bits > slots)
        ix->sample_bits++;
    ix->mask = slots - 1;
    ix->slots = calloc(slots, sizeof *ix->slots);
    if (ix->slots == NULL) {
        match_index_free(ix);
        return ERR_NOMEM;
    }
    *out = ix;
    return ERR_OK;
}

void match_index_free(struct match_index *ix)
{
    if (ix == NULL)
        return;
    ranges_clear(&ix->todo);
    free(ix->slots);
    free(ix);
}

uint64_t match_index_left(const struct match_index *ix)
{
    return ix->left;
}

static void hash_groups(struct match_index *ix, uint64_t begin, uint64_t end)
{
    if (block_list_hash(ix->base, begin, end, ix->hashes, &ix->hashes_len) !=
        ERR_OK)
        ix->hashes_len = 0;
}

void match_index_step(struct match_index *ix)
{
    for (uint64_t budget = MATCH_INDEX_STEP; budget > 0 && ix->left > 0;) {
        struct range *r = &ix->todo.at[ix->next];
        uint64_t n = r->end - r->begin < budget ? r->end - r->begin : budget;

        hash_groups(ix, r->begin, r->begin + n);
        for (size_t i = 0; i < ix->hashes_len; i++) {
            const struct block_hash *h = &ix->hashes[i];
            struct index_slot *s = find_slot(ix, h->hash);

            if (s != NULL && s->block == 0)
                *s = (struct index_slot){(uint32_t)(h->hash >> 32),
                                         (uint32_t)h->block + 1};
        }
        r->begin += n;
        ix->next += r->begin == r->end;
        ix->left -= n;
        budget -= n;
    }
}

/* ---- finding ------------------------------------------------------------*/

/* `block` may be any number, also one that has wrapped around. */
static bool has_hash(struct match_index *ix, uint64_t block, uint64_t hash)
{
    uint64_t group = block / GROUP_BLOCKS;

    if (group != ix->group) {
        ix->group = group;
        ix->hashes_len = 0;
        if (group < MAX_GROUPS && blob_has_groups(ix->base, group, group + 1))
            hash_groups(ix, group, group + 1);
    }
    for (size_t i = 0; i < ix->hashes_len; i++)
        if (ix->hashes[i].block == block)
            return ix->hashes[i].hash == hash;
    return false;
}

/* Like has_hash(), for the block that would continue a run. If the table names the same block for the
 * hash, the base need not be read again. */
static bool continues_run(struct match_index *ix, uint64_t block, uint64_t hash)
{
    const struct index_slot *s = find_slot(ix, hash);

    return (s != NULL && s->block != 0 && s->block - 1 == block) ||
           has_hash(ix, block, hash);
}

/* Entry `i` begins a run at `shift`. The blocks before it may be missing from the index. */
static void extend_backwards(struct match_index *ix,
                             const struct block_list *list, size_t i,
                             uint64_t shift, uint64_t *from)
{
    while (i-- > 0 && from[i] == MATCH_NONE &&
           has_hash(ix, list->at[i].block + shift, list->at[i].hash))
        from[i] = (list->at[i].block + shift) * BLOCK_BYTES;
}

/* The continuation of the current run is tried before the table, so that a block with many
 * copies in the base does not split a run. */
void match_index_find(struct match_index *ix, const struct block_list *list,
                      uint64_t *from)
{
    uint64_t shift = 0; /* base block minus new block, modulo 2^64 */
    size_t misses = 0;

    ix->group = UINT64_MAX;
    for (size_t i = 0; i < list->len; i++) {
        const struct block_hash *h = &list->at[i];

        if (misses >= MISSES || !continues_run(ix, h->block + shift, h->hash)) {
            const struct index_slot *s = find_slot(ix, h->hash);

            if (s == NULL || s->block == 0 ||
                !has_hash(ix, s->block - 1, h->hash)) {
                from[i] = MATCH_NONE;
                misses++;
                continue;
            }
            shift = s->block - 1 - h->block;
            extend_backwards(ix, list, i, shift, from);
        }
        from[i] = (h->block + shift) * BLOCK_BYTES;
        misses = 0;
    }
}

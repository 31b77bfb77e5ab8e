#include "transfers/matching/shift_index.h"

#include <stdlib.h>

#include "base/minmax.h"
#include "blobs/anchor.h"
#include "blobs/block_list.h"
#include "store/blob.h"
#include "transfers/matching/match_index.h"

#define STRIP_GROUPS (SPAN_MAX_BLOCKS / GROUP_BLOCKS)
#define PROBES 16 /* slots per look-up, so that chosen keys cannot slow it */

/* A slot has the offset of an anchor, and above it the upper bits of the key. The other bits of
 * the key choose the slot. An empty slot is 0. */
#define OFFSET_BITS 44
#define OFFSET_MASK ((UINT64_C(1) << OFFSET_BITS) - 1)
#define TAG_SHIFT (OFFSET_BITS - 32)
#define MIN_SLOTS (1u << TAG_SHIFT)

/* Periodic data can have an anchor every few bytes. After two anchors that are so close, so many
 * bytes are skipped. */
#define DENSE_BYTES 32
#define DENSE_SKIP 256

struct shift_index {
    const struct blob *base;
    struct anchor_finder anchors;
    struct ranges todo; /* groups */
    size_t next;        /* the first range of `todo` that is not finished */
    uint64_t left, strips;
    unsigned share;
    size_t mask; /* slots - 1 */
    uint64_t *slots;

    /* The offset in the base minus that in the new blob, modulo 2^64: of the latest match, and
     * of the run before it. A block with many copies can interrupt a run. */
    uint64_t shift, previous_shift;
    uint8_t bytes[STRIP_GROUPS * TREE_GROUP];
};

/* The slot with the tag of `key`, or else the empty slot for it. NULL: there is neither. */
static uint64_t *find_slot(const struct shift_index *ix, uint32_t key)
{
    for (size_t i = 0; i < PROBES; i++) {
        uint64_t *s = &ix->slots[(key + i) & ix->mask];

        if (*s == 0 || *s >> OFFSET_BITS == key >> TAG_SHIFT)
            return s;
    }
    return NULL;
}

/* ---- building -----------------------------------------------------------*/

unsigned shift_index_bits(const struct blob *base)
{
    uint64_t size = blob_size(base, NULL);
    unsigned bits = ANCHOR_MIN_BITS;

    while (bits < ANCHOR_MAX_BITS && size >> bits > MATCH_INDEX_SLOTS / 4 * 3)
        bits++;
    return bits;
}

enum err shift_index_new(const struct blob *base, const struct ranges *groups,
                         unsigned share, struct shift_index **out)
{
    struct shift_index *ix = calloc(1, sizeof *ix);
    unsigned bits = shift_index_bits(base);
    size_t slots = MIN_SLOTS;

    if (ix == NULL || ranges_copy(&ix->todo, groups) != ERR_OK ||
        ranges_clip(&ix->todo, 0, OFFSET_MASK / TREE_GROUP) != ERR_OK) {
        shift_index_free(ix);
        return ERR_NOMEM;
    }
    ix->base = base;
    ix->share = share;
    ix->left = ranges_count(&ix->todo);
    anchor_finder_init(&ix->anchors, bits);
    while (slots < 2 * (ix->left * TREE_GROUP / share >> bits) &&
           slots < MATCH_INDEX_SLOTS)
        slots *= 2;
    ix->mask = slots - 1;
    ix->slots = calloc(slots, sizeof *ix->slots);
    if (ix->slots == NULL) {
        shift_index_free(ix);
        return ERR_NOMEM;
    }
    *out = ix;
    return ERR_OK;
}

void shift_index_free(struct shift_index *ix)
{
    if (ix == NULL)
        return;
    ranges_clear(&ix->todo);
    free(ix->slots);
    free(ix);
}

uint64_t shift_index_left(const struct shift_index *ix)
{
    return ix->left;
}

static void index_strip(struct shift_index *ix, uint64_t group, uint64_t groups)
{
    uint64_t offset = group * TREE_GROUP;
    size_t len =
        min_u64(groups * TREE_GROUP, blob_size(ix->base, NULL) - offset);
    size_t from = ANCHOR_CONTEXT, at;

    if (block_list_load(ix->base, offset, ix->bytes, len) != ERR_OK)
        return;
    while ((at = anchor_next(&ix->anchors, ix->bytes, from, len)) != 0) {
        uint32_t key = anchor_key(ix->bytes, at);
        uint64_t *s = find_slot(ix, key);

        if (s != NULL && *s == 0)
            *s = (uint64_t)(key >> TAG_SHIFT) << OFFSET_BITS | (offset + at);
        from = at + (at - from < DENSE_BYTES ? DENSE_SKIP : 1);
    }
}

void shift_index_step(struct shift_index *ix)
{
    for (uint64_t done = 0; done < MATCH_INDEX_STEP && ix->left > 0;) {
        struct range *r = &ix->todo.at[ix->next];
        uint64_t n = min_u64(r->end - r->begin, STRIP_GROUPS);

        if (ix->strips++ % ix->share == 0) {
            index_strip(ix, r->begin, n);
            done += n;
        }
        r->begin += n;
        ix->next += r->begin == r->end;
        ix->left -= n;
    }
}

/* ---- finding ------------------------------------------------------------*/

/* Set `*from` if the base has the span at `shift`, which may be any number. */
static bool try_shift(struct shift_index *ix, const struct block_hash *h,
                      uint64_t shift, uint64_t *from)
{
    uint64_t at = h->block * BLOCK_BYTES + shift,
             size = blob_size(ix->base, NULL);
    size_t len = (size_t)h->blocks * BLOCK_BYTES;

    if (at >= size || len > size - at ||
        !blob_has_groups(ix->base, at / TREE_GROUP,
                         (at + len - 1) / TREE_GROUP + 1) ||
        block_list_load(ix->base, at, ix->bytes, len) != ERR_OK ||
        !block_hash_matches(h, ix->bytes))
        return false;
    *from = at;
    return true;
}

static bool try_anchor(struct shift_index *ix, const struct block_hash *h,
                       uint64_t *from)
{
    const uint64_t *s = h->anchor != 0 ? find_slot(ix, h->key) : NULL;

    return s != NULL && *s != 0 &&
           try_shift(ix, h,
                     (*s & OFFSET_MASK) - h->anchor - h->block * BLOCK_BYTES,
                     from);
}

void shift_index_find(struct shift_index *ix, const struct block_list *list,
                      uint64_t *from)
{
    for (size_t i = 0; i < list->len; i++) {
        const struct block_hash *h = &list->at[i];

        if (from[i] != MATCH_NONE || try_shift(ix, h, ix->shift, &from[i]) ||
            !(try_shift(ix, h, ix->previous_shift, &from[i]) ||
              try_anchor(ix, h, &from[i])))
            continue;
        ix->previous_shift = ix->shift;
        ix->shift = from[i] - h->block * BLOCK_BYTES;
        /* The spans before this one may have no anchor that the table knows. */
        for (size_t k = i; k-- > 0 && from[k] == MATCH_NONE;)
            if (!try_shift(ix, &list->at[k], ix->shift, &from[k]))
                break;
    }
}

#include "delta/base_index.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"
#include "base/byte_order.h"
#include "base/holes.h"
#include "base/minmax.h"
#include "blobs/anchor.h"
#include "blobs/block_list.h"
#include "crypto/checksum.h"
#include "delta/format.h"

/* Limits for one search, so that neither chosen hashes nor repetitive data can slow it. */
#define SLOT_PROBES 64
#define ANCHOR_PROBES 16

/* If a tenth of a file is in the base, six of these places are in a sample of the base. */
#define PLACES 1024

/* The hash is split, so that the struct has no padding. */
struct indexed_span {
    uint32_t hash_low, hash_high;
    uint32_t block;       /* in the base */
    uint32_t anchor, key; /* as in struct block_hash */
};

struct base_index {
    struct buf input; /* the incomplete head or page */
    bool has_head, is_sample;
    struct hash id;
    struct list_format format;
    size_t span_bytes;
    struct anchor_finder anchors;

    struct indexed_span *spans;
    size_t len, cap;
    /* A slot has the index of a span plus 1, or 0. */
    uint32_t *by_hash, *by_key;
    size_t slots; /* a power of two */
};

enum err base_index_new(struct base_index **out)
{
    struct base_index *ix = calloc(1, sizeof *ix);

    if (ix == NULL)
        return ERR_NOMEM;
    buf_init(&ix->input, LISTING_PAGE_HEAD + LISTING_PAGE_MAX);
    anchor_finder_init(&ix->anchors, ANCHOR_MIN_BITS);
    *out = ix;
    return ERR_OK;
}

void base_index_free(struct base_index *ix)
{
    if (ix == NULL)
        return;
    buf_clear(&ix->input);
    free(ix->spans);
    free(ix->by_hash);
    free(ix->by_key);
    free(ix);
}

const struct hash *base_index_id(const struct base_index *ix)
{
    return &ix->id;
}

bool base_index_is_sample(const struct base_index *ix)
{
    return ix->is_sample;
}

size_t base_index_reach(const struct base_index *ix)
{
    return ix->span_bytes + BLOCK_BYTES;
}

/* ---- parsing the listing --------------------------------------------------*/

static enum err read_head(struct base_index *ix)
{
    const uint8_t *head = ix->input.ptr;

    ix->has_head = true;
    memcpy(ix->id.b, head, HASH_SIZE);
    ix->format.span = head[HASH_SIZE];
    ix->is_sample = head[HASH_SIZE + 1] != 0;
    ix->span_bytes = (size_t)ix->format.span * BLOCK_BYTES;
    return ix->format.span > 0 && ix->format.span <= SPAN_MAX_BLOCKS
               ? ERR_OK
               : ERR_PARSE;
}

static enum err add_span(struct base_index *ix, uint64_t first,
                         const struct block_hash *h)
{
    enum err e;

    if (h->blocks != ix->format.span || ix->len == LISTING_SPANS_MAX ||
        h->block >= sub_or_zero(UINT32_MAX, first))
        return ERR_OK;
    e = ARRAY_GROW(ix->spans, ix->len, ix->cap);
    if (e == ERR_OK)
        ix->spans[ix->len++] =
            (struct indexed_span){.hash_low = (uint32_t)h->hash,
                                  .hash_high = (uint32_t)(h->hash >> 32),
                                  .block = (uint32_t)(first + h->block),
                                  .anchor = h->anchor,
                                  .key = h->key};
    return e;
}

static enum err read_page(struct base_index *ix)
{
    const struct ranges all = {.at = &(struct range){0, UINT64_MAX}, .len = 1};
    uint64_t first = get_le(ix->input.ptr, 8);
    struct block_list list;
    enum err e = block_list_read(ix->input.ptr + LISTING_PAGE_HEAD,
                                 ix->input.len - LISTING_PAGE_HEAD, ix->format,
                                 &all, &list);

    for (size_t i = 0; e == ERR_OK && i < list.len; i++)
        e = add_span(ix, first, &list.at[i]);
    block_list_clear(&list);
    return e;
}

/* The bytes that `input` lacks, as far as that is known. */
static uint64_t count_missing(const struct base_index *ix)
{
    if (!ix->has_head)
        return LISTING_HEAD - ix->input.len;
    if (ix->input.len < LISTING_PAGE_HEAD)
        return LISTING_PAGE_HEAD - ix->input.len;
    return get_le(ix->input.ptr + 8, 8) - (ix->input.len - LISTING_PAGE_HEAD);
}

enum err base_index_feed(void *index, const void *bytes, size_t len)
{
    struct base_index *ix = index;
    enum err e = ERR_OK;

    for (size_t at = 0, n; e == ERR_OK && at < len; at += n) {
        n = (size_t)min_u64(len - at, count_missing(ix));
        e = buf_add(&ix->input, (const uint8_t *)bytes + at, n);
        if (e == ERR_OK && count_missing(ix) == 0) {
            e = ix->has_head ? read_page(ix) : read_head(ix);
            ix->input.len = 0;
        }
    }
    return e == ERR_TOO_LARGE ? ERR_PARSE : e;
}

/* ---- the tables -------------------------------------------------------------*/

static uint64_t hash_of(const struct indexed_span *s)
{
    return (uint64_t)s->hash_high << 32 | s->hash_low;
}

/* The slot of the span with this hash or key, or else the empty slot for it. NULL: there is neither. */
static uint32_t *find_slot(const struct base_index *ix, uint32_t *table,
                           uint64_t value)
{
    for (size_t i = 0; i < SLOT_PROBES; i++) {
        uint32_t *slot = &table[(value + i) & (ix->slots - 1)];

        if (*slot == 0 ||
            value == (table == ix->by_key ? ix->spans[*slot - 1].key
                                          : hash_of(&ix->spans[*slot - 1])))
            return slot;
    }
    return NULL;
}

static void insert_span(const struct base_index *ix, uint32_t *table,
                        uint64_t value, size_t span)
{
    uint32_t *slot = find_slot(ix, table, value);

    if (slot != NULL && *slot == 0)
        *slot = (uint32_t)span + 1;
}

static const struct indexed_span *find_span(const struct base_index *ix,
                                            uint32_t *table, uint64_t value)
{
    const uint32_t *slot = find_slot(ix, table, value);

    return slot != NULL && *slot != 0 ? &ix->spans[*slot - 1] : NULL;
}

enum err base_index_finish(struct base_index *ix)
{
    if (ix->input.len > 0)
        return ERR_PARSE;
    if (ix->len == 0)
        return ERR_NOT_FOUND;
    for (ix->slots = 2; 3 * ix->slots < 4 * ix->len;)
        ix->slots *= 2;
    ix->by_hash = calloc(ix->slots, sizeof *ix->by_hash);
    ix->by_key = calloc(ix->slots, sizeof *ix->by_key);
    if (ix->by_hash == NULL || ix->by_key == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < ix->len; i++) {
        insert_span(ix, ix->by_hash, hash_of(&ix->spans[i]), i);
        if (ix->spans[i].anchor != 0)
            insert_span(ix, ix->by_key, ix->spans[i].key, i);
    }
    return ERR_OK;
}

/* ---- searching --------------------------------------------------------------*/

/* An anchor that the base also has reveals where its span would begin. */
static const struct indexed_span *find_shifted(const struct base_index *ix,
                                               struct slice bytes, size_t *skip)
{
    size_t end = (size_t)min_u64(bytes.len, ANCHOR_CONTEXT + BLOCK_BYTES - 1);
    size_t at = ANCHOR_CONTEXT;

    for (int i = 0; i < ANCHOR_PROBES && at < end; i++) {
        const struct indexed_span *s;

        at = anchor_next(&ix->anchors, bytes.ptr, at + 1, end);
        if (at == 0)
            break;
        s = find_span(ix, ix->by_key, anchor_key(bytes.ptr, at));
        if (s == NULL || s->anchor >= at)
            continue;
        *skip = at - s->anchor;
        if (*skip < BLOCK_BYTES && *skip + ix->span_bytes <= bytes.len &&
            checksum_hash(bytes.ptr + *skip, ix->span_bytes) == hash_of(s))
            return s;
    }
    return NULL;
}

bool base_index_find(const struct base_index *ix, struct slice bytes,
                     uint32_t next, struct base_match *out)
{
    const struct indexed_span *s;
    size_t skip = 0;
    uint64_t hash;

    if (bytes.len < ix->span_bytes || holes_is_zero(bytes.ptr, ix->span_bytes))
        return false;
    hash = checksum_hash(bytes.ptr, ix->span_bytes);
    s = next < ix->len && hash_of(&ix->spans[next]) == hash
            ? &ix->spans[next]
            : find_span(ix, ix->by_hash, hash);
    if (s == NULL)
        s = find_shifted(ix, bytes, &skip);
    if (s != NULL)
        *out = (struct base_match){.skip = skip,
                                   .len = ix->span_bytes,
                                   .from = (uint64_t)s->block * BLOCK_BYTES,
                                   .next = (uint32_t)(s - ix->spans) + 1};
    return s != NULL;
}

/* Only one block in each span is its beginning, so longer spans need more places. */
bool base_index_resembles(const struct base_index *ix, int fd, uint64_t size)
{
    uint64_t places = (uint64_t)PLACES * ix->format.span;
    uint64_t stride = holes_data_bytes(fd, 0, size) / BLOCK_BYTES / places;
    uint64_t passed = 0, misses = 0;
    uint8_t *bytes = malloc(base_index_reach(ix));
    struct range data = {0};
    bool is_found = bytes == NULL || stride == 0;

    for (uint64_t i = 0; i < places && !is_found; i++) {
        /* With equal distances, the places could miss all strips of a sample. */
        uint64_t at =
            (i * stride + checksum_hash(&i, sizeof i) % stride) * BLOCK_BYTES;
        ssize_t len;

        while (at - passed >= data.end - data.begin) {
            passed += data.end - data.begin;
            if (!holes_next_data(fd, data.end, size, &data))
                data = (struct range){size, UINT64_MAX};
        }
        len = pread(fd, bytes, base_index_reach(ix),
                    (off_t)(data.begin + at - passed));
        if (len <= 0 || holes_is_zero(bytes, (size_t)len))
            continue;
        is_found = base_index_find(ix, (struct slice){bytes, (size_t)len}, 0,
                                   &(struct base_match){0});
        misses++;
    }
    free(bytes);
    return is_found || misses < places / 2;
}

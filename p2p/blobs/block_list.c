#include "blobs/block_list.h"

#include <endian.h>
#include <stdlib.h>

#include "base/holes.h"
#include "base/minmax.h"
#include "blobs/anchor.h"
#include "crypto/checksum.h"
#include "store/blob.h"

#define READ_GROUPS 16 /* read at a time; they fit into the processor's cache */
#define MAX_BLOCKS ((uint64_t)INT64_MAX / BLOCK_BYTES) /* of any blob */
/* Every item but the last has a hash or ends a range of groups. */
#define MAX_ITEMS (LIST_MAX_GROUPS * (GROUP_BLOCKS + 1) + 1)

/* ---- hashing ------------------------------------------------------------*/

struct range block_list_next_data(const struct blob *b, uint64_t group)
{
    uint64_t size = blob_size(b, NULL), count = tree_groups(size);
    struct range r = {group * TREE_GROUP, size};

    if (group >= count ||
        (blob_fd(b) >= 0 && !holes_next_data(blob_fd(b), r.begin, size, &r)))
        return (struct range){count, count};
    return (struct range){r.begin / TREE_GROUP,
                          (r.end + TREE_GROUP - 1) / TREE_GROUP};
}

enum err block_list_load(const struct blob *b, uint64_t at, uint8_t *out,
                         size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = blob_copy_out(b, at + done, out + done, len - done);

        if (n < 0)
            return ERR_IO;
        done += (size_t)n;
    }
    return ERR_OK;
}

bool block_hash_matches(const struct block_hash *h, const uint8_t *bytes)
{
    return checksum_hash(bytes, (size_t)h->blocks * BLOCK_BYTES) == h->hash;
}

/* `anchors` may be NULL. */
static struct block_hash hash_span(const struct anchor_finder *anchors,
                                   uint64_t block, const uint8_t *bytes,
                                   size_t len)
{
    struct block_hash h = {.block = block,
                           .hash = checksum_hash(bytes, len),
                           .blocks = (uint32_t)(len / BLOCK_BYTES)};

    if (anchors != NULL)
        h.anchor = (uint32_t)anchor_next(anchors, bytes, ANCHOR_CONTEXT, len);
    if (h.anchor != 0)
        h.key = anchor_key(bytes, h.anchor);
    return h;
}

static enum err hash_spans(const struct blob *b, struct range groups,
                           size_t span, const struct anchor_finder *anchors,
                           struct block_hash *out, size_t *len)
{
    uint64_t block = groups.begin * GROUP_BLOCKS;
    uint64_t last =
        min_u64(groups.end * GROUP_BLOCKS, blob_size(b, NULL) / BLOCK_BYTES);
    uint64_t step =
        min_u64(groups.end - groups.begin, READ_GROUPS) * GROUP_BLOCKS;
    uint8_t *bytes = malloc(step * BLOCK_BYTES);
    enum err e = bytes != NULL ? ERR_OK : ERR_NOMEM;

    *len = 0;
    for (; e == ERR_OK && block < last; block += step) {
        size_t n = min_u64(step, last - block);

        e = block_list_load(b, block * BLOCK_BYTES, bytes, n * BLOCK_BYTES);
        for (size_t i = 0; e == ERR_OK && i < n; i += span) {
            const uint8_t *at = bytes + i * BLOCK_BYTES;
            size_t size = min_u64(span, n - i) * BLOCK_BYTES;

            if (!holes_is_zero(at, size))
                out[(*len)++] = hash_span(anchors, block + i, at, size);
        }
    }
    free(bytes);
    return e;
}

enum err block_list_hash(const struct blob *b, uint64_t begin, uint64_t end,
                         struct block_hash *out, size_t *len)
{
    return hash_spans(b, (struct range){begin, end}, 1, NULL, out, len);
}

/* ---- encoding -----------------------------------------------------------*/

static enum err write_span(struct buf *out, const struct block_hash *h)
{
    uint32_t key = htole32(h->key);
    enum err e = buf_add_u8(out, (uint8_t)h->blocks);

    if (e == ERR_OK)
        e = buf_add_u64le(out, h->hash);
    if (e == ERR_OK)
        e = buf_add_varint(out, h->anchor);
    return e == ERR_OK && h->anchor != 0 ? buf_add(out, &key, sizeof key) : e;
}

/* Encode the groups `r`, whose hashes are `at`. `*block` is the first block that no item
 * describes yet. */
static enum err write_items(struct buf *out, bool has_spans, uint64_t *block,
                            const struct range *r, const struct block_hash *at,
                            size_t len)
{
    uint64_t from = r->begin * GROUP_BLOCKS;
    uint64_t end = r->end * GROUP_BLOCKS;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && from < end; from = *block) {
        uint64_t first = i < len ? at[i].block : end, n = 0;
        uint64_t next = first;

        while (i + n < len && at[i + n].block == next)
            next += at[i + n++].blocks;
        e = buf_add_varints(out, (uint64_t[]){from - *block, first - from, n},
                            3);
        for (*block = next; e == ERR_OK && n > 0; n--, i++)
            e = has_spans ? write_span(out, &at[i])
                          : buf_add_u64le(out, at[i].hash);
    }
    return e;
}

/* The first run of held groups in `r`; empty if there is none. */
static struct range first_held(const struct blob *b, struct range r)
{
    uint64_t end;

    if (blob_has_groups(b, r.begin, r.end))
        return r;
    while (r.begin < r.end && !blob_has_groups(b, r.begin, r.begin + 1))
        r.begin++;
    for (end = r.begin; end < r.end && blob_has_groups(b, end, end + 1);)
        end++;
    return (struct range){r.begin, end};
}

/* The end of the hole that begins at `group`, if all of it is held; otherwise `group`. */
static uint64_t skip_zeros(const struct blob *b, uint64_t group)
{
    uint8_t first[BLOCK_BYTES];
    uint64_t end;

    /* In dense data, the search would scan the rest of the file for each list. */
    if (group * TREE_GROUP + sizeof first <= blob_size(b, NULL) &&
        blob_has_groups(b, group, group + 1) &&
        block_list_load(b, group * TREE_GROUP, first, sizeof first) == ERR_OK &&
        !holes_is_zero(first, sizeof first))
        return group;
    end = block_list_next_data(b, group).begin;
    return end > group && blob_has_groups(b, group, end) ? end : group;
}

enum err block_list_write(const struct blob *b, struct list_format format,
                          const struct range *groups, size_t len,
                          struct buf *out)
{
    uint64_t count = tree_groups(blob_size(b, NULL)), block = 0;
    struct block_hash *hashes =
        malloc(sizeof *hashes * LIST_MAX_GROUPS * GROUP_BLOCKS);
    bool has_spans = format.span > 0;
    struct anchor_finder anchors;
    enum err e = hashes != NULL ? ERR_OK : ERR_NOMEM;

    if (has_spans)
        anchor_finder_init(&anchors, format.anchor_bits);
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        struct range left = {groups[i].begin, min_u64(groups[i].end, count)};

        while (e == ERR_OK && left.begin < left.end) {
            struct range held = first_held(b, left);
            size_t n = 0;

            if (held.begin == held.end)
                break;
            e = hash_spans(b, held, max_u64(format.span, 1),
                           has_spans ? &anchors : NULL, hashes, &n);
            if (i == len - 1 && held.end == left.end)
                held.end = skip_zeros(b, held.end);
            if (e == ERR_OK)
                e = write_items(out, has_spans, &block, &held, hashes, n);
            left.begin = held.end;
        }
    }
    free(hashes);
    return e;
}

/* ---- decoding -----------------------------------------------------------*/

struct list_position {
    uint64_t block;  /* the next one */
    uint64_t listed; /* all blocks from here to `block` are listed */
};

static bool read_span(struct cursor *c, unsigned span, struct block_hash *out)
{
    uint64_t anchor = 0;
    uint32_t key = 0;
    uint8_t blocks = 0;

    if (!cursor_u8(c, &blocks) || blocks == 0 || blocks > span ||
        !cursor_u64le(c, &out->hash) || !cursor_varint(c, &anchor) ||
        anchor > (uint64_t)blocks * BLOCK_BYTES ||
        (anchor != 0 && !cursor_bytes(c, &key, sizeof key)))
        return false;
    out->blocks = blocks;
    out->anchor = (uint32_t)anchor;
    out->key = le32toh(key);
    return true;
}

static enum err read_item(struct cursor *c, unsigned span,
                          const struct ranges *asked, struct list_position *p,
                          struct block_list *out)
{
    uint64_t n[3];

    if (!cursor_varints(c, n, 3) || n[0] > MAX_BLOCKS || n[1] > MAX_BLOCKS ||
        n[2] > cursor_left(c) / 8 || p->block + n[0] + n[1] > MAX_BLOCKS)
        return ERR_PARSE;
    if (n[0] > 0)
        p->listed = p->block + n[0];
    for (p->block += n[0] + n[1]; n[2] > 0; n[2]--) {
        struct block_hash *h = &out->at[out->len];

        *h = (struct block_hash){.block = p->block, .blocks = 1};
        if (!(span > 0 ? read_span(c, span, h) : cursor_u64le(c, &h->hash)))
            return ERR_PARSE;
        p->block += h->blocks;
        if (!ranges_has_all(asked, h->block / GROUP_BLOCKS,
                            (p->block - 1) / GROUP_BLOCKS + 1))
            return ERR_PARSE;
        out->len++;
    }
    return ranges_add(&out->groups,
                      (p->listed + GROUP_BLOCKS - 1) / GROUP_BLOCKS,
                      p->block / GROUP_BLOCKS);
}

enum err block_list_read(const uint8_t *bytes, size_t len,
                         struct list_format format, const struct ranges *asked,
                         struct block_list *out)
{
    struct list_position p = {0};
    struct cursor c;
    enum err e;

    *out = (struct block_list){.at = malloc((len / 8 + 1) * sizeof *out->at)};
    e = out->at != NULL ? ERR_OK : ERR_NOMEM;
    cursor_init(&c, bytes, len);
    for (size_t items = 0; e == ERR_OK && cursor_left(&c) > 0; items++)
        e = items < MAX_ITEMS ? read_item(&c, format.span, asked, &p, out)
                              : ERR_PARSE;
    if (e != ERR_OK)
        block_list_clear(out);
    return e;
}

void block_list_clear(struct block_list *l)
{
    free(l->at);
    ranges_clear(&l->groups);
    *l = (struct block_list){0};
}

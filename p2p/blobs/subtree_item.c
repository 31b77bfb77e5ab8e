#include "blobs/subtree_item.h"

#include <assert.h>

#include "base/holes.h"
#include "blobs/frame_cache.h"
#include "blobs/item_writer.h"
#include "blobs/loan.h"
#include "blobs/omission.h"
#include "crypto/zeros.h"
#include "store/blob.h"

static enum err close_frame(const struct subtree_source *s)
{
    item_writer_close(s->writer, NULL);
    return ERR_AGAIN;
}

enum err subtree_item_zero(const struct subtree_source *s,
                           const struct bao_subtree *t)
{
    bool is_zero;
    uint64_t end = blob_find_run(s->loan->blob, t->first, &is_zero);

    if (!is_zero || end < t->first + t->groups || t->groups > ZEROS_MAX_GROUPS)
        return ERR_UNSUPPORTED;
    if (!item_writer_has_room(s->writer, ITEM_HEAD))
        return close_frame(s);
    item_writer_count(s->writer, t->groups * TREE_GROUP,
                      t->groups * TREE_GROUP);
    return item_writer_add_head(s->writer, ITEM_ZERO, 0);
}

/* The blocks of a subtree. */
struct blocks {
    const uint8_t *data;
    size_t len;
    uint8_t kinds[SUBTREE_MAX_GROUPS];
    size_t count[BLOCK_OMITTED + 1]; /* of each kind */
};

static bool is_within(const struct bao_subtree *t, struct range groups)
{
    return t->first >= groups.begin && t->first + t->groups <= groups.end;
}

/* Zero groups are holes, which are not read: each page would take memory. */
static void classify_blocks(const struct subtree_source *s,
                            const struct bao_subtree *t, struct blocks *b)
{
    uint64_t first = t->first * GROUP_BLOCKS, run_end = 0;
    bool is_dense = is_within(t, s->scanned->dense);
    bool is_hole = false;

    for (size_t i = 0; i < b->len; i++) {
        uint64_t group = (first + i) / GROUP_BLOCKS;
        unsigned kind = BLOCK_SENT;

        if (group >= run_end)
            run_end = blob_find_run(s->loan->blob, group, &is_hole);
        if (!is_hole && ranges_has(s->omitted, first + i))
            kind = BLOCK_OMITTED;
        else if (is_hole ||
                 (!is_dense &&
                  holes_is_zero(b->data + i * BLOCK_BYTES, BLOCK_BYTES)))
            kind = BLOCK_ZERO;
        b->kinds[i / GROUP_BLOCKS] |= (uint8_t)(kind << 2 * (i % GROUP_BLOCKS));
        b->count[kind]++;
    }
}

static size_t body_len(const struct blocks *b)
{
    return b->len / GROUP_BLOCKS + b->count[BLOCK_SENT] * BLOCK_BYTES;
}

static enum err add_blocks(const struct subtree_source *s,
                           const struct blocks *b)
{
    enum err e = item_writer_add_head(s->writer, ITEM_SUBTREE, body_len(b));

    if (e == ERR_OK)
        e = item_writer_add_body(s->writer, NULL, b->kinds,
                                 b->len / GROUP_BLOCKS);
    for (size_t i = 0; e == ERR_OK && i < b->len; i++)
        if (block_kind_at(b->kinds, i) == BLOCK_SENT)
            e = item_writer_add_body(s->writer, s->loan,
                                     b->data + i * BLOCK_BYTES, BLOCK_BYTES);
    item_writer_count(s->writer,
                      (b->len - b->count[BLOCK_OMITTED]) * BLOCK_BYTES,
                      b->count[BLOCK_ZERO] * BLOCK_BYTES);
    return e;
}

/* A subtree that other peers could request in the same form gets a frame of its own. */
static bool is_cacheable(const struct subtree_source *s,
                         const struct bao_subtree *t)
{
    return t->groups == SUBTREE_MAX_GROUPS && ranges_is_empty(s->omitted) &&
           item_writer_compresses(s->writer);
}

enum err subtree_item_blocks(const struct subtree_source *s,
                             const struct bao_subtree *t)
{
    const struct blob *blob = s->loan->blob;
    const struct frame_key key = {*blob_hash(blob), t->first};
    struct blocks b = {.data = blob_data(blob) + t->first * TREE_GROUP,
                       .len = (size_t)t->groups * GROUP_BLOCKS};
    bool is_alone = is_cacheable(s, t);
    enum err e;

    assert(t->groups <= SUBTREE_MAX_GROUPS);
    if (is_alone) {
        if (!item_writer_is_empty(s->writer))
            return close_frame(s);
        e = item_writer_send_cached(s->writer, &key);
        if (e != ERR_NOT_FOUND)
            return e;
    }
    classify_blocks(s, t, &b);
    if (b.count[BLOCK_SENT] == b.len &&
        !item_writer_would_compress(s->writer, b.data, b.len * BLOCK_BYTES,
                                    is_within(t, s->scanned->random)))
        return ERR_UNSUPPORTED;
    if (!item_writer_has_room(s->writer, ITEM_HEAD + body_len(&b)))
        return close_frame(s);
    e = add_blocks(s, &b);
    if (e == ERR_OK && is_alone)
        item_writer_close(s->writer, &key);
    return e;
}

#include <assert.h>
#include <string.h>

#include "base/byte_order.h"
#include "base/ranges.h"
#include "crypto/bao.h"
#include "crypto/blake3.h"

/* Every number at or above the last chunk selects the last chunk, so a node
 * that contains that chunk has an unbounded range. */
static uint64_t end_of(const struct bao_walk *w, const struct bao_walk_node *n)
{
    uint64_t end = n->chunk + n->chunks;

    return end > w->last ? UINT64_MAX : end;
}

static bool has_any(const struct bao_walk *w, const struct bao_walk_node *n)
{
    return ranges_has_any(w->set, n->chunk, end_of(w, n));
}

static bool has_all(const struct bao_walk *w, const struct bao_walk_node *n)
{
    uint64_t end = n->chunk + n->chunks;

    if (end <= w->last)
        return ranges_has_all(w->set, n->chunk, end);
    return (n->chunk == w->last || ranges_has_all(w->set, n->chunk, w->last)) &&
           ranges_has_any(w->set, w->last, UINT64_MAX);
}

static bool push(struct bao_walk *w, struct bao_walk_node node)
{
    if (!node.is_all) {
        if (!has_any(w, &node))
            return false;
        node.is_all = has_all(w, &node);
    }
    assert(w->len < TREE_MAX_DEPTH);
    w->stack[w->len++] = node;
    return true;
}

void bao_walk_init(struct bao_walk *w, uint64_t size, const struct ranges *set)
{
    uint64_t chunks = tree_chunks(size);

    w->set = set;
    w->size = size;
    w->last = chunks - 1;
    w->len = 0;
    (void)push(w, (struct bao_walk_node){.chunks = chunks});
}

static uint64_t groups_of(uint64_t chunks)
{
    return (chunks - 1) / TREE_GROUP_CHUNKS + 1;
}

/* The right child is pushed first, because it is visited last. */
static void push_children(struct bao_walk *w, const struct bao_walk_node *n,
                          struct bao_item *item)
{
    uint64_t left = tree_left(n->chunks);
    struct bao_walk_node child = {.chunk = n->chunk + left,
                                  .chunks = n->chunks - left,
                                  .index = n->index + groups_of(left),
                                  .is_all = n->is_all};

    item->has_right = push(w, child);
    child.chunk = n->chunk;
    child.chunks = left;
    child.index = n->index + 1;
    item->has_left = push(w, child);
}

/* Bytes under a node. */
static uint64_t len_of(const struct bao_walk *w, const struct bao_walk_node *n)
{
    if (n->chunk + n->chunks > w->last)
        return w->size - n->chunk * TREE_CHUNK;
    return n->chunks * TREE_CHUNK;
}

bool bao_walk_next(struct bao_walk *w, struct bao_item *out)
{
    struct bao_walk_node n;

    if (w->len == 0)
        return false;
    n = w->stack[--w->len];
    *out = (struct bao_item){.is_root = n.chunks == w->last + 1,
                             .chunk = n.chunk,
                             .chunks = n.chunks,
                             .offset = n.chunk * TREE_CHUNK,
                             .len = len_of(w, &n),
                             .index = n.index};
    if (n.chunks == 1 || (n.is_all && n.chunks <= TREE_GROUP_CHUNKS)) {
        out->kind = BAO_DATA;
    } else {
        out->kind = BAO_PARENT;
        out->in_outboard = n.chunks > TREE_GROUP_CHUNKS;
        push_children(w, &n, out);
    }
    return true;
}

static bool is_inner_subtree(const struct bao_walk *w,
                             const struct bao_walk_node *n,
                             struct bao_subtree *out)
{
    *out = (struct bao_subtree){.first = n->chunk / TREE_GROUP_CHUNKS,
                                .groups = n->chunks / TREE_GROUP_CHUNKS,
                                .index = n->index};
    return n->is_all && out->groups > 0 && n->chunk + n->chunks <= w->last;
}

bool bao_walk_peek(const struct bao_walk *w, struct bao_subtree *out)
{
    return w->len > 0 && is_inner_subtree(w, &w->stack[w->len - 1], out);
}

void bao_walk_skip(struct bao_walk *w)
{
    assert(w->len > 0);
    w->len--;
}

uint64_t bao_walk_stream_len(uint64_t size, const struct ranges *set)
{
    struct bao_walk w;
    struct bao_item item;
    uint64_t sum = 8;

    bao_walk_init(&w, size, set);
    if (w.len == 0)
        return 0;
    while (w.len > 0) {
        const struct bao_walk_node *top = &w.stack[w.len - 1];

        if (top->is_all) {
            sum += len_of(&w, top) + TREE_PARENT * (groups_of(top->chunks) - 1);
            w.len--;
        } else if (bao_walk_next(&w, &item)) {
            sum += bao_item_len(&item);
        }
    }
    return sum;
}

#define NO_GROUP UINT64_MAX

void bao_encoder_init(struct bao_encoder *enc, const struct bao_source *source,
                      const struct ranges *chunks, const struct ranges *held)
{
    assert(source->data != NULL || source->read != NULL);
    assert(source->outboard != NULL || source->size <= TREE_GROUP);
    enc->source = *source;
    bao_walk_init(&enc->walk, source->size, chunks);
    enc->held = held;
    enc->sent_size = false;
    enc->failed = enc->walk.len == 0 ? ERR_CLOSED : ERR_OK;
    enc->values_of = NO_GROUP;
    enc->bytes_of = NO_GROUP;
}

/* True if a held group proves the item. For a parent above group level, any
 * held group below it suffices, because that group arrived with its path. */
static bool is_held(const struct bao_encoder *enc, const struct bao_item *item)
{
    uint64_t first = item->chunk / TREE_GROUP_CHUNKS;
    uint64_t last = (item->chunk + item->chunks - 1) / TREE_GROUP_CHUNKS;

    return enc->held == NULL || ranges_has_any(enc->held, first, last + 1);
}

/* The bytes of a group, from the mapping or read into the encoder. */
static enum err get_group(struct bao_encoder *enc, uint64_t group,
                          const uint8_t **out)
{
    const struct bao_source *s = &enc->source;
    enum err e;

    if (s->data != NULL) {
        *out = s->data + group * TREE_GROUP;
        return ERR_OK;
    }
    if (enc->bytes_of != group) {
        enc->bytes_of = NO_GROUP;
        e = s->read(s->arg, group * TREE_GROUP, enc->bytes,
                    tree_group_len(s->size, group));
        if (e != ERR_OK)
            return e;
        enc->bytes_of = group;
    }
    *out = enc->bytes;
    return ERR_OK;
}

static enum err need_values(struct bao_encoder *enc, uint64_t group)
{
    const uint8_t *bytes;
    enum err e;

    if (enc->values_of == group)
        return ERR_OK;
    e = get_group(enc, group, &bytes);
    if (e != ERR_OK)
        return e;
    (void)tree_chunk_cvs(bytes, tree_group_len(enc->source.size, group),
                         group * TREE_GROUP_CHUNKS, enc->values);
    enc->values_of = group;
    return ERR_OK;
}

static void put_small(struct bao_encoder *enc, size_t len,
                      struct bao_piece *out)
{
    *out = (struct bao_piece){
        .ptr = enc->small, .len = len, .place = BAO_IN_ENCODER};
}

static void put_size(struct bao_encoder *enc, struct bao_piece *out)
{
    for (int i = 0; i < 8; i++)
        enc->small[i] = (uint8_t)(enc->source.size >> 8 * i);
    put_small(enc, 8, out);
}

/* A parent inside a group: join the values of the chunks on either side. */
static enum err put_inner_parent(struct bao_encoder *enc,
                                 const struct bao_item *item,
                                 struct bao_piece *out)
{
    size_t at = (size_t)(item->chunk % TREE_GROUP_CHUNKS);
    size_t left = (size_t)tree_left(item->chunks);
    struct hash pair[2];
    enum err e = need_values(enc, item->chunk / TREE_GROUP_CHUNKS);

    if (e != ERR_OK)
        return e;
    tree_join(enc->values + at, left, false, &pair[0]);
    tree_join(enc->values + at + left, item->chunks - left, false, &pair[1]);
    memcpy(enc->small, pair, sizeof pair);
    put_small(enc, sizeof pair, out);
    return ERR_OK;
}

static void put_outboard(struct bao_encoder *enc, const struct bao_item *item,
                         struct bao_piece *out)
{
    *out = (struct bao_piece){.ptr = enc->source.outboard +
                                     item->index * TREE_PARENT,
                              .len = TREE_PARENT,
                              .place = BAO_IN_OUTBOARD};
}

static enum err put_data(struct bao_encoder *enc, const struct bao_item *item,
                         struct bao_piece *out)
{
    const uint8_t *group;
    enum err e = get_group(enc, item->chunk / TREE_GROUP_CHUNKS, &group);

    if (e != ERR_OK)
        return e;
    *out = (struct bao_piece){
        .ptr = group + item->offset % TREE_GROUP,
        .len = (size_t)item->len,
        .place = enc->source.data != NULL ? BAO_IN_DATA : BAO_IN_ENCODER,
        .is_data = true,
        .offset = item->offset};
    return ERR_OK;
}

static enum err put_item(struct bao_encoder *enc, const struct bao_item *item,
                         struct bao_piece *out)
{
    if (!is_held(enc, item))
        return ERR_NOT_FOUND;
    if (item->kind == BAO_DATA)
        return put_data(enc, item, out);
    if (!item->in_outboard)
        return put_inner_parent(enc, item, out);
    put_outboard(enc, item, out);
    return ERR_OK;
}

enum err bao_encoder_next(struct bao_encoder *enc, struct bao_piece *out)
{
    struct bao_item item;

    if (enc->failed != ERR_OK)
        return enc->failed;
    if (!enc->sent_size) {
        enc->sent_size = true;
        put_size(enc, out);
        return ERR_OK;
    }
    /* The only item of the empty blob has no bytes and produces no piece. */
    if (!bao_walk_next(&enc->walk, &item) || bao_item_len(&item) == 0)
        enc->failed = ERR_CLOSED;
    else
        enc->failed = put_item(enc, &item, out);
    return enc->failed;
}

/* A feed, step by step:
 *   1. complete the piece that the last feed cut, in `carry`;
 *   2. take pieces from the input, where they lie, into the batch; whenever
 *      it is full, check and deliver it;
 *   3. check and deliver the rest;
 *   4. copy the beginning of a piece that the input cuts into `carry`.
 * The two carries take turns, so what was delivered from one stays readable
 * while the other is filled. */
#define SIZE_LEN 8 /* bytes of the size at the beginning of a stream */

/* The input of one feed. */
struct input {
    const uint8_t *at;
    size_t left;
};

void bao_decoder_init(struct bao_decoder *dec, const struct hash *root,
                      const struct ranges *chunks, uint64_t max_size)
{
    dec->set = chunks;
    dec->max_size = max_size;
    dec->size = 0;
    dec->has_size = false;
    dec->size_proven = false;
    dec->is_done = ranges_is_empty(chunks);
    dec->failed = ERR_OK;
    dec->stream_bytes = 0;
    dec->next = (struct bao_item){.is_root = true};
    dec->has_next = false;
    dec->carry_len = 0;
    dec->carry_at = 0;
    dec->parents_len = 0;
    bao_batch_init(&dec->batch, root);
}

static size_t next_len(const struct bao_decoder *dec)
{
    return dec->has_size ? bao_item_len(&dec->next) : SIZE_LEN;
}

static const uint8_t *take(struct input *in, size_t len)
{
    const uint8_t *at = in->at;

    if (len > 0)
        in->at += len;
    in->left -= len;
    return at;
}

static enum err on_size(struct bao_decoder *dec, const struct bao_sink *sink,
                        const uint8_t bytes[SIZE_LEN])
{
    uint64_t size = get_le(bytes, SIZE_LEN);

    dec->size = size;
    if (size > dec->max_size)
        return ERR_TOO_LARGE;
    dec->has_size = true;
    bao_walk_init(&dec->walk, size, dec->set);
    dec->has_next = bao_walk_next(&dec->walk, &dec->next);
    return sink->size == NULL ? ERR_OK : sink->size(sink->arg, size);
}

/* The hashes prove which node of the tree a parent is, but its index in the
 * outboard derives from the claimed size. A sender that claims a smaller size
 * could therefore overwrite one valid parent with another. Content is bound to
 * its position by its chunk numbers, and so is its path from the root. A parent
 * is therefore held back until the first content below it is verified, and
 * dropped if all that content is corrupt. */
static void drop_parents_before(struct bao_decoder *dec, uint64_t chunk)
{
    while (dec->parents_len > 0 &&
           dec->parents[dec->parents_len - 1].end <= chunk)
        dec->parents_len--;
}

static void keep_parent(struct bao_decoder *dec, const struct bao_item *item,
                        const uint8_t *pair)
{
    struct bao_parent *p;

    if (!item->in_outboard)
        return;
    drop_parents_before(dec, item->chunk);
    assert(dec->parents_len < TREE_MAX_DEPTH);
    p = &dec->parents[dec->parents_len++];
    p->index = item->index;
    p->end = item->chunk + item->chunks;
    memcpy(p->pair, pair, TREE_PARENT);
}

static enum err deliver_parents(struct bao_decoder *dec,
                                const struct bao_sink *sink)
{
    size_t n = dec->parents_len;
    enum err e = ERR_OK;

    dec->parents_len = 0;
    if (sink->parent == NULL)
        return ERR_OK;
    for (size_t i = 0; i < n && e == ERR_OK; i++)
        e = sink->parent(sink->arg, dec->parents[i].index,
                         dec->parents[i].pair);
    return e;
}

static enum err deliver(struct bao_decoder *dec, const struct bao_sink *sink,
                        const struct bao_item *item, const uint8_t *bytes)
{
    enum err e;

    if (item->kind == BAO_PARENT) {
        keep_parent(dec, item, bytes);
        return ERR_OK;
    }
    drop_parents_before(dec, item->chunk);
    e = deliver_parents(dec, sink);
    if (e != ERR_OK)
        return e;
    if (item->offset + item->len == dec->size)
        dec->size_proven = true;
    if (item->len == 0 || sink->data == NULL)
        return ERR_OK;
    return sink->data(sink->arg, item->offset, bytes, (size_t)item->len);
}

/* dec->next can hold the corrupt item, because the rest of the stream is
 * unused. */
static enum err on_wrong(struct bao_decoder *dec, const struct bao_sink *sink,
                         const struct bao_item *item)
{
    enum err e =
        sink->wrong == NULL ? ERR_MISMATCH : sink->wrong(sink->arg, item);

    if (e != ERR_OK)
        dec->next = *item;
    return e;
}

/* Check the batch and deliver its valid items. */
static enum err flush(struct bao_decoder *dec, const struct bao_sink *sink)
{
    struct bao_batch *b = &dec->batch;
    size_t n = bao_batch_check(b);
    enum err e = ERR_OK;

    for (size_t i = 0; i < n && e == ERR_OK; i++) {
        if (b->verdict[i] == BAO_RIGHT)
            e = deliver(dec, sink, &b->item[i], b->bytes[i]);
        else if (b->verdict[i] == BAO_WRONG)
            e = on_wrong(dec, sink, &b->item[i]);
    }
    return e;
}

/* Handle one complete piece of the stream. */
static enum err on_piece(struct bao_decoder *dec, const struct bao_sink *sink,
                         const uint8_t *bytes)
{
    if (!dec->has_size)
        return on_size(dec, sink, bytes);
    bao_batch_add(&dec->batch, &dec->next, bytes);
    dec->has_next = bao_walk_next(&dec->walk, &dec->next);
    return bao_batch_is_full(&dec->batch) ? flush(dec, sink) : ERR_OK;
}

static void fill_carry(struct bao_decoder *dec, struct input *in)
{
    size_t some = next_len(dec) - dec->carry_len;

    if (some > in->left)
        some = in->left;
    if (some > 0)
        memcpy(dec->carry[dec->carry_at] + dec->carry_len, take(in, some),
               some);
    dec->carry_len += some;
}

static enum err finish_carry(struct bao_decoder *dec,
                             const struct bao_sink *sink, struct input *in)
{
    const uint8_t *bytes = dec->carry[dec->carry_at];

    fill_carry(dec, in);
    if (dec->carry_len < next_len(dec))
        return ERR_OK;
    dec->carry_len = 0;
    dec->carry_at ^= 1;
    return on_piece(dec, sink, bytes);
}

static enum err feed(struct bao_decoder *dec, const struct bao_sink *sink,
                     struct input *in)
{
    enum err e = ERR_OK;

    if (dec->carry_len > 0)
        e = finish_carry(dec, sink, in);
    while (e == ERR_OK && dec->carry_len == 0 &&
           (!dec->has_size || dec->has_next) && in->left >= next_len(dec))
        e = on_piece(dec, sink, take(in, next_len(dec)));
    if (e == ERR_OK)
        e = flush(dec, sink);
    if (e != ERR_OK)
        return e;
    if (dec->has_size && !dec->has_next)
        dec->is_done = true;
    else if (in->left > 0)
        fill_carry(dec, in);
    return ERR_OK;
}

enum err bao_decoder_feed(struct bao_decoder *dec, const uint8_t *bytes,
                          size_t len, const struct bao_sink *sink,
                          size_t *consumed)
{
    struct input in = {.at = bytes, .left = len};

    *consumed = 0;
    if (dec->failed != ERR_OK || dec->is_done)
        return dec->failed;
    dec->failed = feed(dec, sink, &in);
    *consumed = len - in.left;
    dec->stream_bytes += *consumed;
    return dec->failed;
}

bool bao_decoder_peek(const struct bao_decoder *dec, struct bao_subtree *out)
{
    struct bao_walk_node n = {.chunk = dec->next.chunk,
                              .chunks = dec->next.chunks,
                              .index = dec->next.index};

    if (dec->failed != ERR_OK || !dec->has_next || dec->carry_len > 0)
        return false;
    n.is_all = has_all(&dec->walk, &n);
    return is_inner_subtree(&dec->walk, &n, out);
}

enum err bao_decoder_skip(struct bao_decoder *dec, const struct hash *value,
                          const struct bao_sink *sink)
{
    struct bao_batch *b = &dec->batch;
    uint64_t chunk = dec->next.chunk;

    assert(b->len == 0 && b->expect_len > 0);
    /* The walk is one item ahead, so it has pushed the children already. */
    if (dec->next.kind == BAO_PARENT)
        dec->walk.len -= 2;
    dec->has_next = bao_walk_next(&dec->walk, &dec->next);
    dec->is_done = !dec->has_next;
    b->expect_len--;
    if (!b->is_known[b->expect_len] ||
        !hash_equal(value, &b->expect[b->expect_len]))
        return ERR_MISMATCH;
    drop_parents_before(dec, chunk);
    dec->failed = deliver_parents(dec, sink);
    return dec->failed;
}

uint64_t bao_decoder_whole(const struct bao_decoder *dec, uint64_t least)
{
    struct bao_walk walk = dec->walk;
    struct bao_item item = dec->next;
    uint64_t bytes;

    if (!dec->has_size || !dec->has_next)
        return 0;
    bytes = bao_item_len(&item) - dec->carry_len;
    while ((bytes < least || item.kind == BAO_PARENT) &&
           bao_walk_next(&walk, &item))
        bytes += bao_item_len(&item);
    return bytes;
}

enum err bao_decoder_finish(const struct bao_decoder *dec)
{
    if (dec->failed != ERR_OK)
        return dec->failed;
    return dec->is_done ? ERR_OK : ERR_TRUNCATED;
}

void bao_batch_init(struct bao_batch *b, const struct hash *root)
{
    b->expect[0] = *root;
    b->is_known[0] = true;
    b->expect_len = 1;
    b->len = 0;
    b->groups = 0;
}

bool bao_batch_is_full(const struct bao_batch *b)
{
    return b->len == BAO_BATCH_ITEMS || b->groups == BAO_BATCH_GROUPS;
}

static bool is_whole_group(const struct bao_item *item)
{
    return item->kind == BAO_DATA && item->len == TREE_GROUP && !item->is_root;
}

void bao_batch_add(struct bao_batch *b, const struct bao_item *item,
                   const uint8_t *bytes)
{
    assert(!bao_batch_is_full(b));
    b->item[b->len] = *item;
    b->bytes[b->len++] = bytes;
    b->groups += is_whole_group(item);
}

static void hash_groups(struct bao_batch *b)
{
    const uint8_t *at[BAO_BATCH_GROUPS];
    uint64_t group[BAO_BATCH_GROUPS];
    size_t of[BAO_BATCH_GROUPS];
    struct hash v[BAO_BATCH_GROUPS];
    size_t n = 0;

    for (size_t i = 0; i < b->len; i++) {
        if (!is_whole_group(&b->item[i]))
            continue;
        at[n] = b->bytes[i];
        group[n] = b->item[i].chunk / TREE_GROUP_CHUNKS;
        of[n++] = i;
    }
    if (n == 0)
        return;
    tree_group_cvs_at(at, group, n, v);
    for (size_t i = 0; i < n; i++)
        b->value[of[i]] = v[i];
}

static void hash_parents(struct bao_batch *b)
{
    const uint8_t *at[BAO_BATCH_ITEMS];
    size_t of[BAO_BATCH_ITEMS];
    struct hash v[BAO_BATCH_ITEMS];
    size_t n = 0;

    for (size_t i = 0; i < b->len; i++) {
        if (b->item[i].kind != BAO_PARENT || b->item[i].is_root)
            continue;
        at[n] = b->bytes[i];
        of[n++] = i;
    }
    if (n == 0)
        return;
    blake3_parents_at(at, n, v);
    for (size_t i = 0; i < n; i++)
        b->value[of[i]] = v[i];
}

/* Hash the items that cannot fill SIMD lanes: the root and partial groups. */
static void hash_others(struct bao_batch *b)
{
    for (size_t i = 0; i < b->len; i++) {
        const struct bao_item *item = &b->item[i];

        if (item->kind == BAO_PARENT && item->is_root)
            blake3_parent(b->bytes[i], true, &b->value[i]);
        else if (item->kind == BAO_DATA && !is_whole_group(item))
            tree_subtree(b->bytes[i], (size_t)item->len, item->chunk,
                         item->is_root, &b->value[i]);
    }
}

static void expect(struct bao_batch *b, const uint8_t *value, bool is_known)
{
    assert(b->expect_len < TREE_MAX_DEPTH);
    b->is_known[b->expect_len] = is_known;
    memcpy(b->expect[b->expect_len++].b, value, HASH_SIZE);
}

/* Compare one item with its expected value. A valid parent supplies the next
 * expected values. */
static enum bao_verdict verify_item(struct bao_batch *b, size_t i)
{
    const struct bao_item *item = &b->item[i];
    enum bao_verdict v = BAO_HIDDEN;

    assert(b->expect_len > 0);
    b->expect_len--;
    if (b->is_known[b->expect_len])
        v = hash_equal(&b->value[i], &b->expect[b->expect_len]) ? BAO_RIGHT
                                                                : BAO_WRONG;
    if (item->kind == BAO_PARENT && item->has_right)
        expect(b, b->bytes[i] + HASH_SIZE, v == BAO_RIGHT);
    if (item->kind == BAO_PARENT && item->has_left)
        expect(b, b->bytes[i], v == BAO_RIGHT);
    return v;
}

size_t bao_batch_check(struct bao_batch *b)
{
    size_t n = b->len;

    hash_groups(b);
    hash_parents(b);
    hash_others(b);
    for (size_t i = 0; i < n; i++)
        b->verdict[i] = verify_item(b, i);
    b->len = 0;
    b->groups = 0;
    return n;
}

#include "delta/base.h"

#include <assert.h>

#include "base/minmax.h"
#include "blobs/anchor.h"
#include "delta/format.h"
#include "store/read/blob_read.h"

#define PAGE_GROUPS 256
/* A sample has the first strip of each page. */
#define STRIP_GROUPS (PAGE_GROUPS / 16)
#define SAMPLED_MIN_BYTES (UINT64_C(64) << 20)

void delta_base_add(struct delta_base *base, struct blob *b)
{
    const struct hash chain[] = {base->id, *blob_hash(b)};
    size_t i = base->len++;

    assert(i < DELTA_BASE_BLOBS);
    base->blobs[i] = b;
    base->begins[i + 1] =
        base->begins[i] + tree_groups(blob_size(b, NULL)) * TREE_GROUP;
    if (i == 0)
        base->id = *blob_hash(b);
    else
        hash_bytes(chain, sizeof chain, &base->id);
}

struct delta_base delta_base_take(struct delta_base *from)
{
    struct delta_base base = *from;

    *from = (struct delta_base){0};
    return base;
}

void delta_base_clear(struct delta_base *base)
{
    for (size_t i = 0; i < base->len; i++)
        blob_unref(base->blobs[i]);
    *base = (struct delta_base){0};
}

uint64_t delta_base_allocated(const struct delta_base *base)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < base->len; i++)
        bytes += blob_allocated_bytes(base->blobs[i]);
    return bytes;
}

enum err delta_base_read(const struct delta_base *base, uint64_t at,
                         uint8_t *out, size_t len)
{
    for (size_t i = 0; i < base->len && len > 0 && at >= base->begins[i]; i++) {
        uint64_t end = base->begins[i] + blob_size(base->blobs[i], NULL);
        size_t n = (size_t)min_u64(len, sub_or_zero(end, at));
        enum err e = blob_read(base->blobs[i], at - base->begins[i], out, n);

        if (e != ERR_OK)
            return e;
        at += n;
        out += n;
        len -= n;
    }
    return len == 0 ? ERR_OK : ERR_PROTO;
}

/* ---- the listing ----------------------------------------------------------*/

enum err base_listing_begin(struct base_listing *l, struct buf *out)
{
    uint8_t head[LISTING_HEAD];
    uint64_t bytes = delta_base_allocated(&l->base);
    unsigned span = 1;

    while (span < SPAN_MAX_BLOCKS &&
           bytes / BLOCK_BYTES / span > LISTING_SPANS_MAX)
        span *= 2;
    l->format = (struct list_format){span, ANCHOR_MIN_BITS};
    l->is_sample &= bytes >= SAMPLED_MIN_BYTES;

    memcpy(head, l->base.id.b, HASH_SIZE);
    head[HASH_SIZE] = (uint8_t)l->format.span;
    head[HASH_SIZE + 1] = l->is_sample;
    return buf_add(out, head, sizeof head);
}

/* Returns false at the end of the base. */
static bool find_data(struct base_listing *l)
{
    while (l->blob < l->base.len && l->data.begin == l->data.end) {
        l->data = block_list_next_data(l->base.blobs[l->blob], l->data.end);
        if (l->data.begin == l->data.end) {
            l->blob++;
            l->data = (struct range){0};
        }
    }
    return l->blob < l->base.len;
}

static enum err write_page(const struct base_listing *l, struct range groups,
                           struct buf *out)
{
    struct buf list;
    enum err e;

    buf_init(&list, LISTING_PAGE_MAX);
    e = block_list_write(l->base.blobs[l->blob], l->format, &groups, 1, &list);
    if (e == ERR_OK)
        e = buf_add_u64le(out, l->base.begins[l->blob] / BLOCK_BYTES);
    if (e == ERR_OK)
        e = buf_add_u64le(out, list.len);
    if (e == ERR_OK)
        e = buf_add(out, list.ptr, list.len);
    buf_clear(&list);
    return e;
}

enum err base_listing_next(struct base_listing *l, struct buf *out)
{
    uint64_t listed = l->is_sample ? STRIP_GROUPS : PAGE_GROUPS;

    while (find_data(l)) {
        uint64_t begin = l->data.begin;
        uint64_t phase = l->is_sample ? l->passed % PAGE_GROUPS : 0;
        uint64_t len = min_u64(l->data.end - begin,
                               (phase < listed ? listed : PAGE_GROUPS) - phase);

        l->data.begin += len;
        l->passed += len;
        if (phase < listed)
            return write_page(l, (struct range){begin, begin + len}, out);
    }
    return ERR_OK;
}

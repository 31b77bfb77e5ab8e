/* Messages of a sync: ranges, postcard, writing, reading. */
#include <stdlib.h>
#include <string.h>

#include "documents/document_wire.h"
#include "documents/entry.h"

/* ---- ranges ------------------------------------------------------------*/

int id_compare(const struct slice *a, const struct slice *b)
{
    return slice_compare(*a, *b);
}

bool id_range_is_plain(const struct id_range *r)
{
    return id_compare(&r->x, &r->y) < 0;
}

/* Where a bound lies, relative to the document. */
struct bound {
    int side;           /* below it, in it, above it: -1, 0, 1 */
    struct slice place; /* in it: author and key */
};

static struct bound bound_of(const struct slice *id, const struct node_id *doc)
{
    size_t len = id->len < NODE_ID_LEN ? id->len : NODE_ID_LEN;
    int order = len > 0 ? memcmp(id->ptr, doc->b, len) : 0;

    if (order != 0)
        return (struct bound){.side = order < 0 ? -1 : 1};
    if (len < NODE_ID_LEN)
        return (struct bound){.side = -1};
    return (struct bound){.place = {id->ptr + len, id->len - len}};
}

/* From a to b; NULL: to the end of the document. False: no entry can be
 * there. */
static bool span_of(const struct bound *a, const struct bound *b,
                    struct doc_span *out)
{
    if (a->side > 0 || (b != NULL && b->side < 0))
        return false;
    *out = (struct doc_span){.begin = a->place};
    if (b != NULL && b->side == 0) {
        out->end = b->place;
        out->has_end = true;
    }
    return true;
}

size_t id_range_spans(const struct id_range *r, const struct node_id *doc,
                      struct doc_span out[static 2])
{
    static const struct bound first = {.side = -1};
    struct bound x = bound_of(&r->x, doc), y = bound_of(&r->y, doc);
    size_t len = 0;

    if (id_range_is_plain(r))
        return span_of(&x, &y, out) ? 1 : 0;
    len += span_of(&x, NULL, &out[len]);
    len += span_of(&first, &y, &out[len]);
    return len;
}

enum err id_range_copy(const struct id_range *r, struct id_range *out)
{
    uint8_t *ptr = malloc(r->x.len + r->y.len + 1);

    if (ptr == NULL)
        return ERR_NOMEM;
    memcpy(ptr, r->x.ptr, r->x.len);
    memcpy(ptr + r->x.len, r->y.ptr, r->y.len);
    out->x = (struct slice){ptr, r->x.len};
    out->y = (struct slice){ptr + r->x.len, r->y.len};
    return ERR_OK;
}

void id_range_clear(struct id_range *r)
{
    free((void *)r->x.ptr);
    *r = (struct id_range){0};
}

/* ---- postcard ----------------------------------------------------------*/

#define VARINT_MAX 10

enum err postcard_varint(struct cursor *c, uint64_t *out)
{
    size_t left = cursor_left(c);

    if (cursor_varint(c, out))
        return ERR_OK;
    /* With fewer bytes the rest of the number may still come. */
    return left < VARINT_MAX ? ERR_TRUNCATED : ERR_PARSE;
}

enum err postcard_array(struct cursor *c, void *out, size_t len)
{
    return cursor_bytes(c, out, len) ? ERR_OK : ERR_TRUNCATED;
}

enum err postcard_bytes(struct cursor *c, size_t max, struct slice *out)
{
    uint64_t len;
    enum err e = postcard_varint(c, &len);

    if (e != ERR_OK)
        return e;
    if (len > max)
        return ERR_TOO_LARGE;
    return cursor_slice(c, (size_t)len, out) ? ERR_OK : ERR_TRUNCATED;
}

/* ---- writing a message -------------------------------------------------*/

enum { IS_SUM = 0, IS_ITEM = 1 };

void frame_init(struct frame *f)
{
    buf_init(&f->body, SIZE_MAX);
    f->parts = 0;
}

void frame_clear(struct frame *f)
{
    buf_clear(&f->body);
    f->parts = 0;
}

static enum err add_part(struct frame *f, uint8_t kind,
                         const struct id_range *range)
{
    enum err e = buf_add_u8(&f->body, kind);

    if (e == ERR_OK)
        e = buf_add_sized(&f->body, range->x.ptr, range->x.len);
    if (e == ERR_OK)
        e = buf_add_sized(&f->body, range->y.ptr, range->y.len);
    f->parts++;
    return e;
}

enum err frame_add_sum(struct frame *f, const struct id_range *range,
                       const struct hash *sum)
{
    enum err e = add_part(f, IS_SUM, range);

    return e == ERR_OK ? buf_add(&f->body, sum->b, HASH_SIZE) : e;
}

enum err frame_value_add(struct frame_values *v, const struct doc_entry *e,
                         const struct node_id *doc, enum content_status status)
{
    enum err err = entry_write(e, doc, &v->bytes);

    if (err == ERR_OK)
        err = buf_add_u8(&v->bytes, (uint8_t)status);
    v->len += err == ERR_OK;
    return err;
}

enum err frame_add_item(struct frame *f, const struct id_range *range,
                        const struct frame_values *v, bool have_local)
{
    enum err e = add_part(f, IS_ITEM, range);

    if (e == ERR_OK)
        e = buf_add_varint(&f->body, v->len);
    if (e == ERR_OK)
        e = buf_add(&f->body, v->bytes.ptr, v->bytes.len);
    return e == ERR_OK ? buf_add_u8(&f->body, have_local) : e;
}

static void put_length(uint8_t out[static 4], size_t len)
{
    for (int i = 0; i < 4; i++)
        out[i] = (uint8_t)(len >> (24 - 8 * i));
}

size_t frame_head(const struct frame *f, const struct node_id *init,
                  uint8_t out[static FRAME_HEAD_MAX])
{
    uint64_t v = f->parts;
    size_t len = 4;

    out[len++] = init != NULL ? PART_INIT : PART_SYNC;
    if (init != NULL) {
        memcpy(out + len, init->b, NODE_ID_LEN);
        len += NODE_ID_LEN;
    }
    for (; v >= 0x80; v >>= 7)
        out[len++] = (uint8_t)(v | 0x80);
    out[len++] = (uint8_t)v;
    put_length(out, len - 4 + f->body.len);
    return len;
}

void frame_abort(enum sync_refusal why, uint8_t out[static FRAME_ABORT_LEN])
{
    put_length(out, FRAME_ABORT_LEN - 4);
    out[4] = PART_ABORT;
    out[5] = (uint8_t)why;
}

/* ---- reading messages --------------------------------------------------*/

/* Each state reads one part with a function that returns ERR_TRUNCATED if it
 * needs more bytes, and is called again with more. So only a part that is cut
 * by the end of the bytes is copied; all others are read where they are. Such a
 * call looks at lengths only and costs the same for all sizes of parts. */

/* Parts of a message. iroh answers each of ours with two at most, a Firn node
 * with no more than fit into its answer. */
#define FRAME_PARTS_MAX (UINT64_C(1) << 18)

/* Bytes that are copied at once to complete a part; most parts have some
 * 250. */
#define HOLD_STEP 1024
#define ID_MAX (ENTRY_ID_HEAD + DOC_KEY_MAX)
#define HOLD_MAX (2 * (10 + ID_MAX) + 64 + HOLD_STEP)

enum state {
    AT_LENGTH,
    AT_HEAD,
    AT_PART,
    AT_VALUE,
    AT_LONG_ID,   /* the identifier of an entry whose key is too long, */
    AT_LONG_TAIL, /* and what follows it */
    AT_REST       /* bytes after the last part, which are ignored */
};

void frame_reader_init(struct frame_reader *r, uint64_t max_frame)
{
    *r = (struct frame_reader){.state = AT_LENGTH, .max_frame = max_frame};
    buf_init(&r->hold, HOLD_MAX);
}

void frame_reader_clear(struct frame_reader *r)
{
    buf_clear(&r->hold);
}

void frame_reader_feed(struct frame_reader *r, const void *bytes, size_t len)
{
    r->in = bytes;
    r->in_len = len;
}

bool frame_reader_is_idle(const struct frame_reader *r)
{
    return r->state == AT_LENGTH && r->hold.len == 0;
}

static enum err read_length(struct frame_reader *r, struct cursor *c)
{
    uint8_t b[4];
    enum err e = postcard_array(c, b, sizeof b);

    if (e != ERR_OK)
        return e;
    r->frame_left = (uint64_t)b[0] << 24 | (uint64_t)b[1] << 16 |
                    (uint64_t)b[2] << 8 | b[3];
    if (r->frame_left > r->max_frame)
        return ERR_TOO_LARGE;
    r->state = AT_HEAD;
    return ERR_AGAIN;
}

static enum err read_abort(struct frame_reader *r, struct cursor *c,
                           struct frame_part *out)
{
    uint64_t reason;
    enum err e = postcard_varint(c, &reason);

    if (e != ERR_OK)
        return e;
    if (reason > SYNC_INTERNAL)
        return ERR_PARSE;
    out->refusal = (enum sync_refusal)reason;
    r->parts_left = 0;
    r->state = AT_REST;
    return ERR_OK;
}

static enum err read_head(struct frame_reader *r, struct cursor *c,
                          struct frame_part *out)
{
    uint64_t kind, parts;
    enum err e = postcard_varint(c, &kind);

    if (e != ERR_OK)
        return e;
    if (kind > PART_ABORT)
        return ERR_PARSE;
    out->kind = (enum part_kind)kind;
    if (kind == PART_ABORT)
        return read_abort(r, c, out);
    if (kind == PART_INIT)
        e = postcard_array(c, out->doc.b, NODE_ID_LEN);
    if (e == ERR_OK)
        e = postcard_varint(c, &parts);
    if (e != ERR_OK)
        return e;
    if (parts > FRAME_PARTS_MAX)
        return ERR_TOO_LARGE;
    r->parts_left = parts;
    r->state = AT_PART;
    return ERR_OK;
}

static enum err read_bound(struct cursor *c, struct slice *out)
{
    enum err e = postcard_bytes(c, ID_MAX, out);

    return e == ERR_OK && out->len < ENTRY_ID_HEAD ? ERR_PARSE : e;
}

static enum err read_range(struct cursor *c, struct id_range *out)
{
    enum err e = read_bound(c, &out->x);

    return e == ERR_OK ? read_bound(c, &out->y) : e;
}

static enum err read_part(struct frame_reader *r, struct cursor *c,
                          struct frame_part *out)
{
    uint64_t kind, values = 0;
    enum err e = postcard_varint(c, &kind);

    if (e == ERR_OK && kind > 1)
        return ERR_PARSE;
    if (e == ERR_OK)
        e = read_range(c, &out->range);
    if (e == ERR_OK && kind == 0)
        e = postcard_array(c, out->sum.b, HASH_SIZE);
    else if (e == ERR_OK)
        e = postcard_varint(c, &values);
    if (e != ERR_OK)
        return e;
    r->parts_left--;
    out->kind = kind == 0 ? PART_FINGERPRINT : PART_ITEM;
    if (kind == 1) {
        r->values_left = values;
        out->has_values = values > 0;
        r->state = AT_VALUE;
    }
    return ERR_OK;
}

static enum err read_item_end(struct frame_reader *r, struct cursor *c,
                              struct frame_part *out)
{
    uint8_t have_local;
    enum err e = postcard_array(c, &have_local, 1);

    if (e != ERR_OK)
        return e;
    if (have_local > 1)
        return ERR_PARSE;
    out->kind = PART_ITEM_END;
    out->have_local = have_local == 1;
    r->state = AT_PART;
    return ERR_OK;
}

static enum err read_status(struct frame_reader *r, struct cursor *c,
                            struct frame_part *out)
{
    uint64_t status;
    enum err e = postcard_varint(c, &status);

    if (e != ERR_OK)
        return e;
    if (status > CONTENT_MISSING)
        return ERR_PARSE;
    out->kind = PART_VALUE;
    out->status = (enum content_status)status;
    r->values_left--;
    r->state = AT_VALUE;
    return ERR_OK;
}

/* An entry with a key that is too long is skipped, and the sync continues. */
static enum err begin_skip(struct frame_reader *r, struct cursor *c)
{
    uint64_t len;

    if (!cursor_varint(c, &len))
        return ERR_TRUNCATED;
    r->skip_left = len;
    r->state = AT_LONG_ID;
    return ERR_AGAIN;
}

static enum err read_value(struct frame_reader *r, struct cursor *c,
                           struct frame_part *out)
{
    struct cursor again = *c;
    struct slice raw;
    enum err e;

    if (r->values_left == 0)
        return read_item_end(r, c, out);
    e = entry_read(c, &out->entry, &out->doc);
    if (e == ERR_TOO_LARGE && cursor_slice(&again, 2 * KEY_SIG_LEN, &raw)) {
        *c = again;
        return begin_skip(r, c);
    }
    if (e != ERR_OK)
        return e;
    out->raw = (struct slice){again.ptr, (size_t)(c->ptr - again.ptr)};
    out->is_long = false;
    return read_status(r, c, out);
}

static enum err read_long_tail(struct frame_reader *r, struct cursor *c,
                               struct frame_part *out)
{
    struct hash h;
    uint64_t dropped;
    enum err e = postcard_varint(c, &dropped);

    if (e == ERR_OK)
        e = postcard_array(c, h.b, HASH_SIZE);
    if (e == ERR_OK)
        e = postcard_varint(c, &dropped);
    out->is_long = true;
    return e == ERR_OK ? read_status(r, c, out) : e;
}

/* ERR_AGAIN: something was read that is no part for the caller. */
static enum err read_state(struct frame_reader *r, struct cursor *c,
                           struct frame_part *out)
{
    switch (r->state) {
    case AT_LENGTH:
        return read_length(r, c);
    case AT_HEAD:
        return read_head(r, c, out);
    case AT_PART:
        return read_part(r, c, out);
    case AT_VALUE:
        return read_value(r, c, out);
    default:
        return read_long_tail(r, c, out);
    }
}

/* ---- reading messages: the bytes ---------------------------------------*/

static void use_in(struct frame_reader *r, size_t len)
{
    r->in += len;
    r->in_len -= len;
}

/* Skip bytes, as many as there are. */
static void skip(struct frame_reader *r, uint64_t *left)
{
    size_t len = *left < r->in_len ? (size_t)*left : r->in_len;

    *left -= len;
    if (left != &r->frame_left)
        r->frame_left -= len;
    use_in(r, len);
}

/* Try to read from these bytes. */
static enum err try_read(struct frame_reader *r, const uint8_t *bytes,
                         size_t len, struct frame_part *out, size_t *used)
{
    bool in_frame = r->state != AT_LENGTH;
    bool is_all = in_frame && len >= r->frame_left;
    struct cursor c;
    enum err e;

    cursor_init(&c, bytes, is_all ? (size_t)r->frame_left : len);
    e = read_state(r, &c, out);
    if (e == ERR_TRUNCATED && is_all)
        return ERR_PROTO; /* the frame ends within a part */
    if (e != ERR_OK && e != ERR_AGAIN)
        return e == ERR_PARSE ? ERR_PROTO : e;
    *used = (size_t)(c.ptr - bytes);
    if (in_frame)
        r->frame_left -= *used;
    return e;
}

/* Complete a part whose beginning is held. */
static enum err read_held(struct frame_reader *r, struct frame_part *out)
{
    enum err e = ERR_TRUNCATED;

    while (e == ERR_TRUNCATED && r->in_len > 0) {
        size_t more = r->in_len < HOLD_STEP ? r->in_len : HOLD_STEP;
        size_t had = r->hold.len, used;

        e = buf_add(&r->hold, r->in, more);
        if (e != ERR_OK)
            return e;
        e = try_read(r, r->hold.ptr, r->hold.len, out, &used);
        /* `used` is more than `had`, which was too short. The bytes of this
         * step after the part are read again in place. */
        if (e == ERR_TRUNCATED)
            use_in(r, more);
        else if (e == ERR_OK || e == ERR_AGAIN)
            use_in(r, used - had);
    }
    r->is_hold_used = e != ERR_TRUNCATED;
    return e;
}

static enum err read_in_place(struct frame_reader *r, struct frame_part *out)
{
    size_t used;
    enum err e = try_read(r, r->in, r->in_len, out, &used);

    if (e == ERR_OK || e == ERR_AGAIN) {
        use_in(r, used);
        return e;
    }
    if (e != ERR_TRUNCATED)
        return e;
    e = buf_add(&r->hold, r->in, r->in_len);
    use_in(r, r->in_len);
    return e == ERR_OK ? ERR_TRUNCATED : e;
}

/* States that need no bytes, or skip them. True: `*e` is the result. */
static bool skip_state(struct frame_reader *r, struct frame_part *out,
                       enum err *e)
{
    if (r->state == AT_PART && r->parts_left == 0) {
        out->kind = PART_END;
        r->state = AT_REST;
        *e = ERR_OK;
        return true;
    }
    if (r->state == AT_LONG_ID) {
        if (r->skip_left > r->frame_left) {
            *e = ERR_PROTO;
            return true;
        }
        skip(r, &r->skip_left);
        if (r->skip_left == 0)
            r->state = AT_LONG_TAIL;
    } else if (r->state == AT_REST) {
        skip(r, &r->frame_left);
        if (r->frame_left == 0)
            r->state = AT_LENGTH;
    }
    return false;
}

enum err frame_reader_next(struct frame_reader *r, struct frame_part *out)
{
    enum err e = ERR_AGAIN;

    while (e == ERR_AGAIN) {
        if (r->is_hold_used)
            r->hold.len = 0;
        r->is_hold_used = false;
        if (skip_state(r, out, &e))
            return e;
        if (r->in_len == 0)
            return ERR_AGAIN;
        e = r->hold.len > 0 ? read_held(r, out) : read_in_place(r, out);
    }
    return e == ERR_TRUNCATED ? ERR_AGAIN : e;
}

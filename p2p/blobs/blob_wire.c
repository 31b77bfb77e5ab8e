#include <stdlib.h>
#include <string.h>

#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "crypto/bao.h"

/* ---- requests -----------------------------------------------------------*/

static enum err read_hash(struct cursor *c, struct hash *h)
{
    return cursor_bytes(c, h->b, sizeof h->b) ? ERR_OK : ERR_PARSE;
}

static enum err read_get(struct cursor *c, struct request *r)
{
    enum err e = read_hash(c, &r->hash);

    return e == ERR_OK ? range_seq_read(c, &r->seq) : e;
}

/* The set is always "everything" and does not filter. It must be valid. */
static enum err read_observe(struct cursor *c, struct request *r)
{
    struct ranges ignored;
    enum err e = read_hash(c, &r->hash);
    uint8_t option;

    if (e != ERR_OK)
        return e;
    ranges_init(&ignored);
    e = range_spec_read(c, &ignored);
    ranges_clear(&ignored);
    if (!cursor_u8(c, &option) ||
        option > (OBSERVE_WANTS_PENDING | OBSERVE_WANTS_CHILDREN))
        option = 0;
    r->wants_pending = (option & OBSERVE_WANTS_PENDING) != 0;
    r->wants_children = (option & OBSERVE_WANTS_CHILDREN) != 0;
    return e;
}

static enum err read_get_many(struct cursor *c, struct request *r)
{
    uint64_t count;
    struct slice bytes;

    if (!cursor_varint(c, &count) || count > cursor_left(c) / HASH_SIZE ||
        !cursor_slice(c, count * HASH_SIZE, &bytes))
        return ERR_PARSE;
    if (count > 0) {
        r->hashes = malloc(bytes.len);
        if (r->hashes == NULL)
            return ERR_NOMEM;
        memcpy(r->hashes, bytes.ptr, bytes.len);
        r->hashes_len = count;
    }
    return range_seq_read(c, &r->seq);
}

static enum err read_demand(struct cursor *c, struct request *r)
{
    enum err e = read_hash(c, &r->hash);

    if (e == ERR_OK)
        e = demand_read(c, &r->demand);
    r->wants_children = r->demand.is_sequence;
    return e;
}

static enum err read_body(struct cursor *c, uint8_t kind, struct request *r)
{
    r->kind = (enum request_kind)kind;
    switch (kind) {
    case REQUEST_GET:
        return read_get(c, r);
    case REQUEST_OBSERVE:
        return read_observe(c, r);
    case REQUEST_GET_MANY:
        return read_get_many(c, r);
    case REQUEST_DEMAND:
        return read_demand(c, r);
    default:
        return ERR_UNSUPPORTED;
    }
}

static enum err read_encoded(struct cursor *c, struct request *r)
{
    enum err e = encoding_read(c, &r->encoding);
    uint8_t kind, chain;

    r->is_encoded = true;
    if (e != ERR_OK)
        return e;
    if (!cursor_u8(c, &kind) ||
        (kind != REQUEST_GET && kind != REQUEST_GET_MANY))
        return ERR_PARSE;
    e = read_body(c, kind, r);
    r->encoding.wants_chain = cursor_u8(c, &chain) && chain == WANTS_CHAIN;
    return e;
}

enum err request_read(const uint8_t *bytes, size_t len, struct request *out)
{
    struct request r = {0};
    struct cursor c;
    uint8_t kind;
    enum err e;

    cursor_init(&c, bytes, len);
    if (!cursor_u8(&c, &kind))
        return ERR_PARSE;
    range_seq_init(&r.seq);
    e = kind == REQUEST_ENCODED ? read_encoded(&c, &r)
                                : read_body(&c, kind, &r);
    if (e == ERR_OK)
        *out = r;
    else
        request_clear(&r);
    return e;
}

void request_clear(struct request *r)
{
    range_seq_clear(&r->seq);
    ranges_clear(&r->encoding.omitted);
    demand_clear(&r->demand);
    free(r->hashes);
    r->hashes = NULL;
    r->hashes_len = 0;
}

enum err request_write_get(struct buf *b, const struct hash *h,
                           const struct range_seq *seq)
{
    enum err e = buf_add_u8(b, REQUEST_GET);

    if (e == ERR_OK)
        e = buf_add(b, h->b, sizeof h->b);
    return e == ERR_OK ? range_seq_write(b, seq) : e;
}

enum err request_write_root(struct buf *b, const struct hash *h,
                            const struct ranges *chunks)
{
    struct ranges none;
    struct range_seq seq;
    enum err e;

    ranges_init(&none);
    range_seq_init(&seq);
    e = range_seq_add(&seq, 0, chunks);
    if (e == ERR_OK)
        e = range_seq_add(&seq, 1, &none);
    if (e == ERR_OK)
        e = request_write_get(b, h, &seq);
    range_seq_clear(&seq);
    return e;
}

enum err request_write_observe(struct buf *b, const struct hash *h)
{
    static const uint8_t everything[] = {1, 0};
    enum err e = buf_add_u8(b, REQUEST_OBSERVE);

    if (e == ERR_OK)
        e = buf_add(b, h->b, sizeof h->b);
    return e == ERR_OK ? buf_add(b, everything, sizeof everything) : e;
}

enum err request_write_get_many(struct buf *b, const struct hash *hashes,
                                size_t len, const struct range_seq *seq)
{
    enum err e = buf_add_u8(b, REQUEST_GET_MANY);

    if (e == ERR_OK)
        e = buf_add_varint(b, len);
    if (e == ERR_OK && len > 0)
        e = buf_add(b, hashes, len * sizeof *hashes);
    return e == ERR_OK ? range_seq_write(b, seq) : e;
}

/* ---- RangeSpecSeq -------------------------------------------------------*/

void range_seq_init(struct range_seq *s)
{
    *s = (struct range_seq){0};
}

void range_seq_clear(struct range_seq *s)
{
    for (size_t i = 0; i < s->len; i++)
        ranges_clear(&s->at[i].set);
    free(s->at);
    range_seq_init(s);
}

static enum err grow(struct range_seq *s)
{
    size_t cap = s->cap == 0 ? 4 : 2 * s->cap;
    struct range_step *at;

    if (s->len < s->cap)
        return ERR_OK;
    at = realloc(s->at, cap * sizeof *at);
    if (at == NULL)
        return ERR_NOMEM;
    s->at = at;
    s->cap = cap;
    return ERR_OK;
}

/* A new last step with an empty set. At the place of the last one it takes
 * that step's place: only what holds in the end counts. */
static enum err push(struct range_seq *s, uint64_t position,
                     struct ranges **set)
{
    enum err e;

    if (s->len > 0 && s->at[s->len - 1].position == position) {
        *set = &s->at[s->len - 1].set;
        ranges_clear(*set);
        return ERR_OK;
    }
    e = grow(s);
    if (e != ERR_OK)
        return e;
    s->at[s->len].position = position;
    *set = &s->at[s->len++].set;
    ranges_init(*set);
    return ERR_OK;
}

static enum err read_pair(struct cursor *c, struct range_seq *s,
                          uint64_t *position)
{
    uint64_t delta;
    struct ranges *set;
    enum err e;

    if (!cursor_varint(c, &delta) ||
        __builtin_add_overflow(*position, delta, position))
        return ERR_PARSE;
    e = push(s, *position, &set);
    return e == ERR_OK ? range_spec_read(c, set) : e;
}

enum err range_seq_read(struct cursor *c, struct range_seq *s)
{
    uint64_t count;
    uint64_t position = 0;
    enum err e = ERR_OK;

    if (!cursor_varint(c, &count) || count > cursor_left(c) / 2)
        return ERR_PARSE;
    if (count > SEQ_MAX_PAIRS)
        return ERR_TOO_LARGE;
    for (uint64_t i = 0; e == ERR_OK && i < count; i++)
        e = read_pair(c, s, &position);
    return e;
}

static bool changes(const struct range_seq *s, size_t i)
{
    return i == 0 ? !ranges_is_empty(&s->at[0].set)
                  : !ranges_equal(&s->at[i].set, &s->at[i - 1].set);
}

enum err range_seq_write(struct buf *b, const struct range_seq *s)
{
    uint64_t count = 0;
    uint64_t at = 0;
    enum err e;

    for (size_t i = 0; i < s->len; i++)
        count += changes(s, i);
    e = buf_add_varint(b, count);
    for (size_t i = 0; e == ERR_OK && i < s->len; i++) {
        if (!changes(s, i))
            continue;
        e = buf_add_varint(b, s->at[i].position - at);
        if (e == ERR_OK)
            e = range_spec_write(b, &s->at[i].set);
        at = s->at[i].position;
    }
    return e;
}

enum err range_seq_add(struct range_seq *s, uint64_t position,
                       const struct ranges *set)
{
    struct ranges *to;
    enum err e;

    if (s->len == 0 ? ranges_is_empty(set)
                    : ranges_equal(&s->at[s->len - 1].set, set))
        return ERR_OK;
    e = push(s, position, &to);
    return e == ERR_OK ? ranges_copy(to, set) : e;
}

/* The step that applies at a position: the last that does not begin after
 * it. */
static size_t step_at(const struct range_seq *s, uint64_t position)
{
    size_t lo = 0;
    size_t hi = s->len;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;

        if (s->at[mid].position <= position)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo == 0 ? 0 : lo - 1;
}

bool range_seq_next(const struct range_seq *s, uint64_t *position,
                    const struct ranges **set)
{
    for (size_t i = step_at(s, *position); i < s->len; i++) {
        if (ranges_is_empty(&s->at[i].set))
            continue;
        if (*position < s->at[i].position)
            *position = s->at[i].position;
        *set = &s->at[i].set;
        return true;
    }
    return false;
}

bool range_seq_is_root_only(const struct range_seq *s)
{
    uint64_t position = 1;
    const struct ranges *set;

    return !range_seq_next(s, &position, &set);
}

/* ---- RangeSpec ----------------------------------------------------------*/

static enum err add_range(struct ranges *out, uint64_t begin, uint64_t end)
{
    /* A set cannot hold its own "without end" as a member. */
    if (begin == UINT64_MAX)
        begin = BAO_LAST_CHUNK;
    return ranges_add(out, begin, end);
}

static enum err read_widths(struct cursor *c, uint64_t count,
                            struct ranges *out)
{
    uint64_t at = 0;
    uint64_t begin = 0;
    bool is_on = false;

    for (uint64_t i = 0; i < count; i++) {
        uint64_t width;
        enum err e;

        if (!cursor_varint(c, &width) || __builtin_add_overflow(at, width, &at))
            return ERR_PARSE;
        if (is_on && at > begin) {
            e = add_range(out, begin, at);
            if (e != ERR_OK)
                return e;
        }
        is_on = !is_on;
        begin = at;
    }
    return is_on ? add_range(out, begin, UINT64_MAX) : ERR_OK;
}

enum err range_spec_read(struct cursor *c, struct ranges *out)
{
    uint64_t count;

    if (!cursor_varint(c, &count))
        return ERR_PARSE;
    /* Each width takes a byte: what cannot be there is not waited for. */
    if (count > cursor_left(c))
        return ERR_PARSE;
    if (count > SPEC_MAX_WIDTHS)
        return ERR_TOO_LARGE;
    return read_widths(c, count, out);
}

static uint64_t wire_begin(const struct range *r)
{
    bool is_last = r->begin == BAO_LAST_CHUNK && r->end == UINT64_MAX;

    return is_last ? UINT64_MAX : r->begin;
}

enum err range_spec_write(struct buf *b, const struct ranges *set)
{
    uint64_t at = 0;
    bool is_open = set->len > 0 && set->at[set->len - 1].end == UINT64_MAX;
    enum err e = buf_add_varint(b, 2 * set->len - (is_open ? 1 : 0));

    for (size_t i = 0; e == ERR_OK && i < set->len; i++) {
        uint64_t begin = wire_begin(&set->at[i]);

        e = buf_add_varint(b, begin - at);
        if (e == ERR_OK && set->at[i].end != UINT64_MAX)
            e = buf_add_varint(b, set->at[i].end - begin);
        at = set->at[i].end;
    }
    return e;
}

/* ---- items of Observe ---------------------------------------------------*/

static bool is_open(const struct ranges *set)
{
    return set->len > 0 && set->at[set->len - 1].end == UINT64_MAX;
}

static enum err write_body(struct buf *b, uint64_t size,
                           const struct ranges *set)
{
    enum err e = buf_add_varint(b, size);

    if (e == ERR_OK)
        e = buf_add_varint(b, 2 * set->len - (is_open(set) ? 1 : 0));
    for (size_t i = 0; e == ERR_OK && i < set->len; i++) {
        e = buf_add_varint(b, set->at[i].begin);
        if (e == ERR_OK && set->at[i].end != UINT64_MAX)
            e = buf_add_varint(b, set->at[i].end);
    }
    return e;
}

void pending_groups_clear(struct pending_groups *p)
{
    ranges_clear(&p->bulk);
    ranges_clear(&p->reads);
    p->is_active = false;
}

enum err observe_item_write(struct buf *b, uint64_t size,
                            const struct ranges *chunks,
                            const struct pending_groups *pending)
{
    bool has_sets = pending != NULL && pending->is_active;
    struct buf body;
    enum err e;

    buf_init(&body, OBSERVE_ITEM_MAX);
    e = write_body(&body, size, chunks);
    if (e == ERR_OK && has_sets)
        e = range_spec_write(&body, &pending->bulk);
    if (e == ERR_OK && has_sets)
        e = range_spec_write(&body, &pending->reads);
    if (e == ERR_OK)
        e = buf_add_sized(b, body.ptr, body.len);
    buf_clear(&body);
    return e;
}

/* Boundaries as they come: [first, second), [third, ...; rising. */
static enum err read_boundaries(struct cursor *c, uint64_t count,
                                struct ranges *set)
{
    uint64_t begin = 0;
    enum err e = ERR_OK;

    for (uint64_t i = 0; e == ERR_OK && i < count; i++) {
        uint64_t at;

        if (!cursor_varint(c, &at) || (i > 0 && at <= begin))
            return ERR_PARSE;
        if (i % 2 == 1)
            e = ranges_add(set, begin, at);
        begin = at;
    }
    if (e == ERR_OK && count % 2 == 1)
        e = ranges_add(set, begin, UINT64_MAX);
    return e;
}

static enum err observe_item_read_body(struct cursor *c, uint64_t *size,
                                       struct ranges *set)
{
    uint64_t count;

    if (!cursor_varint(c, size) || !cursor_varint(c, &count) ||
        count > cursor_left(c))
        return ERR_PARSE;
    if (count > SPEC_MAX_WIDTHS)
        return ERR_TOO_LARGE;
    return read_boundaries(c, count, set);
}

/* A whole varint is there, or so many bytes that it must be invalid. */
static bool has_varint(const struct cursor *c)
{
    for (const uint8_t *p = c->ptr; p < c->end; p++)
        if (*p < 0x80 || p - c->ptr >= 9)
            return true;
    return false;
}

static enum err read_pending(struct cursor *c, struct pending_groups *out)
{
    enum err e = range_spec_read(c, &out->bulk);

    out->is_active = true;
    return e == ERR_OK ? range_spec_read(c, &out->reads) : e;
}

enum err observe_item_read(struct cursor *c, uint64_t *size,
                           struct ranges *chunks,
                           struct pending_groups *pending)
{
    struct cursor ahead = *c;
    struct cursor body;
    struct slice bytes;
    uint64_t len;
    enum err e;

    if (!has_varint(c))
        return ERR_AGAIN;
    if (!cursor_varint(&ahead, &len))
        return ERR_PARSE;
    if (len > OBSERVE_ITEM_MAX)
        return ERR_TOO_LARGE;
    if (!cursor_slice(&ahead, len, &bytes))
        return ERR_AGAIN;
    cursor_init(&body, bytes.ptr, bytes.len);
    e = observe_item_read_body(&body, size, chunks);
    if (e == ERR_OK && pending != NULL && cursor_left(&body) > 0)
        e = read_pending(&body, pending);
    if (e == ERR_OK)
        *c = ahead;
    return e;
}

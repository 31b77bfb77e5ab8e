#include "peers/membership/member_record.h"

#include <string.h>

#include "base/byte_order.h"
#include "base/feature_level.h"
#include "base/text.h"
#include "peers/membership/members.h"
#include "peers/peers_limits.h"

static const char domain[] = "firn member 1";

#define EPOCH_MAX 1000000

/* ---- entries of a checkpoint --------------------------------------------*/

#define ENDED_EPOCH_AT NODE_ID_LEN
#define ENDED_FLAGS_AT (ENDED_EPOCH_AT + 4)
#define ENDED_TIME_AT (ENDED_FLAGS_AT + 1)
/* The flag byte has `how` between these two bits. */
#define ENDED_IS_EPHEMERAL 1
#define ENDED_IS_CONSUMER 8

_Static_assert(NODE_ID_LEN == HASH_SIZE,
               "ids and hashes are items of one size");

static void write_big_endian(const uint8_t *at, uint8_t *end, uint64_t v)
{
    for (; end > at; v >>= 8)
        *--end = (uint8_t)v;
}

struct member_ended
member_ended_read(const uint8_t entry[static MEMBER_ENDED_LEN])
{
    struct member_ended e = {
        .epoch = (uint32_t)get_be(entry + ENDED_EPOCH_AT,
                                  ENDED_FLAGS_AT - ENDED_EPOCH_AT),
        .how = (enum member_ending)(
            (entry[ENDED_FLAGS_AT] & ~ENDED_IS_CONSUMER) >> 1),
        .is_ephemeral = (entry[ENDED_FLAGS_AT] & ENDED_IS_EPHEMERAL) != 0,
        .is_consumer = (entry[ENDED_FLAGS_AT] & ENDED_IS_CONSUMER) != 0,
        .at_ms =
            get_be(entry + ENDED_TIME_AT, MEMBER_ENDED_LEN - ENDED_TIME_AT)};

    memcpy(e.id.b, entry, NODE_ID_LEN);
    return e;
}

void member_ended_write(const struct member_ended *e,
                        uint8_t out[static MEMBER_ENDED_LEN])
{
    memcpy(out, e->id.b, NODE_ID_LEN);
    write_big_endian(out + ENDED_EPOCH_AT, out + ENDED_FLAGS_AT, e->epoch);
    out[ENDED_FLAGS_AT] =
        (uint8_t)(2 * e->how + (e->is_ephemeral ? ENDED_IS_EPHEMERAL : 0) +
                  (e->is_consumer ? ENDED_IS_CONSUMER : 0));
    write_big_endian(out + ENDED_TIME_AT, out + MEMBER_ENDED_LEN, e->at_ms);
}

/* ---- reading ------------------------------------------------------------*/

static bool read_id(struct cursor *c, struct node_id *out)
{
    return cursor_bytes(c, out->b, NODE_ID_LEN);
}

static bool read_u32(struct cursor *c, uint32_t max, uint32_t *out)
{
    uint64_t v;

    if (!field_number(c, max, &v))
        return false;
    *out = (uint32_t)v;
    return true;
}

static bool parse_flags(uint8_t v, bool *first, struct member_record *r)
{
    if (v > (1 | MEMBER_IS_EPHEMERAL | MEMBER_IS_CONSUMER | MEMBER_REPLACES))
        return false;
    *first = (v & 1) != 0;
    r->is_ephemeral = (v & MEMBER_IS_EPHEMERAL) != 0;
    r->is_consumer = (v & MEMBER_IS_CONSUMER) != 0;
    r->replaces = (v & MEMBER_REPLACES) != 0;
    return r->is_consumer || !r->replaces;
}

static bool read_add(struct cursor *c, struct member_record *r)
{
    uint64_t len;
    uint8_t flags;

    return read_u32(c, EPOCH_MAX, &r->epoch) && r->epoch > 0 &&
           cursor_u8(c, &flags) && parse_flags(flags, &r->has_code, r) &&
           (!r->has_code || read_id(c, &r->code)) &&
           field_number(c, NODE_NAME_MAX, &len) &&
           cursor_slice(c, len, &r->name) &&
           utf8_is_text(r->name.ptr, r->name.len);
}

static bool read_invite(struct cursor *c, struct member_record *r)
{
    uint8_t flags;

    if (!field_number(c, MEMBER_TIME_MAX, &r->expires_ms) ||
        !cursor_u8(c, &flags) ||
        !parse_flags(flags & (uint8_t)~MEMBER_HAS_CREATOR, &r->is_reusable, r))
        return false;
    return (flags & MEMBER_HAS_CREATOR) == 0 ||
           (cursor_sized(c, MEMBERS_CREATOR_MAX, &r->name) &&
            utf8_is_text(r->name.ptr, r->name.len));
}

static bool read_items(struct cursor *c, uint64_t max, size_t size,
                       struct member_record *r)
{
    struct slice items;
    uint64_t len;

    if (!field_number(c, max, &len) || !cursor_slice(c, len * size, &items))
        return false;
    r->items = items.ptr;
    r->items_len = len;
    return true;
}

static bool read_remove(struct cursor *c, struct member_record *r)
{
    r->how = node_id_equal(&r->subject, &r->by) ? MEMBER_LEFT : MEMBER_EXPELLED;
    return read_u32(c, EPOCH_MAX, &r->epoch) && r->epoch > 0 &&
           read_items(c, MEMBERS_MAX, NODE_ID_LEN, r);
}

/* The subject of a CHECKPOINT or an ENDORSE is its signer. */
static bool read_own_items(struct cursor *c, uint64_t max, size_t size,
                           struct member_record *r)
{
    r->epoch = r->by_epoch;
    return node_id_equal(&r->subject, &r->by) && read_items(c, max, size, r) &&
           r->items_len > 0;
}

static bool read_checkpoint(struct cursor *c, struct member_record *r)
{
    if (!read_own_items(c, MEMBERS_CHECKPOINT_MAX, MEMBER_ENDED_LEN, r))
        return false;
    for (size_t i = 0; i < r->items_len; i++) {
        const uint8_t *entry = r->items + i * MEMBER_ENDED_LEN;
        struct member_ended e;

        if ((entry[ENDED_FLAGS_AT] & ~ENDED_IS_CONSUMER) >> 1 > MEMBER_EXPELLED)
            return false;
        e = member_ended_read(entry);
        if (e.epoch == 0 || e.epoch > EPOCH_MAX || e.at_ms > MEMBER_TIME_MAX)
            return false;
    }
    return true;
}

static bool read_body(struct cursor *c, struct member_record *r)
{
    uint8_t kind;

    if (!cursor_u8(c, &kind) || kind < MEMBER_ADD || kind > MEMBER_DEMOTE ||
        !read_id(c, &r->subject) || !read_id(c, &r->by) ||
        !read_u32(c, EPOCH_MAX, &r->by_epoch) ||
        !field_number(c, MEMBER_TIME_MAX, &r->at_ms))
        return false;
    r->kind = (enum member_kind)kind;
    switch (r->kind) {
    case MEMBER_ADD:
        return read_add(c, r);
    case MEMBER_REMOVE:
        return read_remove(c, r);
    case MEMBER_EXPIRE:
        r->kind = MEMBER_REMOVE;
        r->how = MEMBER_EXPIRED;
        return read_u32(c, EPOCH_MAX, &r->epoch) && r->epoch > 0;
    case MEMBER_CHECKPOINT:
        return read_checkpoint(c, r);
    case MEMBER_ENDORSE:
        return read_own_items(c, MEMBERS_MAX_CHECKPOINTS, HASH_SIZE, r);
    case MEMBER_DEMOTE:
        return read_u32(c, EPOCH_MAX, &r->epoch) && r->epoch > 0 &&
               read_items(c, MEMBERS_MAX, HASH_SIZE, r);
    case MEMBER_INVITE:
        return read_invite(c, r);
    case MEMBER_WITHDRAW:
        return true;
    case MEMBER_LEVEL:
        return read_u32(c, FEATURE_LEVEL, &r->level) && r->level > 1;
    }
    return false;
}

bool member_record_parse(uint8_t *bytes, size_t len, struct member_record *out)
{
    struct cursor c;

    if (len <= KEY_SIG_LEN)
        return false;
    *out = (struct member_record){.bytes = bytes, .len = len};
    cursor_init(&c, bytes, len - KEY_SIG_LEN);
    hash_bytes(bytes, len, &out->hash);
    return read_body(&c, out) && !c.failed && cursor_left(&c) == 0;
}

bool member_record_next(struct cursor *c, struct slice *out)
{
    uint64_t size;

    return field_number(c, MEMBERS_RECORD_MAX, &size) &&
           cursor_slice(c, size, out);
}

bool member_record_is_permanent(const struct member_record *r)
{
    return r->kind != MEMBER_INVITE && r->kind != MEMBER_WITHDRAW;
}

bool member_record_lists(const struct member_record *r,
                         const uint8_t item[static HASH_SIZE])
{
    for (size_t i = 0; i < r->items_len; i++)
        if (memcmp(r->items + i * HASH_SIZE, item, HASH_SIZE) == 0)
            return true;
    return false;
}

/* ---- signatures ---------------------------------------------------------*/

/* The signature covers a fixed prefix (for domain separation), the cluster id and the
 * record's body. */
static enum err signed_bytes(const struct hash *cluster, const uint8_t *body,
                             size_t len, struct buf *out)
{
    enum err e = buf_add(out, domain, sizeof domain);

    if (e == ERR_OK)
        e = buf_add(out, cluster->b, sizeof cluster->b);
    return e == ERR_OK ? buf_add(out, body, len) : e;
}

static bool is_key(const struct node_id *id)
{
    struct node_id copy;

    return node_id_from_bytes(id->b, &copy) == ERR_OK;
}

enum err member_record_verify(const struct member_record *r,
                              const struct hash *cluster)
{
    size_t len = r->len - KEY_SIG_LEN;
    struct buf b;
    enum err e;

    if (!is_key(&r->subject) || !is_key(&r->by) ||
        (r->has_code && !is_key(&r->code)))
        return ERR_AUTH;
    buf_init(&b, MEMBERS_RECORD_MAX + 2 * sizeof domain + HASH_SIZE);
    e = signed_bytes(cluster, r->bytes, len, &b);
    if (e == ERR_OK)
        e = key_verify(&r->by, b.ptr, b.len, r->bytes + len);
    buf_clear(&b);
    return e;
}

/* ---- writing ------------------------------------------------------------*/

enum err member_record_append(struct buf *out, struct slice record)
{
    struct field_writer w = field_begin(out);

    field_put_varint(&w, record.len);
    field_put_bytes(&w, record.ptr, record.len);
    return field_end(&w);
}

struct field_writer member_record_begin(struct buf *b, enum member_kind kind,
                                        const struct node_id *subject,
                                        const struct node_id *by,
                                        uint32_t by_epoch, uint64_t now_ms)
{
    struct field_writer w;

    buf_init(b, MEMBERS_RECORD_MAX);
    w = field_begin(b);
    field_put_u8(&w, (uint8_t)kind);
    field_put_bytes(&w, subject->b, NODE_ID_LEN);
    field_put_bytes(&w, by->b, NODE_ID_LEN);
    field_put_varint(&w, by_epoch);
    field_put_varint(&w, now_ms < MEMBER_TIME_MAX ? now_ms : MEMBER_TIME_MAX);
    return w;
}

enum err member_record_sign(struct buf *b, const struct key *key,
                            const struct hash *cluster)
{
    uint8_t sig[KEY_SIG_LEN];
    struct buf text;
    enum err e;

    buf_init(&text, MEMBERS_RECORD_MAX + 2 * sizeof domain + HASH_SIZE);
    e = signed_bytes(cluster, b->ptr, b->len, &text);
    if (e == ERR_OK) {
        key_sign(key, text.ptr, text.len, sig);
        e = buf_add(b, sig, sizeof sig);
    }
    buf_clear(&text);
    return e;
}

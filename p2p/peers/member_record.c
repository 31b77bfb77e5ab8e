#include "peers/member_record.h"

#include <string.h>

#include "base/feature_level.h"
#include "base/text.h"
#include "peers/peers_limits.h"

static const char domain[] = "firn member 1";

#define EPOCH_MAX 1000000

/* ---- reading ------------------------------------------------------------*/

static bool read_id(struct cursor *c, struct node_id *out)
{
    uint8_t b[NODE_ID_LEN];

    return cursor_bytes(c, b, sizeof b) && node_id_from_bytes(b, out) == ERR_OK;
}

static bool read_u32(struct cursor *c, uint32_t max, uint32_t *out)
{
    uint64_t v;

    if (!field_number(c, max, &v))
        return false;
    *out = (uint32_t)v;
    return true;
}

static bool read_flags(struct cursor *c, bool *first, bool *is_ephemeral)
{
    uint8_t v;

    if (!cursor_u8(c, &v) || v > (1 | MEMBER_IS_EPHEMERAL))
        return false;
    *first = (v & 1) != 0;
    *is_ephemeral = (v & MEMBER_IS_EPHEMERAL) != 0;
    return true;
}

static bool read_add(struct cursor *c, struct member_record *r)
{
    uint64_t len;

    return read_u32(c, EPOCH_MAX, &r->epoch) && r->epoch > 0 &&
           read_flags(c, &r->has_code, &r->is_ephemeral) &&
           (!r->has_code || read_id(c, &r->code)) &&
           field_number(c, NODE_NAME_MAX, &len) &&
           cursor_slice(c, len, &r->name) &&
           utf8_is_text(r->name.ptr, r->name.len);
}

static bool read_remove(struct cursor *c, struct member_record *r)
{
    struct slice ids;
    uint64_t len;

    if (!read_u32(c, EPOCH_MAX, &r->epoch) || r->epoch == 0 ||
        !field_number(c, MEMBERS_MAX, &len) ||
        !cursor_slice(c, len * NODE_ID_LEN, &ids))
        return false;
    r->keeps = ids.ptr;
    r->keeps_len = len;
    return true;
}

static bool read_body(struct cursor *c, struct member_record *r)
{
    uint8_t kind;

    if (!cursor_u8(c, &kind) || kind < MEMBER_ADD || kind > MEMBER_EXPIRE ||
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
        r->is_expiry = true;
        return read_u32(c, EPOCH_MAX, &r->epoch) && r->epoch > 0;
    case MEMBER_INVITE:
        return field_number(c, MEMBER_TIME_MAX, &r->expires_ms) &&
               read_flags(c, &r->is_reusable, &r->is_ephemeral);
    case MEMBER_WITHDRAW:
        return true;
    case MEMBER_LEVEL:
        return read_u32(c, FEATURE_LEVEL_MAX, &r->level) &&
               r->level > FEATURE_LEVEL_BASE;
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

enum err member_record_verify(const struct member_record *r,
                              const struct hash *cluster)
{
    size_t len = r->len - KEY_SIG_LEN;
    struct buf b;
    enum err e;

    buf_init(&b, MEMBERS_RECORD_MAX + 2 * sizeof domain + HASH_SIZE);
    e = signed_bytes(cluster, r->bytes, len, &b);
    if (e == ERR_OK)
        e = key_verify(&r->by, b.ptr, b.len, r->bytes + len);
    buf_clear(&b);
    return e;
}

/* ---- writing ------------------------------------------------------------*/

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

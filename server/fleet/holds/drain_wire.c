#include "server/fleet/holds/drain_wire.h"

#include <string.h>

#include "base/text.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

static bool read_name(struct cursor *c, char out[static STORE_NAME_MAX + 1])
{
    struct slice name;

    if (!cursor_sized(c, STORE_NAME_MAX, &name) ||
        memchr(name.ptr, '\0', name.len) != NULL)
        return false;
    memcpy(out, name.ptr, name.len);
    out[name.len] = '\0';
    return true;
}

enum err drain_write_head(struct buf *b, enum drain_request type,
                          uint64_t now_ms)
{
    return buf_add_varints(b, (uint64_t[]){type, now_ms}, 2);
}

bool drain_read_head(struct cursor *c, enum drain_request *type,
                     uint64_t *now_ms)
{
    uint8_t byte;

    if (!cursor_u8(c, &byte) || (byte != DRAIN_ASK_HELD && byte != DRAIN_TAKE))
        return false;
    *type = (enum drain_request)byte;
    return cursor_varint(c, now_ms) && *now_ms <= INT64_MAX / 4;
}

enum err drain_write_reason(struct buf *b, const struct store_reason *r)
{
    const uint64_t n[] = {r->kind, r->is_sequence, r->set_ms, r->bytes,
                          r->children};
    const char *name = r->kind == REASON_VALUE ? r->key : r->name;
    enum err e = buf_add_varints(b, n, COUNT(n));

    if (e == ERR_OK)
        e = buf_add(b, &r->hash, HASH_SIZE);
    if (e == ERR_OK && r->kind == REASON_VALUE)
        e = buf_add(b, &r->doc, NODE_ID_LEN);
    return e == ERR_OK ? buf_add_sized(b, name, strlen(name)) : e;
}

bool drain_read_reason(struct cursor *c, struct store_reason *out)
{
    uint64_t n[5];

    if (!cursor_varints(c, n, COUNT(n)) || n[0] > REASON_VALUE || n[1] > 1 ||
        n[2] > INT64_MAX / 4 || n[4] > INT64_MAX)
        return false;
    *out = (struct store_reason){.kind = (enum store_reason_kind)n[0],
                                 .is_sequence = n[1] != 0,
                                 .set_ms = n[2],
                                 .bytes = n[3],
                                 .children = n[4]};
    return cursor_bytes(c, &out->hash, HASH_SIZE) &&
           (out->kind == REASON_VALUE
                ? cursor_bytes(c, &out->doc, NODE_ID_LEN) &&
                      read_name(c, out->key)
                : read_name(c, out->name));
}

enum err drain_write_answer(struct buf *b, enum drain_answer answer,
                            uint64_t copied)
{
    return buf_add_varints(b, (uint64_t[]){answer, copied}, 2);
}

bool drain_read_answer(struct cursor *c, enum drain_answer *answer,
                       uint64_t *copied)
{
    uint64_t n;

    if (!cursor_varint(c, &n) || n >= ANSWER_COUNT)
        return false;
    *answer = (enum drain_answer)n;
    return cursor_varint(c, copied);
}

enum err drain_write_losses(struct buf *b, const struct loss_list *l)
{
    const uint64_t sums[] = {l->total, l->copying, l->bytes, l->copied_bytes,
                             l->is_provisional};
    enum err e = buf_add_varints(b, sums, COUNT(sums));

    for (size_t i = 0; e == ERR_OK && i < l->len; i++) {
        const struct loss *loss = &l->at[i];
        const uint64_t n[] = {loss->kind, loss->state, loss->bytes,
                              loss->count};

        e = buf_add_varints(b, n, COUNT(n));
        if (e == ERR_OK)
            e = buf_add_sized(b, loss->name, strlen(loss->name));
    }
    return e;
}

static enum err read_loss(struct cursor *c, struct loss_list *out)
{
    char name[STORE_NAME_MAX + 1];
    struct loss loss;
    uint64_t n[4];

    if (!cursor_varints(c, n, COUNT(n)) || n[0] >= HOLD_KIND_COUNT ||
        n[1] >= LOSS_STATE_COUNT || !read_name(c, name))
        return ERR_PROTO;
    loss = (struct loss){.kind = (enum hold_kind)n[0],
                         .state = (enum loss_state)n[1],
                         .bytes = n[2],
                         .count = n[3]};
    utf8_copy_text(loss.name, sizeof loss.name, name, strlen(name));
    return loss_list_add(out, &loss);
}

enum err drain_read_losses(struct slice response, struct loss_list *out)
{
    uint64_t sums[5];
    struct cursor c;
    enum err e = ERR_OK;

    *out = (struct loss_list){0};
    if (response.len == 0)
        return ERR_AGAIN;
    cursor_init(&c, response.ptr, response.len);
    if (!cursor_varints(&c, sums, COUNT(sums)))
        return ERR_PROTO;
    while (e == ERR_OK && cursor_left(&c) > 0)
        e = read_loss(&c, out);
    if (e != ERR_OK)
        return e;
    if (sums[0] < out->total || sums[1] < out->copying ||
        sums[1] - out->copying > sums[0] - out->total)
        return ERR_PROTO;
    out->total = sums[0];
    out->copying = sums[1];
    out->bytes = sums[2];
    out->copied_bytes = sums[3];
    out->is_provisional = sums[4] != 0;
    return ERR_OK;
}

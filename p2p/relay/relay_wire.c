#include <assert.h>
#include <string.h>

#include "relay/relay_int.h"

#define VERSION 1

static enum err put_ids(struct buf *out, const struct node_id *ids, size_t len)
{
    enum err e = buf_add_u8(out, (uint8_t)len);

    assert(len <= RELAY_MAX_HOPS + 1);
    for (size_t i = 0; i < len && e == ERR_OK; i++)
        e = buf_add(out, ids[i].b, NODE_ID_LEN);
    return e;
}

/* Returns false if more bytes are needed. */
static bool take_ids(struct cursor *c, size_t max, struct node_id *out,
                     size_t *len, enum err *e)
{
    uint8_t count;

    if (!cursor_u8(c, &count))
        return false;
    if (count > max) {
        *e = ERR_PROTO;
        return true;
    }
    for (size_t i = 0; i < count; i++) {
        uint8_t id[NODE_ID_LEN];

        if (!cursor_bytes(c, id, sizeof id))
            return false;
        if (node_id_from_bytes(id, &out[i]) != ERR_OK)
            *e = ERR_PROTO;
    }
    *len = count;
    return true;
}

enum err relay_put_request(struct buf *out, const struct relay_request *rq)
{
    enum err e = buf_add_u8(out, VERSION);

    if (e == ERR_OK)
        e = buf_add(out, rq->target.b, NODE_ID_LEN);
    if (e == ERR_OK)
        e = buf_add_u8(out, rq->hops_left);
    return e == ERR_OK ? put_ids(out, rq->passed, rq->passed_len) : e;
}

enum err relay_read_request(const uint8_t *bytes, size_t len,
                            struct relay_request *out, size_t *used)
{
    uint8_t version, target[NODE_ID_LEN];
    enum err e = ERR_OK;
    struct cursor c;

    *used = 0;
    cursor_init(&c, bytes, len);
    if (!cursor_u8(&c, &version))
        return ERR_OK;
    if (version != VERSION)
        return ERR_PROTO;
    if (!cursor_bytes(&c, target, sizeof target) ||
        !cursor_u8(&c, &out->hops_left) ||
        !take_ids(&c, RELAY_MAX_HOPS + 1, out->passed, &out->passed_len, &e))
        return e;
    if (e != ERR_OK || out->passed_len == 0 ||
        node_id_from_bytes(target, &out->target) != ERR_OK)
        return ERR_PROTO;
    *used = (size_t)(c.ptr - bytes);
    return ERR_OK;
}

enum err relay_put_response(struct buf *out, enum relay_answer a,
                            const struct node_id *hops, size_t len)
{
    enum err e = buf_add_u8(out, (uint8_t)a);

    return e == ERR_OK && a == RELAY_ACCEPTED ? put_ids(out, hops, len) : e;
}

enum err relay_read_response(const uint8_t *bytes, size_t len,
                             enum relay_answer *a,
                             struct node_id out[static RELAY_MAX_HOPS],
                             size_t *hops_len, size_t *used)
{
    enum err e = ERR_OK;
    struct cursor c;
    uint8_t code;

    *used = 0;
    *hops_len = 0;
    cursor_init(&c, bytes, len);
    if (!cursor_u8(&c, &code))
        return ERR_OK;
    if (code >= RELAY_ANSWERS)
        return ERR_PROTO;
    *a = (enum relay_answer)code;
    if (*a == RELAY_ACCEPTED &&
        !take_ids(&c, RELAY_MAX_HOPS, out, hops_len, &e))
        return e;
    if (e == ERR_OK)
        *used = (size_t)(c.ptr - bytes);
    return e;
}

const char *relay_answer_name(enum relay_answer a)
{
    static const char *const names[] = {
        [RELAY_ACCEPTED] = "accepted",       [RELAY_NO_WAY] = "no_way",
        [RELAY_TOO_FAR] = "too_far",         [RELAY_LOOP] = "loop",
        [RELAY_NOT_ALLOWED] = "not_allowed", [RELAY_BUSY] = "busy"};

    return names[a];
}

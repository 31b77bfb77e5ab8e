#include "peers/membership/join_hints.h"

#define HINTS_MAX 4096 /* in one response, including unknown ones */
#define HINT_BYTES_MAX 1024

enum hint_kind { HINT_ADDRS = 1, HINT_VOTER };

void join_hints_add(struct join_hints *h, const struct node_id *id,
                    const struct addr *addrs, size_t len)
{
    struct join_hint one = {.id = *id};

    for (size_t i = 0; i < h->nodes_len; i++)
        if (node_id_equal(&h->nodes[i].id, id))
            return;
    for (size_t i = 0; i < len && one.len < JOIN_HINT_ADDRS; i++)
        if (!field_addr_is_useless(&addrs[i]))
            one.addrs[one.len++] = addrs[i];
    if (one.len > 0 && h->nodes_len < JOIN_HINT_NODES)
        h->nodes[h->nodes_len++] = one;
}

static void write_hint(struct field_writer *w, enum hint_kind kind,
                       const struct join_hint *one)
{
    struct field_writer body;
    struct buf b;

    buf_init(&b, HINT_BYTES_MAX);
    body = field_begin(&b);
    field_put_bytes(&body, one->id.b, NODE_ID_LEN);
    for (size_t i = 0; i < one->len; i++)
        field_put_addr(&body, &one->addrs[i]);
    if (w->e == ERR_OK)
        w->e = field_end(&body);
    field_put_u8(w, (uint8_t)kind);
    field_put_varint(w, b.len);
    field_put_bytes(w, b.ptr, b.len);
    buf_clear(&b);
}

void join_hints_write(struct field_writer *w, const struct join_hints *h)
{
    field_put_varint(w, h->nodes_len + h->voters_len);
    for (size_t i = 0; i < h->nodes_len; i++)
        write_hint(w, HINT_ADDRS, &h->nodes[i]);
    for (size_t i = 0; i < h->voters_len; i++)
        write_hint(w, HINT_VOTER, &(struct join_hint){.id = h->voters[i]});
}

static bool read_hint(uint8_t kind, struct slice body, struct join_hints *out)
{
    struct join_hint one = {0};
    uint8_t id[NODE_ID_LEN];
    struct cursor c;

    if (kind != HINT_ADDRS && kind != HINT_VOTER)
        return true;
    cursor_init(&c, body.ptr, body.len);
    if (!cursor_bytes(&c, id, sizeof id) ||
        node_id_from_bytes(id, &one.id) != ERR_OK)
        return false;
    if (kind == HINT_VOTER) {
        if (out->voters_len < JOIN_HINT_VOTERS)
            out->voters[out->voters_len++] = one.id;
        return true;
    }
    while (cursor_left(&c) > 0 && one.len < JOIN_HINT_ADDRS)
        if (!field_addr(&c, &one.addrs[one.len++]))
            return false;
    join_hints_add(out, &one.id, one.addrs, one.len);
    return true;
}

bool join_hints_read(struct cursor *c, struct join_hints *out)
{
    uint64_t count, len;
    struct slice body;
    uint8_t kind;

    out->nodes_len = out->voters_len = 0;
    if (!field_number(c, HINTS_MAX, &count))
        return false;
    for (uint64_t i = 0; i < count; i++)
        if (!cursor_u8(c, &kind) || !field_number(c, HINT_BYTES_MAX, &len) ||
            !cursor_slice(c, len, &body) || !read_hint(kind, body, out))
            return false;
    return true;
}

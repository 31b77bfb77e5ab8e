#include "dht/krpc.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "dht/bencode.h"

#define COMPACT_NODE_LEN (KRPC_ID_LEN + 4 + 2) /* id, address, port */

/* ---- writing ------------------------------------------------------------*/

static void put_bytes(struct krpc_datagram *d, const void *bytes, size_t len)
{
    assert(len <= sizeof d->bytes - d->len);
    memcpy(d->bytes + d->len, bytes, len);
    d->len += len;
}

static void put_text(struct krpc_datagram *d, const char *text)
{
    put_bytes(d, text, strlen(text));
}

/* A dictionary entry whose value is a string. */
static void put_entry(struct krpc_datagram *d, const char *key,
                      const void *bytes, size_t len)
{
    char head[64];

    snprintf(head, sizeof head, "%zu:%s%zu:", strlen(key), key, len);
    put_text(d, head);
    put_bytes(d, bytes, len);
}

static void put_seq(struct krpc_datagram *d, int64_t seq)
{
    char text[32];

    snprintf(text, sizeof text, "3:seqi%" PRId64 "e", seq);
    put_text(d, text);
}

void krpc_write(const struct krpc_query *q, struct krpc_datagram *out)
{
    static const char *const names[] = {
        [KRPC_FIND_NODE] = "find_node", [KRPC_GET] = "get", [KRPC_PUT] = "put"};

    /* Bencode requires sorted keys. */
    out->len = 0;
    put_text(out, "d1:ad");
    put_entry(out, "id", q->sender, KRPC_ID_LEN);
    if (q->method == KRPC_PUT) {
        put_entry(out, "k", q->owner->b, NODE_ID_LEN);
        put_seq(out, q->item->seq);
        put_entry(out, "sig", q->item->sig, KEY_SIG_LEN);
    }
    put_entry(out, "target", q->target, KRPC_ID_LEN);
    if (q->method == KRPC_PUT) {
        put_entry(out, "token", q->token->bytes, q->token->len);
        put_entry(out, "v", q->item->value, q->item->len);
    }
    put_text(out, "e");
    put_entry(out, "q", names[q->method], strlen(names[q->method]));
    put_text(out, "2:roi1e");
    put_entry(out, "t", q->transaction, KRPC_TRANSACTION_LEN);
    put_text(out, "1:y1:qe");
}

/* ---- items --------------------------------------------------------------*/

static void write_signed_part(const struct dht_item *item,
                              struct krpc_datagram *out)
{
    out->len = 0;
    put_seq(out, item->seq);
    put_entry(out, "v", item->value, item->len);
}

void dht_item_sign(struct dht_item *item, const struct key *key)
{
    struct krpc_datagram text;

    write_signed_part(item, &text);
    key_sign(key, text.bytes, text.len, item->sig);
}

bool dht_item_is_signed_by(const struct dht_item *item,
                           const struct node_id *owner)
{
    struct krpc_datagram text;

    write_signed_part(item, &text);
    return key_verify(owner, text.bytes, text.len, item->sig) == ERR_OK;
}

/* ---- reading ------------------------------------------------------------*/

/* Copy a string of 1 to `max` bytes. Returns its length, or 0. */
static size_t copy_string(struct slice dict, const char *key, void *out,
                          size_t max)
{
    struct slice s;

    if (!bencode_string(bencode_get(dict, key), &s) || s.len > max)
        return 0;
    memcpy(out, s.ptr, s.len);
    return s.len;
}

static void read_nodes(struct slice body, struct krpc_response *r)
{
    struct slice s;

    if (!bencode_string(bencode_get(body, "nodes"), &s))
        return;
    while (r->nodes_len < KRPC_MAX_NODES &&
           r->nodes_len < s.len / COMPACT_NODE_LEN) {
        const uint8_t *at = s.ptr + r->nodes_len * COMPACT_NODE_LEN;
        struct dht_node *n = &r->nodes[r->nodes_len++];

        memcpy(n->id, at, KRPC_ID_LEN);
        n->addr.in.sin_family = AF_INET;
        memcpy(&n->addr.in.sin_addr, at + KRPC_ID_LEN, 4);
        memcpy(&n->addr.in.sin_port, at + KRPC_ID_LEN + 4, 2);
    }
}

/* The entry "k" is not needed: the caller knows whose item it requested. */
static bool read_item(struct slice body, struct dht_item *item)
{
    item->len = copy_string(body, "v", item->value, KRPC_MAX_VALUE);
    return item->len > 0 && bencode_int(bencode_get(body, "seq"), &item->seq) &&
           item->seq >= 0 &&
           copy_string(body, "sig", item->sig, KEY_SIG_LEN) == KEY_SIG_LEN;
}

enum err krpc_read(struct slice datagram, struct krpc_response *out)
{
    struct slice body = bencode_get(datagram, "r");
    struct krpc_response r;
    char type = '\0';

    memset(&r, 0, sizeof r);
    if (!bencode_is_valid(datagram) ||
        copy_string(datagram, "y", &type, 1) != 1)
        return ERR_PROTO;
    if (type == 'q')
        return ERR_NOT_FOUND;
    if (copy_string(datagram, "t", r.transaction, KRPC_TRANSACTION_LEN) !=
        KRPC_TRANSACTION_LEN)
        return ERR_PROTO;
    r.is_error = type == 'e';
    if (!r.is_error) {
        if (type != 'r' ||
            copy_string(body, "id", r.sender, KRPC_ID_LEN) != KRPC_ID_LEN)
            return ERR_PROTO;
        r.token.len = copy_string(body, "token", r.token.bytes, KRPC_MAX_TOKEN);
        read_nodes(body, &r);
        r.has_item = read_item(body, &r.item);
    }
    *out = r;
    return ERR_OK;
}

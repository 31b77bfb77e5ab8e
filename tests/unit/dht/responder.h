/* The server side of KRPC, for the tests of the client. */
#pragma once

#include <inttypes.h>
#include <string.h>

#include "dht/bencode.h"
#include "dht/krpc.h"
#include "test.h"

struct responder {
    struct dht_node node;
    struct dht_item item; /* len 0: none */
    bool refuses_puts;
};

static inline struct slice responder_string(struct slice dict, const char *key)
{
    struct slice s = {0};

    CHECK(bencode_string(bencode_get(dict, key), &s));
    return s;
}

static inline void responder_add(struct buf *b, const char *key,
                                 const void *bytes, size_t len)
{
    CHECK_OK(buf_printf(b, "%zu:%s%zu:", strlen(key), key, len));
    CHECK_OK(buf_add(b, bytes, len));
}

static inline void responder_store(struct responder *r, struct slice args)
{
    struct slice value = responder_string(args, "v");
    struct slice token = responder_string(args, "token");
    struct node_id owner;
    int64_t seq = 0;

    CHECK_MEM(token.ptr, token.len, r->node.id, KRPC_ID_LEN);
    CHECK(bencode_int(bencode_get(args, "seq"), &seq) && seq > r->item.seq);
    r->item.seq = seq;
    r->item.len = value.len;
    memcpy(r->item.value, value.ptr, value.len);
    memcpy(r->item.sig, responder_string(args, "sig").ptr, KEY_SIG_LEN);
    memcpy(owner.b, responder_string(args, "k").ptr, NODE_ID_LEN);
    CHECK(dht_item_is_signed_by(&r->item, &owner));
}

/* Initialize `out` with the response to `query`, which refers to `nodes`. */
static inline void responder_respond(struct responder *r, struct slice query,
                                     const struct dht_node *nodes, size_t len,
                                     struct buf *out)
{
    struct slice t = responder_string(query, "t");
    char method = (char)responder_string(query, "q").ptr[0];
    bool is_error = method == 'p' && r->refuses_puts;

    CHECK(bencode_is_valid(query));
    buf_init(out, KRPC_MAX_DATAGRAM);
    if (method == 'p' && !is_error)
        responder_store(r, bencode_get(query, "a"));
    CHECK_OK(buf_printf(out, "d1:rd"));
    responder_add(out, "id", r->node.id, KRPC_ID_LEN);
    CHECK_OK(buf_printf(out, "5:nodes%zu:", len * (KRPC_ID_LEN + 6)));
    for (size_t i = 0; i < len; i++) {
        CHECK_OK(buf_add(out, nodes[i].id, KRPC_ID_LEN));
        CHECK_OK(buf_add(out, &nodes[i].addr.in.sin_addr, 4));
        CHECK_OK(buf_add(out, &nodes[i].addr.in.sin_port, 2));
    }
    if (method == 'g')
        responder_add(out, "token", r->node.id, KRPC_ID_LEN);
    if (method == 'g' && r->item.len > 0) {
        CHECK_OK(buf_printf(out, "3:seqi%" PRId64 "e", r->item.seq));
        responder_add(out, "sig", r->item.sig, KEY_SIG_LEN);
        responder_add(out, "v", r->item.value, r->item.len);
    }
    CHECK_OK(buf_printf(out, "e"));
    responder_add(out, "t", t.ptr, t.len);
    CHECK_OK(buf_printf(out, "1:y1:%ce", is_error ? 'e' : 'r'));
}

#include "peers/flows.h"

#include <assert.h>
#include <stdlib.h>

#include "base/array.h"
#include "peers/records.h"

enum err record_write_flows(struct buf *b, const struct record_flows *flows)
{
    struct field_writer w = field_begin(b);

    assert(flows->len <= RECORD_MAX_FLOWS);
    field_put_varint(&w, flows->len);
    for (size_t i = 0; i < flows->len; i++) {
        field_put_bytes(&w, flows->at[i].peer.b, NODE_ID_LEN);
        field_put_varint(&w, flows->at[i].rx_bps);
        field_put_varint(&w, flows->at[i].tx_bps);
    }
    return field_end(&w);
}

enum err record_read_flows(const struct record *r, struct record_flows *out)
{
    struct cursor c;
    uint64_t len;

    cursor_init(&c, r->body, r->body_len);
    if (r->ttl_s > FLOW_TTL_MAX_S || !field_number(&c, RECORD_MAX_FLOWS, &len))
        return ERR_PROTO;
    for (struct record_flow *f = out->at; f < out->at + len; f++) {
        if (!cursor_bytes(&c, f->peer.b, NODE_ID_LEN) ||
            !field_number(&c, FLOW_BPS_MAX, &f->rx_bps) ||
            !field_number(&c, FLOW_BPS_MAX, &f->tx_bps))
            return ERR_PROTO;
        if (node_id_equal(&f->peer, &r->key.origin) ||
            (f > out->at && node_id_compare(&f[-1].peer, &f->peer) >= 0))
            return ERR_PROTO;
    }
    out->len = (size_t)len;
    return ERR_OK;
}

static enum err add_flow(struct flow_list *l, const struct node_id *from,
                         const struct node_id *to, uint64_t bps)
{
    if (bps == 0 || l->len == FLOWS_MAX)
        return ERR_OK;
    if (ARRAY_GROW(l->at, l->len, l->cap) != ERR_OK)
        return ERR_NOMEM;
    l->at[l->len++] = (struct topology_flow){*from, *to, bps};
    return ERR_OK;
}

/* The two ends measure different periods, so a mix of their figures would count a burst twice. */
static enum err add_flows_of(struct flow_list *l, const struct records *rs,
                             const struct record *r)
{
    struct record_flows body;
    enum err e = record_read_flows(r, &body);

    assert(e == ERR_OK); /* records_put() has checked the body */
    for (size_t i = 0; e == ERR_OK && i < body.len; i++) {
        const struct record_flow *f = &body.at[i];
        const struct record_key of_peer = {f->peer, RECORD_FLOWS};

        e = add_flow(l, &f->peer, &r->key.origin, f->rx_bps);
        if (e == ERR_OK && records_get(rs, &of_peer) == NULL)
            e = add_flow(l, &r->key.origin, &f->peer, f->tx_bps);
    }
    return e;
}

static int compare_flows(const void *a, const void *b)
{
    const struct topology_flow *x = a, *y = b;
    int order = node_id_compare(&x->from, &y->from);

    return order != 0 ? order : node_id_compare(&x->to, &y->to);
}

enum err flows_collect(const struct records *rs, struct flow_list *out)
{
    const struct records_entry *r;
    enum err e = ERR_OK;

    for (size_t it = 0; e == ERR_OK && (r = records_next(rs, &it)) != NULL;)
        if (r->key.kind == RECORD_FLOWS)
            e = add_flows_of(out, rs, &r->record);
    if (out->len > 0)
        qsort(out->at, out->len, sizeof *out->at, compare_flows);
    return e;
}

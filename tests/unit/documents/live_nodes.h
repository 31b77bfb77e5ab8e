/* Whole nodes with documents for tests, several in one loop: store, endpoint,
 * blobs, gossip and the engine each, over real QUIC on the loopback. */
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "crypto/key.h"
#include "documents/documents.h"
#include "documents/read.h"
#include "documents/write.h"
#include "gossip/gossip.h"
#include "quic/endpoint.h"
#include "store/store.h"
#include "transfers/transfers.h"
#include "until.h"

#define WORLD_NODES 8

struct world {
    struct loop *loop;
    struct workers *workers;
    struct node_addr at[WORLD_NODES]; /* where everybody is, as peers know it */
    size_t len;
    struct node_id removed, rejoined; /* as in the member list; zeros: none */
    const struct docs_roles
        *roles; /* may be NULL; the functions get the world */
};

static UNUSED bool world_is_removed(const struct node_id *id, void *arg)
{
    return node_id_equal(id, &((const struct world *)arg)->removed);
}

static UNUSED bool world_has_rejoined(const struct node_id *id, void *arg)
{
    return node_id_equal(id, &((const struct world *)arg)->rejoined);
}

static UNUSED void world_find(struct node_addr *node, void *arg)
{
    const struct world *w = arg;

    for (size_t i = 0; i < w->len; i++)
        if (node_id_equal(&w->at[i].id, &node->id))
            *node = w->at[i];
}

static UNUSED void world_note(struct world *w, const struct node_addr *at)
{
    size_t i = 0;

    while (i < w->len && !node_id_equal(&w->at[i].id, &at->id))
        i++;
    CHECK(i < WORLD_NODES);
    w->at[i] = *at;
    w->len += i == w->len;
}

static UNUSED void world_open(struct world *w)
{
    log_setup(LOG_OFF, LOG_TEXT);
    *w = (struct world){0};
    CHECK_OK(loop_new(&w->loop));
    CHECK_OK(workers_new(w->loop, 2, &w->workers));
}

static UNUSED void world_close(struct world *w)
{
    workers_free(w->workers);
    loop_free(w->loop);
}

struct live_node {
    struct world *world;
    struct key key;
    char dir[512], keys[520];
    const char *secret;
    struct store *store;
    struct transfers *transfers;
    struct gossip *gossip;
    struct docs *docs;
    struct docs_listener listener;
    size_t shared_len; /* documents of the cluster; 0: all */
    struct quic *quic;
    struct node_addr at;
    unsigned news[DOC_NEWS_COUNT];
    bool gone;
    bool lacks_streams;   /* as stock iroh */
    uint32_t max_streams; /* 0: the default */
    int64_t ahead_us;     /* its clock; may change at any time */
};

/* In microseconds: of two entries with the same date the one with the larger
 * hash counts, and two writes can fall into one millisecond. */
static UNUSED uint64_t live_clock(void *arg)
{
    const struct live_node *n = arg;
    struct timespec t;

    clock_gettime(CLOCK_REALTIME, &t);
    return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000 +
           (uint64_t)n->ahead_us;
}

static UNUSED void count_news(const struct doc_event *e, void *arg)
{
    ((struct live_node *)arg)->news[e->news]++;
}

static UNUSED void live_node_listen(struct live_node *n)
{
    struct quic_protocol protocols[3 + GOSSIP_PROTOCOLS] = {
        transfers_protocol(n->transfers), docs_protocol(n->docs)};
    struct errmsg em = {0};
    struct quic_config qc;
    struct addr at;

    gossip_protocols(n->gossip, protocols + 2);
    protocols[2 + GOSSIP_PROTOCOLS] = docs_streams_protocol(n->docs);
    CHECK_OK(addr_parse("127.0.0.1:0", &at, NULL));
    quic_config_defaults(&qc);
    qc.loop = n->world->loop;
    qc.key = &n->key;
    qc.listen = &at;
    qc.listen_len = 1;
    if (n->max_streams > 0)
        qc.max_streams = n->max_streams;
    qc.protocols = protocols;
    qc.protocols_len = sizeof protocols / sizeof *protocols - n->lacks_streams;
    if (quic_open(&qc, &n->quic, &em) != ERR_OK)
        test_fail(__FILE__, __LINE__, "quic_open: %s", em.text);
    node_addr_init(&n->at, &n->key.id);
    CHECK_EQ_U64(quic_bound(n->quic, &at, 1), 1);
    CHECK_OK(node_addr_add(&n->at, &at));
    world_note(n->world, &n->at);
    transfers_attach(n->transfers, n->quic);
    gossip_attach(n->gossip, n->quic);
    docs_attach(n->docs, n->quic);
}

static UNUSED void live_node_open_docs(struct live_node *n)
{
    static const char *const node_keys[] = {"copy/*/@/", "@/", NULL};
    static const struct docs_consumer_key consumer_keys[] = {{"copy/*/@/", 100},
                                                             {0}};
    static const struct docs_shared shared[] = {{.name = "metadata"},
                                                {.name = "catalogue",
                                                 .gives_way = true,
                                                 .node_keys = node_keys,
                                                 .consumer_keys = consumer_keys,
                                                 .has_bindings = true}};
    struct gossip_config gc;
    struct docs_config dc;
    struct errmsg em = {0};

    gossip_config_defaults(&gc);
    gc.loop = n->world->loop;
    gc.self = n->key.id;
    gc.find = world_find;
    gc.find_arg = n->world;
    CHECK_OK(gossip_new(&gc, &n->gossip));
    docs_config_defaults(&dc);
    dc.loop = n->world->loop;
    dc.workers = n->world->workers;
    dc.store = n->store;
    dc.transfers = n->transfers;
    dc.gossip = n->gossip;
    dc.self = n->key.id;
    dc.find = world_find;
    dc.find_arg = n->world;
    dc.is_removed = world_is_removed;
    dc.has_rejoined = world_has_rejoined;
    dc.roles = n->world->roles;
    dc.node_key = &n->key;
    dc.access_arg = n->world;
    dc.now_us = live_clock;
    dc.now_arg = n;
    dc.keys_dir = n->keys;
    dc.cluster_secret = n->secret;
    dc.shared = shared;
    dc.shared_len = n->shared_len != 0 ? n->shared_len : 2;
    if (docs_new(&dc, &n->docs, &em) != ERR_OK)
        test_fail(__FILE__, __LINE__, "docs_new: %s", em.text);
    n->listener = (struct docs_listener){.fn = count_news, .arg = n};
    docs_listen(n->docs, &n->listener);
}

/* On what is in its directory already. */
static UNUSED void live_node_start(struct live_node *n)
{
    struct store_config sc = {.max_open = 64,
                              .dir = n->dir,
                              .loop = n->world->loop,
                              .workers = n->world->workers};
    struct transfers_config bc;
    struct errmsg em = {0};

    n->gone = false;
    if (store_open(&sc, &n->store, &em) != ERR_OK)
        test_fail(__FILE__, __LINE__, "store_open: %s", em.text);
    transfers_config_defaults(&bc);
    bc.loop = n->world->loop;
    bc.workers = n->world->workers;
    bc.store = n->store;
    CHECK_OK(transfers_new(&bc, &n->transfers));
    transfers_set_peers(n->transfers, &(struct transfers_peers){
                                          .find = world_find, .arg = n->world});
    live_node_open_docs(n);
    live_node_listen(n);
}

static UNUSED void live_node_init(struct live_node *n, struct world *w,
                                  uint8_t seed, const char *secret)
{
    uint8_t bytes[KEY_SEED_LEN] = {seed};
    static unsigned opened;

    *n = (struct live_node){.world = w, .secret = secret};
    key_from_seed(bytes, &n->key);
    snprintf(n->dir, sizeof n->dir, "%s/node%u", test_dir(), ++opened);
    snprintf(n->keys, sizeof n->keys, "%s/keys", n->dir);
}

static UNUSED void live_node_open(struct live_node *n, struct world *w,
                                  uint8_t seed, const char *secret)
{
    live_node_init(n, w, seed, secret);
    live_node_start(n);
}

static UNUSED void live_node_on_gone(void *arg)
{
    *(bool *)arg = true;
}

/* Off the network; live_node_listen() brings it back. */
static UNUSED void live_node_cut(struct live_node *n)
{
    docs_attach(n->docs, NULL);
    gossip_attach(n->gossip, NULL);
    transfers_attach(n->transfers, NULL);
    n->gone = false;
    quic_close(n->quic, live_node_on_gone, &n->gone);
    RUN_UNTIL(n->world->loop, n->gone);
    n->quic = NULL;
}

static UNUSED void live_node_close(struct live_node *n)
{
    if (n->quic != NULL)
        live_node_cut(n);
    docs_free(n->docs);
    gossip_free(n->gossip);
    transfers_free(n->transfers);
    store_close(n->store);
}

/* ---- documents ----------------------------------------------------------*/

struct answer {
    bool is_there, is_new;
    enum err e;
    struct doc *doc;
    char text[ERRMSG_MAX];
};

static UNUSED void on_doc(enum err e, struct doc *doc, bool is_new,
                          const struct errmsg *em, void *arg)
{
    *(struct answer *)arg =
        (struct answer){.is_there = true, .is_new = is_new, .e = e, .doc = doc};
    snprintf(((struct answer *)arg)->text, ERRMSG_MAX, "%s", em->text);
}

static UNUSED struct answer live_create(struct live_node *n, const char *name)
{
    struct answer a = {0};

    docs_create(n->docs, name, on_doc, &a);
    CHECK(!a.is_there);
    RUN_UNTIL(n->world->loop, a.is_there);
    return a;
}

static UNUSED struct answer live_join(struct live_node *n, const char *ticket,
                                      const char *name)
{
    struct answer a = {0};

    docs_join(n->docs, ticket, name, on_doc, &a);
    CHECK(!a.is_there);
    RUN_UNTIL(n->world->loop, a.is_there);
    return a;
}

/* `b` takes part in a document of `a`. */
static UNUSED struct doc *live_give(struct live_node *b, const struct doc *doc,
                                    bool may_write)
{
    struct answer a;
    char *ticket;

    CHECK_OK(doc_share(doc, may_write, NODE_ADDR_0_35, &ticket, NULL));
    a = live_join(b, ticket, "");
    free(ticket);
    if (a.e != ERR_OK)
        test_fail(__FILE__, __LINE__, "join: %s", a.text);
    return a.doc;
}

static UNUSED void on_err(enum err e, void *arg)
{
    *(struct answer *)arg = (struct answer){.is_there = true, .e = e};
}

static UNUSED struct slice slice_of(const char *text)
{
    return (struct slice){(const uint8_t *)text, strlen(text)};
}

/* ---- values -------------------------------------------------------------*/

static UNUSED enum err live_write(struct live_node *n, struct doc *doc,
                                  struct doc_write *w, size_t len)
{
    struct answer a = {0};

    doc_write(doc, NULL, w, len, on_err, &a);
    CHECK(!a.is_there);
    RUN_UNTIL(n->world->loop, a.is_there);
    return a.e;
}

static UNUSED struct doc_write live_put_text(struct live_node *n,
                                             struct doc *doc, const char *key,
                                             const char *value)
{
    struct doc_write w = {.key = slice_of(key),
                          .content = value != NULL ? DOC_BYTES : DOC_NOTHING,
                          .bytes = value != NULL ? slice_of(value)
                                                 : (struct slice){0},
                          .asks_new = true};
    enum err e = live_write(n, doc, &w, 1);

    CHECK_ERR(e, ERR_OK);
    return w;
}

struct value {
    bool is_there;
    enum err e;
    struct hash hash;
    uint64_t timestamp;
    bool is_here;
    struct node_id author;
};

static UNUSED void on_value(enum err e, const struct doc_page *page, void *arg)
{
    struct value *v = arg;

    *v = (struct value){.is_there = true, .e = e};
    if (e != ERR_OK)
        return;
    v->hash = page->items[0].hash;
    v->timestamp = page->items[0].timestamp;
    v->is_here = page->items[0].is_here;
    v->author = page->items[0].author;
}

static UNUSED struct value live_value(struct live_node *n, struct doc *doc,
                                      const char *key)
{
    struct value v = {0};

    doc_get(doc, slice_of(key), NULL, on_value, &v);
    RUN_UNTIL(n->world->loop, v.is_there);
    return v;
}

/* Does the node have this value, content included? NULL: no value. */
static UNUSED bool live_has(struct live_node *n, struct doc *doc,
                            const char *key, const char *text)
{
    struct value v = live_value(n, doc, key);
    struct hash h;

    if (text == NULL)
        return v.e == ERR_NOT_FOUND;
    hash_bytes(text, strlen(text), &h);
    return v.e == ERR_OK && v.is_here && hash_equal(&v.hash, &h);
}

struct summed {
    bool is_there;
    struct doc_sum sum;
};

static UNUSED void on_summed(enum err e, const struct doc_totals *t, void *arg)
{
    CHECK_OK(e);
    *(struct summed *)arg = (struct summed){true, t->sum};
}

static UNUSED struct doc_sum live_sum(struct live_node *n, struct doc *doc)
{
    struct summed s = {0};

    doc_get_sum(doc, on_summed, &s);
    RUN_UNTIL(n->world->loop, s.is_there);
    return s.sum;
}

/* The very same entries. */
static UNUSED bool live_same(struct live_node *a, struct doc *x,
                             struct live_node *b, struct doc *y)
{
    struct doc_sum s = live_sum(a, x), t = live_sum(b, y);

    return s.entries == t.entries && hash_equal(&s.marks, &t.marks);
}

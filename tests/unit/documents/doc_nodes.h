/* Nodes with a document for tests, several in one loop: a store and an endpoint
 * each, over real QUIC on the loopback. */
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "documents/entry.h"
#include "documents/session.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "quic/stream.h"
#include "store/doc.h"
#include "store/store.h"
#include "until.h"

struct world {
    struct loop *loop;
    struct workers *workers;
    struct key doc, author; /* of the document that all share */
};

static UNUSED void key_number(uint8_t number, struct key *out)
{
    uint8_t seed[KEY_SEED_LEN];

    memset(seed, number, sizeof seed);
    key_from_seed(seed, out);
}

static UNUSED void world_open(struct world *w)
{
    log_setup(LOG_OFF, LOG_TEXT);
    CHECK_OK(loop_new(&w->loop));
    CHECK_OK(workers_new(w->loop, 2, &w->workers));
    key_number(0x11, &w->doc);
    key_number(0x22, &w->author);
}

static UNUSED void world_close(struct world *w)
{
    workers_free(w->workers);
    loop_free(w->loop);
}

struct doc_node {
    struct world *world;
    struct key key;
    struct store *store;
    struct quic *quic;
    struct addr at;
    struct session_config cfg;
    int64_t doc;
    enum sync_refusal answer; /* to those who ask for the document */
    bool gone;

    struct session *session; /* the last one */
    struct session_result result;
    unsigned ended;
    uint64_t told; /* entries of which `stored` told */
};

/* ---- steps, one at a time -------------------------------------------------*/

struct waiting {
    bool is_done;
    enum err err;
};

static UNUSED void on_step(enum err e, void *arg)
{
    struct waiting *w = arg;

    w->is_done = true;
    w->err = e;
}

struct job_of_test {
    struct waiting waiting;
    struct doc_node *node;
    enum err (*fn)(struct db *db, struct doc_node *n, void *arg);
    void *arg;
};

static UNUSED enum err run_job(struct db *db, void *arg)
{
    struct job_of_test *j = arg;

    return j->fn(db, j->node, j->arg);
}

static UNUSED void node_step(struct doc_node *n,
                             enum err (*fn)(struct db *db, struct doc_node *n,
                                            void *arg),
                             void *arg)
{
    struct job_of_test j = {.node = n, .fn = fn, .arg = arg};

    store_step(n->store, STORE_WRITE, run_job, on_step, &j);
    RUN_UNTIL(n->world->loop, j.waiting.is_done);
    CHECK_OK(j.waiting.err);
}

static UNUSED enum err make_doc(struct db *db, struct doc_node *n, void *arg)
{
    struct doc_row row = {.id = n->world->doc.id, .name = "test"};
    enum err e = doc_save(db, &row);

    (void)arg;
    n->doc = row.number;
    return e;
}

/* ---- entries --------------------------------------------------------------*/

struct numbers {
    unsigned begin, end, step;
    uint64_t timestamp;
};

/* The number as a key; the content is not held. */
static UNUSED void make_entry(const struct world *w, unsigned number,
                              uint64_t timestamp, char key[static 32],
                              struct doc_entry *out)
{
    *out = (struct doc_entry){.size = 5, .timestamp = timestamp};
    out->key.ptr = (uint8_t *)key;
    out->key.len = (size_t)snprintf(key, 32, "config/key-%08u", number);
    hash_bytes(&number, sizeof number, &out->hash);
    CHECK_OK(entry_sign(out, &w->doc, &w->author));
}

static UNUSED enum err put_numbers(struct db *db, struct doc_node *n, void *arg)
{
    const struct numbers *r = arg;
    enum err e = ERR_OK;

    for (unsigned i = r->begin; i < r->end && e == ERR_OK; i += r->step) {
        struct doc_entry entry;
        struct doc_put put;
        char key[32];

        make_entry(n->world, i, r->timestamp, key, &entry);
        e = doc_put(db, n->doc, &entry, false, &put);
        CHECK_EQ_U64(put.outcome, DOC_STORED);
    }
    return e;
}

static UNUSED void node_put(struct doc_node *n, struct numbers r)
{
    node_step(n, put_numbers, &r);
}

static UNUSED enum err sum_all(struct db *db, struct doc_node *n, void *arg)
{
    struct doc_span all = {0};

    return doc_sum(db, n->doc, &all, arg);
}

static UNUSED struct doc_sum node_sum(struct doc_node *n)
{
    struct doc_sum sum;

    node_step(n, sum_all, &sum);
    return sum;
}

static UNUSED void check_same(struct doc_node *a, struct doc_node *b,
                              uint64_t entries)
{
    struct doc_sum x = node_sum(a), y = node_sum(b);

    CHECK_EQ_U64(x.entries, entries);
    CHECK_EQ_U64(y.entries, entries);
    CHECK(hash_equal(&x.marks, &y.marks));
}

/* ---- nodes ----------------------------------------------------------------*/

static enum sync_refusal on_asked(struct session *s, const struct node_id *id,
                                  int64_t *doc, void *arg)
{
    struct doc_node *n = arg;

    (void)s;
    if (!node_id_equal(id, &n->world->doc.id))
        return SYNC_NOT_FOUND;
    *doc = n->doc;
    return n->answer;
}

static void on_stored(struct session *s, const struct doc_entry *entries,
                      const struct doc_put *puts,
                      const enum content_status *status, size_t len, void *arg)
{
    struct doc_node *n = arg;

    (void)s;
    for (size_t i = 0; i < len; i++) {
        CHECK_EQ_U64(puts[i].outcome, DOC_STORED);
        CHECK(entries[i].key.len > 0);
        CHECK_EQ_U64(status[i], CONTENT_MISSING);
    }
    n->told += len;
}

static void on_ended(struct session *s, const struct session_result *r,
                     void *arg)
{
    struct doc_node *n = arg;

    if (n->session == s)
        n->session = NULL;
    n->result = *r;
    n->ended++;
}

static const struct session_ops node_ops = {
    .asked = on_asked, .stored = on_stored, .ended = on_ended};

static void on_accept(struct conn *c, void *arg)
{
    struct doc_node *n = arg;

    CHECK_OK(session_accept(&n->cfg, c, &n->session));
}

static void open_store(struct doc_node *n, uint8_t number)
{
    struct store_config cfg = {
        .loop = n->world->loop, .workers = n->world->workers, .max_open = 16};
    char dir[512];

    snprintf(dir, sizeof dir, "%s/node%u", test_dir(), number);
    cfg.dir = dir;
    CHECK_OK(store_open(&cfg, &n->store, NULL));
}

static UNUSED void node_open(struct doc_node *n, struct world *w,
                             uint8_t number)
{
    struct quic_protocol protocol = {
        .alpn = SYNC_ALPN, .accept = on_accept, .arg = n};
    struct quic_config cfg;
    struct addr listen;

    *n = (struct doc_node){.world = w, .answer = SYNC_ACCEPTED};
    key_number(number, &n->key);
    open_store(n, number);
    CHECK_OK(addr_parse("127.0.0.1:0", &listen, NULL));
    quic_config_defaults(&cfg);
    cfg.loop = w->loop;
    cfg.key = &n->key;
    cfg.listen = &listen;
    cfg.listen_len = 1;
    cfg.protocols = &protocol;
    cfg.protocols_len = 1;
    CHECK_OK(quic_open(&cfg, &n->quic, NULL));
    CHECK_EQ_U64(quic_bound(n->quic, &n->at, 1), 1);
    session_config_defaults(&n->cfg);
    n->cfg.loop = w->loop;
    n->cfg.workers = w->workers;
    n->cfg.store = n->store;
    n->cfg.ops = &node_ops;
    n->cfg.arg = n;
    node_step(n, make_doc, NULL);
}

static void on_gone(void *arg)
{
    *(bool *)arg = true;
}

static UNUSED void node_close(struct doc_node *n)
{
    quic_close(n->quic, on_gone, &n->gone);
    RUN_UNTIL(n->world->loop, n->gone && n->session == NULL);
    store_close(n->store);
}

/* ---- syncing --------------------------------------------------------------*/

struct dialled {
    bool is_done;
    struct conn *c;
};

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct dialled *d = arg;

    if (e != ERR_OK)
        test_fail(__FILE__, __LINE__, "dial: %s", em->text);
    d->is_done = true;
    d->c = c;
}

/* A connection for one sync; the caller's. */
static UNUSED struct conn *node_dial(struct doc_node *n,
                                     const struct doc_node *to)
{
    struct dialled d = {0};

    CHECK_OK(quic_dial_fresh(n->quic, &to->key.id, &to->at, 1, SYNC_ALPN,
                             UNTIL_MS, on_dialled, &d, NULL));
    RUN_UNTIL(n->world->loop, d.is_done);
    return d.c;
}

static UNUSED void node_begin(struct doc_node *n, const struct doc_node *to)
{
    struct conn *c = node_dial(n, to);

    CHECK_OK(session_dial(&n->cfg, c, n->doc, &n->world->doc.id, &n->session));
    conn_unref(c);
}

/* `a` dials; both results are there afterwards. */
static UNUSED void node_sync(struct doc_node *a, struct doc_node *b)
{
    unsigned a_ended = a->ended, b_ended = b->ended;

    node_begin(a, b);
    RUN_UNTIL(a->world->loop, a->ended > a_ended && b->ended > b_ended);
}

static UNUSED void check_fine(const struct doc_node *n)
{
    if (n->result.err != ERR_OK)
        test_fail(__FILE__, __LINE__, "sync: %s (%s)", n->result.error,
                  err_name(n->result.err));
}

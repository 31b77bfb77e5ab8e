/* A deletion that takes many entries with it: others have their turn meanwhile, on
 * the node that deletes and on those that hear of it. */
#include "live_nodes.h"

#include "documents/documents_int.h"

#define FEW 1000 /* at once */
#define MANY (3 * FEW)

/* Somebody else who wants the store, all the time. */
struct other {
    struct live_node *n;
    int64_t doc;
    uint64_t entries;
    bool saw_some; /* neither all nor none of them */
    bool is_over;
};

static enum err count(struct db *db, void *arg)
{
    struct other *o = arg;
    struct doc_sum sum;
    enum err e = doc_sum(db, o->doc, &(struct doc_span){0}, &sum);

    o->entries = sum.entries - sum.tombstones;
    return e;
}

static void on_counted(enum err e, void *arg)
{
    struct other *o = arg;

    CHECK_OK(e);
    o->saw_some |= o->entries > 0 && o->entries < MANY;
    o->is_over = o->entries == 0;
    if (!o->is_over)
        store_step(o->n->store, STORE_WRITE, count, on_counted, o);
}

static void watch(struct other *o, struct live_node *n, const struct doc *doc)
{
    *o = (struct other){.n = n, .doc = doc->row.number, .entries = MANY};
    on_counted(ERR_OK, o);
}

static void fill(struct live_node *n, struct doc *doc)
{
    static struct doc_write writes[FEW];
    static char keys[FEW][16];

    for (unsigned at = 0; at < MANY; at += FEW) {
        for (unsigned i = 0; i < FEW; i++) {
            snprintf(keys[i], sizeof keys[i], "k/%05u", at + i);
            writes[i] = (struct doc_write){.key = slice_of(keys[i]),
                                           .bytes = slice_of("v")};
        }
        CHECK_OK(live_write(n, doc, writes, FEW));
    }
}

TEST(clearing, others_have_their_turn_while_thousands_go)
{
    struct doc_write gone = {.key = {(const uint8_t *)"k/", 2},
                             .content = DOC_NOTHING,
                             .may_remove = true};
    struct other at_a, at_b;
    struct live_node a, b;
    struct doc *x, *y;
    struct world w;

    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    fill(&a, x);
    y = live_give(&b, x, true);
    RUN_UNTIL(w.loop, live_same(&a, x, &b, y));

    watch(&at_a, &a, x);
    watch(&at_b, &b, y);
    CHECK_OK(live_write(&a, x, &gone, 1));
    RUN_UNTIL(w.loop, at_a.is_over && at_b.is_over);
    CHECK(at_a.saw_some && at_b.saw_some);
    RUN_UNTIL(w.loop, live_same(&a, x, &b, y));
    CHECK_EQ_U64(live_sum(&a, x).tombstones, MANY);
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

/* Stock iroh deletes a prefix with a single tombstone. */
static enum err put_prefix_tombstone(struct db *db, void *arg)
{
    const struct doc *doc = arg;
    struct doc_entry e = {.key = slice_of("k/"), .hash = HASH_EMPTY};
    const struct key *author = keyring_default(&doc->docs->keys);

    CHECK_OK(doc_head(db, doc->row.number, &author->id, &e.timestamp));
    e.timestamp++;
    CHECK_OK(entry_sign(&e, &doc->key, author));
    return doc_put(db, doc->row.number, &e, true, &(struct doc_put){0});
}

static void on_tombstone_stored(enum err e, void *doc)
{
    CHECK_OK(e);
    live_sync(doc);
}

TEST(clearing, others_have_their_turn_while_one_tombstone_removes_thousands)
{
    struct live_node a, b;
    struct other at_b;
    struct doc *x, *y;
    struct world w;

    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    fill(&a, x);
    y = live_give(&b, x, true);
    RUN_UNTIL(w.loop, live_same(&a, x, &b, y));

    watch(&at_b, &b, y);
    store_step(a.store, STORE_WRITE, put_prefix_tombstone, on_tombstone_stored,
               x);
    RUN_UNTIL(w.loop, at_b.is_over);
    CHECK(at_b.saw_some);
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

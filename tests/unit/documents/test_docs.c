/* The engine, with one node and with several. */
#include "live_nodes.h"

#include <sys/stat.h>
#include <unistd.h>

#include "documents/documents_int.h"
#include "documents/live.h"
#include "store/doc_refs.h"
#include "store/remove.h"
#include "transfers/smalls.h"

TEST(docs, the_same_name_is_the_same_document)
{
    struct world w;
    struct live_node n;
    struct answer a, b;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    a = live_create(&n, "settings");
    CHECK(a.e == ERR_OK && a.is_new);
    live_put_text(&n, a.doc, "k", "v");
    b = live_create(&n, "settings");
    CHECK(b.e == ERR_OK && !b.is_new && b.doc == a.doc);
    CHECK(live_has(&n, b.doc, "k", "v"));
    CHECK(docs_find(n.docs, "settings") == a.doc);
    CHECK(docs_find(n.docs, "other") == NULL);
    live_node_close(&n);
    world_close(&w);
}

static void on_empty_page(enum err e, const struct doc_page *page, void *arg)
{
    CHECK(page->len == 0 && !page->more);
    on_err(e, arg);
}

TEST(docs, an_abandoned_scan_stops)
{
    enum { BATCH = 500, BATCHES = 9 }; /* more than one step reads */
    static struct doc_write writes[BATCH];
    uint32_t keys[BATCH];
    struct doc_write first;
    struct live_node n;
    struct world w;
    struct doc *doc;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    doc = live_create(&n, "large").doc;
    first = live_put_text(&n, doc, "first", "v");
    for (uint32_t i = 0; i < BATCH * BATCHES; i++) {
        keys[i % BATCH] = i;
        writes[i % BATCH] = (struct doc_write){
            .key = {(const uint8_t *)&keys[i % BATCH], sizeof *keys},
            .content = DOC_HELD,
            .hash = first.hash,
            .size = 1};
        if ((i + 1) % BATCH == 0)
            CHECK_OK(live_write(&n, doc, writes, BATCH));
    }
    for (int i = 0; i < 2; i++) {
        atomic_bool is_abandoned = i == 1;
        struct doc_find f = {
            .since = INT64_MAX, .limit = 1, .is_abandoned = &is_abandoned};
        struct answer a = {0};

        doc_find(doc, &f, on_empty_page, &a);
        RUN_UNTIL(w.loop, a.is_there);
        CHECK_EQ_U64(a.e, i == 1 ? ERR_CANCELLED : ERR_OK);
    }
    live_node_close(&n);
    world_close(&w);
}

TEST(docs, two_calls_at_once_with_one_name_make_one_document)
{
    struct answer a = {0}, b = {0};
    struct world w;
    struct live_node n;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    docs_create(n.docs, "x", on_doc, &a);
    docs_create(n.docs, "x", on_doc, &b);
    RUN_UNTIL(w.loop, a.is_there && b.is_there);
    CHECK(a.e == ERR_OK && b.e == ERR_OK);
    CHECK(a.doc == b.doc && a.is_new && !b.is_new);
    live_node_close(&n);
    world_close(&w);
}

TEST(docs, names_that_could_be_something_else_are_refused)
{
    static const char *const bad[] = {
        "a/b", "a\nb",
        "ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6"};
    struct world w;
    struct live_node n;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct answer a = live_create(&n, bad[i]);

        CHECK_ERR(a.e, ERR_INVALID);
        CHECK(a.text[0] != '\0');
    }
    live_node_close(&n);
    world_close(&w);
}

TEST(docs, all_is_there_after_a_restart_and_secrets_are_its_owners_only)
{
    struct world w;
    struct live_node n;
    struct doc_info info;
    struct node_id author, again;
    struct stat st;
    struct doc *doc;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    doc = live_create(&n, "settings").doc;
    live_put_text(&n, doc, "k", "v");
    docs_default_author(n.docs, &author);
    live_node_close(&n);

    CHECK(stat(n.keys, &st) == 0 && (st.st_mode & 0777) == 0700);
    live_node_start(&n);
    doc = docs_find(n.docs, "settings");
    CHECK(doc != NULL);
    doc_get_info(doc, &info);
    CHECK(info.may_write && !info.is_shared);
    CHECK(live_has(&n, doc, "k", "v"));
    docs_default_author(n.docs, &again);
    CHECK(node_id_equal(&author, &again));
    live_put_text(&n, doc, "k", "w");
    CHECK(live_has(&n, doc, "k", "w"));
    live_node_close(&n);
    world_close(&w);
}

TEST(docs, a_deleted_document_is_gone_also_after_a_restart)
{
    struct answer a = {0};
    struct world w;
    struct live_node n;
    struct doc *doc;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    doc = live_create(&n, "x").doc;
    live_put_text(&n, doc, "k", "v");
    docs_delete(n.docs, doc, on_err, &a);
    CHECK(docs_find(n.docs, "x") == NULL);
    RUN_UNTIL(w.loop, a.is_there);
    CHECK_OK(a.e);
    live_node_close(&n);
    live_node_start(&n);
    CHECK(docs_find(n.docs, "x") == NULL);
    a = live_create(&n, "x");
    CHECK(a.is_new && live_has(&n, a.doc, "k", NULL));
    live_node_close(&n);
    world_close(&w);
}

TEST(docs, those_of_the_cluster_are_there_and_stay)
{
    struct answer a = {0};
    struct world w;
    struct live_node n;
    struct doc_info info;
    struct doc *doc;

    world_open(&w);
    live_node_open(&n, &w, 1, "sesame");
    doc = docs_find(n.docs, "metadata");
    CHECK(doc != NULL);
    doc_get_info(doc, &info);
    CHECK(info.is_shared && info.may_write);
    docs_delete(n.docs, doc, on_err, &a);
    RUN_UNTIL(w.loop, a.is_there);
    CHECK_ERR(a.e, ERR_CONFLICT);
    live_put_text(&n, doc, "k", "v");
    live_node_close(&n);

    /* Another secret, another document; nothing of the former is lost. */
    n.secret = "other";
    live_node_start(&n);
    CHECK(live_has(&n, docs_find(n.docs, "metadata"), "k", NULL));
    {
        size_t it = 0;
        bool is_kept = false;

        while ((doc = docs_next(n.docs, &it)) != NULL)
            is_kept |= live_has(&n, doc, "k", "v");
        CHECK(is_kept);
    }
    live_node_close(&n);
    world_close(&w);
}

TEST(docs, one_that_gives_way_leaves_a_name_to_its_user)
{
    struct world w;
    struct live_node n;
    struct doc_info info;
    struct doc *doc;
    struct node_id id;

    world_open(&w);
    live_node_init(&n, &w, 1, "sesame");
    n.shared_len = 1; /* an older version, which knows no catalogue */
    live_node_start(&n);
    doc = live_create(&n, "catalogue").doc;
    live_put_text(&n, doc, "k", "mine");
    live_node_close(&n);

    n.shared_len = 2;
    for (int start = 0; start < 2; start++) {
        live_node_start(&n);
        CHECK(live_has(&n, docs_find(n.docs, "catalogue"), "k", "mine"));
        doc = docs_shared(n.docs, "catalogue");
        CHECK(doc != NULL && doc != docs_find(n.docs, "catalogue"));
        doc_get_info(doc, &info);
        CHECK(info.is_shared && info.may_write);
        CHECK(start == 0 || node_id_equal(&id, &info.id));
        id = info.id;
        live_node_close(&n);
    }
    world_close(&w);
}

/* ---- values that are files ----------------------------------------------*/

struct added {
    bool is_there;
    struct store_added what;
};

static void on_added(enum err e, const struct store_added *what, void *arg)
{
    CHECK_OK(e);
    *(struct added *)arg = (struct added){true, *what};
}

/* As a large value comes over HTTP. */
static enum err put_large(struct live_node *n, struct doc *doc, const char *key,
                          uint8_t fill, enum doc_if only_if, struct hash *out)
{
    static uint8_t bytes[40000];
    struct doc_write w = {
        .key = slice_of(key), .content = DOC_HELD, .only_if = only_if};
    struct added a = {0};
    struct store_add *add;

    memset(bytes, fill, sizeof bytes);
    CHECK_OK(store_add_begin(n->store, &add));
    store_add_for_docs(add);
    CHECK_OK(store_add_write(add, bytes, sizeof bytes));
    store_add_finish(add, NULL, NULL, on_added, &a);
    RUN_UNTIL(n->world->loop, a.is_there);
    *out = w.hash = a.what.hash;
    w.size = a.what.size;
    CHECK_OK(live_write(n, doc, &w, 1));
    return w.err;
}

static void on_stat(enum err e, const struct store_item *items, size_t len,
                    bool more, void *arg)
{
    *(enum err *)arg = e;
}

static bool is_held(struct live_node *n, const struct hash *h)
{
    enum err e = ERR_COUNT;

    store_stat(n->store, h, on_stat, &e);
    RUN_UNTIL(n->world->loop, e != ERR_COUNT);
    return e == ERR_OK;
}

/* The store asks for the hold of each blob that it tries to remove. */
struct removal_probe {
    const struct hash *hash;
    enum store_hold hold;
    bool was_asked;
};

static enum store_hold find_hold(const struct hash *h, void *arg)
{
    struct removal_probe *p = arg;

    if (!hash_equal(h, p->hash))
        return STORE_UNHELD;
    p->was_asked = true;
    return p->hold;
}

static void await_removal_attempt(struct live_node *n, const struct hash *h,
                                  enum store_hold hold)
{
    struct removal_probe p = {h, hold, false};

    store_set_holds(n->store, find_hold, &p);
    RUN_UNTIL(n->world->loop, p.was_asked && !fade_is_running(n->store));
    store_set_holds(n->store, NULL, NULL);
}

TEST(docs, a_replaced_value_stays_for_a_pending_write_of_the_same_bytes)
{
    struct doc_write copy = {
        .key = slice_of("copy"), .content = DOC_HELD, .size = 40000};
    struct answer a = {0};
    struct doc *doc, *slow;
    struct hash other;
    struct world w;
    struct live_node n;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    doc = live_create(&n, "x").doc;
    slow = live_create(&n, "slow").doc;
    CHECK_OK(put_large(&n, doc, "k", 1, DOC_IF_ANY, &copy.hash));
    slow->writer.is_renewing = true; /* delays its writes */
    doc_write(slow, NULL, &copy, 1, on_err, &a);
    CHECK_OK(put_large(&n, doc, "k", 2, DOC_IF_ANY, &other));
    await_removal_attempt(&n, &copy.hash, STORE_UNHELD);
    writer_renewed(slow, NULL);
    RUN_UNTIL(w.loop, a.is_there);
    CHECK_OK(copy.err);
    CHECK(is_held(&n, &copy.hash));
    live_node_close(&n);
    world_close(&w);
}

TEST(docs, a_large_value_goes_with_the_entry_that_named_it)
{
    struct hash first, second, refused;
    struct world w;
    struct live_node n;
    struct doc *doc;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    doc = live_create(&n, "x").doc;
    CHECK_OK(put_large(&n, doc, "k", 1, DOC_IF_ANY, &first));
    CHECK(is_held(&n, &first));
    CHECK_OK(put_large(&n, doc, "k", 2, DOC_IF_ANY, &second));
    RUN_UNTIL(w.loop, !is_held(&n, &first));
    CHECK_ERR(put_large(&n, doc, "k", 3, DOC_IF_ABSENT, &refused),
              ERR_MISMATCH);
    RUN_UNTIL(w.loop, !is_held(&n, &refused));
    CHECK(is_held(&n, &second));
    live_node_close(&n);
    world_close(&w);
}

static void count_decision(void *arg)
{
    ++*(unsigned *)arg;
}

TEST(docs, a_replaced_value_is_pending_until_it_is_removed)
{
    struct hash busy, second, third;
    struct removal_probe probe = {&busy, STORE_HOLDS_UNKNOWN, false};
    unsigned decisions = 0;
    struct live_node n;
    struct world w;
    struct doc *doc;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    store_on_decided(n.store, count_decision, &decisions);
    doc = live_create(&n, "x").doc;
    CHECK_OK(put_large(&n, doc, "k", 1, DOC_IF_ANY, &busy));
    /* The store may attempt the removal several times, so the blob stays busy until the end. */
    store_set_holds(n.store, find_hold, &probe);
    CHECK_OK(put_large(&n, doc, "k", 2, DOC_IF_ANY, &second));
    RUN_UNTIL(w.loop, probe.was_asked && !fade_is_running(n.store));
    CHECK(is_held(&n, &busy) && store_is_removal_pending(n.store, &busy));

    /* A later removal neither waits for the retry of that one, nor ends its state. */
    decisions = 0;
    CHECK_OK(put_large(&n, doc, "k", 3, DOC_IF_ANY, &third));
    RUN_UNTIL(w.loop, !store_is_removal_pending(n.store, &second));
    CHECK(!is_held(&n, &second) && decisions > 0);
    CHECK(!store_is_removal_pending(n.store, &third));
    CHECK(is_held(&n, &busy) && store_is_removal_pending(n.store, &busy));
    live_node_close(&n);
    world_close(&w);
}

/* ---- several ------------------------------------------------------------*/

TEST(docs, what_one_writes_the_other_reads_and_the_other_way_round)
{
    struct world w;
    struct live_node a, b;
    struct doc *x, *y;

    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    live_put_text(&a, x, "before", "1");
    y = live_give(&b, x, true);
    RUN_UNTIL(w.loop, live_has(&b, y, "before", "1"));
    RUN_UNTIL(w.loop,
              a.news[DOC_NEIGHBOR_UP] > 0 && b.news[DOC_NEIGHBOR_UP] > 0);
    live_put_text(&a, x, "live", "2");
    RUN_UNTIL(w.loop, live_has(&b, y, "live", "2"));
    live_put_text(&b, y, "back", "3");
    RUN_UNTIL(w.loop, live_has(&a, x, "back", "3"));
    live_put_text(&b, y, "live", NULL);
    RUN_UNTIL(w.loop, live_has(&a, x, "live", NULL));
    CHECK(live_same(&a, x, &b, y));
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

static uint64_t fetched(const struct live_node *n)
{
    struct smalls_stats st;

    smalls_get_stats(n->transfers, &st);
    return st.fetched;
}

/* Is there a value that `b` gets without asking for it? A sync that happens to run
 * may be faster with its entry alone. */
static bool comes_along(struct live_node *a, struct doc *x, struct live_node *b,
                        struct doc *y, const char *value)
{
    bool has_come = false;

    for (char key[] = "a"; key[0] <= 'j' && !has_come; key[0]++) {
        uint64_t before = fetched(b);

        live_put_text(a, x, key, value);
        RUN_UNTIL(a->world->loop, live_has(b, y, key, value));
        has_come = fetched(b) == before;
    }
    return has_come;
}

TEST(docs, a_short_value_comes_with_its_entry_and_a_longer_one_is_fetched)
{
    char longer[LIVE_CONTENT_MAX + 2] = {0};
    struct live_node a, b;
    struct doc *x, *y;
    struct world w;

    memset(longer, 'x', sizeof longer - 1);
    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    y = live_give(&b, x, true);
    RUN_UNTIL(w.loop,
              a.news[DOC_NEIGHBOR_UP] > 0 && b.news[DOC_NEIGHBOR_UP] > 0);
    CHECK(comes_along(&a, x, &b, y, "short"));
    /* The store has it before the loop is told. */
    RUN_UNTIL(w.loop, b.news[DOC_CONTENT_READY] > 0);
    live_put_text(&a, x, "longer", longer);
    RUN_UNTIL(w.loop, live_has(&b, y, "longer", longer));
    RUN_UNTIL(w.loop, fetched(&b) > 0);
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

TEST(docs, who_may_only_read_cannot_write)
{
    struct doc_write put = {
        .key = slice_of("k"), .content = DOC_BYTES, .bytes = slice_of("v")};
    struct world w;
    struct live_node a, b;
    struct doc *x, *y;
    char *ticket;

    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    live_put_text(&a, x, "k", "1");
    y = live_give(&b, x, false);
    CHECK_ERR(live_write(&b, y, &put, 1), ERR_ACCESS);
    CHECK_ERR(doc_share(y, true, NODE_ADDR_0_35, &ticket, NULL), ERR_ACCESS);
    RUN_UNTIL(w.loop, live_has(&b, y, "k", "1"));
    /* A better ticket makes a writer of it. */
    CHECK(live_give(&b, x, true) == y);
    CHECK_OK(live_write(&b, y, &put, 1));
    RUN_UNTIL(w.loop, live_has(&a, x, "k", "v"));
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

TEST(docs, what_was_written_apart_is_merged_when_both_are_back)
{
    struct world w;
    struct live_node a, b;
    struct doc *x, *y;

    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    y = live_give(&b, x, true);
    RUN_UNTIL(w.loop, b.news[DOC_NEIGHBOR_UP] > 0);
    live_node_cut(&b);
    for (int i = 0; i < 200; i++) {
        char key[16];

        snprintf(key, sizeof key, "a%03d", i);
        live_put_text(&a, x, key, key);
        key[0] = 'b';
        live_put_text(&b, y, key, key);
    }
    live_put_text(&a, x, "both", "a");
    live_put_text(&b, y, "both", "b");
    live_node_listen(&b);
    RUN_UNTIL(w.loop, live_same(&a, x, &b, y));
    CHECK_EQ_U64(live_sum(&a, x).entries, 402);
    RUN_UNTIL(w.loop,
              live_has(&a, x, "both", "b") && live_has(&b, y, "both", "b"));
    RUN_UNTIL(w.loop, live_has(&a, x, "b199", "b199"));
    RUN_UNTIL(w.loop, live_has(&b, y, "a199", "a199"));
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

TEST(docs, neighbours_are_looked_at_again_after_a_deletion)
{
    struct world w;
    struct live_node a, b;
    struct doc *x, *y;
    struct doc_sync_peer had, now = {0};

    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    live_put_text(&a, x, "k", "v");
    y = live_give(&b, x, true);
    RUN_UNTIL(w.loop, a.news[DOC_NEIGHBOR_UP] > 0 && live_has(&b, y, "k", "v"));
    live_put_text(&a, x, "k", NULL);
    RUN_UNTIL(w.loop, live_has(&b, y, "k", NULL));
    CHECK_EQ_U64(doc_sync_peers(x, &had, 1), 1);
    RUN_UNTIL(w.loop, doc_sync_peers(x, &now, 1) == 1 && now.syncs > had.syncs);
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

static uint64_t missing(struct live_node *n)
{
    struct docs_stats st;

    docs_get_stats(n->docs, &st);
    return st.contents_missing;
}

/* Nobody has the first content, nor will anybody. */
TEST(docs, what_was_overwritten_before_it_came_is_not_missing)
{
    struct doc_write lost = {.key = slice_of("k"),
                             .content = DOC_HELD,
                             .hash = {{1, 2, 3}},
                             .size = 100};
    struct live_node a, b;
    struct doc *x, *y;
    struct world w;

    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    CHECK_OK(live_write(&a, x, &lost, 1));
    y = live_give(&b, x, true);
    RUN_UNTIL(w.loop, missing(&b) == 1);
    live_put_text(&a, x, "k", "v");
    RUN_UNTIL(w.loop, live_has(&b, y, "k", "v") && missing(&b) == 0);
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

TEST(docs, members_of_a_cluster_share_its_documents_and_strangers_do_not)
{
    struct world w;
    struct live_node a, b, c;

    world_open(&w);
    live_node_open(&a, &w, 1, "ours");
    live_node_open(&b, &w, 2, "ours");
    live_node_open(&c, &w, 3, "theirs");
    live_put_text(&a, docs_find(a.docs, "metadata"), "k", "v");
    docs_member(a.docs, &b.at, true);
    docs_member(b.docs, &a.at, true);
    RUN_UNTIL(w.loop, live_has(&b, docs_find(b.docs, "metadata"), "k", "v"));
    CHECK(docs_find(c.docs, "metadata") != NULL);
    CHECK(live_has(&c, docs_find(c.docs, "metadata"), "k", NULL));
    live_node_close(&a);
    live_node_close(&b);
    live_node_close(&c);
    world_close(&w);
}

/* ---- syncs that bring nothing -------------------------------------------*/

static struct doc_sync_peer synced_with(const struct doc *doc)
{
    struct doc_sync_peer p = {0};

    CHECK_EQ_U64(doc_sync_peers(doc, &p, 1), 1);
    return p;
}

/* Told of news that it does not have: is there a sync? */
static bool is_believed(struct live_node *n, struct doc *doc,
                        const struct node_id *peer)
{
    RUN_UNTIL(n->world->loop, !synced_with(doc).is_syncing);
    partners_may_have_news(doc, peer);
    return synced_with(doc).is_syncing;
}

TEST(docs, a_peer_that_always_says_it_has_news_is_believed_ever_less)
{
    struct live_node a, b;
    struct doc *x, *y;
    struct world w;
    size_t syncs = 0;
    uint64_t before;

    world_open(&w);
    live_node_open(&a, &w, 1, "");
    live_node_open(&b, &w, 2, "");
    x = live_create(&a, "x").doc;
    live_put_text(&a, x, "k", "v");
    y = live_give(&b, x, true);
    RUN_UNTIL(w.loop, live_has(&b, y, "k", "v"));
    while (is_believed(&b, y, &a.key.id))
        CHECK(++syncs < 20);
    CHECK(syncs >= 2);
    /* What is written here may be news to the peer; what it may have had is
     * looked for later. */
    live_put_text(&b, y, "l", "w");
    CHECK(is_believed(&b, y, &a.key.id));
    while (is_believed(&b, y, &a.key.id))
        CHECK(++syncs < 40);
    before = synced_with(y).syncs;
    RUN_UNTIL(w.loop, synced_with(y).syncs > before);
    live_node_close(&a);
    live_node_close(&b);
    world_close(&w);
}

TEST(docs, the_node_of_a_ticket_displaces_no_saved_peer)
{
    struct doc_peer rows[DOC_PEERS] = {
        {.id = {{1}}, .addrs = "guest 192.0.2.1:1", .used_ms = 7}};
    struct node_addr node;
    struct addr moved;
    size_t len = 1;

    node_addr_init(&node, &rows[0].id);
    CHECK_OK(addr_parse("192.0.2.2:2", &moved, NULL));
    CHECK_OK(node_addr_add(&node, &moved));
    CHECK(partner_rows_add_origin(rows, &len, &node) == &rows[0]);
    CHECK(len == 1 && rows[0].used_ms == 7 && partner_row_is_origin(&rows[0]));
    CHECK(strcmp(rows[0].addrs, "192.0.2.1:1 192.0.2.2:2") == 0);
    for (size_t i = 1; i < DOC_PEERS; i++) {
        node.id.b[0]++;
        CHECK(partner_rows_add_origin(rows, &len, &node) == &rows[i]);
        CHECK(rows[i].used_ms == 0);
    }
    node.id.b[0]++;
    CHECK(partner_rows_add_origin(rows, &len, &node) == NULL);
    CHECK(len == DOC_PEERS);
}

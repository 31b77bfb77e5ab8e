/* Nodes whose clocks differ, or were wrong for a moment. */
#include "live_nodes.h"

#include "documents/documents_int.h"

#define SECOND INT64_C(1000000)
#define MINUTE (60 * SECOND)
#define YEAR (365 * 24 * 60 * MINUTE)

struct pair {
    struct world w;
    struct live_node a, b;
    struct doc *x, *y; /* the same document at a and at b */
};

static void open_pair(struct pair *p)
{
    world_open(&p->w);
    live_node_open(&p->a, &p->w, 1, "");
    live_node_open(&p->b, &p->w, 2, "");
    p->x = live_create(&p->a, "x").doc;
    p->y = live_give(&p->b, p->x, true);
    RUN_UNTIL(p->w.loop, p->x->partners.by_id.len > 0 &&
                             gossip_neighbors(p->x->live.topic, NULL, 0) > 0);
}

static void close_pair(struct pair *p)
{
    live_node_close(&p->a);
    live_node_close(&p->b);
    world_close(&p->w);
}

static void check_sound(struct live_node *n, struct doc *doc);

static void both_have(struct pair *p, const char *key, const char *value)
{
    RUN_UNTIL(p->w.loop, live_has(&p->a, p->x, key, value) &&
                             live_has(&p->b, p->y, key, value));
    check_sound(&p->a, p->x);
    check_sound(&p->b, p->y);
}

static enum err check_step(struct db *db, void *arg)
{
    struct errmsg em = {0};
    enum err e = doc_check(db, *(int64_t *)arg, &em);

    if (e != ERR_OK)
        test_fail(__FILE__, __LINE__, "%s", em.text);
    return e;
}

/* Sums, heads and references agree with the entries. */
static void check_sound(struct live_node *n, struct doc *doc)
{
    struct answer a = {0};

    store_step(n->store, STORE_READ, check_step, on_err, &a);
    RUN_UNTIL(n->world->loop, a.is_there);
    CHECK_OK(a.e);
}

static enum err put(struct live_node *n, struct doc *doc, const char *key,
                    const char *value)
{
    struct doc_write w = {.key = slice_of(key), .bytes = slice_of(value)};

    CHECK_OK(live_write(n, doc, &w, 1));
    return w.err;
}

TEST(dates, what_was_seen_is_replaced_though_the_clock_is_behind)
{
    struct doc_write w = {
        .key = slice_of("k"), .bytes = slice_of("3"), .only_if = DOC_IF_MATCH};
    struct value seen;
    struct pair p;

    open_pair(&p);
    p.a.ahead_us = 2 * SECOND;
    CHECK_OK(put(&p.a, p.x, "k", "1"));
    both_have(&p, "k", "1");
    CHECK_OK(put(&p.b, p.y, "k", "2"));
    both_have(&p, "k", "2");

    CHECK_OK(put(&p.a, p.x, "k", "1"));
    both_have(&p, "k", "1");
    seen = live_value(&p.b, p.y, "k");
    w.version = (struct doc_etag){seen.hash, seen.timestamp};
    CHECK_OK(live_write(&p.b, p.y, &w, 1));
    CHECK_OK(w.err);
    both_have(&p, "k", "3");

    CHECK_OK(put(&p.a, p.x, "k", "1"));
    both_have(&p, "k", "1");
    live_put_text(&p.b, p.y, "k", NULL);
    both_have(&p, "k", NULL);
    /* A deletion is replaced as well. */
    CHECK_OK(put(&p.b, p.y, "k", "4"));
    both_have(&p, "k", "4");
    close_pair(&p);
}

TEST(dates, a_clock_that_was_ahead_for_a_moment_does_no_harm)
{
    struct pair p;

    open_pair(&p);
    CHECK_OK(put(&p.a, p.x, "k", "1"));
    both_have(&p, "k", "1");
    p.a.ahead_us = YEAR;
    CHECK_OK(put(&p.a, p.x, "k", "2"));
    CHECK_OK(put(&p.a, p.x, "k/1", "2"));
    CHECK_OK(put(&p.a, p.x, "other", "2"));
    p.a.ahead_us = 0;
    /* Nothing needs to be written for it. */
    both_have(&p, "k", "2");
    both_have(&p, "k/1", "2");
    both_have(&p, "other", "2");
    CHECK_OK(put(&p.a, p.x, "k", "3"));
    CHECK_OK(put(&p.a, p.x, "new", "3"));
    both_have(&p, "k", "3");
    both_have(&p, "new", "3");
    CHECK_OK(put(&p.b, p.y, "k", "4"));
    both_have(&p, "k", "4");
    CHECK(live_same(&p.a, p.x, &p.b, p.y));
    close_pair(&p);
}

TEST(dates, a_deletion_by_a_clock_that_was_ahead_stays_one)
{
    struct pair p;

    open_pair(&p);
    CHECK_OK(put(&p.a, p.x, "k", "1"));
    both_have(&p, "k", "1");
    p.a.ahead_us = YEAR;
    live_put_text(&p.a, p.x, "k", NULL);
    p.a.ahead_us = 0;
    both_have(&p, "k", NULL);
    close_pair(&p);
}

TEST(dates, all_clocks_were_ahead_and_are_right_again)
{
    struct pair p;

    open_pair(&p);
    p.a.ahead_us = p.b.ahead_us = YEAR;
    CHECK_OK(put(&p.a, p.x, "k", "1"));
    CHECK_OK(put(&p.b, p.y, "l", "1"));
    both_have(&p, "k", "1");
    both_have(&p, "l", "1");
    p.a.ahead_us = p.b.ahead_us = 0;
    RUN_UNTIL(p.w.loop, live_value(&p.a, p.x, "l").timestamp <
                                live_clock(&p.a) + (uint64_t)SECOND &&
                            live_value(&p.b, p.y, "k").timestamp <
                                live_clock(&p.b) + (uint64_t)SECOND);
    CHECK_OK(put(&p.b, p.y, "k", "2"));
    CHECK_OK(put(&p.a, p.x, "l", "2"));
    both_have(&p, "k", "2");
    both_have(&p, "l", "2");
    close_pair(&p);
}

TEST(dates, a_lead_of_minutes_does_not_hold_up_other_keys)
{
    struct value v;
    struct pair p;

    open_pair(&p);
    p.a.ahead_us = 5 * MINUTE;
    CHECK_OK(put(&p.a, p.x, "k", "1"));
    both_have(&p, "k", "1");
    p.a.ahead_us = 0;
    CHECK_OK(put(&p.a, p.x, "l", "1"));
    v = live_value(&p.a, p.x, "l");
    CHECK(v.timestamp < live_clock(&p.a) + (uint64_t)SECOND);
    both_have(&p, "l", "1");
    /* Others have that value with that date. */
    CHECK_OK(put(&p.a, p.x, "k", "2"));
    v = live_value(&p.a, p.x, "k");
    CHECK(v.timestamp > live_clock(&p.a) + (uint64_t)(4 * MINUTE));
    both_have(&p, "k", "2");
    close_pair(&p);
}

/* It may be our clock that is wrong, and then their value is the newer one. */
TEST(dates, what_is_from_the_future_cannot_be_replaced)
{
    struct pair p;

    open_pair(&p);
    CHECK_OK(put(&p.a, p.x, "k", "1"));
    both_have(&p, "k", "1");
    p.b.ahead_us = -YEAR;
    CHECK_ERR(put(&p.b, p.y, "k", "2"), ERR_CLOCK);
    CHECK_OK(put(&p.b, p.y, "l", "2"));
    p.b.ahead_us = 0;
    CHECK_OK(put(&p.b, p.y, "k", "2"));
    both_have(&p, "k", "2");
    close_pair(&p);
}

static bool says(const struct doc *doc, const char *text)
{
    struct doc_sync_peer peers[2];
    size_t len = doc_sync_peers(doc, peers, 2);

    return len == 1 && strstr(peers[0].error, text) != NULL;
}

TEST(dates, both_sides_say_that_their_clocks_differ)
{
    struct pair p;

    open_pair(&p);
    p.a.ahead_us = 120 * MINUTE;
    CHECK_OK(put(&p.a, p.x, "k", "1"));
    CHECK_OK(put(&p.b, p.y, "l", "1"));
    RUN_UNTIL(p.w.loop, says(p.x, "ahead of another node's") &&
                            says(p.y, "dated in the future"));
    close_pair(&p);
}

/* Found at the next start: here nobody else has it, so nothing is in doubt. */
TEST(dates, a_node_that_stopped_ahead_starts_right)
{
    struct live_node n;
    struct doc *doc;
    struct world w;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    doc = live_create(&n, "x").doc;
    n.ahead_us = YEAR;
    CHECK_OK(put(&n, doc, "k", "1"));
    live_node_close(&n);
    n.ahead_us = 0;
    live_node_start(&n);
    doc = docs_find(n.docs, "x");
    CHECK(live_has(&n, doc, "k", "1"));
    CHECK_OK(put(&n, doc, "k", "2"));
    CHECK(live_has(&n, doc, "k", "2"));
    CHECK(live_value(&n, doc, "k").timestamp <
          live_clock(&n) + (uint64_t)SECOND);
    check_sound(&n, doc);
    live_node_close(&n);
    world_close(&w);
}

/* ---- keys that begin others ----------------------------------------------*/

static void import(struct pair *p, const char *value)
{
    static const char *const keys[] = {"log", "log/file", "log/file/size",
                                       "log/level", "logs"};

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        CHECK_OK(put(&p->a, p->x, keys[i], value));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        both_have(p, keys[i], value);
}

TEST(dates, what_could_be_written_can_be_changed)
{
    struct pair p;

    open_pair(&p);
    import(&p, "1");
    import(&p, "1");
    import(&p, "2");
    /* Another author's later value is not brought back. */
    CHECK_OK(put(&p.b, p.y, "log/level", "3"));
    both_have(&p, "log/level", "3");
    CHECK_OK(put(&p.a, p.x, "log", "4"));
    both_have(&p, "log", "4");
    both_have(&p, "log/level", "3");
    both_have(&p, "log/file/size", "2");
    both_have(&p, "log/file", "2");
    CHECK_OK(put(&p.a, p.x, "lo", "1"));
    both_have(&p, "lo", "1");
    both_have(&p, "log", "4");
    close_pair(&p);
}

/* A deletion hides what another author wrote, also behind a shorter key. */
TEST(dates, what_was_deleted_stays_deleted_when_a_shorter_key_changes)
{
    struct pair p;

    open_pair(&p);
    CHECK_OK(put(&p.a, p.x, "log", "1"));
    both_have(&p, "log", "1");
    CHECK_OK(put(&p.b, p.y, "log/level", "1"));
    both_have(&p, "log/level", "1");
    live_put_text(&p.a, p.x, "log/level", NULL);
    both_have(&p, "log/level", NULL);
    CHECK_OK(put(&p.a, p.x, "log", "2"));
    both_have(&p, "log", "2");
    both_have(&p, "log/level", NULL);
    close_pair(&p);
}

TEST(dates, entries_of_auxiliary_authors_are_renewed_in_order)
{
    struct pair p;

    open_pair(&p);
    p.a.ahead_us = YEAR;
    CHECK_OK(put(&p.a, p.x, "k", "1"));
    CHECK_OK(put(&p.a, p.x, "k12", "1"));
    CHECK_OK(put(&p.a, p.x, "k", "2"));
    CHECK_OK(put(&p.a, p.x, "k1", "1"));
    CHECK_OK(put(&p.a, p.x, "k", "3"));
    p.a.ahead_us = 0;
    both_have(&p, "k", "3");
    both_have(&p, "k1", "1");
    both_have(&p, "k12", "1");
    close_pair(&p);
}

TEST(dates, a_prefix_deletion_covers_values_of_a_clock_that_is_ahead)
{
    struct doc_write w = {
        .key = slice_of("k"), .content = DOC_NOTHING, .may_remove = true};
    struct pair p;

    open_pair(&p);
    p.b.ahead_us = 2 * MINUTE;
    CHECK_OK(put(&p.a, p.x, "k12", "1"));
    CHECK_OK(put(&p.b, p.y, "k1", "1"));
    both_have(&p, "k1", "1");
    both_have(&p, "k12", "1");
    CHECK_OK(live_write(&p.a, p.x, &w, 1));
    CHECK_OK(w.err);
    both_have(&p, "k1", NULL);
    both_have(&p, "k12", NULL);
    close_pair(&p);
}

/* The deletion takes several steps at the store. */
TEST(dates, a_write_waits_for_an_earlier_deletion_of_a_thousand_keys)
{
    enum { MANY = 1000 };
    static struct doc_write writes[MANY + 1];
    static char keys[MANY + 1][8];
    struct answer first = {0}, second = {0};
    struct doc_write again = {.key = slice_of("n500"), .bytes = slice_of("3")};
    struct live_node n;
    struct doc *doc;
    struct world w;

    world_open(&w);
    live_node_open(&n, &w, 1, "");
    doc = live_create(&n, "x").doc;
    for (unsigned i = 0; i <= MANY; i++) {
        snprintf(keys[i], sizeof keys[i], i == 0 ? "n" : "n%03u", i - 1);
        writes[i] = (struct doc_write){.key = slice_of(keys[i]),
                                       .bytes = slice_of("1")};
    }
    CHECK_OK(live_write(&n, doc, writes, MANY + 1));
    writes[0].bytes = slice_of("2");
    writes[0].may_remove = true;
    doc_write(doc, NULL, writes, 1, on_err, &first);
    doc_write(doc, NULL, &again, 1, on_err, &second);
    RUN_UNTIL(w.loop, first.is_there && second.is_there);
    CHECK_OK(writes[0].err);
    CHECK_OK(again.err);
    CHECK(live_has(&n, doc, "n", "2"));
    CHECK(live_has(&n, doc, "n500", "3"));
    CHECK(live_has(&n, doc, "n999", NULL));
    CHECK_EQ_U64(live_sum(&n, doc).entries, MANY + 1);
    check_sound(&n, doc);
    live_node_close(&n);
    world_close(&w);
}

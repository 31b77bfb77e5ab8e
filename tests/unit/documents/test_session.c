#include "doc_nodes.h"

static struct world world;
static struct doc_node a, b;

static void open_both(void)
{
    world_open(&world);
    node_open(&a, &world, 1);
    node_open(&b, &world, 2);
}

static void close_both(void)
{
    node_close(&a);
    node_close(&b);
    world_close(&world);
}

TEST(session, an_empty_node_gets_everything)
{
    open_both();
    node_put(&b, (struct numbers){0, 3000, 1, 1000});
    node_sync(&a, &b);
    check_fine(&a);
    check_fine(&b);
    check_same(&a, &b, 3000);
    CHECK_EQ_U64(a.result.stored, 3000);
    CHECK_EQ_U64(a.told, 3000);
    CHECK_EQ_U64(a.result.entries_rx, 3000);
    CHECK_EQ_U64(b.result.entries_tx, 3000);
    CHECK_EQ_U64(a.result.heads_len, 1);
    CHECK_EQ_U64(a.result.heads[0].timestamp, 1000);
    close_both();
}

TEST(session, equal_nodes_exchange_one_message)
{
    open_both();
    node_put(&a, (struct numbers){0, 100, 1, 1000});
    node_put(&b, (struct numbers){0, 100, 1, 1000});
    node_sync(&a, &b);
    check_fine(&a);
    check_fine(&b);
    CHECK_EQ_U64(a.result.rounds, 0);
    CHECK_EQ_U64(b.result.rounds, 1);
    CHECK_EQ_U64(a.result.entries_rx + b.result.entries_rx, 0);
    close_both();
}

TEST(session, both_get_what_the_other_has_newer)
{
    open_both();
    node_put(&a, (struct numbers){0, 1000, 2, 1000});
    node_put(&b, (struct numbers){0, 1000, 3, 2000});
    node_sync(&a, &b);
    check_fine(&a);
    check_fine(&b);
    check_same(&a, &b, 667);
    CHECK_EQ_U64(a.result.stored, 334);
    close_both();
}

TEST(session, a_refusal_says_why)
{
    static const struct {
        enum sync_refusal why;
        enum err err;
    } cases[] = {{SYNC_NOT_FOUND, ERR_NOT_FOUND},
                 {SYNC_ALREADY, ERR_BUSY},
                 {SYNC_INTERNAL, ERR_REFUSED}};

    open_both();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        b.answer = cases[i].why;
        node_sync(&a, &b);
        CHECK_ERR(a.result.err, cases[i].err);
        CHECK_EQ_U64(a.result.refusal, cases[i].why);
        CHECK(a.result.error[0] != '\0');
        CHECK_EQ_U64(b.result.refusal, cases[i].why);
    }
    close_both();
}

/* Cuts in two, compares down to one entry, and sends all in one message. */
TEST(session, a_peer_with_the_settings_of_iroh_gets_and_gives_all)
{
    open_both();
    b.cfg.split = 2;
    b.cfg.max_items = 1;
    b.cfg.max_answer = SIZE_MAX;
    node_put(&a, (struct numbers){0, 4000, 2, 1000});
    node_put(&b, (struct numbers){3000, 9000, 3, 2000});
    node_sync(&a, &b);
    check_fine(&a);
    check_fine(&b);
    check_same(&a, &b, 2000 + 2000 - 167);
    node_put(&b, (struct numbers){0, 1, 1, 3000});
    node_sync(&b, &a);
    check_fine(&b);
    check_same(&a, &b, 2000 + 2000 - 167);
    close_both();
}

/* In answers of a few entries, so that both are in the middle of much when the
 * next message comes. */
TEST(session, many_small_answers_come_to_the_same_end)
{
    open_both();
    a.cfg.max_answer = 3000;
    b.cfg.max_answer = 20000;
    node_put(&a, (struct numbers){1000, 1500, 1, 1000});
    node_put(&b, (struct numbers){0, 3000, 1, 2000});
    node_sync(&a, &b);
    check_fine(&a);
    check_fine(&b);
    check_same(&a, &b, 3000);
    CHECK_EQ_U64(a.result.stored, 3000);
    close_both();
}

TEST(session, two_syncs_that_cross_do_no_harm)
{
    open_both();
    node_put(&a, (struct numbers){0, 2000, 2, 1000});
    node_put(&b, (struct numbers){0, 2000, 3, 2000});
    node_begin(&a, &b);
    node_begin(&b, &a);
    RUN_UNTIL(world.loop, a.ended == 2 && b.ended == 2);
    check_fine(&a);
    check_fine(&b);
    check_same(&a, &b, 1333);
    close_both();
}

TEST(session, cancelling_ends_it_once_on_both_sides)
{
    open_both();
    node_put(&b, (struct numbers){0, 3000, 1, 1000});
    node_begin(&a, &b);
    RUN_UNTIL(world.loop, a.told > 0);
    session_cancel(a.session);
    session_cancel(a.session);
    RUN_UNTIL(world.loop, a.ended == 1 && b.ended == 1);
    CHECK_ERR(a.result.err, ERR_CANCELLED);
    CHECK_ERR(b.result.err, ERR_CLOSED);
    CHECK(strstr(b.result.error, "cancelled") != NULL);
    node_sync(&a, &b); /* and it goes on where it stopped */
    check_same(&a, &b, 3000);
    CHECK(a.result.stored < 3000);
    close_both();
}

static enum err put_value(struct db *db, struct doc_node *n, void *arg)
{
    struct doc_entry e = {
        .key = {(const uint8_t *)"key", 3}, .size = 5, .timestamp = 7000};
    struct doc_put put;
    enum err err;

    (void)arg;
    hash_bytes("value", 5, &e.hash);
    CHECK_OK(entry_sign(&e, &n->world->doc, &n->world->author));
    err = doc_put_content(db, &e.hash, "value", 5, false);
    return err == ERR_OK ? doc_put(db, n->doc, &e, true, &put) : err;
}

static enum content_status told_status;

static void note_status(struct session *s, const struct doc_entry *entries,
                        const struct doc_put *puts,
                        const enum content_status *status, size_t len,
                        void *arg)
{
    (void)s;
    (void)entries;
    (void)arg;
    CHECK_EQ_U64(len, 1);
    CHECK(!puts[0].has_content);
    told_status = status[0];
}

TEST(session, who_has_the_content_says_so)
{
    struct session_ops ops;

    open_both();
    ops = *a.cfg.ops;
    ops.stored = note_status;
    a.cfg.ops = &ops;
    told_status = CONTENT_MISSING;
    node_step(&b, put_value, NULL);
    node_sync(&a, &b);
    check_fine(&a);
    CHECK_EQ_U64(told_status, CONTENT_COMPLETE);
    close_both();
}

static enum err delete_doc(struct db *db, struct doc_node *n, void *arg)
{
    bool is_gone;

    (void)arg;
    return doc_delete(db, n->doc, 100, &is_gone);
}

TEST(session, a_document_that_goes_meanwhile_ends_it)
{
    open_both();
    node_put(&b, (struct numbers){0, 10, 1, 1000});
    node_step(&a, delete_doc, NULL);
    node_sync(&a, &b);
    CHECK_ERR(a.result.err, ERR_NOT_FOUND);
    CHECK(strstr(a.result.error, "store entries") != NULL);
    close_both();
}

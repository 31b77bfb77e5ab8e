/* The nodes' wall clocks are virtual, and the tests make the periodic call of fold_poll().
 * With FULL_SIZE=1, the first test deletes 1,000 keys a day instead of 100. */
#include "two_writers.h"

#define DAY (INT64_C(86400) * 1000000)
#define KEYS_MAX 2100

static void remove_prefix(const char *prefix)
{
    struct doc_write w = {
        .key = slice_of(prefix), .content = DOC_NOTHING, .may_remove = true};

    CHECK_OK(live_write(&owner.node, owner.doc, &w, 1));
    CHECK_OK(w.err);
}

/* The keys end with four or more hex digits: `first`, `first + stride`, and so on. */
static void write_keys(const char *prefix, size_t len, uint32_t first,
                       uint32_t stride)
{
    static struct doc_write writes[KEYS_MAX];
    static char keys[KEYS_MAX][32];

    for (uint32_t i = 0; i < len; i++) {
        snprintf(keys[i], sizeof keys[i], "%s%04x", prefix, first + i * stride);
        writes[i] = (struct doc_write){.key = slice_of(keys[i]),
                                       .bytes = slice_of("ok")};
    }
    CHECK_OK(live_write(&owner.node, owner.doc, writes, len));
}

static void churn(const char *prefix, size_t len)
{
    write_keys(prefix, len, 0, 1);
    remove_prefix(prefix);
}

static uint64_t count_entries(void)
{
    return live_sum(&owner.node, owner.doc).entries;
}

static void advance(int64_t us)
{
    owner.node.ahead_us += us;
    other.node.ahead_us += us;
}

/* Returns the number of the owner's entries afterwards, as does prune(). */
static uint64_t run_pass(struct copy *c)
{
    docs_check_clock(c->node.docs);
    RUN_UNTIL(world.loop, !c->doc->writer.is_renewing);
    fold_poll(c->doc);
    RUN_UNTIL(world.loop, !c->doc->folding.is_running);
    return count_entries();
}

static uint64_t prune(void)
{
    struct answer a = {0};

    docs_fold(owner.node.docs, on_err, &a);
    RUN_UNTIL(world.loop, a.is_there);
    CHECK_OK(a.e);
    return count_entries();
}

static bool has(const char *key, const char *value)
{
    return live_has(&owner.node, owner.doc, key, value);
}

TEST(fold, daily_deletions_add_at_most_ten_entries_a_day_from_the_third_week)
{
    const uint32_t half = getenv("FULL_SIZE") != NULL ? 500 : 50;
    uint64_t entries[22];

    open_owner();
    set(&owner, "status", "idle");
    for (uint32_t day = 1; day <= 21; day++) {
        const uint32_t scatter = 2654435761u;
        char prefix[16];

        /* A prefix for each day, and scattered ids, among which old and new tombstones alternate. */
        snprintf(prefix, sizeof prefix, "runs/%u/", day);
        churn(prefix, half);
        write_keys("jobs/", half, day * half * scatter, scatter);
        remove_prefix("jobs/");
        for (int i = 0; i < 4; i++) {
            advance(DAY / 4);
            entries[day] = run_pass(&owner);
        }
    }
    CHECK_EQ_U64(entries[6], 12 * half + 1);
    CHECK(entries[14] < 13 * half);
    CHECK(entries[21] <= entries[14] + 7 * 10);
    CHECK(has("status", "idle"));
    CHECK(prune() < 20);
    close_all();
}

TEST(fold, a_deletion_stays_for_seven_days_and_a_fold_reports_no_event)
{
    open_owner();
    churn("a/", 10);
    advance(6 * DAY);
    churn("a/1", 10);
    CHECK_EQ_U64(run_pass(&owner), 20);
    advance(2 * DAY);
    owner.doc->writer.is_renewing = true;
    fold_poll(owner.doc);
    CHECK(!owner.doc->folding.is_running);
    writer_renewed(owner.doc, NULL);
    CHECK_EQ_U64(run_pass(&owner), 11);
    CHECK_EQ_U64(owner.node.news[DOC_INSERT_LOCAL], 40);
    close_all();
}

TEST(fold, it_waits_for_an_absent_writer_whose_value_stays_deleted)
{
    open_owner();
    join_other();
    set(&other, "hello", "x");
    sync_both();
    live_node_cut(&other.node);
    set(&other, "a/0001", "late");
    churn("a/", 10);
    churn("b/", 10);
    for (int i = 0; i < 2; i++) {
        advance(30 * DAY);
        CHECK_EQ_U64(run_pass(&owner), 21);
        fold_note_sync(owner.doc, 0); /* with a third node */
    }
    live_node_listen(&other.node);
    sync_both();
    run_pass(&other); /* writes its checkpoint */
    sync_both();
    live_node_cut(&other.node);
    restart(&owner);
    CHECK_EQ_U64(run_pass(&owner), 23);
    fold_note_sync(owner.doc, 3600000); /* which began before the pass */
    partner_ended(partner_get(owner.doc, &other.node.key.id),
                  &(struct session_result){.refused = 1});
    CHECK_EQ_U64(run_pass(&owner), 23);
    live_node_listen(&other.node);
    RUN_UNTIL(world.loop, try_sync() && run_pass(&owner) == 14);
    sync_both();
    CHECK(has("a/0001", NULL));
    CHECK_EQ_U64(owner.node.news[DOC_INSERT_REMOTE], 2);
    close_all();
}

struct authors {
    unsigned first, len;
    uint64_t date;
};

static enum err add_authors(struct db *db, void *arg)
{
    const struct authors *a = arg;
    struct doc_entry e = {
        .key = slice_of("z"), .hash = HASH_EMPTY, .timestamp = a->date};
    struct doc_put put;

    for (unsigned i = a->first; i < a->first + a->len; i++) {
        memcpy(e.author.b, &i, sizeof i);
        hash_bytes(&i, sizeof i, &e.mark);
        CHECK_OK(doc_put(db, owner.doc->row.number, &e, true, &put));
    }
    return ERR_OK;
}

TEST(fold, it_waits_for_a_writer_that_appears_late_or_among_thousands)
{
    for (unsigned len = 1; len <= 4097; len += 4096) {
        open_owner();
        churn("a/", 10);
        advance(DAY / 2);
        run_step(&owner, add_authors,
                 &(struct authors){1, len, live_clock(&owner.node)});
        run_pass(&owner);
        fold_note_sync(owner.doc, 0);
        run_step(&owner, add_authors, &(struct authors){0, 1, 1});
        advance(8 * DAY);
        CHECK(run_pass(&owner) >= 11 + len);
        close_all();
    }
}

TEST(fold, the_first_other_writer_needs_a_new_sync)
{
    open_owner();
    churn("a/", 10);
    run_pass(&owner);
    fold_note_sync(owner.doc, 0);
    advance(8 * DAY);
    run_step(&owner, add_authors,
             &(struct authors){1, 1, live_clock(&owner.node)});
    CHECK_EQ_U64(run_pass(&owner), 11);
    fold_note_sync(owner.doc, 0);
    CHECK_EQ_U64(run_pass(&owner), 2);
    close_all();
}

TEST(fold, it_is_not_automatic_if_another_node_has_used_the_same_author)
{
    struct doc_write w = {.key = slice_of("hello"), .bytes = slice_of("x")};
    struct answer a = {0};
    struct node_id id;

    open_owner();
    join_other();
    CHECK_OK(docs_add_author(other.node.docs, owner.author.secret, &id, NULL));
    doc_write(other.doc, &id, &w, 1, on_err, &a);
    RUN_UNTIL(world.loop, a.is_there);
    sync_both();
    churn("a/", 10);
    restart(&owner);
    advance(8 * DAY);
    CHECK_EQ_U64(run_pass(&owner), 11);
    CHECK_EQ_U64(prune(), 2);
    close_all();
}

TEST(fold, live_keys_among_deleted_ones_stay)
{
    open_owner();
    set(&owner, "a", "before");
    set(&owner, "a2", "between");
    set(&owner, "b3", "after");
    churn("a1", 10);
    churn("a3", 10);
    churn("a4", 10);
    churn("b1", 10);
    churn("b2", 10);
    churn("c", 7); /* too few */
    CHECK_EQ_U64(prune(), 15);
    CHECK(has("a", "before") && has("a2", "between") && has("b3", "after"));
    close_all();
}

TEST(fold, live_keys_in_other_windows_stay)
{
    for (int is_after = 0; is_after <= 1; is_after++) {
        const char *live = is_after ? "a0z" : "a0+";

        open_owner();
        set(&owner, live, "live");
        churn("a00", 10);
        churn("a01", KEYS_MAX);
        churn("a02", 10);
        CHECK(prune() < 20);
        CHECK(has(live, "live"));
        close_all();
    }
}

TEST(fold, the_entries_of_other_authors_keep_their_tombstones)
{
    struct doc_write w = {.key = slice_of("b/0001"),
                          .bytes = slice_of("second")};
    struct answer a = {0};
    struct node_id second;

    open_owner();
    join_other();
    set(&other, "a/0001", "theirs");
    set(&other, "c/000x", "theirs");
    set(&other, "c/000x", NULL);
    sync_both();
    CHECK_OK(docs_add_author(owner.node.docs, NULL, &second, NULL));
    doc_write(owner.doc, &second, &w, 1, on_err, &a);
    churn("a/", 10);
    churn("b/", 10);
    churn("c/", 10);
    CHECK_EQ_U64(prune(), 33);
    CHECK(has("a/0001", NULL) && reads(&owner, &second, "b/0001", "second"));
    close_all();
}

TEST(fold, a_value_is_folded_one_pass_before_its_tombstone)
{
    open_owner();
    write_keys("a/", 10, 0, 1);
    for (int i = 0; i < 10; i++) {
        char key[32];

        snprintf(key, sizeof key, "a/%04d/log", i);
        set(&owner, key, "x");
        set(&owner, key, NULL);
    }
    remove_prefix("a/");
    advance(8 * DAY);
    CHECK_EQ_U64(run_pass(&owner), 12);
    CHECK_EQ_U64(run_pass(&owner), 12);
    advance(DAY);
    CHECK_EQ_U64(run_pass(&owner), 3); /* one for each rank, and the link */
    CHECK(has("a/0001", NULL));
    churn("b/", 10);
    for (int i = 0; i < 2; i++)
        CHECK_EQ_U64(prune(), 4);
    set(&owner, "a/0001", "again");
    CHECK(has("a/0001", "again"));
    close_all();
}

TEST(fold, a_prune_ends_if_each_author_has_one_tombstone)
{
    open_owner();
    for (char key[] = "a0"; key[1] < '9'; key[1]++) {
        struct doc_write w[] = {{.key = slice_of(key), .bytes = slice_of("x")},
                                {.key = slice_of(key), .content = DOC_NOTHING}};
        struct answer a = {0};
        struct node_id id;

        CHECK_OK(docs_add_author(owner.node.docs, NULL, &id, NULL));
        doc_write(owner.doc, &id, w, 2, on_err, &a);
        RUN_UNTIL(world.loop, a.is_there);
    }
    CHECK_EQ_U64(prune(), 9);
    close_all();
}

TEST(fold, a_link_stays)
{
    open_owner();
    set(&owner, "k1", "1");
    set(&owner, "k", "2");
    churn("~a", 10);
    CHECK_EQ_U64(prune(), 4);
    close_all();
}

TEST(fold, a_checkpoint_does_not_move_a_key_to_an_auxiliary)
{
    open_owner();
    set(&owner, CHECKPOINT_KEY, "x");
    set(&owner, CHECKPOINT_KEY, NULL);
    set(&owner, "~", "x");
    CHECK_EQ_U64(count_entries(), 1);
    close_all();
}

TEST(fold, an_internal_document_is_not_folded)
{
    open_owner();
    owner.doc = docs_shared(owner.node.docs, "catalogue");
    churn("a/", 10);
    advance(8 * DAY);
    CHECK_EQ_U64(run_pass(&owner), 10);
    CHECK_EQ_U64(prune(), 10);
    owner.doc = docs_shared(owner.node.docs, "metadata");
    churn("a/", 10);
    CHECK_EQ_U64(prune(), 1);
    close_all();
}

static enum doc_role get_consumer_role(const struct node_id *id, void *arg)
{
    (void)id;
    (void)arg;
    return DOC_ROLE_CONSUMER;
}

TEST(fold, a_node_that_may_no_longer_write_does_not_fold)
{
    open_owner();
    owner.doc = docs_shared(owner.node.docs, "metadata");
    churn("a/", 10);
    owner.node.docs->cfg.roles = &(struct docs_roles){.get = get_consumer_role};
    CHECK(!signers_may_write(owner.doc));
    owner.node.docs->cfg.roles = NULL;
    owner.doc->may_write = false;
    CHECK_EQ_U64(prune(), 10);
    close_all();
}

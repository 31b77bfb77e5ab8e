#include "store/db.h"
#include "store/eviction.h"
#include "store/list.h"
#include "store/named/superseded.h"
#include "store/remove.h"
#include "two_writers.h"

static const char secret[] = "secret";

static void finish_drops(struct copy *c)
{
    const struct drops *drops = &c->node.docs->drops;

    RUN_UNTIL(world.loop, drops->run == NULL && !drops->is_due);
}

static enum err find_secret(struct db *db, void *arg)
{
    struct hash h = hash_of(secret);

    return doc_has_content(db, &h, arg);
}

static bool has_secret(struct copy *c)
{
    bool is_local = false;

    finish_drops(c);
    run_step(c, find_secret, &is_local);
    return is_local;
}

static void retry_drops(void)
{
    finish_drops(&owner);
    owner.node.docs->drops.retry_ms = 0;
    drops_retry(owner.node.docs);
}

/* The next change of "token" needs an auxiliary, whose link exists already. */
static void write_token(void)
{
    set(&owner, "token", secret);
    set(&owner, "token_url", "url");
    set(&owner, "x1", "x");
    set(&owner, "x", "x");
    finish_drops(&owner);
}

static enum doc_value find_access(void)
{
    struct hash h = hash_of(secret);

    value_index_drop(&owner.doc->values);
    RUN_UNTIL(world.loop, doc_find_value(owner.doc, &h) != DOC_VALUE_PENDING);
    return doc_find_value(owner.doc, &h);
}

TEST(drop, every_node_drops_a_deleted_value_and_can_get_it_again)
{
    open_owner();
    write_token();
    join_other();
    RUN_UNTIL(world.loop, has_secret(&other));
    set(&owner, "token", NULL);
    sync_both();
    RUN_UNTIL(world.loop, !has_secret(&owner));
    RUN_UNTIL(world.loop, !has_secret(&other));
    set(&owner, "token", secret);
    sync_both();
    RUN_UNTIL(world.loop, live_has(&other.node, other.doc, "token", secret));
    close_all();
}

TEST(drop, a_value_stays_until_its_last_key_in_any_document_is_deleted)
{
    open_owner();
    write_token();
    owner.doc = live_create(&owner.node, "second").doc;
    write_token();
    CHECK(find_access() == DOC_VALUE_OF_MEMBER);
    set(&owner, "token", NULL);
    CHECK(has_secret(&owner));
    CHECK(find_access() == DOC_VALUE_SUPERSEDED);
    owner.doc = docs_find(owner.node.docs, "notes");
    set(&owner, "token", NULL);
    retry_drops();
    CHECK(!has_secret(&owner));
    close_all();
}

TEST(drop, a_late_guest_stops_requesting_the_value_of_two_deleted_keys)
{
    open_owner();
    set(&owner, "t", secret);
    write_token();
    set(&owner, "token", NULL);
    set(&owner, "t", NULL);
    retry_drops();
    CHECK(!has_secret(&owner));
    join_other();
    RUN_UNTIL(world.loop, other.doc->contents.by_hash.len == 0);
    CHECK(live_has(&other.node, other.doc, "token_url", "url"));
    close_all();
}

TEST(drop, a_key_that_changes_twice_counts_as_one_reference)
{
    struct doc_write w[] = {{.key = slice_of("token"), .bytes = slice_of("1")},
                            {.key = slice_of("token"), .bytes = slice_of("2")}};

    open_owner();
    write_token();
    set(&owner, "a copy", secret);
    CHECK_OK(live_write(&owner.node, owner.doc, w, 2));
    CHECK(has_secret(&owner));
    CHECK(find_access() == DOC_VALUE_OF_MEMBER);
    close_all();
}

TEST(drop, the_same_value_of_another_writer_stays)
{
    open_owner();
    join_other();
    set(&other, "token", secret);
    sync_both();
    RUN_UNTIL(world.loop, has_secret(&owner));
    write_token();
    set(&owner, "token", NULL);
    CHECK(has_secret(&owner));
    close_all();
}

TEST(drop, the_link_of_another_writer_drops_nothing)
{
    open_owner();
    write_token();
    join_other();
    claim(&other, &owner.author.id);
    set(&other, "token", NULL);
    sync_both();
    restart(&owner);
    CHECK(has_secret(&owner));
    close_all();
}

TEST(drop, an_older_entry_of_a_linked_author_replaces_nothing)
{
    open_owner();
    join_other();
    set(&other, "token", "older");
    sync_both();
    claim(&owner, &other.author.id);
    set(&owner, "token", secret);
    CHECK(find_access() == DOC_VALUE_OF_MEMBER);
    close_all();
}

TEST(drop, an_internal_document_keeps_its_values)
{
    struct node_id auxiliary;

    open_owner();
    auxiliary = auxiliary_id(&owner.author, 1);
    owner.doc = docs_shared(owner.node.docs, "catalogue");
    claim(&owner, &auxiliary);
    write_token();
    set(&owner, "token", NULL);
    CHECK(has_secret(&owner));
    close_all();
}

static void on_added(enum err e, const struct store_added *a, void *arg)
{
    (void)a;
    on_err(e, arg);
}

TEST(drop, a_file_or_a_new_upload_with_the_same_bytes_stays)
{
    for (int is_cached = 0; is_cached <= 1; is_cached++) {
        struct store_add *add;
        struct answer a = {0};

        open_owner();
        write_token();
        CHECK_OK(store_add_begin(owner.node.store, &add));
        store_add_keep(add, is_cached ? STORE_KEEP_CACHE : STORE_KEEP);
        CHECK_OK(store_add_write(add, secret, strlen(secret)));
        store_add_finish(add, NULL, NULL, on_added, &a);
        RUN_UNTIL(world.loop, a.is_there);
        set(&owner, "token", NULL);
        CHECK(has_secret(&owner));
        close_all();
    }
}

/* The store's own functions also change the owner of a tagged blob, which alone would keep it. */
static enum err give_blobs_to_documents(struct db *db, void *arg)
{
    (void)arg;
    return db_exec(db, "UPDATE blobs SET owner = 1", NULL);
}

TEST(drop, a_tagged_value_stays)
{
    struct store_tag tag = {.name = "mine", .hash = hash_of(secret)};
    struct answer a = {0};

    open_owner();
    write_token();
    store_tag_set(owner.node.store, &tag, on_err, &a);
    RUN_UNTIL(world.loop, a.is_there);
    run_step(&owner, give_blobs_to_documents, NULL);
    set(&owner, "token", NULL);
    CHECK(has_secret(&owner));
    close_all();
}

TEST(drop, a_value_stays_for_a_write_that_has_yet_to_store_its_entry)
{
    for (int is_late = 0; is_late <= 1; is_late++) {
        struct doc_write w = {.key = slice_of("copy"),
                              .content = DOC_HELD,
                              .hash = hash_of(secret),
                              .size = strlen(secret)};
        struct answer a = {0};
        struct doc *second;

        open_owner();
        write_token();
        second = live_create(&owner.node, "second").doc;
        second->writer.is_renewing = true; /* delays its writes */
        store_pause_eviction(owner.node.store, true);
        if (!is_late)
            doc_write(second, NULL, &w, 1, on_err, &a);
        set(&owner, "token", NULL);
        /* The run has examined both documents once it holds neither. */
        RUN_UNTIL(world.loop, !owner.node.docs->drops.is_due &&
                                  owner.doc->holds == 1 &&
                                  second->holds == (is_late ? 1 : 2));
        if (is_late)
            doc_write(second, NULL, &w, 1, on_err, &a);
        store_pause_eviction(owner.node.store, false);
        CHECK(has_secret(&owner));
        writer_renewed(second, NULL);
        RUN_UNTIL(world.loop, a.is_there);
        close_all();
    }
}

TEST(drop, the_documents_close_while_the_store_delays_a_removal)
{
    open_owner();
    write_token();
    store_pause_eviction(owner.node.store, true);
    set(&owner, "token", NULL);
    RUN_UNTIL(world.loop,
              !owner.node.docs->drops.is_due && owner.doc->holds == 1);
    live_node_cut(&owner.node);
    docs_free(owner.node.docs);
    owner.node.docs = NULL;
    store_pause_eviction(owner.node.store, false);
    live_node_close(&owner.node);
    live_node_start(&owner.node);
    CHECK(!has_secret(&owner));
    close_all();
}

static enum store_hold hold_all(const struct hash *h, void *arg)
{
    (void)h;
    (void)arg;
    return STORE_HELD;
}

TEST(drop, a_value_in_use_is_dropped_afterwards)
{
    open_owner();
    write_token();
    store_set_holds(owner.node.store, hold_all, NULL);
    set(&owner, "token", NULL);
    CHECK(has_secret(&owner));
    store_set_holds(owner.node.store, NULL, NULL);
    RUN_UNTIL(world.loop, !has_secret(&owner));
    close_all();
}

TEST(drop, a_late_message_does_not_restore_a_dropped_value)
{
    struct live_msg m = {.content = slice_of(secret),
                         .entry = {.key = slice_of("token"),
                                   .size = strlen(secret),
                                   .hash = hash_of(secret)}};

    open_owner();
    write_token();
    m.entry.timestamp = live_value(&owner.node, owner.doc, "token").timestamp;
    CHECK_OK(entry_sign(&m.entry, &owner.doc->key, &owner.author));
    set(&owner, "token", NULL);
    CHECK(!has_secret(&owner));
    intake_add(owner.doc, &m, &owner.node.key.id);
    RUN_UNTIL(world.loop, !owner.doc->intake.is_busy);
    CHECK(!has_secret(&owner));
    close_all();
}

static enum err note_entry(const struct doc_entry *e, void *arg)
{
    return superseded_add_entry(arg, owner.doc->row.number, e);
}

static enum err note_token(struct db *db, void *arg)
{
    return doc_newest(db, owner.doc->row.number, slice_of("token"), NULL,
                      note_entry, arg);
}

static enum err try_removal(const struct superseded_value *v)
{
    struct answer a = {0};

    remove_superseded(owner.node.store, v, on_err, &a);
    RUN_UNTIL(world.loop, a.is_there);
    return a.e;
}

TEST(drop, the_removal_checks_that_the_same_entry_is_still_superseded)
{
    struct superseded_value v = {.hash = hash_of(secret), .is_automatic = true};

    open_owner();
    buf_init(&v.keys, SIZE_MAX);
    set(&owner, "token", secret);
    run_step(&owner, note_token, &v);
    CHECK_ERR(try_removal(&v), ERR_CONFLICT);
    v.is_automatic = false;
    CHECK_ERR(try_removal(&v), ERR_CONFLICT);

    set(&owner, "token", "other bytes");
    join_other();
    set(&other, "token", NULL);
    sync_both();
    live_node_cut(&other.node);
    set(&owner, "copy", secret);
    CHECK_ERR(try_removal(&v), ERR_CONFLICT);
    v.is_automatic = true;
    CHECK_ERR(try_removal(&v), ERR_CONFLICT);
    buf_clear(&v.keys);
    close_all();
}

/* The other writer deletes the key first. The owner's deletion then succeeds once. */
static void delete_twice(const char *key)
{
    sync_both();
    set(&other, key, NULL);
    sync_both();
    CHECK(has_secret(&owner));
    CHECK_OK(live_put_text(&owner.node, owner.doc, key, NULL).err);
    CHECK_ERR(live_put_text(&owner.node, owner.doc, key, NULL).err,
              ERR_NOT_FOUND);
    RUN_UNTIL(world.loop, !has_secret(&owner));
    sync_both();
    RUN_UNTIL(world.loop, !has_secret(&other));
    CHECK(reads(&other, NULL, key, NULL));
}

TEST(drop, a_second_deletion_withdraws_the_value_and_keeps_longer_keys)
{
    struct doc_write w[] = {
        {.key = slice_of("token"), .bytes = slice_of(secret)},
        {.key = slice_of("token_url"), .bytes = slice_of("url")}};

    open_owner();
    join_other();
    CHECK_OK(live_write(&owner.node, owner.doc, w, 2));
    /* The first auxiliary then has a newer entry for a prefix of the key. */
    set(&owner, "t", "t");
    delete_twice("token");
    CHECK(reads(&other, NULL, "token_url", "url"));
    CHECK(reads(&other, NULL, "t", "t"));
    close_all();
}

TEST(drop, a_second_deletion_withdraws_the_value_of_an_auxiliary)
{
    open_owner();
    join_other();
    set(&owner, "token_url", "url");
    set(&owner, "token", secret);
    delete_twice("token");
    CHECK(reads(&other, NULL, "token_url", "url"));
    close_all();
}

TEST(drop, a_second_deletion_does_not_hide_a_value_that_has_yet_to_arrive)
{
    struct node_id id;

    open_owner();
    join_other();
    id = owner.doc->row.id;
    set(&owner, "token", secret);
    sync_both();
    set(&other, "token", NULL);
    sync_both();
    live_node_close(&owner.node);
    set(&other, "token", "again");
    live_node_close(&other.node);
    live_node_start(&owner.node);
    owner.doc = doc_table_get(owner.node.docs, &id);
    CHECK_OK(live_put_text(&owner.node, owner.doc, "token", NULL).err);
    live_node_start(&other.node);
    other.doc = doc_table_get(other.node.docs, &id);
    sync_both();
    CHECK(reads(&owner, NULL, "token", "again"));
    RUN_UNTIL(world.loop, !has_secret(&owner));
    close_all();
}

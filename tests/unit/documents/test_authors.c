/* Roles that change, and relays that are consumers. The tests write with the keys that the roles of
 * the moment allow, and then change the roles. tests/node/docs/consumers has the hostile peer. */
#include "documents/documents_int.h"
#include "live_nodes.h"

enum { A, B, C, NODES };

static struct world world;
static struct live_node nodes[NODES];
static enum doc_role roles[NODES];
static unsigned refusals;
/* The result of choose_full_member(); NULL: no full member is online. */
static const struct live_node *online_member;

static enum doc_role get_role(const struct node_id *id, void *arg)
{
    for (size_t i = 0; i < NODES; i++)
        if (node_id_equal(id, &nodes[i].key.id))
            return roles[i];
    return DOC_ROLE_NONE;
}

static bool has_consumers(void *arg)
{
    return roles[C] == DOC_ROLE_CONSUMER;
}

static bool choose_full_member(struct node_id *out, void *arg)
{
    if (online_member != NULL)
        *out = online_member->key.id;
    return online_member != NULL;
}

static void count_refusal(const struct node_id *consumer, enum entry_fault why,
                          void *arg)
{
    refusals++;
}

static bool choose_no_upstream(unsigned attempt, struct node_id *out, void *arg)
{
    return false;
}

/* The nodes have no gossip neighbours and no feeds, so entries move only by sync_pair(). */
static void open_nodes(enum doc_role role_of_c)
{
    static const struct docs_roles ops = {
        .get = get_role,
        .has_consumers = has_consumers,
        .choose_full_member = choose_full_member,
        .refused = count_refusal,
        .choose_upstream = choose_no_upstream};

    world_open(&world);
    world.roles = &ops;
    roles[A] = roles[B] = DOC_ROLE_FULL;
    roles[C] = role_of_c;
    refusals = 0;
    online_member = NULL;
    for (size_t i = 0; i < NODES; i++)
        live_node_open(&nodes[i], &world, (uint8_t)(i + 1), "ours");
}

static void close_nodes(void)
{
    for (size_t i = 0; i < NODES; i++)
        live_node_close(&nodes[i]);
    world_close(&world);
}

static struct doc *doc_of(size_t node)
{
    return docs_shared(nodes[node].docs, "catalogue");
}

static void put(size_t node, const char *key, const char *value)
{
    CHECK_OK(live_put_text(&nodes[node], doc_of(node), key, value).err);
}

static bool has_key(size_t node, const char *key)
{
    return live_value(&nodes[node], doc_of(node), key).e == ERR_OK;
}

static bool are_same(size_t x, size_t y)
{
    return live_same(&nodes[x], doc_of(x), &nodes[y], doc_of(y));
}

static void sync_pair(size_t from, size_t to)
{
    const struct docs *d = nodes[from].docs;
    uint64_t before = d->stats.syncs_ok;

    partners_sync(doc_of(from), &nodes[to].key.id);
    RUN_UNTIL(world.loop, d->stats.syncs_ok > before && d->syncing == 0 &&
                              nodes[to].docs->syncing == 0);
}

static void bind_author(size_t node)
{
    const struct docs *d = nodes[node].docs;

    authors_update(nodes[node].docs);
    RUN_UNTIL(world.loop,
              map_get(&d->bindings, &keyring_default(&d->keys)->id) != NULL);
}

static const char *copy_key(size_t node)
{
    static char key[96];
    char id[NODE_ID_HEX_SIZE];

    node_id_hex(&nodes[node].key.id, id);
    snprintf(key, sizeof key, "copy/x/%s/", id);
    return key;
}

TEST(authors, a_consumer_writes_only_its_own_entries)
{
    struct doc_write w = {.key = slice_of("image/x/"),
                          .content = DOC_BYTES,
                          .bytes = slice_of("{}")};

    open_nodes(DOC_ROLE_CONSUMER);
    CHECK_ERR(live_write(&nodes[C], doc_of(C), &w, 1), ERR_ACCESS);
    w.key = slice_of(copy_key(A));
    CHECK_ERR(live_write(&nodes[C], doc_of(C), &w, 1), ERR_ACCESS);
    put(C, copy_key(C), "{}");
    sync_pair(C, A);
    CHECK(has_key(A, copy_key(C)));
    CHECK_EQ_U64(refusals, 0);
    close_nodes();
}

TEST(authors,
     a_consumer_relays_the_entries_of_a_bound_author_also_after_a_restart)
{
    open_nodes(DOC_ROLE_CONSUMER);
    bind_author(A);
    sync_pair(A, B);
    live_node_close(&nodes[B]);
    live_node_start(&nodes[B]);
    purge_start(doc_of(B));
    RUN_UNTIL(world.loop, !doc_of(B)->purge.is_running);
    live_node_cut(&nodes[B]);

    put(A, "image/x/", "{}");
    sync_pair(A, C);
    live_node_cut(&nodes[A]);
    live_node_listen(&nodes[B]);
    sync_pair(B, C);
    CHECK(has_key(B, "image/x/"));
    close_nodes();
}

TEST(authors, an_unbound_entry_comes_from_a_full_member_instead_of_the_consumer)
{
    struct node_id author;

    open_nodes(DOC_ROLE_CONSUMER);
    put(A, "image/x/", "{}");
    sync_pair(A, C);
    /* The entry now looks like that of a former member. */
    roles[A] = DOC_ROLE_NONE;
    docs_default_author(nodes[A].docs, &author);
    CHECK_EQ_U64(authors_check(doc_of(B),
                               &(struct doc_entry){.author = author,
                                                   .key = slice_of("image/x/")},
                               &nodes[C].key.id),
                 ENTRY_UNBOUND);
    online_member = &nodes[A];
    RUN_UNTIL(world.loop, has_key(B, "image/x/"));
    CHECK_EQ_U64(refusals, 0);
    close_nodes();
}

TEST(authors, a_demotion_keeps_the_entries_that_a_full_member_has_and_no_others)
{
    open_nodes(DOC_ROLE_FULL);
    put(C, "image/early/", "{}");
    put(C, copy_key(C), "{}");
    sync_pair(C, A);
    live_node_cut(&nodes[A]);
    live_node_cut(&nodes[C]);
    put(C, "image/late/", "{}");
    put(C, "image/early/", NULL);

    roles[C] = DOC_ROLE_CONSUMER;
    live_node_listen(&nodes[A]);
    live_node_listen(&nodes[C]);
    put(C, copy_key(C), NULL);
    sync_pair(C, A);
    sync_pair(C, B);
    sync_pair(B, A);
    for (size_t i = A; i <= B; i++) {
        CHECK(has_key(i, "image/early/"));
        CHECK(!has_key(i, "image/late/"));
        CHECK(!has_key(i, copy_key(C)));
    }
    close_nodes();
}

TEST(authors,
     a_member_that_learns_of_a_demotion_late_removes_the_forbidden_entries)
{
    struct doc_write w = {.key = slice_of("image/x/"),
                          .content = DOC_BYTES,
                          .bytes = slice_of("{}")};
    struct answer written = {0};

    open_nodes(DOC_ROLE_FULL);
    writer_write_as_node(doc_of(C), &w, on_err, &written);
    RUN_UNTIL(world.loop, written.is_there);
    sync_pair(C, A);
    CHECK(has_key(A, "image/x/"));

    roles[C] = DOC_ROLE_CONSUMER;
    live_node_cut(&nodes[C]);
    sync_pair(A, B);
    CHECK(!has_key(B, "image/x/"));
    docs_check_access(nodes[A].docs);
    RUN_UNTIL(world.loop, !has_key(A, "image/x/"));
    bind_author(A);
    bind_author(B);
    sync_pair(A, B);
    CHECK(are_same(A, B));
    close_nodes();
}

static uint64_t count_tombstones(size_t node)
{
    return live_sum(&nodes[node], doc_of(node)).tombstones;
}

static void run_purge(size_t node)
{
    purge_start(doc_of(node));
    RUN_UNTIL(world.loop, !doc_of(node)->purge.is_running);
}

TEST(authors, only_the_tombstones_of_a_consumer_expire)
{
    open_nodes(DOC_ROLE_CONSUMER);
    put(A, copy_key(A), "{}");
    put(A, copy_key(A), NULL);
    put(C, copy_key(C), "{}");
    put(C, copy_key(C), NULL);
    sync_pair(C, A);
    run_purge(A);
    CHECK_EQ_U64(count_tombstones(A), 2);

    for (size_t i = 0; i < NODES; i++)
        nodes[i].ahead_us = AUTHORS_TOMBSTONE_US + 1;
    run_purge(A);
    CHECK_EQ_U64(count_tombstones(A), 1);
    sync_pair(C, A);
    CHECK_EQ_U64(count_tombstones(A), 1);

    run_purge(C);
    put(C, copy_key(C), "{}");
    sync_pair(C, A);
    nodes[A].ahead_us *= 3;
    run_purge(A);
    CHECK(has_key(A, copy_key(C)));
    CHECK_EQ_U64(refusals, 0);
    close_nodes();
}

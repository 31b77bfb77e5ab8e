/* Blobs found by name on other nodes, over real endpoints. */
#include "peers/peers_int.h"
#include "pnodes.h"

static struct pworld w;
static struct pnode a, b, c;

static void open_node(struct pnode *n, uint8_t seed, const char *secret)
{
    pnode_init(n, &w, seed);
    n->cfg.cluster_secret = secret;
    pnode_start(n);
}

static bool is_member(struct pnode *n, struct pnode *of)
{
    const struct peer *p = peers_get(n->peers, &of->key.id);

    return p != NULL && p->is_member;
}

static void open_all(const char *secret_of_c)
{
    world_open(&w);
    open_node(&a, 1, "ours");
    open_node(&b, 2, "ours");
    open_node(&c, 3, secret_of_c);
    pnode_connect(&a, &b);
    pnode_connect(&a, &c);
    RUN_UNTIL(w.loop, is_member(&a, &b) && is_member(&b, &a));
}

static void close_all(void)
{
    pnode_close(&a);
    pnode_close(&b);
    pnode_close(&c);
    world_close(&w);
}

struct put {
    bool is_there;
    struct hash hash;
};

static void on_put(enum err e, const struct store_added *added, void *arg)
{
    struct put *p = arg;

    CHECK_OK(e);
    *p = (struct put){true, added->hash};
}

static struct hash add_file(struct pnode *n, const char *text, const char *name)
{
    struct store_add *add;
    struct put p = {0};

    CHECK_OK(store_add_begin(n->store, &add));
    CHECK_OK(store_add_write(add, text, strlen(text)));
    CHECK_OK(store_add_name(add, name, strlen(name)));
    store_add_finish(add, NULL, NULL, on_put, &p);
    RUN_UNTIL(w.loop, p.is_there);
    return p.hash;
}

struct found {
    bool is_there;
    struct peers_match at[NODE_MATCHES_MAX];
    size_t len;
};

static void on_found(const struct peers_match *at, size_t len, void *arg)
{
    struct found *f = arg;

    CHECK(!f->is_there);
    f->is_there = true;
    f->len = len;
    for (size_t i = 0; i < len; i++)
        f->at[i] = at[i];
}

static void find(struct pnode *n, const char *name, struct found *f)
{
    *f = (struct found){0};
    peers_find_name(n->peers, name, 5000, on_found, f);
    CHECK(!f->is_there);
    RUN_UNTIL(w.loop, f->is_there);
}

TEST(find, a_file_is_found_by_its_name_with_its_holders)
{
    struct found f;
    struct hash h;

    open_all("ours");
    RUN_UNTIL(w.loop, is_member(&a, &c) && is_member(&c, &a));
    h = add_file(&b, "hello", "disk.img");
    find(&a, "disk.img", &f);
    CHECK_EQ_U64(f.len, 1);
    CHECK(hash_equal(&f.at[0].hash, &h) && f.at[0].size == 5);
    CHECK_STR(f.at[0].name, "disk.img");
    CHECK_EQ_U64(f.at[0].peers_len, 1);
    CHECK(node_id_equal(&f.at[0].peers[0].id, &b.key.id));
    CHECK(addr_equal(&f.at[0].peers[0].at, &b.at));

    add_file(&c, "hello", "disk.img");
    find(&a, "disk.img", &f);
    CHECK(f.len == 1 && f.at[0].peers_len == 2);
    add_file(&c, "another", "disk.img");
    find(&a, "disk.img", &f);
    CHECK_EQ_U64(f.len, 2);
    find(&a, "none.img", &f);
    CHECK_EQ_U64(f.len, 0);
    close_all();
}

TEST(find, a_full_hash_finds_the_name_but_a_prefix_finds_nothing)
{
    char digits[HASH_TEXT_SIZE];
    struct found f;
    struct hash h;

    open_all("ours");
    h = add_file(&b, "hello", "disk.img");
    hash_format(&h, digits);
    find(&a, digits, &f);
    CHECK_EQ_U64(f.len, 1);
    CHECK_STR(f.at[0].name, "disk.img");
    digits[10] = '\0';
    find(&a, digits, &f);
    CHECK_EQ_U64(f.len, 0);
    close_all();
}

TEST(find, queries_do_not_cross_clusters)
{
    struct found f;

    open_all("theirs");
    RUN_UNTIL(w.loop, are_connected(&a, &c));
    add_file(&a, "ours", "ours.img");
    add_file(&c, "theirs", "theirs.img");
    find(&a, "theirs.img", &f);
    CHECK_EQ_U64(f.len, 0);
    find(&c, "ours.img", &f);
    CHECK_EQ_U64(f.len, 0);
    close_all();
}

/* `b` accepts no more queries, so it does not respond. */
TEST(find, a_peer_that_times_out_does_not_hide_other_results)
{
    struct found f = {0};

    open_all("ours");
    RUN_UNTIL(w.loop, is_member(&a, &c) && is_member(&c, &a));
    add_file(&c, "hello", "disk.img");
    b.peers->find.answers_len = FIND_MAX_ANSWERS;
    peers_find_name(a.peers, "disk.img", 3000, on_found, &f);
    RUN_UNTIL(w.loop, f.is_there);
    CHECK_EQ_U64(f.len, 1);
    b.peers->find.answers_len = 0;
    close_all();
}

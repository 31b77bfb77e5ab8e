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

/* The result is borrowed until the next call. */
static const char *hex_of(const struct hash *h)
{
    static char digits[HASH_TEXT_SIZE];

    hash_format(h, digits);
    return digits;
}

static void set_tag(struct pnode *n, const char *name, const struct hash *h)
{
    struct store_tag tag = {.hash = *h};

    snprintf(tag.name, sizeof tag.name, "%s", name);
    store_tag_set(n->store, &tag, NULL, NULL);
    /* Writes are committed in order. */
    add_file(n, "later", "later");
}

TEST(find, a_replica_is_found_by_its_tag_with_its_holders)
{
    struct found f;
    struct hash h;

    open_all("ours");
    RUN_UNTIL(w.loop, is_member(&a, &c) && is_member(&c, &a));
    h = add_file(&b, "hello", "disk.img");
    set_tag(&b, "image:debian:12", &h);
    find(&a, "image:debian:12", &f);
    CHECK_EQ_U64(f.len, 1);
    CHECK(hash_equal(&f.at[0].hash, &h) && f.at[0].size == 5);
    CHECK_STR(f.at[0].name, "disk.img");
    CHECK_EQ_U64(f.at[0].peers_len, 1);
    CHECK(node_id_equal(&f.at[0].peers[0].id, &b.key.id));
    CHECK(addr_equal(&f.at[0].peers[0].at, &b.at));

    add_file(&c, "hello", "disk.img");
    set_tag(&c, "image:debian:12", &h);
    find(&a, "image:debian:12", &f);
    CHECK(f.len == 1 && f.at[0].peers_len == 2);
    h = add_file(&c, "another", "disk.img");
    set_tag(&c, "image:debian:12", &h);
    find(&a, "image:debian:12", &f);
    CHECK_EQ_U64(f.len, 2);
    close_all();
}

TEST(find, a_full_hash_finds_the_name_but_other_words_find_nothing)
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
    set_tag(&b, "stable", &h);
    find(&a, "stable", &f);
    CHECK_EQ_U64(f.len, 0);
    find(&a, "disk.img", &f);
    CHECK_EQ_U64(f.len, 0);
    digits[10] = '\0';
    find(&a, digits, &f);
    CHECK_EQ_U64(f.len, 0);
    close_all();
}

TEST(find, queries_do_not_cross_clusters)
{
    struct hash ours, theirs;
    struct found f;

    open_all("theirs");
    RUN_UNTIL(w.loop, are_connected(&a, &c));
    ours = add_file(&a, "ours", "ours.img");
    theirs = add_file(&c, "theirs", "theirs.img");
    find(&a, hex_of(&theirs), &f);
    CHECK_EQ_U64(f.len, 0);
    find(&c, hex_of(&ours), &f);
    CHECK_EQ_U64(f.len, 0);
    close_all();
}

/* `b` accepts no more queries, so it does not respond. */
TEST(find, a_silent_peer_hides_no_result_and_delays_none_for_a_hash)
{
    struct found f = {0};
    struct hash h;

    open_all("ours");
    RUN_UNTIL(w.loop, is_member(&a, &c) && is_member(&c, &a));
    h = add_file(&c, "hello", "disk.img");
    set_tag(&c, "image:debian:12", &h);
    b.peers->find.answers_len = FIND_MAX_ANSWERS;
    peers_find_name(a.peers, "image:debian:12", 3000, on_found, &f);
    RUN_UNTIL(w.loop, f.is_there);
    CHECK_EQ_U64(f.len, 1);
    f = (struct found){0};
    peers_find_name(a.peers, hex_of(&h), 3600 * 1000, on_found, &f);
    RUN_UNTIL(w.loop, f.is_there);
    CHECK_EQ_U64(f.len, 1);
    b.peers->find.answers_len = 0;
    close_all();
}

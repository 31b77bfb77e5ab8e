/* One wrong bit in firn.db: a list is whole, or it is an error. */
#include "docs.h"

#include <fcntl.h>
#include <unistd.h>

#include "store/db.h"

#define KEYS 300

static const char prefix[] = "key-";

struct listing {
    int64_t doc;
    size_t found;
    struct buf next;
};

static enum err count_one_entry(const struct doc_entry *e, void *arg)
{
    struct listing *l = arg;

    (void)e;
    l->found++;
    return ERR_OK;
}

static enum err list_step(struct db *db, void *arg)
{
    struct listing *l = arg;
    struct doc_query q = {
        .prefix = {(const uint8_t *)prefix, strlen(prefix)},
        .limit = 1000,
        .max_looks = 1000,
    };
    bool more;

    return doc_list(db, l->doc, &q, count_one_entry, l, &l->next, &more);
}

static int64_t make_keys(struct fixture *f)
{
    int64_t doc = make_doc(f, 1);

    for (int i = 0; i < KEYS; i++) {
        char key[16];

        snprintf(key, sizeof key, "%s%04d", prefix, i);
        put_item(f, doc, text_item(1, key, 10, "x"));
    }
    return doc;
}

/* The database as bytes, while the store is closed. */
static uint8_t *read_db(const char *path, size_t *len)
{
    struct stat st;
    uint8_t *bytes;
    int fd = open(path, O_RDONLY);

    CHECK(fd >= 0 && fstat(fd, &st) == 0);
    *len = (size_t)st.st_size;
    bytes = malloc(*len);
    CHECK(bytes != NULL && read(fd, bytes, *len) == (ssize_t)*len);
    close(fd);
    return bytes;
}

static void write_db(const char *path, const uint8_t *bytes, size_t len)
{
    int fd = open(path, O_WRONLY | O_TRUNC);

    CHECK(fd >= 0 && write(fd, bytes, len) == (ssize_t)len);
    close(fd);
}

static void check_list(const char *dir, int64_t doc)
{
    struct listing l = {.doc = doc};
    struct fixture f;
    enum err e;

    fixture_open_at(&f, dir);
    buf_init(&l.next, DOC_KEY_MAX);
    e = step(&f, STORE_READ, list_step, &l);
    buf_clear(&l.next);
    if (e != ERR_CORRUPT) {
        CHECK_OK(e);
        CHECK_EQ_U64(l.found, KEYS);
    }
    fixture_close(&f);
}

TEST(db_damage, a_list_with_a_wrong_bit_is_whole_or_an_error)
{
    static const char key[] = "key-0123";
    struct fixture f;
    char dir[512], path[600];
    uint8_t *bytes;
    size_t len, seen = 0;
    int64_t doc;

    fixture_open(&f);
    doc = make_keys(&f);
    memcpy(dir, f.dir, sizeof dir);
    fixture_close(&f);
    snprintf(path, sizeof path, "%s/firn.db", dir);
    bytes = read_db(path, &len);
    for (size_t at = 0; at + strlen(key) <= len; at++) {
        if (memcmp(bytes + at, key, strlen(key)) != 0)
            continue;
        seen++;
        for (size_t bit = 0; bit < 8 * strlen(key); bit += 5) {
            bytes[at + bit / 8] ^= (uint8_t)(1u << bit % 8);
            write_db(path, bytes, len);
            bytes[at + bit / 8] ^= (uint8_t)(1u << bit % 8);
            check_list(dir, doc);
        }
    }
    free(bytes);
    CHECK(seen >= 2); /* in the table and in its index */
}

/* Of queries that go by an index, some leave out what they do not find. */
TEST(db_damage, a_look_at_all_of_the_database_finds_what_lists_lack)
{
    struct fixture f;
    struct store_stats stats;
    char dir[512], path[600];
    uint8_t *bytes;
    struct hash h;
    size_t len, at = 0;

    fixture_open(&f);
    for (uint64_t i = 0; i < 20; i++)
        h = add_made(&f, 100, i);
    store_get_stats(f.store, &stats);
    CHECK(!stats.is_db_damaged);
    memcpy(dir, f.dir, sizeof dir);
    fixture_close(&f);
    snprintf(path, sizeof path, "%s/firn.db", dir);
    bytes = read_db(path, &len);
    while (at + HASH_SIZE < len && memcmp(bytes + at, h.b, HASH_SIZE) != 0)
        at++;
    CHECK(at + HASH_SIZE < len);
    bytes[at + HASH_SIZE - 1] ^= 1;
    write_db(path, bytes, len);
    free(bytes);
    fixture_open_at(&f, dir);
    do {
        loop_run_once(f.loop, 5);
        store_get_stats(f.store, &stats);
    } while (!stats.is_db_damaged);
    fixture_close(&f);
}

static enum err damage_size(struct db *db, void *arg)
{
    return db_exec(db, "UPDATE blobs SET size = size | (1 << 26)", NULL);
}

TEST(db_damage, a_small_blob_with_a_large_size_is_not_served)
{
    struct fixture f;
    struct blob *b;
    struct hash h;

    fixture_open(&f);
    h = add_made(&f, 1000, 1);
    CHECK_OK(step(&f, STORE_WRITE, damage_size, NULL));
    fixture_reopen(&f);
    CHECK_OK(get_blob(&f, &h, &b));
    CHECK_EQ_U64(blob_held_bytes(b), 0);
    blob_unref(b);
    add_made(&f, 1000, 1);
    check_made(&f, &h, 1000, 1);
    fixture_reopen(&f);
    check_made(&f, &h, 1000, 1);
    fixture_close(&f);
}

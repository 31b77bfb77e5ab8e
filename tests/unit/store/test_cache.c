/* By-products go when room is needed, and nothing else does. */
#include "fixture.h"
#include "store/cache_stats.h"
#include "store/eviction.h"
#include "store/named/inventory.h"
#include "store/remove.h"

#define MIB ((uint64_t)1 << 20)
#define QUOTA (10 * MIB)

static void open_with_policy(struct fixture *f, uint64_t quota,
                             enum store_policy policy)
{
    struct store_config cfg = {
        .dir = f->dir, .max_open = 8, .quota = quota, .policy = policy};

    *f = (struct fixture){0};
    snprintf(f->dir, sizeof f->dir, "%s/data", test_dir());
    CHECK_OK(loop_new(&f->loop));
    CHECK_OK(workers_new(f->loop, 2, &f->workers));
    cfg.loop = f->loop;
    cfg.workers = f->workers;
    CHECK_OK(store_open(&cfg, &f->store, &f->em));
}

static void open_with_quota(struct fixture *f, uint64_t quota)
{
    open_with_policy(f, quota, STORE_LRU);
}

/* As it comes from a peer for a reader: not safe for a while. */
static void put_cached(struct fixture *f, const void *bytes, size_t len,
                       struct hash *h)
{
    struct answer a = {0};

    hash_bytes(bytes, len, h);
    store_put_small_cached(f->store, h, bytes, len, got_done, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
}

/* The same for a blob with files: its row is made first, then an add fills it. */
static struct hash add_cached(struct fixture *f, size_t len, uint64_t seed)
{
    uint8_t *bytes = make_bytes(len, seed);
    struct answer a = {0};
    struct store_add *add;
    struct hash h;

    hash_bytes(bytes, len, &h);
    store_want_cached(f->store, &h, got_blob, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    blob_unref(a.blob);
    a = (struct answer){0};
    CHECK_OK(store_add_begin(f->store, &add));
    CHECK_OK(store_add_write(add, bytes, len));
    store_add_for_docs(add); /* whose it is stays as it was */
    store_add_finish(add, &h, NULL, got_added, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    free(bytes);
    await_next_ms();
    return h;
}

static void on_taken(enum err e, const struct hash *missing, void *arg)
{
    CHECK(missing == NULL);
    got_done(e, arg);
}

static void take_children(struct fixture *f, const struct hash *parent,
                          const struct hash *files, size_t len)
{
    struct answer a = {0};

    store_set_children(f->store, parent, files, len, on_taken, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
}

static bool is_held(struct fixture *f, const struct hash *h)
{
    struct answer a;
    enum err e = stat_blob(f, h, &a);

    CHECK(e == ERR_OK || e == ERR_NOT_FOUND);
    return e == ERR_OK;
}

static enum err make_room(struct fixture *f, uint64_t bytes)
{
    struct answer a = {0};

    store_make_room(f->store, bytes, got_done, &a);
    CHECK(!a.is_there);
    wait_for(f, &a);
    return a.e;
}

static void read_blob(struct fixture *f, const struct hash *h)
{
    struct blob *b;

    CHECK_OK(get_blob(f, h, &b));
    blob_unref(b);
    loop_run_once(f->loop, 1); /* the handle comes back */
}

TEST(cache, goes_least_recently_used_first_and_only_as_far_as_needed)
{
    struct fixture f;
    struct hash kept, h[4];

    open_with_quota(&f, QUOTA);
    kept = add_made(&f, 3 * MIB, 1);
    for (unsigned i = 0; i < 4; i++)
        h[i] = add_cached(&f, MIB, 10 + i);
    read_blob(&f, &h[0]);
    CHECK_OK(make_room(&f, 4 * MIB));
    CHECK(is_held(&f, &h[0]) && !is_held(&f, &h[1]));
    CHECK(is_held(&f, &h[2]) && is_held(&f, &h[3]));
    fixture_close(&f);
    open_with_quota(&f, QUOTA); /* the order survives */
    CHECK_OK(make_room(&f, 6 * MIB));
    CHECK(is_held(&f, &h[0]) && !is_held(&f, &h[2]) && !is_held(&f, &h[3]));
    CHECK_ERR(make_room(&f, 8 * MIB), ERR_NO_SPACE);
    CHECK(!is_held(&f, &h[0]) && is_held(&f, &kept));
    fixture_close(&f);
}

TEST(cache, that_is_read_tagged_or_needed_stays)
{
    struct fixture f;
    struct hash h[4], parent;
    struct answer a = {0};
    struct blob *reader;

    open_with_quota(&f, QUOTA);
    for (unsigned i = 0; i < 4; i++)
        h[i] = add_cached(&f, MIB, 10 + i);
    CHECK_OK(get_blob(&f, &h[0], &reader));
    CHECK_OK(set_tag(&f, "tag", &h[1]));
    CHECK_OK(add_bytes(&f, h[2].b, HASH_SIZE, NULL, &a.added));
    parent = a.added.hash;
    take_children(&f, &parent, &h[2], 1);
    CHECK_ERR(make_room(&f, QUOTA), ERR_NO_SPACE);
    CHECK(is_held(&f, &h[0]) && is_held(&f, &h[1]) && is_held(&f, &h[2]));
    CHECK(!is_held(&f, &h[3]));
    blob_unref(reader);
    loop_run_once(f.loop, 1);
    CHECK_ERR(make_room(&f, QUOTA), ERR_NO_SPACE);
    CHECK(!is_held(&f, &h[0]));
    fixture_close(&f);
}

TEST(cache, goes_with_the_files_of_a_collection)
{
    struct fixture f;
    struct hash files[3], parent, other;

    open_with_quota(&f, QUOTA);
    for (unsigned i = 0; i < 3; i++)
        files[i] = add_cached(&f, 2 * MIB, 10 + i);
    put_cached(&f, files, sizeof files, &parent);
    take_children(&f, &parent, files, 3);
    other = add_cached(&f, MIB, 20);
    CHECK_OK(make_room(&f, 5 * MIB));
    for (unsigned i = 0; i < 3; i++)
        CHECK(!is_held(&f, &files[i]));
    CHECK(!is_held(&f, &parent) && is_held(&f, &other));
    fixture_close(&f);
}

TEST(cache, a_quota_holds_for_adds_of_any_size)
{
    struct fixture f;
    struct store_add *add;
    struct hash kept;
    uint8_t *bytes = make_bytes(9 * MIB, 2);
    enum err e = ERR_OK;
    struct store_stats st;

    open_with_quota(&f, QUOTA);
    kept = add_made(&f, 5 * MIB, 1);
    CHECK(store_room(f.store) <= 5 * MIB);
    CHECK_OK(store_add_begin(f.store, &add));
    CHECK_ERR(store_add_expect(add, 6 * MIB), ERR_NO_SPACE);
    store_add_abort(add);
    CHECK_OK(store_add_begin(f.store, &add));
    for (size_t at = 0; at < 9 * MIB && e == ERR_OK; at += MIB)
        e = store_add_write(add, bytes + at, MIB);
    CHECK_ERR(e, ERR_NO_SPACE);
    store_add_abort(add);
    e = add_bytes(&f, bytes, 4 * MIB, NULL, NULL);
    for (uint64_t i = 0; i < 200 && e == ERR_OK; i++) {
        memcpy(bytes, &i, sizeof i);
        e = add_bytes(&f, bytes, 16000, NULL, NULL);
    }
    CHECK_ERR(e, ERR_NO_SPACE);
    store_get_stats(f.store, &st);
    CHECK(st.bytes_complete <= QUOTA && st.bytes_complete > 9 * MIB);
    CHECK_EQ_U64(st.health, ERR_OK);
    CHECK_OK(delete_blob(&f, &kept, false));
    CHECK_OK(add_bytes(&f, bytes, 2 * MIB, NULL, NULL));
    free(bytes);
    fixture_close(&f);
}

TEST(cache, writes_that_are_not_held_yet_count_against_the_quota)
{
    struct iovec part = {make_bytes(2 * MIB, 2), 2 * MIB};
    struct fixture f;
    struct blob *b;
    struct hash h;

    open_with_quota(&f, QUOTA);
    (void)add_made(&f, 5 * MIB, 1);
    hash_bytes("fetched", 7, &h);
    b = want_blob(&f, &h);
    CHECK_OK(blob_set_size(b, 6 * MIB));
    CHECK_OK(blob_write_data(b, 0, &part, 1));
    CHECK_OK(blob_write_data(b, 2 * MIB, &part, 1));
    CHECK_ERR(blob_write_data(b, 4 * MIB, &part, 1), ERR_NO_SPACE);
    blob_unref(b);
    free(part.iov_base);
    fixture_close(&f);
}

/* A download that holds its first `len` bytes, and whose row does not show them yet. */
static struct blob *begin_download(struct fixture *f, const char *name,
                                   size_t len)
{
    struct iovec part = {make_bytes(len, 2), len};
    struct blob *b;
    struct hash h;

    hash_bytes(name, strlen(name), &h);
    b = want_blob(f, &h);
    CHECK_OK(blob_set_size(b, 2 * len));
    loop_run_once(f->loop, 1);
    CHECK_OK(blob_write_data(b, 0, &part, 1));
    CHECK_OK(blob_mark_held(b, 0, len / STORE_INLINE_MAX));
    free(part.iov_base);
    return b;
}

TEST(cache, an_abandoned_download_is_evicted_unless_a_tag_needs_it)
{
    static const char *const names[] = {"abandoned", "tagged"};
    struct fixture f;
    struct hash h[2];

    open_with_quota(&f, QUOTA);
    for (size_t i = 0; i < 2; i++) {
        struct blob *b = begin_download(&f, names[i], 4 * MIB);

        h[i] = *blob_hash(b);
        blob_unref(b);
    }
    CHECK_OK(set_tag(&f, "tag", &h[1]));
    CHECK(!store_may_fit(f.store, 5 * MIB));
    for (size_t i = 0; i < 2; i++)
        store_abandon(f.store, &h[i], false);
    WAIT_UNTIL(&f, store_may_fit(f.store, 5 * MIB));
    CHECK_ERR(make_room(&f, QUOTA), ERR_NO_SPACE);
    CHECK(!is_held(&f, &h[0]) && is_held(&f, &h[1]));
    fixture_close(&f);
}

TEST(cache, a_download_counts_once_while_its_row_is_written)
{
    struct fixture f;

    open_with_quota(&f, QUOTA);
    blob_unref(begin_download(&f, "fetched", 4 * MIB));
    for (int i = 0; i < 20; i++) {
        /* The commit arrives while the loop stands still. */
        for (uint64_t end = clock_mono_ms() + 2; clock_mono_ms() < end;)
            CHECK_EQ_U64(store_used(f.store), 4 * MIB);
        loop_run_once(f.loop, 0);
    }
    fixture_close(&f);
}

TEST(cache, a_failed_eviction_stops_further_writes_beyond_the_quota)
{
    struct iovec part = {make_bytes(MIB, 3), MIB};
    struct answer next = {0};
    struct blob *reader, *b;
    struct fixture f;
    struct hash h;

    open_with_quota(&f, QUOTA);
    h = add_cached(&f, 8 * MIB, 1);
    CHECK_OK(get_blob(&f, &h, &reader));
    b = begin_download(&f, "fetched", 3 * MIB);
    CHECK_ERR(make_room(&f, 0), ERR_NO_SPACE);
    /* A new cached file makes the store expect that an eviction succeeds again. */
    hash_bytes("next", 4, &h);
    store_want_cached(f.store, &h, got_blob, &next);
    wait_for(&f, &next);
    blob_unref(next.blob);
    CHECK_ERR(blob_write_data(b, 3 * MIB, &part, 1), ERR_NO_SPACE);
    blob_unref(reader);
    WAIT_UNTIL(&f, store_has_quota(f.store, MIB));
    CHECK_OK(blob_write_data(b, 3 * MIB, &part, 1));
    blob_unref(b);
    free(part.iov_base);
    fixture_close(&f);
}

TEST(cache, unreserved_writes_fit_beside_cached_files_and_each_other)
{
    struct iovec part = {make_bytes(2 * MIB, 3), 2 * MIB};
    struct blob *reader, *b[2];
    struct fixture f;
    struct hash h;

    open_with_quota(&f, QUOTA);
    h = add_cached(&f, 5 * MIB, 1);
    CHECK_OK(get_blob(&f, &h, &reader));
    for (size_t i = 0; i < 2; i++) {
        hash_bytes(&i, sizeof i, &h);
        b[i] = want_blob(&f, &h);
        CHECK_OK(blob_set_size(b[i], 4 * MIB));
        blob_set_unreserved(b[i], true);
    }
    store_promise(f.store, 2 * MIB);
    CHECK_OK(blob_write_data(b[0], 0, &part, 1));
    CHECK_ERR(blob_write_data(b[1], 0, &part, 1), ERR_NO_SPACE);
    CHECK_OK(blob_mark_held(b[0], 0, 2 * MIB / STORE_INLINE_MAX));
    CHECK_ERR(blob_write_data(b[1], 0, &part, 1), ERR_NO_SPACE);
    store_promise(f.store, -(int64_t)(2 * MIB));
    CHECK_OK(blob_write_data(b[1], 0, &part, 1));
    blob_unref(b[0]);
    blob_unref(b[1]);
    blob_unref(reader);
    free(part.iov_base);
    fixture_close(&f);
}

TEST(cache, of_small_blobs_that_come_together_those_fail_that_do_not_fit)
{
    static const size_t sizes[] = {1000, 16000, 2000};
    static const uint8_t bytes[16000];
    struct answer a[3] = {0};
    struct store_stats st;
    struct hash h[3];
    struct fixture f;

    open_with_quota(&f, 10000);
    for (size_t i = 0; i < 3; i++) {
        hash_bytes(bytes, sizes[i], &h[i]);
        store_put_small(f.store, &h[i], bytes, sizes[i], got_done, &a[i]);
    }
    for (size_t i = 0; i < 3; i++) {
        wait_for(&f, &a[i]);
        CHECK_ERR(a[i].e, i == 1 ? ERR_NO_SPACE : ERR_OK);
    }
    check_content(&f, &h[0], bytes, sizes[0]);
    check_content(&f, &h[2], bytes, sizes[2]);
    store_get_stats(f.store, &st);
    CHECK_EQ_U64(st.bytes_complete, 3000);
    fixture_close(&f);
}

/* ---- many --------------------------------------------------------------------*/

/* Only the recorded delay needs a large store; see test_record(). */
#define MANY (getenv("SPEED_FIGURES") != NULL ? 100000u : 5000u)
#define SMALL 500

static void count_put(enum err e, void *arg)
{
    CHECK_OK(e);
    --*(size_t *)arg;
}

static void put_many(struct fixture *f)
{
    size_t left = 0;
    uint8_t bytes[SMALL] = {0};

    for (uint32_t i = 0; i < MANY; i++) {
        struct hash h;

        memcpy(bytes, &i, sizeof i);
        hash_bytes(bytes, sizeof bytes, &h);
        left++;
        store_put_small_cached(f->store, &h, bytes, sizeof bytes, count_put,
                               &left);
        if (left >= 4000)
            WAIT_UNTIL(f, left == 0);
    }
    WAIT_UNTIL(f, left == 0);
}

static int compare_ms(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

/* One that the machine itself delays is left out: the 99th percentile counts. */
TEST(cache, while_many_go_a_small_blob_is_read)
{
    static uint64_t took_ms[100000];
    struct answer room = {0};
    struct fixture f;
    struct hash h;
    size_t n = 0;
    uint64_t p99;

    open_with_quota(&f, (uint64_t)MANY * SMALL + 2 * MIB);
    h = add_made(&f, 100, 1);
    put_many(&f);
    store_make_room(f.store, (uint64_t)MANY * SMALL, got_done, &room);
    while (!room.is_there && n < 100000) {
        uint64_t start = clock_mono_ms();
        struct answer a;

        CHECK_OK(stat_blob(&f, &h, &a));
        read_blob(&f, &h);
        took_ms[n++] = clock_mono_ms() - start;
    }
    CHECK_OK(room.e);
    qsort(took_ms, n, sizeof *took_ms, compare_ms);
    printf("    %zu reads, of 100 the slowest took %u ms, of all %u ms\n", n,
           (unsigned)took_ms[n * 99 / 100], (unsigned)took_ms[n - 1]);
    p99 = took_ms[n * 99 / 100];
    test_record("read during eviction, p99, ms", (double)p99);
    fixture_close(&f);
}

static void hold(struct fixture *f, const char *name, const struct hash *h,
                 enum err want)
{
    struct store_tag tag = {.hash = *h};
    struct answer a = {0};

    snprintf(tag.name, sizeof tag.name, "%s", name);
    store_tag_hold(f->store, &tag, got_done, &a);
    wait_for(f, &a);
    CHECK_ERR(a.e, want);
}

static void untag(struct fixture *f, const char *name)
{
    struct answer a = {0};

    store_tag_delete(f->store, name, got_done, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
}

TEST(cache, a_takeover_does_not_move_an_existing_pin)
{
    struct fixture f;
    struct store_tag theirs = {.name = "pin"};
    struct answer other = {0}, same = {0};
    struct hash ours;

    open_with_quota(&f, QUOTA);
    ours = add_cached(&f, MIB, 1);
    theirs.hash = add_cached(&f, MIB, 2);
    hold(&f, "pin", &ours, ERR_OK);
    store_take_hold(f.store, &theirs, got_done, &other);
    wait_for(&f, &other);
    CHECK_ERR(other.e, ERR_MISMATCH);
    theirs.hash = ours;
    store_take_hold(f.store, &theirs, got_done, &same);
    wait_for(&f, &same);
    CHECK_OK(same.e);
    fixture_close(&f);
}

TEST(cache, what_a_tag_holds_stays_as_long_as_that)
{
    struct fixture f;
    struct hash asked, held, both;
    struct store_stats st;

    open_with_quota(&f, QUOTA);
    asked = add_made(&f, MIB, 1);
    held = add_cached(&f, 4 * MIB, 2);
    both = add_cached(&f, 4 * MIB, 3);
    hold(&f, "a", &asked, ERR_OK);
    hold(&f, "h", &held, ERR_OK);
    hold(&f, "b1", &both, ERR_OK);
    hold(&f, "b2", &both, ERR_OK);
    hold(&f, "x", &(struct hash){{1}}, ERR_NOT_FOUND);
    store_get_stats(f.store, &st);
    CHECK_EQ_U64(st.cached, 0);
    CHECK_ERR(make_room(&f, 2 * MIB), ERR_NO_SPACE);
    untag(&f, "a");
    untag(&f, "b1");
    CHECK_ERR(make_room(&f, 2 * MIB), ERR_NO_SPACE);
    untag(&f, "h");
    store_get_stats(f.store, &st);
    CHECK_EQ_U64(st.cached, 1);
    CHECK_EQ_U64(st.bytes_cached, 4 * MIB);
    CHECK_OK(make_room(&f, 2 * MIB));
    CHECK(is_held(&f, &asked) && !is_held(&f, &held) && is_held(&f, &both));
    fixture_close(&f);
}

TEST(cache, a_tag_holds_a_blob_whose_row_is_not_yet_complete)
{
    uint8_t *bytes = make_bytes(1000, 4);
    struct answer a = {0};
    struct store_stats st;
    struct fixture f;
    struct hash h;

    open_with_quota(&f, QUOTA);
    hash_bytes(bytes, 1000, &h);
    store_want_cached(f.store, &h, got_blob, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    CHECK_OK(blob_set_size(a.blob, 1000));
    hold(&f, "pin", &h, ERR_NOT_FOUND);
    CHECK_OK(blob_write_data(a.blob, 0, &(struct iovec){bytes, 1000}, 1));
    CHECK_OK(blob_mark_held(a.blob, 0, 1));
    hold(&f, "pin", &h, ERR_OK);
    blob_unref(a.blob);
    fixture_reopen(&f);
    check_made(&f, &h, 1000, 4);
    store_get_stats(f.store, &st);
    CHECK_EQ_U64(st.cached, 0);
    free(bytes);
    fixture_close(&f);
}

TEST(cache, goes_least_often_used_first_if_that_is_wished)
{
    struct fixture f;
    struct hash h[4];

    open_with_policy(&f, QUOTA, STORE_LFU);
    for (unsigned i = 0; i < 4; i++)
        h[i] = add_cached(&f, 2 * MIB, 10 + i);
    for (unsigned i = 0; i < 3; i++)
        read_blob(&f, &h[0]);
    for (unsigned i = 0; i < 2; i++)
        read_blob(&f, &h[2]);
    read_blob(&f, &h[1]);
    await_next_ms();
    read_blob(&f, &h[3]); /* as often as the one before, and later */
    CHECK_OK(make_room(&f, 3 * MIB));
    CHECK(!is_held(&f, &h[1]) && is_held(&f, &h[3]));
    fixture_close(&f);
    open_with_policy(&f, QUOTA, STORE_LFU); /* the order survives */
    CHECK_OK(make_room(&f, 5 * MIB));
    CHECK(!is_held(&f, &h[3]) && is_held(&f, &h[2]));
    CHECK_OK(make_room(&f, 7 * MIB));
    CHECK(!is_held(&f, &h[2]) && is_held(&f, &h[0]));
    fixture_close(&f);
}

TEST(cache, fifo_evicts_in_the_order_of_arrival_despite_reads)
{
    struct fixture f;
    struct hash h[4];

    open_with_policy(&f, QUOTA, STORE_FIFO);
    for (unsigned i = 0; i < 4; i++)
        h[i] = add_cached(&f, 2 * MIB, 10 + i);
    CHECK_EQ_U64(store_used(f.store), 0);
    for (unsigned i = 3; i-- > 0;)
        read_blob(&f, &h[i]);
    CHECK_OK(make_room(&f, 3 * MIB));
    CHECK(!is_held(&f, &h[0]) && is_held(&f, &h[3]));
    CHECK_EQ_U64(store_get_cache_stats(f.store).evictions, 1);
    read_blob(&f, &h[1]);
    fixture_close(&f);
    open_with_policy(&f, QUOTA, STORE_FIFO); /* the order survives */
    CHECK_OK(make_room(&f, 5 * MIB));
    CHECK(!is_held(&f, &h[1]) && is_held(&f, &h[2]));
    CHECK_OK(make_room(&f, 7 * MIB));
    CHECK(!is_held(&f, &h[2]) && is_held(&f, &h[3]));
    fixture_close(&f);
}

TEST(cache, what_is_to_stay_for_a_while_does_so)
{
    struct fixture f;
    struct hash h[2];

    open_with_quota(&f, QUOTA);
    for (unsigned i = 0; i < 2; i++)
        h[i] = add_cached(&f, 4 * MIB, 10 + i);
    store_keep_until(f.store, &h[0], clock_wall_ms() + 3600000);
    CHECK_OK(make_room(&f, 5 * MIB));
    CHECK(is_held(&f, &h[0]) && !is_held(&f, &h[1]));
    CHECK_ERR(make_room(&f, 7 * MIB), ERR_NO_SPACE);
    fixture_close(&f);
}

static enum store_hold spare_hash(const struct hash *h, void *arg)
{
    return hash_equal(h, arg) ? STORE_SPARED : STORE_UNHELD;
}

static enum store_hold spare_after_selection(const struct hash *h, void *arg)
{
    static unsigned queries;

    return hash_equal(h, arg) && queries++ > 0 ? STORE_SPARED : STORE_UNHELD;
}

TEST(cache, a_file_that_becomes_spared_during_its_eviction_stays)
{
    struct fixture f;
    struct hash h[2];

    open_with_quota(&f, QUOTA);
    for (unsigned i = 0; i < 2; i++)
        h[i] = add_cached(&f, 4 * MIB, 10 + i);
    store_set_holds(f.store, spare_after_selection, &h[0]);
    CHECK_OK(make_room(&f, 5 * MIB));
    CHECK(is_held(&f, &h[0]) && !is_held(&f, &h[1]));
    fixture_close(&f);
}

TEST(cache, a_spared_file_is_evicted_last)
{
    struct fixture f;
    struct hash h[2];

    open_with_quota(&f, QUOTA);
    for (unsigned i = 0; i < 2; i++)
        h[i] = add_cached(&f, 4 * MIB, 10 + i);
    store_set_holds(f.store, spare_hash, &h[0]);
    CHECK_OK(make_room(&f, 5 * MIB));
    CHECK(is_held(&f, &h[0]) && !is_held(&f, &h[1]));
    CHECK_OK(make_room(&f, 7 * MIB));
    CHECK(!is_held(&f, &h[0]));
    fixture_close(&f);
}

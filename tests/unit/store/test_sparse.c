/* Blobs with zeros: they take no space, and lost data is still told from zeros. */
#include "fixture.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/holes.h"
#include "crypto/outboard.h"
#include "crypto/zeros.h"

#define KIB ((size_t)1024)
#define MIB (KIB * KIB)

/* Data at the start, a single block, and data that ends within a group. */
#define DISK_SIZE (28 * MIB + 1000)
#define DISK_DATA (64 * KIB + 4 * KIB + 24 * KIB)
#define DATA_AT (9 * MIB)
#define SLACK (32 * KIB) /* for a file system's own blocks */

struct disk {
    uint8_t *bytes, *outboard;
    size_t size;
    struct hash hash;
};

static void disk_hash(struct disk *d)
{
    uint64_t groups = tree_groups(d->size);
    struct hash *values = malloc(groups * sizeof *values);

    d->outboard = malloc(tree_outboard_size(d->size));
    for (uint64_t g = 0; g < groups; g++)
        tree_subtree(d->bytes + g * TREE_GROUP, tree_group_len(d->size, g),
                     g * TREE_GROUP_CHUNKS, false, &values[g]);
    CHECK_OK(tree_build_outboard(values, groups, tree_sink_memory, d->outboard,
                                 &d->hash));
    free(values);
}

static struct disk disk_make(void)
{
    struct disk d = {.bytes = calloc(1, DISK_SIZE), .size = DISK_SIZE};

    memset(d.bytes, 1, 64 * KIB);
    d.bytes[5 * MIB + 8191] = 2;
    memset(d.bytes + DATA_AT, 3, 24 * KIB);
    disk_hash(&d);
    return d;
}

static void disk_free(struct disk *d)
{
    free(d->bytes);
    free(d->outboard);
}

static int open_file(const struct fixture *f, const struct hash *h,
                     const char *suffix)
{
    char path[700];
    int fd;

    blob_path(f, h, suffix, path);
    fd = open(path, O_RDWR);
    CHECK(fd >= 0);
    return fd;
}

static uint64_t on_disk(const struct fixture *f, const struct hash *h,
                        const char *suffix)
{
    int fd = open_file(f, h, suffix);
    uint64_t n = holes_allocated(fd);

    close(fd);
    return n;
}

static struct store_verified verify(struct fixture *f, const struct hash *h)
{
    struct answer a = {0};

    store_verify(f->store, h, got_verified, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    return a.verified;
}

static struct store_added finish(struct fixture *f, struct store_add *add,
                                 const struct hash *expected)
{
    struct answer a = {0};

    store_add_finish(add, expected, NULL, got_added, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    return a.added;
}

static uint64_t allocated(struct fixture *f)
{
    struct store_stats st;

    store_get_stats(f->store, &st);
    return st.bytes_allocated;
}

/* The content and the complete tree can be read, and the files are sparse. */
static void check_disk(struct fixture *f, const struct disk *d)
{
    size_t tree_len = tree_outboard_size(d->size);
    uint8_t *bytes = malloc(d->size), *tree = calloc(1, tree_len);
    struct outboard_node root = outboard_root(&d->hash, d->size);
    struct answer a;
    struct blob *b;

    CHECK_OK(get_blob(f, &d->hash, &b));
    CHECK(blob_is_complete(b));
    CHECK_OK(blob_check(b, 0, tree_groups(d->size)));
    for (size_t at = 0; at < d->size;) {
        ssize_t n = blob_copy_out(b, at, bytes + at, d->size - at);

        CHECK(n > 0);
        at += (size_t)n;
    }
    CHECK_MEM(bytes, d->size, d->bytes, d->size);
    CHECK_OK(outboard_read(
        blob_outboard(b), d->size, &root, 0, UINT64_MAX,
        &(struct outboard_reader){.sink = tree_sink_memory, .arg = tree}));
    CHECK_MEM(tree, tree_len, d->outboard, tree_len);
    blob_unref(b);
    CHECK(on_disk(f, &d->hash, ".data") <= DISK_DATA + SLACK);
    CHECK(on_disk(f, &d->hash, ".tree") < tree_len * 3 / 4);
    CHECK_OK(stat_blob(f, &d->hash, &a));
    CHECK_EQ_U64(a.item.held_bytes, d->size);
    CHECK(a.item.allocated_bytes >= DISK_DATA);
    CHECK(a.item.allocated_bytes <= DISK_DATA + SLACK);
    CHECK_EQ_U64(allocated(f), a.item.allocated_bytes);
    free(bytes);
    free(tree);
}

static enum err write_parents(void *arg, uint64_t index, const uint8_t *parents,
                              size_t n)
{
    return blob_write_parents(arg, index, parents, n);
}

/* Fill the gaps as the plain stream does: with all parents, and all zeros. */
static void fill_plainly(struct blob *b, const struct disk *d)
{
    struct outboard_node root = outboard_root(&d->hash, d->size);

    CHECK_OK(blob_set_size(b, d->size));
    for (size_t at = 0; at < d->size; at += MIB) {
        size_t len = d->size - at < MIB ? d->size - at : MIB;
        uint64_t begin = at / TREE_GROUP, end = tree_groups(at + len);
        struct iovec iov[2] = {{d->bytes + at, 700},
                               {d->bytes + at + 700, len - 700}};

        if (blob_has_groups(b, begin, end))
            continue;
        CHECK_OK(outboard_read(
            d->outboard, d->size, &root, begin, end,
            &(struct outboard_reader){.sink = write_parents, .arg = b}));
        CHECK_OK(blob_write_data(b, at, iov, 2));
        CHECK_OK(blob_mark_held(b, begin, end));
    }
}

TEST(sparse, zeros_become_holes_and_fit_a_small_quota)
{
    struct disk d = disk_make();
    struct fixture f;
    struct store_added added;
    struct blob *b;

    fixture_open(&f);
    store_set_room(f.store, MIB, 0, STORE_LRU);
    CHECK_OK(add_bytes(&f, d.bytes, d.size, NULL, &added));
    CHECK(added.allocated <= DISK_DATA + SLACK);
    check_disk(&f, &d);
    fixture_reopen(&f);
    store_set_room(f.store, MIB, 0, STORE_LRU);
    CHECK(store_room(f.store) >= MIB - DISK_DATA - SLACK);
    check_disk(&f, &d);
    CHECK_OK(delete_blob(&f, &d.hash, false));
    WAIT_UNTIL(&f, allocated(&f) == 0);
    b = want_blob(&f, &d.hash);
    fill_plainly(b, &d);
    blob_unref(b);
    fixture_reopen(&f);
    check_disk(&f, &d);
    fixture_close(&f);
    disk_free(&d);
}

TEST(sparse, runs_of_zeros_of_any_length_give_the_same_hash)
{
    static const size_t runs[][3] = {
        /* data, zeros, data */
        {0, 100, 0},         {0, 16385, 0},       {0, MIB, 0},
        {0, 2 * MIB + 1, 0}, {1, 3 * MIB, 0},     {0, 2 * MIB, 1},
        {16384, MIB, 5},     {300000, 262143, 9}, {MIB, MIB, MIB}};
    struct fixture f;

    fixture_open(&f);
    for (size_t i = 0; i < sizeof runs / sizeof *runs; i++) {
        const size_t *r = runs[i], size = r[0] + r[1] + r[2];
        uint8_t *bytes = make_bytes(size, i);
        struct store_add *add;
        struct hash h;

        memset(bytes + r[0], 0, r[1]);
        hash_bytes(bytes, size, &h);
        CHECK_OK(store_add_begin(f.store, &add));
        CHECK_OK(store_add_write(add, bytes, r[0]));
        CHECK_OK(store_add_zeros(add, r[1]));
        CHECK_OK(store_add_write(add, bytes + r[0] + r[1], r[2]));
        finish(&f, add, &h);
        check_content(&f, &h, bytes, size);
        CHECK(verify(&f, &h).is_whole);
        free(bytes);
    }
    fixture_close(&f);
}

TEST(sparse, a_file_is_added_from_its_descriptor)
{
    struct disk d = disk_make();
    struct store_add *add;
    struct fixture f;
    char path[600];
    int fd;

    snprintf(path, sizeof path, "%s/disk", test_dir());
    fd = open(path, O_RDWR | O_CREAT, 0600);
    CHECK(fd >= 0 && ftruncate(fd, DISK_SIZE) == 0);
    CHECK_OK(holes_write_at(fd, d.bytes, d.size, 0));
    /* Written zeros become holes too. */
    CHECK(pwrite(fd, d.bytes + MIB, 2 * MIB, MIB) == 2 * MIB);
    fixture_open(&f);
    CHECK_OK(store_add_begin(f.store, &add));
    CHECK_OK(store_add_read(add, fd, 0, DATA_AT + 5));
    CHECK_OK(store_add_read(add, fd, DATA_AT + 5, DISK_SIZE - DATA_AT - 5));
    finish(&f, add, &d.hash);
    check_disk(&f, &d);
    CHECK_OK(store_add_begin(f.store, &add));
    CHECK_ERR(store_add_read(add, fd, 0, DISK_SIZE + 1), ERR_TRUNCATED);
    store_add_abort(add);
    CHECK_OK(store_add_begin(f.store, &add));
    CHECK_ERR(store_add_zeros(add, UINT64_C(1) << 50), ERR_TOO_LARGE);
    store_add_abort(add);
    close(fd);
    fixture_close(&f);
    disk_free(&d);
}

static void lose_database(struct fixture *f)
{
    char dir[512], path[600];

    memcpy(dir, f->dir, sizeof dir);
    fixture_close(f);
    snprintf(path, sizeof path, "%s/firn.db", dir);
    CHECK(unlink(path) == 0);
    fixture_open_at(f, dir);
}

TEST(sparse, an_empty_disk_survives_the_loss_of_its_tree_or_its_row)
{
    static const uint64_t sizes[] = {2 * MIB, 300 * MIB + 512};
    struct fixture f;

    fixture_open(&f);
    for (size_t i = 0; i < 2; i++) {
        struct store_add *add;
        struct hasher hasher;
        struct hash h;
        struct blob *b;
        int fd;

        hasher_init(&hasher, NULL, NULL);
        for (uint64_t g = 0; g < tree_groups(sizes[i]); g++)
            CHECK_OK(
                hasher_feed(&hasher, ZEROS_GROUP, tree_group_len(sizes[i], g)));
        CHECK_OK(hasher_finish(&hasher, &h));
        CHECK_OK(store_add_begin(f.store, &add));
        CHECK_OK(store_add_zeros(add, sizes[i]));
        CHECK_EQ_U64(finish(&f, add, &h).allocated, 0);
        fd = open_file(&f, &h, ".tree");
        CHECK(ftruncate(fd, 0) == 0);
        close(fd);
        CHECK(verify(&f, &h).is_whole);
        CHECK(on_disk(&f, &h, ".tree") <= SLACK);
        lose_database(&f);
        CHECK_OK(get_blob(&f, &h, &b));
        CHECK(blob_is_complete(b));
        blob_unref(b);
        CHECK_EQ_U64(allocated(&f), 0);
    }
    fixture_close(&f);
}

static void note_lost(const struct hash *h, void *arg)
{
    *(bool *)arg = true;
}

static void punch_data(int fd)
{
    CHECK_OK(holes_clear(fd, 8 * MIB, 12 * MIB));
}

static void soil_zeros(int fd)
{
    CHECK(pwrite(fd, "x", 1, 14 * MIB + 1) == 1);
}

TEST(sparse, the_scrub_finds_damage_and_a_fetch_or_an_add_repairs_it)
{
    void (*const damages[])(int fd) = {punch_data, soil_zeros};
    const uint64_t lost_groups[] = {2, 1};
    struct disk d = disk_make();
    struct fixture f;

    fixture_open(&f);
    CHECK_OK(add_bytes(&f, d.bytes, d.size, NULL, NULL));
    for (size_t i = 0; i < 4; i++) {
        int fd = open_file(&f, &d.hash, ".data");
        bool is_lost = false;
        struct blob *b;

        damages[i % 2](fd);
        close(fd);
        store_on_lost(f.store, note_lost, &is_lost);
        store_set_scrub_interval(f.store, 1);
        WAIT_UNTIL(&f, is_lost);
        fixture_reopen(&f);
        b = want_blob(&f, &d.hash);
        CHECK_EQ_U64(blob_held_bytes(b),
                     d.size - lost_groups[i % 2] * TREE_GROUP);
        if (i < 2)
            fill_plainly(b, &d);
        else
            CHECK_OK(add_bytes(&f, d.bytes, d.size, NULL, NULL));
        blob_unref(b);
        fixture_reopen(&f);
        check_disk(&f, &d);
    }
    fixture_close(&f);
    disk_free(&d);
}

TEST(sparse, holes_in_both_files_are_not_taken_for_zeros)
{
    struct disk d = disk_make();
    struct ranges zeros;
    struct fixture f;
    struct blob *b;
    int fd;

    fixture_open(&f);
    CHECK_OK(add_bytes(&f, d.bytes, d.size, NULL, NULL));
    fixture_reopen(&f);
    fd = open_file(&f, &d.hash, ".tree");
    CHECK_OK(holes_clear(fd, 0, tree_outboard_size(d.size)));
    close(fd);
    CHECK(verify(&f, &d.hash).is_whole);
    check_disk(&f, &d);
    fixture_reopen(&f);
    fd = open_file(&f, &d.hash, ".tree");
    CHECK_OK(holes_clear(fd, 32 * KIB, 64 * KIB));
    close(fd);
    fd = open_file(&f, &d.hash, ".data");
    punch_data(fd);
    close(fd);
    CHECK_OK(get_blob(&f, &d.hash, &b));
    CHECK_ERR(blob_check(b, 0, tree_groups(d.size)), ERR_CORRUPT);
    CHECK(!blob_has_groups(b, DATA_AT / TREE_GROUP, DATA_AT / TREE_GROUP + 1));
    ranges_init(&zeros);
    CHECK_OK(blob_zero_groups(b, 0, UINT64_MAX, &zeros));
    CHECK(ranges_has(&zeros, 100) && !ranges_has(&zeros, DATA_AT / TREE_GROUP));
    ranges_clear(&zeros);
    blob_unref(b);
    fixture_close(&f);
    disk_free(&d);
}

TEST(sparse, zeros_are_held_without_their_data_and_inner_parents)
{
    struct disk d = disk_make();
    struct fixture f;
    struct blob *b;

    fixture_open(&f);
    b = want_blob(&f, &d.hash);
    CHECK_OK(blob_set_size(b, d.size));
    /* The root's right child is all zeros, and ends with a short group. */
    CHECK_OK(blob_write_parents(b, 0, d.outboard, 1));
    CHECK_ERR(blob_hold_zeros(b, 1024, 770), ERR_RANGE);
    CHECK_OK(blob_hold_zeros(b, 1024, 769));
    CHECK_EQ_U64(blob_allocated_bytes(b), 0);
    CHECK_EQ_U64(blob_space_needed(b), 16 * MIB);
    blob_expect_space(b, DISK_DATA);
    CHECK_EQ_U64(blob_space_needed(b), DISK_DATA);
    blob_unref(b);
    CHECK_EQ_U64(verify(&f, &d.hash).bad_bytes, 0);
    fixture_reopen(&f);
    b = want_blob(&f, &d.hash);
    CHECK_OK(blob_check(b, 0, tree_groups(d.size)));
    CHECK_EQ_U64(blob_held_bytes(b), d.size - 16 * MIB);
    blob_unref(b);
    fixture_close(&f);
    disk_free(&d);
}

/* ---- the cache of zero values -------------------------------------------*/

/* ThreadSanitizer leaves too little address space to map a file of 1 TiB. */
#ifndef __SANITIZE_THREAD__

/* Its zeros end after the built-in values. */
static struct hash add_huge_disk(struct fixture *f)
{
    struct store_add *add;

    CHECK_OK(store_add_begin(f->store, &add));
    CHECK_OK(store_add_zeros(add, (UINT64_C(1) << 40) + 256 * MIB + 1));
    return finish(f, add, NULL).hash;
}

TEST(sparse, zeros_are_not_hashed_again_after_a_restart)
{
    uint64_t before = zeros_hashed_groups();
    struct fixture f;
    char dir[500];
    int status;
    pid_t pid;

    snprintf(dir, sizeof dir, "%s/data", test_dir());
    fflush(stdout);
    pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        fixture_open_at(&f, dir);
        (void)add_huge_disk(&f);
        fixture_close(&f);
        _exit(zeros_hashed_groups() - before < ZEROS_MAX_GROUPS);
    }
    CHECK(waitpid(pid, &status, 0) == pid && status == 0);
    fixture_open_at(&f, dir);
    (void)add_huge_disk(&f);
    CHECK_EQ_U64(zeros_hashed_groups(), before);
    fixture_close(&f);
}

#endif

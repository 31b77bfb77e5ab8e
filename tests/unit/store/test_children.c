/* Files of collections: they come and go with the collections that have them. */
#include "docs.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/rng.h"

/* ---- collections ------------------------------------------------------------*/

struct adding {
    struct hash *hashes;
    size_t at, left;
};

static void on_added(enum err e, const struct store_added *added, void *arg)
{
    struct adding *a = arg;

    CHECK_OK(e);
    a->left--;
}

/* Blobs `first` .. as the client uploads the files of a folder: by-products. */
static void add_files(struct fixture *f, unsigned first, size_t len,
                      struct hash *out)
{
    struct adding a = {.left = len};

    for (size_t i = 0; i < len; i++) {
        struct store_add *add;
        char text[32];

        snprintf(text, sizeof text, "file %u", first + (unsigned)i);
        hash_bytes(text, strlen(text), &out[i]);
        CHECK_OK(store_add_begin(f->store, &add));
        CHECK_OK(store_add_write(add, text, strlen(text)));
        store_add_keep(add, STORE_KEEP_CACHE);
        store_add_finish(add, &out[i], NULL, on_added, &a);
    }
    WAIT_UNTIL(f, a.left == 0);
}

struct taken {
    bool is_there;
    enum err e;
    bool is_missing;
    struct hash missing;
};

static void on_taken(enum err e, const struct hash *missing, void *arg)
{
    struct taken *t = arg;

    *t = (struct taken){.is_there = true, .e = e};
    t->is_missing = missing != NULL;
    if (missing != NULL)
        t->missing = *missing;
}

static struct taken take(struct fixture *f, const struct hash *parent,
                         const struct hash *files, size_t len)
{
    struct taken t = {0};

    store_set_children(f->store, parent, files, len, on_taken, &t);
    CHECK(!t.is_there);
    WAIT_UNTIL(f, t.is_there);
    return t;
}

/* The hash sequence of these files. */
static struct hash add_collection(struct fixture *f, const struct hash *files,
                                  size_t len)
{
    struct store_added added;
    struct taken t;

    CHECK_OK(add_bytes(f, files[0].b, len * sizeof *files, NULL, &added));
    t = take(f, &added.hash, files, len);
    CHECK_OK(t.e);
    CHECK(!t.is_missing);
    return added.hash;
}

static bool is_held(struct fixture *f, const struct hash *h)
{
    struct answer a;
    enum err e = stat_blob(f, h, &a);

    CHECK(e == ERR_OK || e == ERR_NOT_FOUND);
    return e == ERR_OK;
}

static uint64_t blobs_of(struct fixture *f)
{
    struct store_stats st;

    store_get_stats(f->store, &st);
    return st.blobs_complete + st.blobs_partial + st.contents;
}

/* What GET /blobs lists. */
static size_t count_listed(struct fixture *f)
{
    struct answer a = {0};

    store_list(f->store, &(struct store_query){.limit = 1000}, got_list, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    return a.len;
}

/* ---- tests --------------------------------------------------------------------*/

TEST(children, are_not_listed_and_go_with_their_collection)
{
    struct fixture f;
    struct hash files[3], all;

    fixture_open(&f);
    add_files(&f, 0, 3, files);
    CHECK_EQ_U64(count_listed(&f), 3);
    all = add_collection(&f, files, 3);
    CHECK_EQ_U64(count_listed(&f), 1);
    CHECK_EQ_U64(blobs_of(&f), 4);
    fixture_reopen(&f);
    CHECK_EQ_U64(count_listed(&f), 1);
    CHECK_ERR(delete_blob(&f, &files[0], false), ERR_CONFLICT);
    CHECK_ERR(delete_blob(&f, &all, false), ERR_OK);
    WAIT_UNTIL(&f, blobs_of(&f) == 0);
    fixture_close(&f);
}

TEST(children, shared_by_collections_and_a_document_go_after_the_last)
{
    struct fixture f;
    struct hash files[3], a, b;
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    add_files(&f, 0, 3, files); /* 1 is in both, 2 also in the document */
    a = add_collection(&f, files, 3);
    b = add_collection(&f, &files[1], 2);
    put_item(&f, doc, text_item(1, "k", 1, "file 2"));
    check_doc(&f, doc);
    CHECK_OK(delete_blob(&f, &a, false));
    WAIT_UNTIL(&f, !is_held(&f, &files[0]));
    CHECK(is_held(&f, &files[1]) && is_held(&f, &files[2]));
    CHECK_OK(delete_blob(&f, &b, false));
    WAIT_UNTIL(&f, !is_held(&f, &files[1]));
    CHECK(is_held(&f, &files[2]));
    check_doc(&f, doc);
    put_item(&f, doc, text_item(1, "k", 2, ""));
    WAIT_UNTIL(&f, !is_held(&f, &files[2]));
    fixture_close(&f);
}

TEST(children, of_a_collection_that_comes_twice_go_with_it)
{
    struct fixture f;
    struct hash files[3], all;

    fixture_open(&f);
    add_files(&f, 0, 2, files);
    files[2] = files[0]; /* two files with the same content */
    all = add_collection(&f, files, 3);
    add_files(&f, 0, 2, files);
    add_collection(&f, files, 3);
    CHECK_EQ_U64(count_listed(&f), 1);
    CHECK_OK(delete_blob(&f, &all, false));
    WAIT_UNTIL(&f, blobs_of(&f) == 0);
    fixture_close(&f);
}

/* The files are about to go when they are added again. */
TEST(children, of_a_deleted_collection_can_be_added_again_at_once)
{
    enum { MANY = 700 };
    static struct hash files[MANY];
    struct fixture f;
    struct hash all;

    fixture_open(&f);
    add_files(&f, 0, MANY, files);
    for (unsigned round = 0; round < 5; round++) {
        all = add_collection(&f, files, MANY);
        CHECK_OK(delete_blob(&f, &all, false));
        add_files(&f, 0, MANY, files);
    }
    all = add_collection(&f, files, MANY);
    CHECK_EQ_U64(count_listed(&f), 1);
    fixture_close(&f);
}

TEST(children, that_somebody_added_or_tagged_stay)
{
    struct fixture f;
    struct hash files[4], all;

    fixture_open(&f);
    CHECK_OK(add_bytes(&f, (const uint8_t *)"file 0", 6, NULL, NULL));
    add_files(&f, 0, 4, files);
    all = add_collection(&f, files, 4);
    CHECK_OK(add_bytes(&f, (const uint8_t *)"file 1", 6, NULL, NULL));
    CHECK_OK(set_tag(&f, "tag", &files[2]));
    CHECK_EQ_U64(count_listed(&f), 4);
    CHECK_OK(delete_blob(&f, &all, false));
    WAIT_UNTIL(&f, !is_held(&f, &files[3]));
    CHECK_EQ_U64(blobs_of(&f), 3);
    CHECK_EQ_U64(count_listed(&f), 3);
    fixture_close(&f);
}

TEST(children, that_are_not_held_are_named_and_belong_to_it_when_they_come)
{
    struct fixture f;
    struct hash files[4], all;
    struct store_added added;
    struct blob *b;
    struct taken t;

    fixture_open(&f);
    add_files(&f, 0, 2, files);
    files[2] = HASH_EMPTY; /* always held */
    hash_bytes("file 7", 6, &files[3]);
    CHECK_ERR(take(&f, &files[3], files, 2).e, ERR_NOT_FOUND);
    CHECK_OK(add_bytes(&f, files[0].b, sizeof files, NULL, &added));
    all = added.hash;
    t = take(&f, &all, files, 4);
    CHECK_OK(t.e);
    CHECK(t.is_missing && hash_equal(&t.missing, &files[3]));
    b = want_blob(&f, &files[3]);
    t = take(&f, &all, files, 4);
    CHECK(t.is_missing && hash_equal(&t.missing, &files[3]));
    blob_unref(b);
    add_files(&f, 7, 1, &files[3]);
    CHECK(!take(&f, &all, files, 4).is_missing);
    CHECK_EQ_U64(count_listed(&f), 1);
    CHECK_OK(delete_blob(&f, &all, false));
    WAIT_UNTIL(&f, blobs_of(&f) == 0);
    fixture_close(&f);
}

/* The steps take the files in the order of their hashes, so each step has some of the 300. */
TEST(children, are_registered_in_several_rounds_of_steps)
{
    enum { MANY = 24001 };
    static struct hash files[MANY];
    struct store_added added;
    struct fixture f;
    struct taken t;

    fixture_open(&f);
    add_files(&f, 0, 300, files);
    for (uint32_t i = 300; i < MANY; i++)
        hash_bytes(&i, sizeof i, &files[i]);
    CHECK_ERR(take(&f, &files[MANY - 1], files, MANY).e, ERR_NOT_FOUND);
    CHECK_OK(add_bytes(&f, files[0].b, sizeof files, NULL, &added));
    t = take(&f, &added.hash, files, MANY);
    CHECK_OK(t.e);
    CHECK(t.is_missing && hash_equal(&t.missing, &files[300]));
    CHECK_EQ_U64(count_listed(&f), 1);
    fixture_close(&f);
}

/* More than one step each way, with a restart in the middle of the second. */
TEST(children, of_a_large_collection_go_after_a_restart)
{
    enum { MANY = 1700 };
    static struct hash files[MANY];
    struct fixture f;
    struct hash all;
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    add_files(&f, 0, MANY, files);
    all = add_collection(&f, files, MANY);
    check_doc(&f, doc);
    CHECK_OK(delete_blob(&f, &all, false));
    CHECK(blobs_of(&f) > 0);
    fixture_reopen(&f);
    WAIT_UNTIL(&f, blobs_of(&f) == 0);
    check_doc(&f, doc);
    fixture_close(&f);
}

/* ---- a crash --------------------------------------------------------------------*/

#define ROUNDS 6
#define FILES 1200

static struct hash crash_files[FILES];

/* Makes the collection and deletes it, again and again. */
static void work_forever(const char *dir, int pipe_fd)
{
    struct fixture f;
    struct hash all;

    fixture_open_at(&f, dir);
    for (;;) {
        add_files(&f, 0, FILES, crash_files);
        if (write(pipe_fd, "+", 1) != 1)
            _exit(1);
        all = add_collection(&f, crash_files, FILES);
        CHECK_OK(delete_blob(&f, &all, false));
    }
}

static void run_and_kill(const char *dir)
{
    struct timespec ts = {.tv_nsec = (long)rng_below(40000000)};
    int ends[2];
    pid_t pid;
    char c;

    CHECK(pipe(ends) == 0);
    fflush(stdout);
    pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        close(ends[0]);
        work_forever(dir, ends[1]);
        _exit(1);
    }
    close(ends[1]);
    CHECK(read(ends[0], &c, 1) == 1);
    ppoll(NULL, 0, &ts, NULL); /* so that the end comes at any point */
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    close(ends[0]);
}

TEST(children, are_counted_right_after_a_crash_between_steps)
{
    char dir[500];
    struct fixture f;
    struct hash all;
    int64_t doc;

    snprintf(dir, sizeof dir, "%s/data", test_dir());
    fixture_open_at(&f, dir);
    doc = make_doc(&f, 1);
    fixture_close(&f);
    for (unsigned round = 0; round < ROUNDS; round++) {
        run_and_kill(dir);
        fixture_open_at(&f, dir);
        check_doc(&f, doc);
        add_files(&f, 0, FILES, crash_files);
        all = add_collection(&f, crash_files, FILES);
        check_doc(&f, doc);
        CHECK_EQ_U64(count_listed(&f), 1);
        CHECK_OK(delete_blob(&f, &all, false));
        WAIT_UNTIL(&f, blobs_of(&f) == 0);
        check_doc(&f, doc);
        fixture_close(&f);
    }
}

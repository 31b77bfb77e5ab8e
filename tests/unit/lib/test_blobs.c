/* Blobs through firn.h: what comes in is what goes out, here and on another node. */
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

#include "two_nodes.h"

#define LARGE 20000003

static void check_file(const char *path, const char *want, size_t want_len)
{
    size_t len;
    uint8_t *got = test_read_file(path, &len);

    CHECK_MEM(got, len, want, want_len);
    free(got);
}

TEST(lib_blobs, each_way_to_add_gives_the_same_hash)
{
    struct firn_node *node = open_test_node("a");
    char *bytes = make_bytes(100000);
    char memory[FIRN_HASH_SIZE], pieces[FIRN_HASH_SIZE], file[FIRN_HASH_SIZE];
    char path[512], copy[512];
    struct firn_add *add;
    uint64_t size;
    FILE *f = fopen(path_in_test("file", path), "w");

    CHECK(f != NULL && fwrite(bytes, 1, 100000, f) == 100000);
    fclose(f);
    CHECK_FIRN(firn_add(node, bytes, 100000, memory, &error));
    CHECK_FIRN(firn_add_begin(node, &add, &error));
    for (size_t at = 0; at < 100000; at += 1000)
        CHECK_FIRN(firn_add_write(add, bytes + at, 1000, &error));
    CHECK_FIRN(firn_add_finish(add, pieces, &error));
    CHECK_FIRN(firn_add_file(node, path, file, &error));
    CHECK_STR(pieces, memory);
    CHECK_STR(file, memory);
    CHECK_FIRN(firn_size(node, memory, &size, &error));
    CHECK_EQ_U64(size, 100000);
    CHECK_FIRN(firn_export(node, memory, path_in_test("copy", copy), &error));
    check_file(copy, bytes, 100000);

    CHECK_FIRN(firn_delete(node, memory, &error));
    CHECK_REFUSED(firn_size(node, memory, &size, &error), FIRN_NOT_FOUND);
    firn_close(node);
    free(bytes);
}

TEST(lib_blobs, a_sparse_file_stays_sparse)
{
    enum { SIZE = 6000000, DATA_AT = 3000000 };
    struct firn_node *node = open_test_node("a");
    char *bytes = calloc(1, SIZE);
    char hash[FIRN_HASH_SIZE], path[512], copy[512];
    int fd = open(path_in_test("disk", path), O_WRONLY | O_CREAT, 0600);
    struct stat st;

    bytes[DATA_AT] = 'x';
    CHECK(ftruncate(fd, SIZE) == 0 && pwrite(fd, "x", 1, DATA_AT) == 1);
    close(fd);
    CHECK_FIRN(firn_add_file(node, path, hash, &error));
    CHECK_FIRN(firn_export(node, hash, path_in_test("copy", copy), &error));
    check_file(copy, bytes, SIZE);
    CHECK(stat(copy, &st) == 0 && st.st_blocks * 512 <= 65536);
    firn_close(node);
    free(bytes);
}

enum { CHANGING_SIZE = 8 << 20 };

struct file_writer {
    int fd;
    bool appends;
    atomic_bool stop;
    atomic_uint writes;
};

/* In each true state of a rewritten file, its first and its last number differ by at most 1. */
static void *keep_writing(void *arg)
{
    struct file_writer *w = arg;

    for (uint32_t n = 1; !atomic_load(&w->stop); n++) {
        if (w->appends)
            CHECK(pwrite(w->fd, "x", 1, CHANGING_SIZE + n - 1) == 1);
        else
            CHECK(pwrite(w->fd, &n, 4, 0) == 4 &&
                  pwrite(w->fd, &n, 4, CHANGING_SIZE - 4) == 4);
        atomic_store(&w->writes, n);
    }
    return NULL;
}

static enum firn_status add_while_writing(struct firn_node *node, bool appends,
                                          char hash[FIRN_HASH_SIZE])
{
    char path[512], *zeros = calloc(1, CHANGING_SIZE);
    struct file_writer w = {
        .fd = open(path_in_test("file", path), O_WRONLY | O_CREAT, 0600),
        .appends = appends};
    enum firn_status status;
    pthread_t thread;

    CHECK(write(w.fd, zeros, CHANGING_SIZE) == CHANGING_SIZE);
    CHECK(pthread_create(&thread, NULL, keep_writing, &w) == 0);
    while (atomic_load(&w.writes) == 0)
        sched_yield();
    status = firn_add_file(node, path, hash, NULL);
    atomic_store(&w.stop, true);
    pthread_join(thread, NULL);
    close(w.fd);
    free(zeros);
    return status;
}

TEST(lib_blobs, a_changing_file_is_never_torn_and_a_growing_one_is_added)
{
    struct firn_node *node = open_test_node("a");
    char hash[FIRN_HASH_SIZE], copy[512];
    enum firn_status status = add_while_writing(node, false, hash);
    uint32_t first, last;
    uint64_t size;

    /* On a busy machine, the writer can pause for a whole reading. */
    if (status != FIRN_CONFLICT) {
        size_t len;
        uint8_t *got;

        CHECK_FIRN(status);
        CHECK_FIRN(firn_export(node, hash, path_in_test("copy", copy), &error));
        got = test_read_file(copy, &len);
        memcpy(&first, got, 4);
        memcpy(&last, got + len - 4, 4);
        CHECK(first - last <= 1);
        free(got);
    }
    CHECK_FIRN(add_while_writing(node, true, hash));
    CHECK_FIRN(firn_size(node, hash, &size, &error));
    CHECK(size > CHANGING_SIZE);
    firn_close(node);
}

struct seen {
    uint64_t bytes, size;
    unsigned calls;
    int stop;
};

static int on_progress(const struct firn_progress *p, void *arg)
{
    struct seen *seen = arg;

    CHECK(p->bytes >= seen->bytes);
    seen->bytes = p->bytes;
    seen->size = p->size;
    seen->calls++;
    return seen->stop;
}

TEST(lib_blobs, a_blob_goes_from_node_to_node_in_one_process)
{
    struct firn_node *a = open_test_node("a"), *b = open_test_node("b");
    char *bytes = make_bytes(LARGE), *ticket, path[512], hash[FIRN_HASH_SIZE];
    char at[1][FIRN_ADDRESS_SIZE];
    struct seen seen = {0};
    struct firn_get_options options = {.progress = on_progress, .arg = &seen};
    const char *peers[] = {at[0], NULL};

    CHECK(strcmp(firn_id(a), firn_id(b)) != 0);
    CHECK_FIRN(firn_add(a, bytes, LARGE, hash, &error));
    CHECK_FIRN(firn_ticket(a, hash, &ticket, &error));
    CHECK_FIRN(
        firn_get(b, ticket, path_in_test("got", path), &options, &error));
    check_file(path, bytes, LARGE);
    CHECK(seen.calls > 0);
    CHECK_EQ_U64(seen.bytes, LARGE);
    CHECK_EQ_U64(seen.size, LARGE);

    /* The other way to say the same: a hash, and who has it. The blob must be shared. */
    CHECK_EQ_U64(firn_addresses(a, at, 1), 1);
    CHECK_FIRN(firn_add(a, bytes, 1000, hash, &error));
    options = (struct firn_get_options){.peers = peers};
    CHECK_REFUSED(firn_get(b, hash, path, &options, &error), FIRN_NOT_FOUND);
    firn_free(ticket);
    CHECK_FIRN(firn_ticket(a, hash, &ticket, &error));
    CHECK_FIRN(firn_get(b, hash, path, &options, &error));
    check_file(path, bytes, 1000);
    firn_free(ticket);
    firn_close(b);
    firn_close(a);
    free(bytes);
}

TEST(lib_blobs, a_progress_callback_ends_the_call)
{
    struct firn_node *a = open_test_node("a"), *b = open_test_node("b");
    struct seen seen = {.stop = 1};
    struct firn_get_options options = {.progress = on_progress, .arg = &seen};
    char address[1][FIRN_ADDRESS_SIZE], what[FIRN_HASH_SIZE];
    const char *peers[] = {address[0], NULL};

    /* Nobody has it, and nobody is there to say so. */
    memset(what, 'a', sizeof what - 1);
    what[sizeof what - 1] = '\0';
    firn_addresses(a, address, 1);
    firn_close(a);
    options.peers = peers;
    CHECK_REFUSED(firn_get(b, what, NULL, &options, &error), FIRN_CANCELLED);
    firn_close(b);
}

TEST(lib_blobs, the_end_of_a_blob_is_read_before_its_middle_is_here)
{
    struct firn_node *a = open_test_node("a");
    /* Slow enough that all of it takes 20 seconds. */
    static const char *const slow[] = {"p2p.listen=127.0.0.1:0",
                                       "limits.download=1000000", NULL};
    char *bytes = make_bytes(LARGE), *ticket, hash[FIRN_HASH_SIZE], dir[512];
    char part[3000];
    struct firn_reader *r;
    struct firn_node *b;
    uint64_t size;
    size_t got;

    CHECK_FIRN(firn_open(path_in_test("b", dir), slow, &b, &error));
    CHECK_FIRN(firn_add(a, bytes, LARGE, hash, &error));
    CHECK_FIRN(firn_ticket(a, hash, &ticket, &error));
    CHECK_FIRN(firn_read_open(b, ticket, NULL, &r, &error));
    CHECK_EQ_U64(firn_read_size(r), LARGE);
    CHECK_FIRN(firn_read(r, LARGE - 1000, part, sizeof part, &got, &error));
    CHECK_MEM(part, got, bytes + LARGE - 1000, 1000);
    CHECK_FIRN(firn_read(r, 10000000, part, sizeof part, &got, &error));
    CHECK_MEM(part, got, bytes + 10000000, sizeof part);
    CHECK_FIRN(firn_read(r, LARGE, part, sizeof part, &got, &error));
    CHECK_EQ_U64(got, 0);
    CHECK_REFUSED(firn_size(b, hash, &size, &error), FIRN_NOT_FOUND);
    firn_read_close(r);
    firn_free(ticket);
    firn_close(b);
    firn_close(a);
    free(bytes);
}

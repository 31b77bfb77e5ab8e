/* Repeated downloads get a verified copy, and the copies take bounded memory. */
#include "fixture.h"

#include <fcntl.h>
#include <unistd.h>

#include "store/read/content_cache.h"

#define LEN 65536

static struct blob *open_made(struct fixture *f, size_t len, uint64_t seed)
{
    struct hash h = add_made(f, len, seed);
    struct blob *b = NULL;

    CHECK_OK(get_blob(f, &h, &b));
    CHECK_OK(blob_check(b, 0, tree_groups(len)));
    return b;
}

/* Download the blob twice. A copy must have the right bytes. */
static bool gets_copy(struct blob *b)
{
    const uint8_t *content;
    struct hash h;

    (void)content_cache_get(b);
    content = content_cache_get(b);
    if (content == NULL)
        return false;
    hash_bytes(content, blob_size(b, NULL), &h);
    CHECK(hash_equal(&h, blob_hash(b)));
    return true;
}

static void damage_file(const struct fixture *f, const struct blob *b)
{
    char path[700];
    int fd;

    blob_path(f, blob_hash(b), ".data", path);
    CHECK(chmod(path, 0600) == 0);
    fd = open(path, O_WRONLY);
    CHECK(fd >= 0 && pwrite(fd, "damage", 6, LEN / 2) == 6);
    close(fd);
}

TEST(content_cache, only_a_repeated_download_of_a_short_blob_gets_a_copy)
{
    struct blob *short_blob, *long_blob;
    struct fixture f;

    fixture_open(&f);
    short_blob = open_made(&f, LEN + 1, 1);
    long_blob = open_made(&f, CONTENT_CACHE_BLOB_MAX + 1, 2);
    CHECK(content_cache_get(short_blob) == NULL);
    CHECK(gets_copy(short_blob));
    CHECK(!gets_copy(long_blob));
    blob_unref(short_blob);
    blob_unref(long_blob);
    fixture_close(&f);
}

TEST(content_cache, damage_of_the_file_never_reaches_a_copy)
{
    struct blob *early, *late;
    struct fixture f;

    fixture_open(&f);
    early = open_made(&f, LEN, 1);
    late = open_made(&f, LEN, 2);
    CHECK(gets_copy(early));
    damage_file(&f, early);
    damage_file(&f, late);
    CHECK(gets_copy(early));
    CHECK(!gets_copy(late));
    blob_unref(early);
    blob_unref(late);
    fixture_close(&f);
}

TEST(content_cache, the_copies_are_bounded_and_end_with_their_handles)
{
    enum { FITTING = CONTENT_CACHE_BYTES / CONTENT_CACHE_BLOB_MAX };
    struct blob *blobs[FITTING + 1];
    struct fixture f;

    fixture_open(&f);
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i <= FITTING; i++) {
            blobs[i] = open_made(&f, CONTENT_CACHE_BLOB_MAX, i + 1);
            CHECK(gets_copy(blobs[i]) == (i < FITTING));
        }
        for (size_t i = 0; i <= FITTING; i++)
            blob_unref(blobs[i]);
        fixture_reopen(&f);
    }
    fixture_close(&f);
}

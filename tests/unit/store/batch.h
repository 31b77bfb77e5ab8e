/* Batches of generated blobs, and the pack files of a fixture. */
#pragma once

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fixture.h"

#define BATCH_MAX 200

struct batch {
    struct store_batch_item items[BATCH_MAX];
    size_t len;
};

static inline void batch_append(struct batch *b, size_t size, uint64_t seed)
{
    struct store_batch_item *item = &b->items[b->len++];

    CHECK(b->len <= BATCH_MAX);
    *item =
        (struct store_batch_item){.bytes = make_bytes(size, seed), .len = size};
    hash_bytes(item->bytes, size, &item->hash);
}

/* `len` different blobs of `size` bytes. */
static inline void batch_make(struct batch *b, size_t len, size_t size,
                              uint64_t seed)
{
    b->len = 0;
    for (size_t i = 0; i < len; i++)
        batch_append(b, size, seed * BATCH_MAX + i);
}

static inline void batch_clear(struct batch *b)
{
    while (b->len > 0)
        free((void *)b->items[--b->len].bytes);
}

static inline enum err batch_store(struct fixture *f, struct batch *b)
{
    struct answer a = {0};

    store_add_batch(f->store, b->items, b->len, STORE_KEEP, got_done, &a);
    wait_for(f, &a);
    return a.e;
}

static inline void batch_check(struct fixture *f, const struct batch *b,
                               size_t begin, size_t end)
{
    for (size_t i = begin; i < end; i++)
        check_content(f, &b->items[i].hash, b->items[i].bytes, b->items[i].len);
}

static inline void batch_delete(struct fixture *f, const struct batch *b,
                                size_t begin, size_t end)
{
    for (size_t i = begin; i < end; i++)
        CHECK_OK(delete_blob(f, &b->items[i].hash, false));
}

struct pack_files {
    size_t len;
    uint64_t bytes;
    char path[700]; /* of one of them */
};

static inline struct pack_files find_packs(const char *dir)
{
    struct pack_files found = {0};
    char pattern[600];
    struct stat st;
    glob_t g = {0};

    snprintf(pattern, sizeof pattern, "%s/blobs/packs/*.pack", dir);
    (void)glob(pattern, 0, NULL, &g);
    for (; found.len < g.gl_pathc; found.len++) {
        snprintf(found.path, sizeof found.path, "%s", g.gl_pathv[found.len]);
        if (stat(found.path, &st) == 0)
            found.bytes += (uint64_t)st.st_size;
    }
    globfree(&g);
    return found;
}

#include "store/read/content_cache.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "store/blob_int.h"
#include "store/read/blob_read.h"

struct cached_content {
    size_t len;
    uint8_t bytes[];
};

static atomic_size_t used_bytes;

/* NULL: the cache is full, or memory has run out. */
static struct cached_content *new_content(size_t len)
{
    struct cached_content *c = NULL;

    if (atomic_fetch_add(&used_bytes, len) + len <= CONTENT_CACHE_BYTES)
        c = malloc(sizeof *c + len);
    if (c == NULL)
        atomic_fetch_sub(&used_bytes, len);
    else
        c->len = len;
    return c;
}

static void free_content(struct cached_content *c)
{
    if (c != NULL)
        atomic_fetch_sub(&used_bytes, c->len);
    free(c);
}

const uint8_t *content_cache_get(struct blob *b)
{
    struct cached_content *known = atomic_load(&b->content), *c;
    uint64_t size;

    if (known != NULL)
        return known->bytes;
    size = blob_size(b, NULL);
    if (size > CONTENT_CACHE_BLOB_MAX || !blob_is_complete(b) ||
        !atomic_exchange(&b->was_downloaded, true))
        return NULL;
    c = new_content((size_t)size);
    if (c != NULL && blob_try_read(b, 0, c->bytes, c->len) &&
        atomic_compare_exchange_strong(&b->content, &known, c))
        return c->bytes;
    free_content(c);
    return known != NULL ? known->bytes : NULL;
}

void content_cache_release(struct blob *b)
{
    free_content(atomic_exchange(&b->content, NULL));
}

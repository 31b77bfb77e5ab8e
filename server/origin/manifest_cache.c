#include "server/origin/manifest_cache.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/hash.h"

#define ENTRIES 128
#define ENTRY_MAX_BYTES (32u << 10)

static struct cached_manifest {
    struct hash key;
    void *text; /* NULL: unused */
    size_t len;
} entries[ENTRIES];
static size_t oldest;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

bool manifest_cache_get(const char *url, struct buf *out)
{
    bool is_found = false;
    struct hash key;

    hash_bytes(url, strlen(url), &key);
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < ENTRIES && !is_found; i++)
        is_found = entries[i].text != NULL &&
                   hash_equal(&entries[i].key, &key) &&
                   buf_add(out, entries[i].text, entries[i].len) == ERR_OK;
    pthread_mutex_unlock(&lock);
    return is_found;
}

void manifest_cache_put(const char *url, struct slice text)
{
    struct cached_manifest entry = {.len = text.len};

    if (text.len > 0 && text.len <= ENTRY_MAX_BYTES)
        entry.text = malloc(text.len);
    if (entry.text == NULL)
        return;
    memcpy(entry.text, text.ptr, text.len);
    hash_bytes(url, strlen(url), &entry.key);
    pthread_mutex_lock(&lock);
    free(entries[oldest].text);
    entries[oldest] = entry;
    oldest = (oldest + 1) % ENTRIES;
    pthread_mutex_unlock(&lock);
}

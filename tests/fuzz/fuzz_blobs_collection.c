/* links: firn_blobs */
#include <stdlib.h>
#include <string.h>

#include "formats/collection.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void check_path(const struct slice *path)
{
    if (path->len == 0 || path->ptr[0] == '/' ||
        memchr(path->ptr, 0, path->len) != NULL ||
        (path->len >= 3 && memcmp(path->ptr, "../", 3) == 0) ||
        memmem(path->ptr, path->len, "/../", 4) != NULL ||
        memmem(path->ptr, path->len, "//", 2) != NULL)
        abort();
}

static int is_same(const struct slice *a, const struct slice *b)
{
    return a->len == b->len && (a->len == 0 || !memcmp(a->ptr, b->ptr, a->len));
}

/* The entries without a fault are written and read back the same. */
static void check_written(const struct manifest_entry *entries, size_t len,
                          size_t files)
{
    struct collection c;
    struct buf b;

    buf_init(&b, SIZE_MAX);
    if (collection_write(&b, entries, len) != ERR_OK ||
        collection_parse(b.ptr, b.len, files + 1, &c) != ERR_OK || c.len != len)
        abort();
    for (size_t i = 0; i < len; i++)
        if (c.entries[i].fault != NULL ||
            c.entries[i].kind != entries[i].kind ||
            c.entries[i].mode != entries[i].mode ||
            !is_same(&c.entries[i].path, &entries[i].path) ||
            !is_same(&c.entries[i].target, &entries[i].target))
            abort();
    collection_clear(&c);
    buf_clear(&b);
}

/* The first byte says how many children there are. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct collection c;
    size_t good = 0, files = 0;

    if (len == 0 ||
        collection_parse(bytes + 1, len - 1, bytes[0], &c) != ERR_OK)
        return 0;
    for (size_t i = 0; i < c.len; i++) {
        if (c.entries[i].fault != NULL)
            continue;
        check_path(&c.entries[i].path);
        files += c.entries[i].kind == MANIFEST_FILE;
        c.entries[good++] = c.entries[i];
    }
    check_written(c.entries, good, files);
    collection_clear(&c);
    return 0;
}

#include "raft/compression.h"

#include <zstd.h>

#include "base/minmax.h"
#include "raft/raft_message.h"

#define TAIL_MAX 2048 /* bytes of the previous message in the dictionary */
/* Random hex digits have many short matches, which cost more than the digits. */
#define MATCH_MIN 7

void raft_dictionary_clear(struct raft_dictionary *d)
{
    buf_clear(&d->bytes);
    d->list_len = 0;
}

static enum err update_dictionary(struct raft_dictionary *d,
                                  struct slice message)
{
    struct slice list = {d->bytes.ptr, d->list_len};
    size_t tail_len = min_u64(message.len, TAIL_MAX);
    struct raft_message m;
    const struct raft_append_entries *a = &m.append_entries;
    struct buf next;
    enum err e = raft_read_message(message.ptr, message.len, &m);

    if (e != ERR_OK)
        return e;
    for (unsigned i = 0; m.type == RAFT_APPEND_ENTRIES && i < a->n_entries; i++)
        if (a->entries[i].type == RAFT_CHANGE)
            list =
                (struct slice){a->entries[i].buf.base, a->entries[i].buf.len};
    buf_init(&next, list.len + tail_len);
    e = buf_add(&next, list.ptr, list.len);
    if (e == ERR_OK)
        e = buf_add(&next, message.ptr + message.len - tail_len, tail_len);
    raft_clear_message(&m);
    buf_clear(e == ERR_OK ? &d->bytes : &next);
    if (e == ERR_OK)
        *d = (struct raft_dictionary){.bytes = next, .list_len = list.len};
    return e;
}

enum err raft_compress(struct raft_dictionary *d, struct slice message,
                       struct buf *out)
{
    size_t len = ZSTD_compressBound(message.len);
    ZSTD_CCtx *z;
    enum err e;

    if (message.len < RAFT_COMPRESS_MIN || message.len > RAFT_COMPRESS_MAX)
        return ERR_RANGE;
    e = buf_reserve(out, 1 + len);
    if (e != ERR_OK)
        return e;
    z = ZSTD_createCCtx();
    if (z == NULL)
        return ERR_NOMEM;
    /* With the checksum, a wrong dictionary cannot put wrong entries into a log. */
    (void)ZSTD_CCtx_setParameter(z, ZSTD_c_checksumFlag, 1);
    (void)ZSTD_CCtx_setParameter(z, ZSTD_c_minMatch, MATCH_MIN);
    (void)ZSTD_CCtx_refPrefix(z, d->bytes.ptr, d->bytes.len);
    out->ptr[out->len] = RAFT_COMPRESSED;
    len = ZSTD_compress2(z, out->ptr + out->len + 1, len, message.ptr,
                         message.len);
    ZSTD_freeCCtx(z);
    e = ZSTD_isError(len) ? ERR_NOMEM : update_dictionary(d, message);
    if (e == ERR_OK)
        out->len += 1 + len;
    return e;
}

enum err raft_expand(struct raft_dictionary *d, struct slice compressed,
                     struct buf *out)
{
    unsigned long long len;
    struct cursor c;
    uint64_t head;
    ZSTD_DCtx *z;
    enum err e;

    /* The magic number excludes the decoders of zstd's obsolete formats. */
    cursor_init(&c, compressed.ptr, compressed.len);
    if (!cursor_u64le(&c, &head) || (uint8_t)head != RAFT_COMPRESSED ||
        (uint32_t)(head >> 8) != ZSTD_MAGICNUMBER)
        return ERR_PROTO;
    compressed = (struct slice){compressed.ptr + 1, compressed.len - 1};
    len = ZSTD_getFrameContentSize(compressed.ptr, compressed.len);
    if (len == 0 || len > RAFT_COMPRESS_MAX ||
        ZSTD_findFrameCompressedSize(compressed.ptr, compressed.len) !=
            compressed.len)
        return ERR_PROTO;
    e = buf_reserve(out, (size_t)len);
    if (e != ERR_OK)
        return e;
    z = ZSTD_createDCtx();
    if (z == NULL ||
        ZSTD_isError(ZSTD_DCtx_refPrefix(z, d->bytes.ptr, d->bytes.len)))
        e = ERR_NOMEM;
    else if (ZSTD_decompressDCtx(z, out->ptr + out->len, (size_t)len,
                                 compressed.ptr, compressed.len) != len)
        e = ERR_PROTO;
    else
        e = update_dictionary(d,
                              (struct slice){out->ptr + out->len, (size_t)len});
    ZSTD_freeDCtx(z);
    if (e == ERR_OK)
        out->len += (size_t)len;
    return e;
}

#include "raft/compression.h"

#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "base/minmax.h"
#include "raft/raft_message.h"

#define TAIL_MAX 2048 /* bytes of the previous message in the dictionary */
/* Random hex digits have many short matches, which cost more than the digits. */
#define MATCH_MIN 7

struct dictionary_bytes {
    size_t refs;
    size_t list_len, len; /* `at` begins with the server list */
    uint8_t at[];
};

static const struct dictionary_bytes no_bytes;

/* ---- dictionaries ---------------------------------------------------------*/

static const struct dictionary_bytes *bytes_of(const struct raft_dictionary *d)
{
    return d->bytes != NULL ? d->bytes : &no_bytes;
}

void raft_dictionary_clear(struct raft_dictionary *d)
{
    if (d->bytes != NULL && --d->bytes->refs == 0)
        free(d->bytes);
    d->bytes = NULL;
}

static void share_dictionary(struct raft_dictionary *to,
                             const struct raft_dictionary *from)
{
    struct dictionary_bytes *bytes = from->bytes;

    if (bytes != NULL)
        bytes->refs++;
    raft_dictionary_clear(to);
    to->bytes = bytes;
}

static bool are_dictionaries_equal(const struct raft_dictionary *a,
                                   const struct raft_dictionary *b)
{
    const struct dictionary_bytes *x = bytes_of(a), *y = bytes_of(b);

    return x == y || (x->len == y->len && x->list_len == y->list_len &&
                      memcmp(x->at, y->at, x->len) == 0);
}

static enum err update_dictionary(struct raft_dictionary *d,
                                  struct slice message)
{
    struct slice list = {bytes_of(d)->at, bytes_of(d)->list_len};
    size_t tail_len = min_u64(message.len, TAIL_MAX);
    struct raft_message m;
    const struct raft_append_entries *a = &m.append_entries;
    struct dictionary_bytes *next;
    enum err e = raft_read_message(message.ptr, message.len, &m);

    if (e != ERR_OK)
        return e;
    for (unsigned i = 0; m.type == RAFT_APPEND_ENTRIES && i < a->n_entries; i++)
        if (a->entries[i].type == RAFT_CHANGE)
            list =
                (struct slice){a->entries[i].buf.base, a->entries[i].buf.len};
    next = malloc(sizeof *next + list.len + tail_len);
    if (next != NULL) {
        next->refs = 1;
        next->list_len = list.len;
        next->len = list.len + tail_len;
        memcpy(next->at, list.ptr, list.len);
        memcpy(next->at + list.len, message.ptr + message.len - tail_len,
               tail_len);
        raft_dictionary_clear(d);
        d->bytes = next;
    }
    raft_clear_message(&m);
    return next != NULL ? ERR_OK : ERR_NOMEM;
}

/* ---- compressing ----------------------------------------------------------*/

static void clear_result(struct compression_result *r)
{
    raft_dictionary_clear(&r->before);
    raft_dictionary_clear(&r->after);
    buf_clear(&r->message);
    buf_clear(&r->compressed);
}

void raft_compressor_clear(struct raft_compressor *c)
{
    for (size_t i = 0; i < RAFT_RECENT_RESULTS; i++)
        clear_result(&c->recent[i]);
    ZSTD_freeCCtx(c->context);
    c->context = NULL;
}

static enum err run_zstd(struct raft_compressor *c,
                         const struct dictionary_bytes *prefix,
                         struct slice message, struct buf *out)
{
    size_t len = ZSTD_compressBound(message.len);
    enum err e = buf_reserve(out, 1 + len);

    if (c->context == NULL)
        c->context = ZSTD_createCCtx();
    if (e != ERR_OK || c->context == NULL)
        return ERR_NOMEM;
    (void)ZSTD_CCtx_reset(c->context, ZSTD_reset_session_only);
    /* With the checksum, a wrong dictionary cannot put wrong entries into a log. */
    (void)ZSTD_CCtx_setParameter(c->context, ZSTD_c_checksumFlag, 1);
    (void)ZSTD_CCtx_setParameter(c->context, ZSTD_c_minMatch, MATCH_MIN);
    (void)ZSTD_CCtx_refPrefix(c->context, prefix->at, prefix->len);
    out->ptr[0] = RAFT_COMPRESSED;
    len =
        ZSTD_compress2(c->context, out->ptr + 1, len, message.ptr, message.len);
    if (ZSTD_isError(len))
        return ERR_NOMEM;
    out->len = 1 + len;
    return ERR_OK;
}

/* Replace `r`. After an error, `r` is empty. */
static enum err compute_result(struct raft_compressor *c,
                               const struct raft_dictionary *d,
                               struct slice message,
                               struct compression_result *r)
{
    enum err e;

    clear_result(r);
    buf_init(&r->message, message.len);
    buf_init(&r->compressed, SIZE_MAX);
    share_dictionary(&r->before, d);
    share_dictionary(&r->after, d);
    c->computed++;
    e = update_dictionary(&r->after, message);
    if (e == ERR_OK)
        e = run_zstd(c, bytes_of(d), message, &r->compressed);
    if (e == ERR_OK)
        e = buf_add(&r->message, message.ptr, message.len);
    if (e != ERR_OK)
        clear_result(r);
    return e;
}

static bool is_result_for(const struct compression_result *r,
                          const struct raft_dictionary *d, struct slice message)
{
    return r->message.len == message.len &&
           memcmp(r->message.ptr, message.ptr, message.len) == 0 &&
           are_dictionaries_equal(&r->before, d);
}

enum err raft_compress(struct raft_compressor *c, struct raft_dictionary *d,
                       struct slice message, struct buf *out)
{
    struct compression_result r;
    enum err e = ERR_OK;
    size_t i = 0;

    if (message.len < RAFT_COMPRESS_MIN || message.len > RAFT_COMPRESS_MAX)
        return ERR_RANGE;
    while (i < RAFT_RECENT_RESULTS && !is_result_for(&c->recent[i], d, message))
        i++;
    if (i == RAFT_RECENT_RESULTS)
        e = compute_result(c, d, message, &c->recent[--i]);
    r = c->recent[i];
    if (e == ERR_OK)
        e = buf_add(out, r.compressed.ptr, r.compressed.len);
    if (e != ERR_OK)
        return e;
    share_dictionary(d, &r.after);
    memmove(c->recent + 1, c->recent, i * sizeof r);
    c->recent[0] = r;
    return ERR_OK;
}

/* ---- expanding ------------------------------------------------------------*/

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
        ZSTD_isError(ZSTD_DCtx_refPrefix(z, bytes_of(d)->at, bytes_of(d)->len)))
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

/* libarchive wraps the same libraries, but it neither verifies the CRC of gzip nor limits the
 * memory of xz. */
#include "unpack/decoders.h"

#include <bzlib.h>
#include <lzma.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/minmax.h"
#include "base/resources.h"
#include "unpack/unpack.h"

#define XZ_THREADS_MAX 8
#define LZMA_MEMORY_MAX (UNPACK_MEMORY_MAX + (1u << 20))

static void advance_io(struct decoder_io *io, size_t in_left, size_t out_left)
{
    io->in += io->in_len - in_left;
    io->in_len = in_left;
    io->out += io->out_len - out_left;
    io->out_len = out_left;
}

/* ---- gzip -----------------------------------------------------------------*/

static bool matches_gzip(const uint8_t *head)
{
    return memcmp(head, "\x1f\x8b\x08", 3) == 0;
}

static void *open_gzip(void)
{
    z_stream *z = calloc(1, sizeof *z);

    if (z != NULL && inflateInit2(z, 16 + MAX_WBITS) == Z_OK)
        return z;
    free(z);
    return NULL;
}

static enum err step_gzip(void *state, struct decoder_io *io)
{
    z_stream *z = state;
    int rc;

    z->next_in = io->in;
    z->avail_in = (unsigned)io->in_len;
    z->next_out = io->out;
    z->avail_out = (unsigned)io->out_len;
    rc = inflate(z, Z_NO_FLUSH);
    advance_io(io, z->avail_in, z->avail_out);
    io->has_ended = rc == Z_STREAM_END;
    if (rc == Z_OK || rc == Z_STREAM_END || rc == Z_BUF_ERROR)
        return ERR_OK;
    return rc == Z_MEM_ERROR ? ERR_NOMEM : ERR_PARSE;
}

static void close_gzip(void *state)
{
    inflateEnd(state);
    free(state);
}

/* ---- xz -------------------------------------------------------------------*/

static bool matches_xz(const uint8_t *head)
{
    return memcmp(head, "\3757zXZ\0", 6) == 0;
}

/* Blocks are decoded in parallel if the file states their sizes, as `xz -T0` does. */
static void *open_xz(void)
{
    lzma_mt options = {.flags = LZMA_CONCATENATED,
                       .threads =
                           (uint32_t)min_u64(cpu_limit(), XZ_THREADS_MAX),
                       .memlimit_threading = UNPACK_MEMORY_MAX,
                       .memlimit_stop = LZMA_MEMORY_MAX};
    lzma_stream *z = calloc(1, sizeof *z);

    if (z != NULL && lzma_stream_decoder_mt(z, &options) == LZMA_OK)
        return z;
    free(z);
    return NULL;
}

static enum err step_xz(void *state, struct decoder_io *io)
{
    lzma_stream *z = state;
    lzma_ret rc;

    z->next_in = io->in;
    z->avail_in = io->in_len;
    z->next_out = io->out;
    z->avail_out = io->out_len;
    rc = lzma_code(z, io->is_last ? LZMA_FINISH : LZMA_RUN);
    advance_io(io, z->avail_in, z->avail_out);
    io->has_ended = rc == LZMA_STREAM_END;
    if (rc == LZMA_OK || rc == LZMA_STREAM_END || rc == LZMA_BUF_ERROR)
        return ERR_OK;
    if (rc == LZMA_MEMLIMIT_ERROR)
        return ERR_TOO_LARGE;
    return rc == LZMA_MEM_ERROR ? ERR_NOMEM : ERR_PARSE;
}

static void close_xz(void *state)
{
    lzma_end(state);
    free(state);
}

/* ---- lzip and lzma, which liblzma also decodes -------------------------------*/

static bool matches_lzip(const uint8_t *head)
{
    return memcmp(head, "LZIP\1", 5) == 0;
}

static void *open_lzip(void)
{
    lzma_stream *z = calloc(1, sizeof *z);

    if (z != NULL && lzma_lzip_decoder(z, LZMA_MEMORY_MAX, 0) == LZMA_OK)
        return z;
    free(z);
    return NULL;
}

/* The format has no magic. These are the usual properties, and the low bytes of the size of
 * the dictionary. */
static bool matches_lzma(const uint8_t *head)
{
    return memcmp(head, "\x5d\0\0", 3) == 0 && (head[3] != 0 || head[4] != 0);
}

static void *open_lzma(void)
{
    lzma_stream *z = calloc(1, sizeof *z);

    if (z != NULL && lzma_alone_decoder(z, LZMA_MEMORY_MAX) == LZMA_OK)
        return z;
    free(z);
    return NULL;
}

/* ---- zstd -----------------------------------------------------------------*/

/* pzstd begins a file with a skippable frame. */
static bool matches_zstd(const uint8_t *head)
{
    return memcmp(head, "\x28\xb5\x2f\xfd", 4) == 0 ||
           (head[0] >> 4 == 5 && memcmp(head + 1, "\x2a\x4d\x18", 3) == 0);
}

static void *open_zstd(void)
{
    ZSTD_DCtx *z = ZSTD_createDCtx();

    if (z != NULL)
        ZSTD_DCtx_setParameter(z, ZSTD_d_windowLogMax, UNPACK_MEMORY_LOG);
    return z;
}

static enum err step_zstd(void *state, struct decoder_io *io)
{
    ZSTD_inBuffer in = {io->in, io->in_len, 0};
    ZSTD_outBuffer out = {io->out, io->out_len, 0};
    size_t rc = ZSTD_decompressStream(state, &out, &in);

    advance_io(io, in.size - in.pos, out.size - out.pos);
    io->has_ended = rc == 0;
    switch (ZSTD_getErrorCode(rc)) {
    case ZSTD_error_no_error:
        return ERR_OK;
    case ZSTD_error_frameParameter_windowTooLarge:
        return ERR_TOO_LARGE;
    case ZSTD_error_memory_allocation:
        return ERR_NOMEM;
    default:
        return ERR_PARSE;
    }
}

static void close_zstd(void *state)
{
    ZSTD_freeDCtx(state);
}

/* ---- bzip2 ----------------------------------------------------------------*/

/* "BZh" may begin a text, so the magic of the first block or of the end must follow. */
static bool matches_bzip2(const uint8_t *head)
{
    return memcmp(head, "BZh", 3) == 0 && head[3] >= '1' && head[3] <= '9' &&
           (memcmp(head + 4, "\x31\x41", 2) == 0 ||
            memcmp(head + 4, "\x17\x72", 2) == 0);
}

static void *open_bzip2(void)
{
    bz_stream *z = calloc(1, sizeof *z);

    if (z != NULL && BZ2_bzDecompressInit(z, 0, 0) == BZ_OK)
        return z;
    free(z);
    return NULL;
}

static enum err step_bzip2(void *state, struct decoder_io *io)
{
    bz_stream *z = state;
    int rc;

    z->next_in = (char *)io->in;
    z->avail_in = (unsigned)io->in_len;
    z->next_out = (char *)io->out;
    z->avail_out = (unsigned)io->out_len;
    rc = BZ2_bzDecompress(z);
    advance_io(io, z->avail_in, z->avail_out);
    io->has_ended = rc == BZ_STREAM_END;
    if (rc == BZ_OK || rc == BZ_STREAM_END)
        return ERR_OK;
    return rc == BZ_MEM_ERROR ? ERR_NOMEM : ERR_PARSE;
}

static void close_bzip2(void *state)
{
    BZ2_bzDecompressEnd(state);
    free(state);
}

/* ---- all formats ------------------------------------------------------------*/

const struct decoder *decoder_find(const void *head, size_t len)
{
    static const struct decoder all[] = {
        {"gzip", matches_gzip, open_gzip, step_gzip, close_gzip, true},
        {"xz", matches_xz, open_xz, step_xz, close_xz, false},
        {"lzip", matches_lzip, open_lzip, step_xz, close_xz, true},
        {"lzma", matches_lzma, open_lzma, step_xz, close_xz, false},
        {"zstd", matches_zstd, open_zstd, step_zstd, close_zstd, false},
        {"bzip2", matches_bzip2, open_bzip2, step_bzip2, close_bzip2, true},
    };

    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        if (len >= UNPACK_MAGIC_BYTES && all[i].matches(head))
            return &all[i];
    }
    return NULL;
}

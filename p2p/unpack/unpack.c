#include "unpack/unpack.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/io.h"
#include "base/units.h"
#include "unpack/decoders.h"

/* The store hashes and writes pieces of this size without copying them. */
#define PIECE ((size_t)256 << 10)
/* OpenWrt appends metadata and a signature to its gzip files. More data than this is rather
 * a further stream whose header is damaged. */
#define TRAILER_MAX 16384

struct unpacking {
    const struct unpack_config *cfg;
    const struct decoder *decoder;
    void *state; /* of the decoder; NULL between two streams */
    struct decoder_io io;
    bool has_ended;
    uint64_t size;
    struct errmsg *em;
    uint8_t in[PIECE], out[PIECE];
};

const char *unpack_detect(const void *head, size_t len)
{
    const struct decoder *d = decoder_find(head, len);

    return d != NULL ? d->name : NULL;
}

/* Read until `len` bytes of input are buffered, or the input has ended. */
static enum err fill_input(struct unpacking *u, size_t len)
{
    struct decoder_io *io = &u->io;

    while (io->in_len < len && !io->is_last) {
        size_t got;
        enum err e;

        io->in = memmove(u->in, io->in, io->in_len);
        e = u->cfg->read(u->cfg->arg, u->in + io->in_len, PIECE - io->in_len,
                         &got);
        if (e != ERR_OK)
            return e;
        io->in_len += got;
        io->is_last = got == 0;
    }
    return ERR_OK;
}

static enum err explain_decoder(const struct unpacking *u, enum err e)
{
    const char *name = u->decoder->name;

    if (e == ERR_TRUNCATED)
        err_set(u->em, "the %s stream is truncated", name);
    else if (e == ERR_PARSE)
        err_set(u->em, "the %s stream is damaged", name);
    else if (e == ERR_TOO_LARGE)
        err_set(u->em,
                "the %s stream needs more than %u MiB of memory; unpack it "
                "with %s",
                name, (unsigned)(UNPACK_MEMORY_MAX >> 20), name);
    return e;
}

static enum err decode_piece(struct unpacking *u)
{
    struct decoder_io *io = &u->io;
    enum err e = fill_input(u, 1);
    size_t before = io->in_len + io->out_len;

    if (e != ERR_OK)
        return e;
    e = u->decoder->step(u->state, io);
    if (e == ERR_OK && !io->has_ended && io->in_len + io->out_len == before)
        e = io->is_last ? ERR_TRUNCATED : ERR_PARSE;
    if (e == ERR_OK && io->has_ended) {
        u->decoder->close(u->state);
        u->state = NULL;
    }
    return explain_decoder(u, e);
}

/* Any amount of zeros may pad the file. */
static enum err skip_trailer(struct unpacking *u)
{
    struct decoder_io *io = &u->io;
    uint64_t len = 0;
    bool is_padding = true;
    enum err e = ERR_OK;

    while (e == ERR_OK && io->in_len > 0) {
        len += io->in_len;
        is_padding = is_padding && holes_is_zero(io->in, io->in_len);
        if (!is_padding && (!u->decoder->allows_trailer || len > TRAILER_MAX))
            return explain_decoder(u, ERR_PARSE);
        io->in_len = 0;
        e = fill_input(u, 1);
    }
    /* So few bytes are the beginning of another stream. */
    if (e == ERR_OK && !is_padding && len < UNPACK_MAGIC_BYTES)
        return explain_decoder(u, ERR_TRUNCATED);
    return e;
}

/* Open the next stream, or reach the end of the input. */
static enum err begin_stream(struct unpacking *u)
{
    enum err e = fill_input(u, UNPACK_MAGIC_BYTES);

    if (e != ERR_OK)
        return e;
    u->has_ended = decoder_find(u->io.in, u->io.in_len) != u->decoder;
    if (u->has_ended)
        return skip_trailer(u);
    u->io.has_ended = false;
    u->state = u->decoder->open();
    return u->state != NULL ? ERR_OK : ERR_NOMEM;
}

static enum err decode_next(struct unpacking *u, struct slice *out)
{
    enum err e = ERR_OK;

    u->io.out = u->out;
    u->io.out_len = PIECE;
    while (e == ERR_OK && u->io.out_len > 0 && !u->has_ended)
        e = u->state != NULL ? decode_piece(u) : begin_stream(u);
    *out = (struct slice){u->out, PIECE - u->io.out_len};
    return e;
}

static enum err copy_next(struct unpacking *u, struct slice *out)
{
    enum err e = fill_input(u, u->size == 0 ? 1 : PIECE);

    *out = (struct slice){u->io.in, u->io.in_len};
    u->io.in_len = 0;
    return e;
}

enum err unpack_open(const struct unpack_config *cfg, struct unpacking **out,
                     struct errmsg *em)
{
    struct unpacking *u = calloc(1, sizeof *u);
    enum err e;

    if (u == NULL)
        return ERR_NOMEM;
    u->cfg = cfg;
    u->io.in = u->in;
    u->em = em;
    e = fill_input(u, UNPACK_MAGIC_BYTES);
    u->decoder = cfg->copies ? NULL : decoder_find(u->io.in, u->io.in_len);
    if (e == ERR_OK)
        *out = u;
    else
        free(u);
    return e;
}

enum err unpack_next(struct unpacking *u, struct slice *out)
{
    enum err e = u->decoder != NULL ? decode_next(u, out) : copy_next(u, out);
    char limit[UNITS_TEXT_SIZE];

    if (e == ERR_OK && out->len > u->cfg->max_bytes - u->size) {
        units_format_size(u->cfg->max_bytes, limit);
        err_set(u->em, "the unpacked file is larger than the limit of %s",
                limit);
        return ERR_TOO_LARGE;
    }
    u->size += out->len;
    return e;
}

void unpack_close(struct unpacking *u)
{
    if (u != NULL && u->state != NULL)
        u->decoder->close(u->state);
    free(u);
}

enum err unpack_run(const struct unpack_config *cfg, struct unpack_result *out,
                    struct errmsg *em)
{
    struct unpacking *u = NULL;
    struct slice piece;
    enum err e = unpack_open(cfg, &u, em);

    while (e == ERR_OK && (e = unpack_next(u, &piece)) == ERR_OK &&
           piece.len > 0)
        e = cfg->write(cfg->arg, piece.ptr, piece.len, u->size - piece.len);
    if (e == ERR_OK)
        *out = (struct unpack_result){
            u->decoder != NULL ? u->decoder->name : NULL, u->size};
    unpack_close(u);
    return e;
}

enum err unpack_open_temp(const char *dir, int *fd)
{
    return io_open_temp(AT_FDCWD, dir, fd);
}

#include "unpack/unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/holes.h"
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
    struct decoder_io io;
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

static enum err write_result(struct unpacking *u, const void *bytes, size_t len)
{
    char limit[UNITS_TEXT_SIZE];

    if (len > u->cfg->max_bytes - u->size) {
        units_format_size(u->cfg->max_bytes, limit);
        err_set(u->em, "the unpacked file is larger than the limit of %s",
                limit);
        return ERR_TOO_LARGE;
    }
    u->size += len;
    return len > 0 ? u->cfg->write(u->cfg->arg, bytes, len, u->size - len)
                   : ERR_OK;
}

static enum err flush_output(struct unpacking *u)
{
    size_t len = PIECE - u->io.out_len;

    u->io.out = u->out;
    u->io.out_len = PIECE;
    return write_result(u, u->out, len);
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

static enum err decode_piece(struct unpacking *u, void *state)
{
    struct decoder_io *io = &u->io;
    enum err e = fill_input(u, 1);
    size_t before = io->in_len + io->out_len;

    if (e != ERR_OK)
        return e;
    e = u->decoder->step(state, io);
    if (e == ERR_OK && !io->has_ended && io->in_len + io->out_len == before)
        e = io->is_last ? ERR_TRUNCATED : ERR_PARSE;
    if (e != ERR_OK)
        return explain_decoder(u, e);
    return io->out_len == 0 ? flush_output(u) : ERR_OK;
}

static enum err decode_stream(struct unpacking *u)
{
    void *state = u->decoder->open();
    enum err e = ERR_OK;

    if (state == NULL)
        return ERR_NOMEM;
    u->io.has_ended = false;
    while (e == ERR_OK && !u->io.has_ended)
        e = decode_piece(u, state);
    u->decoder->close(state);
    return e;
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

static enum err decode_all(struct unpacking *u)
{
    enum err e = ERR_OK;

    while (e == ERR_OK && decoder_find(u->io.in, u->io.in_len) == u->decoder) {
        e = decode_stream(u);
        if (e == ERR_OK)
            e = fill_input(u, UNPACK_MAGIC_BYTES);
    }
    if (e == ERR_OK)
        e = skip_trailer(u);
    return e == ERR_OK ? flush_output(u) : e;
}

static enum err copy_all(struct unpacking *u)
{
    enum err e = ERR_OK;

    while (e == ERR_OK && u->io.in_len > 0) {
        e = write_result(u, u->io.in, u->io.in_len);
        u->io.in_len = 0;
        if (e == ERR_OK)
            e = fill_input(u, PIECE);
    }
    return e;
}

enum err unpack_run(const struct unpack_config *cfg, struct unpack_result *out,
                    struct errmsg *em)
{
    struct unpacking *u = malloc(sizeof *u);
    enum err e;

    if (u == NULL)
        return ERR_NOMEM;
    u->cfg = cfg;
    u->io = (struct decoder_io){.in = u->in, .out = u->out, .out_len = PIECE};
    u->size = 0;
    u->em = em;
    e = fill_input(u, UNPACK_MAGIC_BYTES);
    u->decoder = cfg->copies ? NULL : decoder_find(u->io.in, u->io.in_len);
    if (e == ERR_OK)
        e = u->decoder != NULL ? decode_all(u) : copy_all(u);
    if (e == ERR_OK)
        *out = (struct unpack_result){
            u->decoder != NULL ? u->decoder->name : NULL, u->size};
    free(u);
    return e;
}

enum err unpack_open_temp(const char *dir, int *fd)
{
    char path[PATH_MAX];

    *fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (*fd < 0 && errno == EOPNOTSUPP) {
        snprintf(path, sizeof path, "%s/firn-XXXXXX", dir);
        *fd = mkostemp(path, O_CLOEXEC);
        if (*fd >= 0)
            unlink(path);
    }
    return *fd >= 0 ? ERR_OK : err_from_errno(errno);
}

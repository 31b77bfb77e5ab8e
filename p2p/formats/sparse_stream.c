#include "formats/sparse_stream.h"

#include <endian.h>
#include <string.h>
#include <strings.h>

#include "base/holes.h"

/* ---- encoding -------------------------------------------------------------*/

size_t sparse_put_header(uint8_t *out, enum sparse_kind kind, uint64_t offset,
                         uint64_t len)
{
    const uint64_t numbers[] = {htole64(offset), htole64(len)};

    out[0] = (uint8_t)kind;
    memcpy(out + 1, numbers, sizeof numbers);
    return SPARSE_HEADER;
}

/* The output never overtakes the input, because a run of zeros is longer than the two
 * headers that it causes. */
size_t sparse_encode(uint8_t *buf, uint64_t offset, size_t len)
{
    const uint8_t *in = buf + SPARSE_HEADER;
    uint8_t *out = buf;

    while (len > 0) {
        bool is_zero = false;
        size_t run = holes_find_run(in, len, offset, &is_zero);

        /* A part of a block, at either end, may be too short to pay for its headers. */
        if (is_zero && run < 2 * SPARSE_HEADER && run < len)
            run += holes_find_run(in + run, len - run, offset + run, &is_zero);
        if (!is_zero && len - run < SPARSE_HEADER)
            run = len;
        out += sparse_put_header(out, is_zero ? SPARSE_ZERO : SPARSE_DATA,
                                 offset, run);
        if (!is_zero && out != in)
            memmove(out, in, run);
        out += is_zero ? 0 : run;
        in += run;
        offset += run;
        len -= run;
    }
    return (size_t)(out - buf);
}

/* ---- parsing --------------------------------------------------------------*/

static struct sparse_record read_header(const struct sparse_parser *p)
{
    uint64_t numbers[2];

    memcpy(numbers, p->head + 1, sizeof numbers);
    return (struct sparse_record){.kind = p->head[0],
                                  .offset = le64toh(numbers[0]),
                                  .len = le64toh(numbers[1]),
                                  .bytes = p->head + SPARSE_HEADER};
}

static bool is_valid(const struct sparse_record *r)
{
    switch (r->kind) {
    case SPARSE_DATA:
    case SPARSE_ZERO:
    case SPARSE_COPY:
        return r->offset <= INT64_MAX && r->len <= INT64_MAX - r->offset;
    case SPARSE_BEGIN:
        return r->offset <= INT64_MAX;
    case SPARSE_CHECKSUM:
        return r->len == 0;
    case SPARSE_SOURCE:
        return r->len <= SPARSE_SOURCE_MAX;
    }
    return false;
}

/* The number of bytes that `head` needs, as far as that is known. */
static size_t head_size(const struct sparse_parser *p)
{
    if (p->head_len < SPARSE_HEADER || p->head[0] != SPARSE_SOURCE)
        return SPARSE_HEADER;
    return SPARSE_HEADER + (size_t)read_header(p).len;
}

static enum err finish_head(struct sparse_parser *p, sparse_record_fn *fn,
                            void *arg)
{
    struct sparse_record r = read_header(p);

    if (!is_valid(&r))
        return ERR_PROTO;
    if (p->head_len < head_size(p))
        return ERR_OK;
    p->head_len = 0;
    if (r.kind != SPARSE_DATA)
        return fn(&r, arg);
    p->offset = r.offset;
    p->left = r.len;
    return ERR_OK;
}

uint64_t sparse_wanted(const struct sparse_parser *p)
{
    return p->left > 0 ? p->left : head_size(p) - p->head_len;
}

enum err sparse_parse(struct sparse_parser *p, const void *bytes, size_t len,
                      sparse_record_fn *fn, void *arg)
{
    const uint8_t *in = bytes;
    enum err e = ERR_OK;

    while (len > 0 && e == ERR_OK) {
        uint64_t wanted = sparse_wanted(p);
        size_t n = wanted < len ? (size_t)wanted : len;

        if (p->left > 0) {
            e = fn(&(struct sparse_record){SPARSE_DATA, p->offset, n, in}, arg);
            p->offset += n;
            p->left -= n;
        } else {
            memcpy(p->head + p->head_len, in, n);
            p->head_len += n;
            if (n == wanted)
                e = finish_head(p, fn, arg);
        }
        in += n;
        len -= n;
    }
    return e;
}

bool sparse_is_between_records(const struct sparse_parser *p)
{
    return p->head_len == 0 && p->left == 0;
}

/* ---- the media type -------------------------------------------------------*/

static bool ends_token(char ch)
{
    return ch == '\0' || ch == ';' || ch == ',' || ch == ' ';
}

bool sparse_is_type(const char *header)
{
    size_t len = strlen(SPARSE_TYPE);

    return header != NULL && strncasecmp(header, SPARSE_TYPE, len) == 0 &&
           ends_token(header[len]);
}

static bool read_number(const char *text, uint64_t *out)
{
    const char *at = text;
    int64_t value = 0;

    for (; *at >= '0' && *at <= '9'; at++)
        if (__builtin_mul_overflow(value, 10, &value) ||
            __builtin_add_overflow(value, *at - '0', &value))
            return false;
    if (at == text || !ends_token(*at))
        return false;
    *out = (uint64_t)value;
    return true;
}

bool sparse_type_number(const char *header, const char *name, uint64_t *out)
{
    return sparse_is_type(header) && media_type_number(header, name, out);
}

bool media_type_number(const char *header, const char *name, uint64_t *out)
{
    size_t len = strlen(name);

    /* A comma begins the next media type of an Accept header. */
    for (header += strcspn(header, ";,"); *header == ';';
         header += strcspn(header, ";,")) {
        header += 1 + strspn(header + 1, " ");
        if (strncasecmp(header, name, len) == 0 && header[len] == '=')
            return read_number(header + len + 1, out);
    }
    return false;
}

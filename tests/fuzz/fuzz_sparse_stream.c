/* links: firn_formats */
/* The input is used three times:
 *   - as a sparse body, whose records must not depend on how the body is cut;
 *   - as a media type with parameters;
 *   - as a recipe for content, which must survive encoding and parsing. The first two
 *     bytes are its offset. Each further byte is a run of zeros or of other bytes. */
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "formats/sparse_stream.h"

#define CONTENT_MAX 65536

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void mix(uint64_t *sum, uint64_t value)
{
    *sum = (*sum ^ value) * UINT64_C(0x100000001b3);
}

static enum err sum_record(const struct sparse_record *r, void *arg)
{
    if (r->kind != SPARSE_DATA) {
        mix(arg, r->kind);
        mix(arg, r->offset);
        mix(arg, r->len);
    }
    if (r->kind == SPARSE_DATA || r->kind == SPARSE_SOURCE)
        for (uint64_t i = 0; i < r->len; i++)
            mix(arg, r->bytes[i] + r->offset + i);
    return ERR_OK;
}

static uint64_t parse_in_pieces(const uint8_t *bytes, size_t len, size_t piece)
{
    struct sparse_parser p = {0};
    uint64_t sum = 1;
    enum err e = ERR_OK;

    for (size_t at = 0; at < len && e == ERR_OK; at += piece)
        e = sparse_parse(&p, bytes + at, len - at < piece ? len - at : piece,
                         sum_record, &sum);
    mix(&sum, e == ERR_OK ? sparse_is_between_records(&p) : 2);
    return sum;
}

/* As the node parses a patch. */
static uint64_t parse_by_record(const uint8_t *bytes, size_t len)
{
    struct sparse_parser p = {0};
    uint64_t sum = 1;
    enum err e = ERR_OK;

    for (size_t at = 0, n; at < len && e == ERR_OK; at += n) {
        n = (size_t)min_u64(len - at, sparse_wanted(&p));
        if (n == 0)
            abort();
        e = sparse_parse(&p, bytes + at, n, sum_record, &sum);
    }
    mix(&sum, e == ERR_OK ? sparse_is_between_records(&p) : 2);
    return sum;
}

static void parse_type(const uint8_t *bytes, size_t len)
{
    char *text = calloc(sizeof SPARSE_TYPE + len, 1);
    uint64_t value;

    if (text == NULL)
        return;
    memcpy(text, SPARSE_TYPE, sizeof SPARSE_TYPE);
    if (len > 0)
        memcpy(text + sizeof SPARSE_TYPE - 1, bytes, len);
    if (sparse_type_number(text, "size", &value) && value > INT64_MAX)
        abort();
    free(text);
}

struct expected_content {
    const uint8_t *bytes;
    uint64_t offset, len;
};

static enum err compare_record(const struct sparse_record *r, void *arg)
{
    struct expected_content *x = arg;

    if (r->offset != x->offset || r->len > x->len)
        abort();
    for (uint64_t i = 0; i < r->len; i++)
        if (x->bytes[i] != (r->kind == SPARSE_DATA ? r->bytes[i] : 0))
            abort();
    x->bytes += r->len;
    x->offset += r->len;
    x->len -= r->len;
    return ERR_OK;
}

static void round_trip(const uint8_t *recipe, size_t len)
{
    static uint8_t content[CONTENT_MAX];
    struct expected_content x = {content, recipe[0] + recipe[1] * 256U, 0};
    struct sparse_parser p = {0};
    uint8_t *buf;
    size_t encoded;

    for (size_t i = 2; i < len; i++) {
        size_t run = (size_t)(recipe[i] & 63) * (recipe[i] & 64 ? 128 : 1);

        if (run > CONTENT_MAX - x.len)
            break;
        memset(content + x.len, recipe[i] & 128 ? (int)(i | 1) : 0, run);
        x.len += run;
    }
    buf = malloc(SPARSE_HEADER + x.len);
    if (buf == NULL)
        return;
    memcpy(buf + SPARSE_HEADER, content, x.len);
    encoded = sparse_encode(buf, x.offset, x.len);
    if (encoded > SPARSE_HEADER + x.len ||
        sparse_parse(&p, buf, encoded, compare_record, &x) != ERR_OK ||
        x.len > 0)
        abort();
    free(buf);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    uint64_t whole = parse_in_pieces(bytes, len, len > 0 ? len : 1);

    if (parse_in_pieces(bytes, len, 1) != whole ||
        parse_in_pieces(bytes, len, 7) != whole ||
        parse_by_record(bytes, len) != whole)
        abort();
    parse_type(bytes, len);
    if (len >= 2)
        round_trip(bytes, len);
    return 0;
}

/* links: firn_cli */
#include <stdlib.h>
#include <string.h>

#include "cli/cmd/export.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

struct source {
    const uint8_t *bytes;
    size_t len, step;
};

static enum err read_source(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct source *s = arg;
    size_t len = s->step < cap ? s->step : cap;

    if (len > s->len)
        len = s->len;
    if (len > 0)
        memcpy(out, s->bytes, len);
    s->bytes += len;
    s->len -= len;
    *len_out = len;
    return ERR_OK;
}

/* FNV-1a over everything that was read. */
static void mix(uint64_t *sum, const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++)
        *sum = (*sum ^ bytes[i]) * UINT64_C(0x100000001b3);
    *sum = (*sum ^ len) * UINT64_C(0x100000001b3);
}

static void read_rest(struct doc_lines *r, uint64_t *sum)
{
    uint8_t piece[64];
    size_t len = 1;

    while (len > 0 &&
           doc_lines_more(r, piece, sizeof piece, &len, NULL) == ERR_OK)
        mix(sum, piece, len);
}

static uint64_t read_in_pieces(const uint8_t *bytes, size_t len, size_t step)
{
    struct source s = {bytes, len, step};
    uint64_t sum = UINT64_C(0xcbf29ce484222325);
    struct doc_lines r;
    struct entry_line l;
    enum err e;

    doc_lines_init(&r, read_source, &s);
    doc_line_init(&l);
    while ((e = doc_lines_next(&r, &l, NULL)) != ERR_NOT_FOUND) {
        if (e == ERR_OK) {
            mix(&sum, l.key.ptr, l.key.len);
            mix(&sum, l.value.ptr, l.value.len);
        }
        if (l.is_long)
            read_rest(&r, &sum);
    }
    if (s.len > 0)
        abort(); /* it stopped before the end */
    doc_line_clear(&l);
    return sum;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    /* How the bytes are cut up must change nothing. */
    if (read_in_pieces(bytes, len, 1) != read_in_pieces(bytes, len, 4096))
        abort();
    return 0;
}

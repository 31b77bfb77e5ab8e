/* links: firn_unpack */
/* Compressed streams. The result is bounded, and does not depend on how the input is cut
 * into reads. */
#include "fuzz.h"
#include "unpack/unpack.h"

#define RESULT_MAX (1u << 20)

struct fuzz_stream {
    struct slice input;
    size_t piece;
    struct buf result;
};

static enum err read_piece(void *arg, void *out, size_t max, size_t *got)
{
    struct fuzz_stream *s = arg;

    REQUIRE(max > 0);
    *got = s->input.len < max ? s->input.len : max;
    *got = s->piece < *got ? s->piece : *got;
    if (*got > 0)
        memcpy(out, s->input.ptr, *got);
    s->input = fuzz_after(s->input, *got);
    return ERR_OK;
}

static enum err write_piece(void *arg, const void *bytes, size_t len,
                            uint64_t offset)
{
    struct fuzz_stream *s = arg;

    REQUIRE(offset == s->result.len);
    REQUIRE_OK(buf_add(&s->result, bytes, len));
    return ERR_OK;
}

static bool unpacks(struct fuzz_stream *s)
{
    struct unpack_config cfg = {read_piece, write_piece, s, false, RESULT_MAX};
    struct unpack_result result;

    buf_init(&s->result, RESULT_MAX);
    if (unpack_run(&cfg, &result, NULL) != ERR_OK)
        return false;
    REQUIRE(s->input.len == 0 && result.size == s->result.len);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct fuzz_stream whole = {{data, len}, SIZE_MAX}, cut = {{data, len}, 5};
    bool is_valid = unpacks(&whole);

    if (unpacks(&cut) && is_valid)
        REQUIRE(fuzz_equal(fuzz_bytes(&whole.result), fuzz_bytes(&cut.result)));
    buf_clear(&whole.result);
    buf_clear(&cut.result);
    return 0;
}

/* links: firn_formats firn_images */
/* json_scan_byte() accepts what jansson accepts, and json_lines_convert() gives the same lines
 * however its input and output are cut into pieces. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "formats/json_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_scan(const uint8_t *data, size_t len)
{
    struct json_scan scan = {0};
    enum json_step step = JSON_STEP_KEEP;
    json_error_t error;
    json_t *v;
    size_t at = 0;

    for (; step == JSON_STEP_KEEP || step == JSON_STEP_SPACE; at++)
        step = json_scan_byte(&scan, at < len ? data[at] : -1);
    v = json_loadb((const char *)data, step == JSON_STEP_END ? at - 1 : len,
                   JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL, &error);
    /* jansson skips some zero bytes, and refuses huge numbers and some \u escapes. */
    if (step == JSON_STEP_INVALID
            ? v != NULL && scan.depth < JSON_SCAN_DEPTH &&
                  memchr(data, 0, len) == NULL
            : v == NULL && memmem(data, len, "\\u", 2) == NULL &&
                  json_error_code(&error) != json_error_numeric_overflow)
        abort();
    json_decref(v);
}

static uint64_t convert(const uint8_t *data, size_t len, size_t step)
{
    struct json_lines j = {0};
    uint64_t sum = 0;
    uint8_t out[4096];
    size_t at = 0, got;

    do {
        struct slice in = {data + at, len - at < step ? len - at : step};

        at += in.len;
        while ((got = json_lines_convert(&j, &in, at == len, out, step)) > 0)
            for (size_t i = 0; i < got; i++)
                sum = (sum ^ out[i]) * UINT64_C(0x100000001b3) + 1;
        if (in.len > 0)
            abort();
    } while (at < len);
    return sum + json_lines_is_open(&j);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    if (len == 0)
        return 0;
    check_scan(data, len);
    if (convert(data, len, 1) != convert(data, len, 4096))
        abort();
    return 0;
}

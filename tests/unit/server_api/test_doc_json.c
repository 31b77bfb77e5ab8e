#include "server/api/docs/documents.h"
#include "server/api/status/event_feed.h"

#include <stdlib.h>
#include <string.h>

#include "base/moment.h"
#include "test.h"

static const char *key_of(const char *key, size_t len)
{
    static char text[256];
    struct buf out;

    buf_init(&out, sizeof text - 1);
    CHECK_OK(doc_json_key(&out, (struct slice){(const uint8_t *)key, len}));
    memcpy(text, out.ptr, out.len);
    text[out.len] = '\0';
    buf_clear(&out);
    return text;
}

TEST(doc_json, a_key_is_text_when_it_can_be)
{
    CHECK_STR(key_of("a/b", 3), "\"key\":\"a/b\"");
    CHECK_STR(key_of("", 0), "\"key\":\"\"");
    CHECK_STR(key_of("\"\\\n\x7f\xc3\xa4", 6),
              "\"key\":\"\\\"\\\\\\u000a\\u007f\xc3\xa4\"");
    CHECK_STR(key_of("a\0b", 3), "\"key_b64\":\"YQBi\"");
    CHECK_STR(key_of("\xff\0", 2), "\"key_b64\":\"_wA\"");
}

static void check_time(const char *text, uint64_t want, const char *back)
{
    char out[DOC_TIME_SIZE];
    struct moment m;

    CHECK(moment_parse(text, &m));
    CHECK_EQ_U64(moment_us(m), want);
    doc_time_format(want, out);
    CHECK_STR(out, back);
}

TEST(doc_json, times_are_exact_to_the_microsecond)
{
    check_time("1970-01-01T00:00:00Z", 0, "1970-01-01T00:00:00.000000Z");
    check_time("2026-11-20T10:11:12.345678Z", 1795169472345678,
               "2026-11-20T10:11:12.345678Z");
    check_time("2024-02-29T23:59:59.5Z", 1709251199500000,
               "2024-02-29T23:59:59.500000Z");
    check_time("2024-02-29T23:59:59.1234567Z", 1709251199123456,
               "2024-02-29T23:59:59.123456Z");
}

TEST(doc_json, events_have_what_their_kind_has)
{
    static const char error[] = "it\xff said \"no\"";
    struct doc_record r = {.news = DOC_SYNC_FINISHED,
                           .entries_in = 3,
                           .text = {(const uint8_t *)error, strlen(error)}};
    char *text = doc_json_record(&r);

    CHECK_STR(text, "{\"peer\":null,\"entries_in\":3,\"entries_out\":0,"
                    "\"error\":\"it? said \\\"no\\\"\"}");
    free(text);
    r = (struct doc_record){.news = DOC_DELETED};
    text = doc_json_record(&r);
    CHECK_STR(text, "{}");
    free(text);
}

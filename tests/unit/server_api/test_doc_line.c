#include "server/api/docs/entry_lines.h"

#include <stdio.h>
#include <string.h>

#include "test.h"

static uint8_t room[4096];
static struct errmsg em;
static struct doc_line line;

static enum err parse(const char *text)
{
    size_t len = strlen(text), used = 0;
    enum err e;

    memset(room, 0x5a, sizeof room);
    e = doc_line_parse(text, len, room, &used, &line, &em);
    CHECK(used <= len);
    /* Nothing is written beyond what was promised. */
    CHECK(room[len + 2] == 0x5a);
    return e;
}

static bool is(struct slice got, const char *want, size_t len)
{
    return got.len == len && memcmp(got.ptr, want, len) == 0;
}

static void check_refused(const char *text, const char *why)
{
    CHECK_ERR(parse(text), ERR_PARSE);
    CHECK_STR(em.text, why);
}

TEST(doc_line, a_value_is_put)
{
    CHECK_OK(parse("{\"key\":\"a/b\",\"value\":\"text\"}"));
    CHECK(is(line.key, "a/b", 3) && is(line.value, "text", 4));
    CHECK(!line.deletes && !line.may_remove);
    CHECK_OK(
        parse(" { \"value\" : \"\" , \"key\" : \"\" , \"prefix\":true } \r"));
    CHECK(line.key.len == 0 && line.value.len == 0 && line.may_remove);
}

TEST(doc_line, other_values_are_their_json_text)
{
    static const char *const bad[] = {
        "null", "01",  "1.",    "-",       "1e",        "tru",        "text",
        "[1,]", "[1}", "{1:2}", "{\"a\"}", "[\"\\x\"]", "[\"\xe9\"]", ""};
    char text[64];

    CHECK_OK(parse("{\"value\":-1.50E+400,\"key\":\"a\",\"size\":3}"));
    CHECK(is(line.value, "-1.50E+400", 10) && is(line.key, "a", 1));
    CHECK_OK(parse("{\"key\":\"a\",\"value\": [ null, {\" \": 0} ] }"));
    CHECK(is(line.value, "[null,{\" \":0}]", 14));
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        snprintf(text, sizeof text, "{\"key\":\"a\",\"value\":%s}", bad[i]);
        CHECK_ERR(parse(text), ERR_PARSE);
    }
}

TEST(doc_line, any_bytes_come_as_base64)
{
    CHECK_OK(parse("{\"key_b64\":\"_wA\",\"value_b64\":\"AAEC/w==\"}"));
    CHECK(is(line.key, "\xff\0", 2) && is(line.value, "\0\1\2\xff", 4));
}

TEST(doc_line, a_key_is_deleted)
{
    CHECK_OK(parse("{\"key\":\"a\",\"delete\":true,\"prefix\":false}"));
    CHECK(line.deletes && !line.may_remove);
    CHECK_OK(parse("{\"key\":\"a\",\"delete\":false,\"value\":\"x\"}"));
    CHECK(!line.deletes);
}

TEST(doc_line, escapes_become_what_they_stand_for)
{
    CHECK_OK(parse("{\"key\":\"\\\"\\\\\\/\\b\\f\\n\\r\\t\","
                   "\"value\":\"\\u0000\\u00e4\\u20AC\\ud83d\\ude00\"}"));
    CHECK(is(line.key, "\"\\/\b\f\n\r\t", 8));
    CHECK(is(line.value, "\0\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80", 10));
}

TEST(doc_line, what_is_wrong_is_told)
{
    check_refused("", "the line must be a JSON object in UTF-8");
    check_refused("[]", "the line must be a JSON object in UTF-8");
    check_refused("{}", "a quoted string is required");
    check_refused("{\"key\":1}", "a quoted string is required");
    check_refused("{\"key\"}", "a colon is missing");
    check_refused("{\"key\":\"a", "a string has no closing quote");
    check_refused("{\"key\":\"a\"", "a comma or the closing brace is missing");
    check_refused("{\"key\":\"a\",\"value\":\"b\"}x",
                  "the line continues after the object");
    check_refused("{\"key\":\"a\",\"keys\":\"b\"}",
                  "the line has an unknown field");
    check_refused("{\"key\":\"a\",\"key\":\"b\"}",
                  "the line has a duplicate field");
    check_refused("{\"key\":\"a\",\"delete\":1}",
                  "delete and prefix must be true or false");
    check_refused("{\"key_b64\":\"!\",\"value\":\"b\"}",
                  "a string is not valid base64");
    check_refused("{\"value\":\"b\"}",
                  "the line must have exactly one of key and key_b64");
    check_refused("{\"key\":\"a\",\"key_b64\":\"YQ\",\"value\":\"b\"}",
                  "the line must have exactly one of key and key_b64");
    check_refused(
        "{\"key\":\"a\"}",
        "the line must have exactly one of value, value_b64 and delete");
    check_refused(
        "{\"key\":\"a\",\"value\":\"b\",\"delete\":true}",
        "the line must have exactly one of value, value_b64 and delete");
}

TEST(doc_line, texts_are_utf8)
{
    static const char *const bad[] = {
        "\xff",    "\xc0\xaf",       "a\tb",    "\\x",     "\\u12",
        "\\ud800", "\\ud800\\u0041", "\\udc00", "\\u12g4", "\\",
    };
    char text[64];

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        snprintf(text, sizeof text, "{\"key\":\"%s\",\"value\":\"b\"}", bad[i]);
        CHECK_ERR(parse(text), ERR_PARSE);
    }
}

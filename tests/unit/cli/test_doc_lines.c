#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cmd/export.h"
#include "test.h"

/* A text that comes in pieces of `step` bytes. */
struct source {
    const char *text;
    size_t len, step;
};

static enum err read_source(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct source *s = arg;
    size_t len = s->step < cap ? s->step : cap;

    if (len > s->len)
        len = s->len;
    memcpy(out, s->text, len);
    s->text += len;
    s->len -= len;
    *len_out = len;
    return ERR_OK;
}

/* Every line as "key=value;", "key-;" when deleted, "!;" when refused. */
static void check(const char *text, const char *want)
{
    for (size_t step = 1; step <= strlen(text); step++) {
        struct source s = {text, strlen(text), step};
        struct doc_lines r;
        struct entry_line l;
        char seen[512] = "";
        size_t used = 0;
        enum err e;

        doc_lines_init(&r, read_source, &s);
        doc_line_init(&l);
        while ((e = doc_lines_next(&r, &l, NULL)) != ERR_NOT_FOUND) {
            const char *form = e != ERR_OK   ? "!;"
                               : l.is_empty  ? ";"
                               : l.is_delete ? "%.*s-;"
                               : l.is_prefix ? "%.*s*%.*s;"
                                             : "%.*s=%.*s;";

            used += (size_t)snprintf(seen + used, sizeof seen - used, form,
                                     (int)l.key.len, (char *)l.key.ptr,
                                     (int)l.value.len, (char *)l.value.ptr);
        }
        doc_line_clear(&l);
        CHECK_STR(seen, want);
    }
}

TEST(doc_lines, all_ways_to_write_a_line_are_read)
{
    check("{\"key\":\"a\",\"value\":\"b\"}\n"
          " { \"value_b64\" : \"Yg==\" , \"key_b64\":\"YQ\" }\t\r\n"
          "\n"
          "{\"key\":\"a\",\"delete\":true}\n"
          "{\"key\":\"a\",\"value\":\"b\",\"prefix\":true,\"delete\":false}",
          "a=b;a=b;;a-;a*b;");
    check(
        "{\"key\":\"\\u00fc\\ud83d\\ude00\\\"\\/\\n\",\"value\":\"\xc3\xbc\"}",
        "\xc3\xbc\xf0\x9f\x98\x80\"/\n=\xc3\xbc;");
}

TEST(doc_lines, a_bad_line_costs_only_itself)
{
    static const char *const bad[] = {
        "x",
        "{",
        "{}",
        "[1]",
        "{\"key\":\"a\"}",
        "{\"value\":\"a\"}",
        "{\"key\":\"a\",\"value\":\"b\"",
        "{\"key\":\"a\",\"value\":\"b\"} x",
        "{\"key\":\"a\",\"value\":\"b\",\"delete\":true}",
        "{\"key\":\"a\",\"value\":01}",
        "{\"key\":\"a\",\"value\":\"b}",
        "{\"key\":\"a\",\"value\":\"\\x\"}",
        "{\"key\":\"a\",\"value\":\"\\u12",
        "{\"key\":\"a\",\"value\":\"\\ud800\"}",
        "{\"key\":\"a\",\"value\":\"\\ud800\\",
        "{\"key_b64\":\"a\",\"value\":\"b\"}",
        "{\"key\":\"a\",\"delete\":tru",
        "{\"key\":\"a\",\"other\":\"b\"}",
        "{\"key\":\"a\",\"a name that is too long\":\"b\"}"};

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        char text[256];

        snprintf(text, sizeof text, "%s\n{\"key\":\"k\",\"value\":\"v\"}\n",
                 bad[i]);
        check(text, "!;k=v;");
    }
}

/* A value of `len` letters, then a line after it. */
static char *long_line(size_t len, const char *tail)
{
    char *text;

    CHECK(asprintf(&text,
                   "{\"key\":\"k\",\"value\":\"%0*d%s\n"
                   "{\"key\":\"z\",\"value\":\"v\"}\n",
                   (int)len, 0, tail) > 0);
    return text;
}

static void check_long(const char *tail, enum err end)
{
    size_t total = 5 * DOC_LINE_VALUE, got, len = 1;
    char *text = long_line(total, tail), piece[1000];
    struct source s = {text, strlen(text), 777};
    struct doc_lines r;
    struct entry_line l;
    enum err e = ERR_OK;

    doc_lines_init(&r, read_source, &s);
    doc_line_init(&l);
    CHECK_OK(doc_lines_next(&r, &l, NULL));
    CHECK(l.is_long);
    CHECK(l.value.len <= DOC_LINE_VALUE);
    for (got = l.value.len; len > 0 && e == ERR_OK; got += len)
        e = doc_lines_more(&r, piece, sizeof piece, &len, NULL);
    CHECK_ERR(e, end);
    CHECK_EQ_U64(got, total);
    CHECK_OK(doc_lines_next(&r, &l, NULL));
    CHECK_MEM(l.key.ptr, l.key.len, "z", 1);
    CHECK_EQ_U64(r.number, 2);
    doc_line_clear(&l);
    free(text);
}

TEST(doc_lines, a_long_value_comes_in_pieces)
{
    check_long("\"}", ERR_OK);
    check_long("\",\"prefix\":true}", ERR_PARSE);
    check_long("", ERR_PARSE);
}

static void check_text_refused(const char *text, const char *says)
{
    struct source s = {text, strlen(text), 1};
    struct errmsg em = {0};
    struct doc_lines r;
    struct entry_line l;

    doc_lines_init(&r, read_source, &s);
    doc_line_init(&l);
    CHECK_ERR(doc_lines_next(&r, &l, &em), ERR_PARSE);
    CHECK(strstr(em.text, says) != NULL);
    CHECK_ERR(doc_lines_next(&r, &l, &em), ERR_NOT_FOUND);
    doc_line_clear(&l);
}

TEST(doc_lines, text_of_a_code_page_is_refused_and_not_stored)
{
    check_text_refused("{\"key\":\"a\",\"value\":\"caf\xe9\"}\n", "\\xE9");
    check_text_refused("{\"key\":\"\xfc\",\"value\":\"b\"}\n", "UTF-8");
    check_text_refused("{\"key\":\"a\",\"value\":\"\x80 5\"}\n", "\\x80");
    check_text_refused("{\"key\":\"a\",\"value\":\"\xe2\x82\"}\n", "\\xE2");
    /* overlong, and a surrogate */
    check_text_refused("{\"key\":\"a\",\"value\":\"\xc0\xaf\"}\n", "\\xC0");
    check_text_refused("{\"key\":\"a\",\"value\":\"\xed\xa0\x80\"}\n", "\\xED");
}

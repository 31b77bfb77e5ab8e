#include <stdio.h>
#include <string.h>

#include "cli/cmd/documents.h"
#include "cli/util/opts.h"
#include "test.h"

static const struct opt options[] = {
    {"escaped", 'e', NULL, OPT_NOTHING, ""},
    {0},
};

/* What is typed as KEY, with --escaped. */
static enum err type_escaped(const char *text, struct buf *out)
{
    const char *argv[] = {"-e"};
    struct opts *o;
    enum err e;

    CHECK_OK(opts_parse(options, NULL, 1, argv, false, &o, NULL));
    e = doc_key_typed(o, text, out, NULL);
    opts_free(o);
    return e;
}

TEST(doc, a_printed_key_is_the_same_key_when_typed)
{
    static const struct {
        const char *key;
        size_t len;
        const char *text;
    } keys[] = {
        {"", 0, ""},
        {"a/b c", 5, "a/b c"},
        {"\\x41", 4, "\\\\x41"},
        {"a\0", 2, "a\\x00"},
        {"\0\0\\\n", 4, "\\x00\\x00\\\\\\x0A"},
        {"\xff\xc3\xbc", 3, "\\xFF\xc3\xbc"},
        {"\xe2\x80\xae", 3, "\\u{202E}"},
        {"\xf3\xa0\x81\x81", 4, "\\u{E0041}"},
        {"\xc2\x85", 2, "\\u{85}"},
    };

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        struct slice key = {(const uint8_t *)keys[i].key, keys[i].len};
        struct buf text, back;

        buf_init(&text, 256);
        CHECK_OK(doc_key_text(key, &text));
        CHECK_STR((char *)text.ptr, keys[i].text);
        CHECK_OK(type_escaped(keys[i].text, &back));
        CHECK_MEM(back.ptr, back.len, key.ptr, key.len);
        buf_clear(&text);
        buf_clear(&back);
    }
}

TEST(doc, an_escape_that_is_never_printed_is_refused)
{
    static const char *const bad[] = {"\\",        "\\n",         "\\x1",
                                      "\\x+1",     "\\u{}",       "\\u{41",
                                      "\\u{d800}", "\\u{110000}", "\\u0041"};

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct buf out;

        CHECK_ERR(type_escaped(bad[i], &out), ERR_INVALID);
        buf_clear(&out);
    }
}

static void check_path(struct slice key, const char *want)
{
    struct path p;

    doc_entry_path(&p, "a b", key);
    CHECK_STR(path_text(&p), want);
    path_clear(&p);
}

TEST(doc, any_key_has_an_address)
{
    static const struct {
        const char *key, *path;
    } steps[] = {
        {"..", "Li4?enc=base64url"},
        {"a/./b", "YS8uL2I?enc=base64url"},
        {"a/..", "YS8uLg?enc=base64url"},
        {"...", "..."},
        {".a/b.", ".a%2Fb."},
        {"a//", "a%2F%2F"},
    };
    char want[64];

    check_path((struct slice){(const uint8_t *)"x/\0\xff", 4},
               "/api/v1/docs/a%20b/entries/x%2F%00%FF");
    check_path((struct slice){NULL, 0},
               "/api/v1/docs/a%20b/entries/?enc=base64url");
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        snprintf(want, sizeof want, "/api/v1/docs/a%%20b/entries/%s",
                 steps[i].path);
        check_path(
            (struct slice){(const uint8_t *)steps[i].key, strlen(steps[i].key)},
            want);
    }
}

#include <string.h>

#include "formats/manifest.h"
#include "test.h"

static struct slice text(const char *s)
{
    return (struct slice){(const uint8_t *)s, strlen(s)};
}

TEST(manifest, only_paths_that_stay_below_the_folder_have_no_fault)
{
    static const char *const good[] = {
        "a",    "a.bin",         "dir/b",   "...",      ".a",       "a/..b/c",
        "a\\b", "\xc3\xa9t\xc3", "caf\xe9", "a/Icon\r", "a/\n/\x7f"};
    static const char *const bad[] = {
        "",          "/",    "/a",   "/etc/x",  "a/",    "a//b",
        ".",         "..",   "a/..", "../a",    "a/./b", "./a",
        "a/../../b", "a\nb", "\x7f", "\033[2J", "a\t/b"};
    struct slice nul = {(const uint8_t *)"a/a\0b", 5};

    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        struct slice s = text(good[i]);

        CHECK(manifest_path_fault(&s) == NULL);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct slice s = text(bad[i]);

        CHECK(manifest_path_fault(&s) != NULL);
    }
    CHECK(manifest_path_fault(&nul) != NULL);
}

TEST(manifest, long_paths_have_a_fault)
{
    char path[MANIFEST_PATH_MAX + 2];
    struct slice s = {(const uint8_t *)path, 0};

    for (size_t i = 0; i < sizeof path; i++)
        path[i] = i % 2 ? '/' : 'a';
    s.len = MANIFEST_PATH_MAX;
    CHECK(manifest_path_fault(&s) == NULL);
    s.len = MANIFEST_PATH_MAX + 2;
    CHECK(manifest_path_fault(&s) != NULL);
    memset(path, 'a', sizeof path);
    s.len = MANIFEST_PART_MAX;
    CHECK(manifest_path_fault(&s) == NULL);
    s.len++;
    CHECK(manifest_path_fault(&s) != NULL);
}

/* "." is fine, "2" twice, "d" a folder has the path, "p" a bad path. */
static char letter_of(const char *fault)
{
    if (fault == NULL)
        return '.';
    if (strstr(fault, "twice") != NULL)
        return '2';
    return strstr(fault, "folder") != NULL ? 'd' : 'p';
}

/* The list says each kind with a letter: "f:path". Returns those of the faults. */
static const char *check(const char *const *list)
{
    static const char kinds[] = "fdl";
    static char out[20];
    struct manifest_entry e[20] = {0};
    size_t n = 0;

    for (; list[n] != NULL; n++) {
        e[n].kind = (enum manifest_kind)(strchr(kinds, list[n][0]) - kinds);
        e[n].path = text(list[n] + 2);
    }
    CHECK_OK(manifest_check(e, n));
    for (size_t i = 0; i < n; i++)
        out[i] = letter_of(e[i].fault);
    out[n] = '\0';
    return out;
}

#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

TEST(manifest, entries_in_the_way_of_others_are_marked)
{
    CHECK_STR(check(LIST("f:a", "f:b", "f:a")), "..2");
    CHECK_STR(check(LIST("f:a", "f:a/b")), "d.");
    CHECK_STR(check(LIST("f:a/b/c", "l:a", "f:a.x", "f:a-x")), ".d..");
    CHECK_STR(check(LIST("f:a", "d:a", "d:a", "f:a/b")), "d.2.");
    CHECK_STR(check(LIST("d:a", "l:a", "f:a")), ".22");
    CHECK_STR(check(LIST("f:a", "f:../a", "f:a/../b")), ".pp");
    CHECK_STR(check(LIST("l:a", "f:a/b/c", "f:a/b", "f:a/b/c")), "d.d2");
}

TEST(manifest, times_are_read_and_written_as_rfc_3339)
{
    static const char *const bad[] = {"",
                                      "2019-07-01",
                                      "2019-07-01T12:00:00",
                                      "2019-07-01T12:00:00+02",
                                      "2019-07-01T12:00:00.Z",
                                      "2019-07-01T12:00:00.1234567890Z",
                                      "2019-02-30T12:00:00Z",
                                      "2019-7-1T12:00:00Z",
                                      "0999-07-01T12:00:00Z"};
    struct manifest_time t = manifest_time_parse("1969-12-31T23:59:59.25Z");
    char text[MANIFEST_TIME_SIZE];

    CHECK(t.is_known && t.s == -1 && t.ns == 250000000);
    manifest_time_format(&t, text);
    CHECK_STR(text, "1969-12-31T23:59:59.250000000Z");
    CHECK(manifest_time_parse("2019-07-01T12:00:00Z").s == 1561982400);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        CHECK(!manifest_time_parse(bad[i]).is_known);
}

#include "base/statefile.h"

#include <stdio.h>
#include <string.h>

#include "base/io.h"
#include "test.h"

static char path[600], lines[64];
static struct errmsg em;

static enum err append_line(char *line, void *arg)
{
    size_t len = strlen(lines);

    if (strcmp(line, "bad") == 0)
        return ERR_CORRUPT;
    snprintf(lines + len, sizeof lines - len, "%s;", line);
    return ERR_OK;
}

static enum err read_bytes(struct statefile format, const char *text,
                           size_t len)
{
    format.magic = "demo";
    format.version = 2;
    format.parse_line = append_line;
    lines[0] = '\0';
    snprintf(path, sizeof path, "%s/state", test_dir());
    CHECK_OK(io_save_bytes(path, IO_REPLACE, text, len));
    return statefile_read(&format, path, NULL, &em);
}

#define READ(text, ...)                                                        \
    read_bytes((struct statefile){__VA_ARGS__}, text, sizeof(text) - 1)

TEST(statefile, the_header_names_the_format_and_a_known_version)
{
    CHECK_OK(READ("demo 1\na\nb c\n", 0));
    CHECK_STR(lines, "a;b c;");
    CHECK_ERR(READ("demo 3\na\n", 0), ERR_NEWER);
    CHECK_STR(lines, "");
    CHECK_ERR(READ("other 1\n", 0), ERR_CORRUPT);
    CHECK_ERR(READ("", 0), ERR_CORRUPT);
}

TEST(statefile, a_format_may_require_the_final_newline)
{
    CHECK_OK(READ("demo 2\na", 0));
    CHECK_STR(lines, "a;");
    CHECK_ERR(READ("demo 2\na", .needs_final_newline = true), ERR_CORRUPT);
}

TEST(statefile, a_damaged_line_is_reported_with_its_number)
{
    CHECK_ERR(READ("demo 2\na\nbad\nb\n", 0), ERR_CORRUPT);
    CHECK_STR(lines, "a;");
    CHECK(strstr(em.text, path) != NULL && strstr(em.text, "line 3") != NULL);
    CHECK_ERR(READ("demo 2\na\0b\n", 0), ERR_CORRUPT);
}

TEST(statefile, a_format_may_skip_damaged_lines)
{
    CHECK_ERR(READ("dexo 2\na\nbad\nb\n", .skips_damage = true), ERR_CORRUPT);
    CHECK_STR(lines, "a;b;");
}

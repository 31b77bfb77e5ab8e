#include "server/auth/remote.h"

#include <limits.h>
#include <stdio.h>

#include "base/statefile.h"

#define PATH_SIZE (PATH_MAX + 16)
#define FILE_MAX 256

static enum err parse_address(char *line, void *arg)
{
    return addr_parse(line, arg, NULL) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

static const struct statefile remote_file = {
    .magic = "firn-remote", .version = 1, .parse_line = parse_address};

enum err remote_load(const char *data_dir, struct addr *out, struct errmsg *em)
{
    char path[PATH_SIZE];
    struct addr at = {0};
    enum err e;

    snprintf(path, sizeof path, "%s/remote", data_dir);
    e = statefile_read(&remote_file, path, &at, em);
    if (e != ERR_OK)
        return e;
    *out = at;
    return at.sa.sa_family != AF_UNSPEC ? ERR_OK : ERR_NOT_FOUND;
}

enum err remote_save(const char *data_dir, const struct addr *at)
{
    char path[PATH_SIZE], line[ADDR_TEXT_SIZE];
    struct buf text;
    enum err e;

    snprintf(path, sizeof path, "%s/remote", data_dir);
    buf_init(&text, FILE_MAX);
    e = statefile_header(&remote_file, &text);
    if (e == ERR_OK && at != NULL) {
        addr_format(at, line);
        e = buf_printf(&text, "%s\n", line);
    }
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    return e;
}

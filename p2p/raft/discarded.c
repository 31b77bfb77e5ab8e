#include "raft/discarded.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/minmax.h"

#define NAME_FORMAT DISCARDED_PREFIX "%Y-%m-%dT%H%M%SZ.jsonl"

struct discarded_files {
    struct discarded_file oldest, newest;
    size_t len;
};

static bool parse_name(const char *name, struct discarded_file *out)
{
    struct tm tm = {0};
    const char *end = strptime(name, NAME_FORMAT, &tm);

    if (end == NULL || *end != '\0' || strlen(name) >= sizeof out->name ||
        timegm(&tm) < 0)
        return false;
    memcpy(out->name, name, strlen(name) + 1);
    out->time_ms = (uint64_t)timegm(&tm) * 1000;
    return true;
}

static struct discarded_files list_files(const char *path)
{
    struct discarded_files files = {0};
    const struct dirent *x;
    DIR *dir = opendir(path);

    if (dir == NULL)
        return files;
    while ((x = readdir(dir)) != NULL) {
        struct discarded_file f;

        if (!parse_name(x->d_name, &f))
            continue;
        if (files.len == 0 || f.time_ms < files.oldest.time_ms)
            files.oldest = f;
        if (files.len == 0 || f.time_ms > files.newest.time_ms)
            files.newest = f;
        files.len++;
    }
    closedir(dir);
    return files;
}

struct discarded_file discarded_find(const char *dir)
{
    return list_files(dir).newest;
}

enum err discarded_save(const char *dir, const struct buf *lines,
                        struct discarded_file *out)
{
    /* The new file must be the newest, even if the clock was set back. */
    time_t at = (time_t)max_u64(clock_wall_ms() / 1000,
                                discarded_find(dir).time_ms / 1000 + 1);
    struct discarded_file f = {.time_ms = (uint64_t)at * 1000};
    char path[PATH_MAX + sizeof f.name];
    struct discarded_files files;
    struct tm tm;
    enum err e;

    if (gmtime_r(&at, &tm) == NULL ||
        strftime(f.name, sizeof f.name, NAME_FORMAT, &tm) == 0)
        return ERR_IO;
    snprintf(path, sizeof path, "%s/%s", dir, f.name);
    e = buf_save(lines, path);
    if (e != ERR_OK)
        return e;
    *out = f;
    while ((files = list_files(dir)).len > DISCARDED_FILES_MAX) {
        snprintf(path, sizeof path, "%s/%s", dir, files.oldest.name);
        if (unlink(path) != 0)
            break;
    }
    return ERR_OK;
}

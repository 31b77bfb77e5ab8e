#include "formats/manifest.h"

#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/escape.h"
#include "base/moment.h"
#include "base/text.h"

/* ---- times ----------------------------------------------------------------*/

#define TIME_MIN_S INT64_C(-30610224000) /* 1000-01-01T00:00:00Z */
#define TIME_MAX_S INT64_C(253402300799) /* 9999-12-31T23:59:59Z */
#define NS_PER_S 1000000000u
#define SECONDS_FORMAT "%Y-%m-%dT%H:%M:%S"
#define SECONDS_LEN 19

struct manifest_time manifest_time_make(int64_t s, uint64_t ns)
{
    if (s < TIME_MIN_S || s > TIME_MAX_S || ns >= NS_PER_S)
        return (struct manifest_time){0};
    return (struct manifest_time){s, (uint32_t)ns, true};
}

void manifest_time_format(const struct manifest_time *t,
                          char out[static MANIFEST_TIME_SIZE])
{
    time_t s = (time_t)t->s;
    struct tm tm;

    assert(t->is_known);
    strftime(out, MANIFEST_TIME_SIZE, SECONDS_FORMAT, gmtime_r(&s, &tm));
    snprintf(out + SECONDS_LEN, MANIFEST_TIME_SIZE - SECONDS_LEN, ".%09uZ",
             t->ns % NS_PER_S);
}

struct manifest_time manifest_time_parse(const char *text)
{
    const char *fraction = strchr(text, '.');
    struct moment m;

    /* The time is part of a hash, so it is not rounded. */
    if (!moment_parse(text, &m) ||
        (fraction != NULL && strspn(fraction + 1, "0123456789") > 9))
        return (struct manifest_time){0};
    return manifest_time_make(m.s, m.ns);
}

/* ---- paths ----------------------------------------------------------------*/

static const char *part_fault(const uint8_t *part, size_t len)
{
    if (len == 0)
        return "a part of the path is empty";
    if (len > MANIFEST_PART_MAX)
        return "a part of the path is longer than 255 bytes";
    if (len == 1 && part[0] == '.')
        return "a part of the path is \".\"";
    if (len == 2 && part[0] == '.' && part[1] == '.')
        return "a part of the path is \"..\"";
    if (memchr(part, '\0', len) != NULL)
        return "the path has a zero byte";
    return NULL;
}

bool manifest_is_utf8(const struct slice *path)
{
    size_t i = 0, n = 1;

    for (; n > 0 && i < path->len; i += n)
        n = utf8_len(path->ptr + i, path->len - i);
    return n > 0;
}

bool manifest_has_control(const struct slice *path)
{
    for (size_t i = 0; i < path->len; i++)
        if (path->ptr[i] < 0x20 || path->ptr[i] == 0x7f)
            return true;
    return false;
}

struct shown_path manifest_show(struct slice path)
{
    struct shown_path shown;
    size_t len = escape_text(ESCAPE_PLAIN, &path, shown.text,
                             sizeof shown.text - sizeof "...");

    snprintf(shown.text + len, sizeof "...", "%s", path.len > 0 ? "..." : "");
    return shown;
}

const char *manifest_path_fault(const struct slice *path)
{
    const char *fault = NULL;
    struct slice top;

    if (path->len == 0)
        return "the path is empty";
    if (path->ptr[0] == '/')
        return "the path begins with \"/\"";
    if (path->len > MANIFEST_PATH_MAX)
        return "the path is longer than 4095 bytes";
    top = manifest_top(path);
    if (manifest_has_control(&top))
        return "a top-level name has a control character";
    for (size_t begin = 0; fault == NULL && begin <= path->len;) {
        const uint8_t *part = path->ptr + begin;
        const uint8_t *slash =
            begin < path->len ? memchr(part, '/', path->len - begin) : NULL;
        size_t len = slash ? (size_t)(slash - part) : path->len - begin;

        fault = part_fault(part, len);
        begin += len + 1;
    }
    return fault;
}

bool manifest_is_target(const struct slice *target)
{
    return target->len > 0 && target->len <= MANIFEST_PATH_MAX &&
           memchr(target->ptr, '\0', target->len) == NULL;
}

/* ".." must not follow a name: the name could be a link, and ".." would then
 * lead elsewhere. */
const char *manifest_link_fault(const struct manifest_entry *link)
{
    const struct slice *path = &link->path, *to = &link->target;
    size_t depth = 0;
    bool has_name = false;

    if (!manifest_is_target(to))
        return "the link has no valid target";
    for (size_t i = 0; i < path->len; i++)
        depth += path->ptr[i] == '/';
    if (to->ptr[0] == '/')
        return "the link points outside the folder";
    for (size_t at = 0, end; at < to->len; at = end + 1) {
        for (end = at; end < to->len && to->ptr[end] != '/';)
            end++;
        if (end - at == 2 && memcmp(to->ptr + at, "..", 2) == 0) {
            if (has_name)
                return "the link's target has \"..\" after a file or folder "
                       "name";
            if (depth-- == 0)
                return "the link points outside the folder";
        } else if (end - at > 1 || (end > at && to->ptr[at] != '.')) {
            has_name = true;
        }
    }
    return NULL;
}

/* "/" comes before every other byte, so that "a/b" stands between "a" and
 * "a.b". */
struct slice manifest_top(const struct slice *path)
{
    const uint8_t *slash = memchr(path->ptr, '/', path->len);

    return (struct slice){path->ptr, slash != NULL ? (size_t)(slash - path->ptr)
                                                   : path->len};
}

int manifest_compare(const struct slice *a, const struct slice *b)
{
    size_t len = a->len < b->len ? a->len : b->len, i = 0;

    /* Adjacent paths usually share a long prefix. */
    while (len - i >= 8 && memcmp(a->ptr + i, b->ptr + i, 8) == 0)
        i += 8;
    for (; i < len; i++)
        if (a->ptr[i] != b->ptr[i])
            return (a->ptr[i] == '/' ? -1 : a->ptr[i]) -
                   (b->ptr[i] == '/' ? -1 : b->ptr[i]);
    return (a->len > b->len) - (a->len < b->len);
}

static int compare_entries(const void *a, const void *b)
{
    const struct manifest_entry *const *x = a, *const *y = b;
    int order = manifest_compare(&(*x)->path, &(*y)->path);

    return order != 0 ? order : (*x > *y) - (*x < *y);
}

/* Most manifests come from a directory walk and are already sorted. */
static bool is_sorted(struct manifest_entry *const *at, size_t len)
{
    for (size_t i = 1; i < len; i++)
        if (manifest_compare(&at[i - 1]->path, &at[i]->path) > 0)
            return false;
    return true;
}

bool manifest_is_below(const struct slice *path, const struct slice *folder)
{
    return path->len > folder->len && path->ptr[folder->len] == '/' &&
           memcmp(path->ptr, folder->ptr, folder->len) == 0;
}

bool manifest_implies(const struct manifest_entry *next,
                      const struct manifest_entry *e)
{
    return e->kind == MANIFEST_FOLDER && e->mode == MANIFEST_FOLDER_MODE &&
           !e->mtime.is_known && manifest_is_below(&next->path, &e->path);
}

/* Entries [0, len) have the same path. Keep the first, or the first folder if
 * other entries lie below that path. */
static void check_same_path(struct manifest_entry **same, size_t len,
                            bool has_content)
{
    bool is_taken = false;

    for (size_t i = 0; i < len; i++) {
        if (has_content && same[i]->kind != MANIFEST_FOLDER)
            same[i]->fault = "a folder has the same path";
        else if (is_taken)
            same[i]->fault = "the path occurs twice";
        else
            is_taken = true;
    }
}

enum err manifest_check(struct manifest_entry *entries, size_t len)
{
    struct manifest_entry **sorted;
    size_t n = 0;

    if (len == 0)
        return ERR_OK;
    sorted = calloc(len, sizeof(struct manifest_entry *));
    if (sorted == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < len; i++) {
        entries[i].fault = manifest_path_fault(&entries[i].path);
        if (entries[i].fault == NULL && entries[i].kind != MANIFEST_SKIPPED)
            sorted[n++] = &entries[i];
    }
    if (!is_sorted(sorted, n))
        qsort(sorted, n, sizeof(struct manifest_entry *), compare_entries);
    for (size_t i = 0, end; i < n; i = end) {
        const struct slice *path = &sorted[i]->path;

        end = i + 1;
        while (end < n && manifest_compare(&sorted[end]->path, path) == 0)
            end++;
        check_same_path(sorted + i, end - i,
                        end < n && manifest_is_below(&sorted[end]->path, path));
    }
    free(sorted);
    return ERR_OK;
}

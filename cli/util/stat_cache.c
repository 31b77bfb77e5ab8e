/* A stamp is reliable only if every later write changes it. Two writes within one tick of the file
 * system's clock get the same times, so
 *
 *   - no file is read until a tick has passed since its stamp was taken, and
 *   - the files of a file system with longer ticks are not cached.
 *
 * Neither rule compares a timestamp with this machine's clock, so a wrong clock does no harm. */
#include "cli/util/stat_cache.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/clock.h"
#include "cli/util/stamp_file.h"
#include "cli/util/tree_read.h"

#define FORMAT "firn stat cache 1" /* part of the hash that names a file */
/* Longer than a tick of Linux (at most 10 ms) and of an SMB server on Windows (16 ms). */
#define TICK_NS (20 * CLOCK_NS_PER_MS)

enum stat_state { STAT_UNKNOWN, STAT_CONFIRMED, STAT_KNOWN };

struct stat_slot {
    struct hash hash;
    enum stat_state state;
};

struct stat_cache {
    const struct tree_list *list;
    struct hash name; /* of the file */
    struct stamp_table loaded;
    struct stat_slot slots[]; /* one for each entry */
};

static void mix_text(struct hash *h, const char *text)
{
    struct hash pair[2] = {*h};

    hash_bytes(text, strlen(text), &pair[1]);
    hash_bytes(pair, sizeof pair, h);
}

/* The name depends on the scope and on the real paths of the top-level entries. */
static struct hash choose_name(const struct tree_list *l, const char *scope)
{
    struct slice previous = {0};
    struct hash h = {0};

    mix_text(&h, FORMAT);
    mix_text(&h, scope);
    for (size_t i = 0; i < l->len; i++) {
        struct slice top = manifest_top(&l->entries[i].path);
        size_t end = strlen(l->sources[i]) - l->entries[i].path.len + top.len;
        char path[PATH_MAX], real[PATH_MAX];

        if (slice_equal(top, previous))
            continue;
        previous = top;
        snprintf(path, sizeof path, "%.*s", (int)end, l->sources[i]);
        mix_text(&h, realpath(path, real) != NULL ? real : path);
    }
    return h;
}

static void sleep_until(uint64_t mono_ns)
{
    for (uint64_t now; (now = clock_mono_ns()) < mono_ns;)
        nanosleep(&(struct timespec){.tv_nsec = (long)(mono_ns - now)}, NULL);
}

struct stat_cache *stat_cache_open(const struct tree_list *list,
                                   const char *scope, bool rereads)
{
    struct stat_cache *c = calloc(1, sizeof *c + list->len * sizeof *c->slots);

    if (c == NULL)
        return NULL;
    c->list = list;
    c->name = choose_name(list, scope);
    stamp_table_load(&c->loaded, &c->name, rereads);
    for (size_t i = 0; i < list->len; i++)
        if (list->entries[i].kind == MANIFEST_FILE &&
            stamp_table_find(&c->loaded, &list->stamps[i], &c->slots[i].hash))
            c->slots[i].state = STAT_KNOWN;
    sleep_until(list->listed_ns + TICK_NS);
    return c;
}

bool stat_cache_get(const struct stat_cache *c, size_t entry, struct hash *out)
{
    if (c == NULL || c->slots[entry].state != STAT_KNOWN)
        return false;
    *out = c->slots[entry].hash;
    return true;
}

void stat_cache_confirm(struct stat_cache *c, size_t entry, int fd)
{
    struct file_stamp now;
    struct stat st;

    if (c == NULL)
        return;
    c->slots[entry].state = STAT_UNKNOWN;
    if (fstat(fd, &st) != 0)
        return;
    now = file_stamp_of(&st);
    if (file_stamp_is_reliable(&now) &&
        memcmp(&now, &c->list->stamps[entry], sizeof now) == 0)
        c->slots[entry].state = STAT_CONFIRMED;
}

void stat_cache_put(struct stat_cache *c, size_t entry, const struct hash *h)
{
    if (c != NULL && c->slots[entry].state == STAT_CONFIRMED)
        c->slots[entry] = (struct stat_slot){*h, STAT_KNOWN};
}

void stat_cache_close(struct stat_cache *c)
{
    struct stamp_record *records;
    size_t len = 0;

    if (c == NULL)
        return;
    records = calloc(c->list->len + 1, sizeof *records);
    for (size_t i = 0; records != NULL && i < c->list->len; i++)
        if (stat_cache_get(c, i, &records[len].hash))
            records[len++].stamp = c->list->stamps[i];
    if (records != NULL)
        stamp_table_save(&c->loaded, &c->name, records, len);
    free(records);
    stamp_table_clear(&c->loaded);
    free(c);
}

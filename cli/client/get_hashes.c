#include "cli/client/get_hashes.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "cli/client/get_list.h"

/* A file that was modified this recently may be modified again without a change of its stamp. */
#define RECENT_S 2

/* Several folders in one target each have their own file. Returns false if there is no target. */
static bool name_table(const struct target_hashes *t, struct hash *out)
{
    char real[PATH_MAX], key[PATH_MAX + MANIFEST_PART_MAX + 8];
    struct slice top;

    if (t->list->len == 0 || realpath(t->target, real) == NULL)
        return false;
    top = manifest_top(&t->list->entries[0].path);
    snprintf(key, sizeof key, "get %s/%.*s", real, (int)top.len,
             (const char *)top.ptr);
    hash_bytes(key, strlen(key), out);
    return true;
}

enum err target_hashes_load(struct target_hashes *t,
                            const struct file_list *list, const char *target,
                            bool rereads)
{
    struct hash name;

    *t = (struct target_hashes){.list = list, .target = target};
    t->current = calloc(list->len + 1, sizeof *t->current);
    if (t->current == NULL)
        return ERR_NOMEM;
    if (name_table(t, &name))
        stamp_table_load(&t->stored, &name, rereads);
    return ERR_OK;
}

void target_hashes_clear(struct target_hashes *t)
{
    stamp_table_clear(&t->stored);
    free(t->current);
    t->current = NULL;
}

static bool parse_listed(const struct target_hashes *t, size_t entry,
                         struct hash *out)
{
    return hash_parse(t->list->blobs[entry].hash, out) == ERR_OK;
}

static bool judge_record(struct target_hashes *t, size_t entry,
                         const struct stamp_record *r)
{
    struct hash listed;
    bool is_same =
        parse_listed(t, entry, &listed) && hash_equal(&listed, &r->hash);

    t->same_bytes += is_same ? r->stamp.size : 0;
    return is_same;
}

/* Returns whether the previous run has stored the hash of the file. */
static bool find_stored(struct target_hashes *t, size_t entry,
                        const struct stat *st)
{
    struct stamp_record r = {.stamp = file_stamp_of(st)};

    if (!stamp_table_find(&t->stored, &r.stamp, &r.hash))
        return false;
    t->current[entry] = r;
    return true;
}

bool target_hashes_recall(struct target_hashes *t, size_t entry,
                          const struct stat *st)
{
    return find_stored(t, entry, st) &&
           judge_record(t, entry, &t->current[entry]);
}

void target_hashes_put(struct target_hashes *t, size_t entry,
                       const struct stat *st)
{
    struct stamp_record r = {.stamp = file_stamp_of(st)};

    if (parse_listed(t, entry, &r.hash))
        t->current[entry] = r;
}

/* The stamp is taken first, so a write during the read outdates the record. */
enum err target_hashes_compare(struct target_hashes *t, size_t entry, int fd,
                               bool *is_same_out)
{
    time_t now = time(NULL);
    char text[HASH_TEXT_SIZE];
    struct stamp_record r;
    struct stat st;
    uint64_t size;
    enum err e;

    *is_same_out = false;
    if (fstat(fd, &st) != 0)
        return ERR_OK;
    if (find_stored(t, entry, &st)) {
        *is_same_out = judge_record(t, entry, &t->current[entry]);
        return ERR_OK;
    }
    e = file_hash(fd, -1, text, &size);
    if (e == ERR_OK)
        e = hash_parse(text, &r.hash);
    if (e != ERR_OK)
        return e == ERR_IO ? ERR_OK : e;
    r.stamp = file_stamp_of(&st);
    if (st.st_mtime < now - RECENT_S || st.st_mtime > now + RECENT_S)
        t->current[entry] = r;
    *is_same_out = judge_record(t, entry, &r);
    return ERR_OK;
}

bool target_hashes_replaced(const struct target_hashes *t, size_t entry,
                            uint64_t min_bytes, char out[static HASH_TEXT_SIZE])
{
    if (t->current[entry].stamp.size <= min_bytes)
        return false;
    hash_format(&t->current[entry].hash, out);
    return strcmp(out, t->list->blobs[entry].hash) != 0;
}

void target_hashes_save(struct target_hashes *t)
{
    struct hash name;
    size_t len = 0;

    for (size_t i = 0; i < t->list->len; i++)
        if (file_stamp_is_reliable(&t->current[i].stamp))
            t->current[len++] = t->current[i];
    if (name_table(t, &name))
        stamp_table_save(&t->stored, &name, t->current, len);
}

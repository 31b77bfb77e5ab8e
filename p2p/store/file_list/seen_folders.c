/* A version is the row "folder:NAME" of the table meta. */
#include "store/file_list/seen_folders.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "store/store_int.h"

#define PREFIX "folder"
#define KEY_SIZE (sizeof PREFIX ":" + FILE_NAME_MAX)

struct folder_sight {
    struct store *store;
    struct file_entry folder;
    int64_t seen; /* the recorded version; 0: none */
    folder_seen_fn *done;
    void *arg;
};

static const char *format_key(const char *name, char out[static KEY_SIZE])
{
    snprintf(out, KEY_SIZE, PREFIX ":%s", name);
    return out;
}

enum err seen_folders_set(struct db *db, const char *name, uint64_t version)
{
    char key[KEY_SIZE];

    return db_meta_set(db, format_key(name, key), (int64_t)version);
}

enum err seen_folders_clear(struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_DELETE_BELOW);

    db_bind_text(st, 1, PREFIX);
    return db_done(db, st);
}

/* No write could exceed a version that was recorded while the clocks were ahead. */
static enum err read_version(struct db *db, void *arg)
{
    struct folder_sight *v = arg;
    char key[KEY_SIZE];
    enum err e = db_meta_get(db, format_key(v->folder.name, key), &v->seen);

    if (e != ERR_OK ||
        (uint64_t)v->seen > clock_wall_ms() * 1000 + FILE_DRIFT_US)
        v->seen = 0;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err raise_version(struct db *db, void *arg)
{
    const struct folder_sight *v = arg;
    enum err e = read_version(db, arg);

    return e == ERR_OK && v->folder.version > (uint64_t)v->seen
               ? seen_folders_set(db, v->folder.name, v->folder.version)
               : e;
}

static void free_sight(enum err e, void *arg)
{
    free(arg);
}

/* The reader does not wait for the write, which may fail on a full disk. The time of an import can be
 * above its version; see old_names.c. */
static void on_version(enum err e, void *arg)
{
    struct folder_sight *v = arg;
    const struct file_entry *folder = &v->folder;
    const uint64_t seen = (uint64_t)v->seen;

    v->done(e, folder->version < seen && folder->time_ms < seen / 1000, v->arg);
    if (e == ERR_OK && folder->version > seen)
        store_step(v->store, STORE_WRITE, raise_version, free_sight, v);
    else
        free(v);
}

void store_see_folder(struct store *s, const struct file_entry *folder,
                      folder_seen_fn *done, void *arg)
{
    struct folder_sight *v = malloc(sizeof *v);

    if (v == NULL) {
        done(ERR_NOMEM, false, arg);
        return;
    }
    *v = (struct folder_sight){
        .store = s, .folder = *folder, .done = done, .arg = arg};
    store_step(s, STORE_READ, read_version, on_version, v);
}

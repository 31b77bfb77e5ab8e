/* SQLite's own VFS opens the files. Only the methods are replaced that may need room, or
 * that must see gathered writes. */
#include "store/db_vfs.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/list.h"
#include "store/files.h"
#include "store/room.h"

/* Bytes of one write; SQLite's VFS takes less than 128 KiB. */
#define GATHER_MAX (120u << 10)
#define SPACE_POLL_MS 250

static struct db_file_kind *kind_of(sqlite3_file *file)
{
    return LIST_ENTRY(file->pMethods, struct db_file_kind, methods);
}

/* Keep the error number, which SQLite changes by its next call. true: a retry can
 * succeed. */
static bool note_failure(struct db_vfs *v, int rc)
{
    if (rc == SQLITE_OK)
        return false;
    v->err = rc == SQLITE_FULL || rc == SQLITE_IOERR_SHMSIZE
                 ? ERR_NO_SPACE
                 : err_from_errno(errno);
    return v->err == ERR_NO_SPACE && room_spend(v->room);
}

static int write_at(sqlite3_file *file, const void *bytes, int len,
                    sqlite3_int64 at)
{
    struct db_file_kind *k = kind_of(file);
    int rc = k->real->xWrite(file, bytes, len, at);

    if (note_failure(k->owner, rc))
        rc = k->real->xWrite(file, bytes, len, at);
    return rc;
}

/* Never retried: the pages that were written before may be lost. */
static int sync_file(sqlite3_file *file, int flags)
{
    struct db_file_kind *k = kind_of(file);
    int rc = k->real->xSync(file, flags);

    (void)note_failure(k->owner, rc);
    return rc;
}

/* ---- the log ---------------------------------------------------------------
 *
 * A commit appends each page and its header by calls of their own. Then it flushes the
 * log (synchronous = FULL), and only after that the index shows the pages to readers. So
 * up to the flush its writes can be gathered; if one fails, the commit does. */

static int write_gathered(sqlite3_file *log)
{
    struct db_vfs *v = kind_of(log)->owner;
    int len = (int)v->gathered.len;

    v->gathered.len = 0;
    return len > 0 ? write_at(log, v->gathered.ptr, len, v->gathered_at)
                   : SQLITE_OK;
}

/* False: the bytes do not follow the gathered ones, or there is no room for them. */
static bool gather_write(struct db_vfs *v, const void *bytes, int len,
                         sqlite3_int64 at)
{
    if (v->gathered.len == 0)
        v->gathered_at = at;
    return v->is_committing &&
           at == v->gathered_at + (sqlite3_int64)v->gathered.len &&
           buf_add(&v->gathered, bytes, (size_t)len) == ERR_OK;
}

static int write_log(sqlite3_file *log, const void *bytes, int len,
                     sqlite3_int64 at)
{
    struct db_vfs *v = kind_of(log)->owner;
    int rc;

    if (gather_write(v, bytes, len, at))
        return SQLITE_OK;
    rc = write_gathered(log);
    if (rc != SQLITE_OK || gather_write(v, bytes, len, at))
        return rc;
    return write_at(log, bytes, len, at);
}

static int read_log(sqlite3_file *log, void *out, int len, sqlite3_int64 at)
{
    int rc = write_gathered(log);

    return rc == SQLITE_OK ? kind_of(log)->real->xRead(log, out, len, at) : rc;
}

static int sync_log(sqlite3_file *log, int flags)
{
    int rc = write_gathered(log);

    return rc == SQLITE_OK ? sync_file(log, flags) : rc;
}

void db_vfs_begin_commit(struct db_vfs *v)
{
    v->is_committing = v->is_powersafe;
}

void db_vfs_end_commit(struct db_vfs *v, bool is_done)
{
    assert(!is_done || v->gathered.len == 0);
    v->is_committing = false;
    v->gathered.len = 0;
}

/* ---- the index of the log --------------------------------------------------*/

/* SQLite writes one byte into each page of the index, and then writes to its map. If
 * blocks are smaller than pages, the rest of a page may find no room, which raises
 * SIGBUS. So all blocks are allocated first. */
static int fill_index(struct db_vfs *v, int page, int len)
{
    int rc =
        v->index < 0 ? 0 : posix_fallocate(v->index, (off_t)page * len, len);

    errno = rc;
    return rc == ENOSPC || rc == EDQUOT ? SQLITE_IOERR_SHMSIZE : SQLITE_OK;
}

/* Btrfs needs a new block whenever a page of a map changes after its write-back, and raises SIGBUS
 * if it has none. SQLite cannot fail at that point, so the thread releases the reserve and waits.
 * A page that is not in memory was unreadable or cut off, which no space would cure.
 *
 * The signal interrupts only SQLite's own access to the index, so room_spend() is safe here. */
static bool await_space(void *page, void *arg)
{
    struct db_vfs *v = arg;
    unsigned char state;
    struct statfs fs;

    if (fstatfs(v->index, &fs) != 0 || fs.f_type != BTRFS_SUPER_MAGIC ||
        (fs.f_flags & ST_RDONLY) != 0 || mincore(page, 1, &state) != 0 ||
        (state & 1) == 0)
        return false;
    if (!room_spend(v->room))
        (void)poll(NULL, 0, SPACE_POLL_MS);
    return true;
}

/* All connections of a process share one map, so this covers the readers too. Without memory, the
 * region is not watched. */
static void watch_region(struct db_vfs *v, void *at, size_t len)
{
    struct mapping **grown =
        reallocarray(v->regions, v->regions_len + 1, sizeof(struct mapping *));

    if (grown == NULL)
        return;
    v->regions = grown;
    if (mapping_watch(at, len, await_space, v, &grown[v->regions_len]) ==
        ERR_OK)
        v->regions_len++;
}

static void forget_regions(struct db_vfs *v)
{
    while (v->regions_len > 0)
        mapping_free(v->regions[--v->regions_len]);
    free(v->regions);
    v->regions = NULL;
}

static int unmap_index(sqlite3_file *file, int should_delete)
{
    forget_regions(kind_of(file)->owner);
    return kind_of(file)->real->xShmUnmap(file, should_delete);
}

static int map_index(sqlite3_file *file, int page, int len, int extend,
                     void volatile **out)
{
    struct db_file_kind *k = kind_of(file);
    int rc = k->real->xShmMap(file, page, len, extend, out);

    if (note_failure(k->owner, rc))
        rc = k->real->xShmMap(file, page, len, extend, out);
    if (rc != SQLITE_OK || *out == NULL)
        return rc;
    watch_region(k->owner, (void *)*out, (size_t)len);
    rc = fill_index(k->owner, page, len);
    return note_failure(k->owner, rc) ? fill_index(k->owner, page, len) : rc;
}

static void open_index(struct db_vfs *v, const char *db)
{
    char path[4096 + 8];

    snprintf(path, sizeof path, "%s-shm", db);
    v->index = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

/* ---- opening ---------------------------------------------------------------*/

static int open_file(sqlite3_vfs *vfs, const char *name, sqlite3_file *file,
                     int flags, int *flags_out)
{
    struct db_vfs *v = LIST_ENTRY(vfs, struct db_vfs, vfs);
    sqlite3_vfs *real = vfs->pAppData;
    struct db_file_kind *k = (flags & SQLITE_OPEN_MAIN_DB) != 0 ? &v->main
                             : (flags & SQLITE_OPEN_WAL) != 0   ? &v->log
                                                                : &v->others;
    int rc = real->xOpen(real, name, file, flags, flags_out);

    if (note_failure(v, rc))
        rc = real->xOpen(real, name, file, flags, flags_out);
    if (file->pMethods == NULL)
        return rc;
    if (rc == SQLITE_OK && k == &v->main && v->index < 0)
        open_index(v, name);
    k->real = file->pMethods;
    k->owner = v;
    k->methods = *k->real;
    k->methods.xWrite = write_at;
    k->methods.xSync = sync_file;
    if (k == &v->main)
        v->is_powersafe = (k->real->xDeviceCharacteristics(file) &
                           SQLITE_IOCAP_POWERSAFE_OVERWRITE) != 0;
    if (k == &v->log) {
        k->methods.xWrite = write_log;
        k->methods.xRead = read_log;
        k->methods.xSync = sync_log;
    }
    if (k->real->xShmMap != NULL) {
        k->methods.xShmMap = map_index;
        k->methods.xShmUnmap = unmap_index;
    }
    file->pMethods = &k->methods;
    return rc;
}

enum err db_vfs_init(struct db_vfs *v, struct room *room)
{
    sqlite3_vfs *real = sqlite3_vfs_find(NULL);

    *v = (struct db_vfs){.index = -1};
    if (real == NULL)
        return ERR_INTERNAL;
    buf_init(&v->gathered, GATHER_MAX);
    v->vfs = *real;
    snprintf(v->name, sizeof v->name, "firn-%p", (void *)v);
    v->vfs.zName = v->name;
    v->vfs.pNext = NULL;
    v->vfs.pAppData = real;
    v->vfs.xOpen = open_file;
    if (sqlite3_vfs_register(&v->vfs, 0) != SQLITE_OK)
        return ERR_INTERNAL;
    v->room = room;
    return ERR_OK;
}

void db_vfs_clear(struct db_vfs *v)
{
    if (v->room == NULL)
        return;
    forget_regions(v);
    sqlite3_vfs_unregister(&v->vfs);
    if (v->index >= 0)
        close(v->index);
    buf_clear(&v->gathered);
    v->room = NULL;
}

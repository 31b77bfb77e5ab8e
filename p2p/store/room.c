/* Room on the disk: what content may use, and the reserve of the database. room.h explains
 * them. */
#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/io.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "store/db.h"
#include "store/files.h"
#include "store/room.h"

/* Reserve and margin are each this part of the disk; the log may be half as large. */
#define SHARE 32
#define LEAST (UINT64_C(2) << 20)
#define LOG_MAX (UINT64_C(64) << 20)
#define MIN_FREE_MAX (UINT64_C(1) << 30)

/* ---- content and the reserve -----------------------------------------------*/

static uint64_t free_bytes(int dir)
{
    struct statvfs fs;

    if (fstatvfs(dir, &fs) != 0)
        return INT64_MAX; /* the write will return the error */
    return (uint64_t)fs.f_bavail * fs.f_frsize;
}

static uint64_t size_for(int dir, uint64_t most)
{
    struct statvfs fs;
    uint64_t n;

    if (fstatvfs(dir, &fs) != 0)
        return LEAST;
    n = (uint64_t)fs.f_blocks * fs.f_frsize / SHARE;
    return n < LEAST ? LEAST : n > most ? most : n;
}

/* ZFS counts the blocks of a write only some seconds later. */
static uint64_t reserve_len(const struct room *r)
{
    struct stat st;

    if (fstat(r->reserve, &st) != 0)
        return 0;
    return max_u64((uint64_t)st.st_blocks * 512, r->written);
}

static uint64_t disk_bytes(int dir)
{
    struct statvfs fs;

    return fstatvfs(dir, &fs) == 0 ? (uint64_t)fs.f_blocks * fs.f_frsize
                                   : INT64_MAX;
}

static uint64_t default_min_free(uint64_t disk)
{
    return disk / 20 < MIN_FREE_MAX ? disk / 20 : MIN_FREE_MAX;
}

void room_set_min_free(struct room *r, uint64_t min_free)
{
    r->has_default_min_free = min_free == 0;
    if (min_free == 0)
        min_free = default_min_free(r->disk_bytes);
    r->min_free = min_free > r->margin ? min_free : r->margin;
}

void room_open(struct room *r, const struct files *f, uint64_t min_free)
{
    r->root = f->root;
    r->blobs = f->blobs;
    r->reserve_bytes = size_for(f->root, ROOM_RESERVE_MAX);
    r->log_bytes = size_for(f->root, 2 * LOG_MAX) / 2;
    r->margin = size_for(f->blobs, LOG_MAX);
    r->disk_bytes = disk_bytes(f->blobs);
    room_set_min_free(r, min_free);
    pthread_mutex_init(&r->lock, NULL);
    r->reserve = openat(f->root, "reserve",
                        O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    (void)room_restore(r);
}

void room_close(struct room *r)
{
    if (r->reserve_bytes == 0)
        return;
    (void)room_restore(r);
    if (r->reserve >= 0)
        close(r->reserve);
    pthread_mutex_destroy(&r->lock);
    r->reserve_bytes = 0;
}

uint64_t room_free_bytes(const struct room *r)
{
    return free_bytes(r->blobs);
}

int64_t room_balance(const struct room *r)
{
    int64_t left = (int64_t)free_bytes(r->blobs) - (int64_t)r->min_free -
                   atomic_load(&r->promised);

    if (atomic_load(&r->is_spent))
        left = left < 0 ? left : 0;
    return left;
}

enum err room_check(const struct room *r, uint64_t bytes)
{
    if (atomic_load(&r->is_spent))
        return ERR_NO_SPACE;
    return free_bytes(r->blobs) >= r->min_free + bytes ? ERR_OK : ERR_NO_SPACE;
}

bool room_has_margin(const struct room *r)
{
    return !atomic_load(&r->is_spent) && free_bytes(r->blobs) >= r->margin;
}

/* Content may take all space up to the margin, and the database then uses a part of the margin. */
bool room_is_low(const struct room *r)
{
    return free_bytes(r->blobs) < r->margin / 2 ||
           free_bytes(r->root) < r->reserve_bytes / 2;
}

void room_promise(struct room *r, int64_t bytes)
{
    atomic_fetch_add(&r->promised, bytes);
}

bool room_spend(struct room *r)
{
    bool has_more;

    pthread_mutex_lock(&r->lock);
    has_more =
        r->reserve >= 0 && reserve_len(r) > 0 && ftruncate(r->reserve, 0) == 0;
    if (has_more)
        r->written = 0;
    atomic_store(&r->is_spent, r->reserve >= 0);
    pthread_mutex_unlock(&r->lock);
    return has_more;
}

/* Extend the written part of the reserve to `len` bytes. The bytes are random, so that neither
 * compression nor deduplication saves their space. Returns 0 or an errno value. */
static int write_reserve(struct room *r, uint64_t len)
{
    uint8_t bytes[32768];

    while (r->written < len) {
        size_t n = (size_t)min_u64(len - r->written, sizeof bytes);

        rng_bytes(bytes, n);
        if (io_write_at(r->reserve, bytes, n, r->written) != ERR_OK)
            return errno;
        r->written += n;
    }
    return 0;
}

/* Allocate real blocks. If that is impossible or forbidden (`ulimit -f`), there is no
 * reserve until the next start. */
static bool fill_reserve(struct room *r)
{
    uint64_t have = reserve_len(r), left = free_bytes(r->root);
    uint64_t want = r->reserve_bytes;
    int rc;

    if (have >= want)
        return true;
    if (want - have > left)
        want = have + left;
    rc = want > have ? posix_fallocate(r->reserve, 0, (off_t)want) : ENOSPC;
    /* OpenZFS reports success, but only sets the length of the file. */
    if (rc == 0 && reserve_len(r) < want)
        rc = write_reserve(r, want);
    if (rc != 0 && rc != ENOSPC && rc != EDQUOT && rc != EINTR) {
        close(r->reserve);
        r->reserve = -1;
        return true;
    }
    return reserve_len(r) >= r->reserve_bytes;
}

bool room_restore(struct room *r)
{
    bool is_whole;

    pthread_mutex_lock(&r->lock);
    is_whole = r->reserve < 0 || fill_reserve(r);
    atomic_store(&r->is_spent, !is_whole);
    pthread_mutex_unlock(&r->lock);
    return is_whole;
}

/* ---- a start on a full disk -----------------------------------------------------
 *
 * With an exclusive lock the index of the log is in memory, so reading needs no room.
 * Closing the connection merges the log into the database. */

/* The largest first, so that few blobs are affected. */
#define PARTIAL                                                                \
    "SELECT hash FROM blobs WHERE state = 0 AND size > 16384 "                 \
    "ORDER BY size DESC"

/* The file is shorter than its row says, so it is scanned when it is opened. */
static void drop_content(const struct files *f, const struct hash *h)
{
    char name[HASH_SHORT_SIZE];
    int fd;

    if (files_open_blob(f, h, FILE_DATA, O_WRONLY, &fd) != ERR_OK)
        return;
    hash_format_short(h, name);
    if (ftruncate(fd, 0) == 0)
        log_warn(LOG_STORE,
                 "blob %s: deleting the partial download, because the disk is "
                 "full and the database needs space",
                 name);
    close(fd);
}

static void free_room(sqlite3 *sql, const struct files *f, struct room *room)
{
    sqlite3_stmt *st = NULL;
    struct hash h;

    if (sqlite3_prepare_v2(sql, PARTIAL, -1, &st, NULL) != SQLITE_OK)
        return;
    while (!room_restore(room) && sqlite3_step(st) == SQLITE_ROW) {
        if (db_column_hash(st, 0, &h) == ERR_OK)
            drop_content(f, &h);
    }
    sqlite3_finalize(st);
}

void rescue_room(const char *dir, const struct files *f, struct room *room)
{
    char path[4096];
    sqlite3 *sql = NULL;

    if (db_path(dir, path, sizeof path, NULL) != ERR_OK)
        return;
    if (sqlite3_open_v2(path, &sql,
                        SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX |
                            SQLITE_OPEN_NOFOLLOW,
                        NULL) == SQLITE_OK &&
        sqlite3_exec(sql, "PRAGMA locking_mode = EXCLUSIVE", NULL, NULL,
                     NULL) == SQLITE_OK)
        free_room(sql, f, room);
    sqlite3_close(sql);
    (void)room_restore(room);
}

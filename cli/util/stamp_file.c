/* A file is a series of records in the order of their stamps, followed by the hash of the records.
 * It is in the byte order of the machine, because inode numbers are valid only there. The file is
 * replaced by a rename and is not flushed: after a crash, the final hash rejects it. */
#include "cli/util/stamp_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/io.h"

/* FAT and exFAT resolve at best 10 ms. These file systems often have no real ctime either, and
 * neither do file systems with whole seconds, such as SquashFS and SSHFS. */
#define COARSE_NS (10 * CLOCK_NS_PER_MS)
#define EXPIRY_S (90 * 24 * 3600) /* of an unused cache file */
#define FILE_MAX_BYTES (1 << 30)

/* ---- stamps ---- */

static uint64_t time_ns(const struct timespec *t)
{
    return (uint64_t)t->tv_sec * CLOCK_NS_PER_S + (uint64_t)t->tv_nsec;
}

struct file_stamp file_stamp_of(const struct stat *st)
{
    return (struct file_stamp){.inode = st->st_ino,
                               .device = st->st_dev,
                               .size = (uint64_t)st->st_size,
                               .mtime_ns = time_ns(&st->st_mtim),
                               .ctime_ns = time_ns(&st->st_ctim)};
}

/* The files of /proc have the size 0, and their times do not follow their content. */
bool file_stamp_is_reliable(const struct file_stamp *s)
{
    return s->size > 0 && s->ctime_ns % COARSE_NS != 0;
}

/* Compares stamps, or records by their stamps. */
static int compare_stamps(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct file_stamp));
}

/* ---- the location ---- */

/* A user who can write a cache file decides which content is sent or skipped. */
static bool is_private(int fd, struct stat *st)
{
    return fstat(fd, st) == 0 && st->st_uid == geteuid() &&
           (st->st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

/* Open the folder `name` in `parent`, and close `parent`. Nothing is created in the folder of
 * another user, whose HOME sudo may have kept. Returns -1 after a failure. */
static int enter_folder(int parent, const char *name)
{
    struct stat st;
    int fd;

    if (parent < 0)
        return -1;
    if (fstat(parent, &st) == 0 && st.st_uid == geteuid())
        (void)mkdirat(parent, name, 0700);
    fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    close(parent);
    return fd;
}

static int open_cache_folder(void)
{
    const char *xdg = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
    struct stat st;
    int fd = -1;

    if (xdg != NULL && *xdg == '/') {
        (void)mkdir(xdg, 0700);
        fd = open(xdg, O_PATH | O_CLOEXEC);
    } else if (home != NULL) {
        fd = enter_folder(open(home, O_PATH | O_CLOEXEC), ".cache");
    }
    fd = enter_folder(enter_folder(fd, "firn"), "hashes");
    if (fd < 0 || is_private(fd, &st))
        return fd;
    close(fd);
    return -1;
}

/* ---- loading ---- */

static bool read_records(struct stamp_table *t, int fd)
{
    struct stat st;
    size_t bytes;

    if (!is_private(fd, &st) || st.st_size > FILE_MAX_BYTES ||
        (size_t)st.st_size % sizeof *t->records != HASH_SIZE)
        return false;
    bytes = (size_t)st.st_size;
    t->len = bytes / sizeof *t->records;
    t->records = malloc(bytes);
    if (t->records == NULL || read(fd, t->records, bytes) != (ssize_t)bytes)
        return false;
    hash_bytes(t->records, t->len * sizeof *t->records, &t->sum);
    return memcmp(&t->sum, t->records + t->len, HASH_SIZE) == 0;
}

void stamp_table_load(struct stamp_table *t, const struct hash *name,
                      bool discards)
{
    int folder = open_cache_folder(), fd = -1;
    char text[HASH_TEXT_SIZE];

    if (folder < 0)
        return;
    hash_format(name, text);
    if (discards)
        (void)unlinkat(folder, text, 0);
    else
        fd = openat(folder, text,
                    O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    close(folder);
    if (fd < 0)
        return;
    if (read_records(t, fd))
        (void)futimens(fd, NULL); /* postpones the expiry */
    else
        stamp_table_clear(t);
    close(fd);
}

bool stamp_table_find(const struct stamp_table *t, const struct file_stamp *s,
                      struct hash *out)
{
    const struct stamp_record *r =
        t->len > 0 ? bsearch(s, t->records, t->len, sizeof *r, compare_stamps)
                   : NULL;

    if (r != NULL)
        *out = r->hash;
    return r != NULL;
}

void stamp_table_clear(struct stamp_table *t)
{
    free(t->records);
    *t = (struct stamp_table){0};
}

/* ---- saving ---- */

/* This also removes the temporary files of killed commands. */
static void remove_expired(int folder)
{
    int fd = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    time_t oldest = time(NULL) - EXPIRY_S;
    const struct dirent *de;
    enum err e = ERR_OK;
    struct stat st;

    while (dir != NULL && (de = io_read_folder(dir, &e)) != NULL)
        if (fstatat(folder, de->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
            st.st_mtime < oldest)
            (void)unlinkat(folder, de->d_name, 0);
    if (dir != NULL)
        closedir(dir);
    else if (fd >= 0)
        close(fd);
}

/* Several commands may do this at the same time; the last one wins. */
static void replace_file(int folder, const struct hash *name, const void *bytes,
                         size_t len)
{
    char text[HASH_TEXT_SIZE], temp[HASH_TEXT_SIZE + 16];
    bool is_written;
    int fd;

    hash_format(name, text);
    snprintf(temp, sizeof temp, "%s.%d", text, (int)getpid());
    fd = openat(folder, temp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    is_written = fd >= 0 && io_write(fd, bytes, len) == ERR_OK;
    if (fd >= 0)
        close(fd);
    if (!is_written || renameat(folder, temp, folder, text) != 0)
        (void)unlinkat(folder, temp, 0);
}

void stamp_table_save(const struct stamp_table *loaded, const struct hash *name,
                      struct stamp_record *records, size_t len)
{
    struct hash sum;
    int folder;

    qsort(records, len, sizeof *records, compare_stamps);
    hash_bytes(records, len * sizeof *records, &sum);
    folder = hash_equal(&sum, &loaded->sum) ? -1 : open_cache_folder();
    if (folder < 0)
        return;
    if (loaded->records == NULL)
        remove_expired(folder);
    memcpy(records + len, &sum, HASH_SIZE);
    replace_file(folder, name, records, len * sizeof *records + HASH_SIZE);
    close(folder);
}

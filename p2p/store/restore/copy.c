/* Copying the files of a backup into RESTORE_COPY.
 *
 * The source can also be a copy or a snapshot of a data directory, so files that `firn backup`
 * omits, such as the Raft log, are copied too. They never replace a file of the operator. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/io.h"
#include "base/minmax.h"
#include "store/backup_names.h"
#include "store/clone.h"
#include "store/data_files.h"
#include "store/files.h"
#include "store/lock.h"
#include "store/restore/restore_int.h"

#define DEPTH_MAX 4 /* of directories; a node uses two levels */
#define PATH_SIZE ((DEPTH_MAX + 1) * (NAME_MAX + 1))
#define ZFS_SUPER_MAGIC 0x2fc12fc1
#define MIB (UINT64_C(1) << 20)

struct tree_copy {
    struct restore_work *w;
    struct cloner cloner;
    struct stat owner; /* for the current file */
    bool is_dry;       /* only add up `done` */
    bool shows_progress;
    uint64_t done;        /* bytes of the finished files */
    uint64_t copied_mark; /* cloner.copied_bytes when the current file began */
};

/* Patterns for paths that a restored node must not, or need not, receive. */
static const char *const omitted[] = {
    ".*",
    "*/.*",
    "lost+found",
    "*/lost+found",
    "lock",
    "owner",
    "reserve",
    "firn.db-shm",
    "firn.db.new*",
    "blobs/tmp",
    ("*" CLONE_TEMP_SUFFIX),
    RESTORE_COPY,
    RESTORE_PENDING,
    RESTORE_READY,
    (RESTORE_FORMER_PREFIX "*"),
};

static bool is_omitted(const char *path)
{
    for (size_t i = 0; i < sizeof omitted / sizeof *omitted; i++)
        if (fnmatch(omitted[i], path, 0) == 0)
            return true;
    return false;
}

static bool may_be_link(const char *path)
{
    for (size_t i = 0; i < RESTORE_VOLUMES; i++)
        if (strcmp(path, restore_volumes[i]) == 0)
            return true;
    return false;
}

static bool report_and_poll(void *arg)
{
    const struct tree_copy *c = arg;
    const struct restore *r = c->w->r;
    uint64_t done = c->done + c->cloner.copied_bytes - c->copied_mark;

    if (c->shows_progress)
        r->on_progress(r->arg, RESTORE_COPYING, min_u64(done, c->w->blob_bytes),
                       c->w->blob_bytes);
    return r->is_stopped();
}

/* Copying cannot tell a read error of the backup from a write error of the data directory. */
static bool is_unreadable(struct tree_copy *c, int from, const char *name)
{
    int fd = openat(from, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    char bytes[65536];
    ssize_t n = -1;

    if (fd < 0)
        return errno == EIO;
    while (!c->w->r->is_stopped() && (n = read(fd, bytes, sizeof bytes)) > 0)
        continue;
    close(fd);
    return n < 0 && errno == EIO;
}

static enum err copy_file(struct tree_copy *c, int from, int to,
                          const char *name, const char *path,
                          const struct stat *st)
{
    enum err e = ERR_OK;

    if (!c->is_dry) {
        restore_target_owner(&c->w->target, to, &c->owner);
        e = clone_file(&c->cloner, from, to, name, CLONE_CHANGING);
    }
    /* restore_check_blobs() reports the blobs of a missing file. */
    if (e == ERR_IO && fnmatch("blobs/*", path, 0) == 0 &&
        is_unreadable(c, from, name))
        e = ERR_OK;
    if (e != ERR_OK && e != ERR_CANCELLED)
        err_set(c->w->em, "copy %.200s: %s", path, err_text(e));
    c->done += min_u64((uint64_t)st->st_size, (uint64_t)st->st_blocks * 512);
    c->copied_mark = c->cloner.copied_bytes;
    return e == ERR_OK && report_and_poll(c) ? ERR_CANCELLED : e;
}

static void note_path(const struct tree_copy *c, struct backup_omissions *list,
                      const char *path)
{
    if (!c->is_dry)
        backup_note_omission(list, path);
}

static enum err copy_folder(struct tree_copy *c, int from, int to,
                            const char *name, const char *path, int depth);

/* `prefix` is the path of the two directories, with its slash. */
static enum err copy_entries(struct tree_copy *c, int from, int to,
                             const char *prefix, int depth)
{
    DIR *d = files_list(from, ".");
    const struct dirent *ent;
    enum err e = ERR_OK, listed = ERR_OK;

    if (d == NULL)
        return restore_failed(c->w->em, "list", c->w->r->from);
    while (e == ERR_OK && (ent = io_read_folder(d, &listed)) != NULL) {
        char path[PATH_SIZE];
        struct stat st;

        snprintf(path, sizeof path, "%s%s", prefix, ent->d_name);
        if (is_omitted(path) || strcmp(path, "blobs") == 0)
            continue;
        if (restore_target_keeps(&c->w->target, path))
            note_path(c, &c->w->r->unlisted, path);
        else if (fstatat(from, ent->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
            e = restore_failed(c->w->em, "read", path);
        else if (S_ISREG(st.st_mode))
            e = copy_file(c, from, to, ent->d_name, path, &st);
        else if ((S_ISDIR(st.st_mode) && depth < DEPTH_MAX) ||
                 may_be_link(path))
            e = copy_folder(c, from, to, ent->d_name, path, depth + 1);
        else if (data_file_kind(path) == DATA_COPIED)
            note_path(c, &c->w->r->damaged, path);
        else if (!S_ISSOCK(st.st_mode))
            note_path(c, &c->w->r->skipped, path);
    }
    if (listed != ERR_OK)
        e = restore_failed(c->w->em, "list", c->w->r->from);
    closedir(d);
    return e;
}

/* For a volume, the copy has a link already. */
static enum err open_copy_folder(struct restore_work *w, int to,
                                 const char *name, int *fd)
{
    struct stat owner;

    restore_target_owner(&w->target, to, &owner);
    if (mkdirat(to, name, 0700) == 0 ? !clone_owner(to, name, &owner)
                                     : errno != EEXIST)
        return restore_failed(w->em, "create", name);
    return restore_open_folder(to, name, fd, w->em);
}

static enum err copy_folder(struct tree_copy *c, int from, int to,
                            const char *name, const char *path, int depth)
{
    char prefix[PATH_SIZE + 1];
    int source = -1, copy = -1;
    enum err e = restore_open_folder(from, name, &source, c->w->em);

    if (e != ERR_OK)
        err_wrap(c->w->em, "%s", c->w->r->from);
    if (e == ERR_OK && !c->is_dry)
        e = open_copy_folder(c->w, to, name, &copy);
    snprintf(prefix, sizeof prefix, "%s/", path);
    if (e == ERR_OK)
        e = copy_entries(c, source, copy, prefix, depth);
    if (source >= 0)
        close(source);
    if (copy >= 0)
        close(copy);
    return e;
}

static void init_copy(struct tree_copy *c, struct restore_work *w)
{
    *c = (struct tree_copy){.w = w,
                            .cloner = {.is_stopped = report_and_poll,
                                       .arg = c,
                                       .owner = &c->owner}};
}

/* The member may have acknowledged entries that this log lacks, so it must not vote with it. See
 * raft/consensus.c. */
static enum err mark_raft_log(struct restore_work *w)
{
    struct stat owner;
    int raft = -1, mark;
    enum err e;

    if (faccessat(w->copy, "raft/metadata1", F_OK, 0) != 0 &&
        faccessat(w->copy, "raft/metadata2", F_OK, 0) != 0 && errno == ENOENT)
        return ERR_OK;
    e = restore_open_folder(w->copy, "raft", &raft, w->em);
    if (e != ERR_OK)
        return e;
    restore_target_owner(&w->target, raft, &owner);
    /* The source can have the mark already. */
    mark =
        openat(raft, "restored", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (mark >= 0 ? !clone_owner(mark, "", &owner) : errno != EEXIST)
        e = restore_failed(w->em, "create", "raft/restored");
    if (mark >= 0)
        close(mark);
    close(raft);
    return e;
}

enum err restore_copy_state(struct restore_work *w)
{
    struct tree_copy c;
    enum err e;

    init_copy(&c, w);
    c.is_dry = true;
    e = copy_folder(&c, w->from, -1, "blobs", "blobs", 1);
    w->blob_bytes = c.done;
    init_copy(&c, w);
    if (e == ERR_OK)
        e = copy_entries(&c, w->from, w->copy, "", 0);
    return e == ERR_OK ? mark_raft_log(w) : e;
}

/* Can the copy take less space than the backup, because of reflinks or compression? */
static bool may_shrink(const struct restore_work *w, int blobs,
                       const struct statfs *fs)
{
    struct stat from, to;

    return fs->f_type == BTRFS_SUPER_MAGIC || fs->f_type == ZFS_SUPER_MAGIC ||
           (fs->f_type == XFS_SUPER_MAGIC &&
            fstatat(w->from, "blobs", &from, 0) == 0 &&
            fstat(blobs, &to) == 0 && from.st_dev == to.st_dev);
}

/* A copy that cannot fit would fill the disk for all other programs before it fails. */
static enum err check_space(struct restore_work *w)
{
    struct statfs fs;
    uint64_t free_bytes = UINT64_MAX;
    int blobs;
    enum err e = open_copy_folder(w, w->copy, "blobs", &blobs);

    if (e != ERR_OK)
        return e;
    if (fstatfs(blobs, &fs) == 0 && fs.f_blocks > 0 &&
        !may_shrink(w, blobs, &fs))
        free_bytes = (uint64_t)fs.f_bavail * (uint64_t)fs.f_bsize;
    close(blobs);
    if (w->blob_bytes <= free_bytes)
        return ERR_OK;
    err_set(w->em,
            "the backup's blobs need %" PRIu64 " MiB, but only %" PRIu64
            " MiB are free",
            (w->blob_bytes + MIB - 1) / MIB, free_bytes / MIB);
    return ERR_NO_SPACE;
}

enum err restore_copy_blobs(struct restore_work *w)
{
    struct tree_copy c;
    enum err e = check_space(w);

    init_copy(&c, w);
    c.shows_progress = true;
    return e == ERR_OK ? copy_folder(&c, w->from, w->copy, "blobs", "blobs", 1)
                       : e;
}

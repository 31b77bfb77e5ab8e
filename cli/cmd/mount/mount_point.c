#include "cli/cmd/mount/mount_point.h"
#include "base/shell.h"

#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <poll.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#define DEVICE "/dev/fuse"
#define OPTIONS "-oro,nosuid,nodev,default_permissions,fsname=firn,subtype=firn"

/* Unlike realpath(), this works on a mount whose process has died. Returns an error number. */
static int resolve_path(const char *dir, char out[static PATH_MAX])
{
    int fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC), errnum;
    char link[32];
    ssize_t len;

    if (fd < 0)
        return errno;
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    len = readlink(link, out, PATH_MAX - 1);
    errnum = len < 0 ? errno : 0;
    out[len < 0 ? 0 : len] = '\0';
    close(fd);
    return errnum;
}

/* Is the topmost mount at `path` one of this program? */
static bool is_firn_mount(const char *path)
{
    FILE *f = setmntent("/proc/self/mounts", "re");
    char line[2 * PATH_MAX];
    struct mntent entry;
    bool is_firn = false;

    while (f != NULL && getmntent_r(f, &entry, line, sizeof line) != NULL) {
        if (strcmp(entry.mnt_dir, path) == 0)
            is_firn = strcmp(entry.mnt_type, "fuse.firn") == 0;
    }
    if (f != NULL)
        endmntent(f);
    return is_firn;
}

/* Returns the device of the topmost mount at `path`, or 0. Unlike stat(), this sends no request
 * to the file system, which this thread would have to serve. */
static dev_t find_device(const char *path)
{
    struct statx st;

    return statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, 0, &st) == 0
               ? makedev(st.stx_dev_major, st.stx_dev_minor)
               : 0;
}

/* A user other than root needs the setuid helper of FUSE. */
static bool detach_mount(char *path)
{
    char program[] = "fusermount3", flags[] = "-uzq";
    char *argv[] = {program, flags, path, NULL};
    int status;
    pid_t pid;

    return umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0 ||
           (posix_spawnp(&pid, program, NULL, NULL, argv, environ) == 0 &&
            waitpid(pid, &status, 0) == pid && status == 0);
}

static enum err check_device(struct errmsg *em)
{
    int fd = open(DEVICE, O_RDWR | O_CLOEXEC);

    if (fd >= 0) {
        close(fd);
        return ERR_OK;
    }
    if (errno == ENOENT || errno == ENODEV || errno == ENXIO)
        err_set(em, "FUSE is not available, because " DEVICE " is missing.\n"
                    "Run `modprobe fuse`, or give the container this device.");
    else
        err_set(
            em,
            "Cannot open " DEVICE ": %s.\n"
            "Run the command as root, or give this user access to the device.",
            strerror(errno));
    return ERR_IO;
}

enum err mount_point_prepare(const char *dir, char out[static PATH_MAX],
                             struct errmsg *em)
{
    int errnum = resolve_path(dir, out);
    struct statfs fs;

    if (errnum == ENOENT) {
        err_set(em, "The directory %s does not exist. Create it first.", dir);
        return ERR_IO;
    }
    if (errnum == 0 && is_firn_mount(out)) {
        if (statfs(out, &fs) == 0 ||
            (errno != ENOTCONN && errno != ECONNABORTED)) {
            err_set(em, "Another `firn mount` already serves %s.", dir);
            return ERR_EXISTS;
        }
        if (!detach_mount(out)) {
            err_set(
                em,
                "An earlier mount at %s was not unmounted. Run `sudo umount "
                "-l %s`.",
                dir, shell_word(dir).text);
            return ERR_IO;
        }
    }
    if (errnum == 0 && statfs(out, &fs) != 0)
        errnum = errno;
    if (errnum == 0)
        return check_device(em);
    err_set(em, "Cannot mount at %s: %s.", dir, strerror(errnum));
    return ERR_IO;
}

enum err mount_point_attach(struct mount_point *point, bool is_shared,
                            const struct fuse_lowlevel_ops *ops, void *arg,
                            struct errmsg *em)
{
    const char *path = point->path;
    char program[] = "firn", own[] = OPTIONS, shared[] = OPTIONS ",allow_other";
    char *argv[] = {program, is_shared ? shared : own, NULL};
    struct fuse_args args = FUSE_ARGS_INIT(2, argv);
    struct fuse_session *session =
        fuse_session_new(&args, ops, sizeof *ops, arg);
    int fd;

    fuse_opt_free_args(&args);
    if (session == NULL)
        return ERR_NOMEM;
    /* libfuse or its helper prints the cause. */
    if (fuse_session_mount(session, path) != 0) {
        fuse_session_destroy(session);
        err_set(em, "Cannot mount at %s.\n%s", path,
                geteuid() == 0 ? "Mounting needs the capability CAP_SYS_ADMIN."
                : is_shared
                    ? "To give other users access, run the command as root, or "
                      "set user_allow_other in /etc/fuse.conf."
                    : "Run the command as root, or install the package fuse3 "
                      "and use a directory that you own.");
        return ERR_ACCESS;
    }
    fd = fuse_session_fd(session);
    (void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
    point->session = session;
    point->device = find_device(path);
    return ERR_OK;
}

/* The kernel ends the connection when nothing refers to the mount any more. */
static bool is_connected(const struct mount_point *point)
{
    struct pollfd p = {.fd = fuse_session_fd(point->session)};

    return poll(&p, 1, 0) == 0;
}

static bool is_attached(const struct mount_point *point)
{
    return find_device(point->path) == point->device;
}

bool mount_point_detach(struct mount_point *point)
{
    if (is_connected(point) && is_attached(point) && !detach_mount(point->path))
        return false;
    return is_connected(point);
}

void mount_point_close(struct mount_point *point)
{
    /* While it is connected, libfuse unmounts whatever is at the path. */
    if (!is_connected(point) || is_attached(point))
        fuse_session_unmount(point->session);
    fuse_session_destroy(point->session);
}

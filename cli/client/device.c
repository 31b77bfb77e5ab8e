#include "cli/client/device.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <libgen.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/subprocess.h"
#include "cli/util/cli.h"
#include "cli/util/human.h"

#define CLAIMED "mounted, or in use by LVM, RAID, swap or another program"
#define LOCKED "locked by another program, such as a running VM"

bool device_is_block(const char *path)
{
    struct stat st, out;

    return strcmp(path, "-") != 0 && stat(path, &st) == 0 &&
           S_ISBLK(st.st_mode) &&
           (fstat(STDOUT_FILENO, &out) != 0 || !S_ISBLK(out.st_mode) ||
            out.st_rdev != st.st_rdev);
}

uint64_t device_size(int fd)
{
    struct stat st;
    uint64_t size = 0;

    return fstat(fd, &st) == 0 && S_ISBLK(st.st_mode) &&
                   ioctl(fd, BLKGETSIZE64, &size) == 0
               ? size
               : UINT64_MAX;
}

enum err device_check_size(int fd, const char *path, uint64_t bytes,
                           struct errmsg *em)
{
    char has[HUMAN_SIZE], needs[HUMAN_SIZE];
    uint64_t size = device_size(fd);

    if (bytes <= size)
        return ERR_OK;
    human_size(size, has);
    human_size(bytes, needs);
    err_set(em,
            "%s is too small: it has %s, but %s (%" PRIu64 " bytes) are needed",
            path, has, needs, bytes);
    return ERR_NO_SPACE;
}

bool device_is_in_dev(const char *path)
{
    char copy[PATH_MAX], folder[PATH_MAX];
    struct stat dev, st;

    snprintf(copy, sizeof copy, "%s", path);
    if (realpath(dirname(copy), folder) == NULL)
        return false;
    snprintf(copy, sizeof copy, "%.16s/", folder);
    return strncmp(copy, "/dev/", 5) == 0 &&
           strncmp(copy, "/dev/shm/", 9) != 0 && stat("/dev", &dev) == 0 &&
           stat(folder, &st) == 0 && st.st_dev == dev.st_dev;
}

/* ---- other users ---- */

/* Read the first line of a file in /proc or /sys. `out` is "" after a failure. */
static void read_line(const char *path, char *out, int size)
{
    FILE *f = fopen(path, "re");

    *out = '\0';
    if (f == NULL)
        return;
    if (fgets(out, size, f) != NULL)
        out[strcspn(out, "\n")] = '\0';
    fclose(f);
}

static bool is_partition_of(dev_t part, dev_t disk)
{
    char path[64], found[32], wanted[32];

    snprintf(path, sizeof path, "/sys/dev/block/%u:%u/partition", major(part),
             minor(part));
    if (access(path, F_OK) != 0)
        return false;
    snprintf(path, sizeof path, "/sys/dev/block/%u:%u/../dev", major(part),
             minor(part));
    read_line(path, found, sizeof found);
    snprintf(wanted, sizeof wanted, "%u:%u", major(disk), minor(disk));
    return strcmp(found, wanted) == 0;
}

/* Does the file `path`, whose name is `name`, share sectors with the device? Names outside /dev
 * are skipped, because stat() can hang on a network file system. */
static bool overlaps(const char *path, const char *name, dev_t device)
{
    struct stat st;

    return strncmp(name, "/dev/", 5) == 0 && stat(path, &st) == 0 &&
           S_ISBLK(st.st_mode) &&
           (st.st_rdev == device || is_partition_of(st.st_rdev, device) ||
            is_partition_of(device, st.st_rdev));
}

/* Readers do not count, because udev opens every device now and then. Only root sees the
 * processes of other users. */
static bool find_writer(dev_t device, char why[static DEVICE_TEXT_SIZE])
{
    glob_t links = {0};
    long pid = 0;
    char path[64], program[32];

    (void)glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &links);
    for (size_t i = 0; i < links.gl_pathc && pid == 0; i++) {
        const char *link = links.gl_pathv[i];
        long owner = strtol(link + strlen("/proc/"), NULL, 10);
        char name[8] = "";
        struct stat st;

        /* The mode of the link is the access mode of the descriptor. */
        if (owner != getpid() && readlink(link, name, sizeof name - 1) > 0 &&
            overlaps(link, name, device) && lstat(link, &st) == 0 &&
            (st.st_mode & S_IWUSR) != 0)
            pid = owner;
    }
    globfree(&links);
    if (pid == 0)
        return false;
    snprintf(path, sizeof path, "/proc/%ld/comm", pid);
    read_line(path, program, sizeof program);
    snprintf(why, DEVICE_TEXT_SIZE, "in use by process %ld (%s)", pid, program);
    return true;
}

/* A loop device does not claim its backing device, even while it is mounted. */
static bool find_loop(dev_t device, char why[static DEVICE_TEXT_SIZE])
{
    glob_t files = {0};
    bool is_found = false;

    (void)glob("/sys/block/loop*/loop/backing_file", 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc && !is_found; i++) {
        const char *loop = files.gl_pathv[i] + strlen("/sys/block/");
        char name[PATH_MAX];

        read_line(files.gl_pathv[i], name, sizeof name);
        is_found = overlaps(name, name, device);
        if (is_found)
            snprintf(why, DEVICE_TEXT_SIZE, "in use by /dev/%.*s",
                     (int)strcspn(loop, "/"), loop);
    }
    globfree(&files);
    return is_found;
}

/* Find a user that O_EXCL does not detect. qemu takes byte-range locks, which are also visible
 * if its process is not. */
static bool find_user(int fd, char why[static DEVICE_TEXT_SIZE])
{
    struct flock lock = {.l_type = F_WRLCK};
    struct stat st;

    if (fstat(fd, &st) == 0 &&
        (find_writer(st.st_rdev, why) || find_loop(st.st_rdev, why)))
        return true;
    snprintf(why, DEVICE_TEXT_SIZE, LOCKED);
    return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

static bool is_read_only(int fd)
{
    int flag = 0;

    return ioctl(fd, BLKROGET, &flag) == 0 && flag != 0;
}

bool device_may_change(int fd, const char *path,
                       char why[static DEVICE_TEXT_SIZE])
{
    int claim;

    if (is_read_only(fd))
        return false;
    claim = open(path, O_RDONLY | O_EXCL | O_CLOEXEC);
    if (claim < 0 && errno == EBUSY) {
        snprintf(why, DEVICE_TEXT_SIZE, CLAIMED);
        return true;
    }
    if (claim >= 0)
        close(claim);
    return find_user(fd, why);
}

enum err device_claim(const char *path, int *fd, struct errmsg *em)
{
    char why[DEVICE_TEXT_SIZE] = CLAIMED;
    enum err e = ERR_CONFLICT;

    /* O_EXCL also fails if a partition is mounted or has a holder. */
    *fd = open(path, O_RDWR | O_EXCL | O_CLOEXEC);
    if (*fd < 0 && errno != EBUSY) {
        int errnum = errno;

        err_set(em, "write %s: %s", path, strerror(errnum));
        return err_from_errno(errnum);
    }
    if (*fd >= 0 && is_read_only(*fd)) {
        snprintf(why, sizeof why, "read-only");
        e = ERR_ACCESS;
    } else if (*fd >= 0 && !find_user(*fd, why)) {
        if (fcntl(*fd, F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK}) == 0 ||
            errno != EAGAIN)
            return ERR_OK;
    }
    err_set(em, "%s is %s", path, why);
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
    return e;
}

/* ---- partitions ---- */

static bool has_partitions(int fd)
{
    char pattern[64];
    glob_t found = {0};
    struct stat st;
    bool has_any;

    if (fstat(fd, &st) != 0)
        return false;
    snprintf(pattern, sizeof pattern, "/sys/dev/block/%u:%u/*/start",
             major(st.st_rdev), minor(st.st_rdev));
    has_any = glob(pattern, GLOB_NOSORT, NULL, &found) == 0;
    globfree(&found);
    return has_any;
}

/* The call also fails for devices that cannot have partitions, such as logical volumes. */
bool device_reread_partitions(int fd)
{
    bool had_partitions = has_partitions(fd);

    return ioctl(fd, BLKRRPART) == 0 || !had_partitions;
}

static bool has_gpt(int fd, uint64_t bytes, unsigned sector)
{
    char magic[8];

    return bytes > sector &&
           pread(fd, magic, sizeof magic, sector) == sizeof magic &&
           memcmp(magic, "EFI PART", sizeof magic) == 0;
}

/* The boot sector of a file system has the signature too, but no valid entries. */
static bool has_mbr(int fd, uint64_t bytes)
{
    uint8_t mbr[512];
    bool has_entry = false;

    if (bytes < sizeof mbr || pread(fd, mbr, sizeof mbr, 0) != sizeof mbr ||
        mbr[510] != 0x55 || mbr[511] != 0xaa)
        return false;
    for (size_t at = 446; at < 510; at += 16) {
        if ((mbr[at] & 0x7f) != 0)
            return false;
        has_entry |= mbr[at + 4] != 0;
    }
    return has_entry;
}

unsigned device_find_foreign_table(int fd, uint64_t bytes,
                                   unsigned *device_sector)
{
    if (ioctl(fd, BLKSSZGET, device_sector) != 0 ||
        has_gpt(fd, bytes, *device_sector))
        return 0;
    for (unsigned sector = 512; sector <= 4096; sector *= 2) {
        if (has_gpt(fd, bytes, sector))
            return sector;
    }
    return *device_sector != 512 && has_mbr(fd, bytes) ? 512 : 0;
}

/* ---- signatures ---- */

/* The PATH of cron and of ordinary users lacks the sbin folders. */
static bool find_wipefs(char out[static PATH_MAX])
{
    if (subprocess_find("wipefs", out))
        return true;
    snprintf(out, PATH_MAX, "/sbin/wipefs");
    return access(out, X_OK) == 0;
}

/* `type` is the first signature, or "". A program is used instead of libblkid, so that firn
 * starts on systems without that library. */
static enum err list_signature(int fd, char type[static DEVICE_TEXT_SIZE])
{
    char program[PATH_MAX];
    const char *const argv[] = {program,           "--no-act",
                                "--noheadings",    "--output=TYPE",
                                "/proc/self/fd/0", NULL};
    int out = memfd_create("wipefs", MFD_CLOEXEC);
    struct subprocess p = {
        .argv = argv, .fds = {fd, out}, .fds_len = 3, .poll = interrupt_poll};
    enum err e =
        out >= 0 && find_wipefs(program) ? subprocess_run(&p) : ERR_UNSUPPORTED;

    memset(type, 0, DEVICE_TEXT_SIZE);
    if (e == ERR_OK &&
        (p.status != 0 || pread(out, type, DEVICE_TEXT_SIZE - 1, 0) < 0))
        e = ERR_UNSUPPORTED;
    type[strcspn(type, " \n")] = '\0';
    if (out >= 0)
        close(out);
    return e;
}

enum err device_check_blank(int fd, const char *path, struct errmsg *em)
{
    char type[DEVICE_TEXT_SIZE];
    enum err e = list_signature(fd, type);

    if (interrupt_seen())
        return ERR_CANCELLED;
    if (e != ERR_OK) {
        err_set(em,
                "%s cannot be checked for existing data, because wipefs "
                "(util-linux) is missing or failed",
                path);
        return ERR_UNSUPPORTED;
    }
    if (*type == '\0')
        return ERR_OK;
    err_set(em, "%s contains a signature of type %s", path, type);
    return ERR_EXISTS;
}

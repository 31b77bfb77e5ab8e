#include "base/disk_monitor.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/rng.h"
#include "base/thread.h"

#define SAMPLE_S 2
#define SAMPLES_PER_DEVICE_PROBE 4
#define DIRECT_BYTES 4096

/* Fields of a block device's file "stat". */
enum { STAT_READS = 0, STAT_WRITES = 4, STAT_FIELDS };

/* One file system. */
struct probed_disk {
    dev_t device;
    char place[64];    /* for the log */
    int fd, direct_fd; /* `direct_fd` is -1 without O_DIRECT */
    int device_fd;     /* -1 without a single block device, as for NFS */
};

static struct {
    struct probed_disk disks[1 + DISK_FOLDERS_MAX];
    size_t disks_len;
    pthread_t threads[2];
    size_t threads_len;
    atomic_uint wait_s;

    pthread_mutex_t lock; /* protects the rest, and changes of `wait_s` */
    pthread_cond_t stopping;
    bool is_stopping;
    uint64_t calls;
    struct disk_sample pending;
    const struct probed_disk *current; /* of the pending call */
} monitor = {.lock = PTHREAD_MUTEX_INITIALIZER};

unsigned disk_wait_s(void)
{
    return monitor.wait_s;
}

/* [lock] */
static void set_wait(unsigned seconds)
{
    unsigned before = atomic_exchange(&monitor.wait_s, seconds);

    if (before < DISK_STALLED_S && seconds >= DISK_STALLED_S)
        log_error(LOG_STORE,
                  "the disk of %s has not responded for %u "
                  "seconds; changes are refused until it does",
                  monitor.current->place, seconds);
    else if (before >= DISK_STALLED_S && seconds == 0)
        log_warn(LOG_STORE, "the disk responds again after %u seconds", before);
}

/* Returns false if the monitor stops. */
static bool sleep_one_sample(void)
{
    struct timespec end;
    bool continues;

    clock_gettime(CLOCK_MONOTONIC, &end);
    end.tv_sec += SAMPLE_S;
    pthread_mutex_lock(&monitor.lock);
    while (!monitor.is_stopping &&
           pthread_cond_timedwait(&monitor.stopping, &monitor.lock, &end) == 0)
        continue;
    continues = !monitor.is_stopping;
    pthread_mutex_unlock(&monitor.lock);
    return continues;
}

/* ---- the probe ----------------------------------------------------------*/

enum probe_step { PROBE_IDLE, PROBE_WRITE, PROBE_READ };

static void enter_step(const struct probed_disk *d, enum probe_step step)
{
    pthread_mutex_lock(&monitor.lock);
    monitor.current = d;
    monitor.pending =
        (struct disk_sample){.call = step != PROBE_IDLE ? ++monitor.calls : 0,
                             .is_read = step == PROBE_READ};
    set_wait(0);
    pthread_mutex_unlock(&monitor.lock);
}

static long count_written_blocks(void)
{
    struct rusage usage = {0};

    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_oublock;
}

/* The flush of an unchanged file may not reach the device. The inode is changed only if the
 * process has written since the previous probe, so that an idle node does not wear the disk. */
static void probe_device(const struct probed_disk *d, bool has_written)
{
    static const struct timespec times[] = {{.tv_nsec = UTIME_NOW},
                                            {.tv_nsec = UTIME_OMIT}};
    static _Alignas(DIRECT_BYTES) char block[DIRECT_BYTES];

    enter_step(d, PROBE_WRITE);
    if (has_written)
        (void)futimens(d->fd, times);
    (void)fsync(d->fd);
    enter_step(d, PROBE_READ);
    if (d->direct_fd >= 0)
        (void)!pread(d->direct_fd, block, sizeof block, 0);
}

/* An error is a response too. The store reports those that concern its files. */
static void *run_probes(void *arg)
{
    long written = 0;

    for (unsigned i = 1; sleep_one_sample(); i++) {
        bool probes_devices = i % SAMPLES_PER_DEVICE_PROBE == 0;
        bool has_written = probes_devices && count_written_blocks() != written;

        for (size_t n = 0; n < monitor.disks_len; n++) {
            const struct probed_disk *d = &monitor.disks[n];

            /* An empty write causes no I/O, but blocks on a frozen file system. */
            enter_step(d, PROBE_WRITE);
            (void)!pwrite(d->fd, "", 0, 0);
            if (probes_devices)
                probe_device(d, has_written);
            enter_step(d, PROBE_IDLE);
        }
        if (probes_devices)
            written = count_written_blocks();
    }
    return NULL;
}

/* ---- the samples --------------------------------------------------------*/

static void read_device_counters(const struct probed_disk *d,
                                 struct disk_sample *s)
{
    char text[256] = "", *at = text;
    uint64_t fields[STAT_FIELDS];

    if (d->device_fd >= 0)
        (void)!pread(d->device_fd, text, sizeof text - 1, 0);
    for (size_t i = 0; i < STAT_FIELDS; i++)
        fields[i] = strtoull(at, &at, 10);
    s->reads = fields[STAT_READS];
    s->writes = fields[STAT_WRITES];
}

bool disk_has_waited(const struct disk_sample *before,
                     const struct disk_sample *now)
{
    return now->call != 0 && now->call == before->call &&
           (now->is_read ? now->reads == before->reads
                         : now->writes == before->writes);
}

static void *take_samples(void *arg)
{
    struct disk_sample before = {0}, now;

    for (; sleep_one_sample(); before = now) {
        pthread_mutex_lock(&monitor.lock);
        now = monitor.pending;
        if (now.call != 0)
            read_device_counters(monitor.current, &now);
        set_wait(disk_has_waited(&before, &now) ? monitor.wait_s + SAMPLE_S
                                                : 0);
        pthread_mutex_unlock(&monitor.lock);
    }
    return NULL;
}

/* ---- starting and stopping ----------------------------------------------*/

/* `flags` are added to those of open(). Returns NULL, with errno, after an error. */
static struct probed_disk *add_disk(int dir, const char *name, int flags)
{
    struct probed_disk *d = &monitor.disks[monitor.disks_len];
    struct stat st = {0};
    char path[64];

    assert(monitor.disks_len <= DISK_FOLDERS_MAX);
    d->fd = openat(dir, name, flags | O_WRONLY | O_CLOEXEC, 0600);
    if (d->fd < 0)
        return NULL;
    (void)fstat(d->fd, &st);
    d->device = st.st_dev;
    snprintf(path, sizeof path, "/sys/dev/block/%u:%u/stat", major(d->device),
             minor(d->device));
    d->device_fd = open(path, O_RDONLY | O_CLOEXEC);
    d->direct_fd =
        openat(dir, name, O_RDONLY | O_DIRECT | O_NOATIME | O_CLOEXEC);
    snprintf(d->place, sizeof d->place, "the data directory");
    monitor.disks_len++;
    return d;
}

/* Directories are compared with directories, because overlayfs gives its files other devices. */
static bool needs_probe(int dir, const char *folder)
{
    struct stat root, st;

    if (fstat(dir, &root) != 0 || fstatat(dir, folder, &st, 0) != 0)
        return false;
    for (size_t i = 0; i < monitor.disks_len; i++)
        if (monitor.disks[i].device == st.st_dev)
            return false;
    return st.st_dev != root.st_dev;
}

/* A node must start on a full disk, so a failure is only logged. */
static void add_folder(int dir, const char *folder)
{
    uint64_t block[DIRECT_BYTES / sizeof(uint64_t)];
    struct probed_disk *d;
    char name[64];

    snprintf(name, sizeof name, "%s/.probe", folder);
    d = add_disk(dir, name, O_CREAT | O_NOFOLLOW);
    if (d == NULL) {
        log_warn(LOG_STORE, "cannot monitor the disk of %s/: %s", folder,
                 strerror(errno));
        return;
    }
    snprintf(d->place, sizeof d->place, "%s/ in the data directory", folder);
    /* The read of a hole or of a compressed block may not reach the device. */
    for (size_t i = 0; i < sizeof block / sizeof *block; i++)
        block[i] = rng_u64();
    (void)!pwrite(d->fd, block, sizeof block, 0);
}

static enum err open_disks(const char *path, const char *file,
                           const char *const *folders)
{
    int dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    enum err e;

    if (dir < 0)
        return err_from_errno(errno);
    e = add_disk(dir, file, 0) != NULL ? ERR_OK : err_from_errno(errno);
    for (; e == ERR_OK && *folders != NULL; folders++)
        if (needs_probe(dir, *folders))
            add_folder(dir, *folders);
    close(dir);
    return e;
}

static void close_disk(const struct probed_disk *d)
{
    close(d->fd);
    if (d->direct_fd >= 0)
        close(d->direct_fd);
    if (d->device_fd >= 0)
        close(d->device_fd);
}

static bool start_thread(void *(*run)(void *arg), const char *name)
{
    pthread_t *thread = &monitor.threads[monitor.threads_len];

    if (thread_create_masked(thread, run, NULL) != 0)
        return false;
    pthread_setname_np(*thread, name);
    monitor.threads_len++;
    return true;
}

static void close_monitor(void)
{
    pthread_mutex_lock(&monitor.lock);
    monitor.is_stopping = true;
    pthread_cond_broadcast(&monitor.stopping);
    pthread_mutex_unlock(&monitor.lock);
    while (monitor.threads_len > 0)
        pthread_join(monitor.threads[--monitor.threads_len], NULL);
    pthread_cond_destroy(&monitor.stopping);
    while (monitor.disks_len > 0)
        close_disk(&monitor.disks[--monitor.disks_len]);
}

enum err disk_monitor_start(const char *dir, const char *file,
                            const char *const *folders)
{
    pthread_condattr_t attr;
    enum err e;

    assert(monitor.threads_len == 0);
    e = open_disks(dir, file, folders);
    if (e != ERR_OK)
        return e;
    monitor.is_stopping = false;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&monitor.stopping, &attr);
    pthread_condattr_destroy(&attr);
    if (start_thread(run_probes, "firn-probe") &&
        start_thread(take_samples, "firn-monitor"))
        return ERR_OK;
    close_monitor();
    return ERR_LIMIT;
}

void disk_monitor_stop(void)
{
    if (monitor.threads_len > 0)
        close_monitor();
}

#include "base/disk_monitor.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/thread.h"

#define SAMPLE_S 2
#define SAMPLES_PER_DEVICE_PROBE 4
#define DIRECT_BYTES 4096

/* Fields of a block device's file "stat". */
enum { STAT_READS = 0, STAT_WRITES = 4, STAT_FIELDS };

static struct {
    int fd, direct_fd; /* `direct_fd` is -1 without O_DIRECT */
    int device_fd;     /* -1 without a single block device, as for NFS */
    pthread_t threads[2];
    size_t threads_len;
    atomic_uint wait_s;

    pthread_mutex_t lock; /* protects the rest, and changes of `wait_s` */
    pthread_cond_t stopping;
    bool is_stopping;
    uint64_t calls;
    struct disk_sample pending;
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
                  "the disk of the data directory has not responded for %u "
                  "seconds; changes are refused until it does",
                  seconds);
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

static void enter_step(enum probe_step step)
{
    pthread_mutex_lock(&monitor.lock);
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
static void probe_device(long *written)
{
    static const struct timespec times[] = {{.tv_nsec = UTIME_NOW},
                                            {.tv_nsec = UTIME_OMIT}};
    static _Alignas(DIRECT_BYTES) char block[DIRECT_BYTES];

    enter_step(PROBE_WRITE);
    if (count_written_blocks() != *written)
        (void)futimens(monitor.fd, times);
    (void)fsync(monitor.fd);
    *written = count_written_blocks();
    enter_step(PROBE_READ);
    if (monitor.direct_fd >= 0)
        (void)!pread(monitor.direct_fd, block, sizeof block, 0);
}

/* An error is a response too. The store reports those that concern its files. */
static void *run_probes(void *arg)
{
    long written = 0;

    for (unsigned i = 1; sleep_one_sample(); i++) {
        /* An empty write causes no I/O, but blocks on a frozen file system. */
        enter_step(PROBE_WRITE);
        (void)!pwrite(monitor.fd, "", 0, 0);
        if (i % SAMPLES_PER_DEVICE_PROBE == 0)
            probe_device(&written);
        enter_step(PROBE_IDLE);
    }
    return NULL;
}

/* ---- the samples --------------------------------------------------------*/

static void read_device_counters(struct disk_sample *s)
{
    char text[256] = "", *at = text;
    uint64_t fields[STAT_FIELDS];

    if (monitor.device_fd >= 0)
        (void)!pread(monitor.device_fd, text, sizeof text - 1, 0);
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
            read_device_counters(&now);
        set_wait(disk_has_waited(&before, &now) ? monitor.wait_s + SAMPLE_S
                                                : 0);
        pthread_mutex_unlock(&monitor.lock);
    }
    return NULL;
}

/* ---- starting and stopping ----------------------------------------------*/

static int open_device_counters(int fd)
{
    struct stat st;
    char path[64];

    if (fstat(fd, &st) != 0)
        return -1;
    snprintf(path, sizeof path, "/sys/dev/block/%u:%u/stat", major(st.st_dev),
             minor(st.st_dev));
    return open(path, O_RDONLY | O_CLOEXEC);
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
    close(monitor.fd);
    if (monitor.direct_fd >= 0)
        close(monitor.direct_fd);
    if (monitor.device_fd >= 0)
        close(monitor.device_fd);
}

enum err disk_monitor_start(const char *path)
{
    pthread_condattr_t attr;

    assert(monitor.threads_len == 0);
    monitor.fd = open(path, O_WRONLY | O_CLOEXEC);
    if (monitor.fd < 0)
        return err_from_errno(errno);
    monitor.direct_fd = open(path, O_RDONLY | O_DIRECT | O_NOATIME | O_CLOEXEC);
    monitor.device_fd = open_device_counters(monitor.fd);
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

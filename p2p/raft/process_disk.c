/* The disk requirements of the Raft process. libraft ignores a failed disk operation or retries it
 * forever, so this file detects missing features, lack of space and failed changes to the log. */
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/loop.h"
#include "raft/process_int.h"

/* Client writes leave this much of the preallocated log unused. This reserve is for reads,
 * elections and changes of voters, which also append entries. */
#define RESERVE_KIB 2048
/* A shortage of space must last this long to count as a full disk. Brief shortages occur whenever
 * writes are faster than the allocation of new segments. */
#define FULL_AFTER_MS 3000
#define CAPACITY_VALID_MS 2000
/* If Raft fails to start and the disk has less free space than this, the failure is reported as a
 * full disk. */
#define START_BYTES (1u << 20)
/* libraft allocates two segments at its start, and a truncation copies a third. */
#define TRUNCATION_BYTES (3 * PROCESS_SEGMENT_BYTES)

/* ---- at start -------------------------------------------------------------*/

/* libraft writes a snapshot into a file without a name, and then links it through /proc. */
static bool can_write_snapshots(const char *dir)
{
    char from[32], to[PATH_MAX + 16];
    int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600), error = 0;

    snprintf(from, sizeof from, "/proc/self/fd/%d", fd);
    snprintf(to, sizeof to, "%s/tmp-probe", dir);
    (void)unlink(to);
    if (fd < 0 || linkat(AT_FDCWD, from, AT_FDCWD, to, AT_SYMLINK_FOLLOW) != 0)
        error = errno;
    (void)unlink(to);
    if (fd >= 0)
        close(fd);
    return error == 0 || error == ENOSPC || error == EDQUOT;
}

/* The leader repeats its request to truncate the log, so without this check the process would start
 * and fail several times a second. Unlike statvfs(), a real file also shows quotas and I/O errors. */
static void probe_truncation(struct raft_process *proc)
{
    char path[PATH_MAX + 16];
    int fd, error;

    snprintf(path, sizeof path, "%s/tmp-probe", proc->cfg.dir);
    fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    error = fd < 0 ? errno : posix_fallocate(fd, 0, TRUNCATION_BYTES);
    if (error == 0 && fsync(fd) != 0)
        error = errno;
    (void)unlink(path);
    if (fd >= 0)
        close(fd);
    if (error != 0)
        process_fail(proc,
                     err_from_errno(error) == ERR_NO_SPACE ? PROCESS_DISK_FULL
                                                           : PROCESS_FAILED,
                     "Raft needs %u MiB in %s to truncate its log: %s",
                     TRUNCATION_BYTES >> 20, proc->cfg.dir, strerror(error));
}

void process_probe_disk(struct raft_process *proc)
{
    aio_context_t context = 0;

    if (proc->cfg.must_truncate)
        probe_truncation(proc);
    /* On tmpfs and ZFS libraft skips its own probe, but libraft still needs asynchronous I/O for
     * every segment. The context is not destroyed, because io_destroy() would delay startup. */
    if (syscall(SYS_io_setup, 1, &context) != 0)
        process_fail(proc, PROCESS_UNSUPPORTED,
                     "Raft needs asynchronous I/O, but io_setup failed: %s; "
                     "allow that system call, or raise fs.aio-max-nr",
                     strerror(errno));
    proc->reported.lacks_snapshots = !can_write_snapshots(proc->cfg.dir);
}

void process_fail_start(struct raft_process *proc, int rc)
{
    const char *reason = proc->raft.errmsg[0] != '\0' ? proc->raft.errmsg
                         : proc->io.errmsg[0] != '\0' ? proc->io.errmsg
                                                      : raft_strerror(rc);
    struct statvfs fs;

    if (rc == RAFT_CORRUPT || rc == RAFT_MALFORMED)
        process_fail(proc, PROCESS_LOST_LOG, "its Raft log is damaged: %s",
                     reason);
    if (rc == RAFT_NOSPACE || (statvfs(proc->cfg.dir, &fs) == 0 &&
                               fs.f_bavail * fs.f_frsize < START_BYTES))
        process_fail(proc, PROCESS_DISK_FULL,
                     "Raft cannot start because the disk of data_dir is full; "
                     "free some space there");
    if (strstr(reason, "probe Direct I/O") != NULL ||
        strstr(reason, "probe Async I/O") != NULL)
        process_fail(
            proc, PROCESS_UNSUPPORTED,
            "Raft needs asynchronous direct I/O, which the file system "
            "of data_dir lacks (%s); move data_dir to ext4, XFS or "
            "Btrfs",
            reason);
    process_fail(proc, PROCESS_FAILED, "Raft cannot start: %s", reason);
}

/* ---- the term and the vote ------------------------------------------------*/

/* After such a failure, libraft would free the received entries twice and then abort. A failure
 * at startup reaches process_fail_start(). If open() fails, the reason is only in errno. */
static int check_stored(struct raft_process *proc, const char *what, int rc)
{
    if (rc != 0 && proc->is_started)
        process_fail(
            proc, PROCESS_FAILED, "Raft cannot store its %s in %s: %s%s", what,
            proc->cfg.dir, proc->io.errmsg, errno != 0 ? strerror(errno) : "");
    return rc;
}

static int store_term(struct raft_io *io, raft_term term)
{
    struct raft_process *proc = process_of(io);

    return check_stored(proc, "term", proc->set_term(io, term));
}

static int store_vote(struct raft_io *io, raft_id id)
{
    struct raft_process *proc = process_of(io);

    return check_stored(proc, "vote", proc->set_vote(io, id));
}

void process_guard_metadata(struct raft_process *proc)
{
    proc->set_term = proc->io.set_term;
    proc->io.set_term = store_term;
    proc->set_vote = proc->io.set_vote;
    proc->io.set_vote = store_vote;
}

/* ---- the log ----------------------------------------------------------------
 *
 * libraft 0.22 reports the following failures only as trace messages. It closes and truncates segments
 * on a worker thread, one at a time. A handler on that thread only records the result. The handler of
 * the next message on the loop exits, before libraft changes the log any further.
 *
 * Each handler receives the rest of its message. */

/* Even a write to a preallocated segment can fail, as on a full Btrfs. libraft then starts the wrong
 * timer for its retry, and crashes when that timer fires. The entries do not count as stored yet, so an
 * exit loses nothing. */
static void on_write_failed(struct raft_process *proc, const char *rest)
{
    static const char failed[] = "write failed: -";
    const char *reason = proc->io.errmsg;

    if (strncmp(reason, failed, strlen(failed)) == 0)
        reason = strerror((int)strtol(reason + strlen(failed), NULL, 10));
    process_fail(proc, PROCESS_FAILED, "Raft cannot write its log in %s: %s",
                 proc->cfg.dir, reason);
}

/* If only the flush of the directory has failed, the file exists, and each retry would fail to create
 * it. The file has no entries yet. */
static void on_creation_retried(struct raft_process *proc, const char *name)
{
    char path[PATH_MAX + 32];

    snprintf(path, sizeof path, "%s/%s", proc->cfg.dir, name);
    (void)unlink(path);
}

/* [worker] Two failures are harmless: the next start deletes an unused segment, and the next segment
 * flushes the directory. */
static void on_close_failed(struct raft_process *proc, const char *reason)
{
    if (strstr(reason, ": unlink: ") == NULL &&
        strstr(reason, " directory: ") == NULL)
        snprintf(proc->close_error, sizeof proc->close_error, "%s", reason);
}

/* A start loads the open segments after all closed ones, so no later segment may be closed. The start
 * closes this segment itself, and fails for as long as the disk does. */
static void on_close_ended(struct raft_process *proc, const char *rest)
{
    if (proc->close_error[0] != '\0')
        process_fail(proc, PROCESS_FAILED,
                     "Raft cannot close a segment of its log in %s: %s",
                     proc->cfg.dir, proc->close_error);
}

/* [worker] Some failures of a truncation have no message, but its success has one. */
static void on_truncated(struct raft_process *proc, const char *rest)
{
    proc->has_truncated = true;
}

/* libraft would store the leader's entries after those that they replace, and acknowledge them. */
static void on_truncation_ended(struct raft_process *proc, const char *rest)
{
    if (!proc->has_truncated)
        process_fail(proc, PROCESS_NOT_TRUNCATED,
                     "Raft cannot truncate its log in %s", proc->cfg.dir);
    proc->has_truncated = false;
}

static void check_trace(struct raft_tracer *tracer, int type, const void *arg)
{
    static const struct {
        const char *prefix;
        void (*handle)(struct raft_process *proc, const char *rest);
    } traces[] = {{"retry failed write", on_write_failed},
                  {"retry creating segment ", on_creation_retried},
                  {"truncate segment ", on_close_failed},
                  {"uv finalize after work", on_close_ended},
                  {"uv truncate work cb ok", on_truncated},
                  {"uv truncate after work", on_truncation_ended}};
    const struct raft_tracer_info *info = arg;

    if (type != RAFT_TRACER_DIAGNOSTIC)
        return;
    for (size_t i = 0; i < sizeof traces / sizeof *traces; i++) {
        size_t len = strlen(traces[i].prefix);

        if (strncmp(info->diagnostic.message, traces[i].prefix, len) == 0)
            traces[i].handle(tracer->impl, info->diagnostic.message + len);
    }
}

void process_guard_log(struct raft_process *proc)
{
    proc->tracer =
        (struct raft_tracer){.impl = proc, .version = 2, .emit = check_trace};
    raft_uv_set_tracer(&proc->io, &proc->tracer);
}

/* ---- free space -----------------------------------------------------------*/

void process_note_capacity(struct raft_process *proc,
                           const struct raft_message *m)
{
    const struct raft_configuration *c = &proc->raft.configuration;

    for (unsigned i = 0; i < c->n && i < RAFT_MAX_SERVERS; i++)
        if (c->servers[i].id == m->server_id)
            proc->capacities[i] = (struct process_capacity){
                .id = m->server_id,
                .kib = m->append_entries_result.capacity,
                .received_ms = loop_now_ms(proc->loop)};
}

/* Get the unused log space of the server at index `at`. Returns false if that server has not
 * reported recently. */
static bool get_capacity(const struct raft_process *proc, unsigned at,
                         unsigned *kib)
{
    const struct process_capacity *known = &proc->capacities[at];
    raft_id id = proc->raft.configuration.servers[at].id;

    *kib = id == proc->raft.id ? proc->io.capacity : known->kib;
    return id == proc->raft.id ||
           (known->id == id &&
            loop_now_ms(proc->loop) - known->received_ms < CAPACITY_VALID_MS);
}

struct voter_space {
    unsigned voters;
    unsigned sufficient, low; /* voters that have reported */
    bool is_any_exhausted;
};

static struct voter_space count_space(const struct raft_process *proc)
{
    const struct raft_configuration *c = &proc->raft.configuration;
    struct voter_space s = {0};
    unsigned kib;

    for (unsigned i = 0; i < c->n && i < RAFT_MAX_SERVERS; i++) {
        if (c->servers[i].role != RAFT_VOTER)
            continue;
        s.voters++;
        if (!get_capacity(proc, i, &kib))
            continue;
        s.sufficient += kib >= RESERVE_KIB;
        s.low += kib < RESERVE_KIB;
        s.is_any_exhausted |= kib == 0;
    }
    return s;
}

enum err process_check_space(struct raft_process *proc)
{
    uint64_t now = loop_now_ms(proc->loop);
    struct voter_space s = {0};

    if (raft_state(&proc->raft) == RAFT_LEADER)
        s = count_space(proc);
    if (s.low == 0 || 2 * s.sufficient > s.voters) {
        proc->had_space_ms = now;
        proc->is_full = false;
        return ERR_OK;
    }
    /* A member that started on a full disk allocates a segment only when an entry is waiting to be
     * written. Append a barrier entry to trigger that allocation. */
    if (s.is_any_exhausted)
        process_barrier(proc);
    proc->is_full = now - proc->had_space_ms >= FULL_AFTER_MS;
    return proc->is_full ? ERR_NO_SPACE : ERR_BUSY;
}

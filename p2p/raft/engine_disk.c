/* What the Raft process needs from its disk. libraft retries a failed disk operation for ever and
 * reports nothing, so missing features and missing space are detected here. */
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/loop.h"
#include "raft/engine_int.h"

/* Writes of clients leave this much of the preallocated log unused, for reads, elections and
 * changes of voters, which append entries too. */
#define RESERVE_KIB 2048
/* The log is short of space for a moment whenever writes outrun the allocation of segments. */
#define FULL_AFTER_MS 3000
#define CAPACITY_VALID_MS 2000
#define START_BYTES                                                            \
    (1u << 20) /* with less free space, a failed start is blamed on that */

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

void engine_probe_disk(struct engine *en)
{
    aio_context_t context = 0;

    /* On tmpfs and ZFS libraft skips its own probe, but still needs this for every segment. The
     * context is kept, because io_destroy() would delay the start. */
    if (syscall(SYS_io_setup, 1, &context) != 0)
        engine_fail(en, ENGINE_UNSUPPORTED,
                    "Raft needs asynchronous I/O, but io_setup failed: %s; "
                    "allow that system call, or raise fs.aio-max-nr",
                    strerror(errno));
    en->told.lacks_snapshots = !can_write_snapshots(en->cfg.dir);
}

void engine_fail_start(struct engine *en, int rc)
{
    const char *reason = en->raft.errmsg[0] != '\0' ? en->raft.errmsg
                         : en->io.errmsg[0] != '\0' ? en->io.errmsg
                                                    : raft_strerror(rc);
    struct statvfs fs;

    if (rc == RAFT_CORRUPT || rc == RAFT_MALFORMED)
        engine_fail(en, ENGINE_LOST_LOG, "its Raft log is damaged: %s", reason);
    if (rc == RAFT_NOSPACE || (statvfs(en->cfg.dir, &fs) == 0 &&
                               fs.f_bavail * fs.f_frsize < START_BYTES))
        engine_fail(en, ENGINE_DISK_FULL,
                    "Raft cannot start because the disk of data_dir is full; "
                    "free some space there");
    if (strstr(reason, "probe Direct I/O") != NULL ||
        strstr(reason, "probe Async I/O") != NULL)
        engine_fail(en, ENGINE_UNSUPPORTED,
                    "Raft needs asynchronous direct I/O, which the file system "
                    "of data_dir lacks (%s); move data_dir to ext4, XFS or "
                    "Btrfs",
                    reason);
    engine_fail(en, ENGINE_FAILED, "Raft cannot start: %s", reason);
}

/* ---- free space -----------------------------------------------------------*/

void engine_note_capacity(struct engine *en, const struct raft_message *m)
{
    const struct raft_configuration *c = &en->raft.configuration;

    for (unsigned i = 0; i < c->n && i < RAFT_MAX_SERVERS; i++)
        if (c->servers[i].id == m->server_id)
            en->capacities[i] = (struct engine_capacity){
                .id = m->server_id,
                .kib = m->append_entries_result.capacity,
                .received_ms = loop_now_ms(en->loop)};
}

/* Of the server at this place in the list. False: it has not reported lately. */
static bool get_capacity(const struct engine *en, unsigned at, unsigned *kib)
{
    const struct engine_capacity *known = &en->capacities[at];
    raft_id id = en->raft.configuration.servers[at].id;

    *kib = id == en->raft.id ? en->io.capacity : known->kib;
    return id == en->raft.id ||
           (known->id == id &&
            loop_now_ms(en->loop) - known->received_ms < CAPACITY_VALID_MS);
}

struct voter_space {
    unsigned voters;
    unsigned sufficient, low; /* of those that have reported */
    bool is_any_exhausted;
};

static struct voter_space count_space(const struct engine *en)
{
    const struct raft_configuration *c = &en->raft.configuration;
    struct voter_space s = {0};
    unsigned kib;

    for (unsigned i = 0; i < c->n && i < RAFT_MAX_SERVERS; i++) {
        if (c->servers[i].role != RAFT_VOTER)
            continue;
        s.voters++;
        if (!get_capacity(en, i, &kib))
            continue;
        s.sufficient += kib >= RESERVE_KIB;
        s.low += kib < RESERVE_KIB;
        s.is_any_exhausted |= kib == 0;
    }
    return s;
}

enum err engine_check_space(struct engine *en)
{
    uint64_t now = loop_now_ms(en->loop);
    struct voter_space s = {0};

    if (raft_state(&en->raft) == RAFT_LEADER)
        s = count_space(en);
    if (s.low == 0 || 2 * s.sufficient > s.voters) {
        en->had_space_ms = now;
        en->is_full = false;
        return ERR_OK;
    }
    /* A member that started on a full disk allocates a segment only when an entry waits. */
    if (s.is_any_exhausted)
        engine_barrier(en);
    en->is_full = now - en->had_space_ms >= FULL_AFTER_MS;
    return en->is_full ? ERR_NO_SPACE : ERR_BUSY;
}

/* The Raft process's part in keeping the changes that a recovery discards; see discarded.h. */
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/log.h"
#include "raft/discarded.h"
#include "raft/losses.h"
#include "raft/process_int.h"

#define RETRY_MS 10000

/* ---- giving up the log ----------------------------------------------------*/

/* libraft keeps its open segments open, so only truncation frees their space. Without the metadata,
 * the node never uses the Raft id again, so those files are deleted first. */
void process_delete_log(const struct raft_process *proc)
{
    static const char *const patterns[] = {"metadata[12]", "open-*", "[0-9]*",
                                           "snapshot-*"};

    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        DIR *dir = opendir(proc->cfg.dir);
        const struct dirent *x;

        if (dir == NULL)
            return;
        while ((x = readdir(dir)) != NULL) {
            char path[PATH_MAX + NAME_MAX + 1];

            if (fnmatch(patterns[i], x->d_name, 0) != 0)
                continue;
            snprintf(path, sizeof path, "%s/%s", proc->cfg.dir, x->d_name);
            (void)!truncate(path, 0);
            (void)unlink(path);
        }
        closedir(dir);
    }
}

/* ---- listing the losses ---------------------------------------------------*/

/* A leader adds no server during its import, so the keys are complete once this one is listed. */
static bool has_complete_keys(struct raft_process *proc)
{
    struct raft *r = &proc->raft;

    if (proc->old != NULL || r->legacy.snapshot_install ||
        r->configuration_uncommitted_index != 0 ||
        raft_last_applied(r) < r->configuration_committed_index)
        return false;
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == r->id)
            return true;
    return false;
}

static enum err save_losses(const struct raft_process *proc,
                            const char *pending)
{
    struct discarded_file file = {0};
    struct kv *former = NULL;
    struct buf lines;
    enum err e = dump_read(pending, &former, &(struct dump_position){0});

    buf_init(&lines, SIZE_MAX);
    if (e == ERR_OK)
        e = losses_list(former, proc->kv, proc->cfg.losses_hint, &lines);
    if (e == ERR_OK && lines.len > 0)
        e = discarded_save(proc->cfg.dir, &lines, &file);
    if (e == ERR_OK && lines.len > 0)
        log_error(LOG_CLUSTER,
                  "a recovery has discarded changes to the keys that this node "
                  "had at revision %" PRIu64 "; they are saved in %s/%s",
                  kv_revision(former), proc->cfg.dir, file.name);
    buf_clear(&lines);
    kv_free(former);
    return e;
}

void process_list_losses(struct raft_process *proc, uint64_t now_ms)
{
    char pending[PATH_MAX + 32];
    enum err e = ERR_OK;

    if (now_ms < proc->losses_ms || !has_complete_keys(proc))
        return;
    snprintf(pending, sizeof pending, "%s/" DISCARDED_PENDING_FILE,
             proc->cfg.dir);
    if (access(pending, F_OK) == 0 || errno != ENOENT)
        e = save_losses(proc, pending);
    if (e == ERR_OK)
        (void)unlink(pending);
    proc->losses_ms = e == ERR_OK ? UINT64_MAX : now_ms + RETRY_MS;
    process_report_losses(proc, e);
}

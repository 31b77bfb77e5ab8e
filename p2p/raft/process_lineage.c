/* The Raft process's part in detecting keys that have diverged. It records their lineage, and keeps
 * from libraft the messages of a leader that has lost committed entries.
 *
 * Raft assumes that such a leader cannot exist, but restored voters can elect one. If its entries
 * conflict with committed ones, libraft 0.22.1 frees them both in recvAppendEntries() and in
 * recvCb(). After a restart, libraft has forgotten its commit index and replaces the entries, while
 * the keys keep the effects of the former ones. */
#include <string.h>

#include "base/minmax.h"
#include "raft/losses.h"
#include "raft/process_int.h"
#include "raft/snapshot.h"

/* One pass over all keys takes REHASH_MS. With more than REHASH_KEYS_MAX keys it takes
 * proportionally longer, which bounds the CPU time of an idle node. */
#define REHASH_MS 15000
#define REHASH_KEYS_MAX 2000

/* ---- the lineage ----------------------------------------------------------*/

void process_restart_lineage(struct raft_process *proc)
{
    lineage_clear(&proc->lineage);
    lineage_add(&proc->lineage,
                (struct lineage_state){.index = proc->applied,
                                       .digest = kv_digest(proc->kv)});
}

void process_load_lineage(struct raft_process *proc, raft_index begin,
                          const struct raft_entry *entries, size_t len)
{
    if (proc->applied < begin || proc->applied >= begin + len ||
        entries[proc->applied - begin].type != RAFT_COMMAND)
        return;
    lineage_clear(&proc->lineage);
    for (raft_index i = begin; i <= proc->applied; i++) {
        const struct raft_entry *e = &entries[i - begin];

        if (e->type == RAFT_COMMAND)
            lineage_add(&proc->lineage,
                        (struct lineage_state){.index = i,
                                               .command = kv_fingerprint(
                                                   e->buf.base, e->buf.len)});
    }
    lineage_latest(&proc->lineage)->digest = kv_digest(proc->kv);
}

void process_rehash_keys(struct raft_process *proc, uint64_t now_ms)
{
    uint64_t ms = proc->rehashed_ms != 0 ? now_ms - proc->rehashed_ms : 0;
    uint64_t keys = min_u64(kv_len(proc->kv), REHASH_KEYS_MAX);

    proc->rehashed_ms = now_ms;
    kv_rehash(proc->kv, keys * min_u64(ms, REHASH_MS) / REHASH_MS + 1);
    lineage_latest(&proc->lineage)->digest = kv_digest(proc->kv);
}

struct lineage_position process_position(struct raft_process *proc)
{
    struct lineage_position p = {.keys = *lineage_latest(&proc->lineage),
                                 .log_index = proc->applied};

    if (!proc->raft.legacy.snapshot_install)
        p.log_index = max_u64(p.log_index, raft_last_applied(&proc->raft));
    return p;
}

/* ---- the latest changes ---------------------------------------------------*/

size_t process_find_latest(const struct raft_process *proc, bool is_own,
                           struct kv_entry out[static PROCESS_LATEST_KEYS])
{
    const struct kv_entry *e;
    size_t len = 0;

    for (size_t i = 0; (e = kv_at(proc->kv, i)) != NULL; i++) {
        size_t at = len;

        while (at > 0 && out[at - 1].revision < e->revision)
            at--;
        if (at == PROCESS_LATEST_KEYS || kv_is_own(e->key) != is_own ||
            !losses_is_lasting(e))
            continue;
        len += len < PROCESS_LATEST_KEYS;
        memmove(out + at + 1, out + at, (len - 1 - at) * sizeof *out);
        out[at] = (struct kv_entry){.key = e->key, .revision = e->revision};
    }
    return len;
}

/* ---- the messages of a leader ---------------------------------------------*/

/* Each record of the trail has the last index of one term. */
raft_term process_term_of(const struct raft_process *proc, raft_index index)
{
    const struct raft_trail *t = &proc->raft.trail;

    for (unsigned i = t->front; index > t->offset && i != t->back;
         i = (i + 1) % t->size)
        if (index <= t->records[i].index)
            return t->records[i].term;
    return index == t->snapshot.index ? t->snapshot.term : 0;
}

/* The first committed entry for which the message has another term, or 0. */
static raft_index find_conflict(struct raft_process *proc,
                                const struct raft_append_entries *a)
{
    raft_index committed =
        max_u64(raft_commit_index(&proc->raft), proc->applied);

    for (unsigned i = 0;
         i <= a->n_entries && a->prev_log_index + i <= committed; i++) {
        raft_term own = process_term_of(proc, a->prev_log_index + i);

        if (own != 0 &&
            own != (i == 0 ? a->prev_log_term : a->entries[i - 1].term))
            return a->prev_log_index + i;
    }
    return 0;
}

/* Make the leader continue after the last applied command. */
static void reject_entries(struct raft_process *proc,
                           const struct raft_message *m)
{
    struct raft_message result = {
        .type = RAFT_APPEND_ENTRIES_RESULT,
        .server_id = m->server_id,
        .server_address = m->server_address,
        .append_entries_result = {.term = m->append_entries.term,
                                  .rejected = m->append_entries.prev_log_index,
                                  .last_log_index = proc->applied,
                                  .capacity = proc->io.capacity}};

    (void)proc->io.send(&proc->io, NULL, &result, NULL);
}

static bool accepts_entries(struct raft_process *proc,
                            const struct raft_message *m)
{
    raft_index conflict = find_conflict(proc, &m->append_entries);

    if (conflict == 0)
        return true;
    if (conflict <= proc->applied)
        process_report_ahead(proc);
    else if (conflict == m->append_entries.prev_log_index)
        reject_entries(proc, m); /* the logs may part at an earlier entry */
    else
        process_fail(proc, PROCESS_LOST_LOG, PROCESS_OTHER_LOG);
    return false;
}

/* A leader that sends a snapshot may have forgotten this node's position, so the keys decide. */
static bool accepts_snapshot(struct raft_process *proc,
                             const struct raft_install_snapshot *s)
{
    struct slice bytes =
        snapshot_content(process_bytes(s->data.base, s->data.len));
    const size_t head = sizeof proc->applied;
    struct kv *kv;
    bool is_ahead;

    if (proc->applied == 0 || s->last_index < proc->applied || bytes.len < head)
        return true;
    if (kv_new(&kv) != ERR_OK)
        return false;
    is_ahead = kv_restore(kv, bytes.ptr + head, bytes.len - head) == ERR_OK &&
               kv_has_newer(proc->kv, kv);
    kv_free(kv);
    if (is_ahead)
        process_report_ahead(proc);
    return !is_ahead;
}

/* libraft rejects the message of a deposed leader, whose log may rightly differ. */
bool process_accepts_message(struct raft_process *proc,
                             const struct raft_message *m)
{
    raft_term term = proc->raft.current_term;

    if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.term >= term)
        return accepts_entries(proc, m);
    if (m->type == RAFT_INSTALL_SNAPSHOT && m->install_snapshot.term >= term)
        return accepts_snapshot(proc, &m->install_snapshot);
    return true;
}

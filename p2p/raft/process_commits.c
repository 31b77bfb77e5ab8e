/* Announcing commits to the followers. libraft sends the commit index only with the next entry or
 * heartbeat, so a follower would apply a single write up to a heartbeat interval late. The
 * announcement is an ordinary heartbeat, which every version accepts.
 *
 * During a series of writes, each entry carries the commit index of the previous one. An
 * announcement would then only delay the next write, so it waits until the series pauses. */
#include "base/loop.h"
#include "base/minmax.h"
#include "raft/process_int.h"

#define SERIES_MS 5 /* commits that are closer than this form a series */
#define PAUSE_MS 2

/* A follower with entries in transit is told after its acknowledgement. */
static void announce_to(struct raft_process *proc, raft_id id,
                        const char *address)
{
    struct raft *r = &proc->raft;
    const struct pacing *p = map_get(&proc->pacings, &id);
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                             .server_id = id,
                             .server_address = address};
    raft_index match;

    /* A barrier changes no key, and does not count in `applied`. */
    if (p == NULL || p->is_light || raft_state(r) != RAFT_LEADER ||
        p->commit >= min_u64(proc->applied, p->end) ||
        raft_match_index(r, id, &match) != 0 || match != p->end)
        return;
    m.append_entries = (struct raft_append_entries){
        .term = r->current_term,
        .prev_log_index = match,
        .prev_log_term = process_term_of(proc, match),
        .leader_commit = raft_commit_index(r)};
    if (m.append_entries.prev_log_term != 0)
        (void)proc->io.send(&proc->io, NULL, &m, NULL);
}

static void announce_to_all(struct timer *t, void *arg)
{
    struct raft_process *proc = arg;
    const struct raft_configuration *c = &proc->raft.configuration;

    for (unsigned i = 0; i < c->n; i++)
        announce_to(proc, c->servers[i].id, c->servers[i].address);
}

enum err process_init_announcements(struct raft_process *proc)
{
    return timer_new(proc->loop, announce_to_all, proc, &proc->announcement);
}

void process_note_commit(struct raft_process *proc)
{
    uint64_t now = loop_now_ms(proc->loop);

    if (raft_state(&proc->raft) != RAFT_LEADER)
        return;
    timer_start(proc->announcement,
                now - proc->committed_ms < SERIES_MS ? PAUSE_MS : 0);
    proc->committed_ms = now;
}

void process_note_acknowledgement(struct raft_process *proc,
                                  const struct raft_message *m)
{
    if (!timer_is_active(proc->announcement))
        announce_to(proc, m->server_id, m->server_address);
}

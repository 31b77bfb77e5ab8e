/* Adding many non-voters in one log entry. Each entry lists all servers and goes to all servers, so
 * adding them one by one would cost a cubic number of bytes. The voters stay the same, so the rule
 * of one change at a time is not needed for safety.
 *
 * libraft accepts any list in an entry, but has no call that submits one. raft_remove() encodes a
 * copy of the current list, reads the clock, and then submits the entry. It is therefore shown the
 * new list with a placeholder to remove, and the real list is restored when it reads the clock. */
#include <assert.h>
#include <string.h>

#include "raft/process_int.h"

static void restore_list(struct raft_process *proc)
{
    proc->raft.configuration = proc->real_list;
    proc->io.time = proc->time;
}

static raft_time on_time(struct raft_io *io)
{
    restore_list(process_of(io));
    return io->time(io);
}

static int build_list(const struct raft_configuration *old,
                      struct slice servers, struct raft_configuration *out)
{
    struct consensus_server s;
    char address[NODE_ID_HEX_SIZE];
    int rc = 0;

    for (unsigned i = 0; rc == 0 && i < old->n; i++)
        rc = raft_configuration_add(out, old->servers[i].id,
                                    old->servers[i].address,
                                    old->servers[i].role);
    for (size_t at = 0; at < servers.len && out->n < RAFT_MAX_SERVERS;
         at += sizeof s) {
        memcpy(&s, servers.ptr + at, sizeof s);
        node_id_hex(&s.node, address);
        /* A duplicate id must not keep the other servers out. */
        (void)raft_configuration_add(out, s.id, address, RAFT_STANDBY);
    }
    return rc == 0 && out->n == old->n ? RAFT_DUPLICATEID : rc;
}

static int submit_list(struct raft_process *proc,
                       struct raft_configuration *list, raft_change_cb done)
{
    raft_id placeholder = 0;
    int rc;

    do
        rc = raft_configuration_add(list, ++placeholder, "", RAFT_SPARE);
    while (rc == RAFT_DUPLICATEID);
    if (rc != 0)
        return rc;
    proc->real_list = proc->raft.configuration;
    proc->time = proc->io.time;
    proc->raft.configuration = *list;
    proc->io.time = on_time;
    rc = raft_remove(&proc->raft, &proc->change, placeholder, done);
    if (proc->io.time == on_time) {
        assert(rc != 0);
        restore_list(proc);
    }
    return rc;
}

int process_add_standbys(struct raft_process *proc, struct slice servers,
                         raft_change_cb done)
{
    struct raft_configuration list;
    int rc;

    raft_configuration_init(&list);
    rc = build_list(&proc->raft.configuration, servers, &list);
    if (rc == 0)
        rc = submit_list(proc, &list, done);
    raft_configuration_close(&list);
    return rc;
}

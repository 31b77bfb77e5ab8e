/* Snapshots in the Raft process. A snapshot is verified (snapshot.h) at three points:
 *
 *     on loading     a damaged snapshot is rebuilt from the file "state" and the log; if that is
 *                    impossible, the member rejoins and receives the keys from other members
 *     on sending     the leader replaces a snapshot that is damaged or has no hash
 *     on receiving   a damaged snapshot is discarded before libraft stores it */
#include <stdlib.h>

#include "base/log.h"
#include "raft/process_int.h"
#include "raft/snapshot.h"

/* The size of one server in a server list: its id, address and role. */
#define SERVER_BYTES (8 + RAFT_ADDRESS_MAX + 2)
#define LIST_BYTES_MIN (256u << 10)

static struct slice slice_of_buffer(const struct raft_buffer *b)
{
    return process_bytes(b->base, b->len);
}

/* ---- taking and restoring -------------------------------------------------*/

static void set_wants_snapshot(struct raft_process *proc, bool wants_snapshot)
{
    proc->wants_snapshot = wants_snapshot;
    process_limit_log(proc, proc->log_max);
}

/* A snapshot is worthwhile once the server lists in the log are larger than the snapshot. */
static bool has_many_lists(const struct raft_process *proc)
{
    return proc->list_bytes > LIST_BYTES_MIN &&
           proc->list_bytes > proc->snapshot_bytes;
}

void process_limit_log(struct raft_process *proc, unsigned entries)
{
    unsigned trailing = proc->short_trailing;

    proc->log_max = entries;
    raft_set_snapshot_threshold(&proc->raft, proc->wants_snapshot ? 1
                                             : has_many_lists(proc)
                                                 ? PROCESS_LOG_ENTRIES_MIN
                                                 : entries);
    raft_set_snapshot_trailing(
        &proc->raft, trailing != 0 && trailing < entries ? trailing : entries);
}

void process_count_list(struct raft_process *proc)
{
    if (proc->list_bytes == 0)
        proc->list_index = proc->raft.configuration_committed_index;
    proc->list_bytes += proc->raft.configuration.n * (size_t)SERVER_BYTES;
    process_limit_log(proc, proc->log_max);
}

/* After an early snapshot, retain only the entries since the first list that was counted. */
static void note_snapshot(struct raft_process *proc, size_t bytes)
{
    uint64_t entries = raft_last_applied(&proc->raft) - proc->list_index;

    if (entries < PROCESS_LOG_ENTRIES_MIN)
        entries = PROCESS_LOG_ENTRIES_MIN;
    proc->short_trailing =
        has_many_lists(proc) && entries < proc->log_max ? (unsigned)entries : 0;
    proc->list_bytes = 0;
    proc->snapshot_bytes = bytes;
}

static int take_snapshot(struct raft_fsm *fsm, struct raft_buffer **bufs,
                         unsigned *len)
{
    struct raft_process *proc = fsm->data;
    struct buf out;

    /* After startup, the keys loaded from the file "state" may be ahead of the entries that
     * libraft has applied. Refuse the snapshot for now; libraft retries later. */
    if (proc->applied > raft_last_applied(&proc->raft))
        return RAFT_BUSY;
    buf_init(&out, RAFT_MESSAGE_MAX);
    *bufs = raft_malloc(sizeof **bufs);
    if (*bufs == NULL || process_save(proc, &out) != ERR_OK ||
        snapshot_add_hash(&out) != ERR_OK) {
        buf_clear(&out);
        raft_free(*bufs);
        return RAFT_NOMEM;
    }
    **bufs = (struct raft_buffer){.base = out.ptr, .len = out.len};
    *len = 1;
    note_snapshot(proc, out.len);
    set_wants_snapshot(proc, false);
    return 0;
}

/* Exit on any error, because libraft would ignore the error and apply later commands to the wrong
 * state. */
static int restore_snapshot(struct raft_fsm *fsm, struct raft_buffer *buf)
{
    struct raft_process *proc = fsm->data;
    struct slice bytes = slice_of_buffer(buf);
    enum err e = ERR_OK;

    if (!proc->is_snapshot_replaced)
        e = process_restore(proc, snapshot_content(bytes));
    if (e == ERR_NEWER)
        process_fail(proc, PROCESS_INCAPABLE,
                     "a Raft snapshot was written by a newer version of Firn; "
                     "upgrade this node");
    if (e != ERR_OK)
        process_fail(proc, e == ERR_NOMEM ? PROCESS_FAILED : PROCESS_LOST_LOG,
                     "a Raft snapshot cannot be read: %s", err_text(e));
    proc->is_snapshot_replaced = false;
    proc->snapshot_bytes = bytes.len;
    if (!snapshot_has_hash(bytes))
        set_wants_snapshot(proc, true);
    raft_free(buf->base);
    return 0;
}

/* ---- loading --------------------------------------------------------------*/

/* Replay the log up to the snapshot's index, on top of the keys loaded from the file "state". The
 * first of `entries` has the index `begin`. Returns false if the log lacks some of the required
 * entries. */
static bool replay_log(struct raft_process *proc,
                       const struct raft_snapshot *snapshot, raft_index begin,
                       const struct raft_entry *entries, size_t len)
{
    if (proc->applied >= snapshot->index)
        return true;
    /* If the entry at the snapshot's index has the snapshot's term, all earlier entries match too
     * (Raft's log matching property). */
    if (proc->applied + 1 < begin || snapshot->index >= begin + len ||
        entries[snapshot->index - begin].term != snapshot->term)
        return false;
    for (raft_index i = proc->applied + 1; i <= snapshot->index; i++)
        if (entries[i - begin].type == RAFT_COMMAND)
            process_apply(proc, i, slice_of_buffer(&entries[i - begin].buf));
    return true;
}

static bool is_sole_voter(const struct raft_configuration *c, raft_id id)
{
    unsigned voters = 0;
    bool is_voter = false;

    for (unsigned i = 0; i < c->n; i++) {
        voters += c->servers[i].role == RAFT_VOTER;
        is_voter |= c->servers[i].role == RAFT_VOTER && c->servers[i].id == id;
    }
    return is_voter && voters == 1;
}

/* libraft lets a sole voter resume its former term. A leader sends entries before it has stored
 * them, so after a crash it could write other entries with the same index and term, and the
 * non-voters would keep the lost ones. The stored list of servers need not show a non-voter,
 * because the entry that added it can be among the lost ones. */
static bool needs_new_term(struct raft_process *proc,
                           const struct raft_snapshot *snapshot,
                           const struct raft_entry *entries, size_t len)
{
    struct raft_configuration c;
    bool is_needed;

    while (len > 0 && entries[len - 1].type != RAFT_CHANGE)
        len--;
    if (len == 0)
        return snapshot != NULL &&
               is_sole_voter(&snapshot->configuration, proc->cfg.id);
    raft_configuration_init(&c);
    if (raft_configuration_decode(&entries[len - 1].buf, &c) != 0)
        return true; /* a further term is always safe */
    is_needed = is_sole_voter(&c, proc->cfg.id);
    raft_configuration_close(&c);
    return is_needed;
}

static int load_log(struct raft_io *io, raft_term *term, raft_id *voted_for,
                    struct raft_snapshot **snapshot, raft_index *begin,
                    struct raft_entry **entries, size_t *len)
{
    struct raft_process *proc = process_of(io);
    int rc = proc->load(io, term, voted_for, snapshot, begin, entries, len);
    struct slice bytes;
    enum err e;

    if (rc == 0 && needs_new_term(proc, *snapshot, *entries, *len)) {
        *voted_for = proc->cfg.id;
        rc = io->set_term(io, ++*term);
        if (rc == 0)
            rc = io->set_vote(io, *voted_for);
    }
    if (rc == 0) {
        process_extend_tail(proc, *begin, *entries, *len);
        process_load_lineage(proc, *begin, *entries, *len);
    }
    if (rc != 0 || *snapshot == NULL)
        return rc;
    bytes = slice_of_buffer(&(*snapshot)->bufs[0]);
    e = snapshot_check(bytes);
    if (e == ERR_NOMEM)
        return RAFT_NOMEM;
    if (e == ERR_OK && snapshot_has_hash(bytes))
        return 0;
    /* The log has checksums, so replaying the log is also safer than loading a snapshot that has
     * no hash. */
    proc->is_snapshot_replaced =
        replay_log(proc, *snapshot, *begin, *entries, *len);
    if (e != ERR_OK && !proc->is_snapshot_replaced)
        process_fail(proc, PROCESS_LOST_LOG, "its Raft snapshot is damaged");
    if (e != ERR_OK)
        log_warn(LOG_CLUSTER,
                 "the Raft snapshot in %s is damaged; this node rebuilds it "
                 "from its saved keys and its log",
                 proc->cfg.dir);
    set_wants_snapshot(proc, true);
    return 0;
}

/* ---- sending and receiving ------------------------------------------------*/

struct process_snapshot_read {
    struct raft_io_snapshot_get req;
    struct raft_io_snapshot_get *caller;
    raft_io_snapshot_get_cb done;
    struct raft_process *proc;
};

/* libraft frees uninitialized pointers if the read is reported as failed. Give libraft an empty
 * snapshot instead; process_may_send_snapshot() later rejects the empty snapshot as damaged. */
static void on_snapshot_read(struct raft_io_snapshot_get *req,
                             struct raft_snapshot *snapshot, int status)
{
    struct process_snapshot_read *read = req->data;

    if (status != 0) {
        *snapshot = (struct raft_snapshot){
            .index = raft_last_index(&read->proc->raft),
            .bufs = raft_calloc(1, sizeof *snapshot->bufs),
            .n_bufs = 1};
        if (snapshot->bufs == NULL)
            process_fail(read->proc, PROCESS_FAILED, PROCESS_NO_MEMORY);
    }
    read->proc->snapshot_term = snapshot->term;
    read->done(read->caller, snapshot, 0);
    free(read);
}

static int read_snapshot_file(struct raft_io *io,
                              struct raft_io_snapshot_get *req,
                              raft_io_snapshot_get_cb done)
{
    struct raft_process *proc = process_of(io);
    struct process_snapshot_read *read = malloc(sizeof *read);
    int rc;

    if (read == NULL)
        return RAFT_NOMEM;
    *read = (struct process_snapshot_read){
        .req.data = read, .caller = req, .done = done, .proc = proc};
    rc = proc->snapshot_get(io, &read->req, on_snapshot_read);
    if (rc != 0)
        free(read);
    return rc;
}

bool process_may_send_snapshot(struct raft_process *proc,
                               const struct raft_buffer *data)
{
    struct slice bytes = slice_of_buffer(data);
    enum err e = snapshot_check(bytes);

    if (e == ERR_OK && snapshot_has_hash(bytes))
        return true;
    if (e == ERR_CORRUPT)
        log_warn(LOG_CLUSTER,
                 "the Raft snapshot in %s is damaged; this node takes a new "
                 "one and sends that instead",
                 proc->cfg.dir);
    set_wants_snapshot(proc, true);
    return false;
}

bool process_may_store_snapshot(const struct raft_process *proc,
                                const struct raft_buffer *data,
                                const struct node_id *sender)
{
    struct slice bytes = slice_of_buffer(data);
    char id[NODE_ID_SHORT_SIZE];
    enum err e = ERR_CORRUPT;

    if (snapshot_has_hash(bytes))
        e = snapshot_check(bytes);
    if (e == ERR_CORRUPT) {
        node_id_short(sender, id);
        log_warn(LOG_CLUSTER,
                 "node %s sent a damaged Raft snapshot; this node discards it "
                 "and waits for another",
                 id);
    }
    return e == ERR_OK;
}

void process_guard_snapshots(struct raft_process *proc)
{
    proc->fsm.snapshot = take_snapshot;
    proc->fsm.restore = restore_snapshot;
    proc->load = proc->io.load;
    proc->io.load = load_log;
    proc->snapshot_get = proc->io.snapshot_get;
    proc->io.snapshot_get = read_snapshot_file;
}

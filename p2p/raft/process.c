#include "raft/process.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <raft.h>
#include <raft/uv.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/pages.h"
#include "base/workers.h"
#include "raft/consumer_keys.h"
#include "raft/losses.h"
#include "raft/process_int.h"
#include "raft/raft_message.h"

#define SNAPSHOT_MS 5000 /* timeout for installing a snapshot */
/* Messages are dropped while this many bytes are queued for the node. */
#define UNSENT_MAX (64u << 20)
#define NON_VOTER_TIMER_MS 1000
#define DISK_RETRY_MS 500
#define LOCK_TRIES 50
#define LOCK_PAUSE_US 100000
/* The maximum size in bytes of one page of a key listing. */
#define LIST_BYTES_MAX (8u << 20)
#define LOG_ENTRIES_MAX 8192 /* retained for members that lag */
#define LOG_BYTES_MAX (64u << 20)
#define DUMP_PAUSE_MS 5000
/* How long the final dump waits for pending disk writes. */
#define LAST_DUMP_MS 4000
#define EXPIRE_AGAIN_MS 2000

/* A command that is in the log but not yet committed. */
struct pending_write {
    struct raft_apply req;
    struct raft_process *proc;
    uint64_t number; /* 0: no caller waits for the result */
    struct kv_result result;
    struct node_id consumer; /* of a FRAME_REPORT; otherwise zero */
};

struct pending_read {
    struct list node;
    uint64_t number;
    enum frame_type type; /* FRAME_READ or FRAME_COMPARE */
    bool is_behind;       /* arrived after the barrier started */
    uint8_t content[];
};

/* A key that is deleted unless it is renewed. */
struct key_lease {
    struct raft_process *proc;
    struct timer *timer;
    uint64_t since_ms; /* when this member applied the last renewal */
    uint64_t ttl_ms;
    size_t key_len;
    uint8_t key[];
};

static void begin_leadership(struct raft_process *proc);
static void tick_after_message(struct raft_process *proc, bool is_heartbeat);

struct slice process_bytes(const void *at, size_t len)
{
    return (struct slice){at, len};
}

struct raft_process *process_of(struct raft_io *io)
{
    return ((struct raft *)io->data)->data;
}

/* ---- reports to the node --------------------------------------------------*/

static void send_frame(struct raft_process *proc, enum frame_type type,
                       struct slice head, struct slice content)
{
    /* Without this frame the node would wait forever. Exit, so that the node starts a new
     * process. */
    if (frames_send(proc->frames, type, head, content) != ERR_OK)
        process_fail(proc, PROCESS_FAILED, PROCESS_NO_MEMORY);
}

static size_t put_servers(const struct raft_configuration *c,
                          struct consensus_server *out)
{
    size_t len = 0;

    for (unsigned i = 0; i < c->n; i++) {
        struct consensus_server *s = &out[len];

        s->id = c->servers[i].id;
        s->role = (enum consensus_role)c->servers[i].role;
        len += node_id_reread(c->servers[i].address, &s->node);
    }
    return len;
}

static void send_state(struct raft_process *proc, const struct process_state *s)
{
    const struct raft_configuration *c = &proc->raft.configuration;
    struct consensus_server *servers = calloc(c->n + 1, sizeof *servers);
    struct process_state out = *s;

    if (servers == NULL)
        return;
    out.servers_len = put_servers(c, servers);
    send_frame(proc, FRAME_STATE, process_bytes(&out, sizeof out),
               process_bytes(servers, out.servers_len * sizeof *servers));
    free(servers);
}

static uint64_t extension_ms(const struct raft_process *proc)
{
    return min_u64(grace_ms(&proc->grace), proc->grace_limit_ms);
}

/* libraft forgets a leader only in an election, and a non-voter never starts an election. */
static bool is_leader_alive(const struct raft_process *proc, raft_id leader)
{
    uint64_t silent_ms = loop_now_ms(proc->loop) - proc->leader_seen_ms;

    return leader == proc->raft.id ||
           silent_ms < pacing_lost_ms(proc->raft.configuration.n) ||
           silent_ms < 3 * proc->cfg.election_ms + extension_ms(proc);
}

/* NULL if the server is not in the server list. */
static const struct raft_server *find_server(const struct raft *r, raft_id id)
{
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == id)
            return &r->configuration.servers[i];
    return NULL;
}

static bool is_voter(const struct raft *r, raft_id id)
{
    const struct raft_server *server = find_server(r, id);

    return server != NULL && server->role == RAFT_VOTER;
}

/* A process that cannot write snapshots has a log that grows forever. The process therefore runs
 * only while the cluster needs its vote. */
static bool has_lost_vote(const struct raft *r)
{
    return !is_voter(r, r->id) && r->configuration_uncommitted_index == 0;
}

/* A non-voter neither sends heartbeats nor starts elections, so it wakes up less often. */
static void adapt_timer(struct raft_process *proc)
{
    struct raft *r = &proc->raft;
    uint64_t ms = raft_state(r) != RAFT_FOLLOWER || is_voter(r, r->id)
                      ? proc->cfg.heartbeat_ms
                      : NON_VOTER_TIMER_MS;

    if (ms != proc->timer_ms)
        timer_start_repeat(proc->timer, ms);
    proc->timer_ms = ms;
}

/* Forget the servers that are no longer this node's followers. */
static void prune_pacings(struct raft_process *proc)
{
    const void *key;
    raft_id id;

    for (size_t it = 0; map_next(&proc->pacings, &it, &key) != NULL;) {
        memcpy(&id, key, sizeof id);
        if (raft_state(&proc->raft) != RAFT_LEADER ||
            find_server(&proc->raft, id) == NULL)
            free(map_remove(&proc->pacings, &id));
    }
}

/* This copies the keys. Only a leader changes the log, so the result lasts until there is one. */
static uint64_t tail_revision(struct raft_process *proc)
{
    uint64_t revision = proc->reported.tail_revision;
    struct kv *kv;

    if (revision != 0 || proc->old != NULL || list_is_empty(&proc->tail))
        return revision;
    kv = process_keys_with_tail(proc);
    revision = kv_revision(kv);
    kv_free(kv);
    return revision;
}

/* Send the state to the node if it has changed. */
static void report_state(struct raft_process *proc)
{
    struct raft *r = &proc->raft;
    struct process_state s = proc->reported;
    const char *address;
    raft_id leader;

    if (!proc->is_started)
        return;
    if (s.lacks_snapshots && has_lost_vote(r))
        process_fail(proc, PROCESS_INCAPABLE, PROCESS_NO_SNAPSHOTS);
    raft_leader(r, &leader, &address);
    s.term = r->current_term;
    s.log_term = max_u64(proc->tail_term, r->trail.snapshot.term);
    s.is_complete = proc->old == NULL;
    s.is_leader = raft_state(r) == RAFT_LEADER && leader == r->id;
    s.has_leader = leader != 0 && is_leader_alive(proc, leader) &&
                   node_id_reread(address, &s.leader);
    s.is_full = s.is_leader && proc->is_full;
    s.changes = r->configuration_committed_index +
                (r->configuration_uncommitted_index << 32);
    if (s.is_leader && !proc->reported.is_leader)
        begin_leadership(proc);
    if (s.term == proc->reported.term &&
        s.log_term == proc->reported.log_term &&
        s.is_complete == proc->reported.is_complete &&
        s.is_leader == proc->reported.is_leader &&
        s.is_full == proc->reported.is_full &&
        s.has_leader == proc->reported.has_leader &&
        s.changes == proc->reported.changes &&
        (!s.has_leader || node_id_equal(&s.leader, &proc->reported.leader)))
        return;
    if ((uint32_t)s.changes != (uint32_t)proc->reported.changes)
        process_count_list(proc);
    adapt_timer(proc);
    prune_pacings(proc);
    s.revision = kv_revision(proc->kv);
    s.tail_revision = s.has_leader ? 0 : tail_revision(proc);
    s.usage = kv_get_usage(proc->kv);
    proc->reported = s;
    send_state(proc, &s);
}

void process_fail(struct raft_process *proc, enum process_exit code,
                  const char *fmt, ...)
{
    char text[ERRMSG_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    (void)!frames_send(proc->frames, FRAME_FAILURE,
                       process_bytes(text, strlen(text)), (struct slice){0});
    (void)frames_flush(proc->frames);
    _exit((int)code);
}

void process_report_ahead(struct raft_process *proc)
{
    send_frame(proc, FRAME_AHEAD, (struct slice){0}, (struct slice){0});
}

void process_report_losses(struct raft_process *proc, enum err e)
{
    send_frame(proc, FRAME_LOSSES, process_bytes(&e, sizeof e),
               (struct slice){0});
}

static void on_log(enum log_level level, const char *subject,
                   const char *message, void *arg)
{
    struct raft_process *proc = arg;

    (void)!frames_send(proc->frames, FRAME_LOG,
                       process_bytes(&level, sizeof level),
                       process_bytes(message, strlen(message)));
}

/* ---- messages -------------------------------------------------------------
 *
 * By default, libraft opens its own connections. These functions replace its transport and send
 * every message through the node, which dials the members. */

struct process_peer_head {
    uint64_t id;
    struct node_id node;
};

/* Returns true if the message is dropped; see pacing.h. A server that is about to become a voter
 * receives every message. */
static bool drops_message(struct raft_process *proc,
                          const struct raft_message *m)
{
    const struct raft *r = &proc->raft;
    uint64_t now = loop_now_ms(proc->loop);
    struct pacing *p;

    if (m->type != RAFT_APPEND_ENTRIES)
        return false;
    p = map_get(&proc->pacings, &m->server_id);
    if (p == NULL) {
        p = calloc(1, sizeof *p);
        if (p == NULL || map_set(&proc->pacings, &m->server_id, p) != ERR_OK)
            process_fail(proc, PROCESS_FAILED, PROCESS_NO_MEMORY);
        pacing_require(p, raft_last_index(&proc->raft));
    }
    pacing_require(p, proc->urgent_index);
    p->last_command = proc->command_index;
    if (!pacing_allows(p, &m->append_entries, r->configuration.n, now) &&
        m->server_id != r->leader_state.promotee_id &&
        !is_voter(r, m->server_id))
        return true;
    pacing_note_sent(p, &m->append_entries, now);
    return false;
}

static int on_send(struct raft_io *io, struct raft_io_send *req,
                   const struct raft_message *sent, raft_io_send_cb cb)
{
    struct raft_process *proc = process_of(io);
    struct raft_message message = *sent, *m = &message;
    struct process_peer_head to = {.id = m->server_id};
    bool is_snapshot = m->type == RAFT_INSTALL_SNAPSHOT;

    /* libraft resends a snapshot repeatedly while the first copy is still in transit. */
    if (is_snapshot && map_get(&proc->snapshots, &to.id) != NULL)
        return RAFT_BUSY;
    if (is_snapshot &&
        !process_may_send_snapshot(proc, &m->install_snapshot.data))
        return RAFT_CORRUPT;
    /* If a newer snapshot was written while libraft read the file, libraft corrects the index but
     * not the term. The follower would then refuse all later entries. */
    if (is_snapshot)
        m->install_snapshot.last_term = proc->snapshot_term;
    proc->message.len = 0;
    if (!drops_message(proc, m) && frames_unsent(proc->frames) < UNSENT_MAX &&
        node_id_reread(m->server_address, &to.node) &&
        raft_put_message(&proc->message, m) == ERR_OK) {
        send_frame(proc, FRAME_SEND, process_bytes(&to, sizeof to),
                   process_bytes(proc->message.ptr, proc->message.len));
        assert(!is_snapshot || map_get(&proc->snapshots, &to.id) == NULL);
        if (is_snapshot)
            (void)!map_set(&proc->snapshots, &to.id, proc);
    }
    if (cb != NULL)
        cb(req, 0);
    return 0;
}

static void deliver_to_raft(struct raft_process *proc, struct raft_message *m)
{
    struct raft_append_entries *a = &m->append_entries;

    /* A repeated message that ends before the commit index would make libraft lower that index. */
    if (m->type == RAFT_APPEND_ENTRIES &&
        a->prev_log_index + a->n_entries < raft_commit_index(&proc->raft))
        a->leader_commit = 0;
    proc->receive(&proc->io, m);
}

/* libraft records a received server list under the index of the first new entry of the message. If
 * that index is wrong, the list never counts as committed: the member would write an outdated list
 * into its snapshots, and could not change the list as a leader. Deliver the message in parts that
 * each begin with a list. The last part stays in `m`. */
static void deliver_parts(struct raft_process *proc, struct raft_message *m)
{
    struct raft_append_entries *a = &m->append_entries;
    unsigned i = 1;

    /* libraft would append an entry again after a snapshot has replaced it. Such entries are
     * committed, so they match the leader's. */
    raft_skip_entries(a, proc->raft.trail.snapshot.index,
                      proc->raft.trail.snapshot.term);
    while (i < a->n_entries) {
        struct raft_message part = *m;

        if (a->entries[i].type != RAFT_CHANGE) {
            i++;
            continue;
        }
        if (raft_split_entries(a, i, &part.append_entries) != ERR_OK)
            process_fail(proc, PROCESS_FAILED, PROCESS_NO_MEMORY);
        deliver_to_raft(proc, &part);
        if (proc->raft.configuration_committed_index ==
            part.append_entries.prev_log_index + 1)
            process_count_list(proc);
        i = 1;
    }
}

static void note_result(struct raft_process *proc, const struct raft_message *m,
                        bool is_light)
{
    struct pacing *p = map_get(&proc->pacings, &m->server_id);

    process_note_capacity(proc, m);
    if (p == NULL)
        return;
    p->is_light = is_light;
    pacing_note_result(p, &m->append_entries_result, loop_now_ms(proc->loop));
}

static void on_catch_up(struct raft_process *proc, struct slice id)
{
    struct pacing *p = map_get(&proc->pacings, id.ptr);

    if (p != NULL)
        pacing_require(p, proc->applied);
}

/* libraft aborts if a rejection goes back on entries that its sender has acknowledged. A consumer
 * could thereby stop the leader. Returns false if the result must be dropped. */
static bool limit_rejection(struct raft_process *proc, struct raft_message *m)
{
    struct raft_append_entries_result *r = &m->append_entries_result;
    raft_index match;

    if (r->rejected == 0 || is_voter(&proc->raft, m->server_id) ||
        raft_state(&proc->raft) != RAFT_LEADER ||
        r->term != proc->raft.current_term ||
        raft_match_index(&proc->raft, m->server_id, &match) != 0)
        return true;
    if (r->last_log_index < match)
        r->last_log_index = match;
    return r->rejected > match;
}

static void on_receive(struct raft_process *proc, struct slice content,
                       bool is_light)
{
    struct process_peer_head from;
    char address[NODE_ID_HEX_SIZE];
    struct raft_message m;
    bool is_heartbeat;

    memcpy(&from, content.ptr, sizeof from);
    if (!proc->is_started ||
        raft_read_message(content.ptr + sizeof from, content.len - sizeof from,
                          &m) != ERR_OK)
        return;
    /* libraft crashes if it receives a snapshot while it is taking one. Drop the snapshot; the
     * leader sends it again. */
    if (m.type == RAFT_INSTALL_SNAPSHOT &&
        (proc->raft.legacy.snapshot_taking ||
         proc->raft.legacy.snapshot_install ||
         !process_may_store_snapshot(proc, &m.install_snapshot.data,
                                     &from.node))) {
        raft_clear_message(&m);
        return;
    }
    node_id_hex(&from.node, address);
    m.server_id = from.id;
    m.server_address = address;
    if (!process_accepts_message(proc, &m)) {
        raft_clear_message(&m);
        return;
    }
    is_heartbeat =
        m.type == RAFT_APPEND_ENTRIES || m.type == RAFT_APPEND_ENTRIES_RESULT;
    if (m.type == RAFT_APPEND_ENTRIES_RESULT)
        note_result(proc, &m, is_light);
    if (m.type == RAFT_APPEND_ENTRIES_RESULT && !limit_rejection(proc, &m))
        return;
    if (m.type == RAFT_APPEND_ENTRIES || m.type == RAFT_INSTALL_SNAPSHOT)
        proc->leader_seen_ms = loop_now_ms(proc->loop);
    if (m.type == RAFT_APPEND_ENTRIES)
        deliver_parts(proc, &m);
    deliver_to_raft(proc, &m);
    if (m.type == RAFT_APPEND_ENTRIES_RESULT)
        process_note_acknowledgement(proc, &m);
    if (is_heartbeat && is_voter(&proc->raft, from.id) &&
        is_voter(&proc->raft, proc->raft.id))
        grace_note_heartbeat(&proc->grace, proc->raft.current_term,
                             loop_now_ms(proc->loop));
    report_state(proc);
    tick_after_message(proc, m.type == RAFT_APPEND_ENTRIES &&
                                 m.append_entries.n_entries == 0);
}

/* Has libraft's election timeout expired, but not its extension (grace.h)? */
static bool is_in_grace(struct raft_process *proc)
{
    struct raft *r = &proc->raft;
    uint64_t silent_ms = proc->io.time(&proc->io) - r->election_timer_start;
    uint64_t timeout_ms = r->election_timeout, extra_ms = extension_ms(proc);
    const char *address;
    raft_id leader;

    if (raft_state(r) == RAFT_FOLLOWER)
        timeout_ms = r->follower_state.randomized_election_timeout;
    else if (raft_state(r) == RAFT_CANDIDATE)
        timeout_ms = r->candidate_state.randomized_election_timeout;
    raft_leader(r, &leader, &address);
    /* Slow voters need time to respond to a candidate, and a wider spread against split votes. */
    if (leader == 0)
        extra_ms = min_u64(extra_ms, grace_leaderless_ms(&proc->grace)) / 4 *
                   timeout_ms / r->election_timeout;
    return silent_ms >= timeout_ms && silent_ms < timeout_ms + extra_ms;
}

/* Make the leader send heartbeats on every tick. Otherwise libraft would skip a heartbeat shortly
 * after another message, and would mistake the resulting silence for a broken link. That mistake
 * would delay the next write until the following heartbeat. */
static void tick_raft(struct raft_process *proc)
{
    if (is_voter(&proc->raft, proc->raft.id))
        grace_note_tick(&proc->grace, loop_now_ms(proc->loop));
    else
        proc->grace = (struct grace){0};
    if (is_in_grace(proc)) {
        if (raft_state(&proc->raft) != RAFT_LEADER)
            return;
        proc->raft.election_timeout += (unsigned)extension_ms(proc);
    }
    raft_set_heartbeat_timeout(&proc->raft, 1);
    proc->tick(&proc->io);
    proc->raft.election_timeout = (unsigned)proc->cfg.election_ms;
    raft_set_heartbeat_timeout(&proc->raft, (unsigned)proc->cfg.heartbeat_ms);
    report_state(proc);
}

/* Intercept the callbacks that libraft registers, so that tick_raft() and on_receive() can wrap
 * them. on_timer() replaces libraft's timer, whose interval cannot change. */
static int on_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick,
                    raft_io_recv_cb receive)
{
    struct raft_process *proc = process_of(io);

    proc->tick = tick;
    proc->receive = receive;
    return proc->start(io, UINT_MAX, NULL, receive);
}

static int transport_init(struct raft_uv_transport *t, raft_id id,
                          const char *address)
{
    return 0;
}

static int transport_listen(struct raft_uv_transport *t, raft_uv_accept_cb cb)
{
    return 0;
}

/* Never called, because on_send() has replaced its only caller. */
static int transport_connect(struct raft_uv_transport *t,
                             struct raft_uv_connect *req, raft_id id,
                             const char *address, raft_uv_connect_cb cb)
{
    return RAFT_NOCONNECTION;
}

static void transport_close(struct raft_uv_transport *t,
                            raft_uv_transport_close_cb cb)
{
    cb(t);
}

static void send_result(struct raft_process *proc,
                        const struct consensus_result *r, struct slice entries)
{
    if (r->number != 0)
        send_frame(proc, FRAME_RESULT, process_bytes(r, sizeof *r), entries);
}

static void send_status(struct raft_process *proc, uint64_t number,
                        enum err status)
{
    struct consensus_result r = {.number = number, .status = status};

    send_result(proc, &r, (struct slice){0});
}

static void import_old_keys(struct raft_process *proc);
static bool propose_command(struct raft_process *proc,
                            const struct kv_command *c);

/* ---- leases ---------------------------------------------------------------*/

/* The timer of a follower stays stopped until begin_leadership() or a renewal. */
static void expire_lease(struct timer *t, void *arg)
{
    const struct key_lease *l = arg;
    struct raft_process *proc = l->proc;
    const struct kv_entry *e =
        kv_get(proc->kv, process_bytes(l->key, l->key_len));
    /* The loop's clock lags after long work, so the timer can be early. */
    uint64_t left_ms = sub_or_zero(l->since_ms + l->ttl_ms, clock_mono_ms());

    if (e == NULL || !proc->reported.is_leader)
        return;
    timer_start(t, left_ms > 0 ? left_ms : EXPIRE_AGAIN_MS);
    if (left_ms == 0 && raft_state(&proc->raft) == RAFT_LEADER)
        (void)propose_command(proc,
                              &(struct kv_command){.kind = KV_EXPIRE,
                                                   .key = e->key,
                                                   .condition = KV_REVISION,
                                                   .revision = e->revision,
                                                   .renewals = e->renewals});
}

static void restart_lease(struct key_lease *l)
{
    l->since_ms = clock_mono_ms();
    timer_start(l->timer, l->ttl_ms);
}

static void free_lease(struct key_lease *l)
{
    if (l != NULL)
        timer_free(l->timer);
    free(l);
}

/* Each change of a key ends its lease. A new value with a ttl gets a new one. */
static void replace_lease(struct raft_process *proc, const struct kv_entry *e,
                          bool is_deleted)
{
    struct key_lease *l;

    free_lease(map_remove(&proc->leases, &e->created));
    if (is_deleted || e->ttl_ms == 0)
        return;
    l = calloc(1, sizeof *l + e->key.len);
    if (l == NULL ||
        timer_new(proc->loop, expire_lease, l, &l->timer) != ERR_OK ||
        map_set(&proc->leases, &e->created, l) != ERR_OK)
        process_fail(proc, PROCESS_FAILED, PROCESS_NO_MEMORY);
    l->proc = proc;
    l->ttl_ms = e->ttl_ms;
    l->key_len = e->key.len;
    memcpy(l->key, e->key.ptr, e->key.len);
    restart_lease(l);
}

static void renew_lease(struct raft_process *proc, struct slice key)
{
    const struct kv_entry *e = kv_get(proc->kv, key);
    struct key_lease *l =
        e != NULL ? map_get(&proc->leases, &e->created) : NULL;

    if (l != NULL)
        restart_lease(l);
}

/* Only the leader expires leases. A new leader does not know when the leases were last renewed, so
 * it restarts each lease with its full ttl. */
static void begin_leadership(struct raft_process *proc)
{
    struct key_lease *l;

    for (size_t it = 0; (l = map_next(&proc->leases, &it, NULL)) != NULL;)
        restart_lease(l);
    import_old_keys(proc);
}

/* ---- writes ---------------------------------------------------------------*/

static void on_written(struct raft_apply *req, int status, void *result)
{
    struct pending_write *w = LIST_ENTRY(req, struct pending_write, req);
    struct raft_process *proc = w->proc;
    struct consensus_result r = {.number = w->number,
                                 .status = status == 0 ? w->result.status
                                                       : ERR_TIMEOUT,
                                 .key_revision = w->result.revision,
                                 .entries = w->result.detail};
    uint64_t index = req->index;

    if (w->number == 0 && r.status == ERR_TOO_LARGE)
        log_error(LOG_CLUSTER,
                  "the recovery has dropped a key, because the keys "
                  "exceed their limits");
    send_result(proc, &r, (struct slice){0});
    map_remove(&proc->writes, &index);
    free(w);
    import_old_keys(proc);
}

static enum err status_of(int rc)
{
    if (rc == RAFT_NOTLEADER)
        return ERR_UNREACHABLE;
    return rc == RAFT_NOSPACE ? ERR_NO_SPACE : ERR_BUSY;
}

/* If this returns ERR_OK, on_written() is called later. */
static enum err append_command(struct raft_process *proc, uint64_t number,
                               struct slice command, bool is_urgent)
{
    struct raft_buffer buf = {.len = command.len};
    struct pending_write *w = NULL;
    uint64_t index = raft_last_index(&proc->raft) + 1;
    int rc = RAFT_NOMEM;

    if (proc->writes.len < PROCESS_MAX_WRITES)
        w = calloc(1, sizeof *w);
    if (w != NULL && map_set(&proc->writes, &index, w) == ERR_OK)
        buf.base = raft_malloc(command.len);
    if (buf.base != NULL) {
        memcpy(buf.base, command.ptr, command.len);
        w->proc = proc;
        w->number = number;
        proc->command_index = index;
        if (is_urgent)
            proc->urgent_index = index;
        rc = raft_apply(&proc->raft, &w->req, &buf, 1, on_written);
    }
    if (rc == 0)
        return ERR_OK;
    raft_free(buf.base);
    if (w != NULL)
        (void)map_remove(&proc->writes, &index);
    free(w);
    return status_of(rc);
}

static void handle_write(struct raft_process *proc, uint64_t number,
                         struct slice command, bool is_urgent)
{

    enum err status = ERR_UNREACHABLE;
    struct kv_command c;

    /* An unreadable command in the log would stop every member: see process_apply(). libraft
     * refuses an unpadded one only after it has freed the buffer and advanced its log. */
    if (command.len % 8 != 0 ||
        kv_read_command(command.ptr, command.len, &c) != ERR_OK) {
        send_status(proc, number, ERR_PARSE);
        return;
    }
    if (proc->old != NULL)
        status = ERR_BUSY;
    else if (proc->is_started && raft_state(&proc->raft) == RAFT_LEADER)
        status = process_check_space(proc);
    if (status == ERR_OK)
        status = append_command(proc, number, command, is_urgent);
    if (status != ERR_OK)
        send_status(proc, number, status);
}

/* The quota is checked against the applied keys, so each consumer may have one pending report. */
static bool has_pending_report(const struct raft_process *proc,
                               const struct node_id *consumer)
{
    const struct pending_write *w;

    for (size_t it = 0; (w = map_next(&proc->writes, &it, NULL)) != NULL;)
        if (node_id_equal(&w->consumer, consumer))
            return true;
    return false;
}

static void handle_report(struct raft_process *proc, uint64_t number,
                          struct slice command)
{
    uint64_t index = raft_last_index(&proc->raft) + 1;
    struct pending_write *w;
    struct node_id consumer;
    struct kv_command c;
    enum err status = kv_read_command(command.ptr, command.len, &c);

    assert(status == ERR_OK); /* the node has encoded the command */
    consumer = consumer_of_report(c.key);
    status = has_pending_report(proc, &consumer)
                 ? ERR_BUSY
                 : consumer_check_quota(proc->kv, &c);
    /* A new leader may not have applied the configuration's record yet. */
    if (status == ERR_NOT_FOUND && raft_last_applied(&proc->raft) + 1 < index)
        status = ERR_BUSY;
    if (status != ERR_OK) {
        send_status(proc, number, status);
        return;
    }
    handle_write(proc, number, command, false);
    w = map_get(&proc->writes, &index);
    if (w != NULL)
        w->consumer = consumer;
}

/* Append a command that the process itself has generated. Returns false if the caller must try
 * again later. */
static bool propose_command(struct raft_process *proc,
                            const struct kv_command *c)
{
    bool is_taken = false;
    struct buf out;

    buf_init(&out, KV_COMMAND_MAX);
    if (kv_put_command(&out, c) == ERR_OK)
        is_taken = append_command(proc, 0, process_bytes(out.ptr, out.len),
                                  true) == ERR_OK;
    buf_clear(&out);
    return is_taken;
}

/* See losses.h. */
static bool propose_record(struct raft_process *proc)
{
    char key[sizeof LOSSES_RECORD_PREFIX + 20], value[24];

    snprintf(key, sizeof key, LOSSES_RECORD_PREFIX "%" PRIu64, proc->cfg.id);
    snprintf(value, sizeof value, "%" PRIu64, kv_revision(proc->old));
    return propose_command(
        proc, &(struct kv_command){.kind = KV_PUT,
                                   .has_reserve = true,
                                   .key = slice_of_string(key),
                                   .value = slice_of_string(value)});
}

/* After a recovery, the first leader copies the old keys into the new log. The number of pending
 * writes is limited, so each completed write calls this function again. */
static void import_old_keys(struct raft_process *proc)
{
    if (proc->old == NULL || !proc->is_started ||
        raft_state(&proc->raft) != RAFT_LEADER)
        return;
    if (proc->old_next == 0 &&
        propose_command(
            proc,
            &(struct kv_command){
                .kind = KV_BEGIN,
                .revision = max_u64(kv_revision(proc->old) + KV_REVISIONS_LOST,
                                    proc->cfg.first_revision)}))
        proc->old_next = 1;
    while (proc->old_next > 0) {
        const struct kv_entry *e = kv_at(proc->old, proc->old_next - 1);
        struct kv_command c = {.kind = KV_LOAD, .has_reserve = true};

        if (proc->old_next - 1 == kv_len(proc->old)) {
            if (!propose_record(proc))
                return;
            proc->old_next++;
        }
        if (e == NULL && proc->writes.len > 0)
            return;
        if (e == NULL) {
            kv_free(proc->old);
            proc->old = NULL;
            proc->old_next = 0;
            report_state(proc);
            return;
        }
        c.key = e->key;
        c.value = e->value;
        c.revision = e->revision;
        c.ttl_ms = e->ttl_ms;
        if (!propose_command(proc, &c))
            return;
        proc->old_next++;
    }
}

/* Adapt the number of retained log entries to the mean entry size, to limit the log's size in
 * bytes. */
static void limit_log(struct raft_process *proc, size_t len)
{
    size_t mean, max;

    proc->log_bytes += len;
    if (++proc->log_entries < PROCESS_LOG_ENTRIES_MIN)
        return;
    mean = proc->log_bytes / proc->log_entries + 64;
    max = LOG_BYTES_MAX / 2 / mean;
    max = max > LOG_ENTRIES_MAX           ? LOG_ENTRIES_MAX
          : max < PROCESS_LOG_ENTRIES_MIN ? PROCESS_LOG_ENTRIES_MIN
                                          : max;
    process_limit_log(proc, (unsigned)max);
    proc->log_bytes /= 2;
    proc->log_entries /= 2;
}

static void on_changed(const struct kv_entry *e, bool is_deleted,
                       uint64_t revision, void *arg)
{
    struct raft_process *proc = arg;
    struct consensus_change c = {.revision = revision,
                                 .is_deleted = is_deleted,
                                 .pending = kv_pending_changes(proc->kv),
                                 .usage = kv_get_usage(proc->kv),
                                 .created = e->created,
                                 .ttl_ms = e->ttl_ms,
                                 .key_len = e->key.len,
                                 .value_len = is_deleted ? 0 : e->value.len};

    replace_lease(proc, e, is_deleted);
    /* The value directly follows the key in memory: see struct kv_item. */
    send_frame(proc, FRAME_CHANGE, process_bytes(&c, sizeof c),
               process_bytes(e->key.ptr, c.key_len + c.value_len));
}

static void report_reset(struct raft_process *proc)
{
    struct consensus_change c = {.is_reset = true,
                                 .revision = kv_revision(proc->kv),
                                 .usage = kv_get_usage(proc->kv)};

    send_frame(proc, FRAME_CHANGE, process_bytes(&c, sizeof c),
               (struct slice){0});
}

void process_apply(struct raft_process *proc, uint64_t index,
                   struct slice command)
{
    struct pending_write *w = map_get(&proc->writes, &index);
    struct kv_result result;
    struct kv_command c = {0};

    limit_log(proc, command.len);
    /* The file "state" or a snapshot already includes this entry. */
    if (index <= proc->applied)
        return;
    /* Skipping a command that other members apply would make this member's keys diverge. */
    if (kv_read_command(command.ptr, command.len, &c) != ERR_OK &&
        kv_is_of_later_version(command))
        process_fail(proc, PROCESS_INCAPABLE,
                     "entry %" PRIu64
                     " of the Raft log has a command that this version of Firn "
                     "does not know; upgrade this node",
                     index);
    if (kv_apply(proc->kv, command.ptr, command.len, on_changed, proc,
                 &result) != ERR_OK)
        process_fail(proc, PROCESS_FAILED, PROCESS_NO_MEMORY);
    proc->applied = index;
    if (result.status != ERR_PARSE)
        dump_note_command(&proc->dump, command);
    lineage_add(&proc->lineage,
                (struct lineage_state){index,
                                       kv_fingerprint(command.ptr, command.len),
                                       kv_digest(proc->kv)});
    process_trim_tail(proc);
    if (w != NULL)
        w->result = result;
    if (result.status != ERR_OK)
        return;
    if (c.kind == KV_RENEW)
        renew_lease(proc, c.key);
    else if (c.kind == KV_BEGIN)
        report_reset(proc);
}

/* ---- reads ----------------------------------------------------------------*/

/* Encode an entry for consensus_next_entry(), which may run on another node. */
static enum err put_entry(struct buf *out, const struct kv_entry *x)
{
    const uint64_t head[] = {x->created, x->revision, x->ttl_ms, x->key.len,
                             x->value.len};
    size_t begin = out->len;
    enum err e = ERR_OK;

    for (size_t i = 0; i < sizeof head / sizeof *head && e == ERR_OK; i++)
        e = buf_add_varint(out, head[i]);
    if (e == ERR_OK)
        e = buf_add(out, x->key.ptr, x->key.len + x->value.len);
    if (e != ERR_OK)
        out->len = begin;
    return e;
}

static void put_list(const struct raft_process *proc,
                     const struct consensus_query *r, struct slice prefix,
                     struct slice after, struct buf *out,
                     struct consensus_result *result)
{
    const struct kv_entry *e = NULL;

    if (after.len == 0 && prefix.len > 0)
        e = kv_get(proc->kv, prefix);
    if (e == NULL)
        e = kv_next(proc->kv, after.len > 0 ? after : prefix);
    for (; e != NULL && slice_has_prefix(e->key, prefix);
         e = kv_next(proc->kv, e->key))
        if (result->entries >= r->limit || put_entry(out, e) != ERR_OK) {
            result->has_more = true;
            return;
        } else {
            result->entries++;
        }
}

static void serve_read(struct raft_process *proc, uint64_t number,
                       const uint8_t *content)
{
    struct consensus_result result = {.number = number,
                                      .revision = kv_revision(proc->kv)};
    const struct kv_entry *e;
    struct consensus_query r;
    struct slice key, after;
    struct buf out;

    memcpy(&r, content, sizeof r);
    key = process_bytes(content + sizeof r, r.key_len);
    after = process_bytes(key.ptr + key.len, r.after_len);
    buf_init(&out, LIST_BYTES_MAX);
    if (r.is_list) {
        put_list(proc, &r, key, after, &out, &result);
    } else {
        e = kv_get(proc->kv, key);
        if (e != NULL && put_entry(&out, e) == ERR_OK)
            result.entries = 1;
    }
    send_result(proc, &result, process_bytes(out.ptr, out.len));
    buf_clear(&out);
}

static void serve_latest(struct raft_process *proc, uint64_t number)
{
    struct consensus_result result = {.number = number,
                                      .revision = kv_revision(proc->kv)};
    struct kv_entry latest[2 * PROCESS_LATEST_KEYS];
    size_t len = process_find_latest(proc, true, latest);
    struct buf out;

    len += process_find_latest(proc, false, latest + len);
    buf_init(&out, LIST_BYTES_MAX);
    for (size_t i = 0; i < len; i++)
        result.entries += put_entry(&out, &latest[i]) == ERR_OK;
    send_result(proc, &result, process_bytes(out.ptr, out.len));
    buf_clear(&out);
}

static void serve_position(struct raft_process *proc, uint64_t number)
{
    struct lineage_position p = process_position(proc);

    send_result(proc, &(struct consensus_result){.number = number},
                process_bytes(&p, sizeof p));
}

static enum lineage_verdict judge_position(struct raft_process *proc,
                                           const uint8_t *content)
{
    struct lineage_position p;

    memcpy(&p, content, sizeof p);
    if (p.read_revision > kv_revision(proc->kv))
        return LINEAGE_AHEAD;
    return lineage_judge(&proc->lineage, process_position(proc).log_index, &p);
}

static void send_verdict(struct raft_process *proc, uint64_t number,
                         enum lineage_verdict verdict)
{
    struct consensus_result r = {.number = number, .key_revision = verdict};

    send_result(proc, &r, (struct slice){0});
}

static void start_barrier(struct raft_process *proc);

/* Called once the process has applied every entry that was committed before the barrier
 * started. */
static void on_barrier(struct raft_barrier *req, int status)
{
    struct raft_process *proc = req->data;

    proc->has_barrier = false;
    LIST_FOREACH (it, tmp, &proc->reads) {
        struct pending_read *w = LIST_ENTRY(it, struct pending_read, node);

        /* Reads that arrived later wait for the next barrier. */
        if (w->is_behind) {
            w->is_behind = false;
            continue;
        }
        if (status == 0 && w->type == FRAME_COMPARE)
            send_verdict(proc, w->number, judge_position(proc, w->content));
        else if (status == 0)
            serve_read(proc, w->number, w->content);
        else
            send_status(proc, w->number, ERR_UNREACHABLE);
        list_remove(&w->node);
        proc->reads_len--;
        free(w);
    }
    if (!list_is_empty(&proc->reads))
        start_barrier(proc);
}

static void start_barrier(struct raft_process *proc)
{
    proc->barrier.data = proc;
    proc->has_barrier = true;
    if (raft_state(&proc->raft) != RAFT_LEADER ||
        raft_barrier(&proc->raft, &proc->barrier, on_barrier) != 0)
        on_barrier(&proc->barrier, RAFT_NOTLEADER);
}

void process_barrier(struct raft_process *proc)
{
    if (!proc->has_barrier)
        start_barrier(proc);
}

static void await_barrier(struct raft_process *proc, enum frame_type type,
                          uint64_t number, struct slice content)
{
    struct pending_read *w = NULL;

    if (!proc->is_started || raft_state(&proc->raft) != RAFT_LEADER) {
        send_status(proc, number, ERR_UNREACHABLE);
        return;
    }
    /* The keys are incomplete while a recovery imports them. */
    if (proc->reads_len < PROCESS_MAX_READS && proc->old == NULL)
        w = malloc(sizeof *w + content.len);
    if (w == NULL) {
        send_status(proc, number, ERR_BUSY);
        return;
    }
    *w = (struct pending_read){
        .number = number, .type = type, .is_behind = proc->has_barrier};
    memcpy(w->content, content.ptr, content.len);
    list_push_back(&proc->reads, &w->node);
    proc->reads_len++;
    process_barrier(proc);
}

static void handle_read(struct raft_process *proc, uint64_t number,
                        struct slice content)
{
    struct consensus_query r;

    memcpy(&r, content.ptr, sizeof r);
    if (r.is_strong)
        await_barrier(proc, FRAME_READ, number, content);
    else
        serve_read(proc, number, content.ptr);
}

/* A new or deposed leader may only be behind. Agreement needs no barrier, so an idle log stays idle. */
static void handle_comparison(struct raft_process *proc, uint64_t number,
                              struct slice content)
{
    enum lineage_verdict verdict = judge_position(proc, content.ptr);

    if (verdict > LINEAGE_UNKNOWN)
        await_barrier(proc, FRAME_COMPARE, number, content);
    else
        send_verdict(proc, number, verdict);
}

/* ---- saved state: snapshots (snapshot.h) and the file "state" (dump.h) -----*/

enum err process_save(const struct raft_process *proc, struct buf *out)
{
    enum err e = buf_add_u64le(out, proc->applied);

    return e == ERR_OK ? kv_save(proc->kv, out) : e;
}

/* Rebuild the leases from the keys, each with its full ttl. */
static void rebuild_leases(struct raft_process *proc)
{
    const struct kv_entry *e;
    struct key_lease *l;

    for (size_t it = 0; (l = map_next(&proc->leases, &it, NULL)) != NULL;)
        free_lease(l);
    map_clear(&proc->leases);
    for (size_t i = 0; (e = kv_at(proc->kv, i)) != NULL; i++)
        replace_lease(proc, e, false);
}

static void note_replaced_keys(struct raft_process *proc, uint64_t applied)
{
    proc->applied = applied;
    dump_request_rewrite(&proc->dump);
    process_restart_lineage(proc);
    process_trim_tail(proc);
    rebuild_leases(proc);
    report_reset(proc);
}

enum err process_restore(struct raft_process *proc, struct slice bytes)
{
    struct cursor in;
    uint64_t applied;
    enum err e;

    cursor_init(&in, bytes.ptr, bytes.len);
    if (!cursor_u64le(&in, &applied))
        return ERR_CORRUPT;
    if (applied <= proc->applied)
        return ERR_OK;
    e = kv_restore(proc->kv, in.ptr, cursor_left(&in));
    if (e == ERR_OK)
        note_replaced_keys(proc, applied);
    return e;
}

static void state_path(const struct raft_process *proc,
                       char out[static PATH_MAX + 8])
{
    snprintf(out, PATH_MAX + 8, "%s/state", proc->cfg.dir);
}

uint64_t process_read_revision(const char *path)
{
    struct dump_position at;

    return dump_read(path, NULL, &at) == ERR_OK ? at.revision : 0;
}

/* Load the file "state". A missing or damaged file is ignored. */
static enum err load_saved_keys(struct raft_process *proc)
{
    char path[PATH_MAX + 8];
    struct dump_position at;
    struct kv *kv;
    enum err e;

    state_path(proc, path);
    e = dump_read(path, &kv, &at);
    if (e != ERR_OK)
        return e;
    /* After a recovery, the revision must jump even without keys. */
    if (proc->cfg.is_first && (at.bytes > 0 || proc->cfg.first_revision > 0)) {
        proc->old = kv;
    } else if (at.index > 0) {
        kv_free(proc->kv);
        proc->kv = kv;
        note_replaced_keys(proc, at.index);
    } else {
        kv_free(kv);
    }
    return ERR_OK;
}

/* Runs on a worker thread, because the disk may be slow. */
static void write_dump(struct work *w)
{
    struct raft_process *proc = LIST_ENTRY(w, struct raft_process, dump_work);
    char path[PATH_MAX + 8];

    state_path(proc, path);
    proc->dump_status = dump_write(&proc->dump, path);
}

static void on_dumped(struct work *w)
{
    struct raft_process *proc = LIST_ENTRY(w, struct raft_process, dump_work);

    proc->is_dumping = false;
    dump_finish(&proc->dump, proc->dump_status);
    if (proc->dump_status != ERR_OK)
        proc->dumped = 0;
}

/* The file "state" must not be ahead of the local log, because entries that are not yet on this
 * disk can be lost in a crash. */
static bool is_disk_behind(const struct raft_process *proc)
{
    return proc->is_dumping || proc->raft.last_stored < proc->applied;
}

/* With `is_forced`, the file is written even if it has the current keys. */
static bool prepare_dump(struct raft_process *proc, bool is_forced)
{
    if ((proc->applied == proc->dumped && !is_forced) || proc->old != NULL ||
        is_disk_behind(proc) ||
        dump_prepare(&proc->dump, proc->kv, proc->applied, clock_mono_ms()) !=
            ERR_OK)
        return false;
    proc->dumped = proc->applied;
    proc->dumped_ms = clock_mono_ms();
    return true;
}

/* The empty file "unsaved" exists while the log may have acknowledged writes that the file "state"
 * lacks. store/backup.c cannot read the log, and warns if it finds that file. A failure affects only
 * the warning. */
static void mark_unsaved(const struct raft_process *proc, bool is_unsaved)
{
    char path[PATH_MAX + 16];
    int fd;

    snprintf(path, sizeof path, "%s/unsaved", proc->cfg.dir);
    if (!is_unsaved)
        (void)unlink(path);
    else if ((fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) >= 0)
        close(fd);
}

/* Only a leader that has applied an entry of its term knows that its tail is unacknowledged. */
static bool has_unsaved_writes(struct raft_process *proc)
{
    struct raft *r = &proc->raft;
    char path[PATH_MAX + 8];

    if (!list_is_empty(&proc->tail) &&
        (raft_state(r) != RAFT_LEADER ||
         process_term_of(proc, raft_last_applied(r)) != r->current_term))
        return true;
    state_path(proc, path);
    return process_read_revision(path) < kv_revision(proc->kv);
}

static void dump_now(struct raft_process *proc)
{
    if (!prepare_dump(proc, false))
        return;
    write_dump(&proc->dump_work);
    on_dumped(&proc->dump_work);
}

/* Write the file "state" after the loop has stopped. This function runs the loop again while disk
 * writes are pending. */
static void dump_before_exit(struct raft_process *proc)
{
    uint64_t until_ms = clock_mono_ms() + LAST_DUMP_MS;

    while (is_disk_behind(proc) && clock_mono_ms() < until_ms)
        loop_run_once(proc->loop, PROCESS_TIMER_MS);
    dump_now(proc);
    mark_unsaved(proc, has_unsaved_writes(proc));
}

/* Without keys, or during an import, a recovery uses the saved keys of the earlier log. */
static void save_for_recovery(struct raft_process *proc)
{
    struct kv *kv = process_keys_with_tail(proc);
    char path[PATH_MAX + 16];
    struct dump_writer dump;
    enum err e;

    snprintf(path, sizeof path, "%s/" PROCESS_RECOVERY_FILE, proc->cfg.dir);
    dump_init(&dump);
    e = dump_prepare(&dump, kv, raft_last_index(&proc->raft), clock_mono_ms());
    if (e == ERR_OK && proc->old == NULL && kv_revision(kv) > 0)
        e = dump_write(&dump, path);
    /* The node would delete the log next. */
    if (e == ERR_NO_SPACE && proc->is_discarding) {
        process_delete_log(proc);
        e = dump_write(&dump, path);
    }
    if (e != ERR_OK)
        process_fail(proc, PROCESS_FAILED, "Raft cannot write %s: %s", path,
                     err_text(e));
    dump_clear(&dump);
    kv_free(kv);
}

/* ---- the timer ------------------------------------------------------------*/

static void resume_timer(struct raft_process *proc)
{
    if (proc->is_timer_postponed)
        timer_start_repeat(proc->timer, proc->timer_ms);
    proc->is_timer_postponed = false;
}

static void on_timer(struct timer *t, void *arg)
{
    struct raft_process *proc = arg;
    uint64_t now = clock_mono_ms();

    if (!proc->is_started)
        return;
    resume_timer(proc);
    tick_raft(proc);
    (void)process_check_space(proc);
    process_rehash_keys(proc, now);
    process_list_losses(proc, now);
    if (now - proc->trimmed_ms >= HEAP_TRIM_MS) {
        proc->trimmed_ms = now;
        heap_trim();
    }
    /* libraft takes a snapshot only after a new entry. */
    if (proc->wants_snapshot && !proc->raft.legacy.snapshot_taking)
        process_barrier(proc);
    if (now - proc->dumped_ms >= DUMP_PAUSE_MS &&
        prepare_dump(proc, dump_is_expired(&proc->dump, now))) {
        proc->is_dumping = true;
        proc->dump_work.run = write_dump;
        proc->dump_work.done = on_dumped;
        workers_submit(proc->workers, &proc->dump_work);
    }
}

static bool is_idle_non_voter(struct raft_process *proc)
{
    struct raft *r = &proc->raft;

    return raft_state(r) == RAFT_FOLLOWER && !is_voter(r, r->id) &&
           proc->applied == proc->dumped &&
           raft_last_applied(r) == raft_last_index(r);
}

/* An idle non-voter does its periodic work when a heartbeat has woken it. Its timer then fires only
 * if the next heartbeat is late. */
static void tick_after_message(struct raft_process *proc, bool is_heartbeat)
{
    if (!is_heartbeat || !is_idle_non_voter(proc)) {
        resume_timer(proc);
        return;
    }
    on_timer(proc->timer, proc);
    timer_start(proc->timer, pacing_rest_ms(proc->raft.configuration.n) +
                                 NON_VOTER_TIMER_MS / 2);
    proc->is_timer_postponed = true;
}

/* ---- the state machine ----------------------------------------------------*/

static int on_apply(struct raft_fsm *fsm, const struct raft_buffer *buf,
                    void **result)
{
    struct raft_process *proc = fsm->data;
    uint64_t index = raft_last_applied(&proc->raft) + 1;

    *result = NULL;
    process_apply(proc, index, process_bytes(buf->base, buf->len));
    process_note_commit(proc);
    return 0;
}

/* ---- start ----------------------------------------------------------------*/

static enum err lock_dir(struct raft_process *proc)
{
    char path[PATH_MAX + 8];

    snprintf(path, sizeof path, "%s/lock", proc->cfg.dir);
    proc->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (proc->lock < 0)
        return err_from_errno(errno);
    /* If the node was just killed, its previous Raft process may still hold the lock. */
    for (int i = 0; i < LOCK_TRIES; i++) {
        if (flock(proc->lock, LOCK_EX | LOCK_NB) == 0)
            return ERR_OK;
        usleep(LOCK_PAUSE_US);
    }
    return ERR_BUSY;
}

static int begin_log(struct raft_process *proc, const char *address)
{
    struct raft_configuration c;
    int rc;

    raft_configuration_init(&c);
    rc = raft_configuration_add(&c, proc->cfg.id, address, RAFT_VOTER);
    if (rc == 0)
        rc = raft_bootstrap(&proc->raft, &c);
    raft_configuration_close(&c);
    /* The log already exists if the node was killed before it could record the bootstrap. */
    return rc == RAFT_CANTBOOTSTRAP ? 0 : rc;
}

static int start_raft(struct raft_process *proc)
{
    struct raft *r = &proc->raft;
    char address[NODE_ID_HEX_SIZE];
    int rc;

    proc->transport = (struct raft_uv_transport){.version = 1,
                                                 .init = transport_init,
                                                 .listen = transport_listen,
                                                 .connect = transport_connect,
                                                 .close = transport_close};
    proc->fsm =
        (struct raft_fsm){.version = 1, .data = proc, .apply = on_apply};
    node_id_hex(&proc->cfg.node, address);
    rc = raft_uv_init(&proc->io, loop_uv(proc->loop), proc->cfg.dir,
                      &proc->transport);
    if (rc != 0)
        return rc;
    raft_uv_set_segment_size(&proc->io, PROCESS_SEGMENT_BYTES);
    raft_uv_set_disk_retry(&proc->io, DISK_RETRY_MS);
    process_guard_snapshots(proc);
    process_guard_metadata(proc);
    process_guard_log(proc);
    process_track_tail(proc);
    proc->start = proc->io.start;
    proc->io.start = on_start;
    proc->io.send = on_send;
    rc = raft_init(r, &proc->io, &proc->fsm, proc->cfg.id, address);
    if (rc != 0)
        return rc;
    r->data = proc;
    raft_set_election_timeout(r, (unsigned)proc->cfg.election_ms);
    raft_set_heartbeat_timeout(r, (unsigned)proc->cfg.heartbeat_ms);
    raft_set_install_snapshot_timeout(r, SNAPSHOT_MS);
    process_limit_log(proc, LOG_ENTRIES_MAX);
    raft_set_max_inflight_entries(r, RAFT_MAX_ENTRIES / 4);
    raft_set_pre_vote(r, true);
    /* Disable libraft's free-space threshold, because the threshold would also make reads fail.
     * process_check_space() checks the space instead. */
    raft_set_capacity_threshold(r, 0);
    if (proc->cfg.is_first)
        rc = begin_log(proc, address);
    return rc == 0 ? raft_start(r) : rc;
}

/* The log contains every applied entry unless the disk has lost data. A member that has lost
 * acknowledged entries must not vote under the same id. */
static bool has_complete_log(const struct raft_process *proc)
{
    return raft_last_index((struct raft *)&proc->raft) >= proc->applied;
}

static void on_open(struct raft_process *proc, struct slice content)
{
    enum err e;
    int rc;

    memcpy(&proc->cfg, content.ptr, sizeof proc->cfg);
    process_restart_lineage(proc);
    e = lock_dir(proc);
    if (e == ERR_OK)
        e = load_saved_keys(proc);
    if (e != ERR_OK)
        process_fail(proc,
                     e == ERR_NO_SPACE ? PROCESS_DISK_FULL : PROCESS_FAILED,
                     "Raft cannot open %s: %s", proc->cfg.dir, err_text(e));
    mark_unsaved(proc, true);
    process_probe_disk(proc);
    rc = start_raft(proc);
    if (rc != 0)
        process_fail_start(proc, rc);
    if (!has_complete_log(proc))
        process_fail(
            proc, PROCESS_LOST_LOG,
            "its Raft log is damaged: the log ends at entry %llu, but %" PRIu64
            " entries were applied",
            raft_last_index(&proc->raft), proc->applied);
    proc->had_space_ms = loop_now_ms(proc->loop);
    proc->is_started = true;
    proc->reported.last_index = raft_last_index(&proc->raft);
    proc->reported.changes = UINT64_MAX;
    report_state(proc);
}

/* ---- changes to the server list -------------------------------------------*/

static void finish_change(struct raft_change *req, int status)
{
    struct raft_process *proc = req->data;

    proc->is_changing = false;
    send_status(proc, proc->change_number, status == 0 ? ERR_OK : ERR_REFUSED);
    report_state(proc);
}

static void on_member_changed(struct raft_change *req, int status)
{
    struct raft_process *proc = req->data;

    proc->urgent_index = raft_last_index(&proc->raft);
    finish_change(req, status);
}

static void on_leadership_moved(struct raft_transfer *req)
{
    struct raft_process *proc = req->data;

    on_member_changed(&proc->change, 0);
}

/* Make all spare servers standbys in one entry, which libraft encodes from its own server list.
 * This is safe because the voters stay the same. After many nodes have joined at once, each of them
 * then receives one change instead of one for every later node. */
static int start_followers(struct raft_process *proc, raft_id id)
{
    struct raft_configuration *c = &proc->raft.configuration;
    bool was_spare[RAFT_MAX_SERVERS] = {0};
    unsigned len = c->n < RAFT_MAX_SERVERS ? c->n : RAFT_MAX_SERVERS;
    int rc;

    for (unsigned i = 0; i < len; i++) {
        was_spare[i] =
            c->servers[i].role == RAFT_SPARE && c->servers[i].id != id;
        if (was_spare[i])
            c->servers[i].role = RAFT_STANDBY;
    }
    rc = raft_assign(&proc->raft, &proc->change, id, RAFT_STANDBY,
                     on_member_changed);
    for (unsigned i = 0; rc != 0 && i < len; i++)
        if (was_spare[i])
            c->servers[i].role = RAFT_SPARE;
    return rc;
}

static int change_member(struct raft_process *proc,
                         const struct server_change *m)
{
    char address[NODE_ID_HEX_SIZE];
    struct raft *r = &proc->raft;

    assert(!proc->is_changing);
    node_id_hex(&m->server.node, address);
    if (m->what == SERVER_ADD)
        return raft_add(r, &proc->change, m->server.id, address,
                        on_member_changed);
    proc->transfer.data = proc;
    if (m->what == SERVER_HAND_OVER)
        return raft_transfer(r, &proc->transfer, m->server.id,
                             on_leadership_moved);
    if (m->what == SERVER_REMOVE)
        return raft_remove(r, &proc->change, m->server.id, on_member_changed);
    if (m->server.role == CONSENSUS_STANDBY)
        return start_followers(proc, m->server.id);
    return raft_assign(r, &proc->change, m->server.id, (int)m->server.role,
                       on_member_changed);
}

/* An earlier leader may have left an uncommitted change on other servers. That change and a new one
 * could have disjoint majorities. A committed entry of this term ensures that the earlier change
 * can no longer win an election. libraft does not wait for such an entry. */
static bool needs_own_entry(struct raft_process *proc, struct slice content)
{
    struct raft *r = &proc->raft;
    struct server_change m;

    memcpy(&m, content.ptr, sizeof m);
    return m.what != SERVER_HAND_OVER &&
           (m.server.role == CONSENSUS_VOTER || is_voter(r, m.server.id)) &&
           process_term_of(proc, raft_commit_index(r)) != r->current_term;
}

static void on_member(struct raft_process *proc, enum frame_type type,
                      uint64_t number, struct slice content)
{
    enum err status = ERR_OK;
    struct server_change m;
    int rc = 0;

    if (!proc->is_started || raft_state(&proc->raft) != RAFT_LEADER) {
        status = ERR_UNREACHABLE;
    } else if (proc->is_changing || proc->old != NULL) {
        status = ERR_BUSY;
    } else if (type == FRAME_MEMBER && needs_own_entry(proc, content)) {
        process_barrier(proc);
        status = ERR_BUSY;
    } else {
        proc->change.data = proc;
        proc->change_number = number;
        if (type == FRAME_STANDBYS) {
            rc = process_add_standbys(proc, content, finish_change);
        } else {
            memcpy(&m, content.ptr, sizeof m);
            rc = change_member(proc, &m);
        }
    }
    if (rc != 0) {
        /* After some errors libraft keeps the request and would run its callback later, so clear
         * the request. */
        proc->raft.legacy.change = NULL;
        status = ERR_REFUSED;
    }
    if (status != ERR_OK)
        send_status(proc, number, status);
    else
        proc->is_changing = true;
    report_state(proc);
}

/* ---- shutdown -------------------------------------------------------------*/

static void stop_loop(struct raft_process *proc, enum process_exit code)
{
    if (proc->is_ending)
        return;
    proc->is_ending = true;
    proc->exit = code;
    loop_stop(proc->loop);
}

static void on_handed_over(struct raft_transfer *req)
{
    struct raft_process *proc = req->data;

    stop_loop(proc, PROCESS_OK);
}

/* Transfer leadership, so that the other voters need not wait for an election timeout. In a recovery,
 * a successor would accept writes that the new log lacks. */
static void on_close(struct raft_process *proc)
{
    proc->transfer.data = proc;
    if (!proc->is_started || raft_state(&proc->raft) != RAFT_LEADER ||
        proc->is_recovering ||
        raft_transfer(&proc->raft, &proc->transfer, 0, on_handed_over) != 0)
        stop_loop(proc, PROCESS_OK);
}

static void set_election_timeout(struct raft_process *proc,
                                 struct slice content)
{
    memcpy(&proc->cfg.election_ms, content.ptr, sizeof proc->cfg.election_ms);
    memcpy(&proc->grace_limit_ms, content.ptr + sizeof proc->cfg.election_ms,
           sizeof proc->grace_limit_ms);
    raft_set_election_timeout(&proc->raft, (unsigned)proc->cfg.election_ms);
}

static void on_frame(uint8_t type, struct slice content, void *arg)
{
    struct raft_process *proc = arg;
    uint64_t number = 0;
    struct slice rest = content;

    if ((type >= FRAME_WRITE && type <= FRAME_MEMBER) || type == FRAME_REPORT ||
        type == FRAME_STANDBYS ||
        (type >= FRAME_POSITION && type <= FRAME_LATEST)) {
        memcpy(&number, content.ptr, sizeof number);
        rest = process_bytes(content.ptr + sizeof number,
                             content.len - sizeof number);
    }
    proc->is_discarding |= type == FRAME_DISCARD;
    proc->is_recovering |= type == FRAME_RECOVER || type == FRAME_DISCARD;
    if (type == FRAME_OPEN)
        on_open(proc, content);
    else if (type == FRAME_RECEIVE || type == FRAME_LIGHT_ACK)
        on_receive(proc, content, type == FRAME_LIGHT_ACK);
    else if (type == FRAME_CATCH_UP)
        on_catch_up(proc, content);
    else if (type == FRAME_SENT)
        (void)map_remove(&proc->snapshots, content.ptr);
    else if (type == FRAME_RESUME)
        free(map_remove(&proc->pacings, content.ptr));
    else if (type == FRAME_WRITE)
        handle_write(proc, number, rest, true);
    else if (type == FRAME_REPORT)
        handle_report(proc, number, rest);
    else if (type == FRAME_READ)
        handle_read(proc, number, rest);
    else if (type == FRAME_POSITION)
        serve_position(proc, number);
    else if (type == FRAME_COMPARE)
        handle_comparison(proc, number, rest);
    else if (type == FRAME_LATEST)
        serve_latest(proc, number);
    else if (type == FRAME_MEMBER || type == FRAME_STANDBYS)
        on_member(proc, (enum frame_type)type, number, rest);
    else if (type == FRAME_ELECTION)
        set_election_timeout(proc, content);
    else if (type == FRAME_CLOSE || type == FRAME_RECOVER ||
             type == FRAME_DISCARD)
        on_close(proc);
}

static void on_node_lost(void *arg)
{
    stop_loop(arg, PROCESS_FAILED);
}

static enum err init_process(struct raft_process *proc, int fd)
{
    enum err e = loop_new(&proc->loop);

    map_init(&proc->writes, sizeof(uint64_t), SIZE_MAX);
    list_init(&proc->reads);
    list_init(&proc->tail);
    map_init(&proc->snapshots, sizeof(uint64_t), RAFT_MAX_SERVERS);
    map_init(&proc->pacings, sizeof(uint64_t), SIZE_MAX);
    map_init(&proc->leases, sizeof(uint64_t), SIZE_MAX);
    dump_init(&proc->dump);
    buf_init(&proc->message, RAFT_MESSAGE_MAX + (1u << 20));
    if (e == ERR_OK)
        e = kv_new(&proc->kv);
    if (e == ERR_OK)
        e = workers_new(proc->loop, 1, &proc->workers);
    if (e == ERR_OK)
        e = timer_new(proc->loop, on_timer, proc, &proc->timer);
    if (e == ERR_OK)
        e = process_init_announcements(proc);
    if (e == ERR_OK)
        e = frames_new(proc->loop, fd, FRAME_MAX, on_frame, on_node_lost, proc,
                       &proc->frames);
    return e;
}

enum process_exit process_run(int fd)
{
    struct raft_process *proc = calloc(1, sizeof *proc);

    /* A terminal or systemd sends these signals to both the node and the Raft process. Only the
     * node decides when the Raft process exits. */
    signal(SIGINT, SIG_IGN);
    signal(SIGTERM, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    if (proc == NULL || init_process(proc, fd) != ERR_OK)
        return PROCESS_FAILED;
    log_divert(on_log, proc);
    loop_run(proc->loop);
    if (proc->is_started && proc->exit == PROCESS_OK) {
        dump_before_exit(proc);
        if (proc->is_recovering)
            save_for_recovery(proc);
    }
    (void)frames_flush(proc->frames);
    /* No cleanup is needed: acknowledged entries are on disk, and the kernel frees all memory. */
    return proc->exit;
}

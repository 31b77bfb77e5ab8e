#include "raft/engine.h"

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

#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "raft/engine_int.h"
#include "raft/raft_message.h"

#define LOG_ENTRIES 8192         /* kept for members that were away */
#define LOG_BYTES (32u << 20)    /* the same */
#define SNAPSHOT_MS 5000         /* until one counts as lost */
#define SEGMENT_BYTES (4u << 20) /* files of the log; three are always there */
#define UNSENT_MAX (64u << 20) /* then messages are dropped, as by a network */
#define QUIET_MS 1000
#define LEADER_SILENT_MS (3 * QUIET_MS)
#define DISK_RETRY_MS 500
#define LOCK_TRIES 50
#define LOCK_PAUSE_US 100000

struct slice engine_bytes(const void *at, size_t len)
{
    return (struct slice){at, len};
}

struct engine *engine_of(struct raft_io *io)
{
    return ((struct raft *)io->data)->data;
}

/* ---- what the node hears --------------------------------------------------*/

static size_t put_servers(const struct raft_configuration *c,
                          struct engine_server *out)
{
    size_t len = 0;

    for (unsigned i = 0; i < c->n; i++) {
        struct engine_server *s = &out[len];

        s->id = c->servers[i].id;
        s->role = (enum engine_role)c->servers[i].role;
        len += node_id_reread(c->servers[i].address, &s->node);
    }
    return len;
}

static void send_state(struct engine *en, const struct engine_state *s)
{
    const struct raft_configuration *c = &en->raft.configuration;
    struct engine_server *servers = calloc(c->n + 1, sizeof *servers);
    struct engine_state out = *s;

    if (servers == NULL)
        return;
    out.servers_len = put_servers(c, servers);
    engine_send(en, FRAME_STATE, engine_bytes(&out, sizeof out),
                engine_bytes(servers, out.servers_len * sizeof *servers));
    free(servers);
}

/* libraft forgets a leader only in an election, and a member without a vote begins none. */
static bool is_leader_alive(const struct engine *en, raft_id leader)
{
    return leader == en->raft.id ||
           loop_now_ms(en->loop) - en->leader_seen_ms < LEADER_SILENT_MS;
}

/* A log without snapshots grows for ever. It is kept only while the cluster needs its vote. */
static bool has_lost_vote(struct raft *r)
{
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == r->id &&
            r->configuration.servers[i].role == RAFT_VOTER)
            return false;
    return r->configuration_uncommitted_index == 0;
}

void engine_look(struct engine *en)
{
    struct raft *r = &en->raft;
    struct engine_state s = en->told;
    const char *address;
    raft_id leader;

    if (!en->is_started)
        return;
    if (s.lacks_snapshots && has_lost_vote(r))
        engine_fail(en, ENGINE_INCAPABLE, ENGINE_NO_SNAPSHOTS);
    raft_leader(r, &leader, &address);
    s.term = r->current_term;
    s.is_whole = en->old == NULL;
    s.is_leader = raft_state(r) == RAFT_LEADER && leader == r->id;
    s.has_leader = leader != 0 && is_leader_alive(en, leader) &&
                   node_id_reread(address, &s.leader);
    s.is_full = s.is_leader && en->is_full;
    s.changes = r->configuration_committed_index +
                (r->configuration_uncommitted_index << 32);
    if (s.is_leader && !en->told.is_leader)
        engine_lead(en);
    if (s.term == en->told.term && s.is_whole == en->told.is_whole &&
        s.is_leader == en->told.is_leader && s.is_full == en->told.is_full &&
        s.has_leader == en->told.has_leader && s.changes == en->told.changes &&
        (!s.has_leader || node_id_equal(&s.leader, &en->told.leader)))
        return;
    s.revision = kv_revision(en->kv);
    en->told = s;
    send_state(en, &s);
}

void engine_send(struct engine *en, enum frame_type type, struct slice head,
                 struct slice content)
{
    /* The node would wait for ever. It starts another process. */
    if (frames_send(en->frames, type, head, content) != ERR_OK)
        engine_fail(en, ENGINE_FAILED, ENGINE_NO_MEMORY);
}

void engine_fail(struct engine *en, enum engine_exit code, const char *fmt, ...)
{
    char text[ERRMSG_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    (void)!frames_send(en->frames, FRAME_FAILURE,
                       engine_bytes(text, strlen(text)), (struct slice){0});
    (void)frames_flush(en->frames);
    _exit((int)code);
}

static void on_log(enum log_level level, const char *subject,
                   const char *message, void *arg)
{
    struct engine *en = arg;

    (void)!frames_send(en->frames, FRAME_LOG,
                       engine_bytes(&level, sizeof level),
                       engine_bytes(message, strlen(message)));
}

/* ---- messages -------------------------------------------------------------
 *
 * libraft would open connections itself. Instead its way to others ends here: the node
 * has a connection to each of them. */

struct engine_peer_head {
    uint64_t id;
    struct node_id node;
};

/* Everything is copied, so the entries can be released at once. */
/* A member that does not vote never waits for heartbeats. It gets those with news, and one a
 * second, or a large cluster would keep its leader busy for nothing. */
static bool is_needless(struct engine *en, const struct raft_message *m)
{
    const struct raft_append_entries *a = &m->append_entries;
    const struct raft_configuration *c = &en->raft.configuration;
    uint64_t now = loop_now_ms(en->loop);
    unsigned i = 0;

    while (i < c->n && c->servers[i].id != m->server_id)
        i++;
    if (m->type != RAFT_APPEND_ENTRIES || i >= c->n || i >= RAFT_MAX_SERVERS)
        return false;
    if (c->servers[i].role != RAFT_VOTER && a->n_entries == 0 &&
        en->told_last[i].id == m->server_id &&
        en->told_last[i].commit == a->leader_commit &&
        now - en->told_last[i].sent_ms < QUIET_MS)
        return true;
    en->told_last[i].id = m->server_id;
    en->told_last[i].commit = a->leader_commit;
    en->told_last[i].sent_ms = now;
    return false;
}

static int on_send(struct raft_io *io, struct raft_io_send *req,
                   const struct raft_message *m, raft_io_send_cb cb)
{
    struct engine *en = engine_of(io);
    struct engine_peer_head to = {.id = m->server_id};
    bool is_snapshot = m->type == RAFT_INSTALL_SNAPSHOT;

    /* libraft sends a snapshot again and again while the first is on its way. */
    if (is_snapshot && map_get(&en->snapshots, &to.id) != NULL)
        return RAFT_BUSY;
    if (is_snapshot && !engine_may_send_snapshot(en, &m->install_snapshot.data))
        return RAFT_CORRUPT;
    en->message.len = 0;
    if (!is_needless(en, m) && frames_unsent(en->frames) < UNSENT_MAX &&
        node_id_reread(m->server_address, &to.node) &&
        raft_put_message(&en->message, m) == ERR_OK) {
        engine_send(en, FRAME_SEND, engine_bytes(&to, sizeof to),
                    engine_bytes(en->message.ptr, en->message.len));
        if (is_snapshot)
            (void)!map_set(&en->snapshots, &to.id, en);
    }
    if (cb != NULL)
        cb(req, 0);
    return 0;
}

static void on_receive(struct engine *en, struct slice content)
{
    struct engine_peer_head from;
    char address[NODE_ID_HEX_SIZE];
    struct raft_message m;

    memcpy(&from, content.ptr, sizeof from);
    if (!en->is_started ||
        raft_read_message(content.ptr + sizeof from, content.len - sizeof from,
                          &m) != ERR_OK)
        return;
    /* libraft crashes when a snapshot comes while it makes one itself. The leader sends
     * it again. */
    if (m.type == RAFT_INSTALL_SNAPSHOT &&
        (en->raft.legacy.snapshot_taking || en->raft.legacy.snapshot_install ||
         !engine_may_store_snapshot(en, &m.install_snapshot.data,
                                    &from.node))) {
        raft_clear_message(&m);
        return;
    }
    node_id_hex(&from.node, address);
    m.server_id = from.id;
    m.server_address = address;
    if (m.type == RAFT_APPEND_ENTRIES_RESULT)
        engine_note_capacity(en, &m);
    if (m.type == RAFT_APPEND_ENTRIES || m.type == RAFT_INSTALL_SNAPSHOT)
        en->leader_seen_ms = loop_now_ms(en->loop);
    en->receive(&en->io, &m);
    engine_look(en);
}

/* Each tick of a leader sends heartbeats, also a moment after other messages. libraft would
 * leave them out then, take the silence that follows for a broken link, and send the next
 * write only with the next heartbeat. */
static void on_tick(struct raft_io *io)
{
    struct engine *en = engine_of(io);

    raft_set_heartbeat_timeout(&en->raft, 1);
    en->tick(io);
    raft_set_heartbeat_timeout(&en->raft, (unsigned)en->cfg.heartbeat_ms);
    engine_look(en);
}

/* libraft gives its own functions here; those above come between. */
static int on_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick,
                    raft_io_recv_cb receive)
{
    struct engine *en = engine_of(io);

    en->tick = tick;
    en->receive = receive;
    return en->start(io, msecs, on_tick, receive);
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

/* Never called, because on_send() has taken the place of its only caller. */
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

/* ---- the state machine ----------------------------------------------------*/

static int on_apply(struct raft_fsm *fsm, const struct raft_buffer *buf,
                    void **result)
{
    struct engine *en = fsm->data;
    uint64_t index = raft_last_applied(&en->raft) + 1;

    *result = NULL;
    engine_apply(en, index, engine_bytes(buf->base, buf->len));
    return 0;
}

/* ---- start ----------------------------------------------------------------*/

static enum err lock_dir(struct engine *en)
{
    char path[PATH_MAX + 8];

    snprintf(path, sizeof path, "%s/lock", en->cfg.dir);
    en->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (en->lock < 0)
        return err_from_errno(errno);
    /* The process of a node that was killed ends in this moment. */
    for (int i = 0; i < LOCK_TRIES; i++) {
        if (flock(en->lock, LOCK_EX | LOCK_NB) == 0)
            return ERR_OK;
        usleep(LOCK_PAUSE_US);
    }
    return ERR_BUSY;
}

static int begin_log(struct engine *en, const char *address)
{
    struct raft_configuration c;
    int rc;

    raft_configuration_init(&c);
    rc = raft_configuration_add(&c, en->cfg.id, address, RAFT_VOTER);
    if (rc == 0)
        rc = raft_bootstrap(&en->raft, &c);
    raft_configuration_close(&c);
    /* It had begun already, and the node was killed before it could note that. */
    return rc == RAFT_CANTBOOTSTRAP ? 0 : rc;
}

static int start_raft(struct engine *en)
{
    struct raft *r = &en->raft;
    char address[NODE_ID_HEX_SIZE];
    int rc;

    en->transport = (struct raft_uv_transport){.version = 1,
                                               .init = transport_init,
                                               .listen = transport_listen,
                                               .connect = transport_connect,
                                               .close = transport_close};
    en->fsm = (struct raft_fsm){.version = 1, .data = en, .apply = on_apply};
    node_id_hex(&en->cfg.node, address);
    rc = raft_uv_init(&en->io, loop_uv(en->loop), en->cfg.dir, &en->transport);
    if (rc != 0)
        return rc;
    raft_uv_set_segment_size(&en->io, SEGMENT_BYTES);
    raft_uv_set_disk_retry(&en->io, DISK_RETRY_MS);
    engine_guard_snapshots(en);
    en->start = en->io.start;
    en->io.start = on_start;
    en->io.send = on_send;
    rc = raft_init(r, &en->io, &en->fsm, en->cfg.id, address);
    if (rc != 0)
        return rc;
    r->data = en;
    raft_set_election_timeout(r, (unsigned)en->cfg.election_ms);
    raft_set_heartbeat_timeout(r, (unsigned)en->cfg.heartbeat_ms);
    raft_set_install_snapshot_timeout(r, SNAPSHOT_MS);
    engine_limit_log(en, LOG_ENTRIES);
    raft_set_max_inflight_entries(r, RAFT_MAX_ENTRIES / 4);
    raft_set_pre_vote(r, true);
    /* libraft's limit would also refuse reads; see engine_check_space(). */
    raft_set_capacity_threshold(r, 0);
    if (en->cfg.is_first)
        rc = begin_log(en, address);
    return rc == 0 ? raft_start(r) : rc;
}

/* Entries that were carried out are in the log, unless a disk has lost them. A member
 * that has forgotten what it confirmed must not vote under the same id. */
static bool has_whole_log(const struct engine *en)
{
    return raft_last_index((struct raft *)&en->raft) >= en->applied;
}

static void on_open(struct engine *en, struct slice content)
{
    enum err e;
    int rc;

    memcpy(&en->cfg, content.ptr, sizeof en->cfg);
    e = lock_dir(en);
    if (e == ERR_OK)
        e = engine_load(en);
    if (e != ERR_OK)
        engine_fail(en, e == ERR_NO_SPACE ? ENGINE_DISK_FULL : ENGINE_FAILED,
                    "Raft cannot open %s: %s", en->cfg.dir, err_text(e));
    engine_probe_disk(en);
    rc = start_raft(en);
    if (rc != 0)
        engine_fail_start(en, rc);
    if (!has_whole_log(en))
        engine_fail(en, ENGINE_LOST_LOG,
                    "its Raft log is damaged: the log ends at entry %llu, but "
                    "%" PRIu64 " entries were applied",
                    raft_last_index(&en->raft), en->applied);
    en->had_space_ms = loop_now_ms(en->loop);
    en->is_started = true;
    en->told.last_index = raft_last_index(&en->raft);
    en->told.changes = UINT64_MAX;
    engine_look(en);
}

/* ---- changes of members ---------------------------------------------------*/

static void on_member_changed(struct raft_change *req, int status)
{
    struct engine *en = req->data;

    en->is_changing = false;
    engine_reply(en, en->change_number,
                 status == 0 ? ENGINE_OK : ENGINE_REFUSED);
    engine_look(en);
}

static void on_led_by_other(struct raft_transfer *req)
{
    struct engine *en = req->data;

    on_member_changed(&en->change, 0);
}

static int change_member(struct engine *en, const struct engine_member *m)
{
    char address[NODE_ID_HEX_SIZE];
    struct raft *r = &en->raft;

    node_id_hex(&m->server.node, address);
    if (m->what == ENGINE_ADD)
        return raft_add(r, &en->change, m->server.id, address,
                        on_member_changed);
    en->transfer.data = en;
    if (m->what == ENGINE_HAND_OVER)
        return raft_transfer(r, &en->transfer, m->server.id, on_led_by_other);
    if (m->what == ENGINE_REMOVE)
        return raft_remove(r, &en->change, m->server.id, on_member_changed);
    return raft_assign(r, &en->change, m->server.id, (int)m->server.role,
                       on_member_changed);
}

static void on_member(struct engine *en, uint64_t number, struct slice content)
{
    enum engine_status status = ENGINE_OK;
    struct engine_member m;
    int rc = 0;

    memcpy(&m, content.ptr, sizeof m);
    if (!en->is_started || raft_state(&en->raft) != RAFT_LEADER) {
        status = ENGINE_NOT_LEADER;
    } else if (en->is_changing) {
        status = ENGINE_BUSY;
    } else {
        en->change.data = en;
        en->change_number = number;
        rc = change_member(en, &m);
    }
    if (rc != 0) {
        /* libraft keeps the request after some errors, and would call back later. */
        en->raft.legacy.change = NULL;
        status = ENGINE_REFUSED;
    }
    if (status != ENGINE_OK)
        engine_reply(en, number, status);
    else
        en->is_changing = true;
    engine_look(en);
}

/* ---- end ------------------------------------------------------------------*/

static void engine_end(struct engine *en, enum engine_exit code)
{
    if (en->is_ending)
        return;
    en->is_ending = true;
    en->exit = code;
    loop_stop(en->loop);
}

static void on_handed_over(struct raft_transfer *req)
{
    struct engine *en = req->data;

    engine_end(en, ENGINE_DONE);
}

/* Another voter takes over at once, instead of noticing that this one is gone. */
static void on_close(struct engine *en)
{
    en->transfer.data = en;
    if (!en->is_started || raft_state(&en->raft) != RAFT_LEADER ||
        raft_transfer(&en->raft, &en->transfer, 0, on_handed_over) != 0)
        engine_end(en, ENGINE_DONE);
}

static void on_frame(uint8_t type, struct slice content, void *arg)
{
    struct engine *en = arg;
    uint64_t number = 0;
    struct slice rest = content;

    if (type >= FRAME_WRITE && type <= FRAME_MEMBER) {
        memcpy(&number, content.ptr, sizeof number);
        rest = engine_bytes(content.ptr + sizeof number,
                            content.len - sizeof number);
    }
    if (type == FRAME_OPEN)
        on_open(en, content);
    else if (type == FRAME_RECEIVE)
        on_receive(en, content);
    else if (type == FRAME_SENT)
        (void)map_remove(&en->snapshots, content.ptr);
    else if (type == FRAME_WRITE)
        engine_write(en, number, rest);
    else if (type == FRAME_READ)
        engine_read(en, number, rest);
    else if (type == FRAME_MEMBER)
        on_member(en, number, rest);
    else if (type == FRAME_LEVEL)
        memcpy(&en->cfg.level, content.ptr, sizeof en->cfg.level);
    else if (type == FRAME_CLOSE)
        on_close(en);
}

static void on_lost(void *arg)
{
    engine_end(arg, ENGINE_FAILED);
}

static enum err open_engine(struct engine *en, int fd)
{
    enum err e = loop_new(&en->loop);

    map_init(&en->writes, sizeof(uint64_t), SIZE_MAX);
    list_init(&en->reads);
    list_init(&en->leases);
    map_init(&en->snapshots, sizeof(uint64_t), RAFT_MAX_SERVERS);
    map_init(&en->by_revision, sizeof(uint64_t), SIZE_MAX);
    buf_init(&en->message, RAFT_MESSAGE_MAX + (1u << 20));
    if (e == ERR_OK)
        e = kv_new(&en->kv);
    if (e == ERR_OK)
        e = workers_new(en->loop, 1, &en->workers);
    if (e == ERR_OK)
        e = timer_new(en->loop, engine_on_timer, en, &en->timer);
    if (e == ERR_OK)
        e = frames_new(en->loop, fd, FRAME_MAX, on_frame, on_lost, en,
                       &en->frames);
    if (e == ERR_OK)
        timer_start_repeat(en->timer, ENGINE_TIMER_MS);
    return e;
}

enum engine_exit engine_run(int fd)
{
    struct engine *en = calloc(1, sizeof *en);

    /* The node decides when it ends: these come to both, from a terminal or systemd. */
    signal(SIGINT, SIG_IGN);
    signal(SIGTERM, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    if (en == NULL || open_engine(en, fd) != ERR_OK)
        return ENGINE_FAILED;
    log_divert(on_log, en);
    loop_run(en->loop);
    if (en->is_started && en->exit == ENGINE_DONE)
        engine_dump(en);
    (void)frames_flush(en->frames);
    /* Entries that were confirmed are on disk, and the system frees all else. */
    return en->exit;
}

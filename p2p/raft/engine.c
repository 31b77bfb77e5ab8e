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

#include "base/clock.h"
#include "base/feature_level.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "crypto/hash.h"
#include "raft/engine_int.h"
#include "raft/raft_message.h"

#define SNAPSHOT_MS 5000         /* until one counts as lost */
#define SEGMENT_BYTES (4u << 20) /* files of the log; three are always there */
#define UNSENT_MAX (64u << 20) /* then messages are dropped, as by a network */
#define QUIET_MS 1000
#define LEADER_SILENT_MS (3 * QUIET_MS)
#define DISK_RETRY_MS 500
#define LOCK_TRIES 50
#define LOCK_PAUSE_US 100000
#define ANSWER_MAX                                                             \
    (8u << 20) /* bytes of a list; the rest comes with the next one */
#define LOG_ENTRIES_MAX 8192 /* kept for members that were away */
#define LOG_ENTRIES_MIN 64
#define LOG_BYTES_MAX (64u << 20)
#define DUMP_PAUSE_MS 5000
#define LAST_DUMP_MS                                                           \
    4000 /* the wait for pending disk writes before the last one */
#define READ_BYTES (1u << 20)
#define EXPIRE_AGAIN_MS 2000

/* A command of a node, until it is committed. */
struct engine_write {
    struct raft_apply req;
    struct engine *en;
    uint64_t number; /* 0: nobody waits */
    struct kv_result result;
};

struct engine_wait {
    struct list node;
    uint64_t number;
    bool is_behind; /* it came after the barrier began */
    uint8_t content[];
};

/* A key that is deleted unless it is renewed. */
struct engine_lease {
    struct list node;
    uint64_t revision; /* of the key: a new value makes a new lease */
    uint64_t since_ms; /* the last renewal, as this member saw it */
    uint64_t tried_ms;
    uint64_t ttl_ms;
    size_t key_len;
    uint8_t key[];
};

static void engine_lead(struct engine *en);

struct slice engine_bytes(const void *at, size_t len)
{
    return (struct slice){at, len};
}

struct engine *engine_of(struct raft_io *io)
{
    return ((struct raft *)io->data)->data;
}

/* ---- what the node hears --------------------------------------------------*/

static void engine_send(struct engine *en, enum frame_type type,
                        struct slice head, struct slice content)
{
    /* The node would wait for ever. It starts another process. */
    if (frames_send(en->frames, type, head, content) != ERR_OK)
        engine_fail(en, ENGINE_FAILED, ENGINE_NO_MEMORY);
}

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

/* Send the state to the node if it has changed. */
static void engine_look(struct engine *en)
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

static void reply(struct engine *en, const struct engine_result *r,
                  struct slice entries)
{
    if (r->number != 0)
        engine_send(en, FRAME_RESULT, engine_bytes(r, sizeof *r), entries);
}

static void engine_reply(struct engine *en, uint64_t number, enum err status)
{
    struct engine_result r = {.number = number, .status = status};

    reply(en, &r, (struct slice){0});
}

static void take_over(struct engine *en);

/* ---- leases ---------------------------------------------------------------*/

static void drop_lease(struct engine *en, struct engine_lease *l)
{
    map_remove(&en->by_revision, &l->revision);
    list_remove(&l->node);
    free(l);
}

static void add_lease(struct engine *en, const struct kv_entry *e)
{
    struct engine_lease *l = calloc(1, sizeof *l + e->key.len);

    if (l == NULL || map_set(&en->by_revision, &e->revision, l) != ERR_OK)
        engine_fail(en, ENGINE_FAILED, ENGINE_NO_MEMORY);
    l->revision = e->revision;
    l->since_ms = clock_mono_ms();
    l->ttl_ms = e->ttl_ms;
    l->key_len = e->key.len;
    memcpy(l->key, e->key.ptr, e->key.len);
    list_push_back(&en->leases, &l->node);
}

static void renew_lease(struct engine *en, struct slice key)
{
    const struct kv_entry *e = kv_get(en->kv, key);
    struct engine_lease *l =
        e != NULL ? map_get(&en->by_revision, &e->revision) : NULL;

    if (l != NULL)
        l->since_ms = clock_mono_ms();
}

/* Only a leader ends leases. A new one does not know when they were renewed last, so it
 * gives each its whole time again. */
static void engine_lead(struct engine *en)
{
    LIST_FOREACH (it, tmp, &en->leases)
        LIST_ENTRY(it, struct engine_lease, node)->since_ms = clock_mono_ms();
    take_over(en);
}

/* ---- writes ---------------------------------------------------------------*/

static void on_written(struct raft_apply *req, int status, void *result)
{
    struct engine_write *w = LIST_ENTRY(req, struct engine_write, req);
    struct engine *en = w->en;
    struct engine_result r = {.number = w->number,
                              .status =
                                  status == 0 ? w->result.status : ERR_TIMEOUT,
                              .key_revision = w->result.revision};
    uint64_t index = req->index;

    reply(en, &r, (struct slice){0});
    map_remove(&en->writes, &index);
    free(w);
    take_over(en);
}

static enum err status_of(int rc)
{
    if (rc == RAFT_NOTLEADER)
        return ERR_UNREACHABLE;
    return rc == RAFT_NOSPACE ? ERR_NO_SPACE : ERR_BUSY;
}

/* ERR_OK: on_written() follows. */
static enum err append(struct engine *en, uint64_t number, struct slice command)
{
    struct raft_buffer buf = {.len = command.len};
    struct engine_write *w = NULL;
    uint64_t index = raft_last_index(&en->raft) + 1;
    int rc = RAFT_NOMEM;

    if (en->writes.len < ENGINE_MAX_WRITES)
        w = calloc(1, sizeof *w);
    if (w != NULL && map_set(&en->writes, &index, w) == ERR_OK)
        buf.base = raft_malloc(command.len);
    if (buf.base != NULL) {
        memcpy(buf.base, command.ptr, command.len);
        w->en = en;
        w->number = number;
        rc = raft_apply(&en->raft, &w->req, &buf, 1, on_written);
    }
    if (rc == 0)
        return ERR_OK;
    raft_free(buf.base);
    if (w != NULL)
        (void)map_remove(&en->writes, &index);
    free(w);
    return status_of(rc);
}

static void engine_write(struct engine *en, uint64_t number,
                         struct slice command)
{

    enum err status = ERR_UNREACHABLE;
    struct kv_command c;

    /* In the log it would stop every member: see engine_apply(). */
    if (kv_read_command(command.ptr, command.len, &c) != ERR_OK) {
        engine_reply(en, number, ERR_PARSE);
        return;
    }
    if (en->old != NULL)
        status = ERR_BUSY;
    else if (en->is_started && raft_state(&en->raft) == RAFT_LEADER)
        status = engine_check_space(en);
    if (status == ERR_OK)
        status = append(en, number, command);
    if (status != ERR_OK)
        engine_reply(en, number, status);
}

/* A command of this process itself. False: not now. */
static bool propose(struct engine *en, const struct kv_command *c)
{
    bool is_taken = false;
    struct buf out;

    buf_init(&out, KV_COMMAND_MAX);
    if (kv_put_command(&out, c) == ERR_OK)
        is_taken = append(en, 0, engine_bytes(out.ptr, out.len)) == ERR_OK;
    buf_clear(&out);
    return is_taken;
}

/* The first leader of a log that begins with the keys of another one writes them. Each
 * answer makes room for more. */
static void take_over(struct engine *en)
{
    if (en->old == NULL || !en->is_started ||
        raft_state(&en->raft) != RAFT_LEADER)
        return;
    if (en->old_next == 0 &&
        propose(en, &(struct kv_command){.kind = KV_BEGIN,
                                         .revision = kv_revision(en->old) +
                                                     KV_REVISIONS_LOST}))
        en->old_next = 1;
    while (en->old_next > 0) {
        const struct kv_entry *e = kv_at(en->old, en->old_next - 1);
        struct kv_command c = {.kind = KV_LOAD};

        if (e == NULL && en->writes.len > 0)
            return;
        if (e == NULL) {
            kv_free(en->old);
            en->old = NULL;
            en->old_next = 0;
            engine_look(en);
            return;
        }
        c.key = e->key;
        c.value = e->value;
        c.revision = e->revision;
        c.ttl_ms = e->ttl_ms;
        if (!propose(en, &c))
            return;
        en->old_next++;
    }
}

/* Many small entries may be kept, or few large ones. */
static void limit_log(struct engine *en, size_t len)
{
    size_t mean, max;

    en->log_bytes += len;
    if (++en->log_entries < LOG_ENTRIES_MIN)
        return;
    mean = en->log_bytes / en->log_entries + 64;
    max = LOG_BYTES_MAX / 2 / mean;
    max = max > LOG_ENTRIES_MAX   ? LOG_ENTRIES_MAX
          : max < LOG_ENTRIES_MIN ? LOG_ENTRIES_MIN
                                  : max;
    engine_limit_log(en, (unsigned)max);
    en->log_bytes /= 2;
    en->log_entries /= 2;
}

static void on_changed(const struct kv_entry *e, bool is_deleted,
                       uint64_t revision, void *arg)
{
    struct engine *en = arg;
    struct engine_change c = {.revision = revision,
                              .is_deleted = is_deleted,
                              .created = e->created,
                              .ttl_ms = e->ttl_ms,
                              .key_len = e->key.len,
                              .value_len = e->value.len};

    if (!is_deleted && e->ttl_ms > 0)
        add_lease(en, e);
    /* Key and value stand one after the other: see struct kv_item. */
    engine_send(en, FRAME_CHANGE, engine_bytes(&c, sizeof c),
                engine_bytes(e->key.ptr, e->key.len + e->value.len));
}

static void tell_reset(struct engine *en)
{
    struct engine_change c = {.is_reset = true,
                              .revision = kv_revision(en->kv)};

    engine_send(en, FRAME_CHANGE, engine_bytes(&c, sizeof c),
                (struct slice){0});
}

void engine_apply(struct engine *en, uint64_t index, struct slice command)
{
    struct engine_write *w = map_get(&en->writes, &index);
    struct kv_result result;
    struct kv_command c = {0};

    limit_log(en, command.len);
    /* The file "state" or a snapshot has it already. */
    if (index <= en->applied)
        return;
    /* A leader of the base level appends whatever a member sends, and its peers skip what they
     * cannot read. A later leader checks, so the command comes from a newer version, and
     * skipping it would leave this member with other keys than the rest. */
    if (kv_read_command(command.ptr, command.len, &c) != ERR_OK &&
        en->cfg.level > FEATURE_LEVEL_BASE)
        engine_fail(en, ENGINE_INCAPABLE,
                    "entry %" PRIu64 " of the Raft log has a command that this "
                    "version of Firn does not know; upgrade this node",
                    index);
    if (kv_apply(en->kv, command.ptr, command.len, on_changed, en, &result) !=
        ERR_OK)
        engine_fail(en, ENGINE_FAILED, ENGINE_NO_MEMORY);
    en->applied = index;
    if (w != NULL)
        w->result = result;
    if (result.status != ERR_OK)
        return;
    if (c.kind == KV_RENEW)
        renew_lease(en, c.key);
    else if (c.kind == KV_BEGIN)
        tell_reset(en);
}

/* ---- reads ----------------------------------------------------------------*/

/* As consensus_next_entry() reads it, perhaps on another machine. */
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

static bool begins_with(struct slice key, struct slice prefix)
{
    return key.len >= prefix.len &&
           (prefix.len == 0 || memcmp(key.ptr, prefix.ptr, prefix.len) == 0);
}

static void put_list(const struct engine *en, const struct engine_read *r,
                     struct slice prefix, struct slice after, struct buf *out,
                     struct engine_result *result)
{
    const struct kv_entry *e = NULL;

    if (after.len == 0 && prefix.len > 0)
        e = kv_get(en->kv, prefix);
    if (e == NULL)
        e = kv_next(en->kv, after.len > 0 ? after : prefix);
    for (; e != NULL && begins_with(e->key, prefix);
         e = kv_next(en->kv, e->key))
        if (result->entries >= r->limit || put_entry(out, e) != ERR_OK) {
            result->has_more = true;
            return;
        } else {
            result->entries++;
        }
}

static void answer_read(struct engine *en, uint64_t number,
                        const uint8_t *content)
{
    struct engine_result result = {.number = number,
                                   .revision = kv_revision(en->kv)};
    const struct kv_entry *e;
    struct engine_read r;
    struct slice key, after;
    struct buf out;

    memcpy(&r, content, sizeof r);
    key = engine_bytes(content + sizeof r, r.key_len);
    after = engine_bytes(key.ptr + key.len, r.after_len);
    buf_init(&out, ANSWER_MAX);
    if (r.is_list) {
        put_list(en, &r, key, after, &out, &result);
    } else {
        e = kv_get(en->kv, key);
        if (e != NULL && put_entry(&out, e) == ERR_OK)
            result.entries = 1;
    }
    reply(en, &result, engine_bytes(out.ptr, out.len));
    buf_clear(&out);
}

static void start_barrier(struct engine *en);

/* All that was committed when the barrier began has been carried out. */
static void on_barrier(struct raft_barrier *req, int status)
{
    struct engine *en = req->data;

    en->has_barrier = false;
    LIST_FOREACH (it, tmp, &en->reads) {
        struct engine_wait *w = LIST_ENTRY(it, struct engine_wait, node);

        /* Reads that came later wait for the next one. */
        if (w->is_behind) {
            w->is_behind = false;
            continue;
        }
        if (status == 0)
            answer_read(en, w->number, w->content);
        else
            engine_reply(en, w->number, ERR_UNREACHABLE);
        list_remove(&w->node);
        en->reads_len--;
        free(w);
    }
    if (!list_is_empty(&en->reads))
        start_barrier(en);
}

static void start_barrier(struct engine *en)
{
    en->barrier.data = en;
    en->has_barrier = true;
    if (raft_state(&en->raft) != RAFT_LEADER ||
        raft_barrier(&en->raft, &en->barrier, on_barrier) != 0)
        on_barrier(&en->barrier, RAFT_NOTLEADER);
}

void engine_barrier(struct engine *en)
{
    if (!en->has_barrier)
        start_barrier(en);
}

static void engine_read(struct engine *en, uint64_t number,
                        struct slice content)
{
    struct engine_wait *w;
    struct engine_read r;

    memcpy(&r, content.ptr, sizeof r);
    if (!r.is_strong) {
        answer_read(en, number, content.ptr);
        return;
    }
    if (!en->is_started || raft_state(&en->raft) != RAFT_LEADER) {
        engine_reply(en, number, ERR_UNREACHABLE);
        return;
    }
    w = en->reads_len < ENGINE_MAX_READS ? malloc(sizeof *w + content.len)
                                         : NULL;
    if (w == NULL) {
        engine_reply(en, number, ERR_BUSY);
        return;
    }
    *w = (struct engine_wait){.number = number, .is_behind = en->has_barrier};
    memcpy(w->content, content.ptr, content.len);
    list_push_back(&en->reads, &w->node);
    en->reads_len++;
    engine_barrier(en);
}

/* ---- the whole state ------------------------------------------------------
 *
 * The index of the last command, and what kv_save() makes. A snapshot has a hash after these
 * bytes (snapshot.h); the file "state" has one before them. */

enum err engine_save(const struct engine *en, struct buf *out)
{
    enum err e = buf_add_u64le(out, en->applied);

    return e == ERR_OK ? kv_save(en->kv, out) : e;
}

/* All leases begin anew. */
static void find_leases(struct engine *en)
{
    const struct kv_entry *e;

    LIST_FOREACH (it, tmp, &en->leases)
        drop_lease(en, LIST_ENTRY(it, struct engine_lease, node));
    for (size_t i = 0; (e = kv_at(en->kv, i)) != NULL; i++)
        if (e->ttl_ms > 0)
            add_lease(en, e);
}

enum err engine_restore(struct engine *en, struct slice bytes)
{
    struct cursor in;
    uint64_t applied;
    enum err e;

    cursor_init(&in, bytes.ptr, bytes.len);
    if (!cursor_u64le(&in, &applied))
        return ERR_CORRUPT;
    if (applied <= en->applied)
        return ERR_OK;
    e = kv_restore(en->kv, in.ptr, cursor_left(&in));
    if (e != ERR_OK)
        return e;
    en->applied = applied;
    find_leases(en);
    tell_reset(en);
    return ERR_OK;
}

static void state_path(const struct engine *en, char out[static PATH_MAX + 8])
{
    snprintf(out, PATH_MAX + 8, "%s/state", en->cfg.dir);
}

/* *out is empty: there is none. */
static enum err read_state(const struct engine *en, struct buf *out)
{
    char path[PATH_MAX + 8];
    struct hash h;
    size_t got;
    enum err e = ERR_OK;
    FILE *f;

    state_path(en, path);
    f = fopen(path, "re");
    if (f == NULL)
        return errno == ENOENT ? ERR_OK : err_from_errno(errno);
    do {
        e = buf_reserve(out, READ_BYTES);
        got = e == ERR_OK ? fread(out->ptr + out->len, 1, READ_BYTES, f) : 0;
        out->len += got;
    } while (got == READ_BYTES);
    if (e == ERR_OK && ferror(f))
        e = ERR_IO;
    fclose(f);
    if (e != ERR_OK)
        return e;
    if (out->len > HASH_SIZE)
        hash_bytes(out->ptr + HASH_SIZE, out->len - HASH_SIZE, &h);
    if (out->len <= HASH_SIZE || memcmp(h.b, out->ptr, HASH_SIZE) != 0) {
        log_warn(LOG_CLUSTER, "%s is damaged, and not used", path);
        out->len = 0;
    }
    return ERR_OK;
}

/* The keys of another log: see take_over(). */
static enum err keep_old(struct engine *en, struct slice bytes)
{
    enum err e = kv_new(&en->old);

    if (e == ERR_OK)
        e = kv_restore(en->old, bytes.ptr + sizeof(uint64_t),
                       bytes.len - sizeof(uint64_t));
    return e;
}

/* Load the file "state". A missing or damaged file is ignored. */
static enum err engine_load(struct engine *en)
{
    struct slice bytes;
    struct buf file;
    enum err e;

    buf_init(&file, RAFT_MESSAGE_MAX + (1u << 20));
    e = read_state(en, &file);
    bytes = engine_bytes(file.ptr + HASH_SIZE,
                         file.len > HASH_SIZE ? file.len - HASH_SIZE : 0);
    if (e == ERR_OK && bytes.len > sizeof(uint64_t))
        e = en->cfg.is_first ? keep_old(en, bytes) : engine_restore(en, bytes);
    buf_clear(&file);
    return e;
}

/* On a worker: the disk may be slow. */
static void write_dump(struct work *w)
{
    struct engine *en = LIST_ENTRY(w, struct engine, dump);
    char path[PATH_MAX + 8];
    struct hash h;

    hash_bytes(en->dump_bytes.ptr + HASH_SIZE, en->dump_bytes.len - HASH_SIZE,
               &h);
    memcpy(en->dump_bytes.ptr, h.b, HASH_SIZE);
    state_path(en, path);
    /* The next one comes soon. */
    (void)!buf_save(&en->dump_bytes, path);
}

static void on_dumped(struct work *w)
{
    struct engine *en = LIST_ENTRY(w, struct engine, dump);

    en->is_dumping = false;
    buf_clear(&en->dump_bytes);
}

/* Entries that only the others have on disk may still be lost here. */
static bool is_disk_behind(const struct engine *en)
{
    return en->is_dumping || en->raft.last_stored < en->applied;
}

static bool prepare_dump(struct engine *en)
{
    static const uint8_t room[HASH_SIZE];

    if (en->applied == en->dumped || en->old != NULL || is_disk_behind(en))
        return false;
    buf_init(&en->dump_bytes, RAFT_MESSAGE_MAX + (1u << 20));
    if (buf_add(&en->dump_bytes, room, sizeof room) != ERR_OK ||
        engine_save(en, &en->dump_bytes) != ERR_OK) {
        buf_clear(&en->dump_bytes);
        return false;
    }
    en->dumped = en->applied;
    en->dumped_ms = clock_mono_ms();
    return true;
}

/* Write the file "state" after the loop has stopped. Runs the loop while writes are pending. */
static void engine_dump(struct engine *en)
{
    uint64_t until_ms = clock_mono_ms() + LAST_DUMP_MS;

    while (is_disk_behind(en) && clock_mono_ms() < until_ms)
        loop_run_once(en->loop, ENGINE_TIMER_MS);
    if (prepare_dump(en))
        write_dump(&en->dump);
}

/* ---- the timer ------------------------------------------------------------*/

static void end_leases(struct engine *en, uint64_t now)
{
    LIST_FOREACH (it, tmp, &en->leases) {
        struct engine_lease *l = LIST_ENTRY(it, struct engine_lease, node);
        struct slice key = {l->key, l->key_len};
        const struct kv_entry *e = kv_get(en->kv, key);

        if (e == NULL || e->revision != l->revision) {
            drop_lease(en, l);
            continue;
        }
        if (now - l->since_ms < l->ttl_ms ||
            now - l->tried_ms < EXPIRE_AGAIN_MS)
            continue;
        l->tried_ms = now;
        (void)propose(en, &(struct kv_command){.kind = KV_EXPIRE,
                                               .key = key,
                                               .condition = KV_REVISION,
                                               .revision = l->revision,
                                               .renewals = e->renewals});
    }
}

static void engine_on_timer(struct timer *t, void *arg)
{
    struct engine *en = arg;
    uint64_t now = clock_mono_ms();

    if (!en->is_started)
        return;
    if (raft_state(&en->raft) == RAFT_LEADER)
        end_leases(en, now);
    (void)engine_check_space(en);
    /* libraft takes a snapshot only after a new entry. */
    if (en->wants_snapshot && !en->raft.legacy.snapshot_taking)
        engine_barrier(en);
    if (now - en->dumped_ms >= DUMP_PAUSE_MS && prepare_dump(en)) {
        en->is_dumping = true;
        en->dump.run = write_dump;
        en->dump.done = on_dumped;
        workers_submit(en->workers, &en->dump);
    }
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
    engine_limit_log(en, LOG_ENTRIES_MAX);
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
    engine_reply(en, en->change_number, status == 0 ? ERR_OK : ERR_REFUSED);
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
    enum err status = ERR_OK;
    struct engine_member m;
    int rc = 0;

    memcpy(&m, content.ptr, sizeof m);
    if (!en->is_started || raft_state(&en->raft) != RAFT_LEADER) {
        status = ERR_UNREACHABLE;
    } else if (en->is_changing) {
        status = ERR_BUSY;
    } else {
        en->change.data = en;
        en->change_number = number;
        rc = change_member(en, &m);
    }
    if (rc != 0) {
        /* libraft keeps the request after some errors, and would call back later. */
        en->raft.legacy.change = NULL;
        status = ERR_REFUSED;
    }
    if (status != ERR_OK)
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

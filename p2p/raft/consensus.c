/* The life of a member in Raft.
 *
 *     enter a cluster -> ask the others who leads
 *         they have keys        -> a new id in Raft -> the process -> join the leader
 *         none of them has any  -> one of them begins, with the lowest id of all
 *     leads -> changes the list of servers, one by one (voters.h)
 *
 * A process that ends is started again. A member whose log is lost, or older than the entries
 * that it has confirmed, comes back with a new id. A member that finds a higher epoch joins
 * those who went on without a majority (consensus_recover).
 *
 * A member whose process cannot run reports that to the others (enum raft_flag), loses its vote,
 * and forwards all calls to the leader. If it was to begin the log, it appoints exactly one other
 * member to do that. */
#include "raft/consensus.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/feature_level.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rng.h"
#include "raft/consensus_int.h"

#define LOOK_MS 100
#define ASK_AGAIN_MS 400
#define ASK_MS 2000
#define ASK_SPREAD_MS 25 /* per member: see ask_interval_ms() */
#define HEARD_MS 5000
#define SILENT_MS 5000 /* without a Raft message, a server counts as offline */
#define LEAVE_MS 5000
#define CLOSE_MS 2000
#define ELECTION_MS 500
#define HEARTBEAT_MS 100
#define RESTART_FIRST_MS 100
#define RESTART_MAX_MS 10000
#define PROCESS_FD 3

/* ---- the process ----------------------------------------------------------*/

static void set_why(struct consensus *c, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static void set_why(struct consensus *c, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    vsnprintf(c->why, sizeof c->why, fmt, args);
    va_end(args);
}

/* NULL: Raft does not have this member in its list. */
static const struct engine_server *find_server(const struct consensus *c,
                                               const struct node_id *id)
{
    for (size_t i = 0; i < c->state.servers_len; i++)
        if (node_id_equal(&c->servers[i].node, id))
            return &c->servers[i];
    return NULL;
}

bool consensus_has_server(const struct consensus *c, const struct node_id *id)
{
    return find_server(c, id) != NULL;
}

static void delay_restart(struct consensus *c)
{
    c->restart_ms =
        loop_now_ms(c->cfg.loop) + backoff_fail(&c->restart, rng_u64());
}

/* The process cannot run. A reason is logged once, however often the start is retried. */
static void set_failure(struct consensus *c, enum engine_exit failure,
                        const char *reason)
{
    if (c->failure == ENGINE_DONE)
        c->polled_revision = 0;
    if (c->failure == ENGINE_DONE || strcmp(c->failure_reason, reason) != 0)
        log_error(LOG_CLUSTER, "this node takes no part in Raft: %s", reason);
    c->failure = failure;
    snprintf(c->failure_reason, sizeof c->failure_reason, "%s", reason);
    delay_restart(c);
    if (failure == ENGINE_INCAPABLE)
        c->restart_ms = UINT64_MAX;
}

static void fail_to_start(struct consensus *c, const char *action, enum err e)
{
    char reason[CONSENSUS_WHY_SIZE];

    snprintf(reason, sizeof reason, "Raft cannot %s: %s", action, err_text(e));
    set_failure(c, e == ERR_NO_SPACE ? ENGINE_DISK_FULL : ENGINE_FAILED,
                reason);
}

/* Watchers must read all keys again. */
static void report_reset(const struct consensus *c, uint64_t revision)
{
    struct engine_change x = {.is_reset = true, .revision = revision};

    if (c->cfg.changed != NULL)
        c->cfg.changed(&x, (struct slice){0}, (struct slice){0}, c->cfg.arg);
}

static void take_state(struct consensus *c, struct slice content)
{
    struct engine_state s;
    struct engine_server *servers;

    memcpy(&s, content.ptr, sizeof s);
    servers = calloc(s.servers_len + 1, sizeof *servers);
    if (servers == NULL)
        return;
    memcpy(servers, content.ptr + sizeof s, s.servers_len * sizeof *servers);
    free(c->servers);
    c->servers = servers;
    if (c->state.term == 0)
        c->first_term = s.term;
    if (s.is_leader && !c->state.is_leader)
        log_info(LOG_CLUSTER, "this node leads, in term %" PRIu64, s.term);
    if (s.lacks_snapshots && !c->has_started)
        log_warn(LOG_CLUSTER, "this node gives its vote to another member as "
                              "soon as it can: " ENGINE_NO_SNAPSHOTS);
    if (s.is_full && !c->state.is_full)
        log_error(LOG_CLUSTER, CONSENSUS_NO_SPACE);
    c->state = s;
    c->has_started = true;
    c->failure = ENGINE_DONE;
    backoff_reset(&c->restart);
    c->why[0] = '\0';
    if (s.is_whole && c->seat.is_first) {
        c->seat.is_first = false;
        (void)!seat_save(c);
    }
    calls_try(c);
    consensus_look(c);
}

static void take_result(struct consensus *c, struct slice content)
{
    struct engine_call *call;
    struct engine_result r;

    memcpy(&r, content.ptr, sizeof r);
    call = map_remove(&c->calls, &r.number);
    if (call == NULL)
        return;
    call->number = 0;
    call->done(call, &r,
               (struct slice){content.ptr + sizeof r, content.len - sizeof r});
}

static void take_change(struct consensus *c, struct slice content)
{
    struct engine_change x;
    const uint8_t *key = content.ptr + sizeof x;

    memcpy(&x, content.ptr, sizeof x);
    c->state.revision = x.revision;
    if (c->cfg.changed != NULL)
        c->cfg.changed(&x, (struct slice){key, x.key_len},
                       (struct slice){key + x.key_len, x.value_len},
                       c->cfg.arg);
}

static void take_log(struct slice content)
{
    enum log_level level;

    memcpy(&level, content.ptr, sizeof level);
    log_line(level, LOG_CLUSTER, "%.*s", (int)(content.len - sizeof level),
             (const char *)content.ptr + sizeof level);
}

static void on_frame(uint8_t type, struct slice content, void *arg)
{
    struct consensus *c = arg;
    struct node_id to;
    uint64_t id;
    size_t head = sizeof id + sizeof to;

    if (c->frames == NULL)
        return; /* from the process of a former cluster */
    if (type == FRAME_SEND) {
        memcpy(&id, content.ptr, sizeof id);
        memcpy(&to, content.ptr + sizeof id, sizeof to);
        links_send(c, &to, id,
                   (struct slice){content.ptr + head, content.len - head});
    } else if (type == FRAME_RESULT) {
        take_result(c, content);
    } else if (type == FRAME_STATE) {
        take_state(c, content);
    } else if (type == FRAME_CHANGE) {
        take_change(c, content);
    } else if (type == FRAME_LOG) {
        take_log(content);
    } else if (type == FRAME_FAILURE) {
        snprintf(c->exit_reason, sizeof c->exit_reason, "%.*s",
                 (int)content.len, (const char *)content.ptr);
    }
}

/* Requests that the process did not answer may have been carried out. */
static void drop_calls(struct consensus *c)
{
    struct engine_result r = {.status = ENGINE_LOST};
    struct engine_call *call;

    for (size_t it = 0; (call = map_next(&c->calls, &it, NULL)) != NULL;
         it = 0) {
        map_remove(&c->calls, &call->number);
        call->number = 0;
        call->done(call, &r, (struct slice){0});
    }
}

static void leave_process(struct consensus *c)
{
    frames_free(c->frames);
    c->frames = NULL;
    c->state = (struct engine_state){0};
    drop_calls(c);
}

static void on_lost(void *arg)
{
    struct consensus *c = arg;

    frames_free(c->ending);
    c->ending = NULL;
    leave_process(c);
}

/* The process saves its keys and ends. */
static void request_close(struct consensus *c)
{
    if (c->frames != NULL)
        (void)!frames_send(c->frames, FRAME_CLOSE, (struct slice){0},
                           (struct slice){0});
}

static enum err spawn(struct consensus *c, int fd)
{
    char number[16], name[] = "firnd", flag[] = ENGINE_FLAG;
    char *argv[] = {name, flag, number, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attr;
    sigset_t none;
    int rc;

    if (c->cfg.program == NULL) {
        c->pid = fork();
        if (c->pid == 0)
            _exit((int)engine_run(fd));
        return c->pid < 0 ? err_from_errno(errno) : ERR_OK;
    }
    snprintf(number, sizeof number, "%d", PROCESS_FD);
    sigemptyset(&none);
    posix_spawn_file_actions_init(&actions);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
    /* This also keeps the descriptor open in the new program. */
    posix_spawn_file_actions_adddup2(&actions, fd, PROCESS_FD);
    rc = posix_spawn(&c->pid, c->cfg.program, &actions, &attr, argv, environ);
    posix_spawnattr_destroy(&attr);
    posix_spawn_file_actions_destroy(&actions);
    if (rc != 0)
        c->pid = 0;
    return err_from_errno(rc);
}

static enum err open_process(struct consensus *c)
{
    struct engine_open open = {.id = c->seat.id,
                               .node = c->cfg.self,
                               .is_first = c->seat.is_first,
                               .election_ms = ELECTION_MS,
                               .heartbeat_ms = HEARTBEAT_MS,
                               .level = c->level};
    int pair[2];
    enum err e;

    snprintf(open.dir, sizeof open.dir, "%s", c->dir);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
        return err_from_errno(errno);
    e = spawn(c, pair[1]);
    close(pair[1]);
    if (e != ERR_OK) {
        close(pair[0]);
        return e;
    }
    e = frames_new(c->cfg.loop, pair[0], FRAME_MAX, on_frame, on_lost, c,
                   &c->frames);
    if (e == ERR_OK)
        e = frames_send(c->frames, FRAME_OPEN,
                        (struct slice){(uint8_t *)&open, sizeof open},
                        (struct slice){0});
    return e;
}

static void start_process(struct consensus *c)
{
    enum err e;

    c->run = rng_u64();
    c->has_started = false;
    c->exit_reason[0] = '\0';
    e = open_process(c);
    if (e == ERR_OK)
        return;
    leave_process(c);
    fail_to_start(c, "start its process", e);
}

/* False: the directory still has the files of a former cluster. */
static bool move_former_data(struct consensus *c)
{
    enum err e;

    if (c->has_former_data && c->pid == 0) {
        e = seat_move_aside(c);
        c->has_former_data = e != ERR_OK;
        if (e != ERR_OK)
            fail_to_start(c, "move the data of the former cluster aside", e);
    }
    return !c->has_former_data;
}

/* An id that was never used, so it has confirmed nothing. */
static void take_seat(struct consensus *c, uint64_t epoch, bool is_first)
{
    enum err e;

    /* The last one still ends, and may write into the directory. */
    if (c->pid != 0 || !move_former_data(c))
        return;
    seat_prepare_dir(c, is_first);
    c->seat.epoch = epoch;
    c->seat.id = (rng_u64() >> 1) + 1;
    c->seat.is_first = is_first;
    e = seat_save(c);
    if (e != ERR_OK) {
        c->seat.id = 0;
        fail_to_start(c, "save the member state", e);
        return;
    }
    c->begins = false;
    start_process(c);
}

/* Begin a log in the next epoch, with the keys that this member has. */
static void begin_next_epoch(struct consensus *c)
{
    c->is_recovering = c->pid != 0;
    if (c->is_recovering)
        request_close(c);
    else
        take_seat(c, c->seat.epoch + 1, true);
}

void consensus_retire(struct consensus *c, uint64_t epoch, const char *why)
{
    if (c->seat.id == 0)
        return;
    log_warn(LOG_CLUSTER, "this node joins Raft again: %s", why);
    leave_process(c);
    c->seat.id = 0;
    c->seat.epoch = epoch;
    c->seat.is_first = false;
    c->has_heir = false;
    c->restart_ms = 0;
    (void)!seat_save(c);
}

static void on_exit_code(struct consensus *c, int status)
{
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;

    if (c->is_recovering) {
        begin_next_epoch(c);
        return;
    }
    if (c->is_closing || c->seat.id == 0)
        return;
    if (c->exit_reason[0] == '\0')
        snprintf(c->exit_reason, sizeof c->exit_reason,
                 "the process of Raft ended %s %d",
                 code < 0 ? "by signal" : "with exit code",
                 code < 0 ? WTERMSIG(status) : code);
    if (code == ENGINE_LOST_LOG) {
        c->failure = ENGINE_DONE;
        consensus_retire(c, c->seat.epoch, c->exit_reason);
    } else if (code >= ENGINE_DISK_FULL && code <= ENGINE_INCAPABLE) {
        set_failure(c, (enum engine_exit)code, c->exit_reason);
    } else if (!c->has_started) {
        set_failure(c, ENGINE_FAILED, c->exit_reason);
    } else {
        log_error(LOG_CLUSTER, "%s", c->exit_reason);
        delay_restart(c);
    }
}

static void look_for_exit(struct consensus *c)
{
    int status;

    /* The last frames, which say why the process ended, are read first. */
    if (c->pid == 0 || c->frames != NULL || c->ending != NULL ||
        waitpid(c->pid, &status, WNOHANG) != c->pid)
        return;
    c->pid = 0;
    (void)move_former_data(c);
    on_exit_code(c, status);
}

enum err consensus_call(struct consensus *c, struct engine_call *call,
                        enum frame_type type, struct slice content)
{
    uint64_t number = c->next_call + 1;
    enum err e;

    if (c->frames == NULL)
        return ERR_CLOSED;
    e = map_set(&c->calls, &number, call);
    if (e == ERR_OK)
        e = frames_send(c->frames, type,
                        (struct slice){(uint8_t *)&number, sizeof number},
                        content);
    if (e != ERR_OK) {
        map_remove(&c->calls, &number);
        return e;
    }
    call->number = c->next_call = number;
    return ERR_OK;
}

void consensus_forget(struct consensus *c, struct engine_call *call)
{
    if (call->number != 0)
        map_remove(&c->calls, &call->number);
    call->number = 0;
}

/* ---- the other members ----------------------------------------------------*/

static bool is_member(const struct consensus *c, const struct node_id *id)
{
    const struct consensus_members *m = &c->cfg.members;
    const struct node_id *one;
    size_t it = 0;

    while (c->is_in && (one = m->next(&it, m->arg)) != NULL)
        if (node_id_equal(one, id))
            return true;
    return false;
}

struct member_said *consensus_said(struct consensus *c,
                                   const struct node_id *id)
{
    struct member_said *s = map_get(&c->said, id);

    if (s != NULL || !is_member(c, id))
        return s;
    s = calloc(1, sizeof *s);
    if (s == NULL || map_set(&c->said, id, s) != ERR_OK) {
        free(s);
        return NULL;
    }
    s->node = *id;
    s->gone_ms = loop_now_ms(c->cfg.loop);
    return s;
}

static void drop_said(struct consensus *c, struct member_said *s)
{
    map_remove(&c->said, &s->node);
    links_ask_cancel(s->ask);
    free(s);
}

static bool has_responded(const struct member_said *s)
{
    return s->heard_ms != 0 && clock_mono_ms() - s->heard_ms < HEARD_MS;
}

/* A member repeats its flags for as long as they hold. */
static bool has_flag(const struct member_said *s, enum raft_flag flag)
{
    return (s->flags & flag) != 0 && clock_mono_ms() - s->flags_ms < HEARD_MS;
}

static bool expects_messages(const struct consensus *c,
                             const struct node_id *id)
{
    const struct engine_server *server =
        c->state.is_leader ? find_server(c, id) : NULL;

    return server != NULL && server->role != ENGINE_IDLE &&
           !node_id_equal(id, &c->cfg.self);
}

/* Members that were removed are forgotten; it is noted who is there. */
static void look_at_members(struct consensus *c)
{
    const struct consensus_members *m = &c->cfg.members;
    uint64_t now = loop_now_ms(c->cfg.loop);
    const struct node_id *id;
    struct member_said *s;

    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;)
        if (!is_member(c, &s->node))
            drop_said(c, s);
    for (size_t it = 0; c->is_in && (id = m->next(&it, m->arg)) != NULL;) {
        s = consensus_said(c, id);
        if (s == NULL)
            continue;
        if (node_id_equal(id, &c->cfg.self) || m->is_connected(id, m->arg))
            s->gone_ms = 0;
        else if (s->gone_ms == 0)
            s->gone_ms = now;
        if (s->message_ms == 0 || !expects_messages(c, id))
            s->message_ms = now;
    }
}

/* The member that has itself responded that it leads; NULL: none. */
static const struct member_said *find_leader(const struct consensus *c)
{
    const struct member_said *s;

    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;)
        if (has_responded(s) && s->has_leader &&
            node_id_equal(&s->leader, &s->node))
            return s;
    return NULL;
}

/* ---- who begins the log ---------------------------------------------------
 *
 * One member has the right to begin: the founder, or the member with the lowest id. If its
 * process cannot run, it gives up that right on disk, and only then passes it to one other member.
 * So two members never have it. The heir begins in the next epoch, so that its log prevails even
 * over a founder that is restored from an earlier backup. */

static bool can_begin(const struct consensus *c)
{
    const struct member_said *s;

    if (c->frames == NULL || !c->has_started || c->state.term != 0 ||
        c->is_recovering)
        return false;
    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;) {
        if (node_id_equal(&s->node, &c->cfg.self))
            continue;
        if (has_responded(s) ? s->has_leader : s->gone_ms == 0)
            return false;
    }
    return true;
}

static void appoint_heir(struct consensus *c, const struct node_id *heir)
{
    char id[NODE_ID_SHORT_SIZE];

    if (c->failure == ENGINE_DONE || c->pid != 0)
        return;
    if (!c->begins) {
        if (c->seat.id == 0 || !c->seat.is_first || seat_has_data(c))
            return;
        c->seat.is_first = false;
        if (seat_save(c) != ERR_OK) {
            c->seat.is_first = true;
            return;
        }
    }
    c->begins = false;
    c->has_heir = true;
    c->heir = *heir;
    node_id_short(heir, id);
    log_info(LOG_CLUSTER, "node %s begins the Raft log in place of this node",
             id);
}

static void accept_appointment(struct consensus *c)
{
    struct member_said *s;

    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;) {
        if (!s->has_appointed || s->epoch < c->seat.epoch || !can_begin(c))
            continue;
        s->has_appointed = false;
        c->seat.epoch = s->epoch;
        begin_next_epoch(c);
    }
}

/* ---- requests to the other members ----------------------------------------*/

/* The flags that the others must learn even if this member has nothing to ask. */
static uint8_t condition_flags(const struct consensus *c)
{
    return (c->failure != ENGINE_DONE ? RAFT_FLAG_FAILED : 0) |
           (c->state.lacks_snapshots ? RAFT_FLAG_UNFIT : 0) |
           (c->state.is_full ? RAFT_FLAG_FULL : 0);
}

uint8_t consensus_response_flags(struct consensus *c,
                                 const struct member_said *peer)
{
    if (!has_flag(peer, RAFT_FLAG_CAN_BEGIN))
        return condition_flags(c);
    if (!c->has_heir)
        appoint_heir(c, &peer->node);
    /* The heir is told again, in case the response was lost. */
    if (c->has_heir && node_id_equal(&c->heir, &peer->node))
        return condition_flags(c) | RAFT_FLAG_BEGIN;
    return condition_flags(c);
}

static void finish_leaving(struct consensus *c, enum err e)
{
    struct member_said *s =
        c->left != NULL ? map_get(&c->said, &c->left_id) : NULL;
    consensus_left_fn *left = c->left;

    c->left = NULL;
    /* It may stay after all. */
    if (s != NULL && e != ERR_OK)
        s->is_leaving = false;
    if (left != NULL)
        left(e, c->left_arg);
}

static void on_said(enum err e, const struct raft_answer *a, void *arg)
{
    struct member_said *s = arg;

    s->ask = NULL;
    if (e != ERR_OK) {
        s->has_leader = false;
        return;
    }
    s->id = a->id;
    s->epoch = a->epoch;
    s->heard_ms = clock_mono_ms();
    s->leader = a->leader;
    s->has_leader = a->has_leader;
    /* Only the response to LEAVE says whether the leaving member is still listed. */
    s->has_us = s->asked_kind != RAFT_ASK_LEAVE || a->result.has_more;
    s->revision = a->result.revision;
    s->flags = a->entries.len > 0 ? a->entries.ptr[0] : 0;
    s->flags_ms = s->heard_ms;
    s->has_appointed = (s->flags & RAFT_FLAG_BEGIN) != 0;
}

/* Without a majority, every member polls all others. Those without a vote are the most, and are
 * not needed for an election, so they poll less often in a large cluster. */
static uint64_t ask_interval_ms(const struct consensus *c,
                                enum raft_ask_kind kind)
{
    const struct engine_server *self =
        kind == RAFT_ASK_JOIN ? find_server(c, &c->cfg.self) : NULL;

    if (self == NULL || self->role == ENGINE_VOTES)
        return ASK_AGAIN_MS;
    return ASK_AGAIN_MS + ASK_SPREAD_MS * c->said.len;
}

static void ask_member(struct consensus *c, struct member_said *s,
                       enum raft_ask_kind kind)
{
    uint64_t now = clock_mono_ms();
    uint8_t bytes[sizeof c->seat.id + 1];
    struct slice content = {bytes, sizeof bytes};

    if (s->ask != NULL || now - s->asked_ms < ask_interval_ms(c, kind) ||
        node_id_equal(&s->node, &c->cfg.self))
        return;
    if (kind == RAFT_ASK_LEAVE) {
        content = (struct slice){c->left_id.b, NODE_ID_LEN};
    } else {
        s->sent_flags = condition_flags(c);
        memcpy(bytes, &c->seat.id, sizeof c->seat.id);
        bytes[sizeof c->seat.id] =
            s->sent_flags | (can_begin(c) ? RAFT_FLAG_CAN_BEGIN : 0);
    }
    s->asked_ms = now;
    s->asked_kind = (uint8_t)kind;
    (void)!links_ask(c, &s->node, kind, content, ASK_MS, on_said, s, &s->ask);
}

/* Repeat this member's flags while it has any, and report once that they are gone. */
static void publish_flags(struct consensus *c)
{
    uint8_t flags = condition_flags(c);
    struct member_said *s;

    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;)
        if (s->gone_ms == 0 && (flags != 0 || s->sent_flags != 0))
            ask_member(c, s, RAFT_ASK_LEADER);
}

/* Ask all, and remember who leads as most of them say. */
static void ask_members(struct consensus *c, enum raft_ask_kind kind)
{
    struct member_said *s;

    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;) {
        if (s->has_leader && has_responded(s)) {
            c->has_hint = true;
            c->hint = s->leader;
        }
        ask_member(c, s, s->gone_ms == 0 ? kind : RAFT_ASK_LEADER);
    }
}

/* 0: no member that has responded has keys. */
static uint64_t highest_epoch(const struct consensus *c)
{
    const struct member_said *s;
    uint64_t epoch = 0;

    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;)
        if (has_responded(s) && s->epoch > epoch)
            epoch = s->epoch;
    return epoch;
}

/* This node has no id in Raft. */
static void look_for_keys(struct consensus *c)
{
    uint64_t epoch = highest_epoch(c);
    bool is_lowest = true, is_sure = true;
    struct member_said *s;

    if (epoch > 0) {
        take_seat(c, epoch, false);
        return;
    }
    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;) {
        bool is_heard = has_responded(s);
        char id[NODE_ID_SHORT_SIZE];

        if (node_id_equal(&s->node, &c->cfg.self))
            continue;
        if (!is_heard) {
            node_id_short(&s->node, id);
            set_why(c, "node %s has not said whether it has keys", id);
        }
        is_sure &= is_heard;
        is_lowest &= node_id_compare(&c->cfg.self, &s->node) < 0;
    }
    if (c->had_seat && is_sure)
        set_why(c, "all members have lost their logs, as after a return to "
                   "backups; `firn cluster recover` goes on with the keys of "
                   "this one");
    else if (c->had_seat)
        set_why(c, "this node has lost its log, as after a return to a backup, "
                   "and waits for a member that has one");
    else if (is_sure && is_lowest)
        take_seat(c, 1, true);
}

/* A node whose process cannot run receives no Raft messages. It learns of changed keys, and of a
 * new epoch, from the responses of the others. */
static void follow_without_process(struct consensus *c)
{
    const struct member_said *leader = find_leader(c);

    if (leader == NULL)
        return;
    if (leader->epoch > c->seat.epoch && c->pid == 0)
        consensus_retire(c, leader->epoch, "another member began a new log");
    if (leader->revision != c->polled_revision) {
        c->polled_revision = leader->revision;
        report_reset(c, leader->revision);
    }
}

/* ---- leading --------------------------------------------------------------*/

static void on_changed(struct engine_call *call, const struct engine_result *r,
                       struct slice entries)
{
    struct consensus *c = LIST_ENTRY(call, struct consensus, change);

    if (r->status == ENGINE_OK)
        consensus_look(c);
}

/* For how long a member has not taken part; 0: it does. Its node may be connected while its Raft
 * process hangs, or has failed on a version that sends no flags. */
static uint64_t absent_ms(const struct consensus *c,
                          const struct member_said *s)
{
    uint64_t now = loop_now_ms(c->cfg.loop);
    uint64_t offline_ms = s->gone_ms > 0 ? now - s->gone_ms + 1 : 0;
    uint64_t silent_ms = s->message_ms > 0 ? now - s->message_ms : 0;

    if (has_flag(s, RAFT_FLAG_FAILED))
        return UINT64_MAX;
    return silent_ms > SILENT_MS && silent_ms > offline_ms ? silent_ms
                                                           : offline_ms;
}

static struct voter_view view_of(const struct consensus *c,
                                 const struct member_said *s)
{
    const struct consensus_members *m = &c->cfg.members;
    bool is_self = node_id_equal(&s->node, &c->cfg.self);

    return (struct voter_view){
        .node = s->node,
        .id = is_self ? c->seat.id : s->id,
        .gone_ms = absent_ms(c, s),
        .site = m->site != NULL ? m->site(&s->node, m->arg) : 0,
        .is_leaving = s->is_leaving,
        .is_unfit =
            is_self ? c->state.lacks_snapshots : has_flag(s, RAFT_FLAG_UNFIT)};
}

static void change_servers(struct consensus *c)
{
    struct voter_view *views = calloc(c->said.len + 1, sizeof *views);
    struct member_said *s;
    struct engine_member next;
    size_t len = 0;

    if (views == NULL)
        return;
    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;)
        views[len++] = view_of(c, s);
    if (voters_next(&c->cfg.voters, &c->cfg.self, views, len, c->servers,
                    c->state.servers_len, &next)) {
        c->change.done = on_changed;
        (void)!consensus_call(c, &c->change, FRAME_MEMBER,
                              (struct slice){(uint8_t *)&next, sizeof next});
    }
    free(views);
}

/* ---- now and then ---------------------------------------------------------*/

static void look_at_leaving(struct consensus *c)
{
    struct member_said *left = consensus_said(c, &c->left_id), *s;
    bool is_out = c->frames == NULL || c->state.servers_len < 2 ||
                  (c->state.is_leader && !consensus_has_server(c, &c->left_id));

    if (left != NULL)
        left->is_leaving = true;
    for (size_t it = 0; (s = map_next(&c->said, &it, NULL)) != NULL;)
        is_out |= s->heard_ms > c->left_since_ms && s->epoch == c->seat.epoch &&
                  !s->has_us && s->has_leader &&
                  node_id_equal(&s->leader, &s->node);
    if (is_out)
        finish_leaving(c, ERR_OK);
    else if (clock_mono_ms() - c->left_since_ms > LEAVE_MS)
        finish_leaving(c, ERR_TIMEOUT);
    else
        ask_members(c, RAFT_ASK_LEAVE);
}

static void bring_up_process(struct consensus *c)
{
    if (c->pid != 0 || loop_now_ms(c->cfg.loop) < c->restart_ms)
        return;
    if (c->seat.id != 0)
        start_process(c);
    else if (c->begins)
        take_seat(c, 1, true);
    else
        look_for_keys(c);
}

void consensus_look(struct consensus *c)
{
    if (!c->is_in || c->is_closing || c->is_looking)
        return;
    c->is_looking = true;
    if (c->left != NULL)
        look_at_leaving(c);
    if (c->frames == NULL || c->failure != ENGINE_DONE) {
        /* Others can do without this process what is asked here. */
        ask_members(c, RAFT_ASK_LEADER);
        if (c->failure != ENGINE_DONE)
            follow_without_process(c);
        bring_up_process(c);
    } else if (c->state.has_leader) {
        if (c->state.is_leader && c->change.number == 0)
            change_servers(c);
        publish_flags(c);
    } else if (c->has_started) {
        ask_members(c, RAFT_ASK_JOIN);
        accept_appointment(c);
    }
    c->is_looking = false;
}

static void on_look(struct timer *t, void *arg)
{
    struct consensus *c = arg;

    look_for_exit(c);
    look_at_members(c);
    links_tick(c);
    consensus_look(c);
}

static void on_soon(struct timer *t, void *arg)
{
    calls_try(arg);
}

/* ---- interface ------------------------------------------------------------*/

static void leave_cluster(struct consensus *c)
{
    struct member_said *s;
    size_t it = 0;

    c->is_in = false;
    calls_end(c, ERR_NOT_FOUND);
    request_close(c);
    if (c->frames != NULL)
        c->ending = c->frames;
    c->frames = NULL;
    leave_process(c);
    while ((s = map_next(&c->said, &it, NULL)) != NULL)
        drop_said(c, s);
    c->seat = (struct raft_seat){0};
    c->has_former_data = true;
    c->begins = c->has_heir = c->has_hint = c->is_recovering = false;
    c->why[0] = '\0';
    /* Revisions begin again in the next cluster. */
    report_reset(c, 0);
}

void consensus_enter(struct consensus *c, const struct hash *cluster,
                     bool is_new)
{
    if (cluster != NULL && c->is_in && hash_equal(cluster, &c->seat.cluster))
        return;
    if (c->is_in)
        leave_cluster(c);
    c->failure = ENGINE_DONE;
    c->restart_ms = 0;
    c->had_seat =
        cluster != NULL && !c->has_former_data && seat_load(c, cluster);
    c->has_former_data = !c->had_seat;
    (void)move_former_data(c);
    if (cluster == NULL)
        return;
    c->is_in = true;
    c->seat.cluster = *cluster;
    look_at_members(c);
    c->begins = is_new;
    consensus_look(c);
}

void consensus_set_level(struct consensus *c, uint32_t level)
{
    if (level == c->level)
        return;
    c->level = level;
    links_close_outdated(c);
    if (c->frames != NULL)
        (void)!frames_send(c->frames, FRAME_LEVEL,
                           (struct slice){(uint8_t *)&level, sizeof level},
                           (struct slice){0});
}

/* Is a majority there without this member? */
static bool can_spare(const struct consensus *c, const struct node_id *id)
{
    size_t others = 0, there = 0;

    for (size_t i = 0; i < c->state.servers_len; i++) {
        const struct engine_server *s = &c->servers[i];
        const struct member_said *m = map_get(&c->said, &s->node);

        if (s->role != ENGINE_VOTES || node_id_equal(&s->node, id))
            continue;
        others++;
        there += m != NULL && absent_ms(c, m) == 0;
    }
    return 2 * there > others;
}

void consensus_leave(struct consensus *c, const struct node_id *id,
                     consensus_left_fn *done, void *arg)
{
    if (!c->is_in || c->frames == NULL || c->left != NULL || can_spare(c, id)) {
        done(c->left != NULL ? ERR_BUSY : ERR_OK, arg);
        return;
    }
    c->left = done;
    c->left_id = *id;
    c->left_arg = arg;
    c->left_since_ms = clock_mono_ms();
    consensus_look(c);
}

enum err consensus_recover(struct consensus *c, struct errmsg *em)
{
    struct consensus_info info;

    consensus_get_info(c, &info);
    if (info.state == CONSENSUS_NONE) {
        err_set(em, "this node belongs to no cluster with a list of members");
        return ERR_NOT_FOUND;
    }
    if (info.has_leader) {
        err_set(em, "the cluster has a majority; nothing is lost");
        return ERR_EXISTS;
    }
    if (c->failure != ENGINE_DONE && c->failure != ENGINE_FAILED) {
        err_set(em, "%s; or run `firn cluster recover` on another member",
                c->failure_reason);
        return ERR_IO;
    }
    log_warn(LOG_CLUSTER, "the keys of the cluster go on with what this node "
                          "has, as an operator decided");
    begin_next_epoch(c);
    return ERR_OK;
}

/* The leader as another member; NULL: there is none, or it is this member. */
static const struct member_said *remote_leader(const struct consensus *c)
{
    if (c->failure != ENGINE_DONE)
        return find_leader(c);
    return c->state.has_leader && !c->state.is_leader
               ? map_get(&c->said, &c->state.leader)
               : NULL;
}

enum err consensus_predict_write(const struct consensus *c)
{
    const struct member_said *leader = remote_leader(c);

    if (!c->is_in)
        return ERR_NOT_FOUND;
    if (c->state.is_leader)
        return c->state.is_full ? ERR_NO_SPACE : ERR_OK;
    if (leader != NULL)
        return has_flag(leader, RAFT_FLAG_FULL) ? ERR_NO_SPACE : ERR_OK;
    return c->failure == ENGINE_DISK_FULL ? ERR_NO_SPACE : ERR_UNREACHABLE;
}

static const char *describe_state(const struct consensus *c)
{
    if (!c->is_in)
        return "";
    if (c->failure != ENGINE_DONE)
        return c->failure_reason;
    if (consensus_predict_write(c) == ERR_NO_SPACE)
        return CONSENSUS_NO_SPACE;
    return c->state.lacks_snapshots ? ENGINE_NO_SNAPSHOTS : c->why;
}

void consensus_get_info(const struct consensus *c, struct consensus_info *out)
{
    const struct engine_state *s = &c->state;
    const struct member_said *leader = remote_leader(c);

    *out = (struct consensus_info){.write = consensus_predict_write(c),
                                   .why = describe_state(c),
                                   .has_leader = s->has_leader,
                                   .leader = s->leader,
                                   .term = s->term,
                                   .revision = s->revision,
                                   .servers = c->servers,
                                   .servers_len = s->servers_len,
                                   .beats = c->beats};
    if (c->failure != ENGINE_DONE && leader != NULL) {
        out->has_leader = true;
        out->leader = leader->node;
        out->revision = leader->revision;
    }
    if (!c->is_in)
        out->state = CONSENSUS_NONE;
    else if (c->failure != ENGINE_DONE)
        out->state = CONSENSUS_FAILED;
    else if (c->seat.id == 0)
        out->state = CONSENSUS_WAITING;
    else
        out->state = s->has_leader ? CONSENSUS_READY : CONSENSUS_NO_LEADER;
}

enum err consensus_new(const struct consensus_config *cfg,
                       struct consensus **out)
{
    struct consensus *c = calloc(1, sizeof *c);
    enum err e = ERR_NOMEM;

    if (c == NULL)
        return e;
    c->cfg = *cfg;
    c->session = (rng_u64() >> 1) + 1;
    c->next_write = 1;
    c->level = FEATURE_LEVEL_BASE;
    list_init(&c->waits);
    list_init(&c->asked);
    map_init(&c->calls, sizeof(uint64_t), SIZE_MAX);
    map_init(&c->said, NODE_ID_LEN, SIZE_MAX);
    map_init(&c->links, NODE_ID_LEN, SIZE_MAX);
    backoff_init(&c->restart, RESTART_FIRST_MS, RESTART_MAX_MS);
    c->dir = strdup(cfg->dir);
    if (c->dir != NULL)
        e = timer_new(cfg->loop, on_look, c, &c->look);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_soon, c, &c->soon);
    if (e != ERR_OK) {
        consensus_free(c);
        return e;
    }
    timer_start_repeat(c->look, LOOK_MS);
    *out = c;
    return ERR_OK;
}

void consensus_close(struct consensus *c)
{
    uint64_t until = clock_mono_ms() + CLOSE_MS;

    if (c == NULL)
        return;
    c->is_closing = true;
    finish_leaving(c, ERR_CLOSED);
    calls_end(c, ERR_CLOSED);
    request_close(c);
    while (c->pid != 0 && clock_mono_ms() < until) {
        loop_run_once(c->cfg.loop, 20);
        look_for_exit(c);
    }
    if (c->pid != 0) {
        kill(c->pid, SIGKILL);
        (void)waitpid(c->pid, NULL, 0);
        c->pid = 0;
    }
    on_lost(c);
    links_close(c);
    /* Dials end with a callback. */
    loop_run_once(c->cfg.loop, 0);
}

void consensus_free(struct consensus *c)
{
    struct member_said *s;
    struct raft_link *l;
    size_t it = 0;

    if (c == NULL)
        return;
    while ((s = map_next(&c->said, &it, NULL)) != NULL)
        drop_said(c, s);
    for (it = 0; (l = map_next(&c->links, &it, NULL)) != NULL;)
        free(l);
    map_clear(&c->said);
    map_clear(&c->links);
    map_clear(&c->calls);
    timer_free(c->look);
    timer_free(c->soon);
    free(c->servers);
    free(c->dir);
    free(c);
}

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

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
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
#include "base/statefile.h"
#include "quic/conn.h"
#include "quic/stream.h"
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
#define WAITS_MAX 4096
#define TRY_AGAIN_MS 20

#define MEMBER_FILE "member"
#define STATE_FILE "state"
#define ASIDE_FILE "state.old"
#define FORMER_PREFIX "former."
#define FORMER_STAGING FORMER_PREFIX "new"
#define FORMER_KEPT 3

static void calls_try(struct consensus *c);
static void consensus_look(struct consensus *c);
static enum err consensus_predict_write(const struct consensus *c);

/* ---- the Raft directory ---------------------------------------------------
 *
 * The directory of a member: the file "member", the keys as they were last carried out, and the
 * log of libraft.
 *
 * A member that joins gets all keys from the others. Its own keys belong to a log that is gone, so
 * their file is renamed. An operator can go on with it (consensus_recover) if the others are lost
 * before they have sent their keys.
 *
 * The files of a former cluster are kept in "former.1", and those of earlier ones in "former.2"
 * and "former.3": a node may have been removed by mistake, and be the last one with the keys. */

static void file_path(const struct consensus *c, const char *name,
                      char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/%s", c->dir, name);
}

enum err consensus_save_member(const struct consensus *c)
{
    char path[PATH_MAX + 16], cluster[HASH_TEXT_SIZE];
    struct buf text;
    enum err e;

    if (mkdir(c->dir, 0700) != 0 && errno != EEXIST)
        return err_from_errno(errno);
    hash_format(&c->member.cluster, cluster);
    buf_init(&text, 1024);
    e = buf_printf(&text,
                   "firn-raft 1\ncluster %s\nepoch %" PRIu64 "\nid %" PRIu64
                   "\nfirst %d\n",
                   cluster, c->member.epoch, c->member.id, c->member.is_first);
    file_path(c, MEMBER_FILE, path);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    if (e != ERR_OK && c->failure == PROCESS_OK)
        log_error(LOG_CLUSTER, "save %s: %s", path, err_text(e));
    return e;
}

struct member_reader {
    struct raft_member member;
    char cluster[HASH_TEXT_SIZE];
    int is_first;
    int fields; /* parsed so far; their order is fixed */
};

static enum err parse_member_line(char *line, void *arg)
{
    struct member_reader *r = arg;
    int n = 1; /* lines after the last field are ignored */

    if (r->fields == 0)
        n = sscanf(line, "cluster %64s", r->cluster);
    else if (r->fields == 1)
        n = sscanf(line, "epoch %" SCNu64, &r->member.epoch);
    else if (r->fields == 2)
        n = sscanf(line, "id %" SCNu64, &r->member.id);
    else if (r->fields == 3)
        n = sscanf(line, "first %d", &r->is_first);
    if (n != 1)
        return ERR_CORRUPT;
    r->fields++;
    return ERR_OK;
}

static const struct statefile member_file = {
    .magic = "firn-raft", .version = 1, .parse_line = parse_member_line};

static bool has_file(const struct consensus *c, const char *name)
{
    char path[PATH_MAX + 16];

    file_path(c, name, path);
    return access(path, F_OK) == 0;
}

static bool has_log(const struct consensus *c)
{
    return has_file(c, "metadata1") || has_file(c, "metadata2");
}

/* Does the directory contain a log or saved keys? */
static bool seat_has_data(const struct consensus *c)
{
    return has_log(c) || has_file(c, STATE_FILE) || has_file(c, ASIDE_FILE);
}

bool consensus_load_member(struct consensus *c, const struct hash *cluster)
{
    char path[PATH_MAX + 16];
    struct member_reader r = {0};
    struct raft_member s;
    enum err e;

    file_path(c, MEMBER_FILE, path);
    e = statefile_read(&member_file, path, &r, NULL);
    if (e != ERR_OK && e != ERR_CORRUPT && e != ERR_NEWER && e != ERR_IO)
        return false;
    s = r.member;
    s.is_first = r.is_first != 0;
    if (r.fields < 4 || hash_parse(r.cluster, &s.cluster) != ERR_OK)
        log_error(LOG_CLUSTER, "%s is damaged", path);
    else if (!hash_equal(&s.cluster, cluster))
        return false;
    /* A backup has no log. Without it this member must not vote under its old id. */
    if (!s.is_first && !has_log(c))
        s.id = 0;
    s.cluster = *cluster;
    c->member = s;
    return true;
}

/* Does this directory entry belong to the member, rather than to the directory? */
static bool is_member_file(const char *name)
{
    return name[0] != '.' && strcmp(name, "lock") != 0 &&
           strcmp(name, "lost+found") != 0 &&
           strncmp(name, FORMER_PREFIX, strlen(FORMER_PREFIX)) != 0;
}

static void delete_files(const char *path, bool keeps_state)
{
    const struct dirent *x;
    DIR *dir = opendir(path);

    if (dir == NULL)
        return;
    while ((x = readdir(dir)) != NULL)
        if (is_member_file(x->d_name) &&
            !(keeps_state && (strcmp(x->d_name, STATE_FILE) == 0 ||
                              strcmp(x->d_name, ASIDE_FILE) == 0)))
            (void)unlinkat(dirfd(dir), x->d_name, 0);
    closedir(dir);
}

static void former_path(const struct consensus *c, int number,
                        char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/" FORMER_PREFIX "%d", c->dir, number);
}

static enum err move_files(const char *from, const char *to)
{
    char path[PATH_MAX + 16 + NAME_MAX + 1];
    const struct dirent *x;
    DIR *dir = opendir(from);
    enum err e = ERR_OK;

    if (dir == NULL)
        return err_from_errno(errno);
    while (e == ERR_OK && (x = readdir(dir)) != NULL) {
        snprintf(path, sizeof path, "%s/%s", to, x->d_name);
        if (is_member_file(x->d_name) &&
            renameat(dirfd(dir), x->d_name, AT_FDCWD, path) != 0)
            e = err_from_errno(errno);
    }
    closedir(dir);
    return e;
}

/* Free the name "former.1". Only the oldest directory is ever deleted. */
static void rotate_former(const struct consensus *c)
{
    char older[PATH_MAX + 16], newer[PATH_MAX + 16];

    former_path(c, 1, newer);
    if (access(newer, F_OK) != 0)
        return;
    former_path(c, FORMER_KEPT, older);
    delete_files(older, false);
    for (int i = FORMER_KEPT; i > 1; i--) {
        former_path(c, i, older);
        former_path(c, i - 1, newer);
        (void)rename(newer, older);
    }
}

/* Move the files of a former cluster into "former.1". The process must not be running. After an
 * error, another call continues the work. The files are moved one by one, because the directory
 * itself may be a mount point. */
static enum err seat_move_aside(const struct consensus *c)
{
    char staging[PATH_MAX + 16], newest[PATH_MAX + 16];
    enum err e;

    if (!seat_has_data(c) && !has_file(c, FORMER_STAGING)) {
        delete_files(c->dir, false);
        return ERR_OK;
    }
    file_path(c, FORMER_STAGING, staging);
    if (mkdir(staging, 0700) != 0 && errno != EEXIST)
        return err_from_errno(errno);
    e = move_files(c->dir, staging);
    if (e != ERR_OK)
        return e;
    rotate_former(c);
    former_path(c, 1, newest);
    if (rename(staging, newest) != 0)
        return err_from_errno(errno);
    log_info(LOG_CLUSTER, "the Raft data of the former cluster is kept in %s",
             newest);
    return ERR_OK;
}

/* Prepare for a new Raft id. With `is_first`, the member keeps its keys. */
static void seat_prepare_dir(const struct consensus *c, bool is_first)
{
    char state[PATH_MAX + 16], aside[PATH_MAX + 16];

    file_path(c, STATE_FILE, state);
    file_path(c, ASIDE_FILE, aside);
    delete_files(c->dir, true);
    if (!is_first)
        (void)rename(state, aside);
    else if (!has_file(c, STATE_FILE))
        (void)rename(aside, state);
}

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
static const struct consensus_server *find_server(const struct consensus *c,
                                                  const struct node_id *id)
{
    for (size_t i = 0; i < c->state.servers_len; i++)
        if (node_id_equal(&c->servers[i].node, id))
            return &c->servers[i];
    return NULL;
}

static bool consensus_has_server(const struct consensus *c,
                                 const struct node_id *id)
{
    return find_server(c, id) != NULL;
}

static void delay_restart(struct consensus *c)
{
    c->restart_ms =
        loop_now_ms(c->cfg.loop) + backoff_fail(&c->restart, rng_u64());
}

/* The process cannot run. A reason is logged once, however often the start is retried. */
static void set_failure(struct consensus *c, enum process_exit failure,
                        const char *reason)
{
    if (c->failure == PROCESS_OK)
        c->polled_revision = 0;
    if (c->failure == PROCESS_OK || strcmp(c->failure_reason, reason) != 0)
        log_error(LOG_CLUSTER, "this node takes no part in Raft: %s", reason);
    c->failure = failure;
    snprintf(c->failure_reason, sizeof c->failure_reason, "%s", reason);
    delay_restart(c);
    if (failure == PROCESS_INCAPABLE)
        c->restart_ms = UINT64_MAX;
}

static void fail_to_start(struct consensus *c, const char *action, enum err e)
{
    char reason[CONSENSUS_WHY_SIZE];

    snprintf(reason, sizeof reason, "Raft cannot %s: %s", action, err_text(e));
    set_failure(c, e == ERR_NO_SPACE ? PROCESS_DISK_FULL : PROCESS_FAILED,
                reason);
}

/* Watchers must read all keys again. */
static void report_reset(const struct consensus *c, uint64_t revision)
{
    struct consensus_change x = {.is_reset = true, .revision = revision};

    if (c->cfg.changed != NULL)
        c->cfg.changed(&x, (struct slice){0}, (struct slice){0}, c->cfg.arg);
}

static void take_state(struct consensus *c, struct slice content)
{
    struct process_state s;
    struct consensus_server *servers;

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
                              "soon as it can: " PROCESS_NO_SNAPSHOTS);
    if (s.is_full && !c->state.is_full)
        log_error(LOG_CLUSTER, CONSENSUS_NO_SPACE);
    c->state = s;
    c->has_started = true;
    c->failure = PROCESS_OK;
    backoff_reset(&c->restart);
    c->why[0] = '\0';
    if (s.is_whole && c->member.is_first) {
        c->member.is_first = false;
        (void)!consensus_save_member(c);
    }
    calls_try(c);
    consensus_look(c);
}

static void take_result(struct consensus *c, struct slice content)
{
    struct process_call *call;
    struct consensus_result r;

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
    struct consensus_change x;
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
    struct consensus_result r = {.status = ERR_TIMEOUT};
    struct process_call *call;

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
    c->state = (struct process_state){0};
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
    char number[16], name[] = "firnd", flag[] = PROCESS_FLAG;
    char *argv[] = {name, flag, number, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attr;
    sigset_t none;
    int rc;

    if (c->cfg.program == NULL) {
        c->pid = fork();
        if (c->pid == 0)
            _exit((int)process_run(fd));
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
    struct process_config open = {.id = c->member.id,
                                  .node = c->cfg.self,
                                  .is_first = c->member.is_first,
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

    assert(c->member.id != 0 && c->pid == 0);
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
    c->member.epoch = epoch;
    c->member.id = (rng_u64() >> 1) + 1;
    c->member.is_first = is_first;
    e = consensus_save_member(c);
    if (e != ERR_OK) {
        c->member.id = 0;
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
        take_seat(c, c->member.epoch + 1, true);
}

void consensus_retire(struct consensus *c, uint64_t epoch, const char *why)
{
    if (c->member.id == 0)
        return;
    log_warn(LOG_CLUSTER, "this node joins Raft again: %s", why);
    leave_process(c);
    c->member.id = 0;
    c->member.epoch = epoch;
    c->member.is_first = false;
    c->has_heir = false;
    c->restart_ms = 0;
    (void)!consensus_save_member(c);
}

static void on_exit_code(struct consensus *c, int status)
{
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;

    if (c->is_recovering) {
        begin_next_epoch(c);
        return;
    }
    if (c->is_closing || c->member.id == 0)
        return;
    if (c->exit_reason[0] == '\0')
        snprintf(c->exit_reason, sizeof c->exit_reason,
                 "the process of Raft ended %s %d",
                 code < 0 ? "by signal" : "with exit code",
                 code < 0 ? WTERMSIG(status) : code);
    if (code == PROCESS_LOST_LOG) {
        c->failure = PROCESS_OK;
        consensus_retire(c, c->member.epoch, c->exit_reason);
    } else if (code >= PROCESS_DISK_FULL && code <= PROCESS_INCAPABLE) {
        set_failure(c, (enum process_exit)code, c->exit_reason);
    } else if (!c->has_started) {
        set_failure(c, PROCESS_FAILED, c->exit_reason);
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

/* `call->done` runs once, never inside this call. ERR_CLOSED: there is no process. */
static enum err consensus_call(struct consensus *c, struct process_call *call,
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

static void consensus_forget(struct consensus *c, struct process_call *call)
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
    const struct consensus_server *server =
        c->state.is_leader ? find_server(c, id) : NULL;

    return server != NULL && server->role != CONSENSUS_SPARE &&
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

    if (c->failure == PROCESS_OK || c->pid != 0)
        return;
    if (!c->begins) {
        if (c->member.id == 0 || !c->member.is_first || seat_has_data(c))
            return;
        c->member.is_first = false;
        if (consensus_save_member(c) != ERR_OK) {
            c->member.is_first = true;
            return;
        }
    }
    /* This member has given up its right to begin the log, and passes it on only once. */
    assert(!c->has_heir && c->pid == 0);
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
        if (!s->has_appointed || s->epoch < c->member.epoch || !can_begin(c))
            continue;
        s->has_appointed = false;
        c->member.epoch = s->epoch;
        begin_next_epoch(c);
    }
}

/* ---- requests to the other members ----------------------------------------*/

/* The flags that the others must learn even if this member has nothing to ask. */
static uint8_t condition_flags(const struct consensus *c)
{
    return (c->failure != PROCESS_OK ? RAFT_FLAG_FAILED : 0) |
           (c->state.lacks_snapshots ? RAFT_FLAG_UNFIT : 0) |
           (c->state.is_full ? RAFT_FLAG_FULL : 0);
}

/* The flags for a response to `peer`. This may appoint `peer` to begin the log. */
static uint8_t consensus_response_flags(struct consensus *c,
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
    const struct consensus_server *self =
        kind == RAFT_ASK_JOIN ? find_server(c, &c->cfg.self) : NULL;

    if (self == NULL || self->role == CONSENSUS_VOTER)
        return ASK_AGAIN_MS;
    return ASK_AGAIN_MS + ASK_SPREAD_MS * c->said.len;
}

static void ask_member(struct consensus *c, struct member_said *s,
                       enum raft_ask_kind kind)
{
    uint64_t now = clock_mono_ms();
    uint8_t bytes[sizeof c->member.id + 1];
    struct slice content = {bytes, sizeof bytes};

    if (s->ask != NULL || now - s->asked_ms < ask_interval_ms(c, kind) ||
        node_id_equal(&s->node, &c->cfg.self))
        return;
    if (kind == RAFT_ASK_LEAVE) {
        content = (struct slice){c->left_id.b, NODE_ID_LEN};
    } else {
        s->sent_flags = condition_flags(c);
        memcpy(bytes, &c->member.id, sizeof c->member.id);
        bytes[sizeof c->member.id] =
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
    if (leader->epoch > c->member.epoch && c->pid == 0)
        consensus_retire(c, leader->epoch, "another member began a new log");
    if (leader->revision != c->polled_revision) {
        c->polled_revision = leader->revision;
        report_reset(c, leader->revision);
    }
}

/* ---- leading --------------------------------------------------------------*/

static void on_changed(struct process_call *call,
                       const struct consensus_result *r, struct slice entries)
{
    struct consensus *c = LIST_ENTRY(call, struct consensus, change);

    if (r->status == ERR_OK)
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
        .id = is_self ? c->member.id : s->id,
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
    struct server_change next;
    size_t len = 0;

    assert(c->state.is_leader && c->change.number == 0);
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

/* ---- response encoding ----------------------------------------------------*/

/* On the wire a status is a pair: an index in this table, then the number of kv_encode_status().
 * The second number counts only if the first is 0. */
static const enum err call_statuses[] = {
    ERR_OK, ERR_UNREACHABLE, ERR_TIMEOUT, ERR_BUSY, ERR_NO_SPACE, ERR_REFUSED};
#define CALL_STATUSES_LEN (sizeof call_statuses / sizeof *call_statuses)

static uint64_t encode_call_status(enum err status)
{
    for (size_t i = 0; i < CALL_STATUSES_LEN; i++)
        if (call_statuses[i] == status)
            return i;
    assert(kv_encode_status(status) > 0);
    return 0;
}

enum err raft_put_answer(struct buf *out, const struct raft_answer *a)
{
    const struct consensus_result *r = &a->result;
    uint64_t call = encode_call_status(r->status);
    uint64_t command = call == 0 ? (uint64_t)kv_encode_status(r->status) : 0;
    const uint64_t v[] = {call,          a->epoch,   a->id,
                          a->has_leader, command,    r->key_revision,
                          r->revision,   r->entries, r->has_more};
    enum err e = buf_add_varints(out, v, sizeof v / sizeof *v);

    if (e == ERR_OK)
        e = buf_add(out, a->leader.b, NODE_ID_LEN);
    return e == ERR_OK ? buf_add(out, a->entries.ptr, a->entries.len) : e;
}

enum err raft_read_answer(struct slice bytes, struct raft_answer *out)
{
    uint8_t leader[NODE_ID_LEN];
    struct raft_answer a = {0};
    struct cursor c;
    uint64_t v[9];
    enum err status;

    cursor_init(&c, bytes.ptr, bytes.len);
    if (!cursor_varints(&c, v, 9) || v[0] >= CALL_STATUSES_LEN ||
        !kv_decode_status(v[4], &status) || v[7] > KV_MAX_KEYS ||
        !cursor_bytes(&c, leader, sizeof leader) ||
        (v[3] != 0 && node_id_from_bytes(leader, &a.leader) != ERR_OK))
        return ERR_PROTO;

    a.epoch = v[1];
    a.id = v[2];
    a.has_leader = v[3] != 0;
    a.result = (struct consensus_result){
        .status = v[0] != 0 ? call_statuses[v[0]] : status,
        .key_revision = v[5],
        .revision = v[6],
        .entries = (size_t)v[7],
        .has_more = v[8] != 0};
    a.entries = (struct slice){c.ptr, cursor_left(&c)};
    *out = a;
    return ERR_OK;
}

bool consensus_next_entry(struct slice *entries, struct kv_entry *out)
{
    struct cursor c;
    uint64_t v[5];
    struct slice key, value;

    cursor_init(&c, entries->ptr, entries->len);
    if (!cursor_varints(&c, v, 5) || v[3] > KV_KEY_MAX || v[4] > KV_VALUE_MAX ||
        !cursor_slice(&c, (size_t)v[3], &key) ||
        !cursor_slice(&c, (size_t)v[4], &value))
        return false;
    *out = (struct kv_entry){.key = key,
                             .value = value,
                             .created = v[0],
                             .revision = v[1],
                             .ttl_ms = v[2]};
    *entries = (struct slice){c.ptr, cursor_left(&c)};
    return true;
}

/* ---- writes and reads -----------------------------------------------------
 *
 * A call goes to the process of this node if it leads, else to the leader,
 * and back:
 *
 *     consensus_write -> calls_try -> process, or another member -> finish_wait
 *                            ^                                   |
 *                            └── no leader, or it has changed ───┘
 *
 * A request without an answer is sent again, to the next leader if there is a new one. A write
 * keeps its number in the session, so the leader does not carry it out twice. */

/* A write or a read of this node. */
struct consensus_wait {
    struct list node;
    struct consensus *c;
    struct process_call call; /* to the process of this node */
    struct raft_ask *ask;     /* to another member */
    struct node_id asked;     /* which */
    enum raft_ask_kind kind;
    bool is_local;   /* a read of what is here */
    uint64_t number; /* of a write in the session */
    uint64_t until_ms;
    bool was_sent; /* perhaps it is carried out */
    struct buf content;
    consensus_done_fn *done;
    void *arg;
};

static enum err put_read(struct buf *out, const struct consensus_query *r,
                         struct slice key, struct slice after)
{
    enum err e = buf_add_varints(
        out, (uint64_t[]){r->is_list, r->limit, key.len, after.len}, 4);

    if (e == ERR_OK)
        e = buf_add(out, key.ptr, key.len);
    return e == ERR_OK ? buf_add(out, after.ptr, after.len) : e;
}

/* The same as a frame for the process. */
static enum err translate_read(struct slice content, bool is_strong,
                               struct buf *out)
{
    struct cursor c;
    struct slice rest;
    uint64_t v[4];
    struct consensus_query r;
    enum err e;

    cursor_init(&c, content.ptr, content.len);
    if (!cursor_varints(&c, v, 4) || v[2] > KV_KEY_MAX || v[3] > KV_KEY_MAX ||
        cursor_left(&c) != v[2] + v[3])
        return ERR_PROTO;
    (void)cursor_slice(&c, (size_t)(v[2] + v[3]), &rest);
    r = (struct consensus_query){.is_strong = is_strong,
                                 .is_list = v[0] != 0,
                                 .limit = (size_t)v[1],
                                 .key_len = (size_t)v[2],
                                 .after_len = (size_t)v[3]};
    e = buf_add(out, &r, sizeof r);
    return e == ERR_OK ? buf_add(out, rest.ptr, rest.len) : e;
}

/* ERR_CLOSED: there is no process. */
static enum err call_process(struct consensus *c, struct process_call *call,
                             enum raft_ask_kind kind, struct slice content,
                             bool is_strong)
{
    struct buf frame;
    enum err e;

    if (kind == RAFT_ASK_WRITE)
        return consensus_call(c, call, FRAME_WRITE, content);
    buf_init(&frame, sizeof(struct consensus_query) + 2 * KV_KEY_MAX);
    e = translate_read(content, is_strong, &frame);
    if (e == ERR_OK)
        e = consensus_call(c, call, FRAME_READ,
                           (struct slice){frame.ptr, frame.len});
    buf_clear(&frame);
    return e;
}

static void finish_wait(struct consensus_wait *w, enum err e,
                        const struct consensus_result *r, struct slice entries)
{
    consensus_forget(w->c, &w->call);
    links_ask_cancel(w->ask);
    list_remove(&w->node);
    w->c->waits_len--;
    w->done(e, r, entries, w->arg);
    buf_clear(&w->content);
    free(w);
}

/* Nobody has carried it out in time. */
static void give_up(struct consensus_wait *w)
{
    enum err e = ERR_UNREACHABLE;

    /* A request that is still unanswered may yet be carried out. */
    if (w->was_sent || (w->kind == RAFT_ASK_WRITE &&
                        (w->call.number != 0 || links_ask_was_sent(w->ask))))
        e = ERR_TIMEOUT;
    else if (w->kind == RAFT_ASK_WRITE &&
             consensus_predict_write(w->c) == ERR_NO_SPACE)
        e = ERR_NO_SPACE;
    finish_wait(w, e, &(struct consensus_result){0}, (struct slice){0});
}

static void try_later(struct consensus *c)
{
    if (!timer_is_active(c->soon))
        timer_start(c->soon, TRY_AGAIN_MS);
}

static void take_wait_result(struct consensus_wait *w,
                             const struct consensus_result *r,
                             struct slice entries)
{
    switch (r->status) {

    case ERR_NO_SPACE:
        finish_wait(w, w->was_sent ? ERR_TIMEOUT : ERR_NO_SPACE, r, entries);
        break;
    case ERR_TIMEOUT:
        w->was_sent = w->kind == RAFT_ASK_WRITE;
        /* fall through */
    case ERR_UNREACHABLE:
    case ERR_BUSY:
    case ERR_REFUSED:
        try_later(w->c);
        break;
    default:
        finish_wait(w, r->status, r, entries);
    }
}

static void on_result(struct process_call *call,
                      const struct consensus_result *r, struct slice entries)
{
    take_wait_result(LIST_ENTRY(call, struct consensus_wait, call), r, entries);
}

static void on_answer(enum err e, const struct raft_answer *a, void *arg)
{
    struct consensus_wait *w = arg;
    struct consensus *c = w->c;

    w->ask = NULL;
    if (e != ERR_OK) {
        /* The request may have arrived. */
        w->was_sent |= w->kind == RAFT_ASK_WRITE && e != ERR_UNREACHABLE;
        c->has_hint = false;
        try_later(c);
        return;
    }
    if (a->result.status == ERR_UNREACHABLE) {
        c->has_hint = a->has_leader;
        c->hint = a->leader;
    }
    take_wait_result(w, &a->result, a->entries);
}

static const struct node_id *leader_of(const struct consensus *c)
{
    if (c->frames != NULL && c->state.has_leader)
        return &c->state.leader;
    return c->has_hint ? &c->hint : NULL;
}

static void try_wait(struct consensus_wait *w)
{
    struct consensus *c = w->c;
    struct slice content = {w->content.ptr, w->content.len};
    const struct node_id *leader = leader_of(c);
    enum err e = ERR_UNREACHABLE;

    /* The one that was asked leads no more, so perhaps it never answers. */
    if (w->ask != NULL && c->frames != NULL && c->state.has_leader &&
        !node_id_equal(&w->asked, &c->state.leader)) {
        links_ask_cancel(w->ask);
        w->ask = NULL;
        w->was_sent |= w->kind == RAFT_ASK_WRITE;
    }
    if (w->call.number != 0 || w->ask != NULL)
        return;
    /* A node whose process cannot run has no keys of its own to read. */
    if ((w->is_local && c->failure == PROCESS_OK) ||
        (c->frames != NULL && c->state.is_leader))
        e = call_process(c, &w->call, w->kind, content, !w->is_local);
    else if (leader != NULL && !node_id_equal(leader, &c->cfg.self)) {
        w->asked = *leader;
        e = links_ask(c, leader, w->kind, content, ASK_MS, on_answer, w,
                      &w->ask);
    }
    if (e != ERR_OK)
        try_later(c);
}

static void calls_try(struct consensus *c)
{
    uint64_t now = loop_now_ms(c->cfg.loop);

    LIST_FOREACH (it, tmp, &c->waits) {
        struct consensus_wait *w = LIST_ENTRY(it, struct consensus_wait, node);

        if (now >= w->until_ms)
            give_up(w);
        else
            try_wait(w);
    }
    if (!list_is_empty(&c->waits))
        try_later(c);
}

static void calls_end(struct consensus *c, enum err e)
{
    LIST_FOREACH (it, tmp, &c->waits)
        finish_wait(LIST_ENTRY(it, struct consensus_wait, node), e,
                    &(struct consensus_result){0}, (struct slice){0});
}

/* Writes up to this number are answered. */
static uint64_t first_open(const struct consensus *c)
{
    LIST_FOREACH (it, tmp, &c->waits) {
        const struct consensus_wait *w =
            LIST_ENTRY(it, struct consensus_wait, node);

        if (w->number != 0)
            return w->number;
    }
    return c->next_write;
}

/* NULL: answered. */
static struct consensus_wait *new_wait(struct consensus *c,
                                       enum raft_ask_kind kind,
                                       uint64_t timeout_ms,
                                       consensus_done_fn *done, void *arg)
{
    enum err e = !c->is_in                   ? ERR_UNSUPPORTED
                 : c->is_closing             ? ERR_CLOSED
                 : c->waits_len >= WAITS_MAX ? ERR_LIMIT
                 : kind == RAFT_ASK_WRITE &&
                         c->next_write - first_open(c) >= KV_WINDOW - 1
                     ? ERR_LIMIT
                     : ERR_OK;
    struct consensus_wait *w = e == ERR_OK ? calloc(1, sizeof *w) : NULL;

    if (w == NULL) {
        done(e == ERR_OK ? ERR_NOMEM : e, &(struct consensus_result){0},
             (struct slice){0}, arg);
        return NULL;
    }
    w->c = c;
    w->kind = kind;
    w->call.done = on_result;
    w->until_ms = loop_now_ms(c->cfg.loop) + timeout_ms;
    w->done = done;
    w->arg = arg;
    buf_init(&w->content, KV_COMMAND_MAX);
    list_push_back(&c->waits, &w->node);
    c->waits_len++;
    return w;
}

static void start_wait(struct consensus_wait *w, enum err e)
{
    if (e != ERR_OK)
        finish_wait(w, e, &(struct consensus_result){0}, (struct slice){0});
    else
        try_wait(w);
}

void consensus_write(struct consensus *c, const struct kv_command *command,
                     uint64_t timeout_ms, consensus_done_fn *done, void *arg)
{
    struct kv_command full = *command; /* `done` may free it */
    struct consensus_wait *w =
        new_wait(c, RAFT_ASK_WRITE, timeout_ms, done, arg);

    if (w == NULL)
        return;
    full.session = c->session;
    full.answered = first_open(c);
    full.number = w->number = c->next_write++;
    /* The session keeps the result until this write has been answered. */
    assert(full.session != 0 && full.number - full.answered < KV_WINDOW);
    start_wait(w, kv_put_command(&w->content, &full));
}

void consensus_read(struct consensus *c, const struct consensus_query *r,
                    struct slice key, struct slice after, uint64_t timeout_ms,
                    consensus_done_fn *done, void *arg)
{
    struct consensus_wait *w =
        new_wait(c, RAFT_ASK_READ, timeout_ms, done, arg);

    if (w == NULL)
        return;
    w->is_local = !r->is_strong;
    start_wait(w, put_read(&w->content, r, key, after));
}

/* ---- requests of other members --------------------------------------------*/

/* A write or a read of another member, while the process works on it. */
struct raft_asked {
    struct list node; /* consensus.asked */
    struct consensus *c;
    struct process_call call;
    struct stream *stream;
};

static void send_answer(struct consensus *c, struct stream *s,
                        struct raft_answer *a)
{
    struct buf out;

    /* With epoch 0 from a node that is about to begin the log, another would begin one too. */
    a->epoch = c->member.id != 0 ? c->member.epoch : c->begins ? 1 : 0;
    a->id = c->member.id;
    a->has_leader = c->frames != NULL && c->state.has_leader;
    a->leader = a->has_leader ? c->state.leader : c->cfg.self;
    buf_init(&out, SIZE_MAX);
    if (raft_put_answer(&out, a) != ERR_OK ||
        stream_send(s, out.ptr, out.len, free, out.ptr) != ERR_OK) {
        buf_clear(&out);
        stream_reset(s, 0);
        return;
    }
    stream_finish(s);
}

static void drop_asked(struct raft_asked *x)
{
    consensus_forget(x->c, &x->call);
    list_remove(&x->node);
    free(x);
}

static void on_asked_result(struct process_call *call,
                            const struct consensus_result *r,
                            struct slice entries)
{
    struct raft_asked *x = LIST_ENTRY(call, struct raft_asked, call);
    struct raft_answer a = {.result = *r, .entries = entries};

    stream_set_ops(x->stream, NULL, NULL);
    send_answer(x->c, x->stream, &a);
    drop_asked(x);
}

static void on_asked_closed(struct stream *s, enum err e, void *arg)
{
    drop_asked(arg);
}

static const struct stream_ops asked_ops = {.closed = on_asked_closed};

static void pass_on(struct consensus *c, struct stream *s,
                    enum raft_ask_kind kind, struct slice content)
{
    struct raft_answer a = {.result.status = ERR_UNREACHABLE};
    struct raft_asked *x;
    enum err e;

    if (c->frames == NULL || !c->state.is_leader) {
        send_answer(c, s, &a);
        return;
    }
    x = calloc(1, sizeof *x);
    if (x == NULL) {
        stream_reset(s, 0);
        return;
    }
    x->c = c;
    x->stream = s;
    x->call.done = on_asked_result;
    list_push_back(&c->asked, &x->node);
    stream_set_ops(s, &asked_ops, x);
    e = call_process(c, &x->call, kind, content, true);
    if (e == ERR_OK)
        return;
    stream_set_ops(s, NULL, NULL);
    drop_asked(x);
    if (e == ERR_PROTO)
        stream_reset(s, 0);
    else
        send_answer(c, s, &a);
}

static bool read_leaving(struct consensus *c, struct cursor *in,
                         struct node_id *out)
{
    uint8_t id[NODE_ID_LEN];
    struct member_said *m;

    if (!cursor_bytes(in, id, sizeof id) ||
        node_id_from_bytes(id, out) != ERR_OK)
        return false;
    m = consensus_said(c, out);
    if (m != NULL)
        m->is_leaving = true;
    return true;
}

static void read_flags(struct cursor *in, struct member_said *m)
{
    if (!cursor_u8(in, &m->flags))
        m->flags = 0;
    m->flags_ms = clock_mono_ms();
}

void calls_asked(struct consensus *c, struct stream *s,
                 const struct node_id *from, struct slice request)
{
    struct member_said *m = consensus_said(c, from);
    struct raft_answer a = {.result.status = ERR_OK};
    struct node_id left;
    struct cursor in;
    uint64_t id;
    uint8_t kind, flags;

    cursor_init(&in, request.ptr, request.len);
    if (m == NULL || !cursor_u8(&in, &kind)) {
        stream_reset(s, 0);
        return;
    }
    switch (kind) {
    case RAFT_ASK_WRITE:
    case RAFT_ASK_READ:
        pass_on(c, s, (enum raft_ask_kind)kind,
                (struct slice){in.ptr, cursor_left(&in)});
        return;
    case RAFT_ASK_JOIN:
        if (cursor_u64le(&in, &id))
            m->id = id;
        m->is_leaving = false;
        read_flags(&in, m);
        break;
    case RAFT_ASK_LEAVE:
        if (!read_leaving(c, &in, &left)) {
            stream_reset(s, 0);
            return;
        }
        a.result.has_more = consensus_has_server(c, &left);
        break;
    case RAFT_ASK_LEADER:
        if (cursor_u64le(&in, &id))
            read_flags(&in, m);
        break;
    default:
        stream_reset(s, 0);
        return;
    }
    if (c->frames == NULL || !c->state.is_leader)
        a.result.status = ERR_UNREACHABLE;
    flags = consensus_response_flags(c, m);
    a.entries = (struct slice){&flags, sizeof flags};
    a.result.revision = c->state.revision;
    send_answer(c, s, &a);
    consensus_look(c);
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
        is_out |= s->heard_ms > c->left_since_ms &&
                  s->epoch == c->member.epoch && !s->has_us && s->has_leader &&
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
    if (c->member.id != 0)
        start_process(c);
    else if (c->begins)
        take_seat(c, 1, true);
    else
        look_for_keys(c);
}

static void consensus_look(struct consensus *c)
{
    if (!c->is_in || c->is_closing || c->is_looking)
        return;
    c->is_looking = true;
    if (c->left != NULL)
        look_at_leaving(c);
    if (c->frames == NULL || c->failure != PROCESS_OK) {
        /* Others can do without this process what is asked here. */
        ask_members(c, RAFT_ASK_LEADER);
        if (c->failure != PROCESS_OK)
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
    calls_end(c, ERR_UNSUPPORTED);
    request_close(c);
    if (c->frames != NULL)
        c->ending = c->frames;
    c->frames = NULL;
    leave_process(c);
    while ((s = map_next(&c->said, &it, NULL)) != NULL)
        drop_said(c, s);
    c->member = (struct raft_member){0};
    c->has_former_data = true;
    c->begins = c->has_heir = c->has_hint = c->is_recovering = false;
    c->why[0] = '\0';
    /* Revisions begin again in the next cluster. */
    report_reset(c, 0);
}

void consensus_enter(struct consensus *c, const struct hash *cluster,
                     bool is_new)
{
    if (cluster != NULL && c->is_in && hash_equal(cluster, &c->member.cluster))
        return;
    if (c->is_in)
        leave_cluster(c);
    c->failure = PROCESS_OK;
    c->restart_ms = 0;
    c->had_seat = cluster != NULL && !c->has_former_data &&
                  consensus_load_member(c, cluster);
    c->has_former_data = !c->had_seat;
    (void)move_former_data(c);
    if (cluster == NULL)
        return;
    c->is_in = true;
    c->member.cluster = *cluster;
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
        const struct consensus_server *s = &c->servers[i];
        const struct member_said *m = map_get(&c->said, &s->node);

        if (s->role != CONSENSUS_VOTER || node_id_equal(&s->node, id))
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
        return ERR_UNSUPPORTED;
    }
    if (info.has_leader) {
        err_set(em, "the cluster has a majority; nothing is lost");
        return ERR_EXISTS;
    }
    if (c->failure != PROCESS_OK && c->failure != PROCESS_FAILED) {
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
    if (c->failure != PROCESS_OK)
        return find_leader(c);
    return c->state.has_leader && !c->state.is_leader
               ? map_get(&c->said, &c->state.leader)
               : NULL;
}

static enum err consensus_predict_write(const struct consensus *c)
{
    const struct member_said *leader = remote_leader(c);

    if (!c->is_in)
        return ERR_UNSUPPORTED;
    if (c->state.is_leader)
        return c->state.is_full ? ERR_NO_SPACE : ERR_OK;
    if (leader != NULL)
        return has_flag(leader, RAFT_FLAG_FULL) ? ERR_NO_SPACE : ERR_OK;
    return c->failure == PROCESS_DISK_FULL ? ERR_NO_SPACE : ERR_UNREACHABLE;
}

static const char *describe_state(const struct consensus *c)
{
    if (!c->is_in)
        return "";
    if (c->failure != PROCESS_OK)
        return c->failure_reason;
    if (consensus_predict_write(c) == ERR_NO_SPACE)
        return CONSENSUS_NO_SPACE;
    return c->state.lacks_snapshots ? PROCESS_NO_SNAPSHOTS : c->why;
}

void consensus_get_info(const struct consensus *c, struct consensus_info *out)
{
    const struct process_state *s = &c->state;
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
    if (c->failure != PROCESS_OK && leader != NULL) {
        out->has_leader = true;
        out->leader = leader->node;
        out->revision = leader->revision;
    }
    if (!c->is_in)
        out->state = CONSENSUS_NONE;
    else if (c->failure != PROCESS_OK)
        out->state = CONSENSUS_FAILED;
    else if (c->member.id == 0)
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

/* A cluster member's part in Raft: its directory, its Raft process, the writes and reads of this
 * node, and the requests of other members.
 *
 *     enter a cluster -> search for the leader (polls.c)
 *         some have keys  -> take a new Raft id -> start the process -> join the leader
 *         none has keys   -> the permanent member with the lowest node id creates the log
 *     as the leader -> change the server list, one server at a time (voters.h)
 *
 * The node restarts a Raft process that exits. A member rejoins with a new Raft id if it has lost
 * its log or any acknowledged entries. Each recovery from a lost majority (recovery.c)
 * creates a new log with a higher epoch number. A member that sees a higher epoch than its own
 * joins the log of that epoch.
 *
 * A member whose process cannot run reports the failure to the other members (enum raft_flag). The
 * failed member loses its vote and forwards all calls to the leader. If the failed member was due
 * to create the log, it appoints exactly one other member to do so. */
#include "raft/consensus.h"

#include <assert.h>
#include <dirent.h>
#include <endian.h>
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

#include "base/consumer_rules.h"
#include "base/io.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/statefile.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "raft/consensus_int.h"
#include "raft/consumer_keys.h"
#include "raft/grace.h"

#define REST_MS 1000 /* replaces RAFT_TICK_MS while nothing is pending */
#define REQUEST_TIMEOUT_MS                                                     \
    2000 /* doubled after each timeout of a sent request */
#define REQUEST_TIMEOUT_MAX_MS 8000
#define LEAVE_MS 5000   /* doubled while a leader can still transfer the vote */
#define BALANCE_MS 3000 /* between two checks of the spread of the voters */
#define CLOSE_MS 2000
#define ELECTION_MS 500
#define ELECTION_MAX_MS 4000
#define ELECTION_RTTS 4
#define ELECTION_CONSUMERS 50 /* lengthen the timeout by ELECTION_MS */
#define CROWD_CONSUMERS 8
#define CROWD_MS 10000
#define BATCH_PAUSE_PER_SERVER_MS 20
#define SURVEY_PER_CONSUMER_MS UINT64_C(2) /* see is_survey_due() */
#define TICK_PER_CONSUMER_MS 4
#define HEARTBEAT_MS 100
#define RESTART_FIRST_MS 100
#define RESTART_MAX_MS 10000
#define PROCESS_FD 3
#define LOCAL_CALLS_MAX 4096
#define RETRY_MS 20
#define RESEND_MAX_MS                                                          \
    250 /* between two requests of a call to the same member */

#define FILE_PATH_SIZE (PATH_MAX + 64)
#define MEMBER_FILE "member"
#define STATE_FILE "state"
#define ASIDE_FILE "state.old"
#define RESTORED_FILE "restored" /* store/restore/copy.c creates it */
#define FORMER_PREFIX "former."
#define FORMER_STAGING FORMER_PREFIX "new"
#define FORMER_KEPT 3
/* How long a node reports discarded changes. The report of a consumer is short, because an operator
 * cannot visit every host to end it. */
#define DISCARDED_MS (UINT64_C(7) * 86400000)
#define DISCARDED_CONSUMER_MS UINT64_C(3600000)

static void retry_calls(struct consensus *c);
static void reconcile(struct consensus *c);
static void adapt_election_timeout(struct consensus *c);
static enum err predict_write(const struct consensus *c);

/* ---- the Raft directory ---------------------------------------------------
 *
 * The directory contains the file "member", the saved keys ("state") and libraft's log.
 *
 * A member that joins receives all keys from the other members. The joining member's saved keys
 * belong to a log that no longer exists, so the file "state" is renamed to "state.old". If the
 * other members are lost before they have sent their keys, an operator can recover the cluster
 * from "state.old" (consensus_recover). The node saves its lost changes later (discarded.h).
 *
 * The empty file "restored" marks a log from a snapshot of the directory. The member must not vote
 * with that log, but a recovery may need its last commands. The process therefore runs once without
 * messages, and saves them with the keys. The member then rejoins like one that has lost its log.
 *
 * The files of the previous cluster are kept in "former.1", and those of earlier clusters in
 * "former.2" and "former.3". These files are kept because a node may have been removed by mistake
 * while it held the last copy of the keys. */

static void file_path(const struct consensus *c, const char *name,
                      char out[static FILE_PATH_SIZE])
{
    snprintf(out, FILE_PATH_SIZE, "%s/%s", c->dir, name);
}

enum err consensus_save_member(const struct consensus *c)
{
    char path[FILE_PATH_SIZE], cluster[HASH_TEXT_SIZE];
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
    if (e == ERR_OK && c->member.delegated_epoch != 0)
        e = buf_printf(&text, "delegated %" PRIu64 "\n",
                       c->member.delegated_epoch);
    file_path(c, MEMBER_FILE, path);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    if (e != ERR_OK && c->failure == PROCESS_OK)
        log_error(LOG_CLUSTER, "cannot save %s: %s", path, err_text(e));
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
    else if (r->fields == 4) /* optional */
        (void)sscanf(line, "delegated %" SCNu64, &r->member.delegated_epoch);
    if (n != 1)
        return ERR_CORRUPT;
    r->fields++;
    return ERR_OK;
}

static const struct statefile member_file = {
    .magic = "firn-raft", .version = 1, .parse_line = parse_member_line};

static bool has_file(const struct consensus *c, const char *name)
{
    char path[FILE_PATH_SIZE];

    file_path(c, name, path);
    return access(path, F_OK) == 0;
}

static bool has_log(const struct consensus *c)
{
    return has_file(c, "metadata1") || has_file(c, "metadata2");
}

/* Does the directory contain a log or saved keys? */
static bool has_raft_data(const struct consensus *c)
{
    return has_log(c) || has_file(c, STATE_FILE) || has_file(c, ASIDE_FILE);
}

bool consensus_load_member(struct consensus *c, const struct hash *cluster)
{
    char path[FILE_PATH_SIZE];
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
    if (max_u64(s.epoch, s.delegated_epoch) >= RAFT_EPOCH_LIMIT) {
        log_error(LOG_CLUSTER, "%s has an invalid epoch", path);
        s = (struct raft_member){0};
    }
    /* A backup contains no log, and a member without its log must not vote under its old id. */
    if (!s.is_first && !has_log(c))
        s.id = 0;
    s.is_restored = s.id != 0 && has_file(c, RESTORED_FILE);
    s.cluster = *cluster;
    c->member = s;
    return true;
}

/* Is this directory entry Raft data, as opposed to the lock or a subdirectory? */
static bool is_member_file(const char *name)
{
    return name[0] != '.' && strcmp(name, "lock") != 0 &&
           strcmp(name, "lost+found") != 0 &&
           strncmp(name, FORMER_PREFIX, strlen(FORMER_PREFIX)) != 0;
}

static bool is_saved_keys(const char *name)
{
    return strcmp(name, STATE_FILE) == 0 || strcmp(name, ASIDE_FILE) == 0 ||
           strcmp(name, PROCESS_RECOVERY_FILE) == 0 ||
           strncmp(name, DISCARDED_PREFIX, strlen(DISCARDED_PREFIX)) == 0;
}

static void delete_files(const char *path, bool keeps_state)
{
    const struct dirent *x;
    DIR *dir = opendir(path);

    if (dir == NULL)
        return;
    while ((x = readdir(dir)) != NULL)
        if (is_member_file(x->d_name) &&
            !(keeps_state && is_saved_keys(x->d_name)))
            (void)unlinkat(dirfd(dir), x->d_name, 0);
    closedir(dir);
}

static void former_path(const struct consensus *c, int number,
                        char out[static FILE_PATH_SIZE])
{
    snprintf(out, FILE_PATH_SIZE, "%s/" FORMER_PREFIX "%d", c->dir, number);
}

static enum err move_files(const char *from, const char *to)
{
    char path[FILE_PATH_SIZE + NAME_MAX + 1];
    const struct dirent *x;
    DIR *dir = opendir(from);
    enum err e = ERR_OK;

    if (dir == NULL)
        return err_from_errno(errno);
    while ((x = io_read_folder(dir, &e)) != NULL) {
        snprintf(path, sizeof path, "%s/%s", to, x->d_name);
        if (is_member_file(x->d_name) &&
            renameat(dirfd(dir), x->d_name, AT_FDCWD, path) != 0)
            e = err_from_errno(errno);
    }
    closedir(dir);
    return e;
}

/* Renumber the "former.N" directories, so that the name "former.1" becomes free. Only the oldest
 * directory is ever deleted. */
static void rotate_former(const struct consensus *c)
{
    char older[FILE_PATH_SIZE], newer[FILE_PATH_SIZE];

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
static enum err move_data_aside(const struct consensus *c)
{
    char staging[FILE_PATH_SIZE], newest[FILE_PATH_SIZE];
    enum err e;

    if (!has_raft_data(c) && !has_file(c, FORMER_STAGING)) {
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

/* A link needs no space. If the pending file exists, its losses are not listed yet, and it stays. */
static void mark_pending(const struct consensus *c, const char *state)
{
    char pending[FILE_PATH_SIZE];

    file_path(c, DISCARDED_PENDING_FILE, pending);
    if (link(state, pending) != 0 && errno != EEXIST && errno != ENOENT)
        log_error(
            LOG_CLUSTER,
            "cannot create %s: %s; the former keys are only in " ASIDE_FILE,
            pending, err_text(err_from_errno(errno)));
}

/* Prepare the directory for a new Raft id. If `is_first` is set, the member keeps its saved keys;
 * otherwise they are moved aside. */
static void prepare_raft_dir(const struct consensus *c, bool is_first)
{
    char state[FILE_PATH_SIZE], aside[FILE_PATH_SIZE], recovery[FILE_PATH_SIZE];

    file_path(c, STATE_FILE, state);
    file_path(c, ASIDE_FILE, aside);
    file_path(c, PROCESS_RECOVERY_FILE, recovery);
    delete_files(c->dir, true);
    (void)rename(recovery, state);
    if (!is_first) {
        mark_pending(c, state);
        (void)rename(state, aside);
    } else if (!has_file(c, STATE_FILE)) {
        (void)rename(aside, state);
    }
}

/* Stop reporting a file that is old, or that the operator has removed. */
static void expire_discarded(struct consensus *c)
{
    struct discarded_file *f = &c->discards.file;
    uint64_t ms = status_is_consumer(statuses_self(c)) ? DISCARDED_CONSUMER_MS
                                                       : DISCARDED_MS;

    if (f->name[0] != '\0' && !has_file(c, f->name))
        *f = discarded_find(c->dir);
    if (clock_wall_ms() > f->time_ms + ms)
        f->name[0] = '\0';
}

bool consensus_get_discarded(const struct consensus *c,
                             struct consensus_discarded *out)
{
    const struct key_discards *d = &c->discards;

    *out = (struct consensus_discarded){
        .dir = c->dir,
        .name = d->error != ERR_OK ? DISCARDED_PENDING_FILE : d->file.name,
        .error = d->error};
    return out->name[0] != '\0';
}

/* ---- the Raft process -----------------------------------------------------*/

static void set_why(struct consensus *c, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static void set_why(struct consensus *c, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    vsnprintf(c->why, sizeof c->why, fmt, args);
    va_end(args);
}

static bool has_server(const struct consensus *c, const struct node_id *id)
{
    for (size_t i = 0; i < c->state.servers_len; i++)
        if (node_id_equal(&c->servers[i].node, id))
            return true;
    return false;
}

static void delay_restart(struct consensus *c)
{
    c->restart_ms =
        loop_now_ms(c->cfg.loop) + backoff_fail(&c->restart, rng_u64());
}

/* Record that the process cannot run. Each reason is logged only once, even if the node retries
 * starting the process. */
static void set_failure(struct consensus *c, enum process_exit failure,
                        const char *reason)
{
    if (c->failure == PROCESS_OK)
        c->polled_revision = 0;
    if (c->failure == PROCESS_OK || strcmp(c->failure_reason, reason) != 0)
        log_error(LOG_CLUSTER, "this node cannot take part in Raft: %s",
                  reason);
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

/* Notify the watchers that they must read all keys again. */
static void report_reset(const struct consensus *c, uint64_t revision)
{
    struct consensus_change x = {.is_reset = true, .revision = revision};

    if (c->cfg.changed != NULL)
        c->cfg.changed(&x, (struct slice){0}, (struct slice){0}, c->cfg.arg);
}

/* A follower is not informed when a member takes a new Raft id. The new leader would replace the
 * listed id with an outdated one, so it waits until each member reports its id again. */
static void forget_reported_ids(struct consensus *c)
{
    struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        s->id = 0;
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
    if (s.is_leader && !c->state.is_leader) {
        log_info(LOG_CLUSTER, "this node is the Raft leader in term %" PRIu64,
                 s.term);
        forget_reported_ids(c);
    }
    if (s.lacks_snapshots && !c->has_started)
        log_warn(LOG_CLUSTER,
                 "this node will transfer its vote to another member as soon "
                 "as possible: " PROCESS_NO_SNAPSHOTS);
    if (s.is_full && !c->state.is_full)
        log_error(LOG_CLUSTER, CONSENSUS_NO_SPACE);
    c->state = s;
    c->has_started = true;
    c->failure = PROCESS_OK;
    backoff_reset(&c->restart);
    c->why[0] = '\0';
    if (s.is_complete && c->member.is_first) {
        c->member.is_first = false;
        (void)!consensus_save_member(c);
    }
    statuses_refresh(c);
    adapt_election_timeout(c);
    retry_calls(c);
    reconcile(c);
    consensus_wake(c);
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
    if (x.pending == 0) {
        c->state.revision = x.revision;
        c->state.usage = x.usage;
    }
    if (c->cfg.changed != NULL)
        c->cfg.changed(&x, (struct slice){key, x.key_len},
                       (struct slice){key + x.key_len, x.value_len},
                       c->cfg.arg);
}

static void take_losses(struct consensus *c, struct slice content)
{
    struct key_discards *d = &c->discards;

    memcpy(&d->error, content.ptr, sizeof d->error);
    if (d->error == ERR_OK)
        d->hint = LOSSES_NO_HINT;
    d->file = discarded_find(c->dir);
    expire_discarded(c);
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

    /* The process of a former log matters only if it cannot save its keys. */
    if (c->frames == NULL) {
        if (type == FRAME_FAILURE)
            log_error(LOG_CLUSTER, "%.*s", (int)content.len,
                      (const char *)content.ptr);
        return;
    }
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
    } else if (type == FRAME_AHEAD) {
        comparison_set_result(c, KEYS_AHEAD);
    } else if (type == FRAME_LOSSES) {
        take_losses(c, content);
    } else if (type == FRAME_LOG) {
        take_log(content);
    } else if (type == FRAME_FAILURE) {
        snprintf(c->exit_reason, sizeof c->exit_reason, "%.*s",
                 (int)content.len, (const char *)content.ptr);
    }
}

/* Fail all pending calls. The process may have applied them before it exited. */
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

static void detach_process(struct consensus *c)
{
    frames_free(c->frames);
    c->frames = NULL;
    c->state = (struct process_state){0};
    drop_calls(c);
    comparison_cancel(c);
    consensus_wake(c);
}

static void on_socket_lost(void *arg)
{
    struct consensus *c = arg;

    frames_free(c->ending);
    c->ending = NULL;
    detach_process(c);
}

/* Request that the process save its keys and exit. */
static void request_close(struct consensus *c)
{
    if (c->frames != NULL)
        (void)!frames_send(c->frames,
                           c->next_epoch != 0 ? FRAME_RECOVER : FRAME_CLOSE,
                           (struct slice){0}, (struct slice){0});
}

/* Stop using the process, which saves its keys and exits. `type` is one of the frames that end it. */
static void dismiss_process(struct consensus *c, enum frame_type type)
{
    if (c->frames != NULL) {
        (void)!frames_send(c->frames, type, (struct slice){0},
                           (struct slice){0});
        c->ending = c->frames;
    }
    c->frames = NULL;
    detach_process(c);
}

static enum err spawn_process(struct consensus *c, int fd)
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
    /* dup2 also keeps the descriptor open across exec. */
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
                                  .must_truncate = c->must_truncate,
                                  .losses_hint = c->discards.hint,
                                  .election_ms = c->election_ms,
                                  .heartbeat_ms = HEARTBEAT_MS};
    int pair[2];
    enum err e;

    /* The saved keys may be older than earlier recoveries, whose revisions are also used up. */
    if (c->member.epoch != c->inherited_epoch)
        open.first_revision = (c->member.epoch - 1) * KV_REVISIONS_LOST;
    snprintf(open.dir, sizeof open.dir, "%s", c->dir);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
        return err_from_errno(errno);
    e = spawn_process(c, pair[1]);
    close(pair[1]);
    if (e != ERR_OK) {
        close(pair[0]);
        return e;
    }
    e = frames_new(c->cfg.loop, pair[0], FRAME_MAX, on_frame, on_socket_lost, c,
                   &c->frames);
    if (e == ERR_OK)
        e = frames_send(c->frames, FRAME_OPEN,
                        (struct slice){(uint8_t *)&open, sizeof open},
                        (struct slice){0});
    return e;
}

static void start_process(struct consensus *c)
{
    char recovery[FILE_PATH_SIZE];
    struct member_status *s;
    enum err e;

    assert(c->member.id != 0 && c->pid == 0);
    /* The file of an interrupted recovery becomes outdated when the log continues. */
    file_path(c, PROCESS_RECOVERY_FILE, recovery);
    (void)unlink(recovery);
    c->run = rng_u64();
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        comparison_forget(s);
    c->split.leader_until_ms = 0;
    c->grace_limit_ms = 0;
    c->has_started = false;
    c->exit_reason[0] = '\0';
    e = open_process(c);
    if (e == ERR_OK && c->member.is_restored)
        dismiss_process(c, FRAME_DISCARD);
    if (e == ERR_OK)
        return;
    detach_process(c);
    fail_to_start(c, "start its process", e);
}

/* Returns false if the directory still has the files of a former cluster. */
static bool move_former_data(struct consensus *c)
{
    enum err e;

    if (c->has_former_data && c->pid == 0) {
        e = move_data_aside(c);
        c->has_former_data = e != ERR_OK;
        if (e != ERR_OK)
            fail_to_start(c, "move the data of the former cluster aside", e);
    }
    return !c->has_former_data;
}

/* Take a new Raft id, under which this member has acknowledged nothing, and start the process. */
static void take_new_id(struct consensus *c, uint64_t epoch, bool is_first)
{
    enum err e;

    /* A process that is still exiting may write to the directory. */
    if (c->pid != 0 || !move_former_data(c))
        return;
    prepare_raft_dir(c, is_first);
    c->must_truncate = false;
    c->comparison.result = KEYS_AGREE;
    c->comparison.read_revision = 0;
    c->member.epoch = epoch;
    c->member.id = (rng_u64() >> 1) + 1;
    c->member.is_first = is_first;
    c->member.is_restored = false;
    e = consensus_save_member(c);
    if (e != ERR_OK) {
        c->member.id = 0;
        fail_to_start(c, "save the member state", e);
        return;
    }
    c->is_founder = false;
    start_process(c);
}

void consensus_begin_epoch(struct consensus *c, uint64_t epoch)
{
    assert(epoch > c->member.epoch);
    c->next_epoch = c->pid != 0 ? epoch : 0;
    if (c->pid != 0)
        request_close(c);
    else
        take_new_id(c, epoch, true);
}

/* A member that is rejoining has an empty log, and would recover from the file that
 * prepare_raft_dir() chooses. */
uint64_t consensus_saved_revision(const struct consensus *c)
{
    uint64_t revision = max_u64(c->state.revision, c->state.tail_revision);
    char path[FILE_PATH_SIZE];

    if (revision > 0 || c->has_former_data)
        return revision;
    file_path(c,
              has_file(c, PROCESS_RECOVERY_FILE) ? PROCESS_RECOVERY_FILE
              : has_file(c, STATE_FILE)          ? STATE_FILE
                                                 : ASIDE_FILE,
              path);
    return process_read_revision(path);
}

void consensus_retire(struct consensus *c, uint64_t epoch, const char *why)
{
    struct member_status *s;

    if (c->member.id == 0)
        return;
    /* A recent response must not lead this node back into the epoch that has ended. */
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (s->epoch < epoch)
            s->responded_ms = 0;
    log_warn(LOG_CLUSTER, "this node rejoins Raft: %s", why);
    if (c->comparison.result == KEYS_AHEAD)
        c->discards.hint = LOSSES_AHEAD;
    else if (split_exists(c))
        c->discards.hint = LOSSES_SPLIT;
    dismiss_process(c, FRAME_DISCARD);
    c->member.id = 0;
    c->member.epoch = epoch;
    c->member.is_first = false;
    c->member.is_restored = false;
    c->comparison.result = KEYS_AGREE;
    c->has_heir = false;
    c->restart_ms = 0;
    (void)!consensus_save_member(c);
}

static void on_exit_code(struct consensus *c, int status)
{
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;

    if (c->has_started)
        c->must_truncate = code == PROCESS_NOT_TRUNCATED;
    if (c->next_epoch != 0 && code != PROCESS_OK && c->has_started &&
        c->member.id != 0) {
        log_error(LOG_CLUSTER, "the recovery has failed, because the keys were "
                               "not saved; the Raft log is unchanged");
        c->next_epoch = 0;
        c->history = (struct recovery_history){.failed_ms = clock_mono_ms()};
    }
    if (c->next_epoch != 0) {
        consensus_begin_epoch(c, max_u64(c->next_epoch, c->member.epoch + 1));
        return;
    }
    if (c->is_closing || c->member.id == 0)
        return;
    if (code == PROCESS_OK && c->member.is_restored) {
        c->failure = PROCESS_OK;
        consensus_retire(c, c->member.epoch, "it was restored from a snapshot");
        return;
    }
    if (c->exit_reason[0] == '\0')
        snprintf(c->exit_reason, sizeof c->exit_reason,
                 "the Raft process ended %s %d",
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

static void reap_process(struct consensus *c)
{
    int status;

    /* Read the remaining frames now, because they contain the reason for the exit. */
    if (c->pid == 0 || c->frames != NULL || c->ending != NULL ||
        waitpid(c->pid, &status, WNOHANG) != c->pid)
        return;
    c->pid = 0;
    (void)move_former_data(c);
    on_exit_code(c, status);
}

enum err consensus_call(struct consensus *c, struct process_call *call,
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

static void forget_process_call(struct consensus *c, struct process_call *call)
{
    if (call->number != 0)
        map_remove(&c->calls, &call->number);
    call->number = 0;
}

/* ---- the right to create the log ------------------------------------------
 *
 * Exactly one member has the right to create the log. That member is the founder (the node that
 * created the cluster), or otherwise the permanent member with the lowest node id. If that member's
 * Raft process cannot run, the member records on disk that it gives up the right. Only then does it
 * appoint one other member, called the heir. Two members therefore never have the right at
 * once. The heir creates its log in the next epoch, so that this log prevails even if the founder
 * is restored from an earlier backup. */

/* Can the member tell this node whether the cluster has a log? */
static bool is_witness(const struct consensus *c, const struct member_status *s)
{
    return !node_id_equal(&s->node, &c->cfg.self) && !status_is_consumer(s);
}

bool consensus_can_begin(const struct consensus *c)
{
    const struct member_status *s;

    if (c->frames == NULL || !c->has_started || c->state.term != 0 ||
        c->next_epoch != 0 || !status_is_permanent(statuses_self(c)))
        return false;
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!is_witness(c, s))
            continue;
        if (status_has_responded(s) ? s->has_leader : s->disconnected_ms == 0)
            return false;
    }
    return true;
}

static void appoint_heir(struct consensus *c, const struct node_id *heir)
{
    char id[NODE_ID_SHORT_SIZE];

    if (c->failure == PROCESS_OK || c->pid != 0)
        return;
    if (!c->is_founder) {
        if (c->member.id == 0 || !c->member.is_first || has_raft_data(c))
            return;
        c->member.is_first = false;
        if (consensus_save_member(c) != ERR_OK) {
            c->member.is_first = true;
            return;
        }
    }
    /* This member has given up its right to create the log, and appoints only one heir. */
    assert(!c->has_heir && c->pid == 0);
    c->is_founder = false;
    c->has_heir = true;
    c->heir = *heir;
    node_id_short(heir, id);
    log_info(LOG_CLUSTER,
             "this node cannot create the Raft log, so node %s creates it", id);
}

static void accept_appointment(struct consensus *c)
{
    struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!s->has_appointed || s->epoch < c->member.epoch ||
            !consensus_can_begin(c))
            continue;
        s->has_appointed = false;
        c->member.epoch = s->epoch;
        c->inherited_epoch = s->epoch + 1;
        consensus_begin_epoch(c, c->inherited_epoch);
    }
}

/* ---- requests to the other members ----------------------------------------*/

uint8_t consensus_flags(const struct consensus *c)
{
    return (c->failure != PROCESS_OK ? RAFT_FLAG_FAILED : 0) |
           (c->state.lacks_snapshots ? RAFT_FLAG_UNFIT : 0) |
           (c->state.is_full ? RAFT_FLAG_FULL : 0);
}

/* The flags for a response to `peer`. This function may appoint `peer` to create the log. */
static uint8_t response_flags(struct consensus *c,
                              const struct member_status *peer)
{
    if (!status_has_flag(peer, RAFT_FLAG_CAN_BEGIN) ||
        !status_is_permanent(peer))
        return consensus_flags(c);
    if (!c->has_heir)
        appoint_heir(c, &peer->node);
    /* Repeat the appointment, in case the previous response was lost. */
    if (c->has_heir && node_id_equal(&c->heir, &peer->node))
        return consensus_flags(c) | RAFT_FLAG_BEGIN;
    return consensus_flags(c);
}

static void finish_leaving(struct consensus *c, enum err e)
{
    struct member_status *s =
        c->left != NULL ? map_get(&c->statuses, &c->left_id) : NULL;
    consensus_left_fn *left = c->left;

    c->left = NULL;
    /* After an error, the leaving member may remain in the cluster. */
    if (s != NULL && e != ERR_OK)
        s->is_leaving = false;
    if (left != NULL)
        left(e, c->left_arg);
}

/* Returns 0 if none of the members that responded has keys. */
static uint64_t highest_epoch(const struct consensus *c)
{
    const struct member_status *s;
    uint64_t epoch = 0;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (status_has_responded(s) && s->epoch > epoch)
            epoch = s->epoch;
    return epoch;
}

static bool is_lowest_permanent(const struct consensus *c)
{
    const struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (status_is_permanent(s) &&
            node_id_compare(&s->node, &c->cfg.self) < 0)
            return false;
    return status_is_permanent(statuses_self(c));
}

/* Might this node have to create the log? It must then poll all members. */
static bool may_create_log(const struct consensus *c)
{
    const struct member_status *s;
    bool has_response = false, has_failure = false;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (status_has_responded(s) && s->has_leader)
            return false;
        has_response |= status_has_responded(s);
        has_failure |= status_has_flag(s, RAFT_FLAG_FAILED);
    }
    if (c->member.id != 0)
        return has_failure && c->has_started && c->state.term == 0 &&
               status_is_permanent(statuses_self(c));
    return has_response && !c->had_member_state && c->hinted_voters_len == 0 &&
           highest_epoch(c) == 0 && is_lowest_permanent(c);
}

/* Acquire a Raft id: join a member that has keys, or create the log. */
static void join_or_begin_log(struct consensus *c)
{
    uint64_t epoch = highest_epoch(c);
    const struct member_status *s, *unknown = NULL;
    bool are_all_recent = true;
    char id[NODE_ID_SHORT_SIZE];

    if (epoch > 0) {
        take_new_id(c, epoch, false);
        return;
    }
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!is_witness(c, s))
            continue;
        are_all_recent &= status_has_responded(s);
        /* Prefer a member that was polled, because the message names that member. */
        if (status_is_unresponsive(s) || s->epoch > 0 ||
            (s->responded_ms == 0 && (unknown == NULL || s->request != NULL)))
            unknown = s;
    }
    if (c->had_member_state && unknown == NULL) {
        set_why(c, "all members have lost their Raft logs, for example by "
                   "being restored from backups; run `firn cluster recover` to "
                   "continue with the newest of their keys");
    } else if (c->had_member_state) {
        set_why(
            c, "this node has lost its Raft log, for example by being restored "
               "from a backup, and is waiting for a member that has the log");
    } else if (are_all_recent && is_lowest_permanent(c)) {
        take_new_id(c, 1, true);
    } else if (unknown != NULL) {
        node_id_short(&unknown->node, id);
        set_why(c,
                "this node is waiting for node %s to report whether it has "
                "keys",
                id);
    }
}

/* A node whose process cannot run receives no Raft messages. Instead, the node polls the leader.
 * The revision and the epoch in the leader's response show whether the keys have changed or a new
 * log exists. */
static void follow_without_process(struct consensus *c)
{
    const struct member_status *leader = polls_find_leader(c);

    if (leader == NULL)
        return;
    if (leader->epoch > c->member.epoch && c->pid == 0)
        consensus_retire(c, leader->epoch, "another member began a new log");
    if (leader->revision != c->polled_revision) {
        c->polled_revision = leader->revision;
        report_reset(c, leader->revision);
    }
}

/* A node whose keys have diverged receives no Raft messages either. */
static void await_recovery(struct consensus *c)
{
    const struct member_status *leader = polls_find_leader(c);

    if (leader != NULL && leader->epoch > c->member.epoch)
        consensus_retire(c, leader->epoch, CONSENSUS_RECOVERED);
    else
        polls_search(c, RAFT_REQUEST_LEADER, false);
}

/* ---- duties of the leader -------------------------------------------------*/

static void on_changed(struct process_call *call,
                       const struct consensus_result *r, struct slice entries)
{
    struct consensus *c = LIST_ENTRY(call, struct consensus, change);

    if (r->status == ERR_OK)
        reconcile(c);
    consensus_wake(c);
}

static struct voter_view view_of(const struct consensus *c,
                                 const struct member_status *s)
{
    bool is_self = node_id_equal(&s->node, &c->cfg.self);

    return (struct voter_view){
        .node = s->node,
        .id = is_self ? c->member.id : s->id,
        .offline_ms = status_absent_ms(c, s),
        .present_ms = s->present_since_ms != 0
                          ? loop_now_ms(c->cfg.loop) - s->present_since_ms
                          : 0,
        .is_ephemeral = s->member.is_ephemeral,
        .is_consumer = s->member.is_consumer,
        /* A demoted member hands over its vote as if it left, but still needs the log. */
        .is_leaving = s->is_leaving && !s->member.is_consumer,
        .is_new = loop_now_ms(c->cfg.loop) - s->known_ms < VOTERS_NEW_MS,
        .is_unfit = is_self ? c->state.lacks_snapshots
                            : status_has_flag(s, RAFT_FLAG_UNFIT)};
}

static bool moves_vote(const struct consensus *c,
                       const struct server_change *change)
{
    return change->what == SERVER_SET_ROLE &&
           (change->server.role == CONSENSUS_VOTER ||
            status_is_voter(map_get(&c->statuses, &change->server.node)));
}

/* Sites are costly to look up, so the first choice ignores them. */
static bool choose_change(struct consensus *c, struct voter_view *views,
                          size_t len, struct server_change *out)
{
    const struct consensus_members *m = &c->cfg.members;
    uint64_t now = loop_now_ms(c->cfg.loop);
    bool has_change = voters_next(&c->cfg.voters, &c->cfg.self, views, len,
                                  c->servers, c->state.servers_len, out);

    if (m->site == NULL ||
        (has_change ? !moves_vote(c, out) : now < c->balance_ms))
        return has_change;
    for (size_t i = 0; i < len; i++)
        views[i].site = m->site(&views[i].node, m->arg);
    has_change = voters_next(&c->cfg.voters, &c->cfg.self, views, len,
                             c->servers, c->state.servers_len, out);
    if (!has_change)
        c->balance_ms = now + BALANCE_MS;
    return has_change;
}

/* libraft promotes a follower without contacting it if its log is complete. A follower that has
 * just died could then cost the cluster its majority. */
static bool is_safe_change(struct consensus *c,
                           const struct server_change *next)
{
    return next->what != SERVER_SET_ROLE ||
           next->server.role != CONSENSUS_VOTER ||
           status_confirm_presence(c,
                                   map_get(&c->statuses, &next->server.node));
}

/* Add all waiting light consumers in one change. The pause grows with the list, so the lists reach
 * each server at a constant rate of bytes, however many hosts join. */
static void add_light_consumers(struct consensus *c)
{
    uint64_t now = loop_now_ms(c->cfg.loop);
    struct consensus_server *batch;
    const struct member_status *s;
    size_t len = 0;

    c->is_batch_waiting = now < c->batch_ms;
    batch = c->is_batch_waiting ? NULL : calloc(c->statuses.len, sizeof *batch);
    if (batch == NULL)
        return;
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (status_is_consumer(s) && s->id != 0 && s->server_id == 0 &&
            status_absent_ms(c, s) == 0)
            batch[len++] =
                (struct consensus_server){.id = s->id, .node = s->node};
    c->batch_ms = now + BATCH_PAUSE_PER_SERVER_MS * c->state.servers_len;
    (void)!consensus_call(
        c, &c->change, FRAME_STANDBYS,
        (struct slice){(uint8_t *)batch, len * sizeof *batch});
    free(batch);
}

static void change_servers(struct consensus *c)
{
    struct voter_view *views = calloc(c->statuses.len + 1, sizeof *views);
    struct member_status *s;
    struct server_change next;
    size_t len = 0;

    assert(c->state.is_leader && c->change.number == 0);
    if (views == NULL)
        return;
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        views[len++] = view_of(c, s);
    if (choose_change(c, views, len, &next) && is_safe_change(c, &next)) {
        c->change.done = on_changed;
        if (next.what == SERVER_ADD &&
            status_is_consumer(map_get(&c->statuses, &next.server.node)))
            add_light_consumers(c);
        else
            (void)!consensus_call(
                c, &c->change, FRAME_MEMBER,
                (struct slice){(uint8_t *)&next, sizeof next});
    }
    free(views);
}

/* ---- response encoding ----------------------------------------------------*/

/* On the wire, a status is a pair of numbers: an index into this table, and the result of
 * kv_encode_status(). The second number is used only if the index is 0. */
static const enum err call_statuses[] = {
    ERR_OK,       ERR_UNREACHABLE, ERR_TIMEOUT, ERR_BUSY,
    ERR_NO_SPACE, ERR_REFUSED,     ERR_ACCESS};
#define CALL_STATUSES_LEN (sizeof call_statuses / sizeof *call_statuses)

static uint64_t encode_call_status(enum err status)
{
    for (size_t i = 0; i < CALL_STATUSES_LEN; i++)
        if (call_statuses[i] == status)
            return i;
    assert(kv_encode_status(status) > 0);
    return 0;
}

enum err raft_put_response(struct buf *out, const struct raft_response *a)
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

enum err raft_read_response(struct slice bytes, struct raft_response *out)
{
    uint8_t leader[NODE_ID_LEN];
    struct raft_response a = {0};
    struct cursor c;
    uint64_t v[9];
    enum err status;

    cursor_init(&c, bytes.ptr, bytes.len);
    if (!cursor_varints(&c, v, 9) || v[0] >= CALL_STATUSES_LEN ||
        v[1] >= RAFT_EPOCH_LIMIT || !kv_decode_status(v[4], &status) ||
        v[7] > KV_MAX_KEYS || !cursor_bytes(&c, leader, sizeof leader) ||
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
 * A call goes to the local process if this node is the leader, and otherwise to the leader:
 *
 *     consensus_write -> retry_calls -> process, or leader -> finish_call
 *                             ^                  |
 *                             +-- no leader, or a new one
 *
 * A request that gets no response is sent again, to the new leader if there is one. A write keeps
 * its sequence number when it is resent, so the leader does not apply it twice. */

/* A write or read that this node has started. */
struct local_call {
    struct list node;
    struct consensus *c;
    struct process_call call;     /* to the process of this node */
    struct raft_request *request; /* to another member */
    struct node_id recipient;     /* the recipient of `request` */
    uint64_t request_timeout_ms;
    struct backoff resend;
    uint64_t resend_ms; /* `recipient` gets no request before this time */
    enum raft_request_kind kind;
    bool is_local;   /* a read of this node's own copy */
    uint64_t number; /* a write's sequence number */
    uint64_t until_ms;
    bool was_sent; /* the write may have been applied */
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

/* Convert a read from its wire format to the content of FRAME_READ. */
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
                             enum raft_request_kind kind, struct slice content,
                             bool is_strong)
{
    struct buf frame;
    enum err e;

    if (kind == RAFT_REQUEST_WRITE)
        return consensus_call(c, call, FRAME_WRITE, content);
    if (kind == RAFT_REQUEST_COMPARE)
        return consensus_call(c, call, FRAME_COMPARE, content);
    buf_init(&frame, sizeof(struct consensus_query) + 2 * KV_KEY_MAX);
    e = translate_read(content, is_strong, &frame);
    if (e == ERR_OK)
        e = consensus_call(c, call, FRAME_READ,
                           (struct slice){frame.ptr, frame.len});
    buf_clear(&frame);
    return e;
}

static void finish_call(struct local_call *w, enum err e,
                        const struct consensus_result *r, struct slice entries)
{
    forget_process_call(w->c, &w->call);
    links_request_cancel(w->request);
    list_remove(&w->node);
    w->c->local_calls_len--;
    w->done(e, r, entries, w->arg);
    buf_clear(&w->content);
    free(w);
}

/* Finish a call whose deadline has passed. */
static void expire_call(struct local_call *w)
{
    enum err e = ERR_UNREACHABLE;

    /* The leader may still apply a pending write. A read in the process waits for its barrier. */
    if (w->was_sent || w->call.number != 0 ||
        (w->kind == RAFT_REQUEST_WRITE && links_request_was_sent(w->request)))
        e = ERR_TIMEOUT;
    else if (w->kind == RAFT_REQUEST_WRITE &&
             predict_write(w->c) == ERR_NO_SPACE)
        e = ERR_NO_SPACE;
    finish_call(w, e, &(struct consensus_result){0}, (struct slice){0});
}

static void schedule_retry(struct consensus *c)
{
    if (!timer_is_active(c->retry_timer))
        timer_start(c->retry_timer, RETRY_MS);
}

static void take_call_result(struct local_call *w,
                             const struct consensus_result *r,
                             struct slice entries)
{
    switch (r->status) {

    case ERR_NO_SPACE:
        finish_call(w, w->was_sent ? ERR_TIMEOUT : ERR_NO_SPACE, r, entries);
        break;
    case ERR_TIMEOUT:
        w->was_sent = w->kind == RAFT_REQUEST_WRITE;
        /* fall through */
    case ERR_UNREACHABLE:
    case ERR_BUSY:
    case ERR_REFUSED:
        schedule_retry(w->c);
        break;
    default:
        finish_call(w, r->status, r, entries);
    }
}

static void on_result(struct process_call *call,
                      const struct consensus_result *r, struct slice entries)
{
    take_call_result(LIST_ENTRY(call, struct local_call, call), r, entries);
}

static void on_response(enum err e, const struct raft_response *a, void *arg)
{
    struct local_call *w = arg;
    struct consensus *c = w->c;

    w->request = NULL;
    w->resend_ms =
        loop_now_ms(c->cfg.loop) + backoff_fail(&w->resend, rng_u64());
    if (e == ERR_TIMEOUT && w->request_timeout_ms < REQUEST_TIMEOUT_MAX_MS)
        w->request_timeout_ms *= 2;
    if (e != ERR_OK) {
        /* The leader may have received the request. */
        w->was_sent |= w->kind == RAFT_REQUEST_WRITE && e != ERR_UNREACHABLE;
        c->has_hint = false;
        schedule_retry(c);
        return;
    }
    if (a->result.status == ERR_UNREACHABLE) {
        c->has_hint = a->has_leader;
        c->hint = a->leader;
    }
    /* The request may have waited for a new connection. */
    if (w->kind == RAFT_REQUEST_READ && !comparison_trusts(c, &w->recipient)) {
        schedule_retry(c);
        return;
    }
    if (w->kind == RAFT_REQUEST_READ && a->result.status == ERR_OK &&
        a->epoch == c->member.epoch)
        c->comparison.read_revision =
            max_u64(c->comparison.read_revision, a->result.revision);
    take_call_result(w, &a->result, a->entries);
}

static const struct node_id *leader_of(const struct consensus *c)
{
    if (c->frames != NULL && c->state.has_leader)
        return &c->state.leader;
    return c->has_hint ? &c->hint : NULL;
}

static bool may_send_call(const struct local_call *w, const struct node_id *to)
{
    return !node_id_equal(to, &w->c->cfg.self) &&
           (!node_id_equal(to, &w->recipient) ||
            loop_now_ms(w->c->cfg.loop) >= w->resend_ms);
}

static void try_call(struct local_call *w)
{
    struct consensus *c = w->c;
    struct slice content = {w->content.ptr, w->content.len};
    const struct node_id *leader = leader_of(c);
    enum err e = ERR_UNREACHABLE;

    /* The recipient is no longer the leader, so it may never respond. */
    if (w->request != NULL && c->frames != NULL && c->state.has_leader &&
        !node_id_equal(&w->recipient, &c->state.leader)) {
        w->was_sent |=
            w->kind == RAFT_REQUEST_WRITE && links_request_was_sent(w->request);
        links_request_cancel(w->request);
        w->request = NULL;
    }
    if (w->call.number != 0 || w->request != NULL)
        return;
    /* A node whose process cannot run has no keys of its own to read. */
    if ((w->is_local && c->failure == PROCESS_OK) ||
        (c->frames != NULL && c->state.is_leader))
        e = call_process(c, &w->call, w->kind, content, !w->is_local);
    else if (leader != NULL && may_send_call(w, leader) &&
             comparison_trusts(c, leader)) {
        w->recipient = *leader;
        e = links_request(c, leader, w->kind, content, w->request_timeout_ms,
                          on_response, w, &w->request);
    }
    if (e != ERR_OK)
        schedule_retry(c);
}

static void retry_calls(struct consensus *c)
{
    uint64_t now = loop_now_ms(c->cfg.loop);

    LIST_FOREACH (it, tmp, &c->local_calls) {
        struct local_call *w = LIST_ENTRY(it, struct local_call, node);

        if (now >= w->until_ms)
            expire_call(w);
        else
            try_call(w);
    }
    if (!list_is_empty(&c->local_calls))
        schedule_retry(c);
}

static void fail_local_calls(struct consensus *c, enum err e)
{
    LIST_FOREACH (it, tmp, &c->local_calls)
        finish_call(LIST_ENTRY(it, struct local_call, node), e,
                    &(struct consensus_result){0}, (struct slice){0});
}

/* The number of the oldest pending write. All earlier writes have completed. */
static uint64_t first_pending_write(const struct consensus *c)
{
    LIST_FOREACH (it, tmp, &c->local_calls) {
        const struct local_call *w = LIST_ENTRY(it, struct local_call, node);

        if (w->number != 0)
            return w->number;
    }
    return c->next_write;
}

/* Returns NULL if the call has failed; in that case, `done` has already run. */
static struct local_call *new_call(struct consensus *c,
                                   enum raft_request_kind kind,
                                   uint64_t timeout_ms, consensus_done_fn *done,
                                   void *arg)
{
    enum err e = !c->is_in_cluster                       ? ERR_UNSUPPORTED
                 : c->is_closing                         ? ERR_CLOSED
                 : c->local_calls_len >= LOCAL_CALLS_MAX ? ERR_LIMIT
                 : kind == RAFT_REQUEST_WRITE &&
                         c->next_write - first_pending_write(c) >= KV_WINDOW - 1
                     ? ERR_LIMIT
                     : ERR_OK;
    struct local_call *w = e == ERR_OK ? calloc(1, sizeof *w) : NULL;

    if (w == NULL) {
        done(e == ERR_OK ? ERR_NOMEM : e, &(struct consensus_result){0},
             (struct slice){0}, arg);
        return NULL;
    }
    w->c = c;
    w->kind = kind;
    w->call.done = on_result;
    w->request_timeout_ms = REQUEST_TIMEOUT_MS;
    backoff_init(&w->resend, RETRY_MS, RESEND_MAX_MS);
    w->until_ms = loop_now_ms(c->cfg.loop) + timeout_ms;
    w->done = done;
    w->arg = arg;
    buf_init(&w->content, KV_COMMAND_MAX);
    list_push_back(&c->local_calls, &w->node);
    c->local_calls_len++;
    return w;
}

static void start_call(struct local_call *w, enum err e)
{
    /* The timer also enforces the deadline, if the log cannot grow and the process never responds. */
    schedule_retry(w->c);
    if (e != ERR_OK)
        finish_call(w, e, &(struct consensus_result){0}, (struct slice){0});
    else
        try_call(w);
}

void consensus_write(struct consensus *c, const struct kv_command *command,
                     uint64_t timeout_ms, consensus_done_fn *done, void *arg)
{
    struct kv_command full = *command; /* `done` may free `command` */
    struct local_call *w =
        new_call(c, RAFT_REQUEST_WRITE, timeout_ms, done, arg);

    if (w == NULL)
        return;
    full.has_reserve = true;
    if (status_is_consumer(statuses_self(c)) &&
        !consumer_may_write(&c->cfg.self, &full)) {
        start_call(w, ERR_ACCESS);
        return;
    }
    full.session = c->session;
    full.answered = first_pending_write(c);
    full.number = w->number = c->next_write++;
    /* The session keeps the result until this write has completed. */
    assert(full.session != 0 && full.number - full.answered < KV_WINDOW);
    start_call(w, kv_put_command(&w->content, &full));
}

void consensus_read(struct consensus *c, const struct consensus_query *r,
                    struct slice key, struct slice after, uint64_t timeout_ms,
                    consensus_done_fn *done, void *arg)
{
    struct local_call *w =
        new_call(c, RAFT_REQUEST_READ, timeout_ms, done, arg);

    if (w == NULL)
        return;
    w->is_local = !r->is_strong;
    start_call(w, put_read(&w->content, r, key, after));
}

/* ---- requests of other members --------------------------------------------*/

/* A write or read forwarded by another member, while the Raft process is handling it. */
struct forwarded_call {
    struct list node; /* consensus.forwarded */
    struct consensus *c;
    struct process_call call;
    struct stream *stream;
};

static void send_response(struct consensus *c, struct stream *s,
                          struct raft_response *a)
{
    struct buf out;

    /* A node that is about to create the log reports epoch 1. If it reported epoch 0, another node
     * would create a second log. No member can join a restored log. */
    a->epoch = c->member.id != 0 && !c->member.is_restored ? c->member.epoch
               : c->is_founder                             ? 1
                                                           : 0;
    /* A consumer could occupy an id that is not in the server list yet. */
    if (!status_is_consumer(map_get(&c->statuses, conn_peer(stream_conn(s)))))
        a->id = c->member.id;
    a->has_leader = c->frames != NULL && c->state.has_leader;
    a->leader = a->has_leader ? c->state.leader : c->cfg.self;
    buf_init(&out, SIZE_MAX);
    if (raft_put_response(&out, a) != ERR_OK ||
        stream_send(s, out.ptr, out.len, free, out.ptr) != ERR_OK) {
        buf_clear(&out);
        stream_reset(s, 0);
        return;
    }
    stream_finish(s);
}

static void free_forwarded(struct forwarded_call *x)
{
    forget_process_call(x->c, &x->call);
    list_remove(&x->node);
    free(x);
}

/* The local keys of a light consumer must soon show what it has written or read. */
static void catch_up(struct consensus *c, const struct node_id *id)
{
    const struct member_status *s = map_get(&c->statuses, id);

    if (c->frames != NULL && status_is_consumer(s))
        (void)!frames_send(
            c->frames, FRAME_CATCH_UP,
            (struct slice){(const uint8_t *)&s->server_id, sizeof s->server_id},
            (struct slice){0});
}

static void on_forwarded_result(struct process_call *call,
                                const struct consensus_result *r,
                                struct slice entries)
{
    struct forwarded_call *x = LIST_ENTRY(call, struct forwarded_call, call);
    struct raft_response a = {.result = *r, .entries = entries};

    catch_up(x->c, conn_peer(stream_conn(x->stream)));
    stream_set_ops(x->stream, NULL, NULL);
    send_response(x->c, x->stream, &a);
    free_forwarded(x);
}

static void on_forwarded_closed(struct stream *s, enum err e, void *arg)
{
    free_forwarded(arg);
}

static const struct stream_ops forwarded_ops = {.closed = on_forwarded_closed};

static void serve_forwarded(struct consensus *c, struct stream *s,
                            const struct member_status *from,
                            enum raft_request_kind kind, struct slice content)
{
    struct raft_response a = {.result.status = ERR_UNREACHABLE};
    struct forwarded_call *x;
    enum err e;

    if (c->frames == NULL || !c->state.is_leader) {
        send_response(c, s, &a);
        return;
    }
    x = calloc(1, sizeof *x);
    if (x == NULL) {
        stream_reset(s, 0);
        return;
    }
    x->c = c;
    x->stream = s;
    x->call.done = on_forwarded_result;
    list_push_back(&c->forwarded, &x->node);
    stream_set_ops(s, &forwarded_ops, x);
    e = kind == RAFT_REQUEST_WRITE && status_is_consumer(from)
            ? consensus_call(c, &x->call, FRAME_REPORT, content)
            : call_process(c, &x->call, kind, content, true);
    if (e == ERR_OK)
        return;
    stream_set_ops(s, NULL, NULL);
    free_forwarded(x);
    if (e == ERR_PROTO)
        stream_reset(s, 0);
    else
        send_response(c, s, &a);
}

static void serve_consumer_write(struct consensus *c, struct stream *s,
                                 struct member_status *from,
                                 struct slice command)
{
    struct raft_response a = {0};
    struct buf checked;

    buf_init(&checked, KV_COMMAND_MAX);
    a.result.status = consumers_check_write(c, from, command, &checked);
    if (a.result.status == ERR_OK)
        serve_forwarded(c, s, from, RAFT_REQUEST_WRITE,
                        (struct slice){checked.ptr, checked.len});
    else
        send_response(c, s, &a);
    buf_clear(&checked);
}

static void serve_comparison(struct consensus *c, struct stream *s,
                             const struct member_status *from,
                             struct slice content)
{
    struct comparison_request r;
    struct raft_response a = {0};

    if (!comparison_read_request(content, &r)) {
        stream_reset(s, 0);
    } else if (c->state.is_leader && r.epoch != c->member.epoch) {
        a.result.key_revision =
            r.epoch > c->member.epoch ? LINEAGE_AHEAD : LINEAGE_UNKNOWN;
        send_response(c, s, &a);
    } else {
        serve_forwarded(
            c, s, from, RAFT_REQUEST_COMPARE,
            (struct slice){(uint8_t *)&r.position, sizeof r.position});
        if (r.has_dropped)
            consensus_resume(c, from);
    }
}

static bool read_leaving(struct consensus *c, struct cursor *in,
                         struct node_id *out)
{
    uint8_t id[NODE_ID_LEN];
    struct member_status *m;

    if (!cursor_bytes(in, id, sizeof id) ||
        node_id_from_bytes(id, out) != ERR_OK)
        return false;
    m = consensus_member_status(c, out);
    if (m != NULL)
        m->is_leaving = true;
    return true;
}

static void read_flags(struct cursor *in, struct member_status *m)
{
    if (!cursor_u8(in, &m->flags))
        m->flags = 0;
    m->flags_ms = clock_mono_ms();
}

static void read_id(struct consensus *c, struct cursor *in,
                    struct member_status *m)
{
    uint64_t id;

    if (!cursor_u64le(in, &id))
        return;
    if (status_is_consumer(m))
        (void)consumers_take_id(c, m, id);
    else
        m->id = id;
}

/* Add what a recovery needs to `a`, the response to a poll, and send it. */
static void serve_survey(struct consensus *c, struct stream *s,
                         struct raft_response a, uint8_t flags)
{
    struct recovered_log recent = recovery_recent_log(c);
    const uint64_t fields[] = {htole64(recovery_log_term(c)),
                               htole64(recent.epoch), htole64(recent.revision)};
    uint8_t trailer[sizeof flags + sizeof fields];

    /* A new log may take long to start, and the member must learn of it to share the recovery. */
    if (recent.epoch == 0 && recovery_is_loading(c)) {
        stream_reset(s, 0); /* the member repeats its poll */
        return;
    }
    log_info(LOG_CLUSTER, "another member prepares a recovery");
    trailer[0] = flags | (recovery_can_serve(c) ? RAFT_FLAG_CAN_RECOVER : 0) |
                 (split_exists(c) ? RAFT_FLAG_SPLIT : 0);
    memcpy(trailer + sizeof flags, fields, sizeof fields);
    a.entries = (struct slice){trailer, sizeof trailer};
    a.result.revision = recovery_offer(c);
    a.result.key_revision = recovery_known_epoch(c);
    send_response(c, s, &a);
}

static void serve_request(struct consensus *c, struct stream *s,
                          struct member_status *m, uint8_t kind,
                          struct slice content)
{
    struct raft_response a = {.result.status = ERR_OK};
    struct node_id left;
    struct cursor in;
    uint64_t id;
    uint8_t flags;

    cursor_init(&in, content.ptr, content.len);
    switch (kind) {
    case RAFT_REQUEST_WRITE:
    case RAFT_REQUEST_READ:
        serve_forwarded(c, s, m, (enum raft_request_kind)kind, content);
        return;
    case RAFT_REQUEST_JOIN:
        read_id(c, &in, m);
        m->is_leaving = false;
        m->disconnected_ms = 0;
        read_flags(&in, m);
        consensus_resume(c, m);
        break;
    case RAFT_REQUEST_LEAVE:
        if (!read_leaving(c, &in, &left)) {
            stream_reset(s, 0);
            return;
        }
        a.result.has_more = has_server(c, &left);
        break;
    case RAFT_REQUEST_LEADER:
        if (!cursor_u64le(&in, &id))
            break;
        read_flags(&in, m);
        a.result.has_more = id != 0 && id == m->server_id;
        break;
    case RAFT_REQUEST_COMPARE:
        serve_comparison(c, s, m, content);
        return;
    case RAFT_REQUEST_CLAIM:
        a.result.status = claims_serve(c, m, content);
        send_response(c, s, &a);
        return;
    case RAFT_REQUEST_RECOVER:
        a.result.status = recovery_serve(c, m, content, &a.result.key_revision);
        send_response(c, s, &a);
        return;
    default:
        stream_reset(s, 0);
        return;
    }
    if (c->frames == NULL || !c->state.is_leader)
        a.result.status = ERR_UNREACHABLE;
    flags = response_flags(c, m);
    a.entries = (struct slice){&flags, sizeof flags};
    a.result.revision = c->state.revision;
    if (status_is_permanent(m) && status_has_flag(m, RAFT_FLAG_SURVEY))
        serve_survey(c, s, a, flags);
    else
        send_response(c, s, &a);
    /* One tick serves the polls of all consumers that are listed or must wait. */
    if (kind == RAFT_REQUEST_LEADER ||
        (status_is_consumer(m) &&
         (m->id == m->server_id || c->is_batch_waiting)))
        consensus_wake(c);
    else
        reconcile(c);
}

void consensus_handle_request(struct consensus *c, struct stream *s,
                              const struct node_id *from, struct slice request)
{
    struct member_status *m = consensus_member_status(c, from);
    struct slice content;
    uint8_t kind;

    if (m == NULL || request.len == 0) {
        stream_reset(s, 0);
        return;
    }
    kind = request.ptr[0];
    content = (struct slice){request.ptr + 1, request.len - 1};
    if (status_is_consumer(m) &&
        !consumer_may_send(MESSAGES_RAFT_REQUEST, kind)) {
        consumers_refuse(c, m, message_type_name(MESSAGES_RAFT_REQUEST, kind));
        send_response(c, s,
                      &(struct raft_response){.result.status = ERR_ACCESS});
    } else if (status_is_consumer(m) && kind == RAFT_REQUEST_WRITE) {
        serve_consumer_write(c, s, m, content);
    } else {
        serve_request(c, s, m, kind, content);
    }
}

/* ---- periodic work --------------------------------------------------------*/

static void advance_leaving(struct consensus *c)
{
    struct member_status *left = consensus_member_status(c, &c->left_id), *s;
    /* A sole server first adds the members that have just joined. */
    bool is_out = c->frames == NULL || c->state.servers_len == 0 ||
                  (c->state.servers_len == 1 && c->statuses.len < 2) ||
                  (c->state.is_leader && !has_server(c, &c->left_id));

    if (left != NULL)
        left->is_leaving = true;
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        is_out |= s->responded_ms > c->left_since_ms &&
                  s->epoch == c->member.epoch && !s->is_listed &&
                  s->has_leader && node_id_equal(&s->leader, &s->node);
    if (is_out)
        finish_leaving(c, ERR_OK);
    else if (clock_mono_ms() - c->left_since_ms >
             (c->state.has_leader ? 2 * LEAVE_MS : LEAVE_MS))
        finish_leaving(c, ERR_TIMEOUT);
    else
        polls_announce_leaving(c);
}

static void bring_up_process(struct consensus *c)
{
    if (c->pid != 0 || loop_now_ms(c->cfg.loop) < c->restart_ms)
        return;
    if (c->member.id != 0)
        start_process(c);
    else if (c->is_founder)
        take_new_id(c, 1, true);
    else
        join_or_begin_log(c);
}

/* The process of a sole voter never steps down, although no member follows a consumer. The node
 * searches for the log that a recovery creates. */
static bool is_demoted_leader(const struct consensus *c)
{
    return c->state.is_leader && status_is_consumer(statuses_self(c));
}

/* A sole voter is about to elect itself. The leader of another log (split.c) must not add it. */
static bool is_sole_voter(const struct consensus *c)
{
    const struct member_status *self = statuses_self(c);
    struct node_id voters[CONSENSUS_VOTERS_MAX];

    return status_is_permanent(self) && status_is_voter(self) &&
           consensus_get_voters(c, voters) == 1;
}

static void reconcile(struct consensus *c)
{
    const struct member_status *leader;

    if (!c->is_in_cluster || c->is_closing || c->is_reconciling)
        return;
    c->is_reconciling = true;
    c->is_batch_waiting = false;
    if (c->left != NULL)
        advance_leaving(c);
    recovery_advance(c);
    if (c->frames == NULL || c->failure != PROCESS_OK) {
        /* Without a process, the leader can only be found by polling. */
        polls_search(c, RAFT_REQUEST_LEADER, may_create_log(c));
        if (c->failure != PROCESS_OK)
            follow_without_process(c);
        bring_up_process(c);
    } else if (comparison_has_diverged(c)) {
        await_recovery(c);
    } else if (c->state.has_leader && !is_demoted_leader(c)) {
        c->search.began_ms = 0;
        c->has_hint = false;
        if (c->state.is_leader && c->change.number == 0)
            change_servers(c);
        polls_publish_flags(c);
        split_poll(c);
    } else if (c->has_started) {
        polls_search(c,
                     is_sole_voter(c) ? RAFT_REQUEST_LEADER : RAFT_REQUEST_JOIN,
                     may_create_log(c));
        accept_appointment(c);
    }
    /* Its messages start the comparisons with a leader, unless that leader is in an earlier epoch. */
    if (!c->state.has_leader && (leader = polls_find_leader(c)) != NULL)
        (void)comparison_trusts(c, &leader->node);
    claims_send(c);
    c->is_reconciling = false;
}

/* The first stall of a mass join comes without any earlier pause that grace.h could measure. */
static bool is_admitting_crowd(const struct consensus *c)
{
    return c->light_len >= CROWD_CONSUMERS && c->state.has_leader &&
           status_is_voter(statuses_self(c)) &&
           loop_now_ms(c->cfg.loop) < c->grown_ms + CROWD_MS;
}

/* No leader can stay in office if a round trip takes as long as the election timeout, for example
 * while many nodes join on a shared host. One slow voter does not lengthen the timeout. A crowd of
 * restarting consumers stalls the voters before any round trip shows it, so their number counts too. */
static void adapt_election_timeout(struct consensus *c)
{
    uint64_t rtt_ms, ms, limit_ms = grace_limit_ms(c->light_len);

    if (c->frames == NULL || !links_voter_rtt_ms(c, &rtt_ms))
        return;
    ms = (ELECTION_RTTS * rtt_ms / ELECTION_MS +
          c->light_len / ELECTION_CONSUMERS + 1) *
         ELECTION_MS;
    if (ms > ELECTION_MAX_MS || is_admitting_crowd(c))
        ms = ELECTION_MAX_MS;
    if ((ms != c->election_ms || limit_ms != c->grace_limit_ms) &&
        frames_send(c->frames, FRAME_ELECTION,
                    (struct slice){(uint8_t *)&ms, sizeof ms},
                    (struct slice){(uint8_t *)&limit_ms, sizeof limit_ms}) ==
            ERR_OK) {
        c->election_ms = ms;
        c->grace_limit_ms = limit_ms;
    }
}

/* Can the periodic work wait until something calls consensus_wake()? */
static bool is_settled(const struct consensus *c)
{
    if (!c->is_in_cluster)
        return c->pid == 0;
    return c->state.has_leader && c->left == NULL && consensus_flags(c) == 0 &&
           c->recovery.done == NULL && !c->is_batch_waiting;
}

/* A tick visits every member, and all consumers may be searching for the leader at once. Their
 * interval therefore grows with their number. */
static uint64_t tick_interval_ms(const struct consensus *c)
{
    if (!status_is_consumer(statuses_self(c)))
        return RAFT_TICK_MS;
    return min_u64(max_u64(TICK_PER_CONSUMER_MS * c->light_len, RAFT_TICK_MS),
                   REST_MS);
}

void consensus_wake(struct consensus *c)
{
    if (c->is_resting)
        timer_start_repeat(c->reconcile_timer, tick_interval_ms(c));
    c->is_resting = false;
}

/* A survey visits every member, and the polls of a crowd keep the timer at its short interval. While
 * there is a leader, the pause between surveys therefore grows with the number of consumers. */
static bool is_survey_due(const struct consensus *c)
{
    uint64_t pause_ms =
        min_u64(SURVEY_PER_CONSUMER_MS * c->light_len, REST_MS - RAFT_TICK_MS);

    return !c->state.has_leader || c->left != NULL || pause_ms < RAFT_TICK_MS ||
           loop_now_ms(c->cfg.loop) - c->surveyed_ms >= pause_ms;
}

static void on_reconcile_timer(struct timer *t, void *arg)
{
    struct consensus *c = arg;
    bool is_due;

    reap_process(c);
    is_due = is_survey_due(c);
    if (is_due) {
        c->surveyed_ms = loop_now_ms(c->cfg.loop);
        statuses_tick(c);
        expire_discarded(c);
        adapt_election_timeout(c);
        reconcile(c);
    }
    if (is_due || c->are_links_busy)
        c->are_links_busy = links_tick(c);
    if (c->are_links_busy || !is_due || !is_settled(c)) {
        c->is_resting = false;
        timer_start_repeat(t, tick_interval_ms(c));
    } else if (!c->is_resting) {
        c->is_resting = true;
        timer_start_repeat(t, REST_MS);
    }
}

static void on_retry_timer(struct timer *t, void *arg)
{
    retry_calls(arg);
}

/* ---- interface ------------------------------------------------------------*/

static void leave_cluster(struct consensus *c)
{
    c->is_in_cluster = false;
    fail_local_calls(c, ERR_UNSUPPORTED);
    recovery_finish(c, ERR_UNSUPPORTED);
    dismiss_process(c, c->next_epoch != 0 ? FRAME_RECOVER : FRAME_CLOSE);
    statuses_clear(c);
    c->search.began_ms = 0;
    c->member = (struct raft_member){0};
    c->has_former_data = true;
    c->comparison = (struct key_comparison){0};
    c->history = (struct recovery_history){0};
    c->discards = (struct key_discards){0};
    c->inherited_epoch = c->announce_until_ms = 0;
    c->hinted_voters_len = 0;
    c->is_founder = c->has_heir = c->has_hint = false;
    c->next_epoch = 0;
    c->why[0] = '\0';
    /* Revisions restart in the next cluster. */
    report_reset(c, 0);
}

void consensus_enter(struct consensus *c, const struct hash *cluster,
                     bool is_new)
{
    consensus_wake(c);
    if (cluster != NULL && c->is_in_cluster &&
        hash_equal(cluster, &c->member.cluster)) {
        statuses_refresh(c); /* a demotion applies to the next message */
        adapt_election_timeout(c);
        return;
    }
    if (c->is_in_cluster)
        leave_cluster(c);
    c->failure = PROCESS_OK;
    c->restart_ms = 0;
    c->had_member_state = cluster != NULL && !c->has_former_data &&
                          consensus_load_member(c, cluster);
    c->has_former_data = !c->had_member_state;
    (void)move_former_data(c);
    if (cluster == NULL)
        return;
    c->is_in_cluster = true;
    c->member.cluster = *cluster;
    statuses_refresh(c);
    if (c->had_member_state)
        c->discards.file = discarded_find(c->dir);
    expire_discarded(c);
    c->is_founder = is_new;
    reconcile(c);
}

size_t consensus_get_voters(const struct consensus *c,
                            struct node_id out[static CONSENSUS_VOTERS_MAX])
{
    size_t len = 0;

    for (size_t i = 0; i < c->state.servers_len; i++)
        if (c->servers[i].role == CONSENSUS_VOTER && len < CONSENSUS_VOTERS_MAX)
            out[len++] = c->servers[i].node;
    if (len > 0)
        return len;
    memcpy(out, c->hinted_voters, c->hinted_voters_len * sizeof *out);
    return c->hinted_voters_len;
}

void consensus_hint_voters(struct consensus *c, const struct node_id *ids,
                           size_t len)
{
    c->hinted_voters_len = 0;
    for (size_t i = 0; i < len && i < CONSENSUS_VOTERS_MAX; i++)
        c->hinted_voters[c->hinted_voters_len++] = ids[i];
    reconcile(c);
}

/* Can the member disappear without a handover? The other voters must be able to elect a leader while
 * the member is still listed. While a former member is listed, the voters are being changed, and this
 * node's list may be out of date. */
static bool can_spare(const struct consensus *c, const struct node_id *id)
{
    size_t voters = 0, online = 0;

    for (size_t i = 0; i < c->state.servers_len; i++) {
        const struct consensus_server *s = &c->servers[i];
        const struct member_status *m = map_get(&c->statuses, &s->node);

        if (s->role != CONSENSUS_VOTER)
            continue;
        if (m == NULL)
            return false;
        voters++;
        online += !node_id_equal(&s->node, id) && !status_is_consumer(m) &&
                  status_absent_ms(c, m) == 0 &&
                  consensus_is_responsive(c, &s->node);
    }
    return 2 * online > voters;
}

/* Are `others` a majority of `voters` only together with one more? */
static bool lacks_one_vote(size_t others, size_t voters)
{
    return 2 * others <= voters && 2 * (others + 1) > voters;
}

bool consensus_needs_voter(const struct consensus *c, const struct node_id *id)
{
    size_t voters = 0, staying = 0, online = 0;
    bool is_voter = false, is_online = false;

    for (size_t i = 0; c->is_in_cluster && i < c->state.servers_len; i++) {
        const struct consensus_server *s = &c->servers[i];
        const struct member_status *m = map_get(&c->statuses, &s->node);

        if (s->role != CONSENSUS_VOTER)
            continue;
        voters++;
        if (m == NULL || status_is_consumer(m))
            continue;
        if (node_id_equal(&s->node, id)) {
            is_voter = true;
            is_online = consensus_is_responsive(c, id);
        } else {
            staying++;
            online += consensus_is_responsive(c, &s->node);
        }
    }
    return (is_voter && lacks_one_vote(staying, voters)) ||
           (is_online && lacks_one_vote(online, voters));
}

void consensus_leave(struct consensus *c, const struct node_id *id,
                     consensus_left_fn *done, void *arg)
{
    if (!c->is_in_cluster || c->frames == NULL || c->left != NULL ||
        status_is_consumer(statuses_self(c)) || can_spare(c, id)) {
        done(c->left != NULL ? ERR_BUSY : ERR_OK, arg);
        return;
    }
    c->left = done;
    c->left_id = *id;
    c->left_arg = arg;
    c->left_since_ms = clock_mono_ms();
    consensus_wake(c);
    reconcile(c);
}

/* The leader, if it is another member; otherwise NULL. */
static const struct member_status *remote_leader(const struct consensus *c)
{
    if (c->failure != PROCESS_OK)
        return polls_find_leader(c);
    return c->state.has_leader && !c->state.is_leader
               ? map_get(&c->statuses, &c->state.leader)
               : NULL;
}

static enum err predict_write(const struct consensus *c)
{
    const struct member_status *leader = remote_leader(c);

    if (!c->is_in_cluster)
        return ERR_UNSUPPORTED;
    if (comparison_has_diverged(c))
        return ERR_UNREACHABLE;
    if (c->state.is_leader)
        return c->state.is_full ? ERR_NO_SPACE : ERR_OK;
    if (leader != NULL)
        return status_has_flag(leader, RAFT_FLAG_FULL) ? ERR_NO_SPACE : ERR_OK;
    return c->failure == PROCESS_DISK_FULL ? ERR_NO_SPACE : ERR_UNREACHABLE;
}

static const char *describe_state(const struct consensus *c)
{
    if (!c->is_in_cluster)
        return "";
    if (c->failure != PROCESS_OK)
        return c->failure_reason;
    if (comparison_has_diverged(c))
        return comparison_describe(c);
    if (predict_write(c) == ERR_NO_SPACE)
        return CONSENSUS_NO_SPACE;
    return c->state.lacks_snapshots ? PROCESS_NO_SNAPSHOTS : c->why;
}

void consensus_get_info(const struct consensus *c, struct consensus_info *out)
{
    const struct process_state *s = &c->state;
    const struct member_status *leader = remote_leader(c);

    *out = (struct consensus_info){.write = predict_write(c),
                                   .why = describe_state(c),
                                   .has_leader = s->has_leader &&
                                                 !comparison_has_diverged(c),
                                   .leader = s->leader,
                                   .epoch = c->member.epoch,
                                   .term = s->term,
                                   .revision = s->revision,
                                   .has_usage = s->term != 0,
                                   .user = kv_quota_of(&s->usage, false, true),
                                   .own = kv_quota_of(&s->usage, true, true),
                                   .servers = c->servers,
                                   .servers_len = s->servers_len,
                                   .beats = c->beats};
    if (c->failure != PROCESS_OK && leader != NULL) {
        out->has_leader = true;
        out->leader = leader->node;
        out->revision = leader->revision;
    }
    if (!c->is_in_cluster)
        out->state = CONSENSUS_NONE;
    else if (c->failure != PROCESS_OK)
        out->state = CONSENSUS_FAILED;
    else if (c->member.id == 0 || comparison_has_diverged(c))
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
    c->election_ms = ELECTION_MS;
    list_init(&c->local_calls);
    list_init(&c->forwarded);
    map_init(&c->calls, sizeof(uint64_t), SIZE_MAX);
    map_init(&c->statuses, NODE_ID_LEN, SIZE_MAX);
    map_init(&c->links, NODE_ID_LEN, SIZE_MAX);
    backoff_init(&c->restart, RESTART_FIRST_MS, RESTART_MAX_MS);
    c->dir = strdup(cfg->dir);
    if (c->dir != NULL)
        e = timer_new(cfg->loop, on_reconcile_timer, c, &c->reconcile_timer);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_retry_timer, c, &c->retry_timer);
    if (e != ERR_OK) {
        consensus_free(c);
        return e;
    }
    timer_start_repeat(c->reconcile_timer, RAFT_TICK_MS);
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
    recovery_finish(c, ERR_CLOSED);
    fail_local_calls(c, ERR_CLOSED);
    request_close(c);
    while (c->pid != 0 && clock_mono_ms() < until) {
        loop_run_once(c->cfg.loop, 20);
        reap_process(c);
    }
    if (c->pid != 0) {
        kill(c->pid, SIGKILL);
        (void)waitpid(c->pid, NULL, 0);
        c->pid = 0;
    }
    on_socket_lost(c);
    links_close(c);
    /* Let the cancelled dials run their callbacks. */
    loop_run_once(c->cfg.loop, 0);
}

void consensus_free(struct consensus *c)
{
    struct raft_link *l;

    if (c == NULL)
        return;
    statuses_clear(c);
    for (size_t it = 0; (l = map_next(&c->links, &it, NULL)) != NULL;)
        free(l);
    map_clear(&c->statuses);
    map_clear(&c->links);
    map_clear(&c->calls);
    timer_free(c->reconcile_timer);
    raft_compressor_clear(&c->compressor);
    timer_free(c->retry_timer);
    free(c->servers);
    free(c->dir);
    free(c);
}

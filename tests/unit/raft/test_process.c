/* The Raft process, with this test as its node and as the leader. */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/minmax.h"
#include "raft/process.h"
#include "raft/raft_message.h"
#include "raft/snapshot.h"
#include "test.h"

#define LEADER_ID 2
#define UNKNOWN_KIND 200

static int process_fd;
static pid_t process;
static uint64_t heartbeat_ms = 100; /* of the next process */
static struct node_id node;
static char frame[32768]; /* the content of the last frame received */
static size_t frame_len;

static void send_frame(enum frame_type type, const void *head, size_t head_len,
                       const struct buf *rest)
{
    struct buf b;

    buf_init(&b, SIZE_MAX);
    for (unsigned shift = 0; shift < 32; shift += 8)
        CHECK_OK(buf_add_u8(&b, (uint8_t)((head_len + rest->len) >> shift)));
    CHECK_OK(buf_add_u8(&b, (uint8_t)type));
    CHECK_OK(buf_add(&b, head, head_len));
    CHECK_OK(buf_add(&b, rest->ptr, rest->len));
    CHECK(send(process_fd, b.ptr, b.len, MSG_NOSIGNAL) == (ssize_t)b.len);
    buf_clear(&b);
}

static enum frame_type receive_any_frame(void)
{
    uint8_t head[5];
    size_t len;

    CHECK(recv(process_fd, head, sizeof head, MSG_WAITALL) == sizeof head);
    len = head[0] | (size_t)head[1] << 8;
    CHECK(len < sizeof frame);
    CHECK(recv(process_fd, frame, len, MSG_WAITALL) == (ssize_t)len);
    frame[len] = '\0';
    frame_len = len;
    return (enum frame_type)head[4];
}

/* The type of the next frame, other than those that the process can send at any time. */
static enum frame_type receive_frame(void)
{
    enum frame_type type;

    do
        type = receive_any_frame();
    while (type == FRAME_SEND || type == FRAME_STATE || type == FRAME_LOG ||
           type == FRAME_LOSSES);
    return type;
}

static void open_process(bool is_first)
{
    struct process_config open = {
        .id = 1, .election_ms = 5 * heartbeat_ms, .heartbeat_ms = heartbeat_ms};
    int pair[2];

    CHECK_OK(node_id_parse(
        "5866666666666666666666666666666666666666666666666666666666666666",
        &node, NULL));
    open.node = node;
    open.is_first = is_first;
    snprintf(open.dir, sizeof open.dir, "%s", test_dir());
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0);
    process = fork();
    if (process == 0) {
        close(pair[0]);
        _exit((int)process_run(pair[1]));
    }
    close(pair[1]);
    process_fd = pair[0];
    send_frame(FRAME_OPEN, &open, sizeof open, &(struct buf){0});
}

static void start_process(void)
{
    open_process(false);
}

static int end_process(void)
{
    int status;

    close(process_fd);
    CHECK(waitpid(process, &status, 0) == process && WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void send_message(const struct raft_message *m)
{
    struct {
        uint64_t id;
        struct node_id node;
    } from = {LEADER_ID, node};
    struct buf b;

    buf_init(&b, SIZE_MAX);
    CHECK_OK(raft_put_message(&b, m));
    send_frame(FRAME_RECEIVE, &from, sizeof from, &b);
    buf_clear(&b);
}

static void make_servers(struct raft_configuration *out)
{
    char address[NODE_ID_HEX_SIZE];

    node_id_hex(&node, address);
    raft_configuration_init(out);
    CHECK(raft_configuration_add(out, LEADER_ID, address, RAFT_VOTER) == 0);
}

static void make_command(uint8_t kind, struct buf *out)
{
    buf_init(out, KV_COMMAND_MAX);
    CHECK_OK(kv_put_command(
        out, &(struct kv_command){.kind = KV_PUT,
                                  .key = {(const uint8_t *)"k", 1}}));
    out->ptr[0] = kind;
}

/* The committed log: the list of servers, an unknown command, a write. */
static void send_unknown_command(uint8_t kind)
{
    struct raft_entry entries[3] = {{.term = 1, .type = RAFT_CHANGE}};
    struct raft_configuration servers;
    struct buf commands[2];

    make_servers(&servers);
    CHECK(raft_configuration_encode(&servers, &entries[0].buf) == 0);
    for (size_t i = 0; i < 2; i++) {
        make_command(i == 0 ? kind : KV_PUT, &commands[i]);
        entries[i + 1] =
            (struct raft_entry){.term = 1,
                                .type = RAFT_COMMAND,
                                .buf = {commands[i].ptr, commands[i].len}};
    }
    send_message(&(struct raft_message){.type = RAFT_APPEND_ENTRIES,
                                        .append_entries = {.term = 1,
                                                           .leader_commit = 3,
                                                           .entries = entries,
                                                           .n_entries = 3}});
    raft_free(entries[0].buf.base);
    raft_configuration_close(&servers);
    buf_clear(&commands[0]);
    buf_clear(&commands[1]);
}

TEST(process, an_unknown_command_stops_the_process)
{
    start_process();
    send_unknown_command(UNKNOWN_KIND);
    CHECK_EQ_U64(receive_frame(), FRAME_FAILURE);
    CHECK(strstr(frame, "entry 2 ") != NULL &&
          strstr(frame, "upgrade") != NULL);
    CHECK_EQ_U64(end_process(), PROCESS_INCAPABLE);
}

TEST(process, an_unreadable_command_in_a_log_without_validation_is_skipped)
{
    start_process();
    send_unknown_command(UNKNOWN_KIND & 0x7f); /* without has_reserve */
    CHECK_EQ_U64(receive_frame(), FRAME_CHANGE);
    (void)end_process();
}

TEST(process, an_unknown_command_is_not_appended)
{
    struct consensus_result result;
    struct buf command;
    uint64_t number = 1;

    start_process();
    make_command(UNKNOWN_KIND, &command);
    send_frame(FRAME_WRITE, &number, sizeof number, &command);
    buf_clear(&command);
    CHECK_EQ_U64(receive_frame(), FRAME_RESULT);
    memcpy(&result, frame, sizeof result);
    CHECK_EQ_U64(result.status, ERR_PARSE);
    (void)end_process();
}

enum snapshot_form { SOUND, DAMAGED, WITHOUT_HASH };

/* A snapshot at the index `revision`, whose keys have that revision. */
static void send_snapshot(uint64_t revision, enum snapshot_form form)
{
    struct raft_message m = {.type = RAFT_INSTALL_SNAPSHOT,
                             .install_snapshot = {.term = 1,
                                                  .last_index = revision,
                                                  .last_term = 1,
                                                  .conf_index = 1}};
    struct kv_result result;
    struct buf b;
    struct kv *kv;

    buf_init(&b, SIZE_MAX);
    CHECK_OK(kv_put_command(
        &b, &(struct kv_command){.kind = KV_BEGIN, .revision = revision}));
    CHECK_OK(kv_new(&kv));
    CHECK_OK(kv_apply(kv, b.ptr, b.len, NULL, NULL, &result));
    b.len = 0;
    CHECK_OK(buf_add_u64le(&b, revision));
    CHECK_OK(kv_save(kv, &b));
    if (form != WITHOUT_HASH)
        CHECK_OK(snapshot_add_hash(&b));
    b.ptr[0] ^= form == DAMAGED;
    m.install_snapshot.data = (struct raft_buffer){b.ptr, b.len};
    make_servers(&m.install_snapshot.conf);
    send_message(&m);
    raft_configuration_close(&m.install_snapshot.conf);
    kv_free(kv);
    buf_clear(&b);
}

static uint64_t restored_revision(void)
{
    struct consensus_change change;

    CHECK_EQ_U64(receive_frame(), FRAME_CHANGE);
    memcpy(&change, frame, sizeof change);
    (void)end_process();
    return change.revision;
}

TEST(process, only_a_snapshot_with_a_valid_hash_is_stored)
{
    start_process();
    send_snapshot(30, DAMAGED);
    send_snapshot(20, WITHOUT_HASH);
    send_snapshot(10, SOUND);
    CHECK_EQ_U64(restored_revision(), 10);
}

/* Send a committed log of `len` entries: a barrier, and then lists of `servers_len` servers. */
static void send_lists(unsigned len, unsigned servers_len)
{
    struct raft_entry entries[RAFT_MAX_ENTRIES];
    struct raft_configuration servers;
    struct raft_buffer list;
    uint64_t barrier = 0;

    make_servers(&servers);
    for (unsigned i = 1; i < servers_len; i++) {
        char address[NODE_ID_HEX_SIZE];

        snprintf(address, sizeof address, "%064u", i);
        CHECK(raft_configuration_add(&servers, LEADER_ID + i, address,
                                     RAFT_STANDBY) == 0);
    }
    CHECK(raft_configuration_encode(&servers, &list) == 0);
    entries[0] = (struct raft_entry){
        .term = 1, .type = RAFT_BARRIER, .buf = {&barrier, sizeof barrier}};
    for (unsigned i = 1; i < len; i++)
        entries[i] =
            (struct raft_entry){.term = 1, .type = RAFT_CHANGE, .buf = list};
    send_message(&(struct raft_message){.type = RAFT_APPEND_ENTRIES,
                                        .append_entries = {.term = 1,
                                                           .leader_commit = len,
                                                           .entries = entries,
                                                           .n_entries = len}});
    raft_free(list.base);
    raft_configuration_close(&servers);
}

/* The first state that has a server list. */
static struct process_state receive_servers(void)
{
    struct process_state state = {0};

    while (state.servers_len == 0)
        if (receive_any_frame() == FRAME_STATE)
            memcpy(&state, frame, sizeof state);
    return state;
}

TEST(process, a_server_list_in_the_middle_of_a_message_is_committed)
{
    start_process();
    send_lists(3, 2);
    CHECK_EQ_U64(receive_servers().changes, 3);
    (void)end_process();
}

TEST(process, many_standbys_are_added_in_one_entry)
{
    struct process_state before, after;
    struct consensus_result result;
    uint64_t number = 1;
    struct buf batch;

    open_process(true);
    do
        before = receive_servers();
    while (!before.is_leader);
    buf_init(&batch, SIZE_MAX);
    /* The first server claims the id of the leader. */
    for (uint8_t i = 1; i <= 250; i++) {
        struct consensus_server s = {
            .id = i, .node = {{i}}, .role = CONSENSUS_VOTER};

        CHECK_OK(buf_add(&batch, &s, sizeof s));
    }
    send_frame(FRAME_STANDBYS, &number, sizeof number, &batch);
    /* The entry could not be committed if the new servers were voters. */
    do
        after = receive_servers();
    while (after.servers_len == 1 || after.changes >> 32 != 0);
    CHECK_EQ_U64(after.servers_len, 250);
    CHECK_EQ_U64(after.changes, before.last_index + 1);
    number++;
    send_frame(FRAME_STANDBYS, &number, sizeof number, &batch);
    do {
        CHECK_EQ_U64(receive_frame(), FRAME_RESULT);
        memcpy(&result, frame, sizeof result);
    } while (result.number != number);
    CHECK_EQ_U64(result.status, ERR_REFUSED);
    buf_clear(&batch);
    (void)end_process();
}

static bool has_snapshot(void)
{
    char pattern[PATH_MAX];
    glob_t found;
    int rc;

    snprintf(pattern, sizeof pattern, "%s/snapshot-*.meta", test_dir());
    rc = glob(pattern, 0, NULL, &found);
    globfree(&found);
    return rc == 0;
}

TEST(process, long_server_lists_cause_an_early_snapshot)
{
    int changes = inotify_init1(IN_CLOEXEC);
    char events[4096];

    CHECK(inotify_add_watch(changes, test_dir(), IN_CREATE | IN_MOVED_TO) >= 0);
    start_process();
    send_lists(80, 300);
    CHECK_EQ_U64(receive_servers().servers_len, 300);
    while (!has_snapshot())
        CHECK(read(changes, events, sizeof events) > 0);
    close(changes);
    (void)end_process();
}

/* A new leader can begin with the first entry, if it has retained more of the log. */
TEST(process, entries_that_a_snapshot_has_replaced_are_not_appended_again)
{
    struct process_state state;

    start_process();
    send_snapshot(3, SOUND);
    CHECK_EQ_U64(receive_frame(), FRAME_CHANGE);
    send_lists(2, 2);
    send_lists(5, 4);
    do
        state = receive_servers();
    while (state.servers_len == 1 || state.changes >> 32 != 0);
    CHECK_EQ_U64(state.servers_len, 4);
    CHECK(state.changes == 4 || state.changes == 5);
    (void)end_process();
}

/* For a new term, libraft writes the term to the file "metadata1", and then the vote to
 * "metadata2". */
static void check_failure_to_store(const char *file, const char *message)
{
    char path[PATH_MAX];

    start_process();
    CHECK_EQ_U64(receive_any_frame(), FRAME_STATE);
    snprintf(path, sizeof path, "%s/%s", test_dir(), file);
    CHECK(mkdir(path, 0700) == 0);
    send_lists(2, 2);
    CHECK_EQ_U64(receive_frame(), FRAME_FAILURE);
    CHECK(strstr(frame, message) != NULL && strstr(frame, file) != NULL &&
          strstr(frame, strerror(EISDIR)) != NULL);
    CHECK_EQ_U64(end_process(), PROCESS_FAILED);
}

TEST(process, a_failure_to_store_the_term_is_reported)
{
    check_failure_to_store("metadata1", "cannot store its term");
}

TEST(process, a_failure_to_store_the_vote_is_reported)
{
    check_failure_to_store("metadata2", "cannot store its vote");
}

/* Send commands that follow the entry 2 of term 1, and do not commit them. */
static void send_uncommitted(raft_term term, unsigned len)
{
    struct raft_entry entries[4];
    struct buf put;

    make_command(KV_PUT, &put);
    for (unsigned i = 0; i < len; i++)
        entries[i] = (struct raft_entry){
            .term = term, .type = RAFT_COMMAND, .buf = {put.ptr, put.len}};
    send_message(&(struct raft_message){.type = RAFT_APPEND_ENTRIES,
                                        .append_entries = {.term = term,
                                                           .prev_log_index = 2,
                                                           .prev_log_term = 1,
                                                           .leader_commit = 2,
                                                           .entries = entries,
                                                           .n_entries = len}});
    buf_clear(&put);
}

TEST(process, a_recovery_includes_uncommitted_commands_unless_replaced)
{
    char path[PATH_MAX];

    start_process();
    send_lists(2, 2);
    send_uncommitted(1, 4);
    send_uncommitted(2, 2);
    send_frame(FRAME_RECOVER, "", 0, &(struct buf){0});
    while (recv(process_fd, frame, 1, MSG_PEEK) > 0)
        CHECK(receive_any_frame() != FRAME_CHANGE);
    CHECK_EQ_U64(end_process(), PROCESS_OK);
    snprintf(path, sizeof path, "%s/" PROCESS_RECOVERY_FILE, test_dir());
    CHECK_EQ_U64(process_read_revision(path), 2);
    snprintf(path, sizeof path, "%s/state", test_dir());
    CHECK_EQ_U64(process_read_revision(path), 0);
}

TEST(process, a_leader_cannot_replace_applied_commands)
{
    start_process();
    send_lists(2, 2);
    send_uncommitted(1, 1);
    send_message(
        &(struct raft_message){.type = RAFT_APPEND_ENTRIES,
                               .append_entries = {.term = 1,
                                                  .prev_log_index = 3,
                                                  .prev_log_term = 1,
                                                  .leader_commit = 3}});
    CHECK_EQ_U64(receive_frame(), FRAME_CHANGE);
    send_uncommitted(2, 2);
    CHECK_EQ_U64(receive_frame(), FRAME_AHEAD);
    (void)end_process();
}

TEST(process, a_node_rejoins_if_the_lost_entries_changed_no_key)
{
    start_process();
    send_lists(3, 2);
    send_uncommitted(2, 2);
    CHECK_EQ_U64(receive_frame(), FRAME_FAILURE);
    CHECK_EQ_U64(end_process(), PROCESS_LOST_LOG);
}

static enum err call_process(enum frame_type type, const void *content,
                             size_t len)
{
    struct consensus_result result;
    uint64_t number = 1;
    struct buf b;

    buf_init(&b, SIZE_MAX);
    CHECK_OK(buf_add(&b, content, len));
    send_frame(type, &number, sizeof number, &b);
    buf_clear(&b);
    CHECK_EQ_U64(receive_frame(), FRAME_RESULT);
    memcpy(&result, frame, sizeof result);
    return result.status;
}

TEST(process, voters_change_only_after_an_entry_of_the_leaders_term)
{
    /* libraft refuses the change, because it knows no such server. */
    const struct server_change promotion = {SERVER_SET_ROLE,
                                            {.id = 2, .role = CONSENSUS_VOTER}};
    enum err e;

    open_process(true);
    while (!receive_servers().is_leader)
        continue;
    e = call_process(FRAME_MEMBER, &promotion, sizeof promotion);
    CHECK_EQ_U64(e, ERR_BUSY);
    while (e == ERR_BUSY)
        e = call_process(FRAME_MEMBER, &promotion, sizeof promotion);
    CHECK_EQ_U64(e, ERR_REFUSED);
    (void)end_process();
}

enum { LIGHT_ID = 2, FULL_ID };

/* Act as both followers until the next frame has been handled. commits[id] is the commit index
 * that a follower has received, and `last` is the highest entry that any has received. */
static enum frame_type follow(uint64_t commits[static FULL_ID + 1],
                              uint64_t *last)
{
    struct {
        uint64_t id;
        struct node_id node;
    } peer;
    enum frame_type type = receive_any_frame();
    struct raft_message m, reply = {.type = RAFT_APPEND_ENTRIES_RESULT};
    const struct raft_append_entries *a = &m.append_entries;
    struct buf b;

    if (type != FRAME_SEND)
        return type;
    memcpy(&peer, frame, sizeof peer);
    CHECK_OK(raft_read_message((const uint8_t *)frame + sizeof peer,
                               frame_len - sizeof peer, &m));
    CHECK_EQ_U64(m.type, RAFT_APPEND_ENTRIES);
    *last = max_u64(*last, a->prev_log_index + a->n_entries);
    commits[peer.id] = a->leader_commit;
    reply.append_entries_result = (struct raft_append_entries_result){
        .term = a->term, .last_log_index = a->prev_log_index + a->n_entries};
    raft_clear_message(&m);
    buf_init(&b, SIZE_MAX);
    CHECK_OK(raft_put_message(&b, &reply));
    send_frame(peer.id == LIGHT_ID ? FRAME_LIGHT_ACK : FRAME_RECEIVE, &peer,
               sizeof peer, &b);
    buf_clear(&b);
    return type;
}

/* Repeat a request while the leader is busy. */
static void call_as_followers(enum frame_type type, const struct buf *content,
                              uint64_t *commits, uint64_t *last)
{
    struct consensus_result result;
    uint64_t number = 1;

    do {
        send_frame(type, &number, sizeof number, content);
        while (follow(commits, last) != FRAME_RESULT)
            continue;
        memcpy(&result, frame, sizeof result);
    } while (result.status == ERR_BUSY);
    CHECK_OK(result.status);
}

TEST(process, a_commit_is_announced_at_once_except_to_light_consumers)
{
    struct consensus_server servers[] = {{.id = LIGHT_ID}, {.id = FULL_ID}};
    uint64_t commits[FULL_ID + 1] = {0}, last = 0;
    struct buf b;

    heartbeat_ms = 3600000;
    open_process(true);
    heartbeat_ms = 100;
    while (!receive_servers().is_leader)
        continue;
    servers[0].node = servers[1].node = node;
    servers[0].node.b[0] = 1;
    servers[1].node.b[0] = 2;
    buf_init(&b, SIZE_MAX);
    CHECK_OK(buf_add(&b, servers, sizeof servers));
    call_as_followers(FRAME_STANDBYS, &b, commits, &last);
    buf_clear(&b);

    make_command(KV_PUT, &b);
    for (int i = 0; i < 3; i++) {
        uint64_t before = last;

        call_as_followers(FRAME_WRITE, &b, commits, &last);
        while (last == before || commits[FULL_ID] < last)
            (void)follow(commits, &last);
        CHECK(commits[LIGHT_ID] < last);
    }
    buf_clear(&b);
    (void)end_process();
}

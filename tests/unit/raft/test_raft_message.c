/* Raft messages survive a round trip, and malformed ones are rejected. */
#include <stdlib.h>
#include <string.h>

#include "raft/raft_message.h"
#include "test.h"

static struct buf bytes;

static void write_message(const struct raft_message *m)
{
    buf_clear(&bytes);
    buf_init(&bytes, SIZE_MAX);
    CHECK_OK(raft_put_message(&bytes, m));
}

/* Every truncation of the written message must be rejected. */
static void check_cut(void)
{
    struct raft_message m;

    for (size_t len = 0; len < bytes.len; len++)
        CHECK_ERR(raft_read_message(bytes.ptr, len, &m), ERR_PROTO);
}

TEST(raft_message, entries_keep_their_data)
{
    char one[8] = "one....", two[16] = "two............";
    struct raft_entry e[2] = {
        {.term = 3, .type = RAFT_COMMAND, .buf = {one, sizeof one}},
        {.term = 4, .type = RAFT_BARRIER, .buf = {two, sizeof two}}};
    struct raft_message in = {.type = RAFT_APPEND_ENTRIES,
                              .append_entries = {.term = 4,
                                                 .prev_log_index = 10,
                                                 .prev_log_term = 3,
                                                 .leader_commit = 9,
                                                 .entries = e,
                                                 .n_entries = 2}};
    struct raft_message out;

    write_message(&in);
    CHECK_OK(raft_read_message(bytes.ptr, bytes.len, &out));
    CHECK_EQ_U64(out.append_entries.prev_log_index, 10);
    CHECK_EQ_U64(out.append_entries.n_entries, 2);
    CHECK_EQ_U64(out.append_entries.entries[1].term, 4);
    CHECK_MEM(out.append_entries.entries[1].buf.base,
              out.append_entries.entries[1].buf.len, two, sizeof two);
    raft_clear_message(&out);
    check_cut();
    buf_clear(&bytes);
}

/* libraft would read beyond the end of such a list of servers. */
TEST(raft_message, a_truncated_server_list_is_rejected)
{
    struct raft_configuration c;
    struct raft_buffer encoded;
    struct raft_entry e = {.term = 1, .type = RAFT_CHANGE};
    struct raft_message in = {
        .type = RAFT_APPEND_ENTRIES,
        .append_entries = {.term = 1, .entries = &e, .n_entries = 1}};
    struct raft_message out;

    raft_configuration_init(&c);
    CHECK(raft_configuration_add(&c, 7, "a", RAFT_VOTER) == 0);
    CHECK(raft_configuration_encode(&c, &encoded) == 0);
    e.buf = encoded;
    write_message(&in);
    CHECK_OK(raft_read_message(bytes.ptr, bytes.len, &out));
    raft_clear_message(&out);
    ((uint8_t *)encoded.base)[1] = 9; /* servers */
    write_message(&in);
    CHECK_ERR(raft_read_message(bytes.ptr, bytes.len, &out), ERR_PROTO);
    raft_free(encoded.base);
    raft_configuration_close(&c);
    buf_clear(&bytes);
}

TEST(raft_message, snapshots_and_votes)
{
    char state[] = "state";
    struct raft_message in = {.type = RAFT_INSTALL_SNAPSHOT,
                              .install_snapshot = {.term = 2,
                                                   .last_index = 5,
                                                   .last_term = 1,
                                                   .conf_index = 1,
                                                   .data = {state, 5}}};
    struct raft_message out;

    raft_configuration_init(&in.install_snapshot.conf);
    CHECK(raft_configuration_add(&in.install_snapshot.conf, 7, "a",
                                 RAFT_STANDBY) == 0);
    write_message(&in);
    CHECK_OK(raft_read_message(bytes.ptr, bytes.len, &out));
    CHECK_STR(out.install_snapshot.conf.servers[0].address, "a");
    CHECK_MEM(out.install_snapshot.data.base, out.install_snapshot.data.len,
              "state", 5);
    raft_clear_message(&out);
    raft_configuration_close(&in.install_snapshot.conf);
    check_cut();

    in = (struct raft_message){.type = RAFT_REQUEST_VOTE,
                               .request_vote = {.term = 2,
                                                .candidate_id = 7,
                                                .last_log_index = 5,
                                                .pre_vote = true}};
    write_message(&in);
    CHECK_OK(raft_read_message(bytes.ptr, bytes.len, &out));
    CHECK(out.request_vote.pre_vote && !out.request_vote.disrupt_leader);
    CHECK_EQ_U64(out.request_vote.last_log_index, 5);
    check_cut();
    buf_clear(&bytes);
}

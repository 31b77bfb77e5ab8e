#include "peers/membership/member_checkpoint.h"

#include "member_history.inc.h"
#include "peers/membership/member_sync.h"

/* Node 0 is the founder, and nodes 0 to 2 are the first voters. */
#define NODES 10
#define CODE 9 /* the key of an invitation */
static struct key key[NODES];
static const struct hash cluster = {{7}};

static struct members *new_list(void)
{
    struct members *m;

    for (uint8_t i = 0; i < NODES; i++)
        key_from_seed((const uint8_t[KEY_SEED_LEN]){1, i}, &key[i]);
    CHECK_OK(members_new(&cluster, &key[0].id, &m));
    return m;
}

static void add(struct members *m, int by, int id)
{
    CHECK_OK(members_add(m, &key[by], &key[id].id, NULL, "", 1000));
}

static void expel(struct members *m, int by, int id)
{
    CHECK_OK(members_remove(m, &key[by], &key[id].id, 2000));
}

static void add_ephemeral(struct members *m, int id)
{
    CHECK_OK(
        members_invite_ephemeral(m, &key[0], &key[CODE].id, 9000, true, 1000));
    CHECK_OK(members_add(m, &key[0], &key[id].id, &key[CODE].id, "", 1000));
}

static struct members *create_cluster(int last)
{
    struct members *m = new_list();

    for (int i = 0; i <= last; i++)
        add(m, 0, i);
    CHECK_OK(members_raise_level(m, &key[0], 1000));
    return m;
}

static void send_records(struct members *to, const struct members *from)
{
    for (size_t i = 0; i < members_records(from); i++)
        CHECK_OK(
            members_restore(to, members_record(from, i), MEMBERS_VERIFIED));
    members_evaluate(to);
}

static void exchange(struct members *a, struct members *b)
{
    send_records(a, b);
    send_records(b, a);
}

/* The list of a node that joins at `m`. */
static struct members *join(const struct members *m)
{
    struct members *other = new_list();

    for (size_t i = 0; i < members_records(m); i++)
        if (members_is_for_newcomer(m, i, 0))
            CHECK_OK(
                members_restore(other, members_record(m, i), MEMBERS_VERIFIED));
    CHECK_OK(checkpoint_accept_all(other));
    return other;
}

static void check_members(const struct members *m, const char *want)
{
    char got[NODES + 1] = "";
    size_t len = 0;

    for (int i = 0; i < NODES; i++)
        if (members_has(m, &key[i].id))
            got[len++] = (char)('0' + i);
    CHECK_STR(got, want);
    CHECK_EQ_U64(members_len(m), len);
}

static void check_equal(const struct members *a, const struct members *b)
{
    CHECK(hash_equal(members_fingerprint(a), members_fingerprint(b)));
}

static void count_removal(const struct node_id *id, const struct node_id *by,
                          bool is_expiry, void *arg)
{
    ++*(size_t *)arg;
}

/* `voters` are digits. Returns the number of members that the checkpoints have removed. */
static size_t accept_by(struct members *m, const char *voters)
{
    struct node_id ids[NODES];
    size_t removed = 0;

    for (size_t i = 0; voters[i] != '\0'; i++)
        ids[i] = key[voters[i] - '0'].id;
    CHECK_OK(checkpoint_accept(m,
                               &(struct checkpoint_voters){ids, strlen(voters)},
                               count_removal, &removed));
    return removed;
}

static void endorse(struct members *m, const char *voters)
{
    for (; *voters != '\0'; voters++)
        CHECK_OK(checkpoint_endorse(m, &key[*voters - '0'], 3000));
}

static void compact(struct members *m, const char *voters)
{
    CHECK_OK(checkpoint_propose(m, &key[*voters - '0'], 1, 3000));
    endorse(m, voters);
    (void)accept_by(m, voters);
    CHECK_EQ_U64(checkpoint_count_pending(m), 0);
}

TEST(checkpoint, retains_how_and_when_each_membership_ended)
{
    struct members *m = create_cluster(4), *old, *newcomer;

    add_ephemeral(m, 5);
    old = join(m);
    expel(m, 0, 3);
    expel(m, 4, 4);
    CHECK_OK(members_expire(m, &key[0], &key[5].id, 2500));
    compact(m, "012");
    /* Three ADDs, a LEVEL, an INVITE, a CHECKPOINT and three ENDORSEs remain. */
    send_records(m, old);
    CHECK_EQ_U64(members_records(m), 9);
    newcomer = join(m);
    check_members(newcomer, "012");
    CHECK(members_was_expelled(newcomer, &key[3].id));
    CHECK(members_was_removed(newcomer, &key[4].id) &&
          !members_was_expelled(newcomer, &key[4].id));
    CHECK(members_was_expired(newcomer, &key[5].id));
    CHECK_EQ_U64(members_removed_ms(newcomer, &key[5].id), 2500);
    add(newcomer, 1, 3);
    CHECK_EQ_U64(members_get(newcomer, &key[3].id)->epoch, 2);
    exchange(m, newcomer);
    check_members(m, "0123");
    members_free(m);
    members_free(old);
    members_free(newcomer);
}

TEST(checkpoint, needs_a_majority_of_the_voters)
{
    struct members *m = new_list();

    for (int i = 0; i <= 4; i++)
        add(m, 0, i);
    expel(m, 0, 4);
    CHECK_OK(checkpoint_propose(m, &key[0], 1, 3000));
    endorse(m, "03");
    CHECK_OK(checkpoint_propose(m, &key[1], 1, 3000));
    (void)accept_by(m, "012");
    (void)accept_by(m, "");
    CHECK_EQ_U64(checkpoint_count_pending(m), 1);
    endorse(m, "1");
    (void)accept_by(m, "012");
    CHECK_EQ_U64(checkpoint_count_pending(m), 0);
    members_free(m);
}

/* Sign a checkpoint with one entry, and let each of `forgers` endorse it. */
static void forge(struct members *m, const char *forgers,
                  struct member_ended entry)
{
    const struct key *by = &key[*forgers - '0'];
    uint8_t fields[1 + MEMBER_ENDED_LEN] = {1};
    struct slice record;
    struct hash h;

    member_ended_write(&entry, fields + 1);
    put_signed(m, &cluster, by, MEMBER_CHECKPOINT, &by->id, fields,
               sizeof fields);
    record = members_record(m, members_records(m) - 1);
    hash_bytes(record.ptr, record.len, &h);
    memcpy(fields + 1, h.b, HASH_SIZE);
    for (; *forgers != '\0'; forgers++) {
        by = &key[*forgers - '0'];
        put_signed(m, &cluster, by, MEMBER_ENDORSE, &by->id, fields,
                   1 + HASH_SIZE);
    }
    members_evaluate(m);
}

TEST(checkpoint, a_minority_with_removed_and_ephemeral_members_cannot_forge_one)
{
    for (int lie = 0; lie < 6; lie++) {
        struct members *m = create_cluster(4), *newcomer;
        const struct member_ended lies[] = {
            /* an expulsion, earlier than it was */
            {.id = key[3].id, .epoch = 1, .how = MEMBER_EXPELLED},
            {.id = key[1].id, .epoch = 1}, /* a member */
            {.id = key[1].id, .epoch = 2}, /* its next epoch */
            {.id = key[7].id, .epoch = 1}, /* an unknown node */
            {.id = key[6].id, .epoch = 1}, /* an ephemeral node as permanent */
            {.id = key[6].id,
             .epoch = 1,
             .is_ephemeral = true,
             .how = MEMBER_EXPELLED}};

        add_ephemeral(m, 5);
        add_ephemeral(m, 6);
        CHECK_OK(members_expire(m, &key[0], &key[6].id, 2000));
        expel(m, 0, 3);
        expel(m, 0, 4);
        forge(m, "2345", lies[lie]);
        endorse(m, "01");
        (void)accept_by(m, "012");
        /* Even a wrong list of voters does not help removed or ephemeral nodes. */
        (void)accept_by(m, "345");
        (void)accept_by(m, "5");
        newcomer = join(m);
        CHECK_EQ_U64(checkpoint_count_accepted(m) +
                         checkpoint_count_accepted(newcomer),
                     0);
        check_members(m, "0125");
        members_free(m);
        members_free(newcomer);
    }
}

TEST(checkpoint,
     a_member_that_was_offline_catches_up_after_all_voters_were_replaced)
{
    struct members *m = create_cluster(4), *offline = join(m);

    expel(m, 0, 4);
    compact(m, "012");
    add(m, 1, 5);
    add(m, 5, 6);
    add(m, 6, 7);
    for (int i = 0; i <= 2; i++)
        expel(m, 7, i);
    compact(m, "567");
    CHECK_EQ_U64(checkpoint_count_accepted(m), 2);
    exchange(m, offline);
    check_members(m, "3567");
    /* The REMOVE of node 2 no longer exists. */
    check_members(offline, "23567");
    CHECK_EQ_U64(accept_by(offline, "567"), 1);
    check_members(offline, "3567");
    CHECK(members_was_expelled(offline, &key[4].id));
    check_equal(m, offline);
    members_free(m);
    members_free(offline);
}

TEST(checkpoint, concurrent_joins_and_removals_are_not_lost)
{
    struct members *m = create_cluster(4), *other;

    add_ephemeral(m, 5);
    other = join(m);
    CHECK_OK(members_expire(m, &key[0], &key[5].id, 2000));
    expel(m, 4, 4);
    compact(m, "01");
    add(other, 2, 6);
    expel(other, 2, 5);
    expel(other, 4, 3); /* the checkpoint has replaced the ADD of the signer */
    add(other, 4, 7);   /* cancelled, as without a checkpoint */
    exchange(m, other);
    (void)accept_by(other, "012");
    check_equal(m, other);
    for (int round = 0; round < 2; round++) {
        check_members(m, "0126");
        CHECK(members_was_expelled(m, &key[5].id) &&
              members_was_expelled(m, &key[7].id));
        compact(m, "01");
    }
    members_free(m);
    members_free(other);
}

TEST(checkpoint, a_proposal_outlasts_its_signer)
{
    struct members *m = create_cluster(3);

    expel(m, 0, 3);
    CHECK_OK(checkpoint_propose(m, &key[2], 1, 3000));
    expel(m, 0, 2);
    endorse(m, "0");
    (void)accept_by(m, "0");
    CHECK_EQ_U64(checkpoint_count_accepted(m), 1);
    members_free(m);
}

TEST(checkpoint, competing_checkpoints_both_apply)
{
    struct members *a = create_cluster(5), *b;

    expel(a, 0, 3);
    b = join(a);
    expel(a, 0, 4);
    expel(b, 1, 5);
    CHECK_OK(checkpoint_propose(a, &key[0], 1, 3000));
    CHECK_OK(checkpoint_propose(b, &key[1], 1, 3000));
    endorse(a, "0");
    endorse(b, "1");
    exchange(a, b);
    endorse(a, "2");
    (void)accept_by(a, "012");
    exchange(a, b);
    (void)accept_by(b, "012");
    CHECK_EQ_U64(checkpoint_count_accepted(b), 2);
    check_equal(a, b);
    check_members(b, "012");
    members_free(a);
    members_free(b);
}

TEST(checkpoint,
     a_single_use_invitation_stays_used_and_a_revoked_one_stays_revoked)
{
    struct members *m = create_cluster(1), *newcomer;
    struct members_code code;

    CHECK_OK(members_invite(m, &key[0], &key[CODE].id, 9000, false, 1000));
    CHECK_OK(members_invite(m, &key[0], &key[8].id, 9000, true, 1000));
    CHECK_OK(members_revoke(m, &key[1], &key[8].id, 1000));
    CHECK_OK(members_add(m, &key[0], &key[2].id, &key[CODE].id, "", 1000));
    expel(m, 0, 1);
    expel(m, 0, 2);
    compact(m, "0");
    newcomer = join(m);
    CHECK(members_code(newcomer, &key[CODE].id, &code) && code.is_used);
    CHECK(!members_code(newcomer, &key[8].id, &code));
    members_free(m);
    members_free(newcomer);
}

TEST(checkpoint, a_removed_node_learns_of_its_removal_from_a_notice)
{
    struct members *m = create_cluster(1), *own;
    struct buf notice;
    size_t added;

    add_ephemeral(m, 2);
    own = join(m);
    CHECK_OK(members_expire(m, &key[0], &key[2].id, 2000));
    compact(m, "0");
    buf_init(&notice, 1000);
    CHECK_ERR(checkpoint_write_notice(m, &key[1], &key[0].id, &notice),
              ERR_NOT_FOUND);
    CHECK_OK(checkpoint_write_notice(m, &key[1], &key[2].id, &notice));
    CHECK_OK(members_read(own, notice.ptr, notice.len, &added));
    CHECK(members_was_expired(own, &key[2].id));
    CHECK_OK(members_read(m, notice.ptr, notice.len, &added));
    CHECK_EQ_U64(added, 0);
    buf_clear(&notice);
    members_free(m);
    members_free(own);
}

/* Each member admits its successor, which then removes it. */
TEST(checkpoint, a_chain_of_admissions_may_be_longer_than_a_greeting)
{
    struct members *m = create_cluster(1), *offline = NULL, *newcomer;
    size_t numbers[MEMBERS_MAX_CHAIN], len;
    struct key last = key[0];
    struct buf proof;

    for (uint32_t i = 0; i < MEMBERS_MAX_CHAIN + 50; i++) {
        struct key next = numbered_key(i);

        CHECK_OK(members_add(m, &last, &next.id, NULL, "", 1000));
        CHECK_OK(members_remove(m, &next, &last.id, 1000));
        last = next;
        if (i == 100)
            offline = join(m);
    }
    add_history(m, &cluster, &last, 1000, 5);
    compact(m, "1");
    newcomer = join(m);
    CHECK(members_has(newcomer, &last.id) && members_len(newcomer) == 2);
    len = members_greeting(m, &last.id, 0, numbers, MEMBERS_MAX_CHAIN);
    buf_init(&proof, NODE_FRAME_MAX);
    for (size_t i = 0; i < len; i++)
        CHECK_OK(member_record_append(&proof, members_record(m, numbers[i])));
    CHECK(members_would_have(offline, &last.id, proof.ptr, proof.len));
    buf_clear(&proof);
    members_free(m);
    members_free(offline);
    members_free(newcomer);
}

/* ---- replication --------------------------------------------------------*/

struct link_end {
    struct members *members;
    struct member_sync sync;
    struct buf out;
    size_t bytes; /* sent */
};

static void deliver(struct link_end *from, struct link_end *to)
{
    struct node_frame f;
    size_t used;

    CHECK(from->out.len < 2 * NODE_FRAME_MAX);
    for (size_t at = 0; at < from->out.len; at += used) {
        CHECK_OK(
            node_frame_read(from->out.ptr + at, from->out.len - at, &f, &used));
        CHECK_OK(member_sync_receive(&to->sync, to->members, &f, 0, 0));
    }
    from->bytes += from->out.len;
    from->out.len = 0;
}

/* Returns the bytes that both nodes have sent when the link falls silent. */
static size_t connect_lists(struct members *a, struct members *b)
{
    struct link_end ends[2] = {{.members = a}, {.members = b}};

    for (size_t i = 0; i < 2; i++) {
        buf_init(&ends[i].out, NODE_BACKLOG_MAX);
        CHECK_OK(member_sync_greet(&ends[i].sync, ends[i].members, &key[i].id,
                                   1 + i, 0, &ends[i].out));
    }
    while (ends[0].out.len + ends[1].out.len > 0) {
        deliver(&ends[0], &ends[1]);
        deliver(&ends[1], &ends[0]);
        for (size_t i = 0; i < 2; i++)
            CHECK_OK(member_sync_next(&ends[i].sync, ends[i].members, 0, 0,
                                      &ends[i].out));
    }
    check_equal(a, b);
    buf_clear(&ends[0].out);
    buf_clear(&ends[1].out);
    return ends[0].bytes + ends[1].bytes;
}

TEST(member_sync, sends_a_long_list_in_parts_and_then_only_the_differences)
{
    struct members *a = create_cluster(3), *b = join(a);

    add_history(a, &cluster, &key[0], 0, 600);
    CHECK(connect_lists(a, b) > 2 * NODE_FRAME_MAX);
    CHECK(connect_lists(a, b) < 1500);
    expel(a, 0, 2);
    add(b, 1, 4);
    CHECK(connect_lists(a, b) < 12000);
    check_members(b, "0134");
    members_free(a);
    members_free(b);
}

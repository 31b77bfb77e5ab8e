#include "peers/membership/members.h"

#include <string.h>

#include "base/feature_level.h"
#include "base/rng.h"
#include "peers/membership/member_record.h"
#include "test.h"

/* Node 0 is the founder. */
#define NODES 8
static struct key key[NODES];
static const struct hash cluster = {{7}};

static void make_keys(void)
{
    for (uint8_t i = 0; i < NODES; i++) {
        uint8_t seed[KEY_SEED_LEN] = {1, i};

        key_from_seed(seed, &key[i]);
    }
}

static struct members *new_list(void)
{
    struct members *m;

    make_keys();
    CHECK_OK(members_new(&cluster, &key[0].id, &m));
    return m;
}

static enum err add(struct members *m, int by, int id)
{
    return members_add(m, &key[by], &key[id].id, NULL, "", 1000);
}

/* Create a cluster in which the founder has admitted the nodes up to `last`. */
static struct members *create_cluster(int last)
{
    struct members *m = new_list();

    for (int i = 0; i <= last; i++)
        CHECK_OK(add(m, 0, i));
    return m;
}

static void write_from(const struct members *m, size_t first, struct buf *out)
{
    buf_init(out, 1u << 20);
    for (size_t i = first; i < members_records(m); i++) {
        struct slice r = members_record(m, i);

        CHECK_OK(buf_add_varint(out, r.len));
        CHECK_OK(buf_add(out, r.ptr, r.len));
    }
}

static void send_records(struct members *to, const struct members *from)
{
    struct buf b;
    size_t added;

    write_from(from, 0, &b);
    CHECK_OK(members_read(to, b.ptr, b.len, &added));
    buf_clear(&b);
}

static struct members *copy(const struct members *m)
{
    struct members *other = new_list();

    send_records(other, m);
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

static void exchange(struct members *a, struct members *b, const char *want)
{
    send_records(a, b);
    send_records(b, a);
    CHECK(hash_equal(members_fingerprint(a), members_fingerprint(b)));
    check_members(a, want);
    check_members(b, want);
}

TEST(members, a_member_can_admit_other_nodes)
{
    struct members *m = new_list();

    CHECK_ERR(add(m, 1, 1), ERR_ACCESS);
    CHECK_OK(add(m, 0, 0));
    CHECK_ERR(add(m, 0, 0), ERR_EXISTS);
    CHECK_OK(add(m, 0, 1));
    CHECK_OK(add(m, 1, 2));
    CHECK_ERR(add(m, 3, 4), ERR_ACCESS);
    check_members(m, "012");
    CHECK(node_id_equal(&members_get(m, &key[2].id)->by, &key[1].id));
    members_free(m);
}

TEST(members, a_removed_node_rejoins_only_with_a_later_invitation)
{
    struct members *a = create_cluster(3), *b = copy(a);

    CHECK_OK(members_remove(a, &key[0], &key[2].id, 2000));
    CHECK_ERR(members_remove(a, &key[0], &key[2].id, 2000), ERR_NOT_FOUND);
    check_members(a, "013");
    CHECK(members_was_removed(a, &key[2].id));
    CHECK(!members_was_removed(a, &key[5].id));
    CHECK_ERR(add(a, 2, 4), ERR_ACCESS);
    exchange(a, b, "013");
    CHECK_OK(add(b, 1, 2));
    exchange(a, b, "0123");
    members_free(a);
    members_free(b);
}

TEST(members, concurrent_mutual_removals_remove_both_members)
{
    struct members *a = create_cluster(4), *b = copy(a);

    CHECK_OK(members_remove(a, &key[1], &key[2].id, 2000));
    CHECK_OK(members_remove(b, &key[2], &key[1].id, 2000));
    exchange(a, b, "034");
    members_free(a);
    members_free(b);
}

TEST(members, removing_the_founder_keeps_the_nodes_it_admitted)
{
    struct members *a = create_cluster(2), *b;

    CHECK_OK(members_remove(a, &key[1], &key[0].id, 2000));
    check_members(a, "12");
    b = copy(a);
    check_members(b, "12");
    CHECK_OK(add(b, 2, 5));
    exchange(a, b, "125");
    members_free(a);
    members_free(b);
}

/* Node 3 is a member that was offline and has not received the removal. */
TEST(members, a_removed_node_cannot_admit_a_new_key_through_other_members)
{
    struct members *a = create_cluster(3), *stale = copy(a);

    CHECK_OK(members_remove(a, &key[0], &key[2].id, 2000));
    CHECK_OK(add(stale, 2, 5));
    CHECK_OK(add(stale, 5, 6));
    check_members(stale, "012356");
    exchange(a, stale, "013");
    members_free(a);
    members_free(stale);
}

TEST(members, removing_a_member_keeps_the_nodes_it_admitted)
{
    struct members *a = create_cluster(2), *b;

    CHECK_OK(add(a, 2, 4));
    CHECK_OK(add(a, 4, 5));
    b = copy(a);
    CHECK_OK(members_remove(a, &key[0], &key[2].id, 2000));
    exchange(a, b, "0145");
    members_free(a);
    members_free(b);
}

/* Every order gives the same result, even if a record arrives before the ADD of
 * its signer. */
TEST(members, the_order_of_records_does_not_matter)
{
    struct members *a = create_cluster(3);

    CHECK_OK(add(a, 3, 4));
    CHECK_OK(members_remove(a, &key[1], &key[3].id, 2000));
    CHECK_OK(add(a, 4, 3));
    CHECK_OK(members_remove(a, &key[3], &key[0].id, 3000));
    check_members(a, "1234");
    for (int round = 0; round < 50; round++) {
        struct members *b = new_list();

        while (members_records(b) < members_records(a)) {
            struct slice r = members_record(a, rng_u64() % members_records(a));
            struct buf one;
            size_t added;

            buf_init(&one, 1000);
            CHECK_OK(buf_add_varint(&one, r.len));
            CHECK_OK(buf_add(&one, r.ptr, r.len));
            CHECK_OK(members_read(b, one.ptr, one.len, &added));
            buf_clear(&one);
        }
        CHECK(hash_equal(members_fingerprint(a), members_fingerprint(b)));
        check_members(b, "1234");
        members_free(b);
    }
    members_free(a);
}

TEST(members, an_applicant_proves_its_admission)
{
    struct members *a = create_cluster(2), *b = copy(a);
    struct buf b_records;

    CHECK_OK(add(b, 1, 4));
    CHECK_OK(add(b, 4, 5));
    write_from(b, 0, &b_records);
    CHECK(members_would_have(a, &key[5].id, b_records.ptr, b_records.len));
    CHECK(!members_would_have(a, &key[6].id, b_records.ptr, b_records.len));
    check_members(a, "012");
    CHECK_OK(members_remove(a, &key[0], &key[1].id, 2000));
    CHECK(!members_would_have(a, &key[5].id, b_records.ptr, b_records.len));
    buf_clear(&b_records);
    members_free(a);
    members_free(b);
}

TEST(members, a_greeting_contains_the_membership_proof_and_valid_invitations)
{
    struct members *a = create_cluster(2), *b = new_list();
    size_t numbers[64], len, added;
    struct buf records;

    CHECK_OK(add(a, 2, 3));
    CHECK_OK(members_invite(a, &key[2], &key[7].id, 5000, true, 1000));
    CHECK_OK(members_invite(a, &key[2], &key[6].id, 1500, true, 1000));
    len = members_greeting(a, &key[3].id, 2000, numbers, 64);
    CHECK_EQ_U64(len, 4);
    buf_init(&records, 10000);
    for (size_t i = 0; i < len; i++) {
        struct slice r = members_record(a, numbers[i]);

        CHECK_OK(buf_add_varint(&records, r.len));
        CHECK_OK(buf_add(&records, r.ptr, r.len));
    }
    CHECK_OK(members_read(b, records.ptr, records.len, &added));
    check_members(b, "023");
    buf_clear(&records);
    members_free(a);
    members_free(b);
}

TEST(members, an_invitation_is_valid_at_all_members_until_it_is_revoked)
{
    struct members *a = create_cluster(2), *b;
    struct members_code code;
    size_t it = 0;

    CHECK_OK(members_invite(a, &key[1], &key[7].id, 5000, true, 1000));
    b = copy(a);
    CHECK(members_code(b, &key[7].id, &code));
    CHECK(code.is_reusable && !code.is_used);
    CHECK_OK(members_add(b, &key[0], &key[4].id, &key[7].id, "four", 1000));
    CHECK(members_code(b, &key[7].id, &code));
    CHECK(code.is_used && node_id_equal(&code.used_by, &key[4].id));
    CHECK_STR(members_get(b, &key[4].id)->name, "four");
    CHECK(members_next_code(b, 4999, &it, &code));
    it = 0;
    CHECK(!members_next_code(b, 5000, &it, &code));
    CHECK_OK(members_revoke(b, &key[0], &key[7].id, 1000));
    CHECK(!members_code(b, &key[7].id, &code));
    send_records(a, b);
    CHECK(!members_code(a, &key[7].id, &code));
    /* The invitation of a removed member is no longer valid. */
    CHECK_OK(members_invite(a, &key[1], &key[6].id, 5000, true, 1000));
    CHECK_OK(members_remove(a, &key[0], &key[1].id, 2000));
    CHECK(!members_code(a, &key[6].id, &code));
    members_free(a);
    members_free(b);
}

TEST(members, a_renewal_replaces_the_invitation_and_undoes_no_revocation)
{
    struct members_code code = {.made_ms = 1000,
                                .expires_ms = 5000,
                                .is_consumer = true,
                                .created_by = "anna"};
    struct members *a = create_cluster(2), *b;

    CHECK_OK(members_invite(a, &key[1], &key[6].id, 5000, true, 1000));
    code.id = key[7].id;
    CHECK_OK(members_announce(a, &key[1], &code));
    b = copy(a);
    CHECK(members_renew(a, &key[0], &key[7].id, 9000) == ERR_ACCESS);
    CHECK_OK(members_renew(a, &key[1], &key[7].id, 9000));
    send_records(a, b);
    CHECK_EQ_U64(members_records(a), members_records(b));
    CHECK(members_code(a, &key[7].id, &code));
    CHECK(code.expires_ms == 9000 && code.made_ms == 1000 && code.is_consumer);
    CHECK_STR(code.created_by, "anna");

    CHECK_OK(members_revoke(b, &key[0], &key[7].id, 2000));
    send_records(b, a);
    members_forget_codes(b, 6000);
    send_records(b, a);
    CHECK(!members_code(b, &key[7].id, &code));
    members_free(a);
    members_free(b);
}

TEST(members, expired_invitations_are_dropped)
{
    struct members *a = create_cluster(2);
    struct members_code code;
    size_t before = members_records(a);

    CHECK_OK(members_invite(a, &key[1], &key[5].id, 5000, true, 1000));
    CHECK_OK(members_invite(a, &key[1], &key[6].id, 5000, true, 1000));
    CHECK_OK(members_invite(a, &key[1], &key[7].id, 9000, true, 1000));
    CHECK_OK(members_revoke(a, &key[0], &key[5].id, 1000));
    members_forget_codes(a, 4999);
    CHECK_EQ_U64(members_records(a), before + 4);
    members_forget_codes(a, 5000);
    CHECK_EQ_U64(members_records(a), before + 1);
    CHECK(members_code(a, &key[7].id, &code));
    check_members(a, "012");
    CHECK_OK(members_invite(a, &key[1], &key[6].id, 7000, true, 5000));
    CHECK_OK(members_remove(a, &key[0], &key[1].id, 6000));
    check_members(a, "02");
    members_free(a);
}

TEST(members, changed_bytes_and_records_of_other_clusters_are_refused)
{
    struct members *a = create_cluster(1), *b = new_list(), *other;
    struct buf records;
    size_t added;

    write_from(a, 0, &records);
    for (size_t i = 0; i < records.len; i += 7) {
        records.ptr[i] ^= 1;
        CHECK(members_read(b, records.ptr, records.len, &added) != ERR_OK);
        records.ptr[i] ^= 1;
    }
    CHECK_OK(members_new(&(struct hash){{8}}, &key[0].id, &other));
    CHECK_ERR(members_read(other, records.ptr, records.len, &added), ERR_PROTO);
    CHECK_ERR(members_read(b, records.ptr, records.len - 1, &added), ERR_PROTO);
    buf_clear(&records);
    members_free(a);
    members_free(b);
    members_free(other);
}

/* ---- ephemeral members --------------------------------------------------*/

/* Nodes 0 and 1 are permanent; 2 and 3 are ephemeral, by the invitation 7. */
static struct members *create_fleet(void)
{
    struct members *m = create_cluster(1);

    CHECK_OK(members_raise_level(m, &key[0], 1000));
    CHECK_OK(
        members_invite_ephemeral(m, &key[0], &key[7].id, 9000, true, 1000));
    for (int i = 2; i <= 3; i++)
        CHECK_OK(members_add(m, &key[1], &key[i].id, &key[7].id, "", 1000));
    return m;
}

TEST(members, an_expired_member_is_not_expelled_and_rejoins)
{
    struct members *a = create_fleet(), *b = copy(a);
    struct members_code code;

    CHECK(members_get(b, &key[2].id)->is_ephemeral);
    CHECK(!members_get(b, &key[1].id)->is_ephemeral);
    CHECK_ERR(members_expire(a, &key[0], &key[1].id, 2000), ERR_INVALID);
    CHECK_OK(members_expire(a, &key[0], &key[2].id, 2000));
    CHECK_OK(members_expire(a, &key[0], &key[3].id, 3000));
    CHECK_OK(members_remove(b, &key[1], &key[3].id, 2000));
    exchange(a, b, "01");
    CHECK(members_was_expired(b, &key[2].id) &&
          !members_was_expelled(b, &key[2].id));
    CHECK(!members_was_expired(b, &key[3].id) &&
          members_was_expelled(b, &key[3].id));
    CHECK(members_code(b, &key[7].id, &code) && code.is_ephemeral);
    CHECK_OK(members_add(b, &key[1], &key[2].id, &key[7].id, "", 4000));
    exchange(a, b, "012");
    members_free(a);
    members_free(b);
}

/* Sign a record of epoch 1 as a modified program would, without any check, and append it. */
static void append_forged(struct buf *out, int by, enum member_kind kind,
                          int subject, const char *fields, size_t len)
{
    struct buf b;
    struct field_writer w =
        member_record_begin(&b, kind, &key[subject].id, &key[by].id, 1, 2000);

    field_put_bytes(&w, fields, len);
    CHECK_OK(field_end(&w));
    CHECK_OK(member_record_sign(&b, &key[by], &cluster));
    CHECK_OK(member_record_append(out, (struct slice){b.ptr, b.len}));
    buf_clear(&b);
}

static void forge(struct members *m, int by, enum member_kind kind, int subject,
                  const char *fields, size_t len)
{
    struct buf framed;
    size_t added;

    buf_init(&framed, 1000);
    append_forged(&framed, by, kind, subject, fields, len);
    CHECK_OK(members_read(m, framed.ptr, framed.len, &added));
    buf_clear(&framed);
}

TEST(members, an_ephemeral_member_can_only_leave)
{
    struct members *m = create_fleet();
    struct members_code code;

    CHECK_ERR(add(m, 2, 4), ERR_ACCESS);
    CHECK_ERR(members_remove(m, &key[2], &key[1].id, 2000), ERR_ACCESS);
    CHECK_ERR(members_expire(m, &key[2], &key[3].id, 2000), ERR_ACCESS);
    CHECK_ERR(members_invite(m, &key[2], &key[6].id, 9000, true, 2000),
              ERR_ACCESS);
    CHECK_ERR(members_revoke(m, &key[2], &key[7].id, 2000), ERR_ACCESS);
    forge(m, 2, MEMBER_ADD, 4, "\1\0\0", 3);
    forge(m, 2, MEMBER_ADD, 2, "\2\0\0", 3);
    forge(m, 2, MEMBER_REMOVE, 1, "\1\0", 2);
    forge(m, 2, MEMBER_EXPIRE, 3, "\1", 1);
    forge(m, 2, MEMBER_INVITE, 6, "\x7f\1", 2);
    forge(m, 2, MEMBER_WITHDRAW, 7, "", 0);
    check_members(m, "0123");
    CHECK(members_get(m, &key[2].id)->is_ephemeral);
    CHECK(!members_code(m, &key[6].id, &code));
    CHECK(members_code(m, &key[7].id, &code));
    CHECK_OK(members_remove(m, &key[2], &key[2].id, 2000));
    check_members(m, "013");
    CHECK(!members_was_expelled(m, &key[2].id));
    members_free(m);
}

/* ---- consumers ----------------------------------------------------------*/

/* Nodes 0 and 1 are permanent members. Node 2 is a consumer, admitted with the invitation 7. */
static struct members *create_with_consumer(void)
{
    struct members *m = create_cluster(1);

    CHECK_OK(members_raise_level(m, &key[0], 1000));
    CHECK_OK(members_invite_consumer(m, &key[1], &key[7].id, 9000, true, false,
                                     false, 1000));
    CHECK_OK(members_add(m, &key[0], &key[2].id, &key[7].id, "", 1000));
    return m;
}

/* Returns the number of refused records, and frees `records`. */
static size_t put_screened(struct members *m, struct buf *records)
{
    size_t refused;

    CHECK_OK(members_put_screened(m, (struct slice){records->ptr, records->len},
                                  0, &refused));
    members_evaluate(m);
    buf_clear(records);
    return refused;
}

/* Sign a record of every kind, with a new node 4 and a new invitation 6. Returns their number. */
static size_t forge_every_kind(int by, struct buf *out)
{
    uint8_t ended[1 + MEMBER_ENDED_LEN] = {1};
    const char hashes[1 + HASH_SIZE] = {1};

    member_ended_write(&(struct member_ended){.id = key[1].id, .epoch = 1},
                       ended + 1);
    buf_init(out, 10000);
    append_forged(out, by, MEMBER_ADD, 4, "\1\0\0", 3);
    append_forged(out, by, MEMBER_REMOVE, 1, "\1\0", 2);
    append_forged(out, by, MEMBER_INVITE, 6, "\x7f\1", 2);
    append_forged(out, by, MEMBER_WITHDRAW, 7, "", 0);
    append_forged(out, by, MEMBER_LEVEL, by, "\2", 1);
    append_forged(out, by, MEMBER_EXPIRE, 1, "\1", 1);
    append_forged(out, by, MEMBER_CHECKPOINT, by, (const char *)ended,
                  sizeof ended);
    append_forged(out, by, MEMBER_ENDORSE, by, hashes, sizeof hashes);
    append_forged(out, by, MEMBER_DEMOTE, 1, "\1\0", 2);
    return MEMBER_DEMOTE;
}

static void check_all_refused(struct members *m, int by)
{
    size_t records = members_records(m);
    struct buf b;
    size_t len = forge_every_kind(by, &b);

    CHECK_EQ_U64(put_screened(m, &b), len);
    CHECK_EQ_U64(members_records(m), records);
}

TEST(members, no_record_of_a_consumer_counts_even_if_a_member_relays_it)
{
    struct members *m = create_with_consumer();
    struct members_code code;
    struct buf b;
    size_t added, len = forge_every_kind(2, &b);

    CHECK_OK(members_read(m, b.ptr, b.len, &added));
    CHECK_EQ_U64(added, len);
    forge(m, 2, MEMBER_ADD, 2, "\1\0\0", 3);
    forge(m, 2, MEMBER_ADD, 2, "\2\0\0", 3);
    check_members(m, "012");
    CHECK(members_is_consumer(m, &key[2].id));
    CHECK(!members_is_consumer(m, &key[1].id));
    CHECK(!members_code(m, &key[6].id, &code));
    CHECK(members_code(m, &key[7].id, &code) && code.is_consumer);
    buf_clear(&b);
    members_free(m);
}

TEST(members, a_consumer_cannot_fill_the_list)
{
    struct members *m = create_with_consumer();
    struct buf b;

    check_all_refused(m, 2);
    check_all_refused(m, 5);
    buf_init(&b, 1000);
    append_forged(&b, 2, MEMBER_REMOVE, 2, "\1\0", 2);
    append_forged(&b, 2, MEMBER_REMOVE, 2,
                  "\1\1"
                  "0123456789abcdef0123456789abcdef",
                  2 + NODE_ID_LEN);
    CHECK_EQ_U64(put_screened(m, &b), 1);
    check_members(m, "01");
    members_free(m);
}

TEST(members, a_demoted_member_cannot_backdate_records)
{
    struct members *m = create_with_consumer(), *other;

    CHECK_ERR(members_demote(m, &key[1], &key[1].id, 3000), ERR_INVALID);
    CHECK_ERR(members_demote(m, &key[1], &key[2].id, 3000), ERR_EXISTS);
    CHECK_ERR(members_demote(m, &key[2], &key[1].id, 3000), ERR_ACCESS);
    CHECK_OK(members_demote(m, &key[1], &key[0].id, 3000));
    CHECK_ERR(add(m, 0, 4), ERR_ACCESS);
    check_all_refused(m, 0);

    /* These arrive through a member that has not received the demotion. */
    forge(m, 0, MEMBER_ADD, 4, "\1\0\0", 3);
    forge(m, 0, MEMBER_ADD, 0, "\2\0\0", 3);
    forge(m, 0, MEMBER_ADD, 2, "\1\0\0", 3);
    other = copy(m);
    check_members(other, "012");
    CHECK(members_is_consumer(other, &key[0].id));
    CHECK(members_is_consumer(other, &key[2].id));
    CHECK_EQ_U64(members_get(other, &key[0].id)->demoted_ms, 3000);
    members_free(other);
    members_free(m);
}

TEST(members, a_demoted_member_leaves_without_the_nodes_it_admitted)
{
    struct members *m = create_with_consumer();

    CHECK_OK(members_demote(m, &key[1], &key[0].id, 3000));
    forge(m, 0, MEMBER_REMOVE, 0, "\1\0", 2);
    check_members(m, "12");
    CHECK(members_is_consumer(m, &key[0].id));
    members_free(m);
}

TEST(members, a_consumer_cannot_sign_for_its_earlier_membership)
{
    struct members *m = create_with_consumer();

    CHECK_OK(members_remove(m, &key[1], &key[0].id, 1500));
    CHECK_OK(members_add(m, &key[1], &key[0].id, &key[7].id, "", 1600));
    check_all_refused(m, 0);
    check_members(m, "012");
    members_free(m);
}

TEST(members, a_consumer_relays_the_records_of_members_in_any_order)
{
    struct members *a = create_with_consumer(), *b = copy(a);
    struct buf records;

    CHECK_OK(add(a, 1, 3));
    CHECK_OK(add(a, 3, 4));
    CHECK_OK(add(a, 4, 5));
    CHECK_OK(members_demote(a, &key[1], &key[3].id, 3000));
    buf_init(&records, 10000);
    for (size_t i = members_records(a); i-- > 0;)
        CHECK_OK(member_record_append(&records, members_record(a, i)));
    CHECK_EQ_U64(put_screened(b, &records), 0);
    check_members(b, "012345");
    CHECK(hash_equal(members_fingerprint(a), members_fingerprint(b)));
    members_free(a);
    members_free(b);
}

/* ---- random histories ---------------------------------------------------*/

#define PARTIES 6

/* As on real connections, two nodes exchange records only if each considers the
 * other a member. */
static bool sync_pair(struct members *const *m, int a, int b)
{
    if (!members_has(m[a], &key[b].id) || !members_has(m[b], &key[a].id) ||
        hash_equal(members_fingerprint(m[a]), members_fingerprint(m[b])))
        return false;
    send_records(m[a], m[b]);
    send_records(m[b], m[a]);
    return true;
}

/* One node admits a node, removes one, or syncs with another on its side of the
 * partition. */
static void act(struct members *const *m, uint64_t seed, bool is_split)
{
    int a = (int)(seed % PARTIES), b = (int)(seed / 8 % PARTIES);

    if (a == b || (is_split && a / 3 != b / 3))
        return;
    switch (seed / 64 % 8) {
    case 0:
        (void)!members_remove(m[a], &key[a], &key[b].id, 2000);
        break;
    case 1:
        if (add(m[a], a, b) == ERR_OK)
            send_records(m[b], m[a]); /* the joiner receives the list */
        break;
    default:
        (void)sync_pair(m, a, b);
    }
}

static void heal(struct members *const *m)
{
    bool is_more = true;

    while (is_more) {
        is_more = false;
        for (int a = 0; a < PARTIES; a++)
            for (int b = 0; b < a; b++)
                is_more |= sync_pair(m, a, b);
    }
}

/* Nodes that still accept each other agree, whatever happened during the
 * partition. */
TEST(members, connected_members_converge_after_any_partition)
{
    for (uint64_t round = 0; round < 300; round++) {
        struct members *first = create_cluster(PARTIES - 1), *m[PARTIES];

        for (int i = 0; i < PARTIES; i++)
            m[i] = copy(first);
        members_free(first);
        for (int i = 0; i < 40; i++)
            act(m, rng_u64(), i > 5 && i < 35);
        heal(m);
        for (int a = 0; a < PARTIES; a++)
            for (int b = 0; b < PARTIES; b++)
                if (members_has(m[a], &key[b].id) &&
                    members_has(m[b], &key[a].id))
                    CHECK(hash_equal(members_fingerprint(m[a]),
                                     members_fingerprint(m[b])));
        for (int i = 0; i < PARTIES; i++)
            members_free(m[i]);
    }
}

static struct node_id numbered_id(uint32_t number)
{
    uint8_t seed[KEY_SEED_LEN] = {2};
    struct key k;

    memcpy(seed + 1, &number, sizeof number);
    key_from_seed(seed, &k);
    return k.id;
}

TEST(members,
     a_founder_that_admitted_a_thousand_nodes_leaves_without_removing_others)
{
    struct members *m = create_cluster(0), *other;

    for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
        struct node_id id = numbered_id(i);

        CHECK_OK(members_add(m, &key[0], &id, NULL, "", 1000));
        CHECK_OK(members_remove(m, &key[0], &id, 2000));
    }
    CHECK_OK(add(m, 0, 1));
    CHECK_OK(add(m, 0, 2));
    CHECK_OK(members_remove(m, &key[0], &key[0].id, 3000));
    other = copy(m);
    exchange(m, other, "12");
    members_free(m);
    members_free(other);
}

TEST(members, a_removal_vouches_for_removed_nodes_on_the_chain_to_a_member)
{
    struct members *m = create_cluster(1);

    CHECK_OK(add(m, 1, 2));
    CHECK_OK(add(m, 2, 3));
    CHECK_OK(members_remove(m, &key[3], &key[2].id, 2000));
    CHECK_OK(members_remove(m, &key[3], &key[1].id, 2000));
    CHECK_OK(members_remove(m, &key[3], &key[0].id, 2000));
    check_members(m, "3");
    members_free(m);
}

TEST(members, a_removal_that_cannot_vouch_for_all_members_is_refused)
{
    struct members *a = create_cluster(1), *b = copy(a);

    /* Only concurrent admissions can exceed MEMBERS_MAX. */
    for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
        struct node_id id = numbered_id(i);

        CHECK_OK(members_add(i % 2 ? a : b, &key[0], &id, NULL, "", 1000));
    }
    send_records(a, b);
    CHECK_ERR(members_remove(a, &key[1], &key[0].id, 2000), ERR_CONFLICT);
    CHECK_EQ_U64(members_len(a), MEMBERS_MAX + 2);
    members_free(a);
    members_free(b);
}

TEST(members, the_feature_level_spreads_and_outlasts_its_signer)
{
    struct members *a = create_cluster(2), *b = copy(a);

    CHECK_ERR(members_raise_level(a, &key[3], 1000), ERR_ACCESS);
    CHECK_OK(members_raise_level(a, &key[1], 1000));
    CHECK_EQ_U64(members_level(b), 1);
    CHECK(!hash_equal(members_fingerprint(a), members_fingerprint(b)));
    CHECK_OK(members_remove(b, &key[0], &key[1].id, 2000));
    exchange(a, b, "02");
    members_forget_codes(b, UINT64_MAX);
    members_free(a);
    a = copy(b);
    CHECK_EQ_U64(members_level(a), FEATURE_LEVEL);
    members_free(a);
    members_free(b);
}

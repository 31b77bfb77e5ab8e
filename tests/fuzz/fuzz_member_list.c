/* links: firn_peers */
/* MEMBERS frames of a member, with records of every kind and with summaries. The receiver is the
 * only voter, and compacts its list after each frame.
 *
 * Invariants: a checkpoint that the voter has confirmed changes no membership, and a newcomer
 * computes the same members from the compacted list. A consumer cannot deliver a record of a
 * non-member.
 *
 * Input: frames. Signatures are not checked. */
#include "fuzz.h"
#include "peers/membership/member_checkpoint.h"
#include "peers/membership/member_record.h"
#include "peers/membership/member_sync.h"

MOCK(key_verify);
enum err __wrap_key_verify(const struct node_id *id, const void *bytes,
                           size_t len, const uint8_t sig[static KEY_SIG_LEN])
{
    return ERR_OK;
}

static struct members *new_list(void)
{
    struct members *m;

    REQUIRE_OK(members_new(&(struct hash){{1}}, &fuzz_key(FUZZ_SELF)->id, &m));
    return m;
}

static struct members *copy_for_newcomer(const struct members *m)
{
    struct members *copy = new_list();

    for (size_t i = 0; i < members_records(m); i++)
        if (members_is_for_newcomer(m, i, 0))
            REQUIRE_OK(
                members_restore(copy, members_record(m, i), MEMBERS_VERIFIED));
    REQUIRE_OK(checkpoint_accept_all(copy));
    return copy;
}

static void require_same_members(const struct members *a,
                                 const struct members *b)
{
    const struct cluster_member *one;

    REQUIRE(members_len(a) == members_len(b));
    for (size_t it = 0; (one = members_next(a, &it)) != NULL;)
        REQUIRE(members_has(b, &one->id));
}

static void compact(struct members *m)
{
    const struct key *self = fuzz_key(FUZZ_SELF);
    struct members *before, *after;

    members_evaluate(m);
    before = copy_for_newcomer(m);
    (void)!checkpoint_propose(m, self, 1, 0);
    (void)!checkpoint_endorse(m, self, 0);
    REQUIRE_OK(checkpoint_accept(m, &(struct checkpoint_voters){&self->id, 1},
                                 NULL, NULL));
    after = copy_for_newcomer(m);
    require_same_members(before, after);
    require_same_members(m, after);
    members_free(before);
    members_free(after);
}

/* The receiver is the only member of this list, so records without its id must be refused. */
static void check_screening(struct slice records)
{
    const struct key *self = fuzz_key(FUZZ_SELF);
    struct members *m = new_list();
    size_t refused;

    REQUIRE_OK(members_add(m, self, &self->id, NULL, "", 0));
    (void)!members_put_screened(m, records, 0, &refused);
    REQUIRE(members_records(m) == 1 ||
            memmem(records.ptr, records.len, self->id.b, NODE_ID_LEN) != NULL);
    members_free(m);
}

/* Only the receiver can endorse in its own name. */
static bool has_own_endorsement(struct slice frame)
{
    uint8_t start[1 + NODE_ID_LEN] = {MEMBER_ENDORSE};

    memcpy(start + 1, fuzz_key(FUZZ_SELF)->id.b, NODE_ID_LEN);
    return memmem(frame.ptr, frame.len, start, sizeof start) != NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct key *self = fuzz_key(FUZZ_SELF);
    struct members *m = new_list();
    struct member_sync sync;
    enum node_members_part part;
    struct slice records;
    struct hash sum;
    struct node_frame f;
    struct buf out;
    size_t used;

    buf_init(&out, SIZE_MAX);
    REQUIRE_OK(members_add(m, self, &self->id, NULL, "", 0));
    REQUIRE_OK(members_raise_level(m, self, 0));
    REQUIRE_OK(member_sync_greet(&sync, m, &self->id, 1, 0, &out));
    for (size_t at = 0;
         at < len && node_frame_read(data + at, len - at, &f, &used) == ERR_OK;
         at += used) {
        if (f.type != NODE_MSG_MEMBERS ||
            has_own_endorsement((struct slice){data + at, used}))
            continue;
        if (node_read_members(&f, &sum, &part, &records) == ERR_OK) {
            (void)members_would_have(m, &fuzz_key(FUZZ_OTHER)->id, records.ptr,
                                     records.len);
            check_screening(records);
        }
        sync.is_screened = members_is_consumer(m, &fuzz_key(FUZZ_OTHER)->id);
        (void)!member_sync_receive(&sync, m, &f, at * 1000, 0);
        compact(m);
        while (member_sync_has_more(&sync, m, at * 1000))
            REQUIRE_OK(member_sync_next(&sync, m, at * 1000, 0, &out));
    }
    buf_clear(&out);
    members_free(m);
    return 0;
}

/* Long histories of a member list. The records are signed directly, because members_add() would
 * evaluate the list after each one. */
#pragma once

#include <string.h>

#include "peers/membership/member_record.h"
#include "peers/membership/members.h"
#include "test.h"

static inline struct key numbered_key(uint32_t number)
{
    uint8_t seed[KEY_SEED_LEN] = {2};
    struct key k;

    memcpy(seed + 1, &number, sizeof number);
    key_from_seed(seed, &k);
    return k;
}

/* Add a record of epoch 1 without any check, as a modified program could. */
static inline void put_signed(struct members *m, const struct hash *cluster,
                              const struct key *by, enum member_kind kind,
                              const struct node_id *subject, const void *fields,
                              size_t len)
{
    struct buf b;
    struct field_writer w =
        member_record_begin(&b, kind, subject, &by->id, 1, 2000);

    field_put_bytes(&w, fields, len);
    CHECK_OK(field_end(&w));
    CHECK_OK(member_record_sign(&b, by, cluster));
    CHECK_OK(
        members_restore(m, (struct slice){b.ptr, b.len}, MEMBERS_VERIFIED));
    buf_clear(&b);
}

/* `by` admits and removes `count` nodes, whose keys are numbered from `first`. */
static inline void add_history(struct members *m, const struct hash *cluster,
                               const struct key *by, uint32_t first,
                               uint32_t count)
{
    for (uint32_t i = first; i < first + count; i++) {
        struct node_id id = numbered_key(i).id;

        put_signed(m, cluster, by, MEMBER_ADD, &id, "\1\0\0", 3);
        put_signed(m, cluster, by, MEMBER_REMOVE, &id, "\1\0", 2);
    }
    members_evaluate(m);
}

/* Screens the records that a consumer delivers; see members_put_screened().
 *
 * A consumer may hold the key of an earlier membership, and can create any number of other keys.
 * Records of the former would count, and records of the latter would fill the list. */
#include "peers/membership/members_int.h"

static bool is_departure(const struct member_record *r)
{
    return r->kind == MEMBER_REMOVE && r->how == MEMBER_LEFT &&
           r->epoch == r->by_epoch;
}

static bool is_acceptable(const struct members *m,
                          const struct member_record *r)
{
    const struct cluster_member *by = members_get(m, &r->by);
    const struct member_record *demotion;

    if (by != NULL && by->epoch == r->by_epoch &&
        (member_can_sign(by) || is_departure(r)))
        return true;
    demotion = members_find_demotion(m, &r->by, r->by_epoch);
    return demotion != NULL && member_record_lists(demotion, r->hash.b);
}

static enum err screen_record(struct members *m, struct slice bytes,
                              uint64_t source, size_t *refused)
{
    struct member_record r;

    if (!member_record_parse((uint8_t *)(uintptr_t)bytes.ptr, bytes.len, &r))
        return ERR_PROTO;
    if (members_knows_record(m, &r))
        return ERR_OK;
    /* An earlier record may have admitted the signer, or may be another departure of it. */
    if (is_departure(&r) || !is_acceptable(m, &r))
        members_evaluate(m);
    if (is_acceptable(m, &r))
        return members_put_record(m, bytes, source);
    (*refused)++;
    return ERR_OK;
}

/* A proof of membership lists each ADD before that of its signer, so it needs several passes. */
enum err members_put_screened(struct members *m, struct slice records,
                              uint64_t source, size_t *refused)
{
    enum err e = ERR_OK;
    uint64_t serial;
    size_t passes = 0;

    do {
        struct slice one;
        struct cursor c;

        serial = m->next_serial;
        *refused = 0;
        cursor_init(&c, records.ptr, records.len);
        while (e == ERR_OK && cursor_left(&c) > 0)
            e = member_record_next(&c, &one)
                    ? screen_record(m, one, source, refused)
                    : ERR_PROTO;
    } while (e == ERR_OK && *refused > 0 && m->next_serial > serial &&
             ++passes < MEMBERS_MAX_CHAIN);
    return e;
}

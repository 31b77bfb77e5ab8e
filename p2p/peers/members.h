/* The members of a cluster: a set of signed records, of which each member has a copy.
 *
 *     ADD       `by` lets a node in. Epochs number the memberships of one node
 *     REMOVE    `by` ends a membership, and those before it
 *     INVITE    a code with which nodes may come in (the public half of its key)
 *     WITHDRAW  ends a code
 *     LEVEL     raises the feature level of the cluster (base/feature_level.h)
 *
 * The set only grows, and everything follows from the set alone. So nodes agree as soon
 * as they have the same records, in whatever order these came:
 *
 *  - An ADD counts if `by` was let in itself. The chain begins with the founder.
 *  - A REMOVE counts if `by` was ever let in, also if `by` has been removed since: of two
 *    members that remove each other at once, both go.
 *  - A REMOVE also ends what the removed node has added, unless the remover knew of it
 *    and vouches for it. Otherwise a stolen node could let in a new key of its own, by
 *    way of a member that has not heard of the removal yet.
 *  - A LEVEL counts like a REMOVE, so the level never falls.
 *
 * docs/protocol.md, "Clusters", has the bytes.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "peers/peers_limits.h"

struct members;

struct cluster_member {
    struct node_id id;
    uint32_t epoch;
    struct node_id by;            /* who let it in; the founder: itself */
    uint64_t since_ms;            /* wall clock of `by` */
    char name[NODE_NAME_MAX + 1]; /* when it came; "": unknown */
};

struct members_code {
    struct node_id id; /* public half of the code's key */
    struct node_id by;
    uint64_t made_ms, expires_ms;
    bool
        is_reusable; /* for any number of nodes, at every member. Else for the first
                         node that uses it, at `by` only */
    bool is_used;
    struct node_id used_by; /* the first */
};

/* `cluster` names it: signatures count for one cluster only. ERR_NOMEM */
ERR_RESULT enum err members_new(const struct hash *cluster,
                                const struct node_id *founder,
                                struct members **out);
void members_free(struct members *m); /* may be NULL */

/* ---- reading ------------------------------------------------------------*/

const struct node_id *members_founder(const struct members *m);
bool members_has(const struct members *m, const struct node_id *id);
/* NULL: it is none. Borrowed until the next change, as all here. */
const struct cluster_member *members_get(const struct members *m,
                                         const struct node_id *id);
/* By id. *it = 0 first; NULL at the end. */
const struct cluster_member *members_next(const struct members *m, size_t *it);
size_t members_len(const struct members *m);
/* Was it one once, and is it none now? */
bool members_was_removed(const struct members *m, const struct node_id *id);
/* As members_was_removed(), but false for a node that has only left. */
bool members_was_expelled(const struct members *m, const struct node_id *id);
/* When it was last; 0: never. */
uint64_t members_removed_ms(const struct members *m, const struct node_id *id);

/* Is the record with this number a REMOVE that counts? Then `by` has removed `id`. */
bool members_removal(const struct members *m, size_t number, struct node_id *id,
                     struct node_id *by);

/* The code with this id, if it is neither withdrawn nor from a removed member. It may
 * have expired. */
bool members_code(const struct members *m, const struct node_id *id,
                  struct members_code *out);
/* Such codes that have not expired, oldest first. */
bool members_next_code(const struct members *m, uint64_t now_ms, size_t *it,
                       struct members_code *out);

/* The feature level of the cluster: FEATURE_LEVEL_BASE to FEATURE_LEVEL_MAX. */
uint32_t members_level(const struct members *m);

/* Equal for two nodes that know the same ADD, REMOVE and LEVEL records. */
const struct hash *members_sum(const struct members *m);

/* ---- changes ------------------------------------------------------------*/

/* Each signs a record with the key of a member, and adds it. `now_ms`: wall clock.
 *   ERR_ACCESS     `key` is not of a member
 *   ERR_LIMIT      MEMBERS_MAX, or too many records
 *   ERR_NOMEM */

/* ERR_EXISTS: it is a member. `code` NULL: none; `name` may be "". The founder adds
 * itself first. */
ERR_RESULT enum err members_add(struct members *m, const struct key *key,
                                const struct node_id *id,
                                const struct node_id *code, const char *name,
                                uint64_t now_ms);
/* Ends the membership of `id` and of no other node.
 *   ERR_NOT_FOUND  it is no member
 *   ERR_CONFLICT   more members depend on `id` than one record can vouch for */
ERR_RESULT enum err members_remove(struct members *m, const struct key *key,
                                   const struct node_id *id, uint64_t now_ms);
ERR_RESULT enum err members_invite(struct members *m, const struct key *key,
                                   const struct node_id *code,
                                   uint64_t expires_ms, bool is_reusable,
                                   uint64_t now_ms);
/* ERR_NOT_FOUND */
ERR_RESULT enum err members_withdraw(struct members *m, const struct key *key,
                                     const struct node_id *code,
                                     uint64_t now_ms);
/* `level` is above members_level() and at most FEATURE_LEVEL_MAX: asserted. The
 * caller has checked that every member supports it. */
ERR_RESULT enum err members_raise_level(struct members *m,
                                        const struct key *key, uint32_t level,
                                        uint64_t now_ms);

/* ---- records as bytes ---------------------------------------------------*/

/* Records, each with its length before it. Known ones are passed over; *added counts the
 * others.
 *   ERR_PROTO  malformed, or a signature is wrong; those before it are added
 *   ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err members_read(struct members *m, const uint8_t *bytes,
                                 size_t len, size_t *added);

/* Records by number, in the order in which they came to this node; the next one has
 * number members_records(). */
size_t members_records(const struct members *m);
struct slice members_record(const struct members *m, size_t number);
/* Is it of use to a node that has no records? Not one of a code that has expired. */
bool members_is_current(const struct members *m, size_t number,
                        uint64_t now_ms);
/* Drop codes that have expired, so that they take no room for ever. Numbers of records
 * change. */
void members_forget_codes(struct members *m, uint64_t now_ms);
/* The records that prove that a node is a member, those of levels, and those of codes
 * that have not expired. At most `max` numbers; returns how many. */
size_t members_greeting(const struct members *m, const struct node_id *id,
                        uint64_t now_ms, size_t *numbers, size_t max);

/* Would the records of `bytes` make this node a member? Nothing is added. For nodes that
 * were let in while this one was away. No record of a removed member counts here. */
bool members_would_have(const struct members *m, const struct node_id *id,
                        const uint8_t *bytes, size_t len);

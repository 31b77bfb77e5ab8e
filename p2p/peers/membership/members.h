/* The member list of a cluster: a set of signed records that every member stores. `by` is the
 * signer of a record.
 *
 *     ADD      admits a node. Each new membership of a node has a higher number, its epoch
 *     REMOVE   ends one membership of a node, and all its earlier memberships
 *     EXPIRE   a REMOVE of an ephemeral member that does not expel it
 *     DEMOTE   makes a member a consumer for the rest of its membership
 *     INVITE   announces an invitation ("code") by its public key, or renews it
 *     WITHDRAW revokes an invitation
 *     LEVEL    raises the feature level (base/feature_level.h)
 *
 * CHECKPOINT and ENDORSE records compact the set; see member_checkpoint.h.
 *
 * Membership is computed from the records and the accepted checkpoints alone, regardless of the
 * order in which the records arrived. These rules decide which records count (take effect):
 *
 *   - An ADD counts if its signer was admitted. Every chain of admissions begins with
 *     the founder.
 *   - A REMOVE counts if its signer was ever admitted, even if the signer has been
 *     removed since. Two members that remove each other concurrently are both
 *     removed.
 *   - A REMOVE also cancels the ADDs that the removed node signed, except for the nodes that
 *     the REMOVE lists as still admitted (it "vouches" for them). Without this rule, a stolen
 *     node could admit a new key through a member that has not yet received the removal.
 *   - A LEVEL counts if its signer was ever admitted, so the feature level never decreases.
 *   - A DEMOTE counts like a REMOVE, and likewise cancels the ADDs that it does not list.
 *   - The only record of an ephemeral member or a consumer that counts is the REMOVE of itself.
 *     A consumer's REMOVE cancels no ADD.
 *
 * No rule can tell whether a record was signed before or after its signer was removed or demoted.
 * A removed node cannot deliver records, because it has no links. A consumer has links, so its
 * records must be added with members_put_screened().
 *
 * docs/internals/protocol.md, "Clusters", describes the encoding.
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
    struct node_id by; /* the admitting node; for the founder, itself */
    uint64_t since_ms; /* time of admission, by the wall clock of `by` */
    bool is_ephemeral; /* admitted with an ephemeral invitation */
    bool is_consumer;  /* admitted with a consumer invitation, or demoted */
    bool replaces;     /* admitted with an invitation that replaces */
    /* By the demoting node's wall clock; 0 if the member was not demoted. */
    uint64_t demoted_ms;
    char name[NODE_NAME_MAX + 1]; /* name at admission; "" if unknown */
};

#define MEMBERS_CREATOR_MAX 32 /* bytes */

struct members_code {
    struct node_id id; /* public half of the code's key */
    struct node_id by;
    uint64_t made_ms, expires_ms;
    bool is_reusable;  /* any member accepts it, from any number of nodes */
    bool is_ephemeral; /* the nodes that it admits are ephemeral members */
    bool is_consumer;  /* the nodes that it admits are consumers */
    bool replaces;     /* they may replace offline consumers of their name */
    bool is_used;
    struct node_id used_by; /* the first node that used it */
    uint64_t used_ms; /* of the latest admission that the list still has */
    char created_by[MEMBERS_CREATOR_MAX + 1]; /* a user of `by`; "": unknown */
};

/* Create an empty member list. The list accepts only records that were signed for the cluster whose
 * id is `cluster`. May return ERR_NOMEM. */
ERR_RESULT enum err members_new(const struct hash *cluster,
                                const struct node_id *founder,
                                struct members **out);
void members_free(struct members *m); /* may be NULL */

/* ---- reading ------------------------------------------------------------*/

const struct node_id *members_founder(const struct members *m);
bool members_has(const struct members *m, const struct node_id *id);
/* Returns NULL for a non-member. Like all pointers that this module returns, the result is
 * valid until the member list next changes. */
const struct cluster_member *members_get(const struct members *m,
                                         const struct node_id *id);
/* Iterate in the order of ids. Start with *it = 0; returns NULL at the end. */
const struct cluster_member *members_next(const struct members *m, size_t *it);
size_t members_len(const struct members *m);
/* True if `id` is a consumer, or was one when its latest membership ended. */
bool members_is_consumer(const struct members *m, const struct node_id *id);
/* Is `id` a consumer now? It is light: it receives no state of other consumers. `m` may be NULL. */
bool members_is_light(const struct members *m, const struct node_id *id);
/* True if the member may change the list: it is neither ephemeral nor a consumer. */
bool member_can_sign(const struct cluster_member *one);
/* True if `newer` was admitted after `old`, under the same name. */
bool member_is_namesake(const struct cluster_member *newer,
                        const struct cluster_member *old);
/* True if the records allow `newer` to replace `old`. The caller checks that `old` has stopped. */
bool member_may_replace(const struct cluster_member *newer,
                        const struct cluster_member *old);
/* True if `id` was a member and no longer is. */
bool members_was_removed(const struct members *m, const struct node_id *id);
/* As members_was_removed(), but false for a node that left voluntarily or expired. */
bool members_was_expelled(const struct members *m, const struct node_id *id);
/* True if the node's latest membership ended by members_expire() alone. */
bool members_was_expired(const struct members *m, const struct node_id *id);
/* True if the node's latest membership, which may have ended, is ephemeral. */
bool members_is_ephemeral(const struct members *m, const struct node_id *id);
/* The time of the node's latest removal, or 0 if it was never removed. */
uint64_t members_removed_ms(const struct members *m, const struct node_id *id);

/* True if the record at index `number` is a REMOVE that counts. In that case, `id` receives
 * the removed node and `by` the node that removed it. */
bool members_removal(const struct members *m, size_t number, struct node_id *id,
                     struct node_id *by);

/* As members_removal(), for a DEMOTE. */
bool members_demotion(const struct members *m, size_t number,
                      struct node_id *id, struct node_id *by);

/* Find the invitation with this id. Returns false if the invitation is unknown, was revoked, or was
 * created by a node that has since been removed. Expiry is not checked. */
bool members_code(const struct members *m, const struct node_id *id,
                  struct members_code *out);
/* Iterate over the valid invitations that have not expired, oldest first. */
bool members_next_code(const struct members *m, uint64_t now_ms, size_t *it,
                       struct members_code *out);

/* The highest level of a LEVEL record that counts, or 1 if there is none. */
uint32_t members_level(const struct members *m);

/* A fingerprint that is equal on nodes with the same records, apart from those of invitations. */
const struct hash *members_fingerprint(const struct members *m);

/* ---- changes ------------------------------------------------------------*/

/* Each function signs a record with a member's key and adds it. `now_ms` is the
 * wall clock.
 *   ERR_ACCESS     `key` does not belong to a member, or belongs to an ephemeral member or a
 *                  consumer that does anything but remove itself
 *   ERR_LIMIT      there are too many members or records
 *   ERR_NOMEM */

/* Returns ERR_EXISTS if `id` is already a member. `code` may be NULL and `name`
 * may be "". The founder adds itself first. The new member is ephemeral or a consumer if `code`
 * says so. */
ERR_RESULT enum err members_add(struct members *m, const struct key *key,
                                const struct node_id *id,
                                const struct node_id *code, const char *name,
                                uint64_t now_ms);
/* Ends the membership of `id` and of no other node.
 *   ERR_NOT_FOUND  `id` is not a member
 *   ERR_CONFLICT   one record cannot list all the nodes that `id` admitted and that must
 *                  stay admitted */
ERR_RESULT enum err members_remove(struct members *m, const struct key *key,
                                   const struct node_id *id, uint64_t now_ms);
/* Makes the member `id` a consumer. The nodes that it has admitted stay members.
 *   ERR_NOT_FOUND    `id` is not a member
 *   ERR_EXISTS       `id` is already a consumer
 *   ERR_INVALID      `id` is the signer, which could be the last member that may sign
 *   ERR_CONFLICT     as for members_remove() */
ERR_RESULT enum err members_demote(struct members *m, const struct key *key,
                                   const struct node_id *id, uint64_t now_ms);
/* Ends the membership of an ephemeral member, which may then rejoin with its invitation.
 *   ERR_NOT_FOUND  `id` is not a member
 *   ERR_INVALID    `id` is not ephemeral */
ERR_RESULT enum err members_expire(struct members *m, const struct key *key,
                                   const struct node_id *id, uint64_t now_ms);
/* Announce an invitation. `code->by` and the fields on its use are ignored. */
ERR_RESULT enum err members_announce(struct members *m, const struct key *key,
                                     const struct members_code *code);
/* Postpone the expiry of an invitation. It keeps its time of creation, so that it still refuses the
 * nodes that were removed since then.
 *   ERR_NOT_FOUND    members_code() does not find it
 *   ERR_ACCESS       another member has announced it, with whose removal it must end */
ERR_RESULT enum err members_renew(struct members *m, const struct key *key,
                                  const struct node_id *code,
                                  uint64_t expires_ms);
/* members_announce() for full, permanent members, without a creator. */
ERR_RESULT enum err members_invite(struct members *m, const struct key *key,
                                   const struct node_id *code,
                                   uint64_t expires_ms, bool is_reusable,
                                   uint64_t now_ms);
/* As members_invite(), for ephemeral members. */
ERR_RESULT enum err members_invite_ephemeral(struct members *m,
                                             const struct key *key,
                                             const struct node_id *code,
                                             uint64_t expires_ms,
                                             bool is_reusable, uint64_t now_ms);
/* As members_invite(), for consumers. */
ERR_RESULT enum err members_invite_consumer(struct members *m,
                                            const struct key *key,
                                            const struct node_id *code,
                                            uint64_t expires_ms,
                                            bool is_reusable, bool is_ephemeral,
                                            bool replaces, uint64_t now_ms);
/* Revoke an invitation. Returns ERR_NOT_FOUND if members_code() does not find it. */
ERR_RESULT enum err members_revoke(struct members *m, const struct key *key,
                                   const struct node_id *code, uint64_t now_ms);
/* Add a LEVEL record for FEATURE_LEVEL. */
ERR_RESULT enum err members_raise_level(struct members *m,
                                        const struct key *key, uint64_t now_ms);

/* ---- records as bytes ---------------------------------------------------*/

/* Add a sequence of length-prefixed records. Known records are skipped. `*added` receives the
 * number of new records.
 *   ERR_PROTO  a record is malformed or has an invalid signature; the records before it
 *              are still added
 *   ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err members_read(struct members *m, const uint8_t *bytes,
                                 size_t len, size_t *added);

/* As members_read(), but the records take effect only at the next members_evaluate() or change.
 * `source` identifies the link on which they arrived. */
ERR_RESULT enum err members_put(struct members *m, struct slice records,
                                uint64_t source);
/* As members_put(), for records from a node that is or may be a consumer. Adds only the records
 * whose signers may sign them now, and the ADDs that a DEMOTE lists. `*refused` receives the number
 * of other new records. May evaluate the list. */
ERR_RESULT enum err members_put_screened(struct members *m,
                                         struct slice records, uint64_t source,
                                         size_t *refused);
/* Compute the membership if records were added, and drop the records that others replace. */
void members_evaluate(struct members *m);

/* The verification state that a record had when this node saved it. */
enum members_trust {
    MEMBERS_UNVERIFIED,
    MEMBERS_VERIFIED, /* the signature is valid */
    MEMBERS_ACCEPTED  /* a verified checkpoint that is in effect */
};
/* As members_put(), for one record without a length, from this node's own storage. */
ERR_RESULT enum err members_restore(struct members *m, struct slice record,
                                    enum members_trust trust);

/* Records are numbered from 0 in the order of their arrival at this node. Any change of the list
 * may drop records and renumber the rest. */
size_t members_records(const struct members *m);
struct slice members_record(const struct members *m, size_t number);
enum members_trust members_record_trust(const struct members *m, size_t number);
/* Each record also has a serial number, which never changes. Returns that of the next record. */
uint64_t members_serial(const struct members *m);
/* Returns the number of the first record whose serial number is at least `serial`, or
 * members_records(). */
size_t members_find_serial(const struct members *m, uint64_t serial);
/* As members_is_current(), but false for a checkpoint that this node has not accepted. */
bool members_is_for_newcomer(const struct members *m, size_t number,
                             uint64_t now_ms);
/* Returns false if the record belongs to an expired invitation. No node needs the records of
 * expired invitations. */
bool members_is_current(const struct members *m, size_t number,
                        uint64_t now_ms);
/* Drop the records of expired invitations. This renumbers the records. */
void members_forget_codes(struct members *m, uint64_t now_ms);
/* List the records that prove the membership of `id`, the LEVEL records, and the records of
 * unexpired invitations. Writes at most `max` record indexes to `numbers`, and returns how
 * many it wrote. */
size_t members_greeting(const struct members *m, const struct node_id *id,
                        uint64_t now_ms, size_t *numbers, size_t max);

/* True if the records in `bytes` would make `id` a member. The list is not changed. This
 * function recognizes nodes that were admitted while this node was offline. It ignores
 * records signed by removed members. */
bool members_would_have(const struct members *m, const struct node_id *id,
                        const uint8_t *bytes, size_t len);

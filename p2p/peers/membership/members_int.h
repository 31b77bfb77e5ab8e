/* The inside of a member list, shared by members.c, member_checkpoint.c and member_sync.c.
 *
 * Thread: none of its own. */
#pragma once

#include "base/map.h"
#include "peers/membership/member_record.h"
#include "peers/membership/members.h"

struct members {
    struct hash cluster;
    struct node_id founder;
    struct member_record *at; /* in the order of their serial numbers */
    size_t len, cap;
    size_t bytes;
    uint64_t next_serial;
    struct map by_hash; /* the set of record hashes */
    struct hash sum;
    uint64_t consumer_traffic; /* see member_traffic.h */

    /* The entries of the accepted checkpoints, which point into their records. The first
     * `ended_sorted` are in ascending order. */
    const uint8_t **ended;
    size_t ended_len, ended_sorted;
    size_t checkpoints, accepted; /* numbers of CHECKPOINT records */
    uint64_t
        proposed_serial; /* `next_serial` when there was last too little to compact */

    /* The results of members_evaluate(). Records that were added since then have no effect. */
    bool is_stale;
    uint32_t *about; /* indexes of all records, sorted by subject and epoch */
    size_t about_len;
    uint32_t
        *signed_by; /* indexes of the ADDs, sorted by signer and its epoch */
    size_t signed_by_len;
    uint32_t *queue;             /* working space for `cap` indexes */
    struct cluster_member *list; /* sorted by id */
    size_t list_len;
    uint32_t level;
};

/* Orders the admissions of one membership: the one with the lowest rank applies. Only a member
 * of rank 0 may change the list. */
static inline int member_rank(bool is_consumer, bool is_ephemeral)
{
    return 2 * is_consumer + is_ephemeral;
}

/* Returns NULL unless `id` is a member that may change the list. */
const struct cluster_member *members_get_signer(const struct members *m,
                                                const struct node_id *id);
/* Returns the earliest DEMOTE of this membership that counts, or NULL. */
const struct member_record *members_find_demotion(const struct members *m,
                                                  const struct node_id *id,
                                                  uint32_t epoch);
/* True if the list has this record, or a checkpoint has replaced it. */
bool members_knows_record(const struct members *m,
                          const struct member_record *r);
/* Verify and add one record without a length. The errors are those of members_put(). */
ERR_RESULT enum err members_put_record(struct members *m, struct slice record,
                                       uint64_t source);
/* Sign and add the record, evaluate the list, and free `b`. ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err members_end_record(struct members *m, const struct key *key,
                                       struct buf *b, struct field_writer *w);
/* Put a CHECKPOINT into effect at the next evaluation. ERR_NOMEM */
ERR_RESULT enum err members_accept_record(struct members *m,
                                          struct member_record *r);

/* Iterates over the records of one kind that have the same subject. */
struct member_scan {
    const struct members *members;
    const struct node_id *id;
    enum member_kind kind;
    uint32_t last_epoch;
    size_t at;
};
struct member_scan member_scan_all(const struct members *m,
                                   enum member_kind kind,
                                   const struct node_id *id);
struct member_scan member_scan_epoch(const struct members *m,
                                     enum member_kind kind,
                                     const struct node_id *id, uint32_t epoch);
/* Returns the records in ascending order of their epochs, and NULL at the end. */
struct member_record *member_scan_next(struct member_scan *s);

/* Find the checkpoint entry of `id` with the highest epoch up to `max_epoch`. */
bool members_find_ended(const struct members *m, const struct node_id *id,
                        uint32_t max_epoch, struct member_ended *out);

/* Extend `is_marked` from the marked ADDs to all ADDs on their chains to the founder. A chain may
 * pass through nodes that were removed long ago. Unless `must_count` is true, it may also pass
 * through cancelled ADDs. */
void members_mark_chains(struct members *m, bool must_count);

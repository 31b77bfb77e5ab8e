/* The encoding of a member record: its fields, followed by a member's signature.
 * members.h explains the records; docs/internals/protocol.md ("Clusters") specifies them.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "peers/peer_wire.h"

/* The largest timestamp in a record. Times up to this value are exact as JSON numbers. */
#define MEMBER_TIME_MAX (UINT64_C(1) << 50)

enum member_kind {
    MEMBER_ADD = 1,
    MEMBER_REMOVE,
    MEMBER_INVITE,
    MEMBER_WITHDRAW,
    MEMBER_LEVEL,
    MEMBER_EXPIRE, /* parsed as a REMOVE with MEMBER_EXPIRED */
    MEMBER_CHECKPOINT,
    MEMBER_ENDORSE,
    MEMBER_DEMOTE
};

/* How a membership ended. If several removals are concurrent, the highest value applies. */
enum member_ending { MEMBER_EXPIRED, MEMBER_LEFT, MEMBER_EXPELLED };

/* An entry of a checkpoint. Encoded entries sort by id, epoch and ending. */
struct member_ended {
    struct node_id id; /* not checked to be a valid key */
    uint32_t epoch;
    enum member_ending how;
    bool is_ephemeral, is_consumer; /* as admitted */
    uint64_t at_ms;
};
#define MEMBER_ENDED_LEN 44

/* The bits of the flag byte of an ADD and of an INVITE. */
#define MEMBER_HAS_CODE 1    /* ADD */
#define MEMBER_IS_REUSABLE 1 /* INVITE */
#define MEMBER_IS_EPHEMERAL 2
#define MEMBER_IS_CONSUMER 4
#define MEMBER_REPLACES 8     /* of consumers */
#define MEMBER_HAS_CREATOR 16 /* INVITE */

/* If only some kinds of record use a field, the field's comment names those kinds. */
struct member_record {
    uint8_t *bytes; /* owned: the body and its signature */
    size_t len;
    struct hash hash; /* hash of `bytes` */
    enum member_kind kind;
    struct node_id subject; /* a node id or an invitation id */
    struct node_id by;
    uint32_t by_epoch; /* the epoch of `by` when it signed */
    uint64_t at_ms;
    /* ADD, REMOVE, DEMOTE; for CHECKPOINT and ENDORSE, `by_epoch` */
    uint32_t epoch;
    bool has_code;       /* ADD */
    struct node_id code; /* ADD */
    /* Points into `bytes`. ADD: of the node. INVITE: of its creator. */
    struct slice name;
    /* Points into `bytes`. REMOVE: ids of nodes that stay admitted. CHECKPOINT: entries.
     * ENDORSE: hashes of checkpoints. DEMOTE: hashes of the ADDs that stay valid. */
    const uint8_t *items;
    size_t items_len;       /* the number of items */
    uint64_t expires_ms;    /* INVITE */
    bool is_reusable;       /* INVITE */
    bool is_ephemeral;      /* ADD, INVITE */
    bool is_consumer;       /* ADD, INVITE */
    bool replaces;          /* ADD, INVITE */
    enum member_ending how; /* REMOVE */
    uint32_t level;         /* LEVEL */

    /* The state of the record in a member list. */
    uint64_t serial;
    uint64_t source;           /* the link on which it arrived, or 0 */
    bool is_accepted;          /* CHECKPOINT */
    bool was_admitted, counts; /* computed by members.c */
    bool is_marked;            /* working state */
};

/* Returns false if the record is malformed. `out` borrows the bytes. The
 * expensive checks are left to member_record_verify(). */
bool member_record_parse(uint8_t *bytes, size_t len, struct member_record *out);
/* Read the next of a sequence of length-prefixed records. Returns false if there is none. */
bool member_record_next(struct cursor *c, struct slice *out);
/* Returns ERR_AUTH if an id is not a valid key, or if the signature is invalid or was made for
 * another cluster. May also return ERR_NOMEM. */
ERR_RESULT enum err member_record_verify(const struct member_record *r,
                                         const struct hash *cluster);

/* INVITE and WITHDRAW records are not permanent: they are dropped after their invitation has
 * expired, and are not part of the fingerprint. */
bool member_record_is_permanent(const struct member_record *r);
/* True if a REMOVE lists this id, or an ENDORSE or a DEMOTE lists this hash. */
bool member_record_lists(const struct member_record *r,
                         const uint8_t item[static HASH_SIZE]);

/* Decode an entry that member_record_parse() has checked. */
struct member_ended
member_ended_read(const uint8_t entry[static MEMBER_ENDED_LEN]);
/* Encode an entry. Its time must not exceed MEMBER_TIME_MAX. */
void member_ended_write(const struct member_ended *e,
                        uint8_t out[static MEMBER_ENDED_LEN]);

/* Append a record with its length. ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err member_record_append(struct buf *out, struct slice record);

/* Initialize `b` and write the fields that all records share. The caller appends the fields
 * specific to `kind` and then calls member_record_sign(). */
struct field_writer member_record_begin(struct buf *b, enum member_kind kind,
                                        const struct node_id *subject,
                                        const struct node_id *by,
                                        uint32_t by_epoch, uint64_t now_ms);
/* ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err member_record_sign(struct buf *b, const struct key *key,
                                       const struct hash *cluster);

/* The encoding of a member record: its fields, followed by a member's signature.
 * members.h explains the records; docs/protocol.md ("Clusters") specifies them.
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
    MEMBER_LEVEL, /* requires FEATURE_LEVEL_SNAPSHOT_HASH or higher */
    /* Requires FEATURE_LEVEL_FLEET. It is parsed as a REMOVE with `is_expiry`. */
    MEMBER_EXPIRE
};

/* The bits of the flag byte of an ADD and of an INVITE. */
#define MEMBER_HAS_CODE 1     /* ADD */
#define MEMBER_IS_REUSABLE 1  /* INVITE */
#define MEMBER_IS_EPHEMERAL 2 /* requires FEATURE_LEVEL_FLEET */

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
    uint32_t epoch;      /* ADD, REMOVE */
    bool has_code;       /* ADD */
    struct node_id code; /* ADD */
    struct slice name;   /* ADD; points into `bytes` */
    /* REMOVE: ids of nodes that stay admitted; points into `bytes` */
    const uint8_t *keeps;
    size_t keeps_len;          /* number of ids in `keeps` */
    uint64_t expires_ms;       /* INVITE */
    bool is_reusable;          /* INVITE */
    bool is_ephemeral;         /* ADD, INVITE */
    bool is_expiry;            /* REMOVE */
    uint32_t level;            /* LEVEL */
    bool was_admitted, counts; /* computed by members.c */
    bool is_needed;            /* working state of members_remove() */
};

/* Returns false if the record is malformed. `out` borrows the bytes. The
 * signature is not checked. */
bool member_record_parse(uint8_t *bytes, size_t len, struct member_record *out);
/* Returns ERR_AUTH if the signature is invalid or was made for another cluster. May also
 * return ERR_NOMEM. */
ERR_RESULT enum err member_record_verify(const struct member_record *r,
                                         const struct hash *cluster);

/* Initialize `b` and write the fields that all records share. The caller appends the fields
 * specific to `kind` and then calls member_record_sign(). */
struct field_writer member_record_begin(struct buf *b, enum member_kind kind,
                                        const struct node_id *subject,
                                        const struct node_id *by,
                                        uint32_t by_epoch, uint64_t now_ms);
/* ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err member_record_sign(struct buf *b, const struct key *key,
                                       const struct hash *cluster);

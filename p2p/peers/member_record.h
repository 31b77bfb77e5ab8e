/* One record of the members of a cluster, as bytes: fields, and the signature of a member.
 * members.h says what the records mean, docs/protocol.md ("Clusters") has the bytes.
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

/* Times are within the range of JSON's numbers. */
#define MEMBER_TIME_MAX (UINT64_C(1) << 50)

enum member_kind {
    MEMBER_ADD = 1,
    MEMBER_REMOVE,
    MEMBER_INVITE,
    MEMBER_WITHDRAW,
    MEMBER_LEVEL /* from FEATURE_LEVEL_SNAPSHOT_HASH on */
};

/* What the fields are for depends on the kind. */
struct member_record {
    uint8_t *bytes; /* owned: the body and its signature */
    size_t len;
    struct hash hash; /* of these bytes */
    enum member_kind kind;
    struct node_id subject; /* a node, or the id of a code */
    struct node_id by;
    uint32_t by_epoch; /* of `by` when it signed */
    uint64_t at_ms;
    uint32_t epoch;          /* ADD, REMOVE */
    bool has_code;           /* ADD */
    struct node_id code;     /* ADD */
    struct slice name;       /* ADD; into `bytes` */
    const uint8_t *keeps;    /* REMOVE: ids; into `bytes` */
    size_t keeps_len;        /* number of them */
    uint64_t expires_ms;     /* INVITE */
    bool is_reusable;        /* INVITE */
    uint32_t level;          /* LEVEL */
    bool was_let_in, counts; /* for members.c */
    bool is_needed;          /* for members_remove() */
};

/* False: malformed. `out` borrows the bytes; the signature is not checked. */
bool member_record_parse(uint8_t *bytes, size_t len, struct member_record *out);
/* ERR_AUTH: the signature is wrong, or for another cluster. ERR_NOMEM */
ERR_RESULT enum err member_record_verify(const struct member_record *r,
                                         const struct hash *cluster);

/* Begin a record in `b`, which is initialised here. The fields of its kind follow, then
 * member_record_sign(). */
struct field_writer member_record_begin(struct buf *b, enum member_kind kind,
                                        const struct node_id *subject,
                                        const struct node_id *by,
                                        uint32_t by_epoch, uint64_t now_ms);
/* ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err member_record_sign(struct buf *b, const struct key *key,
                                       const struct hash *cluster);

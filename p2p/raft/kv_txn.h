/* The operations of a transaction, which are the value of the commands KV_TXN and KV_OWN_TXN.
 *
 * A transaction lists its conditions, then its deletions, then its writes. kv_apply() executes
 * them in that order. docs/internals/protocol.md, "Consensus", specifies the encoding.
 *
 * Thread: any; no state. */
#pragma once

#include "raft/kv.h"

#define KV_TXN_OPS_MAX 128
#define KV_TXN_BYTES_MAX                                                       \
    (256u << 10) /* of the keys and values of all operations */
/* An operation adds at most 16 bytes to its key and value. */
#define KV_TXN_ENCODED_MAX (KV_TXN_BYTES_MAX + 16 * KV_TXN_OPS_MAX)

/* The numeric values are stored in the log and never change. */
enum kv_op_kind {
    KV_OP_IF_ABSENT = 1,
    KV_OP_IF_PRESENT = 2,
    KV_OP_IF_REVISION = 3,
    KV_OP_IF_VALUE = 4,
    KV_OP_DELETE = 5,        /* a missing key is not an error */
    KV_OP_DELETE_PREFIX = 6, /* omits the own keys; the prefix may be empty */
    KV_OP_PUT = 7
};

struct kv_op {
    enum kv_op_kind kind;
    struct slice key;   /* see `is_own` below */
    struct slice value; /* for KV_OP_IF_VALUE and KV_OP_PUT */
    uint64_t
        number; /* the revision of KV_OP_IF_REVISION; the ttl in ms of KV_OP_PUT */
};

struct kv_txn {
    struct kv_op ops[KV_TXN_OPS_MAX];
    size_t len;
    size_t bytes; /* of keys and values */
    bool is_own;  /* all keys begin with KV_OWN_PREFIX; otherwise none does */
};

/* Append an operation, whose key and value stay borrowed. `txn` must be zeroed at first.
 *   ERR_INVALID    the operation is malformed or out of order
 *   ERR_ACCESS     the key does not match `is_own`
 *   ERR_EXISTS     the transaction already writes this key
 *   ERR_LIMIT      KV_TXN_OPS_MAX would be exceeded
 *   ERR_TOO_LARGE  KV_TXN_BYTES_MAX would be exceeded */
ERR_RESULT enum err kv_txn_add(struct kv_txn *txn, const struct kv_op *op);

/* Append the encoded operations. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err kv_txn_encode(const struct kv_txn *txn, struct buf *out);
/* The keys and values of `out` point into `bytes`. ERR_PROTO */
ERR_RESULT enum err kv_txn_decode(struct slice bytes, bool is_own,
                                  struct kv_txn *out);

#include "raft/kv_txn.h"

/* Conditions, deletions and writes are the phases 0, 1 and 2. */
static int phase_of(enum kv_op_kind kind)
{
    return (kind >= KV_OP_DELETE) + (kind == KV_OP_PUT);
}

static bool is_well_formed(const struct kv_op *op)
{
    bool has_value = op->kind == KV_OP_IF_VALUE || op->kind == KV_OP_PUT;
    uint64_t max_number = op->kind == KV_OP_IF_REVISION ? UINT64_MAX
                          : op->kind == KV_OP_PUT       ? KV_TTL_MAX_MS
                                                        : 0;

    return (op->key.len > 0 || op->kind == KV_OP_DELETE_PREFIX) &&
           op->key.len <= KV_KEY_MAX &&
           op->value.len <= (has_value ? KV_VALUE_MAX : 0) &&
           op->number <= max_number;
}

enum err kv_txn_add(struct kv_txn *txn, const struct kv_op *op)
{
    size_t bytes = txn->bytes + op->key.len + op->value.len;

    if (!is_well_formed(op) ||
        (txn->len > 0 &&
         phase_of(op->kind) < phase_of(txn->ops[txn->len - 1].kind)))
        return ERR_INVALID;
    if (kv_is_own(op->key) != txn->is_own)
        return ERR_ACCESS;
    for (size_t i = 0; i < txn->len; i++)
        if (txn->ops[i].kind == KV_OP_PUT &&
            slice_compare(txn->ops[i].key, op->key) == 0)
            return ERR_EXISTS;
    if (txn->len == KV_TXN_OPS_MAX)
        return ERR_LIMIT;
    if (bytes > KV_TXN_BYTES_MAX)
        return ERR_TOO_LARGE;
    txn->ops[txn->len++] = *op;
    txn->bytes = bytes;
    return ERR_OK;
}

enum err kv_txn_encode(const struct kv_txn *txn, struct buf *out)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < txn->len && e == ERR_OK; i++) {
        const struct kv_op *op = &txn->ops[i];

        e = buf_add_varints(
            out, (uint64_t[]){op->kind, op->number, op->key.len, op->value.len},
            4);
        if (e == ERR_OK)
            e = buf_add(out, op->key.ptr, op->key.len);
        if (e == ERR_OK)
            e = buf_add(out, op->value.ptr, op->value.len);
    }
    return e;
}

enum err kv_txn_decode(struct slice bytes, bool is_own, struct kv_txn *out)
{
    struct cursor in;

    out->len = out->bytes = 0;
    out->is_own = is_own;
    cursor_init(&in, bytes.ptr, bytes.len);
    while (cursor_left(&in) > 0) {
        struct kv_op op;
        uint64_t v[4];

        if (!cursor_varints(&in, v, 4) || v[0] < KV_OP_IF_ABSENT ||
            v[0] > KV_OP_PUT || v[2] > KV_KEY_MAX || v[3] > KV_VALUE_MAX ||
            !cursor_slice(&in, (size_t)v[2], &op.key) ||
            !cursor_slice(&in, (size_t)v[3], &op.value))
            return ERR_PROTO;
        op.kind = (enum kv_op_kind)v[0];
        op.number = v[1];
        if (kv_txn_add(out, &op) != ERR_OK)
            return ERR_PROTO;
    }
    return ERR_OK;
}

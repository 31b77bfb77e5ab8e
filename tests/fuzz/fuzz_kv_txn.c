/* links: firn_raft */
/* The operations of a transaction: any bytes are applied completely or not at all, and never
 * change an own key. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "raft/kv_txn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static struct slice text(const char *s)
{
    return (struct slice){(const uint8_t *)s, strlen(s)};
}

static struct kv_result apply(struct kv *kv, struct kv_command c)
{
    struct kv_result r;
    struct buf b;

    c.has_reserve = true;
    buf_init(&b, KV_COMMAND_MAX);
    if (kv_put_command(&b, &c) != ERR_OK ||
        kv_apply(kv, b.ptr, b.len, NULL, NULL, &r) != ERR_OK)
        abort();
    buf_clear(&b);
    return r;
}

static void check_applied(const struct kv *kv, const struct kv_txn *txn,
                          uint64_t before)
{
    const struct kv_entry *e;

    for (const struct kv_op *op = txn->ops; op < txn->ops + txn->len; op++) {
        e = kv_get(kv, op->key);
        assert(op->kind != KV_OP_PUT ||
               (e != NULL && slice_compare(e->value, op->value) == 0));
        assert(op->kind != KV_OP_DELETE || e == NULL || e->created > before);
        for (size_t i = 0; (e = kv_at(kv, i)) != NULL; i++)
            assert(op->kind != KV_OP_DELETE_PREFIX || kv_is_own(e->key) ||
                   !slice_has_prefix(e->key, op->key) || e->created > before);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static const char *const keys[] = {"firn/a", "a", "ab", "b", "f", "g"};
    const uint64_t before = sizeof keys / sizeof *keys;
    struct slice bytes = {data, len};
    struct kv_result r;
    struct kv_txn txn;
    struct kv *kv;
    bool is_valid = kv_txn_decode(bytes, false, &txn) == ERR_OK;

    if (len > KV_TXN_ENCODED_MAX || kv_new(&kv) != ERR_OK)
        return 0;
    for (size_t i = 0; i < before; i++)
        apply(kv, (struct kv_command){.kind = KV_PUT,
                                      .key = text(keys[i]),
                                      .value = text("v")});
    r = apply(kv, (struct kv_command){.kind = KV_TXN, .value = bytes});
    assert(is_valid == (r.status != ERR_PARSE));
    if (r.status == ERR_OK)
        check_applied(kv, &txn, before);
    else
        assert(kv_revision(kv) == before);
    assert(kv_get(kv, text("firn/a"))->revision == 1);
    assert(kv_get_usage(kv).user.keys == kv_len(kv) - 1);
    kv_free(kv);
    return 0;
}

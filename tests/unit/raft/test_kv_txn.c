/* Transactions, and the reserve for the own keys. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/kv_txn.h"
#include "test.h"

static struct kv *kv;
static uint64_t reported; /* changes */

static struct slice text(const char *s)
{
    return (struct slice){(const uint8_t *)s, strlen(s)};
}

static void on_changed(const struct kv_entry *e, bool is_deleted,
                       uint64_t revision, void *arg)
{
    uint64_t *last = arg;

    CHECK(*last == 0 || *last == revision + kv_pending_changes(kv));
    *last = revision + kv_pending_changes(kv);
    reported++;
}

static struct kv_result apply(struct kv_command c)
{
    struct kv_result r;
    uint64_t last = 0;
    struct buf b;

    buf_init(&b, KV_COMMAND_MAX);
    CHECK_OK(kv_put_command(&b, &c));
    CHECK_OK(kv_apply(kv, b.ptr, b.len, on_changed, &last, &r));
    CHECK(last == 0 || last == r.revision);
    buf_clear(&b);
    return r;
}

static enum err put(const char *key, size_t len, bool has_reserve)
{
    static const uint8_t value[KV_VALUE_MAX];

    return apply((struct kv_command){.kind = KV_PUT,
                                     .has_reserve = has_reserve,
                                     .key = text(key),
                                     .value = {value, len}})
        .status;
}

/* `number` is the sequence number in a session, or 0. `ops` ends with a zeroed operation. The
 * operations are not validated here. */
static struct kv_result transact(uint64_t number, const struct kv_op *ops)
{
    struct kv_txn txn = {0};
    struct kv_result r;
    struct buf b;

    for (; ops->kind != 0; ops++)
        txn.ops[txn.len++] = *ops;
    buf_init(&b, KV_TXN_ENCODED_MAX);
    CHECK_OK(kv_txn_encode(&txn, &b));
    r = apply((struct kv_command){.kind = KV_TXN,
                                  .has_reserve = true,
                                  .session = number != 0,
                                  .number = number,
                                  .value = {b.ptr, b.len}});
    buf_clear(&b);
    return r;
}

#define OP(name, k) {.kind = KV_OP_##name, .key = text(k)}
#define TRANSACT(number, ...)                                                  \
    transact(number, (struct kv_op[]){__VA_ARGS__, {0}})

static void save_and_restore(void)
{
    struct kv_usage before = kv_get_usage(kv), after;
    struct buf b;

    buf_init(&b, SIZE_MAX);
    CHECK_OK(kv_save(kv, &b));
    CHECK_OK(kv_restore(kv, b.ptr, b.len));
    after = kv_get_usage(kv);
    CHECK_MEM(&before, sizeof before, &after, sizeof after);
    buf_clear(&b);
}

/* Returns the number of keys that were written. */
static unsigned fill(const char *prefix, size_t len, bool has_reserve)
{
    char key[32];

    for (unsigned n = 0;; n++) {
        snprintf(key, sizeof key, "%s%06u", prefix, n);
        if (put(key, len, has_reserve) != ERR_OK)
            return n;
    }
}

TEST(kv_txn, overlapping_deletions_spare_the_own_keys)
{
    static const char *const keys[] = {"a",      "e",     "fa", "firn",
                                       "firn/x", "firn0", "g",  "z"};

    CHECK_OK(kv_new(&kv));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        CHECK_OK(put(keys[i], 1, true));
    reported = 0;
    CHECK_EQ_U64(TRANSACT(0, OP(DELETE, "z"), OP(DELETE_PREFIX, "fir"),
                          OP(DELETE_PREFIX, "f"), OP(DELETE, "a"),
                          OP(DELETE, "fa"), OP(PUT, "fa"))
                     .detail,
                 5);
    CHECK_EQ_U64(reported, 6);
    CHECK_EQ_U64(kv_len(kv), 4);
    CHECK(kv_get(kv, text("e")) != NULL && kv_get(kv, text("g")) != NULL);
    CHECK_EQ_U64(TRANSACT(0, OP(DELETE_PREFIX, "")).detail, 3);
    CHECK(kv_len(kv) == 1 && kv_get(kv, text("firn/x")) != NULL);
    save_and_restore();
    kv_free(kv);
}

TEST(kv_txn, a_repeated_transaction_has_its_first_result)
{
    CHECK_OK(kv_new(&kv));
    CHECK_OK(put("a", 1, true));
    for (int i = 0; i < 2; i++) {
        struct kv_result done = TRANSACT(1, OP(DELETE, "a"), OP(PUT, "b"));
        struct kv_result unmet =
            TRANSACT(2, OP(IF_PRESENT, "b"), OP(IF_ABSENT, "b"), OP(PUT, "c"));

        CHECK(done.status == ERR_OK && done.revision == 3 && done.detail == 1);
        CHECK(unmet.status == ERR_CONFLICT && unmet.revision == 3 &&
              unmet.detail == 1);
        CHECK_EQ_U64(kv_revision(kv), 3);
        save_and_restore();
    }
    kv_free(kv);
}

TEST(kv_txn, a_malformed_transaction_changes_nothing)
{
    CHECK_OK(kv_new(&kv));
    CHECK_ERR(TRANSACT(0, OP(PUT, "a"), OP(DELETE, "b")).status, ERR_PARSE);
    CHECK_ERR(TRANSACT(0, OP(PUT, "a"), OP(PUT, "a")).status, ERR_PARSE);
    CHECK_ERR(TRANSACT(0, OP(PUT, "a"), OP(PUT, "")).status, ERR_PARSE);
    CHECK_ERR(TRANSACT(0, OP(PUT, "a"), OP(PUT, "firn/a")).status, ERR_PARSE);
    CHECK_ERR(apply((struct kv_command){.kind = KV_TXN}).status, ERR_PARSE);
    CHECK_EQ_U64(kv_revision(kv), 0);
    kv_free(kv);
}

static enum err put_in_own_txn(const char *key)
{
    const struct kv_txn txn = {.ops = {{KV_OP_PUT, text(key)}}, .len = 1};
    struct kv_result r;
    struct buf b;

    buf_init(&b, KV_TXN_ENCODED_MAX);
    CHECK_OK(kv_txn_encode(&txn, &b));
    r = apply((struct kv_command){
        .kind = KV_OWN_TXN, .has_reserve = true, .value = {b.ptr, b.len}});
    buf_clear(&b);
    return r.status;
}

TEST(kv_txn, only_commands_with_the_flag_use_the_reserve_of_keys)
{
    CHECK_OK(kv_new(&kv));
    CHECK_OK(put("firn/a", 0, false));
    CHECK_EQ_U64(fill("a", 0, false), KV_MAX_KEYS - 1);
    CHECK_ERR(put("firn/b", 0, false), ERR_TOO_LARGE);
    CHECK_EQ_U64(fill("b", 0, true), 1);
    CHECK_EQ_U64(fill("firn/c", 0, true), KV_RESERVE_KEYS - 1);
    save_and_restore();
    CHECK_OK(put("firn/a", 1, true));
    CHECK_OK(put_in_own_txn("firn/a"));
    CHECK_ERR(put_in_own_txn("firn/d"), ERR_TOO_LARGE);
    CHECK_ERR(put_in_own_txn("a000000"), ERR_PARSE);
    CHECK_ERR(
        TRANSACT(0, OP(DELETE, "b000000"), OP(PUT, "b000000"), OP(PUT, "c"))
            .status,
        ERR_TOO_LARGE);
    CHECK_OK(
        TRANSACT(0, OP(DELETE, "b000000"), OP(PUT, "a000000"), OP(PUT, "c"))
            .status);
    CHECK_EQ_U64(TRANSACT(0, OP(DELETE_PREFIX, "")).detail, KV_MAX_KEYS);
    CHECK_OK(put("firn/b", 0, true));
    kv_free(kv);
}

TEST(kv_txn, only_commands_with_the_flag_use_the_reserve_of_bytes)
{
    const size_t len = KV_VALUE_MAX - strlen("firn/000000");

    CHECK_OK(kv_new(&kv));
    CHECK_EQ_U64(fill("user/", len, false), KV_MAX_BYTES / KV_VALUE_MAX);
    CHECK_ERR(put("firn/a", 0, false), ERR_TOO_LARGE);
    CHECK_ERR(put("a", 0, true), ERR_TOO_LARGE);
    CHECK_ERR(TRANSACT(0, OP(PUT, "a")).status, ERR_TOO_LARGE);
    CHECK_EQ_U64(fill("firn/", len, true), KV_RESERVE_BYTES / KV_VALUE_MAX);
    CHECK_OK(TRANSACT(0, OP(PUT, "a"), OP(PUT, "user/000000")).status);
    kv_free(kv);
}

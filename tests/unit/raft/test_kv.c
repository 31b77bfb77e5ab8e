/* The keys of a cluster as a state machine. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/kv.h"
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
    CHECK(revision == kv_revision(kv));
    CHECK(is_deleted || e->revision <= revision);
    reported++;
}

static struct kv_result apply(struct kv_command c)
{
    struct kv_result r;
    struct buf b;

    buf_init(&b, KV_COMMAND_MAX);
    CHECK_OK(kv_put_command(&b, &c));
    CHECK(b.len % 8 == 0);
    CHECK_OK(kv_apply(kv, b.ptr, b.len, on_changed, NULL, &r));
    buf_clear(&b);
    return r;
}

static struct kv_result put(const char *key, const char *value)
{
    return apply((struct kv_command){
        .kind = KV_PUT, .key = text(key), .value = text(value)});
}

static void open_kv(void)
{
    reported = 0;
    CHECK_OK(kv_new(&kv));
}

static void check_value(const char *key, const char *value)
{
    const struct kv_entry *e = kv_get(kv, text(key));

    CHECK(e != NULL);
    CHECK_MEM(e->value.ptr, e->value.len, value, strlen(value));
}

TEST(kv, keys_are_in_order_and_each_change_has_a_revision)
{
    open_kv();
    CHECK_EQ_U64(put("b", "2").revision, 1);
    CHECK_EQ_U64(put("a", "1").revision, 2);
    CHECK_EQ_U64(put("ab", "3").revision, 3);
    CHECK_EQ_U64(put("b", "4").revision, 4);
    check_value("b", "4");
    CHECK_EQ_U64(kv_get(kv, text("b"))->created, 1);
    CHECK_MEM(kv_next(kv, text(""))->key.ptr, 1, "a", 1);
    CHECK_MEM(kv_next(kv, text("a"))->key.ptr, 2, "ab", 2);
    CHECK(kv_next(kv, text("b")) == NULL);
    CHECK_EQ_U64(apply((struct kv_command){.kind = KV_DELETE, .key = text("a")})
                     .revision,
                 5);
    CHECK(kv_get(kv, text("a")) == NULL);
    CHECK_EQ_U64(reported, 5);
    CHECK_EQ_U64(
        apply((struct kv_command){.kind = KV_DELETE, .key = text("a")}).status,
        ERR_NOT_FOUND);
    kv_free(kv);
}

TEST(kv, a_failed_condition_changes_nothing)
{
    struct kv_command c = {.kind = KV_PUT,
                           .key = text("k"),
                           .value = text("new"),
                           .condition = KV_PRESENT};
    struct kv_result r;

    open_kv();
    CHECK_EQ_U64(apply(c).status, ERR_CONFLICT);
    put("k", "old");
    c.condition = KV_ABSENT;
    r = apply(c);
    CHECK(r.status == ERR_CONFLICT && r.revision == 1);
    c.condition = KV_REVISION;
    c.revision = 7;
    CHECK_EQ_U64(apply(c).status, ERR_CONFLICT);
    check_value("k", "old");
    c.revision = 1;
    CHECK_EQ_U64(apply(c).status, ERR_OK);
    check_value("k", "new");
    kv_free(kv);
}

TEST(kv, a_repeated_command_is_applied_once)
{
    struct kv_command c = {.kind = KV_PUT,
                           .session = 5,
                           .number = 1,
                           .answered = 1,
                           .key = text("k"),
                           .value = text("mine")};

    open_kv();
    CHECK_EQ_U64(apply(c).revision, 1);
    put("k", "of another");
    CHECK_EQ_U64(apply(c).revision, 1);
    check_value("k", "of another");

    /* A command with a higher number may arrive first. */
    c.number = 3;
    CHECK_EQ_U64(apply(c).revision, 3);
    c.number = 2;
    c.value = text("second");
    CHECK_EQ_U64(apply(c).revision, 4);
    c.number = 3;
    CHECK_EQ_U64(apply(c).revision, 3);
    check_value("k", "second");

    /* The result of a completed command is discarded, so a repetition fails. */
    c.number = 300;
    c.answered = 300;
    CHECK_EQ_U64(apply(c).status, ERR_OK);
    c.number = c.answered = 2;
    CHECK_EQ_U64(apply(c).status, ERR_RANGE);
    kv_free(kv);
}

TEST(kv, a_key_expires_unless_it_was_renewed)
{
    struct kv_command c = {.kind = KV_EXPIRE,
                           .key = text("lock"),
                           .condition = KV_REVISION,
                           .revision = 1};

    open_kv();
    apply((struct kv_command){
        .kind = KV_PUT, .key = text("lock"), .ttl_ms = 5000});
    apply((struct kv_command){.kind = KV_RENEW, .key = text("lock")});
    CHECK_EQ_U64(kv_get(kv, text("lock"))->revision, 1);
    CHECK_EQ_U64(apply(c).status, ERR_CONFLICT);
    c.renewals = 1;
    CHECK_EQ_U64(apply(c).status, ERR_OK);
    CHECK_EQ_U64(kv_len(kv), 0);

    put("stays", "");
    CHECK_EQ_U64(
        apply((struct kv_command){.kind = KV_RENEW, .key = text("stays")})
            .status,
        ERR_NOT_FOUND);
    kv_free(kv);
}

TEST(kv, a_full_store_rejects_writes)
{
    char *large = malloc(KV_VALUE_MAX), key[8];
    struct kv_command c = {.kind = KV_PUT,
                           .value = {(uint8_t *)large, KV_VALUE_MAX}};
    struct kv_result r = {0};
    unsigned n = 0;

    memset(large, 'x', KV_VALUE_MAX);
    open_kv();
    while (r.status == ERR_OK) {
        snprintf(key, sizeof key, "%u", n++);
        c.key = text(key);
        r = apply(c);
    }
    CHECK_EQ_U64(r.status, ERR_TOO_LARGE);
    CHECK_EQ_U64(kv_len(kv), KV_MAX_BYTES / KV_VALUE_MAX - 1);
    /* Smaller values still replace larger ones. */
    CHECK_EQ_U64(put("0", "small").status, ERR_OK);
    CHECK_EQ_U64(apply(c).status, ERR_OK);
    free(large);
    kv_free(kv);
}

TEST(kv, the_state_is_saved_and_restored)
{
    struct kv_command c = {.kind = KV_PUT,
                           .session = 9,
                           .number = 4,
                           .answered = 2,
                           .key = text("k"),
                           .value = text("v"),
                           .ttl_ms = 2000};
    struct buf first, second;

    open_kv();
    put("a", "1");
    apply(c);
    buf_init(&first, SIZE_MAX);
    buf_init(&second, SIZE_MAX);
    CHECK_OK(kv_save(kv, &first));
    put("b", "2");
    CHECK_OK(kv_restore(kv, first.ptr, first.len));
    CHECK(kv_get(kv, text("b")) == NULL);
    CHECK_OK(kv_save(kv, &second));
    CHECK_MEM(first.ptr, first.len, second.ptr, second.len);
    CHECK_EQ_U64(apply(c).revision, 2);
    CHECK_EQ_U64(kv_revision(kv), 2);

    for (size_t len = 0; len < first.len; len++)
        CHECK_ERR(kv_restore(kv, first.ptr, len), ERR_CORRUPT);
    first.ptr[7]++;
    CHECK_ERR(kv_restore(kv, first.ptr, first.len), ERR_NEWER);
    check_value("a", "1");
    buf_clear(&first);
    buf_clear(&second);
    kv_free(kv);
}

TEST(kv, a_new_log_reuses_no_revision)
{
    open_kv();
    put("a", "1");
    apply((struct kv_command){.kind = KV_BEGIN, .revision = 1000});
    CHECK_EQ_U64(put("a", "2").revision, 1001);
    apply((struct kv_command){.kind = KV_LOAD,
                              .key = text("old"),
                              .value = text("x"),
                              .revision = 12});
    CHECK_EQ_U64(kv_get(kv, text("old"))->revision, 12);
    CHECK_EQ_U64(put("a", "3").revision, 1003);
    kv_free(kv);
}

TEST(kv, the_digest_depends_only_on_the_state_and_reveals_damage)
{
    struct kv *copy;
    struct buf saved;

    open_kv();
    put("a", "1");
    put("b", "2");
    put("c", "3");
    put("a", "4");
    apply((struct kv_command){.kind = KV_DELETE, .key = text("b")});
    buf_init(&saved, SIZE_MAX);
    CHECK_OK(kv_save(kv, &saved));
    CHECK_OK(kv_new(&copy));
    CHECK_OK(kv_restore(copy, saved.ptr, saved.len));
    kv_rehash(kv, 2);
    CHECK_EQ_U64(kv_digest(kv), kv_digest(copy));
    *(uint8_t *)(uintptr_t)kv_get(kv, text("a"))->value.ptr ^= 1;
    kv_rehash(kv, 1);
    kv_rehash(kv, 1);
    CHECK(kv_digest(kv) != kv_digest(copy));

    /* The other keys reach a higher revision without the last write of "a". */
    kv_free(kv);
    open_kv();
    put("a", "1");
    for (int i = 0; i < 10; i++)
        put("c", "5");
    CHECK(kv_has_newer(copy, kv));
    put("a", "6");
    CHECK(!kv_has_newer(copy, kv));
    buf_clear(&saved);
    kv_free(copy);
    kv_free(kv);
}

/* The limits of a consumer's reports. tests/node/cluster/hostile_consumer has the hostile peer. */
#include <stdio.h>

#include "base/loop.h"
#include "crypto/key.h"
#include "raft/consensus_int.h"
#include "raft/consumer_keys.h"
#include "test.h"
#include "until.h"

static struct node_id make_id(uint8_t seed)
{
    struct key key;

    key_from_seed((uint8_t[32]){seed}, &key);
    return key.id;
}

/* The key is valid until the next call. */
static struct kv_command make_report(const struct node_id *node,
                                     unsigned number)
{
    static char key[KV_KEY_MAX];
    char hex[NODE_ID_HEX_SIZE];

    node_id_hex(node, hex);
    snprintf(key, sizeof key, "firn/followers/web/%s/%016x", hex, number);
    return (struct kv_command){.kind = KV_PUT,
                               .has_reserve = true,
                               .key = slice_of_string(key),
                               .value = slice_of_string("{}")};
}

static void apply(struct kv *kv, struct kv_command c)
{
    struct kv_result r;
    struct buf b;

    buf_init(&b, KV_COMMAND_MAX);
    CHECK_OK(kv_put_command(&b, &c));
    CHECK_OK(kv_apply(kv, b.ptr, b.len, NULL, NULL, &r));
    CHECK_OK(r.status);
    buf_clear(&b);
}

static enum err apply_checked(struct kv *kv, struct kv_command c)
{
    enum err e = consumer_check_quota(kv, &c);

    if (e == ERR_OK)
        apply(kv, c);
    return e;
}

TEST(consumers, the_number_of_reports_is_limited_for_each_consumer)
{
    const struct node_id one = make_id(1), other = make_id(2);
    struct kv_command c;
    struct kv *kv;

    CHECK_OK(kv_new(&kv));
    apply(kv, (struct kv_command){.kind = KV_PUT,
                                  .key = slice_of_string("firn/configs/web")});
    for (unsigned i = 0; i < 256; i++)
        CHECK_OK(apply_checked(kv, make_report(&one, i)));
    CHECK_ERR(apply_checked(kv, make_report(&one, 256)), ERR_TOO_LARGE);
    CHECK_OK(apply_checked(kv, make_report(&other, 0)));

    c = make_report(&one, 0);
    c.value = slice_of_string("{\"revision\":2}");
    CHECK_OK(apply_checked(kv, c));
    c.kind = KV_DELETE;
    c.value = (struct slice){0};
    CHECK_OK(apply_checked(kv, c));
    CHECK_OK(apply_checked(kv, make_report(&one, 256)));
    kv_free(kv);
}

/* A command that passes must have lost its session, which could be that of another member. */
static enum err send_report(struct consensus *c, struct member_status *s)
{
    struct kv_command report = make_report(&s->node, 0);
    struct buf sent, checked;
    enum err e;

    report.session = report.number = 7;
    buf_init(&sent, KV_COMMAND_MAX);
    buf_init(&checked, KV_COMMAND_MAX);
    CHECK_OK(kv_put_command(&sent, &report));
    e = consumers_check_write(c, s, (struct slice){sent.ptr, sent.len},
                              &checked);
    if (e == ERR_OK) {
        CHECK_OK(kv_read_command(checked.ptr, checked.len, &report));
        CHECK_EQ_U64(report.session, 0);
    }
    buf_clear(&sent);
    buf_clear(&checked);
    return e;
}

/* The loop's clock advances only while the loop runs. */
TEST(consumers, the_rate_of_reports_is_limited_for_each_consumer)
{
    static struct consensus c;
    struct member_status one = {.node = make_id(1)},
                         other = {.node = make_id(2)};
    uint64_t first_ms;

    CHECK_OK(loop_new(&c.cfg.loop));
    first_ms = loop_now_ms(c.cfg.loop);
    CHECK_OK(send_report(&c, &one));
    CHECK_ERR(send_report(&c, &one), ERR_BUSY);
    CHECK_OK(send_report(&c, &other));
    RUN_UNTIL(c.cfg.loop, loop_now_ms(c.cfg.loop) >= first_ms + 20);
    CHECK_OK(send_report(&c, &one));
    loop_free(c.cfg.loop);
}

TEST(consumers, a_response_with_an_epoch_that_could_wrap_is_malformed)
{
    const uint64_t epochs[] = {RAFT_EPOCH_LIMIT - 1, RAFT_EPOCH_LIMIT,
                               UINT64_MAX};

    for (size_t i = 0; i < sizeof epochs / sizeof *epochs; i++) {
        struct raft_response a = {.epoch = epochs[i]};
        struct buf b;

        buf_init(&b, SIZE_MAX);
        CHECK_OK(raft_put_response(&b, &a));
        CHECK((raft_read_response((struct slice){b.ptr, b.len}, &a) ==
               ERR_OK) == (i == 0));
        buf_clear(&b);
    }
}

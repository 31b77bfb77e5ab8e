/* The saved keys: what a change costs, and what remains after a crash or a failed write. */
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "flushes.h"
#include "raft/dump.h"
#include "test.h"

static struct kv *kv;
static struct dump_writer dump;
static uint64_t applied, now_ms;
static char path[PATH_MAX];

static void apply(enum kv_kind kind, const char *key, size_t value_len)
{
    static const uint8_t zeros[KV_VALUE_MAX];
    struct kv_command c = {.kind = kind,
                           .session = 7,
                           .number = applied + 1,
                           .answered = applied,
                           .ttl_ms = KV_TTL_MIN_MS,
                           .key = slice_of_string(key),
                           .value = {zeros, value_len}};
    struct kv_result result;
    struct buf b;

    buf_init(&b, KV_COMMAND_MAX);
    CHECK_OK(kv_put_command(&b, &c));
    CHECK_OK(kv_apply(kv, b.ptr, b.len, NULL, NULL, &result));
    applied++;
    dump_note_command(&dump, (struct slice){b.ptr, b.len});
    buf_clear(&b);
}

/* A successful save must survive a power cut. */
static enum err save(void)
{
    enum err e;

    CHECK_OK(dump_prepare(&dump, kv, applied, now_ms));
    e = dump_write(&dump, path);
    dump_finish(&dump, e);
    CHECK(e != ERR_OK || flushes_is_durable());
    return e;
}

static struct stat stat_file(void)
{
    struct stat st;

    CHECK(stat(path, &st) == 0);
    return st;
}

/* Returns whether the file was replaced. */
static bool save_rewrites(void)
{
    ino_t before = stat_file().st_ino;

    CHECK_OK(save());
    return stat_file().st_ino != before;
}

static void open_dump(unsigned large_keys)
{
    snprintf(path, sizeof path, "%s/state", test_dir());
    flushes_watch(path);
    CHECK_OK(kv_new(&kv));
    dump_init(&dump);
    applied = now_ms = 0;
    for (unsigned i = 0; i < large_keys; i++) {
        char key[16];

        snprintf(key, sizeof key, "%u", i);
        apply(KV_PUT, key, DUMP_BASE_BYTES_MIN);
    }
    CHECK_OK(save());
}

/* The file must have the current state, including renewals and sessions. */
static void check_and_close(void)
{
    struct dump_position at;
    struct buf want, got;
    struct kv *loaded;

    CHECK_OK(dump_read(path, &loaded, &at));
    CHECK_EQ_U64(at.index, applied);
    CHECK_EQ_U64(at.revision, kv_revision(kv));
    buf_init(&want, SIZE_MAX);
    buf_init(&got, SIZE_MAX);
    CHECK_OK(kv_save(kv, &want));
    CHECK_OK(kv_save(loaded, &got));
    CHECK(want.len == got.len && memcmp(want.ptr, got.ptr, got.len) == 0);
    buf_clear(&want);
    buf_clear(&got);
    kv_free(loaded);
    kv_free(kv);
    dump_clear(&dump);
}

TEST(dump, a_change_appends_only_its_command)
{
    static const enum kv_kind kinds[] = {KV_PUT, KV_DELETE, KV_DELETE, KV_PUT,
                                         KV_RENEW};

    open_dump(4);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        off_t before = stat_file().st_size;

        apply(kinds[i], "k", 0);
        CHECK(!save_rewrites());
        CHECK(stat_file().st_size - before < 100);
    }
    check_and_close();
}

TEST(dump, a_command_during_a_write_is_in_the_next_record)
{
    open_dump(1);
    dump_request_rewrite(&dump);
    for (int i = 0; i < 2; i++) {
        CHECK_OK(dump_prepare(&dump, kv, applied, now_ms));
        apply(KV_PUT, "k", 1);
        dump_finish(&dump, dump_write(&dump, path));
    }
    CHECK(!save_rewrites());
    check_and_close();
}

TEST(dump, the_records_do_not_outgrow_the_base)
{
    open_dump(1);
    for (int i = 1; i <= 3; i++) {
        apply(KV_PUT, "k", DUMP_BASE_BYTES_MIN * 2 / 5);
        CHECK(save_rewrites() == (i == 3));
    }
    check_and_close();
}

TEST(dump, the_commands_to_replay_are_limited)
{
    open_dump(200);
    for (int i = 0; i < DUMP_COMMANDS_MAX; i++)
        apply(KV_RENEW, "0", 0);
    CHECK(!save_rewrites());
    apply(KV_RENEW, "0", 0);
    CHECK(save_rewrites());
    check_and_close();
}

TEST(dump, a_deleted_value_is_removed_within_a_day)
{
    open_dump(1);
    apply(KV_DELETE, "0", 0);
    CHECK_OK(save());
    now_ms = DUMP_AGE_MAX_MS;
    CHECK(!dump_is_expired(&dump, now_ms - 1));
    CHECK(dump_is_expired(&dump, now_ms));
    CHECK(save_rewrites() && stat_file().st_size < 100);
    CHECK(!dump_is_expired(&dump, 3 * now_ms));
    check_and_close();
}

static uint64_t decode_revision(const uint8_t *bytes, size_t len)
{
    struct dump_position at = {0};
    struct kv *loaded;
    enum err e;

    CHECK_OK(kv_new(&loaded));
    e = dump_decode((struct slice){bytes, len}, loaded, &at);
    CHECK(e == ERR_OK || e == ERR_MISMATCH);
    CHECK_EQ_U64(kv_revision(loaded), at.revision);
    kv_free(loaded);
    return at.revision;
}

TEST(dump, truncation_or_damage_leaves_the_earlier_records)
{
    static uint8_t bytes[2 * DUMP_BASE_BYTES_MIN];
    size_t ends[3];
    FILE *f;

    open_dump(1);
    ends[0] = (size_t)stat_file().st_size;
    for (size_t i = 1; i < 3; i++) {
        apply(KV_PUT, "k", i);
        CHECK_OK(save());
        ends[i] = (size_t)stat_file().st_size;
    }
    f = fopen(path, "re");
    CHECK(f != NULL && fread(bytes, 1, sizeof bytes, f) == ends[2]);
    fclose(f);
    for (size_t at = ends[0] - 64, revision = 0; at < ends[2]; at++) {
        revision += at == ends[revision];
        CHECK_EQ_U64(decode_revision(bytes, at), revision);
        bytes[at] ^= 1;
        CHECK_EQ_U64(decode_revision(bytes, ends[2]), revision);
        bytes[at] ^= 1;
    }
    /* A record is valid only after its predecessor. */
    memmove(bytes + ends[0], bytes + ends[1], ends[2] - ends[1]);
    CHECK_EQ_U64(decode_revision(bytes, sizeof bytes), 1);
    check_and_close();
}

TEST(dump, failed_writes_keep_the_saved_keys_and_lose_no_change)
{
    struct dump_position at;
    struct rlimit usual, low;
    enum err appended, rewritten;

    open_dump(1);
    signal(SIGXFSZ, SIG_IGN);
    CHECK(getrlimit(RLIMIT_FSIZE, &usual) == 0);
    low = (struct rlimit){(rlim_t)stat_file().st_size + 20, usual.rlim_max};
    apply(KV_PUT, "k", 100);
    CHECK(setrlimit(RLIMIT_FSIZE, &low) == 0);
    appended = save();
    rewritten = save();
    CHECK(setrlimit(RLIMIT_FSIZE, &usual) == 0);
    CHECK(appended != ERR_OK && rewritten != ERR_OK);
    CHECK_OK(dump_read(path, NULL, &at));
    CHECK_EQ_U64(at.revision, 1);
    apply(KV_PUT, "l", 1);
    CHECK(save_rewrites());
    check_and_close();
}

/* After a failed flush, the kernel may have dropped the record, so no other one may follow it. */
TEST(dump, a_failed_flush_is_an_error_and_the_file_is_rewritten)
{
    open_dump(1);
    apply(KV_PUT, "k", 1);
    flushes.fail_at = 1;
    CHECK_ERR(save(), ERR_IO);
    apply(KV_PUT, "l", 1);
    CHECK(save_rewrites());
    check_and_close();
}

TEST(dump, a_deleted_or_truncated_file_is_rewritten)
{
    open_dump(1);
    for (int i = 0; i < 2; i++) {
        CHECK((i == 0 ? unlink(path) : truncate(path, 100)) == 0);
        apply(KV_PUT, "k", 1);
        CHECK(save() != ERR_OK);
        CHECK_OK(save());
    }
    check_and_close();
}

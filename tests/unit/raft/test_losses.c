/* The changes that a recovery discards, and the files that keep them. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "raft/discarded.h"
#include "raft/losses.h"
#include "test.h"

#define WRITE(key, value)                                                      \
    "{\"writes\":[{\"key\":\"" key "\",\"value\":\"" value "\"}]}\n"
#define DELETE(key) "{\"deletes\":[{\"key\":\"" key "\"}]}\n"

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

static void put(struct kv *kv, const char *key, const char *value,
                uint64_t ttl_ms)
{
    apply(kv, (struct kv_command){.kind = KV_PUT,
                                  .key = slice_of_string(key),
                                  .value = slice_of_string(value),
                                  .ttl_ms = ttl_ms});
}

/* `creator` is "" for a version that writes no record. */
static void recover(struct kv *kv, const char *creator)
{
    char key[64], value[24];

    snprintf(key, sizeof key, LOSSES_RECORD_PREFIX "%s", creator);
    snprintf(value, sizeof value, "%llu", (unsigned long long)kv_revision(kv));
    apply(kv,
          (struct kv_command){.kind = KV_BEGIN,
                              .revision = kv_revision(kv) + KV_REVISIONS_LOST});
    if (*creator != '\0')
        put(kv, key, value, 0);
}

/* The words of `history` are KEY=VALUE, +KEY=VALUE with a ttl, -KEY, and !CREATOR for a recovery. */
static struct kv *live_through(const char *history)
{
    char words[256], *rest = words, *word;
    struct kv *kv;

    CHECK_OK(kv_new(&kv));
    snprintf(words, sizeof words, "%s", history);
    while ((word = strsep(&rest, " ")) != NULL) {
        const char *key = strsep(&word, "=");

        if (*key == '!')
            recover(kv, key + 1);
        else if (*key == '-')
            apply(kv, (struct kv_command){.kind = KV_DELETE,
                                          .key = slice_of_string(key + 1)});
        else
            put(kv, key + (*key == '+'), word, *key == '+' ? KV_TTL_MIN_MS : 0);
    }
    return kv;
}

TEST(losses, only_lost_changes_are_listed)
{
    static const struct {
        const char *former, *current, *lost;
        enum losses_hint hint;
    } cases[] = {
        /* The member was equal or behind, whatever has happened since. */
        {"a=1 b=1", "a=1 b=1 !x", ""},
        {"a=1 b=1", "a=1 b=1 !x a=2 -b c=1", ""},
        {"a=1 b=1", "a=1 b=1 -a b=2 c=1 !x", ""},
        {"a=1 !x a=2", "a=1 !x a=2 !y a=3 !z -a", ""},
        {"a=1 !x a=2", "a=1 !x a=2 !y a=3", "", LOSSES_SPLIT},
        /* Without a recovery, the log was merely replaced. */
        {"a=1 a=2", "a=1", ""},
        {"a=1 !x a=2", "a=1 !x", ""},
        /* The member was ahead. */
        {"a=1 b=1 a=2 -b c=1", "a=1 b=1 !x",
         WRITE("a", "2") WRITE("c", "1") DELETE("b")},
        {"a=1 a=2", "a=1 !x a=3 b=1 c=1 !y", WRITE("a", "2")},
        {"a=1 a=2", "a=1 !x a=2", ""},
        {"a=1 +lock=1 firn/followers/f=1", "a=1 !x", ""},
        {"a=1 firn/configs/app=1", "a=1 !x", WRITE("firn/configs/app", "1")},
        /* Two members were recovered apart, and the other one wrote more. */
        {"a=1 !x b=1", "a=1 !y c=1 c=2 c=3 !z", WRITE("b", "1")},
        {"a=1 b=1 !x", "a=1 !y c=1 c=2 !z", WRITE("b", "1")},
        {"a=1 !x", "a=1 !y a=2 !z", ""},
        /* Restored members have used the revisions again. */
        {"a=1 b=1", "a=1 c=1 c=2 !x", WRITE("b", "1"), LOSSES_AHEAD},
        {"a=1 a=2 b=1", "a=1 c=1 c=2 !x", WRITE("a", "2") WRITE("b", "1")},
        /* An earlier version has recovered. */
        {"a=1 b=1", "a=1 b=1 ! c=1", ""},
        {"a=1 a=2 b=1", "a=1 !", WRITE("a", "2") WRITE("b", "1")},
        {"a=1 ! b=1", "a=1 ! c=1 c=2 !z", WRITE("b", "1"), LOSSES_SPLIT},
        /* Any value can be written again. */
        {"a=1 b=\"\n c=\xff d=", "a=1 !x",
         WRITE("b", "\\\"\\u000a") "{\"writes\":[{\"key\":\"c\",\"value_b64\":"
                                   "\"_w\"}]}\n" WRITE("d", "")},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct kv *former = live_through(cases[i].former);
        struct kv *current = live_through(cases[i].current);
        struct buf lines;

        buf_init(&lines, SIZE_MAX);
        CHECK_OK(losses_list(former, current, cases[i].hint, &lines));
        CHECK_OK(buf_add_u8(&lines, 0));
        CHECK_STR((const char *)lines.ptr, cases[i].lost);
        buf_clear(&lines);
        kv_free(former);
        kv_free(current);
    }
}

TEST(losses, only_the_newest_files_are_kept)
{
    struct discarded_file files[DISCARDED_FILES_MAX + 2];
    const char *dir = test_dir();
    char path[PATH_MAX];
    struct buf lines;

    buf_init(&lines, SIZE_MAX);
    CHECK_OK(buf_printf(&lines, DELETE("a")));
    CHECK_STR(discarded_find(dir).name, "");
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        CHECK_OK(discarded_save(dir, &lines, &files[i]));
        CHECK_STR(discarded_find(dir).name, files[i].name);
    }
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, files[i].name);
        CHECK((access(path, F_OK) == 0) == (i >= 2));
    }
    buf_clear(&lines);
}

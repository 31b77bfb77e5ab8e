/* The list of publishers, and the counters that depend on it. */
#include "trust/publishers.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/io.h"
#include "test.h"
#include "trust/counters.h"
#include "trust/retired.h"

#define NOW_MS 1000000

static enum err add(struct publishers *list, const char *label,
                    const struct minisign_secret *key, const char *patterns)
{
    char text[MINISIGN_PUBLIC_SIZE], entry[256];

    minisign_public_format(&key->public, text);
    snprintf(entry, sizeof entry, "%s %s %s", label, text, patterns);
    return publishers_add(list, entry, NULL);
}

static struct minisign_secret trust_new_key(struct publishers *list,
                                            const char *patterns)
{
    struct minisign_secret key;

    minisign_secret_generate(&key);
    CHECK_OK(add(list, "ci", &key, patterns));
    return key;
}

static struct statement channel(uint64_t counter)
{
    return (struct statement){.kind = STATEMENT_CHANNEL,
                              .name = "debian",
                              .channel = "stable",
                              .version = "13",
                              .counter = counter};
}

/* The result is valid until the next call. */
static const char *sign(const struct minisign_secret *key,
                        const struct statement *s)
{
    static char signature[MINISIGN_SIGNATURE_SIZE];
    char text[STATEMENT_TEXT_SIZE];

    CHECK_OK(statement_format(s, text));
    minisign_sign(key, slice_of_string(text), signature);
    return signature;
}

TEST(publishers, a_malformed_entry_is_an_error)
{
    static const char *const patterns[] = {
        "",     "debian:13", "image:", "a/b",      "a?",
        "[ab]", "* -x",      "a,b",    "retired:", "image:retired:a"};
    struct publishers list = {0};
    struct minisign_secret key;

    minisign_secret_generate(&key);
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        CHECK_ERR(add(&list, "ci", &key, patterns[i]), ERR_INVALID);
    CHECK_ERR(add(&list, "", &key, "*"), ERR_INVALID);
    CHECK_ERR(add(&list, "c/i", &key, "*"), ERR_INVALID);
    CHECK_ERR(publishers_add(&list, "", NULL), ERR_INVALID);
    CHECK(list.len == 0);
}

TEST(publishers, a_retired_key_vouches_only_for_the_history_of_its_names)
{
    struct publishers list = {0};
    struct minisign_secret images = trust_new_key(&list, "retired:image:deb*");
    struct minisign_secret configs = trust_new_key(&list, "retired:config:*");
    struct statement s = channel(1), later = channel(2);

    CHECK(publishers_protect(&list, STATEMENT_IMAGE, "debian"));
    CHECK(!publishers_protect(&list, STATEMENT_IMAGE, "web"));
    CHECK_ERR(publishers_verify(&list, &s, sign(&images, &s), NULL, NULL),
              ERR_ACCESS);
    CHECK(retired_find_signer(&list, &s, sign(&images, &s)) == &list.at[0]);
    CHECK(retired_find_signer(&list, &s, sign(&configs, &s)) == NULL);
    CHECK(retired_find_signer(&list, &later, sign(&images, &s)) == NULL);
    publishers_clear(&list);
}

TEST(publishers, a_key_signs_only_the_names_of_its_own_patterns)
{
    struct publishers list = {0};
    struct minisign_secret images = trust_new_key(&list, "image:deb*");
    struct minisign_secret configs = trust_new_key(&list, "config:* web");
    struct statement s = channel(1);

    CHECK(publishers_protect(&list, STATEMENT_IMAGE, "web"));
    CHECK(!publishers_protect(&list, STATEMENT_IMAGE, "web2"));
    CHECK_OK(publishers_verify(&list, &s, sign(&images, &s), NULL, NULL));
    CHECK_ERR(publishers_verify(&list, &s, sign(&configs, &s), NULL, NULL),
              ERR_ACCESS);
    configs.public.id = images.public.id;
    CHECK_ERR(publishers_verify(&list, &s, sign(&configs, &s), NULL, NULL),
              ERR_AUTH);
    CHECK_ERR(publishers_verify(&list, &s, "", NULL, NULL), ERR_NOT_FOUND);
    STATEMENT_SET(s.version, "13\nhash: 0");
    CHECK_ERR(
        publishers_verify(&list, &s,
                          sign(&images, &(struct statement){.name = "a",
                                                            .version = "1",
                                                            .format = "raw"}),
                          NULL, NULL),
        ERR_INVALID);
    publishers_clear(&list);
}

/* ---- counters ---- */

static const char *counters_path(void)
{
    static char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/counters", test_dir());
    return path;
}

static struct counters *reopen(struct counters *c)
{
    counters_close(c);
    CHECK_OK(counters_open(counters_path(), &c, NULL));
    return c;
}

static enum err offer(struct counters *c, const struct publishers *list,
                      const struct minisign_secret *key, struct statement s)
{
    const char *signature = sign(key, &s);
    const struct publisher *by;
    enum err e = counters_check(c, list, &s, signature, NOW_MS, &by, NULL);

    return e == ERR_OK ? counters_accept(c, by, &s, signature, "a\nnote") : e;
}

TEST(counters, an_older_statement_is_refused_after_a_restart)
{
    struct publishers list = {0};
    struct minisign_secret key = trust_new_key(&list, "*");
    struct counters *c = reopen(NULL);
    struct statement other = channel(5), expired = channel(6);

    CHECK_OK(offer(c, &list, &key, channel(5)));
    CHECK_OK(counters_save(c));
    c = reopen(c);
    CHECK_STR(counters_latest(c, &list, &other)->note, "a\nnote");
    CHECK_OK(offer(c, &list, &key, channel(5)));
    CHECK_ERR(offer(c, &list, &key, channel(4)), ERR_CONFLICT);
    STATEMENT_SET(other.version, "12");
    CHECK_ERR(offer(c, &list, &key, other), ERR_CONFLICT);
    STATEMENT_SET(other.channel, "testing");
    CHECK_OK(offer(c, &list, &key, other));
    expired.expires_s = NOW_MS / 1000;
    CHECK_ERR(offer(c, &list, &key, expired), ERR_TIMEOUT);
    counters_close(c);
    publishers_clear(&list);
}

TEST(counters, revoking_a_key_revokes_its_counter)
{
    struct publishers both = {0}, revoked = {0};
    struct minisign_secret stolen = trust_new_key(&both, "*");
    struct minisign_secret key = trust_new_key(&both, "*");
    struct counters *c = reopen(NULL);

    CHECK_OK(add(&revoked, "ci", &key, "*"));
    CHECK_OK(offer(c, &both, &key, channel(5)));
    CHECK_OK(offer(c, &both, &stolen, channel(STATEMENT_COUNTER_MAX)));
    CHECK_ERR(offer(c, &both, &key, channel(6)), ERR_CONFLICT);
    CHECK_ERR(offer(c, &revoked, &key, channel(4)), ERR_CONFLICT);
    CHECK_OK(offer(c, &revoked, &key, channel(6)));
    counters_close(c);
    publishers_clear(&both);
    publishers_clear(&revoked);
}

static void count_record(const struct accepted *a, void *arg)
{
    ++*(size_t *)arg;
}

TEST(counters, unverified_records_are_limited_and_set_no_floor)
{
    struct publishers list = {0};
    struct minisign_secret key = trust_new_key(&list, "*");
    struct statement s = channel(STATEMENT_COUNTER_MAX);
    const char *signature = sign(&key, &s);
    struct counters *c = reopen(NULL);
    size_t len = 0;

    for (unsigned i = 0; i < COUNTERS_UNVERIFIED_MAX; i++) {
        CHECK_OK(counters_note_unverified(c, &s, signature));
        snprintf(s.channel, sizeof s.channel, "c%u", i);
    }
    CHECK_OK(counters_save(c));
    c = reopen(c);
    CHECK_ERR(counters_note_unverified(c, &s, signature), ERR_LIMIT);
    counters_visit(c, count_record, &len);
    CHECK(len == COUNTERS_UNVERIFIED_MAX);
    CHECK_OK(offer(c, &list, &key, channel(1)));
    counters_close(c);
    publishers_clear(&list);
}

TEST(counters, a_damaged_file_is_refused)
{
    static const char text[] = "firn-counters 1\nnot a record\n";
    struct counters *c;

    CHECK_OK(io_save_bytes(counters_path(), IO_CREATE, text, strlen(text)));
    CHECK_ERR(counters_open(counters_path(), &c, NULL), ERR_CORRUPT);
}

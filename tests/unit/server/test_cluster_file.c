#include "server/node/cluster_file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "../peers/member_history.inc.h"
#include "base/io.h"
#include "flushes.h"
#include "peers/membership/member_checkpoint.h"

#define FOUNDER UINT32_MAX /* the number of its key */

static struct key founder;
static char path[PATH_MAX];

static struct join_cluster create_cluster(uint32_t former_members)
{
    struct join_cluster c = {.name = "lab", .secret = "secret"};
    struct hash id;

    founder = numbered_key(FOUNDER);
    snprintf(path, sizeof path, "%s/cluster", test_dir());
    join_cluster_id(c.secret, &id);
    CHECK_OK(members_new(&id, &founder.id, &c.members));
    CHECK_OK(members_add(c.members, &founder, &founder.id, NULL, "", 1000));
    CHECK_OK(members_raise_level(c.members, &founder, 1000));
    add_history(c.members, &id, &founder, 0, former_members);
    return c;
}

static enum err load(struct join_cluster *out)
{
    struct cluster_file file;
    struct errmsg em = {0};

    *out = (struct join_cluster){0};
    return cluster_file_load(&file, test_dir(), out, &em);
}

static void check_file_has(const struct hash *fingerprint)
{
    struct join_cluster read;

    CHECK_OK(load(&read));
    CHECK(hash_equal(members_fingerprint(read.members), fingerprint));
    members_free(read.members);
}

static struct stat stat_file(void)
{
    struct stat st;

    CHECK(stat(path, &st) == 0);
    return st;
}

TEST(cluster_file,
     a_large_file_is_appended_to_and_survives_an_interrupted_append)
{
    struct join_cluster c = create_cluster(200);
    struct hash before = *members_fingerprint(c.members);
    struct node_id id = numbered_key(5000).id;
    struct cluster_file file = {0};
    struct stat first, second;

    CHECK_OK(cluster_file_save(&file, test_dir(), &c));
    first = stat_file();
    CHECK_OK(members_add(c.members, &founder, &id, NULL, "", 1000));
    CHECK_OK(cluster_file_save(&file, test_dir(), &c));
    second = stat_file();
    CHECK(second.st_ino == first.st_ino && second.st_size > first.st_size);
    check_file_has(members_fingerprint(c.members));
    for (off_t size = second.st_size - 1; size > first.st_size; size -= 37) {
        CHECK(truncate(path, size) == 0);
        check_file_has(&before);
    }
    CHECK_OK(members_remove(c.members, &founder, &id, 2000));
    CHECK_OK(cluster_file_save(&file, test_dir(), &c));
    check_file_has(members_fingerprint(c.members));
    members_free(c.members);
}

TEST(cluster_file, appended_records_survive_a_power_cut_and_a_failed_flush)
{
    struct join_cluster c = create_cluster(200);
    struct cluster_file file = {0};

    flushes_watch(path);
    CHECK_OK(cluster_file_save(&file, test_dir(), &c));
    for (unsigned fail_at = 0; fail_at <= 1; fail_at++) {
        struct node_id id = numbered_key(5000 + fail_at).id;
        ino_t before = stat_file().st_ino;

        CHECK_OK(members_add(c.members, &founder, &id, NULL, "", 1000));
        flushes.fail_at = fail_at;
        CHECK_OK(cluster_file_save(&file, test_dir(), &c));
        CHECK(flushes_is_durable());
        CHECK((stat_file().st_ino == before) == (fail_at == 0));
    }
    members_free(c.members);
}

TEST(cluster_file, damage_is_detected)
{
    struct join_cluster c = create_cluster(2), read;
    size_t len;
    uint8_t *text;

    CHECK_OK(cluster_file_save(&(struct cluster_file){0}, test_dir(), &c));
    text = test_read_file(path, &len);
    /* The secret begins in the third line. */
    for (size_t at = sizeof "firn-cluster 1\nname lab\nsecret "; at < len;
         at += 41) {
        text[at] ^= 1;
        CHECK_OK(io_save_bytes(path, IO_EXPORT, text, len));
        CHECK(load(&read) != ERR_OK);
        members_free(read.members);
        text[at] ^= 1;
    }
    free(text);
    members_free(c.members);
}

static void report_load(const char *what, uint32_t count)
{
    struct node_id last = numbered_key(count - 1).id;
    clock_t begin = clock();
    struct join_cluster read;

    CHECK_OK(load(&read));
    printf("%u former members %s: %lld bytes are loaded in %.3f s of CPU\n",
           count, what, (long long)stat_file().st_size,
           (double)(clock() - begin) / CLOCKS_PER_SEC);
    CHECK_EQ_U64(members_len(read.members), 1);
    CHECK(members_was_expelled(read.members, &last));
    members_free(read.members);
}

/* FIRN_SIM_LONG=1 selects 20,000 former members. */
TEST(cluster_file, a_checkpoint_shrinks_the_file_and_stays_in_effect)
{
    uint32_t count = getenv("FIRN_SIM_LONG") != NULL ? 20000 : 1500;
    struct join_cluster c = create_cluster(count);
    struct cluster_file file = {0};
    off_t size;

    CHECK_OK(cluster_file_save(&file, test_dir(), &c));
    size = stat_file().st_size;
    report_load("as records", count);
    CHECK_OK(
        checkpoint_propose(c.members, &founder, MEMBERS_CHECKPOINT_MIN, 3000));
    CHECK_OK(checkpoint_endorse(c.members, &founder, 3000));
    CHECK_OK(cluster_file_save(&file, test_dir(), &c));
    check_file_has(members_fingerprint(c.members));
    CHECK_OK(checkpoint_accept(
        c.members, &(struct checkpoint_voters){&founder.id, 1}, NULL, NULL));
    CHECK_OK(cluster_file_save(&file, test_dir(), &c));
    CHECK(stat_file().st_size < size / 4);
    check_file_has(members_fingerprint(c.members));
    report_load("in checkpoints", count);
    members_free(c.members);
}

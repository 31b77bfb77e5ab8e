/* The cases in which a stamp must not stand for a hash. */
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/util/opts.h"
#include "cli/util/stat_cache.h"
#include "cli/util/tree_read.h"
#include "test.h"

static const struct hash some_hash = {{1, 2, 3}};

static void write_file(const char *path, char byte)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

    CHECK(write(fd, &byte, 1) == 1);
    close(fd);
}

/* The folder "tree" has one file, which is entry 0 of its list. */
static void begin(void)
{
    CHECK(chdir(test_dir()) == 0);
    CHECK(setenv("XDG_CACHE_HOME", test_dir(), 1) == 0);
    umask(022);
    CHECK(mkdir("tree", 0755) == 0);
    write_file("tree/file", 'a');
}

static struct stat_cache *open_cache(struct tree_list *l, const char *scope)
{
    static const struct opt none[] = {{0}};
    struct tree_read_config config = {0};
    const char *path = "tree";
    struct opts *o;

    CHECK_OK(opts_parse(NULL, none, 0, NULL, false, &o, NULL));
    config.opts = o;
    CHECK_OK(tree_read(&path, 1, &config, l, NULL));
    opts_free(o);
    return stat_cache_open(l, scope, false);
}

/* Store a hash as if `path` had been read for the entry, and close the cache. */
static void store_hash(struct stat_cache *c, struct tree_list *l,
                       const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    stat_cache_confirm(c, 0, fd);
    close(fd);
    stat_cache_put(c, 0, &some_hash);
    stat_cache_close(c);
    tree_list_clear(l);
}

static bool is_known(const char *scope)
{
    struct tree_list l;
    struct stat_cache *c = open_cache(&l, scope);
    struct hash h;
    bool is_found = stat_cache_get(c, 0, &h);

    CHECK(!is_found || hash_equal(&h, &some_hash));
    stat_cache_close(c);
    tree_list_clear(&l);
    return is_found;
}

TEST(stat_cache, a_hash_from_a_node_is_known_only_for_that_node)
{
    struct tree_list l;

    begin();
    store_hash(open_cache(&l, "node"), &l, "tree/file");
    CHECK(!is_known("other node"));
    CHECK(!is_known(STAT_CACHE_LOCAL));
    CHECK(is_known("node"));
}

TEST(stat_cache, a_write_directly_after_the_read_is_noticed)
{
    struct tree_list l;

    begin();
    store_hash(open_cache(&l, ""), &l, "tree/file");
    write_file("tree/file", 'b');
    CHECK(!is_known(""));
}

/* The path led elsewhere for a moment, as when a symbolic link is switched and switched back. */
TEST(stat_cache, the_hash_of_another_file_is_not_stored)
{
    struct tree_list l;

    begin();
    write_file("other", 'b');
    store_hash(open_cache(&l, ""), &l, "other");
    CHECK(!is_known(""));
}

TEST(stat_cache, a_cache_that_others_can_write_is_ignored)
{
    struct tree_list l;
    glob_t files;

    begin();
    store_hash(open_cache(&l, ""), &l, "tree/file");
    CHECK(glob("firn/hashes/*", 0, NULL, &files) == 0);
    CHECK(chmod(files.gl_pathv[0], 0666) == 0);
    globfree(&files);
    CHECK(!is_known(""));
}

TEST(stat_cache, coarse_times_are_not_reliable)
{
    struct stat st = {.st_size = 1, .st_ctim = {1700000000, 0}};
    struct file_stamp stamp = file_stamp_of(&st);

    CHECK(!file_stamp_is_reliable(&stamp));
    stamp.ctime_ns += 120000000;
    CHECK(!file_stamp_is_reliable(&stamp));
    stamp.ctime_ns += 100;
    CHECK(file_stamp_is_reliable(&stamp));
}

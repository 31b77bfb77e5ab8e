#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "formats/file_tree.h"
#include "test.h"

/* Entries for a test; the target of a link is the content of a file. */
struct source {
    struct manifest_entry entries[20];
    const char *content[20];
    size_t len;
    size_t fetched;
    uint64_t flush_each_bytes;
    bool is_one_large_file;
    char notes[4000];
};

static struct slice text(const char *s)
{
    return (struct slice){(const uint8_t *)s, strlen(s)};
}

static void add(struct source *s, const char *path, unsigned mode,
                const char *content)
{
    struct manifest_entry *e = &s->entries[s->len];

    *e = (struct manifest_entry){.path = text(path), .mode = mode};
    e->size = strlen(content);
    s->content[s->len++] = content;
}

static void add_folder(struct source *s, const char *path, unsigned mode)
{
    s->entries[s->len++] = (struct manifest_entry){
        .kind = MANIFEST_FOLDER, .path = text(path), .mode = mode};
}

static void add_link(struct source *s, const char *path, const char *target)
{
    s->entries[s->len++] = (struct manifest_entry){
        .kind = MANIFEST_LINK, .path = text(path), .target = text(target)};
}

static enum err fetch(void *arg, size_t i, int fd, struct errmsg *em)
{
    struct source *s = arg;
    size_t len = strlen(s->content[i]);

    (void)em;
    s->fetched++;
    return write(fd, s->content[i], len) == (ssize_t)len ? ERR_OK : ERR_IO;
}

static enum err compare(void *arg, size_t i, int fd, bool *is_same_out,
                        struct errmsg *em)
{
    struct source *s = arg;
    char bytes[100];
    ssize_t n = read(fd, bytes, sizeof bytes);

    (void)em;
    *is_same_out = n == (ssize_t)strlen(s->content[i]) &&
                   memcmp(bytes, s->content[i], (size_t)n) == 0;
    return ERR_OK;
}

static void note(void *arg, const char *path, const char *why)
{
    struct source *s = arg;
    size_t len = strlen(s->notes);

    snprintf(s->notes + len, sizeof s->notes - len, "%s: %s\n", path, why);
}

static struct tree_config config(struct source *s, bool force)
{
    return (struct tree_config){.target = "in",
                                .entries = s->entries,
                                .len = s->len,
                                .force = force,
                                .flush_each_bytes = s->flush_each_bytes,
                                .is_one_large_file = s->is_one_large_file,
                                .fetch = fetch,
                                .compare = compare,
                                .note = note,
                                .arg = s};
}

/* Write all into "in". The counts stay in the closed writer. */
static struct tree_writer write_all(struct source *s, bool force)
{
    struct tree_config c = config(s, force);
    struct errmsg em = {0};
    struct tree_writer w;
    enum err e;

    s->fetched = 0;
    s->notes[0] = '\0';
    e = tree_writer_open(&w, &c, &em);
    if (e != ERR_OK)
        test_fail(__FILE__, __LINE__, "%s", em.text);
    for (size_t i = 0; e == ERR_OK && i < s->len; i++)
        if (tree_writer_wants(&w, i))
            e = tree_writer_fetch(&w, i, s, &em);
    if (e == ERR_OK)
        e = tree_writer_finish(&w, &em);
    tree_writer_close(&w);
    if (e != ERR_OK)
        test_fail(__FILE__, __LINE__, "%s", em.text);
    CHECK_EQ_U64(w.wanted, 0);
    CHECK_EQ_U64(w.count[TREE_WANTED], 0);
    return w;
}

static void begin(void)
{
    CHECK(chdir(test_dir()) == 0);
    umask(077);
}

static void put(const char *path, const char *content)
{
    FILE *f = fopen(path, "w");

    CHECK(f != NULL);
    fputs(content, f);
    fclose(f);
}

static void check_file(const char *path, unsigned mode, const char *want)
{
    struct stat st;
    size_t len;
    uint8_t *bytes;

    CHECK(lstat(path, &st) == 0 && S_ISREG(st.st_mode));
    CHECK_EQ_U64(st.st_mode & 07777, mode);
    bytes = test_read_file(path, &len);
    CHECK_MEM(bytes, len, want, strlen(want));
    free(bytes);
}

static void check_link(const char *path, const char *want)
{
    char to[100] = "";

    CHECK(readlink(path, to, sizeof to - 1) >= 0);
    CHECK_STR(to, want);
}

static unsigned mode_of(const char *path)
{
    struct stat st;

    CHECK(lstat(path, &st) == 0);
    return st.st_mode & 07777;
}

static bool is_there(const char *path)
{
    struct stat st;

    return lstat(path, &st) == 0;
}

static size_t count_files(const char *path)
{
    DIR *d = opendir(path);
    size_t n = 0;

    CHECK(d != NULL);
    while (readdir(d) != NULL)
        n++;
    closedir(d);
    return n - 2;
}

TEST(file_tree, list_becomes_files_folders_and_links)
{
    struct source s = {0};
    struct tree_writer w;

    begin();
    add_folder(&s, "p/closed", 0555);
    add(&s, "p/closed/x", 0400, "x");
    add(&s, "p/run", 0755, "#!");
    add(&s, "p/caf\xe9", 0644, "");
    add(&s, "top", 0664, "t");
    add_folder(&s, "p/empty", 0755);
    add_link(&s, "p/closed/l", "../run");
    add_link(&s, "later", "./p//none");
    w = write_all(&s, false);
    CHECK_STR(s.notes, "");
    CHECK_EQ_U64(w.count[TREE_WRITTEN], 6);
    check_file("in/p/closed/x", 0400, "x");
    check_file("in/p/run", 0755, "#!");
    check_file("in/p/caf\xe9", 0644, "");
    check_file("in/top", 0664, "t");
    check_link("in/p/closed/l", "../run");
    check_link("in/later", "./p//none");
    CHECK_EQ_U64(mode_of("in/p"), 0755);
    CHECK_EQ_U64(mode_of("in/p/closed"), 0555);
    CHECK_EQ_U64(mode_of("in/p/empty"), 0755);
    CHECK_EQ_U64(count_files("in"), 3);
    CHECK_EQ_U64(count_files("in/p"), 4);

    /* All is there: nothing is fetched, and modes change only with force. */
    CHECK(chmod("in/p/run", 0600) == 0);
    CHECK(chmod("in/p/empty", 0700) == 0);
    w = write_all(&s, false);
    CHECK_EQ_U64(s.fetched, 0);
    CHECK_EQ_U64(w.count[TREE_SAME], 6);
    CHECK_EQ_U64(mode_of("in/p/run"), 0600);
    CHECK_EQ_U64(mode_of("in/p/empty"), 0700);
    write_all(&s, true);
    CHECK_EQ_U64(s.fetched, 0);
    CHECK_EQ_U64(mode_of("in/p/run"), 0755);
    CHECK_EQ_U64(mode_of("in/p/empty"), 0755);
    CHECK_EQ_U64(mode_of("in/p/closed"), 0555);
}

TEST(file_tree, bad_paths_are_left_out_and_the_rest_is_written)
{
    static const char *const bad[] = {
        "../x", "/etc/firn-x",     "a/../../x", "a//b",
        "a\nb", ".good.firn-part", "",          "."};
    struct source s = {0};
    struct tree_writer w;

    begin();
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        add(&s, bad[i], 0644, "bad");
    add(&s, "good", 0644, "good");
    add(&s, "good", 0644, "twice");
    add(&s, "f", 0644, "file");
    add(&s, "f/x", 0644, "x");
    add(&s, "suid", 06755, "s");
    w = write_all(&s, false);
    CHECK_EQ_U64(w.count[TREE_LEFT_OUT], 10);
    CHECK_EQ_U64(w.count[TREE_WRITTEN], 3);
    check_file("in/good", 0644, "good");
    check_file("in/f/x", 0644, "x");
    check_file("in/suid", 0755, "s");
    CHECK_EQ_U64(count_files("in"), 3);
    CHECK_EQ_U64(count_files("."), 1);
    CHECK(!is_there("/etc/firn-x"));
    CHECK(strstr(s.notes, "../x: a part of the path is \"..\"\n") != NULL);
    CHECK(strstr(s.notes, "good: the path occurs twice\n") != NULL);
    CHECK(strstr(s.notes, "f: a folder has the same path\n") != NULL);
}

TEST(file_tree, links_that_are_there_are_not_followed)
{
    struct source s = {0};

    begin();
    CHECK(mkdir("out", 0755) == 0 && mkdir("in", 0755) == 0);
    put("out/f", "mine");
    CHECK(symlink("../out", "in/d") == 0 && symlink("../out/f", "in/f") == 0);
    CHECK(symlink("../out/new", "in/.g.firn-part") == 0);
    add(&s, "d/x", 0644, "x");
    add(&s, "f", 0644, "bad!");
    add(&s, "g", 0644, "g");
    add_folder(&s, "d/sub", 0700);
    add_link(&s, "d/l", "x");
    write_all(&s, false);
    CHECK_EQ_U64(count_files("out"), 1);
    check_file("out/f", 0600, "mine");
    check_link("in/f", "../out/f");
    check_file("in/g", 0644, "g");
    CHECK(strstr(s.notes, "d/x: a parent folder in the path is a file") !=
          NULL);
    CHECK(strstr(s.notes, "f: it already exists with different content") !=
          NULL);
    /* With force the link itself is replaced. */
    write_all(&s, true);
    check_file("in/f", 0644, "bad!");
    check_file("out/f", 0600, "mine");
    CHECK_EQ_U64(count_files("out"), 1);
    check_link("in/d", "../out");
}

TEST(file_tree, links_that_lead_out_are_left_out)
{
    static const char *const bad[] = {
        "/etc/passwd", "..", "../../x", "../d/../../x", "", "old/f", "old"};
    static const char *const names[] = {"1", "2", "3", "4", "5", "6", "7"};
    struct source s = {0};
    struct tree_writer w;

    begin();
    CHECK(mkdir("out", 0755) == 0 && mkdir("in", 0755) == 0);
    put("out/f", "mine");
    CHECK(symlink("../out", "in/old") == 0);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        add_link(&s, names[i], bad[i]);
    add_link(&s, "d/up", "..");
    add_link(&s, "d/side", "up/d");
    w = write_all(&s, false);
    CHECK_EQ_U64(w.count[TREE_LEFT_OUT], 7);
    CHECK_EQ_U64(w.count[TREE_WRITTEN], 2);
    CHECK_EQ_U64(count_files("in"), 2);
    check_link("in/d/up", "..");
}

TEST(file_tree, different_files_stay_without_force)
{
    struct source s = {0};
    struct tree_writer w;

    begin();
    CHECK(mkdir("in", 0755) == 0 && mkdir("in/folder", 0755) == 0);
    CHECK(mkfifo("in/pipe", 0600) == 0);
    put("in/a", "mine");
    put("in/long", "mine as well");
    CHECK(symlink("a", "in/l") == 0);
    add(&s, "a", 0644, "your");
    add(&s, "long", 0644, "short");
    add(&s, "folder", 0644, "x");
    add(&s, "pipe", 0644, "");
    add_link(&s, "l", "long");
    w = write_all(&s, false);
    CHECK_EQ_U64(w.count[TREE_LEFT_OUT], 5);
    CHECK_EQ_U64(s.fetched, 0);
    check_file("in/a", 0600, "mine");
    check_link("in/l", "a");
    CHECK(strstr(s.notes, "folder: a folder already has that name") != NULL);

    w = write_all(&s, true);
    CHECK_EQ_U64(w.count[TREE_LEFT_OUT], 2);
    check_file("in/a", 0644, "your");
    check_file("in/long", 0644, "short");
    check_link("in/l", "long");
    CHECK(is_there("in/folder") && is_there("in/pipe"));
}

static enum err fetch_half(void *arg, size_t i, int fd, struct errmsg *em)
{
    (void)arg;
    (void)i;
    (void)em;
    CHECK(write(fd, "ha", 2) == 2);
    CHECK(!is_there("in/d") && is_there("in/.d.firn-part/.a.firn-part"));
    return ERR_OK;
}

static enum err fetch_cancelled(void *arg, size_t i, int fd, struct errmsg *em)
{
    enum err e = fetch_half(arg, i, fd, em);

    return e == ERR_OK ? ERR_CANCELLED : e;
}

static enum err fetch_killed(void *arg, size_t i, int fd, struct errmsg *em)
{
    if (fetch_half(arg, i, fd, em) == ERR_OK)
        _exit(9);
    return ERR_OK;
}

/* What a failed fetch says; nothing of the file stays. */
static void check_failed(struct source *s, tree_fetch_fn *fn, enum err want)
{
    struct tree_config c = config(s, false);
    struct tree_writer w;
    enum err e;

    c.fetch = fn;
    CHECK_OK(tree_writer_open(&w, &c, NULL));
    CHECK_EQ_U64(w.wanted, 4);
    e = tree_writer_fetch(&w, 0, s, NULL);
    tree_writer_close(&w);
    CHECK_ERR(e, want);
    CHECK_EQ_U64(count_files("in/.d.firn-part"), 0);
}

TEST(file_tree, name_appears_with_the_whole_content_only)
{
    struct source s = {0};

    begin();
    add(&s, "d/a", 0644, "half");
    check_failed(&s, fetch_half, ERR_TRUNCATED);
    check_failed(&s, fetch_cancelled, ERR_CANCELLED);
    write_all(&s, false);
    check_file("in/d/a", 0644, "half");
}

TEST(file_tree, killed_process_leaves_a_part_that_the_next_one_replaces)
{
    struct source s = {0};
    int status;
    pid_t pid;

    begin();
    add(&s, "d/a", 0644, "half");
    fflush(stdout);
    pid = fork();
    if (pid == 0) {
        check_failed(&s, fetch_killed, ERR_OK);
        _exit(1);
    }
    CHECK(waitpid(pid, &status, 0) == pid);
    CHECK(WIFEXITED(status) && WEXITSTATUS(status) == 9);
    CHECK(is_there("in/.d.firn-part/.a.firn-part"));
    write_all(&s, false);
    check_file("in/d/a", 0644, "half");
    CHECK_EQ_U64(count_files("in/d"), 1);
}

TEST(file_tree, new_folder_appears_when_it_is_complete)
{
    struct source s = {0};
    struct tree_config c;
    struct tree_writer w;

    begin();
    CHECK(mkdir("in", 0755) == 0 && mkdir("in/old", 0755) == 0);
    add(&s, "d/a", 0644, "one");
    add(&s, "d/b/c", 0644, "two");
    add(&s, "old/a", 0644, "three");
    add_link(&s, "d/b/l", "../a");
    c = config(&s, false);
    CHECK_OK(tree_writer_open(&w, &c, NULL));
    CHECK_OK(tree_writer_fetch(&w, 0, &s, NULL));
    CHECK_OK(tree_writer_fetch(&w, 2, &s, NULL));
    tree_writer_close(&w);
    CHECK(!is_there("in/d") && is_there("in/old/a"));

    w = write_all(&s, false);
    CHECK_EQ_U64(w.count[TREE_SAME], 2);
    CHECK_EQ_U64(w.count[TREE_WRITTEN], 2);
    check_file("in/d/b/c", 0644, "two");
    check_link("in/d/b/l", "../a");
    CHECK(!is_there("in/.d.firn-part"));
}

static bool locks_like_nfs;

int flock(int fd, int operation)
{
    if (locks_like_nfs && (operation & LOCK_EX) != 0 &&
        (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY) {
        errno = EBADF;
        return -1;
    }
    return (int)syscall(SYS_flock, fd, operation);
}

TEST(file_tree, part_of_a_running_process_is_left_alone)
{
    struct source s = {0};
    struct tree_config c = config(&s, false);
    struct errmsg em = {0};
    struct tree_writer w;
    int fd;
    enum err e;

    begin();
    add(&s, "a", 0644, "a");
    c.len = s.len;
    CHECK(mkdir("in", 0755) == 0);
    put("in/.a.firn-part", "theirs");
    fd = open("in/.a.firn-part", O_RDONLY);
    CHECK(fd >= 0 && flock(fd, LOCK_EX) == 0);
    for (int i = 0; i < 2; i++) {
        CHECK_OK(tree_writer_open(&w, &c, &em));
        locks_like_nfs = i == 1;
        e = tree_writer_fetch(&w, 0, &s, &em);
        locks_like_nfs = false;
        tree_writer_close(&w);
        CHECK_ERR(e, ERR_BUSY);
        check_file("in/.a.firn-part", 0600, "theirs");
    }
    close(fd);
    write_all(&s, false);
    CHECK_EQ_U64(count_files("in"), 1);
}

TEST(file_tree, longest_names_are_written)
{
    char name[MANIFEST_PART_MAX + 1], path[300];
    struct source s = {0};

    begin();
    memset(name, 'x', MANIFEST_PART_MAX);
    for (size_t i = 1; i + 1 < MANIFEST_PART_MAX; i += 2)
        memcpy(name + i, "\xc3\xa9", 2);
    name[MANIFEST_PART_MAX] = '\0';
    add(&s, name, 0644, "long");
    write_all(&s, false);
    snprintf(path, sizeof path, "in/%s", name);
    check_file(path, 0644, "long");
}

TEST(file_tree, target_that_cannot_be_made_is_an_error)
{
    struct source s = {0};
    struct tree_config c = config(&s, false);
    struct errmsg em = {0};
    struct tree_writer w;

    begin();
    c.target = "none/in";
    CHECK_ERR(tree_writer_open(&w, &c, &em), ERR_NOT_FOUND);
    CHECK(strstr(em.text, "none/in") != NULL);
    put("file", "");
    c.target = "file";
    CHECK(tree_writer_open(&w, &c, &em) != ERR_OK);
}

TEST(file_tree, put_removes_a_leftover_part_and_replaces_no_unexpected_file)
{
    struct source s = {0};
    struct tree_cursor cursor = {0};
    struct tree_config c;
    struct tree_writer w;

    begin();
    add(&s, "d/a", 0755, "one");
    add(&s, "d/b", 0644, "two");
    CHECK(mkdir("in", 0755) == 0 && mkdir("in/d", 0755) == 0);
    put("in/d/.a.firn-part", "o");
    c = config(&s, true);
    CHECK_OK(tree_writer_open(&w, &c, NULL));
    put("in/d/b", "mine");
    CHECK_OK(tree_writer_put(&w, &cursor, 0, &s, NULL));
    CHECK_OK(tree_writer_put(&w, &cursor, 1, &s, NULL));
    tree_cursor_clear(&cursor);
    tree_writer_close(&w);
    check_file("in/d/a", 0755, "one");
    check_file("in/d/b", 0600, "mine");
    CHECK_EQ_U64(w.count[TREE_LEFT_OUT], 1);
    CHECK_EQ_U64(count_files("in/d"), 2);
}

static struct timespec filled_time, reported_time;

static enum err fetch_timed(void *arg, size_t i, int fd, struct errmsg *em)
{
    enum err e = fetch(arg, i, fd, em);
    struct stat st;

    CHECK(fstat(fd, &st) == 0);
    filled_time = st.st_mtim;
    return e;
}

static void keep_time(void *arg, size_t i, const struct stat *st)
{
    reported_time = st->st_mtim;
}

TEST(file_tree, reported_time_is_earlier_than_any_later_write)
{
    struct source s = {0};
    struct tree_config c;
    struct tree_writer w;

    begin();
    add(&s, "a", 0644, "one");
    c = config(&s, false);
    c.fetch = fetch_timed;
    c.written = keep_time;
    CHECK_OK(tree_writer_open(&w, &c, NULL));
    CHECK_OK(tree_writer_fetch(&w, 0, &s, NULL));
    tree_writer_close(&w);
    CHECK(reported_time.tv_sec >= filled_time.tv_sec - 2);
    CHECK(reported_time.tv_sec < filled_time.tv_sec ||
          reported_time.tv_nsec < filled_time.tv_nsec);
}

/* The next three functions replace those of the C library. They record flushes, and simulate a file
 * system that is mounted on the folder with this inode. */
static ino_t mounted_inode;
static unsigned mount_flushes;
static char
    flushes[1000]; /* the names given to fsync(), and "*" for syncfs() */

static void record_flush(const char *name)
{
    size_t len = strlen(flushes);

    snprintf(flushes + len, sizeof flushes - len, "%s ", name);
}

int fsync(int fd)
{
    char link[32], path[1000] = "";

    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    CHECK(readlink(link, path, sizeof path - 1) > 0);
    record_flush(strrchr(path, '/') + 1);
    return 0;
}

int fstat(int fd, struct stat *st)
{
    int rc = fstatat(fd, "", st, AT_EMPTY_PATH);

    if (rc == 0 && st->st_ino == mounted_inode)
        st->st_dev++;
    return rc;
}

int syncfs(int fd)
{
    struct stat st;

    record_flush("*");
    mount_flushes += fstat(fd, &st) == 0 && st.st_ino == mounted_inode;
    return 0;
}

TEST(file_tree, a_file_system_below_the_target_is_flushed_once)
{
    struct source s = {0};
    struct stat st;

    begin();
    add(&s, "d/a", 0644, "one");
    add(&s, "d/mounted/b", 0644, "two");
    add(&s, "d/mounted/c", 0644, "three");
    CHECK(mkdir("in", 0755) == 0 && mkdir("in/d", 0755) == 0);
    CHECK(mkdir("in/d/mounted", 0755) == 0 && stat("in/d/mounted", &st) == 0);
    mounted_inode = st.st_ino;
    write_all(&s, false);
    mounted_inode = 0;
    CHECK_EQ_U64(mount_flushes, 1);
}

/* Change the first file, write all, and return the flushes. */
static const char *update_flushes(struct source *s)
{
    put("in/d/large", "old");
    flushes[0] = '\0';
    write_all(s, true);
    check_file("in/d/large", 0644, "new");
    return flushes;
}

TEST(file_tree, one_large_new_file_is_flushed_separately)
{
    struct source s = {.flush_each_bytes = 3, .is_one_large_file = true};

    begin();
    add(&s, "large", 0644, "new");
    flushes[0] = '\0';
    write_all(&s, false);
    CHECK_STR(flushes, "* .large.firn-part in in ");
}

TEST(file_tree, every_change_of_an_update_is_flushed)
{
    struct source s = {.flush_each_bytes = 4};

    begin();
    add(&s, "d/large", 0644, "new");
    add_folder(&s, "d/e", 0755);
    write_all(&s, false);
    CHECK_STR(update_flushes(&s), "* in ");

    s.flush_each_bytes = 3;
    add(&s, "d/e/added", 0644, "x");
    CHECK_STR(update_flushes(&s),
              "* .large.firn-part d .added.firn-part e in ");

    add(&s, "d/new-folder/a", 0644, "x");
    CHECK_STR(update_flushes(&s), "* in ");

    add_link(&s, "d/link", "large");
    CHECK_STR(update_flushes(&s), "* .large.firn-part d * in ");
    CHECK_STR(update_flushes(&s), "* .large.firn-part d in ");

    s.entries[1].mode = 0500;
    CHECK_STR(update_flushes(&s), "* in ");

    s.entries[1].mode = 0755;
    s.entries[1].mtime = manifest_time_make(1000, 0);
    CHECK_STR(update_flushes(&s), "* in ");
}

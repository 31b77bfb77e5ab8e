#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/client/outfile.h"
#include "test.h"

static const char *in_dir(const char *name)
{
    static char path[2][4096];
    static int turn;

    turn = !turn;
    snprintf(path[turn], sizeof path[turn], "%s/%s", test_dir(), name);
    return path[turn];
}

static void put(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");

    CHECK(f != NULL);
    fputs(text, f);
    fclose(f);
}

static void check_content(const char *path, const char *want)
{
    size_t len;
    uint8_t *bytes = test_read_file(path, &len);

    CHECK_MEM(bytes, len, want, strlen(want));
    free(bytes);
}

static unsigned files_in_dir(void)
{
    DIR *d = opendir(test_dir());
    unsigned n = 0;
    struct dirent *de;

    while ((de = readdir(d)) != NULL)
        n += strcmp(de->d_name, ".") != 0 && strcmp(de->d_name, "..") != 0;
    closedir(d);
    return n;
}

/* Write `text` to the file, as a command does. */
static void replace(const char *path, const char *text)
{
    struct outfile f;

    CHECK_OK(outfile_open(&f, path, NULL));
    CHECK_OK(outfile_write(&f, text, strlen(text), NULL));
    CHECK_OK(outfile_commit(&f, NULL));
}

TEST(outfile, name_appears_with_the_whole_content_only)
{
    const char *path = in_dir("new");
    unsigned before = files_in_dir();
    struct outfile f;

    CHECK_OK(outfile_open(&f, path, NULL));
    CHECK_OK(outfile_write(&f, "hello ", 6, NULL));
    CHECK(access(path, F_OK) != 0);
    CHECK_OK(outfile_write(&f, "world", 5, NULL));
    CHECK_OK(outfile_commit(&f, NULL));
    check_content(path, "hello world");
    CHECK_EQ_U64(files_in_dir(), before + 1);
    unlink(path);
}

TEST(outfile, giving_up_leaves_the_old_file_and_nothing_else)
{
    const char *path = in_dir("old");
    unsigned before;
    struct outfile f;

    put(path, "old");
    before = files_in_dir();
    CHECK_OK(outfile_open(&f, path, NULL));
    CHECK_OK(outfile_write(&f, "new", 3, NULL));
    outfile_abort(&f);
    check_content(path, "old");
    CHECK_EQ_U64(files_in_dir(), before);
    unlink(path);
}

TEST(outfile, mode_is_what_the_umask_gives)
{
    const char *path = in_dir("mode");
    mode_t old = umask(027);
    struct outfile f;
    struct stat st;

    CHECK_OK(outfile_open(&f, path, NULL));
    CHECK_OK(outfile_commit(&f, NULL));
    umask(old);
    CHECK(stat(path, &st) == 0);
    CHECK_EQ_U64(st.st_mode & 0777, 0640);
    unlink(path);
}

TEST(outfile, symbolic_link_is_followed)
{
    const char *target = in_dir("target"), *link = in_dir("link");
    struct outfile f;
    struct stat st;

    put(target, "x");
    CHECK(symlink("target", link) == 0);
    CHECK_OK(outfile_open(&f, link, NULL));
    CHECK_OK(outfile_write(&f, "y", 1, NULL));
    CHECK_OK(outfile_commit(&f, NULL));
    check_content(target, "y");
    CHECK(lstat(link, &st) == 0 && S_ISLNK(st.st_mode));
    unlink(link);
    unlink(target);
}

TEST(outfile, link_to_a_file_that_is_not_there_makes_that_file)
{
    const char *target = in_dir("later"), *link = in_dir("dangling");
    struct outfile f;
    struct stat st;

    CHECK(symlink("later", link) == 0);
    replace(link, "y");
    check_content(target, "y");
    CHECK(lstat(link, &st) == 0 && S_ISLNK(st.st_mode));
    unlink(link);
    CHECK(symlink("dangling", link) == 0);
    CHECK(outfile_open(&f, link, NULL) != ERR_OK);
    unlink(link);
    unlink(target);
}

TEST(outfile, mode_of_the_old_file_stays)
{
    const char *path = in_dir("private");
    struct stat st;

    put(path, "old");
    CHECK(chmod(path, 0600) == 0);
    replace(path, "new");
    check_content(path, "new");
    CHECK(stat(path, &st) == 0);
    CHECK_EQ_U64(st.st_mode & 07777, 0600);
    CHECK(chmod(path, 0751) == 0);
    replace(path, "newer");
    CHECK(stat(path, &st) == 0);
    CHECK_EQ_U64(st.st_mode & 07777, 0751);
    unlink(path);
}

/* Only root may give files away; others find the test empty. */
TEST(outfile, owner_of_the_old_file_stays)
{
    const char *path = in_dir("owned");
    struct stat st;

    put(path, "old");
    if (chown(path, 12345, 54321) == 0) {
        replace(path, "new");
        check_content(path, "new");
        CHECK(stat(path, &st) == 0);
        CHECK_EQ_U64(st.st_uid, 12345);
        CHECK_EQ_U64(st.st_gid, 54321);
    }
    unlink(path);
}

TEST(outfile, all_names_of_a_file_get_the_new_content)
{
    const char *path = in_dir("one"), *other = in_dir("two");
    unsigned before = files_in_dir();
    struct outfile f;

    put(path, "old and long");
    CHECK(link(path, other) == 0);
    CHECK_OK(outfile_open(&f, path, NULL));
    CHECK_OK(outfile_write(&f, "new", 3, NULL));
    check_content(other, "old and long");
    CHECK_EQ_U64(files_in_dir(), before + 2);
    CHECK_OK(outfile_commit(&f, NULL));
    check_content(other, "new");
    CHECK_OK(outfile_open(&f, path, NULL));
    CHECK_OK(outfile_write(&f, "never", 5, NULL));
    outfile_abort(&f);
    check_content(other, "new");
    unlink(path);
    unlink(other);
}

/* A limit on the size of files stands for a full disk. */
TEST(outfile, without_room_the_old_file_stays_whole)
{
    const char *path = in_dir("full"), *other = in_dir("name");
    struct rlimit old, small;
    struct outfile f;
    char bytes[4096] = {0};

    put(path, "old");
    CHECK(link(path, other) == 0);
    CHECK_OK(outfile_open(&f, path, NULL));
    CHECK_OK(outfile_write(&f, bytes, sizeof bytes, NULL));
    CHECK(getrlimit(RLIMIT_FSIZE, &old) == 0);
    small = (struct rlimit){1024, old.rlim_max};
    signal(SIGXFSZ, SIG_IGN);
    CHECK(setrlimit(RLIMIT_FSIZE, &small) == 0);
    CHECK(outfile_commit(&f, NULL) != ERR_OK);
    CHECK(setrlimit(RLIMIT_FSIZE, &old) == 0);
    signal(SIGXFSZ, SIG_DFL);
    check_content(path, "old");
    unlink(path);
    unlink(other);
}

/* "-o /dev/stdout >>log" adds to the log and does not replace it. */
TEST(outfile, what_standard_output_leads_to_is_written_through_it)
{
    const char *path = in_dir("log");
    int saved = dup(STDOUT_FILENO), log;
    struct outfile f;

    put(path, "old ");
    log = open(path, O_WRONLY | O_APPEND);
    fflush(stdout);
    dup2(log, STDOUT_FILENO);
    CHECK_OK(outfile_open(&f, "/dev/stdout", NULL));
    CHECK(outfile_is_stdout(&f));
    CHECK_OK(outfile_write(&f, "new", 3, NULL));
    CHECK_OK(outfile_commit(&f, NULL));
    dup2(saved, STDOUT_FILENO);
    close(saved);
    close(log);
    check_content(path, "old new");
    unlink(path);
}

TEST(outfile, device_is_written_directly)
{
    struct outfile f;
    struct stat st;

    CHECK_OK(outfile_open(&f, "/dev/null", NULL));
    CHECK_OK(outfile_write(&f, "y", 1, NULL));
    CHECK_OK(outfile_commit(&f, NULL));
    CHECK(stat("/dev/null", &st) == 0 && S_ISCHR(st.st_mode));
}

TEST(outfile, directory_and_missing_directory_are_refused)
{
    struct errmsg em = {0};
    struct outfile f;

    CHECK_ERR(outfile_open(&f, test_dir(), &em), ERR_IO);
    CHECK(strstr(em.text, "is a directory") != NULL);
    CHECK_ERR(outfile_open(&f, in_dir("none/x"), &em), ERR_NOT_FOUND);
}

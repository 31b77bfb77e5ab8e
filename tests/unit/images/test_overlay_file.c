/* What counts as proof that the file of an overlay was deleted. */
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "images/overlay_file.h"
#include "test.h"

static char root[256];
static struct checked_file checked;
static char *const path = checked.path;
static int inotify;

static void create(const char *name)
{
    int fd = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    CHECK(fd >= 0);
    close(fd);
}

/* Create vms/web/disk below a new working directory, and describe the file as a client does. */
static void prepare(void)
{
    const char *tmp = getenv("TMPDIR");
    struct statx st;

    snprintf(root, sizeof root, "%s/overlay-XXXXXX",
             tmp != NULL ? tmp : "/tmp");
    CHECK(mkdtemp(root) != NULL && chdir(root) == 0);
    CHECK(mkdir("vms", 0700) == 0 && mkdir("vms/web", 0700) == 0);
    snprintf(path, sizeof checked.path, "%s/vms/web/disk", root);
    create(path);
    CHECK(statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) == 0);
    if ((st.stx_mask & STATX_BTIME) == 0)
        st.stx_btime = (struct statx_timestamp){0};
    inotify = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    CHECK(inotify >= 0);
    checked.file = (struct overlay_file){0};
    snprintf(checked.file.id, sizeof checked.file.id, "%llu:%lld.%09u",
             st.stx_ino, st.stx_btime.tv_sec, st.stx_btime.tv_nsec);
}

static int remove_entry(const char *name, const struct stat *st, int kind,
                        struct FTW *at)
{
    return remove(name);
}

static void clean_up(void)
{
    close(inotify);
    CHECK(chdir("/") == 0 &&
          nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0);
}

static enum overlay_presence check(void)
{
    checked.saw_deletion = false;
    overlay_files_check(inotify, &checked, 1);
    return checked.presence;
}

TEST(overlay_file, a_deletion_is_noticed_with_or_without_the_directory)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(unlink(path) == 0);
    CHECK(check() == OVERLAY_DELETED);
    CHECK(rmdir("vms/web") == 0);
    CHECK(check() == OVERLAY_DELETED);
    clean_up();
}

TEST(overlay_file, a_wrong_id_reveals_nothing_about_a_path)
{
    prepare();
    snprintf(checked.file.id, sizeof checked.file.id, "1:0.000000000");
    CHECK(check() == OVERLAY_HIDDEN);
    CHECK(unlink(path) == 0);
    CHECK(check() == OVERLAY_HIDDEN);
    clean_up();
}

/* An empty mount point and a private /tmp look like this. */
TEST(overlay_file, another_directory_at_the_path_proves_nothing)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(rename("vms", "volume") == 0 && mkdir("vms", 0700) == 0);
    CHECK(check() == OVERLAY_HIDDEN);
    CHECK(mkdir("vms/web", 0700) == 0);
    CHECK(check() == OVERLAY_HIDDEN);
    clean_up();
}

TEST(overlay_file, a_link_without_a_target_proves_nothing)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(rename("vms/web", "volume") == 0 &&
          symlink("/nowhere", "vms/web") == 0);
    CHECK(check() == OVERLAY_HIDDEN);
    clean_up();
}

TEST(overlay_file, a_renamed_directory_is_followed)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(rename("vms", "guests") == 0);
    CHECK(check() == OVERLAY_PRESENT);
    CHECK_STR(path + strlen(root), "/guests/web/disk");
    clean_up();
}

TEST(overlay_file, a_renamed_file_is_followed_and_a_replaced_file_is_present)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(rename(path, "vms/web/old") == 0);
    create(path);
    CHECK(check() == OVERLAY_PRESENT);
    CHECK_STR(strrchr(path, '/'), "/old");
    CHECK(rename("vms/web/disk", path) == 0);
    CHECK(check() == OVERLAY_PRESENT);
    clean_up();
}

TEST(overlay_file, a_moved_file_counts_as_deleted_only_after_its_last_name_is)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(rename(path, "moved") == 0 && link("moved", "linked") == 0 &&
          unlink("moved") == 0);
    CHECK(check() == OVERLAY_HIDDEN && checked.file.may_be_elsewhere);
    create(path);
    CHECK(check() == OVERLAY_PRESENT && checked.file.may_be_elsewhere);
    CHECK(unlink(path) == 0);
    CHECK(check() == OVERLAY_HIDDEN);
    CHECK(unlink("linked") == 0);
    CHECK(check() == OVERLAY_DELETED && !checked.file.may_be_elsewhere);
    clean_up();
}

TEST(overlay_file, a_file_that_vanished_while_the_node_was_off_is_not_deleted)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(inotify_rm_watch(inotify, checked.file.watch) == 0);
    checked.file.watch = 0;
    CHECK(unlink(path) == 0);
    CHECK(check() == OVERLAY_HIDDEN);
    clean_up();
}

TEST(overlay_file, a_restored_copy_is_watched_in_place_of_the_file)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    create("copy");
    CHECK(rename("copy", path) == 0);
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(rename(path, "moved") == 0);
    CHECK(check() == OVERLAY_HIDDEN);
    CHECK(unlink("moved") == 0);
    CHECK(check() == OVERLAY_DELETED);
    clean_up();
}

TEST(overlay_file, a_deletion_is_reported_once_even_if_the_path_is_used_again)
{
    prepare();
    CHECK(check() == OVERLAY_PRESENT && !checked.saw_deletion);
    CHECK(unlink(path) == 0);
    create(path);
    CHECK(check() == OVERLAY_PRESENT && checked.saw_deletion);
    CHECK(check() == OVERLAY_PRESENT && !checked.saw_deletion);
    clean_up();
}

static enum overlay_presence check_unprivileged(void)
{
    bool is_root = geteuid() == 0;

    CHECK(!is_root || seteuid(65534) == 0);
    (void)check();
    CHECK(!is_root || seteuid(0) == 0);
    return checked.presence;
}

/* An overlay that contains a token is private. */
TEST(overlay_file, the_directory_reports_the_deletion_of_an_unreadable_file)
{
    prepare();
    CHECK(chmod(".", 0711) == 0 && chmod("vms", 0711) == 0 &&
          chmod("vms/web", 0755) == 0 && chmod(path, 0) == 0);
    CHECK(check_unprivileged() == OVERLAY_PRESENT);
    CHECK(rename(path, "moved") == 0);
    create(path);
    CHECK(unlink(path) == 0);
    CHECK(check_unprivileged() == OVERLAY_HIDDEN);
    CHECK(rename("moved", "vms/web/renamed") == 0);
    CHECK(check_unprivileged() == OVERLAY_PRESENT);
    CHECK(unlink("vms/web/renamed") == 0);
    CHECK(check_unprivileged() == OVERLAY_DELETED);
    clean_up();
}

/* libvirt's directory of images has mode 0711. */
TEST(overlay_file, a_directory_that_cannot_be_listed_proves_nothing)
{
    bool is_root = geteuid() == 0;

    prepare();
    CHECK(check() == OVERLAY_PRESENT);
    CHECK(rename(path, "vms/web/renamed") == 0);
    CHECK(chmod(".", 0711) == 0 && chmod("vms", 0711) == 0 &&
          chmod("vms/web", 0311) == 0);
    CHECK(!is_root || seteuid(65534) == 0);
    CHECK(check() == OVERLAY_HIDDEN);
    CHECK(!is_root || seteuid(0) == 0);
    CHECK(chmod("vms/web", 0700) == 0);
    CHECK(check() == OVERLAY_PRESENT);
    clean_up();
}

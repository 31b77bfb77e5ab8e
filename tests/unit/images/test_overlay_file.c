/* What counts as proof that the file of an overlay was deleted. */
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "images/overlay_file.h"
#include "test.h"

static char root[256], path[OVERLAY_PATH_SIZE];
static struct overlay_file file;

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
    snprintf(path, sizeof path, "%s/vms/web/disk", root);
    create(path);
    CHECK(statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) == 0);
    if ((st.stx_mask & STATX_BTIME) == 0)
        st.stx_btime = (struct statx_timestamp){0};
    file = (struct overlay_file){0};
    snprintf(file.id, sizeof file.id, "%llu:%lld.%09u", st.stx_ino,
             st.stx_btime.tv_sec, st.stx_btime.tv_nsec);
}

static int remove_entry(const char *name, const struct stat *st, int kind,
                        struct FTW *at)
{
    return remove(name);
}

static void clean_up(void)
{
    CHECK(chdir("/") == 0 &&
          nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0);
}

static enum overlay_presence check(void)
{
    return overlay_file_check(path, &file);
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
    snprintf(file.id, sizeof file.id, "1:0.000000000");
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

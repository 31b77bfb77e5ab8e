/* The versions that clients began to download: what a node knows after a crash.
 *
 * A change without a later tick reaches the file only if it is saved at once. */
#include "server/api/begun_downloads.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/workers.h"
#include "until.h"

static const struct hash client = {{1}};

static struct loop *loop;
static struct workers *worker;
static struct begun_downloads *table;
static bool has_passed;

static void do_nothing(struct work *w)
{
}

static void note_passed(struct work *w)
{
    has_passed = true;
}

/* The only worker keeps the order of its items. The end of a save can start a second one. */
static void await_saves(void)
{
    static struct work marker = {.run = do_nothing, .done = note_passed};

    for (int i = 0; i < 2; i++) {
        has_passed = false;
        workers_submit(worker, &marker);
        RUN_UNTIL(loop, has_passed);
    }
}

/* The row that a node would load now. Its target is "" if there is none. */
static struct begun_download load_row(void)
{
    struct begun_download row = {0};
    const struct begun_download *found;
    struct begun_downloads *loaded;

    await_saves();
    CHECK_OK(begun_downloads_new(loop, worker, test_dir(), &loaded));
    found = begun_downloads_find(loaded, &client);
    if (found != NULL)
        row = *found;
    begun_downloads_free(loaded);
    return row;
}

static void check_saved(const char *target, bool is_outdated)
{
    struct begun_download row = load_row();

    CHECK_STR(row.target, target);
    CHECK_EQ_U64(row.is_outdated, is_outdated);
}

/* The first save is still in progress when this function returns. */
static void open_with_download(void)
{
    CHECK_OK(loop_new(&loop));
    CHECK_OK(workers_new(loop, 1, &worker));
    CHECK_OK(begun_downloads_new(loop, worker, test_dir(), &table));
    CHECK_OK(begun_downloads_begin(table, &client, "blobs/1"));
    begun_downloads_tick(table);
}

static void close_all(void)
{
    begun_downloads_free(table);
    workers_free(worker);
    loop_free(loop);
}

TEST(begun_downloads, a_changed_target_is_saved_at_once)
{
    open_with_download();
    check_saved("blobs/1", false);
    CHECK_OK(begun_downloads_begin(table, &client, "blobs/2"));
    check_saved("blobs/2", false);
    close_all();
}

TEST(begun_downloads, a_target_that_changes_during_a_save_is_saved_next)
{
    open_with_download();
    CHECK_OK(begun_downloads_begin(table, &client, "blobs/2"));
    check_saved("blobs/2", false);
    close_all();
}

TEST(begun_downloads, the_result_of_a_head_request_is_saved_at_once)
{
    open_with_download();
    check_saved("blobs/1", false);
    begun_downloads_inspect(table, &client, "blobs/2");
    check_saved("blobs/1", true);
    begun_downloads_inspect(table, &client, "blobs/1");
    check_saved("blobs/1", false);
    close_all();
}

TEST(begun_downloads, a_failed_save_leaves_no_old_target_and_a_stop_repeats_it)
{
    char temp[PATH_MAX];

    open_with_download();
    check_saved("blobs/1", false);
    snprintf(temp, sizeof temp, "%s/downloads.new", test_dir());
    CHECK(mkdir(temp, 0700) == 0);
    CHECK_OK(begun_downloads_begin(table, &client, "blobs/2"));
    check_saved("", false);
    CHECK(rmdir(temp) == 0);
    begun_downloads_free(table);
    table = NULL;
    check_saved("blobs/2", false);
    close_all();
}

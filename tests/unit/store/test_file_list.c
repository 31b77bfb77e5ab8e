/* The list of files on disk: entries, selections, and what keeps or releases content. */
#include "fixture.h"

#include "store/file_list/tables.h"
#include "store/list.h"
#include "store/store_int.h"

#define HOME 6
#define SIZE 1000
#define HOUR_US UINT64_C(3600000000)

static const struct node_id self = {{1}}, other = {{2}};

/* ---- calls ----------------------------------------------------------------*/

/* `call` passes got_done and `&a`. */
#define AWAIT(f, call)                                                         \
    ({                                                                         \
        struct answer a = {0};                                                 \
        call;                                                                  \
        wait_for(f, &a);                                                       \
        a.e;                                                                   \
    })

static uint64_t now_us(void)
{
    return clock_wall_ms() * 1000;
}

static void move(struct fixture *f, int64_t home, enum file_move how)
{
    CHECK_OK(
        AWAIT(f, store_files_move(f->store, home, how, &self, got_done, &a)));
}

static void open_list(struct fixture *f)
{
    fixture_open(f);
    move(f, HOME, FILE_MOVE_ALL);
}

/* Content that nothing keeps. */
static struct hash cache(struct fixture *f, uint64_t seed)
{
    uint8_t *bytes = make_bytes(SIZE, seed);
    struct hash h;

    hash_bytes(bytes, SIZE, &h);
    CHECK_OK(AWAIT(
        f, store_put_small_cached(f->store, &h, bytes, SIZE, got_done, &a)));
    free(bytes);
    await_next_ms();
    return h;
}

/* A tombstone if `h` is NULL. */
static struct file_entry make_entry(const char *name, const struct hash *h,
                                    uint64_t version)
{
    struct file_entry e = {.version = version, .writer = other};

    snprintf(e.name, sizeof e.name, "%s", name);
    if (h != NULL) {
        e.kind = FILE_PLAIN;
        e.hash = *h;
        e.size = SIZE;
    }
    return e;
}

static enum err try_put(struct fixture *f, struct file_put *w)
{
    w->home = store_files_totals(f->store).home;
    w->entry.writer = self;
    return AWAIT(f, store_files_write(f->store, w, got_done, &a));
}

static enum err try_write(struct fixture *f, const char *name,
                          const struct hash *h)
{
    return try_put(f, &(struct file_put){.entry = make_entry(name, h, 0)});
}

static struct file_entry write_file(struct fixture *f, const char *name,
                                    const struct hash *h)
{
    struct file_put w = {.entry = make_entry(name, h, 0)};

    CHECK_OK(try_put(f, &w));
    return w.entry;
}

enum merged { IGNORED, STORED, REFUSED, DISPLACING };

static enum merged merge(struct fixture *f, struct file_entry e)
{
    struct file_merge m = {.home = store_files_totals(f->store).home,
                           .self = self};
    struct buf bytes = {.max = FILE_ENTRY_MAX};
    enum merged result;

    CHECK_OK(file_entry_write(&e, &bytes));
    m.entries = (struct slice){bytes.ptr, bytes.len};
    CHECK_OK(AWAIT(f, store_files_merge(f->store, &m, got_done, &a)));
    result = m.displaced.len > 0 ? DISPLACING
             : m.stored.len > 0  ? STORED
             : m.refused > 0     ? REFUSED
                                 : IGNORED;
    buf_clear(&bytes);
    buf_clear(&m.stored);
    buf_clear(&m.displaced);
    return result;
}

static enum err keep(struct fixture *f, const struct file_entry *e)
{
    return AWAIT(f, store_files_keep(f->store, HOME, e, got_done, &a));
}

static enum err release(struct fixture *f, const struct file_entry *e)
{
    return AWAIT(f, store_files_release(f->store, HOME, e, got_done, &a));
}

/* "a -b | c": the name a, the tombstone of b, and the end c. Valid until the next call. */
static const char *select_names(struct fixture *f, struct file_selector s)
{
    static char text[200];
    struct file_selection out;
    struct file_select r = {.selectors = &s, .selections = &out, .len = 1};
    struct file_entry e;
    struct cursor c;
    int len = 0;

    file_selection_init(&out);
    CHECK_OK(AWAIT(f, store_files_select(f->store, &r, got_done, &a)));
    cursor_init(&c, out.entries.ptr, out.entries.len);
    while (file_entry_read(&c, &e))
        len += snprintf(text + len, sizeof text - (size_t)len, "%s%.20s ",
                        e.kind == FILE_DELETED ? "-" : "", e.name);
    snprintf(text + len, sizeof text - (size_t)len, "|%s%.20s",
             *out.end != '\0' ? " " : "", out.end);
    buf_clear(&out.entries);
    return text;
}

#define SELECT(f, ...) select_names(f, (struct file_selector){__VA_ARGS__})

struct step_call {
    struct answer answer; /* first: got_done() gets the struct */
    const char *sql;
    struct hash hash;
    struct row row;
    struct cached_row cached[8];
    size_t len;
    enum store_policy policy;
};

static void run_step(struct fixture *f, enum store_access access,
                     store_step_fn *step, struct step_call *call)
{
    store_step(f->store, access, step, got_done, call);
    wait_for(f, &call->answer);
    CHECK_OK(call->answer.e);
}

static enum err read_row(struct db *db, void *arg)
{
    struct step_call *call = arg;

    return row_get(db, &call->hash, &call->row);
}

static enum row_owner owner_of(struct fixture *f, const struct hash *h)
{
    struct step_call call = {.hash = *h};

    run_step(f, STORE_READ, read_row, &call);
    return call.row.owner;
}

#define CHECK_OWNER(f, h, owner) CHECK_EQ_U64(owner_of(f, h), owner)

/* ---- entries ----------------------------------------------------------------*/

TEST(entry, names_are_paths_without_empty_or_dot_segments)
{
    static const char *const good[] = {"a", "a/b", "...", ".a/b.", "\xff +"};
    static const char *const bad[] = {"",  "/a", "a/",    "a//b",
                                      ".", "..", "a/./b", "a/.."};
    uint8_t longest[FILE_NAME_MAX + 1];

    for (size_t i = 0; i < sizeof good / sizeof *good; i++)
        CHECK(file_name_fault(slice_of_string(good[i])) == NULL);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        CHECK(file_name_fault(slice_of_string(bad[i])) != NULL);
    memset(longest, 'n', sizeof longest);
    CHECK(file_name_fault((struct slice){longest, FILE_NAME_MAX}) == NULL);
    CHECK(file_name_fault((struct slice){longest, sizeof longest}) != NULL);
    CHECK(file_name_fault((struct slice){(const uint8_t *)"a\0b", 3}) != NULL);
}

static struct file_entry largest_entry(const struct hash *h)
{
    struct file_entry e = make_entry("", h, INT64_MAX / 2);

    memset(e.name, 'n', FILE_NAME_MAX);
    memset(e.file_name, 'f', MANIFEST_PART_MAX);
    e.time_ms = e.size = INT64_MAX / 2;
    e.has_mode = true;
    e.mode = 0777;
    e.mtime = manifest_time_make(-1, 999999999);
    return e;
}

TEST(entry, the_largest_one_fits_and_no_part_of_it_is_an_entry)
{
    struct file_entry e = largest_entry(&HASH_EMPTY), back;
    struct buf bytes = {.max = FILE_ENTRY_MAX};
    struct cursor c;

    CHECK(e.mtime.is_known);
    CHECK_OK(file_entry_write(&e, &bytes));
    for (size_t len = 1; len <= bytes.len; len++) {
        cursor_init(&c, bytes.ptr, len);
        CHECK(file_entry_read(&c, &back) == (len == bytes.len));
        CHECK(c.failed == (len < bytes.len));
    }
    CHECK(file_entry_compare(&e, &back) == 0);
    buf_clear(&bytes);
}

TEST(entry, one_that_members_cannot_read_is_not_written)
{
    struct fixture f;
    struct file_put w = {.entry = make_entry("a", &HASH_EMPTY, 0)};

    open_list(&f);
    snprintf(w.entry.file_name, sizeof w.entry.file_name, "../a");
    CHECK_ERR(try_put(&f, &w), ERR_INVALID);
    CHECK_STR(SELECT(&f, .limit = 9), "|");
    fixture_close(&f);
}

/* ---- selections ---------------------------------------------------------------*/

TEST(select, paths_pages_levels_and_texts)
{
    static const char *const names[] = {"a",   "a.b",   "a/b", "a/b/c",
                                        "a/d", "b/Ä/1", "c"};
    struct fixture f;

    open_list(&f);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        merge(&f, make_entry(names[i], &HASH_EMPTY, now_us()));
    merge(&f, make_entry("a/b", NULL, now_us() + 1));
    CHECK_STR(SELECT(&f, .name = "a/b/c/d"), "a -a/b a/b/c |");
    CHECK_STR(SELECT(&f, .name = "ab"), "|");
    CHECK_STR(SELECT(&f, .limit = 3), "a a.b -a/b a/b/c | a/d");
    CHECK_STR(SELECT(&f, .limit = 3, .from = "a/d"), "a/d b/Ä/1 c |");
    CHECK_STR(SELECT(&f, .limit = 9, .name = "a/"), "-a/b a/b/c a/d |");
    CHECK_STR(SELECT(&f, .limit = 9, .is_level = true),
              "a a.b -a/b a/b/c b/Ä/1 c |");
    CHECK_STR(SELECT(&f, .limit = 9, .text = "ä"), "b/Ä/1 |");
    CHECK_STR(SELECT(&f, .limit = 9, .name = "a", .text = "a"), "|");
    fixture_close(&f);
}

/* ---- merges and writes ----------------------------------------------------------*/

TEST(merge, any_order_gives_the_same_list_also_after_a_restart)
{
    const struct hash x = {{1}}, y = {{2}};
    const uint64_t t = now_us();
    struct file_entry all[] = {
        make_entry("tie", &x, t),   make_entry("tie", &y, t),
        make_entry("gone", &x, t),  make_entry("gone", NULL, t + 1),
        make_entry("new", NULL, t), make_entry("new", &y, t + 1),
        largest_entry(&x)};
    const size_t len = sizeof all / sizeof *all;
    struct file_totals first, second;
    struct fixture f;

    all[len - 1].version = t;
    open_list(&f);
    for (size_t i = 0; i < len; i++)
        merge(&f, all[i]);
    first = store_files_totals(f.store);
    move(&f, HOME, FILE_MOVE_ROWS);
    CHECK_EQ_U64(store_files_totals(f.store).names, 0);
    for (size_t i = len; i-- > 0;)
        merge(&f, all[i]);
    for (size_t i = 0; i < len; i++)
        CHECK_EQ_U64(merge(&f, all[i]), IGNORED);
    fixture_reopen(&f);
    second = store_files_totals(f.store);
    CHECK(hash_equal(&first.digest, &second.digest));
    CHECK(first.names == 3 && second.names == 3 && second.home == HOME);
    CHECK_EQ_U64(merge(&f, make_entry("tie", NULL, t + HOUR_US)), REFUSED);
    fixture_close(&f);
}

TEST(write, it_beats_what_is_stored_and_what_was_seen)
{
    const uint64_t ahead = now_us() + FILE_DRIFT_US / 2;
    const struct file_entry seen = make_entry("a", &HASH_EMPTY, ahead + 10);
    struct file_put w = {.entry = make_entry("a", NULL, 0), .seen = &seen};
    struct fixture f;

    open_list(&f);
    CHECK_ERR(try_write(&f, "a", NULL), ERR_NOT_FOUND);
    CHECK_ERR(try_write(&f, "a", &(struct hash){{1}}), ERR_NOT_FOUND);
    merge(&f, make_entry("a", &HASH_EMPTY, ahead));
    CHECK_EQ_U64(write_file(&f, "a", &HASH_EMPTY).version, ahead + 1);
    CHECK_OK(try_put(&f, &w));
    CHECK_EQ_U64(w.entry.version, ahead + 11);
    w = (struct file_put){.entry = make_entry("a", &HASH_EMPTY, ahead)};
    CHECK_ERR(try_put(&f, &w), ERR_EXISTS);
    w = (struct file_put){.home = HOME + 4,
                          .entry = make_entry("a", &HASH_EMPTY, 0)};
    CHECK_ERR(AWAIT(&f, store_files_write(f.store, &w, got_done, &a)),
              ERR_CLOSED);
    CHECK_STR(SELECT(&f, .limit = 9), "-a |");
    fixture_close(&f);
}

static void on_children(enum err e, const struct hash *missing, void *arg)
{
    got_done(e, arg);
}

static enum err try_folder(struct fixture *f, const char *name,
                           const struct hash *h)
{
    struct file_put w = {.entry = make_entry(name, h, 0)};

    w.entry.kind = FILE_FOLDER;
    return try_put(f, &w);
}

TEST(write, a_folder_needs_its_files_and_excludes_names_below_it)
{
    struct hash folder, broken, files[2] = {[1] = {{1}}};
    struct fixture f;

    open_list(&f);
    folder = cache(&f, 1);
    broken = cache(&f, 2);
    files[0] = cache(&f, 3);
    CHECK_ERR(try_folder(&f, "dir", &folder), ERR_NOT_FOUND);
    CHECK_OK(AWAIT(
        &f, store_set_children(f.store, &folder, files, 1, on_children, &a)));
    CHECK_OK(AWAIT(
        &f, store_set_children(f.store, &broken, files, 2, on_children, &a)));
    CHECK_ERR(try_folder(&f, "dir", &broken), ERR_NOT_FOUND);

    write_file(&f, "dir/a", &HASH_EMPTY);
    CHECK_ERR(try_folder(&f, "dir", &folder), ERR_CONFLICT);
    write_file(&f, "dir/a", NULL);
    CHECK_OK(try_folder(&f, "dir", &folder));
    CHECK_ERR(try_write(&f, "dir/b/c", &HASH_EMPTY), ERR_CONFLICT);
    CHECK_ERR(try_write(&f, "dir/b", NULL), ERR_CONFLICT);
    /* After a race, the name inside the folder can still be deleted. */
    merge(&f, make_entry("dir/b", &HASH_EMPTY, now_us()));
    CHECK_OK(try_write(&f, "dir/b", NULL));
    fixture_close(&f);
}

/* ---- the release of rows ----------------------------------------------------------*/

TEST(release, by_a_tombstone_but_only_of_the_last_name)
{
    struct file_entry first, second;
    struct fixture f;
    struct hash h;

    open_list(&f);
    h = cache(&f, 1);
    first = write_file(&f, "first", &h);
    second = write_file(&f, "second", &h);
    CHECK_ERR(delete_blob(&f, &h, false), ERR_CONFLICT);
    CHECK_EQ_U64(merge(&f, make_entry("first", NULL, first.version - 1)),
                 IGNORED);
    CHECK_EQ_U64(store_files_totals(f.store).rows, 2);
    merge(&f, make_entry("first", NULL, first.version + 1));
    CHECK_OWNER(&f, &h, ROW_HELD);
    merge(&f, make_entry("second", NULL, second.version + 1));
    CHECK_OWNER(&f, &h, ROW_CACHED);
    CHECK_EQ_U64(store_files_totals(f.store).rows, 0);
    fixture_close(&f);
}

TEST(release, by_the_current_version_but_not_by_its_entry)
{
    struct file_entry first, second;
    struct hash old, new;
    struct fixture f;

    open_list(&f);
    old = cache(&f, 1);
    new = cache(&f, 2);
    CHECK_OK(delete_blob(&f, &new, false));
    first = write_file(&f, "a", &old);
    second = make_entry("a", &new, first.version + 1);
    CHECK_ERR(keep(&f, &second), ERR_MISMATCH);
    merge(&f, second);
    CHECK_ERR(keep(&f, &second), ERR_NOT_FOUND);
    CHECK_OWNER(&f, &old, ROW_HELD);
    cache(&f, 2);
    CHECK_OK(keep(&f, &second));
    CHECK_ERR(keep(&f, &first), ERR_MISMATCH);
    CHECK_OWNER(&f, &old, ROW_CACHED);
    CHECK_OWNER(&f, &new, ROW_HELD);
    fixture_close(&f);
}

TEST(release, by_confirmations_but_only_of_the_current_version)
{
    struct file_entry first, second;
    struct fixture f;
    struct hash h;

    open_list(&f);
    h = cache(&f, 1);
    first = write_file(&f, "a", &h);
    second = make_entry("a", &HASH_EMPTY, first.version + 1);
    merge(&f, second);
    CHECK_ERR(release(&f, &first), ERR_MISMATCH);
    CHECK_OWNER(&f, &h, ROW_HELD);
    CHECK_OK(release(&f, &second));
    CHECK_OWNER(&f, &h, ROW_CACHED);
    CHECK_STR(SELECT(&f, .limit = 9), "a |");
    fixture_close(&f);
}

TEST(release, no_entry_of_another_node_ends_a_blob_or_a_tag)
{
    struct store_tag tag = {.name = "tagged"};
    struct fixture f;
    struct hash blob;

    open_list(&f);
    blob = add_made(&f, SIZE, 1);
    tag.hash = cache(&f, 2);
    CHECK_OK(AWAIT(&f, store_tag_hold(f.store, &tag, got_done, &a)));
    merge(&f,
          make_entry("blob", NULL, write_file(&f, "blob", &blob).version + 1));
    merge(&f, make_entry("tagged", NULL,
                         write_file(&f, "tagged", &tag.hash).version + 1));
    CHECK_OWNER(&f, &blob, ROW_ASKED);
    CHECK_OWNER(&f, &tag.hash, ROW_HELD);
    /* A write through this node moves the tag. */
    write_file(&f, "tagged", &blob);
    CHECK_OWNER(&f, &tag.hash, ROW_CACHED);
    fixture_close(&f);
}

static enum err fill_disk(struct db *db, void *arg)
{
    db->vfs.room->margin = UINT64_MAX / 2;
    return ERR_OK;
}

TEST(release, a_full_disk_takes_deletions_and_nothing_else)
{
    struct file_entry theirs;
    struct fixture f;
    struct hash x, y;

    open_list(&f);
    x = cache(&f, 1);
    y = cache(&f, 2);
    write_file(&f, "ours", &x);
    theirs = write_file(&f, "theirs", &y);
    run_step(&f, STORE_READ, fill_disk, &(struct step_call){0});
    CHECK_ERR(try_write(&f, "new", &x), ERR_NO_SPACE);
    CHECK_EQ_U64(merge(&f, make_entry("new", &x, now_us())), REFUSED);
    CHECK_EQ_U64(merge(&f, make_entry("new", NULL, now_us())), REFUSED);
    CHECK_EQ_U64(merge(&f, make_entry("theirs", NULL, theirs.version + 1)),
                 STORED);
    write_file(&f, "ours", NULL);
    CHECK_STR(SELECT(&f, .limit = 9), "-ours -theirs |");
    CHECK_EQ_U64(store_files_totals(f.store).rows, 0);
    fixture_close(&f);
}

/* ---- former versions ----------------------------------------------------------------*/

/* One row at a time, so that each position is used as a cursor. */
static enum err list_cached(struct db *db, void *arg)
{
    struct step_call *call = arg;
    enum err e;
    size_t len;

    do {
        struct cached_row *next = &call->cached[call->len];

        e = rows_cached(db, call->policy, call->len > 0 ? next - 1 : NULL,
                        INT64_MAX, next, 1, &len);
        call->len += len;
    } while (e == ERR_OK && len > 0 && call->len < 8);
    return e;
}

static void check_eviction(struct fixture *f, const struct hash *first,
                           const struct hash *second)
{
    static const enum store_policy policies[] = {STORE_LRU, STORE_LFU};

    for (size_t i = 0; i < 2; i++) {
        struct step_call call = {.policy = policies[i]};

        run_step(f, STORE_READ, list_cached, &call);
        CHECK_EQ_U64(call.len, 2);
        CHECK(hash_equal(&call.cached[0].hash, first));
        CHECK(hash_equal(&call.cached[1].hash, second));
    }
}

static enum err run_sql(struct db *db, void *arg)
{
    return db_exec(db, ((struct step_call *)arg)->sql, NULL);
}

static void pass_four_days(struct fixture *f)
{
    run_step(f, STORE_WRITE, run_sql,
             &(struct step_call){
                 .sql = "UPDATE file_former SET ended_ms = ended_ms - "
                        "4 * 86400000"});
    CHECK_OK(AWAIT(f, store_files_expire(f->store, got_done, &a)));
}

TEST(former, they_are_evicted_last_for_a_week)
{
    struct hash former, recent;
    struct fixture f;

    open_list(&f);
    former = cache(&f, 1);
    write_file(&f, "a", &former);
    write_file(&f, "a", &HASH_EMPTY);
    await_next_ms();
    recent = cache(&f, 2);
    pass_four_days(&f);
    check_eviction(&f, &recent, &former);
    pass_four_days(&f);
    check_eviction(&f, &former, &recent);
    fixture_close(&f);
}

/* ---- the whole list -------------------------------------------------------------------*/

TEST(move, a_node_that_leaves_lists_the_versions_that_it_keeps)
{
    struct file_entry row;
    struct fixture f;
    struct hash h;

    open_list(&f);
    h = cache(&f, 1);
    row = write_file(&f, "outdated", &h);
    merge(&f, make_entry("outdated", &HASH_EMPTY, row.version + 1));
    merge(&f, make_entry("elsewhere", &HASH_EMPTY, now_us()));
    merge(&f, make_entry("deleted", NULL, now_us()));
    move(&f, HOME, FILE_MOVE_ROWS);
    CHECK_STR(SELECT(&f, .limit = 9), "outdated |");
    CHECK_OK(keep(&f, &row));
    fixture_close(&f);
}

TEST(move, the_files_of_a_joining_node_replace_nothing_and_lose_nothing)
{
    static const char *const names[] = {"taken", "deleted", "equal", "own"};
    const uint64_t long_ago = now_us() - 1000 * HOUR_US;
    struct hash h[4];
    struct fixture f;

    open_list(&f);
    for (size_t i = 0; i < 4; i++) {
        h[i] = cache(&f, i);
        write_file(&f, names[i], &h[i]);
    }
    move(&f, HOME + 4, FILE_MOVE_IMPORTS);
    CHECK_EQ_U64(merge(&f, make_entry("taken", &HASH_EMPTY, long_ago)),
                 DISPLACING);
    CHECK_EQ_U64(merge(&f, make_entry("deleted", NULL, long_ago)), DISPLACING);
    CHECK_EQ_U64(merge(&f, make_entry("equal", &h[2], long_ago)), STORED);
    /* A node that joins later has a lower rank. */
    CHECK_EQ_U64(
        merge(&f, make_entry("own", &HASH_EMPTY, file_rank_of_import() - 1)),
        IGNORED);
    for (size_t i = 0; i < 4; i++)
        CHECK_OWNER(&f, &h[i], i < 2 ? ROW_ASKED : ROW_HELD);
    fixture_close(&f);
}

TEST(move, a_consumer_keeps_the_content_as_blobs)
{
    struct fixture f;
    struct hash h;

    open_list(&f);
    h = cache(&f, 1);
    write_file(&f, "dir/a", &h);
    write_file(&f, "empty", &HASH_EMPTY);
    move(&f, HOME + 1, FILE_MOVE_BLOBS);
    CHECK_STR(SELECT(&f, .limit = 9), "|");
    CHECK_OWNER(&f, &h, ROW_ASKED);
    CHECK_OK(delete_blob(&f, &h, false));
    fixture_close(&f);
}

TEST(demote, an_entry_from_the_future_loses_but_keeps_its_content)
{
    struct file_entry present;
    struct file_put ahead;
    struct fixture f;
    struct hash h;

    open_list(&f);
    h = cache(&f, 1);
    ahead =
        (struct file_put){.entry = make_entry("ahead", &h, now_us() + HOUR_US)};
    CHECK_OK(try_put(&f, &ahead));
    present = write_file(&f, "present", &HASH_EMPTY);
    CHECK_OK(AWAIT(&f, store_files_demote(f.store, got_done, &a)));
    CHECK_EQ_U64(store_files_totals(f.store).newest, present.version);
    CHECK_EQ_U64(merge(&f, make_entry("ahead", NULL, now_us() - HOUR_US)),
                 DISPLACING);
    CHECK_OWNER(&f, &h, ROW_ASKED);
    fixture_close(&f);
}

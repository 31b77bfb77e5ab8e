/* Lists and sums: they equal a scan of the tables after any history, and their cost does not grow with
 * the store. The rows are written directly, and have no content. */
#include "fixture.h"

#include <stdarg.h>
#include <unistd.h>

#include "store/cache_stats.h"
#include "store/doc_refs.h"
#include "store/named/inventory.h"
#include "store/named/named.h"
#include "store/named/predecessors.h"
#include "store/named/requests.h"
#include "store/store_int.h"
#include "store/views/changes.h"
#include "views_reference.h"

#define HASHES 24 /* so few that the changes of a history interact */

/* Replaces the flush of SQLite. The tests make thousands of commits, and none needs to be durable. */
int fdatasync(int fd)
{
    return 0;
}

/* ---- observing all connections ---------------------------------------------*/

static atomic_ullong vm_steps, builds;
static atomic_bool has_begun_search, holds_searches;

static int trace_statement(unsigned event, void *arg, void *st, void *detail)
{
    const char *text = sqlite3_sql(st);

    if (event == SQLITE_TRACE_PROFILE) {
        vm_steps +=
            (unsigned)sqlite3_stmt_status(st, SQLITE_STMTSTATUS_VM_STEP, 1);
    } else if (strstr(text, "CREATE TEMP TABLE file_list") != NULL) {
        builds++;
    } else if (strstr(text, "fits(") != NULL) {
        has_begun_search = true;
        while (holds_searches)
            sqlite3_sleep(1);
    }
    return 0;
}

static int trace_connection(sqlite3 *sql, char **error,
                            const sqlite3_api_routines *api)
{
    return sqlite3_trace_v2(sql, SQLITE_TRACE_STMT | SQLITE_TRACE_PROFILE,
                            trace_statement, NULL);
}

/* The store gathers removals with a timer, which could change the tables during a comparison. */
static void await_idle(struct fixture *f)
{
    WAIT_UNTIL(f, f->store->jobs == 0);
    fade_start(f->store);
    WAIT_UNTIL(f, f->store->jobs == 0);
}

static void open_traced(struct fixture *f)
{
    sqlite3_auto_extension((void (*)(void))trace_connection);
    builds = 0;
    fixture_open(f);
    await_idle(f);
}

static void close_traced(struct fixture *f)
{
    fixture_close(f);
    sqlite3_reset_auto_extension();
}

/* ---- requests --------------------------------------------------------------*/

struct view_result {
    struct answer answer;
    char cursor[STORE_CURSOR_SIZE];
    struct store_usage usage;
};

static void on_page(enum err e, const struct store_item *items, size_t len,
                    const char *cursor, void *arg)
{
    struct view_result *r = arg;

    got_list(e, items, len, cursor != NULL, &r->answer);
    snprintf(r->cursor, sizeof r->cursor, "%s", cursor != NULL ? cursor : "");
}

static void on_usage(enum err e, const struct store_usage *u, void *arg)
{
    struct view_result *r = arg;

    r->usage = *u;
    got_done(e, &r->answer);
}

static void on_hashes(enum err e, const struct hash *at, size_t len, void *arg)
{
    struct answer *a = arg;

    for (a->len = 0; a->len < len; a->len++)
        a->hashes[a->len] = at[a->len];
    qsort(a->hashes, len, sizeof *at, hash_order);
    got_done(e, a);
}

static void on_reasons(enum err e, const struct store_reason *at, size_t len,
                       void *arg)
{
    struct answer *a = arg;

    a->len = 0;
    for (size_t i = 0; i < len; i++)
        if (i == 0 || !hash_equal(&at[i].hash, &at[i - 1].hash))
            a->hashes[a->len++] = at[i].hash;
    qsort(a->hashes, a->len, HASH_SIZE, hash_order);
    got_done(e, a);
}

static void await_success(struct fixture *f, struct answer *a)
{
    wait_for(f, a);
    CHECK_OK(a->e);
    a->is_there = false;
}

static void run_step(struct fixture *f, store_step_fn *step, void *arg)
{
    store_step(f->store, STORE_WRITE, step, NULL, arg);
    await_idle(f);
}

#define SEARCHES 48    /* every list, key, direction and state */
#define SEARCH_LISTS 2 /* files and blobs */

static struct store_search make_search(unsigned n, struct store_totals *totals)
{
    unsigned list = n % SEARCH_LISTS, rest = n / SEARCH_LISTS;

    return (struct store_search){.is_named = list != 1,
                                 .totals = list != 1 ? totals : NULL,
                                 .is_descending = rest % 2 == 0,
                                 .sort = (enum store_sort)(rest / 2 % 4),
                                 .state = (enum store_state)(rest / 8),
                                 .limit = 5};
}

static struct hash make_hash(unsigned n)
{
    struct hash h;

    hash_bytes(&n, sizeof n, &h);
    return h;
}

/* ---- comparing with the tables ---------------------------------------------*/

static sqlite3 *open_reference(struct fixture *f)
{
    sqlite3 *sql;

    CHECK(sqlite3_open(f->store->db_file, &sql) == SQLITE_OK);
    CHECK(sqlite3_exec(sql, reference_views, NULL, NULL, NULL) == SQLITE_OK);
    return sql;
}

static sqlite3_stmt *prepare_query(sqlite3 *sql, const char *format, ...)
{
    sqlite3_stmt *st;
    char text[512];
    va_list args;

    va_start(args, format);
    sqlite3_vsnprintf(sizeof text, text, format, args);
    va_end(args);
    CHECK(sqlite3_prepare_v2(sql, text, -1, &st, NULL) == SQLITE_OK);
    return st;
}

static void check_hashes(sqlite3_stmt *st, const struct answer *a)
{
    for (size_t i = 0; i < a->len; i++) {
        CHECK(sqlite3_step(st) == SQLITE_ROW);
        CHECK_MEM(&a->hashes[i], HASH_SIZE, sqlite3_column_blob(st, 0),
                  HASH_SIZE);
    }
    if (a->more)
        return;
    CHECK(sqlite3_step(st) == SQLITE_DONE);
    sqlite3_finalize(st);
}

static void check_sums(sqlite3_stmt *st, const uint64_t *sums, int len)
{
    CHECK(sqlite3_step(st) == SQLITE_ROW);
    for (int i = 0; i < len; i++)
        CHECK_EQ_U64(sums[i], db_column_u64(st, i));
    sqlite3_finalize(st);
}

static void check_list(struct fixture *f, sqlite3 *sql, unsigned n,
                       bool has_text)
{
    static const char *const keys[] = {"hash", "name", "size", "added_ms"};
    static const char *const states[] = {"1", "complete", "NOT complete"};
    struct store_totals t = {0};
    struct store_search q = make_search(n, &t);
    const char *order = q.is_descending ? "DESC" : "ASC";
    const char *list = q.is_named ? "all_files" : "all_blobs";
    sqlite3_stmt *st = prepare_query(
        sql,
        "SELECT hash FROM %s WHERE %s AND (%d OR has_x) ORDER BY %s %s, 1 %s",
        list, states[q.state], !has_text, keys[q.sort], order, order);
    struct view_result r = {0};

    q.text = has_text ? "X" : NULL;
    do {
        store_find(f->store, &q, on_page, &r);
        await_success(f, &r.answer);
        check_hashes(st, &r.answer);
        q.cursor = r.cursor;
    } while (r.answer.more);
    if (!q.is_named)
        return;
    st = prepare_query(
        sql,
        "SELECT count(*), total(NOT single), total(ifnull(files, 1)), "
        "total(size) FROM %s WHERE %s AND (%d OR has_x)",
        list, states[q.state], !has_text);
    check_sums(st, (uint64_t[]){t.items, t.folders, t.files, t.bytes}, 4);
}

static void check_usage(struct fixture *f, sqlite3 *sql)
{
    static const char sums[] = "SELECT count(*), sum(held), sum(held - holes) "
                               "FROM usage WHERE %s = %d";
    struct view_result r = {0};
    const struct store_usage_part *p[] = {
        &r.usage.kept, &r.usage.cache, &r.usage.documents, &r.usage.collections,
        &r.usage.partial};
    struct cache_stats cache;

    store_measure_cache(f->store, got_done, &r.answer);
    await_success(f, &r.answer);
    cache = store_get_cache_stats(f->store);
    check_sums(prepare_query(sql, sums, "is_cached", 1),
               (uint64_t[]){cache.blobs, cache.bytes, cache.allocated}, 3);
    store_get_usage(f->store, on_usage, &r);
    await_success(f, &r.answer);
    for (int i = 0; i < 5; i++)
        check_sums(prepare_query(sql, sums, "category", i),
                   (uint64_t[]){p[i]->blobs, p[i]->bytes, p[i]->allocated}, 3);
}

static void check_unsummarized(struct fixture *f, sqlite3 *sql,
                               bool with_incomplete)
{
    struct answer a = {0};

    store_find_unsummarized(f->store, with_incomplete, on_hashes, &a);
    await_success(f, &a);
    check_hashes(prepare_query(sql,
                               "SELECT hash FROM unsummarized WHERE %d OR NOT "
                               "has_summary ORDER BY 1",
                               with_incomplete),
                 &a);
}

static void check_ancestors(struct fixture *f, sqlite3 *sql, struct hash h)
{
    sqlite3_stmt *st = prepare_query(
        sql, "WITH up(hash) AS (SELECT hash FROM blobs WHERE hash = ?1 "
             "UNION SELECT parent FROM up JOIN children ON child = hash) "
             "SELECT hash FROM up JOIN described USING (hash) "
             "WHERE owner IN (0, 2, 3) OR tag IS NOT NULL ORDER BY 1");
    struct answer a = {0};

    db_bind_hash(st, 1, &h);
    store_find_reasons(f->store, &h, NULL, on_reasons, &a);
    await_success(f, &a);
    check_hashes(st, &a);
}

/* ---- random histories ------------------------------------------------------*/

static _Thread_local uint64_t random_state = 1;

static unsigned pick(unsigned bound)
{
    random_state = random_state * UINT64_C(6364136223846793005) + 1;
    return (unsigned)(random_state >> 33) % bound;
}

static const char *pick_name(void)
{
    static const char *const names[] = {"a", "A", "Box", "c", "d", "X", "z"};

    return names[pick(sizeof names / sizeof *names)];
}

static enum row_owner pick_owner(void)
{
    static const enum row_owner owners[] = {ROW_ASKED,   ROW_DOCS,   ROW_DOCS,
                                            ROW_FETCHED, ROW_CACHED, ROW_CACHED,
                                            ROW_HELD};

    return owners[pick(sizeof owners / sizeof *owners)];
}

static enum err put_random_row(struct db *db, const struct hash *h,
                               const struct row *old)
{
    struct row row = {.owner = pick_owner()};

    row.state = pick(5) == 0 ? ROW_PARTIAL : ROW_COMPLETE;
    row.held_bytes = 10 + pick(8);
    row.hole_bytes = pick(10);
    row.added_ms = pick(8);
    row.size =
        row.state == ROW_PARTIAL && pick(4) == 0 ? INT64_MAX : row.held_bytes;
    return row_put(db, h, old, &row);
}

static enum err change_rows(struct db *db, void *arg)
{
    struct store_tag tag = {.hash = make_hash(pick(HASHES))};
    const char *name = pick_name();
    struct slice bytes = slice_of_string(name);
    const struct hash *h = &tag.hash;
    struct row old;

    if (row_get(db, h, &old) != ERR_OK)
        return put_random_row(db, h, NULL);
    switch (pick(10)) {
    case 0:
        return put_random_row(db, h, &old);
    case 1:
        return row_set_owner(db, h, &old, pick_owner());
    case 2: /* The children remain, as during the deletion of a large folder. */
        return row_delete(db, h, &old);
    case 3:
        return children_drop(db, h, &(bool){0});
    case 4:
        tag_copy_name(tag.name, name);
        tag.is_sequence = pick(2);
        return tag_row_set(db, &tag);
    case 5:
        return tag_row_delete(db, name, &tag, &(bool){0});
    case 6:
        return name_row_delete(db, h, name);
    default:
        return name_row_add(db, h, &bytes, pick(50));
    }
}

static enum err change_and_undo(struct db *db, void *arg)
{
    enum err e = change_rows(db, arg);

    return e == ERR_OK ? ERR_CONFLICT : e;
}

static void ignore_result(enum err e, void *arg)
{
}

/* `summary` is borrowed until the store is idle. */
static void start_random_change(struct store *s, struct store_summary *summary)
{
    struct hash h = make_hash(pick(HASHES)), files[3];
    struct store_reason reason = {.kind = REASON_NAME, .hash = h};

    switch (pick(16)) {
    case 0:
    case 1:
        for (size_t i = 0; i < 3; i++)
            files[i] = make_hash(pick(HASHES));
        store_set_children(s, &h, files, 1 + pick(3), NULL, NULL);
        break;
    case 2:
    case 3:
        *summary = (struct store_summary){.hash = h, .files = pick(8)};
        summary->bytes = pick(30);
        summary->is_single = pick(3) == 0;
        summary->is_sized = pick(4) != 0;
        summary->is_complete = pick(4) != 0;
        tag_copy_name(summary->name, pick(2) ? pick_name() : "");
        store_save_summaries(s, summary, 1, ignore_result, NULL);
        break;
    case 4:
        store_note_request(s, &h, pick(2) ? pick_name() : "");
        break;
    case 5:
        store_delete(s, &h, true, ignore_result, NULL);
        break;
    case 6:
        tag_copy_name(reason.name, pick_name());
        reason.set_ms = pick(50);
        store_take_reason(s, &reason, ignore_result, NULL);
        break;
    default:
        store_step(s, STORE_WRITE, pick(8) == 0 ? change_and_undo : change_rows,
                   NULL, NULL);
    }
}

TEST(views, equal_the_tables_after_random_changes)
{
    static struct store_summary summaries[400];
    struct fixture f;
    sqlite3 *sql;

    open_traced(&f);
    sql = open_reference(&f);
    for (unsigned round = 0; round < 400; round++) {
        /* A long round is applied in the background, while its writes continue. */
        unsigned changes = round % 100 == 99 ? 400 : 1 + pick(12);

        for (unsigned i = 0; i < changes; i++)
            start_random_change(f.store, &summaries[i]);
        await_idle(&f);
        if (round < 10) /* so that the views are built from rows */
            continue;
        check_list(&f, sql, 2 * SEARCH_LISTS * STORE_BY_NAME, false);
        if (round >= 20) /* so that this view is added to existing ones */
            check_list(&f, sql, 2 * SEARCH_LISTS * STORE_BY_NAME + 2, false);
        check_list(&f, sql, pick(SEARCHES), round % 4 == 0);
        check_usage(&f, sql);
        check_unsummarized(&f, sql, pick(2));
        check_ancestors(&f, sql, make_hash(pick(HASHES)));
    }
    CHECK_EQ_U64(builds, 1);
    sqlite3_close(sql);
    close_traced(&f);
}

static enum err overflow_log(struct db *db, void *arg)
{
    struct hash h = make_hash(0);

    while (!db->changes->is_incomplete)
        changes_note_label(db, &h);
    return row_put(db, &h, NULL, &(struct row){.state = ROW_COMPLETE});
}

TEST(views, are_rebuilt_after_an_overflow_of_the_log)
{
    struct fixture f;
    sqlite3 *sql;

    open_traced(&f);
    sql = open_reference(&f);
    for (unsigned round = 1; round <= 2; round++) {
        check_list(&f, sql, 0, false);
        check_usage(&f, sql);
        CHECK_EQ_U64(builds, round);
        if (round == 1)
            run_step(&f, overflow_log, NULL);
    }
    sqlite3_close(sql);
    close_traced(&f);
}

/* ---- cost ------------------------------------------------------------------*/

#define FILES 100

/* All sizes and times are equal, so that a cursor must also seek by its hash. */
static enum err add_files(struct db *db, void *arg)
{
    const struct row row = {.state = ROW_COMPLETE, .size = 1, .held_bytes = 1};
    unsigned first = *(unsigned *)arg * FILES;

    for (unsigned i = first; i < first + FILES; i++) {
        struct store_tag tag = {.hash = make_hash(i)};
        struct slice name;

        snprintf(tag.name, sizeof tag.name, "file %u", i);
        name = slice_of_string(tag.name);
        CHECK_OK(row_put(db, &tag.hash, NULL, &row));
        CHECK_OK(name_row_add(db, &tag.hash, &name, 1));
        CHECK_OK(tag_row_set(db, &tag));
        name = slice_of_string("every file");
        CHECK_OK(name_row_add(db, &tag.hash, &name, i + 2));
    }
    return ERR_OK;
}

/* Add FILES blobs. One of them is a further version of a folder with the first FILES blobs. */
static void add_version(struct fixture *f, unsigned version)
{
    struct store_summary summary = {.hash = make_hash(version * FILES),
                                    .files = FILES - 1,
                                    .is_complete = true};
    struct hash files[FILES];

    for (unsigned i = 0; i < FILES; i++) {
        struct hash added = make_hash(version * FILES + i);

        files[i] = make_hash(i);
        store_note_request(f->store, &added, "");
    }
    run_step(f, add_files, &version);
    store_set_children(f->store, &summary.hash, files + 1, FILES - 1, NULL,
                       NULL);
    store_save_summaries(f->store, &summary, 1, ignore_result, NULL);
    await_idle(f);
}

enum {
    COST_USAGE = SEARCHES,
    COST_SUMMARIES,
    COST_PARTIAL,
    COST_COLLECTIONS,
    COST_REASONS,
    COST_DELTA_BASE,
    COSTS
};

static void send_request(struct fixture *f, unsigned n)
{
    struct hash folder = make_hash(0);
    struct view_result r = {0};
    struct store_totals totals;
    struct store_search q;

    if (n < SEARCHES) {
        /* The second page begins at the far end of the list. */
        q = make_search(n, &totals);
        store_find(f->store, &q, on_page, &r);
        await_success(f, &r.answer);
        q.cursor = r.answer.more ? r.cursor : NULL;
        q.is_descending = !q.is_descending;
        store_find(f->store, &q, on_page, &r);
    } else if (n == COST_USAGE) {
        store_get_usage(f->store, on_usage, &r);
    } else if (n == COST_SUMMARIES) {
        store_find_unsummarized(f->store, true, on_hashes, &r.answer);
    } else if (n == COST_DELTA_BASE) {
        store_find_older_blob(f->store,
                              &(struct store_successor){.hash = make_hash(~0u)},
                              on_hashes, &r.answer);
    } else if (n == COST_REASONS) {
        store_find_reasons(f->store, &folder, NULL, on_reasons, &r.answer);
    } else {
        store_list(f->store,
                   &(struct store_query){.limit = 2,
                                         .state = STORE_PARTIAL,
                                         .collections = n == COST_COLLECTIONS},
                   got_list, &r.answer);
    }
    await_success(f, &r.answer);
}

/* This file shares a name with all others. */
static enum err touch_file(struct db *db, void *arg)
{
    struct hash h = make_hash(1);

    changes_note_label(db, &h);
    return ERR_OK;
}

/* Count the steps of SQLite for a write and the request that follows it. */
static uint64_t measure_request(struct fixture *f, unsigned n)
{
    static uint64_t seed;

    send_request(f, n);
    vm_steps = 0;
    (void)add_made(f, 8, ++seed);
    run_step(f, touch_file, NULL);
    send_request(f, n);
    return vm_steps;
}

TEST(views, cost_the_same_with_ten_times_the_data)
{
    uint64_t small[COSTS];
    unsigned version = 0;
    struct fixture f;

    open_traced(&f);
    while (version < 4)
        add_version(&f, version++);
    /* Each write updates all existing views, so they must exist in both rounds. */
    for (unsigned n = 0; n < COSTS; n++)
        send_request(&f, n);
    for (unsigned n = 0; n < COSTS; n++)
        small[n] = measure_request(&f, n);
    while (version < 40)
        add_version(&f, version++);
    for (unsigned n = 0; n < COSTS; n++) {
        uint64_t large = measure_request(&f, n);

        if (large > 2 * small[n])
            printf("    request %u: %llu steps instead of %llu\n", n,
                   (unsigned long long)large, (unsigned long long)small[n]);
        CHECK(large <= 2 * small[n]);
    }
    close_traced(&f);
}

static void do_nothing(void *arg)
{
}

TEST(scans, delay_no_other_work_and_stop_when_cancelled)
{
    static struct view_result results[4];
    atomic_bool is_cancelled = false;
    const struct store_search q = {.is_named = true,
                                   .text = "absent",
                                   .limit = 1,
                                   .is_cancelled = &is_cancelled};
    struct answer a = {0};
    struct fixture f;

    open_traced(&f);
    for (unsigned version = 0; version < 10; version++)
        add_version(&f, version);
    has_begun_search = false;
    holds_searches = true;
    for (size_t i = 0; i < 4; i++)
        store_find(f.store, &q, on_page, &results[i]);
    WAIT_UNTIL(&f, has_begun_search);

    store_work(f.store, do_nothing, got_done, &a);
    await_success(&f, &a);
    (void)add_made(&f, 100000, 1);
    send_request(&f, 0);

    is_cancelled = true;
    holds_searches = false;
    for (size_t i = 0; i < 4; i++) {
        wait_for(&f, &results[i].answer);
        CHECK_ERR(results[i].answer.e, ERR_CANCELLED);
    }
    close_traced(&f);
}

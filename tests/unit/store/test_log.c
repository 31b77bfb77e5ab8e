/* The log of the database: how much a change writes. */
#include "docs.h"

#include <sqlite3.h>

#include "store/db.h"

/* Many rows at random places: more pages than the cache holds. */
static enum err change_much(struct db *db, void *arg)
{
    (void)arg;
    return sqlite3_exec(
               db->sql,
               "CREATE TABLE much (k BLOB PRIMARY KEY, v BLOB) WITHOUT ROWID;"
               "WITH RECURSIVE n(i) AS"
               " (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100000)"
               " INSERT INTO much SELECT randomblob(16), zeroblob(200) FROM n",
               NULL, NULL, NULL) == SQLITE_OK
               ? ERR_OK
               : ERR_IO;
}

static enum err count_bytes(struct db *db, void *arg)
{
    sqlite3_stmt *st;
    int rc = sqlite3_prepare_v2(db->sql, "PRAGMA page_count", -1, &st, NULL);

    if (rc == SQLITE_OK && sqlite3_step(st) == SQLITE_ROW)
        *(uint64_t *)arg = 4096 * (uint64_t)sqlite3_column_int64(st, 0);
    sqlite3_finalize(st);
    return ERR_OK;
}

/* Of this process, so far: "wchar" bytes, "syscw" calls. */
static uint64_t count_written(const char *what)
{
    FILE *f = fopen("/proc/self/io", "r");
    char line[100];
    uint64_t n = 0;

    CHECK(f != NULL);
    while (fgets(line, sizeof line, f) != NULL)
        if (strncmp(line, what, strlen(what)) == 0)
            n = strtoull(line + strlen(what) + 1, NULL, 10);
    fclose(f);
    return n;
}

TEST(log, a_large_change_writes_each_page_once_in_long_runs)
{
    struct fixture f;
    uint64_t size = 0, written, calls;

    fixture_open(&f);
    written = count_written("wchar");
    calls = count_written("syscw");
    CHECK_OK(step(&f, STORE_WRITE, change_much, NULL));
    calls = count_written("syscw") - calls;
    written = count_written("wchar") - written;
    CHECK_OK(step(&f, STORE_READ, count_bytes, &size));
    CHECK(size > (uint64_t)24 << 20);
    CHECK(written < size + size / 4);
    CHECK(calls < size / 65536);
    fixture_close(&f);
}

static enum err shrink_cache(struct db *db, void *arg)
{
    return db_exec(db, "PRAGMA cache_size = 5000; PRAGMA cache_spill = 5000",
                   NULL);
}

static int note_text(void *out, int len, char **values, char **names)
{
    snprintf(out, 32, "%s", values[0]);
    return 0;
}

static void copy_file(const char *dir, const char *name)
{
    char path[700], bytes[65536];
    FILE *from, *to;
    size_t n;

    snprintf(path, sizeof path, "%s/%s", dir, name);
    from = fopen(path, "r");
    snprintf(path, sizeof path, "%s/%s", test_dir(), name);
    to = fopen(path, "w");
    CHECK(from != NULL && to != NULL);
    while ((n = fread(bytes, 1, sizeof bytes, from)) > 0)
        CHECK(fwrite(bytes, 1, n, to) == n);
    CHECK(fclose(from) == 0 && fclose(to) == 0);
}

/* Such a commit overwrites pages in the log, and reads them back for their checksums.
 * The copy has no index, so SQLite checks all of these, as after a crash. */
TEST(log, a_change_larger_than_the_cache_is_recovered)
{
    char path[700], text[32] = "";
    struct fixture f;
    sqlite3 *copy;

    fixture_open(&f);
    CHECK_OK(step(&f, STORE_WRITE, shrink_cache, NULL));
    CHECK_OK(step(&f, STORE_WRITE, change_much, NULL));
    copy_file(f.dir, "firn.db");
    copy_file(f.dir, "firn.db-wal");
    fixture_close(&f);
    snprintf(path, sizeof path, "%s/firn.db", test_dir());
    CHECK(sqlite3_open(path, &copy) == SQLITE_OK);
    CHECK(sqlite3_exec(
              copy,
              "SELECT (SELECT count(*) FROM much) || ' ' || integrity_check "
              "FROM pragma_integrity_check",
              note_text, text, NULL) == SQLITE_OK);
    CHECK(strcmp(text, "100000 ok") == 0);
    sqlite3_close(copy);
}

#include "store/scan.h"

#include "store/store_int.h"

#define CHECK_STEPS 10000 /* of SQLite's virtual machine: about a millisecond */

void job_scan(struct job *j, job_pool_fn *step, job_fn *next)
{
    job_in_pool(j, j->store->scanners, step, next);
}

static enum err check_interruption(const struct job *j)
{
    if (atomic_load(&j->store->is_closing))
        return ERR_CLOSED;
    return j->is_cancelled != NULL && atomic_load(j->is_cancelled)
               ? ERR_CANCELLED
               : ERR_OK;
}

static int is_interrupted(void *job)
{
    return check_interruption(job) != ERR_OK;
}

enum err scan_open(struct job *j, sqlite3 **out)
{
    enum err e = check_interruption(j);

    *out = NULL;
    if (e == ERR_OK)
        e = db_open_reader(j->store->db_file, out);
    if (e == ERR_OK)
        sqlite3_progress_handler(*out, CHECK_STEPS, is_interrupted, j);
    return e;
}

enum err scan_close(struct job *j, sqlite3 *sql, enum err e)
{
    enum err reason = check_interruption(j);

    sqlite3_close(sql);
    return e != ERR_OK && reason != ERR_OK ? reason : e;
}

enum err scan_rows(sqlite3 *sql, const char *query, bool flag,
                   scan_row_fn *on_row, void *arg)
{
    sqlite3_stmt *st = NULL;
    enum err e = ERR_OK;
    int rc = sqlite3_prepare_v2(sql, query, -1, &st, NULL);

    if (rc != SQLITE_OK)
        return ERR_IO;
    sqlite3_bind_int(st, 1, flag);
    while (e == ERR_OK && (rc = sqlite3_step(st)) == SQLITE_ROW)
        e = on_row(st, arg);
    sqlite3_finalize(st);
    return e == ERR_OK && rc != SQLITE_DONE ? ERR_IO : e;
}

enum err scan_define(sqlite3 *sql, const char *name, scan_function *fn,
                     void *arg)
{
    int rc = sqlite3_create_function(
        sql, name, 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC, arg, fn, NULL, NULL);

    return rc == SQLITE_OK ? ERR_OK : ERR_NOMEM;
}

/* Queries whose cost grows with the store. They run in a pool of their own, each on its own
 * connection, so that they delay neither writes nor hashing.
 *
 * Thread: job_scan() on the loop, the other functions in the step. */
#pragma once

#include "store/db.h"

/* Run `step` in the pool for scans, and then `next` on the loop. */
void job_scan(struct job *j, job_pool_fn *step, job_fn *next);

/* Open a connection whose statements fail once *j->is_cancelled is true, or the store is closing.
 * Call scan_close() also after an error. ERR_CANCELLED, ERR_CLOSED, ERR_IO */
ERR_RESULT enum err scan_open(struct job *j, sqlite3 **out);

/* Returns `e`, or the reason of the interruption that caused it. `sql` may be NULL. */
ERR_RESULT enum err scan_close(struct job *j, sqlite3 *sql, enum err e);

/* Pass each row of `query` to `on_row`, whose first error is returned. `flag` is the parameter ?1, if
 * the query has one. ERR_IO */
typedef enum err scan_row_fn(sqlite3_stmt *st, void *arg);
ERR_RESULT enum err scan_rows(sqlite3 *sql, const char *query, bool flag,
                              scan_row_fn *on_row, void *arg);

/* Define an SQL function of one argument, whose user data is `arg`. ERR_NOMEM */
typedef void scan_function(sqlite3_context *c, int n, sqlite3_value **v);
ERR_RESULT enum err scan_define(sqlite3 *sql, const char *name,
                                scan_function *fn, void *arg);

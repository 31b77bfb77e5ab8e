/* The reader thread: looks up blobs by a connection of its own.
 *
 * The store thread may flush a commit for 100 ms and longer, and a GET of a blob that
 * is not open must not wait for that.
 *
 *     loop            job_look: a letter to the reader thread
 *     reader thread   the step, in one state of the database
 *     loop            nothing was committed since? -> next
 *                     else the same again, at last on the store thread
 *
 * Without the second look at the commits, the result of a step could arrive behind the
 * answer of a write that it had not seen. */
#include <pthread.h>
#include <stdlib.h>

#include "base/log.h"
#include "store/db.h"
#include "store/store_int.h"

#define LOOKS_MAX 3

struct row_reader {
    struct store *store;
    struct db db; /* only `sql` and a few statements */
    struct mailbox *box;
    pthread_t thread;
};

/* Those of one state, of row_get(), row_get_content() and row_get_held(), and of store_files_select(). */
static const enum db_statement used[] = {
    DB_BEGIN_READ, DB_COMMIT,         DB_ROW_GET,         DB_CONTENT_GET,
    DB_HELD_GET,   DB_FILE_ENTRY_GET, DB_FILE_ENTRY_WALK,
};

/* All jobs that have waited share one transaction, whose locks cost more than a
 * look-up. False: the job that ends the thread was among them. */
static bool run_looks(struct row_reader *r, struct mail *m)
{
    struct db *db = &r->db;
    uint64_t seen = atomic_load(&r->store->commits_done);
    enum err e = db_done(db, db_stmt(db, DB_BEGIN_READ));

    while (m != NULL) {
        struct job *j = LIST_ENTRY(m, struct job, letter.mail);

        if (j->db == NULL)
            break;
        m = m->next;
        j->seen = seen;
        j->err = e == ERR_OK ? j->db(j, db) : e;
        /* An error may have ended the transaction. */
        if (j->err != ERR_NOT_FOUND)
            e = j->err;
        store_post(r->store, &j->letter);
    }
    /* If this fails, so does the next BEGIN: no job sees an old state. */
    (void)!db_done(db, db_stmt(db, DB_COMMIT));
    return m == NULL;
}

static void *run_reader(void *arg)
{
    struct row_reader *r = arg;

    while (run_looks(r, job_wait(r->box, &r->db)))
        continue;
    return NULL;
}

/* ---- jobs ---------------------------------------------------------------------*/

static void looked(struct job *j)
{
    struct store *s = j->store;
    bool is_sure = j->err == ERR_OK || j->err == ERR_NOT_FOUND;

    if (is_sure && atomic_load(&s->commits_done) == j->seen)
        j->then(j);
    else if (is_sure && --j->looks > 0)
        mailbox_post(s->reader->box, &j->letter.mail);
    else
        job_db_read(j, j->db, j->then);
}

void job_look(struct job *j, job_db_fn *step, job_fn *next)
{
    if (j->store->reader == NULL) {
        job_db_read(j, step, next);
        return;
    }
    j->db = step;
    j->then = next;
    j->next = looked;
    j->looks = LOOKS_MAX;
    mailbox_post(j->store->reader->box, &j->letter.mail);
}

void job_read_committed(struct job *j, job_db_fn *step, job_fn *next)
{
    if (j->store->reader == NULL) {
        job_db_read(j, step, next);
        return;
    }
    j->db = step;
    j->next = next;
    mailbox_post(j->store->reader->box, &j->letter.mail);
}

/* ---- life ---------------------------------------------------------------------*/

static void free_reader(struct row_reader *r)
{
    for (size_t i = 0; i < sizeof used / sizeof *used; i++)
        sqlite3_finalize(r->db.stmt[used[i]]);
    sqlite3_close(r->db.sql);
    mailbox_free(r->box);
    free(r);
}

static enum err open_reader(struct store *s, struct row_reader *r)
{
    enum err e = db_open_reader(s->db_file, &r->db.sql);

    r->store = s;
    /* With the default of 2 MB, the contents of a large folder evict the pages of `blobs`. */
    if (e == ERR_OK)
        e = db_exec(&r->db, "PRAGMA cache_size = -8192", NULL);
    for (size_t i = 0; i < sizeof used / sizeof *used && e == ERR_OK; i++)
        e = db_prepare(&r->db, used[i]);
    if (e == ERR_OK)
        e = mailbox_new_thread(&r->box);
    return e == ERR_OK
               ? store_start_thread(&r->thread, "firn-reader", run_reader, r)
               : e;
}

void reader_start(struct store *s)
{
    struct row_reader *r = calloc(1, sizeof *r);
    enum err e = r != NULL ? open_reader(s, r) : ERR_NOMEM;

    if (e == ERR_OK) {
        s->reader = r;
        return;
    }
    log_warn(LOG_STORE,
             "cannot open a separate database connection for reads, so "
             "reads will wait for writes: %s",
             err_text(e));
    if (r != NULL)
        free_reader(r);
}

void reader_stop(struct store *s)
{
    struct job stop = {0};

    if (s->reader == NULL)
        return;
    mailbox_post(s->reader->box, &stop.letter.mail);
    pthread_join(s->reader->thread, NULL);
    free_reader(s->reader);
    s->reader = NULL;
}

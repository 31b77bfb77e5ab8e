/* One request at a time owns the views, and takes them through these threads:
 *
 *     store thread   take the log and begin a snapshot; omitted if the views are current
 *     view thread    apply the log, build the missing views, run the step, end the snapshot
 *     loop           start the next request, and respond */
#include "store/views/views.h"

#include <assert.h>
#include <stdlib.h>

#include "base/log.h"
#include "store/store_int.h"

#define CHECK_STEPS 10000 /* of SQLite's virtual machine: about a millisecond */

struct store_views {
    struct store *store;
    struct workers *thread;
    struct db_change_log log; /* belongs to the store thread */
    struct letter wake;
    atomic_bool is_woken;
    struct list queue; /* struct view_job; the first one is running */

    /* The remaining fields belong to the running request. */
    struct view_data data;
    struct db_changes taken;
    uint64_t taken_until; /* a value of tally.changes */
    bool must_rebuild;
};

static const enum db_statement statements[] = {
    DB_BEGIN_READ, DB_COMMIT, DB_META_GET, DB_ROW_GET, DB_CHILD_LIST};
#define STATEMENTS (sizeof statements / sizeof *statements)

static struct view_job *to_view_job(struct job *j)
{
    return LIST_ENTRY(j, struct view_job, job);
}

/* ---- the connection --------------------------------------------------------*/

static int is_store_closing(void *arg)
{
    return atomic_load(&((struct store *)arg)->is_closing);
}

static enum err open_connection(struct store *s, struct view_data *v)
{
    enum err e = db_open_reader(s->db_file, &v->db.sql);

    if (e == ERR_OK)
        e = lists_prepare(v);
    for (size_t i = 0; e == ERR_OK && i < STATEMENTS; i++)
        e = db_prepare(&v->db, statements[i]);
    if (e == ERR_OK)
        sqlite3_progress_handler(v->db.sql, CHECK_STEPS, is_store_closing, s);
    return e;
}

static void discard_views(struct view_data *v)
{
    for (size_t i = 0; i < STATEMENTS; i++)
        sqlite3_finalize(v->db.stmt[statements[i]]);
    sqlite3_close(v->db.sql);
    usage_clear(&v->usage);
    *v = (struct view_data){0};
}

/* ---- on the store thread ---------------------------------------------------*/

static enum err begin_snapshot(struct job *j, struct db *db)
{
    struct store_views *views = j->store->views;
    struct view_data *v = &views->data;
    enum err e = v->db.sql == NULL ? open_connection(j->store, v) : ERR_OK;

    views->taken = changes_take(db, (v->built | to_view_job(j)->needs) != 0);
    views->taken_until = db->tally.changes;
    if (e == ERR_OK)
        e = db_done(&v->db, db_stmt(&v->db, DB_BEGIN_READ));
    /* A transaction gets its snapshot at the first read. */
    return e == ERR_OK ? db_named(db_meta_get(&v->db, "clean", &(int64_t){0}))
                       : e;
}

static void on_log_due(struct db_change_log *log)
{
    struct store_views *views = LIST_ENTRY(log, struct store_views, log);

    if (!atomic_exchange(&views->is_woken, true))
        store_post(views->store, &views->wake);
}

/* ---- on the view thread ----------------------------------------------------*/

static enum err update_views(struct view_data *v,
                             const struct db_changes *changes)
{
    enum err e = changes->is_incomplete ? ERR_LIMIT : ERR_OK;

    if (e == ERR_OK && (v->built & VIEW_USAGE))
        e = usage_update(&v->usage, &v->db, changes);
    return e == ERR_OK && changes->len > 0 ? lists_update(v, changes) : e;
}

static enum err build_views(struct view_data *v, unsigned missing)
{
    enum err e = lists_build(v, missing);

    if (e == ERR_OK && (missing & VIEW_USAGE))
        e = usage_build(&v->usage, &v->db);
    v->built |= missing;
    return e;
}

static enum err run_request(struct job *j)
{
    struct store_views *views = j->store->views;
    struct view_job *request = to_view_job(j);
    struct view_data *v = &views->data;
    enum err e = j->err; /* of begin_snapshot() */

    if (e == ERR_OK && v->built != 0) {
        e = update_views(v, &views->taken);
        views->must_rebuild = e != ERR_OK;
    }
    free(views->taken.at);
    views->taken = (struct db_changes){0};
    if (e == ERR_OK)
        e = build_views(v, request->needs & ~v->built);
    if (e == ERR_OK && request->step != NULL)
        e = request->step(j, v);
    if (e == ERR_OK && !sqlite3_get_autocommit(v->db.sql))
        e = db_done(&v->db, db_stmt(&v->db, DB_COMMIT));
    if (e == ERR_OK) {
        /* The next commit would invalidate the cached pages of firn.db anyway. */
        (void)sqlite3_db_release_memory(v->db.sql);
        return ERR_OK;
    }
    discard_views(v);
    return is_store_closing(j->store) ? ERR_CLOSED : e;
}

/* ---- on the loop -----------------------------------------------------------*/

static void start_request(struct store_views *views);

static void finish_request(struct job *j)
{
    struct store_views *views = j->store->views;

    assert(views->queue.next == &j->node);
    /* The second attempt has no view to update, so there is no third. */
    if (views->must_rebuild) {
        log_debug(LOG_STORE, "cannot update the sorted lists and sums: %s",
                  err_text(j->err));
        start_request(views);
        return;
    }
    list_remove(&j->node);
    if (!list_is_empty(&views->queue))
        start_request(views);
    to_view_job(j)->next(j);
}

static void submit_request(struct job *j)
{
    job_in_pool(j, j->store->views->thread, run_request, finish_request);
}

/* The store thread publishes the tally before it acknowledges a write. */
static bool has_new_changes(struct store *s)
{
    uint64_t committed;

    pthread_mutex_lock(&s->stats_lock);
    committed = s->tally.changes;
    pthread_mutex_unlock(&s->stats_lock);
    return committed != s->views->taken_until;
}

static void start_request(struct store_views *views)
{
    struct job *j = LIST_ENTRY(views->queue.next, struct job, node);
    unsigned needs = to_view_job(j)->needs;

    views->must_rebuild = false;
    j->err = ERR_OK;
    /* The request of on_wake() needs nothing, but must wait for the commit that has caused it. */
    if (needs == 0 || (needs & ~views->data.built) != 0 ||
        has_new_changes(views->store))
        job_db_read(j, begin_snapshot, submit_request);
    else
        submit_request(j);
}

void views_read(struct view_job *j, unsigned needs, view_step_fn *step,
                job_fn *next)
{
    struct store_views *views = j->job.store->views;
    bool is_idle = list_is_empty(&views->queue);

    assert(!list_is_linked(&j->job.node));
    j->needs = needs;
    j->step = step;
    j->next = next;
    list_push_back(&views->queue, &j->job.node);
    if (is_idle)
        start_request(views);
}

static void end_update(struct job *j)
{
    op_free(j);
}

/* Without memory, the log remains for the next request. */
static void on_wake(struct letter *l)
{
    struct store_views *views = LIST_ENTRY(l, struct store_views, wake);
    struct view_job *j = op_new(views->store, sizeof *j);

    atomic_store(&views->is_woken, false);
    if (j != NULL && j->job.err == ERR_OK)
        views_read(j, 0, NULL, end_update);
    else if (j != NULL)
        op_free(j);
}

enum err views_new(struct store *s)
{
    struct store_views *views = calloc(1, sizeof *views);

    if (views == NULL)
        return ERR_NOMEM;
    views->store = s;
    views->log.on_due = on_log_due;
    views->wake.open = on_wake;
    list_init(&views->queue);
    s->views = views;
    s->db.changes = &views->log;
    return workers_new(s->loop, 1, &views->thread);
}

void views_free(struct store *s)
{
    struct store_views *views = s->views;

    if (views == NULL)
        return;
    assert(list_is_empty(&views->queue));
    workers_free(views->thread);
    discard_views(&views->data);
    free(views->log.at);
    free(views);
    s->views = NULL;
    s->db.changes = NULL;
}

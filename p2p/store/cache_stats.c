/* The tally counts cached blobs, but it counts the files of all collections together with the
 * values of documents. A query finds the files that only cached collections need. */
#include "store/cache_stats.h"

#include "store/store_int.h"

/* Owner 1 is ROW_DOCS, and owner 3 is ROW_CACHED. */
#define CACHED_FILES                                                           \
    "SELECT count(*), sum(held), sum(held - holes) FROM blobs "                \
    "WHERE ?1 AND owner = 1 AND hash IN (SELECT child FROM blobs p "           \
    "CROSS JOIN children ON p.hash = parent WHERE p.owner = 3) "               \
    "AND hash NOT IN (SELECT child FROM children JOIN blobs p "                \
    "ON p.hash = parent WHERE p.owner <> 3)"

struct measure_op {
    struct job job;
    struct store_usage_part files;
    unsigned waits;
    store_done_fn *done;
    void *arg;
};

struct cache_stats store_get_cache_stats(struct store *s)
{
    struct cache_stats out = {.hits = atomic_load(&s->hits),
                              .misses = atomic_load(&s->misses)};
    const struct tally *t = &s->tally;

    pthread_mutex_lock(&s->stats_lock);
    if (t->cached > 0) {
        out.blobs = t->cached + s->cached_files.blobs;
        out.bytes = t->bytes_cached + s->cached_files.bytes;
        out.allocated =
            t->bytes_cached - t->holes_cached + s->cached_files.allocated;
    }
    out.evictions = s->freed_blobs;
    pthread_mutex_unlock(&s->stats_lock);
    return out;
}

void store_count_request(struct store *s, bool is_hit)
{
    atomic_fetch_add(is_hit ? &s->hits : &s->misses, 1);
}

/* Returns a number that changes when the result of the query may have changed, or 0 if nothing is
 * cached. Small changes in size are ignored, because documents cause them all the time. */
static uint64_t fingerprint_tally(struct store *s)
{
    const struct tally *t = &s->tally;
    uint64_t sum = 0;

    pthread_mutex_lock(&s->stats_lock);
    if (t->cached > 0) {
        const uint64_t parts[] = {t->cached, t->complete, t->contents,
                                  t->bytes_contents >> 20};

        for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
            sum = (sum ^ parts[i]) * UINT64_C(0x100000001b3);
    }
    pthread_mutex_unlock(&s->stats_lock);
    return sum;
}

static enum err read_sums(sqlite3_stmt *st, void *arg)
{
    *(struct store_usage_part *)arg = (struct store_usage_part){
        db_column_u64(st, 0), db_column_u64(st, 1), db_column_u64(st, 2)};
    return ERR_OK;
}

static enum err sum_files(struct job *j)
{
    struct measure_op *op = LIST_ENTRY(j, struct measure_op, job);

    return store_query_rows(j->store, CACHED_FILES, true, read_sums,
                            &op->files);
}

static void finish_measure(struct job *j)
{
    struct measure_op *op = LIST_ENTRY(j, struct measure_op, job);
    struct store *s = j->store;

    pthread_mutex_lock(&s->stats_lock);
    s->cached_files = op->files;
    pthread_mutex_unlock(&s->stats_lock);
    if (j->err != ERR_OK)
        s->measured_tally = 0;
    if (op->done != NULL)
        op->done(j->err, op->arg);
    op_free(op);
}

static void start_measure(struct job *j)
{
    struct measure_op *op = LIST_ENTRY(j, struct measure_op, job);
    uint64_t tally;

    if (store_await_rows(j, &op->waits, start_measure))
        return;
    tally = fingerprint_tally(j->store);
    if (j->err == ERR_OK && tally != 0 && tally != j->store->measured_tally) {
        j->store->measured_tally = tally;
        job_work(j, sum_files, finish_measure);
        return;
    }
    if (op->done != NULL)
        op->done(j->err, op->arg);
    op_free(op);
}

void store_measure_cache(struct store *s, store_done_fn *done, void *arg)
{
    struct measure_op *op = op_new(s, sizeof *op);

    if (op != NULL) {
        op->done = done;
        op->arg = arg;
        start_measure(&op->job);
    } else if (done != NULL) {
        done(ERR_NOMEM, arg);
    }
}

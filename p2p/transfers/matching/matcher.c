/* A request of the scheduler waits until its groups are listed:
 *
 *     request a list -> wait for the index -> match on a worker -> add the runs
 *
 * The list comes from the source of the waiting request, which holds those groups.
 * Therefore partial holders, reserves and failed sources need no rules here. One further
 * list at a time is prefetched, so that most requests and reads do not wait at all.
 *
 * The first list is a sample of all missing groups, the probe. If it shows that data has shifted
 * (match_search.h), the further lists have spans with anchors: coarse spans first, and then
 * single blocks for the spans that were not found. Sources that refuse spans, or may not send
 * them, list blocks.
 *
 * Matching yields to the fetch in three cases:
 *
 *   - The index of a large base is incomplete, and a reader waits, little is missing, or
 *     the link is about as fast as the indexing: see may_bypass_index().
 *   - The lists find nothing. Then only samples are listed until one matches.
 *   - A source does not deliver its lists. It is used without them during a backoff. */
#include "transfers/matching/matcher.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/workers.h"
#include "blobs/blobs_limits.h"
#include "blobs/block_list.h"
#include "blobs/tree_wire.h"
#include "quic/conn.h"
#include "store/blob.h"
#include "transfers/matching/match_index.h"
#include "transfers/matching/match_runs.h"
#include "transfers/matching/match_search.h"
#include "transfers/matching/shift_index.h"
#include "transfers/plan.h"
#include "transfers/transfer_int.h"
#include "transfers/tree_query.h"

#define MIB_GROUPS ((1u << 20) / TREE_GROUP)

#define BULK_LISTS 2          /* pending per source */
#define READ_LISTS 4          /* the same, including those for short reads */
#define READ_ALIGN MIB_GROUPS /* a read gets the list of its neighbours too */
#define READ_PREFETCH (4 * MIB_GROUPS) /* a longer list would delay reads */
#define READS_OVER_MS 1000
/* Prefetched hashes beyond the blocks that were requested: 8 MiB, for 4 GiB of data. */
#define PREFETCH_BLOCKS (1u << 20)

#define INDEX_FOR_READ (64 * MIB_GROUPS)   /* a short read waits for so much */
#define INDEX_FOR_BULK (4096 * MIB_GROUPS) /* any other request, on any link */
#define INDEX_PROBE_SHARE 256 /* of the indexed data, measures the link */
#define READER_WAIT_MS 5000   /* well below the timeout of a reader */

#define BARREN_BLOCKS 8192 /* listed in a row almost without a match */
#define BARREN_SAMPLE 16   /* then one group in so many is listed */

#define BUSY_PAUSE_MS 100
#define BUSY_TRIES 30
#define BACKOFF_FIRST_MS 1000
#define BACKOFF_MAX_MS 60000

/* The state of the source with the same index. */
struct list_source {
    struct tree_link link;
    struct ranges lacks; /* requested for a waiting request, and not listed */
    bool is_partial;     /* it lacked groups, so it is not used to prefetch */
    bool is_probed;
    unsigned retries; /* since its last list */
    uint64_t busy_until_ms;
    /* Requests on `failed_conn` do not wait until `failed_until_ms`. A new connection ends
     * the backoff, because the source may have restarted. Own reference, or NULL. */
    struct conn *failed_conn;
    uint64_t failed_until_ms;
    struct backoff backoff;
};

/* One list, from its request until its runs are added. */
struct list_job {
    struct list node; /* in matcher.jobs */
    struct matcher *matcher;
    size_t source;
    struct ranges asked;
    struct ranges needed;  /* the part of `asked` for which a request waits */
    struct ranges sampled; /* the groups that `asked` is a sample of, or none */
    struct list_format format;
    struct tree_query query;
    bool is_probe, is_read, has_arrived;

    /* Set by the worker. */
    enum err err;
    struct block_list list;
    uint64_t *from;
};

enum link_speed { LINK_UNKNOWN, LINK_SLOW, LINK_FAST };

struct matcher {
    struct matcher_config cfg;
    struct list_source sources[TRANSFER_MAX_SOURCES];
    struct list jobs; /* those of short reads first */
    struct timer *timer;

    struct ranges listed;   /* groups that need no further list */
    struct list_job *probe; /* among `jobs`, or NULL */
    bool is_probed;         /* no further probe is needed */
    bool is_shifted;
    struct ranges unmatched; /* groups of coarse spans that were not found */
    struct match_runs runs;
    uint64_t hashes, matches; /* blocks in all lists */
    uint64_t barren;          /* hashes since the last useful list */
    uint64_t requested;       /* blocks in all requests */
    size_t prefetch_source;
    uint64_t prefetch_group;

    struct ranges reads;
    uint64_t read_ms; /* when a short read last waited; 0: never */
    bool has_reader;
    uint64_t bypass_ms; /* when a request last bypassed the index */

    bool is_started;
    bool is_off;    /* there is no index, or no memory */
    bool has_index; /* the next two fields are valid */
    uint64_t index_groups, index_left;
    uint64_t wire_at_start;
    enum link_speed speed;

    /* These fields belong to the worker while `is_working`. */
    struct work work;
    bool is_working;
    bool is_dead; /* freed while the worker ran */
    struct ranges same;
    struct match_search *index;
    struct list_job *job; /* NULL: the work is a step of the index */
};

static uint64_t now_ms(const struct matcher *m)
{
    return loop_now_ms(m->cfg.transfers->cfg.loop);
}

static bool is_in_swarm(const struct matcher *m)
{
    return transfers_is_in_swarm(m->cfg.transfers, m->cfg.sources);
}

static uint64_t timeout_ms(const struct matcher *m)
{
    uint64_t stall_ms = m->cfg.transfers->cfg.stall_timeout_ms;

    return stall_ms < FIRST_BYTE_TIMEOUT_MS ? stall_ms : FIRST_BYTE_TIMEOUT_MS;
}

/* ---- on a worker --------------------------------------------------------*/

static enum err remove_holes(const struct blob *b, struct ranges *groups)
{
    uint64_t count = tree_groups(blob_size(b, NULL));
    enum err e = ERR_OK;

    for (uint64_t at = 0; e == ERR_OK && at < count;) {
        struct range data = block_list_next_data(b, at);

        e = ranges_remove(groups, at, data.begin);
        at = data.end;
    }
    return e;
}

/* If most of the base is unchanged, only the changed groups are indexed. A small update
 * in place then does not read the entire base. */
static void create_index(struct matcher *m)
{
    struct ranges data = {0}, changed = {0};
    enum err e = blob_held(m->cfg.base, &data);

    if (e == ERR_OK)
        e = remove_holes(m->cfg.base, &data);
    if (e == ERR_OK)
        e = plan_held(&data, NULL, &m->same, &changed);
    if (e == ERR_OK) {
        bool is_in_place = 2 * ranges_count(&changed) < ranges_count(&data);
        const struct ranges *groups = is_in_place ? &changed : &data;

        if (!ranges_is_empty(groups) &&
            match_search_new(m->cfg.base, groups, &m->index) != ERR_OK)
            m->index = NULL;
    }
    ranges_clear(&data);
    ranges_clear(&changed);
    ranges_clear(&m->same);
}

static bool is_coarse(const struct list_job *j)
{
    return j->format.span > 1;
}

static enum err read_list(struct list_job *j)
{
    const struct buf *b = &j->query.response;
    enum err e =
        block_list_read(b->ptr, b->len, j->format, &j->asked, &j->list);

    if (e != ERR_OK)
        return e;
    j->from = calloc(j->list.len + 1, sizeof *j->from);
    return j->from != NULL ? ERR_OK : ERR_NOMEM;
}

/* ERR_AGAIN: the probe needs a further index. */
static enum err match_list(struct match_search *index, struct list_job *j)
{
    enum err e = j->from == NULL ? read_list(j) : ERR_OK;

    if (e != ERR_OK)
        return e;
    if (j->is_probe)
        return match_search_probe(index, &j->list, j->from);
    match_search_find(index, &j->list, is_coarse(j), j->from);
    return ERR_OK;
}

static void run_work(struct work *w)
{
    struct matcher *m = LIST_ENTRY(w, struct matcher, work);

    if (m->index == NULL)
        create_index(m);
    else if (m->job == NULL)
        match_search_step(m->index);
    else
        m->job->err = match_list(m->index, m->job);
}

/* The index is completed before the first list is matched. Only reads overtake the probe. */
static void submit_work(struct matcher *m)
{
    if (m->is_working || m->is_off)
        return;
    if (m->has_index && m->index_left == 0) {
        LIST_FOREACH (it, tmp, &m->jobs) {
            struct list_job *j = LIST_ENTRY(it, struct list_job, node);

            if (m->job == NULL && j->has_arrived &&
                (m->probe == NULL || j->is_probe || j->is_read))
                m->job = j;
        }
        if (m->job == NULL)
            return;
    }
    m->is_working = true;
    m->cfg.transfers->works++;
    workers_submit(m->cfg.transfers->cfg.workers, &m->work);
}

/* ---- sources ------------------------------------------------------------*/

static void prefetch_list(struct matcher *m);

static void report_progress(struct matcher *m)
{
    m->cfg.progress(m->cfg.arg);
    prefetch_list(m);
    submit_work(m);
}

static void on_timer(struct timer *t, void *arg)
{
    report_progress(arg);
}

/* A busy source gets time, and a lost connection is dialled once more. In both cases the
 * requests keep waiting. */
static void fail_source(struct matcher *m, size_t source, enum err e)
{
    const struct source *of = m->cfg.sources->at[source];
    struct list_source *s = &m->sources[source];
    char id[NODE_ID_SHORT_SIZE];

    node_id_short(&of->node.id, id);
    log_debug(LOG_BLOBS, "block list from peer %s: %s", id, err_text(e));
    /* A dial would return the same dead connection. */
    if (e == ERR_TIMEOUT && s->link.conn != NULL &&
        conn_heard_ms(s->link.conn) + timeout_ms(m) / 2 < clock_mono_ms())
        conn_close(s->link.conn, 0, "");
    if (e != ERR_LIMIT)
        tree_link_close(&s->link);
    timer_start(m->timer, e == ERR_LIMIT ? BUSY_PAUSE_MS : 0);
    if (e == ERR_LIMIT && s->retries++ < BUSY_TRIES) {
        s->busy_until_ms = now_ms(m) + BUSY_PAUSE_MS;
    } else if (e != ERR_CLOSED || s->retries++ >= READ_LISTS) {
        conn_unref(s->failed_conn);
        s->failed_conn = of->conn != NULL ? conn_ref(of->conn) : NULL;
        s->failed_until_ms = now_ms(m) + backoff_fail(&s->backoff, rng_u64());
    }
}

static bool has_failed(const struct matcher *m, size_t source)
{
    const struct list_source *s = &m->sources[source];

    return now_ms(m) < s->failed_until_ms &&
           s->failed_conn == m->cfg.sources->at[source]->conn;
}

static void on_dialled(struct tree_link *l, void *arg)
{
    struct matcher *m = arg;
    const struct list_source *s = LIST_ENTRY(l, struct list_source, link);

    if (l->conn == NULL)
        fail_source(m, (size_t)(s - m->sources), ERR_UNREACHABLE);
    report_progress(m);
}

/* May a list be requested now? If not, report_progress() runs later. */
static bool connect_source(struct matcher *m, size_t source)
{
    struct list_source *s = &m->sources[source];

    if (now_ms(m) < s->busy_until_ms) {
        if (!timer_is_active(m->timer))
            timer_start(m->timer, BUSY_PAUSE_MS);
        return false;
    }
    if (s->link.conn == NULL && s->link.dial == NULL &&
        tree_link_open(&s->link, m->cfg.transfers, m->cfg.sources->at[source],
                       on_dialled, m) != ERR_OK)
        fail_source(m, source, ERR_UNREACHABLE);
    return s->link.conn != NULL;
}

/* ---- requesting lists ---------------------------------------------------*/

static void free_job(struct list_job *j)
{
    if (j->is_probe)
        j->matcher->probe = NULL;
    list_remove(&j->node);
    tree_query_clear(&j->query);
    ranges_clear(&j->asked);
    ranges_clear(&j->needed);
    ranges_clear(&j->sampled);
    block_list_clear(&j->list);
    free(j->from);
    free(j);
}

static void on_response(struct tree_query *q, enum err e)
{
    struct list_job *j = LIST_ENTRY(q, struct list_job, query);

    j->has_arrived = e == ERR_OK;
    if (j->has_arrived) {
        submit_work(j->matcher);
        return;
    }
    fail_source(j->matcher, j->source, e);
    free_job(j);
}

static bool is_barren(const struct matcher *m)
{
    return m->barren >= BARREN_BLOCKS && m->matches * BARREN_SAMPLE < m->hashes;
}

/* Remove the groups whose lists are pending at `source`, and count those lists. */
static enum err remove_pending(const struct matcher *m, size_t source,
                               struct ranges *groups, size_t *count)
{
    enum err e = ERR_OK;

    *count = 0;
    LIST_FOREACH (it, tmp, &m->jobs) {
        const struct list_job *j = LIST_ENTRY(it, struct list_job, node);

        if (j->source != source || j->is_probe)
            continue;
        ++*count;
        if (e == ERR_OK)
            e = ranges_subtract(groups, &j->asked);
    }
    return e;
}

/* Keep as much of the beginning of `groups` as fits into one request. */
static void limit_groups(struct ranges *groups, uint64_t max)
{
    size_t len = 0;

    for (; len < groups->len && len < LIST_MAX_RANGES && max > 0; len++) {
        struct range *r = &groups->at[len];

        if (r->end - r->begin > max)
            r->end = r->begin + max;
        max -= r->end - r->begin;
    }
    groups->len = len;
}

/* The job takes the first place in the queue, or the last. */
static struct list_job *new_job(struct matcher *m, size_t source, bool is_first)
{
    struct transfers *ts = m->cfg.transfers;
    struct list_job *j = calloc(1, sizeof *j);

    if (j == NULL)
        return NULL;
    j->matcher = m;
    j->source = source;
    j->query = (struct tree_query){.transfers = ts,
                                   .sources = m->cfg.sources,
                                   .timeout_ms = timeout_ms(m),
                                   .done = on_response};
    list_insert_before(is_first ? m->jobs.next : &m->jobs, &j->node);
    return j;
}

/* `e` is the result of preparing the job. After any error the job is freed. */
static enum err send_job(struct list_job *j, enum err e)
{
    struct matcher *m = j->matcher;
    struct tree_request r = {.kind = j->format.span > 0 ? TREE_REQUEST_SPANS
                                                        : TREE_REQUEST_BLOCKS,
                             .hash = m->cfg.hash,
                             .format = j->format,
                             .groups_len = j->asked.len};

    for (size_t i = 0; e == ERR_OK && i < j->asked.len; i++)
        r.groups[i] = j->asked.at[i];
    if (e == ERR_OK)
        e = tree_query_start(&j->query, m->sources[j->source].link.conn, &r);
    if (e != ERR_OK) {
        fail_source(m, j->source, e);
        free_job(j);
    }
    return e;
}

static struct list_format span_format(const struct matcher *m, unsigned span)
{
    return (struct list_format){span, shift_index_bits(m->cfg.base)};
}

static bool may_list_spans(const struct matcher *m, size_t source)
{
    const struct transfers_peers *p = &m->cfg.transfers->peers;

    return !m->cfg.is_base_private || p->may_see == NULL ||
           p->may_see(&m->cfg.sources->at[source]->node.id,
                      blob_hash(m->cfg.base), p->arg) == ERR_OK;
}

/* The source must be connected. Without a probe, only aligned blocks are found. */
static void request_probe(struct matcher *m, size_t source)
{
    struct list_source *s = &m->sources[source];
    struct list_job *j;
    enum err e;

    if (m->is_probed || m->probe != NULL || s->is_probed ||
        ranges_count(m->cfg.missing) == UINT64_MAX)
        return;
    if (!may_list_spans(m, source)) {
        s->is_probed = true;
        return;
    }
    j = m->probe = new_job(m, source, true);
    if (j == NULL)
        return;
    j->is_probe = true;
    j->format = span_format(m, 1);
    e = match_search_sample(m->cfg.missing, &j->asked);
    if (e == ERR_OK && ranges_is_empty(&j->asked))
        free_job(j);
    else
        (void)send_job(j, e);
}

/* If some of the job's groups need a list of single blocks, the job is reduced to these. A read
 * does not wait for two lists. */
static enum err choose_format(struct list_job *j)
{
    static const struct ranges none;
    const struct matcher *m = j->matcher;
    struct ranges fine = {0};
    enum err e;

    if (!m->is_shifted || !may_list_spans(m, j->source))
        return ERR_OK;
    j->format = span_format(m, 1);
    if (j->is_read)
        return ERR_OK;
    e = plan_held(&j->asked, &m->unmatched, &none, &fine);
    if (e == ERR_OK && !ranges_is_empty(&fine))
        e = ranges_copy(&j->asked, &fine);
    else
        j->format.span = SPAN_MAX_BLOCKS;
    ranges_clear(&fine);
    return e;
}

/* Request the list of the first `groups`, for which a request waits. */
static enum err request_list(struct matcher *m, size_t source,
                             const struct ranges *groups, bool is_read)
{
    struct list_job *j = new_job(m, source, is_read);
    enum err e = ERR_OK;

    if (j == NULL) {
        fail_source(m, source, ERR_NOMEM);
        return ERR_NOMEM;
    }
    j->is_read = is_read;
    for (size_t i = 0; e == ERR_OK && i < groups->len; i++) {
        uint64_t align = is_read ? READ_ALIGN : 1;

        e = ranges_add(&j->asked, groups->at[i].begin / align * align,
                       (groups->at[i].end + align - 1) / align * align);
    }
    if (e == ERR_OK)
        e = plan_held(&j->asked, m->cfg.missing, &m->listed, &j->needed);
    if (e == ERR_OK)
        e = ranges_copy(&j->asked, &j->needed);
    if (e == ERR_OK)
        e = choose_format(j);
    limit_groups(&j->asked, LIST_MAX_GROUPS);
    if (e == ERR_OK)
        e = plan_held(&j->asked, groups, &m->listed, &j->needed);
    return send_job(j, e);
}

/* The sample is the end of the groups. If matching data begins within them, the sample
 * therefore finds it. */
static enum err take_sample(struct list_job *j)
{
    enum err e = ranges_copy(&j->sampled, &j->asked);

    if (e != ERR_OK)
        return e;
    return plan_tail(&j->sampled, ranges_count(&j->sampled) / BARREN_SAMPLE + 1,
                     &j->asked);
}

/* In a swarm, each source lists its own pieces, so only samples are prefetched. */
static bool may_prefetch(const struct matcher *m)
{
    return !m->is_off && m->has_index && m->index_left == 0 &&
           list_is_empty(&m->jobs) && (is_barren(m) || !is_in_swarm(m)) &&
           !m->sources[m->prefetch_source].is_partial &&
           !has_failed(m, m->prefetch_source) &&
           m->hashes < m->requested + PREFETCH_BLOCKS &&
           m->runs.len < MATCH_RUNS_MAX / 2;
}

/* The scheduler usually continues after its last request, so the lists do too. */
static void prefetch_list(struct matcher *m)
{
    bool has_reads = m->read_ms != 0 && now_ms(m) - m->read_ms < READS_OVER_MS;
    struct ranges groups = {0};
    struct list_job *j = NULL;
    enum err e = ERR_OK;

    if (may_prefetch(m) && m->sources[m->prefetch_source].link.conn != NULL)
        request_probe(m, m->prefetch_source);
    if (may_prefetch(m) &&
        plan_held(m->cfg.missing, NULL, &m->listed, &groups) == ERR_OK &&
        !ranges_is_empty(&groups) && connect_source(m, m->prefetch_source))
        j = new_job(m, m->prefetch_source, false);
    if (j == NULL) {
        ranges_clear(&groups);
        return;
    }
    j->asked = groups;
    if (ranges_has_any(&j->asked, m->prefetch_group, UINT64_MAX))
        e = ranges_clip(&j->asked, m->prefetch_group, UINT64_MAX);
    if (e == ERR_OK)
        e = choose_format(j);
    limit_groups(&j->asked, has_reads ? READ_PREFETCH : LIST_MAX_GROUPS);
    (void)send_job(j, e == ERR_OK && is_barren(m) ? take_sample(j) : e);
}

/* ---- results ------------------------------------------------------------*/

/* Coarse spans that were not found count when their blocks are listed. */
static void count_matches(struct matcher *m, const struct list_job *j)
{
    size_t found = 0, listed;

    for (size_t i = 0; i < j->list.len; i++)
        found += j->from[i] != MATCH_NONE ? j->list.at[i].blocks : 0;
    listed = is_coarse(j) ? found : j->list.len;
    m->hashes += listed;
    m->matches += found;
    m->barren = found > listed / 64 ? 0 : m->barren + listed;
}

/* Remove the groups of coarse spans that were not found from `done`, and note them. */
static enum err defer_unmatched(struct matcher *m, const struct list_job *j,
                                struct ranges *done)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && is_coarse(j) && i < j->list.len; i++) {
        const struct block_hash *h = &j->list.at[i];

        if (j->from[i] == MATCH_NONE)
            e = ranges_add(&m->unmatched, h->block / GROUP_BLOCKS,
                           (h->block + h->blocks - 1) / GROUP_BLOCKS + 1);
    }
    return e == ERR_OK && is_coarse(j) ? ranges_subtract(done, &m->unmatched)
                                       : e;
}

/* `fresh`: the groups of the list that were not listed before. If the table of runs stays
 * full, their blocks are fetched. */
static enum err add_runs(struct matcher *m, const struct list_job *j,
                         const struct ranges *fresh)
{
    enum err e = match_runs_add(&m->runs, &j->list, j->from, fresh);

    if (e == ERR_LIMIT) {
        match_runs_keep(&m->runs, m->cfg.missing);
        e = match_runs_add(&m->runs, &j->list, j->from, fresh);
    }
    return e == ERR_LIMIT ? ERR_OK : e;
}

static enum err take_list(struct matcher *m, struct list_job *j)
{
    const struct ranges *got = &j->list.groups;
    struct list_source *s = &m->sources[j->source];
    struct ranges fresh = {0};
    enum err e = plan_held(&j->asked, got, &m->listed, &fresh);

    count_matches(m, j);
    if (e == ERR_OK)
        e = defer_unmatched(m, j, &fresh);
    if (e == ERR_OK)
        e = add_runs(m, j, &fresh);
    if (e == ERR_OK)
        e = ranges_add_all(&m->listed, &fresh);
    ranges_clear(&fresh);
    /* The last range includes the zeros after the requested groups. */
    if (e == ERR_OK && got->len > 0)
        e = ranges_add(&m->listed,
                       max_u64(got->at[got->len - 1].begin,
                               j->asked.at[j->asked.len - 1].end),
                       got->at[got->len - 1].end);
    if (e == ERR_OK)
        e = ranges_subtract(&j->asked, got);
    if (e == ERR_OK && ranges_is_empty(&j->asked) && is_barren(m))
        e = ranges_add_all(&m->listed, &j->sampled);
    if (e == ERR_OK)
        e = ranges_subtract(&j->needed, got);
    s->is_partial |= !ranges_is_empty(&j->asked);
    s->retries = 0;
    backoff_reset(&s->backoff);
    return e == ERR_OK ? ranges_add_all(&s->lacks, &j->needed) : e;
}

/* The sample of a partial holder can be too small to show that nothing has shifted. Lists
 * without anchors are of little use for shifted data, so they are requested again. */
static void take_probe(struct matcher *m, const struct list_job *probe)
{
    m->sources[probe->source].is_probed = true;
    m->is_shifted = match_search_is_shifted(m->index);
    m->is_probed = m->is_shifted || 2 * ranges_count(&probe->list.groups) >=
                                        ranges_count(&probe->asked);
    /* Lists cost a swarm one more connection for each source, so it gives them up sooner. */
    if (m->is_probed && is_in_swarm(m)) {
        count_matches(m, probe);
        m->barren = m->matches == 0 ? BARREN_BLOCKS : 0;
    }
    LIST_FOREACH (it, tmp, &m->jobs) {
        struct list_job *j = LIST_ENTRY(it, struct list_job, node);

        if (m->is_shifted && !j->is_probe)
            free_job(j);
    }
}

static void finish_job(struct matcher *m, struct list_job *j)
{
    if (j->err != ERR_OK)
        fail_source(m, j->source, j->err);
    else if (j->is_probe)
        take_probe(m, j);
    else if (take_list(m, j) != ERR_OK)
        m->is_off = true;
    free_job(j);
}

static void free_memory(struct matcher *m)
{
    LIST_FOREACH (it, tmp, &m->jobs)
        free_job(LIST_ENTRY(it, struct list_job, node));
    match_search_free(m->index);
    match_runs_clear(&m->runs);
    ranges_clear(&m->listed);
    ranges_clear(&m->unmatched);
    ranges_clear(&m->reads);
    ranges_clear(&m->same);
    blob_unref(m->cfg.base);
    free(m);
}

static void on_worked(struct work *w)
{
    struct matcher *m = LIST_ENTRY(w, struct matcher, work);
    struct list_job *j = m->job;

    m->cfg.transfers->works--;
    m->is_working = false;
    m->job = NULL;
    if (m->is_dead) {
        free_memory(m);
        return;
    }
    if (m->index == NULL) {
        m->is_off = true;
    } else {
        m->index_left = match_search_left(m->index);
        if (!m->has_index)
            m->index_groups = m->index_left;
        m->has_index = true;
    }
    if (j != NULL && j->err != ERR_AGAIN)
        finish_job(m, j);
    report_progress(m);
}

/* ---- requests of the scheduler ------------------------------------------*/

/* Requests bypass the index of a large base until enough has arrived to compare the link
 * with the indexing. On a fast link they continue to do so. */
static void measure_link(struct matcher *m)
{
    uint64_t received =
        (m->cfg.sources->tally.wire - m->wire_at_start) / TREE_GROUP;

    if (m->speed == LINK_UNKNOWN &&
        received >= m->index_groups / INDEX_PROBE_SHARE)
        m->speed = 2 * received >= m->index_groups - m->index_left ? LINK_FAST
                                                                   : LINK_SLOW;
}

static bool may_bypass_index(struct matcher *m, bool is_read)
{
    if (!m->has_index || m->index_left == 0)
        return false;
    if (m->index_left > INDEX_FOR_READ &&
        (is_read ||
         ranges_count(m->cfg.missing) < m->index_left / INDEX_PROBE_SHARE))
        return true;
    if (m->has_reader && now_ms(m) - m->bypass_ms >= READER_WAIT_MS) {
        m->bypass_ms = now_ms(m);
        return true;
    }
    measure_link(m);
    return m->index_groups > INDEX_FOR_BULK && m->speed != LINK_SLOW;
}

static bool is_for_read(const struct matcher *m, const struct ranges *groups)
{
    for (size_t i = 0; i < m->reads.len; i++)
        if (ranges_has_any(groups, m->reads.at[i].begin, m->reads.at[i].end))
            return true;
    return false;
}

/* Request the lists of `groups`, which is changed, as far as the source has capacity. */
static void request_lists(struct matcher *m, size_t source,
                          struct ranges *groups, bool is_read)
{
    size_t pending = 0;
    enum err e;

    if (connect_source(m, source))
        request_probe(m, source);
    do {
        e = remove_pending(m, source, groups, &pending);
        if (e != ERR_OK)
            fail_source(m, source, e);
    } while (e == ERR_OK && !ranges_is_empty(groups) &&
             pending < (is_read ? READ_LISTS : BULK_LISTS) &&
             !has_failed(m, source) && connect_source(m, source) &&
             request_list(m, source, groups, is_read) == ERR_OK);
}

static bool must_wait(struct matcher *m, size_t source,
                      const struct ranges *groups)
{
    bool is_read = is_for_read(m, groups), is_waiting;
    struct ranges unlisted = {0};

    if (m->is_off || has_failed(m, source) || is_barren(m))
        return false;
    is_waiting =
        plan_held(groups, m->cfg.missing, &m->listed, &unlisted) == ERR_OK &&
        ranges_subtract(&unlisted, &m->sources[source].lacks) == ERR_OK &&
        !ranges_is_empty(&unlisted) && !may_bypass_index(m, is_read);
    if (is_waiting)
        request_lists(m, source, &unlisted, is_read);
    ranges_clear(&unlisted);
    return is_waiting;
}

bool matcher_is_ready(struct matcher *m, size_t source,
                      const struct ranges *groups)
{
    struct list_source *s = &m->sources[source];

    if (!m->is_started) {
        m->is_started = true;
        m->wire_at_start = m->cfg.sources->tally.wire;
        m->bypass_ms = now_ms(m);
        m->prefetch_source = source;
        submit_work(m);
    }
    if (must_wait(m, source, groups))
        return false;
    /* A partial holder may have these groups when it is asked for them again. */
    m->is_off |= ranges_subtract(&s->lacks, groups) != ERR_OK;
    m->requested += ranges_count(groups) * GROUP_BLOCKS;
    if (!s->is_partial && !has_failed(m, source))
        m->prefetch_source = source;
    if (!ranges_is_empty(groups))
        m->prefetch_group = groups->at[groups->len - 1].end;
    prefetch_list(m);
    return true;
}

void matcher_omit(struct matcher *m, const struct ranges *groups,
                  struct omission *out)
{
    match_runs_omit(&m->runs, m->cfg.base, groups, out);
}

void matcher_set_reads(struct matcher *m, const struct ranges *reads,
                       bool has_reader)
{
    m->has_reader = has_reader;
    if (ranges_copy(&m->reads, reads) != ERR_OK || ranges_is_empty(reads))
        return;
    m->read_ms = now_ms(m);
    /* A request that already waits may cover the read. */
    if (m->is_started && m->index_left > 0)
        timer_start(m->timer, 0);
}

/* ---- life ---------------------------------------------------------------*/

enum err matcher_new(const struct matcher_config *cfg, struct matcher **out)
{
    struct matcher *m = calloc(1, sizeof *m);
    enum err e;

    if (m == NULL)
        return ERR_NOMEM;
    m->cfg = *cfg;
    m->cfg.base = blob_ref(cfg->base);
    m->cfg.same = NULL;
    m->work = (struct work){.run = run_work, .done = on_worked};
    list_init(&m->jobs);
    for (size_t i = 0; i < TRANSFER_MAX_SOURCES; i++)
        backoff_init(&m->sources[i].backoff, BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
    e = ranges_copy(&m->same, cfg->same);
    if (e == ERR_OK)
        e = timer_new(cfg->transfers->cfg.loop, on_timer, m, &m->timer);
    if (e != ERR_OK) {
        free_memory(m);
        return e;
    }
    *out = m;
    return ERR_OK;
}

void matcher_free(struct matcher *m)
{
    if (m == NULL)
        return;
    LIST_FOREACH (it, tmp, &m->jobs)
        tree_query_stop(&LIST_ENTRY(it, struct list_job, node)->query);
    for (size_t i = 0; i < TRANSFER_MAX_SOURCES; i++) {
        tree_link_close(&m->sources[i].link);
        conn_unref(m->sources[i].failed_conn);
        ranges_clear(&m->sources[i].lacks);
    }
    timer_free(m->timer);
    m->is_dead = true;
    if (!m->is_working)
        free_memory(m);
}

/* GET /cache: the cache of this node and of each member, and their sum.
 *
 * The figures of the other members come from their link records, so no member is queried. */
#include <stdlib.h>

#include "base/minmax.h"
#include "server/api/routes.h"
#include "server/findings/member_status.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/cache_stats.h"
#include "store/store.h"

struct cache_job {
    struct http_job job;
    /* ---- */
    enum store_policy policy;
    struct member_report *members; /* this node is the first */
    size_t len;
};

/* ---- on the loop --------------------------------------------------------*/

static void on_measured(enum err e, void *arg)
{
    struct cache_job *get = arg;

    if (e == ERR_OK && job_is_open(&get->job)) {
        get->policy = store_get_policy(get->job.node->store);
        e = member_describe_all(get->job.daemon, &get->members, &get->len);
    }
    job_finish(&get->job, e);
}

static void cache_run(void *arg)
{
    struct cache_job *get = arg;

    store_measure_cache(get->job.node->store, on_measured, get);
}

static void cache_release(void *arg)
{
    free(((struct cache_job *)arg)->members);
}

/* ---- http ---------------------------------------------------------------*/

static json_t *json_stats(const struct cache_stats *s)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "blobs",
                     json_u64(s->blobs), "bytes", json_u64(s->bytes),
                     "allocated", json_u64(s->allocated), "hits",
                     json_u64(s->hits), "misses", json_u64(s->misses),
                     "evictions", json_u64(s->evictions));
}

/* The last figures of an offline member are left out, because its counters restart with it. */
static bool is_reporting(const struct member_report *m)
{
    return m->state != MEMBER_OFFLINE && m->host.has_cache;
}

static json_t *json_member_cache(const struct member_report *m)
{
    bool reports = is_reporting(m);

    return json_pack("{s:o, s:s, s:b, s:s, s:o, s:o}", "id",
                     json_node_id(&m->host.id), "name", m->host.name, "self",
                     (int)m->host.is_self, "state", member_state_name(m->state),
                     "reported_at", json_time(reports ? m->host.cache_ms : 0),
                     "cache",
                     reports ? json_stats(&m->host.cache) : json_null());
}

/* A member can claim any number, so the sum saturates. */
static void add_figure(uint64_t *sum, uint64_t n)
{
    *sum += min_u64(n, UINT64_MAX - *sum);
}

static json_t *json_cluster_cache(const struct cache_job *get)
{
    struct cache_stats sum = {0};
    uint64_t reporting = 0;

    for (size_t i = 0; i < get->len; i++) {
        const struct cache_stats *s = &get->members[i].host.cache;

        if (!is_reporting(&get->members[i]))
            continue;
        reporting++;
        add_figure(&sum.blobs, s->blobs);
        add_figure(&sum.bytes, s->bytes);
        add_figure(&sum.allocated, s->allocated);
        add_figure(&sum.hits, s->hits);
        add_figure(&sum.misses, s->misses);
        add_figure(&sum.evictions, s->evictions);
    }
    return json_merge(json_stats(&sum),
                      json_pack("{s:o, s:o}", "reporting", json_u64(reporting),
                                "not_reporting",
                                json_u64(get->len - reporting)));
}

static void reply_cache(struct call *c)
{
    static const char *const policies[] = {
        [STORE_LRU] = "lru", [STORE_LFU] = "lfu", [STORE_FIFO] = "fifo"};
    const struct cache_job *get = c->job;
    json_t *nodes = json_list(get->members, get->len, json_member_cache);

    reply_json(c, 200,
               json_merge(json_stats(&get->members[0].host.cache),
                          json_pack("{s:s, s:o, s:o}", "policy",
                                    policies[get->policy], "cluster",
                                    json_cluster_cache(get), "nodes", nodes)));
}

void handle_cache(struct call *c)
{
    if (call_job(c, sizeof(struct cache_job), cache_run, cache_release) != NULL)
        call_run(c, SUBJECT_NODE, reply_cache);
}

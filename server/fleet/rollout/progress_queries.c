#include "server/fleet/rollout/progress_queries.h"

#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "base/minmax.h"
#include "server/node/exchange.h"
#include "server/node/node.h"

#define GAP_MIN_MS 400
#define GAP_PER_NODE_MS 20 /* at most 50 queries per second for each blob */
#define RECENT_MS 2000     /* in addition to the gap */
#define WAIT_MS 750
/* The first query to a node costs a handshake. If no caller waits for the responses of more than
 * FEW_NODES, the queries begin late and one by one, so that short downloads end without any. */
#define FEW_NODES 8
#define FIRST_MS 4000
#define FIRST_PER_NODE_MS 250
#define FORGET_MS 60000
#define DOWNLOADS_MAX 8192
#define RESPONSE_MAX 1024 /* bytes */

struct download_key {
    struct node_id node;
    struct hash hash;
};

/* The queries and the latest report of one download on one node. */
struct queried_download {
    struct progress_queries *queries;
    struct download_key key;
    uint64_t queried_ms, ended_ms; /* of the last query; 0 if there was none */
    uint64_t first_ms;             /* when it is first queried as one of many */
    uint64_t wanted_ms;            /* of the latest refresh */
    bool is_pending;
    bool is_awaited; /* the last response was not recent when the query began */
    bool has_report;
    struct progress_report report;
};

struct progress_wait {
    struct list node;
    struct hash hash;
    uint64_t until_ms;
    progress_queries_fn *done;
    void *arg;
};

struct progress_queries {
    struct node *node;
    progress_source_fn *source;
    void *arg;
    struct exchanges *exchanges;
    struct map downloads; /* struct download_key -> struct queried_download */
    struct list waits;    /* struct progress_wait */
};

/* ---- serving --------------------------------------------------------------*/

static void serve_query(struct exchange *x, const struct node_id *peer,
                        struct slice request, void *arg)
{
    const struct progress_queries *q = arg;
    struct progress_list list = {0};
    json_auto_t *value = NULL;
    char text[RESPONSE_MAX];
    struct buf response;
    struct hash hash;
    size_t len;

    if (request.len != sizeof hash.b) {
        exchange_reply(x, ERR_REFUSED, NULL);
        return;
    }
    memcpy(hash.b, request.ptr, sizeof hash.b);
    list.len = q->source(&hash, &list.at[0], q->arg);
    value = progress_format(&list);
    len = json_dumpb(value, text, sizeof text, JSON_COMPACT);
    buf_init(&response, sizeof text);
    exchange_reply(x,
                   len > 0 && len <= sizeof text ? buf_add(&response, text, len)
                                                 : ERR_NOMEM,
                   &response);
}

/* ---- querying -------------------------------------------------------------*/

static bool is_awaited(const struct progress_queries *q,
                       const struct hash *hash)
{
    const struct queried_download *d;

    for (size_t it = 0; (d = map_next(&q->downloads, &it, NULL)) != NULL;)
        if (d->is_awaited && hash_equal(&d->key.hash, hash))
            return true;
    return false;
}

static void end_waits(struct progress_queries *q)
{
    LIST_FOREACH (it, tmp, &q->waits) {
        struct progress_wait *w = LIST_ENTRY(it, struct progress_wait, node);

        if (loop_now_ms(q->node->loop) < w->until_ms && is_awaited(q, &w->hash))
            continue;
        list_remove(&w->node);
        w->done(ERR_OK, w->arg);
        free(w);
    }
}

/* Of a node that does not respond, only the byte counts remain true. */
static void expire_report(struct queried_download *d)
{
    d->report.is_yielding = false;
    d->report.remaining_s = 0;
}

static void on_response(enum err e, const struct node_id *peer,
                        struct slice response, void *arg)
{
    struct queried_download *d = arg;
    struct progress_list list;

    d->is_pending = d->is_awaited = false;
    d->ended_ms = loop_now_ms(d->queries->node->loop);
    if (e == ERR_OK) {
        json_auto_t *value =
            json_loadb((const char *)response.ptr, response.len, 0, NULL);

        progress_parse(value, &list);
        d->has_report =
            list.len > 0 && hash_equal(&list.at[0].hash, &d->key.hash);
        if (d->has_report)
            d->report = list.at[0];
    } else {
        expire_report(d);
    }
    end_waits(d->queries);
}

/* Returns NULL if memory runs out, or if too many downloads are watched. */
static struct queried_download *ensure_download(struct progress_queries *q,
                                                const struct download_key *key)
{
    struct queried_download *d = map_get(&q->downloads, key);

    if (d != NULL || (d = malloc(sizeof *d)) == NULL)
        return d;
    *d = (struct queried_download){.queries = q, .key = *key};
    if (map_set(&q->downloads, key, d) == ERR_OK)
        return d;
    free(d);
    return NULL;
}

static void query_if_due(struct queried_download *d, uint64_t gap_ms)
{
    uint64_t now = loop_now_ms(d->queries->node->loop);
    struct buf request;

    if (d->is_pending && now > d->queried_ms + gap_ms + RECENT_MS)
        expire_report(d);
    if (d->is_pending || (d->queried_ms != 0 && now < d->queried_ms + gap_ms))
        return;
    d->queried_ms = now;
    buf_init(&request, sizeof d->key.hash.b);
    d->is_pending =
        buf_add(&request, d->key.hash.b, sizeof d->key.hash.b) == ERR_OK &&
        exchange_start(d->queries->exchanges, &d->key.node, &request,
                       on_response, d) == ERR_OK;
    d->is_awaited = d->is_pending && (d->ended_ms == 0 ||
                                      now > d->ended_ms + gap_ms + RECENT_MS);
}

void progress_queries_refresh(struct progress_queries *q,
                              const struct hash *hash,
                              const struct node_id *nodes, size_t len,
                              progress_queries_fn *done, void *arg)
{
    uint64_t now = loop_now_ms(q->node->loop);
    struct progress_wait *w;

    for (size_t i = 0; i < len; i++) {
        struct queried_download *d =
            node_id_equal(&nodes[i], &q->node->key.id)
                ? NULL
                : ensure_download(q, &(struct download_key){nodes[i], *hash});

        if (d == NULL)
            continue;
        d->wanted_ms = now;
        if (d->first_ms == 0)
            d->first_ms = now + FIRST_MS + i * FIRST_PER_NODE_MS;
        if (done != NULL || len <= FEW_NODES || now >= d->first_ms)
            query_if_due(d, max_u64(GAP_MIN_MS, len * GAP_PER_NODE_MS));
    }
    if (done == NULL)
        return;
    w = is_awaited(q, hash) ? malloc(sizeof *w) : NULL;
    if (w == NULL) {
        done(ERR_OK, arg);
        return;
    }
    *w = (struct progress_wait){
        .hash = *hash, .until_ms = now + WAIT_MS, .done = done, .arg = arg};
    list_push_back(&q->waits, &w->node);
}

const struct progress_report *
progress_queries_find(const struct progress_queries *q,
                      const struct node_id *node, const struct hash *hash)
{
    const struct queried_download *d =
        map_get(&q->downloads, &(struct download_key){*node, *hash});

    return d != NULL && d->has_report ? &d->report : NULL;
}

/* ---- the module -----------------------------------------------------------*/

void progress_queries_tick(struct progress_queries *q)
{
    uint64_t now = loop_now_ms(q->node->loop);
    struct queried_download *d;

    exchanges_tick(q->exchanges);
    end_waits(q);
    for (size_t it = 0; (d = map_next(&q->downloads, &it, NULL)) != NULL;)
        if (!d->is_pending && now > d->wanted_ms + FORGET_MS)
            free(map_remove(&q->downloads, &d->key));
}

enum err progress_queries_new(struct node *n, progress_source_fn *source,
                              void *arg, struct progress_queries **out)
{
    static const struct exchange_protocol protocol = {
        .alpn = NODE_PROGRESS_ALPN,
        .request_max = HASH_SIZE,
        .response_max = RESPONSE_MAX,
        .timeout_ms = 10000,
        .idle_ms = 15000, /* longer than the gap of 300 nodes */
        .serve = serve_query};
    struct progress_queries *q = malloc(sizeof *q);

    if (q == NULL)
        return ERR_NOMEM;
    *q = (struct progress_queries){.node = n, .source = source, .arg = arg};
    map_init(&q->downloads, sizeof(struct download_key), DOWNLOADS_MAX);
    list_init(&q->waits);
    if (exchanges_new(n, &n->progress, &protocol, q, &q->exchanges) != ERR_OK) {
        free(q);
        return ERR_NOMEM;
    }
    *out = q;
    return ERR_OK;
}

void progress_queries_free(struct progress_queries *q)
{
    void *d;

    if (q == NULL)
        return;
    exchanges_close(q->exchanges);
    end_waits(q);
    exchanges_free(q->exchanges);
    for (size_t it = 0; (d = map_next(&q->downloads, &it, NULL)) != NULL;)
        free(d);
    map_clear(&q->downloads);
    free(q);
}

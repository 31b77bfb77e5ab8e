/* The storage routes: usage by category, free space, and pruning of unneeded blobs. */
#include <stdlib.h>

#include "documents/documents.h"
#include "documents/fold.h"
#include "images/catalogue.h"
#include "server/api/blobs/blobs.h"
#include "server/api/routes.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/uploads/resumable.h"
#include "store/cache_stats.h"
#include "store/store.h"

/* In each job, the parameters are above the dashed line and the results below it. */
struct storage_job {
    struct http_job job;
    /* ---- */
    struct store_usage usage;
    struct store_stats stats;
    struct cache_sum in_use;
    uint64_t free, uploads;
};

struct prune_job {
    struct http_job job;
    struct store_prune how;
    bool should_fold;
    /* ---- */
    uint64_t blobs, bytes, allocated;
    struct store_item items[STORE_PRUNED_ITEMS];
    size_t len;
};

/* ---- on the loop --------------------------------------------------------*/

static void finish_storage(enum err e, struct cache_sum in_use, void *arg)
{
    struct storage_job *s = arg;

    if (e == ERR_OK && job_is_open(&s->job)) {
        s->in_use = in_use;
        s->free = store_get_free_except(s->job.node->store,
                                        in_use.complete + in_use.partial);
        store_get_stats(s->job.node->store, &s->stats);
        s->uploads = resumables_unfinished(s->job.daemon->uploads);
    }
    job_finish(&s->job, e);
}

static void usage_found(enum err e, const struct store_usage *u, void *arg)
{
    struct storage_job *s = arg;

    if (job_finish_early(&s->job, e))
        return;
    s->usage = *u;
    holds_measure_cache(s->job.daemon->fleet->holds, finish_storage, s);
}

static void storage_run(void *arg)
{
    struct storage_job *s = arg;

    store_get_usage(s->job.node->store, usage_found, s);
}

/* A failed fold is logged. On a full disk, it must not hide what the prune has deleted. */
static void on_folded(enum err e, void *arg)
{
    struct prune_job *prune = arg;

    job_finish(&prune->job, e == ERR_NO_SPACE ? ERR_OK : e);
}

static void pruned(enum err e, const struct store_pruned *p, void *arg)
{
    struct prune_job *prune = arg;

    if (e == ERR_OK && job_is_open(&prune->job)) {
        prune->blobs = p->blobs;
        prune->bytes = p->bytes;
        prune->allocated = p->allocated;
        for (size_t i = 0; i < p->len && e == ERR_OK; i++) {
            e = blob_item_copy(&prune->items[i], &p->items[i]);
            prune->len++;
        }
    }
    if (e == ERR_OK && job_is_open(&prune->job) && prune->should_fold &&
        !prune->how.is_dry_run)
        docs_fold(prune->job.node->docs, on_folded, prune);
    else
        job_finish(&prune->job, e);
}

/* An error of the catalogue, as on a full disk, must not prevent a prune. */
static void start_prune(enum err e, void *arg)
{
    static const char *const system[STORE_SYSTEM_DOCS] = {NODE_DOC_STATE,
                                                          NODE_DOC_IMAGES};
    struct prune_job *prune = arg;

    if (job_finish_early(&prune->job, e == ERR_CLOSED ? e : ERR_OK))
        return;
    for (size_t i = 0; i < STORE_SYSTEM_DOCS; i++) {
        const struct doc *doc = docs_shared(prune->job.node->docs, system[i]);
        struct doc_info info = {0};

        if (doc != NULL)
            doc_get_info(doc, &info);
        prune->how.system_docs[i] = info.id;
    }
    if (prune->how.is_dry_run)
        prune->how.is_cancelled = job_watch_reader(&prune->job);
    store_prune(prune->job.node->store, &prune->how, pruned, prune);
}

/* The holds of bases are unknown until the catalogue is read. */
static void prune_run(void *arg)
{
    struct prune_job *prune = arg;

    catalogue_sync(prune->job.daemon->fleet->images, start_prune, prune);
}

static void prune_release(void *arg)
{
    struct prune_job *prune = arg;

    for (size_t i = 0; i < prune->len; i++)
        blob_item_clear(&prune->items[i]);
}

/* ---- http ---------------------------------------------------------------*/

static json_t *json_part(const struct store_usage_part *p)
{
    return json_pack("{s:o, s:o, s:o}", "blobs", json_u64(p->blobs), "bytes",
                     json_u64(p->bytes), "allocated", json_u64(p->allocated));
}

static struct store_usage_part add_parts(const struct store_usage *u)
{
    return (struct store_usage_part){
        u->kept.blobs + u->cache.blobs + u->documents.blobs +
            u->collections.blobs + u->partial.blobs,
        u->kept.bytes + u->cache.bytes + u->documents.bytes +
            u->collections.bytes + u->partial.bytes,
        u->kept.allocated + u->cache.allocated + u->documents.allocated +
            u->collections.allocated + u->partial.allocated,
    };
}

static void storage_answered(struct call *c)
{
    const struct storage_job *s = c->job;
    const struct store_usage *u = &s->usage;
    struct store_usage_part all = add_parts(u);
    json_t *by = json_pack("{s:o, s:o, s:o, s:o, s:o}", "kept",
                           json_part(&u->kept), "cache", json_part(&u->cache),
                           "documents", json_part(&u->documents), "collections",
                           json_part(&u->collections), "partial",
                           json_part(&u->partial));
    json_t *uploads =
        json_pack("{s:o, s:o}", "count", json_u64(s->uploads), "allocated",
                  json_u64(resumables_allocated(c->daemon->uploads)));
    json_t *in_use =
        json_pack("{s:o, s:o}", "cache", json_u64(s->in_use.complete),
                  "partial", json_u64(s->in_use.partial));

    reply_json(
        c, 200,
        json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "used",
                  json_u64(all.bytes), "allocated", json_u64(all.allocated),
                  "free", json_u64(s->free), "quota", json_u64(s->stats.quota),
                  "min_free", json_u64(s->stats.min_free), "disk",
                  json_u64(s->stats.disk_total), "blobs", json_part(&all), "by",
                  by, "uploads", uploads, "in_use", in_use));
}

void handle_storage(struct call *c)
{
    if (call_job(c, sizeof(struct storage_job), storage_run, NULL) != NULL)
        call_run(c, SUBJECT_NODE, storage_answered);
}

static void prune_answered(struct call *c)
{
    const struct prune_job *p = c->job;

    reply_json(c, 200,
               json_pack("{s:o, s:o, s:o, s:o}", "blobs", json_u64(p->blobs),
                         "bytes", json_u64(p->bytes), "allocated",
                         json_u64(p->allocated), "items",
                         json_list(p->items, p->len, json_blob)));
}

void handle_prune(struct call *c)
{
    struct prune_job *p = call_job(c, sizeof *p, prune_run, prune_release);
    struct json_in in;

    if (p == NULL)
        return;
    p->job.timeout_ms = 0;
    if (c->body.len > 0) {
        if (!json_in_open(&in, c))
            return;
        p->how.is_dry_run = json_in_is_true(&in, "dry_run");
        p->how.is_untagged = json_in_is_true(&in, "untagged");
        p->how.is_superseded = json_in_is_true(&in, "superseded");
        p->should_fold = json_in_is_true(&in, "fold");
        if (!json_in_end(&in))
            return;
    }
    call_run(c, SUBJECT_NODE, prune_answered);
}

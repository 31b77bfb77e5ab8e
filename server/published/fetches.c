#include "server/published/fetches.h"

#include <stdlib.h>

#include "base/clock.h"
#include "server/node/node.h"
#include "transfers/transfer.h"

#define SOURCES_MAX 8

struct content_fetch {
    struct list node;
    struct transfers *transfers;
    struct hash hash;
    uint64_t id;
    struct transfer_watcher watcher;
    struct list waiters;
};

static void end_fetch(struct content_fetch *f, enum err e, const char *why)
{
    list_remove(&f->node);
    while (!list_is_empty(&f->waiters)) {
        struct config_fetch_waiter *w =
            LIST_ENTRY(f->waiters.next, struct config_fetch_waiter, node);

        list_remove(&w->node);
        w->done(w, e, why);
    }
    free(f);
}

static void on_transfer_done(struct transfer_watcher *w, enum err e)
{
    struct content_fetch *f = LIST_ENTRY(w, struct content_fetch, watcher);
    struct transfer_info *info = e != ERR_OK ? malloc(sizeof *info) : NULL;
    bool has_info =
        info != NULL && transfer_get(f->transfers, f->id, info) == ERR_OK;

    end_fetch(f, e, has_info ? info->error : "");
    free(info);
}

static bool is_source(struct node *n, const struct node_id *id)
{
    return !node_id_equal(id, &n->key.id) && node_is_online(n, id);
}

/* The transfer finds further sources by itself, such as the nodes of other followers. */
static size_t list_sources(struct node *n, const struct configuration *c,
                           const struct config_revision *r,
                           struct node_addr out[static SOURCES_MAX])
{
    size_t len = 0;
    bool has_publisher = false;

    for (size_t i = 0; i < c->holders_len && len < SOURCES_MAX - 1; i++) {
        const struct config_holder *h = &c->holders[i];

        if (config_holding_has(&h->holding, &r->hash) &&
            is_source(n, &h->node)) {
            node_addr_init(&out[len++], &h->node);
            has_publisher |= node_id_equal(&h->node, &r->node);
        }
    }
    if (!has_publisher && is_source(n, &r->node))
        node_addr_init(&out[len++], &r->node);
    return len;
}

/* The newest other revision that this node holds; NULL if there is none. */
static const struct hash *find_base(const struct node *n,
                                    const struct configuration *c,
                                    const struct config_revision *r)
{
    const struct config_holder *self = NULL;

    for (size_t i = 0; i < c->holders_len; i++)
        if (node_id_equal(&c->holders[i].node, &n->key.id))
            self = &c->holders[i];
    for (size_t i = 0; self != NULL && i < c->record.len; i++) {
        const struct hash *h = &c->record.at[i].hash;

        if (!hash_equal(h, &r->hash) && config_holding_has(&self->holding, h))
            return h;
    }
    return NULL;
}

static enum err start_transfer(struct content_fetch *f, struct node *n,
                               const struct configuration *c,
                               const struct config_revision *r)
{
    struct node_addr sources[SOURCES_MAX];
    struct hash versions[CONFIG_HISTORY];
    struct transfer_request rq = {.hash = r->hash,
                                  .is_sequence = true,
                                  .sources = sources,
                                  .sources_len = list_sources(n, c, r, sources),
                                  .keep = TRANSFER_KEEP_CACHE,
                                  .base = find_base(n, c, r),
                                  .versions = versions,
                                  .has_priority = true,
                                  .priority = PRIORITY_HIGH,
                                  .deadline_ms =
                                      clock_wall_ms() + CONFIG_FETCH_MS,
                                  .watch = &f->watcher};

    for (size_t i = 0; i < c->record.len; i++)
        if (!hash_equal(&c->record.at[i].hash, &r->hash))
            versions[rq.versions_len++] = c->record.at[i].hash;
    *f = (struct content_fetch){.transfers = n->transfers,
                                .hash = r->hash,
                                .watcher.done = on_transfer_done};
    list_init(&f->waiters);
    return transfer_start(n->transfers, &rq, NULL, NULL, &f->id);
}

enum err config_fetch(struct list *fetches, struct node *n,
                      const struct configuration *c,
                      const struct config_revision *r,
                      struct config_fetch_waiter *w)
{
    struct content_fetch *f;
    enum err e;

    LIST_FOREACH (it, tmp, fetches) {
        f = LIST_ENTRY(it, struct content_fetch, node);
        if (hash_equal(&f->hash, &r->hash)) {
            list_push_back(&f->waiters, &w->node);
            return ERR_OK;
        }
    }
    f = malloc(sizeof *f);
    e = f != NULL ? start_transfer(f, n, c, r) : ERR_NOMEM;
    if (e != ERR_OK) {
        free(f);
        return e;
    }
    list_push_back(fetches, &f->node);
    list_push_back(&f->waiters, &w->node);
    return ERR_OK;
}

void config_fetches_close(struct list *fetches)
{
    LIST_FOREACH (it, tmp, fetches) {
        struct content_fetch *f = LIST_ENTRY(it, struct content_fetch, node);

        transfer_unwatch(&f->watcher);
        end_fetch(f, ERR_CLOSED, "");
    }
}

#include "server/rollout/stage_driver.h"

#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "images/catalogue.h"
#include "server/kv/kv.h"
#include "server/node/node.h"
#include "server/published/replicas.h"
#include "server/rollout/config_status.h"

/* The release of one configuration. */
struct stage_run {
    struct list node;
    struct stage_driver *driver;
    struct follower_watch *watch;
    struct config_change change;
    bool is_changing;
    uint64_t key_revision; /* of the record that `timer` belongs to */
    struct release_timer timer;
    uint64_t retry_ms;
    uint64_t idle_until_ms; /* or until a report changes */
};

struct stage_driver {
    struct rollouts *rollouts;
    struct list runs; /* struct stage_run */
    struct defer pass;
    bool is_closed;
};

#define RETRY_MS 1000
#define IDLE_MS 5000 /* between the steps of a release that is not running */

static uint64_t now_ms(const struct stage_driver *k)
{
    return loop_now_ms(k->rollouts->cfg.node->loop);
}

static bool is_driver(const struct stage_driver *k)
{
    const struct rollouts_config *cfg = &k->rollouts->cfg;
    const struct cluster_member *m;
    struct consensus_info info;
    size_t it = 0;

    if (node_kv_is_leader(cfg->kv))
        return true;
    consensus_get_info(node_kv_consensus(cfg->kv), &info);
    if (!info.has_leader || cfg->node->cluster.now == NULL ||
        catalogue_node_release(cfg->catalogue, &info.leader) !=
            NODE_WITHOUT_ROLLOUTS)
        return false;
    while ((m = members_next(cfg->node->cluster.now->members, &it)) != NULL)
        if (!m->is_consumer && config_node_is_online(cfg->node, &m->id) &&
            catalogue_node_release(cfg->catalogue, &m->id) ==
                NODE_WITH_ROLLOUTS)
            return node_id_equal(&m->id, &cfg->node->key.id);
    return false;
}

/* ---- one step -------------------------------------------------------------*/

/* ERR_AGAIN: the record stays as it is. */
static enum err step_record(struct config_change *x,
                            struct config_record *record)
{
    struct stage_run *run = LIST_ENTRY(x, struct stage_run, change);
    struct rollouts *r = run->driver->rollouts;
    const struct configuration *c = configs_find(r->cfg.configs, x->name);
    const struct follower_list *followers;
    struct rollout_status s = {0};
    enum err e;

    if (run->driver->is_closed || record->len == 0 ||
        (followers = follower_watch_read(run->watch, c->key_revision)) == NULL)
        return ERR_AGAIN;
    if (run->key_revision != c->key_revision) {
        run->key_revision = c->key_revision;
        run->timer = (struct release_timer){0};
    }
    e = config_status_read(r, followers, c, &s);
    if (e == ERR_OK && !release_step(&record->release, &run->timer, s.targets,
                                     s.len, s.ignored, now_ms(run->driver)))
        e = ERR_AGAIN;
    rollout_status_clear(&s);
    return e;
}

static void on_stepped(struct config_change *x, enum err e)
{
    struct stage_run *run = LIST_ENTRY(x, struct stage_run, change);

    run->is_changing = false;
    if (e != ERR_OK && !run->driver->is_closed)
        run->retry_ms = now_ms(run->driver) + RETRY_MS;
}

/* The step is tried on the local copy first, so that waiting causes no request to the leader. */
static void advance(struct stage_run *run, const struct configuration *c)
{
    uint64_t now = now_ms(run->driver);

    if (run->is_changing || now < run->retry_ms ||
        (c->stored.release.state != RELEASE_RUNNING &&
         run->key_revision == c->key_revision && now < run->idle_until_ms))
        return;
    run->change.record = c->stored;
    if (step_record(&run->change, &run->change.record) != ERR_OK) {
        run->idle_until_ms = now + IDLE_MS;
        return;
    }
    run->is_changing = true;
    configs_change(run->driver->rollouts->cfg.configs, &run->change);
}

/* ---- a pass ---------------------------------------------------------------*/

static void on_reports(void *arg)
{
    struct stage_run *run = arg;

    run->idle_until_ms = 0;
    stage_driver_reconcile(run->driver);
}

static void start_run(struct stage_driver *k, const struct configuration *c)
{
    struct stage_run *run;

    LIST_FOREACH (it, tmp, &k->runs)
        if (strcmp(LIST_ENTRY(it, struct stage_run, node)->change.name,
                   c->name) == 0)
            return;
    run = calloc(1, sizeof *run);
    if (run == NULL)
        return;
    run->driver = k;
    if (follower_watch_new(k->rollouts, c->name, on_reports, run,
                           &run->watch) != ERR_OK) {
        free(run);
        return;
    }
    run->change.edit = step_record;
    run->change.done = on_stepped;
    memcpy(run->change.name, c->name, sizeof c->name);
    list_push_back(&k->runs, &run->node);
}

static void free_run(struct stage_run *run)
{
    list_remove(&run->node);
    follower_watch_free(run->watch);
    free(run);
}

static bool needs_driver(const struct configuration *c)
{
    const struct release *r = &c->stored.release;

    return r->is_staged
               ? r->state != RELEASE_HALTED
               : r->state != RELEASE_NONE && r->state != RELEASE_COMPLETED;
}

static void run_pass(struct defer *defer)
{
    struct stage_driver *k = LIST_ENTRY(defer, struct stage_driver, pass);
    const struct configs *configs = k->rollouts->cfg.configs;
    const struct configuration *c;
    bool drives = is_driver(k);

    for (size_t it = 0; drives && (c = configs_next(configs, &it)) != NULL;)
        if (needs_driver(c))
            start_run(k, c);
    LIST_FOREACH (it, tmp, &k->runs) {
        struct stage_run *run = LIST_ENTRY(it, struct stage_run, node);

        c = configs_find(configs, run->change.name);
        if (drives && needs_driver(c))
            advance(run, c);
        else if (!run->is_changing)
            free_run(run);
    }
}

void stage_driver_reconcile(struct stage_driver *k)
{
    if (!k->is_closed)
        loop_defer(k->rollouts->cfg.node->loop, &k->pass);
}

enum err stage_driver_new(struct rollouts *r, struct stage_driver **out)
{
    struct stage_driver *k = malloc(sizeof *k);

    if (k == NULL)
        return ERR_NOMEM;
    *k = (struct stage_driver){.rollouts = r, .pass.fn = run_pass};
    list_init(&k->runs);
    *out = k;
    return ERR_OK;
}

void stage_driver_close(struct stage_driver *k)
{
    if (k == NULL)
        return;
    k->is_closed = true;
    loop_defer_cancel(&k->pass);
    LIST_FOREACH (it, tmp, &k->runs) {
        struct stage_run *run = LIST_ENTRY(it, struct stage_run, node);

        follower_watch_free(run->watch);
        run->watch = NULL;
    }
}

void stage_driver_free(struct stage_driver *k)
{
    if (k == NULL)
        return;
    LIST_FOREACH (it, tmp, &k->runs)
        free_run(LIST_ENTRY(it, struct stage_run, node));
    free(k);
}

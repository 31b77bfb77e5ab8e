#include "server/fleet/rollout/rollouts.h"

#include <stdlib.h>

#include "images/catalogue.h"
#include "images/copies.h"
#include "server/fleet/configurations/configs.h"
#include "server/fleet/rollout/deliveries.h"
#include "server/fleet/rollout/identities.h"
#include "server/fleet/rollout/monitor.h"
#include "server/fleet/rollout/progress_queries.h"
#include "server/fleet/rollout/rules.h"
#include "server/fleet/rollout/stage_driver.h"

/* A target whose presence is unknown must keep the rollout from ending. */
struct rollout_target rollouts_make_target(const struct rollouts *r,
                                           const struct host *h)
{
    return (struct rollout_target){.node = h->id,
                                   .name = hosts_name(r->cfg.hosts, &h->id),
                                   .is_online = h->presence != HOST_OFFLINE,
                                   .is_consumer = h->role == HOST_CONSUMER,
                                   .is_ephemeral = h->is_ephemeral};
}

static bool has_releases(const struct rollouts *r)
{
    return r->rules != NULL &&
           (rollout_rules_next(r->rules, &(size_t){0}) != NULL ||
            configs_next(r->cfg.configs, &(size_t){0}) != NULL);
}

void rollouts_refresh(struct rollouts *r, host_reports_fn *done, void *arg)
{
    if (r != NULL && has_releases(r))
        host_reports_refresh(r->cfg.reports, done, arg);
    else if (done != NULL)
        done(ERR_OK, arg);
}

void rollouts_note_images(struct rollouts *r)
{
    if (r->deliveries != NULL)
        deliveries_reconcile(r->deliveries);
}

void rollouts_note_configs(struct rollouts *r)
{
    if (r->driver != NULL)
        stage_driver_reconcile(r->driver);
    if (r->monitor != NULL)
        rollout_monitor_check_configs(r->monitor);
}

static void check_images(enum err e, void *arg)
{
    struct rollouts *r = arg;

    if (r->monitor != NULL)
        rollout_monitor_check_images(r->monitor);
}

void rollouts_tick(struct rollouts *r, bool has_listeners)
{
    hosts_report_labels(r->cfg.hosts, has_releases(r));
    identities_report(r);
    progress_queries_tick(r->progress);
    deliveries_reconcile(r->deliveries);
    stage_driver_reconcile(r->driver);
    /* With the reports of the previous tick, a consumer would miss the end of a short rollout. */
    if (has_listeners && (rollout_monitor_awaits_reports(r->monitor) ||
                          rollout_monitor_is_outdated(r->monitor)))
        rollouts_refresh(r, check_images, r);
    else if (((has_listeners || hosts_knows_fleet(r->cfg.hosts)) &&
              !rollout_monitor_is_resting(r->monitor)) ||
             rollout_monitor_is_outdated(r->monitor))
        rollout_monitor_check_images(r->monitor);
    if (!has_listeners && !host_reports_are_current(r->cfg.reports))
        rollout_monitor_note_gap(r->monitor);
}

static void on_rules_changed(void *arg)
{
    rollouts_note_images(arg);
}

static bool get_progress(const struct hash *hash, struct progress_report *out,
                         void *arg)
{
    const struct rollouts *r = arg;

    return (r->deliveries != NULL &&
            deliveries_get_progress(r->deliveries, hash, out)) ||
           copies_get_progress(r->cfg.copies, hash, out);
}

enum err rollouts_new(const struct rollouts_config *cfg, struct rollouts **out)
{
    struct rollouts *r = calloc(1, sizeof *r);
    enum err e;

    *out = r;
    if (r == NULL)
        return ERR_NOMEM;
    r->cfg = *cfg;
    e = progress_queries_new(cfg->node, get_progress, r, &r->progress);
    if (e == ERR_OK)
        e = rollout_rules_new(cfg->kv, on_rules_changed, r, &r->rules);
    if (e == ERR_OK)
        e = deliveries_new(&(struct deliveries_config){cfg->node,
                                                       cfg->catalogue, r->rules,
                                                       cfg->reports},
                           &r->deliveries);
    if (e == ERR_OK)
        e = stage_driver_new(r, &r->driver);
    return e == ERR_OK ? rollout_monitor_new(r, &r->monitor) : e;
}

/* The loop runs meanwhile, so each pointer is cleared before its module is freed. */
void rollouts_close(struct rollouts *r)
{
    struct deliveries *deliveries;

    if (r == NULL)
        return;
    rollout_monitor_free(r->monitor);
    r->monitor = NULL;
    stage_driver_close(r->driver);
    deliveries = r->deliveries;
    r->deliveries = NULL;
    deliveries_free(deliveries);
    rollout_rules_free(r->rules);
    r->rules = NULL;
    progress_queries_free(r->progress);
    r->progress = NULL;
}

void rollouts_free(struct rollouts *r)
{
    if (r != NULL)
        stage_driver_free(r->driver);
    free(r);
}

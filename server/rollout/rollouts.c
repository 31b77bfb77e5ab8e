#include "server/rollout/rollouts.h"

#include <stdlib.h>
#include <string.h>

#include "images/catalogue.h"
#include "images/copies.h"
#include "peers/leaves.h"
#include "server/configurations/configs.h"
#include "server/configurations/replicas.h"
#include "server/kv/labels.h"
#include "server/node/node.h"
#include "server/rollout/deliveries.h"
#include "server/rollout/identities.h"
#include "server/rollout/monitor.h"
#include "server/rollout/progress_queries.h"
#include "server/rollout/rules.h"
#include "server/rollout/stage_driver.h"

#define LABELS_KEY "labels"

const char *rollouts_node_name(const struct rollouts *r,
                               const struct node_id *node)
{
    const struct node *n = r->cfg.node;
    const struct cluster_member *m = node_find_member(n, node);

    if (node_id_equal(node, &n->key.id))
        return n->name;
    /* The link record of a consumer may claim any name. */
    return m != NULL && m->is_consumer ? m->name : node_name_of(n, node);
}

bool rollouts_knows_presence(const struct rollouts *r)
{
    struct node *n = r->cfg.node;

    return fleet_view_is_complete(n) ||
           (n->peers != NULL && core_tracks_leaves(peers_core(n->peers)));
}

bool rollouts_is_cut_off(const struct rollouts *r)
{
    struct node *n = r->cfg.node;

    return n->view.is_open && !fleet_view_is_loading(n) &&
           !fleet_view_is_complete(n) &&
           !host_reports_are_current(r->cfg.reports);
}

/* A target in an unknown state must keep the rollout from ending. */
static bool may_be_online(const struct rollouts *r,
                          const struct cluster_member *m)
{
    struct node *n = r->cfg.node;

    if (config_node_is_online(n, &m->id))
        return true;
    if (!m->is_consumer || fleet_view_is_complete(n))
        return false;
    return !rollouts_knows_presence(r) ||
           core_is_listed_leaf(peers_core(n->peers), &m->id);
}

struct rollout_target rollouts_make_target(const struct rollouts *r,
                                           const struct cluster_member *m)
{
    return (struct rollout_target){.node = m->id,
                                   .name = rollouts_node_name(r, &m->id),
                                   .is_online = may_be_online(r, m),
                                   .is_consumer = m->is_consumer,
                                   .is_ephemeral = m->is_ephemeral};
}

static bool has_releases(const struct rollouts *r)
{
    return r->rules != NULL &&
           (rollout_rules_next(r->rules, &(size_t){0}) != NULL ||
            configs_next(r->cfg.configs, &(size_t){0}) != NULL);
}

/* The labels in the catalogue depend on the host's disk and clock. */
static void report_labels(struct rollouts *r)
{
    const char *text = r->cfg.node->labels.text;

    host_reports_update(r->cfg.reports, LABELS_KEY,
                        (struct slice){(const uint8_t *)text,
                                       has_releases(r) ? strlen(text) + 1 : 0});
}

/* NULL: the node has no such report, or it is not a string of complete lines. */
static const char *find_reported_labels(const struct rollouts *r,
                                        const struct node_id *node)
{
    const struct host_report *report =
        host_reports_find(r->cfg.reports, node, LABELS_KEY);
    const char *text;
    size_t len;

    if (report == NULL)
        return NULL;
    text = (const char *)report->value.ptr;
    len = strnlen(text, report->value.len);
    return len < report->value.len && (len == 0 || text[len - 1] == '\n')
               ? text
               : NULL;
}

enum node_release rollouts_node_release(const struct rollouts *r,
                                        const struct node_id *node)
{
    return find_reported_labels(r, node) != NULL
               ? NODE_WITH_ROLLOUTS
               : catalogue_node_release(r->cfg.catalogue, node);
}

enum err rollouts_node_labels(const struct rollouts *r,
                              const struct node_id *node, struct buf *out)
{
    const struct node *n = r->cfg.node;
    const char *labels = node_id_equal(node, &n->key.id)
                             ? n->labels.text
                             : find_reported_labels(r, node);

    return label_changes_apply(
        labels != NULL ? labels : catalogue_node_labels(r->cfg.catalogue, node),
        label_keys_find(r->cfg.labels, node), false, out);
}

void rollouts_refresh(struct rollouts *r, host_reports_fn *done, void *arg)
{
    if (r != NULL && has_releases(r))
        host_reports_refresh(r->cfg.reports, done, arg);
    else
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

void rollouts_tick(struct rollouts *r, bool has_listeners)
{
    report_labels(r);
    identities_report(r);
    if (has_listeners && rollout_monitor_awaits_reports(r->monitor))
        host_reports_refresh(r->cfg.reports, NULL, NULL);
    progress_queries_tick(r->progress);
    deliveries_reconcile(r->deliveries);
    stage_driver_reconcile(r->driver);
    if (has_listeners || fleet_view_is_complete(r->cfg.node) ||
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
        e = deliveries_new(
            &(struct deliveries_config){cfg->node, cfg->catalogue, cfg->copies,
                                        r->rules, cfg->reports},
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

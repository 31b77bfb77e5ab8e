#include "server/fleet/fleet.h"

#include "images/copies.h"
#include "images/leases.h"
#include "server/api/long_poll.h"
#include "server/api/status/events.h"
#include "server/api/status/fleet_events.h"
#include "server/daemon.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/configurations/cleanup.h"
#include "server/fleet/configurations/followers.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/image_modules.h"
#include "server/fleet/import/imports.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/labels.h"
#include "server/fleet/kv/member_expiry.h"
#include "server/fleet/kv/settings.h"
#include "server/fleet/nbd/nbd.h"
#include "server/fleet/release/reports.h"
#include "server/fleet/replacement.h"
#include "server/fleet/rollout/channels.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/node/stop_stage.h"

/* ---- starting -------------------------------------------------------------*/

static enum store_hold find_hold(const struct hash *h, void *arg)
{
    return holds_find_strongest(((struct daemon *)arg)->holds, h);
}

void fleet_init(struct daemon *d)
{
    store_set_holds(d->node->store, find_hold, d);
}

static void on_configs_changed(void *arg)
{
    struct daemon *d = arg;

    if (d->config_replicas != NULL)
        config_replicas_reconcile(d->config_replicas);
    if (d->rollouts != NULL)
        rollouts_note_configs(d->rollouts);
    long_polls_notify(d, LONG_POLL_CONFIGS);
}

static void on_config_news(enum config_news news, const char *name,
                           uint64_t revision, const struct node_id *node,
                           void *arg)
{
    fleet_events_note_config(((struct daemon *)arg)->fleet_events, news, name,
                             revision, node);
}

static enum err open_configs(struct daemon *d)
{
    struct consensus *consensus = node_kv_consensus(d->kv);
    enum err e =
        configs_new(&(struct configs_config){d->node, d->kv, on_configs_changed,
                                             on_config_news, d},
                    &d->configs);

    if (e == ERR_OK)
        e = config_followers_new(
            &(struct config_followers_config){d->node, d->kv, d->configs,
                                              d->reports, on_config_news, d},
            &d->config_followers);
    if (e == ERR_OK)
        e = config_cleanup_new(d->node, d->hosts, consensus, d->configs,
                               d->config_followers, &d->config_cleanup);
    if (e != ERR_OK)
        return e;
    return config_replicas_new(
        &(struct config_replicas_config){d->node, d->hosts, consensus,
                                         d->configs, copies_survey(d->copies)},
        &d->config_replicas);
}

static void on_labels_changed(void *arg)
{
    struct daemon *d = arg;

    copies_set_labels(d->copies, d->node->labels.text);
    node_settings_note_labels(d->settings);
}

static void on_rollout_news(const struct rollout_news *news, void *arg)
{
    fleet_events_note_rollout(((struct daemon *)arg)->fleet_events, news);
}

enum err fleet_open(struct daemon *d, struct errmsg *em)
{
    enum err e = image_modules_open(d);

    if (e == ERR_OK && *config_nbd_socket(d->node->config) != '\0')
        e = nbd_new(d->node,
                    &(struct disk_modules){d->node->store, d->images, d->leases,
                                           d->profiles},
                    &d->nbd, em);
    if (e == ERR_OK)
        e = node_kv_new(d->node, &d->kv);
    if (e == ERR_OK)
        e = node_settings_new(&(struct node_settings_config){d->node, d->kv,
                                                             d->copies,
                                                             d->profiles},
                              &d->settings);
    if (e == ERR_OK)
        e = label_keys_new(
            &(struct label_keys_config){d->node, d->kv, on_labels_changed, d},
            &d->label_keys);
    if (e == ERR_OK)
        e = node_channels_new(d->node, d->kv, copies_survey(d->copies),
                              &d->channels);
    if (e == ERR_OK)
        e = host_reports_new(d->node, d->kv, &d->reports);
    if (e == ERR_OK) {
        hosts_attach(d->hosts, d->images, d->label_keys, d->reports);
        e = open_configs(d);
    }
    if (e == ERR_OK)
        e = rollouts_new(
            &(struct rollouts_config){d->node, d->kv, d->images, d->copies,
                                      d->configs, d->config_followers, d->hosts,
                                      d->reports, on_rollout_news, d},
            &d->rollouts);
    if (e == ERR_OK)
        e = holds_new(
            &(struct holds_config){d->node, d->hosts, copies_survey(d->copies),
                                   d->leases, d->overlays,
                                   node_kv_consensus(d->kv), d->configs,
                                   d->config_replicas, d->rollouts},
            &d->holds);
    if (e == ERR_OK)
        e = imports_new(
            &(struct imports_config){d->node, d->kv, d->images, d->copies},
            &d->imports);
    if (e == ERR_OK)
        e = member_expiry_new(d->node, node_kv_consensus(d->kv), &d->expiry);
    return e;
}

/* ---- running --------------------------------------------------------------*/

/* fleet_open() creates this module last. */
static bool is_open(const struct daemon *d)
{
    return d->expiry != NULL;
}

const struct config *fleet_get_settings(const struct daemon *d)
{
    return is_open(d) ? node_settings_now(d->settings) : d->node->config;
}

void fleet_tick(struct daemon *d, uint64_t period_ms)
{
    if (!is_open(d))
        return;
    config_followers_tick(d->config_followers, period_ms);
    holds_tick(d->holds);
    label_keys_tick(d->label_keys);
    if (d->access != NULL)
        cluster_access_tick(d->access);
    host_reports_tick(d->reports);
    rollouts_tick(d->rollouts, events_sinks(d->events) > 0);
}

void fleet_tick_second(struct daemon *d)
{
    if (!is_open(d))
        return;
    configs_tick(d->configs);
    config_replicas_tick(d->config_replicas);
    config_cleanup_tick(d->config_cleanup);
    member_expiry_tick(d->expiry,
                       fleet_get_settings(d)->cluster_expire_after_ms);
    if (!node_is_consumer(d->node, &d->node->key.id))
        replacement_tick(d);
}

/* ---- stopping -------------------------------------------------------------*/

void fleet_begin_stop(struct daemon *d)
{
    holds_stop(d->holds);
}

void fleet_stop_reads(struct daemon *d)
{
    leases_stop(d->leases);
    nbd_close(d->nbd);
}

void fleet_close(struct daemon *d)
{
    stop_stage_set("drains");
    holds_close(d->holds);
    stop_stage_set("NBD connections");
    nbd_free(d->nbd);
    d->nbd = NULL;
    stop_stage_set("rollouts");
    host_reports_close(d->reports);
    rollouts_close(d->rollouts);
    stop_stage_set("configurations and imports");
    config_replicas_close(d->config_replicas);
    config_followers_close(d->config_followers);
    configs_close(d->configs);
    imports_free(d->imports);
    member_expiry_free(d->expiry);
    node_channels_free(d->channels);
    d->channels = NULL;
    hosts_detach(d->hosts);
    label_keys_free(d->label_keys);
    node_settings_free(d->settings);
    stop_stage_set("the Raft process");
    node_kv_free(d->kv);
    stop_stage_set("images");
    image_modules_close(d);
}

void fleet_free(struct daemon *d)
{
    holds_free(d->holds);
    rollouts_free(d->rollouts);
    config_replicas_free(d->config_replicas);
    config_cleanup_free(d->config_cleanup);
    config_followers_free(d->config_followers);
    configs_free(d->configs);
    host_reports_free(d->reports);
}

#include "server/fleet/fleet.h"

#include <stdlib.h>

#include "base/log.h"
#include "images/copies.h"
#include "images/leases.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/configurations/cleanup.h"
#include "server/fleet/configurations/followers.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/files/file_copies.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/image_modules.h"
#include "server/fleet/import/imports.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/labels.h"
#include "server/fleet/kv/local_settings.h"
#include "server/fleet/kv/member_expiry.h"
#include "server/fleet/kv/settings.h"
#include "server/fleet/modules.h"
#include "server/fleet/nbd/nbd.h"
#include "server/fleet/release/reports.h"
#include "server/fleet/replacement.h"
#include "server/fleet/rollout/channels.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/node/node.h"
#include "server/node/stop_stage.h"

/* ---- starting -------------------------------------------------------------*/

enum err fleet_new(const struct fleet_listener *listener, void *arg,
                   struct fleet **out)
{
    struct fleet *f = malloc(sizeof *f);

    if (f == NULL)
        return ERR_NOMEM;
    *f = (struct fleet){.listener = listener, .listener_arg = arg};
    *out = f;
    return ERR_OK;
}

static enum store_hold find_hold(const struct hash *h, void *arg)
{
    return holds_find_strongest(((struct fleet *)arg)->holds, h);
}

void fleet_attach(struct fleet *f, struct node *node)
{
    f->node = node;
    store_set_holds(node->store, find_hold, f);
}

static void on_configs_changed(void *arg)
{
    struct fleet *f = arg;

    if (f->config_replicas != NULL)
        config_replicas_reconcile(f->config_replicas);
    if (f->rollouts != NULL)
        rollouts_note_configs(f->rollouts);
    f->listener->configs_changed(f->listener_arg);
}

static void on_config_news(enum config_news news, const char *name,
                           uint64_t revision, const struct node_id *node,
                           void *arg)
{
    const struct fleet *f = arg;

    f->listener->config_news(news, name, revision, node, f->listener_arg);
}

static enum err open_configs(struct fleet *f)
{
    struct consensus *consensus = node_kv_consensus(f->kv);
    enum err e =
        configs_new(&(struct configs_config){f->node, f->kv, on_configs_changed,
                                             on_config_news, f},
                    &f->configs);

    if (e == ERR_OK)
        e = config_followers_new(
            &(struct config_followers_config){f->node, f->kv, f->configs,
                                              f->reports, on_config_news, f},
            &f->config_followers);
    if (e == ERR_OK)
        e = config_cleanup_new(f->node, f->hosts, consensus, f->configs,
                               f->config_followers, &f->config_cleanup);
    if (e != ERR_OK)
        return e;
    return config_replicas_new(
        &(struct config_replicas_config){f->node, f->hosts, consensus,
                                         f->configs, copies_survey(f->copies)},
        &f->config_replicas);
}

static void on_labels_changed(void *arg)
{
    struct fleet *f = arg;

    copies_set_labels(f->copies, f->node->labels.text);
    node_settings_note_labels(f->settings);
}

enum err fleet_open(struct fleet *f, struct hosts *hosts,
                    struct cluster_files *files, struct errmsg *em)
{
    enum err e;

    f->hosts = hosts;
    e = image_modules_open(f);
    if (e == ERR_OK && *config_nbd_socket(f->node->config) != '\0')
        e = nbd_new(f->node,
                    &(struct disk_modules){f->node->store, f->images, f->leases,
                                           f->profiles},
                    &f->nbd, em);
    if (e == ERR_OK)
        e = node_kv_new(f->node, &f->kv);
    if (e == ERR_OK)
        e = node_settings_new(&(struct node_settings_config){f->node, f->kv,
                                                             f->copies,
                                                             f->profiles},
                              &f->settings);
    if (e == ERR_OK)
        e = label_keys_new(
            &(struct label_keys_config){f->node, f->kv, on_labels_changed, f},
            &f->label_keys);
    if (e == ERR_OK)
        e = node_channels_new(f->node, f->kv, copies_survey(f->copies),
                              &f->channels);
    if (e == ERR_OK)
        e = host_reports_new(f->node, f->kv, &f->reports);
    if (e == ERR_OK) {
        hosts_attach(f->hosts, f->images, f->label_keys, f->reports);
        e = open_configs(f);
    }
    if (e == ERR_OK)
        e = rollouts_new(
            &(struct rollouts_config){f->node, f->kv, f->images, f->copies,
                                      f->configs, f->config_followers, f->hosts,
                                      f->reports, f->listener->rollout_news,
                                      f->listener_arg},
            &f->rollouts);
    if (e == ERR_OK)
        e = file_copies_new(
            &(struct file_copies_config){f->node, files, f->hosts,
                                         copies_survey(f->copies), f->settings},
            &f->file_copies);
    if (e == ERR_OK)
        e = holds_new(
            &(struct holds_config){
                f->node, f->hosts, copies_survey(f->copies), f->leases,
                f->overlays, node_kv_consensus(f->kv), f->configs,
                f->config_replicas, f->rollouts, f->file_copies},
            &f->holds);
    if (e == ERR_OK)
        e = imports_new(
            &(struct imports_config){f->node, f->kv, f->images, f->copies},
            &f->imports);
    if (e == ERR_OK)
        e = member_expiry_new(f->node, node_kv_consensus(f->kv), &f->expiry);
    return e;
}

/* fleet_open() creates this module last. */
static bool is_open(const struct fleet *f)
{
    return f->expiry != NULL;
}

enum err fleet_open_logins(struct fleet *f, struct api *api, struct errmsg *em)
{
    return is_open(f) ? cluster_access_new(api, f->reports, &f->access, em)
                      : ERR_OK;
}

void fleet_announce(const struct fleet *f)
{
    if (f->nbd != NULL)
        log_info(LOG_IMAGES, "serving NBD on %s", f->node->config->nbd_listen);
}

/* ---- running --------------------------------------------------------------*/

const struct config *fleet_get_settings(const struct fleet *f)
{
    return is_open(f) ? node_settings_now(f->settings) : f->node->config;
}

static void report_local_settings(struct fleet *f)
{
    struct buf text;

    buf_init(&text, HOST_REPORT_VALUE_MAX);
    if (!node_is_listed(f->node) ||
        local_settings_write(f->node, &text) != ERR_OK)
        text.len = 0;
    host_reports_update(f->reports, LOCAL_SETTINGS_REPORT,
                        (struct slice){text.ptr, text.len});
    buf_clear(&text);
}

void fleet_tick(struct fleet *f, uint64_t period_ms, bool is_watched)
{
    if (!is_open(f))
        return;
    config_followers_tick(f->config_followers, period_ms);
    holds_tick(f->holds);
    label_keys_tick(f->label_keys);
    if (f->access != NULL)
        cluster_access_tick(f->access);
    report_local_settings(f);
    host_reports_tick(f->reports);
    rollouts_tick(f->rollouts, is_watched);
}

void fleet_tick_second(struct fleet *f)
{
    if (!is_open(f))
        return;
    file_copies_tick(f->file_copies);
    configs_tick(f->configs);
    config_replicas_tick(f->config_replicas);
    config_cleanup_tick(f->config_cleanup);
    member_expiry_tick(f->expiry,
                       fleet_get_settings(f)->cluster_expire_after_ms);
    if (!node_is_consumer(f->node, &f->node->key.id))
        replacement_tick(f);
}

/* ---- stopping -------------------------------------------------------------*/

void fleet_begin_stop(struct fleet *f)
{
    holds_stop(f->holds);
    file_copies_stop(f->file_copies);
}

void fleet_stop_reads(struct fleet *f)
{
    leases_stop(f->leases);
    nbd_close(f->nbd);
}

void fleet_close_logins(struct fleet *f)
{
    cluster_access_free(f->access);
    f->access = NULL;
}

void fleet_close(struct fleet *f)
{
    fleet_begin_stop(f);
    stop_stage_set("drains");
    holds_close(f->holds);
    stop_stage_set("the copies of files");
    file_copies_free(f->file_copies);
    f->file_copies = NULL;
    stop_stage_set("NBD connections");
    nbd_free(f->nbd);
    f->nbd = NULL;
    stop_stage_set("rollouts");
    host_reports_close(f->reports);
    rollouts_close(f->rollouts);
    stop_stage_set("configurations and imports");
    config_replicas_close(f->config_replicas);
    config_followers_close(f->config_followers);
    configs_close(f->configs);
    imports_free(f->imports);
    member_expiry_free(f->expiry);
    node_channels_free(f->channels);
    f->channels = NULL;
    hosts_detach(f->hosts);
    label_keys_free(f->label_keys);
    node_settings_free(f->settings);
    stop_stage_set("the Raft process");
    node_kv_free(f->kv);
    stop_stage_set("images");
    image_modules_close(f);
}

void fleet_free(struct fleet *f)
{
    holds_free(f->holds);
    rollouts_free(f->rollouts);
    config_replicas_free(f->config_replicas);
    config_cleanup_free(f->config_cleanup);
    config_followers_free(f->config_followers);
    configs_free(f->configs);
    host_reports_free(f->reports);
    free(f);
}

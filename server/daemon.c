#include "server/daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/disk_monitor.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/pages.h"
#include "base/rng.h"
#include "images/boot_profiles.h"
#include "images/copies.h"
#include "images/holders.h"
#include "images/leases.h"
#include "images/overlays.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "server/api/auth/login.h"
#include "server/api/begun_downloads.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/blobs/hits.h"
#include "server/api/cluster/node_names.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/api/status/events.h"
#include "server/api/status/failed_calls.h"
#include "server/api/status/fleet_events.h"
#include "server/api/status/history.h"
#include "server/api/uploads/tus.h"
#include "server/api/watch_status.h"
#include "server/findings/tasks.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/configurations/cleanup.h"
#include "server/fleet/configurations/followers.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/hosts/placement_inputs.h"
#include "server/fleet/import/imports.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/labels.h"
#include "server/fleet/kv/member_expiry.h"
#include "server/fleet/kv/settings.h"
#include "server/fleet/nbd/nbd.h"
#include "server/fleet/release/reports.h"
#include "server/fleet/replacement.h"
#include "server/fleet/rollout/channels.h"
#include "server/fleet/rollout/progress_queries.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/forward/forward.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/logs/exchange.h"
#include "server/logs/own_log.h"
#include "server/logs/shipper.h"
#include "server/nat/iroh_sockets.h"
#include "server/nat/nat.h"
#include "server/nat/tunnels.h"
#include "server/node/deferred_save.h"
#include "server/node/stop_stage.h"
#include "server/services/directory.h"
#include "server/services/registry.h"
#include "server/uploads/resumable.h"
#include "store/cache_stats.h"
#include "store/crash.h"
#include "store/eviction.h"
#include "transfers/transfers.h"

#define TICK_MS 500
#define LOOP_BLOCKED_MS 5000
#define TUNNEL_FLUSH_MS 200 /* for their threads to send the last packets */
#define TICKS_PER_SECOND 2
#define TICKS_PER_SAMPLE 4 /* of the history */
#define TICKS_PER_CACHE_MEASURE (30 * TICKS_PER_SECOND)
#define TICKS_PER_TRIM (HEAP_TRIM_MS / TICK_MS)

static void tick_logs(struct daemon *d)
{
    const struct config *now =
        d->settings != NULL ? node_settings_now(d->settings) : d->node->config;

    own_log_set_limit(d->log, now->log_max_bytes);
    log_exchanges_tick(d->log_exchanges, now->log_held_max_bytes);
    shipper_tick(d->shipper, (enum log_level)(LOG_INFO + now->log_ship_level));
}

/* A light consumer omits every other tick unless a client is waiting for changes. */
static bool may_skip_tick(const struct daemon *d)
{
    return node_is_light(d->node, &d->node->key.id) &&
           list_is_empty(&d->long_polls) && events_sinks(d->events) == 0;
}

static void on_tick(struct timer *t, void *arg)
{
    struct daemon *d = arg;

    atomic_store(&d->last_tick_ms, clock_mono_ms());
    job_queue_expire(d->jobs);
    long_polls_check(d, false);
    events_check(d->events);
    if (d->config_followers != NULL)
        config_followers_tick(d->config_followers, TICK_MS);
    tick_logs(d);
    if (d->holds != NULL)
        holds_tick(d->holds);
    if (d->label_keys != NULL)
        label_keys_tick(d->label_keys);
    if (d->access != NULL)
        cluster_access_tick(d->access);
    if (d->reports != NULL)
        host_reports_tick(d->reports);
    if (d->rollouts != NULL)
        rollouts_tick(d->rollouts, events_sinks(d->events) > 0);
    if (++d->ticks % TICKS_PER_SAMPLE == 0)
        history_sample(d);
    if (d->ticks % TICKS_PER_TRIM == 0)
        heap_trim();
    if (d->ticks % TICKS_PER_SECOND != 0)
        return;
    watch_status_tick(d);
    diag_look(d->diag);
    fleet_events_tick(d->fleet_events);
    if (d->ticks % (FAILED_CALLS_PERIOD_S * TICKS_PER_SECOND) == 0)
        failed_calls_end_period(d);
    /* The link record publishes the result. */
    if (d->ticks % TICKS_PER_CACHE_MEASURE == TICKS_PER_SECOND)
        store_measure_cache(d->node->store, NULL, NULL);
    begun_downloads_tick(d->downloads);
    transfers_tick(d->node->transfers);
    collection_cache_sweep(d->collections);
    resumables_tick(d->uploads);
    fleet_view_tick(d->node);
    hosts_tick(d->hosts);
    cluster_save_deferred(d->node);
    directory_update(d->directory);
    if (d->config_replicas != NULL) {
        configs_tick(d->configs);
        config_replicas_tick(d->config_replicas);
        config_cleanup_tick(d->config_cleanup);
    }
    if (d->expiry != NULL) {
        member_expiry_tick(
            d->expiry, node_settings_now(d->settings)->cluster_expire_after_ms);
        if (!node_is_consumer(d->node, &d->node->key.id))
            replacement_tick(d);
    }
    if (d->api != NULL)
        api_sweep(d->api);
    if (may_skip_tick(d)) {
        d->ticks++;
        if (d->config_followers != NULL)
            config_followers_tick(d->config_followers, TICK_MS);
        timer_start_repeat(t, 2 * TICK_MS);
    } else {
        timer_start_repeat(t, TICK_MS);
    }
}

static bool is_api_port(uint16_t port, void *arg)
{
    struct api *api = ((struct daemon *)arg)->api;
    struct addr at[CONFIG_MAX_ADDRS + 1];
    size_t len = api_bound(api, at, CONFIG_MAX_ADDRS);

    len += api_remote(api, &at[len], NULL);
    for (size_t i = 0; i < len; i++)
        if (addr_port(&at[i]) == port)
            return true;
    return false;
}

static void publish_task_error(struct daemon *d, const struct diag_error *e)
{
    events_publish(d->events, &(struct event_facts){.type = EVENT_TASK_ERROR,
                                                    .name = e->task,
                                                    .text = e->text});
}

static enum store_hold find_hold(const struct hash *h, void *arg)
{
    return holds_find_strongest(((struct daemon *)arg)->holds, h);
}

enum err daemon_new(const struct config *config, struct daemon **out,
                    struct errmsg *em)
{
    struct daemon *d = calloc(1, sizeof *d);
    enum err e;

    if (d == NULL)
        return ERR_NOMEM;
    list_init(&d->long_polls);
    snprintf(d->boot, sizeof d->boot, "%06x", (unsigned)rng_below(1u << 24));
    e = node_open(config, &d->node, em);
    if (e == ERR_OK)
        store_set_holds(d->node->store, find_hold, d);
    atomic_init(&d->last_tick_ms, clock_mono_ms());
    if (e == ERR_OK)
        e = own_log_open(d->node->data_dir, config->log_max_bytes, &d->log);
    if (e == ERR_OK)
        e = hosts_new(d->node, &d->hosts);
    if (e == ERR_OK && store_follows_crash(d->node->store))
        log_warn(LOG_NODE,
                 "%s is starting after an unclean shutdown: the node crashed "
                 "or was killed, or its machine lost power",
                 hosts_name(d->hosts, &d->node->key.id));
    if (e == ERR_OK)
        e = log_exchanges_new(d->node, &d->log_exchanges);
    if (e == ERR_OK)
        e = shipper_new(d->node, d->log, d->log_exchanges, &d->shipper);
    if (e == ERR_OK)
        e = job_queue_new(d->node, d, &d->jobs);
    if (e == ERR_OK)
        e = timer_new(d->node->loop, on_tick, d, &d->tick);
    if (e == ERR_OK)
        e = diag_new(d, publish_task_error, &d->diag);
    if (e == ERR_OK)
        e = events_new(d, &d->events);
    if (e == ERR_OK)
        e = fleet_events_new(d, &d->fleet_events);
    if (e == ERR_OK)
        e = history_new(d->node->loop, d->node->workers, d->node->data_dir,
                        &d->history);
    if (e == ERR_OK)
        e = begun_downloads_new(d->node->loop, d->node->workers,
                                d->node->data_dir, &d->downloads);
    if (e == ERR_OK)
        e = hits_new(&d->hits);
    if (e == ERR_OK)
        e = registry_new(&(struct registry_config){d->node->data_dir, config,
                                                   is_api_port, d},
                         &d->registry, em);
    if (e == ERR_OK)
        e = directory_new(d->node, d->registry, fleet_events_note_service,
                          d->fleet_events, &d->directory);
    if (e == ERR_OK)
        e = collection_cache_new(&d->collections);
    if (e == ERR_OK)
        e = resumables_new(d->node->store, d->node->loop, d->node->data_dir,
                           config->http_upload_expiry_ms, &d->uploads);
    if (e != ERR_OK) {
        daemon_free(d);
        return e;
    }
    tick_logs(d);
    timer_start_repeat(d->tick, TICK_MS);
    *out = d;
    return ERR_OK;
}

/* ---- services -------------------------------------------------------------*/

static void on_overlays_changed(void *arg)
{
    struct daemon *d = arg;

    if (d->leases != NULL)
        leases_note_overlays(d->leases);
}

static void on_images_changed(void *arg)
{
    struct daemon *d = arg;

    if (d->overlays != NULL)
        overlays_reconcile(d->overlays);
    if (d->leases != NULL)
        leases_reconcile(d->leases);
    if (d->copies != NULL)
        copies_reconcile(d->copies);
    if (d->channels != NULL)
        node_channels_reconcile(d->channels);
    if (d->rollouts != NULL)
        rollouts_note_images(d->rollouts);
    long_polls_notify(d, LONG_POLL_IMAGES);
}

static void on_image_news(const struct image_news *news, void *arg)
{
    struct daemon *d = arg;

    fleet_events_note_image(d->fleet_events, news);
    if (news->kind == NEWS_IMAGE_DELETED)
        holds_note_deletion(d->holds);
}

/* Without a member list, any node that can write to the catalogue counts as a member. */
static bool is_member(const struct node_id *id, void *arg)
{
    const struct node *n = ((struct daemon *)arg)->node;

    return n->cluster.now == NULL || node_is_member(n, id);
}

static bool is_online(const struct node_id *id, void *arg)
{
    return hosts_is_online(((struct daemon *)arg)->hosts, id);
}

/* A cancelled admission has no date, and counts as the earliest departure. */
static uint64_t get_departure_ms(const struct node_id *id, void *arg)
{
    const struct node *n = ((struct daemon *)arg)->node;
    const struct members *m;

    if (n->cluster.now == NULL || n->cluster.is_changing)
        return 0;
    m = n->cluster.now->members;
    if (!members_was_removed(m, id) || members_is_ephemeral(m, id) ||
        !members_has(m, &n->key.id))
        return 0;
    return max_u64(members_removed_ms(m, id), 1);
}

static void raise_doubt(const struct registered_overlay *r, void *arg)
{
    struct leases *l = ((struct daemon *)arg)->leases;

    if (l != NULL)
        leases_raise_doubt(l, r->name, r->version, &r->hash);
}

/* Other content under the same name would corrupt the disk of an overlay that has no hash. */
static bool is_version_reserved(const char *name, const char *version,
                                const struct hash *hash, void *arg)
{
    const struct overlays *o = ((struct daemon *)arg)->overlays;
    const struct overlay_filter f = {
        .name = name, .version = version, .is_trusted = true};
    const struct registered_overlay *r;

    for (size_t it = 0; o != NULL && (r = overlays_next(o, &f, &it)) != NULL;)
        if (r->is_by_name && !hash_equal(&r->hash, hash))
            return true;
    return false;
}

static bool trusts_writers(void *arg)
{
    return node_trusts_image_writers(((struct daemon *)arg)->node);
}

static void get_cluster(struct hash *out, void *arg)
{
    node_trust_cluster(((struct daemon *)arg)->node, out);
}

static enum err accept_statement(const struct statement *s,
                                 const char *signature, const char *note,
                                 struct errmsg *em, void *arg)
{
    return node_trust_accept(((struct daemon *)arg)->node, s, signature, note,
                             NULL, em);
}

static void on_unverified(const struct statement *s, const char *signature,
                          void *arg)
{
    node_trust_note_unverified(((struct daemon *)arg)->node, s, signature);
}

static bool has_own_overlay(const char *name, const char *version,
                            const struct hash *hash, void *arg)
{
    const struct overlays *o = ((struct daemon *)arg)->overlays;
    const struct overlay_filter f = {
        .name = name, .version = version, .hash = hash, .is_own = true};

    return o != NULL && overlays_next(o, &f, &(size_t){0}) != NULL;
}

static void on_image_refused(enum statement_kind kind, const char *name,
                             const char *word, const char *reason,
                             const struct node_id *writer, void *arg)
{
    struct node *n = ((struct daemon *)arg)->node;

    if (reason != NULL)
        node_trust_refuse(n, kind, name, word, reason, writer);
    else
        node_trust_withdraw(n, kind, name, word);
}

static void on_members_changed(void *arg)
{
    struct daemon *d = arg;

    if (d->access != NULL)
        cluster_access_note_members(d->access);
    if (d->copies != NULL)
        copies_note_members(d->copies);
    if (d->leases != NULL)
        leases_note_members(d->leases);
    if (d->fleet_events != NULL)
        fleet_events_note_members(d->fleet_events);
}

static void on_tag_found(const struct peers_match *at, size_t len, void *arg)
{
    for (const struct peers_match *m = at; m < at + len; m++)
        for (size_t i = 0; i < m->peers_len; i++)
            copies_note_response(arg, &m->peers[i].id, &m->hash);
    copies_end_query(arg);
}

static bool is_other(const struct node_id *id, void *arg)
{
    return !node_id_equal(id, &((struct daemon *)arg)->node->key.id);
}

static bool is_source(const struct node_id *id, void *arg)
{
    return is_other(id, arg) && is_online(id, arg);
}

static size_t list_holders(const struct hash *h, struct node_id *out,
                           size_t max, void *arg)
{
    return image_holders(((struct daemon *)arg)->images, h, is_other, arg, out,
                         max);
}

static uint64_t space_needed(const struct hash *h, void *arg)
{
    const struct image *im =
        catalogue_find_hash(((struct daemon *)arg)->images, h);

    if (im == NULL)
        return 0;
    return im->allocated > 0 ? im->allocated : 1;
}

static void find_holders(const struct hash *h, struct lookup_options *out,
                         void *arg)
{
    out->hints_len = image_holders(((struct daemon *)arg)->images, h, is_source,
                                   arg, out->hints, LOOKUP_HINTS_MAX);
}

static void find_tag(const char *tag, struct copies_query *q, void *arg)
{
    const struct daemon *d = arg;
    struct peers_search search = {.options.reach = LOOKUP_MEMBERS};
    struct hold_subject s;
    const struct image *im = NULL;
    bool is_fixed;

    if (hold_parse_tag(tag, &s) == HOLD_IMAGE)
        im = catalogue_find(d->images, s.name, s.version, &is_fixed);
    if (im != NULL)
        find_holders(&im->hash, &search.options, arg);
    if (d->node->peers != NULL)
        peers_search_name(d->node->peers, tag, &search, COPIES_CONFIRM_MS,
                          on_tag_found, q);
    else
        copies_end_query(q);
}

/* A node that is stopping confirms no replica. */
static bool offers_tag(const char *tag, void *arg)
{
    const struct copies *k = ((struct daemon *)arg)->copies;

    return k != NULL && copies_offers_tag(k, tag);
}

static const struct progress_report *
find_progress(const struct node_id *node, const struct hash *h, void *arg)
{
    const struct rollouts *r = ((struct daemon *)arg)->rollouts;

    return r != NULL && r->progress != NULL
               ? progress_queries_find(r->progress, node, h)
               : NULL;
}

/* The modules that keep the disks of VMs readable. */
static enum err open_disks(struct daemon *d)
{
    enum err e =
        overlays_new(&(struct overlays_config){.loop = d->node->loop,
                                               .workers = d->node->workers,
                                               .catalogue = d->images,
                                               .data_dir = d->node->data_dir,
                                               .self = d->node->key.id,
                                               .is_member = is_member,
                                               .is_online = is_online,
                                               .may_have_moved = raise_doubt,
                                               .changed = on_overlays_changed,
                                               .arg = d},
                     &d->overlays);

    if (e == ERR_OK)
        e = leases_new(
            &(struct leases_config){.loop = d->node->loop,
                                    .workers = d->node->workers,
                                    .store = d->node->store,
                                    .catalogue = d->images,
                                    .overlays = d->overlays,
                                    .survey = copies_survey(d->copies),
                                    .transfers = d->node->transfers,
                                    .data_dir = d->node->data_dir,
                                    .self = d->node->key.id,
                                    .get_departure_ms = get_departure_ms,
                                    .arg = d},
            &d->leases);
    return e;
}

static enum err open_images(struct daemon *d)
{
    struct catalogue_config cfg = {.loop = d->node->loop,
                                   .docs = d->node->docs,
                                   .document = NODE_DOC_IMAGES,
                                   .changed = on_images_changed,
                                   .news = on_image_news,
                                   .trusts_writers = trusts_writers,
                                   .is_reserved = is_version_reserved,
                                   .has_own_overlay = has_own_overlay,
                                   .publishers = &d->node->trust.publishers,
                                   .counters = d->node->trust.counters,
                                   .get_cluster = get_cluster,
                                   .accept = accept_statement,
                                   .unverified = on_unverified,
                                   .refused = on_image_refused,
                                   .arg = d};
    struct copies_config copies = {.loop = d->node->loop,
                                   .store = d->node->store,
                                   .transfers = d->node->transfers,
                                   .self = d->node->key.id,
                                   .grace_ms = d->node->config->images_grace_ms,
                                   .cluster = hosts_placement_inputs(d->hosts),
                                   .find_tag = find_tag,
                                   .find_progress = find_progress,
                                   .arg = d};
    struct boot_profiles_config profiles = {
        .loop = d->node->loop,
        .workers = d->node->workers,
        .data_dir = d->node->data_dir,
        .prefetches = d->node->config->images_prefetch,
        .store = d->node->store,
        .transfers = d->node->transfers};
    enum err e = catalogue_new(&cfg, &d->images);

    if (e == ERR_OK)
        d->node->catalogue = (struct node_catalogue){find_holders, list_holders,
                                                     space_needed, d};
    profiles.catalogue = copies.catalogue = d->images;
    copies.labels = d->node->labels.text;
    if (e == ERR_OK)
        e = copies_new(&copies, &d->copies);
    d->node->images = (struct node_images){on_members_changed, d};
    if (d->node->peers != NULL)
        peers_filter_tags(d->node->peers, offers_tag, d);
    if (e == ERR_OK)
        e = open_disks(d);
    return e == ERR_OK ? boot_profiles_new(&profiles, &d->profiles) : e;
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
                                              d->hosts, d->reports,
                                              on_config_news, d},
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

enum err daemon_open_services(struct daemon *d, struct errmsg *em)
{
    enum err e = tunnels_new(d->node, &d->tunnels);

    if (e == ERR_OK)
        e = iroh_sockets_new(d->node, &d->iroh_sockets, em);
    if (e == ERR_OK)
        e = nat_new(d->node, &d->nat, em);
    if (e == ERR_OK)
        e = open_images(d);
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

/* ---- the HTTP server --------------------------------------------------------*/

static void on_draining(struct daemon *d)
{
    watch_status_stop(d);
    events_close(d->events);
    holds_stop(d->holds);
    long_polls_check(d, true);
    forward_server_close(d->forward_server);
}

static void on_drained(struct daemon *d)
{
    daemon_close(d);
    forwards_close(d->forwards);
}

static void stop_forward_server(struct daemon *d)
{
    forward_server_stop(d->forward_server);
}

static void on_stopped(struct daemon *d)
{
    loop_stop(d->node->loop);
}

static void record_call(struct call *c)
{
    call_audit(c);
    failed_calls_report(c);
}

/* Logins, the handles of images, and calls of other nodes and of services need no disk. If the disk
 * has blocked the loop, no job would end, not even with a timeout. */
static bool needs_disk(const struct call *c)
{
    enum scope scope = c->route->scope;

    if (daemon_loop_age_ms(c->daemon) > LOOP_BLOCKED_MS)
        return scope != SCOPE_NONE || c->route->handle == handle_readyz;
    if (scope == SCOPE_DOCS_READ &&
        strstr(c->target, "/" NODE_DOC_STATE "/") != NULL)
        return true; /* `firn status --all` would wait for the store */
    return route_is_write(c->route) && scope != SCOPE_NONE &&
           scope != SCOPE_NODE_READ && scope != SCOPE_IMAGES_READ &&
           scope != SCOPE_BLOBS_READ && scope != SCOPE_SERVICES_CALL;
}

/* Each call that waits for a stalled disk may occupy an HTTP thread. */
static bool admit_call(struct call *c)
{
    if (!call_is_allowed(c))
        return false;
    if (!disk_is_stalled() || !needs_disk(c))
        return true;
    reply_problem(c, PROBLEM_TOO_BUSY,
                  "The node's disk has not responded for %u seconds.",
                  disk_wait_s());
    return false;
}

static const struct api_hooks hooks = {
    .is_allowed = admit_call,
    .handle = node_names_handle,
    .audit = record_call,
    .add_headers = watch_status_add_header,
    .login_is_valid = caller_is_valid,
    .add_options = tus_add_options,
    .unlogged_handler = handle_logs,
    .draining = on_draining,
    .drained = on_drained,
    .stop_threads = stop_forward_server,
    .stopped = on_stopped,
};

enum err daemon_serve(struct daemon *d, struct errmsg *em)
{
    const struct api_context context = {.daemon = d,
                                        .node = d->node,
                                        .jobs = d->jobs,
                                        .boot = d->boot,
                                        .routes = &routes,
                                        .hooks = &hooks};
    enum err e = api_new(&context, &d->api, em);

    if (e == ERR_OK && d->reports != NULL)
        e = cluster_access_new(d->api, d->reports, &d->access, em);
    if (e == ERR_OK)
        e = forward_server_new(d->api, d->node, d->registry,
                               &d->forward_server);
    if (e == ERR_OK)
        e = forwards_new(d->api, d->node, d->directory, d->forward_server,
                         &d->forwards);
    return e == ERR_OK ? api_start(d->api, em) : e;
}

static void log_addresses(const struct daemon *d)
{
    struct addr a[CONFIG_MAX_ADDRS];
    char text[ADDR_TEXT_SIZE], id[NODE_ID_HEX_SIZE];
    size_t len = api_bound(d->api, a, CONFIG_MAX_ADDRS);

    node_id_hex(&d->node->key.id, id);
    log_lifecycle(LOG_NODE, "firnd %s: node %s, data in %s", FIRN_VERSION, id,
                  d->node->data_dir);
    for (size_t i = 0; i < len; i++) {
        addr_format(&a[i], text);
        log_info(LOG_HTTP, "serving on http%s://%s/",
                 api_is_guarded(d->api, &a[i]) ? "s" : "", text);
    }
    if (*api_socket(d->api) != '\0')
        log_info(LOG_HTTP, "serving on unix:%s", api_socket(d->api));
    if (d->nbd != NULL)
        log_info(LOG_IMAGES, "serving NBD on %s", d->node->config->nbd_listen);
    len = node_p2p_bound(d->node, a, CONFIG_MAX_ADDRS);
    for (size_t i = 0; i < len; i++) {
        addr_format(&a[i], text);
        log_info(LOG_QUIC, "listening on %s", text);
    }
}

/* The owner of the node authenticates with the file `owner`, and other users with a
 * password. Until a password exists, a setup code in the log takes its place. */
static void prepare_login(const struct daemon *d)
{
    struct access *access = api_access(d->api);
    struct addr a[CONFIG_MAX_ADDRS], open = {0};
    size_t len = api_bound(d->api, a, CONFIG_MAX_ADDRS);
    char code[USERS_CODE_SIZE], text[ADDR_TEXT_SIZE];
    struct errmsg em = {0};
    const char *pin = "";
    enum err e = ERR_OK;

    for (size_t i = 0; i < len; i++)
        if (api_is_guarded(d->api, &a[i]))
            open = a[i];
    if (open.sa.sa_family != AF_UNSPEC)
        e = api_tls_pin(d->api, &pin, &em);
    if (e == ERR_OK)
        e = access_open_owner(access, a, len, pin);
    if (e != ERR_OK)
        log_warn(LOG_HTTP,
                 "cannot write %s/owner: %s; once a password is set, `firn` "
                 "will need a token even on this machine",
                 d->node->data_dir, err_text(e));
    if (*pin != '\0')
        log_info(LOG_HTTP, "fingerprint of the certificate: %s", pin);
    if (open.sa.sa_family == AF_UNSPEC ||
        users_require_login(access_users(access)))
        return;
    addr_format(&open, text);
    users_make_code(access_users(access), code);
    log_secret(LOG_HTTP,
               "no password is set: run `firn passwd`, or open "
               "https://%s/ and use the code %s",
               text, code);
}

void daemon_announce(const struct daemon *d)
{
    log_addresses(d);
    prepare_login(d);
}

/* ---- stopping -----------------------------------------------------------*/

void daemon_stop(struct daemon *d)
{
    stop_stage_set("HTTP requests");
    api_stop(d->api);
}

void daemon_close(struct daemon *d)
{
    watch_status_stop(d);
    job_queue_close(d->jobs);
    leases_stop(d->leases);
    nbd_close(d->nbd);
    long_polls_check(d, true);
    events_close(d->events);
}

static void close_images(struct daemon *d)
{
    leases_free(d->leases);
    d->leases = NULL; /* the catalogue may still report changes */
    overlays_free(d->overlays);
    d->overlays = NULL;
    boot_profiles_free(d->profiles);
    copies_free(d->copies);
    d->copies = NULL; /* members may still query tags */
    if (d->node != NULL)
        d->node->catalogue = (struct node_catalogue){0};
    catalogue_free(d->images);
}

static void note_tunnelled(struct conn *c, void *has_any)
{
    struct addr remote;
    enum quic_detour_kind kind;

    conn_remote(c, &remote);
    kind = quic_detour_kind(&remote);
    *(bool *)has_any |= kind == QUIC_BY_HTTPS || kind == QUIC_BY_IROH;
}

/* node_close() runs after the tunnels and the sockets of iroh relays have closed. The peers behind
 * them would receive no goodbye, and would report this node as lost. */
static void close_p2p_if_tunnelled(struct node *n)
{
    bool is_tunnelled = false;

    if (n != NULL && n->quic != NULL)
        quic_each_conn(n->quic, note_tunnelled, &is_tunnelled);
    if (!is_tunnelled)
        return;
    transfers_leave(n->transfers);
    node_p2p_close(n);
    for (uint64_t end_ms = clock_mono_ms() + TUNNEL_FLUSH_MS;
         clock_mono_ms() < end_ms;)
        loop_run_once(n->loop, 20);
}

void daemon_free(struct daemon *d)
{
    if (d == NULL)
        return;
    timer_free(d->tick);
    stop_stage_set("log shipping");
    shipper_flush(d->shipper);
    stop_stage_set("the cluster's logins");
    cluster_access_free(d->access);
    d->access = NULL;
    stop_stage_set("forwarded requests");
    forward_server_free(d->forward_server);
    forwards_free(d->forwards);
    api_free(d->api);
    if (d->events != NULL)
        daemon_close(d);
    stop_stage_set("uploads");
    resumables_close(d->uploads);
    stop_stage_set("log exchanges");
    log_exchanges_close(d->log_exchanges);
    shipper_free(d->shipper);
    log_exchanges_free(d->log_exchanges);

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
    close_images(d);

    /* Deliver the last messages that the HTTP threads posted. */
    if (d->node != NULL)
        loop_run_once(d->node->loop, 0);
    stop_stage_set("state files");
    collection_cache_free(d->collections);
    directory_free(d->directory);
    registry_free(d->registry);
    hosts_close(d->hosts);
    history_free(d->history);
    begun_downloads_free(d->downloads);
    fleet_events_free(d->fleet_events);
    d->fleet_events = NULL; /* members may still disconnect */
    events_free(d->events);
    diag_free(d->diag);
    job_queue_free(d->jobs);
    stop_stage_set("port mapping and tunnels");
    nat_free(d->nat);
    close_p2p_if_tunnelled(d->node);
    iroh_sockets_free(d->iroh_sockets);
    tunnels_free(d->tunnels);
    own_log_close(d->log);
    node_close(d->node);
    resumables_free(d->uploads);
    holds_free(d->holds);
    rollouts_free(d->rollouts);
    config_replicas_free(d->config_replicas);
    config_cleanup_free(d->config_cleanup);
    config_followers_free(d->config_followers);
    configs_free(d->configs);
    host_reports_free(d->reports);
    hosts_free(d->hosts);
    hits_free(d->hits);
    free(d);
}

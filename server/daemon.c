#include "server/daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>

#include "base/disk_monitor.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/pages.h"
#include "base/rng.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "server/api/auth/login.h"
#include "server/api/begun_downloads.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/blobs/hits.h"
#include "server/api/cluster/node_names.h"
#include "server/api/files/name_import.h"
#include "server/api/files/tag_rules.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/api/status/events.h"
#include "server/api/status/failed_calls.h"
#include "server/api/status/fleet_events.h"
#include "server/api/status/history.h"
#include "server/api/uploads/tus.h"
#include "server/api/watch_status.h"
#include "server/files/files.h"
#include "server/files/shares.h"
#include "server/findings/tasks.h"
#include "server/fleet/fleet.h"
#include "server/fleet/hosts/hosts.h"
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
#include "server/node/migrate/member_list.h"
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
    const struct config *now = fleet_get_settings(d->fleet);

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

static void start_ticks(struct daemon *d, uint64_t period_ms)
{
    d->tick_period_ms = period_ms;
    timer_start_repeat(d->tick, period_ms);
}

static void on_tick(struct timer *t, void *arg)
{
    struct daemon *d = arg;

    atomic_store(&d->last_tick_ms, clock_mono_ms());
    job_queue_expire(d->jobs);
    long_polls_check(d, false);
    events_check(d->events);
    tick_logs(d);
    fleet_tick(d->fleet, d->tick_period_ms, events_sinks(d->events) > 0);
    if (++d->ticks % TICKS_PER_SAMPLE == 0)
        history_sample(d);
    if (d->ticks % TICKS_PER_TRIM == 0)
        heap_trim();
    if (d->ticks % TICKS_PER_SECOND != 0)
        return;
    migrate_member_list(d->node);
    watch_status_tick(d);
    diag_look(d->diag);
    fleet_events_tick(d->fleet_events);
    if (d->ticks % (FAILED_CALLS_PERIOD_S * TICKS_PER_SECOND) == 0)
        failed_calls_end_period(d);
    /* The link record publishes the result. */
    if (d->ticks % TICKS_PER_CACHE_MEASURE == TICKS_PER_SECOND)
        store_measure_cache(d->node->store, NULL, NULL);
    file_list_tick(d->files);
    name_import_tick(d->name_import);
    begun_downloads_tick(d->downloads);
    transfers_tick(d->node->transfers);
    collection_cache_sweep(d->collections);
    resumables_tick(d->uploads);
    fleet_view_tick(d->node);
    hosts_tick(d->hosts);
    cluster_save_deferred(d->node);
    directory_update(d->directory);
    fleet_tick_second(d->fleet);
    if (d->api != NULL)
        api_sweep(d->api);
    if (may_skip_tick(d)) {
        d->ticks++;
        start_ticks(d, 2 * TICK_MS);
    } else {
        start_ticks(d, TICK_MS);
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

static void on_configs_changed(void *arg)
{
    long_polls_notify(arg, LONG_POLL_CONFIGS);
}

static void on_members_changed(void *arg)
{
    const struct daemon *d = arg;

    if (d->fleet_events != NULL)
        fleet_events_note_members(d->fleet_events);
}

/* The catalogue also records the drains. */
static void on_images_changed(void *arg)
{
    long_polls_notify(arg, LONG_POLL_IMAGES);
    on_members_changed(arg);
}

static void on_image_news(const struct image_news *news, void *arg)
{
    fleet_events_note_image(((struct daemon *)arg)->fleet_events, news);
}

static void on_config_news(enum config_news news, const char *name,
                           uint64_t revision, const struct node_id *node,
                           void *arg)
{
    fleet_events_note_config(((struct daemon *)arg)->fleet_events, news, name,
                             revision, node);
}

static void on_rollout_news(const struct rollout_news *news, void *arg)
{
    fleet_events_note_rollout(((struct daemon *)arg)->fleet_events, news);
}

static const struct fleet_listener fleet_listener = {
    .images_changed = on_images_changed,
    .configs_changed = on_configs_changed,
    .members_changed = on_members_changed,
    .image_news = on_image_news,
    .config_news = on_config_news,
    .rollout_news = on_rollout_news,
};

/* Otherwise systemd would kill a node whose import makes progress, but takes longer than TimeoutStartSec. */
static void extend_start(void)
{
    static uint64_t next_ms;

    if (clock_mono_ms() < next_ms)
        return;
    next_ms = clock_mono_ms() + 1000;
    (void)sd_notify(0, "EXTEND_TIMEOUT_USEC=90000000\n"
                       "STATUS=importing the names of files");
}

enum err daemon_new(const struct config *config, struct daemon **out,
                    struct errmsg *em)
{
    struct daemon *d = calloc(1, sizeof *d);
    enum err e;

    if (d == NULL || fleet_new(&fleet_listener, d, &d->fleet) != ERR_OK) {
        free(d);
        return ERR_NOMEM;
    }
    list_init(&d->long_polls);
    snprintf(d->boot, sizeof d->boot, "%06x", (unsigned)rng_below(1u << 24));
    e = node_open(config, &d->node, em);
    if (e == ERR_OK)
        fleet_attach(d->fleet, d->node);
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
        migrate_member_list(d->node);
    if (e == ERR_OK)
        e = file_list_new(d->node, &d->files);
    if (e == ERR_OK)
        e = name_import_new(d->node, d->files, extend_start, &d->name_import);
    if (e == ERR_OK)
        file_shares_start(d->files);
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
    transfers_on_labelled(d->node->transfers, tag_rules_write_transfer, d);
    tick_logs(d);
    start_ticks(d, TICK_MS);
    *out = d;
    return ERR_OK;
}

enum err daemon_open_services(struct daemon *d, struct errmsg *em)
{
    enum err e = tunnels_new(d->node, &d->tunnels);

    if (e == ERR_OK)
        e = iroh_sockets_new(d->node, &d->iroh_sockets, em);
    if (e == ERR_OK)
        e = nat_new(d->node, &d->nat, em);
    return e == ERR_OK ? fleet_open(d->fleet, d->hosts, d->files, em) : e;
}

/* ---- the HTTP server --------------------------------------------------------*/

static void on_draining(struct daemon *d)
{
    watch_status_stop(d);
    events_close(d->events);
    fleet_begin_stop(d->fleet);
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

    if (e == ERR_OK)
        e = fleet_open_logins(d->fleet, d->api, em);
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
    fleet_announce(d->fleet);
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
    char code[USERS_CODE_SIZE];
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
    users_make_code(access_users(access), code);
    /* The line names no URL, because a browser cannot open a wildcard address. */
    log_secret(LOG_HTTP,
               "no password is set: run `firn passwd`, or open the dashboard "
               "and enter the code %s",
               code);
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
    fleet_stop_reads(d->fleet);
    long_polls_check(d, true);
    events_close(d->events);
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
    fleet_close_logins(d->fleet);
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
    stop_stage_set("the list of files");
    name_import_close(d->name_import);
    file_list_close(d->files);
    fleet_close(d->fleet);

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
    name_import_free(d->name_import);
    file_list_free(d->files);
    d->files = NULL; /* the store may still call back */
    node_close(d->node);
    resumables_free(d->uploads);
    fleet_free(d->fleet);
    hosts_free(d->hosts);
    hits_free(d->hits);
    free(d);
}

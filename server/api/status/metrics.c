/* GET /metrics, and the metrics of the core. fleet_metrics.c has those of the fleet.
 *
 * Names: `firn_`, base units, `_total` for counters; no ids as labels, except those
 * of the metrics.max_peers peers with the most traffic. A family with names as labels has a fixed
 * maximum of samples. The scope metrics:read does not allow a caller to list images, so only
 * firn_image_in_use and firn_rollout_stuck name any, and not to CALLER_ACCOUNT. */
#include <inttypes.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/log.h"
#include "documents/documents.h"
#include "peers/membership/member_traffic.h"
#include "server/api/routes.h"
#include "server/api/status/events.h"
#include "server/api/status/fleet_metrics.h"
#include "server/api/status/metrics_text.h"
#include "server/api/status/prometheus.h"
#include "server/findings/findings.h"
#include "server/fleet/hosts/hosts.h"
#include "server/forward/forward.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/services/directory.h"
#include "server/services/registry.h"
#include "store/cache_stats.h"
#include "transfers/transfer_import.h"

#define OFFLINE_MAX 32

struct metrics_job {
    struct findings findings;
    /* ---- */
    size_t event_clients;
    uint64_t events; /* published since the start */
    struct store_space space;
    /* The first offline members in order of id, so that all nodes name the same members. */
    char offline[OFFLINE_MAX][PROMETHEUS_INSTANCE_SIZE];
    size_t offline_len;
    uint64_t consumer_refusals[CONSUMER_PROTOCOLS];
    uint64_t member_list_bytes;
    uint64_t failed_import_ms;
    uint64_t own_services, online_services, offline_services;
    uint64_t publishers, refused, refusals_total;
    bool has_unsaved_counters;
    struct fleet_metrics fleet;
};

/* ---- the modules --------------------------------------------------------*/

static void add_node(struct metrics *m, const struct node *n)
{
    metrics_family(m, "firn_build_info", "gauge", "Version of firnd.");
    metrics_add(m, "{version=\"%s\"} 1", FIRN_VERSION);
    metrics_family(m, "firn_uptime_seconds", "gauge",
                   "Time since the node was started.");
    metrics_add(m, " %.3f",
                (double)(clock_mono_ms() - n->started_mono_ms) / 1000);
}

static void add_damage(struct metrics *m, const struct store_stats *s)
{
    metrics_counter(m, "firn_store_damaged_groups_total",
                    "Chunk groups (blocks of a blob that are verified as a "
                    "unit) found damaged on disk.",
                    s->damaged_groups);
    metrics_gauge(m, "firn_store_damaged_blobs",
                  "Blobs that were found damaged and are not yet repaired.",
                  s->damaged_blobs);
    metrics_gauge(m, "firn_store_damage_timestamp_seconds",
                  "Unix time at which a blob was last found damaged, even "
                  "before a restart; 0 means never.",
                  s->damage_ms / 1000);
    metrics_counter(m, "firn_store_scrub_passes_total",
                    "Completed passes of the scrub, the background check that "
                    "verifies every blob.",
                    s->scrub.passes);
    metrics_counter(
        m, "firn_store_scrub_blobs_total",
        "Blobs that the scrub (background verification) has checked.",
        s->scrub.blobs);
    metrics_counter(
        m, "firn_store_scrub_bytes_total",
        "Bytes that the scrub (background verification) has checked.",
        s->scrub.bytes);
    metrics_counter(
        m, "firn_store_scrub_damaged_blobs_total",
        "Blobs in which the scrub (background verification) has found damage.",
        s->scrub.damaged_blobs);
    metrics_gauge(m, "firn_store_scrub_completed_timestamp_seconds",
                  "Unix time at which the latest scrub pass completed; 0 if no "
                  "pass has completed.",
                  s->scrub.ended_ms / 1000);
}

static void add_store(struct metrics *m, const struct store_stats *s)
{
    metrics_family(m, "firn_blobs", "gauge", "Blobs in the store.");
    metrics_add(m, "{state=\"complete\"} %" PRIu64, s->blobs_complete);
    metrics_add(m, "{state=\"partial\"} %" PRIu64, s->blobs_partial);
    metrics_family(m, "firn_blob_store_bytes", "gauge",
                   "Bytes of verified blob data in the store.");
    metrics_add(m, "{state=\"complete\"} %" PRIu64, s->bytes_complete);
    metrics_add(m, "{state=\"partial\"} %" PRIu64, s->bytes_partial);
    metrics_gauge(m, "firn_blob_store_allocated_bytes",
                  "Bytes that all blobs occupy, without holes. The quota "
                  "limits this value.",
                  s->bytes_allocated);
    metrics_gauge(m, "firn_blob_store_cache_allocated_bytes",
                  "Bytes that cached blobs occupy, without holes.",
                  s->bytes_cached_allocated);
    metrics_gauge(m, "firn_blob_store_quota_bytes",
                  "Maximum allocated bytes of all blobs; 0 means no quota.",
                  s->quota);
    metrics_gauge(
        m, "firn_blob_store_cache_bytes",
        "Bytes of cached blobs, which are evicted when space is needed.",
        s->bytes_cached);
    metrics_counter(m, "firn_gc_blobs_total",
                    "Cached blobs evicted to free space.", s->freed_blobs);
    metrics_counter(m, "firn_gc_freed_bytes_total",
                    "Bytes freed by evicting cached blobs.", s->freed_bytes);
    metrics_gauge(m, "firn_tags", "Tags.", s->tags);
    metrics_gauge(m, "firn_store_adds",
                  "Blobs that are being added to the store.", s->adds_open);
    metrics_gauge(m, "firn_store_scans_waiting",
                  "Blobs waiting to be scanned after a crash.",
                  s->scans_waiting);
    metrics_gauge(m, "firn_store_flushes_waiting",
                  "Complete blobs not yet flushed to disk.",
                  s->flushes_waiting);
    add_damage(m, s);
    metrics_counter(m, "firn_store_commits_total",
                    "Database transactions committed.", s->commits);
    metrics_gauge(m, "firn_store_healthy",
                  "1 if the store accepts writes, otherwise 0.",
                  s->health == ERR_OK && !disk_is_stalled());
    metrics_gauge(
        m, "firn_disk_stalled",
        "1 if the disk of the data directory is not responding, otherwise 0.",
        disk_is_stalled());
    metrics_gauge(m, "firn_disk_free_bytes",
                  "Free bytes on the file system of the data directory.",
                  s->disk_free);
    metrics_gauge(m, "firn_disk_size_bytes",
                  "Size in bytes of the file system of the data directory.",
                  s->disk_total);
}

static void add_cache(struct metrics *m, struct store *store)
{
    struct cache_stats s = store_get_cache_stats(store);

    metrics_counter(m, "firn_cache_hits_total",
                    "Requests of clients for content that was complete on "
                    "this node.",
                    s.hits);
    metrics_counter(m, "firn_cache_misses_total",
                    "Requests of clients for content that was absent or "
                    "partial on this node.",
                    s.misses);
}

static void add_by_limit(struct metrics *m, const struct store_stats *s,
                         uint64_t disk, uint64_t quota)
{
    metrics_add(m, "{limit=\"store.min_free\"} %" PRIu64, disk);
    if (s->quota != 0)
        metrics_add(m, "{limit=\"store.quota\"} %" PRIu64, quota);
}

static void add_space(struct metrics *m, const struct store_stats *s,
                      const struct store_space *space)
{
    metrics_family(m, "firn_store_free_bytes", "gauge",
                   "Bytes that can be added before the store reaches a limit, "
                   "store.min_free or store.quota. Cached files that can be "
                   "evicted count as free.");
    add_by_limit(m, s, space->disk, space->quota);
    metrics_family(m, "firn_store_capacity_bytes", "gauge",
                   "Bytes that each limit allows: the size of the file system "
                   "minus store.min_free, or store.quota.");
    add_by_limit(m, s,
                 s->disk_total > s->min_free ? s->disk_total - s->min_free : 0,
                 s->quota);
}

static void add_quic(struct metrics *m, const struct quic_stats *q)
{
    metrics_gauge(m, "firn_quic_connections",
                  "Open QUIC connections to other nodes.", q->conns_open);
    metrics_gauge(m, "firn_quic_threads",
                  "Transport threads that have started.", q->threads);
    metrics_family(m, "firn_quic_handshakes_total", "counter",
                   "Incoming and outgoing QUIC handshakes, by result.");
    metrics_add(m, "{result=\"ok\"} %" PRIu64, q->handshakes_ok);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, q->handshakes_failed);
    metrics_family(m, "firn_quic_datagrams_total", "counter",
                   "UDP datagrams received and sent.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, q->datagrams_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, q->datagrams_tx);
    metrics_family(m, "firn_quic_bytes_total", "counter",
                   "Bytes of UDP payload received and sent.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, q->bytes_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, q->bytes_tx);
    metrics_counter(m, "firn_quic_packets_lost_total",
                    "QUIC packets declared lost.", q->packets_lost);
    metrics_counter(m, "firn_quic_datagrams_dropped_total",
                    "Datagrams dropped because they were misdirected or "
                    "malformed, or exceeded a limit.",
                    q->datagrams_dropped);
    metrics_counter(m, "firn_quic_retries_total",
                    "QUIC Retry packets sent to validate a client's address.",
                    q->retries_sent);
    metrics_counter(m, "firn_quic_stateless_resets_total",
                    "Stateless resets sent.", q->stateless_resets_sent);
    metrics_counter(m, "firn_quic_limits_hit_total",
                    "Times that a QUIC resource limit was reached.",
                    q->limits_hit);
    metrics_family(m, "firn_disco_messages_total", "counter",
                   "DISCO messages received.");
    metrics_add(m, "{kind=\"ping\"} %" PRIu64, q->disco_pings_rx);
    metrics_add(m, "{kind=\"pong\"} %" PRIu64, q->disco_pongs_rx);
    metrics_add(m, "{kind=\"rejected\"} %" PRIu64, q->disco_rejected);
}

static void add_durations(struct metrics *m, const struct blobs_stats *b)
{
    static const double bounds[] = BLOBS_DURATION_BOUNDS;

    metrics_family(m, "firn_transfer_duration_seconds", "histogram",
                   "Duration of completed transfers.");
    metrics_add_buckets(m, bounds, b->duration_count, BLOBS_DURATION_BUCKETS,
                        b->duration_sum_s);
}

static void add_transfer_bytes(struct metrics *m, const struct blobs_stats *b)
{
    metrics_family(m, "firn_transfer_bytes_total", "counter",
                   "Content bytes transferred between nodes.");
    metrics_add(m, "{direction=\"in\",kind=\"verified\"} %" PRIu64,
                b->bytes_rx);
    metrics_add(m, "{direction=\"in\",kind=\"wasted\"} %" PRIu64,
                b->bytes_wasted);
    metrics_add(m, "{direction=\"out\",kind=\"verified\"} %" PRIu64,
                b->bytes_tx);
    metrics_counter(m, "firn_transfer_copied_bytes_total",
                    "Bytes copied from a similar local blob (the base of a "
                    "transfer) instead of being downloaded.",
                    b->bytes_copied);
    metrics_family(m, "firn_transfer_wire_bytes_total", "counter",
                   "Bytes of blob responses as they crossed the network, "
                   "including hashes.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, b->bytes_wire);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, b->bytes_wire_tx);
    metrics_counter(m, "firn_transfer_cross_site_bytes_total",
                    "Bytes that transfers received from nodes outside this "
                    "node's site. Always 0 without the label site.",
                    b->bytes_cross_site);
    metrics_family(m, "firn_transfer_saved_bytes_total", "counter",
                   "Content bytes that downloads did not have to receive, by "
                   "reason: zeros, compression or base.");
    metrics_add(m, "{reason=\"zeros\"} %" PRIu64, b->bytes_zeros);
    metrics_add(m, "{reason=\"compression\"} %" PRIu64, b->bytes_compression);
    metrics_add(m, "{reason=\"base\"} %" PRIu64, b->bytes_copied);
}

static void add_blobs(struct metrics *m, const struct blobs_stats *b)
{
    add_transfer_bytes(m, b);
    metrics_family(m, "firn_transfers", "gauge",
                   "Unfinished transfers, by state.");
    metrics_add(m, "{state=\"queued\"} %" PRIu64, b->transfers_queued);
    metrics_add(m, "{state=\"running\"} %" PRIu64, b->transfers_running);
    metrics_add(m, "{state=\"paused\"} %" PRIu64, b->transfers_paused);
    metrics_family(m, "firn_transfers_total", "counter",
                   "Finished transfers, by result.");
    metrics_add(m, "{result=\"completed\"} %" PRIu64, b->transfers_completed);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, b->transfers_failed);
    metrics_add(m, "{result=\"cancelled\"} %" PRIu64, b->transfers_cancelled);
    metrics_family(m, "firn_imports_total", "counter",
                   "Finished imports from a URL, by result.");
    metrics_add(m, "{result=\"completed\"} %" PRIu64, b->imports_completed);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, b->imports_failed);
    metrics_add(m, "{result=\"cancelled\"} %" PRIu64, b->imports_cancelled);
    metrics_counter(m, "firn_import_bytes_total",
                    "Bytes that imports received from their origins.",
                    b->import_bytes);
    metrics_counter(m, "firn_transfer_retries_total",
                    "Retries of transfers after a failed attempt.",
                    b->transfers_retried);
    add_durations(m, b);
    metrics_counter(m, "firn_verify_failures_total",
                    "Times that data from a peer failed hash verification.",
                    b->verify_failures);
    metrics_family(m, "firn_blob_requests_total", "counter",
                   "Blob requests from peers, by result. The source local "
                   "counts requests made on this node that needed no peer.");
    metrics_add(m, "{source=\"peer\",result=\"ok\"} %" PRIu64,
                b->requests_rx - b->requests_not_found - b->requests_limited);
    metrics_add(m, "{source=\"peer\",result=\"not_found\"} %" PRIu64,
                b->requests_not_found);
    metrics_add(m, "{source=\"peer\",result=\"limited\"} %" PRIu64,
                b->requests_limited);
    metrics_add(m, "{source=\"peer\",result=\"refused\"} %" PRIu64,
                b->requests_refused);
    metrics_add(m, "{source=\"peer\",result=\"bad\"} %" PRIu64,
                b->requests_bad);
    metrics_add(m, "{source=\"local\",result=\"ok\"} %" PRIu64, b->local_hits);
    metrics_counter(
        m, "firn_pulls_total",
        "Number of HTTP requests for blobs that were still being downloaded.",
        b->pulls);
    metrics_gauge(m, "firn_pulls",
                  "Number of active HTTP requests for blobs that are still "
                  "being downloaded.",
                  b->pulls_active);
    metrics_gauge(
        m, "firn_serving",
        "Number of requests from peers that this node is currently serving.",
        b->serving);
}

static void add_limits(struct metrics *m, const struct limits_stats *l)
{
    metrics_family(m, "firn_limit_waits_total", "counter",
                   "Times that blob data was delayed by a speed limit.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, l->waits[LIMIT_DOWN]);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, l->waits[LIMIT_UP]);
    metrics_family(
        m, "firn_rate_limited_bytes_total", "counter",
        "Bytes of blob data transferred while a speed limit applied.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, l->taken[LIMIT_DOWN]);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, l->taken[LIMIT_UP]);
}

static void add_log(struct metrics *m, const struct stats_job *s)
{
    metrics_family(m, "firn_log_lines_total", "counter",
                   "Lines logged, by level.");
    metrics_add(m, "{level=\"debug\"} %llu", log_count(LOG_DEBUG));
    metrics_add(m, "{level=\"info\"} %llu", log_count(LOG_INFO));
    metrics_add(m, "{level=\"warn\"} %llu", log_count(LOG_WARN));
    metrics_add(m, "{level=\"error\"} %llu", log_count(LOG_ERROR));
    metrics_counter(
        m, "firn_log_lines_dropped_total",
        "Log lines dropped because standard error did not accept them.",
        log_dropped());
    metrics_counter(m, "firn_log_lines_unsaved_total",
                    "Log lines that were not written to disk, because of an "
                    "error or a flood.",
                    s->log_unsaved);
    metrics_counter(m, "firn_log_lines_shipped_total",
                    "Log and audit lines that log holders acknowledged, "
                    "counted for each holder.",
                    s->shipping.shipped);
    metrics_counter(m, "firn_log_lines_unshipped_total",
                    "Log and audit lines that were not shipped, because of a "
                    "flood.",
                    s->shipping.dropped);
    metrics_gauge(m, "firn_log_holders",
                  "Members that currently receive this node's lines.",
                  s->shipping.holders_len);
}

static void add_syncs(struct metrics *m, const struct docs_stats *s)
{
    metrics_family(m, "firn_docs_syncs_total", "counter",
                   "Finished document syncs, by result; the result is refused "
                   "if this node does not have the document.");
    metrics_add(m, "{result=\"ok\"} %" PRIu64, s->syncs_ok);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, s->syncs_failed);
    metrics_add(m, "{result=\"refused\"} %" PRIu64, s->syncs_refused);
    metrics_counter(m, "firn_docs_sync_rounds_total",
                    "Messages received in document syncs.", s->rounds);
    metrics_family(m, "firn_docs_sync_entries_total", "counter",
                   "Entries received and sent in document syncs.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, s->entries_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, s->entries_tx);
    metrics_family(m, "firn_docs_sync_bytes_total", "counter",
                   "Bytes received and sent in document syncs.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, s->bytes_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, s->bytes_tx);
}

static void metrics_docs(struct metrics *m, const struct docs_stats *s)
{
    metrics_gauge(m, "firn_docs", "Documents.", s->docs);
    metrics_gauge(m, "firn_docs_syncing", "Document syncs in progress.",
                  s->syncing);
    metrics_gauge(m, "firn_docs_neighbors",
                  "Connected peers that this node notifies of document changes "
                  "immediately, summed over all documents.",
                  s->neighbors);
    metrics_gauge(m, "firn_docs_values_missing",
                  "Document values that are waiting to be downloaded.",
                  s->contents_missing);
    metrics_family(m, "firn_docs_entries_total", "counter",
                   "Document entries stored, by origin (written locally or "
                   "received from a peer).");
    metrics_add(m, "{origin=\"local\"} %" PRIu64, s->entries_local);
    metrics_add(m, "{origin=\"remote\"} %" PRIu64, s->entries_remote);
    add_syncs(m, s);
    metrics_counter(
        m, "firn_docs_conflicts_total",
        "Document entries received that were older than a local entry of the "
        "same author. Conflicts between different authors are not counted.",
        s->conflicts);
    metrics_counter(m, "firn_docs_refused_total",
                    "Document entries received that were forged or malformed.",
                    s->refused);
    metrics_family(m, "firn_docs_values_total", "counter",
                   "Document values fetched from peers.");
    metrics_add(m, "{result=\"ok\"} %" PRIu64, s->contents_fetched);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, s->contents_failed);
    metrics_family(
        m, "firn_docs_lag_seconds", "gauge",
        "Time between the writing of a document entry on another node and its "
        "arrival here, for the latest entry received as a live update.");
    metrics_add(m, " %.6f", (double)s->lag_us / 1e6);
}

/* ---- HTTP ---------------------------------------------------------------*/

#define LABELS_MAX 128

static const char *route_path(unsigned route)
{
    return route < routes.len ? routes.at[route].path : "none";
}

static const char *route_method(unsigned route)
{
    return route < routes.len ? routes.at[route].method : "any";
}

static void labels(unsigned route, unsigned code, char out[static LABELS_MAX])
{
    static const unsigned codes[] = HTTP_STATS_CODES;
    int len = snprintf(out, LABELS_MAX, "method=\"%s\",route=\"%s\",code=\"",
                       route_method(route), route_path(route));

    if (codes[code] != 0)
        snprintf(out + len, LABELS_MAX - (size_t)len, "%u\"", codes[code]);
    else
        snprintf(out + len, LABELS_MAX - (size_t)len, "other\"");
}

static unsigned long long count_of(struct http_stat *s)
{
    unsigned long long sum = 0;

    for (unsigned i = 0; i < HTTP_STATS_BUCKETS; i++)
        sum += atomic_load(&s->buckets[i]);
    return sum;
}

static void add_histogram(struct metrics *m, struct http_stat *s,
                          const char *names)
{
    static const double bounds[] = HTTP_STATS_BOUNDS;
    unsigned long long sum = 0;

    for (unsigned i = 0; i < HTTP_STATS_BUCKETS; i++) {
        sum += atomic_load(&s->buckets[i]);
        if (i + 1 < HTTP_STATS_BUCKETS)
            metrics_add(m, "_bucket{%s,le=\"%g\"} %llu", names, bounds[i], sum);
        else
            metrics_add(m, "_bucket{%s,le=\"+Inf\"} %llu", names, sum);
    }
    metrics_add(m, "_sum{%s} %.6f", names,
                (double)atomic_load(&s->sum_us) / 1e6);
    metrics_add(m, "_count{%s} %llu", names, sum);
}

/* For all that were ever counted. */
static void each(struct metrics *m, struct http_stats *s,
                 void (*add)(struct metrics *m, struct http_stat *at,
                             const char *names))
{
    char names[LABELS_MAX];

    for (unsigned r = 0; r < HTTP_STATS_ROUTES; r++) {
        for (unsigned c = 0; c < HTTP_STATS_CODES_LEN; c++) {
            if (count_of(&s->at[r][c]) == 0)
                continue;
            labels(r, c, names);
            add(m, &s->at[r][c], names);
        }
    }
}

static void add_count(struct metrics *m, struct http_stat *s, const char *names)
{
    metrics_add(m, "{%s} %llu", names, count_of(s));
}

static void add_certificate(struct metrics *m, struct http_tls *tls)
{
    struct errmsg problem;
    uint64_t expires_ms;

    if (tls == NULL)
        return;
    http_tls_state(tls, &expires_ms, &problem);
    metrics_gauge(m, "firn_http_certificate_expires_timestamp_seconds",
                  "Unix time at which the TLS certificate expires.",
                  expires_ms / 1000);
}

static void metrics_http(struct metrics *m, struct http_stats *s)
{
    metrics_gauge(m, "firn_http_connections", "Open HTTP client connections.",
                  atomic_load(&s->connections));
    metrics_gauge(m, "firn_http_requests_running", "HTTP requests in progress.",
                  atomic_load(&s->calls));
    metrics_counter(m, "firn_http_header_timeouts_total",
                    "HTTP clients that timed out while sending a request.",
                    atomic_load(&s->header_timeouts));
    metrics_counter(
        m, "firn_http_idle_closed_total",
        "Idle HTTP connections closed to make space for new connections.",
        atomic_load(&s->idle_closed));
    metrics_counter(
        m, "firn_http_refused_total",
        "HTTP requests rejected because of their Host or Origin header.",
        atomic_load(&s->refused));
    metrics_family(m, "firn_http_requests_total", "counter",
                   "HTTP requests completed.");
    each(m, s, add_count);
    metrics_family(m, "firn_http_request_duration_seconds", "histogram",
                   "Time from the first line of an HTTP request to the end of "
                   "its response.");
    each(m, s, add_histogram);
}

/* ---- peers, discovery, background work ----------------------------------*/

static void add_table(struct metrics *m, const struct core_stats *s)
{
    metrics_family(m, "firn_peers", "gauge", "Known peers, by state.");
    for (int i = 0; i < PEER_STATES; i++)
        metrics_add(m, "{state=\"%s\"} %" PRIu64,
                    peer_state_name((enum peer_state)i), s->peers[i]);
    metrics_gauge(m, "firn_peers_banned", "Banned peers.", s->banned);
    metrics_counter(m, "firn_peer_reconnects_total",
                    "Reconnections to peers after a lost connection.",
                    s->reconnects);
    metrics_counter(m, "firn_peer_dials_total",
                    "Attempts to connect to a peer.", s->dials);
    metrics_counter(m, "firn_peer_dials_failed_total",
                    "Failed attempts to connect to a peer.", s->dials_failed);
    metrics_counter(m, "firn_peer_deaths_total",
                    "Connections closed because the peer stopped responding.",
                    s->dead);
    metrics_counter(m, "firn_peer_duplicates_total",
                    "Duplicate connections to a peer that were closed.",
                    s->duplicates);
    metrics_counter(m, "firn_peer_limits_hit_total",
                    "Times that a limit of the peer table was reached.",
                    s->limits_hit);
}

static void add_paths(struct metrics *m, const struct peers_stats *s)
{
    metrics_family(
        m, "firn_path_selected_total", "counter",
        "Outgoing connections to peers, by type of their first network path.");
    for (int i = 0; i < RECORD_PATHS; i++)
        metrics_add(m, "{path=\"%s\"} %" PRIu64,
                    record_path_name((enum record_path)i), s->path_selected[i]);
    metrics_family(m, "firn_path_fallbacks_total", "counter",
                   "Connections that fell back to another address or path.");
    metrics_add(m,
                "{from=\"direct\",to=\"direct\",reason=\"no_answer\"} "
                "%" PRIu64,
                s->path_fallbacks);
    metrics_add(m,
                "{from=\"direct\",to=\"relay\",reason=\"no_answer\"} %" PRIu64,
                s->path_selected[RECORD_PATH_RELAY]);
    metrics_add(m,
                "{from=\"direct\",to=\"https\",reason=\"no_answer\"} %" PRIu64,
                s->path_selected[RECORD_PATH_HTTPS]);
    metrics_add(m,
                "{from=\"direct\",to=\"iroh\",reason=\"no_answer\"} %" PRIu64,
                s->path_selected[RECORD_PATH_IROH]);
}

static void add_iroh(struct metrics *m, const struct iroh_stats *s,
                     const struct iroh_status *home)
{
    metrics_gauge(m, "firn_iroh_relay_connected",
                  "1 if the node is logged in at the relay in relay.iroh.",
                  home->state == IROH_CONNECTED);
    metrics_counter(m, "firn_iroh_relay_sent_bytes_total",
                    "Bytes that this node has sent through iroh relays.",
                    s->bytes_sent);
    metrics_counter(m, "firn_iroh_relay_received_bytes_total",
                    "Bytes that this node has received through iroh relays.",
                    s->bytes_received);
    metrics_counter(m, "firn_iroh_relay_failures_total",
                    "Connections to iroh relays that failed or were lost.",
                    s->failures);
    metrics_counter(
        m, "firn_iroh_relay_dropped_total",
        "Datagrams from iroh relays that were unsolicited or over a limit.",
        s->dropped);
}

static void add_relay(struct metrics *m, const struct relay_stats *s)
{
    metrics_counter(m, "firn_relay_bytes_total",
                    "Bytes that this node has relayed for other nodes.",
                    s->passed_bytes);
    metrics_gauge(m, "firn_relay_streams",
                  "Open relay circuits that this node carries for other nodes.",
                  s->passing);
    metrics_family(m, "firn_relay_requests_total", "counter",
                   "Requests to use this node as a relay, by the response that "
                   "this node gave.");
    metrics_add(m, "{answer=\"%s\"} %" PRIu64,
                relay_answer_name(RELAY_ACCEPTED), s->passed_streams);
    for (int i = RELAY_ACCEPTED + 1; i < RELAY_ANSWERS; i++)
        metrics_add(m, "{answer=\"%s\"} %" PRIu64,
                    relay_answer_name((enum relay_answer)i), s->refused[i]);
    metrics_counter(
        m, "firn_relay_ways_total",
        "Relay circuits that this node has opened through other nodes.",
        s->ways_opened);
    metrics_counter(m, "firn_relay_ways_lost_total",
                    "Relay circuits that this node had opened and that were "
                    "lost while in use.",
                    s->ways_lost);
}

static void add_messages(struct metrics *m, const struct core_stats *s)
{
    metrics_family(m, "firn_node_messages_total", "counter",
                   "Node protocol messages, by type and direction.");
    for (int t = 1; t < NODE_MSG_TYPE_END; t++) {
        const char *name = node_msg_type_name((uint64_t)t);

        metrics_add(m, "{type=\"%s\",direction=\"in\"} %" PRIu64, name,
                    s->frames_rx[t]);
        metrics_add(m, "{type=\"%s\",direction=\"out\"} %" PRIu64, name,
                    s->frames_tx[t]);
    }
    metrics_counter(m, "firn_node_messages_unknown_total",
                    "Node protocol messages of an unknown type.",
                    s->frames_unknown);
    metrics_counter(m, "firn_node_messages_malformed_total",
                    "Malformed node protocol messages.", s->frames_malformed);
    metrics_counter(m, "firn_node_messages_limited_total",
                    "Node protocol messages that exceeded a limit.",
                    s->frames_limited);
    metrics_family(m, "firn_node_message_bytes_total", "counter",
                   "Bytes of node protocol messages.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, s->bytes_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, s->bytes_tx);
    metrics_gauge(m, "firn_records",
                  "Signed node records that this node stores.", s->records);
    metrics_gauge(m, "firn_record_bytes", "Bytes of the stored node records.",
                  s->records_bytes);
    metrics_counter(m, "firn_records_refused_total",
                    "Node records rejected because they had an invalid "
                    "signature, were too old or exceeded a limit.",
                    s->records_refused);
    metrics_gauge(m, "firn_holders", "Blobs that a peer is known to have.",
                  s->holders);
}

static void add_discovery(struct metrics *m, const struct stats_job *s)
{
    metrics_family(m, "firn_discovered_peers_total", "counter",
                   "Newly discovered peers, by discovery source.");
    for (int i = 0; i < PEER_SOURCE_COUNT; i++)
        metrics_add(m, "{method=\"%s\"} %" PRIu64,
                    peer_source_name((enum peer_source)i),
                    s->peers.core.discovered[i]);
    metrics_family(m, "firn_discovery_failures_total", "counter",
                   "Failures of discovery sources.");
    for (int k = 0; k < DISCOVERY_KINDS; k++)
        for (int f = 0; f < DISCOVERY_FAULT_COUNT; f++)
            metrics_add(m, "{method=\"%s\",reason=\"%s\"} %" PRIu64,
                        discovery_kind_name((enum discovery_kind)k),
                        discovery_fault_name((enum discovery_fault)f),
                        s->discovery[k].faults[f]);
    metrics_family(m, "firn_discovery_running", "gauge",
                   "1 if the discovery source is working, otherwise 0.");
    for (int k = 0; k < DISCOVERY_KINDS; k++)
        metrics_add(m, "{method=\"%s\"} %d",
                    discovery_kind_name((enum discovery_kind)k),
                    s->discovery[k].state == DISCOVERY_RUNNING);
    metrics_family(m, "firn_discovery_announced", "gauge",
                   "1 if the discovery source has published this node's "
                   "addresses, otherwise 0.");
    for (int k = 0; k < DISCOVERY_KINDS; k++)
        metrics_add(m, "{method=\"%s\"} %d",
                    discovery_kind_name((enum discovery_kind)k),
                    s->discovery[k].is_announced);
    metrics_family(m, "firn_discovery_runs_total", "counter",
                   "Lookups and announcements of discovery sources.");
    for (int k = 0; k < DISCOVERY_KINDS; k++)
        metrics_add(m, "{method=\"%s\"} %" PRIu64,
                    discovery_kind_name((enum discovery_kind)k),
                    s->discovery[k].runs);
}

/* One sample for each of the peers with the most traffic; how many is bounded,
 * so a label may name them. */
static void add_top(struct metrics *m, const struct stats_job *s,
                    const char *name, const char *help,
                    double (*value)(const struct peer_quality *q))
{
    char peer[NODE_ID_SHORT_SIZE];

    metrics_family(m, name, "gauge", help);
    for (size_t i = 0; i < s->top_len; i++) {
        node_id_short(&s->top[i].id, peer);
        metrics_add(m, "{peer=\"%s\"} %.9g", peer, value(&s->top[i].quality));
    }
}

static double rtt(const struct peer_quality *q)
{
    return (double)q->rtt_us / 1e6;
}

static double loss(const struct peer_quality *q)
{
    return q->loss;
}

static double received(const struct peer_quality *q)
{
    return (double)q->rx_bps[1];
}

static double sent(const struct peer_quality *q)
{
    return (double)q->tx_bps[1];
}

static void add_tasks(struct metrics *m, const struct stats_job *s)
{
    metrics_family(m, "firn_task_runs_total", "counter",
                   "Runs of background tasks.");
    for (size_t i = 0; i < s->tasks_len; i++)
        metrics_add(m, "{task=\"%s\"} %" PRIu64, s->tasks[i].name,
                    s->tasks[i].state.runs);
    metrics_family(m, "firn_task_errors_total", "counter",
                   "Failed runs of background tasks.");
    for (size_t i = 0; i < s->tasks_len; i++)
        metrics_add(m, "{task=\"%s\"} %" PRIu64, s->tasks[i].name,
                    s->tasks[i].state.errors);
}

static void add_by_state(struct metrics *m, const char *name, const char *help,
                         const size_t counts[static MEMBER_STATES])
{
    metrics_family(m, name, "gauge", help);
    for (int i = 0; i < MEMBER_STATES; i++)
        metrics_add(m, "{state=\"%s\"} %zu",
                    member_state_name((enum member_state)i), counts[i]);
}

static void metrics_members(struct metrics *m, const struct member_counts *c)
{
    add_by_state(m, "firn_cluster_members",
                 "Members of the cluster including this node, by state.",
                 c->members);
    metrics_gauge(m, "firn_cluster_members_unknown",
                  "Other consumers whose state is unknown, because this "
                  "consumer reaches no full member. "
                  "They are not counted in firn_cluster_members.",
                  c->unknown);
    add_by_state(m, "firn_cluster_voters",
                 "Raft voters including the leader, by state.", c->voters);
}

static void add_offline(struct metrics *m, const struct metrics_job *job)
{
    char member[METRICS_LABEL_SIZE];

    metrics_family(m, "firn_cluster_member_offline", "gauge",
                   "1 for each offline member that is not ephemeral. At most "
                   "32 members are listed.");
    for (size_t i = 0; i < job->offline_len; i++)
        metrics_add(m, "{member=\"%s\"} 1",
                    metrics_escape_label(job->offline[i], member));
}

static void add_consumer_refusals(struct metrics *m,
                                  const struct metrics_job *job)
{
    metrics_family(
        m, "firn_consumer_refusals_total", "counter",
        "Messages of consumers that this node has refused, by protocol.");
    for (int i = 0; i < CONSUMER_PROTOCOLS; i++)
        metrics_add(m, "{protocol=\"%s\"} %" PRIu64,
                    consumer_protocol_name((enum consumer_protocol)i),
                    job->consumer_refusals[i]);
}

static void metrics_peers(struct metrics *m, const struct stats_job *s)
{
    metrics_family(m, "firn_p2p_running", "gauge",
                   "1 if p2p is running, otherwise 0.");
    metrics_add(m, " %d", s->p2p == P2P_RUNNING);
    add_tasks(m, s);
    if (!s->has_peers)
        return;
    add_table(m, &s->peers.core);
    add_paths(m, &s->peers);
    add_relay(m, &s->relay);
    add_iroh(m, &s->iroh, &s->home_relay);
    add_messages(m, &s->peers.core);
    add_discovery(m, s);
    add_top(m, s, "firn_peer_rtt_seconds", "Round-trip time to a peer.", rtt);
    add_top(m, s, "firn_peer_loss_ratio",
            "Fraction of the recent traffic to a peer that was lost.", loss);
    add_top(m, s, "firn_peer_receive_bytes_per_second",
            "Bytes per second received from a peer, averaged over 10 seconds.",
            received);
    add_top(m, s, "firn_peer_send_bytes_per_second",
            "Bytes per second sent to a peer, averaged over 10 seconds.", sent);
}

/* ---- the process --------------------------------------------------------
 *
 * Facts of the kernel, under the names that Prometheus' client libraries use. */

static double cpu_seconds(void)
{
    struct timespec t;

    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t) != 0)
        return 0;
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* Pages of the address space, and of it in memory. */
static void read_statm(unsigned long long *size, unsigned long long *resident)
{
    FILE *f = fopen("/proc/self/statm", "re");

    *size = *resident = 0;
    if (f == NULL)
        return;
    if (fscanf(f, "%llu %llu", size, resident) != 2)
        *size = *resident = 0;
    fclose(f);
}

static double start_time(void)
{
    unsigned long long ticks = 0;
    struct timespec now, up;
    FILE *f;

    f = fopen("/proc/self/stat", "re");
    if (f == NULL)
        return 0;
    if (fscanf(f,
               "%*d (%*[^)]) %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %*u "
               "%*u %*d %*d %*d %*d %*d %*d %llu",
               &ticks) != 1)
        ticks = 0;
    fclose(f);
    clock_gettime(CLOCK_REALTIME, &now);
    clock_gettime(CLOCK_BOOTTIME, &up);
    return (double)(now.tv_sec - up.tv_sec) +
           (double)ticks / (double)sysconf(_SC_CLK_TCK);
}

static void metrics_process(struct metrics *m)
{
    unsigned long long size, resident;
    unsigned long long page = (unsigned long long)sysconf(_SC_PAGESIZE);
    struct rlimit fds = {0};

    read_statm(&size, &resident);
    getrlimit(RLIMIT_NOFILE, &fds);
    metrics_family(m, "process_cpu_seconds_total", "counter",
                   "User and system CPU time used, in seconds.");
    metrics_add(m, " %.3f", cpu_seconds());
    metrics_gauge(m, "process_resident_memory_bytes",
                  "Resident memory, in bytes.", resident * page);
    metrics_gauge(m, "process_virtual_memory_bytes",
                  "Virtual memory, in bytes.", size * page);
    metrics_gauge(m, "process_open_fds", "Open file descriptors.",
                  metrics_count_fds());
    metrics_gauge(m, "process_max_fds",
                  "Maximum number of open file descriptors.", fds.rlim_cur);
    metrics_family(m, "process_start_time_seconds", "gauge",
                   "Unix time at which the process started.");
    metrics_add(m, " %.2f", start_time());
}

/* ---- the route ----------------------------------------------------------*/

static enum err list_offline(struct metrics_job *job)
{
    struct member_report *all = NULL;
    size_t len = 0;
    enum err e =
        member_describe_all(job->findings.stats.job.daemon, &all, &len);

    for (size_t i = 0; i < len && job->offline_len < OFFLINE_MAX; i++)
        if (all[i].host.presence == HOST_OFFLINE && !all[i].host.is_ephemeral)
            prometheus_instance(&all[i], all, len,
                                job->offline[job->offline_len++]);
    free(all);
    return e;
}

static enum err count_services(struct metrics_job *job)
{
    struct hosts *hosts = job->findings.stats.job.daemon->hosts;
    struct service_offer *all = NULL;
    size_t len = 0;
    enum err e = directory_list(job->findings.stats.job.daemon->directory, NULL,
                                &all, &len);

    for (size_t i = 0; i < len; i++) {
        enum host_presence presence = hosts_presence(hosts, &all[i].node);

        job->own_services += all[i].is_self;
        job->online_services += presence == HOST_ONLINE;
        job->offline_services += presence == HOST_OFFLINE;
    }
    free(all);
    return e;
}

static void add_service_calls(struct metrics *m, const struct daemon *d)
{
    static const char *const outcomes[SERVICE_OUTCOMES] = {
        [SERVICE_DELIVERED] = "responded",
        [SERVICE_UNKNOWN] = "unknown_service",
        [SERVICE_NOT_DELIVERED] = "not_delivered",
        [SERVICE_OUTCOME_UNKNOWN] = "outcome_unknown"};

    metrics_family(m, "firn_service_calls_total", "counter",
                   "Calls of services by clients of this node, by outcome.");
    for (enum service_outcome i = 0; i < SERVICE_OUTCOMES; i++)
        metrics_add(m, "{outcome=\"%s\"} %" PRIu64, outcomes[i],
                    forwards_count(d->forwards, i));
    metrics_family(m, "firn_service_calls_served_total", "counter",
                   "Calls of services on this node, by whether the node "
                   "delivered them.");
    for (enum service_outcome i = 0; i < SERVICE_OUTCOME_UNKNOWN; i++)
        metrics_add(m, "{outcome=\"%s\"} %" PRIu64,
                    i == SERVICE_DELIVERED ? "delivered" : outcomes[i],
                    forward_server_count(d->forward_server, i));
}

static void add_services(struct metrics *m, const struct metrics_job *job)
{
    metrics_gauge(m, "firn_services_registered",
                  "Services that are registered on this node.",
                  job->own_services);
    metrics_family(m, "firn_services_offered", "gauge",
                   "Registrations of services on all members, by the state of "
                   "the member.");
    metrics_add(m, "{state=\"online\"} %" PRIu64, job->online_services);
    metrics_add(m, "{state=\"offline\"} %" PRIu64, job->offline_services);
    metrics_counter(m, "firn_service_leases_expired_total",
                    "Registrations on this node whose lease was not renewed.",
                    registry_expire(job->findings.stats.job.daemon->registry));
}

static void count_refusals(struct metrics_job *job, struct node *n)
{
    size_t listed;

    (void)node_trust_refusals(n, &listed);
    job->publishers = n->trust.publishers.len;
    /* Refusals beyond the limit of the list count as one, so that the alert continues. */
    job->refused = listed + n->trust.has_unlisted;
    job->refusals_total = n->trust.refusals_total;
    job->has_unsaved_counters = n->trust.save_error != ERR_OK;
}

static void add_trust(struct metrics *m, const struct metrics_job *job)
{
    metrics_gauge(m, "firn_trust_publishers", "Entries of trust.publishers.",
                  job->publishers);
    metrics_gauge(m, "firn_trust_refused",
                  "Versions, channels and configurations that this node "
                  "ignores because of their signature.",
                  job->refused);
    metrics_counter(m, "firn_trust_refusals_total",
                    "Refusals of a version, channel or configuration.",
                    job->refusals_total);
    metrics_gauge(m, "firn_trust_counters_unsaved",
                  "1 if the counters of signed statements cannot be saved.",
                  job->has_unsaved_counters);
}

static void add_findings(struct metrics *m, const struct findings *f)
{
    metrics_family(m, "firn_findings", "gauge",
                   "Current findings, by the codes of troubleshooting.md. Only "
                   "the leader counts those of configurations and sites, and "
                   "only a draining node counts its blocked drain.");
    for (size_t i = 0; i < FINDING_CODES; i++)
        metrics_add(m, "{code=\"%s\",severity=\"%s\"} %" PRIu64,
                    finding_codes[i].code,
                    severity_name(finding_codes[i].severity), f->counts[i]);
}

static void metrics_run(void *arg)
{
    struct metrics_job *job = arg;
    const struct node *n = job->findings.stats.job.node;
    enum err e = list_offline(job);

    if (n->cluster.now != NULL)
        job->member_list_bytes = member_traffic_bytes(n->cluster.now->members);
    fleet_metrics_read(&job->fleet, job->findings.stats.job.daemon);
    count_refusals(job, job->findings.stats.job.node);
    memcpy(job->consumer_refusals,
           job->findings.stats.job.node->cluster.consumers.refusals,
           sizeof job->consumer_refusals);
    if (e == ERR_OK)
        e = count_services(job);
    if (e != ERR_OK) {
        job_finish(&job->findings.stats.job, e);
        return;
    }
    job->space = store_get_space(job->findings.stats.job.daemon->node->store);
    job->failed_import_ms = transfers_failed_import_ms(
        job->findings.stats.job.daemon->node->transfers);
    job->event_clients = events_sinks(job->findings.stats.job.daemon->events);
    job->events = events_number(job->findings.stats.job.daemon->events, NULL);
    job->findings.depth = FINDINGS_SCRAPE;
    findings_run(&job->findings);
}

static void start_metrics(void *arg)
{
    fleet_metrics_refresh(arg, metrics_run);
}

static void answered(struct call *c)
{
    const struct metrics_job *job = c->job;
    const struct stats_job *s = &job->findings.stats;
    bool shows_names = c->caller.kind != CALLER_ACCOUNT;
    struct metrics m;

    metrics_open(&m);
    add_node(&m, c->daemon->node);
    add_store(&m, &s->store);
    add_cache(&m, c->daemon->node->store);
    add_space(&m, &s->store, &job->space);
    add_quic(&m, &s->quic);
    add_blobs(&m, &s->blobs);
    metrics_gauge(&m, "firn_import_failed_timestamp_seconds",
                  "Unix time of the latest failed import in the list of "
                  "transfers that has not succeeded since; 0 means none.",
                  job->failed_import_ms / 1000);
    add_limits(&m, &s->limits);
    metrics_docs(&m, &s->docs);
    fleet_metrics_add_files(&m, &job->fleet);
    fleet_metrics_add_images(&m, s, shows_names);
    metrics_peers(&m, s);
    metrics_members(&m, &s->members);
    add_offline(&m, job);
    metrics_counter(&m, "firn_cluster_member_list_bytes_total",
                    "Bytes of the member list that this node has sent to "
                    "consumers or received from them.",
                    job->member_list_bytes);
    add_consumer_refusals(&m, job);
    fleet_metrics_add_keys(&m, s);
    add_services(&m, job);
    fleet_metrics_add_releases(&m, &job->fleet, shows_names);
    add_trust(&m, job);
    add_findings(&m, &job->findings);
    add_service_calls(&m, c->daemon);
    metrics_gauge(&m, "firn_http_sse_clients", "Open event streams.",
                  job->event_clients);
    metrics_counter(&m, "firn_events_total", "Events recorded.", job->events);
    metrics_http(&m, api_stats(c->api));
    add_certificate(&m, api_tls(c->api));
    add_log(&m, s);
    metrics_process(&m);
    if (m.failed)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        reply_text(c, 200, "text/plain; version=0.0.4; charset=utf-8",
                   (const char *)m.text.ptr, m.text.len);
    metrics_close(&m);
}

void handle_metrics(struct call *c)
{
    struct http_job *job = call_job(c, sizeof(struct metrics_job),
                                    start_metrics, findings_release);

    if (job == NULL)
        return;
    /* Alerts compare the nodes' views, so a consumer that is scraped must know who is online. */
    job->needs_leaf_lists = true;
    call_run(c, SUBJECT_NODE, answered);
}

/* GET /metrics in Prometheus' text format, version 0.0.4.
 *
 *     metrics_family(m, "firn_blobs", "gauge", "Blobs held.");
 *     metrics_add(m, "{state=\"complete\"} %d", 7);
 *
 * Names: `firn_`, base units, `_total` for counters; no ids as labels, except those
 * of the metrics.max_peers peers with the most traffic. */
#include <dirent.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/log.h"
#include "documents/documents.h"
#include "server/api/routes.h"
#include "server/api/status/node.h"
#include "server/http/reply.h"
#include "server/http/server.h"

struct metrics {
    struct buf text;
    const char *name; /* of the present family */
    bool failed;      /* out of memory: the text is of no use */
};

/* ---- families and samples -----------------------------------------------*/

#define TEXT_MAX (4u << 20)
#define METRICS_LINE_MAX 512

static void metrics_open(struct metrics *m)
{
    *m = (struct metrics){0};
    buf_init(&m->text, TEXT_MAX);
}

static void metrics_close(struct metrics *m)
{
    buf_clear(&m->text);
}

/* Begin a family. `name` must stay until the next one. */
static void metrics_family(struct metrics *m, const char *name,
                           const char *type, const char *help)
{
    m->name = name;
    if (buf_printf(&m->text, "# HELP %s %s\n# TYPE %s %s\n", name, help, name,
                   type) != ERR_OK)
        m->failed = true;
}

/* A sample: the rest of its line after the family's name. */
__attribute__((format(printf, 2, 3))) static void
metrics_add(struct metrics *m, const char *fmt, ...)
{
    char line[METRICS_LINE_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(line, sizeof line, fmt, args);
    va_end(args);
    if (buf_printf(&m->text, "%s%s\n", m->name, line) != ERR_OK)
        m->failed = true;
}

static void metrics_gauge(struct metrics *m, const char *name, const char *help,
                          uint64_t v)
{
    metrics_family(m, name, "gauge", help);
    metrics_add(m, " %" PRIu64, v);
}

static void metrics_counter(struct metrics *m, const char *name,
                            const char *help, uint64_t v)
{
    metrics_family(m, name, "counter", help);
    metrics_add(m, " %" PRIu64, v);
}

/* ---- the modules --------------------------------------------------------*/

/* /metrics in Prometheus' text format. Names: `firn_`, base units, `_total`
 * for what only rises; no ids as labels. */
static void add_node(struct metrics *m, const struct node *n)
{
    metrics_family(m, "firn_build_info", "gauge", "Version of the program.");
    metrics_add(m, "{version=\"%s\"} 1", FIRN_VERSION);
    metrics_family(m, "firn_uptime_seconds", "gauge",
                   "Time since the node was started.");
    metrics_add(m, " %.3f",
                (double)(clock_mono_ms() - n->started_mono_ms) / 1000);
}

static void add_store(struct metrics *m, const struct store_stats *s)
{
    metrics_family(m, "firn_blobs", "gauge", "Blobs held.");
    metrics_add(m, "{state=\"complete\"} %" PRIu64, s->blobs_complete);
    metrics_add(m, "{state=\"partial\"} %" PRIu64, s->blobs_partial);
    metrics_family(m, "firn_blob_store_bytes", "gauge",
                   "Bytes of blobs held and verified.");
    metrics_add(m, "{state=\"complete\"} %" PRIu64, s->bytes_complete);
    metrics_add(m, "{state=\"partial\"} %" PRIu64, s->bytes_partial);
    metrics_gauge(m, "firn_blob_store_quota_bytes",
                  "Limit of all blobs together; 0: none.", s->quota);
    metrics_gauge(m, "firn_blob_store_cache_bytes",
                  "Blobs that are deleted when room is needed.",
                  s->bytes_cached);
    metrics_counter(m, "firn_gc_blobs_total",
                    "Blobs deleted because room was needed.", s->freed_blobs);
    metrics_counter(m, "firn_gc_freed_bytes_total", "Bytes of these.",
                    s->freed_bytes);
    metrics_gauge(m, "firn_tags", "Tags.", s->tags);
    metrics_gauge(m, "firn_store_adds", "Blobs on their way in.", s->adds_open);
    metrics_gauge(m, "firn_store_scans_waiting",
                  "Blobs yet to be scanned after a crash.", s->scans_waiting);
    metrics_gauge(m, "firn_store_flushes_waiting",
                  "Complete blobs not yet flushed to disk.",
                  s->flushes_waiting);
    metrics_counter(m, "firn_store_damaged_groups_total",
                    "Chunk groups found damaged on disk.", s->damaged_groups);
    metrics_counter(m, "firn_store_scrub_passes_total",
                    "Completed passes of the scrub.", s->scrub.passes);
    metrics_counter(m, "firn_store_scrub_blobs_total",
                    "Blobs that the scrub has checked.", s->scrub.blobs);
    metrics_counter(m, "firn_store_scrub_bytes_total",
                    "Bytes that the scrub has checked.", s->scrub.bytes);
    metrics_counter(m, "firn_store_scrub_damaged_blobs_total",
                    "Blobs that the scrub has found damaged.",
                    s->scrub.damaged_blobs);
    metrics_gauge(m, "firn_store_scrub_completed_timestamp_seconds",
                  "End of the last complete pass of the scrub; 0: none yet.",
                  s->scrub.ended_ms / 1000);
    metrics_counter(m, "firn_store_commits_total",
                    "Transactions of the database.", s->commits);
    metrics_gauge(m, "firn_store_healthy",
                  "1 when the store takes writes, else 0.",
                  s->health == ERR_OK);
    metrics_gauge(m, "firn_disk_free_bytes", "Free space where the data is.",
                  s->disk_free);
    metrics_gauge(m, "firn_disk_size_bytes", "Size of that file system.",
                  s->disk_total);
}

static void add_quic(struct metrics *m, const struct quic_stats *q)
{
    metrics_gauge(m, "firn_quic_connections", "Connections to other nodes.",
                  q->conns_open);
    metrics_family(m, "firn_quic_handshakes_total", "counter",
                   "QUIC handshakes, both directions.");
    metrics_add(m, "{result=\"ok\"} %" PRIu64, q->handshakes_ok);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, q->handshakes_failed);
    metrics_family(m, "firn_quic_datagrams_total", "counter", "UDP datagrams.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, q->datagrams_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, q->datagrams_tx);
    metrics_family(m, "firn_quic_bytes_total", "counter",
                   "Bytes of UDP payload.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, q->bytes_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, q->bytes_tx);
    metrics_counter(m, "firn_quic_packets_lost_total",
                    "QUIC packets declared lost.", q->packets_lost);
    metrics_counter(m, "firn_quic_datagrams_dropped_total",
                    "Datagrams that were not for us, malformed or too many.",
                    q->datagrams_dropped);
    metrics_counter(m, "firn_quic_retries_total",
                    "Clients asked to prove their address.", q->retries_sent);
    metrics_counter(m, "firn_quic_stateless_resets_total",
                    "Stateless resets sent.", q->stateless_resets_sent);
    metrics_counter(m, "firn_quic_limits_hit_total",
                    "How often a ceiling was met.", q->limits_hit);
    metrics_family(m, "firn_disco_messages_total", "counter",
                   "DISCO messages received.");
    metrics_add(m, "{kind=\"ping\"} %" PRIu64, q->disco_pings_rx);
    metrics_add(m, "{kind=\"pong\"} %" PRIu64, q->disco_pongs_rx);
    metrics_add(m, "{kind=\"rejected\"} %" PRIu64, q->disco_rejected);
}

static void add_durations(struct metrics *m, const struct blobs_stats *b)
{
    static const double bounds[] = BLOBS_DURATION_BOUNDS;
    uint64_t sum = 0;

    metrics_family(m, "firn_transfer_duration_seconds", "histogram",
                   "Time that completed transfers took.");
    for (size_t i = 0; i < BLOBS_DURATION_BUCKETS; i++) {
        sum += b->duration_count[i];
        if (i + 1 < BLOBS_DURATION_BUCKETS)
            metrics_add(m, "_bucket{le=\"%g\"} %" PRIu64, bounds[i], sum);
        else
            metrics_add(m, "_bucket{le=\"+Inf\"} %" PRIu64, sum);
    }
    metrics_add(m, "_sum %.6f", b->duration_sum_s);
    metrics_add(m, "_count %" PRIu64, sum);
}

static void add_blobs(struct metrics *m, const struct blobs_stats *b)
{
    metrics_family(m, "firn_transfer_bytes_total", "counter",
                   "Content bytes moved between nodes.");
    metrics_add(m, "{direction=\"in\",kind=\"verified\"} %" PRIu64,
                b->bytes_rx);
    metrics_add(m, "{direction=\"in\",kind=\"wasted\"} %" PRIu64,
                b->bytes_wasted);
    metrics_add(m, "{direction=\"out\",kind=\"verified\"} %" PRIu64,
                b->bytes_tx);
    metrics_counter(m, "firn_transfer_copied_bytes_total",
                    "Bytes copied from the bases of blobs, not received.",
                    b->bytes_copied);
    metrics_family(m, "firn_transfers", "gauge", "Transfers under way.");
    metrics_add(m, "{state=\"queued\"} %" PRIu64, b->transfers_queued);
    metrics_add(m, "{state=\"running\"} %" PRIu64, b->transfers_running);
    metrics_add(m, "{state=\"paused\"} %" PRIu64, b->transfers_paused);
    metrics_family(m, "firn_transfers_total", "counter", "Transfers ended.");
    metrics_add(m, "{result=\"completed\"} %" PRIu64, b->transfers_completed);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, b->transfers_failed);
    metrics_add(m, "{result=\"cancelled\"} %" PRIu64, b->transfers_cancelled);
    metrics_counter(m, "firn_transfer_retries_total",
                    "Attempts of transfers that followed a failed one.",
                    b->transfers_retried);
    add_durations(m, b);
    metrics_counter(m, "firn_verify_failures_total",
                    "Wrong bytes sent by peers.", b->verify_failures);
    metrics_family(m, "firn_blob_requests_total", "counter",
                   "Wishes for blobs: of peers, by outcome, and of transfers "
                   "that needed no peer.");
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
    metrics_counter(m, "firn_pulls_total",
                    "Blobs read over HTTP while they were fetched.", b->pulls);
    metrics_gauge(m, "firn_pulls", "The same, under way.", b->pulls_active);
    metrics_gauge(m, "firn_serving", "Requests of peers being answered.",
                  b->serving);
}

static void add_limits(struct metrics *m, const struct limits_stats *l)
{
    metrics_family(m, "firn_limit_waits_total", "counter",
                   "How often bytes of blobs had to wait for a ceiling.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, l->waits[LIMIT_DOWN]);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, l->waits[LIMIT_UP]);
    metrics_family(m, "firn_rate_limited_bytes_total", "counter",
                   "Bytes of blobs that went under a ceiling.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, l->taken[LIMIT_DOWN]);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, l->taken[LIMIT_UP]);
}

static void add_images(struct metrics *m, const struct stats_job *s)
{
    metrics_gauge(m, "firn_images", "Versions of images in the catalogue.",
                  s->copies.images);
    metrics_family(
        m, "firn_image_copies", "gauge",
        "Copies of images that this node keeps, or fetches for that.");
    metrics_add(m, "{state=\"kept\"} %" PRIu64, s->copies.kept);
    metrics_add(m, "{state=\"fetching\"} %" PRIu64, s->copies.fetching);
    metrics_gauge(m, "firn_images_underreplicated",
                  "Versions with fewer replicas online than wanted.",
                  s->copies.shortage.underreplicated);
    metrics_gauge(m, "firn_images_unsatisfiable",
                  "Versions whose policy wants more replicas than the nodes "
                  "can hold.",
                  s->copies.shortage.unsatisfiable);
    metrics_family(m, "firn_image_reads_total", "counter",
                   "Reads of disks by name: miss, if nothing of the disk was "
                   "here.");
    metrics_add(m, "{result=\"hit\"} %" PRIu64, s->boots.here);
    metrics_add(m, "{result=\"miss\"} %" PRIu64, s->boots.away);
    metrics_family(m, "firn_image_prefetches_total", "counter",
                   "Images fetched ahead by habit, and those then used.");
    metrics_add(m, "{result=\"fetched\"} %" PRIu64, s->boots.ahead);
    metrics_add(m, "{result=\"used\"} %" PRIu64, s->boots.ahead_used);
}

static void add_log(struct metrics *m)
{
    metrics_family(m, "firn_log_lines_total", "counter",
                   "Lines logged, by level.");
    metrics_add(m, "{level=\"debug\"} %llu", log_count(LOG_DEBUG));
    metrics_add(m, "{level=\"info\"} %llu", log_count(LOG_INFO));
    metrics_add(m, "{level=\"warn\"} %llu", log_count(LOG_WARN));
    metrics_add(m, "{level=\"error\"} %llu", log_count(LOG_ERROR));
    metrics_counter(m, "firn_log_lines_dropped_total",
                    "Lines logged that standard error did not take.",
                    log_dropped());
}

static void add_syncs(struct metrics *m, const struct docs_stats *s)
{
    metrics_family(m, "firn_docs_syncs_total", "counter",
                   "Syncs with a peer that ended; refused: of no document "
                   "that is here.");
    metrics_add(m, "{result=\"ok\"} %" PRIu64, s->syncs_ok);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, s->syncs_failed);
    metrics_add(m, "{result=\"refused\"} %" PRIu64, s->syncs_refused);
    metrics_counter(m, "firn_docs_sync_rounds_total",
                    "Messages received in syncs.", s->rounds);
    metrics_family(m, "firn_docs_sync_entries_total", "counter",
                   "Entries moved by syncs.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, s->entries_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, s->entries_tx);
    metrics_family(m, "firn_docs_sync_bytes_total", "counter",
                   "Bytes of the messages of syncs.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, s->bytes_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, s->bytes_tx);
}

static void metrics_docs(struct metrics *m, const struct docs_stats *s)
{
    metrics_gauge(m, "firn_docs", "Documents.", s->docs);
    metrics_gauge(m, "firn_docs_syncing", "Syncs under way.", s->syncing);
    metrics_gauge(m, "firn_docs_neighbors",
                  "Nodes told of changes at once, over all documents.",
                  s->neighbors);
    metrics_gauge(m, "firn_docs_values_missing",
                  "Values that are wanted and not here yet.",
                  s->contents_missing);
    metrics_family(m, "firn_docs_entries_total", "counter",
                   "Entries stored, by who wrote them.");
    metrics_add(m, "{origin=\"local\"} %" PRIu64, s->entries_local);
    metrics_add(m, "{origin=\"remote\"} %" PRIu64, s->entries_remote);
    add_syncs(m, s);
    metrics_counter(m, "firn_docs_conflicts_total",
                    "Entries received that were older than what was here.",
                    s->conflicts);
    metrics_counter(m, "firn_docs_refused_total",
                    "Entries received that were forged or malformed.",
                    s->refused);
    metrics_family(m, "firn_docs_values_total", "counter",
                   "Values fetched from peers.");
    metrics_add(m, "{result=\"ok\"} %" PRIu64, s->contents_fetched);
    metrics_add(m, "{result=\"failed\"} %" PRIu64, s->contents_failed);
    metrics_family(m, "firn_docs_lag_seconds", "gauge",
                   "From writing to arriving here, of the last live entry.");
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
                  "When the certificate for TLS expires.", expires_ms / 1000);
}

static void metrics_http(struct metrics *m, struct http_stats *s)
{
    metrics_gauge(m, "firn_http_connections", "Connections of clients.",
                  atomic_load(&s->connections));
    metrics_gauge(m, "firn_http_requests_running", "Calls being answered.",
                  atomic_load(&s->calls));
    metrics_counter(m, "firn_http_header_timeouts_total",
                    "Clients that took too long to send a request.",
                    atomic_load(&s->header_timeouts));
    metrics_counter(m, "firn_http_idle_closed_total",
                    "Idle connections closed to make room for others.",
                    atomic_load(&s->idle_closed));
    metrics_counter(m, "firn_http_refused_total",
                    "Calls refused for their Host or Origin.",
                    atomic_load(&s->refused));
    metrics_family(m, "firn_http_requests_total", "counter", "Calls answered.");
    each(m, s, add_count);
    metrics_family(m, "firn_http_request_duration_seconds", "histogram",
                   "Time from a call's first line to the end of its answer.");
    each(m, s, add_histogram);
}

/* ---- peers, discovery, background work ----------------------------------*/

static void add_table(struct metrics *m, const struct core_stats *s)
{
    metrics_family(m, "firn_peers", "gauge", "Peers known, by state.");
    for (int i = 0; i < PEER_STATES; i++)
        metrics_add(m, "{state=\"%s\"} %" PRIu64,
                    peer_state_name((enum peer_state)i), s->peers[i]);
    metrics_gauge(m, "firn_peers_banned", "Peers banned.", s->banned);
    metrics_counter(m, "firn_peer_reconnects_total",
                    "Peers connected again after a loss.", s->reconnects);
    metrics_counter(m, "firn_peer_dials_total",
                    "Attempts to connect to a peer.", s->dials);
    metrics_counter(m, "firn_peer_dials_failed_total", "Those that failed.",
                    s->dials_failed);
    metrics_counter(m, "firn_peer_deaths_total",
                    "Connections given up because nothing was heard.", s->dead);
    metrics_counter(m, "firn_peer_duplicates_total",
                    "Connections closed because another to the same peer was "
                    "kept.",
                    s->duplicates);
    metrics_counter(m, "firn_peer_limits_hit_total",
                    "How often a ceiling of the peer table was met.",
                    s->limits_hit);
}

static void add_paths(struct metrics *m, const struct peers_stats *s)
{
    metrics_family(m, "firn_path_selected_total", "counter",
                   "Connections to peers, by the way they took.");
    for (int i = 0; i < RECORD_PATHS; i++)
        metrics_add(m, "{path=\"%s\"} %" PRIu64,
                    record_path_name((enum record_path)i), s->path_selected[i]);
    metrics_family(m, "firn_path_fallbacks_total", "counter",
                   "Connections for which an address failed and another one "
                   "worked.");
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
}

static void add_relay(struct metrics *m, const struct relay_stats *s)
{
    metrics_counter(m, "firn_relay_bytes_total",
                    "Bytes passed for others that reach each other through "
                    "this node.",
                    s->passed_bytes);
    metrics_gauge(m, "firn_relay_streams", "Ways of others through this node.",
                  s->passing);
    metrics_family(m, "firn_relay_requests_total", "counter",
                   "Requests of others for a way through this node.");
    metrics_add(m, "{answer=\"%s\"} %" PRIu64,
                relay_answer_name(RELAY_ACCEPTED), s->passed_streams);
    for (int i = RELAY_ACCEPTED + 1; i < RELAY_ANSWERS; i++)
        metrics_add(m, "{answer=\"%s\"} %" PRIu64,
                    relay_answer_name((enum relay_answer)i), s->refused[i]);
    metrics_counter(m, "firn_relay_ways_total",
                    "Ways of this node through others.", s->ways_opened);
    metrics_counter(m, "firn_relay_ways_lost_total",
                    "Those that were lost while in use.", s->ways_lost);
}

static void add_messages(struct metrics *m, const struct core_stats *s)
{
    metrics_family(m, "firn_node_messages_total", "counter",
                   "Messages of the node protocol.");
    for (int t = 1; t < NODE_MSG_TYPE_END; t++) {
        const char *name = node_msg_type_name((uint64_t)t);

        metrics_add(m, "{type=\"%s\",direction=\"in\"} %" PRIu64, name,
                    s->frames_rx[t]);
        metrics_add(m, "{type=\"%s\",direction=\"out\"} %" PRIu64, name,
                    s->frames_tx[t]);
    }
    metrics_counter(m, "firn_node_messages_unknown_total",
                    "Messages of a type not known here.", s->frames_unknown);
    metrics_counter(m, "firn_node_messages_malformed_total",
                    "Messages that made no sense.", s->frames_malformed);
    metrics_counter(m, "firn_node_messages_limited_total",
                    "Messages over a ceiling.", s->frames_limited);
    metrics_family(m, "firn_node_message_bytes_total", "counter",
                   "Bytes of messages of the node protocol.");
    metrics_add(m, "{direction=\"in\"} %" PRIu64, s->bytes_rx);
    metrics_add(m, "{direction=\"out\"} %" PRIu64, s->bytes_tx);
    metrics_gauge(m, "firn_records", "Signed records of nodes kept.",
                  s->records);
    metrics_gauge(m, "firn_record_bytes", "Bytes of them.", s->records_bytes);
    metrics_counter(m, "firn_records_refused_total",
                    "Records not taken: wrong signature, too old, too many.",
                    s->records_refused);
    metrics_gauge(m, "firn_holders", "Blobs that a peer is known to have.",
                  s->holders);
}

static void add_discovery(struct metrics *m, const struct stats_job *s)
{
    metrics_family(m, "firn_discovered_peers_total", "counter",
                   "Peers heard of for the first time, by how.");
    for (int i = 0; i < PEER_SOURCE_COUNT; i++)
        metrics_add(m, "{method=\"%s\"} %" PRIu64,
                    peer_source_name((enum peer_source)i),
                    s->peers.core.discovered[i]);
    metrics_family(m, "firn_discovery_failures_total", "counter",
                   "Failures of sources of discovery.");
    for (int k = 0; k < DISCOVERY_KINDS; k++)
        for (int f = 0; f < DISCOVERY_FAULT_COUNT; f++)
            metrics_add(m, "{method=\"%s\",reason=\"%s\"} %" PRIu64,
                        discovery_kind_name((enum discovery_kind)k),
                        discovery_fault_name((enum discovery_fault)f),
                        s->discovery[k].faults[f]);
    metrics_family(m, "firn_discovery_running", "gauge",
                   "1 when a source works, else 0.");
    for (int k = 0; k < DISCOVERY_KINDS; k++)
        metrics_add(m, "{method=\"%s\"} %d",
                    discovery_kind_name((enum discovery_kind)k),
                    s->discovery[k].state == DISCOVERY_RUNNING);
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
                   "Runs of work in the background.");
    for (size_t i = 0; i < s->tasks_len; i++)
        metrics_add(m, "{task=\"%s\"} %" PRIu64, s->tasks[i].name,
                    s->tasks[i].state.runs);
    metrics_family(m, "firn_task_errors_total", "counter",
                   "Those that failed.");
    for (size_t i = 0; i < s->tasks_len; i++)
        metrics_add(m, "{task=\"%s\"} %" PRIu64, s->tasks[i].name,
                    s->tasks[i].state.errors);
}

static void add_beats(struct metrics *m, const struct consensus_beats *b)
{
    static const double bounds[] = CONSENSUS_BEAT_BOUNDS;
    uint64_t sum = 0;

    metrics_family(m, "firn_raft_round_trip_seconds", "histogram",
                   "Time until a voter answered a message of this leader.");
    for (size_t i = 0; i < CONSENSUS_BEAT_BUCKETS; i++) {
        sum += b->count[i];
        if (i + 1 < CONSENSUS_BEAT_BUCKETS)
            metrics_add(m, "_bucket{le=\"%g\"} %" PRIu64, bounds[i], sum);
        else
            metrics_add(m, "_bucket{le=\"+Inf\"} %" PRIu64, sum);
    }
    metrics_add(m, "_sum %.6f", b->sum_s);
    metrics_add(m, "_count %" PRIu64, sum);
}

static void metrics_keys(struct metrics *m, const struct stats_job *s)
{
    if (s->keys.state == CONSENSUS_NONE)
        return;
    metrics_family(m, "firn_keys_ready", "gauge",
                   "1 when keys of the cluster can be written, else 0.");
    metrics_add(m, " %d", s->keys.write == ERR_OK);
    metrics_gauge(m, "firn_keys_revision", "Last change of a key that is here.",
                  s->keys.revision);
    metrics_gauge(m, "firn_raft_leader", "1 when this node leads, else 0.",
                  s->leads);
    metrics_gauge(m, "firn_raft_term", "Rises with each election.",
                  s->keys.term);
    add_beats(m, &s->keys.beats);
}

static void metrics_peers(struct metrics *m, const struct stats_job *s)
{
    metrics_family(m, "firn_p2p_running", "gauge",
                   "1 when the p2p engine runs, else 0.");
    metrics_add(m, " %d", s->p2p == P2P_RUNNING);
    add_tasks(m, s);
    metrics_counter(m, "firn_events_total", "Events recorded.", s->events);
    if (!s->has_peers)
        return;
    add_table(m, &s->peers.core);
    add_paths(m, &s->peers);
    add_relay(m, &s->relay);
    add_messages(m, &s->peers.core);
    add_discovery(m, s);
    add_top(m, s, "firn_peer_rtt_seconds", "Round-trip time to a peer.", rtt);
    add_top(m, s, "firn_peer_loss_ratio",
            "Share of what was sent to a peer lately that was lost.", loss);
    add_top(m, s, "firn_peer_receive_bytes_per_second",
            "Bytes a second from a peer, over 10 seconds.", received);
    add_top(m, s, "firn_peer_send_bytes_per_second",
            "Bytes a second to a peer, over 10 seconds.", sent);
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

static uint64_t count_fds(void)
{
    DIR *d = opendir("/proc/self/fd");
    uint64_t n = 0;

    if (d == NULL)
        return 0;
    while (readdir(d) != NULL)
        n++;
    closedir(d);
    /* Without ".", ".." and the descriptor of the directory itself. */
    return n > 3 ? n - 3 : 0;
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
                   "User and system time used.");
    metrics_add(m, " %.3f", cpu_seconds());
    metrics_gauge(m, "process_resident_memory_bytes", "Memory in use.",
                  resident * page);
    metrics_gauge(m, "process_virtual_memory_bytes", "Address space in use.",
                  size * page);
    metrics_gauge(m, "process_open_fds", "Open descriptors.", count_fds());
    metrics_gauge(m, "process_max_fds", "Descriptors allowed.", fds.rlim_cur);
    metrics_family(m, "process_start_time_seconds", "gauge",
                   "Start of the process, seconds since 1970.");
    metrics_add(m, " %.2f", start_time());
}

/* ---- the route ----------------------------------------------------------*/

static void answered(struct call *c)
{
    const struct stats_job *s = c->job;
    struct metrics m;

    metrics_open(&m);
    add_node(&m, c->daemon->node);
    add_store(&m, &s->store);
    add_quic(&m, &s->quic);
    add_blobs(&m, &s->blobs);
    add_limits(&m, &s->limits);
    metrics_docs(&m, &s->docs);
    add_images(&m, s);
    metrics_peers(&m, s);
    metrics_keys(&m, s);
    metrics_gauge(&m, "firn_http_sse_clients", "Event streams open.",
                  s->event_clients);
    metrics_http(&m, api_stats(c->api));
    add_certificate(&m, api_tls(c->api));
    add_log(&m);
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
    if (call_job(c, sizeof(struct stats_job), stats_run, stats_release))
        call_run(c, SUBJECT_NODE, answered);
}

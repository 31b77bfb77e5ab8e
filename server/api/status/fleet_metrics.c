#include "server/api/status/fleet_metrics.h"

#include <inttypes.h>
#include <stdio.h>

#include "server/daemon.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/rules.h"

/* ---- the snapshot -------------------------------------------------------*/

void fleet_metrics_refresh(struct findings *job, job_fn *next)
{
    const struct rollouts *r = job->stats.job.daemon->fleet->rollouts;

    /* Only the metrics of image rollouts depend on the reports of other hosts. */
    if (r != NULL && rollout_rules_next(r->rules, &(size_t){0}) == NULL) {
        rollout_monitor_check_images(r->monitor);
        next(job);
    } else {
        findings_refresh(job, next);
    }
}

static void count_configs(struct fleet_metrics *f, struct daemon *d)
{
    const struct configuration *c;

    f->config_failures = d->fleet->config_failures;
    if (d->fleet->config_followers != NULL)
        f->followers = config_followers_count(d->fleet->config_followers);
    if (d->fleet->config_replicas == NULL)
        return;
    config_replicas_survey(d->fleet->config_replicas);
    for (size_t it = 0; (c = configs_next(d->fleet->configs, &it)) != NULL;) {
        struct config_replica_count count;

        if (c->record.len == 0)
            continue;
        count = config_replicas_count(d->fleet->config_replicas, c,
                                      &c->record.at[c->record.current].hash);
        f->configs++;
        f->short_configs += count.online < count.wanted;
    }
}

static void count_rollouts(struct fleet_metrics *f, const struct rollouts *r)
{
    const struct rollout_summary *s;
    size_t it = 0;

    while (r != NULL && (s = rollout_monitor_next(r->monitor, &it)) != NULL) {
        f->rollouts[s->state]++;
        if (s->is_stuck && f->stuck_len < METRICS_STUCK_MAX)
            snprintf(f->stuck[f->stuck_len++], sizeof *f->stuck, "%s%s%s",
                     s->name, *s->channel != '\0' ? ":" : "", s->channel);
    }
}

void fleet_metrics_read(struct fleet_metrics *f, struct daemon *d)
{
    f->files = store_files_totals(d->node->store);
    f->file_copies = file_copies_get_stats(d->fleet->file_copies);
    count_configs(f, d);
    count_rollouts(f, d->fleet->rollouts);
}

/* ---- files --------------------------------------------------------------*/

void fleet_metrics_add_files(struct metrics *m, const struct fleet_metrics *f)
{
    metrics_gauge(m, "firn_files",
                  "Names in this node's list of the cluster's files.",
                  f->files.names);
    metrics_gauge(m, "firn_file_copies",
                  "Files of which this node keeps a version.", f->files.rows);
    metrics_gauge(m, "firn_files_short_of_copies",
                  "Files of which this node keeps a version, and for which too "
                  "few members take a copy.",
                  f->file_copies.short_of_copies);
    metrics_gauge(m, "firn_file_checks",
                  "Files whose copies this node is checking or waiting for.",
                  f->file_copies.checking);
    metrics_counter(m, "firn_file_copies_taken_total",
                    "Copies that this node has taken from other members.",
                    f->file_copies.taken);
    metrics_counter(
        m, "firn_file_copies_released_total",
        "Copies that became cached files because other members keep the file.",
        f->file_copies.released);
}

/* ---- images -------------------------------------------------------------*/

static void add_shortage(struct metrics *m, const struct copies_shortage *s)
{
    metrics_gauge(m, "firn_images_unreadable",
                  "Image versions of which no online node has a replica or a "
                  "pinned copy.",
                  s->unreadable);
    metrics_gauge(m, "firn_images_underreplicated",
                  "Image versions that have fewer online replicas than their "
                  "replica policy requires.",
                  s->underreplicated);
    metrics_gauge(m, "firn_images_unsatisfiable",
                  "Image versions whose policy requires more replicas than the "
                  "nodes can hold.",
                  s->unsatisfiable);
    metrics_gauge(m, "firn_image_replicas_missing",
                  "Replicas that are required but not online, summed over all "
                  "image versions.",
                  s->missing);
}

static void add_images(struct metrics *m, const struct stats_job *s,
                       bool shows_names)
{
    metrics_gauge(m, "firn_images", "Image versions in the catalogue.",
                  s->copies.images);
    metrics_family(m, "firn_image_copies", "gauge",
                   "Image replicas that this node keeps or is downloading.");
    metrics_add(m, "{state=\"kept\"} %" PRIu64, s->copies.kept);
    metrics_add(m, "{state=\"fetching\"} %" PRIu64, s->copies.fetching);
    metrics_gauge(m, "firn_image_copies_bytes",
                  "Bytes that the image replicas of this node occupy, without "
                  "holes.",
                  s->copies.kept_bytes);
    add_shortage(m, &s->copies.shortage);
    metrics_counter(
        m, "firn_image_reviews_total",
        "Times that this node has checked the placement of an image version.",
        s->copies.reviews);
    metrics_family(
        m, "firn_image_in_use", "gauge",
        "1 for each image version that VMs on this node have open "
        "(open), or have used in the last day without closing it "
        "(recent). At most 256 versions are listed, open ones first.");
    for (size_t i = 0; shows_names && i < s->uses_len; i++)
        metrics_add(m, "{image=\"%s\",version=\"%s\",state=\"%s\"} 1",
                    s->uses[i].name, s->uses[i].version,
                    s->uses[i].is_open ? "open" : "recent");
    metrics_family(m, "firn_image_reads_total", "counter",
                   "Reads of a disk image that was requested by name. A miss "
                   "means that no part of the image was on this node. A "
                   "download without a range counts only as a miss.");
    metrics_add(m, "{result=\"hit\"} %" PRIu64, s->profiles.hits);
    metrics_add(m, "{result=\"miss\"} %" PRIu64, s->profiles.misses);
    metrics_family(m, "firn_image_prefetches_total", "counter",
                   "Images prefetched because they were predicted to boot next "
                   "(fetched), and those of them that were later used (used).");
    metrics_add(m, "{result=\"fetched\"} %" PRIu64, s->profiles.prefetched);
    metrics_add(m, "{result=\"used\"} %" PRIu64, s->profiles.prefetches_used);
}

static void add_nbd(struct metrics *m, const struct nbd_stats *s)
{
    metrics_gauge(m, "firn_nbd_connections", "Open NBD connections.",
                  s->connections);
    metrics_counter(m, "firn_nbd_refused_total",
                    "NBD connections refused because of nbd.max_connections.",
                    s->refused);
    metrics_family(m, "firn_nbd_requests_total", "counter",
                   "Answered NBD requests, by result.");
    metrics_add(m, "{result=\"ok\"} %" PRIu64, s->requests);
    metrics_add(m, "{result=\"error\"} %" PRIu64, s->errors);
    metrics_counter(m, "firn_nbd_waits_total",
                    "NBD requests that had to wait for data from peers.",
                    s->waits);
    metrics_counter(m, "firn_nbd_read_bytes_total",
                    "Bytes read by NBD clients, including zeros.", s->bytes);
}

void fleet_metrics_add_images(struct metrics *m, const struct stats_job *s,
                              bool shows_names)
{
    add_images(m, s, shows_names);
    add_nbd(m, &s->nbd);
}

/* ---- consistent keys ----------------------------------------------------*/

static void add_beats(struct metrics *m, const struct consensus_beats *b)
{
    static const double bounds[] = CONSENSUS_BEAT_BOUNDS;

    metrics_family(m, "firn_raft_round_trip_seconds", "histogram",
                   "Time that a voter took to respond to a message from this "
                   "node, while this node is the Raft leader.");
    metrics_add_buckets(m, bounds, b->count, CONSENSUS_BEAT_BUCKETS, b->sum_s);
}

static void add_by_owner(struct metrics *m, const char *name, const char *help,
                         uint64_t user, uint64_t own)
{
    metrics_family(m, name, "gauge", help);
    metrics_add(m, "{owner=\"user\"} %" PRIu64, user);
    metrics_add(m, "{owner=\"firn\"} %" PRIu64, own);
}

static void add_key_usage(struct metrics *m, const struct kv_quota *user,
                          const struct kv_quota *own)
{
    add_by_owner(m, "firn_keys_stored",
                 "Consistent keys, by owner. The owner firn has the keys below "
                 "firn/, such as channels and settings.",
                 user->keys, own->keys);
    add_by_owner(m, "firn_keys_limit", "Maximum number of consistent keys.",
                 user->max_keys, own->max_keys);
    add_by_owner(m, "firn_keys_stored_bytes",
                 "Bytes of the consistent keys and their values.", user->bytes,
                 own->bytes);
    add_by_owner(m, "firn_keys_limit_bytes",
                 "Maximum bytes of the consistent keys and their values.",
                 user->max_bytes, own->max_bytes);
}

void fleet_metrics_add_keys(struct metrics *m, const struct stats_job *s)
{
    if (s->keys.state == CONSENSUS_NONE)
        return;
    metrics_family(m, "firn_keys_ready", "gauge",
                   "1 if cluster keys can be written, otherwise 0.");
    metrics_add(m, " %d", s->keys.write == ERR_OK);
    metrics_gauge(
        m, "firn_keys_revision",
        "Revision of the latest key change that this node has applied.",
        s->keys.revision);
    metrics_gauge(m, "firn_raft_leader",
                  "1 if this node is the Raft leader, otherwise 0.", s->leads);
    metrics_gauge(m, "firn_raft_term",
                  "Current Raft term, which rises with each election.",
                  s->keys.term);
    add_beats(m, &s->keys.beats);
    if (s->keys.has_usage)
        add_key_usage(m, &s->keys.user, &s->keys.own);
}

/* ---- configurations and rollouts ----------------------------------------*/

static void add_configs(struct metrics *m, const struct fleet_metrics *f)
{
    metrics_gauge(m, "firn_configs", "Configurations of the cluster.",
                  f->configs);
    metrics_gauge(
        m, "firn_configs_underreplicated",
        "Configurations whose current revision has too few replicas online.",
        f->short_configs);
    metrics_counter(m, "firn_config_failures_total",
                    "Revisions that a follower on this node could not apply.",
                    f->config_failures);
    metrics_family(m, "firn_config_followers", "gauge",
                   "Followers on this node, by their state for the current "
                   "revision. A pending follower that runs with --once has the "
                   "state pending_once.");
    metrics_add(m, "{state=\"applied\"} %" PRIu64, f->followers.applied);
    metrics_add(m, "{state=\"failed\"} %" PRIu64, f->followers.failed);
    metrics_add(m, "{state=\"pending\"} %" PRIu64, f->followers.pending);
    metrics_add(m, "{state=\"pending_once\"} %" PRIu64,
                f->followers.pending_once);
}

static void add_rollouts(struct metrics *m, const struct fleet_metrics *f,
                         bool shows_names)
{
    metrics_family(m, "firn_rollouts", "gauge",
                   "Rollouts of images, and of configurations whose stages "
                   "have not ended, by state. An idle rollout has no version "
                   "or no target, and a halted one counts as failed.");
    for (enum rollout_state s = 0; s < ROLLOUT_STATES; s++)
        metrics_add(m, "{state=\"%s\"} %" PRIu64, rollout_state_name(s),
                    f->rollouts[s]);
    metrics_family(m, "firn_rollout_stuck", "gauge",
                   "1 for each of up to 32 rollouts that have halted, or that "
                   "an online target cannot complete.");
    /* The alert needs a sample even without a name. */
    if (!shows_names && f->stuck_len > 0)
        metrics_add(m, "{rollout=\"(hidden)\"} 1");
    for (size_t i = 0; shows_names && i < f->stuck_len; i++)
        metrics_add(m, "{rollout=\"%s\"} 1", f->stuck[i]);
}

void fleet_metrics_add_releases(struct metrics *m,
                                const struct fleet_metrics *f, bool shows_names)
{
    add_configs(m, f);
    add_rollouts(m, f, shows_names);
}

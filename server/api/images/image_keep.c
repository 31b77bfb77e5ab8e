/* DELETE of the old versions of an image.
 *
 *     read the histories and the channels from the leader
 *         -> for each version, oldest first: judge it by its rank (retention.h) and its holds -> delete it
 *
 * Each version is judged directly before its deletion, so a VM that starts meanwhile keeps its
 * version. If the report of another node arrives too late, that node's lease still keeps the disk
 * readable.
 *
 * A host that is offline may have an overlay that it could not report, of any version that it knew.
 * The job keeps the versions that such a host knew, and still deletes later versions. The job ignores
 * an ephemeral host, which is not expected to return. */
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "images/copies.h"
#include "images/lifecycle/retention.h"
#include "images/overlays.h"
#include "images/usage.h"
#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/findings/member_status.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/import/version_claim.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/channels.h"
#include "server/fleet/rollout/histories.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define KEEP_MAX 100000
/* Covers wrong clocks, and a host that other nodes could reach for longer than this one. */
#define LAST_SEEN_MARGIN_MS 3600000

/* In the job, the parameters are above the dashed line and the results below it. */

struct keep_job {
    struct http_job job;
    char name[IMAGE_NAME_SIZE];
    uint64_t last;
    bool is_dry_run, deletes_unsigned;
    /* ---- */
    struct retention_verdict verdict; /* the latest one */
    json_t *items, *unreported;
    /* The hosts in `unreported` may know the versions that were added up to this time. */
    uint64_t known_until_ms;
    struct version_claim claim;
    json_t *histories;
    json_t *reasons, *channels, *previous_of; /* json_verdict() takes them */
    bool is_stale;
    char etag[ETAG_MAX];
};

/* ---- on the loop: a verdict as JSON ---------------------------------------*/

static void note_hold(const struct hold_query *q, const char *name,
                      const char *argument)
{
    const struct hold_kind_row *row = &hold_kinds[q->kind];
    struct keep_job *k = q->arg;

    if (row->blocks & BLOCKS_KEEP && !(q->kinds & 1u << q->kind))
        k->reasons = json_push(k->reasons, json_string(row->reason));
    if (q->kind == HOLD_CHANNEL)
        k->channels = json_push(k->channels, json_string(name));
    if (q->kind == HOLD_PREVIOUS)
        k->previous_of = json_push(k->previous_of, json_string(name));
}

static bool may_be_used_unreported(const struct keep_job *k)
{
    const struct catalogue *c = k->job.daemon->fleet->images;
    char until[CLOCK_RFC3339_SIZE];
    const struct image *im;

    if (k->known_until_ms == 0 || k->known_until_ms == UINT64_MAX)
        return k->known_until_ms != 0;
    clock_rfc3339(k->known_until_ms, until);
    for (size_t it = 0; (im = catalogue_next_content(
                             c, k->name, k->verdict.version, &it)) != NULL;)
        if (strcmp(im->added, until) <= 0)
            return true;
    return false;
}

static enum err find_reasons(struct keep_job *k)
{
    static const char *const ranks[RETAIN_UNSIGNED + 1] = {
        [RETAIN_LAST] = "last",
        [RETAIN_LATEST] = "latest",
        [RETAIN_SIGNED] = "signed"};
    struct hold_query q = {.name = k->name,
                           .version = k->verdict.version,
                           .histories = k->histories,
                           .found = note_hold,
                           .arg = k};

    k->reasons = json_pack("[s*]", ranks[k->verdict.reason]);
    k->channels = json_array();
    k->previous_of = json_array();
    if (!(holds_query(k->job.daemon->fleet->holds, &q) & BLOCKS_KEEP) &&
        k->verdict.reason == RETAIN_UNSIGNED)
        k->reasons = json_push(k->reasons, json_string("unsigned"));
    if (json_array_size(k->reasons) == 0 && may_be_used_unreported(k))
        k->reasons = json_push(k->reasons, json_string("unreported"));
    return q.err;
}

static json_t *push_overlays(json_t *all, const struct keep_job *k,
                             const struct image *im)
{
    json_t *some =
        image_list_overlays(&k->job, im->name, im->version, &im->hash);

    if (json_array_extend(all, some) != 0) {
        json_decref(all);
        all = NULL;
    }
    json_decref(some);
    return all;
}

static json_t *push_overlay_consumers(json_t *all, const struct daemon *d,
                                      const struct image *im)
{
    const struct catalogue_record *at = NULL;
    const struct node_id *id;

    while ((id = usage_next_overlay_consumer(copies_survey(d->fleet->copies),
                                             im, &at)) != NULL)
        all = json_push(all,
                        json_pack("{s:o, s:o}", "node", json_node_id(id),
                                  "name", json_text(hosts_name(d->hosts, id))));
    return all;
}

static json_t *json_verdict(const struct keep_job *k)
{
    const struct retention_verdict *v = &k->verdict;
    const struct daemon *d = k->job.daemon;
    json_t *users = json_array(), *overlays = json_array();
    json_t *consumers = json_array();
    const struct image *im;

    for (size_t it = 0;
         (im = catalogue_next_content(d->fleet->images, k->name, v->version,
                                      &it)) != NULL;) {
        users = image_push_users(users, &k->job, im, true);
        overlays = push_overlays(overlays, k, im);
        consumers = push_overlay_consumers(consumers, d, im);
    }
    return json_pack("{s:s, s:s, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:s*}",
                     "name", k->name, "version", v->version, "deleted",
                     json_array_size(k->reasons) == 0, "reasons", k->reasons,
                     "channels", k->channels, "previous_of", k->previous_of,
                     "in_use", users, "overlays", overlays, "overlay_consumers",
                     consumers, "refused", v->refusal);
}

/* ---- on the loop: the job -------------------------------------------------*/

static bool knows_enough(struct keep_job *k)
{
    const struct daemon *d = k->job.daemon;

    if (node_channels_lacks_majority(d->fleet->channels))
        err_set(&k->job.em, "at most half of the nodes are online");
    else if (catalogue_lacks_channel(d->fleet->images, k->name))
        err_set(&k->job.em,
                "the change of a channel has not arrived completely");
    else
        return true;
    return false;
}

static void note_unreported(struct keep_job *k, const struct host *h,
                            bool is_online)
{
    uint64_t until_ms = is_online || h->last_seen_ms == 0
                            ? UINT64_MAX
                            : h->last_seen_ms + LAST_SEEN_MARGIN_MS;

    if (h->is_ephemeral)
        return;
    k->known_until_ms = max_u64(k->known_until_ms, until_ms);
    k->unreported =
        json_push(k->unreported,
                  json_pack("{s:o, s:o, s:s}", "node", json_node_id(&h->id),
                            "name", json_text(h->name), "reason",
                            is_online ? "no_report" : "offline"));
}

/* Find the hosts whose use of images may be unknown. A consumer reports its use, but is never in the
 * roster. ERR_NOMEM */
static enum err find_unreported(struct keep_job *k)
{
    const struct daemon *d = k->job.daemon;
    const struct roster *r = &copies_survey(d->fleet->copies)->roster;
    const struct cluster_member *m;
    struct host h;

    k->unreported = json_array();
    survey_nodes(copies_survey(d->fleet->copies));
    for (size_t i = 0; i < r->len; i++) {
        h = hosts_get(d->hosts, &r->nodes[i].id);
        if (!r->status[i].is_online)
            note_unreported(k, &h, false);
    }
    for (size_t it = 0; (m = node_next_member(d->node, &it)) != NULL;) {
        h = hosts_get(d->hosts, &m->id);
        if (roster_find(r, &h.id) == ROSTER_NONE && !h.is_self &&
            !(h.role == HOST_CONSUMER && h.is_reachable))
            note_unreported(k, &h, h.presence == HOST_ONLINE);
    }
    return k->unreported != NULL ? ERR_OK : ERR_NOMEM;
}

/* An undo needs the hash, which the catalogue no longer has after the deletion. */
static void log_deletion(const struct keep_job *k)
{
    const struct catalogue *c = k->job.daemon->fleet->images;
    const struct image *im;
    char hash[HASH_TEXT_SIZE];

    for (size_t it = 0; (im = catalogue_next_content(
                             c, k->name, k->verdict.version, &it)) != NULL;) {
        hash_format(&im->hash, hash);
        log_info(LOG_IMAGES, "deleting %s:%s, whose hash is %s", im->name,
                 im->version, hash);
    }
}

static struct retention_rule rule_of(const struct keep_job *k)
{
    return (struct retention_rule){k->job.daemon->fleet->images, k->name,
                                   k->last, k->deletes_unsigned};
}

/* The ETag covers the versions that the rule would delete now, so that a client can make the deletion
 * depend on its dry run. ERR_MISMATCH if the request's condition fails; ERR_NOT_FOUND, ERR_NOMEM */
static enum err check_plan(struct keep_job *k)
{
    const struct retention_rule rule = rule_of(k);
    json_t *doomed = json_array();
    enum err e = ERR_OK;

    while (e == ERR_OK && retention_next(&rule, &k->verdict)) {
        e = find_reasons(k);
        if (json_array_size(k->reasons) == 0)
            doomed = json_push(doomed, json_string(k->verdict.version));
        json_decref(k->reasons);
        json_decref(k->channels);
        json_decref(k->previous_of);
    }
    if (etag_of_json(doomed, k->etag) != ERR_OK || e != ERR_OK)
        return ERR_NOMEM;
    if (k->verdict.version[0] == '\0')
        return ERR_NOT_FOUND;
    k->verdict = (struct retention_verdict){0};
    return job_check(&k->job, k->etag) ? ERR_OK : ERR_MISMATCH;
}

static void continue_job(enum err e, void *arg);

static void on_version_deleted(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (e == ERR_OK && job_is_open(&k->job))
        version_claim_delete(&k->claim, k->job.daemon->fleet->kv, k->name,
                             k->verdict.version, continue_job, k);
    else
        continue_job(e, k);
}

/* ERR_NOT_FOUND means that another client has deleted the version. */
static void continue_job(enum err e, void *arg)
{
    struct keep_job *k = arg;
    const struct retention_rule rule = rule_of(k);

    if (!job_is_open(&k->job) || (e != ERR_OK && e != ERR_NOT_FOUND)) {
        job_finish(&k->job, e);
        return;
    }
    while (retention_next(&rule, &k->verdict)) {
        e = find_reasons(k);
        k->items = json_push(k->items, json_verdict(k));
        if (e != ERR_OK || k->items == NULL) {
            job_finish(&k->job, ERR_NOMEM);
            return;
        }
        if (json_array_size(k->reasons) == 0 && !k->is_dry_run) {
            log_deletion(k);
            catalogue_delete(k->job.daemon->fleet->images, k->name,
                             k->verdict.version, NULL, on_version_deleted, k);
            return;
        }
    }
    job_finish(&k->job, k->verdict.version[0] != '\0' ? ERR_OK : ERR_NOT_FOUND);
}

static void on_synced(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (e == ERR_OK && !job_is_open(&k->job))
        e = ERR_CLOSED;
    if (e == ERR_OK && image_catalogue_is_stale(&k->job)) {
        k->is_stale = true;
        e = ERR_NO_SPACE;
    }
    if (e == ERR_OK && !knows_enough(k))
        e = ERR_UNREACHABLE;
    if (e == ERR_OK)
        e = find_unreported(k);
    if (e == ERR_OK)
        e = check_plan(k);
    if (e != ERR_OK) {
        job_finish(&k->job, e);
        return;
    }
    /* The client must learn what was deleted, however long that takes. */
    job_clear_timeout(&k->job);
    k->items = json_array();
    continue_job(ERR_OK, k);
}

static void on_channels(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (!job_is_open(&k->job)) {
        job_finish(&k->job, ERR_CLOSED);
    } else if (e == ERR_OK) {
        catalogue_sync(k->job.daemon->fleet->images, on_synced, k);
    } else {
        kv_describe_missing(k->job.daemon, &k->job.em);
        job_finish(&k->job, ERR_UNREACHABLE);
    }
}

static void on_histories(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (e == ERR_OK && job_is_open(&k->job))
        node_channels_refresh(k->job.daemon->fleet->channels, k->name, NULL,
                              on_channels, k);
    else
        on_channels(e, k);
}

static void on_overlays(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (job_finish_early(&k->job, e))
        return;
    k->histories = json_object();
    histories_read(node_kv_consensus(k->job.daemon->fleet->kv), k->name, false,
                   k->histories, on_histories, k);
}

static void keep_run(void *arg)
{
    overlays_refresh(((struct http_job *)arg)->daemon->fleet->overlays,
                     on_overlays, arg);
}

static void keep_release(void *arg)
{
    struct keep_job *k = arg;

    json_decref(k->items);
    json_decref(k->unreported);
    json_decref(k->histories);
}

/* ---- http ---------------------------------------------------------------*/

static void reply_kept(struct call *c)
{
    const struct keep_job *k = c->job;

    if (k->job.err == ERR_OK)
        reply_json(c, 200,
                   json_pack("{s:b, s:O, s:O}", "dry_run", (int)k->is_dry_run,
                             "items", k->items, "unreported", k->unreported));
    else if (k->is_stale)
        image_refuse_stale(c, "no version was deleted");
    else if (k->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND, "there is no image %s",
                      k->name);
    else if (k->job.err == ERR_UNREACHABLE)
        reply_problem(c, PROBLEM_KV_NO_MAJORITY,
                      "no version was deleted, because the channels of %s "
                      "cannot be read: %s",
                      k->name, k->job.em.text);
    else
        reply_err(c, k->job.err, SUBJECT_NODE, &k->job.em);
    if (k->is_dry_run)
        reply_etag(c, k->etag, ETAG_PARTIAL);
}

static bool read_last(struct call *c, uint64_t *out)
{
    const char *text = uri_param(&c->uri, "keep_last");

    for (; text != NULL && *text >= '0' && *text <= '9' && *out <= KEEP_MAX;
         text++)
        *out = *out * 10 + (uint64_t)(*text - '0');
    if (text != NULL && *text == '\0' && *out >= 1 && *out <= KEEP_MAX)
        return true;
    return refuse_param(c, "keep_last",
                        "the number of versions to keep must be 1 to %d",
                        KEEP_MAX);
}

void handle_image_keep(struct call *c)
{
    struct keep_job *k = call_job(c, sizeof *k, keep_run, keep_release);

    if (k == NULL || !image_check_name(c, "?name", c->args[0]) ||
        !read_last(c, &k->last) || !read_flag(c, "dry_run", &k->is_dry_run) ||
        !read_flag(c, "delete_unsigned", &k->deletes_unsigned))
        return;
    snprintf(k->name, sizeof k->name, "%s", c->args[0]);
    call_run_any(c, reply_kept);
}

/* GET, PUT and DELETE of an image's placement: its policy, and the nodes that hold
 * replicas. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "images/copies.h"
#include "images/labels.h"
#include "images/usage.h"
#include "server/api/auth/login.h"
#include "server/api/images/images.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/progress_queries.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define PLACES_MAX 1000
#define REPLICAS_MAX 1000

static const char untrusted_text[] = "this node refuses the version, because "
                                     "it has no signature that the node trusts";

/* In the job, the parameters are above the dashed line and the results below it. */

struct placement_job {
    struct image_job image; /* the image named in the request URL */
    bool is_delete;
    bool is_auto; /* the request or the policy is that of placement by usage */
    bool is_for_later; /* the request also applies to later versions */
    uint64_t unused_after_s;
    size_t replicas;
    struct buf where; /* as in struct placement_policy */
    char spread[IMAGE_WORD_SIZE];
    bool has_spread; /* the request names one, which may be "" */
    bool waits;      /* until the version has the required replicas */
    struct long_poll poll;
    /* ---- */
    enum err wait_err;
    bool has_policy;
    json_t *items, *automatic, *later, *left_out;
    struct copies_count count;
    char warning[COPIES_TEXT_SIZE]; /* "" if there are enough replicas */
};

/* ---- on the loop --------------------------------------------------------*/

static bool is_holder(const struct copies_place *p)
{
    return p->state == COPY_KEPT || p->state == COPY_SURPLUS;
}

static const char *reason_of_holder(const struct copies_place *p,
                                    const struct copies_count *count)
{
    if (!p->is_online)
        return "this node is offline; it had a replica when it was last seen";
    if (p->is_draining)
        return count->has_policy
                   ? "this node is draining, and releases its replica "
                     "when the selected nodes have theirs"
                   : "this node is draining";
    if (p->is_excluded)
        return "this node lacks the required labels, but keeps its replica "
               "until the selected nodes have theirs";
    if (count->has_policy || p->state == COPY_SURPLUS)
        return p->state == COPY_KEPT
                   ? "this node was selected and has a replica"
                   : "other nodes were selected; this node releases "
                     "its replica when they have theirs";
    if (p->is_origin)
        return "the image was added here";
    return count->is_managed && !p->is_ephemeral
               ? "this node keeps one of the two default replicas"
               : "without a policy, existing replicas stay";
}

/* Explain the node's placement state. `has_source` is true if an online node has a
 * replica. */
static const char *reason_of(const struct copies_place *p,
                             const struct copies_count *count, bool has_source)
{
    if (is_holder(p))
        return reason_of_holder(p, count);
    if (p->is_damaged)
        return has_source
                   ? "this node's replica is damaged and is being fetched again"
                   : "this node's replica is damaged, and no online "
                     "node has a copy that counts as a replica";
    if (!p->is_online)
        return p->state == COPY_WANTED ? "this node is offline, and no online "
                                         "node can take its place"
                                       : "this node is offline";
    if (p->state == COPY_WANTED)
        return has_source ? "this node was selected and is fetching a replica"
                          : "this node was selected to hold a replica, but no "
                            "online node has a copy that counts as one";
    if (p->is_pinned)
        return "this node has a pinned copy, which keeps the image readable "
               "but is not a replica";
    if (p->is_draining)
        return "this node is draining";
    if (!count->has_policy && p->is_origin && !has_source)
        return "this node added the image, but has no intact replica";
    if (!count->is_managed)
        return "no policy requires a replica here";
    if (p->is_full)
        return "this node has no free space";
    return p->is_ephemeral
               ? "other nodes were selected; permanent members come first"
               : "other nodes were selected";
}

static const char *reason_of_demand(const struct copies_place *p,
                                    bool has_source)
{
    bool is_used = p->demand == DEMAND_USED;

    if (p->state == COPY_KEPT)
        return is_used ? "VMs on this node use the image, so it keeps a replica"
                       : "VMs on this node use an earlier version, so it has "
                         "this version in advance";
    if (p->state != COPY_WANTED || !has_source)
        return NULL;
    return is_used
               ? "VMs on this node use the image, so it is fetching a replica"
               : "VMs on this node use an earlier version, so it is fetching "
                 "this version in advance";
}

/* The reason under placement by usage, or NULL if the usual reason applies. */
static const char *reason_of_usage(const struct copies_place *p, bool is_auto,
                                   bool has_source)
{
    if (!p->is_online || p->is_damaged || p->is_draining || p->is_excluded ||
        (p->is_pinned && p->state == COPY_NONE))
        return NULL;
    if (p->demand != DEMAND_NONE)
        return reason_of_demand(p, has_source);
    if (!is_auto)
        return NULL;
    if (p->state == COPY_KEPT)
        return "this node keeps one of the minimum number of replicas";
    if (p->state == COPY_WANTED)
        return has_source ? "this node is fetching one of the minimum number "
                            "of replicas"
                          : NULL;
    return p->state == COPY_SURPLUS
               ? "no VM on this node uses the image; it releases its replica "
                 "when other nodes have the minimum"
               : "no VM on this node uses the image, and other nodes keep the "
                 "minimum";
}

/* The last report of an offline node or of a holder may still show a running download. */
static json_t *json_sources(const struct copies_place *p)
{
    const struct progress_report *r = &p->progress;
    bool is_running =
        p->is_online && p->state == COPY_WANTED && r->state == PROGRESS_RUNNING;
    json_t *ids = json_array();

    for (size_t i = 0; is_running && i < r->sources_len; i++)
        ids = json_push(ids, json_node_id(&r->sources[i]));
    return ids;
}

static json_t *json_progress(const struct copies_place *p)
{
    static const char *const errors[PROGRESS_STATES] = {
        [PROGRESS_NO_SOURCE] = "this node cannot get the file from any holder",
        [PROGRESS_BAD_DATA] = "the holders sent damaged data",
        [PROGRESS_DISK_ERROR] = "this node cannot write the file to its disk",
        [PROGRESS_CANCELLED] = "the transfer was cancelled on this node",
        [PROGRESS_REFUSED] = untrusted_text};
    const struct progress_report *r = &p->progress;
    bool has_failed = progress_has_failed(r->state);

    if (!p->has_progress)
        return json_null();
    return json_pack("{s:s, s:s?, s:o, s:o, s:o, s:o, s:o, s:o}", "state",
                     has_failed ? "failed" : progress_state_name(r->state),
                     "error", errors[r->state], "bytes_done", json_u64(r->done),
                     "bytes_wire", json_u64(r->wire), "bytes_copied",
                     json_u64(r->copied), "saved_zeros", json_u64(r->zeros),
                     "saved_compression", json_u64(r->compression), "sources",
                     json_sources(p));
}

static json_t *json_place(const struct placement_job *job,
                          const struct copies_place *p, bool has_source)
{
    static const char *const demands[] = {
        [DEMAND_NONE] = "", [DEMAND_NEXT] = "next", [DEMAND_USED] = "used"};
    struct hosts *hosts = job->image.job.daemon->hosts;
    bool is_untrusted = p->has_progress && p->is_online &&
                        p->progress.state == PROGRESS_REFUSED;
    const char *reason = is_untrusted
                             ? untrusted_text
                             : reason_of_usage(p, job->is_auto, has_source);
    static const char *const states[] = {[COPY_KEPT] = "kept",
                                         [COPY_WANTED] = "wanted",
                                         [COPY_SURPLUS] = "surplus",
                                         [COPY_NONE] = "none"};

    if (reason == NULL)
        reason = reason_of(p, &job->count, has_source);
    return json_pack(
        "{s:o, s:o, s:o, s:s, s:b, s:b, s:b, s:o, s:s, s:o, s:b}", "node",
        json_node_id(&p->node), "name", json_text(hosts_name(hosts, &p->node)),
        "labels", labels_to_json(p->labels), "state", states[p->state],
        "connected", (int)p->is_online, "full", (int)p->is_full, "pinned",
        (int)p->is_pinned, "usage", json_text(demands[p->demand]), "reason",
        reason, "progress", json_progress(p), "refused", (int)is_untrusted);
}

static json_t *json_automatic(const struct catalogue *c, const char *name)
{
    struct usage_policy u;

    if (!usage_get_policy(c, name, &u))
        return json_null();
    return json_pack(
        "{s:o, s:o, s:o, s:o}", "minimum", json_u64(u.minimum.replicas),
        "unused_after_s", json_u64(u.unused_after_ms / 1000), "where",
        labels_to_json(u.minimum.where), "spread", json_text(u.minimum.spread));
}

static json_t *json_replica_count(size_t replicas)
{
    return replicas == PLACEMENT_ALL ? json_string("all") : json_u64(replicas);
}

static json_t *json_later(const struct copies *k, const char *name)
{
    struct placement_policy policy;

    if (!copies_get_later_policy(k, name, &policy))
        return json_null();
    return json_pack("{s:o, s:o, s:o}", "replicas",
                     json_replica_count(policy.replicas), "where",
                     labels_to_json(policy.where), "spread",
                     json_text(policy.spread));
}

/* The members with the policy's labels that neither the policy nor a wait for it reaches. */
static json_t *json_left_out(struct daemon *d,
                             const struct placement_policy *policy,
                             const struct copies_place *places, size_t len)
{
    struct node *n = d->node;
    json_t *list = json_array();
    const struct cluster_member *m;
    size_t it = 0;

    while ((m = node_next_member(n, &it)) != NULL) {
        struct host h = hosts_get(d->hosts, &m->id);
        bool is_selected;

        if (h.role == HOST_CONSUMER &&
            host_has_labels(&h, policy->where, &is_selected) == ERR_OK &&
            is_selected)
            list = json_push(list, json_pack("{s:o, s:o, s:s}", "node",
                                             json_node_id(&h.id), "name",
                                             json_text(h.name), "reason",
                                             "consumer"));
    }
    for (const struct copies_place *p = places; p < places + len; p++)
        if (policy->replicas == PLACEMENT_ALL && !p->is_online &&
            !p->is_excluded && !is_holder(p))
            list = json_push(
                list,
                json_pack("{s:o, s:o, s:s}", "node", json_node_id(&p->node),
                          "name", json_text(hosts_name(d->hosts, &p->node)),
                          "reason", "offline"));
    return list;
}

/* The ETag covers the policies, but not the nodes. It includes the version, because a channel in
 * the path may move. */
static enum err placement_etag(struct image_job *job, const struct image *im)
{
    struct daemon *d = job->job.daemon;
    struct placement_policy own;
    json_t *policy = json_null();

    if (copies_get_policy(d->fleet->copies, im, &own))
        policy = json_pack("[o, s, s, b]", json_u64(own.replicas), own.where,
                           own.spread,
                           (int)usage_sets_minimum(d->fleet->images, im));
    return etag_of_json(json_pack("[s, o, o, o]", im->version, policy,
                                  json_later(d->fleet->copies, im->name),
                                  json_automatic(d->fleet->images, im->name)),
                        job->etag);
}

static enum err read_places(struct placement_job *p, const struct image *im)
{
    struct copies *k = p->image.job.daemon->fleet->copies;
    struct copies_place *at = calloc(PLACES_MAX, sizeof *at);
    struct placement_policy policy;
    bool has_source = false;
    size_t len;

    if (at == NULL)
        return ERR_NOMEM;
    p->has_policy = copies_get_policy(k, im, &policy);
    if (p->has_policy) {
        p->replicas = policy.replicas;
        snprintf(p->spread, sizeof p->spread, "%s", policy.spread);
        if (buf_add(&p->where, policy.where, strlen(policy.where)) != ERR_OK)
            p->has_policy = false;
    }
    p->is_auto = usage_sets_minimum(p->image.job.daemon->fleet->images, im);
    p->automatic = json_automatic(p->image.job.daemon->fleet->images, im->name);
    p->later = json_later(k, im->name);
    copies_count(k, im, &p->count);
    if (p->count.is_short)
        copies_describe(im, &p->count, p->warning);
    len = copies_places(k, im, at, PLACES_MAX);
    for (size_t i = 0; i < len && i < PLACES_MAX; i++)
        has_source |= (is_holder(&at[i]) || at[i].is_pinned) && at[i].is_online;
    p->items = json_array();
    for (size_t i = 0; i < len && i < PLACES_MAX; i++)
        p->items = json_push(p->items, json_place(p, &at[i], has_source));
    p->left_out = p->has_policy ? json_left_out(p->image.job.daemon, &policy,
                                                at, min_u64(len, PLACES_MAX))
                                : json_array();
    free(at);
    return p->items != NULL ? placement_etag(&p->image, im) : ERR_NOMEM;
}

static void query_progress(struct placement_job *p, const struct image *im,
                           progress_queries_fn *done)
{
    const struct daemon *d = p->image.job.daemon;
    struct node_id *nodes = calloc(PLACES_MAX, sizeof *nodes);
    size_t len = nodes != NULL ? copies_list_queried(d->fleet->copies, im,
                                                     nodes, PLACES_MAX)
                               : 0;

    progress_queries_refresh(d->fleet->rollouts->progress, &im->hash, nodes,
                             len, done, p);
    free(nodes);
}

/* A wait follows the version that a channel named at its start, even if the channel moves. */
static const struct image *find_awaited(const struct placement_job *p)
{
    const struct image *im = &p->image.image;

    return catalogue_content(p->image.job.daemon->fleet->images, im->name,
                             im->version, &im->hash);
}

static bool is_reached(const struct copies_count *count)
{
    return count->online >= count->wanted;
}

static bool is_wait_over(struct long_poll *poll)
{
    struct placement_job *p = LIST_ENTRY(poll, struct placement_job, poll);
    const struct image *im = find_awaited(p);

    /* The entry has no value for a moment after another node has edited it. */
    if (im == NULL)
        return !catalogue_has_entry(p->image.job.daemon->fleet->images,
                                    &p->image.image);
    query_progress(p, im, NULL);
    copies_count(p->image.job.daemon->fleet->copies, im, &p->count);
    return is_reached(&p->count);
}

static void on_wait_over(struct long_poll *poll)
{
    struct placement_job *p = LIST_ENTRY(poll, struct placement_job, poll);
    const struct image *im = find_awaited(p);

    if (job_is_open(&p->image.job))
        p->wait_err = im != NULL ? read_places(p, im) : ERR_NOT_FOUND;
}

static void start_wait(struct placement_job *p)
{
    p->poll.source = LONG_POLL_IMAGES;
    p->poll.is_ready = is_wait_over;
    p->poll.detach = on_wait_over;
    if (long_poll_start(&p->poll, &p->image.job) && is_wait_over(&p->poll))
        long_poll_end(&p->poll, ERR_OK);
}

static void on_progress_queried(enum err e, void *arg)
{
    struct placement_job *p = arg;

    if (job_is_open(&p->image.job)) {
        const struct image *im = find_awaited(p);

        e = im != NULL ? read_places(p, im) : ERR_NOT_FOUND;
    }
    job_finish(&p->image.job, e);
}

static void get_synced(enum err e, void *arg)
{
    struct placement_job *p = arg;
    struct image_job *job = &p->image;
    const struct image *im = NULL;

    if (e == ERR_OK && !job_is_open(&job->job))
        e = ERR_CLOSED;
    if (e == ERR_OK)
        im = catalogue_find(job->job.daemon->fleet->images, job->name,
                            job->word, &job->is_fixed);
    if (im == NULL) {
        job_finish(&job->job, e != ERR_OK ? e : ERR_NOT_FOUND);
        return;
    }
    job->image = *im;
    if (p->waits)
        start_wait(p);
    else
        query_progress(p, im, on_progress_queried);
}

static void get_run(void *arg)
{
    struct placement_job *p = arg;

    catalogue_sync(p->image.job.daemon->fleet->images, get_synced, p);
}

/* The automatic policy replaces the policy of the version in the request. */
static void on_auto_written(enum err e, void *arg)
{
    struct image_job *job = arg;

    if (e == ERR_OK && job_is_open(&job->job))
        copies_set_policy(job->job.daemon->fleet->copies, &job->image, NULL,
                          job_done, job);
    else
        job_finish(&job->job, e);
}

static struct placement_policy requested_policy(const struct placement_job *p)
{
    return (struct placement_policy){.replicas = p->replicas,
                                     .where = (const char *)p->where.ptr,
                                     .spread = p->spread};
}

static void write_policy(enum err e, void *arg)
{
    struct placement_job *p = arg;
    struct image_job *job = &p->image;
    struct placement_policy policy = requested_policy(p);
    struct usage_policy automatic = {policy, p->unused_after_s * 1000};

    if (e != ERR_OK || !job_is_open(&job->job))
        job_finish(&job->job, e != ERR_OK ? e : ERR_CLOSED);
    else if (p->is_auto)
        usage_set_policy(job->job.daemon->fleet->images, job->image.name,
                         p->is_delete ? NULL : &automatic, on_auto_written, p);
    else
        copies_set_policy(job->job.daemon->fleet->copies, &job->image,
                          p->is_delete ? NULL : &policy, job_done, p);
}

/* A placement that is not set has an ETag for If-Match, but does not exist for "If-None-Match: *". */
static bool check_placement(struct image_job *job, const struct image *im)
{
    const struct daemon *d = job->job.daemon;
    const char *none = job->job.condition.none_match;
    struct placement_policy policy;
    bool is_absent = none != NULL && *none == '*' &&
                     !copies_get_policy(d->fleet->copies, im, &policy);

    return job_check(&job->job, is_absent ? NULL : job->etag);
}

static void choose_spread(struct placement_job *p, const struct image *im)
{
    struct daemon *d = p->image.job.daemon;
    struct placement_policy policy = requested_policy(p);
    struct usage_policy old;
    bool has_old = p->is_auto
                       ? usage_get_policy(d->fleet->images, im->name, &old)
                       : copies_get_policy(d->fleet->copies, im, &old.minimum);

    snprintf(p->spread, sizeof p->spread, "%s",
             survey_default_spread(copies_survey(d->fleet->copies), &policy,
                                   has_old ? &old.minimum : NULL));
}

static void put_synced(enum err e, void *arg)
{
    struct placement_job *p = arg;
    struct image_job *job = &p->image;
    struct placement_policy policy = requested_policy(p);
    bool sets_auto = p->is_auto && !p->is_delete;
    const struct image *im = NULL;

    if (e == ERR_OK)
        im = catalogue_find(job->job.daemon->fleet->images, job->name,
                            job->word, &job->is_fixed);
    if (im == NULL) {
        job_finish(&job->job, e != ERR_OK ? e : ERR_NOT_FOUND);
        return;
    }
    e = placement_etag(job, im);
    if (e != ERR_OK || !check_placement(job, im)) {
        job_finish(&job->job, e != ERR_OK ? e : ERR_MISMATCH);
        return;
    }
    job->image = *im;
    if (!p->is_delete && !p->has_spread)
        choose_spread(p, im);
    /* Placement by usage covers the later versions too, so it replaces their policy. */
    if (p->is_for_later ||
        (sets_auto &&
         copies_get_later_policy(job->job.daemon->fleet->copies, im->name,
                                 &(struct placement_policy){0})))
        copies_set_later_policy(job->job.daemon->fleet->copies, im->name,
                                p->is_delete || sets_auto ? NULL : &policy,
                                write_policy, p);
    else
        write_policy(ERR_OK, p);
}

static void put_run(void *arg)
{
    struct placement_job *p = arg;

    catalogue_take_turn(p->image.job.daemon->fleet->images, put_synced, p);
}

static void release_job(void *arg)
{
    struct placement_job *p = arg;

    buf_clear(&p->where);
    json_decref(p->items);
    json_decref(p->automatic);
    json_decref(p->later);
    json_decref(p->left_out);
    image_job_release(p);
}

/* ---- http ---------------------------------------------------------------*/

/* Returns NULL if an error response has already been sent. */
static struct placement_job *make_job(struct call *c, job_fn *run)
{
    struct placement_job *p = image_job_open(c, sizeof *p, run, release_job);

    if (p != NULL)
        buf_init(&p->where, IMAGE_JSON_MAX);
    return p;
}

static void reply_placement(struct call *c)
{
    struct placement_job *p = c->job;
    json_t *items = p->items, *replicas = json_null(), *where = json_null();
    json_t *placement;

    if (p->image.job.err == ERR_OK)
        p->image.job.err = p->wait_err;
    if (p->image.job.err != ERR_OK) {
        image_reply_err(c, &p->image.job);
        return;
    }
    if (buf_add_u8(&p->where, '\0') != ERR_OK) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    if (p->has_policy) {
        replicas =
            p->is_auto ? json_string("auto") : json_replica_count(p->replicas);
        where = labels_to_json((const char *)p->where.ptr);
    }
    p->items = NULL;
    placement = json_pack(
        "{s:o, s:O, s:O, s:o, s:o, s:o, s:o, s:b, s:o, s:O, s:o}", "replicas",
        replicas, "auto", p->automatic, "later", p->later, "where", where,
        "spread", json_text(p->spread), "wanted", json_u64(p->count.wanted),
        "online", json_u64(p->count.online), "satisfiable",
        (int)(p->count.possible >= p->count.wanted), "warning",
        json_text(p->warning), "left_out", p->left_out, "items", items);
    if (p->waits && !is_reached(&p->count)) {
        reply_problem_with(
            c, long_poll_problem(c), json_pack("{s:o}", "placement", placement),
            "%s.", *p->warning != '\0' ? p->warning : "No replica is online");
        return;
    }
    reply_json(c, 200, placement);
    reply_etag(c, p->image.etag, ETAG_PARTIAL);
}

/* `version` replaces the word in the request URL, unless it is NULL. */
static void show_placement(struct call *c, const char *version)
{
    struct placement_job *p = make_job(c, get_run);

    if (p == NULL)
        return;
    if (version != NULL)
        snprintf(p->image.word, sizeof p->image.word, "%s", version);
    p->waits = long_poll_is_requested(c);
    if (!p->waits || long_poll_prepare(&p->poll, c))
        call_run_any(c, reply_placement);
}

void handle_placement_get(struct call *c)
{
    show_placement(c, NULL);
}

/* The audit log records the change now, whatever ends a wait for its replicas. */
static void show_changed_placement(struct call *c, const char *version)
{
    reply_empty(c, 200);
    call_audit(c);
    reply_discard(c);
    show_placement(c, version);
}

static void reply_policy_changed(struct call *c)
{
    const struct placement_job *p = c->job;

    if (p->image.job.err != ERR_OK)
        image_reply_err(c, &p->image.job);
    else if (c->route->handle == handle_placement_delete)
        reply_no_content(c);
    else
        show_changed_placement(c, p->image.image.version);
}

/* GET reports the parameters inside `auto`. A field at the top level takes precedence. */
static void lift_automatic(struct json_in *in, const char *name)
{
    json_t *v = json_object_get(json_in_any(in, "auto"), name);

    if (v != NULL && json_object_get(in->root, name) == NULL)
        (void)json_object_set(in->root, name, v);
}

static void read_automatic(struct json_in *in, struct placement_job *p)
{
    uint64_t minimum = USAGE_MINIMUM;

    p->is_auto = true;
    p->unused_after_s = USAGE_UNUSED_AFTER_S;
    lift_automatic(in, "minimum");
    lift_automatic(in, "unused_after_s");
    json_in_integer(in, "minimum", 1, REPLICAS_MAX, &minimum);
    json_in_integer(in, "unused_after_s", 0, USAGE_UNUSED_AFTER_MAX_S,
                    &p->unused_after_s);
    p->replicas = (size_t)minimum;
}

bool image_read_replicas(struct json_in *in, size_t *out)
{
    json_t *v = json_in_any(in, "replicas");

    if (json_is_string(v) && strcmp(json_string_value(v), "auto") == 0)
        return true;
    if (json_is_string(v) && strcmp(json_string_value(v), "all") == 0)
        *out = PLACEMENT_ALL;
    else if (json_is_integer(v) && json_integer_value(v) >= 1 &&
             json_integer_value(v) <= REPLICAS_MAX)
        *out = (size_t)json_integer_value(v);
    else
        json_in_refuse(
            in, "replicas",
            "replicas must be a number from 1 to %d, \"all\" or \"auto\"",
            REPLICAS_MAX);
    return false;
}

void image_read_where(struct json_in *in, struct buf *out)
{
    json_t *where = json_in_any(in, "where"), *value;
    const char *key;
    enum err e = ERR_OK;

    if (where != NULL && !json_is_null(where) && !json_is_object(where))
        json_in_refuse(in, "where", "`where` must be an object");
    json_object_foreach(where, key, value)
    {
        const char *text = json_string_value(value);

        if (*key == '\0' || strlen(key) >= IMAGE_WORD_SIZE ||
            strchr(key, '=') != NULL || !uri_is_text(key) || text == NULL ||
            strlen(text) > 255 || !uri_is_text(text))
            json_in_refuse(
                in, "where",
                "each label must have a valid key, and its value must "
                "be a string of at most 255 bytes");
        else if (e == ERR_OK)
            e = labels_add(out, key, text);
    }
    if (e == ERR_OK)
        e = buf_add_u8(out, '\0');
    if (e != ERR_OK)
        json_in_refuse(in, "where", "the labels are too large");
}

void handle_placement_put(struct call *c)
{
    struct placement_job *p = make_job(c, put_run);
    const char *spread;
    struct json_in in;

    if (p == NULL || !long_poll_read_wait(c, &(uint64_t){0}) ||
        !read_flag(c, "later", &p->is_for_later) || !json_in_open(&in, c))
        return;
    /* GET reports a version without a policy in this form. */
    p->is_delete = json_is_null(json_in_any(&in, "replicas"));
    if (!p->is_delete && image_read_replicas(&in, &p->replicas))
        read_automatic(&in, p);
    image_read_where(&in, &p->where);
    spread = json_in_text(&in, "spread");
    p->has_spread = spread != NULL;
    if (spread != NULL && strlen(spread) >= sizeof p->spread)
        json_in_refuse(&in, "spread", "spread must be the key of a label");
    else if (spread != NULL)
        snprintf(p->spread, sizeof p->spread, "%s", spread);
    if (json_in_end(&in))
        call_run_any(c, reply_policy_changed);
}

void handle_placement_delete(struct call *c)
{
    struct placement_job *p = make_job(c, put_run);

    if (p == NULL || !read_flag(c, "auto", &p->is_auto) ||
        !read_flag(c, "later", &p->is_for_later))
        return;
    p->is_delete = true;
    call_run_any(c, reply_policy_changed);
}

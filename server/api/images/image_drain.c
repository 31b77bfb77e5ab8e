/* GET, PUT and DELETE of a member's drain: the images and configurations that depend on the
 * member, and the progress of copying them to other nodes. */
#include <stdio.h>
#include <string.h>

#include "base/feature_level.h"
#include "images/copies.h"
#include "images/drain.h"
#include "server/api/auth/login.h"
#include "server/api/configs/configs.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/kv/kv.h"
#include "server/kv/walk.h"
#include "server/published/replicas.h"

#define ITEMS_MAX 1000
/* For this time after a start or a join, a request may wait for the leader and the catalogue. */
#define CATCH_UP_MS 10000

struct drain_progress {
    bool is_complete; /* false: memory ran out */
    bool is_draining;
    size_t images, remaining, at_risk;
    size_t copying; /* images and configurations */
    uint64_t bytes_remaining;
    /* The images without an online replica elsewhere, and the other remaining images. */
    json_t *first, *rest;
    json_t *configs; /* the names of the configurations at risk */
};

/* In the job, the parameters are above the dashed line and the results below it. */

struct drain_job {
    struct http_job job;
    struct node_id node;
    bool is_change, is_start;
    /* ---- */
    char name[NODE_NAME_MAX +
              1]; /* for the audit log, which outlasts the member */
    bool is_refused;
    enum problem refusal;
    struct drain_progress progress;
    bool is_stale; /* this node may lack images or revisions */
    struct kv_walk walk;
    unsigned attempts; /* of the walk */
    struct long_poll poll;
};

/* ---- the progress -------------------------------------------------------*/

static json_t *json_reason(const struct drain_item *item)
{
    if (item->is_removed_base)
        return json_sprintf("this removed version is the base of an overlay, "
                            "whose node %s (see `firn images ls --overlays`)",
                            item->state == DRAIN_COPYING   ? "is fetching it"
                            : item->state == DRAIN_OFFLINE ? "is offline"
                                                           : "cannot fetch it");
    switch (item->state) {
    case DRAIN_NO_SOURCE:
        return json_string("no node that has a replica is online");
    case DRAIN_OFFLINE:
        return json_string("a node that should hold a replica is offline");
    case DRAIN_NO_SPACE:
        return json_string("the other nodes have no space for it");
    case DRAIN_NO_NODE:
        return item->safe == 0
                   ? json_string("no other node matches its policy")
                   : json_sprintf("it needs %zu replicas, but only %zu other "
                                  "%s its policy",
                                  item->needed, item->safe,
                                  item->safe == 1 ? "node matches"
                                                  : "nodes match");
    default:
        return json_string("other nodes can take its replicas");
    }
}

static json_t *json_item(const struct drain_item *item)
{
    static const char *const states[] = {
        [DRAIN_SAFE] = "safe",           [DRAIN_COPYING] = "copying",
        [DRAIN_NO_SOURCE] = "no_source", [DRAIN_OFFLINE] = "node_offline",
        [DRAIN_NO_SPACE] = "no_space",   [DRAIN_NO_NODE] = "no_node"};
    const struct image *im = item->image;

    return json_pack("{s:s, s:s, s:o, s:o, s:o, s:o, s:o, s:s, s:o}", "name",
                     im->name, "version", im->version, "size",
                     json_u64(im->size), "wanted", json_u64(item->needed),
                     "placed", json_u64(item->safe), "elsewhere",
                     json_u64(item->elsewhere), "online_elsewhere",
                     json_u64(item->online_elsewhere), "state",
                     states[item->state], "reason", json_reason(item));
}

static void add_item(const struct drain_item *item, void *arg)
{
    struct drain_progress *p = arg;
    json_t **list = item->online_elsewhere == 0 ? &p->first : &p->rest;

    p->images++;
    if (item->state == DRAIN_SAFE)
        return;
    p->remaining++;
    p->copying += item->state == DRAIN_COPYING;
    p->at_risk += item->online_elsewhere == 0;
    if (__builtin_add_overflow(p->bytes_remaining, item->image->allocated,
                               &p->bytes_remaining))
        p->bytes_remaining = UINT64_MAX;
    if (json_array_size(*list) < ITEMS_MAX)
        *list = json_push(*list, json_item(item));
}

static void add_config(const char *name, bool is_copying, void *arg)
{
    struct drain_progress *p = arg;

    p->copying += is_copying;
    p->configs = json_push(p->configs, json_string(name));
}

static void clear_progress(struct drain_progress *p)
{
    json_decref(p->first);
    json_decref(p->rest);
    json_decref(p->configs);
    *p = (struct drain_progress){0};
}

static void read_progress(struct drain_job *d)
{
    struct daemon *daemon = d->job.daemon;
    struct survey *s = copies_survey(daemon->copies);
    struct drain_progress *p = &d->progress;

    clear_progress(p);
    p->is_draining = survey_is_draining(s, &d->node);
    p->first = json_array();
    p->rest = json_array();
    p->configs = json_array();
    config_replicas_survey(daemon->config_replicas);
    config_replicas_drain(daemon->config_replicas, &d->node, add_config, p);
    drain_list(s, &d->node, add_item, p);
    p->is_complete =
        p->configs != NULL && json_array_extend(p->first, p->rest) == 0;
    while (json_array_size(p->first) > ITEMS_MAX)
        json_array_remove(p->first, json_array_size(p->first) - 1);
}

static const char *state_of(const struct drain_progress *p)
{
    if (!p->is_draining)
        return "none";
    if (p->remaining + json_array_size(p->configs) == 0)
        return "done";
    return p->copying > 0 ? "copying" : "blocked";
}

/* ---- confirming that nothing is lost ------------------------------------*/

static bool has_caught_up(const struct drain_job *d)
{
    struct survey *s = copies_survey(d->job.daemon->copies);

    survey_nodes(s);
    return s->roster.len + s->unreported <= 1 ||
           catalogue_has_caught_up(s->catalogue);
}

static uint64_t catch_up_left_ms(const struct drain_job *d)
{
    uint64_t age_ms = catalogue_age_ms(d->job.daemon->images);

    return age_ms < CATCH_UP_MS && !api_is_stopping(d->job.daemon->api)
               ? CATCH_UP_MS - age_ms
               : 0;
}

static bool is_catalogue_ready(struct long_poll *p)
{
    const struct drain_job *d = LIST_ENTRY(p, struct drain_job, poll);

    return !job_is_open(&d->job) ||
           (catalogue_is_read(d->job.daemon->images) && has_caught_up(d));
}

static void read_again(struct long_poll *p)
{
    struct drain_job *d = LIST_ENTRY(p, struct drain_job, poll);

    if (!job_is_open(&d->job))
        return;
    d->is_stale |= !has_caught_up(d);
    read_progress(d);
}

static bool copy_key(struct kv_walk *w, const struct kv_entry *entry)
{
    struct drain_job *d = LIST_ENTRY(w, struct drain_job, walk);

    if (job_is_open(&d->job))
        configs_take_key(d->job.daemon->configs, entry);
    return true;
}

static void confirm(struct drain_job *d);

/* A missing leader is no error, so that a dead voter can be drained. */
static void on_keys_copied(struct kv_walk *w, enum err e)
{
    struct drain_job *d = LIST_ENTRY(w, struct drain_job, walk);

    if (e == ERR_CLOSED || !job_is_open(&d->job)) {
        job_finish(&d->job, ERR_CLOSED);
        return;
    }
    /* Each attempt is short, so that it does not delay a shutdown. */
    if ((e == ERR_UNREACHABLE || e == ERR_TIMEOUT) && catch_up_left_ms(d) > 0 &&
        ++d->attempts < CATCH_UP_MS / KV_STALE_AFTER_MS) {
        confirm(d);
        return;
    }
    d->is_stale =
        e != ERR_UNSUPPORTED && (e != ERR_OK || w->source == KV_WALK_LOCAL);
    d->poll = (struct long_poll){.wait_ms = catch_up_left_ms(d),
                                 .source = LONG_POLL_IMAGES,
                                 .is_ready = is_catalogue_ready,
                                 .detach = read_again};
    if (long_poll_start(&d->poll, &d->job) && is_catalogue_ready(&d->poll))
        long_poll_end(&d->poll, ERR_OK);
}

/* Read the configurations from the leader, wait for the catalogue, and read the progress again. */
static void confirm(struct drain_job *d)
{
    job_clear_timeout(&d->job);
    d->walk = (struct kv_walk){
        .prefix = CONFIG_KEY_PREFIX,
        .source = catch_up_left_ms(d) > 0 ? KV_WALK_LEADER : KV_WALK_FRESHEST,
        .timeout_ms = KV_STALE_AFTER_MS,
        .visit = copy_key,
        .done = on_keys_copied};
    kv_walk_start(&d->walk, node_kv_consensus(d->job.daemon->kv));
}

/* A result without a loss invites a removal. The dashboard polls members that are not draining, so
 * only a node that may still be catching up confirms their result. */
static bool needs_confirmation(const struct drain_job *d)
{
    const struct drain_progress *p = &d->progress;

    if (p->is_draining)
        return strcmp(state_of(p), "done") == 0;
    return p->at_risk + json_array_size(p->configs) == 0 && !d->is_change &&
           catch_up_left_ms(d) > 0;
}

/* ---- the request, on the loop -------------------------------------------*/

static void read_drain(enum err e, void *arg)
{
    struct drain_job *d = arg;

    if (e != ERR_OK || !job_is_open(&d->job)) {
        job_finish(&d->job, e != ERR_OK ? e : ERR_CLOSED);
        return;
    }
    read_progress(d);
    if (needs_confirmation(d)) {
        confirm(d);
        return;
    }
    d->is_stale = config_copy_fault(d->job.daemon) == ERR_UNREACHABLE ||
                  !has_caught_up(d);
    job_finish(&d->job, ERR_OK);
}

/* Without a member list, the nodes of the catalogue count as members too, because a node that is
 * offline cannot prove that it knows the secret. */
static bool is_known(const struct drain_job *d, const struct node_id *id)
{
    struct survey *s = copies_survey(d->job.daemon->copies);

    survey_nodes(s);
    return node_is_member(d->job.node, id) ||
           (d->job.node->cluster.now == NULL &&
            roster_find(&s->roster, id) != ROSTER_NONE);
}

static bool find_refusal(const struct drain_job *d, enum problem *out)
{
    const struct node *n = d->job.node;

    if (!node_has_cluster(n) || !is_known(d, &d->node) ||
        !node_is_member(n, &n->key.id))
        *out = PROBLEM_CLUSTER_NOT_FOUND;
    /* A node of an older version would ignore the drain, and release the new replicas. */
    else if (d->is_start && n->cluster.now != NULL &&
             members_level(n->cluster.now->members) < FEATURE_LEVEL_FLEET)
        *out = PROBLEM_CLUSTER_LEVEL;
    else
        return false;
    return true;
}

/* The ETag omits the progress. */
static const char *drain_etag(bool is_draining)
{
    return is_draining ? "\"draining\"" : "\"none\"";
}

static void change_drain(struct drain_job *d)
{
    struct survey *s = copies_survey(d->job.daemon->copies);

    if (job_check(&d->job, drain_etag(survey_is_draining(s, &d->node))))
        drain_set(s, &d->node, d->is_start, read_drain, d);
    else
        job_finish(&d->job, ERR_MISMATCH);
}

static void on_synced(enum err e, void *arg)
{
    struct drain_job *d = arg;

    if (e != ERR_OK || !job_is_open(&d->job)) {
        job_finish(&d->job, e != ERR_OK ? e : ERR_CLOSED);
        return;
    }
    d->is_refused = find_refusal(d, &d->refusal);
    if (d->is_refused)
        job_finish(&d->job, ERR_REFUSED);
    else if (d->is_change)
        change_drain(d);
    else
        read_drain(ERR_OK, d);
}

static void run_drain(void *arg)
{
    struct drain_job *d = arg;

    snprintf(d->name, sizeof d->name, "%s",
             node_name_of(d->job.node, &d->node));
    if (d->is_change)
        catalogue_take_turn(d->job.daemon->images, on_synced, d);
    else
        catalogue_sync(d->job.daemon->images, on_synced, d);
}

static void release_drain(void *arg)
{
    struct drain_job *d = arg;

    clear_progress(&d->progress);
}

/* ---- http ---------------------------------------------------------------*/

static json_t *json_drain(const struct call *c, const struct drain_job *d)
{
    const struct drain_progress *p = &d->progress;
    json_t *names, *name;
    size_t i;

    if (!p->is_complete)
        return NULL;
    names = json_array();
    json_array_foreach(p->configs, i, name)
    {
        if (caller_may_name(&c->caller, SCOPE_CONFIGS_READ,
                            json_string_value(name)))
            names = json_push(names, json_incref(name));
    }
    return json_pack("{s:o, s:s, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:O}",
                     "node", json_node_id(&d->node), "state", state_of(p),
                     "stale", d->is_stale, "images", json_u64(p->images),
                     "remaining", json_u64(p->remaining), "remaining_bytes",
                     json_u64(p->bytes_remaining), "at_risk",
                     json_u64(p->at_risk), "configurations_at_risk",
                     json_u64(json_array_size(p->configs)), "configurations",
                     names, "items", p->first);
}

static void reply_drain(struct call *c)
{
    const struct drain_job *d = c->job;

    call_name_object(c, d->name);
    if (d->job.err == ERR_REFUSED && d->is_refused) {
        reply_problem(c, d->refusal, "%s",
                      d->refusal == PROBLEM_CLUSTER_LEVEL
                          ? "Draining a node requires feature level 3."
                          : "The node is not a member of this node's cluster.");
    } else if (d->job.err != ERR_OK) {
        reply_err(c, d->job.err, SUBJECT_NODE, &d->job.em);
    } else if (d->is_change && !d->is_start) {
        reply_no_content(c);
    } else {
        reply_json(c, 200, json_drain(c, d));
        reply_etag(c, drain_etag(d->progress.is_draining), ETAG_PARTIAL);
        reply_header(c, "Cache-Control", "no-store");
    }
}

static void start_job(struct call *c, bool is_change, bool is_start)
{
    struct drain_job *d = call_job(c, sizeof *d, run_drain, release_drain);

    if (d == NULL)
        return;
    d->is_change = is_change;
    d->is_start = is_start;
    if (node_id_parse(c->args[0], &d->node, NULL) == ERR_OK)
        call_run_any(c, reply_drain);
    else
        reply_problem(c, PROBLEM_CLUSTER_NOT_FOUND,
                      "no member has the name or id %.100s", c->args[0]);
}

void handle_drain_get(struct call *c)
{
    start_job(c, false, false);
}

void handle_drain_put(struct call *c)
{
    start_job(c, true, true);
}

void handle_drain_delete(struct call *c)
{
    start_job(c, true, false);
}

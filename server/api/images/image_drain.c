/* GET, PUT and DELETE of a member's drain: the images and configurations that depend on the
 * member, and the progress of copying them to other nodes. */
#include <stdio.h>
#include <string.h>

#include "base/feature_level.h"
#include "images/copies.h"
#include "images/drain.h"
#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/kv/kv.h"
#include "server/kv/walk.h"
#include "server/published/replicas.h"

#define ITEMS_MAX 1000
/* A node that has just started finds the leader within this time, even during an election. */
#define LEADER_WAIT_MS 5000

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
    bool is_draining;
    size_t images, remaining, copying, at_risk;
    uint64_t bytes_remaining;
    struct config_drain configs;
    struct kv_walk walk; /* of the keys of configurations */
    /* The images without an online replica elsewhere, and the other remaining images. */
    json_t *first, *rest;
};

/* ---- on the loop --------------------------------------------------------*/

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
    struct drain_job *d = arg;
    json_t **list = item->online_elsewhere == 0 ? &d->first : &d->rest;

    d->images++;
    if (item->state == DRAIN_SAFE)
        return;
    d->remaining++;
    d->copying += item->state == DRAIN_COPYING;
    d->at_risk += item->online_elsewhere == 0;
    if (__builtin_add_overflow(d->bytes_remaining, item->image->allocated,
                               &d->bytes_remaining))
        d->bytes_remaining = UINT64_MAX;
    if (json_array_size(*list) < ITEMS_MAX)
        *list = json_push(*list, json_item(item));
}

static const char *state_of(const struct drain_job *d)
{
    if (!d->is_draining)
        return "none";
    if (d->remaining + d->configs.at_risk == 0)
        return "done";
    return d->copying + d->configs.copying > 0 ? "copying" : "blocked";
}

static void read_configs(struct drain_job *d)
{
    config_replicas_survey(d->job.daemon->config_replicas);
    d->configs =
        config_replicas_drain(d->job.daemon->config_replicas, &d->node);
}

static bool copy_key(struct kv_walk *w, const struct kv_entry *entry)
{
    struct drain_job *d = LIST_ENTRY(w, struct drain_job, walk);

    if (job_is_open(&d->job))
        configs_take_key(d->job.daemon->configs, entry);
    return true;
}

/* Without a leader, this node's own keys decide, so that a dead voter can be drained. */
static void on_keys_copied(struct kv_walk *w, enum err e)
{
    struct drain_job *d = LIST_ENTRY(w, struct drain_job, walk);
    bool is_open = e != ERR_CLOSED && job_is_open(&d->job);

    if (is_open)
        read_configs(d);
    job_finish(&d->job, is_open ? ERR_OK : ERR_CLOSED);
}

/* A node that has just joined or started lacks the latest keys, and "done" invites a removal. */
static void confirm_with_leader(struct drain_job *d)
{
    d->walk = (struct kv_walk){.prefix = CONFIG_KEY_PREFIX,
                               .source = KV_WALK_LEADER,
                               .timeout_ms = LEADER_WAIT_MS,
                               .visit = copy_key,
                               .done = on_keys_copied};
    kv_walk_start(&d->walk, node_kv_consensus(d->job.daemon->kv));
}

static void read_drain(enum err e, void *arg)
{
    struct drain_job *d = arg;

    if (e == ERR_OK && !job_is_open(&d->job))
        e = ERR_CLOSED;
    if (e == ERR_OK) {
        struct survey *s = copies_survey(d->job.daemon->copies);

        d->is_draining = survey_is_draining(s, &d->node);
        read_configs(d);
        d->first = json_array();
        d->rest = json_array();
        drain_list(s, &d->node, add_item, d);
        if (json_array_extend(d->first, d->rest) != 0)
            e = ERR_NOMEM;
        while (json_array_size(d->first) > ITEMS_MAX)
            json_array_remove(d->first, json_array_size(d->first) - 1);
    }
    if (e == ERR_OK && strcmp(state_of(d), "done") == 0)
        confirm_with_leader(d);
    else
        job_finish(&d->job, e);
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

    json_decref(d->first);
    json_decref(d->rest);
}

/* ---- http ---------------------------------------------------------------*/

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
        reply_json(c, 200,
                   json_pack("{s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:O}", "node",
                             json_node_id(&d->node), "state", state_of(d),
                             "images", json_u64(d->images), "remaining",
                             json_u64(d->remaining), "remaining_bytes",
                             json_u64(d->bytes_remaining), "at_risk",
                             json_u64(d->at_risk), "configurations_at_risk",
                             json_u64(d->configs.at_risk), "items", d->first));
        reply_etag(c, drain_etag(d->is_draining), ETAG_PARTIAL);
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

/* GET, PUT and DELETE of a member's drain, whose representation is the loss report. */
#include "server/api/cluster/drain.h"

#include <stdio.h>

#include "images/copies.h"
#include "server/api/auth/login.h"
#include "server/api/files/holds.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/holds/loss.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* In the job, the parameters are above the dashed line and the results below it. */

struct drain_job {
    struct http_job job;
    struct node_id node;
    bool is_change, is_start;
    /* ---- */
    char name[NODE_NAME_MAX +
              1]; /* for the audit log, which outlasts the member */
    bool is_refused;
    struct loss_report *report;
};

/* ---- the report ---------------------------------------------------------*/

static json_t *json_reason(const struct drain_item *item)
{
    if (item->is_doubtful)
        return json_string(
            "a moved overlay may need this removed version, so another online "
            "member must fetch it (see `firn images ls --doubtful`)");
    if (item->is_removed_base)
        return json_sprintf("this removed version is the base of an overlay, "
                            "whose node %s (see `firn images ls --overlays`)",
                            item->state == DRAIN_COPYING   ? "is fetching it"
                            : item->state == DRAIN_OFFLINE ? "is offline"
                                                           : "cannot fetch it");
    if (item->is_refused)
        return json_string(loss_state_reason(LOSS_REFUSED));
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
        return json_string(
            item->elsewhere == 0
                ? "other nodes can take its replicas, but none has one yet"
                : "other nodes can take its replicas");
    }
}

static json_t *json_image(const struct loss_image *im)
{
    static const char *const states[] = {
        [DRAIN_SAFE] = "safe",           [DRAIN_COPYING] = "copying",
        [DRAIN_NO_SOURCE] = "no_source", [DRAIN_OFFLINE] = "node_offline",
        [DRAIN_NO_SPACE] = "no_space",   [DRAIN_NO_NODE] = "no_node"};
    const struct drain_item *item = &im->item;

    return json_pack("{s:s, s:s, s:o, s:o, s:o, s:o, s:o, s:s, s:o}", "name",
                     im->name, "version", im->version, "size",
                     json_u64(im->size), "wanted", json_u64(item->needed),
                     "placed", json_u64(item->safe), "elsewhere",
                     json_u64(item->elsewhere), "online_elsewhere",
                     json_u64(item->online_elsewhere), "state",
                     states[item->state], "reason", json_reason(item));
}

static json_t *json_losses(const struct call *c, const struct loss_list *l)
{
    json_t *items = json_array();

    for (size_t i = 0; i < l->len; i++) {
        const struct loss *loss = &l->at[i];

        if (caller_may_see_hold(&c->caller, loss->kind, loss->name))
            items = json_push(
                items, json_pack("{s:s, s:s, s:o, s:o, s:s, s:s}", "kind",
                                 hold_kinds[loss->kind].text, "name",
                                 loss->name, "size", json_u64(loss->bytes),
                                 "count", json_u64(loss->count), "state",
                                 loss_state_text(loss->state), "reason",
                                 loss_state_reason(loss->state)));
    }
    return items;
}

static json_t *json_configurations(const struct call *c,
                                   const struct loss_report *r)
{
    json_t *names = json_array();

    for (size_t i = 0; i < r->configs_len; i++)
        if (caller_may_see_hold(&c->caller, HOLD_CONFIGURATION, r->configs[i]))
            names = json_push(names, json_string(r->configs[i]));
    return names;
}

static json_t *json_overlays(const struct call *c, const struct loss_report *r)
{
    json_t *items = json_array();

    for (size_t i = 0; i < r->overlays_len; i++) {
        const struct loss_overlay *v = &r->overlays[i];

        if (caller_may_see_hold(&c->caller, HOLD_IMAGE, v->name))
            items = json_push(items, json_pack("{s:s, s:s, s:o}", "name",
                                               v->name, "version", v->version,
                                               "path", json_text(v->path)));
    }
    return items;
}

json_t *json_loss_report(const struct call *c, const struct loss_report *r)
{
    return json_merge(
        json_pack("{s:o, s:s, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "node",
                  json_node_id(&r->node), "state", loss_drain_state(r), "stale",
                  r->is_stale, "images", json_u64(r->images), "remaining",
                  json_u64(r->remaining), "remaining_bytes",
                  json_u64(r->remaining_bytes), "at_risk", json_u64(r->at_risk),
                  "configurations_at_risk", json_u64(r->configs_len),
                  "configurations", json_configurations(c, r), "items",
                  json_list(r->listed, r->listed_len, json_image)),
        json_pack(
            "{s:b, s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "safe", loss_is_safe(r),
            "inventory", loss_inventory_text(r->inventory), "loss_count",
            json_u64(r->losses.total), "loss_bytes", json_u64(r->losses.bytes),
            "copied_bytes", json_u64(r->losses.copied_bytes), "losses",
            json_losses(c, &r->losses), "overlay_count",
            json_u64(r->overlays_total), "overlays", json_overlays(c, r)));
}

/* ---- the request, on the loop -------------------------------------------*/

static void on_report(enum err e, struct loss_report *report, void *arg)
{
    struct drain_job *d = arg;

    if (job_is_open(&d->job))
        d->report = report;
    else
        loss_report_free(report);
    job_finish(&d->job, e);
}

static void read_drain(enum err e, void *arg)
{
    struct drain_job *d = arg;

    if (!job_is_open(&d->job))
        e = ERR_CLOSED;
    if (e != ERR_OK || (d->is_change && !d->is_start)) {
        job_finish(&d->job, e);
        return;
    }
    job_clear_timeout(&d->job);
    loss_report(d->job.daemon->fleet->holds, &d->node, LOSS_CONFIRM, on_report,
                d);
}

/* Without a member list, the nodes of the catalogue count as members too, because a node that is
 * offline cannot prove that it knows the secret. */
static bool is_known(const struct drain_job *d, const struct node_id *id)
{
    struct survey *s = copies_survey(d->job.daemon->fleet->copies);

    survey_nodes(s);
    return node_is_member(d->job.node, id) ||
           (d->job.node->cluster.now == NULL &&
            roster_find(&s->roster, id) != ROSTER_NONE);
}

static bool is_in_own_cluster(const struct drain_job *d)
{
    const struct node *n = d->job.node;

    return node_has_cluster(n) && is_known(d, &d->node) &&
           node_is_member(n, &n->key.id);
}

/* The ETag omits the progress. */
static const char *drain_etag(bool is_draining)
{
    return is_draining ? "\"draining\"" : "\"none\"";
}

static void change_drain(struct drain_job *d)
{
    struct survey *s = copies_survey(d->job.daemon->fleet->copies);

    if (job_check(&d->job, drain_etag(survey_is_draining(s, &d->node))))
        drain_set(s, &d->node, d->is_start, read_drain, d);
    else
        job_finish(&d->job, ERR_MISMATCH);
}

static void on_synced(enum err e, void *arg)
{
    struct drain_job *d = arg;

    if (job_finish_early(&d->job, e))
        return;
    d->is_refused = !is_in_own_cluster(d);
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
             hosts_name(d->job.daemon->hosts, &d->node));
    if (d->is_change)
        catalogue_take_turn(d->job.daemon->fleet->images, on_synced, d);
    else
        catalogue_sync(d->job.daemon->fleet->images, on_synced, d);
}

static void release_drain(void *arg)
{
    struct drain_job *d = arg;

    loss_report_free(d->report);
}

/* ---- http ---------------------------------------------------------------*/

static void reply_drain(struct call *c)
{
    const struct drain_job *d = c->job;

    call_name_object(c, d->name);
    if (d->job.err == ERR_REFUSED && d->is_refused) {
        reply_problem(c, PROBLEM_CLUSTER_NOT_FOUND,
                      "The node is not a member of this node's cluster.");
    } else if (d->job.err != ERR_OK) {
        reply_err(c, d->job.err, SUBJECT_NODE, &d->job.em);
    } else if (d->is_change && !d->is_start) {
        reply_no_content(c);
    } else {
        reply_json(c, 200, json_loss_report(c, d->report));
        reply_etag(c, drain_etag(d->report->is_draining), ETAG_PARTIAL);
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

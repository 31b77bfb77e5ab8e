/* GET, PUT and DELETE of a member's drain, whose representation is the loss report. */
#include "server/api/cluster/drain.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/loop.h"
#include "images/copies.h"
#include "server/api/auth/login.h"
#include "server/api/files/holds.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/holds/loss.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* The nodes learn of each other's replicas and free space with a delay, so a wait gives up only on a
 * drain that has been stuck for this long. */
#define STUCK_MS 2500

/* In the job, the parameters are above the dashed line and the results below it. */

struct drain_job {
    struct http_job job;
    struct node_id node;
    bool is_change, is_start, waits;
    struct long_poll poll;
    struct drain_probe *probe; /* while the wait makes a report */
    uint64_t stuck_since_ms;   /* on the loop's clock; 0: it is not stuck */
    /* ---- */
    char name[NODE_NAME_MAX +
              1]; /* for the audit log, which outlasts the member */
    bool is_refused, was_removed;
    bool is_settled; /* `report` is a result that ends a wait */
    struct loss_report *report;
};

/* A report that a wait has requested, and that may outlast the job. */
struct drain_probe {
    struct drain_job *job; /* NULL: the wait has ended */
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
    if (item->has_conflict)
        return json_string("the version has conflicting contents, and the "
                           "other nodes keep another one; delete one of them");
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

#define CANNOT_FINISH "A drain cannot finish at present"

static json_t *json_image_obstacle(const struct loss_image *im)
{
    json_auto_t *reason = json_reason(&im->item);

    if (reason == NULL)
        return NULL;
    return json_sprintf(CANNOT_FINISH ", because of the image %s:%s: %s.",
                        im->name, im->version, json_string_value(reason));
}

/* NULL if other nodes can take everything. */
static json_t *json_obstacle(const struct call *c, const struct loss_report *r)
{
    if (r->copying == r->remaining && r->losses.copying == r->losses.total)
        return NULL;
    for (size_t i = 0; i < r->listed_len; i++)
        if (r->listed[i].item.state != DRAIN_COPYING)
            return json_image_obstacle(&r->listed[i]);
    for (size_t i = 0; i < r->losses.len; i++) {
        const struct loss *loss = &r->losses.at[i];

        if (loss->state != LOSS_COPYING &&
            caller_may_see_hold(&c->caller, loss->kind, loss->name))
            return json_sprintf(CANNOT_FINISH ", because of the %s %s: %s.",
                                hold_kinds[loss->kind].text, loss->name,
                                loss_state_reason(loss->state));
    }
    return json_string(CANNOT_FINISH ".");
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
            "{s:o*, s:b, s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "obstacle",
            json_obstacle(c, r), "safe", loss_is_safe(r), "inventory",
            loss_inventory_text(r->inventory), "loss_count",
            json_u64(r->losses.total), "loss_bytes", json_u64(r->losses.bytes),
            "copied_bytes", json_u64(r->losses.copied_bytes), "losses",
            json_losses(c, &r->losses), "overlay_count",
            json_u64(r->overlays_total), "overlays", json_overlays(c, r)));
}

const char *explain_undrained(const struct loss_report *r)
{
    if (!r->is_draining)
        return "it is not draining";
    if (loss_is_blocked(r))
        return "its drain is blocked";
    if (r->losses.total > 0 || r->remaining > 0)
        return "its drain has not finished";
    if (r->is_stale)
        return "this node has no leader or has not caught up, so it cannot "
               "confirm that nothing is lost";
    if (r->inventory == INVENTORY_UNSUPPORTED)
        return "it does not list its files";
    return r->inventory == INVENTORY_OFFLINE
               ? "it is offline, so its files cannot be checked"
               : "it has not listed its files yet";
}

/* ---- the member, on the loop --------------------------------------------*/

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

/* Are both nodes members? If not, the job notes the refusal. */
static bool check_membership(struct drain_job *d)
{
    const struct node *n = d->job.node;

    d->is_refused = !node_has_cluster(n) || !is_known(d, &d->node) ||
                    !node_is_member(n, &n->key.id);
    d->was_removed = is_former_member(n, &d->node);
    return !d->is_refused;
}

bool is_former_member(const struct node *n, const struct node_id *id)
{
    return n->cluster.now != NULL &&
           members_was_removed(n->cluster.now->members, id);
}

/* ---- the wait, on the loop ----------------------------------------------*/

/* Does the drain need an operator? A stale report does not, because an election ends by itself. */
static bool is_stuck(const struct loss_report *r)
{
    return loss_is_blocked(r) || (loss_is_finished(r) && !r->is_stale);
}

static void take_report(struct drain_job *d, struct loss_report *r)
{
    uint64_t now = loop_now_ms(d->job.node->loop);

    loss_report_free(d->report);
    d->report = r;
    if (!is_stuck(r))
        d->stuck_since_ms = 0;
    else if (d->stuck_since_ms == 0)
        d->stuck_since_ms = now;
    d->is_settled = !r->is_draining || loss_is_drained(r) ||
                    (is_stuck(r) && now - d->stuck_since_ms >= STUCK_MS);
}

/* After an error, the next tick tries again. */
static void on_probed(enum err e, struct loss_report *report, void *arg)
{
    struct drain_probe *probe = arg;
    struct drain_job *d = probe->job;

    free(probe);
    if (d == NULL) {
        loss_report_free(report);
        return;
    }
    d->probe = NULL;
    if (e == ERR_OK)
        take_report(d, report);
    if (!check_membership(d) || d->is_settled)
        long_poll_end_soon(&d->poll);
}

/* No event announces the end of a drain, which depends on the member's own inventory. Each tick of the
 * long polls therefore requests a report, and on_probed() ends the wait. */
static bool probe_drain(struct long_poll *p)
{
    struct drain_job *d = LIST_ENTRY(p, struct drain_job, poll);

    if (d->probe != NULL || (d->probe = malloc(sizeof *d->probe)) == NULL)
        return false;
    d->probe->job = d;
    loss_report(d->job.daemon->fleet->holds, &d->node, LOSS_CONFIRM, on_probed,
                d->probe);
    return false;
}

static void abandon_probe(struct long_poll *p)
{
    struct drain_job *d = LIST_ENTRY(p, struct drain_job, poll);

    if (d->probe != NULL)
        d->probe->job = NULL;
}

/* ---- the request, on the loop -------------------------------------------*/

static void on_report(enum err e, struct loss_report *report, void *arg)
{
    struct drain_job *d = arg;

    if (e != ERR_OK || !job_is_open(&d->job)) {
        loss_report_free(report);
        job_finish(&d->job, e);
        return;
    }
    take_report(d, report);
    if (check_membership(d) && d->waits && !d->is_settled) {
        d->poll.is_ready = probe_drain;
        d->poll.detach = abandon_probe;
        (void)long_poll_start(&d->poll, &d->job);
    } else {
        job_finish(&d->job, ERR_OK);
    }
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

/* The ETag omits the progress. */
static const char *drain_etag(bool is_draining)
{
    return is_draining ? "\"draining\"" : "\"none\"";
}

static void change_drain(struct drain_job *d)
{
    struct survey *s = copies_survey(d->job.daemon->fleet->copies);
    bool is_draining = survey_is_draining(s, &d->node);

    if (!job_check(&d->job, drain_etag(is_draining)))
        job_finish(&d->job, ERR_MISMATCH);
    else if (d->is_start && is_draining)
        read_drain(
            ERR_OK,
            d); /* a newer entry would override an end that is on its way */
    else
        drain_set(s, &d->node, d->is_start, read_drain, d);
}

static void on_synced(enum err e, void *arg)
{
    struct drain_job *d = arg;

    if (job_finish_early(&d->job, e))
        return;
    if (!check_membership(d))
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

void reply_former_member(struct call *c)
{
    reply_problem_with(c, PROBLEM_CLUSTER_NOT_FOUND,
                       json_pack("{s:b}", "removed", true),
                       "The node is no longer a member of the cluster.");
}

static void reply_undrained(struct call *c, const struct drain_job *d)
{
    reply_problem_with(
        c, d->is_settled ? PROBLEM_CLUSTER_NOT_DRAINED : long_poll_problem(c),
        json_pack("{s:o}", "loss", json_loss_report(c, d->report)),
        "%s is not drained: %s.", d->name, explain_undrained(d->report));
}

static void reply_drain(struct call *c)
{
    const struct drain_job *d = c->job;

    call_name_object(c, d->name);
    if (d->was_removed) {
        reply_former_member(c);
    } else if (d->is_refused) {
        reply_problem(c, PROBLEM_CLUSTER_NOT_FOUND,
                      "The node is not a member of this node's cluster.");
    } else if (d->job.err != ERR_OK) {
        reply_err(c, d->job.err, SUBJECT_NODE, &d->job.em);
    } else if (d->is_change && !d->is_start) {
        reply_no_content(c);
    } else if (d->waits && !loss_is_drained(d->report)) {
        reply_undrained(c, d);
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
    d->waits = long_poll_is_requested(c);
    if (d->waits && !long_poll_prepare(&d->poll, c))
        return;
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

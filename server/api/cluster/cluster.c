/* The cluster: its members, its invitations, and the rules for which nodes may read
 * from this node. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "documents/documents.h"
#include "peers/leaves.h"
#include "server/api/auth/login.h"
#include "server/api/cluster/displaced.h"
#include "server/api/cluster/drain.h"
#include "server/api/cluster/unlisted.h"
#include "server/api/long_poll.h"
#include "server/api/network/relay_error.h"
#include "server/api/routes.h"
#include "server/api/share.h"
#include "server/api/status/node.h"
#include "server/daemon.h"
#include "server/findings/member_status.h"
#include "server/fleet/holds/loss.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/invitation_addrs.h"
#include "server/node/provisional.h"

#define DAY_S UINT64_C(86400)
#define CODE_DEFAULT_S 3600
#define JOIN_TIMEOUT_MS 40000
#define CATCH_UP_MS 5000 /* for the report of a join */

/* ---- on the loop: changes -----------------------------------------------*/

typedef bool loss_check_fn(const struct loss_report *r);

struct cluster_job {
    struct http_job job;
    char name[CLUSTER_NAME_MAX + 1]; /* input of new; "": none was given */
    bool may_exist;                  /* input of new */
    /* The result of invite, or the input of join: a code that may be part of a command. */
    char code[2 * JOIN_CODE_SIZE];
    struct invitation_terms terms;
    struct addr listen; /* input of invite */
    bool is_removal;
    bool keeps_invitations;  /* input of remove */
    bool needs_drain;        /* input of remove */
    bool is_forced;          /* input of remove, leave and demote */
    bool may_lose_majority;  /* likewise */
    bool returns_report;     /* input of join and leave */
    bool stays_closed;       /* input of leave */
    bool renews_identity;    /* input of leave */
    struct join_addrs addrs; /* for join and invite */
    struct node_id id;       /* of a member or an invitation */
    /* ---- */
    struct loss_report *loss; /* from just before the member left */
    loss_check_fn *forbids;   /* decides whether `loss` forbids the change */
    job_fn *depart;           /* runs unless it does */
    bool is_undrained;        /* refused because of `loss` */
    enum err handover;        /* of the member's vote */
    bool costs_majority;      /* refused, unless `may_lose_majority` */
    bool was_removed;     /* the member, before this request could remove it */
    bool needs_permanent; /* refused, because this node is ephemeral */
    bool
        needs_this_node; /* the long-lived invitation leads to no other member */
    char member_name[NODE_NAME_MAX + 1];
    size_t revoked;
    struct members_code *ended; /* the invitations that the change has ended */
    size_t ended_len;
    json_t *documents; /* names of documents that the removed node synced */
    struct unlisted_images unlisted;
    struct displaced_files displaced;
    struct long_poll catch_up; /* after a join */
    bool is_consumer;          /* after a join */
    bool was_member;           /* before new or join */
};

/* Return true if this node has synced the document with the given node since startup. */
static bool has_synced(const struct doc *doc, const struct node_id *id)
{
    struct doc_sync_peer at[64];
    size_t len = doc_sync_peers(doc, at, 64);

    for (size_t i = 0; i < len && i < 64; i++)
        if (node_id_equal(&at[i].id, id))
            return true;
    return false;
}

static json_t *list_documents(const struct node *n, const struct node_id *id)
{
    json_t *list = json_array();
    const struct doc *doc;
    size_t it = 0;

    while ((doc = docs_next(n->docs, &it)) != NULL) {
        struct doc_info info;
        char text[NODE_ID_HEX_SIZE];

        doc_get_info(doc, &info);
        if ((!info.is_shared && !has_synced(doc, id)) ||
            doc_is_of_former_cluster(doc))
            continue;
        node_id_hex(&info.id, text);
        list =
            json_push(list, json_string(*info.name != '\0' ? info.name : text));
    }
    return list;
}

static void on_changed(enum err e, const struct errmsg *em, void *arg)
{
    struct cluster_job *job = arg;

    if (job_is_open(&job->job))
        job->job.em = *em;
    job_finish(&job->job, e);
}

static void new_run(void *arg)
{
    struct cluster_job *job = arg;
    struct node *n = job->job.node;
    bool is_named = *job->name != '\0';

    job->was_member = node_is_listed(n);
    if (job->may_exist && job->was_member && !n->cluster.is_changing &&
        (!is_named || strcmp(job->name, n->cluster.now->name) == 0))
        job_finish(&job->job, ERR_OK);
    else
        cluster_new(n, is_named ? job->name : "firn", on_changed, job);
}

static bool has_caught_up(struct long_poll *p)
{
    const struct cluster_job *job = LIST_ENTRY(p, struct cluster_job, catch_up);

    return unlisted_is_ready(&job->unlisted, job->job.daemon) &&
           displaced_is_ready(&job->displaced, job->job.daemon);
}

static void make_join_report(struct long_poll *p)
{
    struct cluster_job *job = LIST_ENTRY(p, struct cluster_job, catch_up);

    unlisted_list(&job->unlisted, job->job.daemon);
    displaced_list(&job->displaced, job->job.daemon);
}

static void await_join_report(struct cluster_job *job)
{
    struct long_poll *p = &job->catch_up;

    *p = (struct long_poll){.wait_ms = has_caught_up(p) ? 0 : CATCH_UP_MS,
                            .source = LONG_POLL_IMAGES,
                            .is_ready = has_caught_up,
                            .detach = make_join_report};
    job_clear_timeout(&job->job);
    (void)long_poll_start(p, &job->job);
}

static void on_joined(enum err e, const struct errmsg *em, void *arg)
{
    struct cluster_job *job = arg;

    if (e == ERR_OK && job_is_open(&job->job)) {
        job->is_consumer =
            node_is_consumer(job->job.node, &job->job.node->key.id);
        await_join_report(job);
    } else {
        on_changed(e, em, job);
    }
}

/* An unreadable catalogue must not prevent the join. */
static void join_with_report(enum err e, void *arg)
{
    struct cluster_job *job = arg;

    if (job_finish_early(&job->job, e == ERR_CLOSED ? e : ERR_OK))
        return;
    job->was_member = node_is_listed(job->job.node);
    displaced_prepare(&job->displaced, job->job.daemon);
    e = unlisted_prepare(&job->unlisted, job->job.daemon);
    if (e == ERR_OK)
        cluster_join(job->job.node, job->code, &job->addrs, on_joined, job);
    else
        job_finish(&job->job, e);
}

static void join_run(void *arg)
{
    struct cluster_job *job = arg;

    if (job->returns_report)
        catalogue_sync(job->job.daemon->fleet->images, join_with_report, job);
    else
        cluster_join(job->job.node, job->code, &job->addrs, on_changed, job);
}

/* Another request may have removed the member, even while this one waited. If so, fail the job. */
static bool finish_if_removed(struct cluster_job *job)
{
    if (!job->is_removal || !is_former_member(job->job.node, &job->id))
        return false;
    job->was_removed = true;
    job_finish(&job->job, ERR_NOT_FOUND);
    return true;
}

static void on_loss_report(enum err e, struct loss_report *report, void *arg)
{
    struct cluster_job *job = arg;

    if (!job_is_open(&job->job)) {
        loss_report_free(report);
        job_finish(&job->job, ERR_CLOSED);
        return;
    }
    job->loss = report;
    if (finish_if_removed(job))
        return;
    job->is_undrained =
        e == ERR_OK && job->forbids != NULL && job->forbids(report);
    if (e != ERR_OK || job->is_undrained)
        job_finish(&job->job, e != ERR_OK ? e : ERR_REFUSED);
    else
        job->depart(job);
}

static bool is_not_drained(const struct loss_report *r)
{
    return !loss_is_drained(r);
}

/* No cluster remains after its only member, so none loses anything. */
static bool has_one_member(const struct node *n)
{
    size_t it = 0;

    (void)members_next(n->cluster.now->members, &it);
    return members_next(n->cluster.now->members, &it) == NULL;
}

/* Make the loss report of the member job->id, and then call `depart`, unless `forbids` objects to
 * that report. A forced change does not wait for the leader, because the member may have been stolen. */
static void check_loss(struct cluster_job *job, loss_check_fn *forbids,
                       job_fn *depart)
{
    struct node *n = job->job.node;

    if (n->cluster.now == NULL || !node_is_member(n, &job->id)) {
        depart(job); /* it finds the error */
        return;
    }
    job->depart = depart;
    if (job->needs_drain)
        job->forbids = is_not_drained;
    else if (!job->is_forced && !has_one_member(n))
        job->forbids = forbids;
    loss_report(job->job.daemon->fleet->holds, &job->id,
                job->forbids != NULL ? LOSS_CONFIRM : LOSS_AS_KNOWN,
                on_loss_report, job);
}

/* `handover` is the result of consensus_leave(). If the departure would cost the majority without the
 * caller's consent, fail the job and return false. */
static bool check_majority(struct cluster_job *job, enum err handover)
{
    const struct node *n = job->job.node;

    job->handover = handover;
    job->costs_majority =
        handover != ERR_OK && n->cluster.now != NULL && !has_one_member(n) &&
        consensus_needs_voter(node_kv_consensus(job->job.daemon->fleet->kv),
                              &job->id);
    if (!job->costs_majority || job->may_lose_majority)
        return true;
    job_finish(&job->job, ERR_REFUSED);
    return false;
}

/* Would every peer be admitted if this node had no cluster? */
static bool opens_without_cluster(const struct node *n)
{
    return n->access.rule == ACCESS_ANYONE;
}

static void leave_now(enum err e, void *arg)
{
    struct cluster_job *job = arg;
    struct node *n = job->job.node;

    if (!check_majority(job, e))
        return;
    /* Save the rule first, so that the node stays closed if it crashes while leaving. */
    e = job->stays_closed && n->cluster.now != NULL && opens_without_cluster(n)
            ? node_access_set(n, ACCESS_MEMBERS, NULL, 0)
            : ERR_OK;
    if (e == ERR_OK)
        cluster_leave(n, on_changed, job);
    else
        job_finish(&job->job, e);
}

static void begin_leaving(void *arg)
{
    struct cluster_job *job = arg;

    consensus_leave(node_kv_consensus(job->job.daemon->fleet->kv), &job->id,
                    leave_now, job);
}

/* The membership stays with the other machine. A full member without a clone would abandon its vote. */
static enum err renew_identity(struct daemon *d, struct errmsg *em)
{
    const struct node *n = d->node;
    struct addr at;

    if (d->renew_identity == NULL || n->peers == NULL)
        return ERR_CLOSED;
    if (n->cluster.now != NULL && node_is_member(n, &n->key.id) &&
        !node_is_consumer(n, &n->key.id) && !peers_clone(n->peers, &at)) {
        err_set(em, "This node is a full member, and knows of no other machine "
                    "with its identity. If it is a copy, stop it, run "
                    "`firnd --new-identity`, start it, and join again.");
        return ERR_ACCESS;
    }
    d->renew_identity(d);
    return ERR_OK;
}

static void leave_run(void *arg)
{
    struct cluster_job *job = arg;

    job->id = job->job.node->key.id;
    if (job->renews_identity)
        job_finish(&job->job, renew_identity(job->job.daemon, &job->job.em));
    else if (cluster_check_leave(job->job.node, &job->job.em) != ERR_OK)
        job_finish(&job->job, ERR_CONFLICT);
    else if (job->returns_report || !job->is_forced)
        check_loss(job, loss_is_known, begin_leaving);
    else
        begin_leaving(job);
}

/* If this node is an ephemeral member, fail the job and return false. */
static bool require_permanent(struct cluster_job *job, const char *action)
{
    enum err e = cluster_check_permanent(job->job.node, action, &job->job.em);

    if (e == ERR_OK)
        return true;
    job->needs_permanent = true;
    job_finish(&job->job, e);
    return false;
}

static void invite_run(void *arg)
{
    struct cluster_job *job = arg;
    struct node *n = job->job.node;
    enum err e;

    if (!require_permanent(job, "create invitations"))
        return;
    /* The removal of the caller's user would have missed this invitation. */
    if (!caller_is_valid(job->job.daemon->api, &job->listen,
                         &job->job.caller)) {
        err_set(&job->job.em, "Your access was revoked.");
        job_finish(&job->job, ERR_AUTH);
        return;
    }
    e = cluster_invite(n, &job->terms, &job->addrs, job->code, &job->job.em);
    job->needs_this_node =
        e == ERR_OK && job->terms.is_reusable && job->addrs.len == 0 &&
        job->terms.expires_ms > clock_wall_ms() + DAY_S * 1000 &&
        !invitation_has_other_member(n);
    job_finish(&job->job, e);
}

static void withdraw_run(void *arg)
{
    struct cluster_job *job = arg;

    if (require_permanent(job, "revoke invitations"))
        job_finish(&job->job,
                   cluster_revoke(job->job.node, &job->id, &job->job.em));
}

/* Put the invitations that can still admit a node into job->ended. */
static enum err list_usable_codes(struct cluster_job *job)
{
    const struct join_cluster *cluster = job->job.node->cluster.now;
    struct members_code code;
    size_t it = 0;

    if (cluster == NULL)
        return ERR_OK;
    job->ended = calloc(members_records(cluster->members) + 1, sizeof code);
    if (job->ended == NULL)
        return ERR_NOMEM;
    while (members_next_code(cluster->members, clock_wall_ms(), &it, &code))
        if (code.is_reusable || !code.is_used)
            job->ended[job->ended_len++] = code;
    return ERR_OK;
}

static void drop_valid_codes(struct cluster_job *job)
{
    const struct members *m = job->job.node->cluster.now->members;
    struct members_code code;
    size_t len = 0;

    for (size_t i = 0; i < job->ended_len; i++)
        if (!members_code(m, &job->ended[i].id, &code))
            job->ended[len++] = job->ended[i];
    job->ended_len = len;
}

static void remove_now(enum err e, void *arg)
{
    struct cluster_job *job = arg;

    if (finish_if_removed(job) || !check_majority(job, e))
        return;
    job->documents = list_documents(job->job.node, &job->id);
    e = list_usable_codes(job);
    if (e == ERR_OK)
        e = cluster_remove(job->job.node, &job->id, job->keeps_invitations,
                           &job->revoked, &job->job.em);
    if (e == ERR_OK)
        drop_valid_codes(job);
    job_finish(&job->job, e);
}

static void begin_removal(void *arg)
{
    struct cluster_job *job = arg;

    consensus_leave(node_kv_consensus(job->job.daemon->fleet->kv), &job->id,
                    remove_now, job);
}

static void remove_run(void *arg)
{
    struct cluster_job *job = arg;

    snprintf(job->member_name, sizeof job->member_name, "%s",
             hosts_name(job->job.daemon->hosts, &job->id));
    job->is_removal = true;
    if (finish_if_removed(job))
        return;
    if (node_id_equal(&job->id, &job->job.node->key.id) ||
        require_permanent(job, "remove other members"))
        check_loss(job, loss_is_known, begin_removal);
}

static void demote_now(enum err e, void *arg)
{
    struct cluster_job *job = arg;

    if (!check_majority(job, e))
        return;
    e = list_usable_codes(job);
    if (e == ERR_OK)
        e = cluster_demote(job->job.node, &job->id, &job->job.em);
    if (e == ERR_OK)
        drop_valid_codes(job);
    job_finish(&job->job, e);
}

/* The member first hands over its vote, which stops counting with the demotion. */
static void begin_demotion(void *arg)
{
    struct cluster_job *job = arg;

    consensus_leave(node_kv_consensus(job->job.daemon->fleet->kv), &job->id,
                    demote_now, job);
}

static void demote_run(void *arg)
{
    struct cluster_job *job = arg;
    struct node *n = job->job.node;
    enum err e;

    snprintf(job->member_name, sizeof job->member_name, "%s",
             hosts_name(job->job.daemon->hosts, &job->id));
    if (!require_permanent(job, "demote members"))
        return;
    e = cluster_check_demotion(n, &job->id, &job->job.em);
    if (e != ERR_OK || node_is_consumer(n, &job->id))
        job_finish(&job->job, e);
    else
        check_loss(job, loss_is_known_after_demotion, begin_demotion);
}

static void cluster_release(void *arg)
{
    struct cluster_job *job = arg;

    explicit_bzero(job->code, sizeof job->code);
    loss_report_free(job->loss);
    free(job->ended);
    json_decref(job->documents);
    unlisted_clear(&job->unlisted);
    displaced_clear(&job->displaced);
}

/* ---- on the loop: reading -----------------------------------------------*/

struct member_view {
    struct cluster_member member;
    struct member_report report;
    bool is_connected; /* a link exists, or would be opened on demand */
};

struct cluster_view_job {
    struct http_job job;
    /* ---- */
    const char *state;
    char name[CLUSTER_NAME_MAX + 1];
    bool has_founder;
    struct node_id founder;
    struct member_view *members;
    size_t members_len;
    json_t *feature_level;
    struct provision_status join;
    struct members_code *codes;
    size_t codes_len;
    struct consensus_info keys;
    struct consensus_server *voters; /* the other servers follow the voters */
    char why[CONSENSUS_WHY_SIZE];
};

/* List the members from the member list. */
static enum err view_list(const struct node *n, struct cluster_view_job *view)
{
    const struct members *m = n->cluster.now->members;
    const struct cluster_member *one;
    struct members_code code;
    size_t it = 0, max = members_records(m) + 1;

    view->members = calloc(max, sizeof *view->members);
    view->codes = calloc(max, sizeof *view->codes);
    if (view->members == NULL || view->codes == NULL)
        return ERR_NOMEM;
    while ((one = members_next(m, &it)) != NULL)
        view->members[view->members_len++] =
            (struct member_view){.member = *one};
    it = 0;
    while (members_next_code(m, clock_wall_ms(), &it, &code))
        view->codes[view->codes_len++] = code;
    view->has_founder = true;
    view->founder = *members_founder(m);
    memcpy(view->name, n->cluster.now->name, sizeof view->name);
    return ERR_OK;
}

/* Without a member list, the members are the connected peers that know the secret. */
static enum err view_connected(const struct node *n,
                               struct cluster_view_job *view)
{
    const struct peer *p;
    size_t it = 0, len = 0;

    if (n->peers == NULL)
        return ERR_OK;
    while (peers_next(n->peers, &it) != NULL)
        len++;
    view->members = calloc(len + 1, sizeof *view->members);
    if (view->members == NULL)
        return ERR_NOMEM;
    it = 0;
    while (node_has_cluster(n) && (p = peers_next(n->peers, &it)) != NULL) {
        struct member_view *m = &view->members[view->members_len];

        if (!p->is_member)
            continue;
        m->member.id = p->id;
        view->members_len++;
    }
    return ERR_OK;
}

/* Read the state of the cluster keys and their voters. */
static enum err view_keys(struct cluster_view_job *view)
{
    struct consensus_info *k = &view->keys;

    consensus_get_info(node_kv_consensus(view->job.daemon->fleet->kv), k);
    view->voters = calloc(k->servers_len + 1, sizeof *view->voters);
    if (view->voters == NULL)
        return ERR_NOMEM;
    if (k->servers_len > 0)
        memcpy(view->voters, k->servers, k->servers_len * sizeof *view->voters);
    snprintf(view->why, sizeof view->why, "%s", k->why);
    return ERR_OK;
}

static void view_member(struct daemon *d, struct member_view *v)
{
    const struct peers *peers = d->node->peers;

    member_describe(d, &v->member.id, &v->report);
    v->is_connected = v->report.is_linked ||
                      (v->report.state != MEMBER_OFFLINE && peers != NULL &&
                       core_links_on_demand(peers_core(peers), &v->member.id));
}

static void view_run(void *arg)
{
    struct cluster_view_job *view = arg;
    const struct node *n = view->job.node;
    enum err e = view_keys(view);

    view->state = node_cluster_state(n);
    node_provision_status(n, &view->join);
    view->feature_level = json_feature_level(n);
    if (e == ERR_OK)
        e = n->cluster.now != NULL ? view_list(n, view)
                                   : view_connected(n, view);
    for (size_t i = 0; i < view->members_len; i++)
        view_member(view->job.daemon, &view->members[i]);
    job_finish(&view->job, e);
}

static void view_release(void *arg)
{
    struct cluster_view_job *view = arg;

    free(view->members);
    json_decref(view->feature_level);
    free(view->codes);
    free(view->voters);
}

/* ---- on the loop: access ------------------------------------------------*/

struct access_job {
    struct http_job job;
    enum access_rule rule; /* input of PUT, result of GET; as the next */
    struct node_id *nodes;
    size_t nodes_len;
    struct hash id; /* of a ticket */
    /* ---- */
    struct access_ticket *tickets;
    size_t tickets_len;
    bool opens_without_cluster;
    char etag[ETAG_MAX];
};

/* The ETag covers the rule, but not the tickets, which a PUT does not replace. */
static enum err access_etag(struct access_job *job)
{
    const struct node *n = job->job.node;

    return etag_of_json(json_pack("[i, i, o]", (int)n->access.rule,
                                  (int)node_access_rule(n),
                                  json_list(n->access.nodes,
                                            n->access.nodes_len, json_node_id)),
                        job->etag);
}

static void access_run(void *arg)
{
    struct access_job *job = arg;
    const struct node *n = job->job.node;
    const struct node_access *a = &n->access;

    job->rule = node_access_rule(n);
    job->opens_without_cluster = opens_without_cluster(n);
    job->nodes = calloc(a->nodes_len + 1, sizeof *job->nodes);
    job->tickets = calloc(a->tickets_len + 1, sizeof *job->tickets);
    if (job->nodes == NULL || job->tickets == NULL) {
        job_finish(&job->job, ERR_NOMEM);
        return;
    }
    if (a->nodes_len > 0)
        memcpy(job->nodes, a->nodes, a->nodes_len * sizeof *a->nodes);
    job->nodes_len = a->nodes_len;
    for (size_t i = 0; i < a->tickets_len; i++)
        if (a->tickets[i].expires_ms > clock_wall_ms())
            job->tickets[job->tickets_len++] = a->tickets[i];
    job_finish(&job->job, access_etag(job));
}

static void access_set_run(void *arg)
{
    struct access_job *job = arg;
    enum err e = access_etag(job);

    if (e == ERR_OK && !job_check(&job->job, job->etag))
        e = ERR_MISMATCH;
    if (e == ERR_OK && share_is_provisional(&job->job))
        e = node_access_set_provisional(job->job.node, job->rule, job->nodes,
                                        job->nodes_len);
    else if (e == ERR_OK)
        e = node_access_set(job->job.node, job->rule, job->nodes,
                            job->nodes_len);
    job_finish(&job->job, e == ERR_OK ? access_etag(job) : e);
}

static void access_withdraw_run(void *arg)
{
    struct access_job *job = arg;

    job_finish(&job->job, node_access_revoke(job->job.node, &job->id));
}

static void access_release(void *arg)
{
    struct access_job *job = arg;

    free(job->nodes);
    free(job->tickets);
}

/* ---- http: the cluster --------------------------------------------------*/

static json_t *json_member(const struct member_view *v)
{
    const struct cluster_member *m = &v->member;

    return json_merge(
        json_pack("{s:o, s:o, s:o, s:o, s:b, s:b, s:b, s:b}", "id",
                  json_node_id(&m->id), "name", json_text(v->report.host.name),
                  "since", json_time(m->since_ms), "added_by",
                  m->epoch > 0 ? json_node_id(&m->by) : json_null(),
                  "connected", (int)v->is_connected, "linked",
                  (int)v->report.is_linked, "self", (int)v->report.host.is_self,
                  "replace", (int)m->replaces),
        json_member_state(&v->report));
}

static json_t *json_keys(const struct cluster_view_job *v)
{
    static const char *const states[] = {
        [CONSENSUS_NONE] = "none",           [CONSENSUS_WAITING] = "waiting",
        [CONSENSUS_NO_LEADER] = "no_leader", [CONSENSUS_READY] = "ready",
        [CONSENSUS_FAILED] = "failed",
    };
    const struct consensus_info *k = &v->keys;
    json_t *voters = json_array();

    for (size_t i = 0; i < k->servers_len; i++)
        if (v->voters[i].role == CONSENSUS_VOTER)
            voters = json_push(voters, json_node_id(&v->voters[i].node));
    return json_pack("{s:s, s:o, s:o, s:o, s:o, s:o}", "state",
                     states[k->state], "error", json_text(v->why), "leader",
                     k->has_leader ? json_node_id(&k->leader) : json_null(),
                     "voters", voters, "term", json_u64(k->term), "revision",
                     json_u64(k->revision));
}

static void view_answered(struct call *c)
{
    const struct cluster_view_job *v = c->job;

    reply_json(
        c, 200,
        json_pack("{s:s, s:o, s:o, s:o, s:o, s:O, s:o}", "state", v->state,
                  "name", json_text(v->name), "founder",
                  v->has_founder ? json_node_id(&v->founder) : json_null(),
                  "members", json_list(v->members, v->members_len, json_member),
                  "keys", json_keys(v), "feature_level", v->feature_level,
                  "join", json_provision(&v->join)));
}

void handle_cluster(struct call *c)
{
    if (call_job(c, sizeof(struct cluster_view_job), view_run, view_release) !=
        NULL)
        call_run(c, SUBJECT_NODE, view_answered);
}

static void reply_cluster_err(struct call *c)
{
    const struct cluster_job *change = c->job;
    const struct http_job *job = &change->job;
    const char *text =
        job->em.text[0] != '\0' ? job->em.text : err_text(job->err);

    switch (job->err) {
    case ERR_EXISTS:
        reply_problem(c, PROBLEM_CLUSTER_EXISTS, "%s", text);
        break;
    case ERR_CONFLICT:
        reply_problem(c, PROBLEM_CLUSTER_SECRET, "%s", text);
        break;
    case ERR_NOT_FOUND:
        reply_problem(c, PROBLEM_CLUSTER_NOT_FOUND, "%s", text);
        break;
    case ERR_ACCESS:
    case ERR_AUTH:
        reply_problem(c,
                      change->needs_permanent ? PROBLEM_CLUSTER_EPHEMERAL
                                              : PROBLEM_CLUSTER_REFUSED,
                      "%s", text);
        break;
    case ERR_PARSE:
        reply_invalid(c, "/code", "%s", text);
        break;
    case ERR_CLOSED:
        if (job->em.text[0] != '\0') {
            reply_problem(c, PROBLEM_P2P_STOPPED, "%s", text);
            break;
        }
        /* fall through */
    default:
        reply_dial_err(c, job->err, &job->em);
    }
}

static void changed_answered(struct call *c)
{
    const struct http_job *job = c->job;

    if (job->err == ERR_OK)
        reply_no_content(c);
    else
        reply_cluster_err(c);
}

static struct cluster_job *new_job(struct call *c, job_fn *run)
{
    struct cluster_job *job;

    if (!check_p2p(c))
        return NULL;
    job = call_job(c, sizeof *job, run, cluster_release);
    /* Copying documents or waiting for a distant node can take a long time. */
    if (job != NULL)
        job->job.timeout_ms = JOIN_TIMEOUT_MS;
    return job;
}

static void reply_created(struct call *c)
{
    const struct cluster_job *job = c->job;

    if (job->job.err == ERR_OK && job->may_exist)
        reply_json(c, 200, json_pack("{s:b}", "created", !job->was_member));
    else
        changed_answered(c);
}

void handle_cluster_new(struct call *c)
{
    struct cluster_job *job = new_job(c, new_run);
    const char *name = NULL;
    struct json_in in;

    if (job == NULL || !json_in_open(&in, c))
        return;
    name = json_in_text(&in, "name");
    if (name != NULL && (*name == '\0' || strlen(name) > CLUSTER_NAME_MAX ||
                         !utf8_is_text(name, strlen(name))))
        json_in_refuse(&in, "name",
                       "the name must have 1 to %d bytes, and no tabs or other "
                       "control characters",
                       CLUSTER_NAME_MAX);
    snprintf(job->name, sizeof job->name, "%s", name != NULL ? name : "");
    job->may_exist = json_in_is_true(&in, "if_needed");
    if (json_in_end(&in))
        call_run_any(c, reply_created);
}

static void read_addresses(struct json_in *in, struct join_addrs *out)
{
    const json_t *list = json_in_array(in, "addresses");

    if (json_array_size(list) > JOIN_ADDRS)
        json_in_refuse(in, "addresses", "at most %d addresses are allowed",
                       JOIN_ADDRS);
    for (size_t i = 0; i < json_array_size(list) && !in->failed; i++) {
        const char *text = json_string_value(json_array_get(list, i));
        struct errmsg em = {.text = "each address must be a string"};

        if (text == NULL ||
            addr_parse_dialable(text, &out->at[i], &em) != ERR_OK)
            json_in_refuse(in, "addresses", "%s", em.text);
        else if (quic_detour_id(&out->at[i]) != NULL)
            json_in_refuse(in, "addresses", "%s is a reserved address", text);
        else
            out->len++;
    }
}

static void reply_joined(struct call *c)
{
    const struct cluster_job *job = c->job;

    if (job->job.err == ERR_OK && job->returns_report)
        reply_json(c, 200,
                   json_pack("{s:b, s:O, s:b, s:O, s:o, s:b}", "already_member",
                             job->was_member, "unlisted_images",
                             job->unlisted.items, "consumer", job->is_consumer,
                             "displaced_files", job->displaced.items,
                             "displaced_count", json_u64(job->displaced.count),
                             "files_compared", job->displaced.is_compared));
    else
        changed_answered(c);
}

void handle_cluster_join(struct call *c)
{
    struct cluster_job *job = new_job(c, join_run);
    const char *code;
    struct json_in in;

    if (job == NULL || !read_flag(c, "report", &job->returns_report) ||
        !json_in_open(&in, c))
        return;
    code = json_in_text(&in, "code");
    if (code == NULL || strlen(code) >= sizeof job->code)
        json_in_refuse(
            &in, "code",
            "an invitation code from firn cluster invite is required");
    else
        snprintf(job->code, sizeof job->code, "%s", code);
    read_addresses(&in, &job->addrs);
    if (json_in_end(&in))
        call_run_any(c, reply_joined);
}

static json_t *json_loss(const struct call *c)
{
    const struct cluster_job *job = c->job;

    return job->loss != NULL ? json_loss_report(c, job->loss) : json_null();
}

#define UNTIL_RECOVERY                                                         \
    "change keys, channels, configurations or shared settings until you "      \
    "recover the keys."

/* NULL unless the departure has cost the majority. */
static json_t *json_majority_warning(const struct cluster_job *job)
{
    return job->costs_majority
               ? json_string("The cluster has lost its majority, and "
                             "cannot " UNTIL_RECOVERY
                             " Run `firn cluster recover` on a full member.")
               : NULL;
}

static void refuse_for_majority(struct call *c, const char *name,
                                const char *outcome)
{
    const struct cluster_job *job = c->job;

    if (job->handover == ERR_BUSY)
        reply_problem(c, PROBLEM_TOO_BUSY,
                      "%s %s: another voter is handing over its vote.", name,
                      outcome);
    else
        reply_problem(c, PROBLEM_CLUSTER_MAJORITY,
                      "%s %s: it is a voter, and no other member could take "
                      "over its vote. "
                      "Without it, the cluster cannot " UNTIL_RECOVERY,
                      name, outcome);
}

/* Respond to a failed departure. `outcome` is a phrase such as "was not removed". */
static void refuse_departure(struct call *c, const char *name,
                             const char *outcome)
{
    const struct cluster_job *job = c->job;
    char reason[80];

    if (job->costs_majority && !job->may_lose_majority) {
        refuse_for_majority(c, name, outcome);
        return;
    }
    if (job->job.err != ERR_REFUSED || !job->is_undrained) {
        reply_cluster_err(c);
        return;
    }
    if (job->loss->losses.total > 0)
        snprintf(
            reason, sizeof reason, "the cluster would lose %" PRIu64 " item%s",
            job->loss->losses.total, job->loss->losses.total == 1 ? "" : "s");
    else
        snprintf(reason, sizeof reason, "it is still listing its files");
    reply_problem_with(
        c, PROBLEM_CLUSTER_NOT_DRAINED,
        json_pack("{s:o}", "loss", json_loss(c)), "%s %s: %s.", name, outcome,
        job->needs_drain ? explain_undrained(job->loss) : reason);
}

static bool read_consent(struct call *c, struct cluster_job *job)
{
    return read_flag(c, "force", &job->is_forced) &&
           read_flag(c, "lose_majority", &job->may_lose_majority);
}

static void reply_left(struct call *c)
{
    const struct cluster_job *job = c->job;

    if (job->job.err != ERR_OK)
        refuse_departure(c, "This node", "has not left");
    else if (job->returns_report && !job->renews_identity)
        reply_json(c, 200,
                   json_pack("{s:o, s:o*}", "loss", json_loss(c), "warning",
                             json_majority_warning(job)));
    else
        reply_no_content(c);
}

void handle_cluster_leave(struct call *c)
{
    struct cluster_job *job = new_job(c, leave_run);

    if (job != NULL && read_flag(c, "stay_closed", &job->stays_closed) &&
        read_flag(c, "new_identity", &job->renews_identity) &&
        read_flag(c, "report", &job->returns_report) && read_consent(c, job))
        call_run_any(c, reply_left);
}

/* ---- http: invitations and members --------------------------------------*/

static json_t *json_code(const struct members_code *code)
{
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:b, s:b, s:b, s:b, s:o, s:o, s:o}", "id",
        json_node_id(&code->id), "made_by", json_node_id(&code->by), "created",
        json_time(code->made_ms), "expires", json_time(code->expires_ms),
        "reusable", (int)code->is_reusable, "ephemeral",
        (int)code->is_ephemeral, "consumer", (int)code->is_consumer, "replace",
        (int)code->replaces, "used_by",
        code->is_used ? json_node_id(&code->used_by) : json_null(), "used",
        json_time(code->used_ms), "created_by", json_text(code->created_by));
}

static void codes_answered(struct call *c)
{
    const struct cluster_view_job *v = c->job;

    reply_items(c, json_list(v->codes, v->codes_len, json_code), "created id");
}

void handle_invitation_list(struct call *c)
{
    if (call_job(c, sizeof(struct cluster_view_job), view_run, view_release) !=
        NULL)
        call_run(c, SUBJECT_NODE, codes_answered);
}

static void invite_answered(struct call *c)
{
    const struct cluster_job *job = c->job;
    struct join_code code;
    struct key key;

    if (job->job.err != ERR_OK) {
        reply_cluster_err(c);
        return;
    }
    if (join_code_parse(job->code, &code, NULL) != ERR_OK) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    join_code_key(&code, &key);
    reply_json(c, 201,
               json_pack("{s:o, s:s, s:o, s:b, s:b, s:b, s:b, s:o*}", "id",
                         json_node_id(&key.id), "code", job->code, "expires",
                         json_time(job->terms.expires_ms), "reusable",
                         (int)job->terms.is_reusable, "ephemeral",
                         (int)job->terms.is_ephemeral, "consumer",
                         (int)job->terms.is_consumer, "replace",
                         (int)job->terms.replaces, "single_member",
                         job->needs_this_node ? json_true() : NULL));
    key_wipe(&key);
    explicit_bzero(&code, sizeof code);
}

void handle_invitation_add(struct call *c)
{
    struct cluster_job *job = new_job(c, invite_run);
    uint64_t seconds = CODE_DEFAULT_S;
    struct json_in in;

    if (job == NULL || !json_in_open(&in, c))
        return;
    json_in_integer(&in, "expires_s", 1, 365 * DAY_S, &seconds);
    job->terms.is_reusable = json_in_is_true(&in, "reusable");
    job->terms.is_ephemeral = json_in_is_true(&in, "ephemeral");
    job->terms.is_consumer = json_in_is_true(&in, "consumer");
    job->terms.replaces = json_in_is_true(&in, "replace");
    if (job->terms.replaces && !job->terms.is_consumer)
        json_in_refuse(&in, "replace",
                       "only an invitation for consumers can replace hosts");
    read_addresses(&in, &job->addrs);
    job->listen = *c->listen;
    call_get_creator(c, job->terms.created_by);
    job->terms.expires_ms = clock_wall_ms() + seconds * 1000;
    if (json_in_end(&in))
        call_run_any(c, invite_answered);
}

static bool read_id(struct call *c, struct node_id *out)
{
    struct errmsg em = {0};

    if (node_id_parse(c->args[0], out, &em) == ERR_OK)
        return true;
    reply_problem(c, PROBLEM_CLUSTER_NOT_FOUND, "%.100s: %s", c->args[0],
                  em.text);
    return false;
}

void handle_invitation_delete(struct call *c)
{
    struct cluster_job *job = new_job(c, withdraw_run);

    if (job != NULL && read_id(c, &job->id))
        call_run_any(c, changed_answered);
}

static void remove_answered(struct call *c)
{
    const struct cluster_job *job = c->job;

    call_name_object(c, job->member_name);
    if (job->job.err == ERR_OK)
        reply_json(c, 200,
                   json_pack("{s:o, s:o, s:O?, s:o, s:o*}", "withdrawn_codes",
                             json_u64(job->revoked), "revoked_invitations",
                             json_list(job->ended, job->ended_len, json_code),
                             "documents", job->documents, "loss", json_loss(c),
                             "warning", json_majority_warning(job)));
    else if (job->was_removed)
        reply_former_member(c);
    else
        refuse_departure(c, job->member_name, "was not removed");
}

static bool read_member(struct call *c, struct node_id *out)
{
    if (node_id_parse(c->args[0], out, NULL) == ERR_OK)
        return true;
    reply_problem(c, PROBLEM_CLUSTER_NOT_FOUND,
                  "no member has the name or id %.100s", c->args[0]);
    return false;
}

void handle_member_delete(struct call *c)
{
    struct cluster_job *job = new_job(c, remove_run);

    if (job != NULL && read_member(c, &job->id) &&
        read_flag(c, "keep_invitations", &job->keeps_invitations) &&
        read_flag(c, "drained", &job->needs_drain) && read_consent(c, job))
        call_run_any(c, remove_answered);
}

static void reply_demoted(struct call *c)
{
    const struct cluster_job *job = c->job;

    call_name_object(c, job->member_name);
    if (job->job.err == ERR_OK)
        reply_json(c, 200,
                   json_pack("{s:o, s:o, s:o*}", "revoked_invitations",
                             json_list(job->ended, job->ended_len, json_code),
                             "loss", json_loss(c), "warning",
                             json_majority_warning(job)));
    else
        refuse_departure(c, job->member_name, "was not demoted");
}

void handle_member_demote(struct call *c)
{
    struct cluster_job *job = new_job(c, demote_run);

    if (job != NULL && read_member(c, &job->id) && read_consent(c, job))
        call_run_any(c, reply_demoted);
}

/* ---- http: access -------------------------------------------------------*/

static json_t *json_ticket(const struct access_ticket *t)
{
    return json_pack("{s:s, s:o, s:o, s:o}", "kind",
                     t->is_doc        ? "document"
                     : t->is_sequence ? "sequence"
                                      : "blob",
                     "id", json_hash(&t->id), "created", json_time(t->made_ms),
                     "expires", json_time(t->expires_ms));
}

static json_t *json_rule(const struct access_job *job)
{
    if (job->rule == ACCESS_LIST)
        return json_list(job->nodes, job->nodes_len, json_node_id);
    return json_string(job->rule == ACCESS_MEMBERS ? "members" : "anyone");
}

static void access_answered(struct call *c)
{
    const struct access_job *job = c->job;

    reply_json(
        c, 200,
        json_pack("{s:o, s:b, s:o}", "peers", json_rule(job),
                  "open_without_cluster", (int)job->opens_without_cluster,
                  "tickets",
                  json_list(job->tickets, job->tickets_len, json_ticket)));
    reply_etag(c, job->etag, ETAG_PARTIAL);
}

static void reply_access_set(struct call *c)
{
    const struct access_job *job = c->job;

    reply_no_content(c);
    reply_etag(c, job->etag, ETAG_PARTIAL);
}

void handle_access(struct call *c)
{
    if (call_job(c, sizeof(struct access_job), access_run, access_release) !=
        NULL)
        call_run(c, SUBJECT_NODE, access_answered);
}

static bool read_nodes(const json_t *list, struct access_job *job)
{
    const json_t *one;
    size_t i;

    job->rule = ACCESS_LIST;
    job->nodes = calloc(json_array_size(list) + 1, sizeof *job->nodes);
    if (job->nodes == NULL || json_array_size(list) > ACCESS_MAX_NODES)
        return false;
    json_array_foreach(list, i, one)
    {
        if (!json_is_string(one) ||
            node_id_parse(json_string_value(one), &job->nodes[i], NULL) !=
                ERR_OK)
            return false;
        job->nodes_len++;
    }
    return true;
}

static bool read_rule(const json_t *peers, struct access_job *job)
{
    const char *word = json_string_value(peers);

    if (json_is_null(peers))
        job->rule = ACCESS_DEFAULT;
    else if (word != NULL && strcmp(word, "anyone") == 0)
        job->rule = ACCESS_ANYONE;
    else if (word != NULL && strcmp(word, "members") == 0)
        job->rule = ACCESS_MEMBERS;
    else
        return json_is_array(peers) && read_nodes(peers, job);
    return true;
}

void handle_access_set(struct call *c)
{
    struct access_job *job =
        call_job(c, sizeof *job, access_set_run, access_release);
    struct json_in in;

    if (job == NULL || !json_in_open(&in, c))
        return;
    if (!read_rule(json_in_any(&in, "peers"), job))
        json_in_refuse(&in, "peers",
                       "the value must be \"anyone\", \"members\", null, or a "
                       "list of at most %d ids or names of members",
                       ACCESS_MAX_NODES);
    if (json_in_end(&in))
        call_run(c, SUBJECT_NODE, reply_access_set);
}

static void withdraw_answered(struct call *c)
{
    const struct access_job *job = c->job;

    if (job->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_TICKET_NOT_FOUND,
                      "This node has no share of %.100s. If the file is in a "
                      "shared folder, revoke the share of that folder.",
                      c->args[0]);
    else if (job->job.err != ERR_OK)
        reply_err(c, job->job.err, SUBJECT_NODE, &job->job.em);
    else
        reply_no_content(c);
}

void handle_ticket_delete(struct call *c)
{
    struct access_job *job =
        call_job(c, sizeof *job, access_withdraw_run, access_release);

    if (job != NULL && read_hash(c, c->args[0], &job->id))
        call_run_any(c, withdraw_answered);
}

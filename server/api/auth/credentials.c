/* The routes that list, revoke and renew the tokens and invitations of all nodes.
 *
 * A job applies its request to this node, and then sends it to the other members. As in cluster.c, a
 * change begins and ends with a sync of the cluster's set. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/findings/findings.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/access/created.h"
#include "server/fleet/access/inventory.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define YEAR_S (UINT64_C(365) * 86400) /* the limit of an invitation */

/* The reason why a result lacks the tokens of a node. */
enum absence {
    ABSENT_SILENT,
    ABSENT_REFUSED,
    ABSENT_UNASKED,
    ABSENT_NO_MAJORITY,
    ABSENCES
};

static const struct {
    const char *code, *text;
} absences[ABSENCES] = {
    [ABSENT_SILENT] = {"no_response", "no response"},
    [ABSENT_REFUSED] =
        {"refused", "http.cluster_logins=false, or the node is not a firnd"},
    [ABSENT_UNASKED] = {"not_asked",
                        "this needs sudo or a login, on a full member that "
                        "accepts the cluster's logins"},
    [ABSENT_NO_MAJORITY] =
        {"not_asked", "a renewal needs most of the full, permanent members"},
};

struct inventory_job {
    struct http_job job;
    struct inventory_request request;
    struct addr listen;
    /* ---- */
    struct inventory items;
    size_t pending; /* responses */
    json_t *missing;
    struct name_list absent[ABSENCES];
    bool lacks_holder; /* a full, permanent member is among `missing` */
    json_t *result;    /* schema Credentials */
};

/* ---- the result -----------------------------------------------------------*/

static json_t *describe_obstacle(enum inventory_obstacle o, const char *node)
{
    switch (o) {
    case INVENTORY_OK:
        return json_null();
    case INVENTORY_ONLY_ON_NODE:
        return json_sprintf(
            "Only %s can make this change. Repeat it on that node.", node);
    case INVENTORY_ONLY_ON_MEMBER:
        return json_string(
            "This change needs sudo or a login on a full, permanent member.");
    case INVENTORY_NO_MAJORITY:
        return json_string("At least half of the full, permanent members do "
                           "not respond. Repeat the renewal when they do.");
    default:
        return json_sprintf(
            "The change could not be saved. Check the disk of %s.", node);
    }
}

static json_t *describe_item(struct daemon *d,
                             const struct inventory_item *item)
{
    const struct access_token *t = &item->token;
    const char *node = node_id_equal(&item->node, &d->node->key.id)
                           ? d->node->name
                           : hosts_name(d->hosts, &item->node);
    const char *kind = item->is_invitation ? "invitation"
                       : t->is_login       ? "login"
                                           : "token";

    return json_merge(
        json_token(t),
        json_pack("{s:o, s:s, s:o, s:s?, s:o, s:b, s:o}", "id",
                  json_hash(&item->id), "kind", kind, "node",
                  t->is_cluster ? json_null() : json_node_id(&item->node),
                  "node_name", t->is_cluster ? NULL : node, "created_by",
                  json_text(t->created_by), "ends_with_creator",
                  created_ends_with_user(d->api, item), "error",
                  describe_obstacle(item->obstacle, node)));
}

static json_t *describe_absences(struct inventory_job *j)
{
    struct errmsg text = {0};

    if (j->job.node->cluster.now == NULL && node_has_cluster(j->job.node))
        return json_string("The tokens of other nodes are not included, "
                           "because the cluster has no member list.");
    for (enum absence a = 0; a < ABSENCES; a++)
        if (j->absent[a].len > 0)
            err_append(&text, "%sThe tokens of %s are not included (%s).",
                       *text.text != '\0' ? " " : "",
                       name_list_end(&j->absent[a]), absences[a].text);
    return json_text(text.text);
}

static void report_inventory(bool has_majority, void *arg)
{
    struct inventory_job *j = arg;
    bool is_complete = !j->lacks_holder;
    json_t *items;

    if (job_finish_early(&j->job, ERR_OK))
        return;
    items = json_array();
    for (size_t i = 0; i < j->items.len; i++) {
        items = json_push(items, describe_item(j->job.daemon, &j->items.at[i]));
        is_complete &= j->items.at[i].obstacle == INVENTORY_OK;
    }
    j->result =
        json_pack("{s:o, s:O, s:o, s:b}", "items", items, "missing", j->missing,
                  "warning", describe_absences(j), "complete", is_complete);
    job_finish(&j->job, j->result != NULL ? ERR_OK : ERR_NOMEM);
}

/* ---- on the loop ----------------------------------------------------------*/

static void note_absence(struct inventory_job *j,
                         const struct cluster_member *m, enum absence a)
{
    const char *name = hosts_name(j->job.daemon->hosts, &m->id);

    j->lacks_holder |= member_can_sign(m);
    name_list_add(&j->absent[a], name);
    j->missing = json_push(
        j->missing, json_pack("{s:o, s:s, s:s}", "id", json_node_id(&m->id),
                              "name", name, "reason", absences[a].code));
}

static enum absence absence_of(enum err e)
{
    return e == ERR_REFUSED || e == ERR_UNSUPPORTED ? ABSENT_REFUSED
                                                    : ABSENT_SILENT;
}

static void sync_for_change(struct inventory_job *j, cluster_access_fn *next)
{
    struct cluster_access *k = j->job.daemon->fleet->access;

    if (k != NULL && j->request.action != INVENTORY_LIST)
        cluster_access_sync(k, next, j);
    else
        next(false, j);
}

static void release_pending(struct inventory_job *j)
{
    if (--j->pending == 0 && !job_finish_early(&j->job, ERR_OK))
        sync_for_change(j, report_inventory);
}

static void on_inventory(enum err e, const struct node_id *peer,
                         struct slice response, void *arg)
{
    struct inventory_job *j = arg;
    const struct cluster_member *m = node_find_member(j->job.node, peer);

    if (job_is_open(&j->job) && m != NULL) {
        if (e == ERR_OK)
            e = inventory_merge(&j->items, peer, member_can_sign(m), response);
        if (e != ERR_OK)
            note_absence(j, m, absence_of(e));
    }
    release_pending(j);
}

static void query_member(struct inventory_job *j,
                         const struct inventory_context *x,
                         const struct cluster_member *m)
{
    enum err e;

    if (x->set == NULL) {
        note_absence(j, m, ABSENT_UNASKED);
    } else if (j->request.action == INVENTORY_RENEW && !x->has_majority) {
        note_absence(j, m, ABSENT_NO_MAJORITY);
    } else {
        e = cluster_access_request(j->job.daemon->fleet->access, &m->id,
                                   &j->request, on_inventory, j);
        if (e == ERR_OK)
            j->pending++;
        else
            note_absence(j, m, absence_of(e));
    }
}

static void apply_request(bool has_majority, void *arg)
{
    struct inventory_job *j = arg;
    struct daemon *d = j->job.daemon;
    struct inventory_context x = {.api = d->api, .has_majority = has_majority};
    const struct cluster_member *m;
    enum err e;

    if (job_finish_early(&j->job, ERR_OK))
        return;
    /* Local access without a login does not extend to other nodes. */
    if (j->job.caller.kind != CALLER_HERE && d->fleet->access != NULL &&
        cluster_access_has_logins(d->fleet->access))
        x.set = cluster_access_set(d->fleet->access);
    e = caller_is_valid(d->api, &j->listen, &j->job.caller)
            ? inventory_apply(&x, &j->request, &j->items)
            : ERR_AUTH;
    if (job_finish_early(&j->job, e))
        return;
    /* A full disk must not keep a revocation from the other members. */
    if (x.set != NULL && j->request.action != INVENTORY_LIST &&
        cluster_access_commit(d->fleet->access) != ERR_OK)
        for (size_t i = 0; i < j->items.len; i++)
            if (j->items.at[i].token.is_cluster)
                j->items.at[i].obstacle = INVENTORY_NOT_SAVED;
    j->missing = json_array();
    j->pending = 1;
    for (size_t it = 0; (m = node_next_member(d->node, &it)) != NULL;)
        if (!node_id_equal(&m->id, &d->node->key.id))
            query_member(j, &x, m);
    release_pending(j);
}

static void run_inventory_job(void *arg)
{
    struct inventory_job *j = arg;

    job_clear_timeout(&j->job);
    sync_for_change(j, apply_request);
}

/* ---- on the HTTP thread ---------------------------------------------------*/

static void release_inventory_job(void *arg)
{
    struct inventory_job *j = arg;

    free(j->items.at);
    json_decref(j->missing);
    json_decref(j->result);
}

/* A change of a single item succeeds or fails with that item. */
static void reply_single_change(struct call *c, const struct inventory_job *j)
{
    const json_t *item = json_array_get(json_object_get(j->result, "items"), 0);
    const char *error = json_string_value(json_object_get(item, "error"));
    const char *warning =
        json_string_value(json_object_get(j->result, "warning"));

    if (j->items.len > 0)
        call_name_object(c, j->items.at[0].token.name);
    if (error != NULL)
        reply_problem(c, PROBLEM_CLUSTER_ACCESS, "%s", error);
    else if (item != NULL)
        reply_json(c, 200, json_incref(j->result));
    else if (j->lacks_holder && warning != NULL)
        reply_problem(c, PROBLEM_CLUSTER_ACCESS, "%s", warning);
    else
        reply_problem(c, PROBLEM_TOKEN_NOT_FOUND,
                      "no token or invitation has that id");
}

static void finish_inventory_job(struct call *c)
{
    const struct inventory_job *j = c->job;

    if (j->job.err == ERR_AUTH)
        reply_problem(c, PROBLEM_CLUSTER_ACCESS, "Your login was revoked.");
    else if (j->job.err != ERR_OK)
        reply_err(c, j->job.err, SUBJECT_NODE, NULL);
    else if (j->request.action == INVENTORY_LIST)
        reply_items_object(c, json_incref(j->result), "created id node");
    else if (*j->request.created_by != '\0')
        reply_json(c, 200, json_incref(j->result));
    else
        reply_single_change(c, j);
}

static void start_inventory_job(struct call *c,
                                const struct inventory_request *r)
{
    struct inventory_job *j =
        call_job(c, sizeof *j, run_inventory_job, release_inventory_job);

    if (j == NULL)
        return;
    j->request = *r;
    if (r->action != INVENTORY_LIST)
        memcpy(j->request.caller, c->caller.name, ACCESS_NAME_SIZE);
    j->listen = *c->listen;
    call_run_any(c, finish_inventory_job);
}

void handle_credential_list(struct call *c)
{
    start_inventory_job(c,
                        &(struct inventory_request){.action = INVENTORY_LIST});
}

static void read_item_id(struct json_in *in, struct hash *out)
{
    const char *text = json_in_text(in, "id");

    if (text == NULL || hash_parse(text, out) != ERR_OK)
        json_in_refuse(in, "id", "the id of a token or invitation is required");
}

void handle_credential_revoke(struct call *c)
{
    struct inventory_request r = {.action = INVENTORY_REVOKE};
    struct json_in in;
    const char *user;

    if (!json_in_open(&in, c))
        return;
    user = json_in_text(&in, "created_by");
    if (user == NULL)
        read_item_id(&in, &r.id);
    else if (json_in_text(&in, "id") != NULL)
        json_in_refuse(&in, "id", "this cannot be combined with created_by");
    else if (!users_is_name(user))
        json_in_refuse(&in, "created_by", "this must be the name of a user");
    else
        snprintf(r.created_by, sizeof r.created_by, "%s", user);
    if (!json_in_end(&in))
        return;
    if (*r.created_by != '\0')
        call_name_change(c, "created_by=%s", r.created_by);
    start_inventory_job(c, &r);
}

void handle_credential_renew(struct call *c)
{
    struct inventory_request r = {.action = INVENTORY_RENEW};
    uint64_t seconds = YEAR_S;
    struct json_in in;

    if (!json_in_open(&in, c))
        return;
    read_item_id(&in, &r.id);
    json_in_integer(&in, "expires_s", 1, YEAR_S, &seconds);
    r.expires_ms = clock_wall_ms() + seconds * 1000;
    if (json_in_end(&in))
        start_inventory_job(c, &r);
}

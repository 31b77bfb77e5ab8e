/* A change has three steps on the loop:
 *
 *     sync -> check the caller and change the set -> sync
 *
 * After the first sync, a revocation covers what the other members have added, and a caller whose login
 * was revoked elsewhere is refused. */
#include "server/api/auth/cluster.h"

#include <string.h>

#include "base/clock.h"
#include "server/api/auth/login.h"
#include "server/daemon.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define URLS_MAX 8

struct logins_job {
    struct http_job job;
    struct access_change change;
    struct addr listen;
    bool is_changed, is_refused;
    enum problem problem; /* of a refusal, with `job.em` */
    json_t *result;
};

/* Always returns false. */
static bool refuse_job(struct logins_job *j, enum problem p, const char *text)
{
    j->is_refused = true;
    j->problem = p;
    err_set(&j->job.em, "%s", text);
    return false;
}

static bool check_standing(struct logins_job *j)
{
    static const char only[] = "Only full, permanent members have the "
                               "cluster's users and tokens.";
    const struct node *n = j->job.node;
    const struct cluster_member *self =
        n->cluster.now != NULL && j->job.daemon->fleet->access != NULL
            ? members_get(n->cluster.now->members, &n->key.id)
            : NULL;

    if (self == NULL)
        return refuse_job(j, PROBLEM_NO_CLUSTER, only);
    if (!member_can_sign(self))
        return refuse_job(j,
                          self->is_consumer ? PROBLEM_CLUSTER_CONSUMER
                                            : PROBLEM_CLUSTER_EPHEMERAL,
                          only);
    if (!n->config->http_cluster_logins)
        return refuse_job(j, PROBLEM_CLUSTER_ACCESS,
                          "This node has http.cluster_logins=false. Use "
                          "another member.");
    return true;
}

static bool has_users(const struct credentials *s)
{
    for (size_t i = 0; i < s->len; i++)
        if (s->at[i].value != NULL && s->at[i].value->kind == CREDENTIAL_USER)
            return true;
    return false;
}

/* ---- the result -----------------------------------------------------------*/

static json_t *describe_member(struct daemon *d, const struct cluster_member *m)
{
    struct access_report r;
    bool is_known = cluster_access_find_report(d->fleet->access, &m->id, &r);
    char at[ADDR_TEXT_SIZE] = "";

    if (is_known && member_can_sign(m) && r.remote.sa.sa_family != AF_UNSPEC)
        addr_format(&r.remote, at);
    return json_pack(
        "{s:o, s:s, s:b, s:b, s:o, s:o, s:o}", "id", json_node_id(&m->id),
        "name", hosts_name(d->hosts, &m->id), "has_logins", member_can_sign(m),
        "current", cluster_access_is_current(d->fleet->access, &m->id), "open",
        is_known ? json_boolean(!r.requires_login || r.trusts_local)
                 : json_null(),
        "url", *at != '\0' ? json_sprintf("https://%s", at) : json_null(),
        "tokens_to_review", json_text(is_known ? r.tokens : ""));
}

static json_t *describe_access(struct daemon *d)
{
    const struct credentials *s = cluster_access_set(d->fleet->access);
    json_t *nodes = json_array(), *urls = json_array();
    const struct cluster_member *m;

    for (size_t it = 0;
         (m = members_next(d->node->cluster.now->members, &it)) != NULL;) {
        json_t *one = describe_member(d, m), *url = json_object_get(one, "url");

        if (json_is_string(url) && json_array_size(urls) < URLS_MAX)
            urls = json_push(urls, json_incref(url));
        nodes = json_push(nodes, one);
    }
    return json_pack("{s:b, s:b, s:b, s:o, s:o}", "login_required",
                     s->requires_login, "has_users", has_users(s), "remote",
                     credentials_find(s, CREDENTIAL_REMOTE, "") != NULL, "urls",
                     urls, "nodes", nodes);
}

static void report_result(bool has_majority, void *arg)
{
    struct logins_job *j = arg;

    if (job_is_open(&j->job) && check_standing(j))
        j->result = json_pack("{s:b, s:o}", "changed", j->is_changed, "cluster",
                              describe_access(j->job.daemon));
    job_finish(&j->job, j->result != NULL ? ERR_OK : ERR_NOMEM);
}

/* ---- the change -----------------------------------------------------------*/

/* Does `old` already provide what `new` asks for? */
static bool is_equivalent(const struct credential *old,
                          const struct credential *new)
{
    const struct access_token *t = &old->token.token;

    if (new->kind == CREDENTIAL_USER)
        return user_records_match(&old->user, &new->user);
    if (new->kind == CREDENTIAL_TOKEN)
        return t->scopes ==
                   new->token.token.scopes &&strcmp(
                       t->rules.text, new->token.token.rules.text) == 0 &&
               (t->expires_ms == 0 || clock_wall_ms() < t->expires_ms);
    return new->listen.sa.sa_family == AF_UNSPEC ||
           addr_equal(&old->listen, &new->listen);
}

/* Returns false if the job is refused, or has nothing to add. */
static bool should_put(struct logins_job *j, const struct credentials *s,
                       bool has_majority)
{
    const struct access_change *x = &j->change;
    const struct credential *new = &x->value;
    const struct credential *old =
        credentials_find(s, new->kind, credential_name(new));
    bool exists = old != NULL && is_equivalent(old, new);

    if (new->kind == CREDENTIAL_TOKEN && old != NULL && !x->may_exist)
        return refuse_job(j, PROBLEM_TOKEN_NAME_TAKEN, credential_name(new));
    if (new->kind == CREDENTIAL_TOKEN && old != NULL && !exists)
        return refuse_job(j, PROBLEM_CLUSTER_ACCESS,
                          "The token of that name has expired, or has other "
                          "rights. Revoke it first.");
    if (x->base_ms != 0 &&
        (old == NULL || old->user.user.changed_ms != x->base_ms))
        return refuse_job(j, PROBLEM_CLUSTER_ACCESS,
                          "The user was changed in the meantime. Try again.");
    if (exists)
        return false;
    if (new->kind == CREDENTIAL_REMOTE && !has_users(s))
        return refuse_job(j, PROBLEM_NO_PASSWORD,
                          "remote access requires a user of the cluster");
    /* A member that is cut off may accept a revoked login, which must not create a new one. */
    return has_majority ||
           (caller_is_owner(&j->job.caller) && !x->needs_majority) ||
           refuse_job(j, PROBLEM_CLUSTER_ACCESS,
                      "At least half of the full, permanent members do not "
                      "respond. Until they do, only the owner of a member can "
                      "set a password or create a token.");
}

static enum err change_set(struct logins_job *j, bool has_majority)
{
    struct cluster_access *k = j->job.daemon->fleet->access;
    struct credentials *s = cluster_access_set(k);
    struct credential *value = &j->change.value;
    enum err e = ERR_OK;

    if (!j->change.is_by_password &&
        !caller_is_valid(j->job.daemon->api, &j->listen, &j->job.caller)) {
        refuse_job(j, PROBLEM_CLUSTER_ACCESS, "Your login was revoked.");
    } else if (j->change.action == ACCESS_REVOKE &&
               value->kind == CREDENTIAL_USER) {
        e = cluster_access_remove_user(k, credential_name(value));
        j->is_changed = e != ERR_NOT_FOUND;
        return j->is_changed ? e : ERR_OK;
    } else if (j->change.action == ACCESS_REVOKE) {
        j->is_changed =
            credentials_revoke(s, value->kind, credential_name(value));
    } else if (should_put(j, s, has_majority)) {
        e = credentials_put(s, value);
        j->is_changed = e == ERR_OK;
    }
    if (e == ERR_LIMIT)
        refuse_job(j, PROBLEM_TOO_LARGE,
                   "the cluster has reached its limit of users or tokens");
    if (!j->is_changed)
        return e;
    e = cluster_access_commit(k);
    if (e != ERR_OK && value->kind == CREDENTIAL_TOKEN) {
        /* The caller never receives a new token, so its name must stay free. */
        (void)credentials_revoke(s, value->kind, credential_name(value));
        (void)!cluster_access_commit(k);
    }
    return e;
}

static void make_change(bool has_majority, void *arg)
{
    struct logins_job *j = arg;
    enum err e = job_is_open(&j->job) && check_standing(j)
                     ? change_set(j, has_majority)
                     : ERR_REFUSED;

    if (e != ERR_OK || j->is_refused)
        job_finish(&j->job, e);
    else if (j->is_changed)
        cluster_access_sync(j->job.daemon->fleet->access, report_result, j);
    else
        report_result(has_majority, j);
}

static void run_access_job(void *arg)
{
    struct logins_job *j = arg;

    job_clear_timeout(&j->job);
    if (check_standing(j))
        cluster_access_sync(
            j->job.daemon->fleet->access,
            j->change.action == ACCESS_READ ? report_result : make_change, j);
    else
        job_finish(&j->job, ERR_REFUSED);
}

/* ---- on the HTTP thread ---------------------------------------------------*/

static void release_access_job(void *arg)
{
    struct logins_job *j = arg;

    json_decref(j->result);
    explicit_bzero(&j->change, sizeof j->change);
}

static void finish_access_job(struct call *c)
{
    struct logins_job *j = c->job;

    if (j->is_refused)
        reply_problem(c, j->problem, "%s", j->job.em.text);
    else if (j->job.err != ERR_OK)
        reply_err(c, j->job.err, SUBJECT_NODE, NULL);
    else
        j->change.finish(c, &j->change, json_incref(j->result));
}

void call_change_access(struct call *c, const struct access_change *change)
{
    struct logins_job *j =
        call_job(c, sizeof *j, run_access_job, release_access_job);

    if (j == NULL)
        return;
    j->change = *change;
    j->listen = *c->listen;
    call_run_any(c, finish_access_job);
}

void reply_access_change(struct call *c, const struct access_change *change,
                         json_t *result)
{
    reply_json(c, 200, result);
}

bool call_check_cluster_login(struct call *c)
{
    if (c->caller.kind != CALLER_HERE)
        return true;
    reply_problem(c, PROBLEM_LOGIN_ENDS_HERE,
                  "changing the cluster's tokens requires a login");
    return false;
}

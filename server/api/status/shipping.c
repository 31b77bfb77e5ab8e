#include "server/api/status/shipping.h"

#include <stdio.h>
#include <string.h>

#include "base/moment.h"
#include "server/api/auth/login.h"
#include "server/api/cluster/nodes.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/logs/own_log.h"
#include "server/logs/shipper.h"

/* Each search may buffer several MiB. */
#define SEARCHES_MAX 16

static json_t *json_holder(struct hosts *hosts, const struct node_id *id)
{
    return json_pack("{s:o, s:s}", "id", json_node_id(id), "name",
                     hosts_name(hosts, id));
}

/* ---- the lines of another node ------------------------------------------*/

struct collect_job {
    struct http_job job;
    enum log_kind kind;
    char name[LOG_TEXT_SIZE];
    call_fn *finish;
    /* ---- */
    atomic_bool has_ended; /* only for search_shipped() */
    enum forward_end end;  /* FORWARD_RUNNING: `lines` is the result */
    const char *why;
    struct node_id matches[FORWARD_MATCHES_MAX];
    size_t matches_len;
    struct shipped_lines *lines;
    json_t *about;
};

static void collect_release(void *arg)
{
    struct collect_job *j = arg;

    shipped_free(j->lines);
    json_decref(j->about);
}

static void describe_lines(struct collect_job *j, const struct shipped_lines *l)
{
    struct hosts *hosts = j->job.daemon->hosts;
    json_t *holders = json_array();

    for (size_t i = 0; i < l->holders_len; i++)
        holders = json_push(holders, json_holder(hosts, &l->holders[i]));
    j->about = json_put(json_holder(hosts, &l->id), "holders", holders);
    if (json_string_length(json_object_get(j->about, "name")) == 0)
        j->about = json_put(j->about, "name", json_string(l->name));
    j->end = FORWARD_RUNNING;
    if (l->is_ambiguous) {
        j->end = FORWARD_AMBIGUOUS;
        j->matches[0] = l->id;
        j->matches[1] = l->other;
        j->matches_len = 2;
    } else if (j->matches_len == 0 && l->holders_len == 0) {
        j->end = FORWARD_NOT_FOUND;
        j->why = "no member has this name or id, and no online member holds "
                 "lines of such a node";
    }
}

static void on_collected(struct shipped_lines *result, void *arg)
{
    struct collect_job *j = arg;

    j->job.daemon->log_searches--;
    if (job_is_open(&j->job)) {
        j->lines = result;
        describe_lines(j, result);
    } else {
        shipped_free(result);
    }
    job_finish(&j->job, ERR_OK);
}

static void collect_run(void *arg)
{
    struct collect_job *j = arg;
    struct daemon *d = j->job.daemon;
    bool has_id;
    enum err e;

    j->end =
        forward_find(d->node, j->name, j->matches, &j->matches_len, &j->why);
    if (d->log_searches == SEARCHES_MAX) {
        j->end = FORWARD_TOO_MANY;
        j->why = "this node has too many searches for log lines in progress";
    }
    if (j->end == FORWARD_AMBIGUOUS || j->end == FORWARD_NO_CLUSTER ||
        j->end == FORWARD_TOO_MANY) {
        job_finish(&j->job, ERR_OK);
        return;
    }
    /* A removed node is known only to its log holders. */
    has_id = j->matches_len == 1 ||
             node_id_parse(j->name, j->matches, NULL) == ERR_OK;
    e = collect_start(d->node, d->log_exchanges, j->kind,
                      has_id ? j->matches : NULL, j->name, on_collected, j);
    if (e == ERR_OK)
        d->log_searches++;
    else
        job_finish(&j->job, e);
}

/* Both kinds of lines have the member `time`. */
static bool read_time(uint64_t id, struct slice line, void *arg)
{
    json_t *doc = json_loadb((const char *)line.ptr, line.len, 0, NULL);
    const char *time = json_string_value(json_object_get(doc, "time"));
    struct moment moment;

    if (time != NULL && moment_parse(time, &moment))
        *(uint64_t *)arg = moment_ms(moment);
    json_decref(doc);
    return false;
}

/* [http] */
static enum err sort_lines(struct collect_job *j)
{
    enum err e = shipped_sort(j->lines);
    uint64_t last_ms = 0;

    if (e != ERR_OK)
        return e;
    shipped_walk(j->lines, LINES_NEWEST_FIRST, read_time, &last_ms);
    j->about = json_put(j->about, "last_line", json_time(last_ms));
    return ERR_OK;
}

static void collect_reply(struct call *c)
{
    struct collect_job *j = c->job;

    if (j->end != FORWARD_RUNNING)
        reply_forward_end(c, j->name, j->end, j->why, j->matches,
                          j->matches_len);
    else if (sort_lines(j) != ERR_OK)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        j->finish(c);
}

void call_collect(struct call *c, enum log_kind kind, call_fn *finish)
{
    const char *name = uri_param(&c->uri, "node");
    struct collect_job *j;

    if (*name == '\0' || strlen(name) >= sizeof j->name) {
        reply_invalid(c, "?node", "the node must be a name or an id");
        return;
    }
    /* Local access without a login does not extend to the logs of other nodes. */
    if (!call_find_forwarder(c)) {
        reply_problem(c, PROBLEM_LOGIN_ENDS_HERE,
                      "%s: the request has no valid login at this node", name);
        return;
    }
    j = call_check_route(c)
            ? call_job(c, sizeof *j, collect_run, collect_release)
            : NULL;
    if (j == NULL)
        return;
    j->kind = kind;
    j->finish = finish;
    snprintf(j->name, sizeof j->name, "%s", name);
    call_run(c, SUBJECT_NODE, collect_reply);
}

const struct shipped_lines *call_shipped(const struct call *c)
{
    const struct collect_job *j = c->job;

    return j != NULL && j->job.run == collect_run ? j->lines : NULL;
}

json_t *json_put_shipped(json_t *response, const struct call *c)
{
    const struct collect_job *j = c->job;

    if (call_shipped(c) == NULL)
        return response;
    return json_put(response, "shipped", json_incref(j->about));
}

static void on_search_done(void *arg)
{
    atomic_store(&((struct collect_job *)arg)->has_ended, true);
}

struct http_job *search_shipped(struct daemon *d, const struct node_id *id)
{
    struct collect_job *j = job_new(sizeof *j, collect_run, collect_release);

    if (j == NULL)
        return NULL;
    j->kind = LOG_KIND_LOG;
    j->job.done = on_search_done;
    node_id_hex(id, j->name);
    daemon_post(d, &j->job);
    return &j->job;
}

enum err search_get_lines(struct http_job *search,
                          const struct shipped_lines **lines, json_t **about)
{
    struct collect_job *j = LIST_ENTRY(search, struct collect_job, job);
    enum err e;

    if (!atomic_load(&j->has_ended))
        return ERR_AGAIN;
    if (search->err != ERR_OK)
        return search->err;
    if (j->end == FORWARD_TOO_MANY)
        return ERR_LIMIT;
    if (j->end != FORWARD_RUNNING || j->lines->holders_len == 0)
        return ERR_NOT_FOUND;
    e = sort_lines(j);
    if (e == ERR_OK) {
        *lines = j->lines;
        *about = j->about;
    }
    return e;
}

/* ---- GET /log-shipping --------------------------------------------------*/

static void shipping_run(void *arg)
{
    struct json_job *j = arg;
    const struct daemon *d = j->job.daemon;
    struct own_log_status own = own_log_get_status(d->log);
    struct shipper_status s;
    json_t *holders = json_array();

    shipper_get_status(d->shipper, &s);
    for (size_t i = 0; i < s.holders_len; i++)
        holders =
            json_push(holders, json_put(json_holder(d->hosts, &s.holders[i].id),
                                        "current",
                                        json_boolean(s.holders[i].is_current)));
    j->json = json_pack(
        "{s:s, s:o, s:o, s:o, s:o, s:o}", "ship_level",
        s.level == LOG_OFF ? "off" : log_level_name(s.level), "holders",
        holders, "shipped_lines", json_u64(s.shipped), "dropped_lines",
        json_u64(s.dropped), "error", json_text(s.error), "disk_error",
        json_text(own.error != ERR_OK ? err_text(own.error) : ""));
    job_finish(&j->job, ERR_OK);
}

static void shipping_reply(struct call *c)
{
    reply_json(c, 200, json_incref(((struct json_job *)c->job)->json));
}

void handle_log_shipping(struct call *c)
{
    json_job_run(c, shipping_run, shipping_reply);
}

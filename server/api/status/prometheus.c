/* Monitoring of a whole cluster through one member: the targets in Prometheus' http_sd format,
 * and the route that each target names.
 *
 *     Prometheus --GET /prometheus/metrics/ID--> this node --GET /metrics--> the member
 *
 * The targets include offline members, so that their metric `up` is 0. */
#include "server/api/status/prometheus.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/api/cluster/nodes.h"
#include "server/api/routes.h"
#include "server/http/caller.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define METRICS_PATH "/prometheus/metrics/"
#define LABEL_PREFIX "__meta_firn_label_"
#define HOST_SIZE 272

struct targets_job {
    struct http_job job;
    char host[HOST_SIZE]; /* this node, as Prometheus addresses it */
    bool shows_labels;    /* the caller may read the labels of the nodes */
    /* ---- */
    json_t *groups;
};

void prometheus_instance(const struct member_report *m,
                         const struct member_report *all, size_t len,
                         char out[static PROMETHEUS_INSTANCE_SIZE])
{
    const char *name = m->host.name;
    char id[NODE_ID_SHORT_SIZE];
    size_t uses = 0;

    for (size_t i = 0; i < len; i++)
        uses += strcmp(all[i].host.name, name) == 0;
    node_id_short(&m->host.id, id);
    if (*name == '\0' || uses == 1)
        snprintf(out, PROMETHEUS_INSTANCE_SIZE, "%s",
                 *name != '\0' ? name : id);
    else
        snprintf(out, PROMETHEUS_INSTANCE_SIZE, "%s-%s", name, id);
}

/* Prometheus refuses all targets if one label name contains other characters than letters,
 * digits and underscores. */
static json_t *add_node_labels(json_t *out, const struct host *h)
{
    json_t *labels = json_host_labels(h), *value;
    const char *key;

    json_object_foreach(labels, key, value)
    {
        char name[sizeof LABEL_PREFIX + 255];

        snprintf(name, sizeof name, LABEL_PREFIX "%s", key);
        for (char *at = name; *at != '\0'; at++)
            if (!isalnum((unsigned char)*at))
                *at = '_';
        out = json_put(out, name, json_incref(value));
    }
    json_decref(labels);
    return out;
}

/* No label depends on the member's state. Prometheus restarts a target whose labels change. */
static json_t *json_group(const struct targets_job *job,
                          const struct member_report *m, const char *instance)
{
    char id[NODE_ID_HEX_SIZE];
    json_t *labels;

    node_id_hex(&m->host.id, id);
    labels =
        json_pack("{s:s+, s:s, s:s, s:s}", "__metrics_path__", METRICS_PATH, id,
                  "instance", instance, "__meta_firn_id", id, "ephemeral",
                  m->role == MEMBER_ROLE_EPHEMERAL ? "true" : "false");
    if (job->shows_labels)
        labels = add_node_labels(labels, &m->host);
    return json_pack("{s:[s], s:o}", "targets", job->host, "labels", labels);
}

static void targets_run(void *arg)
{
    struct targets_job *job = arg;
    struct member_report *all = NULL;
    size_t len = 0;
    enum err e = member_describe_all(job->job.daemon, &all, &len);

    job->groups = json_array();
    for (size_t i = 0; i < len; i++) {
        char instance[PROMETHEUS_INSTANCE_SIZE];

        prometheus_instance(&all[i], all, len, instance);
        job->groups =
            json_push(job->groups, json_group(job, &all[i], instance));
    }
    free(all);
    job_finish(&job->job, e);
}

static void targets_release(void *arg)
{
    json_decref(((struct targets_job *)arg)->groups);
}

static void targets_reply(struct call *c)
{
    struct targets_job *job = c->job;

    reply_json(c, 200, json_incref(job->groups));
}

static bool is_host(const char *text)
{
    size_t len = 0;

    while (text != NULL && isgraph((unsigned char)text[len]))
        len++;
    return len > 0 && len < HOST_SIZE && text[len] == '\0';
}

void handle_prometheus_targets(struct call *c)
{
    const char *host = call_header(c, "Host");
    struct targets_job *job;

    if (!is_host(host)) {
        reply_problem(c, PROBLEM_BAD_REQUEST,
                      "the header Host must contain the address of this node");
        return;
    }
    job = call_job(c, sizeof *job, targets_run, targets_release);
    if (job == NULL)
        return;
    snprintf(job->host, sizeof job->host, "%s", host);
    job->shows_labels = caller_may_read(&c->caller, ACL_CLUSTER);
    call_run(c, SUBJECT_NODE, targets_reply);
}

/* The route also serves this node's own metrics, so that the targets are the same at every
 * member and a load balancer may stand in front of them. */
void handle_prometheus_metrics(struct call *c)
{
    struct node_id id;

    if (node_id_parse(c->args[0], &id, NULL) != ERR_OK)
        reply_problem(c, PROBLEM_NODE_NOT_FOUND,
                      "no member has the name or id %.100s", c->args[0]);
    else if (node_id_equal(&id, &c->daemon->node->key.id))
        handle_metrics(c);
    else
        forward_scrape(c);
}

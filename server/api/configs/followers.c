/* The reports of followers, and GET /configs, which counts them. Each request walks their keys. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/text.h"
#include "server/api/configs/configs.h"
#include "server/api/rollouts/view.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/walk.h"
#include "server/fleet/modules.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define PATHS_MAX 32        /* of one node, for one configuration */
#define SHORT_ERROR_MAX 200 /* bytes */
#define PATH_RULE "the path must be one line of 1 to 1024 bytes"
_Static_assert(CONFIG_PATH_MAX == 1024, "see PATH_RULE");

struct followers_job {
    struct configuration_job config;
    struct kv_walk walk;
    struct follower_walk followers;
    struct config_report report; /* of the request; DELETE: only its path */
    struct node_id node;         /* DELETE */
    bool allows_stale;           /* the list of configurations */
    /* ---- */
    uint64_t current;
    uint64_t latest;             /* the highest revision; only for a report */
    struct config_change change; /* DELETE, as is the next */
    struct release_hosts forgotten;
    size_t count; /* of the keys that the walk has matched */
    bool is_known, is_repeated;
};

static struct followers_job *job_of(struct kv_walk *w)
{
    return LIST_ENTRY(w, struct followers_job, walk);
}

static void finish_walk(struct kv_walk *w, enum err e)
{
    config_job_finish(&job_of(w)->config, e);
}

/* Walk the keys of one node's followers. */
static void start_walk(struct followers_job *j, const struct node_id *node)
{
    config_report_key(j->config.name, node, NULL, j->walk.prefix);
    kv_walk_start(&j->walk, node_kv_consensus(j->config.job.daemon->fleet->kv));
}

/* ---- reading --------------------------------------------------------------*/

static const char *state_of(const struct config_report *r,
                            struct config_goal goal, bool is_online)
{
    switch (config_report_state(r, goal)) {
    case CONFIG_FOLLOWER_APPLIED:
        return "applied";
    case CONFIG_FOLLOWER_FAILED:
        return "failed";
    default:
        return is_online ? "pending" : "offline";
    }
}

static void finish_reading(enum err e, void *arg)
{
    config_job_finish(arg, e);
}

static void add_follower(const struct config_key *key,
                         const struct config_report *r, void *arg)
{
    struct configuration_job *j = arg;
    bool online = hosts_is_online(j->job.daemon->hosts, &key->node);
    const struct configuration *c;

    if (!job_is_open(&j->job))
        return;
    c = configs_find(j->job.daemon->fleet->configs, key->name);
    j->result = json_push(
        j->result,
        json_merge(
            json_pack(
                "{s:o, s:o, s:b, s:s, s:b, s:s, s:o, s:o, s:o, s:o, s:b}",
                "node", json_node_id(&key->node), "node_name",
                json_text(hosts_name(j->job.daemon->hosts, &key->node)),
                "online", (int)online, "path", r->path, "once", (int)r->is_once,
                "state", state_of(r, configuration_goal(c, &key->node), online),
                "revision", json_revision_number(r->applied), "failed_revision",
                json_revision_number(r->failed), "error", json_text(r->error),
                "reported", json_time(r->reported_ms), "forgotten",
                (int)release_has_forgotten(&c->stored.release, &key->node,
                                           r->path)),
            json_follower_health(r)));
}

static void list_followers(struct configuration_job *job,
                           const struct config_revision *current)
{
    struct followers_job *j = (struct followers_job *)job;
    const struct configuration *c =
        configs_find(job->job.daemon->fleet->configs, job->name);

    j->current = c->stored.current > 0 ? current->number
                                       : configuration_goal(c, NULL).revision;
    job->result = json_array();
    j->followers = (struct follower_walk){.keys.source = KV_WALK_FRESHEST,
                                          .visit = add_follower,
                                          .done = finish_reading,
                                          .arg = j};
    config_followers_walk(job->job.daemon->fleet->config_followers, job->name,
                          &j->followers);
}

static void followers_run(void *arg)
{
    config_job_find_status(arg, list_followers);
}

static void followers_answered(struct call *c)
{
    struct followers_job *j = c->job;

    if (config_job_succeeded(c))
        reply_items_object(c,
                           json_pack("{s:o, s:o}", "revision",
                                     json_u64(j->current), "items",
                                     config_job_take(&j->config)),
                           "node path");
}

void handle_config_followers(struct call *c)
{
    if (config_job_new(c, sizeof(struct followers_job), followers_run) != NULL)
        call_run_any(c, followers_answered);
}

/* ---- GET /configs: the result maps each name to its item --------------------*/

static void increment(json_t *counts, const char *name)
{
    json_t *count = json_object_get(counts, name);

    if (count != NULL)
        json_integer_set(count, json_integer_value(count) + 1);
}

static void count_follower(const struct config_key *key,
                           const struct config_report *r, void *arg)
{
    struct configuration_job *j = arg;
    const struct configuration *c;
    const char *state;
    json_t *counts;

    if (!job_is_open(&j->job) ||
        (c = configs_find(j->job.daemon->fleet->configs, key->name)) == NULL)
        return;
    counts =
        json_object_get(json_object_get(j->result, key->name), "followers");
    state = state_of(r, configuration_goal(c, &key->node),
                     hosts_is_online(j->job.daemon->hosts, &key->node));
    increment(counts, state);
    if (r->is_once && strcmp(state, "pending") == 0)
        increment(counts, "pending_once");
}

static void list_copy(struct followers_job *j)
{
    struct daemon *d = j->config.job.daemon;
    const struct configuration *c;

    j->config.result = json_object();
    config_replicas_survey(d->fleet->config_replicas);
    for (size_t it = 0; (c = configs_next(d->fleet->configs, &it)) != NULL;)
        if (configuration_current(c) != NULL)
            j->config.result = json_put(
                j->config.result, c->name,
                json_put(json_configuration(d, c), "followers",
                         json_pack("{s:i, s:i, s:i, s:i, s:i}", "applied", 0,
                                   "failed", 0, "pending", 0, "pending_once", 0,
                                   "offline", 0)));
    j->followers = (struct follower_walk){
        .visit = count_follower, .done = finish_reading, .arg = j};
    if (json_object_size(j->config.result) > 0)
        config_followers_walk(d->fleet->config_followers, NULL, &j->followers);
    else
        job_finish(&j->config.job, ERR_OK);
}

static bool copy_key(struct kv_walk *w, const struct kv_entry *entry)
{
    struct http_job *job = &job_of(w)->config.job;

    if (job_is_open(job))
        configs_take_key(job->daemon->fleet->configs, entry);
    return true;
}

static void on_keys_copied(struct kv_walk *w, enum err e)
{
    if (e == ERR_OK && job_is_open(&job_of(w)->config.job))
        list_copy(job_of(w));
    else
        finish_walk(w, e);
}

static bool has_configuration(const struct configs *k)
{
    const struct configuration *c;

    for (size_t it = 0; (c = configs_next(k, &it)) != NULL;)
        if (configuration_current(c) != NULL)
            return true;
    return false;
}

/* A node that has just joined or started lacks the keys, so only the leader can say that no
 * configuration exists. */
static void list_run(void *arg)
{
    struct followers_job *j = arg;
    struct daemon *d = j->config.job.daemon;

    if (j->allows_stale || has_configuration(d->fleet->configs) ||
        config_copy_fault(d) == ERR_UNSUPPORTED) {
        list_copy(j);
        return;
    }
    j->walk = (struct kv_walk){.prefix = CONFIG_KEY_PREFIX,
                               .source = KV_WALK_LEADER,
                               .visit = copy_key,
                               .done = on_keys_copied};
    kv_walk_start(&j->walk, node_kv_consensus(d->fleet->kv));
}

static void list_answered(struct call *c)
{
    const struct configuration_job *j = c->job;
    json_t *items, *item;
    const char *name;

    if (!config_job_succeeded(c))
        return;
    items = j->result != NULL ? json_array() : NULL;
    json_object_foreach(j->result, name, item)
    {
        if (caller_may_name(&c->caller, SCOPE_CONFIGS_READ, name))
            items = json_push(items, json_incref(item));
    }
    reply_items(c, items, "name");
}

void handle_config_list(struct call *c)
{
    struct followers_job *j = config_job_new(c, sizeof *j, list_run);

    if (j != NULL && read_flag(c, "allow_stale", &j->allows_stale))
        call_run_any(c, list_answered);
}

/* ---- reporting ------------------------------------------------------------*/

/* Reports must leave space for revisions, channels and settings, and not take that of user keys. */
static bool is_short_of_space(const struct followers_job *j)
{
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(j->config.job.daemon->fleet->kv),
                       &info);
    return info.has_usage && (info.own.keys >= KV_RESERVE_KEYS / 4 * 3 ||
                              info.own.bytes >= KV_RESERVE_BYTES / 4 * 3);
}

static void shorten_error(struct config_report *r)
{
    char reason[SHORT_ERROR_MAX + 1];

    utf8_copy_text(reason, sizeof reason, r->error, strcspn(r->error, "\n"));
    config_report_set_error(r, reason);
}

static bool compare_report(struct kv_walk *w, const struct kv_entry *entry)
{
    struct followers_job *j = job_of(w);
    struct config_report old;

    if (!job_is_open(&j->config.job))
        return true;
    j->count++;
    if (config_report_parse(entry->value, &old) == ERR_OK &&
        strcmp(old.path, j->report.path) == 0) {
        j->is_known = true;
        j->is_repeated = !config_followers_must_store(
            j->config.job.daemon->fleet->config_followers, &j->report, &old);
        /* A newer revision clears the previous failure before the follower applies anything. */
        j->report.is_quiet =
            j->report.is_stopped ||
            (old.failed != 0 && old.failed < j->latest &&
             j->report.failed == 0 && j->report.applied == old.applied) ||
            ((config_report_is_live(&j->report) || old.is_legacy) &&
             config_report_repeats(&j->report, &old));
    }
    return true;
}

/* The log omits the later lines of the error: a command's output can quote the configuration, which
 * a reader of the log may not be allowed to see. */
static void record_failure(const struct followers_job *j)
{
    struct daemon *d = j->config.job.daemon;
    const struct config_report *r = &j->report;
    int len = (int)strcspn(r->error, "\n");

    d->fleet->config_failures++;
    log_warn(LOG_NODE,
             "the follower of %s on %s failed to apply revision %" PRIu64
             "%s%.*s",
             j->config.name, hosts_name(d->hosts, &d->node->key.id), r->failed,
             len > 0 ? ": " : "", len, r->error);
}

static void on_written(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct followers_job *j = arg;

    if (e == ERR_OK && j->report.failed != 0 && !j->report.is_quiet)
        record_failure(j);
    config_job_finish(&j->config, e);
}

static void write_report(struct kv_walk *w, enum err e)
{
    struct followers_job *j = job_of(w);
    char key[CONFIG_KEY_SIZE], *value = NULL;
    bool is_needed = !j->is_repeated && job_is_open(&j->config.job);

    if (e == ERR_OK && is_needed && !j->is_known && j->count >= PATHS_MAX) {
        err_set(&j->config.job.em,
                "A node can follow a configuration at up to %d paths.",
                PATHS_MAX);
        e = ERR_REFUSED;
    } else if (e == ERR_OK && is_needed && !j->is_known &&
               is_short_of_space(j)) {
        err_set(&j->config.job.em,
                "The cluster has no space for the status of another follower.");
        e = ERR_REFUSED;
    }
    if (e == ERR_OK && is_needed &&
        (value = config_report_format(&j->report)) == NULL)
        e = ERR_NOMEM;
    if (value == NULL) {
        finish_walk(w, e);
        return;
    }
    consensus_write(w->consensus,
                    &(struct kv_command){
                        .kind = KV_PUT,
                        .key = config_report_key(j->config.name,
                                                 &j->config.job.node->key.id,
                                                 j->report.path, key),
                        .value = slice_of_string(value)},
                    CONFIGS_KEY_MS, on_written, j);
    free(value);
}

/* A report about a revision that does not exist yet would count for every revision before it. */
static void check_report(struct configuration_job *job,
                         const struct config_revision *current)
{
    struct followers_job *j = (struct followers_job *)job;
    const struct configuration *c =
        configs_find(job->job.daemon->fleet->configs, job->name);
    uint64_t last = max_u64(max_u64(current->number, c->record.last),
                            job->refusal.revision);

    j->latest = last;
    if (j->report.applied > last)
        j->report.applied = 0;
    if (j->report.failed > last) {
        job->revision = j->report.failed;
        job_finish(&job->job, ERR_NOT_FOUND);
        return;
    }
    if (is_short_of_space(j))
        shorten_error(&j->report);
    j->walk = (struct kv_walk){.source = KV_WALK_FRESHEST,
                               .visit = compare_report,
                               .done = write_report};
    start_walk(j, &job->job.node->key.id);
}

/* A heartbeat causes no request to the leader. */
static void report_run(void *arg)
{
    struct followers_job *j = arg;

    j->is_repeated =
        !config_followers_take(j->config.job.daemon->fleet->config_followers,
                               j->config.name, &j->report);
    if (j->is_repeated)
        job_finish(&j->config.job, ERR_OK);
    else
        config_job_find_status(arg, check_report);
}

static void write_answered(struct call *c)
{
    c->is_change = !((const struct followers_job *)c->job)->is_repeated;
    if (config_job_succeeded(c))
        reply_no_content(c);
}

static bool copy_path(const char *path, struct config_report *out)
{
    size_t len = path != NULL ? strlen(path) : 0;

    if (len == 0 || len > CONFIG_PATH_MAX || !utf8_is_text(path, len))
        return false;
    memcpy(out->path, path, len + 1);
    return true;
}

static void read_hash_field(struct json_in *in, const char *name,
                            struct hash *out)
{
    const char *text = json_in_text(in, name);

    if (text != NULL && hash_parse(text, out) != ERR_OK)
        json_in_refuse(in, name, "the value must be a hash");
}

static void read_health(struct json_in *in, struct config_report *out)
{
    const char *health = json_in_text(in, "health");

    out->health = follower_health_parse(health);
    if (health != NULL && out->health == FOLLOWER_UNREPORTED)
        json_in_refuse(in, "health",
                       "the value must be none, unknown, up or down");
    json_in_flag(in, "trial", &out->is_on_trial);
    json_in_flag(in, "checked", &out->is_checked);
    json_in_flag(in, "stopped", &out->is_stopped);
    json_in_flag(in, "presence", &out->has_presence);
}

static bool is_older_client(const struct call *c)
{
    const char *agent = call_header(c, "User-Agent");

    return agent != NULL && strncmp(agent, "firn/", strlen("firn/")) == 0 &&
           strverscmp(agent, "firn/" FIRN_VERSION) < 0;
}

void handle_config_report(struct call *c)
{
    struct followers_job *j = config_job_new(c, sizeof *j, report_run);
    struct json_in in;
    const char *error;

    if (j == NULL || !json_in_open(&in, c))
        return;
    if (!copy_path(json_in_text(&in, "path"), &j->report))
        json_in_refuse(&in, "path", PATH_RULE);
    json_in_integer(&in, "revision", 1, CONFIG_REVISION_MAX,
                    &j->report.applied);
    json_in_integer(&in, "failed_revision", 1, CONFIG_REVISION_MAX,
                    &j->report.failed);
    json_in_integer(&in, "attempt", 1, CONFIG_REVISION_MAX, &j->report.attempt);
    json_in_integer(&in, "counter", 1, STATEMENT_COUNTER_MAX,
                    &j->report.counter);
    json_in_integer(&in, "epoch", 1, CONFIG_REVISION_MAX, &j->report.epoch);
    json_in_flag(&in, "once", &j->report.is_once);
    json_in_flag(&in, "stages", &j->report.knows_stages);
    read_hash_field(&in, "hash", &j->report.hash);
    read_hash_field(&in, "failed_hash", &j->report.failed_hash);
    read_health(&in, &j->report);
    j->report.is_outdated = !j->report.is_once && is_older_client(c);
    error = json_in_text(&in, "error");
    config_report_set_error(&j->report, error != NULL ? error : "");
    j->report.reported_ms = clock_wall_ms();
    if (json_in_end(&in))
        call_run_any(c, write_answered);
}

/* ---- forgetting -----------------------------------------------------------*/

static bool is_other_path(struct kv_walk *w, const struct kv_entry *entry)
{
    struct followers_job *j = job_of(w);
    struct config_report r;
    bool is_valid = config_report_parse(entry->value, &r) == ERR_OK;

    if (j->report.path[0] != '\0' &&
        (!is_valid || strcmp(r.path, j->report.path) != 0))
        return true;
    if (is_valid)
        release_hosts_set(&j->forgotten, release_host_id(&j->node, r.path),
                          SKIP_FORGOTTEN);
    j->count++;
    return false;
}

/* A follower that still runs reports again, so the release must remember to skip it. */
static enum err skip_forgotten(struct config_change *x,
                               struct config_record *record)
{
    const struct followers_job *j = LIST_ENTRY(x, struct followers_job, change);
    struct release *r = &record->release;

    if (record->len == 0)
        return ERR_NOT_FOUND;
    if (r->state == RELEASE_NONE || r->state == RELEASE_COMPLETED)
        return ERR_OK;
    for (size_t i = 0; i < j->forgotten.len; i++)
        release_hosts_set(&r->skipped, j->forgotten.at[i].id, SKIP_FORGOTTEN);
    return ERR_OK;
}

static void on_skipped(struct config_change *x, enum err e)
{
    config_job_finish(&LIST_ENTRY(x, struct followers_job, change)->config,
                      e != ERR_NOT_FOUND ? e : ERR_OK);
}

static void on_forgotten(struct kv_walk *w, enum err e)
{
    struct followers_job *j = job_of(w);

    if (e == ERR_OK && j->count == 0 && job_is_open(&j->config.job)) {
        err_set(&j->config.job.em,
                "The configuration %s has no such follower. See `firn publish "
                "--status %s`.",
                j->config.name, j->config.name);
        e = ERR_NOT_FOUND;
    }
    if (e != ERR_OK || !job_is_open(&j->config.job)) {
        finish_walk(w, e);
        return;
    }
    memcpy(j->change.name, j->config.name, sizeof j->change.name);
    j->change.edit = skip_forgotten;
    j->change.done = on_skipped;
    configs_change(j->config.job.daemon->fleet->configs, &j->change);
}

static void forget_run(void *arg)
{
    struct followers_job *j = arg;

    j->walk = (struct kv_walk){
        .source = KV_WALK_LEADER, .visit = is_other_path, .done = on_forgotten};
    start_walk(j, &j->node);
}

void handle_config_forget(struct call *c)
{
    struct followers_job *j = config_job_new(c, sizeof *j, forget_run);
    const char *node = uri_param(&c->uri, "node");
    const char *path = uri_param(&c->uri, "path");

    if (j == NULL)
        return;
    if (node == NULL || !node_id_reread(node, &j->node))
        reply_invalid(c, "?node",
                      "the value must be the name of a member, or a node id of "
                      "64 hex digits");
    else if (path != NULL && !copy_path(path, &j->report))
        reply_invalid(c, "?path", PATH_RULE);
    else
        call_run_any(c, write_answered);
}

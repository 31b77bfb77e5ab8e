/* GET of a configuration and of its revisions. */
#include "server/api/configs/configs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "server/api/cluster/kv.h"
#include "server/api/long_poll.h"
#include "server/api/rollouts/view.h"
#include "server/api/routes.h"
#include "server/api/trust.h"
#include "server/daemon.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* ---- jobs -----------------------------------------------------------------*/

static void config_job_release(void *arg)
{
    struct configuration_job *j = arg;

    json_decref(j->result);
    json_decref(j->delivery);
    receipt_clear(&j->receipt);
    free(j->tally.list.at);
}

void *config_job_new(struct call *c, size_t size, job_fn *run)
{
    struct configuration_job *j;

    if (c->args[0] != NULL && !image_name_is_valid(c->args[0])) {
        reply_invalid(c, "?name", IMAGE_NAME_RULE);
        return NULL;
    }
    j = call_job(c, size, run, config_job_release);
    if (j == NULL || !read_line_number(c, "revision", &j->revision))
        return NULL;
    if (c->args[0] != NULL)
        snprintf(j->name, sizeof j->name, "%s", c->args[0]);
    j->job.timeout_ms = 0;
    return j;
}

void config_job_finish(struct configuration_job *j, enum err e)
{
    kv_describe_err(&j->job, e, true);
    job_finish(&j->job, e);
}

enum err config_copy_fault(const struct daemon *d)
{
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(d->fleet->kv), &info);
    return info.state == CONSENSUS_NONE ? ERR_UNSUPPORTED
           : info.has_leader            ? ERR_OK
                                        : ERR_UNREACHABLE;
}

static struct config_refusal find_refusal(const struct configuration_job *j)
{
    const struct configuration *c =
        configs_find(j->job.daemon->fleet->configs, j->name);

    return c != NULL ? c->refusal : (struct config_refusal){0};
}

/* Only the leader can say that a revision does not exist. If this node's copy lacks the revision and
 * the leader has not confirmed that, ask again with more time, and return true. `done` then runs. */
static bool confirm_absence(struct configuration_job *j, enum err e,
                            configs_done_fn *done)
{
    struct daemon *d = j->job.daemon;

    if (e != ERR_AGAIN || !job_is_open(&j->job) ||
        (j->revision == 0 && find_refusal(j).revision != 0) ||
        configs_find_revision(d->fleet->configs, j->name, j->revision) != NULL)
        return false;
    /* A node that has just joined or started has no leader yet, so the read waits for one. */
    if (config_copy_fault(d) == ERR_UNSUPPORTED)
        done(ERR_UNSUPPORTED, j);
    else
        configs_refresh(d->fleet->configs, j->name, false, done, j);
    return true;
}

static void on_refreshed(enum err e, void *arg)
{
    struct configuration_job *j = arg;
    bool is_usable = (e == ERR_OK || e == ERR_AGAIN) && job_is_open(&j->job);
    const struct config_revision *r =
        is_usable ? configs_find_revision(j->job.daemon->fleet->configs,
                                          j->name, j->revision)
                  : NULL;

    if (is_usable) {
        j->refusal = find_refusal(j);
        j->is_unconfirmed = e == ERR_AGAIN;
    }
    if (r != NULL)
        j->found(j, r);
    else if (is_usable && j->accepts_refused && j->refusal.revision != 0)
        j->found(j, &(struct config_revision){.number = j->refusal.revision});
    else if (!confirm_absence(j, e, on_refreshed))
        config_job_finish(j, is_usable ? ERR_NOT_FOUND : e);
}

/* A numbered revision never changes, so the leader is needed only if this node lacks it. */
void config_job_find(struct configuration_job *j, config_found_fn *then)
{
    struct configs *k = j->job.daemon->fleet->configs;

    j->found = then;
    if (j->revision != 0 &&
        configs_find_revision(k, j->name, j->revision) != NULL)
        on_refreshed(ERR_OK, j);
    else
        configs_refresh(k, j->name, true, on_refreshed, j);
}

void config_job_find_status(struct configuration_job *j, config_found_fn *then)
{
    j->accepts_refused = true;
    config_job_find(j, then);
}

static void count_report(const struct config_key *key,
                         const struct config_report *r, void *arg)
{
    struct configuration_job *j = arg;
    struct follower_list *l = &j->tally.list;

    if (!job_is_open(&j->job) || j->tally.revision == 0)
        return;
    if (r->failed == j->tally.revision) {
        j->tally.failed++;
        j->tally.can_retry |= config_report_can_retry(r);
    } else {
        j->tally.applied += r->applied == j->tally.revision;
    }
    if (ARRAY_GROW(l->at, l->len, l->cap) == ERR_OK)
        l->at[l->len++] = (struct listed_follower){key->node, *r};
    else
        j->tally_err = ERR_NOMEM;
}

static void end_tally(enum err e, void *arg)
{
    struct configuration_job *j = arg;

    if (e == ERR_OK)
        e = j->tally_err;
    j->tallied(job_is_open(&j->job) ? e : ERR_CLOSED, j);
}

void config_job_tally(struct configuration_job *j, configs_done_fn *then)
{
    const struct configuration *c =
        configs_find(j->job.daemon->fleet->configs, j->name);

    j->tally.revision = c != NULL && c->stored.len > 0 ? c->stored.last : 0;
    j->tallied = then;
    j->reports = (struct follower_walk){.keys.source = KV_WALK_FRESHEST,
                                        .visit = count_report,
                                        .done = end_tally,
                                        .arg = j};
    config_followers_walk(j->job.daemon->fleet->config_followers, j->name,
                          &j->reports);
}

static json_t *json_config_refusal(const struct config_refusal *r)
{
    return r->revision != 0
               ? json_pack("{s:o, s:s, s:o, s:o}", "revision",
                           json_u64(r->revision), "reason", r->reason,
                           "attempt", json_u64(r->attempt), "counter",
                           json_u64(r->counter))
               : json_null();
}

bool config_job_succeeded(struct call *c)
{
    const struct configuration_job *j = c->job;

    if (j->job.err == ERR_OK)
        return true;
    if (j->job.err == ERR_NOT_FOUND && j->job.em.text[0] != '\0')
        reply_problem(c, PROBLEM_CONFIG_NOT_FOUND, "%s", j->job.em.text);
    else if (j->job.err == ERR_NOT_FOUND && j->refusal.revision != 0 &&
             (j->revision == 0 || j->revision == j->refusal.revision))
        reply_problem_with(c, PROBLEM_CONFIG_NOT_FOUND,
                           json_pack("{s:o, s:O*}", "refused",
                                     json_config_refusal(&j->refusal),
                                     "delivery", j->delivery),
                           "This node refuses revision %" PRIu64
                           " of %s, because %s. See `firn publisher refusals`.",
                           j->refusal.revision, j->name, j->refusal.reason);
    else if (j->job.err == ERR_NOT_FOUND && j->revision != 0)
        reply_problem(c, PROBLEM_CONFIG_NOT_FOUND,
                      "The configuration %s has no revision %" PRIu64
                      ". See `firn publish --history %s`.",
                      j->name, j->revision, j->name);
    else if (j->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_CONFIG_NOT_FOUND,
                      "No configuration has the name %s.", j->name);
    else if (j->job.err == ERR_UNSUPPORTED)
        reply_problem(c, PROBLEM_NO_CLUSTER,
                      "configurations require a cluster with a member list");
    else if (j->job.err == ERR_REFUSED)
        reply_problem(c, PROBLEM_CONFIG_LIMIT, "%s", j->job.em.text);
    else
        reply_kv_err(c, &j->job);
    return false;
}

json_t *config_job_take(struct configuration_job *j)
{
    json_t *result = j->result;

    j->result = NULL;
    return result;
}

/* ---- JSON -----------------------------------------------------------------*/

json_t *json_revision_number(uint64_t number)
{
    return number != 0 ? json_u64(number) : json_null();
}

/* With `cluster`, a follower can rebuild the statement. */
static json_t *put_signature(json_t *object, const struct node *n,
                             const struct config_signature *s)
{
    struct hash cluster;

    if (*s->text == '\0')
        return object;
    node_trust_cluster(n, &cluster);
    return json_merge(object, json_pack("{s:[o], s:o, s:o, s:o}", "signatures",
                                        json_signature(s->text, s->signer),
                                        "counter", json_u64(s->counter),
                                        "expires", json_expiry(s->expires_s),
                                        "cluster", json_hash(&cluster)));
}

static json_t *json_revision(const struct daemon *d,
                             const struct config_revision *r)
{
    char mode[8];
    json_t *object;

    snprintf(mode, sizeof mode, "%04o", r->mode & 0777);
    object = json_pack(
        "{s:o, s:o, s:s, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}",
        "revision", json_u64(r->number), "hash", json_hash(&r->hash), "kind",
        r->is_file ? "file" : "folder", "mode", mode, "files",
        json_u64(r->files), "bytes", json_u64(r->bytes), "published",
        json_time(r->published_ms), "by", json_text(r->by), "node",
        json_node_id(&r->node), "node_name",
        json_text(hosts_name(d->hosts, &r->node)), "message",
        json_text(r->message), "rollback_of",
        json_revision_number(r->rollback_of));
    return put_signature(object, d->node, &r->signature);
}

static json_t *json_holders(const struct daemon *d,
                            const struct configuration *c,
                            const struct hash *hash)
{
    json_t *list = json_array();

    for (size_t i = 0; i < c->holders_len; i++) {
        const struct config_holder *h = &c->holders[i];

        if (node_is_member(d->node, &h->node) &&
            !node_is_consumer(d->node, &h->node) &&
            config_holding_has(&h->holding, hash))
            list = json_push(
                list,
                json_pack("{s:o, s:b}", "node", json_node_id(&h->node),
                          "online", (int)hosts_is_online(d->hosts, &h->node)));
    }
    return list;
}

/* A follower keeps the files of a revision that has only expired, so it may also return to them. */
static json_t *json_fallbacks(const struct configuration *c)
{
    const struct config_record *record = &c->record;
    const struct config_revision *refused = &c->stored.at[c->stored.current];
    json_t *list = json_array();

    for (size_t i = 0; i < record->len; i++)
        if (config_record_is_fallback(record, &record->at[i].hash))
            list = json_push(list, json_hash(&record->at[i].hash));
    if (configuration_current(c) == NULL && refused->signature.signer != NULL &&
        config_record_is_fallback(&c->stored, &refused->hash))
        list = json_push(list, json_hash(&refused->hash));
    return list;
}

static json_t *json_staged(const struct daemon *d,
                           const struct configuration *c)
{
    const struct config_revision *r = configuration_staged(c);
    const struct release *s = &c->stored.release;

    if (r == NULL)
        return json_null();
    return json_merge(json_revision(d, r),
                      json_pack("{s:s, s:s, s:o, s:o, s:b}", "stages",
                                s->plan.stages, "state",
                                release_state_name(s->state), "cause",
                                json_text(s->cause), "settle_s",
                                json_u64(s->plan.settle_ms / 1000), "offered",
                                (int)release_is_offered(s, &d->node->key.id)));
}

static json_t *json_delivery(const struct daemon *d,
                             const struct configuration *c)
{
    return json_pack("{s:o, s:o, s:o, s:o}", "release",
                     json_release(&c->stored.release), "staged",
                     json_staged(d, c), "refused",
                     json_config_refusal(&c->refusal), "attempt",
                     json_u64(c->stored.attempt));
}

json_t *json_configuration(struct daemon *d, const struct configuration *c)
{
    return json_configuration_at(d, c, configuration_current(c));
}

json_t *json_configuration_at(struct daemon *d, const struct configuration *c,
                              const struct config_revision *r)
{
    struct config_replica_count count =
        config_replicas_count(d->fleet->config_replicas, c, &r->hash);

    json_t *object =
        json_merge(json_pack("{s:s}", "name", c->name), json_delivery(d, c));

    object = json_merge(
        object, json_pack("{s:o, s:o, s:o}", "replicas", json_u64(count.online),
                          "replicas_wanted", json_u64(count.wanted), "holders",
                          json_holders(d, c, &r->hash)));
    return json_merge(object, json_revision(d, r));
}

/* ---- GET /configs/{name} --------------------------------------------------*/

struct current_job {
    struct configuration_job config;
    struct long_poll poll;
    uint64_t after;
    uint64_t
        attempt; /* of the revision `after`, as the client knows it; 0: any */
    /* The refused revision that the client knows; by default, the one at the start of the poll. */
    uint64_t refused;
    bool knows_refused;
    uint64_t sequence; /* of the record, as the client knows it; 0: any */
    /* The latest revision that the poll has seen; number 0: none. */
    uint64_t seen_number;
    struct hash seen_hash;
    uint64_t seen_epoch;
    char presence[CONFIG_PATH_MAX + 1]; /* the path of a follower, or "" */
    bool is_confirmed;                  /* by the leader */
    /* ---- */
    uint64_t current; /* 0: there is none */
    enum err absence; /* config_copy_fault() in that case */
};

/* A recovery of the cluster can undo revisions, whose numbers are then used again. A client that
 * waits for a higher number would miss these revisions, so its poll ends too. A recovery can
 * also discard the report of a follower, which must then repeat it. */
static bool has_news(struct long_poll *p)
{
    struct current_job *get = LIST_ENTRY(p, struct current_job, poll);
    const struct config_revision *r = configs_find_revision(
        get->config.job.daemon->fleet->configs, get->config.name, 0);
    const struct configuration *c =
        configs_find(get->config.job.daemon->fleet->configs, get->config.name);
    struct config_refusal refusal = find_refusal(&get->config);

    if (refusal.revision != get->refused ||
        (refusal.revision != 0 && get->attempt != 0 &&
         refusal.attempt != get->attempt))
        return true;
    if (r != NULL || refusal.revision != 0) {
        if ((get->sequence != 0 && get->sequence != c->key_revision) ||
            (get->seen_epoch != 0 && get->seen_epoch != c->epoch))
            return true;
        get->seen_epoch = c->epoch;
    }
    if (r == NULL)
        return config_copy_fault(get->config.job.daemon) == ERR_UNSUPPORTED;
    if (r->number > get->after || r->number < get->seen_number ||
        (r->number == get->seen_number &&
         !hash_equal(&r->hash, &get->seen_hash)))
        return true;
    if (r->number == get->after && get->attempt != 0 &&
        get->attempt != c->record.attempt)
        return true;
    get->seen_number = r->number;
    get->seen_hash = r->hash;
    return false;
}

/* Only the end of the wait ends this poll. */
static bool note_presence(struct long_poll *p)
{
    struct current_job *get = LIST_ENTRY(p, struct current_job, poll);

    config_followers_note_presence(
        get->config.job.daemon->fleet->config_followers, get->config.name,
        get->presence);
    return false;
}

static json_t *json_for_follower(const struct current_job *get,
                                 const struct configuration *c)
{
    return json_pack("{s:b, s:s, s:o, s:o, s:o}", "confirmed",
                     (int)get->is_confirmed, "instance",
                     config_followers_instance(
                         get->config.job.daemon->fleet->config_followers),
                     "fallbacks", json_fallbacks(c), "epoch",
                     json_u64(c->epoch), "sequence", json_u64(c->key_revision));
}

static void take_current(struct long_poll *p)
{
    struct current_job *get = LIST_ENTRY(p, struct current_job, poll);
    struct daemon *d = get->config.job.daemon;
    const struct configuration *c =
        configs_find(d->fleet->configs, get->config.name);

    if (!job_is_open(&get->config.job))
        return;
    if (c != NULL && configuration_current(c) != NULL) {
        config_replicas_survey(d->fleet->config_replicas);
        get->current = c->record.last;
        get->config.result =
            json_merge(json_configuration(d, c), json_for_follower(get, c));
    } else if (c != NULL && c->refusal.revision != 0) {
        /* Followers still take part in the stages that replace the refused revision. */
        get->config.refusal = c->refusal;
        get->config.delivery =
            json_merge(json_delivery(d, c), json_for_follower(get, c));
    } else {
        get->absence = get->is_confirmed ? ERR_OK : config_copy_fault(d);
        kv_describe_err(&get->config.job, get->absence, true);
    }
}

static void start_poll(enum err e, void *arg)
{
    struct current_job *get = arg;

    if (get->poll.wait_ms == 0 && confirm_absence(&get->config, e, start_poll))
        return;
    get->is_confirmed = e == ERR_OK;
    if ((e != ERR_OK && e != ERR_AGAIN) || !job_is_open(&get->config.job))
        config_job_finish(&get->config, e);
    else if (long_poll_start(&get->poll, &get->config.job) &&
             get->poll.is_ready(&get->poll))
        long_poll_end(&get->poll, ERR_OK);
}

/* A follower that waits causes no request to the leader. */
static void get_run(void *arg)
{
    struct current_job *get = arg;

    if (!get->knows_refused)
        get->refused = find_refusal(&get->config).revision;
    if (get->poll.wait_ms > 0)
        start_poll(ERR_AGAIN, get);
    else
        configs_refresh(get->config.job.daemon->fleet->configs,
                        get->config.name, true, start_poll, get);
}

static void get_answered(struct call *c)
{
    struct current_job *get = c->job;
    char etag[ETAG_MAX];

    if (get->config.job.err == ERR_OK && get->current == 0)
        get->config.job.err =
            get->absence != ERR_OK ? get->absence : ERR_NOT_FOUND;
    if (!config_job_succeeded(c))
        return;
    reply_json(c, 200, config_job_take(&get->config));
    reply_etag(c, revision_etag(get->current, etag), ETAG_PARTIAL);
}

/* False: an error was replied. */
static bool read_presence(struct call *c, struct current_job *get)
{
    const char *path = uri_param(&c->uri, "presence");

    if (path == NULL)
        return true;
    if (*path == '\0' || strlen(path) > CONFIG_PATH_MAX)
        return refuse_param(c, "presence",
                            "the value must be the path of a follower");
    if (caller_may_name(&c->caller, SCOPE_CONFIGS_FOLLOW, get->config.name))
        memcpy(get->presence, path, strlen(path) + 1);
    get->poll.source = LONG_POLL_OTHER;
    get->poll.is_ready = note_presence;
    return true;
}

void handle_config_get(struct call *c)
{
    struct current_job *get = config_job_new(c, sizeof *get, get_run);

    if (get == NULL)
        return;
    get->poll = (struct long_poll){.source = LONG_POLL_CONFIGS,
                                   .is_ready = has_news,
                                   .detach = take_current};
    get->knows_refused = uri_param(&c->uri, "refused") != NULL;
    if (read_line_number(c, "after", &get->after) &&
        read_line_number(c, "refused", &get->refused) &&
        read_line_number(c, "sequence", &get->sequence) &&
        read_line_number(c, "attempt", &get->attempt) &&
        read_presence(c, get) && long_poll_prepare(&get->poll, c))
        call_run_any(c, get_answered);
}

/* ---- GET /configs/{name}/revisions ----------------------------------------*/

/* NULL: no follower has reported on the revision. */
static const char *name_outcome(const struct config_revision *r)
{
    if (r->is_abandoned)
        return "abandoned";
    if (r->failed > 0)
        return r->applied > 0 ? "partial" : "rejected";
    return r->applied > 0 ? "applied" : NULL;
}

static void list_revisions(enum err e, void *arg)
{
    struct configuration_job *j = arg;
    const struct config_record *record;

    if (e != ERR_OK) {
        config_job_finish(j, e);
        return;
    }
    record = &configs_find(j->job.daemon->fleet->configs, j->name)->record;
    j->result = json_array();
    for (size_t i = 0; i < record->len; i++) {
        struct config_revision r = record->at[i];

        if (r.number == j->tally.revision) {
            r.applied = j->tally.applied;
            r.failed = j->tally.failed;
        }
        j->result = json_push(
            j->result,
            json_merge(json_revision(j->job.daemon, &r),
                       json_pack("{s:b, s:s?, s:o, s:o}", "rolled_back",
                                 (int)config_record_is_undone(record, r.number),
                                 "outcome",
                                 i < record->current && !r.is_abandoned
                                     ? "staged"
                                     : name_outcome(&r),
                                 "applied", json_u64(r.applied), "failed",
                                 json_u64(r.failed))));
    }
    job_finish(&j->job, ERR_OK);
}

static void tally_newest(struct configuration_job *j,
                         const struct config_revision *current)
{
    config_job_tally(j, list_revisions);
}

static void revisions_run(void *arg)
{
    config_job_find(arg, tally_newest);
}

static void revisions_answered(struct call *c)
{
    struct configuration_job *j = c->job;

    if (!config_job_succeeded(c))
        return;
    reply_items(c, config_job_take(j), "-revision");
    /* A client chooses the target of a signed rollback from this list. */
    if (j->is_unconfirmed)
        reply_header(c, "X-Firn-Stale", "unconfirmed");
}

void handle_config_revisions(struct call *c)
{
    if (config_job_new(c, sizeof(struct configuration_job), revisions_run) !=
        NULL)
        call_run_any(c, revisions_answered);
}

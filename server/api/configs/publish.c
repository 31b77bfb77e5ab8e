/* The routes that change a configuration: PUT, rollback and DELETE.
 *
 *     loop  PUT with `reuse` or a base: find the current revision, which the http thread opens
 *     http  PUT only: store the tar stream or the plain file as a cached collection
 *     loop  PUT only: keep the collection
 *           -> count the followers of the newest revision, for its outcome
 *           -> check the signature if the name is protected, and change the record; if the content is
 *              unchanged and a follower has failed, request another attempt
 *           -> wait until another member has the content
 *
 * A request can name by hash only the files of the newest revision. Otherwise a publisher could read
 * any blob of the node by publishing it. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "images/catalogue.h"
#include "server/api/auth/login.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/cluster/kv.h"
#include "server/api/configs/configs.h"
#include "server/api/folders/tar_upload.h"
#include "server/api/long_poll.h"
#include "server/api/rollouts/view.h"
#include "server/api/routes.h"
#include "server/api/trust.h"
#include "server/api/uploads/bases.h"
#include "server/daemon.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/configurations/verify.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/config_status.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define DEFAULT_WAIT_MS 30000
/* By then, the holders of a new revision have reported it. */
#define REPORTED_MS 10000
#define DEFAULT_SETTLE_MS 10000
#define DEFAULT_STAGE_TIMEOUT_MS 300000
/* The counters of twin jobs, which are times, differ by less than this. */
#define TWIN_MS 60000
#define MESSAGE_RULE "the message must be one line of at most 200 bytes"
_Static_assert(CONFIG_MESSAGE_MAX == 200, "see MESSAGE_RULE");

struct revision_job {
    struct configuration_job config;
    struct config_change change;
    enum err (*edit)(struct config_change *x, struct config_record *record);
    struct long_poll poll;
    /* Receives the number, and for a rollback the content. */
    struct config_revision revision;
    struct release_plan plan;
    bool wants_statement; /* and no change */
    bool is_forced;       /* a deletion ignores running followers */
    /* ---- */
    struct statement statement;
    struct errmsg rejection; /* of the signature; "": none */
    struct errmsg followers; /* that prevent a deletion; "": none */
    bool is_changed;
    bool is_settled; /* the wait for a replica has not timed out */
};

static struct revision_job *job_of(struct config_change *x)
{
    return LIST_ENTRY(x, struct revision_job, change);
}

static uint64_t get_count(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

/* ---- editing the record ---------------------------------------------------*/

static bool is_signed(const struct config_revision *r)
{
    return *r->signature.text != '\0';
}

/* Conditions and rollbacks refer to the revisions that the client can see on this node. */
static const struct configuration *find_served(const struct revision_job *j)
{
    static const struct configuration absent;
    const struct configuration *c =
        configs_find(j->config.job.daemon->fleet->configs, j->config.name);

    return c != NULL ? c : &absent;
}

static enum err check_condition(struct revision_job *j)
{
    const struct config_record *record;
    char etag[ETAG_MAX];

    if (!job_is_open(&j->config.job))
        return ERR_CLOSED;
    record = &find_served(j)->record;
    return job_check(&j->config.job,
                     revision_etag(record->len > 0 ? record->last : 0, etag))
               ? ERR_OK
               : ERR_MISMATCH;
}

/* The same file under another name is another collection. It cannot restore the lost replicas of
 * `current`, and must replace that revision. */
static bool replaces_lost(const struct revision_job *j,
                          const struct config_revision *current)
{
    struct daemon *d = j->config.job.daemon;
    const struct configuration *c =
        configs_find(d->fleet->configs, j->config.name);

    if (c == NULL || hash_equal(&current->hash, &j->revision.hash) ||
        clock_wall_ms() < current->published_ms + REPORTED_MS)
        return false;
    config_replicas_survey(d->fleet->config_replicas);
    return config_replicas_count(d->fleet->config_replicas, c, &current->hash)
               .online == 0;
}

/* The node stores nothing that it would refuse to serve. */
static enum err check_signature(struct revision_job *j)
{
    const struct node *n = j->config.job.node;
    struct config_signature *s = &j->revision.signature;

    j->statement = config_statement(n, j->config.name, &j->revision);
    if (!config_is_protected(n, j->config.name) ||
        node_trust_check(n, &j->statement, s->text, &s->signer,
                         &j->rejection) == ERR_OK)
        return ERR_OK;
    return ERR_AUTH;
}

/* A renewal replaces only the signature, so that it does not displace the history. */
static bool is_renewal(const struct revision_job *j,
                       const struct config_revision *current)
{
    const struct configuration *c = find_served(j);

    return is_signed(current) &&
           (c->refusal.revision == 0 || configuration_staged(c) != NULL) &&
           hash_equal(&current->hash, &j->revision.hash);
}

/* Twin jobs sign at the same time, and the lower counter can arrive last. Hosts would refuse it. */
static bool is_late_twin(const struct revision_job *j,
                         const struct config_record *record)
{
    const struct config_revision *newest = &record->at[0];
    const struct node *n = j->config.job.node;
    struct statement s = config_statement(n, j->config.name, &j->revision);

    return is_signed(&j->revision) && is_renewal(j, newest) &&
           config_revision_same_content(newest, &j->revision) &&
           s.counter < newest->signature.counter &&
           newest->signature.counter - s.counter < TWIN_MS &&
           (!config_is_protected(n, j->config.name)
                ? record->current > 0
                : publishers_verify(
                      &n->trust.publishers, &s, j->revision.signature.text,
                      &(const struct publisher *){NULL}, NULL) == ERR_OK);
}

/* The request joins the release of the newest revision. ERR_NOMEM */
static enum err publish_again(struct revision_job *j,
                              struct config_record *record, bool renews)
{
    bool has_failed =
        j->config.tally.revision == record->last && j->config.tally.can_retry;
    struct rollout_status s = {0};
    enum err e = config_status_read(j->config.job.daemon->fleet->rollouts,
                                    &j->config.tally.list, find_served(j), &s);

    if (renews)
        record->at[0].signature = j->revision.signature;
    if (e == ERR_OK &&
        (release_repeat(&record->release, &j->plan, s.targets, s.len) ||
         renews || has_failed))
        record->attempt++;
    rollout_status_clear(&s);
    return e;
}

static enum err add_revision(struct config_change *x,
                             struct config_record *record)
{
    struct revision_job *j = job_of(x);
    enum err e = check_condition(j);

    j->is_changed = false;
    if (e == ERR_OK && is_late_twin(j, record))
        return publish_again(j, record, false);
    if (e == ERR_OK)
        e = check_signature(j);
    if (e != ERR_OK)
        return e;
    j->is_changed =
        record->len == 0 ||
        !config_revision_same_content(&record->at[0], &j->revision) ||
        (is_signed(&j->revision) ? !is_renewal(j, &record->at[0])
                                 : replaces_lost(j, &record->at[0]));
    j->revision.node = j->config.job.node->key.id;
    j->revision.published_ms = clock_wall_ms();
    if (!j->is_changed)
        return publish_again(j, record, is_signed(&j->revision));
    if (j->config.tally.revision == record->last) {
        record->at[0].applied = j->config.tally.applied;
        record->at[0].failed = j->config.tally.failed;
    }
    config_record_add(record, &j->revision, &j->plan);
    return ERR_OK;
}

static bool has_rejected(const struct config_record *record)
{
    for (size_t i = 1; i < record->len; i++)
        if (config_revision_is_rejected(&record->at[i]))
            return true;
    return false;
}

/* This node may not have received the reports about a recent revision yet. */
static bool is_lost(struct revision_job *j, const struct config_revision *r)
{
    const struct daemon *d = j->config.job.daemon;

    return !config_replicas_exist(d->fleet->config_replicas, find_served(j),
                                  &r->hash) &&
           (!node_is_member(d->node, &r->node) ||
            clock_wall_ms() > r->published_ms + CONFIGS_KEY_MS);
}

/* A repeated attempt keeps its target, so that concurrent rollbacks do not undo each other. */
static enum err roll_back(struct config_change *x, struct config_record *record)
{
    struct revision_job *j = job_of(x);
    const struct config_record *served;
    const struct config_revision *old;

    if (!job_is_open(&j->config.job))
        return ERR_CLOSED;
    served = &find_served(j)->record;
    j->config.refusal = find_served(j)->refusal;
    if (served->len == 0) {
        j->config.revision = 0;
        return ERR_NOT_FOUND;
    }
    if (j->config.revision == 0)
        j->config.revision = config_record_previous(served);
    if (j->config.revision == 0) {
        err_set(&j->config.job.em,
                "The configuration %s has no earlier revision%s. See `firn "
                "publish --history %s`.",
                x->name,
                has_rejected(served) ? " that followers have not rejected" : "",
                x->name);
        return ERR_NOT_FOUND;
    }
    old = config_record_find(served, j->config.revision);
    if (old == NULL)
        return ERR_NOT_FOUND;
    if (is_lost(j, old)) {
        err_set(&j->config.job.em,
                "No member has the files of revision %" PRIu64 " any more. To "
                "restore it, publish those files again.",
                old->number);
        return ERR_NOT_FOUND;
    }
    j->revision.hash = old->hash;
    j->revision.is_file = old->is_file;
    j->revision.has_file_hash = old->has_file_hash;
    j->revision.file_hash = old->file_hash;
    j->revision.mode = old->mode;
    j->revision.files = old->files;
    j->revision.bytes = old->bytes;
    j->revision.rollback_of = old->number;
    return add_revision(x, record);
}

/* The follower of an offline host runs again when that host returns, unless the host is ephemeral. */
static enum err check_followers(struct revision_job *j)
{
    const struct follower_list *l = &j->config.tally.list;
    struct hosts *hosts = j->config.job.daemon->hosts;
    const struct listed_follower *first = NULL;
    size_t count = 0;

    for (size_t i = 0; i < l->len; i++) {
        const struct listed_follower *f = &l->at[i];

        if (f->report.is_once || f->report.is_stopped ||
            (hosts_get(hosts, &f->node).is_ephemeral &&
             !hosts_is_online(hosts, &f->node)))
            continue;
        if (count++ == 0)
            first = f;
    }
    if (first == NULL)
        return ERR_OK;
    err_set(&j->followers, "%s is in use by a follower on %s", j->config.name,
            hosts_name(hosts, &first->node));
    if (count > 1)
        err_append(&j->followers, ", and by %zu more", count - 1);
    return ERR_ACCESS;
}

static enum err clear_revisions(struct config_change *x,
                                struct config_record *record)
{
    struct revision_job *j = job_of(x);
    enum err e = check_condition(j);

    if (e == ERR_OK && record->len == 0)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK && !j->is_forced)
        e = check_followers(j);
    record->len = record->current = 0;
    record->release = (struct release){0};
    return e;
}

/* ---- waiting for a replica ------------------------------------------------*/

/* Is there nothing to wait for? Content that has left the record in the meantime needs no replica. */
static bool is_settled(struct long_poll *p)
{
    const struct revision_job *j = LIST_ENTRY(p, struct revision_job, poll);
    struct daemon *d = j->config.job.daemon;
    const struct configuration *c =
        configs_find(d->fleet->configs, j->config.name);
    struct config_replica_count count;

    if (c == NULL ||
        config_record_find(&c->record, j->change.record.last) == NULL)
        return true;
    config_replicas_survey(d->fleet->config_replicas);
    count = config_replicas_count(d->fleet->config_replicas, c,
                                  &j->change.record.at[0].hash);
    return count.is_elsewhere || !count.has_candidate;
}

/* The response describes this request's revision, even if a later one exists by now. */
static void take_result(struct long_poll *p)
{
    struct revision_job *j = LIST_ENTRY(p, struct revision_job, poll);
    struct daemon *d = j->config.job.daemon;
    const struct configuration *now =
        configs_find(d->fleet->configs, j->config.name);
    struct configuration own = {.stored = j->change.record,
                                .record = j->change.record};

    if (!job_is_open(&j->config.job))
        return;
    memcpy(own.name, j->config.name, sizeof own.name);
    if (now != NULL) {
        own.holders = now->holders;
        own.holders_len = now->holders_len;
    }
    j->is_settled = is_settled(p);
    config_replicas_survey(d->fleet->config_replicas);
    j->config.result = json_put(
        json_configuration_at(d, &own, &own.record.at[0]), "replicated",
        json_boolean(config_replicas_count(d->fleet->config_replicas, &own,
                                           &own.record.at[0].hash)
                         .is_elsewhere));
}

static void await_replica(struct config_change *x, enum err e)
{
    struct revision_job *j = job_of(x);
    bool is_open = job_is_open(&j->config.job);

    if (e == ERR_REFUSED && is_open)
        err_set(&j->config.job.em,
                "A cluster can have at most %d configurations.", CONFIGS_MAX);
    if (e != ERR_OK || !is_open || j->change.record.len == 0)
        config_job_finish(&j->config, e);
    else if (long_poll_start(&j->poll, &j->config.job) && is_settled(&j->poll))
        long_poll_end(&j->poll, ERR_OK);
}

/* ---- repeated requests ----------------------------------------------------*/

static enum err edit_with_note(struct config_change *x,
                               struct config_record *record)
{
    struct revision_job *j = job_of(x);
    enum err e = j->edit(x, record);

    if (e != ERR_OK || x->receipt == NULL)
        return e;
    receipt_set_note(&j->config.receipt,
                     json_pack("{s:o, s:b}", "revision", json_u64(record->last),
                               "changed", (int)j->is_changed));
    return j->config.receipt.note != NULL ? ERR_OK : ERR_NOMEM;
}

/* Restore the result of the attempt that wrote the receipt. ERR_RANGE: it has left the history. */
static enum err restore_result(struct revision_job *j)
{
    const struct config_record *now = &find_served(j)->stored;
    const json_t *note = j->config.receipt.note;
    uint64_t number = get_count(note, "revision");
    const struct config_revision *own = config_record_find(now, number);
    struct config_record *record = &j->change.record;

    *record = (struct config_record){.last = number - 1};
    if (j->edit == clear_revisions)
        return ERR_OK;
    if (number == 0 || own == NULL)
        return ERR_RANGE;
    j->is_changed = json_is_true(json_object_get(note, "changed"));
    if (number == now->last)
        *record = *now;
    else
        config_record_add(record, own, &j->plan);
    return ERR_OK;
}

static void repeat_result(enum err e, void *arg)
{
    struct revision_job *j = arg;

    if (e == ERR_OK && job_is_open(&j->config.job))
        e = restore_result(j);
    await_replica(&j->change, e);
}

static void on_receipt_read(enum err e, void *arg)
{
    struct revision_job *j = arg;

    if (e != ERR_MISMATCH)
        job_waive_check(&j->config.job);
    if (e == ERR_OK && job_is_open(&j->config.job))
        configs_refresh(j->config.job.daemon->fleet->configs, j->config.name,
                        false, repeat_result, j);
    else
        await_replica(&j->change, e);
}

static void on_changed(struct config_change *x, enum err e)
{
    struct revision_job *j = job_of(x);

    if (e == ERR_OK)
        await_replica(x, e);
    else
        kv_find_receipt(&j->config.job, &j->config.receipt, e, on_receipt_read);
}

/* ---- starting the change --------------------------------------------------*/

static void on_tallied(enum err e, void *arg)
{
    struct revision_job *j = arg;

    if (e == ERR_OK)
        configs_change(j->config.job.daemon->fleet->configs, &j->change);
    else
        config_job_finish(&j->config, e);
}

static void on_refreshed(enum err e, void *arg)
{
    struct revision_job *j = arg;

    if (e == ERR_OK && job_is_open(&j->config.job))
        config_job_tally(&j->config, on_tallied);
    else
        config_job_finish(&j->config, e);
}

static void change_run(void *arg)
{
    struct revision_job *j = arg;

    j->change.receipt = receipt_prepare(&j->config.receipt, j->config.job.node);
    configs_refresh(j->config.job.daemon->fleet->configs, j->config.name, false,
                    on_refreshed, j);
}

static void on_kept(enum err e, void *arg)
{
    struct revision_job *j = arg;

    /* A prune has deleted the collection since it was stored. */
    if (e == ERR_NOT_FOUND)
        e = ERR_BUSY;
    if (e == ERR_OK && job_is_open(&j->config.job))
        change_run(j);
    else
        job_finish(&j->config.job, e);
}

static void put_run(void *arg)
{
    struct revision_job *j = arg;

    if (j->wants_statement) {
        j->statement =
            config_statement(j->config.job.node, j->config.name, &j->revision);
        job_finish(&j->config.job, ERR_OK);
        return;
    }
    config_replicas_keep(j->config.job.daemon->fleet->config_replicas,
                         j->config.name, &j->revision.hash, on_kept, j);
}

/* ---- http -----------------------------------------------------------------*/

static void statement_answered(struct call *c)
{
    const struct revision_job *j = c->job;
    char text[STATEMENT_TEXT_SIZE];

    c->is_change = false;
    if (!config_job_succeeded(c))
        return;
    if (statement_format(&j->statement, text) == ERR_OK)
        reply_text(c, 200, "text/plain; charset=utf-8", text, strlen(text));
    else
        reply_err(c, ERR_INTERNAL, SUBJECT_NODE, NULL);
}

static void change_answered(struct call *c)
{
    struct revision_job *j = c->job;
    uint64_t number;
    char etag[ETAG_MAX];
    json_t *result;

    if (j->config.job.err == ERR_AUTH && *j->rejection.text != '\0') {
        reply_signature_rejected(c, &j->statement, j->rejection.text);
        return;
    }
    if (j->config.job.err == ERR_ACCESS && *j->followers.text != '\0') {
        reply_problem(c, PROBLEM_CONFIG_FOLLOWED, "%s.", j->followers.text);
        return;
    }
    if (!config_job_succeeded(c))
        return;
    if (j->change.record.len == 0) {
        reply_no_content(c);
        return;
    }
    number = j->change.record.last;
    call_name_change(c, "revision=%" PRIu64, number);
    result = json_put(config_job_take(&j->config), "changed",
                      json_boolean(j->is_changed));
    if (j->is_settled || j->poll.wait_ms == 0) {
        reply_json(c, j->is_changed ? 201 : 200, result);
        reply_etag(c, revision_etag(number, etag), ETAG_PARTIAL);
    } else {
        reply_problem_with(c, PROBLEM_CONFIG_UNREPLICATED,
                           json_pack("{s:o}", "configuration", result),
                           "Revision %" PRIu64 " of %s is published, but no "
                           "other member has fetched it yet.",
                           number, j->config.name);
    }
}

/* False: replied. */
static bool read_plan(struct call *c, struct release_plan *out)
{
    const char *plan = uri_param(&c->uri, "stages");
    struct errmsg em = {0};

    out->settle_ms = plan != NULL ? DEFAULT_SETTLE_MS : 0;
    out->timeout_ms = DEFAULT_STAGE_TIMEOUT_MS;
    if (plan == NULL && uri_param(&c->uri, "settle") != NULL)
        reply_invalid(c, "?settle", "the parameter needs `stages`");
    else if (plan != NULL && plan_set_stages(out, plan, &em) != ERR_OK)
        reply_invalid(c, "?stages", "%s", em.text);
    return c->response == NULL && read_tolerance(c, &out->tolerance) &&
           read_seconds(c, "settle", 0, PLAN_TIME_MAX_S, &out->settle_ms) &&
           read_seconds(c, "stage_timeout", 1, PLAN_TIME_MAX_S,
                        &out->timeout_ms);
}

/* NULL: replied. */
static struct revision_job *make_job(struct call *c, job_fn *run,
                                     enum err (*edit)(struct config_change *,
                                                      struct config_record *))
{
    struct revision_job *j = config_job_new(c, sizeof *j, run);

    if (j == NULL)
        return NULL;
    memcpy(j->change.name, j->config.name, sizeof j->change.name);
    j->edit = edit;
    j->change.edit = edit_with_note;
    j->change.done = on_changed;
    j->poll = (struct long_poll){.wait_ms = DEFAULT_WAIT_MS,
                                 .source = LONG_POLL_CONFIGS,
                                 .is_ready = is_settled,
                                 .detach = take_result};
    utf8_copy_text(j->revision.by, sizeof j->revision.by, c->caller.name,
                   strlen(c->caller.name));
    return read_plan(c, &j->plan) && read_receipt(c, &j->config.receipt) &&
                   long_poll_prepare(&j->poll, c)
               ? j
               : NULL;
}

/* `text` may be NULL. */
static bool copy_message(const char *text, struct config_revision *out)
{
    size_t len = text != NULL ? strlen(text) : 0;

    if (len > CONFIG_MESSAGE_MAX || !utf8_is_text(text, len))
        return false;
    snprintf(out->message, sizeof out->message, "%s", len > 0 ? text : "");
    return true;
}

/* False: replied. */
static bool read_signing(struct call *c, struct config_signature *out)
{
    bool wants_statement = false;

    return read_flag(c, "statement", &wants_statement) &&
           read_signature_param(c, out->text) &&
           read_counter_params(c, wants_statement || *out->text != '\0',
                               &out->counter, &out->expires_s);
}

/* A node that does not trust the key cannot notice that a signature is for other content.
 * False: replied. */
static bool has_expected_hash(struct call *c, const struct hash *hash)
{
    const char *text = uri_param(&c->uri, "hash");
    char actual[HASH_TEXT_SIZE];
    struct hash expected;

    if (text == NULL)
        return true;
    hash_format(hash, actual);
    if (hash_parse(text, &expected) != ERR_OK)
        reply_invalid(c, "?hash", "the value must be a hash");
    else if (!hash_equal(&expected, hash))
        reply_problem(c, PROBLEM_HASH_MISMATCH, "the content has the hash %s",
                      actual);
    return c->response == NULL;
}

/* False: replied. */
static bool read_put_params(struct call *c, struct config_revision *out)
{
    static const char *const kinds[] = {"folder", "file"};
    int kind;

    if (!image_name_is_valid(c->args[0]))
        reply_invalid(c, "?name", IMAGE_NAME_RULE);
    else if (!copy_message(uri_param(&c->uri, "message"), out))
        reply_invalid(c, "?message", MESSAGE_RULE);
    else if (read_enum(c, "kind", kinds, 2, &kind) &&
             read_flag(c, "links", &(bool){false}) &&
             read_signing(c, &out->signature) &&
             read_plan(c, &(struct release_plan){0}) &&
             long_poll_read_wait(c, &(uint64_t){0}))
        out->is_file = kind == 1;
    return c->response == NULL;
}

static bool refuse_entry(struct call *c, const struct manifest_entry *e,
                         const char *why)
{
    reply_problem(c, PROBLEM_INVALID_REQUEST, "%s cannot be published: %s",
                  manifest_show(e->path).text, why);
    return false;
}

/* Refuse what every follower would refuse, and what would silently be missing. */
static bool is_publishable(struct call *c, const struct tar_list *l)
{
    const struct manifest_entry *first = &l->entries[0];
    struct config_revision params = {0};
    bool allows_links = false;

    if (!read_put_params(c, &params) || !read_flag(c, "links", &allows_links))
        return false;
    if (l->skipped_count > 0)
        return refuse_entry(c, &l->skipped[0], l->skipped[0].fault);
    for (size_t i = 0; i < l->len; i++) {
        const struct manifest_entry *e = &l->entries[i];

        if (manifest_has_control(&e->path))
            return refuse_entry(c, e, "the path has a control character");
        if (!allows_links && e->kind == MANIFEST_LINK &&
            manifest_link_fault(e) != NULL)
            return refuse_entry(c, e, manifest_link_fault(e));
    }
    if (params.is_file && (l->len > 1 || first->kind != MANIFEST_FILE ||
                           manifest_top(&first->path).len != first->path.len))
        return refuse_param(
            c, "kind",
            "the archive must contain exactly one file, and no folder");
    return true;
}

static void publish_collection(struct call *c, const struct tar_list *l,
                               json_t *collection)
{
    const char *hash = json_string_value(json_object_get(collection, "hash"));
    struct revision_job *j =
        hash != NULL ? make_job(c, put_run, add_revision) : NULL;

    if (hash == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    } else if (j != NULL && read_put_params(c, &j->revision) &&
               read_hash(c, hash, &j->revision.hash) &&
               has_expected_hash(c, &j->revision.hash) &&
               read_flag(c, "statement", &j->wants_statement)) {
        j->revision.mode =
            j->revision.is_file ? l->entries[0].mode : l->top_mode;
        j->revision.has_file_hash = j->revision.is_file;
        j->revision.file_hash = l->first_file;
        j->revision.files = get_count(collection, "files");
        j->revision.bytes = get_count(collection, "bytes");
        call_run_any(c,
                     j->wants_statement ? statement_answered : change_answered);
    }
    json_decref(collection);
}

static void begin_upload(struct call *c, const struct collection_view *base,
                         struct delta_base *blocks)
{
    /* Followers remove these bits too. Machines that differ only in their umask thus publish the
     * same content. */
    static const struct tar_consumer consumer = {
        .umask = 022, .accepts = is_publishable, .take = publish_collection};

    struct config_revision params = {0};

    if (read_put_params(c, &params))
        tar_upload_begin(c, &consumer, params.is_file ? c->args[0] : NULL, base,
                         blocks);
}

struct base_job {
    struct configuration_job config;
    call_fn *opened;
    struct hash hash;
};

/* This needs no leader: with an outdated base, the client only has to send more files. */
static void find_base(void *arg)
{
    struct base_job *j = arg;
    const struct configuration *c =
        configs_find(j->config.job.daemon->fleet->configs, j->config.name);
    const struct config_revision *r =
        c != NULL && c->record.len > 0 ? &c->record.at[0] : NULL;

    if (r != NULL)
        j->hash = r->hash;
    job_finish(&j->config.job, r != NULL ? ERR_OK : ERR_NOT_FOUND);
}

static void base_found(struct call *c)
{
    const struct base_job *j = c->job;

    if (config_job_succeeded(c))
        collection_open_hash(c, &j->hash, j->opened);
}

static void open_base(struct call *c, call_fn *opened)
{
    struct base_job *j = config_job_new(c, sizeof *j, find_base);

    if (j == NULL)
        return;
    j->opened = opened;
    call_run_any(c, base_found);
}

static struct collection_view *view_of(const struct call *c)
{
    return ((struct open_collection *)c->state)->view;
}

static void begin_with_base(struct call *c, struct delta_base *blocks)
{
    struct collection_view *base = collection_view_ref(view_of(c));

    collection_close(c);
    begin_upload(c, base, blocks);
    collection_view_unref(base);
}

static void base_opened(struct call *c)
{
    if (bases_is_named(c))
        bases_open_files(c, view_of(c), begin_with_base);
    else
        begin_with_base(c, NULL);
}

void handle_config_put(struct call *c)
{
    bool reuses = false;

    if (!read_flag(c, "reuse", &reuses))
        return;
    if (reuses || bases_is_named(c))
        open_base(c, base_opened);
    else
        begin_upload(c, NULL, NULL);
}

static void list_base(struct call *c)
{
    bases_open_files(c, view_of(c), bases_reply_listing);
}

void handle_config_base(struct call *c)
{
    open_base(c, list_base);
}

void handle_config_rollback(struct call *c)
{
    struct revision_job *j = make_job(c, change_run, roll_back);
    struct json_in in;

    if (j == NULL || !json_in_open(&in, c))
        return;
    json_in_integer(&in, "revision", 1, CONFIG_REVISION_MAX,
                    &j->config.revision);
    if (!copy_message(json_in_text(&in, "message"), &j->revision))
        json_in_refuse(&in, "message", MESSAGE_RULE);
    json_in_signature(&in, j->revision.signature.text);
    json_in_counter(&in, is_signed(&j->revision),
                    &j->revision.signature.counter,
                    &j->revision.signature.expires_s);
    if (is_signed(&j->revision) && j->config.revision == 0)
        json_in_refuse(&in, "revision",
                       "a signed rollback must name its revision");
    if (json_in_end(&in))
        call_run_any(c, change_answered);
}

void handle_config_delete(struct call *c)
{
    struct revision_job *j = make_job(c, change_run, clear_revisions);

    if (j != NULL && read_flag(c, "force", &j->is_forced))
        call_run_any(c, change_answered);
}

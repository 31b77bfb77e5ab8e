/* The routes that change the rule of an image's rollout, or pause the stages of a configuration.
 * Except for DELETE, each responds as a GET with the same parameters would. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "server/api/auth/login.h"
#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/api/long_poll.h"
#include "server/api/rollouts/listed_nodes.h"
#include "server/api/rollouts/progress.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/configurations/configs.h"
#include "server/fleet/kv/edit.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/rules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define DEFAULT_TIMEOUT_MS 1800000

enum rule_change { RULE_PUT, RULE_PATCH, RULE_DELETE };

struct rollout_change_job {
    struct http_job job;
    /* Its rule has the names, and the fields of the body. */
    struct rollout_view view;
    enum rule_change change;
    bool has_where, has_paused, has_background, has_preload;
    json_t *nodes;       /* the names or ids in the body, or NULL */
    uint64_t timeout_ms; /* of a release */
    struct kv_edit edit;
    struct config_change stages;
    struct kv_receipt receipt;
    /* ---- */
    enum problem problem; /* for ERR_REFUSED, with the text in `job.em` */
};

static enum err refuse(struct rollout_change_job *j, enum problem problem)
{
    j->problem = problem;
    return ERR_REFUSED;
}

static void on_receipt_read(enum err e, void *arg)
{
    struct rollout_change_job *j = arg;

    if (e != ERR_MISMATCH)
        job_waive_check(&j->job);
    kv_describe_err(&j->job, e, true);
    job_finish(&j->job, e);
}

static void finish_change(struct rollout_change_job *j, enum err e)
{
    if (e == ERR_OK)
        job_finish(&j->job, e);
    else
        kv_find_receipt(&j->job, &j->receipt, e, on_receipt_read);
}

static void change_release(void *arg)
{
    struct rollout_change_job *j = arg;

    json_decref(j->nodes);
    receipt_clear(&j->receipt);
}

/* ---- images ---------------------------------------------------------------*/

static bool has_space_for_rule(const struct rollout_rules *rules)
{
    return rollout_rules_next(rules, &(size_t){ROLLOUT_RULES_MAX - 1}) == NULL;
}

/* A client that names a version ends only the preload of that version. */
static void change_preload(const struct rollout_change_job *j,
                           uint64_t revision, struct rollout_rule *rule)
{
    const struct rollout_view *v = &j->view;

    if (*v->rule.preload.version != '\0') {
        rule->preload = v->rule.preload;
        rule->preload.after = revision;
    } else if (*v->version == '\0' ||
               strcmp(v->version, rule->preload.version) == 0) {
        memset(&rule->preload, 0, sizeof rule->preload);
    }
}

/* Jobs for the same content share a release. */
static void join_release(const struct rollout_change_job *j,
                         struct rollout_rule *rule)
{
    const struct release_plan plan = {.timeout_ms = j->timeout_ms,
                                      .tolerance = j->view.terms.tolerance};
    const struct image *im =
        rollout_rule_choose(rule, j->job.daemon->fleet->images, j->view.version)
            .image;
    struct release *r = &rule->release;

    if (im == NULL)
        return;
    if (r->state == RELEASE_RUNNING && hash_equal(&r->hash, &im->hash))
        (void)release_repeat(r, &plan, NULL, 0);
    else
        release_begin(r, r->id + 1, &im->hash, &plan);
}

static enum err edit_rule(struct kv_edit *x, struct slice old, struct buf *out)
{
    struct rollout_change_job *j =
        LIST_ENTRY(x, struct rollout_change_job, edit);
    struct rollout_rule rule = {0};
    bool exists = rollout_rule_parse_value(old, &rule) == ERR_OK;
    char etag[ETAG_MAX];
    enum err e;

    if (!job_is_open(&j->job))
        return ERR_CLOSED;
    if (old.len == 0 && j->change != RULE_PUT)
        return ERR_NOT_FOUND;
    rule_etag(&rule, etag);
    if (!job_check(&j->job, exists ? etag : NULL))
        return ERR_MISMATCH;
    if (j->change == RULE_DELETE)
        return ERR_OK;
    if (!exists && j->change == RULE_PATCH)
        return ERR_NOT_FOUND;
    if (!exists && !has_space_for_rule(j->job.daemon->fleet->rollouts->rules)) {
        err_set(&j->job.em, "A cluster can have at most %d rollouts of images.",
                ROLLOUT_RULES_MAX);
        return refuse(j, PROBLEM_ROLLOUT_REFUSED);
    }
    if (j->nodes != NULL &&
        (e = rollout_name_nodes(&j->job, j->nodes, rule.nodes, &j->problem)) !=
            ERR_OK)
        return e;
    if (j->has_where) {
        memcpy(rule.where, j->view.rule.where, sizeof rule.where);
        *rule.nodes = '\0';
    }
    if (j->has_paused)
        rule.is_paused = j->view.rule.is_paused;
    if (j->has_background)
        rule.is_background = j->view.rule.is_background;
    if (j->has_preload)
        change_preload(j, x->revision, &rule);
    memcpy(rule.name, j->view.rule.name, sizeof rule.name);
    memcpy(rule.channel, j->view.rule.channel, sizeof rule.channel);
    if (*j->view.rule.preload.version != '\0' || j->view.has_tolerance)
        join_release(j, &rule);
    return rollout_rule_format(&rule, out);
}

static void on_rule_changed(struct kv_edit *x, enum err e)
{
    finish_change(LIST_ENTRY(x, struct rollout_change_job, edit), e);
}

static enum err check_names(struct rollout_change_job *j)
{
    struct catalogue *c = j->job.daemon->fleet->images;
    struct rollout_rule *r = &j->view.rule;
    const struct image *im;
    bool is_version = false;

    if (j->change == RULE_PUT &&
        (strcmp(r->channel, IMAGE_LATEST) == 0 ||
         (catalogue_find(c, r->name, r->channel, &is_version) != NULL &&
          is_version))) {
        err_set(&j->job.em,
                "%s:%s is not a channel. A rollout follows a channel, such as "
                "%s:stable.",
                r->name, r->channel, r->name);
        return refuse(j, PROBLEM_ROLLOUT_REFUSED);
    }
    if (*r->preload.version == '\0')
        return ERR_OK;
    im = catalogue_find(c, r->name, r->preload.version, &is_version);
    if (im == NULL || !is_version) {
        err_set(&j->job.em, "The image %s has no version %s.", r->name,
                r->preload.version);
        return refuse(j, PROBLEM_IMAGE_NOT_FOUND);
    }
    r->preload.hash = im->hash;
    r->preload.member = release_host_id(&j->job.node->key.id, NULL);
    return ERR_OK;
}

static void on_synced(enum err e, void *arg)
{
    struct rollout_change_job *j = arg;

    if (e == ERR_OK)
        e = job_is_open(&j->job) ? check_names(j) : ERR_CLOSED;
    if (e != ERR_OK) {
        job_finish(&j->job, e);
        return;
    }
    j->edit =
        (struct kv_edit){.edit = edit_rule,
                         .done = on_rule_changed,
                         .receipt = receipt_prepare(&j->receipt, j->job.node)};
    rollout_rule_key(j->view.rule.name, j->view.rule.channel, j->edit.key);
    kv_edit_start(&j->edit, node_kv_consensus(j->job.daemon->fleet->kv));
}

static void rule_run(void *arg)
{
    struct rollout_change_job *j = arg;

    if (j->job.node->cluster.now == NULL)
        job_finish(&j->job, ERR_UNSUPPORTED);
    else
        catalogue_sync(j->job.daemon->fleet->images, on_synced, j);
}

/* ---- configurations -------------------------------------------------------*/

static enum err edit_stages(struct config_change *x,
                            struct config_record *record)
{
    struct rollout_change_job *j =
        LIST_ENTRY(x, struct rollout_change_job, stages);
    char etag[ETAG_MAX];

    if (!job_is_open(&j->job))
        return ERR_CLOSED;
    if (record->len == 0)
        return ERR_NOT_FOUND;
    if (!job_check(&j->job, revision_etag(record->last, etag)))
        return ERR_MISMATCH;
    if (!j->has_paused || (record->current == 0 && !j->view.rule.is_paused &&
                           record->release.state != RELEASE_HALTED))
        return ERR_OK;
    if (record->current == 0 && j->view.rule.is_paused) {
        err_set(&j->job.em,
                "%s has no stages under way, so nothing can be paused. `firn "
                "publish --rollback %s` restores the previous revision.",
                x->name, x->name);
        return refuse(j, PROBLEM_ROLLOUT_REFUSED);
    }
    if (j->view.has_tolerance)
        record->release.plan.tolerance = j->view.terms.tolerance;
    if (!j->view.rule.is_paused)
        configs_resume_stages(j->job.node, j->job.daemon->hosts, record);
    else if (record->release.state == RELEASE_RUNNING)
        record->release.state = RELEASE_PAUSED;
    return ERR_OK;
}

static void on_stages_changed(struct config_change *x, enum err e)
{
    finish_change(LIST_ENTRY(x, struct rollout_change_job, stages), e);
}

static void stages_run(void *arg)
{
    struct rollout_change_job *j = arg;

    j->stages.edit = edit_stages;
    j->stages.done = on_stages_changed;
    j->stages.receipt = receipt_prepare(&j->receipt, j->job.node);
    memcpy(j->stages.name, j->view.rule.name, sizeof j->stages.name);
    configs_change(j->job.daemon->fleet->configs, &j->stages);
}

/* ---- http -----------------------------------------------------------------*/

static void change_answered(struct call *c)
{
    const struct rollout_change_job *j = c->job;

    if (j->job.err == ERR_REFUSED) {
        reply_problem(c, j->problem, "%s", j->job.em.text);
    } else if (j->job.err == ERR_NOT_FOUND) {
        reply_no_rollout(c, &j->view);
    } else if (j->job.err != ERR_OK) {
        reply_rollout_err(c, &j->job);
    } else if (j->change == RULE_DELETE) {
        reply_no_content(c);
    } else {
        /* The audit log records the change now, whatever ends a wait. */
        reply_empty(c, 200);
        call_audit(c);
        reply_discard(c);
        reply_rollout(c);
    }
}

/* NULL: replied. */
static struct rollout_change_job *make_job(struct call *c, job_fn *run,
                                           enum rule_change change)
{
    struct rollout_change_job *j = call_job(c, sizeof *j, run, change_release);

    if (j == NULL || !view_read_request(c, &j->view) ||
        !read_receipt(c, &j->receipt) ||
        !long_poll_read_wait(c, &(uint64_t){0}))
        return NULL;
    j->job.timeout_ms = 0;
    j->change = change;
    j->timeout_ms = DEFAULT_TIMEOUT_MS;
    return read_seconds(c, "stage_timeout", 1, PLAN_TIME_MAX_S, &j->timeout_ms)
               ? j
               : NULL;
}

static void read_paused(struct json_in *in, struct rollout_change_job *j)
{
    j->has_paused = json_is_boolean(json_in_any(in, "paused"));
    json_in_flag(in, "paused", &j->view.rule.is_paused);
    if (j->has_paused)
        call_name_change(in->call, "paused=%s",
                         j->view.rule.is_paused ? "true" : "false");
}

static void read_background(struct json_in *in, struct rollout_change_job *j)
{
    j->has_background = json_is_boolean(json_in_any(in, "background"));
    json_in_flag(in, "background", &j->view.rule.is_background);
    if (j->has_background)
        call_name_change(in->call, "background=%s",
                         j->view.rule.is_background ? "true" : "false");
}

static void read_nodes(struct json_in *in, struct rollout_change_job *j)
{
    json_t *nodes = json_in_array(in, "nodes"), *name;
    bool is_valid = json_array_size(nodes) > 0;
    size_t i;

    json_array_foreach(nodes, i, name)
    {
        is_valid =
            is_valid && json_string_length(name) > 0 &&
            utf8_is_text(json_string_value(name), json_string_length(name));
    }
    if (nodes != NULL && !is_valid)
        json_in_refuse(
            in, "nodes",
            "the value must list the name or id of at least one node");
    j->nodes = json_incref(nodes);
}

static void read_where(struct json_in *in, struct rollout_change_job *j)
{
    struct buf where;

    j->has_where = json_is_object(json_in_any(in, "where"));
    buf_init(&where, sizeof j->view.rule.where);
    image_read_where(in, &where);
    if (j->has_where && j->nodes != NULL)
        json_in_refuse(in, "nodes", "`nodes` and `where` exclude each other");
    if (!j->has_where && j->nodes == NULL && j->change == RULE_PUT)
        json_in_refuse(in, "where",
                       "a rollout needs `where`, an object with the labels of "
                       "the targets, or `nodes`, a list of their names; "
                       "`where` with {} selects all nodes");
    if (j->has_where && !rollout_where_is_valid(json_in_any(in, "where")))
        json_in_refuse(in, "where",
                       "a label has an invisible character, as text that was "
                       "copied from a page can; type it again");
    if (!in->failed)
        memcpy(j->view.rule.where, where.ptr, where.len);
    buf_clear(&where);
}

static void read_preload(struct json_in *in, struct rollout_change_job *j)
{
    const char *version = json_in_text(in, "preload");
    /* `firn images promote` sends these parameters instead of the field. */
    bool is_promotion = *j->view.version != '\0' &&
                        uri_param(&in->call->uri, "stage_timeout") != NULL;

    json_in_flag(in, "promotion", &is_promotion);
    j->view.rule.preload.is_standalone = !is_promotion;
    j->has_preload = json_in_any(in, "preload") != NULL;
    if (version == NULL)
        return;
    if (!image_name_is_valid(version))
        json_in_refuse(in, "preload", IMAGE_NAME_RULE);
    snprintf(j->view.rule.preload.version, IMAGE_NAME_SIZE, "%s", version);
    call_name_change(in->call, "preload=%s", j->view.rule.preload.version);
}

static void change_rule(struct call *c, enum rule_change change)
{
    struct rollout_change_job *j = make_job(c, rule_run, change);
    struct json_in in;

    if (j == NULL || !json_in_open(&in, c))
        return;
    read_nodes(&in, j);
    read_where(&in, j);
    read_paused(&in, j);
    read_background(&in, j);
    read_preload(&in, j);
    if (json_in_end(&in))
        call_run_any(c, change_answered);
}

void handle_image_rollout_put(struct call *c)
{
    change_rule(c, RULE_PUT);
}

void handle_image_rollout_patch(struct call *c)
{
    change_rule(c, RULE_PATCH);
}

void handle_image_rollout_delete(struct call *c)
{
    if (make_job(c, rule_run, RULE_DELETE) != NULL)
        call_run_any(c, change_answered);
}

void handle_config_rollout_patch(struct call *c)
{
    struct rollout_change_job *j = make_job(c, stages_run, RULE_PATCH);
    struct json_in in;

    if (j == NULL || !json_in_open(&in, c))
        return;
    read_paused(&in, j);
    if (json_in_end(&in))
        call_run_any(c, change_answered);
}

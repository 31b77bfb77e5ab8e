#include "server/api/rollouts/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/labels.h"
#include "server/api/rollouts/warnings.h"
#include "server/daemon.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/fleet/release/reports.h"
#include "server/fleet/rollout/attendance.h"
#include "server/fleet/rollout/config_status.h"
#include "server/fleet/rollout/image_status.h"
#include "server/fleet/rollout/rules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/routes.h"

static bool is_image(const struct rollout_rule *rule)
{
    return *rule->channel != '\0';
}

/* ---- JSON -----------------------------------------------------------------*/

static json_t *json_count(uint64_t n)
{
    return n != 0 ? json_u64(n) : json_null();
}

static json_t *json_known_hash(const struct hash *h)
{
    return config_report_names(h) ? json_hash(h) : json_null();
}

json_t *json_release(const struct release *r)
{
    char tolerance[HOST_COUNT_SIZE];

    if (r->id == 0)
        return json_null();
    return json_pack(
        "{s:o, s:o, s:s, s:o, s:o, s:s, s:b, s:b, s:o*}", "id", json_u64(r->id),
        "hash", json_hash(&r->hash), "state", release_state_name(r->state),
        "stages", json_text(r->plan.stages), "settle_s",
        json_u64(r->plan.settle_ms / 1000), "tolerate",
        host_count_format(r->plan.tolerance, tolerance), "watch",
        (int)release_is_watched(r), "heartbeat", r->state == RELEASE_RUNNING,
        "cause", r->state == RELEASE_HALTED ? json_string(r->cause) : NULL);
}

/* Followers report a refusal as a failure that begins with one of these phrases. */
static bool is_refusal(const struct config_report *r)
{
    struct slice error = slice_of_string(r->error);

    return slice_has_prefix(error, slice_of_string("The node refuses ")) ||
           slice_has_prefix(error, slice_of_string("The follower refuses "));
}

json_t *json_follower_health(const struct config_report *r)
{
    return json_pack(
        "{s:o, s:s?, s:b, s:b, s:b, s:b}", "hash", json_known_hash(&r->hash),
        "health", follower_health_name(r->health), "trial", (int)r->is_on_trial,
        "stopped", (int)r->is_stopped, "outdated", (int)r->is_outdated,
        "refused", (int)is_refusal(r));
}

static json_t *json_target(const struct rollout_status *s,
                           const struct rollout_target *t)
{
    const struct progress_report *p = &t->progress;
    json_t *out = json_pack(
        "{s:o, s:o, s:b, s:b, s:s, s:o, s:s?, s:o, s:o, s:o, s:o, s:b, s:b, "
        "s:s}",
        "node", json_node_id(&t->node), "name", json_text(t->name), "online",
        (int)t->is_online, "consumer", (int)t->is_consumer, "state",
        target_state_name(t->state), "reason", json_text(t->reason), "path",
        t->path, "stage", json_count(s->release.is_staged ? t->stage : 0),
        "bytes_done",
        t->path == NULL ? json_u64(target_bytes_done(s, t)) : json_null(),
        "sources",
        json_list(p->sources, t->has_progress ? p->sources_len : 0,
                  json_node_id),
        "planned_stage", json_count(t->planned_stage), "skipped",
        (int)target_is_skipped(s, t), "stalled", (int)t->is_stalled, "phase",
        target_phase(s, t));

    if (t->has_progress && p->is_yielding)
        out = json_put(out, "yielding", json_true());
    return t->report != NULL ? json_merge(out, json_follower_health(t->report))
                             : out;
}

static json_t *json_summary(const struct rollout_rule *rule,
                            const struct rollout_status *s,
                            struct release_terms terms,
                            enum rollout_outcome *outcome)
{
    static const char *const outcomes[] = {[OUTCOME_OPEN] = "open",
                                           [OUTCOME_SUCCESS] = "success",
                                           [OUTCOME_IMPOSSIBLE] = "impossible"};
    char summary[ROLLOUT_MESSAGE_SIZE], message[ROLLOUT_MESSAGE_SIZE];
    json_t *counts = json_pack("{s:o}", "total", json_u64(s->len)), *out;
    bool has_nodes = *rule->nodes != '\0';

    rollout_summarize(s, summary);
    *outcome = rollout_judge(s, terms, message);
    for (enum target_state state = 0; state < TARGET_STATES; state++)
        counts = json_put(counts, target_state_name(state),
                          json_u64(s->counts[state]));
    out = json_pack(
        "{s:s, s:s, s:s, s:b, s:b, s:s, s:s, s:s, s:o, s:o}", "kind",
        is_image(rule) ? "image" : "config", "name", rule->name, "state",
        rollout_state_name(rollout_status_state(s)), "paused",
        (int)s->is_paused, "stuck", (int)rollout_is_stuck(s), "outcome",
        outcomes[*outcome], "summary", summary, "message", message, "counts",
        counts, "remaining_s", json_count(s->is_unknown ? 0 : s->remaining_s));
    out = json_put(out, "phase", json_string(rollout_phase(s, *outcome)));
    if (s->is_unknown)
        out = json_put(out, "cut_off", json_true());
    out = json_merge(
        out, json_pack("{s:o, s:o, s:o, s:o}", "hash",
                       json_known_hash(&s->hash), "size", json_u64(s->bytes),
                       "release", json_release(&s->release), "tolerated",
                       json_u64(release_budget(terms.tolerance, s->targets,
                                               s->len))));
    return json_merge(
        out,
        is_image(rule)
            ? json_pack("{s:s, s:b, s:o, s:o, s:b}", "channel", rule->channel,
                        "background", (int)rule->is_background,
                        has_nodes ? "nodes" : "where",
                        has_nodes ? rollout_nodes_to_json(rule->nodes)
                                  : labels_to_json(rule->where),
                        "version", json_text(s->version), "preloading",
                        (int)s->is_preload)
            : json_pack("{s:o, s:b, s:o, s:b, s:o, s:o, s:o}", "rollback_to",
                        json_count(s->rollback_to), "rollback",
                        (int)s->is_rollback, "revision", json_u64(s->revision),
                        "staged", (int)s->release.is_staged, "stage",
                        json_count(s->release.is_staged ? s->release.stage : 0),
                        "stages", json_count(s->stages), "ignored",
                        json_u64(s->ignored)));
}

static json_t *json_attendance(const struct rollouts *r,
                               const struct rollout_rule *rule,
                               const struct rollout_status *s)
{
    uint64_t age_ms = s->is_preload ? attendance_age_ms(r, rule) : UINT64_MAX;

    return json_pack("{s:b, s:b, s:o}", "promotion",
                     s->is_preload && !rule->preload.is_standalone, "attended",
                     age_ms < ATTENDANCE_MS, "polled_ms",
                     age_ms != UINT64_MAX ? json_u64(age_ms) : json_null());
}

json_t *json_rollout_rule(struct daemon *d, const struct rollout_rule *rule)
{
    struct rollout_status s = {.is_unknown =
                                   hosts_lacks_requested_state(d->hosts)};
    json_t *out = image_status_read(d->fleet->rollouts, rule, "", &s) == ERR_OK
                      ? json_summary(rule, &s, (struct release_terms){0},
                                     &(enum rollout_outcome){0})
                      : NULL;

    out = json_merge(out, json_attendance(d->fleet->rollouts, rule, &s));
    rollout_status_clear(&s);
    return out;
}

void rule_etag(const struct rollout_rule *rule, char out[static ETAG_MAX])
{
    char text[sizeof rule->where + sizeof rule->nodes + IMAGE_NAME_SIZE + 4];

    snprintf(text, sizeof text, "%d %s %s\n%s",
             rule->is_paused + 2 * rule->is_background, rule->preload.version,
             rule->where, rule->nodes);
    etag_of_bytes(text, strlen(text), out);
}

/* ---- the majority ---------------------------------------------------------*/

/* It outlives its view, because a read cannot be cancelled. */
struct confirmation {
    struct rollout_view *view; /* NULL: closed */
};

static void on_confirmed(enum err e, const struct consensus_result *r,
                         struct slice entries, void *arg)
{
    struct rollout_view *v = ((struct confirmation *)arg)->view;

    free(arg);
    if (v == NULL)
        return;
    v->confirmation = NULL;
    v->is_confirmed =
        e == ERR_OK && r->revision <= node_kv_revision(v->daemon->fleet->kv);
}

/* A node that was cut off may have missed a rollback, so it must first catch up with the leader. */
static void confirm_view(struct rollout_view *v)
{
    struct consensus *consensus = node_kv_consensus(v->daemon->fleet->kv);
    struct consensus_info info;

    consensus_get_info(consensus, &info);
    if (info.write == ERR_UNREACHABLE) {
        v->is_confirmed = false;
    } else if (!v->is_confirmed && v->confirmation == NULL &&
               (v->confirmation = malloc(sizeof *v->confirmation)) != NULL) {
        v->confirmation->view = v;
        consensus_read(consensus, &(struct consensus_query){.is_strong = true},
                       slice_of_string(ROLLOUT_KEY_PREFIX), slice_of_string(""),
                       CONFIGS_KEY_MS, on_confirmed, v->confirmation);
    }
}

/* ---- reading --------------------------------------------------------------*/

static enum err read_image(struct rollout_view *v, struct rollout_status *out)
{
    struct rollouts *r = v->daemon->fleet->rollouts;
    enum err e;

    if (rollout_rules_include(r->rules, v->revision)) {
        const struct rollout_rule *now =
            rollout_rules_find(r->rules, v->rule.name, v->rule.channel);

        v->is_removed = now == NULL;
        if (now != NULL)
            v->rule = *now;
    }
    e = image_status_read(r, &v->rule, v->version, out);
    if (v->is_removed)
        snprintf(out->obstacle, sizeof out->obstacle,
                 "The rollout of %s:%s was removed.", v->rule.name,
                 v->rule.channel);
    else if (v->has_hash && config_report_names(&out->hash) &&
             *out->obstacle == '\0' && !hash_equal(&v->hash, &out->hash))
        snprintf(out->obstacle, sizeof out->obstacle,
                 "%s has other content now.", out->title);
    else if (e == ERR_OK)
        image_status_add_progress(r, &v->rule, out);
    if (out->is_preload && v->is_job)
        attendance_note(r, &v->rule);
    if (*v->version == '\0')
        memcpy(v->version, out->version, sizeof v->version);
    return e;
}

static json_t *json_bytes(const struct rollout_status *s)
{
    struct rollout_progress progress = rollout_measure(s);
    struct fetched_bytes sum = {0};

    for (size_t i = 0; i < s->len; i++) {
        sum.total += s->targets[i].progress.fetched.total;
        sum.from_consumers += s->targets[i].progress.fetched.from_consumers;
    }
    return json_pack("{s:o, s:o, s:o, s:o}", "bytes_done",
                     json_u64(progress.bytes_done), "bytes_total",
                     json_u64(progress.bytes_total), "bytes_fetched",
                     json_u64(sum.total), "bytes_from_consumers",
                     json_u64(sum.from_consumers));
}

static enum err read_config(struct rollout_view *v, struct rollout_status *out)
{
    const struct configuration *c =
        configs_find(v->daemon->fleet->configs, v->rule.name);
    const struct follower_list *followers =
        follower_watch_read(v->watch, v->revision);
    enum err e;

    if (c == NULL || c->stored.len == 0)
        return ERR_NOT_FOUND;
    if (followers == NULL)
        return ERR_AGAIN;
    if (v->number == 0 && !v->has_hash) {
        v->hash = c->stored.at[0].hash;
        v->has_hash = true;
    }
    if (v->number == 0)
        v->number = c->stored.last;
    e = config_status_read(v->daemon->fleet->rollouts, followers, c, out);
    config_status_select(c, v->number, v->has_hash ? &v->hash : NULL, out);
    return e;
}

enum err view_read(struct rollout_view *v, struct rollout_reading *out)
{
    struct rollout_status s = {0};
    json_t *targets = json_array();
    enum err e;

    host_reports_refresh(v->daemon->fleet->reports, NULL, NULL);
    confirm_view(v);
    e = is_image(&v->rule) ? read_image(v, &s) : read_config(v, &s);
    s.is_unconfirmed = !v->is_confirmed;
    s.is_unknown = hosts_lacks_requested_state(v->daemon->hosts);
    if (!v->has_tolerance && !is_image(&v->rule))
        v->terms.tolerance = s.release.plan.tolerance;
    out->json = NULL;
    for (size_t i = 0; i < s.len; i++)
        targets = json_push(targets, json_target(&s, &s.targets[i]));
    if (e == ERR_OK)
        out->json = json_merge(
            json_summary(&v->rule, &s, v->terms, &out->outcome),
            json_pack("{s:O, s:o, s:b, s:o}", "targets", targets, "percent",
                      json_u64(rollout_measure(&s).percent), "confirmed",
                      (int)v->is_confirmed, "warnings",
                      json_rollout_warnings(&s, v->rule.nodes)));
    if (is_image(&v->rule)) {
        out->json =
            json_merge(out->json, json_attendance(v->daemon->fleet->rollouts,
                                                  &v->rule, &s));
        out->json = json_merge(out->json, json_bytes(&s));
        rule_etag(&v->rule, out->etag);
    } else {
        revision_etag(s.revision, out->etag);
    }
    json_decref(targets);
    rollout_status_clear(&s);
    return e == ERR_OK && out->json == NULL ? ERR_NOMEM : e;
}

enum err view_open(struct rollout_view *v, struct daemon *d,
                   void (*changed)(void *arg), void *arg)
{
    v->daemon = d;
    return is_image(&v->rule)
               ? ERR_OK
               : follower_watch_new(d->fleet->rollouts, v->rule.name, changed,
                                    arg, &v->watch);
}

void view_close(struct rollout_view *v)
{
    follower_watch_free(v->watch);
    v->watch = NULL;
    if (v->confirmation != NULL)
        v->confirmation->view = NULL;
    v->confirmation = NULL;
}

/* ---- http -----------------------------------------------------------------*/

/* `text` may be NULL. False: replied. */
static bool read_name(struct call *c, const char *pointer, const char *text,
                      char out[static IMAGE_NAME_SIZE])
{
    if (text != NULL && !image_name_is_valid(text)) {
        reply_invalid(c, pointer, IMAGE_NAME_RULE);
        return false;
    }
    snprintf(out, IMAGE_NAME_SIZE, "%s", text != NULL ? text : "");
    return true;
}

bool read_tolerance(struct call *c, struct host_count *out)
{
    const char *text = uri_param(&c->uri, "tolerate");

    if (text == NULL || host_count_parse(text, out))
        return true;
    return refuse_param(c, "tolerate",
                        "the value must be a number of hosts up to 1000, or a "
                        "percentage, as in 2 or 10%%");
}

bool view_read_request(struct call *c, struct rollout_view *out)
{
    const char *hash = uri_param(&c->uri, "hash");

    /* A job names its version, or waits in the request that starts the preload. */
    out->is_job = strcmp(c->route->method, "GET") == 0
                      ? uri_param(&c->uri, "version") != NULL && hash == NULL
                      : uri_param(&c->uri, "wait") != NULL;
    out->has_hash = hash != NULL;
    out->has_tolerance = uri_param(&c->uri, "tolerate") != NULL;
    if (hash != NULL && hash_parse(hash, &out->hash) != ERR_OK)
        return refuse_param(c, "hash", "the value must be a hash");
    return read_name(c, "?name", c->args[0], out->rule.name) &&
           read_name(c, "?channel", c->args[1], out->rule.channel) &&
           read_name(c, "?version", uri_param(&c->uri, "version"),
                     out->version) &&
           read_line_number(c, "revision", &out->number) &&
           read_flag(c, "allow_offline", &out->terms.allows_offline) &&
           read_tolerance(c, &out->terms.tolerance);
}

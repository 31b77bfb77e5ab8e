#include "server/api/rollouts/view.h"

#include <stdio.h>
#include <string.h>

#include "images/labels.h"
#include "server/daemon.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/rollout/config_status.h"
#include "server/rollout/image_status.h"
#include "server/rollout/rules.h"

static bool is_image(const struct rollout_rule *rule)
{
    return *rule->channel != '\0';
}

/* ---- JSON -----------------------------------------------------------------*/

static json_t *json_count(uint64_t n)
{
    return n != 0 ? json_u64(n) : json_null();
}

static json_t *json_target(const struct rollout_status *s,
                           const struct rollout_target *t)
{
    const struct progress_report *p = &t->progress;
    uint64_t done = t->state == TARGET_DONE ? s->bytes
                    : t->has_progress       ? p->done
                                            : 0;

    return json_pack(
        "{s:o, s:o, s:b, s:b, s:s, s:o, s:s?, s:o, s:o, s:o}", "node",
        json_node_id(&t->node), "name", json_text(t->name), "online",
        (int)t->is_online, "consumer", (int)t->is_consumer, "state",
        target_state_name(t->state), "reason", json_text(t->reason), "path",
        t->path, "stage", json_count(t->stage), "bytes_done",
        t->path == NULL ? json_u64(done < s->bytes ? done : s->bytes)
                        : json_null(),
        "sources",
        json_list(p->sources, t->has_progress ? p->sources_len : 0,
                  json_node_id));
}

static json_t *json_summary(const struct rollout_rule *rule,
                            const struct rollout_status *s, bool allows_offline,
                            enum rollout_outcome *outcome)
{
    static const char *const outcomes[] = {[OUTCOME_OPEN] = "open",
                                           [OUTCOME_SUCCESS] = "success",
                                           [OUTCOME_IMPOSSIBLE] = "impossible"};
    char summary[ROLLOUT_MESSAGE_SIZE], message[ROLLOUT_MESSAGE_SIZE];
    json_t *counts = json_pack("{s:o}", "total", json_u64(s->len)), *out;

    rollout_summarize(s, summary);
    *outcome = rollout_judge(s, allows_offline, message);
    for (enum target_state state = 0; state < TARGET_STATES; state++)
        counts = json_put(counts, target_state_name(state),
                          json_u64(s->counts[state]));
    out = json_pack(
        "{s:s, s:s, s:s, s:b, s:b, s:s, s:s, s:s, s:o, s:o}", "kind",
        is_image(rule) ? "image" : "config", "name", rule->name, "state",
        rollout_state_name(rollout_status_state(s)), "paused",
        (int)s->is_paused, "stuck", (int)rollout_is_stuck(s), "outcome",
        outcomes[*outcome], "summary", summary, "message", message, "counts",
        counts, "remaining_s", json_count(s->remaining_s));
    return json_merge(
        out,
        is_image(rule)
            ? json_pack("{s:s, s:o, s:o, s:b, s:o}", "channel", rule->channel,
                        "where", labels_to_json(rule->where), "version",
                        json_text(s->version), "preloading", (int)s->is_preload,
                        "size", json_u64(s->bytes))
            : json_pack("{s:o, s:b, s:o, s:o, s:o}", "revision",
                        json_u64(s->revision), "staged", (int)s->is_staged,
                        "stage", json_count(s->stage), "stages",
                        json_count(s->stages), "ignored",
                        json_u64(s->ignored)));
}

json_t *json_rollout_rule(struct daemon *d, const struct rollout_rule *rule)
{
    struct rollout_status s = {0};
    json_t *out =
        image_status_read(d->rollouts, rule, "", &s) == ERR_OK
            ? json_summary(rule, &s, false, &(enum rollout_outcome){0})
            : NULL;

    rollout_status_clear(&s);
    return out;
}

void rule_etag(const struct rollout_rule *rule, char out[static ETAG_MAX])
{
    char text[sizeof rule->where + IMAGE_NAME_SIZE + 4];

    snprintf(text, sizeof text, "%d %s %s", rule->is_paused,
             rule->preload.version, rule->where);
    etag_of_bytes(text, strlen(text), out);
}

/* ---- reading --------------------------------------------------------------*/

static enum err read_image(struct rollout_view *v, struct rollout_status *out)
{
    struct rollouts *r = v->daemon->rollouts;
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
    else if (e == ERR_OK)
        image_status_add_progress(r, &v->rule, out);
    if (*v->version == '\0')
        memcpy(v->version, out->version, sizeof v->version);
    return e;
}

static enum err read_config(struct rollout_view *v, struct rollout_status *out)
{
    const struct configuration *c =
        configs_find(v->daemon->configs, v->rule.name);

    if (c == NULL || c->stored.len == 0)
        return ERR_NOT_FOUND;
    if (!follower_watch_includes(v->watch, v->revision))
        return ERR_AGAIN;
    if (v->number == 0)
        v->number = c->stored.last;
    return config_status_read(v->watch, c, v->number, out);
}

enum err view_read(struct rollout_view *v, struct rollout_reading *out)
{
    struct rollout_status s = {0};
    enum err e = is_image(&v->rule) ? read_image(v, &s) : read_config(v, &s);
    json_t *targets = json_array();

    out->json = NULL;
    for (size_t i = 0; i < s.len; i++)
        targets = json_push(targets, json_target(&s, &s.targets[i]));
    if (e == ERR_OK)
        out->json = json_put(
            json_summary(&v->rule, &s, v->allows_offline, &out->outcome),
            "targets", json_incref(targets));
    if (is_image(&v->rule))
        rule_etag(&v->rule, out->etag);
    else
        revision_etag(s.revision, out->etag);
    json_decref(targets);
    rollout_status_clear(&s);
    return e == ERR_OK && out->json == NULL ? ERR_NOMEM : e;
}

enum err view_open(struct rollout_view *v, struct daemon *d,
                   void (*changed)(void *arg), void *arg)
{
    v->daemon = d;
    return is_image(&v->rule) ? ERR_OK
                              : follower_watch_new(d->rollouts, v->rule.name,
                                                   changed, arg, &v->watch);
}

void view_close(struct rollout_view *v)
{
    follower_watch_free(v->watch);
    v->watch = NULL;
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

bool view_read_request(struct call *c, struct rollout_view *out)
{
    return read_name(c, "?name", c->args[0], out->rule.name) &&
           read_name(c, "?channel", c->args[1], out->rule.channel) &&
           read_name(c, "?version", uri_param(&c->uri, "version"),
                     out->version) &&
           read_line_number(c, "revision", &out->number) &&
           read_flag(c, "allow_offline", &out->allows_offline);
}

#include "server/rollout/config_status.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "server/kv/follow.h"
#include "server/kv/kv.h"
#include "server/node/node.h"
#include "server/published/replicas.h"

/* Followers that were waiting for the first revision have reported by then. */
#define EARLY_MS 5000
/* A stage takes about this much longer than its followers must stay healthy. */
#define STAGE_OVERHEAD_MS 2000

struct watched_report {
    struct node_id node;
    struct config_report report;
};

struct watched_reports {
    struct watched_report *at; /* in the order of their keys */
    size_t len, cap;
    uint64_t
        revision; /* of the keys when the read began; 0: it is incomplete */
};

struct follower_watch {
    struct rollouts *rollouts;
    char prefix[CONFIG_KEY_SIZE];
    struct kv_follow *keys;
    struct watched_reports current;
    struct watched_reports next; /* replaces `current` after a complete read */
    bool is_reading;
    void (*changed)(void *arg);
    void *arg;
};

/* ---- the watch ------------------------------------------------------------*/

static void begin_reports(void *arg)
{
    struct follower_watch *w = arg;

    w->is_reading = true;
    w->next.len = 0;
    w->next.revision = node_kv_revision(w->rollouts->cfg.kv) + 1;
}

static void take_report(const struct kv_entry *e, void *arg)
{
    struct watched_reports *l = &((struct follower_watch *)arg)->next;
    struct config_key key;

    if (ARRAY_GROW(l->at, l->len, l->cap) != ERR_OK)
        l->revision = 0;
    else if (config_key_parse(e->key, &key) == ERR_OK &&
             config_report_parse(e->value, &l->at[l->len].report) == ERR_OK)
        l->at[l->len++].node = key.node;
}

static void end_reports(void *arg)
{
    struct follower_watch *w = arg;

    free(w->current.at);
    w->current = w->next;
    w->next = (struct watched_reports){0};
    w->is_reading = false;
    w->changed(w->arg);
}

enum err follower_watch_new(struct rollouts *r, const char *name,
                            void (*changed)(void *arg), void *arg,
                            struct follower_watch **out)
{
    struct follower_watch *w = malloc(sizeof *w);
    enum err e;

    if (w == NULL)
        return ERR_NOMEM;
    *w = (struct follower_watch){.rollouts = r, .changed = changed, .arg = arg};
    config_report_key(name, NULL, NULL, w->prefix);
    e = kv_follow_new(&(struct kv_follow_config){.kv = r->cfg.kv,
                                                 .prefix = w->prefix,
                                                 .begin = begin_reports,
                                                 .take = take_report,
                                                 .end = end_reports,
                                                 .arg = w},
                      &w->keys);
    if (e == ERR_OK)
        *out = w;
    else
        free(w);
    return e;
}

void follower_watch_free(struct follower_watch *w)
{
    if (w == NULL)
        return;
    kv_follow_free(w->keys);
    free(w->current.at);
    free(w->next.at);
    free(w);
}

bool follower_watch_includes(struct follower_watch *w, uint64_t revision)
{
    /* While no read runs, no report has changed since the last one. */
    if (w->current.revision != 0 && !w->is_reading)
        w->current.revision = node_kv_revision(w->rollouts->cfg.kv) + 1;
    return w->current.revision > revision;
}

/* ---- stages ---------------------------------------------------------------*/

/* The followers that can take part in the stages of a record. */
struct stage_followers {
    struct stages_follower *at;
    struct buf *labels; /* parallel to `at` */
    size_t len, others;
};

static void clear_followers(struct stage_followers *l)
{
    for (size_t i = 0; i < l->len; i++)
        buf_clear(&l->labels[i]);
    free(l->at);
    free(l->labels);
}

static struct config_goal goal_of(const struct configuration *c,
                                  const struct config_record *record)
{
    return (struct config_goal){record->last, record->attempt,
                                record->at[0].signature.counter, c->epoch};
}

/* The caller always clears `out`. ERR_NOMEM */
static enum err list_followers(const struct follower_watch *w,
                               const struct configuration *c,
                               const struct config_record *record,
                               struct stage_followers *out)
{
    struct node *n = w->rollouts->cfg.node;
    uint64_t current = record->at[record->current].number;
    enum err e;

    out->at = calloc(w->current.len + 1, sizeof *out->at);
    out->labels = calloc(w->current.len + 1, sizeof *out->labels);
    e = out->at != NULL && out->labels != NULL ? ERR_OK : ERR_NOMEM;
    for (size_t i = 0; e == ERR_OK && i < w->current.len; i++) {
        const struct node_id *node = &w->current.at[i].node;
        const struct config_report *r = &w->current.at[i].report;
        enum config_follower_state state =
            config_report_state(r, goal_of(c, record));
        struct buf *labels = &out->labels[out->len];

        if (!node_is_member(n, node))
            continue;
        if (r->is_once || !r->knows_stages) {
            out->others++;
            continue;
        }
        buf_init(labels, SIZE_MAX);
        e = rollouts_node_labels(w->rollouts, node, labels);
        out->at[out->len++] = (struct stages_follower){
            .node = *node,
            .name = rollouts_node_name(w->rollouts, node),
            .labels = (const char *)labels->ptr,
            .is_online = config_node_is_online(n, node),
            .has_applied = state == CONFIG_FOLLOWER_APPLIED,
            .has_failed = state == CONFIG_FOLLOWER_FAILED,
            .is_affected = r->applied > current || r->failed > current,
            .error = r->error};
    }
    return e;
}

enum err config_status_step(const struct follower_watch *w,
                            const struct configuration *c,
                            struct config_record *record, uint64_t elapsed_ms)
{
    struct stage_followers l = {0};
    enum err e = list_followers(w, c, record, &l);

    if (e == ERR_OK &&
        stages_step(&record->stages, l.at, l.len, l.others, elapsed_ms))
        config_record_end_stages(record);
    clear_followers(&l);
    return e;
}

static enum err describe_stages(const struct follower_watch *w,
                                const struct configuration *c,
                                struct rollout_status *out)
{
    const struct stages *s = &c->stored.stages;
    struct stage_followers l = {0};
    enum err e = list_followers(w, c, &c->stored, &l);

    out->is_staged = true;
    out->is_paused = s->state == STAGES_PAUSED;
    out->is_halted = s->state == STAGES_HALTED;
    out->stage = s->stage;
    if (e == ERR_OK)
        out->stages = stages_count(s, l.at, l.len);
    if (s->state == STAGES_RUNNING)
        out->remaining_s = (out->stages - s->stage + (s->stage > 0)) *
                           (s->settle_ms + STAGE_OVERHEAD_MS) / 1000;
    if (out->is_halted)
        snprintf(out->obstacle, sizeof out->obstacle,
                 "The rollout of revision %" PRIu64 " has halted. %s",
                 out->revision, s->cause);
    clear_followers(&l);
    return e;
}

/* ---- the status -----------------------------------------------------------*/

static const char *explain_pending(const struct rollout_status *s,
                                   const struct rollout_target *t,
                                   const struct config_report *r)
{
    if (s->is_staged && !r->knows_stages)
        return "it has an older version of Firn, and gets the revision after "
               "the last stage";
    if (s->is_staged && t->stage == 0)
        return "its stage has not started";
    if (r->failed == 0 && *r->error != '\0')
        return r->error;
    return s->is_staged ? "it is applying the revision or checking its health"
                        : "it has not applied the revision; is `firn follow` "
                          "running?";
}

static struct rollout_target make_target(const struct follower_watch *w,
                                         const struct configuration *c,
                                         const struct rollout_status *s,
                                         const struct watched_report *at)
{
    struct node *n = w->rollouts->cfg.node;
    enum config_follower_state state =
        config_report_state(&at->report, goal_of(c, &c->stored));
    struct rollout_target t = {
        .node = at->node,
        .name = rollouts_node_name(w->rollouts, &at->node),
        .is_online = config_node_is_online(n, &at->node),
        .is_consumer = node_is_consumer(n, &at->node),
        .path = at->report.path,
        .stage = stages_find(&c->stored.stages, &at->node),
        .reason = ""};

    if (state == CONFIG_FOLLOWER_FAILED) {
        t.state = TARGET_FAILED;
        t.reason = at->report.error;
    } else if (state == CONFIG_FOLLOWER_PENDING) {
        t.state = t.is_online ? TARGET_PENDING : TARGET_OFFLINE;
        t.reason =
            t.is_online ? explain_pending(s, &t, &at->report) : "it is offline";
    }
    return t;
}

enum err config_status_read(const struct follower_watch *w,
                            const struct configuration *c, uint64_t revision,
                            struct rollout_status *out)
{
    const struct config_revision *newest = &c->stored.at[0];
    uint64_t now = clock_wall_ms();
    enum err e = ERR_OK;

    out->revision = newest->number;
    snprintf(out->title, sizeof out->title, "revision %" PRIu64 " of %s",
             newest->number, c->name);
    out->is_early = c->stored.len == 1 && now >= newest->published_ms &&
                    now < newest->published_ms + EARLY_MS;
    if (c->stored.current > 0)
        e = describe_stages(w, c, out);
    for (size_t i = 0; e == ERR_OK && i < w->current.len; i++) {
        const struct watched_report *at = &w->current.at[i];
        struct rollout_target t = make_target(w, c, out, at);

        if (!node_is_member(w->rollouts->cfg.node, &at->node))
            continue;
        if (at->report.is_once)
            out->ignored++;
        else
            e = rollout_status_add(out, &t);
    }
    if (revision != 0 && revision != newest->number)
        snprintf(out->obstacle, sizeof out->obstacle,
                 "The newest revision of %s is %" PRIu64 ", not %" PRIu64 ".",
                 c->name, newest->number, revision);
    else if (out->len == 0 && !out->is_early && !out->is_staged)
        snprintf(out->obstacle, sizeof out->obstacle,
                 "The rollout has no targets, because no `firn follow %s` runs "
                 "continuously.",
                 c->name);
    return e;
}

#include "server/fleet/rollout/stage_driver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "images/catalogue.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/kv/edit.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/rollout/config_status.h"
#include "server/fleet/rollout/image_status.h"
#include "server/fleet/rollout/rules.h"
#include "server/node/node.h"

/* The release of one configuration or channel. */
struct stage_run {
    struct list node;
    struct stage_driver *driver;
    char name[IMAGE_NAME_SIZE];
    char channel[IMAGE_NAME_SIZE]; /* "" for a configuration */
    struct follower_watch *watch;  /* of a configuration, as is the next */
    struct config_change change;
    struct kv_edit edit; /* of a rule */
    bool is_changing;
    uint64_t
        stamp; /* identifies the value of the key that `timer` belongs to */
    struct release_timer timer;
    uint64_t retry_ms;
    uint64_t idle_until_ms; /* or until a report changes */
};

struct stage_driver {
    struct rollouts *rollouts;
    struct list runs; /* struct stage_run */
    struct defer pass;
    bool is_closed;
};

#define RETRY_MS 1000
#define IDLE_MS 5000 /* between the steps of a release that is not running */

static uint64_t now_ms(const struct stage_driver *k)
{
    return loop_now_ms(k->rollouts->cfg.node->loop);
}

/* ---- one step -------------------------------------------------------------*/

/* A joining host may become a target, but delays the release no longer than a slow target would. */
static bool awaits_labels(const struct stage_run *run,
                          const struct rollout_status *s)
{
    return s->joining != NULL &&
           now_ms(run->driver) <
               run->timer.since_ms + s->release.plan.timeout_ms;
}

/* Clears `s`, which was read with the result `e`. ERR_AGAIN: the release stays as it is. */
static enum err step_release(struct stage_run *run, enum err e,
                             struct rollout_status *s, uint64_t stamp,
                             struct release *release)
{
    if (run->stamp != stamp || s->is_paused) {
        run->stamp = stamp;
        run->timer = (struct release_timer){0};
    }
    if (s->joining != NULL && run->timer.since_ms == 0)
        run->timer.since_ms = now_ms(run->driver);
    /* The status has no release if a rule asks for other content by now. */
    if (e == ERR_OK && (s->release.id == 0 || awaits_labels(run, s) ||
                        !release_step(release, &run->timer, s->targets, s->len,
                                      s->ignored, now_ms(run->driver))))
        e = ERR_AGAIN;
    run->idle_until_ms =
        s->release.state != RELEASE_RUNNING ? now_ms(run->driver) + IDLE_MS : 0;
    rollout_status_clear(s);
    return e;
}

/* The step is tried on the local copy first, so that waiting causes no request to the leader. */
static bool is_due(const struct stage_run *run, uint64_t stamp)
{
    uint64_t now = now_ms(run->driver);

    return !run->is_changing && now >= run->retry_ms &&
           (run->stamp != stamp || now >= run->idle_until_ms);
}

static void end_step(struct stage_run *run, enum err e)
{
    run->is_changing = false;
    if (e != ERR_OK && !run->driver->is_closed)
        run->retry_ms = now_ms(run->driver) + RETRY_MS;
}

static bool needs_driver(const struct release *r)
{
    return r->is_staged
               ? r->state != RELEASE_HALTED
               : r->state != RELEASE_NONE && r->state != RELEASE_COMPLETED;
}

/* ---- configurations -------------------------------------------------------*/

static enum err step_record(struct config_change *x,
                            struct config_record *record)
{
    struct stage_run *run = LIST_ENTRY(x, struct stage_run, change);
    struct rollouts *r = run->driver->rollouts;
    const struct configuration *c = configs_find(r->cfg.configs, x->name);
    const struct follower_list *followers;
    struct rollout_status s = {0};

    if (run->driver->is_closed || record->len == 0 ||
        (followers = follower_watch_read(run->watch, c->key_revision)) == NULL)
        return ERR_AGAIN;
    return step_release(run, config_status_read(r, followers, c, &s), &s,
                        c->key_revision, &record->release);
}

static void on_record_stepped(struct config_change *x, enum err e)
{
    end_step(LIST_ENTRY(x, struct stage_run, change), e);
}

/* Returns whether the release still needs its run. */
static bool advance_config(struct stage_run *run)
{
    struct configs *configs = run->driver->rollouts->cfg.configs;
    const struct configuration *c = configs_find(configs, run->name);

    if (!needs_driver(&c->stored.release))
        return false;
    if (!is_due(run, c->key_revision))
        return true;
    run->change.edit = step_record;
    run->change.done = on_record_stepped;
    memcpy(run->change.name, c->name, sizeof c->name);
    run->change.record = c->stored;
    run->is_changing = step_record(&run->change, &run->change.record) == ERR_OK;
    if (run->is_changing)
        configs_change(configs, &run->change);
    return true;
}

/* ---- images ---------------------------------------------------------------*/

static enum err step_rule(struct stage_run *run, struct rollout_rule *rule)
{
    struct rollout_status s = {0};

    return step_release(run,
                        image_status_read(run->driver->rollouts, rule, "", &s),
                        &s, rule->digest, &rule->release);
}

static enum err edit_rule(struct kv_edit *x, struct slice old, struct buf *out)
{
    struct stage_run *run = LIST_ENTRY(x, struct stage_run, edit);
    const struct kv_entry entry = {.key = slice_of_string(x->key),
                                   .value = old};
    struct rollout_rule rule;
    enum err e =
        run->driver->is_closed ? ERR_CLOSED : rollout_rule_parse(&entry, &rule);

    if (e == ERR_OK)
        e = step_rule(run, &rule);
    return e == ERR_OK ? rollout_rule_format(&rule, out) : e;
}

static void on_rule_stepped(struct kv_edit *x, enum err e)
{
    end_step(LIST_ENTRY(x, struct stage_run, edit), e);
}

/* As advance_config(). */
static bool advance_image(struct stage_run *run)
{
    const struct rollouts *r = run->driver->rollouts;
    const struct rollout_rule *rule =
        rollout_rules_find(r->rules, run->name, run->channel);
    struct rollout_rule trial;

    if (rule == NULL || !needs_driver(&rule->release))
        return false;
    if (!is_due(run, rule->digest))
        return true;
    run->edit = (struct kv_edit){.edit = edit_rule, .done = on_rule_stepped};
    rollout_rule_key(run->name, run->channel, run->edit.key);
    trial = *rule;
    run->is_changing = step_rule(run, &trial) == ERR_OK;
    if (run->is_changing)
        kv_edit_start(&run->edit, node_kv_consensus(r->cfg.kv));
    return true;
}

/* ---- a pass ---------------------------------------------------------------*/

static void on_reports(void *arg)
{
    struct stage_run *run = arg;

    run->idle_until_ms = 0;
    stage_driver_reconcile(run->driver);
}

static void free_run(struct stage_run *run)
{
    list_remove(&run->node);
    follower_watch_free(run->watch);
    free(run);
}

/* If memory runs out, the next pass tries again. */
static void ensure_run(struct stage_driver *k, const char *name,
                       const char *channel)
{
    struct stage_run *run;

    LIST_FOREACH (it, tmp, &k->runs) {
        run = LIST_ENTRY(it, struct stage_run, node);
        if (strcmp(run->name, name) == 0 && strcmp(run->channel, channel) == 0)
            return;
    }
    run = calloc(1, sizeof *run);
    if (run == NULL)
        return;
    run->driver = k;
    snprintf(run->name, sizeof run->name, "%s", name);
    snprintf(run->channel, sizeof run->channel, "%s", channel);
    list_push_back(&k->runs, &run->node);
    if (*channel == '\0' && follower_watch_new(k->rollouts, name, on_reports,
                                               run, &run->watch) != ERR_OK)
        free_run(run);
}

static void start_runs(struct stage_driver *k)
{
    const struct rollout_rule *rule;
    const struct configuration *c;

    for (size_t it = 0;
         (c = configs_next(k->rollouts->cfg.configs, &it)) != NULL;)
        if (needs_driver(&c->stored.release))
            ensure_run(k, c->name, "");
    for (size_t it = 0;
         (rule = rollout_rules_next(k->rollouts->rules, &it)) != NULL;)
        if (needs_driver(&rule->release))
            ensure_run(k, rule->name, rule->channel);
}

static void run_pass(struct defer *defer)
{
    struct stage_driver *k = LIST_ENTRY(defer, struct stage_driver, pass);
    bool drives = node_kv_is_leader(k->rollouts->cfg.kv);

    if (drives)
        start_runs(k);
    LIST_FOREACH (it, tmp, &k->runs) {
        struct stage_run *run = LIST_ENTRY(it, struct stage_run, node);
        bool is_needed =
            drives &&
            (*run->channel != '\0' ? advance_image(run) : advance_config(run));

        if (!is_needed && !run->is_changing)
            free_run(run);
    }
}

void stage_driver_reconcile(struct stage_driver *k)
{
    if (!k->is_closed)
        loop_defer(k->rollouts->cfg.node->loop, &k->pass);
}

enum err stage_driver_new(struct rollouts *r, struct stage_driver **out)
{
    struct stage_driver *k = malloc(sizeof *k);

    if (k == NULL)
        return ERR_NOMEM;
    *k = (struct stage_driver){.rollouts = r, .pass.fn = run_pass};
    list_init(&k->runs);
    *out = k;
    return ERR_OK;
}

void stage_driver_close(struct stage_driver *k)
{
    if (k == NULL)
        return;
    k->is_closed = true;
    loop_defer_cancel(&k->pass);
    LIST_FOREACH (it, tmp, &k->runs) {
        struct stage_run *run = LIST_ENTRY(it, struct stage_run, node);

        follower_watch_free(run->watch);
        run->watch = NULL;
    }
}

void stage_driver_free(struct stage_driver *k)
{
    if (k == NULL)
        return;
    LIST_FOREACH (it, tmp, &k->runs)
        free_run(LIST_ENTRY(it, struct stage_run, node));
    free(k);
}

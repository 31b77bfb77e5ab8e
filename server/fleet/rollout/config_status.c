#include "server/fleet/rollout/config_status.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/loop.h"
#include "server/fleet/kv/follow.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/release/reports.h"
#include "server/fleet/rollout/identities.h"
#include "server/node/node.h"

/* Followers that were waiting for the first revision have reported by then. */
#define EARLY_MS 5000
/* A stage takes about this much longer than its followers must stay healthy. */
#define STAGE_OVERHEAD_MS 2000
/* Reports are collected for this long, and a millisecond more for each follower. */
#define BATCH_MS 10

struct watched_keys {
    struct follower_list list;
    uint64_t revision;   /* when the read began, plus 1; 0: it is incomplete */
    uint64_t updated_ms; /* when the host reports were last applied to `list` */
};

struct follower_watch {
    struct rollouts *rollouts;
    char name[IMAGE_NAME_SIZE], prefix[CONFIG_KEY_SIZE];
    struct kv_follow *keys;
    struct watched_keys current;
    struct watched_keys next; /* replaces `current` after a complete read */
    bool is_reading;
    struct host_report_watcher watcher;
    struct timer *batch; /* collects the reports that arrive together */
    bool is_batching;
    void (*changed)(void *arg);
    void *arg;
};

/* ---- the watch ------------------------------------------------------------*/

static void begin_reports(void *arg)
{
    struct follower_watch *w = arg;

    w->is_reading = true;
    w->next.list.len = 0;
    w->next.revision = node_kv_revision(w->rollouts->cfg.kv) + 1;
}

static void take_report(const struct kv_entry *e, void *arg)
{
    struct follower_watch *w = arg;
    struct follower_list *l = &w->next.list;
    struct config_key key;

    if (ARRAY_GROW(l->at, l->len, l->cap) != ERR_OK)
        w->next.revision = 0;
    else if (config_key_parse(e->key, &key) == ERR_OK &&
             config_report_parse(e->value, &l->at[l->len].report) == ERR_OK)
        l->at[l->len++].node = key.node;
}

static void end_reports(void *arg)
{
    struct follower_watch *w = arg;

    free(w->current.list.at);
    w->current = w->next;
    w->next = (struct watched_keys){0};
    w->is_reading = false;
    w->changed(w->arg);
}

static void end_batch(struct timer *t, void *arg)
{
    struct follower_watch *w = arg;

    w->is_batching = false;
    w->changed(w->arg);
}

static void on_host_report(struct host_report_watcher *watcher,
                           const struct host_report *now, struct slice old)
{
    struct follower_watch *w =
        LIST_ENTRY(watcher, struct follower_watch, watcher);

    if (w->is_batching || strncmp(now->key, w->prefix, strlen(w->prefix)) != 0)
        return;
    w->is_batching = true;
    timer_start(w->batch, BATCH_MS + w->current.list.len);
}

enum err follower_watch_new(struct rollouts *r, const char *name,
                            void (*changed)(void *arg), void *arg,
                            struct follower_watch **out)
{
    struct follower_watch *w = malloc(sizeof *w);
    enum err e;

    if (w == NULL)
        return ERR_NOMEM;
    *w = (struct follower_watch){.rollouts = r,
                                 .watcher.fn = on_host_report,
                                 .changed = changed,
                                 .arg = arg};
    snprintf(w->name, sizeof w->name, "%s", name);
    config_report_key(name, NULL, NULL, w->prefix);
    host_reports_watch(r->cfg.reports, &w->watcher);
    e = timer_new(r->cfg.node->loop, end_batch, w, &w->batch);
    if (e == ERR_OK)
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
        follower_watch_free(w);
    return e;
}

void follower_watch_free(struct follower_watch *w)
{
    if (w == NULL)
        return;
    host_reports_unwatch(&w->watcher);
    timer_free(w->batch);
    kv_follow_free(w->keys);
    free(w->current.list.at);
    free(w->next.list.at);
    free(w);
}

/* Parsing all reports for each batch would cost a quadratic amount of time. */
static bool is_up_to_date(const struct follower_watch *w,
                          const struct listed_follower *f)
{
    char key[CONFIG_KEY_SIZE];
    const struct host_report *found;

    config_report_key(w->name, &f->node, f->report.path, key);
    found = host_reports_find(w->rollouts->cfg.reports, &f->node, key);
    return found == NULL ||
           (found->made_ms != 0 && found->made_ms == f->report.seen_ms &&
            found->made_ms < w->current.updated_ms);
}

const struct follower_list *follower_watch_read(struct follower_watch *w,
                                                uint64_t revision)
{
    struct follower_list *l = &w->current.list;

    /* While no read runs, no key has changed since the last one. */
    if (w->current.revision != 0 && !w->is_reading)
        w->current.revision = node_kv_revision(w->rollouts->cfg.kv) + 1;
    if (w->current.revision <= revision)
        return NULL;
    for (size_t i = 0; i < l->len; i++)
        if (!is_up_to_date(w, &l->at[i]))
            (void)config_followers_update(w->rollouts->cfg.followers, w->name,
                                          &l->at[i].node, &l->at[i].report);
    w->current.updated_ms = loop_now_ms(w->rollouts->cfg.node->loop);
    return l;
}

/* ---- the status -----------------------------------------------------------*/

static enum err add_follower(struct rollouts *r, const struct configuration *c,
                             const struct cluster_member *m,
                             const struct config_report *report,
                             struct rollout_status *out)
{
    struct host h = hosts_get(r->cfg.hosts, &m->id);
    struct rollout_target t = rollouts_make_target(r, &h);
    struct buf labels;
    enum err e;

    out->ignored += report->is_once;
    if (report->is_once ||
        !config_report_target(report, &c->stored, c->epoch, &t))
        return ERR_OK;
    /* Such a node may not even learn of the revision. */
    if (t.state == TARGET_PENDING && !t.is_stalled && !t.is_on_trial &&
        h.cannot_write) {
        t.is_stalled = true;
        t.reason = "its disk is full";
    }
    buf_init(&labels, SIZE_MAX);
    e = host_labels(&h, &labels);
    t.labels = (const char *)labels.ptr;
    if (e == ERR_OK)
        e = identities_add_target(r, out, &t);
    buf_clear(&labels);
    return e;
}

static void describe_stages(struct rollout_status *s)
{
    const struct release *r = &s->release;

    s->is_paused = r->state == RELEASE_PAUSED;
    s->is_halted = r->state == RELEASE_HALTED;
    s->stages = release_forecast(r, s->targets, s->len);
    if (r->state == RELEASE_RUNNING)
        s->remaining_s = (s->stages - r->stage + (r->stage > 0)) *
                         (r->plan.settle_ms + STAGE_OVERHEAD_MS) / 1000;
    if (s->is_halted)
        snprintf(s->obstacle, sizeof s->obstacle,
                 "The rollout of revision %" PRIu64 " has halted. %s",
                 s->revision, r->cause);
}

enum err config_status_read(struct rollouts *r, const struct follower_list *l,
                            const struct configuration *c,
                            struct rollout_status *out)
{
    const struct config_revision *newest = &c->stored.at[0];
    const struct node *n = r->cfg.node;
    uint64_t now = clock_wall_ms();
    enum err e = ERR_OK;

    out->revision = newest->number;
    out->is_rollback = newest->rollback_of != 0;
    out->rollback_to = config_record_previous(&c->record);
    out->hash = newest->hash;
    out->bytes = newest->bytes;
    out->release = c->stored.release;
    snprintf(out->title, sizeof out->title, "revision %" PRIu64 " of %s",
             newest->number, c->name);
    out->is_early = c->stored.len == 1 && now >= newest->published_ms &&
                    now < newest->published_ms + EARLY_MS;
    for (size_t i = 0; e == ERR_OK && n->cluster.now != NULL && i < l->len;
         i++) {
        const struct cluster_member *m =
            members_get(n->cluster.now->members, &l->at[i].node);

        if (m != NULL)
            e = add_follower(r, c, m, &l->at[i].report, out);
    }
    if (out->release.is_staged)
        describe_stages(out);
    else if (out->len == 0 && !out->is_early)
        snprintf(out->obstacle, sizeof out->obstacle,
                 "The rollout has no targets, because no `firn follow %s` runs "
                 "continuously.",
                 c->name);
    return e;
}

void config_status_select(const struct configuration *c, uint64_t revision,
                          const struct hash *hash, struct rollout_status *s)
{
    const struct config_revision *own =
        config_record_find(&c->stored, revision);

    if (own != NULL && hash != NULL && !hash_equal(&own->hash, hash)) {
        snprintf(s->obstacle, sizeof s->obstacle,
                 "Revision %" PRIu64
                 " of %s was undone, and other content has its number now.",
                 revision, c->name);
    } else if (revision != s->revision) {
        if (own != NULL && hash != NULL && own->applied > 0 &&
            !config_record_is_undone(&c->stored, revision))
            s->earlier = own->outcome;
        snprintf(s->obstacle, sizeof s->obstacle,
                 "%sThe newest revision of %s is %" PRIu64 ", not %" PRIu64 ".",
                 s->earlier == RELEASE_COMPLETED ? "The rollout has completed. "
                 : config_record_is_undone(&c->stored, revision)
                     ? "The revision was rolled back. "
                     : "",
                 c->name, s->revision, revision);
    }
}

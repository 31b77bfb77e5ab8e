#include "server/fleet/configurations/followers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "server/fleet/kv/follow.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/release/reports.h"
#include "server/fleet/release/stages.h"
#include "server/node/node.h"

/* A report that differs only in the output of a command is stored at most this often. That output
 * often contains the time. */
#define OUTPUT_EVERY_MS 3600000
/* See is_new_success(). This time covers the delays of a report, and the difference of two clocks. */
#define RECENT_MS 30000

struct own_report {
    char name[IMAGE_NAME_SIZE];
    struct config_report report;
    uint64_t absent_ms;
    bool is_presumed_stopped;
};

struct own_reports {
    struct own_report *at;
    size_t len, cap;
};

struct config_followers {
    struct config_followers_config cfg;
    struct node_id self;
    char instance[24];
    struct host_report_watcher watcher;
    struct kv_follow *keys; /* NULL once the module is closed */
    struct own_reports current;
    struct own_reports next; /* replaces `current` after a complete read */
};

/* ---- the followers of all nodes ---------------------------------------------*/

/* Returns false if the follower has no host report. */
static bool read_host_report(const struct config_followers *f, const char *name,
                             const struct node_id *node, const char *path,
                             struct config_report *out)
{
    char key[CONFIG_KEY_SIZE];
    const struct host_report *found;

    config_report_key(name, node, path, key);
    found = host_reports_find(f->cfg.reports, node, key);
    if (found == NULL || config_report_parse(found->value, out) != ERR_OK)
        return false;
    out->seen_ms = found->made_ms;
    return strcmp(out->path, path) == 0;
}

bool config_followers_update(const struct config_followers *f, const char *name,
                             const struct node_id *node,
                             struct config_report *r)
{
    struct config_report live;

    if (!config_report_is_live(r) ||
        !read_host_report(f, name, node, r->path, &live))
        return false;
    live.reported_ms =
        config_report_repeats(&live, r)
            ? r->reported_ms
            : clock_wall_ms() -
                  sub_or_zero(loop_now_ms(f->cfg.node->loop), live.seen_ms);
    *r = live;
    return true;
}

/* The leader deletes the reports of a former member only after a while. */
static bool visit_key(struct kv_walk *keys, const struct kv_entry *entry)
{
    struct follower_walk *w = LIST_ENTRY(keys, struct follower_walk, keys);
    struct config_report r;
    struct config_key key;

    if (config_key_parse(entry->key, &key) == ERR_OK &&
        node_is_member(w->owner->cfg.node, &key.node) &&
        config_report_parse(entry->value, &r) == ERR_OK) {
        (void)config_followers_update(w->owner, key.name, &key.node, &r);
        w->visit(&key, &r, w->arg);
    }
    return true;
}

static void end_walk(struct kv_walk *keys, enum err e)
{
    struct follower_walk *w = LIST_ENTRY(keys, struct follower_walk, keys);

    w->done(e, w->arg);
}

/* Without a full member, the keys are the best that a consumer has. */
static void walk_keys(enum err e, void *arg)
{
    struct follower_walk *w = arg;

    if (w->owner->keys != NULL)
        kv_walk_start(&w->keys, node_kv_consensus(w->owner->cfg.kv));
    else
        w->done(ERR_CLOSED, w->arg);
}

void config_followers_walk(const struct config_followers *f, const char *name,
                           struct follower_walk *w)
{
    w->owner = f;
    w->keys.visit = visit_key;
    w->keys.done = end_walk;
    config_report_key(name, NULL, NULL, w->keys.prefix);
    host_reports_refresh(f->cfg.reports, walk_keys, w);
}

/* A report can lack a predecessor because one of the two nodes has just started, which is no news.
 * However, this node also misses the first report of a follower if the second one replaces it
 * between two pushes or pulls. Only the follower's node can distinguish these cases. */
static bool is_new_success(const struct config_report *r, struct slice old)
{
    uint64_t now_ms = clock_wall_ms();
    struct config_report before;

    if (r->is_quiet || r->failed != 0 || r->applied == 0)
        return false;
    if (config_report_parse(old, &before) == ERR_OK)
        return r->applied != before.applied;
    return r->announced_ms + RECENT_MS > now_ms &&
           r->announced_ms < now_ms + RECENT_MS;
}

static void announce_outcome(struct host_report_watcher *w,
                             const struct host_report *now, struct slice old)
{
    struct config_followers *f =
        LIST_ENTRY(w, struct config_followers, watcher);
    struct config_report r;
    struct config_key key;

    if (!slice_equal(now->value, old) &&
        config_key_parse(slice_of_string(now->key), &key) == ERR_OK &&
        config_report_parse(now->value, &r) == ERR_OK &&
        is_new_success(&r, old))
        f->cfg.news(CONFIG_APPLIED, key.name, r.applied, &now->node,
                    f->cfg.arg);
}

/* ---- the followers of this node ---------------------------------------------*/

static bool parse_own_key(const struct config_followers *f, struct slice key,
                          struct config_key *out)
{
    return config_key_parse(key, out) == ERR_OK &&
           node_id_equal(&out->node, &f->self);
}

static bool is_own_key(struct slice key, void *arg)
{
    return parse_own_key(arg, key, &(struct config_key){0});
}

static void begin_reports(void *arg)
{
    ((struct config_followers *)arg)->next.len = 0;
}

static struct own_report *find_own(const struct config_followers *f,
                                   const char *name, const char *path)
{
    for (size_t i = 0; i < f->current.len; i++)
        if (strcmp(f->current.at[i].name, name) == 0 &&
            strcmp(f->current.at[i].report.path, path) == 0)
            return &f->current.at[i];
    return NULL;
}

/* If memory runs out, the follower is not counted. */
static void take_report(const struct kv_entry *e, void *arg)
{
    struct config_followers *f = arg;
    struct own_reports *list = &f->next;
    struct config_key key;

    if (parse_own_key(f, e->key, &key) &&
        ARRAY_GROW(list->at, list->len, list->cap) == ERR_OK &&
        config_report_parse(e->value, &list->at[list->len].report) == ERR_OK)
        memcpy(list->at[list->len++].name, key.name, sizeof key.name);
}

static void end_reports(void *arg)
{
    struct config_followers *f = arg;

    for (size_t i = 0; i < f->next.len; i++) {
        struct own_report *own = &f->next.at[i];
        const struct own_report *old = find_own(f, own->name, own->report.path);

        own->absent_ms = old != NULL ? old->absent_ms : 0;
        own->is_presumed_stopped = old != NULL && old->is_presumed_stopped;
    }
    free(f->current.at);
    f->current = f->next;
    f->next = (struct own_reports){0};
}

bool config_followers_must_store(const struct config_followers *f,
                                 const struct config_report *r,
                                 const struct config_report *old)
{
    if (r->is_once != old->is_once || r->knows_stages != old->knows_stages ||
        r->is_stopped != old->is_stopped ||
        r->is_outdated != old->is_outdated ||
        r->has_presence != old->has_presence ||
        r->is_on_trial != old->is_on_trial ||
        config_report_is_live(r) != config_report_is_live(old))
        return true;
    if (config_report_is_live(r) && r->failed == 0 && old->failed == 0 &&
        node_is_consumer(f->cfg.node, &f->self))
        return false;
    return !config_report_repeats(r, old) ||
           (strcmp(r->error, old->error) != 0 &&
            r->reported_ms - old->reported_ms >= OUTPUT_EVERY_MS);
}

/* Returns whether the follower has a host report now. */
static bool send_report(struct config_followers *f, const char *name,
                        const struct config_report *r)
{
    char key[CONFIG_KEY_SIZE];
    char *value = config_report_is_live(r) ? config_report_format(r) : NULL;
    bool is_sent;

    config_report_key(name, &f->self, r->path, key);
    is_sent =
        value != NULL &&
        host_reports_put(f->cfg.reports, key, slice_of_string(value)) == ERR_OK;
    if (!is_sent)
        (void)!host_reports_put(f->cfg.reports, key, slice_of_string(""));
    free(value);
    return is_sent;
}

/* Decide whether the host report `live` or a write of the key `stored` causes the event. The local
 * copy of the key can lag behind the write for the previous report, so that report counts too. */
static void assign_event(const struct config_followers *f, const char *name,
                         const struct config_report *stored,
                         struct config_report *live)
{
    struct config_report previous;

    if (!read_host_report(f, name, &f->self, live->path, &previous))
        return;
    previous.is_on_trial &= previous.is_stopped;
    live->is_quiet &= config_followers_must_store(f, stored, &previous);
    if (live->applied == previous.applied)
        live->announced_ms = previous.announced_ms;
    else if (!live->is_quiet)
        live->announced_ms = clock_wall_ms();
}

bool config_followers_take(struct config_followers *f, const char *name,
                           struct config_report *r)
{
    struct own_report *own = find_own(f, name, r->path);
    struct config_report live = *r;
    bool may_need_write;

    if (own != NULL) {
        own->absent_ms = 0;
        own->is_presumed_stopped = false;
    }
    r->is_checked = false;
    r->is_on_trial &= r->is_stopped;
    may_need_write =
        own == NULL || config_followers_must_store(f, r, &own->report);
    live.reported_ms = 0;
    live.is_quiet = may_need_write;
    assign_event(f, name, r, &live);
    if (send_report(f, name, &live))
        return may_need_write;
    if (config_report_is_live(r))
        r->health = FOLLOWER_UNREPORTED;
    return true;
}

static void presume_stopped(struct config_followers *f, struct own_report *own,
                            bool is_stopped)
{
    struct config_report r = own->report;

    (void)config_followers_update(f, own->name, &f->self, &r);
    if (!r.has_presence || r.is_stopped == is_stopped)
        return;
    own->is_presumed_stopped = r.is_stopped = is_stopped;
    r.is_checked = false;
    (void)send_report(f, own->name, &r);
}

void config_followers_note_presence(struct config_followers *f,
                                    const char *name, const char *path)
{
    struct own_report *own = find_own(f, name, path);

    if (own == NULL)
        return;
    own->absent_ms = 0;
    if (own->is_presumed_stopped)
        presume_stopped(f, own, false);
}

void config_followers_tick(struct config_followers *f, uint64_t period_ms)
{
    for (size_t i = 0; f->keys != NULL && i < f->current.len; i++) {
        struct own_report *own = &f->current.at[i];

        if (own->report.is_once || own->absent_ms >= RELEASE_SILENCE_MS)
            continue;
        own->absent_ms += period_ms;
        if (own->absent_ms >= RELEASE_SILENCE_MS)
            presume_stopped(f, own, true);
    }
}

const char *config_followers_instance(const struct config_followers *f)
{
    return f->instance;
}

struct config_follower_counts
config_followers_count(const struct config_followers *f)
{
    struct config_follower_counts counts = {0};

    for (size_t i = 0; i < f->current.len; i++) {
        const struct own_report *own = &f->current.at[i];
        const struct configuration *c = configs_find(f->cfg.configs, own->name);
        struct config_report r = own->report;
        enum config_follower_state state;

        if (c == NULL || c->stored.len == 0)
            continue;
        (void)config_followers_update(f, own->name, &f->self, &r);
        state = config_report_state(&r, configuration_goal(c, &f->self));
        if (state == CONFIG_FOLLOWER_APPLIED)
            counts.applied++;
        else if (state == CONFIG_FOLLOWER_FAILED)
            counts.failed++;
        else if (own->report.is_once)
            counts.pending_once++;
        else
            counts.pending++;
    }
    return counts;
}

/* ---- creation and shutdown ------------------------------------------------*/

enum err config_followers_new(const struct config_followers_config *cfg,
                              struct config_followers **out)
{
    struct config_followers *f = malloc(sizeof *f);
    enum err e;

    if (f == NULL)
        return ERR_NOMEM;
    *f = (struct config_followers){
        .cfg = *cfg, .self = cfg->node->key.id, .watcher.fn = announce_outcome};
    snprintf(f->instance, sizeof f->instance, "%" PRIx64, clock_mono_ns());
    e = kv_follow_new(
        &(struct kv_follow_config){.kv = cfg->kv,
                                   .prefix = CONFIG_FOLLOWER_PREFIX,
                                   .is_relevant = is_own_key,
                                   .begin = begin_reports,
                                   .take = take_report,
                                   .end = end_reports,
                                   .arg = f},
        &f->keys);
    if (e != ERR_OK) {
        free(f);
        return e;
    }
    host_reports_watch(cfg->reports, &f->watcher);
    *out = f;
    return ERR_OK;
}

void config_followers_close(struct config_followers *f)
{
    if (f == NULL)
        return;
    host_reports_unwatch(&f->watcher);
    kv_follow_free(f->keys);
    f->keys = NULL;
}

void config_followers_free(struct config_followers *f)
{
    if (f == NULL)
        return;
    free(f->current.at);
    free(f->next.at);
    free(f);
}

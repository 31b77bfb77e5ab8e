/* A pass compares each goal of each rule with what the node is doing about it:
 *
 *     a new goal -> find a base -> hold (fetch, retry, probe) -> tag -> report
 *
 * If a download does not fit, the node releases previous versions, and then the outdated version of
 * the same channel. It reports a lack of space only if that does not help. */
#include "server/rollout/deliveries.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/feature_level.h"
#include "base/log.h"
#include "base/loop.h"
#include "images/copies.h"
#include "images/labels.h"
#include "server/node/level.h"
#include "server/node/node.h"
#include "server/rollout/rules.h"
#include "server/rollout/target_report.h"
#include "store/store.h"
#include "transfers/holds/hold.h"
#include "transfers/transfer.h"

#define TAG "image-rollout:"
#define TAGS_MAX 1000
#define RETRY_FIRST_MS 500
#define RETRY_MAX_MS 15000
#define PROBE_MS 10000
/* A signature can arrive after the key that needs it, and a reported refusal ends a wait. */
#define REFUSAL_MS 3000

enum delivery_slot { SLOT_CURRENT, SLOT_PREVIOUS, SLOT_PRELOAD, SLOTS };
static const char *const slot_names[SLOTS] = {"current", "previous", "preload"};

static const struct hash no_content;

/* The work on one goal. */
struct delivery_work {
    struct channel_delivery *delivery;
    struct hash hash;  /* zero: there is no work */
    uint64_t bytes;    /* allocated */
    struct hold *hold; /* NULL while a base is chosen */
    bool is_busy;      /* a call to the store is running */
    /* COMPLETED once the content has its tag, a failure, or else RUNNING. */
    enum progress_state state;
    uint64_t refused_ms; /* since when the goal is refused; 0: it is not */
};

/* The copies for one channel. */
struct channel_delivery {
    struct list node;
    struct deliveries *owner;
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    struct hash tagged[SLOTS]; /* zero: the slot has no tag */
    struct delivery_work work[GOAL_KINDS];
    bool has_rule; /* in this pass */
};

struct deliveries {
    struct deliveries_config cfg;
    struct list all; /* struct channel_delivery */
    struct defer pass;
    bool has_tags; /* those of earlier runs have been read */
    bool has_read_rules;
    bool is_closing;
    size_t calls; /* running */
};

/* ---- tags -----------------------------------------------------------------*/

static bool parse_tag(const char *tag, char name[static IMAGE_NAME_SIZE],
                      char channel[static IMAGE_NAME_SIZE],
                      enum delivery_slot *slot)
{
    char ref[2 * IMAGE_NAME_SIZE];
    const char *end = strrchr(tag, ':');

    if (strncmp(tag, TAG, strlen(TAG)) != 0 || end < tag + strlen(TAG))
        return false;
    tag += strlen(TAG);
    for (*slot = 0; *slot < SLOTS; (*slot)++)
        if (strcmp(end + 1, slot_names[*slot]) == 0)
            break;
    return *slot < SLOTS &&
           (size_t)snprintf(ref, sizeof ref, "%.*s", (int)(end - tag), tag) <
               sizeof ref &&
           strchr(ref, ':') != NULL && image_name_split(ref, name, channel) &&
           image_name_is_valid(name) && image_name_is_valid(channel);
}

bool deliveries_parse_tag(const char *tag, char name[static IMAGE_NAME_SIZE],
                          char channel[static IMAGE_NAME_SIZE])
{
    return parse_tag(tag, name, channel, &(enum delivery_slot){0});
}

static bool has_tag(const struct channel_delivery *d, enum delivery_slot slot)
{
    return !hash_equal(&d->tagged[slot], &no_content);
}

static struct store_tag make_tag(const struct channel_delivery *d,
                                 enum delivery_slot slot)
{
    struct store_tag tag = {.hash = d->tagged[slot]};

    snprintf(tag.name, sizeof tag.name, TAG "%s:%s:%s", d->name, d->channel,
             slot_names[slot]);
    return tag;
}

static void ignore_result(enum err e, void *arg)
{
}

static void set_tag(struct channel_delivery *d, enum delivery_slot slot,
                    const struct hash *hash, store_done_fn *done, void *arg)
{
    struct store_tag tag;

    d->tagged[slot] = *hash;
    tag = make_tag(d, slot);
    store_tag_hold(d->owner->cfg.node->store, &tag, done, arg);
}

/* Returns whether the slot had a tag. */
static bool release_slot(struct channel_delivery *d, enum delivery_slot slot)
{
    if (!has_tag(d, slot))
        return false;
    store_tag_delete(d->owner->cfg.node->store, make_tag(d, slot).name, NULL,
                     NULL);
    d->tagged[slot] = no_content;
    return true;
}

/* NULL: the slot is empty, or its version was deleted or is refused. */
static const struct image *find_tagged(const struct channel_delivery *d,
                                       enum delivery_slot slot)
{
    return has_tag(d, slot)
               ? catalogue_find_hash(d->owner->cfg.catalogue, &d->tagged[slot])
               : NULL;
}

/* ---- the work on one goal -------------------------------------------------*/

static void stop_work(struct delivery_work *w)
{
    assert(!w->is_busy);
    hold_release(w->hold, true);
    w->hold = NULL;
    w->hash = no_content;
    w->state = PROGRESS_RUNNING;
}

/* Returns false if the module is closing. */
static bool end_call(struct delivery_work *w)
{
    struct deliveries *k = w->delivery->owner;

    k->calls--;
    w->is_busy = false;
    return !k->is_closing;
}

static void begin_call(struct delivery_work *w)
{
    w->is_busy = true;
    w->delivery->owner->calls++;
}

/* After a failure, the next probe of the hold repeats the step. */
static void on_tagged(enum err e, void *arg)
{
    struct delivery_work *w = arg;

    if (!end_call(w))
        return;
    w->state = e == ERR_OK          ? PROGRESS_COMPLETED
               : e == ERR_NOT_FOUND ? PROGRESS_RUNNING
                                    : PROGRESS_DISK_ERROR;
    deliveries_reconcile(w->delivery->owner);
}

static void keep_content(struct delivery_work *w)
{
    struct channel_delivery *d = w->delivery;
    bool is_preload = w == &d->work[GOAL_PRELOAD];

    if (!is_preload && has_tag(d, SLOT_CURRENT) &&
        !hash_equal(&d->tagged[SLOT_CURRENT], &w->hash))
        set_tag(d, SLOT_PREVIOUS, &d->tagged[SLOT_CURRENT], ignore_result,
                NULL);
    begin_call(w);
    set_tag(d, is_preload ? SLOT_PRELOAD : SLOT_CURRENT, &w->hash, on_tagged,
            w);
}

/* Returns whether a copy was released. */
static bool free_space(struct delivery_work *w)
{
    struct channel_delivery *d = w->delivery;
    const struct image *old = find_tagged(d, SLOT_CURRENT);
    uint64_t room = store_room(d->owner->cfg.node->store);
    bool has_released = false;

    LIST_FOREACH (it, tmp, &d->owner->all)
        has_released |= release_slot(
            LIST_ENTRY(it, struct channel_delivery, node), SLOT_PREVIOUS);
    /* Without any free space, the deficit is unknown, and may absorb all that is released. */
    if (!has_released && w == &d->work[GOAL_CHANNEL] && old != NULL &&
        room > 0 && room + old->allocated >= w->bytes)
        has_released = release_slot(d, SLOT_CURRENT);
    return has_released;
}

static void note_failure(struct delivery_work *w, enum err e)
{
    const struct channel_delivery *d = w->delivery;
    enum progress_state state =
        e == ERR_NO_SPACE ? PROGRESS_NO_SPACE : progress_state_of_failure(e);

    if (e == ERR_NO_SPACE && free_space(w))
        return;
    if (state != w->state)
        log_warn(LOG_IMAGES, "rollout %s:%s: the download has failed: %s",
                 d->name, d->channel, err_text(e));
    w->state = state;
}

static void on_hold_changed(enum hold_state state, enum err e, void *arg)
{
    struct delivery_work *w = arg;

    if (w->is_busy)
        return;
    if (state == HOLD_COMPLETE && w->state == PROGRESS_COMPLETED)
        return;
    if (state == HOLD_COMPLETE)
        keep_content(w);
    else if (state == HOLD_FAILED)
        note_failure(w, e);
    else
        w->state = PROGRESS_RUNNING;
    deliveries_reconcile(w->delivery->owner);
}

/* If memory runs out, the next pass starts again. */
static void on_base(enum err e, const struct hash *base, bool is_local,
                    void *arg)
{
    struct delivery_work *w = arg;
    struct node *n = w->delivery->owner->cfg.node;

    if (end_call(w) &&
        hold_want(&(struct hold_request){.loop = n->loop,
                                         .store = n->store,
                                         .transfers = n->transfers,
                                         .hash = w->hash,
                                         .bytes = w->bytes,
                                         .base = base,
                                         .checks_space = true,
                                         .is_transient = true,
                                         .retry_first_ms = RETRY_FIRST_MS,
                                         .retry_max_ms = RETRY_MAX_MS,
                                         .probe_ms = PROBE_MS,
                                         .changed = on_hold_changed,
                                         .arg = w},
                  &w->hold) != ERR_OK)
        stop_work(w);
}

static bool is_tagged(const struct channel_delivery *d, const struct hash *hash)
{
    for (size_t slot = 0; slot < SLOTS; slot++)
        if (hash_equal(&d->tagged[slot], hash))
            return true;
    return false;
}

/* `im` is NULL if the node must not work on the goal. */
static void pursue(struct delivery_work *w, const struct image *im)
{
    const struct deliveries_config *cfg = &w->delivery->owner->cfg;

    if (w->is_busy ||
        hash_equal(&w->hash, im != NULL ? &im->hash : &no_content))
        return;
    stop_work(w);
    if (im == NULL)
        return;
    w->hash = im->hash;
    w->bytes = im->allocated;
    begin_call(w);
    catalogue_find_base(cfg->catalogue, cfg->node->store, &w->hash, im, on_base,
                        w);
}

static bool get_progress(const struct delivery_work *w,
                         struct progress_report *out)
{
    struct transfer_info *t = w->hold != NULL && w->state != PROGRESS_COMPLETED
                                  ? malloc(sizeof *t)
                                  : NULL;
    bool is_running = t != NULL && hold_get_transfer(w->hold, t);

    if (is_running) {
        *out = progress_of_transfer(t);
        out->remaining_s =
            t->remaining_s != UINT64_MAX ? t->remaining_s + 1 : 0;
    }
    free(t);
    return is_running;
}

bool deliveries_get_progress(const struct deliveries *k,
                             const struct hash *hash,
                             struct progress_report *out)
{
    LIST_FOREACH (it, tmp, &k->all) {
        const struct channel_delivery *d =
            LIST_ENTRY(it, struct channel_delivery, node);

        for (size_t i = 0; i < GOAL_KINDS; i++)
            if (hash_equal(&d->work[i].hash, hash) &&
                get_progress(&d->work[i], out))
                return true;
    }
    return false;
}

/* A failure stays reported until an attempt delivers, so that retries cause no writes. A transfer
 * also retries by itself, which the hold does not notice. */
static void update_state(struct delivery_work *w)
{
    struct progress_report r;

    if (!get_progress(w, &r))
        return;
    if (r.state == PROGRESS_RUNNING && r.sources_len > 0)
        w->state = PROGRESS_RUNNING;
    else if (r.state == PROGRESS_NO_SOURCE || r.state == PROGRESS_BAD_DATA)
        w->state = r.state;
}

/* ---- a pass ---------------------------------------------------------------*/

/* NULL: out of memory. */
static struct channel_delivery *
find_or_add(struct deliveries *k, const char *name, const char *channel)
{
    struct channel_delivery *d;

    LIST_FOREACH (it, tmp, &k->all) {
        d = LIST_ENTRY(it, struct channel_delivery, node);
        if (strcmp(d->name, name) == 0 && strcmp(d->channel, channel) == 0)
            return d;
    }
    d = calloc(1, sizeof *d);
    if (d == NULL)
        return NULL;
    d->owner = k;
    snprintf(d->name, sizeof d->name, "%s", name);
    snprintf(d->channel, sizeof d->channel, "%s", channel);
    for (size_t i = 0; i < GOAL_KINDS; i++)
        d->work[i].delivery = d;
    list_push_back(&k->all, &d->node);
    return d;
}

static void report_goal(struct delivery_work *w,
                        const struct rollout_goal *goal,
                        struct goal_report *out)
{
    uint64_t now = loop_now_ms(w->delivery->owner->cfg.node->loop);

    if (*goal->refused == '\0')
        w->refused_ms = 0;
    else if (w->refused_ms == 0)
        w->refused_ms = now;
    if (w->refused_ms != 0 && now >= w->refused_ms + REFUSAL_MS)
        memcpy(out->refused, goal->refused, sizeof out->refused);
    memcpy(out->version, goal->version, sizeof out->version);
    if (goal->image != NULL && hash_equal(&goal->image->hash, &w->hash)) {
        out->hash = w->hash;
        out->state = w->state;
    }
}

/* The form that 0.5.0 reads from the catalogue. */
static void add_legacy_report(const struct rollout_rule *r, enum goal_kind kind,
                              const struct goal_report *g,
                              struct rollout_reports *l)
{
    assert(l->len < PROGRESS_ROLLOUTS_MAX);
    if (*g->refused != '\0')
        l->at[l->len++] = (struct rollout_report){
            rollout_report_id(r, kind, g->refused, NULL), PROGRESS_REFUSED};
    else if (g->state >= PROGRESS_COMPLETED)
        l->at[l->len++] = (struct rollout_report){
            rollout_report_id(r, kind, g->version, &g->hash), g->state};
}

/* A node that starts on a full disk or without a majority has no rules, but still has its copies. */
static void report_tags(struct deliveries *k)
{
    LIST_FOREACH (it, tmp, &k->all) {
        const struct channel_delivery *d =
            LIST_ENTRY(it, struct channel_delivery, node);
        struct target_report report = {0};

        for (enum goal_kind kind = 0; kind < GOAL_KINDS; kind++) {
            struct goal_report *g = &report.goals[kind];
            const struct image *im = find_tagged(
                d, kind == GOAL_PRELOAD ? SLOT_PRELOAD : SLOT_CURRENT);

            if (im == NULL)
                continue;
            memcpy(g->version, im->version, sizeof g->version);
            g->hash = im->hash;
            g->state = PROGRESS_COMPLETED;
        }
        target_report_put(k->cfg.reports, d->name, d->channel, &report);
    }
}

static void release_unneeded(struct channel_delivery *d)
{
    const struct deliveries_config *cfg = &d->owner->cfg;
    const struct delivery_work *channel = &d->work[GOAL_CHANNEL];
    const struct image *previous = find_tagged(d, SLOT_PREVIOUS);
    const struct hash *preloaded = &d->tagged[SLOT_PRELOAD];

    /* After a promotion, the preloaded copy keeps its tag until it has the next one. */
    if (!hash_equal(preloaded, &d->work[GOAL_PRELOAD].hash) &&
        (!hash_equal(preloaded, &channel->hash) ||
         channel->state == PROGRESS_COMPLETED))
        release_slot(d, SLOT_PRELOAD);
    if (previous != NULL && !hash_equal(&previous->hash, &channel->hash) &&
        store_room(cfg->node->store) < previous->allocated)
        release_slot(d, SLOT_PREVIOUS);
    if (has_tag(d, SLOT_PREVIOUS) && previous == NULL &&
        catalogue_has_caught_up(cfg->catalogue))
        release_slot(d, SLOT_PREVIOUS);
    if (has_tag(d, SLOT_CURRENT) && find_tagged(d, SLOT_CURRENT) == NULL &&
        catalogue_has_caught_up(cfg->catalogue))
        release_slot(d, SLOT_CURRENT);
}

static void follow_rule(struct channel_delivery *d,
                        const struct rollout_rule *r,
                        struct rollout_reports *legacy)
{
    struct target_report report = {
        .channel_revision = catalogue_agreed_revision(d->owner->cfg.catalogue,
                                                      d->name, d->channel)};

    d->has_rule = true;
    for (enum goal_kind kind = 0; kind < GOAL_KINDS; kind++) {
        struct rollout_goal goal =
            rollout_rule_goal(r, d->owner->cfg.catalogue, kind);
        /* A pause stops downloads, but not a rollback to a copy that the node has. */
        bool is_allowed = goal.image != NULL &&
                          (!r->is_paused || is_tagged(d, &goal.image->hash));

        pursue(&d->work[kind], is_allowed ? goal.image : NULL);
        update_state(&d->work[kind]);
        report_goal(&d->work[kind], &goal, &report.goals[kind]);
        add_legacy_report(r, kind, &report.goals[kind], legacy);
    }
    target_report_put(d->owner->cfg.reports, d->name, d->channel, &report);
    release_unneeded(d);
}

static void drop_delivery(struct channel_delivery *d)
{
    target_report_put(d->owner->cfg.reports, d->name, d->channel, NULL);
    if (d->work[GOAL_CHANNEL].is_busy || d->work[GOAL_PRELOAD].is_busy)
        return;
    for (size_t i = 0; i < GOAL_KINDS; i++)
        stop_work(&d->work[i]);
    for (enum delivery_slot slot = 0; slot < SLOTS; slot++)
        release_slot(d, slot);
    list_remove(&d->node);
    free(d);
}

static void on_tags(enum err e, const struct store_tag *tags, size_t len,
                    bool more, void *arg)
{
    struct deliveries *k = arg;
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    enum delivery_slot slot;

    k->calls--;
    k->has_tags = e == ERR_OK;
    for (size_t i = 0; k->has_tags && i < len; i++) {
        struct channel_delivery *d;

        if (!parse_tag(tags[i].name, name, channel, &slot))
            continue;
        d = find_or_add(k, name, channel);
        k->has_tags = d != NULL;
        if (d != NULL)
            d->tagged[slot] = tags[i].hash;
    }
}

static void run_pass(struct defer *defer)
{
    struct deliveries *k = LIST_ENTRY(defer, struct deliveries, pass);
    struct rollout_reports legacy = {0};
    const struct rollout_rule *r;

    if (!k->has_tags && k->calls == 0) {
        k->calls++;
        store_tag_list(k->cfg.node->store, TAG, TAGS_MAX, on_tags, k);
    }
    if (!k->has_tags || !catalogue_is_read(k->cfg.catalogue))
        return;
    if (!rollout_rules_are_current(k->cfg.rules)) {
        if (!k->has_read_rules)
            report_tags(k);
        return;
    }
    k->has_read_rules = true;
    for (size_t it = 0; (r = rollout_rules_next(k->cfg.rules, &it)) != NULL;) {
        struct channel_delivery *d =
            labels_have(k->cfg.node->labels.text, r->where)
                ? find_or_add(k, r->name, r->channel)
                : NULL;

        if (d != NULL)
            follow_rule(d, r, &legacy);
    }
    LIST_FOREACH (it, tmp, &k->all) {
        struct channel_delivery *d =
            LIST_ENTRY(it, struct channel_delivery, node);

        if (d->has_rule)
            d->has_rule = false;
        else
            drop_delivery(d);
    }
    if (!node_level_is_reached(k->cfg.node, FEATURE_LEVEL_RELEASES))
        copies_report_rollouts(k->cfg.copies, &legacy);
}

void deliveries_reconcile(struct deliveries *k)
{
    if (!k->is_closing)
        loop_defer(k->cfg.node->loop, &k->pass);
}

/* ---- creation and shutdown ------------------------------------------------*/

enum err deliveries_new(const struct deliveries_config *cfg,
                        struct deliveries **out)
{
    struct deliveries *k = malloc(sizeof *k);

    if (k == NULL)
        return ERR_NOMEM;
    *k = (struct deliveries){.cfg = *cfg, .pass.fn = run_pass};
    list_init(&k->all);
    deliveries_reconcile(k);
    *out = k;
    return ERR_OK;
}

static void release_holds(struct deliveries *k)
{
    LIST_FOREACH (it, tmp, &k->all) {
        struct channel_delivery *d =
            LIST_ENTRY(it, struct channel_delivery, node);

        for (size_t i = 0; i < GOAL_KINDS; i++) {
            hold_release(d->work[i].hold, true);
            d->work[i].hold = NULL;
        }
    }
}

void deliveries_free(struct deliveries *k)
{
    if (k == NULL)
        return;
    k->is_closing = true;
    loop_defer_cancel(&k->pass);
    release_holds(k);
    while (k->calls > 0)
        loop_run_once(k->cfg.node->loop, 100);
    LIST_FOREACH (it, tmp, &k->all)
        free(LIST_ENTRY(it, struct channel_delivery, node));
    free(k);
}

/* A pass turns each rule into three rows of the table of holds, and reports on their states.
 *
 * If a download does not fit, the node releases previous versions, and then the outdated version of
 * the same channel. It reports a lack of space only if that does not help. */
#include "server/fleet/rollout/deliveries.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "images/holders.h"
#include "images/labels.h"
#include "server/fleet/rollout/rules.h"
#include "server/fleet/rollout/target_report.h"
#include "server/node/node.h"
#include "store/named/automatic.h"
#include "store/named/hold_kinds.h"
#include "transfers/background.h"
#include "transfers/hold.h"

#define RETRY_FIRST_MS 500
#define RETRY_MAX_MS 15000
#define PROBE_MS 10000
/* A signature can arrive after the key that needs it, and a reported refusal ends a wait. */
#define REFUSAL_MS 3000

static const struct hash no_content;

static const enum hold_slot goal_slots[GOAL_KINDS] = {
    [GOAL_CHANNEL] = SLOT_CURRENT, [GOAL_PRELOAD] = SLOT_PRELOAD};

/* One slot of a channel. Without a goal, the hash of its hold is zero. */
struct rollout_copy {
    struct hold hold;
    struct hold_subject of;        /* `version` is the channel */
    char version[IMAGE_NAME_SIZE]; /* of the goal */
    uint64_t bytes;                /* allocated */
    enum progress_state
        state;           /* until the content is kept: a failure, or RUNNING */
    uint64_t refused_ms; /* since when the goal is refused; 0: it is not */
    bool has_rule;       /* in this pass */
    bool is_background;
    /* How far an unfinished download has come. A pause ends its transfer, but its parts stay. */
    struct hash unfinished;
    uint64_t unfinished_bytes;
    /* The latest completed download of this slot. */
    struct hash downloaded;
    struct fetched_bytes fetched;
};

struct deliveries {
    struct deliveries_config cfg;
    struct hold_table table; /* struct rollout_copy */
    struct defer pass;
    bool has_read_rules;
};

/* ---- rows of the table of holds -------------------------------------------*/

static bool init_delivery(struct hold *h)
{
    struct rollout_copy *d = (struct rollout_copy *)h;

    d->state = PROGRESS_RUNNING;
    return hold_parse_tag(h->name, &d->of) == HOLD_ROLLOUT;
}

static struct rollout_copy *find_slot(const struct rollout_copy *d,
                                      enum hold_slot slot)
{
    return hold_find(
        d->hold.table,
        hold_make_tag(HOLD_ROLLOUT, d->of.name, d->of.version, slot).name);
}

/* NULL: the slot is empty, or its version was deleted or is refused. */
static const struct image *find_tagged(const struct deliveries *k,
                                       const struct rollout_copy *d)
{
    return d != NULL ? catalogue_find_hash(k->cfg.catalogue, &d->hold.tagged)
                     : NULL;
}

/* Before the tag of the current version moves, that version becomes the previous one. */
static bool keep_previous(struct hold_attempt *a)
{
    const struct rollout_copy *d = (struct rollout_copy *)a->hold;
    struct rollout_copy *previous = find_slot(d, SLOT_PREVIOUS);

    if (a->probed == ERR_OK && d->of.slot == SLOT_CURRENT && previous != NULL &&
        !hold_has_tag(&d->hold) && !hash_equal(&d->hold.tagged, &no_content))
        hold_pass_on(&d->hold, &previous->hold);
    return true;
}

static void prepare_fetch(struct hold_attempt *a)
{
    struct catalogue *c = ((struct deliveries *)a->table->owner)->cfg.catalogue;
    const struct rollout_copy *d = (struct rollout_copy *)a->hold;

    assert(a->request.keep == TRANSFER_KEEP_CACHE); /* invariant 2 */
    a->request.expected_size = d->bytes;
    a->request.checks_space = a->request.is_transient = true;
    store_mark_automatic(a->table->store, &a->tag.hash);
    holders_fetch(c, catalogue_content(c, d->of.name, d->version, &a->tag.hash),
                  a);
}

/* Returns whether a copy was released. */
static bool free_space(struct deliveries *k, struct rollout_copy *w)
{
    const struct image *old = find_tagged(k, w);
    uint64_t room = store_room(k->cfg.node->store);
    bool has_released = false;
    struct rollout_copy *d;

    for (size_t it = 0; (d = hold_next(&k->table, &it)) != NULL;)
        has_released |= d->of.slot == SLOT_PREVIOUS && hold_release(&d->hold);
    /* Without any free space, the deficit is unknown, and may absorb all that is released. */
    if (!has_released && w->of.slot == SLOT_CURRENT && old != NULL &&
        room > 0 && room + old->allocated >= w->bytes)
        has_released = hold_release(&w->hold);
    return has_released;
}

static void apply_mode(const struct rollout_copy *d)
{
    if (d->hold.state == HOLD_FETCHING)
        transfer_set_background(d->hold.table->transfers, d->hold.transfer,
                                d->is_background);
}

static struct fetched_bytes count_fetched(const struct deliveries *k,
                                          const struct transfer_info *t)
{
    struct fetched_bytes sum = {0};

    for (size_t i = 0; i < t->sources_len; i++) {
        sum.total += t->sources[i].sent_bytes;
        if (node_is_consumer(k->cfg.node, &t->sources[i].peer))
            sum.from_consumers += t->sources[i].sent_bytes;
    }
    return sum;
}

/* If the content was already local, the transfer is that of an earlier version. */
static void note_download(struct rollout_copy *d)
{
    struct transfer_info *t = hold_get_transfer(&d->hold);

    if (t != NULL && t->bytes_fetched > 0) {
        d->downloaded = t->hash;
        d->fetched = count_fetched(d->hold.table->owner, t);
    }
    free(t);
}

/* A promotion moves the content to another slot than the one that has downloaded it. */
static struct fetched_bytes find_fetched(struct rollout_copy *const *slots,
                                         const struct hash *hash)
{
    for (enum hold_slot i = 0; i < HOLD_SLOTS; i++)
        if (hash_equal(&slots[i]->downloaded, hash))
            return slots[i]->fetched;
    return (struct fetched_bytes){0};
}

static void on_hold_changed(struct hold *h, enum hold_event event, enum err e)
{
    struct rollout_copy *d = (struct rollout_copy *)h;
    enum progress_state state =
        e == ERR_NO_SPACE ? PROGRESS_NO_SPACE : progress_state_of_failure(e);

    if (event == HOLD_STARTED)
        apply_mode(d);
    if (event != HOLD_ENDED && event != HOLD_LOST)
        return;
    if (e == ERR_OK) {
        note_download(d);
        d->unfinished_bytes = 0;
    }
    if (e == ERR_OK || event == HOLD_LOST) {
        d->state = PROGRESS_RUNNING;
    } else if (e != ERR_NO_SPACE || !free_space(h->table->owner, d)) {
        if (state != d->state)
            log_warn(LOG_IMAGES, "rollout %s:%s: the download has failed: %s",
                     d->of.name, d->of.version, err_text(e));
        d->state = state;
    }
    deliveries_reconcile(h->table->owner);
}

/* `im` is NULL if the node must not work on the goal. */
static void pursue(struct rollout_copy *d, const struct image *im)
{
    assert(im == NULL || im->refusal == NULL); /* invariant 3 */
    if (im != NULL && !hash_equal(&d->hold.hash, &im->hash))
        d->state = PROGRESS_RUNNING;
    if (im != NULL) {
        d->bytes = im->allocated;
        memcpy(d->version, im->version, sizeof d->version);
    }
    hold_set(&d->hold, im != NULL ? &im->hash : &no_content);
    hold_want(&d->hold, im != NULL);
}

/* A download starts slowly, so its first seconds do not support a long estimate. */
static bool has_estimate(const struct transfer_info *t)
{
    enum { WARM_UP_S = 30, EXTRAPOLATION_MAX = 50 };
    uint64_t elapsed_s = (clock_wall_ms() - t->started_ms) / 1000;

    return t->remaining_s != UINT64_MAX &&
           (elapsed_s >= WARM_UP_S ||
            t->remaining_s <= (elapsed_s + 1) * EXTRAPOLATION_MAX);
}

static bool get_progress(const struct hold *h, struct progress_report *out)
{
    struct transfer_info *t =
        h->state == HOLD_FETCHING ? hold_get_transfer(h) : NULL;

    if (t == NULL)
        return false;
    *out = progress_of_transfer(t);
    out->remaining_s = has_estimate(t) ? t->remaining_s + 1 : 0;
    out->is_yielding = transfer_is_yielding(h->table->transfers, t->id);
    out->fetched = count_fetched(h->table->owner, t);
    free(t);
    return true;
}

bool deliveries_get_progress(const struct deliveries *k,
                             const struct hash *hash,
                             struct progress_report *out)
{
    const struct rollout_copy *d;
    uint64_t earlier = 0;
    bool is_running = false;

    for (size_t it = 0; (d = hold_next(&k->table, &it)) != NULL;) {
        if (hash_equal(&d->unfinished, hash))
            earlier = max_u64(earlier, d->unfinished_bytes);
        if (!is_running && hash_equal(&d->hold.hash, hash))
            is_running = get_progress(&d->hold, out);
    }
    if (!is_running)
        *out =
            (struct progress_report){.hash = *hash, .state = PROGRESS_PAUSED};
    /* A new transfer needs a moment to count the parts of the earlier one. */
    if (out->done == 0)
        out->done = earlier;
    return is_running || earlier > 0;
}

/* A failure stays reported until an attempt delivers, so that retries cause no writes. A transfer
 * also retries by itself, which the hold does not notice. */
static void update_state(struct rollout_copy *w)
{
    struct progress_report r;

    if (!get_progress(&w->hold, &r))
        return;
    if (r.done > 0) {
        w->unfinished = r.hash;
        w->unfinished_bytes = r.done;
    }
    if (r.state == PROGRESS_RUNNING && r.sources_len > 0)
        w->state = PROGRESS_RUNNING;
    else if (r.state == PROGRESS_NO_SOURCE || r.state == PROGRESS_BAD_DATA)
        w->state = r.state;
}

/* ---- a pass ---------------------------------------------------------------*/

static void report_goal(struct rollout_copy *w, const struct rollout_goal *goal,
                        struct goal_report *out)
{
    uint64_t now = loop_now_ms(w->hold.table->loop);

    if (*goal->refused == '\0')
        w->refused_ms = 0;
    else if (w->refused_ms == 0)
        w->refused_ms = now;
    if (w->refused_ms != 0 && now >= w->refused_ms + REFUSAL_MS)
        memcpy(out->refused, goal->refused, sizeof out->refused);
    memcpy(out->version, goal->version, sizeof out->version);
    if (goal->image != NULL && hash_equal(&goal->image->hash, &w->hold.hash)) {
        out->hash = w->hold.hash;
        out->state = w->hold.state == HOLD_KEPT ? PROGRESS_COMPLETED : w->state;
        /* Invariant 1. */
        assert(out->state != PROGRESS_COMPLETED || hold_has_tag(&w->hold));
    }
}

/* A node that starts on a full disk or without a majority has no rules, but still has its copies. */
static void report_tags(struct deliveries *k)
{
    const struct rollout_copy *d;

    for (size_t it = 0; (d = hold_next(&k->table, &it)) != NULL;) {
        struct target_report report = {0};

        for (enum goal_kind kind = 0; kind < GOAL_KINDS; kind++) {
            struct goal_report *g = &report.goals[kind];
            const struct image *im =
                find_tagged(k, find_slot(d, goal_slots[kind]));

            if (im == NULL)
                continue;
            memcpy(g->version, im->version, sizeof g->version);
            g->hash = im->hash;
            g->state = PROGRESS_COMPLETED;
        }
        target_report_put(k->cfg.reports, d->of.name, d->of.version, &report);
    }
}

static void release_unneeded(struct deliveries *k, struct rollout_copy **slots)
{
    const struct hold *current = &slots[SLOT_CURRENT]->hold;
    const struct image *previous = find_tagged(k, slots[SLOT_PREVIOUS]);
    struct hold *preload = &slots[SLOT_PRELOAD]->hold;

    /* After a promotion, the preloaded copy keeps its tag until it has the next one. */
    if (!hold_has_tag(preload) &&
        (!hash_equal(&preload->tagged, &current->hash) ||
         current->state == HOLD_KEPT))
        hold_release(preload);
    if (previous != NULL && !hash_equal(&previous->hash, &current->hash) &&
        store_room(k->cfg.node->store) < previous->allocated)
        hold_release(&slots[SLOT_PREVIOUS]->hold);
    for (enum hold_slot i = SLOT_CURRENT; i <= SLOT_PREVIOUS; i++)
        if (find_tagged(k, slots[i]) == NULL &&
            catalogue_has_caught_up(k->cfg.catalogue))
            hold_release(&slots[i]->hold);
}

static bool is_tagged(struct rollout_copy **slots, const struct hash *hash)
{
    for (size_t i = 0; i < HOLD_SLOTS; i++)
        if (hash_equal(&slots[i]->hold.tagged, hash))
            return true;
    return false;
}

/* A move ends the preload before its copy has the next tag. The node has the content throughout. */
static void report_promoted(struct rollout_copy **slots,
                            struct target_report *report)
{
    const struct goal_report *current = &report->goals[GOAL_CHANNEL];
    struct goal_report *preload = &report->goals[GOAL_PRELOAD];

    if (*preload->version != '\0' || current->state != PROGRESS_RUNNING ||
        hash_equal(&current->hash, &no_content) ||
        !hash_equal(&current->hash, &slots[SLOT_PRELOAD]->hold.tagged))
        return;
    *preload = *current;
    preload->state = PROGRESS_COMPLETED;
}

static void follow_rule(struct deliveries *k, const struct rollout_rule *r)
{
    struct target_report report = {
        .channel_revision =
            catalogue_agreed_revision(k->cfg.catalogue, r->name, r->channel)};
    struct rollout_copy *slots[HOLD_SLOTS];
    size_t len = 0;

    assert(k->has_read_rules && k->table.is_loaded); /* invariant 4 */
    for (enum hold_slot i = 0; i < HOLD_SLOTS; i++) {
        slots[len] = hold_add(
            &k->table, hold_make_tag(HOLD_ROLLOUT, r->name, r->channel, i).name,
            &no_content);
        if (slots[len] != NULL)
            slots[len++]->has_rule = true;
    }
    if (len < HOLD_SLOTS)
        return;
    pursue(slots[SLOT_PREVIOUS], NULL);
    for (enum goal_kind kind = 0; kind < GOAL_KINDS; kind++) {
        struct rollout_goal goal = rollout_rule_goal(r, k->cfg.catalogue, kind);
        /* A pause stops downloads, but not a rollback to a copy that the node has. */
        bool is_allowed =
            goal.image != NULL &&
            (!r->is_paused || is_tagged(slots, &goal.image->hash));

        slots[goal_slots[kind]]->is_background = r->is_background;
        apply_mode(slots[goal_slots[kind]]);
        update_state(slots[goal_slots[kind]]);
        pursue(slots[goal_slots[kind]], is_allowed ? goal.image : NULL);
        report_goal(slots[goal_slots[kind]], &goal, &report.goals[kind]);
        report.goals[kind].fetched =
            find_fetched(slots, &report.goals[kind].hash);
    }
    report_promoted(slots, &report);
    target_report_put(k->cfg.reports, r->name, r->channel, &report);
    release_unneeded(k, slots);
}

static void on_loaded(void *owner)
{
    deliveries_reconcile(owner);
}

static bool is_own_rule(const struct node *n, const struct rollout_rule *r)
{
    return *r->nodes != '\0' ? rollout_nodes_have(r->nodes, n->name)
                             : labels_have(n->labels.text, r->where);
}

static void run_pass(struct defer *defer)
{
    struct deliveries *k = LIST_ENTRY(defer, struct deliveries, pass);
    const struct rollout_rule *r;
    struct rollout_copy *d;

    if (!k->table.is_loaded || !catalogue_is_read(k->cfg.catalogue))
        return;
    if (!rollout_rules_are_current(k->cfg.rules)) {
        if (!k->has_read_rules)
            report_tags(k);
        return;
    }
    k->has_read_rules = true;
    for (size_t it = 0; (r = rollout_rules_next(k->cfg.rules, &it)) != NULL;)
        if (is_own_rule(k->cfg.node, r))
            follow_rule(k, r);
    for (size_t it = 0; (d = hold_next(&k->table, &it)) != NULL;) {
        if (d->has_rule) {
            d->has_rule = false;
            continue;
        }
        target_report_put(k->cfg.reports, d->of.name, d->of.version, NULL);
        pursue(d, NULL);
        hold_release(&d->hold);
        hold_drop(&d->hold, true);
    }
}

void deliveries_reconcile(struct deliveries *k)
{
    if (k->table.is_open)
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
    k->table = (struct hold_table){.loop = cfg->node->loop,
                                   .store = cfg->node->store,
                                   .transfers = cfg->node->transfers,
                                   .prefix = hold_kinds[HOLD_ROLLOUT].prefix,
                                   .row_size = sizeof(struct rollout_copy),
                                   .retry_first_ms = RETRY_FIRST_MS,
                                   .retry_max_ms = RETRY_MAX_MS,
                                   .probe_ms = PROBE_MS,
                                   .init = init_delivery,
                                   .loaded = on_loaded,
                                   .admit = keep_previous,
                                   .prepare = prepare_fetch,
                                   .changed = on_hold_changed,
                                   .owner = k};
    if (hold_table_open(&k->table) != ERR_OK) {
        free(k);
        return ERR_NOMEM;
    }
    *out = k;
    return ERR_OK;
}

void deliveries_free(struct deliveries *k)
{
    if (k == NULL)
        return;
    loop_defer_cancel(&k->pass);
    hold_table_close(&k->table, true);
    free(k);
}

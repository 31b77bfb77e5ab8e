#include "server/fleet/kv/settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rng.h"
#include "images/boot_profiles.h"
#include "images/copies.h"
#include "peers/peers.h"
#include "raft/consensus.h"
#include "server/fleet/kv/follow.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/shared_settings.h"
#include "server/node/node.h"
#include "transfers/transfers.h"

#define TICK_MS 1000
#define TRIAL_MS (UINT64_C(120) * 1000)
/* A trial fails once the node has spent this long with no connection to any other member. */
#define ISOLATED_MS 10000
#define RETRY_FIRST_MS 10000
#define RETRY_MAX_MS (UINT64_C(24) * 3600 * 1000)

struct node_settings {
    struct node_settings_config cfg;
    struct config now;            /* see shared_update() */
    struct shared_settings start; /* in effect when the node started */
    struct shared_settings held;  /* the values in `now` */
    struct shared_settings old;   /* `held` without the changes on trial */
    /* the values from the last complete read of the keys */
    struct shared_settings read;
    struct shared_settings next;
    struct kv_follow *keys;
    uint64_t resets;  /* node_kv_resets() for `read`; UINT64_MAX at first */
    bool is_deferred; /* the keys are read again once they are current */
    struct timer
        *timer; /* runs during a trial, and until a retry, report or reread */
    uint64_t trial_end_ms; /* 0: no trial is running */
    uint64_t isolated_ms;  /* time without other members in this trial */
    uint64_t retry_ms;     /* when to retry; 0: no retry is due */
    struct backoff retry;
    uint64_t report_ms; /* when to log a conflict; 0: none is due */
    char problem[ERRMSG_MAX];
};

/* ---- applying settings ----------------------------------------------------*/

static void configure_modules(struct node_settings *s)
{
    struct node *n = s->cfg.node;
    const struct config *now = &s->now;

    log_setup((enum log_level)now->log_level, (enum log_format)now->log_format);
    if (n->peers != NULL)
        peers_configure(n->peers, &now->peers);
    transfers_configure(n->transfers, &now->transfers);
    store_set_room(n->store, now->store.quota, now->store.min_free,
                   now->store.policy);
    store_set_scrub_interval(n->store, now->store.scrub_interval_ms);
    copies_set_grace(s->cfg.copies, now->images_grace_ms);
    boot_profiles_set_prefetch(s->cfg.profiles, now->images_prefetch);
    node_limits_configure(n, &now->limits);
    node_p2p_set_networks(n, &now->p2p_networks);
}

static bool are_same(const struct shared_settings *a,
                     const struct shared_settings *b)
{
    for (size_t i = 0; i < config_settings_len; i++)
        if (!shared_is_same(&a->at[i], &b->at[i]))
            return false;
    return true;
}

/* Change `held` and `now` together, because `now` borrows from `held`. Errors are those of
 * shared_select(). */
static enum err apply_settings(struct node_settings *s,
                               const struct shared_settings *to,
                               struct errmsg *em)
{
    enum err e = shared_select(to, s->cfg.node->config, &s->held, em);

    if (shared_update(&s->held, s->cfg.node->config, &s->now, NULL) == ERR_OK)
        configure_modules(s);
    return e;
}

/* Save the settings for the node's next startup. Values on trial are saved only after the trial
 * succeeds. */
static void save_settings(struct node_settings *s)
{
    enum err e = shared_save(s->trial_end_ms != 0 ? &s->old : &s->held,
                             s->cfg.node->data_dir);

    if (e != ERR_OK)
        log_error(LOG_NODE, "cannot save the shared settings in %s: %s",
                  s->cfg.node->data_dir, err_text(e));
}

/* ---- trials -------------------------------------------------------------*/

static bool is_isolated(const struct node *n)
{
    const struct cluster_member *m;
    size_t it = 0;

    if (n->peers == NULL || n->cluster.now == NULL)
        return true;
    while ((m = members_next(n->cluster.now->members, &it)) != NULL) {
        const struct peer *p = peers_get(n->peers, &m->id);

        if (p != NULL && p->state == PEER_CONNECTED)
            return false;
    }
    return true;
}

/* The last member has lost no contact, because the others have left or were removed. */
static bool has_lost_contact(const struct node *n)
{
    const struct cluster_member *m;
    size_t it = 0;

    if (n->cluster.now == NULL)
        return true;
    while ((m = members_next(n->cluster.now->members, &it)) != NULL) {
        if (!node_id_equal(&m->id, &n->key.id))
            return is_isolated(n);
    }
    return false;
}

/* Two related settings may arrive as separate writes, so they may conflict until the second write
 * arrives. A conflict is therefore logged only if it lasts. "" ends the conflict. */
static void note_conflict(struct node_settings *s, const char *text)
{
    snprintf(s->problem, sizeof s->problem, "%s", text);
    s->report_ms = *text != '\0' ? loop_now_ms(s->cfg.node->loop) + TICK_MS : 0;
    if (s->report_ms != 0 && !timer_is_active(s->timer))
        timer_start_repeat(s->timer, TICK_MS);
}

static void log_changes(const struct shared_settings *before,
                        const struct shared_settings *now)
{
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *it = &config_settings[i];
        const char *value =
            now->at[i].rank > 0 ? now->at[i].value : it->initial;

        if (!shared_is_same(&before->at[i], &now->at[i]))
            log_info(LOG_NODE, "shared setting %s is %s%s", it->name,
                     *value != '\0' ? value : "empty",
                     setting_is_live(it) ? "" : " after the next restart");
    }
}

static bool can_isolate(const struct setting *it)
{
    return setting_is_live(it) &&
           (strncmp(it->name, "peers.", strlen("peers.")) == 0 ||
            strcmp(it->name, "topology.interval") == 0);
}

/* A restart or an outage must not lift a quota, a limit or a prohibition of p2p.networks. */
static void exempt_from_trial(struct node_settings *s)
{
    for (size_t i = 0; i < config_settings_len; i++)
        if (!can_isolate(&config_settings[i]))
            s->old.at[i] = s->held.at[i];
}

static void begin_trial(struct node_settings *s)
{
    struct shared_settings before = s->held;
    struct errmsg em = {0};

    s->retry_ms = 0;
    note_conflict(s, apply_settings(s, &s->read, &em) != ERR_OK ? em.text : "");
    if (are_same(&before, &s->held))
        return;
    log_changes(&before, &s->held);
    if (s->trial_end_ms == 0)
        s->old = before;
    exempt_from_trial(s);
    if (is_isolated(s->cfg.node) || are_same(&s->old, &s->held)) {
        s->trial_end_ms = 0;
    } else {
        s->trial_end_ms = loop_now_ms(s->cfg.node->loop) + TRIAL_MS;
        s->isolated_ms = 0;
        timer_start_repeat(s->timer, TICK_MS);
    }
    save_settings(s);
}

static void roll_back(struct node_settings *s)
{
    s->trial_end_ms = s->report_ms = 0;
    (void)!apply_settings(s, &s->old, NULL);
    s->retry_ms =
        loop_now_ms(s->cfg.node->loop) + backoff_fail(&s->retry, rng_u64());
    snprintf(s->problem, sizeof s->problem,
             "this node lost contact with all other members after the shared "
             "settings changed, so it restored the previous settings");
    log_error(LOG_NODE, "%s", s->problem);
}

static void on_tick(struct timer *t, void *arg)
{
    struct node_settings *s = arg;
    uint64_t now_ms = loop_now_ms(s->cfg.node->loop);

    if (s->report_ms != 0 && now_ms >= s->report_ms) {
        s->report_ms = 0;
        log_error(LOG_NODE, "a shared setting cannot be applied: %s",
                  s->problem);
    }
    if (s->trial_end_ms != 0) {
        s->isolated_ms += has_lost_contact(s->cfg.node) ? TICK_MS : 0;
        if (s->isolated_ms >= ISOLATED_MS) {
            roll_back(s);
        } else if (now_ms >= s->trial_end_ms) {
            s->trial_end_ms = 0;
            backoff_reset(&s->retry);
            save_settings(s);
        }
    } else if (s->retry_ms != 0 && now_ms >= s->retry_ms &&
               !has_lost_contact(s->cfg.node)) {
        begin_trial(s);
    }
    if (s->is_deferred && kv_follow_is_current(s->keys))
        kv_follow_reread(s->keys);
    if (s->trial_end_ms == 0 && s->retry_ms == 0 && s->report_ms == 0 &&
        !s->is_deferred)
        timer_stop(t);
}

/* ---- the keys -----------------------------------------------------------*/

static void begin_read(void *arg)
{
    struct node_settings *s = arg;

    memset(&s->next, 0, sizeof s->next);
}

static void take_key(const struct kv_entry *e, void *arg)
{
    struct node_settings *s = arg;

    shared_take(&s->next, &s->cfg.node->labels.list, &s->cfg.node->key.id,
                e->key, e->value);
}

/* After a start or a restore, the local keys may be old or empty, and must not change or remove a saved
 * setting. A node whose Raft has failed reads the leader's keys instead. */
static bool has_unconfirmed_change(const struct node_settings *s)
{
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(s->cfg.kv), &info);
    if (s->resets == node_kv_resets(s->cfg.kv) ||
        info.state == CONSENSUS_FAILED)
        return false;
    for (size_t i = 0; i < config_settings_len; i++)
        if (s->read.at[i].rank > 0 &&
            !shared_is_same(&s->read.at[i], &s->next.at[i]))
            return !node_kv_is_current(s->cfg.kv);
    return false;
}

/* Settings that failed a trial are retried by the timer, and not when an unrelated key changes. */
static void end_read(void *arg)
{
    struct node_settings *s = arg;

    s->is_deferred = has_unconfirmed_change(s);
    if (s->is_deferred) {
        if (!timer_is_active(s->timer))
            timer_start_repeat(s->timer, TICK_MS);
        return;
    }
    s->resets = node_kv_resets(s->cfg.kv);
    if (are_same(&s->next, &s->read))
        return;
    s->read = s->next;
    begin_trial(s);
}

/* ---- creation and shutdown ------------------------------------------------*/

enum err node_settings_new(const struct node_settings_config *cfg,
                           struct node_settings **out)
{
    struct node_settings *s = calloc(1, sizeof *s);
    struct kv_follow_config keys = {.kv = cfg->kv,
                                    .prefix = SHARED_PREFIX,
                                    .begin = begin_read,
                                    .take = take_key,
                                    .end = end_read,
                                    .arg = s};
    enum err e = ERR_NOMEM;

    if (s != NULL)
        e = timer_new(cfg->node->loop, on_tick, s, &s->timer);
    if (e == ERR_OK)
        e = shared_read_usable(cfg->node->data_dir, cfg->node->config,
                               &s->held);
    if (e == ERR_PARSE)
        e = ERR_OK; /* already reported at startup */
    if (e == ERR_OK)
        e = shared_update(&s->held, cfg->node->config, &s->now, NULL);
    if (e == ERR_OK) {
        s->cfg = *cfg;
        s->resets = UINT64_MAX;
        s->start = s->read = s->held;
        backoff_init(&s->retry, RETRY_FIRST_MS, RETRY_MAX_MS);
        e = kv_follow_new(&keys, &s->keys);
    }
    if (e != ERR_OK) {
        node_settings_free(s);
        return e;
    }
    *out = s;
    return ERR_OK;
}

void node_settings_free(struct node_settings *s)
{
    if (s == NULL)
        return;
    kv_follow_free(s->keys);
    timer_free(s->timer);
    free(s);
}

void node_settings_note_labels(struct node_settings *s)
{
    kv_follow_reread(s->keys);
}

bool node_settings_has_read(const struct node_settings *s, uint64_t revision)
{
    return node_kv_revision(s->cfg.kv) >= revision && !s->is_deferred &&
           !kv_follow_is_reading(s->keys);
}

const struct config *node_settings_now(const struct node_settings *s)
{
    return &s->now;
}

const char *node_settings_next(const struct node_settings *s, size_t at)
{
    const struct setting *it = &config_settings[at];
    const struct config *start = s->cfg.node->config;

    if (setting_is_live(it) || !setting_is_shared(it) ||
        start->origin[at].source > CONFIG_CLUSTER ||
        shared_is_same(&s->read.at[at], &s->start.at[at]))
        return NULL;
    return s->read.at[at].rank > 0 ? s->read.at[at].value : it->initial;
}

const char *node_settings_trouble(const struct node_settings *s)
{
    return s->problem;
}

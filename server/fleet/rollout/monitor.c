#include "server/fleet/rollout/monitor.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/log.h"
#include "base/loop.h"
#include "server/fleet/configurations/configs.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/rollout/image_status.h"
#include "server/fleet/rollout/rules.h"
#include "server/node/node.h"

/* In this time after its start, a node receives the reports about earlier rollouts. */
#define CATCH_UP_MS 5000
/* See rollout_monitor_is_resting(). */
#define REST_PER_MEMBER_MS UINT64_C(20)

/* What was last reported about a rollout. */
struct known_rollout {
    struct rollout_summary summary;
    char version[IMAGE_NAME_SIZE];
    char goal[IMAGE_NAME_SIZE]; /* unlike `version`, also without targets */
    uint64_t revision;
    unsigned stage;
    bool is_preload, is_paused, has_failed, has_ended;
    bool is_observed; /* the reports were current at the latest check */
    bool
        has_gap; /* since then or since its start, nobody has requested them for a time */
    bool is_inherited; /* it began before the node started */
};

struct rollout_monitor {
    struct rollouts *rollouts;
    struct known_rollout *at;
    size_t len, cap;
    /* What the node finds at its start is no news. */
    bool has_checked_images, has_checked_configs;
    uint64_t observed_ms; /* when the reports were first current; 0: never */
    uint64_t checked_ms;  /* the latest check of the images */
};

/* NULL: out of memory. */
static struct known_rollout *find_or_add(struct rollout_monitor *m,
                                         const char *name, const char *channel)
{
    struct known_rollout *k;

    for (size_t i = 0; i < m->len; i++)
        if (strcmp(m->at[i].summary.name, name) == 0 &&
            strcmp(m->at[i].summary.channel, channel) == 0)
            return &m->at[i];
    if (ARRAY_GROW(m->at, m->len, m->cap) != ERR_OK)
        return NULL;
    k = &m->at[m->len++];
    *k = (struct known_rollout){0};
    snprintf(k->summary.name, sizeof k->summary.name, "%s", name);
    snprintf(k->summary.channel, sizeof k->summary.channel, "%s", channel);
    return k;
}

static void report(const struct rollout_monitor *m,
                   const struct known_rollout *k, const char *word,
                   const char *text)
{
    const struct rollout_summary *s = &k->summary;
    bool is_image = *s->channel != '\0';

    if (!(is_image ? m->has_checked_images : m->has_checked_configs))
        return;
    log_line(strcmp(word, "failed") == 0 ? LOG_WARN : LOG_INFO,
             is_image ? LOG_IMAGES : LOG_NODE, "rollout %s%s%s: %s: %s",
             s->name, is_image ? ":" : "", s->channel, word, text);
    m->rollouts->cfg.news(
        &(struct rollout_news){.word = word,
                               .name = s->name,
                               .channel = is_image ? s->channel : NULL,
                               .version = is_image ? k->version : NULL,
                               .is_preload = k->is_preload,
                               .revision = k->revision,
                               .text = text},
        m->rollouts->cfg.arg);
}

/* ---- images ---------------------------------------------------------------*/

/* The rule no longer asks for the version that was reported last. */
static void report_replacement(const struct rollout_monitor *m,
                               const struct known_rollout *k)
{
    char text[ROLLOUT_MESSAGE_SIZE];

    if (*k->version == '\0' || k->has_ended || !k->is_observed)
        return;
    snprintf(
        text, sizeof text, "The %s of %s:%s ended before all targets had it.",
        k->is_preload ? "preload" : "delivery", k->summary.name, k->version);
    report(m, k, "replaced", text);
}

static void compare_image(const struct rollout_monitor *m,
                          struct known_rollout *k,
                          const struct rollout_status *s)
{
    enum rollout_state state = rollout_status_state(s);
    uint64_t now_ms = loop_now_ms(node_kv_loop(m->rollouts->cfg.kv));
    char text[ROLLOUT_MESSAGE_SIZE];
    bool is_news;

    memcpy(k->goal, s->version, sizeof k->goal);
    k->summary.state = state;
    k->summary.is_halted = s->is_halted;
    /* A target that has failed may since have gone offline. */
    k->summary.is_stuck = hosts_knows_presence(m->rollouts->cfg.hosts)
                              ? state != ROLLOUT_IDLE && rollout_is_stuck(s)
                              : s->is_halted;
    if (state == ROLLOUT_IDLE)
        return;
    if (strcmp(k->version, s->version) != 0 || k->is_preload != s->is_preload) {
        if (strcmp(k->version, s->version) != 0)
            report_replacement(m, k);
        memcpy(k->version, s->version, sizeof k->version);
        k->is_preload = s->is_preload;
        k->has_failed = k->has_ended = k->has_gap = false;
        k->is_inherited = !m->has_checked_images;
        snprintf(text, sizeof text, "%s %s to %zu target%s.",
                 s->is_preload ? "Preloading" : "Delivering", s->title, s->len,
                 s->len == 1 ? "" : "s");
        if (!hosts_knows_fleet(m->rollouts->cfg.hosts) &&
            !host_reports_are_current(m->rollouts->cfg.reports))
            snprintf(text, sizeof text, "%s %s.",
                     s->is_preload ? "Preloading" : "Delivering", s->title);
        report(m, k, "started", text);
    }
    k->is_observed = host_reports_are_current(m->rollouts->cfg.reports);
    if (k->is_observed)
        (void)rollout_judge(s, (struct release_terms){0}, text);
    else
        snprintf(text, sizeof text, "The rollout delivers %s.", s->title);
    if (k->is_paused != s->is_paused)
        report(m, k, s->is_paused ? "paused" : "resumed", text);
    k->is_paused = s->is_paused;
    if (!k->is_observed)
        return;
    is_news = !k->is_inherited || now_ms >= m->observed_ms + CATCH_UP_MS;
    if (is_news && !k->has_failed && s->counts[TARGET_FAILED] > 0)
        report(m, k, "failed", text);
    if (!k->has_ended && state >= ROLLOUT_WAITING &&
        s->counts[TARGET_DONE] > 0) {
        /* After a gap, the time of the event would not be that of the completion. */
        if (is_news && !k->has_gap)
            report(m, k, "completed", text);
        k->has_ended = true;
    }
    k->has_failed = s->counts[TARGET_FAILED] > 0;
    k->has_gap = false;
}

void rollout_monitor_note_gap(struct rollout_monitor *m)
{
    for (size_t i = 0; i < m->len; i++)
        m->at[i].has_gap = true;
}

void rollout_monitor_check_images(struct rollout_monitor *m)
{
    struct rollouts *r = m->rollouts;
    const struct rollout_rule *rule;

    if (!m->has_checked_configs)
        rollout_monitor_check_configs(m);
    if (!rollout_rules_are_current(r->rules))
        return;
    if (m->observed_ms == 0 && host_reports_are_current(r->cfg.reports))
        m->observed_ms = loop_now_ms(node_kv_loop(r->cfg.kv));
    for (size_t i = m->len; i-- > 0;) {
        const struct rollout_summary *s = &m->at[i].summary;

        if (*s->channel == '\0' ||
            rollout_rules_find(r->rules, s->name, s->channel) != NULL)
            continue;
        report_replacement(m, &m->at[i]);
        m->at[i] = m->at[--m->len];
    }
    for (size_t it = 0; (rule = rollout_rules_next(r->rules, &it)) != NULL;) {
        struct known_rollout *k = find_or_add(m, rule->name, rule->channel);
        struct rollout_status s = {0};

        if (k != NULL && image_status_read(r, rule, "", &s) == ERR_OK)
            compare_image(m, k, &s);
        rollout_status_clear(&s);
    }
    m->has_checked_images = true;
    m->checked_ms = loop_now_ms(node_kv_loop(r->cfg.kv));
}

bool rollout_monitor_is_outdated(struct rollout_monitor *m)
{
    const struct rollouts *r = m->rollouts;
    const struct rollout_rule *rule;

    if (!m->has_checked_images || !m->has_checked_configs)
        return true;
    for (size_t it = 0; (rule = rollout_rules_next(r->rules, &it)) != NULL;) {
        const struct known_rollout *k =
            find_or_add(m, rule->name, rule->channel);
        struct rollout_goal goal =
            rollout_rule_choose(rule, r->cfg.catalogue, "");

        if (k == NULL || strcmp(k->goal, goal.version) != 0)
            return true;
        if (k->summary.state != ROLLOUT_IDLE &&
            (k->is_paused != rule->is_paused ||
             k->is_preload != (goal.kind == GOAL_PRELOAD)))
            return true;
    }
    return false;
}

bool rollout_monitor_awaits_reports(const struct rollout_monitor *m)
{
    for (size_t i = 0; i < m->len; i++)
        if (*m->at[i].version != '\0' && !m->at[i].has_ended)
            return true;
    return false;
}

bool rollout_monitor_is_resting(const struct rollout_monitor *m)
{
    const struct node *n = m->rollouts->cfg.node;

    return n->cluster.now != NULL && !rollout_monitor_awaits_reports(m) &&
           loop_now_ms(n->loop) <
               m->checked_ms +
                   REST_PER_MEMBER_MS * members_len(n->cluster.now->members);
}

/* ---- configurations -------------------------------------------------------*/

static void compare_stages(const struct rollout_monitor *m,
                           struct known_rollout *k, const struct release *s,
                           uint64_t revision)
{
    enum rollout_state state = s->state == RELEASE_HALTED   ? ROLLOUT_FAILED
                               : s->state == RELEASE_PAUSED ? ROLLOUT_PAUSED
                                                            : ROLLOUT_RUNNING;
    char text[ROLLOUT_MESSAGE_SIZE];

    if (k->revision != revision) {
        *k =
            (struct known_rollout){.summary = k->summary, .revision = revision};
        k->summary.state = ROLLOUT_RUNNING;
        snprintf(text, sizeof text,
                 "Delivering revision %" PRIu64 " in the stages %s.", revision,
                 s->plan.stages);
        report(m, k, "started", text);
    }
    snprintf(
        text, sizeof text,
        "Revision %" PRIu64 " is in stage %u, and offered to %zu node%s.%s%s",
        revision, s->stage, s->admitted.len, s->admitted.len == 1 ? "" : "s",
        *s->cause != '\0' ? " " : "", s->cause);
    if (state != k->summary.state)
        report(m, k,
               state == ROLLOUT_RUNNING ? "resumed" : rollout_state_name(state),
               text);
    else if (s->stage > k->stage)
        report(m, k, "stage", text);
    k->stage = s->stage;
    k->summary.state = state;
    k->summary.is_stuck = k->summary.is_halted = state == ROLLOUT_FAILED;
}

static void report_end(const struct rollout_monitor *m,
                       const struct known_rollout *k,
                       const struct configuration *c)
{
    const struct config_revision *r =
        config_record_find(&c->stored, k->revision);
    bool is_complete = r != NULL && r->has_stages && !r->is_abandoned;
    char text[ROLLOUT_MESSAGE_SIZE];

    snprintf(text, sizeof text, "Revision %" PRIu64 " %s.", k->revision,
             is_complete ? "is the current one"
                         : "has not become the current one");
    report(m, k, is_complete ? "completed" : "replaced", text);
}

void rollout_monitor_check_configs(struct rollout_monitor *m)
{
    const struct configs *configs = m->rollouts->cfg.configs;
    const struct configuration *c;

    for (size_t i = m->len; i-- > 0;) {
        const struct known_rollout *k = &m->at[i];

        c = *k->summary.channel == '\0' ? configs_find(configs, k->summary.name)
                                        : NULL;
        if (c == NULL ||
            (c->stored.current > 0 && c->stored.last == k->revision))
            continue;
        report_end(m, k, c);
        m->at[i] = m->at[--m->len];
    }
    for (size_t it = 0; (c = configs_next(configs, &it)) != NULL;) {
        struct known_rollout *k =
            c->stored.current > 0 ? find_or_add(m, c->name, "") : NULL;

        if (k != NULL)
            compare_stages(m, k, &c->stored.release, c->stored.last);
    }
    m->has_checked_configs |= node_kv_is_current(m->rollouts->cfg.kv);
}

/* ---- the module -----------------------------------------------------------*/

const struct rollout_summary *
rollout_monitor_next(const struct rollout_monitor *m, size_t *it)
{
    return *it < m->len ? &m->at[(*it)++].summary : NULL;
}

enum err rollout_monitor_new(struct rollouts *r, struct rollout_monitor **out)
{
    *out = malloc(sizeof **out);
    if (*out == NULL)
        return ERR_NOMEM;
    **out = (struct rollout_monitor){.rollouts = r};
    return ERR_OK;
}

void rollout_monitor_free(struct rollout_monitor *m)
{
    if (m != NULL)
        free(m->at);
    free(m);
}

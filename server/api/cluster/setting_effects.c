#include "server/api/cluster/setting_effects.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "raft/consensus.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/local_settings.h"
#include "server/fleet/modules.h"
#include "server/fleet/release/reports.h"
#include "server/http/json.h"
#include "server/node/node.h"

#define LABELS_MAX 65536 /* bytes */

struct stored_value {
    struct shared_change shared;
    bool is_replaced; /* by one of the changes */
};

/* The shared value that prevails for each setting on one member, or NULL. */
struct prevailing {
    const struct shared_change *at[CONFIG_MAX_SETTINGS];
    unsigned rank[CONFIG_MAX_SETTINGS];
};

struct setting_forecast {
    struct daemon *daemon;
    const struct shared_change *changes;
    size_t changes_len;
    struct stored_value *stored;
    size_t stored_len;
    struct config defaults;
    struct setting_effects *effects;
    size_t selected, conflicts; /* members */
    struct errmsg conflict;     /* the latest */

    /* The member that is being examined. */
    struct host host;
    struct buf label_text;
    struct config_texts labels; /* borrow from `label_text` */
    struct local_settings local;
    bool has_reported;
    struct prevailing before, after;
};

/* ---- the inputs -----------------------------------------------------------*/

static enum err read_stored(struct setting_forecast *p, struct slice entries)
{
    char name[SHARED_LABEL_SIZE];
    struct kv_entry e;
    size_t len = 0;

    for (struct slice rest = entries; consensus_next_entry(&rest, &e);)
        len++;
    p->stored = calloc(len + 1, sizeof *p->stored);
    if (p->stored == NULL)
        return ERR_NOMEM;
    while (consensus_next_entry(&entries, &e)) {
        struct stored_value *v = &p->stored[p->stored_len];

        shared_key_parts(e.key, name, v->shared.label);
        label_trim(v->shared.label);
        v->shared.at = config_find(name);
        if (v->shared.at == config_settings_len ||
            !setting_is_shared(&config_settings[v->shared.at]) ||
            e.value.len >= sizeof v->shared.value)
            continue;
        if (e.value.len > 0)
            memcpy(v->shared.value, e.value.ptr, e.value.len);
        for (size_t i = 0; i < p->changes_len; i++)
            v->is_replaced |=
                slice_equal(e.key, slice_of_string(p->changes[i].key));
        p->stored_len++;
    }
    return ERR_OK;
}

static enum err read_labels(struct setting_forecast *p)
{
    char *rest, *line;
    enum err e;

    p->label_text.len = p->labels.len = 0;
    e = host_labels(&p->host, &p->label_text);
    if (e != ERR_OK)
        return e;
    rest = (char *)p->label_text.ptr;
    while (p->labels.len < CONFIG_MAX_TEXTS &&
           (line = strsep(&rest, "\n")) != NULL && *line != '\0')
        p->labels.at[p->labels.len++] = line;
    return ERR_OK;
}

/* This node's own report may be a tick old. */
static enum err read_local(struct setting_forecast *p)
{
    const struct host_report *report = host_reports_find(
        p->daemon->fleet->reports, &p->host.id, LOCAL_SETTINGS_REPORT);
    struct slice text = report != NULL ? report->value : (struct slice){0};
    enum err e = ERR_OK;
    struct buf own;

    buf_init(&own, HOST_REPORT_VALUE_MAX);
    if (p->host.is_self) {
        e = local_settings_write(p->daemon->node, &own);
        text = (struct slice){own.ptr, own.len};
    }
    p->has_reported = text.len > 0;
    local_settings_read(text, &p->defaults, &p->local);
    buf_clear(&own);
    return e;
}

/* ---- one member -----------------------------------------------------------*/

static unsigned rank_on_member(const struct setting_forecast *p,
                               const struct shared_change *v)
{
    return shared_rank(v->label, &p->labels, &p->host.id);
}

static bool is_selected(const struct setting_forecast *p)
{
    for (size_t i = 0; i < p->changes_len; i++)
        if (rank_on_member(p, &p->changes[i]) > 0)
            return true;
    return false;
}

static void offer_value(struct prevailing *to, const struct shared_change *v,
                        unsigned rank)
{
    if (rank <= to->rank[v->at])
        return;
    to->rank[v->at] = rank;
    to->at[v->at] = v;
}

static void find_prevailing(struct setting_forecast *p)
{
    p->before = p->after = (struct prevailing){0};
    for (size_t i = 0; i < p->stored_len; i++) {
        const struct shared_change *v = &p->stored[i].shared;
        unsigned rank = rank_on_member(p, v);

        offer_value(&p->before, v, rank);
        if (!p->stored[i].is_replaced)
            offer_value(&p->after, v, rank);
    }
    for (size_t i = 0; i < p->changes_len; i++)
        if (!p->changes[i].is_removed)
            offer_value(&p->after, &p->changes[i],
                        rank_on_member(p, &p->changes[i]));
}

/* The errors are those of config_check(). */
static enum err check_combination(const struct setting_forecast *p,
                                  const struct prevailing *shared,
                                  struct errmsg *em)
{
    struct config c = p->local.config;

    for (size_t i = 0; i < config_settings_len; i++)
        if (shared->at[i] != NULL && c.origin[i].source == CONFIG_DEFAULT)
            (void)!config_set(&c, config_settings[i].name, shared->at[i]->value,
                              CONFIG_CLUSTER, NULL, NULL);
    return config_check(&c, em);
}

/* Returns a change that causes a conflict, or NULL. An existing conflict, as after an edit of the
 * member's file, blocks only new values of the settings that it concerns. */
static const struct shared_change *
find_conflict(const struct setting_forecast *p, struct errmsg *why)
{
    bool is_new;

    if (check_combination(p, &p->after, why) == ERR_OK)
        return NULL;
    is_new = check_combination(p, &p->before, NULL) == ERR_OK;
    for (size_t i = 0; i < p->changes_len; i++) {
        const struct shared_change *v = &p->changes[i];

        if ((v->is_removed ? is_new : p->after.at[v->at] == v) &&
            p->local.config.origin[v->at].source == CONFIG_DEFAULT &&
            strstr(why->text, config_settings[v->at].name) != NULL)
            return v;
    }
    return NULL;
}

/* Returns true, and explains in `why`, if another value takes precedence over `v`. */
static bool is_overridden(const struct setting_forecast *p,
                          const struct shared_change *v, struct errmsg *why)
{
    const struct setting *s = &config_settings[v->at];
    const struct shared_change *winner = p->after.at[v->at];
    enum config_source source = p->local.config.origin[v->at].source;
    const char *host = p->host.name;
    char variable[CONFIG_ENV_SIZE];

    config_env_name(s, variable);
    if (source == CONFIG_FILE)
        err_set(why,
                "%s sets %s in its configuration file, which takes precedence.",
                host, s->name);
    else if (source == CONFIG_ENV)
        err_set(why, "%s sets %s with the variable %s, which takes precedence.",
                host, s->name, variable);
    else if (source == CONFIG_FLAG)
        err_set(why, "%s sets %s with a flag of firnd, which takes precedence.",
                host, s->name);
    /* The request clears such a limit of this node. */
    else if (p->local.has_limit[v->at] && !(v->must_apply && p->host.is_self))
        err_set(why,
                "%s sets %s with `firn limits` or on its page Limits, which "
                "takes precedence.",
                host, s->name);
    else if (winner != v && strcmp(winner->value, v->value) != 0)
        err_set(why,
                "%s keeps %s=%s, because the value for %s takes precedence.",
                host, s->name, winner->value,
                shared_is_for_one_node(winner->label) ? "that node"
                                                      : winner->label);
    else
        return false;
    return true;
}

static void list_not_applied(struct setting_forecast *p,
                             const struct shared_change *v, const char *why)
{
    struct setting_effects *out = p->effects;

    if (out->not_applied_count++ < SETTING_EFFECTS_LISTED)
        out->not_applied = json_push(
            out->not_applied,
            json_pack("{s:o, s:s, s:o}", "node", json_node_id(&p->host.id),
                      "name", config_settings[v->at].name, "message",
                      json_text(why)));
}

/* A consumer is not trusted, so its report alone does not block a change for other members. */
static enum err note_conflict(struct setting_forecast *p,
                              const struct shared_change *v, const char *why,
                              struct errmsg *em)
{
    err_set(&p->conflict, "%s cannot apply the change, because %s.",
            p->host.name, why);
    p->conflicts++;
    list_not_applied(p, v, p->conflict.text);
    if (p->host.role == HOST_CONSUMER)
        return ERR_OK;
    *em = p->conflict;
    return ERR_REFUSED;
}

static enum err examine_member(struct setting_forecast *p, struct errmsg *em)
{
    const struct shared_change *v;
    struct errmsg why = {0};

    p->selected++;
    find_prevailing(p);
    for (v = p->changes; v < p->changes + p->changes_len; v++) {
        if (v->is_removed || rank_on_member(p, v) == 0)
            continue;
        if (is_overridden(p, v, &why)) {
            if (v->must_apply) {
                err_set(em, "%s Change or remove that value.", why.text);
                return ERR_REFUSED;
            }
            list_not_applied(p, v, why.text);
        } else if (v->must_apply && !p->has_reported) {
            err_set(
                &why,
                "%s has not reported its own settings, so it may override %s.",
                p->host.name, config_settings[v->at].name);
            list_not_applied(p, v, why.text);
        }
    }
    v = find_conflict(p, &why);
    return v != NULL ? note_conflict(p, v, why.text, em) : ERR_OK;
}

/* ---- all members ----------------------------------------------------------*/

/* A value for one node can precede that node's admission, but only under its complete id. */
static enum err check_unmatched(const struct setting_forecast *p,
                                struct errmsg *em)
{
    for (size_t i = 0; i < p->changes_len; i++) {
        const struct shared_change *v = &p->changes[i];

        if (!v->must_apply ||
            strlen(v->label) == strlen("id=") + NODE_ID_HEX_SIZE - 1)
            continue;
        err_set(em,
                "The label %s selects no node, because it needs the complete "
                "id of one. In `firn`, select a node with --node NAME.",
                v->label);
        return ERR_REFUSED;
    }
    return ERR_OK;
}

static enum err examine_members(struct setting_forecast *p, struct errmsg *em)
{
    const struct cluster_member *m;
    enum err e = ERR_OK;
    size_t it = 0;

    while (e == ERR_OK &&
           (m = node_next_member(p->daemon->node, &it)) != NULL) {
        p->host = hosts_get(p->daemon->hosts, &m->id);
        e = read_labels(p);
        if (e != ERR_OK || !is_selected(p))
            continue;
        e = read_local(p);
        if (e == ERR_OK)
            e = examine_member(p, em);
    }
    if (e == ERR_OK && p->selected == 0)
        return check_unmatched(p, em);
    if (e != ERR_OK || p->conflicts == 0 || p->conflicts < p->selected)
        return e;
    *em = p->conflict;
    return ERR_REFUSED;
}

enum err setting_effects_predict(struct daemon *d, struct slice entries,
                                 const struct shared_change *changes,
                                 size_t len, struct setting_effects *out,
                                 struct errmsg *em)
{
    struct setting_forecast *p = calloc(1, sizeof *p);
    enum err e;

    json_decref(out->not_applied);
    *out = (struct setting_effects){.not_applied = json_array()};
    if (p == NULL)
        return ERR_NOMEM;
    p->daemon = d;
    p->changes = changes;
    p->changes_len = len;
    p->effects = out;
    buf_init(&p->label_text, LABELS_MAX);
    e = config_init(&p->defaults);
    if (e == ERR_OK) {
        e = read_stored(p, entries);
        if (e == ERR_OK)
            e = examine_members(p, em);
        config_clear(&p->defaults);
    }
    buf_clear(&p->label_text);
    free(p->stored);
    free(p);
    return e == ERR_OK && out->not_applied == NULL ? ERR_NOMEM : e;
}

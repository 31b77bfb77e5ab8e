#include "server/fleet/configurations/cleanup.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "peers/membership/members.h"
#include "raft/consensus.h"
#include "server/fleet/configurations/followers.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/walk.h"
#include "server/node/node.h"

struct config_cleanup {
    struct node *node;
    struct hosts *hosts;
    struct consensus *consensus;
    const struct configs *configs;
    const struct config_followers *followers;
    struct kv_walk walk;
    bool is_running;
    uint64_t fingerprint; /* of the state that the last walk has seen */
};

static void ignore_write(enum err e, const struct consensus_result *r,
                         struct slice entries, void *arg)
{
}

static bool is_offline_consumer(const struct config_cleanup *c,
                                const struct node_id *id)
{
    return node_is_consumer(c->node, id) &&
           hosts_presence(c->hosts, id) == HOST_OFFLINE;
}

/* The members would otherwise forget at their next start what an offline consumer runs. */
static void store_last_report(const struct config_cleanup *c,
                              const struct config_key *key,
                              const struct kv_entry *entry)
{
    struct config_report old, r;
    char *value;

    if (config_report_parse(entry->value, &old) != ERR_OK || old.is_stopped)
        return;
    r = old;
    if (!config_followers_update(c->followers, key->name, &key->node, &r) ||
        (config_report_repeats(&r, &old) && r.is_on_trial == old.is_on_trial))
        return;
    r.is_checked = false;
    r.is_quiet = true;
    r.announced_ms = 0;
    value = config_report_format(&r);
    if (value != NULL)
        consensus_write(c->consensus,
                        &(struct kv_command){.kind = KV_PUT,
                                             .key = entry->key,
                                             .value = slice_of_string(value),
                                             .condition = KV_REVISION,
                                             .revision = entry->revision},
                        CONFIGS_KEY_MS, ignore_write, NULL);
    free(value);
}

static bool is_needed(struct kv_walk *w, const struct kv_entry *entry)
{
    const struct config_cleanup *c = LIST_ENTRY(w, struct config_cleanup, walk);
    const struct configuration *of;
    struct config_key key;

    if (config_key_parse(entry->key, &key) != ERR_OK ||
        key.kind == CONFIG_KEY_RECORD)
        return true;
    of = configs_find(c->configs, key.name);
    if (key.kind == CONFIG_KEY_REPORT && of != NULL && of->stored.len > 0 &&
        is_offline_consumer(c, &key.node))
        store_last_report(c, &key, entry);
    return node_is_member(c->node, &key.node) &&
           (key.kind == CONFIG_KEY_REPORT ||
            !node_is_consumer(c->node, &key.node)) &&
           (of == NULL || of->stored.len > 0);
}

static void walk_prefix(struct config_cleanup *c, const char *prefix)
{
    snprintf(c->walk.prefix, sizeof c->walk.prefix, "%s", prefix);
    kv_walk_start(&c->walk, c->consensus);
}

static void on_walked(struct kv_walk *w, enum err e)
{
    struct config_cleanup *c = LIST_ENTRY(w, struct config_cleanup, walk);

    c->is_running = e == ERR_OK && strcmp(w->prefix, CONFIG_KEY_PREFIX) == 0;
    if (c->is_running)
        walk_prefix(c, CONFIG_FOLLOWER_PREFIX);
    else if (e != ERR_OK)
        c->fingerprint = 0;
}

/* Changes with the leader, the members, the offline consumers and the deleted configurations. */
static uint64_t fingerprint(const struct config_cleanup *c, uint64_t term)
{
    const struct cluster_member *m;
    const struct configuration *of;
    uint64_t sum = term, part;

    for (size_t it = 0;
         (m = members_next(c->node->cluster.now->members, &it)) != NULL;) {
        memcpy(&part, &m->id, sizeof part);
        sum += (is_offline_consumer(c, &m->id) ? ~part : part) + m->is_consumer;
    }
    for (size_t it = 0; (of = configs_next(c->configs, &it)) != NULL;)
        sum += of->stored.len == 0 ? of->key_revision : 0;
    return sum;
}

void config_cleanup_tick(struct config_cleanup *c)
{
    struct consensus_info info;
    uint64_t now;

    if (c->is_running || c->node->cluster.now == NULL ||
        configs_next(c->configs, &(size_t){0}) == NULL)
        return;
    consensus_get_info(c->consensus, &info);
    if (info.state != CONSENSUS_READY ||
        !node_id_equal(&info.leader, &c->node->key.id))
        return;
    now = fingerprint(c, info.term);
    if (now == c->fingerprint)
        return;
    c->fingerprint = now;
    c->is_running = true;
    c->walk = (struct kv_walk){.visit = is_needed, .done = on_walked};
    walk_prefix(c, CONFIG_KEY_PREFIX);
}

enum err config_cleanup_new(struct node *n, struct hosts *hosts,
                            struct consensus *consensus,
                            const struct configs *configs,
                            const struct config_followers *followers,
                            struct config_cleanup **out)
{
    *out = malloc(sizeof **out);
    if (*out == NULL)
        return ERR_NOMEM;
    **out = (struct config_cleanup){.node = n,
                                    .hosts = hosts,
                                    .consensus = consensus,
                                    .configs = configs,
                                    .followers = followers};
    return ERR_OK;
}

void config_cleanup_free(struct config_cleanup *c)
{
    free(c);
}

#include "server/fleet/rollout/rules.h"

#include <stdlib.h>
#include <string.h>

#include "server/fleet/kv/follow.h"
#include "server/fleet/kv/kv.h"

struct rule_list {
    struct rollout_rule at[ROLLOUT_RULES_MAX];
    size_t len;
};

struct rollout_rules {
    struct node_kv *kv;
    struct kv_follow *keys;
    void (*changed)(void *arg);
    void *arg;
    struct rule_list *current, *next; /* exchanged after a complete read */
    struct rule_list lists[2];
    bool is_reading;
};

static void begin_keys(void *arg)
{
    struct rollout_rules *k = arg;

    k->is_reading = true;
    k->next->len = 0;
}

static void take_key(const struct kv_entry *e, void *arg)
{
    struct rule_list *l = ((struct rollout_rules *)arg)->next;

    if (l->len < ROLLOUT_RULES_MAX &&
        rollout_rule_parse(e, &l->at[l->len]) == ERR_OK)
        l->len++;
}

static void end_keys(void *arg)
{
    struct rollout_rules *k = arg;
    struct rule_list *read = k->next;

    k->is_reading = false;
    k->next = k->current;
    k->current = read;
    k->changed(k->arg);
}

bool rollout_rules_are_current(const struct rollout_rules *k)
{
    return kv_follow_is_current(k->keys);
}

bool rollout_rules_include(const struct rollout_rules *k, uint64_t revision)
{
    return !k->is_reading && node_kv_revision(k->kv) >= revision;
}

const struct rollout_rule *rollout_rules_next(const struct rollout_rules *k,
                                              size_t *it)
{
    return *it < k->current->len ? &k->current->at[(*it)++] : NULL;
}

const struct rollout_rule *rollout_rules_find(const struct rollout_rules *k,
                                              const char *name,
                                              const char *channel)
{
    const struct rollout_rule *r;

    for (size_t it = 0; (r = rollout_rules_next(k, &it)) != NULL;)
        if (strcmp(r->name, name) == 0 && strcmp(r->channel, channel) == 0)
            break;
    return r;
}

enum err rollout_rules_new(struct node_kv *kv, void (*changed)(void *arg),
                           void *arg, struct rollout_rules **out)
{
    struct rollout_rules *k = calloc(1, sizeof *k);
    enum err e;

    if (k == NULL)
        return ERR_NOMEM;
    k->kv = kv;
    k->changed = changed;
    k->arg = arg;
    k->current = &k->lists[0];
    k->next = &k->lists[1];
    e = kv_follow_new(&(struct kv_follow_config){.kv = kv,
                                                 .prefix = ROLLOUT_KEY_PREFIX,
                                                 .begin = begin_keys,
                                                 .take = take_key,
                                                 .end = end_keys,
                                                 .arg = k},
                      &k->keys);
    if (e == ERR_OK)
        *out = k;
    else
        free(k);
    return e;
}

void rollout_rules_free(struct rollout_rules *k)
{
    if (k == NULL)
        return;
    kv_follow_free(k->keys);
    free(k);
}

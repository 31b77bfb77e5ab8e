#include "server/published/followers.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "server/kv/follow.h"
#include "server/published/configs.h"

struct own_report {
    char name[IMAGE_NAME_SIZE];
    struct config_report report;
};

struct own_reports {
    struct own_report *at;
    size_t len, cap;
};

struct config_followers {
    const struct configs *configs;
    struct node_id self;
    struct kv_follow *keys;
    struct own_reports current;
    struct own_reports next; /* replaces `current` after a complete read */
};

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

    free(f->current.at);
    f->current = f->next;
    f->next = (struct own_reports){0};
}

struct config_follower_counts
config_followers_count(const struct config_followers *f)
{
    struct config_follower_counts counts = {0};

    for (size_t i = 0; i < f->current.len; i++) {
        const struct own_report *own = &f->current.at[i];
        const struct configuration *c = configs_find(f->configs, own->name);
        enum config_follower_state state;

        if (c == NULL || c->stored.len == 0)
            continue;
        state =
            config_report_state(&own->report, configuration_goal(c, &f->self));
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

enum err config_followers_new(struct node_kv *kv, const struct configs *configs,
                              const struct node_id *self,
                              struct config_followers **out)
{
    struct config_followers *f = malloc(sizeof *f);
    enum err e;

    if (f == NULL)
        return ERR_NOMEM;
    *f = (struct config_followers){.configs = configs, .self = *self};
    e = kv_follow_new(
        &(struct kv_follow_config){.kv = kv,
                                   .prefix = CONFIG_FOLLOWER_PREFIX,
                                   .is_relevant = is_own_key,
                                   .begin = begin_reports,
                                   .take = take_report,
                                   .end = end_reports,
                                   .arg = f},
        &f->keys);
    if (e == ERR_OK)
        *out = f;
    else
        free(f);
    return e;
}

void config_followers_free(struct config_followers *f)
{
    if (f == NULL)
        return;
    kv_follow_free(f->keys);
    free(f->current.at);
    free(f->next.at);
    free(f);
}

#include "server/node/level.h"

#include <assert.h>

#include "base/feature_level.h"
#include "base/log.h"
#include "base/loop.h"
#include "peers/peers.h"
#include "server/node/node.h"

#define CHECK_MS 1000

/* The levels that a member has published. */
struct member_levels {
    uint32_t supported, limit;
};

uint32_t node_level_limit(const struct node *n)
{
    uint64_t limit = n->config->cluster_max_feature_level;

    return limit == 0 || limit > FEATURE_LEVEL_MAX ? FEATURE_LEVEL_MAX
                                                   : (uint32_t)limit;
}

/* False if the member has no current link record. */
static bool read_levels(const struct node *n, const struct node_id *member,
                        struct member_levels *out)
{
    struct record_key key = {.origin = *member, .kind = RECORD_LINKS};
    const struct records_entry *r;
    struct record_links links;

    if (node_id_equal(member, &n->key.id)) {
        *out = (struct member_levels){FEATURE_LEVEL_MAX, node_level_limit(n)};
        return true;
    }
    if (n->peers == NULL)
        return false;
    r = records_get(core_records(peers_core(n->peers)), &key);
    if (r == NULL || record_read_links(&r->record, &links) != ERR_OK)
        return false;
    if (links.level == 0)
        *out = (struct member_levels){FEATURE_LEVEL_BASE, FEATURE_LEVEL_BASE};
    else
        *out = (struct member_levels){links.level, links.level_limit};
    return true;
}

bool node_level_is_reached(const struct node *n, uint32_t level)
{
    return n->cluster.now != NULL &&
           members_level(n->cluster.now->members) >= level;
}

bool node_level_is_below(const struct node *n, const struct node_id *member,
                         uint32_t level)
{
    struct member_levels levels;

    return read_levels(n, member, &levels) && levels.supported < level;
}

enum level_obstacle node_level_obstacle(const struct node *n,
                                        const struct node_id *member)
{
    struct member_levels levels;
    uint32_t current;
    bool is_online = read_levels(n, member, &levels);

    assert(n->cluster.now != NULL);
    current = members_level(n->cluster.now->members);
    if (is_online && levels.supported < current)
        return LEVEL_UNSUPPORTED;
    if (current == FEATURE_LEVEL_MAX)
        return LEVEL_NO_OBSTACLE;
    if (!is_online)
        return LEVEL_OFFLINE;
    if (levels.supported < FEATURE_LEVEL_MAX)
        return LEVEL_OLDER_VERSION;
    return levels.limit < FEATURE_LEVEL_MAX ? LEVEL_SETTING : LEVEL_NO_OBSTACLE;
}

/* The highest level that every member allows, or `current` if none is higher. */
static uint32_t common_level(const struct node *n, uint32_t current)
{
    const struct cluster_member *one;
    struct member_levels levels;
    uint32_t level = FEATURE_LEVEL_MAX;
    size_t it = 0;

    while (level > current &&
           (one = members_next(n->cluster.now->members, &it)) != NULL) {
        if (!read_levels(n, &one->id, &levels))
            return current;
        if (levels.limit < level)
            level = levels.limit;
    }
    return level > current ? level : current;
}

static void check_level(struct timer *t, void *arg)
{
    struct node *n = arg;
    const struct cluster_member *first;
    uint32_t current, level;
    size_t it = 0;
    enum err e;

    if (n->cluster.now == NULL || n->cluster.is_changing)
        return;
    /* Only one member signs, so that each level needs only one record. */
    do
        first = members_next(n->cluster.now->members, &it);
    while (first != NULL && !member_can_sign(first));
    if (first == NULL || !node_id_equal(&first->id, &n->key.id))
        return;
    current = members_level(n->cluster.now->members);
    level = common_level(n, current);
    if (level == current)
        return;
    e = cluster_raise_level(n, level);
    if (e == ERR_OK)
        log_info(LOG_NODE, "the cluster now uses feature level %u", level);
    else
        log_warn(LOG_NODE, "raise the feature level to %u: %s", level,
                 err_text(e));
}

enum err node_level_open(struct node *n)
{
    enum err e = timer_new(n->loop, check_level, n, &n->cluster.level_timer);

    if (e == ERR_OK)
        timer_start_repeat(n->cluster.level_timer, CHECK_MS);
    return e;
}

void node_level_close(struct node *n)
{
    timer_free(n->cluster.level_timer);
    n->cluster.level_timer = NULL;
}

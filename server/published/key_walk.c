#include "server/published/key_walk.h"

#include <stdio.h>
#include <string.h>

#include "raft/consensus.h"
#include "server/published/configs.h"

#define PAGE 200

static void read_page(struct key_walk *w);

static void on_deleted(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct key_walk *w = arg;

    if (e == ERR_OK || e == ERR_CONFLICT || e == ERR_NOT_FOUND)
        read_page(w);
    else
        w->done(w, e);
}

static void on_page(enum err e, const struct consensus_result *r,
                    struct slice entries, void *arg)
{
    struct key_walk *w = arg;
    struct kv_entry entry = {0};
    struct config_key key;

    if (e != ERR_OK && e != ERR_CLOSED && w->source == KEY_WALK_FRESHEST) {
        w->source = KEY_WALK_LOCAL;
        read_page(w);
        return;
    }
    while (e == ERR_OK && consensus_next_entry(&entries, &entry)) {
        snprintf(w->after, sizeof w->after, "%.*s", (int)entry.key.len,
                 (const char *)entry.key.ptr);
        if (config_key_parse(entry.key, &key) != ERR_OK ||
            w->visit(w, &key, &entry))
            continue;
        consensus_write(w->consensus,
                        &(struct kv_command){.kind = KV_DELETE,
                                             .key = entry.key,
                                             .condition = KV_REVISION,
                                             .revision = entry.revision},
                        CONFIGS_KEY_MS, on_deleted, w);
        return;
    }
    /* A key with a NUL would make the walk repeat its page. */
    if (e == ERR_OK && r->has_more && entry.key.len > 0 &&
        strlen(w->after) == entry.key.len)
        read_page(w);
    else
        w->done(w, e);
}

static void read_page(struct key_walk *w)
{
    struct consensus_query q = {.is_strong = w->source != KEY_WALK_LOCAL,
                                .is_list = true,
                                .limit = PAGE};

    consensus_read(
        w->consensus, &q, slice_of_string(w->prefix), slice_of_string(w->after),
        w->source == KEY_WALK_FRESHEST ? CONFIGS_STALE_MS : CONFIGS_KEY_MS,
        on_page, w);
}

void key_walk_start(struct key_walk *w, struct consensus *c)
{
    struct consensus_info info;

    consensus_get_info(c, &info);
    if (w->source == KEY_WALK_FRESHEST && !info.has_leader)
        w->source = KEY_WALK_LOCAL;
    w->consensus = c;
    w->after[0] = '\0';
    read_page(w);
}

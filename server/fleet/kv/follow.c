#include "server/fleet/kv/follow.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/walk.h"

#define READ_MS 5000

struct kv_follow {
    struct kv_follow_config cfg;
    struct kv_watcher watcher;
    struct kv_walk walk;
    uint64_t seen;   /* the latest revision examined */
    uint64_t resets; /* node_kv_resets() when `seen` was set */
    bool is_reading;
    bool is_closed; /* freed when the walk ends */
};

static void begin_read(struct kv_follow *f)
{
    f->is_reading = true;
    if (f->cfg.begin != NULL)
        f->cfg.begin(f->cfg.arg);
    kv_walk_start(&f->walk, node_kv_consensus(f->cfg.kv));
}

static bool take_key(struct kv_walk *w, const struct kv_entry *entry)
{
    struct kv_follow *f = LIST_ENTRY(w, struct kv_follow, walk);

    f->cfg.take(entry, f->cfg.arg);
    return true;
}

static void end_read(struct kv_walk *w, enum err e)
{
    struct kv_follow *f = LIST_ENTRY(w, struct kv_follow, walk);

    f->is_reading = false;
    if (f->is_closed) {
        kv_walk_clear(w);
        free(f);
    } else if (e == ERR_CANCELLED) { /* by kv_follow_reread() */
        begin_read(f);
    } else if (e == ERR_OK || e == ERR_UNSUPPORTED) {
        f->cfg.end(f->cfg.arg);
    }
}

static void on_change(struct kv_watcher *w)
{
    struct kv_follow *f = LIST_ENTRY(w, struct kv_follow, watcher);
    size_t len = strlen(f->cfg.prefix);
    bool concerns_us; /* also set when changes were lost */
    const struct kv_change *c = node_kv_after(f->cfg.kv, f->seen, &concerns_us);

    concerns_us |= f->resets != node_kv_resets(f->cfg.kv);
    f->resets = node_kv_resets(f->cfg.kv);
    for (; c != NULL && !concerns_us; c = node_kv_next(f->cfg.kv, c))
        concerns_us = c->key_len >= len &&
                      memcmp(c->bytes, f->cfg.prefix, len) == 0 &&
                      (f->cfg.is_relevant == NULL ||
                       f->cfg.is_relevant((struct slice){c->bytes, c->key_len},
                                          f->cfg.arg));
    f->seen = node_kv_revision(f->cfg.kv);
    if (concerns_us)
        kv_follow_reread(f);
}

void kv_follow_reread(struct kv_follow *f)
{
    if (f->is_reading)
        kv_walk_cancel(&f->walk);
    else
        begin_read(f);
}

bool kv_follow_is_reading(const struct kv_follow *f)
{
    return f->is_reading;
}

bool kv_follow_is_current(const struct kv_follow *f)
{
    return node_kv_is_current(f->cfg.kv) && !f->is_reading;
}

enum err kv_follow_new(const struct kv_follow_config *cfg,
                       struct kv_follow **out)
{
    struct kv_follow *f = malloc(sizeof *f);

    if (f == NULL)
        return ERR_NOMEM;
    *f = (struct kv_follow){
        .cfg = *cfg,
        .watcher.fn = on_change,
        .walk = {.timeout_ms = READ_MS, .visit = take_key, .done = end_read}};
    snprintf(f->walk.prefix, sizeof f->walk.prefix, "%s", cfg->prefix);
    if (kv_walk_enable_retry(&f->walk, node_kv_loop(cfg->kv)) != ERR_OK) {
        free(f);
        return ERR_NOMEM;
    }
    node_kv_watch(cfg->kv, &f->watcher);
    begin_read(f);
    *out = f;
    return ERR_OK;
}

void kv_follow_free(struct kv_follow *f)
{
    if (f == NULL)
        return;
    node_kv_unwatch(&f->watcher);
    f->is_closed = true;
    if (f->is_reading)
        kv_walk_cancel(&f->walk);
    else
        end_read(&f->walk, ERR_CLOSED);
}

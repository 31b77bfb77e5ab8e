#include "server/kv/follow.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/kv/kv.h"

#define PAGE 500
#define READ_MS 5000

struct kv_follow {
    struct kv_follow_config cfg;
    struct kv_watcher watcher;
    uint64_t seen;   /* the latest revision examined */
    uint64_t resets; /* node_kv_resets() when `seen` was set */
    bool is_reading;
    bool is_stale;  /* a key has changed since reading began */
    bool is_closed; /* freed when the pending read completes */
    char after[KV_KEY_MAX + 1];
};

static void read_page(struct kv_follow *f);

static void begin_read(struct kv_follow *f)
{
    f->is_stale = f->is_reading;
    if (f->is_reading)
        return;
    f->is_reading = true;
    f->after[0] = '\0';
    f->cfg.begin(f->cfg.arg);
    read_page(f);
}

static void end_read(struct kv_follow *f, enum err e)
{
    f->is_reading = false;
    if (f->is_closed)
        free(f);
    else if (f->is_stale)
        begin_read(f);
    else if (e == ERR_OK || e == ERR_UNSUPPORTED)
        f->cfg.end(f->cfg.arg);
}

static void on_page(enum err e, const struct consensus_result *r,
                    struct slice entries, void *arg)
{
    struct kv_follow *f = arg;
    bool is_wanted = e == ERR_OK && !f->is_closed && !f->is_stale;
    struct kv_entry entry = {0};

    while (is_wanted && consensus_next_entry(&entries, &entry))
        f->cfg.take(&entry, f->cfg.arg);
    if (!is_wanted || !r->has_more || entry.key.len >= sizeof f->after) {
        end_read(f, e);
        return;
    }
    memcpy(f->after, entry.key.ptr, entry.key.len);
    f->after[entry.key.len] = '\0';
    read_page(f);
}

static void read_page(struct kv_follow *f)
{
    struct consensus_query r = {.is_list = true, .limit = PAGE};

    consensus_read(node_kv_consensus(f->cfg.kv), &r,
                   slice_of_string(f->cfg.prefix), slice_of_string(f->after),
                   READ_MS, on_page, f);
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
        concerns_us =
            c->key_len >= len && memcmp(c->bytes, f->cfg.prefix, len) == 0;
    f->seen = node_kv_revision(f->cfg.kv);
    if (concerns_us)
        begin_read(f);
}

enum err kv_follow_new(const struct kv_follow_config *cfg,
                       struct kv_follow **out)
{
    struct kv_follow *f = calloc(1, sizeof *f);

    if (f == NULL)
        return ERR_NOMEM;
    f->cfg = *cfg;
    f->watcher.fn = on_change;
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
    if (!f->is_reading)
        free(f);
}

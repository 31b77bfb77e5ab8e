#include "server/fleet/kv/walk.h"

#include <string.h>

#include "base/loop.h"
#include "raft/consensus.h"

#define PAGE 500
/* A deletion discards the rest of its page, and the next keys are often deleted too. */
#define PAGE_AFTER_DELETION 50
#define TIMEOUT_MS 10000
#define RETRY_FIRST_MS 200
#define RETRY_MAX_MS 5000

static void read_page(struct kv_walk *w, uint32_t limit);

static uint64_t timeout_of(const struct kv_walk *w)
{
    return w->timeout_ms != 0 ? w->timeout_ms : TIMEOUT_MS;
}

static void on_deleted(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct kv_walk *w = arg;

    if (e == ERR_OK || e == ERR_CONFLICT || e == ERR_NOT_FOUND)
        read_page(w, PAGE_AFTER_DELETION);
    else
        w->done(w, e);
}

static void handle_failed_read(struct kv_walk *w, enum err e)
{
    if (e != ERR_CLOSED && w->source == KV_WALK_FRESHEST) {
        w->source = KV_WALK_LOCAL;
        read_page(w, PAGE);
    } else if (e != ERR_CLOSED && e != ERR_UNSUPPORTED && w->retry != NULL) {
        timer_start(w->retry, backoff_fail(&w->backoff, 0));
    } else {
        w->done(w, e);
    }
}

static void on_page(enum err e, const struct consensus_result *r,
                    struct slice entries, void *arg)
{
    struct kv_walk *w = arg;
    struct kv_entry entry = {0};

    while (e == ERR_OK && !w->is_cancelled &&
           consensus_next_entry(&entries, &entry)) {
        if (entry.key.len > sizeof w->after) {
            e = ERR_PROTO;
            break;
        }
        memcpy(w->after, entry.key.ptr, entry.key.len);
        w->after_len = entry.key.len;
        if (w->visit(w, &entry))
            continue;
        consensus_write(w->consensus,
                        &(struct kv_command){.kind = KV_DELETE,
                                             .key = entry.key,
                                             .condition = KV_REVISION,
                                             .revision = entry.revision},
                        timeout_of(w), on_deleted, w);
        return;
    }
    if (w->is_cancelled)
        w->done(w, ERR_CANCELLED);
    else if (e != ERR_OK)
        handle_failed_read(w, e);
    else if (r->has_more && entry.key.len > 0)
        read_page(w, PAGE);
    else
        w->done(w, ERR_OK);
}

static void read_page(struct kv_walk *w, uint32_t limit)
{
    struct consensus_query q = {.is_strong = w->source != KV_WALK_LOCAL,
                                .is_list = true,
                                .limit = limit};

    consensus_read(w->consensus, &q, slice_of_string(w->prefix),
                   (struct slice){w->after, w->after_len},
                   w->source == KV_WALK_FRESHEST ? KV_STALE_AFTER_MS
                                                 : timeout_of(w),
                   on_page, w);
}

static void on_retry(struct timer *t, void *arg)
{
    read_page(arg, PAGE);
}

enum err kv_walk_enable_retry(struct kv_walk *w, struct loop *loop)
{
    return timer_new(loop, on_retry, w, &w->retry);
}

void kv_walk_clear(struct kv_walk *w)
{
    timer_free(w->retry);
    w->retry = NULL;
}

void kv_walk_start(struct kv_walk *w, struct consensus *c)
{
    struct consensus_info info;

    consensus_get_info(c, &info);
    if (w->source == KV_WALK_FRESHEST && !info.has_leader)
        w->source = KV_WALK_LOCAL;
    w->consensus = c;
    w->after_len = 0;
    w->is_cancelled = false;
    backoff_init(&w->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    read_page(w, PAGE);
}

void kv_walk_cancel(struct kv_walk *w)
{
    w->is_cancelled = true;
    if (w->retry == NULL || !timer_is_active(w->retry))
        return;
    timer_stop(w->retry);
    w->done(w, ERR_CANCELLED);
}

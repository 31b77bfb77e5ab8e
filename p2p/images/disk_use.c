#include "images/disk_use.h"

#include <assert.h>

#include "base/minmax.h"

/* The part of `span_ms` that remains of a period that began at `since_ms`; 0 means "never". */
static uint64_t time_left(uint64_t since_ms, uint64_t span_ms, uint64_t now_ms)
{
    if (since_ms == 0 || since_ms >= now_ms + span_ms ||
        now_ms >= since_ms + span_ms)
        return 0;
    return since_ms + span_ms - now_ms;
}

static uint64_t handles_left(const struct disk_use *u, uint64_t now_ms)
{
    uint64_t left = 0;

    for (size_t i = 0; i < USE_HANDLES; i++)
        left = max_u64(
            left, time_left(u->handles[i].renewed_ms, USE_HANDLE_MS, now_ms));
    return left;
}

void disk_use_resume(struct disk_use *u, uint64_t now_ms)
{
    struct use_saved *s = &u->saved;

    if (s->connections > 0) {
        s->lost += s->connections;
        s->lost_ms = now_ms;
        s->connections = 0;
        u->has_changed = true;
    }
    /* This handle stands in for the clients until they have renewed theirs. */
    if (s->has_handles)
        u->handles[0].renewed_ms = now_ms;
}

void disk_use_connect(struct disk_use *u)
{
    u->connections++;
}

void disk_use_disconnect(struct disk_use *u, uint64_t now_ms)
{
    u->connections -= u->connections > 0;
    u->closed_ms = now_ms;
}

void disk_use_renew(struct disk_use *u, uint64_t client, uint64_t now_ms)
{
    size_t at = 0;

    assert(client != 0);
    for (size_t i = 1; i < USE_HANDLES && u->handles[at].client != client; i++)
        if (u->handles[i].client == client ||
            u->handles[i].renewed_ms < u->handles[at].renewed_ms)
            at = i;
    u->has_unread_handle |= u->handles[at].client != client;
    u->handles[at].client = client;
    u->handles[at].renewed_ms = now_ms;
}

void disk_use_release(struct disk_use *u, uint64_t client, uint64_t now_ms)
{
    for (size_t i = 0; i < USE_HANDLES; i++) {
        if (u->handles[i].client != client)
            continue;
        u->handles[i].client = u->handles[i].renewed_ms = 0;
        u->closed_ms = now_ms;
        u->has_unread_handle = false;
    }
}

/* The holder of a handle reads over HTTP too, and its last reads may arrive after it has released
 * the handle. Those reads must not count for a day. */
void disk_use_read(struct disk_use *u, uint64_t now_ms)
{
    u->has_unread_handle = false;
    if (time_left(u->saved.read_ms, USE_HOUR_MS, now_ms) > 0 ||
        u->saved.has_handles)
        return;
    u->saved.read_ms = now_ms;
    u->has_changed = true;
}

void disk_use_settle(struct disk_use *u)
{
    u->closed_ms = 0;
}

static struct use_report make_report(const struct disk_use *u, uint64_t now_ms)
{
    const struct use_saved *s = &u->saved;
    bool was_open = u->report.kind == USE_OPEN;
    uint64_t recent_ms = max_u64(s->read_ms, s->lost > 0 ? s->lost_ms : 0);

    if (s->connections > 0 || s->has_handles)
        return was_open &&
                       time_left(u->report.used_ms, USE_REFRESH_MS, now_ms) > 0
                   ? u->report
                   : (struct use_report){USE_OPEN, now_ms};
    return (struct use_report){
        time_left(recent_ms, USE_REPORT_MS, now_ms) > 0 ? USE_RECENT : USE_NONE,
        was_open ? now_ms : max_u64(u->report.used_ms, recent_ms)};
}

bool disk_use_update(struct disk_use *u, uint64_t now_ms)
{
    struct use_saved *s = &u->saved, old = u->saved;
    bool is_closing = time_left(u->closed_ms, USE_CLOSE_MS, now_ms) > 0;
    bool has_changed = u->has_changed;
    struct use_report report;

    if (!is_closing || u->connections > s->connections)
        s->connections = u->connections;
    s->has_handles =
        handles_left(u, now_ms) > 0 || (is_closing && s->has_handles);
    if (time_left(s->lost_ms, USE_REPORT_MS, now_ms) == 0)
        s->lost = 0;
    report = make_report(u, now_ms);
    has_changed |= s->connections != old.connections ||
                   s->has_handles != old.has_handles ||
                   report.kind != u->report.kind ||
                   report.used_ms != u->report.used_ms;
    u->report = report;
    u->has_changed = false;
    return has_changed;
}

bool disk_use_has_ended(const struct disk_use *u, uint64_t now_ms)
{
    struct disk_use settled = *u;

    disk_use_settle(&settled);
    (void)disk_use_update(&settled, now_ms);
    return settled.report.kind == USE_NONE;
}

uint64_t disk_use_wait(const struct disk_use *u, uint64_t now_ms)
{
    uint64_t left = time_left(u->closed_ms, USE_CLOSE_MS, now_ms);

    if (left == 0)
        left = handles_left(u, now_ms);
    return left > 0 ? left : UINT64_MAX;
}

bool use_report_is_current(const struct use_report *r, uint64_t now_ms)
{
    return use_report_demand(r, 0, now_ms) > 0;
}

uint64_t use_report_demand(const struct use_report *r, uint64_t unused_after_ms,
                           uint64_t now_ms)
{
    uint64_t span_ms =
        max_u64(unused_after_ms, r->kind != USE_NONE ? USE_REPORT_MS : 0);

    return time_left(r->used_ms, span_ms, now_ms);
}

#include "server/node/audit.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/escape.h"
#include "base/log.h"

#define VALUE_MAX 1000 /* bytes of a value, escaped */
#define LINE_SIZE 11264
#define DEFERRED_MAX (1u << 20) /* bytes */

/* The number of slots for repeatedly refused callers. The last slot is shared
 * by all callers that found no free one, so that many addresses cannot flood
 * the file. */
#define SOURCES 33
#define WINDOW_MIN_MS 60000
#define WINDOW_MAX_MS 3600000

struct audit_text {
    char at[LINE_SIZE];
    size_t len;
};

struct audit_source {
    char *who;      /* JSON members that identify the caller; NULL: free slot */
    uint64_t count; /* refusals that are not written yet */
    uint64_t window_ms; /* interval between two counts */
    uint64_t until_ms;  /* monotonic */
};

struct audit {
    uint64_t max_bytes;
    atomic_ullong last_id;
    /* Entries that arrived while the disk was stalled. Each ends with a NUL. */
    pthread_mutex_t deferred_lock; /* protects the next two fields */
    struct buf deferred;
    uint64_t deferred_lost;
    pthread_mutex_t lock; /* protects the following fields */
    struct line_file file;
    uint64_t lost; /* lines lost since the last successful write */
    struct audit_source sources[SOURCES];
};

/* ---- a line -------------------------------------------------------------*/

static void add_bytes(struct audit_text *t, const char *bytes, size_t len)
{
    assert(len < sizeof t->at - t->len);
    memcpy(t->at + t->len, bytes, len);
    t->len += len;
    t->at[t->len] = '\0';
}

static void add_member(struct audit_text *t, const char *name,
                       const char *value)
{
    struct slice in = {(const uint8_t *)value,
                       value != NULL ? strlen(value) : 0};
    char escaped[VALUE_MAX];

    if (in.len == 0)
        return;
    add_bytes(t, ",\"", 2);
    add_bytes(t, name, strlen(name));
    add_bytes(t, "\":\"", 3);
    add_bytes(t, escaped,
              escape_text(ESCAPE_JSON, &in, escaped, sizeof escaped));
    add_bytes(t, "\"", 1);
}

static void add_number(struct audit_text *t, const char *name, uint64_t value)
{
    char text[64];
    int len = snprintf(text, sizeof text, ",\"%s\":%" PRIu64, name, value);

    add_bytes(t, text, (size_t)len);
}

static void add_caller(struct audit_text *t, const struct audit_entry *e)
{
    add_member(t, "by", e->by);
    add_member(t, "name", e->name);
    add_member(t, "address", e->address);
    if (e->status != 0)
        add_number(t, "status", e->status);
    if (e->is_login)
        add_member(t, "action", e->action);
}

static void add_action(struct audit_text *t, const struct audit_entry *e)
{
    add_member(t, "method", e->method);
    if (!e->is_login)
        add_member(t, "action", e->action);
    add_member(t, "target", e->target);
    add_member(t, "object", e->object);
    add_member(t, "change", e->change);
    add_member(t, "request", e->request);
    add_member(t, "reason", e->reason);
}

/* ---- writing ------------------------------------------------------------*/

static enum err write_members(struct audit *a, const char *members)
{
    uint64_t now = clock_wall_ms();
    uint64_t id = now > a->last_id ? now : a->last_id + 1;
    char line[LINE_SIZE + 100], time[CLOCK_RFC3339_SIZE];
    enum err e;
    int len;

    clock_rfc3339(now, time);
    len =
        snprintf(line, sizeof line, "{\"id\":%" PRIu64 ",\"time\":\"%s\"%s}\n",
                 id, time, members);
    e = line_file_append(&a->file, a->max_bytes, line, (size_t)len);
    if (e == ERR_OK)
        a->last_id = id;
    return e;
}

/* [lock] */
static void write_line(struct audit *a, const struct audit_text *t)
{
    struct audit_text gap = {0};
    enum err e = ERR_OK;

    if (a->lost > 0) {
        add_member(&gap, "by", "node");
        add_member(&gap, "action", "loseAuditLines");
        add_number(&gap, "count", a->lost);
        e = write_members(a, gap.at);
        if (e == ERR_OK)
            a->lost = 0;
    }
    if (e == ERR_OK)
        e = write_members(a, t->at);
    if (e != ERR_OK && a->lost++ == 0)
        log_warn(LOG_NODE,
                 "cannot write the audit log %s: %s; entries are lost until "
                 "writing succeeds",
                 a->file.path, err_text(e));
}

/* ---- a stalled disk -----------------------------------------------------*/

static void defer_line(struct audit *a, const struct audit_text *t)
{
    pthread_mutex_lock(&a->deferred_lock);
    a->deferred_lost += buf_add(&a->deferred, t->at, t->len + 1) != ERR_OK;
    pthread_mutex_unlock(&a->deferred_lock);
}

/* [lock] */
static void write_deferred(struct audit *a)
{
    struct buf lines;

    pthread_mutex_lock(&a->deferred_lock);
    lines = a->deferred;
    buf_init(&a->deferred, DEFERRED_MAX);
    a->lost += a->deferred_lost;
    a->deferred_lost = 0;
    pthread_mutex_unlock(&a->deferred_lock);
    for (size_t at = 0; at < lines.len;) {
        const char *line = (const char *)lines.ptr + at;
        struct audit_text t = {0};

        add_bytes(&t, line, strlen(line));
        write_line(a, &t);
        at += t.len + 1;
    }
    buf_clear(&lines);
}

/* ---- repeated refusals --------------------------------------------------*/

static void write_count(struct audit *a, struct audit_source *s)
{
    struct audit_text t = {0};

    add_bytes(&t, s->who, strlen(s->who));
    add_number(&t, "count", s->count);
    write_line(a, &t);
    s->count = 0;
}

/* [lock] Write the counts that are due. The interval grows for a caller that
 * continues, and the slot of a caller that has stopped is freed. */
static void end_windows(struct audit *a, uint64_t now)
{
    for (size_t i = 0; i < SOURCES; i++) {
        struct audit_source *s = &a->sources[i];

        if (s->who == NULL || now < s->until_ms)
            continue;
        if (s->count > 0) {
            write_count(a, s);
            s->window_ms = s->window_ms * 4 < WINDOW_MAX_MS ? s->window_ms * 4
                                                            : WINDOW_MAX_MS;
            s->until_ms = now + s->window_ms;
        } else {
            free(s->who);
            s->who = NULL;
        }
    }
}

/* Returns the caller's slot, or else a free one, or else the shared last slot. */
static struct audit_source *find_source(struct audit *a, const char *who)
{
    struct audit_source *free_one = NULL;

    for (size_t i = 0; i < SOURCES - 1; i++) {
        struct audit_source *s = &a->sources[i];

        if (s->who != NULL && strcmp(s->who, who) == 0)
            return s;
        if (s->who == NULL && free_one == NULL)
            free_one = s;
    }
    return free_one != NULL ? free_one : &a->sources[SOURCES - 1];
}

/* [lock] Returns true if the refusal was counted and needs no line of its own. */
static bool count_refused(struct audit *a, const char *who, uint64_t now)
{
    struct audit_source *s = find_source(a, who);
    bool is_shared = s == &a->sources[SOURCES - 1];
    bool is_new = s->who == NULL;

    if (is_new) {
        s->who = strdup(is_shared ? ",\"by\":\"others\"" : who);
        s->count = 0;
        s->window_ms = WINDOW_MIN_MS;
        s->until_ms = now + s->window_ms;
    }
    if (s->who == NULL || (is_new && !is_shared))
        return false;
    s->count++;
    return true;
}

void audit_add(struct audit *a, const struct audit_entry *e)
{
    struct audit_text t = {0};
    uint64_t now = clock_mono_ms();

    if (a == NULL)
        return;
    add_caller(&t, e);
    if (disk_is_stalled()) {
        add_action(&t, e);
        defer_line(a, &t);
        return;
    }
    pthread_mutex_lock(&a->lock);
    write_deferred(a);
    end_windows(a, now);
    if (!e->is_refused || !count_refused(a, t.at, now)) {
        add_action(&t, e);
        write_line(a, &t);
    }
    pthread_mutex_unlock(&a->lock);
}

/* ---- reading ------------------------------------------------------------*/

enum err audit_walk(struct audit *a, uint64_t before, line_fn *fn, void *arg)
{
    struct line_range range = {.id = before != 0 ? before : UINT64_MAX};

    if (!disk_is_stalled()) {
        pthread_mutex_lock(&a->lock);
        write_deferred(a);
        end_windows(a, clock_mono_ms());
        pthread_mutex_unlock(&a->lock);
    }
    return line_file_walk(a->file.path, range, fn, arg);
}

uint64_t audit_last_id(const struct audit *a)
{
    return a->last_id;
}

/* ---- opening ------------------------------------------------------------*/

enum err audit_open(const char *data_dir, uint64_t max_bytes,
                    struct audit **out)
{
    struct audit *a = calloc(1, sizeof *a);
    enum err e;

    if (a == NULL)
        return ERR_NOMEM;
    a->max_bytes = max_bytes;
    pthread_mutex_init(&a->lock, NULL);
    pthread_mutex_init(&a->deferred_lock, NULL);
    buf_init(&a->deferred, DEFERRED_MAX);
    e = line_file_open(&a->file, data_dir, "audit");
    a->last_id = a->file.last_id;
    if (e != ERR_OK)
        log_warn(LOG_NODE, "cannot open the audit log %s: %s", a->file.path,
                 err_text(e));
    *out = a;
    return ERR_OK;
}

void audit_close(struct audit *a)
{
    if (a == NULL)
        return;
    write_deferred(a);
    for (size_t i = 0; i < SOURCES; i++) {
        struct audit_source *s = &a->sources[i];

        if (s->who != NULL && s->count > 0)
            write_count(a, s);
        free(s->who);
    }
    line_file_close(&a->file);
    pthread_mutex_destroy(&a->lock);
    pthread_mutex_destroy(&a->deferred_lock);
    free(a);
}

/* The audit log is appended to, and read backwards from its end. */
#include "server/node/audit.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/escape.h"
#include "base/log.h"

#define VALUE_MAX 1000 /* bytes of a value, escaped */
#define LINE_SIZE 11264
#define BLOCK_SIZE 65536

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
    char path[PATH_MAX + 16], old_path[PATH_MAX + 16];
    uint64_t max_bytes;   /* of one file */
    pthread_mutex_t lock; /* protects the following fields */
    int fd;               /* -1: not open */
    uint64_t size;
    uint64_t last_id;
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

static enum err open_file(struct audit *a, int flags)
{
    struct stat st;

    a->fd = open(a->path, O_RDWR | O_APPEND | O_CLOEXEC | flags, 0600);
    if (a->fd < 0 || fstat(a->fd, &st) != 0)
        return err_from_errno(errno);
    a->size = (uint64_t)st.st_size;
    return ERR_OK;
}

static enum err rotate_if_full(struct audit *a, size_t len)
{
    if (a->fd >= 0 && a->size + len > a->max_bytes && a->size > 0) {
        /* An operator may have deleted the file. */
        if (rename(a->path, a->old_path) != 0 && errno != ENOENT)
            return err_from_errno(errno);
        close(a->fd);
        a->fd = -1;
    }
    return a->fd < 0 ? open_file(a, O_CREAT) : ERR_OK;
}

/* Append the complete line or nothing. */
static enum err append_line(struct audit *a, const char *line, size_t len)
{
    enum err e = rotate_if_full(a, len);
    ssize_t n;

    if (e != ERR_OK)
        return e;
    n = write(a->fd, line, len);
    if (n == (ssize_t)len) {
        a->size += len;
        return ERR_OK;
    }
    e = n < 0 ? err_from_errno(errno) : ERR_NO_SPACE;
    if (n > 0)
        (void)!ftruncate(a->fd, (off_t)a->size);
    return e;
}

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
    e = append_line(a, line, (size_t)len);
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
                 a->path, err_text(e));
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
    pthread_mutex_lock(&a->lock);
    end_windows(a, now);
    if (!e->is_refused || !count_refused(a, t.at, now)) {
        add_action(&t, e);
        write_line(a, &t);
    }
    pthread_mutex_unlock(&a->lock);
}

/* ---- reading ------------------------------------------------------------*/

struct audit_reader {
    uint64_t before;
    audit_line_fn *fn;
    void *arg;
    bool has_ended;
};

static void report_line(struct audit_reader *r, const char *line, size_t len)
{
    static const char head[] = "{\"id\":";
    uint64_t id = 0;
    size_t at = strlen(head);

    /* After a power failure a line may contain arbitrary bytes. */
    if (len <= at || memcmp(line, head, at) != 0 || line[len - 1] != '}')
        return;
    for (; at < len && line[at] >= '0' && line[at] <= '9'; at++)
        id = id * 10 + (uint64_t)(line[at] - '0');
    if (r->before == 0 || id < r->before)
        r->has_ended = !r->fn(id, line, len, r->arg);
}

/* Report the lines of a block, last first, except for a partial line at its
 * start. Returns the number of bytes consumed. */
static size_t report_block(struct audit_reader *r, const char *block,
                           size_t len, bool is_first)
{
    size_t end = len, done = len;

    while (end > 0 && !r->has_ended) {
        const char *before = memrchr(block, '\n', end);
        size_t begin = before != NULL ? (size_t)(before - block) + 1 : 0;

        if (before == NULL && !is_first)
            break;
        report_line(r, block + begin, end - begin);
        done = end = begin > 0 ? begin - 1 : 0;
    }
    return len - done;
}

static enum err read_lines(struct audit_reader *r, int fd, uint64_t size)
{
    char *block = malloc(BLOCK_SIZE);
    enum err e = block != NULL ? ERR_OK : ERR_NOMEM;

    while (e == ERR_OK && size > 0 && !r->has_ended) {
        size_t len = size < BLOCK_SIZE ? (size_t)size : BLOCK_SIZE, done;
        ssize_t n = pread(fd, block, len, (off_t)(size - len));

        if (n != (ssize_t)len) {
            e = n < 0 ? err_from_errno(errno) : ERR_IO;
            break;
        }
        done = report_block(r, block, len, len == size);
        /* No line is as long as a block. */
        size -= done > 0 ? done : len;
    }
    free(block);
    return e;
}

/* A missing file counts as empty. */
static enum err open_to_read(const char *path, int *fd, uint64_t *size)
{
    struct stat st;

    *size = 0;
    *fd = open(path, O_RDONLY | O_CLOEXEC);
    if (*fd < 0)
        return errno == ENOENT ? ERR_OK : err_from_errno(errno);
    if (fstat(*fd, &st) != 0)
        return err_from_errno(errno);
    *size = (uint64_t)st.st_size;
    return ERR_OK;
}

enum err audit_walk(struct audit *a, uint64_t before, audit_line_fn *fn,
                    void *arg)
{
    struct audit_reader r = {.before = before, .fn = fn, .arg = arg};
    uint64_t size, old_size = 0;
    int fd, old_fd = -1;
    enum err e;

    /* The lock excludes a rotation between the two opens. Open files only grow. */
    pthread_mutex_lock(&a->lock);
    end_windows(a, clock_mono_ms());
    e = open_to_read(a->path, &fd, &size);
    if (e == ERR_OK)
        e = open_to_read(a->old_path, &old_fd, &old_size);
    pthread_mutex_unlock(&a->lock);
    if (e == ERR_OK)
        e = read_lines(&r, fd, size);
    if (e == ERR_OK && !r.has_ended)
        e = read_lines(&r, old_fd, old_size);
    if (fd >= 0)
        close(fd);
    if (old_fd >= 0)
        close(old_fd);
    return e;
}

/* ---- opening ------------------------------------------------------------*/

/* Remove an incomplete last line, which a crash during a write leaves behind. */
static enum err drop_torn_line(struct audit *a)
{
    char block[LINE_SIZE];
    uint64_t end = a->size;

    while (end > 0) {
        size_t len = end < sizeof block ? (size_t)end : sizeof block;
        const char *last;

        if (pread(a->fd, block, len, (off_t)(end - len)) != (ssize_t)len)
            return ERR_IO;
        last = memrchr(block, '\n', len);
        end -= len;
        if (last != NULL) {
            end += (size_t)(last - block) + 1;
            break;
        }
    }
    if (end < a->size && ftruncate(a->fd, (off_t)end) != 0)
        return err_from_errno(errno);
    a->size = end;
    return ERR_OK;
}

static bool store_last_id(uint64_t id, const char *line, size_t len, void *arg)
{
    *(uint64_t *)arg = id;
    return false;
}

enum err audit_open(const char *data_dir, uint64_t max_bytes,
                    struct audit **out)
{
    struct audit *a = calloc(1, sizeof *a);
    enum err e;

    if (a == NULL)
        return ERR_NOMEM;
    snprintf(a->path, sizeof a->path, "%s/audit", data_dir);
    snprintf(a->old_path, sizeof a->old_path, "%s/audit.old", data_dir);
    a->max_bytes = max_bytes / 2;
    pthread_mutex_init(&a->lock, NULL);
    e = open_file(a, 0);
    if (e == ERR_OK)
        e = drop_torn_line(a);
    if (e == ERR_OK || e == ERR_NOT_FOUND)
        e = audit_walk(a, 0, store_last_id, &a->last_id);
    if (e != ERR_OK)
        log_warn(LOG_NODE, "cannot open the audit log %s: %s", a->path,
                 err_text(e));
    *out = a;
    return ERR_OK;
}

void audit_close(struct audit *a)
{
    if (a == NULL)
        return;
    for (size_t i = 0; i < SOURCES; i++) {
        struct audit_source *s = &a->sources[i];

        if (s->who != NULL && s->count > 0)
            write_count(a, s);
        free(s->who);
    }
    if (a->fd >= 0)
        close(a->fd);
    pthread_mutex_destroy(&a->lock);
    free(a);
}

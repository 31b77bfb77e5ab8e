/* The file has a head of HEAD_SIZE bytes, and then all places for minutes and for hours,
 * each with the numbers of a struct timeline_point, little-endian. A period has the place
 * `number` modulo their count, so a place tells whether it is of this round or of an
 * earlier one. */
#include "server/api/status/timeline.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"

#define HEAD "firn-history 1\n"
#define HEAD_SIZE (sizeof HEAD - 1)
#define POINT_SIZE 40
#define DAY_POINTS 1440

static const struct {
    const char *name;
    uint32_t period_s;
    size_t len; /* periods that are kept */
    off_t at;   /* in the file; 0: not there */
} spans[TIMELINE_SPANS] = {
    [TIMELINE_RECENT] = {"10m", 2, 300, 0},
    [TIMELINE_DAY] = {"24h", 60, DAY_POINTS, HEAD_SIZE},
    [TIMELINE_YEAR] = {"1y", 3600, TIMELINE_POINTS_MAX,
                       HEAD_SIZE + DAY_POINTS *POINT_SIZE},
};

/* The last minute and hour on their way to the file. */
struct timeline_write {
    struct work work;
    int fd;
    int error; /* errno */
    bool is_running;
    bool is_failing; /* and that was logged */
    struct timeline_point points[TIMELINE_SPANS];
};

struct timeline {
    struct loop *loop;
    struct workers *workers;
    struct timeline_point *at[TIMELINE_SPANS];
    struct timeline_point last; /* what was noted last */
    uint64_t minute;            /* that of `last` */
    bool has_last;
    struct timeline_write write;
};

const char *timeline_span_name(enum timeline_span s)
{
    return spans[s].name;
}

uint32_t timeline_period_s(enum timeline_span s)
{
    return spans[s].period_s;
}

/* ---- the file ---------------------------------------------------------------*/

static void put_point(const struct timeline_point *p,
                      uint8_t out[static POINT_SIZE])
{
    const uint64_t v[] = {p->number, p->received, p->sent, p->stored, p->peers};

    for (size_t i = 0; i < POINT_SIZE; i++)
        out[i] = (uint8_t)(v[i / 8] >> (8 * (i % 8)));
}

static bool get_point(struct cursor *c, struct timeline_point *p)
{
    return cursor_u64le(c, &p->number) && cursor_u64le(c, &p->received) &&
           cursor_u64le(c, &p->sent) && cursor_u64le(c, &p->stored) &&
           cursor_u64le(c, &p->peers);
}

/* Damaged places, and what an interrupted write left, do not count. */
static void read_span(struct timeline *h, enum timeline_span s)
{
    size_t size = spans[s].len * POINT_SIZE;
    uint8_t *bytes = malloc(size);
    ssize_t len =
        bytes != NULL ? pread(h->write.fd, bytes, size, spans[s].at) : 0;
    struct timeline_point p;
    struct cursor c;

    cursor_init(&c, bytes, len > 0 ? (size_t)len : 0);
    for (size_t i = 0; i < spans[s].len && get_point(&c, &p); i++)
        if (p.number > 0 && p.number % spans[s].len == i)
            h->at[s][i] = p;
    free(bytes);
}

static void open_file(struct timeline *h, const char *dir)
{
    char path[PATH_MAX], head[HEAD_SIZE];
    int fd;

    snprintf(path, sizeof path, "%s/history", dir);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    h->write.fd = fd;
    if (fd < 0) {
        log_warn(LOG_NODE, "the history is not kept: %s: %s", path,
                 strerror(errno));
        return;
    }
    if (pread(fd, head, HEAD_SIZE, 0) == (ssize_t)HEAD_SIZE &&
        memcmp(head, HEAD, HEAD_SIZE) == 0) {
        read_span(h, TIMELINE_DAY);
        read_span(h, TIMELINE_YEAR);
        return;
    }
    /* A new file, or one of no use. */
    if (ftruncate(fd, 0) != 0 ||
        pwrite(fd, HEAD, HEAD_SIZE, 0) != (ssize_t)HEAD_SIZE)
        log_warn(LOG_NODE, "the history is not kept: %s: %s", path,
                 strerror(errno));
}

static void write_points(struct work *work)
{
    struct timeline_write *w = LIST_ENTRY(work, struct timeline_write, work);
    uint8_t bytes[POINT_SIZE];

    w->error = 0;
    for (int s = 0; s < TIMELINE_SPANS; s++) {
        const struct timeline_point *p = &w->points[s];
        off_t place = (off_t)(p->number % spans[s].len) * POINT_SIZE;

        if (spans[s].at == 0 || p->number == 0)
            continue;
        put_point(p, bytes);
        if (pwrite(w->fd, bytes, sizeof bytes, spans[s].at + place) !=
            (ssize_t)sizeof bytes)
            w->error = errno != 0 ? errno : EIO;
    }
}

static void on_written(struct work *work)
{
    struct timeline_write *w = LIST_ENTRY(work, struct timeline_write, work);

    w->is_running = false;
    if (w->error != 0 && !w->is_failing)
        log_warn(LOG_NODE, "the history is not kept until this works: %s",
                 strerror(w->error));
    w->is_failing = w->error != 0;
}

static struct timeline_point *find_point(const struct timeline *h,
                                         enum timeline_span s, uint64_t number)
{
    return &h->at[s][number % spans[s].len];
}

/* The minute of `last` and its hour. A disk that is busy for more than a minute loses
 * some. */
static void save(struct timeline *h)
{
    struct timeline_write *w = &h->write;

    if (w->fd < 0 || w->is_running || !h->has_last)
        return;
    w->points[TIMELINE_DAY] = *find_point(h, TIMELINE_DAY, h->minute);
    w->points[TIMELINE_YEAR] = *find_point(h, TIMELINE_YEAR, h->minute / 60);
    w->is_running = true;
    workers_submit(h->workers, &w->work);
}

/* ---- periods ------------------------------------------------------------------*/

void timeline_note(struct timeline *h, uint64_t wall_ms,
                   const struct timeline_point *now)
{
    uint64_t minute = wall_ms / 60000;

    if (h->has_last && minute != h->minute)
        save(h);
    for (int s = 0; s < TIMELINE_SPANS && h->has_last; s++) {
        uint64_t number = wall_ms / 1000 / spans[s].period_s;
        struct timeline_point *p = find_point(h, (enum timeline_span)s, number);

        if (p->number != number)
            *p = (struct timeline_point){.number = number};
        p->received += now->received - h->last.received;
        p->sent += now->sent - h->last.sent;
        p->stored = now->stored;
        p->peers = now->peers;
    }
    h->last = *now;
    h->has_last = true;
    h->minute = minute;
}

size_t timeline_list(const struct timeline *h, enum timeline_span s,
                     uint64_t wall_ms,
                     struct timeline_point out[static TIMELINE_POINTS_MAX])
{
    uint64_t now = wall_ms / 1000 / spans[s].period_s;
    uint64_t from = now > spans[s].len ? now - spans[s].len : 0;
    size_t n = 0;

    for (uint64_t number = from; number < now; number++) {
        const struct timeline_point *p = find_point(h, s, number);

        if (p->number == number && number > 0)
            out[n++] = *p;
    }
    return n;
}

/* ---- life ---------------------------------------------------------------------*/

enum err timeline_new(struct loop *l, struct workers *w, const char *dir,
                      struct timeline **out)
{
    struct timeline *h = calloc(1, sizeof *h);

    if (h == NULL)
        return ERR_NOMEM;
    h->loop = l;
    h->workers = w;
    h->write.fd = -1;
    h->write.work.run = write_points;
    h->write.work.done = on_written;
    for (int s = 0; s < TIMELINE_SPANS; s++) {
        h->at[s] = calloc(spans[s].len, sizeof *h->at[s]);
        if (h->at[s] == NULL) {
            timeline_free(h);
            return ERR_NOMEM;
        }
    }
    open_file(h, dir);
    *out = h;
    return ERR_OK;
}

void timeline_free(struct timeline *h)
{
    if (h == NULL)
        return;
    while (h->write.is_running)
        loop_run_once(h->loop, 100);
    save(h);
    while (h->write.is_running)
        loop_run_once(h->loop, 100);
    if (h->write.fd >= 0)
        close(h->write.fd);
    for (int s = 0; s < TIMELINE_SPANS; s++)
        free(h->at[s]);
    free(h);
}

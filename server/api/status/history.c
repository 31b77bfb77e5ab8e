/* The history, its file, and GET /history.
 *
 * The file has a header of HEAD_SIZE bytes, followed by a ring of minutes and a ring
 * of hours. Each slot holds the first five fields of a struct history_point,
 * little-endian. A period uses the slot `number` modulo the ring's length, so the
 * stored number shows whether a slot is current or stale. */
#include "server/api/status/history.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "blobs/traffic.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"
#include "transfers/transfers.h"

#define HEAD "firn-history 1\n"
#define HEAD_SIZE (sizeof HEAD - 1)
#define POINT_SIZE 40

static const struct {
    const char *name;
    uint32_t period_s;
    size_t len; /* periods that are kept */
    off_t at;   /* file offset; 0: not saved */
} spans[HISTORY_SPANS] = {
    [HISTORY_RECENT] = {"10m", 2, 300, 0},
    [HISTORY_DAY] = {"24h", 60, HISTORY_DAY_POINTS, HEAD_SIZE},
    [HISTORY_YEAR] = {"1y", 3600, HISTORY_POINTS_MAX,
                      HEAD_SIZE + HISTORY_DAY_POINTS *POINT_SIZE},
};

/* The latest minute and hour, while a worker writes them to the file. */
struct history_write {
    struct work work;
    int fd;
    int error; /* errno */
    bool is_running;
    bool is_failing; /* the error was logged */
    struct history_point points[HISTORY_SPANS];
};

struct history {
    struct loop *loop;
    struct workers *workers;
    struct history_point *at[HISTORY_SPANS];
    struct history_point last; /* the latest sample */
    uint64_t minute;           /* of that sample */
    uint64_t first_minute;     /* earliest in this process */
    bool has_last;
    struct history_write write;
};

const char *history_span_name(enum history_span s)
{
    return spans[s].name;
}

uint32_t history_period_s(enum history_span s)
{
    return spans[s].period_s;
}

/* ---- the file ---------------------------------------------------------------*/

static void put_point(const struct history_point *p,
                      uint8_t out[static POINT_SIZE])
{
    const uint64_t v[] = {p->number, p->received, p->sent, p->stored, p->peers};

    for (size_t i = 0; i < POINT_SIZE; i++)
        out[i] = (uint8_t)(v[i / 8] >> (8 * (i % 8)));
}

static bool get_point(struct cursor *c, struct history_point *p)
{
    return cursor_u64le(c, &p->number) && cursor_u64le(c, &p->received) &&
           cursor_u64le(c, &p->sent) && cursor_u64le(c, &p->stored) &&
           cursor_u64le(c, &p->peers);
}

/* Damaged and partly written slots are ignored. */
static void read_span(struct history *h, enum history_span s)
{
    size_t size = spans[s].len * POINT_SIZE;
    uint8_t *bytes = malloc(size);
    ssize_t len =
        bytes != NULL ? pread(h->write.fd, bytes, size, spans[s].at) : 0;
    struct history_point p = {0};
    struct cursor c;

    cursor_init(&c, bytes, len > 0 ? (size_t)len : 0);
    for (size_t i = 0; i < spans[s].len && get_point(&c, &p); i++)
        if (p.number > 0 && p.number % spans[s].len == i)
            h->at[s][i] = p;
    free(bytes);
}

static void open_file(struct history *h, const char *dir)
{
    char path[PATH_MAX], head[HEAD_SIZE];
    int fd;

    snprintf(path, sizeof path, "%s/history", dir);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    h->write.fd = fd;
    if (fd < 0) {
        log_warn(LOG_NODE, "cannot save the history: %s: %s", path,
                 strerror(errno));
        return;
    }
    if (pread(fd, head, HEAD_SIZE, 0) == (ssize_t)HEAD_SIZE &&
        memcmp(head, HEAD, HEAD_SIZE) == 0) {
        read_span(h, HISTORY_DAY);
        read_span(h, HISTORY_YEAR);
        return;
    }
    /* The file is new or has an unknown format: start it again. */
    if (ftruncate(fd, 0) != 0 ||
        pwrite(fd, HEAD, HEAD_SIZE, 0) != (ssize_t)HEAD_SIZE)
        log_warn(LOG_NODE, "cannot save the history: %s: %s", path,
                 strerror(errno));
}

static void write_points(struct work *work)
{
    struct history_write *w = LIST_ENTRY(work, struct history_write, work);
    uint8_t bytes[POINT_SIZE];

    w->error = 0;
    for (int s = 0; s < HISTORY_SPANS; s++) {
        const struct history_point *p = &w->points[s];
        off_t offset = (off_t)(p->number % spans[s].len) * POINT_SIZE;

        if (spans[s].at == 0 || p->number == 0)
            continue;
        put_point(p, bytes);
        if (pwrite(w->fd, bytes, sizeof bytes, spans[s].at + offset) !=
            (ssize_t)sizeof bytes)
            w->error = errno != 0 ? errno : EIO;
    }
}

static void on_written(struct work *work)
{
    struct history_write *w = LIST_ENTRY(work, struct history_write, work);

    w->is_running = false;
    if (w->error != 0 && !w->is_failing)
        log_warn(LOG_NODE, "cannot save the history: %s", strerror(w->error));
    w->is_failing = w->error != 0;
}

static struct history_point *find_point(const struct history *h,
                                        enum history_span s, uint64_t number)
{
    return &h->at[s][number % spans[s].len];
}

/* Save the minute of the latest sample, and its hour. If the previous write is still
 * running, this minute is not saved. */
static void save_minute(struct history *h)
{
    struct history_write *w = &h->write;

    if (w->fd < 0 || w->is_running || !h->has_last)
        return;
    w->points[HISTORY_DAY] = *find_point(h, HISTORY_DAY, h->minute);
    w->points[HISTORY_YEAR] = *find_point(h, HISTORY_YEAR, h->minute / 60);
    w->is_running = true;
    workers_submit(h->workers, &w->work);
}

/* ---- periods ------------------------------------------------------------------*/

void history_add_sample(struct history *h, uint64_t wall_ms,
                        const struct history_point *now)
{
    uint64_t minute = wall_ms / 60000;

    if (h->has_last && minute != h->minute)
        save_minute(h);
    for (int s = 0; s < HISTORY_SPANS && h->has_last; s++) {
        uint64_t number = wall_ms / 1000 / spans[s].period_s;
        struct history_point *p = find_point(h, (enum history_span)s, number);

        if (p->number != number)
            *p = (struct history_point){.number = number};
        p->received += now->received - h->last.received;
        p->sent += now->sent - h->last.sent;
        p->blobs_in += now->blobs_in - h->last.blobs_in;
        p->blobs_out += now->blobs_out - h->last.blobs_out;
        p->stored = now->stored;
        p->peers = now->peers;
    }
    h->last = *now;
    /* Blob bytes transferred before the first sample are added to the next sample. */
    if (!h->has_last)
        h->last.blobs_in = h->last.blobs_out = 0;
    if (!h->has_last || minute < h->first_minute)
        h->first_minute = minute;
    h->has_last = true;
    h->minute = minute;
}

size_t history_list(const struct history *h, enum history_span s,
                    uint64_t wall_ms,
                    struct history_point out[static HISTORY_POINTS_MAX])
{
    uint64_t now = wall_ms / 1000 / spans[s].period_s;
    uint64_t from = now > spans[s].len ? now - spans[s].len : 0;
    size_t n = 0;

    for (uint64_t number = from; number < now; number++) {
        const struct history_point *p = find_point(h, s, number);

        if (p->number == number && number > 0)
            out[n++] = *p;
    }
    return n;
}

size_t history_blob_minutes(const struct history *h, uint64_t wall_ms,
                            struct traffic_bytes out[static HISTORY_DAY_POINTS],
                            uint64_t *from_ms)
{
    uint64_t end = wall_ms / 60000;
    uint64_t begin =
        h->has_last && h->first_minute < end ? h->first_minute : end;

    if (end - begin > HISTORY_DAY_POINTS)
        begin = end - HISTORY_DAY_POINTS;
    for (uint64_t minute = begin; minute < end; minute++) {
        const struct history_point *p = find_point(h, HISTORY_DAY, minute);

        out[minute - begin] =
            p->number == minute
                ? (struct traffic_bytes){p->blobs_in, p->blobs_out}
                : (struct traffic_bytes){0};
    }
    *from_ms = begin * 60000;
    return (size_t)(end - begin);
}

/* ---- open and close -----------------------------------------------------------*/

enum err history_new(struct loop *l, struct workers *w, const char *dir,
                     struct history **out)
{
    struct history *h = calloc(1, sizeof *h);

    if (h == NULL)
        return ERR_NOMEM;
    h->loop = l;
    h->workers = w;
    h->write.fd = -1;
    h->write.work.run = write_points;
    h->write.work.done = on_written;
    for (int s = 0; s < HISTORY_SPANS; s++) {
        h->at[s] = calloc(spans[s].len, sizeof *h->at[s]);
        if (h->at[s] == NULL) {
            history_free(h);
            return ERR_NOMEM;
        }
    }
    open_file(h, dir);
    *out = h;
    return ERR_OK;
}

void history_free(struct history *h)
{
    if (h == NULL)
        return;
    while (h->write.is_running)
        loop_run_once(h->loop, 100);
    save_minute(h);
    while (h->write.is_running)
        loop_run_once(h->loop, 100);
    if (h->write.fd >= 0)
        close(h->write.fd);
    for (int s = 0; s < HISTORY_SPANS; s++)
        free(h->at[s]);
    free(h);
}

/* ---- GET /history -------------------------------------------------------*/

struct history_job {
    struct http_job job;
    enum history_span span;
    struct history_point *points; /* owned */
    /* ---- */
    size_t len;
};

/* ---- on the loop --------------------------------------------------------*/

void history_sample(struct daemon *daemon)
{
    struct history_point now = {0};
    struct store_stats store;
    struct peers_stats peers;
    struct quic_stats quic;
    struct traffic_view traffic;

    transfers_get_traffic(daemon->node->transfers, &traffic);
    now.blobs_in = traffic.total.in;
    now.blobs_out = traffic.total.out;
    store_get_stats(daemon->node->store, &store);
    node_p2p_get_stats(daemon->node, &quic);
    now.received = quic.bytes_rx;
    now.sent = quic.bytes_tx;
    now.stored =
        store.bytes_complete + store.bytes_partial + store.bytes_contents;
    if (daemon->node->peers != NULL) {
        peers_get_stats(daemon->node->peers, &peers);
        now.peers = peers.core.peers[PEER_CONNECTED];
    }
    history_add_sample(daemon->history, clock_wall_ms(), &now);
}

static void history_run(void *arg)
{
    struct history_job *job = arg;

    job->len = history_list(job->job.daemon->history, job->span,
                            clock_wall_ms(), job->points);
    job_finish(&job->job, ERR_OK);
}

static void history_release(void *arg)
{
    free(((struct history_job *)arg)->points);
}

/* ---- http ---------------------------------------------------------------*/

/* One field of each period, as an array; null for periods without samples. */
static json_t *series(const struct history_job *job, size_t offset)
{
    json_t *out = json_array();
    uint64_t number = job->len > 0 ? job->points[0].number : 0;

    for (size_t i = 0; i < job->len; i++, number++) {
        const char *p = (const char *)&job->points[i];

        for (; number < job->points[i].number; number++)
            out = json_push(out, json_null());
        out = json_push(out, json_u64(*(const uint64_t *)(p + offset)));
    }
    return out;
}

#define SERIES(job, member) series(job, offsetof(struct history_point, member))

static void history_answered(struct call *c)
{
    const struct history_job *job = c->job;
    uint64_t step_s = history_period_s(job->span);
    uint64_t from_s = job->len > 0 ? job->points[0].number * step_s : 0;

    reply_json(c, 200,
               json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "span",
                         history_span_name(job->span), "from",
                         json_time(from_s * 1000), "step_s", json_u64(step_s),
                         "in", SERIES(job, received), "out", SERIES(job, sent),
                         "stored", SERIES(job, stored), "peers",
                         SERIES(job, peers)));
}

void handle_history(struct call *c)
{
    struct history_job *job =
        call_job(c, sizeof *job, history_run, history_release);
    const char *words[HISTORY_SPANS];
    int span;

    if (job == NULL)
        return;
    for (int s = 0; s < HISTORY_SPANS; s++)
        words[s] = history_span_name((enum history_span)s);
    if (!read_enum(c, "span", words, HISTORY_SPANS, &span))
        return;
    job->span = (enum history_span)span;
    job->points = calloc(HISTORY_POINTS_MAX, sizeof *job->points);
    if (job->points == NULL)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        call_run(c, SUBJECT_NODE, history_answered);
}

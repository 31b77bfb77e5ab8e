#include "server/api/status/sse.h"

#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/buf.h"
#include "server/http/call.h"
#include "server/http/server.h"

#define BLOCK_BYTES 2048 /* a piece for HTTP/1.0; others get what there is */
#define SMALL_BYTES 4096 /* less touches no further page */
#define PROBES_MAX 4     /* a TCP proxy needs more than one to notice a reset */

struct sse {
    struct event_sink sink;
    struct api *api;
    struct MHD_Connection *conn;
    int client_fd;   /* valid while `sleeps` */
    unsigned probes; /* sent so far; belongs to the loop */
    pthread_mutex_t lock;
    struct buf backlog;
    size_t sent;      /* of the backlog */
    bool joined;      /* the loop knows the sink */
    bool ended;       /* no more frames will come */
    bool sleeps;      /* the connection is suspended */
    bool is_released; /* the pages of its buffer; see release_pages() */
    int holders;
};

static struct sse *sse_of(struct event_sink *sink)
{
    return LIST_ENTRY(sink, struct sse, sink);
}

static void sse_unref(struct sse *s)
{
    int left;

    pthread_mutex_lock(&s->lock);
    left = --s->holders;
    pthread_mutex_unlock(&s->lock);
    if (left > 0)
        return;
    pthread_mutex_destroy(&s->lock);
    buf_clear(&s->backlog);
    if (s->sink.source != NULL)
        s->sink.source->free_arg(s->sink.source_arg);
    free(s);
}

/* ---- on the loop --------------------------------------------------------*/

/* With the lock held. */
static void wake(struct sse *s)
{
    if (!s->sleeps)
        return;
    s->sleeps = false;
    api_resume(s->api, s->conn);
}

static bool on_push(struct event_sink *sink, const char *frame, size_t len)
{
    struct sse *s = sse_of(sink);
    bool fits;

    pthread_mutex_lock(&s->lock);
    s->joined = true;
    if (s->sent > 0) {
        buf_drop_front(&s->backlog, s->sent);
        s->sent = 0;
    }
    fits = buf_add(&s->backlog, frame, len) == ERR_OK;
    wake(s);
    pthread_mutex_unlock(&s->lock);
    return fits;
}

/* libmicrohttpd does not watch a suspended connection. A client that has stopped sending may still
 * read, so it gets an empty comment, to which a closed socket responds with a reset. */
static bool is_abandoned(struct event_sink *sink)
{
    static const char probe[] = ":\n\n";
    struct sse *s = sse_of(sink);
    bool has_left, is_disconnected;

    pthread_mutex_lock(&s->lock);
    has_left = s->sleeps && client_has_left(s->client_fd);
    is_disconnected = has_left && client_is_disconnected(s->client_fd);
    pthread_mutex_unlock(&s->lock);
    if (!has_left || is_disconnected || s->probes == PROBES_MAX)
        return is_disconnected;
    s->probes++;
    return !on_push(sink, probe, strlen(probe));
}

bool sse_is_congested(struct event_sink *sink)
{
    struct sse *s = sse_of(sink);
    bool is_congested;

    pthread_mutex_lock(&s->lock);
    is_congested = s->backlog.len - s->sent > s->backlog.max / 2;
    pthread_mutex_unlock(&s->lock);
    return is_congested;
}

static void on_end(struct event_sink *sink)
{
    struct sse *s = sse_of(sink);

    pthread_mutex_lock(&s->lock);
    s->ended = true;
    wake(s);
    pthread_mutex_unlock(&s->lock);
    sse_unref(s);
}

static void on_left(struct event_sink *sink)
{
    sse_unref(sse_of(sink));
}

/* ---- http ---------------------------------------------------------------*/

/* libmicrohttpd offers all that is free of a connection's buffer. It has filled
 * half of that with zeros, and keeps it as long as the stream lasts. Its
 * content means nothing before it is filled, so the pages are given back to the
 * system. */
static void release_pages(char *buffer, size_t size)
{
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    uintptr_t begin = ((uintptr_t)buffer + page - 1) & ~(page - 1);
    uintptr_t end = ((uintptr_t)buffer + size) & ~(page - 1);

    if (begin < end)
        (void)madvise((void *)begin, end - begin, MADV_DONTNEED);
}

static ssize_t on_read(void *cls, uint64_t pos, char *out, size_t max)
{
    struct sse *s = cls;
    ssize_t result = 0;
    size_t left;

    pthread_mutex_lock(&s->lock);
    left = s->backlog.len - s->sent;
    if (left > max)
        left = max;
    if (left > 0) {
        memcpy(out, s->backlog.ptr + s->sent, left);
        s->sent += left;
        s->is_released = s->is_released && left < SMALL_BYTES;
        result = (ssize_t)left;
    } else if (s->ended) {
        result = MHD_CONTENT_READER_END_OF_STREAM;
    } else {
        if (!s->is_released)
            release_pages(out, max);
        s->is_released = true;
        s->sleeps = api_suspend(s->api, s->conn);
        if (!s->sleeps)
            result = MHD_CONTENT_READER_END_OF_STREAM;
    }
    pthread_mutex_unlock(&s->lock);
    return result;
}

/* The connection is gone. The share of this side goes to the loop with the
 * message, and comes back by on_left(). */
static void on_gone(void *cls)
{
    struct sse *s = cls;

    events_leave(api_daemon(s->api)->events, &s->sink);
}

enum err sse_new(const struct call *c, size_t max_backlog,
                 const struct event_sink *what, struct sse **out)
{
    struct sse *s = calloc(1, sizeof *s);

    if (s == NULL) {
        if (what->source != NULL)
            what->source->free_arg(what->source_arg);
        return ERR_NOMEM;
    }
    s->api = c->api;
    s->conn = c->conn;
    s->client_fd = call_socket(c);
    s->sink = *what;
    s->sink.push = on_push;
    s->sink.is_abandoned = is_abandoned;
    s->sink.end = on_end;
    s->sink.left = on_left;
    s->holders = 2;
    buf_init(&s->backlog, max_backlog);
    pthread_mutex_init(&s->lock, NULL);
    *out = s;
    return ERR_OK;
}

struct event_sink *sse_sink(struct sse *s)
{
    return &s->sink;
}

struct MHD_Response *sse_response(struct sse *s)
{
    return MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES,
                                             on_read, s, on_gone);
}

void sse_drop(struct sse *s)
{
    bool joined;

    pthread_mutex_lock(&s->lock);
    joined = s->joined;
    pthread_mutex_unlock(&s->lock);
    if (joined) {
        on_gone(s);
        return;
    }
    /* The loop's share was not taken up. */
    sse_unref(s);
    sse_unref(s);
}

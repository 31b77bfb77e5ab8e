/* A blob in the sparse encoding.
 *
 *     BEGIN, once the size is proven
 *     SOURCE, if a local client is to copy from the blob's file
 *     for each held range that was not sent yet: verify it; ZERO, and DATA or COPY
 *     if nothing new is held: suspend the connection for a moment, and repeat
 *
 * The response never tells the transfer what to fetch next. It polls the blob, because one
 * wake-up for each received group would cost more than it saves. Only the completion of
 * the blob ends a pause early. */
#include "server/api/blobs/blob_sparse.h"

#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/loop.h"
#include "crypto/tree.h"
#include "formats/sparse_stream.h"
#include "server/api/blobs/blob_reader.h"
#include "server/daemon.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "store/read/blob_read.h"
#include "store/read/checksums.h"
#include "store/read/residency.h"
#include "store/store.h"

#define COPY_TIMEOUT_S 86400u
#define PAUSE_MIN_MS 10
#define PAUSE_MAX_MS 160
#define BLOCK_BYTES (256u << 10)
#define STEP_BYTES (UINT64_C(4) << 20)  /* verified at once */
#define SOURCE_MIN (UINT64_C(1) << 20)  /* a smaller blob is faster to send */
#define URGENT_MIN (UINT64_C(16) << 20) /* a smaller flush delays nobody */

/* ---- on the loop: a pause -------------------------------------------------*/

struct sparse_pause_job {
    struct http_job job;
    struct hash hash;
    struct blob *blob; /* own reference; if NULL, the job tries to open it */
    struct reading *reading; /* borrowed; may be NULL */
    uint64_t pause_ms;
    struct timer *timer; /* not NULL while the job waits */
    struct store_watcher watcher;
};

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct sparse_pause_job *p = arg;

    if (job_is_open(&p->job))
        p->blob = b;
    else
        blob_unref(b);
    job_finish(&p->job, e == ERR_NOT_FOUND ? ERR_OK : e);
}

static void stop_waiting(struct sparse_pause_job *p)
{
    store_unwatch(&p->watcher);
    timer_free(p->timer);
    p->timer = NULL;
}

static void on_timer(struct timer *timer, void *arg)
{
    struct sparse_pause_job *p = arg;

    stop_waiting(p);
    if (p->blob == NULL && job_is_open(&p->job))
        store_get(p->job.node->store, &p->hash, on_blob, p);
    else
        job_finish(&p->job, ERR_OK);
}

static void on_change(enum store_change change, const struct hash *h,
                      uint64_t size, const char *tag, void *arg)
{
    struct sparse_pause_job *p = arg;

    if (change == STORE_COMPLETED && hash_equal(h, &p->hash))
        timer_start(p->timer, 0);
}

static void pause_run(void *arg)
{
    struct sparse_pause_job *p = arg;
    bool is_complete = p->blob != NULL && blob_is_complete(p->blob);
    enum err e =
        p->reading != NULL && !is_complete ? reading_error(p->reading) : ERR_OK;

    if (e == ERR_OK && !is_complete)
        e = timer_new(p->job.node->loop, on_timer, p, &p->timer);
    if (p->timer == NULL) {
        job_finish(&p->job, e);
        return;
    }
    p->watcher = (struct store_watcher){.fn = on_change, .arg = p};
    store_watch(p->job.node->store, &p->watcher);
    timer_start(p->timer, p->pause_ms);
}

static void pause_release(void *arg)
{
    blob_unref(((struct sparse_pause_job *)arg)->blob);
}

/* ---- http: waiting for more groups ----------------------------------------*/

struct sparse_reader {
    struct api *api;
    struct MHD_Connection *conn;
    struct hash hash;
    struct blob *blob; /* NULL: not open yet */
    struct reading *reading;
    bool may_wait;
    bool uses_source;     /* COPY replaces DATA */
    bool sends_checksums; /* the client checks each COPY */
    bool is_urgent;       /* see blob_postpone_flush() */
    bool has_begun;
    uint64_t size;

    struct ranges seen; /* groups that were sent, or are in `todo` */
    struct ranges todo;
    size_t next;       /* index of the next range in `todo` */
    uint64_t at, end;  /* the rest of the current range, in bytes */
    uint64_t data_end; /* [at, data_end) is verified and has no zero group */

    struct sparse_pause_job *pause;
    uint64_t pause_ms;
    uint64_t wait_ms, deadline_ms;
    bool owes_heartbeat;

    /* BEGIN and SOURCE, or a record for which libmicrohttpd had too little space. */
    uint8_t held[2 * SPARSE_HEADER + SPARSE_SOURCE_MAX];
    size_t held_at, held_len;
};

/* On the loop. When the node stops, the job completes while it still waits. */
static void on_pause_done(void *arg)
{
    struct sparse_pause_job *p = arg;
    struct sparse_reader *r = p->job.owner;
    bool is_waiting = p->timer != NULL;

    if (is_waiting)
        stop_waiting(p);
    api_resume(r->api, r->conn);
    if (is_waiting)
        job_unref(&p->job);
}

static enum err begin_pause(struct sparse_reader *r)
{
    struct sparse_pause_job *p;

    if (!r->may_wait)
        return ERR_CORRUPT;
    if (clock_mono_ms() > r->deadline_ms)
        return ERR_TIMEOUT;
    /* A transfer of another request continues after a restart, and must not delay it. */
    if (r->reading == NULL && api_is_stopping(r->api))
        return ERR_CLOSED;
    p = job_new(sizeof *p, pause_run, pause_release);
    if (p == NULL)
        return ERR_NOMEM;
    p->hash = r->hash;
    p->blob = r->blob != NULL ? blob_ref(r->blob) : NULL;
    p->reading = r->reading;
    p->pause_ms = r->pause_ms;
    p->job.owner = r;
    p->job.done = on_pause_done;
    if (!api_suspend(r->api, r->conn)) {
        job_unref(&p->job);
        return ERR_CLOSED;
    }
    r->pause = p;
    daemon_post(api_daemon(r->api), &p->job);
    return ERR_OK;
}

static enum err end_pause(struct sparse_reader *r)
{
    struct sparse_pause_job *p = r->pause;
    enum err e = p->job.err;

    if (e == ERR_OK && r->blob == NULL && p->blob != NULL)
        r->blob = blob_ref(p->blob);
    job_unref(&p->job);
    r->pause = NULL;
    r->owes_heartbeat = r->pause_ms == PAUSE_MAX_MS;
    if (r->pause_ms < PAUSE_MAX_MS)
        r->pause_ms = r->pause_ms > 0 ? 2 * r->pause_ms : PAUSE_MIN_MS;
    return e;
}

/* Set `at` and `end` to the next range to send. They stay equal if there is none. */
static enum err find_range(struct sparse_reader *r)
{
    enum err e = ERR_OK;
    struct range groups;

    if (r->next == r->todo.len) {
        r->next = 0;
        e = blob_held(r->blob, &r->todo);
        if (e == ERR_OK)
            e = ranges_subtract(&r->todo, &r->seen);
    }
    if (e != ERR_OK || r->next == r->todo.len)
        return e;
    groups = r->todo.at[r->next++];
    r->at = r->data_end = groups.begin * TREE_GROUP;
    r->end =
        groups.end * TREE_GROUP < r->size ? groups.end * TREE_GROUP : r->size;
    r->pause_ms = PAUSE_MIN_MS;
    r->deadline_ms = clock_mono_ms() + r->wait_ms;
    return ranges_add(&r->seen, groups.begin, groups.end);
}

/* ---- http: records --------------------------------------------------------*/

/* Returns the length of the records in `held`; 0 if the size is not proven yet. */
static size_t put_begin(struct sparse_reader *r)
{
    const char *socket = api_socket(r->api);
    size_t len, socket_len = strnlen(socket, SPARSE_SOURCE_MAX - 8);
    uint64_t device;
    struct stat st;

    if (r->blob != NULL)
        r->size = blob_size(r->blob, &r->has_begun);
    if (!r->has_begun)
        return 0;
    len = sparse_put_header(r->held, SPARSE_BEGIN, r->size,
                            blob_space_minimum(r->blob));
    if (r->uses_source && r->is_urgent && r->size >= URGENT_MIN)
        blob_postpone_flush(r->blob);
    r->uses_source = r->uses_source && r->size >= SOURCE_MIN &&
                     socket_len > 0 && fstat(blob_fd(r->blob), &st) == 0;
    if (!r->uses_source)
        return len;
    /* The records in a socket buffer can keep the client busy for hours. */
    (void)MHD_set_connection_option(r->conn, MHD_CONNECTION_OPTION_TIMEOUT,
                                    COPY_TIMEOUT_S);
    len += sparse_put_header(r->held + len, SPARSE_SOURCE, st.st_ino,
                             sizeof device + socket_len);
    device = htole64(st.st_dev);
    memcpy(r->held + len, &device, sizeof device);
    memcpy(r->held + len + sizeof device, socket, socket_len);
    return len + sizeof device + socket_len;
}

/* Verify the bytes at `at`. If they are zero groups, set *zeros_end to their end;
 * otherwise advance `data_end`. */
static enum err verify_next(struct sparse_reader *r, uint64_t *zeros_end)
{
    uint64_t end = r->end - r->at > STEP_BYTES ? r->at + STEP_BYTES : r->end;
    enum err e = blob_check_ahead(r->blob, r->at, end, end, &(uint64_t){0});
    bool is_zero;
    uint64_t run_end = blob_find_run(r->blob, r->at / TREE_GROUP, &is_zero);

    run_end = run_end < tree_groups(r->end) ? run_end * TREE_GROUP : r->end;
    if (is_zero)
        *zeros_end = run_end;
    else
        r->data_end = run_end < end ? run_end : end;
    return e;
}

static enum err put_copy(struct sparse_reader *r, uint8_t *out, size_t *len)
{
    uint64_t begin = r->at / TREE_GROUP, end = tree_groups(r->data_end);
    enum err e = r->sends_checksums && checksums_exist(r->blob, begin, end)
                     ? ERR_OK
                     : blob_recheck(r->blob, begin, end);

    if (e != ERR_OK)
        return e;
    residency_note_read(r->blob, r->at, r->data_end);
    *len = 0;
    if (r->sends_checksums)
        *len = sparse_put_header(out, SPARSE_CHECKSUM,
                                 checksums_combine(r->blob, begin, end), 0);
    *len +=
        sparse_put_header(out + *len, SPARSE_COPY, r->at, r->data_end - r->at);
    r->at = r->data_end;
    return ERR_OK;
}

static enum err put_data(struct sparse_reader *r, uint8_t *out, size_t max,
                         size_t *len)
{
    uint64_t n = max - SPARSE_HEADER;
    enum err e;

    /* A zero block is recognized only if it is read in one piece. */
    if (n >= TREE_GROUP)
        n -= (r->at + n) % TREE_GROUP;
    if (n > r->data_end - r->at)
        n = r->data_end - r->at;
    e = blob_read(r->blob, r->at, out + SPARSE_HEADER, (size_t)n);
    if (e != ERR_OK)
        return e;
    *len = sparse_encode(out, r->at, (size_t)n);
    r->at += n;
    return ERR_OK;
}

/* Encode the next part of the current range. `max` exceeds two headers. */
static enum err put_range(struct sparse_reader *r, uint8_t *out, size_t max,
                          size_t *len)
{
    uint64_t zeros_end = 0;
    enum err e = r->at < r->data_end ? ERR_OK : verify_next(r, &zeros_end);

    if (e != ERR_OK)
        return e;
    if (zeros_end == 0)
        return r->uses_source ? put_copy(r, out, len)
                              : put_data(r, out, max, len);
    *len = sparse_put_header(out, SPARSE_ZERO, r->at, zeros_end - r->at);
    r->at = zeros_end;
    return ERR_OK;
}

static bool is_all_sent(const struct sparse_reader *r)
{
    return r->has_begun && r->at == r->end &&
           (r->size == 0 || ranges_has_all(&r->seen, 0, tree_groups(r->size)));
}

/* Put the next records into `out`, or else into `held`. If there are none, suspend the
 * connection. */
static enum err put_records(struct sparse_reader *r, uint8_t *out, size_t max,
                            size_t *len)
{
    enum err e = r->pause != NULL ? end_pause(r) : ERR_OK;

    r->held_at = r->held_len = 0;
    if (e == ERR_OK && !r->has_begun)
        r->held_len = put_begin(r);
    else if (e == ERR_OK && r->at == r->end)
        e = find_range(r);
    if (e != ERR_OK || r->held_len > 0)
        return e;
    if (r->at < r->end)
        return max < sizeof r->held
                   ? put_range(r, r->held, sizeof r->held, &r->held_len)
                   : put_range(r, out, max, len);
    if (!r->owes_heartbeat)
        return begin_pause(r);
    /* The write also reveals a client that has disconnected. */
    r->owes_heartbeat = false;
    r->held_len = sparse_put_header(r->held, SPARSE_ZERO, 0, 0);
    return ERR_OK;
}

static const char *describe_failure(enum err e)
{
    if (e == ERR_CORRUPT || e == ERR_IO)
        return "its bytes on disk are damaged";
    return reading_describe(e);
}

static ssize_t end_response(const struct sparse_reader *r)
{
    uint64_t timeout_ms = api_config(r->api)->http_idle_timeout_ms;

    if (r->uses_source)
        (void)MHD_set_connection_option(r->conn, MHD_CONNECTION_OPTION_TIMEOUT,
                                        (unsigned)((timeout_ms + 999) / 1000));
    return MHD_CONTENT_READER_END_OF_STREAM;
}

static ssize_t on_read(void *cls, uint64_t pos, char *out, size_t max)
{
    struct sparse_reader *r = cls;
    size_t len = 0;
    enum err e = ERR_OK;

    if (r->held_at == r->held_len) {
        if (is_all_sent(r))
            return end_response(r);
        e = put_records(r, (uint8_t *)out, max, &len);
    }
    if (e != ERR_OK)
        return blob_break_off(r->conn, &r->hash, describe_failure(e));
    if (r->held_at < r->held_len) {
        len = r->held_len - r->held_at < max ? r->held_len - r->held_at : max;
        memcpy(out, r->held + r->held_at, len);
        r->held_at += len;
    }
    return (ssize_t)len;
}

static void reader_free(void *cls)
{
    struct sparse_reader *r = cls;

    if (r->pause != NULL)
        job_unref(&r->pause->job);
    reading_close(r->reading);
    blob_unref(r->blob);
    ranges_clear(&r->seen);
    ranges_clear(&r->todo);
    free(r);
}

/* ---- http: the response ---------------------------------------------------*/

static bool has_option(const struct call *c, const char *name)
{
    uint64_t value;

    return sparse_type_number(call_header(c, "Accept"), name, &value) &&
           value == 1;
}

static bool accepts_sparse(const struct call *c)
{
    return !c->is_head && call_header(c, "Range") == NULL &&
           sparse_is_type(call_header(c, "Accept"));
}

bool sparse_accepts_any_order(const struct call *c)
{
    return accepts_sparse(c) && has_option(c, "unordered");
}

bool sparse_is_chosen(const struct call *c, const struct blob *b,
                      const struct reading *reading)
{
    return blob_is_complete(b) ? accepts_sparse(c)
                               : reading != NULL && sparse_accepts_any_order(c);
}

void reply_sparse(struct call *c, const struct hash *h, struct blob *b,
                  struct reading *reading, uint64_t wait_ms)
{
    struct sparse_reader *r = calloc(1, sizeof *r);
    char hash[HASH_TEXT_SIZE], etag[HASH_TEXT_SIZE + sizeof SPARSE_ETAG_END];
    struct MHD_Response *response;

    if (r == NULL) {
        reading_close(reading);
        reply_err(c, ERR_NOMEM, SUBJECT_BLOB, NULL);
        return;
    }
    *r = (struct sparse_reader){.api = c->api,
                                .conn = c->conn,
                                .hash = *h,
                                .blob = b != NULL ? blob_ref(b) : NULL,
                                .reading = reading,
                                .may_wait = b == NULL || reading != NULL,
                                .uses_source = has_option(c, "local") &&
                                               !c->is_forwarded &&
                                               addr_is_loopback(c->listen),
                                .sends_checksums = has_option(c, "checksums"),
                                .is_urgent = has_option(c, "urgent"),
                                .wait_ms = wait_ms,
                                .deadline_ms = clock_mono_ms() + wait_ms};
    response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES,
                                                 on_read, r, reader_free);
    if (response == NULL) {
        reader_free(r);
        reply_err(c, ERR_NOMEM, SUBJECT_BLOB, NULL);
        return;
    }
    hash_format(h, hash);
    snprintf(etag, sizeof etag, "\"%s" SPARSE_ETAG_END, hash);
    reply_response(c, 200, response);
    reply_header(c, "Content-Type", SPARSE_TYPE);
    reply_header(c, "ETag", etag);
    reply_header(c, "Cache-Control", "no-store");
    reply_header(c, "X-Accel-Buffering", "no");
}

#include "server/api/blobs/blob_reader.h"
#include "server/daemon.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/buf.h"
#include "base/log.h"
#include "crypto/tree.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "store/read/blob_read.h"
#include "store/read/content_cache.h"
#include "store/store.h"
#include "transfers/pull.h"

#define BLOCK_BYTES (256u << 10) /* asked for at once */
#define TEXT_MAX (BYTE_RANGES_MAX * 256)

/* A reading has two owners: the http half, and the pull on the loop. The loop
 * releases it when the http half closes it, or when the module of transfers is
 * closed; the earlier of both ends the pull. */
struct reading {
    atomic_int refs;
    struct pull *pull; /* the loop's; NULL: ended */
    struct daemon *daemon;
    struct close_job *close; /* made beforehand, so that closing cannot fail */
};

struct close_job {
    struct http_job job;
    struct reading *reading; /* the share of the http half */
};

/* Waits until the store has the byte `at`. */
struct blob_wait_job {
    struct http_job job;
    struct reading *reading; /* borrowed; NULL: the job has its own pull */
    uint64_t at;
    struct blob *blob; /* borrowed */
    uint64_t repair_ms;
    struct pull *pull;
};

/* ---- on the loop: the end of a reading ----------------------------------*/

static void reading_unref(struct reading *r)
{
    if (r == NULL || atomic_fetch_sub(&r->refs, 1) > 1)
        return;
    if (r->close != NULL)
        job_unref(&r->close->job);
    free(r);
}

/* The pull has ended, or does now. */
static void on_gone(void *arg)
{
    struct reading *r = arg;

    r->pull = NULL;
    reading_unref(r);
}

static void end_pull(struct reading *r)
{
    if (r->pull == NULL)
        return;
    pull_close(r->pull);
    on_gone(r);
}

static void close_run(void *arg)
{
    struct close_job *close = arg;

    end_pull(close->reading);
    job_finish(&close->job, ERR_OK);
}

static void close_release(void *arg)
{
    reading_unref(((struct close_job *)arg)->reading);
}

static void ignore_answer(void *job)
{
}

enum err reading_error(const struct reading *r)
{
    return r->pull != NULL ? pull_error(r->pull) : ERR_CLOSED;
}

void reading_close(struct reading *r)
{
    struct close_job *close;

    if (r == NULL)
        return;
    close = r->close;
    r->close = NULL;
    close->reading = r;
    close->job.done = ignore_answer;
    daemon_post(r->daemon, &close->job);
    job_unref(&close->job);
}

/* ---- on the loop: opening a blob ----------------------------------------*/

bool blob_holds_ranges(const struct blob *b, const struct byte_ranges *r)
{
    for (size_t i = 0; i < r->len && !blob_is_complete(b); i++) {
        uint64_t end = r->at[i].end;

        if (!blob_has_groups(b, r->at[i].begin / TREE_GROUP,
                             end / TREE_GROUP + (end % TREE_GROUP != 0)))
            return false;
    }
    return true;
}

/* With If-Range, the ranges apply only to the content that has this ETag. */
static enum byte_ranges_kind parse_ranges(const struct blob_open_job *get,
                                          uint64_t size,
                                          struct byte_ranges *out)
{
    char etag[ETAG_SIZE];
    bool applies;

    etag_format(&get->hash, etag);
    applies = get->if_range == NULL || strcmp(get->if_range, etag) == 0;
    return byte_ranges_parse(applies ? get->range : NULL, size, out);
}

static bool holds_request(const struct blob_open_job *get)
{
    bool is_proven;
    uint64_t size = blob_size(get->blob, &is_proven);
    struct byte_ranges r;

    return blob_is_complete(get->blob) ||
           (is_proven && parse_ranges(get, size, &r) == BYTE_RANGES_SOME &&
            blob_holds_ranges(get->blob, &r));
}

/* The first missing byte at or after `from`. */
static uint64_t first_missing(const struct blob *b, uint64_t from)
{
    uint64_t group = from / TREE_GROUP;
    struct ranges held;

    ranges_init(&held);
    if (blob_held(b, &held) == ERR_OK) {
        for (size_t i = 0; i < held.len; i++) {
            if (held.at[i].begin <= group && group < held.at[i].end)
                group = held.at[i].end;
        }
    }
    ranges_clear(&held);
    if (group * TREE_GROUP >= blob_size(b, NULL)) /* it has arrived meanwhile */
        return from;
    return group * TREE_GROUP > from ? group * TREE_GROUP : from;
}

static void finish_open(struct blob_open_job *get, enum err e)
{
    if (get->on_result != NULL && job_is_open(&get->job))
        get->on_result(get, e);
    job_finish(&get->job, e);
}

/* The HTTP thread gets a share of the reading only if it still has bytes to wait for. */
static void finish_pull(enum err e, const struct errmsg *em, void *arg)
{
    struct blob_open_job *get = arg;
    bool is_open = job_is_open(&get->job);

    if (is_open && e != ERR_OK)
        get->job.em = *em;
    if (is_open && e == ERR_OK && !blob_is_complete(get->blob)) {
        atomic_fetch_add(&get->reading->refs, 1);
    } else {
        end_pull(get->reading);
        get->reading = NULL;
    }
    finish_open(get, e);
}

/* The status line is not sent before the first byte has arrived. For a damaged blob, that is
 * the first byte that was lost. */
static void on_size(enum err e, const struct errmsg *em, void *arg)
{
    struct blob_open_job *get = arg;
    enum byte_ranges_kind kind;
    struct byte_ranges r;
    uint64_t at;

    if (e != ERR_OK || !job_is_open(&get->job)) {
        finish_pull(e, em, get);
        return;
    }
    blob_unref(get->blob);
    get->blob = blob_ref(pull_blob(get->reading->pull));
    kind = parse_ranges(get, blob_size(get->blob, NULL), &r);
    if (blob_is_complete(get->blob) || get->is_head ||
        (get->is_unordered && get->wants_peers) || kind == BYTE_RANGES_BEYOND) {
        finish_pull(ERR_OK, em, get);
        return;
    }
    at = kind == BYTE_RANGES_SOME ? r.at[0].begin : 0;
    pull_wait(get->reading->pull,
              get->wants_peers ? at : first_missing(get->blob, at), finish_pull,
              get);
}

static enum err open_reading(struct blob_open_job *get)
{
    struct reading *r = calloc(1, sizeof *r);
    struct pull_config cfg = {
        .transfers = get->job.node->transfers,
        .hash = get->hash,
        .timeout_ms = get->wait_ms,
        .base = get->has_base ? &get->base : NULL,
        .is_patient = get->is_patient,
        .has_holder = get->has_holder,
        .is_unordered = get->is_unordered,
        .is_bare_hash = get->is_bare_hash,
        .gone = on_gone,
        .arg = r,
    };
    struct byte_ranges ranges;
    enum err e = ERR_NOMEM;

    if (r == NULL)
        return e;
    /* Any byte proves the size, so HEAD requests only one. A range that counts from the end
     * cannot be placed before the size is known. */
    if (get->is_head) {
        cfg.end = 1;
    } else if (parse_ranges(get, INT64_MAX, &ranges) == BYTE_RANGES_SOME &&
               ranges.at[0].begin < INT64_MAX / 2) {
        cfg.begin = ranges.at[0].begin;
        cfg.end = ranges.at[0].end;
    }
    atomic_init(&r->refs, 1);
    r->daemon = get->job.daemon;
    r->close = job_new(sizeof *r->close, close_run, close_release);
    if (r->close != NULL)
        e = pull_open(&cfg, &r->pull);
    if (e == ERR_OK)
        get->reading = r;
    else
        reading_unref(r);
    return e;
}

static void start_pull(struct blob_open_job *get)
{
    enum err e;

    if (get->lacks_sources) {
        finish_open(get, ERR_NOT_FOUND);
        return;
    }
    get->is_pulled = true;
    get->is_off = get->job.node->quic == NULL;
    e = get->is_off ? ERR_UNREACHABLE : open_reading(get);
    if (e != ERR_OK) {
        finish_open(get, e);
        return;
    }
    job_clear_timeout(&get->job);
    pull_wait(get->reading->pull, PULL_SIZE, on_size, get);
}

/* A client of a damaged blob waits for the repair even if it did not request a fetch. */
static bool needs_pull(const struct blob_open_job *get, enum err e)
{
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND && get->wants_peers;
    return !holds_request(get) &&
           (get->wants_peers ||
            (!get->is_head && get->has_p2p && blob_is_damaged(get->blob)));
}

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct blob_open_job *get = arg;

    if (!job_is_open(&get->job)) {
        blob_unref(b);
        job_finish(&get->job, ERR_CLOSED);
        return;
    }
    get->blob = b;
    get->is_hit = e == ERR_OK && blob_is_complete(b);
    get->is_miss = !get->is_hit && (e == ERR_OK || e == ERR_NOT_FOUND);
    if (needs_pull(get, e))
        start_pull(get);
    else
        finish_open(get, e);
}

static void open_blob(struct blob_open_job *get)
{
    struct store *store = get->job.node->store;
    struct blob *b = store_peek(store, &get->hash);

    /* An open blob does not need the store thread. */
    if (b != NULL)
        on_blob(ERR_OK, b, get);
    else
        store_get(store, &get->hash, on_blob, get);
}

static void on_name(enum err e, const struct store_item *items, size_t len,
                    bool more, void *arg)
{
    struct blob_open_job *get = arg;

    if (job_finish_early(&get->job, ERR_OK))
        return;
    if (e == ERR_OK && items[0].names_len > 0)
        memcpy(get->name, items[0].names[0].ptr, items[0].names[0].len);
    open_blob(get);
}

void blob_open_run(void *arg)
{
    struct blob_open_job *get = arg;

    if (get->wants_name)
        store_stat(get->job.node->store, &get->hash, on_name, get);
    else
        open_blob(get);
}

void blob_open_release(void *arg)
{
    struct blob_open_job *get = arg;

    free(get->range);
    free(get->if_range);
    blob_unref(get->blob);
    reading_close(get->reading);
}

/* ---- on the loop: waiting for a byte ------------------------------------*/

static void on_byte(enum err e, const struct errmsg *em, void *arg)
{
    struct http_job *job = arg;

    if (e != ERR_OK && job_is_open(job))
        job->em = *em;
    job_finish(job, e);
}

/* The response cannot continue if the blob was deleted and has another handle now. */
static void on_repaired(enum err e, const struct errmsg *em, void *arg)
{
    struct blob_wait_job *wait = arg;

    if (e == ERR_OK && pull_blob(wait->pull) != wait->blob)
        e = ERR_NOT_FOUND;
    pull_close(wait->pull);
    job_finish(&wait->job, e);
}

/* The pull needs no `gone`, because it ends with its only wait. */
static void wait_for_repair(struct blob_wait_job *wait)
{
    const struct node *n = wait->job.node;
    struct pull_config cfg = {.transfers = n->transfers,
                              .hash = *blob_hash(wait->blob),
                              .begin = wait->at,
                              .end = wait->at + 1,
                              .timeout_ms = wait->repair_ms,
                              .is_patient = true};
    enum err e =
        n->quic != NULL ? pull_open(&cfg, &wait->pull) : ERR_UNREACHABLE;

    if (e == ERR_OK)
        pull_wait(wait->pull, wait->at, on_repaired, wait);
    else
        job_finish(&wait->job, e);
}

static void blob_wait_run(void *arg)
{
    struct blob_wait_job *wait = arg;

    if (wait->reading == NULL)
        wait_for_repair(wait);
    else if (wait->reading->pull == NULL)
        job_finish(&wait->job, ERR_CLOSED);
    else
        pull_wait(wait->reading->pull, wait->at, on_byte, wait);
}

/* ---- http: a response and its pieces ------------------------------------*/

/* A text, then a piece of the blob; either may be empty. */
struct piece {
    size_t text_begin, text_end;
    struct byte_range range;
};

struct reader {
    struct MHD_Connection *conn;
    struct blob *blob;
    struct blob_feed feed;      /* none: all is held */
    struct blob_wait_job *wait; /* for bytes that are not held yet */
    uint64_t checked_to;        /* of the present piece */
    struct buf text;
    size_t len;
    size_t at;       /* the present piece */
    uint64_t offset; /* within it */
    struct piece pieces[BYTE_RANGES_MAX + 1];
};

/* Takes over the reading, also when there is no memory. */
static struct reader *reader_new(struct MHD_Connection *conn, struct blob *b,
                                 const struct blob_feed *feed)
{
    struct reader *r = calloc(1, sizeof *r);

    if (r == NULL) {
        reading_close(feed->reading);
        return NULL;
    }
    r->feed = *feed;
    r->conn = conn;
    r->blob = blob_ref(b);
    buf_init(&r->text, TEXT_MAX);
    return r;
}

static void reader_free(void *cls)
{
    struct reader *r = cls;

    if (r->wait != NULL)
        job_unref(&r->wait->job);
    reading_close(r->feed.reading);
    blob_unref(r->blob);
    buf_clear(&r->text);
    free(r);
}

static uint64_t piece_len(const struct piece *p)
{
    return p->text_end - p->text_begin + (p->range.end - p->range.begin);
}

static uint64_t total_len(const struct reader *r)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < r->len; i++)
        sum += piece_len(&r->pieces[i]);
    return sum;
}

/* ---- http: bytes that are being fetched ---------------------------------*/

/* On the loop. From the resumption on the reader belongs to its http thread. */
static void on_held(void *arg)
{
    struct http_job *job = arg;
    struct reader *r = job->owner;

    api_resume(r->feed.api, r->conn);
}

/* There is nothing to hand out now (0), or never (-1). */
static ssize_t wait_for(struct reader *r, uint64_t at)
{
    struct blob_wait_job *wait = job_new(sizeof *wait, blob_wait_run, NULL);

    if (wait == NULL)
        return -1;
    wait->reading = r->feed.reading;
    wait->at = at;
    wait->blob = r->blob;
    wait->repair_ms = r->feed.repair_ms;
    wait->job.owner = r;
    wait->job.done = on_held;
    /* The connection is suspended first: the answer may come at once. */
    if (!api_suspend(r->feed.api, r->conn)) {
        job_unref(&wait->job);
        return -1;
    }
    r->wait = wait;
    daemon_post(api_daemon(r->feed.api), &wait->job);
    return 0;
}

static enum err end_wait(struct reader *r)
{
    enum err e = ERR_OK;

    if (r->wait != NULL) {
        e = r->wait->job.err;
        job_unref(&r->wait->job);
        r->wait = NULL;
    }
    return e;
}

const char *reading_describe(enum err e)
{
    if (e == ERR_NO_SPACE)
        return "the store has no space for the remaining bytes";
    return e == ERR_CLOSED ? "the node is stopping"
                           : "no peer delivered the remaining bytes";
}

/* ---- http: reading ------------------------------------------------------*/

static ssize_t read_blob(struct reader *r, uint64_t at, char *out, size_t max)
{
    uint64_t limit = r->pieces[r->at].range.end;
    enum err e;

    if (r->feed.reading != NULL || r->feed.repair_ms > 0) {
        max = blob_held_from(r->blob, at, max);
        if (max == 0)
            return wait_for(r, at);
        limit = at + max; /* what lies ahead is not there yet */
    }
    e = blob_check_ahead(r->blob, at, at + max, limit, &r->checked_to);
    if (e == ERR_OK)
        e = blob_read(r->blob, at, out, max);
    if (e == ERR_CORRUPT && r->feed.repair_ms > 0)
        return wait_for(r, at);
    return e == ERR_OK ? (ssize_t)max : -1;
}

/* libmicrohttpd (0.9.75) forgets to close the socket until something happens
 * on it; shutting it down is something. */
ssize_t blob_break_off(struct MHD_Connection *conn, const struct hash *h,
                       const char *why)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CONNECTION_FD);
    char hash[HASH_SHORT_SIZE];

    hash_format_short(h, hash);
    log_warn(LOG_BLOBS, "get %s: response aborted: %s", hash, why);
    if (info != NULL)
        shutdown(info->connect_fd, SHUT_RDWR);
    return MHD_CONTENT_READER_END_WITH_ERROR;
}

static ssize_t break_off(const struct reader *r, const char *why)
{
    return blob_break_off(r->conn, blob_hash(r->blob), why);
}

static ssize_t on_read(void *cls, uint64_t pos, char *out, size_t max)
{
    struct reader *r = cls;
    const struct piece *p;
    uint64_t text_len, left;
    enum err e = end_wait(r);
    ssize_t got;

    if (e != ERR_OK)
        return break_off(r, reading_describe(e));
    while (r->at < r->len && r->offset == piece_len(&r->pieces[r->at])) {
        r->at++;
        r->offset = 0;
        r->checked_to = 0;
    }
    if (r->at == r->len)
        return MHD_CONTENT_READER_END_OF_STREAM;

    p = &r->pieces[r->at];
    text_len = p->text_end - p->text_begin;
    left = (r->offset < text_len ? text_len : piece_len(p)) - r->offset;
    if (left > max)
        left = max;
    if (r->offset < text_len) {
        memcpy(out, r->text.ptr + p->text_begin + r->offset, left);
        got = (ssize_t)left;
    } else {
        got = read_blob(r, p->range.begin + (r->offset - text_len), out,
                        (size_t)left);
    }
    if (got < 0)
        return break_off(r, r->feed.reading != NULL
                                ? "the next bytes could not be read or fetched"
                                : "its bytes on disk are damaged");
    r->offset += (uint64_t)got;
    return got;
}

static struct MHD_Response *response(struct reader *r)
{
    uint64_t len = total_len(r);
    size_t block = len < BLOCK_BYTES ? (size_t)len : BLOCK_BYTES;
    struct MHD_Response *out =
        MHD_create_response_from_callback(len, block, on_read, r, reader_free);

    if (out == NULL)
        reader_free(r);
    return out;
}

static void unref_blob(void *blob)
{
    blob_unref(blob);
}

/* `content` is verified, and belongs to the handle. One write sends headers and bytes together. */
static struct MHD_Response *from_memory(struct blob *b, const uint8_t *content,
                                        struct byte_range r)
{
    void *bytes = (void *)(uintptr_t)(content + r.begin);
    struct MHD_Response *out =
        MHD_create_response_from_buffer_with_free_callback_cls(
            r.end - r.begin, bytes, unref_blob, b);

    if (out != NULL)
        blob_ref(b);
    return out;
}

/* A verified copy of a short range also needs only one write, and no buffer that libmicrohttpd
 * zeroes. Returns NULL if the range needs a reader, which hashes it and handles damage. */
static struct MHD_Response *from_copy(struct blob *b, struct byte_range r)
{
    size_t len = (size_t)(r.end - r.begin);
    struct MHD_Response *out = NULL;
    void *bytes = malloc(len);

    if (bytes != NULL && blob_try_read(b, r.begin, bytes, len))
        out =
            MHD_create_response_from_buffer(len, bytes, MHD_RESPMEM_MUST_FREE);
    if (out == NULL)
        free(bytes);
    return out;
}

/* NULL: the range needs a reader. */
static struct MHD_Response *from_short_range(struct blob *b,
                                             struct byte_range r, bool is_head)
{
    const uint8_t *content = NULL;

    if (blob_fd(b) < 0)
        return from_memory(b, blob_data(b), r);
    if (is_head)
        return NULL;
    if (r.end - r.begin == blob_size(b, NULL))
        content = content_cache_get(b);
    return content != NULL ? from_memory(b, content, r) : from_copy(b, r);
}

struct MHD_Response *blob_response(struct MHD_Connection *conn, struct blob *b,
                                   const struct blob_feed *feed,
                                   struct byte_range range)
{
    struct reader *r;

    if (feed->reading == NULL && range.begin == range.end)
        return MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
    if (feed->reading == NULL && range.end - range.begin <= BLOCK_BYTES &&
        blob_is_checked(b, range.begin / TREE_GROUP, tree_groups(range.end))) {
        struct MHD_Response *out = from_short_range(b, range, feed->is_head);

        if (out != NULL)
            return out;
    }
    r = reader_new(conn, b, feed);
    if (r == NULL)
        return NULL;
    r->pieces[0].range = range;
    r->len = 1;
    return response(r);
}

static enum err add_part(struct reader *r, uint64_t size,
                         struct byte_range range, const char *boundary)
{
    struct piece *p = &r->pieces[r->len];
    enum err e;

    p->text_begin = r->text.len;
    e = buf_printf(&r->text,
                   "\r\n--%s\r\n"
                   "Content-Type: application/octet-stream\r\n"
                   "Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64
                   "\r\n\r\n",
                   boundary, range.begin, range.end - 1, size);
    p->text_end = r->text.len;
    p->range = range;
    r->len++;
    return e;
}

struct MHD_Response *blob_multipart(struct MHD_Connection *conn, struct blob *b,
                                    const struct blob_feed *feed, uint64_t size,
                                    const struct byte_ranges *ranges,
                                    const char *boundary)
{
    struct reader *r = reader_new(conn, b, feed);
    enum err e = ERR_OK;

    if (r == NULL)
        return NULL;
    for (size_t i = 0; i < ranges->len && e == ERR_OK; i++)
        e = add_part(r, size, ranges->at[i], boundary);
    if (e == ERR_OK) {
        struct piece *last = &r->pieces[r->len++];

        last->text_begin = r->text.len;
        e = buf_printf(&r->text, "\r\n--%s--\r\n", boundary);
        last->text_end = r->text.len;
    }
    if (e != ERR_OK) {
        reader_free(r);
        return NULL;
    }
    return response(r);
}

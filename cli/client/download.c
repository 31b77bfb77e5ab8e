#include "cli/client/download.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/io.h"
#include "base/ranges.h"
#include "cli/client/local.h"
#include "cli/util/bulk_write.h"
#include "formats/sparse_stream.h"

#define RANGES_MAX (1u << 20) /* bounds the memory for a malformed response */
#define ARRIVAL_POLL_MS 10
#define RETRIES_MAX 3 /* of aborted responses, without progress */

/* The node's file was inaccessible or damaged, so later requests of this process do not ask for it. */
static atomic_bool avoids_source;

/* The state of a download across its requests. */
struct download_state {
    bool follows, is_continued;
    unsigned
        retries; /* since `furthest` last grew; 0: no response was aborted */
    uint64_t furthest; /* the most bytes that an aborted response delivered */
    uint64_t piped;    /* bytes in an output that cannot be emptied */
};

/* The state of one request. */
struct download_attempt {
    const struct download *d;
    struct errmsg *em;
    struct http_reply reply;
    bool follows, is_continued;
    bool asks_for_source;
    bool has_output_failed; /* another request would fail too */
    bool has_source_failed;
    unsigned late_heartbeats; /* since the transfer ended */

    struct sparse_parser parser;
    bool has_begun;
    uint64_t size;           /* or HTTP_SIZE_UNKNOWN */
    uint64_t done;           /* bytes in `written` */
    uint64_t skip;           /* bytes to drop, because the output has them */
    struct ranges written;   /* of a new file */
    struct bulk_writer bulk; /* of a new file */

    /* Where the blob begins in a regular file, if holes can be left there; otherwise -1. */
    off_t origin;
    int source;                  /* the node's file, or -1 */
    struct timespec source_time; /* of its latest change, when it was opened */
    uint64_t checksum;           /* of the next range to copy */
};

/* ---- writing ---- */

static enum err fail_output(struct download_attempt *r)
{
    int errnum = errno;

    r->has_output_failed = true;
    if (errnum == EINTR) {
        err_set(r->em, "interrupted");
        return ERR_CANCELLED;
    }
    if (r->d->name != NULL)
        err_set(r->em, "write %s: %s", r->d->name, strerror(errnum));
    else
        err_set(r->em, "%s", strerror(errnum));
    return errnum == EPIPE ? ERR_CLOSED : err_from_errno(errnum);
}

static bool is_stopped(const struct download *d)
{
    return interrupt_seen() || (d->stop != NULL && atomic_load(d->stop));
}

/* Standard output can have holes only if it is positioned at the end of a regular file. */
static off_t find_origin(const struct download *d)
{
    struct stat st;

    if (d->is_new_file || d->write_at != NULL)
        return 0;
    return fstat(d->fd, &st) == 0 && S_ISREG(st.st_mode) &&
                   (fcntl(d->fd, F_GETFL) & O_APPEND) == 0 &&
                   lseek(d->fd, 0, SEEK_CUR) == st.st_size
               ? st.st_size
               : -1;
}

static enum err write_data(struct download_attempt *r,
                           const struct sparse_record *rec)
{
    size_t len = (size_t)rec->len;
    enum err e;

    if (r->d->write_at != NULL)
        e = r->d->write_at(r->d->arg, rec->bytes, len, rec->offset);
    else if (r->d->is_new_file)
        e = bulk_write(&r->bulk, rec->bytes, len, rec->offset);
    else if (r->origin >= 0)
        e = holes_write_at(r->d->fd, rec->bytes, len,
                           (uint64_t)r->origin + rec->offset);
    else
        e = io_write_until(r->d->fd, rec->bytes, len, interrupt_seen);
    return e == ERR_OK ? ERR_OK : fail_output(r);
}

/* Give a regular file its length, which includes a final hole. */
static enum err set_length(struct download_attempt *r, uint64_t len)
{
    if (r->origin >= 0 && r->d->write_at == NULL &&
        (ftruncate(r->d->fd, r->origin + (off_t)len) != 0 ||
         lseek(r->d->fd, 0, SEEK_END) < 0))
        return fail_output(r);
    return ERR_OK;
}

/* ---- copying from the node's file ---- */

static enum err fail_source(struct download_attempt *r)
{
    r->has_source_failed = true;
    return ERR_IO;
}

static enum err open_source(struct download_attempt *r,
                            const struct sparse_record *rec)
{
    char socket_path[SPARSE_SOURCE_MAX], path[128];
    uint64_t device;
    struct stat st;

    if (!r->asks_for_source || r->source >= 0 || rec->len <= sizeof device)
        return ERR_PROTO;
    memcpy(&device, rec->bytes, sizeof device);
    snprintf(socket_path, sizeof socket_path, "%.*s",
             (int)(rec->len - sizeof device),
             (const char *)rec->bytes + sizeof device);
    snprintf(path, sizeof path, "/api/v1/blobs/%.64s/descriptor", r->d->hash);
    r->source = local_get_descriptor(socket_path, path, NULL);
    /* The socket may belong to another node, as when the URL leads into a container. */
    if (r->source < 0 || fstat(r->source, &st) != 0 ||
        st.st_dev != le64toh(device) || st.st_ino != rec->offset)
        return fail_source(r);
    r->source_time = st.st_mtim;
    return ERR_OK;
}

/* A failure of either file leads to a download without the node's file, which then reports
 * the cause. */
static enum err copy_range(struct download_attempt *r,
                           const struct sparse_record *rec)
{
    uint64_t checksum;

    if (r->source < 0)
        return ERR_PROTO;
    /* One piece of the response can describe gigabytes. */
    if (is_stopped(r->d))
        return ERR_CANCELLED;
    if (bulk_copy(&r->bulk, r->source, rec->offset, rec->offset + rec->len,
                  &checksum) != ERR_OK ||
        checksum != r->checksum)
        return fail_source(r);
    return ERR_OK;
}

/* The node verifies a range when it names it, which may be long before the range is copied.
 * The file of a complete blob must not change in between. */
static bool has_source_changed(const struct download_attempt *r)
{
    struct stat st;

    return r->source >= 0 && !r->follows && !r->d->fetches &&
           (fstat(r->source, &st) != 0 ||
            st.st_mtim.tv_sec != r->source_time.tv_sec ||
            st.st_mtim.tv_nsec != r->source_time.tv_nsec);
}

/* ---- the response ---- */

static enum err begin(struct download_attempt *r, uint64_t size,
                      uint64_t allocated)
{
    const struct download *d = r->d;
    enum err e = ERR_OK;

    r->has_begun = true;
    if (size == HTTP_SIZE_UNKNOWN)
        return ERR_OK;
    r->size = r->bulk.size = size;
    if (d->on_begin != NULL)
        e = d->on_begin(d->arg, size, allocated < size ? allocated : size,
                        r->em);
    r->has_output_failed = e != ERR_OK;
    return e == ERR_OK && d->is_new_file ? set_length(r, size) : e;
}

/* Each byte arrives exactly once, so `done` shows when the file is complete. */
static enum err claim_range(struct download_attempt *r,
                            const struct sparse_record *rec)
{
    uint64_t end = rec->offset + rec->len;

    if (!r->has_begun || end > r->size)
        return ERR_PROTO;
    if (!r->d->is_new_file)
        return rec->offset == r->done ? ERR_OK : ERR_PROTO;
    if (ranges_has_any(&r->written, rec->offset, end) ||
        r->written.len == RANGES_MAX)
        return ERR_PROTO;
    return ranges_add(&r->written, rec->offset, end);
}

static enum err write_range(struct download_attempt *r,
                            const struct sparse_record *rec)
{
    const struct download *d = r->d;
    enum err e = claim_range(r, rec);

    if (e == ERR_OK && rec->kind != SPARSE_ZERO)
        e = rec->kind == SPARSE_DATA ? write_data(r, rec) : copy_range(r, rec);
    if (e != ERR_OK)
        return e;
    r->done += rec->len;
    r->late_heartbeats = 0;
    if (d->done != NULL)
        atomic_fetch_add(d->done, rec->len);
    if (d->on_progress != NULL)
        d->on_progress(d->arg, rec->kind == SPARSE_ZERO ? rec->len : 0);
    return ERR_OK;
}

/* If the node still waits after the end of the transfer, the blob was removed or damaged. */
static enum err on_heartbeat(struct download_attempt *r)
{
    if (r->follows && !atomic_load(r->d->is_arriving))
        r->late_heartbeats++;
    return r->late_heartbeats > 2 ? ERR_TIMEOUT : ERR_OK;
}

static enum err on_record(const struct sparse_record *rec, void *arg)
{
    struct download_attempt *r = arg;

    if (rec->kind == SPARSE_BEGIN)
        return r->has_begun ? ERR_PROTO : begin(r, rec->offset, rec->len);
    if (rec->kind == SPARSE_SOURCE)
        return open_source(r, rec);
    if (rec->kind == SPARSE_CHECKSUM) {
        r->checksum = rec->offset;
        return ERR_OK;
    }
    return rec->len == 0 ? on_heartbeat(r) : write_range(r, rec);
}

static void on_size(void *arg, uint64_t size)
{
    struct download_attempt *r = arg;

    if (!r->reply.is_sparse)
        r->size = size;
}

static enum err on_bytes(void *arg, const void *bytes, size_t len)
{
    struct download_attempt *r = arg;
    size_t skip = r->skip < len ? (size_t)r->skip : len;
    const struct sparse_record plain = {SPARSE_DATA, r->done, len - skip,
                                        (const uint8_t *)bytes + skip};
    enum err e = ERR_OK;

    if (r->reply.is_sparse && r->origin < 0)
        return ERR_PROTO;
    if (r->reply.is_sparse)
        return sparse_parse(&r->parser, bytes, len, on_record, r);
    r->skip -= skip;
    if (!r->has_begun)
        e = begin(r, r->size, r->size);
    return e == ERR_OK ? write_range(r, &plain) : e;
}

static enum err check_complete(struct download_attempt *r)
{
    enum err e = api_problem(&r->reply, r->em);

    if (e != ERR_OK)
        return e;
    /* A partial response is not the requested blob. */
    if (r->reply.status != 200) {
        err_set(r->em, "the node has only part of the file");
        return ERR_NOT_FOUND;
    }
    if (r->reply.is_sparse &&
        (r->done != r->size || !sparse_is_between_records(&r->parser)))
        return ERR_PROTO;
    if (has_source_changed(r))
        return fail_source(r);
    if (bulk_finish(&r->bulk) != ERR_OK)
        return fail_output(r);
    return set_length(r, r->done);
}

/* ---- the request ---- */

void blob_origin_path(struct path *p, const struct blob_origin *origin,
                      const char *route, const char *hash)
{
    path_start(p, origin != NULL ? "/api/v1/configs/" : "/api/v1");
    path_segment(p, origin != NULL ? origin->config : "");
    path_fixed(p, route);
    path_segment(p, hash != NULL ? hash : "");
    path_query(p, "revision", origin != NULL ? origin->revision : NULL);
}

/* A pipe or a device in `fd` gets the plain bytes. While it consumed the zeros of a large hole, the
 * connection would stand still until the node or a proxy closed it. */
static const char *choose_type(const struct download_attempt *r)
{
    if (r->asks_for_source && r->d->is_urgent)
        return SPARSE_TYPE "; unordered=1; local=1; checksums=1; urgent=1, */*";
    if (r->asks_for_source)
        return SPARSE_TYPE "; unordered=1; local=1; checksums=1, */*";
    if (r->d->is_new_file)
        return SPARSE_TYPE "; unordered=1, */*";
    return r->origin >= 0 ? SPARSE_TYPE ", */*" : "*/*";
}

static enum err request(struct cli *c, struct download_attempt *r)
{
    const struct download *d = r->d;
    struct http_request rq = {.method = "GET",
                              .write = on_bytes,
                              .on_size = on_size,
                              .arg = r,
                              .accept = choose_type(r),
                              .stall_s = API_STALL_S,
                              .stop = d->stop,
                              .is_continued = r->is_continued};
    path_auto_t p = {0};
    enum err e;

    if (d->path != NULL)
        path_start(&p, d->path);
    else
        blob_origin_path(&p, d->origin, "/blobs/", d->hash);
    path_query(&p, "fetch", d->fetches ? "peers" : NULL);
    if (r->follows) {
        path_query(&p, "follow", "true");
        path_query(&p, "timeout", "3600");
    }
    rq.path = path_text(&p);
    e = http_send(c->http, &rq, &r->reply, r->em);
    if (e == ERR_OK)
        e = check_complete(r);
    if (e == ERR_PROTO && r->reply.is_sparse)
        err_set(r->em, "the node sent a malformed or incomplete response");
    return e;
}

/* Prepare for another request: empty a file, or note how much a pipe has received. */
static enum err start_over(struct download_attempt *r, struct download_state *s)
{
    if (r->origin < 0)
        s->piped = r->done;
    else if (r->d->done != NULL)
        atomic_fetch_sub(r->d->done, r->done);
    err_set(r->em, "%s", "");
    return set_length(r, 0);
}

/* The node aborts a response when it finds damage, and the next request waits for the repair.
 * A request that fetches has already waited. Returns ERR_AGAIN if that request is to be made,
 * ERR_MISMATCH if the damage remains, and otherwise `e`. */
static enum err check_damage(struct cli *c, const struct download_attempt *r,
                             struct download_state *s, enum err e)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = r->d->hash,
                      .suffix = "/status"};
    json_auto_t *status = NULL;
    bool is_partial;

    if (e != ERR_RESET && s->retries == 0)
        return e;
    status = thing_hint(c, &t);
    if (status == NULL || (r->d->fetches && !api_flag(status, "damaged")))
        return e;
    is_partial = strcmp(api_str(status, "state"), "partial") == 0;
    if (r->done > s->furthest) {
        s->furthest = r->done;
        s->retries = 0;
    }
    if (e == ERR_RESET && !r->d->fetches && s->retries++ < RETRIES_MAX)
        return ERR_AGAIN;
    if (!is_partial)
        return e;
    err_set(r->em, "the node's copy is damaged, and no peer has delivered the "
                   "damaged parts");
    return ERR_MISMATCH;
}

/* Returns ERR_AGAIN if another request may succeed. *s and `avoids_source` then describe that
 * request. */
static enum err attempt(struct cli *c, const struct download *d,
                        struct download_state *s, struct errmsg *em)
{
    struct addr here;
    struct download_attempt r = {
        .d = d,
        .em = em,
        .follows = s->follows,
        .is_continued = s->is_continued,
        .done = s->piped,
        .skip = s->piped,
        .asks_for_source = d->is_new_file && d->origin == NULL &&
                           d->path == NULL && !atomic_load(&avoids_source) &&
                           http_is_here(c->http, &here),
        .size = HTTP_SIZE_UNKNOWN,
        .bulk = {.fd = d->fd},
        .origin = find_origin(d),
        .source = -1};
    enum err e = request(c, &r);

    http_reply_clear(&r.reply);
    ranges_clear(&r.written);
    bulk_clear(&r.bulk);
    if (r.source >= 0)
        close(r.source);
    if (e == ERR_OK || r.has_output_failed || is_stopped(d))
        return e;
    if (r.has_source_failed)
        atomic_store(&avoids_source, true);
    else if (r.follows)
        s->follows = false; /* the node may have been restarted */
    else if ((e = check_damage(c, &r, s, e)) != ERR_AGAIN)
        return e;
    e = start_over(&r, s);
    return e == ERR_OK ? ERR_AGAIN : e;
}

static bool is_arriving(const struct download *d)
{
    return d->is_arriving != NULL && atomic_load(d->is_arriving);
}

enum err download_blob(struct cli *c, const struct download *d,
                       struct errmsg *em)
{
    struct download_state s = {.follows = d->is_new_file && is_arriving(d),
                               .is_continued = d->is_continued};
    enum err e;

    do {
        while (!s.follows && is_arriving(d) && !is_stopped(d))
            (void)poll(NULL, 0, ARRIVAL_POLL_MS);
        e = is_stopped(d) ? ERR_CANCELLED : attempt(c, d, &s, em);
        s.is_continued = true;
    } while (e == ERR_AGAIN);
    if (e == ERR_CANCELLED)
        err_set(em, "interrupted");
    return e;
}

/* ---- what the node has of a blob ---- */

enum err blob_query_status(struct cli *c, const char *hash, json_t **out,
                           struct errmsg *em)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = hash,
                      .suffix = "/status"};

    return thing_call(c, &t, NULL, out, em);
}

uint64_t blob_hint_held_bytes(struct cli *c, const char *hash)
{
    json_auto_t *v = NULL;

    return blob_query_status(c, hash, &v, NULL) == ERR_OK
               ? api_u64(v, "allocated_bytes", 0)
               : 0;
}

enum err fetch_is_held(struct cli *c, const char *hash, bool *out,
                       struct errmsg *em)
{
    json_auto_t *v = NULL;
    enum err e = blob_query_status(c, hash, &v, em);

    *out = e == ERR_OK && strcmp(api_str(v, "state"), "complete") == 0;
    if (e != ERR_NOT_FOUND && !c->is_foreign_404)
        return e;
    err_set(em, "%s", "");
    return ERR_OK;
}

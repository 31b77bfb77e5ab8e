/* GET and HEAD of a blob's bytes.
 *
 *   handle_blob_get    run a job that opens the blob
 *   get_answered       the wanted bytes are here -> the answer
 *                      else, with fetch=peers or when the blob was here and is
 *                      damaged -> begin_pull()
 *   pull_answered      the size is proven; wait for the first byte
 *   first_answered     the answer; blob_reader.c waits for its further bytes */
#include "server/api/blobs/blobs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/tree.h"
#include "server/api/blobs/blob_reader.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"

#define DISPOSITION_MAX 2048

/* A content that calls itself HTML must not become a page of this node. */
#define BLOB_CSP "default-src 'none'; sandbox"

#define PULL_WAIT_MS 30000
#define MEND_WAIT_MS 10000 /* for a client that did not ask to wait */
#define DISK_WAIT_MS                                                           \
    600000 /* a guest's system gives up the disk at the first error */
#define PULL_WAIT_MIN_S 0.1
#define PULL_WAIT_MAX_S 3600

struct blob_get_job {
    struct http_job job;
    struct hash hash;
    bool want_name;
    /* ---- */
    struct blob *blob;             /* the job's reference */
    char name[STORE_NAME_MAX + 1]; /* the newest file name; "": none */
};

/* ---- on the loop --------------------------------------------------------*/

static void get_done(enum err e, struct blob *b, void *arg)
{
    struct blob_get_job *get = arg;

    if (job_is_open(&get->job))
        get->blob = b;
    else
        blob_unref(b);
    job_finish(&get->job, e);
}

static void get_blob(struct blob_get_job *get)
{
    struct store *store = get->job.node->store;
    struct blob *b = store_peek(store, &get->hash);

    /* An open blob needs no detour over the store thread. */
    if (b != NULL)
        get_done(ERR_OK, b, get);
    else
        store_get(store, &get->hash, get_done, get);
}

static void name_found(enum err e, const struct store_item *items, size_t len,
                       bool more, void *arg)
{
    struct blob_get_job *get = arg;

    if (!job_is_open(&get->job)) {
        job_finish(&get->job, ERR_CLOSED);
        return;
    }
    if (e == ERR_OK && items[0].names_len > 0)
        memcpy(get->name, items[0].names[0].ptr, items[0].names[0].len);
    get_blob(get);
}

static void get_run(void *arg)
{
    struct blob_get_job *get = arg;

    if (get->want_name)
        store_stat(get->job.node->store, &get->hash, name_found, get);
    else
        get_blob(get);
}

static void get_release(void *arg)
{
    blob_unref(((struct blob_get_job *)arg)->blob);
}

/* ---- http: bytes --------------------------------------------------------*/

/* Are all bytes of these ranges here? */
static bool bytes_are_held(const struct blob *b, const struct byte_ranges *r)
{
    for (size_t i = 0; i < r->len && !blob_is_complete(b); i++) {
        uint64_t end = r->at[i].end;

        if (!blob_has_groups(b, r->at[i].begin / TREE_GROUP,
                             end / TREE_GROUP + (end % TREE_GROUP != 0)))
            return false;
    }
    return true;
}

static void reply_partly(struct call *c, const struct blob *b, enum problem p)
{
    char held[24];

    snprintf(held, sizeof held, "%" PRIu64, blob_held_bytes(b));
    reply_problem(c, p, "%s bytes of this blob are held", held);
    reply_header(c, "X-Firn-State", "partial");
    reply_header(c, "X-Firn-Held-Bytes", held);
}

void reply_byte_headers(struct call *c, const char *etag, bool is_complete)
{
    reply_header(c, "ETag", etag);
    reply_header(c, "Accept-Ranges", "bytes");
    reply_header(c, "Content-Security-Policy", BLOB_CSP);
    reply_header(c, "X-Firn-State", is_complete ? "complete" : "partial");
}

static struct blob_feed take_feed(struct call *c, struct reading **reading)
{
    struct blob_feed feed = {.api = c->api};

    if (reading != NULL) {
        feed.reading = *reading;
        *reading = NULL;
    }
    return feed;
}

static bool reply_whole(struct call *c, struct blob *b, uint64_t size,
                        struct reading **reading)
{
    struct blob_feed feed;

    if (!blob_is_complete(b) && reading == NULL) {
        reply_partly(c, b, PROBLEM_BLOB_PARTIAL);
        return false;
    }
    feed = take_feed(c, reading);
    reply_response(
        c, 200, blob_response(c->conn, b, &feed, (struct byte_range){0, size}));
    reply_header(c, "Content-Type", "application/octet-stream");
    return true;
}

static void reply_range(struct call *c, struct blob *b, uint64_t size,
                        struct byte_range r, struct reading **reading)
{
    struct blob_feed feed = take_feed(c, reading);
    char text[80];

    reply_response(c, 206, blob_response(c->conn, b, &feed, r));
    snprintf(text, sizeof text, "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64,
             r.begin, r.end - 1, size);
    reply_header(c, "Content-Range", text);
    reply_header(c, "Content-Type", "application/octet-stream");
}

/* The boundary must not occur in the content; the request's id is as unlikely
 * there as anything. */
static void reply_ranges(struct call *c, struct blob *b, uint64_t size,
                         const struct byte_ranges *r, struct reading **reading)
{
    struct blob_feed feed = take_feed(c, reading);
    char boundary[CALL_ID_SIZE + 8], type[120];

    snprintf(boundary, sizeof boundary, "firn-%s", c->id);
    snprintf(type, sizeof type, "multipart/byteranges; boundary=%s", boundary);
    reply_response(c, 206,
                   blob_multipart(c->conn, b, &feed, size, r, boundary));
    reply_header(c, "Content-Type", type);
}

static void reply_beyond(struct call *c, uint64_t size)
{
    char text[40];

    reply_problem(c, PROBLEM_RANGE_NOT_SATISFIABLE,
                  "the blob has %" PRIu64 " bytes", size);
    snprintf(text, sizeof text, "bytes */%" PRIu64, size);
    reply_header(c, "Content-Range", text);
}

/* The Range header if it applies: it counts only for GET, and with If-Range only for
 * the content of this ETag. NULL: none. */
static const char *range_header(const struct call *c, const char *etag)
{
    const char *condition = call_header(c, "If-Range");

    if (c->is_head || (condition != NULL && strcmp(condition, etag) != 0))
        return NULL;
    return call_header(c, "Range");
}

bool reply_bytes(struct call *c, struct blob *b, struct reading **reading,
                 const char *etag)
{
    uint64_t size = blob_size(b, NULL);
    struct byte_ranges r;

    switch (byte_ranges_parse(range_header(c, etag), size, &r)) {
    case BYTE_RANGES_NONE:
        return reply_whole(c, b, size, reading);
    case BYTE_RANGES_BEYOND:
        reply_beyond(c, size);
        return false;
    case BYTE_RANGES_SOME:
        break;
    }
    if (reading == NULL && !bytes_are_held(b, &r)) {
        reply_partly(c, b, PROBLEM_RANGE_NOT_HELD);
        return false;
    }
    if (r.len == 1)
        reply_range(c, b, size, r.at[0], reading);
    else
        reply_ranges(c, b, size, &r, reading);
    return true;
}

/* ---- http: a blob and its headers ---------------------------------------*/

static bool is_name_char(unsigned char ch)
{
    return (ch >= '0' && ch <= '9') || (ch >= 'a' && ch <= 'z') ||
           (ch >= 'A' && ch <= 'Z') ||
           (ch != '\0' && strchr("!#$&+-.^_`|~", ch) != NULL);
}

/* The old form, in quotes: "_" for each character that it cannot say, or that
 * some clients read in a way of their own. */
static enum err add_plain_name(struct buf *out, const char *name)
{
    enum err e = ERR_OK;

    for (; *name != '\0' && e == ERR_OK; name++) {
        unsigned char ch = (unsigned char)*name;
        bool continues = (ch & 0xc0) == 0x80;

        if (is_name_char(ch) || strchr(" '(),=@[]{}", ch) != NULL)
            e = buf_add_u8(out, ch);
        else if (!continues)
            e = buf_add_u8(out, '_');
    }
    return e;
}

static enum err add_extended_name(struct buf *out, const char *name)
{
    enum err e = ERR_OK;

    for (; *name != '\0' && e == ERR_OK; name++) {
        unsigned char ch = (unsigned char)*name;

        e = is_name_char(ch) ? buf_add_u8(out, ch)
                             : buf_printf(out, "%%%02X", ch);
    }
    return e;
}

/* Both forms of the name: clients that know the second prefer it (RFC 6266). */
void reply_attachment(struct call *c, const char *name)
{
    struct buf out;
    enum err e;

    buf_init(&out, DISPOSITION_MAX);
    e = buf_printf(&out, "attachment; filename=\"");
    if (e == ERR_OK)
        e = add_plain_name(&out, name);
    if (e == ERR_OK)
        e = buf_printf(&out, "\"; filename*=UTF-8''");
    if (e == ERR_OK)
        e = add_extended_name(&out, name);
    if (e == ERR_OK && buf_add_u8(&out, '\0') == ERR_OK)
        reply_header(c, "Content-Disposition", (const char *)out.ptr);
    buf_clear(&out);
}

/* Only an address that contains the hash always means the same bytes. */
static const char *cache_control(const struct call *c, bool is_complete)
{
    if (!is_complete)
        return "no-store";
    if (c->is_disk && uri_param(&c->uri, "hash") == NULL)
        return call_has_login(c) ? "private, no-cache" : "no-cache";
    return call_has_login(c) ? "private, max-age=31536000, immutable"
                             : "public, max-age=31536000, immutable";
}

static void add_headers(struct call *c, const struct blob *b, const char *etag)
{
    const char *name = uri_param(&c->uri, "download");
    bool is_complete = blob_is_complete(b);

    reply_byte_headers(c, etag, is_complete);
    reply_header(c, "Cache-Control", cache_control(c, is_complete));
    if (name != NULL && *name != '\0')
        reply_attachment(c, name);
}

/* A blob that is being fetched; the state of its call. */
struct pulled {
    struct blob *blob;       /* own reference */
    struct reading *reading; /* NULL: none, or given away */
};

static void pulled_free(void *state)
{
    struct pulled *p = state;

    reading_close(p->reading);
    blob_unref(p->blob);
    free(p);
}

/* From here on the call holds the blob; false: it was answered. */
static bool hold_blob(struct call *c, struct blob *b)
{
    struct pulled *p = c->state;

    if (p == NULL)
        p = calloc(1, sizeof *p);
    if (p == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_BLOB, NULL);
        return false;
    }
    blob_ref(b);
    blob_unref(p->blob);
    p->blob = b;
    c->state = p;
    c->state_free = pulled_free;
    return true;
}

static void reply_blob(struct call *c, struct blob *b)
{
    struct pulled *p = c->state;
    char etag[ETAG_SIZE];

    etag_format(blob_hash(b), etag);
    if ((blob_is_complete(b) &&
         reply_not_modified(c, etag, blob_size(b, NULL))) ||
        reply_bytes(c, b, p != NULL && p->reading != NULL ? &p->reading : NULL,
                    etag))
        add_headers(c, b, etag);
}

/* ---- http: fetched while it is read -------------------------------------*/

static bool wants_peers(const struct call *c)
{
    return c->is_disk || uri_param(&c->uri, "fetch") != NULL;
}

static void reply_not_pulled(struct call *c, enum err e,
                             const struct errmsg *em)
{
    const char *why = em->text[0] != '\0' ? em->text : err_text(e);

    /* Damaged, and not mended yet: what is here can be had. */
    if (!wants_peers(c)) {
        struct pulled *p = c->state;

        reading_close(p->reading);
        p->reading = NULL;
        reply_blob(c, p->blob);
        return;
    }
    switch (e) {
    case ERR_NOT_FOUND:
        reply_problem(c, PROBLEM_BLOB_NOT_FOUND, "%s", why);
        break;
    case ERR_TIMEOUT:
        reply_problem(c, PROBLEM_FETCH_TIMEOUT, "%s", why);
        break;
    case ERR_NOMEM:
    case ERR_LIMIT:
    case ERR_NO_SPACE:
    case ERR_IO:
    case ERR_ACCESS:
    case ERR_CORRUPT:
    case ERR_CLOSED:
        reply_err(c, e, SUBJECT_BLOB, em);
        break;
    default:
        reply_problem(c, PROBLEM_FETCH_FAILED, "%s", why);
        break;
    }
}

/* What will be read first: the beginning, but for a range that says where. */
static enum byte_ranges_kind ranges_of(const struct call *c,
                                       const struct hash *h, uint64_t size,
                                       struct byte_ranges *out)
{
    char etag[ETAG_SIZE];

    etag_format(h, etag);
    return byte_ranges_parse(range_header(c, etag), size, out);
}

static void first_answered(struct call *c)
{
    const struct http_job *job = c->job;

    if (job->err == ERR_OK)
        reply_blob(c, ((struct pulled *)c->state)->blob);
    else
        reply_not_pulled(c, job->err, &job->em);
}

/* The first byte from there on that is not here. */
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
    if (group * TREE_GROUP >= blob_size(b, NULL)) /* it has come meanwhile */
        return from;
    return group * TREE_GROUP > from ? group * TREE_GROUP : from;
}

/* Nothing is promised before the first byte is there; of a damaged blob, the
 * first byte that was lost. */
static void wait_for_first(struct call *c, struct pulled *p)
{
    struct byte_ranges r;
    enum byte_ranges_kind kind =
        ranges_of(c, blob_hash(p->blob), blob_size(p->blob, NULL), &r);
    struct blob_wait_job *wait;

    if (c->is_head || kind == BYTE_RANGES_BEYOND) {
        reply_blob(c, p->blob);
        return;
    }
    wait = call_job(c, sizeof *wait, blob_wait_run, NULL);
    if (wait == NULL)
        return;
    wait->job.timeout_ms = 0;
    wait->reading = p->reading;
    wait->at = kind == BYTE_RANGES_SOME ? r.at[0].begin : 0;
    if (!wants_peers(c))
        wait->at = first_missing(p->blob, wait->at);
    call_run_any(c, first_answered);
}

static void pull_answered(struct call *c)
{
    struct blob_pull_job *pull = c->job;
    struct pulled *p;

    if (pull->is_off && wants_peers(c)) {
        reply_err(c, ERR_UNREACHABLE, SUBJECT_BLOB, NULL);
        return;
    }
    if (pull->job.err != ERR_OK) {
        reply_not_pulled(c, pull->job.err, &pull->job.em);
        return;
    }
    if (!hold_blob(c, pull->blob))
        return;
    p = c->state;
    p->reading = pull->reading;
    pull->reading = NULL;
    if (blob_is_complete(p->blob)) {
        reading_close(p->reading);
        p->reading = NULL;
        reply_blob(c, p->blob);
    } else {
        wait_for_first(c, p);
    }
}

static void begin_pull(struct call *c, const struct hash *h)
{
    struct blob_pull_job *pull;
    struct byte_ranges r;
    uint64_t wait_ms = c->is_disk       ? DISK_WAIT_MS
                       : wants_peers(c) ? PULL_WAIT_MS
                                        : MEND_WAIT_MS;

    if (!check_p2p(c) ||
        !read_seconds(c, "timeout", PULL_WAIT_MIN_S, PULL_WAIT_MAX_S, &wait_ms))
        return;
    pull = call_job(c, sizeof *pull, blob_pull_run, blob_pull_release);
    if (pull == NULL)
        return;
    pull->job.timeout_ms = 0;
    pull->hash = *h;
    pull->wait_ms = wait_ms;
    pull->has_base = c->has_base;
    pull->base = c->base;
    pull->is_patient = c->is_disk || uri_param(&c->uri, "timeout") != NULL;
    /* The size comes with any byte, and soonest with few. A range that counts from
     * the end is unknown before the size is known. */
    if (c->is_head)
        pull->end = 1;
    else if (ranges_of(c, h, INT64_MAX, &r) == BYTE_RANGES_SOME &&
             r.at[0].begin < INT64_MAX / 2) {
        pull->begin = r.at[0].begin;
        pull->end = r.at[0].end;
    }
    call_run_any(c, pull_answered);
}

/* ---- http: the route ----------------------------------------------------*/

/* Is all here that is asked for? */
static bool is_enough(const struct call *c, const struct blob *b)
{
    bool is_proven;
    uint64_t size = blob_size(b, &is_proven);
    struct byte_ranges r;

    if (blob_is_complete(b))
        return true;
    return is_proven &&
           ranges_of(c, blob_hash(b), size, &r) == BYTE_RANGES_SOME &&
           bytes_are_held(b, &r);
}

/* Then a reader waits for what comes, as if it had asked for that. */
static bool is_being_mended(const struct call *c, const struct blob *b)
{
    return !c->is_head && blob_is_damaged(b) && c->config->p2p_enabled;
}

static void get_answered(struct call *c)
{
    const struct blob_get_job *get = c->job;
    enum err e = get->job.err;

    if (wants_peers(c) && e == ERR_NOT_FOUND) {
        begin_pull(c, &get->hash);
    } else if (e != ERR_OK) {
        reply_err(c, e, SUBJECT_BLOB, &get->job.em);
    } else if (!is_enough(c, get->blob) &&
               (wants_peers(c) || is_being_mended(c, get->blob))) {
        if (hold_blob(c, get->blob))
            begin_pull(c, &get->hash);
    } else {
        reply_blob(c, get->blob);
        if (get->name[0] != '\0')
            reply_attachment(c, get->name);
    }
}

static bool check_fetch(struct call *c)
{
    const char *fetch = uri_param(&c->uri, "fetch");
    uint64_t ms;

    if (fetch != NULL && strcmp(fetch, "peers") != 0) {
        reply_invalid(c, "?fetch", "peers is expected");
        return false;
    }
    return read_seconds(c, "timeout", PULL_WAIT_MIN_S, PULL_WAIT_MAX_S, &ms);
}

/* A complete blob that is open needs no detour over the loop. */
static bool reply_open_blob(struct call *c, const struct hash *h,
                            const char *name)
{
    struct blob *b = store_peek_complete(c->daemon->node->store, h);

    if (b == NULL)
        return false;
    reply_blob(c, b);
    if (name != NULL)
        reply_attachment(c, name);
    blob_unref(b);
    return true;
}

void blob_get(struct call *c, const struct hash *h, const char *name)
{
    const char *download = uri_param(&c->uri, "download");
    bool is_named = download != NULL && *download == '\0';
    struct blob_get_job *get;

    if (!check_fetch(c))
        return;
    if (download != NULL && strlen(download) > 255) {
        reply_invalid(c, "?download",
                      "a name of at most 255 bytes is expected");
        return;
    }
    if ((!is_named || name != NULL) &&
        reply_open_blob(c, h, is_named ? name : NULL))
        return;
    get = call_job(c, sizeof *get, get_run, get_release);
    if (get == NULL)
        return;
    get->hash = *h;
    get->want_name = is_named && name == NULL;
    if (is_named && name != NULL)
        snprintf(get->name, sizeof get->name, "%s", name);
    call_run_any(c, get_answered);
}

void handle_blob_get(struct call *c)
{
    struct hash hash;

    if (read_hash(c, c->args[0], &hash))
        blob_get(c, &hash, NULL);
}

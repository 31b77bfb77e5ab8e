/* GET and HEAD of a blob's bytes.
 *
 * A complete blob that is open is served without the loop. Any other request runs one
 * struct blob_open_job. blob_reader.c then waits for further bytes as the client reads. */
#include "server/api/blobs/blobs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/api/blobs/blob_reader.h"
#include "server/api/blobs/blob_sparse.h"
#include "server/api/blobs/hits.h"
#include "server/api/routes.h"
#include "server/api/share.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/named/requests.h"
#include "store/store.h"

#define DISPOSITION_MAX 2048

/* A content that calls itself HTML must not become a page of this node. */
#define BLOB_CSP "default-src 'none'; sandbox"

#define REPAIR_WAIT_MS 10000 /* for a client that did not ask to wait */
/* A guest's system gives up its disk at the first error. */
#define DISK_WAIT_MS 600000
#define PULL_WAIT_MIN_S 0.1
#define PULL_WAIT_MAX_S 3600

/* ---- http: bytes --------------------------------------------------------*/

static void reply_partly(struct call *c, const struct blob *b, enum problem p)
{
    char held[24];

    snprintf(held, sizeof held, "%" PRIu64, blob_held_bytes(b));
    reply_problem(c, p, "only %s bytes of this blob are on this node%s", held,
                  blob_is_damaged(b) ? ", because its file was damaged" : "");
    reply_header(c, "X-Firn-State", "partial");
    reply_header(c, "X-Firn-Held-Bytes", held);
}

static void add_content_headers(struct call *c, const char *etag)
{
    reply_header(c, "ETag", etag);
    reply_header(c, "Accept-Ranges", "bytes");
    reply_header(c, "Content-Security-Policy", BLOB_CSP);
}

void reply_byte_headers(struct call *c, const char *etag, bool is_complete)
{
    add_content_headers(c, etag);
    reply_header(c, "X-Firn-State", is_complete ? "complete" : "partial");
}

/* `get` is the job that has opened the blob, or NULL. */
static bool is_fetching(const struct blob_open_job *get)
{
    return get != NULL && get->reading != NULL;
}

static struct blob_feed take_feed(struct call *c, struct blob_open_job *get)
{
    struct blob_feed feed = {.api = c->api, .is_head = c->is_head};

    if (get != NULL) {
        feed.reading = get->reading;
        feed.repair_ms = get->wants_peers && get->is_patient ? get->wait_ms : 0;
        get->reading = NULL;
    }
    return feed;
}

static bool reply_whole(struct call *c, struct blob *b, uint64_t size,
                        struct blob_open_job *get)
{
    struct blob_feed feed;

    if (!blob_is_complete(b) && !is_fetching(get)) {
        reply_partly(c, b, PROBLEM_BLOB_PARTIAL);
        return false;
    }
    feed = take_feed(c, get);
    reply_response(
        c, 200, blob_response(c->conn, b, &feed, (struct byte_range){0, size}));
    reply_header(c, "Content-Type", "application/octet-stream");
    return true;
}

static void reply_range(struct call *c, struct blob *b, uint64_t size,
                        struct byte_range r, struct blob_open_job *get)
{
    struct blob_feed feed = take_feed(c, get);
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
                         const struct byte_ranges *r, struct blob_open_job *get)
{
    struct blob_feed feed = take_feed(c, get);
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

bool reply_bytes(struct call *c, struct blob *b, struct blob_open_job *get,
                 const char *etag)
{
    uint64_t size = blob_size(b, NULL);
    struct byte_ranges r;

    switch (byte_ranges_parse(range_header(c, etag), size, &r)) {
    case BYTE_RANGES_NONE:
        return reply_whole(c, b, size, get);
    case BYTE_RANGES_BEYOND:
        reply_beyond(c, size);
        return false;
    case BYTE_RANGES_SOME:
        break;
    }
    if (!is_fetching(get) && !blob_holds_ranges(b, &r)) {
        reply_partly(c, b, PROBLEM_RANGE_NOT_HELD);
        return false;
    }
    if (r.len == 1)
        reply_range(c, b, size, r.at[0], get);
    else
        reply_ranges(c, b, size, &r, get);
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
static const char *cache_control(const struct call *c, bool is_complete,
                                 bool is_fixed)
{
    if (!is_complete)
        return "no-store";
    if (!is_fixed)
        return call_has_login(c) ? "private, no-cache" : "no-cache";
    return call_has_login(c) ? "private, max-age=31536000, immutable"
                             : "public, max-age=31536000, immutable";
}

/* `get` is as in reply_bytes(). `is_fixed`: the address contains the hash. */
static void reply_blob(struct call *c, struct blob *b,
                       struct blob_open_job *get, bool is_fixed)
{
    const char *name = uri_param(&c->uri, "download");
    char etag[ETAG_SIZE];
    bool is_complete;

    if (sparse_is_chosen(c, b, get != NULL ? get->reading : NULL)) {
        uint64_t wait_ms = get != NULL && is_fetching(get) ? get->wait_ms : 0;

        reply_sparse(c, blob_hash(b), b, take_feed(c, get).reading, wait_ms);
        return;
    }
    etag_format(blob_hash(b), etag);
    if (!(blob_is_complete(b) &&
          reply_not_modified(c, etag, blob_size(b, NULL))) &&
        !reply_bytes(c, b, get, etag))
        return;
    is_complete = blob_is_complete(b);
    reply_byte_headers(c, etag, is_complete);
    reply_header(c, "Cache-Control", cache_control(c, is_complete, is_fixed));
    if (name != NULL && *name != '\0')
        reply_attachment(c, name);
}

/* ---- http: the route ----------------------------------------------------*/

void blob_reply_unread(struct call *c, const struct hash *h, uint64_t size)
{
    const char *name = uri_param(&c->uri, "download");
    char etag[ETAG_SIZE];

    etag_format(h, etag);
    if (!reply_not_modified(c, etag, size)) {
        reply_headers(c, 200, size);
        reply_header(c, "Content-Type", "application/octet-stream");
    }
    add_content_headers(c, etag);
    reply_header(c, "Cache-Control", cache_control(c, true, false));
    if (name != NULL && *name != '\0')
        reply_attachment(c, name);
}

bool blob_fetch_failed_locally(enum err e)
{
    return e == ERR_NOMEM || e == ERR_LIMIT || e == ERR_NO_SPACE ||
           e == ERR_IO || e == ERR_ACCESS || e == ERR_CORRUPT ||
           e == ERR_CLOSED;
}

static void reply_not_pulled(struct call *c, enum err e,
                             const struct errmsg *em)
{
    const char *why = em->text[0] != '\0' ? em->text : err_text(e);

    if (blob_fetch_failed_locally(e))
        reply_err(c, e, SUBJECT_BLOB, em);
    else if (e == ERR_NOT_FOUND)
        reply_problem_with(c, PROBLEM_BLOB_NOT_FOUND,
                           json_pack("{s:s}", "hint", SHARE_HINT_NOT_OFFERED),
                           "%s", why);
    else if (e == ERR_TIMEOUT)
        reply_problem(c, PROBLEM_FETCH_TIMEOUT, "%s", why);
    else if (e == ERR_REFUSED)
        reply_problem(c, PROBLEM_PEER_DENIED, "%s", why);
    else
        reply_problem(c, PROBLEM_FETCH_FAILED, "%s", why);
}

void blob_get_reply(struct call *c, bool is_fixed)
{
    struct blob_open_job *get = c->job;
    enum err e = get->job.err;

    if (get->is_hit || get->is_miss)
        hits_count(c, &get->hash, get->is_hit);
    if (e == ERR_OK) {
        reply_blob(c, get->blob, get, is_fixed);
        if (get->name[0] != '\0' && !get->is_pulled)
            reply_attachment(c, get->name);
    } else if (!get->is_pulled) {
        reply_err(c, e, SUBJECT_BLOB, &get->job.em);
    } else if (!get->wants_peers) {
        /* The damaged blob is not repaired yet, but its intact parts can be read. */
        reply_blob(c, get->blob, NULL, is_fixed);
    } else if (!get->is_off) {
        reply_not_pulled(c, e, &get->job.em);
    } else if (check_p2p(c)) {
        reply_err(c, ERR_UNREACHABLE, SUBJECT_BLOB, NULL);
    }
}

static void on_opened(struct call *c)
{
    blob_get_reply(c, true);
}

bool blob_get_check_query(struct call *c, uint64_t *wait_ms)
{
    const char *fetch = uri_param(&c->uri, "fetch");
    const char *download = uri_param(&c->uri, "download");

    if (fetch != NULL && strcmp(fetch, "peers") != 0)
        return refuse_param(c, "fetch", "the value of fetch must be \"peers\"");
    if (!read_seconds(c, "timeout", PULL_WAIT_MIN_S, PULL_WAIT_MAX_S, wait_ms))
        return false;
    if (download != NULL && strlen(download) > 255)
        return refuse_param(c, "download",
                            "the name must be at most 255 bytes long");
    return true;
}

/* "?download=" without a value requests the blob's own file name. */
static bool wants_name(const struct call *c)
{
    const char *download = uri_param(&c->uri, "download");

    return download != NULL && *download == '\0';
}

/* False: replied. */
static bool copy_header(struct call *c, const char *name, char **out)
{
    const char *value = call_header(c, name);

    if (value == NULL || (*out = strdup(value)) != NULL)
        return true;
    reply_err(c, ERR_NOMEM, SUBJECT_BLOB, NULL);
    return false;
}

bool blob_get_prepare(struct call *c, struct blob_open_job *get, bool is_disk)
{
    get->is_head = c->is_head;
    get->is_unordered = sparse_accepts_any_order(c);
    get->wants_name = wants_name(c);
    get->wants_peers = is_disk || uri_param(&c->uri, "fetch") != NULL;
    get->is_bare_hash = get->wants_peers && !is_disk;
    get->has_p2p = c->config->p2p_enabled;
    get->is_patient = is_disk || uri_param(&c->uri, "timeout") != NULL;
    get->wait_ms = is_disk            ? DISK_WAIT_MS
                   : get->wants_peers ? PULL_WAIT_MS
                                      : REPAIR_WAIT_MS;
    return blob_get_check_query(c, &get->wait_ms) &&
           (c->is_head || (copy_header(c, "Range", &get->range) &&
                           copy_header(c, "If-Range", &get->if_range)));
}

bool blob_get_prepare_named(struct call *c, struct blob_open_job *get)
{
    if (!blob_get_prepare(c, get, false))
        return false;
    get->wants_name = false;
    get->wants_peers = true;
    if (!get->is_patient)
        get->wait_ms = PULL_WAIT_MS;
    return true;
}

/* False: the request needs the loop. */
static bool reply_open_blob(struct call *c, const struct hash *h,
                            const char *name)
{
    struct blob *b = store_peek_complete(c->daemon->node->store, h);

    if (b == NULL)
        return false;
    hits_count(c, h, true);
    reply_blob(c, b, NULL, true);
    if (name != NULL)
        reply_attachment(c, name);
    blob_unref(b);
    return true;
}

/* On the loop. A reader of ranges, such as a mount, may touch every file of a folder. */
static void note_download(struct blob_open_job *get, enum err e)
{
    if (e == ERR_OK && get->is_pulled && get->wants_peers && !get->is_head &&
        get->range == NULL)
        store_note_request(get->job.node->store, &get->hash, "");
}

void blob_get(struct call *c, const struct hash *h, const char *name)
{
    bool is_named = wants_name(c);
    struct blob_open_job *get;

    if (!blob_get_check_query(c, &(uint64_t){0}))
        return;
    if ((!is_named || name != NULL) &&
        reply_open_blob(c, h, is_named ? name : NULL))
        return;
    get = call_job(c, sizeof *get, blob_open_run, blob_open_release);
    if (get == NULL || !blob_get_prepare(c, get, false))
        return;
    get->hash = *h;
    get->on_result = note_download;
    if (is_named && name != NULL) {
        get->wants_name = false;
        snprintf(get->name, sizeof get->name, "%s", name);
    }
    call_run_any(c, on_opened);
}

/* Send a blob that the transfer of another request is fetching, or is about to fetch. */
static void follow_blob(struct call *c, const struct hash *h)
{
    uint64_t wait_ms = PULL_WAIT_MS;

    if (!blob_get_check_query(c, &wait_ms))
        return;
    if (sparse_accepts_any_order(c) && uri_param(&c->uri, "fetch") == NULL)
        reply_sparse(c, h, NULL, NULL, wait_ms);
    else
        reply_invalid(c, "?follow",
                      "follow requires the unordered sparse encoding, and "
                      "cannot be combined with fetch or a range");
}

void handle_blob_get(struct call *c)
{
    struct hash hash;
    bool follows = false;

    if (!read_hash(c, c->args[0], &hash) || !read_flag(c, "follow", &follows))
        return;
    if (follows)
        follow_blob(c, &hash);
    else
        blob_get(c, &hash, NULL);
}

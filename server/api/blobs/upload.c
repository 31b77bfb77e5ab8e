/* A blob on its way in: hashed and written by the http thread as it comes, finished
 * by the loop.
 *
 *     handle_upload (headers) -> take ... -> end
 *
 * After any failure, also when the client goes away, the add is aborted and leaves
 * nothing on disk. */
#include "server/api/blobs/blobs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/base64.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"

#define FILE_NAME "1 to 255 bytes without a slash"

/* The store writes this many bytes at once. */
#define ROOM_AHEAD ((size_t)256 << 10)

/* Waits until cached files have been evicted. Meanwhile the other job is in c->state. */
struct upload_room_job {
    struct http_job job;
    uint64_t bytes; /* beyond the announced ones */
};

/* upload_fits() has checked the settings, so only the system is left as a cause. */
static void explain_failure(enum err e, struct errmsg *em)
{
    if (e == ERR_TOO_LARGE)
        err_set(em, "the operating system does not allow a file this large; "
                    "check the `ulimit -f` of firnd and the maximum file size "
                    "of the file system");
}

void upload_reply_failed(struct call *c, enum err e)
{
    struct errmsg em = {0};

    explain_failure(e, &em);
    reply_err(c, e, SUBJECT_NODE, &em);
}

/* ---- on the loop --------------------------------------------------------*/

void upload_finish_job(struct http_job *job, enum err e)
{
    if (job_is_open(job))
        explain_failure(e, &job->em);
    job_finish(job, e);
}

static void add_done(enum err e, const struct store_added *added, void *arg)
{
    struct upload_job *u = arg;

    if (job_is_open(&u->job) && added != NULL)
        u->added = *added;
    if (e == ERR_OK && u->then != NULL && job_is_open(&u->job))
        u->then(u);
    else
        upload_finish_job(&u->job, e);
}

static void add_run(void *arg)
{
    struct upload_job *u = arg;
    struct store_add *add = u->add;

    u->add = NULL;
    store_add_finish(add, u->has_expected ? &u->expected : NULL,
                     u->tag[0] != '\0' ? u->tag : NULL, add_done, u);
}

static void room_run(void *arg)
{
    struct upload_room_job *r = arg;

    store_make_room(r->job.node->store, r->bytes, job_done, r);
}

static void add_release(void *arg)
{
    store_add_abort(((struct upload_job *)arg)->add);
}

/* ---- http: checks -------------------------------------------------------*/

/* A form would add bytes of its own, a coding would hide the content. */
static bool check_type(struct call *c)
{
    const char *type = call_header(c, "Content-Type");
    const char *coding = call_header(c, "Content-Encoding");

    if (type != NULL && strncasecmp(type, "multipart/form-data", 19) == 0) {
        reply_problem(c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
                      "the body must be the file itself, not a form; use curl "
                      "-T FILE, not -F");
        return false;
    }
    if (coding != NULL && strcasecmp(coding, "identity") != 0) {
        reply_problem(
            c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
            "Content-Encoding %.40s is not supported; send the bytes unencoded",
            coding);
        return false;
    }
    return true;
}

bool upload_fits(struct call *c, uint64_t size)
{
    const struct config *cfg = c->config;

    if (cfg->http_max_upload_bytes != 0 && size > cfg->http_max_upload_bytes) {
        reply_problem(
            c, PROBLEM_TOO_LARGE,
            "the upload exceeds http.max_upload_bytes, which is %" PRIu64,
            cfg->http_max_upload_bytes);
        return false;
    }
    if (cfg->blobs_max_size != 0 && size > cfg->blobs_max_size) {
        reply_problem(c, PROBLEM_TOO_LARGE,
                      "the upload exceeds blobs.max_size, which is %" PRIu64,
                      cfg->blobs_max_size);
        return false;
    }
    return true;
}

/* Better told before gigabytes are sent than after. */
static bool has_space(struct call *c)
{
    uint64_t left = store_room(c->daemon->node->store);

    if (c->body_len <= left)
        return true;
    reply_problem(c, PROBLEM_NO_SPACE,
                  "the upload needs %" PRIu64
                  " bytes, but the free space is only %" PRIu64,
                  c->body_len, left);
    return false;
}

/* ---- http: room -----------------------------------------------------------*/

static void state_release(void *state)
{
    job_unref(state);
}

static void room_made(struct call *c)
{
    enum err e = ((struct upload_room_job *)c->job)->job.err;

    c->job = c->state;
    c->state = NULL;
    if (e != ERR_OK)
        reply_err(c, e, SUBJECT_NODE, NULL);
}

/* True: the connection waits until cached files have been evicted, or was answered. */
static bool waits_for_room(struct call *c, size_t len)
{
    uint64_t bytes = c->is_chunked ? len + ROOM_AHEAD : 0;
    struct upload_room_job *r;

    if (store_has_room(c->daemon->node->store, bytes))
        return false;
    c->state = c->job;
    c->state_free = state_release;
    c->job = NULL;
    r = call_job(c, sizeof *r, room_run, NULL);
    if (r == NULL)
        return true;
    r->job.timeout_ms = 0;
    r->bytes = bytes;
    call_run_any(c, room_made);
    return true;
}

bool upload_is_welcome(struct call *c)
{
    return check_type(c) && upload_fits(c, c->body_len) && has_space(c);
}

/* ---- http: the body -----------------------------------------------------*/

static size_t take(struct call *c, const char *bytes, size_t len)
{
    struct upload_job *u = c->job;
    enum err e;

    if (waits_for_room(c, len))
        return 0;
    if (u->size == 0 && u->begun != NULL)
        u->begun(c, bytes, len);
    if (c->response != NULL)
        return len;
    u->size += len;
    if (!upload_fits(c, u->size))
        return len;
    e = store_add_write(u->add, bytes, len);
    if (e != ERR_OK)
        upload_reply_failed(c, e);
    return len;
}

static void add_answered(struct call *c)
{
    const struct upload_job *u = c->job;
    char location[96], hash[HASH_TEXT_SIZE];

    hash_format(&u->added.hash, hash);
    if (u->job.err == ERR_MISMATCH) {
        reply_problem(c, PROBLEM_HASH_MISMATCH, "the content has the hash %s",
                      hash);
        return;
    }
    if (u->job.err != ERR_OK) {
        reply_err(c, u->job.err, SUBJECT_NODE, &u->job.em);
        return;
    }
    snprintf(location, sizeof location, "/api/v1/blobs/%s", hash);
    reply_json(c, u->added.created ? 201 : 200,
               json_pack("{s:s, s:o, s:b}", "hash", hash, "size",
                         json_u64(u->added.size), "created",
                         (int)u->added.created));
    reply_header(c, "Location", location);
}

static void end(struct call *c)
{
    call_run_any(c, ((struct upload_job *)c->job)->answered);
}

void upload_take_name(struct call *c, struct store_add *add)
{
    const char *name = uri_param(&c->uri, "name");
    const char *base64 = uri_param(&c->uri, "name_b64");
    uint8_t bytes[URI_MAX];
    size_t len;

    if (base64 != NULL) {
        if (base64_parse(base64, strlen(base64), bytes, &len) == ERR_OK &&
            store_add_name(add, bytes, len) == ERR_OK)
            return;
        reply_invalid(
            c, "?name_b64",
            "the value must be the base64 encoding of a file name: " FILE_NAME);
    } else if (name != NULL &&
               store_add_name(add, name, strlen(name)) != ERR_OK) {
        reply_invalid(c, "?name", "the value must be a file name: " FILE_NAME);
    }
}

void upload_take_keep(struct call *c, struct store_add *add)
{
    const char *keep = uri_param(&c->uri, "keep");

    if (keep == NULL)
        return;
    if (strcmp(keep, "cache") == 0)
        store_add_keep(add, STORE_KEEP_CACHE);
    else
        reply_invalid(c, "?keep", "the value of keep must be \"cache\"");
}

void *upload_begin(struct call *c, size_t size, call_fn *answered)
{
    struct upload_job *u;
    enum err e;

    if (!upload_is_welcome(c))
        return NULL;
    u = call_job(c, size, add_run, add_release);
    if (u == NULL)
        return NULL;
    u->job.timeout_ms = 0;
    u->answered = answered;
    c->take = take;
    c->end = end;
    e = store_add_begin(c->daemon->node->store, &u->add);
    if (e == ERR_OK && c->body_len > 0)
        e = store_add_expect(u->add, c->body_len);
    if (e == ERR_OK)
        return u;
    reply_err(c, e, SUBJECT_NODE, NULL);
    return NULL;
}

void handle_upload(struct call *c)
{
    struct upload_job *u = upload_begin(c, sizeof *u, add_answered);

    if (u == NULL)
        return;
    u->has_expected = c->args[0] != NULL;
    if ((u->has_expected && !read_hash(c, c->args[0], &u->expected)) ||
        !read_new_tag_param(c, u->tag))
        return;
    upload_take_name(c, u->add);
    if (c->response == NULL)
        upload_take_keep(c, u->add);
}

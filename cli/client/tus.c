#include "cli/client/tus.h"

#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "cli/client/problems.h"
#include "cli/util/human.h"
#include "crypto/hash.h"

#define VERSION_HEADER "Tus-Resumable: 1.0.0"
#define BLOBS "/api/v1/blobs"
#define IMAGES "/api/v1/images/"
#define ID_LEN 32

#define STALL_S 60        /* then the connection is presumed dead */
#define GIVE_UP_MS 60000u /* after the first failure without progress */
#define BEGINNINGS_MAX 3
#define PART_MIN (32u << 10)

/* 32 hex digits are also valid base64. */
#define METADATA "source %.32s,stamp %.32s"
#define SOURCE_LEN (sizeof "source " - 1 + 32)

struct tus_client {
    struct cli *c;
    const struct tus_file *file;
    const char *endpoint;
    char metadata[96];
    char address[96];         /* of the upload; "": none yet */
    uint64_t offset;          /* as the node reported it last */
    uint64_t part_max;        /* bytes of one request body */
    uint64_t part_len;        /* bytes that `rest` has supplied */
    struct http_request rest; /* its body is the file from `offset` */
    bool was_dismissed; /* the previous attempt ended with upload_conflict */
    struct http_reply *reply;
    struct errmsg *em;
};

/* Send a request without a body. `headers` may be NULL. */
static enum err send_bare(struct tus_client *t, const char *method,
                          const char *path, const char *const *headers)
{
    const struct http_request rq = {.method = method,
                                    .path = path,
                                    .headers = headers,
                                    .stall_s = INFILE_STALL_S,
                                    .stop = t->file->f->stop};

    http_reply_clear(t->reply);
    return http_send(t->c->http, &rq, t->reply, t->em);
}

static void delete_upload(struct tus_client *t)
{
    struct errmsg why = {0};
    struct cli c = *t->c;
    enum err e = api_call(&c, "DELETE", t->address, NULL, NULL, &why);

    if (e != ERR_OK &&
        !api_is_absent(&c, e, API_ABSENT("upload_not_found"), NULL))
        cli_warn("An unfinished upload may remain on the node; see `firn "
                 "uploads ls`.\n%s",
                 why.text);
}

static bool has_problem(const struct tus_client *t, const char *code)
{
    char actual[sizeof t->c->problem];

    problem_read_code(t->reply, actual);
    return strcmp(actual, code) == 0;
}

/* ---- finding or creating the upload ---- */

static void hash_text(const char *text, char out[static HASH_TEXT_SIZE])
{
    struct hash h;

    hash_bytes(text, strlen(text), &h);
    hash_format(&h, out);
}

/* The source identifies the file and the request, and the stamp changes with the content. */
static bool make_metadata(struct tus_client *t)
{
    char host[HOST_NAME_MAX + 1] = "", link[32], name[PATH_MAX] = "";
    char source[HASH_TEXT_SIZE], stamp[HASH_TEXT_SIZE], times[128], *text;
    const struct infile *f = t->file->f;
    struct stat st;

    (void)gethostname(host, sizeof host - 1);
    snprintf(link, sizeof link, "/proc/self/fd/%d", f->fd);
    if (readlink(link, name, sizeof name - 1) < 0)
        snprintf(name, sizeof name, "%s", f->name);
    if (fstat(f->fd, &st) != 0 ||
        asprintf(&text, "%s %s %s", host, t->file->path, name) < 0)
        return false;
    hash_text(text, source);
    free(text);
    snprintf(times, sizeof times, "%" PRIu64 " %ju %jd.%ld %jd.%ld", f->size,
             (uintmax_t)st.st_ino, (intmax_t)st.st_mtim.tv_sec,
             st.st_mtim.tv_nsec, (intmax_t)st.st_ctim.tv_sec,
             st.st_ctim.tv_nsec);
    hash_text(times, stamp);
    snprintf(t->metadata, sizeof t->metadata, METADATA, source, stamp);
    return true;
}

static bool set_address(struct tus_client *t, const char *id)
{
    if (strlen(id) != ID_LEN || strspn(id, "0123456789abcdef") != ID_LEN)
        return false;
    snprintf(t->address, sizeof t->address, "%s/%.32s", t->endpoint, id);
    return true;
}

/* Set the address if an earlier command left an upload of this file. An upload of its earlier
 * content is deleted, and so is one that would not verify the known hash.
 * Returns false after any failure, which the plain upload then reports or avoids. */
static bool find_upload_as_hint(struct tus_client *t)
{
    json_t *list = NULL, *item;
    size_t i;

    if (send_bare(t, "GET", t->endpoint, NULL) != ERR_OK ||
        t->reply->status != 200 || api_parse(t->reply, &list, NULL) != ERR_OK)
        return false;
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        const char *metadata = api_str(item, "metadata");

        if (!api_flag(item, "own") ||
            strncmp(metadata, t->metadata, SOURCE_LEN) != 0 ||
            !set_address(t, api_str(item, "id")))
            continue;
        if (strcmp(metadata, t->metadata) == 0 &&
            strstr(api_str(item, "query"), t->file->f->hash) != NULL)
            break;
        delete_upload(t);
        t->address[0] = '\0';
    }
    json_decref(list);
    return true;
}

/* The parameters of the PUT, whose path contains the name and the version of an image. */
static char *make_creation_path(const struct tus_client *t)
{
    const char *path = t->file->path, *query = strchr(path, '?');
    const char *hash = t->file->f->hash;
    char image[512] = "", *text;

    if (strncmp(path, IMAGES, strlen(IMAGES)) == 0) {
        const char *name = path + strlen(IMAGES);
        int len = (int)strcspn(name, "/");

        snprintf(image, sizeof image, "&image=%.*s&version=%.*s", len, name,
                 (int)strcspn(name + len + 1, "?"), name + len + 1);
    }
    return asprintf(&text, "%s?allocated=%" PRIu64 "%s%s%s%s%s", t->endpoint,
                    t->file->allocated, *hash != '\0' ? "&hash=" : "", hash,
                    image, query != NULL ? "&" : "",
                    query != NULL ? query + 1 : "") >= 0
               ? text
               : NULL;
}

/* Returns false after any failure. Unless the catalogue refused the image, the plain upload then
 * reports the failure, or succeeds: a proxy may refuse the requests of tus, and the
 * number of resumable uploads is limited. */
static bool create_upload_as_hint(struct tus_client *t)
{
    char length[48], metadata[128], *path = make_creation_path(t);
    const char *const headers[] = {VERSION_HEADER, length, metadata, NULL};
    const char *id;
    enum err e;

    snprintf(length, sizeof length, "Upload-Length: %" PRIu64,
             t->file->f->size);
    snprintf(metadata, sizeof metadata, "Upload-Metadata: %s", t->metadata);
    e = send_bare(t, "POST", path, headers);
    free(path);
    id = strrchr(t->reply->location, '/');
    return e == ERR_OK && t->reply->status == 201 && id != NULL &&
           set_address(t, id + 1);
}

/* ---- sending ---- */

static enum err take_offset(struct tus_client *t)
{
    if (t->reply->upload_offset <= t->file->f->size) {
        t->offset = t->reply->upload_offset;
        return ERR_OK;
    }
    err_set(t->em, "the node did not report the progress of the upload; does a "
                   "proxy remove the header Upload-Offset?");
    return ERR_PROTO;
}

static void begin_part(void *arg)
{
    struct tus_client *t = arg;

    infile_seek(t->file->f, t->offset);
    t->rest = t->file->body(t->file->arg, t->part_max);
    t->part_len = 0;
}

static enum err read_part(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct tus_client *t = arg;
    enum err e = t->rest.read(t->rest.arg, out, cap, len_out);

    t->part_len += *len_out;
    return e;
}

static enum err send_part(struct tus_client *t)
{
    char offset[48];
    const char *const headers[] = {VERSION_HEADER, offset, NULL};
    struct http_request rq;

    snprintf(offset, sizeof offset, "Upload-Offset: %" PRIu64, t->offset);
    begin_part(t);
    rq = t->rest;
    rq.method = "PATCH";
    rq.path = t->address;
    rq.headers = headers;
    rq.read = read_part;
    rq.rewind = begin_part;
    rq.arg = t;
    rq.stall_s = STALL_S;
    http_reply_clear(t->reply);
    return infile_send(t->c, t->file->f, &rq, t->reply, t->em);
}

static enum err send_rest(struct tus_client *t)
{
    enum err e;

    do {
        e = send_part(t);
        if (e != ERR_OK || t->reply->status >= 300)
            return e;
        /* A proxy may remove the header, which a single part does not need. */
        if (t->reply->upload_offset == HTTP_SIZE_UNKNOWN &&
            t->part_max == UINT64_MAX && t->file->f->done == t->file->f->size)
            return ERR_OK;
        if (t->reply->upload_offset <= t->offset) {
            err_set(t->em, "the node has not stored a part of the upload");
            return ERR_PROTO;
        }
        e = take_offset(t);
    } while (e == ERR_OK && t->offset < t->file->f->size);
    return e;
}

bool tus_needs_parts(const struct http_reply *r)
{
    char code[PROBLEM_CODE_SIZE];

    problem_read_code(r, code);
    return r->status == 413 && *code == '\0';
}

/* A proxy does not state its limit. Returns whether a smaller part may pass. */
static bool shrink_parts(struct tus_client *t)
{
    uint64_t half = min_u64(t->part_len, t->part_max) / 2;

    if (!tus_needs_parts(t->reply) || half < PART_MIN)
        return false;
    if (t->part_max == UINT64_MAX && t->file->f->count == NULL)
        cli_note(t->c, "A proxy limits the size of requests; sending the file "
                       "in smaller parts.");
    t->part_max = half;
    return true;
}

/* Replace the body of the reply with the result of the upload. */
static enum err read_result(struct tus_client *t)
{
    enum err e = send_bare(t, "GET", t->address, NULL);
    json_auto_t *upload = NULL;
    char *text;

    if (e != ERR_OK || t->reply->status >= 300)
        return e;
    e = api_parse(t->reply, &upload, t->em);
    text = json_dumps(json_object_get(upload, "result"), JSON_COMPACT);
    t->reply->body.len = 0;
    if (e == ERR_OK && text != NULL)
        e = buf_printf(&t->reply->body, "%s", text);
    free(text);
    return e;
}

/* ERR_OK: the reply is the result, or a problem. */
static enum err attempt(struct tus_client *t, bool is_resumed)
{
    static const char *const headers[] = {VERSION_HEADER, NULL};
    uint64_t size = t->file->f->size;
    enum err e = ERR_OK;

    if (is_resumed) {
        e = send_bare(t, "HEAD", t->address, headers);
        /* A response to HEAD has no problem document, but the next request gets one. */
        if (e == ERR_OK && t->reply->status < 300)
            e = take_offset(t);
        else if (e == ERR_OK &&
                 (t->reply->is_foreign ||
                  (t->reply->status > 500 && t->reply->status < 505)))
            return ERR_OK;
        if (e == ERR_OK && t->reply->status < 300 && t->offset > 0 &&
            t->file->f->count == NULL)
            cli_note(t->c, "Resuming the upload at %u %%.",
                     human_percent(t->offset, size));
    }
    if (e == ERR_OK && t->offset < size) {
        e = send_rest(t);
        if (e != ERR_OK || t->reply->status >= 300)
            return e;
    }
    if (e == ERR_OK)
        infile_seek(t->file->f, size);
    return e == ERR_OK ? read_result(t) : e;
}

/* A proxy, or a node that forwards, reports a broken connection as 502, 503 or 504. Traefik reports
 * its own timeout as 499. */
static bool is_transient(const struct tus_client *t, enum err e)
{
    long status = t->reply->status;

    if (e != ERR_OK)
        return e == ERR_RESET || e == ERR_TIMEOUT || e == ERR_UNREACHABLE;
    return (status >= 502 && status <= 504) || status == 499 ||
           has_problem(t, "upload_conflict");
}

/* Would the node refuse the same upload again? A full disk, a timeout, a rate limit and an expired
 * login all pass, and the upload can continue without the base of a delta. */
static bool is_final_refusal(const struct tus_client *t)
{
    long status = t->reply->status;

    return !t->reply->is_foreign && status >= 400 && status < 500 &&
           status != 401 && status != 408 && status != 429 &&
           !has_problem(t, "blob_partial") && !is_transient(t, ERR_OK);
}

/* Returns false if the command was interrupted. */
static bool pause_for(const struct infile *f, uint64_t ms)
{
    uint64_t end = clock_mono_ms() + ms;

    while (!interrupt_seen() && (f->stop == NULL || !atomic_load(f->stop))) {
        if (clock_mono_ms() >= end)
            return true;
        (void)poll(NULL, 0, 50);
    }
    return false;
}

static enum err send_with_retries(struct tus_client *t, bool is_resumed)
{
    uint64_t deadline_ms = 0, reached = 0;
    struct backoff backoff;
    enum err e;

    backoff_init(&backoff, 100, 4000);
    for (;; is_resumed = true) {
        t->was_dismissed = has_problem(t, "upload_conflict");
        e = attempt(t, is_resumed);
        if (e == ERR_OK && shrink_parts(t))
            continue;
        if (!is_transient(t, e))
            break;
        if (deadline_ms == 0 || t->offset > reached) {
            deadline_ms = clock_mono_ms() + GIVE_UP_MS;
            reached = t->offset;
            backoff_reset(&backoff);
            if (t->file->f->count == NULL)
                cli_note(t->c, "The upload was interrupted; retrying.");
        }
        if (clock_mono_ms() >= deadline_ms)
            break;
        if (!pause_for(t->file->f, backoff_fail(&backoff, rng_u64())))
            return ERR_CANCELLED;
        *t->em = (struct errmsg){0};
    }
    return e;
}

/* An upload exists on one member, and the address may lead to another one by now. If that keeps
 * happening, only a plain upload can succeed, because it is a single request. An upload that was
 * deleted during a request stays deleted. */
static enum err upload_on_any_member(struct tus_client *t)
{
    for (unsigned i = 0; i < BEGINNINGS_MAX && find_upload_as_hint(t); i++) {
        bool is_resumed = t->address[0] != '\0';
        enum err e;

        if (!is_resumed && !create_upload_as_hint(t)) {
            /* The node may have created an upload, whose space would stay reserved. */
            if (t->reply->is_broken || http_is_proxy_failure(t->reply))
                continue;
            break;
        }
        e = send_with_retries(t, is_resumed);
        if (e != ERR_OK || !has_problem(t, "upload_not_found") ||
            t->was_dismissed)
            return e;
        if (i == 0 && t->file->f->count == NULL)
            cli_note(t->c, "The node that responds now does not have the "
                           "upload; starting again.");
        t->address[0] = '\0';
        t->offset = 0;
        infile_seek(t->file->f, 0);
    }
    return ERR_AGAIN;
}

enum err tus_upload(struct cli *c, const struct tus_file *file,
                    struct http_reply *out, struct errmsg *em)
{
    bool is_blob = strncmp(file->path, BLOBS, strlen(BLOBS)) == 0;
    struct tus_client t = {.c = c,
                           .file = file,
                           .endpoint = is_blob ? "/api/v1/uploads"
                                               : "/api/v1/image-uploads",
                           .part_max = UINT64_MAX,
                           .reply = out,
                           .em = em};
    struct errmsg cause;
    enum err e = ERR_AGAIN;

    *out = (struct http_reply){0};
    if (make_metadata(&t))
        e = upload_on_any_member(&t);
    if (e == ERR_AGAIN && (has_problem(&t, "image_exists") ||
                           has_problem(&t, "image_word_taken")))
        return ERR_OK;
    cause = *em;
    if (e == ERR_AGAIN) {
        http_reply_clear(out);
        *em = (struct errmsg){0};
    } else if (e == ERR_CANCELLED) {
        err_set(em, "Stopped at %u %%. Run the command again to resume.",
                human_percent(file->f->done, file->f->size));
    } else if (e != ERR_OK && is_transient(&t, e)) {
        err_set(em, "%s\nRun the command again to resume.", cause.text);
    } else if (file->f->is_unreadable ||
               (e == ERR_OK && is_final_refusal(&t))) {
        delete_upload(&t);
    } else if (e == ERR_OK && out->status >= 400) {
        e = api_problem(out, &cause);
        err_set(em, "%s\nRun the command again to resume.", cause.text);
    }
    return e;
}

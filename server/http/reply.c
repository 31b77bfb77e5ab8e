#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/redact.h"
#include "server/http/json.h"
#include "server/http/problem.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/http/uri.h"
#include "store/store.h"

#define DETAIL_MAX 512

/* The response when no memory is left for a JSON document. */
static struct MHD_Response *out_of_memory(void)
{
    static char text[] = "{\"type\":\"urn:firn:problem:too_busy\"}";

    return MHD_create_response_from_buffer(sizeof text - 1, text,
                                           MHD_RESPMEM_PERSISTENT);
}

void reply_discard(struct call *c)
{
    if (c->response != NULL)
        MHD_destroy_response(c->response);
    c->response = NULL;
    c->status = 0;
    c->has_complete_etag = false;
    c->text = NULL;
    c->text_len = 0;
}

void reply_response(struct call *c, unsigned status,
                    struct MHD_Response *response)
{
    if (response == NULL) {
        response = out_of_memory();
        status = 503;
    }
    reply_discard(c);
    c->response = response;
    c->status = status;
    reply_header(c, "X-Request-Id", c->id);
    reply_header(c, "X-Content-Type-Options", "nosniff");
}

/* libmicrohttpd 0.9.75 sends the last chunk even in response to HEAD and with status 304, where
 * the client takes it for the next response. */
void reply_unsized(struct call *c, unsigned status,
                   struct MHD_Response *response)
{
    if (response != NULL && (c->is_head || status == 304))
        MHD_set_response_options(response, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT,
                                 MHD_RO_END);
    reply_response(c, status, response);
}

void reply_header(struct call *c, const char *name, const char *value)
{
    if (c->response != NULL)
        (void)MHD_add_response_header(c->response, name, value);
}

void reply_empty(struct call *c, unsigned status)
{
    reply_response(
        c, status,
        MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT));
}

void reply_no_content(struct call *c)
{
    reply_empty(c, 204);
}

/* Takes ownership of `text`. */
static void reply_owned(struct call *c, unsigned status, const char *type,
                        char *text, size_t len)
{
    struct MHD_Response *r = NULL;

    if (text != NULL)
        r = MHD_create_response_from_buffer(len, text, MHD_RESPMEM_MUST_FREE);
    if (r == NULL)
        free(text);
    reply_response(c, status, r);
    if (r != NULL) {
        c->text = text;
        c->text_len = len;
        reply_header(c, "Content-Type", type);
    }
}

void reply_text(struct call *c, unsigned status, const char *type,
                const char *text, size_t len)
{
    char *copy = malloc(len + 1);

    if (copy != NULL)
        memcpy(copy, text, len);
    reply_owned(c, status, type, copy, len);
}

void reply_static(struct call *c, const char *type, const void *bytes,
                  size_t len)
{
    reply_response(c, 200,
                   MHD_create_response_from_buffer(
                       len, (void *)(uintptr_t)bytes, MHD_RESPMEM_PERSISTENT));
    reply_header(c, "Content-Type", type);
}

void reply_json(struct call *c, unsigned status, json_t *doc)
{
    char *text = json_line(doc);

    reply_owned(c, status, "application/json", text,
                text == NULL ? 0 : strlen(text));
    reply_header(c, "Cache-Control", "no-store");
}

static void reply_document(struct call *c, enum problem p, const char *pointer,
                           json_t *more, const char *fmt, va_list args)
    __attribute__((format(printf, 5, 0)));

static void reply_document(struct call *c, enum problem p, const char *pointer,
                           json_t *more, const char *fmt, va_list args)
{
    char detail[DETAIL_MAX];
    char *text;

    vsnprintf(detail, sizeof detail, fmt, args);
    text = problem_document(p, detail, pointer, c->id, more);
    reply_owned(c, problem_status(p), "application/problem+json", text,
                text == NULL ? 0 : strlen(text));
    reply_header(c, "Cache-Control", "no-store");
    if (problem_is_retryable(p) && problem_status(p) == 503)
        reply_header(c, "Retry-After", "1");
}

void reply_problem(struct call *c, enum problem p, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    reply_document(c, p, NULL, NULL, fmt, args);
    va_end(args);
}

void reply_problem_with(struct call *c, enum problem p, json_t *more,
                        const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    reply_document(c, p, NULL, more, fmt, args);
    va_end(args);
    json_decref(more);
}

void reply_invalid(struct call *c, const char *pointer, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    reply_document(c, PROBLEM_INVALID_REQUEST, pointer, NULL, fmt, args);
    va_end(args);
}

void reply_unknown(struct call *c, const char *pointer, const char *fmt, ...)
{
    json_auto_t *more = json_pack("{s:b}", "unknown", 1);
    va_list args;

    va_start(args, fmt);
    reply_document(c, PROBLEM_INVALID_REQUEST, pointer, more, fmt, args);
    va_end(args);
}

bool refuse_param(struct call *c, const char *name, const char *fmt, ...)
{
    char pointer[32];
    va_list args;

    snprintf(pointer, sizeof pointer, "?%s", name);
    va_start(args, fmt);
    reply_document(c, PROBLEM_INVALID_REQUEST, pointer, NULL, fmt, args);
    va_end(args);
    return false;
}

const char *reply_space_limit(const struct call *c)
{
    return store_is_limited_by_quota(api_context(c->api)->node->store)
               ? "within store.quota"
               : "on the disk, apart from store.min_free";
}

void reply_err(struct call *c, enum err e, enum subject s,
               const struct errmsg *em)
{
    const struct http_job *job = c->job;
    enum problem p = problem_from_err(e, s);

    if (job != NULL && job->denied.verdict != ACL_ALLOWED)
        reply_denied(c, job->denied);
    else if (em != NULL && em->text[0] != '\0')
        reply_problem(c, p, "%s", em->text);
    else if (e == ERR_NO_SPACE)
        reply_problem(c, p, "not enough space is free %s",
                      reply_space_limit(c));
    else if (p == PROBLEM_TIMEOUT && job != NULL && job->has_expired &&
             job->timeout_ms == c->config->http_request_timeout_ms)
        reply_problem(c, p, "the request exceeded http.request_timeout");
    else if (c->args[0] != NULL)
        reply_problem(c, p, "%.255s: %s", c->args[0], err_text(e));
    else
        reply_problem(c, p, "%s", err_text(e));
}

void etag_format(const struct hash *h, char out[static ETAG_SIZE])
{
    char text[HASH_TEXT_SIZE];

    hash_format(h, text);
    snprintf(out, ETAG_SIZE, "\"%s\"", text);
}

static ssize_t no_bytes(void *cls, uint64_t pos, char *out, size_t max)
{
    return MHD_CONTENT_READER_END_WITH_ERROR;
}

void reply_headers(struct call *c, unsigned status, uint64_t size)
{
    reply_response(
        c, status,
        MHD_create_response_from_callback(size, 1, no_bytes, NULL, NULL));
}

bool reply_not_modified(struct call *c, const char *etag, uint64_t size)
{
    const char *list = c->condition.none_match;

    if (list == NULL || !etag_list_has(list, etag, true))
        return false;
    reply_headers(c, 304, size);
    return true;
}

/* ---- problems -----------------------------------------------------------*/

#define TEXT_MAX 520 /* of detail and pointer */

struct kind {
    const char *code;
    unsigned status;
    bool retryable;
    const char *title;
    const char *hint;
};

static const struct kind kinds[PROBLEM_COUNT] = {
#define PROBLEM_KIND(name, code_, status_, retryable_, title_, hint_)          \
    [PROBLEM_##name] = {code_, status_, retryable_, title_, hint_},
    PROBLEM_LIST(PROBLEM_KIND)
#undef PROBLEM_KIND
};

const char *problem_code(enum problem p)
{
    return kinds[p].code;
}

unsigned problem_status(enum problem p)
{
    return kinds[p].status;
}

bool problem_is_retryable(enum problem p)
{
    return kinds[p].retryable;
}

/* The string may contain arbitrary bytes from a client. JSON requires UTF-8, so invalid
 * bytes become question marks. */
static void sanitize_utf8(const char *text, char *out, size_t size)
{
    size_t len = 0;

    while (*text != '\0' && len + 4 < size) {
        size_t one = uri_char_len(text);

        if (one == 0)
            out[len] = '?';
        else
            memcpy(out + len, text, one);
        len += one == 0 ? 1 : one;
        text += one == 0 ? 1 : one;
    }
    out[len] = '\0';
}

char *problem_document(enum problem p, const char *detail, const char *pointer,
                       const char *request_id, json_t *more)
{
    const struct kind *k = &kinds[p];
    char clean_detail[TEXT_MAX], clean_pointer[TEXT_MAX];
    const char *hint = k->hint;
    json_t *doc;

    /* The usual hint refers to a field. */
    if (p == PROBLEM_INVALID_REQUEST && (pointer == NULL || *pointer == '\0'))
        hint = "Correct what `detail` describes, and send the request again.";
    sanitize_utf8(detail, clean_detail, sizeof clean_detail);
    redact(clean_detail, sizeof clean_detail);
    sanitize_utf8(pointer != NULL ? pointer : "", clean_pointer,
                  sizeof clean_pointer);
    doc = json_pack("{s:o, s:s, s:i, s:s, s:s, s:s, s:o, s:s, s:b}", "type",
                    json_sprintf("urn:firn:problem:%s", k->code), "title",
                    k->title, "status", (int)k->status, "detail", clean_detail,
                    "code", k->code, "hint", hint, "instance",
                    json_sprintf("urn:firn:request:%s", request_id),
                    "request_id", request_id, "retryable", (int)k->retryable);
    if (doc != NULL && pointer != NULL)
        json_object_set_new(doc, "pointer", json_string(clean_pointer));
    if (doc != NULL && more != NULL)
        json_object_update(doc, more);
    return json_line(doc);
}

/* ---- from errors to problems --------------------------------------------*/

static enum problem not_found(enum subject s)
{
    switch (s) {
    case SUBJECT_BLOB:
        return PROBLEM_BLOB_NOT_FOUND;
    case SUBJECT_TAG:
        return PROBLEM_TAG_NOT_FOUND;
    case SUBJECT_TRANSFER:
        return PROBLEM_TRANSFER_NOT_FOUND;
    case SUBJECT_DOC:
        return PROBLEM_DOC_NOT_FOUND;
    case SUBJECT_DOC_KEY:
        return PROBLEM_DOC_KEY_NOT_FOUND;
    case SUBJECT_AUTHOR:
        return PROBLEM_AUTHOR_NOT_FOUND;
    case SUBJECT_NODE:
    case SUBJECT_P2P:
    case SUBJECT_PEER:
        break;
    }
    return PROBLEM_INTERNAL;
}

static enum problem conflict(enum subject s)
{
    return s == SUBJECT_TRANSFER ? PROBLEM_TRANSFER_ENDED : PROBLEM_BLOB_TAGGED;
}

/* Nearly all errors other than these two come from binding an address. */
static enum problem p2p_problem(enum err e)
{
    switch (e) {
    case ERR_CLOSED:
        return PROBLEM_SHUTTING_DOWN;
    case ERR_TIMEOUT:
        return PROBLEM_TIMEOUT;
    default:
        return PROBLEM_P2P_CANNOT_START;
    }
}

/* The problem for an error in finding, querying or connecting to a peer. */
static enum problem peer_problem(enum err e)
{
    switch (e) {
    case ERR_NOT_FOUND:
        return PROBLEM_PEER_NOT_FOUND;
    case ERR_CONFLICT:
    case ERR_PARSE:
        return PROBLEM_INVALID_PEER_ID;
    case ERR_INVALID:
        return PROBLEM_PEER_IS_SELF;
    case ERR_ACCESS:
        return PROBLEM_PEER_BANNED;
    case ERR_AUTH:
        return PROBLEM_PEER_WRONG_IDENTITY;
    case ERR_REFUSED:
    case ERR_RESET:
    case ERR_PROTO:
        return PROBLEM_PEER_REFUSED;
    case ERR_UNREACHABLE:
        return PROBLEM_PEER_UNREACHABLE;
    case ERR_TIMEOUT:
        return PROBLEM_PEER_TIMEOUT;
    case ERR_NO_SPACE:
        return PROBLEM_NO_SPACE;
    case ERR_BUSY:
    case ERR_LIMIT:
    case ERR_NOMEM:
        return PROBLEM_TOO_BUSY;
    case ERR_CLOSED:
    case ERR_CANCELLED:
        return PROBLEM_SHUTTING_DOWN;
    default:
        return PROBLEM_INTERNAL;
    }
}

/* Some errors have a special meaning for documents. Returns false for all other errors. */
static bool doc_problem(enum err e, enum problem *out)
{
    switch (e) {
    case ERR_ACCESS:
        *out = PROBLEM_DOC_READ_ONLY;
        return true;
    case ERR_CONFLICT:
        *out = PROBLEM_DOC_SHARED;
        return true;
    case ERR_EXISTS:
        *out = PROBLEM_DOC_NAME_TAKEN;
        return true;
    case ERR_LIMIT:
        *out = PROBLEM_TOO_MANY_DOCS;
        return true;
    case ERR_CLOCK:
        *out = PROBLEM_DOC_CLOCK;
        return true;
    default:
        return false;
    }
}

enum problem problem_from_err(enum err e, enum subject s)
{
    enum problem p;

    if (s == SUBJECT_P2P)
        return p2p_problem(e);
    if (s == SUBJECT_PEER)
        return peer_problem(e);
    if ((s == SUBJECT_DOC || s == SUBJECT_DOC_KEY) && doc_problem(e, &p))
        return p;
    switch (e) {
    case ERR_NOT_FOUND:
        return not_found(s);
    case ERR_CONFLICT:
        return conflict(s);
    case ERR_BUSY:
        return s == SUBJECT_BLOB ? PROBLEM_BLOB_BUSY : PROBLEM_TOO_BUSY;
    case ERR_INVALID:
    case ERR_PARSE:
    case ERR_RANGE:
        return PROBLEM_INVALID_REQUEST;
    case ERR_TOO_LARGE:
        return PROBLEM_TOO_LARGE;
    case ERR_MISMATCH:
        return PROBLEM_HASH_MISMATCH;
    case ERR_CORRUPT:
        return s == SUBJECT_BLOB ? PROBLEM_BLOB_DAMAGED
                                 : PROBLEM_DATABASE_DAMAGED;
    case ERR_NO_SPACE:
        return PROBLEM_NO_SPACE;
    case ERR_IO:
    case ERR_ACCESS:
    case ERR_READ_ONLY:
        return PROBLEM_STORAGE_FAILED;
    case ERR_LOCKED:
    case ERR_LIMIT:
    case ERR_NOMEM:
    case ERR_AGAIN:
        return PROBLEM_TOO_BUSY;
    case ERR_CLOSED:
    case ERR_CANCELLED:
        return PROBLEM_SHUTTING_DOWN;
    case ERR_TIMEOUT:
        return PROBLEM_TIMEOUT;
    case ERR_UNREACHABLE:
        return PROBLEM_P2P_STOPPED;
    default:
        return PROBLEM_INTERNAL;
    }
}

#include "server/http/body.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "formats/sparse_stream.h"
#include "server/http/body_spool.h"
#include "server/http/digest.h"
#include "server/http/reply.h"
#include "server/http/routes.h"
#include "server/http/server.h"

/* After this many bytes of a spool, the thread serves its other connections. */
#define REPLAY_STEP_BYTES (4u << 20)

/* The state of a request that has a digest. */
struct body_check {
    struct digests expected;
    struct digester digester;
    struct digests actual; /* once the digester has finished */
    bool is_deferred;      /* see body_digest_defer() */
    bool is_verified;
    uint64_t hashed;          /* bytes of the body */
    size_t unconsumed;        /* hashed bytes that will be delivered again */
    struct body_spool *spool; /* NULL: no byte is spooled */
};

/* The header or trailer fields that describe the body. */
struct body_fields {
    bool has_representation;
    bool is_for_service;
    const char *refused_coding;
    unsigned sparse_codings;
    struct digests digests;
    unsigned announced; /* the algorithms that a trailer may have */
    /* The names of fields, or NULL. */
    const char *with_digest;
    const char *malformed; /* with the reason in `em` */
    struct errmsg em;
};

/* ---- media types and codings ----------------------------------------------*/

static size_t type_len(const char *header)
{
    return strcspn(header, "; \t");
}

bool body_has_type(const struct call *c, const char *type)
{
    const char *header = call_header(c, "Content-Type");

    return header != NULL && type_len(header) == strlen(type) &&
           strncasecmp(header, type, strlen(type)) == 0;
}

bool body_is_json(const struct call *c)
{
    static const char suffix[] = "+json";
    const char *header = call_header(c, "Content-Type");
    size_t len = header != NULL ? type_len(header) : 0, end = strlen(suffix);

    return body_has_type(c, "application/json") ||
           (len > end && strncasecmp(header + len - end, suffix, end) == 0);
}

static void refuse_coding(struct call *c, const char *coding)
{
    reply_problem(
        c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
        "Content-Encoding %.40s is not supported; send the bytes unencoded",
        coding);
    /* This header distinguishes the refusal from that of a media type (RFC 9110, 12.5.3). */
    reply_header(c, "Accept-Encoding", "identity");
}

/* ---- header and trailer fields --------------------------------------------*/

static void read_coding(struct body_fields *f, const char *value)
{
    if (strcasecmp(value, SPARSE_CODING) == 0 && f->sparse_codings++ == 0)
        return;
    if (strcasecmp(value, "identity") != 0)
        f->refused_coding = value;
}

/* NULL if the node does not check the field. A service has its own rules for fields that are not
 * current standards, and gets those that begin with X-. */
static const struct digest_field *
find_digest_field(const struct body_fields *f, const char *name, size_t len)
{
    const struct digest_field *d = digest_field_find(name, len);

    if (d == NULL || (d->is_about_representation && !f->has_representation) ||
        (f->is_for_service && d->syntax != DIGEST_DICTIONARY))
        return NULL;
    return d;
}

static void read_trailer_names(struct body_fields *f, const char *list)
{
    while (*(list += strspn(list, ", \t")) != '\0') {
        size_t len = strcspn(list, ", \t");
        const struct digest_field *d = find_digest_field(f, list, len);

        if (d != NULL)
            f->announced |= digest_field_algorithms(d);
        list += len;
    }
}

static enum MHD_Result on_field(void *cls, enum MHD_ValueKind kind,
                                const char *name, const char *value)
{
    struct body_fields *f = cls;
    const struct digest_field *d = find_digest_field(f, name, strlen(name));

    if (value == NULL)
        return MHD_YES;
    if (d != NULL) {
        f->with_digest = d->name;
        if (digests_parse(d, value, &f->digests, &f->em) != ERR_OK)
            f->malformed = d->name;
    } else if (strcasecmp(name, "Content-Encoding") == 0) {
        read_coding(f, value);
    } else if (strcasecmp(name, "Trailer") == 0) {
        read_trailer_names(f, value);
    }
    return MHD_YES;
}

/* `computable` has a bit for each algorithm that the node can still compute. False: replied. */
static bool read_fields(struct call *c, enum MHD_ValueKind section,
                        unsigned computable, struct body_fields *f)
{
    f->is_for_service = c->route->scope == SCOPE_SERVICES_CALL;
    MHD_get_connection_values(c->conn, section, on_field, f);
    if (f->malformed != NULL) {
        reply_problem(c, PROBLEM_BAD_REQUEST, "%s is malformed: %s",
                      f->malformed, f->em.text);
        return false;
    }
    if (f->with_digest == NULL || (f->digests.algorithms & computable) != 0)
        return true;
    reply_problem(c, PROBLEM_BAD_REQUEST,
                  "the node cannot check %s; send Content-Digest with sha-256 "
                  "or sha-512%s",
                  f->with_digest,
                  section == MHD_FOOTER_KIND
                      ? ", and announce it in the header Trailer"
                      : "");
    reply_header(c, "Want-Content-Digest", DIGEST_PREFERENCES);
    return false;
}

/* ---- JSON -----------------------------------------------------------------*/

static bool has_bytes(const struct call *c)
{
    return c->is_chunked || c->body_len > 0;
}

static bool takes_json(const struct call *c)
{
    return c->route->body == BODY_JSON || c->route->body == BODY_JSON_LARGE ||
           c->route->body == BODY_JSON_OPTIONAL;
}

static void reply_json_too_large(struct call *c)
{
    reply_problem(c, PROBLEM_TOO_LARGE, "%s is %zu",
                  c->route->body == BODY_JSON_LARGE
                      ? "the body size limit of this path"
                      : "http.max_json_bytes",
                  c->body.max);
}

static size_t take_json(struct call *c, const char *bytes, size_t len)
{
    if (buf_add(&c->body, bytes, len) != ERR_OK)
        reply_json_too_large(c);
    return len;
}

void body_gather_json(struct call *c, call_fn *then)
{
    const char *type = call_header(c, "Content-Type");

    buf_init(&c->body, c->route->body == BODY_JSON_LARGE
                           ? JSON_LARGE_MAX
                           : c->config->http_max_json_bytes);
    c->take = take_json;
    c->end = then;
    c->is_spooled = false;
    if (c->route->body == BODY_JSON_OPTIONAL && !has_bytes(c))
        return;
    if (!body_is_json(c))
        reply_problem(c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
                      "Content-Type is %.80s",
                      type != NULL ? type : "not given");
    else if (c->body_len > c->body.max)
        reply_json_too_large(c);
}

/* ---- digests --------------------------------------------------------------*/

bool body_has_digest(const struct call *c)
{
    return c->check != NULL;
}

static void begin_check(struct call *c, const struct body_fields *f)
{
    unsigned algorithms =
        f->digests.algorithms | (c->is_chunked ? f->announced : 0);

    if (algorithms == 0)
        return;
    c->check = calloc(1, sizeof *c->check);
    if (c->check == NULL ||
        digester_init(&c->check->digester, algorithms) != ERR_OK) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    c->check->expected = f->digests;
    c->is_spooled = c->route->body == BODY_STREAM;
}

void body_digest_defer(struct call *c)
{
    if (c->check != NULL)
        c->check->is_deferred = true;
}

void body_digest_add(struct call *c, const void *bytes, size_t len)
{
    if (c->check != NULL)
        digester_add(&c->check->digester, bytes, len);
}

/* No byte may be added afterwards. */
static const struct digests *finish_digests(struct body_check *check)
{
    if (check->actual.algorithms == 0)
        digester_finish(&check->digester, &check->actual);
    return &check->actual;
}

bool body_digest_check(struct call *c)
{
    struct body_fields trailer = {.has_representation = true};
    const struct digests *actual;

    if (c->check == NULL)
        return !c->is_chunked || read_fields(c, MHD_FOOTER_KIND, 0, &trailer);
    if (c->check->is_verified)
        return true;
    actual = finish_digests(c->check);
    if (!read_fields(c, MHD_FOOTER_KIND, actual->algorithms, &trailer))
        return false;
    c->check->is_verified =
        digests_match(&c->check->expected, actual, &trailer.em) &&
        digests_match(&trailer.digests, actual, &trailer.em);
    if (!c->check->is_verified)
        reply_problem(c, PROBLEM_DIGEST_MISMATCH, "%s", trailer.em.text);
    return c->check->is_verified;
}

/* ---- the spool ------------------------------------------------------------*/

static void add_to_spool(struct call *c, const char *bytes, size_t len)
{
    struct node *node = api_context(c->api)->node;
    struct body_check *check = c->check;
    uint64_t max = c->config->http_max_upload_bytes;
    struct errmsg em = {0};
    enum err e = ERR_OK;

    if (max != 0 && check->hashed > max) {
        reply_problem(
            c, PROBLEM_TOO_LARGE,
            "the body exceeds http.max_upload_bytes, which is %" PRIu64, max);
        return;
    }
    if (c->spool_max != 0 && check->hashed > c->spool_max) {
        reply_problem(c, PROBLEM_TOO_LARGE,
                      "on this path, a body with a digest may have at most "
                      "%" PRIu64 " bytes",
                      c->spool_max);
        return;
    }
    if (check->spool == NULL)
        e = body_spool_new(node->store, node->data_dir, &check->spool);
    if (e == ERR_OK)
        e = body_spool_write(check->spool, bytes, len);
    if (e == ERR_OK)
        return;
    err_set(&em, "the body cannot be kept until its digest is checked: %s",
            err_text(e));
    reply_err(c, e, SUBJECT_NODE, &em);
}

/* libmicrohttpd calls again after a round of its other connections. */
static void yield_thread(struct call *c)
{
    if (api_suspend(c->api, c->conn))
        api_resume(c->api, c->conn);
    else
        reply_err(c, ERR_CLOSED, SUBJECT_NODE, NULL);
}

/* Returns true when the handler has consumed the spool. */
static bool replay_spool(struct call *c)
{
    struct body_spool *spool = c->check->spool;
    struct slice piece;

    for (size_t sum = 0; sum < REPLAY_STEP_BYTES; sum += piece.len) {
        if (body_spool_peek(spool, &piece) != ERR_OK) {
            reply_err(c, ERR_IO, SUBJECT_NODE, NULL);
            return false;
        }
        if (piece.len == 0)
            return true;
        body_spool_consume(spool,
                           c->take(c, (const char *)piece.ptr, piece.len));
        if (c->response != NULL || c->is_waiting)
            return false;
    }
    yield_thread(c);
    return false;
}

/* ---- the course of a request ----------------------------------------------*/

/* An empty body is content only if the request exists to send content. */
static bool has_representation(const struct call *c)
{
    return has_bytes(c) || c->route->body == BODY_UPLOAD ||
           (c->route->body == BODY_STREAM &&
            strcmp(c->route->method, "PUT") == 0);
}

bool body_open(struct call *c)
{
    struct body_fields f = {.has_representation = has_representation(c)};
    bool is_used = f.has_representation && c->route->body != BODY_NONE;

    if (!read_fields(c, MHD_HEADER_KIND, DIGEST_ALL, &f))
        return false;
    c->is_sparse = c->route->body != BODY_NONE && f.sparse_codings > 0;
    if (is_used && f.refused_coding != NULL)
        refuse_coding(c, f.refused_coding);
    else if (takes_json(c))
        body_gather_json(c, c->route->handle);
    else if (is_used && body_has_type(c, "multipart/form-data"))
        reply_problem(c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
                      "the body must be the file itself, not a form; use curl "
                      "-T FILE, not -F");
    if (c->response == NULL)
        begin_check(c, &f);
    return c->response == NULL;
}

void body_accept(struct call *c)
{
    if (c->is_sparse && !c->decodes_sparse)
        refuse_coding(c, SPARSE_CODING);
}

static size_t deliver(struct call *c, const char *bytes, size_t len)
{
    return c->route->body == BODY_NONE ? len : c->take(c, bytes, len);
}

size_t body_take(struct call *c, const char *bytes, size_t len)
{
    struct body_check *check = c->check;
    size_t taken = len;

    if (check == NULL || check->is_deferred)
        return deliver(c, bytes, len);
    if (len > check->unconsumed) {
        digester_add(&check->digester, bytes + check->unconsumed,
                     len - check->unconsumed);
        check->hashed += len - check->unconsumed;
        check->unconsumed = len;
    }
    /* A forwarded request takes effect with its last byte, so a mismatch withholds that byte.
     * body_end() then replies. */
    if (c->is_spooled)
        add_to_spool(c, bytes, len);
    else if (c->is_chunked || check->hashed < c->body_len ||
             digests_match(&check->expected, finish_digests(check), NULL))
        taken = deliver(c, bytes, len);
    check->unconsumed -= taken;
    return taken;
}

bool body_end(struct call *c)
{
    if (c->check != NULL && c->check->is_deferred)
        return true;
    return body_digest_check(c) &&
           (c->check == NULL || c->check->spool == NULL || replay_spool(c));
}

void body_clear(struct call *c)
{
    buf_clear(&c->body);
    if (c->check == NULL)
        return;
    digester_finish(&c->check->digester, NULL);
    body_spool_free(c->check->spool);
    free(c->check);
    c->check = NULL;
}

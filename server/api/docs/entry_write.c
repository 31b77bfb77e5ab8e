/* PUT and DELETE of one value, and PUT /node/status, which is a short name of one key.
 *
 *     handle_doc_put (headers) -> take ... -> end -> answered
 *
 * A small value is committed together with its entry. A large value is hashed and
 * written as it arrives, like a blob; the entry is written when the store has the
 * complete value. Before a large body is accepted, a job checks that the write is
 * allowed. */
#include "server/api/auth/login.h"
#include "server/api/docs/documents.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "server/api/blobs/blobs.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"

#define ANSWER_MAX 16384 /* fits a fully escaped 1024-byte key */

#define STATUS_KEY_SIZE (NODE_ID_HEX_SIZE + sizeof NODE_STATUS_SUFFIX)

struct put {
    struct buf key;
    bool has_author;
    struct node_id author;
    struct doc_write write; /* its options */
    struct store_add *add;  /* NULL while the value is small and in c->body */
    uint64_t size;
};

static struct slice format_status_key(const struct node *n,
                                      char out[static STATUS_KEY_SIZE])
{
    char id[NODE_ID_HEX_SIZE];

    node_id_hex(&n->key.id, id);
    snprintf(out, STATUS_KEY_SIZE, "%s" NODE_STATUS_SUFFIX, id);
    return slice_of_string(out);
}

/* ---- on the loop --------------------------------------------------------*/

static void written(enum err e, void *arg)
{
    struct doc_write_job *w = arg;

    if (job_is_open(&w->job))
        w->is_settled = true;
    job_finish(&w->job, e);
}

/* In node-state, a client writes only the status of this node. A full member can delete other keys. */
static enum err check_status_writes(struct doc_write_job *w,
                                    const struct doc *doc)
{
    char text[STATUS_KEY_SIZE];
    struct slice key = format_status_key(w->job.node, text);
    bool is_large = w->is_large;

    for (size_t i = 0; i < w->len; i++) {
        const struct doc_write *it = &w->writes[i];

        if (slice_compare(it->key, key) != 0 &&
            (it->content != DOC_NOTHING || doc_is_limited(doc))) {
            err_set(&w->job.em,
                    "In " NODE_DOC_STATE
                    ", this node can write only the key %s.",
                    text);
            return ERR_ACCESS;
        }
        is_large |= it->content == DOC_HELD || it->bytes.len > NODE_STATUS_MAX;
    }
    if (!is_large)
        return ERR_OK;
    err_set(&w->job.em, "The status of a node can have at most %d bytes.",
            NODE_STATUS_MAX);
    return ERR_TOO_LARGE;
}

static enum err may_write(struct doc_write_job *w, const struct doc *doc)
{
    struct doc_info info;
    enum err e;

    if (doc == NULL)
        return ERR_NOT_FOUND;
    doc_get_info(doc, &info);
    if (doc == docs_shared(w->job.node->docs, NODE_DOC_STATE))
        e = check_status_writes(w, doc);
    else
        e = info.may_write ? ERR_OK : ERR_ACCESS;
    if (e != ERR_OK)
        return e;
    return w->has_author && !docs_has_author(w->job.node->docs, &w->author)
               ? ERR_NOT_FOUND
               : ERR_OK;
}

static bool entry_meets(const struct doc_etag *present, const void *condition)
{
    char etag[ENTRY_ETAG_SIZE];

    if (present != NULL)
        entry_etag(present, etag);
    return condition_holds(condition, present != NULL ? etag : NULL);
}

static void write_all(struct doc_write_job *w)
{
    struct node *n = w->job.node;
    struct doc *doc = doc_ref_find(&w->job, &w->ref, ACL_WRITE);
    enum err e = may_write(w, doc);

    if (e == ERR_OK && w->len > 0) {
        /* Only the routes for a single value take a condition. */
        w->writes[0].test_arg = job_take_condition(&w->job);
        if (w->writes[0].test_arg != NULL) {
            w->writes[0].only_if = DOC_IF_TEST;
            w->writes[0].test = entry_meets;
        }
        doc_write(doc, w->has_author ? &w->author : NULL, w->writes, w->len,
                  written, w);
        return;
    }
    /* A blob that was added for this entry belongs only to documents, so it is
     * deleted. */
    if (w->len > 0 && w->writes[0].content == DOC_HELD)
        store_fetched(n->store, &w->writes[0].hash);
    job_finish(&w->job, e);
}

static void added(enum err e, const struct store_added *a, void *arg)
{
    struct doc_write_job *w = arg;

    if (e != ERR_OK) {
        upload_finish_job(&w->job, e);
        return;
    }
    w->writes[0].content = DOC_HELD;
    w->writes[0].hash = a->hash;
    w->writes[0].size = a->size;
    write_all(w);
}

void doc_write_run(void *arg)
{
    struct doc_write_job *w = arg;
    struct store_add *add = w->add;

    w->add = NULL;
    if (add != NULL)
        store_add_finish(add, NULL, NULL, added, w);
    else
        write_all(w);
}

void doc_write_release(void *arg)
{
    struct doc_write_job *w = arg;

    store_add_abort(w->add);
    free(w->writes);
    free(w->bytes);
}

/* ---- http: keys and authors ---------------------------------------------*/

bool read_encoding(struct call *c, bool *is_base64)
{
    const char *enc = uri_param(&c->uri, "enc");

    *is_base64 = enc != NULL && strcmp(enc, "base64url") == 0;
    if (enc == NULL || *is_base64)
        return true;
    return refuse_param(c, "enc", "the value must be base64url");
}

/* Decode `text` and append the result, which is never longer than `text`. */
static enum err decode(const char *text, bool is_base64, struct buf *out)
{
    size_t len = strlen(text), got;
    enum err e = buf_reserve(out, len + 3);

    if (e == ERR_OK)
        e = is_base64 ? base64_parse(text, len, out->ptr + out->len, &got)
                      : uri_bytes(text, out->ptr + out->len, &got);
    if (e == ERR_OK)
        out->len += got;
    return e;
}

static bool replied_bytes(struct call *c, const char *pointer, bool is_base64,
                          enum err e)
{
    if (e == ERR_OK)
        return true;
    if (e == ERR_PARSE)
        reply_invalid(
            c, pointer, "%s",
            is_base64 ? "the value must be base64url"
                      : "a percent sign must be followed by two hex digits");
    else
        reply_err(c, e, SUBJECT_NODE, NULL);
    return false;
}

bool read_doc_key(struct call *c, struct buf *out)
{
    bool is_base64;

    if (!read_encoding(c, &is_base64))
        return false;
    /* Reject an empty key, or a script with an unset variable could delete all keys. */
    if (c->args[1][0] == '\0' && !is_base64)
        return refuse_param(
            c, "key",
            "a key is required; to name the empty key, add ?enc=base64url");
    return replied_bytes(c, "?key", is_base64,
                         decode(c->args[1], is_base64, out));
}

bool read_doc_bytes(struct call *c, const char *name, bool is_base64,
                    struct buf *out)
{
    const char *text = uri_param(&c->uri, name);
    char pointer[32];

    if (text == NULL)
        return true;
    snprintf(pointer, sizeof pointer, "?%s", name);
    /* Query parameters are already percent-decoded. */
    return replied_bytes(c, pointer, is_base64,
                         is_base64 ? decode(text, true, out)
                                   : buf_add(out, text, strlen(text)));
}

bool read_author(struct call *c, bool *has, struct node_id *out)
{
    const char *text = uri_param(&c->uri, "author");

    *has = text != NULL;
    if (text == NULL || node_id_parse(text, out, NULL) == ERR_OK)
        return true;
    return refuse_param(c, "author", "the author must be a complete author id");
}

/* ---- http: versions -----------------------------------------------------*/

void entry_etag(const struct doc_etag *v, char out[static ENTRY_ETAG_SIZE])
{
    char hash[HASH_TEXT_SIZE];

    hash_format(&v->hash, hash);
    snprintf(out, ENTRY_ETAG_SIZE, "\"%" PRIu64 "-%s\"", v->timestamp, hash);
}

/* ---- http: the response -------------------------------------------------*/

/* The document exists, but the key does not. */
static void reply_no_key(struct call *c)
{
    reply_problem(c, PROBLEM_DOC_KEY_NOT_FOUND, "%.255s has no key %.1024s",
                  c->args[0], c->args[1]);
}

void reply_doc_err(struct call *c, const struct doc_ref *ref, enum subject s)
{
    const struct http_job *job = c->job;
    bool is_inside = job->err == ERR_NOT_FOUND && ref->is_known;

    if (is_inside && s == SUBJECT_DOC_KEY)
        reply_no_key(c);
    else if (job->err == ERR_ACCESS && ref->is_limited)
        reply_consumer(c, DOC_CONSUMER_ACTION);
    else
        reply_err(c, job->err, is_inside ? s : SUBJECT_DOC, &job->em);
}

static void reply_mismatch(struct call *c, const struct doc_write *w)
{
    char etag[ENTRY_ETAG_SIZE];

    entry_etag(&w->written, etag);
    reply_condition_failed(c, w->written.timestamp != 0 ? etag : NULL);
}

static void reply_clock(struct call *c, const struct doc_write *w)
{
    char theirs[CLOCK_RFC3339_SIZE], ours[CLOCK_RFC3339_SIZE];

    clock_rfc3339(w->written.timestamp / 1000, theirs);
    clock_rfc3339(clock_wall_ms(), ours);
    reply_problem(c, PROBLEM_DOC_CLOCK,
                  "the entry that this write would replace is dated %s, but "
                  "this node's clock shows %s. Nothing was written",
                  theirs, ours);
}

static void reply_refused(struct call *c, const struct doc_write *w)
{
    switch (w->err) {
    case ERR_MISMATCH:
        reply_mismatch(c, w);
        break;
    case ERR_NOT_FOUND:
        reply_no_key(c);
        break;
    case ERR_CLOCK:
        reply_clock(c, w);
        break;
    case ERR_RANGE:
        reply_invalid(c, "?key", "the key must have at most %d bytes",
                      DOC_WRITE_KEY_MAX);
        break;
    case ERR_INVALID:
        reply_problem(c, PROBLEM_DOC_VALUE_EMPTY, "nothing was written");
        break;
    default:
        reply_err(c, w->err, SUBJECT_NODE, NULL);
        break;
    }
}

static void reply_written(struct call *c, const struct doc_write_job *job)
{
    const struct doc_write *w = &job->writes[0];
    char etag[ENTRY_ETAG_SIZE];
    struct buf text;
    enum err e;

    buf_init(&text, ANSWER_MAX);
    e = doc_json_item(&text, &(struct doc_item){
                                 .key = w->key,
                                 .author = w->signer,
                                 .hash = w->written.hash,
                                 .size = w->written_size,
                                 .timestamp = w->written.timestamp,
                                 .is_here = true,
                             });
    if (e == ERR_OK)
        e = buf_add_u8(&text, '\n');
    if (e == ERR_OK)
        reply_text(c, w->is_new ? 201 : 200, "application/json",
                   (const char *)text.ptr, text.len);
    else
        reply_err(c, e, SUBJECT_NODE, NULL);
    buf_clear(&text);
    entry_etag(&w->written, etag);
    reply_etag(c, etag, ETAG_COMPLETE);
    reply_header(c, "Cache-Control", "no-store");
}

static void answered(struct call *c)
{
    const struct doc_write_job *job = c->job;

    if (job->job.err != ERR_OK)
        reply_doc_err(c, &job->ref, SUBJECT_AUTHOR);
    else if (job->writes[0].err != ERR_OK)
        reply_refused(c, &job->writes[0]);
    else if (job->writes[0].content == DOC_NOTHING)
        reply_empty(c, 204);
    else
        reply_written(c, job);
}

/* ---- http: the jobs -----------------------------------------------------*/

static struct doc_write_job *make_job(struct call *c, const struct put *p)
{
    struct doc_write_job *job =
        call_job(c, sizeof *job, doc_write_run, doc_write_release);

    if (job != NULL) {
        doc_ref_init(&job->ref, c->args[0]);
        job->has_author = p->has_author;
        job->author = p->author;
    }
    return job;
}

/* Run one write with copies of the key and the buffered value. The job has no timeout,
 * because a disk flush can take arbitrarily long. */
static void run_write(struct call *c, struct put *p)
{
    struct doc_write_job *job = make_job(c, p);
    struct doc_write *w;

    if (job == NULL)
        return;
    job->job.timeout_ms = 0;
    job->writes = w = calloc(1, sizeof *w);
    job->bytes = malloc(p->key.len + c->body.len + 1);
    if (w == NULL || job->bytes == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    *w = p->write;
    w->asks_new = true;
    w->is_unordered = true;
    w->key = (struct slice){job->bytes, p->key.len};
    w->bytes = (struct slice){job->bytes + p->key.len, c->body.len};
    if (p->key.len > 0)
        memcpy(job->bytes, p->key.ptr, p->key.len);
    if (c->body.len > 0)
        memcpy(job->bytes + p->key.len, c->body.ptr, c->body.len);
    job->len = 1;
    job->add = p->add;
    p->add = NULL;
    call_run_any(c, answered);
}

/* ---- http: the routes ---------------------------------------------------*/

static void put_free(void *state)
{
    struct put *p = state;

    store_add_abort(p->add);
    buf_clear(&p->key);
    free(p);
}

/* Create the state of the request. NULL: an error was replied. */
static struct put *new_put(struct call *c)
{
    struct put *p = call_state(c, sizeof *p, put_free);

    if (p != NULL) {
        buf_init(&p->key, URI_MAX);
        buf_init(&c->body, STORE_INLINE_MAX);
    }
    return p;
}

/* The same, with the key and the options of the request. */
static struct put *open_put(struct call *c)
{
    struct put *p = new_put(c);

    if (p == NULL)
        return NULL;
    return read_doc_key(c, &p->key) &&
                   read_author(c, &p->has_author, &p->author) &&
                   read_flag(c, "prefix", &p->write.may_remove)
               ? p
               : NULL;
}

/* If the write is allowed, receive the rest of the body as a blob. */
static void may_answered(struct call *c)
{
    const struct doc_write_job *job = c->job;
    struct put *p = c->state;
    enum err e;

    if (job->job.err != ERR_OK) {
        reply_doc_err(c, &job->ref, SUBJECT_AUTHOR);
        return;
    }
    e = store_add_begin(c->daemon->node->store, &p->add);
    if (e == ERR_OK)
        store_add_for_docs(p->add);
    if (e == ERR_OK && c->body.len > 0)
        e = store_add_write(p->add, c->body.ptr, c->body.len);
    if (e != ERR_OK)
        reply_err(c, e, SUBJECT_NODE, NULL);
    buf_clear(&c->body);
}

static size_t take(struct call *c, const char *bytes, size_t len)
{
    struct put *p = c->state;
    enum err e;

    if (!upload_fits(c, p->size + len))
        return len;
    if (p->add == NULL && p->size + len > STORE_INLINE_MAX) {
        struct doc_write_job *job = make_job(c, p);

        if (job != NULL) {
            job->is_large = true;
            call_run_any(c, may_answered);
        }
        return 0;
    }
    p->size += len;
    e = p->add != NULL ? store_add_write(p->add, bytes, len)
                       : buf_add(&c->body, bytes, len);
    if (e != ERR_OK)
        upload_reply_failed(c, e);
    return len;
}

static void end(struct call *c)
{
    struct put *p = c->state;

    if (p->size == 0)
        reply_problem(c, PROBLEM_DOC_VALUE_EMPTY, "the body is empty");
    else
        run_write(c, p);
}

void handle_doc_put(struct call *c)
{
    c->take = take;
    c->end = end;
    if (upload_is_welcome(c))
        (void)open_put(c);
}

void handle_node_status_put(struct call *c)
{
    char text[STATUS_KEY_SIZE];
    struct slice key = format_status_key(c->daemon->node, text);
    struct put *p = upload_is_welcome(c) ? new_put(c) : NULL;

    c->args[0] = NODE_DOC_STATE;
    c->take = take;
    c->end = end;
    if (p != NULL && buf_add(&p->key, key.ptr, key.len) != ERR_OK)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
}

void handle_doc_delete_value(struct call *c)
{
    struct put *p = open_put(c);

    if (p == NULL)
        return;
    p->write.content = DOC_NOTHING;
    run_write(c, p);
}

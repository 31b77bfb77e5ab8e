/* Reading a document: pages of entries, the history of a key, and single values.
 *
 *   handle_doc_value   runs a job that finds the newest entry and opens its value
 *   value_answered     replies if the value is local or not needed;
 *                      otherwise runs the job again, now with time for a download */
#include "server/api/docs/documents.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/base64.h"
#include "documents/value.h"
#include "server/api/blobs/blobs.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/blob.h"
#include "store/store.h"

#define FETCH_WAIT_MS 10000
#define FETCH_WAIT_MAX_S 3600

/* Other nodes may write long keys. A page ends early when its keys reach this size. */
#define PAGE_KEY_BYTES (1u << 20)
#define PAGE_VALUE_BYTES (1u << 20) /* the same for values */

/* A key may even be too long for a request target. The cursor then holds a prefix of
 * the key, and the next page continues after all keys with that prefix. */
#define CURSOR_KEY_MAX 4096

/* In each job, the parameters are above the line and the results below it.
 * ERR_NOT_FOUND refers to the document unless ref.is_known. */

/* A page of entries. */
struct doc_find_job {
    struct http_job job;
    struct doc_ref ref;
    struct buf prefix, after; /* `after` is valid if has_after */
    bool has_after;
    bool has_author;
    struct node_id author;
    uint64_t since; /* microseconds; 0: all */
    size_t limit;
    bool has_values, has_deleted;
    bool is_history; /* of the key in `prefix` */
    /* ---- */
    struct doc_item *items;
    size_t len;
    uint8_t *keys; /* and values, of all items */
    struct buf next;
    bool more;
};

/* Get the newest entry of a key, and its value. */
struct doc_value_job {
    struct http_job job;
    struct doc_ref ref;
    struct buf key;
    bool has_author;
    struct node_id author;
    bool skips_value; /* do not open the value */
    uint64_t wait_ms; /* for a download; 0: do not download */
    /* ---- */
    bool has_item;        /* an error then concerns the value */
    struct doc_item item; /* without its key */
    struct blob *blob;    /* the job's reference; NULL: not opened */
};

/* ---- on the loop: a page ------------------------------------------------*/

static struct slice slice_of(const struct buf *b)
{
    return (struct slice){b->ptr, b->len};
}

/* Count the items that fit into a page, and the bytes of their keys. */
static size_t items_that_fit(const struct doc_page *page, size_t *bytes)
{
    size_t n = 0;

    for (*bytes = 0; n < page->len; n++) {
        if (n > 0 && *bytes + page->items[n].key.len > PAGE_KEY_BYTES)
            break;
        *bytes += page->items[n].key.len;
    }
    return n;
}

static void move_bytes(struct slice *bytes, uint8_t **to)
{
    if (bytes->len > 0)
        memcpy(*to, bytes->ptr, bytes->len);
    bytes->ptr = *to;
    *to += bytes->len;
}

static enum err take_page(struct doc_find_job *f, const struct doc_page *page)
{
    size_t bytes, len = items_that_fit(page, &bytes);
    struct slice next = page->next;
    uint8_t *to;

    for (size_t i = 0; i < len; i++)
        bytes += page->items[i].value.len;
    f->items = calloc(len + 1, sizeof *f->items);
    f->keys = to = malloc(bytes + 1);
    if (f->items == NULL || f->keys == NULL)
        return ERR_NOMEM;
    for (; f->len < len; f->len++) {
        struct doc_item *it = &f->items[f->len];

        *it = page->items[f->len];
        move_bytes(&it->key, &to);
        move_bytes(&it->value, &to);
    }
    f->more = !f->is_history && (page->more || len < page->len);
    if (len < page->len)
        next = f->items[len - 1].key;
    return f->more ? buf_add(&f->next, next.ptr, next.len) : ERR_OK;
}

static void found(enum err e, const struct doc_page *page, void *arg)
{
    struct doc_find_job *f = arg;

    if (e == ERR_OK && job_is_open(&f->job))
        e = take_page(f, page);
    job_finish(&f->job, e);
}

static void find_run(void *arg)
{
    struct doc_find_job *f = arg;
    struct doc *doc = doc_ref_find(&f->job, &f->ref, ACL_READ);
    struct doc_find query = {
        .prefix = slice_of(&f->prefix),
        .after = slice_of(&f->after),
        .has_after = f->has_after,
        .author = f->has_author ? &f->author : NULL,
        .since = f->since,
        .limit = f->limit,
        .has_values = f->has_values,
        .has_deleted = f->has_deleted,
        .max_value_bytes = PAGE_VALUE_BYTES,
    };

    if (doc == NULL) {
        job_finish(&f->job, ERR_NOT_FOUND);
    } else if (f->is_history) {
        doc_history(doc, &query, found, f);
    } else {
        query.is_abandoned = job_watch_reader(&f->job);
        doc_find(doc, &query, found, f);
    }
}

static void find_release(void *arg)
{
    struct doc_find_job *f = arg;

    buf_clear(&f->prefix);
    buf_clear(&f->after);
    buf_clear(&f->next);
    free(f->items);
    free(f->keys);
}

/* ---- on the loop: one value ---------------------------------------------*/

static void value_opened(enum err e, const struct doc_item *item,
                         struct blob *b, void *arg)
{
    struct doc_value_job *v = arg;

    if (item != NULL && job_is_open(&v->job)) {
        v->has_item = true;
        v->item = *item;
        v->item.key = (struct slice){0};
        v->blob = b;
    } else {
        blob_unref(b);
    }
    job_finish(&v->job,
               e == ERR_TIMEOUT && v->has_item && v->wait_ms == 0 ? ERR_OK : e);
}

static void value_found(enum err e, const struct doc_page *page, void *arg)
{
    value_opened(e, e == ERR_OK ? &page->items[0] : NULL, NULL, arg);
}

static void value_run(void *arg)
{
    struct doc_value_job *v = arg;
    struct doc *doc = doc_ref_find(&v->job, &v->ref, ACL_READ);
    const struct node_id *author = v->has_author ? &v->author : NULL;

    if (doc == NULL)
        job_finish(&v->job, ERR_NOT_FOUND);
    else if (v->skips_value)
        doc_get(doc, slice_of(&v->key), author, value_found, v);
    else
        doc_open_value(doc, slice_of(&v->key), author, v->wait_ms, value_opened,
                       v);
}

static void value_release(void *arg)
{
    struct doc_value_job *v = arg;

    buf_clear(&v->key);
    blob_unref(v->blob);
}

/* ---- http: a page -------------------------------------------------------*/

/* Add the value to the item at the end of `out`. It is the last field, as `firn docs import` needs
 * it for a long value. */
static enum err write_value(struct buf *out, const struct doc_item *it)
{
    const char *reason = it->size > STORE_INLINE_MAX ? "too_large" : "missing";
    struct hash hash;
    enum err e;

    out->ptr[out->len - 1] = ',';
    hash_bytes(it->value.ptr, it->value.len, &hash);
    e = hash_equal(&hash, &it->hash)
            ? doc_json_bytes(out, "value", it->value)
            : buf_printf(out, "\"value_omitted\":\"%s\"", reason);
    return e == ERR_OK ? buf_add_u8(out, '}') : e;
}

static void etag_of(const struct doc_item *it, char out[static ENTRY_ETAG_SIZE])
{
    entry_etag(&(struct doc_etag){it->hash, it->timestamp}, out);
}

/* Add the ETag to the item at the end of `out`. */
static enum err write_etag(struct buf *out, const struct doc_item *it)
{
    char etag[ENTRY_ETAG_SIZE];
    enum err e;

    etag_of(it, etag);
    out->ptr[out->len - 1] = ',';
    e = doc_json_bytes(out, "etag",
                       (struct slice){(const uint8_t *)etag, strlen(etag)});
    return e == ERR_OK ? buf_add_u8(out, '}') : e;
}

static enum err write_items(struct buf *out, const struct doc_find_job *f)
{
    enum err e = buf_printf(out, "{\"items\":[");

    for (size_t i = 0; i < f->len && e == ERR_OK; i++) {
        if (i > 0)
            e = buf_add_u8(out, ',');
        if (e == ERR_OK)
            e = doc_json_item(out, &f->items[i]);
        if (e == ERR_OK && f->is_history)
            e = write_etag(out, &f->items[i]);
        if (e == ERR_OK && f->has_values && f->items[i].size > 0)
            e = write_value(out, &f->items[i]);
    }
    return e;
}

static void write_cursor(const struct buf *key,
                         char out[static BASE64_SIZE(CURSOR_KEY_MAX)])
{
    uint8_t cut[CURSOR_KEY_MAX];

    if (key->len <= CURSOR_KEY_MAX) {
        base64_format(key->ptr, key->len, out);
        return;
    }
    memcpy(cut, key->ptr, sizeof cut);
    memset(cut + sizeof cut - 8, 0xff, 8);
    base64_format(cut, sizeof cut, out);
}

static void find_answered(struct call *c)
{
    const struct doc_find_job *f = c->job;
    char next[BASE64_SIZE(CURSOR_KEY_MAX)] = "";
    struct buf text;
    enum err e;

    if (f->job.err != ERR_OK) {
        reply_doc_err(c, &f->ref, SUBJECT_DOC);
        return;
    }
    if (f->more)
        write_cursor(&f->next, next);
    buf_init(&text, SIZE_MAX);
    e = write_items(&text, f);
    if (e == ERR_OK)
        e = f->more ? buf_printf(&text, "],\"next\":\"%s\"}\n", next)
                    : buf_printf(&text, "],\"next\":null}\n");
    if (e == ERR_OK)
        reply_page_text(c, &text, f->more ? next : NULL);
    else
        reply_err(c, e, SUBJECT_NODE, NULL);
    buf_clear(&text);
}

static bool read_since(struct call *c, uint64_t *out)
{
    struct moment since = {0};

    if (!read_moment(c, "since", &since))
        return false;
    *out = moment_us(since);
    return true;
}

static bool read_history(struct call *c, struct doc_find_job *f)
{
    if (!read_flag(c, "history", &f->is_history))
        return false;
    if (f->is_history && (f->has_author || f->has_after || f->since > 0))
        return refuse_param(
            c, "history",
            "a history cannot be combined with author, since or cursor");
    return true;
}

static bool read_find(struct call *c, struct doc_find_job *f)
{
    bool is_base64;

    f->has_after = uri_param(&c->uri, "cursor") != NULL;
    return read_limit(c, &f->limit) && read_flag(c, "values", &f->has_values) &&
           read_flag(c, "deleted", &f->has_deleted) &&
           read_encoding(c, &is_base64) &&
           read_doc_bytes(c, "prefix", is_base64, &f->prefix) &&
           read_doc_bytes(c, "cursor", true, &f->after) &&
           read_since(c, &f->since) &&
           read_author(c, &f->has_author, &f->author) && read_history(c, f);
}

void handle_doc_entries(struct call *c)
{
    struct doc_find_job *f = call_job(c, sizeof *f, find_run, find_release);

    if (f == NULL)
        return;
    doc_ref_init(&f->ref, c->args[0]);
    f->job.reads_doc = f->ref.text;
    buf_init(&f->prefix, DOC_KEY_MAX);
    buf_init(&f->after, DOC_KEY_MAX);
    buf_init(&f->next, DOC_KEY_MAX);
    if (read_find(c, f))
        call_run_any(c, find_answered);
}

/* ---- http: one value ----------------------------------------------------*/

/* The response has no Last-Modified: an entry can arrive long after its timestamp, so `curl -z`
 * would take a new value for an old one. */
static void add_headers(struct call *c, const struct doc_item *it)
{
    char etag[ENTRY_ETAG_SIZE], author[NODE_ID_HEX_SIZE];

    etag_of(it, etag);
    node_id_hex(&it->author, author);
    reply_byte_headers(c, etag, it->is_here);
    reply_header(c, "Cache-Control",
                 call_has_login(c) ? "private, no-cache" : "no-cache");
    reply_header(c, "X-Firn-Author", author);
}

static void reply_value(struct call *c, const struct doc_item *it,
                        struct blob *b)
{
    char etag[ENTRY_ETAG_SIZE];

    etag_of(it, etag);
    if (reply_bytes(c, b, NULL, etag))
        add_headers(c, it);
}

static void reply_value_error(struct call *c, const struct doc_value_job *v)
{
    enum err e = v->job.err;

    if (!v->has_item || v->wait_ms == 0) {
        reply_doc_err(c, &v->ref, SUBJECT_DOC_KEY);
    } else if (e == ERR_TIMEOUT || e == ERR_NOT_FOUND || e == ERR_UNREACHABLE) {
        reply_problem(
            c, PROBLEM_DOC_VALUE_MISSING, "%s%s",
            e == ERR_TIMEOUT     ? "no peer delivered the value in time"
            : e == ERR_NOT_FOUND ? "no online peer has the value"
                                 : "no peer of the document is online",
            v->has_author ? "; if the value has been replaced or deleted, only "
                            "members of the writer's cluster can get it"
                          : "");
    } else if (e == ERR_NO_SPACE) {
        /* Clients skip a missing value, but end an export at an error of the store. */
        reply_problem(c, PROBLEM_DOC_VALUE_MISSING,
                      "this node has no space for the value %s",
                      reply_space_limit(c));
    } else if (e == ERR_IO || e == ERR_READ_ONLY) {
        reply_problem(c, PROBLEM_DOC_VALUE_MISSING,
                      "this node cannot store the value: %s", err_text(e));
    } else {
        reply_err(c, e, SUBJECT_BLOB, &v->job.em);
    }
}

static void start_value_job(struct call *c, uint64_t wait_ms);

static void fetch_value(struct call *c)
{
    uint64_t wait_ms = FETCH_WAIT_MS;

    if (!read_seconds(c, "timeout", 0, FETCH_WAIT_MAX_S, &wait_ms))
        return;
    if (wait_ms == 0) {
        reply_problem(c, PROBLEM_DOC_VALUE_MISSING,
                      "the value is not on this node");
        return;
    }
    start_value_job(c, wait_ms);
}

/* A response to HEAD has no body, so the value need not be local. */
static void reply_head(struct call *c, const struct doc_item *it)
{
    reply_headers(c, 200, it->size);
    reply_header(c, "Content-Type", "application/octet-stream");
    add_headers(c, it);
}

static void value_answered(struct call *c)
{
    const struct doc_value_job *v = c->job;
    char etag[ENTRY_ETAG_SIZE];

    if (v->job.err != ERR_OK) {
        reply_value_error(c, v);
        return;
    }
    etag_of(&v->item, etag);
    if (reply_not_modified(c, etag, v->item.size))
        add_headers(c, &v->item);
    else if (c->is_head)
        reply_head(c, &v->item);
    else if (v->blob != NULL)
        reply_value(c, &v->item, v->blob);
    else
        fetch_value(c);
}

static void start_value_job(struct call *c, uint64_t wait_ms)
{
    struct doc_value_job *v = call_job(c, sizeof *v, value_run, value_release);
    uint64_t unused;

    if (v == NULL)
        return;
    doc_ref_init(&v->ref, c->args[0]);
    v->job.reads_doc = v->ref.text;
    buf_init(&v->key, DOC_KEY_MAX);
    v->skips_value = c->is_head;
    v->wait_ms = wait_ms;
    if (wait_ms > 0)
        v->job.timeout_ms = 0;
    if (read_doc_key(c, &v->key) &&
        read_author(c, &v->has_author, &v->author) &&
        read_seconds(c, "timeout", 0, FETCH_WAIT_MAX_S, &unused))
        call_run_any(c, value_answered);
}

void handle_doc_value(struct call *c)
{
    start_value_job(c, 0);
}

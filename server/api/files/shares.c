/* GET /shares and DELETE /shares/{id}. Unlike the routes below /access, these need only the
 * permission with which a share is created. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "blobs/traffic.h"
#include "documents/documents.h"
#include "server/api/auth/login.h"
#include "server/api/files/files.h"
#include "server/api/files/summarize.h"
#include "server/api/routes.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/named/inventory.h"
#include "transfers/transfers.h"

#define SHARE_ORDER "-created id"

struct listed_share {
    struct access_ticket ticket; /* a copy without its private fields */
    char *doc_name;              /* allocated, or NULL */
};

struct shares_job {
    struct http_job job;
    bool shows_documents;
    bool has_content; /* list only the shares that deliver `content` */
    struct hash content;
    size_t limit;
    json_t *after; /* the sort key in the cursor, or NULL */
    /* ---- */
    struct buf containers; /* of `content` */
    struct listed_share
        *shares; /* the page, and the first share of the next one */
    struct store_file *files; /* for each share */
    size_t len;
    struct upload_info *uploads;
    size_t uploads_len;
    uint64_t started_ms; /* of the node; wall clock */
};

struct revoke_job {
    struct http_job job;
    struct hash id;
    /* ---- */
    struct store_file file; /* for the audit log */
};

/* ---- on the loop -----------------------------------------------------------*/

static struct doc *find_document(const struct node *n, const struct hash *id)
{
    char text[HASH_TEXT_SIZE];

    hash_format(id, text);
    return docs_find(n->docs, text);
}

static int by_hash(const void *a, const void *b)
{
    return hash_compare(a, b);
}

static bool delivers_content(const struct shares_job *s,
                             const struct access_ticket *t)
{
    size_t len = s->containers.len / sizeof t->id;

    return (t->is_doc || t->is_sequence || hash_equal(&t->id, &s->content)) &&
           len > 0 &&
           bsearch(&t->id, s->containers.ptr, len, sizeof t->id, by_hash) !=
               NULL;
}

/* This is SHARE_ORDER. */
static int compare_shares(const void *a, const void *b)
{
    const struct access_ticket *x = &((const struct listed_share *)a)->ticket;
    const struct access_ticket *y = &((const struct listed_share *)b)->ticket;

    if (x->made_ms != y->made_ms)
        return x->made_ms > y->made_ms ? -1 : 1;
    return hash_compare(&x->id, &y->id);
}

/* A null in the key sorts like an empty string. */
static int compare_with_key(const char *text, const json_t *key, size_t field)
{
    const char *value = json_string_value(json_array_get(key, field));

    return strcmp(text, value != NULL ? value : "");
}

static bool follows_key(const struct access_ticket *t, const json_t *key)
{
    char created[CLOCK_RFC3339_SIZE] = "", id[HASH_TEXT_SIZE];
    int order;

    if (t->made_ms != 0)
        clock_rfc3339(t->made_ms, created);
    hash_format(&t->id, id);
    order = compare_with_key(created, key, 0);
    return order != 0 ? order < 0 : compare_with_key(id, key, 1) > 0;
}

/* Only the shares of the page are described. One more remains, so that reply_items() adds a cursor. */
static void keep_page(struct shares_job *s)
{
    size_t begin = 0, end = s->after != NULL ? s->len : 0;

    qsort(s->shares, s->len, sizeof *s->shares, compare_shares);
    while (begin < end) {
        size_t middle = begin + (end - begin) / 2;

        if (follows_key(&s->shares[middle].ticket, s->after))
            end = middle;
        else
            begin = middle + 1;
    }
    s->len = s->len - begin > s->limit ? s->limit + 1 : s->len - begin;
    memmove(s->shares, s->shares + begin, s->len * sizeof *s->shares);
}

static enum err name_document(const struct node *n, struct listed_share *share)
{
    const struct doc *doc =
        share->ticket.is_doc ? find_document(n, &share->ticket.id) : NULL;
    struct doc_info info;

    if (doc == NULL)
        return ERR_OK;
    doc_get_info(doc, &info);
    share->doc_name = strdup(info.name);
    return share->doc_name != NULL ? ERR_OK : ERR_NOMEM;
}

static enum err list_shares(struct shares_job *s)
{
    const struct node *n = s->job.node;
    uint64_t now_ms = clock_wall_ms();
    enum err e = ERR_OK;

    s->shares = calloc(n->access.tickets_len + 1, sizeof *s->shares);
    if (s->shares == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < n->access.tickets_len; i++) {
        const struct access_ticket *t = &n->access.tickets[i];

        if (t->expires_ms > now_ms && (!t->is_doc || s->shows_documents) &&
            (!s->has_content || delivers_content(s, t)))
            s->shares[s->len++].ticket = (struct access_ticket){
                t->id, t->is_doc, t->is_sequence, t->made_ms, t->expires_ms};
    }
    keep_page(s);
    s->files = calloc(s->len + 1, sizeof *s->files);
    s->uploads = calloc(UPLOADS_MAX, sizeof *s->uploads);
    if (s->files == NULL || s->uploads == NULL)
        return ERR_NOMEM;
    s->uploads_len = uploads_list(transfers_uploads(n->transfers), 0,
                                  s->uploads, UPLOADS_MAX);
    s->started_ms = n->started_wall_ms;
    for (size_t i = 0; e == ERR_OK && i < s->len; i++) {
        s->files[i].summary.hash = s->shares[i].ticket.id;
        e = name_document(n, &s->shares[i]);
    }
    return e;
}

static void on_summarized(void *arg)
{
    struct shares_job *s = arg;
    enum err e = job_is_open(&s->job) ? list_shares(s) : ERR_CLOSED;

    if (e == ERR_OK)
        store_describe_files(s->job.node->store, s->files, s->len, job_done, s);
    else
        job_finish(&s->job, e);
}

static void start_summaries(enum err e, void *arg)
{
    if (e == ERR_OK)
        summarize_collections(arg, &(struct summarize_scope){0}, on_summarized);
    else
        job_finish(arg, e);
}

static void shares_run(void *arg)
{
    struct shares_job *s = arg;

    (void)job_watch_reader(&s->job);
    buf_init(&s->containers, SIZE_MAX);
    if (s->has_content && s->job.node->access.tickets_len > 0)
        store_find_containers(s->job.node->store, &s->content, &s->containers,
                              start_summaries, s);
    else
        start_summaries(ERR_OK, s);
}

static void shares_release(void *arg)
{
    struct shares_job *s = arg;

    buf_clear(&s->containers);
    files_free(s->files, s->len);
    for (size_t i = 0; i < s->len; i++)
        free(s->shares[i].doc_name);
    free(s->shares);
    free(s->uploads);
    json_decref(s->after);
}

static bool may_revoke(struct revoke_job *r)
{
    const struct node *n = r->job.node;

    for (size_t i = 0; i < n->access.tickets_len; i++) {
        const struct doc *doc;

        if (!n->access.tickets[i].is_doc ||
            !hash_equal(&n->access.tickets[i].id, &r->id))
            continue;
        doc = find_document(n, &r->id);
        return job_may(&r->job, ACL_SHARE,
                       doc != NULL &&
                               doc == docs_shared(n->docs, NODE_DOC_IMAGES)
                           ? ACL_SYSTEM_DOCUMENT
                           : ACL_DOCUMENT);
    }
    return job_may(&r->job, ACL_SHARE, ACL_BLOB);
}

/* The ETag is the expiry, which changes whenever someone extends the share. */
static bool check_expiry(struct revoke_job *r)
{
    const struct node_access *a = &r->job.node->access;
    char time[CLOCK_RFC3339_SIZE], etag[ETAG_MAX];
    uint64_t expires_ms = 0;

    for (size_t i = 0; i < a->tickets_len; i++)
        if (hash_equal(&a->tickets[i].id, &r->id))
            expires_ms = a->tickets[i].expires_ms;
    clock_rfc3339(expires_ms, time);
    snprintf(etag, sizeof etag, "\"%s\"", time);
    return job_check(&r->job, expires_ms > clock_wall_ms() ? etag : NULL);
}

/* The share is revoked even if its name cannot be read. */
static void on_described(enum err e, void *arg)
{
    struct revoke_job *r = arg;

    if (!job_is_open(&r->job) || !may_revoke(r))
        job_finish(&r->job, ERR_ACCESS);
    else if (!check_expiry(r))
        job_finish(&r->job, ERR_MISMATCH);
    else
        job_finish(&r->job, node_access_revoke(r->job.node, &r->id));
}

static void revoke_run(void *arg)
{
    struct revoke_job *r = arg;

    r->file.summary.hash = r->id;
    store_describe_files(r->job.node->store, &r->file, 1, on_described, r);
}

static void revoke_release(void *arg)
{
    free(((struct revoke_job *)arg)->file.tags);
}

/* ---- http ------------------------------------------------------------------*/

static int by_hash_and_peer(const void *a, const void *b)
{
    const struct upload_info *x = a, *y = b;
    int order = hash_compare(&x->hash, &y->hash);

    return order != 0 ? order : memcmp(&x->peer, &y->peer, sizeof x->peer);
}

/* The number of nodes among the sorted `uploads`. The node keeps only the recent uploads, so a count
 * of 0 is reported only if they cover the lifetime of the share. */
static json_t *json_downloads(const struct shares_job *s,
                              const struct access_ticket *t)
{
    const struct node_id *counted = NULL;
    uint64_t count = 0;

    for (size_t i = 0; i < s->uploads_len; i++) {
        const struct upload_info *u = &s->uploads[i];

        if (!hash_equal(&u->hash, &t->id) ||
            (!u->is_running && u->ended_ms < t->made_ms) ||
            (counted != NULL && node_id_equal(counted, &u->peer)))
            continue;
        counted = &u->peer;
        count++;
    }
    if (count == 0 && (t->is_doc || s->uploads_len == UPLOADS_MAX ||
                       t->made_ms < s->started_ms))
        return json_null();
    return json_u64(count);
}

static json_t *json_share(const struct shares_job *s, size_t i)
{
    const struct access_ticket *t = &s->shares[i].ticket;
    const struct store_file *file = &s->files[i];
    const char *doc_name = s->shares[i].doc_name, *kind = "file";

    if (!file->summary.is_single && (t->is_doc || t->is_sequence))
        kind = t->is_doc ? "document" : "folder";
    return json_pack(
        "{s:o, s:s, s:o, s:o, s:o, s:o, s:o}", "id", json_hash(&t->id), "kind",
        kind, "name",
        file->is_found ? json_name_of_file(file)
                       : json_text(doc_name != NULL ? doc_name : ""),
        "size",
        file->summary.is_sized ? json_u64(file->summary.bytes) : json_null(),
        "created", json_time(t->made_ms), "expires", json_time(t->expires_ms),
        "downloads", json_downloads(s, t));
}

static void shares_answered(struct call *c)
{
    struct shares_job *s = c->job;
    json_t *items = json_array();

    qsort(s->uploads, s->uploads_len, sizeof *s->uploads, by_hash_and_peer);
    for (size_t i = 0; i < s->len; i++)
        items = json_push(items, json_share(s, i));
    reply_items(c, items, SHARE_ORDER);
}

void handle_share_list(struct call *c)
{
    struct shares_job *s = call_job(c, sizeof *s, shares_run, shares_release);
    const char *content = uri_param(&c->uri, "content");

    if (s == NULL || (content != NULL && !read_hash(c, content, &s->content)) ||
        !read_optional_limit(c, &s->limit) ||
        !items_read_cursor(c, SHARE_ORDER, &s->after))
        return;
    s->has_content = content != NULL;
    s->shows_documents = caller_may_read(&c->caller, ACL_DOCUMENT);
    call_run(c, SUBJECT_NODE, shares_answered);
}

static void revoke_answered(struct call *c)
{
    const struct revoke_job *r = c->job;
    const struct http_job *job = &r->job;

    if (job->err == ERR_OK) {
        json_t *name = json_name_of_file(&r->file);

        if (json_is_string(name))
            call_name_object(c, json_string_value(name));
        json_decref(name);
    }
    if (job->err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_TICKET_NOT_FOUND,
                      "If the file is in a shared folder, revoke the share of "
                      "that folder.");
    else if (job->err != ERR_OK)
        reply_err(c, job->err, SUBJECT_NODE, &job->em);
    else
        reply_no_content(c);
}

void handle_share_delete(struct call *c)
{
    struct revoke_job *r = call_job(c, sizeof *r, revoke_run, revoke_release);

    if (r != NULL && read_hash(c, c->args[0], &r->id))
        call_run_any(c, revoke_answered);
}

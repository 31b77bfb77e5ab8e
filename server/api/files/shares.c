/* GET /shares and DELETE /shares/{id}. Unlike the routes below /access, these need only the
 * permission with which a share is created. */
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

struct shares_job {
    struct http_job job;
    bool shows_documents;
    bool has_content; /* list only the shares that deliver `content` */
    struct hash content;
    /* ---- */
    struct buf containers;    /* of `content` */
    json_t *items;            /* without the metadata of files */
    struct store_file *files; /* for each item */
    size_t len;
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

static int by_hash_and_peer(const void *a, const void *b)
{
    const struct upload_info *x = a, *y = b;
    int order = hash_compare(&x->hash, &y->hash);

    return order != 0 ? order : memcmp(&x->peer, &y->peer, sizeof x->peer);
}

/* The number of nodes among the sorted `uploads`. The node keeps only the recent uploads, so a count
 * of 0 is reported only if they cover the lifetime of the share. */
static json_t *json_downloads(const struct node *n,
                              const struct access_ticket *t,
                              const struct upload_info *uploads, size_t len)
{
    const struct node_id *counted = NULL;
    uint64_t count = 0;

    for (size_t i = 0; i < len; i++) {
        const struct upload_info *u = &uploads[i];

        if (!hash_equal(&u->hash, &t->id) ||
            (!u->is_running && u->ended_ms < t->made_ms) ||
            (counted != NULL && node_id_equal(counted, &u->peer)))
            continue;
        counted = &u->peer;
        count++;
    }
    if (count == 0 &&
        (t->is_doc || len == UPLOADS_MAX || t->made_ms < n->started_wall_ms))
        return json_null();
    return json_u64(count);
}

static json_t *json_share(const struct node *n, const struct access_ticket *t,
                          json_t *downloads)
{
    struct doc *doc = t->is_doc ? find_document(n, &t->id) : NULL;
    struct doc_info info = {.name = ""};

    if (doc != NULL)
        doc_get_info(doc, &info);
    return json_pack(
        "{s:o, s:s, s:o, s:n, s:o, s:o, s:o}", "id", json_hash(&t->id), "kind",
        t->is_doc        ? "document"
        : t->is_sequence ? "folder"
                         : "file",
        "name", json_text(info.name), "size", "created", json_time(t->made_ms),
        "expires", json_time(t->expires_ms), "downloads", downloads);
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

static enum err list_shares(struct shares_job *s)
{
    const struct node *n = s->job.node;
    size_t len = n->access.tickets_len, uploads_len;
    struct upload_info *uploads = calloc(UPLOADS_MAX, sizeof *uploads);
    uint64_t now_ms = clock_wall_ms();

    s->files = calloc(len + 1, sizeof *s->files);
    if (uploads != NULL && s->files != NULL) {
        s->items = json_array();
        uploads_len = uploads_list(transfers_uploads(n->transfers), 0, uploads,
                                   UPLOADS_MAX);
        qsort(uploads, uploads_len, sizeof *uploads, by_hash_and_peer);
        for (size_t i = 0; i < len; i++) {
            const struct access_ticket *t = &n->access.tickets[i];

            if (t->expires_ms <= now_ms || (t->is_doc && !s->shows_documents) ||
                (s->has_content && !delivers_content(s, t)))
                continue;
            s->files[s->len++].summary.hash = t->id;
            s->items = json_push(
                s->items,
                json_share(n, t, json_downloads(n, t, uploads, uploads_len)));
        }
    }
    free(uploads);
    return s->items != NULL ? ERR_OK : ERR_NOMEM;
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
    json_decref(s->items);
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

/* The share is revoked even if its name cannot be read. */
static void on_described(enum err e, void *arg)
{
    struct revoke_job *r = arg;

    job_finish(&r->job, job_is_open(&r->job) && may_revoke(r)
                            ? node_access_revoke(r->job.node, &r->id)
                            : ERR_ACCESS);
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

static void shares_answered(struct call *c)
{
    struct shares_job *s = c->job;

    for (size_t i = 0; i < s->len; i++) {
        const struct store_file *file = &s->files[i];
        json_t *item = json_array_get(s->items, i);

        if (!file->is_found)
            continue;
        json_object_set_new(item, "name", json_name_of_file(file));
        if (file->summary.is_single)
            json_object_set_new(item, "kind", json_string("file"));
        if (file->summary.is_sized)
            json_object_set_new(item, "size", json_u64(file->summary.bytes));
    }
    reply_items(c, s->items, "-created id");
    s->items = NULL;
}

void handle_share_list(struct call *c)
{
    struct shares_job *s = call_job(c, sizeof *s, shares_run, shares_release);
    const char *content = uri_param(&c->uri, "content");

    if (s == NULL || (content != NULL && !read_hash(c, content, &s->content)))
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

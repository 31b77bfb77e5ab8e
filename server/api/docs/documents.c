/* Documents: list, create, join, share and delete them, and format their entries. */
#include "server/api/docs/documents.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/escape.h"
#include "base/text.h"
#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "server/api/share.h"
#include "server/api/status/event_feed.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/iroh_consent.h"

/* A document as the API shows it. */
struct doc_view {
    struct doc_info info; /* its name is copied below */
    char name[DOC_NAME_MAX + 1];
    struct doc_totals totals;
    bool is_shareable, is_shareable_for_writing;
};

/* In each job, the parameters are above the line and the results below it. */

/* List documents by name. Unnamed documents follow, sorted by id. */
struct doc_list_job {
    struct http_job job;
    char after[DOC_NAME_MAX + 1]; /* cursor: a name or id, or "" */
    size_t limit;
    struct doc_wait *waits; /* private, as the next two */
    size_t waiting;
    enum err failed;
    /* ---- */
    struct doc_view *views;
    size_t len;
    bool more;
};

/* Get or delete one document. */
struct doc_job {
    struct http_job job;
    struct doc_ref ref;
    /* ---- */
    struct doc_view view;
};

/* Create a document, or join one if there is a ticket. The errors are those of
 * docs_create() and docs_join(). */
struct doc_make_job {
    struct http_job job;
    char name[DOC_NAME_MAX + 1]; /* "": none */
    char *ticket;                /* owned; NULL: create */
    /* ---- */
    bool is_new;
    struct doc_view view;
};

struct doc_share_job {
    struct http_job job;
    uint64_t expires_s; /* 0: the default */
    struct doc_ref ref;
    bool may_write;
    enum node_addr_layout layout;
    /* ---- */
    char *ticket;   /* owned */
    struct hash id; /* of the document */
    struct share result;
};

/* ---- finding a document -------------------------------------------------*/

void doc_ref_init(struct doc_ref *ref, const char *text)
{
    *ref = (struct doc_ref){0};
    if (strlen(text) < sizeof ref->text)
        snprintf(ref->text, sizeof ref->text, "%s", text);
}

/* The entries of the catalogue are the images, and a direct write would bypass the checks of
 * their content. */
static bool may_use(struct http_job *job, const struct doc *doc,
                    enum acl_action action)
{
    const struct docs *docs = job->node->docs;

    if (action == ACL_CALL)
        return true;
    if (doc == docs_shared(docs, NODE_DOC_IMAGES))
        return job_may(job, action, ACL_SYSTEM_DOCUMENT) &&
               job_may(job, action, ACL_IMAGE);
    return job_may(job, action, ACL_DOCUMENT);
}

struct doc *doc_ref_find(struct http_job *job, struct doc_ref *ref,
                         enum acl_action action)
{
    struct doc *doc =
        ref->text[0] != '\0' ? docs_find(job->node->docs, ref->text) : NULL;

    ref->is_known = doc != NULL && may_use(job, doc, action);
    ref->is_limited = ref->is_known && doc_is_limited(doc);
    return ref->is_known ? doc : NULL;
}

/* ---- on the loop: list --------------------------------------------------*/

static void view_fill(struct doc_view *v, const struct doc *doc)
{
    doc_get_info(doc, &v->info);
    snprintf(v->name, sizeof v->name, "%s", v->info.name);
    v->info.name = v->name;
    v->is_shareable = doc_check_share(doc, false, NULL) == ERR_OK;
    v->is_shareable_for_writing = doc_check_share(doc, true, NULL) == ERR_OK;
}

/* A document's sort key, which remains valid as a cursor after the document is
 * deleted. */
struct doc_sort_key {
    struct doc *doc;
    char name[DOC_NAME_MAX + 1]; /* or the id, if unnamed */
    bool is_id;
};

static int place_compare(const void *a, const void *b)
{
    const struct doc_sort_key *x = a, *y = b;

    return x->is_id != y->is_id ? (int)x->is_id - (int)y->is_id
                                : strcmp(x->name, y->name);
}

static void place_init(struct doc_sort_key *p, struct doc *doc)
{
    struct doc_info info;

    doc_get_info(doc, &info);
    p->doc = doc;
    p->is_id = info.name[0] == '\0';
    if (p->is_id)
        node_id_hex(&info.id, p->name);
    else
        snprintf(p->name, sizeof p->name, "%s", info.name);
}

/* A cursor of 64 hex digits is an id, because such names are not allowed. */
static void sort_key_parse(struct doc_sort_key *p, const char *after)
{
    snprintf(p->name, sizeof p->name, "%s", after);
    p->is_id = strlen(after) == NODE_ID_HEX_SIZE - 1 &&
               strspn(after, "0123456789abcdef") == NODE_ID_HEX_SIZE - 1;
}

static enum err places_of(const struct docs *docs, struct doc_sort_key **out,
                          size_t *len)
{
    size_t it = 0, n = 0;

    while (docs_next(docs, &it) != NULL)
        n++;
    *out = calloc(n + 1, sizeof **out);
    if (*out == NULL)
        return ERR_NOMEM;
    it = 0;
    for (*len = 0; *len < n; (*len)++)
        place_init(&(*out)[*len], docs_next(docs, &it));
    qsort(*out, n, sizeof **out, place_compare);
    return ERR_OK;
}

/* A pending query for the totals of one document. */
struct doc_wait {
    struct doc_list_job *list;
    struct doc_view *view;
};

/* The last result finishes the job. */
static void count_result(struct doc_list_job *list, enum err e)
{
    /* A document that was deleted in the meantime is listed as empty. */
    if (e != ERR_OK && e != ERR_NOT_FOUND && e != ERR_CANCELLED)
        list->failed = e;
    if (--list->waiting == 0)
        job_finish(&list->job, list->failed);
}

static void list_summed(enum err e, const struct doc_totals *t, void *arg)
{
    struct doc_wait *w = arg;

    if (e == ERR_OK && job_is_open(&w->list->job))
        w->view->totals = *t;
    count_result(w->list, e);
}

static enum err take_page(struct doc_list_job *list,
                          const struct doc_sort_key *from, size_t len)
{
    list->more = len > list->limit;
    len = list->more ? list->limit : len;
    list->views = calloc(len + 1, sizeof *list->views);
    list->waits = calloc(len + 1, sizeof *list->waits);
    if (list->views == NULL || list->waits == NULL)
        return ERR_NOMEM;
    list->len = len;
    for (size_t i = 0; i < len; i++) {
        list->waits[i] = (struct doc_wait){list, &list->views[i]};
        view_fill(&list->views[i], from[i].doc);
        list->waiting++;
        doc_get_sum(from[i].doc, list_summed, &list->waits[i]);
    }
    return ERR_OK;
}

static void list_run(void *arg)
{
    struct doc_list_job *list = arg;
    struct doc_sort_key *places = NULL, after = {0};
    size_t len = 0, begin = 0;
    enum err e = places_of(list->job.node->docs, &places, &len);

    sort_key_parse(&after, list->after);
    while (begin < len && list->after[0] != '\0' &&
           place_compare(&places[begin], &after) <= 0)
        begin++;
    /* This function holds one count itself, because a query may complete before the
     * last one starts, and the list may be empty. */
    list->waiting = 1;
    if (e == ERR_OK)
        e = take_page(list, places + begin, len - begin);
    free(places);
    count_result(list, e);
}

static void list_release(void *arg)
{
    struct doc_list_job *list = arg;

    free(list->views);
    free(list->waits);
}

/* ---- on the loop: one document ------------------------------------------*/

static void get_summed(enum err e, const struct doc_totals *t, void *arg)
{
    struct doc_job *get = arg;

    if (e == ERR_OK && job_is_open(&get->job))
        get->view.totals = *t;
    job_finish(&get->job, e);
}

static void get_run(void *arg)
{
    struct doc_job *get = arg;
    struct doc *doc = doc_ref_find(&get->job, &get->ref, ACL_CALL);

    if (doc == NULL) {
        job_finish(&get->job, ERR_NOT_FOUND);
        return;
    }
    view_fill(&get->view, doc);
    doc_get_sum(doc, get_summed, get);
}

static void delete_run(void *arg)
{
    struct doc_job *del = arg;
    struct doc *doc = doc_ref_find(&del->job, &del->ref, ACL_CALL);
    struct doc_info info;
    struct hash id;

    if (doc == NULL) {
        job_finish(&del->job, ERR_NOT_FOUND);
        return;
    }
    doc_get_info(doc, &info);
    memcpy(id.b, info.id.b, sizeof id.b);
    /* A document of the cluster cannot be deleted. */
    if (!info.is_shared)
        node_access_end_doc_share(del->job.node, &id);
    docs_delete(del->job.node->docs, doc, job_done, del);
}

static void make_summed(enum err e, const struct doc_totals *t, void *arg)
{
    struct doc_make_job *make = arg;

    if (e == ERR_OK && job_is_open(&make->job))
        make->view.totals = *t;
    job_finish(&make->job, e);
}

static void made(enum err e, struct doc *doc, bool is_new,
                 const struct errmsg *em, void *arg)
{
    struct doc_make_job *make = arg;

    if (e != ERR_OK) {
        if (em != NULL && job_is_open(&make->job))
            make->job.em = *em;
        job_finish(&make->job, e);
        return;
    }
    if (job_is_open(&make->job)) {
        make->is_new = is_new;
        view_fill(&make->view, doc);
    }
    doc_get_sum(doc, make_summed, make);
}

static void make_run(void *arg)
{
    struct doc_make_job *make = arg;
    struct docs *docs = make->job.node->docs;

    if (make->ticket == NULL) {
        docs_create(docs, make->name, made, make);
        return;
    }
    iroh_consent_add_doc_ticket(make->job.node, make->ticket);
    docs_join(docs, make->ticket, make->name, made, make);
}

static void make_release(void *arg)
{
    free(((struct doc_make_job *)arg)->ticket);
}

/* Allow any node that knows the document's id to read it until the ticket expires. */
static enum err open_doc(struct doc_share_job *share, const struct doc *doc)
{
    uint64_t seconds = share->expires_s;
    struct access_ticket t = {.is_doc = true, .made_ms = clock_wall_ms()};
    struct doc_info info;

    doc_get_info(doc, &info);
    memcpy(t.id.b, info.id.b, sizeof t.id.b);
    if (seconds == 0 && node_has_lasting_shares(share->job.node))
        t.expires_ms = ACCESS_NEVER_MS;
    else
        t.expires_ms =
            t.made_ms + (seconds > 0 ? seconds * 1000 : ACCESS_TICKET_MS);
    share->id = t.id;
    return share_resolve(&share->job, &t, true, &share->result);
}

static void share_run(void *arg)
{
    struct doc_share_job *share = arg;
    struct doc *doc = doc_ref_find(&share->job, &share->ref,
                                   share->may_write ? ACL_GET_KEY : ACL_SHARE);
    enum err e = doc == NULL ? ERR_NOT_FOUND
                             : doc_share(doc, share->may_write, share->layout,
                                         &share->ticket, &share->job.em);

    if (e == ERR_OK)
        e = open_doc(share, doc);
    job_finish(&share->job, e);
}

static void share_release(void *arg)
{
    free(((struct doc_share_job *)arg)->ticket);
}

/* ---- times --------------------------------------------------------------*/

void doc_time_format(uint64_t us, char out[static DOC_TIME_SIZE])
{
    char ms[CLOCK_RFC3339_SIZE];

    clock_rfc3339(us / 1000, ms);
    snprintf(out, DOC_TIME_SIZE, "%.*s%03uZ", CLOCK_RFC3339_SIZE - 2, ms,
             (unsigned)(us % 1000));
}

/* ---- entries as text ----------------------------------------------------*/

static bool is_text(struct slice key)
{
    size_t at = 0, one;

    while (at < key.len && key.ptr[at] != '\0' &&
           (one = utf8_len(key.ptr + at, key.len - at)) > 0)
        at += one;
    return at == key.len;
}

static enum err key_base64(struct buf *out, struct slice key)
{
    enum err e = buf_reserve(out, BASE64_SIZE(key.len));

    if (e == ERR_OK)
        out->len +=
            base64_format(key.ptr, key.len, (char *)out->ptr + out->len);
    return e;
}

enum err doc_json_bytes(struct buf *out, const char *name, struct slice bytes)
{
    enum err e;

    if (is_text(bytes)) {
        e = buf_printf(out, "\"%s\":", name);
        return e == ERR_OK ? escape_json_string(out, bytes) : e;
    }
    e = buf_printf(out, "\"%s_b64\":\"", name);
    if (e == ERR_OK)
        e = key_base64(out, bytes);
    return e == ERR_OK ? buf_add_u8(out, '"') : e;
}

enum err doc_json_key(struct buf *out, struct slice key)
{
    return doc_json_bytes(out, "key", key);
}

static enum err add_peer(struct buf *out, const struct doc_record *r)
{
    char peer[NODE_ID_HEX_SIZE];

    node_id_hex(&r->peer, peer);
    return r->has_peer ? buf_printf(out, "\"peer\":\"%s\"", peer)
                       : buf_printf(out, "\"peer\":null");
}

static enum err add_insert(struct buf *out, const struct doc_record *r)
{
    char author[NODE_ID_HEX_SIZE], hash[HASH_TEXT_SIZE], time[DOC_TIME_SIZE];
    enum err e = doc_json_key(out, r->text);

    node_id_hex(&r->author, author);
    hash_format(&r->hash, hash);
    doc_time_format(r->timestamp, time);
    if (e == ERR_OK)
        e = buf_printf(out,
                       ",\"author\":\"%s\",\"hash\":\"%s\",\"size\":%" PRIu64
                       ",\"timestamp\":\"%s\",",
                       author, hash, r->size, time);
    return e == ERR_OK ? add_peer(out, r) : e;
}

static enum err add_sync(struct buf *out, const struct doc_record *r)
{
    enum err e = add_peer(out, r);

    if (e == ERR_OK)
        e = buf_printf(out,
                       ",\"entries_in\":%" PRIu64 ",\"entries_out\":%" PRIu64
                       ",\"error\":",
                       r->entries_in, r->entries_out);
    if (e != ERR_OK)
        return e;
    return r->text.len > 0 ? escape_json_string(out, r->text)
                           : buf_printf(out, "null");
}

static enum err add_record(struct buf *out, const struct doc_record *r)
{
    char hash[HASH_TEXT_SIZE];

    switch (r->news) {
    case DOC_INSERT_LOCAL:
    case DOC_INSERT_REMOTE:
        return add_insert(out, r);
    case DOC_CONTENT_READY:
        hash_format(&r->hash, hash);
        return buf_printf(out, "\"hash\":\"%s\"", hash);
    case DOC_SYNC_FINISHED:
        return add_sync(out, r);
    case DOC_SYNC_STARTED:
    case DOC_NEIGHBOR_UP:
    case DOC_NEIGHBOR_DOWN:
        return add_peer(out, r);
    default:
        return ERR_OK;
    }
}

char *doc_json_record(const struct doc_record *r)
{
    struct buf text;
    enum err e;

    buf_init(&text, SIZE_MAX);
    e = buf_add_u8(&text, '{');
    if (e == ERR_OK)
        e = add_record(&text, r);
    if (e == ERR_OK)
        e = buf_add(&text, "}", 2);
    if (e != ERR_OK)
        buf_clear(&text);
    return (char *)text.ptr;
}

enum err doc_json_item(struct buf *out, const struct doc_item *it)
{
    char author[NODE_ID_HEX_SIZE], hash[HASH_TEXT_SIZE], time[DOC_TIME_SIZE];
    enum err e = buf_add_u8(out, '{');

    node_id_hex(&it->author, author);
    hash_format(&it->hash, hash);
    doc_time_format(it->timestamp, time);
    if (e == ERR_OK)
        e = doc_json_key(out, it->key);
    if (e != ERR_OK)
        return e;
    return buf_printf(out,
                      ",\"author\":\"%s\",\"hash\":\"%s\",\"size\":%" PRIu64
                      ",\"timestamp\":\"%s\",\"held\":%s}",
                      author, hash, it->size, time,
                      it->is_here ? "true" : "false");
}

/* ---- JSON ---------------------------------------------------------------*/

json_t *json_doc_key(struct slice key)
{
    json_t *out = NULL;
    struct buf text;

    buf_init(&text, SIZE_MAX);
    if (buf_add_u8(&text, '{') == ERR_OK &&
        doc_json_key(&text, key) == ERR_OK && buf_add_u8(&text, '}') == ERR_OK)
        out = json_loadb((const char *)text.ptr, text.len, 0, NULL);
    buf_clear(&text);
    return out;
}

json_t *json_doc_news(const struct doc_event *e, const char *name)
{
    char id[NODE_ID_HEX_SIZE], peer[NODE_ID_HEX_SIZE] = "";
    const char *error = e->sync != NULL ? e->sync->error : "";

    node_id_hex(e->doc, id);
    if (e->peer != NULL)
        node_id_hex(e->peer, peer);
    return json_pack(
        "{s:s, s:s, s:s?, s:s?, s:s?}", "news", doc_news_name(e->news), "id",
        id, "name", name != NULL && *name != '\0' ? name : NULL, "peer",
        e->peer != NULL ? peer : NULL, "error", *error != '\0' ? error : NULL);
}

static const char *widest_share(const struct doc_view *v)
{
    if (v->is_shareable_for_writing)
        return "write";
    return v->is_shareable ? "read" : NULL;
}

static json_t *json_doc(const struct doc_view *v)
{
    const struct doc_info *i = &v->info;
    const struct doc_totals *t = &v->totals;
    char id[NODE_ID_HEX_SIZE];

    node_id_hex(&i->id, id);
    return json_pack(
        "{s:s, s:s?, s:s, s:s?, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, "
        "s:o}",
        "id", id, "name", v->name[0] != '\0' ? v->name : NULL, "capability",
        i->may_write ? "write" : "read", "shareable", widest_share(v), "shared",
        (int)i->is_shared, "entries",
        json_u64(t->sum.entries - t->sum.tombstones), "bytes",
        json_u64(t->sum.bytes), "missing", json_u64(i->contents_missing),
        "peers", json_u64(i->neighbors), "syncing", json_u64(i->syncing),
        "created", json_time(i->created_ms), "last_sync",
        json_time(i->synced_ms), "keys",
        t->is_counted ? json_u64(t->keys) : json_null(), "value_bytes",
        t->is_counted ? json_u64(t->value_bytes) : json_null());
}

/* ---- http: list ---------------------------------------------------------*/

static void list_answered(struct call *c)
{
    const struct doc_list_job *list = c->job;
    const char *next = NULL;
    char id[NODE_ID_HEX_SIZE];

    if (list->more) {
        const struct doc_view *last = &list->views[list->len - 1];

        node_id_hex(&last->info.id, id);
        next = last->name[0] != '\0' ? last->name : id;
    }
    reply_page(c, json_list(list->views, list->len, json_doc), next);
}

void handle_doc_list(struct call *c)
{
    struct doc_list_job *list =
        call_job(c, sizeof *list, list_run, list_release);
    const char *cursor = uri_param(&c->uri, "cursor");

    if (list == NULL || !read_limit(c, &list->limit))
        return;
    if (cursor != NULL && strlen(cursor) > DOC_NAME_MAX) {
        reply_bad_cursor(c);
        return;
    }
    if (cursor != NULL)
        snprintf(list->after, sizeof list->after, "%s", cursor);
    call_run(c, SUBJECT_DOC, list_answered);
}

/* ---- http: create, join -------------------------------------------------*/

static void reply_not_made(struct call *c, const struct doc_make_job *make)
{
    const struct errmsg *em = &make->job.em;
    enum err e = make->job.err;
    const char *why = em->text[0] != '\0' ? em->text : err_text(e);
    bool is_invalid = e == ERR_PARSE || e == ERR_INVALID ||
                      e == ERR_TOO_LARGE || e == ERR_UNSUPPORTED;

    if (is_invalid && make->ticket != NULL &&
        (e != ERR_INVALID || make->name[0] == '\0'))
        reply_problem(c, PROBLEM_INVALID_DOC_TICKET, "%s", why);
    else if (is_invalid)
        reply_invalid(c, "/name", "%s", why);
    else
        /* ERR_ACCESS refers to the key directory, not to the document. */
        reply_err(c, e, e == ERR_ACCESS ? SUBJECT_NODE : SUBJECT_DOC, em);
}

static void make_answered(struct call *c)
{
    const struct doc_make_job *make = c->job;
    char location[96], id[NODE_ID_HEX_SIZE];

    if (make->job.err != ERR_OK) {
        reply_not_made(c, make);
        return;
    }
    node_id_hex(&make->view.info.id, id);
    snprintf(location, sizeof location, "/api/v1/docs/%s", id);
    reply_json(c, make->is_new ? 201 : 200, json_doc(&make->view));
    reply_header(c, "Location", location);
}

/* The documents module validates the name; only its length is checked here. */
static void read_name(struct json_in *in, char out[static DOC_NAME_MAX + 1])
{
    const char *name = json_in_text(in, "name");

    if (name == NULL)
        return;
    if (strlen(name) > DOC_NAME_MAX)
        json_in_refuse(in, "name", "the name must have at most %d bytes",
                       DOC_NAME_MAX);
    else
        snprintf(out, DOC_NAME_MAX + 1, "%s", name);
}

static void make_doc(struct call *c, bool needs_ticket)
{
    struct doc_make_job *make =
        call_job(c, sizeof *make, make_run, make_release);
    const char *ticket;
    struct json_in in;

    if (make == NULL || !json_in_open(&in, c))
        return;
    ticket = needs_ticket ? json_in_text(&in, "ticket") : NULL;
    if (needs_ticket && ticket == NULL)
        json_in_refuse(&in, "ticket", "a ticket is required");
    read_name(&in, make->name);
    make->ticket = ticket != NULL ? strdup(ticket) : NULL;
    if (!json_in_end(&in))
        return;
    if (needs_ticket && make->ticket == NULL)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        call_run_any(c, make_answered);
}

void handle_doc_create(struct call *c)
{
    make_doc(c, false);
}

void handle_doc_join(struct call *c)
{
    make_doc(c, true);
}

/* ---- http: get, delete, share -------------------------------------------*/

static void get_answered(struct call *c)
{
    const struct doc_job *get = c->job;

    reply_json(c, 200, json_doc(&get->view));
}

void handle_doc_get(struct call *c)
{
    struct doc_job *get = call_job(c, sizeof *get, get_run, NULL);

    if (get == NULL)
        return;
    doc_ref_init(&get->ref, c->args[0]);
    get->job.reads_doc = get->ref.text;
    call_run(c, SUBJECT_DOC, get_answered);
}

void handle_doc_delete(struct call *c)
{
    struct doc_job *del = call_job(c, sizeof *del, delete_run, NULL);

    if (del == NULL)
        return;
    doc_ref_init(&del->ref, c->args[0]);
    del->job.timeout_ms = 0; /* deleting a large document is slow */
    call_run(c, SUBJECT_DOC, reply_no_content);
}

static void share_answered(struct call *c)
{
    const struct doc_share_job *share = c->job;

    if (share->job.err == ERR_ACCESS && share->ref.is_limited) {
        reply_consumer(c, DOC_CONSUMER_ACTION);
        return;
    }
    if (share->job.err == ERR_CONFLICT) {
        reply_problem(c, PROBLEM_DOC_NOT_SHAREABLE, "%s", share->job.em.text);
        return;
    }
    if (share->job.err != ERR_OK) {
        reply_err(c, share->job.err, SUBJECT_DOC, &share->job.em);
        return;
    }
    reply_json(c, 200,
               json_with_share(
                   json_pack("{s:s, s:s, s:o, s:b}", "ticket", share->ticket,
                             "mode", share->may_write ? "write" : "read", "id",
                             json_hash(&share->id), "writes_ignored", false),
                   &share->result));
}

/* Returns false for an unknown format. */
static bool parse_format(const char *text, enum node_addr_layout *out)
{
    bool is_newer = text != NULL && strcmp(text, "iroh-0.94") == 0;

    *out = is_newer ? NODE_ADDR_1_X : NODE_ADDR_0_35;
    return text == NULL || is_newer || strcmp(text, "iroh-0.35") == 0;
}

void handle_doc_share(struct call *c)
{
    struct doc_share_job *share =
        call_job(c, sizeof *share, share_run, share_release);
    struct json_in in;
    const char *mode;

    if (share == NULL || !json_in_open(&in, c))
        return;
    doc_ref_init(&share->ref, c->args[0]);
    mode = json_in_text(&in, "mode");
    share->may_write = mode != NULL && strcmp(mode, "write") == 0;
    if (!share->may_write && (mode == NULL || strcmp(mode, "read") != 0))
        json_in_refuse(&in, "mode", "the value must be read or write");
    json_in_integer(&in, "expires_s", 1, ACCESS_TICKET_MAX_S,
                    &share->expires_s);
    if (!parse_format(json_in_text(&in, "format"), &share->layout))
        json_in_refuse(&in, "format",
                       "the value must be iroh-0.35 or iroh-0.94");
    if (json_in_end(&in))
        call_run_any(c, share_answered);
}

/* Lists, state, verification and tickets of blobs.
 * Their bytes go through blob_get.c and upload.c. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/loop.h"
#include "base/ranges.h"
#include "base/text.h"
#include "crypto/ticket.h"
#include "crypto/tree.h"
#include "formats/manifest.h"
#include "peers/core.h"
#include "peers/peers.h"
#include "server/api/auth/login.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/routes.h"
#include "server/api/share.h"
#include "server/files/shares.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "store/blob_check.h"
#include "store/file_list/file_entry.h"
#include "store/store.h"

/* ---- list items ---------------------------------------------------------*/

/* One allocation: the pointers, then the text of all tags. */
static char **copy_tags(char *const *tags, size_t len)
{
    size_t size = (len + 1) * sizeof *tags;
    char **copy, *text;

    for (size_t i = 0; i < len; i++)
        size += strlen(tags[i]) + 1;
    copy = malloc(size);
    if (copy == NULL)
        return NULL;
    text = (char *)(copy + len + 1);
    for (size_t i = 0; i < len; i++) {
        size_t n = strlen(tags[i]) + 1;

        memcpy(text, tags[i], n);
        copy[i] = text;
        text += n;
    }
    return copy;
}

static struct slice *copy_names(const struct slice *names, size_t len)
{
    size_t size = (len + 1) * sizeof *names;
    struct slice *copy;
    uint8_t *text;

    for (size_t i = 0; i < len; i++)
        size += names[i].len;
    copy = malloc(size);
    if (copy == NULL)
        return NULL;
    text = (uint8_t *)(copy + len + 1);
    for (size_t i = 0; i < len; i++) {
        memcpy(text, names[i].ptr, names[i].len);
        copy[i] = (struct slice){text, names[i].len};
        text += names[i].len;
    }
    return copy;
}

enum err blob_item_copy(struct store_item *to, const struct store_item *from)
{
    *to = *from;
    to->tags = copy_tags(from->tags, from->tags_len);
    to->names = copy_names(from->names, from->names_len);
    if (to->tags != NULL && to->names != NULL)
        return ERR_OK;
    blob_item_clear(to);
    return ERR_NOMEM;
}

void blob_item_clear(struct store_item *item)
{
    free(item->tags);
    free(item->names);
    *item = (struct store_item){0};
}

json_t *json_file_name(const struct slice *name)
{
    static const char unknown[] = "\xef\xbf\xbd";
    char text[3 * (MANIFEST_PATH_MAX + 1)];
    size_t n = 0;

    for (size_t i = 0; i < name->len && i < MANIFEST_PATH_MAX;) {
        size_t len = utf8_len(name->ptr + i, name->len - i);

        if (len == 0) {
            memcpy(text + n, unknown, 3);
            n += 3;
            i++;
            continue;
        }
        memcpy(text + n, name->ptr + i, len);
        n += len;
        i += len;
    }
    return json_stringn(text, n);
}

json_t *json_tag_name(char *const *tag)
{
    return json_string(*tag);
}

json_t *json_blob(const struct store_item *item)
{
    bool is_known = item->complete || item->size > 0;

    return json_pack("{s:o, s:s, s:o, s:s, s:o, s:o, s:o, s:o, s:o}", "hash",
                     json_hash(&item->hash), "format",
                     item->is_sequence ? "hash_seq" : "raw", "size",
                     is_known ? json_u64(item->size) : json_null(), "state",
                     item->complete ? "complete" : "partial", "held_bytes",
                     json_u64(item->held_bytes), "allocated_bytes",
                     json_u64(item->allocated_bytes), "tags",
                     json_list(item->tags, item->tags_len, json_tag_name),
                     "names",
                     json_list(item->names, item->names_len, json_file_name),
                     "added", json_time(item->added_ms));
}

/* ---- jobs ---------------------------------------------------------------*/

/* In each job the parameters stand above the line, the results below it. */
struct blob_list_job {
    struct http_job job;
    struct store_query query;    /* `tag` is the next */
    char tag[STORE_TAG_MAX + 1]; /* "": all */
    struct store_search search; /* instead of `query`; its texts are the next */
    char text[STORE_NAME_MAX + 1], cursor[STORE_CURSOR_SIZE];
    /* ---- */
    struct store_item *items; /* copies */
    size_t len;
    char next[STORE_CURSOR_SIZE]; /* "": this is the end */
};

struct blob_status_job {
    struct http_job job;
    struct hash hash;
    /* ---- */
    struct store_item item; /* a copy */
    struct ranges held;     /* bytes */
    bool is_damaged;
};

struct blob_verify_job {
    struct http_job job;
    struct hash hash;
    /* ---- */
    struct store_verified result;
};

struct blob_ticket_job {
    struct http_job job;
    uint64_t expires_ms;  /* from now on */
    bool is_named;        /* the ticket gets a label */
    bool opens;           /* a share is opened */
    struct ticket ticket; /* `node` and the label are results */
    struct buf names;     /* of the share's files */
    struct share share;   /* a result */
};

/* ---- on the loop: list --------------------------------------------------*/

static void list_found(enum err e, const struct store_item *items, size_t len,
                       const char *cursor, void *arg)
{
    struct blob_list_job *list = arg;

    if (e == ERR_OK && job_is_open(&list->job)) {
        list->items = calloc(len + 1, sizeof *list->items);
        if (list->items == NULL)
            e = ERR_NOMEM;
        for (; e == ERR_OK && list->len < len; list->len++)
            e = blob_item_copy(&list->items[list->len], &items[list->len]);
        if (cursor != NULL)
            snprintf(list->next, sizeof list->next, "%s", cursor);
    }
    job_finish(&list->job, e);
}

static void list_done(enum err e, const struct store_item *items, size_t len,
                      bool more, void *arg)
{
    char next[HASH_TEXT_SIZE];

    if (more)
        hash_format(&items[len - 1].hash, next);
    list_found(e, items, len, more ? next : NULL, arg);
}

static void list_run(void *arg)
{
    struct blob_list_job *list = arg;

    list->query.tag = list->tag[0] != '\0' ? list->tag : NULL;
    store_list(list->job.node->store, &list->query, list_done, list);
}

static void search_run(void *arg)
{
    struct blob_list_job *list = arg;

    list->search.text = list->text;
    list->search.cursor = list->cursor[0] != '\0' ? list->cursor : NULL;
    list->search.is_cancelled = job_watch_reader(&list->job);
    store_find(list->job.node->store, &list->search, list_found, list);
}

static void list_release(void *arg)
{
    struct blob_list_job *list = arg;

    for (size_t i = 0; i < list->len; i++)
        blob_item_clear(&list->items[i]);
    free(list->items);
}

/* ---- on the loop: one blob ----------------------------------------------*/

/* From groups to bytes: the last group may be short. */
static enum err held_bytes(const struct blob *b, uint64_t size,
                           struct ranges *out)
{
    struct ranges groups;
    enum err e;

    ranges_init(&groups);
    e = blob_held(b, &groups);
    for (size_t i = 0; i < groups.len && e == ERR_OK; i++) {
        uint64_t end = groups.at[i].end;

        end = end > size / TREE_GROUP ? size : end * TREE_GROUP;
        e = ranges_add(out, groups.at[i].begin * TREE_GROUP, end);
    }
    ranges_clear(&groups);
    return e;
}

/* After a crash, the row is out of date until opening the blob has scanned its files. */
static enum err read_handle(struct blob_status_job *status,
                            const struct blob *b)
{
    uint64_t allocated = blob_allocated_bytes(b), held = 0;
    enum err e;

    status->item.complete = blob_is_complete(b);
    status->is_damaged = blob_is_damaged(b);
    status->item.size = blob_size(b, NULL);
    e = held_bytes(b, status->item.size, &status->held);
    for (size_t i = 0; i < status->held.len; i++)
        held += status->held.at[i].end - status->held.at[i].begin;
    status->item.held_bytes = held;
    status->item.allocated_bytes = allocated < held ? allocated : held;
    return e;
}

static void status_got(enum err e, struct blob *b, void *arg)
{
    struct blob_status_job *status = arg;

    if (e == ERR_OK && job_is_open(&status->job))
        e = read_handle(status, b);
    blob_unref(b);
    job_finish(&status->job, e);
}

static void status_row(enum err e, const struct store_item *items, size_t len,
                       bool more, void *arg)
{
    struct blob_status_job *status = arg;
    struct http_job *job = &status->job;

    if (e == ERR_OK && job_is_open(job))
        e = blob_item_copy(&status->item, items);
    /* A complete blob holds all its groups. */
    if (e == ERR_OK && status->item.complete)
        e = ranges_add(&status->held, 0, status->item.size);
    if (e == ERR_OK && job_is_open(job) && !status->item.complete)
        store_get(job->node->store, &status->hash, status_got, status);
    else
        job_finish(job, e);
}

static void status_run(void *arg)
{
    struct blob_status_job *status = arg;

    store_stat(status->job.node->store, &status->hash, status_row, status);
}

static void status_release(void *arg)
{
    struct blob_status_job *status = arg;

    blob_item_clear(&status->item);
    ranges_clear(&status->held);
}

static void verify_done(enum err e, const struct store_verified *v, void *arg)
{
    struct blob_verify_job *verify = arg;

    if (e == ERR_OK && job_is_open(&verify->job))
        verify->result = *v;
    job_finish(&verify->job, e);
}

static void verify_run(void *arg)
{
    struct blob_verify_job *verify = arg;

    store_verify_until(verify->job.node->store, &verify->hash,
                       job_watch_client(&verify->job), verify_done, verify);
}

/* The row of a collection does not have the size of its files. */
static void label_ticket(struct ticket *t, const struct store_item *item)
{
    /* Else the list of hashes would arrive under the name of the files. */
    t->is_hashseq |= item->is_sequence;
    if (item->names_len == 0)
        return;
    snprintf(t->name, sizeof t->name, "%.*s", (int)item->names[0].len,
             (const char *)item->names[0].ptr);
    t->bytes = t->is_hashseq ? 0 : item->allocated_bytes;
}

static void ticket_row(enum err e, const struct store_item *items, size_t len,
                       bool more, void *arg)
{
    struct blob_ticket_job *t = arg;
    uint64_t now_ms = clock_wall_ms();

    /* A request that has timed out must not open a share afterwards. */
    if (e == ERR_OK && !job_is_open(&t->job))
        e = ERR_CANCELLED;
    if (e == ERR_OK && t->is_named)
        label_ticket(&t->ticket, items);
    if (e == ERR_OK)
        e = node_p2p_own(t->job.node, &t->ticket.node);
    if (e == ERR_OK)
        e = share_resolve(
            &t->job,
            &(struct access_ticket){.id = t->ticket.hash,
                                    .is_sequence = t->ticket.is_hashseq,
                                    .made_ms = now_ms,
                                    .expires_ms = now_ms + t->expires_ms,
                                    .held_ms = now_ms + t->expires_ms,
                                    .names = t->names},
            t->opens, &t->share);
    job_finish(&t->job, e);
}

/* A ticket for a blob that is not here would be useless. */
static void stat_shared(enum err e, void *arg)
{
    struct blob_ticket_job *t = arg;

    if (e == ERR_OK)
        store_stat(t->job.node->store, &t->ticket.hash, ticket_row, t);
    else
        job_finish(&t->job, e);
}

static void ticket_run(void *arg)
{
    struct blob_ticket_job *t = arg;

    file_shares_choose_names(t->job.node->store, &t->ticket.hash, &t->names,
                             stat_shared, t);
}

static void ticket_release(void *arg)
{
    buf_clear(&((struct blob_ticket_job *)arg)->names);
}

/* ---- http: list ---------------------------------------------------------*/

static void list_answered(struct call *c)
{
    const struct blob_list_job *list = c->job;

    reply_page(c, json_list(list->items, list->len, json_blob),
               list->next[0] != '\0' ? list->next : NULL);
}

bool read_blob_state(struct call *c, enum store_state *out)
{
    static const char *const words[] = {"complete", "partial"};
    int word;

    if (!read_enum(c, "state", words, 2, &word))
        return false;
    *out = uri_param(&c->uri, "state") == NULL ? STORE_ANY
           : word == 0                         ? STORE_COMPLETE
                                               : STORE_PARTIAL;
    return true;
}

static void list_by_hash(struct call *c)
{
    struct blob_list_job *list =
        call_job(c, sizeof *list, list_run, list_release);

    if (list != NULL && read_limit(c, &list->query.limit) &&
        read_blob_state(c, &list->query.state) &&
        read_hash_cursor(c, &list->query.has_after, &list->query.after) &&
        read_tag_param(c, list->tag))
        call_run(c, SUBJECT_NODE, list_answered);
}

static void search_answered(struct call *c)
{
    if (((struct http_job *)c->job)->err == ERR_INVALID)
        reply_invalid(c, "?cursor",
                      "the cursor must be the `next` value from a previous "
                      "response to the same search");
    else if (((struct http_job *)c->job)->err != ERR_OK)
        reply_err(c, ((struct http_job *)c->job)->err, SUBJECT_NODE, NULL);
    else
        list_answered(c);
}

bool read_text_param(struct call *c, const char *name, char *out, size_t size)
{
    const char *text = uri_param(&c->uri, name);

    out[0] = '\0';
    if (text == NULL)
        return true;
    if (strlen(text) < size) {
        memcpy(out, text, strlen(text) + 1);
        return true;
    }
    return refuse_param(c, name, "the value must be at most %zu bytes long",
                        size - 1);
}

static void list_by_search(struct call *c)
{
    static const char *const sorts[] = {
        [STORE_BY_HASH] = "hash",
        [STORE_BY_NAME] = "name",
        [STORE_BY_SIZE] = "size",
        [STORE_BY_ADDED] = "added",
    };
    static const char *const orders[] = {"asc", "desc"};
    struct blob_list_job *list =
        call_job(c, sizeof *list, search_run, list_release);
    int sort, order;

    if (list == NULL || !read_limit(c, &list->search.limit) ||
        !read_blob_state(c, &list->search.state) ||
        !read_text_param(c, "q", list->text, sizeof list->text) ||
        !read_text_param(c, "cursor", list->cursor, sizeof list->cursor) ||
        !read_enum(c, "sort", sorts, 4, &sort) ||
        !read_enum(c, "order", orders, 2, &order))
        return;
    list->search.sort = (enum store_sort)sort;
    list->search.is_descending = order == 1;
    if (uri_param(&c->uri, "tag") != NULL)
        reply_invalid(c, "?tag",
                      "this parameter selects one blob, so it cannot be "
                      "combined with q, sort or order");
    else
        call_run_any(c, search_answered);
}

void handle_blob_list(struct call *c)
{
    if (uri_param(&c->uri, "q") == NULL && uri_param(&c->uri, "sort") == NULL &&
        uri_param(&c->uri, "order") == NULL)
        list_by_hash(c);
    else
        list_by_search(c);
}

/* ---- http: one blob -----------------------------------------------------*/

static json_t *json_range(const struct range *r)
{
    return json_pack("{s:o, s:o}", "begin", json_u64(r->begin), "end",
                     json_u64(r->end));
}

static void status_answered(struct call *c)
{
    const struct blob_status_job *status = c->job;
    const struct ranges *held = &status->held;
    json_t *v = json_put(json_blob(&status->item), "held",
                         json_list(held->at, held->len, json_range));

    reply_json(c, 200,
               status->is_damaged ? json_put(v, "damaged", json_true()) : v);
}

void handle_blob_status(struct call *c)
{
    struct blob_status_job *status =
        call_job(c, sizeof *status, status_run, status_release);

    if (status != NULL && read_hash(c, c->args[0], &status->hash))
        call_run(c, SUBJECT_BLOB, status_answered);
}

static void verify_answered(struct call *c)
{
    const struct blob_verify_job *verify = c->job;
    const struct store_verified *v = &verify->result;

    reply_json(c, 200,
               json_pack("{s:o, s:b, s:o, s:o, s:o}", "hash",
                         json_hash(&verify->hash), "ok",
                         (int)(v->is_whole && v->bad_bytes == 0),
                         "checked_bytes", json_u64(v->checked_bytes),
                         "bad_bytes", json_u64(v->bad_bytes), "missing_bytes",
                         json_u64(v->missing_bytes)));
}

void handle_blob_verify(struct call *c)
{
    struct blob_verify_job *verify =
        call_job(c, sizeof *verify, verify_run, NULL);

    if (verify == NULL || !read_hash(c, c->args[0], &verify->hash))
        return;
    verify->job.timeout_ms = 0;
    call_run(c, SUBJECT_BLOB, verify_answered);
}

static void ticket_answered(struct call *c)
{
    const struct blob_ticket_job *t = c->job;
    struct ticket ticket = t->ticket;
    char text[TICKET_TEXT_SIZE];

    /* The size is optional, and not worth reading a million rows for. */
    if (t->is_named && ticket.is_hashseq)
        (void)collection_cache_allocated(c->daemon->collections, &ticket.hash,
                                         &ticket.bytes);
    ticket_format(&ticket, text);
    call_name_object(c, ticket.name);
    reply_json(c, 200,
               json_with_share(json_pack("{s:s}", "ticket", text), &t->share));
}

/* The route is a GET, so its check has required neither the write scope nor, with a cookie,
 * the header that proves that the dashboard sent the request. */
static bool may_share_blob(const struct call *c)
{
    if (c->is_head || (c->caller.kind == CALLER_SESSION &&
                       call_header(c, PAGE_HEADER) == NULL))
        return false;
    return caller_decide(&c->caller, ACL_SHARE, ACL_BLOB).verdict ==
           ACL_ALLOWED;
}

static bool are_file_names(const struct buf *names)
{
    const char *text = (const char *)names->ptr;

    if (names->len > 0 && text[names->len - 1] != '\0')
        return false;
    for (size_t at = 0; at < names->len; at += strlen(text + at) + 1)
        if (file_name_fault(slice_of_string(text + at)) != NULL)
            return false;
    return true;
}

static bool read_share_names(struct call *c, struct buf *out)
{
    const char *one = uri_param(&c->uri, "file");
    const char *many = uri_param(&c->uri, "files_b64");

    buf_init(out, 2 * URI_MAX);
    if (buf_reserve(out, URI_MAX) != ERR_OK)
        reply_err(c, ERR_NOMEM, SUBJECT_BLOB, NULL);
    else if (many != NULL &&
             (base64_parse(many, strlen(many), out->ptr, &out->len) != ERR_OK ||
              !are_file_names(out)))
        reply_invalid(c, "?files_b64",
                      "the value must be base64 of file names, each followed "
                      "by a NUL");
    else if (one != NULL && (file_name_fault(slice_of_string(one)) != NULL ||
                             buf_add(out, one, strlen(one) + 1) != ERR_OK))
        reply_invalid(c, "?file", "the value must be the name of a file");
    return c->response == NULL;
}

void handle_blob_ticket(struct call *c)
{
    struct blob_ticket_job *t =
        call_job(c, sizeof *t, ticket_run, ticket_release);
    const char *format = uri_param(&c->uri, "format");

    if (t == NULL || !read_hash(c, c->args[0], &t->ticket.hash) ||
        !read_flag(c, "sequence", &t->ticket.is_hashseq) ||
        !read_flag(c, "named", &t->is_named) ||
        !read_flag(c, "open", &t->opens) || !read_share_names(c, &t->names))
        return;
    t->opens =
        (t->opens || uri_param(&c->uri, "open") == NULL) && may_share_blob(c);
    c->is_change = t->opens;
    t->expires_ms = ACCESS_TICKET_MS;
    if (!read_seconds(c, "expires", 1, ACCESS_TICKET_MAX_S, &t->expires_ms))
        return;
    t->ticket.kind = TICKET_BLOB;
    if (format != NULL && strcmp(format, "endpoint") == 0)
        t->ticket.kind = TICKET_ENDPOINT;
    else if (format != NULL && strcmp(format, "blob") != 0)
        reply_invalid(c, "?format", "the value must be blob or endpoint");
    if (c->response == NULL)
        call_run(c, SUBJECT_BLOB, ticket_answered);
}

/* GET of collections.
 *
 * The list reads one page of rows, and then the size of each collection:
 *
 *   store_list()  lists the sequences by hash
 *   next_size()   reads each sequence whose size is not cached, and looks up its files
 *   reply_list()
 *
 * For a single collection, collection_open.c opens it. The response is then a page of its
 * files, one file (blob_get.c), an archive of all files (archive.c), or the index of a folder
 * (folders/html_index.c). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/minmax.h"
#include "base/text.h"
#include "crypto/tree.h"
#include "server/api/blobs/archive.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/blobs/hits.h"
#include "server/api/folders/html_index.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "store/read/blob_read.h"
#include "store/store.h"

/* Computing the size of 100,000 files takes about 200 ms. Sizes that are still unknown
 * after this limit are left for the next request. */
#define SIZES_NS (300 * CLOCK_NS_PER_MS)

struct collection_row {
    struct store_item item; /* a copy */
    bool is_sized;
    uint64_t bytes;
};

/* The state of the call. */
struct collection_list {
    struct collection_row *rows;
    size_t len;
    bool more;
    size_t at; /* the row whose size is being computed */
};

struct collection_list_job {
    struct http_job job;
    struct store_query query;
    /* ---- */
    struct collection_list *list;
};

struct sequence_job {
    struct http_job job;
    struct hash hash;
    /* ---- */
    struct blob *blob; /* own reference */
};

static void collection_list_free(void *state)
{
    struct collection_list *list = state;

    for (size_t i = 0; list != NULL && i < list->len; i++)
        blob_item_clear(&list->rows[i].item);
    if (list != NULL)
        free(list->rows);
    free(list);
}

/* ---- the list: on the loop -------------------------------------------------*/

static enum err copy_rows(struct collection_list *list,
                          const struct store_item *items, size_t len)
{
    enum err e = ERR_OK;

    list->rows = calloc(len + 1, sizeof *list->rows);
    if (list->rows == NULL)
        return ERR_NOMEM;
    for (; list->len < len && e == ERR_OK; list->len++)
        e = blob_item_copy(&list->rows[list->len].item, &items[list->len]);
    return e;
}

static void rows_found(enum err e, const struct store_item *items, size_t len,
                       bool more, void *arg)
{
    struct collection_list_job *job = arg;

    if (e == ERR_OK && job_is_open(&job->job)) {
        job->list = calloc(1, sizeof *job->list);
        e = job->list != NULL ? copy_rows(job->list, items, len) : ERR_NOMEM;
        if (e == ERR_OK)
            job->list->more = more;
    }
    job_finish(&job->job, e);
}

static void collection_list_run(void *arg)
{
    struct collection_list_job *job = arg;

    store_list(job->job.node->store, &job->query, rows_found, job);
}

static void collection_list_release(void *arg)
{
    collection_list_free(((struct collection_list_job *)arg)->list);
}

static void sequence_found(enum err e, struct blob *b, void *arg)
{
    struct sequence_job *job = arg;

    if (job_is_open(&job->job))
        job->blob = b;
    else
        blob_unref(b);
    job_finish(&job->job, e);
}

static void sequence_run(void *arg)
{
    struct sequence_job *job = arg;

    store_get(job->job.node->store, &job->hash, sequence_found, job);
}

static void sequence_release(void *arg)
{
    blob_unref(((struct sequence_job *)arg)->blob);
}

/* ---- the list: http --------------------------------------------------------*/

/* The first hash of a sequence is that of the metadata. */
static uint64_t count_files(const struct store_item *item)
{
    return item->size >= HASH_SIZE ? item->size / HASH_SIZE - 1 : 0;
}

static json_t *json_collection(const struct collection_row *row)
{
    const struct store_item *item = &row->item;

    return json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o}", "hash", json_hash(&item->hash),
        "names", json_list(item->names, item->names_len, json_file_name),
        "tags", json_list(item->tags, item->tags_len, json_tag_name), "files",
        json_u64(count_files(item)), "bytes",
        row->is_sized ? json_u64(row->bytes) : json_null(), "added",
        json_time(item->added_ms));
}

static void reply_list(struct call *c)
{
    const struct collection_list *list = c->state;
    char next[HASH_TEXT_SIZE];

    if (list->more)
        hash_format(&list->rows[list->len - 1].item.hash, next);
    reply_page(c, json_list(list->rows, list->len, json_collection),
               list->more ? next : NULL);
}

static void next_size(struct call *c);

static void files_counted(struct call *c)
{
    struct collection_list *list = c->state;
    struct collection_row *row = &list->rows[list->at++];

    row->is_sized = collection_held_bytes(c->job, &row->bytes);
    if (row->is_sized)
        collection_cache_set_bytes(c->daemon->collections, &row->item.hash,
                                   c->job);
    next_size(c);
}

/* A sequence that cannot be read is listed without a size. */
static void sequence_read(struct call *c)
{
    const struct sequence_job *job = c->job;
    struct collection_list *list = c->state;
    struct blob *b = job->blob;
    uint64_t groups = b != NULL ? tree_groups(blob_size(b, NULL)) : 0;

    if (job->job.err != ERR_OK || !blob_is_complete(b) ||
        blob_recheck(b, 0, groups) != ERR_OK) {
        list->at++;
        next_size(c);
    } else if (collection_held_job(c, (const struct hash *)blob_data(b) + 1,
                                   count_files(&list->rows[list->at].item)) !=
               NULL) {
        call_run(c, SUBJECT_NODE, files_counted);
    }
}

static void next_size(struct call *c)
{
    struct collection_list *list = c->state;
    struct collection_cache *cache = c->daemon->collections;
    struct sequence_job *job;

    for (; list->at < list->len; list->at++) {
        struct collection_row *row = &list->rows[list->at];

        row->is_sized =
            collection_cache_bytes(cache, &row->item.hash, &row->bytes);
        row->is_sized = row->is_sized || count_files(&row->item) == 0;
        if (!row->is_sized && clock_mono_ns() - c->started_ns < SIZES_NS)
            break;
    }
    if (list->at == list->len) {
        reply_list(c);
        return;
    }
    job = call_job(c, sizeof *job, sequence_run, sequence_release);
    if (job == NULL)
        return;
    job->hash = list->rows[list->at].item.hash;
    call_run_any(c, sequence_read);
}

static void list_answered(struct call *c)
{
    struct collection_list_job *job = c->job;

    c->state = job->list;
    c->state_free = collection_list_free;
    job->list = NULL;
    next_size(c);
}

void handle_collection_list(struct call *c)
{
    struct collection_list_job *job =
        call_job(c, sizeof *job, collection_list_run, collection_list_release);

    if (job == NULL || !read_limit(c, &job->query.limit) ||
        !read_hash_cursor(c, &job->query.has_after, &job->query.after))
        return;
    job->query.collections = true;
    call_run(c, SUBJECT_NODE, list_answered);
}

/* ---- one collection --------------------------------------------------------*/

json_t *json_put_bytes(json_t *object, const char *name, const char *name_b64,
                       const struct slice *bytes)
{
    char *text;

    if (utf8_is_text(bytes->ptr, bytes->len))
        return json_put(object, name,
                        json_stringn((const char *)bytes->ptr, bytes->len));
    text = malloc(BASE64_SIZE(bytes->len));
    if (text != NULL)
        base64_format(bytes->ptr, bytes->len, text);
    object =
        json_put(object, name_b64, text != NULL ? json_string(text) : NULL);
    free(text);
    return object;
}

static json_t *put_file(json_t *object, const struct hash *hash,
                        const struct store_presence *held)
{
    bool is_known = held->is_complete || held->size > 0;

    object = json_put(object, "hash", json_hash(hash));
    object =
        json_put(object, "size", is_known ? json_u64(held->size) : json_null());
    object = json_put(object, "space_needed",
                      is_known ? json_u64(held->allocated) : json_null());
    return json_put(object, "held", json_boolean(held->is_complete));
}

static json_t *json_entry(const struct manifest_entry *e)
{
    static const char *const kinds[] = {"file", "folder", "link"};
    json_t *object = json_pack("{s:s}", "kind", kinds[e->kind]);
    char mode[8], mtime[MANIFEST_TIME_SIZE];

    object = json_put_bytes(object, "path", "path_b64", &e->path);
    if (e->kind == MANIFEST_LINK) {
        object = json_put_bytes(object, "target", "target_b64", &e->target);
    } else {
        snprintf(mode, sizeof mode, "%04o", e->mode);
        object = json_put(object, "mode", json_string(mode));
    }
    if (e->mtime.is_known) {
        manifest_time_format(&e->mtime, mtime);
        object = json_put(object, "mtime", json_string(mtime));
    }
    if (e->fault != NULL)
        object = json_put(object, "fault", json_string(e->fault));
    return object;
}

/* The entries [begin, end) as JSON. `held` has the local state of the files among them. */
static json_t *json_entries(const struct collection_view *v, size_t begin,
                            size_t end, const struct store_presence *held)
{
    json_t *items = json_array();

    for (size_t i = begin; i < end; i++) {
        json_t *item = json_entry(&v->list.entries[i]);

        if (i < v->list.files)
            item = put_file(item, &v->children[i], &held[i - begin]);
        items = json_push(items, item);
    }
    return items;
}

bool read_entry_page(struct call *c, size_t len, struct entry_page *out)
{
    const char *cursor = uri_param(&c->uri, "cursor");
    size_t limit;

    if (!read_limit(c, &limit))
        return false;
    out->begin = 0;
    if (cursor != NULL) {
        out->begin = strtoul(cursor, NULL, 10);
        if (strlen(cursor) > 9 || *cursor == '\0' ||
            strspn(cursor, "0123456789") != strlen(cursor) ||
            out->begin > len) {
            reply_bad_cursor(c);
            return false;
        }
    }
    out->end = len - out->begin > limit ? out->begin + limit : len;
    return true;
}

static void entries_answered(struct call *c)
{
    const struct collection_held_job *held = c->job;
    const struct open_collection *open = c->state;
    const struct collection_view *v = open->view;
    struct entry_page page;
    char next[24];

    if (!read_entry_page(c, v->list.len, &page))
        return;
    snprintf(next, sizeof next, "%zu", page.end);
    reply_page_object(
        c,
        json_pack(
            "{s:o, s:o, s:o, s:o, s:o}", "hash", json_hash(&v->hash), "names",
            json_list(open->item.names, open->item.names_len, json_file_name),
            "files", json_u64(v->list.files), "bytes",
            open->is_sized ? json_u64(open->bytes) : json_null(), "items",
            json_entries(v, page.begin, page.end, held->at)),
        page.end < v->list.len ? next : NULL);
}

static void list_entries(struct call *c)
{
    const struct open_collection *open = c->state;
    size_t files = open->view->list.files, end;
    struct entry_page page;

    if (!read_entry_page(c, open->view->list.len, &page))
        return;
    end = page.end < files ? page.end : files;
    if (page.begin > end)
        page.begin = end;
    if (collection_held_job(c, open->view->children + page.begin,
                            end - page.begin) != NULL)
        call_run(c, SUBJECT_NODE, entries_answered);
}

/* ---- one collection as a file ----------------------------------------------*/

/* False: replied. */
static bool read_archive_options(struct call *c, struct archive_options *out)
{
    const char *format = uri_param(&c->uri, "format");
    const char *unsafe = uri_param(&c->uri, "unsafe");

    format = format != NULL ? format : "tar";
    out->format = strcmp(format, "zip") == 0 ? ARCHIVE_ZIP : ARCHIVE_TAR;
    out->keeps_links = unsafe != NULL && strcmp(unsafe, "keep") == 0;
    if (out->format == ARCHIVE_TAR && strcmp(format, "tar") != 0)
        return refuse_param(c, "format", "the format must be tar or zip");
    if (unsafe != NULL && strcmp(unsafe, "skip") != 0 &&
        !(out->keeps_links && out->format == ARCHIVE_TAR))
        return refuse_param(c, "unsafe",
                            "the value must be skip or, for tar, keep");
    return true;
}

/* Would the archive have every entry, or may it omit some? False: replied. */
static bool check_omissions(struct call *c, const struct collection *list,
                            const struct archive_options *o)
{
    const struct manifest_entry *first = NULL;
    char more[48] = "";
    size_t count = 0;

    if (uri_param(&c->uri, "unsafe") != NULL && !o->keeps_links)
        return true;
    for (size_t i = 0; i < list->len; i++)
        if (archive_entry_fault(o, &list->entries[i]) != NULL && count++ == 0)
            first = &list->entries[i];
    if (first == NULL)
        return true;
    if (count > 1)
        snprintf(more, sizeof more, " and %zu more", count - 1);
    reply_problem(
        c, PROBLEM_UNSAFE_ENTRIES, "The archive would lack %s (%s)%s.",
        manifest_show(first->path).text, archive_entry_fault(o, first), more);
    return false;
}

/* The name of the one file or folder that holds all entries. The result is empty
 * if there is no such name. */
static struct slice find_top_name(const struct collection *list)
{
    struct slice top = {0};

    for (size_t i = 0; i < list->len; i++) {
        struct slice first;

        if (list->entries[i].fault != NULL)
            continue;
        first = manifest_top(&list->entries[i].path);
        if (top.len > 0 && manifest_compare(&top, &first) != 0)
            return (struct slice){0};
        top = first;
    }
    return top;
}

bool collection_check_archive(struct call *c)
{
    const struct open_collection *open = c->state;
    struct archive_options o;

    return read_archive_options(c, &o) &&
           check_omissions(c, &open->view->list, &o);
}

void collection_reply_archive(struct call *c, struct slice base,
                              uint64_t wall_ms, const char *name)
{
    const struct open_collection *open = c->state;
    char own_name[STORE_NAME_MAX + 8];
    struct archive_options o;

    if (!read_archive_options(c, &o))
        return;
    snprintf(own_name, sizeof own_name, "%.*s.%s",
             (int)min_u64(base.len, STORE_NAME_MAX), (const char *)base.ptr,
             o.format == ARCHIVE_TAR ? "tar" : "zip");
    reply_unsized(c, 200,
                  archive_response(c->api, c->conn, open->view, &o, wall_ms));
    reply_header(c, "Content-Type",
                 o.format == ARCHIVE_TAR ? "application/x-tar"
                                         : "application/zip");
    reply_attachment(c, name != NULL ? name : own_name);
}

static void reply_archive(struct call *c)
{
    const struct collection_held_job *held = c->job;
    const struct open_collection *open = c->state;
    const struct store_item *item = &open->item;
    struct slice base =
        item->names_len > 0 ? item->names[0] : find_top_name(&open->view->list);
    char hash[HASH_SHORT_SIZE];
    size_t missing = 0;

    if (!collection_check_archive(c))
        return;
    while (missing < held->len && held->at[missing].is_complete)
        missing++;
    hits_count(c, &open->view->hash, missing == held->len);
    if (missing < held->len) {
        reply_problem(
            c, PROBLEM_BLOB_PARTIAL, "%s is missing or damaged on this node",
            manifest_show(open->view->list.entries[missing].path).text);
        return;
    }
    hash_format_short(&open->view->hash, hash);
    collection_reply_archive(c, base.len > 0 ? base : slice_of_string(hash),
                             item->added_ms, NULL);
}

/* `is_sized` is cached, so an archive looks up the files again: one may have been found damaged. */
void collection_reply(struct call *c)
{
    const struct collection_view *v =
        ((const struct open_collection *)c->state)->view;

    if (uri_param(&c->uri, "format") == NULL)
        list_entries(c);
    else if (collection_held_job(c, v->children, v->list.files) != NULL)
        call_run(c, SUBJECT_NODE, reply_archive);
}

void handle_collection_get(struct call *c)
{
    collection_open(c, collection_reply);
}

/* ---- one file of it --------------------------------------------------------*/

/* If several files have this path, the first one wins, as it does everywhere else. Returns the
 * number of files if there is none. */
static size_t find_file(const struct collection_view *v,
                        const struct collection_order *order,
                        const struct slice *path)
{
    size_t i = collection_order_find(order, path);

    if (i < order->len && order->at[i]->kind == MANIFEST_FILE &&
        manifest_compare(&order->at[i]->path, path) == 0)
        return (size_t)(order->at[i] - v->list.entries);
    /* The order omits the entries that have a fault. */
    for (i = 0; order->len < v->list.len && i < v->list.files; i++)
        if (manifest_compare(&v->list.entries[i].path, path) == 0)
            return i;
    return v->list.files;
}

/* rclone compares sizes and times. A file without a time of its own has that of its collection,
 * so that a new version of the same size is copied. A name can move back to an older collection,
 * so a client that would discard content with an older date gets none. */
static void add_last_modified(struct call *c)
{
    char date[40];
    struct tm tm;

    if (c->status / 100 != 2 || call_header(c, "If-Modified-Since") != NULL ||
        gmtime_r(c->state, &tm) == NULL)
        return;
    strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", &tm);
    reply_header(c, "Last-Modified", date);
}

static void reply_file(struct call *c, size_t i, const char *name)
{
    const struct open_collection *open = c->state;
    const struct manifest_time *mtime = &open->view->list.entries[i].mtime;
    struct hash hash = open->view->children[i];
    time_t *modified = malloc(sizeof *modified);

    if (modified == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    *modified = mtime->is_known ? (time_t)mtime->s
                                : (time_t)(open->item.added_ms / 1000);
    c->is_counted = hits_take_redirect(c->daemon->hits, &open->view->hash);
    collection_close(c);
    c->state = modified;
    c->state_free = free;
    c->on_reply = add_last_modified;
    c->args[0] = c->args[1]; /* errors name the file */
    blob_get(c, &hash, name);
}

static void get_file(struct call *c)
{
    struct collection_view *v = ((struct open_collection *)c->state)->view;
    const struct collection_order *order = collection_view_order(v);
    uint8_t bytes[URI_MAX + 1];
    struct slice path = {bytes, 0};
    const uint8_t *slash;
    size_t i, end;

    if (order == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    if (uri_bytes(c->args[1], bytes, &path.len) != ERR_OK) {
        reply_problem(c, PROBLEM_BAD_REQUEST,
                      "a percent sign must be followed by two hex digits");
        return;
    }
    bytes[path.len] = '\0';
    slash = memrchr(bytes, '/', path.len);
    i = find_file(v, order, &path);
    if (i < v->list.files)
        reply_file(c, i, (const char *)(slash != NULL ? slash + 1 : bytes));
    else if (path.len == 0)
        html_index_reply(c, path);
    else if (path.len > 1 && bytes[path.len - 1] == '/')
        html_index_reply(c, (struct slice){bytes, path.len - 1});
    else
        reply_problem(c, PROBLEM_FILE_NOT_FOUND, "%.400s%s", c->args[1],
                      collection_order_folder(order, &path, &i, &end)
                          ? " is a folder; add a slash to list it"
                          : "");
}

void handle_collection_file(struct call *c)
{
    collection_open(c, get_file);
}

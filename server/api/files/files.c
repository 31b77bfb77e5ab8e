/* GET /files?here=true and GET /blobs/{hash}/file. One job runs these steps:
 *
 *   summarize the collections -> search, unless the hashes are given -> describe each hash
 *   -> ask the peers, with holders=true */
#include "server/api/files/files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "peers/core.h"
#include "peers/peers.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/missing.h"
#include "server/api/files/summarize.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/named/hold_kinds.h"

#define HASHES_MAX 100 /* of `hashes`, and of a page with holders */
#define HOLDERS_MS 2000

struct files_job {
    struct http_job job;
    struct hash hashes[HASHES_MAX];
    size_t hashes_len; /* 0: search */
    struct store_search search;
    char text[STORE_NAME_MAX + 1];
    char cursor[STORE_CURSOR_SIZE];
    bool wants_holders;
    /* ---- */
    struct store_file *files;
    size_t len;
    uint64_t *shared_until_ms; /* for each file; 0: it has no share */
    json_t *holders;           /* an array for each file, or NULL */
    json_t *missing;
    struct store_totals totals;
    char next[STORE_CURSOR_SIZE]; /* "": this is the last page */
};

void files_free(struct store_file *files, size_t len)
{
    for (size_t i = 0; files != NULL && i < len; i++)
        free(files[i].tags);
    free(files);
}

/* ---- on the loop: holders --------------------------------------------------*/

static void add_holder(struct files_job *f, size_t file,
                       const struct node_id *id, const char *name)
{
    json_array_append_new(
        json_array_get(f->holders, file),
        json_pack("{s:o, s:s}", "id", json_node_id(id), "name", name));
}

/* The question lists the hashes of the page, and then the last file of each collection. */
static bool has_last_file(const struct files_job *f, size_t file)
{
    const struct store_summary *s = &f->files[file].summary;

    return !hash_equal(&s->last, &s->hash) &&
           !hash_equal(&s->last, &HASH_EMPTY);
}

static int by_peer(const void *a, const void *b)
{
    const struct holder *x = a, *y = b;
    int order = memcmp(&x->peer, &y->peer, sizeof x->peer);

    return order != 0 ? order : (x->which > y->which) - (x->which < y->which);
}

/* A node has the list of a folder from the start of a download, so it counts as a holder only if it
 * also has the last file. */
static void on_holders(const struct holder *at, size_t len, void *arg)
{
    struct files_job *f = arg;
    struct holder *whole = calloc(len + 1, sizeof *whole);
    size_t count = 0, last[HASHES_MAX], next = f->len;

    if (whole == NULL || !job_is_open(&f->job)) {
        free(whole);
        job_finish(&f->job, ERR_NOMEM);
        return;
    }
    for (size_t i = 0; i < f->len; i++)
        last[i] = has_last_file(f, i) ? next++ : i;
    for (size_t i = 0; i < len; i++)
        if (at[i].state == NODE_HAVE_WHOLE)
            whole[count++] = at[i];
    qsort(whole, count, sizeof *whole, by_peer);
    for (size_t i = 0; i < count; i++) {
        struct holder key = whole[i];

        if (key.which >= f->len)
            continue;
        key.which = last[key.which];
        if (bsearch(&key, whole, count, sizeof key, by_peer) != NULL)
            add_holder(f, whole[i].which, &key.peer,
                       hosts_name(f->job.daemon->hosts, &key.peer));
    }
    free(whole);
    job_finish(&f->job, ERR_OK);
}

static void on_missing(const struct lookup_missing *at, size_t len, void *arg)
{
    struct files_job *f = arg;

    if (job_is_open(&f->job))
        f->missing = json_missing(f->job.daemon->hosts, at, len);
}

static void ask_holders(struct files_job *f)
{
    struct node *n = f->job.node;
    struct hash hashes[2 * HASHES_MAX];
    struct peers_question question = {.hashes = hashes,
                                      .len = f->len,
                                      .timeout_ms = HOLDERS_MS,
                                      .search.missing = on_missing,
                                      .done = on_holders,
                                      .arg = f};

    f->holders = json_array();
    for (size_t i = 0; i < f->len; i++) {
        json_array_append_new(f->holders, json_array());
        if (f->files[i].summary.is_complete)
            add_holder(f, i, &n->key.id, n->name);
        hashes[i] = f->files[i].summary.hash;
        if (has_last_file(f, i))
            hashes[question.len++] = f->files[i].summary.last;
    }
    if (n->quic == NULL || f->len == 0)
        job_finish(&f->job, ERR_OK);
    else
        peers_ask_holders(n->peers, &question);
}

/* ---- on the loop: the files ------------------------------------------------*/

static uint64_t find_share(const struct node_access *a, const struct hash *h,
                           uint64_t now_ms)
{
    for (size_t i = 0; i < a->tickets_len; i++)
        if (hash_equal(&a->tickets[i].id, h) && !a->tickets[i].is_doc &&
            a->tickets[i].expires_ms > now_ms)
            return a->tickets[i].expires_ms;
    return 0;
}

static void on_described(enum err e, void *arg)
{
    struct files_job *f = arg;
    uint64_t now_ms = clock_wall_ms();
    size_t len = 0;

    if (job_finish_early(&f->job, e))
        return;
    for (size_t i = 0; i < f->len; i++) {
        /* A file may have become a part of its folder since the search. */
        if (f->files[i].is_found &&
            (f->files[i].is_listed || f->hashes_len > 0))
            f->files[len++] = f->files[i];
        else
            free(f->files[i].tags);
    }
    f->len = len;
    for (size_t i = 0; i < len; i++)
        f->shared_until_ms[i] =
            find_share(&f->job.node->access, &f->files[i].summary.hash, now_ms);
    if (f->wants_holders)
        ask_holders(f);
    else
        job_finish(&f->job, ERR_OK);
}

/* Returns false after finishing the job. */
static bool make_files(struct files_job *f, size_t len)
{
    if (job_is_open(&f->job)) {
        f->files = calloc(len + 1, sizeof *f->files);
        f->shared_until_ms = calloc(len + 1, sizeof *f->shared_until_ms);
    }
    if (f->files == NULL || f->shared_until_ms == NULL) {
        job_finish(&f->job, ERR_NOMEM);
        return false;
    }
    f->len = len;
    return true;
}

static void on_found(enum err e, const struct store_item *items, size_t len,
                     const char *cursor, void *arg)
{
    struct files_job *f = arg;

    if (e != ERR_OK) {
        job_finish(&f->job, e);
        return;
    }
    if (!make_files(f, len))
        return;
    for (size_t i = 0; i < len; i++)
        f->files[i].summary.hash = items[i].hash;
    snprintf(f->next, sizeof f->next, "%s", cursor != NULL ? cursor : "");
    store_describe_files(f->job.node->store, f->files, len, on_described, f);
}

static void on_summarized(void *arg)
{
    struct files_job *f = arg;

    if (f->hashes_len == 0 && job_is_open(&f->job)) {
        store_find(f->job.node->store, &f->search, on_found, f);
        return;
    }
    if (!make_files(f, f->hashes_len))
        return;
    for (size_t i = 0; i < f->len; i++)
        f->files[i].summary.hash = f->hashes[i];
    store_describe_files(f->job.node->store, f->files, f->len, on_described, f);
}

/* Later pages use the summaries of the first, so that the order stays the same. */
static void files_run(void *arg)
{
    struct files_job *f = arg;
    struct summarize_scope scope = {.with_incomplete = true,
                                    .hashes =
                                        f->hashes_len > 0 ? f->hashes : NULL,
                                    .len = f->hashes_len};

    f->search.is_cancelled = job_watch_reader(&f->job);
    if (f->search.cursor != NULL)
        on_summarized(f);
    else
        summarize_collections(&f->job, &scope, on_summarized);
}

static void files_release(void *arg)
{
    struct files_job *f = arg;

    files_free(f->files, f->len);
    free(f->shared_until_ms);
    json_decref(f->holders);
    json_decref(f->missing);
}

/* ---- a file as JSON --------------------------------------------------------*/

static json_t *json_name(const char *name)
{
    struct slice bytes = slice_of_string(name);

    return bytes.len > 0 ? json_file_name(&bytes) : json_null();
}

static json_t *json_tags(const struct store_file *file)
{
    json_t *tags = json_array();

    for (const char *at = file->tags; at != NULL && *at != '\0';) {
        size_t len = strcspn(at, "\n");

        tags = json_push(tags, json_stringn(at, len));
        at += len + (at[len] != '\0');
    }
    return tags;
}

static bool find_subject(const json_t *tags, enum hold_kind kind,
                         struct hold_subject *s)
{
    for (size_t i = 0; i < json_array_size(tags); i++)
        if (hold_parse_tag(json_string_value(json_array_get(tags, i)), s) ==
            kind)
            return true;
    return false;
}

/* "debian:12" if one of the tags belongs to a replica. */
static json_t *json_image(const json_t *tags)
{
    struct hold_subject s;

    return find_subject(tags, HOLD_IMAGE, &s)
               ? json_sprintf("%s:%s", s.name, s.version)
               : json_null();
}

json_t *json_name_of_file(const struct store_file *file)
{
    struct hold_subject s;
    json_t *tags, *name;

    if (file->tags == NULL)
        return json_name(file->summary.name);
    tags = json_tags(file);
    if (find_subject(tags, HOLD_CONFIGURATION, &s))
        name = json_sprintf("config:%s", s.name);
    else
        name = file->summary.name[0] != '\0' ? json_name(file->summary.name)
                                             : json_image(tags);
    for (size_t i = 0; json_is_null(name) && i < json_array_size(tags); i++)
        if (!hold_kinds[hold_parse_tag(
                            json_string_value(json_array_get(tags, i)), NULL)]
                 .is_reserved)
            name = json_incref(json_array_get(tags, i));
    json_decref(tags);
    return name;
}

json_t *json_parent_of_file(const struct store_file *file)
{
    if (!file->has_parent)
        return json_null();
    return json_pack("{s:o, s:o}", "hash", json_hash(&file->parent), "name",
                     json_name(file->parent_name));
}

static json_t *json_file(const struct files_job *f, size_t i)
{
    const struct store_file *file = &f->files[i];
    const struct store_summary *s = &file->summary;
    json_t *tags = json_tags(file), *image = json_image(tags);
    json_t *v = json_pack(
        "{s:o, s:o, s:s, s:s, s:o, s:o, s:o, s:o, s:s, s:b, s:b, s:o, s:o, "
        "s:o, s:o, s:o, s:o}",
        "hash", json_hash(&s->hash), "name", json_name_of_file(file), "kind",
        s->is_single ? "file" : "folder", "format",
        file->is_sequence ? "hash_seq" : "raw", "size",
        s->is_sized ? json_u64(s->bytes) : json_null(), "files",
        file->is_counted ? json_u64(s->files) : json_null(), "held_bytes",
        json_u64(s->held_bytes), "allocated_bytes",
        json_u64(s->allocated_bytes), "state",
        s->is_complete ? "complete" : "partial", "cached", (int)file->is_cached,
        "listed", (int)file->is_listed, "tags", tags, "added",
        json_time(file->added_ms), "content",
        s->is_single ? json_hash(&s->last) : json_null(), "image", image,
        "shared_until", json_time(f->shared_until_ms[i]), "part_of",
        json_parent_of_file(file));

    if (!f->wants_holders)
        return v;
    return json_put(v, "holders", json_incref(json_array_get(f->holders, i)));
}

/* ---- http ------------------------------------------------------------------*/

static void list_answered(struct call *c)
{
    const struct files_job *f = c->job;
    const struct store_totals *t = &f->totals;
    json_t *items, *page;

    if (f->job.err == ERR_INVALID) {
        reply_invalid(c, "?cursor",
                      "the cursor must be the `next` value from a previous "
                      "response to the same search");
        return;
    }
    if (f->job.err != ERR_OK) {
        reply_err(c, f->job.err, SUBJECT_NODE, NULL);
        return;
    }
    items = json_array();
    for (size_t i = 0; i < f->len; i++)
        items = json_push(items, json_file(f, i));
    page = json_pack("{s:o}", "items", items);
    if (f->search.totals != NULL)
        page = json_put(
            page, "total",
            json_pack("{s:o, s:o, s:o, s:o}", "items", json_u64(t->items),
                      "folders", json_u64(t->folders), "files",
                      json_u64(t->files), "bytes", json_u64(t->bytes)));
    reply_page_object(c, json_put_missing(page, f->missing),
                      f->next[0] != '\0' ? f->next : NULL);
}

/* NULL: replied. */
static struct files_job *new_job(struct call *c)
{
    struct files_job *f = call_job(c, sizeof *f, files_run, files_release);

    if (f == NULL || !read_flag(c, "holders", &f->wants_holders))
        return NULL;
    f->job.needs_links = f->wants_holders;
    if (f->wants_holders && f->job.timeout_ms != 0)
        f->job.timeout_ms += HOLDERS_MS;
    return f;
}

static bool read_search(struct call *c, struct files_job *f)
{
    static const char *const sorts[] = {"name", "size", "added", "hash"};
    static const enum store_sort keys[] = {STORE_BY_NAME, STORE_BY_SIZE,
                                           STORE_BY_ADDED, STORE_BY_HASH};
    static const char *const orders[] = {"asc", "desc"};
    struct store_search *q = &f->search;
    int sort, order;

    if (!read_limit(c, &q->limit) || !read_blob_state(c, &q->state) ||
        !read_text_param(c, "q", f->text, sizeof f->text) ||
        !read_text_param(c, "cursor", f->cursor, sizeof f->cursor) ||
        !read_enum(c, "sort", sorts, 4, &sort) ||
        !read_enum(c, "order", orders, 2, &order))
        return false;
    if (f->wants_holders && q->limit > HASHES_MAX)
        return refuse_param(c, "limit",
                            "the value must be at most %d with holders",
                            HASHES_MAX);
    q->is_named = true;
    q->text = f->text;
    q->cursor = f->cursor[0] != '\0' ? f->cursor : NULL;
    q->sort = keys[sort];
    q->is_descending = order == 1;
    /* The totals of a search read every row, which a page in the order of hashes otherwise does not. */
    if (q->sort != STORE_BY_HASH || q->cursor == NULL)
        q->totals = &f->totals;
    return true;
}

void list_stored_files(struct call *c)
{
    struct files_job *f = new_job(c);

    if (f == NULL)
        return;
    if (uri_param(&c->uri, "hashes") != NULL
            ? read_hashes_param(c, f->hashes, HASHES_MAX, &f->hashes_len)
            : read_search(c, f))
        call_run_any(c, list_answered);
}

static void file_answered(struct call *c)
{
    const struct files_job *f = c->job;

    if (f->len == 0)
        reply_err(c, ERR_NOT_FOUND, SUBJECT_BLOB, NULL);
    else
        reply_json(c, 200, json_put_missing(json_file(f, 0), f->missing));
}

void handle_file_get(struct call *c)
{
    struct files_job *f = new_job(c);

    if (f == NULL || !read_hash(c, c->args[0], &f->hashes[0]))
        return;
    f->hashes_len = 1;
    call_run(c, SUBJECT_BLOB, file_answered);
}

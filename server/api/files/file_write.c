/* PUT and DELETE of /files/{name}.
 *
 *     a body   [check] -> store it as a protected cached file ------------> write_entry()
 *     a tar     check  -> store it as a cached collection -> describe ----> write_entry()
 *     hash=     describe -> [check -> query the peers -> fetch -> describe] -> write_entry()
 *     DELETE   -----------------------------------------------------------> write_entry()
 *
 * Only write_entry() changes the list, so every earlier failure leaves the previous version current. The
 * check predicts a refusal before a long transfer; the transaction of the write decides. A wait for the
 * copies follows the write, so its failure leaves the new version current. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "peers/membership/members.h"
#include "peers/peers.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/collection_add.h"
#include "server/api/files/describe.h"
#include "server/api/files/file_fetch.h"
#include "server/api/files/file_item.h"
#include "server/api/folders/tar_upload.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/files/files.h"
#include "server/fleet/files/file_copies.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/membership.h"
#include "store/eviction.h"

/* A body of this size costs less than a second query of the members. */
#define UNCHECKED_BYTES (1u << 20)
#define COPIES_WAIT_MAX_S 3600

enum wanted_kind { WANTS_ANY, WANTS_FILE, WANTS_FOLDER };

struct file_write_job {
    struct upload_job upload; /* without a body, only its `job` is used */
    struct file_put put;      /* its entry begins with the request's values */
    bool only_own;
    uint64_t wait_ms; /* for the copies; 0: the request has none */
    struct copies_wait copies;
    struct long_poll
        poll; /* ends that wait early, as when the client has left */
    bool is_waiting;
    enum wanted_kind kind;
    struct file_entry
        content; /* its hash is that of `hash=`, or of the collection of a tar */
    struct hash given; /* the same, unchanged by file_describe() */
    bool is_uploaded;  /* this request has stored `given` as a protected file */
    bool may_fetch;
    const struct tar_list *tar; /* belongs to the call; NULL: no archive */

    /* For the check. With `size_tells`, the content differs from a file of any other size than
     * put.entry.size. A dry run differs from every version. */
    bool size_tells, is_dry_run;
    bool is_checked_locally;
    job_fn *checked; /* continues after a check without an objection */

    /* For test_current(). */
    const struct condition *condition; /* NULL: none */
    struct node_id ignored_writer;     /* is not a permanent member */
    /* ---- */
    struct file_item item;        /* as written */
    struct file_item previous;    /* after ERR_EXISTS, the foreign file */
    bool has_source, is_sequence; /* as the peers have reported it */
    bool has_waited, is_isolated;
    enum err copies_err;
    size_t copies_confirmed, copies_needed;
};

/* ---- on the loop: the rules ---------------------------------------------------*/

/* A cluster without a member list has no ephemeral members. */
static bool is_permanent_member(const struct node *n, const struct node_id *id)
{
    const struct cluster_member *m = node_find_member(n, id);

    return n->cluster.now != NULL ? m != NULL && !m->is_ephemeral
                                  : node_has_cluster(n);
}

static const char *etag_of(const struct file_entry *current,
                           char out[static ETAG_SIZE])
{
    if (current == NULL)
        return NULL;
    etag_format(&current->hash, out);
    return out;
}

/* Runs on the store thread, which cannot read the member list. on_written() therefore decides whether
 * ERR_EXISTS stands. */
static enum err test_current(const struct file_entry *current, void *arg)
{
    const struct file_write_job *w = arg;
    const struct file_entry *next = &w->put.entry;
    char etag[ETAG_SIZE];

    if (w->condition != NULL &&
        !condition_holds(w->condition, etag_of(current, etag)))
        return ERR_MISMATCH;
    if (!w->only_own || current == NULL ||
        node_id_equal(&current->writer, &next->writer) ||
        node_id_equal(&current->writer, &w->ignored_writer))
        return ERR_OK;
    return next->kind != FILE_DELETED && hash_equal(&current->hash, &next->hash)
               ? ERR_OK
               : ERR_EXISTS;
}

static void finish_explained(struct file_write_job *w, enum err e,
                             const struct errmsg *em)
{
    if (e != ERR_OK && job_is_open(&w->upload.job))
        w->upload.job.em = *em;
    job_finish(&w->upload.job, e);
}

/* ---- on the loop: the write ---------------------------------------------------*/

static void write_entry(struct file_write_job *w);

/* A row has ended the protection of its own content. The collection around a single file has no row, and
 * would keep that file for an hour after its replacement. */
static void end_protection(const struct file_write_job *w, enum err e)
{
    const bool is_wrapper = w->put.entry.kind == FILE_PLAIN &&
                            !hash_equal(&w->given, &w->put.entry.hash);

    if (e == ERR_OK ? is_wrapper : w->is_uploaded)
        store_end_protection(w->upload.job.node->store, &w->given, NULL, NULL);
}

static void on_copies(struct copies_wait *wait, enum err e)
{
    struct file_write_job *w = LIST_ENTRY(wait, struct file_write_job, copies);

    if (job_is_open(&w->upload.job)) {
        w->has_waited = true;
        w->copies_err = e;
        w->copies_confirmed = wait->waiter.confirmed;
        w->copies_needed = wait->waiter.needed;
    }
    if (!w->is_waiting)
        return;
    w->is_waiting = false;
    long_poll_end(&w->poll, ERR_OK);
}

static void detach_from_copies(struct long_poll *p)
{
    struct file_write_job *w = LIST_ENTRY(p, struct file_write_job, poll);

    if (!w->is_waiting)
        return;
    w->is_waiting = false;
    file_copies_end_wait(&w->copies);
}

/* Returns false if the request does not wait. */
static bool wait_for_copies(struct file_write_job *w)
{
    struct http_job *job = &w->upload.job;
    struct file_copies *copies = job->daemon->fleet->file_copies;

    if (copies == NULL || w->put.entry.kind == FILE_DELETED ||
        (w->wait_ms == 0 && !file_copies_must_wait(copies)))
        return false;
    w->poll.wait_ms =
        w->wait_ms != 0 ? w->wait_ms : COPIES_WAIT_MAX_S * UINT64_C(1000);
    w->poll.detach = detach_from_copies;
    w->copies.done = on_copies;
    w->is_waiting = true;
    if (long_poll_start(&w->poll, job))
        file_copies_wait(copies, &w->put.entry, w->poll.wait_ms, &w->copies);
    return true;
}

static void on_written(enum err e, const struct errmsg *em, void *arg)
{
    struct file_write_job *w = arg;
    struct http_job *job = &w->upload.job;
    const struct file_entry *previous = &w->put.previous;
    char etag[ETAG_SIZE];

    if (!job_is_open(job)) {
        job_finish(job, e);
        return;
    }
    if (e == ERR_EXISTS && !is_permanent_member(job->node, &previous->writer)) {
        w->ignored_writer = previous->writer;
        write_entry(w);
        return;
    }
    end_protection(w, e);
    if (e == ERR_MISMATCH)
        (void)job_check(
            job,
            etag_of(previous->kind != FILE_DELETED ? previous : NULL, etag));
    w->is_isolated = file_list_is_isolated(job->daemon->files);
    file_item_set(&w->item, job->daemon, &w->put.entry);
    file_item_set(&w->previous, job->daemon, previous);
    if (e != ERR_OK || !wait_for_copies(w))
        finish_explained(w, e, em);
}

static void write_entry(struct file_write_job *w)
{
    w->condition = job_take_condition(&w->upload.job);
    w->put.test = test_current;
    w->put.test_arg = w;
    file_list_write(w->upload.job.daemon->files, &w->put, on_written, w);
}

static void write_body(struct upload_job *u)
{
    struct file_write_job *w = LIST_ENTRY(u, struct file_write_job, upload);

    w->put.entry.kind = FILE_PLAIN;
    w->put.entry.hash = w->given = u->added.hash;
    w->put.entry.size = u->added.size;
    w->is_uploaded = u->added.created;
    write_entry(w);
}

static void delete_run(void *arg)
{
    write_entry(arg);
}

/* ---- on the loop: the check ---------------------------------------------------*/

static void check_run(void *arg);

static void refuse_conflict(struct file_write_job *w,
                            const struct file_entry *other)
{
    struct errmsg em = {0};

    file_list_explain_conflict(w->put.entry.name, other->name, &em);
    finish_explained(w, ERR_CONFLICT, &em);
}

static void on_names_below(enum err e, const struct file_page *page,
                           const struct errmsg *em, void *arg)
{
    struct file_write_job *w = arg;
    struct file_entry other;
    struct cursor c;

    if (e != ERR_OK || !job_is_open(&w->upload.job)) {
        finish_explained(w, e, em);
        return;
    }
    cursor_init(&c, page->entries.ptr, page->entries.len);
    if (file_entry_read(&c, &other))
        refuse_conflict(w, &other);
    else
        w->checked(w);
}

static void check_names_below(struct file_write_job *w)
{
    const struct file_lookup how = {.is_local = w->is_checked_locally};
    struct file_selector below = {.limit = 1};

    if (w->kind == WANTS_FOLDER &&
        snprintf(below.name, sizeof below.name, "%s/", w->put.entry.name) <
            FILE_NAME_MAX)
        file_list_page(w->upload.job.daemon->files, &below, &how,
                       on_names_below, w);
    else
        w->checked(w);
}

/* The hash of a body is not known yet, and an equal one would be accepted. */
static bool is_surely_foreign(const struct file_write_job *w,
                              const struct file_entry *current)
{
    const struct node *n = w->upload.job.node;

    if (!w->only_own || current == NULL ||
        node_id_equal(&current->writer, &n->key.id) ||
        !is_permanent_member(n, &current->writer))
        return false;
    if (w->may_fetch)
        return !hash_equal(&current->hash, &w->given);
    return w->is_dry_run ||
           (w->kind == WANTS_FOLDER) != (current->kind == FILE_FOLDER) ||
           (w->size_tells && current->size != w->put.entry.size);
}

static void on_current(enum err e, const struct file_found *found,
                       const struct errmsg *em, void *arg)
{
    struct file_write_job *w = arg;
    struct http_job *job = &w->upload.job;
    const struct file_entry *current = e == ERR_OK ? found->entry : NULL;
    char etag[ETAG_SIZE];

    if (e == ERR_UNREACHABLE && !w->is_checked_locally) {
        w->is_checked_locally = true; /* a write needs no response */
        check_run(w);
    } else if ((e != ERR_OK && e != ERR_NOT_FOUND) || !job_is_open(job)) {
        finish_explained(w, e, em);
    } else if (current != NULL &&
               strcmp(current->name, w->put.entry.name) != 0) {
        refuse_conflict(w, current);
    } else if (!job_check(job, etag_of(current, etag))) {
        job_finish(job, ERR_MISMATCH);
    } else if (is_surely_foreign(w, current)) {
        file_item_set(&w->previous, job->daemon, current);
        job_finish(job, ERR_EXISTS);
    } else {
        check_names_below(w);
    }
}

static void check_run(void *arg)
{
    struct file_write_job *w = arg;
    const struct file_lookup how = {.is_local = w->is_checked_locally};

    file_list_find(w->upload.job.daemon->files, w->put.entry.name, &how,
                   on_current, w);
}

static void finish_check(void *arg)
{
    job_finish(arg, ERR_OK);
}

/* ---- on the loop: existing content ----------------------------------------------*/

static void on_matches(const struct peers_match *at, size_t len, void *arg)
{
    struct file_write_job *w = arg;

    for (size_t i = 0; i < len && job_is_open(&w->upload.job); i++) {
        if (!hash_equal(&at[i].hash, &w->given))
            continue;
        w->has_source = true;
        w->is_sequence |= at[i].is_sequence;
    }
    job_finish(&w->upload.job, ERR_NOT_FOUND);
}

/* Only a holder knows whether a hash is that of a collection. */
static void find_source(void *arg)
{
    const struct peers_search search = {.options.reach = LOOKUP_MEMBERS};
    struct file_write_job *w = arg;
    const struct node *n = w->upload.job.node;
    char hash[HASH_TEXT_SIZE];

    hash_format(&w->given, hash);
    if (n->quic != NULL)
        peers_search_name(n->peers, hash, &search, FILES_WAIT_MS, on_matches,
                          w);
    else
        job_finish(&w->upload.job, ERR_NOT_FOUND);
}

/* The values of the request take precedence over those of a collection. */
static void take_content(struct file_entry *to, const struct file_entry *from)
{
    to->kind = from->kind;
    to->hash = from->hash;
    to->size = from->size;
    if (!to->has_mode) {
        to->has_mode = from->has_mode;
        to->mode = from->mode;
    }
    if (!to->mtime.is_known)
        to->mtime = from->mtime;
}

static void on_described(enum err e, void *arg)
{
    struct file_write_job *w = arg;
    struct http_job *job = &w->upload.job;

    if (job_finish_early(job, ERR_OK))
        return;
    if (e == ERR_OK && w->kind == WANTS_FILE && w->content.kind == FILE_FOLDER)
        e = ERR_PARSE;
    if (e == ERR_OK) {
        take_content(&w->put.entry, &w->content);
        write_entry(w);
    } else if (e == ERR_NOT_FOUND && w->may_fetch) {
        w->checked = find_source;
        if (job_may(job, ACL_READ, ACL_BLOB))
            check_run(w);
        else
            job_finish(job, ERR_ACCESS);
    } else {
        end_protection(w, e);
        job_finish(job, e);
    }
}

static void describe_run(void *arg)
{
    struct file_write_job *w = arg;

    w->content.hash = w->given;
    file_describe(w->upload.job.node->store, &w->content,
                  w->kind == WANTS_FOLDER ? DESCRIBE_FOLDER : DESCRIBE_ANY,
                  on_described, w);
}

/* ---- http: parameters -----------------------------------------------------------*/

static bool read_name(struct call *c, char out[static FILE_NAME_SIZE])
{
    char path[URI_MAX + 1];
    size_t len;

    if (!read_file_path(c, path))
        return false;
    len = strlen(path);
    if (strcmp(c->route->method, "PUT") == 0 &&
        (len == 0 || path[len - 1] == '/'))
        return refuse_param(
            c, "name",
            "The URL ends with a slash, so it names no file. Append the file's "
            "name; `curl -T FILE` does so by itself, but `curl -T -` cannot. "
            "For a folder, omit the slash and add format=tar.");
    if (!check_file_name(c, path))
        return false;
    memcpy(out, path, len + 1);
    return true;
}

static bool read_metadata(struct call *c, struct file_entry *out)
{
    const char *mode = uri_param(&c->uri, "mode");
    const char *mtime = uri_param(&c->uri, "mtime");

    out->has_mode = mode != NULL;
    if (mode != NULL && !collection_parse_mode(mode, &out->mode))
        return refuse_param(c, "mode",
                            "the mode must be three octal digits, such as 644");
    if (mtime != NULL)
        out->mtime = manifest_time_parse(mtime);
    if (mtime != NULL && !out->mtime.is_known)
        return refuse_param(c, "mtime",
                            "the time must be in the format of RFC 3339, such "
                            "as 2026-11-20T10:11:12Z");
    if (!read_text_param(c, "file_name", out->file_name, sizeof out->file_name))
        return false;
    if (out->file_name[0] != '\0' &&
        (strchr(out->file_name, '/') != NULL ||
         file_name_fault(slice_of_string(out->file_name)) != NULL))
        return refuse_param(c, "file_name",
                            "the value must be the name of a file, without a "
                            "slash");
    return true;
}

static bool has_param(const struct call *c, const char *name)
{
    return uri_param(&c->uri, name) != NULL;
}

static bool read_kind(struct call *c, enum wanted_kind *out)
{
    static const char *const kinds[] = {"file", "folder"};
    static const char *const formats[] = {"tar"};
    const bool is_tar = has_param(c, "format");
    int kind, format;

    if (!read_enum(c, "kind", kinds, 2, &kind) ||
        !read_enum(c, "format", formats, 1, &format))
        return false;
    if (is_tar && has_param(c, "hash"))
        return refuse_param(c, "format", "format cannot be combined with hash");
    if (has_param(c, "times") && !is_tar)
        return refuse_param(c, "times", "this parameter needs format=tar");
    if (has_param(c, "kind") && !has_param(c, "hash") &&
        !has_param(c, "dry_run"))
        return refuse_param(c, "kind",
                            "this parameter needs hash; to upload a folder, "
                            "send a tar archive with format=tar");
    *out = is_tar || kind == 1    ? WANTS_FOLDER
           : has_param(c, "kind") ? WANTS_FILE
                                  : WANTS_ANY;
    return true;
}

/* Each job of a request reads the parameters again. False: replied. */
static bool read_request(struct call *c, struct file_write_job *w)
{
    const char *hash = uri_param(&c->uri, "hash");

    return read_name(c, w->put.entry.name) && read_metadata(c, &w->put.entry) &&
           read_flag(c, "only_own", &w->only_own) && read_kind(c, &w->kind) &&
           read_seconds(c, "wait", 0, COPIES_WAIT_MAX_S, &w->wait_ms) &&
           (hash == NULL || read_hash(c, hash, &w->given));
}

/* NULL: replied. */
static struct file_write_job *new_job(struct call *c, job_fn *run)
{
    struct file_write_job *w = call_job(c, sizeof *w, run, NULL);

    return w != NULL && read_request(c, w) ? w : NULL;
}

/* ---- http: replies --------------------------------------------------------------*/

static void reply_foreign(struct call *c, const struct file_item *file)
{
    reply_problem_with(c, PROBLEM_FOREIGN_FILE,
                       json_pack("{s:o}", "file", json_file_item(file)),
                       "%s was written by %s.",
                       manifest_show(slice_of_string(file->entry.name)).text,
                       file->writer_name[0] != '\0' ? file->writer_name
                                                    : "another member");
}

static void reply_refusal(struct call *c)
{
    const struct file_write_job *w = c->job;
    const enum err e = w->upload.job.err;

    if (e == ERR_EXISTS)
        reply_foreign(c, &w->previous);
    else if (e == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_BLOB_NOT_FOUND,
                      "Neither this node nor a responding member has the "
                      "complete content.");
    else if (e == ERR_PARSE)
        reply_invalid(c, "?kind", "the content is not a %s",
                      w->kind == WANTS_FILE ? "file" : "folder");
    else
        reply_file_list_err(c);
}

static void reply_too_few_copies(struct call *c)
{
    const struct file_write_job *w = c->job;
    const bool is_refused = w->copies_err == ERR_REFUSED;

    reply_problem_with(
        c, is_refused ? PROBLEM_COPIES_REFUSED : PROBLEM_COPIES_PENDING,
        json_pack("{s:o, s:o}", "file", json_file_item(&w->item), "copies",
                  json_u64(w->copies_confirmed)),
        "%s is stored, but has only %zu of %zu copies on permanent members. %s",
        manifest_show(slice_of_string(w->item.entry.name)).text,
        w->copies_confirmed, w->copies_needed,
        is_refused ? "The other members are offline, lack space, or cannot "
                     "fetch it."
                   : "The copying continues.");
}

static void reply_written(struct call *c)
{
    const struct file_write_job *w = c->job;
    char etag[ETAG_SIZE];
    bool is_new;
    json_t *v;

    if (w->upload.job.err != ERR_OK) {
        reply_refusal(c);
        return;
    }
    if (w->copies_err != ERR_OK) {
        reply_too_few_copies(c);
        return;
    }
    is_new = w->previous.entry.kind == FILE_DELETED;
    v = json_put(json_file_item(&w->item), "previous",
                 is_new ? json_null() : json_file_item(&w->previous));
    if (w->upload.then != NULL)
        v = json_put(v, "created", json_boolean(w->upload.added.created));
    if (w->is_isolated)
        v = json_put(v, "isolated", json_true());
    if (w->has_waited)
        v = json_put(v, "copies", json_u64(w->copies_confirmed));
    if (w->tar != NULL)
        v = tar_put_skipped(v, w->tar);
    reply_json(c, is_new ? 201 : 200, v);
    reply_etag(c, etag_of(&w->item.entry, etag), ETAG_PARTIAL);
}

/* ---- http: existing content -----------------------------------------------------*/

/* A flush of the content can take arbitrarily long. NULL: replied. */
static struct file_write_job *new_describe_job(struct call *c)
{
    struct file_write_job *w = new_job(c, describe_run);

    if (w != NULL)
        long_poll_watch_client(&w->poll, c);
    return w;
}

static void write_fetched(struct call *c)
{
    if (new_describe_job(c) != NULL)
        call_run_any(c, reply_written);
}

static void hash_answered(struct call *c)
{
    const struct file_write_job *w = c->job;

    if (w->upload.job.err == ERR_NOT_FOUND && w->has_source)
        file_fetch(c,
                   &(struct file_fetch){.hashes = &w->given,
                                        .len = 1,
                                        .is_sequence = w->is_sequence ||
                                                       w->kind == WANTS_FOLDER},
                   write_fetched);
    else
        reply_written(c);
}

static void write_hash(struct call *c)
{
    struct file_write_job *w = new_describe_job(c);

    if (w == NULL)
        return;
    w->may_fetch = true;
    call_run_any(c, hash_answered);
}

/* ---- http: a folder as a tar archive ----------------------------------------------*/

static void write_folder(struct call *c, const struct tar_list *list,
                         json_t *collection)
{
    const char *hash = json_string_value(json_object_get(collection, "hash"));
    struct file_write_job *w = new_describe_job(c);

    if (w != NULL && (hash == NULL || hash_parse(hash, &w->given) != ERR_OK)) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    } else if (w != NULL) {
        w->is_uploaded = true;
        w->tar = list;
        call_run_any(c, reply_written);
    }
    json_decref(collection);
}

/* The members of `tar -C DIR .` get a top directory, so that a path in the folder cannot lose its first
 * segment, and so that the collection equals that of `firn add`. */
static void begin_folder(struct call *c, const char *name)
{
    static const struct tar_consumer consumer = {.take = write_folder};
    const struct slice top = slice_of_string(file_last_segment(name));

    tar_upload_begin(c, &consumer, NULL, NULL, NULL);
    if (c->response == NULL)
        tar_upload_name_top(c, manifest_path_fault(&top) == NULL
                                   ? top
                                   : slice_of_string("folder"));
}

/* ---- http: the routes -------------------------------------------------------------*/

static void begin_body(struct call *c)
{
    struct file_write_job *w = upload_begin(c, sizeof *w, reply_written);

    if (w == NULL || !read_request(c, w))
        return;
    long_poll_watch_client(&w->poll, c);
    w->upload.target.keep = STORE_KEEP_CACHE;
    w->upload.then = write_body;
}

static void check_answered(struct call *c)
{
    const struct file_write_job *w = c->job;

    if (w->upload.job.err != ERR_OK)
        reply_refusal(c);
    else if (w->is_dry_run)
        reply_no_content(c);
    else if (w->kind == WANTS_FOLDER)
        begin_folder(c, w->put.entry.name);
    else
        begin_body(c);
}

static void begin_check(struct call *c, bool is_dry_run)
{
    struct file_write_job *w = new_job(c, check_run);

    if (w == NULL)
        return;
    w->checked = finish_check;
    w->is_dry_run = is_dry_run;
    w->size_tells = w->kind != WANTS_FOLDER && !c->is_chunked && !c->is_sparse;
    w->put.entry.size = c->body_len;
    call_run_any(c, check_answered);
}

static void try_write(struct call *c)
{
    begin_check(c, true);
}

static size_t refuse_body(struct call *c, const char *bytes, size_t len)
{
    reply_invalid(c, has_param(c, "hash") ? "?hash" : "?dry_run",
                  "with this parameter, the request must have no body");
    return len;
}

void handle_file_put(struct call *c)
{
    bool is_dry_run = false;

    if (!read_flag(c, "dry_run", &is_dry_run))
        return;
    if (is_dry_run || has_param(c, "hash")) {
        c->take = refuse_body;
        c->end = is_dry_run ? try_write : write_hash;
        if (c->body_len > 0)
            (void)refuse_body(c, NULL, 0);
    } else if (has_param(c, "format") || c->is_chunked || c->is_sparse ||
               c->body_len > UNCHECKED_BYTES) {
        begin_check(c, false);
    } else {
        begin_body(c);
    }
}

static void delete_answered(struct call *c)
{
    const struct file_write_job *w = c->job;

    if (w->upload.job.err == ERR_OK)
        reply_json(c, 200, json_file_item(&w->previous));
    else if (w->upload.job.err == ERR_NOT_FOUND)
        reply_no_file(c, w->put.entry.name, w->previous.entry.version != 0);
    else
        reply_refusal(c);
}

void handle_file_delete(struct call *c)
{
    if (new_job(c, delete_run) != NULL)
        call_run_any(c, delete_answered);
}

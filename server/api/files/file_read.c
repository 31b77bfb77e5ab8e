/* GET and HEAD of /files/{name}. One job serves a plain file:
 *
 *     find the entry -> choose the version of a resumed download -> [find a delta base] -> open or pull
 *
 * folder_read.c continues after the entry of a folder, and returns to the second step for one of its
 * files. */
#include "server/api/files/file_read.h"

#include <stdio.h>
#include <string.h>

#include "server/api/blobs/blob_reader.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/hits.h"
#include "server/api/files/file_fetch.h"
#include "server/api/files/file_item.h"
#include "server/api/images/images.h"
#include "server/api/redirect.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/files/files.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/file_list/seen_folders.h"
#include "store/named/predecessors.h"

#define TARGET_PREFIX "blobs/"

struct file_read_job {
    struct blob_open_job open;
    struct followed_download download;
    struct file_lookup lookup;
    enum file_format format;
    char name[FILE_NAME_SIZE]; /* as much of the path as a name can have */
    bool needs_folder;         /* the path continues, or ends with a slash */
    char file_name[STORE_NAME_MAX + 1]; /* of an attachment */
    struct store_presence earlier;      /* of the client's previous download */
    /* ---- */
    struct file_item item; /* stays a tombstone for a file in a folder */
    bool is_deleted;
    bool is_outdated; /* only for the entry of a folder */
    enum {
        REACHED_ENTRY,
        REACHED_HEADERS, /* the response needs no content */
        REACHED_CONTENT
    } reached;
    char target[DOWNLOAD_TARGET_SIZE]; /* see download_follow() */
};

/* ---- on the loop: the content -------------------------------------------------*/

static bool parse_target(const char *target, struct hash *out)
{
    return strncmp(target, TARGET_PREFIX, strlen(TARGET_PREFIX)) == 0 &&
           hash_parse(target + strlen(TARGET_PREFIX), out) == ERR_OK;
}

static void on_earlier(enum err e, void *arg)
{
    struct file_read_job *r = arg;

    if (job_finish_early(&r->open.job, ERR_OK))
        return;
    r->open.has_base = e == ERR_OK && r->earlier.is_complete &&
                       r->earlier.size > PREDECESSOR_MIN_BYTES;
    blob_open_run(r);
}

/* The list knows no versions on a consumer, nor those of a file in a folder. The client's previous download
 * of the same URL then takes their place. */
static void on_older_version(enum err e, const struct hash *hashes, size_t len,
                             void *arg)
{
    struct file_read_job *r = arg;

    if (job_finish_early(&r->open.job, ERR_OK))
        return;
    if (len > 0) {
        r->open.has_base = true;
        r->open.base = hashes[0];
    }
    if (len == 0 && parse_target(r->download.previous, &r->open.base))
        store_look_up(r->open.job.node->store, &r->open.base, 1, &r->earlier,
                      on_earlier, r);
    else
        blob_open_run(r);
}

/* The reference keeps a local blob open for blob_open_run(). A partial one has met its base already. */
static void on_probed(enum err e, struct blob *b, void *arg)
{
    struct file_read_job *r = arg;
    const struct store_successor version = {.hash = r->open.hash};

    if (!job_is_open(&r->open.job))
        job_finish(&r->open.job, ERR_CLOSED);
    else if (e == ERR_NOT_FOUND)
        store_find_older_blob(r->open.job.node->store, &version,
                              on_older_version, r);
    else
        blob_open_run(r);
    blob_unref(b);
}

static void open_content(struct file_read_job *r)
{
    struct store *store = r->open.job.node->store;
    const struct file_entry *entry = &r->item.entry;
    struct blob *b;

    r->reached = REACHED_CONTENT;
    if (entry->kind == FILE_PLAIN && entry->size <= PREDECESSOR_MIN_BYTES)
        blob_open_run(r);
    else if ((b = store_peek(store, &r->open.hash)) != NULL)
        on_probed(ERR_OK, b, r);
    else
        store_get(store, &r->open.hash, on_probed, r);
}

/* Will the response be 304 or 412, whatever the content is? */
static bool is_settled(const struct condition *k, const struct hash *h)
{
    char etag[ETAG_SIZE];

    etag_format(h, etag);
    return (k->match != NULL && !etag_list_has(k->match, etag, false)) ||
           (k->none_match != NULL && etag_list_has(k->none_match, etag, true));
}

static void choose_version(void *arg)
{
    struct file_read_job *r = arg;
    struct http_job *job = &r->open.job;
    enum err e;

    memcpy(r->target, TARGET_PREFIX, strlen(TARGET_PREFIX));
    hash_format(&r->open.hash, r->target + strlen(TARGET_PREFIX));
    e = download_follow(job->daemon, &r->download, r->target);
    if (e != ERR_OK || download_is_refused(&r->download)) {
        job_finish(job, e);
    } else if (!parse_target(r->target, &r->open.hash)) {
        job_finish(job, ERR_CORRUPT);
    } else if (hash_equal(&r->open.hash, &r->item.entry.hash) &&
               (r->open.is_head ||
                is_settled(&job->condition, &r->open.hash))) {
        r->reached = REACHED_HEADERS;
        job_finish(job, ERR_OK);
    } else {
        open_content(r);
    }
}

/* ---- on the loop: the entry ---------------------------------------------------*/

static void on_folder_seen(enum err e, bool is_outdated, void *arg)
{
    struct file_read_job *r = arg;

    r->is_outdated = is_outdated;
    job_finish(&r->open.job, e);
}

static void on_found(enum err e, const struct file_found *found,
                     const struct errmsg *em, void *arg)
{
    struct file_read_job *r = arg;
    struct http_job *job = &r->open.job;
    const struct file_entry *entry = found->entry;

    if (job_finish_early(job, ERR_OK))
        return;
    r->is_deleted = found->is_deleted;
    if (e == ERR_OK && ((entry->kind == FILE_PLAIN && r->needs_folder) ||
                        image_hides_blob(job, entry->name, &entry->hash))) {
        r->is_deleted = false;
        e = ERR_NOT_FOUND;
    }
    if (e != ERR_OK) {
        job->em = *em;
        job_finish(job, e);
        return;
    }
    file_item_set(&r->item, job->daemon, entry);
    if (entry->kind == FILE_FOLDER && r->format == FORMAT_ENTRY) {
        store_see_folder(job->node->store, entry, on_folder_seen, r);
        return;
    }
    if (entry->kind == FILE_FOLDER || r->format != FORMAT_DEFAULT) {
        job_finish(job, ERR_OK);
        return;
    }
    r->open.hash = entry->hash;
    snprintf(r->file_name, sizeof r->file_name, "%.*s", STORE_NAME_MAX,
             entry->file_name[0] != '\0' ? entry->file_name
                                         : file_last_segment(entry->name));
    choose_version(r);
}

static void find_run(void *arg)
{
    struct file_read_job *r = arg;

    file_list_find(r->open.job.daemon->files, r->name, &r->lookup, on_found, r);
}

/* ---- http: replies --------------------------------------------------------------*/

static void reply_content(struct call *c)
{
    const struct file_read_job *r = c->job;
    const char *download = uri_param(&c->uri, "download");

    if (r->reached == REACHED_HEADERS) {
        blob_reply_unread(c, &r->open.hash, r->item.entry.size);
    } else if (r->open.job.err != ERR_OK && r->open.is_pulled) {
        hits_count(c, &r->open.hash, false);
        reply_not_fetched(c, r->open.job.err, &r->open.job.em);
    } else {
        blob_get_reply(c, false);
    }
    if (c->status < 300 && download != NULL && *download == '\0')
        reply_attachment(c, r->file_name);
}

static void reply_entry(struct call *c, const struct file_read_job *r,
                        const char *path)
{
    json_t *v = json_put_name(json_file_item(&r->item), "path", path);
    char etag[ETAG_SIZE];

    etag_format(&r->item.entry.hash, etag);
    reply_json(c, 200,
               r->is_outdated ? json_put(v, "outdated", json_true()) : v);
    reply_etag(c, etag, ETAG_PARTIAL);
}

/* `path` is that of the URL. */
static void reply_found(struct call *c, const char *path)
{
    const struct file_read_job *r = c->job;
    const struct file_entry *entry = &r->item.entry;

    path += strlen(entry->name);
    path += *path == '/';
    if (r->format == FORMAT_ENTRY)
        reply_entry(c, r, path);
    else if (entry->kind == FILE_FOLDER)
        folder_reply(c, entry, path, r->format);
    else
        reply_invalid(c, "?format", "%s is a file; omit format to read it",
                      manifest_show(slice_of_string(entry->name)).text);
}

/* One slash may follow the name of a folder. Returns whether it did. */
static bool strip_slash(char *path)
{
    size_t len = strlen(path);

    if (len < 2 || path[len - 1] != '/')
        return false;
    path[len - 1] = '\0';
    return true;
}

static void read_answered(struct call *c)
{
    const struct file_read_job *r = c->job;
    const enum err e = r->open.job.err;
    char path[URI_MAX + 1];

    if (r->reached != REACHED_ENTRY) {
        reply_content(c);
    } else if (e == ERR_OK && download_is_refused(&r->download)) {
        reply_name_moved(c, &r->download, r->target, NULL);
    } else if (e == ERR_MISMATCH) {
        reply_problem(c, PROBLEM_WRONG_OWNER, "%s", r->open.job.em.text);
    } else if (e != ERR_OK && e != ERR_NOT_FOUND) {
        reply_file_list_err(c);
    } else if (read_file_path(c, path)) {
        (void)strip_slash(path);
        if (e == ERR_OK)
            reply_found(c, path);
        else if (r->is_deleted || check_file_name(c, path))
            reply_no_file(c, path, r->is_deleted);
    }
}

/* ---- http: the request ----------------------------------------------------------*/

/* NULL: replied. */
static struct file_read_job *new_job(struct call *c, job_fn *run)
{
    struct file_read_job *r = call_job(c, sizeof *r, run, blob_open_release);

    if (r == NULL || !blob_get_prepare_named(c, &r->open))
        return NULL;
    download_identify(c, &r->download);
    if (condition_copy(&r->open.job.condition, &c->condition) == ERR_OK)
        return r;
    reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    return NULL;
}

void file_reply_blob(struct call *c, const struct hash *h, const char *name)
{
    struct file_read_job *r = new_job(c, choose_version);

    if (r == NULL)
        return;
    r->open.hash = *h;
    snprintf(r->file_name, sizeof r->file_name, "%s", name);
    call_run_any(c, read_answered);
}

/* The path of a file in a folder may be longer than a name. */
static bool read_name(struct call *c, struct file_read_job *r)
{
    char path[URI_MAX + 1], *cut;

    if (!read_file_path(c, path))
        return false;
    r->needs_folder = strip_slash(path);
    cut = strlen(path) > FILE_NAME_MAX ? memrchr(path, '/', FILE_NAME_SIZE)
                                       : NULL;
    if (cut != NULL) {
        *cut = '\0';
        r->needs_folder = true;
    }
    if (!check_file_name(c, path))
        return false;
    memcpy(r->name, path, strlen(path) + 1);
    return true;
}

static bool read_format(struct call *c, enum file_format *out)
{
    static const char *const formats[] = {"tar", "zip", "json", "entry"};
    int index;

    if (!read_enum(c, "format", formats, 4, &index))
        return false;
    *out = uri_param(&c->uri, "format") != NULL
               ? (enum file_format)(FORMAT_TAR + index)
               : FORMAT_DEFAULT;
    return true;
}

void handle_file_read(struct call *c)
{
    struct file_read_job *r = new_job(c, find_run);
    struct file_lookup *how;

    if (r == NULL)
        return;
    how = &r->lookup;
    if (!read_name(c, r) || !read_format(c, &r->format) ||
        !read_flag(c, "local", &how->is_local) ||
        !read_owner_param(c, &how->has_owner, &how->owner))
        return;
    if (how->is_local && how->has_owner)
        reply_invalid(c, "?owner", "owner cannot be combined with local=true");
    else
        call_run_any(c, read_answered);
}

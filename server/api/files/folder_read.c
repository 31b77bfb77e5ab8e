/* GET /files/{name} for a folder, and for the paths in it.
 *
 *     open the index, fetching its two blobs if necessary
 *         a file        -> file_reply_blob()
 *         format=json   -> one level, with the sizes that this node knows
 *         a directory   -> fetch its missing files -> stream an archive
 *
 * An archive begins only when all of its files are local, so a missing one is an error with a status. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/api/blobs/archive.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/blobs/hits.h"
#include "server/api/files/file_fetch.h"
#include "server/api/files/file_item.h"
#include "server/api/files/file_read.h"
#include "server/api/files/files.h"
#include "server/http/reply.h"

#define INDEX_BLOBS 2 /* the sequence, and its metadata */

/* The context of the open collection. */
struct folder_request {
    struct file_entry folder;
    enum file_format format;
    unsigned index_fetches;
    char path[]; /* below the top directory; "": the complete folder */
};

static struct folder_request *request_of(const struct call *c)
{
    return ((const struct open_collection *)c->state)->context;
}

/* ---- an archive ---------------------------------------------------------------*/

/* A client that has the archive needs no file of it. */
static void add_version_headers(struct call *c)
{
    char etag[ETAG_SIZE];

    etag_format(&request_of(c)->folder.hash, etag);
    reply_header(c, "ETag", etag);
    reply_header(c, "Cache-Control",
                 call_has_login(c) ? "private, no-cache" : "no-cache");
}

static void reply_archive(struct call *c)
{
    const struct folder_request *r = request_of(c);
    const char *download = uri_param(&c->uri, "download");
    const char *name = r->path[0] != '\0' ? r->path : r->folder.name;

    collection_reply_archive(
        c, slice_of_string(file_last_segment(name)), r->folder.time_ms,
        download != NULL && *download != '\0' ? download : NULL);
    if (c->status == 200)
        add_version_headers(c);
}

/* Only the sequence of the complete folder lets a peer send many files in one response. */
static void on_files_looked_up(struct call *c)
{
    struct collection_held_job *held = c->job;
    const struct folder_request *r = request_of(c);
    struct file_fetch missing = {.hashes = held->hashes};

    for (size_t i = 0; i < held->len; i++)
        if (!held->at[i].is_complete)
            held->hashes[missing.len++] = held->hashes[i];
    hits_count(c, &r->folder.hash, missing.len == 0 && r->index_fetches == 0);
    if (missing.len == 0)
        reply_archive(c);
    else if (r->path[0] != '\0')
        file_fetch(c, &missing, reply_archive);
    else
        file_fetch(c,
                   &(struct file_fetch){.hashes = &r->folder.hash,
                                        .len = 1,
                                        .is_sequence = true},
                   reply_archive);
}

static void begin_archive(struct call *c, struct slice directory)
{
    struct open_collection *open = c->state;
    const struct folder_request *r = open->context;
    struct collection_view *part = NULL;
    char etag[ETAG_SIZE];

    if (r->path[0] != '\0') {
        if (collection_view_select(open->view, directory, &part) != ERR_OK) {
            reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
            return;
        }
        collection_view_unref(open->view);
        open->view = part;
    }
    if (!collection_check_archive(c))
        return;
    etag_format(&r->folder.hash, etag);
    if (reply_not_modified(c, etag, MHD_SIZE_UNKNOWN))
        add_version_headers(c);
    else if (c->is_head)
        reply_archive(c);
    else if (collection_held_job(c, open->view->children,
                                 open->view->list.files) != NULL)
        call_run(c, SUBJECT_NODE, on_files_looked_up);
}

/* ---- a path -------------------------------------------------------------------*/

/* `e` is the entry with the requested path, or NULL. */
static void reply_other(struct call *c, const struct manifest_entry *e)
{
    const struct collection_view *v =
        ((struct open_collection *)c->state)->view;
    const struct folder_request *r = request_of(c);
    const struct shown_path path = manifest_show(slice_of_string(r->path));

    if (e == NULL || e->kind != MANIFEST_FILE)
        reply_problem_with(
            c, PROBLEM_FILE_NOT_FOUND, json_pack("{s:b}", "deleted", 0),
            "The folder %s has no file %s%s.",
            manifest_show(slice_of_string(r->folder.name)).text, path.text,
            e != NULL ? ", only a symbolic link of that name" : "");
    else if (r->format != FORMAT_DEFAULT)
        reply_invalid(c, "?format", "%s is a file; omit format to read it",
                      path.text);
    else
        file_reply_blob(c, &v->children[e - v->list.entries],
                        file_last_segment(r->path));
}

static void on_opened(struct call *c)
{
    struct collection_view *v = ((struct open_collection *)c->state)->view;
    const struct collection_order *order = collection_view_order(v);
    const struct folder_request *r = request_of(c);
    char text[MANIFEST_PART_MAX + 1 + URI_MAX + 1];
    struct slice top, path;
    size_t i, end;

    if (order == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    top = collection_order_top(order);
    snprintf(text, sizeof text, "%.*s%s%s", (int)top.len, (const char *)top.ptr,
             top.len > 0 && r->path[0] != '\0' ? "/" : "", r->path);
    path = slice_of_string(text);
    if (!collection_order_folder(order, &path, &i, &end)) {
        i = collection_order_find(order, &path);
        reply_other(c, i < order->len && slice_equal(order->at[i]->path, path)
                           ? order->at[i]
                           : NULL);
    } else if (r->format == FORMAT_JSON) {
        reply_folder_level(c, &path);
    } else {
        begin_archive(c, path);
    }
}

/* ---- the index ----------------------------------------------------------------*/

/* A full cache can evict one blob of the index for the other. */
static void fetch_index(struct call *c, const struct hash *missing)
{
    if (request_of(c)->index_fetches++ < INDEX_BLOBS)
        file_fetch(c, &(struct file_fetch){.hashes = missing, .len = 1},
                   collection_reopen);
    else
        reply_err(c, ERR_NO_SPACE, SUBJECT_BLOB, NULL);
}

void folder_reply(struct call *c, const struct file_entry *folder,
                  const char *path, enum file_format format)
{
    struct folder_request *r = calloc(1, sizeof *r + strlen(path) + 1);

    if (r == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    r->folder = *folder;
    r->format = format;
    memcpy(r->path, path, strlen(path) + 1);
    collection_open_with(c, &folder->hash, on_opened, fetch_index, r);
}

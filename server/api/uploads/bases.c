/* The routes that choose a base:
 *
 *     image   the closest version -> fetch it -> otherwise any local version
 *     file    a local blob or collection of that name -> otherwise the cluster's file -> fetch it
 *             -> for a collection: the file at the same path -> fetch it
 *
 * A listing reveals the content of its base, and a delta can copy that content. Both therefore need
 * the right to read the base, which each request checks by itself. */
#include "server/api/uploads/bases.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "delta/base.h"
#include "delta/format.h"
#include "images/catalogue.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/files/files.h"
#include "server/fleet/modules.h"
#include "server/http/body.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/consumers.h"
#include "store/named/predecessors.h"
#include "transfers/pull.h"

#define BASE_PARAMETER "base="

/* A request waits this long for a base from other members. If fewer bytes arrive in that time, an
 * upload without the base is likely to be faster. */
#define FETCH_MS 5000
#define FETCH_MIN_BYTES (UINT64_C(32) << 20)
/* A base that is so many times as large as the upload costs more than it can save. */
#define SIZE_RATIO_MAX 16

struct upload_base_job;
typedef void base_step_fn(struct upload_base_job *j);

struct upload_base_job {
    struct http_job job;
    base_opened_fn *opened;
    char name[STORE_NAME_MAX + 1]; /* of an image, a file or a folder */
    char tag[STORE_TAG_MAX + 1], version[IMAGE_NAME_SIZE];
    bool is_in_folder;
    uint64_t allocated; /* bytes of the upload; 0: unknown */

    /* For obtain_blob(). */
    struct hash hash;
    bool may_fetch, has_local;
    struct hash local; /* another version, from which the fetch can copy */
    struct pull *pull;
    uint64_t fetch_end_ms, bytes_before;
    struct blob *blob; /* complete, or NULL */
    base_step_fn *then;

    /* For bases_open_files(). */
    struct collection_view *view;
    struct store_presence *files;
    size_t next_file;

    /* ---- */
    struct delta_base base;
    bool has_collection; /* in which the file is still to be found */
    struct hash collection;
    bool is_fetching;
};

static void release_job(void *arg)
{
    struct upload_base_job *j = arg;

    blob_unref(j->blob);
    collection_view_unref(j->view);
    free(j->files);
    delta_base_clear(&j->base);
}

/* ---- on the loop: one blob --------------------------------------------------*/

static uint64_t first_missing_byte(const struct blob *b)
{
    struct ranges held = {0};
    uint64_t group = 0;

    if (blob_held(b, &held) == ERR_OK && ranges_has(&held, 0))
        group = held.at[0].end;
    ranges_clear(&held);
    return group * TREE_GROUP;
}

static void on_pulled(enum err e, const struct errmsg *em, void *arg)
{
    struct upload_base_job *j = arg;
    struct blob *b =
        e == ERR_OK && job_is_open(&j->job) ? pull_blob(j->pull) : NULL;

    if (b != NULL && blob_is_complete(b)) {
        j->blob = blob_ref(b);
    } else if (b != NULL && clock_mono_ms() < j->fetch_end_ms) {
        pull_wait(j->pull, first_missing_byte(b), on_pulled, j);
        return;
    } else if (b != NULL) {
        j->is_fetching =
            blob_allocated_bytes(b) >= j->bytes_before + FETCH_MIN_BYTES;
    }
    if (j->blob != NULL || j->is_fetching || e == ERR_CLOSED)
        pull_close(j->pull);
    else
        pull_abandon(j->pull);
    if (j->is_fetching || !job_is_open(&j->job))
        job_finish(&j->job, ERR_OK);
    else
        j->then(j);
}

/* The pull needs no `gone`, because it always has a wait. */
static bool start_pull(struct upload_base_job *j)
{
    const struct pull_config cfg = {.transfers = j->job.node->transfers,
                                    .hash = j->hash,
                                    .timeout_ms = FETCH_MS,
                                    .base = j->has_local ? &j->local : NULL};

    if (j->job.node->quic == NULL || pull_open(&cfg, &j->pull) != ERR_OK)
        return false;
    job_clear_timeout(&j->job);
    j->fetch_end_ms = clock_mono_ms() + FETCH_MS;
    pull_wait(j->pull, PULL_SIZE, on_pulled, j);
    return true;
}

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct upload_base_job *j = arg;

    j->bytes_before = e == ERR_OK ? blob_allocated_bytes(b) : 0;
    if (e == ERR_OK && job_is_open(&j->job) && blob_is_complete(b))
        j->blob = b;
    else
        blob_unref(b);
    if (!job_finish_early(&j->job, ERR_OK) &&
        (j->blob != NULL || !j->may_fetch || !start_pull(j)))
        j->then(j);
}

/* Set `blob` if possible, and run `then`, unless the job has ended. */
static void obtain_blob(struct upload_base_job *j, struct hash hash,
                        base_step_fn *then)
{
    blob_unref(j->blob);
    j->blob = NULL;
    j->hash = hash;
    j->then = then;
    store_get(j->job.node->store, &j->hash, on_blob, j);
}

static bool is_in_proportion(uint64_t base_bytes, uint64_t upload_bytes)
{
    return base_bytes / SIZE_RATIO_MAX < upload_bytes;
}

/* The base must not take the space of the upload. */
static bool is_worth_fetching(const struct upload_base_job *j, uint64_t bytes)
{
    return is_in_proportion(bytes, j->allocated) &&
           max_u64(bytes, j->allocated) < store_room(j->job.node->store) / 3;
}

static void add_to_base(struct upload_base_job *j)
{
    if (j->blob != NULL)
        delta_base_add(&j->base, blob_ref(j->blob));
}

static void finish_with_blob(struct upload_base_job *j)
{
    add_to_base(j);
    job_finish(&j->job, ERR_OK);
}

static void blob_run(void *arg)
{
    struct upload_base_job *j = arg;

    obtain_blob(j, j->hash, finish_with_blob);
}

/* ---- on the loop: images ------------------------------------------------------*/

static const struct image *next_version(const struct upload_base_job *j,
                                        size_t *it)
{
    const struct image *im;

    do
        im = catalogue_next(j->job.daemon->fleet->images, it);
    while (im != NULL && strcmp(im->name, j->name) != 0);
    return im;
}

/* Open `hash` only if it is a version of the image. */
static void version_run(void *arg)
{
    struct upload_base_job *j = arg;
    const struct image *im;

    for (size_t it = 0; (im = next_version(j, &it)) != NULL;)
        if (hash_equal(&im->hash, &j->hash))
            break;
    if (im != NULL)
        blob_run(j);
    else
        job_finish(&j->job, ERR_OK);
}

/* The leading parts that two versions share: 1 for "12.4" and "12.5". */
static size_t count_shared_parts(const char *a, const char *b)
{
    size_t parts = 0;

    for (; *a == *b && *a != '\0'; a++, b++)
        parts += strchr(".-_", *a) != NULL;
    return parts + (*a == *b);
}

/* The latest addition to the same series. The order of versions means nothing if they are the ids
 * of commits. */
static const struct image *find_closest(const struct upload_base_job *j)
{
    const struct image *best = NULL, *im;
    size_t most = 0;

    for (size_t it = 0; (im = next_version(j, &it)) != NULL;) {
        size_t parts = count_shared_parts(im->version, j->version);

        if (best == NULL || parts > most ||
            (parts == most && strcmp(im->added, best->added) >= 0)) {
            best = im;
            most = parts;
        }
    }
    return best;
}

static void on_closest_obtained(struct upload_base_job *j)
{
    j->may_fetch = false;
    j->hash = j->local;
    if (j->blob == NULL && j->has_local)
        version_run(j);
    else
        finish_with_blob(j);
}

static void on_local_version(enum err e, const struct hash *local,
                             bool is_local, void *arg)
{
    struct upload_base_job *j = arg;

    if (job_finish_early(&j->job, e))
        return;
    j->has_local = local != NULL;
    if (local != NULL)
        j->local = *local;
    obtain_blob(j, j->hash, on_closest_obtained);
}

static void on_catalogue_synced(enum err e, void *arg)
{
    struct upload_base_job *j = arg;
    const struct image *im =
        e == ERR_OK && job_is_open(&j->job) ? find_closest(j) : NULL;

    if (im == NULL) {
        job_finish(&j->job, ERR_OK);
        return;
    }
    j->hash = im->hash;
    j->may_fetch = !node_is_consumer(j->job.node, &j->job.node->key.id) &&
                   is_worth_fetching(j, im->allocated);
    catalogue_find_base(j->job.daemon->fleet->images, j->job.node->store,
                        &im->hash, im, on_local_version, j);
}

static void image_run(void *arg)
{
    struct upload_base_job *j = arg;

    catalogue_sync(j->job.daemon->fleet->images, on_catalogue_synced, j);
}

/* ---- on the loop: files -------------------------------------------------------*/

static void on_metadata(struct upload_base_job *j)
{
    j->has_collection = j->blob != NULL;
    job_finish(&j->job, ERR_OK);
}

static void on_sequence(struct upload_base_job *j)
{
    struct hash metadata;

    j->collection = j->hash;
    if (j->blob != NULL && blob_size(j->blob, NULL) >= HASH_SIZE &&
        blob_copy_out(j->blob, 0, &metadata, HASH_SIZE) == HASH_SIZE)
        obtain_blob(j, metadata, on_metadata);
    else
        job_finish(&j->job, ERR_OK);
}

static void on_entry(enum err e, const struct file_found *found,
                     const struct errmsg *em, void *arg)
{
    struct upload_base_job *j = arg;
    bool is_folder = e == ERR_OK && found->entry->kind == FILE_FOLDER;

    if (e != ERR_OK || !job_is_open(&j->job) ||
        !is_worth_fetching(j, is_folder ? 0 : found->entry->size)) {
        job_finish(&j->job, ERR_OK);
        return;
    }
    j->may_fetch = true;
    obtain_blob(j, found->entry->hash,
                is_folder ? on_sequence : finish_with_blob);
}

/* A base is only a hint, so a member does not wait for the lists of the others. */
static void remote_run(void *arg)
{
    struct upload_base_job *j = arg;
    struct cluster_files *files = j->job.daemon->files;
    const struct file_lookup how = {.is_local = file_list_home(files) != 0};
    const char *name = j->tag[0] != '\0' ? j->tag : j->name;

    if (file_name_fault(slice_of_string(name)) == NULL)
        file_list_find(files, name, &how, on_entry, j);
    else
        job_finish(&j->job, ERR_OK);
}

static void on_older_collections(enum err e, const struct hash *hashes,
                                 size_t len, void *arg)
{
    struct upload_base_job *j = arg;

    if (job_finish_early(&j->job, e))
        return;
    if (len > 0)
        obtain_blob(j, hashes[0], on_sequence);
    else
        remote_run(j);
}

static void on_older_blob(enum err e, const struct hash *hashes, size_t len,
                          void *arg)
{
    struct upload_base_job *j = arg;

    if (job_finish_early(&j->job, e))
        return;
    if (len > 0 && !j->is_in_folder)
        obtain_blob(j, hashes[0], finish_with_blob);
    else
        store_find_older_collections(
            j->job.node->store,
            &(struct store_successor){.name = j->name, .tag = j->tag},
            on_older_collections, j);
}

static void file_run(void *arg)
{
    struct upload_base_job *j = arg;
    const struct store_successor file = {.name = j->name, .tag = j->tag};

    store_find_older_blob(j->job.node->store, &file, on_older_blob, j);
}

/* ---- on the loop: all files of a collection -------------------------------------*/

static void open_next_file(struct upload_base_job *j)
{
    add_to_base(j);
    while (j->next_file < j->view->list.files &&
           j->base.len < DELTA_BASE_BLOBS) {
        size_t i = j->next_file++;

        if (j->files[i].size > PREDECESSOR_MIN_BYTES) {
            obtain_blob(j, j->view->children[i], open_next_file);
            return;
        }
    }
    job_finish(&j->job, ERR_OK);
}

static void on_files_found(enum err e, void *arg)
{
    if (!job_finish_early(arg, e))
        open_next_file(arg);
}

static void files_run(void *arg)
{
    struct upload_base_job *j = arg;

    j->files = calloc(j->view->list.files + 1, sizeof *j->files);
    if (j->files == NULL)
        job_finish(&j->job, ERR_NOMEM);
    else
        store_look_up(j->job.node->store, j->view->children,
                      j->view->list.files, j->files, on_files_found, j);
}

/* ---- http: the base of a delta ---------------------------------------------------*/

bool bases_is_delta(const struct call *c)
{
    return c->is_sparse && body_has_type(c, DELTA_TYPE);
}

static const char *find_parameter(const struct call *c)
{
    return bases_is_delta(c)
               ? strstr(call_header(c, "Content-Type"), BASE_PARAMETER)
               : NULL;
}

bool bases_is_named(const struct call *c)
{
    return find_parameter(c) != NULL;
}

static bool read_named(const struct call *c, struct hash *out)
{
    const char *text = find_parameter(c);

    if (text == NULL)
        return false;
    text += strlen(BASE_PARAMETER);
    return hash_parse_len(text, strcspn(text, "; "), out) == ERR_OK;
}

/* The response does not reveal whether a forbidden base exists. */
static void refuse_base(struct call *c)
{
    reply_problem(c, PROBLEM_BLOB_PARTIAL,
                  "the base of the delta is not available to this login on "
                  "this node; send the content without it");
}

static void on_job_done(struct call *c)
{
    struct upload_base_job *j = c->job;
    struct hash named;

    if (j->is_fetching)
        reply_empty(c, 202);
    else if (bases_is_named(c) && (j->base.len == 0 || !read_named(c, &named) ||
                                   !hash_equal(&named, &j->base.id)))
        refuse_base(c);
    else
        j->opened(c, &j->base);
}

/* NULL: replied. */
static struct upload_base_job *new_job(struct call *c, job_fn *run,
                                       base_opened_fn *opened)
{
    struct upload_base_job *j = call_job(c, sizeof *j, run, release_job);

    if (j != NULL)
        j->opened = opened;
    return j;
}

void bases_open_named(struct call *c, const char *image, base_opened_fn *opened)
{
    struct upload_base_job *j =
        new_job(c, image != NULL ? version_run : blob_run, opened);
    bool may_read = image != NULL
                        ? caller_may_name(&c->caller, SCOPE_IMAGES_READ, image)
                        : caller_may_read(&c->caller, ACL_BLOB);

    if (j == NULL)
        return;
    snprintf(j->name, sizeof j->name, "%s", image != NULL ? image : "");
    if (may_read && read_named(c, &j->hash))
        call_run(c, SUBJECT_NODE, on_job_done);
    else
        refuse_base(c);
}

void bases_open_files(struct call *c, struct collection_view *view,
                      base_opened_fn *opened)
{
    struct upload_base_job *j = new_job(c, files_run, opened);

    if (j == NULL)
        return;
    j->view = collection_view_ref(view);
    call_run(c, SUBJECT_NODE, on_job_done);
}

/* ---- http: the listing -----------------------------------------------------------*/

struct listing_response {
    struct base_listing listing;
    struct buf unsent;
};

/* A listing is only a hint, so it simply ends at a page that cannot be read. */
static ssize_t read_listing(void *cls, uint64_t pos, char *out, size_t max)
{
    struct listing_response *r = cls;
    enum err e =
        r->unsent.len > 0 ? ERR_OK : base_listing_next(&r->listing, &r->unsent);
    size_t len = (size_t)min_u64(max, r->unsent.len);

    if (e != ERR_OK || len == 0)
        return MHD_CONTENT_READER_END_OF_STREAM;
    memcpy(out, r->unsent.ptr, len);
    buf_drop_front(&r->unsent, len);
    return (ssize_t)len;
}

static void free_listing(void *cls)
{
    struct listing_response *r = cls;

    delta_base_clear(&r->listing.base);
    buf_clear(&r->unsent);
    free(r);
}

/* Takes over the blobs of `base`. NULL: out of memory. */
static struct MHD_Response *new_response(struct delta_base *base,
                                         bool is_sample)
{
    struct listing_response *r = calloc(1, sizeof *r);
    struct MHD_Response *response = NULL;

    if (r == NULL)
        return NULL;
    r->listing = (struct base_listing){.base = delta_base_take(base),
                                       .is_sample = is_sample};
    buf_init(&r->unsent, LISTING_PAGE_HEAD + LISTING_PAGE_MAX);
    if (base_listing_begin(&r->listing, &r->unsent) == ERR_OK)
        response = MHD_create_response_from_callback(
            MHD_SIZE_UNKNOWN, LISTING_PAGE_MAX, read_listing, r, free_listing);
    if (response == NULL)
        free_listing(r);
    return response;
}

void bases_reply_listing(struct call *c, struct delta_base *base)
{
    bool is_sample = false;
    uint64_t allocated = UINT64_MAX;

    if (!read_flag(c, "sample", &is_sample) ||
        !read_line_number(c, "allocated", &allocated))
        return;
    if (base->len == 0 ||
        !is_in_proportion(delta_base_allocated(base), allocated)) {
        reply_no_content(c);
        return;
    }
    reply_unsized(c, 200, new_response(base, is_sample));
    reply_header(c, "Content-Type", "application/octet-stream");
    reply_header(c, "Cache-Control", "no-store");
}

/* ---- http: choosing a base ---------------------------------------------------------*/

void handle_image_base(struct call *c)
{
    struct upload_base_job *j = new_job(c, image_run, bases_reply_listing);

    if (j == NULL || !image_check_path(c) ||
        !read_line_number(c, "allocated", &j->allocated))
        return;
    snprintf(j->name, sizeof j->name, "%s", c->args[0]);
    snprintf(j->version, sizeof j->version, "%s", c->args[1]);
    call_run(c, SUBJECT_NODE, on_job_done);
}

static const char *path_of(const struct call *c)
{
    const char *path = uri_param(&c->uri, "path");

    return path != NULL ? path : "";
}

static base_opened_fn on_file_found;

/* `hash` is for blob_run(), or NULL. */
static void run_file_job(struct call *c, job_fn *run, const struct hash *hash,
                         bool may_fetch)
{
    struct upload_base_job *j = new_job(c, run, on_file_found);
    const char *path = path_of(c);

    if (j == NULL || !read_tag_param(c, j->tag) ||
        !read_line_number(c, "allocated", &j->allocated))
        return;
    snprintf(j->name, sizeof j->name, "%.*s", (int)strcspn(path, "/"), path);
    j->is_in_folder = strchr(path, '/') != NULL;
    j->may_fetch = may_fetch;
    if (hash != NULL)
        j->hash = *hash;
    call_run(c, SUBJECT_NODE, on_job_done);
}

static void find_in_collection(struct call *c, bool is_remote)
{
    const struct collection_view *v =
        ((struct open_collection *)c->state)->view;
    struct slice path = slice_of_string(path_of(c));
    struct hash file = {0};
    bool is_found = false;

    for (size_t i = 0; i < v->list.files && !is_found; i++) {
        is_found = slice_equal(v->list.entries[i].path, path);
        file = v->children[i];
    }
    collection_close(c);
    if (is_found)
        run_file_job(c, blob_run, &file, is_remote);
    else if (!is_remote)
        run_file_job(c, remote_run, NULL, false);
    else
        reply_no_content(c);
}

static void on_local_collection(struct call *c)
{
    find_in_collection(c, false);
}

static void on_remote_collection(struct call *c)
{
    find_in_collection(c, true);
}

static void on_file_found(struct call *c, struct delta_base *base)
{
    const struct upload_base_job *j = c->job;

    if (j->has_collection)
        collection_open_hash(c, &j->collection,
                             j->may_fetch ? on_remote_collection
                                          : on_local_collection);
    else
        bases_reply_listing(c, base);
}

void handle_upload_base(struct call *c)
{
    c->args[0] = path_of(c); /* names a collection in an error message */
    run_file_job(c, file_run, NULL, false);
}

/* The routes of resumable uploads: tus 1.0 with creation, termination and expiration.
 *
 *     POST     check the parameters -> for an image: check the catalogue -> UPLOAD_CREATE
 *     HEAD     find -> UPLOAD_SETTLE
 *     PATCH    find -> for a delta: open its base -> UPLOAD_OPEN
 *              -> the body, with UPLOAD_SAVE at intervals -> UPLOAD_END
 *              -> for a complete image: image_put_stored() -> UPLOAD_CONCLUDE
 *     DELETE   find -> UPLOAD_DELETE
 *
 * Blobs and images have separate paths, because a route has one scope. After a call has found
 * its upload, c->uri has the parameters with which the upload was created. The code of the plain
 * uploads can therefore check and store the content. */
#include "server/api/uploads/tus.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/rng.h"
#include "delta/base.h"
#include "server/api/auth/name_rules.h"
#include "server/api/blobs/blobs.h"
#include "server/api/files/file_item.h"
#include "server/api/files/tag_rules.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/api/uploads/bases.h"
#include "server/api/uploads/tus_metadata.h"
#include "server/fleet/modules.h"
#include "server/http/body.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/uploads/resumable.h"

#define PATCH_TYPE "application/offset+octet-stream"
#define CREATOR_SIZE (HASH_TEXT_SIZE + ACCESS_NAME_SIZE + 16)

/* A power failure loses at most the bytes of this interval. */
#define SAVE_INTERVAL_MS 10000

/* The state of a call, in c->state. */
struct tus_call {
    struct resumable *upload;  /* a reference; NULL: not found yet */
    struct upload_state state; /* after the latest job */
    uint64_t writer, offset;
    struct delta_base base;  /* until the body begins */
    struct upload_job *body; /* while another job is in c->job */
    call_take_fn *take;      /* of upload.c */
    uint64_t save_ms;        /* the time of the next UPLOAD_SAVE */
    call_fn *then;           /* runs after a successful job */
};

struct tus_job {
    struct http_job job;
    struct upload_request request; /* has a reference on its upload */
    struct upload_spec spec;       /* to create or to find */
    bool is_admin;                 /* uploads of other creators are found too */
    char image[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE]; /* to create */
    bool is_image_refused;
    json_t *items;
};

static bool is_for_images(const struct call *c)
{
    return c->route->scope == SCOPE_IMAGES_WRITE;
}

/* ---- descriptions -------------------------------------------------------*/

/* The first word distinguishes logins that have the same name; the rest is for people. */
static char *identify_creator(const struct caller *who)
{
    char text[CREATOR_SIZE] = "- local", token[HASH_TEXT_SIZE];

    hash_format(&who->token, token);
    if (who->kind == CALLER_TOKEN)
        snprintf(text, sizeof text, "%.16s token %s", token, who->name);
    else if (who->kind == CALLER_SESSION)
        snprintf(text, sizeof text, "- user %s", who->name);
    else if (who->kind == CALLER_MEMBER)
        snprintf(text, sizeof text, "%s member %s", who->node, who->name);
    return strdup(text);
}

static json_t *json_upload(const struct upload_spec *spec,
                           const struct upload_state *state, const char *viewer)
{
    const char *creator = strchr(spec->creator, ' ');

    return json_pack("{s:s, s:o, s:o, s:o, s:s, s:b, s:s, s:s, s:o}", "id",
                     spec->id, "size", json_u64(spec->length), "offset",
                     json_u64(resumable_next_offset(spec, state)), "expires",
                     json_time(state->expires_ms), "creator",
                     creator != NULL ? creator + 1 : "", "own",
                     (int)(strcmp(spec->creator, viewer) == 0), "query",
                     spec->query, "metadata", spec->metadata, "result",
                     state->result != NULL ? json_loads(state->result, 0, NULL)
                                           : json_null());
}

/* ---- on the loop --------------------------------------------------------*/

static void release_job(void *arg)
{
    struct tus_job *j = arg;

    resumable_unref(j->request.upload);
    free(j->request.result);
    upload_spec_clear(&j->spec);
    json_decref(j->items);
}

static void on_files_written(enum err e, const struct errmsg *em, void *arg)
{
    struct tus_job *j = arg;

    if (job_is_open(&j->job))
        j->job.em = *em;
    resumable_conclude(&j->request, e);
}

static void write_files(struct upload_request *r)
{
    struct tus_job *j = r->arg;

    tag_rules_write_upload(j->job.daemon, &r->target,
                           &(struct store_added){.hash = r->state.hash},
                           on_files_written, j);
}

static void request_run(void *arg)
{
    struct tus_job *j = arg;

    j->request.on_stored = write_files;
    j->request.done = job_done;
    j->request.arg = j;
    j->request.has_client_left = job_watch_client(&j->job);
    resumable_submit(&j->request);
}

static void create_run(void *arg)
{
    struct tus_job *j = arg;
    enum err e =
        resumables_add(j->job.daemon->uploads, &j->spec, &j->request.upload);

    j->request.action = UPLOAD_CREATE;
    if (e == ERR_OK)
        request_run(j);
    else
        job_finish(&j->job, e);
}

/* The errors of catalogue_put() that can be known without the content. */
static enum err check_catalogue(const struct tus_job *j)
{
    const struct upload_target *target = &j->request.target;
    bool is_version = false;
    const struct image *im = catalogue_find(j->job.daemon->fleet->images,
                                            j->image, j->version, &is_version);

    if (strcmp(j->version, IMAGE_LATEST) == 0 || (im != NULL && !is_version))
        return ERR_CONFLICT;
    if (im != NULL &&
        (im->size != j->spec.length ||
         (target->has_expected && !hash_equal(&im->hash, &target->expected))))
        return ERR_EXISTS;
    return ERR_OK;
}

static void on_catalogue_synced(enum err e, void *arg)
{
    struct tus_job *j = arg;

    if (e == ERR_OK)
        e = check_catalogue(j);
    j->is_image_refused = e != ERR_OK;
    if (e == ERR_OK)
        create_run(j);
    else
        job_finish(&j->job, e);
}

static void create_image_run(void *arg)
{
    struct tus_job *j = arg;

    catalogue_sync(j->job.daemon->fleet->images, on_catalogue_synced, j);
}

static struct resumable *next_visible(const struct tus_job *j,
                                      struct resumable *u)
{
    while ((u = resumables_next(j->job.daemon->uploads, u)) != NULL) {
        const struct upload_spec *spec = resumable_spec(u);

        if (spec->is_image == j->spec.is_image &&
            (j->is_admin || strcmp(spec->creator, j->spec.creator) == 0))
            break;
    }
    return u;
}

static void find_run(void *arg)
{
    struct tus_job *j = arg;
    struct resumable *u = next_visible(j, NULL);

    while (u != NULL && strcmp(resumable_spec(u)->id, j->spec.id) != 0)
        u = next_visible(j, u);
    if (u != NULL) {
        j->request.upload = resumable_ref(u);
        j->request.state = resumable_state(u);
    }
    job_finish(&j->job, u != NULL ? ERR_OK : ERR_NOT_FOUND);
}

static void list_run(void *arg)
{
    struct tus_job *j = arg;

    j->items = json_array();
    for (struct resumable *u = NULL; (u = next_visible(j, u)) != NULL;) {
        struct upload_state state = resumable_state(u);

        state.offset = resumable_received(u);
        if (state.result == NULL)
            j->items =
                json_push(j->items, json_upload(resumable_spec(u), &state,
                                                j->spec.creator));
    }
    job_finish(&j->job, ERR_OK);
}

/* ---- http: jobs -----------------------------------------------------------*/

static void reply_dismissed(struct call *c)
{
    reply_problem(c, PROBLEM_UPLOAD_CONFLICT,
                  "another request has taken over or deleted the upload");
}

static void reply_job_failed(struct call *c, const struct tus_job *j)
{
    const struct upload_request *r = &j->request;

    if (j->is_image_refused)
        image_reply_err(c, &j->job);
    else if (j->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_UPLOAD_NOT_FOUND,
                      "the upload has expired, was deleted, or belongs to "
                      "another login");
    else if (j->job.err == ERR_LIMIT && r->upload == NULL)
        reply_problem(c, PROBLEM_TOO_MANY_UPLOADS,
                      "a node keeps %d unfinished uploads, and %d of one login",
                      RESUMABLES_MAX, RESUMABLES_PER_CREATOR);
    else if (j->job.err == ERR_RANGE)
        reply_problem(
            c, PROBLEM_UPLOAD_CONFLICT,
            "the upload continues at byte %" PRIu64 ", not %" PRIu64,
            resumable_next_offset(resumable_spec(r->upload), &r->state),
            r->offset);
    else if (j->job.err == ERR_CONFLICT)
        reply_dismissed(c);
    else if (j->job.err == ERR_MISMATCH)
        upload_reply_mismatch(c, &r->state.hash);
    else if (j->job.em.text[0] != '\0')
        reply_file_list_err(c);
    else
        upload_reply_failed(c, j->job.err);
}

static void on_job_done(struct call *c)
{
    const struct tus_job *j = c->job;
    struct tus_call *t = c->state;

    if (j->job.err != ERR_OK) {
        reply_job_failed(c, j);
        return;
    }
    if (t->upload == NULL)
        t->upload = resumable_ref(j->request.upload);
    t->state = j->request.state;
    t->then(c);
}

static void run_job(struct call *c, call_fn *then)
{
    ((struct tus_call *)c->state)->then = then;
    call_run_any(c, on_job_done);
}

/* A request has no timeout, because a flush can take arbitrarily long. NULL: replied. */
static struct upload_request *new_request(struct call *c,
                                          enum upload_action action)
{
    const struct tus_call *t = c->state;
    struct tus_job *j = call_job(c, sizeof *j, request_run, release_job);

    if (j == NULL)
        return NULL;
    j->job.timeout_ms = 0;
    j->request.upload = resumable_ref(t->upload);
    j->request.action = action;
    j->request.writer = t->writer;
    j->request.offset = t->offset;
    return &j->request;
}

static void run_request(struct call *c, enum upload_action action,
                        call_fn *then)
{
    if (new_request(c, action) != NULL)
        run_job(c, then);
}

static void free_call(void *state)
{
    struct tus_call *t = state;

    if (t->upload != NULL)
        resumable_leave(t->upload, t->writer);
    resumable_unref(t->upload);
    delta_base_clear(&t->base);
    if (t->body != NULL)
        job_unref(&t->body->job);
    free(t);
}

/* Create the state and the first job of a call. NULL: replied. */
static struct tus_job *begin_call(struct call *c, job_fn *run)
{
    struct tus_job *j = call_job(c, sizeof *j, run, release_job);

    if (j == NULL)
        return NULL;
    j->job.timeout_ms = 0;
    j->spec.is_image = is_for_images(c);
    j->spec.creator = identify_creator(&c->caller);
    c->state = calloc(1, sizeof(struct tus_call));
    if (c->state != NULL)
        c->state_free = free_call;
    if (c->state != NULL && j->spec.creator != NULL)
        return j;
    reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    return NULL;
}

/* An administrator may see and delete every upload, but may continue only its own. */
static bool is_admin(const struct call *c)
{
    const struct acl_object route = {.kind = ACL_ROUTE, .scope = SCOPE_ADMIN};

    return caller_decide_object(&c->caller, ACL_CALL, &route).verdict ==
           ACL_ALLOWED;
}

static void find_upload(struct call *c, bool of_anyone, call_fn *then)
{
    struct tus_job *j = begin_call(c, find_run);

    if (j == NULL)
        return;
    j->is_admin = of_anyone;
    if (strlen(c->args[0]) < sizeof j->spec.id)
        snprintf(j->spec.id, sizeof j->spec.id, "%s", c->args[0]);
    run_job(c, then);
}

/* ---- http: headers --------------------------------------------------------*/

static bool check_version(struct call *c)
{
    const char *version = call_header(c, "Tus-Resumable");

    if (version != NULL && strcmp(version, TUS_VERSION) == 0)
        return true;
    reply_problem(c, PROBLEM_UPLOAD_VERSION, "Tus-Resumable is %.40s",
                  version != NULL ? version : "missing");
    reply_header(c, "Tus-Version", TUS_VERSION);
    return false;
}

static bool read_bytes_value(struct call *c, const char *name, const char *text,
                             uint64_t *out)
{
    size_t len = text != NULL ? strlen(text) : 0;

    /* 18 digits cannot overflow. */
    if (len > 0 && len <= 18 && strspn(text, "0123456789") == len) {
        *out = strtoull(text, NULL, 10);
        return true;
    }
    if (*name == '?')
        reply_invalid(c, name, "the value must be a number of bytes");
    else
        reply_problem(c, PROBLEM_BAD_REQUEST, "%s must be a number of bytes",
                      name);
    return false;
}

static bool read_bytes_header(struct call *c, const char *name, uint64_t *out)
{
    return read_bytes_value(c, name, call_header(c, name), out);
}

static void add_number(struct call *c, const char *name, uint64_t value)
{
    char text[24];

    snprintf(text, sizeof text, "%" PRIu64, value);
    reply_header(c, name, text);
}

static void add_progress(struct call *c)
{
    const struct tus_call *t = c->state;
    time_t expires = (time_t)(t->state.expires_ms / 1000);
    char date[40];
    struct tm tm;

    add_number(c, "Upload-Offset",
               resumable_next_offset(resumable_spec(t->upload), &t->state));
    if (gmtime_r(&expires, &tm) != NULL &&
        strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", &tm) > 0)
        reply_header(c, "Upload-Expires", date);
}

/* The address is relative, so it stays valid below a proxy's path and through another node. */
static void reply_progress(struct call *c)
{
    const struct upload_spec *spec =
        resumable_spec(((struct tus_call *)c->state)->upload);
    char location[UPLOAD_ID_SIZE + 16];
    bool is_new = c->route->handle == handle_tus_create;

    reply_empty(c, is_new ? 201 : 204);
    add_progress(c);
    snprintf(location, sizeof location, "%suploads/%s",
             spec->is_image ? "image-" : "", spec->id);
    if (is_new)
        reply_header(c, "Location", location);
}

void tus_add_options(struct call *c)
{
    const struct config *cfg = c->config;
    const char *path = c->uri.rest != NULL ? c->uri.rest : "";
    uint64_t max = cfg->http_max_upload_bytes;
    bool is_local = c->uri.segments_len > 2 &&
                    strstr(c->uri.segments[2], "uploads") != NULL;

    if (!is_local && strstr(path, "uploads") == NULL)
        return;
    reply_header(c, "Tus-Version", TUS_VERSION);
    reply_header(c, "Tus-Extension", "creation,termination,expiration");
    if (max == 0 || (cfg->blobs_max_size != 0 && cfg->blobs_max_size < max))
        max = cfg->blobs_max_size;
    if (is_local && max != 0)
        add_number(c, "Tus-Max-Size", max);
}

/* ---- http: parameters -----------------------------------------------------*/

/* Replace the parameters of the call, and check them. False: replied. */
static bool use_query(struct call *c, const char *query,
                      struct upload_target *target)
{
    char text[URI_MAX + 3];
    struct errmsg em = {0};
    const char *hash;
    struct uri uri;

    snprintf(text, sizeof text, "/?%s", query);
    if (uri_parse(text, &uri, &em) != ERR_OK) {
        reply_problem(c, PROBLEM_BAD_REQUEST,
                      "the parameters of the upload are invalid: %s", em.text);
        return false;
    }
    uri_clear(&c->uri);
    c->uri = uri;
    c->args[0] = uri_param(&uri, "image");
    c->args[1] = uri_param(&uri, "version");
    hash = uri_param(&uri, "hash");
    if (!upload_read_target(c, hash, target))
        return false;
    if (!is_for_images(c))
        return true;
    target->keep = STORE_KEEP_CACHE;
    return image_check_name(c, "?image", c->args[0] ? c->args[0] : "") &&
           image_check_name(c, "?version", c->args[1] ? c->args[1] : "") &&
           call_check_name(c, SCOPE_IMAGES_WRITE, c->args[0]) &&
           image_check_query(c);
}

/* Merge the query and the metadata of the request. False: replied. */
static bool read_parameters(struct call *c, struct upload_spec *spec,
                            struct upload_target *target)
{
    const char *metadata = call_header(c, "Upload-Metadata");
    const char *given = strchr(c->target, '?');
    struct buf query;
    enum err e;

    buf_init(&query, URI_MAX - 2);
    e = buf_printf(&query, "%s", given != NULL ? given + 1 : "");
    if (e == ERR_OK && metadata != NULL)
        e = tus_metadata_to_query(metadata, c->route, &query);
    spec->query = strndup(query.len > 0 ? (char *)query.ptr : "", query.len);
    spec->metadata = strdup(metadata != NULL ? metadata : "");
    buf_clear(&query);
    if (e == ERR_NOMEM || spec->query == NULL || spec->metadata == NULL)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else if (e != ERR_OK)
        reply_problem(c, PROBLEM_BAD_REQUEST,
                      "Upload-Metadata must be at most %d bytes of \"KEY "
                      "BASE64\" pairs, separated by commas",
                      TUS_METADATA_MAX);
    return c->response == NULL && use_query(c, spec->query, target);
}

/* ---- http: the end of a body ----------------------------------------------*/

/* Give up the upload if the response says that its content is gone, that its labels are too
 * large or that it is no usable image, or if the client will never learn its address.
 *
 * A conflict in the catalogue ends when the other entry is deleted. Moreover, tus clients retry
 * after status 409, and would send all bytes again if the upload had disappeared. */
static void abandon_if_hopeless(struct call *c)
{
    if (c->status == 404 || c->status == 413 || c->status == 422 ||
        c->route->handle == handle_tus_create)
        resumable_abandon(((struct tus_call *)c->state)->upload);
}

/* Record the response of the image routes, and respond in the manner of tus instead. */
static void on_image_reply(struct call *c)
{
    struct upload_request *r;
    char *result;

    if (c->status >= 300) {
        abandon_if_hopeless(c);
        return;
    }
    result = strndup(c->text, c->text_len);
    reply_discard(c);
    r = new_request(c, UPLOAD_CONCLUDE);
    if (r == NULL) {
        free(result);
    } else if (result == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    } else {
        r->result = result;
        run_job(c, reply_progress);
    }
}

static void on_ended(struct call *c)
{
    const struct tus_call *t = c->state;

    if (!t->state.is_stored || t->state.result != NULL) {
        reply_progress(c);
        return;
    }
    c->on_reply = on_image_reply;
    image_put_stored(c, &t->state.hash);
}

static void end_writing(struct call *c)
{
    const struct tus_call *t = c->state;
    struct upload_request *r = new_request(c, UPLOAD_END);

    if (r != NULL && use_query(c, resumable_spec(t->upload)->query, &r->target))
        run_job(c, on_ended);
}

/* ---- http: POST -----------------------------------------------------------*/

/* No PATCH follows the creation of an empty upload. */
static void on_created(struct call *c)
{
    struct tus_call *t = c->state;

    t->writer = rng_u64() | 1;
    if (resumable_spec(t->upload)->length == 0)
        run_request(c, UPLOAD_OPEN, end_writing);
    else
        reply_progress(c);
}

void handle_tus_create(struct call *c)
{
    job_fn *run = is_for_images(c) ? create_image_run : create_run;
    struct tus_job *j = check_version(c) ? begin_call(c, run) : NULL;
    const char *allocated;
    uint64_t needed;

    if (j == NULL || !read_bytes_header(c, "Upload-Length", &j->spec.length) ||
        !read_parameters(c, &j->spec, &j->request.target))
        return;
    if (is_for_images(c)) {
        snprintf(j->image, sizeof j->image, "%s", c->args[0]);
        snprintf(j->version, sizeof j->version, "%s", c->args[1]);
    }
    allocated = uri_param(&c->uri, "allocated");
    needed = j->spec.length;
    if ((allocated == NULL ||
         read_bytes_value(c, "?allocated", allocated, &needed)) &&
        upload_fits(c, j->spec.length) && upload_has_space(c, needed))
        run_job(c, on_created);
}

/* ---- http: PATCH ----------------------------------------------------------*/

static void continue_body(struct call *c)
{
    struct tus_call *t = c->state;

    c->job = t->body;
    t->body = NULL;
    t->save_ms = clock_mono_ms() + SAVE_INTERVAL_MS;
}

static size_t take_piece(struct call *c, const char *bytes, size_t len)
{
    struct tus_call *t = c->state;
    struct upload_job *body = c->job;

    if (clock_mono_ms() >= t->save_ms) {
        t->body = body;
        c->job = NULL;
        run_request(c, UPLOAD_SAVE, continue_body);
        return 0;
    }
    if (!resumable_lock(t->upload, t->writer, &body->add)) {
        reply_dismissed(c);
        return len;
    }
    len = t->take(c, bytes, len);
    body->add = NULL;
    resumable_unlock(t->upload);
    return len;
}

static void end_body(struct call *c)
{
    ((struct tus_call *)c->state)->body = c->job;
    c->job = NULL;
    end_writing(c);
}

static void check_first_bytes(struct call *c, const char *bytes, size_t len)
{
    image_check_first_bytes(c, bytes, len);
    abandon_if_hopeless(c);
}

static void begin_body(struct call *c)
{
    struct tus_call *t = c->state;
    const struct upload_spec *spec = resumable_spec(t->upload);
    struct upload_job *body;
    struct store_add *add;

    if (!resumable_lock(t->upload, t->writer, &add)) {
        reply_dismissed(c);
        return;
    }
    body =
        upload_begin_part(c, add, t->offset, spec->length, &t->base, end_body);
    resumable_unlock(t->upload);
    if (body == NULL)
        return;
    if (spec->is_image)
        body->begun = check_first_bytes;
    t->take = c->take;
    t->save_ms = clock_mono_ms() + SAVE_INTERVAL_MS;
    c->take = take_piece;
}

static bool check_patch_type(struct call *c)
{
    if (c->is_sparse || body_has_type(c, PATCH_TYPE))
        return true;
    reply_problem(c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
                  "Content-Type must be " PATCH_TYPE);
    return false;
}

static void on_base_opened(struct call *c, struct delta_base *base)
{
    ((struct tus_call *)c->state)->base = delta_base_take(base);
    run_request(c, UPLOAD_OPEN, begin_body);
}

static void on_found_for_patch(struct call *c)
{
    struct tus_call *t = c->state;
    struct upload_target target;

    t->writer = rng_u64() | 1;
    if (!check_patch_type(c) ||
        !read_bytes_header(c, "Upload-Offset", &t->offset) ||
        !use_query(c, resumable_spec(t->upload)->query, &target))
        return;
    if (!bases_is_named(c))
        run_request(c, UPLOAD_OPEN, begin_body);
    else if (target.has_expected)
        bases_open_named(c, is_for_images(c) ? c->args[0] : NULL,
                         on_base_opened);
    else
        reply_problem(c, PROBLEM_BAD_REQUEST,
                      "a delta can have a base only if the upload was created "
                      "with `hash`");
}

void handle_tus_patch(struct call *c)
{
    if (check_version(c))
        find_upload(c, false, on_found_for_patch);
}

/* ---- http: GET, HEAD and DELETE ---------------------------------------------*/

static void reply_upload(struct call *c)
{
    const struct tus_call *t = c->state;
    const struct upload_spec *spec = resumable_spec(t->upload);
    char *viewer = identify_creator(&c->caller);

    reply_json(c, 200,
               viewer != NULL ? json_upload(spec, &t->state, viewer) : NULL);
    free(viewer);
    add_progress(c);
    add_number(c, "Upload-Length", spec->length);
    if (spec->metadata[0] != '\0')
        reply_header(c, "Upload-Metadata", spec->metadata);
}

/* The client's previous connection may be dead without the node's knowledge. Dismissing its
 * writer keeps the reported offset valid. */
static void on_found_for_head(struct call *c)
{
    run_request(c, UPLOAD_SETTLE, reply_upload);
}

void handle_tus_get(struct call *c)
{
    if (!c->is_head)
        find_upload(c, is_admin(c), reply_upload);
    else if (check_version(c))
        find_upload(c, false, on_found_for_head);
}

static void on_found_for_delete(struct call *c)
{
    run_request(c, UPLOAD_DELETE, reply_no_content);
}

void handle_tus_delete(struct call *c)
{
    if (call_header(c, "Tus-Resumable") == NULL || check_version(c))
        find_upload(c, is_admin(c), on_found_for_delete);
}

static void reply_list(struct call *c)
{
    reply_items(c, json_incref(((struct tus_job *)c->job)->items), "id");
}

void handle_tus_list(struct call *c)
{
    struct tus_job *j = begin_call(c, list_run);

    if (j == NULL)
        return;
    j->is_admin = is_admin(c);
    call_run(c, SUBJECT_NODE, reply_list);
}

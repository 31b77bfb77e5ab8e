/* The routes that add images and change their metadata.
 *
 *     PUT of a file       upload.c stores it -> the blob is opened -> put_blob()
 *     PUT of a hash       the blob is opened -> put_blob()
 *     put_blob()          detects the format, claims a new version, writes the catalogue, keeps a replica
 *     PUT of a version    points a channel to that version
 *     PUT of an Image     a channel as above; an existing version like PATCH
 *     PATCH               changes the metadata in the catalogue, or adds a signature */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "images/copies.h"
#include "server/api/auth/login.h"
#include "server/api/blobs/blobs.h"
#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/api/trust.h"
#include "server/fleet/import/image_publish.h"
#include "server/fleet/import/version_claim.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/channels.h"
#include "server/http/body.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/eviction.h"

#define TEXT_MAX 1000 /* bytes of a description */
#define LABELS_MAX 32

/* The job that adds a version. */
struct blob_put_job {
    struct image_job put;
    struct blob *blob; /* the job's reference, which prevents an eviction */
    struct version_claim claim;
};

/* ---- on the loop --------------------------------------------------------*/

static void put_run(void *arg);

static void put_done(enum err e, void *arg)
{
    struct image_job *put = arg;

    if (e != ERR_OK) {
        version_claim_cancel(&((struct blob_put_job *)put)->claim, e, job_done,
                             put);
        return;
    }
    /* This may be the only copy, so it must outlast a failed attempt to keep it. */
    store_keep_until(put->job.node->store, &put->hash,
                     clock_wall_ms() + STORE_CACHE_SAFE_MS);
    copies_keep(put->job.daemon->fleet->copies, put->name, put->word,
                &put->hash, job_done, put);
}

/* The claim has taken the job out of its turn, so the checks are repeated. */
static void on_claimed(enum err e, void *arg)
{
    if (!job_finish_early(arg, e))
        put_run(arg);
}

static void add_version(struct blob_put_job *job)
{
    struct image_job *put = &job->put;
    const struct fleet *f = put->job.daemon->fleet;

    if (version_claim_is_needed(&job->claim, f->images, put->name, put->word))
        version_claim_take(&job->claim, f->kv, put->name, put->word, &put->hash,
                           on_claimed, put);
    else
        catalogue_put(f->images, put->name, put->word, &put->hash, put->json,
                      put_done, put);
}

static void put_synced(enum err e, void *arg)
{
    struct image_job *put = arg;
    struct catalogue *c = put->job.daemon->fleet->images;

    if (e != ERR_OK) {
        job_finish(&put->job, e);
        return;
    }
    put->is_new =
        catalogue_find(c, put->name, put->word, &put->is_fixed) == NULL;
    if (put->is_channel)
        image_set_channel(put);
    else if (image_check_version(put) &&
             image_check_signature(put, &put->image))
        add_version(arg);
}

static void put_run(void *arg)
{
    struct image_job *put = arg;

    catalogue_take_turn(put->job.daemon->fleet->images, put_synced, put);
}

static void patch_synced(enum err e, void *arg)
{
    struct image_job *patch = arg;
    const struct image *im =
        catalogue_find(patch->job.daemon->fleet->images, patch->name,
                       patch->word, &patch->is_fixed);

    if (im != NULL && !patch->is_fixed)
        snprintf(patch->version, sizeof patch->version, "%s", im->version);
    if (e == ERR_OK && patch->has_hash &&
        (im == NULL || !hash_equal(&im->hash, &patch->hash)))
        e = ERR_NOT_FOUND;
    if (e != ERR_OK)
        job_finish(&patch->job, e);
    else if (image_check_version(patch))
        catalogue_put(patch->job.daemon->fleet->images, patch->name,
                      patch->word, NULL, patch->json, job_done, patch);
}

/* With a hash, a signature can also be for a refused entry or the loser of a conflict. */
static void sign_synced(enum err e, void *arg)
{
    struct image_job *patch = arg;
    struct catalogue *c = patch->job.daemon->fleet->images;
    const struct image *im =
        patch->has_hash
            ? catalogue_entry(c, patch->name, patch->word, &patch->hash)
            : catalogue_find(c, patch->name, patch->word, &patch->is_fixed);

    if (im == NULL && !patch->has_hash)
        im = catalogue_find_refused(c, patch->name, patch->word);
    if (e == ERR_OK && (im == NULL || strcmp(im->version, patch->word) != 0))
        e = ERR_NOT_FOUND;
    if (e != ERR_OK)
        job_finish(&patch->job, e);
    else if (image_check_version(patch) && image_check_signature(patch, im))
        catalogue_put(c, patch->name, patch->word, &im->hash, patch->json,
                      job_done, patch);
}

static void patch_run(void *arg)
{
    struct image_job *patch = arg;

    catalogue_take_turn(patch->job.daemon->fleet->images,
                        *patch->signature != '\0' ? sign_synced : patch_synced,
                        patch);
}

/* ---- http: metadata -------------------------------------------------------*/

static bool is_word(const char *text)
{
    return strlen(text) < IMAGE_WORD_SIZE && uri_is_text(text);
}

/* Set a member of the patch for catalogue_put(). NULL or "" deletes the member. */
static void put_word(json_t *metadata, const char *name, const char *text)
{
    (void)json_object_set_new(metadata, name,
                              text != NULL && *text != '\0' ? json_string(text)
                                                            : json_null());
}

static bool read_query_word(struct call *c, json_t *metadata, const char *name,
                            size_t max)
{
    const char *text = uri_param(&c->uri, name);

    if (text == NULL)
        return true;
    if (strlen(text) <= max) {
        put_word(metadata, name, text);
        return true;
    }
    return refuse_param(c, name, "the value must be at most %zu bytes long",
                        max);
}

/* The parameter has the form "KEY=VALUE,KEY=VALUE". */
static bool read_query_labels(struct call *c, json_t *metadata)
{
    const char *at = uri_param(&c->uri, "labels");
    json_t *labels;

    if (at == NULL)
        return true;
    labels = json_object();
    while (*at != '\0') {
        size_t len = strcspn(at, ","), key = strcspn(at, "=,"), value_len;
        const char *value;
        char name[IMAGE_WORD_SIZE];

        if (key == strspn(at, " ") || key >= sizeof name || at[key] != '=' ||
            len - key > 256 || json_object_size(labels) == LABELS_MAX) {
            reply_invalid(
                c, "?labels",
                "labels must be KEY=VALUE pairs, separated by commas");
            json_decref(labels);
            return false;
        }
        snprintf(name, sizeof name, "%.*s", (int)key, at);
        label_trim(name);
        value_len = len - key - 1;
        value = text_trim(at + key + 1, &value_len);
        (void)json_object_set_new(labels, name, json_stringn(value, value_len));
        at += len;
        at += *at == ',';
    }
    return json_object_set_new(metadata, "labels", labels) == 0;
}

static bool read_query_signature(struct call *c, json_t *metadata)
{
    char signature[MINISIGN_SIGNATURE_SIZE];

    if (!read_signature_param(c, signature) ||
        !image_check_signer(c, signature))
        return false;
    if (*signature != '\0')
        put_word(metadata, "signature", signature);
    return true;
}

static json_t *metadata_of_query(struct call *c)
{
    json_t *metadata = json_object();

    if (read_query_word(c, metadata, "os", IMAGE_WORD_SIZE - 1) &&
        read_query_word(c, metadata, "arch", IMAGE_WORD_SIZE - 1) &&
        read_query_word(c, metadata, "description", TEXT_MAX) &&
        read_query_labels(c, metadata) && read_query_signature(c, metadata))
        return metadata;
    json_decref(metadata);
    return NULL;
}

static void read_member(struct json_in *in, json_t *metadata, const char *name,
                        size_t max)
{
    json_t *v = json_in_any(in, name);

    if (v == NULL)
        return;
    if (!json_is_null(v) &&
        (!json_is_string(v) || json_string_length(v) > max ||
         strlen(json_string_value(v)) != json_string_length(v)))
        json_in_refuse(in, name,
                       "the value must be a string of at most %zu bytes", max);
    else
        put_word(metadata, name, json_string_value(v));
}

static void read_labels(struct json_in *in, json_t *metadata)
{
    json_t *labels = json_in_any(in, "labels"), *value;
    const char *key;

    if (labels == NULL)
        return;
    if (!json_is_null(labels) &&
        (!json_is_object(labels) || json_object_size(labels) > LABELS_MAX)) {
        json_in_refuse(in, "labels",
                       "labels must be an object with at most %d members",
                       LABELS_MAX);
        return;
    }
    json_object_foreach(labels, key, value)
    {
        if (*key == '\0' || !is_word(key) || strpbrk(key, "=,") != NULL ||
            (!json_is_null(value) && (!json_is_string(value) ||
                                      !uri_is_text(json_string_value(value)) ||
                                      json_string_length(value) > 255)))
            json_in_refuse(
                in, "labels",
                "each label must have a valid key without = or a comma, and "
                "its value must be a one-line string");
    }
    (void)json_object_set(metadata, "labels", labels);
}

json_t *image_metadata_of_body(struct json_in *in)
{
    json_t *metadata = json_object();

    read_member(in, metadata, "os", IMAGE_WORD_SIZE - 1);
    read_member(in, metadata, "arch", IMAGE_WORD_SIZE - 1);
    read_member(in, metadata, "description", TEXT_MAX);
    read_labels(in, metadata);
    return metadata;
}

json_t *image_signed_metadata_of_body(struct json_in *in)
{
    json_t *metadata = image_metadata_of_body(in);
    char signature[MINISIGN_SIGNATURE_SIZE];

    json_in_signature(in, signature);
    if (*signature != '\0')
        put_word(metadata, "signature", signature);
    return metadata;
}

/* The same with the field `parent`. */
static json_t *read_metadata(struct json_in *in)
{
    json_t *metadata = image_signed_metadata_of_body(in);
    json_t *parent = json_in_any(in, "parent");

    if (json_is_null(parent) ||
        image_parent_parse(parent, &(struct image_parent){0}))
        (void)json_object_set(metadata, "parent", parent);
    else if (parent != NULL)
        json_in_refuse(in, "parent",
                       "parent must be an object with the name, version and "
                       "hash of an image");
    return metadata;
}

/* Create the job that writes the metadata in `in`, and end `in`. NULL: replied. */
static struct image_job *read_patch(struct json_in *in)
{
    json_t *metadata = read_metadata(in);
    char *json = json_dumps(metadata, JSON_COMPACT);
    struct image_job *patch = NULL;

    if (json_in_end(in))
        patch = image_job_new(in->call, patch_run);
    if (patch != NULL)
        snprintf(patch->signature, sizeof patch->signature, "%s",
                 stored_string(metadata, "signature"));
    json_decref(metadata);
    if (patch == NULL) {
        free(json);
        return NULL;
    }
    patch->json = json;
    if (json != NULL)
        return patch;
    reply_err(in->call, ERR_NOMEM, SUBJECT_NODE, NULL);
    return NULL;
}

static void on_patched(struct call *c)
{
    const struct image_job *patch = c->job;

    if (patch->job.err == ERR_NOT_FOUND && patch->version[0] != '\0')
        reply_problem_with(
            c, PROBLEM_IMAGE_NOT_FOUND,
            json_pack("{s:o}", "hint",
                      json_sprintf("Patch the version %s:%s instead.",
                                   patch->name, patch->version)),
            "%s:%s is a channel, which has no metadata; it points to the "
            "version %s",
            patch->name, patch->word, patch->version);
    else
        image_changed(c);
}

void handle_image_patch(struct call *c)
{
    struct image_job *patch;
    struct hash hash = {0};
    const char *hash_text;
    struct json_in in;

    if (!json_in_open(&in, c))
        return;
    hash_text = *stored_string(in.root, "signature") != '\0'
                    ? json_in_text(&in, "hash")
                    : NULL;
    if (hash_text != NULL && hash_parse(hash_text, &hash) != ERR_OK)
        json_in_refuse(&in, "hash", "the value must be a hash");
    /* The client would conclude from a success that it has replaced the disk. */
    if (json_object_size(in.root) == 1 &&
        json_object_get(in.root, "hash") != NULL)
        json_in_refuse(&in, "hash", "the disk of a version cannot be changed");
    patch = read_patch(&in);
    if (patch == NULL)
        return;
    patch->has_hash = !hash_equal(&hash, &(struct hash){0});
    patch->hash = hash;
    call_run_any(c, on_patched);
}

/* ---- http: adding a local file --------------------------------------------*/

static void refuse_format(struct call *c, enum image_format declared,
                          enum image_format detected)
{
    struct errmsg em = {0};

    image_explain_format(declared, detected, &em);
    reply_problem(c, PROBLEM_IMAGE_REFUSED, "%s", em.text);
}

/* Add the file's size and format to the metadata. Returns false if an error response has
 * already been sent. */
static bool read_file(struct call *c, struct blob *b,
                      enum image_format declared, json_t *metadata)
{
    struct errmsg em = {0};
    enum err e =
        image_describe(b, declared, &c->daemon->node->key.id, metadata, &em);

    if (e == ERR_INVALID)
        reply_problem(c, PROBLEM_IMAGE_REFUSED, "%s", em.text);
    else if (e != ERR_OK)
        reply_err(c, e, SUBJECT_BLOB, &em);
    return e == ERR_OK;
}

static void blob_put_release(void *arg)
{
    blob_unref(((struct blob_put_job *)arg)->blob);
    image_job_release(arg);
}

/* Add the blob to the catalogue. Takes over the caller's reference to `metadata`. */
static void put_blob(struct call *c, struct blob *b, enum image_format declared,
                     json_t *metadata)
{
    struct image im = {.hash = *blob_hash(b), .size = blob_size(b, NULL)};
    char signature[MINISIGN_SIGNATURE_SIZE];
    struct image_job *put;
    char *json = NULL;

    snprintf(signature, sizeof signature, "%s",
             stored_string(metadata, "signature"));
    if (read_file(c, b, declared, metadata)) {
        im.format = image_format_parse(
            json_string_value(json_object_get(metadata, "format")));
        json = json_dumps(metadata, JSON_COMPACT);
        if (json == NULL)
            reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    }
    json_decref(metadata);
    if (json == NULL)
        return;
    put = image_job_open(c, sizeof(struct blob_put_job), put_run,
                         blob_put_release);
    if (put == NULL) {
        free(json);
        return;
    }
    ((struct blob_put_job *)put)->blob = blob_ref(b);
    put->json = json;
    put->has_hash = put->is_addition = true;
    put->hash = im.hash;
    memcpy(im.name, put->name, sizeof im.name);
    memcpy(im.version, put->word, sizeof im.version);
    put->image = im;
    memcpy(put->signature, signature, sizeof signature);
    call_run_any(c, image_changed);
}

/* A job that opens a blob, which was either uploaded or specified by its hash. */
struct image_file_job {
    struct upload_job up;       /* for a hash, only `up.job` is used */
    char name[IMAGE_NAME_SIZE]; /* only for a hash */
    struct hash hash;
    struct blob *blob; /* the job's reference */
};

static void file_opened(enum err e, struct blob *b, void *arg)
{
    struct image_file_job *file = arg;

    if (e == ERR_OK && job_is_open(&file->up.job))
        file->blob = b;
    else
        blob_unref(b);
    job_finish(&file->up.job, e);
}

static void finish_opening(enum err e, void *arg)
{
    /* After an error, the protection ends by itself. */
    job_finish(arg, ERR_OK);
}

/* The reference protects an upload from now on, so a refusal leaves its space evictable. */
static void upload_opened(enum err e, struct blob *b, void *arg)
{
    struct image_file_job *file = arg;

    if (e != ERR_OK || !job_is_open(&file->up.job) || !blob_is_cached(b)) {
        file_opened(e, b, file);
        return;
    }
    file->blob = b;
    store_end_protection(file->up.job.node->store, blob_hash(b), finish_opening,
                         file);
}

/* Adding an image makes its blob readable. The caller must therefore already be able to read that
 * content, either as a blob or as another image, unless a patch has made it for this name. */
bool image_may_add(struct http_job *job, const char *name,
                   const struct hash *hash)
{
    return image_was_derived(job, name, hash) ||
           (caller_may_read(&job->caller, ACL_IMAGE) &&
            catalogue_find_hash(job->daemon->fleet->images, hash) != NULL) ||
           job_may(job, ACL_READ, ACL_BLOB);
}

static void open_if_allowed(enum err e, void *arg)
{
    struct image_file_job *file = arg;
    struct http_job *job = &file->up.job;

    if (e == ERR_OK && !image_may_add(job, file->name, &file->hash))
        e = ERR_ACCESS;
    if (e == ERR_OK)
        store_get(job->node->store, &file->hash,
                  image_was_derived(job, file->name, &file->hash)
                      ? upload_opened
                      : file_opened,
                  file);
    else
        job_finish(job, e);
}

static void file_run(void *arg)
{
    struct image_file_job *file = arg;

    catalogue_sync(file->up.job.daemon->fleet->images, open_if_allowed, file);
}

static void file_added(struct upload_job *u)
{
    store_get(u->job.node->store, &u->added.hash, upload_opened, u);
}

/* Take over the job's reference to the blob, because the call's next job will replace this
 * job. */
static struct blob *take_blob(struct image_file_job *file)
{
    struct blob *b = file->blob;

    file->blob = NULL;
    return b;
}

static void file_release(void *arg)
{
    struct image_file_job *file = arg;

    if (file->up.answered != NULL)
        upload_release(&file->up);
    blob_unref(file->blob);
}

/* The text need not be valid JSON, because a shell may have removed its quotes or kept its own. */
static bool is_braced_text(const char *text, size_t len)
{
    static const char outside[] = " \t\r\n'";
    const char *last = strrchr(text, '}');

    return strlen(text) == len && text[strspn(text, outside)] == '{' &&
           last != NULL && last[1 + strspn(last + 1, outside)] == '\0';
}

/* `curl -d JSON` and `curl --data-binary @FILE` both send the Content-Type of a form, and other
 * clients send text/plain or no type. Only the body shows whether the client meant to send a JSON
 * request or a file. `curl -T FILE` sends no type either, so a body without a type is a request
 * only if it has one of the required fields. */
static bool is_mislabeled_json(const struct call *c, struct blob *b)
{
    bool has_type = call_header(c, "Content-Type") != NULL;
    uint64_t size = blob_size(b, NULL);
    json_t *doc = NULL;
    bool is_request;
    char *text;

    if ((has_type && !body_has_type(c, "application/x-www-form-urlencoded") &&
         !body_has_type(c, "text/plain")) ||
        size == 0 || size > c->config->http_max_json_bytes)
        return false;
    text = calloc(1, size + 1);
    if (text == NULL || image_read_blob(b, 0, text, size) != ERR_OK) {
        free(text);
        return false;
    }
    if (!has_type)
        doc = json_loadb(text, size, 0, NULL);
    is_request = has_type ? is_braced_text(text, size)
                          : json_object_get(doc, "hash") != NULL ||
                                json_object_get(doc, "version") != NULL;
    json_decref(doc);
    free(text);
    return is_request;
}

static void on_file_uploaded(struct call *c)
{
    struct image_file_job *file = c->job;
    enum image_format declared;
    json_t *metadata;
    struct blob *b;

    if (file->up.job.err != ERR_OK) {
        reply_err(c, file->up.job.err, SUBJECT_NODE, &file->up.job.em);
        return;
    }
    b = take_blob(file);
    if (is_mislabeled_json(c, b))
        reply_problem(c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
                      "The body is a JSON request, but it was sent as a form. "
                      "Send it with Content-Type: application/json.");
    else if (image_read_format(c, &declared) &&
             (metadata = metadata_of_query(c)) != NULL)
        put_blob(c, b, declared, metadata);
    blob_unref(b);
}

/* ---- http: a hash, or a version for a channel ---------------------------------------*/

static void on_hash_opened(struct call *c)
{
    struct image_file_job *file = c->job;
    struct blob *b = file->blob;
    enum image_format declared;
    struct json_in in;
    json_t *metadata;

    if (file->up.job.err != ERR_OK) {
        reply_err(c, file->up.job.err, SUBJECT_BLOB, &file->up.job.em);
    } else if (!blob_is_complete(b)) {
        reply_problem(c, PROBLEM_BLOB_PARTIAL,
                      "the file must be complete on this node");
    } else if (image_read_format(c, &declared) && json_in_open(&in, c)) {
        /* json_arrived() has already validated the body. */
        metadata = read_metadata(&in);
        json_decref(in.root);
        take_blob(file);
        put_blob(c, b, declared, metadata);
        blob_unref(b);
    }
}

static void run_hash(struct call *c, const struct hash *h)
{
    struct image_file_job *file =
        call_job(c, sizeof *file, file_run, file_release);

    if (file == NULL)
        return;
    snprintf(file->name, sizeof file->name, "%s", c->args[0]);
    file->hash = *h;
    call_run_any(c, on_hash_opened);
}

/* `hash` is the content that the version must have, or NULL. */
static void run_channel(struct call *c, const char *version,
                        const struct channel_target *signed_part,
                        const struct hash *hash)
{
    struct image_job *put = image_job_new(c, put_run);

    if (put == NULL || !image_check_name(c, "/version", version) ||
        !read_receipt(c, &put->receipt))
        return;
    image_identify_caller(c, &put->mover);
    put->is_channel = true;
    put->wanted = *signed_part;
    snprintf(put->wanted.version, sizeof put->wanted.version, "%.*s",
             IMAGE_NAME_MAX, version);
    put->has_hash = hash != NULL;
    if (hash != NULL)
        put->hash = *hash;
    call_name_change(c, "version=%s", put->wanted.version);
    call_run_any(c, image_changed);
}

static void on_version_patched(struct call *c)
{
    const struct image_job *patch = c->job;

    if (patch->job.err == ERR_NOT_FOUND)
        run_hash(c, &patch->hash);
    else
        image_changed(c);
}

/* The fields of a version would be ignored as parts of a response, although they are writable. */
static void refuse_metadata(struct json_in *in)
{
    json_t *metadata = image_metadata_of_body(in);
    const char *name = json_object_iter_key(json_object_iter(metadata));

    if (name != NULL)
        json_in_refuse(in, name, "a channel has only the field `version`");
    json_decref(metadata);
}

/* A version that already has this hash needs no local copy of its disk. */
static void run_existing(struct json_in *in, const struct hash *h)
{
    struct image_job *patch = read_patch(in);

    if (patch == NULL)
        return;
    patch->has_hash = true;
    patch->hash = *h;
    call_run_any(in->call, on_version_patched);
}

/* `hash` is as for run_channel(). Ends `in`. */
static void read_channel(struct json_in *in, const char *version_text,
                         const struct hash *hash)
{
    char version[IMAGE_NAME_SIZE + 1];
    struct channel_target t = {0};

    snprintf(version, sizeof version, "%s", version_text);
    json_in_signature(in, t.signature);
    json_in_counter(in, t.signature[0] != '\0', &t.counter, &t.expires_s);
    if (json_in_end(in))
        run_channel(in->call, version, &t,
                    t.signature[0] != '\0' ? hash : NULL);
}

static void json_arrived(struct call *c)
{
    const char *hash_text, *version_text;
    struct hash hash = {0};
    struct json_in in;
    bool is_hash, is_image, is_signed_channel;

    if (!json_in_open(&in, c))
        return;
    hash_text = json_in_text(&in, "hash");
    version_text = json_in_text(&in, "version");
    /* A response to GET has both. It describes a channel if it names another version. */
    is_image = hash_text != NULL && version_text != NULL &&
               json_object_get(in.root, "name") != NULL;
    is_signed_channel = !is_image && version_text != NULL &&
                        *stored_string(in.root, "signature") != '\0';
    is_hash = is_image ? strcmp(version_text, c->args[1]) == 0
                       : hash_text != NULL && !is_signed_channel;
    if (!is_image && is_hash == (version_text != NULL))
        json_in_refuse(&in, "",
                       "the body must have either `hash` or `version`");
    else if (hash_text != NULL && hash_parse(hash_text, &hash) != ERR_OK &&
             (is_hash || is_signed_channel))
        json_in_refuse(&in, "hash", "the value must be a hash");
    else if (is_hash)
        json_decref(read_metadata(&in));
    else if (!is_image)
        refuse_metadata(&in);
    if (!is_hash && !in.failed)
        read_channel(&in, version_text, hash_text != NULL ? &hash : NULL);
    else if (is_image && is_hash)
        run_existing(&in, &hash);
    else if (json_in_end(&in))
        run_hash(c, &hash);
}

/* The first bytes of an upload, as input for image_format_read(). */
struct image_begin {
    const char *bytes;
    size_t len;
};

static enum err read_begin(void *arg, uint64_t at, void *out, size_t len)
{
    const struct image_begin *b = arg;

    if (at > b->len || len > b->len - at)
        return ERR_BUSY; /* these bytes have not arrived yet */
    memcpy(out, b->bytes + at, len);
    return ERR_OK;
}

/* Most unusable files can be recognized by their first bytes. Refusing those files early saves the
 * client from sending gigabytes. */
void image_check_first_bytes(struct call *c, const char *bytes, size_t len)
{
    struct image_begin begin = {bytes, len};
    struct image_format_info f;
    enum image_format declared;
    struct errmsg em = {0};
    const struct upload_job *u = c->job;
    uint64_t size = u->sparse.has_size ? u->sparse.size
                    : c->is_chunked    ? INT64_MAX
                                       : c->body_len;
    enum err e = image_format_read(read_begin, &begin, size, &f, &em);

    if (e == ERR_INVALID)
        reply_problem(c, PROBLEM_IMAGE_REFUSED, "%s", em.text);
    else if (len >= IMAGE_MAGIC_BYTES && image_read_format(c, &declared) &&
             declared != IMAGE_FORMAT_COUNT && declared != f.format &&
             (e == ERR_OK || declared != IMAGE_ISO))
        refuse_format(c, declared, f.format);
}

bool image_check_query(struct call *c)
{
    enum image_format declared;
    json_t *metadata;

    if (!image_read_format(c, &declared) ||
        (metadata = metadata_of_query(c)) == NULL)
        return false;
    json_decref(metadata);
    return true;
}

static void stored_run(void *arg)
{
    struct image_file_job *file = arg;

    store_get(file->up.job.node->store, &file->hash, upload_opened, file);
}

static void on_stored_opened(struct call *c)
{
    const struct image_file_job *file = c->job;

    if (file->up.job.err == ERR_NOT_FOUND ||
        (file->up.job.err == ERR_OK && !blob_is_complete(file->blob)))
        reply_problem(c, PROBLEM_BLOB_NOT_FOUND,
                      "the uploaded content is no longer stored");
    else
        on_file_uploaded(c);
}

void image_put_stored(struct call *c, const struct hash *h)
{
    struct image_file_job *file =
        call_job(c, sizeof *file, stored_run, file_release);

    if (file == NULL)
        return;
    file->hash = *h;
    call_run_any(c, on_stored_opened);
}

void handle_image_put(struct call *c)
{
    struct image_file_job *file;

    if (!image_check_path(c))
        return;
    if (body_is_json(c)) {
        body_gather_json(c, json_arrived);
        return;
    }
    if (!image_check_query(c))
        return;
    file = upload_begin(c, sizeof *file, on_file_uploaded);
    if (file == NULL)
        return;
    file->up.begun = image_check_first_bytes;
    file->up.then = file_added;
    file->up.job.release = file_release;
    store_add_keep(file->up.add, STORE_KEEP_CACHE);
}

/* POST of a patch, which makes the content of a new version from that of its parent.
 *
 *     the parent is leased and opened -> upload.c applies the body -> the result is remembered
 *
 * The route publishes nothing, because a signature needs the hash first. The client continues with
 * a PUT of that hash. */
#include <stdio.h>
#include <string.h>

#include "images/disk.h"
#include "server/api/auth/name_rules.h"
#include "server/api/blobs/blobs.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/eviction.h"

struct parent_job {
    struct http_job job;
    struct disk disk;
    struct blob *blob; /* NULL: the node has no part of the parent */
};

struct derive_job {
    struct upload_job up;
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
};

/* ---- on the loop --------------------------------------------------------*/

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct parent_job *p = arg;

    if (e == ERR_OK && job_is_open(&p->job))
        p->blob = b;
    else
        blob_unref(b);
    job_finish(&p->job, e == ERR_NOT_FOUND ? ERR_OK : e);
}

static void on_resolved(enum err e, void *arg)
{
    struct parent_job *p = arg;

    if (e == ERR_OK)
        store_get(p->job.node->store, &p->disk.address.hash, on_blob, p);
    else
        job_finish(&p->job, e);
}

static void parent_run(void *arg)
{
    struct parent_job *p = arg;

    image_resolve_disk(&p->job, &p->disk, on_resolved);
}

static void parent_release(void *arg)
{
    blob_unref(((struct parent_job *)arg)->blob);
}

/* Identifies a result together with the name that it was made for. */
static struct hash result_key(const char *name, const struct hash *hash)
{
    char text[HASH_SIZE + IMAGE_NAME_SIZE] = {0};
    struct hash key;

    memcpy(text, hash->b, HASH_SIZE);
    snprintf(text + HASH_SIZE, IMAGE_NAME_SIZE, "%s", name);
    hash_bytes(text, sizeof text, &key);
    return key;
}

static void remember_result(struct upload_job *u)
{
    const struct derive_job *job = (struct derive_job *)u;
    struct daemon *d = u->job.daemon;
    bool is_fixed = false;

    d->derived[d->derived_count++ % DERIVED_MAX] =
        result_key(job->name, &u->added.hash);
    /* A client that finds the version taken sends no PUT, which would end the protection. */
    if (catalogue_find(d->fleet->images, job->name, job->version, &is_fixed) !=
        NULL)
        store_end_protection(u->job.node->store, &u->added.hash, job_done, u);
    else
        job_finish(&u->job, ERR_OK);
}

bool image_was_derived(const struct http_job *job, const char *name,
                       const struct hash *hash)
{
    struct hash key = result_key(name, hash);

    for (size_t i = 0; i < DERIVED_MAX; i++)
        if (hash_equal(&job->daemon->derived[i], &key))
            return true;
    return false;
}

/* ---- http ---------------------------------------------------------------*/

static void begin_patch(struct call *c, struct blob *base)
{
    struct derive_job *job = upload_begin(c, sizeof *job, upload_reply_added);

    if (job == NULL)
        return;
    snprintf(job->name, sizeof job->name, "%s", c->args[0]);
    snprintf(job->version, sizeof job->version, "%s", c->args[1]);
    job->up.then = remember_result;
    store_add_keep(job->up.add, STORE_KEEP_CACHE);
    upload_use_base(c, base);
}

static void on_parent_opened(struct call *c)
{
    struct parent_job *p = c->job;
    const struct disk_address *a = &p->disk.address;
    struct blob *base = p->blob;

    /* The upload replaces the job. */
    p->blob = NULL;
    if (p->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND,
                      "%s:%s has no content with this hash.", a->name,
                      a->version);
    else if (p->job.err != ERR_OK)
        image_reply_err(c, &p->job);
    else if (base == NULL || !blob_is_complete(base))
        reply_problem(c, PROBLEM_BLOB_PARTIAL,
                      "%s:%s is not complete on this node; read its disk to "
                      "fetch the rest, and send the patch again",
                      a->name, a->version);
    else
        begin_patch(c, base);
    blob_unref(base);
}

/* False: replied. */
static bool read_parent(struct call *c, struct disk_address *out)
{
    const char *text = uri_param(&c->uri, "parent");
    const char *hash = uri_param(&c->uri, "parent_hash");
    const char *colon = text != NULL ? strchr(text, ':') : NULL;

    if (colon == NULL || colon - text > IMAGE_NAME_MAX)
        return refuse_param(c, "parent", "the value must be NAME:VERSION");
    snprintf(out->name, sizeof out->name, "%.*s", (int)(colon - text), text);
    snprintf(out->version, sizeof out->version, "%s", colon + 1);
    out->has_hash = true;
    out->keeps_name = !caller_may_read(&c->caller, ACL_IMAGE);
    return image_check_name(c, "?parent", out->name) &&
           image_check_name(c, "?parent", colon + 1) &&
           read_hash(c, hash != NULL ? hash : "", &out->hash) &&
           call_check_name(c, SCOPE_IMAGES_READ, out->name);
}

void handle_image_derive(struct call *c)
{
    struct parent_job *p = call_job(c, sizeof *p, parent_run, parent_release);

    if (p == NULL || !image_check_path(c) || !read_parent(c, &p->disk.address))
        return;
    /* Without the size, a body that ends between two records would seem complete. */
    if (!c->is_sparse || !sparse_type_number(call_header(c, "Content-Type"),
                                             "size", &(uint64_t){0})) {
        reply_problem(c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
                      "a patch needs Content-Encoding " SPARSE_CODING
                      " and Content-Type " SPARSE_TYPE
                      " with the parameter size");
        return;
    }
    c->decodes_sparse = true;
    call_run_any(c, on_parent_opened);
}

/* GET of the ranges of an image that this node has verified to be zeros, for SEEK_HOLE in
 * `firn mount`. The route fetches nothing: a range that is missing is not reported. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/workers.h"
#include "images/disk.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/blob.h"

/* One request covers 1 GiB, which bounds the hashing and the size of the response. */
#define WINDOW_GROUPS ((UINT64_C(1) << 30) / TREE_GROUP)
#define OFFSET_MAX_DIGITS 18

struct zeros_job {
    struct http_job job;
    struct disk disk;
    uint64_t offset;
    struct work work;
    struct blob *blob; /* NULL: the node has no part of the image */
};

static uint64_t window_end(const struct zeros_job *z)
{
    return z->offset / TREE_GROUP + WINDOW_GROUPS;
}

/* ---- on the loop and a worker ---------------------------------------------*/

static void verify_window(struct work *w)
{
    struct zeros_job *z = LIST_ENTRY(w, struct zeros_job, work);
    uint64_t groups = tree_groups(blob_size(z->blob, NULL));

    if (z->offset / TREE_GROUP < groups)
        disk_verify_holes(z->blob, z->offset / TREE_GROUP,
                          window_end(z) < groups ? window_end(z) : groups);
}

static void on_verified(struct work *w)
{
    job_finish(&LIST_ENTRY(w, struct zeros_job, work)->job, ERR_OK);
}

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct zeros_job *z = arg;

    if (e != ERR_OK || !job_is_open(&z->job)) {
        blob_unref(b);
        job_finish(&z->job, e == ERR_NOT_FOUND ? ERR_OK : e);
        return;
    }
    z->blob = b;
    z->work = (struct work){.run = verify_window, .done = on_verified};
    workers_submit(z->job.node->workers, &z->work);
}

static void on_resolved(enum err e, void *arg)
{
    struct zeros_job *z = arg;

    if (e == ERR_OK)
        store_get(z->job.node->store, &z->disk.address.hash, on_blob, z);
    else
        job_finish(&z->job, e);
}

static void zeros_run(void *arg)
{
    struct zeros_job *z = arg;

    image_resolve_disk(&z->job, &z->disk, on_resolved);
}

static void zeros_release(void *arg)
{
    blob_unref(((struct zeros_job *)arg)->blob);
}

/* ---- http -----------------------------------------------------------------*/

/* Returns NULL if memory runs out. */
static json_t *json_zeros(const struct zeros_job *z)
{
    uint64_t size = z->blob != NULL ? blob_size(z->blob, NULL) : 0;
    struct ranges groups;
    json_t *list = NULL;

    ranges_init(&groups);
    if (z->offset >= size || blob_zero_groups(z->blob, z->offset / TREE_GROUP,
                                              window_end(z), &groups) == ERR_OK)
        list = json_array();
    for (size_t i = 0; i < groups.len; i++) {
        uint64_t begin = groups.at[i].begin * TREE_GROUP;
        uint64_t end = groups.at[i].end * TREE_GROUP;

        list = json_push(
            list, json_pack("{s:o, s:o}", "begin",
                            json_u64(begin > z->offset ? begin : z->offset),
                            "end", json_u64(end < size ? end : size)));
    }
    ranges_clear(&groups);
    return list;
}

static void reply_zeros(struct call *c)
{
    const struct zeros_job *z = c->job;

    if (z->job.err == ERR_OK)
        reply_json(c, 200,
                   json_pack("{s:o, s:o}", "zeros", json_zeros(z), "end",
                             json_u64(window_end(z) * TREE_GROUP)));
    else if (z->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND,
                      "%s:%s has no content with this hash.", c->args[0],
                      c->args[1]);
    else
        image_reply_err(c, &z->job);
}

/* Returns false if an error response has already been sent. */
static bool read_offset(struct call *c, uint64_t *out)
{
    const char *text = uri_param(&c->uri, "offset");

    if (text == NULL)
        return true;
    if (*text == '\0' || strlen(text) > OFFSET_MAX_DIGITS ||
        text[strspn(text, "0123456789")] != '\0')
        return refuse_param(c, "offset",
                            "the offset must be a number of bytes");
    *out = strtoull(text, NULL, 10);
    return true;
}

void handle_image_zeros(struct call *c)
{
    const char *hash = uri_param(&c->uri, "hash");
    struct zeros_job *z = call_job(c, sizeof *z, zeros_run, zeros_release);

    if (z == NULL || !image_check_path(c) || !read_offset(c, &z->offset) ||
        !read_hash(c, hash != NULL ? hash : "", &z->disk.address.hash))
        return;
    z->disk.address.has_hash = true;
    z->disk.address.keeps_name = !caller_may_read(&c->caller, ACL_IMAGE);
    snprintf(z->disk.address.name, IMAGE_NAME_SIZE, "%s", c->args[0]);
    snprintf(z->disk.address.version, IMAGE_NAME_SIZE, "%s", c->args[1]);
    call_run_any(c, reply_zeros);
}

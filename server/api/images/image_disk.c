/* GET of an image's bytes by name, which is how a VM reads its disk.
 *
 * Missing bytes are fetched from peers. The ranges in the boot profile are fetched first. If
 * another local version contains the missing bytes, they are copied from that version instead.
 * images/disk.h decides which content an address serves.
 *
 * Each read runs a job on the loop, even for a complete disk, because only the loop may renew
 * the lease and record the boot profile. */
#include <stdio.h>

#include "images/disk.h"
#include "server/api/blobs/blob_reader.h"
#include "server/api/blobs/blobs.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct disk_job {
    struct blob_open_job get;
    struct disk disk;
    bool is_head;
    bool is_leased; /* any error concerns the blob, not the address */
    bool is_stale;  /* see image_catalogue_is_stale() */
};

/* ---- on the loop --------------------------------------------------------*/

/* HTTP has no connection for each VM, but a boot begins with the first sector or the header of the
 * file. Under a mount, the page cache may serve those bytes, so a new handle marks a start too. */
static bool is_start(const struct disk_job *job, uint64_t offset)
{
    const struct disk *d = &job->disk;

    return !job->is_head &&
           (offset == 0 ||
            leases_has_unread_handle(d->modules.leases, &d->address));
}

static void note_read(const struct disk_job *job)
{
    const struct disk *d = &job->disk;
    struct byte_ranges r;

    if (byte_ranges_parse(job->get.range, d->image.size, &r) ==
        BYTE_RANGES_SOME)
        disk_note_read(d, r.at[0].begin, r.at[0].end - r.at[0].begin,
                       is_start(job, r.at[0].begin));
    else if (!d->is_local)
        disk_note_read(d, 0, 0, is_start(job, 0));
}

static bool has_holder(const struct blob_open_job *get)
{
    const struct node_catalogue *catalogue = &get->job.node->catalogue;
    struct node_id id;

    return catalogue->list_holders(&get->hash, &id, 1, catalogue->arg) > 0;
}

/* A disk that does not fit has no VM, and must not keep its fragment for a day. */
static void note_use(struct blob_open_job *get, enum err e)
{
    const struct disk_job *job = LIST_ENTRY(get, struct disk_job, get);

    if (!job->is_head && e != ERR_NO_SPACE)
        leases_note_read(get->job.daemon->fleet->leases, &job->disk.address);
}

static void on_resolved(enum err e, void *arg)
{
    struct disk_job *job = arg;
    struct blob_open_job *get = &job->get;

    if (e != ERR_OK) {
        if (job_is_open(&get->job)) {
            job->is_stale = image_catalogue_is_stale(&get->job);
            /* The explanation would confirm a guessed name. */
            if (e == ERR_NOT_FOUND && get->job.caller.kind != CALLER_ACCOUNT)
                image_explain_refusal(&get->job, job->disk.address.name,
                                      job->disk.address.version);
        }
        job_finish(&get->job, e);
        return;
    }
    get->hash = job->disk.address.hash;
    get->has_base = job->disk.has_base;
    get->base = job->disk.base;
    note_read(job);
    get->on_result = note_use;
    get->has_holder = !job->disk.is_local && has_holder(get);
    get->lacks_sources = get->has_p2p && !node_has_cluster(get->job.node);
    job->is_leased = true;
    blob_open_run(get);
}

static bool is_wanted(void *job)
{
    return job_is_open(job);
}

void image_resolve_disk(struct http_job *job, struct disk *disk,
                        void (*done)(enum err e, void *job))
{
    const struct daemon *d = job->daemon;

    disk->modules = (struct disk_modules){d->node->store, d->fleet->images,
                                          d->fleet->leases, d->fleet->profiles};
    disk->is_wanted = is_wanted;
    disk->done = done;
    disk->arg = job;
    disk_resolve(disk);
}

static void disk_run(void *arg)
{
    struct disk_job *job = arg;

    image_resolve_disk(&job->get.job, &job->disk, on_resolved);
}

/* ---- http ---------------------------------------------------------------*/

static void reply_disk(struct call *c)
{
    const struct disk_job *job = c->job;
    enum err e = job->get.job.err;

    if (job->get.lacks_sources && e == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_IMAGE_NEEDS_CLUSTER,
                      "%s:%s is not complete on this node", c->args[0],
                      c->args[1]);
    else if (job->is_leased)
        blob_get_reply(c, job->disk.address.has_hash);
    else if (e == ERR_CONFLICT)
        reply_problem(c, PROBLEM_IMAGE_CHANGES,
                      "%s currently points to version %s", c->args[1],
                      job->disk.image.version);
    else if (e == ERR_NOT_FOUND && job->disk.address.has_hash &&
             job->get.job.em.text[0] == '\0')
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND,
                      "%s:%s has no content with this hash.", c->args[0],
                      c->args[1]);
    else
        image_reply_err(c, &job->get.job);
    image_flag_stale(c, job->is_stale);
}

void handle_image_disk(struct call *c)
{
    const char *hash = uri_param(&c->uri, "hash");
    struct disk_job *job =
        call_job(c, sizeof *job, disk_run, blob_open_release);

    if (job == NULL || !image_check_path(c) ||
        (hash != NULL && !read_hash(c, hash, &job->disk.address.hash)) ||
        !blob_get_prepare(c, &job->get, true))
        return;
    job->is_head = c->is_head;
    job->disk.address.has_hash = hash != NULL;
    job->disk.address.keeps_name = !caller_may_read(&c->caller, ACL_IMAGE);
    snprintf(job->disk.address.name, IMAGE_NAME_SIZE, "%s", c->args[0]);
    snprintf(job->disk.address.version, IMAGE_NAME_SIZE, "%s", c->args[1]);
    call_run_any(c, reply_disk);
}

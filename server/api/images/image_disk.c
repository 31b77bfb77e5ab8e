/* GET of an image's bytes by name, which is how a VM reads its disk.
 *
 * Missing bytes are fetched from peers. The ranges in the boot profile are fetched first. If
 * another local version contains the missing bytes, they are copied from that version instead.
 * images/leases.h decides which content an address serves.
 *
 * Each read runs a job on the loop, even for a complete disk, because only the loop may renew
 * the lease and record the boot profile. */
#include <stdio.h>

#include "images/boot_profiles.h"
#include "images/leases.h"
#include "server/api/blobs/blob_reader.h"
#include "server/api/blobs/blobs.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct disk_job {
    struct blob_open_job get;
    struct disk_address address;
    /* ---- */
    bool is_leased; /* any error concerns the blob, not the address */
    bool is_listed; /* the catalogue has this content; `image` is its entry */
    /* The string pointers in `image` must not be used. After ERR_CONFLICT, `image` is the
     * version that the channel points to. */
    struct image image;
    /* The hash of the image, followed by the hashes of other versions. */
    struct hash hashes[1 + IMAGE_OTHERS];
    struct store_presence presence[1 + IMAGE_OTHERS];
};

/* ---- on the loop --------------------------------------------------------*/

static void note_read(struct disk_job *disk)
{
    const struct blob_open_job *get = &disk->get;
    const struct image *im = &disk->image;
    const struct hash *base = get->has_base ? &get->base : NULL;
    bool is_local = disk->presence[0].size > 0;
    struct boot_profiles *profiles = get->job.daemon->profiles;
    struct byte_ranges r;

    if (byte_ranges_parse(get->range, im->size, &r) == BYTE_RANGES_SOME)
        boot_profiles_read(profiles, im, r.at[0].begin,
                           r.at[0].end - r.at[0].begin, is_local, base);
    else if (!is_local)
        boot_profiles_read(profiles, im, 0, 0, is_local, base);
}

static bool has_holder(const struct blob_open_job *get)
{
    const struct node_catalogue *catalogue = &get->job.node->catalogue;
    struct node_id id;

    return catalogue->list_holders(&get->hash, &id, 1, catalogue->arg) > 0;
}

static void on_looked_up(enum err e, void *arg)
{
    struct disk_job *disk = arg;
    struct blob_open_job *get = &disk->get;
    size_t base;

    if (e != ERR_OK || !job_is_open(&get->job)) {
        job_finish(&get->job, e);
        return;
    }
    base = catalogue_choose_base(disk->presence + 1, IMAGE_OTHERS);
    get->has_base = base < IMAGE_OTHERS;
    if (get->has_base)
        get->base = disk->hashes[1 + base];
    if (disk->is_listed)
        note_read(disk);
    get->has_holder = disk->presence[0].size == 0 && has_holder(get);
    disk->is_leased = true;
    blob_open_run(get);
}

/* If the disk's blob is complete and already open, no base version is needed, so skip the
 * look-up on the store thread. */
static void look_up_versions(struct disk_job *disk, size_t len)
{
    struct store *store = disk->get.job.node->store;
    struct blob *b = store_peek(store, &disk->get.hash);

    if (b != NULL && blob_is_complete(b)) {
        disk->presence[0].size = blob_size(b, NULL);
        on_looked_up(ERR_OK, disk);
    } else {
        store_look_up(store, disk->hashes, len, disk->presence, on_looked_up,
                      disk);
    }
    blob_unref(b);
}

static void on_leased(enum err e, void *arg)
{
    struct disk_job *disk = arg;
    struct http_job *job = &disk->get.job;
    const struct disk_address *a = &disk->address;
    const struct image *im;
    size_t others = 0;

    if (e != ERR_OK || !job_is_open(job)) {
        job_finish(job, e);
        return;
    }
    im = catalogue_content(job->daemon->images, a->name, a->version, &a->hash);
    disk->is_listed = im != NULL;
    if (im != NULL) {
        disk->image = *im;
        others = catalogue_others(job->daemon->images, im, disk->hashes + 1,
                                  IMAGE_OTHERS);
    }
    disk->get.hash = disk->hashes[0] = a->hash;
    look_up_versions(disk, 1 + others);
}

static void on_synced(enum err e, void *arg)
{
    struct disk_job *disk = arg;
    struct http_job *job = &disk->get.job;
    struct disk_address *a = &disk->address;

    if (e == ERR_OK && !job_is_open(job))
        e = ERR_CLOSED;
    if (e == ERR_OK)
        e = leases_acquire(job->daemon->leases, a, on_leased, disk);
    if (e == ERR_CONFLICT)
        disk->image = *catalogue_find(job->daemon->images, a->name, a->version,
                                      &(bool){false});
    if (e != ERR_OK)
        job_finish(job, e);
}

static void disk_run(void *arg)
{
    struct disk_job *disk = arg;

    catalogue_sync(disk->get.job.daemon->images, on_synced, disk);
}

/* ---- http ---------------------------------------------------------------*/

static void reply_disk(struct call *c)
{
    const struct disk_job *disk = c->job;
    enum err e = disk->get.job.err;

    if (disk->is_leased)
        blob_get_reply(c, disk->address.has_hash);
    else if (e == ERR_CONFLICT)
        reply_problem(c, PROBLEM_IMAGE_CHANGES,
                      "%s currently points to version %s", c->args[1],
                      disk->image.version);
    else if (e == ERR_NOT_FOUND && disk->address.has_hash)
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND,
                      "%s:%s has no content with this hash.", c->args[0],
                      c->args[1]);
    else
        image_reply_err(c, &disk->get.job);
}

void handle_image_disk(struct call *c)
{
    const char *hash = uri_param(&c->uri, "hash");
    struct disk_job *disk =
        call_job(c, sizeof *disk, disk_run, blob_open_release);

    if (disk == NULL || !image_check_name(c, "?name", c->args[0]) ||
        !image_check_name(c, "?version", c->args[1]) ||
        (hash != NULL && !read_hash(c, hash, &disk->address.hash)) ||
        !blob_get_prepare(c, &disk->get, true))
        return;
    disk->address.has_hash = hash != NULL;
    snprintf(disk->address.name, IMAGE_NAME_SIZE, "%s", c->args[0]);
    snprintf(disk->address.version, IMAGE_NAME_SIZE, "%s", c->args[1]);
    call_run_any(c, reply_disk);
}

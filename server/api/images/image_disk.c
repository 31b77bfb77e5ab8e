/* GET of the bytes of an image, by name: machines start from there. What is missing is fetched
 * from peers, first what machines read while they boot, and from another version that is here
 * what both share. images/leases.h decides which content an address serves. */
#include <stdio.h>
#include <string.h>

#include "images/boots.h"
#include "images/leases.h"
#include "server/api/blobs/blobs.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct disk_job {
    struct image_job image; /* by the path */
    struct disk_address address;
    bool is_head;
    char range[100]; /* the header; "": none, or one with many ranges */
    /* ---- */
    bool is_listed; /* the catalogue has this content, as image.image */
    struct hash
        hashes[1 + IMAGE_OTHERS]; /* of the image, and of other versions */
    struct store_presence here[1 + IMAGE_OTHERS];
    size_t base; /* which other version is here; 0: none */
};

/* ---- on the loop --------------------------------------------------------*/

static void note_read(struct disk_job *disk)
{
    const struct image *im = &disk->image.image;
    const struct hash *base = disk->base > 0 ? &disk->hashes[disk->base] : NULL;
    bool is_here = disk->here[0].size > 0;
    struct boots *boots = disk->image.job.daemon->boots;
    struct byte_ranges r;

    if (!disk->is_head &&
        byte_ranges_parse(disk->range, im->size, &r) == BYTE_RANGES_SOME)
        boots_read(boots, im, r.at[0].begin, r.at[0].end - r.at[0].begin,
                   is_here, base);
    else if (!is_here)
        boots_read(boots, im, 0, 0, is_here, base);
}

static void looked_up(enum err e, void *arg)
{
    struct disk_job *disk = arg;

    if (e == ERR_OK && job_is_open(&disk->image.job)) {
        for (size_t i = IMAGE_OTHERS; i > 0; i--)
            if (disk->here[i].is_complete)
                disk->base = i;
        if (disk->is_listed)
            note_read(disk);
    }
    job_finish(&disk->image.job, e);
}

static void leased(enum err e, void *arg)
{
    struct disk_job *disk = arg;
    struct http_job *job = &disk->image.job;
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
        disk->image.image = *im;
        others = catalogue_others(job->daemon->images, im, disk->hashes + 1,
                                  IMAGE_OTHERS);
    }
    disk->hashes[0] = a->hash;
    store_look_up(job->node->store, disk->hashes, 1 + others, disk->here,
                  looked_up, disk);
}

static void synced(enum err e, void *arg)
{
    struct disk_job *disk = arg;
    struct image_job *job = &disk->image;

    if (e == ERR_OK && !job_is_open(&job->job))
        e = ERR_CLOSED;
    if (e == ERR_OK)
        e = leases_acquire(job->job.daemon->leases, &disk->address, leased,
                           disk);
    if (e == ERR_CONFLICT)
        job->image = *catalogue_find(job->job.daemon->images, job->name,
                                     job->word, &job->is_fixed);
    if (e != ERR_OK)
        job_finish(&job->job, e);
}

static void disk_run(void *arg)
{
    struct disk_job *disk = arg;

    catalogue_sync(disk->image.job.daemon->images, synced, disk);
}

/* ---- http ---------------------------------------------------------------*/

static void answered(struct call *c)
{
    const struct disk_job *disk = c->job;
    struct hash hash = disk->hashes[0];

    if (disk->image.job.err == ERR_CONFLICT) {
        reply_problem(c, PROBLEM_IMAGE_CHANGES, "%s is %s now",
                      disk->image.word, disk->image.image.version);
        return;
    }
    if (disk->image.job.err == ERR_NOT_FOUND && disk->address.has_hash) {
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND,
                      "%s:%s has no content with this hash.", disk->image.name,
                      disk->image.word);
        return;
    }
    if (disk->image.job.err != ERR_OK) {
        image_reply_err(c, &disk->image.job);
        return;
    }
    c->is_disk = true;
    c->has_base = disk->base > 0;
    c->base = disk->hashes[disk->base];
    blob_get(c, &hash, NULL);
}

void handle_image_disk(struct call *c)
{
    const char *range = call_header(c, "Range");
    const char *hash = uri_param(&c->uri, "hash");
    struct disk_job *disk =
        image_job_open(c, sizeof *disk, disk_run, image_job_release);

    if (disk == NULL ||
        (hash != NULL && !read_hash(c, hash, &disk->address.hash)))
        return;
    disk->address.has_hash = hash != NULL;
    memcpy(disk->address.name, disk->image.name, IMAGE_NAME_SIZE);
    memcpy(disk->address.version, disk->image.word, IMAGE_NAME_SIZE);
    disk->is_head = c->is_head;
    if (range != NULL && strlen(range) < sizeof disk->range)
        snprintf(disk->range, sizeof disk->range, "%s", range);
    call_run_any(c, answered);
}

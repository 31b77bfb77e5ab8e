/* The ETags of versions and channels, and the writes that depend on them.
 *
 * A version is an entry of the catalogue, so its condition is checked against this node's copy,
 * in a turn of the catalogue's writes. A channel is a consistent key: its condition is checked
 * against the leader's state, and the write is a compare-and-set of that revision. A move without a
 * condition takes the same steps, so that its record has the version that it replaced. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/daemon.h"
#include "server/fleet/modules.h"

void image_version_etag(const struct image *im, char out[static ETAG_MAX])
{
    etag_of_bytes(im->json, strlen(im->json), out);
}

/* With the revision, a promotion changes the ETag even if the version stays the same. */
void image_channel_etag(const struct channel_target *s,
                        char out[static ETAG_MAX])
{
    snprintf(out, ETAG_MAX, "\"%s@%" PRIu64 "\"", s->version, s->revision);
}

bool image_check_version(struct image_job *job)
{
    const struct image *im = catalogue_find(
        job->job.daemon->fleet->images, job->name, job->word, &job->is_fixed);

    /* The catalogue refuses the write if the word is a channel. */
    if (im != NULL && !job->is_fixed)
        return true;
    if (im != NULL)
        image_version_etag(im, job->etag);
    if (job_check(&job->job, im != NULL ? job->etag : NULL))
        return true;
    job_finish(&job->job, ERR_MISMATCH);
    return false;
}

static const char *new_version(const struct image_job *job)
{
    return job->wanted.version[0] != '\0' ? job->wanted.version : NULL;
}

static void on_channel_set(enum err e, void *arg)
{
    struct image_job *job = arg;
    bool is_open = job_is_open(&job->job);

    /* Another write came first. A condition such as "*" may still hold. */
    if (e == ERR_MISMATCH && is_open) {
        image_set_channel(job);
        return;
    }
    kv_describe_err(&job->job, e, true);
    job_finish(&job->job, e);
}

void image_write_channel(struct image_job *job)
{
    if (new_version(job) != NULL && !image_check_channel_signature(job))
        return;
    job->wanted.revision = job->channel.revision;
    job->before = job->channel;
    job->channel = job->wanted;
    node_channels_set(job->job.daemon->fleet->channels, job->name, job->word,
                      image_get_mover(job), &job->channel,
                      receipt_prepare(&job->receipt, job->job.node),
                      on_channel_set, job);
}

/* The move is committed, so the error must not claim that nothing was written. */
static void on_move_recorded(enum err e, void *arg)
{
    on_channel_set(e == ERR_OK || e == ERR_CLOSED ? e : ERR_TIMEOUT, arg);
}

/* The response describes the request's move, even if the channel has moved again. */
static void repeat_result(struct image_job *job)
{
    job_waive_check(&job->job);
    job->is_new = false;
    job->before = job->channel = job->wanted;
    job->channel.revision = job->receipt.revision;
    node_channels_record(job->job.daemon->fleet->channels, job->name, job->word,
                         &job->receipt, on_move_recorded, job);
}

static void on_receipt_read(enum err e, void *arg)
{
    struct image_job *job = arg;

    /* A read that times out has written nothing. */
    if (e != ERR_OK || !job_is_open(&job->job)) {
        on_channel_set(e == ERR_TIMEOUT ? ERR_UNREACHABLE : e, job);
        return;
    }
    if (job->receipt.revision != 0) {
        repeat_result(job);
        return;
    }
    job->is_new = job->channel.version[0] == '\0';
    image_channel_etag(&job->channel, job->etag);
    if (!job_check(&job->job, job->is_new ? NULL : job->etag))
        job_finish(&job->job, ERR_MISMATCH);
    else if (job->choose_target != NULL)
        job->choose_target(job);
    else
        image_write_channel(job);
}

/* A repetition must not write its signature either, so the receipt is read before the move. */
static void on_channel_read(enum err e, void *arg)
{
    struct image_job *job = arg;

    if (e == ERR_OK && job_is_open(&job->job) &&
        receipt_prepare(&job->receipt, job->job.node) != NULL)
        kv_find_receipt(&job->job, &job->receipt, ERR_OK, on_receipt_read);
    else
        on_receipt_read(e, job);
}

void image_set_channel(struct image_job *job)
{
    struct daemon *d = job->job.daemon;
    enum err e = catalogue_check_channel(d->fleet->images, job->name, job->word,
                                         new_version(job));

    if (e != ERR_OK)
        job_finish(&job->job, e);
    else
        node_channels_get(d->fleet->channels, job->name, job->word, NULL,
                          &job->channel, on_channel_read, job);
}

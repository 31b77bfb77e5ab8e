/* Images for the two files of this resource: images.c reads, and image_put.c adds and
 * changes.
 *
 * Thread: as each function says. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "crypto/hash.h"
#include "images/catalogue.h"
#include "server/http/call.h"
#include "store/store.h"

/* One image by its name and a word: a version, a channel or "latest". */
struct image_job {
    struct http_job job;
    char name[IMAGE_NAME_SIZE], word[IMAGE_NAME_SIZE];
    bool has_hash; /* delete, put */
    struct hash hash;
    char version[IMAGE_NAME_SIZE]; /* put: of a channel */
    char *json;                    /* put, patch */
    /* ---- */
    struct image image; /* get; without its texts */
    bool is_fixed, is_new, is_channel;
    struct buf text;
    struct store_presence here;
};

/* [http] A job about what the path names. NULL: replied. */
struct image_job *image_job_new(struct call *c, job_fn *run);

/* [http] The same for a struct of `size` bytes that begins with a struct image_job; its
 * `release` calls image_job_release(). */
void *image_job_open(struct call *c, size_t size, job_fn *run, job_fn *release);
job_fn image_job_release;
/* [loop] For node_channels_set(): ends the job. */
catalogue_done_fn image_channel_set;
/* [http] The job about an image has failed. */
void image_reply_err(struct call *c, const struct http_job *job);

/* [http] For call_run_any() with a struct image_job that changes something: reply with the
 * image as it is then. */
call_fn image_changed;

/* [http] "?format"; IMAGE_FORMAT_COUNT: any. False: replied. */
bool image_read_format(struct call *c, enum image_format *out);
/* [http] A name, version or channel. False: replied. */
bool image_check_name(struct call *c, const char *pointer, const char *text);
